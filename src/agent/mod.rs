//! The agent: runs a consumer for a reader in another process, and hands it views of the state directory (docs/internals/agent.md).
//!
//! One conversation is one [`Consumer`], so rings, vetoes, reports and crash loops mean the same as in Rust.

mod complaints;
mod fields;
mod hello;
mod lines;
mod multiplex;
mod program;
mod reader;
mod waits;

use std::pin::pin;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, stream};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::sync::{Notify, mpsc};

pub use program::Program;

use crate::announce::BusStatus;
use crate::cache::{CacheError, is_shortage};
use crate::consumer::internals::ConsumerInternals;
use crate::consumer::{Consumer, ConsumerBuilder, Family, Meter, Packing, Refresh, RefreshListener};
use crate::environment::milliseconds;
use crate::error::{Error, ErrorKind, Result, redact};
use crate::fleet;
use crate::identifiers::Version;
use crate::lines::{ABSENT, word};
use crate::tasks;
use complaints::Complaints;
use fields::Fields;
use hello::{Hello, number};
use lines::{Input, Output, QUEUE};
use reader::{Answer, Reader};
use waits::Waits;

/// How long the last lines wait for a reader that does not read.
const FAREWELL: Duration = Duration::from_secs(5);

/// Serves one reader in `program` until it leaves or is gone.
///
/// `open` prepares a consumer of the dataset that the reader names, or refuses it.
///
/// Dropping the future ends the conversation without blaming the reader.
pub fn converse<'a>(
    program: Arc<Program>,
    input: impl AsyncRead + Send + Unpin + 'a,
    output: impl AsyncWrite + Send + Unpin + 'a,
    open: impl FnOnce(&str) -> Result<ConsumerBuilder> + Send + 'a,
) -> BoxFuture<'a, ()> {
    async move {
        let (output, writing) = Output::to(output);
        conduct(talk(lines::input(input), &output, program, open), &output, writing).await;
    }
    .boxed()
}

/// As [`converse`], but `program` may ask for several conversations.
pub fn converse_with_parent<'a>(
    program: Arc<Program>,
    input: impl AsyncRead + Send + Unpin + 'a,
    output: impl AsyncWrite + Send + Unpin + 'a,
    open: impl Fn(&str) -> Result<ConsumerBuilder> + Send + Sync + 'static,
) -> BoxFuture<'a, ()> {
    async move {
        let (mut input, (output, writing)) = (lines::input(input), Output::to(output));
        let talking = async {
            let first = lines::next(&mut input, &output).await;
            if matches!(first.as_deref(), Some([verb, format, ..]) if verb == "multiplex" && format == "1") {
                multiplex::route(input, &output, &program, Arc::new(open)).await;
                return Ok(());
            }
            talk(stream::iter(first).chain(input).boxed(), &output, program, open).await
        };
        conduct(talking, &output, writing).await;
    }
    .boxed()
}

/// Writes the lines of a conversation, and the error with which it may end.
async fn conduct(
    talking: impl Future<Output = Result<()>>,
    output: &Output,
    writing: impl Future<Output = ()>,
) {
    let mut writing = pin!(writing);
    let talked = tokio::select! {
        // After a panic, the reader sees only the end, as if its agent had died, and begins a new conversation.
        talked = tasks::catch("conversation", talking) => talked.unwrap_or(Ok(())),
        () = &mut writing => unreachable!("the output is not closed yet"),
    };
    let closing = async {
        if let Err(error) = talked {
            output.send(failure_line("error", &error)).await;
        }
        output.close().await;
    };
    let _ = tokio::time::timeout(FAREWELL, futures::future::join(closing, writing)).await;
}

/// Runs a consumer until its start fails or the reader ends the conversation.
fn talk<'a, 'i: 'a>(
    mut input: Input<'i>,
    output: &'a Output,
    program: Arc<Program>,
    open: impl FnOnce(&str) -> Result<ConsumerBuilder> + Send + 'a,
) -> BoxFuture<'a, Result<()>> {
    async move {
        let Some(hello) = Hello::read(&mut input, output).await? else { return Ok(()) };
        let mut builder = hello.apply(open(&hello.dataset)?)?;
        let (answer, answers) = mpsc::channel(1);
        let (request, requests) = mpsc::channel(QUEUE);
        let (waits, queued) = Waits::new(output.clone());
        let (complaints, unreported) = Complaints::new();
        let fields = Fields { watch: Arc::clone(builder.field_watch()) };
        let reader = Reader::new(&hello, program, output.clone(), fields.clone(), answers);
        // The meter must have counted a refresh before the reader is told of it.
        if let Some(meter) = &hello.meter {
            builder = builder.listener(Arc::clone(meter) as _);
        }
        let events =
            Arc::new(Events { output: output.clone(), refreshed: Notify::new(), meter: hello.meter });
        let builder = builder.remote(Arc::clone(&reader) as _).listener(Arc::clone(&events) as _);

        let consumer = OnceLock::new();
        let serving = async {
            let started = builder.start().await?;
            let consumer = consumer.get_or_init(|| started);
            futures::join!(
                complaints::report(consumer, unreported),
                serve(consumer, &events, &fields, requests),
                waits::answer(consumer, output, queued)
            );
            Ok::<_, Error>(())
        };
        let listening = async {
            let mut is_ending = false;
            while let Some(line) = lines::next(&mut input, output).await {
                match Answer::of(&line) {
                    Some(found) => drop(answer.try_send(found)),
                    None if line[0] == "leave" => return true,
                    None if line[0] == "detach" => return false,
                    None if line[0] == "ending" => {
                        is_ending = true;
                        // The next `pong` thus tells the reader that its agent may be killed too.
                        fleet::leave_starting_of(&*reader).await;
                        if let Some(consumer) = consumer.get() {
                            complaints.flush().await;
                            consumer.leave().await;
                        }
                    }
                    None if line[0] == "released" => reader.note_release(),
                    None if line[0] == "reads" => {
                        fields.add(&line);
                        events.refreshed.notify_one();
                    }
                    None if line[0] == "await" => waits.begin(&line),
                    None if line[0] == "problem" => complaints.add(&line),
                    // To wait for room would hold up the answer that the running request needs.
                    None if request.capacity() == 0 => return true,
                    None => drop(request.try_send(line)),
                }
            }
            // The end is noted before the start is dropped, which would close the journal.
            is_ending || reader.note_end().await
        };
        let ending = async {
            let has_left = listening.await;
            if has_left {
                complaints.flush().await;
            }
            has_left
        };
        let has_left = tokio::select! {
            served = serving => return served,
            has_left = ending => has_left,
        };
        // Unread lines would hold up the conversations that share the input.
        drop(input);
        if has_left {
            fleet::leave_starting_of(&*reader).await;
        }
        if let Some(consumer) = consumer.get().filter(|_| has_left) {
            consumer.close().await;
        }
        Ok(())
    }
    .boxed()
}

