//! Turns the body of a request to an incoming webhook into the message to post.
//!
//! The *payload* is a JSON object in Slack's format, such as `{"text":"Hello"}`. It is either the
//! whole body, or the field `payload` of a URL-encoded form. Senders label bodies carelessly, so
//! the `Content-Type` is ignored, and the common mistakes of shell scripts are repaired.

use std::fmt::Write as _;

use chatty_archive::slack::{self, Directory};
use chatty_core::event::TEXT_BYTES_MAX;
use chatty_core::types::layout::Layout;
use hyper::StatusCode;
use serde_json::Value;

use super::HookError;

/// The form field that holds the JSON.
const FORM_FIELD: &str = "payload";
/// The character with which some programs begin a UTF-8 text.
const BYTE_ORDER_MARK: char = '\u{feff}';
/// The last line of a message that was too long.
const SHORTENED_NOTE: &str = "\n… (message shortened)";
/// The line that ends a code block in Markdown. The same backticks also begin a block.
const CLOSING_FENCE: &str = "\n```";

/// The error for a body that can't be understood, with the code that Slack uses.
pub(super) fn invalid(reason: impl Into<String>) -> HookError {
    HookError::new(StatusCode::BAD_REQUEST, "invalid_payload", reason)
}

/// What a request asks to post.
#[derive(Debug)]
pub(super) struct Message {
    /// The text in chatty's Markdown. It is not empty, and has at most [`TEXT_BYTES_MAX`] bytes.
    pub(super) text: String,
    /// How to draw the payload's blocks and attachments. With `None`, only the text is shown.
    pub(super) layout: Option<Layout>,
    /// Whether the payload has `"urgent": true`.
    pub(super) is_urgent: bool,
}

/// Reads the message from a request's body. `directory` has the names for its Slack IDs.
pub(super) fn message(body: &[u8], directory: &Directory) -> Result<Message, HookError> {
    let payload = parse(&String::from_utf8_lossy(body))?;
    let text =
        slack::message_text(&payload, directory).map_err(|excess| invalid(excess.to_string()))?;
    if text.trim().is_empty() {
        let reason =
            r#"the payload needs "text", "blocks" or "attachments" with something to show"#;
        return Err(HookError::new(StatusCode::BAD_REQUEST, "no_text", reason));
    }

    // A sender can't be warned, so blocks that can't be stored are only shown as text.
    let used_bytes = text.len();
    let layout = slack::message_layout(&payload, directory, used_bytes).unwrap_or_default();

    // A sender may use "urgent" for data of its own, so any other value is ignored, not refused.
    let is_urgent = payload["urgent"] == true;
    Ok(Message { text: shorten(text), layout, is_urgent })
}

/// Reads the payload from a body that is either JSON, or a form with the JSON in [`FORM_FIELD`].
pub(super) fn parse(body: &str) -> Result<Value, HookError> {
    let body = body.trim_start_matches(BYTE_ORDER_MARK).trim_start();
    let field = form_urlencoded::parse(body.as_bytes()).find(|(name, _)| name == FORM_FIELD);
    // A JSON object is never a form, even if one of its strings contains `&payload=`.
    let is_json_object = body.starts_with('{');
    let parsed = match field {
        Some((_, decoded_field)) if !is_json_object => parse_form(body, &decoded_field),
        _ => parse_json(body),
    };

    let expected = r#"send a JSON object such as {"text":"Hello"}"#;
    match parsed {
        Ok(payload) if payload.is_object() => Ok(payload),
        Ok(_) => Err(invalid(expected)),
        Err(error) => Err(invalid(format!("{error}; {expected}"))),
    }
}

/// Parses the JSON in a form. `decoded_field` is the value of the form's [`FORM_FIELD`].
fn parse_form(body: &str, decoded_field: &str) -> serde_json::Result<Value> {
    let error = match parse_json(decoded_field) {
        Ok(payload) => return Ok(payload),
        Err(error) => error,
    };

    // `curl -d 'payload={…}'` does not encode the JSON, so an `&` in it ends the field too early.
    // Try everything after the first `=` instead, without decoding it.
    let Some((_, unencoded)) = body.split_once('=') else { return Err(error) };
    parse_json(unencoded).map_err(|_| error)
}

/// Parses JSON whose strings may hold unescaped control characters, as they do when a shell script
/// inserts a command's output.
fn parse_json(json: &str) -> serde_json::Result<Value> {
    let mut repaired = String::with_capacity(json.len());
    let mut is_in_string = false;
    let mut follows_backslash = false;
    for character in json.chars() {
        if is_in_string && character < ' ' {
            let _ = write!(repaired, "\\u{:04x}", u32::from(character));
        } else {
            repaired.push(character);
        }

        if character == '"' && !follows_backslash {
            is_in_string = !is_in_string;
        }
        // A backslash that is itself escaped does not escape the next character.
        follows_backslash = character == '\\' && !follows_backslash;
    }
    serde_json::from_str(&repaired)
}

