//! Fills an empty cluster with a version of the dataset that a lost one has fed.

use std::sync::Arc;

use anyhow::Result;
use futures::TryStreamExt;
use hollowcast::progress::{Progress, Stage, Unit};
use hollowcast::{Dataset, State};
use hollowcast_kv_client::internal::{listed, quoted};
use hollowcast_kv_client::{Client, Entry, Origin, Selection, Topology};

use crate::bulk::{Batches, write_all};
use crate::catalogue::Catalogue;
use crate::{Existing, Mapping, NamespaceRules, conflict, invalid};

/// Creates the namespaces of `state`, a version of `dataset`, and writes its records. Returns the names of the namespaces.
///
/// The last step records the dataset in the topology, and a feed waits for that. An interrupted restore can be repeated.
pub async fn restore(
    client: &Client,
    dataset: &Dataset,
    state: &State,
    progress: Arc<dyn Progress>,
) -> Result<Vec<String>> {
    if Origin::of(state).is_none() {
        let advice = "choose another version, or use `hollowcast export` and `hollowcast-kv load`";
        return Err(invalid(format!(
            "version {} of {dataset} is not from a feed; {advice}",
            state.version()
        ))
        .into());
    }
    let restore = Restore { client, state, catalogue: Catalogue::of_version(state)? };
    let (topology, feed) = (client.current_topology().await?, restore.catalogue.feed(dataset.url()));
    restore.require_empty(&topology, &feed.dataset).await?;
    restore.create_namespaces(&topology).await?;
    progress.stage(Stage { name: "writing", unit: Unit::Records, total: Some(state.len()) });
    write_all(client, Existing::Keep, progress, |batches| restore.add_records(batches)).await?;
    client.put_feed(&feed).await?;
    Ok(feed.namespaces)
}

struct Restore<'r> {
    client: &'r Client,
    state: &'r State,
    catalogue: Catalogue,
}

impl Restore<'_> {
    /// Fails if the cluster has keys, apart from those of an interrupted restore and those that other datasets carry.
    async fn require_empty(&self, topology: &Topology, dataset: &str) -> Result<()> {
        let is_in_use = topology.feeds.contains_key(dataset);
        let is_tolerated = |entry: &Entry| match self.catalogue.mappings.get(&entry.namespace) {
            Some(mapping) => !is_in_use && self.has(mapping, entry),
            None => topology.feeds.values().any(|feed| feed.namespaces.contains(&entry.namespace)),
        };
        let mut pages = self.client.scan(Selection::default()).await?.pages;
        while let Some(page) = pages.try_next().await? {
            if let Some(Entry { namespace, key, .. }) = page.iter().find(|entry| !is_tolerated(entry)) {
                return Err(conflict(format!(
                    "the cluster has data, such as {} in namespace {namespace}; start nodes with empty data folders, keep writers away, and restore there",
                    quoted(key)
                )));
            }
        }
        Ok(())
    }

    /// Tells whether this restore would write exactly this entry.
    fn has(&self, mapping: &Mapping, entry: &Entry) -> bool {
        let row = mapping
            .key_bytes(&entry.key)
            .ok()
            .and_then(|key| self.state.table(mapping.type_name())?.get_bytes(&key));
        row.is_some_and(|row| mapping.operation(row.reader()).is_ok_and(|own| own.value() == entry.value))
    }

    async fn create_namespaces(&self, topology: &Topology) -> Result<()> {
        let rules = NamespaceRules::default();
        self.catalogue
            .namespaces()
            .try_for_each(|each| rules.check_namespace(each, &topology.namespaces))
            .map_err(conflict)?;
        for namespace in self.catalogue.namespaces() {
            self.client.put_namespace(namespace).await?;
        }
        Ok(())
    }

    /// Adds all records. Values that new fields have pushed beyond the limit do not keep the others from being restored.
    fn add_records(&self, batches: &Batches) -> hollowcast::Result<()> {
        let mut too_large = Vec::new();
        for mapping in self.catalogue.mappings.values() {
            for row in self.state.table(mapping.type_name()).iter().flat_map(|table| table.rows()) {
                let operation = mapping.operation(row.reader())?;
                match operation.check() {
                    Ok(()) => batches.add(operation)?,
                    Err(_) => {
                        too_large.push(format!("{} in {}", quoted(&operation.key), operation.namespace));
                    }
                }
            }
        }
        if too_large.is_empty() {
            return Ok(());
        }
        Err(invalid(format!(
            "all is restored except values that are too large with all their fields: {}; read them with `hollowcast get`, set them by hand, and start the feed with --replace-version",
            listed(too_large)
        )))
    }
}
