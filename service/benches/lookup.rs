//! Measures what a lookup over HTTP costs, next to a constant of the same size from axum.
//!
//! Each server has one thread, whose processor time is measured, so that the clients do not count.

#![allow(missing_docs)]

use std::future::pending;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use axum::Router;
use axum::routing::get;
use hollowcast::Dataset;
use hollowcast_measure::dataset::Setup;
use hollowcast_measure::generator::Movie;
use hollowcast_measure::report::{Report, Samples};
use hollowcast_service::configuration::Configuration;
use hollowcast_service::http::Server;
use hollowcast_service::metrics::Metrics;
use hollowcast_service::read::{Datasets, Options, Source};
use hollowcast_service::serve::{ServeSettings, answer};
use rustix::time::{ClockId, clock_gettime};
use tokio::net::TcpListener;
use tokio::runtime::{self, Handle};
use tokio_util::sync::CancellationToken;

const RECORDS: u32 = 200_000;
const ROUNDS: u32 = 9;
const CLIENTS: u32 = 8;
/// Requests of a client in a round.
const REQUESTS: u32 = 10_000;

#[tokio::main]
async fn main() -> Result<()> {
    let folder = tempfile::tempdir()?;
    let mut setup = Setup::<Movie>::new(RECORDS, folder.path(), 1).await?;
    setup.full().await?;
    let datasets = follow(setup.dataset, folder.path().join("state")).await?;
    let configuration = ServeSettings::load(None)?;
    let server = Server::bind("127.0.0.1:0".parse()?).await?;
    let lookups = Measured::start(server.address(), async move {
        let end = answer(server, datasets, &configuration, &Metrics::new(), CancellationToken::new()).await;
        end.expect("there is no token");
    })?;
    let path = |id: u32| format!("/api/movies/Movie/{id}");
    let constant = read_answer(&mut connect(lookups.address)?, &path(1))?;
    let listener = TcpListener::bind("127.0.0.1:0").await?;
    let constants = Measured::start(listener.local_addr()?, async move {
        let router = Router::new().route("/constant", get(async move || constant.clone()));
        axum::serve(listener, router).await.expect("the server runs until the end");
    })?;

    let (mut lookup, mut limit) = (Samples::default(), Samples::default());
    for _ in 0..ROUNDS {
        lookup.push(lookups.microseconds(move |request| path(request * 7919 % RECORDS)).await?);
        limit.push(constants.microseconds(|_| "/constant".to_owned()).await?);
    }
    Report::default().add("lookup over HTTP", "us", &lookup, Some(("a constant from axum", &limit)));
    Ok(())
}

async fn follow(dataset: Dataset, state_directory: std::path::PathBuf) -> Result<Datasets> {
    let name = dataset.name().to_owned();
    let sources = vec![Source::Dataset(dataset)];
    let datasets =
        Datasets::start(Options { sources, state_directory: Some(state_directory), ..Options::default() })?;
    while datasets.find(&name)?.current().is_err() {
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    Ok(datasets)
}

/// A server on a thread of its own.
struct Measured {
    address: SocketAddr,
    thread: Handle,
}

impl Measured {
    fn start(address: SocketAddr, server: impl Future<Output = ()> + Send + 'static) -> Result<Self> {
        let runtime = runtime::Builder::new_current_thread().enable_all().build()?;
        let thread = runtime.handle().clone();
        thread.spawn(server);
        thread::spawn(move || runtime.block_on(pending::<()>()));
        Ok(Self { address, thread })
    }

    /// Returns the processor time of the server for one request.
    async fn microseconds(&self, path: impl Fn(u32) -> String + Clone + Send + 'static) -> Result<f64> {
        let begun = self.processor_time().await?;
        let clients: Vec<_> = (0..CLIENTS)
            .map(|client| {
                let (path, address) = (path.clone(), self.address);
                tokio::task::spawn_blocking(move || -> Result<()> {
                    let mut connection = connect(address)?;
                    let requests = client * REQUESTS..(client + 1) * REQUESTS;
                    requests.map(path).try_for_each(|path| read_answer(&mut connection, &path).map(drop))
                })
            })
            .collect();
        for client in clients {
            client.await??;
        }
        Ok((self.processor_time().await? - begun).as_secs_f64() * 1e6 / f64::from(CLIENTS * REQUESTS))
    }

    /// Returns the processor time that the thread has used.
    async fn processor_time(&self) -> Result<Duration> {
        let time = self.thread.spawn(async { clock_gettime(ClockId::ThreadCPUTime) }).await?;
        Ok(Duration::try_from(time)?)
    }
}

fn connect(address: SocketAddr) -> Result<BufReader<TcpStream>> {
    let stream = TcpStream::connect(address)?;
    stream.set_nodelay(true)?;
    Ok(BufReader::new(stream))
}

/// Sends a request and returns the body of its answer.
fn read_answer(connection: &mut BufReader<TcpStream>, path: &str) -> Result<String> {
    let request = format!("GET {path} HTTP/1.1\r\nhost: localhost\r\naccept: */*\r\n\r\n");
    connection.get_mut().write_all(request.as_bytes())?;
    let mut line = String::new();
    connection.read_line(&mut line)?;
    ensure!(line.starts_with("HTTP/1.1 200"), "{path}: {line}");
    let mut length = None;
    while line != "\r\n" {
        line.clear();
        connection.read_line(&mut line)?;
        length = line.strip_prefix("content-length: ").map(|length| length.trim().parse()).or(length);
    }
    let mut body = vec![0; length.context("the answer has no length")??];
    connection.read_exact(&mut body)?;
    Ok(String::from_utf8(body)?)
}
