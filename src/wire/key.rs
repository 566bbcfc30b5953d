//! Key bytes of records, and their hashes.
//!
//! Key bytes are the key fields in key order: numbers, bools and enums in little-endian at their declared width (a bool has one byte, an enum two),
//! texts and data as a `u32` length and their bytes. A type without a key is a set of records; the canonical message itself is the key there (keeps
//! semantics 5).
//!
//! Text is compared bytewise and normalised only by a logical type, an empty key is valid, and a null in a key is refused by type and field (keeps semantics 4, 27).

use xxhash_rust::xxh3::{Xxh3, xxh3_64_with_seed};

use crate::error::{Classify, ErrorKind};
use crate::identifiers::{KeyHash, KeySeed};
use crate::schema::{EnumIndex, FieldKind, FieldPath, Logical, RecordType, Schema, Type, TypeIndex};

use super::route::{FieldRoute, RouteValue};
use super::words::words_of;
use super::{StructReader, WireError, gather, row_equals};

/// Longest key that is hashed in one call.
const SHORT_KEY_BYTES: usize = 128;

/// Reads, compares and hashes the keys of a record type. Compiled from its schema.
#[derive(Clone, Debug)]
pub struct KeyPlan {
    type_name: Box<str>,
    fields: Box<[KeyField]>,
    kinds: Box<[KeyKind]>,
    /// Whether a text of the key has a logical type.
    has_labels: bool,
    /// Set if the key is a single number, bool or enum of the record itself. Such keys are common and compared faster.
    number: Option<NumberKey>,
    /// The pointer of a key that is a single text of the record itself, for the same reason.
    text: Option<u32>,
}

/// A key that is a single number, bool or enum in the data section of the record.
#[derive(Clone, Copy, Debug)]
struct NumberKey {
    /// Word of the data section.
    word: u32,
    /// Position of the lowest bit in that word.
    shift: u32,
    /// The low bits that it occupies after the shift.
    mask: u64,
    default: u64,
    /// Length in key bytes.
    width: usize,
}

#[derive(Clone, Debug)]
struct KeyField {
    name: Box<str>,
    route: FieldRoute,
    /// Length of a number, bool or enum in key bytes.
    width: usize,
    /// The logical type of a text.
    label: Option<Logical>,
}

/// The type of a key field. Floats, lists and structs cannot be keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[allow(missing_docs)]
pub enum KeyKind {
    Bool,
    Int8,
    Int16,
    Int32,
    Int64,
    UInt8,
    UInt16,
    UInt32,
    UInt64,
    Enum(EnumIndex),
    Text,
    Data,
}

/// A record without a valid key.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum KeyError {
    /// A key field has no value.
    #[error("{type_name}.{field} is part of the key, but is null: give it a value")]
    Null {
        /// The record type.
        type_name: String,
        /// The dotted path of the key field.
        field: String,
    },
    /// A key field cannot be read.
    #[error("{type_name}.{field} is part of the key, but cannot be read: {source}")]
    Unreadable {
        /// The record type.
        type_name: String,
        /// The dotted path of the key field, or `*` if the whole record is the key.
        field: String,
        /// The cause.
        source: WireError,
    },
}

impl Classify for KeyError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Null { .. } => ErrorKind::Invalid,
            Self::Unreadable { source, .. } => source.kind(),
        }
    }
}

impl KeyKind {
    fn of(value_type: &Type) -> Self {
        match value_type {
            Type::Bool => Self::Bool,
            Type::Int8 => Self::Int8,
            Type::Int16 => Self::Int16,
            Type::Int32 => Self::Int32,
            Type::Int64 => Self::Int64,
            Type::UInt8 => Self::UInt8,
            Type::UInt16 => Self::UInt16,
            Type::UInt32 => Self::UInt32,
            Type::UInt64 => Self::UInt64,
            Type::Enum(index) => Self::Enum(*index),
            Type::Text => Self::Text,
            Type::Data => Self::Data,
            other => unreachable!("a schema refuses {other:?} as a key"),
        }
    }

