//! Divides a dotted path at the references that it follows.

use super::model::{Field, Schema, StructIndex, TypeIndex};

/// The most references that a path follows.
pub const MAX_REFERENCES: usize = 8;
/// Follows the path of a text whose words are indexed.
pub(crate) const WORDS: &str = ":words";

/// The part of a path that lies within one record.
#[derive(Debug)]
pub(crate) struct Leg<'p> {
    /// The position of each field in its struct or group. The `value` of an optional group is among them.
    pub(crate) fields: Vec<usize>,
    /// The dotted name in files and output.
    pub(crate) name: String,
    pub(crate) is_in_list: bool,
    /// The type that the last field references.
    pub(crate) target: Option<String>,
    /// What is left of the path, for a record of `target`.
    pub(crate) rest: Option<&'p str>,
}

/// The path of an indexed field, divided at its references.
#[derive(Debug)]
pub(crate) struct Legs<'p> {
    /// The legs that end at a reference, each with its type.
    pub(crate) crossed: Vec<(TypeIndex, Leg<'p>)>,
    /// The type in which the path ends. The schema may lack it.
    pub(crate) type_name: String,
    /// The path within that type. It may name no field.
    pub(crate) field: &'p str,
    /// Whether [`WORDS`] follows the path.
    pub(crate) has_words: bool,
}

impl Schema {
    /// Follows the path of an indexed field through all references that exist.
    pub(crate) fn legs<'p>(&self, type_name: &str, path: &'p str) -> Legs<'p> {
        let first = |type_name: &str, path: &'p str| {
            let index = self.find_type(type_name)?;
            Some((index, self.leg(index, path)?))
        };
        // The name of a column may end like that, too.
        let is_field = || first(type_name, path).is_some_and(|(_, leg)| leg.rest.is_none());
        let text = path.strip_suffix(WORDS).filter(|_| !is_field());
        let (mut crossed, mut type_name, mut field) =
            (Vec::new(), type_name.to_owned(), text.unwrap_or(path));
        while let Some((index, leg)) = first(&type_name, field)
            && let Some((target, rest)) = leg.target.clone().zip(leg.rest)
        {
            crossed.push((index, leg));
            (type_name, field) = (target, rest);
        }
        Legs { crossed, type_name, field, has_words: text.is_some() }
    }

    /// Follows `path` to its end, or to the reference by which it leaves the record. Returns `None` for an unknown
    /// field.
    pub(crate) fn leg<'p>(&self, record_type: TypeIndex, path: &'p str) -> Option<Leg<'p>> {
        self.leg_in(self.record_type(record_type).structure, Some(path))
    }

    fn leg_in<'p>(&self, parent: StructIndex, path: Option<&'p str>) -> Option<Leg<'p>> {
        let leads_on = |field: &Field| field.references.is_some() || field.innermost_struct().is_some();
        let is_optional = self.optional_value(parent).is_some();
        let (at, rest) = match path.and_then(|path| self.step(parent, path, leads_on).ok()) {
            None if is_optional => (self.step(parent, "value", |_| false).ok()?.0, path),
            step => step?,
        };
        let field = &self.structure(parent).fields[at];
        // A name is sought in the struct of a composite reference first, and only then in its target.
        let mut leg = match field.innermost_struct().and_then(|inner| self.leg_in(inner, rest)) {
            Some(leg) => leg,
            None if rest.is_some() && field.references.is_none() => return None,
            None => {
                let target = field.references.clone();
                Leg { fields: Vec::new(), name: String::new(), is_in_list: false, target, rest }
            }
        };
        leg.fields.insert(0, at);
        leg.is_in_list |= field.value_type().is_some_and(|value_type| value_type != value_type.innermost());
        if !is_optional {
            leg.name = [field.shown_name(), if leg.name.is_empty() { "" } else { "." }, &leg.name].concat();
        }
        Some(leg)
    }
}
