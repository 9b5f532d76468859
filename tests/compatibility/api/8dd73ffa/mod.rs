//! What version 0.4.0, commit 8dd73ffa, added.

// Signatures are spelled out on purpose.
#![allow(clippy::type_complexity)]

/// Structs that may have more fields: each of these is there, and has its type.
macro_rules! some_fields {
    ($name:ident { $($field:ident: $type:ty),* $(,)? }) => {
        const _: fn($name) = |whole| {
            $(let _: $type = whole.$field;)*
        };
    };
}

/// Enums that may have more variants: each of these is there, and holds what it held.
macro_rules! some_variants {
    ($name:ident { $(
        $variant:ident
        $(($($part:ident: $part_type:ty),*))?
        $({ $($field:ident: $field_type:ty),* $(,)? })?,
    )* }) => {
        const _: fn($name) -> $name = |whole| match whole {
            $($name::$variant $(($($part),*))? $({ $($field),* })? => {
                $($(let $part: $part_type = $part;)*)?
                $($(let $field: $field_type = $field;)*)?
                $name::$variant $(($($part),*))? $({ $($field),* })?
            })*
            other => other,
        };
    };
}

mod client;
mod core_types;
mod paths;
mod view_model;

type ToJson<T> = fn(&T) -> serde_json::Result<String>;
type FromJson<T> = fn(serde_json::Value) -> serde_json::Result<T>;
