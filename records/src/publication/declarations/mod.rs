//! A schema as the lines that producers in other languages write (docs/internals/agent.md).

mod extension;
mod losses;
mod widening;

use std::collections::BTreeMap;

use hollowcast::advice::escaped;
use hollowcast::schema::infer::field_name;
use hollowcast::schema::{
    CollectionDeclaration, Compatibility, DeclaredType, Logical, Schema, SchemaError, Type, limits,
};
use hollowcast::{Error, ErrorKind, Result};
use percent_encoding::percent_decode_str;

use super::error::Mismatch;
use extension::{Extended, Extension};

/// Types whose fields have names, but no ordinals. The stored schema gives them their places.
#[derive(Clone, Debug, Default)]
pub struct Declarations {
    tables: Vec<Table>,
    structs: BTreeMap<String, Vec<Field>>,
    enums: BTreeMap<String, Vec<String>>,
    /// The number of each line, after the words by which an error of the schema names what it declares.
    places: Vec<(String, usize)>,
}

#[derive(Clone, Debug)]
struct Table {
    name: String,
    structure: String,
    key: Vec<String>,
}

#[derive(Clone, Debug)]
struct Field {
    line: usize,
    /// The names of the groups and of the field.
    steps: Vec<String>,
    /// The steps, joined by points.
    name: String,
    value_type: DeclaredType,
    is_optional: bool,
    /// False for a field of generated code that the records lack.
    is_written: bool,
    label: Option<Logical>,
    collection: Option<CollectionDeclaration>,
    references: Option<String>,
}

impl Declarations {
    /// Reads the lines of the file called `file`.
    ///
    /// # Errors
    /// `Invalid`, with the number of the line, unless they make a valid schema.
    pub fn parse(file: &str, text: &str) -> Result<Self> {
        let invalid = |line: usize, problem: String| {
            Error::new(ErrorKind::Invalid, escaped(&format!("{file}:{line}: {problem}")).into_owned())
        };
        let (mut all, mut current) = (Self::default(), None);
        for (line, text) in (1..).zip(text.lines()) {
            let words: Vec<_> = text.split_ascii_whitespace().collect();
            all.add(line, &words, &mut current).map_err(|problem| invalid(line, problem))?;
        }
        if all.tables.is_empty() {
            return Err(invalid(1, "no type is declared; add a line `table TYPE STRUCT KEY…`".into()));
        }
        for field in all.structs.values().flatten() {
            if let Type::Struct(name) = field.value_type.innermost()
                && !all.structs.contains_key(name)
            {
                return Err(invalid(field.line, format!("the line `struct {name}` is missing")));
            }
        }
        for Table { structure, key, .. } in &all.tables {
            let fields = all.structs.get_mut(structure).into_iter().flatten();
            fields.filter(|field| key.contains(&field.name)).for_each(|field| field.is_optional = false);
        }
        match all.alone().map_err(|error| error.to_string()) {
            Ok(_) => Ok(all),
            Err(problem) => {
                let places = all.places.iter().rev().filter(|(place, _)| problem.contains(place));
                let line = places.max_by_key(|(place, _)| place.len()).map_or(1, |(_, line)| *line);
                Err(invalid(line, problem))
            }
        }
    }

    /// Adds a line. `current` is the struct of the fields that follow.
    fn add(&mut self, line: usize, words: &[&str], current: &mut Option<String>) -> Result<(), String> {
        let texts = |words: &[&str]| words.iter().map(|word| decoded(word)).collect::<Result<Vec<_>, _>>();
        let place = match *words {
            [] => return Ok(()),
            ["table", name, structure, ref key @ ..] => {
                if self.tables.iter().any(|known| known.name == name) {
                    return Err(format!("the type {name} is declared twice"));
                }
                self.tables.push(Table { name: name.into(), structure: structure.into(), key: texts(key)? });
                self.places.push((format!("`{structure}` has no field"), line));
                format!("`{name}`")
            }
            ["enum", name, ref enumerants @ ..] => {
                self.enums.entry(name.into()).or_default().extend(texts(enumerants)?);
                format!("`{name}`")
            }
            ["struct", name, ..] => {
                if self.structs.insert(name.into(), Vec::new()).is_some() {
                    return Err(format!("the struct {name} is declared twice"));
                }
                *current = Some(name.into());
                format!("`{name}`")
            }
            ["field", name, value_type, presence, ref rest @ ..] => {
                let owner = current.as_ref().ok_or("a field needs a line `struct NAME` before it")?;
                let field = Field::parse(line, [name, value_type, presence], rest)?;
                let fields = self.structs.entry(owner.clone()).or_default();
                if fields.iter().any(|known| known.name == field.name) {
                    return Err(format!("{owner} has the field `{}` twice", field.name));
                }
                let identifiers: Vec<_> = field.steps.iter().map(|step| field_name(step)).collect();
                fields.push(field);
                format!("`{owner}.{}", identifiers.join("."))
            }
            ["unwritten", name] => {
                let (name, fields) =
                    (decoded(name)?, current.as_ref().and_then(|owner| self.structs.get_mut(owner)));
                let field = fields.into_iter().flatten().find(|field| field.name == name);
                field.ok_or_else(|| format!("the line `field {name}` must come first"))?.is_written = false;
                return Ok(());
            }
            _ => {
                let forms = "`table TYPE STRUCT`, `enum NAME`, `struct NAME` or `field NAME TYPE PRESENCE`";
                return Err(format!("expected {forms}, found `{:.80}`", words.join(" ")));
            }
        };
        self.places.push((place, line));
        Ok(())
    }

