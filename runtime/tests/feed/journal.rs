//! A source in memory: a list of writes to a table of prices. A position is a number of writes.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, Mutex, MutexGuard};
use std::time::Duration;

use anyhow::Result;
use futures::StreamExt;
use futures::stream::{self, BoxStream};
use hollowcast::dynamic::RecordBuilder;
use hollowcast::internal::prelude::*;
use hollowcast::producer::{ChangeWriter, Memory, Standby, Writer};
use hollowcast::schema::{DeclaredType, MemberDeclaration, SchemaDeclaration};
use hollowcast::{Dataset, Error, ErrorKind, Producer, Schema, State};
use hollowcast_runtime::feed::{Batch, ChangeSource, CopyAgain, Description, FullCopy};

/// An id and its new price, or `None` for a deletion.
pub(crate) type Write = (u64, Option<u64>);

/// A change to this price cannot be written.
pub(crate) const INVALID_PRICE: u64 = 666;

/// Clones share their content.
#[derive(Clone)]
pub(crate) struct Journal {
    content: Arc<Mutex<Content>>,
    /// Reads the dataset through a client without faults.
    reader: Arc<tokio::sync::Mutex<Standby>>,
}

#[derive(Default)]
pub(crate) struct Content {
    pub(crate) writes: Vec<Write>,
    /// This many writes can be copied, but not followed.
    pub(crate) forgotten: usize,
    pub(crate) breaks_off_copies: bool,
    /// No version can be described meanwhile.
    pub(crate) hangs: bool,
    pub(crate) copies: usize,
    pub(crate) copy_every: Option<Duration>,
    /// Is added to the size of each batch.
    pub(crate) extra_bytes: usize,
    /// The field of a further type, which has no records. With an empty name, the type has only its key.
    pub(crate) note: Option<(&'static str, DeclaredType)>,
    /// Each acknowledged position, with that of the newest version in the store at that moment.
    pub(crate) acknowledged: Vec<(usize, Option<usize>)>,
}

impl Journal {
    pub(crate) fn new(dataset: Dataset) -> Self {
        let reader = Producer::builder(&dataset, Schema::default()).memory(Memory::Heap);
        Self { content: Arc::default(), reader: Arc::new(reader.stand_by().unwrap().into()) }
    }

    pub(crate) fn content(&self) -> MutexGuard<'_, Content> {
        self.content.lock().unwrap()
    }

    /// Loads the newest version from the store.
    pub(crate) async fn newest(&self) -> Option<Arc<State>> {
        self.reader.lock().await.newest().await.unwrap().cloned()
    }

    /// Returns the unfilled fields of the version that was loaded last, as JSON.
    pub(crate) async fn unfilled(&self) -> String {
        self.reader.lock().await.unfilled_fields().to_json()
    }

    /// Waits for the writes after a position.
    async fn batch(&self, after: usize) -> Result<Batch<Self>> {
        while self.content().writes.len() == after {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        let content = self.content();
        if after < content.forgotten {
            return Err(CopyAgain("the journal has forgotten writes".to_owned()).into());
        }
        let changes = content.writes[after..].to_vec();
        let (bytes, writes) = (size_of_val(&*changes) + content.extra_bytes, changes.len() as u64);
        Ok(Batch { changes, position: content.writes.len(), bytes, writes, behind: 0 })
    }
}

impl ChangeSource for Journal {
    const NAME: &'static str = "a journal";

    type Position = usize;
    type Record = (u64, u64);
    type Change = Write;

    async fn admit(&mut self, newest: hollowcast::Result<Option<&State>>) -> Result<()> {
        self.resume(newest?).await.map(drop)
    }

    async fn resume(&mut self, newest: Option<&State>) -> Result<Option<usize>> {
        let foreign = || Error::new(ErrorKind::Conflict, "not from a journal");
        Ok(newest.map(|newest| position(newest).ok_or_else(foreign)).transpose()?)
    }

    fn copy_every(&self) -> Option<Duration> {
        self.content().copy_every
    }

    async fn copy(&mut self) -> Result<FullCopy<Self>> {
        let mut content = self.content();
        content.copies += 1;
        let last: BTreeMap<_, _> = content.writes.iter().copied().collect();
        let mut pages: Vec<_> =
            last.into_iter().filter_map(|(id, price)| Some(Ok(vec![(id, price?)]))).collect();
        if content.breaks_off_copies {
            pages.insert(1, Err(anyhow::anyhow!("the copy broke off")));
        }
        Ok(FullCopy {
            position: content.writes.len(),
            message: "copy".to_owned(),
            pages: stream::iter(pages).boxed(),
        })
    }

    fn follow(&mut self, after: &usize) -> BoxStream<'static, Result<Batch<Self>>> {
        let batches = stream::try_unfold((self.clone(), *after), |(journal, after)| async move {
            let batch = journal.batch(after).await?;
            let position = batch.position;
            anyhow::Ok(Some((batch, (journal, position))))
        });
        batches.boxed()
    }

    async fn describe(&mut self, _: &State, position: &usize, _: &[Write]) -> Result<Description> {
        while self.content().hangs {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
        Ok(Description {
            schema: schema_with(self.content().note.clone()),
            tags: [("journal.position".to_owned(), position.to_string())].into(),
        })
    }

    fn write_records(&self, writer: &Writer, records: &[(u64, u64)]) -> hollowcast::Result<()> {
        let index = writer.type_index("Price")?;
        records.iter().try_for_each(|(id, price)| writer.add_words(index, record(*id, *price).words()))
    }

    fn write_changes(&self, writer: &ChangeWriter, changes: &[Write]) -> hollowcast::Result<()> {
        let index = writer.type_index("Price")?;
        changes.iter().try_for_each(|(id, price)| match price {
            Some(INVALID_PRICE) => Err(Error::new(ErrorKind::Invalid, "no such price")),
            Some(price) => writer.upsert_words(index, record(*id, *price).words()),
            None => writer.delete_key("Price", *id),
        })
    }

    async fn acknowledge(&mut self, acknowledged: &usize) -> Result<()> {
        let committed = self.newest().await.as_deref().and_then(position);
        self.content().acknowledged.push((*acknowledged, committed));
        Ok(())
    }
}

pub(crate) fn position(state: &State) -> Option<usize> {
    state.tags().get("journal.position")?.parse().ok()
}

pub(crate) fn schema() -> Schema {
    schema_with(None)
}

pub(crate) fn schema_with(note: Option<(&str, DeclaredType)>) -> Schema {
    let mut declaration = SchemaDeclaration::default();
    let fields = [("id", 0), ("price", 1)];
    let fields = fields.map(|(name, number)| MemberDeclaration::field(name, number, DeclaredType::UInt64));
    declaration.add_type("Price", &["id"], fields.to_vec());
    if let Some((name, value_type)) = note {
        let field = (!name.is_empty()).then(|| MemberDeclaration::field(name, 1, value_type));
        declaration.add_type("Note", &["id"], [fields[0].clone()].into_iter().chain(field).collect());
    }
    Schema::from_declaration(&declaration).unwrap()
}

pub(crate) fn record(id: u64, price: u64) -> RecordBuilder {
    static SCHEMA: LazyLock<Schema> = LazyLock::new(schema);
    let schema = &*SCHEMA;
    let layout = schema.structure(schema.record_type(schema.find_type("Price").unwrap()).structure);
    let mut record = RecordBuilder::new();
    let root = record.root(layout.data_words, layout.pointer_words).unwrap();
    record.set_bits(root, &layout.fields[0], id);
    record.set_bits(root, &layout.fields[1], price);
    record
}
