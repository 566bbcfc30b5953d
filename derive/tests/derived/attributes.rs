//! Each attribute of serde: a file reads as `serde_json` reads it, or is refused by name.
//!
//! The warnings about ignored attributes have their tests in the macro.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Debug;

use hollowcast::consumer::ConsumerBuilder;
use hollowcast::producer::Writer;
use hollowcast::record::Readable;
use hollowcast::state::State;
use hollowcast::{Producer, Record, Result};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{Fixture, Item, assert_refused, items};

macro_rules! types {
    ($($item:item)+) => {$(#[derive(Debug, PartialEq, Serialize, Deserialize, Record)] $item)+};
}

types! {
    struct Point { x: u8, y: u8 }
    struct Note { note: Option<String> }

    #[serde(rename = "Other")] struct RenamedType { a: u8 }
    #[serde(rename_all = "camelCase")] struct CamelCase { unit_price: u8 }
    #[serde(rename_all = "kebab-case")] enum KebabCase { ExtraLarge, Small }
    #[serde(rename_all_fields = "UPPERCASE")] enum UpperFields { A { size: u8 } }
    #[allow(deprecated)]
    #[serde(deny_unknown_fields, expecting = "a strict one", crate = "serde")] struct Strict { a: u8 }
    #[derive(Default)] #[serde(default)]
    struct AllDefault { a: u8, b: String, #[serde(default)] c: Option<u8> }
    #[serde(transparent)] struct Transparent { inner: u8 }
    #[serde(tag = "type")] struct TaggedStruct { a: u8 }
    #[serde(bound = "T: Serialize + DeserializeOwned")] struct Bounded<T> { a: T }
    #[serde(transparent, bound = "")] struct Json<T: Serialize + DeserializeOwned>(#[hollowcast(json)] T);

    #[serde(tag = "type", rename_all = "snake_case")]
    enum Internal {
        Percent { share: u8 },
        #[serde(alias = "people")] Users { ids: Vec<u32> },
        At(Point),
        Off,
        #[serde(other)] Unknown,
    }
    #[serde(tag = "type")] enum InternalUnits { On, Off }
    #[serde(tag = "type")] enum InternalMap { Sizes(BTreeMap<String, u8>) }
    #[serde(tag = "type")] enum SharedField { Text { a: String }, Number { a: u8 } }
    #[serde(tag = "type")] enum Expression { Not { inner: Box<Expression> }, Flag { name: String } }
    #[serde(tag = "t", content = "c")] enum Adjacent { At(Point), Wide { width: u8 }, Count(u8), Off }
    #[serde(tag = "t", content = "c")] enum AdjacentNumbers { Low(u8), High(Option<u8>) }
    #[serde(untagged)] enum Untagged { At(Point), Wide { width: u8 } }
    #[serde(untagged)] enum UntaggedText { Auto, Name(String) }
    #[serde(untagged)] enum UntaggedNumber { Whole(u8), Name(String) }

    enum External { Low(u8), Wide { width: u8 }, Pair(u8, u8) }
    enum Mixed { Low(u8), Off, #[serde(other)] Unknown }
    enum EmptyData { Low(u8), Noted(Note), #[serde(other)] Unknown }
    enum RenamedVariant { #[serde(rename = "s")] Small, #[serde(alias = "Big")] Large }
    enum AliasedData { #[serde(alias = "Old")] New(u8) }
    enum VariantFields { #[serde(rename_all = "camelCase")] A { unit_price: u8 } }
    enum Tolerant { On, #[serde(other)] Unknown }
    enum OpenEnded { On, #[serde(untagged)] Else(String) }
    #[serde(tag = "type")] enum OpenObject { On, #[serde(untagged)] Else(Point) }
    enum Unwritten { On, #[serde(skip_serializing)] Off }
    enum BoundedVariant<T> { #[serde(bound = "T: Serialize + DeserializeOwned")] A(T) }

    struct RenamedField { #[serde(rename = "kg / m")] weight: u8 }
    struct Aliased { #[serde(alias = "old")] new: Option<u8>, #[serde(alias = "was", default)] is: u8 }
    struct Defaults { a: u8, #[serde(default)] b: u8, #[serde(default = "seven")] c: u8 }
    struct Skipped { a: u8, #[serde(skip)] b: u8, #[serde(skip_serializing, skip_deserializing)] c: u8 }
    struct Sparse { a: u8, #[serde(skip_serializing_if = "Option::is_none")] b: Option<u8> }
    struct Unread { a: u8, #[serde(skip_deserializing)] #[hollowcast(skip)] b: u8 }
    struct BoundedField<T> { #[serde(bound = "T: Serialize + DeserializeOwned")] a: T }

    struct FlatStruct { a: u8, #[serde(flatten)] point: Box<Point> }
    struct FlatMap { a: u8, #[serde(flatten)] rest: BTreeMap<String, u8> }
    struct FlatJson { a: u8, #[serde(flatten)] #[hollowcast(json)] rest: BTreeMap<String, Value> }
    struct FlatOption { a: u8, #[serde(flatten)] point: Option<Point> }
    struct FlatOptionals { a: u8, #[serde(flatten)] note: Option<Note> }
    struct FlatInternal { a: u8, #[serde(flatten)] r#type: Internal }
    struct FlatExternal { a: u8, #[serde(flatten)] rule: External }
    struct FlatMixed { a: u8, #[serde(flatten)] rule: Mixed }
    struct FlatAdjacent { a: u8, #[serde(flatten)] rule: Option<AdjacentNumbers> }
    struct FlatUntagged { a: u8, #[serde(flatten)] rule: Untagged }
    struct FlatBoth { #[serde(flatten)] rule: InternalUnits, #[serde(flatten)] rest: BTreeMap<String, String> }
}

/// Serde cannot derive this default within a macro.
#[derive(Debug, PartialEq, Serialize, Deserialize, Record)]
#[serde(default = "sevens")]
struct Sevens {
    a: u8,
    b: u8,
}

fn seven() -> u8 {
    7
}

fn sevens() -> Sevens {
    Sevens { a: 7, b: 7 }
}

/// Only a field with `#[hollowcast(json)]` runs these conversions.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "u8", into = "u8")]
struct Percent(u8);

impl TryFrom<u8> for Percent {
    type Error = &'static str;

    fn try_from(share: u8) -> Result<Self, Self::Error> {
        if share <= 100 { Ok(Self(share)) } else { Err("above 100") }
    }
}

impl From<Percent> for u8 {
    fn from(share: Percent) -> Self {
        share.0
    }
}

/// The little code that depends on a type, so that many types compile fast.
struct Type {
    name: &'static str,
    rewrite: fn(&str) -> String,
    guard: fn(ConsumerBuilder) -> ConsumerBuilder,
    compare: fn(&State, &str),
    declare: fn(&mut Producer) -> Result<()>,
    add: fn(&Writer, &str) -> Result<()>,
}

fn of<T: for<'s> Readable<'s> + Debug + PartialEq + Serialize + DeserializeOwned + 'static>() -> Type {
    fn parse<T: DeserializeOwned>(line: &str) -> Item<T> {
        serde_json::from_str(line).expect(line)
    }
    Type {
        name: std::any::type_name::<T>(),
        rewrite: |line| serde_json::to_string(&parse::<T>(line)).unwrap(),
        guard: ConsumerBuilder::record::<Item<T>>,
        compare: |state, line| {
            let expected = parse::<T>(line);
            assert_eq!(state.get(expected.id).unwrap(), Some(expected), "{line}");
        },
        declare: Producer::declare::<Item<T>>,
        add: |writer, line| writer.add_record(&parse::<T>(line)),
    }
}

impl Type {
    /// Checks values that are separated by `|`: as they are, as serde writes them, and as the derive does.
    async fn check(&self, values: &str, columns: &[&str], refusal: Option<&str>) {
        println!("{}: {values}", self.name);
        let lines = (1..).zip(values.split('|')).map(|(id, it)| format!(r#"{{"id":{id},"value":{it}}}"#));
        let lines: Vec<_> = lines.collect();
        for lines in [lines.iter().map(|line| (self.rewrite)(line)).collect(), lines.clone()] {
            let fixture = Fixture::of_file(".jsonl", &lines.join("\n"), columns).await;
            match (self.read(&fixture, &lines).await, refusal) {
                (result, Some(reason)) => assert_refused(result, &["field Item.", reason]),
                (result, None) => result.unwrap(),
            }
        }
        let fixture = Fixture::new();
        let mut producer = fixture.producer().start().await.unwrap();
        (self.declare)(&mut producer).unwrap();
        producer.cycle(|writer| lines.iter().try_for_each(|line| (self.add)(writer, line))).await.unwrap();
        producer.stop().await;
        self.read(&fixture, &lines).await.unwrap();
    }

    async fn read(&self, fixture: &Fixture, lines: &[String]) -> Result<()> {
        let state = (self.guard)(fixture.consumer()).start().await?.state();
        lines.iter().for_each(|line| (self.compare)(&state, line));
        Ok(())
    }
}

async fn assert_read_as_by_serde(cases: &[(Type, &str)]) {
    for (own, values) in cases {
        Box::pin(own.check(values, &[], None)).await;
    }
}

#[tokio::test]
async fn the_attributes_of_containers_apply() {
    assert_read_as_by_serde(&[
        (of::<RenamedType>(), r#"{"a":1}"#),
        (of::<CamelCase>(), r#"{"unitPrice":1}"#),
        (of::<KebabCase>(), r#""extra-large"|"small""#),
        (of::<UpperFields>(), r#"{"A":{"SIZE":1}}"#),
        (of::<Strict>(), r#"{"a":1}"#),
        (of::<AllDefault>(), r#"{"a":1}|{"b":"x"}"#),
        (of::<Sevens>(), r#"{"a":1}|{"b":0}"#),
        (of::<Transparent>(), "5"),
        (of::<TaggedStruct>(), r#"{"type":"TaggedStruct","a":1}"#),
        (of::<Bounded<u8>>(), r#"{"a":1}"#),
    ])
    .await;
}

#[tokio::test]
async fn a_tagged_enum_reads_its_json() {
    assert_read_as_by_serde(&[
        (of::<Internal>(), r#"{"type":"percent","share":5}|{"type":"users","ids":[7]}"#),
        (of::<Internal>(), r#"{"type":"people","ids":[7]}|{"type":"at","x":1,"y":2}|{"type":"off"}"#),
        (of::<Internal>(), r#"{"type":"new","share":5}"#),
        (of::<Vec<Internal>>(), r#"[{"type":"off"},{"type":"percent","share":5}]"#),
        (of::<InternalUnits>(), r#"{"type":"On"}|{"type":"Off"}"#),
        (
            of::<Expression>(),
            r#"{"type":"Not","inner":{"type":"Flag","name":"a"}}|{"type":"Flag","name":"b"}"#,
        ),
        (of::<Adjacent>(), r#"{"t":"At","c":{"x":1,"y":2}}|{"t":"Wide","c":{"width":3}}|{"t":"Off"}"#),
        (of::<AdjacentNumbers>(), r#"{"t":"Low","c":1}|{"t":"High","c":2}|{"t":"High","c":null}"#),
    ])
    .await;
}

#[tokio::test]
async fn the_attributes_of_variants_apply() {
    assert_read_as_by_serde(&[
        (of::<External>(), r#"{"Low":0}|{"Wide":{"width":2}}|{"Pair":[3,4]}"#),
        (of::<RenamedVariant>(), r#""s"|"Big"|"Large""#),
        (of::<AliasedData>(), r#"{"Old":1}|{"New":2}"#),
        (of::<VariantFields>(), r#"{"A":{"unitPrice":1}}"#),
        (of::<Tolerant>(), r#""On"|"New""#),
        (of::<OpenEnded>(), r#""On""#),
        (of::<Unwritten>(), r#""On""#),
        (of::<BoundedVariant<u8>>(), r#"{"A":1}"#),
    ])
    .await;
}

#[tokio::test]
async fn the_attributes_of_fields_apply() {
    assert_read_as_by_serde(&[
        (of::<RenamedField>(), r#"{"kg / m":1}"#),
        (of::<Aliased>(), r#"{"old":1,"is":2}|{"new":3,"was":4}|{"is":5}|{"new":6}"#),
        (of::<Defaults>(), r#"{"a":1,"c":0}|{"a":2}"#),
        (of::<Skipped>(), r#"{"a":1,"b":2,"c":3}"#),
        (of::<Sparse>(), r#"{"a":1,"b":2}|{"a":3}"#),
        (of::<Unread>(), r#"{"a":1,"b":2}"#),
        (of::<BoundedField<u8>>(), r#"{"a":1}"#),
    ])
    .await;
}

#[tokio::test]
async fn flattened_values_read_their_json() {
    assert_read_as_by_serde(&[
        (of::<FlatStruct>(), r#"{"a":1,"x":2,"y":3}"#),
        (of::<FlatMap>(), r#"{"a":1}"#),
        (of::<FlatJson>(), r#"{"a":1}"#),
        (of::<FlatOption>(), r#"{"a":1,"x":2,"y":3}|{"a":4}"#),
        (of::<FlatOption>(), r#"{"a":4}"#),
        (of::<FlatOptionals>(), r#"{"a":1,"note":"x"}|{"a":2}"#),
        (of::<FlatInternal>(), r#"{"a":1,"type":"percent","share":5}|{"a":2,"type":"off"}"#),
        (of::<FlatExternal>(), r#"{"a":1,"Low":5}|{"a":2,"Wide":{"width":3}}"#),
        (of::<FlatAdjacent>(), r#"{"a":1,"t":"Low","c":5}|{"a":2}"#),
    ])
    .await;
}

#[tokio::test]
async fn json_that_only_serde_can_read_is_refused_by_name() {
    let json = "#[hollowcast(json)]";
    let cases: [(Type, &str, &[&str], &str); 13] = [
        (of::<Untagged>(), r#"{"x":1,"y":2}|{"width":3}"#, &[], json),
        (of::<UntaggedText>(), r#""Auto""#, &[], json),
        (of::<UntaggedNumber>(), "1", &[], json),
        (of::<OpenObject>(), r#"{"type":"On"}|{"x":1,"y":2}"#, &[], json),
        (of::<OpenEnded>(), r#""On"|"New""#, &[], "found New"),
        (of::<InternalMap>(), r#"{"type":"Sizes","s":1}"#, &[], json),
        (of::<Mixed>(), r#""Off"|{"Low":1}"#, &["value=json"], json),
        (of::<EmptyData>(), r#"{"Low":1}|{"Noted":{"note":null}}"#, &[], json),
        (
            of::<SharedField>(),
            r#"{"type":"Text","a":"x"}|{"type":"Number","a":1}"#,
            &["value.a=json"],
            "stores json",
        ),
        (of::<FlatMap>(), r#"{"a":1,"size":2}"#, &[], r#"["size"]"#),
        (of::<FlatJson>(), r#"{"a":1,"colour":"red"}"#, &[], r#"["colour"]"#),
        (of::<FlatMixed>(), r#"{"a":1,"Low":3}|{"a":2,"Off":null}"#, &[], "empty data"),
        (of::<FlatUntagged>(), r#"{"a":1,"width":3}"#, &[], "untagged"),
    ];
    for (own, values, columns, reason) in cases {
        Box::pin(own.check(values, columns, Some(reason))).await;
    }
    // Serde reads the tag into the map too, and would then write it twice.
    let both = Fixture::of_file(".jsonl", r#"{"id":1,"value":{"type":"On"}}"#, &[]).await;
    assert_refused(both.first::<Item<FlatBoth>>().await, &["rest", r#"["type"]"#]);
}

#[tokio::test]
async fn an_enum_that_serde_refuses_reads_as_no_variant() {
    for (own, value, reason) in [
        (of::<Mixed>(), r#""Low""#, "Low without data"),
        (of::<AliasedData>(), r#""Old""#, "Old without data"),
        (of::<External>(), r#"{"Low":1,"Pair":[2,3]}"#, "Low and Pair"),
    ] {
        let fixture = Fixture::of_file(".jsonl", &format!(r#"{{"id":1,"value":{value}}}"#), &[]).await;
        assert_refused(own.read(&fixture, &[]).await, &["Item.value", reason]);
    }
}

#[tokio::test]
async fn the_advised_json_column_reads_as_serde_does() {
    for (own, values) in [
        (of::<Json<Untagged>>(), r#"{"x":1,"y":2}|{"width":3}"#),
        (of::<Json<Mixed>>(), r#""Off"|{"Low":1}"#),
        (of::<Json<Percent>>(), "100"),
    ] {
        Box::pin(own.check(values, &["value=json"], None)).await;
    }
    let invalid = Fixture::of_csv("id,value\n1,250\n", &["value=json"]).await;
    assert_refused(invalid.first::<Item<Json<Percent>>>().await, &["Item.value", "above 100"]);
}

#[tokio::test]
async fn a_tagged_enum_from_a_file_is_only_replaced() -> Result<()> {
    let fixture = Fixture::of_file(".jsonl", r#"{"id":1,"value":{"type":"off"}}"#, &[]).await;
    let rules = items([Internal::Percent { share: 5 }]);
    assert_refused(fixture.publish().all(&rules).await, &["replace_type"]);
    fixture.publish().replace_type().all(&rules).await?;
    assert_eq!(fixture.json().await, r#"{"id":1,"value":{"percent":{"share":5}}}"#);
    Ok(())
}

#[tokio::test]
async fn an_ignored_attribute_leaves_the_stored_value() -> Result<()> {
    #[derive(Debug, PartialEq, Record)]
    #[serde(try_from = "u8", into = "u8")]
    #[allow(deprecated)]
    struct Share(u8);
    #[derive(Debug, PartialEq, Record)]
    #[serde(variant_identifier)]
    enum Variant {
        On,
    }
    #[derive(Debug, PartialEq, Record)]
    #[serde(field_identifier)]
    enum Field {
        On,
    }
    #[derive(Debug, PartialEq, Record)]
    #[serde(remote = "Elsewhere")]
    struct Item<'a> {
        share: Share,
        #[serde(with = "cents", getter = "Elsewhere::price")]
        #[allow(deprecated)]
        price: u32,
        #[serde(borrow)]
        title: Cow<'a, str>,
        variant: Variant,
        field: Field,
    }
    let fixture = Fixture::of_csv("id,share,price,title,variant,field\n1,250,1950,Tea,On,On\n", &[]).await;
    let state = fixture.consumer().record::<Item>().start().await?.state();
    let (variant, field) = (Variant::On, Field::On);
    assert_eq!(
        state.get(1)?,
        Some(Item { share: Share(250), price: 1950, title: "Tea".into(), variant, field })
    );
    Ok(())
}
