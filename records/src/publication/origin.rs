//! A version of another dataset as the input of a publication.

use std::sync::Arc;

use hollowcast::advice::{Advice, Message};
use hollowcast::producer::Writer;
use hollowcast::progress::{Progress, Stage, Unit};
use hollowcast::schema::{Schema, TypeIndex};
use hollowcast::state::{Row, RowComparison, Stored};
use hollowcast::wire::gather;
use hollowcast::{Error, ErrorKind, Result, State};
use rayon::prelude::*;

use super::known::known_schema;
use super::{Content, InputOptions, Records};

impl Records {
    /// Prepares all records of `origin` for a dataset with the schema `stored`.
    pub(super) fn of_state(
        origin: Arc<State>,
        stored: Option<&Schema>,
        options: &InputOptions,
    ) -> Result<Self> {
        let given = Some(Schema::clone(origin.schema()));
        let options = InputOptions { schema: given, content: Content::Complete, ..options.clone() };
        let schema = known_schema(stored, &options)?.expect("a schema is given");
        if !options.allow_missing {
            refuse_missing_fields(&schema, origin.schema())?;
        }
        Ok(Self { types: Vec::new(), origin: Some(origin), schema, options })
    }
}

/// Refuses fields that only the dataset has, because all records would lose their values.
fn refuse_missing_fields(combined: &Schema, origin: &Schema) -> Result<()> {
    let mut missing = Vec::new();
    for given in origin.structs() {
        let stored = combined.structs().iter().filter(|stored| stored.name == given.name);
        let fields = stored.flat_map(|stored| &stored.fields);
        let lost = fields.filter(|field| given.fields.iter().all(|other| other.name != field.name));
        missing.extend(lost.map(|field| format!("{}.{}", given.name, field.shown_name())));
    }
    if missing.is_empty() {
        return Ok(());
    }
    let facts = Message::new(format!("the source lacks these fields: {}", missing.join(", ")));
    let message = facts + "; add them there, or " + Advice::AllowMissing + " to store null or the default";
    Err(Error::advising(ErrorKind::Invalid, message.on_one_line()))
}

/// States all records of `origin`, in parallel.
pub(super) fn copy(origin: &State, writer: &Writer, progress: &dyn Progress) -> Result<()> {
    progress.stage(Stage { name: "copying records", unit: Unit::Records, total: Some(origin.len()) });
    let mut copied = Vec::new();
    for table in origin.tables() {
        let index = writer.type_index(table.name())?;
        let comparison = RowComparison::new(writer.parent(), index);
        table.parts().collect::<Vec<_>>().into_par_iter().try_for_each(|rows| {
            copy_rows(rows, writer, index, comparison.as_ref()).map(|count| progress.advance(count))
        })?;
        copied.push(index);
    }
    writer.carry_over_all_but(&copied);
    Ok(())
}

/// States `rows`, and returns their number. Those that the dataset has already are only marked as kept.
fn copy_rows<'s>(
    rows: impl Iterator<Item = Row<'s>>,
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
        row.with_record(|record| gather(record, &mut words))?;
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
