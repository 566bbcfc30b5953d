//! `retain` deletes old versions.

use std::time::Duration;

use anyhow::Result;
use clap::Args;
use hollowcast::identity::user_and_host;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::prelude::*;
use hollowcast::internal::retention::{RetentionChoice, StoredPolicy};
use hollowcast::retention::{Retention, RetentionPolicy, RetentionReport};
use hollowcast::{Dataset, Error, ErrorKind, Version};
use hollowcast_runtime::status::period_text;
use serde_json::{Value, json};

use super::snapshot::snapshot_builder;
use crate::arguments::{Common, DatasetUrl};
use crate::exit;
use crate::output::{bytes, counted, message, print, print_json};
use crate::progress::bars;
use crate::session::Session;

/// Apply retention: delete old versions and unused objects
///
/// A version is kept if it is among the newest versions, is young enough, or is needed by a ring or a rollout. The versions back to the previous
/// snapshot are kept too. Objects of failed publications are deleted. The command is safe at any time, from any host, also during a publication.
///
/// The dataset remembers --keep and --max-age, except for an erasure. Without them, this command and the services keep whatever the remembered
/// values or the defaults keep. A stated period is kept in full, but the default one covers at most 16,384 versions.
///
/// With --max-age 0s, it also purges the deleted versions from the state directory of this host. Running consumers and producers purge theirs within minutes.
///
/// With --keep 1 as well, it erases all history: it adds a snapshot to the newest version, and erases the findings of all refused versions, which
/// can quote records. It fails if a pin or a rollout keeps an older version.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast retain ./data/airports --dry-run
  hollowcast retain ./data/airports --keep 20 --max-age 7d
  hollowcast retain ./data/airports --keep 1 --max-age 0s")]
pub(crate) struct Retain {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Number of versions to keep; they are counted back from the target of consumers [default: 64, or more if remembered]
    #[arg(long, value_name = "VERSIONS", value_parser = clap::value_parser!(u64).range(1..))]
    keep: Option<u64>,
    /// Retention period; it is counted from when consumers have left a version [default: 7days, or more if remembered]
    #[arg(long, value_name = "TIME")]
    max_age: Option<humantime::Duration>,
    /// Print the objects without deleting them
    #[arg(long)]
    dry_run: bool,
    /// Why versions are deleted; `log` shows it
    #[arg(long, default_value = "", hide_default_value = true, value_name = "WHY")]
    message: String,
}

