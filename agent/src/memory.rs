//! How many edges fit into the memory of the container.

use std::fs;

use netenf_learn::Limits;

/// The files with the container's limit, in cgroup v2 and v1.
const LIMIT_FILES: [&str; 2] =
    ["/sys/fs/cgroup/memory.max", "/sys/fs/cgroup/memory/memory.limit_in_bytes"];

/// What an edge needs at most: when its two rules are promoted. While it is learned, it needs less.
const BYTES_PER_EDGE: usize = 2_200;

/// So many edges are learned with any limit.
const MIN_EDGES: usize = 1_000;

/// The bytes that the process may use.
#[derive(Debug, Clone, Copy)]
pub(crate) struct MemoryLimit(pub(crate) usize);

impl MemoryLimit {
    /// The limit of the container; `None` if it has none.
    pub(crate) fn of_container() -> Option<Self> {
        LIMIT_FILES
            .iter()
            .find_map(|file| fs::read_to_string(file).ok()?.trim().parse().ok())
            .map(Self)
    }

    /// The limit of edges while the learner has `edges`.
    pub(crate) fn edges(self, edges: usize) -> usize {
        self.edges_beside(edges, used().unwrap_or(edges * BYTES_PER_EDGE))
    }

    /// Pods and policies need memory too, so what is free counts. A fifth stays free for them.
    fn edges_beside(self, edges: usize, used: usize) -> usize {
        let budget = self.0 / 5 * 4;
        let fitting =
            (edges + budget.saturating_sub(used) / BYTES_PER_EDGE).min(budget / BYTES_PER_EDGE);
        fitting.clamp(MIN_EDGES, Limits::default().edges)
    }
}

/// The bytes of this process that the kernel cannot reclaim.
fn used() -> Option<usize> {
    let status = fs::read_to_string("/proc/self/status").ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:"))?;
    Some(line.split_whitespace().next()?.parse::<usize>().ok()? << 10)
}

#[cfg(test)]
mod tests;
