//! The notes on changed, lost and invented values do not end with the first version.

use super::{dataset, first, publish};

#[test]
fn a_file_gets_its_note_in_each_version() {
    for (name, content, note) in [
        ("1.csv", "id,n\n1,1.10\n2,1.1\n", r#""1.10" and "1.1""#),
        ("1.csv", "id,n\n1,12E3\n2,1.5\n", "\"12E3\" in"),
        ("1.csv", "id,w,h\nunit,kg,cm\na,1,2\nb,3,4\n", "looks like a header"),
        ("1.csv", "id,2.5\nb,4\nc,6\n", "is taken for the header"),
        ("1.json", r#"{"id":"all","items":[{"id":1},{"id":2}]}"#, "becomes one record"),
    ] {
        let (sandbox, result) = first(name, content, &[]);
        result.fails(0, &[note]);
        publish(&sandbox, name, content, &[]).fails(0, &[note]);
    }
}

#[test]
fn a_code_in_a_column_of_numbers_gets_a_note_unless_the_type_is_given() {
    let sandbox = dataset("id,n,x\n1,5,1.5\n");
    for (name, content, note, given) in [
        ("2.csv", "id,n,x\n1,+4930,1.5\n", "\"+4930\" in", "--column=n=Int64"),
        ("2.csv", "id,n,x\n1,5,7e2\n", "\"7e2\" in", "--column=x=Float64"),
        ("2.json", r#"{"id":1,"n":5,"x":"12E3"}"#, "12E3", "--column=x=Float64"),
    ] {
        publish(&sandbox, name, content, &[]).fails(0, &[note, "=Text and widen"]);
        assert!(!publish(&sandbox, name, content, &[given]).succeeds().stderr.contains(note), "{content}");
    }
}
