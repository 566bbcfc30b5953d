//! A cluster as the source of a feed.

use anyhow::{Result, bail, ensure};
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use hollowcast::producer::{ChangeWriter, Writer};
use hollowcast::schema::Compatibility;
use hollowcast::{Dataset, State};
use hollowcast_kv_client::{
    Change, Changes, Client, Entry, Error, ErrorKind, Origin, Position, Scan, Topology,
};
use hollowcast_runtime::feed::{Batch, ChangeSource, CopyAgain, Description, FullCopy};
use prometheus::IntCounter;
use tokio::time::timeout;

use super::metrics::FeedMetrics;
use super::records::Records;
use super::{FeedConfiguration, PROBE};
use crate::catalogue::{Catalogue, carried};
use crate::conflict;

/// The selected namespaces of a cluster.
pub(super) struct ClusterSource {
    client: Client,
    configuration: FeedConfiguration,
    dataset: Dataset,
    /// The cluster that was last allowed to continue the dataset.
    cluster: u32,
    records: Records,
    scans: IntCounter,
}

impl ChangeSource for ClusterSource {
    const NAME: &'static str = "a key-value store";

    type Position = Position;
    type Record = Entry;
    type Change = Change;

    async fn admit(&mut self, newest: hollowcast::Result<Option<&State>>) -> Result<()> {
        let topology = self.client.current_topology().await?;
        // A scan that is not read only tests the rights. Shards that are down do not keep a feed from standing by.
        if let Ok(Err(error)) = timeout(PROBE, self.client.scan(self.configuration.selection())).await
            && error.kind() == ErrorKind::Denied
        {
            bail!("{error}; a feed needs the permission `feed`, which includes reading");
        }
        match newest {
            // `resume` decides whether an unreadable version may be replaced.
            Err(_) if self.configuration.replace_version > 0 => Ok(()),
            newest => self.attach(&topology, newest?).await,
        }
    }

    async fn resume(&mut self, newest: Option<&State>) -> Result<Option<Position>> {
        let topology = self.client.current_topology().await?;
        self.attach(&topology, newest).await?;
        Ok(newest.and_then(|newest| self.continuation(newest)))
    }

    fn packed_snapshots(&self) -> Option<bool> {
        self.configuration.packed_snapshots
    }

    async fn copy(&mut self) -> Result<FullCopy<Self>> {
        tracing::info!("scanning all keys of cluster {:08x}", self.cluster);
        self.scans.inc();
        let Scan { position, pages } = self.client.scan(self.configuration.selection()).await?;
        // Only a topology from after the start of the scan certainly has all its namespaces and fields.
        self.adopt(&*self.client.current_topology().await?)?;
        let message = format!("scan of cluster {:08x}", position.cluster);
        Ok(FullCopy { position, message, pages: pages.err_into().boxed() })
    }

    fn follow(&mut self, after: &Position) -> BoxStream<'static, Result<Batch<Self>>> {
        let mut counted = count(after);
        let batch = move |next: Changes| {
            let position = next.position();
            let writes = count(&position).saturating_sub(counted);
            counted += writes;
            let sizes =
                next.changes.iter().map(|each| size_of::<Change>() + each.key.len() + each.value().len());
            Batch { bytes: sizes.sum(), changes: next.changes, position, writes, behind: next.behind }
        };
        let failure = |error: Error| match error.kind() {
            ErrorKind::HistoryGone => anyhow::Error::new(CopyAgain(error.to_string())),
            _ => error.into(),
        };
        let watch = self.client.watch(self.configuration.selection(), Some(after.clone()));
        watch.map_ok(batch).map_err(failure).boxed()
    }

    async fn describe(
        &mut self,
        parent: &State,
        position: &Position,
        changes: &[Change],
    ) -> Result<Description> {
        self.adopt(&self.client.topology())?;
        if !self.records.understands(changes) {
            self.adopt(&*self.client.current_topology().await?)?;
        }
        let mut tags = Origin::tags_after(parent, position);
        tags.extend(self.records.catalogue.tags());
        Ok(Description { schema: self.records.catalogue.schema.clone(), tags })
    }

    fn write_records(&self, writer: &Writer, entries: &[Entry]) -> hollowcast::Result<()> {
        self.records.state_entries(writer, entries)
    }

    fn write_changes(&self, writer: &ChangeWriter, changes: &[Change]) -> hollowcast::Result<()> {
        self.records.state_changes(writer, changes)
    }

    /// A cluster keeps its history whatever has been read of it. It only learns which namespaces are published.
    async fn acknowledge(&mut self, _: &Position) -> Result<()> {
        self.register().await
    }
}

