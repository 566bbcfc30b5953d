//! Kafka Connect with the connector of the documentation.

use std::net::SocketAddr;
use std::process::Command;
use std::time::Instant;

use anyhow::{Context, Result};
use hollowcast_processes::{LONGEST_RUN, Process, Ready, folder_of, free_address};

const PAGE: &str = include_str!("../../../../../docs/kafka-source.md");
pub(crate) const PASSWORD: &str = "only for this trial";

const LOGGING: &str = "status=error
appender.console.type=Console
appender.console.name=console
rootLogger.level=warn
rootLogger.appenderRef.console.ref=console
logger.stream.name=io.debezium.pipeline.ChangeEventSourceCoordinator
logger.stream.level=info
";

/// Returns the configuration on the page.
pub(crate) fn connector() -> Result<&'static str> {
    let block = PAGE.split_once("```properties\n").and_then(|(_, rest)| rest.split_once("```"));
    Ok(block.context("the page has no configuration")?.0)
}

/// Starts a worker, and waits until it has taken the snapshot. Only the address of the database differs from the page.
pub(crate) async fn start(broker: SocketAddr, database_port: u16) -> Result<Process> {
    let folder = tempfile::tempdir()?;
    let worker = format!(
        "bootstrap.servers={broker}
listeners=http://{}
key.converter=org.apache.kafka.connect.converters.ByteArrayConverter
value.converter=org.apache.kafka.connect.converters.ByteArrayConverter
offset.storage.file.filename=offsets
offset.flush.interval.ms=1000
plugin.discovery=service_load
config.providers=env
config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
producer.metadata.max.age.ms=2000
",
        free_address()
    );
    let connector = format!("{}database.hostname=127.0.0.1\ndatabase.port={database_port}\n", connector()?);
    for (name, text) in [("worker", worker.as_str()), ("connector", &connector), ("log4j2", LOGGING)] {
        std::fs::write(folder.path().join(name).with_extension("properties"), text)?;
    }
    let mut java = Command::new("java");
    java.args(["-Xms48m", "-Xmx300m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"]);
    java.arg("-Dlog4j2.configurationFile=log4j2.properties").arg("-cp").arg(folder_of("debezium")?.join("*"));
    java.args([
        "org.apache.kafka.connect.cli.ConnectStandalone",
        "worker.properties",
        "connector.properties",
    ]);
    java.env("DATABASE_PASSWORD", PASSWORD);
    let log = folder.path().join("log");
    let mut worker = Process::new("Kafka Connect", folder, java, Ready::Prints("Starting streaming"), log)?;
    worker.spawn()?;
    // On a busy machine, it takes much longer than other servers.
    let begun = Instant::now();
    while let Err(error) = worker.ready().await {
        if worker.id().is_none() || begun.elapsed() > LONGEST_RUN {
            return Err(error);
        }
    }
    Ok(worker)
}
