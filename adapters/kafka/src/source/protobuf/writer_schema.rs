//! A schema from the registry, and whether the descriptor set gives its messages the values that their writer meant.
//!
//! Its files are not linked, because a registry does not list the imports that it has built in.

use std::collections::{HashMap, HashSet};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use prost_reflect::prost::Message as _;
use prost_reflect::prost_types::field_descriptor_proto::Label;
use prost_reflect::prost_types::{
    DescriptorProto, EnumDescriptorProto, EnumValueDescriptorProto, FieldDescriptorProto, FileDescriptorProto,
};
use prost_reflect::{FieldDescriptor, Kind as ValueType, MessageDescriptor};

use super::encoding::{keeps_values, word};
use super::types::Form;

const RENAMED: &str = "; if it was only renamed, add the id to kafka.accept_schemas";

/// The definitions of a schema and of those that it refers to, by their full names.
#[derive(Default)]
pub(in super::super) struct WriterSchema {
    /// The file of the schema itself.
    file: FileDescriptorProto,
    messages: HashMap<String, DescriptorProto>,
    enums: HashMap<String, EnumDescriptorProto>,
}

impl WriterSchema {
    /// Reads `.proto` files, as text or as descriptors in Base64. The last one is the schema itself.
    pub(in super::super) fn parse(texts: &[String]) -> Result<Self, String> {
        let mut schema = Self::default();
        for text in texts {
            let file = match STANDARD.decode(text) {
                Ok(bytes) => FileDescriptorProto::decode(&bytes[..]).map_err(|error| error.to_string())?,
                Err(_) => {
                    protox::file::File::from_source("schema", text).map_err(|error| error.to_string())?.into()
                }
            };
            schema.define(file.package(), &file.message_type, &file.enum_type);
            schema.file = file;
        }
        Ok(schema)
    }

    fn define(&mut self, scope: &str, messages: &[DescriptorProto], enums: &[EnumDescriptorProto]) {
        self.enums.extend(enums.iter().map(|symbols| (joined(scope, symbols.name()), symbols.clone())));
        for message in messages {
            let name = joined(scope, message.name());
            self.define(&name, &message.nested_type, &message.enum_type);
            self.messages.insert(name, message.clone());
        }
    }

    /// Fails with the first difference between the message type at `indexes` and `ours` that would give wrong values.
    pub(super) fn compare(
        &self,
        indexes: &[u64],
        ours: &MessageDescriptor,
        accepts_renames: bool,
    ) -> Result<(), String> {
        let (mut name, mut within) = (self.file.package().to_owned(), &self.file.message_type);
        for index in indexes {
            let message =
                within.get(*index as usize).ok_or_else(|| format!("it has no message at {indexes:?}"))?;
            (name, within) = (joined(&name, message.name()), &message.nested_type);
        }
        // A schema that also has our type has not renamed it.
        let may_be_renamed = !self.messages.contains_key(ours.full_name());
        if name != ours.full_name() && !(accepts_renames && may_be_renamed) {
            let advice = if may_be_renamed { RENAMED } else { "" };
            return Err(format!("the message has the type {name} instead of {}{advice}", ours.full_name()));
        }
        let (mut waiting, mut seen) = (vec![(name, ours.clone())], HashSet::new());
        while let Some((name, ours)) = waiting.pop() {
            if seen.insert((name.clone(), ours.full_name().to_owned())) {
                for theirs in &self.messages[&name].field {
                    let Some(field) = counterpart(theirs, &ours, accepts_renames)? else { continue };
                    waiting.extend(self.compare_types(&name, theirs, &field, accepts_renames)?);
                }
            }
        }
        Ok(())
    }

