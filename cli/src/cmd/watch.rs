//! `watch` follows a dataset as a consumer.

mod packing;
mod until;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hollowcast::consumer::{
    Consumer, HoldReason, Memory, Refresh, RefreshListener, RefreshRoute, StateChange,
};
use hollowcast::identifiers::Sequence;
use hollowcast::internal::consumer::ConsumerSettings;
use hollowcast::internal::prelude::*;
use hollowcast::tools::Difference;
use hollowcast::{ErrorKind, Part, Version};
use serde_json::json;
use tokio::sync::oneshot;

use super::diff::DiffPrinter;
use crate::arguments::{Common, DatasetUrl, PackedFlag, positive_time, ring_name};
use crate::bus;
use crate::describe::holds::{author_of, hold_json, reason_text};
use crate::describe::mirrors::warn_if_stopped;
use crate::exit;
use crate::interrupt::leave_on_signal;
use crate::output::{bytes, json_line, message, print_to_reader};
use crate::session::{memory, version_of};
use packing::PackingLines;
use until::Until;

/// Time between polls. People watch the output, so it is shorter than that of a fleet.
const POLL: Duration = Duration::from_secs(2);
/// The shortest time between two reads of the log without an announcement.
const POLL_LOG: Duration = Duration::from_secs(5);

/// Follow a dataset and print a line for each new version
///
/// The first line shows the current version. Each line has the version, the route to it (delta, reverse delta, snapshot, or kept state if this or another
/// process of the host had loaded the version before), the bytes fetched and the duration. If the state directory already has the current version, the first line has no route; with --json
/// its "route" is null.
///
/// With --packed, a further line tells whether packing has ended, and how many bytes are in memory.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast watch ./data/airports
  hollowcast watch ./data/airports --changes
  hollowcast watch ./data/airports --poll 1s --json
  hollowcast watch ./data/airports --until 6
  hollowcast watch ./data/airports --ring canary --until target
  hollowcast watch ./data/airports --packed --until 6
  hollowcast watch ./data/airports --bus nats://localhost
  hollowcast watch ./data/airports --ring canary --name probe
  hollowcast watch ./data/shop --type Product --type Price
  hollowcast watch ./data/shop --type Product --part 3/16")]
pub(crate) struct Watch {
    /// The dataset, which may not exist yet
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Polling interval for the store [default: 2s]
    #[arg(long, value_name = "TIME", value_parser = positive_time)]
    poll: Option<Duration>,
    /// Minimum refresh interval; pins, rollbacks and aborted rollouts take effect immediately [default: none]
    #[arg(long, value_name = "TIME", value_parser = positive_time)]
    pace: Option<Duration>,
    /// Follow only this type; can be repeated
    #[arg(long = "type", value_name = "TYPE")]
    types: Vec<String>,
    /// Load and count only this partition (shard) of those types, such as 3/16. The dataset must be published with --parts
    #[arg(long, value_name = "INDEX/COUNT", requires = "types")]
    part: Option<Part>,
    /// Follow the version of this ring, such as canary
    #[arg(long, env = "HOLLOWCAST_RING", value_parser = ring_name)]
    ring: Option<String>,
    /// Report under this name; `fleet` then lists this process, and rollouts count it
    #[arg(long)]
    name: Option<String>,
    /// Also print the changed records, as `diff` does; they follow each line but the first
    #[arg(long)]
    changes: bool,
    /// Exit when this version is reached; with --packed, when it is packed too
    ///
    /// Use `target` to warm up a host: it is the version that this ring and host should serve, also during a pin or a rollout. Otherwise VERSION is a
    /// number, `latest` or a time. The last two name a version that exists when the command starts.
    #[arg(long, value_name = "VERSION")]
    until: Option<Until>,
    /// Keep the data in private memory instead of the state directory
    #[arg(long)]
    heap: bool,
    #[command(flatten)]
    packed: PackedFlag,
}

