//! Renamed columns keep their fields with `source.fill`.

use hollowcast_postgres_trials::Site;
use hollowcast_processes::with_servers;

use crate::{ITEMS, assert_has, failure};

#[test]
fn the_refusal_advises_the_fill_that_keeps_the_field() {
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        let mut producer = site.follow(&[]).await?;
        site.sql("ALTER TABLE items RENAME stock TO amount; UPDATE items SET amount = 7 WHERE id = 1")?;
        producer.logs(r#"if it was renamed, add "Items=stock=amount" to source.fill; otherwise"#).await?;
        producer.process.terminate().await?;
        for (wrong, reason) in [("stock", "such as price=net"), ("Item=stock=amount", "no such type")] {
            assert_has(&failure(site.produce(&[&format!("SOURCE_FILL={wrong}")])?.arg("--check"))?, reason);
        }
        let mut producer = site.follow(&["SOURCE_FILL=Items=stock=amount"]).await?;
        site.agrees("Items", "(SELECT id, amount AS stock FROM items) kept").await?;
        producer.process.terminate().await?;

        // Once the dataset has the second field, it needs no entry.
        for setting in ["SOURCE_FILL=stock=amount,amount=amount", "SOURCE_FILL=stock=amount"] {
            let mut producer = site.follow(&[setting]).await?;
            site.sql("UPDATE items SET amount = amount + 1 WHERE id = 2")?;
            site.agrees("Items", "(SELECT *, amount AS stock FROM items) kept").await?;
            producer.process.terminate().await?;
        }
        Ok(())
    });
}

#[test]
fn a_fill_can_be_set_before_the_migration() {
    with_servers(async {
        let site = Site::new(&format!(
            "{ITEMS} ALTER TABLE items ADD note text, ALTER note SET STORAGE EXTERNAL;
             UPDATE items SET note = repeat('a', 9000);
             CREATE TABLE shops (name text PRIMARY KEY, remark text); INSERT INTO shops VALUES ('Bonn', 'new')"
        ))
        .await?;
        site.follow(&[]).await?.process.terminate().await?;
        let _producer = site.follow(&["SOURCE_FILL=id=number,note=remark"]).await?;
        for (migration, columns) in [
            (
                "ALTER TABLE items ADD remark text, ALTER remark SET STORAGE EXTERNAL; UPDATE items SET remark = repeat('b', 9000)",
                "id, note",
            ),
            ("ALTER TABLE items DROP note", "id, remark AS note"),
            ("ALTER TABLE items RENAME id TO number", "number AS id, remark AS note"),
        ] {
            site.sql(migration)?;
            site.published().await?;
            // The stream leaves out the large values of these rows.
            site.sql("UPDATE items SET stock = stock + 1; DELETE FROM items WHERE stock = 13")?;
            site.agrees("Items", &format!("(SELECT stock, {columns} FROM items) kept")).await?;
        }
        site.agrees("Shops", "shops").await
    });
}

#[test]
fn a_fill_neither_guesses_its_table_nor_drops_a_column_in_silence() {
    with_servers(async {
        let site = Site::new(&format!("{ITEMS} CREATE TABLE taxes (id int PRIMARY KEY, amount int)")).await?;
        let refusal = failure(site.produce(&["SOURCE_FILL=stock=amount"])?.arg("--check"))?;
        assert_has(&refusal, r#""Items=stock=amount""#);
        assert_has(&refusal, r#""Taxes=stock=amount""#);

        site.sql("ALTER TABLE items RENAME stock TO amount")?;
        let producer = site.follow(&["SOURCE_FILL=Items=stock=amount"]).await?;
        site.sql("ALTER TABLE items ADD stock int")?;
        producer.logs("is not published, because its field in source.fill").await?;
        Ok(())
    });
}

/// A column that took the old name of a renamed column filled its field again, so consumers got unrelated values.
#[test]
fn a_fill_never_switches_back_to_a_reused_name() {
    const KEPT: &str = "(SELECT id, amount AS stock FROM items) kept";
    with_servers(async {
        let site = Site::new(ITEMS).await?;
        let mut producer = site.follow(&["SOURCE_FILL=stock=amount"]).await?;
        // The producer never sees the table without a column `stock`.
        site.sql("BEGIN; ALTER TABLE items RENAME stock TO amount; ALTER TABLE items ADD stock int DEFAULT -1; COMMIT")?;
        site.sql("UPDATE items SET amount = 7 WHERE id = 1")?;
        site.agrees("Items", KEPT).await?;
        producer.process.terminate().await?;

        let producer = site.follow(&["SOURCE_FILL=stock=amount"]).await?;
        site.sql("UPDATE items SET amount = 8 WHERE id = 2")?;
        site.agrees("Items", KEPT).await?;
        site.sql("ALTER TABLE items DROP amount")?;
        producer.logs("lacks the column amount, which fills the field stock, and has another column").await?;
        Ok(())
    });
}
