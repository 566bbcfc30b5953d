//! Limits, read levels, unknown outcomes, and the proxy.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use futures::{StreamExt, TryStreamExt, stream};
use hollowcast_kv_client::internal::within;
use hollowcast_kv_client::proto::kv_client::KvClient;
use hollowcast_kv_client::proto::shard_client::ShardClient;
use hollowcast_kv_client::proto::{DeleteRequest, Expectation, GetRequest, SetRequest};
use hollowcast_kv_client::{
    Batch, Channels, Client, Error, ErrorKind, Level, Operation, Options, Selection, Token,
};
use hollowcast_kv_trials::{Cluster, Layout, Signal, eventually, numbered_key, text};
use rustix::process::{WaitOptions, waitpid};

use super::{DEFAULT, assert_refused, set, value};

/// The requests bypass the client, which checks the same limits.
#[tokio::test]
async fn a_node_accepts_requests_at_the_limits_and_refuses_those_beyond() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let (key, large) = ("k".repeat(4096), "v".repeat(1 << 20));
    let token = set(&cluster, &key, &large).await?;
    let many =
        |count, value| (0..count).map(|key| Operation::set(DEFAULT, numbered_key(key), value)).collect();
    let refused = [
        (vec![Operation::set(DEFAULT, format!("{key}k"), "")], "has 4097 bytes; use a key of 1 to 4096"),
        (vec![Operation::set(DEFAULT, "", "")], "has 0 bytes"),
        (vec![Operation::set(DEFAULT, "k", format!("{large}v"))], "the limit is 1048576; split it"),
        (vec![Operation::set("missing", "k", "")], "namespace create"),
        (vec![Operation::set(DEFAULT, "k", ""); 2], "twice"),
        (many(0, ""), "has 0 operations"),
        (many(10_001, ""), "has 10001 operations"),
        (many(4, &large), "at most 4194304 bytes"),
    ];
    for (operations, advice) in refused {
        let written =
            ShardClient::new(cluster.channel(1)?).write(Batch { operations, keep_existing: false }).await;
        assert_refused(written, ErrorKind::Invalid, &[advice]);
    }
    let foreign = Level::AtLeast(Token { cluster: !token.cluster, ..token });
    assert_refused(cluster.get_at(1, &key, foreign).await, ErrorKind::OtherCluster, &["read again"]);
    let half = [Operation::set(DEFAULT, "a", ""), Operation::set(DEFAULT, &key, "").if_absent()];
    assert_refused(cluster.client.write(half).await, ErrorKind::Conflict, &["nothing was written"]);
    assert!(cluster.contents(DEFAULT).await? == [(key, large)].into());
    Ok(())
}

#[tokio::test]
async fn a_leader_that_is_cut_off_answers_only_the_reads_that_may_be_old() -> Result<()> {
    let options = Options { timeout: Duration::from_secs(2), ..Options::default() };
    let cluster = Layout::new(3, 1).relayed().client_options(options).start().await?;
    let old = Level::AtLeast(set(&cluster, "key", "old").await?);
    let leader = cluster.leader(1).await?;
    eventually(async || Ok(cluster.get_at(leader, "key", old).await?)).await?;
    cluster.isolate(&[leader]);
    assert!(cluster.get_at(leader, "key", Level::Linearizable).await.is_err(), "it has asked no majority");
    let new = Level::AtLeast(set(&cluster, "key", "new").await?);

    for level in [Level::Eventual, old] {
        assert_eq!(value(cluster.get_at(leader, "key", level).await?), "old");
    }
    for level in [new, Level::Linearizable] {
        assert!(cluster.get_at(leader, "key", level).await.is_err_and(|error| error.is_transient()));
        assert_eq!(value(cluster.client.get(DEFAULT, "key", level).await?), "new");
    }
    cluster.heal();
    assert_eq!(value(eventually(async || Ok(cluster.get_at(leader, "key", new).await?)).await?), "new");
    Ok(())
}

