//! Packs a graph into equal cells that fill a screen. Links run through the gaps between the cells.
//!
//! Each frame gets a block of cells. Within it, items change places while that shortens their links.

use std::collections::BTreeMap;

use super::geometry::Rect;
use super::graph::{Item, Link, Placed, label_place};
use super::{HEADER, PADDING, zoom};

/// The space between cells.
const GAP: (i32, i32) = (54, 24);

/// The most rounds in which each item tries each cell of its block.
const MAX_ROUNDS: usize = 12;

/// The items of one frame, and the cells that they may have.
struct Block {
    members: Vec<usize>,
    cells: Vec<Rect>,
}

pub(super) fn place(items: &[Item], links: &[Link]) -> Placed {
    let cell = items.iter().map(|item| item.rect).reduce(Rect::union).unwrap_or_default();
    let groups = groups(items, links);
    let extent = |blocks: &[Block]| {
        blocks.iter().flat_map(|block| &block.cells).copied().fold(cell, Rect::union)
    };
    let choices = (2..=items.len().max(2)).rev().map(|rows| blocks(items, &groups, cell, rows));
    let blocks = choices.max_by_key(|blocks| zoom(extent(blocks)).min(100)).unwrap_or_default();
    let rects = arrange(&blocks, links, items.len());
    let (mut taken, mut lanes) = (rects.clone(), BTreeMap::new());
    let paths: Vec<_> = links
        .iter()
        .map(|link| path((rects[link.from], rects[link.to]), &rects, &mut lanes))
        .collect();
    let mut labels = vec![None; links.len()];
    let mut order: Vec<usize> = (0..links.len()).collect();
    order.sort_by_key(|position| !links[*position].is_problem);
    for position in order {
        let label = label_place(&paths[position], links[position].label, 10, &taken);
        if taken.iter().all(|other| other.overlap(label) == 0) || links[position].is_problem {
            labels[position] = Some(label.center());
            taken.push(label);
        }
    }
    Placed { items: rects, links: paths, labels }
}

/// The items by frame, clients before servers.
fn groups(items: &[Item], links: &[Link]) -> Vec<Vec<usize>> {
    let mut balance = vec![0; items.len()];
    for link in links {
        balance[link.from] -= 1;
        balance[link.to] += 1;
    }
    let mut groups = BTreeMap::<_, Vec<usize>>::new();
    for (position, item) in items.iter().enumerate() {
        groups.entry(item.frame).or_default().push(position);
    }
    let mut groups: Vec<_> = groups.into_values().collect();
    for members in &mut groups {
        members.sort_by_key(|member| balance[*member]);
    }
    groups.sort_by_key(|members| members.iter().map(|member| balance[*member]).sum::<i32>());
    groups
}

/// Puts each block into the first columns that have room for it within the height of `rows`.
fn blocks(items: &[Item], groups: &[Vec<usize>], cell: Rect, rows: usize) -> Vec<Block> {
    let times = |count: usize, step: i32| i32::try_from(count).unwrap_or_default() * step;
    let step = (cell.width + GAP.0, cell.height + GAP.1);
    let mut bottoms = vec![0; items.len()];
    let blocks = groups.iter().map(|members| {
        let columns = members.len().div_ceil(rows);
        let own_rows = members.len().div_ceil(columns);
        let header = if items[members[0]].frame.is_some() { HEADER } else { 0 };
        let height = header + times(own_rows, step.1);
        let mut tops = bottoms
            .windows(columns)
            .map(|part| part.iter().copied().max().unwrap_or_default())
            .enumerate();
        let (first, top) =
            tops.find(|(_, top)| top + height <= HEADER + times(rows, step.1)).unwrap_or_default();
        bottoms[first..first + columns].fill(top + height + PADDING / 2);
        let cells = (0..columns * own_rows).map(|number| {
            cell.moved(
                times(first + number / own_rows, step.0),
                top + header + times(number % own_rows, step.1),
            )
        });
        Block { members: members.clone(), cells: cells.collect() }
    });
    blocks.collect()
}

