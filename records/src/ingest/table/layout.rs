//! Guesses where a table begins, and whether it has a header. The guess is only ever shown as advice.

use super::dialect::Beginning;
use super::preamble::comments_above;
use super::rows::rows_of;
use super::title::resembles;
use crate::ingest::Source;
use crate::ingest::headings::{is_header, is_value, numbered_names};

/// The options that the first lines of a table ask for.
#[derive(Default)]
pub(crate) struct Layout {
    pub(crate) comment: Option<&'static str>,
    pub(crate) skip_lines: Option<u64>,
    /// Whether one of these lines may be a record, or the header may be another line.
    pub(crate) is_ambiguous: bool,
    pub(crate) has_spaces: bool,
    /// The line of the header, if there is one.
    pub(crate) header: Option<u64>,
    /// The names in the header or in a comment, or else invented ones.
    pub(crate) names: Vec<String>,
}

impl Layout {
    /// Reads the beginning of a text file. A row that has the columns of `key` is a header.
    pub(crate) fn of(source: &Source, key: &[String]) -> Option<Self> {
        let beginning = Beginning::of(source).ok().filter(|_| !source.is_workbook())?;
        let text = String::from_utf8_lossy(&beginning.text);
        let comment = comments_above(&text, |_| false).filter(|(_, row)| !row.is_empty()).map(|it| it.0);
        let remark = |line: &str| Some(line.strip_prefix(comment?)?.trim().to_owned());
        let plain: Vec<_> = text.lines().map(|line| if remark(line).is_some() { "" } else { line }).collect();
        let (plain, given) = (plain.join("\n"), source.table().delimiter);
        let split = |delimiter| {
            let (lines, rows): (Vec<_>, Vec<_>) =
                rows_of(&plain, beginning.first_line, delimiter, false).unzip();
            let count = |width| rows.iter().filter(|row| row.len() == width).count();
            let (count, width) = rows.iter().map(|row| (count(row.len()), row.len())).max()?;
            // Names of people and places have spaces too.
            let fits = delimiter.byte() != b' '
                || (count == rows.len() && rows[1..].iter().all(|row| row.iter().any(|cell| is_value(cell))));
            fits.then_some(((width > 1, delimiter.byte() != b' ', count, width), delimiter, lines, rows))
        };
        let usual = [",", ";", "\t", "|", " "].into_iter().filter_map(|text| given.or(text.parse().ok()));
        let ((.., width), delimiter, lines, rows) = usual.filter_map(split).max_by_key(|it| it.0)?;
        let has_key = |row: &Vec<String>| {
            !key.is_empty() && key.iter().all(|name| row.iter().any(|cell| cell.eq_ignore_ascii_case(name)))
        };
        // The first name of a header may be empty.
        let is_full =
            |row: &Vec<String>| 2 * (1 + row.iter().skip(1).filter(|it| !it.is_empty()).count()) > width;
        let mut is_unclear = false;
        let start = rows.iter().position(is_full).filter(|&at| {
            if at == 0 || has_key(&rows[at]) {
                return true;
            }
            is_header(&rows[at..]).unwrap_or_else(|| {
                let has_titles = rows[..at].iter().all(|row| row.len() == 1);
                // Several lines directly above a row of texts may be a header and its records.
                let are_apart = at == 1 || lines[at] > lines[at - 1] + 1;
                is_unclear = !(has_titles && are_apart);
                has_titles
            })
        });
        let (start, has_spaces) = (start.unwrap_or(0), given.is_none() && delimiter.byte() == b' ');
        let layout = Self {
            comment,
            skip_lines: (start > 0).then(|| lines[start] - 1),
            is_ambiguous: is_unclear
                || rows[..start].iter().any(|row| row.len() == width && resembles(row, &rows[start + 1..])),
            has_spaces,
            ..Self::default()
        };
        let width = rows.iter().map(Vec::len).max()?;
        // R writes no name above the names of its rows.
        if rows[start].len() + 1 == width
            && rows[start + 1..].iter().all(|row| row.len() == width && !row[width - 1].is_empty())
        {
            let mut named = rows[start..].to_vec();
            named[0].insert(0, "row".to_owned());
            if plain.starts_with('"') && is_header(&named) == Some(true) {
                return Some(Self { skip_lines: Some(lines[start]), names: named.swap_remove(0), ..layout });
            }
        }
        // A list of words rarely has a heading.
        let is_list = width == 1 && !source.name().contains(".csv");
        let last_remark = text.lines().map_while(remark).last().unwrap_or_default();
        let names = rows_of(&last_remark, 1, delimiter, false).last().map(|(_, names)| names);
        let names =
            names.filter(|names| names.len() == width && names.iter().all(|it| !it.contains([',', ' '])));
        if has_key(&rows[start])
            || is_header(&rows[start..]).unwrap_or(!is_list && (names.is_none() || width == 1))
        {
            return Some(Self { header: Some(lines[start]), names: rows[start].clone(), ..layout });
        }
        Some(Self { names: names.unwrap_or_else(|| numbered_names(width)), ..layout })
    }
}
