//! Lays out a table whose rows arrive a page at a time.

use hollowcast::advice::escaped;
use unicode_width::{UnicodeWidthChar, UnicodeWidthStr};

/// Columns are left out until the texts can have this width.
const USEFUL_WIDTH: usize = 20;
/// No text is shortened to less than this.
const SHORTEST_WIDTH: usize = 9;

/// What a column holds.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Content {
    /// Aligned to the right.
    Number,
    /// A word or a time, which is never shortened.
    Word,
    Text,
}

/// The heading of a column, and what it holds.
pub(crate) type Column = (&'static str, Content);

/// The columns of a table, with the widths of their cells so far.
pub(crate) struct Table {
    columns: Vec<Column>,
    widths: Vec<usize>,
    is_shown: Vec<bool>,
    /// The headings of the columns that may be left out, the least important first.
    optional: &'static [&'static str],
    /// The longest line; `None` for complete lines.
    limit: Option<usize>,
    has_headings: bool,
    is_abridged: bool,
}

impl Table {
    pub(crate) fn new(columns: Vec<Column>, optional: &'static [&'static str], limit: Option<usize>) -> Self {
        let widths = columns.iter().map(|(heading, _)| heading.len().max(1)).collect();
        let is_shown = vec![true; columns.len()];
        Self { columns, widths, is_shown, optional, limit, has_headings: false, is_abridged: false }
    }

    /// Tells whether the limit has cost any content.
    pub(crate) fn is_abridged(&self) -> bool {
        self.is_abridged
    }

    /// Returns the lines of `rows`, with control characters escaped. The first page begins with the headings.
    pub(crate) fn page(&mut self, rows: &[Vec<String>]) -> String {
        let escape = |row: &Vec<String>| row.iter().map(|cell| escaped(cell).into_owned()).collect();
        let rows: Vec<Vec<String>> = rows.iter().map(escape).collect();
        for row in &rows {
            for (width, cell) in self.widths.iter_mut().zip(row) {
                *width = cell.width().max(*width);
            }
        }
        let mut text = String::new();
        if !self.has_headings {
            self.has_headings = true;
            self.leave_out_columns();
            let headings: Vec<_> = self.columns.iter().map(|(heading, _)| (*heading).to_owned()).collect();
            text = self.line(&headings, &self.fitted_widths());
        }
        let widths = self.fitted_widths();
        for row in &rows {
            let is_cut = |(place, cell): (usize, &String)| {
                cell.width() > if self.is_shown[place] { widths[place] } else { 0 }
            };
            let has_cuts = row.iter().enumerate().any(is_cut);
            self.is_abridged |= has_cuts;
            text += &self.line(row, &widths);
        }
        text
    }

    fn leave_out_columns(&mut self) {
        let Some(limit) = self.limit else { return };
        let useful = |(width, (_, content)): (&usize, &Column)| match content {
            Content::Text => USEFUL_WIDTH.min(*width),
            Content::Number | Content::Word => *width,
        };
        let widths: Vec<usize> = self.widths.iter().zip(&self.columns).map(useful).collect();
        for optional in self.optional {
            if self.length(&widths) > limit
                && let Some(place) = self.columns.iter().position(|(heading, _)| heading == optional)
            {
                self.is_shown[place] = false;
            }
        }
    }

    /// Narrows the widest texts until a line fits.
    fn fitted_widths(&self) -> Vec<usize> {
        let mut widths = self.widths.clone();
        let Some(limit) = self.limit else { return widths };
        while self.length(&widths) > limit {
            let texts = self.shown().filter(|place| self.columns[*place].1 == Content::Text);
            let widest = texts.max_by_key(|place| widths[*place]);
            let Some(widest) = widest.filter(|place| widths[*place] > SHORTEST_WIDTH) else { break };
            widths[widest] -= 1;
        }
        widths
    }

    fn shown(&self) -> impl Iterator<Item = usize> {
        (0..self.columns.len()).filter(|place| self.is_shown[*place])
    }

    /// A line begins with a space, and has two between its cells.
    fn length(&self, widths: &[usize]) -> usize {
        self.shown().map(|place| widths[place] + 2).sum::<usize>() - 1
    }

    fn line(&self, cells: &[String], widths: &[usize]) -> String {
        let padded = self.shown().map(|place| {
            let cell = shortened(&cells[place], widths[place]);
            let padding = " ".repeat(widths[place].saturating_sub(cell.width()));
            match self.columns[place].1 {
                Content::Number => format!("{padding}{cell}"),
                Content::Word | Content::Text => format!("{cell}{padding}"),
            }
        });
        format!(" {}\n", padded.collect::<Vec<_>>().join("  ").trim_end())
    }
}

fn shortened(text: &str, width: usize) -> String {
    if text.width() <= width {
        return text.to_owned();
    }
    let mut used = 0;
    let fits = |letter: &char| {
        used += letter.width().unwrap_or(0);
        used < width
    };
    text.chars().take_while(fits).chain(['…']).collect()
}

#[cfg(test)]
mod tests {
    use super::Content::{Number, Text};
    use super::*;

    fn table(limit: Option<usize>) -> Table {
        Table::new(vec![("N", Number), ("SIZE", Number), ("WHY", Text)], &["SIZE"], limit)
    }

    fn rows(number: &str, why: &str) -> Vec<Vec<String>> {
        vec![vec![number.to_owned(), "7".to_owned(), why.to_owned()]]
    }

    #[test]
    fn later_pages_keep_the_widths_and_have_no_headings() {
        let mut table = table(None);
        assert_eq!(table.page(&rows("100", "a")), "   N  SIZE  WHY\n 100     7  a\n");
        assert_eq!(table.page(&rows("9", "b")), "   9     7  b\n");
        assert!(!table.is_abridged());
    }

    #[test]
    fn a_limit_costs_optional_columns_and_then_the_ends_of_texts() {
        let mut table = table(Some(15));
        assert_eq!(table.page(&rows("1", "東京の新しい空港です")), " N  WHY\n 1  東京の新し…\n");
        assert!(table.is_abridged());
    }
}