#[tokio::test]
async fn a_write_whose_answer_is_lost_is_reported_as_unknown_and_not_repeated() -> Result<()> {
    let mut cluster = Cluster::start(1, 1).await?;
    let client = cluster.client.clone();
    set(&cluster, "key", "old").await?;
    cluster.node(1).process.signal(Signal::STOP)?;
    let node = cluster.node(1).process.id().context("the node has ended")?;
    let stop = WaitOptions::UNTRACED | WaitOptions::NOHANG;
    eventually(async || waitpid(Some(node), stop)?.context("the node does not stop")).await?;
    let (written, restarted) = tokio::join!(client.set(DEFAULT, "key", "lost"), async {
        tokio::time::sleep(Duration::from_millis(200)).await;
        cluster.restart(&[1]).await
    });
    restarted?;
    assert_refused(written, ErrorKind::OutcomeUnknown, &["check the result"]);
    assert_eq!(cluster.contents(DEFAULT).await?["key"], "old");
    Ok(())
}

#[tokio::test]
async fn a_watch_from_before_the_history_is_told_to_scan() -> Result<()> {
    let cluster = Layout::new(1, 1).configure("history_bytes = 1_048_576").start().await?;
    let position = cluster.client.scan(Selection::default()).await?.position;
    for _ in 0..3 {
        set(&cluster, "key", &"v".repeat(1 << 19)).await?;
    }
    let second = cluster.client.watch(Selection::default(), Some(position)).skip(1).try_next().await;
    assert_refused(second, ErrorKind::HistoryGone, &["scan"]);
    Ok(())
}

#[tokio::test]
async fn a_proxy_routes_for_plain_clients_and_its_watches_outlast_it() -> Result<()> {
    let cluster = Layout::with_shards(2, &[&[1], &[2]]).start().await?;
    let (mut proxy, keys) = (cluster.proxy(&[]).await?, [1, 2].map(|shard| cluster.key_in(shard)));
    let client = Client::connect([proxy.address]).await?;
    let mut watch = client.watch(Selection::default(), None);
    watch.try_next().await?;

    let mut plain = KvClient::new(Channels::default().to(&proxy.address.to_string())?);
    let (namespace, key, absent) = (DEFAULT.to_owned(), keys[1].clone().into(), Some(Expectation::default()));
    let request = SetRequest { namespace, key, value: "plain".into(), expect: absent };
    let created = plain.set(request.clone()).await?.into_inner().token();
    assert_refused(plain.set(request.clone()).await, ErrorKind::Conflict, &["expected no value"]);
    assert_eq!(value(client.get(DEFAULT, &keys[1], Level::AtLeast(created)).await?), "plain");
    let operations = keys.iter().map(|key| Operation::delete(DEFAULT, key)).collect();
    assert_refused(
        plain.write(Batch { operations, keep_existing: false }).await,
        ErrorKind::SeveralShards,
        &["{tag}"],
    );
    client.set(DEFAULT, &keys[0], "other").await?;
    assert_eq!(client.scan(Selection::default()).await?.pages.try_concat().await?.len(), 2);
    let delete = DeleteRequest { namespace: request.namespace, key: request.key, expect: None };
    let deleted = plain.delete(delete).await?.into_inner().token();

    proxy.process.kill();
    let missed = set(&cluster, &keys[1], "missed").await?;
    proxy.process.restart().await?;
    let changes = watch.map_ok(|message| stream::iter(message.changes).map(Ok::<_, Error>)).try_flatten();
    let revisions = changes.map_ok(|change| change.revision()).take(4).try_collect::<Vec<_>>();
    let mut revisions = tokio::time::timeout(Duration::from_secs(60), revisions).await??;
    revisions.retain(|revision| revision.shard == 2);
    assert_eq!(revisions, [created, deleted, missed]);
    Ok(())
}

