//! Changes of the descriptor set.

use std::time::Duration;

use anyhow::{Result, ensure};
use hollowcast_kafka_trials::{Service, Topic};
use serde_json::{Value, json};

use super::oracle::{Oracle, Written, send};
use super::{ITEM, PROTOBUF, file, newest_version};
use crate::{KEY, Site, contains};

/// A topic whose message type changes.
struct Shop {
    topic: Topic,
    service: Service,
    oracle: Oracle,
    /// The bare messages, in the order of their keys.
    sent: Vec<Vec<u8>>,
}

impl Shop {
    /// Publishes one message, which has the fields `price` and `size.width`.
    fn open(site: &Site) -> Result<Self> {
        let (topic, service) = site.open(1, &[])?;
        let mut shop = Self { topic, service, oracle: Oracle::start()?, sent: Vec::new() };
        shop.define("int32 price = 2;", "int32 width = 1;")?;
        shop.send("price: 5 size { width: 6 }")?;
        shop.start("")?;
        shop.service.reaches("Item", json!([{"id": "0", "price": 5, "size": {"width": 6}}]))?;
        Ok(shop)
    }

    /// Replaces the descriptor set. A running producer keeps its own types.
    fn define(&mut self, item: &str, size: &str) -> Result<()> {
        let definitions =
            format!("message Size {{ {size} }} message Item {{ string id = 1; Size size = 15; {item} }}");
        self.oracle.compile(&self.service, &file(&definitions))
    }

    fn send(&mut self, fields: &str) -> Result<()> {
        let id = self.sent.len().to_string();
        let value = self.oracle.value(ITEM, format!("id: '{id}' {fields}"), "id")?;
        send(&self.topic, &Written::plain(id), Some(&value))?;
        self.sent.push(value.bare);
        Ok(())
    }

    /// Restarts the producer with further lines for the table `[source]`.
    fn start(&mut self, source: &str) -> Result<()> {
        self.service.start(&format!("{PROTOBUF}{KEY}\n{source}"))
    }

    /// Returns what Google's decoder finds in all messages, with the current descriptor set.
    fn decoded(&mut self) -> Result<Value> {
        self.sent.iter().map(|bare| self.oracle.read(ITEM, bare, None)).collect()
    }

    fn reaches_decoded(&mut self) -> Result<()> {
        let decoded = self.decoded()?;
        self.service.reaches("Item", decoded)
    }

    /// Restarts the producer, and checks that it publishes nothing for this reason.
    fn is_refused(&mut self, source: &str, reason: &[&str]) -> Result<()> {
        self.service.kill();
        let version = newest_version(&self.service)?;
        self.start(source)?;
        reason.iter().try_for_each(|part| self.service.logs(part))?;
        self.service.kill();
        ensure!(newest_version(&self.service)? == version, "a version was published");
        Ok(())
    }
}

pub(crate) fn protobuf_fields_are_unknown_until_they_are_added(site: &Site) -> Result<()> {
    const WARNING: &str = "ignoring the unknown field number 3 of shop.v1.Item";
    let mut shop = Shop::open(site)?;
    let old_set = std::fs::read(shop.service.folder().join("shop.binpb"))?;
    shop.define(
        "int32 price = 2; bool sale = 3; optional int32 stock = 4;",
        "int32 width = 1; string unit = 2;",
    )?;
    shop.send("sale: true")?;
    shop.service.logs(WARNING)?;
    shop.send("sale: true stock: 0 size { unit: 'cm' }")?;
    let first = json!({"id": "0", "price": 5, "size": {"width": 6}});
    let known = json!([first, {"id": "1", "price": 0}, {"id": "2", "price": 0, "size": {"width": 0}}]);
    shop.service.reaches("Item", known)?;
    shop.service.logs("ignoring the unknown field number 2 of shop.v1.Size")?;
    ensure!(shop.service.log().matches(WARNING).count() == 1, "{}", shop.service.log());

    std::fs::write(shop.service.folder().join("old.binpb"), old_set)?;
    shop.service.configure(&format!("{}{KEY}", PROTOBUF.replace("shop.binpb", "old.binpb")))?;
    let lines = shop.service.run(&["produce", "--config", "produce.toml", "--check"])?;
    contains(&lines, &["decodes Item as shop.v1.Item", "warning: ", WARNING])?;

    // No further message arrives, so only a replay can bring the new fields in.
    shop.start("")?;
    ensure!(
        shop.decoded()?[0] == json!({"id": "0", "price": 5, "sale": false, "size": {"width": 6, "unit": ""}})
    );
    shop.reaches_decoded()
}

