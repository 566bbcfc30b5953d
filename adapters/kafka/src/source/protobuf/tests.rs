//! The limits, and the encodings that no usual serializer writes. The suite `kafka` compares values with Google's
//! decoder.

use super::super::long_tag;
use super::*;

const INT64: u64 = 3;
const UINT64: u64 = 4;
const INT32: u64 = 5;
const STRING: u64 = 9;
const MESSAGE: u64 = 11;
const BYTES: u64 = 12;
const UINT32: u64 = 13;
const ENUM: u64 = 14;
const SFIXED32: u64 = 15;
const SINT32: u64 = 17;
const SINT64: u64 = 18;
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
    let target = if target.is_empty() { Vec::new() } else { delimited(6, format!(".{target}")) };
    delimited(2, [parts.concat(), target].concat())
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
        (&b"\x08\x96"[..], "invalid varint"),
        (b"\x12\xff\xff\xff\xff\xff\xff\xff\xff\x7f", "buffer underflow"),
        (b"\x22\x01\x80", "invalid varint"),
        (b"\x08\x80\x80\x80\x80\x80\x80\x80\x80\x80\x80\x01", "invalid varint"),
        (b"\x02\x00", "invalid tag"),
        (b"\x0e", "invalid wire type"),
        (b"\x44", "invalid wire type: EndGroup"),
        (b"\x43\x4c", "unexpected end group"),
        (b"\x2a\x02\x10\x01", "invalid wire type: Varint"),
        // The second string replaces the first, but readers of the raw bytes would fail.
        (b"\x12\x01\xff\x12\x00", "not UTF-8"),
        (b"\x00\x00\x00\x00\x01", "message indexes"),
        (b"\x00\x00\x00\x00\x01\x01", "message indexes"),
        (b"\x00\x00\x00\x00\x01\xfe\xff\xff\xff\x0f\x02", "message indexes"),
        // These prefixes lack the indexes, so the first fields are taken for them.
        (b"\x00\x00\x00\x00\x01\x08\x01\x20\x02\x20\x20\x02", "no valid indexes"),
        (b"\x00\x00\x00\x00\x01\x08\x02\x20\x02\x20\x02\x20", "has Confluent's framing"),
    ] {
        assert_refused(decode(bytes), reason);
    }
}

