//! Writes products to a topic, and knows what the dataset must contain.

use anyhow::{Result, ensure};
use hollowcast_kafka_trials::{Service, Topic};
use serde_json::Value;

#[derive(Clone, Copy)]
pub(crate) struct Product {
    pub(crate) id: usize,
    pub(crate) revision: usize,
    cents: u32,
}

/// Writes messages, and keeps the last value of each key.
pub(crate) struct Application {
    pub(crate) topic: Topic,
    pub(crate) random: fastrand::Rng,
    pub(crate) sent: usize,
    values: Vec<Option<Product>>,
    encode: fn(&Product) -> Vec<u8>,
}

impl Product {
    pub(crate) fn name(&self) -> String {
        format!("product {} of the catalogue", self.revision)
    }

    pub(crate) fn price(&self) -> f64 {
        f64::from(self.cents) / 100.0
    }

    pub(crate) fn is_stocked(&self) -> bool {
        self.cents.is_multiple_of(2)
    }

    pub(crate) fn json(&self) -> Vec<u8> {
        self.line().into_bytes()
    }

    fn line(&self) -> String {
        let (Self { id, revision, .. }, name, price, stocked) =
            (self, self.name(), self.price(), self.is_stocked());
        format!(
            r#"{{"id":{id},"name":"{name}","price":{price:?},"stocked":{stocked},"revision":{revision}}}"#
        )
    }
}

impl Application {
    /// Prepares an application with a third as many keys as `messages`. All applications write the same products.
    pub(crate) fn new(topic: Topic, messages: usize, encode: fn(&Product) -> Vec<u8>) -> Self {
        Self {
            topic,
            random: fastrand::Rng::with_seed(1),
            sent: 0,
            values: vec![None; messages / 3 + 1],
            encode,
        }
    }

    pub(crate) fn send(&mut self, count: usize) -> Result<()> {
        for _ in 0..count {
            let (id, revision, cents) =
                (self.random.usize(..self.values.len()), self.sent, self.random.u32(..100_000));
            let product = (self.random.u8(..10) > 0).then_some(Product { id, revision, cents });
            let value = product.as_ref().map(self.encode);
            self.topic.queue(self.topic.message(id.to_string().as_bytes(), value.as_deref()))?;
            (self.values[id], self.sent) = (product, revision + 1);
        }
        self.topic.flush()
    }

    pub(crate) fn lines(&self) -> String {
        self.values.iter().flatten().map(|product| product.line() + "\n").collect()
    }

    /// Fails unless the dataset has just the last values. Returns their number.
    pub(crate) fn compare(&self, service: &Service) -> Result<usize> {
        let (found, expected) = (service.run(&["export", "./data", "--sorted"])?, self.lines());
        let (count, wanted) = (found.lines().count(), expected.lines().count());
        ensure!(count == wanted, "the dataset has {count} records instead of {wanted}");
        for (found, expected) in
            found.lines().zip(expected.lines()).filter(|(found, expected)| found != expected)
        {
            ensure!(
                found.parse::<Value>()? == expected.parse::<Value>()?,
                "expected {expected}, found {found}"
            );
        }
        Ok(count)
    }
}
