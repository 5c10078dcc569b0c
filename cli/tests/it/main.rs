//! Runs the command line as a process and checks its output, its exit code and the files it writes.
//!
//! There is one module per verb, and some for what all verbs share. Output is compared as a whole.
//! `INSTA_UPDATE=always INSTA_FORCE_PASS=1` writes the new output to a `.pending-snap` file beside
//! the test, for review.
#![expect(
    clippy::unwrap_used,
    clippy::too_many_lines,
    reason = "test helpers may panic, and snapshots are long"
)]

mod ack;
mod advice;
mod agreement;
mod all_commands;
mod allow;
mod allow_into;
mod applications;
mod audit;
mod candidates;
mod check;
mod check_answers;
mod check_expect;
mod cilium_recording;
mod compatibility;
mod completion;
mod control_characters;
mod corpora;
mod coverage;
mod dead_ends;
mod demote;
mod derive;
mod diff;
mod documentation;
mod draft;
mod drops;
mod ends;
mod environment;
mod examples;
mod explain;
mod export;
mod extended_rules;
mod first_guess;
mod flows;
mod forms;
mod generated_files;
mod get;
mod gitops;
mod help;
mod history;
mod installation;
mod languages;
mod learn;
mod learning_reports;
mod manual_edits;
mod map;
mod namespace;
mod node_recording;
mod nothing_checked;
mod output_formats;
mod owners;
mod peer_scope;
mod platform_logs;
mod platforms;
mod preflight;
mod preflight_property;
mod progress;
mod promote;
mod real_networks;
mod recording;
mod review;
mod safe_defaults;
mod small_inputs;
mod specifications;
mod status;
mod violation_rows;
mod violations;
mod ways_into_force;
mod written_rules;
