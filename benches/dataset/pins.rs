//! Measures how fast a consumer switches between two kept states, by an operator's pin and by its own pin.

use std::path::Path;
use std::time::{Duration, Instant};

use hdrhistogram::Histogram;
use hollowcast::consumer::{Refresh, RefreshRoute};
use hollowcast::rollout::Staging;
use hollowcast::{Operator, Version};
use hollowcast_measure::dataset::{CHANGED, Setup, consumer};
use hollowcast_measure::generator::Movie;
use hollowcast_measure::report::{Report, Samples};

use super::Options;

/// Number of pins and releases.
const TURNS: usize = 200;

/// Durations in microseconds.
struct Figures {
    /// From reading the log until readers see the state.
    visible: Histogram<u64>,
    /// Until the call returns, which includes writing a record to the state directory.
    returned: Histogram<u64>,
}

/// Pins and releases a consumer while no version is published.
pub async fn measure(options: &Options, folder: &Path, report: &mut Report) -> anyhow::Result<()> {
    Report::heading(&format!(
        "A consumer that is pinned to the previous version and released, {TURNS} times"
    ));
    let mut setup = Setup::<Movie>::new(options.records, folder, u64::MAX).await?;
    setup.full().await?;
    let consumer = consumer(&setup.dataset, &folder.join("consumer")).await?;
    let change = setup.live.change(CHANGED);
    setup.incremental(&change).await?;
    consumer.refresh().await?;
    let mut operator = Operator::new(&setup.dataset, "bench");
    let (mut by_operator, mut by_consumer) = (Figures::new(), Figures::new());
    for _ in 0..TURNS {
        let newest = operator.pin("", Version(1), "").await?.entry.latest_version();
        by_operator.add(consumer.refresh()).await?;
        operator.unpin_at("", newest, Staging::ByPolicy).await?;
        by_operator.add(consumer.refresh()).await?;
        by_consumer.add(consumer.pin(Version(1))).await?;
        by_consumer.add(consumer.unpin()).await?;
    }
    setup.producer.stop().await;
    by_operator.report("the operator's pin", report);
    by_consumer.report("the consumer's pin", report);
    Ok(())
}

impl Figures {
    fn new() -> Self {
        let histogram = || {
            Histogram::new_with_bounds(1, 60_000_000, 3).expect("a microsecond to a minute are valid bounds")
        };
        Self { visible: histogram(), returned: histogram() }
    }

    async fn add(
        &mut self,
        refresh: impl Future<Output = hollowcast::Result<Refresh>>,
    ) -> anyhow::Result<()> {
        let started = Instant::now();
        let refresh = refresh.await?;
        self.returned.saturating_record(microseconds(started.elapsed()));
        self.visible.saturating_record(microseconds(refresh.elapsed));
        let is_swap = refresh.route == Some(RefreshRoute::Kept) && refresh.fetched_bytes == 0;
        anyhow::ensure!(is_swap, "expected a kept state without a fetch, found {refresh:?}");
        Ok(())
    }

    fn report(&self, by: &str, report: &mut Report) {
        for (event, histogram) in [("visible", &self.visible), ("returned", &self.returned)] {
            for (figure, quantile) in [("p50", 0.5), ("p99", 0.99)] {
                let mut samples = Samples::default();
                samples.push(histogram.value_at_quantile(quantile) as f64 / 1e3);
                report.add(&format!("{by} until {event}, {figure}"), "ms", &samples, None);
            }
        }
    }
}

fn microseconds(duration: Duration) -> u64 {
    duration.as_micros() as u64
}
