//! Measures everyday reads in Rust, beside a `HashMap` of structs. The arguments are folders of `prepare.py`.
//!
//! With `--forms` before them, it prints a table that compares packed rows with plain ones instead.

mod forms;
mod records;
mod timing;
#[path = "../../../../service/src/read/words.rs"]
#[expect(dead_code, reason = "the service has further uses")]
mod words;

use std::collections::HashMap;
use std::error::Error;
use std::fs;
use std::path::Path;

use hollowcast::internal::cache::Memory;
use hollowcast::state::FromRow;
use hollowcast::{Consumer, Dataset};

use records::{Airport, City, Feature, Item, Keyed, Last, Three};
use timing::{BATCH, Trials};

type Result<T> = std::result::Result<T, Box<dyn Error>>;

const RIVAL: &str = "HashMap";

/// A struct that owns its fields.
trait Owned: for<'s> FromRow<'s> + Item + Clone {}
impl<T: for<'s> FromRow<'s> + Item + Clone> Owned for T {}

#[derive(Clone, Copy)]
struct Questions<'a> {
    keys: &'a [&'a str],
    names: &'a [&'a str],
    limit: i64,
}

/// The error of the service, as far as its search for words needs it.
enum ReadError {
    Invalid(String),
}

impl From<ReadError> for Box<dyn Error> {
    fn from(ReadError::Invalid(message): ReadError) -> Self {
        message.into()
    }
}

fn main() -> Result<()> {
    let mut arguments = std::env::args().skip(1).peekable();
    let compares_forms = arguments.next_if_eq("--forms").is_some();
    if compares_forms {
        println!("{}", forms::HEADER);
    }
    for folder in arguments {
        let folder = Path::new(&folder);
        let name = folder.file_name().unwrap_or_default().to_string_lossy();
        match &*name {
            "airports" => measure::<Airport>(folder, &name, compares_forms)?,
            "cities" => measure::<City>(folder, &name, compares_forms)?,
            "browsers" => measure::<Feature>(folder, &name, compares_forms)?,
            _ => return Err(format!("{} is no folder of prepare.py", folder.display()).into()),
        }
    }
    Ok(())
}

fn measure<Whole: Owned>(folder: &Path, name: &str, compares_forms: bool) -> Result<()> {
    if compares_forms {
        return forms::measure::<Whole>(folder, name);
    }
    let read = |file| fs::read_to_string(folder.join(file));
    let (keys, names) = (read("keys.txt")?, read("names.txt")?);
    let (keys, names): (Vec<_>, Vec<_>) = (keys.split('\n').collect(), names.split('\n').collect());
    let questions = Questions { keys: &keys, names: &names, limit: read("limit.txt")?.parse()? };

    let runtime = tokio::runtime::Runtime::new()?;
    let plain = runtime.block_on(open(folder, "plain"))?;
    let packed = runtime.block_on(open(folder, "packed"))?;
    let (wholes, lasts) = (map_of::<Whole>(&plain)?, map_of::<Last>(&plain)?);

    let mut trials = Trials::default();
    add_consumer::<Whole>(&mut trials, "plain", &plain, questions);
    add_consumer::<Whole>(&mut trials, "packed", &packed, questions);
    add_map(&mut trials, &wholes, questions);
    trials.add("last", RIVAL, 1, |at| lasts[keys[at]].sum());
    trials.measure(name);
    Ok(())
}

async fn open(folder: &Path, form: &str) -> Result<Consumer> {
    let dataset = Dataset::open(folder.join(form))?;
    let memory = Memory::Mapped(Some(folder.join(format!("state-rust-{form}"))));
    Ok(Consumer::builder(&dataset).memory(memory).packed(form == "packed").record::<Three>().start().await?)
}

fn map_of<T: Owned>(consumer: &Consumer) -> Result<HashMap<String, T>> {
    let state = consumer.read();
    let pairs = state.all::<Keyed>()?.zip(state.all::<T>()?);
    pairs.map(|(keyed, item)| Ok((keyed?.key, item?))).collect()
}

fn add_consumer<'a, Whole: Owned>(
    trials: &mut Trials<'a>,
    form: &'static str,
    consumer: &'a Consumer,
    Questions { keys, names, limit }: Questions<'a>,
) {
    trials.add("three", form, 1, move |at| look_up::<Three>(consumer, keys[at]));
    trials.add("whole", form, 1, move |at| look_up::<Whole>(consumer, keys[at]));
    trials.add("last", form, 1, move |at| look_up::<Last>(consumer, keys[at]));
    trials.add("batch", form, BATCH, move |at| {
        let found = consumer.read().get_many::<Three>(&keys[at..at + BATCH]);
        found.expect("the struct fits").iter().flatten().map(Item::sum).sum()
    });
    trials.add("index", form, 1, move |at| {
        consumer.read().find(Three::NAME, names[at]).expect("the index exists").iter().map(Item::sum).sum()
    });
    trials.add("scan", form, consumer.read().len() as usize, move |_| {
        let state = consumer.read();
        let all = state.all::<Three>().expect("the type exists");
        all.map(|item| sum_if_above(limit, &item.expect("the struct fits"))).sum()
    });
    trials.add("where", form, consumer.read().len() as usize, move |_| {
        let state = consumer.read();
        let matches = state.all_where::<Three>("number", limit + 1..).expect("the field exists");
        matches.map(|item| item.expect("the struct fits").sum()).sum()
    });
}

fn look_up<T: Owned>(consumer: &Consumer, key: &str) -> i64 {
    consumer.read().get::<T>(key).expect("the struct fits").expect("the key exists").sum()
}

/// The map lends its structs, and copies one only for a whole record.
fn add_map<'a, Whole: Owned>(
    trials: &mut Trials<'a>,
    map: &'a HashMap<String, Whole>,
    Questions { keys, names, limit }: Questions<'a>,
) {
    let mut by_name = HashMap::<_, Vec<_>>::new();
    map.values().for_each(|item| by_name.entry(item.three().0).or_default().push(item));
    trials.add("three", RIVAL, 1, move |at| map[keys[at]].sum());
    trials.add("whole", RIVAL, 1, move |at| map[keys[at]].clone().sum());
    trials.add("batch", RIVAL, BATCH, move |at| keys[at..at + BATCH].iter().map(|key| map[*key].sum()).sum());
    trials.add("index", RIVAL, 1, move |at| by_name[names[at]].iter().map(|item| item.sum()).sum());
    for read in ["scan", "where"] {
        trials.add(read, RIVAL, map.len(), move |_| map.values().map(|item| sum_if_above(limit, item)).sum());
    }
}

fn sum_if_above(limit: i64, item: &impl Item) -> i64 {
    if item.three().2 > limit { item.sum() } else { 0 }
}