impl Watch {
    /// Prints refreshes until the program is interrupted.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let (reached, mut versions) = tokio::sync::watch::channel(0);
        let (end, ended) = oneshot::channel();
        let end = Mutex::new(Some(end));
        let change = self.changes.then(Mutex::default);
        let printer = Arc::new(Printer {
            json: common.json,
            change,
            reached,
            is_confirmed: AtomicBool::new(false),
            said: Mutex::default(),
            end,
            packing: PackingLines::default(),
        });
        let dataset = self.dataset.open(common)?;
        let until = match self.until {
            Some(Until::Version(name)) => version_of(&dataset, name).await?.0,
            Some(Until::Target) | None => u64::MAX,
        };
        let is_reached = |version: u64| match self.until {
            Some(Until::Target) => printer.is_confirmed.load(Ordering::Acquire),
            _ => version >= until,
        };
        let builder = Consumer::builder(&dataset).settings(self.settings(common)).unpacks_checked_lookups();
        let has_flag = self.packed.apply();
        let builder = if common.bus.is_some() { builder.bus(&*bus::open(common)?) } else { builder };
        let consumer = builder.listener(Arc::clone(&printer) as _).start().await?;
        let consumer = Arc::new(consumer);
        leave_on_signal(&consumer);
        // A consumer that keeps running warns by itself, but it recognises a listed mirror only at its first poll.
        if self.until.is_some() && !dataset.is_web() {
            warn_if_stopped(&dataset).await;
        }
        if *printer.reached.borrow() == 0 {
            printer.show(&without_refresh(&consumer), false);
        }
        // Scripts that have not asked for packed rows expect only the lines about versions.
        if has_flag || !self.heap && dataset.store().packs_rows()? {
            printer.packing.follow(&consumer);
            printer.packed();
        }
        let written = tokio::select! {
            // A failed write must be reported even if it was the last line before the end.
            biased;
            Ok(written) = ended => written,
            _ = versions.wait_for(|version| is_reached(*version) && !(has_flag && printer.packing.is_running())) => Ok(()),
        };
        if printer.is_confirmed.load(Ordering::Acquire) {
            // The refresh records its version in the state directory after the line is printed.
            consumer.settled().await;
        }
        consumer.leave().await;
        written.map(|()| exit::DONE)
    }

    fn settings(&self, common: &Common) -> ConsumerSettings {
        let poll = self.poll.unwrap_or(POLL);
        ConsumerSettings {
            name: self.name.clone(),
            ring: self.ring.clone(),
            memory: Some(if self.heap { Memory::Heap } else { memory(common) }),
            types: (!self.types.is_empty()).then(|| self.types.clone()),
            part: self.part.map(|part| (part.index(), part.count(), self.types.clone())),
            poll: Some(poll),
            poll_log: (self.poll.is_some() || common.bus.is_none()).then_some(poll.max(POLL_LOG)),
            pace: self.pace,
            ..ConsumerSettings::default()
        }
    }
}

struct Printer {
    json: bool,
    /// With --changes, the change that is printed after the next line.
    change: Option<Mutex<Option<StateChange>>>,
    /// The current version; 0 before the first refresh.
    reached: tokio::sync::watch::Sender<u64>,
    /// Whether a refresh has succeeded. Until then, a version from the state directory may not be the target.
    is_confirmed: AtomicBool,
    /// The last message, which is not repeated.
    said: Mutex<String>,
    /// Ends the program when the output is closed or a write fails.
    end: Mutex<Option<oneshot::Sender<Result<()>>>>,
    packing: PackingLines,
}

impl Printer {
    /// Prints a refresh, and tells the main task. It `is_confirmed` unless the store has not answered yet.
    fn show(&self, refresh: &Refresh, is_confirmed: bool) {
        for refused in &refresh.refused {
            message(format_args!("the route by {} failed: {}", refused.route, refused.reason));
        }
        let said = std::mem::take(&mut *self.said.lock().unwrap_or_else(PoisonError::into_inner));
        if !said.is_empty() && *self.reached.borrow() > 0 {
            message("following again");
        }
        self.print(refresh);
        self.is_confirmed.fetch_or(is_confirmed, Ordering::Release);
        self.reached.send_replace(refresh.to.0);
    }

    fn print(&self, refresh: &Refresh) {
        let is_first = *self.reached.borrow() == 0;
        if refresh.route.is_none() && !is_first {
            return;
        }
        // A full pipe must not block the thread that receives signals.
        self.end_unless_open(tokio::task::block_in_place(|| self.print_version(refresh)));
        self.end_unless_open(self.packing.print(self.json));
    }

