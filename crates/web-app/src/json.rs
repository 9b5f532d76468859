//! The JSON that the web app exchanges with the state machine: the types of [`chatty_view::model`],
//! [`Visitor`], and the arguments of translated texts.
//!
//! `web/src/types.ts` is generated from those types. A test checks that it is current, and rewrites
//! it if `CHATTY_TYPES=write` is set.

#[cfg(test)]
mod tests;

use chatty_protocol::types::translatable::Arg;
use serde::Deserialize;

// The other modules parse JSON under this name.
pub(crate) use serde_json::from_str as read;

/// Who opened the web app, and how.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[cfg_attr(test, derive(ts_rs::TS))]
pub struct Visitor {
    /// The nickname to use if there is no account yet.
    pub name: String,
    /// The fragment of the URL that was opened, such as `join/SECRET`.
    pub link: String,
    /// This browser's name in the account's list of devices.
    pub device: String,
    /// Whether to end with `name_taken` instead of making an account under a taken name.
    // `name_taken` is a reason for which the session ends: see `EndReason::NameTaken`.
    #[serde(default)]
    pub checks_name: bool,
}

/// Encodes the named arguments of a translatable text as a JSON object, such as
/// `{"nick":"ann","count":3}`. That is the form of `args` in the web app's type `CodedText`.
pub fn text_arguments(args: &[(&str, Arg)]) -> String {
    let fields: Vec<String> =
        args.iter().map(|(name, value)| format!("{}:{}", quoted(name), arg_json(value))).collect();
    format!("{{{}}}", fields.join(","))
}

/// One argument as JSON. A size or a time becomes an object, so that the web app can format it for
/// the user's language.
fn arg_json(value: &Arg) -> String {
    match value {
        Arg::Number(number) => number.to_string(),
        Arg::Bytes(bytes) => format!(r#"{{"bytes":{bytes}}}"#),
        Arg::Time(unix_ms) => format!(r#"{{"time":{unix_ms}}}"#),
        other => quoted(&other.to_string()),
    }
}

/// A text as a JSON string.
fn quoted(text: &str) -> String {
    serde_json::to_string(text).unwrap_or_default()
}
