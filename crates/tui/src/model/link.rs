//! The state of a connection that fills a list.

use std::time::Duration;

use jiff::Timestamp;

#[derive(Debug)]
pub(crate) enum Link {
    Loading {
        since: Timestamp,
        /// The time of the cached rows, if there are some.
        data_time: Option<Timestamp>,
    },
    Live,
    Failed {
        error: String,
        retry_at: Option<Timestamp>,
        /// When the rows were last current.
        data_time: Option<Timestamp>,
    },
}

impl Link {
    pub(crate) fn loading(now: Timestamp) -> Self {
        Self::Loading { since: now, data_time: None }
    }

    pub(crate) fn is_live(&self) -> bool {
        matches!(self, Self::Live)
    }

    pub(crate) fn fail(&mut self, error: String, retry_in: Option<Duration>, now: Timestamp) {
        let data_time = match self {
            Self::Live => Some(now),
            Self::Loading { data_time, .. } | Self::Failed { data_time, .. } => *data_time,
        };
        let retry_at = retry_in.and_then(|pause| now.checked_add(pause).ok());
        *self = Self::Failed { error, retry_at, data_time };
    }
}
