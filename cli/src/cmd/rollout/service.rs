//! `rollout run` with a configuration and with metrics.

use std::ffi::OsString;
use std::net::SocketAddr;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::Result;
use clap::Args;
use futures::future::OptionFuture;
use hollowcast::rollout::Controller;
use hollowcast_runtime::bus_metric;
use hollowcast_service::configuration::{Configuration, ConfigurationError};
use hollowcast_service::http::monitor;
use hollowcast_service::metrics::Metrics;
use hollowcast_service::rollout::{ControllerConfiguration, RolloutMetrics};

use super::run::Run;
use crate::arguments::Common;
use crate::bus;
use crate::exit::{self, Usage};
use crate::output::print;
use crate::session::operator;

#[derive(Args, Debug)]
pub(super) struct ServiceArgs {
    /// The configuration file, with Prometheus and webhook gates; service/rollout.toml in the repository explains all
    /// keys
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// Answer /metrics, /healthz and /readyz at this address, such as 0.0.0.0:9090
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<SocketAddr>,
    /// Only validate the configuration and print a summary
    #[arg(long)]
    check: bool,
}

impl ServiceArgs {
    pub(super) async fn run(&self, run: &Run, common: &Common) -> Result<u8> {
        let usage = |error: ConfigurationError| Usage(error.to_string());
        let configuration = ControllerConfiguration::load(self.config.as_deref()).map_err(usage)?;
        let common = &with_configuration(common, &configuration);
        let ControllerConfiguration { dataset, rollout, http, .. } = configuration;
        let dataset = run.open((!dataset.is_empty()).then(|| OsString::from(dataset).into()), common)?;
        let bus = bus::open(common)?;
        let controller = rollout.add_to(run.controller(&dataset).bus(&bus)).map_err(usage)?;
        if self.check {
            print(format!("controls the rollouts of {dataset}\n{}", rollout.summary()).as_bytes())?;
            return Ok(exit::DONE);
        }

        let all_metrics = Metrics::new();
        let metrics = RolloutMetrics::new(&all_metrics, &dataset);
        let _bus = bus_metric::watch(&all_metrics, &dataset, common.bus.is_some().then_some(&bus));
        let readiness = Arc::clone(&metrics);
        let server = self
            .listen
            .or(http.listen)
            .map(|address| monitor(address, &all_metrics, move || readiness.obstacles()));
        let _server = OptionFuture::from(server).await.transpose().map_err(usage)?;

        let mut has_set_policy = false;
        let mut step = async |controller: &mut Controller| {
            if !has_set_policy {
                rollout.set_policy(operator(&dataset).bus(&bus)).await?;
                has_set_policy = true;
            }
            controller.step().await
        };
        let measured = async |controller: &mut Controller| {
            let result = step(controller).await;
            metrics.stepped(&result);
            result
        };
        run.control(&dataset, controller, common, measured).await
    }
}

/// Adds the bus and the options of the store from a configuration, over which the command line prevails.
fn with_configuration(common: &Common, configuration: &ControllerConfiguration) -> Common {
    let mut store = configuration.store.clone();
    store.extend(common.store_options.iter().cloned());
    let bus = common.bus.clone().or_else(|| configuration.bus.clone());
    Common { bus, store_options: store.into_iter().collect(), ..common.clone() }
}
