//! The schema that the tables of a publication become.

use std::collections::HashSet;

use hollowcast::internal::format::Tags;
use hollowcast::internal::prelude::*;
use hollowcast::internal::unfilled::{FieldsByType, Loss, NextVersion, refused_losses};
use hollowcast::internal::wire::RecordBuilder;
use hollowcast::schema::infer::field_name;
use hollowcast::schema::{
    DeclaredType, Field, FieldKind, Logical, MemberDeclaration, SchemaDeclaration, StructDefinition, Type,
};
use hollowcast::{Error, ErrorKind, Result, Schema, State};
use hollowcast_runtime::feed::{SourceContext, TypeFills, fill_advice};

use crate::catalogue::{Catalogue, Table};
use crate::encoder::{Cell, Encoder};
use crate::field_type::{FieldType, is_pointer};
use crate::{invalid, switches};

/// Lists the fields without a column, separated by commas. It is only read: some stored versions have this tag in place
/// of the list of unfilled fields.
const MISSING_TAG: &str = "postgres.missing";

/// A schema, and an encoder for each table of the catalogue.
pub(crate) struct Mapping {
    pub(crate) schema: Schema,
    pub(crate) encoders: Vec<Encoder>,
    /// The fields whose columns are gone.
    pub(crate) lacking: FieldsByType,
    /// The tags that say which columns fill the fields of `source.fill`.
    pub(crate) fill_tags: Tags,
}

/// A table with the fields of its columns.
pub(crate) struct MappedTable<'t> {
    pub(crate) table: &'t Table,
    pub(crate) type_name: String,
    pub(crate) fields: Vec<MappedField>,
    /// The names of the key's fields.
    key: Vec<String>,
    fill_tags: Tags,
}

/// A field that a column fills. With `source.fill`, a column can fill several fields, or none.
pub(crate) struct MappedField {
    /// The name that users see, which is that of the column unless `source.fill` says otherwise.
    pub(crate) name: String,
    pub(crate) column_index: usize,
    pub(crate) kind: FieldType,
}

/// A stored field whose column is gone. It stays, and is null.
struct Gone {
    column: String,
    stored: DeclaredType,
    label: Option<Logical>,
}

impl Mapping {
    /// Maps the tables for the version after `parent`. Refuses to lose a field that is not among its `unfilled` ones.
    pub(crate) fn after(
        parent: &State,
        unfilled: &FieldsByType,
        catalogue: &Catalogue,
        context: &SourceContext,
    ) -> Result<Self> {
        let none = (Schema::default(), Tags::new());
        let (stored, tags) =
            if context.replaces(parent) { (&none.0, &none.1) } else { (&**parent.schema(), parent.tags()) };
        let mapping = Self::new(catalogue, (stored, tags), context)?;
        let tagged = format!(",{},", parent.tags().get(MISSING_TAG).map_or("", String::as_str));
        let mut unfilled = unfilled.clone();
        for (type_name, fields) in &mapping.lacking.0 {
            let of_tag = fields.iter().filter(|field| tagged.contains(&format!(",{field},"))).cloned();
            unfilled.0.entry(type_name.clone()).or_insert_with(|| of_tag.collect());
        }
        let next = NextVersion { schema: &mapping.schema, lacking: &mapping.lacking, is_complete: true };
        let losses = refused_losses(parent, &unfilled, next, &context.allowed_missing());
        if losses.is_empty() {
            return Ok(mapping);
        }
        let sentences = catalogue.tables.iter().filter_map(|table| {
            let mapped = MappedTable::new(table, (stored, tags), context).ok()?;
            let lost = losses.iter().filter(|loss| loss.type_name == mapped.type_name);
            let lost: Vec<_> = lost.map(|loss| loss.path.as_str()).collect();
            (!lost.is_empty()).then(|| {
                let advice = fill_advice(&mapped.type_name, &lost, &mapped.new_columns(stored));
                format!("{table} lacks the column {}, which the dataset has; {advice}", lost.join(", "))
            })
        });
        let reason = format!(
            "{}; otherwise restore it, or set source.allow_missing = {:?} to make the field null",
            sentences.collect::<Vec<_>>().join("; "),
            losses.iter().map(|loss| &loss.path).collect::<Vec<_>>()
        );
        Err(Error::new(ErrorKind::Invalid, reason).losing(Loss::fields(&losses)))
    }

