//! Extends a stored schema by what a writer wants, for derived structs, declared classes and copied datasets alike.
//!
//! Types, fields and enumerants are matched by their names in files, and new ones come last. Stored names, ordinals and
//! ids never change. A field that a stored struct gains can be null, so that older records do not read as 0.

mod fit;
pub(crate) mod wanted;

use std::collections::{BTreeMap, HashSet};

use super::{
    Compatibility, DeclaredType, DefaultValue, EnumDeclaration, Schema, SchemaDeclaration, SchemaError,
    StructDeclaration, StructIndex, Type, TypeDeclaration, names,
};
use fit::Misfits;
use wanted::{WantedField, WantedSchema, WantedStep, WantedType, fields_of, within};

/// Is added to the ordinals of new fields until their struct is numbered, so that they come last, in their own order.
const NEW: u32 = 1 << 16;

/// A schema that has all that a writer wants.
#[derive(Debug)]
pub struct Extended {
    /// It continues the stored schema, unless some fields are `wider`.
    pub schema: Schema,
    /// Describes the stored fields that now hold more values. Their types must be stated anew.
    pub wider: Vec<String>,
}

/// Returns `stored` with the types and fields that are `wanted`.
///
/// # Errors
/// The reasons for a break.
pub fn extended(stored: &Schema, wanted: &WantedSchema) -> Result<Extended, Vec<String>> {
    let mut extension = Extension {
        stored,
        wanted,
        declaration: stored.to_declaration(),
        structs: BTreeMap::new(),
        open: Vec::new(),
        misfits: Misfits::default(),
    };
    wanted.tables.iter().for_each(|table| extension.record_type(table));
    let mut seen = HashSet::new();
    while let Some(next) = extension.open.pop() {
        if seen.insert(next.clone()) {
            extension.structure(&next.0, next.1, &next.2);
        }
    }
    let Misfits { breaks, wider } = std::mem::take(&mut extension.misfits);
    if !breaks.is_empty() {
        return Err([breaks, wider].concat());
    }
    let schema = extension.finish().map_err(|error| {
        let context = if stored.types().is_empty() { "" } else { "the schemas cannot be combined: " };
        [vec![format!("{context}{error}")], wider.clone()].concat()
    })?;
    let schema = match stored.compatibility(&schema) {
        _ if !wider.is_empty() => schema,
        Compatibility::Same => stored.clone(),
        Compatibility::Extends(both) => both,
        Compatibility::Break(reasons) => return Err(reasons),
    };
    Ok(Extended { schema, wider })
}

struct Extension<'a> {
    stored: &'a Schema,
    wanted: &'a WantedSchema,
    /// The next schema, except for the `structs`.
    declaration: SchemaDeclaration,
    /// The fields of the structs that the writer reaches, by their names in the next schema.
    structs: BTreeMap<String, Vec<WantedField>>,
    /// Structs to extend: the name in the next schema, the wanted one, and the omitted paths within it.
    open: Vec<(String, &'a str, Vec<&'a str>)>,
    misfits: Misfits,
}

impl<'a> Extension<'a> {
    fn record_type(&mut self, WantedType { name, structure, key, omitted }: &'a WantedType) {
        let own = if let Some(index) = self.stored.find_type(name) {
            let stored = self.stored.record_type(index);
            let paths = key.iter().map(|field| self.stored.field_path(index, field).ok());
            if !paths.eq(stored.key.iter().cloned().map(Some)) {
                let text = |key: &[String]| if key.is_empty() { "none".into() } else { key.join(", ") };
                let (from, to) = (text(&self.stored.key_names(index)), text(key));
                self.misfits.breaks.push(format!("type `{name}`: key changed from {from} to {to}"));
            }
            &self.stored.structure(stored.structure).name
        } else {
            let own = if names::last_part(structure) == name { structure } else { name };
            self.declaration.types.push(TypeDeclaration { name: own.clone(), key: key.clone() });
            own
        };
        self.open.push((own.clone(), structure, omitted.iter().map(String::as_str).collect()));
    }

