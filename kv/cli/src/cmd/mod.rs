//! The commands.

mod analyze;
mod batch;
mod completions;
mod edit;
mod feed;
mod future_cluster;
mod get;
mod input;
mod layout;
mod load;
mod man;
mod namespace;
mod proxy;
mod rebalance;
mod restore;
mod salvage;
mod scan;
mod serve;
mod status;
mod store;
mod watch;

use anyhow::Result;
use clap::Subcommand;

use crate::arguments::Common;

/// All commands. Each one also needs a place in `arguments::GROUPS`.
#[derive(Debug, Subcommand)]
pub(crate) enum Verb {
    Serve(serve::Serve),
    Proxy(proxy::Proxy),
    Set(edit::Set),
    Get(get::Get),
    Delete(edit::Delete),
    Batch(batch::Batch),
    Scan(scan::Scan),
    Watch(watch::Watch),
    Namespace(namespace::Namespaces),
    Load(load::Load),
    Analyze(analyze::Analyze),
    Feed(feed::Feed),
    Restore(restore::Restore),
    Salvage(salvage::SalvageFolders),
    Status(status::Status),
    Rebalance(rebalance::Rebalance),
    #[command(flatten)]
    Layout(layout::Layout),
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
    /// It starts its log when it has read its configuration, and handles signals itself.
    Service,
}

impl Verb {
    pub(crate) fn lifetime(&self) -> Lifetime {
        match self {
            Self::Serve(_) | Self::Proxy(_) | Self::Feed(_) => Lifetime::Service,
            Self::Rebalance(verb) if verb.every.is_some() => Lifetime::UntilInterrupted,
            Self::Watch(_) => Lifetime::UntilInterrupted,
            _ => Lifetime::UntilDone,
        }
    }

    /// Runs the command and returns its exit status.
    pub(crate) async fn run(self, common: &Common) -> Result<u8> {
        match self {
            Self::Serve(verb) => verb.run(common).await,
            Self::Proxy(verb) => verb.run(common).await,
            Self::Set(verb) => verb.run(common).await,
            Self::Get(verb) => verb.run(common).await,
            Self::Delete(verb) => verb.run(common).await,
            Self::Batch(verb) => verb.run(common).await,
            Self::Scan(verb) => verb.run(common).await,
            Self::Watch(verb) => verb.run(common).await,
            Self::Namespace(verb) => verb.run(common).await,
            Self::Load(verb) => verb.run(common).await,
            Self::Analyze(verb) => verb.run(common).await,
            Self::Feed(verb) => verb.run(common).await,
            Self::Restore(verb) => verb.run(common).await,
            Self::Salvage(verb) => verb.run(common).await,
            Self::Status(verb) => verb.run(common).await,
            Self::Rebalance(verb) => verb.run(common).await,
            Self::Layout(verb) => verb.run(common).await,
            Self::Completions(verb) => verb.run(),
            Self::Man(verb) => verb.run(),
        }
    }
}
