//! Lookups by key that return the structs of `#[derive(Record)]`.

use smallvec::SmallVec;

use super::derived::{Binding, FromRow, named};
use super::natural_key::{KeyValue, NaturalKey, natural_key_bytes};
use super::packed::with_buffer;
use super::{Key, KeyBytes, Row, State, Table, TableMismatch};
use crate::error::Result;
use crate::record::private::Scalar;
use crate::record::{Node, Value};
use crate::schema::Type;
use crate::state::packed::PackedRow;
use crate::wire::KeyKind;

impl State {
    /// Finds a record by its key: a value such as `42`, `"T-1"` or a date, or a tuple for a key of several fields.
    ///
    /// A lookup takes no lock. With numbers and `&str` as key and fields, it does not allocate. Of a packed row,
    /// it unpacks only the fields of `T`, which must own them; a struct that borrows reads the plain row.
    ///
    /// # Errors
    /// `Invalid` if the key has another type, or if another part has it. Also if `T` cannot read the record, which
    /// `ConsumerBuilder::record` rules out.
    #[inline(always)]
    pub fn get<'s, T: FromRow<'s>>(&'s self, key: impl Value) -> Result<Option<T>> {
        let binding = self.binding::<T>()?;
        let table = &*self.tables[binding.table];
        let (number, width) = key.integer_key().map_or((0, 0), |key| (key, width(key, &binding.plan.key)));
        let bytes = (number as u64).to_le_bytes();
        // A constant length makes the hash and the comparison short.
        let (key, row) = match width {
            4 => (&bytes[..4], table.probable_row(&bytes[..4])),
            8 => (&bytes[..], table.probable_row(&bytes)),
            _ => return self.get_by_any_key(binding, &key),
        };
        self.read_probable(binding, table, key, row)
    }

    /// Returns the result of [`State::get`] for each key, in the order of the keys.
    ///
    /// This is faster than a loop, because the processor waits for the memory of up to 32 records at the same time.
    ///
    /// # Errors
    /// As [`State::get`], for the first key that fails.
    pub fn get_many<'s, T: FromRow<'s>>(
        &'s self,
        keys: impl IntoIterator<Item: Value>,
    ) -> Result<Vec<Option<T>>> {
        let binding = self.binding::<T>()?;
        let (table, keys) = (&*self.tables[binding.table], keys.into_iter());
        let (mut records, mut encoded) = (Vec::with_capacity(keys.size_hint().0), Ok(()));
        let keys = keys.map_while(|key| {
            let mut bytes = KeyBytes::default();
            encoded = self.write_key(binding, &key, &mut bytes);
            encoded.is_ok().then_some(bytes)
        });
        table.for_each_probable_row(keys, |key, row| {
            self.read_probable(binding, table, key, row).map(|record| records.push(record))
        })?;
        encoded.map(|()| records)
    }

    #[inline(never)]
    fn get_by_any_key<'s, T: FromRow<'s>>(
        &'s self,
        binding: &'s Binding,
        key: &impl Value,
    ) -> Result<Option<T>> {
        let (table, mut bytes) = (&*self.tables[binding.table], KeyBytes::default());
        self.write_key(binding, key, &mut bytes)?;
        self.read_probable(binding, table, bytes.as_ref(), table.probable_row(bytes.as_ref()))
    }

    /// Reads the record with `key`, given its [probable row](Table::probable_row).
    #[inline(always)]
    fn read_probable<'s, T: FromRow<'s>>(
        &'s self,
        binding: &'s Binding,
        table: &Table,
        key: &[u8],
        row: Option<Row<'s>>,
    ) -> Result<Option<T>> {
        match row {
            Some(row) if row.is_packed() => self.read_packed(binding, key, row),
            Some(row) => named(T::from_stored_row(&binding.plan, row)).map(Some),
            None => absent(table, key),
        }
    }

