//! Converts a JSON object into the labels of a report.

use chatty_core::types::alert::{LABELS_BYTES_MAX, Label};
use serde_json::Value;

use super::credentials::{self, KnownCredentials};
use super::text;

/// The maximum length of a label's name, and of its value. [`LABELS_BYTES_MAX`] limits the total.
const LABEL_TEXT_BYTES_MAX: usize = 200;
/// The name of the last label, if that says how many others are left out.
const LEFT_OUT: &str = "labels_left_out";

/// Converts an object's members, except for those that are null.
pub(super) fn of(object: &Value, known: &KnownCredentials) -> Vec<Label> {
    let members = object.as_object().into_iter().flatten();
    fit(members.filter(|(_, value)| !value.is_null()).collect(), 0, known)
}

/// Converts the labels of an Alertmanager alert, which had `unread` more of them. `alertname` is
/// left out if it only repeats the title.
pub(super) fn of_alert(
    object: &Value,
    title: &str,
    unread: usize,
    known: &KnownCredentials,
) -> Vec<Label> {
    let members = object.as_object().into_iter().flatten();
    let shown =
        members.filter(|(name, value)| *name != "alertname" || value.as_str() != Some(title));
    fit(shown.collect(), unread, known)
}

/// Keeps as many labels as fit, with `severity` first and the rest by name.
fn fit(mut members: Vec<(&String, &Value)>, unread: usize, known: &KnownCredentials) -> Vec<Label> {
    // `false` sorts before `true`.
    members.sort_by_key(|&(name, _)| (name != "severity", name));
    let count = members.len() + unread;

    let mut labels = Vec::new();
    let mut total_bytes = 0;
    for (name, value) in members {
        let label = label(name, value, known);
        if total_bytes + label.bytes() > LABELS_BYTES_MAX {
            break;
        }
        total_bytes += label.bytes();
        labels.push(label);
    }

    // The mark counts towards the limit too, so it may displace further labels.
    while labels.len() < count {
        let mark = Label { name: LEFT_OUT.into(), value: (count - labels.len()).to_string() };
        if total_bytes + mark.bytes() <= LABELS_BYTES_MAX {
            labels.push(mark);
            break;
        }
        total_bytes -= labels.pop().map_or(0, |displaced| displaced.bytes());
    }
    labels
}

fn label(name: &str, value: &Value, known: &KnownCredentials) -> Label {
    let value = if credentials::is_in_label(name, value) {
        credentials::HIDDEN.into()
    } else {
        text::one_line(&text::of(value), LABEL_TEXT_BYTES_MAX, known)
    };
    Label { name: text::one_line(name, LABEL_TEXT_BYTES_MAX, known), value }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_mark_within_the_limit_counts_the_labels_that_are_left_out() {
        // Each label has 20 bytes, so that 60 fill the limit exactly.
        let object = |count: usize| -> Value {
            (0..count).map(|number| (format!("label{number:03}"), "123456789")).collect()
        };
        let known = KnownCredentials::default();
        assert_eq!(of(&object(60), &known)[59].name, "label059");

        for count in [61, 70, 900] {
            let labels = of(&object(count), &known);
            assert!(labels.iter().map(Label::bytes).sum::<usize>() <= LABELS_BYTES_MAX);

            let (mark, shown) = labels.split_last().unwrap();
            assert!(shown.len() >= 58);
            assert_eq!(mark.to_string(), format!("{LEFT_OUT}={}", count - shown.len()));
        }
    }

    #[test]
    fn only_credentials_are_hidden() {
        let known = KnownCredentials::default();
        let value_of =
            |name: &str, value: &str| of(&json!({ name: value }), &known).remove(0).value;
        for (name, value) in [
            ("secret", "tls-cert"),
            ("secret", "grafana"),
            ("secret", "sh.helm.release.v1.shop.v12"),
            ("secret_name", "Db_Password"),
            ("key", "node.kubernetes.io/unreachable"),
            ("bypass", "cache"),
            ("instance", "vault-token:8200"),
        ] {
            assert_eq!(value_of(name, value), value);
        }
        for (name, value) in [
            ("secret", "hunter2"),
            ("secret", "0f3a9c1d7e5b2a48-6c0d"),
            ("client_secret", "tls-cert"),
            ("key", "R0a1B2c3D4e5F6g7H8i9"),
            ("api_key", "abc"),
            ("db_pass", "abc"),
        ] {
            assert_eq!(value_of(name, value), credentials::HIDDEN, "{name}={value}");
        }
    }
}
