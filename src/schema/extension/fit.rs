//! Decides whether a stored field holds the values of a wanted one.

use super::NEW;
use super::wanted::WantedField;
use crate::schema::logical::JoinLabels;
use crate::schema::{DeclaredType, Logical, Type};

pub(super) const OTHER_PLACE: &str = "it is a group, or in a group or union, on one side only";

/// The reasons why stored fields do not hold the wanted values.
#[derive(Default)]
pub(super) struct Misfits {
    pub(super) breaks: Vec<String>,
    /// Those that wider fields have settled.
    pub(super) wider: Vec<String>,
}

impl Misfits {
    /// Widens `own` for the `wanted` field, and adds its label and reference. Notes all other differences.
    pub(super) fn fit(&mut self, place: &str, own: &mut WantedField, wanted: WantedField, is_exact: bool) {
        let mut refuse = |reason: String| self.breaks.push(format!("{place}: {reason}"));
        let (from, to) = (own.value_type.clone(), &wanted.value_type);
        if is_wider(to, &from) {
            self.wider.push(format!("{place}: type changed from {from} to {to}"));
            own.value_type = to.clone();
        } else if from != *to && !is_wider(&from, to) {
            return refuse(format!("type changed from {from} to {to}"));
        }
        if is_exact && !own.has_place_of(&wanted) {
            return refuse(OTHER_PLACE.to_owned());
        }
        if is_exact && own.default != wanted.default {
            refuse("its default changed".to_owned());
        }
        // Classes have an optional field for each member of a union.
        let is_member = !is_exact && own.steps.iter().any(|step| step.is_in_union);
        if wanted.is_optional && !(own.is_optional || own.has_own_null() || is_member) {
            self.wider.push(format!("{place}: changed from required to optional"));
            (own.is_optional, own.ordinals) = (true, [own.ordinals[1], own.ordinals[1] + NEW]);
        }
        // Generated code states no collection beside the label `map`.
        if own.collection != wanted.collection
            && (wanted.collection.is_some() || wanted.label != Some(Logical::Map))
        {
            let [from, to] = [&own.collection, &wanted.collection]
                .map(|it| it.as_ref().map_or_else(|| "a plain list".to_owned(), ToString::to_string));
            refuse(format!("collection changed from {from} to {to}"));
        }
        match (&own.references, wanted.references) {
            (Some(from), Some(to)) if *from != to => refuse(format!("reference changed from {from} to {to}")),
            (None, to) => own.references = to,
            _ => {}
        }
        // A logical type may come or stay, but in a class, a number and a duration are different types.
        let is_of_class = !is_exact && wanted.is_written;
        match (&own.label, wanted.label) {
            (Some(unit @ Logical::Duration(_)), None) if is_of_class => refuse(format!(
                "changed from {unit} to a number without a unit; keep the duration, or give the field a new name"
            )),
            (None, Some(unit @ Logical::Duration(_))) if is_of_class => refuse(format!(
                "changed from {from} to {unit}, so consumers would get other values; keep the type, or give the field a new name"
            )),
            (Some(from), Some(to)) => match from.joined(&to) {
                None => refuse(format!("logical type changed from {from} to {to}")),
                both => own.label = both,
            },
            (None, to) => own.label = to,
            _ => {}
        }
    }
}

impl WantedField {
    /// Tells whether the field needs no optional group to be null.
    pub(super) fn has_own_null(&self) -> bool {
        matches!(self.value_type, Type::Void | Type::Text | Type::Data | Type::List(_) | Type::Struct(_))
    }

    /// Tells whether both fields are in the same groups and unions.
    pub(super) fn has_place_of(&self, other: &Self) -> bool {
        let [own, other] =
            [self, other].map(|it| it.steps.iter().map(|step| (&step.shown, step.is_in_union)));
        own.eq(other)
    }
}

/// Tells whether `wide` is another type of the same kind that holds all values of `narrow`.
fn is_wider(wide: &DeclaredType, narrow: &DeclaredType) -> bool {
    use Type::{Float32, Float64, Int8, Int16, Int32, Int64, List, UInt8, UInt16, UInt32, UInt64};
    match (wide, narrow) {
        (List(wide), List(narrow)) => is_wider(wide, narrow),
        (Int64, Int32 | UInt32)
        | (Int64 | Int32, Int16 | UInt16)
        | (Int64 | Int32 | Int16, Int8 | UInt8)
        | (UInt64, UInt32)
        | (UInt64 | UInt32, UInt16)
        | (UInt64 | UInt32 | UInt16, UInt8)
        | (Float64, Float32) => true,
        _ => false,
    }
}
