//! Texts that a client can translate, such as the reason for a rejection.
//!
//! A [`Text`] has an English form, a *code* and named *arguments*. The code is the ID of a Fluent
//! message in `web/locales`. The web app looks it up in the user's language, and inserts the
//! arguments. The terminal, the logs and older clients show the English form.
//!
//! The [`text!`](crate::text) macro builds a text from a *template*, which is the English form with
//! placeholders for the arguments. For example:
//!
//! ```text
//! code      "text-too-long"
//! template  "the text is {length} bytes long; the limit is {max}"
//! arguments length = 9, max = 8
//! English   "the text is 9 bytes long; the limit is 8"
//! ```

use std::fmt;
use std::ops::Deref;

use super::file::format_size;
use super::id::ServerName;
use super::strings::calendar::utc_minute;

/// Builds a [`Text`] from a code, an English template and its arguments.
///
/// In the template, `{name}` inserts an argument, and `{name:?}` inserts it in quotes. Every
/// argument must be listed, as `name = value` or, for a variable of that name, as `name`. If there
/// are no arguments, the template can also be the name of a constant.
#[macro_export]
macro_rules! text {
    ($($input:tt)+) => {
        $crate::call_with_text!($crate::types::translatable::Text::new, $($input)+)
    };
}

/// The implementation of `text!`, and of `tr!` in the view crate. Its input is a function with the
/// parameters of [`Text::new`], followed by the input of `text!`. It checks the template, and calls
/// the function.
#[doc(hidden)]
#[macro_export]
macro_rules! call_with_text {
    // These two internal rules give the value of an argument: for `name` and for `name = value`.
    (@value $name:ident) => { $name };
    (@value $name:ident $value:expr) => { $value };

    // The template is a literal.
    (
        $function:path, $code:literal, $english:literal
        $(, $name:ident $(= $value:expr)?)* $(,)?
    ) => {{
        // This closure is never called. It fails to compile if the template has a placeholder that
        // is not listed, because `format_args!` can't capture variables through `concat!`. Each
        // listed name is appended as a placeholder, so that an unused argument is no error.
        let _ = || {
            let _ = format_args!(
                concat!($english $(, "{", stringify!($name), "}")*)
                $(, $name = "")*
            );
        };
        $function(
            $code,
            $english,
            &[$((stringify!($name), &$crate::call_with_text!(@value $name $($value)?))),*],
        )
    }};

    // The template is a constant, and has no arguments.
    ($function:path, $code:literal, $english:path $(,)?) => { $function($code, $english, &[]) };
}

/// A text for users. It dereferences to its English form.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Text {
    /// The ID of the Fluent message, or empty if the text has no translations.
    code: String,
    /// The arguments, each with its name.
    args: Vec<(String, Arg)>,
    /// The English form, with the arguments already inserted.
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
    /// The size of a file, in bytes.
    Bytes(u64),
    /// A date and time, in Unix milliseconds.
    Time(u64),
    /// A text that is translated too.
    Text(Text),
}

impl Text {
    /// Builds a text from its code, its English template and its named arguments. Use
    /// [`text!`](crate::text) instead, which checks the template.
    pub fn new(code: &str, template: &str, args: &[(&str, &dyn ToArg)]) -> Self {
        let args: Vec<(String, Arg)> =
            args.iter().map(|(name, value)| ((*name).to_owned(), value.to_arg())).collect();
        let english = fill_template(template, &args);
        Self { code: code.to_owned(), args, english }
    }

    /// Reassembles a text that a server has sent. `english` already contains the arguments.
    pub(crate) const fn from_parts(
        code: String,
        args: Vec<(String, Arg)>,
        english: String,
    ) -> Self {
        Self { code, args, english }
    }

    /// Removes trailing whitespace from the English form. It is left there if the template ends
    /// with an argument that is empty, such as a missing caption.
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

/// Replaces each `{name}` with its argument, and each `{name:?}` with its argument in quotes. A
/// placeholder without an argument is dropped.
fn fill_template(template: &str, args: &[(String, Arg)]) -> String {
    // Every piece but the first starts with a placeholder: "a {b} c" gives "a " and "b} c".
    let mut pieces = template.split('{');
    let mut english = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        let (placeholder, rest) = piece.split_once('}').unwrap_or(("", piece));
        let name = placeholder.trim_end_matches(":?");
        let is_quoted = name != placeholder;

        if let Some((_, value)) = args.iter().find(|(arg_name, _)| arg_name == name) {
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

/// Makes a text without a code, for errors that only programmers and operators see.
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

/// Formats an argument as it appears in the English form.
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

/// Implements [`ToArg`] from rows of the form `Type, OtherType => |value| conversion;`. In the
/// conversion, `value` is a reference to the value of that type.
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