    /// Returns the length in key bytes, or `None` for texts and data, which begin with their length.
    #[must_use]
    pub fn width(self) -> Option<usize> {
        match self {
            Self::Bool | Self::Int8 | Self::UInt8 => Some(1),
            Self::Int16 | Self::UInt16 | Self::Enum(_) => Some(2),
            Self::Int32 | Self::UInt32 => Some(4),
            Self::Int64 | Self::UInt64 => Some(8),
            Self::Text | Self::Data => None,
        }
    }
}

impl KeyPlan {
    /// Compiles the key of a record type.
    #[must_use]
    pub fn new(schema: &Schema, record_type: TypeIndex) -> Self {
        let record = schema.record_type(record_type);
        let fields = record.key.iter().map(|path| KeyField::new(schema, record, path));
        let kinds = record.key.iter().map(|path| kind_of(schema, record, path));
        let (fields, kinds) = (fields.collect::<Box<[KeyField]>>(), kinds.collect());
        let number = if let [field] = &*fields { NumberKey::of(field) } else { None };
        let text = if let [field] = &*fields { field.route.text() } else { None };
        let has_labels = fields.iter().any(|field| field.label.is_some());
        Self { type_name: record.name.as_str().into(), fields, kinds, has_labels, number, text }
    }

    /// Returns the logical type of each key field that is a text and has one.
    pub fn logicals(&self) -> impl Iterator<Item = Option<&Logical>> {
        self.fields.iter().map(|field| field.label.as_ref())
    }

    /// Returns key bytes with their texts in the spelling of their logical types; `None` if these are the same bytes, or no key.
    #[inline(always)]
    #[must_use]
    pub fn respelled(&self, key_bytes: &[u8]) -> Option<Vec<u8>> {
        if self.has_labels { self.spelling(key_bytes).filter(|spelling| spelling != key_bytes) } else { None }
    }

    #[cold]
    fn spelling(&self, mut rest: &[u8]) -> Option<Vec<u8>> {
        let mut out = Vec::with_capacity(rest.len());
        for field in &self.fields {
            if field.width > 0 {
                out.extend_from_slice(rest.split_off(..field.width)?);
                continue;
            }
            let length = u32::from_le_bytes(rest.split_off(..4)?.try_into().ok()?);
            let value = rest.split_off(..length as usize)?;
            let text = match &field.label {
                Some(label) => Some(label.searched(str::from_utf8(value).ok()?).ok()?),
                None => None,
            };
            let value = text.as_deref().map_or(value, str::as_bytes);
            out.extend((value.len() as u32).to_le_bytes().iter().chain(value));
        }
        rest.is_empty().then_some(out)
    }

    /// Returns the types of the key fields in key order; none for a type without a key.
    #[must_use]
    pub fn kinds(&self) -> &[KeyKind] {
        &self.kinds
    }

    /// Names the key fields with their types, for errors.
    #[cold]
    pub(crate) fn described(&self) -> String {
        let fields = self.fields.iter().zip(&self.kinds);
        let fields: Vec<_> = fields.map(|(field, kind)| format!("{} ({kind:?})", field.name)).collect();
        if fields.is_empty() { "its whole records".to_owned() } else { fields.join(" and ") }
    }

    /// Returns whether the type has no key, so that the whole record is its key.
    #[must_use]
    pub fn is_keyless(&self) -> bool {
        self.fields.is_empty()
    }

    /// Iterates over the pointers of a record that lead to key fields.
    pub(crate) fn pointers(&self) -> impl Iterator<Item = u16> {
        self.fields.iter().filter_map(|field| Some(field.route.first_pointer()? as u16))
    }

    /// Returns whether the key is a single number, bool or enum of the record itself, so that no pointer leads to it.
    #[inline]
    pub(crate) fn is_number(&self) -> bool {
        self.number.is_some()
    }

