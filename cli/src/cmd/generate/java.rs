//! The code for Java. It imports nothing, because a type of the dataset may be called `State` or `String`.

use hollowcast::schema::{StructIndex, Type};

use super::expectation;
use super::model::{Class, Member, Model, Shape, Table};
use super::names::{Names, capitalised, is_identifier, quoted, words};

const KEYWORDS: &str = "abstract assert boolean break byte case catch char class const continue default do double else enum
    extends false final finally float for goto if implements import instanceof int interface long native new null package
    private protected public return short static strictfp super switch synchronized this throw throws transient true try
    void volatile while";
const KNOWN_METHODS: &str =
    "clone equals finalize getClass hashCode notify notifyAll struct toString wait yield";
/// Jackson 2 and 3 share it.
const JSON_VALUE: &str = "@com.fasterxml.jackson.annotation.JsonValue";
/// A string constant has at most 65,535 bytes.
const LONGEST_CONSTANT: usize = 60_000;

pub(super) fn is_package(name: &str) -> bool {
    let is_taken = name == "hollowcast" || name.split('.').next() == Some("java");
    !is_taken && name.split('.').all(|part| is_identifier(part, KEYWORDS))
}

/// Writes the class `outer`. With `jackson`, the classes in it tell that library what to write.
pub(super) fn code(model: &Model<'_>, package: &str, outer: &str, jackson: bool) -> String {
    let tables = model.tables.iter().map(|one| table(model, one, jackson));
    let classes = model.structs.iter().map(|(index, one)| class(model, *index, one, jackson));
    let enums = model
        .enums
        .iter()
        .map(|(index, name)| enumeration(name, &model.schema.enumeration(*index).enumerants));
    let code = indented(&tables.chain(classes).chain(enums).collect::<String>());
    let (mut expected, mut length) = (String::new(), 0);
    for line in expectation::lines(model) {
        length += line.len() + 1;
        if length > LONGEST_CONSTANT {
            expected += "        \"\"\", \"\"\"\n";
            length = line.len() + 1;
        }
        expected += &format!("        {line}\n");
    }
    format!(
        r#"package {package};

/** The types of a dataset. A method returns null for a field without a value, or an empty collection. */
public final class {outer} {{
    /** Refuses versions that this code cannot read, and names the field. Pass it to {{@code accept}} of the builder. */
    public static final hollowcast.Expectation SCHEMA_CHECK = hollowcast.Expectation.of("""
{expected}        """);

    private {outer}() {{ }}
{code}}}
"#
    )
}

fn indented(code: &str) -> String {
    code.lines().map(|line| if line.is_empty() { "\n".to_owned() } else { format!("    {line}\n") }).collect()
}

fn method(comment: &str, signature: &str, body: &str) -> String {
    format!("\n/** {comment} */\npublic {signature} {{\n{}}}\n", indented(body))
}

fn json_value(name: &str, value: &str) -> String {
    format!(
        "\n/** Returns what Jackson writes, which is spelled as by {{@code hollowcast export}}. */\n{JSON_VALUE}\n\
         public java.lang.Object {name}() {{\n    return hollowcast.Json.tree({value});\n}}\n"
    )
}

fn table(model: &Model<'_>, table: &Table<'_>, jackson: bool) -> String {
    let (type_name, class) = (&table.record_type.name, model.class(table.record_type.structure));
    let name = &table.identifier;
    let mut methods = method(
        "Returns the records of a version.",
        &format!("static {name} of(hollowcast.State state)"),
        &format!("return new {name}(state.table(\"{type_name}\"));"),
    );
    if !table.key.is_empty() {
        let mut names = Names::new(&format!("{KEYWORDS} table found"));
        let (mut parameters, mut values) = (Vec::new(), Vec::new());
        for field in &table.key {
            let name = names.claim(&field.name);
            let type_name = match field.shape {
                Shape::Int(_) | Shape::UInt(_) => "long".to_owned(),
                Shape::Bool => "boolean".to_owned(),
                _ => decoder(model, &field.shape).0,
            };
            parameters.push(format!("{type_name} {name}"));
            values.push(if matches!(field.shape, Shape::Enum(_)) { name + ".toString()" } else { name });
        }
        methods += &method(
            "Returns the record with a key, or null.",
            &format!("{class} get({})", parameters.join(", ")),
            &format!(
                "hollowcast.Struct found = table.get({});\nreturn found == null ? null : new {class}(found);",
                values.join(", ")
            ),
        );
        methods += &method(
            "Returns the keys that were added, removed or changed between two states. The old one may be null.",
            &format!(
                "static hollowcast.Changes<{class}> changes(hollowcast.State old, hollowcast.State next)"
            ),
            &format!("return next.changesSince(old, \"{type_name}\").map({class}::new);"),
        );
    }
    methods += &method(
        "Returns an index on this type, which the builder has declared.",
        &format!(
            "static hollowcast.TypedIndex<{class}> index(hollowcast.State state, java.lang.String name)"
        ),
        &format!("return state.index(name).as(\"{type_name}\", {class}::new);"),
    );
    methods += &method(
        "Returns an index of intervals on this type, which the builder has declared.",
        &format!(
            "static hollowcast.TypedIntervalIndex<{class}> intervalIndex(hollowcast.State state, java.lang.String name)"
        ),
        &format!("return state.intervalIndex(name).as(\"{type_name}\", {class}::new);"),
    );
    methods += &method("Returns the number of records.", "long size()", "return table.size();");
    methods += &method(
        "Returns all records, in no particular order.",
        &format!("java.util.stream.Stream<{class}> stream()"),
        &format!("return table.stream().map({class}::new);"),
    );
    methods += &format!(
        "\n@java.lang.Override\npublic java.util.Iterator<{class}> iterator() {{\n    return stream().iterator();\n}}\n"
    );
    if jackson {
        methods += &json_value("jsonValue", "table");
    }
    format!(
        "\n/** The records of the type {type_name} in one version. */\n\
         public record {name}(hollowcast.Table table) implements java.lang.Iterable<{class}> {{{}}}\n",
        indented(&methods)
    )
}

