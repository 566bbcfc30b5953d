//! A store in memory that records requests and answers them as a test says.
//!
//! The tests of transfers in `src/loader` and those in `tests/scenarios` compile this file too, so it uses nothing of the
//! library. Random faults come from the library's `FaultyStore`, which the simulation uses.

#![allow(dead_code, reason = "each program that compiles this file uses a part of it")]

use std::fmt;
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

use async_trait::async_trait;
use futures::stream::{BoxStream, StreamExt, TryStreamExt};
use object_store::memory::InMemory;
use object_store::path::Path;
use object_store::{
    CopyOptions, Error, GetOptions, GetRange, GetResult, GetResultPayload, ListResult, MultipartUpload,
    ObjectMeta, ObjectStore, ObjectStoreExt, PutMode, PutMultipartOptions, PutOptions, PutPayload, PutResult,
    Result, UploadPart,
};
use tokio::sync::watch;

/// How the store answers a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Answer {
    /// Serves the request.
    Normal,
    /// Returns a transient error.
    Fail,
    /// Returns the error for this HTTP status.
    Status(u16),
    /// Returns the error for a missing object.
    NotFound,
    /// Serves the request after this time.
    Delay(Duration),
    /// As [`Answer::Delay`], but fails if the caller leaves the answer unread for 30 s, as an HTTP client does.
    DelayWithTimeout(Duration),
    /// Serves a GET, but the answer breaks off in the middle.
    BreakOff,
    /// Serves a GET in 20 pieces, each after this time.
    Trickle(Duration),
    /// Never answers.
    Hang,
    /// Panics.
    Panic,
    /// Serves the request after the next [`ScriptedStore::unblock`].
    Block,
}

type Script = Box<dyn FnMut(&str) -> Answer + Send>;

/// A store whose answers follow a script. Clones share the script and the recorded requests.
///
/// A request is `VERB path`, and the verb is GET, HEAD, PUT, PART, CREATE, DELETE or LIST. Before a LIST shows an object, the script is asked for
/// `SHOW path`; any answer but [`Answer::Normal`] hides the object.
#[derive(Clone)]
pub(crate) struct ScriptedStore {
    inner: Arc<InMemory>,
    client: Arc<Client>,
}

struct Client {
    script: Mutex<Script>,
    requests: Mutex<Vec<String>>,
    fetched_bytes: AtomicU64,
    unblocked: watch::Sender<()>,
    /// How often each request lets other tasks go first.
    turns: u32,
    transfers: Mutex<Transfers>,
}

/// What a client has transferred since it was created.
#[derive(Clone, Default)]
pub(crate) struct Transfers {
    /// The ranges that GETs have asked for, in order.
    pub(crate) ranges: Vec<Range<u64>>,
    /// The number of uploads in parts that have begun.
    pub(crate) uploads: usize,
    pub(crate) aborted_uploads: usize,
    /// The highest number of requests at the same time, in a store from [`ScriptedStore::taking_turns`].
    pub(crate) most_at_once: usize,
    under_way: usize,
}

impl Client {
    fn transfers(&self) -> MutexGuard<'_, Transfers> {
        self.transfers.lock().unwrap()
    }

    /// Lets other tasks go first, and counts the requests that do so at the same time.
    async fn take_turns(&self) {
        {
            let mut transfers = self.transfers();
            transfers.under_way += 1;
            transfers.most_at_once = transfers.most_at_once.max(transfers.under_way);
        }
        for _ in 0..self.turns {
            tokio::task::yield_now().await;
        }
        self.transfers().under_way -= 1;
    }
}

fn failure() -> Error {
    Error::Generic { store: "ScriptedStore", source: "the script".into() }
}

impl ScriptedStore {
    pub(crate) fn new() -> Self {
        Self::taking_turns(0)
    }

    /// A store whose requests overlap, because each of them lets other tasks go first `turns` times.
    pub(crate) fn taking_turns(turns: u32) -> Self {
        let client = Client {
            script: Mutex::new(Box::new(|_| Answer::Normal)),
            requests: Mutex::default(),
            fetched_bytes: AtomicU64::default(),
            unblocked: watch::Sender::default(),
            turns,
            transfers: Mutex::default(),
        };
        Self { inner: Arc::default(), client: Arc::new(client) }
    }

    /// The same objects behind a script of its own, as a separate process sees them.
    pub(crate) fn another_client(&self) -> Self {
        Self { inner: Arc::clone(&self.inner), ..Self::new() }
    }

    /// The objects, past the script.
    pub(crate) fn inner(&self) -> &InMemory {
        &self.inner
    }

