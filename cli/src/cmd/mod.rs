//! The commands.

pub(crate) mod agent;
pub(crate) mod bench;
pub(crate) mod check;
pub(crate) mod completions;
pub(crate) mod demo;
pub(crate) mod diff;
pub(crate) mod edit;
pub(crate) mod export;
pub(crate) mod find;
pub(crate) mod fleet;
pub(crate) mod generate;
pub(crate) mod get;
pub(crate) mod history;
pub(crate) mod log;
pub(crate) mod ls;
pub(crate) mod man;
pub(crate) mod mirror;
pub(crate) mod pin;
#[cfg(feature = "services")]
pub(crate) mod produce;
pub(crate) mod publish;
pub(crate) mod retain;
pub(crate) mod rollback;
pub(crate) mod rollout;
pub(crate) mod rules;
pub(crate) mod schema;
#[cfg(feature = "services")]
pub(crate) mod serve;
pub(crate) mod sign;
pub(crate) mod snapshot;
pub(crate) mod stats;
pub(crate) mod status;
pub(crate) mod verify;
pub(crate) mod versions;
pub(crate) mod watch;

use anyhow::Result;
use clap::Subcommand;

use crate::arguments::Common;
use crate::exit::Usage;

/// All commands. Each one also needs a place in `command_line::GROUPS`.
#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    Publish(Box<publish::Publish>),
    Set(Box<edit::Set>),
    Delete(Box<edit::Delete>),
    Rules(Box<rules::RulesVerb>),
    Get(get::Get),
    Find(find::Find),
    Export(export::Export),
    Watch(watch::Watch),
    #[cfg(feature = "services")]
    Serve(serve::Serve),
    #[cfg(feature = "services")]
    Produce(produce::Produce),
    Fleet(fleet::Fleet),
    Status(status::Status),
    Ls(ls::Ls),
    Versions(versions::Versions),
    Log(log::Log),
    Diff(diff::Diff),
    History(history::History),
    Pin(pin::Pin),
    Unpin(pin::Unpin),
    Rollback(rollback::Rollback),
    Rollout(rollout::RolloutVerb),
    Retain(retain::Retain),
    Snapshot(snapshot::Snapshot),
    Mirror(mirror::MirrorVerb),
    Schema(schema::SchemaVerb),
    Stats(stats::Stats),
    Verify(verify::Verify),
    Check(check::Check),
    Bench(bench::Bench),
    Demo(demo::Demo),
    Agent(agent::Agent),
    Generate(generate::Generate),
    Sign(sign::Sign),
    Completions(completions::Completions),
    Man(man::ManPage),
}

/// The way in which a command ends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lifetime {
    /// A signal is a failure.
    UntilDone,
    /// A signal is its success.
    UntilInterrupted,
    /// It handles signals itself.
    OwnSignals,
    /// It handles signals itself, and starts its log when it has read its configuration.
    #[cfg_attr(not(feature = "services"), allow(dead_code))]
    Service,
}

impl Command {
    pub(crate) fn lifetime(&self) -> Lifetime {
        match self {
            #[cfg(feature = "services")]
            Self::Serve(_) | Self::Produce(_) => Lifetime::Service,
            Self::Agent(_) => Lifetime::OwnSignals,
            Self::Rollout(command) if command.follows() => Lifetime::UntilInterrupted,
            Self::Mirror(command) if command.follow => Lifetime::UntilInterrupted,
            Self::Watch(_) => Lifetime::UntilInterrupted,
            _ => Lifetime::UntilDone,
        }
    }

    /// Returns whether the command creates datasets of its own, which no trust file lists.
    pub(crate) fn has_own_datasets(&self) -> bool {
        matches!(self, Self::Bench(_) | Self::Demo(_))
    }

    /// Returns the name of a command that does not support `--json`.
    fn without_json(&self) -> Option<&'static str> {
        match self {
            Self::Schema(schema) if !schema.readers => Some("schema"),
            #[cfg(feature = "services")]
            Self::Serve(_) => Some("serve"),
            #[cfg(feature = "services")]
            Self::Produce(_) => Some("produce"),
            Self::Agent(_) => Some("agent"),
            Self::Generate(_) => Some("generate"),
            Self::Demo(_) => Some("demo"),
            Self::Completions(_) => Some("completions"),
            Self::Man(_) => Some("man"),
            _ => None,
        }
    }

    /// Runs the command and returns its exit status.
    pub(crate) async fn run(self, mut common: Common) -> Result<u8> {
        // An empty variable means no bus, like an empty key in a configuration.
        common.bus = common.bus.filter(|url| !url.is_empty());
        if let (true, Some(name)) = (common.json, self.without_json()) {
            return Err(Usage(format!("`{name}` does not support --json: omit it")).into());
        }
        match self {
            Self::Publish(command) => command.run(&common).await,
            Self::Set(command) => command.run(&common).await,
            Self::Delete(command) => command.run(&common).await,
            Self::Rules(command) => Box::pin(command.run(&common)).await,
            Self::Get(command) => command.run(&common).await,
            Self::Find(command) => command.run(&common).await,
            Self::Export(command) => command.run(&common).await,
            Self::Watch(command) => command.run(&common).await,
            #[cfg(feature = "services")]
            Self::Serve(command) => command.run(&common).await,
            #[cfg(feature = "services")]
            Self::Produce(command) => command.run(&common).await,
            Self::Fleet(command) => command.run(&common).await,
            Self::Status(command) => Box::pin(command.run(&common)).await,
            Self::Ls(command) => command.run(&common).await,
            Self::Versions(command) => command.run(&common).await,
            Self::Log(command) => command.run(&common).await,
            Self::Diff(command) => command.run(&common).await,
            Self::History(command) => command.run(&common).await,
            Self::Pin(command) => command.run(&common).await,
            Self::Unpin(command) => command.run(&common).await,
            Self::Rollback(command) => command.run(&common).await,
            Self::Rollout(command) => command.run(&common).await,
            Self::Retain(command) => command.run(&common).await,
            Self::Snapshot(command) => command.run(&common).await,
            Self::Mirror(command) => Box::pin(command.run(&common)).await,
            Self::Schema(command) => command.run(&common).await,
            Self::Stats(command) => command.run(&common).await,
            Self::Verify(command) => command.run(&common).await,
            Self::Check(command) => command.run(&common).await,
            Self::Bench(command) => command.run(&common).await,
            Self::Demo(command) => command.run(&common).await,
            Self::Agent(command) => command.run(&common).await,
            Self::Generate(command) => command.run(&common).await,
            Self::Sign(command) => command.run(&common).await,
            Self::Completions(command) => command.run(),
            Self::Man(command) => command.run(),
        }
    }
}
