//! The schema that the tables of a publication become.

use std::collections::HashSet;

use hollowcast::schema::infer::field_name;
use hollowcast::schema::{Field, FieldKind, MemberDeclaration, SchemaDeclaration, StructDefinition, Type};
use hollowcast::wire::RecordBuilder;
use hollowcast::{Result, Schema};
use hollowcast_runtime::feed::SourceContext;

use crate::catalogue::{Catalogue, Table};
use crate::encoder::{Cell, Encoder};
use crate::field_type::FieldType;
use crate::invalid;

/// A schema, and an encoder for each table of the catalogue.
pub(crate) struct Mapping {
    pub(crate) schema: Schema,
    pub(crate) encoders: Vec<Encoder>,
    /// The fields whose columns are gone, as `Type.column`, separated by commas.
    pub(crate) missing: String,
}

/// A table with the fields of its columns.
pub(crate) struct MappedTable<'t> {
    pub(crate) table: &'t Table,
    pub(crate) type_name: String,
    pub(crate) fields: Vec<FieldType>,
}

impl Mapping {
    /// Maps the tables. Fields of the `stored` schema keep their places, and new columns follow them.
    ///
    /// A type with a changed field or key is declared anew. The feed decides whether that may be published.
    /// `accepted` is [`Self::missing`] of the stored version.
    pub(crate) fn new(
        catalogue: &Catalogue,
        stored: &Schema,
        accepted: &str,
        context: &SourceContext,
    ) -> Result<Self> {
        let tables: Vec<_> = catalogue.tables.iter().map(|table| MappedTable::new(table, context)).collect();
        check_names(&tables, context)?;
        let (known, mut declaration) = (stored.to_declaration(), SchemaDeclaration::default());
        let mut missing = Vec::new();
        for mapped in &tables {
            let kept = known.structs.iter().find(|known| known.name == mapped.type_name);
            let members = match kept {
                Some(kept) if mapped.continues(stored, accepted, context)? => kept.members.clone(),
                _ => Vec::new(),
            };
            let columns = members.iter().map(|member| names(member).1);
            let gone = columns.filter(|name| mapped.table.columns.iter().all(|column| column.name != *name));
            missing.extend(gone.map(|name| mapped.path_of(name)));
            mapped.declare(members, &mut declaration);
        }
        let mut schema = Schema::from_declaration(&declaration).map_err(invalid)?;
        tables.iter().try_for_each(|mapped| mapped.label(&mut schema))?;
        let encoders = tables.into_iter().map(|mapped| Encoder::new(&schema, mapped)).collect();
        Ok(Self { schema, encoders, missing: missing.join(",") })
    }
}

impl<'t> MappedTable<'t> {
    fn new(table: &'t Table, context: &SourceContext) -> Self {
        let type_name = type_name(table);
        let fields = table.columns.iter().map(|column| {
            FieldType::of(column, table.key().contains(&column.name), &type_name, &context.columns)
        });
        Self { table, fields: fields.collect(), type_name }
    }

    fn path_of(&self, column: &str) -> String {
        format!("{}.{column}", self.type_name)
    }

    /// Returns whether the stored type stays, with its fields. Fails if a column is missing and may not be.
    fn continues(&self, stored: &Schema, accepted: &str, context: &SourceContext) -> Result<bool> {
        let (table, index) = (self.table, stored.find_type(&self.type_name));
        let Some(record_type) = index.map(|index| stored.record_type(index)) else { return Ok(false) };
        let structure = stored.structure(record_type.structure);
        let key = record_type.key.iter().map(|path| stored.field(record_type.structure, path).shown_name());
        let mut fits = key.eq(table.key());
        for field in &structure.fields {
            let name = field.shown_name();
            match table.columns.iter().position(|column| column.name == name) {
                Some(at) => fits &= holds(stored, structure, field, &self.fields[at]),
                None if context.allow_missing
                    || accepted.split(',').any(|path| path == self.path_of(name)) => {}
                None => {
                    return Err(invalid(format!(
                        "{table} lacks the column {name}, which the dataset has; restore it, or set source.allow_missing = true to make the field null"
                    )));
                }
            }
        }
        Ok(fits)
    }

