//! Replays four outages that a change of data caused: `cargo run --example incidents --features serde`.
//!
//! Each one runs twice on a fleet of processes: released to all at once, and with a plan. `README.md` tells the stories.

mod cloudflare;
mod crowdstrike;
mod google_cloud;
mod netflix;
mod replay;
mod service;

use anyhow::Result;
use clap::Parser;
use hollowcast::State;
use serde_json::Value;

const INCIDENTS: [Incident; 5] =
    [crowdstrike::INCIDENT, google_cloud::INCIDENT, cloudflare::INCIDENT, netflix::MOST, netflix::FEW];

/// A program with a fault, and the data that triggers it.
struct Incident {
    name: &'static str,
    /// The type of the records. Their key is `id`.
    type_name: &'static str,
    good: fn() -> Vec<Value>,
    bad: fn() -> Vec<Value>,
    /// Does a piece of the program's work.
    work: fn(&State) -> Result<()>,
}

/// Replays outages that a change of data caused, without and with a plan
#[derive(Parser)]
struct Options {
    /// The incident [default: all]
    #[arg(value_parser = INCIDENTS.map(|incident| incident.name))]
    incident: Option<String>,
    /// Run as one service of the fleet, on this dataset
    #[arg(long, hide = true)]
    serve: Option<String>,
}

#[tokio::main]
async fn main() -> Result<()> {
    let Options { incident: chosen, serve } = Options::parse();
    for incident in
        INCIDENTS.iter().filter(|incident| chosen.as_ref().is_none_or(|name| name == incident.name))
    {
        match &serve {
            Some(url) => service::serve(incident, url).await?,
            None => replay::replay(incident).await?,
        }
    }
    Ok(())
}
