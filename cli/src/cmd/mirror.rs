//! `mirror` copies a dataset to another store, and promotes the copy.

mod deleted;
mod follow;
mod output;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use futures::{StreamExt, stream};
use hollowcast::announce::Bus;
use hollowcast::identifiers::Sequence;
use hollowcast::identity::user_and_host;
use hollowcast::internal::mirror::{Mirror, MirrorStatus, Promotion, promote_with};
use hollowcast::internal::prelude::*;
use hollowcast::internal::retention::StoredPolicy;
use hollowcast::internal::rules;
use hollowcast::{Dataset, Error, ErrorKind, Store};
use hollowcast_runtime::discovery::{Discovery, Listing};
use serde_json::json;

use crate::arguments::{Common, DatasetUrl, parse_option, positive_time};
use crate::describe::mirrors::warn_if_stopped;
use crate::describe::notes;
use crate::output::{message, print, time};
use crate::session::lost_log;
use crate::{bus, exit, progress, wording};
use follow::Follower;
use output::Output;

/// The number of datasets that are copied or promoted at the same time, without `--follow`.
const CONCURRENT_DATASETS: usize = 8;

/// Copy a dataset to another store, for a CDN or disaster recovery
///
/// The mirror has the same bytes as its source, and a host can start from it at any time. With a trust file, only what
/// is signed is copied. Writers refuse a mirror until it is promoted. A mirror deletes whatever its source deletes, so
/// it is not a backup.
///
/// The page docs/mirrors.md in the repository has the steps for the loss of a region.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast mirror ./data/airports ./www/airports
  hollowcast mirror s3://east/airports s3://west/airports --to-option region=us-west-2 --follow
  hollowcast mirror 's3://east/data/*' 's3://west/data/*' --follow
  hollowcast mirror s3://west/airports --promote")]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct MirrorVerb {
    /// The dataset to copy, or URL/* for all below it; with --promote, the mirror
    from: DatasetUrl,
    /// The mirror; its URL ends with the same name, or with /* too. Required unless --promote is passed
    #[arg(required_unless_present = "promote", conflicts_with = "promote")]
    to: Option<DatasetUrl>,
    /// Keep copying until interrupted, and print a line for each change
    #[arg(long, conflicts_with = "promote")]
    pub(super) follow: bool,
    /// Time between polls of the source [default: 1s]
    #[arg(long, value_name = "TIME", value_parser = positive_time, requires = "follow")]
    poll: Option<Duration>,
    /// Stop following a deleted dataset after this time; only below a /*. Its mirror keeps the data [default: 5m]
    #[arg(long, value_name = "TIME", value_parser = positive_time, requires = "follow")]
    retire_after: Option<Duration>,
    /// Answer /metrics, /healthz and /readyz at this address, such as 0.0.0.0:9090
    #[cfg(feature = "services")]
    #[arg(long, value_name = "ADDRESS", requires = "follow")]
    listen: Option<std::net::SocketAddr>,
    /// Accept the source as it is now: even if it is behind, has forked, or is a different dataset. The mirror loses
    /// what the source lacks
    #[arg(long, conflicts_with = "promote")]
    accept_replaced: bool,
    /// Like --store-option, but only for the source
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_option, conflicts_with = "promote")]
    from_option: Vec<(String, String)>,
    /// Like --store-option, but only for the mirror
    #[arg(long, value_name = "KEY=VALUE", value_parser = parse_option)]
    to_option: Vec<(String, String)>,
    /// Make the mirror the dataset, so that writers can continue it. Stop the old producer first
    #[arg(long)]
    promote: bool,
    /// The highest entry that consumers have seen. With --promote, and only if it is more than a million above the log of the mirror
    #[arg(long, value_name = "ENTRY", conflicts_with = "to")]
    above: Option<u64>,
    /// With --promote: accept that the mirror lacks objects. New hosts may not start until all records are published again
    #[arg(long, conflicts_with = "to")]
    accept_loss: bool,
}

