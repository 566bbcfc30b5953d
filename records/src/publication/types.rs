//! The input files, grouped by type.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use hollowcast::Result;
use hollowcast::advice::{Advice, Message, Term};
use hollowcast::schema::infer::ObjectShape;
use hollowcast::schema::{Field, Schema, Type, TypeIndex};

use super::column::has_member;
use super::losses::Lacking;
use super::omissions::TypeOmissions;
use super::row_count::Notice;
use super::{ColumnType, Content, Input, InputOptions, OptionsError};
use crate::filter::values::FieldReader;
use crate::ingest::{Expected, InputError, KeyParser, LongNumbers, Restatement, Source, read_keys};

/// The input files of a type.
#[derive(Debug, Default)]
pub(super) struct TypeInput {
    pub(super) name: String,
    /// Key columns from the options. Empty if the schema defines the key, or if records have no key.
    pub(super) key: Vec<String>,
    /// Files with records.
    pub(super) sources: Vec<Source>,
    /// Whether the type is new, and its files have no records.
    pub(super) has_only_schema: bool,
    /// Files with keys to remove.
    delete_files: Vec<PathBuf>,
    /// The bytes of the keys to remove.
    pub(super) deletes: Vec<Vec<u8>>,
    /// The number of records in the files, once they were inspected.
    pub(super) rows: OnceLock<u64>,
    /// The columns of all files, once they were inspected.
    pub(super) records: OnceLock<ObjectShape>,
    /// The columns of each file, in the order of the sources.
    pub(super) files: OnceLock<Vec<ObjectShape>>,
    /// What the files do not fill, once the schema is known.
    pub(super) lacking: Option<Lacking>,
    pub(super) omissions: TypeOmissions,
    /// Whether the version has files of other types, so that options must name this one.
    is_one_of_several: bool,
    /// The numbers in JSON that a float would round, once the files were inspected.
    pub(super) long_numbers: OnceLock<LongNumbers>,
    /// The spellings of numbers and dates that the inspected tables have, as `COLUMN=SPELLING`.
    pub(super) spellings: OnceLock<BTreeSet<String>>,
    /// The records, if the inspection of the files could compare them with the stored ones.
    pub(super) restatement: OnceLock<Restatement>,
    /// Receives the notes that only the new version shows.
    pub(super) notice: Notice,
}

impl TypeInput {
    pub(super) fn new(name: &str) -> Self {
        Self { name: name.to_owned(), ..Self::default() }
    }

    /// Groups the files by type, in their order. `known` is the schema of the dataset or the given one.
    pub(super) fn group(input: Input, options: &InputOptions, known: Option<&Schema>) -> Result<Vec<Self>> {
        let names = input.sources.iter().map(|source| &source.type_name);
        let mut names = names.chain(input.deletes.iter().map(|delete| &delete.type_name));
        let has_unused_type = options.type_name.is_some() && names.all(Option::is_some);
        let mut types = Vec::new();
        for mut source in input.sources {
            if options.schema.is_none() {
                source.value.refuse_null_elements();
            }
            if source.value.has_only_types() && options.columns.iter().any(ColumnType::has_pattern) {
                let problem =
                    " can have no pattern in a distributed build: convert the column to a date first";
                return Err(OptionsError::advising(Message::from(Term::ColumnOption) + problem));
            }
            let input = of_type(source.type_name, options, known, &mut types)?;
            input.sources.push(source.value.with_nulls(&options.nulls));
        }
        for delete in input.deletes {
            of_type(delete.type_name, options, known, &mut types)?.delete_files.push(delete.value);
        }
        if let (Some(name), true) = (&options.type_name, has_unused_type) {
            let option = Message::from(Term::Type(name.clone()));
            let problem = option + " has no effect because every " + Term::File + " has a type: omit it";
            return Err(OptionsError::advising(problem));
        }
        let all = types.iter().map(|input| input.name.clone()).collect();
        let are_several = types.len() > 1;
        for Self { name, sources, is_one_of_several, .. } in &mut types {
            *is_one_of_several = are_several;
            sources.iter_mut().for_each(|source| source.belong_to(name, &all));
        }
        distribute_keys(options, &mut types)?;
        Ok(types)
    }

    /// Tells the tables which columns the schema and the options expect. `known` lacks the types of `stored` that are replaced.
    pub(super) fn expect(&mut self, options: &InputOptions, known: Option<&Schema>, stored: Option<&Schema>) {
        let known = known.and_then(|known| Some(Expected::of(known, known.find_type(&self.name)?)));
        let is_new = known.is_none();
        let mut expected = known.unwrap_or_default();
        if is_new || !self.key.is_empty() {
            expected.key = self.key_or_known(stored.filter(|_| !options.no_key));
        }
        // A type that is replaced loses the spaces around its names.
        let texts = self.stored_texts(stored).filter(|name| is_new && name.trim() == *name);
        expected.kept_texts = texts.map(str::to_owned).collect();
        expected.spellings.clone_from(&self.omissions.spellings);
        expected.has_changes = options.content != Content::Complete;
        options
            .columns
            .iter()
            .filter(|given| given.is_for(&self.name))
            .for_each(|given| given.add_to(&mut expected));
        let expected = Arc::new(expected);
        self.sources.iter_mut().for_each(|source| source.expect(Arc::clone(&expected)));
    }

