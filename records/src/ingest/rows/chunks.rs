//! Processes a source in parallel, in chunks of whole records. The results are returned in order.
//!
//! A chunk has about 128 KiB, or more for a long line or a wide table, so it stays in the cache while it is cut and
//! encoded. Each thread has one chunk in memory.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use super::json_lines::MAX_LINE;
use super::json_records::RecordReader;
use super::{
    CachedChunks, ChunkCache, Entry, Object, ObjectCutter, Source, above_footer, if_plain_quotes, spool_error,
};
use crate::ingest::bytes::{BytesRead, Dialect, Fault, Format, InputError, RowCutter, sifted};

/// The number of columns that a chunk of the usual size is for. Wider tables get larger chunks, because the first cells
/// of a column in each chunk take several times as long to survey as the others.
const USUAL_COLUMNS: usize = 128;

/// Whole records of a source.
#[derive(Debug, Default)]
pub(in crate::ingest) struct Chunk {
    /// Number of its first line, from 1.
    pub(in crate::ingest) first_line: u64,
    pub(in crate::ingest) bytes: Vec<u8>,
    /// The records of [`Format::Json`].
    pub(in crate::ingest) objects: Vec<Object>,
    /// Whether each object has one member, whose name is the key of a record.
    pub(in crate::ingest) has_members: bool,
}

/// Runs `work` on all chunks of a source, on all threads of the pool, and `fold` on the results, in the order of the chunks. Each thread has its own `W`.
///
/// Returns the error of the first invalid line, in any order of the threads: chunks are distributed in order, and each distributed chunk is completed.
pub(in crate::ingest) fn process<W, T: Send>(
    source: &Source,
    bytes_read: &BytesRead<'_>,
    worker: impl Fn() -> W + Sync,
    work: impl Fn(&mut W, &Chunk) -> Result<T, InputError> + Sync,
    mut fold: impl FnMut(T) -> Result<(), InputError> + Send,
) -> Result<(), InputError> {
    if let Some(path) = source.records_path() {
        let mut reader = RecordReader::new(source, path, bytes_read)?;
        return process_chunks(&mut |chunk| reader.next(chunk), worker, work, fold);
    }
    let cached = source.cached.get();
    if let Some(CachedChunks { cache, entries }) = cached
        && let Some(entries) = entries.get()
    {
        return process_cached((source, bytes_read), (cache, entries), worker, work, fold);
    }
    let (mut reader, mut entries) = (ChunkReader::new(source, bytes_read)?, Some(Vec::new()));
    let work = |worker: &mut W, chunk: &Chunk| {
        Ok((work(worker, chunk)?, cached.and_then(|cached| cached.cache.write(chunk))))
    };
    process_chunks(&mut |chunk| reader.next(chunk), worker, work, |(result, entry)| {
        match (&mut entries, entry) {
            (Some(entries), Some(entry)) => entries.push(entry),
            _ => entries = None,
        }
        fold(result)
    })?;
    if let Some((cached, entries)) = cached.zip(entries) {
        cached.entries.get_or_init(|| entries);
    }
    Ok(())
}

