//! Finds the JSON or the plain text in a body, whatever its encoding and its wrapping.

use std::borrow::Cow;

use encoding_rs::{UTF_16BE, UTF_16LE};
use serde_json::Value;

use super::credentials::{self, KnownCredentials};

/// The form fields that can hold JSON: Slack's and Uptime Kuma's.
const JSON_FIELDS: [&str; 2] = ["payload", "data"];
/// How many fields of a form are read. An alert has no space to show more.
const FIELDS_MAX: usize = 1000;

/// The name and the value of a form's field.
type Field<'a> = (Cow<'a, str>, Cow<'a, str>);

/// What a body contains.
pub(super) enum Content<'a> {
    /// A text that starts like a JSON object. It may be malformed.
    Json(Cow<'a, str>),
    Text(Cow<'a, str>),
}

/// Decodes UTF-8, or the UTF-16 that Windows PowerShell writes. Without a byte order mark, that is
/// recognized by the zero in its first character.
pub(super) fn decode(body: &[u8]) -> Cow<'_, str> {
    match body {
        [0xff, 0xfe, ..] | [1..=0x7f, 0, ..] => UTF_16LE.decode(body).0,
        [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] => UTF_16BE.decode(body).0,
        _ => String::from_utf8_lossy(body),
    }
}

pub(super) fn content(body: &str) -> Content<'_> {
    let body = body.trim_start_matches('\u{feff}').trim();
    if body.starts_with('{') {
        return Content::Json(body.into());
    }
    if let Some(fields) = multipart_fields(body) {
        return form_content(fields);
    }

    let fields: Vec<Field<'_>> = form_urlencoded::parse(body.as_bytes()).take(FIELDS_MAX).collect();
    // `curl -d 'payload={…}'` does not encode the JSON, so an `&` in it ends the field too early.
    if let Some(field) = fields.first()
        && holds_json(field)
        && !field.1.trim_end().ends_with('}')
        && let Some((_, unencoded)) = body.split_once('=')
        && unencoded.starts_with('{')
    {
        return Content::Json(unencoded.into());
    }

    // curl calls any text a form. Decoding a text would spoil its `+` and `%`.
    if fields.iter().any(holds_json) || is_encoded_form(body) {
        form_content(fields)
    } else {
        Content::Text(body.into())
    }
}

fn holds_json((name, value): &Field<'_>) -> bool {
    JSON_FIELDS.contains(&&**name) && value.trim_start().starts_with('{')
}

/// Whether a body starts with a field's name, and has no space that a form would have encoded.
fn is_encoded_form(body: &str) -> bool {
    let is_name =
        |name: &str| name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    body.split_once('=').is_some_and(|(name, _)| is_name(name))
        && !body.contains(char::is_whitespace)
}

/// The JSON in a form, or else its fields as a text.
fn form_content(mut fields: Vec<Field<'_>>) -> Content<'_> {
    if let Some(position) = fields.iter().position(holds_json) {
        return Content::Json(fields.swap_remove(position).1);
    }

    let mut text = String::new();
    let mut known = KnownCredentials::default();
    for (name, value) in &fields {
        let field = Value::from(&**value);
        known.search_field(name, &field);

        let is_credential = credentials::is_in_field(name, &field);
        let shown: &str = if is_credential { credentials::HIDDEN } else { value };
        text.extend([&**name, "=", shown, " "]);
    }
    Content::Text(known.hide(&text).into())
}

/// The fields of a `multipart/form-data` body (RFC 7578), whose first line is its delimiter.
fn multipart_fields(body: &str) -> Option<Vec<Field<'_>>> {
    let (delimiter, _) = body.split_once("\r\n")?;
    if !delimiter.starts_with("--") {
        return None;
    }

    let fields: Vec<_> = body.split(delimiter).take(FIELDS_MAX).filter_map(part_field).collect();
    (!fields.is_empty()).then_some(fields)
}

fn part_field(part: &str) -> Option<Field<'_>> {
    let (head, value) = part.split_once("\r\n\r\n")?;
    let (_, after_parameter) = head.split_once("form-data; name=")?;
    let name = after_parameter.trim_start_matches('"').split(['"', ';', '\r']).next()?;
    Some((name.into(), value.trim().into()))
}

#[cfg(test)]
mod tests {
    use super::super::report_in;

    #[test]
    fn text_and_json_are_read_in_every_encoding() {
        for text in ["Disk füll\r\non db1\r\n", "{\r\n\"title\":\"Disk füll\",\"body\":\"on db1\"}"]
        {
            for marked in [text.to_owned(), format!("\u{feff}{text}")] {
                let little: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
                let big: Vec<u8> = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
                for body in [little, big, marked.into_bytes()] {
                    let report = report_in(&body);
                    assert_eq!([report.title, report.description], ["Disk füll", "on db1"]);
                }
            }
        }
    }

    #[test]
    fn only_a_real_form_is_decoded() {
        for (body, title) in [
            ("disk full", "disk full"),
            ("load=9+ & disk at 100%25", "load=9+ & disk at 100%25"),
            ("[db1] disk full", "[db1] disk full"),
            ("-- disk full --\r\n\r\nagain", "-- disk full --"),
            ("disk=very+full&password=a+b", "disk=very full password=[hidden]"),
            ("token=x&payload=%7B%22text%22%3A%22a+%C3%A4%22%7D", "a ä"),
            (r#"payload={"text":"not encoded"}"#, "not encoded"),
            (r#"payload={"text":"this & that"}"#, "this & that"),
        ] {
            assert_eq!(report_in(body).title, title);
        }
    }
}
