//! Routine copies beside the stream, and changes that are held up.

use anyhow::{Context, Result};
use hollowcast_postgres_trials::{Producer, Server, Site, until};
use hollowcast_processes::{Signal, with_servers};
use rustix::process::{Pid, kill_process};

use crate::snapshots::writing;
use crate::{ITEMS, assert_has};

const OFTEN: &str = "POSTGRES_COPY_EVERY=1s";
const DIFFERENCES: &str = "hollowcast_feed_copy_differences_total";
const HELD_UP: &str = "hollowcast_feed_held_up";

/// Writes until further copies are complete.
async fn writes_during_copies(site: &Site, producer: &Producer, copies: usize) -> Result<()> {
    let done = || anyhow::Ok(producer.process.log()?.matches("copied the source").count());
    let (wanted, mut session) = (done()? + copies, site.session()?);
    until("there were further copies", async || {
        session.run("UPDATE items SET stock = stock + 1")?;
        Ok(done()? >= wanted)
    })
    .await?;
    site.agrees("Items", "items").await
}

#[test]
fn changes_arrive_while_a_routine_copy_waits_for_a_transaction_or_a_lock() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let site = Site::on(&server, &format!("{ITEMS} CREATE TABLE shelves (id int PRIMARY KEY)"))?;
        let neighbour = Site::on(&server, ITEMS)?;
        let producer = site.follow(&[OFTEN]).await?;
        for (place, sql) in [(&neighbour, "DELETE FROM items"), (&site, "LOCK shelves")] {
            let (mut open, process) = writing(place, sql)?;
            producer.logs(&format!("process {process} of role")).await?;
            for _ in 0..3 {
                site.sql("UPDATE items SET stock = stock + 1")?;
                site.agrees("Items", "items").await?;
            }
            producer.is_ready().await?;
            open.run("COMMIT")?;
            writes_during_copies(&site, &producer, 1).await?;
        }
        assert!(producer.metric(DIFFERENCES).await? < 1.0);
        Ok(())
    });
}

#[test]
fn a_routine_copy_counts_what_the_stream_has_missed_and_nothing_else() {
    with_servers(async {
        let mut server = Server::start(&["ignore_checksum_failure=on"]).await?;
        let signs = "CREATE TABLE signs (id int PRIMARY KEY, body text); INSERT INTO signs VALUES (1, 'misprint'), (2, 'other')";
        let site = Site::on(&server, &format!("{ITEMS} {signs}"))?;
        let producer = site.follow(&[OFTEN]).await?;
        writes_during_copies(&site, &producer, 4).await?;
        assert!(producer.metric(DIFFERENCES).await? < 1.0 && !producer.process.log()?.contains("missed"));

        // No WAL tells of a change in the file.
        let file = server.data().join(site.sql("SELECT pg_relation_filepath('signs')")?);
        server.stop().await?;
        let mut bytes = std::fs::read(&file)?;
        let at = bytes.windows(8).position(|word| word == b"misprint").context("the file has the row")?;
        bytes[at] = b'M';
        std::fs::write(&file, bytes)?;
        server.restart().await?;
        writes_during_copies(&site, &producer, 3).await?;
        site.agrees("Signs", "signs").await?;
        assert_has(&producer.process.log()?, "that the stream missed (records: 1 of Signs)");
        assert_eq!(producer.metric(DIFFERENCES).await?.to_string(), "1");
        Ok(())
    });
}

#[test]
fn a_routine_copy_needs_no_second_slot() {
    with_servers(async {
        let server = Server::start(&["max_replication_slots=1"]).await?;
        let site = Site::on(&server, ITEMS)?;
        let producer = site.follow(&[OFTEN]).await?;
        writes_during_copies(&site, &producer, 2).await?;
        assert!(producer.metric(DIFFERENCES).await? < 1.0);
        producer.logs("raise max_replication_slots").await
    });
}

#[test]
fn a_copy_that_waits_and_a_sender_that_hangs_show_in_readiness_and_a_metric() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let producer = site.follow(&["SOURCE_MAX_LAG=4s"]).await?;
        let (mut open, _) = writing(&site, "")?;
        site.sql("TRUNCATE items; INSERT INTO items VALUES (7, 7)")?;
        producer.is_unready("source.max_lag allows: a copy runs").await?;
        assert!(producer.metric(HELD_UP).await? > 0.0);
        open.run("COMMIT")?;
        site.agrees("Items", "items").await?;
        producer.is_ready().await?;

        let sender = Pid::from_raw(site.slot("active_pid")?.parse()?).context("the slot is active")?;
        kill_process(sender, Signal::STOP)?;
        let written = site.sql("DELETE FROM items");
        let reasons = producer.is_unready("source.max_lag allows: the source").await;
        kill_process(sender, Signal::CONT)?;
        written.and(reasons)?;
        site.agrees("Items", "items").await?;
        until("the metric is 0", async || Ok(producer.metric(HELD_UP).await? < 1.0)).await
    });
}
