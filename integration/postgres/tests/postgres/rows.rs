//! Streamed changes of rows.

use hollowcast_postgres_trials::{Site, lsn_of, until};
use hollowcast_processes::with_servers;
use pg_walstream::parse_lsn;

use crate::ITEMS;

/// `body`, `tags` and `counts` are stored out of line, so that the stream leaves them out unless they change.
const PAGES: &str = "
    CREATE TABLE pages (id int PRIMARY KEY, views int, body text, tags text[], counts int[]);
    ALTER TABLE pages ALTER body SET STORAGE EXTERNAL, ALTER tags SET STORAGE EXTERNAL, ALTER counts SET STORAGE EXTERNAL;
    INSERT INTO pages SELECT id, 0, repeat(md5(id::text), 200), array_fill('tag ' || id, '{900}'), array_fill(-id, '{900}') FROM generate_series(1, 4) id;";

#[test]
fn inserts_updates_deletes_and_new_keys_need_no_copy() {
    with_servers(async {
        let lines = "CREATE TABLE order_lines (n int, order_id text, PRIMARY KEY (order_id, n), amount int);
            INSERT INTO order_lines SELECT n, 'a', n FROM generate_series(1, 3000) n";
        let site = Site::new(&format!("{ITEMS} {lines}")).await?;
        let producer = site.follow(&[]).await?;
        site.agrees("OrderLines", "order_lines").await?;
        site.sql(
            "INSERT INTO items VALUES (4, NULL), (5, 0); DELETE FROM items WHERE id IN (1, 5); UPDATE items SET stock = -1 WHERE id = 2;
             UPDATE items SET id = 9 WHERE id = 2; UPDATE items SET id = 2 WHERE id = 3; UPDATE items SET id = 3 WHERE id = 9;
             UPDATE order_lines SET order_id = 'b' WHERE n % 3 = 0",
        )?;
        site.sql("BEGIN; DELETE FROM items; ROLLBACK")?;
        site.agrees("Items", "items").await?;
        site.agrees("OrderLines", "order_lines").await?;
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}

#[test]
fn a_message_forces_a_version_whose_tag_has_the_position() {
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        let _producer = site.follow(&[]).await?;
        let position = site.session()?.mark()?;
        let version = site.consumer().await?.wait_for_position(&position).await?;
        let system = site.sql("SELECT system_identifier FROM pg_control_system()")?;
        assert!(version.tags()["postgres.position"].starts_with(&format!("{system}:1:")));
        assert!(lsn_of(&version)? >= parse_lsn(&position)?);
        Ok(())
    });
}

