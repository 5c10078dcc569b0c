//! Rectangles and the paths between them, in whole pixels.

use serde::Serialize;

/// A rectangle.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub(crate) struct Rect {
    pub(crate) x: i32,
    pub(crate) y: i32,
    pub(crate) width: i32,
    pub(crate) height: i32,
}

/// The way of an edge.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct Route {
    /// The path, as SVG writes it.
    pub(crate) path: String,
    /// The middle of its label, if that has room.
    pub(crate) label: Option<(i32, i32)>,
    /// Its largest coordinates.
    #[serde(skip)]
    pub(crate) corner: (i32, i32),
}

impl Rect {
    pub(crate) fn moved(self, dx: i32, dy: i32) -> Self {
        Self { x: self.x + dx, y: self.y + dy, ..self }
    }

    pub(crate) fn union(self, other: Self) -> Self {
        let (x, y) = (self.x.min(other.x), self.y.min(other.y));
        let right = (self.x + self.width).max(other.x + other.width);
        let bottom = (self.y + self.height).max(other.y + other.height);
        Self { x, y, width: right - x, height: bottom - y }
    }

    /// The area that both cover.
    pub(super) fn overlap(self, other: Self) -> i32 {
        let both = self.union(other);
        (self.width + other.width - both.width).max(0)
            * (self.height + other.height - both.height).max(0)
    }

    pub(crate) fn center(self) -> (i32, i32) {
        (self.x + self.width / 2, self.y + self.height / 2)
    }
}

impl Route {
    /// A smooth path that is level at each of `points`.
    pub(super) fn through(
        points: &[(i32, i32)],
        label: Option<(i32, i32)>,
        (dx, dy): (i32, i32),
    ) -> Self {
        let points: Vec<(i32, i32)> = points.iter().map(|(x, y)| (x + dx, y + dy)).collect();
        let mut path = points.first().map(|(x, y)| format!("M{x} {y}")).unwrap_or_default();
        for pair in points.windows(2) {
            let ((from_x, from_y), (x, y)) = (pair[0], pair[1]);
            let middle = i32::midpoint(from_x, x);
            path.push_str(&if from_y == y {
                format!("H{x}")
            } else {
                format!("C{middle} {from_y} {middle} {y} {x} {y}")
            });
        }
        let corner = points.iter().fold((0, 0), |all, (x, y)| (all.0.max(*x), all.1.max(*y + 8)));
        Self { path, label: label.map(|(x, y)| (x + dx, y + dy)), corner }
    }
}

/// A point on the part of [`Route::through`] between two points.
pub(super) fn point_on(from: (i32, i32), to: (i32, i32), twentieths: i32) -> (i32, i32) {
    let (done, rest, middle) = (twentieths, 20 - twentieths, i32::midpoint(from.0, to.0));
    let weights = [rest.pow(3), 3 * rest.pow(2) * done, 3 * rest * done.pow(2), done.pow(3)];
    let mix = |values: [i32; 4]| {
        weights.iter().zip(values).map(|(weight, value)| weight * value).sum::<i32>() / 8_000
    };
    (mix([from.0, middle, middle, to.0]), mix([from.1, from.1, to.1, to.1]))
}

/// The way of an edge that has no route. `curve` in the page's script draws the same.
pub(crate) fn curve(from: Rect, to: Rect) -> Route {
    let (right, to_right) = (from.x + from.width, to.x + to.width);
    let (start_y, end_y) = (from.center().1, to.center().1);
    let [start, first, second, end] = if from == to {
        let (x, y) = (from.center().0 - 20, from.y);
        [(x - 10, y), (x - 16, y - 24), (x + 16, y - 24), (x + 10, y)]
    } else if right < to.x {
        let middle = i32::midpoint(right, to.x);
        [(right, start_y), (middle, start_y), (middle, end_y), (to.x, end_y)]
    } else if to_right < from.x {
        let middle = i32::midpoint(to_right, from.x);
        [
            (from.x, start_y + 10),
            (middle, start_y + 10),
            (middle, end_y + 10),
            (to_right, end_y + 10),
        ]
    } else {
        let bend = right.max(to_right) + 44;
        [(right, start_y - 10), (bend, start_y - 10), (bend, end_y + 10), (to_right, end_y + 10)]
    };
    let middle = |[start, first, second, end]: [i32; 4]| (start + 3 * first + 3 * second + end) / 8;
    let points = [start, first, second, end];
    Route {
        path: format!(
            "M{} {}C{} {} {} {} {} {}",
            start.0, start.1, first.0, first.1, second.0, second.1, end.0, end.1
        ),
        label: Some((middle(points.map(|point| point.0)), middle(points.map(|point| point.1)))),
        corner: end,
    }
}
