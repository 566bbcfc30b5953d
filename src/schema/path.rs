//! Finds fields by their dotted names.

use super::error::SchemaError;
use super::model::{Field, FieldPath, Schema, StructDefinition, StructIndex, Type, TypeIndex};

impl Schema {
    /// Finds the field at the dotted `path` in a record type.
    ///
    /// Each part of the path is a field's name in the schema or its name in files and output. The latter may contain dots itself; the longest
    /// matching name wins. A path leads through groups, unions and structs, but not into lists. The error
    /// [`SchemaError::UnknownField`] lists the existing fields.
    pub fn field_path(&self, record_type: TypeIndex, path: &str) -> Result<FieldPath, SchemaError> {
        self.find_field(self.record_type(record_type).structure, path)
    }

    /// Returns the dotted name of a field in files and output: `address.postal_code`.
    #[must_use]
    pub fn path_name(&self, structure: StructIndex, path: &FieldPath) -> String {
        self.fields_along(structure, path).map(Field::shown_name).collect::<Vec<_>>().join(".")
    }

    /// Returns the dotted names of the key fields in files and output, in key order.
    #[must_use]
    pub fn key_names(&self, record_type: TypeIndex) -> Vec<String> {
        let record_type = self.record_type(record_type);
        record_type.key.iter().map(|path| self.path_name(record_type.structure, path)).collect()
    }

    /// Returns the `value` field of an optional group, which stands for a value that may be absent; `None` for any other group.
    ///
    /// An optional group is `x :group { union { none @0 :Void; value @1 :T; } }`.
    #[inline]
    #[must_use]
    pub fn optional_value(&self, group: StructIndex) -> Option<&Field> {
        let definition = self.structure(group);
        let [first, second] = &definition.fields[..] else { return None };
        let (none, value) = if first.discriminant == Some(0) { (first, second) } else { (second, first) };
        let is_optional = definition.is_group
            && (none.discriminant, value.discriminant) == (Some(0), Some(1))
            && none.name == "none"
            && matches!(none.value_type(), Some(Type::Void))
            && value.name == "value"
            && !matches!(value.value_type(), None | Some(Type::Void));
        is_optional.then_some(value)
    }

    /// Tells whether a field holds one value, as all do except the groups that are not optional.
    #[cfg(any(feature = "derive", feature = "serde"))]
    pub(crate) fn holds_value(&self, field: &Field) -> bool {
        !matches!(field.kind, super::FieldKind::Group(group) if self.optional_value(group).is_none())
    }

    /// Finds the field at the dotted `path` in a struct.
    pub(super) fn find_field(&self, structure: StructIndex, path: &str) -> Result<FieldPath, SchemaError> {
        let mut steps = Vec::new();
        let (mut parent, mut rest) = (structure, path);
        loop {
            let (index, behind) = self.step(parent, rest, |field| field.inner_struct().is_some())?;
            steps.push(index as u16);
            let Some(behind) = behind else { return Ok(FieldPath(steps)) };
            let inner = self.structure(parent).fields[index].inner_struct();
            (parent, rest) = (inner.expect("`next_step` returns a rest only for groups and structs"), behind);
        }
    }

    /// Finds the first field of `path` in a struct. Returns its index, and the rest of the path if the field `leads_on`.
    pub(crate) fn step<'p>(
        &self,
        structure: StructIndex,
        path: &'p str,
        leads_on: fn(&Field) -> bool,
    ) -> Result<(usize, Option<&'p str>), SchemaError> {
        let definition = self.structure(structure);
        next_step(definition, path, leads_on).ok_or_else(|| SchemaError::UnknownField {
            structure: definition.name.clone(),
            path: path.into(),
            known: definition.fields.iter().map(|field| field.shown_name().to_owned()).collect(),
        })
    }
}

