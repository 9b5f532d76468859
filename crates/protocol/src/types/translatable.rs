//! Texts that a client can translate.
//!
//! [`text!`](crate::text) gives an English text a code and named arguments. The code is the ID of a Fluent message in
//! `web/locales`. The terminal, the logs and older clients show the English.

use std::fmt;
use std::ops::Deref;

use super::file::format_size;
use super::id::ServerName;
use super::strings::calendar::utc_minute;

/// Builds a [`Text`] from a code, an English template and its arguments.
///
/// In the template, `{name}` inserts an argument, and `{name:?}` quotes it. Every argument must be listed, as
/// `name = value` or, for a variable of that name, as `name`. A text without arguments can also be a constant.
#[macro_export]
macro_rules! text {
    ($($input:tt)+) => { $crate::call_with_text!($crate::types::translatable::Text::new, $($input)+) };
}

/// Calls a function that has the parameters of [`Text::new`].
#[doc(hidden)]
#[macro_export]
macro_rules! call_with_text {
    (@value $name:ident) => { $name };
    (@value $name:ident $value:expr) => { $value };
    ($function:path, $code:literal, $english:literal $(, $name:ident $(= $value:expr)?)* $(,)?) => {{
        // Fails to compile if the template has an argument that is not listed. It generates no code.
        let _ = || {
            let _ = format_args!(concat!($english $(, "{", stringify!($name), "}")*) $(, $name = "")*);
        };
        $function($code, $english, &[$((stringify!($name), &$crate::call_with_text!(@value $name $($value)?))),*])
    }};
    ($function:path, $code:literal, $english:path $(,)?) => { $function($code, $english, &[]) };
}

/// A text for users. It dereferences to its English form.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Text {
    /// Empty if the text has no translations.
    code: String,
    args: Vec<(String, Arg)>,
    english: String,
}

/// The value of an argument.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
#[non_exhaustive]
pub enum Arg {
    /// A name or other text that is the same in every language.
    String(String),
    /// A number, which can select a plural form.
    Number(u64),
    /// The size of a file.
    Bytes(u64),
    /// A date and time, in Unix milliseconds.
    Time(u64),
    /// A text that is translated too.
    Text(Text),
}

impl Text {
    /// Use [`text!`](crate::text) instead, which checks the template.
    pub fn new(code: &str, template: &str, args: &[(&str, &dyn ToArg)]) -> Self {
        let args: Vec<(String, Arg)> =
            args.iter().map(|(name, value)| ((*name).to_owned(), value.to_arg())).collect();
        let english = fill_template(template, &args);
        Self { code: code.to_owned(), args, english }
    }

    /// A text as a server has sent it.
    pub(crate) const fn from_parts(
        code: String,
        args: Vec<(String, Arg)>,
        english: String,
    ) -> Self {
        Self { code, args, english }
    }

    /// Removes the space that an empty last argument leaves.
    pub(crate) fn trimmed(mut self) -> Self {
        self.english.truncate(self.english.trim_end().len());
        self
    }

    /// The ID of the Fluent message that translates this text, if there is one.
    pub fn code(&self) -> Option<&str> {
        (!self.code.is_empty()).then_some(&self.code)
    }

    /// The arguments of the template, with their names.
    pub fn args(&self) -> &[(String, Arg)] {
        &self.args
    }
}

/// Replaces each `{name}` with its argument, and each `{name:?}` with its argument in quotes.
fn fill_template(template: &str, args: &[(String, Arg)]) -> String {
    let mut pieces = template.split('{');
    let mut english = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (placeholder, rest) = piece.split_once('}').unwrap_or(("", piece));
        let name = placeholder.trim_end_matches(":?");
        let is_quoted = name != placeholder;

        if let Some((_, value)) = args.iter().find(|(known, _)| known == name) {
            let value = value.to_string();
            let inserted = if is_quoted { format!("{value:?}") } else { value };
            english += &inserted;
        }
        english += rest;
    }
    english
}

impl Deref for Text {
    type Target = str;

    fn deref(&self) -> &str {
        &self.english
    }
}

impl fmt::Display for Text {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self)
    }
}

/// A text without a code, for errors that only programmers and operators see.
impl From<String> for Text {
    fn from(english: String) -> Self {
        Self { english, ..Self::default() }
    }
}

impl From<&str> for Text {
    fn from(english: &str) -> Self {
        english.to_owned().into()
    }
}

impl From<Text> for String {
    fn from(text: Text) -> Self {
        text.english
    }
}

impl PartialEq<&str> for Text {
    fn eq(&self, english: &&str) -> bool {
        self.english == *english
    }
}

/// The English form.
impl fmt::Display for Arg {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::String(string) => f.write_str(string),
            Self::Number(number) => number.fmt(f),
            Self::Bytes(bytes) => f.write_str(&format_size(*bytes)),
            Self::Time(unix_ms) => f.write_str(&utc_minute(*unix_ms)),
            Self::Text(text) => f.write_str(text),
        }
    }
}

/// A value that can be an argument of a [`Text`].
pub trait ToArg {
    /// Copies the value into an argument.
    fn to_arg(&self) -> Arg;
}

impl<T: ToArg + ?Sized> ToArg for &T {
    fn to_arg(&self) -> Arg {
        (**self).to_arg()
    }
}

/// Implements [`ToArg`] for each list of types, with the conversion that follows the list.
macro_rules! to_arg {
    ($($($source:ty),+ => |$value:ident| $arg:expr;)+) => {$($(
        impl ToArg for $source {
            fn to_arg(&self) -> Arg {
                let $value = self;
                $arg
            }
        }
    )+)+};
}

to_arg! {
    Arg => |arg| arg.clone();
    Text => |text| Arg::Text(text.clone());
    str, String, char, ServerName => |string| Arg::String(string.to_string());
    u64 => |number| Arg::Number(*number);
    u8, u16, u32, usize => |number| Arg::Number(*number as u64);
}
