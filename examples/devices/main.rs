//! A device registry, its gateways, and a staged firmware rollout: `cargo run --release --example devices -- --devices 100000`.
//!
//! A device has a composite key of tenant and serial number. Its record refers to the firmware it should run and has tags (a `$set`) and settings
//! (a `$map`). Gateways are consumers: for every message they look up the device, check its token and find the topic. Meanwhile new versions add,
//! remove and change devices.
//!
//! A firmware rollout is a version that a canary tests first:
//!
//! 1. The producer publishes the version but holds it back (`CycleOptions::hold_back`). All gateways stay at the previous version.
//! 2. An operator pins the ring `canary` to the new version (`Operator::pin`). The one gateway in that ring tests the firmware on some devices.
//! 3. If the test fails, the canary returns to the previous version, and the producer publishes the previous content again (`Producer::rollback`).
//!    Then the operator releases all gateways (`Operator::unpin`).
//!
//! All gateways share one state directory, so the dataset is on disk and in memory only once.

mod gateway;
mod registry;
mod rollout;

use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::Parser;

use hollowcast::announce::InProcessBus;
use hollowcast::consumer::Memory;
use hollowcast::producer::DanglingReferences;
use hollowcast::{Dataset, Operator, Producer, Schema, Version};

use gateway::{Gateway, Traffic};
use generated::devices_capnp::{device, firmware};
use registry::Registry;

#[path = "../generated"]
mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod devices_capnp;
}

/// The ring of the gateway that tests new versions.
const CANARY: &str = "canary";
/// How long a gateway may take to reach a version.
const TIMEOUT: Duration = Duration::from_secs(60);

#[derive(Parser)]
#[command(about = "A device registry, its gateways, and a staged firmware rollout")]
struct Arguments {
    /// Number of devices at the start
    #[arg(long, default_value_t = 100_000, value_parser = clap::value_parser!(u64).range(1_000..))]
    devices: u64,
    /// Number of gateways besides the canary
    #[arg(long, default_value_t = 2)]
    gateways: usize,
    /// Number of versions with new devices before each rollout
    #[arg(long, default_value_t = 20)]
    versions: u64,
}

#[tokio::main]
async fn main() -> Result<()> {
    Box::pin(run(&Arguments::parse())).await
}

async fn run(arguments: &Arguments) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let mut fleet = Fleet::start(folder.path(), arguments).await?;
    fleet.change_devices(arguments.versions).await?;
    let to_all = rollout::roll_out(&mut fleet, |_| true).await?;
    println!("rollout to all boards: {to_all}");
    fleet.change_devices(arguments.versions).await?;
    let to_new_boards = rollout::roll_out(&mut fleet, |device| device.board >= 2).await?;
    println!("rollout to boards from revision 2: {to_new_boards}");
    ensure!(!to_all.is_released(), "a firmware that fails on some boards was released");
    ensure!(to_new_boards.is_released(), "a working firmware was not released");
    fleet.stop().await
}

struct Fleet {
    producer: Producer,
    operator: Operator,
    canary: Gateway,
    gateways: Vec<Gateway>,
    /// The expected content of the newest version.
    registry: Registry,
}

impl Fleet {
    async fn start(folder: &Path, arguments: &Arguments) -> Result<Self> {
        let dataset = Dataset::open(folder.join("devices"))?;
        let memory = Memory::Mapped(Some(folder.join("state")));
        let bus = InProcessBus::new();
        let registry = Registry::new(arguments.devices);

        let schema = Schema::builder().record::<device::Owned>().record::<firmware::Owned>().build()?;
        let mut producer = Producer::builder(&dataset, schema)
            .memory(memory.clone())
            .validator(DanglingReferences::default())
            .bus(&bus)
            .start()
            .await?;
        producer.cycle(|writer| registry.write_all(writer)).await?;

        let start_gateway = |ring| Gateway::start(&dataset, memory.clone(), &bus, ring, arguments.devices);
        let canary = start_gateway(CANARY).await?;
        let mut gateways = Vec::new();
        for _ in 0..arguments.gateways {
            gateways.push(start_gateway("").await?);
        }
        println!("{} devices, {} gateways and a canary", registry.len(), gateways.len());
        let operator = Operator::new(&dataset, "fleet operations").bus(&bus);
        Ok(Self { producer, operator, canary, gateways, registry })
    }

    fn all_gateways(&self) -> impl Iterator<Item = &Gateway> {
        self.gateways.iter().chain([&self.canary])
    }

    /// Publishes versions that add, remove and change devices.
    async fn change_devices(&mut self, versions: u64) -> Result<()> {
        for _ in 0..versions {
            tokio::time::sleep(Duration::from_millis(20)).await;
            let changes = self.registry.next_changes();
            self.producer.incremental(|writer| registry::write_changes(writer, &changes)).await?;
        }
        let (version, devices) = (self.producer.version(), self.registry.len());
        let elapsed = self.wait_for(version).await?;
        println!("version {version}: {devices} devices, all gateways followed within {elapsed:.1?}");
        Ok(())
    }

    /// Waits until all gateways are at `version`. Returns how long that took.
    async fn wait_for(&self, version: Version) -> Result<Duration> {
        let started = Instant::now();
        for gateway in self.all_gateways() {
            gateway.wait_for(version).await?;
        }
        Ok(started.elapsed())
    }

    /// Compares all gateways with the registry, stops them and checks their traffic.
    async fn stop(self) -> Result<()> {
        for gateway in self.all_gateways() {
            self.registry
                .check(&gateway.consumer().read())
                .context("a gateway has other devices than the registry")?;
        }
        let mut traffic = Traffic::default();
        for gateway in self.gateways.into_iter().chain([self.canary]) {
            traffic.add(&gateway.stop()?);
        }
        self.producer.stop().await;
        println!("{traffic}");
        traffic.check()?;
        println!("checked: all gateways have the {} devices of the registry", self.registry.len());
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn runs() {
        let arguments = ["devices", "--devices", "2000", "--gateways", "1", "--versions", "3"];
        Box::pin(run(&Arguments::parse_from(arguments))).await.unwrap();
    }
}
