//! The messages for the next version. Only the place of the last one of each key stays in memory.

use std::collections::HashMap;
use std::sync::Arc;

use anyhow::{Context, Result};

use super::journal::{Journal, Span, Window};
use super::key::{self, KeyPart};
use super::kind::Kind;
use super::message::{Body, Message};
use super::setup::Setup;

pub(super) struct Backlog {
    journal: Journal,
    /// For each topic and key, the last message and its partition.
    last: Vec<HashMap<u128, (Span, i32)>>,
    kinds: Vec<[Option<Arc<Kind>>; 2]>,
    /// For each topic and key, the last message that arrived after a younger one from another partition. They are linked like the others.
    overtaken: HashMap<(usize, u128), Span>,
    /// For the topic and old key of each record that needs values from there, the last message. [`Self::finish`] finds it.
    old_keys: HashMap<(usize, u128), Option<Span>>,
}

/// A message in a backlog.
pub(super) struct Entry {
    pub(super) message: Message,
    /// The message before it that has its key.
    pub(super) earlier: Option<Span>,
}

impl Backlog {
    pub(super) fn new(setup: &Setup) -> Self {
        let last = vec![HashMap::new(); setup.topics.len()];
        Self {
            journal: Journal::new(setup.folder.clone()),
            last,
            kinds: Vec::new(),
            overtaken: HashMap::new(),
            old_keys: HashMap::new(),
        }
    }

    pub(super) fn push(&mut self, message: &Message) -> Result<()> {
        if !message.other_key.is_empty() && lacks_values(message) {
            self.old_keys.insert((message.topic, key::identity(&message.other_key)), None);
        }
        let earlier = self.last[message.topic].get(&message.identity).copied();
        // Partitions are read in any order, and a key moves to another one when their number grows.
        if let Some((span, _)) = earlier.filter(|(_, partition)| *partition != message.partition)
            && self.read(span, &mut Window::default())?.message.timestamp_ms > message.timestamp_ms
        {
            let key = (message.topic, message.identity);
            let span = self.append(message, self.overtaken.get(&key).copied())?;
            self.overtaken.insert(key, span);
            return Ok(());
        }
        let span = self.append(message, earlier.map(|(span, _)| span))?;
        self.last[message.topic].insert(message.identity, (span, message.partition));
        Ok(())
    }

    fn append(&mut self, message: &Message, earlier: Option<Span>) -> Result<Span> {
        let address =
            |kinds: &[Option<Arc<Kind>>; 2]| kinds.each_ref().map(|kind| kind.as_ref().map(Arc::as_ptr));
        let known = self.kinds.iter().rposition(|kinds| address(kinds) == address(&message.kinds));
        let kinds = known
            .or_else(|| self.kinds.iter().position(|kinds| *kinds == message.kinds))
            .unwrap_or_else(|| {
                self.kinds.push(message.kinds.clone());
                self.kinds.len() - 1
            });
        self.journal.append(|out| write(message, kinds, earlier.unwrap_or_default(), out))
    }

    /// Puts the overtaken messages of a key among its others, if a record may need values from them. Call it after the last push.
    pub(super) fn order_overtaken(&mut self) -> Result<()> {
        let mut window = Window::default();
        for ((topic, identity), overtaken) in std::mem::take(&mut self.overtaken) {
            let (last, partition) = self.last[topic][&identity];
            let Entry { message: newest, earlier } = self.read(last, &mut window)?;
            if !lacks_values(&newest) && !self.old_keys.contains_key(&(topic, identity)) {
                continue;
            }
            let mut all = Vec::new();
            for mut next in [earlier, Some(overtaken)] {
                while let Some(span) = next {
                    let Entry { message, earlier } = self.read(span, &mut window)?;
                    all.push((message.timestamp_ms, message.partition, message.offset, span));
                    next = earlier;
                }
            }
            // Within a partition, the offsets prevail over the times.
            all.sort_unstable_by_key(|&(_, partition, offset, _)| (partition, offset));
            for at in 1..all.len() {
                if all[at].1 == all[at - 1].1 {
                    all[at].0 = all[at].0.max(all[at - 1].0);
                }
            }
            all.sort_unstable();
            let mut earlier = None;
            for (.., span) in all {
                let message = self.read(span, &mut window)?.message;
                earlier = Some(self.append(&message, earlier)?);
            }
            let last = self.append(&newest, earlier)?;
            self.last[topic].insert(identity, (last, partition));
        }
        Ok(())
    }

