//! Records that are read by the compiled plan of Python and Node.js.

use anyhow::Result;
use hollowcast::Schema;
use hollowcast::dynamic::{DynamicStruct, DynamicValue};
use hollowcast::internal::tools::conversion::{
    Allowance, ConversionError, ConversionPlan, PlannedStruct, PlannedValue,
};
use hollowcast::internal::wire::{StructReader, WireError};
use hollowcast::schema::{DeclaredType, MemberDeclaration, SchemaDeclaration, StructIndex, Type};

use super::Target;

/// Smaller than that of the bindings, which would take seconds to use up.
const ALLOWANCE: Allowance = Allowance(1 << 16);

/// The input is a message with a `Node`. Each value of the plan must be that of the dynamic reader.
pub(super) fn start() -> Result<Target> {
    let schema = schema()?;
    let plan = ConversionPlan::new(&schema);
    Ok(Box::new(move |input| {
        let words: Vec<u64> = input.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
        let (structure, record) = (schema.types()[0].structure, StructReader::root(&words)?);
        let expected = DynamicStruct::new(&schema, structure, record);
        let found = PlannedStruct::record(record).map_err(ConversionError::into_error)?;
        let mut walk = Walk { plan: &plan, allowance: ALLOWANCE };
        Ok(walk.fields(structure, found, expected).map_err(ConversionError::into_error)?)
    }))
}

/// Returns a type that contains itself, and has each kind of value alone, in a list and as an optional one.
fn schema() -> Result<Schema> {
    let list = |element: DeclaredType| Type::List(Box::new(element));
    let mut kinds = vec![Type::Struct("Node".into()), Type::Text, list(Type::Void), Type::Data, Type::Bool];
    kinds.extend([Type::Int8, Type::Int16, Type::Int32, Type::Int64, Type::Float32, Type::Float64]);
    kinds.extend([Type::UInt8, Type::UInt16, Type::UInt32, Type::UInt64, Type::Enum("Colour".into())]);
    let (mut members, mut ordinal) = (Vec::new(), 0);
    for kind in kinds {
        members.push(MemberDeclaration::field(&format!("one{ordinal}"), ordinal, kind.clone()));
        members.push(MemberDeclaration::field(&format!("many{ordinal}"), ordinal + 1, list(kind.clone())));
        members.push(MemberDeclaration::optional(&format!("maybe{ordinal}"), ordinal + 2, kind));
        ordinal += 4;
    }
    let group =
        MemberDeclaration::group("pair", vec![MemberDeclaration::field("x", ordinal + 1, Type::Int8)]);
    let union = vec![MemberDeclaration::field("word", ordinal, Type::Text), group];
    members.push(MemberDeclaration::Union { members: union });
    let mut declaration = SchemaDeclaration::default();
    declaration.add_enum("Colour", &["red", "green"]);
    declaration.add_type("Node", &[], members);
    Ok(Schema::from_declaration(&declaration)?)
}

struct Walk<'p> {
    plan: &'p ConversionPlan,
    allowance: Allowance,
}

impl Walk<'_> {
    fn fields(
        &mut self,
        structure: StructIndex,
        found: PlannedStruct<'_>,
        expected: DynamicStruct<'_>,
    ) -> Result<(), ConversionError> {
        for (plan, field) in self.plan.fields(structure).iter().zip(&expected.definition().fields) {
            assert_eq!(found.has(plan), expected.is_set(field));
            if found.has(plan) {
                let value = found.get(plan, &mut self.allowance)?;
                self.value(value, expected.value(field))?;
            }
        }
        Ok(())
    }

    fn value(
        &mut self,
        found: PlannedValue<'_>,
        expected: Result<DynamicValue<'_>, WireError>,
    ) -> Result<(), ConversionError> {
        if let Ok(DynamicValue::Struct(group)) = expected
            && let Some(value) = group.as_optional()
        {
            return self.value(found, value);
        }
        if let PlannedValue::Text(text) = found {
            text.to_str()?;
        }
        match (found, expected.expect("the plan accepts no malformed value")) {
            (PlannedValue::Null, DynamicValue::Null | DynamicValue::Void) => {}
            (PlannedValue::Bool(found), DynamicValue::Bool(expected)) => assert_eq!(found, expected),
            (PlannedValue::Signed(found), DynamicValue::Int(expected)) => assert_eq!(found, expected),
            (PlannedValue::Unsigned(found), DynamicValue::UInt(expected)) => assert_eq!(found, expected),
            (PlannedValue::Float(found), DynamicValue::Float32(expected)) => {
                assert_eq!(found.to_bits(), f64::from(expected).to_bits());
            }
            (PlannedValue::Float(found), DynamicValue::Float64(expected)) => {
                assert_eq!(found.to_bits(), expected.to_bits());
            }
            (PlannedValue::Enum(_, found), DynamicValue::Enum(expected)) => {
                assert_eq!(found, expected.value());
            }
            (PlannedValue::Text(found), DynamicValue::Text(expected)) => {
                assert_eq!(found.to_str()?, expected);
            }
            (PlannedValue::Data(found), DynamicValue::Data(expected)) => assert_eq!(found, expected),
            (PlannedValue::Struct(structure, found), DynamicValue::Struct(expected)) => {
                self.fields(structure, found, expected)?;
            }
            (PlannedValue::List(found), DynamicValue::List(expected)) => {
                assert_eq!(found.count(), expected.len());
                for index in 0..found.count() {
                    let element = found.get(index, &mut self.allowance)?;
                    self.value(element, expected.get(index))?;
                }
            }
            _ => panic!("the plan has read another kind of value: {found:?}"),
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    #[test]
    fn hostile_records_are_refused_with_their_reason() {
        let mut target = super::start().unwrap();
        for (name, reason) in [
            ("cycle", "nested more than 60"),
            ("shared-children", "would take more than"),
            ("damaged-row", "a packed row is damaged"),
            ("endless-voids", "would take more than"),
            ("text-not-utf8", "at word 5 is not valid UTF-8 after 1 bytes"),
            ("text-unterminated", "must end with a zero byte"),
        ] {
            let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus/conversion").join(name);
            let error = target(&std::fs::read(file).unwrap()).unwrap_err().to_string();
            assert!(error.contains(reason), "{name}: {error}");
        }
    }
}
