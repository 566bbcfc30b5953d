//! The feed, and the consumers that wait for it.

use std::time::Duration;

use anyhow::Result;
use hollowcast_kv_client::{Client, ErrorKind, FedNamespace, WaitFor};
use hollowcast_kv_trials::{Cluster, Layout};
use tokio::time::sleep;

use super::{Folder, QUICKLY, assert_has, shows};

/// Sets new keys, and overwrites or deletes some of them later. A lost change is therefore not hidden by another one.
async fn keep_writing(client: &Client) -> Result<()> {
    for number in 0..u32::MAX {
        client.set("default", number.to_string(), "new").await?;
        let earlier = (number / 2).to_string();
        match number % 6 {
            0 => client.delete("default", earlier).await?,
            2 => client.set("default", earlier, "changed").await?,
            _ => continue,
        };
    }
    Ok(())
}

#[tokio::test]
async fn a_feed_that_was_killed_ten_times_equals_a_scan() -> Result<()> {
    let cluster = Cluster::start(1, 2).await?;
    let (folder, client) = (Folder::beside(&cluster)?, &cluster.client);
    let mut feed = cluster.feed(&folder.url, &["--interval", "10ms"]).await?;
    let consumer = folder.consumer().await?;
    let kills = async {
        for round in 0..10 {
            consumer.wait_for(client.set("default", "round", round.to_string()).await?).await?;
            sleep(Duration::from_millis(round * 3)).await;
            feed.process.restart().await?;
        }
        anyhow::Ok(())
    };
    tokio::select! {
        failed = keep_writing(client) => failed?,
        done = kills => done?,
    }
    folder.equals_scan(&cluster).await?;
    assert_eq!(feed.process.log()?.matches("scanning all keys").count(), 1, "only the first start scans");
    folder.run("verify", &[]).await.map(drop)
}

#[tokio::test]
async fn a_feed_packs_a_new_dataset_unless_it_opts_out() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let folder = Folder::beside(&cluster)?;
    let plain = folder.file("feed.toml", "packed_snapshots = false")?;
    let turns: [(&[&str], bool); 4] = [
        (&[], true),
        (&["--config", &plain], false),
        (&[], false),
        (&["--config", &plain, "--packed"], true),
    ];
    for (turn, (options, is_packed)) in turns.into_iter().enumerate() {
        let mut feed = cluster.feed(&folder.url, &[QUICKLY, options].concat()).await?;
        let token = cluster.client.set("default", "turn", turn.to_string()).await?;
        folder.consumer().await?.wait_for(token).await?;
        feed.process.terminate().await?;
        let versions: serde_json::Value = serde_json::from_str(&folder.run("versions", &["--json"]).await?)?;
        assert_eq!(versions[0]["packed_snapshots"], is_packed, "turn {turn}");
    }
    Ok(())
}

#[tokio::test]
async fn a_feed_can_log_json() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let folder = Folder::beside(&cluster)?;
    let mut feed = cluster.feed(&folder.url, &[QUICKLY, &["--json"]].concat()).await?;
    folder.consumer().await?;
    feed.process.terminate().await?;
    let log = feed.process.log()?;
    for line in log.lines() {
        assert!(serde_json::from_str::<serde_json::Value>(line).is_ok(), "{line}");
    }
    assert_has(log, "scanning all keys");
    Ok(())
}

#[tokio::test]
async fn each_write_makes_a_version_and_an_idle_cluster_none_semantics_2() -> Result<()> {
    let cluster = Cluster::start(1, 2).await?;
    let (folder, client) = (Folder::beside(&cluster)?, &cluster.client);
    cluster.run(&["namespace", "create", "flags"]).await?;
    let arguments = [QUICKLY, &["-n", "flags"]].concat();
    let mut feed = cluster.feed(&folder.url, &arguments).await?;
    let consumer = folder.consumer().await?;
    let standby = cluster.feed(&folder.url, &arguments).await?;
    // Only the first of these writes changes a record.
    for (namespace, version) in [("flags", 2), ("flags", 3), ("default", 4)] {
        let state = consumer.wait_for(client.set(namespace, "checkout", "on").await?).await?;
        assert_eq!((state.version().0, state.len()), (version, 1));
    }
    let flags = FedNamespace::new("flags");
    assert_eq!(flags.text(&consumer.read(), "checkout"), Some("on"));
    assert_eq!(flags.bytes(&consumer.read(), b"checkout"), Some(&b"on"[..]));
    assert_eq!(folder.run("get", &["checkout"]).await?.trim(), r#"{"key":"checkout","value":"on"}"#);

    shows(&standby, "/metrics", "producer_active{dataset=\"shop\"} 0").await?;
    feed.process.terminate().await?;
    shows(&standby, "/metrics", "producer_active{dataset=\"shop\"} 1").await?;
    sleep(Duration::from_millis(1500)).await;
    let state = consumer.wait_for(client.delete("flags", "checkout").await?).await?;
    assert_eq!((state.version().0, flags.text(&state, "checkout")), (5, None));

    drop(standby);
    assert_has(cluster.run(&["namespace", "list"]).await?, &folder.url);
    cluster.run(&["feed", &folder.url, "--forget"]).await?;
    assert!(client.current_topology().await?.feeds.is_empty());
    Ok(())
}

#[tokio::test]
async fn a_fed_dataset_is_pinned_instead_of_changed_and_waiting_fails_then_semantics_16() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let (folder, client) = (Folder::beside(&cluster)?, &cluster.client);
    let _feed = cluster.feed(&folder.url, QUICKLY).await?;
    let consumer = folder.consumer().await?;
    let early = client.set("default", "checkout", "on").await?;
    consumer.wait_for(early).await?;
    let file = folder.file("flags.csv", "key,value\na,b\n")?;
    for (verb, arguments, advice) in [
        ("rollback", &["1", "--take-over"][..], "send consumers back with `hollowcast pin "),
        ("delete", &["checkout"], "hollowcast-kv set"),
        ("publish", &[&file], "hollowcast-kv set"),
    ] {
        assert_has(folder.run(verb, arguments).await.unwrap_err(), advice);
    }
    consumer.refresh().await?;
    assert!(consumer.hold().is_none());

    folder.run("pin", &["2", "--message", "wrong prices"]).await?;
    let late = client.set("default", "checkout", "off").await?;
    let error = consumer.wait_for(late).await.map(drop).unwrap_err();
    assert_eq!(error.kind(), ErrorKind::Conflict);
    assert_has(error, "wrong prices");
    consumer.wait_for(early).await?;
    folder.run("unpin", &["latest"]).await?;
    assert!(consumer.wait_for_position(&late.to_string()).await?.version().0 > 2);
    consumer.wait_for(late).await?;
    consumer.pin(hollowcast::Version(2)).await?;
    assert_has(consumer.wait_for(late).await.map(drop).unwrap_err(), "Consumer::unpin");
    Ok(())
}