/// Answers the start and all requests in their order, and sends the status after each refresh.
async fn serve(
    consumer: &Consumer,
    events: &Events,
    fields: &Fields,
    mut requests: mpsc::Receiver<Vec<String>>,
) {
    let (mut result, mut measured, mut bus) = (Some(Ok(())), Vec::new(), None);
    let mut told = String::new();
    loop {
        let families = events.meter.as_ref().map_or_default(|meter| meter.families(consumer));
        let mut lines = if families == measured { String::new() } else { metrics_lines(&families) };
        measured = families;
        let before = std::mem::replace(&mut bus, consumer.bus_status());
        if let Some(BusStatus::Failing(problem)) = &bus
            && bus != before
        {
            lines += &format!(
                "warning {}\n",
                word(&redact(&format!("polling the store, because the bus fails: {problem}")))
            );
        }
        let unfilled = fields.unfilled_line();
        if unfilled != told {
            lines += &unfilled;
            told = unfilled;
        }
        lines += &status_line(consumer);
        match result {
            Some(Ok(())) => lines += "done\n",
            Some(Err(error)) => lines += &failure_line("error", &error),
            None => (),
        }
        // Each message to a parent wakes threads on both sides.
        events.output.send(lines).await;
        result = tokio::select! {
            Some(request) = requests.recv() => carry_out(consumer, &request).await,
            () = events.refreshed.notified() => None,
        };
    }
}

/// Returns the result of a request, or `None` for a line that has no answer.
async fn carry_out(consumer: &Consumer, line: &[String]) -> Option<Result<()>> {
    let refreshed = match line[0].as_str() {
        "refresh" => consumer.refresh().await,
        "unpin" => consumer.unpin().await,
        "pin" => match number(line) {
            Ok(version) => consumer.pin(Version(version)).await,
            Err(error) => Err(error),
        },
        _ => return None,
    };
    Some(refreshed.map(drop))
}

fn status_line(consumer: &Consumer) -> String {
    let hold = consumer.hold().map_or(ABSENT, |hold| hold.reason.name());
    let confirmed_at = milliseconds(consumer.confirmed_at());
    let packing = consumer.packing().map_or("", |packing| match packing {
        Packing::Running => " packing",
        Packing::Finished => " packed",
    });
    format!("status {confirmed_at} {} {} {hold}{packing}\n", consumer.newest(), consumer.target())
}

fn metrics_lines(families: &[Family]) -> String {
    let mut lines = "metrics\n".to_owned();
    for Family { name, kind, help, samples } in families {
        lines += &format!("family {name} {kind} {}\n", word(help));
        for sample in samples {
            let labels: String =
                sample.labels.iter().map(|(label, text)| format!(" {label} {}", word(text))).collect();
            lines += &format!("sample {} {}{labels}\n", sample.name, sample.value);
        }
    }
    lines + "end\n"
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
    let hint =
        if is_shortage(error) { "; the program's mappings of old versions may hold the space" } else { "" };
    // Readers compare the code, so it never changes.
    let code = match error.downcast_ref() {
        Some(CacheError::NoDefaultPath) => "no-state-directory",
        _ => "-",
    };
    format!("{verb} {kind} {} {code}\n", word(&redact(&format!("{error}{hint}"))))
}

/// Tells the reader of refreshes.
struct Events {
    output: Output,
    refreshed: Notify,
    meter: Option<Arc<Meter>>,
}

impl RefreshListener for Events {
    fn refreshed(&self, _: &Refresh) {
        self.output.tell("refreshed\n".to_owned());
        self.refreshed.notify_one();
    }

    fn packed(&self) {
        self.refreshed.notify_one();
    }

    fn failed(&self, error: &Error) {
        self.output.tell(failure_line("failure", error));
        self.refreshed.notify_one();
    }
}
