//! A plain client, which sends the requests of a consumer and decodes nothing.

use std::ops::Range;
use std::time::SystemTime;

use anyhow::{Context, Result};
use futures::TryStreamExt;
use hollowcast::Dataset;
use hollowcast::announce::{Announcement, Bus};
use hollowcast::identifiers::{Sequence, Version};
use hollowcast::internal::format::MAX_MANIFEST_LENGTH;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::ObjectName;
use hollowcast_integration::Shown;
use object_store::{ObjectStore, ObjectStoreExt};

use crate::host::print;

/// The first bytes of a delta, which a consumer requests.
const HEAD: u64 = 64 << 10;

/// Downloads what a consumer of `dataset` would download, after each announcement of the dataset `announced`.
pub(super) async fn follow(client: usize, dataset: &str, announced: &str, bus: &dyn Bus) -> Result<()> {
    let dataset = Dataset::open(dataset)?;
    let mut watcher = bus.watcher(&Dataset::open(announced)?);
    loop {
        let Some(announcement) = watcher.next().await else { continue };
        download(&dataset, &announcement).await?;
        let (version, at) = (announcement.target.0, SystemTime::now());
        print(&Shown { consumer: client, version, fingerprint: String::new(), at })?;
    }
}

/// Sends all requests at the same time.
async fn download(dataset: &Dataset, announcement: &Announcement) -> Result<()> {
    let Announcement { sequence, target: to, attempt, .. } = *announcement;
    let from = Version(to.0 - 1);
    let client = dataset.store().client();
    let path = |name| dataset.path(&name);
    let entry = path(ObjectName::LogEntry(sequence));
    let folder = dataset.root().clone().join("log");
    // A consumer starts before the entry that it knows.
    let known = path(ObjectName::LogEntry(Sequence(sequence.0 - 2)));
    let head = async |name, range: Range<u64>| client.get_range(&path(name), range).await;
    let listed = client.list_with_offset(Some(&folder), &known).try_collect::<Vec<_>>();
    let (listed, _, _, _) = tokio::try_join!(
        listed,
        async { client.get(&entry).await?.bytes().await },
        head(ObjectName::Manifest { version: to, attempt }, 0..MAX_MANIFEST_LENGTH as u64),
        head(ObjectName::Delta { from, to, attempt }, 0..HEAD),
    )?;
    listed.iter().find(|object| object.location == entry).context("the LIST lacks the announced entry")?;
    Ok(())
}
