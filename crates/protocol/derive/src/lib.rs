//! The macros with which `chatty-protocol` declares requests and updates. They work only in that
//! crate.

use proc_macro::TokenStream;
use proc_macro2::TokenStream as Tokens;
use quote::{format_ident, quote};
use syn::parse::{Parse, ParseStream};
use syn::{Data, DeriveInput, Field, Ident, LitInt, Token, parse_macro_input};

/// The arguments of `#[request(…)]` or `#[update(…)]`. The `request` macro describes them.
struct Arguments {
    /// The number that identifies the type on the wire.
    number: LitInt,
    /// The arguments without a value, such as `Changes`.
    words: Vec<Ident>,
    response: Option<Ident>,
    also: Vec<Ident>,
    matches: Option<Tokens>,
}

impl Parse for Arguments {
    fn parse(input: ParseStream<'_>) -> syn::Result<Self> {
        let number = input.parse()?;
        let mut arguments =
            Self { number, words: Vec::new(), response: None, also: Vec::new(), matches: None };

        while input.parse::<Option<Token![,]>>()?.is_some() {
            let word: Ident = input.parse()?;
            if input.parse::<Option<Token![=]>>()?.is_none() {
                arguments.words.push(word);
                continue;
            }

            match word.to_string().as_str() {
                "response" => arguments.response = Some(input.parse()?),
                "also" => arguments.also.push(input.parse()?),
                // A closure has commas of its own, so this takes all remaining tokens.
                "matches" => arguments.matches = Some(input.parse()?),
                _ => {
                    return Err(syn::Error::new(
                        word.span(),
                        "expected `response`, `also` or `matches`",
                    ));
                }
            }
        }
        Ok(arguments)
    }
}

/// Declares a request: `#[request(NUMBER, EFFECT)]`, where the effect is `Reads` or `Changes`.
/// These may follow:
///
/// - `follows_messages`, if it may refer to a message that is still in the client's outbox
/// - `response = TYPE`, if it is answered with data
/// - `also = TYPE`, for each other update that may come with the response
/// - `matches = |request, response| …`, last, if the responses to concurrent requests could be confused
#[proc_macro_attribute]
pub fn request(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let arguments: Arguments = parse_macro_input!(arguments);
    let item: DeriveInput = parse_macro_input!(item);
    let (effect, follows_messages) = match arguments.words.as_slice() {
        [effect] => (effect, false),
        [effect, option] if option == "follows_messages" => (effect, true),
        _ => {
            return error(
                &arguments.number,
                "expected `NUMBER, EFFECT`, and optionally `follows_messages`",
            );
        }
    };
    if arguments.matches.is_some() && arguments.response.is_none() {
        return error(&arguments.number, "`matches` needs a `response`");
    }

    let name = &item.ident;
    let numbered = numbered(&item, &arguments.number);
    let responses = responses(name, &arguments);
    TokenStream::from(quote! {
        #numbered
        impl crate::features::Feature for #name {
            const EFFECT: crate::features::Effect = crate::features::Effect::#effect;
            const FOLLOWS_MESSAGES: bool = #follows_messages;
        }
        #responses
    })
}

/// Implements the traits that say which updates answer a request.
fn responses(name: &Ident, arguments: &Arguments) -> Tokens {
    let Arguments { response, also, matches, .. } = arguments;
    let rule = matches.as_ref().map(|matches| {
        quote! {
            fn is_answered_by(&self, response: &Self::Response) -> bool {
                let matches: fn(&Self, &Self::Response) -> bool = #matches;
                matches(self, response)
            }
        }
    });
    let query = response.as_ref().map(|response| {
        quote! {
            impl crate::features::Query for #name {
                type Response = #response;
                #rule
            }
        }
    });

    quote! {
        #query
        #(impl crate::features::AlsoAnsweredBy<#also> for #name {})*
    }
}

