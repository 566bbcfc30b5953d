//! Looks up movies in `hollowcast serve` and in Redis. One minimal client speaks to both, so no client library is measured.

pub(crate) mod latency;

use std::collections::HashSet;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf, absolute};
use std::process::Command;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use hollowcast::{Dataset, Operator, Version};
use hollowcast_measure::generator::{Movie, Stream};
use hollowcast_processes::{Process, Ready, folder_of, free_address};
use serde_json::Value;
use tempfile::TempDir;
use tokio::runtime::Runtime;

use crate::command_line::CommandLine;
use crate::cost;
use crate::form::Form;
use crate::grid::Grid;
use crate::programs::Tools;
use crate::source::{Source, write_lines};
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

/// The movies in both forms, pinned at their first version.
pub(crate) struct Movies<'t> {
    program: &'t Path,
    records: u32,
    /// The keys that all versions have.
    lasting_ids: Vec<u32>,
    folder: TempDir,
    runtime: Runtime,
}

impl<'t> Movies<'t> {
    /// With `has_changes`, it also publishes the versions of [`latency`], so that no producer competes with the server.
    pub(crate) fn publish(tools: &'t Tools, records: u32, has_changes: bool) -> Result<Self> {
        eprintln!("publishing movies for the service");
        let (program, folder, runtime) = (tools.program()?, tempfile::tempdir()?, Runtime::new()?);
        let source = Source::movies(records, if has_changes { latency::CHANGES } else { 0 });
        let file = folder.path().join("first.jsonl");
        write_lines(&file, &source.first)?;
        for form in Form::ALL {
            let producer = CommandLine::new(program, &folder.path().join(form.word()));
            producer.publish_source(&file, &source, form)?;
            source.changes.iter().try_for_each(|change| producer.publish_changes(change).map(drop))?;
            runtime.block_on(Operator::new(&Dataset::open(&producer.dataset)?, "rivals").pin(
                "",
                Version(1),
                "",
            ))?;
        }
        let removed = source.changes.iter().flatten().filter(|entry| entry.json.is_none());
        let removed = removed.map(|entry| entry.key.parse()).collect::<Result<HashSet<u32>, _>>()?;
        let lasting_ids = (0..records).filter(|id| !removed.contains(id)).collect();
        Ok(Self { program, records, lasting_ids, folder, runtime })
    }

    fn dataset(&self, form: Form) -> PathBuf {
        CommandLine::new(self.program, &self.folder.path().join(form.word())).dataset
    }
}

pub(crate) fn measure(movies: &Movies<'_>, rounds: u32) -> Result<Grid> {
    eprintln!("filling the service and Redis");
    let (records, mut random) = (movies.records, Stream::new(7));
    let [packed, plain] = Form::ALL.map(|form| Server::hollowcast(movies, form));
    let servers = [packed?, plain?, Server::redis(&movies.runtime)?];
    copy_records(&servers[0], &servers[2], records)?;
    let log = servers[2].process.log()?;
    let release = log.split_once("version=").and_then(|(_, rest)| rest.split(',').next());
    let redis = format!("Redis {}", release.context("Redis has not logged its version")?);
    let mut grid = Grid::new(&["hollowcast serve", Form::Plain.name(), &redis], 2);
    for (label, keys, connections, records_per_request) in LOADS {
        eprintln!("measuring the {label}");
        let requests = (records / records_per_request) as usize;
        for round in 0..rounds {
            let ids: Vec<_> = (0..requests * keys).map(|_| random.below(records.into()) as u32).collect();
            for at in turns(servers.len(), round, rounds) {
                let (elapsed, cpu) = servers[at].ask(&ids, keys, connections)?;
                if let Some(time) = if connections == 1 { Some(elapsed) } else { cpu } {
                    grid.add(label, at, 1e6 * time.as_secs_f64() / requests as f64);
                }
            }
        }
    }
    Ok(grid)
}

/// Stores the JSON of each movie in Redis, so that both servers send the same records.
fn copy_records(service: &Server, redis: &Server, records: u32) -> Result<()> {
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
    /// Returns a server that has finished the background work of its start.
    fn hollowcast(movies: &Movies<'_>, form: Form) -> Result<Self> {
        let (folder, address, runtime) = (tempfile::tempdir()?, free_address(), &movies.runtime);
        let mut command = Command::new(absolute(movies.program)?);
        command.arg("serve").arg(absolute(movies.dataset(form))?);
        command.args(["--state-dir", "state", "--poll", "100ms", "--listen", &address.to_string()]);
        command.env_remove("HOLLOWCAST_BUS").env_remove("HOLLOWCAST_PACKED");
        let ready = Ready::Answers(format!("http://{address}/readyz"));
        let process = runtime.block_on(Process::start("hollowcast serve", folder, command, ready))?;
        let request = |ids: &[u32]| match ids {
            [id] => format!("GET /api/dataset/Record/{id} HTTP/1.1\r\nHost: localhost\r\n\r\n"),
            _ => http_post(ids),
        };
        let server = Self { process, address, request, read: read_http };
        cost::wait_until_idle(|| server.cpu_time().unwrap_or_default(), || Ok(false))?;
        Ok(server)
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

    fn cpu_time(&self) -> Option<Duration> {
        cost::cpu_time_of(self.process.id()?.as_raw_nonzero().get())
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
        let (cpu_before, begun) = (self.cpu_time(), Instant::now());
        for at in 0..requests.len() + connections {
            let connection = &mut pool[at % connections];
            if at >= connections {
                (self.read)(connection, &mut answers)?;
            }
            if let Some(request) = requests.get(at) {
                connection.get_mut().write_all(request.as_bytes())?;
            }
        }
        let times = (
            begun.elapsed(),
            self.cpu_time().zip(cpu_before).map(|(after, before)| after.saturating_sub(before)),
        );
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
    let head = "POST /api/dataset/Record HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json";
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
