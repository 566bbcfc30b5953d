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
    publish(&sandbox, "2.csv", "id,Cost\n1,5\n", &["--omit=cost"]).fails(2, &["renamed to Cost"]);
    publish(&sandbox, "3.csv", "id,cost,n\n1,5,6\n", &["--omit=cost"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'n':6}");
}
