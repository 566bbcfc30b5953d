//! What the three kinds of clients have in common.

use rdkafka::admin::AdminClient;
use rdkafka::client::Client;
use rdkafka::config::FromClientConfigAndContext;
use rdkafka::consumer::{BaseConsumer, Consumer};
use rdkafka::producer::{BaseProducer, Producer};

use crate::events::Events;

/// A consumer, a producer or an admin client.
pub(crate) trait KafkaClient: FromClientConfigAndContext<Events> + Send + Sync + 'static {
    fn base(&self) -> &Client<Events>;

    fn events(&self) -> &Events {
        self.base().context()
    }
}

impl KafkaClient for BaseConsumer<Events> {
    fn base(&self) -> &Client<Events> {
        self.client()
    }
}

impl KafkaClient for BaseProducer<Events> {
    fn base(&self) -> &Client<Events> {
        self.client()
    }
}

impl KafkaClient for AdminClient<Events> {
    fn base(&self) -> &Client<Events> {
        self.inner()
    }
}
