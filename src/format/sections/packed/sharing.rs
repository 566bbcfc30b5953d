//! Chooses the subtrees that are stored once, in the tables.
//!
//! Nested records often have the same values at many paths, so all fields that use a subtree pay for it together.

use std::cmp::Reverse;

use hashbrown::HashMap;

use super::bits::width_of;
use super::draft::expected_uses;
use super::value::{Movable, Value, empty_elements, movable};
use super::{StaysPlain, header};
use crate::workers::give_way;

const MAX_SUBTREE_WORDS: usize = 1 << 14;
/// The most words of all shared subtrees, and the most pairs of a field and a subtree. Both bound the memory.
const MAX_WORDS: usize = 1 << 18;
const MAX_PAIRS: usize = 100_000;
/// A value that occurs once in a field is shared with other fields only if it is long, and if half of the field is in the
/// sample. Otherwise the saving is not worth the search.
const MIN_SINGLE_WORDS: usize = 6;
const MAX_SINGLE_WEIGHT: f64 = 2.0;
/// A field that begins with so many distinct values has too few repeated ones to search for them.
const DISTINCT_VALUES: usize = 2048;

/// The sampled pointers that lead to a field.
pub(super) struct Pointers {
    /// The places of those that are not null.
    pub(super) places: Vec<u32>,
    pub(super) nulls: usize,
    /// The number of pointers in the shard that each of them stands for.
    pub(super) weight: f64,
    pub(super) depth: u32,
}

/// The sample of a field, divided into shared and other values.
#[derive(Default)]
pub(super) struct Divided<'a> {
    /// The header of each shared subtree.
    pub(super) shared: HashMap<Movable<'a>, u64>,
    /// The header of each pointer to one of them.
    pub(super) headers: Vec<u64>,
    /// The places of the pointers that tokens, lanes and children are learnt from.
    pub(super) others: Vec<u32>,
}

/// A distinct value of a field.
struct Distinct {
    /// The place of its first pointer.
    at: u32,
    count: u32,
    /// The estimated bits that the field saves in the shard if the value is shared.
    saved_bits: f32,
}

/// The shared subtrees of a shard.
#[derive(Default)]
pub(super) struct Sharing<'a> {
    headers: HashMap<Movable<'a>, u64>,
    words: usize,
    pairs: usize,
}

impl<'a> Sharing<'a> {
    /// Adds the subtrees of `fields` that are worth sharing to `tables`.
    pub(super) fn divide(
        &mut self,
        plain: &'a [u64],
        fields: &[Pointers],
        tables: &mut Vec<u64>,
    ) -> Result<Vec<Divided<'a>>, StaysPlain> {
        let counted = fields.iter().map(|field| count(plain, field)).collect::<Result<Vec<_>, _>>()?;
        let mut savings = HashMap::<Movable<'a>, f32>::new();
        for value in counted.iter().flat_map(|(values, _)| values).filter(|value| value.saved_bits > 0.0) {
            *savings.entry(movable(plain, value.at as usize)?).or_default() += value.saved_bits;
        }
        let mut all = Vec::new();
        for (field, (values, indexes)) in fields.iter().zip(counted) {
            let (mut divided, mut headers) = (Divided::default(), vec![None; values.len()]);
            let mut order: Vec<_> =
                values.iter().enumerate().filter(|(_, own)| own.saved_bits > 0.0).collect();
            order.sort_by_key(|(_, value)| Reverse(value.count));
            for (index, value) in order {
                let own = movable(plain, value.at as usize)?;
                headers[index] = self.share(own, savings[&own], tables)?;
                divided.shared.extend(headers[index].map(|header| (own, header)));
            }
            let shared = indexes.iter().filter(|index| headers[**index as usize].is_some()).count();
            // The headers of the other pointers follow later.
            divided.headers.reserve_exact(field.nulls + indexes.len());
            divided.others.reserve_exact(indexes.len() - shared);
            // A value that occurs once also stands for values outside the sample, which are not shared.
            let mut unseen = 0.0;
            for (at, index) in field.places.iter().zip(indexes) {
                let header = headers[index as usize];
                divided.headers.extend(header);
                if header.is_none() {
                    divided.others.push(*at);
                } else if values[index as usize].count == 1 {
                    unseen += field.weight - 1.0;
                    if unseen > 0.0 {
                        divided.others.push(*at);
                        unseen -= 1.0;
                    }
                }
            }
            all.push(divided);
        }
        Ok(all)
    }

    /// Returns the header of a subtree that is in the tables already, or that saves more than it takes there.
    fn share(
        &mut self,
        own @ (lead, words): Movable<'a>,
        saved_bits: f32,
        tables: &mut Vec<u64>,
    ) -> Result<Option<u64>, StaysPlain> {
        if self.pairs == MAX_PAIRS {
            return Ok(None);
        }
        let mut found = self.headers.get(&own).copied();
        let is_worthwhile = saved_bits > 64.0 * (words.len() + 2) as f32 && self.words < MAX_WORDS;
        // The writer counts empty elements in each row, but does not look into shared subtrees.
        if found.is_none() && is_worthwhile && empty_elements(own)? == 0 {
            found = Some(*self.headers.entry(own).or_insert(header::of(header::SHARED, tables.len(), 0)));
            tables.push(lead);
            tables.extend(words);
            self.words += 1 + words.len();
        }
        self.pairs += usize::from(found.is_some());
        Ok(found)
    }
}

