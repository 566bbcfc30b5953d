//! The bytes of patches: any change is restored word for word, and no damage causes a panic.

use std::collections::BTreeMap;

use capnp::message::{Reader, ReaderOptions, SegmentArray};
use hollowcast::environment::{Random, SeededRandom};
use hollowcast::identifiers::{KeyHash, KeySeed};
use hollowcast::internal::format::sections::changes::Changes;
use hollowcast::internal::format::sections::message::SectionError;
use hollowcast::internal::format::sections::patches::{
    MAX_EXPANDED_BYTES, MAX_PATCHES, Patch, Patches, write_patches,
};
use hollowcast::internal::format::sections::rows::RowWidth;
use hollowcast::internal::wire::{
    ElementSize, KeyPlan, MAX_NESTING, PointerPosition, RecordBuilder, StructPosition, StructReader, gather,
};
use proptest::prelude::*;

use crate::support::cities::{city, schema};
use crate::support::documents::rows;

const SEED: KeySeed = KeySeed(42);
const WIDTH: RowWidth = RowWidth { data_words: 3, pointer_words: 7 };
const CITY: RowWidth = RowWidth { data_words: 1, pointer_words: 1 };

/// The target of a pointer, without a schema.
#[derive(Clone, Debug)]
enum Node {
    Null,
    Numbers(ElementSize, Vec<u64>),
    Pointers(Vec<Node>),
    Struct(Fields),
    Structs(Vec<Fields>),
}

#[derive(Clone, Debug, Default)]
struct Fields(Vec<u64>, Vec<Node>);

/// Draws values, and changes them a little.
struct Dice(SeededRandom);

impl Dice {
    fn below(&self, end: usize) -> usize {
        (self.0.next_u64() % end as u64) as usize
    }

    /// Few different values, so that elements repeat and structs end with zeros.
    fn word(&self) -> u64 {
        [0, 0, 1, 0xFF00, u64::MAX, self.0.next_u64()][self.below(6)]
    }

    fn some<T>(&self, most: usize, draw: impl Fn() -> T) -> Vec<T> {
        (0..self.below(most + 1)).map(|_| draw()).collect()
    }

    fn fields(&self, depth: usize) -> Fields {
        Fields(self.some(3, || self.word()), self.some(3, || self.node(depth)))
    }

    fn node(&self, depth: usize) -> Node {
        use ElementSize::{Bit, Byte, EightBytes, FourBytes, TwoBytes, Void};
        let most = if depth == 1 && self.below(4) == 0 { 40 } else { 4 };
        match self.below(if depth == 0 { 3 } else { 6 }) {
            0 => Node::Null,
            1 | 2 => {
                let element = [Void, Bit, Byte, TwoBytes, FourBytes, EightBytes][self.below(6)];
                Node::Numbers(element, self.some(20, || self.word()))
            }
            3 => Node::Pointers(self.some(most, || self.node(depth - 1))),
            4 => Node::Struct(self.fields(depth - 1)),
            _ => Node::Structs(self.some(most, || self.fields(depth - 1))),
        }
    }

    /// Inserts, removes and changes some items.
    fn edit<T>(&self, items: &mut Vec<T>, draw: impl Fn() -> T, change: impl Fn(&mut T)) {
        for _ in 0..self.below(4) {
            let at = self.below(items.len() + 1);
            match self.below(4) {
                0 => drop(items.splice(at..at, self.some(3, &draw))),
                1 => drop(items.drain(at..at + self.below(items.len() - at + 1))),
                _ => items.get_mut(at).into_iter().for_each(&change),
            }
        }
    }

    fn change_fields(&self, Fields(words, nodes): &mut Fields, depth: usize) {
        self.edit(words, || self.word(), |word| *word ^= 1 << self.below(64));
        self.edit(nodes, || self.node(depth), |node| self.change(node, depth));
    }

    fn change(&self, node: &mut Node, depth: usize) {
        let inner = depth.saturating_sub(1);
        match node {
            _ if self.below(8) == 0 => *node = self.node(depth),
            Node::Null => *node = self.node(depth),
            Node::Numbers(_, items) => self.edit(items, || self.word(), |item| *item ^= 1),
            Node::Pointers(items) => self.edit(items, || self.node(inner), |item| self.change(item, inner)),
            Node::Struct(fields) => self.change_fields(fields, inner),
            Node::Structs(items) => {
                self.edit(items, || self.fields(inner), |item| self.change_fields(item, inner));
            }
        }
    }
}

