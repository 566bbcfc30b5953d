//! The first pass over a table, which finds the types of its columns and the spelling of their cells.

use std::collections::HashMap;
use std::collections::hash_map::Entry;

use hollowcast::schema::infer::{Member, ObjectShape, Place};

use super::evidence::{SAMPLE_LENGTH, Sample, Seen, Sort};
use super::header::{Header, OddRows};
use super::marked_cells::exported_columns;
use super::remarks::Remarks;
use super::stray_rows::{BELOW_TOTAL, StrayRows, Table, explain_row, if_no_header};
use super::verdict::{Cells, choose_readings};
use crate::ingest::bytes::{BytesRead, Fault, InputError, shown};
use crate::ingest::rows::{Chunk, ChunkReader, DigitCheck, Source, is_number, process};
use crate::ingest::values::encode::{ChunkRestater, FileRestater, Restater};
use crate::ingest::values::observe::Outlook;

/// Number of values that the search for two spellings of one number remembers.
const MAX_SPELLINGS: usize = 200_000;

/// Number of long floats in a chunk whose digits are checked, in all columns together.
const DIGIT_CHECKS: usize = 128;

/// The rows of a chunk, or of a file.
#[derive(Debug, Default)]
pub(super) struct Survey {
    records: ObjectShape,
    columns: Vec<Seen>,
    pub(super) odd_rows: OddRows,
    stray_rows: StrayRows,
}

/// Returns the shape of a table, which is the file with the index `file`, and adds to `remarks`.
///
/// The pass is repeated if a column does not have the plain spelling.
pub(in crate::ingest) fn survey(
    source: &Source,
    file: u32,
    outlook: &Outlook<'_>,
    bytes_read: &BytesRead<'_>,
    remarks: &mut Remarks,
) -> Result<ObjectShape, InputError> {
    let (expected, stored, decided) = (source.expected(), outlook.stored, &source.table().decided);
    let mut header = Header::read(source, expected)?;
    refuse_record_as_header(source, &header)?;
    let mut all = Survey::of(Table { source, header: &header, stored }, file, outlook.restater, bytes_read)?;
    let repeat = || {
        outlook.restater.inspect(|restater| restater.give_up());
        let header = Header::read(source, expected)?;
        Survey::of(Table { source, header: &header, stored }, file, None, &|_| {}).map(|all| (header, all))
    };
    let table = Table { source, header: &header, stored };
    let exported = exported_columns(table, &all.cells(table))?;
    if !exported.is_empty() && decided.apostrophes.set(exported).is_ok() {
        (header, all) = repeat()?;
    }
    let table = Table { source, header: &header, stored };
    // Without the key, the first row may be no header, and inference says so.
    let has_key =
        expected.key.iter().all(|key| source.has_in_path(key) || header.names().any(|name| name == key));
    if has_key {
        let readings = match choose_readings(table, &all.cells(table), &mut remarks.spellings) {
            Ok(readings) => readings,
            // A stray row may be the cause, unless its key is a date that is not understood yet.
            Err(error) if stored.is_none() => {
                return all.stray_rows.refuse(table, &all.columns).and(Err(error));
            }
            Err(error) => return Err(error),
        };
        if !readings.is_empty() && decided.readings.set(readings).is_ok() {
            (header, all) = repeat()?;
        }
    }
    let table = Table { source, header: &header, stored };
    let cells = all.cells(table);
    if has_key {
        all.stray_rows.refuse(table, &all.columns)?;
        cells.iter().try_for_each(|cells| cells.refuse_doubts())?;
        refuse_twins(table, &cells)?;
    }
    remarks.about_table(table, &cells, &all)?;
    let mut members = Vec::new();
    for (column, Seen { mut shape, .. }) in header.columns.iter().zip(all.columns) {
        shape.cells = all.records.side.seen();
        if column.kind.is_none() && shape.null.seen() && expected.key.len() > 1 && expected.has(&column.name)
        {
            shape.observe_text("", shape.null.first);
        }
        let is_unused = column.name.trim().is_empty() && shape.null.count == all.records.side.count;
        if !is_unused || expected.has(&column.name) {
            members.push(Member { name: column.name.clone(), shape });
        }
    }
    Ok(ObjectShape::of_table(all.records.side, members))
}

impl Survey {
    fn new(header: &Header) -> Self {
        let digit_check =
            DigitCheck { tries_left: (DIGIT_CHECKS / header.columns.len().max(1)).max(2) as u8 };
        Self { columns: vec![Seen::new(digit_check); header.columns.len()], ..Self::default() }
    }

