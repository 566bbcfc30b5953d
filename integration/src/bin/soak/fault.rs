//! Kills a part after the other, and waits each time until releases reach all readers again.

use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use hollowcast_integration::{NatsServer, S3Server, Service};

use crate::readers::{Reader, Readers};
use crate::releases::Releases;

/// The longest time from a fault until a later release is served by all readers.
const RECOVERY: Duration = Duration::from_secs(20);
/// How long a killed part is down.
const DOWN: Duration = Duration::from_secs(2);

/// All parts.
pub(super) struct Site {
    pub(super) s3: S3Server,
    pub(super) nats: NatsServer,
    pub(super) producers: [Service; 2],
    pub(super) readers: Arc<Readers>,
}

impl Site {
    /// Kills parts in turn until `end`. Fails if the releases do not recover in time.
    pub(super) async fn suffer(&mut self, releases: &Releases, end: Instant) -> Result<()> {
        self.recovers("the start", Instant::now(), releases).await?;
        for round in 0.. {
            for fault in 0..5 {
                let struck = Instant::now();
                if struck > end {
                    return Ok(());
                }
                let name = self.strike(fault, round).await?;
                self.recovers(&name, struck, releases).await?;
            }
        }
        Ok(())
    }

    /// Prints the last messages of all services.
    pub(super) async fn print_logs(&self) {
        for producer in &self.producers {
            producer.print_log();
        }
        for reader in self.readers.all() {
            reader.print_log().await;
        }
    }

    /// Kills a part and starts it again. Returns what happened.
    async fn strike(&mut self, fault: usize, round: usize) -> Result<String> {
        let process = match fault {
            0 => {
                let number = round % self.readers.all().len();
                self.readers.all()[number].restart(DOWN).await?;
                return Ok(format!("reader {number} was killed"));
            }
            1 | 3 => &mut self.producers[fault / 2].process,
            2 => &mut self.nats.process,
            _ => &mut self.s3.process,
        };
        process.kill();
        tokio::time::sleep(DOWN).await;
        process.restart().await?;
        let names = ["", "the first producer", "the bus", "the second producer", "the store"];
        Ok(format!("{} was killed", names[fault]))
    }

    /// Waits until all readers serve a release that was written after now. The time counts from `begun`, so it includes the time that the part was down.
    async fn recovers(&self, fault: &str, begun: Instant, releases: &Releases) -> Result<()> {
        let next = releases.latest() + 1;
        let reached = self.readers.all().iter().map(|reader| serves(reader, releases, next));
        let reached =
            tokio::time::timeout_at((begun + RECOVERY).into(), futures::future::try_join_all(reached)).await;
        reached.with_context(|| {
            format!("after {fault}, release {next} is not served by all readers within {RECOVERY:?}")
        })??;
        println!("{fault}: all readers serve a new release {:.1} s later", begun.elapsed().as_secs_f64());
        Ok(())
    }
}

/// Waits until `reader` serves `release` or a later one.
async fn serves(reader: &Reader, releases: &Releases, release: u64) -> Result<()> {
    let path = format!("Airport/{}", releases.keys()[0]);
    loop {
        // Errors are those of the lookups, which judge them.
        if let Ok((_, record)) = reader.get(&path).await
            && record["release"].as_u64().is_some_and(|found| found >= release)
        {
            return Ok(());
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
}
