//! A mirror that is made with a trust file lacks the versions from before the adoption. Programs without one must not take that for damage.

use futures::FutureExt;
use futures::future::BoxFuture;

use super::Chain;
use crate::error::Result;
use crate::identifiers::Version;
use crate::log::signature::Annex;
use crate::log::{SnapshotReference, TailObject};
use crate::store::ObjectName;
use crate::store::objects::DatasetObjects;

impl Chain {
    /// Returns the first signed version, if this is a mirror that has left out the older ones.
    ///
    /// Costs requests only without a trust file, in a signed dataset that keeps versions from before a break.
    pub(crate) fn first_mirrored(&self) -> BoxFuture<'_, Result<Option<Version>>> {
        async move {
            let Self { dataset, entry } = self;
            let is_break =
                |snapshot: &SnapshotReference| snapshot.begins && snapshot.version > entry.oldest_version();
            if dataset.digests().is_some()
                || entry.signatures.is_empty()
                || !entry.snapshots.iter().any(is_break)
            {
                return Ok(None);
            }
            let object = TailObject::find(dataset).await?.as_ref().and_then(TailObject::decode);
            let Some(annex) = object.as_ref().and_then(|object| Annex::of(&object.entry)) else {
                return Ok(None);
            };
            let unsigned =
                entry.snapshots.iter().take_while(|snapshot| !annex.has_digest(snapshot.hash)).count();
            let ([.., older], [first, ..]) = entry.snapshots.split_at(unsigned) else { return Ok(None) };
            let adoption = async { self.manifest(&self.follow_links(Some(first.version)).await?).await };
            let adoption = match adoption.await {
                Err(error) if error.is_loss() => return Ok(None),
                found => found?,
            };
            let Some(before) = adoption.links.first() else { return Ok(None) };
            // Only the last unsigned version tells, because the mirror may have copied earlier ones in their time.
            let delta = before.delta_reference().and_then(|delta| ObjectName::parse(&delta.name));
            let blob = delta.unwrap_or_else(|| older.name());
            // If only one of the two is missing, the version was copied and is damaged.
            for name in [before.manifest_reference().name(), blob] {
                match dataset.get_range(&name, 0..1).await.map_err(crate::Error::from) {
                    Err(error) if error.kind() == crate::ErrorKind::NotFound => {}
                    Err(error) if !error.is_loss() => return Err(error),
                    _ => return Ok(None),
                }
            }
            Ok(is_break(first).then_some(first.version))
        }
        .boxed()
    }
}
