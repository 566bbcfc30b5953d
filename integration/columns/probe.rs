//! The probe in Rust. `probes.py` describes its requests.

use std::collections::HashMap;
use std::error::Error;
use std::time::Duration;

use hollowcast::consumer::{PollOptions, Wait};
use hollowcast::internal::warnings;
use hollowcast::producer::ProducerBuilder;
use hollowcast::record::Keyed;
use hollowcast::state::FromRow;
use hollowcast::{Consumer, Dataset, Producer, Record, Schema};
use hollowcast_records::publication::obey_stored_rules;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// Declares structs that derive `Record`, after the attributes that they share.
macro_rules! structs {
    (#[$shared:meta] $($name:ident $fields:tt)*) => {
        $(#[derive(Deserialize, Record, Serialize)] #[allow(deprecated)] #[$shared] struct $name $fields)*
    };
}

/// Declares the shapes of `model.py`, and a function that publishes each by its name.
macro_rules! shapes {
    ($($name:ident $fields:tt)*) => {
        structs! { #[hollowcast(name = "Item")] $($name $fields)* }

        async fn publish_shape(shape: &str, url: &str, options: &str, lines: &[&str]) -> Result<()> {
            match shape {
                $(stringify!($name) => publish::<$name>(url, options, lines).await,)*
                _ => panic!("there is no shape {shape}"),
            }
        }
    };
}

/// Declares the programs of `model.py`, and a function that starts each by its name.
macro_rules! programs {
    ($($name:ident $fields:tt)*) => {
        structs! { #[hollowcast(name = "Item")] $($name $fields)* }

        async fn open_program(program: &str, name: &str, url: &str) -> Result<Reader> {
            match program {
                $(stringify!($name) => Reader::open::<$name>(name, url).await,)*
                _ => panic!("there is no program {program}"),
            }
        }
    };
}

structs! {
    #[serde(deny_unknown_fields)]
    Size { width: i64, unit: String }
    ReorderedSize { unit: String, width: i64 }
    SizeWithDepth { width: i64, depth: i64, unit: String }
    SizeWithoutWidth { unit: String }
    SizeWithoutUnit { width: i64 }
    Parcel { width: Option<i64>, unit: Option<String> }
    Depth { depth: Option<i64> }
}

shapes! {
    Base { #[hollowcast(key)] id: i64, title: String, price: i64, stock: Option<i64>, size: Size }
    Reordered { size: ReorderedSize, stock: Option<i64>, price: i64, title: String, #[hollowcast(key)] id: i64 }
    WithQuota { #[hollowcast(key)] id: i64, title: String, quota: i64, price: i64, stock: Option<i64>, size: Size }
    WithDepth { #[hollowcast(key)] id: i64, title: String, price: i64, stock: Option<i64>, size: SizeWithDepth }
    NoTitle { #[hollowcast(key)] id: i64, price: i64, stock: Option<i64>, size: Size }
    NoPrice { #[hollowcast(key)] id: i64, title: String, stock: Option<i64>, size: Size }
    NoStock { #[hollowcast(key)] id: i64, title: String, price: i64, size: Size }
    NoPriceNoTitle { #[hollowcast(key)] id: i64, stock: Option<i64>, size: Size }
    NoWidth { #[hollowcast(key)] id: i64, title: String, price: i64, stock: Option<i64>, size: SizeWithoutWidth }
    NoUnit { #[hollowcast(key)] id: i64, title: String, price: i64, stock: Option<i64>, size: SizeWithoutUnit }
    NoSize { #[hollowcast(key)] id: i64, title: String, price: i64, stock: Option<i64> }
    TitleAsName { #[hollowcast(key)] id: i64, name: String, price: i64, stock: Option<i64>, size: Size }
    PriceAsCost { #[hollowcast(key)] id: i64, title: String, cost: i64, stock: Option<i64>, size: Size }
    NullablePrice { #[hollowcast(key)] id: i64, title: String, price: Option<i64>, stock: Option<i64>, size: Size }
    RequiredStock { #[hollowcast(key)] id: i64, title: String, price: i64, stock: i64, size: Size }
    FloatPrice { #[hollowcast(key)] id: i64, title: String, price: f64, stock: Option<i64>, size: Size }
    SmallPrice { #[hollowcast(key)] id: i64, title: String, price: i32, stock: Option<i64>, size: Size }
    SnakeCase { #[hollowcast(key)] id: i64, title: String, price: i64, stock: Option<i64>, size: Size, unit_price: i64 }
    CamelCase { #[hollowcast(key)] id: i64, title: String, price: i64, stock: Option<i64>, size: Size, #[serde(rename = "unitPrice")] unit_price: i64 }
}

programs! {
    Shop { title: Option<String>, price: Option<i64>, stock: Option<i64> }
    Parcels { size: Option<Parcel> }
    Quotas { quota: Option<i64> }
    Depths { size: Option<Depth> }
    Labels { name: Option<String> }
    Cents { price: Option<f64> }
}

// The programs of `prices.py`.
structs! {
    #[hollowcast(name = "Item")]
    NeededPrice { price: i64 }
    OptionalPrice { price: Option<i64> }
}

/// Consumers by their names, each with whether its price is optional.
type PricePrograms = HashMap<String, (Consumer, bool)>;

struct Reader {
    consumer: Consumer,
    /// Reads a record into the struct of the program.
    get: fn(&Consumer, i64) -> Value,
}

impl Reader {
    async fn open<T: for<'s> FromRow<'s> + Serialize>(name: &str, url: &str) -> Result<Self> {
        let builder = Consumer::builder(&Dataset::open(url)?).name(name).record::<T>().wait(Wait::Never);
        let consumer = builder.poll(PollOptions::every(Duration::from_secs(3600))).start().await?;
        let get = |consumer: &Consumer, id: i64| {
            json!(consumer.read().get::<T>(id).expect("the version was accepted"))
        };
        Ok(Self { consumer, get })
    }

    fn observe(&self) -> Value {
        let status = self.consumer.status();
        json!({
            "version": status.version.0,
            "records": ([1, 2].map(|id| (self.get)(&self.consumer, id))),
            "unfilled": status.unfilled_fields,
            "metrics": self.consumer.metrics(),
        })
    }
}

async fn publish<T: Keyed + DeserializeOwned + Sync>(url: &str, options: &str, lines: &[&str]) -> Result<()> {
    let records: Vec<T> = serde_json::from_str(&format!("[{}]", lines.join(",")))?;
    if options.starts_with("producer") {
        return run_cycle(url, options, &records).await;
    }
    let publish = options.split(',').fold(hollowcast_records::publish(url), |publish, option| match option {
        "allow-missing" => publish.allow_missing(),
        "allow-shrink" => publish.allow_shrink(),
        "accept-break" => publish.replace_type(),
        _ => publish.producer(|builder| with_option(builder, option)),
    });
    publish.all(&records).await?;
    Ok(())
}

async fn run_cycle<T: Keyed + Sync>(url: &str, options: &str, records: &[T]) -> Result<()> {
    let builder = Producer::builder(&Dataset::open(url)?, Schema::default());
    let mut producer = options.split(',').fold(builder, with_option).start().await?;
    let cycle = async {
        producer.declare::<T>()?;
        producer.cycle(|writer| records.iter().try_for_each(|record| writer.add_record(record))).await
    };
    let outcome = Box::pin(cycle).await;
    producer.stop().await;
    outcome?;
    Ok(())
}

fn with_option(builder: ProducerBuilder, option: &str) -> ProducerBuilder {
    match option.split_once('=') {
        Some(("allow-missing", field)) => builder.allow_missing(field),
        Some(("keep-type", name)) => builder.keep_type(name),
        None if option == "allow-shrink" => builder.allow_shrink(),
        None if option == "skip-rules" => builder.skip_stored_rules("checked"),
        None if option == "obey-rules" => obey_stored_rules(builder),
        _ => builder,
    }
}

async fn perform(readers: &mut HashMap<String, Reader>, request: &[&str]) -> Result<()> {
    match *request {
        ["open", name, url, program, ..] => {
            readers.insert(name.to_owned(), Box::pin(open_program(program, name, url)).await?);
        }
        ["refresh", name] => drop(readers[name].consumer.refresh().await?),
        ["close", name] => readers.remove(name).expect("the reader is open").consumer.leave().await,
        ["publish", url, shape, options, ref lines @ ..] => publish_shape(shape, url, options, lines).await?,
        _ => (),
    }
    Ok(())
}

async fn perform_for_prices(programs: &mut PricePrograms, request: &[&str]) -> Result<Value> {
    match *request {
        ["start", name, url, kind] => {
            let builder = Consumer::builder(&Dataset::open(url)?).wait(Wait::Never);
            let builder = match kind {
                "needs" => builder.name(name).record::<NeededPrice>(),
                "optional" => builder.record::<OptionalPrice>(),
                _ => builder,
            };
            let consumer = builder.poll(PollOptions::every(Duration::from_secs(3600))).start().await?;
            programs.insert(name.to_owned(), (consumer, kind == "optional"));
        }
        ["update", name] => drop(programs[name].0.refresh().await?),
        ["price", name, key] if programs[name].1 => return price::<OptionalPrice>(&programs[name].0, key),
        ["price", name, key] => return price::<NeededPrice>(&programs[name].0, key),
        ["stop", name] => programs.remove(name).expect("the program has started").0.leave().await,
        _ => (),
    }
    Ok(json!({}))
}

fn price<T: for<'s> FromRow<'s> + Serialize>(consumer: &Consumer, key: &str) -> Result<Value> {
    let state = consumer.read();
    let item = match key {
        "stored" => state.get::<T>(2_i64),
        "absent" => state.get::<T>(3_i64),
        "text" => state.get::<T>("2"),
        "malformed" => state.get::<T>("two"),
        "fraction" => state.get::<T>(2.5_f64),
        _ => state.get::<T>((2_i64, 2_i64)),
    }?;
    let item = json!(item);
    Ok(json!({ "found": !item.is_null(), "price": item["price"] }))
}

#[tokio::main]
async fn main() -> Result<()> {
    warnings::collect(|| ());
    let (mut readers, mut price_programs) = (HashMap::new(), HashMap::new());
    for line in std::io::stdin().lines() {
        let line = line?;
        let request: Vec<_> = line.split('\t').collect();
        let result = match perform(&mut readers, &request).await {
            Ok(()) => Box::pin(perform_for_prices(&mut price_programs, &request)).await,
            Err(error) => Err(error),
        };
        let (own, error) = result.map_or_else(|error| (json!({}), Some(error)), |own| (own, None));
        let mut answer = readers.get(request[1]).map_or(own, Reader::observe);
        answer["error"] = json!(error.map(|error| error.to_string()));
        answer["warnings"] = json!(warnings::take());
        println!("{answer}");
    }
    Ok(())
}
