//! The code for Node.js, whose records are plain objects: their interfaces, and a `Shape` for each type.

use std::collections::{HashSet, VecDeque};

use hollowcast::schema::{Logical, StructIndex, Type};

use super::model::{Class, Member, Model, Shape, Table};
use super::names::{Names, capitalised, is_identifier, quoted};

pub(super) const OWN_NAMES: &str = "Buffer Object";

pub(super) fn code(model: &Model<'_>) -> String {
    // `make dist` sets it if the package has another name.
    let package = option_env!("HOLLOWCAST_NPM_NAME").unwrap_or("hollowcast");
    let mut code = format!("import type * as hollowcast from \"{package}\";\n");
    for (index, class) in &model.structs {
        let (declared, body) = (&model.schema.structure(*index).name, object(model, &class.members));
        code += &format!("\n/** The struct {declared}. */\nexport interface {} {body}\n", class.identifier);
    }
    for (index, name) in &model.enums {
        let enumerants = &model.schema.enumeration(*index).enumerants;
        let known: String = enumerants.iter().map(|enumerant| format!("\"{enumerant}\" | ")).collect();
        code += &format!(
            "\n/** Later versions may have other enumerants. */\nexport type {name} = {known}(string & {{}});\n"
        );
    }
    let mut functions = Names::new("");
    for table in &model.tables {
        code += &shape(model, table);
        code += &references(model, table, &mut functions);
    }
    for class in model.structs.values() {
        code.extend(class.members.iter().filter_map(|member| as_map(model, class, member, &mut functions)));
    }
    let all: Vec<_> = model.tables.iter().map(|table| model.class(table.record_type.structure)).collect();
    code + &format!(
        "\n/** Refuses versions that this code cannot read, and names the field. Pass it as `require` to `open`. */\n\
         export const shapes = [{}] as const;\n",
        all.join(", ")
    )
}

fn object(model: &Model<'_>, members: &[Member]) -> String {
    let property = |member: &Member| {
        let name =
            if is_identifier(&member.shown, "") { member.shown.clone() } else { literal(&member.shown) };
        // An earlier version may lack what can be null.
        let mark = if member.is_nullable || member.is_in_union { "?" } else { "" };
        let null = if member.is_nullable && !matches!(member.shape, Shape::Json) { " | null" } else { "" };
        format!("  {name}{mark}: {}{null};\n", type_of(model, &member.shape, member).replace('\n', "\n  "))
    };
    format!("{{\n{}}}", members.iter().map(property).collect::<String>())
}

/// Returns the type of the value of a member, or of an element in it.
fn type_of(model: &Model<'_>, shape: &Shape, member: &Member) -> String {
    match (shape, member.stored.innermost()) {
        (Shape::Void, _) => "null".to_owned(),
        (Shape::Bool, _) => "boolean".to_owned(),
        (Shape::Int(64) | Shape::UInt(64), _) | (Shape::Decimal, Type::Int64 | Type::UInt64) => {
            "hollowcast.Int64".to_owned()
        }
        (Shape::Int(_) | Shape::UInt(_) | Shape::Float(_), _) | (Shape::Decimal, Type::Float64) => {
            "number".to_owned()
        }
        (Shape::Duration, _) => "globalThis.Temporal.Duration".to_owned(),
        (Shape::Text | Shape::Time | Shape::Uuid | Shape::Ip | Shape::Network | Shape::Decimal, _) => {
            "string".to_owned()
        }
        (Shape::Bytes, _) => "Buffer".to_owned(),
        (Shape::Timestamp { .. } | Shape::Date, _) => "hollowcast.Timestamp".to_owned(),
        (Shape::Json, _) => "unknown".to_owned(),
        (Shape::Enum(index), _) => model.enums[index].clone(),
        (Shape::Struct(index), _) => model.class(*index).to_owned(),
        (Shape::List(element), stored)
            if matches!(**element, Shape::List(_) | Shape::Map { .. })
                || matches!(stored, Type::Text | Type::Data) =>
        {
            format!("({} | null)[]", type_of(model, element, member))
        }
        (Shape::List(element) | Shape::Set(element), _) => format!("{}[]", type_of(model, element, member)),
        (Shape::Map { entry, .. }, _) if member.label == Some(Logical::Map) => {
            format!("{{ [key: string]: {}[\"value\"] }}", model.class(*entry))
        }
        (Shape::Map { entry, .. }, _) => format!("{}[]", model.class(*entry)),
        (Shape::Group(members), _) => object(model, members),
    }
}

fn key_type(model: &Model<'_>, table: &Table<'_>) -> String {
    let types: Vec<_> = table.key.iter().map(|field| type_of(model, &field.shape, field)).collect();
    let types = table.key.iter().zip(&types).map(|(field, name)| match field.shape {
        Shape::Json => "string",
        Shape::Timestamp { .. } | Shape::Date => "hollowcast.Moment",
        Shape::Time => "string | globalThis.Temporal.PlainTime",
        _ => name.as_str(),
    });
    let types: Vec<_> = types.collect();
    match types[..] {
        [] => "never".to_owned(),
        [only] => only.to_owned(),
        _ => format!("readonly [{}]", types.join(", ")),
    }
}

