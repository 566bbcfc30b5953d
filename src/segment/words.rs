//! A growing list of words.

use std::ops::{Deref, DerefMut};

use super::WordBuffer;

/// A growing list of words in a [`WordBuffer`], for large temporary data.
#[derive(Debug)]
pub struct Words {
    /// Contains zeros from `length` on.
    buffer: WordBuffer,
    length: usize,
}

impl Words {
    /// Creates an empty list with room for `words` words.
    #[must_use]
    pub fn with_capacity(words: usize) -> Self {
        Self { buffer: WordBuffer::allocated(words), length: 0 }
    }

    /// Appends a word.
    #[inline]
    pub fn push(&mut self, word: u64) {
        self.extend_from_slice(&[word]);
    }

    /// Appends `words`.
    #[inline(always)]
    pub fn extend_from_slice(&mut self, words: &[u64]) {
        let begin = self.length;
        self.extend_zeros(words.len());
        self.buffer[begin..self.length].copy_from_slice(words);
    }

    /// Appends `count` zeros.
    #[inline]
    pub fn extend_zeros(&mut self, count: usize) {
        let length = self.length + count;
        if length > self.buffer.len() {
            self.grow(length);
        }
        self.length = length;
    }

    /// Returns the words followed by `count` zeros. The caller must [append](Words::extend_zeros) all of those that it changes.
    pub(crate) fn with_zeros(&mut self, count: usize) -> &mut [u64] {
        let length = self.length + count;
        if length > self.buffer.len() {
            self.grow(length);
        }
        &mut self.buffer[..length]
    }

    /// Removes all words, and keeps their memory.
    pub fn clear(&mut self) {
        self.fill(0);
        self.length = 0;
    }

    /// Removes all words, and makes room for `words` words.
    pub(crate) fn reset(&mut self, words: usize) {
        if words <= self.buffer.len() { self.clear() } else { *self = Self::with_capacity(words) }
    }

    #[cold]
    fn grow(&mut self, needed: usize) {
        let mut buffer = WordBuffer::allocated(needed.max(2 * self.buffer.len()));
        buffer[..self.length].copy_from_slice(self);
        self.buffer = buffer;
    }
}

impl Default for Words {
    fn default() -> Self {
        Self::with_capacity(0)
    }
}

impl Deref for Words {
    type Target = [u64];

    #[inline]
    fn deref(&self) -> &[u64] {
        &self.buffer[..self.length]
    }
}

impl DerefMut for Words {
    #[inline]
    fn deref_mut(&mut self) -> &mut [u64] {
        &mut self.buffer[..self.length]
    }
}

impl Extend<u64> for Words {
    fn extend<I: IntoIterator<Item = u64>>(&mut self, words: I) {
        words.into_iter().for_each(|word| self.push(word));
    }
}

impl FromIterator<u64> for Words {
    fn from_iter<I: IntoIterator<Item = u64>>(words: I) -> Self {
        let words = words.into_iter();
        let mut all = Self::with_capacity(words.size_hint().0);
        all.extend(words);
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::segment::word_buffer::MAPPED_BYTES;

    #[test]
    fn words_are_kept_when_the_list_grows() {
        let mut words = Words::with_capacity(0);
        let mut expected = Vec::new();
        for round in 1..2_000 {
            words.push(round);
            words.extend_from_slice(&[round, 7]);
            words.extend_zeros(round as usize % 40);
            expected.extend([round, round, 7]);
            expected.resize(expected.len() + round as usize % 40, 0);
        }
        assert!(expected.len() * 8 > 2 * MAPPED_BYTES, "the list grows into mapped memory");
        assert_eq!(*words, *expected);
        words[3] = 99;
        assert_eq!(words[3], 99);
        assert_eq!(*(0..1000).collect::<Words>(), *(0..1000).collect::<Vec<u64>>());
    }
}
