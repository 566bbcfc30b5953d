//! Follows the dataset with random settings, reads it, refuses and complains about bad versions, and sometimes pins itself.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use hollowcast::consumer::{
    Compacted, CompactionThresholds, ConsumerBuilder, Memory, PollOptions, Refresh, RefreshListener,
    Replacement, StateChange,
};
use hollowcast::{Consumer, Error};

use crate::judge::{Quality, Reader, SharedJudge};
use crate::process::Process;

pub(super) async fn play(process: &Process) {
    let consumer = match builder(process).start().await {
        Ok(consumer) => consumer,
        Err(error) => return process.judge().failed(&process.name, &error),
    };
    let (mut held, mut last) = (consumer.state(), None);
    while process.world.rest(10).await {
        match process.world.below(30) {
            0 => pin_for_a_while(process, &consumer).await,
            1..6 => {
                process.judge().check_state(&process.host, &held);
                held = consumer.state();
            }
            _ => last = Some(refresh(process, &consumer, last).await),
        }
        if Quality::Harmful.is_in(consumer.read().tags()) {
            process.count("consumer: complaint");
            consumer.report_problem("harmful");
        }
    }
    // The recovery needs no help from the program.
    std::future::pending::<()>().await;
}

fn builder(process: &Process) -> ConsumerBuilder {
    let Process { world, dataset, host, .. } = process;
    let (ring, is_picky) = (world.pick(&["", "", "canary"]), world.chance(60));
    let lag = usize::from(world.settings.faults.list_is_stale > 0);
    process.judge().starts(host, Reader::new(host, ring, is_picky, lag));
    let witness = Arc::new(Witness { judge: world.judge.clone(), host: host.clone() });
    let often = CompactionThresholds { base_share: 2, base_records: 1, sections: 2, steps: 3, files: 1 };
    let builder = Consumer::builder(dataset)
        .memory(Memory::Heap)
        .name(world.pick(&["", "reader", "reader"]))
        .host(host)
        .ring(ring)
        .pace(Duration::from_secs(world.pick(&[0, 0, 5, 60])))
        .kept_states(world.below(4))
        .compaction(world.pick(&[often, CompactionThresholds::default()]))
        .listener(Arc::clone(&witness) as _)
        .accept(move |_, new| match witness.judge.lock().accepts(&witness.host, new) {
            true => Ok(()),
            false => Err("unacceptable".into()),
        });
    match world.chance(60) {
        true => builder.bus(&world.bus),
        false => builder.poll(PollOptions {
            interval: Duration::from_secs(world.pick(&[3, 10])),
            ..PollOptions::default()
        }),
    }
}

/// The position of the tail before a refresh, and the time of the last confirmation after it.
type Refreshed = (usize, SystemTime);

async fn refresh(process: &Process, consumer: &Consumer, last: Option<Refreshed>) -> Refreshed {
    let position = process.judge().position();
    if consumer.refresh().await.is_ok() {
        process.judge().caught_up(&process.host, position, &consumer.read());
    }
    // Refreshes run one after the other, so a later confirmation comes from one that began after the last.
    if let Some((position, _)) = last.filter(|(_, confirmed_at)| consumer.confirmed_at() > *confirmed_at) {
        process.judge().confirms(&process.host, position, &consumer.read());
    }
    (position, consumer.confirmed_at())
}

async fn pin_for_a_while(process: &Process, consumer: &Consumer) {
    let version = process.world.any_version();
    process.judge().reader(&process.host).pinned = Some(version);
    if consumer.pin(version).await.is_ok() {
        process.count("consumer: own pin");
        process.world.rest(30).await;
        let first = refresh(process, consumer, None).await;
        refresh(process, consumer, Some(first)).await;
        assert_eq!(consumer.read().version(), version, "{} left its own pin", process.host);
    }
    // The listener gets the error.
    _ = consumer.unpin().await;
    process.judge().reader(&process.host).pinned = None;
}

/// Shows each state and each error of a consumer to the judge.
struct Witness {
    judge: SharedJudge,
    host: String,
}

impl RefreshListener for Witness {
    fn changed(&self, change: &StateChange) {
        self.judge.lock().shows(&self.host, &change.state);
    }

    fn replaced(&self, _: &Replacement) {
        self.judge.lock().told_of_replacement(&self.host);
    }

    fn refreshed(&self, refresh: &Refresh) {
        self.judge.lock().refreshed(&self.host, refresh);
    }

    fn failed(&self, error: &Error) {
        self.judge.lock().failed(&self.host, error);
    }

    fn compacted(&self, _: &Compacted) {
        self.judge.lock().trace.count(&self.host, "consumer: compaction");
    }

    fn compaction_failed(&self, error: &Error) {
        panic!("{} cannot compact: {error}", self.host);
    }
}
