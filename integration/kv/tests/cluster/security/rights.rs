//! Each request needs its right.

use anyhow::{Result, ensure};
use futures::TryStreamExt;
use hollowcast_kv_client::proto::{Feed, ShardScanRequest};
use hollowcast_kv_client::{Batch, Channel, Client, Level, Namespace, Operation, Selection};
use hollowcast_kv_trials::{eventually, http_get};
use tonic::{Code, Request};
use tonic_prost::ProstCodec;

use super::authority::{Authority, connect, options};
use super::refused;

/// Lists all methods of gRPC, so that a new one cannot be forgotten here.
const PROTOCOL: &str = include_str!("../../../../../kv/node/golden/protobuf-1.txt");

fn namespace(name: &str) -> Namespace {
    Namespace { name: name.to_owned(), ..Namespace::default() }
}

fn feed_of(namespaces: &[&str]) -> Feed {
    Feed { dataset: "s3://a/b".to_owned(), namespaces: namespaces.iter().map(ToString::to_string).collect() }
}

async fn is_denied(channel: Channel, path: &str, message: impl prost::Message + 'static) -> Result<bool> {
    let mut grpc = tonic::client::Grpc::new(channel);
    grpc.ready().await?;
    let reply =
        grpc.server_streaming(Request::new(message), path.parse()?, ProstCodec::<_, ()>::default()).await;
    Ok(reply.is_err_and(|status| status.code() == Code::PermissionDenied))
}

/// Returns the methods that let a request for another namespace, or for all, pass.
async fn open_methods(channel: Channel) -> Result<Vec<&'static str>> {
    let methods = PROTOCOL.lines().filter_map(|line| line.split_once('(')?.0.rsplit_once('.'));
    let operations = ["default", "secret"].map(|namespace| Operation::set(namespace, "{a}", "1")).into();
    let batch = Batch { operations, keep_existing: false };
    let scan = ShardScanRequest { shard: 1, slots: vec![317], selection: None };
    let mut open = Vec::new();
    for (service, method) in methods {
        let (channel, path) = (channel.clone(), &format!("/{service}/{method}"));
        let is_denied = match method {
            "Write" => is_denied(channel, path, batch.clone()).await,
            "PutFeed" => is_denied(channel, path, feed_of(&["default"])).await,
            "Scan" if service.ends_with("Shard") => is_denied(channel, path, scan.clone()).await,
            _ => is_denied(channel, path, ()).await,
        };
        open.extend((!is_denied?).then_some(method));
    }
    Ok(open)
}

#[tokio::test]
async fn each_method_checks_its_caller() -> Result<()> {
    let authority = Authority::new()?;
    let cluster = authority.cluster(1).await?;
    let open_to = async |name| {
        open_methods(options(authority.files(name))?.channels.to(&cluster.addresses()[0])?).await
    };
    assert_eq!(open_to("stranger").await?, [""; 0]);
    for name in ["shop", "buyer"] {
        assert_eq!(open_to(name).await?, ["GetProblems", "GetStatus", "GetTopology"], "{name}");
    }
    let of_operator = open_to("operator").await?;
    ensure!(of_operator.contains(&"Drain") && !of_operator.contains(&"Propose"), "{of_operator:?}");
    Ok(())
}

#[tokio::test]
async fn nodes_and_proxies_grant_the_same_namespaces() -> Result<()> {
    let authority = Authority::new()?;
    let cluster = authority.cluster(1).await?;
    let buyer = connect(cluster.nodes[&1].address, authority.files("buyer")).await?;
    buyer.put_namespace(&namespace("prices")).await?;
    buyer.set("prices", "tea", "3").await?;
    refused(buyer.put_namespace(&namespace("secret")).await, "buyer may not administer")?;

    let file = tempfile::NamedTempFile::new()?;
    std::fs::write(&file, authority.configuration("proxy"))?;
    let proxy = cluster.proxy(&["--config", &file.path().to_string_lossy()]).await?;
    refused(Client::connect([proxy.address]).await, "requires TLS")?;
    for address in [cluster.nodes[&1].address, proxy.address] {
        let shop = connect(address, authority.files("shop")).await?;
        shop.set("default", "cart", "tea").await?;
        ensure!(shop.get("default", "cart", Level::Linearizable).await?.is_some());
        assert_eq!(shop.scan(Selection::of("prices")).await?.pages.try_concat().await?.len(), 1);
        shop.watch(Selection::of("prices"), None).try_next().await?;
        refused(shop.delete("prices", "tea").await, r#"that needs `write = ["prices"]`"#)?;
        refused(shop.scan(Selection::default()).await, "shop may not read the whole cluster")?;
        let both = Selection { namespaces: vec!["prices".into(), "secret".into()], ..Selection::default() };
        refused(shop.scan(both).await, r#"may not read the namespace "secret""#)?;
    }
    Ok(())
}

#[tokio::test]
async fn a_feed_publishes_its_namespaces_and_changes_nothing_else() -> Result<()> {
    let authority = Authority::new()?;
    let cluster = authority.cluster(1).await?;
    let [ca, certificate, key] = &authority.flags("feed");
    // This feed asks for all namespaces. It must leave the dataset to the next one.
    let greedy = cluster.feed("./dataset", &[ca, certificate, key]).await?;
    eventually(async || {
        ensure!(
            greedy.process.log()?.contains("a feed needs the permission `feed`"),
            "the feed is not refused"
        );
        Ok(())
    })
    .await?;
    let feed = cluster.feed("./dataset", &["-n", "default", ca, certificate, key]).await?;
    eventually(async || {
        ensure!(cluster.client.current_topology().await?.feeds.len() == 1, "the feed is not recorded");
        Ok(())
    })
    .await?;
    ensure!(http_get(&format!("http://{}/metrics", feed.address)).await?.1.contains("certificate_expiry"));
    let refusal = cluster.refusal(&["set", "a", "1", ca, certificate, key]).await?;
    ensure!(refusal.contains("feed may not write"), "{refusal}");

    cluster.client.put_feed(&feed_of(&["prices"])).await?;
    let client = connect(cluster.nodes[&1].address, authority.files("feed")).await?;
    refused(client.put_feed(&feed_of(&[])).await, r#"may not feed the namespace "prices""#)
}

/// On a busy host, the first TLS handshake can time out. A command must try again within its own timeout.
#[tokio::test]
async fn a_command_retries_a_handshake_that_times_out() -> Result<()> {
    let authority = Authority::new()?;
    let cluster = authority.cluster(1).await?;
    let relay = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
    let (address, node) = (relay.local_addr()?.to_string(), cluster.nodes[&1].address);
    tokio::spawn(async move {
        let _unanswered = relay.accept().await;
        while let Ok((mut client, _)) = relay.accept().await {
            let mut server = tokio::net::TcpStream::connect(node).await.unwrap();
            _ = tokio::io::copy_bidirectional(&mut client, &mut server).await;
        }
    });
    let [ca, certificate, key] = &authority.flags("shop");
    cluster.run(&["set", "a", "1", "--cluster", &address, "--timeout=60s", ca, certificate, key]).await?;
    assert_eq!(cluster.run(&["get", "a", "--timeout=60s", ca, certificate, key]).await?.trim(), "1");
    Ok(())
}
