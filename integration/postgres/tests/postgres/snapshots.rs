//! Copies beside other transactions. A slot waits for those of all databases, so these tests have servers of their own.

use anyhow::Result;
use hollowcast::Version;
use hollowcast::internal::wire::DynamicValue;
use hollowcast_postgres_trials::{Server, Session, Site, until};
use hollowcast_processes::with_servers;

use crate::ITEMS;

/// Begins a transaction that writes, and returns it with the id of its process.
pub(crate) fn writing(site: &Site, sql: &str) -> Result<(Session, String)> {
    let mut session = site.session()?;
    let process =
        session.run(&format!("BEGIN; {sql}; SELECT pg_current_xact_id(); SELECT pg_backend_pid()"))?;
    Ok((session, process))
}

pub(crate) async fn blocks(site: &Site, process: &str) -> Result<()> {
    let sql = format!("SELECT count(*) FROM pg_stat_activity WHERE {process} = ANY (pg_blocking_pids(pid))");
    until("the copy waits", async || Ok(site.sql(&sql)? != "0")).await
}

/// A new slot waits for the running transactions twice. One that begins during the second wait is not in its snapshot.
#[test]
fn a_copy_reports_what_it_waits_for_and_starts_over_if_a_table_is_rewritten() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        site.sql(&format!(
            "ALTER ROLE {0} SET statement_timeout = 1000; ALTER ROLE {0} SET lock_timeout = 100",
            site.name
        ))?;
        let (mut first, process) = writing(&site, "")?;
        let producer = site.start(&[])?;
        producer
            .logs(&format!("waits for the end of a transaction: process {process} of role postgres"))
            .await?;
        let (mut second, process) = writing(&site, "")?;
        first.run("COMMIT")?;
        blocks(&site, &process).await?;
        let (mut rewrite, process) =
            writing(&site, "ALTER TABLE items ALTER stock TYPE int USING stock + 1")?;
        second.run("COMMIT")?;
        blocks(&site, &process).await?;
        rewrite.run("COMMIT")?;
        site.agrees("Items", "items").await?;
        let consumer = site.consumer().await?;
        consumer.pin(Version(1)).await?;
        assert_eq!(consumer.state().len(), 3);
        producer.logs("altered while the copy began").await
    });
}

#[test]
fn no_version_splits_a_transaction_although_copies_and_the_stream_alternate() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let site = Site::on(&server, &format!("{ITEMS} CREATE TABLE sold (id serial PRIMARY KEY)"))?;
        let (producer, mut session) = (site.follow(&["POSTGRES_COPY_EVERY=1s"]).await?, site.session()?);
        until("there were three copies", async || {
            for _ in 0..10 {
                session.run(
                    "UPDATE items SET stock = stock - 1 WHERE id = 1; INSERT INTO sold DEFAULT VALUES",
                )?;
            }
            Ok(producer.copies()? >= 3)
        })
        .await?;
        site.agrees("Sold", "sold").await?;
        let consumer = site.consumer().await?;
        for version in (1..=consumer.newest().0).map(Version) {
            consumer.pin(version).await?;
            let state = consumer.state();
            let stock = state.records("Items")?.get(1)?.unwrap().get("stock.value")?;
            let sold = state.records("Sold")?.len() as i64;
            assert!(
                matches!(stock, Some(DynamicValue::Int(stock)) if stock + sold == 10),
                "version {version}"
            );
        }
        Ok(())
    });
}
