//! Learns the tables of all fields from a sample of rows.

use std::collections::VecDeque;
use std::iter::repeat_n;
use std::rc::Rc;

use hashbrown::HashMap;

use super::coder::Coder;
use super::draft::{Draft, Sample};
use super::sharing::{Divided, Pointers, Sharing};
use super::similar::{Texts, learn_tokens};
use super::tokens::{Pairs, Tokens};
use super::unpack::Elements;
use super::value::{Movable, Value};
use super::{MAX_FIELDS, MAX_LANES, MAX_ROW_WORDS, StaysPlain, header};
use crate::format::sections::shard::ShardRows;
use crate::wire::words_behind;
use crate::workers::give_way;

/// The sample ends with the row that reaches this many words. Rare fields of large records need so many.
const SAMPLE_WORDS: usize = 1 << 21;
/// The most pointers of a field, and the most values of a data word, that are looked at.
const SAMPLE_POINTERS: usize = 1 << 14;
const SAMPLE_NUMBERS: usize = 1 << 12;
/// About the most texts of a field that are cut to learn their numbers of tokens. Each stands for those after it.
const SAMPLE_LENGTHS: usize = 1 << 11;
/// The most pointers of the fields that are learnt together.
const BATCH_POINTERS: usize = 200_000;
/// Deeper values stay verbatim.
const MAX_DEPTH: u32 = 32;
const NARROWEST_LANE: u32 = 16;
/// The bits that one more lane must save, because it takes time to read.
const LANE_PENALTY: f64 = 2.0;

/// How the values of a field are written.
pub(super) struct FieldCoder<'a> {
    pub(super) header: Coder,
    /// The header of each shared subtree.
    pub(super) shared: HashMap<Movable<'a>, u64>,
    pub(super) tokens: Rc<Tokens>,
    /// In the order of their bits.
    pub(super) lanes: Vec<LaneCoder>,
    /// The number of words that the lanes cover.
    pub(super) data_words: usize,
    pub(super) children: std::ops::Range<usize>,
}

/// How a part of a data word is written.
pub(super) struct LaneCoder {
    pub(super) word: usize,
    pub(super) shift: u32,
    pub(super) mask: u64,
    pub(super) coder: Coder,
}

/// The coders of a shard, and the areas `fields` and `tables` that describe them.
pub(super) struct Model<'a> {
    pub(super) coders: Vec<FieldCoder<'a>>,
    pub(super) fields: Vec<u64>,
    pub(super) tables: Vec<u64>,
    plain: &'a [u64],
    /// The fields that have a number, but no coder yet.
    waiting: VecDeque<Pointers>,
    /// The number of fields that have a number.
    numbered: usize,
    data_words_left: usize,
    /// Canonical rows never use this up. Others can lead to the same words again and again.
    words_left: usize,
}

