//! The bytes of plans and receipts.
//!
//! They are never stored, and only the release that wrote them reads them. So they are simply the fields in order, after a heading and before a hash.
//!
//! A format of serde would save little code, because the public types in here would need copies of their definitions, and
//! each build of the library would have to compile serde and its macros.

use std::sync::Arc;

use super::error::BuildError;
use crate::digest::Digest;
use crate::format::sections::changes::ChangeCounts;
use crate::format::{
    Codec, Compression, ManifestReference, RangeSums, SectionEntry, SectionId, SectionKind, StagedSection,
};
use crate::identifiers::{Attempt, ContentHash, DatasetId, Epoch, Fingerprint, KeySeed, TypeId, Version};
use crate::schema::Schema;
use crate::store::ObjectName;

const RELEASE: &str = env!("CARGO_PKG_VERSION");

/// A value that can be appended to bytes, and be taken from their front.
pub(super) trait Field: Sized {
    fn put(&self, out: &mut Vec<u8>);

    fn take(bytes: &mut &[u8]) -> Option<Self>;
}

/// Returns the bytes of `value`, which is a `what`.
pub(super) fn encode(what: &str, value: &impl Field) -> Vec<u8> {
    let mut bytes = Vec::new();
    (what.to_owned(), RELEASE.to_owned()).put(&mut bytes);
    value.put(&mut bytes);
    ContentHash::of(&bytes).put(&mut bytes);
    bytes
}

/// Reverses [`encode`]. Anybody can compute the hash, so `is_possible` must confirm what other code asserts.
pub(super) fn decode<T: Field>(
    what: &'static str,
    bytes: &[u8],
    is_possible: fn(&T) -> bool,
) -> Result<T, BuildError> {
    let malformed = || BuildError::Malformed { what };
    let intact = bytes.split_last_chunk().filter(|(body, hash)| ContentHash::of(body) == ContentHash(**hash));
    let (mut body, _) = intact.ok_or_else(malformed)?;
    let (_, found) =
        <(String, String)>::take(&mut body).filter(|(kind, _)| kind == what).ok_or_else(malformed)?;
    if found != RELEASE {
        return Err(BuildError::Release { what, found, own: RELEASE });
    }
    T::take(&mut body).filter(|value| body.is_empty() && is_possible(value)).ok_or_else(malformed)
}

/// Implements [`Field`] for structs, given all their fields.
macro_rules! structs {
    ($($name:ident { $($field:tt),* $(,)? })*) => {$(
        impl Field for $name {
            fn put(&self, out: &mut Vec<u8>) {
                $(Field::put(&self.$field, out);)*
            }

            #[allow(clippy::init_numbered_fields)]
            fn take(bytes: &mut &[u8]) -> Option<Self> {
                Some(Self { $($field: Field::take(bytes)?),* })
            }
        }
    )*};
}
pub(super) use structs;

/// Implements [`Field`] for a type by converting it to another one and back.
macro_rules! converted {
    ($name:ty as $other:ty, $to:expr, $from:expr) => {
        impl Field for $name {
            fn put(&self, out: &mut Vec<u8>) {
                let to: fn(&Self) -> $other = $to;
                to(self).put(out);
            }

            fn take(bytes: &mut &[u8]) -> Option<Self> {
                <$other as Field>::take(bytes).and_then($from)
            }
        }
    };
}

structs! {
    Attempt { 0 }
    ContentHash { 0 }
    DatasetId { 0 }
    Digest { 0 }
    Epoch { 0 }
    Fingerprint { 0 }
    KeySeed { 0 }
    TypeId { 0 }
    Version { 0 }
    ChangeCounts { added, removed, changed }
    ManifestReference { version, attempt, hash }
    SectionEntry { id, codec, offset, stored_length, plain_length, hash, unpacked_length }
    SectionId { type_id, kind, part, parts }
    StagedSection { object, entry, digest, stored_hash }
}

converted!(u8 as [u8; 1], |byte| [*byte], |[byte]| Some(byte));
converted!(u32 as [u8; 4], |number| number.to_le_bytes(), |bytes| Some(Self::from_le_bytes(bytes)));
converted!(u64 as [u8; 8], |number| number.to_le_bytes(), |bytes| Some(Self::from_le_bytes(bytes)));
converted!(u128 as [u8; 16], |number| number.to_le_bytes(), |bytes| Some(Self::from_le_bytes(bytes)));
converted!(bool as u8, |flag| (*flag).into(), |byte| Some(byte != 0));
converted!(String as Vec<u8>, |text| text.clone().into_bytes(), |bytes| Self::from_utf8(bytes).ok());
converted!(ObjectName as String, ToString::to_string, |text| Self::parse(&text));
converted!(RangeSums as Vec<u8>, Self::to_bytes, |bytes| Self::from_bytes(&bytes));
converted!(SectionKind as u8, |kind| *kind as u8, |kind| Self::from_stored(kind.into()));
converted!(Codec as u8, |codec| *codec as u8, |codec| Self::from_stored(codec.into()));
converted!(Arc<Schema> as Vec<u8>, |schema| schema.stored_bytes(), |bytes| {
    Schema::from_stored_bytes(&bytes).ok().map(Arc::new)
});
converted!(
    Compression as Option<u32>,
    |compression| if let Self::Zstd { level } = compression { Some(*level as u32) } else { None },
    |level| Some(level.map_or(Self::Plain, |level| Self::Zstd { level: level as i32 }))
);

impl<const LENGTH: usize> Field for [u8; LENGTH] {
    fn put(&self, out: &mut Vec<u8>) {
        out.extend(self);
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        bytes.split_off(..LENGTH)?.try_into().ok()
    }
}

impl<T: Field> Field for Vec<T> {
    fn put(&self, out: &mut Vec<u8>) {
        (self.len() as u64).put(out);
        self.iter().for_each(|item| item.put(out));
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        (0..u64::take(bytes)?).map(|_| T::take(bytes)).collect()
    }
}

impl<T: Field> Field for Option<T> {
    fn put(&self, out: &mut Vec<u8>) {
        self.is_some().put(out);
        self.iter().for_each(|value| value.put(out));
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        if bool::take(bytes)? { T::take(bytes).map(Some) } else { Some(None) }
    }
}

impl<A: Field, B: Field> Field for (A, B) {
    fn put(&self, out: &mut Vec<u8>) {
        self.0.put(out);
        self.1.put(out);
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        Some((A::take(bytes)?, B::take(bytes)?))
    }
}
