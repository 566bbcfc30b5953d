//! Finds the stored fields that a producer with declarations no longer writes.

use std::collections::{BTreeSet, HashSet};

use hollowcast::advice::escaped;
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::{FieldsByType, Guard, Loss, NextVersion, StoredField, refused_losses};
use hollowcast::producer::Standby;
use hollowcast::schema::{Compatibility, Schema, Type};
use hollowcast::{Error, Result, State};

use super::Declarations;
use crate::publication::error::Mismatch;
use crate::publication::{Content, InputOptions, Records};

impl Declarations {
    /// Returns the fields that the records lack. Refuses to lose one that cannot be null.
    ///
    /// `standby` has loaded the `newest` version.
    pub(in crate::publication) fn guard_fields(
        &self,
        records: &Records,
        options: &InputOptions,
        newest: Option<&State>,
        standby: &Standby,
    ) -> Result<FieldsByType> {
        let types = records.types.iter().filter(|input| !input.sources.is_empty());
        let types = types.map(|input| (input.name.clone(), self.unwritten(&records.schema, &input.name)));
        let lacking = FieldsByType(types.collect());
        let newest = newest.filter(|newest| !options.accept_break || !is_break(newest.schema(), records));
        let Some(newest) = newest else { return Ok(lacking) };
        let mut guarded = lacking.clone();
        for input in &records.types {
            let is_empty = input.sources.iter().all(|source| source.size().is_ok_and(|size| size == 0));
            if is_empty || options.drop_types.contains(&input.name) {
                guarded.0.remove(&input.name);
            }
        }
        let is_complete = records.content() == Content::Complete;
        let next = NextVersion { schema: &records.schema, lacking: &guarded, is_complete };
        let guard = if options.allow_missing { Guard::Nothing } else { Guard::Defaults };
        let mut refused = refused_losses(newest, &standby.unfilled_fields(), next, guard);
        if !refused.is_empty() && !standby.follows_declarations() {
            // Another kind of writer does not list the fields that it leaves out, so one with only defaults may be lost.
            let with_values = refused_losses(newest, &FieldsByType::default(), next, guard);
            refused.retain(|loss| with_values.contains(loss));
        }
        if refused.is_empty() {
            return Ok(lacking);
        }
        let text = |loss: &Loss| format!("{} would lose its values", escaped(&loss.name));
        let fields = refused.iter().map(text).collect::<BTreeSet<_>>().into_iter().collect();
        Err(Error::from(Mismatch::LostFields { fields }).losing(Loss::fields(&refused)))
    }

    /// Returns the fields of a type of `schema`, and of the structs in it, that are not written.
    fn unwritten(&self, schema: &Schema, type_name: &str) -> BTreeSet<String> {
        let table = self.tables.iter().find(|table| table.name == type_name);
        let root = schema.find_type(type_name).map(|index| schema.record_type(index).structure);
        let mut open: Vec<_> = root.zip(table.map(|table| &table.structure)).into_iter().collect();
        let (mut seen, mut found) = (HashSet::new(), BTreeSet::new());
        while let Some((index, origin)) = open.pop() {
            let Some(declared) = self.structs.get(origin).filter(|_| seen.insert((index, origin))) else {
                continue;
            };
            for field in StoredField::of_struct(schema, index) {
                let Some(own) = declared.iter().find(|own| own.is_written && own.name == field.path) else {
                    found.insert(field.name);
                    continue;
                };
                if let (Some(inner), Type::Struct(origin)) =
                    (field.inner_struct(), own.value_type.innermost())
                {
                    open.push((inner, origin));
                }
            }
        }
        found
    }
}

fn is_break(stored: &Schema, records: &Records) -> bool {
    let kept = stored.without_types(&records.options.drop_types);
    kept.is_ok_and(|kept| matches!(kept.compatibility(&records.schema), Compatibility::Break(_)))
}