    #[inline(never)]
    fn read_packed<'s, T: FromRow<'s>>(
        &'s self,
        binding: &'s Binding,
        key: &[u8],
        row: Row<'s>,
    ) -> Result<Option<T>> {
        let (table, Binding { plan, wanted, .. }) = (&*self.tables[binding.table], binding);
        self.report_if_borrowing::<T>();
        let record = if let Some(from_words) = T::FROM_WORDS {
            with_buffer(|buffer| {
                let words = table.read_probable(row, key, wanted, buffer)?.undamaged();
                Some(words.map_err(Into::into).and_then(|words| from_words(plan, words)))
            })
        } else {
            table.get_other(key).map(|row| T::from_stored_row(plan, row))
        };
        match record {
            Some(record) => named(record).map(Some),
            None => absent(table, key),
        }
    }

    /// Encodes a key into the empty `bytes`. They stay empty if no record can have it, and then find none.
    #[inline(always)]
    fn write_key(&self, binding: &Binding, key: &impl Value, bytes: &mut KeyBytes) -> Result<()> {
        if let Some(text) = key.text_key()
            && matches!(self.tables[binding.table].keys.kinds(), [KeyKind::Text])
        {
            <String as Key>::write(text, bytes);
        } else if let Some(number) = key.integer_key()
            && let width @ 1.. = width(number, &binding.plan.key)
        {
            bytes.push(&number.to_le_bytes()[..usize::from(width)]);
        } else if let Some(encoded) = self.key_bytes(binding, key)? {
            *bytes = encoded;
        }
        Ok(())
    }

    /// Encodes a key. Returns `None` if no record can have it.
    #[inline]
    pub(crate) fn key_bytes<K: Value>(&self, binding: &Binding, key: &K) -> Result<Option<KeyBytes>> {
        let (stored, table) = (self.stored(key, binding.plan.key.iter())?, &self.tables[binding.table]);
        let mismatch = || TableMismatch::Key {
            type_name: table.name().to_owned(),
            asked: std::any::type_name::<K>(),
            declared: table.keys().described(),
        };
        let mut values = SmallVec::<KeyValue<'_>, 4>::new();
        for value in &stored {
            values.push(match value {
                Scalar::Bool(value) => KeyValue::Bool(*value),
                Scalar::Integer(value) => KeyValue::Integer(*value),
                Scalar::Text(text) => KeyValue::Text(text),
                Scalar::Bytes(bytes) => KeyValue::Data(bytes),
                Scalar::Null | Scalar::Decimal(_) | Scalar::Nanoseconds(_) => return Ok(None),
                Scalar::Float(_) | Scalar::Float32(_) => return Err(mismatch().into()),
            });
        }
        natural_key_bytes(&self.schema, table, Values(&values)).map_err(|error| match error {
            TableMismatch::Key { .. } => mismatch().into(),
            other => other.into(),
        })
    }
}

/// Answers a lookup that has found nothing. Only the part that would have the key may say that it is absent.
#[inline(always)]
fn absent<T>(table: &Table, key: &[u8]) -> Result<Option<T>> {
    table.check_key(key)?;
    Ok(None)
}

/// Returns the bytes of a key that is one integer of 32 or 64 bits and can have this value, and otherwise 0.
#[inline(always)]
fn width(value: i128, key: &[Node]) -> u8 {
    let [field] = key else { return 0 };
    match field.value_type {
        Type::UInt32 if u32::try_from(value).is_ok() => 4,
        Type::Int32 if i32::try_from(value).is_ok() => 4,
        Type::UInt64 if u64::try_from(value).is_ok() => 8,
        Type::Int64 if i64::try_from(value).is_ok() => 8,
        _ => 0,
    }
}

struct Values<'v, 'k>(&'v [KeyValue<'k>]);

impl<'k> NaturalKey<'k> for Values<'_, 'k> {
    fn values(self) -> impl AsRef<[KeyValue<'k>]> {
        self.0
    }
}
