//! Finds out whether a dataset is a mirror, how old it is, and whether a new host could start from it.

use std::time::SystemTime;

use futures::FutureExt;
use futures::future::BoxFuture;

use super::ROUNDS;
use super::error::MirrorError;
use crate::error::{Error, Result};
use crate::loader::{Chain, try_cold_start};
use crate::log::{LogEntry, Marker, Role, StoredEntry, TailObject};
use crate::store::Dataset;
use crate::store::web::WebDataset;

/// What the marker of a mirror says. Over HTTP it cannot be read, and each mirror is `Mirror`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MirrorRole {
    /// It takes what its source has.
    Mirror,
    /// It has refused its source.
    Refusing,
    /// Its promotion has begun, and is not complete.
    Promoting,
    /// It has become the dataset.
    Promoted,
}

/// The state of a mirror, or of a former one.
#[derive(Debug)]
#[non_exhaustive]
pub struct MirrorStatus {
    /// Whether it still follows a source.
    pub role: MirrorRole,
    /// The tail of its log, if that can be read.
    pub entry: Option<LogEntry>,
    /// When it last had all that its source had, by the clock of the mirror process.
    pub confirmed_at: Option<SystemTime>,
    /// Why a new host of some ring could not start.
    pub obstacle: Option<Error>,
    /// Whether the obstacle stops only the hosts that read it through a web server.
    pub is_only_over_http: bool,
    /// Whether some blobs were not read in full.
    pub is_sampled: bool,
}

impl MirrorStatus {
    /// Returns `None` if `dataset` has never been a mirror. The blobs that a ring needs are read in full if they have at most `limit_bytes`.
    ///
    /// # Errors
    /// Any error of reading the marker.
    pub fn read(dataset: &Dataset, limit_bytes: u64) -> BoxFuture<'_, Result<Option<Self>>> {
        async move {
            let marker = if dataset.is_web() { None } else { Marker::read(dataset).await? };
            if marker.is_none() && !dataset.is_web() {
                return Ok(None);
            }
            let floor =
                |tail: &Result<(SystemTime, LogEntry)>| tail.as_ref().ok().map(|(_, entry)| entry.floor);
            let (mut tail, mut tries) = (read_tail_object(dataset).await, 1);
            loop {
                let (before, status) = (floor(&tail), Self::of(dataset, marker, tail, limit_bytes).await);
                if status.obstacle.is_none() || tries == ROUNDS {
                    return Ok(Some(status));
                }
                // The mirror process may have deleted versions meanwhile.
                (tail, tries) = (read_tail_object(dataset).await, tries + 1);
                if floor(&tail) == before {
                    return Ok(Some(status));
                }
            }
        }
        .boxed()
    }

    async fn of(
        dataset: &Dataset,
        marker: Option<Marker>,
        tail: Result<(SystemTime, LogEntry)>,
        limit_bytes: u64,
    ) -> Self {
        let listed = Chain::open(dataset).await.map(|chain| chain.entry().clone());
        let entry = listed.as_ref().ok().cloned();
        let role = match marker.map(|marker| (marker.role, marker.limit)) {
            None | Some((Role::Mirror, _)) => MirrorRole::Mirror,
            Some((Role::Refusing, _)) => MirrorRole::Refusing,
            Some((_, limit)) if entry.as_ref().is_some_and(|entry| entry.sequence <= limit) => {
                MirrorRole::Promoting
            }
            Some(_) => MirrorRole::Promoted,
        };
        let confirmed_at = tail.as_ref().ok().map(|(time, _)| *time);
        let mut status =
            Self { role, entry, confirmed_at, obstacle: None, is_only_over_http: false, is_sampled: false };
        // It is a dataset like any other, whose tail object nobody renews.
        if role == MirrorRole::Promoted {
            return status;
        }
        status.obstacle = status.try_rings(dataset, listed, limit_bytes).await.err();
        let over_http = tail.map(|(_, entry)| entry);
        if status.obstacle.is_none() && !dataset.is_web() && over_http.as_ref().ok() != status.entry.as_ref()
        {
            status.obstacle = status.try_rings(dataset, over_http, limit_bytes).await.err();
            status.is_only_over_http = status.obstacle.is_some();
        }
        status
    }

    async fn try_rings(
        &mut self,
        dataset: &Dataset,
        entry: Result<LogEntry>,
        limit_bytes: u64,
    ) -> Result<()> {
        let entry = entry?;
        let mut targets: Vec<_> = entry.targets.iter().filter_map(|target| target.manifest).collect();
        targets.sort_by_key(|target| target.version);
        targets.dedup();
        for target in targets {
            self.is_sampled |= !try_cold_start(dataset, &entry, &target, limit_bytes).await?;
        }
        Ok(())
    }
}

/// Returns the time and the entry that readers over HTTP get.
async fn read_tail_object(dataset: &Dataset) -> Result<(SystemTime, LogEntry)> {
    let object = TailObject::find(dataset).await?.as_ref().and_then(TailObject::decode);
    let object = object.ok_or_else(|| MirrorError::TailObject(dataset.to_string()))?;
    let stored = StoredEntry::believe(object.entry, object.sequence, dataset)?;
    Ok((object.confirmed_at, stored.entry))
}
