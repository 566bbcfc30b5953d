//! Uploads a blob whose sections are in staged objects. Their bytes pass through memory, one part at a time.
//!
//! Each section is compared with the hash from its task before its last byte is sent, so a blob with other bytes is never completed.

use std::ops::Range;

use bytes::Bytes;
use futures::future::try_join_all;
use futures::stream::{self, BoxStream};
use futures::{StreamExt, TryFutureExt, TryStreamExt};
use object_store::PutPayload;
use xxhash_rust::xxh3::Xxh3;

use super::super::error::TransferError;
use super::super::plan::{part_length, ranges};
use super::{AbortOnDrop, PartsError, Upload};
use crate::format::{BlobReference, StagedSection};
use crate::identifiers::ContentHash;
use crate::progress::Progress;
use crate::store::objects::DatasetObjects;

/// Stores a small blob.
pub(super) async fn in_one_request(
    upload: Upload<'_>,
    progress: &dyn Progress,
) -> Result<BlobReference, TransferError> {
    let Upload { dataset, name, blob, .. } = upload;
    blob.vouch(dataset.digests());
    let parts: Vec<Bytes> = upload.joined_parts(blob.length()).try_collect().await?;
    dataset.put(name, PutPayload::from_iter(parts)).await?;
    progress.advance(blob.length());
    Ok(blob.reference(name.to_string()))
}

/// The bytes of a section that lie in one part.
struct Slice {
    section: StagedSection,
    in_object: Range<u64>,
    in_part: Range<usize>,
}

impl Upload<'_> {
    /// As [`Upload::send_parts`], while the next parts are fetched.
    pub(super) async fn send_joined(
        &self,
        upload: &mut AbortOnDrop,
        progress: &dyn Progress,
        reported: &mut u64,
    ) -> Result<(), PartsError> {
        let parts = self.joined_parts(part_length(self.blob.length(), self.options.range_length));
        let requests = parts.map_err(PartsError::Read).map_ok(|bytes| {
            let length = bytes.len() as u64;
            upload
                .get()
                .put_part(PutPayload::from_bytes(bytes))
                .map_ok(move |()| length)
                .map_err(PartsError::Store)
        });
        let (mut lengths, mut sent) =
            (requests.try_buffer_unordered(self.options.requests.max(1)).boxed(), 0);
        while let Some(length) = lengths.try_next().await? {
            sent += length;
            progress.advance(sent.saturating_sub(*reported));
            *reported = sent.max(*reported);
        }
        drop(lengths);
        upload.get().complete().await.map(drop).map_err(PartsError::Store)
    }

    /// Returns the verified bytes of the blob, in parts of `length` bytes.
    fn joined_parts(&self, length: u64) -> BoxStream<'_, Result<Bytes, TransferError>> {
        // A group is complete before its first part is returned. Nothing polls this stream while the uploads are busy, so a fetch would time out.
        let groups = stream::iter(ranges(0..self.blob.length(), length))
            .chunks(self.options.requests.div_ceil(2).max(1));
        let groups = groups
            .then(move |group| try_join_all(group.into_iter().map(move |range| self.fetch_part(range))));
        let parts = groups.map_ok(|group| stream::iter(group).map(Ok::<_, TransferError>)).try_flatten();
        let mut hasher = Box::new(Xxh3::new());
        let verified = parts.map(move |part| {
            let (bytes, slices) = part?;
            for Slice { section, in_object, in_part } in slices {
                hasher.update(&bytes[in_part]);
                if in_object.end < section.entry.end() {
                    continue;
                }
                if ContentHash(hasher.digest128().to_be_bytes()) != section.stored_hash {
                    let object = self.dataset.place(&section.object);
                    return Err(TransferError::Altered { object, section: section.entry.id.to_string() });
                }
                hasher.reset();
            }
            Ok(Bytes::from(bytes))
        });
        verified.boxed()
    }

    async fn fetch_part(&self, range: Range<u64>) -> Result<(Vec<u8>, Vec<Slice>), TransferError> {
        let (mut bytes, offset) = (vec![0; (range.end - range.start) as usize], range.start);
        let head = self.blob.read_at(offset, &mut bytes);
        head.map_err(|source| TransferError::Temporary { object: self.object(), offset, source })?;
        let slices = self.slices(range);
        let fetches = slices.iter().map(|slice| {
            let in_part = slice.in_part.clone();
            self.dataset
                .get_range(&slice.section.object, slice.in_object.clone())
                .map_ok(move |bytes| (in_part, bytes))
        });
        let fetches: Vec<_> = fetches.collect();
        let mut fetched = stream::iter(fetches).buffer_unordered(self.options.requests.max(1));
        while let Some((in_part, found)) = fetched.try_next().await? {
            bytes[in_part].copy_from_slice(&found);
        }
        drop(fetched);
        Ok((bytes, slices))
    }

    fn slices(&self, part: Range<u64>) -> Vec<Slice> {
        let entries = self.blob.header().sections();
        let first = entries.partition_point(|entry| entry.end() <= part.start);
        let sections = entries[first..].iter().zip(&self.blob.staged()[first..]);
        let slices = sections.take_while(|(entry, _)| entry.offset < part.end).map(|(entry, section)| {
            let ends = [entry.offset.max(part.start), entry.end().min(part.end)];
            let [from, to] = ends.map(|end| section.entry.offset + (end - entry.offset));
            let [start, end] = ends.map(|end| (end - part.start) as usize);
            Slice { section: *section, in_object: from..to, in_part: start..end }
        });
        slices.collect()
    }
}
