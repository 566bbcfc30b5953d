//! What `--check` finds in messages.

use anyhow::{Context, Result, ensure};
use hollowcast_kafka_trials::{Service, Topic};
use serde_json::{Value, json};

use crate::debezium::{DEBEZIUM, change, key};
use crate::{Site, contains};

fn check(service: &Service, settings: &str) -> Result<String> {
    service.configure(settings)?;
    service.run(&["produce", "--config", "produce.toml", "--check"])
}

pub(crate) fn settings_that_lose_data_are_named(site: &Site) -> Result<()> {
    let fields = json!([
        {"type": "int32", "field": "id"},
        {"type": "int32", "optional": false, "default": 0, "field": "sold"},
        {"type": "int32", "optional": true, "default": 5, "field": "stock"},
    ]);
    let stock = |stock: Value| change(&fields, "c", json!({"id": 1, "sold": 0, "stock": stock}));
    let price = |price: &str| json!({"op": "c", "after": {"id": 1, "price": price}}).to_string();
    let columns = format!("{DEBEZIUM}[source]\ncolumns = ['price=decimal(9,2)']");
    // Settings, harmless messages, a harmful one, and the setting that the warning names.
    let cases = [
        (DEBEZIUM, vec![stock(json!(7))], stock(json!(5)), Some("replace.null.with.default=false")),
        (DEBEZIUM, vec![stock(Value::Null)], stock(json!(5)), None),
        (&columns, vec![price("19.99")], price("B88="), Some("schemas.enable=true")),
    ];
    for (number, (settings, harmless, harmful, named)) in cases.into_iter().enumerate() {
        let topic = Topic::create(site.broker, &format!("{}{number}", site.name), 1, &[])?;
        let service = Service::new(&site.program, &[("Item", &topic)])?;
        harmless.iter().try_for_each(|value| topic.put(key(1), value))?;
        ensure!(!check(&service, settings)?.contains("warning: "), "harmless messages give a warning");
        topic.put(key(1), harmful)?;
        let lines = check(&service, settings)?;
        match named {
            Some(named) => contains(&lines, &["warning: ", named])?,
            None => ensure!(!lines.contains("warning: "), "{lines}"),
        }
    }
    Ok(())
}

pub(crate) fn the_check_decodes_the_last_messages(site: &Site) -> Result<()> {
    const SKIP: &str = "invalid = 'skip'";
    let (topic, service) = site.open(1, &[])?;
    let refusal =
        |settings| check(&service, settings).err().context("the check passes").map(|it| it.to_string());
    check(&service, "")?;
    topic.put("a", "{ no JSON")?;
    contains(&refusal("")?, &["partition 0, offset 0"])?;
    contains(&refusal(SKIP)?, &["none of the last messages"])?;
    topic.put("b", "{}")?;
    contains(&refusal("")?, &["nothing is published until"])?;
    contains(&check(&service, SKIP)?, &["warning: skips", "offset 0"])?;
    topic.remove("a")?;
    check(&service, "")?;
    contains(&refusal(DEBEZIUM)?, &["check kafka.envelope"])
}
