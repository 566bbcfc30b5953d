//! Measures for how long the application waits for the producers.
//!
//! Only what the server reports counts, so a busy machine adds no waits.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use anyhow::{Context, Result, ensure};
use hollowcast_postgres_trials::{Session, Site};

use crate::application::Worker;

/// The longest wait outside a copy.
const LIMIT_SECONDS: f64 = 1.0;
const COPY: &str = "copy";

/// Lists the waits as `TIME|CAUSE|DESCRIPTION`. A description stays the same for as long as its wait lasts.
///
/// The role of the producers has the name of the database. A WAL sender that does not stream makes a copy.
const WAITS: &str = "
    WITH waiter AS (SELECT * FROM pg_stat_activity WHERE usename = 'postgres' AND backend_type = 'client backend'),
        producer AS (SELECT * FROM pg_stat_activity WHERE usename = current_database())
    SELECT concat_ws('|', extract(epoch FROM clock_timestamp()), cause, concat(query_start, ' `', waiter.query, '` waits for ', blocker))
    FROM waiter, LATERAL (
        SELECT CASE WHEN backend_type = 'walsender' AND query !~ '^START_REPLICATION' THEN 'copy' ELSE 'lock' END, 'process ' || pid
        FROM producer WHERE waiter.wait_event_type = 'Lock' AND pid = ANY (pg_blocking_pids(waiter.pid))
        UNION ALL
        SELECT 'commit', 'a producer as its synchronous standby'
        FROM pg_stat_replication WHERE waiter.wait_event = 'SyncRep' AND usename = current_database() AND sync_state IN ('sync', 'quorum')
    ) found (cause, blocker)";

/// The first and the last time at which each wait was seen, by its cause and description.
type Seen = HashMap<(String, String), (f64, f64)>;

#[derive(Default)]
pub(crate) struct Waits {
    watcher: Option<Worker>,
    seen: Arc<Mutex<Seen>>,
    samples: u64,
}

impl Waits {
    pub(crate) fn start(&mut self, site: &Site) -> Result<()> {
        let (seen, mut session) = (Arc::clone(&self.seen), site.session()?);
        session.run(&format!("PREPARE waits AS {WAITS}"))?;
        let sample = move |session: &mut Session| {
            for wait in session.column("EXECUTE waits")? {
                let (time, rest) = wait.split_once('|').context("a wait has a time")?;
                let (cause, description) = rest.split_once('|').context("a wait has a cause")?;
                let (time, key) = (time.parse()?, (cause.to_owned(), description.to_owned()));
                seen.lock().expect("nobody panics").entry(key).or_insert((time, time)).1 = time;
            }
            Ok(())
        };
        self.watcher = Some(Worker::start(session, sample));
        Ok(())
    }

    pub(crate) fn stop(&mut self) -> Result<()> {
        self.samples += self.watcher.take().map_or(Ok(0), Worker::stop)?;
        self.judge()
    }

    /// Fails if a wait outside a copy was too long, also if it still lasts.
    pub(crate) fn judge(&self) -> Result<()> {
        let (_, seconds, description) = self.longest(false);
        ensure!(seconds <= LIMIT_SECONDS, "a wait of {seconds:.1} s outside a copy: {description}");
        Ok(())
    }

    pub(crate) fn summary(&self) -> String {
        let [(inside, longest_inside, _), (outside, longest_outside, _)] =
            [true, false].map(|is_in_copy| self.longest(is_in_copy));
        format!(
            "{} samples show {outside} waits outside a copy (at most {longest_outside:.2} s) and {inside} for a copy (at most {longest_inside:.2} s)",
            self.samples
        )
    }

    /// Returns the number of waits, and the seconds and the description of the longest.
    fn longest(&self, is_in_copy: bool) -> (usize, f64, String) {
        let seen = self.seen.lock().expect("nobody panics");
        let waits = seen.iter().filter(|((cause, _), _)| (cause == COPY) == is_in_copy);
        let waits: Vec<_> =
            waits.map(|((_, description), (first, last))| (last - first, description)).collect();
        let longest = waits.iter().max_by(|one, other| one.0.total_cmp(&other.0));
        let (seconds, description) = longest.map_or_default(|(seconds, text)| (*seconds, (*text).clone()));
        (waits.len(), seconds, description)
    }
}
