//! Binds the structs of `#[derive(Record)]` to a state, and returns them from searches by an index.

use std::any::TypeId;
use std::ops::{Bound, RangeBounds};
use std::sync::OnceLock;

use smallvec::SmallVec;

use super::plain_reads::PlainRead;
use super::typed::table_index;
use super::{Index, IndexValue, Row, Search, State};
use crate::error::{Error, ErrorKind, Result};
use crate::format::sections::packed::Wanted;
use crate::record::private::{Description, FromWords, IndexDescription, Mapped, Plan, Scalar, Scalars};
use crate::record::{IndexOf, Node, Record, Value};
use crate::state::packed::PackedRow;
use crate::wire::mapping::MappingError;

/// A [`Record`] that a state which lives for `'s` can return. The derive implements it.
#[diagnostic::on_unimplemented(note = "derive `hollowcast::Record` for a struct with named fields")]
pub trait FromRow<'s>: Record + Sized {
    /// Reads an unpacked row. A struct that borrows has `None`.
    #[doc(hidden)]
    const FROM_WORDS: Option<FromWords<Self>> = None;

    /// Reads the plain row.
    #[doc(hidden)]
    fn from_stored_row(plan: &'s Plan, row: Row<'s>) -> Mapped<Self>;
}

/// The structs that were used with a schema. The list only grows, so that lookups need no lock.
#[derive(Debug, Default)]
pub(super) struct Bindings(OnceLock<(Binding, Box<Bindings>)>);

/// A struct in the schema of a state.
#[derive(Debug)]
pub(crate) struct Binding {
    id: TypeId,
    /// The position in [`State::tables`].
    pub(crate) table: usize,
    pub(crate) plan: Plan,
    /// The pointers that the plan reads.
    pub(crate) wanted: Wanted,
}

impl State {
    /// Finds the records whose indexed field has `value`, or contains it. An index of several fields takes a tuple.
    ///
    /// # Errors
    /// `Invalid` if the value has another type, or if the consumer was built without `record::<T>()`.
    pub fn find<'s, T: FromRow<'s>>(&'s self, index: IndexOf<T>, value: impl Value) -> Result<Vec<T>> {
        let binding = self.binding::<T>()?;
        self.report_if_borrowing::<T>();
        let (plan, own) = (&binding.plan, &T::DESCRIPTION.indexes[index.0]);
        let values = self.stored(&value, own.fields.iter().map(|field| plan.leaf(*field)))?;
        let (index, values) = (self.derived_index(own)?, index_values(&values)?);
        let Some(from_words) = T::FROM_WORDS else {
            return index.find(&values)?.map(|row| read(binding, row)).collect();
        };
        let mut records = Vec::new();
        index.read_equal(&values, &binding.wanted, &mut |words| {
            records.push(named(from_words(plan, words.undamaged()?))?);
            Ok(())
        })?;
        Ok(records)
    }

