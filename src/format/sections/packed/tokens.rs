//! Learns the tokens of a field's texts, and cuts texts into them.
//!
//! The method is that of FSST (Boncz, Neumann and Leis, 2020): each round cuts a sample with the tokens so far, and keeps
//! those tokens and pairs of neighbours that cover the most bytes.

use std::cmp::Reverse;

use hashbrown::HashMap;

use super::MAX_TOKEN_BITS;
use super::bits::{low, width_of};

const LONGEST: usize = 7;
/// The bytes that each round reads for each token. The first rounds only grow the frequent tokens, so they need few.
const ROUND_BYTES_A_TOKEN: [usize; 8] = [8, 8, 8, 8, 8, 8, 48, 48];
/// A token counts as this much longer than a new pair, because pairs overlap and not all of them will be used.
const PROVEN_BYTES: u64 = 4;
/// The bytes of text on which tables of different sizes are compared.
const COMPARED_BYTES: usize = 16 << 10;
/// Longer texts are sampled in pieces.
const PIECE_BYTES: usize = 256;
/// Stands for the number of a byte that is no token.
const MISSING: u16 = u16::MAX;

/// The tokens of a field, or of several similar ones.
pub(super) struct Tokens {
    /// Up to 7 bytes each, and their number in the highest byte.
    pub(super) words: Vec<u64>,
    /// The number of each token of one byte.
    singles: [u16; 256],
    /// The number of each longer token.
    numbers: HashMap<u64, u16>,
    /// By a hash of two bytes: a bit for each length of the tokens that may begin with them.
    lengths: Vec<u8>,
}

impl Tokens {
    /// Learns from `texts`, which justify `affordable` tokens.
    pub(super) fn learn(texts: &[&[u8]], affordable: usize) -> Self {
        let total: usize = texts.iter().map(|text| text.len()).sum();
        let affordable = 1 << affordable.max(1).ilog2().min(MAX_TOKEN_BITS);
        // A text with a byte that is no token stays verbatim. A large table has room for all bytes.
        let mut is_seen = [affordable >= 2048; 256];
        texts.iter().copied().flatten().for_each(|byte| is_seen[usize::from(*byte)] = true);
        let singles: Vec<u64> =
            (0..256).filter(|byte| is_seen[*byte as usize]).map(|byte| token(byte, 1)).collect();
        let room = singles.len().next_power_of_two().max(affordable);
        let mut tokens = Self::new(singles.clone());
        for (round, bytes) in ROUND_BYTES_A_TOKEN.map(|bytes| bytes * room).into_iter().enumerate() {
            let step = total / bytes + 1;
            let gains = tokens.gains(sample(texts, step, round), 4 * bytes);
            let best = gains.into_iter().take(room - singles.len());
            tokens = Self::new(singles.iter().copied().chain(best).collect());
        }
        // Narrower numbers can save more than the rarer tokens do. Random bytes are shortest as single bytes.
        let pieces = sample(texts, total / COMPARED_BYTES + 1, 0);
        let mut numbers = Vec::new();
        let bits = |tokens: &Self| {
            let counts = pieces.clone().map(|piece| tokens.cut(piece, &mut numbers).map_or(0, <[u16]>::len));
            counts.sum::<usize>() * tokens.bits() as usize
        };
        let half = Self::new(tokens.words[..singles.len().max((1 << tokens.bits()) / 2)].to_vec());
        [Self::new(singles), half, tokens].into_iter().min_by_key(bits).expect("there are three")
    }

    fn new(words: Vec<u64>) -> Self {
        let lengths = vec![0; (4 * words.len()).next_power_of_two()];
        let mut tokens =
            Self { words: Vec::new(), singles: [MISSING; 256], numbers: HashMap::new(), lengths };
        for (number, word) in (0..).zip(&words) {
            if word >> 56 == 1 {
                tokens.singles[usize::from(*word as u8)] = number;
            } else {
                tokens.numbers.insert(*word, number);
                let place = tokens.place(*word);
                tokens.lengths[place] |= 1 << (word >> 56);
            }
        }
        Self { words, ..tokens }
    }

