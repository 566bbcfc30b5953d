//! Packages, their sources and the maintainers of these, and a model of them in plain maps.

use std::collections::{BTreeMap, BTreeSet};

use hollowcast::consumer::ConsumerBuilder;
use hollowcast::environment::{Random, SeededRandom};
use hollowcast::internal::prelude::*;
use hollowcast::producer::ChangeWriter;
use hollowcast::schema::Type::{List, Struct, Text, UInt16, UInt32};
use hollowcast::schema::{DeclaredType, MemberDeclaration, SchemaDeclaration};
use hollowcast::state::{IndexDefinition, Row};
use hollowcast::{Producer, Result, Schema};
use serde_json::json;

use crate::support::published;

pub(super) const NAMES: [&str; 5] = ["Ada", "Alan", "Grace", "Lin", "Linus"];
pub(super) const TAGS: [&str; 4] = ["game", "gui", "net", "text"];
/// Each word as it is written, and in lower case.
pub(super) const WORDS: [(&str, &str); 6] = [
    ("Chess", "chess"),
    ("ENGINE", "engine"),
    ("english", "english"),
    ("ÉCHECS", "échecs"),
    ("x11", "x11"),
    ("象棋", "象棋"),
];
const SEPARATORS: [&str; 6] = [" ", ", ", "_", "\u{a0}", "\u{2014}", "\u{3002}"];

pub(super) struct Dice(pub(super) SeededRandom);

impl Dice {
    pub(super) fn below(&self, limit: u32) -> u32 {
        (self.0.next_u64() % u64::from(limit)) as u32
    }

    pub(super) fn of<T: Copy>(&self, items: &[T]) -> T {
        items[self.below(items.len() as u32) as usize]
    }

    fn maybe<T>(&self, value: T) -> Option<T> {
        (self.below(5) > 0).then_some(value)
    }

    pub(super) fn several<T>(&self, most: u32, one: impl Fn() -> T) -> Vec<T> {
        (0..self.below(most + 1)).map(|_| one()).collect()
    }