/// The library took the value of a varint for the length of an entry, so a number became an entry of the map.
#[test]
fn the_entries_of_a_map_are_checked_like_other_messages() {
    let parts = [field("key", 1, (OPTIONAL, INT32), ""), field("value", 2, (OPTIONAL, STRING), "")];
    let entry = message("Entry", &[parts.concat(), delimited(7, integer(7, 1))]);
    let types = Types::read(&set("", &[message("M", &[field("a", 1, (REPEATED, MESSAGE), "Entry")]), entry]))
        .unwrap();
    let root = settings::root(&types, types.pool.get_message_by_name("M").unwrap()).unwrap();
    let decode = |bytes: &[u8]| {
        let (transcoder, _) = transcode(&root, bytes, 100)?;
        let unknown: Vec<_> = transcoder.unknown.iter().map(|field| field.number).collect();
        Ok((String::from_utf8(transcoder.json).unwrap(), unknown))
    };
    assert_refused(decode(&integer(1, 0)), "invalid wire type: Varint");
    assert_refused(decode(b"\x0d\x00\x10\x80\x01"), "invalid wire type: ThirtyTwoBit");
    assert_refused(decode(&delimited(1, integer(1, 1 << 32))), "an integer of 32 bits");

    // The last entry of a key counts, and an absent part has its default.
    let entries =
        [[integer(1, 7), delimited(2, "old")], [integer(1, 7), integer(3, 1)], [vec![], delimited(2, "x")]];
    let (json, unknown) = decode(&entries.map(|parts| delimited(1, parts.concat())).concat()).unwrap();
    assert_eq!(json, r#"{"a":[{"key":"0","value":"x"},{"key":"7","value":""}]}"#);
    assert_eq!(unknown, [3]);
}

#[test]
fn an_error_quotes_no_value() {
    let error = decode(&varint(4_111_111_111_111_111)).unwrap_err();
    assert_eq!(
        error,
        "invalid Protobuf for M: invalid key value; it may be cut off, or have another format or type"
    );
}

#[test]
fn messages_are_limited_in_depth_and_length() {
    let nested = |levels| (1..levels).fold(Vec::new(), |inner, _| delimited(5, inner));
    decode(&nested(32)).unwrap();
    assert_refused(decode(&nested(33)), "at most 32 levels");
    assert_refused(decode(&[0x43; 200]), "recursion limit");

    // The tag and the length of this unknown field take five bytes.
    let padded = |length: usize| delimited(9, vec![0; length - 5]);
    decode(&padded(16 << 20)).unwrap();
    assert_refused(decode(&padded((16 << 20) + 1)), "at most 16777216 bytes of Protobuf");
}

#[test]
fn defaults_count_towards_the_limit_on_json() {
    decode(&b"\x2a\x00".repeat(300)).unwrap();
    assert_refused(decode(&b"\x2a\x00".repeat(400)), "at most 10000 bytes of JSON");
}

#[test]
fn times_beyond_their_range_are_refused() {
    let (timestamp, duration) = (scalars::push_timestamp, scalars::push_duration);
    for (seconds, nanos) in [(-62_135_596_801, 0), (0, -1), (0, 1_000_000_000), (i64::MAX, 0)] {
        assert!(timestamp(seconds, nanos, &mut Vec::new()).is_err(), "{seconds} s, {nanos} ns");
    }
    for (seconds, nanos) in [(9_223_372_036, 854_775_808), (1, -1), (0, i64::MIN), (i64::MIN, 0)] {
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
}

#[test]
fn damaged_descriptor_sets_are_refused() {
    let (a, entry) = (field("a", 1, (OPTIONAL, INT32), ""), delimited(7, integer(7, 1)));
    let load = |messages: &[Vec<u8>]| decode_protobuf(&set("", messages), "M", &[], 100);
    for (fields, reason) in [
        (vec![a.clone(), field("b", 1, (OPTIONAL, INT32), "")], "already used"),
        (vec![a.clone(), field("a", 2, (OPTIONAL, INT32), "")], "conflicts with field"),
        (vec![field("a", 1, (OPTIONAL, MESSAGE), "Other")], "is not defined"),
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
    decode_protobuf(&set("", &[message("M", &[])]).repeat(2), "M", &[], 100).unwrap();
    assert_refused(load(&[message("M", &[]), message("M", &[a])]), "defined twice");
}

#[test]
fn editions_are_refused_only_in_the_types_that_are_used() {
    let file = [delimited(1, "b.proto"), message("New", &[]), delimited(12, "editions")];
    let both = [set("", &[message("M", &[])]), delimited(1, file.concat())].concat();
    assert_eq!(decode_protobuf(&both, "M", &[], 100).unwrap(), b"{}");
    assert_refused(decode_protobuf(&both, "New", &[], 100), "b.proto uses editions");
}

/// Returns the tags after `earlier` for the record type `Item`, whose message is `M` among these definitions.
fn tags_after(earlier: &Tags, definitions: &[Vec<u8>]) -> Result<Tags, String> {
    let types = Types::read(&set("", definitions))?;
    let kind = kinds::of_root(&types.pool.get_message_by_name("M").unwrap())?;
    let mut numbers = Numbers::default();
    numbers.add("Item", (None, &kind), &mut Numbers::of(earlier))?;
    Ok(numbers.tags())
}

fn enumeration(name: &str, values: &[(&str, u64)]) -> Vec<u8> {
    let value =
        |(name, number): &(&str, u64)| delimited(2, [delimited(1, name), integer(2, *number)].concat());
    let has_alias = values.iter().any(|(name, _)| *name == "ALIAS");
    let options = delimited(3, integer(2, has_alias.into()));
    delimited(5, [delimited(1, name), values.iter().flat_map(value).collect(), options].concat())
}

/// The tag is a sample of the stored format. Add further samples, but do not change it.
#[test]
fn stored_numbers_are_obeyed_and_passed_on() {
    let stored = concat!(
        r#"{"Item":{"key":{"id":[1,"string"]},"value":{"gone":[7,"enum",99],"sizes":[2,"repeated message"],"#,
        r#""sizes[].width":[3,"int32"]},"enums":{"99":{"-1":"OFF","0":"ON"}}}}"#
    );
    let tags = long_tag::parts("kafka.numbers.", stored);
    let after = |name, number, more: &[Vec<u8>]| {
        let item = message("M", &[field("sizes", 2, (REPEATED, MESSAGE), "Size"), more.concat()]);
        let size = message("Size", &[field(name, number, (OPTIONAL, INT32), "")]);
        tags_after(&tags, &[item, size, enumeration("E", &[("OFF", 0)])])
    };
    assert_eq!(after("width", 3, &[]).unwrap(), tags);
    assert_refused(after("width", 4, &[]), "the field sizes[].width has changed its number from 3 to 4");
    assert_refused(after("depth", 3, &[]), "the field sizes[].depth has taken its number 3");
    assert_refused(after("width", 3, &[field("gone", 7, (OPTIONAL, ENUM), "E")]), "restore OFF = -1");
    // Each message has its own numbers.
    after("depth", 7, &[]).unwrap();
}

#[test]
fn a_type_may_only_be_widened() {
    let change = |old, new| {
        let item = |declared| [message("M", &[field("a", 1, declared, "")])];
        tags_after(&tags_after(&Tags::new(), &item(old))?, &item(new))
    };
    for label in [OPTIONAL, REPEATED] {
        for (narrow, wide) in [(INT32, INT64), (UINT32, UINT64), (UINT32, INT64), (SINT32, SINT64)] {
            change((label, narrow), (label, wide)).unwrap();
            assert_refused(change((label, wide), (label, narrow)), "the field a has changed its type");
        }
        for (old, new) in [(INT32, SINT32), (INT32, UINT64), (INT32, SFIXED32), (STRING, BYTES)] {
            assert_refused(change((label, old), (label, new)), "the field a has changed its type");
        }
    }
    assert_refused(change((REPEATED, STRING), (OPTIONAL, STRING)), "from repeated string to string");
}

#[test]
fn the_keys_and_values_of_a_map_keep_their_types() {
    let item = |key, value| {
        let (key, value) = (field("key", 1, (OPTIONAL, key), ""), field("value", 2, (OPTIONAL, value), ""));
        let entry = message("Entry", &[key, value, delimited(7, integer(7, 1))]);
        [message("M", &[field("a", 1, (REPEATED, MESSAGE), "Entry")]), entry]
    };
    let tags = tags_after(&Tags::new(), &item(INT32, INT32)).unwrap();
    tags_after(&tags, &item(INT64, INT64)).unwrap();
    assert_refused(tags_after(&tags, &item(SINT32, INT32)), "to map from sint32 to int32");
    assert_refused(tags_after(&tags, &item(INT32, SINT32)), "to map from int32 to sint32");
}

#[test]
fn an_enum_may_only_get_further_values() {
    let after = |tags: &Tags, values: &[(&str, u64)]| {
        tags_after(tags, &[message("M", &[field("a", 1, (OPTIONAL, ENUM), "E")]), enumeration("E", values)])
    };
    let first = after(&Tags::new(), &[("ACTIVE", 0), ("BLOCKED", 1)]).unwrap();
    let shifted = after(&first, &[("UNKNOWN", 0), ("ACTIVE", 1), ("BLOCKED", 2)]);
    assert_refused(shifted, "ACTIVE in older messages would become UNKNOWN");
    let second = after(&first, &[("ACTIVE", 0), ("NEW", 2), ("BLOCKED", 1), ("ALIAS", 1)]).unwrap();
    assert_refused(after(&second, &[("ACTIVE", 0), ("BLOCKED", 1)]), "NEW in older messages would become 2");
}

#[test]
fn the_number_of_a_removed_field_stays_taken() {
    let after = |tags: &Tags, fields: &[(&str, u64)]| {
        let fields: Vec<_> =
            fields.iter().map(|(name, number)| field(name, *number, (OPTIONAL, INT32), "")).collect();
        tags_after(tags, &[message("M", &fields)])
    };
    let first = after(&Tags::new(), &[("cost", 3)]).unwrap();
    assert_refused(after(&first, &[("net", 3)]), r#"add "Item=cost=net" to source.fill"#);
    assert_refused(after(&first, &[("net", 3), ("cost", 4)]), "cost has changed its number from 3 to 4");
    let later = after(&after(&first, &[("stock", 4)]).unwrap(), &[("stock", 4)]).unwrap();
    assert_refused(after(&later, &[("stock", 4), ("discount", 3)]), "discount has taken its number 3");
    after(&later, &[("stock", 4), ("cost", 3)]).unwrap();
}

/// The upper bits were cut off, so 5,000,000,000 was published as 705,032,704.
#[test]
fn a_varint_must_fit_its_field() {
    let decode = |code, label, bytes: &[u8]| {
        let target = if code == ENUM { "E" } else { "" };
        let types = [message("M", &[field("a", 1, (label, code), target)]), enumeration("E", &[("A", 0)])];
        decode_protobuf(&set("", &types), "M", bytes, 100).map(|json| String::from_utf8(json).unwrap())
    };
    let (lowest, highest) = (i64::from(i32::MIN) as u64, u64::from(u32::MAX));
    for (code, fitting, json, wide) in [
        (INT32, lowest, "-2147483648", lowest - 1),
        (INT32, highest / 2, "2147483647", highest / 2 + 1),
        (UINT32, highest, "4294967295", highest + 1),
        (SINT32, highest, "-2147483648", highest + 1),
        (ENUM, u64::MAX, r#""-1""#, highest + 1),
    ] {
        assert_eq!(decode(code, OPTIONAL, &integer(1, fitting)).unwrap(), format!(r#"{{"a":{json}}}"#));
        assert_refused(decode(code, OPTIONAL, &integer(1, wide)), "field a: expected an integer of 32 bits");
        assert_refused(decode(code, REPEATED, &delimited(1, varint(wide))), "an integer of 32 bits");
    }
}

#[test]
fn a_message_type_has_at_most_512_fields() {
    let load = |name, count: u64| {
        let fields: Vec<_> =
            (1..=count).map(|at| field(&format!("f{at}"), at, (OPTIONAL, INT32), "")).collect();
        let outer = message("Outer", &[field("m", 1, (OPTIONAL, MESSAGE), "M")]);
        decode_protobuf(&set("", &[message("M", &fields), outer]), name, &[], 10_000)
    };
    load("M", 512).unwrap();
    assert_refused(load("M", 513), "M has 513 fields, but a record can have 512");
    assert_refused(load("Outer", 513), "Outer contains M, which has 513 fields");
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

/// Python prints the same digits.
#[test]
fn a_float_between_two_shortest_texts_gets_the_even_one() {
    let mut json = Vec::new();
    super::super::message::push_float(169.0_f32 / 512.0, &mut json);
    assert_eq!(json, b"0.33007812");
}
