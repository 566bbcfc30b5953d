//! Encodes batches of Arrow that come from no file, such as the share of a frame that one machine has.

use arrow_array::RecordBatch;
use hollowcast::advice::{Message, escaped};
use hollowcast::schema::{Schema, TypeIndex};
use hollowcast::{Error, ErrorKind, Result};

use super::EncodeOptions;
use super::column_plan::StructPlan;
use super::columns::{RowEncoder, refuse_null_key, route};
use super::record::Target;
use crate::ingest::bytes::Fault;
use crate::ingest::values::columnar::{Column, Heading, Kind};

/// Encodes the rows of batches on the calling thread, to the records that a whole frame would yield.
pub struct BatchEncoder<'s>(Target<'s>);

impl<'s> BatchEncoder<'s> {
    /// Creates an encoder for a type.
    #[must_use]
    pub fn new(schema: &'s Schema, record_type: TypeIndex, options: EncodeOptions<'s>) -> Self {
        Self(Target::new(schema, record_type, options))
    }

    /// Passes each row to `sink`, as a message of a single segment.
    ///
    /// # Errors
    /// `Invalid` for the first row that does not fit or that `sink` refuses. Rows have no numbers here, so the error names the key.
    pub fn encode(&self, batch: &RecordBatch, sink: &mut dyn FnMut(&[u64]) -> Result<()>) -> Result<()> {
        let (target, structure) = (&self.0, self.0.record_type.structure);
        let headings = Heading::all(batch.schema_ref().fields(), &mut Kind::in_frame);
        let mut headings = headings.map_err(|error| Error::new(ErrorKind::Invalid, error))?;
        Heading::find_fields(&mut headings, target.schema(), structure);
        let (headings, arrays): (Vec<_>, Vec<_>) = (headings.into_iter().zip(batch.columns()))
            .filter(|(heading, _)| heading.field_type.is_some() || !heading.is_unnamed_index())
            .unzip();
        let columns: Vec<_> =
            headings.iter().zip(arrays).map(|(heading, array)| Column::new(heading, &**array)).collect();
        let plan = StructPlan::new(target, structure, &headings);
        let key: Vec<_> = target.key_in_file().map(|names| (&names[..], route(&headings, names))).collect();
        let mut encoder = RowEncoder::new(target, false);
        let mut encode = |row| {
            key.iter().try_for_each(|(names, route)| refuse_null_key(names, route, &columns, row))?;
            sink(encoder.record(&plan, &columns, row)?).map_err(Fault::Refused)
        };
        (0..batch.num_rows()).try_for_each(|row| {
            encode(row).map_err(|fault| {
                let parts = key.iter().map(|(names, route)| {
                    let value = described(route, &columns, row).unwrap_or_else(|| "null".to_owned());
                    format!("{}={value}", escaped(&names.join(".")))
                });
                self.error(&parts.collect::<Vec<_>>(), fault)
            })
        })
    }

    fn error(&self, key: &[String], fault: Fault) -> Error {
        let row =
            if key.is_empty() { "a row".to_owned() } else { format!("the row with {}", key.join(", ")) };
        let place = Message::new(format!("type {}: {row}: ", self.0.record_type.name));
        let problem = match fault {
            Fault::Refused(error) => error.message(),
            other => Message::new(other.to_string()),
        };
        Error::advising(ErrorKind::Invalid, place + problem)
    }
}

/// Describes the value that a row has at the end of a route. Returns `None` if it has none.
fn described(route: &[usize], columns: &[Column<'_>], row: usize) -> Option<String> {
    let (first, rest) = route.split_first()?;
    let column = &columns[*first];
    let at = column.index(row)?;
    match column.heading.kind {
        Kind::Struct(_) => described(rest, &column.children, at),
        Kind::List { .. } => None,
        _ => column.value(at, &mut String::new()).ok().map(|value| value.describe()),
    }
}