    /// Compares the types of a field of the message `scope`. Returns them if their fields must be compared too.
    fn compare_types(
        &self,
        scope: &str,
        theirs: &FieldDescriptorProto,
        ours: &FieldDescriptor,
        accepts_renames: bool,
    ) -> Result<Option<(String, MessageDescriptor)>, String> {
        let (declared, written) = (ours.field_descriptor_proto(), theirs.type_name().trim_start_matches('.'));
        let target = self.resolve(scope, theirs.type_name());
        let is_repeated = |field: &FieldDescriptorProto| field.label() == Label::Repeated;
        let spelled = |field: &FieldDescriptorProto| {
            let name = field
                .type_name
                .as_ref()
                .map_or_else(|| word(field.r#type()), |it| it.trim_start_matches('.').into());
            if is_repeated(field) { format!("repeated {name}") } else { name }
        };
        let misfit = || {
            format!(
                "the field {} has the type {} instead of {}",
                ours.full_name(),
                spelled(theirs),
                spelled(declared)
            )
        };
        if is_repeated(theirs) != is_repeated(declared) {
            return Err(misfit());
        }
        match (ours.kind(), target) {
            (ValueType::Message(message), Some(name)) if self.messages.contains_key(&name) => {
                let is_plain = Form::of(&message) == Form::Fields && !name.starts_with("google.protobuf.");
                if is_plain || name == message.full_name() {
                    Ok(Some((name, message)))
                } else {
                    Err(misfit())
                }
            }
            (ValueType::Enum(symbols), Some(name)) if self.enums.contains_key(&name) => {
                let values = &self.enums[&name].value;
                for value in values {
                    let number = value.number();
                    // Any of several names for one number will do.
                    let mut names =
                        values.iter().filter(|it| it.number() == number).map(EnumValueDescriptorProto::name);
                    let is_same =
                        names.any(|it| symbols.get_value_by_name(it).is_some_and(|it| it.number() == number));
                    let is_moved = symbols.get_value_by_name(value.name()).is_some();
                    if !is_same && (is_moved || symbols.get_value(number).is_some() && !accepts_renames) {
                        let (name, advice) = (value.name(), if is_moved { "" } else { RENAMED });
                        return Err(format!(
                            "the enum of the field {} has {name} = {number}{advice}",
                            ours.full_name()
                        ));
                    }
                }
                Ok(None)
            }
            // The type is in a file that the registry has built in, so only its name is known.
            (_, None) if !written.is_empty() && declared.type_name().ends_with(&format!(".{written}")) => {
                Ok(None)
            }
            // The transcoder refuses a value that a narrower integer cannot hold.
            _ if written.is_empty() && declared.type_name.is_none() => {
                let (theirs, ours) = (word(theirs.r#type()), word(declared.r#type()));
                if keeps_values(&theirs, &ours) || keeps_values(&ours, &theirs) {
                    Ok(None)
                } else {
                    Err(misfit())
                }
            }
            _ => Err(misfit()),
        }
    }

    /// Returns the full name of a definition that a field of the message `scope` refers to.
    fn resolve(&self, scope: &str, written: &str) -> Option<String> {
        let (scope, written) = written.strip_prefix('.').map_or((scope, written), |full| ("", full));
        let scopes = std::iter::successors(Some(scope), |name| name.rsplit_once('.').map(|(outer, _)| outer));
        let mut names = scopes.chain([""]).map(|scope| joined(scope, written));
        names.find(|name| self.messages.contains_key(name) || self.enums.contains_key(name))
    }
}

/// Returns our field with the number of `theirs`. Fails if that number or its name means another field to us.
fn counterpart(
    theirs: &FieldDescriptorProto,
    ours: &MessageDescriptor,
    accepts_renames: bool,
) -> Result<Option<FieldDescriptor>, String> {
    let (name, number) = (theirs.name(), theirs.number() as u32);
    match (ours.get_field_by_name(name), ours.get_field(number)) {
        (Some(field), _) if field.number() != number => Err(format!(
            "the field {} has the number {number} instead of {}",
            field.full_name(),
            field.number()
        )),
        (None, Some(field)) if !accepts_renames => {
            Err(format!("the field {} has the name {name}{RENAMED}", field.full_name()))
        }
        (_, field) => Ok(field),
    }
}

fn joined(scope: &str, name: &str) -> String {
    if scope.is_empty() { name.to_owned() } else { format!("{scope}.{name}") }
}

#[cfg(test)]
mod tests {
    use prost_reflect::DescriptorPool;

    use super::*;

    const OURS: &str = r#"syntax = "proto3"; package shop; import "google/protobuf/timestamp.proto";
        message Item { string id = 1; string note = 2; string country = 3; int32 cents = 4; repeated Size sizes = 5;
            State state = 6; google.protobuf.Timestamp at = 7; map<string, int32> stock = 8; Item parent = 9; }
        message Size { int32 width = 1; }
        enum State { ACTIVE = 0; BLOCKED = 1; }"#;

    /// Compares our schema with one in which `old` is replaced by `new`.
    fn compare((old, new): (&str, &str), index: u64, accepts_renames: bool) -> Result<(), String> {
        assert!(OURS.contains(old), "{old}");
        let mut pool = DescriptorPool::global();
        pool.add_file_descriptor_proto(protox::file::File::from_source("a.proto", OURS).unwrap().into())
            .unwrap();
        let ours = pool.get_message_by_name("shop.Item").unwrap();
        WriterSchema::parse(&[OURS.replace(old, new)]).unwrap().compare(&[index], &ours, accepts_renames)
    }

    #[test]
    fn fields_may_be_added_removed_and_widened() {
        for change in [
            ("", ""),
            ("string note = 2;", ""),
            ("string note = 2;", "optional string note = 2; bool sale = 20;"),
            ("int32", "int64"),
            ("Size", "Measure"),
            ("repeated Size", "repeated .shop.Size"),
            ("BLOCKED = 1;", "BLOCKED = 1; CLOSED = 2;"),
        ] {
            assert_eq!(compare(change, 0, false), Ok(()), "{change:?}");
        }
    }

    #[test]
    fn other_names_need_consent() {
        for (change, reason) in [
            (("note", "remark"), "the field shop.Item.note has the name remark"),
            (("width", "depth"), "the field shop.Size.width has the name depth"),
            (("Item", "Article"), "the type shop.Article instead of shop.Item"),
            (("BLOCKED", "LOCKED"), "has LOCKED = 1"),
        ] {
            let error = compare(change, 0, false).unwrap_err();
            assert!(error.contains(reason) && error.contains("kafka.accept_schemas"), "{error}");
            assert_eq!(compare(change, 0, true), Ok(()));
        }
    }

    #[test]
    fn other_numbers_and_types_are_refused_even_with_consent() {
        for (change, index, reason) in [
            (
                ("string note = 2; string country = 3;", "string country = 2;"),
                0,
                "country has the number 2 instead of 3",
            ),
            (("int32 cents", "sint32 cents"), 0, "cents has the type sint32 instead of int32"),
            (("int32 cents", "State cents"), 0, "cents has the type State instead of int32"),
            (("repeated Size", "Size"), 0, "sizes has the type Size instead of repeated shop.Size"),
            (("int32 width", "bool width"), 0, "width has the type bool"),
            (("string, int32", "string, sint32"), 0, "value has the type sint32"),
            (
                ("protobuf.Timestamp at", "protobuf.Duration at"),
                0,
                "at has the type google.protobuf.Duration",
            ),
            (("BLOCKED = 1", "NEW = 2; BLOCKED = 3"), 0, "has BLOCKED = 3"),
            (("", ""), 1, "the type shop.Size instead of shop.Item"),
            (("", ""), 2, "no message at [2]"),
        ] {
            let error = compare(change, index, true).unwrap_err();
            assert!(error.contains(reason), "{error}");
        }
    }
}
