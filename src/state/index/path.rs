//! Resolves the fields of an index that follow references, or that stand for their words.

use super::error::Problem;
use super::references::ReferenceKeys;
use super::{IndexDefinition, IndexField, IndexKind};
use crate::schema::legs::{Legs, MAX_REFERENCES};
use crate::schema::{Schema, TypeIndex};
use crate::state::TableMismatch;
use crate::wire::ReferencePlan;

/// The fields of an index, and the way to the type that has them.
pub(super) struct IndexedPaths {
    /// The references from the declared type on. Most indexes have none.
    pub(super) crossed: Vec<ReferenceKeys>,
    pub(super) record_type: TypeIndex,
    pub(super) fields: Vec<IndexField>,
}

impl IndexedPaths {
    /// Resolves a definition that has at least one field.
    pub(super) fn new(
        schema: &Schema,
        definition: &IndexDefinition,
        is_interval: bool,
    ) -> Result<Self, Problem> {
        let all: Vec<_> =
            definition.fields.iter().map(|path| schema.legs(&definition.type_name, path)).collect();
        let find_type = |type_name: &String| {
            schema
                .find_type(type_name)
                .ok_or_else(|| TableMismatch::NoSuchType { type_name: type_name.clone() })
        };
        let fields = all.iter().map(|legs| {
            let structure = schema.record_type(find_type(&legs.type_name)?).structure;
            let field = IndexField::new(schema, structure, legs.field).map_err(|problem| {
                let mut beginnings = legs.field.match_indices('.').map(|(dot, _)| &legs.field[..dot]);
                let value = beginnings.find(|path| IndexField::new(schema, structure, path).is_ok());
                value.map_or(problem, |value| Problem::NoReference {
                    field: format!("{}.{value}", legs.type_name),
                    path: legs.field.to_owned(),
                })
            });
            field?.at_end_of(legs)
        });
        let fields = fields.collect::<Result<Vec<_>, Problem>>()?;
        check(definition, &all, is_interval)?;
        let crossed = all[0].crossed.iter().map(|(source, leg)| {
            let plan =
                ReferencePlan::along(schema, *source, &leg.fields).expect("the leg ends at a reference");
            ReferenceKeys::new(schema, (*source, plan.held()[0].target), plan, leg.is_in_list)
        });
        Ok(Self { crossed: crossed.collect(), record_type: find_type(&all[0].type_name)?, fields })
    }
}

/// Refuses the declarations that an index on one type cannot serve.
fn check(definition: &IndexDefinition, all: &[Legs<'_>], is_interval: bool) -> Result<(), Problem> {
    let way = |legs: &Legs<'_>| legs.crossed.iter().map(|(_, leg)| leg.fields.clone()).collect::<Vec<_>>();
    for (legs, path) in all.iter().zip(&definition.fields) {
        let path = || path.clone();
        if (legs.has_words || !legs.crossed.is_empty())
            && (is_interval || definition.kind == IndexKind::Unique)
        {
            return Err(Problem::OnlyHashOrSorted { path: path() });
        }
        if legs.has_words && all.len() > 1 {
            return Err(Problem::WordsAndMore { path: path() });
        }
        if legs.crossed.len() > MAX_REFERENCES {
            return Err(Problem::TooManyReferences { path: path() });
        }
        if way(legs) != way(&all[0]) {
            return Err(Problem::OtherReferences { paths: [definition.fields[0].clone(), path()] });
        }
    }
    Ok(())
}
