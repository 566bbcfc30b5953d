//! The access log: a line of JSON for each answer, without tokens, keys or queries.

use std::borrow::Cow;
use std::fs::OpenOptions;
use std::io::{self, Write};
use std::net::SocketAddr;
use std::os::unix::fs::{FileTypeExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use axum::Router;
use axum::extract::{ConnectInfo, MatchedPath, Request};
use axum::middleware::{Next, from_fn};
use axum::response::Response;
use hollowcast::internal::tasks;
use percent_encoding::percent_decode_str;
use prometheus::IntCounter;
use rustix::fs::{Mode, OFlags};
use rustix::io::Errno;
use serde::Serialize;
use tokio::sync::oneshot;

use super::traceparent::trace_id;
use crate::api::{LOOKUP, VERSION};
use crate::configuration::ConfigurationError;
use crate::http::{Shortcut, Token};
use crate::metrics::Metrics;
use crate::read::Datasets;
use crate::read::answers::Time;

/// Lines that can wait to be written. More are dropped, so that a slow disk delays no answer.
const QUEUE: usize = 8192;
/// The most lines in one write.
const BATCH: usize = 1024;
/// The pause in which lines gather, so that a request seldom has to wake the writer.
const GATHERING: Duration = Duration::from_millis(5);
/// The file is opened again after this time, in case it was rotated.
const REOPENING: Duration = Duration::from_secs(1);

/// Notes answers in the access log.
#[derive(Clone)]
pub(super) struct AccessLog {
    queue: SyncSender<Line>,
    dropped: IntCounter,
    token: Token,
    datasets: Datasets,
}

#[derive(Serialize)]
struct Line {
    time: Time,
    peer: Option<SocketAddr>,
    token: Option<String>,
    dataset: Option<String>,
    route: Cow<'static, str>,
    version: Option<u64>,
    status: u16,
    duration_seconds: f64,
    #[serde(skip_serializing_if = "Option::is_none")]
    trace_id: Option<String>,
}

impl AccessLog {
    pub(super) fn dropped(metrics: &Metrics) -> IntCounter {
        let help = "Lines that are missing in the access log, because its file was too slow or could not be written.";
        metrics.counter("hollowcast_http_access_log_dropped_total", &[], help).with_label_values::<&str>(&[])
    }

    /// Opens the log. The receiver completes when all clones are dropped and their lines are written.
    pub(super) fn open(
        path: &Path,
        dropped: IntCounter,
        token: Token,
        datasets: Datasets,
    ) -> Result<(Self, oneshot::Receiver<()>), ConfigurationError> {
        let refuse = |error| {
            ConfigurationError::new(
                "http.access_log",
                format_args!("cannot write {}: {error}", path.display()),
            )
        };
        let mut writer = Writer {
            file: open_without_waiting(path).map_err(refuse)?,
            path: path.to_owned(),
            dropped: dropped.clone(),
        };
        let ((queue, lines), (end, ended)) = (sync_channel(QUEUE), oneshot::channel());
        let mut end = Some(end);
        let write = move || {
            writer.run(&lines);
            drop(end.take());
        };
        tasks::spawn_thread("access log", write).map_err(refuse)?;
        Ok((Self { queue, dropped, token, datasets }, ended))
    }

    /// Notes the answers of `router`.
    pub(super) fn watch(&self, router: Router) -> Router {
        let log = self.clone();
        router.layer(from_fn(move |request: Request, next: Next| {
            let (log, begun) = (log.clone(), Instant::now());
            let route = request.extensions().get::<MatchedPath>().map_or("unknown", MatchedPath::as_str);
            let line = log.line(&request, route.to_owned().into());
            async move {
                let response = next.run(request).await;
                log.note(line, &response, begun);
                response
            }
        }))
    }

    /// Notes the answers of `shortcut`.
    pub(super) fn watch_shortcut(&self, shortcut: Shortcut) -> Shortcut {
        let log = self.clone();
        Box::new(move |request| {
            let begun = Instant::now();
            let response = shortcut(request)?;
            log.note(log.line(request, LOOKUP.into()), &response, begun);
            Some(response)
        })
    }

    /// Begins the line of a request. Except for a trace id, it has no text that the client has chosen, which
    /// could be a key or a token.
    fn line<B>(&self, request: &Request<B>, route: Cow<'static, str>) -> Line {
        let mut parts = route.split('/').zip(request.uri().path().split('/'));
        let named = parts.find(|(pattern, _)| *pattern == "{dataset}");
        let dataset =
            named.and_then(|(_, name)| self.datasets.get(&percent_decode_str(name).decode_utf8_lossy()));
        Line {
            time: SystemTime::now().into(),
            peer: request.extensions().get::<ConnectInfo<SocketAddr>>().map(|peer| peer.0),
            token: self.token.grant(request.headers()).and_then(|grant| grant.name().map(str::to_owned)),
            dataset: dataset.map(|dataset| dataset.name().to_owned()),
            route,
            version: None,
            status: 0,
            duration_seconds: 0.0,
            trace_id: trace_id(request.headers()).map(str::to_owned),
        }
    }

    fn note(&self, mut line: Line, response: &Response, begun: Instant) {
        line.version =
            response.headers().get(VERSION).and_then(|version| version.to_str().ok()?.parse().ok());
        line.status = response.status().as_u16();
        line.duration_seconds = begun.elapsed().as_micros() as f64 / 1e6;
        if self.queue.try_send(line).is_err() {
            self.dropped.inc();
        }
    }
}

struct Writer {
    path: PathBuf,
    /// `None` until a named pipe has its first reader.
    file: Option<Box<dyn Write + Send>>,
    dropped: IntCounter,
}

impl Writer {
    fn run(&mut self, lines: &Receiver<Line>) {
        let (mut opened, mut is_failing) = (Instant::now(), false);
        while let Ok(first) = lines.recv() {
            if opened.elapsed() >= REOPENING {
                // The old file is better than none.
                if let Ok(file) = open(&self.path) {
                    self.file = Some(file);
                }
                opened = Instant::now();
            }
            let batch: Vec<_> = [first].into_iter().chain(lines.try_iter()).take(BATCH).collect();
            let written = self.write(&batch);
            if let Err(error) = &written {
                self.dropped.inc_by(batch.len() as u64);
                if !is_failing {
                    tracing::warn!("the access log {} loses lines: {error}", self.path.display());
                }
            }
            is_failing = written.is_err();
            if batch.len() < BATCH {
                thread::sleep(GATHERING);
            }
        }
    }

    fn write(&mut self, batch: &[Line]) -> io::Result<()> {
        let mut text = Vec::new();
        for line in batch {
            serde_json::to_writer(&mut text, line)?;
            text.push(b'\n');
        }
        let file = self.file.take().map_or_else(|| open(&self.path), Ok)?;
        self.file.insert(file).write_all(&text)
    }
}

/// Returns `None` for a named pipe without a reader, for which [`open`] would wait.
fn open_without_waiting(path: &Path) -> io::Result<Option<Box<dyn Write + Send>>> {
    let is_pipe = path.metadata().is_ok_and(|metadata| metadata.file_type().is_fifo());
    let flags = OFlags::WRONLY | OFlags::NONBLOCK | OFlags::CLOEXEC;
    // The probe stays open until the end of this function, or a reader would see the end of the file.
    let probe = is_pipe.then(|| rustix::fs::open(path, flags, Mode::empty()));
    if matches!(probe, Some(Err(Errno::NXIO))) {
        tracing::warn!("the access log {} is a named pipe that has no reader yet", path.display());
        return Ok(None);
    }
    open(path).map(Some)
}

fn open(path: &Path) -> io::Result<Box<dyn Write + Send>> {
    if path == Path::new("-") {
        return Ok(Box::new(io::stdout()));
    }
    Ok(Box::new(OpenOptions::new().append(true).create(true).mode(0o640).open(path)?))
}
