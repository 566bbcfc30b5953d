//! Brings the sections of a blob into memory: from the state directory if it has them, from the store otherwise.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use rayon::prelude::*;

use super::blob::Blob;
use super::partial::{is_wide, part_of};
use super::transfer::{RemoteBlob, Requests, SectionSink};
use crate::cache::{PendingSeal, Purpose, Reservations, SectionName, SectionWriter, SegmentStore};
use crate::error::Result;
use crate::format::{BlobHeader, BlobReference, SectionEntry, SectionId, SectionKind};
use crate::identifiers::TypeId;
use crate::schema::TypeFilter;
use crate::state::Section;
use crate::store::{Dataset, ObjectName};
use crate::workers;

/// Length of the first request if all types are loaded. It covers most headers, and all of a small delta.
pub(super) const BLOB_LENGTH: u64 = 64 << 10;
/// Length of the first request if some types or a part are loaded. It covers most headers, and few other bytes.
const HEADER_LENGTH: u64 = 8 << 10;

/// A new host fetches a snapshot of up to this length with one request. A longer one is decoded while it arrives.
const SMALL_SNAPSHOT_LENGTH: u64 = 1 << 20;

/// Returns the bytes that a section takes in the state directory.
pub(super) type RoomOfSection = fn(&SectionEntry) -> u64;

/// Sections in memory.
pub(crate) struct FetchedSections {
    pub(super) sections: HashMap<SectionId, Arc<Section>>,
    /// Seals for the sections that have not been verified yet.
    pub(super) seals: Vec<PendingSeal>,
    /// The number of bytes that were fetched from the store, without the header.
    pub(super) fetched_bytes: u64,
}

impl FetchedSections {
    /// Adds sections that will not be verified as a whole, and thus must not be sealed.
    pub(super) fn add_unverified(&mut self, other: Self) {
        self.sections.extend(other.sections);
        self.fetched_bytes += other.fetched_bytes;
    }
}

/// Fetches a blob without the types and parts that `filter` excludes (keeps semantics 22).
///
/// Costs one request for the header, and further ones for sections that are not in the state directory. A delta that fits into one request
/// is fetched whole if all types are wanted, unless an unfinished download may have left its sections.
pub(super) async fn fetch_blob(
    dataset: &Dataset,
    segments: &SegmentStore,
    reference: &BlobReference,
    filter: &TypeFilter,
    requests: &Requests,
    room: RoomOfSection,
) -> Result<Blob> {
    // The host is more likely to have the sections of a snapshot already.
    let is_delta = !matches!(ObjectName::parse(&reference.name), Some(ObjectName::Snapshot { .. }));
    let is_small = requests.needs_all_bytes() && reference.length <= SMALL_SNAPSHOT_LENGTH;
    let may_have_sections = requests.may_be_resumed() && segments.reusable().is_some();
    let is_whole = (is_delta && !may_have_sections || is_small)
        && filter.is_everything()
        && reference.length <= requests.range_length();
    let length = if is_whole { reference.length } else { first_length(filter) };
    let remote = RemoteBlob::open(dataset, reference, length, requests).await?;
    let header = Arc::clone(remote.header());
    let wanted = wanted_sections(&header, filter);
    // If the process exits first, the next one continues with the finished sections. A short blob has arrived already.
    if let Some(directory) = segments.reusable().filter(|_| reference.length > length) {
        let purpose =
            if is_delta { Purpose::Delta { blob: reference.name.clone() } } else { Purpose::Snapshot };
        let reservations = Reservations::of(directory, &dataset.identity(), filter);
        let names: Vec<_> = wanted.iter().map(name_of).collect();
        workers::run_blocking(move || reservations.write(&purpose, names)).await;
    }
    let (wide, own): (Vec<_>, _) = wanted.into_iter().partition(|entry| is_wide(entry.id, filter));
    let mut fetched = fetch_if_room(&remote, own, segments, room).await?;
    if !wide.is_empty() {
        // Like patches, they are needed only until they are rewritten.
        let segments = segments.for_patches(wide.iter().map(|entry| entry.plain_length).sum());
        fetched.add_unverified(fetch_sections(&remote, wide, &segments).await?);
    }
    Ok(Blob { name: reference.name.clone(), header, filter: filter.clone(), fetched })
}