/// Runs [`process`] on the chunks that an earlier pass has stored. Each thread reads its own.
fn process_cached<W, T: Send>(
    (source, bytes_read): (&Source, &BytesRead<'_>),
    (cache, entries): (&ChunkCache, &[Entry]),
    worker: impl Fn() -> W + Sync,
    work: impl Fn(&mut W, &Chunk) -> Result<T, InputError> + Sync,
    fold: impl FnMut(T) -> Result<(), InputError> + Send,
) -> Result<(), InputError> {
    let (mut numbers, mut bytes_left) = (0..entries.len(), source.size()?);
    let mut next = |number: &mut usize| {
        let Some(next) = numbers.next() else { return Ok(false) };
        source.ensure_running().map_err(|error| source.read_error(entries[next].first_line - 1, error))?;
        let bytes = bytes_left / (entries.len() - next) as u64;
        bytes_read(bytes);
        (*number, bytes_left) = (next, bytes_left - bytes);
        Ok(true)
    };
    let work = |(worker, chunk): &mut (W, Chunk), number: &usize| {
        cache.read(&entries[*number], chunk).map_err(|error| spool_error(source.name(), error))?;
        work(worker, chunk)
    };
    process_chunks(&mut next, || (worker(), Chunk::default()), work, fold)
}

/// Reads the next chunk into its argument. Returns `false` at the end.
type NextChunk<'a, C> = &'a mut (dyn FnMut(&mut C) -> Result<bool, InputError> + Send);

/// Runs [`process`] on chunks of any kind.
pub(in crate::ingest) fn process_chunks<C: Default, W, T: Send>(
    next: NextChunk<'_, C>,
    worker: impl Fn() -> W + Sync,
    work: impl Fn(&mut W, &C) -> Result<T, InputError> + Sync,
    fold: impl FnMut(T) -> Result<(), InputError> + Send,
) -> Result<(), InputError> {
    let processing = Processing {
        reader: Mutex::new((0, next)),
        failed: AtomicBool::new(false),
        failure: Mutex::new(None),
        in_order: Mutex::new(InOrder { next: 0, early: BTreeMap::new(), fold }),
    };
    rayon::scope(|scope| {
        for _ in 0..rayon::current_num_threads() {
            scope.spawn(|_| processing.run(worker(), &work));
        }
    });
    match processing.failure.into_inner().unwrap_or_else(std::sync::PoisonError::into_inner) {
        Some((_, error)) => Err(error),
        None => Ok(()),
    }
}

struct Processing<'a, C, T, F> {
    /// The number of the next chunk, from 0, and its reader.
    reader: Mutex<(u64, NextChunk<'a, C>)>,
    failed: AtomicBool,
    /// The error of the lowest failed chunk.
    failure: Mutex<Option<(u64, InputError)>>,
    in_order: Mutex<InOrder<T, F>>,
}

/// Folds results in order. Results of later chunks wait in `early`.
struct InOrder<T, F> {
    next: u64,
    early: BTreeMap<u64, T>,
    fold: F,
}

impl<C: Default, T: Send, F: FnMut(T) -> Result<(), InputError> + Send> Processing<'_, C, T, F> {
    fn run<W>(&self, mut worker: W, work: &(impl Fn(&mut W, &C) -> Result<T, InputError> + Sync)) {
        let mut chunk = C::default();
        while let Some(number) = self.next(&mut chunk) {
            let result = work(&mut worker, &chunk).map_err(|error| (number, error));
            if let Err((number, error)) = result.and_then(|result| lock(&self.in_order).add(number, result)) {
                self.fail(number, error);
            }
        }
    }

    /// Reads the next chunk and returns its number.
    fn next(&self, chunk: &mut C) -> Option<u64> {
        let mut reader = lock(&self.reader);
        if self.failed.load(Ordering::Acquire) {
            return None;
        }
        let (count, next) = &mut *reader;
        let number = *count;
        *count += 1;
        match next(chunk) {
            Ok(has_chunk) => has_chunk.then_some(number),
            Err(error) => {
                self.fail(number, error);
                None
            }
        }
    }

    fn fail(&self, number: u64, error: InputError) {
        let mut failure = lock(&self.failure);
        if failure.as_ref().is_none_or(|(known, _)| number < *known) {
            *failure = Some((number, error));
        }
        self.failed.store(true, Ordering::Release);
    }
}

impl<T, F: FnMut(T) -> Result<(), InputError>> InOrder<T, F> {
    /// Adds a result and folds all results whose predecessors are folded. An error has the number of its chunk.
    fn add(&mut self, number: u64, result: T) -> Result<(), (u64, InputError)> {
        self.early.insert(number, result);
        while let Some(result) = self.early.remove(&self.next) {
            (self.fold)(result).map_err(|error| (self.next, error))?;
            self.next += 1;
        }
        Ok(())
    }
}

