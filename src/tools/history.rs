//! The history of a record.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures::stream::{self, BoxStream, StreamExt};

use super::json::{FieldComparison, FieldDifference, JsonPrinter};
use crate::cache::Memory;
use crate::error::Result;
use crate::format::{Manifest, ManifestLink, UNFILLED};
use crate::identifiers::{ContentHash, Version};
use crate::loader::{Chain, KeyChange, VersionLoader};
use crate::progress::{Progress, Stage, Unit};
use crate::schema::unfilled_defaults::SchemaDefaults;
use crate::schema::{Schema, StructIndex, TypeFilter};
use crate::state::packed::PackedRow;
use crate::state::{Key, State, TableMismatch, check_key};
use crate::store::{Dataset, REQUESTS};
use crate::wire::{KeyPlan, StructReader, gather};

/// A version that changed a record.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HistoryEntry {
    /// The version.
    pub version: Version,
    /// The time at which the version was created.
    pub at: SystemTime,
    /// The name of the producer, usually user and host. Empty if the manifest has none.
    pub writer: String,
    /// Why the version was published. May be empty.
    pub message: String,
    /// The change.
    pub change: RecordChange,
}

/// A change of a record. Records are JSON.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RecordChange {
    /// The version added the record.
    Added(String),
    /// The version changed these fields.
    Changed(Vec<FieldDifference>),
    /// The version removed the record.
    Removed(String),
    /// The oldest kept version contains the record. Older versions are no longer known.
    Oldest(String),
}

/// Options of [`History::open_with`].
#[derive(Clone)]
pub struct HistoryOptions {
    /// The memory that versions are loaded to. Default: the state directory of the host, which consumers share.
    pub memory: Memory,
    /// The types to load. Default: all.
    pub types: TypeFilter,
    /// Follows long requests. Default: nobody.
    pub progress: Arc<dyn Progress>,
}

impl Default for HistoryOptions {
    fn default() -> Self {
        Self { memory: Memory::default(), types: TypeFilter::all(), progress: Arc::new(()) }
    }
}

/// Tells which kept versions of a dataset changed a record.
pub struct History {
    loader: VersionLoader,
    chain: Chain,
    /// The kept versions, newest first.
    links: Vec<ManifestLink>,
    newest: Arc<State>,
}

impl History {
    /// Loads the newest version of `dataset`.
    ///
    /// # Errors
    /// `NotFound` if the dataset has no version; any error of loading it.
    pub async fn open(dataset: &Dataset) -> Result<Self> {
        Self::open_with(dataset, HistoryOptions::default()).await
    }

    /// Loads the newest version of `dataset` with options.
    ///
    /// # Errors
    /// As [`History::open`]; `Invalid` if a type is to be loaded in part.
    pub async fn open_with(dataset: &Dataset, options: HistoryOptions) -> Result<Self> {
        Self::open_beside(dataset, options, None).await
    }

    /// Returns the newest version.
    #[must_use]
    pub fn newest(&self) -> &State {
        &self.newest
    }

    /// Returns the changes of the record of a type with this key.
    ///
    /// `K` is the type of the key, as in [`Consumer::table`](crate::Consumer::table).
    ///
    /// # Errors
    /// `Invalid` if the newest version has no such type, or the type has another key.
    pub fn changes<K: Key + ?Sized>(&self, type_name: &str, key: K::Borrowed<'_>) -> Result<Changes<'_>> {
        let (name, key) = (type_name.to_owned(), K::bytes(key).as_ref().to_vec());
        self.changes_by(type_name, move |schema| {
            let index = schema.find_type(&name);
            let index = index.ok_or_else(|| TableMismatch::NoSuchType { type_name: name.clone() })?;
            check_key::<K>(&name, &KeyPlan::new(schema, index))?;
            Ok(key.clone())
        })
    }

    /// Returns the changes of the record whose key bytes are computed from the schema.
    ///
    /// `key` is called again for older versions with an incompatible schema. If it fails for one of them, the version has no such record.
    ///
    /// # Errors
    /// The error of `key` for the newest version.
    pub fn changes_by<'h>(
        &'h self,
        type_name: &str,
        key: impl Fn(&Schema) -> Result<Vec<u8>> + Send + Sync + 'h,
    ) -> Result<Changes<'h>> {
        let record = VersionRecord::find(&self.newest, type_name, Some(key(self.newest.schema())?))?;
        let (type_name, key) = (type_name.to_owned(), Box::new(key));
        Ok(Changes {
            history: self,
            type_name,
            key,
            links: &self.links,
            record,
            manifests: Vec::new(),
            effects: None,
        })
    }

    async fn manifest_of(&self, link: &ManifestLink) -> Result<Manifest> {
        self.loader.manifest(self.chain.entry().dataset, &link.manifest_reference()).await
    }

    /// Returns `None` if `result` is an error because retention has deleted `version` in the meantime.
    async fn unless_deleted<T>(&self, version: Version, result: Result<T>) -> Result<Option<T>> {
        if result.is_err() && Chain::open(self.loader.dataset()).await?.entry().floor > version {
            return Ok(None);
        }
        result.map(Some)
    }
}

