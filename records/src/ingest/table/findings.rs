//! Turns the kinds of the rows into notes, and into the advice on a refused row.
//!
//! The footer is found once, among the kept and the skipped rows alike. More lines are advised only if it begins in a
//! kept row, and fewer only if a record above it is skipped, so that no advice leads to its opposite.

use hollowcast::advice::{Advice, Message};

use super::Header;
use super::expected::Kind;
use super::outline::{Mark, Outline};
use super::row_kind::{RowFacts, RowKind, classify_all};
use super::survey::Seen;
use crate::ingest::Source;
use crate::ingest::error::shown;
use crate::internal::shell::quoted;

/// The largest number of columns that a note lists.
const LISTED_COLUMNS: usize = 256;

/// The classified rows of a table.
pub(super) struct Findings<'r> {
    source: &'r Source,
    header: &'r Header,
    outline: &'r Outline<'r>,
    rows: Vec<RowFacts<'r>>,
    /// Number of further header rows at the beginning of `rows`.
    headers: usize,
    /// The position in `rows` at which the footer begins; their number if there is none.
    footer: usize,
}

impl<'r> Findings<'r> {
    pub(super) fn of(source: &'r Source, header: &'r Header, outline: &'r Outline<'r>) -> Self {
        let is_text = |at| {
            let name = header.name_at(at);
            name.is_some_and(|name| source.expected().is_given(name) && source.expected().takes_text(name))
        };
        let rows = classify_all(header, &outline.rows, is_text);
        let headers =
            rows.iter().take_while(|it| it.kind == RowKind::Header && !it.row.is_skipped_footer).count();
        let last_record = rows.iter().rposition(|it| it.kind == RowKind::Record || it.row.follows_dropped);
        let footer =
            last_record.and_then(|last| (last + 1..rows.len()).find(|at| rows[*at].kind != RowKind::Comment));
        Self { source, header, outline, headers, footer: footer.unwrap_or(rows.len()), rows }
    }

