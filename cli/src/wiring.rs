//! Reads the inputs of the commands, and joins them with the learner, the analysis and the folder.

pub(crate) mod agent_status;
mod cluster_state;
pub(crate) mod connections;
pub(crate) mod derivation;
pub(crate) mod direct_flows;
pub(crate) mod drops;
pub(crate) mod endpoint_filter;
pub(crate) mod enforcer;
pub(crate) mod execution;
mod flow_input;
pub(crate) mod flow_server;
pub(crate) mod form;
pub(crate) mod helm;
pub(crate) mod interrupt;
pub(crate) mod learning_window;
pub(crate) mod live_flows;
pub(crate) mod namespace_list;
pub(crate) mod policies;
mod progress;
pub(crate) mod recording;
pub(crate) mod recording_report;
pub(crate) mod refusal;
pub(crate) mod requests;
pub(crate) mod selection;
pub(crate) mod steps;
pub(crate) mod user_files;
pub(crate) mod watch;

pub(crate) use flow_input::FlowInput;
pub(crate) use netenf_loader::StateArgs;
pub(crate) use netenf_objects::resource::GetState;