    /// Returns the schema of a dataset that has no other types and fields.
    fn alone(&self) -> Result<Schema, SchemaError> {
        Extension::new(self, &Schema::default(), false).finish().map(|extended| extended.schema)
    }

    /// Returns the `stored` schema with the new types and fields. An incompatible one is replaced if that is accepted.
    ///
    /// Also returns the types that must be stated anew, such as those with widened fields.
    pub(super) fn continuing(
        &self,
        stored: Option<&Schema>,
        accept_break: bool,
        may_widen: &dyn Fn(&String) -> bool,
    ) -> Result<(Schema, Vec<String>)> {
        let Some(stored) = stored else { return Ok((self.alone()?, Vec::new())) };
        let mismatch = match Extension::new(self, stored, false).finish() {
            Ok(Extended { breaks, wider, .. }) if !breaks.is_empty() => {
                Mismatch::SchemaBreak { reasons: [breaks, wider].concat() }
            }
            Ok(Extended { schema, wider, .. }) => match stored.compatibility(&schema) {
                Compatibility::Break(reasons) => Mismatch::SchemaBreak { reasons: [reasons, wider].concat() },
                _ if !wider.is_empty() => match self.widened(stored) {
                    Ok((schema, types)) if types.iter().all(may_widen) => return Ok((schema, types)),
                    Ok(_) => Mismatch::WiderFields { reasons: wider },
                    Err(_) => Mismatch::SchemaBreak { reasons: wider },
                },
                Compatibility::Same => return Ok((stored.clone(), Vec::new())),
                Compatibility::Extends(both) => return Ok((both, Vec::new())),
            },
            Err(error) => {
                Mismatch::SchemaBreak { reasons: vec![format!("the schemas cannot be combined: {error}")] }
            }
        };
        if !accept_break {
            return Err(mismatch.into());
        }
        let schema = self.alone()?;
        // A duration and a number are compatible, so the producer would keep the stored logical type.
        let is_break = matches!(stored.compatibility(&schema), Compatibility::Break(_));
        let replaced = stored.types().iter().filter(|_| !is_break).map(|known| known.name.clone());
        Ok((schema, replaced.collect()))
    }

    /// Returns the `stored` schema with wider fields, and the types that contain them.
    fn widened(&self, stored: &Schema) -> Result<(Schema, Vec<String>), SchemaError> {
        let (schema, mut types) = (Extension::new(self, stored, true).finish()?.schema, Vec::new());
        let names = || stored.types().iter().map(|known| known.name.clone());
        for name in names() {
            let others: Vec<_> = names().filter(|other| *other != name).collect();
            if matches!(stored.without_types(&others)?.compatibility(&schema), Compatibility::Break(_)) {
                types.push(name);
            }
        }
        Ok((schema, types))
    }
}

impl Field {
    fn parse(line: usize, [name, value_type, presence]: [&str; 3], rest: &[&str]) -> Result<Self, String> {
        let text = |at: usize| rest.get(at).filter(|word| **word != "-").map(|it| decoded(it)).transpose();
        let mut steps: Vec<_> = name.split('.').collect();
        // Earlier generators did not encode the point in a name such as `No.`.
        if steps.contains(&"") || steps.len() > limits::NESTING {
            steps = vec![name];
        }
        let steps = steps.into_iter().map(decoded).collect::<Result<Vec<_>, _>>()?;
        let collection = text(1)?.map(|text| match text.strip_prefix("map=") {
            Some(key) => Ok(CollectionDeclaration::Map { key: key.into() }),
            None if text == "set" => Ok(CollectionDeclaration::Set),
            None => Err(format!("expected `set`, `map=KEY` or `-`, found `{text}`")),
        });
        Ok(Self {
            line,
            name: steps.join("."),
            steps,
            value_type: type_of(&decoded(value_type)?, 0)
                .ok_or_else(|| format!("expected a type such as `List(Text)`, found `{value_type:.80}`"))?,
            is_optional: match presence {
                "optional" => true,
                "required" => false,
                _ => return Err(format!("expected `required` or `optional`, found `{presence}`")),
            },
            is_written: true,
            label: text(0)?.map(|it| it.parse::<Logical>().map_err(|error| error.to_string())).transpose()?,
            collection: collection.transpose()?,
            references: text(2)?,
        })
    }
}

/// Reads a type within `lists` lists.
fn type_of(word: &str, lists: usize) -> Option<DeclaredType> {
    use Type::{Bool, Data, Float32, Float64, Int8, Int16, Int32, Int64, Text, Void};
    use Type::{UInt8, UInt16, UInt32, UInt64};
    match word.strip_suffix(')').and_then(|open| open.split_once('(')) {
        Some(("List", inner)) if lists < limits::NESTING => {
            Some(Type::List(type_of(inner, lists + 1)?.into()))
        }
        Some(("Struct", name)) => Some(Type::Struct(name.into())),
        Some(("Enum", name)) => Some(Type::Enum(name.into())),
        _ => [
            Void, Bool, Int8, Int16, Int32, Int64, UInt8, UInt16, UInt32, UInt64, Float32, Float64, Text,
            Data,
        ]
        .into_iter()
        .find(|plain: &DeclaredType| plain.to_string() == word),
    }
}

fn decoded(word: &str) -> Result<String, String> {
    let text = percent_decode_str(if word == "%" { "" } else { word }).decode_utf8();
    text.map(Into::into).map_err(|_| format!("`{word}` is no percent-encoded UTF-8"))
}