    /// Joins words by any separators.
    pub(super) fn text<'w>(&self, words: impl IntoIterator<Item = &'w str>) -> String {
        words.into_iter().flat_map(|word| [self.of(&SEPARATORS), word]).collect()
    }
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Maintainer {
    pub(super) name: Option<&'static str>,
    pub(super) mentor: Option<u32>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Source {
    pub(super) maintainer: Option<u32>,
    pub(super) uploaders: Vec<u32>,
}

/// A name and a release.
pub(super) type SourceKey = (&'static str, u16);

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Package {
    pub(super) source: Option<SourceKey>,
    pub(super) depends: Vec<u32>,
    pub(super) tags: Vec<&'static str>,
    pub(super) size: Option<u32>,
    pub(super) summary: Option<String>,
    /// Those of the summary, in lower case.
    pub(super) words: Vec<&'static str>,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Catalogue {
    pub(super) maintainers: BTreeMap<u32, Maintainer>,
    pub(super) sources: BTreeMap<SourceKey, Source>,
    pub(super) packages: BTreeMap<u32, Package>,
}

pub(crate) fn reference(
    name: &str,
    ordinal: u16,
    value_type: DeclaredType,
    target: &str,
) -> MemberDeclaration {
    let mut field = MemberDeclaration::field(name, ordinal, value_type);
    if let MemberDeclaration::Field { references, .. } = &mut field {
        *references = Some(target.to_owned());
    }
    field
}

fn optional_reference(name: &str, ordinal: u16, target: &str) -> MemberDeclaration {
    let none = MemberDeclaration::field("none", ordinal, DeclaredType::Void);
    let members = vec![none, reference("value", ordinal + 1, UInt32, target)];
    MemberDeclaration::group(name, vec![MemberDeclaration::Union { members }])
}

/// The schema, with `more` fields of `Source` from the ordinal 5 on.
pub(super) fn schema(more: Vec<MemberDeclaration>) -> Schema {
    let (field, mut declaration) = (MemberDeclaration::field, SchemaDeclaration::default());
    let key = vec![field("name", 0, Text), field("release", 1, UInt16)];
    let maintainer =
        vec![field("id", 0, UInt32), field("name", 1, Text), optional_reference("mentor", 2, "Maintainer")];
    let source = vec![
        optional_reference("maintainer", 2, "Maintainer"),
        reference("uploaders", 4, List(Box::new(UInt32)), "Maintainer"),
    ];
    let package = vec![
        field("id", 0, UInt32),
        reference("source", 1, Struct("SourceKey".into()), "Source"),
        reference("depends", 2, List(Box::new(UInt32)), "Package"),
        field("tags", 3, List(Box::new(Text))),
        MemberDeclaration::optional("size", 4, UInt32),
        field("summary", 6, Text),
        field("file", 7, Text),
    ];
    declaration.add_type("Maintainer", &["id"], maintainer);
    declaration.add_type("Source", &["name", "release"], [key.clone(), source, more].concat());
    declaration.add_type("Package", &["id"], package);
    declaration.add_struct("SourceKey", key);
    Schema::from_declaration(&declaration).unwrap()
}

pub(super) fn with_indexes(builder: ConsumerBuilder) -> ConsumerBuilder {
    let hash = |name, field| IndexDefinition::hash(name, "Package", [field]);
    let sorted = |name, fields: &str| IndexDefinition::sorted(name, "Package", fields.split(' '));
    let indexes = [
        hash("maintainer", "source.maintainer.name"),
        hash("mentor's mentor", "source.maintainer.mentor.mentor.name"),
        hash("source", "source.name"),
        hash("needs", "depends.tags"),
        hash("needs word", "depends.summary:words"),
        hash("tag", "tags"),
        hash("file", "file"),
        hash("words", "summary:words"),
        sorted("uploader", "source.uploaders.name"),
        sorted("text", "summary:words"),
        sorted("size", "size id"),
        sorted("tags", "tags id"),
    ];
    indexes.into_iter().fold(builder, ConsumerBuilder::index)
}

pub(super) fn ids<'s>(rows: impl IntoIterator<Item = Row<'s>>) -> Vec<u32> {
    rows.into_iter().map(|row| row.with_record(|record| record.u32(0))).collect()
}

impl Catalogue {
    /// Writes or removes `count` packages with numbers below `most`, and a few other records. Many references dangle.
    pub(super) fn change(&mut self, dice: &Dice, count: u32, most: u32) {
        let (person, source) = (|| dice.below(12), || (dice.of(&["a", "b", "c", ""]), dice.below(5) as u16));
        for _ in 0..dice.below(2) + count.min(120) / 8 {
            let maintainer = Maintainer { name: dice.maybe(dice.of(&NAMES)), mentor: dice.maybe(person()) };
            put(&mut self.maintainers, person(), dice.maybe(maintainer));
        }
        for _ in 0..dice.below(2) + count.min(120) / 4 {
            let record = Source { maintainer: dice.maybe(person()), uploaders: dice.several(3, person) };
            put(&mut self.sources, source(), dice.maybe(record));
        }
        for _ in 0..count {
            let words = dice.maybe(dice.several(4, || dice.of(&WORDS)));
            let package = Package {
                source: dice.maybe(source()),
                depends: dice.several(2, || dice.below(most)),
                tags: dice.several(5, || dice.of(&TAGS)),
                size: dice.maybe(dice.below(400)),
                summary: words.as_ref().map(|words| dice.text(words.iter().map(|word| word.0))),
                words: words.iter().flatten().map(|word| word.1).collect(),
            };
            put(&mut self.packages, dice.below(most), dice.maybe(package));
        }
    }

    /// Publishes what differs from `before`, and a source that nothing refers to, so that there is always a change.
    pub(super) async fn publish(&self, before: &Self, producer: &mut Producer) {
        let unused = json!({"name": "unused", "release": producer.version().0});
        let written = producer.incremental(|writer| {
            writer.upsert_serialized("Source", &unused)?;
            self.write(before, writer)
        });
        published(written.await);
    }

    fn write(&self, before: &Self, writer: &ChangeWriter) -> Result<()> {
        for id in differing(&before.maintainers, &self.maintainers) {
            match self.maintainers.get(&id) {
                Some(it) => writer.upsert_serialized(
                    "Maintainer",
                    &json!({"id": id, "name": it.name, "mentor": it.mentor}),
                )?,
                None => writer.delete_key("Maintainer", id)?,
            }
        }
        for key in differing(&before.sources, &self.sources) {
            let Some(Source { maintainer, uploaders }) = self.sources.get(&key) else {
                writer.delete_key("Source", key)?;
                continue;
            };
            let record =
                json!({"name": key.0, "release": key.1, "maintainer": maintainer, "uploaders": uploaders});
            writer.upsert_serialized("Source", &record)?;
        }
        for id in differing(&before.packages, &self.packages) {
            let Some(Package { source, depends, tags, size, summary, .. }) = self.packages.get(&id) else {
                writer.delete_key("Package", id)?;
                continue;
            };
            let source = source.map(|(name, release)| json!({"name": name, "release": release}));
            let record = json!({
                "id": id, "source": source, "depends": depends, "tags": tags, "size": size, "summary": summary,
                "file": format!("{id}.deb"),
            });
            writer.upsert_serialized("Package", &record)?;
        }
        Ok(())
    }

    pub(super) fn source(&self, package: &Package) -> Option<&Source> {
        self.sources.get(&package.source?)
    }

    pub(super) fn maintainer(&self, package: &Package) -> Option<&Maintainer> {
        self.maintainers.get(&self.source(package)?.maintainer?)
    }

    pub(super) fn mentor(&self, maintainer: &Maintainer) -> Option<&Maintainer> {
        self.maintainers.get(&maintainer.mentor?)
    }

    pub(super) fn uploader_names(&self, package: &Package) -> Vec<&'static str> {
        let ids = self.source(package).into_iter().flat_map(|source| &source.uploaders);
        ids.filter_map(|id| self.maintainers.get(id)?.name).collect()
    }

    pub(super) fn needed(&self, package: &Package) -> Vec<&Package> {
        package.depends.iter().filter_map(|id| self.packages.get(id)).collect()
    }
}

fn put<K: Ord, V>(records: &mut BTreeMap<K, V>, key: K, record: Option<V>) {
    match record {
        Some(record) => records.insert(key, record),
        None => records.remove(&key),
    };
}

/// Returns the keys whose records were added, removed or changed.
pub(super) fn differing<K: Ord + Copy, V: PartialEq>(
    old: &BTreeMap<K, V>,
    new: &BTreeMap<K, V>,
) -> BTreeSet<K> {
    old.keys().chain(new.keys()).filter(|key| old.get(key) != new.get(key)).copied().collect()
}
