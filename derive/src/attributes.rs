//! Reads `#[hollowcast(…)]`.

use syn::meta::ParseNestedMeta;
use syn::{Attribute, Error, Ident, LitStr, Result};

pub(crate) const ONLY_RECORDS: &str =
    "only a struct with named fields has a name, a key and indexes; remove the attribute";

pub(crate) struct Index {
    /// `index`, `unique` or `sorted`.
    pub(crate) kind: Ident,
    pub(crate) fields: Vec<Ident>,
    pub(crate) ignores_case: bool,
}

#[derive(Default)]
pub(crate) struct TypeOptions {
    pub(crate) name: Option<LitStr>,
    pub(crate) indexes: Vec<Index>,
}

impl TypeOptions {
    pub(crate) fn parse(attributes: &[Attribute]) -> Result<Self> {
        let mut options = Self::default();
        each_word(attributes, |word, meta| {
            match word.to_string().as_str() {
                "name" => options.name = Some(meta.value()?.parse()?),
                "index" | "unique" | "sorted" => {
                    let mut fields = Vec::new();
                    meta.parse_nested_meta(|field| field.path.require_ident().map(|name| fields.push(name.clone())))?;
                    options.indexes.push(Index { kind: word, fields, ignores_case: false });
                }
                _ => return Err(meta.error("expected `name = \"…\"`, `index(…)`, `unique(…)` or `sorted(…)`; `key` belongs on a field")),
            }
            Ok(())
        })?;
        Ok(options)
    }
}

#[derive(Default)]
pub(crate) struct FieldOptions {
    pub(crate) is_key: bool,
    pub(crate) is_skipped: bool,
    /// The kind of the index.
    pub(crate) index: Option<Ident>,
    pub(crate) ignores_case: bool,
    /// `text` or `json`.
    pub(crate) conversion: Option<Ident>,
}

impl FieldOptions {
    pub(crate) fn parse(field: &syn::Field) -> Result<Self> {
        let mut options = Self::default();
        each_word(&field.attrs, |word, meta| {
            match word.to_string().as_str() {
                "key" => options.is_key = true,
                "skip" => options.is_skipped = true,
                "ignore_case" => options.ignores_case = true,
                "index" | "unique" | "sorted" if options.index.is_none() => options.index = Some(word),
                "index" | "unique" | "sorted" => {
                    return Err(meta.error("a field can have only one of `index`, `unique` and `sorted`"));
                }
                "text" | "json" if options.conversion.is_none() => options.conversion = Some(word),
                _ => return Err(meta.error(
                    "expected `key`, `index`, `unique`, `sorted`, `ignore_case`, `skip`, or one of `text` and `json`",
                )),
            }
            Ok(())
        })?;
        if options.ignores_case && options.index.is_none() {
            return Err(Error::new_spanned(field, "`ignore_case` needs `index`, `unique` or `sorted`"));
        }
        Ok(options)
    }

    pub(crate) fn is_searched(&self) -> bool {
        self.is_key || self.index.is_some()
    }
}

pub(crate) fn each_word(
    attributes: &[Attribute],
    mut read: impl FnMut(Ident, &ParseNestedMeta<'_>) -> Result<()>,
) -> Result<()> {
    let mut own = attributes.iter().filter(|attribute| attribute.path().is_ident("hollowcast"));
    own.try_for_each(|attribute| {
        attribute.parse_nested_meta(|meta| read(meta.path.require_ident()?.clone(), &meta))
    })
}