    /// Returns the last message of each key, for each topic in the order of arrival. Nothing may be pushed afterwards.
    pub(super) fn finish(&mut self) -> Vec<Vec<Span>> {
        for ((topic, identity), span) in &mut self.old_keys {
            *span = self.last[*topic].get(identity).map(|(span, _)| *span);
        }
        let spans = std::mem::take(&mut self.last).into_iter().map(|last| {
            let mut spans: Vec<_> = last.into_values().map(|(span, _)| span).collect();
            spans.sort_unstable();
            spans
        });
        spans.collect()
    }

    pub(super) fn has_schemas(&self) -> bool {
        self.kinds.iter().any(|[_, row]| row.is_some())
    }

    /// Returns the last message of the key that a record had before.
    pub(super) fn last_of_old_key(&self, record: &Message) -> Option<Span> {
        *self.old_keys.get(&(record.topic, key::identity(&record.other_key)))?
    }

    pub(super) fn read(&self, span: Span, window: &mut Window) -> Result<Entry> {
        self.parse(&mut Fields(self.journal.read(span, window)?))
            .context("the temporary file with Kafka's messages is damaged")
    }

    fn parse(&self, fields: &mut Fields<'_>) -> Option<Entry> {
        let earlier = Span { start: fields.number()?, length: fields.number()? };
        let message = Message {
            topic: fields.number()? as usize,
            partition: fields.number()? as i32,
            offset: fields.number()? as i64,
            timestamp_ms: fields.number()? as i64,
            identity: 0,
            kinds: self.kinds.get(fields.number()? as usize)?.clone(),
            key: fields.list(Fields::key_part)?,
            other_key: fields.list(Fields::key_part)?,
            body: match fields.number()? {
                0 => Body::Deletion,
                1 => Body::Invalid(fields.text()?),
                _ => Body::Record { json: fields.bytes()?, unavailable: fields.list(Fields::text)? },
            },
        };
        Some(Entry { message, earlier: (earlier.length > 0).then_some(earlier) })
    }
}

fn lacks_values(message: &Message) -> bool {
    matches!(&message.body, Body::Record { unavailable, .. } if !unavailable.is_empty())
}

fn write(message: &Message, kinds: usize, earlier: Span, out: &mut Vec<u8>) {
    let Message { topic, partition, offset, timestamp_ms, key, other_key, body, .. } = message;
    let place = [*topic as u64, *partition as u64, *offset as u64, *timestamp_ms as u64];
    for number in [earlier.start, earlier.length].into_iter().chain(place).chain([kinds as u64]) {
        push_number(number, out);
    }
    for key in [key, other_key] {
        push_number(key.len() as u64, out);
        for KeyPart { name, cell, is_text } in key {
            push_bytes(name.as_bytes(), out);
            push_bytes(cell.as_bytes(), out);
            push_number((*is_text).into(), out);
        }
    }
    match body {
        Body::Deletion => push_number(0, out),
        Body::Invalid(reason) => {
            push_number(1, out);
            push_bytes(reason.as_bytes(), out);
        }
        Body::Record { json, unavailable } => {
            push_number(2, out);
            push_bytes(json, out);
            push_number(unavailable.len() as u64, out);
            unavailable.iter().for_each(|name| push_bytes(name.as_bytes(), out));
        }
    }
}

/// Writes seven bits a byte.
fn push_number(mut number: u64, out: &mut Vec<u8>) {
    while number >= 0x80 {
        out.push(number as u8 | 0x80);
        number >>= 7;
    }
    out.push(number as u8);
}

fn push_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    push_number(bytes.len() as u64, out);
    out.extend_from_slice(bytes);
}

/// The unread part of an entry.
struct Fields<'b>(&'b [u8]);

impl Fields<'_> {
    fn number(&mut self) -> Option<u64> {
        let last = self.0.iter().position(|byte| *byte < 0x80)?;
        Some(
            self.0
                .split_off(..=last)?
                .iter()
                .rev()
                .fold(0, |number, byte| number << 7 | u64::from(byte & 0x7f)),
        )
    }

    fn bytes(&mut self) -> Option<Vec<u8>> {
        let length = self.number()? as usize;
        self.0.split_off(..length).map(<[u8]>::to_vec)
    }

    fn text(&mut self) -> Option<String> {
        String::from_utf8(self.bytes()?).ok()
    }

    fn key_part(&mut self) -> Option<KeyPart> {
        Some(KeyPart { name: self.text()?, cell: self.text()?, is_text: self.number()? == 1 })
    }

    fn list<T>(&mut self, element: impl Fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        (0..self.number()?).map(|_| element(self)).collect()
    }
}
