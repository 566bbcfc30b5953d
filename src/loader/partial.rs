//! Loads the types that are held in part (keeps semantics 37).
//!
//! Only sections that overlap the part are fetched. Those that are wider than the part are narrowed on the host, and never sealed, because their
//! other rows are not verified. A blob has no fingerprints of parts, so only the end of a route is compared, with the manifest.

use std::sync::Arc;

use either::Either;
use futures::FutureExt;
use futures::future::BoxFuture;

use super::blob::{Blob, BlobError};
use super::fetch::{fetch_sections, first_length};
use super::transfer::{RemoteBlob, Requests};
use super::{LoadError, VersionLoader};
use crate::cache::{CacheError, SegmentStore};
use crate::error::Result;
use crate::format::sections::changes::Changes;
use crate::format::sections::message::SectionError;
use crate::format::sections::patches::Patches;
use crate::format::sections::sharding::Sharding;
use crate::format::{BlobReference, Manifest, SectionId, SectionKind, TypeSummary};
use crate::identifiers::{Fingerprint, KeyHash, TypeId, Version};
use crate::part::Part;
use crate::schema::TypeFilter;
use crate::state::{EncodeError, NarrowError, Section, State, Step, Table};
use crate::workers;

impl VersionLoader {
    /// Loads parts without comparing them with the manifest, so any part of any dataset. The caller must check their fingerprints.
    ///
    /// Such a state is neither sealed nor recorded in the state directory.
    #[must_use]
    pub fn without_part_sums(mut self) -> Self {
        self.checks_parts = false;
        self
    }

    /// Fails if `manifest` cannot vouch for the part.
    pub(super) fn expect_part_sums(&self, manifest: &Manifest) -> Result<(), LoadError> {
        let Some(part) = self.filter.part().filter(|_| self.checks_parts) else { return Ok(()) };
        match manifest.types.iter().all(|summary| sums_of(manifest, summary, &self.filter).is_some()) {
            true => Ok(()),
            false => Err(LoadError::NoPartSums {
                version: manifest.version,
                part,
                allowed: manifest.parts.count(),
            }),
        }
    }

    /// Fetches a blob of a route to the version of `manifest`.
    ///
    /// The patches of a section can only be read in order, and each one only with its old row. If a section has patches of other parts, their old
    /// rows are fetched from the reverse delta.
    pub(super) fn fetch_on_route<'a>(
        &'a self,
        reference: &'a BlobReference,
        manifest: &'a Manifest,
        requests: &'a Requests,
    ) -> BoxFuture<'a, Result<Blob>> {
        async move {
            let mut blob = self.fetch(reference, requests).await?;
            let shared = blob.patches_with_foreign_updates().await;
            let version = blob.header.description().to_version;
            let reverse = (!shared.is_empty()).then(|| reverse_delta_of(version, manifest)).flatten();
            if let Some(reverse) = reverse {
                let fetched = self.fetch_old_rows(&mut blob, &reverse, &shared, requests).await;
                fetched.map_err(|error| self.blame(&reverse, error))?;
            }
            self.open_packed_rows(blob, manifest).await
        }
        .boxed()
    }

    /// Adds the sections of `reverse` that overlap `patches` to `blob`. A type with patches has no changes sections of its own.
    async fn fetch_old_rows(
        &self,
        blob: &mut Blob,
        reverse: &BlobReference,
        patches: &[SectionId],
        requests: &Requests,
    ) -> Result<()> {
        let remote = RemoteBlob::open(&self.dataset, reverse, first_length(&self.filter), requests).await?;
        let wanted = patches.iter().flat_map(|id| {
            remote.header().sections_of(id.type_id).filter(|entry| entry.id.range().overlaps(id.range()))
        });
        let wanted: Vec<_> = wanted.copied().collect();
        let segments = self.segments.for_patches(wanted.iter().map(|entry| entry.plain_length).sum());
        blob.fetched.add_unverified(fetch_sections(&remote, wanted, &segments).await?);
        Ok(())
    }
}

/// Returns the number of records and the fingerprint that a type must have under `filter`, if `manifest` has them.
pub(super) fn sums_of(
    manifest: &Manifest,
    summary: &TypeSummary,
    filter: &TypeFilter,
) -> Option<(u64, Fingerprint)> {
    match filter.part_of(&summary.name).filter(|part| part.count() > 1) {
        Some(part) => manifest.parts.of(&summary.name, part),
        None => Some((summary.records, summary.fingerprint)),
    }
}

fn reverse_delta_of(version: Version, manifest: &Manifest) -> Option<BlobReference> {
    match manifest.links.iter().find(|link| link.version == version) {
        Some(link) => link.reverse_delta_reference(),
        None => manifest.reverse_delta.clone(),
    }
}

impl Blob {
    /// Adds the partial types of a snapshot to its `state`. The outer error is one of this host, the inner one is the blob's.
    pub(super) fn open_parts(
        &self,
        mut state: State,
        segments: &SegmentStore,
    ) -> Result<Result<State, BlobError>, CacheError> {
        let partial: Vec<_> = state.tables().iter().filter(|table| table.part().is_some()).cloned().collect();
        let opened = partial.iter().try_for_each(|table| self.open_part(&mut state, table, segments));
        by_cause(opened.map(|()| state))
    }

