//! Changes that cannot be published. Versions go on once the row is corrected or deleted.

use hollowcast_postgres_trials::{Server, Site, until};
use hollowcast_processes::with_servers;

use crate::{ITEMS, assert_has};

#[test]
fn a_value_that_does_not_fit_is_named_with_its_row_in_the_stream_and_in_a_copy() {
    with_servers(async {
        let site = Site::new("CREATE TABLE memos (shop text, id int, PRIMARY KEY (shop, id), raw_doc json, docs json[], body text)").await?;
        let producer = site.follow(&[]).await?;
        for (id, column, value, advice) in [
            (1, "raw_doc", r#"'{"title": "tea \ud83c"}'"#, r#"source.columns = ["Memos=raw_doc=Text"]"#),
            (
                2,
                "docs",
                "ARRAY[(repeat('[', 3000) || repeat(']', 3000))::json]",
                r#"source.columns = ["Memos=docs=Text"]"#,
            ),
            (3, "body", "repeat('x', 17 << 20)", "leave the column out of the publication"),
        ] {
            let copies = producer.copies()?;
            site.sql(&format!("INSERT INTO memos (shop, id, {column}) VALUES ('north', {id}, {value})"))?;
            let place = format!("column {column} of public.memos, in the row with the key north, {id}: ");
            assert_has(&producer.is_unready(&place).await?, advice);
            until("a copy is refused too", async || {
                Ok(producer.copies()? > copies && producer.process.log()?.matches(&place).count() > 1)
            })
            .await?;
            site.sql(&format!("UPDATE memos SET {column} = NULL"))?;
            site.agrees("Memos", "memos").await?;
        }
        producer.is_ready().await
    });
}

#[test]
fn a_row_filter_that_raises_an_error_stops_the_versions_only_while_the_row_is_there() {
    with_servers(async {
        let site =
            Site::new(&format!("{ITEMS} CREATE PUBLICATION shop FOR TABLE items WHERE (100 / id > 0)"))
                .await?;
        let producer = site.follow(&[]).await?;
        site.sql("INSERT INTO items VALUES (0, 0), (4, 40)")?;
        let reasons = producer.is_unready("cannot copy public.items").await?;
        assert_has(&reasons, "division by zero");
        assert_has(&reasons, "correct or delete it");
        site.sql("DELETE FROM items WHERE id = 0")?;
        site.agrees("Items", "items").await?;
        producer.logs("fails again at the same change").await
    });
}

#[test]
fn a_publication_that_is_dropped_and_created_again_is_copied() {
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        let producer = site.follow(&[]).await?;
        site.sql("DROP PUBLICATION shop")?;
        site.sql("DELETE FROM items WHERE id = 1")?;
        producer.is_unready("the publication shop does not exist").await?;
        site.sql("CREATE PUBLICATION shop FOR TABLE items")?;
        site.agrees("Items", "items").await
    });
}

#[test]
fn bytes_that_are_no_text_stop_the_versions_only_while_they_are_there() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        for (encoding, reason) in [
            ("SQL_ASCII", "column name of public.people, in the row with the key 7: invalid utf-8"),
            ("WIN1252", "cannot copy public.people"),
        ] {
            let site = Site::on(&server, ITEMS)?;
            server.sql(&format!("DROP DATABASE {} WITH (FORCE)", site.name))?;
            server.sql(&format!("CREATE DATABASE {} TEMPLATE template0 ENCODING '{encoding}'", site.name))?;
            site.sql("CREATE TABLE people (id int PRIMARY KEY, name text); CREATE PUBLICATION shop FOR TABLE people")?;
            let producer = site.follow(&[]).await?;
            site.sql(&format!(r"INSERT INTO people VALUES (7, convert_from('\x81', '{encoding}'))"))?;
            producer.is_unready(reason).await?;
            site.sql("UPDATE people SET name = 'Zoë'")?;
            site.agrees("People", "people").await?;
        }
        Ok(())
    });
}

#[test]
fn streams_that_are_ended_again_and_again_need_no_copy() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        let producer = site.follow(&[]).await?;
        let sender = "FROM pg_stat_replication WHERE write_lsn >= pg_current_wal_flush_lsn()";
        for _ in 0..3 {
            let end = format!("SELECT count(pg_terminate_backend(pid, 10000)) {sender}");
            until("a stream is ended", async || Ok(site.sql(&end)? == "1")).await?;
        }
        site.agrees("Items", "items").await?;
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}
