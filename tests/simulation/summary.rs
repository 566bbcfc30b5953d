//! Counts the events of many runs, so that a simulation that tests nothing fails.

use std::collections::BTreeMap;
use std::fmt;

use crate::trace::Trace;

/// Events that the default number of runs must meet.
const EXPECTED: &[&str] = &[
    "consumer: complaint",
    "consumer: moved by delta",
    "consumer: moved by kept state",
    "consumer: moved by reverse delta",
    "consumer: moved by snapshot",
    "consumer: replacement noticed",
    "consumer: version refused",
    "controller: Advance",
    "controller: Back",
    "controller: Halt",
    "fault: announcement forged",
    "fault: backup restored",
    "fault: clock a day off",
    "fault: create delayed",
    "fault: create done but denied",
    "fault: create wrongly denied",
    "fault: dataset replaced",
    "fault: kill",
    "fault: list cut off",
    "fault: list stale",
    "fault: outage",
    "fault: pause",
    "fault: reply lost",
    "fault: request lost",
    "log: Floor",
    "log: Pin",
    "log: Snapshot",
    "log: create below the tail",
    "log: number repeated",
    "log: rollback",
    "log: takeover",
    "operator: name resolved",
    "operator: pin refused after a take-back",
    "operator: unpin refused after a take-back",
    "log: Commit during a withdrawal",
    "log: Commit after a rollback",
    "retention: manifest deleted",
    "writer told: Conflict",
    "writer told: Fenced",
    "writer told: Unavailable",
];

/// The events of many runs.
#[derive(Default)]
pub(crate) struct Summary {
    runs: u64,
    events: BTreeMap<String, Frequency>,
}

#[derive(Default)]
struct Frequency {
    runs: u64,
    times: u64,
}

impl Summary {
    /// Adds the events of a run.
    pub(crate) fn add(&mut self, trace: &Trace) {
        self.runs += 1;
        for (event, times) in &trace.events {
            let frequency = self.events.entry(event.clone()).or_default();
            frequency.runs += 1;
            frequency.times += times;
        }
    }

    /// The number of refreshes that succeeded.
    pub(crate) fn refreshes(&self) -> u64 {
        self.events.get("consumer: refresh").map_or(0, |frequency| frequency.times)
    }

    /// Fails if an expected event never happened.
    pub(crate) fn expect_every_event(&self) {
        let missing: Vec<_> = EXPECTED.iter().filter(|event| !self.events.contains_key(**event)).collect();
        assert!(missing.is_empty(), "no run met {missing:?}");
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(out, "{:<36}{:>10}{:>12}", "event", "of runs", "times")?;
        for (event, Frequency { runs, times }) in &self.events {
            writeln!(out, "{event:<36}{:>8.1} %{times:>12}", 100.0 * *runs as f64 / self.runs as f64)?;
        }
        write!(out, "{} runs with {} refreshes passed all checks", self.runs, self.refreshes())
    }
}
