//! The time that the evidence of objects covers.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::Time;
use netenf_store::Resource;
use serde::Serialize;

use crate::clock;

/// The first and the last connection.
#[derive(Debug, Default, Serialize)]
pub(crate) struct LearningWindow {
    first: Option<Time>,
    last: Option<Time>,
}

// === impl LearningWindow ===

impl LearningWindow {
    pub(crate) fn of<'a>(objects: impl Iterator<Item = &'a Resource> + Clone) -> Self {
        let times = objects.flat_map(|object| {
            let rules = object.evidence().iter().flat_map(|it| [&it.first_seen, &it.last_seen]);
            let uncovered =
                object.uncovered().iter().flat_map(|it| [&it.first_seen, &it.last_seen]);
            rules.chain(uncovered).flatten().map(|time| time.0)
        });
        Self { first: times.clone().min().map(Time), last: times.max().map(Time) }
    }

    /// The time in which the agent observed for these objects, as the preflight counts it. Their
    /// evidence alone lags, because counts wait for their write.
    pub(crate) fn observed<'a>(
        objects: impl Iterator<Item = &'a Resource> + Clone,
        last_flow: Option<jiff::Timestamp>,
    ) -> Self {
        let Self { first, last } = Self::of(objects.clone());
        let starts = objects.filter_map(|object| object.learned_period().0).cloned();
        let last_flow =
            last_flow.and_then(|time| jiff::Timestamp::from_second(time.as_second()).ok());
        Self {
            first: first.map(|first| starts.fold(first, Time::min)),
            last: last.map(|last| last_flow.into_iter().map(Time).fold(last, Time::max)),
        }
    }

    /// The window of the objects of `namespace`, or of all.
    pub(crate) fn line(&self, namespace: Option<&str>) -> String {
        let (Some(Time(first)), Some(Time(last))) = (&self.first, &self.last) else {
            let place = namespace.map(|name| format!(" in the namespace {name}; -A shows all"));
            return format!(
                "window      none: no connection was learned{}",
                place.unwrap_or_default()
            );
        };
        let length = clock::format_duration(last.as_second() - first.as_second());
        format!("window      {length} ({first} to {last})")
    }
}

#[cfg(test)]
mod tests;
