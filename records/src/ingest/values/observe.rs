//! The first pass, which collects the names and types of all values.

use std::collections::HashMap;

use hollowcast::internal::prelude::*;
use hollowcast::schema::infer::{ObjectShape, Place, Shape};
use hollowcast::schema::limits::NODES;
use hollowcast::schema::{Schema, StructIndex};

use super::encode::{ChunkRestater, FileRestater, Restater};
use super::json_nulls::with_null_advice;
use super::long_numbers::{LongNumbers, is_long_number};
use super::table::{Remarks, survey};
use crate::ingest::bytes::{BytesRead, Fault, Format, InputError};
use crate::ingest::rows::json_lines::{Document, MAX_LINE, Number, RecordParser, Value};
use crate::ingest::rows::json_records::{check_header, with_suggestion};
use crate::ingest::rows::{Chunk, DigitCheck, Source, StoredRecords, is_code, is_too_precise, process};

/// Returns the shape of the records in these files.
///
/// A `Place` in the shape has the index of its file in `sources`. The shape contains all columns of a CSV file, in order, also columns without values.
pub fn observe(sources: &[Source], bytes_read: &BytesRead<'_>) -> Result<ObjectShape, InputError> {
    let outlook = Outlook {
        record: None,
        key: &[],
        given: &[],
        may_replace: false,
        adds_empty: true,
        reads_all: true,
        notice: &|_| {},
        restater: None,
        stored: None,
    };
    Ok(joined(observe_each(sources, &outlook, bytes_read, &mut Remarks::default())?))
}

/// What the first pass knows of the type. With it, Parquet and Arrow can skip the values of most columns, and other files the second pass.
#[cfg_attr(not(feature = "columnar"), allow(dead_code))]
pub(crate) struct Outlook<'a> {
    /// The struct of the records, if the type exists.
    pub(crate) record: Option<(&'a Schema, StructIndex)>,
    pub(crate) key: &'a [String],
    /// The columns to which the user gives a type.
    pub(crate) given: &'a [&'a str],
    /// Whether the fields may get other types.
    pub(crate) may_replace: bool,
    /// Whether a column without values gets a field.
    pub(crate) adds_empty: bool,
    pub(crate) reads_all: bool,
    pub(crate) notice: &'a dyn Fn(String),
    pub(crate) restater: Option<&'a Restater<'a>>,
    pub(crate) stored: Option<&'a dyn StoredRecords>,
}

/// Returns the shape of the records of all `files`.
pub(crate) fn joined(files: Vec<ObjectShape>) -> ObjectShape {
    let mut records = ObjectShape::default();
    for file in files {
        records.merge(file);
        records.shrink();
    }
    records
}

/// Returns the shape of each file.
pub(crate) fn observe_each(
    sources: &[Source],
    outlook: &Outlook<'_>,
    bytes_read: &BytesRead<'_>,
    remarks: &mut Remarks,
) -> Result<Vec<ObjectShape>, InputError> {
    let shape_of = |(source, file): (&Source, u32)| {
        let mut records = ObjectShape::default();
        match source.format() {
            Format::JsonLines | Format::Json => {
                let restater = outlook.restater.and_then(|restater| restater.file(source, None));
                observe_lines(
                    source,
                    file,
                    restater.as_ref(),
                    bytes_read,
                    &mut records,
                    &mut remarks.long_numbers,
                )?;
                if match_members(source, &records) {
                    outlook.restater.inspect(|restater| restater.give_up());
                    records = ObjectShape::default();
                    observe_lines(source, file, None, &|_| {}, &mut records, &mut remarks.long_numbers)?;
                }
                check_header(source)?;
                remarks.about_document(source);
            }
            Format::Parquet => {}
            Format::Csv | Format::Tsv => {
                records = survey(source, file, outlook, bytes_read, remarks)?;
            }
        }
        Ok(records)
    };
    let shapes = sources.iter().zip(0..).map(shape_of).collect::<Result<Vec<_>, InputError>>();
    #[cfg(feature = "columnar")]
    let shapes = super::columnar::observe_tables(sources, outlook, bytes_read, shapes?);
    shapes
}