fn set_fields(record: &mut RecordBuilder, at: StructPosition, Fields(words, nodes): &Fields) {
    (0..).zip(words).for_each(|(index, word)| record.set_bits_at(at, index, 64, *word));
    (0..).zip(nodes).for_each(|(index, node)| set(record, record.pointer(at, index), node));
}

fn set(record: &mut RecordBuilder, pointer: PointerPosition, node: &Node) {
    match node {
        Node::Null => {}
        Node::Numbers(element, items) => {
            let list = record.init_list(pointer, *element, items.len() as u32).unwrap();
            let mask = u64::MAX.checked_shr(64 - element.bits()).unwrap_or(0);
            (0..).zip(items).for_each(|(index, item)| record.set_element(list, index, item & mask));
        }
        Node::Pointers(items) => {
            let list = record.init_list(pointer, ElementSize::Pointer, items.len() as u32).unwrap();
            (0..).zip(items).for_each(|(index, item)| set(record, record.element_pointer(list, index), item));
        }
        Node::Struct(fields) => {
            let at = record.init_struct(pointer, fields.0.len() as u16, fields.1.len() as u16).unwrap();
            set_fields(record, at, fields);
        }
        Node::Structs(items) => {
            let widest = |width: fn(&Fields) -> usize| items.iter().map(width).max().unwrap_or(0) as u16;
            let (data_words, pointer_words) = (widest(|item| item.0.len()), widest(|item| item.1.len()));
            let element = ElementSize::Composite { data_words, pointer_words };
            let list = record.init_list(pointer, element, items.len() as u32).unwrap();
            (0..)
                .zip(items)
                .for_each(|(index, item)| set_fields(record, record.element_struct(list, index), item));
        }
    }
}

/// Builds a record with a number and a text as possible keys. The library of Cap'n Proto makes it canonical.
fn message(id: u32, key: &str, Fields(words, nodes): &Fields) -> Vec<u64> {
    let words = std::iter::once(id.into()).chain(words.iter().copied()).take(WIDTH.data_words.into());
    let key = Node::Numbers(ElementSize::Byte, key.bytes().chain([0]).map(u64::from).collect());
    let nodes = std::iter::once(key).chain(nodes.iter().cloned()).take(WIDTH.pointer_words.into());
    let mut record = RecordBuilder::new();
    let root = record.root(WIDTH.data_words, WIDTH.pointer_words).unwrap();
    set_fields(&mut record, root, &Fields(words.collect(), nodes.collect()));
    let segments = [bytemuck::cast_slice::<u64, u8>(record.words())];
    let canonical = Reader::new(SegmentArray::new(&segments), ReaderOptions::new()).canonicalize().unwrap();
    bytemuck::cast_slice(capnp::Word::words_to_bytes(&canonical)).to_vec()
}

fn root(message: &[u64]) -> StructReader<'_> {
    StructReader::root(message).unwrap()
}

fn keys(type_name: &str) -> KeyPlan {
    let schema = schema();
    KeyPlan::new(&schema, schema.find_type(type_name).unwrap())
}

/// For each changed key, unless it is removed: whether it is added, and the canonical message.
type Content = BTreeMap<KeyHash, Option<(bool, Vec<u64>)>>;

/// Records before and after, by key hash.
struct Case {
    width: RowWidth,
    keys: KeyPlan,
    records: BTreeMap<KeyHash, [Option<Vec<u64>>; 2]>,
}

impl Case {
    fn new(
        width: RowWidth,
        type_name: &str,
        records: impl IntoIterator<Item = [Option<Vec<u64>>; 2]>,
    ) -> Self {
        let keys = keys(type_name);
        let hash =
            |sides: &[Option<Vec<u64>>]| keys.hash_of(SEED, root(sides.iter().flatten().next().unwrap()));
        let records = records.into_iter().map(|sides| (hash(&sides).unwrap(), sides)).collect();
        Self { width, keys, records }
    }

