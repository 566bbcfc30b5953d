//! The tasks for signals, PostgreSQL and Kafka recover from a panic.

use std::net::TcpListener;
use std::path::Path;
use std::process::Command;

use anyhow::{Result, ensure};
use hollowcast_kafka_trials::{Service, Topic, start_broker};
use hollowcast_postgres_trials::Site;
use hollowcast_processes::{Polling, Process, Ready, Signal, free_address, output_of, with_servers};
use serde_json::json;

const PROGRAM: &str = env!("CARGO_BIN_EXE_panicking-hollowcast");

/// Starts `command` with panics in `tasks`, in a folder with the dataset `shop`.
fn start(mut command: Command, tasks: &str) -> Result<Process> {
    let folder = tempfile::tempdir()?;
    std::fs::write(folder.path().join("items.csv"), "id\n1\n")?;
    let mut publish = program("publish shop items.csv --type Item --key id");
    for command in [&mut publish, &mut command] {
        command.current_dir(&folder).env("HOLLOWCAST_STATE_DIR", folder.path().join("state"));
    }
    output_of(&mut publish, b"")?;
    let (address, log) = (free_address(), folder.path().join("log"));
    command.env("PANIC_IN", tasks).env("HOLLOWCAST_HTTP_LISTEN", address.to_string());
    let mut process = Process::new("hollowcast", folder, command, Ready::Listens(address), log)?;
    process.spawn()?;
    Ok(process)
}

fn program(arguments: &str) -> Command {
    let mut command = Command::new(PROGRAM);
    command.args(arguments.split(' '));
    command
}

async fn restarted(process: &Process, tasks: &str) -> Result<()> {
    let has_restarted = async || {
        let log = process.log()?;
        ensure!(tasks.split(',').all(|task| log.contains(&format!("restarted {task}\n"))), "{tasks}: {log}");
        Ok(())
    };
    Polling::every_ms(20).until(has_restarted).await
}

#[test]
fn signals_end_services_and_commands_despite_panics() {
    with_servers(async {
        for arguments in ["serve shop", "watch shop"] {
            let mut process = start(program(arguments), "signals,shutdown")?;
            restarted(&process, "signals").await?;
            process.signal(Signal::TERM)?;
            assert_eq!(process.ended().await?.code(), Some(0));
            assert_eq!(process.log()?.matches("planted").count(), 2);
        }
        Ok(())
    });
}

#[test]
fn a_child_agent_waits_for_signals_again() {
    with_servers(async { restarted(&start(program("agent --stdio"), "signals")?, "signals").await });
}

#[test]
fn changes_arrive_from_postgres_after_a_panic_of_each_task() {
    with_servers(async {
        let site = Site::new("CREATE TABLE items (id int PRIMARY KEY); INSERT INTO items VALUES (1)").await?;
        let (mut produce, tasks) = (program("produce"), "postgres,postgres stream,postgres pings,slot guard");
        produce.envs(site.produce(&[])?.get_envs().filter_map(|(name, value)| Some((name, value?))));
        let producer = start(produce, tasks)?;
        restarted(&producer, tasks).await?;
        site.sql("INSERT INTO items VALUES (2)")?;
        site.agrees("Items", "items").await
    });
}

#[test]
fn the_thread_that_renews_oauth_tokens_is_restarted() {
    with_servers(async {
        let silent_broker = TcpListener::bind("127.0.0.1:0")?;
        let properties = tempfile::NamedTempFile::new()?;
        std::fs::write(
            &properties,
            "security.protocol=SASL_PLAINTEXT\nsasl.oauthbearer.token.command=echo token\n",
        )?;
        let bus = format!(
            "kafka://{}/announced?properties={}",
            silent_broker.local_addr()?,
            properties.path().display()
        );
        let mut watch = program("watch shop --bus");
        watch.arg(bus);
        restarted(&start(watch, "kafka-tokens")?, "kafka-tokens").await
    });
}

#[test]
fn messages_arrive_from_kafka_after_a_panic_of_the_reader() -> Result<()> {
    let broker = start_broker()?;
    let items = Topic::create(broker.address(), "items", 1, &[])?;
    items.put("1", r#"{"id":1}"#)?;
    let mut service = Service::new(Path::new(PROGRAM), &[("Item", &items)])?;
    service.set_variable("PANIC_IN", "kafka-reads".to_owned());
    service.start("[source]\nkey = ['id']")?;
    service.reaches("Item", json!([{"id": 1}]))?;
    service.answers("/metrics", "hollowcast_task_panics_total 1\n")
}
