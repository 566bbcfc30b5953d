//! Makes room for null in a list, which inference refuses. A list of texts can hold it, and any other new column becomes JSON.

use hollowcast::Schema;
use hollowcast::internal::schema::infer::Rejection;
use hollowcast::schema::infer::{ColumnLabel, InferenceError, ObjectShape, Place, Shape, Side};
use hollowcast::schema::{Logical, Type};

use super::columns;

/// Changes `records` or `labels` so that inference gets past `rejection`. Returns `false` for another
/// problem, or if the stored field cannot hold null.
pub(super) fn admit(
    rejection: &Rejection,
    (known, type_name): (&Schema, &str),
    records: &mut ObjectShape,
    labels: &mut Vec<(String, ColumnLabel)>,
) -> bool {
    let field = match &rejection.error {
        InferenceError::Value { field, .. } if rejection.is_null_in_list => field.as_str(),
        _ => return false,
    };
    let Some(elements) = find(records, field).filter(|elements| elements.null.seen()) else { return false };
    let column = field.trim_end_matches("[]");
    let stored = columns::all(known, type_name);
    let is_stored = stored.iter().any(|(name, _)| name == column);
    let has_texts = if is_stored {
        stored.iter().any(|(name, value_type)| *name == field && *value_type == Some(&Type::Text))
    } else {
        elements.no_float.seen()
    };
    if has_texts {
        elements.null = Side::default();
    } else if is_stored || labels.iter().any(|(name, _)| name == column) {
        return false;
    } else {
        labels.push((column.to_owned(), Logical::Json.into()));
    }
    true
}

/// Returns the shape of a column. The lists and objects on the way count one more value, because nothing else lends their content.
fn find<'s>(object: &'s mut ObjectShape, column: &str) -> Option<&'s mut Shape> {
    let leads_there = |rest: &&str| rest.starts_with('.') || rest.starts_with("[]");
    let (name, mut rest) = object.members().iter().find_map(|member| {
        Some((member.name.clone(), column.strip_prefix(&member.name).filter(leads_there)?))
    })?;
    let mut shape = object.member(&mut 0, &name, Place::default())?;
    while let Some(after) = rest.strip_prefix("[]") {
        let first = shape.list()?.side.first;
        (shape, rest) = (shape.observe_list(first), after);
    }
    let Some(inner) = rest.strip_prefix('.') else { return Some(shape) };
    let first = shape.object()?.side.first;
    find(shape.observe_object(first), inner)
}
