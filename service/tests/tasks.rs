//! Makes the tasks of the library and of the services panic, and sees them recover or the health checks fail.

#[path = "../../src/tasks/faults.rs"]
mod faults;
#[path = "../src/waiting.rs"]
mod waiting;

use std::fs;
use std::net::{SocketAddr, TcpListener};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use faults::{Faults, break_log, have_restarted, panic_in};
use hollowcast::announce::InProcessBus;
use hollowcast::consumer::PollOptions;
use hollowcast::internal::{agent, tasks};
use hollowcast::{Consumer, Version};
use hollowcast_measure::dataset::Setup;
use hollowcast_measure::generator::{Live, Movie};
use hollowcast_service::configuration::Configuration;
use hollowcast_service::produce::{ProducerConfiguration, produce};
use hollowcast_service::serve::ServeSettings;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};
use waiting::{PATIENCE, Polling, until};

/// The producer service and the read service of one dataset.
struct Site {
    folder: TempDir,
    address: SocketAddr,
}

impl Site {
    fn new() -> Self {
        let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let site = Self { folder: tempfile::tempdir().unwrap(), address };
        site.write("token", "the-first-token-of-this-test");
        site.set_price(10);
        site
    }

    fn write(&self, name: &str, text: &str) -> PathBuf {
        let path = self.folder.path().join(name);
        fs::write(&path, text.replace('~', self.folder.path().to_str().unwrap())).unwrap();
        path
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.folder.path().join(name)).unwrap_or_default()
    }

    fn set_price(&self, price: u32) {
        self.write("items.csv", &format!("id,price\n1,{price}\n"));
    }

    async fn produce(&self) -> anyhow::Result<()> {
        let text = "dataset = '~/data/shop'\nstate_dir = '~/producer'\nhttp.listen = '127.0.0.1:0'
            source = { files = ['~/items.csv'], type = 'Item', key = ['id'] }";
        let configuration = ProducerConfiguration::load(Some(&self.write("produce.toml", text)))?;
        Box::pin(produce(configuration, Some(Arc::new(InProcessBus::default())))).await
    }

    async fn serve(&self) -> anyhow::Result<()> {
        until(|| self.folder.path().join("data/shop/hints/announced").exists()).await;
        let text = format!(
            "datasets = ['~/data/*']\nstate_dir = '~/reader'\nname = 'till'\nrefresh.poll = '1s'
            exec = 'echo $HOLLOWCAST_VERSION > ~/ran'
            http = {{ listen = '{}', token_file = '~/token', access_log = '~/access' }}",
            self.address
        );
        Box::pin(ServeSettings::load(Some(&self.write("serve.toml", &text)))?.serve(None)).await
    }

    /// Runs both services during `test`.
    async fn during(&self, test: impl Future<Output = ()>) {
        tokio::select! {
            ended = self.produce() => panic!("the producer has ended: {ended:?}"),
            ended = self.serve() => panic!("the reader has ended: {ended:?}"),
            () = test => {}
        }
    }

    /// Waits until the answer to a GET request contains `text`.
    async fn answers(&self, path: &str, text: &str) {
        let request = format!("GET {path} HTTP/1.0\r\nauthorization: Bearer {}\r\n\r\n", self.read("token"));
        let ask = async || {
            let (mut stream, mut answer) = (TcpStream::connect(self.address).await?, String::new());
            stream.write_all(request.as_bytes()).await?;
            timeout(PATIENCE, stream.read_to_string(&mut answer)).await??;
            anyhow::ensure!(answer.contains(text), "{text} is missing in {answer}");
            Ok(())
        };
        Polling::every_ms(50).until(ask).await.unwrap();
    }
}

async fn restarted(names: &[&str]) {
    Polling::every_ms(20).until(async || have_restarted(names)).await.unwrap();
}

/// Limits the wait at the end, because the thread of the producer service may outlive its runtime.
fn run(test: impl Future<Output = ()>) {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    let _faults = runtime.block_on(Faults::begin());
    let ended = tasks::catch_blocking("test", || runtime.block_on(test));
    runtime.shutdown_timeout(Duration::from_secs(10));
    ended.unwrap();
}

async fn movies() -> (TempDir, Setup<Movie>) {
    let folder = tempfile::tempdir().unwrap();
    let setup =
        Setup::with(10, folder.path(), |producer| producer.snapshot_every(1).background_snapshots(true));
    let mut setup = Box::pin(setup).await.unwrap();
    setup.full().await.unwrap();
    (folder, setup)
}

async fn grow(setup: &mut Setup<Movie>, records: u32) {
    setup.live = Live::new(records);
    setup.full().await.unwrap();
}

#[tokio::test]
async fn a_consumer_is_unhealthy_during_a_crash_loop_and_recovers() {
    let _faults = Faults::begin().await;
    let (_folder, setup) = movies().await;
    tokio::time::pause();
    for (panics, is_healthy) in [(4, true), (5, false)] {
        panic_in(&["reaper"], panics);
        let consumer = Consumer::builder(&setup.dataset).start().await.unwrap();
        restarted(&["reaper"]).await;
        assert_eq!(consumer.health().is_ok(), is_healthy);
        sleep(Duration::from_secs(121)).await;
        consumer.health().unwrap();
        // The earlier panics no longer count.
        panic_in(&["reaper"], 1);
        consumer.refresh().await.unwrap();
        restarted(&["reaper"]).await;
        consumer.health().unwrap();
    }
}