/// Locks a mutex, also after a panic: the guarded values are always consistent, and the pool propagates the panic.
pub(in crate::ingest) fn lock<T>(mutex: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
}

/// Splits a source into chunks.
pub(in crate::ingest) struct ChunkReader<'a> {
    source: &'a Source,
    reader: Box<dyn Read + Send + 'a>,
    cutter: Cutter,
    /// First line of the next chunk.
    line: u64,
    /// The beginning of an incomplete line, which the cutter has scanned already.
    rest: Vec<u8>,
    /// An error after the complete lines, which is reported after them.
    failure: Option<InputError>,
    has_ended: bool,
}

/// Finds the ends of records.
enum Cutter {
    Lines,
    Rows(RowCutter),
    Objects(ObjectCutter),
}

impl<'a> ChunkReader<'a> {
    /// Opens a source, and skips a byte order mark and the lines of a table that are no rows.
    pub(in crate::ingest) fn new(
        source: &'a Source,
        bytes_read: &'a BytesRead<'a>,
    ) -> Result<Self, InputError> {
        let (cutter, reader, line) = match source.format() {
            Format::JsonLines | Format::Parquet => (Cutter::Lines, source.read_text(bytes_read)?, 1),
            Format::Json => (Cutter::Objects(ObjectCutter::default()), source.read_text(bytes_read)?, 1),
            Format::Csv | Format::Tsv => {
                let dialect = Dialect::of(source)?;
                let mut text = above_footer(source, bytes_read)?;
                let skipped = io::copy(&mut (&mut text).take(dialect.skipped_bytes), &mut io::sink());
                skipped.map_err(|error| source.read_error(0, error))?;
                let rows = sifted(text, dialect, &source.table().options);
                (Cutter::Rows(RowCutter::new(dialect)), rows, dialect.first_line)
            }
        };
        Ok(Self { source, reader, cutter, line, rest: Vec::new(), failure: None, has_ended: false })
    }

    /// Reads the next lines into `chunk`. Returns `false` at the end.
    pub(in crate::ingest) fn next(&mut self, chunk: &mut Chunk) -> Result<bool, InputError> {
        chunk.bytes.clear();
        chunk.objects.clear();
        chunk.bytes.append(&mut self.rest);
        chunk.first_line = self.line;
        while !self.has_ended {
            let (seen, wanted) = (chunk.bytes.len(), self.chunk_bytes());
            self.fill(&mut chunk.bytes, wanted);
            if matches!(self.cutter, Cutter::Lines) {
                end_lines_at_returns(&mut chunk.bytes, seen.saturating_sub(1));
            }
            if let Some(end) = self.cut(&chunk.bytes[seen..], &mut chunk.objects) {
                // A last row without a line break stays with the rows above it, by which a footer is judged.
                if !self.has_read_whole_table(chunk.bytes.len() - seen, wanted) {
                    self.rest.extend_from_slice(&chunk.bytes[seen + end..]);
                    chunk.bytes.truncate(seen + end);
                }
                return Ok(self.hand_out(chunk));
            }
            if chunk.bytes.len() > MAX_LINE {
                self.fail(self.too_long());
            }
        }
        if let Some(failure) = self.failure.take() {
            return Err(failure);
        }
        let finished = match &mut self.cutter {
            Cutter::Lines => Ok(()),
            Cutter::Rows(rows) => rows.finish(),
            Cutter::Objects(cutter) => cutter.finish(&mut chunk.objects),
        };
        finished.map_err(|(line, fault)| self.error(line, fault))?;
        Ok(!chunk.bytes.is_empty() && self.hand_out(chunk))
    }

    /// Returns the number of bytes for the next read.
    fn chunk_bytes(&self) -> usize {
        let Cutter::Rows(rows) = &self.cutter else { return self.source.chunk_bytes() };
        self.source.chunk_bytes() * (rows.width() / USUAL_COLUMNS).max(1)
    }

