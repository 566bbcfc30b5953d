//! `sign` turns signing on and off, renews the signature, and repairs a log.

use std::io::{self, IsTerminal};

use anyhow::{Context, Result, bail};
use clap::{ArgGroup, Args};
use hollowcast::Dataset;
use hollowcast::identifiers::Sequence;
use hollowcast::identity::user_and_host;
use hollowcast::internal::log::{LogEntry, Target};
use hollowcast::signing::{RepairPlan, Signer, signer_of};
use serde_json::{Value, json};

use crate::arguments::{Common, DatasetUrl};
use crate::bus;
use crate::describe::holds::DEFAULT_RING;
use crate::describe::notes;
use crate::describe::signatures::{key_json, key_text};
use crate::exit::{self, Usage};
use crate::output::{message, print, print_json, time};
use crate::progress::bars;

/// Sign a dataset, so that consumers serve only what its owner has published
///
/// Writers have a private key (--signing-key). Everybody has a trust file (--trust), which lists the public keys of each dataset. Without an option,
/// this command signs the current state again: that completes a key rotation, and shows consumers that nothing is withheld from them.
///
/// The page docs/security.md in the repository has the steps.
#[derive(Args, Debug)]
#[command(group = ArgGroup::new("action").args(["adopt", "from", "off"]))]
#[command(after_help = "Examples:
  openssl genpkey -algorithm ed25519 -out importer-1.pem
  hollowcast sign ./data/prices --adopt --signing-key importer-1.pem >> trust.toml
  export HOLLOWCAST_TRUST=trust.toml HOLLOWCAST_SIGNING_KEY=importer-1.pem
  hollowcast sign ./data/prices
  hollowcast sign ./data/prices --from 41 --above 45
  hollowcast sign ./data/prices --off")]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct Sign {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Turn signing on, and print the table for the trust file. Creates the dataset, or signs its newest version as the store has it
    #[arg(long)]
    adopt: bool,
    /// Repair the log from this trusted entry: show it, ask, and return the dataset to its state
    #[arg(long, value_name = "ENTRY")]
    from: Option<u64>,
    /// The highest entry that consumers have seen, if the log has lost it; see the metric `hollowcast_trust_entry`
    #[arg(long, requires = "from", conflicts_with_all = ["adopt", "off"], value_name = "ENTRY")]
    above: Option<u64>,
    /// Repair although versions of the entry are gone; new hosts then cannot start until you publish all records
    #[arg(long, requires = "from", conflicts_with_all = ["adopt", "off"])]
    accept_loss: bool,
    /// Repair without asking
    #[arg(long, requires = "from", conflicts_with_all = ["adopt", "off"])]
    yes: bool,
    /// Turn signing off. Consumers whose trust file has keys for the dataset stop following it
    #[arg(long)]
    off: bool,
    /// Why this is done; `log` shows it
    #[arg(long, value_name = "WHY")]
    message: Option<String>,
}

impl Sign {
    /// Appends the entry that the options ask for.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let mut signer = Signer::new(&dataset, user_and_host()).bus(&bus::open(common)?).progress(bars());
        signer = signer.accept_loss(self.accept_loss);
        if let Some(why) = &self.message {
            signer = signer.message(why)?;
        }
        let Report { text, json } = match self.from {
            Some(from) => {
                let report = self.repair(&mut signer, &dataset, Sequence(from)).await?;
                bus::warn_if_missing(common, &dataset);
                report
            }
            None if self.adopt => adopt(&mut signer, &dataset).await?,
            None if self.off => turn_off(&mut signer, &dataset).await?,
            None => renew(&mut signer, &dataset).await?,
        };
        if common.json { print_json(&json) } else { print(text.as_bytes()) }?;
        Ok(exit::DONE)
    }

    async fn repair(&self, signer: &mut Signer, dataset: &Dataset, from: Sequence) -> Result<Report> {
        // Nobody should confirm what then fails for lack of a key.
        dataset.signs()?;
        let above = self.above.map(Sequence);
        let RepairPlan { state: valid, lost, .. } = signer.plan_repair(from, above).await?;
        message(format_args!(
            "entry {from} of {}, written by {}, signed by {}: consumers get version {}",
            time(valid.at),
            valid.writer,
            key_of(dataset, &valid),
            valid.target(DEFAULT_RING).version(),
        ));
        notes::of_holds(&valid).into_iter().for_each(message);
        message(
            "a repair undoes all that followed: versions, pins, steps of rollouts, and rules that another key has stored",
        );
        if let Some(version) = lost {
            message(format_args!(
                "version {version} is gone; after the repair, run {}",
                steps_after_loss(&valid)
            ));
        }
        if !self.yes {
            confirm(from).await?;
        }
        let entry = signer.repair(from, above).await?;
        let number = entry.sequence;
        let text = format!(
            "repaired: entry {number} has the state of entry {from}; set `min_entry = {number}` in the trust file\n"
        );
        Ok(Report::new(text, dataset, &entry))
    }
}

