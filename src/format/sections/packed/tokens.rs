//! Learns the tokens of a field's texts, and cuts texts into them.
//!
//! The method is that of FSST (Boncz, Neumann and Leis, 2020): each round cuts a sample with the tokens so far, and keeps
//! those tokens and pairs of neighbours that cover the most bytes.

use std::cmp::Reverse;

use hashbrown::HashMap;

use super::MAX_TOKEN_BITS;
use super::bits::{low, width_of};
use crate::segment::prefetch;
use crate::workers::give_way;

const LONGEST: usize = 7;
/// The bytes that each round reads for each token. The first rounds only grow the frequent tokens, so they need few.
const ROUND_BYTES_A_TOKEN: [usize; 8] = [8, 8, 8, 8, 8, 8, 48, 48];
/// A token counts as this much longer than a new pair, because pairs overlap and not all of them will be used.
const PROVEN_BYTES: u64 = 4;
/// The bytes of text on which tables of different sizes are compared.
const COMPARED_BYTES: usize = 16 << 10;
/// Longer texts are sampled in pieces.
const PIECE_BYTES: usize = 256;
/// The sampled texts lie far apart, so each is prefetched this many texts before it is cut.
const TEXTS_AHEAD: usize = 8;
/// The places of the filter, which is then wrong about one in 40 searches. The hash table has half as many.
const PLACES_A_TOKEN: usize = 8;
const HASH_BITS: u32 = u16::BITS;
const MULTIPLIER: u64 = 0x9E37_79B9_7F4A_7C15;
/// Stands for a number in an unused place of the hash table.
const FREE: u16 = u16::MAX;

/// The tokens of a field, or of several similar ones.
pub(super) struct Tokens {
    /// Up to 7 bytes each, and their number in the highest byte.
    pub(super) words: Vec<u64>,
    /// A hash table with linear probing, of indexes in `words`. Unlike a `HashMap`, it fits into the fastest cache.
    numbers: Vec<u16>,
    /// A filter for the tokens of several bytes: each sets the bit of its length at its [place](Tokens::place).
    lengths: Vec<u8>,
    /// The bits of a hash that a place lacks.
    unused_bits: u32,
}

/// The pairs of neighbouring tokens in one round. All rounds and fields reuse their memory.
#[derive(Default)]
pub(super) struct Pairs {
    all: Vec<u64>,
    counts: HashMap<u64, u32>,
}

impl Tokens {
    /// Learns from `texts`, which justify `affordable` tokens.
    pub(super) fn learn(texts: &[&[u8]], affordable: usize, pairs: &mut Pairs) -> Self {
        let total: usize = texts.iter().map(|text| text.len()).sum();
        let affordable = 1 << affordable.max(1).ilog2().min(MAX_TOKEN_BITS);
        // A text with a byte that is no token stays verbatim. A large table has room for all bytes.
        let is_large = affordable >= 2048;
        let mut is_seen = [is_large; 256];
        if !is_large {
            texts.iter().copied().flatten().for_each(|byte| is_seen[usize::from(*byte)] = true);
        }
        let singles: Vec<u64> =
            (0..256).filter(|byte| is_seen[*byte as usize]).map(|byte| token(byte, 1)).collect();
        let room = singles.len().next_power_of_two().max(affordable);
        let mut tokens = Self::new(singles.clone());
        for (round, bytes) in ROUND_BYTES_A_TOKEN.map(|bytes| bytes * room).into_iter().enumerate() {
            let pieces: Vec<_> = sample(texts, total / bytes + 1, round).collect();
            let best = tokens.best(&pieces, 4 * bytes, room - singles.len(), pairs);
            tokens = Self::new(singles.iter().copied().chain(best).collect());
        }
        // Narrower numbers can save more than the rarer tokens do. Random bytes are shortest as single bytes.
        let pieces: Vec<_> = sample(texts, total / COMPARED_BYTES + 1, 0).collect();
        let mut numbers = Vec::new();
        let bits = |tokens: &Self| {
            let counts = pieces.iter().map(|piece| tokens.cut(piece, &mut numbers).map_or(0, <[u16]>::len));
            counts.sum::<usize>() * tokens.bits() as usize
        };
        let half = Self::new(tokens.words[..singles.len().max((1 << tokens.bits()) / 2)].to_vec());
        [Self::new(singles), half, tokens].into_iter().min_by_key(bits).expect("there are three")
    }

    fn new(words: Vec<u64>) -> Self {
        let places = (PLACES_A_TOKEN * words.len()).next_power_of_two();
        let (numbers, lengths) = (vec![FREE; places.div_ceil(2)], vec![0; places]);
        let mut tokens = Self { words, numbers, lengths, unused_bits: HASH_BITS - places.ilog2() };
        // The frequent tokens come first, so they need no second probe.
        for number in 0..tokens.words.len() {
            let word = tokens.words[number];
            let mut at = tokens.home(word);
            while tokens.numbers[at] != FREE {
                at = (at + 1) % tokens.numbers.len();
            }
            tokens.numbers[at] = number as u16;
            if let length @ 2.. = (word >> 56) as usize {
                let place = tokens.place(word, length);
                tokens.lengths[place] |= 1 << length;
            }
        }
        tokens
    }

