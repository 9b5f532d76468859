//! Remembers the credentials of one alert, to hide them also where nothing marks them as such. For
//! example, Alertmanager makes a title of the labels' values, without their names.

use std::cmp::Reverse;

use serde_json::Value;

use super::{HIDDEN, TEXT_BYTES_MAX, field_name, is_in_field, is_in_label, is_prose_word, scan};

/// The most values that are remembered. Each one is searched for in every text of the alert.
const VALUES_MAX: usize = 100;
/// The part of a text that is cut off adds values only up to this number, so that a long log leaves
/// space for the credentials in the alert's other fields.
const CUT_OFF_VALUES_MAX: usize = VALUES_MAX / 2;
/// A shorter value is too likely to be a part of something else.
const VALUE_BYTES_MIN: usize = 6;
/// Default logins, which are also the names of things that alerts are about.
const COMMON_VALUES: [&str; 10] = [
    "default",
    "deploy",
    "elastic",
    "grafana",
    "password",
    "postgres",
    "production",
    "rabbitmq",
    "secret",
    "ubuntu",
];

/// The credentials that were recognized anywhere in one alert.
#[derive(Default)]
pub(in crate::gateway::web::hooks::alerts) struct KnownCredentials {
    /// The longest come first, because one may contain another.
    values: Vec<String>,
}

impl KnownCredentials {
    pub fn in_json(alert: &Value) -> Self {
        let mut known = Self::default();
        known.search(alert, false);
        known
    }

    /// Like [`Self::in_json`], but skips the members that identify the alert and are not shown.
    /// Those are often in its title or its link too, where they are needed.
    pub fn in_json_except(alert: &Value, identifiers: &[&str]) -> Self {
        let mut known = Self::default();
        let Some(members) = alert.as_object() else { return known };
        for (name, value) in members {
            if !identifiers.contains(&name.as_str()) {
                known.search_field(field_name(members, name), value);
            }
        }
        known
    }

    pub fn search_field(&mut self, name: &str, value: &Value) {
        if is_in_field(name, value) {
            self.add_all(value);
        } else {
            self.search(value, name == "labels");
        }
    }

    pub fn search_text(&mut self, text: &str) {
        let start = scan::start_of(text);
        scan::hide_and_report(start, |credential| self.add(credential));

        // This begins at the start again, because the cut may separate a name from its value.
        if start.len() < text.len() {
            scan::hide_and_report(text, |credential| {
                if self.values.len() < CUT_OFF_VALUES_MAX {
                    self.add(credential);
                }
            });
        }
    }

    /// Returns the start of a text, with these credentials hidden, and any that it has itself.
    pub fn hide(&self, text: &str) -> String {
        let mut shown = scan::hide_in_text(text);
        for value in &self.values {
            if shown.contains(value.as_str()) {
                shown = shown.replace(value.as_str(), HIDDEN);
            }
        }
        shown
    }

    /// The budget for nesting limits this recursion.
    fn search(&mut self, value: &Value, has_labels: bool) {
        match value {
            Value::String(text) => self.search_text(text),
            Value::Array(items) => {
                for item in items {
                    self.search(item, false);
                }
            }
            Value::Object(members) => {
                for (name, member) in members {
                    if has_labels && !is_in_label(name, member) {
                        self.search(member, false);
                    } else {
                        self.search_field(field_name(members, name), member);
                    }
                }
            }
            _ => {}
        }
    }

    /// Adds everything in a value that is hidden as a whole.
    fn add_all(&mut self, value: &Value) {
        match value {
            Value::String(text) => {
                self.add(text);
                // A connection string has a password in it.
                self.search_text(text);
            }
            Value::Number(number) => self.add(&number.to_string()),
            Value::Array(items) => {
                for item in items {
                    self.add_all(item);
                }
            }
            Value::Object(members) => {
                for member in members.values() {
                    self.add_all(member);
                }
            }
            Value::Null | Value::Bool(_) => {}
        }
    }

    /// Adds a credential, and the secret part of one such as `Bearer abc` or `ann:abc`.
    fn add(&mut self, credential: &str) {
        let credential = credential.trim();
        self.add_spellings(credential);

        if let Some((scheme, token)) = credential.split_once(' ')
            && scan::is_scheme(scheme)
        {
            self.add_spellings(token);
        } else if let Some((_, password)) = credential.split_once(':') {
            self.add_spellings(password);
        }
    }

    /// Adds a value as it is, as it is written in JSON, and as it is written in a URL.
    fn add_spellings(&mut self, value: &str) {
        if !(VALUE_BYTES_MIN..=TEXT_BYTES_MAX).contains(&value.len()) || is_common(value) {
            return;
        }

        let quoted = Value::from(value).to_string();
        let in_json = &quoted[1..quoted.len() - 1];
        let in_url: String = form_urlencoded::byte_serialize(value.as_bytes()).collect();
        for spelling in [value, in_json, in_url.as_str()] {
            if self.values.len() < VALUES_MAX && !self.values.iter().any(|known| known == spelling)
            {
                self.values.push(spelling.to_owned());
                self.values.sort_by_key(|known| Reverse(known.len()));
            }
        }
    }
}

