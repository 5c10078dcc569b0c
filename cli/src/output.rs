//! Everything that is printed: data on standard output, messages on standard error.

mod confirm;
pub(crate) mod connection_log;
mod message;
mod name;
mod print;
mod rule;
mod serialize;
mod skip_reason;
mod table;
mod template;
mod transports;
mod wrap;

pub(crate) use netenf_learn::wording::{list_some, pluralize};
pub(crate) use netenf_proposals::text::{
    escaped, escaped_json, escaped_line, peer, peer_with_address, times, uncovered_reason, workload,
};

pub(crate) use confirm::{agrees, ask, ask_on_terminal, can_ask, confirm};
pub(crate) use message::{
    HeldMessages, job_reporter, place, report, report_advice, report_diagnostics, report_error,
    report_escaped, report_message, report_problems, reporter, set_place,
};
pub(crate) use name::{object_name, object_title, policy_name, violation_name};
pub(crate) use print::{
    BufferedPrinter, ColorChoice, colored, has_template, is_colored, print, set_color, set_template,
};
pub(crate) use rule::{peer as rule_peer, peers, ports, restriction};
pub(crate) use serialize::{
    Items, YAML_SEPARATOR, json, json_line, spec_difference, yaml, yaml_documents, yaml_value,
};
pub(crate) use skip_reason::skip_reasons;
pub(crate) use table::Table;
pub(crate) use template::{OrTemplate, Template};
pub(crate) use transports::{PortsJson, ports_from, ports_json, ports_text};
pub(crate) use wrap::{terminal_width, wrapped};

/// Values of `--output` for commands that print either text or JSON.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum JsonFormat {
    /// JSON
    Json,
}

/// A time in UTC and whole seconds.
pub(crate) fn format_time(time: jiff::Timestamp) -> String {
    time.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}
