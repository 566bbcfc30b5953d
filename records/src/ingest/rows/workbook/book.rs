//! What the sheets of a workbook share: their list, the texts, the number formats and the date system.

use std::collections::HashMap;

use super::exceeded;
use super::format::NumberFormat;
use super::package::{MAX_SHARED_BYTES, Package, resolved, too_large};
use super::part::Part;
use crate::ingest::bytes::{InputError, MAX_ENTRIES};

/// The parts of a workbook that stay in memory.
#[derive(Default)]
pub(super) struct Book {
    /// The sheets with cells, in their order.
    pub(super) tabs: Vec<Tab>,
    /// Whether days are counted from 1904-01-01.
    pub(super) is_1904: bool,
    /// Whether Excel has saved it as "Strict Open XML".
    pub(super) is_strict: bool,
    /// Whether the program that wrote the workbook leaves the calculation of formulas to the next one.
    pub(super) is_uncalculated: bool,
    /// All shared texts, one after another.
    texts: String,
    text_ends: Vec<u32>,
    /// The id of the number format of each style.
    styles: Vec<u32>,
    /// The formats that the workbook defines.
    formats: HashMap<u32, NumberFormat>,
}

/// A sheet in the list of a workbook.
pub(super) struct Tab {
    pub(super) name: String,
    pub(super) is_visible: bool,
    link: String,
}

/// The links from a part to others.
pub(super) struct Links {
    /// The folder of the part.
    folder: String,
    /// The kind and the target of each link, by its id.
    targets: HashMap<String, (String, String)>,
}

impl Book {
    /// Also returns the links, which lead to the sheets.
    pub(super) fn read(package: &mut Package<'_>) -> Result<(Self, Links), InputError> {
        let main = Links::of(package, "/")?.first(package, "officeDocument", "xl/workbook.xml");
        let (mut book, links) = (Self::default(), Links::of(package, &main)?);
        book.read_main(&mut package.shared(&main)?, &links)?;
        let texts = links.first(package, "sharedStrings", "sharedStrings.xml");
        if package.has(&texts) {
            book.read_texts(&mut package.shared(&texts)?)?;
        }
        let styles = links.first(package, "styles", "styles.xml");
        if package.has(&styles) {
            book.read_styles(&mut package.shared(&styles)?)?;
        }
        Ok((book, links))
    }

    pub(super) fn text(&self, index: usize) -> Option<&str> {
        let end = *self.text_ends.get(index)?;
        let start = index.checked_sub(1).map_or(0, |before| self.text_ends[before]);
        Some(&self.texts[start as usize..end as usize])
    }

    pub(super) fn format(&self, style: usize) -> &NumberFormat {
        let id = self.styles.get(style).copied().unwrap_or(0);
        self.formats.get(&id).unwrap_or_else(|| NumberFormat::built_in(id))
    }

    fn read_main(&mut self, part: &mut Part<'_>, links: &Links) -> Result<(), InputError> {
        while part.next_within(0)? {
            match part.name() {
                "workbook" => {
                    self.is_strict |= part.attribute("conformance")?.is_some_and(|it| it == "strict");
                }
                // An extension has an element of the same name.
                "workbookPr" => self.is_1904 |= part.flag("date1904")? == Some(true),
                "calcPr" => {
                    // XlsxWriter has this id. In the manual mode, it asks for no calculation although it has made none.
                    let is_left_manual =
                        part.parsed("calcId")? == Some(124_519) && part.flag("calcOnSave")? == Some(false);
                    self.is_uncalculated |= is_left_manual || part.flag("fullCalcOnLoad")? == Some(true);
                }
                "sheet" => {
                    let (name, link) = (text_of(part, "name")?, text_of(part, "id")?);
                    let is_visible = part.attribute("state")?.is_none_or(|state| state == "visible");
                    match links.targets.get(&link) {
                        Some((kind, _)) if kind == "worksheet" => {
                            self.tabs.push(Tab { name, is_visible, link });
                        }
                        None if is_visible => return Err(part.damaged("a sheet is missing")),
                        _ => {}
                    }
                    check_count(part, "its sheets", self.tabs.len())?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn read_texts(&mut self, part: &mut Part<'_>) -> Result<(), InputError> {
        // Growing by doubling could take twice the limit.
        self.texts.reserve_exact(part.size as usize);
        while part.next_within(0)? {
            if part.name() == "si" {
                let text = part.rich_text()?;
                // Another encoding may take fewer bytes than UTF-8.
                if (self.texts.len() + text.len()) as u64 > MAX_SHARED_BYTES {
                    return Err(too_large(part.source, "its texts", MAX_SHARED_BYTES));
                }
                self.texts += &text;
                self.text_ends.push(self.texts.len() as u32);
            }
        }
        self.texts.shrink_to_fit();
        Ok(())
    }

    fn read_styles(&mut self, part: &mut Part<'_>) -> Result<(), InputError> {
        while part.next_within(0)? {
            // Conditional formats and named styles have elements of the same names.
            let (depth, is_list) = (part.depth, matches!(part.name(), "numFmts" | "cellXfs"));
            while is_list && part.next_within(depth)? {
                match (part.name(), part.parsed("numFmtId")?) {
                    ("xf", id) => self.styles.push(id.unwrap_or(0)),
                    ("numFmt", Some(id)) => {
                        let code = part.attribute("formatCode")?;
                        self.formats.extend(code.map(|code| (id, NumberFormat::of(&code))));
                        check_count(part, "its number formats", self.formats.len())?;
                    }
                    _ => {}
                }
            }
        }
        Ok(())
    }
}

impl Links {
    fn of(package: &mut Package<'_>, path: &str) -> Result<Self, InputError> {
        let (folder, name) = path.rsplit_once('/').unwrap_or_default();
        let (mut part, mut targets) =
            (package.shared(&format!("{folder}/_rels/{name}.rels"))?, HashMap::new());
        while part.next_within(0)? {
            if part.name() == "Relationship" {
                let kind = text_of(&part, "Type")?.rsplit('/').next().unwrap_or_default().to_owned();
                targets.insert(text_of(&part, "Id")?, (kind, text_of(&part, "Target")?));
                check_count(&part, "its parts", targets.len())?;
            }
        }
        Ok(Self { folder: folder.to_owned(), targets })
    }

    /// Returns the name of the part of a sheet.
    pub(super) fn path(&self, tab: &Tab) -> String {
        resolved(&self.folder, &self.targets[&tab.link].1)
    }

    /// Returns the name of the part of this kind, or else the `usual` one.
    fn first(&self, package: &Package<'_>, kind: &str, usual: &str) -> String {
        let targets = self.targets.values().filter(|(other, _)| other == kind);
        let linked = targets.map(|(_, target)| target).min().map(|target| resolved(&self.folder, target));
        linked.filter(|path| package.has(path)).unwrap_or_else(|| resolved(&self.folder, usual))
    }
}

fn text_of(part: &Part<'_>, attribute: &str) -> Result<String, InputError> {
    Ok(part.attribute(attribute)?.unwrap_or_default().into_owned())
}

fn check_count(part: &Part<'_>, what: &str, count: usize) -> Result<(), InputError> {
    if count > MAX_ENTRIES { Err(exceeded(part.source, what, MAX_ENTRIES)) } else { Ok(()) }
}
