//! The commands.

pub(crate) mod agent;
pub mod bench;
pub mod check;
pub mod completions;
pub mod demo;
pub mod diff;
pub mod edit;
pub mod export;
pub mod find;
pub mod fleet;
pub(crate) mod generate;
pub mod get;
pub mod history;
pub mod log;
pub mod ls;
pub mod man;
pub mod pin;
#[cfg(feature = "services")]
pub mod produce;
pub mod publish;
pub mod retain;
pub mod rollback;
pub mod rollout;
pub mod schema;
#[cfg(feature = "services")]
pub mod serve;
pub(crate) mod sign;
pub mod snapshot;
pub mod stats;
pub mod verify;
pub mod versions;
pub mod watch;

use anyhow::Result;

use crate::arguments::{Arguments, Verb};
use crate::exit::Usage;

/// Runs a command and returns its exit status.
pub async fn run(arguments: Arguments) -> Result<u8> {
    let Arguments { mut common, verb } = arguments;
    // An empty variable means no bus, like an empty key in a configuration.
    common.bus = common.bus.filter(|url| !url.is_empty());
    if let (true, Some(name)) = (common.json, verb.without_json()) {
        return Err(Usage(format!("`{name}` does not support --json: omit it")).into());
    }
    match verb {
        Verb::Publish(verb) => verb.run(&common).await,
        Verb::Set(verb) => verb.run(&common).await,
        Verb::Delete(verb) => verb.run(&common).await,
        Verb::Get(verb) => verb.run(&common).await,
        Verb::Find(verb) => verb.run(&common).await,
        Verb::Export(verb) => verb.run(&common).await,
        Verb::Watch(verb) => verb.run(&common).await,
        #[cfg(feature = "services")]
        Verb::Serve(verb) => verb.run(&common).await,
        #[cfg(feature = "services")]
        Verb::Produce(verb) => verb.run(&common).await,
        Verb::Fleet(verb) => verb.run(&common).await,
        Verb::Ls(verb) => verb.run(&common).await,
        Verb::Versions(verb) => verb.run(&common).await,
        Verb::Log(verb) => verb.run(&common).await,
        Verb::Diff(verb) => verb.run(&common).await,
        Verb::History(verb) => verb.run(&common).await,
        Verb::Pin(verb) => verb.run(&common).await,
        Verb::Unpin(verb) => verb.run(&common).await,
        Verb::Rollback(verb) => verb.run(&common).await,
        Verb::Rollout(verb) => verb.run(&common).await,
        Verb::Retain(verb) => verb.run(&common).await,
        Verb::Snapshot(verb) => verb.run(&common).await,
        Verb::Schema(verb) => verb.run(&common).await,
        Verb::Stats(verb) => verb.run(&common).await,
        Verb::Verify(verb) => verb.run(&common).await,
        Verb::Check(verb) => verb.run(&common).await,
        Verb::Bench(verb) => verb.run(&common).await,
        Verb::Demo(verb) => verb.run(&common).await,
        Verb::Completions(verb) => verb.run(),
        Verb::Man(verb) => verb.run(),
    }
}
