//! Feeds the model with keys and the workers' messages, performs its effects, and draws it.

use std::sync::atomic::Ordering;
use std::sync::mpsc::{self, Receiver, Sender};
use std::time::{Duration, Instant};
use std::{io, thread};

use crossterm::event;
use jiff::Timestamp;
use netenf_proposals::advice;
use netenf_proposals::text::Subcommand;
use netenf_tui::{Effect, Job, Message, Model, Settings, Start, Status, Tone, message_for, update};
use ratatui::layout::Size;

use super::namespaces::NamespaceReader;
use super::saved::{SavedDecisions, Saver};
use super::subscription::Subscription;
use super::terminal::{self, Screen, Signals};
use super::{external, job, store};
use crate::args::GlobalArgs;
use crate::clock;
use crate::error::{CommandError, Exit};
use crate::output::{HeldMessages, pluralize, report};

/// The longest wait for a key, and so the time between two frames with news.
const POLL_INTERVAL: Duration = Duration::from_millis(30);

/// The time between two frames without news, for spinners and ages.
const TICK: Duration = Duration::from_millis(250);

/// The most time for keys, and for the workers' messages, before the next frame.
const BUDGET: Duration = Duration::from_millis(10);

/// The review of one store.
struct Review<'a> {
    global: GlobalArgs,
    model: Model,
    /// `None` while another program has the terminal.
    screen: Option<Screen>,
    signals: &'a Signals,
    subscription: Subscription,
    namespaces: NamespaceReader,
    saver: Saver,
    /// The messages of jobs, dry runs and `namespaces`.
    results: (Sender<Message>, Receiver<Message>),
    next_frame: Instant,
    ending: Option<Ending>,
}

enum Ending {
    Quit,
    Switch(Box<GlobalArgs>),
}

/// Runs reviews until the user quits. A switch of the context starts the next one.
pub(super) fn run(mut global: GlobalArgs, mut settings: Settings) -> Result<Exit, CommandError> {
    terminal::install_panic_hook();
    // The view has already applied NO_COLOR and --color.
    crossterm::style::force_color_output(true);
    let signals = Signals::catch()?;
    loop {
        let held = HeldMessages::start();
        let mut review = Review::start(global, settings.clone(), &signals)?;
        let ending = review.run();
        review.screen = None;
        drop(held);
        settings.config = review.model.config().clone();
        let exit = review.finish()?;
        let failure = |error| CommandError::failed("cannot use the terminal").with_cause(error);
        global = match ending.map_err(failure)? {
            Ending::Quit => return Ok(exit),
            Ending::Switch(next) => *next,
        };
        if settings.start == Start::Connections {
            settings.start = Start::Namespaces;
        }
        settings.place = store::place(&global);
        settings.flags = global.kube.identity_flags();
        settings.namespace = global.selected_namespace().map(str::to_owned);
    }
}

// === impl Review ===

impl<'a> Review<'a> {
    fn start(
        global: GlobalArgs,
        settings: Settings,
        signals: &'a Signals,
    ) -> Result<Self, CommandError> {
        let saved = SavedDecisions::open(&global)?;
        let results = mpsc::channel();
        let requirements = settings.requirements.clone();
        Ok(Self {
            namespaces: NamespaceReader::start(global.clone(), requirements, results.0.clone()),
            model: Model::new(settings, saved.known.clone(), Size::ZERO, now()),
            screen: None,
            signals,
            subscription: Subscription::start(global.clone()),
            global,
            saver: Saver::start(saved),
            results,
            next_frame: Instant::now(),
            ending: None,
        })
    }

    fn run(&mut self) -> io::Result<Ending> {
        let mut has_backlog = false;
        loop {
            self.draw()?;
            event::poll(if has_backlog { Duration::ZERO } else { POLL_INTERVAL })?;
            for effect in update(&mut self.model, Message::Tick(now())) {
                self.perform(effect);
            }
            // Keys come first, so that they apply to what the user saw.
            self.read_keys()?;
            if let Some(ending) = self.ending.take().or(self.signals.take().then_some(Ending::Quit))
            {
                return Ok(ending);
            }
            let (due, had_backlog) = (self.next_frame, has_backlog);
            has_backlog = self.read_workers();
            // On a slow terminal, a frame for each batch would keep the backlog growing.
            if had_backlog && has_backlog {
                self.next_frame = due;
            }
        }
    }

    fn draw(&mut self) -> io::Result<()> {
        if self.screen.is_none() {
            self.screen = Some(Screen::enter(self.model.config())?);
            self.handle(Message::Resized(crossterm::terminal::size()?.into()));
        }
        if let Some(screen) = self.screen.as_mut().filter(|_| self.next_frame <= Instant::now()) {
            let has_earlier_keys = event::poll(Duration::ZERO)?;
            screen.draw(&self.model)?;
            if !has_earlier_keys {
                update(&mut self.model, Message::Drawn);
            }
            self.next_frame = Instant::now() + TICK;
        }
        Ok(())
    }

