//! Reads the XML of a part of a workbook tag by tag, in bounded memory.

use std::borrow::Cow;
use std::fmt::Display;
use std::fs::File;
use std::io::{BufReader, Read, Take};
use std::str::FromStr;

use quick_xml::encoding::DecodingReader;
use quick_xml::escape::resolve_xml_entity;
use quick_xml::events::{BytesStart, Event};
use quick_xml::{Reader, XmlVersion};
use zip::read::ZipFile;

use super::damaged;
use super::package::too_large;
use crate::ingest::bytes::InputError;
use crate::ingest::rows::{Meter, Source};

/// The longest tag, and the longest text of a cell.
const MAX_TEXT_BYTES: u64 = 16 << 20;

/// The largest number of open elements, and of bytes in the name of one. The parser keeps these names.
const MAX_NESTING: usize = 1024;

/// A position in the XML of a part. Namespaces are ignored.
pub(super) struct Part<'p> {
    pub(super) source: &'p Source,
    meter: &'p Meter<'p>,
    /// The outer limit is that of one event, and the inner one is just above `size`.
    reader: Reader<Take<DecodingReader<BufReader<Take<ZipFile<'p, BufReader<File>>>>>>>,
    buffer: Vec<u8>,
    /// The last start tag.
    tag: BytesStart<'static>,
    /// The number of open elements.
    pub(super) depth: usize,
    /// The uncompressed size that the archive states. A longer part is refused.
    pub(super) size: u64,
}

/// What the parser has read.
#[derive(PartialEq, Eq)]
enum Step {
    StartTag,
    Other,
    EndOfPart,
}

impl<'p> Part<'p> {
    pub(super) fn new(source: &'p Source, meter: &'p Meter<'p>, file: ZipFile<'p, BufReader<File>>) -> Self {
        let size = file.size();
        let bytes = BufReader::new(file.take(size.saturating_add(1)));
        let mut reader = Reader::from_reader(DecodingReader::new(bytes).take(0));
        reader.config_mut().expand_empty_elements = true;
        reader.config_mut().check_end_names = false;
        Self { source, meter, reader, buffer: Vec::new(), tag: BytesStart::new(""), depth: 0, size }
    }

    /// Moves to the next start tag within the open element at `depth`, or for 0 within the part. Returns `false` at its end.
    pub(super) fn next_within(&mut self, depth: usize) -> Result<bool, InputError> {
        while self.depth >= depth {
            match self.step(None)? {
                Step::StartTag => return Ok(true),
                Step::Other => {}
                Step::EndOfPart => break,
            }
        }
        Ok(false)
    }

    /// Returns the name of the last start tag.
    pub(super) fn name(&self) -> &str {
        self.tag.local_name().into_inner()
    }