fn class(model: &Model<'_>, index: StructIndex, class: &Class, jackson: bool) -> String {
    let declared = &model.schema.structure(index).name;
    let mut code = format!(
        "private static final hollowcast.Field[] ALL_FIELDS = SCHEMA_CHECK.fields(\"{declared}\");\n"
    );
    let mut names = Names::new(&format!("{KEYWORDS} {KNOWN_METHODS}"));
    let getters: Vec<_> = class.leaves.iter().map(|leaf| names.claim(&leaf.name)).collect();
    for (at, (leaf, getter)) in class.leaves.iter().zip(getters).enumerate() {
        code += &accessors(model, leaf, &format!("ALL_FIELDS[{at}]"), &getter, &mut names);
    }
    // These are the last to get their names, so that the methods above keep theirs.
    for (at, leaf) in class.leaves.iter().enumerate() {
        if let Some((result, decoder)) = leaf.as_map.as_ref().map(|shape| decoder(model, shape)) {
            code += &method(
                &format!("Copies the keys and values in the field {}.", quoted(&leaf.shown)),
                &format!("{result} {}()", names.claim(&format!("{}AsMap", leaf.name))),
                &format!("return {decoder}.read(struct, ALL_FIELDS[{at}]);"),
            );
        }
    }
    if jackson {
        code += &json_value(&names.claim("jsonValue"), "struct");
    }
    code += "\n@java.lang.Override\npublic java.lang.String toString() {\n    return java.lang.String.valueOf(struct);\n}\n";
    let name = &class.identifier;
    format!(
        "\n/** Reads the struct {declared}. */\n\
         public record {name}(hollowcast.Struct struct) implements hollowcast.TypedStruct {{\n{}}}\n",
        indented(&code)
    )
}

fn accessors(model: &Model<'_>, leaf: &Member, field: &str, getter: &str, names: &mut Names) -> String {
    let (shown, capital) = (quoted(&leaf.shown), capitalised(&leaf.name));
    let (boxed, decoder) = decoder(model, &leaf.shape);
    let unsigned = if matches!(leaf.shape, Shape::UInt(64)) { ", which is unsigned" } else { "" };
    let getter = |type_name: &str, result: &str| {
        let comment = format!("Reads the field {shown}{unsigned}.");
        method(&comment, &format!("{type_name} {getter}()"), &format!("return {result};"))
    };
    let mut code = match (primitive(&leaf.shape), &leaf.shape) {
        (Some((plain, _, read)), _) if leaf.is_nullable => {
            getter(&boxed, &format!("struct.isNull({field}) ? null : {read}({field})"))
                + &method(
                    &format!("Reads the field {shown}, or returns another value for null."),
                    &format!("{plain} {}({plain} other)", names.claim(&format!("{}Or", leaf.name))),
                    &format!("return struct.isNull({field}) ? other : {read}({field});"),
                )
        }
        (Some((plain, _, read)), _) => getter(plain, &format!("{read}({field})")),
        (None, Shape::Void) => String::new(),
        (None, _) => getter(&boxed, &format!("{decoder}.read(struct, {field})")),
    };
    // Any field is null if the version does not fill it.
    if leaf.is_nullable || !matches!(leaf.shape, Shape::Void) {
        code += &method(
            &format!("Tells whether the field {shown} has a value."),
            &format!("boolean {}()", names.claim(&format!("has{capital}"))),
            &format!("return !struct.isNull({field});"),
        );
    }
    if let Some(target) = &leaf.references {
        let class = model.class(target.structure);
        let (comment, result, call) = match leaf.stored {
            Type::List(_) => {
                ("a record or null for each reference in", format!("java.util.List<{class}>"), "followAll")
            }
            _ => ("the record, or null, for the reference in", class.to_owned(), "follow"),
        };
        code += &method(
            &format!("Returns {comment} the field {shown}."),
            &format!("{result} {}(hollowcast.State state)", names.claim(&format!("follow{capital}"))),
            &format!("return hollowcast.Decoder.struct({class}::new).{call}(state, struct, {field});"),
        );
    }
    code
}

