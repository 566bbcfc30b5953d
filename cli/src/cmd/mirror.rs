//! `mirror` copies a dataset to another store, and promotes the copy.

use std::time::{Duration, SystemTime};

use anyhow::Result;
use clap::Args;
use hollowcast::identifiers::Sequence;
use hollowcast::identity::user_and_host;
use hollowcast::mirror::{Mirror, MirrorReport, MirrorStatus, Promotion, promote_with};
use hollowcast::{Dataset, ErrorKind};
use serde_json::json;

use crate::arguments::{Common, DatasetUrl, parse_option, positive_time};
use crate::describe::notes;
use crate::output::{bytes, counted, message, print, print_json, time};
use crate::{bus, exit, progress};

/// Copy a dataset to another store, for web caches or a second region
///
/// The mirror has the same bytes as its source, and is a whole dataset at each moment. With a trust file, only what is signed is copied. Writers refuse
/// a mirror until it is promoted. A mirror deletes what its source deletes, so it is no backup.
///
/// The page docs/mirrors.md in the repository has the steps for the loss of a region.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast mirror ./data/airports ./www/airports
  hollowcast mirror s3://east/airports s3://west/airports --to-option region=us-west-2 --follow
  hollowcast mirror s3://west/airports --promote")]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct MirrorVerb {
    /// The dataset to copy; with --promote, the mirror
    from: DatasetUrl,
    /// The mirror; its URL ends with the same name. Required unless --promote is passed
    #[arg(required_unless_present = "promote", conflicts_with = "promote")]
    to: Option<DatasetUrl>,
    /// Keep copying until interrupted, and print a line for each change
    #[arg(long, conflicts_with = "promote")]
    pub(super) follow: bool,
    /// Time between polls of the source [default: 1s]
    #[arg(long, value_name = "TIME", value_parser = positive_time, requires = "follow")]
    poll: Option<Duration>,
    /// Answer /metrics, /healthz and /readyz at this address, such as 0.0.0.0:9090
    #[cfg(feature = "services")]
    #[arg(long, value_name = "ADDRESS", requires = "follow")]
    listen: Option<std::net::SocketAddr>,
    /// Take the source as it is now: behind, forked or another dataset. The mirror loses what the source lacks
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
    /// With --promote: accept that a signed mirror lacks objects. New hosts may not start until all records are published again
    #[arg(long, conflicts_with = "to")]
    accept_loss: bool,
}

impl MirrorVerb {
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let Some(to) = &self.to else { return self.promote(common).await };
        let (from, to) = (open(&self.from, &self.from_option, common)?, open(to, &self.to_option, common)?);
        let mut mirror =
            Mirror::new(&from, &to)?.accept_replaced(self.accept_replaced).progress(progress::bars());
        let bus = common.bus.is_some().then(|| bus::open(common)).transpose()?;
        mirror = bus.clone().into_iter().fold(mirror, Mirror::bus);
        mirror = self.poll.into_iter().fold(mirror, Mirror::poll);
        if !self.follow {
            show(&mirror.copy().await?, "", common)?;
            return Ok(exit::DONE);
        }
        #[cfg(feature = "services")]
        if let Some(address) = self.listen {
            let all = hollowcast_service::metrics::Metrics::new();
            let metrics = hollowcast_service::mirror::MirrorMetrics::new(&all, to.name());
            let _bus = hollowcast_runtime::bus_metric::watch(&all, &to, bus.as_ref());
            let readiness = std::sync::Arc::clone(&metrics);
            let server =
                hollowcast_service::http::monitor(address, &all, move || readiness.obstacles()).await;
            let _server = server.map_err(|error| exit::Usage(error.to_string()))?;
            return follow(mirror, common, |result| metrics.copied(result)).await;
        }
        follow(mirror, common, |_| ()).await
    }

    async fn promote(&self, common: &Common) -> Result<u8> {
        let dataset = open(&self.from, &self.to_option, common)?;
        let status = MirrorStatus::read(&dataset, 0).await?.filter(|status| !status.is_only_over_http);
        let Promotion { entry, last_copied, .. } = promote_with(
            &dataset,
            &user_and_host(),
            self.above.map(Sequence),
            &bus::open(common)?,
            self.accept_loss,
        )
        .await?;
        if let Some(error) = status.and_then(|status| status.obstacle) {
            message(format_args!(
                "warning: a new host cannot start: {error}. Or publish all records with --accept-break"
            ));
        }
        let (number, newest) = (entry.sequence, entry.latest_version());
        notes::of_holds(&entry).into_iter().for_each(message);
        if common.json {
            let last = last_copied.map(|last| last.sequence.0);
            print_json(
                &json!({ "changed": last.is_some(), "entry": number.0, "newest": newest.0, "last_copied": last }),
            )?;
        } else if let Some(last) = last_copied {
            let (copied, at) = (last.sequence, time(last.at));
            let text =
                format!("promoted: entry {number} continues entry {copied} of {at}, with version {newest}\n");
            print(text.as_bytes())?;
            message(
                "what the source had after that entry is lost; consumers over HTTP now need a mirror of this dataset",
            );
            if dataset.signs()? {
                message(format_args!(
                    "once all consumers have moved, set `min_entry = {number}` in the trust file"
                ));
            }
        } else {
            print(format!("{dataset} was promoted already, and is at entry {number}\n").as_bytes())?;
        }
        Ok(exit::DONE)
    }
}

