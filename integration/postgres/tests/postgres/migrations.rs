//! Migrations that take something from the dataset, and what `--check` says of them.

use hollowcast_postgres_trials::Site;
use hollowcast_processes::with_servers;
use serde_json::Value;

use crate::{ITEMS, assert_has, failure, success};

#[test]
fn a_dropped_column_of_any_type_stays_null_through_later_migrations() {
    const TYPES: [&str; 12] = [
        "timestamptz",
        "timestamp",
        "date",
        "time",
        "uuid",
        "jsonb",
        "numeric",
        "numeric(6,2)",
        "numeric(6,2)[]",
        "bytea",
        "bool",
        "int[]",
    ];
    with_servers(async {
        let added: String =
            TYPES.iter().zip(0..).map(|(name, at)| format!(r#", ADD "c,{at}" {name}"#)).collect();
        let dropped: String = (0..TYPES.len()).map(|at| format!(r#", DROP "c,{at}""#)).collect();
        let site =
            Site::new(&format!("{ITEMS} ALTER TABLE items ADD sizes int[] DEFAULT '{{1}}'{added}")).await?;
        let columns = "SOURCE_COLUMNS=sizes=json";
        let mut producer = site.follow(&[columns, "SOURCE_ALLOW_MISSING=true"]).await?;
        let schema = site.published().await?.schema().clone();
        site.sql(&format!("ALTER TABLE items DROP sizes{dropped}; INSERT INTO items VALUES (4, 40)"))?;
        let nulls: String = (0..TYPES.len()).map(|at| format!(r#", NULL AS "c,{at}""#)).collect();
        let kept = format!("(SELECT *, NULL AS sizes{nulls} FROM items) kept");
        site.agrees("Items", &kept).await?;
        assert_eq!(*site.published().await?.schema(), schema);
        producer.process.terminate().await?;

        site.sql("ALTER TABLE items ALTER stock TYPE bigint")?;
        let _producer = site.follow(&[columns, "SOURCE_WIDEN=true"]).await?;
        site.agrees("Items", &kept).await
    });
}

#[test]
fn renamed_columns_keys_and_tables_are_followed_if_that_is_allowed() {
    with_servers(async {
        let site = Site::new(&format!(
            "{ITEMS} ALTER TABLE items ADD sold_at date DEFAULT '2026-01-02'; CREATE TABLE notes AS SELECT generate_series(1, 100) id;
             ALTER TABLE notes ADD PRIMARY KEY (id)"
        ))
        .await?;
        let _producer = site.follow(&["SOURCE_ALLOW_MISSING=sold_at,id,Notes", "SOURCE_WIDEN=true"]).await?;
        site.sql(r#"ALTER TABLE items RENAME sold_at TO "soldAt""#)?;
        site.agrees("Items", "(SELECT *, NULL AS sold_at FROM items) kept").await?;
        site.sql("ALTER TABLE items RENAME id TO number")?;
        site.agrees("Items", "(SELECT *, NULL AS sold_at, NULL AS id FROM items) kept").await?;
        site.sql("ALTER TABLE notes RENAME TO remarks")?;
        site.agrees("Remarks", "remarks").await?;
        assert!(site.published().await?.table("Notes").is_none());
        Ok(())
    });
}

#[test]
fn a_column_takes_each_type_after_another_if_it_may_be_widened() {
    with_servers(async {
        let site = Site::new(&format!("{ITEMS} ALTER TABLE items ADD value text")).await?;
        let _producer = site.follow(&["SOURCE_WIDEN=true"]).await?;
        for (name, value, printed) in [
            ("date", "2026-01-02", r#""2026-01-02""#),
            ("timestamp", "2026-01-02 03:04:05", r#""2026-01-02T03:04:05""#),
            ("timestamptz", "2026-01-02 03:04:05+00", r#""2026-01-02T03:04:05Z""#),
            ("numeric(15,2)", "1.25", "1.25"),
            ("numeric(15,5)", "1.23456", "1.23456"),
            ("float8", "1.234567", "1.234567"),
            ("numeric", "1.5", r#""1.5""#),
            ("jsonb", "[1]", "[1]"),
            ("int[]", "{2}", "[2]"),
        ] {
            site.sql(&format!("ALTER TABLE items ALTER value TYPE {name} USING '{value}'"))?;
            site.published().await?;
            assert_eq!(site.records("Items")?[0]["value"], serde_json::from_str::<Value>(printed)?, "{name}");
        }
        Ok(())
    });
}

#[test]
fn check_predicts_each_refusal_in_the_words_of_the_producer() {
    with_servers(async {
        let mut site =
            Site::new(&format!("{ITEMS} CREATE TABLE notes (id int PRIMARY KEY, day date)")).await?;
        site.follow(&[]).await?.process.terminate().await?;
        for (migration, reason, setting) in [
            ("ALTER TABLE notes DROP day", "public.notes lacks the column day", "SOURCE_ALLOW_MISSING=true"),
            (
                "ALTER TABLE items ALTER stock TYPE bigint",
                "Items.stock changes from Int32 to Int64",
                "SOURCE_WIDEN=true",
            ),
            ("DROP TABLE notes", "the source lacks Notes", "SOURCE_ALLOW_MISSING=true"),
        ] {
            site.sql(migration)?;
            assert_has(&failure(site.produce(&[])?.arg("--check"))?, reason);
            success(site.produce(&[setting])?.arg("--check"))?;
            let mut refusing = site.start(&[])?;
            refusing.logs(reason).await?;
            refusing.process.terminate().await?;
            site.follow(&[setting]).await?.process.terminate().await?;
            success(site.produce(&[])?.arg("--check"))?;
        }
        let neighbour = Site::new(ITEMS).await?;
        site.url = neighbour.url.clone();
        assert_has(&failure(site.produce(&[])?.arg("--check"))?, "set source.replace_version");
        let replace = format!("SOURCE_REPLACE_VERSION={}", site.consumer().await?.newest());
        success(site.produce(&[&replace])?.arg("--check")).map(drop)
    });
}

#[test]
fn check_fails_exactly_if_the_publication_makes_updates_fail() {
    with_servers(async {
        let site = Site::new(&format!(
            "{ITEMS} ALTER TABLE items ADD note text; CREATE TABLE sales (id int PRIMARY KEY, amount int) PARTITION BY RANGE (id);
             CREATE TABLE early PARTITION OF sales DEFAULT; INSERT INTO sales VALUES (1, 1);
             CREATE PUBLICATION shop FOR TABLE items WITH (publish_via_partition_root)"
        ))
        .await?;
        for change in [
            "ALTER PUBLICATION shop SET TABLE items WHERE (id > 0)",
            "ALTER PUBLICATION shop SET TABLE items WHERE (id > 0 AND stock > 0)",
            "ALTER TABLE items REPLICA IDENTITY FULL",
            "ALTER PUBLICATION shop SET TABLE items (id, stock)",
            "ALTER TABLE items REPLICA IDENTITY DEFAULT",
            "ALTER PUBLICATION shop SET TABLE items (stock)",
            "ALTER PUBLICATION shop SET TABLE sales WHERE (amount > 0); ALTER TABLE sales REPLICA IDENTITY FULL",
            "ALTER TABLE early REPLICA IDENTITY FULL",
            "ALTER TABLE sales ADD twice int GENERATED ALWAYS AS (2 * amount) STORED",
        ] {
            site.sql(change)?;
            let updates = site.sql("UPDATE items SET stock = 1; UPDATE sales SET amount = 1");
            let checked = hollowcast_processes::run_to_end(site.produce(&[])?.arg("--check"), b"")?;
            assert_eq!(checked.status.success(), updates.is_ok(), "{change}: {checked:?}");
        }
        Ok(())
    });
}

#[test]
fn check_offers_a_unique_index_as_the_key_and_names_generated_columns() {
    with_servers(async {
        let site = Site::new(
            "CREATE TABLE codes (alias text UNIQUE, code int NOT NULL, twice int GENERATED ALWAYS AS (2 * code) STORED);
             CREATE UNIQUE INDEX partial ON codes (code) WHERE code > 0; CREATE UNIQUE INDEX whole ON codes (code) INCLUDE (alias);
             INSERT INTO codes VALUES ('a', 1)",
        )
        .await?;
        let remedy = r#"ALTER TABLE "public"."codes" REPLICA IDENTITY USING INDEX "whole";"#;
        assert_has(&failure(site.produce(&[])?.arg("--check"))?, remedy);
        site.sql(remedy)?;
        let note =
            "generated columns of public.codes are left out, because PostgreSQL does not stream them: twice";
        assert_has(&success(site.produce(&[])?.arg("--check"))?, note);
        site.follow(&[]).await?.logs(note).await?;
        site.records("Codes")
            .map(|records| assert_eq!(records, [serde_json::json!({"alias": "a", "code": 1})]))
    });
}
