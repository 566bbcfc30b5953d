//! Finds the lines that are skipped as comments, as a header or as a footer, but look like records or
//! contradict the given names.

use std::collections::HashSet;
use std::ops::ControlFlow;

use super::Header;
use super::expected::folded;
use super::footer::{LineKind, cells_of};
use super::lines::scan;
use super::preamble::is_record;
use crate::ingest::error::shown;
use crate::ingest::{InputError, Source};

/// Returns the notes with their topics.
pub(super) fn notes(source: &Source, header: &Header) -> Result<Vec<(&'static str, String)>, InputError> {
    let (options, footer_start) = (&source.table().options, source.table().footer_start.get());
    let prefix = options.comment.as_deref().filter(|prefix| !prefix.is_empty() && header.width() > 1);
    let replaced = if header.has_given_names && header.line == 0 { options.skip_lines } else { 0 };
    // Without a header, a comment above the records often names the columns.
    let above =
        header.first_record.as_ref().filter(|_| header.line == 0).map_or(header.line, |first| first.0);
    let is_complete = |text: &str| {
        cells_of(header, text).len() == header.width() && LineKind::of(header, text) != LineKind::Footer
    };
    let (mut first, mut comment, mut footer, mut worst, mut count) =
        (None, None, None, LineKind::Footer, 0_u64);
    let mut reordered = None;
    scan(source, |line| {
        let text = || match String::from_utf8_lossy(&line.text) {
            row if header.dialect.is_sheet => cells_of(header, &row).join(","),
            line => line.into_owned(),
        };
        let cited = || Some(format!("{}:{}: the line {}", source.name(), line.number, shown(&text())));
        let unquoted =
            line.text.strip_prefix(b"\"").filter(|_| header.dialect.is_sheet).unwrap_or(&line.text);
        if footer_start.is_some_and(|start| line.start >= *start) {
            let kind = LineKind::of(header, &String::from_utf8_lossy(&line.text));
            count += u64::from(kind != LineKind::Footer);
            if kind > worst {
                (worst, footer) = (kind, cited());
            }
        } else if let Some(rest) = prefix.and_then(|prefix| unquoted.strip_prefix(prefix.as_bytes())) {
            if comment.is_none()
                && line.number > above
                && rest.first().is_some_and(u8::is_ascii_alphanumeric)
                && is_complete(&text())
            {
                comment = cited();
            }
        } else if line.number == replaced
            && is_complete(&text())
            && is_record(cells_of(header, &text()).into_iter())
        {
            first = cited();
        } else if line.number <= replaced && reorders_names(header, &text()) {
            reordered = cited();
        }
        let is_done = prefix.is_none() && footer_start.is_none() && line.number >= replaced;
        if is_done { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    })?;
    let like = |what: &str, remedy: &str| {
        format!("is skipped as {what}, but looks like a record; if it is one, {remedy}")
    };
    let of_footer = match worst {
        LineKind::Record => like("a part of the footer", "skip fewer lines"),
        _ => "counts as a part of the footer; if it is a record, skip fewer lines".to_owned(),
    };
    let found = [
        ("skipped header", first, like("the header", "skip fewer lines")),
        (
            "reordered header",
            reordered,
            "has the given names in another order, so values may get the wrong fields; if the columns have moved, \
             give the names in this order"
                .to_owned(),
        ),
        ("skipped comment", comment, like("a comment", "quote its first cell, or choose a longer prefix")),
        (
            "skipped footer",
            footer,
            if count > 1 { format!("{of_footer}; the footer has {count} such lines") } else { of_footer },
        ),
    ];
    Ok(found
        .into_iter()
        .filter_map(|(topic, line, rest)| Some((topic, format!("{} {rest}", line?))))
        .collect())
}

/// Whether a line has some of the given names in another order.
fn reorders_names(header: &Header, line: &str) -> bool {
    let names: Vec<_> = header.names().map(|name| folded(name)).collect();
    let mut cells: Vec<_> = cells_of(header, line).into_iter().map(folded).collect();
    let mut seen = HashSet::new();
    cells.retain(|cell| !cell.is_empty() && seen.insert(cell.clone()));
    !cells.iter().filter_map(|cell| names.iter().position(|name| name == cell)).is_sorted()
}
