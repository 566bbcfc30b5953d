//! The second pass, which converts each line to a record.
//!
//! The mapping accepts the output of `hollowcast::tools::json`. It also accepts integers in strings, and members in any order; a missing member is null or
//! has its default. No data is lost: unknown members with a value, integers that a float cannot represent exactly,
//! and `null` for a plain number that the version populates are refused.

mod batch;
#[cfg(feature = "columnar")]
mod batch_encoder;
#[cfg(feature = "columnar")]
mod column_plan;
#[cfg(feature = "columnar")]
mod columns;
mod duplicates;
mod keyed;
mod labelled;
mod missing;
mod needed;
mod object;
mod outlet;
mod partition;
mod record;
mod restatement;
mod restater;
mod scalar;
mod slot;
mod structure;

use hollowcast::schema::{Schema, TypeIndex};
use hollowcast::state::Table;

#[cfg(feature = "columnar")]
pub use batch_encoder::BatchEncoder;
pub(crate) use duplicates::deliver_distinct;
pub use keyed::KeyedEncoder;
pub use object::ObjectEncoder;
pub(crate) use outlet::{Delivery, KeepRow};
use outlet::{Outlet, Sink};
use record::{RecordEncoder, Target};
pub(crate) use restatement::Restatement;
pub(crate) use restater::Restater;
pub(super) use restater::{ChunkRestater, FileRestater};
pub use scalar::number_bits;
pub(crate) use scalar::{bytes_of_base64, expected_duration};
pub(super) use scalar::{cell_value, duration_bits, misfit, plain_bits};

use super::observe::for_each_line;
use super::table::{Header, explain_row};
use crate::ingest::bytes::{BytesRead, Format, InputError};
use crate::ingest::rows::json_lines::RecordParser;
use crate::ingest::rows::{Chunk, Expected, Source, process};

/// The order in which the sink receives records.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Order {
    /// Any order, from all threads of the pool.
    Any,
    /// The order of the lines, so that the last record of a key wins. Needs memory for the records of some chunks.
    Lines,
}

/// Options of [`encode_with`].
#[derive(Clone, Copy, Debug, Default)]
pub struct EncodeOptions<'t> {
    /// Fields that a record lacks keep their values from the record with its key in this table, also within objects.
    pub merge_into: Option<&'t Table>,
    /// Refuses a record that lacks top-level fields, unless it is merged into another one.
    pub needs_all_fields: bool,
    /// Text fields also accept other values, as their JSON.
    pub converts_to_text: bool,
    /// Refuses unknown members also if they are null or empty.
    pub needs_known_members: bool,
}

/// Converts all lines of these files to records of `record_type` and passes them to `sink`, as messages of a single segment.
///
/// An error is always the first one of the first invalid file, but with [`Order::Any`], `sink` may have received records of later lines. An error of `sink`
/// becomes an error in the line of its record.
pub fn encode<F>(
    sources: &[Source],
    schema: &Schema,
    record_type: TypeIndex,
    order: Order,
    bytes_read: &BytesRead<'_>,
    sink: F,
) -> Result<(), InputError>
where
    F: Fn(&[u64]) -> hollowcast::Result<()> + Sync,
{
    encode_with(sources, schema, record_type, order, EncodeOptions::default(), bytes_read, sink)
}

/// Runs [`encode`] with options.
pub fn encode_with(
    sources: &[Source],
    schema: &Schema,
    record_type: TypeIndex,
    order: Order,
    options: EncodeOptions<'_>,
    bytes_read: &BytesRead<'_>,
    sink: impl Fn(&[u64]) -> hollowcast::Result<()> + Sync,
) -> Result<(), InputError> {
    encode_with_note(sources, schema, record_type, order, options, bytes_read, &sink).map(drop)
}

/// Runs [`encode_with`], and returns the note on the [`Duplicates`](crate::ingest::Duplicates) that it has dropped.
pub fn encode_with_note(
    sources: &[Source],
    schema: &Schema,
    record_type: TypeIndex,
    order: Order,
    options: EncodeOptions<'_>,
    bytes_read: &BytesRead<'_>,
    sink: &Sink<'_>,
) -> Result<Option<String>, InputError> {
    let delivery = match order {
        Order::Any => Delivery::AtOnce,
        Order::Lines => Delivery::InOrder,
    };
    deliver_distinct(sources, (schema, record_type), delivery, options, bytes_read, sink)
}

/// Runs [`encode_with`] with any kind of delivery, and with all duplicates.
pub(crate) fn deliver(
    sources: &[Source],
    schema: &Schema,
    record_type: TypeIndex,
    delivery: Delivery<'_>,
    options: EncodeOptions<'_>,
    bytes_read: &BytesRead<'_>,
    sink: &Sink<'_>,
) -> Result<(), InputError> {
    let mut target = Target::new(schema, record_type, options);
    for source in sources {
        target.begin_file(source);
        let outlet = Outlet { source, delivery, sink };
        match source.format() {
            Format::JsonLines | Format::Json => encode_lines(&target, bytes_read, &outlet)?,
            #[cfg(feature = "columnar")]
            Format::Parquet => columns::encode_table(&target, bytes_read, &outlet)?,
            #[cfg(not(feature = "columnar"))]
            Format::Parquet => unreachable!("such a file is refused when it is opened"),
            Format::Csv | Format::Tsv => encode_rows(&target, bytes_read, &outlet)?,
        }
        source.ensure_unchanged()?;
    }
    Ok(())
}

fn encode_lines(
    target: &Target<'_>,
    bytes_read: &BytesRead<'_>,
    outlet: &Outlet<'_>,
) -> Result<(), InputError> {
    let source = outlet.source;
    let work = |(parser, encoder): &mut (RecordParser<'_>, RecordEncoder<'_>), chunk: &Chunk| {
        outlet.chunk(|pending| {
            for_each_line(source, chunk, |line, bytes| {
                let Some(document) = parser.parse(chunk, bytes)? else { return Ok(()) };
                outlet.give(pending, line, encoder.object(&document)?)
            })
        })
    };
    let worker = || (RecordParser::new(source), RecordEncoder::new(target));
    process(source, bytes_read, worker, work, |batch| outlet.pass_on(&batch))
}

fn encode_rows<'t>(
    target: &'t Target<'t>,
    bytes_read: &BytesRead<'_>,
    outlet: &Outlet<'_>,
) -> Result<(), InputError> {
    let source = outlet.source;
    let header = Header::read(source, &Expected::of(target.schema(), target.index))?;
    let names: Vec<_> = header.names().cloned().collect();
    let columns = target.columns(&names).map_err(|fault| source.error(header.line, fault))?;
    let work = |encoder: &mut RecordEncoder<'t>, chunk: &Chunk| {
        outlet.chunk(|pending| {
            let rows = header.for_each_row(source, chunk, |line, cells| {
                outlet.give(pending, line, encoder.row(&columns, cells)?)
            });
            rows.map(drop)
        })
    };
    process(source, bytes_read, || RecordEncoder::new(target), work, |batch| outlet.pass_on(&batch))
        .map_err(|error| explain_row(source, &header, error))
}