    fn random(seed: u64) -> Self {
        let dice = Dice(SeededRandom::new(seed));
        let (type_name, padding) =
            (["City", "River", "Motto"][dice.below(3)], [0, 0, 20, 300][dice.below(4)]);
        let records = (0..dice.below(12) as u32).map(|number| {
            let id = number.wrapping_mul(0x1234_5679);
            let key = format!("{number}{}", "x".repeat(padding));
            let mut fields = dice.fields(3);
            let old = message(id, &key, &fields);
            (0..3).for_each(|_| dice.change_fields(&mut fields, 3));
            let (new, action) = (message(id, &key, &fields), dice.below(6));
            [(action != 0).then_some(old), (action != 1).then_some(new)]
        });
        Self::new(WIDTH, type_name, records)
    }

    /// Returns the patches section without its frame.
    fn patches(&self) -> Vec<u64> {
        let patches = self.records.iter().map(|(hash, [old, new])| Patch {
            hash: *hash,
            old: old.as_deref().map(root),
            new: new.as_deref().map(root),
        });
        write_patches(self.width, &self.keys, &patches.collect::<Vec<_>>()).unwrap().framed[1..].to_vec()
    }

    fn expand(&self, patches: &[u64]) -> Result<Content, SectionError> {
        let old = |hash| self.records.get(&hash)?[0].as_deref().map(root);
        let words = &Patches::open(patches, SEED)?.expand(self.width, old, |_| ())?[1..];
        let changes = Changes::open(words)?;
        let mut content: Content = changes.removed(words).iter().map(|hash| (KeyHash(*hash), None)).collect();
        for (row, hash) in (0..).zip(changes.hashes(words)) {
            let mut message = Vec::new();
            gather(changes.rows.row(words, row), &mut message)?;
            content.insert(KeyHash(*hash), Some((changes.added(words, row), message)));
        }
        Ok(content)
    }

    fn changes(&self) -> Content {
        let content = |[old, new]: &[Option<Vec<u64>>; 2]| Some((old.is_none(), new.clone()?));
        self.records.iter().map(|(hash, sides)| (*hash, content(sides))).collect()
    }
}

proptest! {
    #[test]
    fn patches_expand_to_the_new_records(seed: u64) {
        let case = Case::random(seed);
        let patches = case.patches();
        prop_assert_eq!(case.expand(&patches).unwrap(), case.changes());
        let opened = Patches::open(&patches, SEED).unwrap();
        prop_assert!(case.records.keys().all(|hash| opened.contains(*hash)) && !opened.contains(KeyHash(seed)));
    }

    #[test]
    fn damaged_patches_cause_no_panic(seed: u64, damage: [(usize, u8); 16]) {
        let case = Case::random(seed);
        let whole = case.patches();
        for (at, value) in damage {
            let mut patches = whole.clone();
            let bytes = bytemuck::cast_slice_mut::<u64, u8>(&mut patches);
            bytes[at % bytes.len()] = value >> (at / bytes.len() % 8);
            let _ = case.expand(&patches);
        }
    }
}

/// Builds a section from its streams.
fn section(expanded_words: u64, naming: u64, streams: &[Vec<u8>]) -> Vec<u64> {
    let mut record = RecordBuilder::new();
    let root = record.root(2, 2).unwrap();
    let lengths =
        Node::Numbers(ElementSize::EightBytes, streams.iter().map(|bytes| bytes.len() as u64).collect());
    set_fields(&mut record, root, &Fields(vec![expanded_words, naming], vec![lengths]));
    record.set_data(record.pointer(root, 1), &streams.concat()).unwrap();
    record.words().to_vec()
}

/// The streams on the page were worked out from its rules.
#[test]
fn the_page_has_the_streams_of_a_change() {
    let page = include_str!("../../docs/internals/format.md");
    let streams = rows(page, "| stream | bytes | meaning |").into_iter().map(|row| {
        let digits = row[1].trim_matches('`').split_whitespace();
        digits.map(|byte| u8::from_str_radix(byte, 16).unwrap()).collect::<Vec<u8>>()
    });
    let records = [
        [Some(city(7, "Koeln")), Some(city(7, "Köln"))],
        [Some(city(8, "Bonn")), None],
        [None, Some(city(300, "Ulm"))],
    ];
    let (case, stated) = (Case::new(CITY, "City", records), section(9, 4, &streams.collect::<Vec<_>>()));
    assert_eq!(case.patches(), stated);
    assert_eq!(case.expand(&stated).unwrap(), case.changes());
}

