//! Finds the timestamps that 64 bits of nanoseconds cannot hold: those before 1677 or after 2262.

use hollowcast::dynamic::{DynamicStruct, DynamicValue};
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::field_values;
use hollowcast::schema::{Field, Logical, TimeUnit};
use rayon::prelude::*;

use super::Exporter;

/// A field of nanoseconds that is exported in microseconds.
#[derive(Debug)]
pub(super) struct WideRange<'s> {
    /// Borrowed from the schema, so its address identifies the field.
    pub(super) label: &'s Logical,
    name: String,
    /// The number of values that lose digits.
    shortened: u64,
}

impl<'s> Exporter<'s> {
    /// Returns a note for each field whose timestamps lose digits in Parquet.
    #[doc(hidden)]
    #[must_use]
    pub fn parquet_notes(&self) -> Vec<String> {
        let note = |WideRange { name, shortened, .. }: &WideRange<'_>| {
            format!(
                "{name} has times outside the years 1677 to 2262, so it is exported in microseconds, which drops the \
                 nanoseconds from {shortened} of its values; JSON lines and CSV keep them"
            )
        };
        self.wide_ranges().iter().filter(|field| field.shortened > 0).map(note).collect()
    }

    /// Reads the whole table at the first call, if the schema has timestamps in nanoseconds.
    pub(super) fn wide_ranges(&self) -> Vec<WideRange<'s>> {
        let (schema, mut fields, mut found) = (self.schema, Vec::new(), Vec::new());
        for parent in schema.structs() {
            for field in parent.fields.iter().filter(|field| field.value_type().is_some()) {
                if let Some(label @ Logical::Timestamp { unit: TimeUnit::Nanosecond, .. }) =
                    schema.logical(parent, field)
                {
                    fields.push(field);
                    found.push(WideRange {
                        label,
                        name: format!("{}.{}", parent.name, field.shown_name()),
                        shortened: 0,
                    });
                }
            }
        }
        let tallies = self.time_tallies.get_or_init(|| self.tally(&fields, &found));
        let wide = found.into_iter().zip(tallies).filter(|(_, tally)| tally.outside > 0);
        wide.map(|(field, tally)| WideRange { shortened: tally.with_nanoseconds, ..field }).collect()
    }

    fn tally(&self, fields: &[&Field], found: &[WideRange<'_>]) -> Vec<TimeTally> {
        let empty = || vec![TimeTally::default(); fields.len()];
        let parts: Vec<_> = self.table.parts().filter(|_| !fields.is_empty()).collect();
        let of_parts = parts.into_par_iter().map(|rows| {
            let mut tallies = empty();
            for row in rows {
                row.with_whole(|record| {
                    let record = DynamicStruct::new(self.schema, self.structure, record);
                    field_values::for_each(record, fields, &mut |at, holder| {
                        tallies[at]
                            .add(holder.value(fields[at]).unwrap_or(DynamicValue::Null), found[at].label);
                    });
                });
            }
            tallies
        });
        of_parts.reduce(empty, |mut all, part| {
            for (sum, tally) in all.iter_mut().zip(part) {
                sum.outside += tally.outside;
                sum.with_nanoseconds += tally.with_nanoseconds;
            }
            all
        })
    }
}

/// Counts the timestamps of a field.
#[derive(Clone, Debug, Default)]
pub(super) struct TimeTally {
    outside: u64,
    with_nanoseconds: u64,
}

impl TimeTally {
    fn add(&mut self, value: DynamicValue<'_>, label: &Logical) {
        match value {
            DynamicValue::List(list) => list.iter().flatten().for_each(|element| self.add(element, label)),
            DynamicValue::Text(text) => {
                // The export reports an invalid value, with its record.
                let count = label.count(text).unwrap_or(0);
                self.outside += u64::from(i64::try_from(count).is_err());
                self.with_nanoseconds += u64::from(count % 1000 != 0);
            }
            _ => {}
        }
    }
}
