//! Looks up movies in `hollowcast serve` and in Redis. One minimal client speaks to both, so no client library is measured.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::absolute;
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use hollowcast_measure::dataset::Setup;
use hollowcast_measure::generator::{Movie, Stream};
use hollowcast_measure::report::{Samples, digits};
use hollowcast_processes::{Process, Ready, folder_of, free_address};
use serde_json::Value;
use tokio::runtime::Runtime;

use crate::cost;
use crate::programs::Tools;
use crate::table::{header, line};
use crate::turns::turns;

/// The rows of the table: the label, the keys of a request, the connections, and the records for each request of a round.
const LOADS: [(&str, usize, usize, u32); 4] = [
    ("latency of 1 key, µs", 1, 1, 200),
    ("latency of 100 keys, µs", 100, 1, 1000),
    ("server's CPU time for 1 key, µs", 1, 32, 20),
    ("server's CPU time for 100 keys, µs", 100, 32, 200),
];
/// A server that is silent for this long fails the run.
const PATIENCE: Duration = Duration::from_secs(60);

type Connection = BufReader<TcpStream>;

struct Server {
    process: Process,
    address: SocketAddr,
    /// Encodes the request for some keys.
    request: fn(&[u32]) -> String,
    /// Reads a response, and appends its records.
    read: fn(&mut Connection, &mut Vec<u8>) -> Result<()>,
}

pub(crate) fn measure(tools: &Tools, records: u32, rounds: u32) -> Result<String> {
    eprintln!("filling the service and Redis");
    let (runtime, mut random) = (Runtime::new()?, Stream::new(7));
    let servers = [Server::hollowcast(&runtime, tools, records)?, Server::redis(&runtime)?];
    copy_records(&servers, records)?;
    let log = servers[1].process.log()?;
    let release = log.split_once("version=").and_then(|(_, rest)| rest.split(',').next());
    let redis = format!("Redis {}", release.context("Redis has not logged its version")?);
    let mut table = header(&["hollowcast serve", &redis, "ratio"]);
    for (label, keys, connections, records_per_request) in LOADS {
        eprintln!("measuring the {label}");
        let (requests, mut samples) = ((records / records_per_request) as usize, <[Samples; 2]>::default());
        for round in 0..rounds {
            let ids: Vec<_> = (0..requests * keys).map(|_| random.below(records.into()) as u32).collect();
            for at in turns(2, round, 2) {
                let (server, samples) = (&servers[at], &mut samples[at]);
                let (elapsed, cpu) = server.ask(&ids, keys, connections)?;
                let time = if connections == 1 { Some(elapsed) } else { cpu };
                samples.push(time.map_or(f64::NAN, |time| 1e6 * time.as_secs_f64() / requests as f64));
            }
        }
        let [own, rival] = samples.map(|samples| samples.median());
        if !own.is_nan() {
            table += &line(label, [own, rival, own / rival].map(digits).into());
        }
    }
    Ok(table)
}

/// Stores the JSON of each movie in Redis, so that both servers send the same records.
fn copy_records([service, redis]: &[Server; 2], records: u32) -> Result<()> {
    let (mut from, mut to) = (service.connect()?, redis.connect()?);
    for ids in (0..records).collect::<Vec<_>>().chunks(100) {
        let mut body = Vec::new();
        from.get_mut().write_all(http_post(ids).as_bytes())?;
        read_http(&mut from, &mut body)?;
        let movies: Vec<Value> = serde_json::from_slice(&body)?;
        let pairs = ids.iter().zip(movies).flat_map(|(id, movie)| [id.to_string(), movie.to_string()]);
        to.get_mut().write_all(redis_command("MSET", pairs).as_bytes())?;
        read_redis(&mut to, &mut body)?;
    }
    Ok(())
}

impl Server {
    fn hollowcast(runtime: &Runtime, tools: &Tools, records: u32) -> Result<Self> {
        let (folder, address) = (tempfile::tempdir()?, free_address());
        let setup = Setup::<Movie>::with(records, folder.path(), |producer| producer.packed_snapshots(true));
        let mut setup = runtime.block_on(setup)?;
        runtime.block_on(setup.full())?;
        runtime.block_on(setup.producer.stop());
        let mut command = Command::new(absolute(tools.program()?)?);
        command.args(["serve", "./store/movies", "--state-dir", "state", "--listen", &address.to_string()]);
        command.env_remove("HOLLOWCAST_BUS");
        let ready = Ready::Answers(format!("http://{address}/readyz"));
        let process = runtime.block_on(Process::start("hollowcast serve", folder, command, ready))?;
        let request = |ids: &[u32]| match ids {
            [id] => format!("GET /api/movies/Movie/{id} HTTP/1.1\r\nHost: localhost\r\n\r\n"),
            _ => http_post(ids),
        };
        Ok(Self { process, address, request, read: read_http })
    }

