//! The last step of the tour: a release passes all checks of `publish`, harms the canary, and is taken back.

use std::fs;
use std::path::Path;
use std::time::Instant;

use anyhow::Result;

use super::consumer::CANARY;
use super::folder::Tour;
use super::story::{ConsumerProcess, dataset_of, publish, run, run_to_status, say};
use crate::exit;

const RELEASE: &str = "swapped.csv";

/// Rolls out a bad successor of version `good`, which `consumer` must keep.
pub(super) async fn roll_out(folder: &Path, consumer: &mut ConsumerProcess, good: u64) -> Result<()> {
    let tour = Tour::of(folder);
    let mut canary = ConsumerProcess::start(CANARY, folder)?;
    canary.reaches(good).await?;
    swap_columns(&tour).await?;
    publish(&tour, RELEASE, &["--plan", "canary:10m,100%"]).await?;
    let published = Instant::now();
    canary.reaches(good + 1).await?;
    let reached = published.elapsed().as_millis();
    canary.draw_map().await?;
    let complained = published.elapsed().as_millis();
    let controller = ["rollout", "run", &dataset_of(&tour), "--until-done", "--poll", "100ms"];
    run_to_status(&tour, &controller, exit::TAKEN_BACK).await?;
    let taken_back = published.elapsed().as_millis();
    canary.reaches(good).await?;
    let returned = published.elapsed().as_millis();
    say(&format!(
        "  After `publish`: at the canary in {reached} ms, complaint at {complained} ms, aborted at {taken_back} ms, canary recovered at {returned} ms."
    ))?;
    say("  The other consumer never had the release:")?;
    consumer.draw_map().await?;
    canary.0.stop().await
}

async fn swap_columns(tour: &Tour) -> Result<()> {
    let file = tour.releases.join(RELEASE);
    run(tour, &["export", &dataset_of(tour), "--out", &file.display().to_string()]).await?;
    fs::write(&file, fs::read_to_string(&file)?.replacen("lat,lon", "lon,lat", 1))?;
    say("  (latitude and longitude are swapped in this file)")
}
