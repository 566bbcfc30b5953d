//! Finds the attributes of serde that the derive cannot follow, because that would change how stored records are read.
//!
//! One that would give a field another value is an error, and the others are warnings. A macro cannot emit a warning
//! on stable Rust, so each one is the use of a deprecated constant.

use std::collections::BTreeSet;

use proc_macro2::{Span, TokenStream, TokenTree};
use quote::{ToTokens, quote_spanned};
use serde_derive_internals::ast::{Container, Data, Field, Variant};
use serde_derive_internals::attr::Default;
use serde_derive_internals::name::Name;
use syn::spanned::Spanned;
use syn::{Attribute, Error, Ident, Meta, Result, Type};

use crate::attributes::FieldOptions;

const CONVERSIONS: [&str; 6] = ["from", "try_from", "into", "with", "serialize_with", "deserialize_with"];
const NULL_IN_OPTION: &str = " for a null in an Option, so a value that a file leaves out reads as `None`";

pub(crate) struct Ignored {
    span: Span,
    message: String,
    is_error: bool,
}

impl Ignored {
    fn warning(span: Span, attribute: &str, effect: &str, remedy: &str) -> Self {
        let message = format!(
            "`hollowcast::Record` cannot apply `#[serde({attribute})]`{effect}; {remedy}. If only the derive writes \
             and reads this value, add `#[allow(deprecated)]`"
        );
        Self { span, message, is_error: false }
    }

    fn error(span: Span, attribute: &str, effect: &str, remedy: &str) -> Self {
        Self { is_error: true, ..Self::warning(span, attribute, effect, remedy) }
    }
}

impl ToTokens for Ignored {
    fn to_tokens(&self, tokens: &mut TokenStream) {
        let Self { span, message, is_error } = self;
        if *is_error {
            return tokens.extend(Error::new(*span, message).into_compile_error());
        }
        tokens.extend(quote_spanned! {*span=>
            const _: () = {
                #[deprecated = #message]
                const SERDE_ATTRIBUTE: () = ();
                SERDE_ATTRIBUTE
            };
        });
    }
}

/// Returns the ignored attributes of a type, its variants and its fields.
pub(crate) fn of(container: &Container<'_>) -> Result<Vec<Ignored>> {
    if is_allowed(&container.original.attrs) {
        return Ok(Vec::new());
    }
    let mut ignored = conversions(&container.original.attrs);
    ignored.extend(unknown_fields(container));
    let fields: Vec<_> = match &container.data {
        Data::Struct(_, fields) => fields.iter().collect(),
        Data::Enum(variants) => {
            let variants = variants.iter().filter(|variant| !is_allowed(&variant.original.attrs));
            ignored.extend(variants.clone().flat_map(of_variant));
            variants.flat_map(|variant| &variant.fields).collect()
        }
    };
    let mut has_option_without_default = false;
    for field in fields {
        let is_stored = !field.attrs.skip_serializing() && !FieldOptions::parse(field.original)?.is_skipped;
        if is_stored && !is_allowed(&field.original.attrs) {
            ignored.extend(of_field(container, field));
            has_option_without_default |=
                is_option(field.ty) && field.attrs.default().is_none() && !field.attrs.flatten();
        }
    }
    // A macro cannot see whether `Default` is derived, and so has only `None`.
    if has_option_without_default && matches!(container.attrs.default(), Default::Default) {
        let remedy = "if `Default` has `Some` there, use the type without the Option; if it has `None`, put \
                      `#[serde(default)]` on the field too";
        ignored.push(Ignored::warning(container.ident.span(), "default", NULL_IN_OPTION, remedy));
    }
    Ok(ignored)
}

/// A schema keeps each field that it ever had, so to deny unknown ones would refuse all later versions.
fn unknown_fields(container: &Container<'_>) -> Option<Ignored> {
    let word = words(&container.original.attrs, "serde").find(|word| word == "deny_unknown_fields")?;
    let effect = ", so the value of a misspelt or new field is left out without an error";
    let remedy = "check a file with serde before you publish it";
    Some(Ignored::warning(word.span(), &word.to_string(), effect, remedy))
}