pub(crate) fn protobuf_fields_are_renamed_or_removed_only_with_consent(site: &Site) -> Result<()> {
    const FILL: &str = "fill = ['price=net']";
    let mut shop = Shop::open(site)?;
    shop.define("int32 net = 2;", "int32 width = 1;")?;
    shop.is_refused("", &["lacks the field price", r#"add "Item=price=net" to source.fill"#])?;
    shop.send("net: 7")?;
    shop.start(FILL)?;
    let records = json!([{"id": "0", "price": 5, "size": {"width": 6}}, {"id": "1", "price": 7}]);
    shop.service.reaches("Item", records)?;

    // The message from which the producer has last learned the schema is gone by now.
    shop.topic.remove("1")?;
    shop.sent.pop();
    shop.service.reaches("Item", json!([{"id": "0", "price": 5, "size": {"width": 6}}]))?;
    shop.define("int32 net = 2;", "")?;
    shop.is_refused(
        FILL,
        &["lacks the field size.width", "also removes its values from the records of older"],
    )?;
    // A field with another number is no rename.
    shop.define("int32 stock = 4;", "int32 width = 1;")?;
    shop.is_refused("", &["lacks the field price", "set source.allow_missing"])?;
    ensure!(!shop.service.log().contains("source.fill"), "{}", shop.service.log());
    shop.define("", "int32 width = 1;")?;
    shop.start("allow_missing = true")?;
    ensure!(shop.decoded()? == json!([{"id": "0", "size": {"width": 6}}]));
    shop.reaches_decoded()?;

    // The consent is needed only once.
    shop.start("")?;
    shop.send("")?;
    shop.reaches_decoded()?;
    // The dataset still has the field, and remembers its number.
    shop.define("int32 price = 3;", "int32 width = 1;")?;
    shop.is_refused("", &["the field price has changed its number from 2 to 3"])?;
    shop.define("int32 discount = 2;", "int32 width = 1;")?;
    shop.is_refused("allow_missing = true", &["the field discount has taken its number 2"])?;
    shop.define("int32 price = 2;", "int32 width = 1;")?;
    shop.start("")?;
    shop.reaches_decoded()
}

pub(crate) fn protobuf_numbers_change_only_if_the_version_is_replaced(site: &Site) -> Result<()> {
    let mut shop = Shop::open(site)?;
    shop.define("int32 price = 2;", "int32 width = 2;")?;
    shop.is_refused("allow_missing = true", &["the field size.width has changed its number from 1 to 2"])?;
    shop.define("sint32 net = 2;", "int32 width = 1;")?;
    shop.is_refused("fill = ['price=net']", &["the field price has changed its type from int32 to sint32"])?;
    shop.define("int32 net = 3;", "int32 width = 1;")?;
    shop.is_refused("fill = ['price=net']", &["the field price has changed its number from 2 to 3"])?;

    shop.define("int32 price = 3;", "int32 width = 1;")?;
    shop.send("price: 8")?;
    let consent = format!("replace_version = {}", newest_version(&shop.service)?);
    shop.is_refused(
        "",
        &["the field price has changed its number from 2 to 3", "first write all messages again", &consent],
    )?;
    shop.start(&consent)?;
    ensure!(
        shop.decoded()? == json!([{"id": "0", "price": 0, "size": {"width": 6}}, {"id": "1", "price": 8}])
    );
    shop.reaches_decoded()?;
    shop.start("")?;
    shop.send("price: 9")?;
    shop.reaches_decoded()
}

pub(crate) fn protobuf_enums_grow_but_keep_their_numbers(site: &Site) -> Result<()> {
    let item = |values: &str| format!("int32 price = 2; enum State {{ {values} }} State state = 3;");
    let mut shop = Shop::open(site)?;
    shop.service.kill();
    shop.define(&item("ACTIVE = 0; BLOCKED = 1;"), "int32 width = 1;")?;
    shop.send("state: BLOCKED")?;
    shop.start("")?;
    shop.reaches_decoded()?;
    shop.define(&item("UNKNOWN = 0; ACTIVE = 1; BLOCKED = 2;"), "int32 width = 1;")?;
    shop.is_refused("", &["the enum of the field state has changed", "restore ACTIVE = 0"])?;
    shop.define(&item("ACTIVE = 0; BLOCKED = 1; CLOSED = 2;"), "int32 width = 1;")?;
    shop.send("state: CLOSED")?;
    shop.start("")?;
    shop.reaches_decoded()
}

pub(crate) fn protobuf_names_a_removed_raw_field(site: &Site) -> Result<()> {
    let mut shop = Shop::open(site)?;
    shop.service.start(&format!("{PROTOBUF}raw_field = 'proto'\n{KEY}"))?;
    shop.service.until(Duration::from_millis(300), || {
        contains(&shop.service.run(&["schema", "./data"])?, &["  proto "])
    })?;
    shop.is_refused("", &["kafka.raw_field no longer names the field proto"])?;
    ensure!(!shop.service.log().contains("lacks the field"), "{}", shop.service.log());
    Ok(())
}
