//! The types of Parquet, exports as Parquet, and Parquet that cannot be published.

use super::*;
use crate::support::compiled_schema;

#[test]
fn exports_have_all_values() {
    for file in ["flat.jsonl", "nested.jsonl", "types/duckdb.parquet"] {
        let sandbox = published(&sample(file));
        let copy = published(&exported(&sandbox, "a.parquet"));
        assert_eq!(export(&copy, &[]), export(&sandbox, &[]), "{file}");
    }
}

#[test]
fn bytes_that_have_become_data_need_no_label() {
    let sandbox = Sandbox::new();
    sandbox
        .publish("1.csv", "id,raw\n1,wAACAA==\n", &["--type=Net", "--key=id", "--column=raw=bytes"])
        .succeeds();
    let file = sandbox.folder().join("1.parquet").display().to_string();
    sandbox.run("export", &["--out", &file]).succeeds();
    sandbox.run("publish", &[&file, "--column=raw=Data", "--drop-type=Net"]).succeeds();
    sandbox.run("find", &["raw>AA=="]).succeeds();
    assert_eq!(sandbox.run("publish", &[&file]).succeeds().stderr, "");
}

/// Returns the labels in the schema of the dataset.
fn labels(sandbox: &Sandbox) -> String {
    let schema = sandbox.run("schema", &[]).succeeds().stdout;
    let labels = schema.split("logical(\"").skip(1).map(|rest| rest.split_once('"').unwrap().0);
    labels.collect::<Vec<_>>().join(" ")
}

#[test]
fn the_types_of_columns_become_labels_and_return_in_an_export() {
    let all = "int(8) uint(32) float(32) decimal(4,2) decimal(38,18) decimal(38,0) date time(us) timestamp(us) \
        timestamp(us,utc) uuid bytes map(entries) int(32)";
    for (file, expected) in [
        ("types/duckdb.parquet", all),
        ("duckdb-sparse.parquet", "int(32) json(text) uuid date"),
        ("duckdb-long-decimal.parquet", "int(32) decimal(21,20)"),
        ("duckdb-visits.parquet", "decimal(20,0) timestamp(us,utc)"),
        ("times/pandas-int96.parquet", "timestamp(ns)"),
        ("pandas-int96-far.parquet", "timestamp(us)"),
    ] {
        let sandbox = published(&sample(file));
        let copy = published(&exported(&sandbox, "a.parquet"));
        assert_eq!([labels(&sandbox), labels(&copy)], [expected; 2], "{file}");
        assert_eq!(export(&copy, &[]), export(&sandbox, &[]), "{file}");
    }
}

