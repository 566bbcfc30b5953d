//! Finds the first empty line between the rows of a table. One inside a quoted cell does not count.

/// The rows of a chunk, or of a file, down to the first empty line between them.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Block {
    first_line: u64,
    last_line: u64,
    pub(super) rows: u64,
    /// The line of the first row below the empty line.
    pub(super) next: Option<u64>,
}

impl Block {
    /// Adds the next row that is not blank.
    #[inline]
    pub(super) fn add(&mut self, first_line: u64, last_line: u64) {
        self.merge(Self { first_line, last_line, rows: 1, next: None });
    }

    #[inline]
    pub(super) fn merge(&mut self, later: Self) {
        if self.next.is_some() || later.rows == 0 {
            return;
        }
        if self.rows == 0 {
            *self = later;
        } else if later.first_line > self.last_line + 1 {
            self.next = Some(later.first_line);
        } else {
            *self = Self { first_line: self.first_line, rows: self.rows + later.rows, ..later };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_end_of_a_chunk_does_not_change_the_block() {
        let rows = [(2, 2), (3, 6), (7, 7), (9, 9), (10, 10), (12, 12)];
        for cut in 0..=rows.len() {
            let [mut block, later] = [&rows[..cut], &rows[cut..]].map(|chunk| {
                let mut block = Block::default();
                for (first_line, last_line) in chunk {
                    block.add(*first_line, *last_line);
                }
                block
            });
            block.merge(later);
            assert_eq!((block.rows, block.next), (3, Some(9)), "cut after {cut} rows");
        }
    }
}
