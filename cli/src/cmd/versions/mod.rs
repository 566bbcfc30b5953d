//! `versions` lists the versions of a dataset.

mod commits;
mod row;

use std::collections::BTreeSet;

use anyhow::Result;
use clap::Args;
use clap::builder::RangedU64ValueParser;
use hollowcast::Version;
use hollowcast::internal::loader::{Chain, ListedVersion, VersionPages};
use hollowcast::internal::prelude::*;
use hollowcast::internal::rules;

use crate::arguments::{Common, DatasetUrl};
use crate::describe::listing::Listing;
use crate::describe::mirrors::warn_if_stopped;
use crate::describe::refusals::{refusal_text, refusals_of, refused_after};
use crate::describe::signatures::Signature;
use crate::exit;
use crate::output::print;
use commits::Commits;
use row::{COLUMNS, Marks, OPTIONAL, Row};

/// List the versions, newest first
///
/// CHANGES counts the records that were added (+), removed (-) and changed (~). The target is the version that
/// consumers move to. A breaking change is a version without a delta, and a late snapshot is a snapshot that was added
/// after its version was published. Below the list are the attempts to publish the next version that failed validation.
///
/// With --json, a version also has its parent, its epoch, its fingerprint, and the rings whose target it is; ring "" is
/// the default ring. Its `refusals` are the refused attempts to publish the version after it. It is `unchecked` if the
/// dataset had rules, and its writer did not run them. It is `taken_back` if its rollout was aborted, and no later
/// rollout of it has finished.
///
/// A terminal shows the newest 30 versions in 100 columns. A pipe, a file and --json get all of them in full, which costs a request for each.
#[derive(Args, Debug)]
#[command(after_help = "Examples:
  hollowcast versions ./data/airports
  hollowcast versions ./data/airports --limit 1 --json")]
pub(crate) struct Versions {
    /// The dataset
    #[arg(value_name = "URL")]
    dataset: DatasetUrl,
    /// Print only the newest VERSIONS versions
    #[arg(long, value_name = "VERSIONS", value_parser = RangedU64ValueParser::<usize>::new().range(1..))]
    limit: Option<usize>,
}

impl Versions {
    /// Prints the list.
    pub(crate) async fn run(&self, common: &Common) -> Result<u8> {
        let dataset = self.dataset.open(common)?;
        let length = Listing::length(self.limit, common.json);
        let begun = Chain::despite_retention(&dataset, |chain| begin(chain, length));
        let (chain, mut pages, mut page) = Box::pin(begun).await?;
        let entry = chain.entry();
        warn_if_stopped(&dataset).await;
        // Refusals, rules and the entries with signatures are found by a LIST.
        let (refusals, revisions) = match dataset.is_web() {
            true => Default::default(),
            false => (refusals_of(&dataset).await, rules::history(&dataset).await?),
        };
        let newest = entry.latest_version();
        let oldest = Version(newest.next().0.saturating_sub(length as u64)).max(entry.oldest_version());
        let mut commits = Commits::new(&dataset, entry, (newest.next().0 - oldest.0) as usize).await?;
        commits.read(&dataset, &page).await?;
        let is_checked = dataset.checks_signatures()?;
        let is_signed = page
            .iter()
            .filter_map(|version| commits.of(version))
            .any(|commit| Signature::of(commit, is_checked).is_some());
        let mut listing = match common.json {
            true => Listing::json(self.limit),
            false => Listing::table(&COLUMNS, &OPTIONAL, is_signed, self.limit),
        };
        // The first page does not wait for the rollouts of all others.
        let mut searched = page.last().map_or(newest, |version| version.reference.version);
        let mut taken_back: BTreeSet<Version> = chain.taken_back_among(searched..=newest).await?;
        loop {
            let rows = page.iter().map(|version| {
                let manifest = &version.manifest;
                let marks = Marks {
                    evades_rules: rules::is_unchecked(&revisions, manifest.version, &manifest.tags),
                    is_taken_back: taken_back.contains(&manifest.version),
                    signature: commits.of(version).and_then(|commit| Signature::of(commit, is_checked)),
                };
                Row::new(manifest, entry, &refusals, marks)
            });
            if !listing.print(&rows.collect::<Vec<_>>())? {
                break;
            }
            let Some(next) = pages.next_page().await? else { break };
            page = next;
            commits.read(&dataset, &page).await?;
            if oldest < searched {
                taken_back = chain.taken_back_among(oldest..=Version(searched.0 - 1)).await?;
                searched = oldest;
            }
        }
        if !common.json {
            print(refused_after(&refusals, newest).map(refusal_text).collect::<String>().as_bytes())?;
        }
        listing.finish(oldest > entry.oldest_version())?;
        Box::pin(pages.finish()).await?;
        Ok(exit::DONE)
    }
}

/// Reads the first page. Fails if not even the newest version can be read.
async fn begin(chain: Chain, length: usize) -> hollowcast::Result<(Chain, VersionPages, Vec<ListedVersion>)> {
    let mut pages = VersionPages::new(chain.clone(), length);
    let page = pages.first_page().await?;
    Ok((chain, pages, page))
}
