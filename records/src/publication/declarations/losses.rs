//! Guards against stored fields that a producer no longer writes.
//!
//! A stored 0 does not show whether a producer wrote it. So each manifest lists the fields that were left out, and a field is lost if it is new to that
//! list. After a version of another program or an older release, there is no list, and the stored values decide.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use hollowcast::advice::escaped;
use hollowcast::dynamic::DynamicStruct;
use hollowcast::schema::{Compatibility, DefaultValue, Field, FieldKind, Schema, StructIndex, Type};
use hollowcast::wire::{ElementSize, Pointer, element_size};
use hollowcast::{Result, State, Version};

use super::Declarations;
use crate::field_values;
use crate::publication::error::Mismatch;
use crate::publication::{Content, InputOptions, Records};

/// The names of the unwritten fields, by type.
type Lists = BTreeMap<String, BTreeSet<String>>;

/// A field of a schema that the declarations lack.
struct Unwritten<'s> {
    /// With its struct and groups: `Item.size.cm`.
    name: String,
    field: &'s Field,
    /// What readers get instead of null.
    invented: Option<&'static str>,
}

/// When a producer stopped writing a field.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Lost {
    Earlier,
    Now,
    Unknown,
}

impl Declarations {
    /// Refuses lost fields that would read as an invented value, and warns of the others.
    ///
    /// `listed` has the unwritten fields of the `newest` version. Returns those of the next one.
    pub(in crate::publication) fn guard_fields(
        &self,
        records: &Records,
        options: &InputOptions,
        (newest, listed): (Option<&State>, Option<&str>),
        warn: &dyn Fn(&str),
    ) -> Result<String> {
        let newest = newest.filter(|newest| !options.accept_break || !is_break(newest.schema(), records));
        let mut lists: Lists =
            newest.and(listed).and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default();
        lists.retain(|name, _| !options.drop_types.contains(name));
        let (mut refused, mut warnings) = (BTreeSet::new(), BTreeSet::new());
        for input in &records.types {
            let name = &input.name;
            if input.sources.iter().all(|source| source.size().is_ok_and(|size| size == 0)) {
                continue;
            }
            let next = self.unwritten(&records.schema, name).into_iter().map(|field| field.name);
            let before = lists.insert(name.clone(), next.collect());
            let Some(newest) = newest.filter(|_| !options.drop_types.contains(name)) else { continue };
            let fields = self.unwritten(newest.schema(), name);
            let times = match before {
                Some(before) => fields
                    .iter()
                    .map(|it| if before.contains(&it.name) { Lost::Earlier } else { Lost::Now })
                    .collect(),
                None => judge_by_values(&fields, name, newest, records),
            };
            for (Unwritten { name, invented, .. }, lost) in fields.iter().zip(times) {
                let (name, value) = (escaped(name), invented.unwrap_or("null"));
                if lost == Lost::Now && invented.is_some() && !options.allow_missing {
                    refused.insert(format!("{name} would read as {value}"));
                } else if lost != Lost::Earlier {
                    warnings.insert(format!("warning: the producer no longer writes {name}, so it reads as {value} in the records that it publishes"));
                }
            }
        }
        if !refused.is_empty() {
            return Err(Mismatch::LostFields { fields: refused.into_iter().collect() }.into());
        }
        warnings.iter().for_each(|warning| warn(warning));
        Ok(serde_json::json!(lists).to_string())
    }

    /// Returns the fields of a type of `schema`, and of the structs in it, that are not written.
    fn unwritten<'s>(&self, schema: &'s Schema, type_name: &str) -> Vec<Unwritten<'s>> {
        let table = self.tables.iter().find(|table| table.name == type_name);
        let root = schema.find_type(type_name).map(|index| schema.record_type(index).structure);
        let mut open: Vec<_> = root.zip(table.map(|table| &table.structure)).into_iter().collect();
        let (mut seen, mut found) = (HashSet::new(), Vec::new());
        while let Some((index, origin)) = open.pop() {
            let Some(declared) = self.structs.get(origin).filter(|_| seen.insert((index, origin))) else {
                continue;
            };
            for leaf in leaves(schema, index, "", false) {
                let Some(own) = declared.iter().find(|own| own.is_written && own.name == leaf.name) else {
                    found.push(Unwritten {
                        name: format!("{}.{}", schema.structure(index).name, leaf.name),
                        ..leaf
                    });
                    continue;
                };
                if let (Some(Type::Struct(inner)), Type::Struct(origin)) =
                    (leaf.field.value_type().map(Type::innermost), own.value_type.innermost())
                {
                    open.push((*inner, origin));
                }
            }
        }
        found
    }
}

