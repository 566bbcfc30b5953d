//! Finds the rows of a page, in an order that depends only on the records.
//!
//! Most pages are *sorted*: by the fields that were asked for, and then by key. Such a page costs one scan, or uses an
//! index. If no order was asked for, large lists and searches that run out of time follow the *hashes* of the keys
//! instead. Shards divide the hashes, so such a page reads only the shards that it needs, and can end anywhere.
//!
//! The first page chooses the order, and its cursor makes all later pages keep it.

use std::time::{Duration, Instant};

use hollowcast::identifiers::{KeyHash, KeySeed};
use hollowcast::internal::prelude::*;
use hollowcast::state::Row;
use hollowcast_records::filter::Query;
use rayon::prelude::*;

use super::ReadError;
use super::cursor::{Cursor, OrderId, Position};
use super::search::{Compiled, Search};
use super::worker::LONG_BYTES;

/// Types with a key and at most so many records are listed by key. For more, a scan for each page would cost too much.
const SORTED: u64 = 100_000;
/// Additional time for a search that would be wrong if it ended early.
const OVERTIME: Duration = Duration::from_secs(5);
/// A search that runs out of time follows the hashes for this fraction of its time, to have a first page.
const SECOND_TRY_SHARE: u32 = 4;
/// The number of records that a search tests at once: between two looks at the clock, or without waiting behind scans.
const FEW: usize = 4096;
/// The most records that a search takes from a shard at once.
const WINDOW: usize = 1 << 17;
/// The most memory that counts for the candidates from an index. They are a small share of the data, for which the host
/// has room anyway, so this only limits how many searches have them at the same time.
const CANDIDATE_BYTES: usize = 8 << 20;

/// Some matches in their order.
#[derive(Default)]
pub(super) struct Listing<'v> {
    pub(super) rows: Vec<Row<'v>>,
    /// The number of all matches, if they were counted.
    pub(super) matches: Option<u64>,
    pub(super) searched: u64,
    pub(super) index: Option<String>,
    is_hashed: bool,
    /// The hash at which the time ended.
    unread: Option<KeyHash>,
}

