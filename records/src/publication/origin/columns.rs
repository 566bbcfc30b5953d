//! Finds the fields of two schemas that have the same name.

use std::collections::{BTreeSet, HashSet, VecDeque};

use hollowcast::internal::omitted::is_within;
use hollowcast::internal::schema::extension::within;
use hollowcast::internal::unfilled::StoredField;
use hollowcast::schema::{Schema, StructIndex, Type};

/// The fields of a type in the source and in the target.
#[derive(Default)]
pub(super) struct Matches<'s> {
    pub(super) pairs: Vec<Pair<'s>>,
    /// The fields of the target that get no values, each with its column.
    pub(super) absent: Vec<(String, String)>,
}

/// A field of the source, and that of the target which gets its values.
pub(super) struct Pair<'s> {
    pub(super) given: StoredField<'s>,
    pub(super) own: StoredField<'s>,
}

impl<'s> Matches<'s> {
    /// Matches the fields of a type, except those in the `omitted` columns.
    pub(super) fn of(
        source: &'s Schema,
        target: &'s Schema,
        type_name: &str,
        omitted: &BTreeSet<String>,
    ) -> Self {
        let roots = root(source, type_name).zip(root(target, type_name));
        let mut open = Vec::from_iter(roots.map(|(from, to)| (from, to, String::new())));
        let (mut seen, mut found) = (HashSet::new(), Self::default());
        while let Some((from, to, prefix)) = open.pop() {
            // A struct may contain itself, but the way to an omitted column ends.
            if !omitted.iter().any(|column| column.starts_with(&prefix)) && !seen.insert((from, to)) {
                continue;
            }
            let mut given = StoredField::of_struct(source, from);
            given.retain(|field| !is_omitted(omitted, &format!("{prefix}{}", field.path)));
            // Fields mostly come in the same order, so the next one is at the front.
            let mut given = VecDeque::from(given);
            for own in StoredField::of_struct(target, to) {
                let column = format!("{prefix}{}", own.path);
                let Some(at) = given.iter().position(|field| field.path == own.path) else {
                    found.absent.push((own.name, column));
                    continue;
                };
                let given = given.remove(at).expect("the field was found there");
                if let Some((from, to)) = given.inner_struct().zip(own.inner_struct()) {
                    open.push((from, to, format!("{column}{}.", brackets(&given))));
                }
                found.pairs.push(Pair { given, own });
            }
        }
        found
    }
}

/// Tells whether `column` is omitted, or within one that is.
pub(super) fn is_omitted(omitted: &BTreeSet<String>, column: &str) -> bool {
    omitted.iter().any(|name| is_within(column, name))
}

/// Returns the name of the stored field that options call `column`; for a group, that of its first field.
pub(super) fn has_column(schema: &Schema, type_name: &str, column: &str) -> Option<String> {
    let (mut structure, mut rest) = (root(schema, type_name)?, column);
    loop {
        let fields = StoredField::of_struct(schema, structure);
        let is_named =
            |path: &str| path.strip_prefix(rest).is_some_and(|it| it.is_empty() || it.starts_with('.'));
        if let Some(field) = fields.iter().find(|field| is_named(&field.path)) {
            return Some(field.name.clone());
        }
        (structure, rest) = fields
            .iter()
            .find_map(|field| Some((field.inner_struct()?, within(&[rest], &field.path).pop()?)))?;
    }
}

pub(super) fn root(schema: &Schema, type_name: &str) -> Option<StructIndex> {
    Some(schema.record_type(schema.find_type(type_name)?).structure)
}

/// Returns `[]` for each list that a field consists of.
fn brackets(field: &StoredField<'_>) -> String {
    let levels = std::iter::successors(field.field.value_type(), |level| match level {
        Type::List(element) => Some(&**element),
        _ => None,
    });
    "[]".repeat(levels.count() - 1)
}