    /// Returns the candidates for the next round, the best first. Stops after about `most_bytes` bytes.
    fn gains<'t>(&self, texts: impl Iterator<Item = &'t [u8]>, most_bytes: usize) -> Vec<u64> {
        let (mut counts, mut read) = (HashMap::<u64, u32>::new(), 0);
        for text in texts {
            let (mut at, mut before) = (0, 0);
            while at < text.len() {
                let (_, length) = self.longest(&text[at..]);
                if length > 1 {
                    *counts.entry(token(window(&text[at..]), length)).or_default() += 1;
                }
                if (1..LONGEST).contains(&before) {
                    let pair = token(window(&text[at - before..]), LONGEST.min(before + length));
                    *counts.entry(pair).or_default() += 1;
                }
                (at, before) = (at + length, length);
            }
            read += text.len();
            if read > most_bytes {
                break;
            }
        }
        let gains = counts.into_iter().filter_map(|(word, count)| {
            let is_token = self.numbers.contains_key(&word);
            let bytes = (word >> 56) + if is_token { PROVEN_BYTES } else { 0 };
            (is_token || count > 1).then_some((Reverse(u64::from(count) * bytes), word))
        });
        let mut gains: Vec<_> = gains.collect();
        gains.sort_unstable();
        gains.into_iter().map(|(_, word)| word).collect()
    }

    /// Returns the width of the number of a token, which is 0 only if there are none.
    pub(super) fn bits(&self) -> u32 {
        self.words.len().checked_sub(1).map_or(0, |last| width_of(last as u64).max(1))
    }

    /// Returns the numbers of the tokens of `text`, in the buffer `numbers`. Returns `None` if a byte is no token.
    #[inline]
    pub(super) fn cut<'n>(&self, mut text: &[u8], numbers: &'n mut Vec<u16>) -> Option<&'n [u16]> {
        numbers.clear();
        while !text.is_empty() {
            let (number, length) = self.longest(text);
            if number == MISSING {
                return None;
            }
            numbers.push(number);
            text = &text[length..];
        }
        Some(numbers)
    }

    /// Returns the number and the length of the longest token that `text` begins with.
    #[inline(always)]
    fn longest(&self, text: &[u8]) -> (u16, usize) {
        let bytes = window(text);
        let mut lengths = low(self.lengths[self.place(bytes)].into(), text.len().min(LONGEST) as u32 + 1);
        while let Some(length) = lengths.checked_ilog2() {
            if let Some(number) = self.numbers.get(&token(bytes, length as usize)) {
                return (*number, length as usize);
            }
            lengths ^= 1 << length;
        }
        (self.singles[usize::from(bytes as u8)], 1)
    }

    /// Returns the index in `lengths` for the first two of `bytes`.
    #[inline(always)]
    fn place(&self, bytes: u64) -> usize {
        (low(bytes, 16).wrapping_mul(0x9E37_79B9_7F4A_7C15) >> 40) as usize & (self.lengths.len() - 1)
    }
}

/// Returns one of every `step` pieces of `texts`.
///
/// The pieces are counted within each text. One count across texts of equal length could meet only their short ends.
fn sample<'t>(texts: &'t [&[u8]], step: usize, round: usize) -> impl Iterator<Item = &'t [u8]> + Clone {
    texts.iter().filter(|text| !text.is_empty()).enumerate().flat_map(move |(number, text)| {
        text.chunks(PIECE_BYTES).skip((round + step - number % step) % step).step_by(step)
    })
}

/// Returns the token of the first `length` of `bytes`.
#[inline(always)]
fn token(bytes: u64, length: usize) -> u64 {
    low(bytes, 8 * length as u32) | (length as u64) << 56
}

/// Returns the first 8 bytes of `text`, padded with zeros.
#[inline(always)]
fn window(text: &[u8]) -> u64 {
    match text.first_chunk() {
        Some(bytes) => u64::from_le_bytes(*bytes),
        None => text.iter().rev().fold(0, |word, byte| word << 8 | u64::from(*byte)),
    }
}
