//! Encodes the rows of Parquet and Arrow, by the plan of their table.

use hollowcast::advice::{Advice, Message};
use hollowcast::internal::wire::{ElementSize, PointerPosition, StructPosition};
use hollowcast::schema::Type;
use hollowcast::{Error, ErrorKind};

use super::column_plan::{MemberPlan, StructPlan, ValuePlan};
use super::outlet::Outlet;
use super::record::{RecordEncoder, Target, null_key, refused};
use crate::ingest::bytes::{BytesRead, Fault, InputError};
use crate::ingest::rows::json_lines::{Document, JsonParser, Value};
use crate::ingest::values::columnar::{Column, Heading, Kind, Rows, TableReader};

/// Encodes a table.
pub(super) fn encode_table<'t>(
    target: &'t Target<'t>,
    bytes_read: &BytesRead<'_>,
    outlet: &Outlet<'_>,
) -> Result<(), InputError> {
    let source = outlet.source;
    let (mut table, structure) = (TableReader::open(source)?, target.record_type.structure);
    Heading::find_fields(&mut table.headings, target.schema(), structure);
    let (selected, headings): (Vec<_>, Vec<_>) = (table.headings.iter().cloned().enumerate())
        .filter(|(_, heading)| heading.field_type.is_some() || !heading.is_unnamed_index())
        .unzip();
    let plan = StructPlan::new(target, structure, &headings);
    let key: Vec<_> = target.key_in_file().map(|names| (&names[..], route(&headings, names))).collect();
    let worker = || RowEncoder::new(target, source.allows_null_elements());
    let work = |encoder: &mut RowEncoder<'t>, rows: &Rows<'_>| {
        outlet.chunk(|pending| {
            rows.for_each(|number, row| {
                key.iter()
                    .try_for_each(|(names, route)| refuse_null_key(names, route, &rows.columns, row))?;
                outlet.give(pending, number, encoder.record(&plan, &rows.columns, row)?)
            })
        })
    };
    table.process(&selected, bytes_read, worker, work, |batch| outlet.pass_on(&batch))
}

/// Returns the positions of the columns along a path, as far as they exist.
pub(super) fn route(mut headings: &[Heading], names: &[&str]) -> Vec<usize> {
    let step = |name: &&str| {
        let at = headings.iter().position(|heading| heading.name == *name)?;
        headings = if let Kind::Struct(members) = &headings[at].kind { members } else { &[] };
        Some(at)
    };
    names.iter().map_while(step).collect()
}

pub(super) fn refuse_null_key(
    names: &[&str],
    route: &[usize],
    mut columns: &[Column<'_>],
    mut row: usize,
) -> Result<(), Fault> {
    for depth in 0..names.len() {
        let found =
            route.get(depth).and_then(|at| Some((&columns[*at].children[..], columns[*at].index(row)?)));
        (columns, row) = found.ok_or_else(|| null_key(&names[..=depth]))?;
    }
    Ok(())
}

/// Turns the rest of a plan into an object.
#[derive(Default)]
struct Objects {
    json: Vec<u8>,
    parser: JsonParser,
}

impl Objects {
    #[inline]
    fn rest(
        &mut self,
        plan: &StructPlan<'_>,
        columns: &[Column<'_>],
        row: usize,
        text: &mut String,
    ) -> Result<Option<Document<'_>>, Fault> {
        if plan.rest.is_empty() {
            return Ok(None);
        }
        self.json.clear();
        Column::object(&mut plan.rest.iter().map(|at| &columns[*at]), row, text, &mut self.json)?;
        self.parser.parse(&self.json)
    }
}

/// Encodes rows one after another, in reused buffers.
pub(super) struct RowEncoder<'t> {
    encoder: RecordEncoder<'t>,
    allows_null_elements: bool,
    objects: Objects,
    text: String,
}

impl<'t> RowEncoder<'t> {
    pub(super) fn new(target: &'t Target<'t>, allows_null_elements: bool) -> Self {
        let encoder = RecordEncoder::new(target);
        Self { encoder, allows_null_elements, objects: Objects::default(), text: String::new() }
    }