    fn end_unless_open(&self, is_open: Result<bool>) {
        let printed = match is_open {
            Ok(true) => return,
            printed => printed.map(|_| ()),
        };
        if let Some(end) = self.end.lock().unwrap_or_else(PoisonError::into_inner).take() {
            let _ = end.send(printed);
        }
    }

    /// Prints the line of a version and its changes. Returns whether the output is still open.
    fn print_version(&self, refresh: &Refresh) -> Result<bool> {
        let is_open = print_to_reader(&self.line(refresh)?)?;
        let change = self
            .change
            .as_ref()
            .and_then(|change| change.lock().unwrap_or_else(PoisonError::into_inner).take());
        if let Some(StateChange { previous, state }) = change.filter(|_| is_open) {
            DiffPrinter::new(&previous, &state, self.json)
                .print_all(&Difference::between(&previous, &state)?, None)?;
        }
        Ok(is_open)
    }

    /// Prints a message unless it is the last one again.
    fn say(&self, text: String) {
        let mut said = self.said.lock().unwrap_or_else(PoisonError::into_inner);
        if *said != text {
            message(&text);
            *said = text;
        }
    }

    fn line(&self, refresh: &Refresh) -> Result<Vec<u8>> {
        let elapsed_ms = refresh.elapsed.as_secs_f64() * 1e3;
        if self.json {
            return json_line(&json!({
                "from": refresh.from.0,
                "version": refresh.to.0,
                "route": refresh.route.map(RefreshRoute::name),
                "blobs": refresh.blobs,
                "bytes": refresh.fetched_bytes,
                "records": refresh.records,
                "hold": refresh.hold.as_ref().map(hold_json),
                "elapsed_ms": elapsed_ms,
            }));
        }
        let origin =
            refresh.route.map_or("from the state directory".to_owned(), |route| format!("by {route}"));
        let hold = refresh.hold.as_ref();
        let hold = hold.map(|hold| match hold.reason {
            HoldReason::RollingOut => "; a rollout is running".to_owned(),
            HoldReason::Halted | HoldReason::TakenBack => {
                format!("; a rollout was {} {}", reason_text(hold.reason), author_of(hold))
            }
            HoldReason::Pinned | HoldReason::HeldBack => {
                format!("; {} {}", reason_text(hold.reason), author_of(hold))
            }
        });
        let line = format!(
            "version {} {origin}, {} fetched, {} records, {elapsed_ms:.1} ms{}\n",
            refresh.to,
            bytes(refresh.fetched_bytes),
            refresh.records,
            hold.unwrap_or_default(),
        );
        Ok(line.into_bytes())
    }
}

impl RefreshListener for Printer {
    fn changed(&self, change: &StateChange) {
        let follows_a_line = *self.reached.borrow() > 0 && !change.previous.version().is_none();
        if let Some(next) = self.change.as_ref().filter(|_| follows_a_line) {
            *next.lock().unwrap_or_else(PoisonError::into_inner) = Some(change.clone());
        }
    }

    fn refreshed(&self, refresh: &Refresh) {
        self.show(refresh, true);
    }

    fn packed(&self) {
        self.end_unless_open(self.packing.print(self.json));
        self.reached.send_modify(|_| ());
    }

    fn failed(&self, error: &hollowcast::Error) {
        // Errors during the shutdown are expected.
        if self.reached.is_closed() {
            return;
        }
        let version = *self.reached.borrow();
        match version {
            // A permanent error before the first version ends the program, which prints it.
            0 if !is_transient(error) => {}
            0 => self.say(format!("waiting: {error}")),
            _ => self.say(format!("staying at version {version}: {error}")),
        }
    }
}

/// Describes the recorded state that a consumer serves if the store did not answer at its start.
fn without_refresh(consumer: &Consumer) -> Refresh {
    let state = consumer.state();
    Refresh {
        from: Version::NONE,
        to: state.version(),
        sequence: Sequence(0),
        pinned: None,
        hold: consumer.hold().as_deref().cloned(),
        route: None,
        blobs: 0,
        fetched_bytes: 0,
        elapsed: Duration::ZERO,
        records: state.len(),
        refused: Vec::new(),
    }
}

fn is_transient(error: &hollowcast::Error) -> bool {
    matches!(error.kind(), ErrorKind::NotFound | ErrorKind::Unavailable)
}
