//! Reads where the namespaces stand, for `status` and the review.

use std::sync::mpsc::{self, Receiver};

use netenf_analysis::preflight::Requirements;
use netenf_analysis::recorded_traffic::RecordedTraffic;
use netenf_workflow::{ConnectionStatus, NamespaceStatus, Namespaces, UserMessage};

use super::StateArgs;
use super::session::Session;
use crate::args::GlobalArgs;
use crate::error::CommandError;
use crate::output::Reporter;

/// The namespaces that a session can read, with their traffic.
pub(crate) struct NamespaceList {
    traffic: RecordedTraffic,
    namespaces: Namespaces,
}

impl NamespaceList {
    /// Evaluates all namespaces of the session, or `only` one.
    pub(crate) fn read(
        session: &mut Session,
        global: &GlobalArgs,
        requirements: &Requirements,
        only: Option<&str>,
    ) -> Result<Self, CommandError> {
        // The problems of the objects are for a preflight to report, and not for each list.
        let (quiet, _unread): (_, Receiver<UserMessage>) = mpsc::channel();
        let reporter = session.replace_reporter(Reporter(Some(quiet)));
        let only = only.or(global.selected_namespace().filter(|_| !session.has_all_namespaces()));
        if only.is_none() {
            session.read_all_tables();
        }
        let namespace = only.map(str::to_owned);
        let scope = GlobalArgs { all_namespaces: only.is_none(), namespace, ..global.clone() };
        let traffic = session.expected_traffic(&StateArgs::default(), &scope);
        session.replace_reporter(reporter);
        let traffic = traffic?;
        Ok(Self { namespaces: Namespaces::new(&*session, &traffic, requirements, only), traffic })
    }

    pub(crate) fn statuses(&self) -> &[NamespaceStatus] {
        self.namespaces.statuses()
    }

    /// The table of a namespace. `session` is that of [`Self::read`].
    pub(crate) fn connections(&self, session: &Session, namespace: &str) -> Vec<ConnectionStatus> {
        self.namespaces.connections(session, &self.traffic, namespace)
    }
}
