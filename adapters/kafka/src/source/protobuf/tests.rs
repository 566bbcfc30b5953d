//! The limits, and the encodings that no usual serializer writes. The suite `kafka` compares values with Google's
//! decoder.

use super::super::kind::Field;
use super::*;

const INT32: u64 = 5;
const STRING: u64 = 9;
const MESSAGE: u64 = 11;
const OPTIONAL: u64 = 1;
const REPEATED: u64 = 3;

fn varint(mut number: u64) -> Vec<u8> {
    let mut out = Vec::new();
    while number > 127 {
        out.push(number as u8 | 128);
        number >>= 7;
    }
    [out, vec![number as u8]].concat()
}

fn integer(number: u64, value: u64) -> Vec<u8> {
    [varint(number << 3), varint(value)].concat()
}

fn delimited(number: u64, bytes: impl AsRef<[u8]>) -> Vec<u8> {
    [&varint(number << 3 | 2), &varint(bytes.as_ref().len() as u64), bytes.as_ref()].concat()
}

/// Returns a field of a `DescriptorProto`. `target` is the name of its message type, if it has any.
fn field(name: &str, number: u64, (label, code): (u64, u64), target: &str) -> Vec<u8> {
    let parts = [delimited(1, name), integer(3, number), integer(4, label), integer(5, code)];
    delimited(2, [parts.concat(), delimited(6, format!(".{target}"))].concat())
}

fn message(name: &str, fields: &[Vec<u8>]) -> Vec<u8> {
    delimited(4, [delimited(1, name), fields.concat()].concat())
}

fn set(package: &str, messages: &[Vec<u8>]) -> Vec<u8> {
    delimited(
        1,
        [delimited(1, "a.proto"), delimited(2, package), messages.concat(), delimited(12, "proto3")].concat(),
    )
}

/// Decodes `message M { int32 a = 1; string b = 2; repeated int32 c = 4; repeated M m = 5; }`.
fn decode(bytes: &[u8]) -> Result<String, String> {
    let fields = [
        field("a", 1, (OPTIONAL, INT32), ""),
        field("b", 2, (OPTIONAL, STRING), ""),
        field("c", 4, (REPEATED, INT32), ""),
        field("m", 5, (REPEATED, MESSAGE), "M"),
    ];
    let json = decode_protobuf(&set("", &[message("M", &fields)]), "M", bytes, 10_000)?;
    Ok(String::from_utf8(json).unwrap())
}

#[track_caller]
fn assert_refused<T: std::fmt::Debug>(result: Result<T, String>, reason: &str) {
    let error = result.unwrap_err();
    assert!(error.contains(reason), "{error}");
}

