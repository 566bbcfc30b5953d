//! `--check`, `--forget`, connections, and the page that explains them.

use hollowcast_postgres_trials::{PASSWORD, Server, Session, Site, until};
use hollowcast_processes::{free_address, with_servers};

use crate::{ITEMS, assert_has, failure, success};

#[test]
fn the_sql_that_check_prints_is_all_that_is_missing() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let site = Site::on(
            &server,
            "CREATE SCHEMA sales; CREATE TABLE sales.orders (id int PRIMARY KEY); INSERT INTO sales.orders VALUES (1);
             ALTER TABLE sales.orders ENABLE ROW LEVEL SECURITY, REPLICA IDENTITY NOTHING;
             CREATE PUBLICATION shop FOR TABLE sales.orders WITH (publish = 'insert')",
        )?;
        site.sql(&format!("ALTER ROLE {0} NOREPLICATION; REVOKE pg_read_all_data FROM {0}", site.name))?;
        site.sql("ALTER SYSTEM SET wal_level = replica")?;
        site.sql("ALTER SYSTEM SET synchronous_commit = local")?;
        site.sql("ALTER SYSTEM SET synchronous_standby_names = '*'")?;
        server.stop().await?;
        server.restart().await?;
        let printed = failure(site.produce(&[])?.arg("--check"))?;
        let statements: Vec<_> = printed.lines().filter(|line| line.ends_with(';')).collect();
        assert_eq!(statements.len(), 9, "{printed}");
        assert_has(&printed, "commits may wait for the producer");
        statements.iter().try_for_each(|statement| site.sql(statement).map(drop))?;
        server.stop().await?;
        server.restart().await?;
        assert_has(
            &success(site.produce(&[])?.arg("--check"))?,
            "sales.orders becomes the type SalesOrders, with the key id",
        );
        assert!(site.slot("slot_name")?.is_empty() && !std::path::Path::new(&site.dataset).exists());
        let _producer = site.follow(&[]).await?;
        site.agrees("SalesOrders", "sales.orders").await
    });
}

#[test]
fn check_lists_orphaned_slots_and_forget_drops_them() {
    with_servers(async {
        let mut site = Site::new(ITEMS).await?;
        let mut producer = site.follow(&[]).await?;
        let slot = site.slot("slot_name")?;
        assert_has(&failure(site.produce(&[])?.arg("--forget"))?, "is in use");
        producer.process.terminate().await?;
        until("the slot is free", async || Ok(site.slot("active")? == "f")).await?;
        assert_has(&success(site.produce(&[])?.arg("--check"))?, &format!("{slot} of this dataset"));
        assert_has(&success(site.produce(&[])?.arg("--forget"))?, &format!("dropped the slot {slot}"));
        assert_eq!(site.slot("count(*)")?, "0");

        site.follow(&[]).await?.process.terminate().await?;
        until("the slot is free", async || Ok(site.slot("active")? == "f")).await?;
        site.dataset.push_str("-anew");
        assert_has(&success(site.produce(&[])?.arg("--check"))?, &format!("--forget {slot}"));
        success(site.produce(&[])?.args(["--forget", &slot]))?;
        site.sql("SELECT pg_create_logical_replication_slot('foreign', 'pgoutput')")?;
        assert_has(
            &failure(site.produce(&[])?.args(["--forget", "foreign"]))?,
            "no dataset has a slot foreign",
        );
        assert_eq!(site.slot("string_agg(slot_name, ' ')")?, "foreign");
        Ok(())
    });
}

#[test]
fn another_database_or_cluster_is_refused_until_the_version_may_be_replaced() {
    with_servers(async {
        let (mut site, neighbour) = (Site::new(ITEMS).await?, Site::new(ITEMS).await?);
        site.follow(&[]).await?.process.terminate().await?;
        let version = site.consumer().await?.newest();
        let advice = format!("set source.replace_version = {version}");
        site.url = neighbour.url.clone();
        site.start(&[])?.logs(&advice).await?;

        let server = Server::start(&[]).await?;
        let mut other = Site::on(
            &server,
            "CREATE TABLE items (id text PRIMARY KEY); INSERT INTO items VALUES ('other')",
        )?;
        server.sql(&format!("CREATE DATABASE {} TEMPLATE {}", site.name, other.name))?;
        (other.url, other.dataset) =
            (format!("{}/{}", other.url.rsplit_once('/').unwrap().0, site.name), site.dataset.clone());
        other.name = site.name.clone();
        other.start(&[])?.logs(&advice).await?;
        let _producer = other.follow(&[&format!("SOURCE_REPLACE_VERSION={version}")]).await?;
        other.agrees("Items", "items").await
    });
}

