//! Finds fields with similar texts, and gives them one table of tokens.
//!
//! A rare field has too few texts to pay for a large table, or to learn one from.

use std::cmp::Reverse;
use std::rc::Rc;

use xxhash_rust::xxh3::xxh3_64;

use super::MAX_TOKEN_BITS;
use super::tokens::{Pairs, Tokens};

/// The bytes of text in the shard that justify the 8 bytes of a token.
const TEXT_BYTES_A_TOKEN: f64 = 80.0;
/// The fewest sampled bytes that a token is learnt from.
const SAMPLE_BYTES_A_TOKEN: f64 = 16.0;
/// About the most tokens of a shard, which bounds memory and time.
const MAX_TOKENS: f64 = 131_072.0;
/// The least cosine between the profiles of similar fields.
const SIMILAR: f32 = 0.6;
/// A field is compared with this many of the largest groups.
const COMPARED_GROUPS: usize = 64;
const PROFILE_BITS: u32 = 10;
const PROFILE_TRIGRAMS: usize = 1 << 13;

/// The sampled texts of a field, or of a group of fields.
pub(super) struct Texts<'a> {
    sample: Vec<&'a [u8]>,
    /// The number of tokens that they justify.
    affordable: f64,
}

impl<'a> Texts<'a> {
    /// Each text stands for `weight` texts of a shard whose rows unpack to `shard_bytes` bytes.
    pub(super) fn new(sample: Vec<&'a [u8]>, weight: f64, shard_bytes: f64) -> Self {
        let bytes = sample.iter().map(|text| text.len()).sum::<usize>() as f64;
        let bytes_a_token = TEXT_BYTES_A_TOKEN.max(shard_bytes / MAX_TOKENS) / weight;
        Self { sample, affordable: bytes / bytes_a_token.max(SAMPLE_BYTES_A_TOKEN) }
    }

    /// Returns the counts of the trigrams as a hashed vector of length 1. Random signs let collisions cancel out.
    fn profile(&self) -> Vec<f32> {
        let mut profile = vec![0.0; 1 << PROFILE_BITS];
        for own in self.sample.iter().flat_map(|text| text.windows(3)).take(PROFILE_TRIGRAMS) {
            let hash = xxh3_64(own);
            profile[(hash >> (64 - PROFILE_BITS)) as usize] += if hash & 1 == 0 { 1.0 } else { -1.0 };
        }
        let length = dot_product(&profile, &profile).sqrt().max(1.0);
        profile.into_iter().map(|count| count / length).collect()
    }
}

fn dot_product(one: &[f32], other: &[f32]) -> f32 {
    one.iter().zip(other).map(|(one, other)| one * other).sum()
}

/// Learns the tokens of `fields`, and appends them to `tables`. Returns those of each field, with their index there.
pub(super) fn learn_tokens(fields: Vec<Texts<'_>>, tables: &mut Vec<u64>) -> Vec<(Rc<Tokens>, usize)> {
    let mut fields: Vec<_> = fields.into_iter().enumerate().collect();
    fields.sort_by_key(|(_, texts)| Reverse(texts.affordable as usize));
    let (mut groups, mut profiles) = (Vec::<Texts<'_>>::new(), Vec::<(usize, Vec<f32>)>::new());
    let mut chosen = vec![0; fields.len()];
    for (field, texts) in fields {
        chosen[field] = groups.len();
        // A field that fills the largest table gains nothing from others.
        if !texts.sample.is_empty() && texts.affordable < f64::from(1 << MAX_TOKEN_BITS) {
            let profile = texts.profile();
            let cosines = profiles.iter().map(|(group, other)| (*group, dot_product(&profile, other)));
            let nearest = cosines.max_by(|one, other| one.1.total_cmp(&other.1));
            if let Some((group, _)) = nearest.filter(|(_, cosine)| *cosine >= SIMILAR) {
                chosen[field] = group;
                groups[group].sample.extend(texts.sample);
                groups[group].affordable += texts.affordable;
                continue;
            }
            if profiles.len() < COMPARED_GROUPS {
                profiles.push((groups.len(), profile));
            }
        }
        groups.push(texts);
    }
    let mut pairs = Pairs::default();
    let learn = |group: Texts<'_>| {
        let (tokens, first) =
            (Tokens::learn(&group.sample, group.affordable as usize, &mut pairs), tables.len());
        if tokens.bits() > 0 {
            tables.extend(&tokens.words);
            tables.resize(first + (1 << tokens.bits()), 0);
        }
        (Rc::new(tokens), first)
    };
    let learnt: Vec<_> = groups.into_iter().map(learn).collect();
    chosen.into_iter().map(|group| learnt[group].clone()).collect()
}
