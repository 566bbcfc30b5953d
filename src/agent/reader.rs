//! The reader as its consumer sees it: it gets a view, and answers.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::FutureExt;
use futures::future::{self, BoxFuture};
use tokio::sync::{Mutex, Notify, mpsc};
use xxhash_rust::xxh3::xxh3_64;

use super::Program;
use super::fields::Fields;
use super::hello::Hello;
use super::lines::Output;
use crate::cache::SegmentStore;
use crate::consumer::{Remote, Veto};
use crate::error::{Error, ErrorKind, Result};
use crate::fleet::{self, Death, RemoteProgram};
use crate::identifiers::Version;
use crate::lines::word;
use crate::loader::Loaded;
use crate::state::Written;
use crate::workers;

/// The answer to a view.
pub(super) enum Answer {
    Shown,
    Refused(Veto),
    /// The reader could not map the files.
    Failed(String),
}

impl Answer {
    pub(super) fn of(line: &[String]) -> Option<Self> {
        let reason = || line.get(1).cloned().unwrap_or_default();
        match line[0].as_str() {
            "ok" => Some(Self::Shown),
            "refuse" => Some(Self::Refused(Veto {
                reason: reason(),
                is_final: line.get(2).is_none_or(|word| word != "retry"),
            })),
            "failed" => Some(Self::Failed(reason())),
            _ => None,
        }
    }
}

/// The longest wait for the line `released`.
const RELEASE: Duration = Duration::from_secs(10);

pub(super) struct Reader {
    build: u64,
    have: Option<String>,
    pinned: Option<Version>,
    program: Arc<Program>,
    death: OnceLock<Death>,
    released: Notify,
    output: Output,
    fields: Fields,
    exchange: Mutex<Exchange>,
}

struct Exchange {
    answers: mpsc::Receiver<Answer>,
    written: Written,
}

impl Reader {
    pub(super) fn new(
        hello: &Hello,
        program: Arc<Program>,
        output: Output,
        fields: Fields,
        answers: mpsc::Receiver<Answer>,
    ) -> Arc<Self> {
        let reader = Arc::new(Self {
            build: xxh3_64(hello.program.as_bytes()),
            have: hello.have.clone(),
            pinned: hello.pinned,
            program,
            death: OnceLock::new(),
            released: Notify::new(),
            output,
            fields,
            exchange: Mutex::new(Exchange { answers, written: Written::default() }),
        });
        reader.program.add(&reader);
        reader
    }

    /// Notes that the conversation has ended without a farewell. Returns whether that was a graceful shutdown.
    pub(super) async fn note_end(&self) -> bool {
        let Some(death) = self.program.death().await else { return true };
        let _ = self.death.set(death);
        fleet::is_ending()
    }

    pub(super) fn note_release(&self) {
        self.released.notify_waiters();
    }

    async fn ask_to_release(&self) {
        let released = self.released.notified();
        let asked = future::join(self.output.send("release\n".to_owned()), released);
        let _ = tokio::time::timeout(RELEASE, asked).await;
    }

    async fn show(&self, loaded: &Loaded, segments: &SegmentStore, is_tested: bool) -> Result<Option<Veto>> {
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
        let fields = self.fields.view_lines(&loaded.state);
        self.output.send(format!("{first}\nfolder {folder}\n{fields}{}end\n", lines?)).await;
        let reason = match exchange.answers.recv().await {
            Some(Answer::Shown) => return Ok(None),
            Some(Answer::Refused(veto)) => return Ok(Some(veto)),
            Some(Answer::Failed(reason)) => reason,
            None => "it is gone".to_owned(),
        };
        exchange.written = Written::in_doubt();
        Err(Error::new(
            ErrorKind::Unavailable,
            format!("the client library cannot map version {version}: {reason}"),
        ))
    }
}

impl RemoteProgram for Reader {
    fn build(&self) -> u64 {
        self.build
    }

    fn has_outlived(&self) -> bool {
        self.have.is_some()
    }

    fn death(&self) -> Option<Death> {
        self.death.get().copied()
    }
}

impl Remote for Reader {
    /// A reader that shows a version leaves it only for one that the log names.
    fn may_resume(&self, recorded: &Loaded) -> bool {
        self.have.as_ref().is_none_or(|have| *have == content(recorded))
            && self.pinned.is_none_or(|version| version == recorded.state.version())
    }

    fn begin_load(&self) -> Arc<()> {
        Arc::clone(&self.program.loads)
    }

    /// The other readers of an agent on a socket share the disk, so they are asked too.
    fn release(&self) -> BoxFuture<'_, ()> {
        async move {
            let neighbours = self.program.neighbours();
            let readers = neighbours.iter().map(Arc::as_ref).chain([self]);
            let asks: Vec<_> = readers.map(Self::ask_to_release).collect();
            future::join_all(asks).await;
        }
        .boxed()
    }

    fn offer<'a>(
        &'a self,
        loaded: &'a Loaded,
        segments: &'a SegmentStore,
        is_tested: bool,
    ) -> BoxFuture<'a, Result<Option<Veto>>> {
        self.show(loaded, segments, is_tested).boxed()
    }
}

/// Names a version, also after its number was used again.
fn content(loaded: &Loaded) -> String {
    loaded.reference.hash.to_string()
}
