//! What a writer wants of a schema.

use std::collections::{BTreeMap, HashMap};

use crate::schema::declaration::{MemberInternals, with_union};
use crate::schema::infer::field_name;
use crate::schema::{
    Collection, CollectionDeclaration, DeclaredType, DefaultValue, FieldKind, Logical, MemberDeclaration,
    Schema, StructDefinition, Type, TypeIndex,
};

/// The types of a writer. Their fields have names, and the stored schema gives them their places.
#[derive(Clone, Debug, Default)]
pub struct WantedSchema {
    /// The record types.
    pub tables: Vec<WantedType>,
    /// The fields of each struct.
    pub structs: BTreeMap<String, Vec<WantedField>>,
    /// The enumerants of each enum. A new field of any other enum is a text.
    pub enums: BTreeMap<String, Vec<String>>,
    /// The node ids for new structs and enums.
    ids: HashMap<String, u64>,
    /// Whether it describes a schema. Classes cannot state defaults and unions, nor tell groups from dotted names.
    pub(super) is_exact: bool,
}

/// A record type.
#[derive(Clone, Debug)]
pub struct WantedType {
    /// Its name in the dataset.
    pub name: String,
    /// The name of its struct.
    pub structure: String,
    /// The dotted names of its key.
    pub key: Vec<String>,
    /// The columns to leave out, such as `offers[].cost`.
    pub omitted: Vec<String>,
}

/// A field that holds a value. An optional group counts as one.
#[derive(Clone, Debug)]
pub struct WantedField {
    /// The groups around it, and then the field itself.
    pub steps: Vec<WantedStep>,
    /// The names of the steps in files, joined by points.
    pub name: String,
    /// The type of its value.
    pub value_type: DeclaredType,
    /// Whether a number, bool or enum must hold null.
    pub is_optional: bool,
    /// False for a field of generated code that the records lack.
    pub is_written: bool,
    /// Its logical type.
    pub label: Option<Logical>,
    /// Whether it is a set or a map, whose key has its name in files.
    pub collection: Option<CollectionDeclaration>,
    /// The record type whose key it holds.
    pub references: Option<String>,
    pub(super) default: DefaultValue,
    /// The ordinals of the `none` of an optional group and of the value. For new fields, only their order counts.
    pub(super) ordinals: [u32; 2],
}

/// A field, or a group around one.
#[derive(Clone, Debug)]
pub struct WantedStep {
    /// The name in the schema, if that is free.
    pub identifier: String,
    /// The name in files.
    pub shown: String,
    /// Whether it is a member of a union.
    pub is_in_union: bool,
}

impl WantedStep {
    /// Describes a member that files call `shown`.
    #[must_use]
    pub fn new(shown: &str) -> Self {
        Self { identifier: field_name(shown), shown: shown.to_owned(), is_in_union: false }
    }
}

impl WantedField {
    /// Describes a field without annotations that need not hold null.
    #[must_use]
    pub fn new(steps: Vec<WantedStep>, value_type: DeclaredType) -> Self {
        Self {
            name: steps.iter().map(|step| &step.shown[..]).collect::<Vec<_>>().join("."),
            steps,
            value_type,
            is_optional: false,
            is_written: true,
            label: None,
            collection: None,
            references: None,
            default: DefaultValue::Zero,
            ordinals: [0; 2],
        }
    }

    /// Declares the members of a struct, or of a group at this `depth` in it, that consists of `fields`.
    pub(super) fn declare(mut fields: Vec<&Self>, depth: usize) -> Vec<MemberDeclaration> {
        let mut members = Vec::new();
        while let Some(&first) = fields.first() {
            let WantedStep { identifier, shown, is_in_union } = &first.steps[depth];
            let inner = fields.extract_if(.., |field| field.steps[depth].shown == *shown).collect();
            let mut member = if depth + 1 < first.steps.len() {
                MemberDeclaration::group(identifier, Self::declare(inner, depth + 1))
            } else if first.is_optional {
                let none = MemberDeclaration::field("none", first.ordinals[0] as u16, Type::Void);
                let union = MemberDeclaration::Union { members: vec![none, first.slot("value")] };
                MemberDeclaration::group(identifier, vec![union])
            } else {
                first.slot(identifier)
            };
            member.set_original_name(shown);
            members.push((member, *is_in_union));
        }
        with_union(members)
    }