/// Declares an update: `#[update(NUMBER)]`. With `custom_encoding`, the type implements
/// `FeatureUpdate` itself.
#[proc_macro_attribute]
pub fn update(arguments: TokenStream, item: TokenStream) -> TokenStream {
    let Arguments { number, words, response, also, matches } = parse_macro_input!(arguments);
    if response.is_some() || !also.is_empty() || matches.is_some() {
        return error(&number, "only a request has `response`, `also` or `matches`");
    }

    let item: DeriveInput = parse_macro_input!(item);
    let name = &item.ident;
    let numbered = numbered(&item, &number);
    match words.as_slice() {
        [] => quote!(#numbered impl crate::features::FeatureUpdate for #name {}).into(),
        [option] if option == "custom_encoding" => numbered.into(),
        _ => error(&number, "expected `NUMBER`, and optionally `custom_encoding`"),
    }
}

/// Emits the item and its `Numbered` implementation. For tests it adds `DECLARATION`: the name, the
/// parts and the doc comment that the reference tables show.
fn numbered(item: &DeriveInput, number: &LitInt) -> Tokens {
    let name = &item.ident;
    let docs = item.attrs.iter().filter(|attribute| attribute.path().is_ident("doc"));
    let docs = docs.filter_map(|doc| Some(&doc.meta.require_name_value().ok()?.value));
    let parts = describe_parts(item);

    quote! {
        #item
        impl crate::features::Numbered for #name {
            const WIRE_NUMBER: u16 = #number;
        }
        #[cfg(test)]
        impl #name {
            pub(crate) const DECLARATION: (&str, &str, &[&str]) = (stringify!(#name), #parts, &[#(#docs),*]);
        }
    }
}

/// Lists an enum's variants or a struct's fields in Markdown. An unnamed field appears as its type.
fn describe_parts(item: &DeriveInput) -> String {
    if let Data::Enum(data) = &item.data {
        let variants: Vec<String> =
            data.variants.iter().map(|variant| format!("`{}`", variant.ident)).collect();
        return variants.join(" or ");
    }

    let (names, types) = fields(item);
    let mut parts = Vec::new();
    for (name, ty) in names.into_iter().zip(types) {
        parts.push(match name {
            Some(name) => format!("`{name}`"),
            None => format!("`{}`", quote!(#ty).to_string().replace(' ', "")),
        });
    }
    parts.join(", ")
}

/// Derives `new`, which takes every field in order.
#[proc_macro_derive(New)]
pub fn derive_new(item: TokenStream) -> TokenStream {
    let item: DeriveInput = parse_macro_input!(item);
    let name = &item.ident;
    let (fields, types) = fields(&item);
    TokenStream::from(quote! {
        impl #name {
            /// Creates it from its fields.
            pub const fn new(#(#fields: #types),*) -> Self {
                Self { #(#fields),* }
            }
        }
    })
}

/// Derives `NameFields`, through which the server's crates write a `#[non_exhaustive]` struct as a
/// literal: `NameFields { … }.build()`. It is not part of the public API.
#[proc_macro_derive(Fields)]
pub fn derive_fields(item: TokenStream) -> TokenStream {
    let item: DeriveInput = parse_macro_input!(item);
    let name = &item.ident;
    let (fields, types) = fields(&item);
    let twin = format_ident!("{name}Fields");
    TokenStream::from(quote! {
        #[doc(hidden)]
        pub struct #twin {
            #(pub #fields: #types,)*
        }

        impl #twin {
            #[inline]
            pub fn build(self) -> #name {
                #name { #(#fields: self.#fields),* }
            }
        }
    })
}

/// The names and types of a struct's fields.
fn fields(item: &DeriveInput) -> (Vec<&Option<Ident>>, Vec<&syn::Type>) {
    let Data::Struct(data) = &item.data else { return Default::default() };
    data.fields.iter().map(|Field { ident, ty, .. }| (ident, ty)).unzip()
}

/// A compile error that points at the declaration's number.
fn error(number: &LitInt, message: &str) -> TokenStream {
    syn::Error::new(number.span(), message).to_compile_error().into()
}
