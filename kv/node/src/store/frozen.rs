//! Reads a state machine as it was at one moment, for any length of time: scans and snapshots.
//!
//! A snapshot of fjall would retain every memtable and table that any keyspace gets while it is open. This
//! retains only those that one keyspace had at that moment.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use async_stream::try_stream;
use bytes::Bytes;
use fjall::{AbstractTree, Keyspace, KvPair};
use futures::stream::BoxStream;
use hollowcast_kv_client::{Entry, Selection, Slot};
use prost::Message;

use super::{Machine, PAGE_BYTES, View, blocking, failed, keys};
use crate::proto::Pair;

type Pairs = Box<dyn Iterator<Item = io::Result<KvPair>> + Send>;

/// The tables and memtables of a [`View`].
pub(crate) struct Frozen {
    cluster: u32,
    /// Keeps the files of a replica that is deleted meanwhile.
    keyspace: Keyspace,
    /// Returns the pairs with a prefix. It is a closure because the type of its version has no public name.
    with_prefix: Box<dyn Fn(&[u8]) -> Pairs + Send + Sync>,
    /// The size of each table, by its id.
    tables: BTreeMap<u64, u64>,
}

impl View {
    pub(crate) fn freeze(&self) -> Arc<Frozen> {
        let (keyspace, damage) = (self.state.keyspace.clone(), self.state.damage.clone());
        let moment = self.snapshot.seqno();
        let version = keyspace.tree.get_version_history_lock().get_version_for_snapshot(moment);
        let with_prefix = Box::new(move |prefix: &[u8]| -> Pairs {
            let (range, damage) = (fjall::util::prefix_to_range(prefix), damage.clone());
            let items = lsm_tree::Tree::create_internal_range::<fjall::Slice, _>(
                version.clone(),
                &range,
                moment,
                None,
            );
            Box::new(items.map(move |item| {
                let item =
                    item.map_err(|error| failed(error.into())).inspect_err(|error| damage.note(error))?;
                Ok((item.key.user_key, item.value))
            }))
        });
        Arc::new(Frozen {
            cluster: self.state.replica.cluster,
            tables: tables_of(&keyspace),
            keyspace,
            with_prefix,
        })
    }
}

impl Frozen {
    /// Returns the selected entries of some slots.
    pub(crate) fn scan(
        self: Arc<Self>,
        slots: Vec<Slot>,
        selection: Selection,
    ) -> BoxStream<'static, io::Result<Vec<Entry>>> {
        let prefix = |slot| match &selection.namespaces[..] {
            [only] => keys::records(slot, only, &selection.prefix),
            _ => keys::slot(slot).to_vec(),
        };
        let (cluster, prefixes) = (self.cluster, slots.into_iter().map(prefix).collect());
        in_pages(self.with_prefixes(prefixes).filter_map(move |pair| {
            let entry = pair.map(|(key, stored)| keys::entry(cluster, &key, &stored));
            entry.map(|entry| selection.contains(&entry.namespace, &entry.key).then_some(entry)).transpose()
        }))
    }

    /// Returns everything but the progress, for a snapshot.
    pub(crate) fn pairs(self: Arc<Self>) -> BoxStream<'static, io::Result<Vec<Pair>>> {
        let pairs = self.with_prefixes(vec![Vec::new()]).map(|pair| {
            pair.map(|(key, value)| Pair { key: Bytes::from_owner(key), value: Bytes::from_owner(value) })
        });
        in_pages(pairs.filter(|pair| !matches!(pair, Ok(pair) if pair.key == keys::PROGRESS)))
    }

    /// The size of the tables that the replica no longer needs. `current` is `None` if it was deleted.
    pub(crate) fn retained_bytes(&self, current: Option<&Machine>) -> u64 {
        let is_in_use = current.is_some_and(|machine| machine.keyspace() == self.keyspace);
        let needed = if is_in_use { tables_of(&self.keyspace) } else { BTreeMap::new() };
        self.tables.iter().filter(|(id, _)| !needed.contains_key(id)).map(|(_, bytes)| bytes).sum()
    }

    fn with_prefixes(self: Arc<Self>, prefixes: Vec<Vec<u8>>) -> impl Iterator<Item = io::Result<KvPair>> {
        prefixes.into_iter().flat_map(move |prefix| (self.with_prefix)(&prefix))
    }
}

fn tables_of(keyspace: &Keyspace) -> BTreeMap<u64, u64> {
    keyspace
        .tree
        .current_version()
        .iter_tables()
        .map(|table| (table.id(), table.metadata.file_size))
        .collect()
}

/// Reads each page when it is asked for, so that a slow receiver holds no thread.
fn in_pages<M: Message + 'static>(
    mut items: impl Iterator<Item = io::Result<M>> + Send + 'static,
) -> BoxStream<'static, io::Result<Vec<M>>> {
    Box::pin(try_stream! {
        loop {
            let (page, rest) = blocking(move || Ok((next_page(&mut items)?, items))).await?;
            if page.is_empty() {
                break;
            }
            items = rest;
            yield page;
        }
    })
}

fn next_page<M: Message>(items: &mut impl Iterator<Item = io::Result<M>>) -> io::Result<Vec<M>> {
    let (mut page, mut bytes) = (Vec::new(), 0);
    while bytes < PAGE_BYTES
        && let Some(item) = items.next().transpose()?
    {
        bytes += item.encoded_len();
        page.push(item);
    }
    Ok(page)
}
