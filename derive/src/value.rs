//! Implements `Value` and `Readable`.

use proc_macro2::{TokenStream, TokenTree};
use quote::{ToTokens, quote};
use serde_derive_internals::ast::{Container, Style, Variant};
use serde_derive_internals::attr::TagType;
use syn::{Error, Ident, Result, parse_quote};

use crate::attributes::each_word;
use crate::fields::{Field, Fields};

/// Returns `impl … TRAIT for TYPE where …`. Each type parameter in the stored `fields` gets `bound`.
///
/// A trait with the lifetime `'__s` reads from a state, which must outlive all borrows.
pub(crate) fn header(
    container: &Container<'_>,
    fields: &[&Field<'_>],
    name: &TokenStream,
    bound: &TokenStream,
) -> TokenStream {
    let mut generics = container.generics.clone();
    let plain = fields.iter().filter(|field| field.options.conversion.is_none());
    let types: TokenStream = plain.map(|field| field.serde.ty.to_token_stream()).collect();
    for parameter in generics.type_params_mut().filter(|it| mentions(types.clone(), &it.ident)) {
        parameter.bounds.push(parse_quote!(#bound));
    }
    if mentions(name.clone(), &parse_quote!(__s)) {
        let borrows = container.generics.lifetimes().map(|parameter| &parameter.lifetime);
        generics.params.insert(0, parse_quote!('__s: #(#borrows)+*));
    }
    let (parameters, own, (_, arguments, _)) =
        (generics.split_for_impl().0, &container.ident, container.generics.split_for_impl());
    let predicates = generics.where_clause.iter().flat_map(|clause| &clause.predicates);
    quote!(#[automatically_derived] impl #parameters #name for #own #arguments where #(#predicates,)*)
}

fn mentions(tokens: TokenStream, name: &Ident) -> bool {
    tokens.into_iter().any(|token| match token {
        TokenTree::Group(group) => mentions(group.stream(), name),
        TokenTree::Ident(word) => word == *name,
        _ => false,
    })
}

/// Implements both traits from the bodies of their functions, and further items of `Value`.
fn implement(
    container: &Container<'_>,
    fields: &[&Field<'_>],
    [shape, write, read]: [TokenStream; 3],
    more: Option<TokenStream>,
) -> TokenStream {
    let [value, readable] = [quote!(__record::Value), quote!(__record::Readable<'__s>)]
        .map(|name| header(container, fields, &name, &name));
    quote! {
        #value {
            fn shape() -> __private::Shape { #shape }
            #[inline]
            fn write(&self, __to: __private::Target<'_>, __out: &mut __private::RecordBuilder) -> __private::Mapped {
                #write
            }
            #more
        }
        #readable {
            #[inline]
            fn read(__from: __private::Source<'__s>) -> __private::Mapped<Self> { #read }
        }
    }
}

/// Returns the items that make a type searchable by a text.
fn searched_as_text(text: &TokenStream) -> TokenStream {
    quote! {
        const USES: __private::Uses = __private::Uses::UNORDERED;
        fn searched<'__v>(&'__v self, __values: &mut __private::Scalars<'__v>) -> __private::Mapped {
            __values.push(__private::Scalar::Text(::core::convert::Into::into(#text)));
            ::core::result::Result::Ok(())
        }
    }
}

pub(crate) fn of_struct(container: &Container<'_>, fields: &Fields<'_>) -> TokenStream {
    let searched = fields.only().and_then(|field| {
        let (member, uses) = (&field.serde.member, field.uses());
        match &field.options.conversion {
            Some(conversion) => {
                (conversion == "text").then(|| searched_as_text(&quote!(self.#member.to_string())))
            }
            None => Some(quote! {
                const USES: __private::Uses = #uses;
                fn searched<'__v>(&'__v self, __values: &mut __private::Scalars<'__v>) -> __private::Mapped {
                    __record::Value::searched(&self.#member, __values)
                }
                fn is_indexed_as_null(&self) -> bool {
                    __record::Value::is_indexed_as_null(&self.#member)
                }
                #[inline]
                fn integer_key(&self) -> ::core::option::Option<i128> {
                    __record::Value::integer_key(&self.#member)
                }
                #[inline]
                fn text_key(&self) -> ::core::option::Option<&str> {
                    __record::Value::text_key(&self.#member)
                }
            }),
        }
    });
    let (pattern, write) = (fields.pattern(), fields.write());
    let bodies = [
        fields.shape(""),
        quote!(let Self #pattern = self; #write),
        fields.read(&quote!(Self), &quote!(__from.members()?)),
    ];
    implement(container, &fields.stored.iter().collect::<Vec<_>>(), bodies, searched)
}

fn tagging(container: &Container<'_>, variants: &[Variant<'_>]) -> TokenStream {
    let untagged = variants.iter().filter(|variant| variant.attrs.untagged()).count();
    let tagging = match container.attrs.tag() {
        TagType::None => quote!(Untagged),
        _ if untagged == variants.len() => quote!(Untagged),
        _ if untagged > 0 => quote!(PartlyUntagged),
        TagType::External => quote!(External),
        TagType::Internal { tag } => quote!(Internal(#tag)),
        TagType::Adjacent { tag, content } => quote!(Adjacent(#tag, #content)),
    };
    quote!(__private::Tagging::#tagging)
}

pub(crate) fn of_enum(container: &Container<'_>, variants: &[Variant<'_>]) -> Result<TokenStream> {
    if variants.is_empty() {
        return Err(Error::new(container.ident.span(), "an enum needs a variant to be stored"));
    }
    let [mut members, mut writes, mut reads, mut units, mut texts, mut with_data] = [const { Vec::new() }; 6];
    let (mut all, mut other) = (Vec::new(), quote!(None));
    for (at, Variant { ident, attrs, style, fields, original }) in variants.iter().enumerate() {
        each_word(&original.attrs, |_, meta| Err(meta.error("a variant takes only serde's attributes")))?;
        let (name, aliases) = (attrs.name().serialize_name(), attrs.aliases());
        if variants[..at].iter().any(|earlier| earlier.attrs.name().serialize_name() == name) {
            return Err(Error::new_spanned(
                original,
                format!("another variant has the name `{name}`; rename one of them"),
            ));
        }
        let shape = if let Style::Unit = style {
            writes.push(quote!(Self::#ident => __to.unit_variant(#at, #name, __out),));
            reads.push(quote!(#at => ::core::result::Result::Ok(Self::#ident),));
            units.extend(aliases.iter().filter(|alias| *alias != name).map(|alias| quote!((#alias, #at))));
            units.insert(texts.len(), quote!((#name, #at)));
            texts.push(quote!(Self::#ident => #name,));
            quote!(__private::Shape::unit())
        } else {
            let fields = Fields::nested(container, *style, fields)?;
            let (pattern, write, shape) = (fields.pattern(), fields.write(), fields.shape(&name.value));
            let read = fields.read(&quote!(Self::#ident), &quote!(__from.members()?));
            writes.push(
                quote!(Self::#ident #pattern => { let __to = __to.variant(#at, #name, __out)?; #write }),
            );
            reads.push(quote!(#at => #read));
            with_data.extend(aliases.iter().map(ToTokens::to_token_stream));
            all.extend(fields.stored);
            shape
        };
        members.push(quote!(__private::Member {
            name: #name, aliases: &[#(#aliases),*], shape: || #shape, has_default: true, is_flattened: false,
        }));
        if attrs.other() {
            other = quote!(Some(#at));
        }
    }
    let tagging = tagging(container, variants);
    let shape = quote! {
        __private::Shape::Enum(__private::Compound::of::<Self>("", ::std::vec![#(#members),*]).tagged(#tagging))
    };
    let read = quote! {
        let (__at, __from) =
            __from.variant(&[#(#units),*], &[#(#with_data),*], ::core::option::Option::#other)?;
        match __at { #(#reads)* _ => ::core::unreachable!("the plan has the variants of the enum") }
    };
    let searched =
        (texts.len() == variants.len()).then(|| searched_as_text(&quote!(match self { #(#texts)* })));
    Ok(implement(
        container,
        &all.iter().collect::<Vec<_>>(),
        [shape, quote!(match self { #(#writes)* }), read],
        searched,
    ))
}
