//! Two configurations in one process keep their own trust files, signing keys and settings of the state directory.

#![allow(missing_docs)]

use std::fs;
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use hollowcast::consumer::{Memory, StateDirectoryOptions};
use hollowcast::internal::prelude::*;
use hollowcast::internal::signing::key_pair;
use hollowcast::signing::{self, Signer};
use hollowcast::{Consumer, Dataset, ErrorKind};
use hollowcast_service::configuration::Configuration;
use hollowcast_service::metrics::Metrics;
use hollowcast_service::produce::{ProducerConfiguration, ProducerService};
use hollowcast_service::rollout::ControllerConfiguration;
use hollowcast_service::serve::ServeSettings;
use tempfile::TempDir;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use waiting::{PATIENCE, until};

#[path = "../src/waiting.rs"]
mod waiting;

/// The options of a configuration without keys. Without them, a dataset gets the keys of the test that comes first.
const NO_KEYS: &[(&str, &str)] = &[("hollowcast.trust", "")];

/// Has a signed dataset `prices`, a key, a trust file with only that key, and modes for state directories.
struct Owner {
    name: &'static str,
    /// Of folders and of files.
    modes: [u32; 2],
    folder: TempDir,
}

impl Owner {
    async fn both() -> [Self; 2] {
        [Self::new("ada", 1, [0o711, 0o444]).await, Self::new("bob", 2, [0o700, 0o400]).await]
    }

    async fn new(name: &'static str, seed: u8, modes: [u32; 2]) -> Self {
        let owner = Self { name, modes, folder: tempfile::tempdir().unwrap() };
        fs::write(owner.key(), key_pair([seed; 32]).0).unwrap();
        let dataset = Dataset::open_with(owner.dataset(), NO_KEYS).unwrap().with_signing_key(owner.key());
        let adoption = Signer::new(&dataset, name).adopt().await.unwrap();
        fs::write(owner.path("trust.toml"), adoption.table).unwrap();
        fs::write(owner.path("prices.csv"), format!("id,seller\n1,{name}\n")).unwrap();
        owner
    }

    fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }

    fn dataset(&self) -> String {
        self.path("data/prices")
    }

    fn key(&self) -> String {
        self.path(&format!("{}.pem", self.name))
    }

    fn checked(&self) -> Dataset {
        Dataset::open_with(self.dataset(), NO_KEYS).unwrap().with_trust(self.path("trust.toml"))
    }

    /// Writes a configuration with the trust file and `keys`.
    fn file(&self, name: &str, keys: &str) -> PathBuf {
        let file = PathBuf::from(self.path(&format!("{name}.toml")));
        fs::write(&file, format!("trust = '{}'\n{keys}", self.path("trust.toml"))).unwrap();
        file
    }

    fn state_keys(&self, name: &str) -> String {
        let (path, [folders, files]) = (self.path(name), self.modes);
        format!("state_dir = '{path}'\nstate.directory_mode = '{folders:o}'\nstate.file_mode = '{files:o}'\n")
    }

    fn writer_keys(&self) -> String {
        format!("dataset = '{}'\nsigning_key = '{}'\n", self.dataset(), self.key())
    }

    fn producer(&self) -> ProducerConfiguration {
        let source =
            format!("files = ['{}']\ntype = 'Price'\nkey = ['id']\nnew_type = true", self.path("prices.csv"));
        let keys = format!("{}{}[source]\n{source}", self.writer_keys(), self.state_keys("producer"));
        ProducerConfiguration::load(Some(&self.file("produce", &keys))).unwrap()
    }

    /// Writes the configuration of a read service, whose state directory is called `name`.
    ///
    /// It names no datasets, because the variable `HOLLOWCAST_DATASETS` of other tests would replace them.
    fn reader(&self, name: &str) -> PathBuf {
        let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let exec = format!("echo $HOLLOWCAST_TRUST > {}", self.path("exec.txt"));
        let keys = format!("name = ''\nexec = '{exec}'\nhttp.listen = '{address}'\n");
        self.file(name, &(keys + &self.state_keys(name)))
    }

    /// Runs a producer service until the dataset has a version.
    async fn publish(&self, configuration: ProducerConfiguration) {
        let shutdown = CancellationToken::new();
        let service = ProducerService::new(configuration, None, &Metrics::default()).unwrap();
        let running = tokio::spawn(service.run(shutdown.clone()));
        let consumer = Consumer::builder(&self.checked()).memory(Memory::Heap).start();
        timeout(PATIENCE, consumer).await.unwrap().unwrap();
        shutdown.cancel();
        running.await.unwrap().unwrap();
    }

    /// Checks the modes of the state directory called `name`, of its folder for signed sections, and of these.
    fn assert_modes(&self, name: &str) {
        let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o777;
        let root = PathBuf::from(self.path(name));
        let segments = root.join("signed/segments");
        assert_eq!([mode(&root), mode(&segments)], [self.modes[0]; 2], "{name} of {}", self.name);
        let mut files = fs::read_dir(segments).unwrap().map(|file| mode(&file.unwrap().path())).peekable();
        assert!(files.peek().is_some() && files.all(|mode| mode == self.modes[1]), "{name} of {}", self.name);
    }
}

