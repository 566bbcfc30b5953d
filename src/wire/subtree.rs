//! Subtrees: structs and lists with everything they point to, as words that can be moved.
//!
//! In canonical words, a struct or list is directly followed by everything it points to. A subtree is therefore one run of words whose pointers stay
//! valid wherever it is copied. Its end is found by following only the last pointer of each level.

use super::ElementSize;
use super::WireError;
use super::limits::{MAX_NESTING, MAX_RECORD_WORDS};
use super::pointer::{
    EMPTY_STRUCT, Target, byte_list, distance, relocated_pointer, target, without_distance,
};

/// The target of a pointer in a canonical message or row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Child<'a> {
    /// The pointer is null.
    Null,
    /// A struct without words. Its pointer is always `0xFFFF_FFFC`.
    EmptyStruct,
    /// A run of words, which is empty for an empty list.
    Subtree(Subtree<'a>),
}

/// A struct or list with everything it points to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Subtree<'a> {
    /// The pointer with distance 0: kind and size.
    pointer: u64,
    words: &'a [u64],
}

impl<'a> Subtree<'a> {
    #[inline]
    pub(super) fn new(pointer: u64, words: &'a [u64]) -> Self {
        Self { pointer: without_distance(pointer), words }
    }

    /// Returns the words. Subtrees of different kinds can have equal words.
    #[inline]
    #[must_use]
    pub fn words(&self) -> &'a [u64] {
        self.words
    }

    /// Returns the pointer for word `at` to this subtree at word `target`.
    ///
    /// # Panics
    ///
    /// Panics if the distance exceeds 4 GiB. Segments are smaller.
    #[inline]
    #[must_use]
    pub fn pointer_from(&self, at: u32, target: u32) -> u64 {
        relocated_pointer(self.pointer, at, target)
    }
}

/// Returns the target of the pointer in word `at`, which must be canonical. Takes a step for each level of nesting.
///
/// # Panics
///
/// Panics if there is no word `at`.
#[inline(always)]
pub fn subtree(words: &[u64], at: u32) -> Result<Child<'_>, WireError> {
    // Most pointers lead to a text, which is not worth a call.
    match byte_list(words, at) {
        Some((text, _)) if text.len() as u64 <= MAX_RECORD_WORDS => {
            Ok(Child::Subtree(Subtree::new(words[at as usize], text)))
        }
        _ => any_subtree(words, at),
    }
}

/// As [`subtree`], for the pointer in word `at` of the root of a canonical `message`, whose last pointer is before word `end`.
///
/// It reads no value, because each subtree ends where the next one begins.
///
/// # Panics
///
/// May panic if the message is not canonical, so it must come from [`CopyPlans`](super::CopyPlans) or `gather`.
#[inline(always)]
pub(crate) fn subtree_of_root(message: &[u64], at: usize, end: usize) -> Child<'_> {
    let start_of = |at: usize| (at as i64 + 1 + distance(message[at])) as usize;
    match message[at] {
        0 => Child::Null,
        EMPTY_STRUCT => Child::EmptyStruct,
        pointer => {
            let next = (at + 1..end).find(|next| has_target(message[*next]));
            Child::Subtree(Subtree::new(
                pointer,
                &message[start_of(at)..next.map_or(message.len(), start_of)],
            ))
        }
    }
}

fn any_subtree(words: &[u64], at: u32) -> Result<Child<'_>, WireError> {
    let root = target(words, at)?;
    let Some(first) = root.first_word() else { return Ok(Child::Null) };
    if root.shape.is_empty_struct() {
        return Ok(Child::EmptyStruct);
    }
    let end = end_of(words, at, root)?;
    Ok(Child::Subtree(Subtree::new(words[at as usize], &words[first as usize..end as usize])))
}

/// Returns the word after the subtree with this root, which the pointer in word `at` leads to.
fn end_of(words: &[u64], at: u32, root: Target) -> Result<u64, WireError> {
    let first = root.first_word().map_or(0, u64::from);
    let mut object = root;
    for _ in 0..MAX_NESTING {
        let body = Body::of(object);
        if body.end - first > MAX_RECORD_WORDS {
            return Err(WireError::TooLarge { word: at, found: body.end - first, limit: MAX_RECORD_WORDS });
        }
        let Some(last) = body.last_pointer(words) else { return Ok(body.end) };
        object = target(words, last)?;
        let found = object.first_word().map_or(0, u64::from);
        if found < body.end {
            return Err(WireError::Misplaced { word: last, expected: body.end, found });
        }
    }
    Err(WireError::TooDeep { word: at, limit: MAX_NESTING })
}

/// The words of a single object: `count` elements of `stride` words, each with `pointers` pointers at its end.
struct Body {
    start: u64,
    end: u64,
    count: u64,
    stride: u64,
    pointers: u64,
}

impl Body {
    fn of(target: Target) -> Self {
        let (shape, start) = (target.shape, u64::from(target.start));
        let (data, pointers) = (u64::from(shape.widths() & 0xFFFF), u64::from(shape.widths() >> 16));
        let (count, stride, pointers) = if shape.is_struct() {
            (1, data + pointers, pointers)
        } else if shape.is_composite() {
            (u64::from(target.len), data + pointers, pointers)
        } else if shape.is_list() && shape.code() == ElementSize::Pointer.code() {
            (u64::from(target.len), 1, 1)
        } else {
            let size = ElementSize::words_by_code(shape.code(), target.len);
            return Self { start, end: start + size, count: 0, stride: 0, pointers: 0 };
        };
        Self { start, end: start + count * stride, count, stride, pointers }
    }

    /// Returns the position of the last pointer that is neither null nor leads to an empty struct.
    fn last_pointer(&self, words: &[u64]) -> Option<u32> {
        if self.pointers == 0 {
            return None;
        }
        (0..self.count).rev().find_map(|index| {
            let end = self.start + (index + 1) * self.stride;
            (end - self.pointers..end).rev().find(|at| has_target(words[*at as usize])).map(|at| at as u32)
        })
    }
}

/// Returns whether a pointer is neither null nor leads to an empty struct.
#[inline]
fn has_target(pointer: u64) -> bool {
    pointer & 3 != 0 || pointer >> 32 != 0
}
