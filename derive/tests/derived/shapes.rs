//! Seeded values of many shapes return equal.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use chrono::{DateTime, FixedOffset, Local, NaiveDate, NaiveDateTime, NaiveTime, TimeDelta, Utc};
use hollowcast::Record;
use rust_decimal::Decimal;
use uuid::Uuid;

use crate::{Fixture, assert_refused, assert_unchanged, items};

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Record)]
#[serde(rename_all = "kebab-case")]
enum Size {
    Small,
    ExtraLarge,
}

#[derive(Debug, PartialEq, Record)]
enum Discount {
    Nothing,
    Percent(u8),
    Code(Option<String>),
    Limit(Option<u32>),
    Pair(i8, String),
    Until { day: NaiveDate },
    Both(Box<Self>, Box<Self>),
}

#[derive(Debug, PartialEq, Record)]
enum Single {
    Only(u8),
}

#[derive(Debug, PartialEq, Record)]
struct Tree {
    label: Option<String>,
    children: Vec<Tree>,
}

#[derive(Debug, PartialEq, Record)]
struct Marker;

#[derive(Debug, PartialEq, Record)]
struct Host(#[hollowcast(text)] SocketAddr);

struct Random(u64);

impl Random {
    /// Often returns the extremes.
    fn bits(&mut self) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        *[0, u64::MAX, 1 << 63].get((self.0 >> 60) as usize).unwrap_or(&(self.0 ^ self.0 >> 32))
    }

    fn wide(&mut self) -> u128 {
        u128::from(self.bits()) << 64 | u128::from(self.bits())
    }

    fn word(&mut self) -> String {
        ["", "tea", "東京", "a\0\"b\"\n", "null"][self.bits() as usize % 5].into()
    }

    fn maybe<T>(&mut self, draw: fn(&mut Self) -> T) -> Option<T> {
        (self.bits() & 3 > 0).then(|| draw(self))
    }

    fn some<T, C: FromIterator<T>>(&mut self, draw: fn(&mut Self) -> T) -> C {
        (0..self.bits() % 5).map(|_| draw(self)).collect()
    }

    /// Returns a moment within 4,400 years of 1970.
    fn moment(&mut self) -> DateTime<Utc> {
        DateTime::from_timestamp(self.bits() as i64 >> 26, (self.bits() % 1_000_000_000) as u32).unwrap()
    }

    fn time(&mut self) -> time::OffsetDateTime {
        SystemTime::from(self.moment()).into()
    }

    fn size(&mut self) -> Size {
        [Size::Small, Size::ExtraLarge][self.bits() as usize % 2]
    }

    fn decimal(&mut self) -> Decimal {
        Decimal::from_i128_with_scale(self.wide() as i128 >> 32, self.bits() as u32 % 29)
    }

    fn tree(&mut self) -> Tree {
        Tree { label: self.maybe(Self::word), children: (0..self.bits() % 2).map(|_| self.tree()).collect() }
    }

    fn discount(&mut self) -> Discount {
        match self.bits() % 7 {
            0 => Discount::Nothing,
            1 => Discount::Percent(self.bits() as u8),
            2 => Discount::Code(self.maybe(Self::word)),
            3 => Discount::Limit(self.maybe(|it| it.bits() as u32)),
            4 => Discount::Pair(self.bits() as i8, self.word()),
            5 => Discount::Until { day: self.moment().date_naive() },
            _ => Discount::Both(self.discount().into(), self.discount().into()),
        }
    }
}

