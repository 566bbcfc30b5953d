//! A table whose rows have labels of their own, and whose first column has the default settings.

use hollowcast_measure::report::{Samples, digits};

use crate::command_line::BASELINE;
use crate::table::{header, line};

pub(crate) struct Grid {
    names: Vec<String>,
    /// The number of first columns that are Hollowcast's.
    own_columns: usize,
    rows: Vec<(String, Vec<Option<Samples>>)>,
}

impl Grid {
    pub(crate) fn new(names: &[&str], own_columns: usize) -> Self {
        Self { names: names.iter().copied().map(str::to_owned).collect(), own_columns, rows: Vec::new() }
    }

    /// Adds a sample. A new label becomes the last row.
    pub(crate) fn add(&mut self, label: &str, column: usize, value: f64) {
        let at = self.rows.iter().position(|(known, _)| known == label).unwrap_or_else(|| {
            self.rows.push((label.to_owned(), vec![None; self.names.len()]));
            self.rows.len() - 1
        });
        self.rows[at].1[column].get_or_insert_default().push(value);
    }

    /// Returns the medians with their ratios to the first column. The baseline is left out.
    pub(crate) fn table(&self) -> String {
        let shown: Vec<_> = (0..self.names.len()).filter(|at| self.names[*at] != BASELINE).collect();
        let names: Vec<_> = shown.iter().map(|at| self.names[*at].as_str()).collect();
        let rows = self.medians().map(|(label, medians)| {
            let cell = |at: &usize| match (medians[*at], medians[0]) {
                (None, _) => "–".to_owned(),
                (Some(value), Some(own)) if *at > 0 && own > 0.0 => {
                    let text = format!("{} ({} ×)", number(value), digits(value / own));
                    if *at >= self.own_columns && value < own { format!("**{text}**") } else { text }
                }
                (Some(value), _) => number(value),
            };
            line(label, shown.iter().map(cell).collect())
        });
        header(&names) + &rows.collect::<String>()
    }

    /// Returns a table that compares the first column with the baseline, if there is one.
    pub(crate) fn beside_baseline(&self) -> Option<String> {
        let at = self.names.iter().position(|name| name == BASELINE)?;
        let rows = self.medians().filter_map(|(label, medians)| {
            let (own, baseline) = medians[0].zip(medians[at])?;
            Some(line(label, vec![number(own), number(baseline), digits(own / baseline)]))
        });
        Some(header(&[&self.names[0], BASELINE, "÷ baseline"]) + &rows.collect::<String>())
    }

    fn medians(&self) -> impl Iterator<Item = (&str, Vec<Option<f64>>)> {
        let of =
            |cells: &[Option<Samples>]| cells.iter().map(|cell| cell.as_ref().map(Samples::median)).collect();
        self.rows.iter().map(move |(label, cells)| (label.as_str(), of(cells)))
    }
}

/// Counts get no decimals.
fn number(value: f64) -> String {
    if value.fract() == 0.0 { format!("{value:.0}") } else { digits(value) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_winning_rival_is_bold_and_the_baseline_has_its_own_table() {
        let mut grid = Grid::new(&["Hollowcast", "plain rows", "Redis", BASELINE], 2);
        for (column, value) in [(0, 9.0), (0, 4.0), (0, 1.0), (1, 3.0), (2, 2.5), (3, 8.0)] {
            grid.add("time", column, value);
        }
        let last_row =
            |table: String| table.lines().last().unwrap().split_whitespace().collect::<Vec<_>>().join(" ");
        assert_eq!(last_row(grid.table()), "| time | 4 | 3 (0.75 ×) | **2.50 (0.62 ×)** |");
        assert_eq!(last_row(grid.beside_baseline().unwrap()), "| time | 4 | 8 | 0.50 |");
    }
}
