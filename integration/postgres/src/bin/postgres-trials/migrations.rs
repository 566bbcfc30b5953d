//! Migrates, restores and freezes beside a running application, which must not notice the producers.

use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hollowcast_postgres_trials::{PATIENCE, Producer, Server, Site, until};
use hollowcast_processes::{Process, Ready, Signal, output_of};
use tokio::time::sleep;

use crate::application::{Application, SHOP};
use crate::random::Random;
use crate::steps::{self, Step};
use crate::waits::Waits;

/// Routine copies run into all other steps.
const SETTINGS: [&str; 2] = ["POSTGRES_INTERVAL=250ms", "POSTGRES_COPY_EVERY=15s"];
/// Each type, and the rows that it must have.
const EXPECTED: [(&str, &str); 3] =
    [("Items", "items"), ("Sales", "sales"), ("Offers", "offers WHERE id % 3 <> 0")];

/// Takes each kind of step once, in an order that the seed chooses, and then again. With `only`, takes the kinds whose names contain it.
pub(crate) async fn run(release: &'static str, seed: u64, steps: usize, only: &str) -> Result<()> {
    let mut trial = Trial::start(release, seed).await?;
    let (mut kinds, begun) = (Vec::<(&str, Step)>::new(), Instant::now());
    for number in 1..=steps {
        if kinds.is_empty() {
            kinds.extend(steps::ALL.iter().filter(|(name, _)| name.contains(only)));
            trial.random.shuffle(&mut kinds);
        }
        let (name, step) = kinds.pop().with_context(|| format!("no step has {only} in its name"))?;
        println!("{:4} s, step {number}: {name}", begun.elapsed().as_secs());
        let taken = Box::pin(trial.take(step, number)).await;
        trial.waits.judge().and(taken).with_context(|| format!("step {number} of seed {seed}: {name}"))?;
    }
    trial.waits.stop()?;
    let Trial { server, producers, application, waits, causes, .. } = &mut trial;
    println!(
        "PostgreSQL {}: none of {} statements has failed beside {} copies; {}",
        server.sql("SHOW server_version")?,
        application.statements,
        producers[0].copies()? + producers[1].copies()?,
        waits.summary()
    );
    println!(
        "the dataset has equalled the tables after all {steps} steps, and /readyz has named {causes} causes before"
    );
    producers.iter_mut().for_each(|producer| producer.process.kill());
    Ok(())
}

struct Trial {
    producers: [Producer; 2],
    application: Application,
    waits: Waits,
    site: Site,
    server: Server,
    random: Random,
    /// How often `/readyz` has failed with the expected cause.
    causes: u32,
}

impl Trial {
    async fn start(release: &'static str, seed: u64) -> Result<Self> {
        let server = Server::start_installed(release, &[]).await?;
        server.put("pg_hba.conf", b"host all,replication all 127.0.0.1/32 trust\n")?;
        server.sql("SELECT pg_reload_conf()")?;
        server.sql(&format!("ALTER ROLE postgres SET statement_timeout = {}", PATIENCE.as_millis()))?;
        let site = Site::on(&server, SHOP)?;
        let producers = [site.follow(&SETTINGS).await?, site.start(&SETTINGS)?];
        let (application, mut waits) = (Application::default(), Waits::default());
        waits.start(&site)?;
        Ok(Self { producers, application, waits, site, server, random: Random(seed), causes: 0 })
    }

    /// Takes a step while the application writes, and then compares at a quiet point.
    async fn take(&mut self, step: Step, number: usize) -> Result<()> {
        self.application.start(&self.site, &mut self.random)?;
        self.pause().await;
        match step {
            Step::Migration(make) => {
                let sql = make(&mut self.random, number);
                self.migrate(&sql)?;
            }
            Step::Refused { sql, cause, remedy } => {
                self.migrate(sql)?;
                self.is_unready(cause).await?;
                self.migrate(remedy)?;
            }
            Step::RestoredDisk => self.restore_disk(number).await?,
            Step::RestoredDump => self.restore_dump().await?,
            Step::Frozen { is_in_copy } => self.freeze(is_in_copy, number).await?,
            Step::SynchronousStandby => self.wait_for_any_standby().await?,
        }
        self.pause().await;
        self.application.stop()?;
        for (type_name, rows) in EXPECTED {
            self.site.agrees(type_name, rows).await?;
        }
        for producer in &self.producers {
            producer.is_ready().await?;
            ensure!(
                !producer.process.log()?.contains("stream missed"),
                "a routine copy has found a difference"
            );
        }
        Ok(())
    }

    async fn pause(&mut self) {
        sleep(Duration::from_millis(100 + self.random.below(600))).await;
    }

    /// Runs each paragraph as a transaction.
    fn migrate(&self, sql: &str) -> Result<()> {
        let mut session = self.site.session()?;
        let ran = sql.split("\n\n").try_for_each(|transaction| session.run(transaction).map(drop));
        ran.context("a migration has failed")
    }

    /// Returns the index of the active producer.
    async fn active(&self) -> Result<usize> {
        let mut active = Vec::new();
        until("exactly one producer is active", async || {
            active.clear();
            for (at, producer) in self.producers.iter().enumerate() {
                let metric = producer.metric("hollowcast_producer_active").await;
                active.extend(metric.is_ok_and(|value| value > 0.0).then_some(at));
            }
            Ok(active.len() == 1)
        })
        .await?;
        Ok(active[0])
    }

