//! Lays out one graph from left to right with dagre.

use std::collections::BTreeMap;

use dagre::graph::{Graph, GraphOptions};
use dagre::layout::types::LabelPos;
use dagre::{EdgeLabel, LayoutOptions, NodeLabel, RankDir};

use super::geometry::{Rect, point_on};

/// A node with its size, and the number of the frame around it.
#[derive(Debug, Clone, Copy)]
pub(super) struct Item {
    pub(super) rect: Rect,
    pub(super) frame: Option<usize>,
}

/// An edge between two items. No other has the same ends.
pub(super) struct Link {
    pub(super) from: usize,
    pub(super) to: usize,
    /// The width of its label.
    pub(super) label: i32,
    pub(super) is_problem: bool,
}

/// The result, in the order of the items and links.
pub(super) struct Placed {
    pub(super) items: Vec<Rect>,
    /// The points at which each link is level.
    pub(super) links: Vec<Vec<(i32, i32)>>,
    /// The middle of each label that has room.
    pub(super) labels: Vec<Option<(i32, i32)>>,
}

impl Placed {
    /// The rectangle around the items and links.
    pub(super) fn extent(&self) -> Rect {
        let points =
            self.links.iter().flatten().map(|(x, y)| Rect { x: *x, y: *y, width: 0, height: 0 });
        self.items.iter().copied().chain(points).reduce(Rect::union).unwrap_or_default()
    }
}

pub(super) fn place(items: &[Item], links: &[Link]) -> Placed {
    let mut graph = build(items, links);
    let options = LayoutOptions {
        rankdir: RankDir::LR,
        nodesep: 30.0,
        edgesep: 22.0,
        ranksep: 48.0,
        ..LayoutOptions::default()
    };
    dagre::layout(&mut graph, Some(options));
    let rect = |(position, item): (usize, &Item)| {
        let node = graph.node(&position.to_string());
        let (x, y) = (pixel(node.and_then(|node| node.x)), pixel(node.and_then(|node| node.y)));
        Rect { x: x - item.rect.width / 2, y: y - item.rect.height / 2, ..item.rect }
    };
    let rects: Vec<Rect> = items.iter().enumerate().map(rect).collect();
    // Half of the width of each column of nodes, by its middle.
    let mut columns: BTreeMap<i32, i32> = BTreeMap::new();
    for rect in &rects {
        let half = columns.entry(rect.center().0).or_default();
        *half = (rect.width / 2).max(*half);
    }
    let (mut paths, mut labels, mut taken) = (Vec::new(), Vec::new(), rects.clone());
    for link in links {
        let edge = graph.edge(&link.from.to_string(), &link.to.to_string(), None);
        let points = edge.iter().flat_map(|edge| &edge.points);
        let points: Vec<(i32, i32)> =
            points.map(|point| (pixel(Some(point.x)), pixel(Some(point.y)))).collect();
        let inner = points.get(1..points.len().saturating_sub(1)).unwrap_or_default();
        let is_mutual = links.iter().any(|other| (other.to, other.from) == (link.from, link.to));
        let path = path((rects[link.from], rects[link.to]), inner, &columns, is_mutual);
        // A label is clearest at the end where fewer links meet.
        let at =
            |end: usize| links.iter().filter(|other| other.from == end || other.to == end).count();
        let preferred = match (at(link.from), at(link.to)) {
            (from, to) if from > to + 2 => 15,
            (from, to) if to > from + 2 => 5,
            _ => 10,
        };
        let label = label_place(&path, link.label, preferred, &taken);
        taken.push(label);
        labels.push(Some(label.center()));
        paths.push(path);
    }
    Placed { items: rects, links: paths, labels }
}