    /// Maps the tables. Fields of the `stored` schema keep their places, and new columns follow them.
    ///
    /// A type with a changed field or key is declared anew. The feed decides whether that may be published.
    pub(crate) fn new(
        catalogue: &Catalogue,
        (stored, tags): (&Schema, &Tags),
        context: &SourceContext,
    ) -> Result<Self> {
        let tables = catalogue.tables.iter().map(|table| MappedTable::new(table, (stored, tags), context));
        let tables = tables.collect::<Result<Vec<_>>>()?;
        let (known, mut declaration) = (stored.to_declaration(), SchemaDeclaration::default());
        let members_of = |mapped: &MappedTable<'_>| {
            let kept = known.structs.iter().find(|known| known.name == mapped.type_name);
            kept.map_or(&[][..], |kept| &kept.members)
        };
        let gone: Vec<_> = tables.iter().map(|mapped| mapped.gone(stored, members_of(mapped))).collect();
        check_names(&tables, &gone, context)?;
        check_fills(&tables, &gone, context)?;
        check_fills_without_type(&tables, stored, context)?;
        tables.iter().for_each(MappedTable::log_unused_columns);
        let mut lacking = FieldsByType::default();
        for (mapped, gone) in tables.iter().zip(&gone) {
            for Gone { column, .. } in gone {
                lacking.insert(&mapped.type_name, format!("{}.{column}", mapped.type_name));
            }
            let members = if mapped.continues(stored) { members_of(mapped).to_vec() } else { Vec::new() };
            mapped.declare(members, gone, &mut declaration);
        }
        let mut schema = Schema::from_declaration(&declaration).map_err(invalid)?;
        tables.iter().zip(&gone).try_for_each(|(mapped, gone)| mapped.label(gone, &mut schema))?;
        let fill_tags = tables.iter().flat_map(|mapped| mapped.fill_tags.clone()).collect();
        let encoders = tables.into_iter().map(|mapped| Encoder::new(&schema, mapped)).collect();
        Ok(Self { schema, encoders, lacking, fill_tags })
    }
}

impl<'t> MappedTable<'t> {
    fn new(table: &'t Table, (stored, tags): (&Schema, &Tags), context: &SourceContext) -> Result<Self> {
        let type_name = type_name(table);
        let mut fills = TypeFills::new(&context.fill, &type_name, stored);
        let fill_tags = switches::continue_from(tags, table, &type_name, &mut fills)?;
        let columns: Vec<_> = table.columns.iter().map(|column| column.name.as_str()).collect();
        let key: Vec<_> =
            table.key().iter().map(|column| fills.key_field_of(column, &columns).to_owned()).collect();
        let mut fields = Vec::new();
        for (column_index, column) in table.columns.iter().enumerate() {
            let mut names = fills.fields_of("", &column.name, &columns);
            if names.is_empty() && key.contains(&column.name) {
                if fills.column_of("", &column.name, &columns) != Some(&column.name) {
                    let name = &column.name;
                    return Err(invalid(format!(
                        "the key of {table} has a new column {name}, but a renamed column fills the field {name}; add \
                         \"{type_name}=FIELD={name}\" to source.fill, with an unused name for FIELD"
                    )));
                }
                names.push(&column.name);
            }
            for name in names.into_iter().map(str::to_owned) {
                let kind = FieldType::of(column, &name, key.contains(&name), &type_name, &context.columns);
                fields.push(MappedField { name, column_index, kind });
            }
        }
        Ok(Self { table, type_name, fields, key, fill_tags })
    }

    /// Names each column that `source.fill` leaves without a field.
    fn log_unused_columns(&self) {
        for (index, column) in self.table.columns.iter().enumerate() {
            if self.fields.iter().all(|field| field.column_index != index) {
                tracing::info!(
                    "the column {} of {} is not published, because its field in source.fill is filled by another \
                     column",
                    column.name,
                    self.table
                );
            }
        }
    }

    fn field(&self, name: &str) -> Option<&MappedField> {
        self.fields.iter().find(|field| field.name == name)
    }

    /// Returns the columns whose fields the stored type lacks.
    fn new_columns(&self, stored: &Schema) -> Vec<&str> {
        let Some(index) = stored.find_type(&self.type_name) else { return Vec::new() };
        let known = &stored.structure(stored.record_type(index).structure).fields;
        let new =
            self.fields.iter().filter(|field| known.iter().all(|known| known.shown_name() != field.name));
        new.map(|field| self.table.columns[field.column_index].name.as_str()).collect()
    }

    /// Returns those `members` of the stored type whose columns the table lacks.
    fn gone(&self, stored: &Schema, members: &[MemberDeclaration]) -> Vec<Gone> {
        let Some(index) = stored.find_type(&self.type_name) else { return Vec::new() };
        let structure = stored.structure(stored.record_type(index).structure);
        let gone = members.iter().filter_map(|member| {
            let column = names(member).1;
            let field = structure.fields.iter().find(|field| field.shown_name() == column)?;
            self.field(column).is_none().then_some(())?;
            let label = stored.logical(structure, field).cloned();
            Some(Gone { column: column.to_owned(), stored: value_type(member)?.clone(), label })
        });
        gone.collect()
    }

