//! Advice suits all rows and columns of a file. Where it has two readings, both are named, and no command.

use super::advice::advised;
use super::proposals::proposes;
use super::{dataset, first, publish, reads, records};
use crate::support::Sandbox;

/// Publishes a first version with all options that its notes or its error advise, and compares the records.
#[track_caller]
fn all_advice_gives(content: &str, expected: &str) {
    let message = first("1.csv", content, &[]).1.stderr.replace('\n', ";\n");
    let options: Vec<_> =
        message.match_indices(" --").flat_map(|(at, _)| advised(&message[at..], "")).collect();
    let (sandbox, result) = first("1.csv", content, &options.iter().map(String::as_str).collect::<Vec<_>>());
    result.succeeds();
    assert_eq!(records(&sandbox), expected, "{message}");
}

#[test]
fn the_null_of_a_database_becomes_null_in_all_columns() {
    let content = "id,land,n,on\n1,DE,5,true\n2,FR,6,false\n3,NULL,NULL,NULL\n";
    let expected = "{'id':1,'land':'DE','n':5,'on':true}{'id':2,'land':'FR','n':6,'on':false}\
                    {'id':3,'land':null,'n':null,'on':null}";
    proposes("1.csv", content, &[], "--key id", expected);
}

#[test]
fn the_text_null_gets_a_note_until_an_option_settles_it() {
    let (sandbox, content) = (dataset("id,a\n1,x\n"), "id,a\n1,NULL\n");
    publish(&sandbox, "2.csv", content, &[]).fails(0, &["2.csv:2", "--null a=NULL"]);
    for (option, expected) in
        [("--column=a=Text", "{'id':1,'a':'NULL'}"), ("--null=a=NULL", "{'id':1,'a':null}")]
    {
        assert!(!publish(&sandbox, "2.csv", content, &[option]).succeeds().stderr.contains("--null"));
        assert_eq!(records(&sandbox), expected);
    }
}

#[test]
fn all_words_for_null_of_a_column_are_advised() {
    all_advice_gives("id,a\n1,NA\n2,5\n3,-\n", "{'id':1,'a':null}{'id':2,'a':5}{'id':3,'a':null}");
}

#[test]
fn a_trailer_that_looks_like_a_short_record_has_both_readings() {
    let content = "id,n,m\na1,1,2\nb2,2,3\nTRAILER,2\n";
    let message = first("1.csv", content, &[]).1.stderr;
    let (as_record, as_footer) = message.split_once("if a footer begins in line 4").expect(&message);
    assert!(as_record.contains("--short-rows"), "{message}");
    let options = advised(as_footer, "");
    reads(content, &[&options[0], &options[1]], "{'id':'a1','n':1,'m':2}{'id':'b2','n':2,'m':3}", &[]);
}

#[test]
fn no_option_is_advised_that_is_then_refused() {
    let sandbox = dataset("id;a;b\n1;0.5;0.5\n");
    for (rows, option) in
        [("1;1,5;2.5\n", "--decimal-comma"), ("NULL;1;2\n", "--null"), ("1;2\n2;3;4;5\n", "--short-rows")]
    {
        let refused = publish(&sandbox, "2.csv", format!("id;a;b\n{rows}"), &[]);
        assert!(refused.code == 3 && !refused.stderr.contains(option), "{refused:?}");
    }
}

#[test]
fn no_command_skips_a_record_above_the_header() {
    let refused = first("1.csv", "c,,\nid,n,m\na,1,2\n", &[]).1;
    refused.fails(3, &["move any records", "--skip-lines 1"]);
    assert!(!refused.stderr.contains("command below"), "{refused:?}");
}

#[test]
fn no_command_guesses_the_header_among_texts() {
    for content in [
        "company\nAcme\nBirch Ltd\nCedar, Inc.\nDune, LLC\nElm, Ltd.\n",
        "Stock list,\nfruit,colour\napple,red\npear,green\nplum,blue\n",
    ] {
        let refused = publish(&Sandbox::new(), "1.csv", content, &[]);
        assert!(refused.code != 0 && !refused.stderr.contains("command below"), "{refused:?}");
    }
}

