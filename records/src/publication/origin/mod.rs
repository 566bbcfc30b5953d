//! A version of another dataset as the input of a publication.

mod columns;
mod record;

use std::collections::BTreeSet;
use std::sync::Arc;

use hollowcast::internal::prelude::*;
use hollowcast::internal::producer::{Caveats, Remembered};
use hollowcast::internal::schema::extension::{Extended, WantedSchema, extended};
use hollowcast::internal::state::{RowComparison, Stored};
use hollowcast::internal::unfilled::{FieldNames, FieldsByType};
use hollowcast::internal::wire::gather;
use hollowcast::producer::Writer;
use hollowcast::progress::{Progress, Stage, Unit};
use hollowcast::schema::{Compatibility, Schema, TypeIndex};
use hollowcast::state::Row;
use hollowcast::{Result, State};
use rayon::prelude::*;

use super::error::Mismatch;
use super::known::kept_schema;
use super::omissions::{TypeOmissions, VersionOmissions};
use super::{Content, InputOptions, OptionsError, Records};
use crate::ingest::for_type;
use columns::{Matches, has_column};
use record::Encoder;

/// The version to publish, and the options for its columns.
#[derive(Debug)]
pub struct Origin {
    /// Its records and schema.
    pub state: Arc<State>,
    /// What its own dataset remembers.
    pub remembered: Remembered,
    /// The fields to leave out, as `[TYPE=]COLUMN`.
    pub omit: Vec<String>,
    /// Those whose omission ends.
    pub include: Vec<String>,
}

/// The records of an [`Origin`], and how they reach the fields of the target.
#[derive(Debug)]
pub(super) struct Copied {
    state: Arc<State>,
    /// The columns that are left out.
    omitted: FieldsByType,
    /// Whether the records can be stored as they are.
    has_same_layout: bool,
    /// The fields of the target that the records do not fill.
    pub(super) lacking: FieldsByType,
}

impl Records {
    /// Prepares all records of `origin` for the version after `newest`. Fields are matched by name.
    pub(super) fn of_origin(
        origin: &Origin,
        (newest, remembered): (Option<&State>, &Remembered),
        options: &InputOptions,
    ) -> Result<Self> {
        let (source, stored) = (&**origin.state.schema(), newest.map(|newest| &**newest.schema()));
        let options = InputOptions { content: Content::Complete, ..options.clone() };
        let types = origin.omissions(stored, remembered)?;
        let mut omitted = FieldsByType::default();
        for own in &types {
            omitted.merge(FieldsByType::of_type(&own.type_name, own.columns.iter().cloned()));
        }
        let kept = kept_schema(stored, &options)?.unwrap_or_default();
        let (schema, has_same_layout) = next_schema(&kept, source, &omitted, options.accept_break)?;
        let (mut lacking, mut caveats) = (FieldsByType::default(), Caveats::default());
        for own in &types {
            let name = &own.type_name;
            let Matches { pairs, absent } = Matches::of(source, &schema, name, &own.columns);
            let (unfilled, filled): (Vec<_>, Vec<_>) = pairs
                .into_iter()
                .partition(|pair| origin.remembered.unfilled.contains(name, &pair.given.name));
            lacking.merge(FieldsByType::of_type(name, unfilled.into_iter().map(|pair| pair.own.name)));
            caveats.given.merge(FieldsByType::of_type(name, filled.into_iter().map(|pair| pair.own.name)));
            for (field, column) in absent {
                if remembered.has_accepted_omission(name, &column) {
                    caveats.accepted.insert(name, &field);
                }
                lacking.insert(name, field);
            }
            caveats
                .uncertain_types
                .extend(origin.remembered.unfilled.get(name).is_none().then(|| name.clone()));
            let included = caveats.included.get_or_insert_with(FieldNames::default);
            included.extend(own.inclusions());
        }
        let copied = Copied { state: Arc::clone(&origin.state), omitted, has_same_layout, lacking };
        let omissions = Some(VersionOmissions { remembered: remembered.clone(), types });
        Ok(Self { types: Vec::new(), origin: Some(copied), omissions, caveats, schema, options })
    }
}

