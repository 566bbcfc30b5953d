//! Replays a topic with repeated keys and tombstones: how long it takes, whether it is right after kills, and what each
//! format costs.

mod application;
mod formats;
#[path = "../../../tests/source/registry.rs"]
#[expect(dead_code, reason = "only the trials make the registry fail")]
mod registry;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use application::{Application, Product};
use clap::{Parser, ValueEnum};
use hollowcast_kafka_trials::{Service, Topic, restart_broker, start_broker};
use hollowcast_processes::KafkaServer;
use rdkafka::Message;

const SETTINGS: &str = "[source]\nkey = ['id']";
const ROUNDS: usize = 3;
const KILLS: usize = 10;

/// Compare the replay of a topic with an independent count, also after kills, and its time with that of a plain consumer and `publish`
#[derive(Parser)]
struct Options {
    /// The program `hollowcast`
    #[arg(long, env = "HOLLOWCAST_PROGRAM", default_value = "target/release/hollowcast")]
    program: PathBuf,
    /// The number of messages. They have a third as many keys, and every tenth one is a tombstone.
    #[arg(long, default_value_t = 1_000_000)]
    messages: usize,
    /// Run only this part
    #[arg(long)]
    only: Option<Part>,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Part {
    /// JSON next to a plain consumer and `publish`, and with kills
    Replay,
    /// The CPU time for JSON, Avro and Protobuf; needs Linux
    Formats,
}

fn seconds(work: impl FnOnce() -> Result<()>) -> Result<f64> {
    let begun = Instant::now();
    work().map(|()| begun.elapsed().as_secs_f64())
}

fn main() -> Result<()> {
    let Options { program, messages, only } = Options::parse();
    let mut broker = start_broker()?;
    if only != Some(Part::Formats) {
        replay(&program, &mut broker, messages)?;
    }
    if only != Some(Part::Replay) {
        formats::compare(&program, broker.address(), messages)?;
    }
    Ok(())
}

fn replay(program: &Path, broker: &mut KafkaServer, messages: usize) -> Result<()> {
    let topic = Topic::create(broker.address(), "products", 4, &[])?;
    let mut application = Application::new(topic, messages, Product::json);
    application.send(messages)?;
    let new_service = |topic: &Topic| Service::new(program, &[("Product", topic)]);

    let mut best = [f64::MAX; 3];
    for round in 1..=ROUNDS {
        let (mut service, mut read, mut bytes) = (new_service(&application.topic)?, 0, 0);
        let count = |message: &rdkafka::message::BorrowedMessage<'_>| {
            (read, bytes) = (read + 1, bytes + message.payload().map_or(0, <[u8]>::len));
        };
        let consumer = seconds(|| application.topic.read(count))?;
        ensure!(read == messages, "the plain consumer has read {read} messages");
        std::fs::write(service.folder().join("last.jsonl"), application.lines())?;
        let publish = seconds(|| {
            service.run(&["publish", "./plain", "last.jsonl", "--type", "Product", "--key", "id"]).map(drop)
        })?;
        let replay =
            seconds(|| service.start(SETTINGS).and_then(|()| service.logs("following the changes")))?;
        let records = application.compare(&service)?;
        println!(
            "round {round}: {read} messages ({} MB) equal {records} records; plain consumer {consumer:.2} s, publish {publish:.2} s, replay {replay:.2} s",
            bytes / 1_000_000
        );
        best = [best[0].min(consumer), best[1].min(publish), best[2].min(replay)];
    }
    let [consumer, publish, replay] = best;
    println!(
        "best of {ROUNDS}: the replay takes {:.2} times as long as consumer plus publish, at {:.0} messages a second",
        replay / (consumer + publish),
        messages as f64 / replay
    );

    let mut service = new_service(&application.topic)?;
    for kill in 0..KILLS {
        service.start(SETTINGS)?;
        // The first kills hit the replay, and the others the changes.
        if kill < KILLS / 2 {
            std::thread::sleep(Duration::from_secs_f64(replay * (kill + 1) as f64 / (KILLS / 2 + 1) as f64));
        } else {
            service.logs("following the changes")?;
            application.send(messages / 50)?;
            std::thread::sleep(Duration::from_millis(application.random.u64(..300)));
        }
    }
    service.start(SETTINGS)?;
    let records = service.until(Duration::from_secs(1), || application.compare(&service))?;
    println!("after {KILLS} kills: {} messages equal {records} records", application.sent);

    broker.process.kill();
    service.answers("/readyz", "Kafka cannot be reached")?;
    restart_broker(broker)?;
    application.send(messages / 50)?;
    let records = service.until(Duration::from_secs(1), || application.compare(&service))?;
    println!("after a kill of the broker: {} messages equal {records} records", application.sent);
    Ok(())
}
