//! Finds what the schema of a copy takes from the readers of a dataset.

use std::collections::BTreeSet;

use hollowcast::Schema;
use hollowcast::internal::unfilled::{FieldsByType, fields_among};
use hollowcast::schema::{Compatibility, Field, FieldKind, StructDefinition, StructIndex, Type};

/// The types and fields that a schema lacks or changes. Fields are matched by name, because a source may number them anew.
#[derive(Debug, Default, PartialEq)]
pub(super) struct Losses {
    pub(super) types: Vec<String>,
    pub(super) fields: FieldsByType,
    /// Sentences about other types of fields, other keys, and any further reason for a break.
    pub(super) changes: Vec<String>,
    /// A field loses its logical type. That is no break, so the field would keep it.
    pub(super) lacks_label: bool,
}

impl Losses {
    pub(super) fn between(stored: &Schema, new: &Schema) -> Self {
        let reasons = match stored.compatibility(new) {
            Compatibility::Break(reasons) => reasons,
            _ => Vec::new(),
        };
        let (is_break, losses) = (!reasons.is_empty(), Self::default());
        let mut comparison =
            Comparison { stored, new, is_break, seen: BTreeSet::new(), absent: Vec::new(), losses };
        for old in stored.types() {
            comparison.record_type(&old.name);
        }
        let Comparison { absent, mut losses, .. } = comparison;
        for name in stored.types().iter().map(|old| &old.name).filter(|name| new.find_type(name).is_some()) {
            for field in fields_among(stored, name, &absent) {
                losses.fields.insert(name, field.name);
            }
        }
        // A missing field explains a break, because those after it move.
        if !losses.fields.has_fields() && losses.changes.is_empty() {
            losses.changes = reasons;
        }
        losses
    }
}

struct Comparison<'s> {
    stored: &'s Schema,
    new: &'s Schema,
    is_break: bool,
    /// A struct may contain itself.
    seen: BTreeSet<(StructIndex, StructIndex)>,
    /// The stored members that the new schema lacks.
    absent: Vec<&'s Field>,
    losses: Losses,
}

impl Comparison<'_> {
    fn record_type(&mut self, name: &str) {
        let Some((old, new)) = self.stored.find_type(name).zip(self.new.find_type(name)) else {
            return self.losses.types.push(name.to_owned());
        };
        let (from, to) = (self.stored.key_names(old).join(", "), self.new.key_names(new).join(", "));
        self.compare(&format!("the key of {name}"), &from, &to);
        self.structure(name, self.stored.record_type(old).structure, self.new.record_type(new).structure);
    }

    fn structure(&mut self, place: &str, old: StructIndex, new: StructIndex) {
        if !self.seen.insert((old, new)) {
            return;
        }
        let (old, new) = (self.stored.structure(old), self.new.structure(new));
        for field in &old.fields {
            // The members of an optional value are no columns.
            let is_member = old.is_group && field.discriminant.is_some();
            let place = if is_member { place.to_owned() } else { format!("{place}.{}", field.shown_name()) };
            match new.fields.iter().find(|other| other.shown_name() == field.shown_name()) {
                Some(other) => self.field(&place, (old, field), (new, other)),
                None => self.absent.push(field),
            }
        }
    }

    fn field(&mut self, place: &str, old: (&StructDefinition, &Field), new: (&StructDefinition, &Field)) {
        let name = |schema: &Schema, field: &Field| {
            field.value_type().map_or_else(|| "an optional value".to_owned(), |value| schema.type_name(value))
        };
        let (from, to) = (name(self.stored, old.1), name(self.new, new.1));
        self.compare(place, &from, &to);
        if let Some((old, new)) = inner(old.1).zip(inner(new.1)).filter(|_| from == to) {
            self.structure(place, old, new);
        }
        match (self.stored.logical(old.0, old.1), self.new.logical(new.0, new.1)) {
            (Some(label), None) if from == to => {
                self.losses.lacks_label = true;
                self.compare(place, &label.to_string(), &to);
            }
            // Another precision alone is no break.
            (Some(from), Some(to)) if self.is_break => {
                self.compare(place, &from.to_string(), &to.to_string());
            }
            _ => {}
        }
    }

    fn compare(&mut self, place: &str, from: &str, to: &str) {
        if from != to {
            self.losses.changes.push(format!("{place} changes from {from} to {to}"));
        }
    }
}

/// Returns the group or struct in a field, also within lists.
fn inner(field: &Field) -> Option<StructIndex> {
    match (&field.kind, field.value_type().map(Type::innermost)) {
        (FieldKind::Group(inner), _) | (_, Some(Type::Struct(inner))) => Some(*inner),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use hollowcast::schema::{DeclaredType, MemberDeclaration, SchemaDeclaration};

    use super::*;

    /// The type `Item` with the key `id`, an optional number for each of `fields`, and a list of items.
    fn schema(id: DeclaredType, fields: &[(&str, DeclaredType)]) -> Schema {
        let parts = Type::List(Box::new(Type::Struct("Item".to_owned())));
        let mut members =
            vec![MemberDeclaration::field("id", 0, id), MemberDeclaration::field("parts", 1, parts)];
        for (at, (name, value)) in (1..).zip(fields) {
            members.push(MemberDeclaration::optional(name, 2 * at, value.clone()));
        }
        let mut declaration = SchemaDeclaration::default();
        declaration.add_type("Item", &["id"], members);
        Schema::from_declaration(&declaration).unwrap()
    }

    #[test]
    fn fields_are_matched_by_name() {
        let (a, b) = (("a", Type::Int32), ("b", Type::Int64));
        let stored = schema(Type::Int32, &[a.clone(), b.clone()]);
        let after = |id, fields: &[_]| {
            let Losses { fields, changes, .. } = Losses::between(&stored, &schema(id, fields));
            [Vec::from_iter(fields.names()).join("; "), changes.join("; ")]
        };
        assert_eq!(after(Type::Int32, &[a.clone(), b.clone(), ("c", Type::Bool)]), ["", ""]);
        assert_eq!(after(Type::Int32, std::slice::from_ref(&a)), ["Item.b", ""]);
        assert_eq!(after(Type::Int32, std::slice::from_ref(&b)), ["Item.a", ""]);
        assert_eq!(
            after(Type::Int64, &[("b", Type::Float64)]),
            ["Item.a", "Item.id changes from Int32 to Int64; Item.b changes from Int64 to Float64"]
        );
        assert!(after(Type::Int32, &[b, a])[1].contains("name changed"));
        assert_eq!(Losses::between(&stored, &Schema::default()).types, ["Item"]);
    }
}
