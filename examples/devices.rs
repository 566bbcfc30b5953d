//! Tries a version on a canary before all consumers get it: `cargo run --example devices`.
//!
//! The dataset says which firmware each device shall run, and gateways are its consumers. The new firmware does not
//! start on old boards, which no validator can tell from the records. So the producer holds each version back, and one
//! gateway tests it first. `docs/rollouts.md` shows how a controller takes such steps by itself.

use anyhow::{Context, Result};
use hollowcast::consumer::Memory;
use hollowcast::producer::{CycleOptions, Writer};
use hollowcast::rollout::Staging;
use hollowcast::{Consumer, Operator, Producer, Schema, Store};

use generated::devices_capnp::{device, firmware};

mod generated {
    #[rustfmt::skip]
    #[allow(warnings, clippy::all, clippy::pedantic)]
    pub(crate) mod devices_capnp;
}

/// The tenant, serial number and board revision of each device. Tenant and serial number together are its key.
const DEVICES: [(u32, &[u8], u16); 3] = [(1, b"A-100", 1), (1, b"A-200", 2), (2, b"A-100", 2)];
const OLD_BUILD: &str = "1.0";
const NEW_BUILD: &str = "2.0";

/// A ring is a group of consumers that an operator can pin to a version.
const CANARY: &str = "canary";
/// The empty name stands for all consumers whose ring has no pin of its own.
const EVERYONE: &str = "";

#[tokio::main]
async fn main() -> Result<()> {
    let dataset = Store::memory().dataset("devices")?;
    let schema = Schema::builder().record::<device::Owned>().record::<firmware::Owned>().build()?;
    let mut producer = Producer::builder(&dataset, schema).memory(Memory::Heap).start().await?;
    producer.cycle(|writer| write_devices(writer, |_| OLD_BUILD)).await?;

    let mut fleet = Fleet {
        producer,
        operator: Operator::new(&dataset, "fleet operations"),
        canary: Consumer::builder(&dataset).memory(Memory::Heap).ring(CANARY).start().await?,
        gateway: Consumer::builder(&dataset).memory(Memory::Heap).start().await?,
    };
    println!("new firmware for all boards");
    fleet.roll_out(|_| NEW_BUILD).await?;
    println!("new firmware for boards from revision 2");
    fleet.roll_out(|board| if board >= 2 { NEW_BUILD } else { OLD_BUILD }).await?;
    fleet.producer.stop().await;
    Ok(())
}

struct Fleet {
    producer: Producer,
    operator: Operator,
    canary: Consumer,
    gateway: Consumer,
}

impl Fleet {
    async fn roll_out(&mut self, build_for_board: fn(u16) -> &'static str) -> Result<()> {
        // A version that is held back is in the store, but all consumers stay at the one before.
        let previous = self.producer.version();
        let options = CycleOptions { hold_back: Some("new firmware".to_owned()), ..CycleOptions::default() };
        let cycle = self.producer.cycle_with(options, |writer| write_devices(writer, build_for_board));
        let version = cycle.await?.version();

        self.operator.pin(CANARY, version, "test of the new firmware").await?;
        self.show("on trial").await?;

        if !all_devices_start(&self.canary)? {
            // A rollback publishes the content of an older version as a new one.
            let restored = self.producer.rollback(previous).await?.version();
            println!("  a device does not start, so version {restored} restores version {previous}");
        }

        // A release names the version that is good. Without pins, all consumers move to the newest one.
        for ring in [CANARY, EVERYONE] {
            self.operator.unpin_at(ring, self.producer.version(), Staging::ByPolicy).await?;
        }
        self.show("released").await
    }

    /// Prints the versions of both consumers, and the firmware that the gateway gives to one device.
    async fn show(&self, step: &str) -> Result<()> {
        // Consumers follow by themselves. `refresh` only saves the wait for their next poll.
        let (canary, gateway) = (self.canary.refresh().await?.to, self.gateway.refresh().await?.to);
        let devices = self.gateway.table::<device::Owned, (u32, Vec<u8>)>()?;
        let state = self.gateway.read();
        let device = devices.get(&state, (2, b"A-100")).context("the device is missing")?;
        let build = device.get_firmware()?.to_str()?;
        println!("  {step}: canary at version {canary}, gateway at version {gateway} with firmware {build}");
        Ok(())
    }
}

/// Stands for a test on real devices: the new firmware does not start on boards of revision 1.
fn all_devices_start(canary: &Consumer) -> Result<bool> {
    let devices = canary.table::<device::Owned, (u32, Vec<u8>)>()?;
    let state = canary.read();
    for device in devices.iter(&state) {
        if device.get_board() == 1 && device.get_firmware()? == NEW_BUILD {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Writes all records. The producer finds out which of them have changed.
fn write_devices(writer: &Writer, build_for_board: fn(u16) -> &'static str) -> hollowcast::Result<()> {
    for build in [OLD_BUILD, NEW_BUILD] {
        writer.add::<firmware::Owned>(|mut firmware| firmware.set_build(build))?;
    }
    for (tenant, serial, board) in DEVICES {
        writer.add::<device::Owned>(|mut device| {
            device.set_tenant(tenant);
            device.set_serial(serial);
            device.set_board(board);
            device.set_firmware(build_for_board(board));
        })?;
    }
    Ok(())
}