    /// Returns an attribute of the last start tag.
    pub(super) fn attribute(&self, name: &str) -> Result<Option<Cow<'_, str>>, InputError> {
        for attribute in self.tag.attributes().with_checks(false) {
            let attribute = attribute.map_err(|error| self.damaged(error))?;
            let key = attribute.key;
            if key.local_name().into_inner() == name && key.as_namespace_binding().is_none() {
                let value = attribute.normalized_value(XmlVersion::Implicit1_0);
                return value.map(Some).map_err(|error| self.damaged(error));
            }
        }
        Ok(None)
    }

    /// Returns the value of an attribute, unless it is absent or has another form.
    pub(super) fn parsed<T: FromStr>(&self, name: &str) -> Result<Option<T>, InputError> {
        Ok(self.attribute(name)?.and_then(|value| value.trim().parse().ok()))
    }

    pub(super) fn flag(&self, name: &str) -> Result<Option<bool>, InputError> {
        Ok(self.attribute(name)?.map(|value| matches!(value.trim(), "1" | "true")))
    }

    /// Reads the element that has just begun, and returns its characters.
    pub(super) fn content(&mut self) -> Result<String, InputError> {
        let (depth, mut text) = (self.depth, String::new());
        while self.depth >= depth && self.step(Some(&mut text))? != Step::EndOfPart {
            self.check_length(&text)?;
        }
        Ok(text)
    }

    /// Reads the text that has just begun. It may have runs in several fonts, and a guide to its pronunciation.
    pub(super) fn rich_text(&mut self) -> Result<String, InputError> {
        let (depth, mut text) = (self.depth, String::new());
        while self.next_within(depth)? {
            match self.name() {
                "rPh" => _ = self.content()?,
                "t" => {
                    let keeps_spaces = self.attribute("space")?.is_some_and(|space| space == "preserve");
                    let run = self.content()?;
                    text += &unescaped(if keeps_spaces { &run } else { run.trim_ascii() });
                    self.check_length(&text)?;
                }
                _ => {}
            }
        }
        Ok(text)
    }

    pub(super) fn damaged(&self, reason: impl Display) -> InputError {
        damaged(self.source, reason)
    }

    fn check_length(&self, text: &str) -> Result<(), InputError> {
        if text.len() as u64 > MAX_TEXT_BYTES { Err(too_long(self.source)) } else { Ok(()) }
    }

    /// Reads one event, and appends its characters to `text`.
    fn step(&mut self, text: Option<&mut String>) -> Result<Step, InputError> {
        let source = self.source;
        self.meter.advance(0).map_err(|stopped| source.read_error(0, stopped))?;
        self.buffer.clear();
        self.reader.get_mut().set_limit(MAX_TEXT_BYTES + 1);
        let is_first = self.reader.buffer_position() == 0;
        let event = self.reader.read_event_into(&mut self.buffer);
        if self.reader.get_ref().limit() == 0 {
            return Err(too_long(source));
        }
        if self.reader.get_ref().get_ref().get_ref().get_ref().limit() == 0 {
            return Err(damaged(source, "a part states a wrong size"));
        }
        match (event.map_err(|error| damaged(source, error))?, text) {
            (Event::Start(tag), _) if self.depth.max(tag.name().as_ref().len()) < MAX_NESTING => {
                (self.tag, self.depth) = (tag.into_owned(), self.depth + 1);
                return Ok(Step::StartTag);
            }
            (Event::Start(_), _) => {
                return Err(damaged(source, "an element is too deep, or its name too long"));
            }
            // The decoder panics if its encoding changes later.
            (Event::Decl(declaration), _) if is_first => {
                if let Some(encoding) = declaration.encoder().filter(|named| named.is_ascii_compatible()) {
                    self.reader.get_mut().get_mut().set_encoding(encoding);
                }
            }
            (Event::End(_), _) => self.depth = self.depth.saturating_sub(1),
            (Event::Eof, _) if self.depth == 0 => return Ok(Step::EndOfPart),
            (Event::Eof, _) => return Err(damaged(source, "a part is not complete")),
            (event, Some(text)) => {
                append(&event, text).ok_or_else(|| damaged(source, "a text is invalid"))?;
            }
            _ => {}
        }
        Ok(Step::Other)
    }
}

fn too_long(source: &Source) -> InputError {
    too_large(source, "the characters of a cell", MAX_TEXT_BYTES)
}

fn append(event: &Event<'_>, text: &mut String) -> Option<()> {
    match event {
        Event::Text(part) => text.push_str(&part.xml10_content()),
        Event::CData(part) => text.push_str(&part.xml10_content()),
        Event::GeneralRef(reference) => match reference.resolve_char_ref().ok()? {
            Some(character) => text.push(character),
            None => text.push_str(resolve_xml_entity(reference)?),
        },
        _ => {}
    }
    Some(())
}

/// Replaces escapes such as `_x000D_`, which stand for units of UTF-16.
pub(super) fn unescaped(text: &str) -> Cow<'_, str> {
    const LENGTH: usize = "_x000D_".len();
    let unit = |text: &str| {
        let digits = text.get(..LENGTH)?.strip_prefix("_x")?.strip_suffix('_')?;
        u16::from_str_radix(digits, 16).ok().filter(|_| !digits.starts_with('+'))
    };
    if !text.contains("_x") {
        return text.into();
    }
    let (mut plain, mut rest) = (String::new(), text);
    while let Some(first) = rest.chars().next() {
        let units = [0, LENGTH].into_iter().map_while(|at| unit(rest.get(at..)?));
        let (character, length) = match char::decode_utf16(units).next() {
            Some(Ok(character)) => (character, LENGTH * character.len_utf16()),
            _ => (first, first.len_utf8()),
        };
        plain.push(character);
        rest = &rest[length..];
    }
    plain.into()
}