macro_rules! shapes {
    ($random:ident; $($(#[$attribute:meta])? $name:ident: $shape:ty = $value:expr;)+) => {
        #[derive(Record)]
        #[allow(clippy::option_option)]
        struct Shapes {
            #[hollowcast(key)]
            id: u64,
            $($(#[$attribute])? $name: $shape,)+
        }

        impl Shapes {
            fn new(id: u64) -> Self {
                let $random = &mut Random(id);
                Self { id, $($name: $value,)+ }
            }

            #[allow(clippy::float_cmp, clippy::unit_cmp)]
            fn assert_equals(&self, other: &Self) {
                $(assert_eq!(self.$name, other.$name, "{} of seed {}", stringify!($name), self.id);)+
            }
        }
    };
}

shapes! { it;
    flag: bool = it.bits() & 1 == 1;
    tiny: i8 = it.bits() as i8;
    large: i64 = it.bits() as i64;
    unsigned: usize = it.bits() as usize;
    huge: i128 = it.wide() as i128;
    nonzero: std::num::NonZeroU16 = (it.bits() as u16 | 1).try_into().unwrap();
    single: f32 = it.bits() as f32 / 7.0;
    double: f64 = -1.0 / it.bits() as f64;
    letter: char = (it.bits() as u8).into();
    text: String = it.word();
    shared: Arc<str> = it.word().into();
    cow: Cow<'static, str> = it.word().into();
    bytes: Vec<u8> = it.some(|it| it.bits() as u8);
    digest: [u8; 8] = it.bits().to_le_bytes();
    queue: VecDeque<u8> = it.some(|it| it.bits() as u8);
    array: [String; 2] = [it.word(), it.word()];
    number: Option<u64> = it.maybe(Random::bits);
    never: Option<Tree> = None;
    twice: Option<Option<String>> = it.maybe(|it| it.maybe(Random::word));
    optional_list: Option<Vec<bool>> = it.maybe(|it| it.some(|it| it.bits() & 1 == 1));
    gaps: Vec<Option<u64>> = it.some(|it| it.maybe(Random::bits));
    text_gaps: Vec<Option<Decimal>> = it.some(|it| it.maybe(Random::decimal));
    struct_gaps: Vec<Option<Tree>> = it.some(|it| it.maybe(Random::tree));
    grid: Vec<Vec<String>> = it.some(|it| it.some(Random::word));
    set: HashSet<String> = it.some(Random::word);
    prices: BTreeSet<Decimal> = it.some(Random::decimal);
    sets: Vec<HashSet<(u64, Size)>> = it.some(|it| it.some(|it| (it.bits(), it.size())));
    stock: HashMap<String, Option<u64>> = it.some(|it| (it.bits().to_string(), it.maybe(Random::bits)));
    by_number: HashMap<u64, Tree> = it.some(|it| (it.bits(), it.tree()));
    by_enum: HashMap<Size, Vec<u64>> = it.some(|it| (it.size(), it.some(Random::bits)));
    by_time: BTreeMap<DateTime<Utc>, Decimal> = it.some(|it| (it.moment(), it.decimal()));
    by_tuple: HashMap<(Size, u64), String> = it.some(|it| ((it.size(), it.bits()), it.word()));
    maps: Vec<HashMap<String, u64>> = it.some(|it| it.some(|it| (it.word(), it.bits())));
    tuple: (String, u64, ()) = (it.word(), it.bits(), ());
    size: Size = it.size();
    discount: Option<Discount> = it.maybe(Random::discount);
    discounts: Vec<Discount> = it.some(Random::discount);
    only: Single = Single::Only(it.bits() as u8);
    tree: Box<Tree> = it.tree().into();
    markers: Vec<Marker> = it.some(|_| Marker);
    marker: Option<Marker> = it.maybe(|_| Marker);
    host: Option<Host> = it.maybe(|it| Host(([10, 0, 0, 1], it.bits() as u16).into()));
    utc: DateTime<Utc> = it.moment();
    local: DateTime<Local> = it.moment().into();
    offset: DateTime<FixedOffset> = it.moment().with_timezone(&FixedOffset::west_opt(12_600).unwrap());
    naive: NaiveDateTime = it.moment().naive_utc();
    clock: NaiveTime = it.moment().time();
    delta: TimeDelta = TimeDelta::nanoseconds(it.bits() as i64);
    system: SystemTime = it.moment().into();
    duration: Option<Duration> = it.maybe(|it| Duration::from_nanos(it.bits() >> 1));
    time_offset: time::OffsetDateTime = it.time().to_offset(time::UtcOffset::from_hms(5, 45, 0).unwrap());
    time_naive: time::PrimitiveDateTime = it.time().date().with_time(it.time().time());
    time_date: time::Date = it.time().date();
    time_clock: time::Time = it.time().time();
    time_delta: time::Duration = time::Duration::nanoseconds(it.bits() as i64);
    uuid: Uuid = Uuid::from_u128(it.wide());
    address: IpAddr = Ipv6Addr::from(it.wide()).to_canonical();
    mapped: Ipv6Addr = Ipv4Addr::from(it.bits() as u32).to_ipv6_mapped();
    network: ipnet::Ipv4Net = ipnet::Ipv4Net::new_assert((it.bits() as u32).into(), it.bits() as u8 % 33).trunc();
    any: Option<serde_json::Value> = it.maybe(|it| it.maybe(Random::word).into());
    #[hollowcast(json)] foreign: std::ops::Range<f64> = 0.1..it.bits() as f64 / 3.0;
}

#[tokio::test]
async fn seeded_objects_return_equal() {
    let (fixture, objects) = (Fixture::new(), || (0..200).map(Shapes::new).collect::<Vec<_>>());
    fixture.publish().all(&objects()).await.unwrap();
    let state = fixture.consumer().record::<Shapes>().start().await.unwrap().state();
    objects().iter().for_each(|object| object.assert_equals(&state.get(object.id).unwrap().unwrap()));
    // Each new hash table has another order.
    assert_unchanged(fixture.publish().all(&objects()).await);
}

#[test]
fn the_time_zone_does_not_matter() {
    for zone in ["<+0545>-5:45", "PST8PDT,M3.2.0,M11.1.0"] {
        let mut tests = std::process::Command::new(std::env::current_exe().unwrap());
        let printed = tests.arg("seeded_objects_return_equal").env("TZ", zone).output().unwrap().stdout;
        let printed = String::from_utf8(printed).unwrap();
        assert!(printed.contains("ok. 1 passed"), "{zone}: {printed}");
    }
}

#[tokio::test]
async fn other_readers_see_the_names_of_serde_and_logical_types() {
    #[derive(Debug, PartialEq, Record)]
    #[serde(rename = "Item", rename_all = "camelCase")]
    struct Offer {
        #[hollowcast(key)]
        offer_id: u8,
        r#type: Size,
        #[serde(rename = "kg / m")]
        weight: f32,
        #[serde(skip)]
        cached: u8,
        #[serde(flatten)]
        tree: Tree,
        discount: Discount,
        seen: BTreeMap<String, SystemTime>,
    }
    let (tree, seen) = (
        Tree { label: None, children: vec![] },
        [("a".into(), UNIX_EPOCH - Duration::from_millis(500))].into(),
    );
    let offer = Offer {
        offer_id: 1,
        r#type: Size::ExtraLarge,
        weight: 0.1,
        cached: 9,
        tree,
        discount: Discount::Percent(5),
        seen,
    };
    let fixture = Fixture::new();
    fixture.publish().all([&offer]).await.unwrap();
    let expected = concat!(
        r#"{"offerId":1,"type":"extra-large","kg / m":0.1,"label":null,"children":[],"#,
        r#""discount":{"Percent":5},"seen":{"a":"1969-12-31T23:59:59.500Z"}}"#
    );
    assert_eq!(fixture.json().await, expected);
    assert_eq!(fixture.first::<Offer>().await.unwrap(), Offer { cached: 0, ..offer });
}

#[tokio::test]
async fn a_value_that_would_not_return_equal_is_refused() {
    let publish = || Fixture::new().publish();
    let mapped: IpAddr = "::ffff:10.0.0.1".parse().unwrap();
    assert_refused(publish().all(&items([vec![mapped]])).await, &["field value.0:", "to_canonical"]);
    let network: ipnet::IpNet = "10.0.0.1/8".parse().unwrap();
    assert_refused(publish().all(&items([network])).await, &["field value:", "trunc"]);
    let leap = NaiveTime::from_hms_milli_opt(23, 59, 59, 1500);
    assert_refused(publish().all(&items([leap])).await, &["field value:", "leap second"]);
    assert_refused(publish().all(&items([Duration::MAX])).await, &["field value:", "cannot hold"]);
}

#[tokio::test]
async fn a_conversion_that_cannot_be_read_back_is_refused() {
    struct Percent(u8);
    impl std::fmt::Display for Percent {
        fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
            write!(out, "{}%", self.0)
        }
    }
    impl std::str::FromStr for Percent {
        type Err = std::num::ParseIntError;

        fn from_str(text: &str) -> Result<Self, Self::Err> {
            text.parse().map(Self)
        }
    }
    #[derive(Record)]
    struct Text(#[hollowcast(text)] Percent);
    #[derive(Record)]
    struct Json(#[hollowcast(json)] Option<f64>);

    let publish = || Fixture::new().publish();
    assert_refused(publish().all(&items([Text(Percent(5))])).await, &["field value:", "5%", "FromStr"]);
    assert_refused(publish().all(&items([Json(Some(f64::INFINITY))])).await, &["field value:", "has no inf"]);
    publish().all(&items([Json(None)])).await.unwrap();
}

#[tokio::test]
async fn an_alias_cannot_be_the_name_of_another_field() {
    #[derive(Record)]
    struct Offer {
        price: u8,
        #[serde(alias = "price")]
        cents: u8,
    }
    let offers = items([Offer { price: 1, cents: 2 }]);
    assert_refused(Fixture::new().publish().all(&offers).await, &["`price` twice", "alias"]);
}
