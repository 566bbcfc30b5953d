//! Requests to a read service that follows the sample.

use std::io::{self, BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use hollowcast_service::configuration::Configuration;
use hollowcast_service::http::Server;
use hollowcast_service::metrics::Metrics;
use hollowcast_service::read::{Datasets, Options, Source};
use hollowcast_service::serve::{ServeSettings, answer};
use tokio_util::sync::CancellationToken;

use super::{Target, labelled};
use crate::sample::{RING, SAMPLE};

pub(super) fn start() -> Result<Target> {
    let (runtime, directory) = (tokio::runtime::Runtime::new()?, tempfile::tempdir()?);
    let address = runtime.block_on(serve(directory.path()))?;
    Ok(Box::new(move |input| {
        let _running = (&runtime, &directory);
        send(address, &framed(input)?)
    }))
}

async fn serve(directory: &Path) -> Result<SocketAddr> {
    let datasets = Datasets::start(Options {
        sources: vec![Source::Dataset(SAMPLE.dataset().await?)],
        state_directory: Some(directory.into()),
        ring: RING.to_owned(),
        ..Options::default()
    })?;
    let begun = Instant::now();
    while datasets.find("things")?.current().is_err() {
        ensure!(begun.elapsed() < Duration::from_secs(60), "the sample is not loaded after a minute");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
    let server = Server::bind("127.0.0.1:0".parse()?).await?;
    let (address, configuration) = (server.address(), ServeSettings::load(None)?);
    tokio::spawn(async move {
        answer(server, datasets, &configuration, &Metrics::new(), CancellationToken::new()).await
    });
    Ok(address)
}

/// Completes a request and states the length of its body, so that the server does not wait for more.
fn framed(input: &[u8]) -> Result<Vec<u8>> {
    let (line, rest) = labelled(input)?;
    let (headers, body) =
        memchr::memmem::find(rest, b"\n\n").map_or((rest, &[][..]), |end| (&rest[..end], &rest[end + 2..]));
    ensure!(
        memchr::memmem::find(&headers.to_ascii_lowercase(), b"chunked").is_none(),
        "a body without a length"
    );
    let head = format!("{line} HTTP/1.1\nconnection: close\ncontent-length: {}\n", body.len());
    Ok([head.as_bytes(), headers, b"\n\n", body].concat())
}

fn send(address: SocketAddr, request: &[u8]) -> Result<()> {
    let mut stream = TcpStream::connect(address)?;
    stream.write_all(request)?;
    let (mut answer, mut head) = (BufReader::new(stream), String::new());
    while answer.read_line(&mut head)? > "\r\n".len() {}
    // A stream of events has no end.
    if !head.contains("text/event-stream") {
        io::copy(&mut answer, &mut io::sink())?;
    }
    let status: u16 = head.split(' ').nth(1).context("no answer")?.parse()?;
    assert_ne!(status, 500, "a request cannot cause an internal error");
    ensure!(status < 400, "status {status}");
    Ok(())
}
