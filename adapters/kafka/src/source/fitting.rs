//! Extends a schema by the messages of a topic, and finds those that contradict it or each other.

use std::borrow::Cow;

use anyhow::Result;
use hollowcast::advice::{self, Advice, Term, command_line};
use hollowcast::internal::schema::infer::{Rejection, infer_from_messages};
use hollowcast::schema::Schema;
use hollowcast::schema::infer::{Inference, InferenceError, InferenceOptions, ObjectShape, Observed, Place};
use hollowcast_records::internal::ObjectObserver;

use super::journal::Span;
use super::kind::Kind;
use super::message::{Body, Failure, Message, refusal};
use super::null_elements;
use super::rejections::Rejections;
use super::rows::Rows;
use super::setup::Topic;
use super::vectors::Vectors;

/// Stands for the partition of a single suspect. It sorts last, so that an error is about this message and cites the other one.
const SUSPECT: u32 = u32::MAX;

pub(super) struct Fitting<'d> {
    topic: &'d Topic,
    rows: Rows<'d>,
    known: &'d Schema,
    rejections: &'d Rejections,
    /// The accepted messages, and their schema.
    accepted: (ObjectObserver, Option<Inference>),
    /// Messages that count because a later one was skipped.
    uncovered: Vec<Span>,
    vectors: Vectors,
}

impl<'d> Fitting<'d> {
    pub(super) fn new(
        topic: &'d Topic,
        rows: Rows<'d>,
        known: &'d Schema,
        rejections: &'d Rejections,
    ) -> Self {
        let (accepted, uncovered, vectors) = Default::default();
        Self { topic, rows, known, rejections, accepted, uncovered, vectors }
    }

    /// Returns the schema for these messages; `None` if none of them is a record.
    pub(super) fn fit(mut self, spans: &[Span]) -> Result<Option<Inference>> {
        self.accept(spans)?;
        while !self.uncovered.is_empty() {
            let uncovered = std::mem::take(&mut self.uncovered);
            self.accept(&uncovered)?;
        }
        Ok(self.accepted.1)
    }

    /// Accepts all messages at once if it can, and otherwise each half of them.
    fn accept(&mut self, spans: &[Span]) -> Result<()> {
        if self.attempt(spans, None)?.is_none() {
            return Ok(());
        }
        if let [span] = spans {
            let Some(reason) = self.attempt(spans, Some(SUSPECT))? else { return Ok(()) };
            let entry = self.rows.entry(*span)?;
            self.uncovered.extend(entry.earlier);
            return self.rejections.reject(*span, &entry.message, &reason);
        }
        let (first, second) = spans.split_at(spans.len() / 2);
        self.accept(first)?;
        self.accept(second)
    }

    /// Accepts messages, or returns the contradiction in them.
    fn attempt(&mut self, spans: &[Span], file: Option<u32>) -> Result<Option<String>> {
        let (mut observer, mut declared) = (self.accepted.0.clone(), [None, None]);
        for span in spans.iter().filter(|span| !self.rejections.contains(**span)) {
            let entry = self.rows.entry(*span)?;
            let message = &entry.message;
            let place = Place { file: file.unwrap_or(message.partition as u32), line: message.offset as u64 };
            let kinds = message.kinds.each_ref().map(|kind| kind.as_ref().map(std::sync::Arc::as_ptr));
            if matches!(message.body, Body::Record { .. }) && std::mem::replace(&mut declared, kinds) != kinds
            {
                declare(message, &mut self.rows, &mut observer, &mut self.vectors, place);
            }
            let observed = self.rows.read(&entry, |document| {
                observer.observe(document, place);
                Ok(())
            });
            match observed {
                Ok(_) => {}
                Err(Failure::Stop(error)) => return Err(error),
                Err(Failure::Invalid(reason)) => {
                    self.rejections.reject(*span, message, &reason)?;
                    self.uncovered.extend(entry.earlier);
                }
            }
        }
        if observer.shape.side.count == self.accepted.0.shape.side.count {
            return Ok(None);
        }
        observer.shape.shrink();
        let options = self.vectors.options(self.topic, self.known)?;
        let rejection = match self.infer(&observer.shape, &options) {
            Ok(inference) => {
                self.accepted = (observer, Some(inference));
                return Ok(None);
            }
            Err(rejection) => rejection,
        };
        let mut problem = rejection.problem;
        if rejection.is_null_in_list {
            problem = problem + ", and set source.replace_version to the newest version";
        }
        let after = |place: advice::Message| (place + problem).worded(wording).on_one_line().to_string();
        match rejection.error {
            InferenceError::Value { field, .. } => Ok(Some(after(format!("field {field}: ").into()))),
            _ => Err(refusal(format!("topic {}: {}", self.topic.name, after(rejection.place)))),
        }
    }

    fn infer(&self, records: &ObjectShape, options: &InferenceOptions) -> Result<Inference, Rejection> {
        let Topic { type_name, labels, .. } = self.topic;
        let (mut records, mut labels) = (Cow::Borrowed(records), Cow::Borrowed(labels));
        loop {
            let observed = Observed { type_name, key: self.rows.key, records: &records, files: &[] };
            match infer_from_messages(&observed, self.known, options, &labels, name_place) {
                Err(rejection)
                    if null_elements::admit(
                        &rejection,
                        (self.known, type_name),
                        records.to_mut(),
                        labels.to_mut(),
                    ) => {}
                result => return result,
            }
        }
    }
}

/// Declares the columns that the schemas of a message have.
fn declare(
    message: &Message,
    rows: &mut Rows<'_>,
    observer: &mut ObjectObserver,
    vectors: &mut Vectors,
    place: Place,
) {
    let [key_kind, Some(row)] = &message.kinds else { return };
    let row = rows.resolver.kind(row);
    for column in rows.key.iter().filter(|column| row.member(0, column).is_none()) {
        let kind = key_kind.as_deref().and_then(|kind| match kind {
            Kind::Struct(_) => kind.member(0, column),
            single => Some(single),
        });
        kind.unwrap_or(&Kind::Unknown).declare_member(column, &mut observer.shape, place);
    }
    vectors.note(&row);
    row.declare_members(&mut observer.shape, place);
}

/// Names the message that a suspect contradicts.
fn name_place(place: Place) -> String {
    match place.file {
        SUSPECT => "the same message".into(),
        partition => format!("partition {partition} at offset {}", place.line),
    }
}

/// Words the advice of inference for messages, which no command can publish by hand.
fn wording(advice: &Advice) -> String {
    match advice {
        Advice::ColumnType { column, to } => format!("add {:?} to source.columns", format!("{column}={to}")),
        Advice::ColumnAsText(column) => format!("add {:?} to source.columns", format!("{column}=Text")),
        Advice::Widen { to, .. } => format!("set source.widen to make the field {to}"),
        Advice::DropType(_) | Advice::DropTypeOrAcceptBreak(_) => {
            "set source.replace_version to the newest version".into()
        }
        Advice::Term(Term::ColumnOption) => "source.columns".into(),
        Advice::Term(Term::KeyOption) => "source.key".into(),
        Advice::Term(Term::File) => "message".into(),
        _ => command_line(advice),
    }
}
