//! Columns that are left out.

use super::{first, is_unchanged, publish, records};

#[test]
fn a_column_is_omitted_in_tables_and_json() {
    for (name, content, more) in [
        ("1.csv", "cost,id,name\n5,1,a\n", "--omit=cost"),
        ("1.csv", "id,cost,name\n1,5,a\n", "--names=id,cost,name"),
        ("1.tsv", "id\tname\tcost\n1\ta\n", "--short-rows"),
        ("1.json", r#"[{"cost":[1,{"x":null}],"id":1,"name":"a"}]"#, "--omit=cost"),
    ] {
        let options = ["--omit=Tea=cost", more];
        let (sandbox, result) = first(name, content, &options);
        result.succeeds();
        assert_eq!(records(&sandbox), "{'id':1,'name':'a'}");
        is_unchanged(publish(&sandbox, name, content, &options));
    }
    let nested = first("1.jsonl", r#"{"id":1,"a":[{"x":1,"y":2}],"x":3}"#, &["--omit=a[].x"]).0;
    assert_eq!(records(&nested), "{'id':1,'a':[{'y':2}],'x':3}");
}

#[test]
fn a_wrong_name_is_reported() {
    first("1.csv", "id,cost\n1,5\n", &["--omit=cots"]).1.fails(2, &["no column `cots` to omit"]);
    first("1.csv", "id,cost\n1,5\n", &["--omit=id"]).1.fails(2, &["in the key"]);
    publish(&super::dataset("id\n1\n"), "2.csv", "id\n2\n", &["--omit=cost"]).fails(0, &["no column `cost`"]);
}

#[cfg(feature = "parquet")]
#[test]
fn the_special_values_of_duckdb_are_read_or_can_be_omitted() {
    let (file, mut options) = (include_bytes!("../../files/duckdb-special.parquet"), Vec::new());
    for column in ["span", "any", "far"] {
        first("1.parquet", file, &options).1.fails(3, &[&format!("--omit {column}")]);
        options.extend(["--omit", column]);
    }
    let expected = "{'id':1,'day':'infinity','times':['-infinity'],'fine':'infinity'}";
    assert_eq!(records(&first("1.parquet", file, &options).0), expected);
}

#[test]
fn an_omitted_column_is_not_published_under_a_new_name() {
    let sandbox = first("1.csv", "id,cost\n1,5\n", &["--omit=cost"]).0;
    publish(&sandbox, "2.csv", "id,Cost\n1,5\n", &["--omit=cost"]).fails(3, &["same values: Cost"]);
    publish(&sandbox, "3.csv", "id,cost,n\n1,5,6\n", &["--omit=cost", "--include=n"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'n':6}");
}

#[cfg(all(target_os = "linux", feature = "services"))]
mod busy {
    use std::fs;
    use std::path::Path;

    use super::*;
    use crate::support::Sandbox;
    use crate::support::service::Service;
    use crate::support::waiting::until;

    const SALARY: &str = "51234567";

    fn is_stored(folder: &Path, text: &str) -> bool {
        fs::read_dir(folder).into_iter().flatten().flatten().any(|entry| {
            let content = fs::read(entry.path()).unwrap_or_default();
            String::from_utf8_lossy(&content).contains(text) || is_stored(&entry.path(), text)
        })
    }

    #[track_caller]
    fn stores(sandbox: &Sandbox, text: &str) {
        until(|| {
            is_stored(&sandbox.dataset(), text)
                .then_some(())
                .ok_or_else(|| format!("the dataset lacks {text}"))
        });
    }

    /// Starts a producer of a dataset that only remembers the omission.
    fn produce(source: impl Fn(&Sandbox) -> String) -> (Sandbox, Service) {
        let sandbox = first("1.csv", "id,salary,n\n1,5,6\n", &["--omit=salary"]).0;
        let configuration = format!(
            "dataset = '{}'\n[http]\nlisten = '127.0.0.1:0'\n[source]\n{}",
            sandbox.dataset().display(),
            source(&sandbox)
        );
        let mut command = sandbox.program();
        command.args(["produce", "--config"]).arg(sandbox.file("produce.toml", configuration));
        let service = Service::spawn(&sandbox, "producer", &mut command);
        (sandbox, service)
    }

    #[test]
    fn a_stored_error_has_no_omitted_value() {
        let cases = [
            (format!("echo {SALARY},1,6"), "source.command:1: a row or a value is invalid"),
            (format!("echo id,salary,n; echo 1,5,x{SALARY}"), "source.command:2: a value does not fit"),
            (format!("echo id,x{SALARY},n; echo 1,5,6"), "new columns beside omitted ones"),
            (format!("echo {SALARY} >&2; exit 7"), "source.command failed with exit status: 7;"),
        ];
        let producers =
            cases.map(|(command, stored)| (produce(|_| format!("command = '{command}'")), stored));
        for ((sandbox, service), stored) in producers {
            service.logs(SALARY);
            stores(&sandbox, stored);
            assert!(!is_stored(&sandbox.dataset(), SALARY), "{stored}");
        }
    }

    #[test]
    fn the_errors_of_other_types_are_stored_in_full() {
        let (sandbox, _service) = produce(|sandbox| {
            let (teas, pots) =
                (sandbox.file("t.csv", "id,salary,n\n1,5,6\n"), sandbox.file("p.csv", "id,n\n1,2,spout\n"));
            format!(
                "files = ['Tea={}', 'Pot={}']\nnew_type = true\nkey = ['Pot=id']",
                teas.display(),
                pots.display()
            )
        });
        stores(&sandbox, "1,2,spout");
    }
}
