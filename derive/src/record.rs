//! Implements the traits of a record type, and names its indexes.

use proc_macro2::{Group, TokenStream, TokenTree};
use quote::{format_ident, quote, quote_spanned};
use serde_derive_internals::ast::Container;
use syn::ext::IdentExt;
use syn::spanned::Spanned;
use syn::{Error, Ident, Result};

use crate::attributes::{Index, TypeOptions};
use crate::fields::{Field, Fields};
use crate::value;

pub(crate) fn implement(
    container: &Container<'_>,
    fields: &Fields<'_>,
    options: TypeOptions,
) -> Result<TokenStream> {
    let stored: Vec<_> = fields.stored.iter().collect();
    let key: Vec<_> = (0..stored.len()).filter(|at| stored[*at].options.is_key).collect();
    let name = type_name(container, &options, !key.is_empty())?;
    let mut checks: Vec<_> = key.iter().map(|at| check(stored[*at], "key")).collect();
    let of_fields = stored.iter().filter_map(|Field { serde, options, .. }| {
        let fields = serde.original.ident.iter().cloned().collect();
        Some(Index { kind: options.index.clone()?, fields, ignores_case: options.ignores_case })
    });
    let indexes: Vec<_> = of_fields.chain(options.indexes).collect();
    let descriptions = indexes.iter().map(|index| describe(&name, index, &stored, &mut checks));
    let descriptions = descriptions.collect::<Result<Vec<_>>>()?;
    let constants = indexes.iter().enumerate().map(|(at, index)| {
        let names: Vec<_> = index.fields.iter().map(|field| field.unraw().to_string()).collect();
        let constant = Ident::new(&names.join("_").to_uppercase(), index.kind.span());
        let (text, visibility) = (format!("The index of `{}`.", names.join("`, `")), &container.original.vis);
        quote!(#[doc = #text] #visibility const #constant: __record::IndexOf<Self> = __record::IndexOf::new(#at);)
    });

    let Container { ident, generics, .. } = container;
    let (parameters, arguments, clause) = generics.split_for_impl();
    let [record, keyed, from_row] =
        [quote!(__record::Record), quote!(__record::Keyed), quote!(::hollowcast::state::FromRow<'__s>)].map(
            |name| {
                let header =
                    value::header(container, &stored, &name, &quote!(for<'__x> __record::Readable<'__x>));
                let types = generics.type_params().map(|parameter| &parameter.ident);
                quote!(#header #(#types: 'static,)*)
            },
        );
    let keyed = (!key.is_empty()).then(|| quote!(#keyed {}));
    let [unborrowed, inferred] =
        ["static", "_"].map(|lifetime| with_lifetimes(quote!(#ident #arguments), lifetime));
    let read = fields.read(&quote!(Self), &quote!(__plan.fields(__words)));
    let owns_fields = generics.lifetimes().next().is_none();
    let from_words = owns_fields.then(|| {
        quote! {
            const FROM_WORDS: ::core::option::Option<__private::FromWords<Self>> =
                ::core::option::Option::Some(|__plan, __words| #read);
        }
    });
    // The fields of a generic struct can be checked only where it is used.
    let (checks, late_checks) = match generics.lifetimes().count() == generics.params.len() {
        true => (with_lifetimes(quote!(#(const _: () = #checks;)*), "static"), None),
        false => (TokenStream::new(), Some(quote!(#(#checks;)*))),
    };
    let (value, compound) = (value::of_struct(container, fields), fields.compound(""));
    Ok(quote! {
        #value
        #checks
        #keyed
        #record {
            type Static = #unborrowed;
            const DESCRIPTION: __private::Description = {
                #late_checks
                __private::Description { name: #name, fields: || #compound, key: &[#(#key),*], indexes: &[#(#descriptions),*] }
            };
            const OWNS_FIELDS: bool = #owns_fields;
            fn check_record(__from: __private::Source<'_>) -> __private::Mapped {
                <#inferred as __record::Readable<'_>>::read(__from).map(::core::mem::drop)
            }
        }
        #from_row {
            #from_words
            #[inline(always)]
            fn from_stored_row(__plan: &'__s __private::Plan, __row: ::hollowcast::state::Row<'__s>) -> __private::Mapped<Self> {
                let __words = __row.reader();
                #read
            }
        }
        #[allow(dead_code)]
        impl #parameters #ident #arguments #clause { #(#constants)* }
    })
}

/// Returns the name of the type in the dataset. That of a struct which may only be nested is not checked.
fn type_name(container: &Container<'_>, options: &TypeOptions, has_key: bool) -> Result<String> {
    let serde = container.attrs.name().serialize_name();
    let (name, span) =
        options.name.as_ref().map_or((serde.value.clone(), serde.span), |name| (name.value(), name.span()));
    let is_valid = name.starts_with(|first: char| first.is_ascii_uppercase())
        && name.chars().all(|it| it.is_ascii_alphanumeric());
    if !is_valid && (has_key || options.name.is_some()) {
        let rule = "the name of a type must have only letters and digits, and begin with a capital letter";
        return Err(Error::new(span, format!("{rule}; set one with `#[hollowcast(name = \"…\")]`")));
    }
    Ok(name)
}

/// Returns the description of an index, and adds the checks of its fields.
fn describe(
    type_name: &str,
    index: &Index,
    stored: &[&Field<'_>],
    checks: &mut Vec<TokenStream>,
) -> Result<TokenStream> {
    let Index { kind, fields, ignores_case } = index;
    let (is_unique, is_sorted) = (kind == "unique", kind == "sorted");
    let (mut positions, mut name) = (Vec::new(), format!("{type_name}_{kind}"));
    for field in fields {
        let at = stored.iter().position(|known| known.serde.original.ident.as_ref() == Some(field));
        let at =
            at.ok_or_else(|| Error::new(field.span(), format!("the struct has no stored field `{field}`")))?;
        // The leading fields of a sorted index only group the records.
        checks.push(check(
            stored[at],
            if is_sorted && fields.last() == Some(field) { "sorted" } else { "index" },
        ));
        positions.push(at);
        name.extend(["_", stored[at].name()]);
    }
    name.extend(ignores_case.then_some("_ignore_case"));
    Ok(quote!(__private::IndexDescription {
        name: #name, fields: &[#(#positions),*], is_unique: #is_unique, is_sorted: #is_sorted, ignores_case: #ignores_case,
    }))
}

/// Returns an assertion that the type of a field allows an attribute.
fn check(field: &Field<'_>, attribute: &str) -> TokenStream {
    let problem = match attribute {
        "key" => "cannot be a key: use a single value that is no Option and no float, or mark several fields",
        "index" => "cannot have an index: use a single value, or an Option, list or set of such values",
        _ => "would not sort by its value: use `index`, or a number, text, time, decimal, UUID or address",
    };
    let (uses, attribute) = (field.uses(), format_ident!("{attribute}"));
    let message = format!("the field `{}` {problem}", field.name());
    quote_spanned!(field.serde.ty.span()=> ::core::assert!(#uses.#attribute, "{}", #message))
}

/// Gives all lifetimes in `tokens` another name.
fn with_lifetimes(tokens: TokenStream, name: &str) -> TokenStream {
    let mut is_lifetime = false;
    let replace = |token| {
        let is_quote = matches!(&token, TokenTree::Punct(mark) if mark.as_char() == '\'');
        match (std::mem::replace(&mut is_lifetime, is_quote), token) {
            (true, TokenTree::Ident(word)) => Ident::new(name, word.span()).into(),
            (_, TokenTree::Group(old)) => {
                let mut group = Group::new(old.delimiter(), with_lifetimes(old.stream(), name));
                group.set_span(old.span());
                group.into()
            }
            (_, other) => other,
        }
    };
    tokens.into_iter().map::<TokenTree, _>(replace).collect()
}