    fn open_part(&self, state: &mut State, table: &Table, segments: &SegmentStore) -> Result<(), BlobError> {
        let [rows, keys] = [SectionKind::Rows, SectionKind::Keys].map(|kind| self.count_of(table, kind));
        if rows != keys {
            return Err(BlobError::Shards { name: table.name().to_owned() });
        }
        let Some(sharding) = Sharding::of_parts(rows) else { return Ok(()) };
        let [rows, keys] = [SectionKind::Rows, SectionKind::Keys].map(|kind| self.parts(table.name(), kind));
        let own = rows.into_iter().zip(keys).map(|shard| match sharding.shards() < table.range().count() {
            true => table.narrow_shard(shard, segments),
            false => Ok(shard),
        });
        let shards = table.with_empty_shards(sharding, own.collect::<Result<_, _>>()?, segments);
        Ok(state.open_part(table.name(), shards.map_err(NarrowError::from)?)?)
    }

    /// Returns the step from `state`, with the changes of its partial types. The errors are as for [`Blob::open_parts`].
    pub(super) fn step_from(
        &self,
        state: &State,
        segments: &SegmentStore,
    ) -> Result<Result<Step, BlobError>, CacheError> {
        by_cause(self.step().and_then(|mut step| {
            // `State::apply` reports another seed.
            if self.filter.part().is_none() || step.seed != state.seed() {
                return Ok(step);
            }
            // Rows are as wide as the schema of the new version says.
            let later = step.schema.as_ref().map(|schema| state.clone().with_schema(Arc::clone(schema)));
            for change in &mut step.types {
                let table = later.as_ref().unwrap_or(state).held(&change.name);
                if let Some(table) = table.filter(|table| table.part().is_some()) {
                    change.sections = self.changes_of(table, segments)?;
                }
            }
            Ok(step)
        }))
    }

    /// Returns changes sections that divide the part of `table` evenly.
    fn changes_of(&self, table: &Table, segments: &SegmentStore) -> Result<Vec<Arc<Section>>, NarrowError> {
        let (changes, count) = (self.parts(table.name(), SectionKind::Changes), table.range().count());
        let patches = self.parts(table.name(), SectionKind::Patches);
        if patches.is_empty() {
            return match &changes[..] {
                [wide] if self.count_of(table, SectionKind::Changes) < count => {
                    Ok(table.narrow_changes(wide.words(), segments)?.into_iter().collect())
                }
                _ => Ok(changes),
            };
        }
        let reverse = changes.iter().map(|section| Ok((Changes::open(section.words())?, section.words())));
        let reverse = reverse.collect::<Result<Vec<_>, SectionError>>()?;
        let old = |hash: KeyHash| match table.range().contains(hash) {
            true => table.locate_hash(hash).map(|(_, row)| Either::Left(row)),
            false => reverse.iter().find_map(|(changes, words)| {
                let row = changes.hashes(words).binary_search(&hash.0).ok()?;
                Some(Either::Right(changes.rows.row(words, row as u32)))
            }),
        };
        let largest = patches.iter().map(|patches| Patches::memory_bytes(patches.words())).max();
        let is_wide = self.count_of(table, SectionKind::Patches) < count;
        let expanded =
            workers::map_few_at_once(&patches, workers::threads_for(largest.unwrap_or(0)), |own| {
                let prefetch = |hashes: &[_]| table.prefetch_records(hashes);
                let framed = Patches::open(own.words(), table.seed)?.expand_rows(
                    table.width,
                    old,
                    |row, buffer| Ok(row.either(|own| own.read(buffer), |foreign| foreign)),
                    prefetch,
                )?;
                match is_wide {
                    true => table.narrow_changes(&framed[1..], segments),
                    false => Ok(Some(Section::store(&framed, segments)?)),
                }
            });
        Ok(expanded?.into_iter().flatten().collect())
    }

    /// Returns the number of sections of one kind that the blob has for the type of `table`, fetched or not.
    fn count_of(&self, table: &Table, kind: SectionKind) -> u32 {
        let mut sections = self.header.sections_of(TypeId::of(table.name()));
        sections.find(|entry| entry.id.kind == kind).map_or(0, |entry| entry.id.parts)
    }

    /// Lists the patches sections that update records of other parts. Invalid ones are left to their expansion, which reports them.
    async fn patches_with_foreign_updates(&self) -> Vec<SectionId> {
        let Some(part) = self.filter.part() else { return Vec::new() };
        let is_wide = |id: &SectionId| id.kind == SectionKind::Patches && is_wide(*id, &self.filter);
        let wide = self.fetched.sections.iter().filter(|(id, _)| is_wide(id));
        let wide: Vec<_> = wide.map(|(id, section)| (*id, Arc::clone(section))).collect();
        if wide.is_empty() {
            return Vec::new();
        }
        let seed = self.header.description().key_seed;
        let is_shared = move |(_, section): &(SectionId, Arc<Section>)| {
            let patches = Patches::open(section.words(), seed);
            patches.is_ok_and(|patches| patches.updated().any(|hash| !part.contains(hash)))
        };
        workers::run(move || wide.into_iter().filter(is_shared).map(|(id, _)| id).collect()).await
    }
}

/// Returns the part that `filter` holds of the type of a section, unless it holds the whole type.
pub(super) fn part_of(id: SectionId, filter: &TypeFilter) -> Option<Part> {
    filter.part().filter(|_| filter.partial_types().any(|name| TypeId::of(name) == id.type_id))
}

/// Tells whether a section has hashes that `filter` does not hold.
pub(super) fn is_wide(id: SectionId, filter: &TypeFilter) -> bool {
    part_of(id, filter).is_some_and(|part| id.parts < part.count())
}

/// Moves a failure of this host to the outer error.
fn by_cause<T>(result: Result<T, BlobError>) -> Result<Result<T, BlobError>, CacheError> {
    match result {
        Err(BlobError::Narrow(NarrowError::Encode(EncodeError::Cache(error)))) => Err(error),
        other => Ok(other),
    }
}
