//! Encoded records that wait for their sink.

use std::io::{self, Read, Write};

/// Some records of a chunk, in order.
#[derive(Default)]
pub(super) struct Batch {
    /// The line of each record, its number of words, and these.
    words: Vec<u64>,
}

impl Batch {
    pub(super) fn keep(&mut self, line: u64, record: &[u64]) {
        self.words.extend([line, record.len() as u64]);
        self.words.extend_from_slice(record);
    }

    /// Iterates over the records with their lines.
    pub(super) fn records(&self) -> impl Iterator<Item = (u64, &[u64])> {
        let mut rest = &self.words[..];
        std::iter::from_fn(move || {
            let [line, length] = *rest.split_off(..2)?.first_chunk()?;
            Some((line, rest.split_off(..length as usize)?))
        })
    }

    /// Returns the number of words that were written.
    pub(super) fn write_to(&self, out: &mut impl Write) -> io::Result<usize> {
        out.write_all(bytemuck::cast_slice(&self.words)).map(|()| self.words.len())
    }

    /// Replaces the records by those that [`Batch::write_to`] has written.
    pub(super) fn read_from(&mut self, input: &mut impl Read, words: usize) -> io::Result<()> {
        self.words.resize(words, 0);
        input.read_exact(bytemuck::cast_slice_mut(&mut self.words))
    }
}
