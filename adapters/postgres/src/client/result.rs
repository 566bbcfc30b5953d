//! The rows of a query.

use bytes::{Buf, Bytes};

/// Rows as text. They stay in the buffers into which they were received.
#[derive(Default)]
pub(crate) struct PgResult {
    /// Each message, with the index of its first cell.
    rows: Vec<(Bytes, usize)>,
    /// The offset of each value in its message, and its length, which is negative for null.
    cells: Vec<(u32, i32)>,
    columns: u16,
}

impl PgResult {
    /// Adds a `DataRow`; `None` if it is malformed.
    pub(super) fn push(&mut self, message: Bytes) -> Option<()> {
        let (mut rest, first) = (&message[..], self.cells.len());
        self.columns = rest.try_get_u16().ok()?;
        for _ in 0..self.columns {
            let length = rest.try_get_i32().ok()?;
            self.cells.push(((message.len() - rest.len()) as u32, length));
            rest = rest.get(length.max(0) as usize..)?;
        }
        self.rows.push((message, first));
        Some(())
    }

    pub(crate) fn ntuples(&self) -> i32 {
        self.rows.len() as i32
    }

    /// Returns the number of columns in the last row.
    pub(crate) fn nfields(&self) -> i32 {
        self.columns.into()
    }

    /// Returns a value; `None` if it is null or does not exist.
    pub(crate) fn get_bytes(&self, row: i32, column: i32) -> Option<&[u8]> {
        let (message, first) = self.rows.get(row as usize)?;
        let end = self.rows.get(row as usize + 1).map_or(self.cells.len(), |(_, next)| *next);
        let (offset, length) = *self.cells[*first..end].get(column as usize)?;
        Some(&message[offset as usize..][..usize::try_from(length).ok()?])
    }

    pub(crate) fn get_value(&self, row: i32, column: i32) -> Option<String> {
        self.get_bytes(row, column).map(|bytes| String::from_utf8_lossy(bytes).into_owned())
    }
}