impl<'a> Model<'a> {
    /// Learns from the first rows of the section `plain`. They are in the order of a hash, and so a random sample.
    pub(super) fn learn(plain: &'a [u64], shard: &ShardRows) -> Result<Self, StaysPlain> {
        let (rows, width) = (shard.rows, shard.rows.width());
        let (data, pointers) = (usize::from(width.data_words), usize::from(width.pointer_words));
        let data_words_left = MAX_LANES / (64 / NARROWEST_LANE) as usize;
        if data > data_words_left || pointers >= MAX_FIELDS {
            return Err(StaysPlain::RowTooWide);
        }
        let (mut sample, mut words) = (Vec::with_capacity(SAMPLE_POINTERS.min(rows.len() as usize) + 1), 0);
        for slot in (0..rows.len()).filter(|slot| shard.populated.get(plain, *slot)) {
            let row = rows.row(plain, slot);
            let own = 1 + data + pointers + words_behind(row)? as usize;
            if own > MAX_ROW_WORDS {
                return Err(StaysPlain::RowTooLarge);
            }
            sample.push(Elements { start: row.start() as usize, count: 1, data, pointers });
            words += own;
            if words >= SAMPLE_WORDS || sample.len() == SAMPLE_POINTERS {
                break;
            }
        }
        let (coders, fields, tables, waiting) = Default::default();
        let mut model =
            Self { coders, fields, tables, plain, waiting, numbered: 1, data_words_left, words_left: words };
        let weight = (shard.populated.count(plain) as f64 / sample.len().max(1) as f64).max(1.0);
        // The record has all its lanes and children, even in a shard without rows.
        sample.push(Elements { start: 0, count: 0, data, pointers });
        model.add(
            &[],
            HashMap::new(),
            (Rc::new(Tokens::learn(&[], 0, &mut Pairs::default())), 0),
            &sample,
            weight,
            0,
        );
        let (mut sharing, shard_bytes) = (Sharing::default(), 8.0 * words as f64 * weight);
        while !model.waiting.is_empty() {
            let batch = model.next_batch();
            let divided = sharing.divide(plain, &batch, &mut model.tables)?;
            let texts = batch.iter().zip(&divided).map(|(pointers, divided)| {
                Ok(Texts::new(model.texts(&divided.others)?, pointers.weight, shard_bytes))
            });
            let tokens = learn_tokens(texts.collect::<Result<_, StaysPlain>>()?, &mut model.tables);
            for ((pointers, divided), tokens) in batch.into_iter().zip(divided).zip(tokens) {
                model.learn_field(&pointers, divided, tokens)?;
            }
        }
        Ok(model)
    }

    /// Takes the next fields of one depth, which can have subtrees and tokens in common.
    fn next_batch(&mut self) -> Vec<Pointers> {
        let (depth, mut pointers) = (self.waiting[0].depth, 0);
        let fitting = self.waiting.iter().take_while(|field| {
            pointers += field.places.len();
            field.depth == depth && pointers <= BATCH_POINTERS
        });
        let count = fitting.count();
        self.waiting.drain(..count).collect()
    }