/// Adds the partition columns of each file to its shape. They are text, unless a field or an option says otherwise.
pub(crate) fn observe_partitions(sources: &[Source], shapes: &mut [ObjectShape]) {
    for ((source, records), file) in sources.iter().zip(shapes).zip(0..) {
        observe_partition(source, file, records);
    }
}

fn observe_partition(source: &Source, file: u32, records: &mut ObjectShape) {
    if !records.side.seen() && records.members().is_empty() {
        return;
    }
    let (count, place) = (records.side.count, Place { file, line: records.side.first.line.max(1) });
    for column in &source.origin.partition {
        if records.members().iter().any(|member| member.name == column.name) {
            continue;
        }
        let Some(shape) = records.member(&mut 0, &column.name, place).filter(|_| count > 0) else { continue };
        shape.cells = true;
        match (&column.value, column.plain()) {
            (Some(text), _) if source.table().expected.takes_text(&column.name) => {
                shape.observe_text(text, place);
            }
            (None, _) | (_, "") => shape.observe_null(place),
            (_, "true" | "True" | "TRUE" | "false" | "False" | "FALSE") => shape.observe_bool(place),
            (Some(text), plain) => match Number::parse(plain) {
                Some(number) => observe_number(shape, number, place),
                None => shape.observe_text(text, place),
            },
        }
        // Each record has the value.
        let sides =
            [&mut shape.null, &mut shape.boolean, &mut shape.integer, &mut shape.float, &mut shape.text];
        for side in sides {
            side.count *= count;
        }
    }
}

/// Gives the members whose names resemble those of fields to these fields. Returns whether there are any.
fn match_members(source: &Source, records: &ObjectShape) -> bool {
    let expected = source.expected();
    let unknown = records.members().iter().filter(|member| !expected.has(&member.name));
    let names: HashMap<_, _> =
        unknown.filter_map(|it| Some((it.name.clone(), expected.similar(&it.name)?.to_owned()))).collect();
    !names.is_empty() && source.table().decided.members.set(names).is_ok()
}

fn observe_lines(
    source: &Source,
    file: u32,
    restater: Option<&FileRestater<'_>>,
    bytes_read: &BytesRead<'_>,
    records: &mut ObjectShape,
    long_numbers: &mut LongNumbers,
) -> Result<(), InputError> {
    let work = |parser: &mut RecordParser<'_>, chunk: &Chunk| {
        let (mut observer, mut long) = (ObjectObserver::default(), LongNumbers::default());
        let mut restated = restater.and_then(FileRestater::chunk);
        for_each_line(source, chunk, |line, bytes| {
            let Some(document) = parser.parse(chunk, bytes)? else { return Ok(()) };
            if observer.observe(&document, Place { file, line }) {
                long.search(document.members(), (source.name(), line));
            }
            if let Some(restated) = &mut restated {
                restated.object(line, &document);
            }
            Ok(())
        })?;
        Ok((observer.shape, long, restated.map(ChunkRestater::finish)))
    };
    let merge = |(shape, long, restated)| {
        if let (Some(restater), Some(part)) = (restater, restated) {
            restater.add(&part);
        }
        long_numbers.merge(long);
        records.merge(shape);
        records.shrink();
        Ok(())
    };
    process(source, bytes_read, || RecordParser::new(source), work, merge)
        .map_err(|error| with_suggestion(source, with_null_advice(error)))
}

/// Collects the shape of JSON objects, one after another.
#[derive(Clone, Debug)]
pub struct ObjectObserver {
    /// The shape of the objects so far.
    pub shape: ObjectShape,
    room: usize,
    digit_check: DigitCheck,
}

