//! The macro behind `#[derive(hollowcast::Record)]`. Use it through the feature `derive` of `hollowcast`.

#![forbid(unsafe_code)]

mod attributes;
mod fields;
mod ignored;
mod record;
mod value;

use proc_macro2::TokenStream;
use quote::{format_ident, quote};
use serde_derive_internals::ast::{Container, Data, Style};
use serde_derive_internals::{Ctxt, Derive};
use syn::{DeriveInput, Error, Result};

use attributes::TypeOptions;
use fields::Fields;

/// Makes a struct a record type, and a struct or enum the type of a field.
///
/// | `#[hollowcast(…)]` | on | meaning |
/// |---|---|---|
/// | `key` | a field | It is the primary key, or a part of it. |
/// | `index`, `unique`, `sorted` | a field | Consumers build such an index. `Item::BRAND` names that of `brand`. |
/// | `ignore_case` | an indexed field | The index is case-insensitive. |
/// | `text`, `json` | a field | It is stored through `Display` and `FromStr`, or as JSON through serde. |
/// | `skip` | a field | It is not stored, and reads as its default. Serde still has it. |
/// | `name = "Item"` | the struct | The dataset has this name for the type. |
/// | `index(a, b)`, `unique(a, b)`, `sorted(a, b)` | the struct | An index of several fields, named `Item::A_B`. |
///
/// Most attributes of serde apply. Those that convert a value, such as `with` and `try_from`, are compile
/// errors. `docs/reference/rust.md` lists them all.
#[proc_macro_derive(Record, attributes(hollowcast, serde))]
pub fn derive_record(input: proc_macro::TokenStream) -> proc_macro::TokenStream {
    syn::parse(input).and_then(expand).unwrap_or_else(Error::into_compile_error).into()
}

fn expand(mut input: DeriveInput) -> Result<TokenStream> {
    serde_derive_internals::replace_receiver(&mut input);
    let context = Ctxt::new();
    let container = Container::from_ast(&context, &input, Derive::Serialize, &format_ident!("__private"));
    context.check()?;
    let container = container.expect("serde has reported no error");
    let options = TypeOptions::parse(&input.attrs)?;
    let items = match &container.data {
        Data::Struct(Style::Struct, fields) if !container.attrs.transparent() => {
            record::implement(&container, &Fields::new(&container, Style::Struct, fields)?, options)?
        }
        _ if options.name.is_some() || !options.indexes.is_empty() => {
            return Err(Error::new(input.ident.span(), attributes::ONLY_RECORDS));
        }
        Data::Struct(style, fields) => {
            value::of_struct(&container, &Fields::nested(&container, *style, fields)?)
        }
        Data::Enum(variants) => value::of_enum(&container, variants)?,
    };
    let ignored = ignored::of(&container)?;
    Ok(quote! {
        #(#ignored)*
        const _: () = {
            use ::hollowcast::{internal::derive as __private, record as __record};
            #items
        };
    })
}

#[cfg(test)]
mod tests {
    #[test]
    fn mistakes_are_reported_with_their_remedy() {
        for (code, expected) in [
            ("struct A { #[hollowcast(kye)] a: u8 }", "expected `key`, `index`"),
            ("struct A { #[hollowcast(index, sorted)] a: u8 }", "only one of `index`"),
            ("struct A { #[hollowcast(ignore_case)] a: String }", "`ignore_case` needs"),
            ("struct A { #[hollowcast(key)] #[serde(skip)] a: u8 }", "is not stored"),
            ("struct A { #[serde(skip_serializing)] a: u8 }", "add `#[hollowcast(skip)]`"),
            ("struct A { #[hollowcast(skip, index)] a: u8 }", "is not stored"),
            ("struct A { a: u8, #[serde(rename = \"a\")] b: u8 }", "another field has the name `a`"),
            ("struct A { a: Vec<&'static str> }", "give the struct a lifetime"),
            ("#[hollowcast(sorted(a, b))] struct A { a: u8 }", "no stored field `b`"),
            ("#[hollowcast(name = \"an_item\")] struct A { a: u8 }", "begin with a capital letter"),
            ("enum A { B { #[hollowcast(key)] a: u8 } }", "only a struct with named fields"),
            ("enum A { #[serde(rename = \"C\")] B, C }", "another variant has the name `C`"),
            ("enum A {}", "needs a variant"),
        ] {
            let error = super::expand(syn::parse_str(code).unwrap()).expect_err(code).to_string();
            assert!(error.contains(expected), "{code}: {error}");
        }
    }
}