impl Retain {
    /// Deletes old versions, or lists them in a dry run.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let max_age = self.max_age.map(Into::into);
        let choice = RetentionChoice { versions: self.keep, max_age, ..RetentionChoice::default() };
        let dataset = self.dataset.open(common)?;
        let mut retention =
            Retention::with_choice(&dataset, user_and_host(), choice).message(&self.message)?;
        let remembered = Box::pin(remembered_period(&dataset)).await;
        let mut retained =
            if self.dry_run { retention.plan().await? } else { retention.run(&*bars()).await? };
        let (erases, newest) = (choice.is_erasure(), retained.latest);
        // The first run has made room for the snapshot, if the disk was full.
        if erases && !self.dry_run && retained.oldest < newest && retained.target == newest {
            Box::pin(add_snapshot(&dataset, common, newest, &self.message)).await?;
            let earlier = retained.objects;
            retained = retention.run(&*bars()).await?;
            retained.objects.extend(earlier);
        }
        // After a routine run, the next process that reads the dataset on this host does so.
        if max_age.is_some_and(|age| age.is_zero())
            && !self.dry_run
            && !retained.floor.is_none()
            && let Err(error) = Box::pin(purge(&dataset, common)).await
        {
            message(format_args!("the state directory of this host was not purged: {error}"));
        }
        if !erases {
            explain(&retained, &Box::pin(retention.policy()).await?);
            self.tell_period(remembered);
        } else if self.dry_run && retained.oldest < newest && retained.target == newest {
            message(format_args!(
                "without --dry-run, version {} gets a snapshot, and all older versions are deleted too",
                retained.latest
            ));
        }
        if common.json {
            print_json(&self.json(&retained))?;
        } else {
            print(self.text(&retained).as_bytes())?;
        }
        if erases && retained.target < newest {
            return Err(kept_by_hold(retained.target, newest).into());
        }
        Ok(exit::DONE)
    }

    /// Says which period the dataset remembers, and which one it has replaced.
    fn tell_period(&self, before: Option<Duration>) {
        let Some(period) = self.max_age.map(Into::into).or(before) else { return };
        let verb = if self.dry_run && before != Some(period) { "would remember" } else { "remembers" };
        let replaced = before.filter(|before| *before != period);
        let replaced = replaced.map_or_default(|before| format!(" instead of {}", period_text(before)));
        message(format_args!("the dataset {verb} a retention period of {}{replaced}", period_text(period)));
    }

    fn json(&self, retained: &RetentionReport) -> Value {
        json!({
            "dry_run": self.dry_run,
            "wanted": retained.wanted.0,
            "oldest": retained.oldest.0,
            "newest": retained.latest.0,
            "bytes": retained.bytes(),
            "objects": retained.objects.iter().map(|object| object.name.to_string()).collect::<Vec<_>>(),
        })
    }

    fn text(&self, retained: &RetentionReport) -> String {
        let mut text = String::new();
        if self.dry_run {
            retained.objects.iter().for_each(|object| {
                text += &format!("{:>12}  {}\n", bytes(object.bytes), object.name);
            });
        }
        text += &match retained.latest.is_none() {
            true => "no version yet; ".to_owned(),
            false => format!("versions {} to {} are kept; ", retained.oldest, retained.latest),
        };
        let objects = counted(retained.objects.len() as u64, "object", "objects");
        text += &match (retained.objects.is_empty(), self.dry_run) {
            (true, _) => "nothing to delete\n".to_owned(),
            (false, true) => format!("{objects} would be deleted, {}\n", bytes(retained.bytes())),
            (false, false) => format!("{objects} deleted, {}\n", bytes(retained.bytes())),
        };
        text
    }
}

/// Returns the period that the dataset remembers. If it cannot be read, the run itself reports that.
async fn remembered_period(dataset: &Dataset) -> Option<Duration> {
    let id = Chain::open(dataset).await.ok()?.entry().dataset;
    StoredPolicy::read(dataset, id).await.ok()??.max_age
}

/// Prints the reasons why more versions are kept than --keep says.
fn explain(retained: &RetentionReport, policy: &RetentionPolicy) {
    let RetentionReport { oldest, wanted, by_number, target, latest, .. } = *retained;
    if latest.0.saturating_sub(oldest.0) < policy.versions {
        return;
    }
    if target < latest {
        message(format_args!(
            "--keep counts back from version {target}, at which consumers are held, or to which a rollout may return; see `hollowcast rollout status`"
        ));
    }
    if wanted < by_number {
        message(format_args!(
            "versions from {wanted} on are kept because they were current within {}; --max-age sets that period for later runs too",
            period_text(policy.max_age)
        ));
    }
    if oldest < wanted {
        message(format_args!(
            "versions from {oldest} on are kept because version {wanted} is built on the snapshot of version {oldest}"
        ));
    }
}

async fn add_snapshot(dataset: &Dataset, common: &Common, version: Version, why: &str) -> Result<()> {
    let Session { loader } = Session::open(dataset, common)?;
    snapshot_builder(loader, why)?.build(Some(version)).await?;
    Ok(())
}

fn kept_by_hold(held: Version, newest: Version) -> Error {
    let problem = format!(
        "the versions before version {newest} are not erased, because consumers are held at version {held}, or a \
         rollout may return to it; end the holds that `hollowcast rollout status` lists, and run this command again"
    );
    Error::new(ErrorKind::Conflict, problem)
}

async fn purge(dataset: &Dataset, common: &Common) -> Result<()> {
    let session = Session::open(dataset, common)?;
    Ok(session.loader.purge(session.chain().await?.entry()).await?)
}
