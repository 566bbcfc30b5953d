//! Finds the messages and enums in a `FileDescriptorSet`, as `protoc` and `buf` write it.
//!
//! The set is read in place, with the numbers of Google's `descriptor.proto`. The crate `prost-reflect` would do this
//! too, but it panics on some damaged sets, and it has no limits.

use std::collections::{HashMap, HashSet};

use super::wire::{Entry, Wire, WireType};

/// Together, these limits bound the memory for the full names, each of which repeats the names around it.
const MAX_DEFINITIONS: usize = 100_000;
const MAX_NAME_BYTES: usize = 1024;

pub(super) const NAME: u32 = 1;
const SET_FILE: u32 = 1;
const FILE_PACKAGE: u32 = 2;
const FILE_IMPORT: u32 = 3;
const FILE_SYNTAX: u32 = 12;
/// The fields that hold the messages and the enums.
const FILE_DEFINITIONS: [u32; 2] = [4, 5];
const MESSAGE_DEFINITIONS: [u32; 2] = [3, 4];

/// The definitions by their full names.
pub(super) struct DescriptorSet<'b>(HashMap<String, Definition<'b>>);

/// A message or an enum.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Definition<'b> {
    pub(super) descriptor: Descriptor<'b>,
    pub(super) is_enum: bool,
    /// Its index among the messages, or the enums, of its file or its outer message.
    index: u64,
    /// The name and the syntax of its file.
    pub(super) file: &'b str,
    pub(super) syntax: &'b str,
}

/// A message of `descriptor.proto`.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Descriptor<'b>(pub(super) &'b [u8]);

impl<'b> DescriptorSet<'b> {
    pub(super) fn read(bytes: &'b [u8]) -> Result<Self, String> {
        let (mut set, mut names) = (Self(HashMap::new()), HashSet::new());
        let files = || Descriptor(bytes).all(SET_FILE);
        for file in files() {
            names.insert(file?.text(NAME)?);
        }
        if names.is_empty() {
            return Err(damaged("it has no files"));
        }
        for file in files() {
            let file = file?;
            let name = file.text(NAME)?;
            for import in file.all(FILE_IMPORT) {
                let import = import?.as_text()?;
                if !names.contains(import) {
                    return Err(format!(
                        "it lacks {import}, which {name} imports: pass --include_imports to protoc"
                    ));
                }
            }
            set.add_file(file)?;
        }
        Ok(set)
    }

    fn add_file(&mut self, file: Descriptor<'b>) -> Result<(), String> {
        let (name, syntax) = (file.text(NAME)?, file.text(FILE_SYNTAX)?);
        let mut waiting = vec![(file.text(FILE_PACKAGE)?.to_owned(), file, FILE_DEFINITIONS)];
        while let Some((scope, parent, numbers)) = waiting.pop() {
            for (number, is_enum) in numbers.into_iter().zip([false, true]) {
                for (descriptor, index) in parent.all(number).zip(0..) {
                    let definition =
                        Definition { descriptor: descriptor?, is_enum, index, file: name, syntax };
                    let own = definition.descriptor.text(NAME)?;
                    let full = if scope.is_empty() { own.to_owned() } else { format!("{scope}.{own}") };
                    if self.add(&full, definition)? && !is_enum {
                        waiting.push((full, definition.descriptor, MESSAGE_DEFINITIONS));
                    }
                }
            }
        }
        Ok(())
    }

    /// Returns whether the definition is new. Sets that were concatenated repeat their common imports.
    fn add(&mut self, name: &str, definition: Definition<'b>) -> Result<bool, String> {
        if name.len() > MAX_NAME_BYTES {
            return Err(format!("the name {name:.60}… has more than {MAX_NAME_BYTES} bytes"));
        }
        match self.0.insert(name.to_owned(), definition) {
            Some(earlier) if earlier != definition => {
                Err(format!("it has two different definitions of {name}"))
            }
            _ if self.0.len() > MAX_DEFINITIONS => {
                Err(format!("it defines more than {MAX_DEFINITIONS} messages and enums"))
            }
            earlier => Ok(earlier.is_none()),
        }
    }

    /// Finds a definition by its full name, and returns it with that name.
    pub(super) fn find(&self, name: &str) -> Option<(&str, Definition<'b>)> {
        self.0.get_key_value(name).map(|(name, definition)| (name.as_str(), *definition))
    }

    /// Returns the message indexes of a message: its index in each message around it, beginning with that in its file.
    pub(super) fn position(&self, name: &str) -> Vec<u64> {
        let scopes = std::iter::successors(Some(name), |name| name.rsplit_once('.').map(|(outer, _)| outer));
        let mut indexes: Vec<_> = scopes.map_while(|name| self.0.get(name)).map(|it| it.index).collect();
        indexes.reverse();
        indexes
    }

    /// Returns the full name of a message whose own name is the last part of `name`.
    pub(super) fn similar(&self, name: &str) -> Option<&str> {
        let is_similar = |known: &str| known.rsplit('.').next() == name.rsplit('.').next();
        let messages = self.0.iter().filter(|(known, definition)| !definition.is_enum && is_similar(known));
        messages.map(|(known, _)| known.as_str()).min()
    }
}

impl<'b> Descriptor<'b> {
    /// Yields the values of a field that holds descriptors or strings.
    pub(super) fn all(self, number: u32) -> impl Iterator<Item = Result<Self, String>> {
        self.entries(number, WireType::Bytes).map(|entry| entry.map(|entry| Self(entry.bytes)))
    }

    /// Returns the value of a field that holds a descriptor or a string. It is empty if the field is absent.
    pub(super) fn last(self, number: u32) -> Result<Self, String> {
        self.all(number).try_fold(Self(&[]), |_, next| next)
    }

    pub(super) fn text(self, number: u32) -> Result<&'b str, String> {
        self.last(number)?.as_text()
    }

    pub(super) fn integer(self, number: u32) -> Result<Option<u64>, String> {
        self.entries(number, WireType::Varint).try_fold(None, |_, next| Ok(Some(next?.bits())))
    }

    fn as_text(self) -> Result<&'b str, String> {
        str::from_utf8(self.0).map_err(|_| damaged("a name is not UTF-8"))
    }

    /// Yields the entries of a field. The caller must stop at the first error.
    fn entries(self, number: u32, wire_type: WireType) -> impl Iterator<Item = Result<Entry<'b>, String>> {
        let mut wire = Wire(self.0);
        std::iter::from_fn(move || wire.entry().transpose()).filter_map(move |entry| match entry {
            Ok(entry) if entry.number != number => None,
            Ok(entry) if entry.wire_type == wire_type => Some(Ok(entry)),
            Ok(_) => Some(Err(damaged("a field has the wrong wire type"))),
            Err(fault) => Some(Err(damaged(&fault.to_string()))),
        })
    }
}

pub(super) fn damaged(reason: &str) -> String {
    format!(
        "it is not a valid descriptor set ({reason}): create it with protoc --include_imports --descriptor_set_out=FILE"
    )
}