impl<'v> Search<'v> {
    /// Returns the rows of the page. If more records follow, at least one of them is at the end, unless the time ended.
    pub(super) fn listing(&self) -> Result<Listing<'v>, ReadError> {
        let (wanted, deadline) = (self.asked.limit + 1, self.asked.deadline);
        let cursor = self.asked.after.as_deref().map_or(Ok(Cursor::Offset(0)), str::parse)?;
        let Compiled { query, named } = self.compile()?;
        let mut listing = match &cursor {
            Cursor::Offset(skipped) => {
                let mut listing = self.first_page(query, skipped + wanted, *skipped == 0)?;
                listing.rows.splice(..0, named);
                listing.rows.drain(..listing.rows.len().min(*skipped));
                listing
            }
            Cursor::Sorted(order, position) if *order == self.order(&query, false) => {
                self.sorted_after(query, position, wanted)?
            }
            Cursor::Hashed(order, first) if *order == self.order(&query, true) => {
                self.hashed(&query, *first, wanted, deadline)?
            }
            _ => return Err(self.lost("it belongs to another type, sort order, key or hash seed")),
        };
        listing.matches = listing.matches.map(|matches| matches + u64::from(named.is_some()));
        Ok(listing)
    }

    /// Returns all matches, or `None` if there are more than `most`.
    pub(super) fn all(&self, most: usize) -> Result<Option<Vec<Row<'v>>>, ReadError> {
        let Compiled { query, named } = self.compile()?;
        let (query, mut count) = (query.limit(most), self.table.len());
        self.need_scan(&query, count.min(most as u64))?;
        // Counting keeps no matches, so a search that is refused takes no memory.
        if count > most as u64 {
            count = self.finished(self.sorted(&query.limit(0), 0)?)?.matches.unwrap_or(count);
            if count + u64::from(named.is_some()) > most as u64 {
                return Ok(None);
            }
        }
        let query = self.compile()?.query.limit(count as usize);
        let rows = self.finished(self.sorted(&query, count)?)?.rows;
        Ok(Some(named.into_iter().chain(rows).collect()))
    }

    /// Returns the place after the first `shown` rows of a listing; `None` if no match follows.
    pub(super) fn next(&self, listing: &Listing<'v>, shown: usize) -> Result<Option<Cursor>, ReadError> {
        if shown == listing.rows.len() && listing.unread.is_none() {
            return Ok(None);
        }
        let Compiled { query, named } = self.compile()?;
        let order = self.order(&query, listing.is_hashed);
        // The record whose key was entered stands before the order.
        let is_in_order = |row: &&Row<'_>| named.is_none_or(|named| named.identity() != row.identity());
        let cursor = match (listing.rows[..shown].last().filter(is_in_order), listing.unread) {
            (_, Some(unread)) if shown == listing.rows.len() => Cursor::Hashed(order, unread),
            (None, _) if listing.is_hashed => Cursor::Hashed(order, KeyHash(0)),
            (Some(last), _) if listing.is_hashed => Cursor::Hashed(order, KeyHash(self.hash(*last)?.0 + 1)),
            (None, _) => Cursor::Sorted(order, Position::default()),
            (Some(last), _) => {
                Cursor::Sorted(order, Position::new(&query.position(*last), self.hash(*last)?))
            }
        };
        Ok(Some(cursor))
    }

    /// Chooses the order, and returns the first `wanted` matches.
    fn first_page(&self, query: Query<'v>, wanted: usize, may_end: bool) -> Result<Listing<'v>, ReadError> {
        let (total, deadline) = (self.table.len(), self.asked.deadline);
        if self.is_list() && !(self.plan.has_key() && total <= SORTED) {
            return self.hashed(&query, KeyHash(0), wanted, deadline);
        }
        if !may_end || self.is_list() || self.has_own_order() {
            return self.finished(self.sorted(&query.limit(wanted), total)?);
        }
        let second_try = deadline.saturating_duration_since(Instant::now()) / SECOND_TRY_SHARE;
        let query = query.limit(wanted).until(deadline);
        match self.sorted(&query, total)? {
            listing if listing.matches.is_some() => Ok(listing),
            _ => self.hashed(&query, KeyHash(0), wanted, Instant::now() + second_try),
        }
    }

    /// Returns the first `wanted` matches after a position.
    fn sorted_after(
        &self,
        query: Query<'v>,
        after: &Position,
        wanted: usize,
    ) -> Result<Listing<'v>, ReadError> {
        // The record itself supplies the rest of a long position, unless it has changed.
        let whole = after.rest.and_then(|(hash, _)| {
            let whole = query.position(self.table.get_by_hash(hash)?);
            (Position::new(&whole, hash) == *after).then_some(whole)
        });
        let is_cut = after.rest.is_some() && whole.is_none();
        let query = query.after(whole.unwrap_or_else(|| after.start.clone())).limit(wanted);
        let listing = self.finished(self.sorted(&query, self.table.len())?)?;
        if is_cut && listing.rows.first().is_some_and(|row| query.position(*row).starts_with(&after.start)) {
            return Err(self.lost("its record has changed, and others begin with the same long values"));
        }
        Ok(listing)
    }

    /// Runs a query that has at most `matches` matches. Leaves them uncounted if its time ends.
    fn sorted(&self, query: &Query<'v>, matches: u64) -> Result<Listing<'v>, ReadError> {
        let found = if let Some(found) = query.find_among_few(FEW)? {
            found
        } else {
            self.need_scan(query, matches)?;
            query.find()?
        };
        let interval_index = found.interval_index.map(|index| index.name().to_owned());
        Ok(Listing {
            rows: found.rows,
            matches: found.next_part.is_none().then_some(found.matches),
            searched: found.searched,
            index: found.index.map(|index| index.name.clone()).or(interval_index),
            ..Listing::default()
        })
    }

    /// Asks for all the memory of a search that tests many records, so that it need not begin again later.
    fn need_scan(&self, query: &Query<'v>, matches: u64) -> Result<(), ReadError> {
        let total = self.table.len() as usize;
        if total <= FEW {
            return Ok(());
        }
        let sorted = query.kept_bytes(matches as usize) + query.candidate_bytes().min(CANDIDATE_BYTES);
        let hashed = WINDOW.min(total) * size_of::<(KeyHash, Row<'_>)>();
        self.worker.need(self.verdict_bytes + sorted.max(hashed).max(LONG_BYTES))
    }

    /// Refuses a sorted listing that has not seen all records, because it may lack the first ones.
    fn finished(&self, listing: Listing<'v>) -> Result<Listing<'v>, ReadError> {
        match listing.matches {
            Some(_) => Ok(listing),
            None => Err(ReadError::TooSlow { searched: listing.searched, total: self.table.len() }),
        }
    }

    /// Returns the matches from the hash `first` on, until there are `wanted` ones or the time of a search has ended.
    fn hashed(
        &self,
        query: &Query<'v>,
        first: KeyHash,
        wanted: usize,
        deadline: Instant,
    ) -> Result<Listing<'v>, ReadError> {
        let total = self.table.len();
        // Each window reads the keys of a whole shard, so it is wide enough that a list rarely needs a second one.
        let window = if self.is_list() { wanted + wanted / 2 + 64 } else { WINDOW };
        if !self.is_list() {
            self.need_scan(query, 0)?;
        }
        let (mut listing, mut next) = (Listing { is_hashed: true, ..Listing::default() }, Some(first));
        'windows: while let Some(first) = next {
            let window = self.table.hash_window(first, window as u64)?;
            for rows in window.rows.chunks(FEW) {
                self.worker.check()?;
                if self.is_list() {
                    listing.rows.extend(rows.iter().map(|(_, row)| *row));
                } else if listing.searched > 0 && Instant::now() >= deadline {
                    listing.unread = Some(rows[0].0);
                    break 'windows;
                } else {
                    let tested = rows.par_iter().map(|(_, row)| Ok(query.matches(*row)?.then_some(*row)));
                    listing
                        .rows
                        .extend(tested.collect::<hollowcast::Result<Vec<_>>>()?.into_iter().flatten());
                }
                listing.searched += rows.len() as u64;
                if listing.rows.len() >= wanted {
                    break 'windows;
                }
            }
            next = window.next;
        }
        Ok(if self.is_list() {
            Listing { matches: Some(total), searched: total, ..listing }
        } else {
            listing
        })
    }

    /// Returns the time by which even a search that cannot end early must have ended.
    pub(super) fn latest(&self) -> Instant {
        self.asked.deadline + OVERTIME
    }

    fn order(&self, query: &Query<'v>, is_hashed: bool) -> OrderId {
        let seed = if is_hashed { self.version.state.seed() } else { KeySeed(0) };
        OrderId::new(&format!("{:?} {}", self.plan.name, query.order_name()), seed)
    }

    fn hash(&self, row: Row<'_>) -> hollowcast::Result<KeyHash> {
        Ok(row.with_key(|record| self.table.keys().hash_of(self.version.state.seed(), record))?)
    }

    /// Returns the error for a cursor whose place is unknown in this version.
    fn lost(&self, reason: &str) -> ReadError {
        ReadError::Invalid(format!(
            "after: this value has no place in version {}, because {reason}: repeat the parameters and the `version` of the page before, or start again without `after`",
            self.version.version()
        ))
    }
}
