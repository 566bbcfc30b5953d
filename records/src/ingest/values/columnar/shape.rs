//! The first pass: declares the columns of tables by their types.
//!
//! The values of a column are read only if they decide its type, or may not fit its field.

use std::collections::{HashMap, HashSet};

use hollowcast::schema::infer::{Member, ObjectShape, Place, Shape, Side};
use hollowcast::schema::{Logical, Type};

use super::declaration::Declaration;
use super::stand_ins::StandIns;
use super::value::{is_whole, nanoseconds};
use super::{Column, Heading, Kind, Rows, Stored, TableReader, decimal};
use crate::ingest::bytes::{BytesRead, Fault, Format, InputError};
use crate::ingest::rows::Source;
use crate::ingest::rows::json_lines::Value;
use crate::ingest::values::observe::Outlook;

/// Stands for a text that is no number.
pub(super) const WORD: &str = "-";

/// Fills in the shapes of the tables among `sources`. `shapes` has those of the other files.
pub(in crate::ingest) fn observe_tables(
    sources: &[Source],
    outlook: &Outlook<'_>,
    bytes_read: &BytesRead<'_>,
    mut shapes: Vec<ObjectShape>,
) -> Result<Vec<ObjectShape>, InputError> {
    let open = |source| {
        let mut table = TableReader::open(source)?;
        outlook
            .record
            .iter()
            .for_each(|(schema, index)| Heading::find_fields(&mut table.headings, schema, *index));
        Ok::<_, InputError>(table)
    };
    let tables = || sources.iter().enumerate().filter(|(_, source)| source.format() == Format::Parquet);
    // The values decide if files disagree. Tables are opened twice, because there may be more of them than open files.
    let in_text: HashSet<_> =
        shapes.iter().flat_map(ObjectShape::members).map(|it| it.name.clone()).collect();
    let (mut kinds, mut disputed) = (HashMap::new(), in_text.clone());
    for (_, source) in tables().filter(|_| sources.len() > 1) {
        for Heading { name, kind, .. } in open(source)?.headings {
            if *kinds.entry(name.clone()).or_insert_with(|| kind.clone()) != kind {
                disputed.insert(name);
            }
        }
    }
    let (mut all, mut declared, mut noted) = (ObjectShape::default(), Vec::new(), HashSet::new());
    for (file, source) in tables() {
        let table = open(source)?;
        if let Some(name) = table.hidden_index().filter(|name| noted.insert(name.clone())) {
            outlook.report_hidden_index(source, &name)?;
        }
        let (kept, left_out): (Vec<_>, Vec<_>) =
            table.headings.iter().enumerate().partition(|(_, heading)| outlook.keeps(heading));
        for (_, Heading { name, .. }) in left_out.into_iter().filter(|(_, it)| noted.insert(it.name.clone()))
        {
            (outlook.notice)(format!(
                "column {name} of {} is the index of pandas and is left out",
                source.name()
            ));
        }
        for path in
            table.headings.iter().flat_map(strings_for_data).filter(|path| noted.insert((*path).to_owned()))
        {
            (outlook.notice)(format!(
                "column {path} of {} has strings, which its field of the type Data reads as base64",
                source.name()
            ));
        }
        let rounded =
            table.headings.iter().flat_map(doubles_for_floats).filter(|path| !outlook.given.contains(path));
        for path in rounded.filter(|path| !source.is_frame() && noted.insert((*path).to_owned())) {
            (outlook.notice)(format!(
                "column {path} of {} has floats of 64 bits, which its field of the type Float32 rounds",
                source.name()
            ));
        }
        let is_read = |heading: &Heading| {
            disputed.contains(&heading.name)
                || outlook.needs_values(heading)
                || heading.may_leave_unfilled()
                    && !outlook.key.contains(&heading.name)
                    && !source.has_only_types()
        };
        let read: Vec<_> = kept.iter().filter(|(_, heading)| is_read(heading)).map(|(at, _)| *at).collect();
        let (records, place) = (&mut shapes[file], Place { file: file as u32, line: 1 });
        *records = without_rows(kept.iter().map(|(_, heading)| *heading));
        match table.rows() {
            _ if source.has_only_types() => {
                StandIns { outlook, place }.members(&mut read.iter().map(|at| &table.headings[*at]), records);
            }
            Some(count) if read.is_empty() => {
                bytes_read(source.size()?);
                (records.side.count, records.side.first) = (count, place);
            }
            _ => observe_values(&table, &read, place.file, bytes_read, records)?,
        }
        all.merge(records.clone());
        declared.push((file, kept.into_iter().map(|(_, heading)| heading.clone()).collect::<Vec<_>>()));
    }
    let needs_empty_files = outlook.record.is_none() && !shapes.iter().any(|records| records.side.seen());
    for (file, headings) in declared {
        let records = &mut shapes[file];
        if !records.side.seen() && !needs_empty_files {
            *records = ObjectShape::default();
            continue;
        }
        let (place, is_frame) = (Place { file: file as u32, line: 1 }, sources[file].is_frame());
        // A label would restrict the values of the other files.
        let headings = headings.iter().filter(|heading| !in_text.contains(&heading.name));
        Declaration { outlook, place, is_frame }.members(&mut { headings }, records, Some(&all));
    }
    Ok(shapes)
}