    /// Answers by `script` from now on.
    pub(crate) fn script(&self, script: impl FnMut(&str) -> Answer + Send + 'static) {
        *self.client.script.lock().unwrap() = Box::new(script);
    }

    /// Answers requests that contain `part` with `answer` from now on, and serves all others.
    pub(crate) fn answer(&self, part: &'static str, answer: Answer) {
        self.script(move |request| if request.contains(part) { answer } else { Answer::Normal });
    }

    /// As [`ScriptedStore::answer`], but only for the requests with these numbers among those that contain `part`.
    pub(crate) fn answer_some(&self, part: &'static str, numbers: Range<usize>, answer: Answer) {
        let mut counted = 0..;
        self.script(move |request| {
            let is_chosen =
                request.contains(part) && counted.next().is_some_and(|number| numbers.contains(&number));
            if is_chosen { answer } else { Answer::Normal }
        });
    }

    /// Never answers a LIST of the log after a log entry was created.
    pub(crate) fn hang_after_append(&self) {
        let mut is_created = false;
        self.script(move |request| {
            is_created |= request.starts_with("CREATE places/log");
            if is_created && request.starts_with("LIST places/log") { Answer::Hang } else { Answer::Normal }
        });
    }

    /// Serves all requests from now on.
    pub(crate) fn recover(&self) {
        self.script(|_| Answer::Normal);
    }

    /// Serves all requests from now on, and those that are blocked.
    pub(crate) fn unblock(&self) {
        self.recover();
        self.client.unblocked.send_replace(());
    }

    /// The requests since the last call, in order.
    pub(crate) fn requests(&self) -> Vec<String> {
        std::mem::take(&mut self.client.requests.lock().unwrap())
    }

    /// The requests since the last call that write something other than a heartbeat.
    pub(crate) fn writes(&self) -> Vec<String> {
        let is_write = |request: &String| request.starts_with("PUT") || request.starts_with("CREATE");
        let requests = self.requests().into_iter().filter(is_write);
        requests.filter(|request| !request.ends_with("hints/heartbeat")).collect()
    }

    /// Bytes of blobs that were fetched since the last call.
    pub(crate) fn fetched_bytes(&self) -> u64 {
        self.client.fetched_bytes.swap(0, Ordering::SeqCst)
    }

    pub(crate) fn transfers(&self) -> Transfers {
        self.client.transfers().clone()
    }

    /// Records a request. The future ends when the request may be served.
    fn ask(&self, verb: &str, path: &Path) -> impl Future<Output = Result<Answer>> + Send + use<> {
        let request = format!("{verb} {path}");
        self.client.requests.lock().unwrap().push(request.clone());
        let answer = (self.client.script.lock().unwrap())(&request);
        let (path, mut unblocked) = (path.clone(), self.client.unblocked.subscribe());
        let client = Arc::clone(&self.client);
        async move {
            client.take_turns().await;
            match answer {
                Answer::Normal | Answer::BreakOff | Answer::Trickle(_) => (),
                Answer::Fail => return Err(failure()),
                Answer::Status(status) => {
                    let source = format!("non-2xx status code: {status}").into();
                    return Err(Error::Generic { store: "ScriptedStore", source });
                }
                Answer::NotFound => {
                    return Err(Error::NotFound { path: path.to_string(), source: "the script".into() });
                }
                Answer::Delay(delay) => tokio::time::sleep(delay).await,
                Answer::DelayWithTimeout(delay) => {
                    let due = tokio::time::Instant::now() + delay;
                    tokio::time::sleep_until(due).await;
                    if due.elapsed() >= Duration::from_secs(30) {
                        return Err(Error::Generic { store: "ScriptedStore", source: "timed out".into() });
                    }
                }
                Answer::Panic => panic!("the store panicked"),
                Answer::Hang => std::future::pending().await,
                Answer::Block => _ = unblocked.changed().await,
            }
            Ok(answer)
        }
    }

    /// Removes objects that the script hides.
    fn shown(&self, all: BoxStream<'static, Result<ObjectMeta>>) -> BoxStream<'static, Result<ObjectMeta>> {
        let client = Arc::clone(&self.client);
        let is_shown = move |object: &Result<ObjectMeta>| {
            let Ok(object) = object else { return true };
            (client.script.lock().unwrap())(&format!("SHOW {}", object.location)) == Answer::Normal
        };
        all.filter(move |object| std::future::ready(is_shown(object))).boxed()
    }

    /// Runs `list` when the request may be served.
    fn listed(
        &self,
        prefix: Option<&Path>,
        list: impl FnOnce(&InMemory, Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> + Send + 'static,
    ) -> BoxStream<'static, Result<ObjectMeta>> {
        let (store, prefix) = (self.clone(), prefix.cloned());
        let asked = self.ask("LIST", &prefix.clone().unwrap_or_default());
        let listed = async move { asked.await.map(|_| store.shown(list(&store.inner, prefix.as_ref()))) };
        futures::stream::once(listed).try_flatten().boxed()
    }
}

impl fmt::Display for ScriptedStore {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("ScriptedStore")
    }
}

