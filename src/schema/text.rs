//! Prints schemas as Cap'n Proto text.

use std::collections::HashMap;
use std::convert::Infallible;
use std::fmt::Write;

use super::file::{File, Node};
use super::literal::Literal;
use super::model::{DefaultValue, Field, FieldKind, RecordType, Schema, StructDefinition, Type};
use super::{annotations, names, wrappers};

impl Schema {
    /// Returns the schema as Cap'n Proto text, which compiles to the same schema.
    ///
    /// Record types come first, each after the types that it references. The structs that hold the records in the dataset's files
    /// (`MovieRows`, `MovieChanges`, `Keys`) and the annotations of `hollowcast.capnp` follow. Equal schemas with equal ids have the same text.
    #[must_use]
    pub fn to_text(&self) -> String {
        let wrappers = wrappers::structs_of(self);
        let file = File::new(self, &wrappers);
        let types =
            self.types.iter().map(|known| (self.structure(known.structure).name.as_str(), known)).collect();
        let mut text = Text { schema: self, file: &file, types, out: String::new(), indent: 0 };
        text.line(format_args!("@{:#018x};", file.id));
        for name in file.children("") {
            text.out.push('\n');
            if *name == wrappers[0].name {
                text.line(format_args!("# What holds the records in the files of the dataset.\n"));
            }
            text.node(name);
        }
        text.out.push('\n');
        annotations::used_by(self).for_each(|annotation| text.annotation(annotation));
        text.out
    }

    /// Returns a default as text; empty for [`DefaultValue::Zero`].
    pub(super) fn default_text(&self, value_type: &Type, default: &DefaultValue) -> String {
        let literal = match default {
            DefaultValue::Zero => return String::new(),
            DefaultValue::Bits(bits) => Literal::from_bits(self, value_type, *bits),
            DefaultValue::Pointer(words) => Literal::read(self, value_type, words),
        };
        literal_text(&literal.expect("defaults of a schema are checked"))
    }
}

struct Text<'a> {
    schema: &'a Schema,
    file: &'a File<'a>,
    types: HashMap<&'a str, &'a RecordType>,
    out: String,
    indent: usize,
}

impl Text<'_> {
    fn line(&mut self, line: std::fmt::Arguments<'_>) {
        let width = self.indent * 2;
        writeln!(self.out, "{:width$}{line}", "").expect("a String accepts all text");
    }

    /// Writes `head { … }` with an indented body.
    fn block(&mut self, head: std::fmt::Arguments<'_>, body: impl FnOnce(&mut Self)) {
        self.line(format_args!("{head} {{"));
        self.indent += 1;
        body(self);
        self.indent -= 1;
        self.line(format_args!("}}"));
    }

    fn node(&mut self, name: &str) {
        let (short, id) = (names::last_part(name), self.file.id_of(name));
        match self.file.nodes[name] {
            Node::Enum(definition) => self.block(format_args!("enum {short} @{id:#018x}"), |text| {
                for (enumerant, value) in definition.enumerants.iter().zip(0..) {
                    text.line(format_args!("{enumerant} @{value};"));
                }
            }),
            Node::Struct(definition) => {
                let key = self.types.get(name).map_or_default(|record_type| self.key(record_type));
                self.block(format_args!("struct {short} @{id:#018x}{key}"), |text| {
                    text.members(name, definition);
                    text.nested(name, true);
                });
            }
            Node::Scope => {
                self.block(format_args!("struct {short} @{id:#018x}"), |text| text.nested(name, false));
            }
        }
    }

    /// Writes the nodes in `scope`, separated by empty lines.
    fn nested(&mut self, scope: &str, mut has_members: bool) {
        for name in self.file.children(scope) {
            if std::mem::replace(&mut has_members, true) {
                self.out.push('\n');
            }
            self.node(name);
        }
    }

    fn key(&self, record_type: &RecordType) -> String {
        let fields =
            record_type.key.iter().map(|path| self.schema.declared_path(record_type.structure, path));
        let fields: Vec<_> = fields.map(|field| quoted(&field)).collect();
        format!(" $key([{}])", fields.join(", "))
    }

    /// Writes the fields of the struct `scope` or of one of its groups.
    fn members(&mut self, scope: &str, definition: &StructDefinition) {
        let mut has_union = false;
        for field in &definition.fields {
            if field.discriminant.is_none() {
                self.field(scope, definition, field);
            } else if !std::mem::replace(&mut has_union, true) {
                let members = definition.fields.iter().filter(|field| field.discriminant.is_some());
                self.block(format_args!("union"), |text| {
                    members.for_each(|field| text.field(scope, definition, field));
                });
            }
        }
    }

    fn field(&mut self, scope: &str, parent: &StructDefinition, field: &Field) {
        let name = &field.name;
        let annotation = |name: &str, value: &Option<String>| {
            value.as_ref().map_or_default(|value| format!(" ${name}({})", quoted(value)))
        };
        let original = annotation("name", &field.original_name);
        match &field.kind {
            FieldKind::Group(group) => self.block(format_args!("{name} :group{original}"), |text| {
                text.members(scope, text.schema.structure(*group));
            }),
            FieldKind::Slot { value_type, default, .. } => {
                let ordinal = field.ordinal.expect("every slot has an ordinal");
                let mut type_name = self.type_name(scope, value_type);
                if type_name.starts_with('.') {
                    // The compiler reads `:.` as one operator.
                    type_name.insert(0, ' ');
                }
                let mut default = self.schema.default_text(value_type, default);
                if !default.is_empty() {
                    default.insert_str(0, " = ");
                }
                let references = annotation("references", &field.references);
                let collection = self.schema.declared_collection(field);
                let collection = collection.map_or_default(|collection| format!(" {collection}"));
                let label =
                    annotation("logical", &self.schema.logical(parent, field).map(ToString::to_string));
                self.line(format_args!(
                    "{name} @{ordinal} :{type_name}{default}{original}{references}{collection}{label};"
                ));
            }
        }
    }

    fn type_name(&self, scope: &str, value_type: &Type) -> String {
        let shortest = |name: &String| Ok::<_, Infallible>(self.shortest(scope, name));
        let Ok(shortened) = self.schema.declared_type(value_type).try_map(&shortest, &shortest);
        shortened.to_string()
    }

    /// Returns the shortest name for `target` in `scope`. The compiler searches the first part of a name in the scope, then in the scopes
    /// around it.
    fn shortest(&self, scope: &str, target: &str) -> String {
        let starts = target.rmatch_indices('.').map(|(dot, _)| dot + 1).chain([0]);
        for name in starts.map(|start| &target[start..]) {
            let (first, rest) = name.split_at(name.find('.').unwrap_or(name.len()));
            let scopes = [scope].into_iter().chain(names::scopes_of(scope));
            let mut candidates = scopes.map(|scope| format!("{scope}.{first}"));
            let found = candidates.find(|candidate| self.file.nodes.contains_key(candidate.as_str()));
            if found.unwrap_or_else(|| first.into()) + rest == target {
                return name.into();
            }
        }
        format!(".{target}")
    }

    fn annotation(&mut self, annotation: &annotations::Declaration) {
        let annotations::Declaration { id, name, targets, value } = annotation;
        let targets = targets.join(", ");
        let type_name = match value {
            annotations::Value::Void => "Void",
            annotations::Value::Text => "Text",
            annotations::Value::Texts => "List(Text)",
        };
        self.line(format_args!("annotation {name} @{id:#018x} ({targets}) :{type_name};"));
    }
}