#[test]
fn a_job_is_told_when_its_skipped_lines_change() {
    let sandbox = dataset("id,cost,price\na,1,10\n");
    publish(&sandbox, "2.csv", "id,cost,price\na,1,10\nb,2,20\n", &["--skip-lines=2"])
        .fails(3, &["among the skipped lines"]);
    for (header, has_moved) in [("id,cost,price", false), ("id,price,cost", true)] {
        let content = format!("{header}\n--,--,--\na,1,10\n");
        let result = publish(&sandbox, "2.csv", content, &["--skip-lines=2", "--names=id,cost,price"]);
        assert_eq!(result.stderr.contains("in another order"), has_moved, "{result:?}");
    }
}

#[test]
fn the_null_of_mysql_is_noted_beside_other_backslashes() {
    all_advice_gives(
        "id,a,b\n1,C:\\dir,x\n2,y,\\N\n",
        r"{'id':1,'a':'C:\\dir','b':'x'}{'id':2,'a':'y','b':null}",
    );
}

#[test]
fn a_command_that_stores_numbers_as_text_comes_with_the_note_on_their_type() {
    publish(&Sandbox::new(), "1.csv", "id,a\n1,.19\n", &[])
        .fails(2, &["command below", "--column a=Float64"]);
    publish(&Sandbox::new(), "1.csv", "id,a\n1,5\n2,6\n3,unknown\n", &[])
        .fails(2, &["command below", "--null a=unknown"]);
}

mod busy {
    use super::*;

    #[test]
    fn fractions_without_a_zero_stay_text_until_they_get_their_type() {
        reads("id,a\n1,.19\n", &[], "{'id':1,'a':'.19'}", &["--column a=Float64"]);
        all_advice_gives("id,a\n1,2.5\n2,3\n3,-.5\n", "{'id':1,'a':2.5}{'id':2,'a':3.0}{'id':3,'a':-0.5}");
        all_advice_gives("id,a\n1,NULL\n2,.1900\n", "{'id':1,'a':null}{'id':2,'a':0.19}");
        all_advice_gives("id,a\n1,.1234567890123456789\n", "{'id':1,'a':'0.1234567890123456789'}");
        all_advice_gives("id\n.5\n", "{'id':'0.5'}");
    }

    #[test]
    fn fractions_with_a_comma_and_without_a_zero_stay_text_until_they_get_their_type() {
        let (content, numbers) = ("id;a\n1;2,5\n2;-,19\n", "{'id':1,'a':2.5}{'id':2,'a':-0.19}");
        reads(
            content,
            &["--decimal-comma"],
            "{'id':1,'a':'2,5'}{'id':2,'a':'-,19'}",
            &["--column a=Float64"],
        );
        all_advice_gives(content, numbers);
        all_advice_gives("id;a\n1;,1234567890123456789\n", "{'id':1,'a':'0.1234567890123456789'}");

        let sandbox = dataset("id,a\n1,0.5\n");
        let options = advised(&publish(&sandbox, "2.csv", content, &[]).stderr, "");
        publish(&sandbox, "2.csv", content, &[&options[0]]).succeeds();
        assert_eq!(records(&sandbox), numbers);
    }

    #[test]
    fn the_null_of_a_database_client_becomes_null_in_all_columns() {
        let expected = "{'id':1,'land':'DE','n':5}{'id':2,'land':'FR','n':6}{'id':3,'land':'IT','n':7}\
                        {'id':4,'land':null,'n':null}";
        for null in ["(null)", "[NULL]", "<null>"] {
            let content = format!("id,land,n\n1,DE,5\n2,FR,6\n3,IT,7\n4,{null},{null}\n");
            proposes("1.csv", content, &[], "--key id", expected);
        }
    }

