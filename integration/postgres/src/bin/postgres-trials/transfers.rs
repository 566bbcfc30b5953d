//! Moves money between two tables while producers, database and store fail.

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hollowcast_postgres_trials::{PATIENCE, Producer, Server, Session, Site, until};
use hollowcast_processes::{Process, Ready, Signal, folder_of, free_address};
use tokio::time::{sleep, timeout};

use crate::random::Random;
use crate::{audit, hasty};

/// Each tenth account has a note that is stored out of line. Each fifth transfer also changes a key.
const BANK: &str = "
    CREATE TABLE checking (id int PRIMARY KEY, balance bigint, note text);
    ALTER TABLE checking ALTER note SET STORAGE EXTERNAL;
    CREATE TABLE savings (LIKE checking INCLUDING ALL);
    INSERT INTO checking SELECT id, 2000, CASE id % 10 WHEN 0 THEN repeat(md5(id::text), 100) END FROM generate_series(1, 250) id;
    INSERT INTO savings SELECT * FROM checking;
    CREATE PROCEDURE transfer(giver int, taker int, amount int) BEGIN ATOMIC
        UPDATE checking SET balance = balance - amount WHERE id IN (giver, -giver);
        UPDATE savings SET id = -id WHERE id IN (taker, -taker) AND amount % 5 = 0;
        UPDATE savings SET balance = balance + amount WHERE id IN (taker, -taker);
    END";
const TRANSFER: &str =
    "CALL transfer(1 + (random() * 249)::int, 1 + (random() * 249)::int, (random() * 200)::int - 100)";
const SETTINGS: [&str; 1] = ["POSTGRES_INTERVAL=250ms"];

/// Expects the audit to notice a producer that acknowledges what it has only received.
pub(crate) async fn find_planted_bug(rate: u32) -> Result<()> {
    let server = Server::start(&[]).await?;
    let mut site = Site::on(&server, BANK)?;
    site.url =
        format!("postgres://{0}@127.0.0.1:{1}/{0}?sslmode=disable", site.name, hasty::start(server.port())?);
    let mut producer = site.follow(&SETTINGS).await?;
    let (teller, consumer) = (Teller::start(&site, rate), site.consumer().await?);
    let found = timeout(PATIENCE, audit::acknowledgements(&site, &consumer)).await;
    teller.stop();
    let Err(error) = found.context("the planted bug was not found")?;
    ensure!(error.to_string().contains(audit::TOO_EARLY), error);
    println!("found the planted bug: {error}");
    producer.process.kill();
    Ok(())
}

pub(crate) async fn run(duration: Duration, rate: u32, seed: u64) -> Result<()> {
    let server = Server::start(&[]).await?;
    let mut site = Site::on(&server, BANK)?;
    let store = start_store(&mut site).await?;
    let producers = [site.follow(&SETTINGS).await?, site.start(&SETTINGS)?];
    let mut parts = Parts { server, store, producers, random: Random(seed) };
    let (auditor, observer, checked) = (site.consumer().await?, site.consumer().await?, AtomicU64::new(0));
    let trial = async {
        let (teller, begun, mut faults) = (Teller::start(&site, rate), Instant::now(), BTreeMap::new());
        while begun.elapsed() < duration {
            let before = checked.load(Ordering::Relaxed);
            let fault = parts.fail(&site).await?;
            *faults.entry(fault).or_insert(0) += 1;
            // Two of three faults strike while the one before is still being overcome.
            if parts.random.below(3) == 0 {
                site.published().await?;
            }
            sleep(Duration::from_millis(parts.random.below(6000))).await;
            println!("{:4} s, version {before}: {fault}", begun.elapsed().as_secs());
        }
        let transfers = teller.stop();
        site.agrees("Checking", "checking").await?;
        site.agrees("Savings", "savings").await?;
        let last = site.published().await?.version().0;
        until("all versions are checked", async || Ok(checked.load(Ordering::Relaxed) >= last)).await?;
        let copies = parts.producers[0].copies()? + parts.producers[1].copies()?;
        println!("{transfers} transfers, {copies} copies, faults: {faults:?}");
        println!(
            "all {last} versions balance, the last one equals the tables, and nothing was acknowledged before its commit"
        );
        Ok(())
    };
    tokio::select! {
        ended = Box::pin(trial) => ended,
        Err(error) = audit::versions(&auditor, &checked) => Err(error),
        Err(error) = audit::acknowledgements(&site, &observer) => Err(error),
    }?;
    parts.producers.iter_mut().for_each(|producer| producer.process.kill());
    Ok(())
}

