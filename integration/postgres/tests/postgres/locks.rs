//! The producer beside migrations. A slot waits for the transactions of all databases, so these tests have servers of their own.

use hollowcast_postgres_trials::{Server, Site};
use hollowcast_processes::with_servers;

use crate::snapshots::{blocks, writing};
use crate::{ITEMS, assert_has, failure, success};

const SALES: &str = "
    CREATE TABLE sales (id int PRIMARY KEY, amount int) PARTITION BY RANGE (id);
    CREATE TABLE early PARTITION OF sales FOR VALUES FROM (0) TO (10);
    CREATE TABLE late PARTITION OF sales FOR VALUES FROM (10) TO (20);
    INSERT INTO sales VALUES (1, 100), (11, 200);";

#[test]
fn versions_and_check_need_no_lock_on_any_table() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let publication =
            "CREATE PUBLICATION shop FOR TABLE items WHERE (id > 1), sales WITH (publish_via_partition_root)";
        let site = Site::on(&server, &format!("{ITEMS} {SALES} {publication}"))?;
        let producer = site.follow(&[]).await?;
        let (mut migration, _) = writing(&site, "LOCK items, sales; REINDEX TABLE items")?;
        site.published().await?;
        success(site.produce(&[])?.arg("--check"))?;
        migration.run("ROLLBACK")?;
        site.agrees("Items", "items WHERE id > 1").await?;
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}

/// The migration begins while the slot waits for the second time, so it still runs when the copy takes its locks. It goes through the tables in
/// the opposite order, and is the first to look for a deadlock.
#[test]
fn a_copy_gives_way_to_a_migration() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        for (first_step, has_only_columns) in [
            ("ALTER TABLE sales ADD note text", false),
            ("TRUNCATE late", false),
            ("REINDEX INDEX late_pkey", false),
            ("LOCK sales", true),
        ] {
            let site = Site::on(&server, &format!("{ITEMS} {SALES}"))?;
            if has_only_columns {
                site.sql(&format!(
                    "REVOKE pg_read_all_data FROM {0}; GRANT SELECT ON items TO {0}; GRANT SELECT (id, amount) ON sales TO {0}",
                    site.name
                ))?;
            }
            let (mut first, process) = writing(&site, "")?;
            let _producer = site.start(&[])?;
            blocks(&site, &process).await?;
            let (mut second, process) = writing(&site, "")?;
            first.run("COMMIT")?;
            blocks(&site, &process).await?;
            let (mut migration, process) =
                writing(&site, &format!("SET deadlock_timeout = 100; {first_step}"))?;
            second.run("COMMIT")?;
            blocks(&site, &process).await?;
            migration.run("ALTER TABLE items ALTER stock SET DEFAULT 0; COMMIT")?;
            site.agrees("Sales", "sales").await?;
        }
        Ok(())
    });
}

#[test]
fn a_copy_that_would_take_all_locks_of_the_server_is_refused_until_the_limit_is_raised() {
    with_servers(async {
        let mut server =
            Server::start(&["max_connections=20", "max_wal_senders=5", "max_locks_per_transaction=10"])
                .await?;
        let indexes = "CREATE INDEX ON sales (amount);".repeat(8);
        let site = Site::on(&server, &format!("{SALES} {indexes}"))?;
        for id in 20..120 {
            site.sql(&format!(
                "CREATE TABLE sales{id} PARTITION OF sales FOR VALUES FROM ({id}) TO ({id} + 1)"
            ))?;
        }
        // The table and its 102 partitions have nine indexes each.
        let reason = "a copy locks 1030 tables, partitions and indexes";
        assert_has(&failure(site.produce(&[])?.arg("--check"))?, reason);
        let reasons = site.start(&[])?.is_unready(reason).await?;
        assert_eq!(site.slot("count(*)")?, "0");
        server.sql(reasons.split('`').nth(1).unwrap_or_default())?;
        server.stop().await?;
        server.restart().await?;
        let _producer = site.follow(&[]).await?;
        site.agrees("Sales", "sales").await
    });
}
