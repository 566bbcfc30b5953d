//! Prints figures as Markdown.

use std::collections::BTreeSet;

use hollowcast_measure::report::digits;

use crate::figure::Figure;
use crate::grid::Grid;
use crate::program::Column;
use crate::programs::HOLLOW;
use crate::workload::Question;

/// Only the table of languages has these rows.
const ALLOCATIONS: [Figure; 2] = [Figure::NumberAllocation, Figure::TextAllocation];

/// The figures of a part.
pub(crate) struct Table {
    /// Says what was measured.
    pub(crate) setting: String,
    /// The number of first columns that are Hollowcast's.
    pub(crate) own_columns: usize,
    pub(crate) columns: Vec<Column>,
}

impl Table {
    /// Returns all figures, also as multiples of the first column's. With `has_anchors`, rows can be linked to.
    pub(crate) fn figures(&self, has_anchors: bool) -> String {
        let mut table = line("", self.columns.iter().map(|column| column.name.to_owned()).collect());
        table += &line("---", vec!["--:".to_owned(); self.columns.len()]);
        for (figure, own) in rows(&self.columns) {
            let cell = |(at, column): (usize, &Column)| match column.median(figure) {
                None => "–".to_owned(),
                Some(value) if at == 0 || figure.is_share() => digits(value),
                Some(value) if at >= self.own_columns && value < own => {
                    format!("**{} ({} ×)**", digits(value), digits(value / own))
                }
                Some(value) => format!("{} ({} ×)", digits(value), digits(value / own)),
            };
            let (name, unit) = figure.label();
            let anchor =
                if has_anchors { format!("<a id=\"{}\"></a>", figure.anchor()) } else { String::new() };
            let label = format!("{anchor}{:<42}", format!("{name}, {unit}"));
            table += &line(&label, self.columns.iter().enumerate().map(cell).collect());
        }
        table
    }

    /// Returns a table that compares the first column with the baseline, if there is one.
    pub(crate) fn beside_baseline(&self) -> Option<String> {
        let names: Vec<_> = self.columns.iter().map(|column| column.name).collect();
        let mut grid = Grid::new(&names, self.own_columns);
        for (at, column) in self.columns.iter().enumerate() {
            for (figure, samples) in &column.figures {
                let (name, unit) = figure.label();
                grid.add(&format!("{name}, {unit}"), at, samples.median());
            }
        }
        grid.beside_baseline()
    }

    /// Returns a list of all figures in which a rival is better.
    pub(crate) fn losses(&self) -> String {
        let loss = |(figure, own): (Figure, f64)| {
            let rivals = self.columns[self.own_columns..].iter();
            let better = rivals.filter(|rival| rival.median(figure).is_some_and(|value| value < own));
            let better = better.map(|rival| rival.name).collect::<Vec<_>>().join(", ");
            let (name, unit) = figure.label();
            (!better.is_empty()).then(|| format!("- {name}, {unit}: {better}\n"))
        };
        rows(&self.columns).filter(|(figure, _)| !figure.is_share()).filter_map(loss).collect()
    }
}

/// Returns the table of the readers in other languages, between Rust and Hollow from `rivals`.
pub(crate) fn languages(rivals: &[Column], readers: &[Column]) -> String {
    let (rust, hollow) = (&rivals[0], rivals.iter().find(|column| column.name == HOLLOW));
    let others: Vec<_> = readers.iter().chain(hollow).collect();
    let java = readers.iter().find(|column| column.name == "Java");
    let names = ["Rust"].into_iter().chain(others.iter().map(|column| column.name)).chain(["Java ÷ Hollow"]);
    let mut table = line("", names.map(str::to_owned).collect());
    table += &line("---", vec!["--:".to_owned(); others.len() + 2]);
    for figure in
        Question::BY_LANGUAGE.map(Figure::Read).into_iter().chain([Figure::Refresh]).chain(ALLOCATIONS)
    {
        let cell = |column: &&Column| {
            let value = column.median(figure)?;
            Some(match rust.median(figure) {
                Some(own) => format!("{} ({} ×)", digits(value), digits(value / own)),
                None => format!("{value:.0}"),
            })
        };
        let ratio = || Some(java?.median(figure)? / hollow?.median(figure)?);
        let mut cells = vec![rust.median(figure).map(digits)];
        cells.extend(others.iter().map(cell));
        cells.push(ratio().filter(|_| !ALLOCATIONS.contains(&figure)).map(digits));
        let cells = cells.into_iter().map(|cell| cell.unwrap_or_else(|| "–".to_owned()));
        let (name, unit) = figure.label();
        table += &line(&format!("{name}, {unit}"), cells.collect());
    }
    table
}

/// Removes the targets of links, for a terminal.
pub(crate) fn without_links(text: &str) -> String {
    text.split("<a id").map(|part| part.split_once("</a>").map_or(part, |(_, rest)| rest)).collect()
}

/// Returns the first two lines of a table.
pub(crate) fn header(columns: &[&str]) -> String {
    let names = line("", columns.iter().copied().map(str::to_owned).collect());
    names + &line("---", vec!["--:".to_owned(); columns.len()])
}

pub(crate) fn line(label: &str, cells: Vec<String>) -> String {
    format!("| {label:<42} |{}\n", cells.into_iter().map(|cell| format!(" {cell:>18} |")).collect::<String>())
}

/// Returns each figure with its value in the first column that has it.
fn rows(columns: &[Column]) -> impl Iterator<Item = (Figure, f64)> {
    let figures: BTreeSet<_> = columns.iter().flat_map(|column| column.figures.keys().copied()).collect();
    figures
        .into_iter()
        .filter(|figure| !ALLOCATIONS.contains(figure))
        .filter_map(|figure| Some((figure, columns.iter().find_map(|column| column.median(figure))?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn languages_are_compared_with_rust_and_java_with_hollow() {
        let column = |name, nanoseconds, bytes: Option<f64>| {
            let mut column = Column::new(name);
            column.add(Figure::Read(Question::Key), nanoseconds);
            bytes.into_iter().for_each(|bytes| column.add(Figure::NumberAllocation, bytes));
            column
        };
        let rivals = [
            column("Hollowcast", 200.0, None),
            column("SQLite", 999.0, None),
            column(HOLLOW, 500.0, Some(24.0)),
        ];
        let table = languages(&rivals, &[column("Go", 220.0, Some(0.0)), column("Java", 250.0, Some(32.0))]);
        let rows: Vec<_> =
            table.lines().map(|row| row.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
        assert_eq!(rows[0], "| | Rust | Go | Java | Netflix Hollow | Java ÷ Hollow |");
        let number =
            "| number by key, isolated, ns | 200 | 220 (1.10 ×) | 250 (1.25 ×) | 500 (2.50 ×) | 0.50 |";
        assert_eq!(rows[2], number);
        assert_eq!(rows[5], "| allocated for a number, B | – | 0 | 32 | 24 | – |");
        let table = Table { setting: String::new(), own_columns: 1, columns: rivals.into() };
        assert!(!table.figures(true).contains("allocated"));
    }
}
