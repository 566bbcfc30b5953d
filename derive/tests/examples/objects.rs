//! The program in Rust for `integration/corpus/objects/run.sh`. Those in Go and Java draw the same objects from a seed.

use std::collections::{BTreeMap, HashMap};
use std::net::IpAddr;
use std::time::Duration;

use chrono::{DateTime, Days, Local, NaiveDate};
use hollowcast::consumer::Wait;
use hollowcast::{Consumer, Dataset, Record};
use rust_decimal::Decimal;
use uuid::Uuid;

#[derive(Debug, PartialEq, Record)]
struct Sample {
    #[hollowcast(key)]
    id: i64,
    flag: bool,
    tiny: i8,
    small: i16,
    medium: i32,
    large: i64,
    ratio: f32,
    score: f64,
    name: String,
    blob: Vec<u8>,
    count: Option<i32>,
    note: Option<String>,
    checked: Option<bool>,
    tags: Vec<String>,
    numbers: Vec<i64>,
    grid: Vec<Vec<i32>>,
    origin: Point,
    target: Option<Point>,
    path: Vec<Point>,
    stock: HashMap<String, i32>,
    names: BTreeMap<i32, String>,
    color: Color,
    created: DateTime<Local>,
    day: NaiveDate,
    timeout: Duration,
    price: Decimal,
    uuid: Uuid,
    address: IpAddr,
}

#[derive(Debug, PartialEq, Record)]
struct Point {
    x: i32,
    label: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Record)]
#[serde(rename_all = "UPPERCASE")]
enum Color {
    Red,
    Green,
    Blue,
}

/// The generator MINSTD.
struct Random(i64);

impl Random {
    fn next(&mut self, bound: i64) -> i64 {
        self.0 = self.0 * 48_271 % 2_147_483_647;
        self.0 % bound
    }

    fn word(&mut self) -> String {
        ["", "tea", "Zürich", "東京", "a \"b\"\n", "🙂"][self.next(6) as usize].into()
    }

    fn wide(&mut self) -> i64 {
        (self.next(2_000_000_000) - 1_000_000_000) * 4_000_000_007
    }

    fn byte(&mut self) -> u8 {
        self.next(256) as u8
    }

    fn maybe<T>(&mut self, draw: fn(&mut Self) -> T) -> Option<T> {
        (self.next(3) != 0).then(|| draw(self))
    }

    fn list<T>(&mut self, draw: fn(&mut Self) -> T) -> Vec<T> {
        (0..self.next(4)).map(|_| draw(self)).collect()
    }

    fn point(&mut self) -> Point {
        Point { x: self.next(1000) as i32, label: self.word() }
    }

    fn sample(&mut self, id: i64) -> Sample {
        Sample {
            id,
            flag: self.next(2) == 1,
            tiny: (self.next(256) - 128) as i8,
            small: (self.next(65_536) - 32_768) as i16,
            medium: (self.next(2_000_000_000) - 1_000_000_000) as i32,
            large: self.wide(),
            ratio: self.next(1000) as f32 / 10.0,
            score: self.next(1_000_000) as f64 / 1000.0,
            name: self.word(),
            blob: self.list(Self::byte),
            count: self.maybe(|it| it.next(3) as i32),
            note: self.maybe(Self::word),
            checked: self.maybe(|it| it.next(2) == 1),
            tags: self.list(Self::word),
            numbers: self.list(Self::wide),
            grid: self.list(|it| it.list(|it| it.next(100) as i32)),
            origin: self.point(),
            target: self.maybe(Self::point),
            path: self.list(Self::point),
            stock: (0..self.next(4)).map(|at| (format!("k{at}"), self.next(100) as i32)).collect(),
            names: (0..self.next(4)).map(|at| (7 * at as i32, self.word())).collect(),
            color: [Color::Red, Color::Green, Color::Blue][self.next(3) as usize],
            created: (DateTime::UNIX_EPOCH
                + Duration::new(self.next(2_000_000_000) as u64, 1000 * self.next(1_000_000) as u32))
            .into(),
            day: DateTime::UNIX_EPOCH.date_naive() + Days::new(self.next(30_000) as u64),
            timeout: Duration::from_millis(self.next(100_000_000) as u64),
            price: Decimal::new(self.next(2_000_000) - 1_000_000, 2),
            uuid: Uuid::from_bytes(std::array::from_fn(|_| self.byte())),
            address: [10, self.byte(), self.byte(), self.byte()].into(),
        }
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<_> = std::env::args().collect();
    let [_, command, folder, seed] = &arguments[..] else {
        return Err("usage: objects publish|check FOLDER SEED".into());
    };
    let mut random = Random(seed.parse()?);
    let samples: Vec<_> = (0..100).map(|id| random.sample(id)).collect();
    if command == "publish" {
        hollowcast_records::publish(folder).all(&samples).await?;
        return Ok(());
    }
    let consumer =
        Consumer::builder(&Dataset::open(folder)?).wait(Wait::Never).record::<Sample>().start().await?;
    let state = consumer.read();
    assert_eq!(state.all::<Sample>()?.count(), samples.len());
    for sample in samples {
        assert_eq!(state.get(sample.id)?, Some(sample));
    }
    Ok(())
}