    /// Returns the texts and data that the pointers at `places` lead to.
    fn texts(&mut self, places: &[u32]) -> Result<Vec<&'a [u8]>, StaysPlain> {
        let mut texts = Vec::with_capacity(places.len());
        for at in places {
            if let Value::Bytes(_, bytes) = Value::at(self.plain, *at as usize)? {
                self.spend(bytes.len() / 8)?;
                texts.push(bytes);
            }
        }
        Ok(texts)
    }

    fn learn_field(
        &mut self,
        pointers: &Pointers,
        Divided { shared, mut headers, others }: Divided<'a>,
        tokens: (Rc<Tokens>, usize),
    ) -> Result<(), StaysPlain> {
        let (mut objects, mut numbers) = (Vec::new(), Vec::new());
        let (step, mut texts) = (others.len() / SAMPLE_LENGTHS + 1, 0_usize);
        headers.reserve_exact(pointers.nulls + others.len() + step);
        headers.resize(headers.len() + pointers.nulls, header::NULL);
        for at in others {
            give_way();
            match Value::at(self.plain, at as usize)? {
                Value::Null => headers.push(header::NULL),
                Value::Bytes(kind, text) => {
                    if texts.is_multiple_of(step)
                        && let Some(cut) = tokens.0.cut(text, &mut numbers)
                    {
                        headers.extend(repeat_n(header::of(kind, cut.len(), 0), step));
                    }
                    texts += 1;
                }
                Value::Object(header, elements) => {
                    self.spend(elements.words())?;
                    headers.push(header);
                    objects.push(elements);
                }
            }
        }
        self.add(&headers, shared, tokens, &objects, pointers.weight, pointers.depth);
        Ok(())
    }

    fn spend(&mut self, words: usize) -> Result<(), StaysPlain> {
        self.words_left = self.words_left.checked_sub(words).ok_or(StaysPlain::Irregular)?;
        Ok(())
    }

    /// Adds the next field, and samples its children.
    fn add(
        &mut self,
        headers: &[u64],
        shared: HashMap<Movable<'a>, u64>,
        (tokens, first_token): (Rc<Tokens>, usize),
        objects: &[Elements],
        weight: f64,
        depth: u32,
    ) {
        let first_child = self.numbered;
        let widest = |width: fn(&Elements) -> usize| objects.iter().map(width).max().unwrap_or(0);
        let data = widest(|own| own.data).min(self.data_words_left);
        let children =
            if depth < MAX_DEPTH { widest(|own| own.pointers).min(MAX_FIELDS - first_child) } else { 0 };
        self.data_words_left -= data;
        self.numbered += children;

        let counts = self.fields.len();
        self.fields.extend([(children as u64) << 32, first_token as u64 | u64::from(tokens.bits()) << 32]);
        let header = Draft::new(Sample { words: headers, weight }, 64, &self.tables);
        let header = header.place(&mut self.fields, &mut self.tables);
        let mut lanes = Vec::new();
        for word in 0..data {
            let (places, share) = column(objects, SAMPLE_NUMBERS, |own| (word < own.data).then_some(word));
            let words: Vec<u64> = places.iter().map(|at| self.plain[*at as usize]).collect();
            let (_, drafts) = self.lanes(Sample { words: &words, weight: weight / share }, 0, 64);
            self.fields[counts] += drafts.len() as u64;
            let place = |(shift, width, draft): (u32, u32, Draft)| {
                self.fields.push(64 * word as u64 + u64::from(shift));
                let coder = draft.place(&mut self.fields, &mut self.tables);
                LaneCoder { word, shift, mask: lane_of(u64::MAX, 0, width), coder }
            };
            lanes.extend(drafts.into_iter().map(place));
        }
        for index in 0..children {
            let (mut places, share) =
                column(objects, SAMPLE_POINTERS, |own| (index < own.pointers).then_some(own.data + index));
            let all = places.len();
            places.retain(|at| self.plain[*at as usize] != 0);
            places.shrink_to_fit();
            self.waiting.push_back(Pointers {
                nulls: all - places.len(),
                places,
                weight: weight / share,
                depth: depth + 1,
            });
        }
        self.coders.push(FieldCoder {
            header,
            shared,
            tokens,
            lanes,
            data_words: data,
            children: first_child..first_child + children,
        });
    }

    /// Chooses the lanes for `width` bits of a data word. Returns their estimated bits too.
    fn lanes(&self, sample: Sample<'_>, shift: u32, width: u32) -> (f64, Vec<(u32, u32, Draft)>) {
        let words: Vec<u64> = sample.words.iter().map(|word| lane_of(*word, shift, width)).collect();
        let whole = Draft::new(Sample { words: &words, ..sample }, width, &self.tables);
        if width > NARROWEST_LANE && whole.bits > 2.0 + LANE_PENALTY {
            let half = width / 2;
            let (lower, upper) = (self.lanes(sample, shift, half), self.lanes(sample, shift + half, half));
            let bits = lower.0 + upper.0 + LANE_PENALTY;
            if bits < whole.bits {
                return (bits, lower.1.into_iter().chain(upper.1).collect());
            }
        }
        (whole.bits, vec![(shift, width, whole)])
    }
}

/// Returns the `width` bits of `word` from bit `shift` on.
fn lane_of(word: u64, shift: u32, width: u32) -> u64 {
    word >> shift & u64::MAX >> (64 - width)
}

/// Returns up to `most` places of the word that `offset` finds in each element, and their share of all such places.
fn column(objects: &[Elements], most: usize, offset: impl Fn(&Elements) -> Option<usize>) -> (Vec<u32>, f64) {
    let found = || objects.iter().filter_map(|own| Some((own, offset(own)?)));
    let places = found().flat_map(|(own, offset)| own.starts().map(move |start| (start + offset) as u32));
    let all: usize = found().map(|(own, _)| own.count).sum();
    let mut chosen = Vec::with_capacity(all.min(most));
    chosen.extend(places.take(most));
    (chosen, most as f64 / all.max(most) as f64)
}
