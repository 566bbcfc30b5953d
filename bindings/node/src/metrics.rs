//! The metrics of consumers.

use hollowcast::internal::consumer::{Family, Meter, Sample};
use serde_json::json;

use crate::Addon;
use crate::failure::Result;
use crate::node_api::{Arguments, Env, Value};

/// Returns the families of one consumer as JSON.
pub(crate) fn metrics<'c>(addon: &Addon, env: Env<'c>, [consumer, ..]: Arguments<'c>) -> Result<Value<'c>> {
    let sample = |Sample { name, labels, value }| json!({"name": name, "labels": labels.into_iter().collect::<serde_json::Value>(), "value": value});
    let family = |Family { name, kind, help, samples }| {
        let samples: Vec<_> = samples.into_iter().map(sample).collect();
        json!({"name": name, "kind": kind, "help": help, "samples": samples})
    };
    let families = addon.consumers.borrow().families(env.handle(consumer)?);
    env.string(&families.into_iter().map(family).collect::<serde_json::Value>().to_string())
}

pub(crate) fn text<'c>(addon: &Addon, env: Env<'c>, [consumers, ..]: Arguments<'c>) -> Result<Value<'c>> {
    let mut families = Vec::new();
    for at in 0..env.array_length(consumers).unwrap_or(0) {
        families.extend(addon.consumers.borrow().families(env.handle(env.element(consumers, at)?)?));
    }
    env.string(&Meter::text(families))
}
