//! Ends commands on Ctrl-C and SIGTERM.

use std::future::pending;
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use hollowcast::Consumer;
use hollowcast::internal::tasks;
use hollowcast::store::uploads_aborted;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::sync::oneshot;
use tokio::time::timeout;

use crate::output::message;
use crate::{exit, log_queue};

/// The longest time until a command reaches a point where it can be dropped. One that takes longer is computing, and uploads nothing.
const DROP: Duration = Duration::from_secs(1);
/// The longest time in which the store deletes the parts of interrupted uploads.
const ABORTS: Duration = Duration::from_secs(5);

static MEMBER: OnceLock<Weak<Consumer>> = OnceLock::new();

/// Makes the consumer of the command leave its fleet when the process is told to end.
pub fn leave_on_signal(consumer: &Arc<Consumer>) {
    MEMBER.get_or_init(|| Arc::downgrade(consumer));
}

/// Runs `command` until it ends or the process is told to end.
///
/// Dropping the command interrupts its uploads. The process ends when their parts are deleted, which would otherwise stay in the store and cost money.
/// `follows` says that the command runs until it is interrupted, so that this is its success.
pub async fn unless_interrupted<T>(follows: bool, command: impl Future<Output = T>) -> T {
    let (interrupt, interrupted) = oneshot::channel::<oneshot::Sender<()>>();
    let signals = [SignalKind::interrupt(), SignalKind::terminate()].map(|kind| (kind, signal(kind).ok()));
    // In a task, because a command can compute for long without a pause.
    tokio::spawn(tasks::supervise(
        "signals",
        (signals, follows, Some(interrupt)),
        |(signals, follows, interrupt)| {
            Box::pin(async move {
                let status = next_signal(signals).await;
                if let Some(interrupt) = interrupt.take() {
                    // A panic must not keep the process from ending.
                    let _ = tasks::catch("shutdown", clean_up(*follows, interrupt)).await;
                }
                log_queue::flush_and_exit(if *follows { exit::DONE.into() } else { status });
            })
        },
    ));
    tokio::select! {
        result = command => result,
        Ok(dropped) = interrupted => {
            let _ = dropped.send(());
            pending().await
        }
    }
}

/// Leaves the fleet, has the command dropped, and waits until its uploads are aborted.
async fn clean_up(follows: bool, interrupt: oneshot::Sender<oneshot::Sender<()>>) {
    hollowcast::internal::fleet::expect_end();
    log_queue::STDERR.start(std::io::stderr());
    if !follows {
        message("interrupted");
    }
    hollowcast::internal::fleet::leave_starting().await;
    if let Some(consumer) = MEMBER.get().and_then(Weak::upgrade) {
        consumer.leave().await;
    }
    let (dropped, is_dropped) = oneshot::channel();
    // Fails if the command has just ended.
    let _ = interrupt.send(dropped);
    if timeout(DROP, is_dropped).await.is_ok() {
        // Without an answer, the store deletes the parts by its own rules.
        let _ = timeout(ABORTS, uploads_aborted()).await;
    }
}

/// Waits for Ctrl-C or SIGTERM. Returns the exit status that shells expect.
async fn next_signal(signals: &mut [(SignalKind, Option<Signal>); 2]) -> i32 {
    let [interrupt, terminate] = signals;
    tokio::select! {
        status = status_after(interrupt) => status,
        status = status_after(terminate) => status,
    }
}

async fn status_after((kind, signals): &mut (SignalKind, Option<Signal>)) -> i32 {
    match signals {
        Some(signals) => signals.recv().await,
        // The system ends the process then.
        None => pending().await,
    };
    128 + kind.as_raw_value()
}
