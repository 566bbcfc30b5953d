//! `verify` checks all objects of a dataset.

use anyhow::Result;
use clap::Args;
use hollowcast::internal::loader::VersionName;
use hollowcast::internal::mirror::MirrorStatus;
use hollowcast::internal::retention::StoredPolicy;
use hollowcast::signing::Signed;
use hollowcast::tools::VerifyOptions;
use hollowcast::{Dataset, Version};
use hollowcast_runtime::status::age_text;
use serde_json::{Value, json};

use crate::arguments::{Common, DatasetUrl};
use crate::describe::mirrors::{TRIAL_BYTES, judge_mirror, mirror_json, mirror_text};
use crate::describe::signatures::{key_json, key_text};
use crate::exit;
use crate::output::{bytes, counted, message, print, print_json, time};
use crate::progress::bars;
use crate::session::optional_version_of;

/// Check the integrity of all objects of a dataset
///
/// Checks checksums and structure, the stored rules, the remembered retention, and the fingerprint of each version along the deltas and reverse deltas. Names each object that is damaged or
/// missing. With a trust file, it also checks signatures and digests, tells how old the newest signature is, and notes if a key
/// that the file does not list published a current version.
///
/// For a mirror, it also reports the mirror's age, and whether a new host could start from it.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast verify ./data/airports
  hollowcast verify ./data/airports --version 6")]
pub(crate) struct Verify {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Check only this version and the versions that it is built on; VERSION is a number, `latest`, `previous` or a time
    #[arg(long)]
    version: Option<VersionName>,
}

impl Verify {
    /// Verifies the dataset and prints a summary.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let version = optional_version_of(&dataset, self.version).await?;
        let options = VerifyOptions { version, progress: bars() };
        let checked = match hollowcast::tools::verify(&dataset, options).await {
            Err(error) if error.is_loss() => {
                if let Ok(Some(mirror)) = MirrorStatus::read(&dataset, u64::MAX).await {
                    message(mirror_text(&mirror).trim_end());
                }
                return Err(error.into());
            }
            checked => checked?,
        };
        let mirror = match self.mirror(&dataset).await? {
            Some(mirror) if mirror.obstacle.is_some() => {
                message(mirror_text(&mirror).trim_end());
                return judge_mirror(mirror).map(|()| exit::CORRUPT);
            }
            mirror => mirror,
        };
        hollowcast::internal::rules::read(&dataset).await?;
        StoredPolicy::check(&dataset).await?;
        let signed = hollowcast::signing::newest(&dataset).await?;
        let unlisted = hollowcast::internal::signing::unlisted_publishers(&dataset).await?;
        if common.json {
            print_json(&json!({
                "clean": true,
                "log_entries": checked.entries,
                "versions": checked.versions,
                "deltas": checked.deltas,
                "snapshots": checked.snapshots,
                "bytes": checked.bytes,
                "mirror": mirror.as_ref().map(mirror_json),
                "signatures_checked": signed.is_some(),
                "signature": signed.as_ref().map(signature_json),
                "unlisted_publishers": unlisted.iter().map(publisher_json).collect::<Vec<_>>(),
            }))?;
        } else {
            let line = format!(
                "clean: {}, {}, {} and reverse deltas, {}, {}\n{}\n",
                counted(checked.entries, "log entry", "log entries"),
                counted(checked.versions, "version", "versions"),
                counted(checked.deltas, "delta", "deltas"),
                counted(checked.snapshots, "snapshot", "snapshots"),
                bytes(checked.bytes),
                signed.as_ref().map_or_else(|| "signatures not checked".to_owned(), signature_text),
            );
            let line = line + &mirror.as_ref().map_or_default(mirror_text);
            print((line + &unlisted.iter().map(publisher_text).collect::<Vec<_>>().concat()).as_bytes())?;
        }
        mirror.map_or(Ok(()), judge_mirror)?;
        Ok(exit::DONE)
    }

    /// Reads the status of a mirror whose verification has succeeded.
    async fn mirror(&self, dataset: &Dataset) -> Result<Option<MirrorStatus>> {
        let has_read_all = self.version.is_none();
        let mut status = MirrorStatus::read(dataset, if has_read_all { 0 } else { TRIAL_BYTES }).await?;
        if let Some(status) = &mut status {
            status.is_sampled &= !has_read_all;
        }
        Ok(status)
    }
}

fn signature_text(signed: &Signed) -> String {
    let age = age_text(signed.at);
    let key = key_text(signed);
    format!("signatures checked: {key} signed entry {} at {}, {age} ago", signed.entry, time(signed.at))
}

fn publisher_text((version, signed): &(Version, Signed)) -> String {
    format!(
        "note: version {version} was published with the key {}, which the trust file does not list (entry {}). That is normal after a rotation; \
         if the key was stolen, repair the log with `hollowcast sign URL --from ENTRY`, from an entry before the theft\n",
        signed.key, signed.entry
    )
}

fn publisher_json((version, signed): &(Version, Signed)) -> Value {
    let mut json = signature_json(signed);
    json["version"] = version.0.into();
    json
}

fn signature_json(signed: &Signed) -> Value {
    let mut json = key_json(signed);
    json["entry"] = signed.entry.0.into();
    json["time"] = time(signed.at).into();
    json
}