    /// Declares the type with these members, and one for each further column.
    fn declare(&self, mut members: Vec<MemberDeclaration>, declaration: &mut SchemaDeclaration) {
        let (columns, key) = (&self.table.columns, self.table.key());
        let mut taken: HashSet<_> = columns.iter().map(|column| column.name.clone()).collect();
        taken.extend(members.iter().flat_map(|member| <[&str; 2]>::from(names(member))).map(str::to_owned));
        for (column, field) in columns.iter().zip(&self.fields) {
            if members.iter().any(|member| names(member).1 == column.name) {
                continue;
            }
            let mut name = field_name(&column.name);
            while name != column.name && !taken.insert(name.clone()) {
                name.push_str("Alt");
            }
            let is_optional = |member: &&MemberDeclaration| matches!(member, MemberDeclaration::Group { .. });
            let ordinal = (members.len() + members.iter().filter(is_optional).count()) as u16;
            let mut member = match field.is_pointer() || key.contains(&column.name) {
                true => MemberDeclaration::field(&name, ordinal, field.stored.clone()),
                false => MemberDeclaration::optional(&name, ordinal, field.stored.clone()),
            };
            if let MemberDeclaration::Field { original_name, .. }
            | MemberDeclaration::Group { original_name, .. } = &mut member
            {
                *original_name = (name != column.name).then(|| column.name.clone());
            }
            members.push(member);
        }
        let field_of = |column: &String| members.iter().map(names).find(|(_, shown)| shown == column);
        let key: Vec<_> = key.iter().filter_map(field_of).map(|(name, _)| name).collect();
        declaration.add_type(&self.type_name, &key, members.clone());
    }

    fn label(&self, schema: &mut Schema) -> Result<()> {
        let structure =
            schema.record_type(schema.find_type(&self.type_name).expect("it was declared")).structure;
        for (column, field) in self.table.columns.iter().zip(&self.fields) {
            let Some(label) = field.label.clone() else { continue };
            let name = field_of(schema.structure(structure), &column.name).name.clone();
            schema.set_logical(structure, &name, label).map_err(invalid)?;
        }
        Ok(())
    }
}

/// Returns the schema and the record for a row of the first table, for the fuzz target. `catalogue` is JSON.
pub fn encode_row(catalogue: &[u8], context: &SourceContext, row: &[&[u8]]) -> Result<(Schema, Vec<u64>)> {
    let catalogue = serde_json::from_slice(catalogue).map_err(invalid)?;
    let Mapping { schema, encoders, .. } = Mapping::new(&catalogue, &Schema::default(), "", context)?;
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
fn check_names(tables: &[MappedTable<'_>], context: &SourceContext) -> Result<()> {
    for (at, MappedTable { table, type_name, .. }) in tables.iter().enumerate() {
        if let Some(other) = tables[..at].iter().find(|other| other.type_name == *type_name) {
            let other = other.table;
            return Err(invalid(format!(
                "{other} and {table} would both be the type {type_name}; publish them in two datasets"
            )));
        }
    }
    for given in &context.columns {
        let is_in = |mapped: &MappedTable<'_>| {
            let names = mapped
                .table
                .columns
                .iter()
                .flat_map(|column| [column.name.clone(), format!("{}[]", column.name)]);
            names.into_iter().any(|name| given.given_to(&mapped.type_name, &name).is_some())
        };
        if !tables.iter().any(is_in) {
            let column = given.column();
            return Err(invalid(format!(
                "source.columns names the column {column}, which its table or the publication lacks; correct or remove it"
            )));
        }
    }
    Ok(())
}