    #[test]
    fn a_last_row_that_differs_from_all_others_gets_a_note_and_no_command() {
        let expected = "{'id':'T-1','name':'a','n':5}{'id':'T-2','name':'b','n':6}";
        for last in [",,11", "Subtotal,,11", "Record count: 2,,", "EOF,,", "TRAILER,2,", "TRAILER,2,end"] {
            let content = format!("id,name,n\nT-1,a,5\nT-2,b,6\n{last}\n");
            let refused = publish(&Sandbox::new(), "1.csv", &content, &[]);
            assert!(refused.code != 0 && !refused.stderr.contains("command below"), "{refused:?}");
            let options = advised(refused.stderr.split_once("1.csv:4").expect(last).1, "");
            reads(&content, &[&options[0], &options[1]], expected, &[]);
        }
    }

    #[test]
    fn a_last_record_with_an_empty_cell_is_no_footer() {
        for rows in ["Assam,5\nSencha,6\nEarl Grey,", "Assam,\nSencha,6\nEOF,", "Assam,5\nUSA,6\nUK,"] {
            let result = first("1.csv", format!("id,n\n{rows}\n"), &[]).1.succeeds();
            assert!(!result.stderr.contains("--skip-footer"), "{result:?}");
        }
    }

    #[test]
    fn a_summary_or_table_below_an_empty_line_gets_a_note_and_no_command() {
        let expected = "{'id':'T-1','name':null,'n':5}{'id':'T-2','name':'b','n':6}";
        for rest in [
            "\nregion,manager,sales\nNorth,x,10\n",
            "\nregion,sales\nNorth,10\n",
            "\nAverage,,5\nMax,,6\n",
            "\nAverage,,5\nTotal,,11\n",
            ",,\nReport:,Teas,\nRun by:,job,\n",
        ] {
            let content = format!("id,name,n\nT-1,,5\nT-2,b,6\n{rest}");
            let refused = publish(&Sandbox::new(), "1.csv", &content, &[]);
            assert!(refused.code != 0 && !refused.stderr.contains("command below"), "{refused:?}");
            let options = advised(refused.stderr.split_once("if a footer").expect(rest).1, "");
            reads(&content, &[&options[0], &options[1]], expected, &[]);
        }
    }

    #[test]
    fn no_option_is_advised_for_headings_and_sums_among_the_records() {
        for (rest, note) in [
            ("\nBlack teas,\nT-3,7\n", "1.csv:5: the row below the empty line"),
            ("Green Total,11\nT-3,7\nBlack Total,7\nGrand Total,18\n", "1.csv:4: the row \"Green Total\""),
            ("Subtotal,11\nT-3,7\nSubtotal,7\n", "1.csv:4: the row \"Subtotal\""),
        ] {
            let refused = publish(&Sandbox::new(), "1.csv", format!("id,n\nT-1,5\nT-2,6\n{rest}"), &[]);
            assert!(refused.code != 0 && refused.stderr.contains(note), "{refused:?}");
            assert!(!refused.stderr.contains("command below"), "{refused:?}");
            assert!(!refused.stderr.contains("--skip-footer"), "{refused:?}");
        }
    }

    #[test]
    fn a_second_header_below_keys_without_digits_gets_a_note() {
        let content = "id,name,n\nAssam,a,5\nSencha,b,6\n\nRegion,Manager,Sales\nNorth,x,10\n";
        first("1.csv", content, &[]).1.fails(0, &["1.csv:5: the row below the empty line", "further tables"]);
    }

    #[test]
    fn an_empty_line_alone_begins_no_footer() {
        for rows in [
            "Assam,a\nSencha,b\n\nMate,c\n",
            "T-1,a\nT-2,b\n\nT-3,\n",
            "Assam,a\n\nSencha,\n\nMate,\n",
            "Assam,a\nSencha,\"b\n\nand more\"\nMate,\n",
            "T-1,a\nT-2,b\n\nid,name\nT-3,c\n",
            "Assam,a\nSencha,b\n# and more\nMate,\n",
        ] {
            let (sandbox, result) = first("1.csv", format!("id,name\n{rows}"), &["--comment=#"]);
            assert!(!result.stderr.contains("counts as a record"), "{result:?}");
            assert_eq!(records(&sandbox).matches("'id'").count(), 3, "{rows}");
        }
    }