    fn of(
        table: Table<'_>,
        file: u32,
        restater: Option<&Restater<'_>>,
        bytes_read: &BytesRead<'_>,
    ) -> Result<Self, InputError> {
        let Table { source, header, .. } = table;
        let restater = restater.and_then(|restater| restater.file(source, Some(header)));
        let work = |(): &mut (), chunk: &Chunk| {
            let (mut part, mut restated) =
                (Self::new(header), restater.as_ref().and_then(FileRestater::chunk));
            let mut last = [(0, ""); BELOW_TOTAL + 1];
            part.odd_rows = header.inspect_each_row(source, chunk, |line, rows| {
                let place = Place { file, line };
                part.records.observe(place);
                for ((seen, column), cell) in part.columns.iter_mut().zip(&header.columns).zip(&rows.cells) {
                    seen.add(table, column, cell, place);
                }
                part.stray_rows.add(table, line, rows);
                last = [last[1], last[2], last[3], (line, rows.written())];
                if let Some(restated) = &mut restated {
                    restated.row(line, &rows.cells);
                }
                Ok(())
            })?;
            part.stray_rows.end(table, &last);
            Ok((part, restated.map(ChunkRestater::finish)))
        };
        let mut all = Self::new(header);
        let merge = |(part, restated)| {
            if let (Some(restater), Some(part)) = (&restater, restated) {
                restater.add(&part);
            }
            all.merge(part);
            Ok(())
        };
        process(source, bytes_read, || (), work, merge)
            .map_err(|error| explain_row(source, header, error))?;
        Ok(all)
    }

    fn merge(&mut self, later: Self) {
        self.stray_rows.merge(later.stray_rows);
        self.records.merge(later.records);
        self.odd_rows.blank += later.odd_rows.blank;
        self.odd_rows.header = self.odd_rows.header.or(later.odd_rows.header);
        self.columns.iter_mut().zip(later.columns).for_each(|(seen, later)| seen.merge(later));
    }

    fn cells<'c>(&'c self, table: Table<'c>) -> Vec<Cells<'c>> {
        table
            .header
            .columns
            .iter()
            .zip(&self.columns)
            .map(|(column, seen)| Cells { table, column, seen })
            .collect()
    }
}

/// Refuses a first row that has a number, if no key and no field shows that it is a header.
fn refuse_record_as_header(source: &Source, header: &Header) -> Result<(), InputError> {
    let is_known = header.has_given_names || header.names().any(|name| source.expected().has(name));
    match header.names().find(|name| !is_known && is_number(name)) {
        Some(name) => Err(source
            .error(header.line, Fault::value("the names of the columns", shown(name)))
            .advising(if_no_header())),
        None => Ok(()),
    }
}

/// Refuses a new column of floats that has both `1.1` and `1.10`. It reads the table once more if a column may have such twins.
fn refuse_twins(Table { source, header, .. }: Table<'_>, all: &[Cells<'_>]) -> Result<(), InputError> {
    let may_have_twins = |at: &usize| {
        let Cells { column, seen: seen @ Seen { shape, decimals, .. }, .. } = all[*at];
        column.kind.is_none()
            && seen.first(Sort::Padded).is_some()
            && decimals.count_ones() > 1
            && !shape.text.seen()
            && !shape.boolean.seen()
    };
    let open: Vec<usize> = (0..all.len()).filter(may_have_twins).collect();
    if open.is_empty() {
        return Ok(());
    }
    let (mut spellings, mut twins) = (HashMap::<(usize, u64), Sample>::new(), None);
    let (mut reader, mut chunk) = (ChunkReader::new(source, &|_| {})?, Chunk::default());
    while twins.is_none() && reader.next(&mut chunk)? {
        header.for_each_row(source, &chunk, |line, cells| {
            for at in &open {
                let (text, is_full) = (cells[*at].value(), spellings.len() >= MAX_SPELLINGS);
                let Some(number) = text.parse::<f64>().ok().filter(|_| text.contains('.')) else { continue };
                match spellings.entry((*at, number.to_bits())) {
                    Entry::Occupied(first) if first.get().text != text && text.len() < SAMPLE_LENGTH => {
                        twins.get_or_insert_with(|| (all[*at], first.get().clone(), Sample::new(line, text)));
                    }
                    Entry::Vacant(place) if !is_full => _ = place.insert(Sample::new(line, text)),
                    _ => {}
                }
            }
            Ok(())
        })?;
    }
    let Some((cells, first, second)) = twins else { return Ok(()) };
    let cause = format!(", which would become the same as {} in line {}", shown(&first.text), first.line);
    let advice = cells.typed("Text") + " for codes, or " + cells.typed("Float64") + " for numbers";
    Err(cells.refusal("one spelling of each number", &second, &cause, advice))
}