impl ClusterSource {
    pub(super) fn new(
        client: Client,
        configuration: FeedConfiguration,
        dataset: Dataset,
        FeedMetrics { scans, skipped }: FeedMetrics,
    ) -> Self {
        let (cluster, records) =
            (client.topology().cluster, Records { catalogue: Catalogue::default(), skipped });
        Self { client, configuration, dataset, cluster, records, scans }
    }

    /// Checks that this cluster may continue the newest version, and records the feed there.
    async fn attach(&mut self, topology: &Topology, newest: Option<&State>) -> Result<()> {
        let catalogue = Catalogue::new(self.configuration.selected(topology))?;
        if let Some(newest) = newest.filter(|newest| newest.version().0 != self.configuration.replace_version)
            && let Some(objection) = objection(newest, &self.dataset.url(), topology, &catalogue)
        {
            let (version, dataset) = (newest.version(), &self.dataset);
            return Err(conflict(format!(
                "version {version} of {dataset} {objection}, or pass --replace-version {version} to replace all its records by those of the cluster"
            )));
        }
        self.configuration.namespaces.iter().try_for_each(|name| topology.namespace(name).map(drop))?;
        (self.cluster, self.records.catalogue) = (topology.cluster, catalogue);
        self.register().await
    }

    /// Records the carried namespaces in the topology.
    async fn register(&self) -> Result<()> {
        let (record, topology) = (self.records.catalogue.feed(self.dataset.url()), self.client.topology());
        if topology.cluster == self.cluster && topology.feeds.get(&record.dataset) != Some(&record) {
            self.client.put_feed(&record).await?;
        }
        Ok(())
    }

    /// Returns the position of the newest version, if changes from there lead to the content of the cluster.
    fn continuation(&self, state: &State) -> Option<Position> {
        let catalogue = &self.records.catalogue;
        let fits = carried(state).map(|(name, _)| name).eq(catalogue.mappings.keys())
            && !matches!(state.schema().compatibility(&catalogue.schema), Compatibility::Break(_));
        Some(Origin::of(state)?.position).filter(|position| fits && position.cluster == self.cluster)
    }

    /// Takes new namespaces and schemas.
    fn adopt(&mut self, topology: &Topology) -> Result<()> {
        ensure!(
            topology.cluster == self.cluster,
            "cluster {:08x} has replaced cluster {:08x}",
            topology.cluster,
            self.cluster
        );
        let selected = || self.configuration.selected(topology);
        if !selected().eq(self.records.catalogue.namespaces()) {
            self.records.catalogue = Catalogue::new(selected())?;
        }
        Ok(())
    }
}

/// Returns the reason why a cluster may lack records of the newest version, with advice.
fn objection(newest: &State, dataset: &str, topology: &Topology, catalogue: &Catalogue) -> Option<String> {
    let Some(Origin { position, former }) = Origin::of(newest) else {
        return Some("is not from a feed, or cannot be read; check the URL".to_owned());
    };
    let (old, new) = (position.cluster, topology.cluster);
    if former.contains(&new) {
        return Some(format!(
            "is from cluster {old:08x}, which has replaced this cluster ({new:08x}); check --cluster"
        ));
    }
    if old != new && !topology.feeds.contains_key(dataset) {
        return Some(format!(
            "is from cluster {old:08x}, and this is {new:08x}; complete `hollowcast-kv restore`"
        ));
    }
    // The restore of an older version rightly lacks the namespaces that were created after it.
    let is_left_out =
        |name: &str| topology.namespaces.contains_key(name) && !catalogue.mappings.contains_key(name);
    let (name, _) = carried(newest).find(|(name, _)| is_left_out(name))?;
    Some(format!("has namespace {name}, which this feed leaves out; add `-n {name}`"))
}

/// Returns the number of writes before a position.
fn count(position: &Position) -> u64 {
    position.shards.values().sum()
}
