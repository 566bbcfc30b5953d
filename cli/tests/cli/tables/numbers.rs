//! Numbers, bools and nulls in the spellings of people.

use super::{dataset, first, is_unchanged, publish, reads, records};

#[test]
fn points_between_thousands_are_not_decimal_points() {
    let german = "id;stock;price;code\n1;2.500;1.024,50;y\n2;8;-3,25;1.200\n3;1 000 000;7;x\n";
    let numbers = "{'id':1,'stock':2500,'price':1024.5,'code':'y'}{'id':2,'stock':8,'price':-3.25,'code':'1.200'}\
                   {'id':3,'stock':1000000,'price':7.0,'code':'x'}";
    reads(german, &["--decimal-comma"], numbers, &[]);
    reads(german, &[], numbers, &[]);
    reads("id;a;b\n1;2.500;3,5\n2;8;4\n", &[], "{'id':1,'a':2500,'b':3.5}{'id':2,'a':8,'b':4.0}", &[]);
    reads("id;a\n1;2.500\n", &["--thousands"], "{'id':1,'a':2.5}", &[]);
    reads("id;a\n1;2.500\n2;0.75\n", &[], "{'id':1,'a':2.5}{'id':2,'a':0.75}", &[]);
    reads("id,a\n1,2.500\n", &[], "{'id':1,'a':2.5}", &[]);
}

#[test]
fn a_field_of_text_keeps_the_spelling_of_numbers() {
    let content = "id,price\nA,\"1.200,50\"\n";
    let sandbox = first("1.csv", content, &["--column=price=Text"]).0;
    is_unchanged(publish(&sandbox, "2.csv", content, &["--decimal-comma"]));
}

#[test]
fn an_integer_between_commas_may_have_a_comma_between_its_thousands() {
    let sandbox = dataset("id,a\n1,1250\n");
    is_unchanged(publish(&sandbox, "2.csv", "id,a\n1,\"1,250\"\n", &[]));
    publish(&sandbox, "2.csv", "id,a\n1,\"1,25\"\n", &[]).fails(3, &["2.csv:2: field a", "--widen"]);
}

#[test]
fn decimals_may_have_a_decimal_comma() {
    let content = "id;small;large\n1;1.024,5;98.765.432.109.876.543,21\n";
    let options = ["--decimal-comma", "--column=small=decimal(9,2)", "--column=large=decimal(20,2)"];
    let (sandbox, result) = first("1.csv", content, &options);
    result.succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'small':1024.5,'large':'98765432109876543.21'}");
    is_unchanged(publish(&sandbox, "2.csv", content, &["--decimal-comma"]));
}

#[test]
fn a_known_number_shows_its_ambiguous_cell() {
    let sandbox = dataset("id,stock,price\n1,500,0.5\n");
    for cell in ["2.500", "2.000"] {
        let refused = publish(&sandbox, "2.csv", format!("id;stock;price\n1;{cell};1\n"), &[]);
        refused.fails(3, &["2.csv:2: field stock", cell, "--decimal-comma"]);
        assert!(!refused.stderr.contains("--widen"), "{refused:?}");
    }
    publish(&sandbox, "2.csv", "id;stock;price\n1;5;1.5\n", &["--decimal-comma"])
        .fails(3, &["field price", "\"1.5\""]);
    publish(&sandbox, "2.csv", "id;stock;price\n1;5;1.5\n2;5;2,5\n", &[]).fails(3, &["one decimal mark"]);
    publish(&sandbox, "2.csv", "id;stock;price\n1;2.000;1,5\n", &[]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'stock':2000,'price':1.5}");
}

#[test]
fn needless_zeros_are_no_doubt() {
    reads("id,a\n1,0.00012345678901234567000\n", &[], "{'id':1,'a':0.00012345678901234567}", &[]);
    reads("id,a\n1,3\n2,3.0\n", &[], "{'id':1,'a':3.0}{'id':2,'a':3.0}", &[]);
    reads("id,a\n1,4.50\n2,4.50\n3,0.5\n", &[], "{'id':1,'a':4.5}{'id':2,'a':4.5}{'id':3,'a':0.5}", &[]);
}

#[test]
fn other_spellings_count_where_a_number_or_bool_is_expected() {
    let content = "id,on,ratio\n1,t,.25\n2,No,+2.\n3,1,-inf\n";
    let typed = "{'id':1,'on':true,'ratio':0.25}{'id':2,'on':false,'ratio':2.0}{'id':3,'on':true,'ratio':'-Infinity'}";
    reads(content, &["--column=on=Bool", "--column=ratio=Float64"], typed, &[]);
    reads("id,on,phone\n1,t,+4930\n", &[], "{'id':1,'on':'t','phone':'+4930'}", &[]);
    let sandbox = dataset("id,stock\n1,40\n2,-7\n");
    is_unchanged(publish(&sandbox, "2.csv", "id,stock\n1.0,40.00\n2,−7 \n", &[]));
    publish(&sandbox, "2.csv", "id,stock\n1,040\n", &[]).fails(3, &["the cell is \"040\""]);
    publish(&sandbox, "2.csv", "id,stock\n1,40.5\n", &[]).fails(3, &["--widen", "the cell is \"40.5\""]);
}

#[test]
fn a_word_for_null_can_be_limited_to_a_column() {
    let content = "id,land,farms\n1,\"NA\",NA\n2,KE,12\n";
    let rest = "'farms':null}{'id':2,'land':'KE','farms':12}";
    reads(content, &["--null=farms=NA"], &format!("{{'id':1,'land':'NA',{rest}"), &[]);
    reads(content, &["--null=NA"], &format!("{{'id':1,'land':null,{rest}"), &[]);
    first("1.csv", content, &["--null=farm=NA"]).1.fails(0, &["has no column farm,"]);
}

#[test]
fn another_cell_of_the_column_proves_the_decimal_point() {
    first("1.tsv", "id\ta\n1\t2.750\n2\t8\n", &[]).1.fails(3, &["\"2.750\"", "--decimal-comma"]);
    for other in ["0.125", "1234.125", "2.5"] {
        let expected = format!("{{'id':1,'a':2.75}}{{'id':2,'a':{other}}}");
        reads(&format!("id\ta\n1\t2.750\n2\t{other}\n"), &[], &expected, &[]);
    }
}

#[test]
fn a_key_of_whole_floats_names_the_type_for_them() {
    first("1.csv", "id\n4.0\n", &[]).1.fails(3, &["--column id=Int64"]);
    reads("id\n4.0\n", &["--column=id=Int64"], "{'id':4}", &[]);
}

#[test]
fn an_exponent_hides_no_code_and_no_rounding_to_zero() {
    first("1.csv", "id,a\n1,7\n2,12e3\n", &[]).1.fails(3, &["\"12e3\"", "--column a=Text"]);
    first("1.csv", "id,a\n1,1e-400\n", &[]).1.fails(3, &["1e-400", "--column a=decimal"]);
    first("1.jsonl", r#"{"id":1,"a":1e-400}"#, &[]).1.fails(3, &["1e-400", "--column a=decimal"]);
    first("1.csv", "id,a\n1,1e22\n2,5e-324\n3,0e-400\n", &[]).1.succeeds();
}
