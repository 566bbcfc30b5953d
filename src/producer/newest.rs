//! Restores the newest version, which the next one builds on (keeps semantics 9).

use std::sync::Arc;

use super::builder::Settings;
use super::unfilled::Restored;
use super::{CycleKind, CycleOptions, ProducerError};
use crate::error::{Error, ErrorKind, Result};
use crate::format::{Manifest, ManifestReference};
use crate::identifiers::{DatasetId, KeySeed, Version};
use crate::loader::{Loaded, REPLANS, VersionLoader};
use crate::log::{LogEntry, Ownership, Tail};
use crate::schema::{Compatibility, Schema};
use crate::state::State;
use crate::store::dataset::DatasetInternals;
use crate::unfilled::{FieldsByType, Stated};

/// The newest version of the dataset.
pub(super) struct Newest {
    /// Has no records before the first version, and if the version cannot be read.
    pub(super) state: Arc<State>,
    /// `None` before the first version.
    pub(super) reference: Option<ManifestReference>,
    /// `None` before the first version, and if the manifest cannot be read.
    pub(super) manifest: Option<Arc<Manifest>>,
    /// Whether blobs of the version are damaged or missing. The next version is a break then.
    pub(super) is_unreadable: bool,
}

/// The state that a cycle compares its records with.
pub(super) struct Baseline {
    /// The newest version under the schema of the next one. It has no records across a break.
    pub(super) parent: Arc<State>,
    /// The reason why no delta can lead to the next version, if it has to be a break.
    pub(super) break_reason: Option<String>,
    /// The types with records whose fields get labels. The cycle must state these records.
    pub(super) relabelled: Vec<String>,
    /// For each table, how many records the cycle has written. Empty until the records are stated.
    pub(super) stated: Vec<Stated>,
    /// The fields that the stated records lack, for each type whose records show that themselves.
    pub(super) lacking: FieldsByType,
    /// Those of them that maps lack, which may leave out their nulls.
    pub(super) sparse: FieldsByType,
    /// The fields that at least one of the stated records has, for the same types.
    pub(super) given: FieldsByType,
    /// Set in a rollback.
    pub(super) restored: Option<Restored>,
}

impl Baseline {
    fn new(parent: Arc<State>, break_reason: Option<String>) -> Self {
        let (lacking, sparse, given) = Default::default();
        Self {
            parent,
            break_reason,
            relabelled: Vec::new(),
            stated: Vec::new(),
            lacking,
            sparse,
            given,
            restored: None,
        }
    }

    /// Keeps only the labels that hold for the records of the schema `checked`.
    fn keep_checked_labels(&mut self, checked: &Schema, published: &Arc<Schema>) {
        if let Some(schema) = self.parent.schema().without_unchecked_labels(checked) {
            tracing::warn!("existing fields get their logical types only in a full cycle");
            // A delta repeats a schema that is another object.
            let schema = if schema == **published { Arc::clone(published) } else { Arc::new(schema) };
            self.parent = Arc::new(State::clone(&self.parent).with_schema(schema));
        }
    }

    /// Finds the types whose records, which have the schema `checked`, must be checked against new labels.
    fn find_relabelled(&mut self, checked: &Schema) -> Result<()> {
        let schema = self.parent.schema();
        if schema.relabels(checked) {
            for table in self.parent.tables().iter().filter(|table| !table.is_empty()) {
                let unchecked =
                    schema.with_types(|name| name == table.name())?.without_unchecked_labels(checked);
                self.relabelled.extend(unchecked.map(|_| table.name().to_owned()));
            }
        }
        Ok(())
    }
}

impl From<Loaded> for Newest {
    fn from(Loaded { state, reference, manifest }: Loaded) -> Self {
        Self { state, reference: Some(reference), manifest, is_unreadable: false }
    }
}

impl Newest {
    /// Tells whether the dataset has packed snapshots. If the manifest is lost, so is the choice.
    pub(super) fn has_packed_snapshots(&self) -> bool {
        self.manifest.as_ref().is_some_and(|manifest| manifest.has_packed_snapshots())
    }

    /// Returns the version if it is in memory, and none of its files is known to be damaged.
    pub(super) fn loaded(&self) -> Option<Loaded> {
        let reference = self.reference.filter(|_| !self.is_unreadable && !self.state.has_wrong_rows())?;
        Some(Loaded { state: Arc::clone(&self.state), reference, manifest: self.manifest.clone() })
    }

    /// Returns the number of records of each type, also of an unreadable version if its manifest can be read.
    pub(super) fn counts(&self) -> Vec<(String, u64)> {
        match &self.manifest {
            Some(manifest) if self.is_unreadable => {
                manifest.types.iter().map(|summary| (summary.name.clone(), summary.records)).collect()
            }
            _ => self.state.tables().iter().map(|table| (table.name().to_owned(), table.len())).collect(),
        }
    }

    /// Returns the baseline for a version with `schema`. Fails if that version has to be a break which is not accepted (keeps semantics 25).
    pub(super) fn baseline(
        &self,
        kind: CycleKind,
        schema: &Schema,
        options: &CycleOptions,
    ) -> Result<Baseline> {
        let mut dropped = options.drop_types.clone();
        dropped.retain(|name| self.state.table(name).is_some());
        let mut baseline = self.continued(self.without_types(&dropped)?, schema, options.accept_break)?;
        if let Some(name) = dropped.iter().find(|name| schema.find_type(name).is_some()) {
            baseline.break_reason.get_or_insert_with(|| format!("type {name} is stated anew"));
        }
        if let (CycleKind::Incremental, Some(reason)) = (kind, &baseline.break_reason) {
            return Err(ProducerError::BreakByChanges { reason: reason.clone() }.into());
        }
        if !dropped.is_empty() && baseline.parent.tables().is_empty() {
            return Err(ProducerError::NoTypeLeft.into());
        }
        let published = self.state.schema();
        match kind {
            CycleKind::Full => baseline.find_relabelled(published)?,
            CycleKind::Incremental => baseline.keep_checked_labels(published, published),
            CycleKind::Rollback(_) => baseline.keep_checked_labels(schema, published),
        }
        Ok(baseline)
    }