#[test]
fn long_decimals_far_dates_and_columns_without_values_are_kept() {
    let sparse =
        r#""json":"{\"a\": [1]}","ids":["00000000-0000-0000-0000-00000000000a"],"closed":null,"tags":[]"#;
    for (file, fields) in [
        ("duckdb-long-decimal.parquet", r#""rate":"0.12345678901234567891""#),
        ("pandas-int96-far.parquet", r#""until":"9999-12-31T23:59:59.999999""#),
        ("duckdb-sparse.parquet", sparse),
    ] {
        assert_eq!(export(&published(&sample(file)), &[]), format!("{{\"id\":1,{fields}}}\n"));
    }
}

#[test]
fn timestamps_compare_by_value() {
    let sandbox = published(&sample("duckdb-visits.parquet"));
    let found = sandbox.run("find", &["--sort", "seen", "--json"]).succeeds().lines();
    assert_eq!(found.iter().map(|visit| visit["id"].as_u64().unwrap()).collect::<Vec<_>>(), [200, 30, 4]);
    assert_eq!(sandbox.run("find", &["seen>2025-06-01T12:00:00Z", "--count"]).succeeds().stdout, "2\n");
}

#[test]
fn a_file_without_rows_has_a_schema() {
    let (sandbox, file) = (Sandbox::new(), sample("duckdb-no-rows.parquet"));
    publish(&sandbox, &file).fails(3, &["--allow-empty"]);
    sandbox.run("publish", &[&[file.to_str().unwrap(), "--allow-empty"], &NEW[..]].concat()).succeeds();
    assert_eq!(labels(&sandbox), "int(16) date");
    let file = exported(&sandbox, "a.parquet");
    let copy = Sandbox::new();
    copy.run("publish", &[&[file.to_str().unwrap(), "--allow-empty"], &NEW[..]].concat()).succeeds();
    assert_eq!(labels(&copy), "int(16) date");
}

/// The file has one value of 18 MB in a dictionary, for each of its 2,000 rows.
#[test]
#[cfg(target_os = "linux")]
fn a_huge_value_is_refused_in_little_memory() {
    let (sandbox, mut shell) = (Sandbox::new(), std::process::Command::new("sh"));
    let command = sandbox.command("publish");
    shell
        .args(["-c", r#"ulimit -v 1000000; exec "$0" "$@""#])
        .arg(command.get_program())
        .args(command.get_args());
    shell.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
    // Each thread reserves addresses, so their number must not depend on the machine.
    shell.envs([("MALLOC_ARENA_MAX", "2"), ("RAYON_NUM_THREADS", "2"), ("TOKIO_WORKER_THREADS", "2")]);
    let refused = RunResult::from(shell.arg(sample("pandas-huge.parquet")).args(NEW).run_to_end());
    refused.fails(3, &["pandas-huge.parquet:1: field text", "16 MiB"]);
}

#[test]
fn lists_survive_the_ends_of_batches_and_row_groups() {
    let line = |id: usize| format!("{}\n", serde_json::json!({"id": id, "list": vec![id; id % 3]}));
    let (sandbox, lines) = (Sandbox::new(), (0..67_000).map(line).collect::<String>());
    sandbox.publish("a.jsonl", &lines, &NEW).succeeds();
    assert!(export(&published(&exported(&sandbox, "a.parquet")), &[]) == lines);
}

#[test]
fn unions_and_recursive_structs_have_columns() {
    let plain = r#""id":4294967295,"small":-128,"ratio":0.1,"colour":"green","data":"AP8=""#;
    let line = |rest: &str| format!("{{{plain},{rest}}}\n");
    let sandbox = Sandbox::new();
    let record = line(r#""link":{"next":{"next":null}},"closed":null"#);
    sandbox.publish("a.jsonl", &record, &["--schema", &compiled_schema("places")]).succeeds();
    let copy = published(&exported(&sandbox, "a.parquet"));
    assert_eq!(export(&copy, &[]), line(r#""link":{"next":"{\"next\":null}"},"closed":true,"open":null"#));
}

#[test]
fn brotli_is_read() {
    let [found, expected] =
        ["pandas-brotli.parquet", "flat.jsonl"].map(|file| export(&published(&sample(file)), &[]));
    assert_eq!(found, expected);
}

#[test]
fn unreadable_files_are_refused_with_a_remedy() {
    let sandbox = Sandbox::new();
    publish(&sandbox, &sample("duckdb-long-row.parquet")).fails(
        3,
        &[
            "cannot be read: column flags.list.element has a row with more than 8388608 values",
            "--omit flags",
        ],
    );
    for name in ["flat/pandas-snappy.parquet", "flat/pandas.parquet.gz"] {
        let whole = fs::read(sample(name)).unwrap();
        let half = sandbox.file("a.parquet", &whole[..whole.len() / 2]);
        publish(&sandbox, &half).fails(3, &["damaged", "create the file again"]);
    }
}

#[test]
fn an_index_that_pandas_has_not_written_is_named() {
    let file = sample("pandas-range-index.parquet").display().to_string();
    let publish = |key| Sandbox::new().run("publish", &[&file, "--type=Tea", "--key", key]);
    publish("number").fails(3, &["the key number is the index of pandas", "index=True"]);
    publish("name").fails(0, &["number is the index of pandas", "it is left out"]);
}

#[test]
fn floats_of_16_bits_are_read_as_those_of_32() {
    let sandbox = published(&sample("pyarrow-float16.parquet"));
    // NumPy prints `float32(float16(0.1))` as 0.099975586.
    let expected =
        [r#"{"id":1,"x":-1.5,"xs":[65504.0,0.099975586,"Infinity"]}"#, r#"{"id":2,"x":null,"xs":[]}"#];
    assert_eq!(export(&sandbox, &[]).lines().collect::<Vec<_>>(), expected);
}

#[test]
fn new_lists_of_floats_keep_their_32_bits() {
    let (file, schema) =
        (sample("pyarrow-float16.parquet"), |it: &Sandbox| it.run("schema", &[]).succeeds().stdout);
    let narrow = published(&file);
    assert!(schema(&narrow).contains(":List(Float32)"), "{}", schema(&narrow));
    assert_eq!(labels(&narrow), "float(32)", "the scalar column is a Float64 with a label");

    let existing = Sandbox::new();
    existing.publish("a.jsonl", r#"{"id":3,"x":0.5,"xs":[0.1234567890123]}"#, &NEW).succeeds();
    let wide = exported(&existing, "wide.parquet");
    publish(&existing, &file).succeeds();
    let mixed = Sandbox::new();
    RunResult::from(mixed.command("publish").args([&file, &wide]).args(NEW).run_to_end()).succeeds();
    for sandbox in [&existing, &mixed] {
        assert!(schema(sandbox).contains(":List(Float64)"), "{}", schema(sandbox));
    }
    assert!(export(&mixed, &[]).contains("[0.1234567890123]"));
    publish(&narrow, &wide).fails(0, &["column xs[] of", "which its field of the type Float32 rounds"]);
}