/// The commands that replace the versions of `entry`, and remove them from the log.
fn steps_after_loss(entry: &LogEntry) -> String {
    // `publish --now` ends a rollout, but no other hold.
    let is_held = |target: &&Target| match target.ring.as_str() {
        "" => target.hold.is_some() && entry.active_rollout().is_none_or(|rollout| rollout.holds_back),
        _ => target.is_pinned(),
    };
    let unpins = entry.targets.iter().filter(is_held).map(|target| match &*target.ring {
        "" => "`hollowcast unpin URL latest --now`, ".to_owned(),
        ring => format!("`hollowcast unpin URL --ring {ring}`, "),
    });
    format!(
        "`hollowcast publish URL FILE --accept-break --now` with all records (and with --type and --key if no version \
         is readable), {}and `hollowcast retain URL --keep 1 --max-age 0s`",
        unpins.collect::<String>()
    )
}

/// The result, in both forms.
struct Report {
    text: String,
    json: Value,
}

impl Report {
    fn new(text: String, dataset: &Dataset, entry: &LogEntry) -> Self {
        let json = json!({
            "changed": true,
            "entry": entry.sequence.0,
            "newest": entry.latest_version().0,
            "target": entry.target(DEFAULT_RING).version().0,
            "signature": signer_of(dataset, entry).as_ref().map(key_json),
        });
        Self { text, json }
    }
}

async fn adopt(signer: &mut Signer, dataset: &Dataset) -> Result<Report> {
    let adoption = Box::pin(signer.adopt()).await?;
    let version = adoption.entry.latest_version();
    message(match adoption.is_new {
        false => format!("{dataset} is signed already"),
        true if version.is_none() => format!("{dataset} is signed, and has no version yet"),
        true => format!("signed version {version} as the store had it: compare it with your source"),
    });
    let mut report = Report::new(adoption.table.clone(), dataset, &adoption.entry);
    report.json["changed"] = adoption.is_new.into();
    report.json["table"] = adoption.table.into();
    Ok(report)
}

async fn renew(signer: &mut Signer, dataset: &Dataset) -> Result<Report> {
    let entry = signer.renew().await?;
    let text = format!("renewed: entry {} is signed by {}\n", entry.sequence, key_of(dataset, &entry));
    Ok(Report::new(text, dataset, &entry))
}

async fn turn_off(signer: &mut Signer, dataset: &Dataset) -> Result<Report> {
    let entry = signer.turn_off().await?;
    let text = format!(
        "signing is off from entry {}; replace the table of {} in the trust file by one with `unsigned = true`, and restart its users\n",
        entry.sequence,
        dataset.name()
    );
    Ok(Report::new(text, dataset, &entry))
}

fn key_of(dataset: &Dataset, entry: &LogEntry) -> String {
    signer_of(dataset, entry).as_ref().map_or_else(|| "nobody".to_owned(), key_text)
}

/// Asks on standard error, and fails unless the answer is yes.
async fn confirm(from: Sequence) -> Result<()> {
    message(format_args!("return to entry {from}? [y/N]"));
    let answer = tokio::task::spawn_blocking(|| io::stdin().lines().next().transpose()).await?;
    match answer.context("cannot read the answer")?.map(|line| line.trim().to_lowercase()).as_deref() {
        Some("y" | "yes") => Ok(()),
        None if !io::stdin().is_terminal() => {
            Err(Usage("nothing was changed, because nobody answered: pass --yes".to_owned()).into())
        }
        _ => bail!("nothing was changed"),
    }
}
