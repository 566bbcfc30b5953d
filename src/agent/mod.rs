//! The agent: runs a consumer for a reader in another process, and hands it views of the state directory (docs/internals/agent.md).
//!
//! One conversation is one [`Consumer`], so rings, vetoes, reports and crash loops mean the same as in Rust.

mod hello;
mod reader;
mod waits;

use std::pin::pin;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, AsyncWrite, BufReader};
use tokio::sync::{Notify, mpsc};

use crate::consumer::{Consumer, ConsumerBuilder, HoldReason, Refresh, RefreshListener};
use crate::environment::milliseconds;
use crate::error::{Error, ErrorKind, Result};
use crate::identifiers::Version;
use crate::lines::{ABSENT, word, words};
use hello::{Hello, number};
use reader::{Answer, Output, QUEUE, Reader};
use waits::Waits;

/// The longest line of a reader. Its texts are reasons and URLs.
const LONGEST_LINE: u64 = 1 << 20;
/// How long the last lines wait for a reader that does not read.
const FAREWELL: Duration = Duration::from_secs(5);

/// Serves one reader until it leaves or is gone. `open` prepares a consumer of the dataset that the reader names, or refuses it.
///
/// Dropping the future ends the conversation without blaming the reader.
pub fn converse<'a>(
    input: impl AsyncRead + Send + Unpin + 'a,
    output: impl AsyncWrite + Send + Unpin + 'a,
    open: impl FnOnce(&str) -> Result<ConsumerBuilder> + Send + 'a,
) -> BoxFuture<'a, ()> {
    async move {
        let (lines, writing) = Output::to(output);
        let mut writing = pin!(writing);
        let talked = tokio::select! {
            talked = talk(Input(BufReader::new(input)), &lines, open) => talked,
            () = &mut writing => unreachable!("the output is not closed yet"),
        };
        let closing = async {
            if let Err(error) = talked {
                lines.send(failure_line("error", &error)).await;
            }
            lines.close().await;
        };
        let _ = tokio::time::timeout(FAREWELL, futures::future::join(closing, writing)).await;
    }
    .boxed()
}

async fn talk(
    mut input: Input<impl AsyncRead + Unpin>,
    output: &Output,
    open: impl FnOnce(&str) -> Result<ConsumerBuilder>,
) -> Result<()> {
    let Some(hello) = Hello::read(&mut input).await? else { return Ok(()) };
    let builder = hello.apply(open(&hello.dataset)?)?;
    let (answer, answers) = mpsc::channel(1);
    let (request, requests) = mpsc::channel(QUEUE);
    let (waits, queued) = Waits::new(output.clone());
    let reader = Arc::new(Reader::new(&hello, output.clone(), answers));
    let events = Arc::new(Events { output: output.clone(), refreshed: Notify::new() });
    let builder = builder.remote(Arc::clone(&reader) as _).listener(Arc::clone(&events) as _);

    let consumer = OnceLock::new();
    let serving = async {
        let started = builder.start().await?;
        let consumer = consumer.get_or_init(|| started);
        futures::join!(serve(consumer, &events, requests), waits::answer(consumer, output, queued));
        Ok::<_, Error>(())
    };
    let listening = async {
        while let Some(line) = input.next().await {
            match Answer::of(&line) {
                Some(found) => drop(answer.try_send(found)),
                None if line[0] == "leave" => return true,
                None if line[0] == "await" => waits.begin(&line),
                // A reader may complain about each of its own requests. Only the first complaint counts.
                None if line[0] == "problem" && request.capacity() < QUEUE / 2 => (),
                // To wait for room would hold up the answer that the running request needs.
                None if request.capacity() == 0 => return true,
                None => drop(request.try_send(line)),
            }
        }
        // Before the start is dropped, which would close the journal.
        reader.note_death();
        false
    };
    let has_left = tokio::select! {
        served = serving => return served,
        has_left = listening => has_left,
    };
    if let Some(consumer) = consumer.get().filter(|_| has_left) {
        consumer.leave().await;
    }
    Ok(())
}

/// Answers the start and all requests in their order, and sends the status after each refresh.
async fn serve(consumer: &Consumer, events: &Events, mut requests: mpsc::Receiver<Vec<String>>) {
    let mut result = Some(Ok(()));
    loop {
        events.output.send(status_line(consumer)).await;
        match result {
            Some(Ok(())) => events.output.send("done\n".to_owned()).await,
            Some(Err(error)) => events.output.send(failure_line("error", &error)).await,
            None => (),
        }
        result = tokio::select! {
            Some(request) = requests.recv() => carry_out(consumer, &request).await,
            () = events.refreshed.notified() => None,
        };
    }
}

/// Returns the result of a request, or `None` for a line that has no answer.
async fn carry_out(consumer: &Consumer, line: &[String]) -> Option<Result<()>> {
    let refreshed = match (line[0].as_str(), &line[1..]) {
        ("refresh", _) => consumer.refresh().await,
        ("unpin", _) => consumer.unpin().await,
        ("pin", _) => match number(line) {
            Ok(version) => consumer.pin(Version(version)).await,
            Err(error) => Err(error),
        },
        ("problem", [_, text, ..]) => {
            // The reader shows a version a moment before the consumer does.
            let version = Version(number(line).ok()?);
            if consumer.read().version() != version {
                consumer.settled().await;
            }
            if consumer.read().version() == version {
                consumer.report_problem(text);
            }
            return None;
        }
        _ => return None,
    };
    Some(refreshed.map(drop))
}

fn status_line(consumer: &Consumer) -> String {
    let hold = consumer.hold().map_or(ABSENT, |hold| match hold.reason {
        HoldReason::Pinned => "pinned",
        HoldReason::HeldBack => "held-back",
        HoldReason::RollingOut => "rolling-out",
        HoldReason::Halted => "halted",
        HoldReason::TakenBack => "taken-back",
    });
    let confirmed_at = milliseconds(consumer.confirmed_at());
    format!("status {confirmed_at} {} {} {hold}\n", consumer.newest(), consumer.target())
}

fn failure_line(verb: &str, error: &Error) -> String {
    let kind = match error.kind() {
        ErrorKind::NotFound => "not-found",
        ErrorKind::Conflict | ErrorKind::Fenced => "conflict",
        ErrorKind::Unavailable => "unavailable",
        ErrorKind::Invalid => "invalid",
        ErrorKind::Corrupt | ErrorKind::Untrusted => "corrupt",
        ErrorKind::Cancelled | ErrorKind::Internal => "internal",
    };
    format!("{verb} {kind} {}\n", word(&error.to_string()))
}

/// Tells the reader of refreshes.
struct Events {
    output: Output,
    refreshed: Notify,
}

impl RefreshListener for Events {
    fn refreshed(&self, _: &Refresh) {
        self.output.tell("refreshed\n".to_owned());
        self.refreshed.notify_one();
    }

    fn failed(&self, error: &Error) {
        self.output.tell(failure_line("failure", error));
        self.refreshed.notify_one();
    }
}

/// The lines of a reader.
struct Input<R>(BufReader<R>);

impl<R: AsyncRead + Unpin> Input<R> {
    /// Returns the words of the next line that has some; `None` at the end, and after a line that is too long.
    async fn next(&mut self) -> Option<Vec<String>> {
        loop {
            let mut line = Vec::new();
            (&mut self.0).take(LONGEST_LINE).read_until(b'\n', &mut line).await.ok()?;
            let found = words(&String::from_utf8_lossy(line.strip_suffix(b"\n")?));
            if !found.is_empty() {
                return Some(found);
            }
        }
    }
}