/// Returns the distinct values of a field, and for each of its places the index of the value.
fn count(plain: &[u64], field: &Pointers) -> Result<(Vec<Distinct>, Vec<u32>), StaysPlain> {
    let mut known = HashMap::with_capacity(field.places.len().min(2 * DISTINCT_VALUES));
    let (mut values, mut indexes) = (Vec::new(), Vec::with_capacity(field.places.len()));
    for &at in &field.places {
        give_way();
        let next = values.len();
        let is_distinct =
            next >= DISTINCT_VALUES && next == indexes.len() && field.weight > MAX_SINGLE_WEIGHT;
        let own = if is_distinct { None } else { Some(movable(plain, at as usize)?) };
        let own = own.filter(|own| own.1.len() <= MAX_SUBTREE_WORDS);
        let index = own.map_or(next, |own| *known.entry(own).or_insert(next));
        if index == next {
            values.push(Distinct { at, count: 0, saved_bits: 0.0 });
        }
        values[index].count += 1;
        indexes.push(index as u32);
    }
    for ((_, words), index) in known {
        let value = &mut values[index];
        let may_be_single = field.weight <= MAX_SINGLE_WEIGHT && words.len() >= MIN_SINGLE_WORDS;
        if words.is_empty() || value.count == 1 && !may_be_single {
            continue;
        }
        let uses = expected_uses(value.count.into(), field.weight);
        // A header is listed in a word of the tables, or has all bits of an index in them.
        let listed_bits = f64::from(width_of(indexes.len() as u64 / u64::from(value.count))) + 64.0 / uses;
        let own_bits = unshared_bits(plain, value.at, words.len())?;
        value.saved_bits = (uses * (own_bits - listed_bits.min(MAX_WORDS.ilog2().into()))) as f32;
    }
    Ok((values, indexes))
}

/// Estimates the bits that a row needs for the subtree of `words` words at the pointer `at`, if that is not shared.
///
/// The factors are typical of real data: a header, and then the bits of a byte of text or of a word that is not zero.
fn unshared_bits(plain: &[u64], at: u32, words: usize) -> Result<f64, StaysPlain> {
    Ok(match Value::at(plain, at as usize)? {
        Value::Null => 0.0,
        Value::Bytes(_, bytes) => 8.0 + 3.0 * bytes.len() as f64,
        // Deeper words count little, because the children of a frequent value can be shared instead.
        Value::Object(_, own) => {
            let used = plain[own.start..][..own.words()].iter().filter(|word| **word != 0).count();
            4.0 + 6.0 * used as f64 + words as f64
        }
    })
}