    /// Returns the width in bytes, the offset in units of it, and the default of a key that [is a number](KeyPlan::is_number), but no bool.
    pub(crate) fn number_place(&self) -> Option<(usize, u32, u64)> {
        let [field] = &*self.fields else { return None };
        let (offset, _, default) = field.route.number().filter(|(_, bits, _)| *bits >= 8)?;
        Some((field.width, offset, default))
    }

    /// Returns the bits of a key that [is a number](KeyPlan::is_number). Different keys have different bits.
    #[inline]
    pub(crate) fn number_of(&self, key_bytes: &[u8]) -> Option<u64> {
        self.number.as_ref()?.of_bytes(key_bytes)
    }

    /// Appends the key bytes of `record` to `out`, which is unchanged after an error. Records of a type without a key must be rows or canonical.
    pub fn write_bytes(&self, record: StructReader<'_>, out: &mut Vec<u8>) -> Result<(), KeyError> {
        let before = out.len();
        let written = self.visit(record, |bytes| {
            out.extend_from_slice(bytes);
            true
        });
        if written.is_err() {
            out.truncate(before);
        }
        written.map(|_complete| ())
    }

    /// Hashes key bytes with xxh3-64 and the dataset's seed.
    #[inline]
    #[must_use]
    pub fn hash(seed: KeySeed, key_bytes: &[u8]) -> KeyHash {
        KeyHash(xxh3_64_with_seed(key_bytes, seed.0))
    }

    /// Hashes the key of `record`. Records of a type without a key must be rows or canonical.
    pub fn hash_of(&self, seed: KeySeed, record: StructReader<'_>) -> Result<KeyHash, KeyError> {
        if let Some(number) = &self.number {
            return Ok(Self::hash(seed, &number.of_record(record).to_le_bytes()[..number.width]));
        }
        let mut hasher = KeyHasher::new(seed);
        self.visit(record, |bytes| {
            hasher.update(bytes);
            true
        })?;
        Ok(hasher.finish())
    }

    /// Returns whether `key_bytes` are the key of `record`. Records of a type without a key must be rows or canonical.
    ///
    /// A record that cannot be read matches no key.
    #[inline]
    #[must_use]
    pub fn matches(&self, record: StructReader<'_>, key_bytes: &[u8]) -> bool {
        if let Some(matches) = self.number_matches(record, key_bytes) {
            return matches;
        }
        match self.text.and_then(|pointer| record.terminated_bytes(pointer)) {
            Some(text) => key_bytes.split_first_chunk() == Some((&(text.len() as u32).to_le_bytes(), text)),
            None => self.fields_match(record, key_bytes),
        }
    }

    /// Like [`KeyPlan::matches`], without its shortcuts.
    #[inline(never)]
    fn fields_match(&self, record: StructReader<'_>, key_bytes: &[u8]) -> bool {
        if self.is_keyless() {
            return key_bytes.len().is_multiple_of(8) && row_equals(record, &words_of(key_bytes));
        }
        let mut rest = key_bytes;
        let complete = self.visit(record, |bytes| match rest.strip_prefix(bytes) {
            Some(behind) => {
                rest = behind;
                true
            }
            None => false,
        });
        complete == Ok(true) && rest.is_empty()
    }

    /// Like [`KeyPlan::matches`] for a key that is a single number, bool or enum of the record itself; `None` for any other key.
    #[inline(always)]
    pub(crate) fn number_matches(&self, record: StructReader<'_>, key_bytes: &[u8]) -> Option<bool> {
        let number = self.number.as_ref()?;
        Some(number.of_bytes(key_bytes) == Some(number.of_record(record)))
    }

    /// Passes the key bytes to `put` in pieces while it returns `true`. Returns whether all of them were accepted.
    #[inline]
    fn visit(&self, record: StructReader<'_>, mut put: impl FnMut(&[u8]) -> bool) -> Result<bool, KeyError> {
        if self.is_keyless() {
            let mut message = Vec::new();
            gather(record, &mut message).map_err(|source| self.unreadable("*", source))?;
            return Ok(put(bytemuck::cast_slice(&message)));
        }
        for field in &self.fields {
            let value = field.route.read(record).map_err(|source| self.unreadable(&field.name, source))?;
            let is_accepted = match value {
                Some(RouteValue::Bits(bits)) => put(&bits.to_le_bytes()[..field.width]),
                Some(RouteValue::Bytes(bytes)) => put(&(bytes.len() as u32).to_le_bytes()) && put(bytes),
                None => return Err(self.null(&field.name)),
            };
            if !is_accepted {
                return Ok(false);
            }
        }
        Ok(true)
    }