    /// Returns whether the stored type stays, with its fields.
    fn continues(&self, stored: &Schema) -> bool {
        let index = stored.find_type(&self.type_name);
        let Some(record_type) = index.map(|index| stored.record_type(index)) else { return false };
        let structure = stored.structure(record_type.structure);
        let key = record_type.key.iter().map(|path| stored.field(record_type.structure, path).shown_name());
        key.eq(&self.key)
            && structure.fields.iter().all(|field| {
                let mapped = self.field(field.shown_name());
                // The field `aB` of a column `a_b` needs another name if there is a column `aB`.
                let is_name_taken = field.name != field.shown_name() && self.field(&field.name).is_some();
                !is_name_taken && mapped.is_none_or(|mapped| holds(stored, structure, field, &mapped.kind))
            })
    }

    /// Declares the type with these members, and one for each further column, present or gone.
    fn declare(
        &self,
        mut members: Vec<MemberDeclaration>,
        gone: &[Gone],
        declaration: &mut SchemaDeclaration,
    ) {
        let (key, is_new) = (&self.key, members.is_empty());
        let present = self.fields.iter().map(|field| (&field.name, &field.kind.stored));
        let columns: Vec<_> = present.chain(gone.iter().map(|gone| (&gone.column, &gone.stored))).collect();
        let mut taken: HashSet<_> = columns.iter().map(|(column, _)| (*column).clone()).collect();
        taken.extend(members.iter().flat_map(|member| <[&str; 2]>::from(names(member))).map(str::to_owned));
        for (column, stored) in columns {
            if members.iter().any(|member| names(member).1 == column) {
                continue;
            }
            let mut name = field_name(column);
            while name != *column && !taken.insert(name.clone()) {
                name.push_str("Alt");
            }
            let ordinal = MemberDeclaration::ordinals(&members) as u16;
            let mut member = match is_pointer(stored) || key.contains(column) {
                true => MemberDeclaration::field(&name, ordinal, stored.clone()),
                false => MemberDeclaration::optional(&name, ordinal, stored.clone()),
            };
            member.set_original_name(column);
            members.push(member);
        }
        if is_new {
            MemberDeclaration::store_texts_first(&mut members);
        }
        let field_of = |column: &String| members.iter().map(names).find(|(_, shown)| shown == column);
        let key: Vec<_> = key.iter().filter_map(field_of).map(|(name, _)| name).collect();
        declaration.add_type(&self.type_name, &key, members.clone());
    }

    fn label(&self, gone: &[Gone], schema: &mut Schema) -> Result<()> {
        let structure =
            schema.record_type(schema.find_type(&self.type_name).expect("it was declared")).structure;
        let present = self.fields.iter().map(|field| (&field.name, &field.kind.label));
        for (column, label) in present.chain(gone.iter().map(|gone| (&gone.column, &gone.label))) {
            let Some(label) = label.clone() else { continue };
            let name = field_of(schema.structure(structure), column).name.clone();
            schema.set_logical(structure, &name, label).map_err(invalid)?;
        }
        Ok(())
    }
}

/// Returns the schema and the record for a row of the first table, for the fuzz target. `catalogue` is JSON.
pub fn encode_row(catalogue: &[u8], context: &SourceContext, row: &[&[u8]]) -> Result<(Schema, Vec<u64>)> {
    let catalogue = serde_json::from_slice(catalogue).map_err(invalid)?;
    let Mapping { schema, encoders, .. } =
        Mapping::new(&catalogue, (&Schema::default(), &Tags::new()), context)?;
    let mut builder = RecordBuilder::new();
    encoders[0].encode(&mut builder, |at| Cell::Text(row[at]))?;
    Ok((schema, builder.words().to_vec()))
}

/// Returns the field that was declared for a column.
pub(crate) fn field_of<'s>(structure: &'s StructDefinition, column: &str) -> &'s Field {
    structure.fields.iter().find(|field| field.shown_name() == column).expect("each column has a field")
}

/// Returns the name of a member, and that of its column.
fn names(member: &MemberDeclaration) -> (&str, &str) {
    match member {
        MemberDeclaration::Field { name, original_name, .. }
        | MemberDeclaration::Group { name, original_name, .. } => {
            (name, original_name.as_ref().unwrap_or(name))
        }
        MemberDeclaration::Union { .. } => ("", ""),
    }
}

