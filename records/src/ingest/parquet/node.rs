//! Joins the entries of columns to nested values, as described in Melnik et al., "Dremel: Interactive Analysis of Web-Scale Datasets".

use std::io;
use std::ops::Range;

use parquet::basic::{ConvertedType, LogicalType, Repetition};
use parquet::schema::types::Type;

use super::column::Column;
use super::{damaged, unsupported};
use crate::ingest::json_lines::MAX_DEPTH;

/// A field of a file. A map is a list of objects with `key` and `value`.
pub(super) enum Node {
    /// The index of a column.
    Value(usize),
    /// Members, each with its name as JSON and a colon.
    Object(Vec<(String, Node)>),
    Optional(Box<Content>),
    List(Box<Content>),
}

/// The content of a field that may have none.
pub(super) struct Content {
    levels: Levels,
    /// Never empty.
    columns: Range<usize>,
    node: Node,
}

/// Numbers of fields on a path: optional or repeated ones, repeated ones, and all.
#[derive(Clone, Copy, Default)]
struct Levels {
    definition: i16,
    repetition: i16,
    depth: u32,
}

impl Node {
    pub(super) fn root(schema: &Type) -> io::Result<Self> {
        Self::content(schema, Levels::default(), &mut 0)
    }

    /// Describes a field of `parent`. `columns` counts the columns so far.
    fn field(field: &Type, parent: &Type, mut levels: Levels, columns: &mut usize) -> io::Result<Self> {
        let (repeats, first) = (is_repeated(field), *columns);
        levels.definition += i16::from(repeats || field.is_optional());
        levels.repetition += i16::from(repeats);
        levels.depth += 1;
        let node = match wrapped_element(field, parent) {
            Some(element) => Self::field(element, field, levels, columns)?,
            None => Self::content(field, levels, columns)?,
        };
        let content = |node| Box::new(Content { levels, columns: first..*columns, node });
        Ok(match (repeats, field.is_optional()) {
            (true, _) => Self::List(content(node)),
            (_, true) => Self::Optional(content(node)),
            _ => node,
        })
    }

    fn content(field: &Type, levels: Levels, columns: &mut usize) -> io::Result<Self> {
        let Type::GroupType { basic_info, fields } = field else {
            *columns += 1;
            return Ok(Self::Value(*columns - 1));
        };
        if matches!(basic_info.logical_type_ref(), Some(LogicalType::Variant(_))) {
            return Err(unsupported(field.name(), "the type VARIANT"));
        }
        match &fields[..] {
            [] => Err(damaged("a group has no columns")),
            _ if levels.depth > MAX_DEPTH => Err(unsupported(field.name(), "too many levels")),
            [entries] if basic_info.converted_type() != ConvertedType::NONE && is_repeated(entries) => {
                Self::field(entries, field, levels, columns)
            }
            members => {
                let members = members.iter().map(|member| {
                    let name = format!("{}:", serde_json::Value::from(member.name()));
                    Ok((name, Self::field(member, field, levels, columns)?))
                });
                members.collect::<io::Result<_>>().map(Self::Object)
            }
        }
    }

    /// Appends the next value as JSON.
    pub(super) fn write(&self, columns: &mut [Column], out: &mut Vec<u8>) -> io::Result<()> {
        match self {
            Self::Value(column) => columns[*column].write(out)?,
            Self::Object(members) => {
                for (index, (name, member)) in members.iter().enumerate() {
                    out.push(if index == 0 { b'{' } else { b',' });
                    out.extend_from_slice(name.as_bytes());
                    member.write(columns, out)?;
                }
                out.push(b'}');
            }
            Self::Optional(content) if content.skip_absent(columns)? => out.extend_from_slice(b"null"),
            Self::Optional(content) => content.node.write(columns, out)?,
            Self::List(content) if content.skip_absent(columns)? => out.extend_from_slice(b"[]"),
            Self::List(content) => {
                out.push(b'[');
                content.node.write(columns, out)?;
                while columns[content.columns.start].continues(content.levels.repetition) {
                    out.push(b',');
                    content.node.write(columns, out)?;
                }
                out.push(b']');
            }
        }
        Ok(())
    }
}

impl Content {
    /// Skips the entries of a null or an empty list. Returns whether it did.
    fn skip_absent(&self, columns: &mut [Column]) -> io::Result<bool> {
        let is_absent = columns[self.columns.start].definition()? < self.levels.definition;
        if is_absent {
            columns[self.columns.clone()].iter_mut().for_each(Column::skip);
        }
        Ok(is_absent)
    }
}

fn is_repeated(field: &Type) -> bool {
    let info = field.get_basic_info();
    info.has_repetition() && info.repetition() == Repetition::REPEATED
}

/// Returns the element in the repeated group of a list. In the older layouts of the specification, the group is the element itself.
fn wrapped_element<'t>(group: &'t Type, list: &Type) -> Option<&'t Type> {
    let Type::GroupType { fields, .. } = group else { return None };
    let [element] = &fields[..] else { return None };
    let is_list = list.get_basic_info().converted_type() == ConvertedType::LIST && is_repeated(group);
    let is_older = is_repeated(element) || group.name() == "array" || group.name().ends_with("_tuple");
    (is_list && !is_older).then_some(element)
}
