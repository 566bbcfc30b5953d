//! Buses on real servers.

mod nats;

use hollowcast::announce::conformance::{Timing, conforms};
use hollowcast_integration::{KafkaServer, NatsCluster, NatsServer, Polling, with_servers};
use hollowcast_kafka::KafkaBus;
use hollowcast_nats::NatsBus;

#[test]
fn nats_conforms() {
    with_servers(async {
        let server = NatsServer::start().await?;
        let bus = NatsBus::open(&server.url())?;
        conforms(&bus, &Timing::default()).await;
        Ok(())
    });
}

#[test]
fn a_nats_cluster_conforms_also_after_its_leader_was_killed() {
    with_servers(async {
        let mut cluster = NatsCluster::start().await?;
        let bus = NatsBus::open(&cluster.url())?;
        conforms(&bus, &Timing::default()).await;

        let leader = cluster.leader_of("KV_hollowcast").await?;
        leader.process.kill();
        let killed = leader.address();
        // Until the election, the others have no leader or name the killed one.
        let elected = Polling::every_ms(100).until(async || {
            let leader = cluster.leader_of("KV_hollowcast").await?.address();
            anyhow::ensure!(leader != killed, "the killed server is still the leader");
            Ok(())
        });
        elected.await?;
        conforms(&bus, &Timing::default()).await;
        Ok(())
    });
}

#[test]
fn kafka_conforms_also_after_a_crash() {
    with_servers(async {
        let mut server = KafkaServer::start().await?;
        let bus = KafkaBus::open(&format!("kafka://{}", server.address()))?;
        conforms(&bus, &Timing::default()).await;
        server.process.kill();
        server.process.restart().await?;
        conforms(&bus, &Timing::default()).await;
        Ok(())
    });
}