    fn structure(&mut self, name: &str, origin: &str, omitted: &[&'a str]) {
        let Some(wanted) = self.wanted.structs.get(origin) else { return };
        let stored = self.stored.structs().iter().find(|known| known.name == name);
        let first = || stored.map_or_default(|stored| fields_of(self.stored, stored, &[]));
        let mut fields = self.structs.remove(name).unwrap_or_else(first);
        for field in wanted {
            let step_into = |omitted: Vec<&'a str>, WantedStep { shown, .. }: &WantedStep| {
                (!omitted.contains(&&shown[..])).then(|| within(&omitted, shown))
            };
            let Some(omitted) = field.steps.iter().try_fold(omitted.to_vec(), step_into) else { continue };
            let place = format!("field `{name}.{}`", field.name);
            let namesakes = fields.iter_mut().filter(|own| own.name == field.name);
            if let Some(own) = namesakes.min_by_key(|own| !own.has_place_of(field)) {
                let value_type = self.resolved(&field.value_type, Some(&own.value_type), &omitted);
                let field = WantedField { value_type, ..field.clone() };
                self.misfits.fit(&place, own, field, self.wanted.is_exact);
                continue;
            }
            let mut new = WantedField { ordinals: field.ordinals.map(|it| it + NEW), ..field.clone() };
            new.value_type = self.resolved(&field.value_type, None, &omitted);
            let lacks_value_in_older_records = stored.is_some() && new.default == DefaultValue::Zero;
            new.is_optional = (new.is_optional || lacks_value_in_older_records) && !new.has_own_null();
            match self.name_steps(&mut new.steps, &fields, wanted) {
                Ok(()) => fields.push(new),
                Err(reason) => self.misfits.breaks.push(format!("{place}: {reason}")),
            }
        }
        self.structs.insert(name.to_owned(), fields);
    }

    /// Puts a new field into the groups that `own` has, and gives its other steps free names in the schema.
    fn name_steps(
        &self,
        steps: &mut [WantedStep],
        own: &[WantedField],
        wanted: &[WantedField],
    ) -> Result<(), String> {
        let (mut own, length) = (Vec::from_iter(own), steps.len());
        for (depth, step) in steps.iter_mut().enumerate() {
            let has = |field: &WantedField, name: &str| {
                field.steps[depth].identifier == name || field.steps[depth].shown == name
            };
            if let Some(other) = own.iter().find(|field| has(field, &step.shown)) {
                let stored = &other.steps[depth];
                if stored.shown != step.shown {
                    let stored = &stored.shown;
                    return Err(format!(
                        "the dataset spells it `{stored}`, and cannot have both names; keep that spelling"
                    ));
                }
                let are_groups = depth + 1 < length.min(other.steps.len());
                if !are_groups || self.wanted.is_exact && stored.is_in_union != step.is_in_union {
                    return Err(fit::OTHER_PLACE.to_owned());
                }
                step.clone_from(stored);
            } else {
                // A struct that references a type must repeat the names that the schema has for its key.
                let mut keys = self.stored.types().iter().flat_map(|known| {
                    known.key.iter().flat_map(|path| self.stored.fields_along(known.structure, path))
                });
                let plain =
                    keys.find(|key| key.shown_name() == step.shown).map_or(&step.identifier, |key| &key.name);
                let is_taken = |name: &String| {
                    let mut others = wanted.iter().filter_map(|field| field.steps.get(depth));
                    own.iter().any(|field| has(field, name))
                        || *name != step.shown && others.any(|it| it.shown == *name)
                };
                let numbered = (2..=NEW).map(|number| format!("{plain}Alt{number}"));
                let free = [plain.clone(), format!("{plain}Alt")]
                    .into_iter()
                    .chain(numbered)
                    .find(|name| !is_taken(name));
                step.identifier = free.ok_or("too many fields have a similar name; rename them")?;
            }
            own.retain(|field| field.steps[depth].shown == step.shown);
        }
        Ok(())
    }