/// Methods of [`History`] that only Hollowcast's own crates use.
pub trait OpenHistoryBeside: Sized {
    /// As [`History::open_with`], but loads nothing if `held` is the newest version.
    async fn open_beside(
        dataset: &Dataset,
        options: HistoryOptions,
        held: Option<Arc<State>>,
    ) -> Result<Self>;
}

impl OpenHistoryBeside for History {
    async fn open_beside(
        dataset: &Dataset,
        options: HistoryOptions,
        held: Option<Arc<State>>,
    ) -> Result<Self> {
        let HistoryOptions { memory, types, progress } = options;
        // A new seed moves keys to other parts.
        if let Some((name, part)) = types.partial_types().next().zip(types.part()) {
            return Err(TableMismatch::Partial { type_name: name.to_owned(), part }.into());
        }
        let loader = VersionLoader::open(dataset, &memory)?
            .keeping_packed_rows()
            .with_types(types)
            .with_progress(progress);
        let opened = Chain::despite_retention(dataset, |chain| {
            let (loader, held) = (&loader, held.clone());
            async move {
                let newest = match held {
                    Some(held) if is_newest(&held, loader, &chain).await? => held,
                    _ => loader.load(&chain, None, None).await?.for_reading().state,
                };
                let links = chain.links().await?;
                Ok((chain, links, newest))
            }
        });
        let (chain, links, newest) = opened.await?;
        Ok(Self { loader, chain, links, newest })
    }
}

/// Tells whether `state` has the newest records of the loader's types. After a restore, the number of a version does not tell.
async fn is_newest(state: &State, loader: &VersionLoader, chain: &Chain) -> Result<bool> {
    let manifest = loader.manifest(chain.entry().dataset, &chain.find(None).await?).await?;
    let mut wanted = manifest.types.iter().filter(|summary| loader.filter().has(&summary.name));
    Ok((state.dataset(), state.version()) == (chain.entry().dataset, manifest.version)
        && ContentHash::of(&state.schema().stored_bytes()) == manifest.schema_hash
        && wanted.all(|summary| {
            state.table(&summary.name).is_some_and(|table| table.fingerprint() == summary.fingerprint)
        }))
}

/// The changes of a record, newest first.
///
/// Each older version costs one request for a small part of its delta, and each change three more. If the type has fields
/// that cannot be null, each version costs another one, because only its manifest tells whether a 0 has become null. A
/// version without a delta is loaded as a whole. If retention deletes versions in the meantime, the history ends early.
pub struct Changes<'h> {
    history: &'h History,
    type_name: String,
    key: Box<dyn Fn(&Schema) -> Result<Vec<u8>> + Send + Sync + 'h>,
    /// The versions whose changes have not been returned, newest first.
    links: &'h [ManifestLink],
    /// The record in the first of these versions.
    record: VersionRecord,
    /// The manifests that were read together with the last change.
    manifests: Vec<Manifest>,
    /// The changes by the next deltas.
    effects: Option<BoxStream<'h, Result<DeltaEffect>>>,
}

/// The change of a key from a version back to the one before.
#[derive(Default)]
struct DeltaEffect {
    change: KeyChange,
    /// The manifests of both versions if there is a change, or of the older one if a 0 may be null there.
    manifests: Vec<Manifest>,
}

