//! `load` and `analyze`.

use std::collections::BTreeMap;
use std::process::Stdio;

use anyhow::{Context, Result};
use hollowcast_kv_trials::{Cluster, eventually, free_address};
use tokio::io::AsyncWriteExt;

use super::{Folder, assert_has, run_json};

fn products(count: u64) -> String {
    format!("id,name\n{}", (0..count).map(|id| format!("{id},p{id}\n")).collect::<String>())
}

async fn keys(cluster: &Cluster) -> Result<u64> {
    Ok(cluster.client.node_status(1).await?.replicas.values().map(|replica| replica.keys).sum())
}

#[tokio::test]
async fn a_load_that_was_killed_twice_is_completed_while_others_write_and_slots_move() -> Result<()> {
    const COUNT: u64 = 60_000;
    let cluster = Cluster::start(1, 2).await?;
    let (folder, client) = (Folder::beside(&cluster)?, &cluster.client);
    folder.products(&cluster, "create", "").await?;
    let load = ["load", &folder.file("products.csv", &products(COUNT))?, "-n", "products"];
    let mut expected: BTreeMap<_, _> =
        (0..COUNT).map(|id| (id.to_string(), format!(r#"{{"id":{id},"name":"p{id}"}}"#))).collect();
    for round in 0..2 {
        let before = keys(&cluster).await?;
        assert!(before < COUNT, "the first load ended before it was killed");
        let mut process = cluster.command(&load)?.spawn()?;
        eventually(async || (keys(&cluster).await? > before).then_some(()).context("nothing is written"))
            .await?;
        process.kill().await?;
        for id in (round..COUNT).step_by(10_000) {
            client.set("products", id.to_string(), "{}").await?;
            expected.insert(id.to_string(), "{}".to_owned());
        }
    }
    // The last load has read the slot map when it takes its input, and has to regroup its batches.
    let mut process = cluster
        .command(&["load", "-", "-n", "products"])?
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .spawn()?;
    process.stdin.as_mut().unwrap().write_all(products(COUNT).as_bytes()).await?;
    client.move_slots(&client.topology().slots_of(1).take(20).collect::<Vec<_>>(), 2, drop).await?;
    assert_eq!(process.wait().await?.code(), Some(5), "the keys that others wrote differ from the file");
    assert!(cluster.contents("products").await? == expected);
    Ok(())
}

#[tokio::test]
async fn named_cells_stand_for_null() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let folder = Folder::beside(&cluster)?;
    let file = folder.file("stock.csv", "id,count\n1,5\n2,NA\n")?;
    cluster
        .run(&["namespace", "create", "stock", "--like", &file, "--type=Stock", "--key=id", "--null=NA"])
        .await?;
    cluster.run(&["load", &file, "-n", "stock", "--null=NA"]).await?;
    let values: Vec<_> = cluster.contents("stock").await?.into_values().collect();
    assert_eq!(values, [r#"{"id":1,"count":5}"#, r#"{"id":2,"count":null}"#]);
    Ok(())
}

#[tokio::test]
async fn a_doubtful_cell_is_refused_until_its_column_is_settled() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let folder = Folder::beside(&cluster)?;
    let file = folder.file("names.csv", "Names\nkey,value\na ,#REF!\n")?;
    assert_has(cluster.refusal(&["load", &file]).await?, "pass --column value=Text");
    cluster.run(&["load", &file, "--column=value=Text"]).await?;
    assert_eq!(cluster.contents("default").await?, [("a".to_owned(), "#REF!".to_owned())].into());
    Ok(())
}

#[tokio::test]
async fn the_key_shows_the_delimiter() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let folder = Folder::beside(&cluster)?;
    let file = folder.file("teas.csv", "name;price, EUR\ngreen;1,5\n")?;
    let create = ["namespace", "create", "teas", "--like", &file, "--type=Tea", "--key=name"];
    cluster.run(&create).await?;
    cluster.run(&["load", &file, "-n", "teas"]).await?;
    cluster.run(&["load", &file, "-n", "teas", "--delimiter=;", "--replace"]).await?;
    let values: Vec<_> = cluster.contents("teas").await?.into_values().collect();
    assert_eq!(values, [r#"{"name":"green","price, EUR":1.5}"#]);
    Ok(())
}

#[tokio::test]
async fn one_bad_line_keeps_all_from_being_written() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let folder = Folder::beside(&cluster)?;
    folder.products(&cluster, "create", "").await?;
    let large = format!("9000,{}", "x".repeat(1 << 20));
    for (line, reason) in [
        ("x,y", "field id: expected an integer"),
        ("5,y", "the key \"5\" occurs twice"),
        (&large, "the value of"),
    ] {
        let file = folder.file("products.csv", &(products(9000) + line + "\n"))?;
        assert_has(
            cluster.refusal(&["load", &file, "-n", "products"]).await?,
            &format!("products.csv:9002: {reason}"),
        );
    }
    assert!(cluster.contents("products").await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn a_value_may_be_empty_but_not_missing() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let folder = Folder::beside(&cluster)?;
    cluster.run(&["namespace", "create", "images", "--bytes"]).await?;
    let keys_only = folder.file("keys.csv", "key\nYQ==\n")?;
    let mixed = folder.file("mixed.jsonl", "{\"key\":\"Yg==\",\"value\":\"\"}\n{\"key\":\"YQ==\"}\n")?;
    for namespace in ["default", "images"] {
        for file in [&keys_only, &mixed] {
            let refusal = cluster.refusal(&["load", file, "-n", namespace, "--replace"]).await?;
            assert_has(refusal, ":2: field value: expected a column with this name, found none");
        }
        assert!(cluster.contents(namespace).await?.is_empty());
    }
    let empty_cell = folder.file("empty.csv", "key,value\na,\n")?;
    let null = folder.file("null.jsonl", "{\"key\":\"b\",\"value\":null}\n")?;
    cluster.run(&["load", &empty_cell, &null]).await?;
    let values: Vec<_> = cluster.contents("default").await?.into_values().collect();
    assert_eq!(values, ["", ""]);
    Ok(())
}

#[tokio::test]
async fn replace_refuses_a_file_that_lacks_a_column() -> Result<()> {
    let cluster = Cluster::start(1, 1).await?;
    let folder = Folder::beside(&cluster)?;
    let file = folder.file("stock.csv", "id,name,count\n1,Tea,5\n")?;
    cluster.run(&["namespace", "create", "stock", "--like", &file, "--type=Stock", "--key=id"]).await?;
    // Another spelling of the same record is no difference.
    cluster.client.set("stock", "1", r#"{"count": 5, "name": "Tea", "id": 1}"#).await?;
    cluster.run(&["load", &file, "-n", "stock"]).await?;
    let before = cluster.contents("stock").await?;
    let narrow = folder.file("counts.csv", "id,count\n1,6\n")?;
    assert_has(cluster.refusal(&["load", &narrow, "-n", "stock", "--replace"]).await?, "field name");
    assert_eq!(cluster.contents("stock").await?, before);
    Ok(())
}

#[tokio::test]
async fn a_plan_makes_the_shards_even_and_only_replace_overwrites() -> Result<()> {
    let cluster = Cluster::start(1, 2).await?;
    let folder = Folder::beside(&cluster)?;
    // Half of the keys share a slot. Each entry has 10 bytes.
    let rows: String = (100..200).map(|number| format!("{{a}}{number},file\nkey{number},file\n")).collect();
    let (file, plan) = (folder.file("a.csv", &format!("key,value\n{rows}"))?, folder.file("plan.json", "")?);
    let analysis = run_json(&cluster, &["analyze", &file, "-o", &plan]).await?;
    assert_ne!(analysis["shards"]["1"]["bytes"], 1000);
    assert_eq!(analysis["planned"]["1"]["bytes"], 1000);

    let load = ["load", &file, "--plan", &plan];
    cluster.client.set("default", "key100", "own").await?;
    assert_has(cluster.refusal(&load).await?, "a plan is for an empty cluster");
    cluster.client.delete("default", "key100").await?;
    assert_eq!(run_json(&cluster, &load).await?["written"], 200);
    assert_eq!(cluster.replicas(1).await[&1].keys, 100);

    assert_eq!(run_json(&cluster, &load).await?["kept"], 200);
    cluster.client.set("default", "key100", "own").await?;
    cluster.client.delete("default", "key101").await?;
    assert_has(cluster.refusal(&["load", &file]).await?, "1 key keeps another value than in the files");
    let contents = cluster.contents("default").await?;
    assert_eq!([&contents["key100"], &contents["key101"]], ["own", "file"]);
    cluster.run(&["load", &file, "--replace"]).await?;
    assert_eq!(cluster.contents("default").await?["key100"], "file");
    Ok(())
}

#[tokio::test]
async fn files_are_analyzed_without_a_cluster_as_with_one() -> Result<()> {
    let cluster = Cluster::start(1, 3).await?;
    let folder = Folder::beside(&cluster)?;
    let (records, plan) = (folder.file("products.csv", &products(300))?, folder.file("plan.json", "")?);
    let pairs = folder.file("pairs.csv", "key,value\nYQ==,YQ==\nYg==,YWJj\nYw==,\n")?;
    let nowhere = format!("--cluster={}", free_address());
    cluster.run(&["namespace", "create", "images", "--bytes"]).await?;
    cluster
        .run(&["namespace", "create", "products", "--like", &records, "--type=Product", "--key=id"])
        .await?;
    for (file, namespace, content) in [
        (&pairs, "default", &[][..]),
        (&pairs, "images", &["--bytes"]),
        (&records, "products", &["--key=id"]),
    ] {
        let analyze = ["analyze", file, "-n", namespace];
        let alone = [&analyze[..], &["--shards=3", &nowhere, "-o", &plan], content].concat();
        assert_eq!(run_json(&cluster, &alone).await?, run_json(&cluster, &analyze).await?, "{namespace}");
    }
    let load = ["load", &records, "-n", "products", "--plan", &plan];
    assert_eq!(run_json(&cluster, &load).await?["written"], 300);

    for (arguments, advice) in [
        (&["--shards=3", "-n", "products"][..], "without --key or --schema"),
        (&["--shards=3", "--key=id"], "pass --namespace"),
        (&["--shards=3", "--key=id", "-n", "Products"], "cannot name a namespace"),
        (&["--shards=3", "--key=id", "-n", "products", "-"], "instead of a stream"),
        (&["--shards=0"], "1..=4096"),
        (&["--key=id"], "--shards"),
        (&[], "without --shards"),
    ] {
        let refusal = cluster
            .refusal(&[&["analyze", &nowhere, "--timeout=300ms", &records], arguments].concat())
            .await?;
        assert_has(refusal, advice);
    }
    Ok(())
}
