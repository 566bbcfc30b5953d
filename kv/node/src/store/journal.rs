//! Checks a journal before fjall opens it.
//!
//! After a power failure, any unsynced page of a journal can be missing. Depending on where the hole is, fjall
//! refuses the journal or silently drops the rest, whether that was synced or not. So the node decides first.
//!
//! A journal is a sequence of batches, followed by zeros. Its numbers are little-endian.
//!
//! | part of a batch | bytes |
//! |---|---|
//! | start | 1, number of items (4), sequence number (8) |
//! | each item | 2, type, compression, keyspace (8), lengths of key (2), value (4) and stored value (4), key, value |
//! | end | 3, XXH3 of the items (8), `FJL`, 3 |

use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use xxhash_rust::xxh3::xxh3_64;

use super::keys;

const END_BYTES: usize = 13;
const TRAILER: &[u8] = b"FJL\x03";
/// The lengths and the key of the item that counts the syncs.
const SYNC_ITEM: &[u8] = b"\x05\0\x08\0\0\0\x08\0\0\0syncs";

/// The contents of a journal file.
pub(super) struct Journal {
    path: PathBuf,
    /// Without the zeros at the end.
    bytes: Vec<u8>,
    /// The length of the batches before the first broken one.
    pub(super) intact_bytes: usize,
    /// The last count of syncs in those batches.
    pub(super) syncs: Option<u64>,
}

/// A batch whose checksum is right.
struct IntactBatch {
    length: usize,
    syncs: Option<u64>,
}

impl Journal {
    /// Lists the journals of a database, the oldest first. Their names are numbers.
    pub(super) fn paths(folder: &Path) -> Vec<PathBuf> {
        let children = fs::read_dir(folder).into_iter().flatten().flatten().map(|child| child.path());
        let mut paths: Vec<_> = children.filter(|path| path.extension() == Some("jnl".as_ref())).collect();
        paths.sort_by_key(|path| (path.as_os_str().len(), path.clone()));
        paths
    }

    pub(super) fn read(path: &Path) -> io::Result<Self> {
        let mut bytes = fs::read(path)?;
        for zeros in [&[0; 4096][..], &[0]] {
            while bytes.ends_with(zeros) {
                bytes.truncate(bytes.len() - zeros.len());
            }
        }
        Ok(Self::parse(path.to_owned(), bytes))
    }

    fn parse(path: PathBuf, bytes: Vec<u8>) -> Self {
        let (mut intact_bytes, mut syncs) = (0, None);
        while let Some(batch) = IntactBatch::parse(&bytes[intact_bytes..]) {
            intact_bytes += batch.length;
            syncs = batch.syncs.or(syncs);
        }
        Self { path, bytes, intact_bytes, syncs }
    }

    /// The first broken batch, and everything after it.
    fn tail(&self) -> &[u8] {
        &self.bytes[self.intact_bytes..]
    }

    pub(super) fn is_intact(&self) -> bool {
        self.tail().is_empty()
    }

    /// Tells whether a batch in the tail was written to its end, so that it may have been synced.
    pub(super) fn has_finished_batch_in_tail(&self) -> bool {
        // The trailer itself can be damaged. The count of syncs is the last item of its batch.
        let has_full_length =
            after(self.tail(), SYNC_ITEM).is_some_and(|rest| rest.len() >= size_of::<u64>() + END_BYTES);
        has_full_length || after(self.tail(), TRAILER).is_some()
    }

    /// Tells whether a sync in the tail is known to have returned: nothing is appended while one is running.
    pub(super) fn has_finished_sync_in_tail(&self) -> bool {
        after(self.tail(), SYNC_ITEM)
            .and_then(|rest| after(rest, TRAILER))
            .is_some_and(|rest| !rest.is_empty())
    }

