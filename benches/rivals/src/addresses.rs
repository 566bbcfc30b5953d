//! Finds the countries of addresses in the ranges of `tor-geoipdb`, beside the readers of `.mmdb` files.
//!
//! The programs in Go and Java get the dataset and that file as arguments. They answer each line `Hollowcast ADDRESS…` or
//! `MaxMind ADDRESS…` with the [`checksum`] of the countries, and nanoseconds.

use std::fs;
use std::hint::black_box;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use hollowcast::Dataset;
use hollowcast::state::{IntervalDefinition, IntervalIndex, RowBuffer};
use hollowcast_measure::dataset::{CHANGED, consumer_builder};
use hollowcast_measure::generator::Stream;
use hollowcast_measure::report::{Samples, digits};
use maxminddb::path;
use tokio::runtime::Runtime;

use crate::command_line::CommandLine;
use crate::cost;
use crate::form::Form;
use crate::program::compressed_bytes;
use crate::programs::{Process, Tools, java_with_reader};
use crate::table::{header, line};

const SOURCES: &str = env!("CARGO_MANIFEST_DIR");
const FAMILIES: [&str; 2] = ["IPv4", "IPv6"];
const READERS: [&str; 2] = ["Hollowcast", "MaxMind"];
/// The first rounds are not measured, so that Java can compile its code.
const WARM_UP_ROUNDS: u32 = 2;

struct Range {
    first: u128,
    last: u128,
    country: String,
}

/// Returns the table for `lookups` addresses of each family in each round.
pub(crate) fn measure(tools: &Tools, lookups: u32, rounds: u32) -> Result<String> {
    let (geoip, folder) = (tools.geoip.as_ref().context("this part needs --geoip")?, tempfile::tempdir()?);
    let (folder, mut random) = (folder.path(), Stream::new(7));
    let mut families = [read(&geoip.join("geoip"))?, read(&geoip.join("geoip6"))?];
    let (go, csv, file) = (folder.join("go"), folder.join("ranges.csv"), folder.join("ranges.mmdb"));
    cost::run(
        Command::new("go").args(["-C", &format!("{SOURCES}/go"), "build", "-buildvcs=false", "-o"]).arg(&go),
    )?;
    let write = |families: &[Vec<Range>; 2]| -> Result<()> {
        let ranges = families.iter().flatten();
        let rows = ranges
            .map(|range| format!("{},{},{}\n", address(range.first), address(range.last), range.country));
        fs::write(&csv, format!("first,last,country\n{}", rows.collect::<String>()))?;
        cost::run(Command::new(&go).arg("write").arg(&csv).arg(&file)).map(drop)
    };
    let publish = |form: Form| {
        let command_line = CommandLine::new(tools.program()?, &folder.join(form.word()));
        let options = [&["--column=first=ip", "--column=last=ip"], form.options()].concat();
        let published = command_line.publish(&csv, "first", &options)?.context("nothing has changed")?;
        anyhow::Ok((command_line.dataset, published))
    };
    let kilobytes = |own: Option<u64>| {
        let sizes =
            [own.context("the version lacks a blob")?, compressed_bytes(std::slice::from_ref(&file))?];
        anyhow::Ok(sizes.map(|bytes| bytes as f64 / 1e3))
    };

    let mut table = header(&["Hollowcast", "MaxMind", "ratio"]);
    let mut add = |label: &str, [own, rival]: [f64; 2]| {
        table += &line(label, [own, rival, own / rival].map(digits).into());
    };
    write(&families)?;
    for form in Form::ALL {
        let suffix = form.suffix();
        eprintln!("looking up addresses{suffix}");
        let (dataset, published) = publish(form)?;
        let mut others = start_others(tools, &go, &dataset, &file)?;
        let (runtime, directory) = (Runtime::new()?, dataset.with_file_name("consumer"));
        let builder = consumer_builder(&Dataset::open(&dataset)?, &directory)
            .packed(form.is_packed())
            .interval_index(IntervalDefinition::between("by_address", "Record", "first", "last"));
        let consumer = runtime.block_on(builder.start())?;
        let (state, rival) = (consumer.state(), maxminddb::Reader::open_readfile(&file)?);
        let index = state.interval_index("by_address").expect("it is declared");
        for (language, name) in ["Rust", "Go", "Java"].into_iter().enumerate() {
            for (ranges, family) in families.iter().zip(FAMILIES) {
                let times = take_turns(ranges, lookups, rounds, &mut random, |reader, addresses| {
                    if language == 0 {
                        return Ok(answer(reader, addresses, index, &rival));
                    }
                    let words: String = addresses.iter().map(|address| format!(" {address}")).collect();
                    others[language - 1].call(format!("{reader}{words}\n").as_bytes())
                });
                add(&format!("{name}, {family}{suffix}, ns"), times.context(name)?);
            }
        }
        add(&format!("download of all ranges{suffix}, kB"), kilobytes(published.snapshot)?);
    }
    families.iter_mut().for_each(|ranges| change(ranges, &mut random));
    write(&families)?;
    add("download of a change of 1 %, kB", kilobytes(publish(Form::Packed)?.1.delta)?);
    let [v4, v6] = families.map(|ranges| ranges.len());
    Ok(format!(
        "{v4} ranges of IPv4 and {v6} of IPv6, medians of {rounds} rounds. {}.\n\n{table}",
        hollowcast_measure::machine::description()
    ))
}

