//! The code that describes, writes and reads the fields of a struct or variant.

use proc_macro2::TokenStream;
use quote::{ToTokens, format_ident, quote, quote_spanned};
use serde_derive_internals::ast::{self, Container, Style};
use serde_derive_internals::attr::Default;
use syn::spanned::Spanned;
use syn::{Error, Result};

use crate::attributes::{FieldOptions, ONLY_RECORDS};

pub(crate) struct Fields<'a> {
    pub(crate) stored: Vec<Field<'a>>,
    skipped: Vec<Field<'a>>,
    style: Style,
}

pub(crate) struct Field<'a> {
    pub(crate) serde: &'a ast::Field<'a>,
    pub(crate) options: FieldOptions,
    default: Option<TokenStream>,
}

impl<'a> Fields<'a> {
    pub(crate) fn new(container: &Container<'_>, style: Style, fields: &'a [ast::Field<'a>]) -> Result<Self> {
        let style = if container.attrs.transparent() { Style::Newtype } else { style };
        let mut all = Self { stored: Vec::new(), skipped: Vec::new(), style };
        for serde in fields {
            let field = Field {
                serde,
                options: FieldOptions::parse(serde.original)?,
                default: default(container, serde),
            };
            let written = serde.ty.to_token_stream().to_string().replace(' ', "");
            let refuse = |problem: &str| Err(Error::new_spanned(serde.original, problem));
            let is_skipped = field.options.is_skipped;
            if serde.attrs.skip_serializing() && !serde.attrs.skip_deserializing() && !is_skipped {
                return refuse(
                    "the field could not be read back; add `#[hollowcast(skip)]`, or remove `skip_serializing`",
                );
            } else if is_skipped
                || serde.attrs.skip_serializing()
                || written.split_once('<').is_some_and(|(name, _)| name.ends_with("PhantomData"))
            {
                if field.options.is_searched() {
                    return refuse("the field is not stored, so it can have no key or index");
                }
                all.skipped.push(field);
            } else if written.contains("&'static") {
                return refuse(
                    "a record does not live for `'static`; give the struct a lifetime, or use an owned type",
                );
            } else if all.stored.iter().any(|other| other.name() == field.name()) {
                return refuse(&format!("another field has the name `{}`; rename one of them", field.name()));
            } else {
                all.stored.push(field);
            }
        }
        Ok(all)
    }

    /// Reads fields that cannot be those of a record.
    pub(crate) fn nested(
        container: &Container<'_>,
        style: Style,
        fields: &'a [ast::Field<'a>],
    ) -> Result<Self> {
        let all = Self::new(container, style, fields)?;
        match all.stored.iter().find(|field| field.options.is_searched()) {
            Some(field) => Err(Error::new_spanned(field.serde.original, ONLY_RECORDS)),
            None => Ok(all),
        }
    }

