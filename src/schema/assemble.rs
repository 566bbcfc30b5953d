//! Turns a declaration into a checked schema. Every schema is created here.

use std::collections::{BTreeMap, HashMap};

use super::declaration::{
    CollectionDeclaration, DeclaredType, EnumDeclaration, MemberDeclaration, SchemaDeclaration,
    StructDeclaration, TypeDeclaration,
};
use super::error::SchemaError;
use super::layout::Layout;
use super::model::{EnumDefinition, EnumIndex, RecordType, Schema, StructIndex};
use super::{collection, default, file, key, limits, names, order, references};
use crate::identifiers::TypeId;

impl Schema {
    /// Creates the schema of a declaration, with the same layout as Cap'n Proto's compiler.
    ///
    /// Structs and enums that no record contains are left out. Takes a few microseconds per struct.
    pub fn from_declaration(declaration: &SchemaDeclaration) -> Result<Self, SchemaError> {
        limits::at_most(limits::TYPES, declaration.types.len(), "record types", the_schema)?;
        let reached = Reached::new(declaration)?;
        reached.check_names()?;
        let enums = reached.enums.values().map(|declared| define_enum(declared)).collect::<Result<_, _>>()?;
        let indexes: HashMap<_, _> = reached.structs.keys().copied().zip((0..).map(StructIndex)).collect();
        let mut schema = Self { enums, ..Self::default() };
        let collections = lay_out(&reached, &indexes, &mut schema)?;
        default::check(&mut schema)?;
        for (structure, field, declared) in collections {
            let collection = collection::resolve(&schema, structure, field, declared)?;
            schema.structs[structure.0 as usize].fields[field].collection = Some(collection);
        }
        schema.types = record_types(&schema, &indexes, &declaration.types)?;
        references::check(&schema)?;
        file::check(&schema)?;
        order::sort_types(&mut schema);
        Ok(schema)
    }
}

fn the_schema() -> String {
    "the schema".into()
}

/// The structs and enums that records contain, by name.
struct Reached<'a> {
    structs: BTreeMap<&'a str, &'a StructDeclaration>,
    enums: BTreeMap<&'a str, &'a EnumDeclaration>,
}

impl<'a> Reached<'a> {
    fn new(declaration: &'a SchemaDeclaration) -> Result<Self, SchemaError> {
        let structs: HashMap<&str, _> =
            declaration.structs.iter().map(|declared| (declared.name.as_str(), declared)).collect();
        let enums: HashMap<&str, _> =
            declaration.enums.iter().map(|declared| (declared.name.as_str(), declared)).collect();
        let struct_names = declaration.structs.iter().map(|declared| declared.name.as_str());
        let enum_names = declaration.enums.iter().map(|declared| declared.name.as_str());
        names::check_unique(the_schema, struct_names.chain(enum_names))?;
        let mut queue = Vec::new();
        for TypeDeclaration { name, .. } in &declaration.types {
            let missing =
                || SchemaError::invalid(format!("record type `{name}`"), "has no struct; declare one");
            queue.push(*structs.get(name.as_str()).ok_or_else(missing)?);
        }
        let mut reached = Self { structs: BTreeMap::new(), enums: BTreeMap::new() };
        while let Some(next) = queue.pop() {
            if reached.structs.insert(&next.name, next).is_some() {
                continue;
            }
            let mut members: Vec<&MemberDeclaration> = next.members.iter().collect();
            while let Some(member) = members.pop() {
                members.extend(member.members());
                let MemberDeclaration::Field { value_type, .. } = member else { continue };
                match value_type.innermost() {
                    DeclaredType::Struct(name) => queue.extend(structs.get(name.as_str())),
                    DeclaredType::Enum(name) => reached.enums.extend(enums.get_key_value(name.as_str())),
                    _ => {}
                }
            }
        }
        Ok(reached)
    }