impl fmt::Debug for ScriptedStore {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("ScriptedStore")
    }
}

#[async_trait]
impl ObjectStore for ScriptedStore {
    async fn put_opts(&self, path: &Path, payload: PutPayload, options: PutOptions) -> Result<PutResult> {
        let verb = if options.mode == PutMode::Create { "CREATE" } else { "PUT" };
        self.ask(verb, path).await?;
        self.inner.put_opts(path, payload, options).await
    }

    async fn put_multipart_opts(
        &self,
        path: &Path,
        options: PutMultipartOptions,
    ) -> Result<Box<dyn MultipartUpload>> {
        self.ask("PUT", path).await?;
        self.client.transfers().uploads += 1;
        let inner = self.inner.put_multipart_opts(path, options).await?;
        Ok(Box::new(ScriptedUpload { store: self.clone(), path: path.clone(), inner }))
    }

    async fn get_opts(&self, path: &Path, options: GetOptions) -> Result<GetResult> {
        if let Some(GetRange::Bounded(range)) = &options.range {
            self.client.transfers().ranges.push(range.clone());
        }
        let answer = self.ask(if options.head { "HEAD" } else { "GET" }, path).await?;
        let mut found = self.inner.get_opts(path, options.clone()).await?;
        if ["snapshots", "deltas", "reverse"].iter().any(|folder| path.as_ref().contains(folder)) {
            let bytes = found.range.end - found.range.start;
            self.client.fetched_bytes.fetch_add(bytes, Ordering::SeqCst);
        }
        if answer == Answer::BreakOff {
            let whole = self.inner.get_opts(path, options).await?.bytes().await?;
            let pieces = [Ok(whole.slice(..whole.len() / 2)), Err(failure())];
            found.payload = GetResultPayload::Stream(futures::stream::iter(pieces).boxed());
        } else if let Answer::Trickle(pause) = answer {
            let whole = self.inner.get_opts(path, options).await?.bytes().await?;
            let pieces = futures::stream::iter(0..20_usize).then(move |at| {
                let piece = whole.slice(whole.len() * at / 20..whole.len() * (at + 1) / 20);
                async move {
                    tokio::time::sleep(pause).await;
                    Ok(piece)
                }
            });
            found.payload = GetResultPayload::Stream(pieces.boxed());
        }
        Ok(found)
    }

    fn delete_stream(&self, paths: BoxStream<'static, Result<Path>>) -> BoxStream<'static, Result<Path>> {
        let store = self.clone();
        let delete = move |path: Result<Path>| {
            let store = store.clone();
            async move {
                let path = path?;
                store.ask("DELETE", &path).await?;
                store.inner.delete(&path).await?;
                Ok(path)
            }
        };
        paths.then(delete).boxed()
    }

    fn list(&self, prefix: Option<&Path>) -> BoxStream<'static, Result<ObjectMeta>> {
        self.listed(prefix, |inner, prefix| inner.list(prefix))
    }

    fn list_with_offset(
        &self,
        prefix: Option<&Path>,
        offset: &Path,
    ) -> BoxStream<'static, Result<ObjectMeta>> {
        let offset = offset.clone();
        self.listed(prefix, move |inner, prefix| inner.list_with_offset(prefix, &offset))
    }

    async fn list_with_delimiter(&self, prefix: Option<&Path>) -> Result<ListResult> {
        self.inner.list_with_delimiter(prefix).await
    }

    async fn copy_opts(&self, from: &Path, to: &Path, options: CopyOptions) -> Result<()> {
        self.inner.copy_opts(from, to, options).await
    }
}

/// An upload that asks the script for each part.
#[derive(Debug)]
struct ScriptedUpload {
    store: ScriptedStore,
    path: Path,
    inner: Box<dyn MultipartUpload>,
}

#[async_trait]
impl MultipartUpload for ScriptedUpload {
    fn put_part(&mut self, data: PutPayload) -> UploadPart {
        let (asked, stored) = (self.store.ask("PART", &self.path), self.inner.put_part(data));
        Box::pin(async move {
            asked.await?;
            stored.await
        })
    }

    async fn complete(&mut self) -> Result<PutResult> {
        self.inner.complete().await
    }

    async fn abort(&mut self) -> Result<()> {
        self.store.client.transfers().aborted_uploads += 1;
        self.inner.abort().await
    }
}