    /// Returns the field of a newtype, which is stored in its place.
    pub(crate) fn only(&self) -> Option<&Field<'a>> {
        self.stored
            .first()
            .filter(|_| self.stored.len() == 1 && matches!(self.style, Style::Newtype | Style::Tuple))
    }

    pub(crate) fn compound(&self, variant: &str) -> TokenStream {
        let members = self.stored.iter().map(|field| {
            let attrs = &field.serde.attrs;
            let (name, aliases, is_flattened) = (field.name(), attrs.aliases(), attrs.flatten());
            let has_default = field.default.is_some();
            let shape = field.function("shape");
            quote!(__private::Member {
                name: #name, aliases: &[#(#aliases),*], shape: #shape, has_default: #has_default, is_flattened: #is_flattened,
            })
        });
        quote!(__private::Compound::of::<Self>(#variant, ::std::vec![#(#members),*]))
    }

    pub(crate) fn shape(&self, variant: &str) -> TokenStream {
        let compound = self.compound(variant);
        match (self.only().map(|field| field.function("shape")), self.style) {
            (Some(shape), _) => quote!(#shape()),
            (_, Style::Tuple) => quote!(__private::Shape::Tuple(#compound)),
            _ => quote!(__private::Shape::Struct(#compound)),
        }
    }

    /// Returns the pattern that binds the fields for [`Fields::write`].
    pub(crate) fn pattern(&self) -> TokenStream {
        let members = self.stored.iter().map(|field| &field.serde.member);
        let names = (0..self.stored.len()).map(|at| format_ident!("__field{at}"));
        quote!({ #(#members: #names,)* .. })
    }

    /// Writes the bound fields to `__to`.
    pub(crate) fn write(&self) -> TokenStream {
        if let Some(write) = self.only().map(|field| field.function("write")) {
            return quote!(#write(__field0, __to, __out));
        }
        let begin = if matches!(self.style, Style::Tuple) { quote!(tuple) } else { quote!(fields) };
        let writes = self.stored.iter().enumerate().map(|(at, field)| {
            let (write, value) = (field.function("write"), format_ident!("__field{at}"));
            quote!(__members.write(#at, #[inline(always)] |__to| #write(#value, __to, __out))?;)
        });
        quote! {
            let __members = __to.#begin(__out)?;
            #(#writes)*
            ::core::result::Result::Ok(())
        }
    }

    /// Reads the struct or variant `path` from the expression `members`, or a newtype from `__from`.
    pub(crate) fn read(&self, path: &TokenStream, members: &TokenStream) -> TokenStream {
        let stored = self.stored.iter().enumerate().map(|(at, field)| {
            let (member, read) = (&field.serde.member, field.function("read"));
            let value = if self.only().is_some() { quote!(#read(__from)?) } else { field.read(at) };
            quote!(#member: #value)
        });
        let skipped =
            self.skipped.iter().map(|Field { serde: ast::Field { member, .. }, default, .. }| {
                let default = default.clone().unwrap_or_else(|| quote!(::core::default::Default::default()));
                quote!(#member: #default)
            });
        let members = self.only().is_none().then(|| quote!(let __members = #members;));
        quote!({
            #members
            ::core::result::Result::Ok(#path { #(#stored,)* #(#skipped,)* })
        })
    }
}

impl Field<'_> {
    pub(crate) fn name(&self) -> &str {
        &self.serde.attrs.name().serialize_name().value
    }

    /// Reads the field from `__members`, where it has the position `at`.
    fn read(&self, at: usize) -> TokenStream {
        let ast::Field { attrs, ty, .. } = self.serde;
        let is_json = self.options.conversion.as_ref().is_some_and(|conversion| conversion == "json");
        let read = self.function(if is_json && attrs.flatten() { "read_flattened" } else { "read" });
        let has_aliases = attrs.aliases().iter().any(|alias| alias.value != self.name());
        let method = if has_aliases { quote!(read_aliased) } else { quote!(read) };
        let value = quote!(__members.#method(#at, #[inline(always)] |__from| #read(__from))?);
        // Serde never gives a flattened field its default.
        let Some(default) = self.default.as_ref().filter(|_| !attrs.flatten()) else { return value };
        let is_indexed_as_null = match self.options.conversion {
            Some(_) => quote!(false),
            None => quote!(<#ty as __record::Value>::is_indexed_as_null(&__default)),
        };
        quote! {
            if __members.lacks(#at)? {
                let __default: #ty = #default;
                __members.check_default(#at, #is_indexed_as_null)?;
                __default
            } else {
                #value
            }
        }
    }

    /// Returns the path of `shape`, `write` or `read`. Its span makes an error point at the type of the field.
    fn function(&self, name: &str) -> TokenStream {
        let (ty, span) = (self.serde.ty, self.serde.ty.span());
        let name = syn::Ident::new(name, span);
        match &self.options.conversion {
            Some(conversion) => quote_spanned!(span=> __private::#conversion::#name),
            None if name == "read" => quote_spanned!(span=> <#ty as __record::Readable<'_>>::read),
            None => quote_spanned!(span=> <#ty as __record::Value>::#name),
        }
    }

    /// Returns the constant that tells which attributes the field may have.
    pub(crate) fn uses(&self) -> TokenStream {
        let ty = self.serde.ty;
        match &self.options.conversion {
            Some(conversion) if conversion == "text" => quote!(__private::Uses::UNORDERED),
            Some(_) => quote!(__private::Uses::NONE),
            None => quote!(<#ty as __record::Value>::USES),
        }
    }
}

fn default(container: &Container<'_>, field: &ast::Field<'_>) -> Option<TokenStream> {
    let member = &field.member;
    match (field.attrs.default(), container.attrs.default()) {
        (Default::Default, _) => Some(quote_spanned!(field.ty.span()=> ::core::default::Default::default())),
        (Default::Path(path), _) => Some(quote!(#path())),
        (_, Default::Default) => Some(quote!(<Self as ::core::default::Default>::default().#member)),
        (_, Default::Path(path)) => Some(quote!(#path().#member)),
        _ => None,
    }
}