/// Finds the field whose name is the longest prefix of `path`. Returns its index and the rest of the path.
fn next_step<'a>(
    definition: &StructDefinition,
    path: &'a str,
    leads_on: fn(&Field) -> bool,
) -> Option<(usize, Option<&'a str>)> {
    let mut best: Option<(usize, usize)> = None;
    for (index, field) in definition.fields.iter().enumerate() {
        for name in [field.shown_name(), field.name.as_str()] {
            let Some(rest) = path.strip_prefix(name) else { continue };
            let matches = rest.is_empty() || rest.starts_with('.') && leads_on(field);
            if matches && best.is_none_or(|(longest, _)| name.len() > longest) {
                best = Some((name.len(), index));
            }
        }
    }
    best.map(|(length, index)| (index, path[length..].strip_prefix('.')))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::schema::SchemaDeclaration;
    use crate::schema::Type::{Float64, Int32, List, Struct, Text, Void};
    use crate::schema::testing::{field, group, named, optional, union};

    fn airport() -> Schema {
        let mut declaration = SchemaDeclaration::default();
        declaration
            .add_struct("City", vec![named("zipCode", 0, Text, "zip.code"), named("zip", 1, Text, "z")]);
        let cities = List(Box::new(Struct("City".into())));
        let members = vec![
            named("icaoCode", 0, Text, "icao_code"),
            field("city", 1, Struct("City".into())),
            field("cities", 2, cities),
            group("place", vec![optional("elevation", 3, Float64), field("runways", 5, Int32)]),
            named("placeRunways", 6, Text, "place.runways.names"),
        ];
        declaration.add_type("Airport", &["icaoCode", "city.zipCode", "place.runways"], members);
        Schema::from_declaration(&declaration).unwrap()
    }

    #[test]
    fn fields_are_found_by_either_name_and_shown_by_the_original() {
        let schema = airport();
        let find = |path: &str| schema.field_path(TypeIndex(0), path).ok().map(|found| found.0);
        assert_eq!(find("icao_code"), Some(vec![0]));
        assert_eq!(find("icaoCode"), Some(vec![0]));
        assert_eq!(find("city.zip.code"), Some(vec![1, 0]), "the longest name counts");
        assert_eq!(find("city.zip"), Some(vec![1, 1]));
        assert_eq!(find("place"), Some(vec![3]));
        assert_eq!(find("place.elevation.value"), Some(vec![3, 0, 1]));
        assert_eq!(find("place.runways.names"), Some(vec![4]), "no step into `place` that leads nowhere");
        for absent in
            ["", ".", "icao", "icaoCode.", "icaoCode.x", "city.", "cities.zip", "place..runways", "City"]
        {
            assert_eq!(find(absent), None, "{absent}");
        }
        assert_eq!(schema.key_names(TypeIndex(0)), ["icao_code", "city.zip.code", "place.runways"]);
    }

    #[test]
    fn the_error_for_an_unknown_field_lists_the_fields() {
        let error = airport().field_path(TypeIndex(0), "city.street").unwrap_err();
        assert_eq!(error.to_string(), "`City` has no field `street`; its fields are zip.code, z");
    }

    #[test]
    fn only_the_exact_shape_is_an_optional_group() {
        let schema = airport();
        let group_of = |path: &str| {
            let path = schema.field_path(TypeIndex(0), path).unwrap();
            schema.field(schema.types[0].structure, &path).inner_struct().unwrap()
        };
        let value = schema.optional_value(group_of("place.elevation")).unwrap();
        assert_eq!(value.ordinal, Some(4));
        assert!(schema.optional_value(group_of("place")).is_none());
        assert!(schema.optional_value(group_of("city")).is_none());
        let others = [
            vec![field("none", 1, Void), field("value", 0, Int32)],
            vec![field("none", 0, Int32), field("value", 1, Int32)],
            vec![field("none", 0, Void), field("value", 1, Void)],
            vec![field("none", 0, Void), field("valve", 1, Int32)],
            vec![field("nothing", 0, Void), field("value", 1, Int32)],
            vec![field("none", 0, Void), field("value", 1, Int32), field("other", 2, Int32)],
            vec![field("none", 0, Void), group("value", vec![field("x", 1, Int32)])],
        ];
        for members in others {
            let mut declaration = SchemaDeclaration::default();
            declaration.add_type("Movie", &[], vec![group("x", vec![union(members)])]);
            let schema = Schema::from_declaration(&declaration).unwrap();
            assert!(schema.optional_value(StructIndex(1)).is_none(), "{schema:?}");
        }
    }
}