fn shape(model: &Model<'_>, table: &Table<'_>) -> String {
    let (type_name, structure) = (&table.record_type.name, table.record_type.structure);
    let [fields, optional, references] = listed_fields(model, structure);
    let key: Vec<_> = table.key.iter().map(|field| literal(&field.shown)).collect();
    let (class, key) = (model.class(structure), key.join(", "));
    let references =
        if references.is_empty() { references } else { format!("  references: {{\n{references}  }},\n") };
    format!(
        "
/** The type {type_name}, for `state.table`. */
export const {class}: hollowcast.Shape<{class}, {}> = {{
  name: \"{type_name}\",
  key: [{key}],
  complete: true,
  fields: {{
{fields}  }},
  optional: {{
{optional}  }},
{references}}};
",
        key_type(model, table)
    )
}

/// Lists the required fields, the optional ones and the references by their dotted names. Those of a struct are under
/// the first field that holds it.
fn listed_fields(model: &Model<'_>, structure: StructIndex) -> [String; 3] {
    let (mut lines, mut structs, mut names) =
        ([String::new(), String::new(), String::new()], HashSet::from([structure]), HashSet::new());
    let mut open = VecDeque::from([(&model.structs[&structure].members, String::new(), false)]);
    while let Some((members, prefix, is_within_optional)) = open.pop_front() {
        for member in members {
            let name = format!("{prefix}{}", member.shown);
            // A column `a.b` hides the field `b` of `a`.
            if !names.insert(name.clone()) {
                continue;
            }
            let is_optional = is_within_optional || member.is_nullable || member.is_in_union;
            let stored = model.schema.type_name(&member.stored);
            let (stored, inner) = match (&member.shape, member.stored.innermost()) {
                (Shape::Group(inner), _) => ("group".to_owned(), Some(inner)),
                (_, Type::Struct(index)) if structs.insert(*index) => {
                    (stored, Some(&model.structs[index].members))
                }
                _ => (stored, None),
            };
            open.extend(inner.map(|inner| (inner, format!("{name}."), is_optional)));
            let label = member.label.as_ref().map_or_default(|label| format!(" {label}"));
            // Without brackets, this name would set the prototype.
            let property = if name == "__proto__" { "[\"__proto__\"]".to_owned() } else { literal(&name) };
            lines[usize::from(is_optional)] += &format!("    {property}: \"{stored}{label}\",\n");
            if let Some(target) = &member.references {
                lines[2] += &format!("    {property}: {},\n", literal(&target.name));
            }
        }
    }
    lines
}

fn references(model: &Model<'_>, table: &Table<'_>, functions: &mut Names) -> String {
    let class = &model.structs[&table.record_type.structure];
    let function = |leaf: &Member| {
        let target = format!("{} | undefined", model.class(leaf.references.as_ref()?.structure));
        let result =
            if matches!(leaf.stored, Type::List(_)) { format!("({target})[] | undefined") } else { target };
        let (class, shown) = (&class.identifier, quoted(&leaf.shown));
        let name = functions.claim(&format!("follow{class}{}", capitalised(&leaf.name)));
        Some(format!(
            "\n/** Finds what the field {shown} refers to. */\n\
             export function {name}(state: hollowcast.State, record: {class}): {result} {{\n  \
             return state.table({class}).follow(record, {});\n}}\n",
            literal(&leaf.shown)
        ))
    };
    class.leaves.iter().filter_map(function).collect()
}

/// Writes the function that turns a list of entries into a `Map`. A struct may have that name too.
fn as_map(model: &Model<'_>, class: &Class, member: &Member, functions: &mut Names) -> Option<String> {
    let Some(Shape::Map { entry, .. }) = &member.as_map else { return None };
    let [key, value] = &model.structs[entry].members[..] else { return None };
    let (class, entry) = (&class.identifier, model.class(*entry));
    let name = format!("{}{}{}AsMap", class[..1].to_lowercase(), &class[1..], capitalised(&member.name));
    let (name, key, value) = (functions.claim(&name), literal(&key.shown), literal(&value.shown));
    Some(format!(
        "\n/** Returns the field {} as a map. */\n\
         export function {name}(record: {class}): globalThis.Map<{entry}[{key}], {entry}[{value}]> {{\n  \
         return new globalThis.Map(record[{}]?.map((entry) => [entry[{key}], entry[{value}]]));\n}}\n",
        quoted(&member.shown),
        literal(&member.shown)
    ))
}

/// Writes a string in ASCII.
fn literal(text: &str) -> String {
    let escaped = |letter: char| match letter {
        '"' | '\\' => format!("\\{letter}"),
        ' '..='~' => letter.to_string(),
        _ => letter.escape_unicode().to_string(),
    };
    format!("\"{}\"", text.chars().map(escaped).collect::<String>())
}
