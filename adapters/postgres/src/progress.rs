//! How far the WAL is read, and how far the feed knows of that.
//!
//! A stream begins where the slot was last confirmed, which after a restart of the server is often before the newest version. The transactions in
//! between are read again, and must end with the one that the version names. Otherwise the database was restored.

use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use hollowcast_runtime::feed::CopyAgain;

use crate::position::{LastChange, Position};
use crate::transactions::Transaction;

const STEP_BYTES: u64 = 16 << 20;
const RETAINED_BYTES: u64 = 32 << 20;
/// The time between two versions without changes while the slot retains more than `RETAINED_BYTES`.
const SOON: Duration = Duration::from_secs(5);
/// The same time otherwise. A slot also keeps vacuum from cleaning the catalogue.
const AT_THE_LATEST: Duration = Duration::from_secs(600);

pub(crate) struct Progress {
    /// The position of the newest version when the stream began.
    after: Position,
    /// No changes are taken beyond this LSN.
    until: u64,
    pub(crate) read: Position,
    delivered: u64,
    delivered_at: Instant,
}

impl Progress {
    /// Begins at `start`, up to which the slot was confirmed in the history of `after`.
    pub(crate) fn new(start: u64, after: Position, until: Option<u64>) -> Result<Self> {
        let last = if after.last.lsn <= start { after.last } else { LastChange::default() };
        let (read, until) = (Position { lsn: 0, last, ..after }, until.unwrap_or(u64::MAX));
        let mut progress = Self { after, until, read, delivered: after.lsn, delivered_at: Instant::now() };
        progress.passes(start).map(|()| progress)
    }

    /// Returns whether the WAL is known to lead to the newest version. Until then, the slot must stay where it is.
    pub(crate) fn is_proven(&self) -> bool {
        self.read.lsn >= self.after.lsn
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.read.lsn == self.until
    }

    /// All transactions up to `lsn` are read.
    pub(crate) fn passes(&mut self, lsn: u64) -> Result<()> {
        let reaches_version = !self.is_proven() && lsn >= self.after.lsn;
        ensure!(!reaches_version || self.read.last == self.after.last, restored());
        self.read.lsn = self.read.lsn.max(lsn).min(self.until);
        Ok(())
    }

    /// Passes a transaction that ends at `end`, and returns whether the feed needs it.
    pub(crate) fn takes(&mut self, transaction: &Transaction, end: u64) -> Result<bool> {
        let (is_new, (begin, time)) = (end > self.after.lsn, transaction.commit);
        if is_new {
            self.passes(self.after.lsn)?;
        }
        if end <= self.until && !transaction.changes.is_empty() {
            // In its own history, a position is never within a commit.
            ensure!(!is_new || begin >= self.after.lsn, restored());
            self.read.last = LastChange { lsn: end, time };
        }
        self.passes(end)?;
        Ok(is_new && end <= self.until && transaction.writes > 0)
    }

    pub(crate) fn deliver(&mut self) -> Position {
        (self.delivered, self.delivered_at) = (self.read.lsn, Instant::now());
        self.read
    }

    /// Returns whether the WAL of other tables calls for a version without changes, without which the slot could not advance.
    ///
    /// The server frees WAL only up to a list of running transactions that is acknowledged, and writes one each 15 s. So the end of a burst needs
    /// further versions, although little follows it.
    pub(crate) fn is_version_due(&self, retained_bytes: u64) -> bool {
        let wait = if retained_bytes > RETAINED_BYTES { SOON } else { AT_THE_LATEST };
        let unknown = self.read.lsn.saturating_sub(self.delivered);
        unknown >= STEP_BYTES || (unknown > 0 && self.delivered_at.elapsed() >= wait)
    }
}

fn restored() -> CopyAgain {
    CopyAgain("the WAL does not lead to the newest version: the database may have been restored".to_owned())
}