impl MirrorVerb {
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let output = Output { is_json: common.json, dataset: None };
        let options =
            self.from.options_beside(if self.promote { &self.to_option } else { &self.from_option }, common);
        let all = self.from.before_wildcard().map(|url| url.open_store(&options)).transpose()?;
        self.check_usage(all.as_ref())?;
        let Some(to) = &self.to else {
            let bus = bus::open(common)?;
            return match &all {
                Some(all) => {
                    for_each(&list(all).await?, &output, async |each, output| {
                        self.promote(each, &bus, output).await
                    })
                    .await
                }
                None => self.promote(&self.from.open(&options)?, &bus, &output).await.map(|()| exit::DONE),
            };
        };
        let to_options = to.options_beside(&self.to_option, common);
        // The name `*` stands for each dataset, so that wrong places are refused before any listing.
        let (from, to) = match &all {
            Some(all) => (
                all.dataset("*")?,
                to.before_wildcard().as_ref().unwrap_or(to).open_store(&to_options)?.dataset("*")?,
            ),
            None => (self.from.open(&options)?, to.open(&to_options)?),
        };
        Mirror::new(&from, &to)?;
        let bus = common.bus.is_some().then(|| bus::open(common)).transpose()?;
        let mirror_of = |from: &Dataset| -> hollowcast::Result<Mirror> {
            let mirror =
                Mirror::new(from, &to.store().dataset(from.name())?)?.accept_replaced(self.accept_replaced);
            let mirror = if all.is_some() { mirror } else { mirror.progress(progress::bars()) };
            let mirror = bus.clone().into_iter().fold(mirror, Mirror::bus);
            Ok(self.poll.into_iter().fold(mirror, Mirror::poll))
        };
        if !self.follow {
            let copy = async |from: &Dataset, output: &Output| {
                let mut mirror = mirror_of(from)?;
                let mut note = mirror.source_note();
                let copied = deleted::copy_and_note(&mut mirror, &mut note).await?;
                warn_if_stopped(from).await;
                output.copied(from.name(), &copied, "")?;
                ensure_settings_copied(from).await
            };
            return match &all {
                Some(all) => {
                    let listing = list(all).await?;
                    deleted::note_missing(all, &listing, to.store()).await;
                    for_each(&listing, &output, copy).await
                }
                None => Box::pin(copy(&from, &output)).await.map(|()| exit::DONE),
            };
        }
        let follow = async |follower: Follower| {
            crate::output::use_as_log();
            match &all {
                Some(all) => {
                    Box::pin(follower.all([all, to.store()], self.retire_after, &mirror_of, &output)).await
                }
                None => Box::pin(follower.one(from.name().to_owned(), mirror_of(&from)?, output)).await,
            }
        };
        #[cfg(feature = "services")]
        if let Some(address) = self.listen {
            let all = hollowcast_service::metrics::Metrics::new();
            let metrics = hollowcast_service::mirror::MirrorMetrics::without_datasets(&all);
            let _bus = hollowcast_runtime::bus_metric::watch(&all, &to, bus.as_ref());
            let mut follower = Follower::default();
            follower.metrics = Some(Arc::clone(&metrics));
            let server = hollowcast_service::http::monitor(address, &all, move || metrics.obstacles()).await;
            let _server = server.map_err(|error| exit::Usage(error.to_string()))?;
            return follow(follower).await;
        }
        follow(Follower::default()).await
    }

    fn check_usage(&self, all: Option<&Store>) -> Result<(), exit::Usage> {
        let problem = match all {
            None if self.retire_after.is_some() => "--retire-after needs a source that ends in /*",
            Some(store) if store.is_web() => {
                "a web server does not list its datasets; use the bucket behind it"
            }
            Some(_) if self.above.is_some() || self.accept_loss => {
                "--above and --accept-loss apply to one dataset; name it instead of /*"
            }
            Some(_) if self.follow && self.accept_replaced => {
                "--accept-replaced would also apply to future datasets; run it once without --follow"
            }
            _ => return Ok(()),
        };
        Err(exit::Usage(problem.to_owned()))
    }

    async fn promote(&self, dataset: &Dataset, bus: &Arc<dyn Bus>, output: &Output) -> Result<()> {
        let label = output.label();
        let status = MirrorStatus::read(dataset, 0).await?.filter(|status| !status.is_only_over_http);
        let Promotion { entry, last_copied, .. } =
            promote_with(dataset, &user_and_host(), self.above.map(Sequence), bus, self.accept_loss).await?;
        if let Some(error) = status.and_then(|status| status.obstacle) {
            message(format_args!(
                "warning: {label}a new host cannot start: {error}. Or publish all records with --accept-break"
            ));
        }
        let (number, newest) = (entry.sequence, entry.latest_version());
        for note in notes::of_holds(&entry) {
            message(format_args!("{label}{note}"));
        }
        if output.is_json {
            let last = last_copied.map(|last| last.sequence.0);
            output.json(json!({ "changed": last.is_some(), "entry": number.0, "newest": newest.0, "last_copied": last }),
            )?;
        } else if let Some(last) = last_copied {
            let (copied, at) = (last.sequence, time(last.at));
            let text = format!(
                "{label}promoted: entry {number} continues entry {copied} of {at}, with version {newest}\n"
            );
            print(text.as_bytes())?;
            message(format_args!(
                "{label}what the source had after that entry is lost; consumers over HTTP now need a mirror of this dataset"
            ));
            if dataset.signs()? {
                message(format_args!(
                    "{label}once all consumers have moved, set `min_entry = {number}` in the trust file"
                ));
            }
        } else {
            print(format!("{dataset} was promoted already, and is at entry {number}\n").as_bytes())?;
        }
        Ok(())
    }
}

