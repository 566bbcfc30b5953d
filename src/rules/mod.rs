//! The rules that a dataset stores for all its writers. This crate keeps them as text; `hollowcast-records` knows what they mean.
//!
//! Each change creates the next object in `rules/` with all rules, and the highest number in a LIST counts.
//!
//! A seal, which is the number and the digest of a revision, tells a writer that the rules were deleted or replaced. Each manifest passes one on in a
//! tag, and each signed log entry in its annex. A signed dataset takes a revision that a seal names, or a later one that a trusted key has signed.

mod change;
mod copy;
mod error;
mod reader;
mod restore;
mod revision;
mod seal;

use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, TryStreamExt, stream};

pub(crate) use crate::log::Seal;
pub use change::{change, is_change};
pub(crate) use copy::missing;
pub(crate) use error::RulesError;
pub(crate) use reader::RuleReader;
pub(crate) use restore::restore;
pub use revision::{Revision, Rule, UnverifiedRevision};
pub use seal::{TAG, is_unchecked};

use crate::error::Result;
use crate::log::Tail;
use crate::store::{Dataset, REQUESTS};

/// The number of revisions that [`history`] reads.
const HISTORY: usize = 100;

/// Returns the rules that a writer would obey now; `None` if the dataset has never had any.
///
/// # Errors
/// `NotFound` if the dataset does not exist; `Corrupt` if its rules are damaged or missing; `Untrusted` if the trust file does not vouch for them.
pub fn read(dataset: &Dataset) -> BoxFuture<'_, Result<Option<Revision>>> {
    async move {
        let (_, seals) = Seal::of_dataset(&mut Tail::new(dataset.clone())).await?;
        Ok(RuleReader::default().newest(dataset, &seals).await?.map(|(revision, _)| revision))
    }
    .boxed()
}

/// Returns the last revisions, the oldest first, for people. Damaged ones are left out, and signatures are not checked.
///
/// # Errors
/// Any error of the store.
pub fn history(dataset: &Dataset) -> BoxFuture<'_, Result<Vec<Revision>>> {
    async move {
        let listed = dataset.list_rules().await?;
        let reads = listed[listed.len().saturating_sub(HISTORY)..]
            .iter()
            .map(|(number, _)| reader::fetch(dataset, *number));
        let revisions = stream::iter(reads.collect::<Vec<_>>()).buffered(REQUESTS).map(|read| match read {
            Err(error) if error.is_loss() => Ok(None),
            read => read.map(|stored| Some(stored.revision)),
        });
        Ok(revisions.try_collect::<Vec<_>>().await?.into_iter().flatten().collect())
    }
    .boxed()
}