/// The cell of each item. Free cells are held by further items without links.
fn arrange(blocks: &[Block], links: &[Link], count: usize) -> Vec<Rect> {
    let (mut rects, mut groups) = (vec![Rect::default(); count], Vec::new());
    for Block { members, cells } in blocks {
        let (mut group, first_free) = (members.clone(), rects.len());
        for (member, cell) in members.iter().zip(cells) {
            rects[*member] = *cell;
        }
        rects.extend(&cells[members.len()..]);
        group.extend(first_free..rects.len());
        groups.push(group);
    }
    let own: Vec<Vec<&Link>> = (0..rects.len())
        .map(|item| links.iter().filter(|link| link.from == item || link.to == item).collect())
        .collect();
    let pairs = || {
        groups.iter().flat_map(|group| {
            group.iter().flat_map(move |one| group.iter().map(move |other| (*one, *other)))
        })
    };
    for _ in 0..MAX_ROUNDS {
        let before = rects.clone();
        for (one, other) in pairs().filter(|(one, other)| one < other) {
            let total = |rects: &[Rect]| {
                own[one]
                    .iter()
                    .chain(&own[other])
                    .map(|link| cost(rects[link.from], rects[link.to]))
                    .sum::<i32>()
            };
            let old = total(&rects);
            rects.swap(one, other);
            if total(&rects) >= old {
                rects.swap(one, other);
            }
        }
        if rects == before {
            break;
        }
    }
    rects.truncate(count);
    rects
}

/// The best link leads straight to the next column on the right.
fn cost(from: Rect, to: Rect) -> i32 {
    let (columns, rise) = ((to.x - from.x) / (from.width + GAP.0), (to.y - from.y).abs());
    let detour = match columns {
        1.. => 220 * (columns - 1),
        0 => 260,
        _ => -220 * columns,
    };
    detour + rise + rise * rise / 600
}

/// The points of a link. `lanes` counts the links in each gap, so that they run side by side.
fn path(
    (from, to): (Rect, Rect),
    rects: &[Rect],
    lanes: &mut BTreeMap<(i32, i32), usize>,
) -> Vec<(i32, i32)> {
    let mut lane = |x, y| {
        [0, -4, 4, -8, 8][*lanes.entry((x, y)).and_modify(|count| *count += 1).or_default() % 5]
    };
    let sign = if from.x <= to.x { 1 } else { -1 };
    // Links fan out in the order of where they lead, and the two directions part.
    let side = |rect: Rect, toward: i32, outward: i32| {
        let ((x, y), reach) = (rect.center(), rect.height / 2 - 9);
        (x + outward * rect.width / 2, y + ((toward - y) / 14 - 3 * sign).clamp(-reach, reach))
    };
    if from.x == to.x {
        let (start, end) = (side(from, to.center().1, 1), side(to, from.center().1, 1));
        let x = start.0 + 20 + lane(from.x, i32::MIN);
        return vec![start, (x, start.1), (x, end.1), end];
    }
    let columns = (to.x - from.x).abs() / (from.width + GAP.0);
    let mut points = Vec::new();
    for column in 1..columns {
        let x = from.x + sign * column * (from.width + GAP.0);
        let wanted = from.center().1 + (to.y - from.y) * column / columns;
        let obstacle = rects.iter().find(|rect| {
            rect.x == x && (rect.center().1 - wanted).abs() <= i32::midpoint(rect.height, GAP.1)
        });
        let y = obstacle.map_or(wanted, |rect| {
            if wanted < rect.center().1 {
                rect.y - GAP.1 / 2
            } else {
                rect.y + rect.height + GAP.1 / 2
            }
        });
        let (middle, y) = (x + from.width / 2, y + lane(x, y));
        points.extend([(middle - sign * from.width / 2, y), (middle + sign * from.width / 2, y)]);
    }
    let start = side(from, points.first().map_or(to.center().1, |point| point.1), sign);
    let end = side(to, points.last().map_or(from.center().1, |point| point.1), -sign);
    [start].into_iter().chain(points).chain([(end.0 - sign * 6, end.1), end]).collect()
}
