//! The reader as its consumer sees it: it gets a view, and answers.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::io::{AsyncWrite, AsyncWriteExt};
use tokio::sync::{Mutex, mpsc};
use xxhash_rust::xxh3::xxh3_64;

use super::hello::Hello;
use crate::cache::SegmentStore;
use crate::consumer::Remote;
use crate::error::{Error, ErrorKind, Result};
use crate::fleet::RemoteProgram;
use crate::identifiers::Version;
use crate::lines::word;
use crate::loader::Loaded;
use crate::state::Written;
use crate::workers;

/// The answer to a view.
pub(super) enum Answer {
    Shown,
    Refused(String),
    /// The reader could not map the files.
    Failed(String),
}

impl Answer {
    pub(super) fn of(line: &[String]) -> Option<Self> {
        let reason = || line.get(1).cloned().unwrap_or_default();
        match line[0].as_str() {
            "ok" => Some(Self::Shown),
            "refuse" => Some(Self::Refused(reason())),
            "failed" => Some(Self::Failed(reason())),
            _ => None,
        }
    }
}

/// The most messages that wait for a reader, and the most requests that wait for its consumer.
pub(super) const QUEUE: usize = 256;

/// Sends lines to a reader. `None` ends the queue.
#[derive(Clone)]
pub(super) struct Output(mpsc::Sender<Option<String>>);

impl Output {
    /// Also returns the future that writes the lines, until [`Output::close`].
    pub(super) fn to(mut stream: impl AsyncWrite + Unpin) -> (Self, impl Future<Output = ()>) {
        let (sender, mut queue) = mpsc::channel::<Option<String>>(QUEUE);
        let writing = async move {
            while let Some(Some(lines)) = queue.recv().await {
                // The input of a reader that is gone ends too, and tells whether it has left.
                let _ = stream.write_all(lines.as_bytes()).await;
                let _ = stream.flush().await;
            }
        };
        (Self(sender), writing)
    }

    pub(super) async fn send(&self, lines: String) {
        let _ = self.0.send(Some(lines)).await;
    }

    /// Sends news, unless the reader is far behind.
    pub(super) fn tell(&self, line: String) {
        let _ = self.0.try_send(Some(line));
    }

    pub(super) async fn close(&self) {
        let _ = self.0.send(None).await;
    }
}

pub(super) struct Reader {
    build: u64,
    have: Option<String>,
    pinned: Option<Version>,
    has_died: AtomicBool,
    output: Output,
    exchange: Mutex<Exchange>,
}

struct Exchange {
    answers: mpsc::Receiver<Answer>,
    written: Written,
}

impl Reader {
    pub(super) fn new(hello: &Hello, output: Output, answers: mpsc::Receiver<Answer>) -> Self {
        Self {
            build: xxh3_64(hello.program.as_bytes()),
            have: hello.have.clone(),
            pinned: hello.pinned,
            has_died: AtomicBool::new(false),
            output,
            exchange: Mutex::new(Exchange { answers, written: Written::default() }),
        }
    }

    pub(super) fn note_death(&self) {
        self.has_died.store(true, Ordering::Relaxed);
    }

    async fn show(
        &self,
        loaded: &Loaded,
        segments: &SegmentStore,
        is_tested: bool,
    ) -> Result<Option<String>> {
        let folder =
            segments.state_directory().and_then(|directory| std::path::absolute(directory.root()).ok());
        let folder =
            folder.ok_or_else(|| Error::new(ErrorKind::Invalid, "an agent needs a state directory"))?;
        let mut exchange = self.exchange.lock().await;
        let (state, store) = (Arc::clone(&loaded.state), segments.clone());
        let mut written = std::mem::take(&mut exchange.written);
        let (lines, written) = workers::run(move || (state.view(&store, &mut written), written)).await;
        exchange.written = written;

        let (version, dataset) = (loaded.state.version(), loaded.state.dataset());
        let (folder, history) = (word(&folder.to_string_lossy()), if is_tested { "known" } else { "new" });
        let first = format!("view {version} {dataset} {} {history}", content(loaded));
        self.output.send(format!("{first}\nfolder {folder}\n{}end\n", lines?)).await;
        let reason = match exchange.answers.recv().await {
            Some(Answer::Shown) => return Ok(None),
            Some(Answer::Refused(reason)) => return Ok(Some(reason)),
            Some(Answer::Failed(reason)) => reason,
            None => "it is gone".to_owned(),
        };
        exchange.written = Written::in_doubt();
        Err(Error::new(ErrorKind::Unavailable, format!("the reader cannot map version {version}: {reason}")))
    }
}

impl RemoteProgram for Reader {
    fn build(&self) -> u64 {
        self.build
    }

    fn has_outlived(&self) -> bool {
        self.have.is_some()
    }

    fn has_died(&self) -> bool {
        self.has_died.load(Ordering::Relaxed)
    }
}

impl Remote for Reader {
    /// A reader that shows a version leaves it only for one that the log names.
    fn may_resume(&self, recorded: &Loaded) -> bool {
        self.have.as_ref().is_none_or(|have| *have == content(recorded))
            && self.pinned.is_none_or(|version| version == recorded.state.version())
    }

    fn offer<'a>(
        &'a self,
        loaded: &'a Loaded,
        segments: &'a SegmentStore,
        is_tested: bool,
    ) -> BoxFuture<'a, Result<Option<String>>> {
        self.show(loaded, segments, is_tested).boxed()
    }
}

/// Names a version, also after its number was used again.
fn content(loaded: &Loaded) -> String {
    loaded.reference.hash.to_string()
}
