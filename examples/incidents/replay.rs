//! Publishes the bad data of an incident to a fleet, and counts the harm.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};
use hollowcast::producer::{CycleOptions, Memory, ProducerBuilder};
use hollowcast::rollout::{Controller, Decision, Staging};
use hollowcast::{Dataset, ErrorKind, Producer, Schema};
use serde_json::Value;
use tempfile::TempDir;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::timeout;

use crate::Incident;
use crate::service::{Health, PAUSE, supervise};

const PLAN: &str = "canary:1m,100%";
const SERVICES: usize = 5;
const PATIENCE: Duration = Duration::from_secs(180);

pub(crate) async fn replay(incident: &Incident) -> Result<()> {
    println!("{}", incident.name);
    timeout(PATIENCE, at_once(incident)).await.context("the bad data did not hit all services")??;
    timeout(PATIENCE, with_plan(incident)).await.context("the fleet did not recover")?
}

async fn at_once(incident: &Incident) -> Result<()> {
    let mut site = Site::start(incident, ProducerBuilder::allow_shrink).await?;
    site.publish(incident, &(incident.bad)(), Staging::Now).await?;
    let fleet = site.wait_for_all(Health::was_hit).await?;
    site.supervisors.shutdown().await;
    println!("  unchecked, to all at once: {}", harm(&fleet));
    Ok(())
}

async fn with_plan(incident: &Incident) -> Result<()> {
    // The producer has only the default checks, like `hollowcast publish`.
    let mut site = Site::start(incident, |producer| producer).await?;
    let begun = Instant::now();
    let (outcome, reason) =
        match site.publish(incident, &(incident.bad)(), Staging::Plan(PLAN.parse()?)).await {
            Ok(()) => ("taken back", site.control().await?),
            Err(error) if error.kind() == ErrorKind::Invalid => ("not published", error.to_string()),
            Err(error) => return Err(error.into()),
        };
    let fleet = site.wait_for_all(|health| health.works).await?;
    site.supervisors.shutdown().await;
    println!("  with {PLAN}:       {}; all work after {:.1?}", harm(&fleet), begun.elapsed());
    println!("  {outcome}: {reason}");
    Ok(())
}

fn harm(fleet: &[Health]) -> String {
    let verb = if fleet.iter().any(|health| health.crashes > 0) { "crashed" } else { "failed requests" };
    let canary = if fleet[0].was_hit() { "the canary" } else { "no canary" };
    let others = fleet[1..].iter().filter(|health| health.was_hit()).count();
    format!("{canary} and {others} of {} other processes {verb}", SERVICES - 1)
}

/// A dataset in a folder, with its producer and its services.
struct Site {
    dataset: Dataset,
    producer: Producer,
    fleet: watch::Receiver<Vec<Health>>,
    supervisors: JoinSet<Result<()>>,
    folder: TempDir,
}

impl Site {
    /// Publishes the good data, and waits until all services work.
    async fn start(incident: &Incident, settings: fn(ProducerBuilder) -> ProducerBuilder) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let dataset = Dataset::open(folder.path().join(incident.name))?;
        let producer =
            settings(Producer::builder(&dataset, Schema::default())).memory(Memory::Heap).start().await?;
        let (health, fleet) = watch::channel(vec![Health::default(); SERVICES]);
        let mut site = Self { dataset, producer, fleet, supervisors: JoinSet::new(), folder };
        site.publish(incident, &(incident.good)(), Staging::Now).await?;
        for number in 0..SERVICES {
            let folder = site.folder.path().join(number.to_string());
            site.supervisors.spawn(supervise(
                incident.name,
                site.dataset.url(),
                folder,
                number,
                health.clone(),
            ));
        }
        site.wait_for_all(|health| health.works).await?;
        Ok(site)
    }

    async fn publish(
        &mut self,
        incident: &Incident,
        records: &[Value],
        staging: Staging,
    ) -> hollowcast::Result<()> {
        self.producer.infer_type(incident.type_name, &["id"], records)?;
        let cycle = self.producer.cycle_with(CycleOptions { staging, ..CycleOptions::default() }, |writer| {
            records.iter().try_for_each(|record| writer.add_serialized(incident.type_name, record))
        });
        cycle.await.map(drop)
    }

    /// Runs a controller until it takes the version back. Returns its reason.
    async fn control(&self) -> Result<String> {
        let mut controller = Controller::new(&self.dataset, "controller").interval(PAUSE);
        loop {
            let step = controller.step().await?;
            match step.decision {
                None => controller.pause().await,
                Some(Decision::Back) => return Ok(step.entry.rollout.context("there is no rollout")?.why),
                Some(decision) => bail!("the bad data was not taken back: {decision:?}"),
            }
        }
    }

    async fn wait_for_all(&mut self, condition: fn(&Health) -> bool) -> Result<Vec<Health>> {
        tokio::select! {
            fleet = self.fleet.wait_for(|fleet| fleet.iter().all(condition)) => Ok(fleet?.clone()),
            Some(Ok(Err(error))) = self.supervisors.join_next() => Err(error),
        }
    }
}
