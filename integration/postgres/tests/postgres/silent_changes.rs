//! Changes of the catalogue that alter what a table shows, although no row is written, or that are undone before the producer looks.

use anyhow::{Context, Result};
use hollowcast_postgres_trials::Site;
use hollowcast_processes::with_servers;

use crate::ITEMS;

/// Runs each change as one transaction, and compares the type with the table after it.
async fn follows(site: &Site, type_name: &str, from: &str, changes: &[&str]) -> Result<()> {
    let _producer = site.follow(&[]).await?;
    for change in changes {
        site.sql(change)?;
        site.agrees(type_name, from).await.with_context(|| format!("after {change}"))?;
    }
    Ok(())
}

#[test]
fn types_are_followed_at_any_depth() {
    with_servers(async {
        let site = Site::new(
            "CREATE TYPE size AS ENUM ('s'); CREATE DOMAIN sizes AS size[]; CREATE TYPE carton AS (sizes sizes, count int);
             CREATE TYPE pallet AS (cartons carton[]);
             CREATE TYPE grade AS ENUM ('a', 'b'); CREATE TYPE grade_range AS RANGE (subtype = grade);
             CREATE TYPE day AS ENUM ('mon', 'tue'); CREATE TYPE day_range AS RANGE (subtype = day);
             CREATE TABLE places (x int);
             CREATE TABLE loads (id int PRIMARY KEY, pallet pallet, grades grade_range, days day_multirange, place places);
             INSERT INTO loads VALUES (1, ROW(ARRAY[ROW('{s}', 2)::carton]), '[a,b]', '{[mon,tue]}', ROW(1));
             CREATE PUBLICATION shop FOR TABLE loads",
        )
        .await?;
        let changes = [
            "ALTER TYPE size RENAME VALUE 's' TO 'small'",
            "ALTER TYPE grade RENAME VALUE 'a' TO 'best'",
            "ALTER TYPE day RENAME VALUE 'mon' TO 'monday'",
            "ALTER TYPE carton ADD ATTRIBUTE weight int",
            "ALTER TYPE carton DROP ATTRIBUTE count, ADD ATTRIBUTE count int",
            "ALTER TABLE places ADD y int",
            "ALTER TYPE grade RENAME VALUE 'b' TO 'c'; UPDATE loads SET id = 2; ALTER TYPE grade RENAME VALUE 'c' TO 'b'",
        ];
        let texts = "(SELECT id, pallet::text, grades::text, days::text, place::text FROM loads) texts";
        follows(&site, "Loads", texts, &changes).await
    });
}

#[test]
fn names_of_objects_in_values_are_followed() {
    with_servers(async {
        let site = Site::new(
            "CREATE SCHEMA s; CREATE TABLE s.t (); CREATE TYPE s.e AS ENUM (); CREATE FUNCTION s.f() RETURNS int RETURN 1; CREATE ROLE clerk;
             CREATE TABLE links (id int PRIMARY KEY, class regclass[], type regtype, function regprocedure, role regrole);
             INSERT INTO links VALUES (1, '{s.t}', 's.e', 's.f()', 'clerk'); CREATE PUBLICATION shop FOR TABLE links",
        )
        .await?;
        let changes = [
            "ALTER TABLE s.t RENAME TO u",
            "ALTER TYPE s.e RENAME TO d",
            "ALTER FUNCTION s.f RENAME TO g",
            "ALTER ROLE clerk RENAME TO teller",
            "ALTER SCHEMA s RENAME TO r",
        ];
        follows(&site, "Links", "links", &changes).await
    });
}

