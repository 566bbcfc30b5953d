//! Items that releases have offered and that the program no longer uses. Each is re-exported at its old path.
//!
//! Other programs may match all variants of [`Verb`], so it cannot get new commands. They are added to `cmd::Command`.

use anyhow::Result;
use clap::{ArgMatches, Args, CommandFactory, FromArgMatches, Id, Parser, Subcommand};

use crate::arguments::Common;
use crate::cmd::{self, Command};
use crate::command_line::CommandLine;

/// Runs a command and returns its exit status.
pub async fn run(arguments: Arguments) -> Result<u8> {
    Box::pin(Command::from(arguments.verb).run(arguments.common)).await
}

/// A command line whose command is a [`Verb`].
#[derive(Debug)]
pub struct Arguments {
    /// Options of all commands.
    pub common: Common,
    /// The command.
    pub verb: Verb,
}

impl Parser for Arguments {}

impl CommandFactory for Arguments {
    fn command() -> clap::Command {
        CommandLine::command()
    }

    fn command_for_update() -> clap::Command {
        CommandLine::command_for_update()
    }
}

impl Args for Arguments {
    fn group_id() -> Option<Id> {
        CommandLine::group_id()
    }

    fn augment_args(command: clap::Command) -> clap::Command {
        CommandLine::augment_args(command)
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        CommandLine::augment_args_for_update(command)
    }
}

impl FromArgMatches for Arguments {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self { common: Common::from_arg_matches(matches)?, verb: Verb::from_arg_matches(matches)? })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.common.update_from_arg_matches(matches)?;
        self.verb.update_from_arg_matches(matches)
    }
}

/// The commands, except for `agent`, `generate`, `sign` and later ones.
#[derive(Debug, Subcommand)]
#[allow(missing_docs)]
pub enum Verb {
    Publish(Box<cmd::publish::Publish>),
    Set(Box<cmd::edit::Set>),
    Delete(Box<cmd::edit::Delete>),
    Get(cmd::get::Get),
    Find(cmd::find::Find),
    Export(cmd::export::Export),
    Watch(cmd::watch::Watch),
    #[cfg(feature = "services")]
    Serve(cmd::serve::Serve),
    #[cfg(feature = "services")]
    Produce(cmd::produce::Produce),
    Fleet(cmd::fleet::Fleet),
    Ls(cmd::ls::Ls),
    Versions(cmd::versions::Versions),
    Log(cmd::log::Log),
    Diff(cmd::diff::Diff),
    History(cmd::history::History),
    Pin(cmd::pin::Pin),
    Unpin(cmd::pin::Unpin),
    Rollback(cmd::rollback::Rollback),
    Rollout(cmd::rollout::RolloutVerb),
    Retain(cmd::retain::Retain),
    Snapshot(cmd::snapshot::Snapshot),
    Schema(cmd::schema::SchemaVerb),
    Stats(cmd::stats::Stats),
    Verify(cmd::verify::Verify),
    Check(cmd::check::Check),
    Bench(cmd::bench::Bench),
    Demo(cmd::demo::Demo),
    Completions(cmd::completions::Completions),
    Man(cmd::man::ManPage),
}

impl Verb {
    /// Returns whether the command is a service, which has a configuration and handles signals itself.
    #[must_use]
    pub fn is_service(&self) -> bool {
        match self {
            #[cfg(feature = "services")]
            Self::Serve(_) | Self::Produce(_) => true,
            _ => false,
        }
    }

    /// Returns whether the command runs until it is interrupted, so that this is its success.
    #[must_use]
    pub fn follows(&self) -> bool {
        match self {
            Self::Watch(_) => true,
            Self::Rollout(verb) => verb.follows(),
            _ => false,
        }
    }

    /// Returns the name of a command that does not support `--json`.
    #[must_use]
    pub fn without_json(&self) -> Option<&'static str> {
        match self {
            Self::Schema(_) => Some("schema"),
            #[cfg(feature = "services")]
            Self::Serve(_) => Some("serve"),
            #[cfg(feature = "services")]
            Self::Produce(_) => Some("produce"),
            Self::Demo(_) => Some("demo"),
            Self::Completions(_) => Some("completions"),
            Self::Man(_) => Some("man"),
            _ => None,
        }
    }
}

impl From<Verb> for Command {
    fn from(verb: Verb) -> Self {
        match verb {
            Verb::Publish(command) => Self::Publish(command),
            Verb::Set(command) => Self::Set(command),
            Verb::Delete(command) => Self::Delete(command),
            Verb::Get(command) => Self::Get(command),
            Verb::Find(command) => Self::Find(command),
            Verb::Export(command) => Self::Export(command),
            Verb::Watch(command) => Self::Watch(command),
            #[cfg(feature = "services")]
            Verb::Serve(command) => Self::Serve(command),
            #[cfg(feature = "services")]
            Verb::Produce(command) => Self::Produce(command),
            Verb::Fleet(command) => Self::Fleet(command),
            Verb::Ls(command) => Self::Ls(command),
            Verb::Versions(command) => Self::Versions(command),
            Verb::Log(command) => Self::Log(command),
            Verb::Diff(command) => Self::Diff(command),
            Verb::History(command) => Self::History(command),
            Verb::Pin(command) => Self::Pin(command),
            Verb::Unpin(command) => Self::Unpin(command),
            Verb::Rollback(command) => Self::Rollback(command),
            Verb::Rollout(command) => Self::Rollout(command),
            Verb::Retain(command) => Self::Retain(command),
            Verb::Snapshot(command) => Self::Snapshot(command),
            Verb::Schema(command) => Self::Schema(command),
            Verb::Stats(command) => Self::Stats(command),
            Verb::Verify(command) => Self::Verify(command),
            Verb::Check(command) => Self::Check(command),
            Verb::Bench(command) => Self::Bench(command),
            Verb::Demo(command) => Self::Demo(command),
            Verb::Completions(command) => Self::Completions(command),
            Verb::Man(command) => Self::Man(command),
        }
    }
}