    #[test]
    fn a_whole_footer_is_advised() {
        let expected = "{'id':'a1','n':null,'m':null}{'id':'b2','n':2,'m':3}";
        all_advice_gives("id,n,m\na1,\nb2,2,3\n(2 rows)\n", expected);
        for end in ["\n", ",,\n"] {
            let footer = ["Open orders", "Copyright 2026 by the shop.", "Shop", ""].join(end);
            all_advice_gives(&format!("id,n,m\na1,,\nb2,2,3\n\n{footer}"), expected);
        }
        for footer in ["Total,2,3\nPrinted on Monday,,", "Report total,2,3\n", "End of report,,\n"] {
            all_advice_gives(&format!("id,n,m\na1,,\nb2,2,3\n{footer}"), expected);
        }
        let long = format!("id,n,m\na1,,\nb2,2,3\n{}", "* see the terms\n".repeat(30));
        proposes("1.csv", long, &[], "--skip-footer 30 --key id", expected);
    }

    #[test]
    fn no_option_is_advised_that_suits_only_some_cells() {
        for cells in [
            "1 2 3 <5",
            "1 2 3 NA EU AS",
            ".5 .6 large",
            ".5 true",
            "1,5 2.25",
            "1,5 $2",
            ",5 2.25",
            ",5 .5",
            "7 1.2.3.4 host",
        ] {
            let rows: Vec<_> =
                cells.split(' ').enumerate().map(|(id, cell)| format!("{id}|{cell}\n")).collect();
            let result = first("1.csv", format!("id|a\n{}", rows.concat()), &[]).1.succeeds();
            assert!(!result.stderr.contains(" --"), "{cells}: {result:?}");
        }
    }

    #[test]
    fn two_readings_get_no_command() {
        for (content, readings) in [
            ("id,n\na,1\nb,2\nEND\n", ["--short-rows", "--skip-footer 1"]),
            ("id,n,m\nAcme,1,a\nBank of the North,4\n", ["--short-rows", "--skip-footer 1"]),
            ("id,n,m\nSoap,1,a\nTotal care paste,4\n", ["--short-rows", "--skip-footer 1"]),
            ("id,a\n1,null\n2,x\n", ["--null a=null", "--column a=Text"]),
            ("id,n\na,1\nb\n(2 rows)\n", ["--short-rows", "--skip-footer 2"]),
            ("id,n\na,1\nGreen teas\nb,2\n", ["--short-rows", "if line 3 is no record"]),
            ("id,a,n\nx,one\ntwo,5\ny,b,2\n", ["--short-rows", "goes on in the next line"]),
            ("id,n\na,1\nb,2\nTotal,3\n", ["counts as a record", "--skip-footer 1"]),
            ("id,n\na,1\nEarl Grey,2,5\n", ["--skip-footer 1", "if it is a record"]),
            ("id,land,n\n1,NA,NA\n2,KE,5\n", ["--null land=NA", "--column land=Text"]),
            ("id,a\n1,NULL\n2,x\n", ["--null a=NULL", "--column a=Text"]),
            ("id,a,n\n1,NULL,NULL\n2,\"NULL\",5\n", ["with and without quotes", "empty the cells"]),
            ("id,n\n1,\"1,250\"\n", ["--thousands", "--decimal-comma"]),
        ] {
            let refused = publish(&Sandbox::new(), "1.csv", content, &[]);
            assert!(refused.code != 0 && !refused.stderr.contains("command below"), "{refused:?}");
            assert!(readings.iter().all(|reading| refused.stderr.contains(reading)), "{refused:?}");
        }
    }
}
