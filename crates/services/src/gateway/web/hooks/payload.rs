//! Turns a webhook request's body into a message. Senders label bodies carelessly, so the
//! `Content-Type` is ignored.

use std::fmt::Write as _;

use chatty_archive::slack;
use chatty_core::event::TEXT_BYTES_MAX;
use chatty_core::types::layout::Layout;
use hyper::StatusCode;
use serde_json::Value;

use super::HookError;

/// The form field that holds the JSON.
const FORM_FIELD: &str = "payload";
/// The last line of a message that was too long.
const SHORTENED: &str = "\n… (message shortened)";
/// The end of a code block.
const FENCE: &str = "\n```";

pub(super) fn invalid(reason: impl Into<String>) -> HookError {
    HookError::new(StatusCode::BAD_REQUEST, "invalid_payload", reason)
}

/// What a request asks to post.
#[derive(Debug)]
pub(super) struct Message {
    /// It is not empty, and fits.
    pub(super) text: String,
    pub(super) layout: Option<Layout>,
    pub(super) is_urgent: bool,
}

pub(super) fn message(body: &[u8]) -> Result<Message, HookError> {
    let payload = parse(&String::from_utf8_lossy(body))?;
    let text = slack::payload_text(&payload).replace("\r\n", "\n");
    if text.trim().is_empty() {
        let reason =
            r#"the payload needs "text", "blocks" or "attachments" with something to show"#;
        return Err(HookError::new(StatusCode::BAD_REQUEST, "no_text", reason));
    }

    // A sender can't be warned, so blocks that can't be stored are only shown as text.
    let layout =
        slack::message_layout(&payload, &Default::default(), text.len()).unwrap_or_default();
    // Any other value is the sender's own data, which must not cost it the message.
    Ok(Message { text: shorten(text), layout, is_urgent: payload["urgent"] == true })
}

/// Reads JSON, or a form with the JSON in [`FORM_FIELD`].
pub(super) fn parse(body: &str) -> Result<Value, HookError> {
    let body = body.trim_start_matches('\u{feff}').trim_start();
    let field = form_urlencoded::parse(body.as_bytes()).find(|(name, _)| name == FORM_FIELD);
    let parsed = match field.filter(|_| !body.starts_with('{')) {
        // `curl -d 'payload={…}'` does not encode the JSON, so `&` ends the field too early.
        Some((_, json)) => parse_json(&json).or_else(|error| {
            body.split_once('=').and_then(|(_, raw)| parse_json(raw).ok()).ok_or(error)
        }),
        None => parse_json(body),
    };

    let expected = r#"send a JSON object such as {"text":"Hello"}"#;
    match parsed {
        Ok(payload) if payload.is_object() => Ok(payload),
        Ok(_) => Err(invalid(expected)),
        Err(error) => Err(invalid(format!("{error}; {expected}"))),
    }
}

/// Parses JSON whose strings may hold unescaped control characters, as they do when a shell script
/// inserts a command's output.
fn parse_json(json: &str) -> serde_json::Result<Value> {
    let mut repaired = String::with_capacity(json.len());
    let mut is_string = false;
    let mut is_escaped = false;
    for character in json.chars() {
        if is_string && character < ' ' {
            let _ = write!(repaired, "\\u{:04x}", u32::from(character));
        } else {
            repaired.push(character);
        }
        is_string ^= character == '"' && !is_escaped;
        is_escaped = character == '\\' && !is_escaped;
    }
    serde_json::from_str(&repaired)
}

/// Cuts a text that is too long for a message, and says so at its end.
fn shorten(mut text: String) -> String {
    if text.len() <= TEXT_BYTES_MAX {
        return text;
    }
    text.truncate(text.floor_char_boundary(TEXT_BYTES_MAX - FENCE.len() - SHORTENED.len()));
    if text.lines().filter(|line| line.starts_with(FENCE.trim_start())).count() % 2 == 1 {
        text.push_str(FENCE);
    }
    text + SHORTENED
}

#[cfg(test)]
mod tests {
    use super::*;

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
            assert!(text.len() <= TEXT_BYTES_MAX && text.ends_with(&format!("😀{SHORTENED}")));
        }
        let code = shorten(format!("log:\n```\n{longest}\n```"));
        assert!(code.len() <= TEXT_BYTES_MAX && code.ends_with(&format!("x\n```{SHORTENED}")));
    }
}
