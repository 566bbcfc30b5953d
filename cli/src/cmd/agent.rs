//! `agent` follows datasets for readers in other languages.

mod socket;

use std::ffi::OsString;
use std::os::unix::process::parent_id;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hollowcast::announce::Bus;
use hollowcast::consumer::{Consumer, ConsumerBuilder};
use hollowcast::error::without_secrets;
use hollowcast::internal::agent::{Program, converse, converse_with_parent};
use hollowcast::internal::cache::StateDirectory;
use hollowcast::internal::tasks;
use hollowcast::{Dataset, Error, ErrorKind, Store};
use hollowcast_runtime::log_queue;
use tokio::signal::unix::{Signal, SignalKind, signal};
use tokio::task::JoinSet;

use crate::arguments::{Common, DatasetUrl, PackedFlag};
use crate::session::memory;
use crate::{bus, exit};
use socket::Socket;

/// The name of the socket in the state directory.
const SOCKET: &str = "agent.sock";
/// A parent that lives this long after a signal was not meant to end. systemd waits 90 s.
const LONGEST_STOP: Duration = Duration::from_secs(120);

/// Follow datasets for programs in other languages, which map them from the state directory
///
/// The library starts an agent of its own, so this command is needed only for a sidecar or for one agent per host. It
/// listens on the socket agent.sock in the state directory; programs find it by the variable `HOLLOWCAST_AGENT`. Anyone
/// who can open the socket can read the listed datasets.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast agent s3://bucket/airports s3://bucket/prices --state-dir /var/cache/hollowcast
  HOLLOWCAST_AGENT=/var/cache/hollowcast/agent.sock ./my-service")]
pub(crate) struct Agent {
    /// The datasets that programs may ask for
    #[arg(value_name = "URL", required_unless_present_any = ["stdio", "check"])]
    datasets: Vec<DatasetUrl>,
    /// Serve the parent process over standard input and output; it may ask for any dataset, and the agent ends with it
    #[arg(long, conflicts_with = "datasets")]
    stdio: bool,
    /// Health check: the exit status tells whether an agent responds; its socket is in the state directory
    #[arg(long, conflicts_with_all = ["datasets", "stdio"])]
    check: bool,
    #[command(flatten)]
    packed: PackedFlag,
}

impl Agent {
    /// Serves readers until the process is told to end, or with `--stdio` until its parent ends.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let socket = || {
            common
                .state_dir
                .clone()
                .map_or_else(StateDirectory::default_path, Ok)
                .map(|folder| folder.join(SOCKET))
        };
        if self.check {
            return socket::check(&socket()?).await.map(|()| exit::DONE);
        }
        self.packed.apply();
        let bus = common.bus.as_deref().map(bus::open_url).transpose()?;
        let consumers = Consumers { common: common.clone(), bus, stores: Mutex::default() };
        let mut signals = Signals([signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?]);
        if self.stdio {
            let parent = Program::with_id(i32::try_from(parent_id()).ok());
            let open = move |url: &str| Ok(consumers.of(&consumers.open(&OsString::from(url).into())?));
            let _signals =
                tasks::spawn("signals", signals, |signals| Box::pin(signals.expect_end_of_parent()));
            converse_with_parent(parent, tokio::io::stdin(), tokio::io::stdout(), open).await;
            // The runtime would wait for the thread that reads standard input.
            log_queue::flush_and_exit(exit::DONE.into());
        }

        let datasets = self.datasets.iter().map(|url| Ok((url.to_string(), consumers.open(url)?)));
        let datasets = datasets.collect::<Result<Vec<_>>>()?;
        let offer = Arc::new((consumers, datasets));
        let (mut socket, mut conversations) =
            (Socket::bind(socket()?, memory(common)).await?, JoinSet::new());
        loop {
            let stream = tokio::select! {
                stream = socket.accept() => stream,
                () = signals.next() => break,
            };
            while conversations.try_join_next().is_some() {}
            let program = Program::with_id(stream.peer_cred().ok().and_then(|peer| peer.pid()));
            let ((input, output), offer) = (stream.into_split(), Arc::clone(&offer));
            conversations
                .spawn(converse(program, input, output, move |url| offer.0.of_listed(&offer.1, url)));
        }
        hollowcast::internal::fleet::expect_end();
        hollowcast::internal::fleet::leave_starting().await;
        Ok(exit::DONE)
    }
}

/// The signals that ask a process to end.
struct Signals([Signal; 2]);

impl Signals {
    async fn next(&mut self) {
        let [interrupt, terminate] = &mut self.0;
        tokio::select! {
            _ = interrupt.recv() => (),
            _ = terminate.recv() => (),
        }
    }

    /// A signal for the parent often reaches its children too. The agent lives on, because the parent needs it to leave the fleet.
    async fn expect_end_of_parent(&mut self) {
        loop {
            self.next().await;
            hollowcast::internal::fleet::expect_end();
            while tokio::time::timeout(LONGEST_STOP, self.next()).await.is_ok() {}
            hollowcast::internal::fleet::expect_no_end();
        }
    }
}

/// Prepares consumers with the options of the command line.
struct Consumers {
    common: Common,
    bus: Option<Arc<dyn Bus>>,
    stores: Mutex<Vec<Store>>,
}

impl Consumers {
    /// The datasets of one folder share a client, with its certificates, credentials and connections.
    fn open(&self, url: &DatasetUrl) -> hollowcast::Result<Dataset> {
        let dataset = url.open(&self.common)?;
        let mut stores = self.stores.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(store) = stores.iter().find(|store| store.url() == dataset.store().url()) {
            return store.dataset(dataset.name());
        }
        stores.push(dataset.store().clone());
        Ok(dataset)
    }

    fn of(&self, dataset: &Dataset) -> ConsumerBuilder {
        let builder = Consumer::builder(dataset).memory(memory(&self.common));
        self.bus.iter().fold(builder, |builder, bus| builder.bus(&**bus))
    }

    /// An agent on a socket lends its credentials, so it opens only the `listed` datasets.
    fn of_listed(&self, listed: &[(String, Dataset)], url: &str) -> hollowcast::Result<ConsumerBuilder> {
        let url = without_secrets(url);
        let found = listed.iter().find(|(known, _)| known.trim_end_matches('/') == url.trim_end_matches('/'));
        found.map(|(_, dataset)| self.of(dataset)).ok_or_else(|| {
            let known: Vec<_> = listed.iter().map(|(known, _)| known.as_str()).collect();
            let known = known.join(", ");
            let text =
                format!("the agent does not offer {url}, only {known}; add it to the arguments of the agent");
            Error::new(ErrorKind::Invalid, text)
        })
    }
}
