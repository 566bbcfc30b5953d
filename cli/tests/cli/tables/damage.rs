//! Damaged files are refused, and clean ones get no note.

use super::{dataset, first, publish};

#[test]
fn the_traces_of_spreadsheets_are_refused() {
    let sandbox = dataset("id,name,code,n\n1,Assam,x,5\n");
    let later = |row: &str| publish(&sandbox, "2.csv", format!("id,name,code,n\n{row}\n"), &[]);
    later("1,#REF!,x,5").fails(3, &["2.csv:2: field name", "\"#REF!\"", "--null 'name=#REF!'"]);
    later("1,Assam,\"7,61234E+12\",5").fails(3, &["field code", "7,61234E+12", "export the file again"]);
    later("1,Assam,x,7.61234E+12").fails(3, &["7.61234E+12", "export the file again"]);
    first("1.csv", "id,code\n1,7612345000019\n2,8E+11\n", &[]).1.fails(3, &["\"8E+11\"", "1.csv:3"]);
}

#[test]
fn only_a_stored_float_may_lose_digits() {
    for number in ["90071992547409.91", "1234567890123.4567", "-99999999999999.91"] {
        let is_changed = number.parse::<f64>().unwrap().to_string() != number;
        for (name, content) in
            [("1.csv", format!("id,a\n1,{number}\n")), ("1.jsonl", format!("{{\"id\":1,\"a\":{number}}}"))]
        {
            let result = first(name, content, &[]).1;
            assert_eq!(result.code == 3 && result.stderr.contains("round"), is_changed, "{result:?}");
        }
    }
    publish(&dataset("id,a\n1,0.5\n"), "2.csv", "id,a\n1,88888888888888.93\n", &[])
        .fails(0, &["88888888888888.93", "is rounded"]);
}

/// Both numbers give the same float, for which Python and JavaScript print the first.
#[test]
fn a_float_between_two_shortest_texts_keeps_the_even_one() {
    first("1.csv", "id,a\n1,88888888888888.12\n", &[]).1.succeeds();
    first("1.jsonl", r#"{"id":1,"a":67.75161743164062}"#, &[]).1.succeeds();
    first("1.csv", "id,a\n1,88888888888888.13\n", &[]).1.fails(3, &["would round"]);
}

#[test]
fn a_clean_file_gets_no_note() {
    let files = [
        "id,name\n#ff0000,red\n#00ff00,green\n",
        "id,phone\nAnn Lee,a1\nUniversity of New South Wales,\n",
        "id\n*.example\n-x\n",
        "id,path,rule\n1,C:\\temp\\new,\"{\"\"a\"\":\"\"x\\ny\"\"}\"\n2,\\\\host\\share,\\d+\n",
        "id,mass\n1,1.98892E+30\n2,1.234567E+12\n3,0.30000000000000004\n4,0.10000000000000001\n",
        "id,tag\n-1,#1\n2,#tea!\n",
    ];
    for content in files {
        let (sandbox, result) = first("1.csv", content, &[]);
        assert_eq!(result.stderr.lines().count(), 2, "{result:?}");
        assert_eq!(publish(&sandbox, "2.csv", content, &[]).succeeds().stderr, "");
    }
}

#[test]
fn a_long_message_or_tag_is_not_blamed_on_the_data() {
    let long = "m".repeat(4097);
    for option in [format!("--message={long}"), format!("--tag=note={long}")] {
        first("1.csv", "id\n1\n", &[&option]).1.fails(3, &["at most 4096 bytes; shorten it"]);
    }
}