impl Origin {
    /// Returns the omissions of each type. One that is new in the target takes over those of the source.
    fn omissions(&self, stored: Option<&Schema>, remembered: &Remembered) -> Result<Vec<TypeOmissions>> {
        let source = self.state.schema();
        let all: Vec<_> = source.types().iter().map(|known| known.name.clone()).collect();
        let mut types = Vec::new();
        for (name, index) in all.iter().zip((0..).map(TypeIndex)) {
            let chosen = |options: &[String]| -> BTreeSet<_> {
                options.iter().filter_map(|given| for_type(given, name, &all)).map(str::to_owned).collect()
            };
            let (mut given, included) = (chosen(&self.omit), chosen(&self.include));
            if stored.is_none_or(|stored| stored.find_type(name).is_none()) {
                given.extend(
                    self.remembered.omissions.columns.get(name).into_iter().flat_map(|it| it - &included),
                );
            }
            let prefix = if all.len() > 1 { format!("{name}=") } else { String::new() };
            let mut own = TypeOmissions::new((name, &prefix), given, included, &remembered.omissions)?;
            if let Some(column) =
                source.key_names(index).iter().find(|key| columns::is_omitted(&own.columns, key))
            {
                return Err(OptionsError(format!(
                    "{column} is in the key of {name}, so it cannot be omitted"
                ))
                .into());
            }
            // The files of the source have the columns that it omits.
            let omitted_there = &self.remembered.omissions.columns;
            let has = |column: &&String| self.fills(name, column) || omitted_there.contains(name, column);
            own.seen = own.columns.iter().filter(has).cloned().collect();
            types.push(own);
        }
        for given in &self.omit {
            let is_known = |own: &TypeOmissions| {
                for_type(given, &own.type_name, &all).is_some_and(|column| {
                    has_column(source, &own.type_name, column).is_some()
                        || remembered.knows_column(column)
                        || self.remembered.knows_column(column)
                })
            };
            if !types.iter().any(is_known) {
                return Err(OptionsError(format!(
                    "the source has no field `{given}` to omit: check its spelling"
                ))
                .into());
            }
        }
        Ok(types)
    }

    fn fills(&self, type_name: &str, column: &str) -> bool {
        let field = has_column(self.state.schema(), type_name, column);
        field.is_some_and(|field| !self.remembered.unfilled.contains(type_name, &field))
    }
}

/// Returns the schema of the next version, and whether it stores the records of `source` as they are.
fn next_schema(
    kept: &Schema,
    source: &Schema,
    omitted: &FieldsByType,
    accept_break: bool,
) -> Result<(Schema, bool)> {
    let leaves_out = omitted.iter().any(|(name, column)| has_column(source, name, column).is_some());
    // Only a schema file has ids of its own. It fixes the layout that the programs compiled from it expect.
    let is_compiled = || source.to_declaration().structs.iter().any(|it| it.id.is_some());
    let nothing = Schema::default();
    let base = match kept.compatibility(source) {
        Compatibility::Same if !leaves_out => return Ok((kept.clone(), true)),
        Compatibility::Extends(both) if !leaves_out && is_compiled() => return Ok((both, true)),
        Compatibility::Break(_) if accept_break && !leaves_out => return Ok((source.clone(), true)),
        Compatibility::Break(_) if accept_break => &nothing,
        _ => kept,
    };
    let mut wanted = WantedSchema::of(source);
    for table in &mut wanted.tables {
        table.omitted.extend(omitted.get(&table.name).into_iter().flatten().cloned());
    }
    match extended(base, &wanted) {
        Ok(Extended { schema, wider }) if wider.is_empty() => {
            let has_same_layout = !leaves_out && schema.compatibility(source) == Compatibility::Same;
            Ok((schema, has_same_layout))
        }
        Ok(Extended { wider: reasons, .. }) | Err(reasons) => Err(Mismatch::SchemaBreak { reasons }.into()),
    }
}

impl Copied {
    /// States all records, in parallel.
    pub(super) fn copy(&self, writer: &Writer, progress: &dyn Progress) -> Result<()> {
        progress.stage(Stage { name: "copying records", unit: Unit::Records, total: Some(self.state.len()) });
        let mut copied = Vec::new();
        for table in self.state.tables() {
            let (name, target) = (table.name(), &**writer.parent().schema());
            let index = writer.type_index(name)?;
            let comparison = RowComparison::new(writer.parent(), index);
            table.parts().collect::<Vec<_>>().into_par_iter().try_for_each(|rows| {
                let encoder = (!self.has_same_layout)
                    .then(|| Encoder::new(self.state.schema(), target, name, self.omitted.get(name)));
                copy_rows(rows, encoder, writer, index, comparison.as_ref())
                    .map(|count| progress.advance(count))
            })?;
            copied.push(index);
        }
        writer.carry_over_all_but(&copied);
        Ok(())
    }
}

/// States `rows`, and returns their number. Those that the dataset has already are only marked as kept.
fn copy_rows<'s>(
    rows: impl Iterator<Item = Row<'s>>,
    mut encoder: Option<Encoder<'_>>,
    writer: &Writer,
    index: TypeIndex,
    comparison: Option<&RowComparison<'_>>,
) -> Result<u64> {
    let (keep, mut result) = (writer.row_keeper(index), Ok(()));
    let mut state = |_: u64, words: &[u64], stored: Stored| {
        let is_kept = matches!((stored, &keep), (Stored::Equal(row), Some(keep)) if keep(row));
        if !is_kept && result.is_ok() {
            result = writer.add_words(index, words);
        }
    };
    let (mut queue, mut words, mut count) = (comparison.map(RowComparison::queue), Vec::new(), 0);
    for row in rows {
        words.clear();
        match &mut encoder {
            Some(encoder) => row.with_record(|record| encoder.encode(record, &mut words))?,
            None => row.with_record(|record| gather(record, &mut words))?,
        }
        match &mut queue {
            Some(queue) => queue.push(count, &words, &mut state),
            None => state(count, &words, Stored::Nothing),
        }
        count += 1;
    }
    if let Some(queue) = &mut queue {
        queue.drain(&mut state);
    }
    result.map(|()| count)
}
