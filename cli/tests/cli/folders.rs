//! Folders and buckets as input. A `file://` URL takes the same way as that of a bucket.

use std::fs;
use std::path::Path;

use hollowcast::producer::{CycleOptions, Memory};
use hollowcast::{Producer, Schema, Store};
use hollowcast_records::internal::FileSearch;
use hollowcast_records::publication::{Input, InputOptions, Publisher, Typed};

use crate::support::nobody::{allow, as_nobody};
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

const NEW: [&str; 4] = ["--type", "Shop", "--key", "id"];

fn write(sandbox: &Sandbox, path: &str, content: impl AsRef<[u8]>) {
    let path = sandbox.folder().join(path);
    fs::create_dir_all(path.parent().unwrap()).unwrap();
    fs::write(path, content).unwrap();
}

fn with(files: &[(&str, &str)]) -> Sandbox {
    let sandbox = Sandbox::new();
    files.iter().for_each(|(path, content)| write(&sandbox, path, content));
    sandbox
}

/// Publishes in the folder of the sandbox. `words` are separated by spaces.
fn publish(sandbox: &Sandbox, words: &str, options: &[&str]) -> RunResult {
    let mut command = sandbox.command("publish");
    command.current_dir(sandbox.folder()).args(words.split(' ')).args(options).run_to_end().into()
}

fn url(sandbox: &Sandbox, path: &str) -> String {
    format!("file://{}/{path}", sandbox.folder().display())
}

fn records(sandbox: &Sandbox) -> Vec<String> {
    sandbox.run("export", &["--sorted"]).succeeds().stdout.lines().map(str::to_owned).collect()
}

fn is_unchanged(result: RunResult) {
    assert!(result.stdout.starts_with("unchanged"), "{result:?}");
}

#[test]
fn folders_become_columns_at_any_depth_in_each_format() {
    let mut formats = vec![
        ("csv", [b"id\n1\n".to_vec(), b"id\n2\n3\n".to_vec()]),
        ("jsonl", [b"{\"id\":1}\n".to_vec(), b"{\"id\":2}\n{\"id\":3}\n".to_vec()]),
        ("json", [b"[{\"id\":1}]".to_vec(), b"[{\"id\":2},\n{\"id\":3}]".to_vec()]),
    ];
    if cfg!(feature = "parquet") {
        let parquet = |csv| {
            let sandbox = Sandbox::new();
            sandbox.publish("a.csv", csv, &NEW).succeeds();
            let out = sandbox.folder().join("a.parquet");
            sandbox.run("export", &["--out", out.to_str().unwrap()]).succeeds();
            fs::read(out).unwrap()
        };
        formats.push(("parquet", [parquet("id\n1\n"), parquet("id\n2\n3\n")]));
    }
    for (extension, [first, second]) in formats {
        let sandbox = Sandbox::new();
        let files = ["land=A%2FB/month=03", "land=__HIVE_DEFAULT_PARTITION__/month=11"]
            .map(|folder| format!("lake/{folder}/data_0.{extension}"));
        write(&sandbox, &files[0], first);
        write(&sandbox, &files[1], second);
        publish(&sandbox, "lake", &["--type", "Shop", "--key", "month,id"]).succeeds();
        let expected = [
            r#"{"id":1,"land":"A/B","month":"03"}"#,
            r#"{"id":2,"land":null,"month":"11"}"#,
            r#"{"id":3,"land":null,"month":"11"}"#,
        ];
        assert_eq!(records(&sandbox), expected, "{extension}");
        let urls = [url(&sandbox, "lake/"), url(&sandbox, "lake/*/month=??/*")];
        for same in [files.join(" ").as_str(), "lake/**/data*", "lake/**", &urls[0], &urls[1]] {
            is_unchanged(publish(&sandbox, same, &[]));
        }
        let by_land = ["--drop-type", "Shop", "--key", "land,id"];
        publish(&sandbox, "lake", &by_land).fails(3, &["land", "key"]);
    }
}

