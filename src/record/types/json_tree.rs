//! JSON that keeps the order of a map, unless that order is an accident of hashing.
//!
//! The order of a `HashMap` or `HashSet` would change the record in each version, so those are sorted. Serde
//! does not say whether an order counts. The usual collections are known by the names of their types. Any other
//! map, such as a flattened one, is read back to see whether it keeps its order.

use std::collections::HashMap;

use serde::de::DeserializeOwned;
use serde::ser::{self, Serialize};
use serde_json::{Error, Result, Value};

/// A hash map with two keys returns in the same order half of the time, so one trial is not enough.
const ORDER_TRIALS: usize = 32;

/// Returns JSON that is the same for equal values.
pub(super) fn stable_text<T: Serialize + DeserializeOwned>(value: &T) -> Result<String> {
    let mut tree = value.serialize(Serializer)?;
    // The caller reports a value that cannot be read back.
    let read_back = |tree: &Tree| {
        let value: T = serde_json::from_str(&serde_json::to_string(tree).ok()?).ok()?;
        value.serialize(Serializer).ok()
    };
    if tree.has_unknown_order() {
        let mut sorted = tree.clone();
        sorted.sort_unknown(&tree, true);
        // A struct restores the order of its fields by itself.
        if let Some(back) = read_back(&sorted) {
            tree.sort_unknown(&back, true);
        }
    }
    for _ in 0..ORDER_TRIALS {
        let Some(back) = tree.has_unknown_order().then(|| read_back(&tree)).flatten() else { break };
        tree.sort_unknown(&back, false);
    }
    serde_json::to_string(&tree)
}

#[derive(Clone)]
enum Tree {
    Leaf(Value),
    List(Vec<Tree>),
    Object(Vec<(String, Tree)>, Order),
}

/// What the order of the keys in an object means.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Order {
    Sorted,
    Kept,
    Unknown,
}

impl Tree {
    fn object(mut entries: Vec<(String, Self)>, mut order: Order) -> Self {
        if order == Order::Sorted || entries.is_sorted_by(|one, next| one.0 <= next.0) {
            entries.sort_by(|one, other| one.0.cmp(&other.0));
            order = Order::Sorted;
        }
        Self::Object(entries, order)
    }

    fn in_variant(self, variant: Option<&str>) -> Self {
        match variant {
            Some(name) => Self::Object(vec![(name.to_owned(), self)], Order::Sorted),
            None => self,
        }
    }

    fn has_unknown_order(&self) -> bool {
        match self {
            Self::Leaf(_) => false,
            Self::List(elements) => elements.iter().any(Self::has_unknown_order),
            Self::Object(entries, order) => {
                *order == Order::Unknown || entries.iter().any(|(_, value)| value.has_unknown_order())
            }
        }
    }

    /// Sorts each object of unknown order whose keys are in the same order in `other`, or else each other one.
    fn sort_unknown(&mut self, other: &Self, if_same: bool) {
        match (self, other) {
            (Self::List(own), Self::List(other)) => {
                own.iter_mut().zip(other).for_each(|(own, other)| own.sort_unknown(other, if_same));
            }
            (Self::Object(own, order), Self::Object(other, _)) => {
                let is_same = own.iter().map(|entry| &entry.0).eq(other.iter().map(|entry| &entry.0));
                if *order == Order::Unknown && is_same == if_same {
                    own.sort_by(|one, other| one.0.cmp(&other.0));
                    *order = Order::Sorted;
                }
                let other: HashMap<&str, &Self> =
                    other.iter().map(|(key, value)| (&key[..], value)).collect();
                for (key, value) in own {
                    if let Some(other) = other.get(&key[..]) {
                        value.sort_unknown(other, if_same);
                    }
                }
            }
            _ => {}
        }
    }
}

impl Serialize for Tree {
    fn serialize<S: ser::Serializer>(&self, out: S) -> std::result::Result<S::Ok, S::Error> {
        match self {
            Self::Leaf(value) => value.serialize(out),
            Self::List(elements) => out.collect_seq(elements),
            Self::Object(entries, _) => out.collect_map(entries.iter().map(|(key, value)| (key, value))),
        }
    }
}

/// Returns the name of a collection without its module and its parameters.
fn short_name<T>() -> &'static str {
    let path = std::any::type_name::<T>().split('<').next().unwrap_or_default();
    path.rsplit("::").next().unwrap_or_default()
}

struct Serializer;

macro_rules! leaves {
    ($($method:ident($type:ty)),+) => {$(
        fn $method(self, value: $type) -> Result<Tree> {
            ser::Serializer::$method(serde_json::value::Serializer, value).map(Tree::Leaf)
        }
    )+};
}

impl ser::Serializer for Serializer {
    type Ok = Tree;
    type Error = Error;
    type SerializeSeq = Elements;
    type SerializeTuple = Elements;
    type SerializeTupleStruct = Elements;
    type SerializeTupleVariant = Elements;
    type SerializeMap = Entries;
    type SerializeStruct = Entries;
    type SerializeStructVariant = Entries;

