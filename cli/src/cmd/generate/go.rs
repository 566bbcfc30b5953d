//! The code for Go, as gofmt would write it.

use std::path::Path;

use hollowcast::schema::{StructIndex, Type};

use super::expectation;
use super::model::{Class, Member, Model, Shape, Table};
use super::names::{Names, capitalised, is_identifier, quoted, words};

pub(super) const OWN_NAMES: &str = "Expected Require";
const KEYWORDS: &str =
    "break case chan const continue default defer else fallthrough for func go goto if import interface map
    package range return select struct switch type var";
/// Methods to which the standard library or `go vet` gives a meaning.
const KNOWN_METHODS: &str =
    "Error GoString GobDecode GobEncode MarshalJSON MarshalXML ReadByte ReadRune String UnmarshalJSON
    UnmarshalXML UnreadByte UnreadRune WriteByte";
const INITIALISMS: [&str; 12] =
    ["Api", "Html", "Http", "Id", "Ip", "Json", "Sku", "Sql", "Uri", "Url", "Uuid", "Xml"];

pub(super) fn is_package(name: &str) -> bool {
    is_identifier(name, KEYWORDS)
}

/// Returns the package that is named after a folder.
pub(super) fn package_in(folder: &Path) -> String {
    let folder = std::path::absolute(folder).unwrap_or_default();
    let name = folder.file_name().unwrap_or_default().to_string_lossy();
    name.to_ascii_lowercase().replace(['-', '.', ' '], "")
}

pub(super) fn code(model: &Model<'_>, package: &str) -> String {
    let mut file = GoFile { model, names: model.names.clone(), imports: vec!["iter"], code: String::new() };
    model.tables.iter().for_each(|table| file.table(table));
    model.structs.iter().for_each(|(index, class)| file.class(*index, class));
    file.enums();
    file.imports.sort_unstable();
    file.imports.dedup();
    let imports: String = file.imports.iter().map(|path| format!("\t\"{path}\"\n")).collect();
    let (expected, code) = (expectation::lines(model).join("\n"), file.code);
    // `make dist` sets it if the module has another path.
    let module = option_env!("HOLLOWCAST_GO_MODULE").unwrap_or("hollowcast");
    let prefix = &model.prefix;
    format!(
        "package {package}

import (
{imports}
\t\"{module}\"
)

// {prefix}Require refuses versions that this code cannot read, and names the field. Pass it to [hollowcast.Open].
func {prefix}Require() hollowcast.Option {{
\treturn hollowcast.Accept({prefix}Expected.Check)
}}
{code}
// {prefix}Expected describes the fields that this code reads. A test passes it to Like of hollowcasttest.
var {prefix}Expected = hollowcast.Expect(`
{expected}
`)
"
    )
}

struct GoFile<'m> {
    model: &'m Model<'m>,
    names: Names,
    imports: Vec<&'static str>,
    code: String,
}