    #[cold]
    fn null(&self, field: &str) -> KeyError {
        KeyError::Null { type_name: self.type_name.to_string(), field: field.to_owned() }
    }

    #[cold]
    fn unreadable(&self, field: &str, source: WireError) -> KeyError {
        KeyError::Unreadable { type_name: self.type_name.to_string(), field: field.to_owned(), source }
    }
}

impl KeyField {
    fn new(schema: &Schema, record: &RecordType, path: &FieldPath) -> Self {
        let (parent, field) = schema.holder(record.structure, path);
        Self {
            label: schema.logical(parent, field).filter(|_| field.value_type() == Some(&Type::Text)).cloned(),
            name: schema.declared_path(record.structure, path).into(),
            route: FieldRoute::new(schema, record.structure, path),
            width: kind_of(schema, record, path).width().unwrap_or(0),
        }
    }
}

impl NumberKey {
    fn of(field: &KeyField) -> Option<Self> {
        let (offset, bits, default) = field.route.number()?;
        let per_word = 64 / bits;
        let (word, shift) = (offset / per_word, offset % per_word * bits);
        Some(Self { word, shift, mask: u64::MAX >> (64 - bits), default, width: field.width })
    }

    #[inline]
    fn of_record(&self, record: StructReader<'_>) -> u64 {
        (record.data_word(self.word) >> self.shift & self.mask) ^ self.default
    }

    /// Returns the number in `key_bytes`, or `None` if they have another length.
    #[inline(always)]
    fn of_bytes(&self, key_bytes: &[u8]) -> Option<u64> {
        if key_bytes.len() != self.width {
            return None;
        }
        match key_bytes.len() {
            1 => Some(u64::from(key_bytes[0])),
            2 => Some(u64::from(u16::from_le_bytes(key_bytes.try_into().ok()?))),
            4 => Some(u64::from(u32::from_le_bytes(key_bytes.try_into().ok()?))),
            8 => Some(u64::from_le_bytes(key_bytes.try_into().ok()?)),
            _ => None,
        }
    }
}

/// Returns the type of the key field at `path`.
pub(super) fn kind_of(schema: &Schema, record: &RecordType, path: &FieldPath) -> KeyKind {
    match &schema.field(record.structure, path).kind {
        FieldKind::Slot { value_type, .. } => KeyKind::of(value_type),
        FieldKind::Group(_) => unreachable!("a schema refuses a group as a key"),
    }
}

/// Hashes key bytes that arrive in pieces. Short keys are collected on the stack and hashed in one call, which is faster.
struct KeyHasher {
    seed: KeySeed,
    short: [u8; SHORT_KEY_BYTES],
    len: usize,
    long: Option<Xxh3>,
}

impl KeyHasher {
    fn new(seed: KeySeed) -> Self {
        Self { seed, short: [0; SHORT_KEY_BYTES], len: 0, long: None }
    }

    fn update(&mut self, bytes: &[u8]) {
        if let Some(long) = &mut self.long {
            return long.update(bytes);
        }
        let end = self.len + bytes.len();
        if let Some(room) = self.short.get_mut(self.len..end) {
            room.copy_from_slice(bytes);
            self.len = end;
            return;
        }
        let mut long = Xxh3::with_seed(self.seed.0);
        long.update(&self.short[..self.len]);
        long.update(bytes);
        self.long = Some(long);
    }

    fn finish(&self) -> KeyHash {
        match &self.long {
            Some(long) => KeyHash(long.digest()),
            None => KeyPlan::hash(self.seed, &self.short[..self.len]),
        }
    }
}