    fn read_keys(&mut self) -> io::Result<()> {
        let start = Instant::now();
        while self.screen.is_some()
            && self.ending.is_none()
            && start.elapsed() < BUDGET
            && event::poll(Duration::ZERO)?
        {
            if let Some(message) = message_for(&self.model, event::read()?) {
                self.handle(message);
            }
        }
        Ok(())
    }

    /// Returns whether more messages may be waiting.
    fn read_workers(&mut self) -> bool {
        for message in HeldMessages::take() {
            self.handle(Message::Notice(job::tone(&message).line(message.to_string())));
        }
        let start = Instant::now();
        while start.elapsed() < BUDGET {
            match self.results.1.try_recv().or_else(|_| self.subscription.messages.try_recv()) {
                Ok(message) => self.handle(message),
                Err(_) => return false,
            }
        }
        true
    }

    fn handle(&mut self, message: Message) {
        self.next_frame = Instant::now();
        if matches!(message, Message::Finished(_)) {
            self.namespaces.reload(&self.global);
        } else if matches!(message, Message::Store(_)) {
            self.namespaces.on_object_changed();
        }
        let effects = update(&mut self.model, message);
        // The last reading may answer a new query before an effect starts the next one.
        self.namespaces.show(self.model.namespace_query());
        for effect in effects {
            self.perform(effect);
        }
    }

    fn perform(&mut self, effect: Effect) {
        match effect {
            Effect::Watch(namespace) => {
                self.global = store::in_namespace(&self.global, namespace.as_deref());
                self.subscription = Subscription::start(self.global.clone());
                self.namespaces.reload(&self.global);
            }
            Effect::FollowFlows => self.subscription.follow_flows(),
            Effect::SwitchContext(name) => self.switch_context(name),
            Effect::Save(pending) => self.saver.save(pending),
            Effect::DryRun(command) => self.spawn(move |global| {
                let outcome = job::dry_run(global, &command);
                Message::Checked(command, outcome)
            }),
            Effect::Start(job) => {
                self.global.stops_waiting.store(false, Ordering::Relaxed);
                self.spawn(move |global| Message::Finished(job::run(global, &job)));
            }
            Effect::StopWaiting => self.global.stops_waiting.store(true, Ordering::Relaxed),
            Effect::Copy(text) => self.handle(Message::Notice(external::copy(&text))),
            Effect::Show(viewer, yaml) => {
                if let Some(line) = self.lend_terminal(|_| external::show(viewer, &yaml)) {
                    self.handle(Message::Notice(line));
                }
            }
            Effect::ResetTerminal => self.screen = None,
            Effect::Suspend => {
                if let Err(error) = self.lend_terminal(|_| terminal::suspend()) {
                    self.handle(Message::Notice(
                        Tone::Bad.line(format!("cannot suspend: {error}")),
                    ));
                }
            }
            Effect::Quit => self.ending = Some(Ending::Quit),
        }
    }

    fn spawn(&self, work: impl FnOnce(&GlobalArgs) -> Message + Send + 'static) {
        let (global, results) = (self.global.clone(), self.results.0.clone());
        thread::spawn(move || drop(results.send(work(&global))));
    }

    /// The login plugin of the context gets the terminal.
    fn switch_context(&mut self, name: String) {
        match self.lend_terminal(|global| store::in_context(global, name)) {
            Ok(global) => self.ending = Some(Ending::Switch(global.into())),
            Err(error) => {
                self.handle(Message::Notice(
                    Tone::Bad.line(error.describe(crate::output::place())),
                ));
            }
        }
    }

    /// Restores the terminal for `run`. The next frame takes it back.
    fn lend_terminal<T>(&mut self, run: impl FnOnce(&GlobalArgs) -> T) -> T {
        self.screen = None;
        let result = run(&self.global);
        // A Ctrl-C in that time was meant for the other program.
        self.signals.take_interrupt();
        result
    }

    /// Waits for the running change and for the saving of the decisions.
    fn finish(mut self) -> Result<Exit, CommandError> {
        let exit =
            self.model.running().map(Job::title).map_or(Ok(Exit::Done), |it| self.await_job(it));
        self.saver.finish()?;
        if let count @ 1.. = self.model.pending_count() {
            report(&format!("{} kept for the next review", pluralize(count, "decision")));
        }
        exit
    }

    fn await_job(&mut self, title: &str) -> Result<Exit, CommandError> {
        report(&format!("{title}: still running; press Ctrl-C to stop it"));
        while !self.signals.take() {
            if let Ok(Message::Finished(outcome)) = self.results.1.recv_timeout(POLL_INTERVAL) {
                outcome.lines.iter().for_each(|line| report(line.text()));
                let exit = if outcome.status == Status::Done { Exit::Done } else { Exit::Negative };
                self.handle(Message::Finished(outcome));
                return Ok(exit);
            }
        }
        Err(CommandError::failed(format!(
            "{title}: stopped; each object is changed fully or not at all"
        ))
        .with_hint(advice![Subcommand::Get, " shows what was changed"]))
    }
}

/// The current time with the fractions of a second that clicks and spinners need.
fn now() -> Timestamp {
    clock::fixed().unwrap_or_else(Timestamp::now)
}
