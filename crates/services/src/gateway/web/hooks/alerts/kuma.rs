//! Reads the webhook of Uptime Kuma 1.23 and 2. Its payload has a `monitor`, and the `heartbeat`
//! that is the result of the monitor's latest check.
//!
//! Kuma's tests and its warnings about certificates have only a `msg`. Nothing ever resolves those,
//! so they are left to `generic`.

use chatty_core::types::alert::Report;
use serde_json::{Value, json};

use super::credentials::KnownCredentials;
use super::{key_fingerprint, labels, text};

// The statuses of a heartbeat. "Down" is 0.
const UP: u64 = 1;
/// A check has failed, and Kuma will try again before it calls the monitor down.
const PENDING: u64 = 2;
const MAINTENANCE: u64 = 3;

pub(super) fn is_heartbeat(payload: &Value) -> bool {
    payload["heartbeat"]["status"].is_number() && payload["monitor"]["id"].is_number()
}

/// Returns `None` for a status that says neither that the monitor is down nor that it is up.
pub(super) fn report(payload: &Value) -> Option<Report> {
    let monitor = &payload["monitor"];
    let heartbeat = &payload["heartbeat"];
    let status = heartbeat["status"].as_u64();
    if matches!(status, Some(PENDING | MAINTENANCE)) {
        return None;
    }

    // Every installation counts its monitors from 1. Without the name, two that share a webhook
    // would resolve each other's alerts.
    let key = format!("{} {}", monitor["id"], monitor["name"]);
    let known = KnownCredentials::in_json(payload);
    let name = text::title([&monitor["name"], &monitor["id"]], &known);

    // A monitor also has its passwords and its request's headers, so only known fields are shown.
    // Other labels make another message, so nothing from the heartbeat is among them.
    let shown =
        json!({ "type": monitor["type"], "host": monitor["hostname"], "port": monitor["port"] });

    Some(Report {
        fingerprint: key_fingerprint("chatty Uptime Kuma monitor", &key),
        resolved_ms: (status == Some(UP)).then_some(0),
        title: text::title([&Value::from(format!("{name} is down"))], &known),
        description: text::description(&text::of(&heartbeat["msg"]), &known),
        labels: labels::of(&shown, &known),
        source: text::link(&monitor["url"], &known),
        ..Report::default()
    })
}

#[cfg(test)]
mod tests {
    use super::super::{Alerts, read, report_in, reports_in};
    use super::*;

    fn notification(status: u64, id: u64, name: &str) -> String {
        json!({
            "heartbeat": { "monitorID": id, "status": status, "msg": "timeout", "important": true },
            "monitor": {
                "id": id, "name": name, "type": "http", "url": "https://ann:hunter2@shop.test/",
                "hostname": null, "port": null, "basic_auth_pass": "hunter2", "body": "hunter2",
                "databaseConnectionString": "Server=db;Password=hunter2",
            },
            "msg": format!("[{name}] [🔴 Down] timeout"),
        })
        .to_string()
    }

    #[test]
    fn down_fires_and_up_resolves() {
        let down = report_in(notification(0, 4, "Shop"));
        assert_eq!([&down.title, &down.description], ["Shop is down", "timeout"]);
        assert_eq!(down.source, "https://shop.test/");
        assert!(!down.is_resolved() && !format!("{down:?}").contains("hunter2"));

        let up = report_in(notification(UP, 4, "Shop"));
        assert!(up.is_resolved() && up.fingerprint == down.fingerprint);

        for other in [notification(UP, 5, "Shop"), notification(UP, 4, "Blog")] {
            assert_ne!(report_in(other).fingerprint, down.fingerprint);
        }
    }

    #[test]
    fn pending_and_maintenance_change_nothing_and_an_unknown_status_fires() {
        assert!(reports_in(notification(PENDING, 4, "Shop")).is_empty());
        assert!(reports_in(notification(MAINTENANCE, 4, "Shop")).is_empty());
        assert!(!report_in(notification(9, 4, "Shop")).is_resolved());
    }

    #[test]
    fn form_data_gives_the_same_report() {
        let json = notification(0, 4, "Shop");
        let head = "Content-Disposition: form-data; name=\"data\"";
        let form = format!("------417\r\n{head}\r\n\r\n{json}\r\n------417--\r\n");
        assert_eq!(report_in(form), report_in(json));
    }

    #[test]
    fn a_notification_without_a_heartbeat_is_an_alert_of_its_own() {
        for (message, title) in [
            ("chatty Testing", "chatty Testing"),
            ("[Shop][https://a:b@shop.test] expires", "[Shop][https://[hidden]@shop.test] expires"),
        ] {
            let body = json!({ "heartbeat": null, "monitor": null, "msg": message }).to_string();
            assert!(matches!(read(body.as_bytes(), b""), Ok(Alerts::Group(_))));
            assert_eq!(report_in(body).title, title);
        }
    }

    #[test]
    fn another_result_has_the_same_labels() {
        let first = notification(0, 4, "Shop");
        let second = report_in(first.replace("timeout", "status 503"));
        assert_eq!(second.description, "status 503");
        assert_eq!(second.labels, report_in(first).labels);
    }
}
