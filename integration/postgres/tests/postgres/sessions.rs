//! The sessions of a producer that is frozen, replaced or gone.

use anyhow::Result;
use hollowcast_postgres_trials::{Producer, Server, Site, until};
use hollowcast_processes::{Signal, with_servers};

use crate::snapshots::writing;
use crate::{ITEMS, assert_has, failure, success};

const WAITS: &str = "the copy waits";

/// Returns the processes that serve the producers.
fn sessions(site: &Site) -> Result<Vec<String>> {
    site.session()?.column(&format!("SELECT pid FROM pg_stat_activity WHERE usename = '{}'", site.name))
}

async fn is_ended_and_recovers(site: &Site, frozen: &Producer) -> Result<()> {
    until("the server has ended all sessions", async || Ok(sessions(site)?.is_empty())).await?;
    site.sql("SET lock_timeout = '10s'; ALTER TABLE items ADD note text")?;
    frozen.process.signal(Signal::CONT)
}

#[test]
fn a_takeover_ends_the_sessions_of_the_previous_producer_but_not_those_of_a_standby() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let (mut open, _) = writing(&site, "")?;
        let first = site.start(&[])?;
        first.logs(WAITS).await?;
        let previous = sessions(&site)?;
        let standbys = [site.start(&[])?, site.start(&[])?];
        for standby in &standbys {
            standby.logs("standing by").await?;
        }
        until("each standby has one session", async || Ok(sessions(&site)?.len() == previous.len() + 2))
            .await?;
        let all = sessions(&site)?;
        first.process.signal(Signal::STOP)?;
        until("a standby copies", async || Ok(standbys[0].copies()? + standbys[1].copies()? > 0)).await?;
        let left: Vec<_> = sessions(&site)?.into_iter().filter(|process| all.contains(process)).collect();
        assert!(
            !left.is_empty() && left.iter().all(|process| !previous.contains(process)),
            "{left:?} of {previous:?}"
        );
        open.run("COMMIT")?;
        site.agrees("Items", "items").await?;

        first.process.signal(Signal::CONT)?;
        until("it stands by", async || Ok(first.process.log()?.matches("standing by for").count() == 2))
            .await?;
        site.sql("DELETE FROM items WHERE id = 1")?;
        site.agrees("Items", "items").await?;
        assert_eq!(standbys[0].copies()? + standbys[1].copies()?, 1);
        Ok(())
    });
}

#[test]
fn the_server_ends_a_producer_that_froze_while_its_slot_was_created_but_not_one_that_waits() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let (site, neighbour) = (Site::on(&server, ITEMS)?, Site::on(&server, ITEMS)?);
        let (mut open, _) = writing(&site, "")?;
        let (frozen, patient) = (site.start(&[])?, neighbour.start(&[])?);
        patient.logs(WAITS).await?;
        frozen.logs(WAITS).await?;
        frozen.process.signal(Signal::STOP)?;
        is_ended_and_recovers(&site, &frozen).await?;
        open.run("COMMIT")?;
        site.agrees("Items", "items").await?;
        neighbour.agrees("Items", "items").await?;
        assert!(patient.copies()? == 1 && !patient.process.log()?.contains("fails"));
        Ok(())
    });
}

#[test]
fn the_server_ends_a_producer_that_froze_in_the_middle_of_a_result() {
    with_servers(async {
        let large = "CREATE TABLE items (id int PRIMARY KEY, body text);
            INSERT INTO items SELECT id, repeat('x', 8 << 20) FROM generate_series(1, 15) id";
        let site = Site::new(large).await?;
        let (frozen, mut session) = (site.start(&[])?, site.session()?);
        let fetches = format!(
            "SELECT count(*) FROM pg_stat_activity WHERE usename = '{}' AND query LIKE 'FETCH%'",
            site.name
        );
        // The whole result passes within a few of the usual pauses.
        until("the copy reads", async || {
            Ok((0..100).any(|_| session.run(&fetches).is_ok_and(|count| count == "1")))
        })
        .await?;
        frozen.process.signal(Signal::STOP)?;
        let writes = format!("{fetches} AND wait_event = 'ClientWrite'");
        until("the server cannot write", async || Ok(session.run(&writes)? == "1")).await?;
        site.sql("UPDATE items SET body = 'small'")?;
        is_ended_and_recovers(&site, &frozen).await?;
        site.agrees("Items", "items").await
    });
}

#[test]
fn the_server_ends_a_producer_that_froze_while_it_streamed() {
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        let frozen = site.follow(&[]).await?;
        frozen.process.signal(Signal::STOP)?;
        is_ended_and_recovers(&site, &frozen).await?;
        site.agrees("Items", "items").await
    });
}

#[test]
fn forget_ends_the_copy_of_a_producer_unless_that_runs() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let _open = writing(&site, "")?;
        for signal in [Signal::STOP, Signal::KILL] {
            let mut producer = site.start(&[])?;
            producer.logs(WAITS).await?;
            assert_has(&failure(site.produce(&[])?.arg("--forget"))?, "is in use");
            producer.process.signal(signal)?;
            success(site.produce(&[])?.arg("--forget"))?;
            assert_eq!(site.slot("count(*)")?, "0");
            assert_eq!(site.sql("SELECT count(*) FROM pg_stat_replication")?, "0");
            producer.process.kill();
        }
        Ok(())
    });
}
