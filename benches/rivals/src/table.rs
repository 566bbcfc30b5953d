//! Prints figures as Markdown.

use std::collections::BTreeSet;

use hollowcast_measure::report::digits;

use crate::figure::Figure;
use crate::program::Column;

/// The first columns are those of Hollowcast: with a hash index, and with a sorted one.
const OWN_COLUMNS: usize = 2;

/// Returns the table of all figures. Those of rivals are also given as multiples of Hollowcast's.
pub(crate) fn figures(columns: &[Column]) -> String {
    let line = |label: &str, cells: Vec<String>| {
        format!("| {label:<42} |{}\n", cells.iter().map(|cell| format!(" {cell:>18} |")).collect::<String>())
    };
    let mut table = line("", columns.iter().map(|column| column.name.to_owned()).collect());
    table += &line("---", vec!["--:".to_owned(); columns.len()]);
    for (figure, own) in rows(columns) {
        let cell = |(at, column): (usize, &Column)| match column.median(figure) {
            None => "–".to_owned(),
            Some(value) if at < OWN_COLUMNS => digits(value),
            Some(value) if value < own => format!("**{} ({} ×)**", digits(value), digits(value / own)),
            Some(value) => format!("{} ({} ×)", digits(value), digits(value / own)),
        };
        let (name, unit) = figure.label();
        let label = format!("<a id=\"{}\"></a>{:<42}", figure.anchor(), format!("{name}, {unit}"));
        table += &line(&label, columns.iter().enumerate().map(cell).collect());
    }
    table
}

/// Returns a list of all figures in which a rival is better.
pub(crate) fn losses(columns: &[Column]) -> String {
    let loss = |(figure, own): (Figure, f64)| {
        let better = columns[OWN_COLUMNS..].iter().filter_map(|rival| {
            let value = rival.median(figure).filter(|value| *value < own)?;
            Some(format!("{} {}", rival.name, digits(value)))
        });
        let ((name, unit), better) = (figure.label(), better.collect::<Vec<_>>().join(", "));
        (!better.is_empty()).then(|| format!("- {name}: Hollowcast needs {} {unit}; {better}\n", digits(own)))
    };
    rows(columns).filter_map(loss).collect()
}

/// Removes the targets of links, for a terminal.
pub(crate) fn without_links(text: &str) -> String {
    text.split("<a id").map(|part| part.split_once("</a>").map_or(part, |(_, rest)| rest)).collect()
}

/// Returns each figure with its value in the first column that has it.
fn rows(columns: &[Column]) -> impl Iterator<Item = (Figure, f64)> {
    let figures: BTreeSet<_> = columns.iter().flat_map(|column| column.figures.keys().copied()).collect();
    figures
        .into_iter()
        .filter_map(|figure| Some((figure, columns.iter().find_map(|column| column.median(figure))?)))
}
