//! The log on standard error.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::cell::Cell;
use std::fmt::Display;
use std::io::{self, IsTerminal, Write, stderr};

use hollowcast::advice::Message;
use hollowcast::internal::error::redact;
use hollowcast::internal::prelude::*;
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::LevelFilter;

use crate::exit::Usage;
#[cfg(feature = "service")]
pub use crate::json_log::set_dataset;
use crate::{log_queue, output, progress};

/// These libraries report routine work, or repeat errors that their callers report once.
const QUIET: &str = "async_nats=off,aws_=off,openraft=off,fjall=warn,lsm_tree=warn,pg_walstream=error";

thread_local! {
    /// Whether the event that this thread is logging has been redacted already.
    static IS_REDACTED: Cell<bool> = const { Cell::new(false) };
}

/// Starts the log of a command. `origin` is the option or variable that `filter` comes from, for the error message.
pub fn init(origin: &str, filter: &str) -> Result<(), Usage> {
    let log = tracing_subscriber::fmt().with_env_filter(parse(origin, QUIET, filter)?).with_writer(writer);
    // A program that has installed a subscriber of its own keeps it.
    _ = log.log_internal_errors(false).with_ansi(stderr().is_terminal()).without_time().try_init();
    Ok(())
}

/// Starts the log of a service. `filter` is from `--log` or `RUST_LOG`, and prevails over its configuration.
#[cfg(feature = "service")]
pub fn init_service(
    filter: Option<&str>,
    configuration: &crate::configuration::LogConfiguration,
) -> Result<(), Usage> {
    use crate::configuration::LogFormat;
    use crate::json_log::WithLogFields;

    // The producer service reports the result of each publication, so that its phases are of interest only if a filter names them.
    let quiet = format!("{QUIET},hollowcast::phase=warn");
    let filter = match filter.filter(|text| !text.is_empty()) {
        Some(filter) => parse("--log or RUST_LOG: ", &quiet, filter)?,
        None => parse("log.level: ", &quiet, &configuration.level)?,
    };
    let log =
        tracing_subscriber::fmt().with_env_filter(filter).with_writer(writer).log_internal_errors(false);
    match configuration.format {
        LogFormat::Text => _ = log.with_target(false).with_ansi(stderr().is_terminal()).try_init(),
        LogFormat::Json => _ = log.json().flatten_event(true).map_event_format(WithLogFields).try_init(),
    }
    make_non_blocking();
    Ok(())
}

/// From now on, drops log lines, messages and reports of panics rather than wait for standard error.
pub fn make_non_blocking() {
    log_queue::STDERR.start(stderr());
    std::panic::set_hook(Box::new(|panic| {
        let (thread, backtrace) = (std::thread::current(), Backtrace::capture());
        let mut text = format!("thread '{}' {panic}\n", thread.name().unwrap_or("<unnamed>"));
        if backtrace.status() == BacktraceStatus::Captured {
            text += &backtrace.to_string();
        }
        output::write_to_stderr(&redact(&text));
    }));
}

/// Passes the text of `message` to `log`, which must log nothing else. Secrets are hidden, but no advice, key,
/// cell or column is taken for one.
pub fn log_message(message: &Message, log: fn(&str)) {
    let text = message.redacted(redact);
    IS_REDACTED.set(true);
    log(&text);
    IS_REDACTED.set(false);
}

/// Parses a filter, which prevails over `quiet`.
fn parse(origin: &str, quiet: &str, filter: &str) -> Result<EnvFilter, Usage> {
    let refuse = |error: &dyn Display| {
        Usage(format!(
            "{origin}{filter}: {error}; pass a level such as warn, or a filter such as hollowcast=debug"
        ))
    };
    // A misspelt level would be taken for the name of a module, and turn the log off.
    let is_word = filter.chars().all(char::is_alphabetic) && filter != "hollowcast";
    if is_word && filter.parse::<LevelFilter>().is_err() {
        return Err(refuse(&"there is no such level"));
    }
    // `RUST_LOG` may be empty, or meant for another program. A level in the filter replaces this default.
    EnvFilter::try_new(format!("warn,{quiet},{filter}")).map_err(|error| refuse(&error))
}

fn writer() -> Redacting {
    progress::clear();
    Redacting
}

/// Standard error without secrets. Each write is a whole event.
struct Redacting;

impl Write for Redacting {
    fn write(&mut self, event: &[u8]) -> io::Result<usize> {
        let text = String::from_utf8_lossy(event);
        match IS_REDACTED.take() {
            true => output::write_to_stderr(&text),
            false => output::write_to_stderr(&redact(&text)),
        }
        Ok(event.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