    /// Iterates in ascending order over the records whose field in a sorted index is within `range`.
    ///
    /// # Errors
    /// As [`State::find`], and if the index is not sorted.
    pub fn range<'s, T: FromRow<'s>, V: Value, R: RangeBounds<V>>(
        &'s self,
        index: IndexOf<T>,
        range: R,
    ) -> Result<impl DoubleEndedIterator<Item = Result<T>> + use<'s, T, V, R>> {
        let binding = self.binding::<T>()?;
        self.report_if_borrowing::<T>();
        let (plan, own) = (&binding.plan, &T::DESCRIPTION.indexes[index.0]);
        let (start, end) = (range.start_bound(), range.end_bound());
        let [from, to] = [start, end].map(|bound| match bound {
            Bound::Included(value) | Bound::Excluded(value) => {
                self.stored(value, own.fields.iter().map(|field| plan.leaf(*field)))
            }
            Bound::Unbounded => Ok(Scalars::new()),
        });
        let (from, to) = (from?, to?);
        let (from, to) = (index_values(&from)?, index_values(&to)?);
        let rows = self.derived_index(own)?.range(start.map(|_| &from[..]), end.map(|_| &to[..]))?;
        Ok(rows.map(move |row| read(binding, row)))
    }

    /// Iterates over all records in the order of a sorted index, with `None` first.
    ///
    /// # Errors
    /// As [`State::range`].
    pub fn sorted<'s, T: FromRow<'s>>(
        &'s self,
        index: IndexOf<T>,
    ) -> Result<impl DoubleEndedIterator<Item = Result<T>>> {
        let binding = self.binding::<T>()?;
        self.report_if_borrowing::<T>();
        Ok(self.derived_index(&T::DESCRIPTION.indexes[index.0])?.rows()?.map(move |row| read(binding, row)))
    }

    /// Begins a [`Search`] that returns `T`. Its terms name the indexes that the consumer has declared.
    ///
    /// # Errors
    /// `Invalid` if the version has no type that `T` can read.
    pub fn search_for<'s, T: FromRow<'s>>(&'s self) -> Result<Search<'s, Result<T>>> {
        let table = &self.tables[self.binding::<T>()?.table];
        self.report_if_borrowing::<T>();
        Ok(Search::new(self, table, |state, row| read(state.binding::<T>()?, row)))
    }

    /// Notes a read of plain rows if `T` borrows from them.
    #[inline(always)]
    pub(super) fn report_if_borrowing<'s, T: FromRow<'s>>(&self) {
        if T::FROM_WORDS.is_none() {
            self.report_plain_read(
                T::DESCRIPTION.name,
                PlainRead::BorrowingStruct(std::any::type_name::<T>()),
            );
        }
    }

    #[inline(always)]
    pub(crate) fn binding<T: Record>(&self) -> Result<&Binding> {
        self.binding_of(TypeId::of::<T::Static>(), &T::DESCRIPTION)
    }

    #[inline(always)]
    pub(crate) fn binding_of(&self, id: TypeId, own: &Description) -> Result<&Binding> {
        let mut list = &*self.bindings;
        loop {
            match list.0.get() {
                Some((binding, _)) if binding.id == id => return Ok(binding),
                Some((_, rest)) => list = rest,
                None => self.bind(list, id, own)?,
            }
        }
    }

    /// Fills the `end` of the list, unless another thread is faster.
    #[cold]
    fn bind(&self, end: &Bindings, id: TypeId, own: &Description) -> Result<()> {
        let table = table_index(own.name, self)?;
        let index = self.schema.find_type(own.name).expect("a table is of a type of its schema");
        let plan = Plan::new(&self.schema, self.schema.record_type(index), own)?;
        let wanted = Wanted::only(plan.pointers());
        end.0.get_or_init(|| (Binding { id, table, plan, wanted }, Box::default()));
        if let Some(listener) = self.name_listener() {
            listener.name_record(id, *own);
        }
        Ok(())
    }

    /// Converts a searched value to the types of these fields.
    #[inline]
    pub(super) fn stored<'v, 'n>(
        &self,
        value: &'v impl Value,
        fields: impl Iterator<Item = &'n Node>,
    ) -> Result<Scalars<'v>> {
        let mut values = Scalars::new();
        value.searched(&mut values)?;
        for (value, field) in values.iter_mut().zip(fields) {
            *value = std::mem::replace(value, Scalar::Null).stored_in(&self.schema, field);
        }
        Ok(values)
    }

    fn derived_index(&self, own: &IndexDescription) -> Result<&Index> {
        let message = || {
            format!("the consumer has no index {}; name the struct in `ConsumerBuilder::record`", own.name)
        };
        self.index(own.name).ok_or_else(|| Error::new(ErrorKind::Invalid, message()))
    }
}

#[inline(always)]
fn read<'s, T: FromRow<'s>>(Binding { plan, wanted, .. }: &'s Binding, row: Row<'s>) -> Result<T> {
    named(match T::FROM_WORDS {
        Some(from_words) if row.is_packed() => {
            row.with_pointers(wanted, |words| from_words(plan, words.undamaged()?))
        }
        _ => T::from_stored_row(plan, row),
    })
}

/// Adds the name of the type to an error.
#[inline(always)]
pub(super) fn named<T: Record>(record: Mapped<T>) -> Result<T> {
    record.map_err(|error| error.within(T::DESCRIPTION.name).into())
}

fn index_values<'v>(values: &'v [Scalar<'_>]) -> Result<SmallVec<IndexValue<'v>, 4>> {
    let converted = values.iter().map(|value| {
        Ok(match value {
            Scalar::Null => IndexValue::Null,
            Scalar::Bool(value) => IndexValue::Bool(*value),
            Scalar::Integer(value) => IndexValue::Int(*value),
            Scalar::Float32(value) => IndexValue::from(*value),
            Scalar::Float(value) => IndexValue::Float(*value),
            Scalar::Text(text) => IndexValue::Text(text),
            Scalar::Decimal(text) => IndexValue::Text(text),
            Scalar::Bytes(bytes) => IndexValue::Data(bytes),
            Scalar::Nanoseconds(_) => Err(MappingError::expected("a value in the unit of the field", value))?,
        })
    });
    converted.collect()
}