#[test]
fn an_edit_in_a_long_list_or_text_costs_a_few_bytes() {
    let item = |number: u64| Fields(vec![number.wrapping_mul(0x9E37_79B9_7F4A_7C15)], Vec::new());
    let record = |numbers: &[u64]| {
        let text =
            Node::Numbers(ElementSize::Byte, numbers.iter().take(200).map(|number| number % 251).collect());
        let list = Node::Structs(numbers.iter().copied().map(item).collect());
        Some(message(1, "", &Fields(Vec::new(), vec![list, text])))
    };
    let old: Vec<u64> = (1..=1000).collect();
    let mut new = old.clone();
    new[100] = 5000;
    new.insert(300, 6000);
    new.drain(600..610);
    new.push(7000);
    let case = Case::new(WIDTH, "City", [[record(&old), record(&new)]]);
    let patches = case.patches();
    assert!(size_of_val(&*patches) < 250, "{} bytes", size_of_val(&*patches));
    assert_eq!(case.expand(&patches).unwrap(), case.changes());
}

#[test]
fn fields_beyond_the_limit_share_streams() {
    let wide = |value: u64| {
        Node::Struct(Fields(vec![value; 600], vec![Node::Struct(Fields(vec![value], Vec::new())); 600]))
    };
    let record = |value| Some(message(1, "", &Fields(Vec::new(), vec![wide(value), wide(value + 1)])));
    let case = Case::new(WIDTH, "City", [[record(1), record(0x0700)]]);
    assert_eq!(case.expand(&case.patches()).unwrap(), case.changes());
}

#[test]
fn patches_that_ask_for_too_much_are_refused() {
    let case = Case::new(CITY, "City", [[Some(city(7, "Köln")), None]]);
    // Changes the name of city 7 as the streams of that field say.
    let name = |words, field: &[&[u8]]| {
        let streams = [&[0][..], &[7], &[], &[0b10], &[]].into_iter().chain(field.iter().copied());
        section(words, 4, &streams.map(<[u8]>::to_vec).collect::<Vec<_>>())
    };
    // A struct whose only pointer changes, again and again.
    let nested = [&[1_u8, 0, 1, 1][..], &[]].repeat(MAX_NESTING as usize + 1);
    let most = [0xFF, 0xFF, 0xFF, 0xFF, 0x01];
    let cases = [
        (name(MAX_EXPANDED_BYTES / 8 + 1, &[]), "number of expanded words"),
        (name(1000, &nested), "nesting"),
        (name(1000, &[&[&[9][..], &most, &[0xFF, 0xFF, 3, 0]].concat()]), "number of expanded words"),
        (name(1000, &[&[&[7][..], &most].concat()]), "number of expanded words"),
        (name(1000, &[&[4, 8, 7, 0]]), "length in a patch"),
        (name(1000, &[&[8, 2], &[2 << 2]]), "number of elements in an edit"),
        (name(1000, &[&[10]]), "kind of a value"),
        (
            name(1000, &[&[4, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF]]),
            "length of a number",
        ),
        (name(1000, &[&[4, 3, 0, 0], &[1]]), "cut off"),
        (name(3, &[&[0, 0]]), "after the last patch"),
        (name(4, &[&[0]]), "number of expanded words"),
        (name(2, &[&[0]]), "3 or more"),
        (section(2, 4, &[vec![2, 2], vec![7, 0]]), "repeated"),
        (section(3, 4, &[vec![0], vec![8]]), "an existing record"),
        (section(1, 9, &[vec![2], vec![0, 0x81, 2], vec![0; 257]]), "at most 256"),
        (section(0, 0, &[vec![2; MAX_PATCHES + 1]]), "number of patches"),
        (section(0, 0, &vec![Vec::new(); 5000]), "number of streams"),
        (section(0, 10, &[]), "naming"),
    ];
    case.expand(&name(3, &[&[0]])).unwrap();
    for (patches, expected) in cases {
        let error = case.expand(&patches).unwrap_err().to_string();
        assert!(error.contains(expected), "{expected}: {error}");
    }
}
