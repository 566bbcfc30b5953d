//! The rules that a leader applies to namespaces and writes, so that a feed can publish all of them.

#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use hollowcast::internal::wire::StructReader;
use hollowcast::schema::{Compatibility, StructIndex};
use hollowcast::{Result, Schema};
use hollowcast_kv_client::internal::quoted;
use hollowcast_kv_client::{Content, MAX_VALUE_BYTES, Namespace, Operation};
use parking_lot::RwLock;

use crate::{Mapping, invalid};

const MAX_NAME_BYTES: usize = 64;
/// Each namespace takes one of the 256 tags of a version.
const MAX_NAMESPACES: usize = 250;
/// All schemas are part of the topology, which has to fit into a message.
const MAX_SCHEMA_BYTES: usize = 2 << 20;
/// Longer values are also measured in the form that a restore writes.
const SHORT_VALUE_BYTES: usize = 4096;

/// Checks namespaces, and the keys and values in them. An error is a message for the user.
#[derive(Default)]
pub struct NamespaceRules {
    compiled: RwLock<HashMap<String, Arc<Mapping>>>,
}

impl NamespaceRules {
    /// Checks a new or changed namespace against those that exist.
    pub fn check_namespace(
        &self,
        namespace: &Namespace,
        existing: &BTreeMap<String, Namespace>,
    ) -> Result<(), String> {
        let check = || {
            let others: Vec<_> = existing.values().filter(|other| other.name != namespace.name).collect();
            check_name(&namespace.name)?;
            check_limits(namespace, &others)?;
            let mapping = Mapping::new(namespace)?;
            if let Some(old) = existing.get(&namespace.name) {
                check_growth(&*self.mapping(old)?, &mapping)?;
            }
            let add = |schema, other| self.mapping(other)?.added_to(schema);
            mapping.added_to(others.into_iter().try_fold(Schema::default(), add)?)
        };
        check().map(drop).map_err(|error| error.to_string())
    }

    /// Checks that the keys and values of operations fit their namespace.
    pub fn check_operations(&self, namespace: &Namespace, operations: &[Operation]) -> Result<(), String> {
        let checked = self.mapping(namespace).and_then(|mapping| check_entries(&mapping, operations));
        checked.map_err(|error| error.to_string())
    }

    fn mapping(&self, namespace: &Namespace) -> Result<Arc<Mapping>> {
        if let Some(known) =
            self.compiled.read().get(&namespace.name).filter(|known| known.namespace == *namespace)
        {
            return Ok(Arc::clone(known));
        }
        let mapping = Arc::new(Mapping::new(namespace)?);
        self.compiled.write().insert(namespace.name.clone(), Arc::clone(&mapping));
        Ok(mapping)
    }
}

fn check_entries(mapping: &Mapping, operations: &[Operation]) -> Result<()> {
    let mut encoder = mapping.encoder();
    operations.iter().try_for_each(|Operation { key, value, .. }| {
        let Some(value) = value else { return mapping.key_bytes(key).map(drop) };
        let record = encoder.record(key, value)?;
        if value.len() <= SHORT_VALUE_BYTES || mapping.namespace.content() != Content::Records {
            return Ok(());
        }
        match mapping.operation(StructReader::root(record)?)?.value().len() {
            ..=MAX_VALUE_BYTES => Ok(()),
            bytes => Err(invalid(format!(
                "the value of {} has {bytes} bytes with all its fields, and the limit is {MAX_VALUE_BYTES}; split it over several keys",
                quoted(key)
            ))),
        }
    })
}

fn check_name(name: &str) -> Result<()> {
    let is_valid = name.len() <= MAX_NAME_BYTES
        && name.starts_with(|first: char| first.is_ascii_lowercase())
        && name.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_'));
    if is_valid {
        return Ok(());
    }
    Err(invalid(format!(
        "{} cannot name a namespace; use up to {MAX_NAME_BYTES} small letters, digits, - and _, and begin with a letter",
        quoted(name.as_bytes())
    )))
}

fn check_limits(namespace: &Namespace, others: &[&Namespace]) -> Result<()> {
    let bytes = namespace.schema.len() + others.iter().map(|other| other.schema.len()).sum::<usize>();
    if others.len() < MAX_NAMESPACES && bytes <= MAX_SCHEMA_BYTES {
        return Ok(());
    }
    Err(invalid(format!(
        "the cluster would have {} namespaces with {bytes} bytes of schemas, and the limits are {MAX_NAMESPACES} and {MAX_SCHEMA_BYTES}; tell keys apart by a prefix instead",
        others.len() + 1
    )))
}

/// Fails unless each value of `old` means the same in `new`.
fn check_growth(old: &Mapping, new: &Mapping) -> Result<()> {
    let content = old.namespace.content();
    let reason = if content != new.namespace.content() {
        format!("it holds {}", content.as_str_name().to_lowercase())
    } else if old.type_name() != new.type_name() {
        format!("its type is {}", old.type_name())
    } else if let Compatibility::Break(reasons) = old.schema().compatibility(new.schema()) {
        reasons.join("; ")
    } else if new.schema().compatibility(old.schema()) != Compatibility::Same {
        "the new schema lacks fields, enumerants or references of the present one".to_owned()
    } else if let Some(group) =
        optional_groups(old.schema()).find(|group| optional_groups(new.schema()).all(|kept| kept != *group))
    {
        format!("{group} would be an object instead of an optional value")
    } else {
        return Ok(());
    };
    Err(invalid(format!(
        "namespace {} cannot be changed like this: {reason}; a schema only grows, so create another namespace",
        old.namespace.name
    )))
}

fn optional_groups(schema: &Schema) -> impl Iterator<Item = &str> {
    (0..)
        .zip(schema.structs())
        .filter_map(|(at, group)| schema.optional_value(StructIndex(at)).map(|_| &*group.name))
}