    fn redis(runtime: &Runtime) -> Result<Self> {
        let (mut command, address) =
            (Command::new(folder_of("redis")?.join("bin/redis-server")), free_address());
        command.args([
            "--bind",
            &address.ip().to_string(),
            "--port",
            &address.port().to_string(),
            "--save",
            "",
        ]);
        let process = runtime.block_on(Process::start(
            "redis",
            tempfile::tempdir()?,
            command,
            Ready::Listens(address),
        ))?;
        let request = |ids: &[u32]| {
            redis_command(if ids.len() == 1 { "GET" } else { "MGET" }, ids.iter().map(u32::to_string))
        };
        Ok(Self { process, address, request, read: read_redis })
    }

    fn connect(&self) -> Result<Connection> {
        let stream = TcpStream::connect(self.address)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(PATIENCE))?;
        Ok(BufReader::with_capacity(64 << 10, stream))
    }

    /// Keeps one request in flight on each connection. Returns the elapsed time and the server's CPU time, and checks the titles.
    fn ask(&self, ids: &[u32], keys: usize, connections: usize) -> Result<(Duration, Option<Duration>)> {
        let requests: Vec<_> = ids.chunks(keys).map(self.request).collect();
        let mut pool = (0..connections).map(|_| self.connect()).collect::<Result<Vec<_>>>()?;
        // Filled once, so that the requests do not wait for new pages.
        let mut answers = vec![1; 512 * ids.len()];
        answers.clear();
        let cpu_time = || cost::cpu_time_of(self.process.id()?.as_raw_nonzero().get());
        let (cpu_before, begun) = (cpu_time(), Instant::now());
        for at in 0..requests.len() + connections {
            let connection = &mut pool[at % connections];
            if at >= connections {
                (self.read)(connection, &mut answers)?;
            }
            if let Some(request) = requests.get(at) {
                connection.get_mut().write_all(request.as_bytes())?;
            }
        }
        let times =
            (begun.elapsed(), cpu_time().zip(cpu_before).map(|(after, before)| after.saturating_sub(before)));
        let mut rest = str::from_utf8(&answers)?;
        for id in ids {
            (_, rest) = rest
                .split_once(&Movie::new(*id, 0).title)
                .with_context(|| format!("movie {id} is missing"))?;
        }
        Ok(times)
    }
}

fn http_post(ids: &[u32]) -> String {
    let body = ids.iter().map(u32::to_string).collect::<Value>().to_string();
    let head = "POST /api/movies/Movie HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json";
    format!("{head}\r\nContent-Length: {}\r\n\r\n{body}", body.len())
}

fn redis_command(name: &str, arguments: impl Iterator<Item = String>) -> String {
    let encode = |word: String| format!("${}\r\n{word}\r\n", word.len());
    let words: Vec<_> = [name.to_owned()].into_iter().chain(arguments).map(encode).collect();
    format!("*{}\r\n{}", words.len(), words.concat())
}

fn read_http(from: &mut Connection, to: &mut Vec<u8>) -> Result<()> {
    let mut head = String::with_capacity(512);
    while from.read_line(&mut head)? > "\r\n".len() {}
    ensure!(head.starts_with("HTTP/1.1 200"), "the service answered {head:?}");
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
    from.take(length.context("a response has no length")?.parse()?).read_to_end(to)?;
    Ok(())
}

fn read_redis(from: &mut Connection, to: &mut Vec<u8>) -> Result<()> {
    let (mut line, mut values) = (String::new(), 1);
    while values > 0 {
        line.clear();
        from.read_line(&mut line)?;
        match line.trim_end().split_at_checked(1) {
            Some(("+", _)) => {}
            Some(("*", count)) => values += count.parse::<u32>()?,
            Some(("$", length)) => _ = from.take(length.parse::<u64>()? + 2).read_to_end(to)?,
            _ => bail!("Redis answered {line:?}"),
        }
        values -= 1;
    }
    Ok(())
}
