//! Gives the value of a merged range to each of its rows.

use std::collections::BTreeMap;

use super::area::Area;
use super::cells::{Cell, Value};

/// The merged ranges of a sheet, while its rows pass from top to bottom. The value of a range stays in its first column.
pub(super) struct Merges<'m, 'b> {
    /// The ranges that have not begun, in their order.
    later: &'m [Area],
    /// The last row and the value of each range that may reach the next row, by its column.
    open: BTreeMap<u32, (u32, Value<'b>)>,
    /// The size of the texts in `open`.
    pub(super) held_bytes: usize,
}

impl<'m, 'b> Merges<'m, 'b> {
    pub(super) fn new(sorted: &'m [Area]) -> Self {
        Self { later: sorted, open: BTreeMap::new(), held_bytes: 0 }
    }

    /// Keeps the value of a cell for the rows below it. Returns the range that begins with it.
    pub(super) fn begin(&mut self, cell: &Cell<'b>) -> Option<Area> {
        let place = (cell.row, cell.column);
        while self.later.first().is_some_and(|area| (area.top, area.left) < place) {
            self.later = &self.later[1..];
        }
        let area = *self.later.first().filter(|area| (area.top, area.left) == place)?;
        if area.bottom > area.top {
            self.held_bytes += cell.value.text_bytes();
            let replaced = self.open.insert(area.left, (area.bottom, cell.value.clone()));
            self.held_bytes -= replaced.map_or(0, |(_, value)| value.text_bytes());
        }
        Some(area)
    }

    /// Ends the ranges that have begun.
    pub(super) fn close(&mut self) {
        self.open.clear();
        self.held_bytes = 0;
    }

    /// Adds the values from above to the cells of a row. They replace those that the ranges hide.
    pub(super) fn fill(&mut self, row: u32, cells: &mut Vec<Cell<'b>>) {
        self.open.retain(|_, (bottom, value)| {
            self.held_bytes -= if *bottom < row { value.text_bytes() } else { 0 };
            *bottom >= row
        });
        if self.open.is_empty() {
            return;
        }
        cells.retain(|cell| !self.open.contains_key(&cell.column));
        let above = self.open.iter();
        cells.extend(above.map(|(&column, (_, value))| Cell {
            row,
            column,
            value: value.clone(),
            is_result: false,
        }));
        cells.sort_by_key(|cell| cell.column);
    }
}