    async fn is_unready(&mut self, cause: &str) -> Result<()> {
        self.producers[self.active().await?].is_unready(cause).await?;
        self.causes += 1;
        Ok(())
    }

    /// Crashes the server, runs a command in the folder that has its `data`, and starts it again. The application pauses meanwhile.
    async fn while_down(&mut self, command: &str) -> Result<()> {
        self.application.stop()?;
        self.waits.stop()?;
        self.server.crash().await?;
        output_of(Command::new("sh").args(["-ec", command]).current_dir(self.server.data().join("..")), b"")?;
        self.server.restart().await?;
        self.waits.start(&self.site)?;
        self.application.start(&self.site, &mut self.random)
    }

    /// The producers see the restored server either at once, or only when its WAL has grown past the newest version.
    async fn restore_disk(&mut self, number: usize) -> Result<()> {
        self.while_down("cp -a data saved").await?;
        self.site.sql(&format!("UPDATE sales SET amount = -{number} WHERE id >= 300"))?;
        self.pause().await;
        self.site.published().await?;
        let signal = |trial: &Self, signal| {
            trial.producers.iter().try_for_each(|producer| producer.process.signal(signal))
        };
        let is_frozen = self.random.below(3) > 0;
        if is_frozen {
            signal(self, Signal::STOP)?;
        }
        self.application.stop()?;
        // The server writes a little WAL of its own until it crashes.
        let end = self.site.sql("SELECT pg_current_wal_insert_lsn() + 500000")?;
        self.while_down("rm -r data; mv saved data").await?;
        if !is_frozen {
            sleep(Duration::from_secs(4)).await;
        }
        // Until then, a version with undone changes may seem to include a new position.
        until("the WAL has passed its old end", async || {
            let sql = format!("SELECT pg_logical_emit_message(true, 'other', repeat('x', 200000)) > '{end}'");
            Ok(self.site.sql(&sql)? == "t")
        })
        .await?;
        signal(self, Signal::CONT)
    }

    async fn restore_dump(&mut self) -> Result<()> {
        let (dump, name) = (self.site.folder().join("dump"), self.site.name.clone());
        output_of(self.server.client("pg_dump")?.args(["--format=custom", &name, "--file"]).arg(&dump), b"")?;
        self.pause().await;
        self.application.stop()?;
        self.migrate("DROP PUBLICATION shop; DROP TABLE items, sales, offers; DROP TYPE grade")?;
        if self.random.below(2) == 0 {
            self.is_unready("publication").await?;
        }
        let option = ["--single-transaction", "--exit-on-error"][self.random.below(2) as usize];
        output_of(self.server.client("pg_restore")?.args([option, "--dbname", &name]).arg(&dump), b"")?;
        self.application.start(&self.site, &mut self.random)
    }

    /// Freezes the active producer, migrates, and lets it go on when the standby has taken over.
    async fn freeze(&mut self, is_in_copy: bool, number: usize) -> Result<()> {
        let (frozen, mut session) = (&self.producers[self.active().await?].process, self.site.session()?);
        let locks = "SELECT pid FROM pg_locks JOIN pg_stat_activity USING (pid)
            WHERE relation = 'offers'::regclass AND backend_type = 'walsender' AND query ~ '^FETCH'";
        until("the producer is frozen", async || {
            if is_in_copy {
                session.run("ALTER PUBLICATION shop SET (publish_via_partition_root)")?;
                for _ in 0..1000 {
                    if !session.run(locks)?.is_empty() {
                        break;
                    }
                    sleep(Duration::from_millis(2)).await;
                }
            }
            frozen.signal(Signal::STOP)?;
            let is_caught = !is_in_copy || !session.run(locks)?.is_empty();
            if !is_caught {
                frozen.signal(Signal::CONT)?;
            }
            Ok(is_caught)
        })
        .await?;
        let sql = steps::alter_all_tables(&mut self.random, number);
        self.migrate(&sql)?;
        self.site.published().await?;
        frozen.signal(Signal::CONT)
    }

    /// With `*`, the server would take the producer, which has connected before the real standby. The producer freezes just then.
    async fn wait_for_any_standby(&mut self) -> Result<()> {
        let mut receive = self.server.client("pg_receivewal")?;
        receive.args(["--synchronous", "--verbose", "--directory=.", "--dbname=application_name=east"]);
        let ready = Ready::Prints("starting log streaming");
        let _standby = Process::start("standby", tempfile::tempdir()?, receive, ready).await?;
        let wait_for = |server: &Server, names: &str| {
            server.sql(&format!("ALTER SYSTEM SET synchronous_standby_names = '{names}'"))?;
            server.sql("SELECT pg_reload_conf()")
        };
        let frozen = &self.producers[self.active().await?].process;
        frozen.signal(Signal::STOP)?;
        wait_for(&self.server, "*")?;
        sleep(Duration::from_secs(3)).await;
        frozen.signal(Signal::CONT)?;
        self.waits.judge()?;
        self.is_unready("synchronous_standby_names").await?;
        wait_for(&self.server, "").map(drop)
    }
}