impl GoFile<'_> {
    fn function(&mut self, comment: &str, signature: &str, body: &str) {
        self.code += &format!("\n// {comment}\nfunc {signature} {{\n\t{}\n}}\n", body.replace('\n', "\n\t"));
    }

    fn table(&mut self, table: &Table<'_>) {
        let (type_name, class) = (&table.record_type.name, self.model.class(table.record_type.structure));
        let name = &table.identifier;
        let new = self.names.claim(&format!("New{name}"));
        self.code += &format!(
            "\n// {name} has the records of the type {type_name} in one version.\ntype {name} struct {{\n\t*hollowcast.Table\n}}\n"
        );
        self.function(
            &format!("{new} returns the records of a version."),
            &format!("{new}(state *hollowcast.State) {name}"),
            &format!("return {name}{{state.Table(\"{type_name}\")}}"),
        );
        if !table.key.is_empty() {
            let mut names = Names::new(&format!("{KEYWORDS} t record ok err"));
            let values: Vec<_> = table.key.iter().map(|field| names.claim(&field.name)).collect();
            let typed = values
                .iter()
                .zip(&table.key)
                .map(|(name, field)| format!("{name} {}", self.read(&field.shape, "").0));
            let (typed, values) = (typed.collect::<Vec<_>>().join(", "), values.join(", "));
            self.function(
                "Get finds a record by its key. It panics for a key of another [hollowcast.Part].",
                &format!("(t {name}) Get({typed}) ({class}, bool)"),
                &format!("record, ok := t.Table.Get({values})\nreturn {class}(record), ok"),
            );
            self.function(
                "Lookup is like Get, but returns a [*hollowcast.ForeignKeyError] for a key of another part.",
                &format!("(t {name}) Lookup({typed}) ({class}, bool, error)"),
                &format!("record, ok, err := t.Table.Lookup({values})\nreturn {class}(record), ok, err"),
            );
        }
        self.function(
            "All iterates over all records, in no particular order.",
            &format!("(t {name}) All() iter.Seq[{class}]"),
            &sequence(class, "record := range t.Table.All()", ""),
        );
        self.function(
            "Index returns an index of this type that an option of the consumer has declared.",
            &format!("(t {name}) Index(name string) hollowcast.TypedIndex[{class}]"),
            &format!("return hollowcast.IndexOf[{class}](t.Table, name)"),
        );
        self.function(
            "IntervalIndex returns an index of intervals of this type that an option of the consumer has declared.",
            &format!("(t {name}) IntervalIndex(name string) hollowcast.TypedIntervalIndex[{class}]"),
            &format!("return hollowcast.IntervalIndexOf[{class}](t.Table, name)"),
        );
        self.function(
            "ChangesSince iterates over the keys whose records differ from those in another version.",
            &format!("(t {name}) ChangesSince(old {name}) iter.Seq[hollowcast.Change[{class}]]"),
            &format!("return hollowcast.ChangesOf[{class}](old.Table, t.Table)"),
        );
    }

    fn class(&mut self, index: StructIndex, class: &Class) {
        let (name, declared) = (&class.identifier, &self.model.schema.structure(index).name);
        self.code += &format!(
            "\n// {name} reads the struct {declared}. It converts to and from [hollowcast.Record].\ntype {name} hollowcast.Record\n"
        );
        self.code +=
            &format!("\nvar fieldsOf{name} = {}Expected.Fields(\"{declared}\")\n", self.model.prefix);
        let mut names = Names::new(KNOWN_METHODS);
        let methods: Vec<_> = class.leaves.iter().map(|leaf| names.claim(&exported(&leaf.name))).collect();
        let value = |at: usize| format!("fieldsOf{name}[{at}].Of(hollowcast.Record(r))");
        for (at, (leaf, method)) in class.leaves.iter().zip(methods).enumerate() {
            for (form, comment, signature, body) in self.accessors(leaf, &value(at)) {
                let method = if form == "*" {
                    method.clone()
                } else {
                    names.claim(&form.replace('*', &exported(&leaf.name)))
                };
                let comment = format!(
                    "{method} {}.",
                    comment.replace('*', &format!("the field {}", quoted(&leaf.shown)))
                );
                self.function(&comment, &format!("(r {name}) {method}{signature}"), &body);
            }
        }
        // These get their names last, so that no accessor of committed code is renamed.
        for (at, leaf) in class.leaves.iter().enumerate() {
            if let Some((type_name, result)) = leaf.as_map.as_ref().and_then(|map| self.copy(map, &value(at)))
            {
                let method = names.claim(&format!("{}AsMap", exported(&leaf.name)));
                self.function(
                    &format!("{method} copies the keys and values of the field {}.", quoted(&leaf.shown)),
                    &format!("(r {name}) {method}() {type_name}"),
                    &format!("return {result}"),
                );
            }
        }
        let equal = names.claim("Equal");
        self.function(
            &format!("{equal} compares the content of all fields, also across versions."),
            &format!("(r {name}) {equal}(other {name}) bool"),
            "return hollowcast.Record(r).Equal(hollowcast.Record(other))",
        );
        self.function(
            "String returns the record as JSON.",
            &format!("(r {name}) String() string"),
            "return hollowcast.Record(r).String()",
        );
        self.function(
            "MarshalJSON writes all fields, also those that this code does not know.",
            &format!("(r {name}) MarshalJSON() ([]byte, error)"),
            "return hollowcast.Record(r).MarshalJSON()",
        );
    }

    /// Returns name, comment, signature and body of the methods for a field. `*` stands for the field.
    fn accessors(&mut self, leaf: &Member, value: &str) -> Vec<(&'static str, &'static str, String, String)> {
        let mut methods = Vec::new();
        let mut add =
            |form, comment, signature: &str, body| methods.push((form, comment, signature.to_owned(), body));
        if !matches!(leaf.shape, Shape::Void) {
            let (type_name, result) = self.read(&leaf.shape, value);
            add("*", "reads *", &format!("() {type_name}"), format!("return {result}"));
        }
        // Any field is null if the version does not fill it.
        if leaf.is_nullable || !matches!(leaf.shape, Shape::Void) {
            add("Has*", "tells whether * has a value", "() bool", format!("return !{value}.IsNull()"));
        }
        match (&leaf.shape, &leaf.stored) {
            (Shape::Text, _) | (Shape::Bytes, Type::Data) => {
                add(
                    "Append*",
                    "appends * to a buffer",
                    "(buffer []byte) []byte",
                    format!("return {value}.AppendTo(buffer)"),
                );
            }
            (Shape::Decimal, Type::Int64 | Type::UInt64 | Type::Float64) => {
                add(
                    "*Float",
                    "reads * as the nearest float, and does not allocate",
                    "() float64",
                    format!("return {value}.Float()"),
                );
            }
            _ => {}
        }
        if let Some(target) = &leaf.references {
            let class = self.model.class(target.structure);
            if matches!(leaf.stored, Type::List(_)) {
                let found = "record, ok := state.Follow(reference); ok && ";
                let body = sequence(class, &format!("reference := range {value}.All()"), found);
                let signature = format!("(state *hollowcast.State) iter.Seq[{class}]");
                add("Follow*", "finds the records to which * refers", &signature, body);
            } else {
                let body = format!("record, ok := state.Follow({value})\nreturn {class}(record), ok");
                let signature = format!("(state *hollowcast.State) ({class}, bool)");
                add("Follow*", "finds the record to which * refers", &signature, body);
            }
        }
        methods
    }

    /// Returns the type of a shape, and an expression that converts a `hollowcast.Value` to it.
    fn read(&mut self, shape: &Shape, value: &str) -> (String, String) {
        let method = |type_name: &str, method: &str| (type_name.to_owned(), format!("{value}.{method}()"));
        let converted =
            |type_name: String, method: &str| (type_name.clone(), format!("{type_name}({value}.{method}())"));
        match shape {
            Shape::Timestamp { .. } | Shape::Date | Shape::Time | Shape::Duration => {
                self.imports.push("time");
            }
            Shape::Ip | Shape::Network => self.imports.push("net/netip"),
            Shape::Json => self.imports.push("encoding/json"),
            _ => {}
        }
        match shape {
            Shape::Void | Shape::Group(_) => ("struct{}".to_owned(), "struct{}{}".to_owned()),
            Shape::Bool => method("bool", "Bool"),
            Shape::Int(64) => method("int64", "Int"),
            Shape::UInt(64) => method("uint64", "Uint"),
            Shape::Float(64) => method("float64", "Float"),
            Shape::Int(bits) => converted(format!("int{bits}"), "Int"),
            Shape::UInt(bits) => converted(format!("uint{bits}"), "Uint"),
            Shape::Float(bits) => converted(format!("float{bits}"), "Float"),
            Shape::Text => method("string", "Text"),
            Shape::Bytes => method("[]byte", "Bytes"),
            Shape::Timestamp { .. } | Shape::Date => method("time.Time", "Time"),
            Shape::Time | Shape::Duration => method("time.Duration", "Duration"),
            Shape::Decimal => method("hollowcast.Decimal", "Decimal"),
            Shape::Uuid => method("hollowcast.UUID", "UUID"),
            Shape::Ip => method("netip.Addr", "Addr"),
            Shape::Network => method("netip.Prefix", "Prefix"),
            Shape::Json => method("json.RawMessage", "Bytes"),
            Shape::Enum(index) => converted(self.model.enums[index].clone(), "Text"),
            Shape::Struct(index) => converted(self.model.class(*index).to_owned(), "Record"),
            Shape::List(element) | Shape::Set(element) => {
                let kind = if matches!(shape, Shape::Set(_)) { "Set" } else { "List" };
                let (element, reader) = self.reader(element, "v");
                (format!("hollowcast.{kind}[{element}]"), format!("hollowcast.New{kind}({value}, {reader})"))
            }
            Shape::Map { entry, key, value: inner } => {
                let (key, key_reader) = self.reader(&key.shape, "v");
                let (inner, reader) = match inner {
                    Some(inner) => self.reader(inner, "v.Record().Field(\"value\")"),
                    None => self.reader(&Shape::Struct(*entry), "v"),
                };
                (
                    format!("hollowcast.Map[{key}, {inner}]"),
                    format!("hollowcast.NewMap({value}, {key_reader}, {reader})"),
                )
            }
        }
    }

    /// Like [`Self::read`], with a function of `v`.
    fn reader(&mut self, shape: &Shape, value: &str) -> (String, String) {
        function_of(self.read(shape, value))
    }

    /// Like [`Self::read`], with maps of Go. Returns `None` if their keys could not be compared by content.
    fn copy(&mut self, shape: &Shape, value: &str) -> Option<(String, String)> {
        match shape {
            Shape::List(element) => {
                let (element, reader) = function_of(self.copy(element, "v")?);
                Some((
                    format!("hollowcast.List[{element}]"),
                    format!("hollowcast.NewList({value}, {reader})"),
                ))
            }
            Shape::Map { key, value: Some(inner), .. } => {
                if matches!(key.shape, Shape::Struct(_) | Shape::List(_) | Shape::Set(_) | Shape::Map { .. })
                {
                    return None;
                }
                let (inner, reader) = function_of(self.copy(inner, "v")?);
                let (key, key_reader) = match key.shape {
                    Shape::Bytes | Shape::Json => {
                        function_of(("string".to_owned(), "string(v.Bytes())".to_owned()))
                    }
                    _ => self.reader(&key.shape, "v"),
                };
                Some((
                    format!("map[{key}]{inner}"),
                    format!("hollowcast.MapOf({value}, {key_reader}, {reader})"),
                ))
            }
            _ => Some(self.read(shape, value)),
        }
    }

    fn enums(&mut self) {
        for (index, name) in &self.model.enums {
            let definition = self.model.schema.enumeration(*index);
            self.code += &format!(
                "\n// {name} is the name of an enumerant of {}. Later versions may have others.\ntype {name} string\n\n",
                definition.name
            );
            for enumerant in &definition.enumerants {
                let constant = self.names.claim(&format!("{name}{}", exported(enumerant)));
                self.code += &format!("const {constant} {name} = \"{enumerant}\"\n");
            }
        }
    }
}

/// Turns an expression of `v` with its type into a function with the type of its result.
fn function_of((type_name, result): (String, String)) -> (String, String) {
    let function =
        format!("func(v hollowcast.Value) {type_name} {{\n\treturn {}\n}}", result.replace('\n', "\n\t"));
    (type_name, function)
}

/// Returns the body of a function that yields each `record` of a loop.
fn sequence(class: &str, range: &str, condition: &str) -> String {
    format!(
        "return func(yield func({class}) bool) {{
\tfor {range} {{
\t\tif {condition}!yield({class}(record)) {{
\t\t\treturn
\t\t}}
\t}}
}}"
    )
}

/// Turns `shopId` into `ShopID`.
fn exported(name: &str) -> String {
    let spelled =
        |word: &str| if INITIALISMS.contains(&word) { word.to_ascii_uppercase() } else { word.to_owned() };
    words(&capitalised(name)).map(spelled).collect()
}