    fn slot(&self, name: &str) -> MemberDeclaration {
        let Self { references, collection, value_type, default, ordinals: [_, ordinal], .. } = self.clone();
        let (name, ordinal) = (name.to_owned(), ordinal as u16);
        MemberDeclaration::Field {
            name,
            original_name: None,
            references,
            collection,
            ordinal,
            value_type,
            default,
        }
    }
}

impl WantedSchema {
    /// Describes all types and fields of a schema.
    #[must_use]
    pub fn of(schema: &Schema) -> Self {
        let mut wanted = Self { is_exact: true, ..Self::default() };
        for (known, index) in schema.types().iter().zip((0..).map(TypeIndex)) {
            let (name, structure) = (known.name.clone(), schema.structure(known.structure).name.clone());
            wanted.tables.push(WantedType {
                name,
                structure,
                key: schema.key_names(index),
                omitted: Vec::new(),
            });
        }
        for known in schema.structs().iter().filter(|known| !known.is_group) {
            wanted.structs.insert(known.name.clone(), fields_of(schema, known, &[]));
            wanted.ids.insert(known.name.clone(), known.id);
        }
        for known in schema.enums() {
            wanted.enums.insert(known.name.clone(), known.enumerants.clone());
            wanted.ids.insert(known.name.clone(), known.id);
        }
        wanted
    }

    pub(super) fn id(&self, name: &str) -> Option<u64> {
        self.ids.get(name).copied()
    }
}

/// Describes the fields of a struct, or of the group that the steps `around` lead to.
pub(super) fn fields_of(
    schema: &Schema,
    parent: &StructDefinition,
    around: &[WantedStep],
) -> Vec<WantedField> {
    let mut found = Vec::new();
    for field in &parent.fields {
        let (identifier, shown) = (field.name.clone(), field.shown_name().to_owned());
        let steps =
            [around, &[WantedStep { identifier, shown, is_in_union: field.discriminant.is_some() }]].concat();
        let slots = match field.kind {
            FieldKind::Slot { .. } => [field, field],
            FieldKind::Group(group) => match &schema.structure(group).fields[..] {
                [none, value] if none.name == "none" && schema.optional_value(group).is_some() => {
                    [none, value]
                }
                _ => {
                    found.extend(fields_of(schema, schema.structure(group), &steps));
                    continue;
                }
            },
        };
        let FieldKind::Slot { value_type, default, .. } = &slots[1].kind else {
            unreachable!("a value is no group")
        };
        let collection =
            slots[1].collection.as_ref().map(|collection| match (collection, value_type.innermost()) {
                (Collection::Map { key }, Type::Struct(entry)) => {
                    CollectionDeclaration::Map { key: schema.path_name(*entry, key) }
                }
                _ => CollectionDeclaration::Set,
            });
        found.push(WantedField {
            is_optional: field.ordinal.is_none(),
            label: schema.logical(parent, field).cloned(),
            collection,
            references: slots[1].references.clone(),
            default: default.clone(),
            ordinals: slots.map(|slot| slot.ordinal.expect("every slot has an ordinal").into()),
            ..WantedField::new(steps, schema.declared_type(value_type))
        });
    }
    found
}

/// Returns the paths within the field `name` that the `omitted` ones lead to: `cost` for `offers[].cost`.
#[must_use]
pub fn within<'o>(omitted: &[&'o str], name: &str) -> Vec<&'o str> {
    let rest = |column: &&'o str| column.strip_prefix(name)?.trim_start_matches("[]").strip_prefix('.');
    omitted.iter().filter_map(rest).collect()
}