#[test]
fn unchanged_large_values_come_from_pending_changes_or_the_parent() {
    with_servers(async {
        let site = Site::new(PAGES).await?;
        let producer = site.follow(&[]).await?;
        site.sql(
            "UPDATE pages SET views = 1 WHERE id = 1;
             UPDATE pages SET id = 20 WHERE id = 2; UPDATE pages SET id = 2 WHERE id = 3; UPDATE pages SET views = 2 WHERE id IN (2, 20);
             UPDATE pages SET body = repeat('new', 3000) WHERE id = 4; UPDATE pages SET views = 3 WHERE id = 4",
        )?;
        site.agrees("Pages", "pages").await?;
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}

#[test]
fn a_row_with_large_values_that_enters_the_row_filter_needs_a_copy() {
    with_servers(async {
        let site =
            Site::new(&format!("{PAGES} CREATE PUBLICATION shop FOR TABLE pages (id, body) WHERE (id < 3)"))
                .await?;
        let producer = site.follow(&[]).await?;
        let published = "(SELECT id, body FROM pages WHERE id < 3) published";
        site.sql("UPDATE pages SET id = 10 WHERE id = 1")?;
        site.agrees("Pages", published).await?;
        assert_eq!(producer.copies()?, 1);
        site.sql("UPDATE pages SET id = 0 WHERE id = 4")?;
        site.agrees("Pages", published).await?;
        producer.logs("leaves out a large value in column body").await
    });
}

#[test]
fn a_large_key_comes_from_the_old_row() {
    with_servers(async {
        let site = Site::new(
            "CREATE TABLE links (url text PRIMARY KEY, visits int); ALTER TABLE links ALTER url SET STORAGE EXTERNAL;
             INSERT INTO links VALUES (repeat('a', 2500), 0), (repeat('b', 2500), 0), (repeat('c', 2500), 0)",
        )
        .await?;
        assert_ne!(
            site.sql("SELECT pg_relation_size(reltoastrelid) FROM pg_class WHERE relname = 'links'")?,
            "0"
        );
        let producer = site.follow(&[]).await?;
        site.sql("UPDATE links SET visits = 1; UPDATE links SET url = 'b' WHERE url LIKE 'b%'; DELETE FROM links WHERE url LIKE 'c%'")?;
        site.agrees("Links", "links").await?;
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}

#[test]
fn the_key_is_the_identity_index_or_else_the_primary_key() {
    with_servers(async {
        let site = Site::new(&format!(
            "{ITEMS} ALTER TABLE items REPLICA IDENTITY FULL;
             CREATE TABLE codes (id int PRIMARY KEY, code text NOT NULL); INSERT INTO codes VALUES (1, 'a'), (2, 'b');
             CREATE UNIQUE INDEX by_code ON codes (code) INCLUDE (id); ALTER TABLE codes REPLICA IDENTITY USING INDEX by_code"
        ))
        .await?;
        let producer = site.follow(&[]).await?;
        site.sql("UPDATE items SET stock = 0, id = id * 10 WHERE id < 3; UPDATE codes SET id = 7 WHERE id = 1; DELETE FROM codes WHERE id = 2")?;
        site.agrees("Items", "items").await?;
        site.agrees("Codes", "codes").await?;
        let schema = site.published().await?.schema().clone();
        let key = |name| schema.key_names(schema.find_type(name).unwrap());
        assert_eq!([key("Items"), key("Codes")], [["id"], ["code"]]);
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}

#[test]
fn a_truncation_is_copied_and_judged_by_the_checks() {
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        let producer = site.follow(&[]).await?;
        site.sql("TRUNCATE items; INSERT INTO items SELECT id, 1 FROM generate_series(11, 210) id")?;
        site.agrees("Items", "items").await?;
        site.sql("TRUNCATE items; INSERT INTO items VALUES (11, 1)")?;
        producer.logs("199 of 200 records").await?;
        assert_eq!(site.records("Items")?.len(), 200);
        site.sql("INSERT INTO items SELECT id, 2 FROM generate_series(12, 180) id")?;
        site.agrees("Items", "items").await
    });
}

#[test]
fn a_huge_transaction_is_copied() {
    with_servers(async {
        let site =
            Site::new("CREATE TABLE pages (id int PRIMARY KEY, body text); INSERT INTO pages VALUES (1, '')")
                .await?;
        let producer = site.follow(&[]).await?;
        // The value is stored compressed, but streamed in full.
        site.sql(
            "CREATE TEMPORARY TABLE large AS SELECT repeat('x', 1 << 20) body;
             INSERT INTO pages SELECT id, body FROM large, generate_series(2, 260) id; DELETE FROM pages WHERE id < 260; UPDATE pages SET body = 'small'",
        )?;
        site.agrees("Pages", "pages").await?;
        producer.logs("a transaction has more than 256 MiB").await
    });
}

#[test]
fn a_refused_version_is_not_acknowledged_and_is_tried_again_with_later_changes() {
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        let producer = site.follow(&["CHECKS_REQUIRE=stock>=0"]).await?;
        let before = lsn_of(&*site.published().await?)?;
        site.sql("UPDATE items SET stock = -1 WHERE id = 1")?;
        producer.logs("refused").await?;
        site.sql("UPDATE items SET stock = 7 WHERE id = 2")?;
        until("it is refused again", async || Ok(producer.process.log()?.matches("refused").count() > 1))
            .await?;
        assert!(
            parse_lsn(&site.slot("confirmed_flush_lsn")?)?
                <= lsn_of(&site.consumer().await?.state())?.max(before)
        );
        assert_eq!(site.records("Items")?[1]["stock"], 20);
        site.sql("UPDATE items SET stock = 0 WHERE id = 1")?;
        site.agrees("Items", "items").await?;
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}

#[test]
fn a_live_producer_obeys_stored_rules_and_goes_on_when_they_are_removed() {
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        let producer = site.follow(&["SOURCE_REFERENCES=Items.id=Items"]).await?;
        let run = |arguments: &[&str]| hollowcast_processes::output_of(&mut site.hollowcast(arguments)?, b"");
        assert!(String::from_utf8(run(&["schema", &site.dataset])?)?.contains("$references(\"Items\")"));
        run(&["rules", &site.dataset, "--require", "stock>=0", "--no-dangling"])?;
        site.sql("UPDATE items SET stock = 7 WHERE id = 2")?;
        site.agrees("Items", "items").await?;
        site.sql("UPDATE items SET stock = -1 WHERE id = 2")?;
        producer.logs("stored rule require stock>=0").await?;
        assert_eq!(site.records("Items")?[1]["stock"], 7);
        run(&["rules", &site.dataset, "--clear"])?;
        site.agrees("Items", "items").await?;
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}
