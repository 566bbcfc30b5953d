//! Keeps the chunks of compressed files for the second pass, because only one thread can decompress a stream.
//!
//! It only saves time: a file whose chunks do not fit is decompressed again.

use std::fs::File;
use std::io;
use std::os::unix::fs::FileExt;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, OnceLock};

use super::{Chunk, Object, Source};

/// The most bytes of a cache.
const MAX_BYTES: u64 = 1 << 30;
/// A cache takes at most one in so many free bytes, because the version may need the same disk.
const DISK_SHARE: u64 = 16;

/// A temporary file with the chunks of several sources, which are read one after another.
#[derive(Debug)]
pub(crate) struct ChunkCache {
    file: File,
    limit: u64,
    /// Includes the chunks that did not fit.
    length: AtomicU64,
}

/// The part of a [`ChunkCache`] for one source.
#[derive(Debug)]
pub(in crate::ingest) struct CachedChunks {
    pub(in crate::ingest) cache: Arc<ChunkCache>,
    /// Set by the first pass that has stored all chunks.
    pub(in crate::ingest) entries: OnceLock<Vec<Entry>>,
}

/// The place of a chunk: its bytes, and then its objects.
#[derive(Debug)]
pub(in crate::ingest) struct Entry {
    offset: u64,
    pub(in crate::ingest) first_line: u64,
    bytes: usize,
    objects: usize,
}

impl ChunkCache {
    /// Creates a cache in the folder for temporary files. Returns `None` if that is not writable, or would take memory.
    pub(crate) fn on_disk() -> Option<Arc<Self>> {
        let free = hollowcast::internal::cache::free_disk_bytes(&std::env::temp_dir())?;
        Self::with_limit(MAX_BYTES.min(free / DISK_SHARE))
    }

    pub(in crate::ingest) fn with_limit(limit: u64) -> Option<Arc<Self>> {
        Some(Arc::new(Self { file: tempfile::tempfile().ok()?, limit, length: AtomicU64::new(0) }))
    }

    /// Lets the next pass over `source` store its chunks, unless they are unlikely to fit.
    pub(crate) fn attach(self: &Arc<Self>, source: &Source) {
        if source.size().is_ok_and(|compressed| compressed <= self.limit / 2) {
            source.cached.get_or_init(|| CachedChunks { cache: Arc::clone(self), entries: OnceLock::new() });
        }
    }

    /// Returns `None` if the chunk does not fit.
    pub(in crate::ingest) fn write(&self, chunk: &Chunk) -> Option<Entry> {
        let numbers = |Object { bytes, number, line, column, added }: &Object| {
            [bytes.start as u64, bytes.end as u64, *number, *line, *column as u64, *added as u64]
        };
        let (bytes, objects) = (chunk.bytes.len(), chunk.objects.iter().map(numbers).collect::<Vec<_>>());
        let length = (bytes + size_of_val(&*objects)) as u64;
        let offset = self.length.fetch_add(length, Ordering::Relaxed);
        let is_written = offset + length <= self.limit
            && self.file.write_all_at(&chunk.bytes, offset).is_ok()
            && self.file.write_all_at(bytemuck::cast_slice(&objects), offset + bytes as u64).is_ok();
        is_written.then_some(Entry { offset, first_line: chunk.first_line, bytes, objects: objects.len() })
    }

    pub(in crate::ingest) fn read(&self, entry: &Entry, chunk: &mut Chunk) -> io::Result<()> {
        let mut objects = vec![[0_u64; 6]; entry.objects];
        chunk.first_line = entry.first_line;
        chunk.bytes.resize(entry.bytes, 0);
        self.file.read_exact_at(&mut chunk.bytes, entry.offset)?;
        self.file.read_exact_at(bytemuck::cast_slice_mut(&mut objects), entry.offset + entry.bytes as u64)?;
        chunk.objects.clear();
        chunk.objects.extend(objects.into_iter().map(|[start, end, number, line, column, added]| Object {
            bytes: start as usize..end as usize,
            number,
            line,
            column: column as usize,
            added: added as usize,
        }));
        Ok(())
    }
}
