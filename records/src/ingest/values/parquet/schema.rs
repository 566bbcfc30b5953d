//! Finds the kinds of the columns of a file, and the schema by which they are decoded.

use std::collections::HashSet;
use std::io;
use std::sync::Arc;

use arrow_schema::{DataType, Field, FieldRef, Fields, Schema};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hollowcast::advice::Advice;
use hollowcast::schema::Logical;
use parquet::arrow::{ARROW_SCHEMA_META_KEY, parquet_to_arrow_schema};
use parquet::basic::{ConvertedType, LogicalType, Type as PhysicalType};
use parquet::errors::{ParquetError, Result};
use parquet::file::metadata::FileMetaData;
use parquet::schema::types::{ColumnDescriptor, SchemaDescriptor, Type, TypePtr};

use super::{damaged, decode};
use crate::ingest::bytes::InputError;
use crate::ingest::rows::Source;
use crate::ingest::rows::json_lines::MAX_DEPTH;
use crate::ingest::values::columnar::{Heading, Kind, leaves, repeated, unsupported};

/// Returns the schema for decoding, and the types of its arrays.
pub(super) fn read(metadata: &FileMetaData) -> io::Result<(SchemaDescriptor, Fields)> {
    let stated = metadata.schema_descr();
    check_groups(stated.root_schema(), 0)?;
    let schema = decode(|| with_leaves(&stated.root_schema_ptr(), &mut as_bytes).map(SchemaDescriptor::new))?;
    let fields: Fields =
        decode(|| parquet_to_arrow_schema(&schema, None))?.fields().iter().map(with_views).collect();
    Ok((schema, fields))
}

/// Returns the positions and the headings of the columns that `source` does not omit.
pub(super) fn headings(
    source: &Source,
    metadata: &FileMetaData,
    fields: &Fields,
) -> Result<(Vec<usize>, Vec<Heading>), InputError> {
    let stated = metadata.schema_descr();
    let (written, mut hints) = (decode(|| Ok(schema_of_writer(metadata))).ok().flatten(), Vec::new());
    written.iter().flat_map(Schema::fields).for_each(|field| leaves(field, &mut hints));
    if hints.len() != stated.num_columns() {
        hints.clear();
    }
    let is_from_duckdb = metadata.created_by().is_some_and(|writer| writer.starts_with("DuckDB"));
    let entry = |key: &str| {
        metadata.key_value_metadata()?.iter().find(|it| it.key.strip_prefix("org.apache.spark.") == Some(key))
    };
    let spark = entry("version").and_then(|entry| entry.value.as_deref()).unwrap_or_default();
    // Older releases always have the legacy calendar, and do not say so.
    let has_legacy_dates = entry("legacyDateTime").is_some() || spark.starts_with("2.");
    let has_legacy_int96 =
        entry("legacyINT96").is_some() || spark.starts_with("2.") || spark.starts_with("3.0.");
    let (mut kept, mut names, mut leaves) = (Vec::new(), HashSet::new(), 0..stated.num_columns());
    for (root, (field, group)) in fields.iter().zip(stated.root_schema().get_fields()).enumerate() {
        let name = field.name();
        if source.omits(name) {
            continue;
        }
        if !names.insert(name) {
            return Err(source.read_error(0, repeated(name)));
        }
        let mut classify = |field: &Field, _| {
            let leaf = leaves.find(|leaf| stated.get_column_root_idx(*leaf) == root)?;
            kind(&stated.column(leaf), field.data_type(), hints.get(leaf).copied())
        };
        let heading = match has_variant(group) {
            true => Err(unsupported(name, "the type VARIANT")),
            false => Heading::new(field, name.clone(), 0, &mut classify),
        };
        let mut heading = heading
            .map_err(|error| source.read_error(0, error).advising(Advice::Omit(name.clone()).into()))?;
        if is_from_duckdb {
            heading.allow_infinities();
        }
        heading.use_legacy_calendar(has_legacy_dates, has_legacy_int96);
        kept.push((root, heading));
    }
    Ok(kept.into_iter().unzip())
}

fn has_variant(group: &Type) -> bool {
    let Type::GroupType { basic_info, fields } = group else { return false };
    matches!(basic_info.logical_type_ref(), Some(LogicalType::Variant(_)))
        || fields.iter().any(|field| has_variant(field))
}

