//! The command line of Hollowcast.
//!
//! This crate is internal, and promises no stable API.
//!
//! Each command has a module in `cmd`. Results are printed to standard output and messages to standard error;
//! [`hollowcast_runtime::exit`] lists the exit statuses.

#![forbid(unsafe_code)]

mod arguments;
mod bus;
mod cmd;
mod command_line;
mod describe;
#[cfg(target_os = "linux")]
mod orphans;
mod schema_file;
mod session;
mod threads;
mod wording;

use std::env;
use std::ffi::OsString;
use std::iter::successors;
use std::process::ExitCode;
use std::time::Duration;

use clap::error::{ContextKind, ContextValue};
use clap::parser::ValueSource;
use clap::{ArgMatches, CommandFactory, FromArgMatches};
use hollowcast_cli_common::help;
use hollowcast_cli_common::{signing, state_directory};
use hollowcast_runtime::log_queue;
use tokio::runtime::Runtime;

use arguments::DatasetUrl;
use cmd::Lifetime;
use command_line::{CommandLine, GROUPS};
use hollowcast_runtime::{exit, interrupt, log, output, progress};
use signing::SigningFlags;
use state_directory::StateFlags;
use threads::Workload;

/// Returns the definition of all commands and flags.
#[must_use]
pub fn command() -> clap::Command {
    CommandLine::command()
}

/// Parses the command line and runs the command, with this text for `--version`. Only the binary knows the commit, so
/// that this crate need not be compiled after each one.
pub fn run(version: &'static str) -> ExitCode {
    let line: Vec<_> = env::args_os().collect();
    let parser = || command().version(version).mut_args(command_line::without_empty_variable);
    let matches = help::parse(parser, GROUPS, &line).unwrap_or_else(|error| {
        help::exit(&with_message_for_why(without_changing_suggestions(error), &line))
    });
    let CommandLine { common, command } = parsed(&matches);
    parsed::<StateFlags>(&matches).apply();
    if command.has_own_datasets() {
        hollowcast::internal::signing::ignore_defaults();
    } else {
        parsed::<SigningFlags>(&matches).apply();
    }
    let innermost = successors(Some(&matches), |outer| Some(outer.subcommand()?.1)).last();
    if let Some(url) = innermost.and_then(|matches| matches.try_get_one::<DatasetUrl>("dataset").ok()?) {
        output::name_dataset(wording::dataset_arguments(url.to_string(), &common));
    }
    let is_by_environment = matches.value_source("log") == Some(ValueSource::EnvVariable);
    let origin = if is_by_environment { "RUST_LOG=" } else { "--log " };
    let (lifetime, filter) = (command.lifetime(), common.log.as_deref().unwrap_or("warn"));
    if lifetime != Lifetime::Service
        && let Err(error) = log::init(origin, filter)
    {
        return end_with(&error.into());
    }
    if lifetime != Lifetime::UntilDone {
        log::make_non_blocking();
    }
    let workload = Workload::of(&command);
    let command = bus::flushed_after(Box::pin(command.run(common)));
    let status = complete(workload, |runtime| match lifetime {
        Lifetime::UntilDone | Lifetime::UntilInterrupted => {
            runtime.block_on(interrupt::unless_interrupted(lifetime == Lifetime::UntilInterrupted, command))
        }
        Lifetime::OwnSignals => runtime.block_on(command),
        Lifetime::Service => {
            #[cfg(target_os = "linux")]
            let command = orphans::collected_during(Box::pin(command));
            runtime.block_on(command)
        }
    });
    log_queue::flush();
    status
}

fn parsed<T: FromArgMatches>(matches: &ArgMatches) -> T {
    T::from_arg_matches(matches).unwrap_or_else(|error| error.exit())
}

/// Runs a command on a new runtime, and returns its exit status.
fn complete(workload: Workload, command: impl FnOnce(&Runtime) -> anyhow::Result<u8>) -> ExitCode {
    let runtime = match workload.start() {
        Ok(runtime) => runtime,
        Err(error) => return end_with(&error.into()),
    };
    let (result, runtime) = exit::on_panic(runtime, command);
    progress::clear();
    let status = match result {
        Ok(code) => ExitCode::from(code),
        Err(error) => end_with(&wording::reword(error)),
    };
    // Dropping the runtime would wait for ever for a thread that reads from a hung file system.
    runtime.shutdown_timeout(Duration::from_secs(5));
    status
}

/// Prints an error and returns its exit status.
fn end_with(error: &anyhow::Error) -> ExitCode {
    exit::print_error(error);
    ExitCode::from(exit::code_of(error))
}

/// Removes suggestions of commands that change a dataset, so that nobody runs one after a typing error.
fn without_changing_suggestions(mut error: clap::Error) -> clap::Error {
    const CHANGING: [&str; 14] = [
        "publish", "set", "delete", "pin", "unpin", "rollback", "retain", "snapshot", "start", "promote",
        "halt", "back", "sign", "mirror",
    ];
    if let Some(ContextValue::Strings(mut names)) = error.remove(ContextKind::SuggestedSubcommand) {
        names.retain(|name| !CHANGING.contains(&name.as_str()));
        if names.is_empty() {
            // Without suggestions, this part of the message would be an empty line.
            error.remove(ContextKind::Suggested);
        } else {
            error.insert(ContextKind::SuggestedSubcommand, ContextValue::Strings(names));
        }
    }
    error
}

/// Suggests `--message` for `--why`, if the command in `line` has it. The two are not alike enough for clap.
fn with_message_for_why(mut error: clap::Error, line: &[OsString]) -> clap::Error {
    if matches!(error.get(ContextKind::InvalidArg), Some(ContextValue::String(flag)) if flag == "--why") {
        let root = command();
        let chosen = line.iter().fold(&root, |outer, word| outer.find_subcommand(word).unwrap_or(outer));
        if chosen.get_arguments().any(|flag| flag.get_long() == Some("message")) {
            error.remove(ContextKind::Suggested);
            error.insert(ContextKind::SuggestedArg, ContextValue::String("--message".to_owned()));
        }
    }
    error
}
