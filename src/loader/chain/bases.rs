//! Finds the snapshot that leads to an old version (keeps semantics 14).
//!
//! An entry names at most 64 snapshots, but those that it has dropped stay in the store as long as their versions. Each
//! entry leads to its own newest version, and is kept with that version. So the log itself is the index of all
//! snapshots, and a search by bisection finds the right one. Over HTTP, only the tail can be read.

use futures::FutureExt;
use futures::future::BoxFuture;

use super::Chain;
use super::taken_back::unless_lost;
use crate::error::{Error, ErrorKind, Result};
use crate::format::ManifestReference;
use crate::identifiers::Version;
use crate::loader::LoadError;
use crate::loader::plan::plan;
use crate::log::{LogEntry, LogSearch, SnapshotReference};
use crate::store::objects::DatasetObjects;

impl Chain {
    /// Returns the newest snapshot that leads to a version. Costs a request, unless the version has a snapshot itself.
    ///
    /// A damaged manifest is no error, because running consumers may still have the version.
    pub(crate) fn base_of(
        &self,
        reference: ManifestReference,
    ) -> BoxFuture<'_, Result<Option<SnapshotReference>>> {
        async move {
            let (entry, version) = (&self.entry, reference.version);
            let listed = entry.base_of(version);
            if listed.is_some_and(|base| base.version == version) || !may_have_dropped_base(entry, version) {
                return Ok(listed);
            }
            let Some(manifest) = unless_lost(self.manifest(&reference).await)? else { return Ok(listed) };
            let leads_there = |base: &SnapshotReference| {
                plan(None, None, &manifest, &[*base], entry.floor).next().is_some()
            };
            let base = match listed.filter(leads_there) {
                None => self.dropped_base(version).await?.filter(leads_there),
                listed => listed,
            };
            Ok(Some(base.ok_or(LoadError::NoRoute { version })?))
        }
        .boxed()
    }

    /// Returns the newest stored snapshot up to `version`, if it is nearer than those that the tail names.
    ///
    /// # Errors
    /// `Untrusted` if the trust file does not vouch for the entry that names it.
    pub(crate) fn dropped_base(&self, version: Version) -> BoxFuture<'_, Result<Option<SnapshotReference>>> {
        async move {
            let Self { dataset, entry: tail } = self;
            if !may_have_dropped_base(tail, version) {
                return Ok(None);
            }
            let mut search = LogSearch::new(dataset, tail);
            let own = search.last_before(tail.sequence, |entry| entry.latest_version() > version).await?;
            let Some(own) = own else { return Ok(None) };
            let oldest = tail.base_of(version).map_or(tail.floor, |listed| listed.version.next());
            for base in own.snapshots.iter().rev().filter(|base| (oldest..=version).contains(&base.version)) {
                // A mirror may lack a snapshot that is not needed.
                match dataset.length(&base.name()).await.map_err(Error::from) {
                    Err(error) if error.kind() == ErrorKind::NotFound => continue,
                    length => length?,
                };
                search.vouch_for(&own).await.map_err(|error| untrusted(error, version))?;
                return Ok(Some(*base));
            }
            Ok(None)
        }
        .boxed()
    }
}

/// Thinning never drops the newest snapshot.
fn may_have_dropped_base(tail: &LogEntry, version: Version) -> bool {
    tail.snapshots.last().is_some_and(|newest| newest.version > version)
}

fn untrusted(error: Error, version: Version) -> Error {
    if error.kind() != ErrorKind::Untrusted {
        return error;
    }
    let message = format!("only an older log entry leads to version {version}, and it is refused: {error}");
    error.with_message(message.into())
}
