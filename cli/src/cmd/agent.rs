//! `agent` follows datasets for readers in other languages.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use hollowcast::agent::converse;
use hollowcast::announce::Bus;
use hollowcast::cache::StateDirectoryOptions;
use hollowcast::consumer::{Consumer, ConsumerBuilder};
use hollowcast::environment::Environment;
use hollowcast::error::without_secrets;
use hollowcast::{Dataset, Error, ErrorKind};
use tokio::net::{UnixListener, UnixStream};
use tokio::signal::unix::{SignalKind, signal};
use tokio::task::JoinSet;

use crate::arguments::{Common, DatasetUrl};
use crate::bus;
use crate::exit::{self, Usage};
use crate::output::message;
use crate::session::memory;

/// The name of the socket in the state directory.
const SOCKET: &str = "agent.sock";
/// The pause after a connection could not be accepted, mostly for lack of file descriptors.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

/// Follow datasets for programs in other languages, which map them from the state directory
///
/// A reader starts an agent of its own, so this command is needed only for a sidecar or for one agent a host. It listens on the socket agent.sock in the
/// state directory; readers find it by the variable `HOLLOWCAST_AGENT`. Whoever can open the socket can read the listed datasets.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast agent s3://bucket/airports s3://bucket/prices --state-dir /var/cache/hollowcast
  HOLLOWCAST_AGENT=/var/cache/hollowcast/agent.sock ./my-service")]
pub(crate) struct Agent {
    /// The datasets that readers may ask for
    #[arg(value_name = "URL", required_unless_present_any = ["stdio", "check"])]
    datasets: Vec<DatasetUrl>,
    /// Serve the parent process over standard input and output; it may ask for any dataset, and the agent ends with it
    #[arg(long, conflicts_with = "datasets")]
    stdio: bool,
    /// Only tell by the exit status whether an agent listens in the state directory
    #[arg(long, conflicts_with_all = ["datasets", "stdio"])]
    check: bool,
}

impl Agent {
    /// Serves readers until the process is told to end, or with `--stdio` until its parent ends.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let bus = common.bus.as_deref().map(bus::open_url).transpose()?;
        let consumers = Consumers { common: common.clone(), bus };
        // A signal for the parent reaches its children too, and the parent needs its agent to leave the fleet.
        let (mut interrupt, mut terminate) =
            (signal(SignalKind::interrupt())?, signal(SignalKind::terminate())?);
        if self.stdio {
            let open =
                |url: &str| Ok(consumers.of(&DatasetUrl::from(std::ffi::OsString::from(url)).open(common)?));
            converse(tokio::io::stdin(), tokio::io::stdout(), open).await;
            // The runtime would wait for the thread that reads standard input.
            std::process::exit(exit::DONE.into());
        }

        let segments = memory(common).open(StateDirectoryOptions::default(), &Environment::default())?;
        let socket = segments.state_directory().expect("the memory is mapped").path().join(SOCKET);
        if self.check {
            UnixStream::connect(&socket)
                .await
                .with_context(|| format!("no agent listens on {}", socket.display()))?;
            return Ok(exit::DONE);
        }
        let datasets = self.datasets.iter().map(|url| Ok((url.to_string(), url.open(common)?)));
        let datasets = datasets.collect::<Result<_>>()?;
        let listener = listen(&socket).await?;
        message(format_args!("listening on {}", socket.display()));
        tokio::select! {
            () = accept(listener, Arc::new((consumers, datasets))) => (),
            _ = interrupt.recv() => (),
            _ = terminate.recv() => (),
        }
        hollowcast::fleet::expect_end();
        let _ = fs::remove_file(socket);
        Ok(exit::DONE)
    }
}

/// Prepares consumers with the options of the command line.
struct Consumers {
    common: Common,
    bus: Option<Arc<dyn Bus>>,
}

impl Consumers {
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

async fn listen(socket: &Path) -> Result<UnixListener> {
    let shown = socket.display();
    if UnixStream::connect(socket).await.is_ok() {
        return Err(
            Usage(format!("another agent listens on {shown}: end it, or pass another --state-dir")).into()
        );
    }
    let _ = fs::remove_file(socket);
    let listener = UnixListener::bind(socket).with_context(|| format!("cannot listen on {shown}"))?;
    fs::set_permissions(socket, fs::Permissions::from_mode(0o660))?;
    Ok(listener)
}

async fn accept(listener: UnixListener, offer: Arc<(Consumers, Vec<(String, Dataset)>)>) {
    let mut conversations = JoinSet::new();
    loop {
        while conversations.try_join_next().is_some() {}
        let Ok((stream, _)) = listener.accept().await else {
            tokio::time::sleep(ACCEPT_RETRY).await;
            continue;
        };
        let ((input, output), offer) = (stream.into_split(), Arc::clone(&offer));
        conversations.spawn(converse(input, output, move |url| offer.0.of_listed(&offer.1, url)));
    }
}
