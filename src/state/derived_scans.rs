//! Scans that return the structs of `#[derive(Record)]`.

use either::Either;

use super::derived::{Binding, FromRow, named};
use super::scan::FieldColumns;
use super::{Row, State};
use crate::error::Result;
use crate::format::sections::packed::{UnpackedRow, Wanted};
use crate::record::private::Mapped;
use crate::record::{FieldCondition, FieldFilter};
use crate::state::packed::PackedRow;
use crate::state::scan::TableScans;
use crate::wire::StructReader;

impl State {
    /// Iterates over all records, in no particular order. Of a partial type, these are the records of the part.
    ///
    /// [`State::all_where`] is much faster than a filter on this iterator.
    ///
    /// # Errors
    /// `Invalid` if `T` does not match the schema.
    pub fn all<'s, T: FromRow<'s>>(&'s self) -> Result<impl Iterator<Item = Result<T>>> {
        let binding = self.binding::<T>()?;
        self.report_if_borrowing::<T>();
        let table = &self.tables[binding.table];
        Ok(match T::FROM_WORDS.filter(|_| table.has_packed_rows()) {
            Some(from_words) => {
                let mut buffer = UnpackedRow::default();
                Either::Left(table.scan_rows().map(move |row| {
                    let record = row.read_in_order(&binding.wanted, &mut buffer).undamaged();
                    named(record.map_err(Into::into).and_then(|record| from_words(&binding.plan, record)))
                }))
            }
            None => Either::Right(table.rows().map(move |row| named(T::from_stored_row(&binding.plan, row)))),
        })
    }

    /// Iterates over the records whose `field` is within a range of numbers, or equals a string or a bool.
    ///
    /// This needs no index, and decodes only the matches. They come in no particular order. Of packed rows, the first
    /// call for a field builds a column of up to four bytes a record, by which later calls test 64 records at a time.
    ///
    /// - `field` is a field of `T` itself, by its name in the dataset. An enum without data is compared by the stored
    ///   name of its variant, and a date, a UUID or a decimal by its text, in any spelling.
    /// - A range may have any type of integers or floats, whatever the type of the field is.
    /// - Null and NaN never match, also if the field has a default. Nothing matches in a version without the field.
    ///
    /// ```
    /// #[derive(Debug, PartialEq, hollowcast::Record)]
    /// struct Item {
    ///     #[hollowcast(key)]
    ///     sku: u32,
    ///     brand: Option<String>,
    ///     price: f64,
    /// }
    ///
    /// # #[tokio::main]
    /// # async fn main() -> hollowcast::Result<()> {
    /// let items = [
    ///     Item { sku: 1, brand: Some("Acme".into()), price: 4.99 },
    ///     Item { sku: 2, brand: None, price: 12.5 },
    /// ];
    /// let consumer = hollowcast::testing::consumer(&items).await?;
    /// let state = consumer.read();
    /// for item in state.all_where::<Item>("price", 10.0..20.0)? {
    ///     assert_eq!(item?.sku, 2);
    /// }
    /// let of_acme = state.all_where::<Item>("brand", "Acme")?.collect::<Result<Vec<_>, _>>()?;
    /// assert_eq!(of_acme, items[..1]);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// `Invalid` if `T` does not match the schema, if it has no such field, or if the condition does not fit its type.
    pub fn all_where<'s, T: FromRow<'s>>(
        &'s self,
        field: &str,
        condition: impl FieldCondition,
    ) -> Result<impl Iterator<Item = Result<T>>> {
        let binding = self.binding::<T>()?;
        let filter = FieldFilter::new(&binding.plan, &T::DESCRIPTION, field, condition.asked());
        let filter = filter.map_err(|error| error.within(T::DESCRIPTION.name))?;
        self.report_if_borrowing::<T>();
        let table = &*self.tables[binding.table];
        if T::FROM_WORDS.is_none() {
            table.note_scan();
        }
        let columns = filter.for_column().map(|(field, test)| (FieldColumns::new(table, field), test));
        let tested = Wanted::only(filter.tested.iter().copied());
        let parts = table.scan_parts().take(if filter.can_match() { usize::MAX } else { 0 });
        let mut rows = parts.flat_map(move |part| {
            let mut selection = part.select();
            if let Some((columns, test)) = &columns {
                selection.narrow(columns, *test);
            }
            selection.rows()
        });
        Ok(std::iter::from_fn(move || {
            rows.find_map(
                #[inline(always)]
                |row| read_if(binding, row, &tested, |record| filter.holds(record)),
            )
        }))
    }
}

/// Reads a record if it passes `test`, which sees the `tested` pointers. Only a struct that borrows reads a plain row.
#[inline(always)]
fn read_if<'s, T: FromRow<'s>>(
    Binding { plan, wanted, .. }: &'s Binding,
    row: Row<'s>,
    tested: &Wanted,
    test: impl Fn(StructReader<'_>) -> Mapped<bool>,
) -> Option<Result<T>> {
    let found = match T::FROM_WORDS {
        Some(from_words) => row.read_if(tested, test, wanted, |record| from_words(plan, record)),
        None => row.read_if(tested, test, &Wanted::NONE, |_| T::from_stored_row(plan, row)),
    };
    found.transpose().map(|record| named(record.flatten()))
}