#[test]
fn tls_is_verified_and_passwords_are_never_shown() {
    with_servers(async {
        let mut server = Server::start(&[]).await?;
        let mut site = Site::on(&server, ITEMS)?;
        let certify = || rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]);
        let (own, other) = (certify()?, certify()?);
        let trusted = server.put("server.crt", own.cert.pem().as_bytes())?;
        let untrusted = server.put("other.crt", other.cert.pem().as_bytes())?;
        server.put("server.key", own.signing_key.serialize_pem().as_bytes())?;
        server.put(
            "pg_hba.conf",
            b"host all postgres 127.0.0.1/32 trust\nhostssl all all 127.0.0.1/32 scram-sha-256\n",
        )?;
        server.sql("ALTER SYSTEM SET ssl = on")?;
        server.stop().await?;
        server.restart().await?;
        let plain = site.url.clone();
        let url =
            |password: &str, query: &str| format!("{}?{query}", plain.replace('@', &format!(":{password}@")));
        let verified = |root: &std::path::Path| format!("sslmode=verify-full&sslrootcert={}", root.display());
        for (wrong, reason) in [
            (url(PASSWORD, &verified(&untrusted)), "invalid peer certificate"),
            (
                url(PASSWORD, &verified(&untrusted).replace("verify-full", "require")),
                "invalid peer certificate",
            ),
            (url(PASSWORD, "sslmode=disable"), "no pg_hba.conf entry"),
            (url("sesame-wrong", &verified(&trusted)), "password authentication failed"),
            (url("sesame/cut", ""), "percent-encode"),
            (url(PASSWORD, "sslcert=client.crt"), "cannot read the sslcert client.crt"),
        ] {
            site.url = wrong;
            let printed = failure(site.produce(&[])?.args(["--check", "--log", "trace"]))?;
            assert_has(&printed, reason);
            assert!(!printed.contains("sesame"), "{printed}");
        }
        site.url = url(PASSWORD, &verified(&trusted));
        assert!(!success(site.produce(&[])?.env_remove("PGPASSWORD").arg("--check"))?.contains("sesame"));
        let producer = site.follow(&["LOG_LEVEL=debug"]).await?;
        site.sql("DELETE FROM items WHERE id = 1")?;
        site.agrees("Items", "items").await?;
        assert!(!producer.process.log()?.contains("sesame"));
        Ok(())
    });
}

#[test]
fn the_page_leads_from_a_table_to_a_consumer() {
    let page = include_str!("../../../../docs/postgres.md");
    let block =
        |language: &str| page.split(&format!("```{language}\n")).nth(1).unwrap().split("```").next().unwrap();
    with_servers(async {
        let server = Server::start(&[]).await?;
        server.sql("CREATE DATABASE shop")?;
        let mut session = Session::open(&format!("postgres://postgres@127.0.0.1:{}/shop", server.port()))?;
        block("sql").lines().try_for_each(|line| session.run(line).map(drop))?;
        let mut site = Site::on(&server, ITEMS)?;
        let folder = tempfile::tempdir()?;
        std::fs::write(
            folder.path().join("shop.toml"),
            block("toml").replace("localhost:5432", &format!("127.0.0.1:{}", server.port())),
        )?;
        let mut produce = site.hollowcast(&["produce", "--config", "shop.toml"])?;
        produce.env("PGPASSWORD", "change-me").env("HOLLOWCAST_HTTP_LISTEN", free_address().to_string());
        let ready = hollowcast_processes::Ready::Prints("following the changes");
        site.dataset = folder.path().join("data/shop").display().to_string();
        let _producer = hollowcast_processes::Process::start("hollowcast", folder, produce, ready).await?;
        session.run(
            page.lines().find_map(|line| line.strip_prefix("psql shop -c \"")?.strip_suffix('"')).unwrap(),
        )?;
        let mut get = site.hollowcast(&["get", &site.dataset, "Assam", "--at-least", &session.mark()?])?;
        assert_has(page, success(&mut get)?.trim());
        Ok(())
    });
}