#[test]
fn partitions_are_followed_although_their_changes_are_undone() {
    with_servers(async {
        let site = Site::new(
            "CREATE TABLE sales (id int PRIMARY KEY, code int NOT NULL) PARTITION BY RANGE (id);
             CREATE TABLE early PARTITION OF sales FOR VALUES FROM (0) TO (10) PARTITION BY RANGE (id);
             CREATE TABLE earliest PARTITION OF early DEFAULT; CREATE UNIQUE INDEX codes ON earliest (code);
             CREATE TABLE spare (LIKE sales INCLUDING ALL); INSERT INTO spare VALUES (9, 9);
             INSERT INTO sales SELECT id, id FROM generate_series(1, 5) id;
             CREATE PUBLICATION shop FOR TABLE sales WITH (publish_via_partition_root)",
        )
        .await?;
        let changes = [
            "ALTER TABLE sales DETACH PARTITION early; DELETE FROM early WHERE id = 1;
             ALTER TABLE sales ATTACH PARTITION early FOR VALUES FROM (0) TO (10)",
            "CREATE TABLE brief PARTITION OF sales DEFAULT; INSERT INTO sales VALUES (50, 50); DROP TABLE brief",
            "ALTER TABLE earliest SET UNLOGGED; DELETE FROM sales WHERE id = 2; ALTER TABLE earliest SET LOGGED",
            "ALTER TABLE earliest REPLICA IDENTITY USING INDEX codes; UPDATE sales SET id = 7 WHERE id = 3;
             ALTER TABLE earliest REPLICA IDENTITY DEFAULT",
            "ALTER TABLE early DETACH PARTITION earliest; ALTER TABLE earliest RENAME TO old; ALTER TABLE spare RENAME TO earliest;
             ALTER TABLE early ATTACH PARTITION earliest DEFAULT",
        ];
        follows(&site, "Sales", "sales", &changes).await
    });
}

#[test]
fn tables_are_followed_although_their_changes_are_undone() {
    with_servers(async {
        let site = Site::new(&format!(
            "{ITEMS} ALTER TABLE items ADD sold int DEFAULT 0, REPLICA IDENTITY FULL; CREATE SCHEMA attic;
             CREATE TABLE others (LIKE items INCLUDING ALL); INSERT INTO others VALUES (8, 8, 9);
             CREATE PUBLICATION shop FOR TABLES IN SCHEMA public"
        ))
        .await?;
        let changes = [
            "ALTER TABLE items SET SCHEMA attic; DELETE FROM attic.items WHERE id = 1; ALTER TABLE attic.items SET SCHEMA public",
            "ALTER TABLE items DROP CONSTRAINT items_pkey; INSERT INTO items VALUES (2, 0, 0); DELETE FROM items WHERE stock = 0;
             ALTER TABLE items ADD PRIMARY KEY (id)",
            "ALTER TABLE items RENAME stock TO x; ALTER TABLE items RENAME sold TO stock; ALTER TABLE items RENAME x TO sold",
            "ALTER TABLE items RENAME TO x; ALTER TABLE others RENAME TO items; ALTER TABLE x RENAME TO others",
            "ALTER PUBLICATION shop SET TABLE items, others",
            "ALTER PUBLICATION shop SET TABLE items WHERE (id < 0), others; INSERT INTO items VALUES (5, 5, 5);
             ALTER PUBLICATION shop SET TABLE items, others",
        ];
        follows(&site, "Items", "items", &changes).await
    });
}

#[test]
fn maintenance_causes_no_copy_but_another_currency_does() {
    with_servers(async {
        let site = Site::new(&format!(
            "{ITEMS} CREATE TYPE size AS ENUM ('s'); ALTER TABLE items ADD size size, ADD price money DEFAULT 5, ADD origin regclass"
        ))
        .await?;
        let producer = site.follow(&[]).await?;
        for routine in [
            "VACUUM (FREEZE, ANALYZE)",
            "GRANT SELECT, UPDATE (stock) ON items TO PUBLIC; GRANT USAGE ON TYPE size TO PUBLIC",
            "ALTER TABLE items SET (fillfactor = 80), ALTER stock SET STATISTICS 10; COMMENT ON TABLE items IS 'all'",
            "CREATE TEMPORARY TABLE scratch (id int); UPDATE items SET stock = 1",
        ] {
            site.sql(routine)?;
            site.agrees("Items", "items").await?;
        }
        assert_eq!(producer.copies()?, 1);
        // Not each machine has a locale with another currency.
        site.sql(&format!("ALTER DATABASE {} SET lc_monetary = 'POSIX'", site.name))?;
        site.agrees("Items", "items").await?;
        assert_eq!(producer.copies()?, 2);
        Ok(())
    });
}
