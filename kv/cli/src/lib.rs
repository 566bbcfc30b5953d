//! The command line and the server of the key-value store of Hollowcast.
//!
//! This crate is internal, and promises no stable API.
//!
//! The commands are in `cmd`, the planner of `rebalance` is in `balance`, and the configuration and metrics of nodes are in `service`.
//! Results are printed to standard output and messages to standard error.

#![forbid(unsafe_code)]

mod arguments;
mod balance;
mod cmd;
mod exit;
mod notation;
mod service;
mod spool;
mod step;
mod survey;
mod tls;
mod wording;

use std::env;
use std::process::ExitCode;

use anyhow::{Context, Result};
use clap::{CommandFactory, FromArgMatches};
use hollowcast_cli_common::help;
use hollowcast_runtime::interrupt::unless_interrupted;
use hollowcast_runtime::{log, log_queue, progress};

use arguments::{Arguments, GROUPS};
use cmd::Lifetime;

/// Parses the command line and runs the command, with this text for `--version`. Only the binary knows the commit, so
/// that this crate need not be compiled after each one.
pub fn run(version: &'static str) -> ExitCode {
    let line: Vec<_> = env::args_os().collect();
    let arguments = help::parse(|| Arguments::command().version(version), GROUPS, &line)
        .and_then(|matches| Arguments::from_arg_matches(&matches));
    let result = run_with(arguments.unwrap_or_else(|error| help::exit(&error)));
    progress::clear();
    let status = result.unwrap_or_else(|error| {
        hollowcast_runtime::exit::print_error(&error);
        exit::code_of(&error)
    });
    log_queue::flush();
    ExitCode::from(status)
}

fn run_with(Arguments { common, verb }: Arguments) -> Result<u8> {
    let runtime = tokio::runtime::Runtime::new().context("cannot start threads")?;
    let lifetime = verb.lifetime();
    let command = Box::pin(verb.run(&common));
    let (result, runtime) = hollowcast_runtime::exit::on_panic(runtime, |runtime| {
        if lifetime == Lifetime::Service {
            runtime.block_on(command)
        } else {
            let follows = lifetime == Lifetime::UntilInterrupted;
            // The client logs a request that it cannot deliver, which would repeat the error of the command.
            let filter = if follows { "warn" } else { "warn,hollowcast_kv_client=off" };
            log::init("--log or RUST_LOG: ", common.log.as_deref().unwrap_or(filter))?;
            if follows {
                log::make_non_blocking();
            }
            runtime.block_on(unless_interrupted(follows, command))
        }
    });
    // After a failure of the disk, some tasks may never end.
    runtime.shutdown_background();
    result
}
