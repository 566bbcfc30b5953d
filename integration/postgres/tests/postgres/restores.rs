//! A database that is put back to an earlier state.

use std::process::Command;

use anyhow::Result;
use hollowcast_postgres_trials::{Server, Site, lsn_of, until};
use hollowcast_processes::{Signal, with_servers};

use crate::{ITEMS, success};

const RESTORED: &str = "may have been restored";

/// Takes a snapshot of the disk, as after a crash.
async fn save(server: &mut Server) -> Result<()> {
    server.crash().await?;
    success(Command::new("cp").arg("-a").arg(server.data()).arg(server.data().with_file_name("saved")))?;
    server.restart().await
}

async fn restore(server: &mut Server) -> Result<()> {
    server.crash().await?;
    std::fs::remove_dir_all(server.data())?;
    std::fs::rename(server.data().with_file_name("saved"), server.data())?;
    server.restart().await
}

/// Writes WAL that concerns no table.
fn write_wal(site: &Site, kibibytes: u32) -> Result<()> {
    site.sql(&format!("SELECT pg_logical_emit_message(true, 'other', repeat('x', {kibibytes} << 10))"))
        .map(drop)
}

#[test]
fn a_restored_disk_is_copied_although_its_wal_has_grown_past_the_newest_version() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let producer = site.follow(&[]).await?;
        let update = |stock: u32| format!("UPDATE items SET stock = {stock} WHERE id = 1");
        // What is undone by the restore, and what is written after it.
        for (undone, written) in [
            (update(1), "SELECT".to_owned()),
            ("SELECT".to_owned(), update(2)),
            (update(3), update(4)),
            ("TRUNCATE items; INSERT INTO items VALUES (9, 9)".to_owned(), "SELECT".to_owned()),
        ] {
            save(&mut server).await?;
            site.sql(&undone)?;
            write_wal(&site, 500)?;
            site.agrees("Items", "items").await?;
            producer.process.signal(Signal::STOP)?;
            restore(&mut server).await?;
            site.sql(&written)?;
            write_wal(&site, 2000)?;
            producer.process.signal(Signal::CONT)?;
            site.agrees("Items", "items").await?;
        }
        assert_eq!(producer.process.log()?.matches(RESTORED).count(), 3);
        Ok(())
    });
}

/// The slot of the refused copy is behind the newest version, and no change lies between them.
#[test]
fn the_slot_of_a_refused_copy_does_not_continue_the_history_before_the_restore() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        save(&mut server).await?;
        site.sql("INSERT INTO items VALUES (4, 40)")?;
        let mut producer = site.follow(&[]).await?;
        write_wal(&site, 2000)?;
        let before = lsn_of(&*site.published().await?)?;
        producer.process.terminate().await?;
        restore(&mut server).await?;
        write_wal(&site, 500)?;
        let mut producer = site.start(&["CHECKS_MIN_COUNT=4"])?;
        producer.is_unready("refused").await?;
        producer.process.terminate().await?;
        write_wal(&site, 4000)?;
        let mut producer = site.follow(&[]).await?;
        site.agrees("Items", "items").await?;
        assert!(lsn_of(&*site.published().await?)? > before);
        producer.process.terminate().await
    });
}

#[test]
fn a_restored_disk_whose_wal_stays_behind_is_copied_once() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let producer = site.follow(&[]).await?;
        save(&mut server).await?;
        write_wal(&site, 2000)?;
        site.sql("DELETE FROM items WHERE id = 1")?;
        site.agrees("Items", "items").await?;
        restore(&mut server).await?;
        until("the row is back", async || Ok(site.records("Items")?.len() == 3)).await?;
        site.sql("DELETE FROM items WHERE id = 2")?;
        site.agrees("Items", "items").await?;
        assert_eq!(
            (producer.copies()?, site.slot("string_agg(temporary::text, ' ')")?.as_str()),
            (2, "false")
        );
        Ok(())
    });
}

#[test]
fn restarts_of_server_and_producer_are_no_restore() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let mut producer = site.follow(&[]).await?;
        for sql in ["UPDATE items SET stock = 1", "SELECT", "DELETE FROM items WHERE id = 1"] {
            site.sql(sql)?;
            write_wal(&site, 100)?;
            site.published().await?;
            producer.process.terminate().await?;
            server.crash().await?;
            server.restart().await?;
            producer = site.follow(&[]).await?;
            site.agrees("Items", "items").await?;
            assert_eq!(producer.copies()?, 0);
        }
        Ok(())
    });
}

#[test]
fn a_dump_that_is_restored_into_the_same_database_is_copied() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let site = Site::on(&server, &format!("{ITEMS} CREATE PUBLICATION shop FOR TABLE items"))?;
        let _producer = site.follow(&[]).await?;
        let dump = site.folder().join("dump");
        success(server.client("pg_dump")?.args(["--format=custom", &site.name, "--file"]).arg(&dump))?;
        for option in ["--single-transaction", "--exit-on-error"] {
            site.sql("DELETE FROM items WHERE id = 1; INSERT INTO items VALUES (4, 40)")?;
            site.agrees("Items", "items").await?;
            success(
                server.client("pg_restore")?.args(["--clean", option, "--dbname", &site.name]).arg(&dump),
            )?;
            site.agrees("Items", "items").await?;
        }
        Ok(())
    });
}
