//! Names the workloads that a default-deny does not select.

use netenf_learn::Workload;
use netenf_learn::wording::list_some;

use super::{Advice, Subcommand};
use crate::advice;
use crate::connection::End;

/// One sentence; `None` without workloads.
pub fn describe_missed(workloads: &[Workload]) -> Option<String> {
    let names = list_some(workloads.iter().map(End::from), 10);
    workloads
        .first()
        .map(|_| format!("the default-deny does not select these, so they are open: {names}"))
}

/// The same, with the command that closes them.
pub fn advise_on_missed(workloads: &[Workload]) -> Option<Advice> {
    let command = Subcommand::Promote
        .with([&format!("namespace/{}", workloads.first()?.namespace), "--protect"]);
    Some(advice![describe_missed(workloads)?, "; close them with ", command])
}
