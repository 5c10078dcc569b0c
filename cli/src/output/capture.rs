//! Keeps output away from the terminal while the review draws on it.

use std::cell::RefCell;
use std::sync::{Mutex, MutexGuard, PoisonError};

/// The most messages that are held at once; more are only counted.
const MAX_HELD: usize = 100;

/// The messages of all threads, and how many were dropped; `None` if they are printed.
static HELD: Mutex<Option<(Vec<String>, usize)>> = Mutex::new(None);

thread_local! {
    static CAPTURED: RefCell<Option<Captured>> = const { RefCell::new(None) };
}

/// What a command would have printed.
#[derive(Debug, Default)]
pub(crate) struct Captured {
    pub(crate) data: String,
    pub(crate) messages: Vec<String>,
}

/// While it exists, messages are collected instead of printed.
#[derive(Debug)]
pub(crate) struct HeldMessages(());

/// Collects what `run` prints on this thread. It gets no colours and cannot ask questions.
pub(crate) fn capture<T>(run: impl FnOnce() -> T) -> (T, Captured) {
    CAPTURED.set(Some(Captured::default()));
    (run(), CAPTURED.take().unwrap_or_default())
}

pub(super) fn is_capturing() -> bool {
    CAPTURED.with_borrow(Option::is_some)
}

/// Returns whether the data was collected, and must not be printed.
pub(super) fn collect_data(text: &str) -> bool {
    CAPTURED
        .with_borrow_mut(|captured| captured.as_mut().map(|it| it.data.push_str(text)).is_some())
}

/// Returns whether the message was collected, and must not be printed.
pub(super) fn collect_message(text: &str) -> bool {
    CAPTURED.with_borrow_mut(|captured| {
        match (captured, &mut *held()) {
            (Some(captured), _) => captured.messages.push(text.to_owned()),
            (None, Some((messages, _))) if messages.len() < MAX_HELD => {
                messages.push(text.to_owned());
            }
            (None, Some((_, dropped))) => *dropped += 1,
            (None, None) => return false,
        }
        true
    })
}

// === impl HeldMessages ===

impl HeldMessages {
    pub(crate) fn start() -> Self {
        *held() = Some((Vec::new(), 0));
        Self(())
    }

    /// The messages since the last call.
    pub(crate) fn take() -> Vec<String> {
        let (mut messages, dropped) = held().as_mut().map(std::mem::take).unwrap_or_default();
        messages.extend((dropped > 0).then(|| format!("warning: {dropped} more messages")));
        messages
    }
}

impl Drop for HeldMessages {
    fn drop(&mut self) {
        *held() = None;
    }
}

fn held() -> MutexGuard<'static, Option<(Vec<String>, usize)>> {
    HELD.lock().unwrap_or_else(PoisonError::into_inner)
}
