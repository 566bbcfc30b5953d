//! The slot: what it retains, and what happens if it does not fit the newest version.

use anyhow::Result;
use hollowcast_postgres_trials::{PASSWORD, Server, Session, Site, until};
use hollowcast_processes::with_servers;

use crate::{ITEMS, assert_has};

const RETAINED: &str = "hollowcast_postgres_retained_wal_bytes";
const MIB: f64 = 1024.0 * 1024.0;

/// Lets another database fill segments of 16 MiB.
fn write_wal(server: &Server, segments: u32) -> Result<()> {
    (0..segments).try_for_each(|_| {
        server.sql("SELECT pg_logical_emit_message(false, 'other', ''); SELECT pg_switch_wal()").map(drop)
    })
}

async fn is_released(site: &Site) -> Result<()> {
    until("the slot is free", async || Ok(site.slot("active")? == "f")).await
}

#[test]
fn a_restarted_producer_takes_the_slot_from_its_holder_and_needs_no_copy() {
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        site.follow(&[]).await?.process.terminate().await?;
        is_released(&site).await?;
        site.sql("DELETE FROM items WHERE id = 1")?;
        let url = site.url.replace('@', &format!(":{PASSWORD}@"));
        let mut holder = Session::open(&format!("{url}?replication=database"))?;
        holder.0.start_replication(
            &site.slot("slot_name")?,
            0,
            &[("proto_version", "1"), ("publication_names", "shop")],
        )?;
        let producer = site.follow(&[]).await?;
        site.agrees("Items", "items").await?;
        assert_eq!(producer.copies()?, 0);
        Ok(())
    });
}

#[test]
fn a_slot_that_is_ahead_or_missing_leads_to_a_copy() {
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        let mut producer = site.follow(&[]).await?;
        for (damage, reason) in [
            (
                "pg_replication_slot_advance(slot_name, pg_current_wal_lsn())",
                "is ahead of the newest version",
            ),
            ("pg_drop_replication_slot(slot_name)", "is missing"),
        ] {
            producer.process.terminate().await?;
            is_released(&site).await?;
            site.sql("UPDATE items SET stock = stock + 1")?;
            site.slot(damage)?;
            producer = site.follow(&[]).await?;
            site.agrees("Items", "items").await?;
            producer.logs(reason).await?;
        }
        Ok(())
    });
}

#[test]
fn a_lost_slot_and_a_new_timeline_lead_to_a_copy_but_a_restart_does_not() {
    with_servers(async {
        let mut server = Server::start(&["max_slot_wal_keep_size=16MB", "restore_command=false"]).await?;
        let site = Site::on(&server, ITEMS)?;
        site.follow(&[]).await?.process.terminate().await?;
        site.sql("DELETE FROM items WHERE id = 1")?;
        write_wal(&server, 3)?;
        server.sql("CHECKPOINT")?;
        assert_eq!(site.slot("wal_status")?, "lost");
        let producer = site.follow(&[]).await?;
        site.agrees("Items", "items").await?;
        producer.logs("has lost its WAL").await?;

        server.crash().await?;
        server.restart().await?;
        site.sql("DELETE FROM items WHERE id = 2")?;
        site.agrees("Items", "items").await?;
        assert_eq!(producer.copies()?, 1);

        server.stop().await?;
        server.put("recovery.signal", b"")?;
        server.restart().await?;
        assert_has(&site.published().await?.tags()["postgres.position"], ":2:");
        producer.logs("has failed over").await
    });
}

/// A server that shuts down waits until its last WAL is confirmed, although no version covers that.
#[test]
fn waiting_changes_are_not_acknowledged_and_do_not_hold_up_a_shutdown() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let mut producer = site.follow(&["POSTGRES_INTERVAL=1h"]).await?;
        site.sql("DELETE FROM items WHERE id = 1")?;
        server.stop().await?;
        producer.process.terminate().await?;
        server.restart().await?;
        assert_eq!(site.records("Items")?.len(), 3);
        let producer = site.follow(&[]).await?;
        site.agrees("Items", "items").await?;
        assert_eq!(producer.copies()?, 0);
        Ok(())
    });
}

#[test]
fn an_idle_table_does_not_retain_the_wal_of_others() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let producer = site.follow(&[]).await?;
        // Without an open transaction, the WAL could be freed before it is measured.
        let mut open = site.session()?;
        open.run("BEGIN; SELECT pg_logical_emit_message(true, 'other', '')")?;
        write_wal(&server, 6)?;
        until("the metric shows the WAL", async || Ok(producer.metric(RETAINED).await? > 64.0 * MIB)).await?;
        open.run("COMMIT")?;
        until("the WAL is freed", async || {
            // A checkpoint lists the running transactions, as the server would each 15 s.
            server.sql("CHECKPOINT")?;
            tokio::time::sleep(std::time::Duration::from_millis(200)).await;
            Ok(site.slot("pg_current_wal_lsn() - restart_lsn")?.parse::<f64>()? < 32.0 * MIB)
        })
        .await?;
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}

#[test]
fn a_stuck_producer_drops_its_slot_beyond_the_limit_and_copies_later() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let producer = site.follow(&["CHECKS_REQUIRE=stock>=0", "POSTGRES_MAX_RETAINED_WAL=64MiB"]).await?;
        site.sql("UPDATE items SET stock = -1")?;
        producer.logs("refused").await?;
        write_wal(&server, 6)?;
        producer.logs("more than postgres.max_retained_wal").await?;
        assert!(producer.metric("hollowcast_postgres_dropped_slots_total").await? >= 1.0);
        assert_eq!(site.slot("count(*) FILTER (WHERE pg_current_wal_lsn() - restart_lsn > 64 << 20)")?, "0");
        site.sql("UPDATE items SET stock = 1")?;
        site.agrees("Items", "items").await
    });
}