/// Returns the type of a member's value, which is the last member of an optional group.
fn value_type(member: &MemberDeclaration) -> Option<&DeclaredType> {
    match member {
        MemberDeclaration::Field { value_type, .. } => Some(value_type),
        MemberDeclaration::Group { members, .. } | MemberDeclaration::Union { members } => {
            value_type(members.last()?)
        }
    }
}

/// Returns whether a stored field has the wanted type. Whether one label can follow another is left to [`Schema::compatibility`].
fn holds(stored: &Schema, parent: &StructDefinition, field: &Field, wanted: &FieldType) -> bool {
    let value = match field.kind {
        FieldKind::Group(group) => stored.optional_value(group).unwrap_or(field),
        FieldKind::Slot { .. } => field,
    };
    value.value_type().is_some_and(|value| stored.type_name(value) == wanted.stored.to_string())
        && (wanted.label.is_some() || stored.logical(parent, field).is_none())
}

/// Returns the name of a table's type: `order_items` becomes `OrderItems`, and `sales.orders` becomes `SalesOrders`.
fn type_name(table: &Table) -> String {
    let mut name = match table.schema.as_str() {
        "public" => field_name(&table.name),
        _ => field_name(&table.to_string()),
    };
    name[..1].make_ascii_uppercase();
    let mut trial = SchemaDeclaration::default();
    trial.add_type(&name, &[], vec![MemberDeclaration::field("id", 0, Type::Int64)]);
    // Cap'n Proto reserves names such as `Data` and `List`.
    if Schema::from_declaration(&trial).is_ok() { name } else { name + "Table" }
}

/// Refuses tables with the same type name, and types for columns that do not exist.
fn check_names(tables: &[MappedTable<'_>], gone: &[Vec<Gone>], context: &SourceContext) -> Result<()> {
    for (at, MappedTable { table, type_name, .. }) in tables.iter().enumerate() {
        if let Some(other) = tables[..at].iter().find(|other| other.type_name == *type_name) {
            let other = other.table;
            return Err(invalid(format!(
                "{other} and {table} would both be the type {type_name}; publish them in two datasets"
            )));
        }
    }
    for given in &context.columns {
        let is_in = |(mapped, gone): (&MappedTable<'_>, &Vec<Gone>)| {
            let present = mapped.fields.iter().map(|field| &field.name);
            let columns = present.chain(gone.iter().map(|gone| &gone.column));
            let mut names = columns.flat_map(|column| [column.clone(), format!("{column}[]")]);
            names.any(|name| given.given_to(&mapped.type_name, &name).is_some())
        };
        if !tables.iter().zip(gone).any(is_in) {
            let column = given.column();
            return Err(invalid(format!(
                "source.columns names the column {column}, which its table or the publication lacks; correct or remove it"
            )));
        }
    }
    Ok(())
}

/// Refuses an entry without a type that would rename a column of a new table, if it may be meant for another table.
fn check_fills_without_type(
    tables: &[MappedTable<'_>],
    stored: &Schema,
    context: &SourceContext,
) -> Result<()> {
    for fill in context.fill.iter().filter(|fill| fill.type_name.is_none()) {
        let fitting: Vec<_> =
            tables.iter().filter_map(|mapped| Some((mapped, mapped.field(&fill.field)?))).collect();
        let renames_new_column = fitting.iter().any(|(mapped, field)| {
            stored.find_type(&mapped.type_name).is_none()
                && mapped.table.columns[field.column_index].name != field.name
        });
        if renames_new_column && fitting.len() > 1 {
            let entries: Vec<_> =
                fitting.iter().map(|(mapped, _)| format!("\"{}={fill}\"", mapped.type_name)).collect();
            return Err(invalid(format!(
                "source.fill has {fill}, which fits several tables; name the type, as in {}",
                entries.join(" or ")
            )));
        }
    }
    Ok(())
}

/// Refuses an entry of `source.fill` whose field no type has or gets. Its column may be yet to come.
fn check_fills(tables: &[MappedTable<'_>], gone: &[Vec<Gone>], context: &SourceContext) -> Result<()> {
    for fill in &context.fill {
        let is_in = |(mapped, gone): (&MappedTable<'_>, &Vec<Gone>)| {
            let has_field =
                mapped.field(&fill.field).is_some() || gone.iter().any(|gone| gone.column == fill.field);
            fill.type_name.as_ref().is_none_or(|name| *name == mapped.type_name)
                && (has_field || fill.field == fill.column)
        };
        if !tables.iter().zip(gone).any(is_in) {
            return Err(invalid(format!(
                "source.fill has {fill}, but the publication has no such type, field or column; correct or remove it"
            )));
        }
    }
    Ok(())
}
