//! The command line of Hollowcast.
//!
//! Each command has a module in [`cmd`]. Results are printed to standard output and messages to standard error; [`exit`] lists the exit statuses.

#![forbid(unsafe_code)]

pub mod arguments;
pub mod bus;
pub mod cmd;
mod describe;
#[cfg(target_os = "linux")]
mod orphans;
pub mod schema_file;
pub mod session;
#[doc(hidden)]
pub mod signing;
#[doc(hidden)]
pub mod state_directory;

use std::process::ExitCode;

use clap::error::{ContextKind, ContextValue};
use clap::parser::ValueSource;
use clap::{ArgMatches, CommandFactory, FromArgMatches};
use tokio::runtime::Runtime;

use arguments::{Arguments, Common};
use cmd::agent::Agent;
use cmd::generate::Generate;
use cmd::sign::Sign;
pub use hollowcast_runtime::{exit, interrupt, log, output, progress};
use output::message;
use signing::SigningFlags;
use state_directory::StateFlags;

/// Parses the command line and runs the command.
#[must_use]
pub fn run() -> ExitCode {
    let matches = Arguments::command()
        .try_get_matches()
        .unwrap_or_else(|error| without_changing_suggestions(error).exit());
    parsed::<StateFlags>(&matches).apply();
    match matches.subcommand_name() {
        // These create datasets of their own, which no trust file lists.
        Some("bench" | "demo") => hollowcast::signing::ignore_defaults(),
        _ => parsed::<SigningFlags>(&matches).apply(),
    }
    if let Some(own) = matches.subcommand_matches(Agent::NAME) {
        let (agent, common) = (parsed::<Agent>(own), parsed::<Common>(&matches));
        return complete(|runtime| runtime.block_on(agent.run(&common)));
    }
    if let Some(own) = matches.subcommand_matches(Generate::NAME) {
        let (generate, common) = (parsed::<Generate>(own), parsed::<Common>(&matches));
        return complete(|runtime| runtime.block_on(generate.run(&common)));
    }
    if let Some(own) = matches.subcommand_matches(Sign::NAME) {
        let (sign, common) = (parsed::<Sign>(own), parsed::<Common>(&matches));
        return complete(|runtime| runtime.block_on(interrupt::unless_interrupted(false, sign.run(common))));
    }
    let arguments = parsed::<Arguments>(&matches);
    let is_by_environment = matches.value_source("log") == Some(ValueSource::EnvVariable);
    let origin = if is_by_environment { "RUST_LOG=" } else { "--log " };
    let is_service = arguments.verb.is_service();
    // A service starts its log when it has read its configuration.
    let filter = arguments.common.log.as_deref().unwrap_or("warn");
    if !is_service && let Err(error) = log::init(origin, filter) {
        return end_with(&error.into());
    }
    let follows = arguments.verb.follows();
    let command = cmd::run(arguments);
    complete(|runtime| match is_service {
        // A service ends by itself when it has answered all requests.
        true => {
            #[cfg(target_os = "linux")]
            let command = orphans::collected_during(Box::pin(command));
            runtime.block_on(command)
        }
        false => runtime.block_on(interrupt::unless_interrupted(follows, command)),
    })
}

fn parsed<T: FromArgMatches>(matches: &ArgMatches) -> T {
    T::from_arg_matches(matches).unwrap_or_else(|error| error.exit())
}

/// Runs a command on a new runtime, and returns its exit status.
fn complete(command: impl FnOnce(&Runtime) -> anyhow::Result<u8>) -> ExitCode {
    let runtime = match tokio::runtime::Builder::new_multi_thread().enable_all().build() {
        Ok(runtime) => runtime,
        Err(error) => {
            message(format_args!("error: cannot start threads: {error}"));
            return ExitCode::from(exit::OTHER);
        }
    };
    let result = command(&runtime);
    progress::clear();
    match result {
        Ok(code) => ExitCode::from(code),
        Err(error) => end_with(&error),
    }
}

/// Prints an error and returns its exit status.
fn end_with(error: &anyhow::Error) -> ExitCode {
    exit::print_error(error);
    ExitCode::from(exit::code_of(error))
}

/// Removes suggestions of commands that change a dataset, so that nobody runs one after a typing error.
fn without_changing_suggestions(mut error: clap::Error) -> clap::Error {
    const CHANGING: [&str; 13] = [
        "publish", "set", "delete", "pin", "unpin", "rollback", "retain", "snapshot", "start", "promote",
        "halt", "back", "sign",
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
