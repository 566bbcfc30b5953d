//! A producer whose source and bus log in with a `client.properties`, and a consumer on that bus.

use std::net::SocketAddr;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast_kafka_trials::{Service, Topic};
use hollowcast_processes::{Process, Ready, built_program, free_address};
use serde_json::json;

use crate::broker::Broker;

pub(crate) const KEY: &str = "[source]\nkey = ['id']";
const PAUSE: Duration = Duration::from_millis(300);

pub(crate) struct Site {
    pub(crate) service: Service,
    consumer: Option<Process>,
    items: Topic,
    bus: Topic,
}

impl Site {
    pub(crate) fn new(broker: &Broker, name: &str) -> Result<Self> {
        let topic = |prefix| Topic::create(broker.open, &format!("{prefix}-{name}"), 1, &[]);
        let (items, bus) = (topic("items")?, topic("bus")?);
        let mut service = Service::new(&built_program("hollowcast", "hollowcast-cli")?, &[("Item", &items)])?;
        let query = format!("?properties={}/client.properties", service.folder().display());
        service.set_variable("HOLLOWCAST_KAFKA_URL", format!("kafka://{query}"));
        service.set_variable("HOLLOWCAST_BUS", format!("kafka:///{}{query}", bus.name));
        service.configure(KEY)?;
        Ok(Self { service, consumer: None, items, bus })
    }

    pub(crate) fn log_in(&self, listener: SocketAddr, properties: &str) -> Result<()> {
        let new = self.service.folder().join("new");
        std::fs::write(&new, format!("bootstrap.servers={listener}\n{properties}"))?;
        Ok(std::fs::rename(new, self.service.folder().join("client.properties"))?)
    }

    /// Checks the bus and the source.
    pub(crate) fn check(&self) -> [Result<String>; 2] {
        std::thread::scope(|scope| {
            let bus = scope.spawn(|| self.service.run(&["check", "./data"]));
            let source = self.service.run(&["produce", "--config", "produce.toml", "--check"]);
            [bus.join().unwrap(), source]
        })
    }

    pub(crate) fn start(&mut self) -> Result<()> {
        self.service.start(KEY)?;
        self.publishes(0)?;
        let (address, data) = (free_address(), self.service.folder().join("data").display().to_string());
        let serve = self.service.command(&["serve", &data, "--listen", &address.to_string()]);
        let log = self.service.folder().join("consumer.log");
        self.consumer
            .insert(Process::new("serve", tempfile::tempdir()?, serve, Ready::Listens(address), log)?)
            .spawn()
    }

    /// Writes a record, and waits until it is published and announced.
    pub(crate) fn publishes(&self, price: u32) -> Result<()> {
        let announcements = || {
            let mut count = 0;
            self.bus.read(|_| count += 1).map(|()| count)
        };
        let (before, record) =
            (self.service.until(PAUSE, announcements)?, json!({"id": "a", "price": price}));
        self.items.put("a", record.to_string())?;
        self.service.reaches("Item", json!([record]))?;
        self.service
            .until(PAUSE, || (announcements()? > before).then_some(()).context("nothing is announced"))
    }

    pub(crate) fn consumer_log(&self) -> Result<String> {
        Ok(self.consumer.as_ref().context("no consumer runs")?.log()?)
    }

    /// Waits until the consumer's last line about Kafka has a text.
    pub(crate) fn consumer_says(&self, text: &str) -> Result<()> {
        self.service.until(PAUSE, || {
            let log = self.consumer_log()?;
            let last = log.lines().rfind(|line| line.contains("announcements arrive"));
            ensure!(
                last.is_some_and(|line| line.contains(text)),
                "the consumer does not say {text:?}:\n{log}"
            );
            Ok(())
        })
    }
}
