//! Divides a schema, so that a type can change without assembling all others again.

use std::collections::{BTreeMap, HashSet};

use super::{DeclaredType, Labels, MemberDeclaration, Schema, SchemaDeclaration, SchemaError, names};

/// A schema in which some types have a part of their own.
///
/// Each change of a schema assembles it as a whole, so changing one type after another would take quadratic time.
/// A type gets its own part if it shares no struct or enum with another one, which holds for all inferred types.
#[derive(Debug, Default)]
pub struct SchemaParts {
    /// By the name of the type. `None` for a type that does not exist yet.
    separate: BTreeMap<String, Option<Schema>>,
    /// All other types.
    rest: Option<Schema>,
}

impl SchemaParts {
    /// Divides `schema` for changes to the types with these names, which may be new.
    ///
    /// # Errors
    /// As [`Schema::from_declaration`].
    pub fn new(schema: Option<Schema>, type_names: &[&str]) -> Result<Self, SchemaError> {
        if type_names.len() < 2 {
            return Ok(Self { separate: BTreeMap::new(), rest: schema });
        }
        let (all, labels) = schema.map_or_default(|it| (it.to_declaration(), it.labels));
        let shared = shared_scopes(&all);
        let separate = type_names.iter().filter(|name| !shared.contains(**name));
        let mut separate: BTreeMap<&str, SchemaDeclaration> =
            separate.map(|name| (*name, SchemaDeclaration::default())).collect();
        let mut rest = SchemaDeclaration::default();
        for declared in all.types {
            separate.get_mut(outermost(&declared.name)).unwrap_or(&mut rest).types.push(declared);
        }
        for declared in all.structs {
            separate.get_mut(outermost(&declared.name)).unwrap_or(&mut rest).structs.push(declared);
        }
        for declared in all.enums {
            separate.get_mut(outermost(&declared.name)).unwrap_or(&mut rest).enums.push(declared);
        }
        let separate =
            separate.iter().map(|(name, part)| Ok(((*name).to_owned(), assembled(part, &labels)?)));
        Ok(Self { separate: separate.collect::<Result<_, SchemaError>>()?, rest: assembled(&rest, &labels)? })
    }

    /// Returns the part that has a type, or that is to get it.
    pub fn of_type(&mut self, name: &str) -> &mut Option<Schema> {
        self.separate.get_mut(name).unwrap_or(&mut self.rest)
    }

    /// Returns the whole schema; `None` if there is no part.
    ///
    /// # Errors
    /// The parts exceed a limit together, or a reference does not fit a type in another part.
    pub fn join(self) -> Result<Option<Schema>, SchemaError> {
        if self.separate.is_empty() {
            return Ok(self.rest);
        }
        let (mut all, mut labels) = (SchemaDeclaration::default(), Labels::default());
        for part in self.separate.into_values().chain([self.rest]).flatten() {
            let SchemaDeclaration { types, structs, enums } = part.to_declaration();
            all.types.extend(types);
            all.structs.extend(structs);
            all.enums.extend(enums);
            labels = labels.joined(&part.labels);
        }
        assembled(&all, &labels)
    }
}

fn assembled(declaration: &SchemaDeclaration, labels: &Labels) -> Result<Option<Schema>, SchemaError> {
    if declaration.types.is_empty() {
        return Ok(None);
    }
    Ok(Some(Schema::from_declaration(declaration)?.with_labels(labels)))
}

/// Returns the first part of a dotted name.
fn outermost(name: &str) -> &str {
    name.split_once('.').map_or(name, |(scope, _)| scope)
}

/// Returns the outermost names that do not belong to just one record type of that name.
fn shared_scopes(all: &SchemaDeclaration) -> HashSet<String> {
    let nested = all.types.iter().map(|declared| declared.name.as_str()).filter(|name| name.contains('.'));
    let mut shared: Vec<_> = nested.flat_map(|name| [outermost(name), names::last_part(name)]).collect();
    for declared in &all.structs {
        let mut members: Vec<_> = declared.members.iter().collect();
        while let Some(member) = members.pop() {
            members.extend(member.members());
            if let MemberDeclaration::Field { value_type, .. } = member
                && let DeclaredType::Struct(used) | DeclaredType::Enum(used) = value_type.innermost()
                && outermost(used) != outermost(&declared.name)
            {
                shared.extend([outermost(used), outermost(&declared.name)]);
            }
        }
    }
    shared.into_iter().map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::Logical;
    use crate::schema::testing::{field, reference};

    fn shop() -> Schema {
        let (mut all, id) = (SchemaDeclaration::default(), || field("id", 0, DeclaredType::UInt64));
        let holding = |name: &str| field("held", 1, DeclaredType::Struct(name.to_owned()));
        all.add_struct("Money", vec![id()]);
        all.add_struct("Item.Size", vec![id()]);
        all.add_type("Order", &["id"], vec![id(), holding("Money")]);
        all.add_type("Refund", &["id"], vec![id(), holding("Money")]);
        all.add_type("Outer.Nested", &["id"], vec![id()]);
        let to_shop = reference("shop", 2, DeclaredType::UInt64, "Shop");
        all.add_type("Item", &["id"], vec![id(), holding("Item.Size"), to_shop]);
        all.add_type("Shop", &["id"], vec![id(), field("hours", 1, DeclaredType::Text)]);
        let mut schema = Schema::from_declaration(&all).unwrap();
        let shop = schema.record_type(schema.find_type("Shop").unwrap()).structure;
        schema.set_logical(shop, "hours", Logical::Json).unwrap();
        schema
    }

    #[test]
    fn only_types_that_share_nothing_get_a_part_of_their_own() {
        let names = ["Item", "Shop", "New", "Order", "Money", "Nested", "Outer"];
        let mut parts = SchemaParts::new(Some(shop()), &names).unwrap();
        let types = names.map(|name| {
            let types = parts.of_type(name).iter().flat_map(Schema::types);
            types.map(|known| known.name.clone()).collect::<Vec<_>>().join(" ")
        });
        let rest = "Nested Order Refund";
        assert_eq!(types, ["Item", "Shop", "", rest, rest, rest, rest]);
        let joined = parts.join().unwrap().unwrap();
        assert_eq!(joined.stored_bytes(), shop().stored_bytes());
        assert_eq!(joined.labels, shop().labels);
    }

    #[test]
    fn references_between_parts_are_checked() {
        let mut parts = SchemaParts::new(Some(shop()), &["Item", "Shop"]).unwrap();
        let mut other = SchemaDeclaration::default();
        other.add_type("Shop", &["id"], vec![field("id", 0, DeclaredType::Text)]);
        *parts.of_type("Shop") = Some(Schema::from_declaration(&other).unwrap());
        assert!(parts.join().unwrap_err().to_string().contains("whose key has another type"));
    }
}
