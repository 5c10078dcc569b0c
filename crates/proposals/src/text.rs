//! The parts of proposals and policies as text, the same on the command line and in the review.

use netenf_api::{PeerRef, TargetRef};

mod escape;
mod next_step;
mod peer_names;
mod reason;
mod single_rule;
mod transports;
mod unexpected_denials;

pub use crate::connection::{peer_name as peer, port_name};
pub use crate::suggestion::{Advice, Command, Namespaces, Place, Subcommand, shell_word};
pub use escape::{escaped, escaped_json, escaped_line};
pub use netenf_learn::wording::pluralize;
pub use next_step::{NextStep, label_change};
pub use peer_names::{PeerNames, port_text, selector_text};
pub use reason::{uncovered_reason, violation_reason};
pub use transports::transports_text;
pub use unexpected_denials::{describe_unexpected_denials, unexpected_denial_hint};

/// A workload as `KIND/NAME`, such as `deployment/web`.
pub fn workload(target: &TargetRef) -> String {
    format!("{}/{}", target.workload_kind().to_lowercase(), target.name)
}

/// A peer as one word, followed by its address if the word lacks it: `shop/pod/web(10.0.0.7)`.
pub fn peer_with_address(peer: &PeerRef) -> String {
    let name = self::peer(peer);
    match peer.address.as_ref().filter(|address| !name.contains(*address)) {
        Some(address) => format!("{name}({address})"),
        None => name,
    }
}

/// How often something happened: `1 time` or `3 times`.
pub fn times(count: impl TryInto<usize>) -> String {
    pluralize(count.try_into().unwrap_or_default(), "time")
}

/// A duration as one number and its unit, such as `90s` or `3h`.
pub fn format_duration(seconds: i64) -> String {
    match seconds {
        ..120 => format!("{seconds}s"),
        120..7_200 => format!("{}m", seconds / 60),
        7_200..172_800 => format!("{}h", seconds / 3_600),
        _ => format!("{}d", seconds / 86_400),
    }
}
