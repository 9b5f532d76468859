//! The macros with which `chatty-protocol` declares the requests that clients send, and the updates
//! that servers send. They work only in that crate, because they expand to paths in
//! `crate::features`.
//!
//! - `#[request]` and `#[update]` give a type its number on the wire, and implement the traits by
//!   which it is sent. They also record the declaration, from which a test generates the tables of
//!   the protocol reference.
//! - `#[derive(New)]` and `#[derive(Fields)]` let other crates construct a struct that is
//!   `#[non_exhaustive]`.
//!
//! For example, this request has the number 161, is safe to repeat, and is answered with the update
//! `AccountPage`:
//!
//! ```text
//! #[request(161, Reads, response = AccountPage)]
//! pub struct ListAccounts { … }
//! ```

use proc_macro::TokenStream;
use proc_macro2::TokenStream as TokenStream2;
use quote::{format_ident, quote};
use syn::parse::{Parse, ParseStream};
use syn::{Data, DeriveInput, Field, Ident, LitInt, Token, parse_macro_input};

/// The arguments of `#[request(…)]` or `#[update(…)]`. The `request` macro describes them.
struct Arguments {
    /// The number that identifies the type on the wire.
    number: LitInt,
    /// The arguments without a value, such as `Changes`.
    flags: Vec<Ident>,
    /// The type after `response =`.
    response: Option<Ident>,
    /// The type after each `also =`.
    also: Vec<Ident>,
    /// The closure after `matches =`.
    matches: Option<TokenStream2>,
}

impl Parse for Arguments {
    fn parse(input: ParseStream<'_>) -> syn::Result<Self> {
        let number = input.parse()?;
        let mut arguments =
            Self { number, flags: Vec::new(), response: None, also: Vec::new(), matches: None };

        // Each further argument is `, key` or `, key = value`. Parsing an `Option` of a token
        // consumes the token if it comes next.
        while let Some(_comma) = input.parse::<Option<Token![,]>>()? {
            let key: Ident = input.parse()?;
            let equals_sign = input.parse::<Option<Token![=]>>()?;
            if equals_sign.is_none() {
                arguments.flags.push(key);
                continue;
            }

            match key.to_string().as_str() {
                "response" => arguments.response = Some(input.parse()?),
                "also" => arguments.also.push(input.parse()?),
                // A closure has commas of its own, so this takes all remaining tokens.
                "matches" => arguments.matches = Some(input.parse()?),
                _ => {
                    return Err(syn::Error::new(
                        key.span(),
                        "expected `response`, `also` or `matches`",
                    ));
                }
            }
        }
        Ok(arguments)
    }
}

/// Declares a request: `#[request(NUMBER, EFFECT)]`. The effect is `Reads` if the server executes
/// every retry, or `Changes` if it must recognize a retry. These arguments may follow:
///
/// - `follows_messages`: the request may refer to a message that is still in the client's outbox,
///   so the client sends it only after its earlier messages.
/// - `response = TYPE`: the request is answered with data, in an update of this type.
/// - `also = TYPE`: an update of this type may come with the response. This can be repeated.
/// - `matches = |request, response| …`: says whether a response belongs to a request. It is needed
///   if the responses to concurrent requests could be confused, and must come last.
#[proc_macro_attribute]
pub fn request(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let arguments: Arguments = parse_macro_input!(arguments);
    let item: DeriveInput = parse_macro_input!(item);
    let (effect, follows_messages) = match arguments.flags.as_slice() {
        [effect] => (effect, false),
        [effect, flag] if flag == "follows_messages" => (effect, true),
        _ => {
            return compile_error(
                &arguments.number,
                "expected `NUMBER, EFFECT`, and optionally `follows_messages`",
            );
        }
    };
    if arguments.matches.is_some() && arguments.response.is_none() {
        return compile_error(&arguments.number, "`matches` needs a `response`");
    }

    let name = &item.ident;
    let numbered_item = numbered_item(&item, &arguments.number);
    let response_impls = response_impls(name, &arguments);
    TokenStream::from(quote! {
        #numbered_item
        impl crate::features::Feature for #name {
            const EFFECT: crate::features::Effect = crate::features::Effect::#effect;
            const FOLLOWS_MESSAGES: bool = #follows_messages;
        }
        #response_impls
    })
}

/// Generates the impls that say which updates answer the request `name`: `Query` for its
/// `response`, and `AlsoAnsweredBy` for each `also`.
fn response_impls(name: &Ident, arguments: &Arguments) -> TokenStream2 {
    let Arguments { response, also, matches, .. } = arguments;

    // The closure is bound to a function pointer, so that its parameters need no types.
    let is_answered_by = matches.as_ref().map(|matches| {
        quote! {
            fn is_answered_by(&self, response: &Self::Response) -> bool {
                let matches: fn(&Self, &Self::Response) -> bool = #matches;
                matches(self, response)
            }
        }
    });
    let query_impl = response.as_ref().map(|response| {
        quote! {
            impl crate::features::Query for #name {
                type Response = #response;
                #is_answered_by
            }
        }
    });

    quote! {
        #query_impl
        #(impl crate::features::AlsoAnsweredBy<#also> for #name {})*
    }
}