#[tokio::test]
async fn a_write_is_awaited_through_its_rollout() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let (folder, client) = (Folder::beside(&cluster)?, &cluster.client);
    let _feed = cluster.feed(&folder.url, QUICKLY).await?;
    let consumer = folder.consumer().await?;
    folder.run("rollout policy", &["--plan", "canary:200ms,100%", "--checks", "none"]).await?;

    let bad = client.set("default", "checkout", "of").await?;
    folder.equals_scan(&cluster).await?;
    for verb in ["rollout halt", "rollout back"] {
        folder.run(verb, &["--message", verb]).await?;
        let error = consumer.wait_for(bad).await.map(drop).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::Conflict);
        assert_has(error, verb);
    }

    let good = client.set("default", "checkout", "off").await?;
    folder.equals_scan(&cluster).await?;
    folder.run("rollout start", &[]).await?;
    let (state, controller) =
        tokio::join!(consumer.wait_for(good), folder.run("rollout run", &["--until-done"]));
    assert_has(controller?, "is released to 100%");
    assert_eq!(FedNamespace::new("default").text(&*state?, "checkout"), Some("off"));
    Ok(())
}

#[tokio::test]
async fn a_feed_outlasts_outages_and_lost_history() -> Result<()> {
    let mut cluster = Layout::new(1, 1).configure("history_bytes = 100000").start().await?;
    let (folder, client) = (Folder::beside(&cluster)?, cluster.client.clone());
    client.set("default", "deleted", "later").await?;
    let feed = cluster.feed(&folder.url, &[QUICKLY, &["--timeout", "1s"]].concat()).await?;
    folder.equals_scan(&cluster).await?;
    cluster.kill(&[1])?;
    shows(&feed, "/readyz", "is not available").await?;
    cluster.restart(&[1]).await?;
    shows(&feed, "/readyz", "ready").await?;

    // A file in the place of its folder makes all requests to the store fail.
    let [store, away] = ["store", "away"].map(|name| folder.path.path().join(name));
    std::fs::rename(&store, &away)?;
    folder.file("store", "")?;
    client.delete("default", "deleted").await?;
    shows(&feed, "/metrics", "cycle_failing{dataset=\"shop\",reason=\"failed\"} 1").await?;
    shows(&feed, "/metrics", "feed_lag_writes{dataset=\"shop\"} 1\n").await?;
    for number in 0..10 {
        client.set("default", number.to_string(), "x".repeat(50_000)).await?;
    }
    std::fs::remove_file(&store)?;
    std::fs::rename(&away, &store)?;
    folder.equals_scan(&cluster).await?;
    shows(&feed, "/metrics", "feed_scans_total{dataset=\"shop\"} 2\n").await?;
    shows(&feed, "/metrics", "feed_lag_seconds{dataset=\"shop\"} 0\n").await
}

#[tokio::test]
async fn a_feed_removes_foreign_records_only_when_it_is_told_to() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let folder = Folder::beside(&cluster)?;
    folder.run("publish", &[&folder.file("a.csv", "id,name\n1,a\n")?, "--type=Item", "--key=id"]).await?;
    shows(&cluster.feed(&folder.url, &[]).await?, "/readyz", "--replace-version 1").await?;
    assert_has(
        cluster.refusal(&["restore", &folder.url, "--state-dir", &format!("{}-state", folder.url)]).await?,
        "is not from a feed",
    );
    let feed = cluster.feed(&folder.url, &["--replace-version=1"]).await?;
    folder.equals_scan(&cluster).await?;
    assert!(!folder.run("schema", &[]).await?.contains("Item"));
    drop(feed);

    cluster.run(&["namespace", "create", "flags"]).await?;
    let feed = cluster.feed(&folder.url, &["--replace-version=1", "-n", "flags"]).await?;
    shows(&feed, "/readyz", "add `-n default`").await?;
    // The refused feed does not keep the dataset from a proper one.
    let _proper = cluster.feed(&folder.url, &[]).await?;
    cluster.client.set("default", "key", "value").await?;
    folder.equals_scan(&cluster).await
}
