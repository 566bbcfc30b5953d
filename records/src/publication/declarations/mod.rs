//! A schema as the lines that producers in other languages write (docs/internals/agent.md).

mod losses;

use std::collections::HashSet;

use hollowcast::advice::escaped;
use hollowcast::internal::schema::extension::{
    Extended, WantedField, WantedSchema, WantedStep, WantedType, extended,
};
use hollowcast::schema::{
    CollectionDeclaration, Compatibility, DeclaredType, Logical, Schema, SchemaError, Type, limits,
};
use hollowcast::{Error, ErrorKind, Result};
use percent_encoding::percent_decode_str;

use super::error::Mismatch;

/// Types whose fields have names, but no ordinals. The stored schema gives them their places.
#[derive(Clone, Debug, Default)]
pub struct Declarations {
    wanted: WantedSchema,
    /// The schema of a dataset that has no other types and fields.
    alone: Schema,
    /// The number of each line, after the words by which an error of the schema names what it declares.
    places: Vec<(String, usize)>,
    /// The struct that each field holds, with the number of its line.
    used: Vec<(String, usize)>,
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
        let WantedSchema { tables, structs, .. } = &mut all.wanted;
        if tables.is_empty() {
            return Err(invalid(1, "no type is declared; add a line `table TYPE STRUCT KEY…`".into()));
        }
        if let Some((name, line)) = all.used.iter().find(|(name, _)| !structs.contains_key(name)) {
            return Err(invalid(*line, format!("the line `struct {name}` is missing")));
        }
        for WantedType { structure, key, .. } in tables {
            let fields = structs.get_mut(structure).into_iter().flatten();
            fields.filter(|field| key.contains(&field.name)).for_each(|field| field.is_optional = false);
        }
        // Earlier generators wrote `price.net` beside `price` as if it were in a group.
        for fields in structs.values_mut() {
            let names: HashSet<_> = fields.iter().map(|field| field.name.clone()).collect();
            for field in fields.iter_mut().filter(|field| names.contains(&field.steps[0].shown)) {
                field.steps = vec![WantedStep::new(&field.name)];
            }
        }
        all.alone = extended(&Schema::default(), &all.wanted).map(|it| it.schema).map_err(|reasons| {
            let problem = reasons.join("; ");
            let places = all.places.iter().rev().filter(|(place, _)| problem.contains(place));
            invalid(places.max_by_key(|(place, _)| place.len()).map_or(1, |(_, line)| *line), problem)
        })?;
        Ok(all)
    }

    /// Adds a line. `current` is the struct of the fields that follow.
    fn add(&mut self, line: usize, words: &[&str], current: &mut Option<String>) -> Result<(), String> {
        let texts = |words: &[&str]| words.iter().map(|word| decoded(word)).collect::<Result<Vec<_>, _>>();
        let place = match *words {
            [] => return Ok(()),
            ["table", name, structure, ref key @ ..] => {
                if self.wanted.tables.iter().any(|known| known.name == name) {
                    return Err(format!("the type {name} is declared twice"));
                }
                self.wanted.tables.push(WantedType {
                    name: name.into(),
                    structure: structure.into(),
                    key: texts(key)?,
                    omitted: Vec::new(),
                });
                self.places.push((format!("`{structure}` has no field"), line));
                format!("`{name}`")
            }
            ["enum", name, ref enumerants @ ..] => {
                self.wanted.enums.entry(name.into()).or_default().extend(texts(enumerants)?);
                format!("`{name}`")
            }
            ["struct", name, ..] => {
                if self.wanted.structs.insert(name.into(), Vec::new()).is_some() {
                    return Err(format!("the struct {name} is declared twice"));
                }
                *current = Some(name.into());
                format!("`{name}`")
            }
            ["field", name, value_type, presence, ref rest @ ..] => {
                let owner = current.as_ref().ok_or("a field needs a line `struct NAME` before it")?;
                let field = field_of([name, value_type, presence], rest)?;
                if let Type::Struct(name) = field.value_type.innermost() {
                    self.used.push((name.clone(), line));
                }
                let fields = self.wanted.structs.entry(owner.clone()).or_default();
                if fields.iter().any(|known| known.name == field.name) {
                    return Err(format!("{owner} has the field `{}` twice", field.name));
                }
                let identifiers: Vec<_> = field.steps.iter().map(|step| step.identifier.clone()).collect();
                fields.push(field);
                format!("`{owner}.{}", identifiers.join("."))
            }
            ["unwritten", name] => {
                let (name, fields) =
                    (decoded(name)?, current.as_ref().and_then(|owner| self.wanted.structs.get_mut(owner)));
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

    /// Returns the `stored` schema with the new types and fields. An incompatible one is replaced if that is accepted.
    ///
    /// Also returns the types that must be stated anew, such as those with widened fields.
    pub(super) fn continuing(
        &self,
        stored: Option<&Schema>,
        accept_break: bool,
        may_widen: &dyn Fn(&String) -> bool,
    ) -> Result<(Schema, Vec<String>)> {
        let Some(stored) = stored else { return Ok((self.alone.clone(), Vec::new())) };
        let mismatch = match extended(stored, &self.wanted) {
            Ok(Extended { schema, wider }) if wider.is_empty() => return Ok((schema, Vec::new())),
            Ok(Extended { schema, wider }) => match widened_types(stored, &schema)? {
                types if types.iter().all(may_widen) => return Ok((schema, types)),
                _ => Mismatch::WiderFields { reasons: wider },
            },
            Err(reasons) => Mismatch::SchemaBreak { reasons },
        };
        if !accept_break {
            return Err(mismatch.into());
        }
        let schema = self.alone.clone();
        // A duration and a number are compatible, so the producer would keep the stored logical type.
        let is_break = matches!(stored.compatibility(&schema), Compatibility::Break(_));
        let replaced = stored.types().iter().filter(|_| !is_break).map(|known| known.name.clone());
        Ok((schema, replaced.collect()))
    }
}

/// Returns the `stored` types that have wider fields in `schema`.
fn widened_types(stored: &Schema, schema: &Schema) -> Result<Vec<String>, SchemaError> {
    let (names, mut types) = (|| stored.types().iter().map(|known| known.name.clone()), Vec::new());
    for name in names() {
        let others: Vec<_> = names().filter(|other| *other != name).collect();
        if matches!(stored.without_types(&others)?.compatibility(schema), Compatibility::Break(_)) {
            types.push(name);
        }
    }
    Ok(types)
}

/// Reads the words of a line `field`.
fn field_of([name, value_type, presence]: [&str; 3], rest: &[&str]) -> Result<WantedField, String> {
    let text = |at: usize| rest.get(at).filter(|word| **word != "-").map(|it| decoded(it)).transpose();
    let mut steps: Vec<_> = name.split('.').collect();
    // Earlier generators did not encode the point in a name such as `No.`.
    if steps.contains(&"") || steps.len() > limits::NESTING {
        steps = vec![name];
    }
    let steps =
        steps.into_iter().map(|step| Ok(WantedStep::new(&decoded(step)?))).collect::<Result<_, String>>()?;
    let collection = text(1)?.map(|text| match text.strip_prefix("map=") {
        Some(key) => Ok(CollectionDeclaration::Map { key: key.into() }),
        None if text == "set" => Ok(CollectionDeclaration::Set),
        None => Err(format!("expected `set`, `map=KEY` or `-`, found `{text}`")),
    });
    let value_type = type_of(&decoded(value_type)?, 0)
        .ok_or_else(|| format!("expected a type such as `List(Text)`, found `{value_type:.80}`"))?;
    let mut field = WantedField::new(steps, value_type);
    field.is_optional = match presence {
        "optional" => true,
        "required" => false,
        _ => return Err(format!("expected `required` or `optional`, found `{presence}`")),
    };
    field.label = text(0)?.map(|it| it.parse::<Logical>().map_err(|error| error.to_string())).transpose()?;
    (field.collection, field.references) = (collection.transpose()?, text(2)?);
    Ok(field)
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