/// Declares an update: `#[update(NUMBER)]`. With `#[update(NUMBER, custom_encoding)]`, the macro
/// leaves out the impl of `FeatureUpdate`, which must then be written by hand.
#[proc_macro_attribute]
pub fn update(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let Arguments { number, flags, response, also, matches } = parse_macro_input!(arguments);
    if response.is_some() || !also.is_empty() || matches.is_some() {
        return compile_error(&number, "only a request has `response`, `also` or `matches`");
    }

    let item: DeriveInput = parse_macro_input!(item);
    let name = &item.ident;
    let numbered_item = numbered_item(&item, &number);
    match flags.as_slice() {
        [] => quote!(#numbered_item impl crate::features::FeatureUpdate for #name {}).into(),
        [flag] if flag == "custom_encoding" => numbered_item.into(),
        _ => compile_error(&number, "expected `NUMBER`, and optionally `custom_encoding`"),
    }
}

/// Emits the item unchanged, and its impl of `Numbered`.
///
/// For tests it adds the constant `DECLARATION`, which is what the protocol reference shows: the
/// type's name, its fields or variants, and the lines of its doc comment.
fn numbered_item(item: &DeriveInput, number: &LitInt) -> TokenStream2 {
    let name = &item.ident;
    let fields_or_variants = describe_fields_or_variants(item);

    // Each line of a doc comment is an attribute `#[doc = "line"]`.
    let doc_attributes = item.attrs.iter().filter(|attribute| attribute.path().is_ident("doc"));
    let doc_lines = doc_attributes.filter_map(|attribute| {
        let name_value = attribute.meta.require_name_value().ok()?;
        Some(&name_value.value)
    });

    quote! {
        #item
        impl crate::features::Numbered for #name {
            const WIRE_NUMBER: u16 = #number;
        }
        #[cfg(test)]
        impl #name {
            pub(crate) const DECLARATION: (&str, &str, &[&str]) =
                (stringify!(#name), #fields_or_variants, &[#(#doc_lines),*]);
        }
    }
}

/// Lists an enum's variants or a struct's fields in Markdown. An unnamed field appears as its type.
fn describe_fields_or_variants(item: &DeriveInput) -> String {
    if let Data::Enum(data) = &item.data {
        let variants: Vec<String> =
            data.variants.iter().map(|variant| format!("`{}`", variant.ident)).collect();
        return variants.join(" or ");
    }

    let (names, types) = field_names_and_types(item);
    let mut descriptions = Vec::new();
    for (name, ty) in names.into_iter().zip(types) {
        descriptions.push(match name {
            Some(name) => format!("`{name}`"),
            // Printed tokens have spaces between them, as in `Vec < u8 >`.
            None => format!("`{}`", quote!(#ty).to_string().replace(' ', "")),
        });
    }
    descriptions.join(", ")
}

/// Derives the constructor `new`, which takes every field of a struct in order.
#[proc_macro_derive(New)]
pub fn derive_new(item: TokenStream) -> TokenStream {
    let item: DeriveInput = parse_macro_input!(item);
    let name = &item.ident;
    let (fields, types) = field_names_and_types(&item);
    TokenStream::from(quote! {
        impl #name {
            /// Creates a value from all of its fields.
            pub const fn new(#(#fields: #types),*) -> Self {
                Self { #(#fields),* }
            }
        }
    })
}

/// Derives a builder that has the same fields as the struct. For a struct `Edit`, it is called
/// `EditFields`.
///
/// Other crates can't write a literal of a `#[non_exhaustive]` struct, so the server's crates write
/// `EditFields { … }.build()` instead. The builder is not part of the public API.
#[proc_macro_derive(Fields)]
pub fn derive_fields(item: TokenStream) -> TokenStream {
    let item: DeriveInput = parse_macro_input!(item);
    let name = &item.ident;
    let (fields, types) = field_names_and_types(&item);
    let builder = format_ident!("{name}Fields");
    TokenStream::from(quote! {
        #[doc(hidden)]
        pub struct #builder {
            #(pub #fields: #types,)*
        }

        impl #builder {
            #[inline]
            pub fn build(self) -> #name {
                #name { #(#fields: self.#fields),* }
            }
        }
    })
}

/// Returns the names of a struct's fields and their types, in the same order. A tuple struct's
/// fields have the name `None`. Both lists are empty if the item is not a struct.
fn field_names_and_types(item: &DeriveInput) -> (Vec<&Option<Ident>>, Vec<&syn::Type>) {
    let Data::Struct(data) = &item.data else { return Default::default() };
    data.fields.iter().map(|Field { ident, ty, .. }| (ident, ty)).unzip()
}

/// A compile error that points at the declaration's number.
fn compile_error(number: &LitInt, message: &str) -> TokenStream {
    syn::Error::new(number.span(), message).to_compile_error().into()
}