    /// Returns the names of the text fields that the type has in the dataset.
    pub(super) fn stored_texts<'s>(
        &self,
        stored: Option<&'s Schema>,
    ) -> impl Iterator<Item = &'s str> + use<'s> {
        let stored = stored.and_then(|stored| {
            Some(stored.structure(stored.record_type(stored.find_type(&self.name)?).structure))
        });
        let fields = stored.into_iter().flat_map(|stored| &stored.fields);
        fields.filter(|field| field.value_type() == Some(&Type::Text)).map(Field::shown_name)
    }

    /// Finds the type in the schema.
    pub(super) fn index_in(&self, schema: &Schema) -> Result<TypeIndex> {
        let unknown = || OptionsError(format!("the dataset has no type {}", self.name));
        Ok(schema.find_type(&self.name).ok_or_else(unknown)?)
    }

    /// Finds a field of the type by its path in a filter.
    pub(super) fn field_in(&self, schema: &Schema, path: &str) -> Option<FieldReader> {
        FieldReader::new(schema, schema.record_type(schema.find_type(&self.name)?), path).ok()
    }

    /// Refuses an empty file among several. The producer refuses a type that is empty as a whole.
    pub(super) fn refuse_empty_part(&self) -> Result<(), InputError> {
        let empty = self.sources.iter().find(|source| source.size().is_ok_and(|size| size == 0));
        match empty {
            Some(empty) if self.sources.len() > 1 => Err(InputError::Empty { file: empty.name().to_owned() }),
            _ => Ok(()),
        }
    }

    /// Reads the keys to remove.
    pub(super) fn read_deletes(&mut self, schema: &Schema) -> Result<()> {
        for path in &self.delete_files {
            let parser = KeyParser::new(schema, self.index_in(schema)?)?;
            read_keys(path, &parser, |key| self.deletes.push(key))?;
        }
        Ok(())
    }

    /// Returns the key columns from the options, or else the key of the type in `known`.
    pub(super) fn key_or_known(&self, known: Option<&Schema>) -> Vec<String> {
        let known = known.and_then(|known| Some(known.key_names(known.find_type(&self.name)?)));
        known.filter(|_| self.key.is_empty()).unwrap_or_else(|| self.key.clone())
    }

    /// Whether all files are JSON, which leaves out the members without a value.
    pub(super) fn is_json(&self) -> bool {
        self.sources.iter().all(Source::is_json)
    }

    /// Whether the inspected files have a column that is not omitted.
    pub(super) fn has_column(&self, column: &str) -> bool {
        self.records.get().is_some_and(|records| has_member(records, column))
    }

    /// Returns the value of an option as it has to be written for this type.
    pub(super) fn with_type(&self, value: &str) -> String {
        if self.is_one_of_several { format!("{}={value}", self.name) } else { value.to_owned() }
    }

    /// Whether the input is a frame whose rows are elsewhere.
    pub(super) fn has_only_types(&self) -> bool {
        self.sources.iter().any(Source::has_only_types)
    }

    /// Returns the names of the files with records.
    pub(super) fn file_names(&self) -> Vec<String> {
        self.sources.iter().map(Source::name).map(str::to_owned).collect()
    }
}

/// Returns the input of a type, which is added to `types` if it is new.
fn of_type<'t>(
    name: Option<String>,
    options: &InputOptions,
    known: Option<&Schema>,
    types: &'t mut Vec<TypeInput>,
) -> Result<&'t mut TypeInput> {
    let name = match name {
        Some(name) => name,
        None => default_type(options, known)?,
    };
    let at = types.iter().position(|input| input.name == name).unwrap_or_else(|| {
        types.push(TypeInput::new(&name));
        types.len() - 1
    });
    Ok(&mut types[at])
}

/// Returns the type of files without `TYPE=`.
pub(super) fn default_type(options: &InputOptions, known: Option<&Schema>) -> Result<String> {
    match (&options.type_name, known.map(Schema::types)) {
        (Some(name), _) => Ok(name.clone()),
        (None, Some([only])) => Ok(only.name.clone()),
        (None, None) => {
            let facts = Message::new("there is no version of this dataset yet: ");
            let advice = "check the path, or name the type of the records to create it, such as ";
            Err(OptionsError::advising(facts + advice + Term::Type("Airport".to_owned())))
        }
        (None, Some(types)) => {
            let names: Vec<&str> = types.iter().map(|known| known.name.as_str()).collect();
            let names = names.join(", ");
            let facts = Message::new(format!("the dataset has several types ({names}): "));
            Err(OptionsError::advising(facts + Advice::ChooseType))
        }
    }
}

fn distribute_keys(options: &InputOptions, types: &mut [TypeInput]) -> Result<()> {
    for key in &options.keys {
        let given = || key_option(key.type_name.as_deref(), &key.value);
        let input = match (&key.type_name, &mut *types) {
            (Some(name), types) => {
                let found = types.iter_mut().find(|input| input.name == *name);
                let missing = || given() + ": no " + Term::File + format!(" has the type {name}");
                found.ok_or_else(|| OptionsError::advising(missing()))?
            }
            (None, []) => {
                let problem = given() + " has no effect without a " + Term::File + ": omit it";
                return Err(OptionsError::advising(problem));
            }
            (None, [only]) => only,
            (None, _) => {
                let example = key_option(Some(&types[0].name), &key.value);
                return Err(OptionsError::advising(given() + ": add the type, as in " + example));
            }
        };
        if !input.key.is_empty() && input.key != key.value {
            let (name, first, second) = (&input.name, input.key.join(","), key.value.join(","));
            let facts = Message::new(format!("two keys for {name}, {first} and {second}: use "));
            let both = key_option(Some(name), &[&input.key[..], &key.value[..]].concat());
            return Err(OptionsError::advising(facts + both + " for a key of several columns"));
        }
        input.key.clone_from(&key.value);
    }
    Ok(())
}

fn key_option(type_name: Option<&str>, columns: &[String]) -> Message {
    Term::Key { type_name: type_name.map(str::to_owned), columns: columns.to_vec() }.into()
}
