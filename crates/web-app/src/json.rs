//! The JSON that the web app exchanges with the state machine: the types of [`chatty_view::model`],
//! and [`Visitor`].
//!
//! `web/src/types.ts` is generated from them. A test checks that it is current, and rewrites it if
//! `CHATTY_TYPES=write` is set.

#[cfg(test)]
mod tests;

use serde::Deserialize;

use chatty_protocol::types::translatable::Arg;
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
    #[serde(default)]
    pub checks_name: bool,
}

/// The arguments of a text, as the `args` of the web app's `CodedText`.
pub fn text_arguments(args: &[(&str, Arg)]) -> String {
    let fields: Vec<String> =
        args.iter().map(|(name, value)| format!("{}:{}", quoted(name), arg_json(value))).collect();
    format!("{{{}}}", fields.join(","))
}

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