    /// Checks the names and declared ids of structs and enums.
    fn check_names(&self) -> Result<(), SchemaError> {
        let structs = self.structs.iter().map(|(name, declared)| (*name, declared.id));
        let enums = self.enums.iter().map(|(name, declared)| (*name, declared.id));
        for (name, id) in structs.chain(enums) {
            names::check_type_name(name)?;
            if names::scopes_of(name).any(|scope| self.enums.contains_key(scope)) {
                return Err(SchemaError::invalid(format!("`{name}`"), "is nested in an enum; move it out"));
            }
            id.map_or(Ok(()), |id| names::check_id(name, id))?;
        }
        Ok(())
    }
}

fn define_enum(declared: &EnumDeclaration) -> Result<EnumDefinition, SchemaError> {
    let place = || format!("enum `{}`", declared.name);
    limits::at_most(limits::ENUMERANTS, declared.enumerants.len(), "enumerants", place)?;
    if declared.enumerants.is_empty() {
        return Err(SchemaError::invalid(place(), "has no enumerants; add one or remove the enum"));
    }
    for name in &declared.enumerants {
        names::check_member_name(name, &declared.name)?;
    }
    names::check_unique(place, declared.enumerants.iter().map(String::as_str))?;
    let id = declared.id.unwrap_or_else(|| names::derived_id(&declared.name));
    Ok(EnumDefinition { id, name: declared.name.clone(), enumerants: declared.enumerants.clone() })
}

/// Computes the layout of all structs. Returns the fields that are sets or maps.
fn lay_out<'a>(
    reached: &Reached<'a>,
    structs: &HashMap<&str, StructIndex>,
    schema: &mut Schema,
) -> Result<Vec<(StructIndex, usize, &'a CollectionDeclaration)>, SchemaError> {
    let enums: HashMap<_, _> = reached.enums.keys().copied().zip((0..).map(EnumIndex)).collect();
    let structure = |name: &String| structs.get(name.as_str()).copied().ok_or_else(|| name.clone());
    let enumeration = |name: &String| enums.get(name.as_str()).copied().ok_or_else(|| name.clone());
    let resolve = |declared: &DeclaredType| declared.try_map(&structure, &enumeration);
    let (mut groups, mut collections, mut fields) = (Vec::new(), Vec::new(), 0);
    for declared in reached.structs.values() {
        let index = structs[declared.name.as_str()];
        let first_group = StructIndex((structs.len() + groups.len()) as u32);
        let layout = Layout::new(declared, index, first_group, &resolve)?;
        fields += layout.definitions.iter().map(|definition| definition.fields.len()).sum::<usize>();
        limits::at_most(limits::ALL_FIELDS, fields, "fields", the_schema)?;
        collections.extend(layout.collections);
        let mut definitions = layout.definitions.into_iter();
        schema.structs.extend(definitions.next());
        groups.extend(definitions);
        let nodes = structs.len() + groups.len() + enums.len();
        limits::at_most(limits::NODES, nodes, "structs, groups and enums", the_schema)?;
    }
    schema.structs.extend(groups);
    Ok(collections)
}

/// Returns the record types in the order of their declaration.
fn record_types(
    schema: &Schema,
    structs: &HashMap<&str, StructIndex>,
    declared: &[TypeDeclaration],
) -> Result<Vec<RecordType>, SchemaError> {
    let names = declared.iter().map(|declaration| names::last_part(&declaration.name));
    names::check_unique(|| "the list of record types".into(), names)?;
    let mut by_id: HashMap<TypeId, &str> = HashMap::new();
    let mut types = Vec::with_capacity(declared.len());
    for declaration in declared {
        let name = names::last_part(&declaration.name);
        let id = TypeId::of(name);
        if let Some(other) = by_id.insert(id, name) {
            let problem = format!("has the same hash as `{other}`; rename one of them");
            return Err(SchemaError::invalid(format!("type `{name}`"), problem));
        }
        let structure = structs[declaration.name.as_str()];
        let key = key::resolve(schema, structure, name, &declaration.key)?;
        types.push(RecordType { name: name.into(), id, structure, key });
    }
    Ok(types)
}
