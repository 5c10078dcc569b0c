//! What takes the keys away from the panes: prompts, the help and dialogs.

use std::collections::BTreeSet;

use jiff::Timestamp;
use netenf_analysis::preflight::CheckName;
use netenf_proposals::lifecycle::{ResourceKey, RuleKey};

use crate::command::{Command, Job};
use crate::decision::Decision;
use crate::line::Line;
use crate::message::Input;

/// The most characters of typed text.
const MAX_TEXT_LENGTH: usize = 1024;

#[derive(Debug)]
pub(crate) enum Overlay {
    Filter(TextField),
    Jump(TextField),
    Help { query: TextField, cursor: usize },
    Dialog(Box<Dialog>),
}

#[derive(Debug, Default)]
pub(crate) struct TextField {
    pub(crate) text: String,
    /// Why the text is refused.
    pub(crate) error: Option<String>,
}

#[derive(Debug)]
pub(crate) struct Dialog {
    pub(crate) title: String,
    pub(crate) body: Vec<Line>,
    pub(crate) scroll: usize,
    pub(crate) control: Control,
    /// Until it is drawn, keys cannot confirm a change.
    pub(crate) is_drawn: bool,
}

/// The last line of a dialog.
#[derive(Debug)]
pub(crate) enum Control {
    Buttons {
        buttons: Vec<Button>,
        focus: usize,
    },
    Text {
        field: TextField,
        question: Box<Question>,
    },
    /// Waits for the dry run of the command, since this time.
    Checking(Command, Timestamp),
    /// Starts the job at this time, unless the user cancels it.
    Waiting(Box<Job>, Timestamp),
    /// Waits for the running job, since this time.
    Running(Timestamp),
}

#[derive(Debug)]
pub(crate) struct Button {
    pub(crate) key: char,
    pub(crate) label: &'static str,
    pub(crate) step: Step,
}

/// What follows an answer.
#[derive(Debug, Clone)]
pub(crate) enum Step {
    Close,
    Ask(Box<Question>),
    Decide(ResourceKey, Vec<Decision>),
    PreviewWrite,
    Check(Command),
    Start(Job),
    /// Checks the command again, and starts it after the wait that this check asks for.
    Agree(Command),
    Quit,
    DiscardAndQuit,
}

/// What the user is asked to type.
#[derive(Debug, Clone)]
pub(crate) enum Question {
    Edit(ResourceKey, RuleKey),
    Note(ResourceKey, RuleKey),
    /// The CIDRs for the connection that this command allows.
    Networks(Command),
    Reason(Command),
    /// Which of these failed checks to accept.
    Checks(Command, Vec<CheckName>),
    Confirmation(Command),
}

// === impl TextField ===

impl TextField {
    /// Applies an input that edits text, and ignores all others.
    pub(crate) fn edit(&mut self, input: &Input) {
        let room = MAX_TEXT_LENGTH.saturating_sub(self.text.chars().count());
        match input {
            Input::Character(character) => self.text.extend((room > 0).then_some(character)),
            Input::Paste(text) => {
                self.text.extend(text.replace(char::is_control, " ").chars().take(room));
            }
            Input::Backspace => drop(self.text.pop()),
            Input::Clear => self.text.clear(),
            Input::Next | Input::Previous | Input::Scroll(_) | Input::Submit | Input::Cancel => {
                return;
            }
        }
        self.error = None;
    }
}

// === impl Control ===

impl Control {
    /// These buttons after one that closes the dialog, which has the focus.
    pub(crate) fn buttons(choices: Vec<(char, &'static str, Step)>) -> Self {
        let close = ('n', if choices.is_empty() { "Close" } else { "Cancel" }, Step::Close);
        let all = [close].into_iter().chain(choices);
        let buttons: Vec<Button> =
            all.map(|(key, label, step)| Button { key, label, step }).collect();
        debug_assert!(has_own_keys(&buttons), "a key has two meanings: {buttons:?}");
        Self::Buttons { buttons, focus: 0 }
    }

    pub(crate) fn close() -> Self {
        Self::buttons(Vec::new())
    }

    pub(crate) fn ask(question: Question) -> Self {
        Self::Text { field: TextField::default(), question: question.into() }
    }
}

// === impl Question ===

impl Question {
    pub(crate) fn prompt(&self) -> String {
        match self {
            Self::Edit(..) => "Type a port, a port range (8000-8100) or a CIDR".to_owned(),
            Self::Note(..) => "Type the note".to_owned(),
            Self::Networks(..) => "Type the CIDRs, separated by commas".to_owned(),
            Self::Reason(_) => "Type the reason".to_owned(),
            Self::Checks(_, failed) => {
                let names: Vec<&str> = failed.iter().map(|check| check.label()).collect();
                format!("Type the checks to accept: {}", names.join(" "))
            }
            Self::Confirmation(command) => {
                format!("Type \"{}\" to confirm", command.confirmation())
            }
        }
    }

    /// The step that follows `answer`, or what is wrong with it.
    pub(crate) fn step(self, answer: &str) -> Result<Step, String> {
        let text = answer.trim().to_owned();
        if text.is_empty() {
            return Err("the answer is empty".to_owned());
        }
        Ok(match self {
            Self::Edit(key, rule) => Step::Decide(key, vec![Decision::Edit(rule, text)]),
            Self::Note(key, rule) => Step::Decide(key, vec![Decision::Note(rule, text)]),
            Self::Networks(command) => Step::Check(command.by_networks(&text)?),
            Self::Reason(mut command) => {
                command.reason = text;
                Step::Check(command)
            }
            Self::Checks(command, failed) => Step::Check(accept_checks(command, &failed, &text)?),
            Self::Confirmation(command) if text == command.confirmation() => {
                Step::Start(Job::Run(command))
            }
            Self::Confirmation(_) => return Err("the text does not match".to_owned()),
        })
    }
}

/// Whether no button shares its key with another one, or with scrolling and closing.
fn has_own_keys(buttons: &[Button]) -> bool {
    let mut taken = BTreeSet::from(['j', 'k', 'q']);
    buttons.iter().all(|button| taken.insert(button.key))
}

fn accept_checks(command: Command, failed: &[CheckName], names: &str) -> Result<Command, String> {
    let mut names = names.split([' ', ',']).filter(|name| !name.is_empty());
    names.try_fold(command, |command, name| {
        let check = failed.iter().find(|check| check.label() == name);
        command.accepting(*check.ok_or_else(|| format!("{name:?} is not a failed check"))?)
    })
}