    /// Returns the type in the next schema for a wanted one, and extends its struct or enum.
    fn resolved(
        &mut self,
        wanted: &'a DeclaredType,
        stored: Option<&DeclaredType>,
        omitted: &[&'a str],
    ) -> DeclaredType {
        let WantedSchema { structs, enums, is_exact, .. } = self.wanted;
        // The names of nested structs are made up, by inference or by a producer, so they do not count.
        // Neither does the old name of a renamed class.
        let continues = |own: &str, name: &str| {
            *is_exact
                || own.contains('.')
                || name.contains('.')
                || !structs.contains_key(name) && !enums.contains_key(name)
        };
        match (wanted, stored) {
            (Type::List(element), Some(Type::List(stored))) => {
                Type::List(self.resolved(element, Some(stored), omitted).into())
            }
            (Type::List(element), _) => Type::List(self.resolved(element, None, omitted).into()),
            (Type::Struct(own), _) => {
                let name = match stored {
                    Some(Type::Struct(name)) if continues(own, name) => name,
                    _ => own,
                };
                self.open.push((name.clone(), own, omitted.to_vec()));
                Type::Struct(name.clone())
            }
            (Type::Enum(own), Some(Type::Enum(name))) => {
                self.enumeration(if continues(own, name) { name } else { own }, own)
            }
            (Type::Enum(own), None) if enums.contains_key(own) => self.enumeration(own, own),
            (Type::Enum(_), _) => Type::Text,
            (plain, _) => plain.clone(),
        }
    }

    /// Adds the enumerants of the wanted enum `own` to the one called `name`.
    fn enumeration(&mut self, name: &str, own: &str) -> DeclaredType {
        let enums = &mut self.declaration.enums;
        let at = enums.iter().position(|known| known.name == name).unwrap_or_else(|| {
            enums.push(EnumDeclaration {
                id: self.wanted.id(name),
                name: name.into(),
                enumerants: Vec::new(),
            });
            enums.len() - 1
        });
        let known: HashSet<_> = enums[at].enumerants.iter().cloned().collect();
        let wanted = self.wanted.enums.get(own).into_iter().flatten();
        enums[at].enumerants.extend(wanted.filter(|enumerant| !known.contains(*enumerant)).cloned());
        Type::Enum(name.into())
    }

    /// Numbers the fields, and lays them out.
    fn finish(mut self) -> Result<Schema, SchemaError> {
        for (name, fields) in &mut self.structs {
            if fields.is_empty() {
                fields.push(WantedField::new(vec![WantedStep::new("noFields")], Type::Void));
            }
            let slots =
                fields.iter_mut().flat_map(|it| it.ordinals.iter_mut().skip(usize::from(!it.is_optional)));
            let mut ordinals: Vec<_> = slots.collect();
            ordinals.sort_by_key(|ordinal| **ordinal);
            ordinals.into_iter().zip(0..).for_each(|(ordinal, number)| *ordinal = number);
            let members = WantedField::declare(fields.iter().collect(), 0);
            match self.declaration.structs.iter_mut().find(|known| known.name == *name) {
                Some(known) => known.members = members,
                None => self.declaration.structs.push(StructDeclaration {
                    id: self.wanted.id(name),
                    name: name.clone(),
                    members,
                }),
            }
        }
        let mut schema = Schema::from_declaration(&self.declaration)?.with_labels(&self.stored.labels);
        for index in (0..schema.structs().len() as u32).map(StructIndex) {
            for field in self.structs.remove(&schema.structure(index).name).unwrap_or_default() {
                let path: Vec<_> = field.steps.iter().map(|step| &step.identifier[..]).collect();
                field.label.map_or(Ok(()), |label| schema.set_logical(index, &path.join("."), label))?;
            }
        }
        Ok(schema)
    }
}