    /// Returns up to `count` candidates for the next round, the best first. Stops after about `most_bytes` bytes.
    fn best(
        &self,
        texts: &[&[u8]],
        most_bytes: usize,
        count: usize,
        Pairs { all: pairs, counts }: &mut Pairs,
    ) -> Vec<u64> {
        let (mut uses, mut read) = (vec![0_u32; self.words.len()], 0);
        for (index, text) in texts.iter().enumerate() {
            give_way();
            if let Some([first, .., last]) = texts.get(index + TEXTS_AHEAD) {
                prefetch(first);
                prefetch(last);
            }
            let mut before = (0, 0);
            self.for_each_token(text, |number, bytes, length| {
                uses[usize::from(number)] += 1;
                if (1..LONGEST).contains(&before.1) {
                    pairs.push(token(before.0, LONGEST.min(before.1 + length)));
                }
                before = (bytes, length);
            });
            read += text.len();
            if read > most_bytes {
                break;
            }
        }
        pairs.drain(..).for_each(|pair| *counts.entry(pair).or_default() += 1);
        // No pair is a token, since that would have been the longest one.
        let gain = |word: u64, count: u32, bonus| (Reverse(u64::from(count) * ((word >> 56) + bonus)), word);
        let proven = self.words.iter().zip(uses).filter(|(word, uses)| **word >> 56 > 1 && *uses > 0);
        let repeated = counts.drain().filter(|(_, count)| *count > 1);
        let mut gains = Vec::with_capacity(self.words.len() + count);
        gains.extend(proven.map(|(word, uses)| gain(*word, uses, PROVEN_BYTES)));
        gains.extend(repeated.map(|(word, count)| gain(word, count, 0)));
        if count < gains.len() {
            gains.select_nth_unstable(count);
            gains.truncate(count);
        }
        gains.sort_unstable();
        gains.into_iter().map(|(_, word)| word).collect()
    }

    /// Returns the width of the number of a token, which is 0 only if there are none.
    pub(super) fn bits(&self) -> u32 {
        self.words.len().checked_sub(1).map_or(0, |last| width_of(last as u64).max(1))
    }

    /// Returns the numbers of the tokens of `text`, in the buffer `numbers`. Returns `None` if a byte is no token.
    #[inline]
    pub(super) fn cut<'n>(&self, text: &[u8], numbers: &'n mut Vec<u16>) -> Option<&'n [u16]> {
        numbers.clear();
        self.for_each_token(text, |number, _, _| numbers.push(number)).then_some(numbers)
    }

    /// Cuts `text` into its longest tokens. Returns false at the first byte that is no token.
    ///
    /// `each` gets the number of a token, up to 8 bytes from its start on, and its length.
    #[inline(always)]
    fn for_each_token(&self, text: &[u8], mut each: impl FnMut(u16, u64, usize)) -> bool {
        let short;
        let padded = match text.len() {
            8.. => text,
            _ => {
                short = text.iter().rev().fold(0, |word, byte| word << 8 | u64::from(*byte)).to_le_bytes();
                &short
            }
        };
        let mut at = 0;
        while at < text.len() {
            let from = at.min(padded.len() - 8);
            let word = padded[from..].first_chunk().expect("8 bytes are left");
            let bytes = u64::from_le_bytes(*word) >> (8 * (at - from));
            let Some((number, length)) = self.longest(bytes, text.len() - at) else { return false };
            each(number, bytes, length);
            at += length;
        }
        true
    }

    /// Returns the number and the length of the longest token that the first `most` of `bytes` begin with.
    ///
    /// The filter is asked about all lengths at once, so that the first search nearly always succeeds.
    #[inline(always)]
    fn longest(&self, bytes: u64, most: usize) -> Option<(u16, usize)> {
        let mut lengths = 1 << 1;
        for length in [2, 3, 4, 5, 6, LONGEST] {
            lengths |= self.lengths[self.place(bytes, length)] & 1 << length;
        }
        let mut lengths = low(lengths.into(), most.min(LONGEST) as u32 + 1);
        loop {
            let length = lengths.checked_ilog2()? as usize;
            if let Some(number) = self.number_of(token(bytes, length)) {
                return Some((number, length));
            }
            lengths ^= 1 << length;
        }
    }

    #[inline(always)]
    fn number_of(&self, token: u64) -> Option<u16> {
        let mut at = self.home(token);
        while *self.words.get(usize::from(self.numbers[at]))? != token {
            at = (at + 1) & (self.numbers.len() - 1);
        }
        Some(self.numbers[at])
    }

    /// Returns the index in `numbers` where the search for a token begins.
    #[inline(always)]
    fn home(&self, token: u64) -> usize {
        (token.wrapping_mul(MULTIPLIER) >> (u64::BITS - HASH_BITS + 1)) as usize >> self.unused_bits
    }

    /// Returns the index in `lengths` for the first `length` of `bytes`, which are at least two.
    ///
    /// The lower bits of a product do not depend on the higher ones of its factors, so one serves all lengths.
    #[inline(always)]
    fn place(&self, bytes: u64, length: usize) -> usize {
        let hash = (bytes.wrapping_mul(MULTIPLIER) >> (8 * length as u32 - HASH_BITS)) as u16;
        usize::from(hash) >> self.unused_bits
    }
}

/// Returns one of every `step` pieces of `texts`.
///
/// The pieces are counted within each text. One count across texts of equal length could meet only their short ends.
fn sample<'t>(texts: &'t [&[u8]], step: usize, round: usize) -> impl Iterator<Item = &'t [u8]> {
    let firsts = (0..step).rev().cycle().skip(step - 1 - round % step);
    let texts = texts.iter().filter(|text| !text.is_empty()).zip(firsts);
    let sampled = texts.filter_map(|(text, first)| text.get(first.saturating_mul(PIECE_BYTES)..));
    sampled.flat_map(move |text| text.chunks(PIECE_BYTES).step_by(step))
}

/// Returns the token of the first `length` of `bytes`.
#[inline(always)]
fn token(bytes: u64, length: usize) -> u64 {
    low(bytes, 8 * length as u32) | (length as u64) << 56
}
