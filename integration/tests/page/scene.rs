//! A browser, and a read service with one dataset whose versions a test chooses.

use std::net::SocketAddr;
use std::path::PathBuf;

use anyhow::{Result, ensure};
use hollowcast::operator::Operator;
use hollowcast::schema::Schema;
use hollowcast::{Dataset, Producer, Store, Version};
use hollowcast_integration::{Browser, Polling};
use hollowcast_records::ingest::Source;
use hollowcast_service::read::Source as Followed;
use serde_json::Value;
use tempfile::TempDir;
use tokio::task::JoinSet;

use crate::site::{publish, schema_of, serve};

/// Publishes the dataset `shop`, whose type `Item` has the key `id`.
pub(crate) struct Shop {
    pub(crate) dataset: Dataset,
    pub(crate) producer: Producer,
    schema: Schema,
    releases: Vec<Source>,
    pub(crate) folder: TempDir,
}

impl Shop {
    /// Prepares releases, and publishes none yet. Without a store, the dataset is in a temporary folder.
    pub(crate) async fn new(store: Option<Store>, releases: &[Vec<Value>]) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let mut files = Vec::new();
        for (number, records) in releases.iter().enumerate() {
            files.push(folder.path().join(format!("{number}.json")));
            std::fs::write(&files[number], serde_json::to_vec(records)?)?;
        }
        Self::of_files(store, &files, folder).await
    }

    pub(crate) async fn of_files(store: Option<Store>, files: &[PathBuf], folder: TempDir) -> Result<Self> {
        let releases = files.iter().map(|file| Source::open(file, None)).collect::<Result<Vec<_>, _>>()?;
        let schema = schema_of("Item", "id", &releases)?;
        let store = store.map_or_else(|| Store::open(folder.path().join("data"), &[]), Ok)?;
        let dataset = store.dataset("shop")?;
        let producer = Box::pin(Producer::builder(&dataset, schema.clone()).allow_shrink().start()).await?;
        Ok(Self { dataset, producer, schema, releases, folder })
    }

    /// Publishes releases by their numbers, which begin with 1.
    pub(crate) async fn publish(&mut self, releases: impl IntoIterator<Item = usize>) -> Result<()> {
        for release in releases {
            let files = &self.releases[release - 1..release];
            Box::pin(publish(&mut self.producer, &self.schema, files, "")).await?;
        }
        Ok(())
    }

    pub(crate) async fn pin(&self, ring: &str, version: u64) -> Result<()> {
        Box::pin(Operator::new(&self.dataset, "operator").pin(ring, Version(version), "stocktaking")).await?;
        Ok(())
    }
}

pub(crate) struct Scene {
    pub(crate) browser: Browser,
    address: SocketAddr,
    _server: JoinSet<()>,
    _state: TempDir,
}

impl Scene {
    /// Publishes all releases, and serves them.
    pub(crate) async fn of(releases: &[Vec<Value>]) -> Result<(Shop, Self)> {
        let mut shop = Shop::new(None, releases).await?;
        shop.publish(1..=releases.len()).await?;
        let scene = Self::serve(&shop.dataset).await?;
        Ok((shop, scene))
    }

    pub(crate) async fn serve(dataset: &Dataset) -> Result<Self> {
        let state = tempfile::tempdir()?;
        let (address, server) = serve(Followed::Dataset(dataset.clone()), state.path()).await?;
        let scene = Self { browser: Browser::start().await?, address, _server: server, _state: state };
        scene.browser.set_screen(1280, false).await?;
        scene.shows("/shop/Item", "#version", "ersion").await?;
        Ok(scene)
    }

    pub(crate) fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.address)
    }

    /// Opens a page until one of its parts has these words.
    pub(crate) async fn shows(&self, path: &str, part: &str, words: &str) -> Result<()> {
        let is_shown = async || {
            self.browser.open(&self.url(path)).await?;
            self.has(part, words).await
        };
        Polling::every_ms(300).until(is_shown).await
    }

    /// Fails unless a part of the open page has these words.
    pub(crate) async fn has(&self, part: &str, words: &str) -> Result<()> {
        let texts = self.texts(part).await?;
        ensure!(texts.iter().any(|text| text.contains(words)), "{part} lacks {words:?}: {texts:?}");
        Ok(())
    }

    /// Returns the texts that people see in the parts of the open page that a selector names.
    pub(crate) async fn texts(&self, part: &str) -> Result<Vec<String>> {
        let script = format!("return [...document.querySelectorAll({part:?})].map(part => part.innerText)");
        Ok(serde_json::from_value(self.browser.run(&script).await?)?)
    }

    /// Returns the address of the first link with this text.
    pub(crate) async fn link(&self, text: &str) -> Result<Option<String>> {
        let script = format!("return [...document.links].find(link => link.textContent === {text:?})?.href");
        Ok(serde_json::from_value(self.browser.run(&script).await?)?)
    }

    /// Follows the first link with this text.
    pub(crate) async fn follow(&self, text: &str) -> Result<()> {
        match self.link(text).await? {
            Some(address) => self.browser.open(&address).await,
            None => anyhow::bail!("no link is called {text:?}: {:?}", self.texts("main").await?),
        }
    }

    /// Checks the open page on a telephone and on a large screen. `SCREENSHOTS` names a folder for pictures of both.
    pub(crate) async fn check(&self, name: &str) -> Result<()> {
        let address: String = serde_json::from_value(self.browser.run("return location.href").await?)?;
        for width in [390, 1280] {
            self.browser.set_screen(width, false).await?;
            self.browser.complaints().await?;
            let checked = crate::check_address(&self.browser, &address, width).await;
            if let Some(folder) = std::env::var_os("SCREENSHOTS") {
                let file = PathBuf::from(folder).join(format!("{name}-{width}.png"));
                std::fs::write(file, self.browser.screenshot().await?)?;
            }
            checked?;
        }
        Ok(())
    }
}