    /// Whether a read of so many bytes has reached the end of a table whose last row is complete.
    fn has_read_whole_table(&self, bytes: usize, wanted: usize) -> bool {
        let Cutter::Rows(rows) = &self.cutter else { return false };
        bytes < wanted && self.failure.is_none() && rows.finish().is_ok()
    }

    fn hand_out(&mut self, chunk: &mut Chunk) -> bool {
        self.line = match &self.cutter {
            Cutter::Rows(rows) => rows.row_line(),
            _ => self.line + memchr::memchr_iter(b'\n', &chunk.bytes).count() as u64,
        };
        true
    }

    fn fill(&mut self, bytes: &mut Vec<u8>, wanted: usize) {
        match (&mut self.reader).take(wanted as u64).read_to_end(bytes) {
            Ok(0) => self.has_ended = true,
            Ok(_) => {}
            Err(error) => {
                let lines = self.line - 1 + memchr::memchr_iter(b'\n', bytes).count() as u64;
                self.fail(self.source.read_error(lines, error));
            }
        }
    }

    /// Returns the end of the last complete record in `bytes`, which follow the bytes of the previous call.
    fn cut(&mut self, bytes: &[u8], objects: &mut Vec<Object>) -> Option<usize> {
        let (end, fault) = match &mut self.cutter {
            Cutter::Lines => (memchr::memrchr(b'\n', bytes).map(|at| at + 1), None),
            Cutter::Rows(rows) => rows.scan(bytes),
            Cutter::Objects(cutter) => cutter.scan(bytes, objects),
        };
        if let Some((line, fault)) = fault {
            self.fail(self.error(line, fault));
        }
        end
    }

    /// Returns the error of a fault that the cutter has found.
    fn error(&self, line: u64, fault: Fault) -> InputError {
        let error = self.source.error(line, fault);
        match &self.cutter {
            Cutter::Rows(rows) if !rows.is_too_wide() && !self.source.table().is_keys => {
                error.advising(if_plain_quotes())
            }
            _ => error,
        }
    }

    /// Keeps the first error and stops reading.
    fn fail(&mut self, error: InputError) {
        self.failure.get_or_insert(error);
        self.has_ended = true;
    }

    fn too_long(&self) -> InputError {
        let advice = match &self.cutter {
            Cutter::Lines => ": write one record per line",
            Cutter::Rows(_) => ": look for a double quote that is never closed",
            Cutter::Objects(_) => ": look for a brace that is never closed",
        };
        InputError::TooLong { file: self.source.name().to_owned(), line: self.line, limit: MAX_LINE, advice }
    }
}

/// Turns each carriage return between two objects of JSON into a line feed. Elsewhere it is only whitespace.
fn end_lines_at_returns(bytes: &mut [u8], mut at: usize) {
    while let Some(found) = memchr::memchr(b'\r', &bytes[at..]) {
        at += found + 1;
        if bytes.get(at) == Some(&b'{') && bytes[..at].trim_ascii_end().ends_with(b"}") {
            bytes[at - 1] = b'\n';
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each chunk has work for each column, so chunks of a fixed size made wide tables slow.
    #[test]
    fn wider_rows_make_no_more_chunks() {
        let count_chunks = |columns: usize| {
            let text = format!("{}\n", vec!["1234567"; columns].join(",")).repeat(500);
            let source = Source::spooled("file", &mut text.as_bytes(), Some(Format::Csv)).unwrap();
            let (mut reader, mut chunk) = (ChunkReader::new(&source, &|_| {}).unwrap(), Chunk::default());
            let (mut chunks, mut read) = (0, Vec::new());
            while reader.next(&mut chunk).unwrap() {
                chunks += 1;
                read.extend_from_slice(&chunk.bytes);
            }
            assert!(read == text.as_bytes(), "the chunks have the whole file");
            chunks
        };
        let (narrow, wide) = (count_chunks(256), count_chunks(2560));
        assert!(wide <= narrow + 1, "{wide} chunks instead of {narrow}");
    }
}
