//! `postgres.exclude_tables`.

use hollowcast_postgres_trials::Site;
use hollowcast_processes::with_servers;

use crate::{ITEMS, assert_has, failure, success};

#[test]
fn excluded_tables_need_no_key_and_no_rights_and_cause_no_copy() {
    with_servers(async {
        let site = Site::new(&format!(
            "{ITEMS} CREATE TABLE log (line text); CREATE SCHEMA audit; CREATE TABLE audit.items (id int) PARTITION BY LIST (id)"
        ))
        .await?;
        site.sql(&format!("REVOKE pg_read_all_data FROM {0}; GRANT SELECT ON items TO {0}", site.name))?;
        assert_has(&failure(site.produce(&[])?.arg("--check"))?, "postgres.exclude_tables");
        let excluded = "POSTGRES_EXCLUDE_TABLES=log,audit.*,item";
        let notes = success(site.produce(&[excluded])?.arg("--check"))?;
        assert_has(&notes, "audit.items is left out");
        assert_has(&notes, "has item, which is no table");
        assert_has(&notes, "UPDATE and DELETE of public.log fail");
        let producer = site.follow(&[excluded]).await?;
        for change in [
            "INSERT INTO log VALUES ('a'); TRUNCATE log; ALTER TABLE log ADD level int; INSERT INTO log VALUES ('b')",
            "DROP TABLE log; CREATE TABLE log (id int); INSERT INTO log VALUES (1)",
            "CREATE TABLE first PARTITION OF audit.items DEFAULT; INSERT INTO audit.items VALUES (1)",
            "CREATE TABLE audit.logins (id int); INSERT INTO audit.logins VALUES (1)",
        ] {
            site.sql(&format!("{change}; UPDATE items SET stock = stock + 1"))?;
            site.agrees("Items", "items").await?;
        }
        assert_eq!((site.published().await?.tables().len(), producer.copies()?), (1, 1));
        site.sql("TRUNCATE log, items; INSERT INTO items SELECT generate_series(1, 3)")?;
        site.agrees("Items", "items").await
    });
}

#[test]
fn tables_enter_and_leave_the_dataset_with_their_names_and_the_setting() {
    with_servers(async {
        let site = Site::new(&format!("{ITEMS} CREATE TABLE drafts (id int PRIMARY KEY)")).await?;
        let mut producer = site.follow(&["POSTGRES_EXCLUDE_TABLES=public.drafts"]).await?;
        site.sql(
            "INSERT INTO drafts VALUES (1); ALTER TABLE drafts RENAME TO notes; INSERT INTO notes VALUES (2)",
        )?;
        site.agrees("Notes", "notes").await?;
        producer.process.terminate().await?;

        let excluded = "POSTGRES_EXCLUDE_TABLES=notes";
        assert_has(&failure(site.produce(&[excluded])?.arg("--check"))?, "the source lacks Notes");
        site.follow(&[excluded, "SOURCE_ALLOW_MISSING=true"]).await?.process.terminate().await?;
        assert!(site.consumer().await?.state().table("Notes").is_none());
        site.sql("INSERT INTO notes VALUES (3)")?;
        let _producer = site.follow(&[]).await?;
        site.agrees("Notes", "notes").await
    });
}
