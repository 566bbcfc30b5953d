//! A place in the WAL of a cluster.

use std::fmt;

use anyhow::{Context, Result};
use pg_walstream::{format_lsn, parse_lsn};

use crate::client::PgResult;

/// A place in the WAL of a cluster, written as `SYSTEM_ID:TIMELINE:LSN`. All transactions that were committed before it are done.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    pub(crate) system: u64,
    pub(crate) timeline: u32,
    pub(crate) lsn: u64,
    /// Tells this history from that of a restored disk, which has the same system and timeline, and uses the same LSNs again.
    pub(crate) last: LastChange,
}

/// The last transaction up to a position that changed published rows, written as `LSN@TIME`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct LastChange {
    /// The end of its commit.
    pub(crate) lsn: u64,
    /// The time of its commit, in microseconds since 2000. With 0, it is unknown, and only a slot that has passed `lsn` proves the history.
    pub(crate) time: i64,
}

impl Position {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let [system, timeline, lsn] = text.split(':').collect::<Vec<_>>()[..] else { return None };
        let (system, timeline) = (system.parse().ok()?, timeline.parse().ok()?);
        Some(Self { system, timeline, lsn: 0, last: LastChange::default() }.copied_at(parse_lsn(lsn).ok()?))
    }

    /// Returns the position at `lsn` in the same WAL, without knowledge of the changes before it.
    pub(crate) fn copied_at(self, lsn: u64) -> Self {
        Self { lsn, last: LastChange { lsn, time: 0 }, ..self }
    }

    /// Reads the end of a server's WAL from its answer to `IDENTIFY_SYSTEM`.
    pub(crate) fn of_server(answer: &PgResult) -> Result<Self> {
        let parts = [0, 1, 2].map(|column| answer.get_value(0, column).unwrap_or_default());
        Self::parse(&parts.join(":")).context("PostgreSQL sent an unexpected answer to IDENTIFY_SYSTEM")
    }

    /// Returns whether the WAL that ends at `end` contains this position.
    pub(crate) fn leads_to(self, end: Self) -> bool {
        (self.system, self.timeline) == (end.system, end.timeline) && self.lsn <= end.lsn
    }
}

impl LastChange {
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (lsn, time) = text.split_once('@')?;
        Some(Self { lsn: parse_lsn(lsn).ok()?, time: time.parse().ok()? })
    }
}

impl fmt::Display for LastChange {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}@{}", format_lsn(self.lsn), self.time)
    }
}

impl fmt::Display for Position {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}:{}:{}", self.system, self.timeline, format_lsn(self.lsn))
    }
}