    /// Returns the rows between the header and the footer that count as records.
    fn body(&self) -> impl Iterator<Item = &RowFacts<'r>> {
        self.rows[self.headers..self.footer].iter().filter(|it| is_kept(it))
    }

    fn kept_footer(&self) -> impl Iterator<Item = &RowFacts<'r>> {
        self.rows[self.footer..].iter().filter(|it| is_kept(it))
    }

    fn skip_from(&self, first: &RowFacts<'_>) -> Message {
        let line = first.row.line;
        Message::new(format!("if a footer begins in line {line}, "))
            + Advice::SkipFooter(self.outline.last_line - line + 1)
    }

    /// Returns the notes on a table that has so many `records`, with their topics.
    pub(super) fn notes(&self, records: u64) -> Vec<(&'static str, Message)> {
        let counts = |it: &RowFacts<'_>, rest: &str| {
            Message::new(format!(
                "{} counts as a record{rest}",
                self.source.cite(it.row.line, "row", &[it.label])
            ))
        };
        let comment = self.rows.iter().find(|it| it.kind == RowKind::Comment && is_kept(it));
        let comment = comment.filter(|_| self.outline.comments < records).and_then(|it| {
            let facts = format!("; rows that look like comments: {}; if they are, ", self.outline.comments);
            Some(counts(it, &facts) + self.comment_advice(it)?)
        });
        let header = self.body().find(|it| it.kind == RowKind::Header && !it.row.is_below_gap);
        let header = header.map(|it| {
            counts(it, ", but looks like a header; if tables were joined, publish them as separate files")
        });
        // Pivot tables label their subtotals like names, but they also end with a sum.
        let ends_with_sum = self.rows[self.footer..].iter().any(|it| it.kind == RowKind::Sum);
        let is_subtotal = |it: &RowFacts<'_>| ends_with_sum && it.label.to_lowercase().ends_with("total");
        // Accounts have several sums such as `Total Income`, and end with a result directly below the last sum.
        let last_sum = self.rows[..self.footer].iter().nth_back(1).filter(|it| it.kind == RowKind::Sum);
        let first_word = |it: &RowFacts<'_>| it.label.split(' ').next().map(str::to_lowercase);
        let is_in_accounts = |it: &RowFacts<'_>| {
            last_sum.is_some_and(|last| {
                it.row.line + 1 < last.row.line
                    && it.label != last.label
                    && first_word(it) == first_word(last)
            })
        };
        let among_records = self.body().find_map(|it| match it.kind {
            RowKind::Sum if !it.may_be_name() || is_subtotal(it) || is_in_accounts(it) => {
                Some(counts(it, "; if it is a sum or a subtotal, remove all sums from the file"))
            }
            RowKind::Header | RowKind::Footnote | RowKind::Trailer if it.row.is_below_gap => {
                Some(Message::new(format!(
                    "{}:{}: the row below the empty line counts as a record, but differs from those above; \
                 remove any headings, sums and further tables from the file",
                    self.source.name(),
                    it.row.line
                )))
            }
            _ => None,
        });
        // An unclear row is only accepted if the user has said that records may be short.
        let footer =
            self.kept_footer().find(|it| !matches!(it.kind, RowKind::Unclear | RowKind::Comment)).map(|it| {
                let kind = match it.kind {
                    RowKind::Sum => "a sum",
                    RowKind::Footnote => "a footnote",
                    RowKind::Header => "a header",
                    _ => "a summary or a trailer",
                };
                counts(it, &format!(", but looks like {kind}; ")) + self.skip_from(it)
            });
        let skipped = |what: &str, remedy: &str, is_meant: fn(&RowFacts<'_>) -> bool| {
            let it = self.rows.iter().find(|it| it.kind == RowKind::Record && is_meant(it))?;
            let line = self.source.cite(it.row.line, "line", &[&self.header.plain_text(&it.row.text)]);
            Some(Message::new(format!(
                "{line} counts as {what}, but may be a record; if it is one, {remedy}"
            )))
        };
        let by_prefix = "quote its first cell, or choose a longer prefix";
        let notes = [
            ("comment", comment),
            ("another header", header),
            // Skipping the footer would hide that such rows are left among the records.
            ("footer", among_records.or(footer)),
            (
                "skipped comment",
                skipped("a comment", by_prefix, |it| it.row.is_skipped_comment && !it.row.is_skipped_footer),
            ),
            (
                "skipped footer",
                skipped("a part of the footer", "skip fewer lines", |it| it.row.is_skipped_footer),
            ),
        ];
        notes.into_iter().filter_map(|(topic, note)| Some((topic, note?))).collect()
    }

    /// Returns the number of lines above the first record and a note, if further header rows such as units precede it.
    pub(super) fn further_headers(&self, columns: &[Seen]) -> Option<(u64, Message)> {
        let (Self { source, header, .. }, rows) = (self, &self.rows[..self.headers]);
        let (first, last) = (rows.first()?, rows.last()?);
        let lines = self.rows.get(self.headers).map_or(last.row.line, |record| record.row.line - 1);
        let labels: Vec<_> = rows.iter().map(|it| it.label).collect();
        let (noun, facts) = match labels.len() {
            1 => ("row", " counts as a record, but looks like a header; to leave it out, "),
            _ => ("rows", " count as records, but look like headers; to leave them out, "),
        };
        let mut note =
            Message::new(source.cite(first.row.line, noun, &labels)) + facts + Advice::SkipLines(lines);
        if !header.has_given_names {
            note = note + " and " + Advice::Names + listed_names(header).unwrap_or_default();
        }
        let retyped = header.columns.iter().zip(columns).filter_map(|(column, Seen { shape, text, .. })| {
            let is_text_by_header = text.as_ref().is_some_and(|cell| cell.line <= lines)
                && shape.text.count <= rows.len() as u64
                && (shape.integer.seen() || shape.float.seen())
                && matches!(column.kind, None | Some(Kind::Text));
            let to = if shape.float.seen() { "Float64" } else { "Int64" };
            is_text_by_header.then(|| Advice::ColumnType { column: column.name.clone(), to: to.to_owned() })
        });
        let retyped: Vec<_> = retyped.collect();
        if (1..=LISTED_COLUMNS).contains(&retyped.len()) {
            note = note
                + "; once the columns of numbers are published as Text, also "
                + Advice::DropType(source.table().types.own.clone());
            note = retyped.into_iter().fold(note, |note, advice| note + " and " + advice);
        }
        Some((lines, note))
    }

    fn comment_advice(&self, comment: &RowFacts<'_>) -> Option<Advice> {
        Some(Advice::Comment(self.header.comment_in(&comment.row.text)?.to_owned()))
    }

    /// Returns the advice on the refused row in `line`, if it is a comment.
    pub(super) fn if_comment(&self, line: u64) -> Option<Message> {
        let row = self.rows.iter().find(|it| it.row.line == line && it.kind == RowKind::Comment)?;
        Some(Message::new("if the line is a comment, ") + self.comment_advice(row)?)
    }

    /// Names each reading of the refused row in `line`. `as_record` is the advice that would read it as a record.
    pub(super) fn readings(&self, line: u64, as_record: Option<&Message>) -> Option<Message> {
        let footer = self.kept_footer().next();
        if let Some(first) = footer.filter(|first| first.row.line <= line) {
            let as_record = as_record.cloned().unwrap_or_else(|| "if it is a record, correct it".into());
            // The advice that drops nothing comes first.
            return Some(if self.has_clear_footer() {
                self.skip_from(first)
            } else {
                as_record + "; " + self.skip_from(first)
            });
        }
        let mut advice = as_record.filter(|it| it.advice().any(|it| *it == Advice::ShortRows))?.clone();
        if let Some(long) = self.body().find(|it| it.row.width > self.header.width()) {
            return Some(
                format!("correct this row, and line {}, which has too many cells", long.row.line).into(),
            );
        }
        if let Some(first) = footer {
            advice = advice + "; " + self.skip_from(first);
        }
        Some(self.doubts_on_short_rows().fold(advice, |advice, doubt| advice + "; " + doubt))
    }

    fn has_clear_footer(&self) -> bool {
        self.kept_footer().all(RowFacts::is_clearly_no_record)
    }

    /// Names the first short row among the records that may be none, and the first that may be half of a record.
    fn doubts_on_short_rows(&self) -> impl Iterator<Item = String> {
        let is_stray = |it: &&RowFacts<'_>| match it.kind {
            RowKind::Record => false,
            RowKind::Unclear => it.is_alone,
            _ => true,
        };
        let stray = self.body().filter(|it| it.row.width < self.header.width()).find(is_stray);
        let rest = self.body().find(|it| it.row.mark == Some(Mark::Continuation));
        let split = |it: &RowFacts<'_>| {
            format!("if a cell of line {} goes on in the next line, put it in quotes", it.row.line - 1)
        };
        stray
            .map(|it| format!("if line {} is no record, remove it", it.row.line))
            .into_iter()
            .chain(rest.map(split))
    }

    /// Whether only the user can say what the rows with too few or too many cells are.
    pub(super) fn has_two_readings(&self) -> bool {
        let widths =
            || self.body().map(|it| it.row.width.cmp(&self.header.width())).skip_while(|it| it.is_eq());
        if widths().next().is_none() {
            return !self.has_clear_footer();
        }
        // If only the last rows are short, the file may be cut off.
        widths().all(std::cmp::Ordering::is_lt)
            || widths().any(std::cmp::Ordering::is_gt)
            || self.kept_footer().next().is_some()
            || self.doubts_on_short_rows().next().is_some()
    }
}

fn is_kept(facts: &RowFacts<'_>) -> bool {
    !facts.row.is_skipped_footer && !facts.row.is_skipped_comment
}

/// Returns the names as the value of an option, unless that would give other columns.
fn listed_names(header: &Header) -> Option<String> {
    let names: Vec<_> = header.names().map(String::as_str).collect();
    let are_plain =
        names.iter().all(|name| !name.contains([',', '\n', '\r', '\t']) && !name.starts_with('-'));
    let are_all_named = names.len() == header.width() && names.iter().skip(1).all(|name| !name.is_empty());
    (are_plain && are_all_named && names.len() <= LISTED_COLUMNS)
        .then(|| format!(" {}", quoted(&names.join(","))))
}

impl Source {
    /// Begins a note on a row or a line. It quotes nothing if the type omits columns, because the text may be from one.
    pub(super) fn cite(&self, line: u64, noun: &str, texts: &[&str]) -> String {
        let texts =
            texts.iter().filter(|_| self.omitted().next().is_none()).map(|text| format!(" {}", shown(text)));
        format!("{}:{line}: the {noun}{}", self.name(), texts.collect::<Vec<_>>().join(","))
    }
}