fn literal_text(literal: &Literal) -> String {
    match literal {
        Literal::Void => "void".into(),
        Literal::Bool(value) => value.to_string(),
        Literal::Int(value) => value.to_string(),
        Literal::UInt(value) => value.to_string(),
        Literal::Float(value) if value.is_nan() => "nan".into(),
        Literal::Float(value) => format!("{value:?}"),
        Literal::Text(text) => quoted(text),
        // `0x""` is not valid.
        Literal::Data(bytes) if bytes.is_empty() => quoted(""),
        Literal::Data(bytes) => {
            format!("0x\"{}\"", bytes.iter().map(|byte| format!("{byte:02x}")).collect::<String>())
        }
        Literal::Enum(name) => name.clone(),
        Literal::List(elements) => {
            format!("[{}]", elements.iter().map(literal_text).collect::<Vec<_>>().join(", "))
        }
        Literal::Struct(fields) => {
            let fields = fields.iter().map(|(name, value)| format!("{name} = {}", literal_text(value)));
            format!("({})", fields.collect::<Vec<_>>().join(", "))
        }
    }
}

/// Returns a string literal.
fn quoted(text: &str) -> String {
    let mut out = String::from("\"");
    for letter in text.chars() {
        match letter {
            '"' | '\\' => out.extend(['\\', letter]),
            '\n' => out.push_str("\\n"),
            letter if letter.is_control() => {
                out.extend(letter.to_string().bytes().map(|byte| format!("\\x{byte:02x}")));
            }
            letter => out.push(letter),
        }
    }
    out.push('"');
    out
}

#[cfg(test)]
mod tests {
    use crate::schema::testing::compiler;
    use crate::schema::testing::{field, named, optional};
    use crate::schema::{DeclaredType as T, Schema, SchemaDeclaration};

    fn airports() -> Schema {
        let mut declaration = SchemaDeclaration::default();
        let structure = |name: &str| T::Struct(name.into());
        let members = vec![
            named("icaoCode", 0, T::Text, "icao_code"),
            optional("elevation", 1, T::Float64),
            field("inner", 3, structure("Airport.Runway")),
            field("outer", 4, T::List(Box::new(structure("Runway")))),
            field("surface", 5, T::Enum("Runway.Surface".into())),
            field("region", 6, structure("World.Region")),
        ];
        declaration.add_type("Airport", &["icaoCode"], members);
        declaration.add_struct("Airport.Runway", vec![field("length", 0, T::UInt16)]);
        declaration.add_struct("Runway", vec![field("surface", 0, T::Enum("Runway.Surface".into()))]);
        declaration.add_enum("Runway.Surface", &["grass", "asphalt"]);
        declaration.add_struct("World.Region", vec![field("name", 0, T::Text)]);
        Schema::from_declaration(&declaration).unwrap()
    }

    #[test]
    fn the_text_is_complete_and_names_are_short() {
        let text = airports().to_text();
        let without_ids = |line: &str| {
            line.split(' ').filter(|word| !word.starts_with("@0x")).collect::<Vec<_>>().join(" ")
        };
        let lines: Vec<_> = text.lines().map(without_ids).collect();
        assert_eq!(lines.join("\n"), include_str!("testdata/airports.txt").trim_end());
    }

    #[test]
    #[ignore = "needs capnp"]
    fn short_names_compile_to_the_same_schema_with_capnp() {
        let compiled = compiler::compile(&airports().to_text());
        assert_eq!(Schema::from_code_generator_request(&compiled, &[]).unwrap(), airports());
    }
}