/// Returns the paths of the strings in a column whose fields have bytes.
fn strings_for_data(heading: &Heading) -> Vec<&str> {
    match (&heading.kind, &heading.field_type) {
        (Kind::Text, Some(Type::Data)) => vec![&heading.path],
        _ => heading.children().iter().flat_map(strings_for_data).collect(),
    }
}

/// Returns the paths of the lists in a column whose floats have more bits than their fields.
fn doubles_for_floats(heading: &Heading) -> Vec<&str> {
    match (&heading.kind, &heading.field_type) {
        (Kind::Float64 { .. }, Some(Type::Float32)) if heading.path.ends_with("[]") => vec![&heading.path],
        _ => heading.children().iter().flat_map(doubles_for_floats).collect(),
    }
}

fn without_rows<'a>(headings: impl Iterator<Item = &'a Heading>) -> ObjectShape {
    let columns = headings.map(|heading| Member { name: heading.name.clone(), shape: Shape::default() });
    ObjectShape::of_table(Side::default(), columns.collect())
}

impl Outlook<'_> {
    /// Refuses a file whose key is an index that pandas has not written. Another such index gets a note.
    fn report_hidden_index(&self, source: &Source, name: &str) -> Result<(), InputError> {
        let problem = format!("{name} is the index of pandas, which has written no column for it");
        if self.key.iter().any(|column| column == name)
            && source.origin.partition.iter().all(|it| it.name != name)
        {
            let message = format!("the key {problem}; write the file with `to_parquet(index=True)`");
            return Err(source.read_error(0, std::io::Error::other(message)));
        }
        (self.notice)(format!("{}: {problem}, so it is left out", source.name()));
        Ok(())
    }

    fn keeps(&self, heading: &Heading) -> bool {
        let is_named = || self.key.contains(&heading.name) || self.given.contains(&&heading.name[..]);
        !heading.is_unnamed_index() || heading.field_type.is_some() || is_named()
    }

    fn needs_values(&self, heading: &Heading) -> bool {
        let decide_type = match heading.kind {
            Kind::Null | Kind::Int96 | Kind::Integer { bits: 64, is_signed: false } => true,
            _ => heading.kind.is_long_decimal(),
        };
        let decide = match &heading.field_type {
            Some(value_type) if !suits(heading, value_type) => true,
            Some(_) => decide_type && self.may_replace,
            None if !self.adds_empty => true,
            None => decide_type && (heading.kind != Kind::Null || heading.path.ends_with("[]")),
        };
        decide
            || self.reads_all
            || self.given.contains(&&heading.path[..])
            || heading.children().iter().any(|child| self.needs_values(child))
    }
}

