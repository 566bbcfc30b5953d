//! Words the error about a row that cannot become a record: its table, key and column, and the way out.

use hollowcast::Error;
use hollowcast::internal::wire::MAX_VALUE_BYTES;
use hollowcast::producer::ProducerError;
use hollowcast::schema::Logical;

use crate::encoder::{Cell, Encoder, Target};
use crate::invalid;

/// A longer value of a key is cut.
const SHOWN_LETTERS: usize = 200;

impl Encoder {
    /// Adds the row to the error of a writer, which knows only the type and the field.
    #[cold]
    pub(crate) fn refused<'c>(&self, error: Error, cell: &impl Fn(usize) -> Cell<'c>) -> Error {
        let Some(ProducerError::Record { reason, .. }) = error.downcast_ref() else { return error };
        // The reason begins with a path such as `Item.sizes[3]: `.
        let found = reason.strip_prefix(&format!("{}.", self.type_name)).and_then(|rest| {
            let (path, problem) = rest.split_once(": ")?;
            let field = path.split(['.', '[']).next()?;
            let target =
                self.targets.iter().find(|target| target.name == field || target.shown_name == field)?;
            Some((target, problem))
        });
        match found {
            Some((target, problem)) => self.misfit(Some(target), problem, cell),
            None => self.misfit(None, reason, cell),
        }
    }

    /// Returns the error about a row, and about the column of `target` if that is known.
    #[cold]
    pub(crate) fn misfit<'c>(
        &self,
        target: Option<&Target>,
        fault: &str,
        cell: &impl Fn(usize) -> Cell<'c>,
    ) -> Error {
        let bytes = |at: usize| if let Cell::Text(text) = cell(at) { text } else { &[][..] };
        let shown = |at: &usize| format!("{:.SHOWN_LETTERS$}", String::from_utf8_lossy(bytes(*at)));
        let key = self.key.iter().map(shown).collect::<Vec<_>>().join(", ");
        let Self { table, type_name, .. } = self;
        let Some(Target { column, column_index, shown_name, kind, .. }) = target else {
            return invalid(format!(
                "{table}, in the row with the key {key}: {fault}; correct or delete the row"
            ));
        };
        let value = bytes(*column_index);
        let is_plain = kind.is_pointer() && kind.label.is_none() && !kind.is_array;
        let advice = if is_plain || value.len() > MAX_VALUE_BYTES as usize || str::from_utf8(value).is_err() {
            "correct or delete the row, or leave the column out of the publication".to_owned()
        } else {
            // Invalid JSON stays so within an array.
            let other = if kind.is_array && kind.label != Some(Logical::Json) { "json" } else { "Text" };
            format!(
                "correct the row, or set source.columns = [\"{type_name}={shown_name}={other}\"], with source.widen if the dataset has the field"
            )
        };
        invalid(format!("column {column} of {table}, in the row with the key {key}: {fault}; {advice}"))
    }
}