    pub(super) fn record(
        &mut self,
        plan: &StructPlan<'t>,
        columns: &[Column<'_>],
        row: usize,
    ) -> Result<&[u64], Fault> {
        let root = self.encoder.root()?;
        self.direct(root, plan, columns, row)?;
        let rest = self.objects.rest(plan, columns, row, &mut self.text)?;
        let rest = rest.as_ref().map(Document::members);
        if let Some(members) = rest {
            self.encoder.members(root, plan.structure, members)?;
        }
        let direct = plan.direct.iter().map(|member| (&columns[member.column].heading.name[..], Value::Null));
        self.encoder.complete(root, direct.chain(rest.into_iter().flatten()))?;
        Ok(self.encoder.builder.words())
    }

    fn structure(
        &mut self,
        position: StructPosition,
        plan: &StructPlan<'t>,
        columns: &[Column<'_>],
        row: usize,
    ) -> Result<(), Fault> {
        self.direct(position, plan, columns, row)?;
        match self.objects.rest(plan, columns, row, &mut self.text)? {
            Some(rest) => self.encoder.members(position, plan.structure, rest.members()),
            None => Ok(()),
        }
    }

    fn direct(
        &mut self,
        position: StructPosition,
        plan: &StructPlan<'t>,
        columns: &[Column<'_>],
        row: usize,
    ) -> Result<(), Fault> {
        for member in &plan.direct {
            let column = &columns[member.column];
            self.member(position, member, column, row).map_err(|fault| fault.within(&column.heading.name))?;
        }
        Ok(())
    }

    #[inline]
    fn member(
        &mut self,
        position: StructPosition,
        plan: &MemberPlan<'t>,
        column: &Column<'_>,
        row: usize,
    ) -> Result<(), Fault> {
        let at = column.index(row);
        if let (Some(group), Some(_)) = (plan.group, at) {
            self.encoder.builder.select_arm(position, group, plan.field);
        }
        match (plan.pointer, at) {
            (Some(index), Some(at)) => {
                let pointer = self.encoder.builder.pointer(position, index);
                return self.pointer(pointer, &plan.value, column, at);
            }
            (None, _)
                if at.is_some() || plan.group.is_none() && !self.encoder.target.is_unfilled(plan.field) =>
            {
                let bits = self.bits(&plan.value, column, at)?;
                self.encoder.builder.set_bits(position, plan.field, bits);
            }
            _ => {}
        }
        Ok(())
    }

    #[inline]
    fn bits(&mut self, plan: &ValuePlan<'t>, column: &Column<'_>, at: Option<usize>) -> Result<u64, Fault> {
        let ValuePlan::Scalar(value_type, label) = *plan else {
            unreachable!("lists and structs have no bits")
        };
        let Some(at) = at else { return self.encoder.target.bits(value_type, Value::Null) };
        match column.bits(at, value_type) {
            Some(bits) => Ok(bits),
            None => self.encoder.target.labelled_bits(value_type, label, column.value(at, &mut self.text)?),
        }
    }

    fn pointer(
        &mut self,
        pointer: PointerPosition,
        plan: &ValuePlan<'t>,
        column: &Column<'_>,
        at: usize,
    ) -> Result<(), Fault> {
        match plan {
            ValuePlan::Scalar(Type::Data, _) if matches!(column.heading.kind, Kind::Bytes(_)) => {
                self.encoder.builder.set_data(pointer, column.bytes(at)?).map_err(refused)
            }
            &ValuePlan::Scalar(value_type, label) => match (value_type, column.value(at, &mut self.text)?) {
                // Such a value has the spelling of its label already.
                (Type::Text, Value::Text(text))
                    if label.is_none() || column.heading.is_spelled_as_field() =>
                {
                    self.encoder.builder.set_text(pointer, text).map_err(refused)
                }
                (_, value) => self.encoder.pointer(pointer, (value_type, label), value),
            },
            ValuePlan::List(size, elements) => self.list(pointer, *size, elements, column, at),
            ValuePlan::Struct(plan) => {
                let definition = self.encoder.target.schema().structure(plan.structure);
                let (data, pointers) = (definition.data_words, definition.pointer_words);
                let position = self.encoder.builder.init_struct(pointer, data, pointers).map_err(refused)?;
                self.structure(position, plan, &column.children, at)
            }
        }
    }

    fn list(
        &mut self,
        pointer: PointerPosition,
        size: ElementSize,
        plan: &ValuePlan<'t>,
        column: &Column<'_>,
        at: usize,
    ) -> Result<(), Fault> {
        let (rows, elements) = (column.elements(at), &column.children[0]);
        let count = u32::try_from(rows.len()).unwrap_or(u32::MAX);
        let list = self.encoder.builder.init_list(pointer, size, count).map_err(refused)?;
        for (index, row) in (0..).zip(rows) {
            let written = match (elements.index(row), size, plan) {
                (None, ..) if !self.allows_null_elements => Err(null_element(column.heading)),
                (None, ElementSize::Pointer, _) => Ok(()),
                (None, ElementSize::Composite { .. }, _) => Err(Fault::value("an object", "null")),
                (Some(at), ElementSize::Pointer, _) => {
                    self.pointer(self.encoder.builder.element_pointer(list, index), plan, elements, at)
                }
                (Some(at), _, ValuePlan::Struct(plan)) => self.structure(
                    self.encoder.builder.element_struct(list, index),
                    plan,
                    &elements.children,
                    at,
                ),
                (at, ..) => self
                    .bits(plan, elements, at)
                    .map(|bits| self.encoder.builder.set_element(list, index, bits)),
            };
            written.map_err(|fault| fault.within(&index))?;
        }
        Ok(())
    }
}

#[cold]
fn null_element(list: &Heading) -> Fault {
    let facts = Message::new(format!("field {}[]: found null in a list: remove it, or ", list.path));
    let column = list.path.trim_end_matches("[]").to_owned();
    let omit = Advice::Omit(column.split(['.', '[']).next().unwrap_or_default().to_owned());
    let advice = facts + Advice::ColumnType { column, to: "json".to_owned() } + "; or " + omit;
    refused(Error::advising(ErrorKind::Invalid, advice))
}
