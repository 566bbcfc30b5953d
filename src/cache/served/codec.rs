//! The stored form of a [`ServedState`]: the xxh3-128 of the message, then the message (`schemas/current.capnp`).

use std::collections::BTreeMap;

use capnp::message::{Builder, ReaderOptions};
use capnp::serialize;

use super::{ServedShard, ServedState, ServedStep, ServedType};
use crate::cache::SectionName;
use crate::environment::{milliseconds, time_of};
use crate::generated::current_capnp::current;
use crate::identifiers::{ContentHash, DatasetId, Fingerprint, KeySeed, MAX_NUMBER, Sequence, Version};
use crate::store::{ManifestReference, ObjectName};

const FORMAT_VERSION: u32 = 1;
const HASH_BYTES: usize = 16;

impl ServedState {
    /// Returns the stored bytes.
    pub(super) fn encode(&self) -> Vec<u8> {
        let mut message = Builder::new_default();
        self.build(message.init_root());
        let message = serialize::write_message_to_words(&message);
        [&ContentHash::of(&message).0, message.as_slice()].concat()
    }

    fn build(&self, mut root: current::Builder<'_>) {
        root.set_format_version(FORMAT_VERSION);
        root.set_dataset(&self.dataset.0);
        root.set_ring(self.ring.as_str());
        root.set_sequence(self.sequence.0);
        root.set_version(self.manifest.version.0);
        root.set_manifest_name(self.manifest.name().to_string());
        root.set_manifest_hash(&self.manifest.hash.0);
        root.set_confirmed_at(milliseconds(self.confirmed_at));
        root.set_key_seed(self.key_seed.0);
        root.set_schema_hash(&ContentHash::of(&self.schema).0);
        root.set_schema(&self.schema);
        if let Some(list) = &self.unfilled {
            root.set_unfilled(list.as_str());
        }
        root.set_has_packed_snapshots(self.has_packed_snapshots);
        let mut tags = root.reborrow().init_tags(self.tags.len() as u32);
        for (index, (key, value)) in (0..).zip(&self.tags) {
            let mut tag = tags.reborrow().get(index);
            tag.set_key(key.as_str());
            tag.set_value(value.as_str());
        }
        let mut types = root.init_types(self.types.len() as u32);
        for (index, part) in (0..).zip(&self.types) {
            part.build(types.reborrow().get(index));
        }
    }

    /// Decodes stored bytes.
    pub(in crate::cache) fn decode(bytes: &[u8]) -> capnp::Result<Self> {
        let (hash, mut message) = bytes.split_at_checked(HASH_BYTES).ok_or_else(|| invalid("the length"))?;
        if ContentHash::of(message).0 != hash {
            return Err(invalid("the hash"));
        }
        // Four times its words, so that a short message cannot claim long segments or lists.
        let options = *ReaderOptions::new().traversal_limit_in_words(Some(message.len() / 2));
        let message = serialize::read_message(&mut message, options)?;
        let root: current::Reader<'_> = message.get_root()?;
        let format = root.get_format_version();
        if format != FORMAT_VERSION {
            return Err(capnp::Error::failed(format!(
                "format version {format} is unknown, this release reads {FORMAT_VERSION}"
            )));
        }
        let name = ObjectName::parse(root.get_manifest_name()?.to_str()?);
        let Some(ObjectName::Manifest { version: version @ Version(..=MAX_NUMBER), attempt }) = name else {
            return Err(invalid("the name of the manifest"));
        };
        let mut tags = BTreeMap::new();
        for tag in root.get_tags()? {
            tags.insert(tag.get_key()?.to_string()?, tag.get_value()?.to_string()?);
        }
        let unfilled = if root.has_unfilled() { Some(root.get_unfilled()?.to_string()?) } else { None };
        Ok(Self {
            dataset: DatasetId(sixteen(root.get_dataset()?)?),
            ring: root.get_ring()?.to_string()?,
            sequence: Sequence(root.get_sequence()),
            manifest: ManifestReference {
                version,
                attempt,
                hash: ContentHash(sixteen(root.get_manifest_hash()?)?),
            },
            confirmed_at: time_of(root.get_confirmed_at()).ok_or_else(|| invalid("the time"))?,
            key_seed: KeySeed(root.get_key_seed()),
            schema: root.get_schema()?.to_vec(),
            tags,
            unfilled,
            has_packed_snapshots: root.get_has_packed_snapshots(),
            types: root.get_types()?.iter().map(read_type).collect::<capnp::Result<_>>()?,
        })
    }
}

