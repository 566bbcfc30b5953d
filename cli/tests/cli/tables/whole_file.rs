//! A file with two readings gets both of them in its error, and no command.

use super::{dataset, first, publish, reads, records};
use crate::support::Sandbox;

#[test]
fn a_key_is_not_advised_to_be_null() {
    let refused = publish(&dataset("id;a\n1;0.5\n"), "2.csv", "id;a\nNULL;1\n", &[]);
    assert!(refused.code == 3 && !refused.stderr.contains("--null"), "{refused:?}");
}

#[test]
fn a_last_record_with_an_empty_cell_is_no_footer() {
    for rows in ["Assam,5\nSencha,6\nEarl Grey,", "Assam,\nSencha,6\nEOF,"] {
        first("1.csv", format!("id,n\n{rows}\n"), &[]).1.succeeds();
    }
    reads("id,a,b\n1,x,y\n2,,\n", &[], "{'id':1,'a':'x','b':'y'}{'id':2,'a':null,'b':null}", &[]);
}

mod busy {
    use super::*;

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
            let sandbox = first("1.csv", format!("id,name\n{rows}"), &["--comment=#"]).0;
            assert_eq!(records(&sandbox).matches("'id'").count(), 3, "{rows}");
        }
    }

    #[test]
    fn two_readings_get_no_command() {
        for (content, readings) in [
            ("id,n\na,1\nb,2\nEND\n", ["--short-rows", "--skip-footer 1"]),
            ("id,n,m\nAcme,1,a\nBank of the North,4\n", ["--short-rows", "--skip-footer 1"]),
            ("id,n\na,1\nb\n(2 rows)\n", ["--short-rows", "--skip-footer 2"]),
            ("id,n\na,1\nb,2\nTotal,3\n", ["--all-rows", "--skip-footer 1"]),
            ("id,name,n\na,x,1\nb,y,2\n,,3\n", ["--all-rows", "--skip-footer 1"]),
            ("id,n\nT-1,5\n\nBlack teas,\nT-3,7\n", ["--all-rows", "remove such rows"]),
            ("id,a\n1,NULL\n2,x\n", ["--null a=NULL", "--column a=Text"]),
            ("id,n\n1,\"1,250\"\n", ["--thousands", "--decimal-comma"]),
            ("company\nAcme\nCedar, Inc.\nDune, LLC\n", ["1.csv:3", "one for each column"]),
        ] {
            let refused = publish(&Sandbox::new(), "1.csv", content, &[]);
            assert!(refused.code != 0 && !refused.stderr.contains("command below"), "{refused:?}");
            assert!(readings.iter().all(|reading| refused.stderr.contains(reading)), "{refused:?}");
        }
    }
}
