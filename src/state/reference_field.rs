//! A field with references, for front ends that know it only by its name.

use std::collections::VecDeque;

use crate::schema::{FieldKind, Schema, Type, TypeIndex};
use crate::wire::{KeyPlan, ReferencePlan, StructReader, WireError};

/// The most structs and groups of a type that are searched for references. Structs that share others have many paths.
const MOST_PLACES: usize = 1000;

/// A field of a type that holds keys of other records, perhaps within structs and lists.
#[derive(Clone, Debug)]
pub struct ReferenceField {
    /// The dotted name in files and output.
    pub name: String,
    /// The type of the referenced records.
    pub target: TypeIndex,
    /// The pointer of the record that leads to the field, unless that lies in the row.
    pub pointer: Option<u16>,
    /// Whether the field lacks the logical type of the target's only key field, so that it may spell a key differently.
    pub may_spell_differently: bool,
    keys: ReferencePlan,
    target_keys: KeyPlan,
}

impl ReferenceField {
    /// Finds the reference with which a dotted path begins. Also returns the rest, which is a path in its target.
    #[must_use]
    pub fn first<'p>(
        schema: &Schema,
        record_type: TypeIndex,
        path: &'p str,
    ) -> Option<(Self, Option<&'p str>)> {
        let leg = schema.leg(record_type, path)?;
        Some((Self::new(schema, record_type, &leg.fields, leg.name)?, leg.rest))
    }

    /// Lists the references of a type, the outer ones first. A struct that contains itself is entered only once.
    #[must_use]
    pub fn all(schema: &Schema, record_type: TypeIndex) -> Vec<Self> {
        let root = schema.record_type(record_type).structure;
        let (mut found, mut places) = (Vec::new(), VecDeque::from([(vec![root], Vec::new(), Vec::new())]));
        for _ in 0..MOST_PLACES {
            let Some((structs, positions, names)) = places.pop_front() else { break };
            let parent = structs[structs.len() - 1];
            for (at, field) in schema.structure(parent).fields.iter().enumerate() {
                // The value of an optional group has the name of its group.
                let name = schema.optional_value(parent).is_none().then(|| field.shown_name());
                let (positions, names) =
                    ([&positions[..], &[at]].concat(), [&names[..], name.as_slice()].concat());
                if field.references.is_some() {
                    found.extend(Self::new(schema, record_type, &positions, names.join(".")));
                }
                if let Some(inner) = field.innermost_struct().filter(|inner| !structs.contains(inner)) {
                    places.push_back(([&structs[..], &[inner]].concat(), positions, names));
                }
            }
        }
        found
    }

    /// Takes the position of each field in its struct or group.
    fn new(schema: &Schema, record_type: TypeIndex, positions: &[usize], name: String) -> Option<Self> {
        let keys = ReferencePlan::along(schema, record_type, positions)?;
        let (mut parent, mut pointer) = (schema.record_type(record_type).structure, None);
        for at in positions {
            match &schema.structure(parent).fields[*at].kind {
                FieldKind::Group(group) => parent = *group,
                FieldKind::Slot { offset, value_type, .. } => {
                    let is_pointer =
                        matches!(value_type, Type::Text | Type::Data | Type::Struct(_) | Type::List(_));
                    pointer = u16::try_from(*offset).ok().filter(|_| is_pointer);
                    break;
                }
            }
        }
        let (target, (last, before)) = (keys.held()[0].target, positions.split_last()?);
        let root = schema.structure(schema.record_type(record_type).structure);
        let holder = before
            .iter()
            .try_fold(root, |parent, at| Some(schema.structure(parent.fields[*at].innermost_struct()?)))?;
        let (target_keys, own) =
            (KeyPlan::new(schema, target), schema.logical(holder, &holder.fields[*last]));
        let labels: Vec<_> = target_keys.logicals().collect();
        let may_spell_differently = matches!(labels[..], [Some(label)] if own != Some(label));
        Some(Self { name, target, pointer, may_spell_differently, keys, target_keys })
    }

    /// Tells whether the bytes that the field holds stand for `key`, in any spelling.
    #[must_use]
    pub fn is_key(&self, held: &[u8], key: &[u8]) -> bool {
        held == key || self.target_keys.respelled(held).as_deref() == Some(key)
    }

    /// Passes the bytes of each key in `record` to `each`. Null references have none.
    pub fn visit(
        &self,
        schema: &Schema,
        record: StructReader<'_>,
        mut each: impl FnMut(&[u8]),
    ) -> Result<(), WireError> {
        self.keys.visit(schema, record, &mut |_, key| each(key))
    }
}