impl ServedType {
    fn build(&self, mut target: current::type_sections::Builder<'_>) {
        target.set_name(self.name.as_str());
        target.set_record_count(self.record_count);
        target.set_fingerprint(&self.fingerprint.0.to_le_bytes());
        let mut base = target.reborrow().init_base(self.base.len() as u32);
        for (index, shard) in (0..).zip(&self.base) {
            let mut target = base.reborrow().get(index);
            build_name(shard.rows, target.reborrow().init_rows());
            build_name(shard.keys, target.init_keys());
        }
        let mut overlay = target.init_overlay(self.overlay.len() as u32);
        for (index, step) in (0..).zip(&self.overlay) {
            step.build(overlay.reborrow().get(index));
        }
    }
}

impl ServedStep {
    fn build(&self, mut target: current::overlay_step::Builder<'_>) {
        target.set_from(self.from.0);
        target.set_to(self.to.0);
        target.set_fingerprint_after(&self.fingerprint_after.0.to_le_bytes());
        let mut changes = target.reborrow().init_changes(self.changes.len() as u32);
        for (index, name) in (0..).zip(&self.changes) {
            build_name(*name, changes.reborrow().get(index));
        }
        if let Some(slots) = self.slots {
            build_name(slots, target.init_slots());
        }
    }
}

fn build_name(name: SectionName, mut target: current::section_name::Builder<'_>) {
    target.set_hash(&name.hash.0);
    target.set_length(name.length);
}

fn read_type(part: current::type_sections::Reader<'_>) -> capnp::Result<ServedType> {
    let read_shard = |shard: current::base_shard::Reader<'_>| {
        Ok(ServedShard { rows: read_name(shard.get_rows()?)?, keys: read_name(shard.get_keys()?)? })
    };
    Ok(ServedType {
        name: part.get_name()?.to_string()?,
        record_count: part.get_record_count(),
        fingerprint: read_fingerprint(part.get_fingerprint()?)?,
        base: part.get_base()?.iter().map(read_shard).collect::<capnp::Result<_>>()?,
        overlay: part.get_overlay()?.iter().map(read_step).collect::<capnp::Result<_>>()?,
    })
}

fn read_step(step: current::overlay_step::Reader<'_>) -> capnp::Result<ServedStep> {
    Ok(ServedStep {
        from: Version(step.get_from()),
        to: Version(step.get_to()),
        fingerprint_after: read_fingerprint(step.get_fingerprint_after()?)?,
        changes: step.get_changes()?.iter().map(read_name).collect::<capnp::Result<_>>()?,
        slots: if step.has_slots() { Some(read_name(step.get_slots()?)?) } else { None },
    })
}

fn read_name(name: current::section_name::Reader<'_>) -> capnp::Result<SectionName> {
    Ok(SectionName { hash: ContentHash(sixteen(name.get_hash()?)?), length: name.get_length() })
}

fn read_fingerprint(bytes: &[u8]) -> capnp::Result<Fingerprint> {
    Ok(Fingerprint(u128::from_le_bytes(sixteen(bytes)?)))
}

fn sixteen(bytes: &[u8]) -> capnp::Result<[u8; 16]> {
    bytes.try_into().map_err(|_| invalid("the length of a hash"))
}

fn invalid(what: &str) -> capnp::Error {
    capnp::Error::failed(format!("{what} is wrong"))
}