fn of_variant(variant: &Variant<'_>) -> Vec<Ignored> {
    let Variant { attrs, ident, original, .. } = variant;
    let mut ignored = conversions(&original.attrs);
    ignored.extend(two_names(ident.span(), attrs.name().serialize_name(), attrs.aliases()));
    if attrs.skip_deserializing() {
        let attribute = if attrs.skip_serializing() { "skip" } else { "skip_deserializing" };
        let effect = " on a variant, so a record can have this one";
        ignored.push(Ignored::warning(ident.span(), attribute, effect, "check for it after reading"));
    }
    ignored
}

fn of_field(container: &Container<'_>, field: &Field<'_>) -> Vec<Ignored> {
    let (attrs, span) = (&field.attrs, field.original.ident.as_ref().map_or(field.ty.span(), Ident::span));
    let mut ignored = conversions(&field.original.attrs);
    if !attrs.flatten() && !container.attrs.transparent() {
        ignored.extend(two_names(span, attrs.name().serialize_name(), attrs.aliases()));
    }
    let has_own_default = matches!(
        (attrs.default(), container.attrs.default()),
        (Default::Path(_), _) | (Default::None, Default::Path(_))
    );
    if attrs.skip_deserializing() {
        let effect = ", so the field reads as what is stored";
        ignored.push(Ignored::error(span, "skip_deserializing", effect, "mark it `#[hollowcast(skip)]`"));
    } else if has_own_default && is_option(field.ty) {
        let remedy = "use the type without the Option, or apply the default after reading";
        ignored.push(Ignored::error(span, "default = \"…\"", NULL_IN_OPTION, remedy));
    }
    ignored
}

fn conversions(attributes: &[Attribute]) -> Vec<Ignored> {
    let effect = ", so the value is neither converted nor checked";
    let remedy =
        "declare the type that the dataset stores and convert it yourself, or read with `deserialize`";
    let found = words(attributes, "serde").filter(|word| CONVERSIONS.iter().any(|known| word == known));
    found.map(|word| Ignored::error(word.span(), &word.to_string(), effect, remedy)).collect()
}

/// Refuses a member that is stored under a name which serde does not read.
fn two_names(span: Span, written: &Name, read: &BTreeSet<Name>) -> Option<Ignored> {
    let effect = format!(" if the dataset has `{written}`, which serde only writes");
    let remedy = "use one name for both directions, and `alias` for others";
    (!read.contains(written)).then(|| Ignored::error(span, "rename(deserialize = \"…\")", &effect, remedy))
}

fn is_option(ty: &Type) -> bool {
    match ty {
        Type::Group(group) => is_option(&group.elem),
        Type::Path(path) => path.path.segments.last().is_some_and(|last| last.ident == "Option"),
        _ => false,
    }
}

/// The compiler does not apply the `allow` of an item to the code that is derived from it.
fn is_allowed(attributes: &[Attribute]) -> bool {
    words(attributes, "allow").any(|lint| lint == "deprecated")
}

/// Iterates over the words in the attributes `#[name(…)]`, without their values.
fn words(attributes: &[Attribute], name: &'static str) -> impl Iterator<Item = Ident> {
    let lists = attributes.iter().filter_map(move |attribute| match &attribute.meta {
        Meta::List(list) if list.path.is_ident(name) => Some(list.tokens.clone()),
        _ => None,
    });
    lists.flatten().filter_map(|token| if let TokenTree::Ident(word) = token { Some(word) } else { None })
}