    /// Moves the tail to a file beside the database, and returns the path of that file.
    pub(super) fn cut(&self) -> io::Result<PathBuf> {
        let database = self.path.parent().expect("a journal is in a database");
        let time = UNIX_EPOCH.elapsed().unwrap_or_default().as_millis();
        let number = self.path.file_stem().unwrap_or_default().display();
        let kept = database.with_extension(format!("{number}-at-{}-{time}.cut", self.intact_bytes));
        let mut copy = File::create_new(&kept)?;
        if let Err(error) = copy.write_all(self.tail()).and_then(|()| copy.sync_all()) {
            // On a full disk, each start would leave another part.
            let _ = fs::remove_file(&kept);
            return Err(error);
        }
        File::open(database.join(".."))?.sync_all()?;
        let journal = File::options().write(true).open(&self.path)?;
        journal.set_len(self.intact_bytes as u64)?;
        journal.sync_all()?;
        Ok(kept)
    }

    pub(super) fn batches_before_damage(&self) -> &[u8] {
        &self.bytes[..self.intact_bytes]
    }

    /// Returns all intact batches, also those after a broken one.
    pub(super) fn batches_around_damage(&self) -> Vec<u8> {
        let (mut batches, mut rest) = (self.batches_before_damage().to_vec(), self.tail());
        while !rest.is_empty() {
            let length = IntactBatch::parse(rest).map_or(0, |batch| batch.length);
            batches.extend_from_slice(&rest[..length]);
            rest = &rest[length.max(1)..];
        }
        batches
    }
}

impl IntactBatch {
    fn parse(bytes: &[u8]) -> Option<Self> {
        let mut rest = bytes.strip_prefix(&[1])?;
        let item_count = u32::from_le_bytes(take(&mut rest)?);
        let _sequence_number: [u8; 8] = take(&mut rest)?;
        let (items, mut syncs) = (rest, None);
        for _ in 0..item_count {
            rest = rest.strip_prefix(&[2])?;
            let _type_compression_and_keyspace: [u8; 10] = take(&mut rest)?;
            let key_length = u16::from_le_bytes(take(&mut rest)?);
            let _value_length: [u8; 4] = take(&mut rest)?;
            let stored_length = u32::from_le_bytes(take(&mut rest)?);
            let key = rest.split_off(..usize::from(key_length))?;
            let value = rest.split_off(..stored_length as usize)?;
            if key == keys::SYNCS {
                syncs = value.try_into().ok().map(u64::from_be_bytes);
            }
        }
        let items = &items[..items.len() - rest.len()];
        rest = rest.strip_prefix(&[3])?;
        let checksum = u64::from_le_bytes(take(&mut rest)?);
        rest = rest.strip_prefix(TRAILER)?;
        (checksum == xxh3_64(items)).then_some(Self { length: bytes.len() - rest.len(), syncs })
    }
}

fn take<const LENGTH: usize>(bytes: &mut &[u8]) -> Option<[u8; LENGTH]> {
    bytes.split_off(..LENGTH)?.try_into().ok()
}

/// Returns the bytes after the first occurrence of a pattern.
fn after<'b>(bytes: &'b [u8], pattern: &[u8]) -> Option<&'b [u8]> {
    let start = bytes.windows(pattern.len()).position(|window| window == pattern)?;
    Some(&bytes[start + pattern.len()..])
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::database::Database;
    use crate::store::recovery::Role;

    #[test]
    fn damage_of_any_byte_of_a_batch_spares_the_other_batches() {
        let folder = tempfile::tempdir().unwrap();
        let database = Database::open(folder.path(), Role::Log, 1 << 20).unwrap();
        (0..3).for_each(|_| database.sync(database.batch()).unwrap());
        let whole = Journal::read(&folder.path().join("log/0.jnl")).unwrap().bytes;
        let length = whole.len() / 3;
        // No checksum covers the sequence number.
        for offset in (0..5).chain(13..length) {
            let mut bytes = whole.clone();
            bytes[length + offset] ^= 0xff;
            assert!(
                Journal::parse(PathBuf::new(), bytes[..2 * length].to_vec()).has_finished_batch_in_tail()
            );
            let damaged = Journal::parse(PathBuf::new(), bytes);
            assert_eq!((damaged.intact_bytes, damaged.syncs), (length, Some(1)), "{offset}");
            assert_eq!(damaged.batches_around_damage(), [&whole[..length], &whole[2 * length..]].concat());

            let short = Journal::parse(PathBuf::new(), whole[..length + offset].to_vec());
            assert!(short.intact_bytes == length && !short.has_finished_batch_in_tail(), "{offset}");
        }
    }
}
