//! Notes on damaged files, and none on clean ones.

use super::{dataset, first, publish};

#[track_caller]
fn notes(content: &str, parts: &[&str]) {
    first("1.csv", content, &[]).1.fails(0, parts);
}

#[test]
fn rows_that_are_no_records_are_shown() {
    notes("id\na.example\n# old\n#b.example\n", &["1.csv:3", "\"# old\"", "comments: 2", "--comment '#'"]);
    notes("id,n\na,1\n// b,2\n", &["1.csv:3", "--comment //"]);
    notes(
        "id,n\na,1\n,\n* provisional figures,\nsee page 2,\n",
        &["1.csv:4", "provisional", "--skip-footer 2"],
    );
    notes("id,n\na,1\nTotal,1\n\nSource: the shop,\n", &["1.csv:3", "\"Total\"", "--skip-footer 3"]);
    notes("id,name\n1,a\nID,Name\n2,b\n", &["1.csv:3", "like a header"]);
    notes("id,n,m\n1,2,3\ncode,tins,bags\n2,3,4\n", &["1.csv:3", "like a header", "separate files"]);
}

#[test]
fn skipped_lines_that_look_like_records_are_shown() {
    let read = |content, option| first("1.csv", content, &[option]).1;
    read("id,n\na,1\n\"c,d\",3\nSource: the shop,\n", "--skip-footer=2").fails(0, &["1.csv:3", "skip fewer"]);
    read("# colours\nid,n\n#fff,white\nred,red\n", "--comment=#").fails(0, &["1.csv:3", "\"#fff,white\""]);
    read("id,n\na,1\nprovisional figures,\n", "--skip-footer=1").fails(0, &["1.csv:3", "may be a record"]);
    for (content, option) in [
        ("id,n\na,1\nTotal of all,1\n", "--skip-footer=1"),
        ("#id,n\nid,n\na,1\n# sold out, sorry\n#more\n", "--comment=#"),
    ] {
        let result = read(content, option);
        assert!(!result.stderr.contains("may be a record"), "{result:?}");
    }
}

#[test]
fn no_record_becomes_a_footer_without_a_note() {
    for content in [
        "id\na\nb\nc\n",
        "id,a,b\n1,x,y\n2,x\n3,y\n",
        "id,n\na,1\nTotal,1\nb,2\n",
        "id,n\na,1\ngreen tea,\n# end\n",
        "id,n\na,1\nTotalEnergies,2\nSum,3\n",
    ] {
        first("1.csv", content, &["--skip-footer=2"]).1.fails(0, &["skip fewer lines"]);
    }
}

#[test]
fn no_record_becomes_a_header_without_a_note() {
    for (content, key) in [
        ("apple\npear\n", "--no-key"),
        ("DE,83.5\nFR,68.4\n", "--key=DE"),
        ("a.example\nb.example\n", "--key=a.example"),
    ] {
        publish(&crate::support::Sandbox::new(), "1.csv", content, &["--type=T", key])
            .fails(0, &["1.csv:1", "--names"]);
    }
    first("1.csv", "1,a\n2,b\n", &["--names=id,name", "--skip-lines=1"]).1.fails(0, &["\"1,a\" is skipped"]);
}

#[test]
fn the_traces_of_spreadsheets_are_shown() {
    let sandbox = dataset("id,name,code,n\n1,Assam,x,5\n");
    let later = |row: &str| publish(&sandbox, "2.csv", format!("id,name,code,n\n{row}\n"), &["--dry-run"]);
    later("1,#REF!,x,5").fails(0, &["column name", "\"#REF!\"", "2.csv:2", "--null '#REF!'"]);
    later("1,Assam,\"7,61234E+12\",5").fails(0, &["column code", "7,61234E+12", "rounded"]);
    later("1,Assam,x,7.61234E+12").fails(3, &["7.61234E+12", "export the file again"]);
    notes("id,code\n1,7612345000019\n2,8E+11\n", &["\"8E+11\"", "1.csv:3", "rounded"]);
}

#[test]
fn digits_that_a_float_loses_are_shown() {
    for number in ["90071992547409.91", "1234567890123.4567", "-99999999999999.91"] {
        let is_changed = number.parse::<f64>().unwrap().to_string() != number;
        for (name, content) in
            [("1.csv", format!("id,a\n1,{number}\n")), ("1.jsonl", format!("{{\"id\":1,\"a\":{number}}}"))]
        {
            let result = first(name, content, &[]).1;
            assert_eq!(result.stderr.contains("is rounded"), is_changed, "{result:?}");
        }
    }
    publish(&dataset("id,a\n1,0.5\n"), "2.csv", "id,a\n1,88888888888888.93\n", &[])
        .fails(0, &["88888888888888.93", "rounded to 88888888888888.94", "--column a=Text"]);
}

#[test]
fn escapes_are_shown() {
    for cell in [r"two\nlines", r"D:\\tea", r"\N"] {
        notes(&format!("id\ta\n1\tx\n2\t{cell}\n"), &["1.csv:3", "backslashes", "--escapes"]);
    }
}

#[test]
fn a_column_with_another_spelling_is_shown() {
    let content = |cells: [&str; 2]| format!("id,a\n1,{}\n2,{}\n", cells[0], cells[1]);
    let cases = [
        (["2026-03-04", "2026-11-30"], ["3/4/2026", "11/30/2026"], true),
        (["2026-03-04", "2026-11-30"], ["46085", "46356"], true),
        (["04/03/2026", "30/11/2026"], ["03/04/2026", "11/30/2026"], true),
        (["01234", "90210"], ["1234", "90210"], true),
        (["Assam", "Sencha"], ["ASSAM", "SENCHA"], true),
        (["2026-03-04", "2026-11-30"], ["2027-01-05", "2027-01-06"], false),
        (["Assam", "Sencha"], ["Mate", "Earl Grey"], false),
    ];
    for (old, new, is_respelled) in cases {
        let result = publish(&dataset(&content(old)), "2.csv", content(new), &[]).succeeds();
        assert_eq!(
            result.stderr.matches("changes its spelling").count(),
            usize::from(is_respelled),
            "{result:?}"
        );
        assert!(is_respelled == result.stderr.contains(new[0]), "{result:?}");
    }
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
