//! The fields whose default reads as null in one version (keeps semantics 38).
//!
//! A number that cannot be null is stored as 0 if nobody has written it. So the schema of a state that is read marks
//! each such field that the version does not fill. Readers compile their plans for each schema anyway, so all other
//! fields cost no check. The marks are not stored, and do not count when schemas are compared.
//!
//! A default that can contain its own field is marked too, because no reader could come to its end.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use super::stored_fields::fields_of;
use super::{DefaultValue, Field, FieldKind, FieldsByType, Schema, StructDefinition};

/// The ordinals of the marked fields, by the name of their struct or group.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct UnfilledDefaults(BTreeMap<String, BTreeSet<u16>>);

impl UnfilledDefaults {
    /// Marks the `unfilled` fields that cannot be null, and those with an endless default. A key always has a value.
    fn new(schema: &Schema, unfilled: &FieldsByType) -> Self {
        let all = schema.structs().iter().flat_map(|parent| &parent.fields);
        let endless = all.filter(|field| has_endless_default(schema, field));
        let mut marked: HashSet<_> = endless.map(std::ptr::from_ref).collect();
        for (type_name, names) in &unfilled.0 {
            let fields = fields_of(schema, type_name).into_iter();
            let fields = fields.filter(|stored| !stored.can_be_null && names.contains(&stored.name));
            marked.extend(fields.map(|stored| std::ptr::from_ref(stored.field)));
        }
        if marked.is_empty() {
            return Self::default();
        }
        for record in schema.types() {
            for path in &record.key {
                marked.remove(&std::ptr::from_ref(schema.field(record.structure, path)));
            }
        }
        let mut ordinals = BTreeMap::<_, BTreeSet<_>>::new();
        for parent in schema.structs() {
            for field in parent.fields.iter().filter(|field| marked.contains(&std::ptr::from_ref(*field))) {
                ordinals.entry(parent.name.clone()).or_default().extend(field.ordinal);
            }
        }
        Self(ordinals)
    }

    #[cold]
    fn contains(&self, parent: &StructDefinition, field: &Field) -> bool {
        self.0.get(&parent.name).zip(field.ordinal).is_some_and(|(marked, own)| marked.contains(&own))
    }
}

/// Tells whether a field has a default that can contain the same field, as `next :Node = (size = 1)` in a `Node`.
fn has_endless_default(schema: &Schema, field: &Field) -> bool {
    let FieldKind::Slot { default: DefaultValue::Pointer(_), .. } = field.kind else { return false };
    let (mut open, mut seen) = (Vec::from_iter(field.innermost_struct()), HashSet::new());
    while let Some(index) = open.pop() {
        let members = schema.structure(index).fields.iter();
        open.extend(members.filter_map(Field::innermost_struct).filter(|inner| seen.insert(*inner)));
    }
    seen.into_iter().flat_map(|index| &schema.structure(index).fields).any(|inner| std::ptr::eq(inner, field))
}

impl Schema {
    /// Returns the message whose root a null pointer in a field of `parent` reads as; `None` if it reads as null.
    pub(crate) fn default_message<'f>(
        &self,
        parent: &StructDefinition,
        field: &'f Field,
    ) -> Option<&'f [u64]> {
        let FieldKind::Slot { default: DefaultValue::Pointer(message), .. } = &field.kind else {
            return None;
        };
        (!self.default_is_null(parent, field)).then_some(&message[..])
    }

    /// Returns the schema that marks the `unfilled` fields and no others, unless this one does so.
    pub(crate) fn with_null_defaults(&self, unfilled: &FieldsByType) -> Option<Self> {
        let unfilled_defaults = UnfilledDefaults::new(self, unfilled);
        (unfilled_defaults != self.unfilled_defaults).then(|| Self { unfilled_defaults, ..self.clone() })
    }

    /// Tells whether a type has a field that a version can mark.
    pub(crate) fn can_have_null_defaults(&self, type_name: &str) -> bool {
        let Some(record) = self.find_type(type_name).map(|index| self.record_type(index)) else {
            return false;
        };
        let is_key =
            |field| record.key.iter().any(|path| std::ptr::eq(self.field(record.structure, path), field));
        fields_of(self, type_name).iter().any(|stored| !stored.can_be_null && !is_key(stored.field))
    }

    /// Tells whether a field that a type has in both schemas reads its default as null in only one of them.
    pub(crate) fn has_other_nulls(&self, other: &Self, type_name: &str) -> bool {
        self.unfilled_defaults != other.unfilled_defaults && {
            let [own, others] = [self, other].map(|schema| schema.marks_of(type_name));
            own.iter().any(|(name, is_marked)| others.get(name).is_some_and(|other| other != is_marked))
        }
    }

    /// Returns the name of each field of a type, and whether it is marked.
    fn marks_of(&self, type_name: &str) -> BTreeMap<String, bool> {
        let marked = self.structs().iter().flat_map(|parent| {
            parent
                .fields
                .iter()
                .filter(move |field| self.default_is_null(parent, field))
                .map(std::ptr::from_ref)
        });
        let (marked, fields): (HashSet<_>, _) = (marked.collect(), fields_of(self, type_name));
        fields.into_iter().map(|it| (it.name, marked.contains(&std::ptr::from_ref(it.field)))).collect()
    }
}

/// Methods of [`Schema`] that only Hollowcast's own crates use.
pub trait SchemaDefaults {
    /// Tells whether a field of the struct or group `parent` is null in the records where it has its default.
    fn default_is_null(&self, parent: &StructDefinition, field: &Field) -> bool;

    /// Tells whether both schemas are equal, and read the same defaults as null.
    fn reads_like(&self, other: &Schema) -> bool;
}

impl SchemaDefaults for Schema {
    #[inline]
    fn default_is_null(&self, parent: &StructDefinition, field: &Field) -> bool {
        !self.unfilled_defaults.0.is_empty() && self.unfilled_defaults.contains(parent, field)
    }

    fn reads_like(&self, other: &Schema) -> bool {
        std::ptr::eq(self, other) || self.unfilled_defaults == other.unfilled_defaults && self == other
    }
}
