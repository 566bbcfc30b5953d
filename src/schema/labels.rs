//! The [logical types](Logical) of the fields of a schema.
//!
//! Programs can build and destructure a [`Field`] and its declaration, so labels are kept beside them.

use std::collections::{BTreeMap, HashMap};

use super::error::SchemaError;
use super::logical::Logical;
use super::model::{Field, FieldKind, FieldPath, Schema, StructDefinition, StructIndex, Type};
use crate::schema::logical::JoinLabels;

/// Labels by the name of a struct or group and the ordinal of its field. Both stay the same when a schema is extended.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Labels(BTreeMap<String, BTreeMap<u16, Logical>>);

impl Labels {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the label of a field that is no group.
    pub(super) fn get(&self, parent: &str, field: &Field) -> Option<&Logical> {
        self.0.get(parent)?.get(&field.ordinal?)
    }

    pub(super) fn set(&mut self, parent: &str, ordinal: u16, label: Logical) {
        self.0.entry(parent.to_owned()).or_default().insert(ordinal, label);
    }

    pub(super) fn remove(&mut self, parent: &str, field: &Field) {
        if let Some((labels, ordinal)) = self.0.get_mut(parent).zip(field.ordinal) {
            labels.remove(&ordinal);
        }
    }

    /// Adds the labels of a compatible schema. A field with two labels gets the wider one.
    pub(super) fn joined(mut self, other: &Self) -> Self {
        for (parent, labels) in &other.0 {
            let own = self.0.entry(parent.clone()).or_default();
            for (ordinal, label) in labels {
                let joined = own.get(ordinal).and_then(|own| own.joined(label));
                own.insert(*ordinal, joined.unwrap_or_else(|| label.clone()));
            }
        }
        self
    }
}

/// A field that an earlier schema has with another label, or with none.
struct Relabelled<'s> {
    parent: &'s StructDefinition,
    field: &'s Field,
    before: Option<&'s Logical>,
    /// Whether the records of the earlier schema may have values that the label does not allow, or spells differently.
    is_unchecked: bool,
}

impl Schema {
    /// Returns the logical type of a field of the struct or group `parent`. For an optional group, that is the label of its value.
    ///
    /// The label of a list describes its innermost elements, and that of a map its innermost list: see [`Logical::applies_to`].
    #[must_use]
    #[inline]
    pub fn logical(&self, parent: &StructDefinition, field: &Field) -> Option<&Logical> {
        match field.kind {
            _ if self.labels.is_empty() => None,
            FieldKind::Slot { .. } => self.labels.get(&parent.name, field),
            FieldKind::Group(group) => {
                self.labels.get(&self.structure(group).name, self.optional_value(group)?)
            }
        }
    }

    /// Labels the field at the dotted `path` in a struct, as `$logical` does in the text of a schema. A [declaration](super::SchemaDeclaration) has
    /// no labels.
    ///
    /// # Errors
    /// There is no such field, or it is not stored as the label requires.
    pub fn set_logical(
        &mut self,
        structure: StructIndex,
        path: &str,
        label: Logical,
    ) -> Result<(), SchemaError> {
        let path = self.find_field(structure, path)?;
        let (mut parent, mut field) = self.holder(structure, &path);
        if let FieldKind::Group(group) = field.kind
            && let Some(value) = self.optional_value(group)
        {
            (parent, field) = (self.structure(group), value);
        }
        let (name, ordinal) = (parent.name.clone(), self.check_label(parent, field, &label)?);
        self.labels.set(&name, ordinal, label);
        Ok(())
    }

    /// Returns the field at `path`, after the struct or group that has it. Panics like [`Schema::field`].
    #[must_use]
    pub fn holder(&self, structure: StructIndex, path: &FieldPath) -> (&StructDefinition, &Field) {
        let around = self.fields_along(structure, path).take(path.0.len() - 1).last();
        let parent = around.and_then(Field::inner_struct).unwrap_or(structure);
        (self.structure(parent), self.field(structure, path))
    }

    /// Returns the ordinal of a field that can have this label.
    fn check_label(
        &self,
        parent: &StructDefinition,
        field: &Field,
        label: &Logical,
    ) -> Result<u16, SchemaError> {
        let mut levels = std::iter::successors(field.value_type(), |level| match level {
            Type::List(element) => Some(element.as_ref()),
            _ => None,
        });
        let ordinal = field.ordinal.filter(|_| levels.any(|level| label.applies_to(self, level)));
        let advice =
            match (label.to_string().parse::<Logical>(), ordinal, label.stored_type::<String, String>()) {
                (Err(error), ..) => error.to_string(),
                (_, Some(ordinal), _) => return Ok(ordinal),
                (.., Some(stored)) => format!("give it the type {stored}"),
                (.., None) => "make it a list of structs with the fields `key :Text` and `value`".to_owned(),
            };
        let place = format!("field `{}.{}`", parent.name, field.name);
        Err(SchemaError::invalid(place, format!("cannot have the logical type {label}: {advice}")))
    }

    /// Gives the schema these labels, except those of fields that it lacks. Returns an error for each label that does not fit its field.
    pub(super) fn take_labels(&mut self, labels: &Labels) -> Vec<SchemaError> {
        let (mut kept, mut errors) = (Labels::default(), Vec::new());
        for parent in self.structs.iter().filter(|parent| labels.0.contains_key(&parent.name)) {
            for field in &parent.fields {
                let Some(label) = labels.get(&parent.name, field) else { continue };
                match self.check_label(parent, field, label) {
                    Ok(ordinal) => kept.set(&parent.name, ordinal, label.clone()),
                    Err(error) => errors.push(error),
                }
            }
        }
        self.labels = kept;
        errors
    }

    /// Returns the schema with those of these labels that fit its fields.
    pub(crate) fn with_labels(mut self, labels: &Labels) -> Self {
        self.take_labels(labels);
        self
    }

    fn relabelled<'s>(&'s self, earlier: &'s Self) -> Vec<Relabelled<'s>> {
        if self.labels == earlier.labels {
            return Vec::new();
        }
        let known: HashMap<&str, _> =
            earlier.structs.iter().map(|known| (known.name.as_str(), known)).collect();
        let fields =
            self.structs.iter().flat_map(|parent| parent.fields.iter().map(move |field| (parent, field)));
        let relabelled = fields.filter_map(|(parent, field)| {
            let (label, value_type) = (self.labels.get(&parent.name, field)?, field.value_type()?);
            let old =
                known.get(parent.name.as_str())?.fields.iter().find(|old| old.ordinal == field.ordinal)?;
            let before = earlier.labels.get(&parent.name, old);
            let is_unchecked = before.is_none_or(|before| !before.keeps_values(label, value_type));
            (before != Some(label)).then_some(Relabelled { parent, field, before, is_unchecked })
        });
        relabelled.collect()
    }

    /// Returns whether a field of the `earlier` schema has a new or wider label in this one.
    pub(crate) fn relabels(&self, earlier: &Self) -> bool {
        !self.relabelled(earlier).is_empty()
    }

    /// Returns this schema with only such labels as hold for all records of the `earlier` schema; `None` if it has no others.
    pub(crate) fn without_unchecked_labels(&self, earlier: &Self) -> Option<Self> {
        let mut labels = self.labels.clone();
        for change in self.relabelled(earlier).into_iter().filter(|change| change.is_unchecked) {
            match change.before.zip(change.field.ordinal) {
                Some((before, ordinal)) => labels.set(&change.parent.name, ordinal, before.clone()),
                None => labels.remove(&change.parent.name, change.field),
            }
        }
        (labels != self.labels).then(|| self.clone().with_labels(&labels))
    }
}