#[test]
fn a_partition_column_takes_the_type_of_an_option_or_of_its_field() {
    let sandbox =
        with(&[("in/month=03/open=true/a.csv", "id\n1\n"), ("in/month=NA/open=false/a.csv", "id\n2\n")]);
    publish(&sandbox, "in --column month=Int32 --column open=Bool --null month=NA", &NEW).succeeds();
    assert_eq!(
        records(&sandbox),
        [r#"{"id":1,"month":3,"open":true}"#, r#"{"id":2,"month":null,"open":false}"#]
    );
    write(&sandbox, "new/month=12/open=false/a.jsonl", r#"{"id":1}"#);
    publish(&sandbox, "--upsert new", &[]).succeeds();
    assert_eq!(records(&sandbox)[0], r#"{"id":1,"month":12,"open":false}"#);
    publish(&sandbox, "in --null none", &[]).fails(3, &["month=NA", "month"]);
    assert_eq!(publish(&sandbox, "in", &[]).succeeds().stderr, "");
    assert_eq!(records(&sandbox)[1], r#"{"id":2,"month":null,"open":false}"#);
}

#[test]
fn a_column_of_the_file_prevails_and_changes_get_no_new_field() {
    let sandbox = with(&[("in/land=de/a.csv", "id,land\n1,DE\n"), ("run=7/a.csv", "id,land\n2,FR\n")]);
    publish(&sandbox, "in", &NEW).succeeds();
    let notes = publish(&sandbox, "--upsert run=7/a.csv", &[]).succeeds().stderr;
    assert!(notes.contains("no field for the partition column run"), "{notes}");
    assert_eq!(records(&sandbox), [r#"{"id":1,"land":"DE"}"#, r#"{"id":2,"land":"FR"}"#]);
}

#[test]
fn only_folders_below_the_given_path_add_columns() {
    let files =
        [("run=7/out/year=26/land=DE/a.csv", "id\n1\n"), ("run=7/out/year=26/land=FR/a.csv", "id\n2\n")];
    let expanded = format!("{} {}", files[0].0, files[1].0);
    for (words, expected) in [
        ("run=7/out", r#"{"id":1,"year":"26","land":"DE"}"#),
        ("./run=7/out/*/*/a.csv", r#"{"id":1,"year":"26","land":"DE"}"#),
        (&expanded, r#"{"id":1,"year":"26","land":"DE"}"#),
        ("run=7/out/year=26", r#"{"id":1,"land":"DE"}"#),
        ("run=7/out/year=26/*/a.csv", r#"{"id":1,"land":"DE"}"#),
        (files[0].0, r#"{"id":1}"#),
        ("run=7/out/year=26/land=DE --column year=Int64", r#"{"id":1,"year":26}"#),
    ] {
        let sandbox = with(&files);
        publish(&sandbox, words, &NEW).fails(0, &["the folder run=", "adds no column"]);
        assert_eq!(records(&sandbox)[0], expected, "{words}");
    }
    let sandbox = with(&files);
    publish(&sandbox, &url(&sandbox, "run=7/out"), &NEW).succeeds();
    assert_eq!(records(&sandbox)[1], r#"{"id":2,"year":"26","land":"FR"}"#);
    is_unchanged(publish(&sandbox, &format!("--upsert {}", files[1].0), &[]));
}

#[test]
fn the_notes_of_a_job_are_skipped() {
    let sandbox = with(&[
        ("job/part-0.csv", ""),
        ("job/part-1.csv", "id\n1\n"),
        ("job/part-2.csv", "id\n2\n"),
        ("job/.part-1.csv.crc", "crc\0"),
        ("job/_committed_17", "{\"added\":[]}"),
        ("job/_logs/a.csv", "id\n9\n"),
        ("job/_SUCCESS", ""),
    ]);
    publish(&sandbox, "job", &NEW).succeeds();
    assert_eq!(records(&sandbox), [r#"{"id":1}"#, r#"{"id":2}"#]);
    let expanded = "job/_SUCCESS job/_committed_17 job/_logs job/part-0.csv job/part-1.csv job/part-2.csv";
    for same in [expanded, "job/*", &url(&sandbox, "job"), &url(&sandbox, "job/*")] {
        is_unchanged(publish(&sandbox, same, &[]));
    }
    fs::remove_file(sandbox.folder().join("job/_SUCCESS")).unwrap();
    publish(&sandbox, "job", &[]).fails(3, &["part-0.csv is empty"]);
}

#[test]
fn single_files_are_taken_whatever_their_names_and_neighbours() {
    let sandbox = with(&[("_a.csv", "id\n1\n"), ("b.csv", "id\n2\n"), ("_temporary/c.csv", "id\n3\n")]);
    publish(&sandbox, "_a.csv b.csv", &NEW).succeeds();
    assert_eq!(records(&sandbox), [r#"{"id":1}"#, r#"{"id":2}"#]);
    is_unchanged(publish(&sandbox, &format!("_a.csv {}", url(&sandbox, "b.csv")), &[]));
    publish(&sandbox, &url(&sandbox, "d.csv"), &[]).fails(3, &["d.csv: there is no such file or folder"]);
    write(&sandbox, "empty/_SUCCESS", "");
    publish(&sandbox, "b.csv empty", &[]).fails(3, &["empty has no files with records"]);
}

#[test]
fn an_unfinished_folder_is_refused() {
    let sandbox = with(&[("job/day=1/a.csv", "id\n1\n")]);
    let ways = ["job", "job/day=1", "job/day=1/a.csv", "job/**/*.csv"];
    let ways = [ways.map(str::to_owned), ways.map(|path| url(&sandbox, path))].concat();
    let temporary = sandbox.folder().join("job/_temporary");
    fs::create_dir_all(temporary.join("0")).unwrap();
    for way in &ways {
        publish(&sandbox, way, &NEW).fails(3, &["job/_temporary exists"]);
    }
    fs::remove_dir_all(temporary).unwrap();
    let marked = [&NEW[..], &["--marker", "done"]].concat();
    for way in &ways {
        publish(&sandbox, way, &marked).fails(3, &["job/done does not exist"]);
    }
    write(&sandbox, "job/done", "at noon");
    for way in &ways {
        publish(&sandbox, way, &marked).succeeds();
    }
    assert_eq!(records(&sandbox), [r#"{"id":1,"day":"1"}"#]);
    assert_eq!(sandbox.versions(), [1]);
}

#[test]
fn tables_of_delta_and_iceberg_are_refused_with_python() {
    let sandbox = with(&[
        ("delta/_delta_log/00000000000000000000.json", "{}"),
        ("delta/day=1/a.parquet", "PAR1"),
        ("ice/metadata/v1.metadata.json", "{}"),
        ("ice/data/day=1/a.parquet", "PAR1"),
    ]);
    let delta = ["delta is a Delta table", "\n  import deltalake, hollowcast\n", "\n  hollowcast.publish("];
    let iceberg = ["ice is an Iceberg table", "\n  import hollowcast, pyiceberg", "\n  hollowcast.publish("];
    for (ways, parts) in [
        (["delta", "delta/day=1/a.parquet", "delta/**/*.parquet"], delta),
        (["ice", "ice/data/day=1/a.parquet", "ice/data"], iceberg),
    ] {
        for way in ways {
            publish(&sandbox, way, &NEW).fails(3, &parts);
            publish(&sandbox, &url(&sandbox, way), &NEW).fails(3, &parts);
        }
    }
}

#[test]
fn the_output_of_a_streaming_job_is_refused() {
    let sandbox = with(&[("out/_spark_metadata/0", "v1\n"), ("out/day=1/part-00000.csv", "id\n1\n")]);
    for way in ["out", "out/day=1/part-00000.csv", "out/**/*.csv"] {
        publish(&sandbox, way, &NEW).fails(3, &["out has _spark_metadata", "batch job"]);
        publish(&sandbox, &url(&sandbox, way), &NEW).fails(3, &["out has _spark_metadata"]);
    }
}

#[test]
fn a_table_of_hudi_is_refused() {
    let files = ["t/.hoodie/hoodie.properties", "t/eu/de/.hoodie_partition_metadata", "t/eu/de/a.parquet"];
    let sandbox = with(&files.map(|file| (file, "PAR1")));
    for way in ["t", "t/eu", "t/eu/de/a.parquet", &url(&sandbox, "t/**/*.parquet")] {
        publish(&sandbox, way, &NEW).fails(3, &["a Hudi table"]);
    }
}

#[test]
fn parts_are_refused_until_their_transaction_is_committed() {
    let part = "job/day=1/part-00000-tid-82-ab-1-c000.csv";
    let sandbox = with(&[(part, "id\n1\n"), ("job/_SUCCESS", "")]);
    for marker in ["_started_81", "_committed_81", "_started_82", "_started_83"] {
        write(&sandbox, &format!("job/day=1/{marker}"), "");
    }
    for way in ["job", "job/*/*", part, &url(&sandbox, "job"), &url(&sandbox, part)] {
        publish(&sandbox, way, &NEW).fails(3, &["day=1/_started_82 exists without _committed_82"]);
    }
    write(&sandbox, "job/day=1/_committed_82", "{}");
    publish(&sandbox, "job", &NEW).succeeds();
    assert_eq!(records(&sandbox), [r#"{"id":1,"day":"1"}"#]);
    write(&sandbox, "job/day=1/part-00001.csv", "id\n2\n");
    for way in ["job", &url(&sandbox, "job")] {
        publish(&sandbox, way, &[]).fails(3, &["_started_83"]);
    }
}

#[test]
fn parts_that_a_later_transaction_has_overwritten_are_refused() {
    let old = "job/day=1/part-0-tid-91-ab.csv";
    let sandbox = with(&[
        (old, "id\n1\n"),
        ("job/day=1/part-0-tid-22-ab.csv", "id\n2\n"),
        ("job/day=1/_committed_91", r#"{"added":["part-0-tid-91-ab.csv"],"removed":[]}"#),
        (
            "job/day=1/_committed_22",
            r#"{"added":["part-0-tid-22-ab.csv"],"removed":["part-0-tid-91-ab.csv"]}"#,
        ),
    ]);
    for way in ["job", "job/*/*", old, &url(&sandbox, "job")] {
        publish(&sandbox, way, &NEW).fails(3, &["91-ab.csv has old rows", "_committed_22"]);
    }
    fs::remove_file(sandbox.folder().join(old)).unwrap();
    publish(&sandbox, "job", &NEW).succeeds();
    assert_eq!(records(&sandbox), [r#"{"id":2,"day":"1"}"#]);
}

#[test]
fn a_part_that_cannot_be_checked_gets_a_note() {
    let (part, plain) = ("job/part-0-tid-91-ab.csv", "job/part-00000.csv");
    let sandbox = with(&[(part, "id\n1\n"), (plain, "id\n2\n")]);
    for (name, members) in [("one.zip", &[part][..]), ("two.zip", &[plain, part]), ("plain.zip", &[plain])] {
        let mut archive = zip::ZipWriter::new(fs::File::create(sandbox.folder().join(name)).unwrap());
        for member in members {
            archive.start_file(*member, zip::write::SimpleFileOptions::default()).unwrap();
            std::io::copy(&mut fs::File::open(sandbox.folder().join(member)).unwrap(), &mut archive).unwrap();
        }
        archive.finish().unwrap();
    }
    let unchecked = [&*url(&sandbox, part), "one.zip", "two.zip"].map(|way| (way.to_owned(), 1));
    let others =
        [part, &url(&sandbox, "job"), &url(&sandbox, plain), "plain.zip"].map(|way| (way.to_owned(), 0));
    for (way, notes) in unchecked.into_iter().chain(others) {
        let result = publish(&sandbox, &format!("{way} --dry-run"), &NEW).succeeds();
        assert_eq!(
            result.stderr.matches("whether Databricks has overwritten").count(),
            notes,
            "{way}: {result:?}"
        );
    }
}

#[test]
fn only_parts_of_databricks_need_a_folder_that_can_be_listed() {
    let (of_databricks, of_spark) = ("job/part-0-tid-91-ab.csv", "job/part-00000.csv");
    let sandbox = with(&[(of_databricks, "id\n1\n"), (of_spark, "id\n2\n")]);
    let cache = sandbox.folder().join("cache");
    fs::create_dir(&cache).unwrap();
    allow(&cache, 0o777);
    let try_out = |part: &str| -> RunResult {
        let mut command = as_nobody(&sandbox);
        command.env("XDG_CACHE_HOME", &cache);
        command.arg("publish").arg(sandbox.dataset()).args([part, "--dry-run"]).args(NEW);
        command.current_dir(sandbox.folder()).run_to_end().into()
    };
    allow(&sandbox.folder().join("job"), 0o111);
    let (refused, accepted) = (try_out(of_databricks), try_out(of_spark));
    allow(&sandbox.folder().join("job"), 0o755);
    assert!(refused.code != 0 && refused.stderr.contains("job: cannot be listed"), "{refused:?}");
    accepted.succeeds();
}

#[test]
fn a_commit_file_that_is_cut_off_is_refused() {
    let sandbox = with(&[
        ("job/part-0-tid-91-ab.csv", "id\n1\n"),
        ("job/_committed_91", r#"{"added":["part-0-tid-91-ab.csv"],"removed":[]}"#),
        ("job/_committed_22", r#"{"added":[],"removed":["part-0-t"#),
    ]);
    publish(&sandbox, "job", &NEW).fails(3, &["_committed_22", "overwritten parts cannot be read"]);
}

#[tokio::test]
async fn a_listing_that_changes_before_the_commit_is_refused() {
    let changes: [(fn(&Path), &str); 4] = [
        (|job| fs::write(job.join("c.csv"), "id\n3\n").unwrap(), "c.csv was added, changed or removed"),
        (|job| fs::remove_file(job.join("b.csv")).unwrap(), "b.csv was added, changed or removed"),
        (
            |job| fs::rename(job.join("_next"), job.join("a.csv")).unwrap(),
            "a.csv was added, changed or removed",
        ),
        (|job| fs::create_dir(job.join("_temporary")).unwrap(), "_temporary exists"),
    ];
    for ((change, expected), scheme) in changes.into_iter().flat_map(|it| [(it, ""), (it, "file://")]) {
        let sandbox = with(&[("job/a.csv", "id\n1\n"), ("job/b.csv", "id\n2\n"), ("job/_next", "id\n44\n")]);
        let (job, dataset) = (sandbox.folder().join("job"), Store::memory().dataset("shops").unwrap());
        let path =
            Typed { type_name: Some("Shop".to_owned()), value: format!("{scheme}{}", job.display()).into() };
        let listing = FileSearch::new([path], None, "shops".as_ref(), &[]).unwrap().list().unwrap();
        let input = Input { sources: listing.open(None).unwrap(), deletes: Vec::new() };
        let publisher = Publisher::new(InputOptions { no_key: true, ..InputOptions::default() });
        let producer = Producer::builder(&dataset, Schema::default()).memory(Memory::Heap);
        let draft = publisher.draft(producer, |_| Ok(input)).await.unwrap();
        change(&job);
        let error = Box::pin(draft.publish(CycleOptions::default())).await.unwrap_err().to_string();
        assert!(error.contains(expected), "{scheme}: {error}");
    }
}

#[test]
fn an_object_that_has_changed_since_the_listing_is_not_downloaded() {
    let sandbox = with(&[("job/a.csv", "id\n1\n")]);
    let path = Typed { type_name: None, value: url(&sandbox, "job").into() };
    let listing = FileSearch::new([path], None, "shops".as_ref(), &[]).unwrap().list().unwrap();
    write(&sandbox, "job/a.csv", "id\n1\n2\n");
    let error = listing.open(None).unwrap_err().to_string();
    assert!(error.contains("job/a.csv was added, changed or removed"), "{error}");
}

#[test]
fn a_name_does_not_become_a_pattern_when_its_file_is_gone() {
    let sandbox = with(&[("s[1].csv", "id\n1\n"), ("s1.csv", "id\n2\n")]);
    let path = sandbox.folder().join("s[1].csv");
    let paths = [Typed { type_name: None, value: path.clone() }];
    let search = FileSearch::new(paths, None, sandbox.dataset().as_os_str(), &[]).unwrap();
    assert_eq!(search.list().unwrap().names(), ["s[1].csv"]);
    fs::remove_file(path).unwrap();
    let listing = search.list().unwrap();
    assert_eq!(listing.names(), ["s[1].csv"]);
    assert!(listing.open(None).is_err());
}

#[test]
fn a_pipe_in_a_folder_is_refused_instead_of_awaited() {
    let sandbox = with(&[("shops/a.csv", "id\n1\n")]);
    let mut mkfifo = std::process::Command::new("mkfifo");
    assert!(mkfifo.arg(sandbox.folder().join("shops/b.csv")).run_to_end().status.success());
    for path in ["shops", "shops/*.csv"] {
        publish(&sandbox, path, &NEW).fails(3, &["shops/b.csv is a pipe"]);
    }
}

mod busy {
    use super::*;

    #[cfg(all(feature = "services", target_os = "linux"))]
    #[test]
    fn the_service_publishes_a_folder_and_a_bucket_once_they_have_the_marker() {
        use crate::support::service::Service;

        let sandbox = with(&[
            ("near/land=DE/a.csv", "id\n1\n"),
            ("far/land=FR/a.csv", "id\n2\n"),
            ("near/_SUCCESS", ""),
        ]);
        let (dataset, far) = (sandbox.dataset().display().to_string(), url(&sandbox, "far"));
        let source = format!("files = ['near', {far:?}]\nmarker = '_SUCCESS'\ntype = 'Shop'\nkey = ['id']");
        write(
            &sandbox,
            "a.toml",
            format!("dataset = {dataset:?}\n[http]\nlisten = '127.0.0.1:0'\n[source]\n{source}"),
        );
        let mut command = sandbox.program();
        command.current_dir(sandbox.folder()).args(["produce", "--config", "a.toml"]);
        let service = Service::spawn(&sandbox, "producer", &mut command);
        service.logs("far/_SUCCESS does not exist");
        write(&sandbox, "far/_SUCCESS", "");
        service.logs("published version 1, Shop: 2 records");
        assert_eq!(records(&sandbox), [r#"{"id":1,"land":"DE"}"#, r#"{"id":2,"land":"FR"}"#]);
        assert_eq!(service.terminate(), Some(0));
    }

    #[test]
    fn only_numbered_empty_files_are_skipped_beside_a_marker() {
        let sandbox = with(&[("out/a.csv", "id\n1\n"), ("out/eu_$folder$", "")]);
        publish(&sandbox, "out", &NEW).succeeds();
        for part in ["shops0002_part_00.csv", "000003_0", "data_0_1_0.csv", "shops-000000000004.csv"] {
            write(&sandbox, &format!("out/{part}"), "");
        }
        publish(&sandbox, "out", &[]).fails(3, &["000003_0 is empty"]);
        write(&sandbox, "out/_SUCCESS", "");
        for way in ["out", "out/*", &url(&sandbox, "out")] {
            is_unchanged(publish(&sandbox, way, &[]));
        }
        for name in ["shops_2.csv", "shops_2026_03_04.csv", "202603040506.csv", "202603_1.csv"] {
            write(&sandbox, &format!("out/{name}"), "");
            publish(&sandbox, "out", &[]).fails(3, &[name, "is empty"]);
            fs::remove_file(sandbox.folder().join("out").join(name)).unwrap();
        }
    }
}
