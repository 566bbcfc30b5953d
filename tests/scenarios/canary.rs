//! Gateways share a state directory and look devices up, while versions change the devices and a canary tries firmware.

use std::collections::BTreeMap;

use hollowcast::announce::InProcessBus;
use hollowcast::collections::{MapView, SetView};
use hollowcast::consumer::Memory;
use hollowcast::producer::{ChangeWriter, CycleOptions, DanglingReferences};
use hollowcast::rollout::Staging;
use hollowcast::state::{TypedReference, TypedTable};
use hollowcast::{Consumer, Dataset, Operator, Producer, Result, Schema, State, Version};

use crate::generated::devices_capnp::{device, firmware, setting};
use crate::reader::Reader;

/// The devices below this number are never removed.
const DEVICES: u64 = 2000;

/// The firmware of each device by its number, from which all other fields follow. `None` is a removed device.
type Registry = BTreeMap<u64, Option<&'static str>>;

fn key(number: u64) -> (u32, [u8; 8]) {
    ((number % 50) as u32, (number / 50).to_be_bytes())
}

fn write(writer: &ChangeWriter, registry: &Registry) -> Result<()> {
    for build in ["1.0", "1.1", "2.0"] {
        writer.upsert::<firmware::Owned>(|mut firmware| firmware.set_build(build))?;
    }
    registry.iter().try_for_each(|(&number, build)| {
        let (tenant, serial) = key(number);
        let Some(build) = build else {
            return writer.delete::<device::Owned, (u32, Vec<u8>)>((tenant, &serial));
        };
        writer.upsert::<device::Owned>(|mut device| {
            device.set_tenant(tenant);
            device.set_serial(&serial);
            device.set_token(!number);
            device.set_firmware(build);
            device.set_tags(&["leased", &format!("batch {}", number % 7)]).unwrap();
            let mut settings = device.init_settings(2);
            for (at, name) in (0..).zip(["topic", "interval"]) {
                settings.reborrow().get(at).set_name(name);
                settings.reborrow().get(at).set_value(format!("{name} {number}"));
            }
        })
    })
}

struct Router {
    devices: TypedTable<device::Owned, (u32, Vec<u8>)>,
    firmware: TypedReference<device::Owned, firmware::Owned, String>,
}

impl Router {
    fn of(consumer: &Consumer) -> Self {
        Self { devices: consumer.table().unwrap(), firmware: consumer.reference("firmware").unwrap() }
    }

    /// Checks the fields of a device, and returns its firmware.
    fn firmware<'s>(&self, state: &'s State, number: u64) -> Option<&'s str> {
        let (tenant, serial) = key(number);
        let device = self.devices.get(state, (tenant, &serial))?;
        assert_eq!(device.get_token(), !number);
        let tags = SetView::new(device.get_tags().unwrap());
        let tags: Vec<_> = tags.iter().map(|tag| tag.unwrap().to_str().unwrap()).collect();
        assert_eq!(tags, [&format!("batch {}", number % 7), "leased"]);
        let settings = MapView::new(device.get_settings().unwrap(), setting::Reader::get_name);
        let value =
            |name: &str| settings.get(name).unwrap().map(|it| it.get_value().unwrap().to_string().unwrap());
        let expected = [Some(format!("interval {number}")), Some(format!("topic {number}")), None];
        assert_eq!(["interval", "topic", "colour"].map(value), expected);
        let firmware = self.firmware.follow(state, device.get_firmware().unwrap().to_str().unwrap());
        Some(firmware.unwrap().get_build().unwrap().to_str().unwrap())
    }
}

/// Waits until a gateway is at `version`, and compares all its devices with the registry.
async fn serves(gateway: &Reader, version: Version, registry: &Registry) {
    gateway.reaches(version).await;
    let (router, state) = (Router::of(&gateway.consumer), gateway.consumer.state());
    assert_eq!(router.devices.iter(&state).count(), registry.values().flatten().count());
    assert_eq!(router.devices.len(&state), registry.values().flatten().count() as u64);
    for (number, build) in registry {
        assert_eq!(router.firmware(&state, *number), *build, "device {number} in version {version}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_canary_sees_a_version_until_it_is_released_or_rolled_back() {
    let (folder, bus) = (tempfile::tempdir().unwrap(), InProcessBus::new());
    let dataset = Dataset::open(folder.path().join("devices")).unwrap();
    let memory = Memory::Mapped(Some(folder.path().join("state")));
    let schema = Schema::builder().record::<device::Owned>().record::<firmware::Owned>().build().unwrap();
    let producer = Producer::builder(&dataset, schema).memory(memory.clone()).bus(&bus);
    let mut producer = producer.validator(DanglingReferences::default()).start().await.unwrap();
    let mut registry: Registry = (0..DEVICES).map(|number| (number, Some("1.0"))).collect();
    producer.incremental(|writer| write(writer, &registry)).await.unwrap();

    let start = async |ring: &str| {
        let consumer = Consumer::builder(&dataset).memory(memory.clone()).ring(ring).bus(&bus);
        let consumer = consumer.start().await.unwrap();
        let router = Router::of(&consumer);
        Reader::start(consumer, move |state| {
            assert!((0..DEVICES).step_by(97).all(|number| router.firmware(state, number).is_some()));
            assert_eq!(router.firmware(state, 1 << 40), None);
        })
    };
    let (canary, gateway) = (start("canary").await, start("").await);
    let mut operator = Operator::new(&dataset, "operations").bus(&bus);
    for is_released in [false, true] {
        for _ in 0..3 {
            let next = registry.len() as u64;
            registry.extend((next..next + 50).map(|number| (number, Some("1.0"))));
            registry.extend((next..next + 50).map(|number| (number % DEVICES, Some("1.1"))));
            registry.extend((DEVICES..next).step_by(5).map(|number| (number, None)));
            producer.incremental(|writer| write(writer, &registry)).await.unwrap();
        }
        let (previous, fingerprint) = (producer.version(), producer.state().fingerprint());
        serves(&gateway, previous, &registry).await;

        let upgraded: Registry =
            registry.iter().map(|(number, build)| (*number, build.and(Some("2.0")))).collect();
        let options = CycleOptions { hold_back: Some("a trial".to_owned()), ..CycleOptions::default() };
        let trial =
            producer.incremental_with(options, |writer| write(writer, &upgraded)).await.unwrap().version();
        operator.pin("canary", trial, "a trial").await.unwrap();
        serves(&canary, trial, &upgraded).await;
        assert_eq!(gateway.consumer.refresh().await.unwrap().to, previous);

        if is_released {
            registry = upgraded;
        } else {
            operator.pin("canary", previous, "the trial failed").await.unwrap();
            serves(&canary, previous, &registry).await;
            producer.rollback(previous).await.unwrap();
        }
        for ring in ["canary", ""] {
            operator.unpin_at(ring, producer.version(), Staging::ByPolicy).await.unwrap();
        }
        for reader in [&canary, &gateway] {
            serves(reader, producer.version(), &registry).await;
            assert_eq!(reader.consumer.read().fingerprint() == fingerprint, !is_released);
        }
    }
    [canary, gateway].into_iter().for_each(Reader::stop);
}