#[cfg(test)]
mod tests {
    /// Returns the messages of the errors and of the warnings.
    fn messages(code: &str) -> Vec<String> {
        let expanded = crate::expand(syn::parse_str(code).unwrap()).expect(code).to_string();
        let errors = expanded.split("compile_error").skip(1).map(|rest| format!("error {rest:.99}"));
        let warnings = expanded.split("deprecated = ").skip(1).map(|rest| format!("warning {rest:.99}"));
        errors.chain(warnings).collect()
    }

    #[test]
    fn an_ignored_attribute_is_named_until_it_is_allowed() {
        for (code, attribute) in [
            (r#"#[serde(from = "u8")] struct A(u8);"#, "(from)"),
            (r#"#[serde(try_from = "u8")] struct A(u8);"#, "(try_from)"),
            (r#"#[serde(into = "u8")] enum A { B }"#, "(into)"),
            (r#"struct A { #[serde(default, with = "m")] a: u8 }"#, "(with)"),
            (r#"struct A(#[serde(serialize_with = "f")] u8);"#, "(serialize_with)"),
            (r#"enum A { B { #[serde(deserialize_with = "f")] a: u8 } }"#, "(deserialize_with)"),
            (r#"struct A { #[hollowcast(json)] #[serde(with = "m")] a: u8 }"#, "(with)"),
            (r#"enum A { #[serde(with = "m")] B(u8) }"#, "(with)"),
            (r#"enum A { #[serde(serialize_with = "f")] B(u8) }"#, "(serialize_with)"),
            (r#"enum A { #[serde(deserialize_with = "f")] B(u8) }"#, "(deserialize_with)"),
            ("#[serde(deny_unknown_fields)] struct A { a: u8 }", "(deny_unknown_fields)"),
            ("#[serde(deny_unknown_fields)] enum A { B { a: u8 } }", "(deny_unknown_fields)"),
            ("#[serde(default)] struct A { a: Option<u8>, b: Option<u8> }", "(default)"),
            ("enum A { #[serde(skip)] B }", "(skip)"),
            ("enum A { #[serde(skip_deserializing)] B }", "(skip_deserializing)"),
            ("struct A { #[serde(skip_deserializing)] a: u8 }", "(skip_deserializing)"),
            (r#"struct A { #[serde(default = "f")] a: Option<u8> }"#, "(default ="),
            (r#"#[serde(default = "f")] struct A { a: Option<u8>, b: u8 }"#, "(default ="),
            (r#"struct A { #[serde(rename(deserialize = "b"))] a: u8 }"#, "(rename(deserialize"),
            (r#"#[serde(rename_all(serialize = "lowercase"))] enum A { B }"#, "(rename(deserialize"),
        ] {
            let found = messages(code);
            assert!(matches!(&found[..], [only] if only.contains(attribute)), "{code}: {found:?}");
            let is_warning =
                ["(deny_unknown_fields)", "(default)"].contains(&attribute) || code.contains("] B }");
            assert_eq!(found[0].starts_with("warning"), is_warning, "{code}");
            assert_eq!(messages(&format!("#[allow(deprecated)] {code}")), [""; 0], "{code}");
        }
    }

    #[test]
    fn an_attribute_that_changes_no_value_has_no_warning() {
        for code in [
            "#[serde(default)] struct A { a: u8, #[serde(default)] b: Option<u8> }",
            "struct A<'a> { #[serde(borrow)] a: Cow<'a, str> }",
            r#"struct A { #[serde(skip, with = "m")] a: u8 }"#,
            r#"struct A { #[serde(with = "m", skip_deserializing)] #[hollowcast(skip)] a: u8 }"#,
            r#"struct A { #[serde(with = "m")] #[allow(deprecated)] a: u8 }"#,
            r#"struct A { #[serde(rename = "with", default)] a: Option<u8> }"#,
            r#"struct A { #[serde(rename(serialize = "b"), alias = "b")] a: u8 }"#,
            r#"#[serde(tag = "t", rename_all = "lowercase")] enum A { #[serde(skip_serializing)] B(C) }"#,
        ] {
            assert_eq!(messages(code), [""; 0], "{code}");
        }
    }
}
