//! The commands that read and write keys.

use std::io::{Seek, Write};
use std::process::Output;

use anyhow::Result;
use hollowcast_kv_client::{Content, Level, MAX_VALUE_BYTES, Namespace};
use hollowcast_kv_trials::{Cluster, Layout, Ready};

async fn pipe(cluster: &Cluster, line: &str, input: impl AsRef<[u8]>) -> Result<Output> {
    let mut file = tempfile::tempfile()?;
    file.write_all(input.as_ref())?;
    file.rewind()?;
    Ok(cluster.command(&line.split(' ').collect::<Vec<_>>())?.stdin(file).output().await?)
}

async fn expect_exit(code: i32, cluster: &Cluster, line: &str, input: impl AsRef<[u8]>) -> Result<()> {
    let output = pipe(cluster, line, input).await?;
    assert_eq!(output.status.code(), Some(code), "{line}: {output:?}");
    Ok(())
}

#[tokio::test]
async fn failures_have_their_own_exit_status_and_change_nothing() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let old = cluster.client.set("default", "a", "1").await?;
    for (code, line, input) in [
        (0, "set a -2", ""),
        (5, "set a 3 --if-absent", ""),
        (5, &format!("delete a --if-revision {old}"), ""),
        (4, "get b", ""),
        (3, "get a -n nowhere", ""),
        (3, "get a --at-least 0:1:1", ""),
        (3, "set a -f -", &"x".repeat(MAX_VALUE_BYTES + 1)),
        (2, "set a", ""),
        (6, "get a --cluster 127.0.0.1:1", ""),
        (5, "batch", r#"{"key":"b","value":"1"} {"key":"a","value":"4","if_absent":true}"#),
        (3, "batch", r#"{"key":"b","value":"1"} {"key":"a"}"#),
        (3, "batch", r#"{"key":"a","value":"5","if_absnet":true}"#),
    ] {
        expect_exit(code, &cluster, line, input).await?;
    }
    assert_eq!(cluster.run(&["scan"]).await?, "a\t-2\n");
    expect_exit(0, &cluster, "batch", r#"{"key":"b","value":"1"} {"key":"a","delete":true}"#).await?;
    assert_eq!(cluster.run(&["scan"]).await?, "b\t1\n");
    Ok(())
}

#[tokio::test]
async fn a_write_that_reaches_only_the_leader_has_an_unknown_outcome() -> Result<()> {
    let mut cluster = Layout::new(2, 1).configure("election_timeout = '3s'").start().await?;
    cluster.client.set("default", "a", "1").await?;
    let follower = 3 - cluster.leader(1).await?;
    cluster.kill(&[follower])?;
    expect_exit(8, &cluster, "set a 2 --timeout 1s", "").await?;
    expect_exit(6, &cluster, "get a --linearizable --timeout 1s", "").await?;
    expect_exit(6, &cluster, "get a --timeout 1s", "").await?;
    assert_eq!(cluster.run(&["get", "a", "--stale"]).await?, "1\n");
    Ok(())
}

#[tokio::test]
async fn bytes_pass_unchanged() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let namespace =
        Namespace { name: "raw".to_owned(), content: Content::Bytes.into(), ..Namespace::default() };
    cluster.client.put_namespace(&namespace).await?;
    expect_exit(0, &cluster, "set -n raw --base64 AP8= -f -", b"\xfe\0\n").await?;
    let entry = cluster.client.get("raw", b"\0\xff", Level::Linearizable).await?;
    assert_eq!(entry.unwrap().value, &b"\xfe\0\n"[..]);
    assert_eq!(pipe(&cluster, "get -n raw --base64 AP8=", "").await?.stdout, b"\xfe\0\n");
    assert_eq!(cluster.run(&["scan", "-n", "raw"]).await?, "AP8=\t/gAK\n");
    Ok(())
}

#[tokio::test]
async fn a_watch_continues_a_scan() -> Result<()> {
    let cluster = Cluster::start(1, 2).await?;
    cluster.client.set("default", "eu/a", "1").await?;
    let summary = String::from_utf8(pipe(&cluster, "scan", "").await?.stderr)?;
    let position = summary.split_whitespace().last().unwrap();
    cluster.client.set("default", "us/a", "2").await?;
    let set = cluster.client.set("default", "eu/a", "3").await?;
    let deleted = cluster.client.delete("default", "eu/a").await?;
    let mut watch = cluster.spawn("watch", &["eu/", "--after", position], Ready::Prints("delete")).await?;
    watch.terminate().await?;
    assert_eq!(
        watch.log()?,
        format!("watching after position {position}\n{set}\tset\teu/a\t3\n{deleted}\tdelete\teu/a\n")
    );
    Ok(())
}
