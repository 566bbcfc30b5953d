//! Lets readers take turns, and prints their CPU time for a record.

use std::collections::HashMap;
use std::env;
use std::hint::black_box;

const ASKED_KEYS: usize = 1 << 17;
pub(crate) const BATCH: usize = 32;
const TURN_NANOSECONDS: f64 = 20e6;

/// One read by one reader.
struct Trial<'a> {
    read: &'static str,
    reader: &'static str,
    /// The number of records that a call reads.
    records: usize,
    /// Reads from a position in the asked keys, and returns a checksum.
    call: Box<dyn Fn(usize) -> i64 + 'a>,
}

#[derive(Default)]
pub(crate) struct Trials<'a>(Vec<Trial<'a>>);

impl<'a> Trials<'a> {
    /// Adds a trial, unless the variable `ONLY` names other reads, as in `three|whole`.
    pub(crate) fn add(
        &mut self,
        read: &'static str,
        reader: &'static str,
        records: usize,
        call: impl Fn(usize) -> i64 + 'a,
    ) {
        if env::var("ONLY").unwrap_or_default().split('|').any(|part| read.contains(part)) {
            self.0.push(Trial { read, reader, records, call: Box::new(call) });
        }
    }

    pub(crate) fn measure(&self, dataset: &str) {
        let mut sums = HashMap::new();
        for Trial { read, reader, records, call } in &self.0 {
            let sum: i64 = (0..1024).step_by(*records).map(call).sum();
            assert_eq!(*sums.entry(read).or_insert(sum), sum, "{read}: {reader} has other answers");
        }
        let mut position = 0;
        for _ in 0..rounds() {
            for trial in &self.0 {
                println!(
                    "Rust\t{dataset}\t{}\t{}\t{:.1}",
                    trial.read,
                    trial.reader,
                    trial.turn(&mut position)
                );
            }
        }
    }
}

impl Trial<'_> {
    /// Returns the nanoseconds for a record. Each turn asks for other keys than the one before.
    fn turn(&self, position: &mut usize) -> f64 {
        let (start, first, step) = (thread_nanoseconds(), *position, self.records.max(1024));
        while thread_nanoseconds() - start < TURN_NANOSECONDS {
            for at in (*position..*position + step).step_by(self.records) {
                black_box((self.call)(at % (ASKED_KEYS - BATCH)));
            }
            *position += step;
        }
        (thread_nanoseconds() - start) / (*position - first) as f64
    }
}

/// Returns the number of turns that each reader takes.
pub(crate) fn rounds() -> u32 {
    env::var("ROUNDS").map_or(9, |text| text.parse().expect("ROUNDS is a number"))
}

fn thread_nanoseconds() -> f64 {
    nanoseconds(libc::CLOCK_THREAD_CPUTIME_ID)
}

pub(crate) fn nanoseconds(clock: libc::clockid_t) -> f64 {
    let mut time = libc::timespec { tv_sec: 0, tv_nsec: 0 };
    // SAFETY: the call only writes to `time`.
    unsafe { libc::clock_gettime(clock, &raw mut time) };
    time.tv_sec as f64 * 1e9 + time.tv_nsec as f64
}