/// Cuts a text that is too long for a message, and says so at its end.
fn shorten(mut text: String) -> String {
    if text.len() <= TEXT_BYTES_MAX {
        return text;
    }

    let kept_bytes_max = TEXT_BYTES_MAX - CLOSING_FENCE.len() - SHORTENED_NOTE.len();
    text.truncate(text.floor_char_boundary(kept_bytes_max));

    // After an odd number of fences, the cut is inside a code block, which must be closed.
    let backticks = CLOSING_FENCE.trim_start();
    let fence_count = text.lines().filter(|line| line.starts_with(backticks)).count();
    if fence_count % 2 == 1 {
        text.push_str(CLOSING_FENCE);
    }
    text + SHORTENED_NOTE
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(body: &[u8]) -> Result<Message, HookError> {
        super::message(body, &Directory::default())
    }

    #[test]
    fn json_is_found_in_every_wrapping() {
        let bodies: [(&[u8], &str); 8] = [
            (br#" {"text":"1+1 is 100%25"}"#, "1+1 is 100%25"),
            (b"\xef\xbb\xbf{\"text\":\"bom\"}", "bom"),
            (br#"{"text":"a&payload=b"}"#, "a&payload=b"),
            (b"token=x&payload=%7B%22text%22%3A%22a+%C3%A4%22%7D", "a \u{e4}"),
            (br#"payload={"text":"not encoded"}"#, "not encoded"),
            (br#"payload={"text":"this & that"}"#, "this & that"),
            (b"{\n\"text\": \"a \\\"b\\\\\n\tc\"\n}", "a \"b\\\n\tc"),
            (b"{\"text\":\"caf\xe9\"}", "caf\u{fffd}"),
        ];
        for (body, text) in bodies {
            let body = String::from_utf8_lossy(body);
            assert_eq!(parse(&body).unwrap()["text"], text, "{body}");
        }
    }

    #[test]
    fn unusable_bodies_get_slacks_error_codes() {
        let code = |body: &str| message(body.as_bytes()).unwrap_err().code;
        let deep = "[".repeat(100_000);
        for body in ["", "hello", "text=hello", "payload=", r#"{"text":"#, "[]", "7", &deep] {
            assert_eq!(code(body), "invalid_payload", "{body}");
        }
        for body in ["{}", r#"{"text":" \n"}"#, r#"{"text":null,"attachments":[{}]}"#] {
            assert_eq!(code(body), "no_text", "{body}");
        }
    }

    #[test]
    fn mention_beside_blocks_is_kept() {
        let body = br#"{"text":"@bob","urgent":true,"blocks":[{"type":"header","text":"Down"}]}"#;
        assert_eq!(message(body).unwrap().text, "@bob\n**Down**");
    }

    #[test]
    fn deeply_nested_tables_are_refused_with_the_limit() {
        let tables = format!("{}0{}", r#"{"type":"table","rows":["#.repeat(55), "]}".repeat(55));
        let error = message(format!(r#"{{"blocks":[{tables}]}}"#).as_bytes()).unwrap_err();
        assert_eq!(error.code, "invalid_payload");
        assert!(error.reason.contains("more than 40 levels"), "{error:?}");
    }

    #[test]
    fn only_true_makes_a_message_urgent() {
        for (value, is_urgent) in
            [("true", true), ("false", false), ("null", false), ("\"no\"", false)]
        {
            let body = format!(r#"{{"text":"@ann down","urgent":{value}}}"#);
            assert_eq!(message(body.as_bytes()).unwrap().is_urgent, is_urgent, "{value}");
        }
    }

    #[test]
    fn only_a_text_that_does_not_fit_is_shortened() {
        let longest = "x".repeat(TEXT_BYTES_MAX);
        assert_eq!(shorten(longest.clone()), longest);
        for start in ["", "a", "ab", "abc"] {
            let text = shorten(format!("{start}{}", "😀".repeat(TEXT_BYTES_MAX)));
            assert!(text.len() <= TEXT_BYTES_MAX && text.ends_with(&format!("😀{SHORTENED_NOTE}")));
        }
        let code = shorten(format!("log:\n```\n{longest}\n```"));
        assert!(code.len() <= TEXT_BYTES_MAX && code.ends_with(&format!("x\n```{SHORTENED_NOTE}")));
    }
}