impl<'h> Changes<'h> {
    /// Returns the next older change, or `None` at the end of the history.
    ///
    /// # Errors
    /// Any error of the store; `Corrupt` if a version is damaged.
    pub async fn next(&mut self) -> Result<Option<HistoryEntry>> {
        while let [link, older @ ..] = self.links {
            self.links = older;
            let before = match older.first() {
                Some(parent) => {
                    let before = self.record_before(link, parent).await;
                    self.history.unless_deleted(parent.version, before).await?
                }
                None => None,
            };
            let newer = match before {
                Some(before) if before.is_like(&self.record) => {
                    self.record = before;
                    continue;
                }
                Some(before) => std::mem::replace(&mut self.record, before),
                None if self.record.message.is_none() => break,
                None => {
                    self.links = &[];
                    self.record.clone()
                }
            };
            let Some(manifest) = self.manifest_of(link).await? else { break };
            let newer = newer.as_read_in(&manifest);
            let change = match self.links.first() {
                Some(parent) if self.record.message.is_some() => {
                    let Some(earlier) = self.manifest_of(parent).await? else { break };
                    self.record.as_read_in(&earlier).change_to(&newer, &self.type_name)?
                }
                Some(_) => self.record.change_to(&newer, &self.type_name)?,
                None => newer.first_change(link.version, &self.type_name)?,
            };
            if let Some(change) = change {
                let Manifest { version, created_at_ms, writer, message, .. } = manifest;
                let at = SystemTime::UNIX_EPOCH + Duration::from_millis(created_at_ms);
                return Ok(Some(HistoryEntry { version, at, writer, message, change }));
            }
        }
        self.links = &[];
        Ok(None)
    }

    /// Returns `None` if retention has deleted the version in the meantime.
    async fn manifest_of(&mut self, link: &ManifestLink) -> Result<Option<Manifest>> {
        match self.manifests.iter().position(|manifest| manifest.version == link.version) {
            Some(index) => Ok(Some(self.manifests.swap_remove(index))),
            None => self.history.unless_deleted(link.version, self.history.manifest_of(link).await).await,
        }
    }

    /// Returns the record in `parent`, the version before `link`.
    async fn record_before(
        &mut self,
        link: &'h ManifestLink,
        parent: &'h ManifestLink,
    ) -> Result<VersionRecord> {
        let History { loader, chain, .. } = self.history;
        if link.is_break() {
            self.effects = None;
            let loaded = loader.load(chain, Some(parent.version), None).await?.for_reading();
            let schema = loaded.state.schema();
            let key = schema.find_type(&self.type_name).and_then(|_| (self.key)(schema).ok());
            return VersionRecord::find(&loaded.state, &self.type_name, key);
        }
        let Some(key) = &self.record.key else { return Ok(self.record.clone()) };
        let effects = self.effects.get_or_insert_with(|| {
            let reads_manifests = self.record.schema.can_have_null_defaults(&self.type_name);
            delta_effects(self.history, link, self.links, &self.type_name, key, reads_manifests)
        });
        let DeltaEffect { change: effect, manifests } =
            effects.next().await.expect("each delta has an effect")?;
        self.manifests = manifests;
        loader.progress().advance(1);
        let schema = effect.schema.map_or_else(|| Arc::clone(&self.record.schema), Arc::new);
        let message = match effect.is_changed {
            // Another key can have the same hash.
            true => effect.record.filter(|message| has_key(&schema, &self.type_name, message, key)),
            false => self.record.message.clone(),
        };
        let record = VersionRecord { schema, key: Some(key.clone()), message };
        Ok(match self.manifests.iter().find(|manifest| manifest.version == parent.version) {
            Some(manifest) => record.as_read_in(manifest),
            None => record,
        })
    }
}

/// A record in one version.
#[derive(Clone)]
struct VersionRecord {
    schema: Arc<Schema>,
    /// The key bytes; `None` if the version cannot have such a record.
    key: Option<Vec<u8>>,
    /// The canonical message; `None` if the version has no such record.
    message: Option<Vec<u64>>,
}

impl VersionRecord {
    fn find(state: &State, type_name: &str, key: Option<Vec<u8>>) -> Result<Self> {
        let mut message = Vec::new();
        let table = state.table(type_name);
        let row = table.zip(key.as_ref()).and_then(|(table, key)| table.get_bytes(key));
        row.map(|row| row.with_record(|record| gather(record, &mut message))).transpose()?;
        Ok(Self { schema: Arc::clone(state.schema()), key, message: row.map(|_| message) })
    }

    fn is_like(&self, other: &Self) -> bool {
        self.message == other.message && self.schema.reads_like(&other.schema)
    }