/// Whether hiding a value everywhere would garble a text.
fn is_common(value: &str) -> bool {
    HIDDEN.contains(value)
        || is_prose_word(value)
        || COMMON_VALUES.iter().any(|common| value.eq_ignore_ascii_case(common))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::super::report_in;
    use super::*;

    /// A body in each format, with `field` as a credential and `text` in the places that are shown.
    fn every_format(field: &str, text: &str) -> Vec<String> {
        let url = format!("https://graphs.test/{}", text.replace(' ', "/"));
        let labels = json!({ "alertname": text, "api_key": field, "copy": text });
        let event = |firing: Value| {
            let details = json!({ "firing": firing });
            let payload = json!({ "summary": text, "source": text, "custom_details": details });
            json!({ "event_action": "trigger", "client_url": url, "payload": payload })
        };
        let monitor = json!({ "id": 1, "name": text, "url": format!("https://a:{field}@a.test") });

        let payloads = [
            json!({ "alerts": [{ "labels": labels, "generatorURL": url }] }),
            event(format!("Labels:\n - api_key = {field}\nAnnotations:\n").into()),
            event(json!([{ "labels": labels }])),
            json!({ "heartbeat": { "status": 0, "msg": text }, "monitor": monitor }),
            json!({ "key": "a", "status": "down", "title": text, "url": url, "token": field }),
            json!({ "title": text, "body": format!("Authorization: Bearer {field}") }),
        ];
        let mut bodies = payloads.map(|payload| payload.to_string()).to_vec();
        bodies.push(format!("{text}\npassword={field}"));
        bodies.push(format!("a={}&password={field}", text.replace(' ', "+")));
        bodies.push(format!(r#"{{"title":"{text}","a":"b"c","password":"{field}"}}"#));
        bodies
    }

    #[test]
    fn a_value_that_is_hidden_once_is_hidden_everywhere() {
        // The longer title is cut in the middle of the credential.
        for padding in [0, 286] {
            let text = format!("Cpu{} SECRET43 web1", "u".repeat(padding));
            for body in every_format("SECRET43", &text) {
                let report = report_in(&body);
                assert!(report.title.contains("Cpu"), "{report:?}");
                assert!(!format!("{report:?}").contains("SEC"), "{body}: {report:?}");
            }
        }
    }

    #[test]
    fn a_short_or_common_value_does_not_garble_the_text() {
        for field in ["down", "postgres"] {
            for body in every_format(field, "postgres is down") {
                assert!(report_in(&body).title.contains("postgres is down"), "{body}");
            }
        }
    }

    #[test]
    fn what_is_not_hidden_in_its_own_place_stays_everywhere() {
        let id = "0f3a9c1d7e5b2a486c0d";
        let labels = json!({ "alertname": id, "secret": "tls-cert", "copy": "tls-cert" });
        for payload in [
            json!({ "alerts": [{ "labels": labels }] }),
            json!({ "key": id, "status": "down", "title": id }),
            json!({ "event_action": "trigger", "dedup_key": id, "payload": { "summary": id } }),
        ] {
            let shown = format!("{:?}", report_in(payload.to_string()));
            assert!(shown.contains(id) && !shown.contains(HIDDEN), "{shown}");
        }
    }

    #[test]
    fn a_value_is_found_at_the_end_of_a_long_text() {
        let text = format!("{}password=SECRET43", "x ".repeat(TEXT_BYTES_MAX));
        let known = KnownCredentials::in_json(&json!({ "text": text }));
        assert_eq!(known.hide("SECRET43 is wrong"), "[hidden] is wrong");
    }

    #[test]
    fn a_long_log_leaves_space_for_other_values() {
        let tokens: Vec<_> = (0..VALUES_MAX).map(|number| format!("token=TOKEN{number}")).collect();
        let log = format!("{}{}", "x ".repeat(TEXT_BYTES_MAX), tokens.join(" "));
        let known = KnownCredentials::in_json(&json!({ "log": log, "password": "SECRET43" }));
        assert_eq!(known.hide("TOKEN0 SECRET43"), "[hidden] [hidden]");
    }

    #[test]
    fn the_value_of_a_pair_is_hidden_everywhere() {
        let pair = json!({ "name": "DB_PASSWORD", "value": "SECRET43" });
        for alert in [json!({ "text": pair.to_string() }), json!({ "env": [pair] }), pair] {
            let known = KnownCredentials::in_json_except(&alert, &["key"]);
            assert_eq!(known.hide("got SECRET43"), "got [hidden]", "{alert}");
        }
    }

    #[test]
    fn a_plain_word_is_hidden_elsewhere_only_if_it_is_surely_a_credential() {
        for (alert, shown) in [
            (json!("Wrong password: server said no"), "server lost"),
            (json!("no --password server found"), "server lost"),
            (json!("password=server"), "[hidden] lost"),
            (json!(" - password = server"), "[hidden] lost"),
            (json!({ "password": "server" }), "[hidden] lost"),
        ] {
            assert_eq!(KnownCredentials::in_json(&alert).hide("server lost"), shown, "{alert}");
        }
    }

    #[test]
    fn an_encoded_value_is_hidden() {
        let known = KnownCredentials::in_json(&json!({ "password": "p@ss\"word" }));
        assert_eq!(known.hide(r#"p%40ss%22word p@ss\"word"#), "[hidden] [hidden]");
    }
}
