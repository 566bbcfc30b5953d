//! Exit statuses and error messages.

use std::time::Duration;

use anyhow::Error;
use hollowcast::ErrorKind;
use hollowcast::advice::Message;
use hollowcast::consumer::ConsumerError;
use hollowcast::error::Classify;
use hollowcast::internal::loader::LoadError;
use hollowcast::internal::tasks;
use tokio::runtime::Runtime;
use tokio::signal::unix::{SignalKind, signal};

use crate::log_queue;
use crate::output::print_message;
use hollowcast_records::filter::FilterError;
use hollowcast_records::ingest::InputError;
use hollowcast_records::publication::OptionsError;

/// Success.
pub const DONE: u8 = 0;
/// Any other error.
pub const OTHER: u8 = 1;
/// Wrong usage. `clap` uses the same status.
pub const USAGE: u8 = 2;
/// Invalid input.
pub const INVALID: u8 = 3;
/// A dataset, version, type or key was not found.
pub const NOT_FOUND: u8 = 4;
/// Another producer is live or published first.
pub const CONFLICT: u8 = 5;
/// The store is unavailable.
pub const UNAVAILABLE: u8 = 6;
/// Stored data is damaged or missing, or does not fit the trust file.
pub const CORRUPT: u8 = 7;
/// The awaited version was taken back.
pub const TAKEN_BACK: u8 = 8;
/// The awaited version does not advance without a person.
pub const HELD: u8 = 9;
/// A pin or a rollback has taken effect, but a named consumer will refuse its version.
pub const NOT_FOLLOWED: u8 = 12;
/// The version is published, but an abort or a rollback keeps it from consumers.
pub const WITHHELD: u8 = 13;

/// An error in the command line.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct Usage(pub String);

/// An error about something that does not exist.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub struct NotFound(pub String);

/// Runs the main task of a program, and hands `runtime` back. After a panic, it ends the process with the status 101, as Rust does.
///
/// Unwinding would drop the runtime, which waits for blocked threads for ever while the process looks alive.
pub fn on_panic<T>(runtime: Runtime, main: impl FnOnce(&Runtime) -> T) -> (T, Runtime) {
    survive_file_size_limit(&runtime);
    let Ok(result) = tasks::catch_blocking("main", || main(&runtime)) else {
        runtime.shutdown_timeout(Duration::from_secs(1));
        log_queue::flush_and_exit(101)
    };
    (result, runtime)
}

/// Makes a write beyond `ulimit -f` fail as on a full disk. By default, `SIGXFSZ` would kill the process.
fn survive_file_size_limit(runtime: &Runtime) {
    let _context = runtime.enter();
    // Tokio never removes the handler. Child processes do not inherit it.
    drop(signal(SignalKind::from_raw(libc::SIGXFSZ)));
}

/// Returns the exit status for `error`.
#[must_use]
pub fn code_of(error: &Error) -> u8 {
    error.chain().find_map(code_of_cause).unwrap_or(OTHER)
}

fn code_of_cause(cause: &(dyn std::error::Error + 'static)) -> Option<u8> {
    if cause.is::<Usage>() || cause.is::<FilterError>() {
        return Some(USAGE);
    }
    if cause.is::<NotFound>() {
        return Some(NOT_FOUND);
    }
    if let Some(error) = cause.downcast_ref::<hollowcast::Error>() {
        // The log refers to the missing object, so the dataset is damaged.
        let is_missing = matches!(error.downcast_ref(), Some(LoadError::Missing { .. }));
        let is_no_type = matches!(error.downcast_ref(), Some(ConsumerError::NoSuchType { .. }));
        let is_usage = error.downcast_ref::<OptionsError>().is_some();
        return Some(match error.kind() {
            _ if is_usage => USAGE,
            _ if is_missing => CORRUPT,
            _ if is_no_type => NOT_FOUND,
            kind => code_of_kind(kind),
        });
    }
    cause.downcast_ref::<InputError>().map(|error| code_of_kind(error.kind()))
}

fn code_of_kind(kind: ErrorKind) -> u8 {
    match kind {
        ErrorKind::Invalid => INVALID,
        ErrorKind::NotFound => NOT_FOUND,
        ErrorKind::Conflict | ErrorKind::Fenced => CONFLICT,
        ErrorKind::Unavailable => UNAVAILABLE,
        ErrorKind::Corrupt | ErrorKind::Untrusted => CORRUPT,
        _ => OTHER,
    }
}

/// Prints an error with its causes. A cause that the message already contains is not repeated.
pub fn print_error(error: &Error) {
    let all = error.chain().map(message_of).reduce(|all, cause| {
        if all.to_string().contains(&cause.to_string()) { all } else { all + ": " + cause }
    });
    print_message(&(Message::new("error: ") + all.unwrap_or_default()));
}

/// Returns the text of an error, with the marks on its advice and data.
fn message_of(cause: &(dyn std::error::Error + 'static)) -> Message {
    if let Some(error) = cause.downcast_ref::<hollowcast::Error>() {
        error.message()
    } else if let Some(error) = cause.downcast_ref::<InputError>() {
        Message::of(error)
    } else if let Some(error) = cause.downcast_ref::<FilterError>() {
        Message::of(error)
    } else {
        Message::new(cause.to_string())
    }
}