/// Starts an S3 server, and puts the dataset of the site there.
async fn start_store(site: &mut Site) -> Result<Process> {
    let (folder, address) = (tempfile::tempdir()?, free_address());
    std::fs::create_dir_all(folder.path().join("data/bank"))?;
    let mut command = Command::new(folder_of("versitygw")?.join("versitygw"));
    command.args([
        "--port",
        &address.to_string(),
        "--access",
        "trial",
        "--secret",
        "trial",
        "--keep-alive",
        "--quiet",
        "posix",
        "data",
    ]);
    site.dataset = "s3://bank/accounts".to_owned();
    site.store = vec![("endpoint", format!("http://{address}")), ("region", "us-east-1".to_owned())];
    site.store.extend(["access_key_id", "secret_access_key"].map(|key| (key, "trial".to_owned())));
    Process::start("versitygw", folder, command, Ready::Listens(address)).await
}

/// All that can fail.
struct Parts {
    producers: [Producer; 2],
    server: Server,
    store: Process,
    random: Random,
}

impl Parts {
    /// Causes a fault, ends it, and returns its name.
    async fn fail(&mut self, site: &Site) -> Result<&'static str> {
        let (kind, outage) = (self.random.below(10), Duration::from_millis(self.random.below(4000)));
        for producer in &mut self.producers {
            ensure!(
                producer.process.exit_status()?.is_none(),
                "a producer has ended:\n{}",
                producer.process.recent_log()?
            );
        }
        let is_active =
            self.producers[1].metric("hollowcast_producer_active").await.is_ok_and(|active| active > 0.0);
        let active = &mut self.producers[usize::from(is_active)].process;
        Ok(match kind {
            0..=2 => active.restart().await.map(|()| "producer killed")?,
            3 => {
                // The standby takes over meanwhile.
                active.signal(Signal::STOP)?;
                sleep(Duration::from_secs(16) + outage).await;
                active.signal(Signal::CONT).map(|()| "producer frozen")?
            }
            4 | 5 => {
                self.server.crash().await?;
                sleep(outage).await;
                self.server.restart().await.map(|()| "database crashed")?
            }
            6 => {
                self.server.stop().await?;
                self.server.restart().await.map(|()| "database restarted")?
            }
            7 | 8 => {
                self.store.kill();
                sleep(2 * outage).await;
                self.store.restart().await.map(|()| "store killed")?
            }
            _ => {
                site.sql("VACUUM FULL savings")?;
                sleep(outage / 8).await;
                active.restart().await.map(|()| "table rewritten, and producer killed")?
            }
        })
    }
}

/// A thread that makes transfers whenever the database runs.
struct Teller {
    is_stopped: Arc<AtomicBool>,
    thread: JoinHandle<u64>,
}

impl Teller {
    fn start(site: &Site, rate: u32) -> Self {
        let (url, is_stopped) = (site.superuser(), Arc::new(AtomicBool::new(false)));
        let stop = Arc::clone(&is_stopped);
        let thread = std::thread::spawn(move || {
            let (mut session, mut transfers) = (None, 0);
            while !stop.load(Ordering::Relaxed) {
                let open = session.or_else(|| Session::open(&url).ok());
                session =
                    open.and_then(|mut session: Session| session.run(TRANSFER).is_ok().then_some(session));
                transfers += u64::from(session.is_some());
                std::thread::sleep(Duration::from_secs(1) / rate.max(1));
            }
            transfers
        });
        Self { is_stopped, thread }
    }

    /// Returns the number of transfers.
    fn stop(self) -> u64 {
        self.is_stopped.store(true, Ordering::Relaxed);
        let transfers = self.thread.join().expect("the teller does not panic");
        assert!(transfers > 0, "no transfer has succeeded");
        transfers
    }
}