#[tokio::test]
async fn an_address_of_another_cluster_is_refused_and_captures_no_client() -> Result<()> {
    let (mut own, mut other) = tokio::try_join!(Cluster::start(1, 1), Cluster::start(1, 1))?;
    let addresses = [own.addresses(), other.addresses()].concat();
    // On a busy machine, the second answer can be too late.
    let refusal = eventually(async || Client::connect(&addresses).await.err().context("it connects")).await?;
    assert_refused(Err::<(), _>(refusal), ErrorKind::OtherCluster, &[&addresses[0], &addresses[1]]);

    other.node(1).process.signal(Signal::STOP)?;
    let client = Client::connect(&addresses).await?;
    other.node(1).process.signal(Signal::CONT)?;
    client.refresh().await;
    assert_eq!(client.topology().cluster, own.client.topology().cluster);

    own.kill(&[1])?;
    eventually(async || {
        client.refresh().await;
        ensure!(client.topology().cluster == other.client.topology().cluster, "it stays");
        Ok(())
    })
    .await
}

#[tokio::test]
async fn a_node_of_another_cluster_at_a_known_address_answers_no_request() -> Result<()> {
    let mut cluster = Cluster::start(3, 1).await?;
    let token = set(&cluster, "key", "own").await?;
    let addresses = cluster.addresses();
    let stranger = cluster.node(1);
    stranger.wipe()?;
    ["nodes", "shards"].into_iter().try_for_each(|table| stranger.unset(table))?;
    stranger.process.restart().await?;
    let other = Client::connect(&addresses[..1]).await?;
    eventually(async || Ok(other.set(DEFAULT, "key", "foreign").await?)).await?;

    // Each client begins at a random replica.
    for _ in 0..20 {
        let client = Client::connect(&addresses[1..]).await?;
        assert_eq!(value(client.get(DEFAULT, "key", Level::AtLeast(token)).await?), "own");
    }
    let names = [other.topology().cluster, token.cluster].map(|id| format!("{id:08x}"));
    assert_refused(cluster.client.node_status(1).await, ErrorKind::Unavailable, &[&names[0], &names[1]]);
    Ok(())
}

/// Reads a key as a client that cannot route.
async fn get_through(cluster: &Cluster, node: u32, key: &str, linearizable: bool) -> Result<String> {
    let request = GetRequest {
        namespace: DEFAULT.to_owned(),
        key: key.to_owned().into(),
        linearizable,
        at_least: None,
    };
    let reply = within(Duration::from_secs(10), KvClient::new(cluster.channel(node)?).get(request)).await?;
    Ok(reply.into_inner().entry.map_or_default(|entry| text(&entry.value)))
}

/// With four shards, some leader would choose another replica than its own by chance.
#[tokio::test]
async fn a_default_read_at_the_leader_sees_the_last_write() -> Result<()> {
    let cluster = Layout::new(3, 4).configure("election_timeout = '4s'").start().await?;
    let (mut stale, mut forwarded) = (0, 0);
    let counts =
        async |node| cluster.client.node_status(node).await.map(|status| status.requests.iter().sum::<u64>());
    for round in 0..100 {
        let (key, new) = (numbered_key(round), round.to_string());
        let leader = cluster.leader(cluster.client.topology().shard_of(DEFAULT, key.as_bytes())).await?;
        let before = counts(leader).await?;
        set(&cluster, &key, &new).await?;
        stale += u32::from(get_through(&cluster, leader, &key, false).await? != new);
        forwarded += u32::from(counts(leader).await? < before + 2);
    }
    assert_eq!((stale, forwarded), (0, 0), "of 100 reads");
    Ok(())
}

#[tokio::test]
async fn a_node_answers_default_reads_from_its_own_replica_and_passes_the_others_on() -> Result<()> {
    let cluster = Layout::with_shards(4, &[&[1, 2, 3]]).relayed().start().await?;
    let old = Level::AtLeast(set(&cluster, "key", "old").await?);
    let follower = cluster.leader(1).await? % 3 + 1;
    for node in 1..=3 {
        eventually(async || Ok(cluster.get_at(node, "key", old).await?)).await?;
    }
    assert_eq!(get_through(&cluster, 4, "key", false).await?, "old", "node 4 has no replica");
    // The follower still reaches the others, but gets no entries from them.
    (1..=3).filter(|node| *node != follower).for_each(|node| cluster.cut(node, follower));
    set(&cluster, "key", "new").await?;
    assert_eq!(get_through(&cluster, follower, "key", false).await?, "old");
    assert_eq!(eventually(async || get_through(&cluster, follower, "key", true).await).await?, "new");
    Ok(())
}
