//! A server whose `synchronous_standby_names` matches the producer.

use anyhow::Result;
use hollowcast_postgres_trials::{Server, Site, until};
use hollowcast_processes::{Process, Ready, Signal, with_servers};

use crate::{ITEMS, assert_has};

const MATCHES: &str = "matches the producer";
const STREAMS: &str = "SELECT count(*) FROM pg_stat_replication WHERE application_name = 'hollowcast'";

fn wait_for(server: &Server, names: &str) -> Result<()> {
    server.sql(&format!("ALTER SYSTEM SET synchronous_standby_names = '{names}'"))?;
    server.sql("SELECT pg_reload_conf()").map(drop)
}

#[test]
fn the_producer_stays_away_until_the_sql_that_it_prints_has_run() {
    with_servers(async {
        let server = Server::start(&["synchronous_commit=local"]).await?;
        let site = Site::on(&server, ITEMS)?;
        let producer = site.follow(&[]).await?;
        server.put("pg_hba.conf", b"host all,replication all 127.0.0.1/32 trust\n")?;
        server.sql("SELECT pg_reload_conf()")?;
        let mut receive = server.client("pg_receivewal")?;
        receive.args(["--synchronous", "--verbose", "--directory=.", "--dbname=application_name=east"]);
        let _standby =
            Process::start("standby", tempfile::tempdir()?, receive, Ready::Prints("starting log streaming"))
                .await?;
        for (names, mended) in [
            ("*", r#""east""#),
            (r#"ANY 1 (west, "*")"#, r#"ANY 1 (west, "east")"#),
            ("FIRST 1 (east, HollowCast)", "FIRST 1 (east)"),
            (r#"2("a,(b", "hollowcast", east)"#, r#"2("a,(b", east)"#),
            ("hollowcast", ""),
        ] {
            wait_for(&server, names)?;
            let reasons = producer.is_unready(&format!("'{names}' {MATCHES}")).await?;
            assert_has(&reasons, &format!("`ALTER SYSTEM SET synchronous_standby_names = '{mended}';`"));
            until("it has disconnected", async || Ok(server.sql(STREAMS)? == "0")).await?;
            site.sql("UPDATE items SET stock = stock + 1")?;
            reasons.split('`').skip(1).step_by(2).try_for_each(|sql| server.sql(sql).map(drop))?;
            site.agrees("Items", "items").await?;
            producer.is_ready().await?;
        }
        wait_for(&server, r#"hollowcast2, "a*", "b,hollowcast""#)?;
        site.agrees("Items", "items").await?;
        site.agrees("Items", "items").await?;
        assert_eq!(producer.copies()?, 1);
        Ok(())
    });
}

#[test]
fn the_producer_never_confirms_a_commit_in_place_of_a_standby() {
    with_servers(async {
        let server = Server::start(&[]).await?;
        let site = Site::on(&server, ITEMS)?;
        // The change is published, and would be acknowledged, only after the setting has changed.
        let producer = site.follow(&[]).await?;
        producer.process.signal(Signal::STOP)?;
        wait_for(&server, "*")?;
        let waits = "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'SyncRep'";
        let mut commits = Vec::new();
        // The server takes a moment to apply the setting.
        until("a commit waits", async || {
            if commits.last().is_none_or(std::thread::JoinHandle::is_finished) {
                let mut session = site.session()?;
                commits.push(std::thread::spawn(move || session.run("UPDATE items SET stock = stock + 1")));
            }
            Ok(server.sql(waits)? == "1")
        })
        .await?;
        producer.process.signal(Signal::CONT)?;
        assert_has(&producer.is_unready(MATCHES).await?, "= 'STANDBY_NAME';");
        until("it has disconnected", async || Ok(server.sql(STREAMS)? == "0")).await?;
        assert_eq!(server.sql(waits)?, "1");
        wait_for(&server, "")?;
        until("the commit has ended", async || Ok(server.sql(waits)? == "0")).await?;
        site.agrees("Items", "items").await
    });
}
