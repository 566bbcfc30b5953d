//! Rows, keys and changes, in a blob whose hashes and fingerprints confirm them.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context, Result, bail};
use hollowcast::identifiers::{Fingerprint, TypeId};
use hollowcast::internal::format::sections::changes::Changes;
use hollowcast::internal::format::sections::shard::{ShardKeys, ShardRows};
use hollowcast::internal::format::{BlobWriter, BlobWriterOptions, SectionDecoder, SectionId, SectionKind};
use hollowcast::internal::store::ObjectKind;
use hollowcast::internal::wire::{StructReader, gather, record_hash};
use hollowcast::{State, Version};

use super::{Target, labelled};
use crate::reading::{consumer, travel};
use crate::sample::{SAMPLE, TYPE, header_of};

/// Fingerprints of records by key hash.
type Records = BTreeMap<u64, Fingerprint>;

pub(super) fn start() -> Result<Target> {
    let state = first_state()?;
    let first = records_of(&state)?;
    Ok(Box::new(move |input| {
        let (label, bytes) = labelled(input)?;
        let words: Vec<u64> = bytes.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        let (kind, records) = match label {
            "rows" => (SectionKind::Rows, in_rows(&words)?),
            "keys" => {
                (SectionKind::Keys, ShardKeys::open(&words).map(|_| first.values().copied().collect())?)
            }
            "changes" => (SectionKind::Changes, after_changes(&words, first.clone())?),
            _ => bail!("no kind of section"),
        };
        travel_with(kind, &words, &records)
    }))
}

/// Reads the sample with another section, whose message is `words` and leads to `records`.
pub(super) fn travel_with(kind: SectionKind, words: &[u64], records: &[Fingerprint]) -> Result<()> {
    let frame = (words.len() as u64) << 32;
    let section: Vec<u8> = [frame].iter().chain(words).flat_map(|word| word.to_le_bytes()).collect();
    SAMPLE.with_blob(blob_with(kind, &section, records)?)?.run(travel)
}

pub(super) fn first_state() -> Result<Arc<State>> {
    let mut state = None;
    SAMPLE.run(async |dataset| {
        state = Some(consumer(dataset).pinned(Version(1)).start().await?.state());
        Ok(())
    })?;
    state.context("no state")
}

pub(super) fn records_of(state: &State) -> Result<Records> {
    let table = &state.tables()[0];
    let rows = table.rows().map(|row| row.reader());
    rows.map(|row| Ok((table.keys().hash_of(state.seed(), row)?.0, fingerprint(row)?))).collect()
}

fn in_rows(words: &[u64]) -> Result<Vec<Fingerprint>> {
    let ShardRows { rows, populated } = ShardRows::open(words)?;
    let slots = (0..rows.len()).filter(|slot| populated.get(words, *slot));
    slots.map(|slot| fingerprint(rows.row(words, slot))).collect()
}

pub(super) fn after_changes(words: &[u64], mut kept: Records) -> Result<Vec<Fingerprint>> {
    let changes = Changes::open(words)?;
    let replaced = (0..).zip(changes.hashes(words)).filter(|(row, _)| !changes.added(words, *row));
    for hash in replaced.map(|(_, hash)| hash).chain(changes.removed(words)) {
        kept.remove(hash);
    }
    let written = (0..changes.rows.len()).map(|row| fingerprint(changes.rows.row(words, row)));
    written.chain(kept.into_values().map(Ok)).collect()
}

fn fingerprint(row: StructReader<'_>) -> Result<Fingerprint> {
    let mut message = Vec::new();
    gather(row, &mut message)?;
    Ok(Fingerprint::of_record(TypeId::of(TYPE), record_hash(&message)))
}

/// Writes a blob of the sample again, with another section that leads to `records`.
fn blob_with(kind: SectionKind, section: &[u8], records: &[Fingerprint]) -> Result<Vec<u8>> {
    let replaced = if kind == SectionKind::Patches { SectionKind::Changes } else { kind };
    let (_, old) = SAMPLE.last(if replaced == SectionKind::Changes {
        ObjectKind::Deltas
    } else {
        ObjectKind::Snapshots
    });
    let header = header_of(old)?;
    let writer = BlobWriter::new(&BlobWriterOptions::default())?;
    for entry in header.sections() {
        let mut decoder = SectionDecoder::new(&"sample".into(), *entry, Vec::new())?;
        decoder.push(&old[entry.offset as usize..entry.end() as usize])?;
        let plain = decoder.finish()?;
        match entry.id.kind == replaced {
            true => writer.add_section(SectionId { kind, ..entry.id }, section)?,
            false => writer.add_section(entry.id, &plain)?,
        }
    }
    let mut description = header.description().clone();
    description.types[0].records = records.len() as u64;
    description.types[0].to_fingerprint = records.iter().copied().sum();
    let blob = writer.finish(&description)?;
    let mut bytes = vec![0; blob.length() as usize];
    blob.read_at(0, &mut bytes)?;
    Ok(bytes)
}
