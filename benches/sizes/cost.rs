//! The time and memory that a step takes.

use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use hollowcast_measure::own_memory::own_memory;
use hollowcast_measure::report::digits;
use serde_json::{Value, json};

/// The unit of processor time in `/proc`, and the time between two looks at the memory.
const TICK: Duration = Duration::from_millis(10);

pub(crate) struct Cost {
    seconds: f64,
    processor_seconds: f64,
    /// The most private memory, without mapped files.
    megabytes: f64,
}

impl Cost {
    /// Measures `work`, which must be the only work of this process.
    pub(crate) fn of(work: impl FnOnce() -> Result<()>) -> Result<Self> {
        let (working, ended) = channel::<()>();
        let observer = std::thread::spawn(move || {
            let mut most = None;
            while ended.recv_timeout(TICK) == Err(RecvTimeoutError::Timeout) {
                most = most.max(own_memory("self"));
            }
            most.max(own_memory("self"))
        });
        let started = Instant::now();
        work()?;
        let seconds = started.elapsed().as_secs_f64();
        drop(working);
        let bytes = observer.join().ok().flatten().context("/proc has no memory figures")?;
        let processor = processor_time().context("/proc has no processor time")?;
        Ok(Self { seconds, processor_seconds: processor.as_secs_f64(), megabytes: bytes as f64 / 1e6 })
    }

    pub(crate) fn to_json(&self) -> Value {
        json!([self.seconds, self.processor_seconds, self.megabytes])
    }

    pub(crate) fn from_json(json: &[u8]) -> Result<Self> {
        let [seconds, processor_seconds, megabytes] = serde_json::from_slice(json)?;
        Ok(Self { seconds, processor_seconds, megabytes })
    }

    /// Returns the cells of a row. A few ticks are too coarse to tell the growth.
    pub(crate) fn beside(&self, tenth: &Self) -> String {
        let growth = match tenth.processor_seconds {
            seconds if seconds < 5.0 * TICK.as_secs_f64() => "–".to_owned(),
            seconds => format!("{:.1} ×", self.processor_seconds / seconds),
        };
        let both = |figure: fn(&Self) -> f64| format!("{} ({})", digits(figure(self)), digits(figure(tenth)));
        let memory = format!("{:.0} ({:.0})", self.megabytes, tenth.megabytes);
        [both(|cost| cost.seconds), both(|cost| cost.processor_seconds), growth, memory].join(" | ")
    }
}

/// The time of all threads in the program and in the kernel.
fn processor_time() -> Option<Duration> {
    let status = std::fs::read_to_string("/proc/self/stat").ok()?;
    let fields = status.rsplit_once(')')?.1.split_whitespace();
    fields.skip(11).take(2).map(|ticks| Some(TICK * ticks.parse::<u32>().ok()?)).sum()
}