    leaves! {
        serialize_bool(bool), serialize_char(char), serialize_str(&str), serialize_bytes(&[u8]),
        serialize_i8(i8), serialize_i16(i16), serialize_i32(i32), serialize_i64(i64), serialize_i128(i128),
        serialize_u8(u8), serialize_u16(u16), serialize_u32(u32), serialize_u64(u64), serialize_u128(u128),
        serialize_f32(f32), serialize_f64(f64), serialize_unit_struct(&'static str)
    }

    fn serialize_unit(self) -> Result<Tree> {
        Ok(Tree::Leaf(Value::Null))
    }

    fn serialize_none(self) -> Result<Tree> {
        Ok(Tree::Leaf(Value::Null))
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<Tree> {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &str, value: &T) -> Result<Tree> {
        value.serialize(self)
    }

    fn serialize_unit_variant(self, _: &str, _: u32, name: &str) -> Result<Tree> {
        Ok(Tree::Leaf(name.into()))
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &str,
        _: u32,
        name: &str,
        value: &T,
    ) -> Result<Tree> {
        Ok(value.serialize(self)?.in_variant(Some(name)))
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Elements> {
        Ok(Elements::default())
    }

    fn serialize_tuple(self, _: usize) -> Result<Elements> {
        Ok(Elements::default())
    }

    fn serialize_tuple_struct(self, _: &str, _: usize) -> Result<Elements> {
        Ok(Elements::default())
    }

    fn serialize_tuple_variant(self, _: &str, _: u32, name: &'static str, _: usize) -> Result<Elements> {
        Ok(Elements { variant: Some(name), all: Vec::new() })
    }

    fn serialize_map(self, _: Option<usize>) -> Result<Entries> {
        Ok(Entries::default())
    }

    fn serialize_struct(self, _: &str, _: usize) -> Result<Entries> {
        Ok(Entries::default())
    }

    fn serialize_struct_variant(self, _: &str, _: u32, name: &'static str, _: usize) -> Result<Entries> {
        Ok(Entries { variant: Some(name), all: Vec::new() })
    }

    fn collect_seq<I>(self, elements: I) -> Result<Tree>
    where
        I: IntoIterator,
        I::Item: Serialize,
    {
        let mut all = elements.into_iter().map(|it| it.serialize(Self)).collect::<Result<Vec<_>>>()?;
        if short_name::<I>() == "HashSet" {
            all.sort_by_cached_key(|element| serde_json::to_string(element).ok());
        }
        Ok(Tree::List(all))
    }

    fn collect_map<K, V, I>(self, entries: I) -> Result<Tree>
    where
        K: Serialize,
        V: Serialize,
        I: IntoIterator<Item = (K, V)>,
    {
        let mut object = Entries::default();
        for (key, value) in entries {
            ser::SerializeMap::serialize_entry(&mut object, &key, &value)?;
        }
        let order = match short_name::<I>() {
            "HashMap" | "BTreeMap" => Order::Sorted,
            "IndexMap" => Order::Kept,
            _ => Order::Unknown,
        };
        Ok(Tree::object(object.all, order))
    }
}

/// Collects a list, which may be the data of a variant.
#[derive(Default)]
struct Elements {
    variant: Option<&'static str>,
    all: Vec<Tree>,
}

macro_rules! lists {
    ($($trait:ident::$method:ident),+) => {$(
        impl ser::$trait for Elements {
            type Ok = Tree;
            type Error = Error;

            fn $method<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<()> {
                self.all.push(value.serialize(Serializer)?);
                Ok(())
            }

            fn end(self) -> Result<Tree> {
                Ok(Tree::List(self.all).in_variant(self.variant))
            }
        }
    )+};
}

lists! {
    SerializeSeq::serialize_element, SerializeTuple::serialize_element,
    SerializeTupleStruct::serialize_field, SerializeTupleVariant::serialize_field
}

/// Collects an object, which may be the data of a variant.
#[derive(Default)]
struct Entries {
    variant: Option<&'static str>,
    all: Vec<(String, Tree)>,
}

macro_rules! structs {
    ($($trait:ident),+) => {$(
        impl ser::$trait for Entries {
            type Ok = Tree;
            type Error = Error;

            fn serialize_field<T: Serialize + ?Sized>(&mut self, name: &'static str, value: &T) -> Result<()> {
                self.all.push((name.to_owned(), value.serialize(Serializer)?));
                Ok(())
            }

            fn end(self) -> Result<Tree> {
                match &self.all[..] {
                    // `RawValue` and a number of any precision present their JSON as such a field.
                    [(name, Tree::Leaf(Value::String(json)))] if name.starts_with("$serde_json::private::") => {
                        serde_json::from_str(json).map(Tree::Leaf)
                    }
                    _ => Ok(Tree::object(self.all, Order::Sorted).in_variant(self.variant)),
                }
            }
        }
    )+};
}

structs! { SerializeStruct, SerializeStructVariant }

impl ser::SerializeMap for Entries {
    type Ok = Tree;
    type Error = Error;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<()> {
        // `serde_json` knows which types can be keys, and how to spell them.
        let mut object = ser::Serializer::serialize_map(serde_json::value::Serializer, Some(1))?;
        object.serialize_entry(key, &())?;
        let Value::Object(object) = object.end()? else { unreachable!("a map is an object") };
        self.all.extend(object.into_iter().map(|(key, null)| (key, Tree::Leaf(null))));
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<()> {
        self.all.last_mut().expect("serde writes a key before its value").1 = value.serialize(Serializer)?;
        Ok(())
    }

    fn end(self) -> Result<Tree> {
        Ok(Tree::object(self.all, Order::Unknown))
    }
}