/// Waits until the answer of a read service for the only record contains `expected`.
async fn awaits(address: SocketAddr, expected: &str) {
    let get = || -> io::Result<String> {
        let (mut stream, mut answer) = (TcpStream::connect(address)?, String::new());
        stream.set_read_timeout(Some(PATIENCE))?;
        stream.write_all(b"GET /api/prices/Price/1 HTTP/1.0\r\n\r\n")?;
        stream.read_to_string(&mut answer).map(|_| answer)
    };
    until(|| get().is_ok_and(|answer| answer.contains(expected))).await;
}

#[tokio::test]
async fn a_program_that_opens_the_dataset_of_a_controller_gets_its_keys() {
    let [ada, bob] = &Owner::both().await;
    let load =
        |owner: &Owner| ControllerConfiguration::load(Some(&owner.file("rollout", &owner.writer_keys())));
    let configurations = [ada, bob].map(|owner| load(owner).unwrap());
    for (configuration, other) in configurations.iter().zip([bob, ada]) {
        let options: Vec<_> = configuration.store.iter().map(|(name, value)| (&**name, &**value)).collect();
        let own = Dataset::open_with(&configuration.dataset, &options).unwrap();
        assert!(own.signs().unwrap() && signing::newest(&own).await.unwrap().is_some());
        let foreign = Dataset::open_with(other.dataset(), &options).unwrap();
        assert_eq!(signing::newest(&foreign).await.unwrap_err().kind(), ErrorKind::Untrusted);
    }
}

#[tokio::test]
async fn keys_reach_datasets_without_a_configuration_but_not_those_of_another() {
    let owner = Owner::new("ada", 1, [0o750, 0o440]).await;
    let file = PathBuf::from(owner.path("plain.toml"));
    fs::write(&file, format!("dataset = '{}'", owner.dataset())).unwrap();
    let plain = ControllerConfiguration::load(Some(&file)).unwrap();
    ControllerConfiguration::load(Some(&owner.file("rollout", &owner.writer_keys()))).unwrap();

    assert!(Dataset::open(owner.dataset()).unwrap().signing_files().iter().all(Option::is_some));
    let options: Vec<_> = plain.store.iter().map(|(name, value)| (&**name, &**value)).collect();
    assert_eq!(Dataset::open_with(&plain.dataset, &options).unwrap().signing_files(), [None, None]);
}

mod busy {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn two_producers_have_their_own_keys_and_state_settings() {
        let owners = Owner::both().await;
        let configurations = owners.each_ref().map(Owner::producer);
        for (owner, configuration) in owners.iter().zip(configurations) {
            owner.publish(configuration).await;
            let signed = signing::newest(&owner.checked()).await.unwrap().unwrap();
            assert_eq!(signed.key_name.as_deref(), Some(owner.name));
            owner.assert_modes("producer");
        }
        assert_eq!(StateDirectoryOptions::default().file_mode, 0o440);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn two_read_services_check_signatures_with_their_own_trust_files() {
        let [ada, bob] = &Owner::both().await;
        for owner in [ada, bob] {
            owner.publish(owner.producer()).await;
        }
        for (owner, other) in [(ada, bob), (bob, ada)] {
            let mut own = ServeSettings::load(Some(&owner.reader("own"))).unwrap();
            own.datasets = vec![owner.path("data/*")];
            let address = own.http.server.listen;
            tokio::spawn(own.serve(None));
            awaits(address, &format!("\"{}\"", owner.name)).await;
            owner.assert_modes("own");
            let told = owner.path("trust.toml") + "\n";
            until(|| fs::read_to_string(owner.path("exec.txt")).is_ok_and(|text| text == told)).await;

            let mut foreign = ServeSettings::load(Some(&owner.reader("foreign"))).unwrap();
            foreign.datasets = vec![other.dataset()];
            let address = foreign.http.server.listen;
            tokio::spawn(foreign.serve(None));
            awaits(address, "trust file").await;
        }
    }
}
