//! Servers that are frozen, distant, without a leader, or leaf nodes.

use std::time::Duration;

use anyhow::ensure;
use futures::future::try_join_all;
use hollowcast::announce::Bus;
use hollowcast::announce::conformance::announcement;
use hollowcast_integration::{NatsCluster, NatsServer, Toxic, Toxiproxy, with_servers};
use hollowcast_processes::{Signal, free_address};

use super::{Client, MOVIES, documented_users};

#[test]
fn a_frozen_server_in_the_list_loses_no_announcement() {
    with_servers(async {
        let (good, frozen) = (NatsServer::start().await?, NatsServer::start().await?);
        frozen.process.signal(Signal::STOP)?;
        // Each client tries the servers in a random order.
        let clients = (0..12).map(async |number| {
            Client::open(&format!("{},{}/bucket{number}", frozen.url(), good.url()))?
                .announce(number)
                .await?;
            Client::open(&format!("{}/bucket{number}", good.url()))?.receives(number).await
        });
        try_join_all(clients).await.map(drop)
    });
}

#[test]
fn an_announcement_outlasts_the_freezing_of_its_server_and_an_election() {
    with_servers(async {
        let mut cluster = NatsCluster::configured(&documented_users()).await?;
        Client::user("admin", &cluster.nodes[0])?.announce(1).await?;
        let leader = cluster.leader_of("KV_hollowcast").await?;
        let (mut producer, frozen) = (Client::user("producer", leader)?, leader.address());
        producer.connects().await?;
        leader.process.signal(Signal::STOP)?;
        producer.announce(2).await?;
        let other = cluster.nodes.iter().find(|node| node.address() != frozen).expect("three nodes");
        Client::user("consumer", other)?.receives(2).await
    });
}

#[test]
fn a_bucket_without_a_leader_is_not_called_missing() {
    with_servers(async {
        let mut cluster = NatsCluster::configured(&documented_users()).await?;
        Client::user("admin", &cluster.nodes[0])?.announce(1).await?;
        cluster.leader_of("KV_hollowcast").await?.process.kill();
        let producer = Client::open(&cluster.url().replace("//", "//producer:secret@"))?;
        if let Err(error) = producer.bus.announce(&announcement(&MOVIES, 2)).await {
            ensure!(!error.to_string().contains("cannot be created"), "{error}");
        }
        Ok(producer.bus.flush().await?)
    });
}

#[test]
fn a_cluster_that_is_still_starting_gets_a_bucket_that_outlasts_its_leader() {
    with_servers(async {
        let mut cluster = NatsCluster::start().await?;
        cluster.nodes.iter_mut().for_each(|node| node.process.kill());
        // These two know that there is a third server, but have not heard from it.
        let [first, second, third] = &mut cluster.nodes;
        tokio::try_join!(first.process.restart(), second.process.restart())?;
        let producer = Client::open(&first.url())?;
        _ = producer.bus.announce(&announcement(&MOVIES, 1)).await;
        third.process.restart().await?;
        producer.announce(2).await?;
        cluster.leader_of("KV_hollowcast").await?.process.kill();
        Client::open(&cluster.url())?.announce(3).await
    });
}

#[test]
fn a_distant_server_gets_the_announcement() {
    with_servers(async {
        let (server, toxiproxy) = (NatsServer::start().await?, Toxiproxy::start().await?);
        let proxy = toxiproxy.proxy(server.address()).await?;
        proxy.add(Toxic::latency(Duration::from_millis(700))).await?;
        Client::open(&format!("nats://{}", proxy.address()))?.announce(1).await?;
        Client::open(&server.url())?.receives(1).await
    });
}

#[test]
fn the_newest_announcement_of_an_outage_is_sent_afterwards() {
    with_servers(async {
        let mut server = NatsServer::start().await?;
        server.process.kill();
        let mut client = Client::open(&server.url())?;
        for sequence in 1..=20 {
            ensure!(client.announce(sequence).await.is_err());
        }
        server.process.restart().await?;
        client.receives(20).await?;
        client.bus.flush().await?;
        Client::open(&server.url())?.receives(20).await
    });
}

#[test]
fn a_leaf_node_is_a_problem_and_gets_no_second_bucket() {
    with_servers(async {
        let link = free_address();
        let hub = NatsServer::configured(&format!("leafnodes {{ listen: \"{link}\" }}")).await?;
        let leaf = format!("server_name: edge\nleafnodes {{ remotes: [{{ url: \"nats://{link}\" }}] }}");
        let leaf = NatsServer::configured(&leaf).await?;
        Client::open(&hub.url())?.announce(1).await?;
        let mut client = Client::open(&leaf.url())?;
        client.cannot_announce("this leaf node has no bucket").await?;
        client.reports("leaf node").await
    });
}
