//! Tells an export for spreadsheets, whose apostrophes are marks, from a file whose values begin with one.
//!
//! An export marks every code, and any other file marks none. So the codes that nobody has changed show what a file is.

use std::collections::HashSet;

use super::evidence::{Sample, Sort};
use super::stray_rows::Table;
use super::verdict::Cells;
use crate::ingest::bytes::InputError;
use crate::ingest::rows::{CellOf, Chunk, Kind, needs_apostrophe, process, without_apostrophe};

/// Number of stored codes of a field that cells are compared with, if no key leads to their own record.
const MAX_CODES: usize = 200_000;

/// Returns the stored text that a text in the column at a position may be. It gets the cells of the row, for the key.
type Lookup<'l> = dyn Fn(CellOf<'_>, usize, &str) -> Option<String> + Sync + 'l;

/// Returns the columns whose apostrophes are not part of their values. Refuses a file that has both readings.
pub(super) fn exported_columns(table: Table<'_>, all: &[Cells<'_>]) -> Result<HashSet<String>, InputError> {
    let marked: Vec<_> = all.iter().filter_map(|it| Some((*it, it.seen.first(Sort::Apostrophe)?))).collect();
    let names = marked.iter().filter(|(cells, _)| table.stored.is_some() || !has_texts(cells));
    let names: HashSet<_> = names.map(|(cells, _)| cells.column.name.clone()).collect();
    let Some(stored) = table.stored.filter(|_| !names.is_empty()) else { return Ok(names) };
    let mut found = signs(table, all, &|key, at, _| stored.text_of(key, &all[at].column.name))?;
    if found.iter().all(Option::is_none) && !table.source.expected().has_changes {
        let codes: Vec<_> = all.iter().map(stored_codes).collect();
        found = signs(table, all, &|_, at, text| codes[at].get(text).cloned())?;
    }
    let [with_mark, as_stored, unclear] = found;
    // No value of another kind begins with an apostrophe.
    let is_proven = with_mark.is_some() || marked.iter().any(|(cells, _)| !has_texts(cells));
    let has_quotes = marked.iter().any(|(cells, _)| cells.seen.first(Sort::QuotedApostrophe).is_some());
    let refusal = |cells: Cells<'_>, cell: &Sample, cause: &str, remedy: &str| {
        let advice = format!(
            "if the file is an export for spreadsheets, {remedy}; if all apostrophes belong to the values, publish the \
             records as JSON lines"
        );
        Err(cells.refusal("a cell with one reading", cell, cause, advice.into()))
    };
    if !is_proven {
        let open = marked.iter().find(|(cells, cell)| as_stored.is_none() && may_be_mark(*cells, &cell.text));
        let Some((cells, cell)) = open else { return Ok(HashSet::new()) };
        if !has_quotes {
            let remedy = "remove the apostrophe that it has put before each code";
            return refusal(*cells, cell, ", whose apostrophe may only mark a code", remedy);
        }
    }
    let Some((at, cell)) = unclear.or(as_stored.filter(|_| !has_quotes)) else { return Ok(names) };
    let remedy = "add an apostrophe before this cell to store it as it is now";
    refusal(all[at], &cell, ", which is not marked like the other codes", remedy)
}

/// Returns the first cell, with its column, that is a stored text with a mark, the first that is a stored code without
/// one, and the first whose apostrophe may belong to the value even in an export.
fn signs(
    Table { source, header, .. }: Table<'_>,
    all: &[Cells<'_>],
    lookup: &Lookup<'_>,
) -> Result<[Option<(usize, Sample)>; 3], InputError> {
    let work = |(): &mut (), chunk: &Chunk| {
        let mut first = [None, None, None];
        header.for_each_row(source, chunk, |line, row| {
            let cell_of = |name: &str| Some(row[header.names().position(|it| it == name)?].value());
            let written = |name: &str| cell_of(name).map(str::to_owned);
            let unmarked =
                |name: &str| cell_of(name).map(|it| without_apostrophe(it).unwrap_or(it).to_owned());
            for (at, cell) in row.iter().enumerate().filter(|(at, _)| has_texts(&all[*at])) {
                let (text, bare) = (cell.value(), without_apostrophe(cell.value()));
                let (is_code, has_apostrophe) = (needs_apostrophe(text), text.starts_with('\''));
                let has_mark = bare.is_some_and(|bare| lookup(&unmarked, at, bare).as_deref() == Some(bare));
                let is_stored = is_code && lookup(&written, at, text).as_deref() == Some(text);
                // A word has replaced a code behind its mark, or the code with its mark.
                let is_word = has_apostrophe
                    && !is_code
                    && lookup(&unmarked, at, text).is_some_and(|it| needs_apostrophe(&it));
                let (has_mark, is_stored) = (has_mark && !is_stored, is_stored && !has_mark);
                let shown = [has_mark, is_stored, is_word || is_stored && has_apostrophe];
                for (first, _) in first.iter_mut().zip(shown).filter(|(_, is_shown)| *is_shown) {
                    first.get_or_insert_with(|| (at, Sample::new(line, text)));
                }
            }
            Ok(())
        })?;
        Ok(first)
    };
    let mut first = [None, None, None];
    let merge = |later: [Option<(usize, Sample)>; 3]| {
        first.iter_mut().zip(later).for_each(|(first, later)| *first = first.take().or(later));
        Ok(())
    };
    process(source, &|_| {}, || (), work, merge)?;
    Ok(first)
}

fn has_texts(cells: &Cells<'_>) -> bool {
    matches!(cells.column.kind, Some(Kind::Text | Kind::Unchecked))
}

fn stored_codes(cells: &Cells<'_>) -> HashSet<String> {
    let mut codes = HashSet::new();
    if has_texts(cells) {
        cells.any_stored(|text| {
            needs_apostrophe(text) && codes.insert(text.to_owned()) && codes.len() == MAX_CODES
        });
    }
    codes
}

/// Whether an export of the field has a code that begins with as many apostrophes as this cell.
fn may_be_mark(cells: Cells<'_>, cell: &str) -> bool {
    let count = |text: &str| text.len() - text.trim_start_matches('\'').len();
    cells.any_stored(|text| count(text) + 1 == count(cell) && needs_apostrophe(text))
}