fn build(items: &[Item], links: &[Link]) -> Graph<NodeLabel, EdgeLabel> {
    let mut graph =
        Graph::with_options(GraphOptions { directed: true, multigraph: true, compound: true });
    let mut unconnected: BTreeMap<Option<usize>, Vec<usize>> = BTreeMap::new();
    for (position, Item { rect, frame }) in items.iter().enumerate() {
        let label = NodeLabel {
            width: rect.width.into(),
            height: rect.height.into(),
            ..NodeLabel::default()
        };
        graph.set_node(position.to_string(), Some(label));
        if let Some(frame) = frame.map(|frame| format!("frame{frame}")) {
            graph.set_node(frame.clone(), Some(NodeLabel::default()));
            graph.set_parent(&position.to_string(), Some(&frame));
        }
        if !links.iter().any(|link| link.from == position || link.to == position) {
            unconnected.entry(*frame).or_default().push(position);
        }
    }
    for Link { from, to, label, .. } in links {
        let label = EdgeLabel {
            width: (*label).into(),
            height: 8.0,
            labelpos: LabelPos::Center,
            ..EdgeLabel::default()
        };
        graph.set_edge(from.to_string(), to.to_string(), Some(label), None);
    }
    // Unconnected nodes would all stand in the first column. Unseen edges put them into rows.
    for nodes in unconnected.values() {
        let columns = (nodes.len() * 2 / 3).isqrt() + usize::from(nodes.len() > 3);
        for pair in nodes.chunks(columns.max(1)).flat_map(|row| row.windows(2)) {
            graph.set_edge(
                pair[0].to_string(),
                pair[1].to_string(),
                Some(EdgeLabel::default()),
                None,
            );
        }
    }
    graph
}

/// The points of a link that leaves and enters nodes at their sides, and is level while it passes a
/// column of nodes.
fn path(
    (from, to): (Rect, Rect),
    inner: &[(i32, i32)],
    columns: &BTreeMap<i32, i32>,
    is_mutual: bool,
) -> Vec<(i32, i32)> {
    let sign = if from.center().0 <= to.center().0 { 1 } else { -1 };
    let level = inner.iter().filter_map(|(x, y)| Some((x, *y, columns.get(x)?)));
    let level: Vec<(i32, i32)> =
        level.flat_map(|(x, y, half)| [(x - sign * half, y), (x + sign * half, y)]).collect();
    // Links at one side of a node fan out in the order of where they lead, and two directions part.
    let apart = if is_mutual { -8 * sign } else { 0 };
    let side = |rect: Rect, next: (i32, i32), sign: i32| {
        let ((x, y), reach, own) = (rect.center(), rect.height / 2 - 8, rect.width / 2);
        let y = y + ((next.1 - y) / 10 + apart).clamp(-reach, reach);
        [
            (x + sign * own, y),
            (x + sign * columns.get(&x).map_or(own, |half| *half).max(own + 8), y),
        ]
    };
    let start = side(from, level.first().copied().unwrap_or(to.center()), sign);
    let end = side(to, level.last().copied().unwrap_or(from.center()), -sign);
    start.into_iter().chain(level).chain(end.into_iter().rev()).collect()
}

/// The place on a path where a label covers least of what is `taken`, in its middle part if
/// possible, and there near the `preferred` twentieth.
pub(super) fn label_place(path: &[(i32, i32)], width: i32, preferred: i32, taken: &[Rect]) -> Rect {
    let mut parts: Vec<(usize, &[(i32, i32)])> = path.windows(2).enumerate().collect();
    parts.sort_by_key(|(at, _)| (2 * at + 2).abs_diff(path.len()));
    let mut order: [i32; 11] = [10, 11, 9, 12, 8, 13, 7, 14, 6, 15, 5];
    order.sort_by_key(|twentieths| twentieths.abs_diff(preferred));
    let places = parts.into_iter().flat_map(|(_, part)| {
        order.map(|twentieths| {
            let (x, y) = point_on(part[0], part[1], twentieths);
            Rect { x: x - width / 2, y: y - 9, width, height: 18 }
        })
    });
    places
        .min_by_key(|place| taken.iter().map(|other| other.overlap(*place)).sum::<i32>())
        .unwrap_or_default()
}

#[expect(clippy::cast_possible_truncation, reason = "a graph is some thousand pixels wide")]
fn pixel(value: Option<f64>) -> i32 {
    value.unwrap_or_default().round() as i32
}