/// Reads a file of `tor-geoipdb`. An address of IPv4 is a number there, and stays one below 2³².
fn read(file: &Path) -> Result<Vec<Range>> {
    let text = fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    let number = |text: &str| text.parse().or_else(|_| text.parse().map(Ipv6Addr::to_bits)).ok();
    let range = |line: &str| {
        let mut cells = line.split(',');
        Some(Range {
            first: number(cells.next()?)?,
            last: number(cells.next()?)?,
            country: cells.next()?.to_owned(),
        })
    };
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| range(line).with_context(|| format!("{line:?} is no range"))).collect()
}

fn address(number: u128) -> IpAddr {
    u32::try_from(number)
        .map_or(Ipv6Addr::from_bits(number).into(), |number| Ipv4Addr::from_bits(number).into())
}

/// Gives 1 % of the ranges another country.
fn change(ranges: &mut [Range], random: &mut Stream) {
    let mut draw = |ranges: &[Range]| random.below(ranges.len() as u64) as usize;
    let mut changed = std::collections::BTreeMap::new();
    while (changed.len() as f64) < CHANGED * ranges.len() as f64 {
        let (at, other) = (draw(ranges), draw(ranges));
        if ranges[at].country != ranges[other].country {
            changed.insert(at, ranges[other].country.clone());
        }
    }
    changed.into_iter().for_each(|(at, country)| ranges[at].country = country);
}

/// Starts the programs in Go and Java.
fn start_others(tools: &Tools, go: &Path, dataset: &Path, file: &Path) -> Result<[Process; 2]> {
    let (folder, jar) =
        (dataset.with_file_name("others"), tools.maxmind.as_ref().context("this part needs --maxmind")?);
    let source = Path::new(SOURCES).join("java/Addresses.java");
    let java = java_with_reader(&folder.join("classes"), &source, &[jar], "Addresses")?;
    let start =
        |mut command: Command| tools.start_reader(command.arg(dataset).arg(file), &folder.join("state"));
    Ok([start(Command::new(go))?, start(java)?])
}

/// Returns the nanoseconds of each reader for an address in a random range. Other addresses come first, which fill the caches.
fn take_turns(
    ranges: &[Range],
    lookups: u32,
    rounds: u32,
    random: &mut Stream,
    mut ask: impl FnMut(&str, &[IpAddr]) -> Result<[u64; 2]>,
) -> Result<[f64; 2]> {
    let mut draw = || -> (Vec<IpAddr>, Vec<[u8; 2]>) {
        let one = |_| {
            let Range { first, last, country } = &ranges[random.below(ranges.len() as u64) as usize];
            let bits = u128::from(random.draw()) << 64 | u128::from(random.draw());
            (address(first + bits % (last - first + 1)), [0, 1].map(|at| country.as_bytes()[at]))
        };
        (0..lookups).map(one).unzip()
    };
    let mut samples = <[Samples; 2]>::default();
    for round in 0..WARM_UP_ROUNDS + rounds {
        let ((others, _), (addresses, countries)) = (draw(), draw());
        let expected = u64::from(countries.into_iter().fold(0, checksum));
        for (reader, samples) in READERS.into_iter().zip(&mut samples) {
            ask(reader, &others)?;
            let [sum, nanoseconds] = ask(reader, &addresses)?;
            ensure!(sum == expected, "{reader}: expected the checksum {expected}, found {sum}");
            if round >= WARM_UP_ROUNDS {
                samples.push(nanoseconds as f64 / f64::from(lookups));
            }
        }
    }
    Ok(samples.map(|samples| samples.median()))
}

/// Answers in Rust. Generated code would read the country, which is the third text, in the same way.
fn answer(
    reader: &str,
    addresses: &[IpAddr],
    index: &IntervalIndex,
    rival: &maxminddb::Reader<Vec<u8>>,
) -> [u64; 2] {
    let (mut buffer, letters) = (RowBuffer::new(), |country: &str| country.as_bytes().try_into().ok());
    match reader {
        "Hollowcast" => {
            isolated(addresses, |address| letters(buffer.read(index.get(address).ok()??).text(2).ok()??))
        }
        _ => isolated(addresses, |address| {
            letters(rival.lookup(address).ok()?.decode_path(&path!["country"]).ok()??)
        }),
    }
}

fn isolated(addresses: &[IpAddr], mut country_of: impl FnMut(IpAddr) -> Option<[u8; 2]>) -> [u64; 2] {
    let (begun, zero, mut sum) = (Instant::now(), black_box(0), 0);
    for at in 0..addresses.len() {
        sum = checksum(
            sum,
            country_of(addresses[at + (sum & zero) as usize]).expect("the address is in a range"),
        );
    }
    [sum.into(), begun.elapsed().as_nanos() as u64]
}

/// Adds a country of two letters to a sum that depends on the order of the answers.
fn checksum(sum: u32, letters: [u8; 2]) -> u32 {
    sum.wrapping_mul(31).wrapping_add(u16::from_be_bytes(letters).into())
}
