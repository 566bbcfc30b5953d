//! The metrics of consumers.

use hollowcast::internal::consumer::{Family, Meter, Sample};
use napi::{Env, Unknown};
use serde_json::json;

use crate::Addon;
use crate::exports::Arguments;
use crate::failure::Result;
use crate::values::{argument, create, handle_of};

/// Returns the families of one consumer as JSON.
pub(crate) fn metrics<'c>(addon: &Addon, env: &'c Env, [consumer, ..]: Arguments<'c>) -> Result<Unknown<'c>> {
    let sample = |Sample { name, labels, value }| json!({"name": name, "labels": labels.into_iter().collect::<serde_json::Value>(), "value": value});
    let family = |Family { name, kind, help, samples }| {
        let samples: Vec<_> = samples.into_iter().map(sample).collect();
        json!({"name": name, "kind": kind, "help": help, "samples": samples})
    };
    let families = addon.consumers.borrow().families(handle_of(consumer)?);
    create(env, families.into_iter().map(family).collect::<serde_json::Value>().to_string())
}

pub(crate) fn text<'c>(addon: &Addon, env: &'c Env, [consumers, ..]: Arguments<'c>) -> Result<Unknown<'c>> {
    let mut families = Vec::new();
    for consumer in argument::<Vec<u32>>(consumers)? {
        families.extend(addon.consumers.borrow().families(consumer as usize));
    }
    create(env, Meter::text(families))
}
