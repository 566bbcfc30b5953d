//! What the read service needs to answer a query page by page.

use hollowcast::Result;
use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::WireError;
use hollowcast::state::Row;

use super::Query;
use super::packed::MATCH_BYTES;

/// What only the other crates of Hollowcast need.
#[doc(hidden)]
impl<'s> Query<'s> {
    /// Returns only the matches after a [`Query::position`], which may come from another version. All are still counted.
    pub fn after(self, position: Vec<u8>) -> Self {
        Self { after: position, ..self }
    }

    /// Returns bytes that compare as the records do in the order of this query, and depend only on the record.
    #[must_use]
    pub fn position(&self, row: Row<'_>) -> Vec<u8> {
        row.with_record(|record| self.sort.position(self.table, row, record, usize::MAX))
    }

    /// Returns a text that is equal for two queries only if their positions mean the same.
    #[must_use]
    pub fn order_name(&self) -> String {
        self.sort.name()
    }

    /// Tells whether a record matches.
    ///
    /// # Errors
    /// `Corrupt` for a malformed record.
    pub fn matches(&self, row: Row<'s>) -> Result<bool> {
        Ok(row.with_record(|record| -> Result<_, WireError> { self.holds(row, record.undamaged()?) })?)
    }

    /// Returns about the most memory for the matches that [`Query::find`] keeps, if at most `matches` records match.
    #[must_use]
    pub fn kept_bytes(&self, matches: usize) -> usize {
        self.limit.saturating_mul(2 * rayon::current_num_threads()).min(matches) * MATCH_BYTES
    }

    /// Returns about the most memory for the candidates that [`Query::find`] takes from an index.
    #[must_use]
    pub fn candidate_bytes(&self) -> usize {
        let indexes = self.state.indexes().iter().map(|index| index.definition().type_name.as_str());
        let intervals = self.state.interval_indexes().iter().map(|index| index.definition().type_name());
        match indexes.chain(intervals).any(|name| name == self.table.name()) {
            true => self.most_candidates().min(self.table.len() as usize) * size_of::<Row<'_>>(),
            false => 0,
        }
    }
}