/// Fails if the stored rules or the retention policy are damaged. A mirror leaves them out so that consumers need not
/// wait, but a backup needs them.
async fn ensure_settings_copied(from: &Dataset) -> Result<()> {
    rules::read(from).await.context("the versions are copied, but the stored rules are not")?;
    StoredPolicy::check(from).await.context("the versions are copied, but the retention policy is not")
}

/// Lists the datasets of `store`, also those that have lost their log, and fails if it has none.
async fn list(store: &Store) -> Result<Listing> {
    let mut listing = Discovery::new(store.clone(), None).search(|_| false).await?;
    for folder in std::mem::take(&mut listing.without_log) {
        listing.unreadable.extend(lost_log(&folder).await.map(|error| (folder, error)));
    }
    if listing.candidates().next().is_none() {
        return Err(exit::NotFound(format!("{} has no datasets; check the URL", store.url())).into());
    }
    Ok(listing)
}

/// Runs `job` for each dataset of `listing`, even if some fail. Returns the exit status of the first failed one by name.
async fn for_each(
    listing: &Listing,
    output: &Output,
    job: impl AsyncFn(&Dataset, &Output) -> Result<()>,
) -> Result<u8> {
    let total = listing.candidates().count();
    let (job, mut failed) = (&job, BTreeMap::new());
    let jobs = listing.candidates().map(|each| async move {
        let lost = listing.unreadable.iter().find(|(folder, _)| folder.name() == each.name());
        let result = match lost.filter(|(_, error)| error.kind() == ErrorKind::Corrupt) {
            Some((_, error)) => Err(Error::new(error.kind(), error.to_string()).into()),
            None => job(each, &output.of(each)).await,
        };
        (each, result)
    });
    let mut results = stream::iter(jobs).buffer_unordered(CONCURRENT_DATASETS).enumerate();
    progress::steps("datasets", 0, total);
    while let Some((number, (dataset, result))) = results.next().await {
        if let Err(error) = result {
            failed.insert(dataset.name(), exit::code_of(&error));
            output.of(dataset).failed(&wording::reword(error))?;
        }
        progress::steps("datasets", number + 1, total);
    }
    let Some(&status) = failed.values().next() else { return Ok(exit::DONE) };
    let names: Vec<_> = failed.into_keys().collect();
    message(format_args!("error: {} of {total} datasets failed: {}", names.len(), names.join(", ")));
    Ok(status)
}