/// Whether a field takes all values of a column, unless they are out of its range.
pub(super) fn suits(heading: &Heading, value_type: &Type) -> bool {
    let is_signed = matches!(value_type, Type::Int8 | Type::Int16 | Type::Int32 | Type::Int64);
    let is_unsigned = matches!(value_type, Type::UInt8 | Type::UInt16 | Type::UInt32 | Type::UInt64);
    match (&heading.kind, value_type) {
        (_, Type::Text) if heading.field_label == Some(Logical::Json) => true,
        (Kind::Integer { is_signed: true, .. } | Kind::Duration(_), _) => is_signed,
        (Kind::Integer { bits, .. }, _) => is_unsigned || is_signed && *bits < 64,
        (Kind::Null, _)
        | (Kind::Bool, Type::Bool)
        | (Kind::Float32 | Kind::Float64 { .. }, Type::Float32 | Type::Float64)
        | (Kind::Decimal { .. }, Type::Float64 | Type::Text)
        | (Kind::Text | Kind::Json { .. } | Kind::Spelled(_) | Kind::Int96 | Kind::Bytes(_), Type::Text)
        | (Kind::Text, Type::Enum(_))
        | (Kind::Bytes(_), Type::Data)
        | (Kind::List { .. }, Type::List(_))
        | (Kind::Struct(_), Type::Struct(_)) => true,
        (Kind::Decimal { scale, .. }, _) => *scale == 0 && (is_signed || is_unsigned),
        _ => false,
    }
}

fn observe_values(
    table: &TableReader<'_>,
    selected: &[usize],
    file: u32,
    bytes_read: &BytesRead<'_>,
    records: &mut ObjectShape,
) -> Result<(), InputError> {
    let work = |text: &mut String, rows: &Rows<'_>| {
        let mut shape = without_rows(rows.columns.iter().map(|column| column.heading));
        rows.for_each(|line, row| {
            let place = Place { file, line };
            shape.observe(place);
            observe_members(&rows.columns, row, &mut shape, place, text)
        })?;
        Ok(shape)
    };
    let merge = |shape| {
        records.merge(shape);
        Ok(())
    };
    table.process(selected, bytes_read, String::new, work, merge)
}

fn observe_members(
    columns: &[Column<'_>],
    row: usize,
    object: &mut ObjectShape,
    place: Place,
    text: &mut String,
) -> Result<(), Fault> {
    let mut cursor = 0;
    for column in columns {
        if let Some(shape) = object.member(&mut cursor, &column.heading.name, place) {
            observe(column, row, shape, place, text).map_err(|fault| fault.within(&column.heading.name))?;
        }
    }
    Ok(())
}

fn observe(
    column: &Column<'_>,
    row: usize,
    shape: &mut Shape,
    place: Place,
    text: &mut String,
) -> Result<(), Fault> {
    let Some(at) = column.index(row) else {
        shape.observe_null(place);
        return Ok(());
    };
    match &column.heading.kind {
        Kind::Struct(_) => observe_members(&column.children, at, shape.observe_object(place), place, text)?,
        Kind::List { .. } => {
            let element = shape.observe_list(place);
            for (index, row) in column.elements(at).enumerate() {
                observe(&column.children[0], row, element, place, text)
                    .map_err(|fault| fault.within(&index))?;
            }
        }
        Kind::Text | Kind::Json { .. } | Kind::Bytes(_) => {
            let Value::Text(text) = column.value(at, text)? else { unreachable!("the column has texts") };
            shape.observe_text(text, place);
        }
        kind => observe_stored(kind, column.stored(at), shape, place),
    }
    Ok(())
}

pub(super) fn observe_stored(kind: &Kind, value: Stored<&[u8]>, shape: &mut Shape, place: Place) {
    let has_64_bits = |value| (i128::from(i64::MIN)..=i128::from(u64::MAX)).contains(&value);
    match (kind, value) {
        (Kind::Int96, Stored::Bytes(time)) => {
            shape.observe_text(WORD, place);
            shape.large.count += u64::from(i64::try_from(nanoseconds(time)).is_err());
        }
        (Kind::Spelled(_), _) | (_, Stored::Bytes(_)) => shape.observe_text(WORD, place),
        (&Kind::Decimal { scale, .. }, Stored::Integer(units)) if scale > 0 || !has_64_bits(units) => {
            match decimal::float(units, scale) {
                Some(_) => shape.observe_float(place),
                None => shape.observe_text(WORD, place),
            }
        }
        (_, Stored::Integer(value)) => shape.observe_integer(value < 0, value.unsigned_abs() as u64, place),
        (Kind::Float64 { has_integers: true }, Stored::Float64(value)) if is_whole(value) => {
            shape.observe_integer(value < 0.0, value.abs() as u64, place);
        }
        (_, Stored::Float32(_) | Stored::Float64(_)) => shape.observe_float(place),
        (_, Stored::Bool(_)) => shape.observe_bool(place),
    }
}
