//! Ranges of cells, such as `B2:C5`.

use std::fmt;
use std::str::FromStr;

/// A rectangle of cells. Rows and columns count from 0, and the last ones belong to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Area {
    pub(super) top: u32,
    pub(super) left: u32,
    pub(super) bottom: u32,
    pub(super) right: u32,
}

impl Area {
    pub(super) fn of_cell(row: u32, column: u32) -> Self {
        Self { top: row, left: column, bottom: row, right: column }
    }
}

impl FromStr for Area {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        let (first, last) = match text.split_once(':') {
            Some((first, last)) => place(first).zip(place(last)),
            None => place(text).map(|only| (only, only)),
        }
        .ok_or(())?;
        let (top, bottom) = (first.0.min(last.0), first.0.max(last.0));
        Ok(Self { top, left: first.1.min(last.1), bottom, right: first.1.max(last.1) })
    }
}

/// Returns the row and the column of a name such as `B2` or `$B$2`.
fn place(name: &str) -> Option<(u32, u32)> {
    let (letters, digits) = name.split_at(name.find(|letter: char| letter.is_ascii_digit())?);
    let column = letters
        .trim_matches('$')
        .chars()
        .try_fold(0u32, |column, letter| column.checked_mul(26)?.checked_add(letter.to_digit(36)? - 9))?;
    Some((digits.parse::<u32>().ok()?.checked_sub(1)?, column.checked_sub(1)?))
}

impl fmt::Display for Area {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}{}", letters(self.left), u64::from(self.top) + 1)?;
        if (self.top, self.left) == (self.bottom, self.right) {
            return Ok(());
        }
        write!(out, ":{}{}", letters(self.right), u64::from(self.bottom) + 1)
    }
}

fn letters(column: u32) -> String {
    let mut name = (column / 26).checked_sub(1).map_or_default(letters);
    name.push(char::from(b'A' + (column % 26) as u8));
    name
}