/// Opens one of the two datasets. A folder has no options, so the common ones are those of the other store.
fn open(url: &DatasetUrl, own: &[(String, String)], common: &Common) -> hollowcast::Result<Dataset> {
    let is_folder = url.to_string().split_once("://").is_none_or(|(scheme, _)| scheme == "file");
    let shared = common.store_options.iter().filter(|_| !is_folder);
    url.open(&Common { store_options: shared.chain(own).cloned().collect(), ..common.clone() })
}

/// Copies until the mirror is promoted. It outlasts all other errors, except for wrong settings at the start.
async fn follow(
    mut mirror: Mirror,
    common: &Common,
    observe: impl Fn(&hollowcast::Result<MirrorReport>),
) -> Result<u8> {
    crate::output::use_as_log();
    let (mut is_first, mut failure) = (true, None);
    loop {
        let result = mirror.copy().await;
        progress::clear();
        observe(&result);
        let now = time(SystemTime::now());
        match result {
            Ok(report) => {
                if failure.take().is_some() || is_first || report.is_changed {
                    show(&report, &format!("{now} "), common)?;
                }
            }
            Err(error)
                if error.kind() == ErrorKind::Fenced || is_first && error.kind() == ErrorKind::Invalid =>
            {
                return Err(error.into());
            }
            Err(error) => {
                if failure.replace(error.to_string()) != Some(error.to_string()) {
                    message(format_args!("{now} trying again: {error}"));
                }
            }
        }
        is_first = false;
        mirror.wait().await;
    }
}

fn show(report: &MirrorReport, prefix: &str, common: &Common) -> Result<()> {
    let (entry, newest) = (report.entry.sequence, report.entry.latest_version());
    if common.json {
        return print_json(&json!({
            "changed": report.is_changed,
            "replaced": report.is_replaced,
            "entry": entry.0,
            "newest": newest.0,
            "generation": report.generation,
            "objects": report.objects,
            "bytes": report.bytes,
            "deleted": report.deleted,
        }));
    }
    let mut text = format!("{prefix}the mirror is at entry {entry}, version {newest}; ");
    text += &match report.objects {
        0 => "no version to copy".to_owned(),
        objects => format!("{} copied, {}", counted(objects, "object", "objects"), bytes(report.bytes)),
    };
    if report.deleted > 0 {
        text += &format!("; {} deleted", counted(report.deleted, "object", "objects"));
    }
    if report.is_replaced {
        text += "; the log was replaced";
    }
    print(format!("{text}\n").as_bytes())
}
