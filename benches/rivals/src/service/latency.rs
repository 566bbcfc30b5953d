//! Measures the tail latency of `hollowcast serve` at a fixed request rate, idle and while it follows versions.
//!
//! Each request has a planned time, from which its latency counts. A stall therefore delays all requests that were due
//! meanwhile, as it would for independent clients.

use std::io::Write;
use std::sync::OnceLock;
use std::thread::{self, sleep};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use hollowcast::{Dataset, Operator, Version};
use hollowcast_measure::generator::Stream;
use hollowcast_measure::report::Samples;

use super::{Movies, Server, read_http};
use crate::cost;
use crate::form::Form;
use crate::grid::Grid;

pub(crate) const REQUESTS_A_SECOND: u32 = 5000;
/// The number of versions after the first one. A compaction is due after about 14 of them.
pub(super) const CHANGES: usize = 24;
const CONNECTIONS: u32 = 16;
/// The time between two versions, and between two looks at the metrics.
const STEP: Duration = Duration::from_secs(1);
/// The number of steps without versions, and the number of steps with the first versions.
const STEPS: u64 = 8;
/// The number of steps after which a missing compaction fails the run.
const MOST_STEPS: u64 = 60;
const PHASES: [&str; 3] = ["idle", "refreshes", "refreshes and a compaction"];

pub(crate) fn measure(movies: &Movies<'_>) -> Result<Grid> {
    let mut grid = Grid::new(&Form::ALL.map(Form::name), 2);
    for (column, form) in Form::ALL.into_iter().enumerate() {
        eprintln!("measuring tail latency with {} rows", form.word());
        let server = Server::hollowcast(movies, form)?;
        let (begun, end) = (Instant::now(), &OnceLock::new());
        let (phases, requests) = thread::scope(|scope| {
            let (server, ids) = (&server, &movies.lasting_ids);
            let client = |number| scope.spawn(move || send_requests(server, ids, number, begun, end));
            let clients: Vec<_> = (0..CONNECTIONS).map(client).collect();
            let phases = reveal_versions(movies, form, server);
            end.get_or_init(Instant::now);
            let requests = clients.into_iter().map(|client| client.join().expect("a client does not panic"));
            (phases, requests.collect::<Result<Vec<_>>>())
        });
        let ((borders, refreshes), requests) = (phases?, requests?.concat());
        for (phase, borders) in PHASES.into_iter().zip(borders.windows(2)) {
            let mut samples = Samples::default();
            for (_, latency) in
                requests.iter().filter(|(planned, _)| (borders[0]..borders[1]).contains(planned))
            {
                samples.push(1e6 * latency.as_secs_f64());
            }
            for (name, share) in [("median", 0.5), ("p99", 0.99), ("p99.9", 0.999)] {
                grid.add(&format!("{phase}: {name}, µs"), column, samples.quantile(share));
            }
        }
        grid.add("refreshes until the compaction ended", column, refreshes);
    }
    Ok(grid)
}

/// Moves the dataset's pin to a new version in each step, until the server has compacted. Returns the times at which
/// the phases begin and end, and the number of refreshes.
fn reveal_versions(movies: &Movies<'_>, form: Form, server: &Server) -> Result<([Instant; 4], f64)> {
    let mut operator = Operator::new(&Dataset::open(movies.dataset(form))?, "rivals");
    let step = || {
        sleep(STEP);
        Metrics::of(server)
    };
    // The first step is a warm-up.
    let (first, idle) = (step()?, Instant::now());
    (0..STEPS).try_for_each(|_| step().map(drop))?;
    let (refreshing, mut compacting, mut most_bytes) = (Instant::now(), None, first.bytes);
    for number in 1..=MOST_STEPS {
        if number <= CHANGES as u64 {
            movies.runtime.block_on(operator.pin("", Version(1 + number), ""))?;
        }
        let Metrics { refreshes, bytes } = step()?;
        // Each refresh adds its changes to the memory, and only a new base frees a large share of them.
        let has_compacted = most_bytes - bytes > (most_bytes - first.bytes) / 4.0;
        most_bytes = most_bytes.max(bytes);
        if let Some(compacting) = compacting.filter(|_| has_compacted) {
            let refreshes = refreshes - first.refreshes;
            ensure!(refreshes >= STEPS as f64, "the server has refreshed only {refreshes} times");
            return Ok(([idle, refreshing, compacting, Instant::now()], refreshes));
        }
        if number == STEPS {
            compacting = Some(Instant::now());
        }
    }
    bail!("the server has not compacted after {CHANGES} versions; use at least 400,000 records")
}

/// Sends the share of the requests of connection `number`. Returns the planned time and the latency of each request.
fn send_requests(
    server: &Server,
    ids: &[u32],
    number: u32,
    begun: Instant,
    end: &OnceLock<Instant>,
) -> Result<Vec<(Instant, Duration)>> {
    cost::wake_up_on_time();
    let (mut connection, mut random) = (server.connect()?, Stream::new(number.into()));
    let (mut requests, mut body) = (Vec::new(), Vec::new());
    let gap = Duration::from_secs(1) / REQUESTS_A_SECOND;
    let mut planned = begun + gap * number;
    // The requests that are overdue at the end are the slowest, so they are still sent.
    while end.get().is_none_or(|end| planned < *end) {
        let id = ids[random.below(ids.len() as u64) as usize];
        let request = (server.request)(&[id]);
        sleep(planned.saturating_duration_since(Instant::now()));
        connection.get_mut().write_all(request.as_bytes())?;
        body.clear();
        read_http(&mut connection, &mut body)?;
        requests.push((planned, planned.elapsed()));
        ensure!(str::from_utf8(&body)?.contains(&format!(r#""id":{id},"#)), "the answer is not movie {id}");
        planned += gap * CONNECTIONS;
    }
    Ok(requests)
}

/// What the server's metrics say about its dataset.
struct Metrics {
    refreshes: f64,
    bytes: f64,
}

impl Metrics {
    fn of(server: &Server) -> Result<Self> {
        let (mut connection, mut body) = (server.connect()?, Vec::new());
        connection.get_mut().write_all(b"GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n")?;
        read_http(&mut connection, &mut body)?;
        let text = String::from_utf8(body)?;
        let sum = |name: &str| {
            let lines = text.lines().filter(|line| line.starts_with(name));
            let values = lines.filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok());
            values
                .reduce(|sum, value| sum + value)
                .with_context(|| format!("the server has no metric {name}"))
        };
        Ok(Self {
            refreshes: sum("hollowcast_refreshes_total")?,
            bytes: sum("hollowcast_dataset_memory_bytes")?,
        })
    }
}
