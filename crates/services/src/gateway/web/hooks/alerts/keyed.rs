//! Reads chatty's own format, for scripts and for programs that fill in a template:
//! `{"key":"db1","status":"resolved","text":"…"}`, with an optional `title` and `url`.

use chatty_core::types::alert::Report;
use serde_json::{Value, json};

use super::credentials::{self, KnownCredentials};
use super::{generic, key_fingerprint, labels, text};

/// The statuses that resolve an alert, in any case. Every other status fires it.
const RESOLVED: [&str; 2] = ["resolved", "up"];
/// The statuses that say no more than that an alert fires. Any other is shown.
const FIRING: [&str; 3] = ["firing", "down", "triggered"];

/// Whether a payload is in this format. Objects of other programs often have one of the two fields.
pub(super) fn is_alert(payload: &Value) -> bool {
    let key = &payload["key"];
    let has_key = key.is_number() || key.as_str().is_some_and(|key| !key.is_empty());
    has_key && payload.get("status").is_some()
}

pub(super) fn report(payload: &Value) -> Report {
    // The text is not Slack's markup, because a template can't escape what it inserts.
    let main_text = payload.get("text").map_or_else(|| generic::slack_text(payload), text::of);
    let message = generic::join_texts(payload, main_text);

    // The key is shown only in place of a message.
    let identifiers: &[&str] = if text::is_blank(&message) { &[] } else { &["key"] };
    let known = KnownCredentials::in_json_except(payload, identifiers);
    let (title, mut description) = text::title_and_description(&message, &known)
        .unwrap_or_else(|| (key_as_title(&payload["key"], &known), other_fields(payload, &known)));

    let status = text::raw(&payload["status"]).trim().to_ascii_lowercase();
    let is_resolved = RESOLVED.contains(&status.as_str());
    let is_standard = is_resolved || FIRING.contains(&status.as_str());

    // Other labels make another message. That suits a word such as "critical", but not a status with
    // a measurement in it.
    let is_word = !status.is_empty() && status.chars().all(char::is_alphabetic);
    let label = (is_word && !is_standard).then_some(&payload["status"]);
    let labels = labels::of(&json!({ "status": label }), &known);
    if !is_word && !status.is_empty() {
        let shown_status = text::of(&payload["status"]);
        description = text::description(&format!("status: {shown_status}\n{description}"), &known);
    }

    Report {
        fingerprint: key_fingerprint("chatty keyed alert", &text::raw(&payload["key"])),
        resolved_ms: is_resolved.then_some(0),
        title,
        description,
        labels,
        source: text::link(&payload["url"], &known),
        ..Report::default()
    }
}

fn key_as_title(key: &Value, known: &KnownCredentials) -> String {
    if credentials::is_in_field("key", key) {
        text::UNTITLED.into()
    } else {
        text::title([key], known)
    }
}

/// Describes an alert without a text by its JSON, if that has more than this format's fields.
fn other_fields(payload: &Value, known: &KnownCredentials) -> String {
    let mut names = payload.as_object().into_iter().flatten().map(|(name, _)| name.as_str());
    if names.all(|name| matches!(name, "key" | "status" | "title" | "text" | "url")) {
        return String::new();
    }
    text::description(&text::of(payload), known)
}

#[cfg(test)]
mod tests {
    use super::super::report_in;
    use super::*;

    #[test]
    fn only_a_known_status_resolves() {
        let with_status =
            |status: &Value| report_in(json!({ "key": "db1", "status": status }).to_string());
        for status in ["resolved", "RESOLVED", "up", " Up "] {
            assert!(with_status(&json!(status)).is_resolved(), "{status}");
        }
        for status in ["firing", "down", "TRIGGERED"] {
            let report = with_status(&json!(status));
            assert!(!report.is_resolved() && report.labels.is_empty(), "{status}");
        }
        for status in [json!("resolvd"), json!(""), json!(0), json!(true), json!(null)] {
            assert!(!with_status(&status).is_resolved(), "{status}");
        }
        assert_eq!(with_status(&json!("degraded")).labels[0].to_string(), "status=degraded");
    }

    #[test]
    fn the_title_is_the_title_the_first_line_or_the_key() {
        for (fields, title, description) in [
            (r#","title":"Disk","text":"*95%* <full>""#, "Disk", "*95%* <full>"),
            (r#","title":"","text":"Disk\nfull""#, "Disk", "full"),
            (r#","message":"Disk""#, "Disk", ""),
            ("", "db1", ""),
            (r#","free":0"#, "db1", r#"{"free":0,"key":"db1","status":"down"}"#),
        ] {
            let report = report_in(format!(r#"{{"key":"db1","status":"down"{fields}}}"#));
            assert_eq!([report.title, report.description], [title, description]);
        }
    }

    #[test]
    fn only_the_key_identifies_an_alert() {
        let firing = report_in(r#"{"key":7,"status":"down","url":"https://ann:a@db.test/7"}"#);
        let resolved = report_in(r#"{"key":"7","status":"up","text":"Better"}"#);
        let other = report_in(r#"{"key":"8","status":"up","text":"Better"}"#);
        assert_eq!(firing.source, "https://db.test/7");
        assert_eq!(firing.fingerprint, resolved.fingerprint);
        assert_ne!(firing.fingerprint, other.fingerprint);
    }

    #[test]
    fn a_status_with_a_measurement_is_no_label() {
        let report = report_in(r#"{"key":"db1","status":"Slow, 930 ms","text":"Shop\nsince 3"}"#);
        assert!(report.labels.is_empty());
        assert_eq!(report.description, "status: Slow, 930 ms\nsince 3");
    }
}
