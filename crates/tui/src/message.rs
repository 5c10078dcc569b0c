//! The inputs and the outputs of `update`.

use std::time::Duration;

use jiff::Timestamp;
use netenf_proposals::lifecycle::{Resource, ResourceKey};
use netenf_workflow::{ConnectionStatus, NamespaceStatus};
use ratatui::layout::{Position, Size};

use crate::action::Action;
use crate::command::{Command, Job, Outcome};
use crate::decision::Pending;
use crate::line::Line;
use crate::row::Flow;

/// Something that happened.
#[derive(Debug)]
pub enum Message {
    /// A key was pressed in a pane.
    Action(Action),
    /// A key was pressed in a prompt, a dialog or the help.
    Input(Input),
    /// The user wants to quit at once.
    Interrupt,
    /// The left mouse button was pressed.
    Click(Position),
    /// The mouse wheel was turned by this many rows.
    Wheel(Position, isize),
    /// The terminal's window got the focus.
    Focused,
    /// The terminal has this size.
    Resized(Size),
    /// A frame was drawn, and all keys from before it are handled.
    Drawn,
    /// This is the current time.
    Tick(Timestamp),
    /// News from the store.
    Store(StoreEvent),
    /// An answer to [`Model::namespace_query`](crate::Model::namespace_query).
    Namespaces(NamespaceEvent),
    /// News from the stream of flows.
    Flows(FlowEvent),
    /// An [`Effect::DryRun`] ended.
    Checked(Command, Outcome),
    /// An [`Effect::Start`] ended.
    Finished(Outcome),
    /// A message for the user. An error stays until the next key.
    Notice(Line),
}

/// A key in a prompt, a dialog or the help.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Input {
    /// Types a character, or presses its button.
    Character(char),
    /// Inserts text. It never presses a button.
    Paste(String),
    /// Deletes the last character.
    Backspace,
    /// Deletes all text.
    Clear,
    /// Goes to the next button, or completes the text.
    Next,
    /// Goes to the previous button.
    Previous,
    /// Moves by this many lines.
    Scroll(isize),
    /// Submits the text, or presses the focused button.
    Submit,
    /// Closes without a change.
    Cancel,
}

/// News from the store.
#[derive(Debug)]
pub enum StoreEvent {
    /// The objects that an earlier run listed at this time.
    Cached(Vec<Resource>, Timestamp),
    /// All objects.
    Listed(Vec<Resource>),
    /// An object was created or changed.
    Changed(Resource),
    /// An object was deleted.
    Deleted(ResourceKey),
    /// The watch failed with this error, and is tried again after this time or never.
    Failed(String, Option<Duration>),
    /// The name of the user.
    User(String),
    /// The user may not change the objects.
    Forbidden,
}

/// News about the namespaces.
#[derive(Debug)]
pub enum NamespaceEvent {
    /// All namespaces, sorted by name.
    Listed(Vec<NamespaceStatus>),
    /// All connections of this namespace, in the order of its table.
    Connections(String, Vec<ConnectionStatus>),
    /// Reading failed with this error, and is tried again after this time or never.
    Failed(String, Option<Duration>),
}

/// News from the stream of flows.
#[derive(Debug)]
pub enum FlowEvent {
    /// The stream is open.
    Connected,
    /// A flow was observed.
    Flow(Box<Flow>),
    /// This many flows were lost.
    Lost(u64),
    /// The stream failed with this error, and is tried again after this time or never.
    Failed(String, Option<Duration>),
}

/// Something for the caller of `update` to do.
#[derive(Debug, PartialEq)]
pub enum Effect {
    /// End the current watch and stream of flows, and watch this namespace or all.
    Watch(Option<String>),
    /// Stream the flows of the watched namespace.
    FollowFlows,
    /// Start again with this context of the kubeconfig.
    SwitchContext(String),
    /// Keep these decisions for the next run.
    Save(Pending),
    /// Plan a command without changing the store.
    DryRun(Command),
    /// Change the store.
    Start(Job),
    /// Let the running change end as soon as it is written, without the agent's answer.
    StopWaiting,
    /// Copy text to the clipboard.
    Copy(String),
    /// Show YAML in another program.
    Show(Viewer, String),
    /// Set up the terminal again, as [`Model::config`](crate::Model::config) says.
    ResetTerminal,
    /// Stop until the shell continues the program.
    Suspend,
    /// End the program.
    Quit,
}

/// A program that shows text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Viewer {
    /// The user's pager.
    Pager,
    /// The user's editor.
    Editor,
}
