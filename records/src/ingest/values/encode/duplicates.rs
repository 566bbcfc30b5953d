//! Keeps one of the records that have the same key.
//!
//! A pass of its own finds them, by hashes of 128 bits. It needs 24 bytes for each record.

use std::hash::{BuildHasher, RandomState};
use std::sync::Mutex;

use hollowcast::internal::wire::{KeyPlan, StructReader, key_text};
use hollowcast::schema::{Schema, TypeIndex};
use rayon::slice::ParallelSliceMut;

use super::outlet::Sink;
use super::{Delivery, EncodeOptions, deliver};
use crate::ingest::bytes::{BytesRead, Duplicates, InputError};
use crate::ingest::rows::{Source, lock};

/// Runs [`deliver`] without the records that the option [`Duplicates`] of the sources drops. Returns a note on these, if there are any.
pub(crate) fn deliver_distinct(
    sources: &[Source],
    (schema, index): (&Schema, TypeIndex),
    delivery: Delivery<'_>,
    options: EncodeOptions<'_>,
    bytes_read: &BytesRead<'_>,
    sink: &Sink<'_>,
) -> Result<Option<String>, InputError> {
    let run = |delivery, bytes_read: &BytesRead<'_>, sink: &Sink<'_>| {
        deliver(sources, schema, index, delivery, options, bytes_read, sink)
    };
    let kept = sources.iter().find_map(Source::duplicates);
    let Some(kept) = kept.filter(|_| !schema.record_type(index).key.is_empty()) else {
        return run(delivery, bytes_read, sink).map(|()| None);
    };
    let keys = KeyPlan::new(schema, index);
    let key_of = |words: &[u64]| -> hollowcast::Result<Vec<u8>> {
        let mut key = Vec::new();
        keys.write_bytes(StructReader::root(words)?, &mut key)?;
        Ok(key)
    };
    let (hashers, hashes) = ([RandomState::new(), RandomState::new()], Mutex::new(Vec::new()));
    run(Delivery::InOrder, &|_| {}, &|words| {
        let (key, mut hashes) = (key_of(words)?, lock(&hashes));
        let number = hashes.len();
        hashes.push((hashers.each_ref().map(|hasher| hasher.hash_one(&key)), number));
        Ok(())
    })?;
    let dropped = dropped_numbers(std::mem::take(&mut *lock(&hashes)), kept);
    if dropped.is_empty() {
        return run(delivery, bytes_read, sink).map(|()| None);
    }
    let progress = Mutex::new((0, dropped.iter().peekable(), None));
    run(Delivery::InOrder, bytes_read, &|words| {
        let (number, dropped, example) = &mut *lock(&progress);
        let is_dropped = dropped.next_if_eq(&&*number).is_some();
        *number += 1;
        if !is_dropped {
            return sink(words);
        }
        if example.is_none() {
            *example = Some(key_text(keys.kinds(), &key_of(words)?));
        }
        Ok(())
    })?;
    let (name, example) = (&schema.record_type(index).name, lock(&progress).2.take().unwrap_or_default());
    let (count, kept) = (dropped.len(), if kept == Duplicates::First { "first" } else { "last" });
    let records = if count == 1 { "record" } else { "records" };
    Ok(Some(format!(
        "dropped {count} duplicate {records} of {name}, such as one with the key {}; the {kept} record of each key stays",
        hollowcast::advice::escaped(&example)
    )))
}

/// Returns the numbers of the records to drop, in order.
fn dropped_numbers(mut hashes: Vec<([u64; 2], usize)>, kept: Duplicates) -> Vec<usize> {
    hashes.par_sort_unstable();
    let twins = hashes.windows(2).filter(|pair| pair[0].0 == pair[1].0);
    let mut dropped: Vec<_> = twins.map(|pair| pair[usize::from(kept == Duplicates::First)].1).collect();
    dropped.par_sort_unstable();
    dropped
}