    fn without_types(&self, names: &[String]) -> Result<Arc<State>> {
        if names.is_empty() {
            return Ok(Arc::clone(&self.state));
        }
        let schema = Arc::new(self.state.schema().without_types(names)?);
        Ok(Arc::new(State::clone(&self.state).with_schema(schema)))
    }

    /// Returns the baseline that continues `state` with `schema`.
    fn continued(
        &self,
        state: Arc<State>,
        schema: &Schema,
        accept_break: bool,
    ) -> Result<Baseline, ProducerError> {
        let version = state.version();
        let reason = match state.schema().compatibility(schema) {
            _ if self.is_unreadable => format!("the newest version, {version}, cannot be read"),
            Compatibility::Same => return Ok(Baseline::new(state, None)),
            Compatibility::Extends(schema) => {
                let parent = State::clone(&state).with_schema(Arc::new(schema));
                return Ok(Baseline::new(Arc::new(parent), None));
            }
            Compatibility::Break(reasons) => format!("incompatible schema: {}", reasons.join("; ")),
        };
        if !accept_break {
            return Err(ProducerError::Break { reason });
        }
        let schema = Arc::new(schema.clone());
        let parent = State::without_records(state.dataset(), version, state.seed(), schema);
        Ok(Baseline::new(Arc::new(parent), Some(reason)))
    }
}

/// Restores the version that `entry` names as the newest, from `loaded` if that is shorter. Returns it with the log entry that names it.
///
/// Fails if the producer no longer owns the dataset, or if the version is damaged or missing and the settings do not accept that.
pub(super) async fn restore(
    settings: &Settings,
    loader: &VersionLoader,
    loaded: Option<&Loaded>,
    tail: &mut Tail,
    ownership: &Ownership,
    mut entry: LogEntry,
) -> Result<(Newest, LogEntry)> {
    let mut replans = 0;
    loop {
        ownership.confirm(&entry)?;
        let failure = match load(settings, loader, loaded, &entry).await {
            Ok(newest) => return Ok((newest, entry)),
            Err(failure) => failure,
        };
        // Retention may have deleted a blob of the route. A later log entry names the remaining ones.
        let later = match failure.kind() {
            ErrorKind::NotFound if replans < REPLANS => tail.find().await?.map(|found| found.entry.clone()),
            _ => None,
        };
        match later.filter(|later| later.sequence > entry.sequence) {
            Some(later) => entry = later,
            None => return Ok((unreadable(settings, loader, &entry, failure).await?, entry)),
        }
        replans += 1;
    }
}

/// Loads the newest version without a claim. The dataset need not exist.
pub(super) async fn read(
    settings: &Settings,
    loader: &VersionLoader,
    loaded: Option<&Loaded>,
    tail: &mut Tail,
) -> Result<Newest> {
    let Some(entry) = tail.find().await?.map(|found| found.entry.clone()) else {
        let schema = Arc::new(settings.schema.clone());
        let state = Arc::new(State::without_records(DatasetId([0; 16]), Version::NONE, KeySeed(0), schema));
        return Ok(Newest { state, reference: None, manifest: None, is_unreadable: false });
    };
    match load(settings, loader, loaded, &entry).await {
        Ok(newest) => Ok(newest),
        Err(failure) => unreadable(settings, loader, &entry, failure).await,
    }
}

async fn load(
    settings: &Settings,
    loader: &VersionLoader,
    loaded: Option<&Loaded>,
    entry: &LogEntry,
) -> Result<Newest> {
    let Some(latest) = entry.latest else {
        let state = without_records(settings, loader, entry, None);
        return Ok(Newest { state, reference: None, manifest: None, is_unreadable: false });
    };
    if let Some(loaded) = loaded.filter(|loaded| loaded.reference == latest) {
        return Ok(loaded.clone().into());
    }
    Ok(loader.move_to(loaded, entry, &latest).await?.loaded.into())
}

/// Stands in for the newest version if it is damaged or missing and the settings accept that. Otherwise returns `failure`.
async fn unreadable(
    settings: &Settings,
    loader: &VersionLoader,
    entry: &LogEntry,
    failure: Error,
) -> Result<Newest> {
    let reference = match entry.latest {
        Some(latest) if failure.is_loss() => latest,
        _ => return Err(failure),
    };
    let unreadable = ProducerError::Unreadable { version: reference.version, source: failure };
    if !settings.break_if_unreadable {
        return Err(unreadable.into());
    }
    tracing::warn!(error = %unreadable, "the next version will be a breaking change");
    let manifest = match loader.manifest(entry.dataset, &reference).await {
        Err(error) if error.is_loss() => None,
        manifest => Some(Arc::new(manifest?)),
    };
    let state = without_records(settings, loader, entry, manifest.as_deref());
    Ok(Newest { state, reference: Some(reference), manifest, is_unreadable: true })
}

/// Creates a state without records that has the number of the newest version and the producer's schema.
fn without_records(
    settings: &Settings,
    loader: &VersionLoader,
    entry: &LogEntry,
    manifest: Option<&Manifest>,
) -> Arc<State> {
    let random = &loader.dataset().environment().random;
    let seed = manifest.map_or_else(|| KeySeed(random.next_u64()), |manifest| manifest.key_seed);
    let schema = Arc::new(settings.schema.clone());
    Arc::new(State::without_records(entry.dataset, entry.latest_version(), seed, schema))
}
