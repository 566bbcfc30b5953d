//! Names, encodings, settings and other users of the WAL that the producer must put up with.

use hollowcast_postgres_trials::{Server, Site};
use hollowcast_processes::with_servers;

use crate::ITEMS;

#[test]
fn names_need_not_be_identifiers() {
    with_servers(async {
        let table = r#""a ""b.c?/""#;
        let site = Site::new(&format!(
            r#"CREATE TABLE {table} ("ID" int PRIMARY KEY, "x y" text, "цена" int); INSERT INTO {table} VALUES (1, 'я', 2);
               CREATE PUBLICATION "It's ""mine"", too" FOR ALL TABLES"#
        ))
        .await?;
        let producer = site.follow(&[r#"POSTGRES_PUBLICATION=It's "mine", too"#]).await?;
        site.sql(&format!("INSERT INTO {table} VALUES (2, 'b', 3)"))?;
        site.agrees("ABC", table).await?;
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}

#[test]
fn messages_origins_views_and_prepared_transactions_need_no_copy() {
    with_servers(async {
        let server = Server::start(&["max_prepared_transactions=1"]).await?;
        let view =
            "CREATE MATERIALIZED VIEW stocks AS SELECT * FROM items; CREATE UNIQUE INDEX ON stocks (id)";
        let site = Site::on(&server, &format!("{ITEMS} {view}"))?;
        let mut producer = site.follow(&[]).await?;
        for sql in [
            r"SELECT pg_logical_emit_message(true, 'ü', '\xff00'::bytea), pg_logical_emit_message(false, '', '\xff00'::bytea)",
            "SELECT pg_replication_origin_create('upstream')",
            "SELECT pg_replication_origin_session_setup('upstream'); SELECT pg_replication_origin_xact_setup('0/1', '1999-01-01');
             UPDATE items SET stock = 1",
            "REFRESH MATERIALIZED VIEW CONCURRENTLY stocks; REFRESH MATERIALIZED VIEW stocks",
            "BEGIN; DELETE FROM items WHERE id = 1; PREPARE TRANSACTION 'late'",
            "DELETE FROM items WHERE id = 2",
        ] {
            site.sql(sql)?;
        }
        site.agrees("Items", "items").await?;
        assert_eq!(producer.copies()?, 1);
        producer.process.terminate().await?;
        let producer = site.follow(&[]).await?;
        site.sql("COMMIT PREPARED 'late'")?;
        site.agrees("Items", "items").await?;
        assert_eq!(producer.copies()?, 0);
        Ok(())
    });
}

/// With these defaults, each query would wait for the end of all serializable transactions that may write.
#[test]
fn a_role_for_reports_does_not_wait_for_serializable_transactions() {
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        for setting in ["isolation = serializable", "read_only = on", "deferrable = on"] {
            site.sql(&format!("ALTER ROLE {} SET default_transaction_{setting}", site.name))?;
        }
        let mut open = site.session()?;
        open.run("BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM items")?;
        let _producer = site.follow(&[]).await?;
        site.sql("DELETE FROM items WHERE id = 1")?;
        site.agrees("Items", "items").await
    });
}
