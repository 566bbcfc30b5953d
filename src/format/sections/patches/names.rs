//! Names the changed records of a patches section. Sorted keys take fewer bytes than their hashes, unless they are long.

use super::super::message::{SectionError, inconsistent};
use super::streams::{Inputs, Outputs, Stream};
use super::value::common_prefix;
use super::{MAX_PATCHES, Patch};
use crate::identifiers::{KeyHash, KeySeed};
use crate::wire::KeyPlan;

/// Longest key that names a record, in bytes.
const MAX_KEY_BYTES: usize = 256;
/// Keys that differ from the one before in more bytes than this, on average, compress to more than a hash.
const WORTHWHILE_BYTES: usize = 12;

/// What happens to a record. The numbers are those of the format.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Update = 0,
    Add = 1,
    Remove = 2,
}

/// A changed record.
#[derive(Clone, Copy, Debug)]
pub(super) struct Name {
    pub(super) hash: KeyHash,
    pub(super) action: Action,
}

/// How a section names its records.
#[derive(Clone, Copy, Debug)]
pub(super) enum Naming {
    /// By the differences between ascending key hashes.
    Hashes,
    /// By the differences between ascending keys of this number of bytes, 1 to 8.
    Numbers(usize),
    /// By ascending keys, without the bytes that each one shares with the one before.
    Bytes,
}

impl Naming {
    pub(super) fn to_word(self) -> u64 {
        match self {
            Self::Hashes => 0,
            Self::Numbers(width) => width as u64,
            Self::Bytes => 9,
        }
    }

    pub(super) fn of_word(word: u64) -> Result<Self, SectionError> {
        match word {
            0 => Ok(Self::Hashes),
            1..=8 => Ok(Self::Numbers(word as usize)),
            9 => Ok(Self::Bytes),
            _ => Err(inconsistent("naming of the patches", "0 to 9", word)),
        }
    }
}

/// Writes the names and actions. Returns the positions in `patches` in the order of the names.
pub(super) fn write(
    plan: &KeyPlan,
    patches: &[Patch<'_>],
    out: &mut Outputs,
) -> Result<(Naming, Vec<usize>), SectionError> {
    let (bytes, ends) = short_keys(plan, patches)?.unwrap_or_default();
    let keys: Vec<&[u8]> = ends.windows(2).map(|ends| &bytes[ends[0]..ends[1]]).collect();
    let width: Option<usize> = plan.kinds().iter().map(|kind| kind.width()).sum();
    let by_keys = match width {
        _ if keys.is_empty() => None,
        Some(width @ 1..=8) => {
            let number = |key: &&[u8]| key.iter().rfold(0, |number, byte| number << 8 | u64::from(*byte));
            Some((Naming::Numbers(width), write_numbers(keys.iter().map(number), out)))
        }
        _ => write_bytes(&keys, out).map(|order| (Naming::Bytes, order)),
    };
    let hashes = patches.iter().map(|patch| patch.hash.0);
    let (naming, order) = by_keys.unwrap_or_else(|| (Naming::Hashes, write_numbers(hashes, out)));
    out.stream(Stream::ACTIONS).extend(order.iter().map(|at| match patches[*at] {
        Patch { old: None, .. } => Action::Add as u8,
        Patch { new: None, .. } => Action::Remove as u8,
        _ => Action::Update as u8,
    }));
    Ok((naming, order))
}

/// Returns the bytes of all keys, and the offsets before, between and after them; `None` if a key is too long.
fn short_keys(plan: &KeyPlan, patches: &[Patch<'_>]) -> Result<Option<(Vec<u8>, Vec<usize>)>, SectionError> {
    if plan.is_keyless() {
        return Ok(None);
    }
    let (mut bytes, mut ends) = (Vec::new(), vec![0]);
    for patch in patches {
        let (record, start) = (patch.new.or(patch.old).expect("a patch has a record"), bytes.len());
        plan.write_bytes(record, &mut bytes).map_err(|error| inconsistent("key", "readable", error))?;
        if bytes.len() - start > MAX_KEY_BYTES {
            return Ok(None);
        }
        ends.push(bytes.len());
    }
    Ok(Some((bytes, ends)))
}

fn write_numbers(numbers: impl Iterator<Item = u64>, out: &mut Outputs) -> Vec<usize> {
    let mut numbers: Vec<(u64, usize)> = numbers.zip(0..).collect();
    numbers.sort_unstable();
    let mut before = 0;
    for (number, _) in &numbers {
        out.number(Stream::KEY_NUMBERS, number - std::mem::replace(&mut before, *number));
    }
    numbers.into_iter().map(|(_, at)| at).collect()
}

/// Writes nothing and returns `None` if hashes are shorter.
fn write_bytes(keys: &[&[u8]], out: &mut Outputs) -> Option<Vec<usize>> {
    let mut sorted: Vec<(&[u8], usize)> = keys.iter().copied().zip(0..).collect();
    sorted.sort_unstable();
    let before = std::iter::once(&[][..]).chain(sorted.iter().map(|(key, _)| *key));
    let split = sorted.iter().zip(before).map(|((key, _), before)| key.split_at(common_prefix(key, before)));
    if split.clone().map(|(_, rest)| rest.len()).sum::<usize>() > WORTHWHILE_BYTES * keys.len() {
        return None;
    }
    for (shared, rest) in split {
        out.number(Stream::KEY_NUMBERS, shared.len() as u64);
        out.number(Stream::KEY_NUMBERS, rest.len() as u64);
        out.stream(Stream::KEY_BYTES).extend_from_slice(rest);
    }
    Some(sorted.into_iter().map(|(_, at)| at).collect())
}

/// Reads the names in the order of the patches.
pub(super) fn read(
    naming: Naming,
    seed: KeySeed,
    inputs: &mut Inputs<'_>,
) -> Result<Vec<Name>, SectionError> {
    let actions = inputs.rest(Stream::ACTIONS);
    if actions.len() > MAX_PATCHES {
        return Err(inconsistent("number of patches", format!("at most {MAX_PATCHES}"), actions.len()));
    }
    let (mut number, mut key, mut names) = (0_u64, Vec::new(), Vec::with_capacity(actions.len()));
    for stored in actions {
        let action = [Action::Update, Action::Add, Action::Remove].get(usize::from(*stored));
        let action = *action.ok_or_else(|| inconsistent("action of a patch", "0, 1 or 2", stored))?;
        let hash = match naming {
            Naming::Hashes => {
                number = number.wrapping_add(inputs.number(Stream::KEY_NUMBERS)?);
                KeyHash(number)
            }
            Naming::Numbers(width) => {
                number = number.wrapping_add(inputs.number(Stream::KEY_NUMBERS)?);
                KeyPlan::hash(seed, &number.to_le_bytes()[..width])
            }
            Naming::Bytes => {
                let shared = inputs.at_most(Stream::KEY_NUMBERS, key.len())?;
                let rest = inputs.at_most(Stream::KEY_NUMBERS, MAX_KEY_BYTES - shared)?;
                key.truncate(shared);
                key.extend_from_slice(inputs.bytes(Stream::KEY_BYTES, rest)?);
                KeyPlan::hash(seed, &key)
            }
        };
        names.push(Name { hash, action });
    }
    Ok(names)
}
