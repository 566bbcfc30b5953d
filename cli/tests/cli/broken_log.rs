//! A log that is closed, full or not read stops neither the work nor SIGTERM.

use std::fs::File;
use std::io::{self, PipeReader, Write, pipe};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::os::fd::OwnedFd;
use std::process::Command;

use rustix::process::{Pid, Signal, kill_process};

use crate::support::Sandbox;
use crate::support::service::Service;
use crate::support::stopped::{full_pipe, wait_until_stopped};
use crate::support::waiting::{PATIENCE, Running, WithDeadline, until};

fn start(command: &mut Command, log: &OwnedFd) -> Running {
    command.stdout(log.try_clone().unwrap()).stderr(log.try_clone().unwrap()).start()
}

fn terminate(mut program: Running) -> Option<i32> {
    kill_process(Pid::from_child(&program), Signal::TERM).unwrap();
    program.status().code()
}

fn get(address: SocketAddr, path: &str) -> io::Result<String> {
    let mut connection = TcpStream::connect(address)?;
    connection.set_read_timeout(Some(PATIENCE))?;
    connection.write_all(format!("GET {path} HTTP/1.0\r\n\r\n").as_bytes())?;
    io::read_to_string(connection)
}

/// Finds a free port, and waits until its listener is gone. A process that another test is starting holds a
/// copy of the listener for a moment, which would keep `serve` from binding, or reset a connection.
fn free_address() -> SocketAddr {
    let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    until(|| TcpStream::connect(address).is_err().then_some(()).ok_or(format!("{address} is still open")));
    address
}

fn answers(address: SocketAddr, path: &str, holds: impl Fn(&str) -> bool) {
    until(|| {
        let answer = get(address, path).map_err(|error| error.to_string())?;
        holds(&answer).then_some(()).ok_or(answer)
    });
}

/// Sends versions through a producer, a mirror and a reader, which all write to `log`.
fn services_work_with(log: OwnedFd, unread: Option<PipeReader>) {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "icao,name\nEDDF,first\n", &["--type", "Airport", "--key", "icao"]).succeeds();
    sandbox.file(
        "produce.toml",
        "dataset = 'data/airports'\nsource.files = ['1.csv']\nhttp.listen = '127.0.0.1:0'",
    );
    let address = free_address();
    let programs = [
        "produce --config=produce.toml",
        "mirror data/airports copy/airports --follow",
        &format!("serve copy/airports --poll=1s --listen={address}"),
        "rollout run data/airports",
        "agent data/airports",
    ]
    .map(|line| {
        start(sandbox.program().current_dir(sandbox.folder()).args(line.split(' ')).arg("--log=debug"), &log)
    });
    for name in ["first", "second", "the third"] {
        sandbox.file("1.csv", format!("icao,name\nEDDF,{name}\n"));
        answers(address, "/api/airports/Airport/EDDF", |answer| answer.ends_with(&format!("\"{name}\"}}")));
    }
    answers(address, "/healthz", |answer| answer.ends_with("alive\n"));
    answers(address, "/metrics", |answer| answer.contains("hollowcast_task_panics_total 0\n"));
    answers(address, "/metrics", |answer| {
        answer.contains("hollowcast_log_dropped_total 0\n") == unread.is_some()
    });
    assert!(sandbox.program().args(["agent", "--check"]).run_to_end().status.success());
    assert_eq!(programs.map(terminate), [Some(0); 5]);
}

#[test]
fn serve_works_with_a_log_at_the_limit_for_the_size_of_files() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "icao\nEDDF\n", &["--type", "Airport", "--key", "icao"]).succeeds();
    let log = File::options().create(true).append(true).open(sandbox.folder().join("log")).unwrap();
    log.set_len(1 << 30).unwrap();
    let address = free_address();
    let (serve, mut shell) = (sandbox.command("serve"), Command::new("sh"));
    shell.args(["-c", r#"ulimit -f 100000; exec "$0" "$@""#]).arg(serve.get_program()).args(serve.get_args());
    shell.envs(serve.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let program = start(shell.arg(format!("--listen={address}")).arg("--log=info"), &log.into());
    answers(address, "/metrics", |answer| !answer.contains("hollowcast_log_dropped_total 0\n"));
    answers(address, "/api/airports/Airport/EDDF", |answer| answer.contains("200 OK"));
    assert_eq!(terminate(program), Some(0));
}

#[test]
fn a_log_filter_that_is_empty_or_for_another_program_hides_no_warnings() {
    let sandbox = Sandbox::new();
    for (filter, expected) in
        [("", "INFO listening on"), ("shop=debug", "WARN airports: the first refresh failed")]
    {
        let mut command = sandbox.command("serve");
        command.arg("--listen=127.0.0.1:0").env("RUST_LOG", filter);
        Service::spawn(&sandbox, "serve", &mut command).logs(expected);
    }
}

mod busy {
    use super::*;

    #[test]
    fn services_work_with_a_closed_log() {
        let (reader, writer) = pipe().unwrap();
        drop(reader);
        services_work_with(writer.into(), None);
    }

    #[test]
    fn services_work_with_a_log_on_a_full_disk() {
        services_work_with(File::options().write(true).open("/dev/full").unwrap().into(), None);
    }

    #[test]
    fn services_work_with_a_log_that_is_not_read() {
        let (reader, writer) = full_pipe();
        services_work_with(writer.into(), Some(reader));
    }

    #[test]
    fn sigterm_ends_commands_whose_output_is_not_read() {
        let sandbox = Sandbox::new();
        sandbox.publish("1.csv", "icao\nEDDF\n", &["--type", "Airport", "--key", "icao"]).succeeds();
        for (verb, status) in [("export", 143), ("watch", 0)] {
            let (_unread, full) = full_pipe();
            let mut program = start(&mut sandbox.command(verb), &full.into());
            wait_until_stopped(&mut program);
            assert_eq!(terminate(program), Some(status));
        }
    }
}