impl Default for ObjectObserver {
    fn default() -> Self {
        Self { shape: ObjectShape::default(), room: 2 * NODES, digit_check: DigitCheck { tries_left: 64 } }
    }
}

impl ObjectObserver {
    /// Adds an object. Returns whether it has a number that a float may round.
    #[inline]
    pub fn observe(&mut self, document: &Document<'_>, place: Place) -> bool {
        self.shape.observe(place);
        let (mut cursor, mut has_long) = (0, false);
        for (name, value) in document.members() {
            if let Some(column) = self.shape.member(&mut cursor, name, place) {
                has_long |= observe_value(column, value, place, &mut self.room, &mut self.digit_check);
            }
        }
        if self.room < NODES {
            self.shape.shrink();
            self.room = 2 * NODES;
        }
        has_long
    }
}

/// Runs `each` on all lines of a chunk, with their numbers. An object of [`Format::Json`] counts as a line.
pub(super) fn for_each_line(
    source: &Source,
    chunk: &Chunk,
    mut each: impl FnMut(u64, &[u8]) -> Result<(), Fault>,
) -> Result<(), InputError> {
    if source.format() == Format::Json {
        return chunk.objects.iter().try_for_each(|object| {
            let text = &chunk.bytes[object.bytes.clone()];
            refuse_too_long(source, object.number, text.len())?;
            let done = each(object.number, text).map_err(|fault| object.locate(text, fault));
            done.map_err(|(line, fault)| source.error(line, fault))
        });
    }
    let mut rest = chunk.bytes.as_slice();
    let mut number = chunk.first_line;
    while !rest.is_empty() {
        let end = memchr::memchr(b'\n', rest).unwrap_or(rest.len());
        refuse_too_long(source, number, end)?;
        each(number, &rest[..end]).map_err(|fault| source.error(number, fault))?;
        rest = rest.get(end + 1..).unwrap_or_default();
        number += 1;
    }
    Ok(())
}

#[inline]
fn refuse_too_long(source: &Source, line: u64, bytes: usize) -> Result<(), InputError> {
    if bytes <= MAX_LINE {
        return Ok(());
    }
    let file = source.name().to_owned();
    Err(InputError::TooLong { file, line, limit: MAX_LINE, advice: ": split the record" })
}

/// `room` is the number of members that may still be added to the shape of the records. Returns whether a float would round a number.
fn observe_value(
    shape: &mut Shape,
    value: Value<'_>,
    place: Place,
    room: &mut usize,
    check: &mut DigitCheck,
) -> bool {
    let mut has_long = false;
    match value {
        Value::Null => shape.observe_null(place),
        Value::Bool(_) => shape.observe_bool(place),
        Value::Text(text) => {
            shape.observe_text(text, place);
            has_long = is_long_number(text, check) || is_code(text);
        }
        Value::Number(number) => {
            observe_number(shape, number, place);
            has_long =
                !number.is_integer() && (is_too_precise(number.text()) || check.changes(number.text()));
        }
        Value::Object(members) => {
            let (object, mut cursor) = (shape.observe_object(place), 0);
            for (name, value) in members {
                has_long |= observe_value(
                    object.member_or_values(&mut cursor, name, place, room),
                    value,
                    place,
                    room,
                    check,
                );
            }
        }
        Value::List(elements) => {
            let element = shape.observe_list(place);
            elements
                .into_iter()
                .for_each(|value| has_long |= observe_value(element, value, place, room, check));
        }
    }
    has_long
}

pub(super) fn observe_number(shape: &mut Shape, number: Number<'_>, place: Place) {
    if !number.is_integer() {
        shape.observe_digits(number.text());
    }
    match number.integer() {
        Some(integer) => shape.observe_integer(integer.negative, integer.magnitude, place),
        None if number.is_integer() && number.float64().is_none() => shape.observe_huge_integer(place),
        None if number.whole().is_some() => shape.observe_whole_float(place),
        None => shape.observe_float(place),
    }
}