#[test]
fn a_consumer_that_outlives_its_runtime_is_unhealthy() {
    let mut consumer = None;
    run(async { consumer = Some(Consumer::builder(&movies().await.1.dataset).start().await.unwrap()) });
    let consumer = consumer.unwrap();
    let error = Polling::every_ms(20).until_blocking(|| consumer.health().err().ok_or(())).unwrap();
    assert!(error.to_string().contains("its Tokio runtime has shut down"), "{error}");
}

mod busy {
    use super::*;

    #[test]
    fn the_services_recover_from_a_panic_of_each_task() {
        let busy = [
            "follower",
            "watcher",
            "refresh",
            "scheduler",
            "reaper",
            "reporter",
            "hint writer",
            "heartbeat",
            "dataset",
            "exec",
        ];
        let of_producer = [
            "bus metric",
            "source state",
            "signature renewal",
            "retention",
            "load check",
            "store rights",
            "rollout controller",
        ];
        let of_reader = ["dataset search", "older versions", "reload", "access log"];
        let (site, all) = (Site::new(), [&busy[..], &of_producer, &of_reader].concat());
        run(async {
            let panics = tasks::panics() + (all.len() + busy.len()) as u64;
            panic_in(&all, 1);
            site.during(async {
                restarted(&all).await;
                site.answers("/api/shop/Item/1", ":10}").await;
                // Now in the middle of their work.
                panic_in(&busy, 1);
                site.set_price(200);
                site.write("token", "the-second-token-of-this-test");
                restarted(&busy).await;
                site.answers("/api/shop/Item/1", ":200}").await;
                site.answers("/api/shop/fleet", "till").await;
                until(|| site.read("ran") == "2\n" && site.read("access").contains("\"version\":2")).await;
                site.answers("/metrics", &format!("hollowcast_task_panics_total {panics}\n")).await;
                site.answers("/healthz", "200 OK").await;
            })
            .await;
        });
    }

    #[test]
    fn a_crash_loop_fails_the_health_checks() {
        let site = Site::new();
        run(site.during(async {
            site.answers("/readyz", "200 OK").await;
            panic_in(&["follower"], u32::MAX);
            for path in ["/healthz", "/readyz"] {
                site.answers(path, "503 Service Unavailable").await;
                site.answers(path, "the task `follower` keeps panicking").await;
            }
            site.answers("/api/shop/Item/1", ":10}").await;
        }));
    }

    #[test]
    fn a_version_that_causes_panics_is_a_problem_of_its_dataset_only() {
        for task in ["first load", "version switch"] {
            let site = Site::new();
            run(site.during(async {
                panic_in(&[task], u32::MAX);
                site.answers("/readyz", &format!("shop has no version: the task `{task}` panicked")).await;
                site.answers("/healthz", "200 OK").await;
            }));
        }
    }

    #[test]
    fn the_producer_service_ends_with_an_error_when_its_main_task_panics() {
        run(async {
            panic_in(&["producer"], 1);
            let error = timeout(PATIENCE, Site::new().produce()).await.unwrap().unwrap_err();
            assert_eq!(error.to_string(), "the task `producer` panicked: planted");
        });
    }

    #[test]
    fn a_consumer_follows_although_the_logger_of_its_program_panics() {
        run(async {
            let (_folder, mut setup) = movies().await;
            let often = Duration::from_millis(50);
            let builder =
                Consumer::builder(&setup.dataset).poll(PollOptions { interval: often, unprompted: often });
            let consumer = builder.start().await.unwrap();
            panic_in(&["refresh"], u32::MAX);
            grow(&mut setup, 11).await;
            break_log();
            panic_in(&["follower", "refresh"], 1);
            until(|| consumer.read().version() == Version(2)).await;
        });
    }

    #[test]
    fn a_panic_of_a_background_snapshot_does_not_reach_the_program() {
        run(async {
            let (_folder, mut setup) = movies().await;
            panic_in(&["snapshot"], 1);
            let mut records = 10;
            let publish = async || {
                records += 1;
                grow(&mut setup, records).await;
                have_restarted(&["snapshot"])
            };
            Polling::every_ms(20).until(publish).await.unwrap();
        });
    }

    #[test]
    fn an_agent_closes_a_conversation_that_panics_and_answers_the_next() {
        run(async {
            let (mut requests, input) = tokio::io::duplex(1024);
            let (output, answers) = tokio::io::duplex(1024);
            tokio::spawn(agent::converse_with_parent(Arc::default(), input, output, |_| panic!("planted")));
            let mut answers = BufReader::new(answers).lines();
            let start = "1 hello 1\n1 dataset shop\n1 start\n";
            for (request, answer) in
                [("multiplex 1\n", "multiplexed"), (start, "1 close"), ("2 ping\n", "2 pong")]
            {
                requests.write_all(request.as_bytes()).await.unwrap();
                while timeout(PATIENCE, answers.next_line()).await.unwrap().unwrap().unwrap() != answer {}
            }
        });
    }
}