    /// Lets the values that nobody has written in the version of `manifest` read as null.
    fn as_read_in(&self, manifest: &Manifest) -> Self {
        let marked = self.schema.with_null_defaults(&UNFILLED.read(&manifest.tags));
        Self { schema: marked.map_or_else(|| Arc::clone(&self.schema), Arc::new), ..self.clone() }
    }

    fn root(&self, type_name: &str) -> Result<Option<(StructIndex, StructReader<'_>)>> {
        let Some(index) = self.schema.find_type(type_name) else { return Ok(None) };
        let root = self.message.as_deref().map(StructReader::root).transpose()?;
        Ok(root.map(|root| (self.schema.record_type(index).structure, root)))
    }

    fn json(&self, type_name: &str) -> Result<Option<String>> {
        let Some((structure, root)) = self.root(type_name)? else { return Ok(None) };
        let mut text = Vec::new();
        JsonPrinter::new(&self.schema).print(structure, root, &mut text)?;
        Ok(Some(String::from_utf8(text).expect("JSON is text")))
    }

    /// Returns the change from this version to the next one.
    fn change_to(&self, newer: &Self, type_name: &str) -> Result<Option<RecordChange>> {
        Ok(match (self.root(type_name)?, newer.root(type_name)?) {
            (None, _) => newer.json(type_name)?.map(RecordChange::Added),
            (Some(_), None) => self.json(type_name)?.map(RecordChange::Removed),
            (Some(before), Some(after)) => {
                let fields = FieldComparison::new(&self.schema, &newer.schema).differences(before, after)?;
                (!fields.is_empty()).then_some(RecordChange::Changed(fields))
            }
        })
    }

    /// Returns the change of this version if there is no older one.
    fn first_change(&self, version: Version, type_name: &str) -> Result<Option<RecordChange>> {
        let change = if version == Version(1) { RecordChange::Added } else { RecordChange::Oldest };
        Ok(self.json(type_name)?.map(change))
    }
}

/// Searches the delta of `link` and those of the `older` versions, up to the next version without a delta.
fn delta_effects<'h>(
    history: &'h History,
    link: &'h ManifestLink,
    older: &'h [ManifestLink],
    type_name: &str,
    key: &[u8],
    reads_manifests: bool,
) -> BoxStream<'h, Result<DeltaEffect>> {
    let total = Some(older.len() as u64);
    history.loader.progress().stage(Stage { name: "searching versions", unit: Unit::Versions, total });
    let (type_name, key) = (Arc::<str>::from(type_name), Arc::<[u8]>::from(key));
    let links = std::iter::once(link).chain(older).zip(older).take_while(|(link, _)| !link.is_break());
    let effects = stream::iter(links).map(move |(link, parent)| {
        let (type_name, key) = (Arc::clone(&type_name), Arc::clone(&key));
        async move {
            let mut effect = delta_effect(history, link, parent, &type_name, &key).await?;
            if reads_manifests && effect.manifests.is_empty() {
                effect.manifests.extend(history.manifest_of(parent).await.ok());
            }
            Ok(effect)
        }
    });
    effects.buffered(REQUESTS).boxed()
}

/// Returns the change of a key from the version of `link` back to the one before.
async fn delta_effect(
    history: &History,
    link: &ManifestLink,
    parent: &ManifestLink,
    type_name: &str,
    key: &[u8],
) -> Result<DeltaEffect> {
    let loader = &history.loader;
    let (Some(delta), Some(reverse)) = (link.delta_reference(), link.reverse_delta_reference()) else {
        return Ok(DeltaEffect::default());
    };
    let forward = loader.key_change(&delta, type_name, key).await?;
    if !forward.is_changed && forward.schema.is_none() {
        return Ok(DeltaEffect::default());
    }
    let (back, newer, older) = tokio::join!(
        loader.key_change(&reverse, type_name, key),
        history.manifest_of(link),
        history.manifest_of(parent)
    );
    let mut change = back?;
    // Only the delta has the records of a new type, and only the reverse delta those of a dropped one.
    change.is_changed |= forward.is_changed;
    Ok(DeltaEffect { change, manifests: [newer, older].into_iter().flatten().collect() })
}

/// Returns whether a canonical message has these key bytes.
fn has_key(schema: &Schema, type_name: &str, message: &[u64], key: &[u8]) -> bool {
    let plan = schema.find_type(type_name).map(|index| KeyPlan::new(schema, index));
    let root = StructReader::root(message).ok();
    plan.zip(root).is_some_and(|(plan, root)| plan.matches(root, key))
}