/// Returns the primitive type of a shape, its class, and what reads it.
fn primitive(shape: &Shape) -> Option<(&'static str, &'static str, &'static str)> {
    Some(match shape {
        Shape::Bool => ("boolean", "Boolean", "struct.getBoolean"),
        Shape::Int(8) => ("byte", "Byte", "(byte) struct.getInt"),
        Shape::Int(16) | Shape::UInt(8) => ("short", "Short", "(short) struct.getInt"),
        Shape::Int(32) | Shape::UInt(16) => ("int", "Integer", "struct.getInt"),
        Shape::Int(_) | Shape::UInt(_) => ("long", "Long", "struct.getLong"),
        Shape::Float(32) => ("float", "Float", "(float) struct.getDouble"),
        Shape::Float(_) => ("double", "Double", "struct.getDouble"),
        _ => return None,
    })
}

/// Returns the class of a shape, and an expression for its `Decoder`.
fn decoder(model: &Model<'_>, shape: &Shape) -> (String, String) {
    let plain = |class: &str| (class.to_owned(), format!("hollowcast.Decoder.of({class}.class)"));
    match shape {
        Shape::Text | Shape::Json | Shape::Network => {
            ("java.lang.String".to_owned(), "hollowcast.Decoder.TEXT".to_owned())
        }
        Shape::Bytes => plain("byte[]"),
        Shape::Timestamp { has_zone: true } => plain("java.time.Instant"),
        Shape::Timestamp { has_zone: false } => plain("java.time.LocalDateTime"),
        Shape::Date => plain("java.time.LocalDate"),
        Shape::Time => plain("java.time.LocalTime"),
        Shape::Duration => plain("java.time.Duration"),
        Shape::Decimal => plain("java.math.BigDecimal"),
        Shape::Uuid => plain("java.util.UUID"),
        Shape::Ip => plain("java.net.InetAddress"),
        Shape::Enum(index) => (model.enums[index].clone(), format!("{}.BY_NAME", model.enums[index])),
        Shape::Struct(index) => {
            let class = model.class(*index);
            (class.to_owned(), format!("hollowcast.Decoder.struct({class}::new)"))
        }
        // Arrays are equal only to themselves, so they make no set and no keys.
        Shape::Set(element) if matches!(**element, Shape::Bytes) => {
            decoder(model, &Shape::List(element.clone()))
        }
        Shape::Map { entry, key, value: None } if matches!(key.shape, Shape::Bytes) => {
            decoder(model, &Shape::List(Shape::Struct(*entry).into()))
        }
        Shape::List(element) | Shape::Set(element) => {
            let (kind, call) = if matches!(shape, Shape::Set(_)) { ("Set", "set") } else { ("List", "list") };
            let (class, element) = decoder(model, element);
            (format!("java.util.{kind}<{class}>"), format!("{element}.{call}()"))
        }
        Shape::Map { entry, key, value } => {
            let (key_class, key) = decoder(model, &key.shape);
            let (class, inner) = decoder(model, value.as_deref().unwrap_or(&Shape::Struct(*entry)));
            let step = if value.is_some() { ".inEntry()" } else { "" };
            (format!("java.util.Map<{key_class}, {class}>"), format!("{inner}{step}.byKey({key})"))
        }
        _ => plain(&format!("java.lang.{}", primitive(shape).map_or("Object", |(_, class, _)| class))),
    }
}

fn enumeration(name: &str, enumerants: &[String]) -> String {
    let mut names = Names::new("UNRECOGNIZED BY_NAME");
    let constant = |enumerant: &String| {
        let constant = names.claim(&words(enumerant).collect::<Vec<_>>().join("_").to_ascii_uppercase());
        format!("    {constant}(\"{enumerant}\"),\n")
    };
    let constants: String = enumerants.iter().map(constant).collect();
    format!(
        r#"
/** An enum of the dataset. {{@code toString}} returns the name that a constant has there. */
public enum {name} {{
{constants}    /** An enumerant that a later version has added. */
    UNRECOGNIZED("");

    private static final hollowcast.Decoder<{name}> BY_NAME = hollowcast.Decoder.enumeration(values(), UNRECOGNIZED);
    private final java.lang.String shown;

    {name}(java.lang.String shown) {{
        this.shown = shown;
    }}

    @java.lang.Override
    public java.lang.String toString() {{
        return shown;
    }}
}}
"#
    )
}