/// Length of the first request of a blob.
pub(super) fn first_length(filter: &TypeFilter) -> u64 {
    if filter.is_everything() { BLOB_LENGTH } else { HEADER_LENGTH }
}

/// Fetches the `wanted` sections of a blob.
pub(super) async fn fetch_sections(
    remote: &RemoteBlob,
    wanted: Vec<SectionEntry>,
    segments: &SegmentStore,
) -> Result<FetchedSections> {
    fetch_if_room(remote, wanted, segments, SectionEntry::host_bytes).await
}

async fn fetch_if_room(
    remote: &RemoteBlob,
    wanted: Vec<SectionEntry>,
    segments: &SegmentStore,
    room: RoomOfSection,
) -> Result<FetchedSections> {
    let directory = segments.clone();
    let search = move || {
        let find = |entry: SectionEntry| Ok((entry, directory.find_sealed_or_not(&name_of(&entry))?));
        // Finding a section hashes it.
        let found: Result<Vec<_>> = match directory.reusable() {
            Some(_) => wanted.into_par_iter().map(find).collect(),
            None => wanted.into_iter().map(find).collect(),
        };
        let found = found?;
        if let Some(directory) = directory.state_directory() {
            let missing = found.iter().filter(|(_, segment)| segment.is_none());
            directory.expect_room(missing.map(|(entry, _)| room(entry)).fold(0, u64::saturating_add))?;
        }
        Result::<_>::Ok(found)
    };
    // Without a state directory there is no file to open, and handing the search to a worker would cost more than the search.
    let found = if segments.state_directory().is_some() { workers::run(search).await } else { search() };
    let (mut sections, mut seals, mut missing) = (HashMap::new(), Vec::new(), Vec::new());
    for (entry, segment) in found? {
        match segment {
            Some((segment, seal)) => {
                sections.insert(entry.id, Arc::new(Section::new(name_of(&entry), segment)));
                seals.extend(seal);
            }
            None => missing.push(entry),
        }
    }
    let fetched = remote.fetch(&missing, &Arc::new(segments.clone())).await?;
    for (entry, (section, seal)) in missing.iter().zip(fetched) {
        sections.insert(entry.id, section);
        seals.push(seal);
    }
    let fetched_bytes = missing.iter().map(|entry| entry.stored_length).sum();
    Ok(FetchedSections { sections, seals, fetched_bytes })
}

/// Returns the sections of the types that `filter` has. Of a partial type, these are the ones that overlap its part.
pub(super) fn wanted_sections(header: &BlobHeader, filter: &TypeFilter) -> Vec<SectionEntry> {
    let types = header.description().types.iter().filter(|transition| filter.has(&transition.name));
    let types: HashSet<TypeId> = types.map(|transition| TypeId::of(&transition.name)).collect();
    let overlaps = |id: SectionId| part_of(id, filter).is_none_or(|part| part.overlaps(id.range()));
    let sections = header.sections().iter();
    sections.filter(|entry| types.contains(&entry.id.type_id) && overlaps(entry.id)).copied().collect()
}

fn name_of(entry: &SectionEntry) -> SectionName {
    SectionName { hash: entry.hash, length: entry.plain_length }
}

impl SectionSink for SegmentStore {
    type Writer = SectionWriter;
    type Output = (Arc<Section>, PendingSeal);

    fn open(&self, section: &SectionEntry) -> Result<SectionWriter> {
        Ok(match section.id.kind {
            SectionKind::Patches => self.for_patches(section.plain_length).create(section.plain_length)?,
            _ => self.create(section.plain_length)?,
        })
    }

    fn close(&self, section: &SectionEntry, writer: SectionWriter) -> Result<Self::Output> {
        let name = name_of(section);
        let (segment, seal) = writer.finish(Some(name))?.split();
        let stored = Section::new(name, segment);
        let is_rows = section.id.kind == SectionKind::Rows && section.unpacked_length.is_none();
        let stored = if is_rows { stored.with_fingerprint(section.id.type_id) } else { stored };
        Ok((Arc::new(stored), seal))
    }
}
