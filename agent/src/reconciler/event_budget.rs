//! Limits the Events about blocked connections. Any pod can cause them, and they must not displace
//! those about policies from the queue.

use std::collections::HashMap;
use std::time::{Duration, Instant};

const PERIOD: Duration = Duration::from_mins(1);

/// The most Events in a period.
const MAX_IN_CLUSTER: usize = 120;

/// The most of them for one namespace, so that it cannot use up those of the others.
const MAX_IN_NAMESPACE: usize = 20;

/// The messages that were published in the current period, by namespace.
#[derive(Debug, Default)]
pub(crate) struct EventBudget {
    start: Option<Instant>,
    published: HashMap<String, Vec<String>>,
}

impl EventBudget {
    /// Whether the Event may be published now. The same one is published once in a period.
    pub(crate) fn take(&mut self, namespace: &str, message: &str, now: Instant) -> bool {
        if self.start.is_none_or(|start| now.duration_since(start) >= PERIOD) {
            *self = Self { start: Some(now), published: HashMap::new() };
        }
        if self.published.values().map(Vec::len).sum::<usize>() >= MAX_IN_CLUSTER {
            return false;
        }
        let messages = self.published.entry(namespace.to_owned()).or_default();
        if messages.len() >= MAX_IN_NAMESPACE || messages.iter().any(|known| known == message) {
            return false;
        }
        messages.push(message.to_owned());
        true
    }
}

#[cfg(test)]
mod tests;