/// Refuses groups that the reader would drop, or whose depth would exhaust its stack.
fn check_groups(group: &Type, depth: u32) -> io::Result<()> {
    let Type::GroupType { fields, .. } = group else { return Ok(()) };
    match &fields[..] {
        [] => Err(damaged("a group has no columns")),
        _ if depth > MAX_DEPTH => Err(unsupported(group.name(), "too many levels")),
        fields => fields.iter().try_for_each(|field| check_groups(field, depth + 1)),
    }
}

/// Replaces the columns of a schema for which `replace` returns a type. It is called for each column, in their order.
pub(crate) fn with_leaves(
    field: &TypePtr,
    replace: &mut dyn FnMut(&Type) -> Result<Option<Type>>,
) -> Result<TypePtr> {
    let Type::GroupType { basic_info, fields } = &**field else {
        return Ok(replace(field)?.map_or_else(|| Arc::clone(field), Arc::new));
    };
    let fields = fields.iter().map(|field| with_leaves(field, replace)).collect::<Result<_>>()?;
    Ok(Arc::new(Type::GroupType { basic_info: basic_info.clone(), fields }))
}

/// Has texts decoded as bytes, so that an error names its row, and also INT96, whose conversion to nanoseconds wraps around after the year 2262.
fn as_bytes(column: &Type) -> Result<Option<Type>> {
    let (info, builder) =
        (column.get_basic_info(), |physical| Type::primitive_type_builder(column.name(), physical));
    let bytes = match column.get_physical_type() {
        _ if info.logical_type_ref() == Some(&LogicalType::Unknown) => return Ok(None),
        PhysicalType::INT96 => builder(PhysicalType::FIXED_LEN_BYTE_ARRAY).with_length(12),
        PhysicalType::BYTE_ARRAY if info.converted_type() != ConvertedType::DECIMAL => {
            builder(PhysicalType::BYTE_ARRAY)
        }
        _ => return Ok(None),
    };
    if !info.has_repetition() {
        return Err(ParquetError::General("a column has no repetition".to_owned()));
    }
    bytes.with_repetition(info.repetition()).build().map(Some)
}

/// Has bytes decoded as views into their pages. Otherwise a value of a dictionary is copied for each row that has it.
fn with_views(field: &FieldRef) -> FieldRef {
    let data_type = match field.data_type() {
        DataType::Binary => DataType::BinaryView,
        DataType::List(element) => DataType::List(with_views(element)),
        DataType::Map(entries, is_sorted) => DataType::Map(with_views(entries), *is_sorted),
        DataType::Struct(members) => DataType::Struct(members.iter().map(with_views).collect()),
        _ => return Arc::clone(field),
    };
    Arc::new((**field).clone().with_data_type(data_type))
}

/// Returns the schema that libraries of Arrow store in a file.
fn schema_of_writer(metadata: &FileMetaData) -> Option<Schema> {
    let entry = metadata.key_value_metadata()?.iter().find(|entry| entry.key == ARROW_SCHEMA_META_KEY)?;
    arrow_ipc::convert::try_schema_from_ipc_buffer(&STANDARD.decode(entry.value.as_ref()?).ok()?).ok()
}

/// `written` is the type that the writer had. Only it tells durations and the names of time zones.
fn kind(column: &ColumnDescriptor, decoded: &DataType, written: Option<&DataType>) -> Option<Kind> {
    match (column.converted_type(), decoded, written) {
        (_, DataType::Null, _) => Some(Kind::Null),
        _ if column.physical_type() == PhysicalType::INT96 => Some(Kind::Int96),
        (_, DataType::FixedSizeBinary(16), _) if column.logical_type_ref() == Some(&LogicalType::Uuid) => {
            Some(Kind::Spelled(Logical::Uuid))
        }
        (ConvertedType::UTF8 | ConvertedType::ENUM, ..) => Some(Kind::Text),
        (ConvertedType::JSON, ..) => Some(Kind::Json { is_embedded: false }),
        // BSON and geometries would become bytes without a meaning.
        (converted, DataType::BinaryView | DataType::FixedSizeBinary(_), _)
            if converted != ConvertedType::NONE || column.logical_type_ref().is_some() =>
        {
            None
        }
        (_, DataType::Int64, Some(duration @ DataType::Duration(_))) => Kind::of(duration),
        (_, DataType::Timestamp(unit, Some(_)), Some(DataType::Timestamp(_, zone @ Some(_)))) => {
            Kind::of(&DataType::Timestamp(*unit, zone.clone()))
        }
        _ => Kind::of(decoded),
    }
}