fn is_break(stored: &Schema, records: &Records) -> bool {
    let kept = stored.without_types(&records.options.drop_types);
    kept.is_ok_and(|kept| matches!(kept.compatibility(&records.schema), Compatibility::Break(_)))
}

/// Returns the fields of a struct that hold values, with groups dissolved as in declarations.
fn leaves<'s>(schema: &'s Schema, index: StructIndex, prefix: &str, is_in_union: bool) -> Vec<Unwritten<'s>> {
    let of_field = |field: &'s Field| {
        let name = format!("{prefix}{}", field.shown_name());
        let is_in_union = is_in_union || field.discriminant.is_some();
        let invented = match &field.kind {
            FieldKind::Group(group) => {
                return match schema.optional_value(*group) {
                    Some(field) => vec![Unwritten { name, field, invented: None }],
                    None => leaves(schema, *group, &format!("{name}."), is_in_union),
                };
            }
            FieldKind::Slot { value_type, default, .. } => match value_type {
                Type::Void => return Vec::new(),
                _ if *default != DefaultValue::Zero => Some("its default"),
                Type::Text | Type::Data | Type::List(_) | Type::Struct(_) => None,
                Type::Bool => Some("false"),
                Type::Enum(_) => Some("the first value of its enum"),
                _ => Some("0"),
            },
        };
        vec![Unwritten { name, field, invented: invented.filter(|_| !is_in_union) }]
    };
    schema.structure(index).fields.iter().flat_map(of_field).collect()
}

/// Tells from the stored records when each field was lost.
fn judge_by_values(
    fields: &[Unwritten<'_>],
    type_name: &str,
    newest: &State,
    records: &Records,
) -> Vec<Lost> {
    let (schema, chosen) = (&**newest.schema(), fields.iter().map(|it| it.field).collect::<Vec<_>>());
    // Whether some records have a value, and whether some have none.
    let mut found = vec![(false, false); fields.len()];
    if let Some((table, index)) =
        newest.table(type_name).zip(schema.find_type(type_name)).filter(|_| !fields.is_empty())
    {
        for row in table.rows() {
            let record = DynamicStruct::new(schema, schema.record_type(index).structure, row.reader());
            field_values::for_each(record, &chosen, &mut |at, holder| match has_value(
                schema, holder, chosen[at],
            ) {
                true => found[at].0 = true,
                false => found[at].1 = true,
            });
        }
    }
    let count = |schema: &Schema| schema.structs().iter().map(|known| known.fields.len()).sum::<usize>();
    let may_be_renamed = count(&records.schema) > count(schema);
    // Earlier changes without the field have left its values in all other records.
    let may_follow_changes = records.content() != Content::Complete && newest.version() > Version(1);
    let judge = |found| match found {
        (true, true) if may_follow_changes && !may_be_renamed => Lost::Unknown,
        (true, _) => Lost::Now,
        (false, true) if may_be_renamed => Lost::Unknown,
        (false, _) => Lost::Earlier,
    };
    found.into_iter().map(judge).collect()
}

/// Tells whether a field differs from one that was never written.
fn has_value<'s>(schema: &Schema, holder: DynamicStruct<'s>, field: &'s Field) -> bool {
    let (FieldKind::Slot { offset, value_type, .. }, None) = (&field.kind, field.discriminant) else {
        return holder.is_set(field);
    };
    match element_size(schema, value_type) {
        ElementSize::Pointer | ElementSize::Composite { .. } => {
            !matches!(holder.reader().pointer(*offset), Ok(Pointer::Null))
        }
        size => holder.reader().bits(*offset, size.bits()) != 0,
    }
}