/// The bytes are those of the examples in Protobuf's guide to the encoding.
#[test]
fn lists_may_be_packed_or_not_and_unknown_groups_are_skipped() {
    let (scalars, packed) = (b"\x08\x96\x01\x12\x07testing", b"\x22\x06\x03\x8e\x02\x9e\xa7\x05");
    let group = b"\x43\x08\x02\x1a\x03foo\x44";
    let json = decode(&[&scalars[..], b"\x20\x01", group, packed].concat());
    assert_eq!(json.unwrap(), r#"{"a":150,"b":"testing","c":[1,3,270,86942],"m":[]}"#);
}

#[test]
fn malformed_messages_are_refused() {
    for (bytes, reason) in [
        (&b"\x08\x96"[..], "truncated"),
        (b"\x12\xff\xff\xff\xff\xff\xff\xff\xff\x7f", "truncated"),
        (b"\x22\x01\x80", "field c: expected more bytes"),
        (b"\x08\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01", "at most 10 bytes"),
        (b"\x02\x00", "a field number"),
        (b"\x0e", "a wire type"),
        (b"\x44", "the end of a group"),
        (b"\x43\x4c", "the end of another group"),
        (b"\x2a\x02\x10\x01", "field m.b: expected a length-delimited value"),
        // The second string replaces the first, but readers of the raw bytes would fail.
        (b"\x12\x01\xff\x12\x00", "invalid UTF-8"),
        (b"\x00\x00\x00\x00\x01", "message indexes"),
        (b"\x00\x00\x00\x00\x01\x01", "message indexes"),
        (b"\x00\x00\x00\x00\x01\xfe\xff\xff\xff\x0f\x02", "message indexes"),
    ] {
        assert_refused(decode(bytes), reason);
    }
}

#[test]
fn messages_are_limited_in_depth_and_length() {
    let nested = |levels| (1..levels).fold(Vec::new(), |inner, _| delimited(5, inner));
    decode(&nested(32)).unwrap();
    assert_refused(decode(&nested(33)), "at most 32 levels");
    assert_refused(decode(&[0x43; 33]), "at most 32 levels");

    // The tag and the length of this unknown field take five bytes.
    let padded = |length: usize| delimited(9, vec![0; length - 5]);
    decode(&padded(16 << 20)).unwrap();
    assert_refused(decode(&padded((16 << 20) + 1)), "at most 16777216 bytes of Protobuf");
}

#[test]
fn defaults_and_replaced_values_count_towards_the_limit_on_json() {
    decode(&b"\x2a\x00".repeat(300)).unwrap();
    assert_refused(decode(&b"\x2a\x00".repeat(400)), "at most 10000 bytes of JSON");
    assert_refused(decode(&b"\x12\x00".repeat(6000)), "at most 10000 bytes of JSON");
}

#[test]
fn times_beyond_their_range_are_refused() {
    let (timestamp, duration) = (scalars::push_timestamp, scalars::push_duration);
    for (seconds, nanos) in [(-62_135_596_801, 0), (0, -1), (0, 1_000_000_000), (i64::MAX, 0)] {
        assert!(timestamp(seconds, nanos, &mut Vec::new()).is_err(), "{seconds} s, {nanos} ns");
    }
    for (seconds, nanos) in [(9_223_372_036, 854_775_808), (1, -1), (0, i32::MIN), (i64::MIN, 0)] {
        assert!(duration(seconds, nanos, &mut Vec::new()).is_err(), "{seconds} s, {nanos} ns");
    }
}

#[test]
fn schemas_are_limited_in_depth_and_size() {
    let chain = |length: usize, uses: u64| {
        let link = |at: usize| {
            let next =
                |number| field(&format!("f{number}"), number, (OPTIONAL, MESSAGE), &format!("M{}", at + 1));
            message(&format!("M{at}"), &(1..=uses).filter(|_| at < length).map(next).collect::<Vec<_>>())
        };
        decode_protobuf(&set("", &(0..=length).map(link).collect::<Vec<_>>()), "M0", &[], 100)
    };
    chain(128, 1).unwrap();
    assert_refused(chain(129, 1), "more than 128 levels");
    assert_refused(chain(40, 2), "more than 100000 types");
    assert_refused(
        decode_protobuf(&set(&"p".repeat(1023), &[message("M", &[])]), "M", &[], 100),
        "1024 bytes",
    );
}

#[test]
fn damaged_descriptor_sets_are_refused() {
    let (a, entry) = (field("a", 1, (OPTIONAL, INT32), ""), delimited(7, integer(7, 1)));
    let load = |messages: &[Vec<u8>]| decode_protobuf(&set("", messages), "M", &[], 100);
    for (fields, reason) in [
        (vec![a.clone(), field("b", 1, (OPTIONAL, INT32), "")], "no name or number of its own"),
        (vec![a.clone(), field("a", 2, (OPTIONAL, INT32), "")], "no name or number of its own"),
        (vec![field("a", 1, (OPTIONAL, 19), "")], "no known type"),
        (vec![field("a", 1, (OPTIONAL, MESSAGE), "Other")], "lacks the type Other"),
        (vec![a.clone(), entry], "does not have the fields"),
    ] {
        assert_refused(load(&[message("M", &fields)]), reason);
    }
    let timestamp = set("google.protobuf", &[message("Timestamp", std::slice::from_ref(&a))]);
    assert_refused(
        decode_protobuf(&timestamp, "google.protobuf.Timestamp", &[], 100),
        "does not have the fields",
    );
    assert_refused(decode_protobuf(&[], "M", &[], 100), "it has no files");
    load(&[message("M", &[]), message("M", &[])]).unwrap();
    assert_refused(load(&[message("M", &[]), message("M", &[a])]), "two different definitions of M");
}

/// The tag is a sample of the stored format. Add further samples, but do not change it.
#[test]
fn stored_numbers_are_obeyed_and_passed_on() {
    let stored = r#"{"Item":{"key":{"id":1},"value":{"gone":7,"sizes":2,"sizes[].width":3}}}"#;
    let tags = Tags::from([("kafka.numbers.0".to_owned(), stored.to_owned())]);
    let record =
        |name, number, kind| Kind::of_fields(vec![Field { number: Some(number), ..Field::new(name, kind) }]);
    let after = |width| {
        let (mut numbers, sizes) =
            (Numbers::default(), Kind::List(Box::new(record("width", width, Kind::Any))));
        numbers
            .add("Item", (None, &record("sizes", 2, sizes)), &mut Numbers::of(&tags))
            .map(|()| numbers.tags())
    };
    assert_eq!(after(3).unwrap(), tags);
    assert_refused(after(4), "the field sizes[].width has changed its number from 3 to 4");
}

#[test]
fn each_unknown_field_is_reported_once_up_to_a_limit() {
    let (unknown, field) = (UnknownFields::default(), |number| UnknownField { message: "M".into(), number });
    unknown.add(&[field(1), field(1)]);
    assert_eq!(unknown.take_warnings().len(), 1);
    unknown.add(&(1..100).map(field).collect::<Vec<_>>());
    assert_eq!(unknown.take_warnings().len(), 19);
    assert!(unknown.take_warnings().is_empty());
}

mod busy {
    use super::*;

    #[test]
    fn the_definitions_and_members_of_a_set_are_limited() {
        let messages: Vec<_> = (0..=100_000).map(|at| message(&format!("M{at}"), &[])).collect();
        assert_refused(decode_protobuf(&set("", &messages), "M0", &[], 100), "more than 100000 messages");
        let fields: Vec<_> =
            (1..=100_001).map(|at| field(&format!("f{at}"), at, (OPTIONAL, INT32), "")).collect();
        assert_refused(
            decode_protobuf(&set("", &[message("M", &fields)]), "M", &[], 100),
            "more than 100000 fields",
        );
    }
}
