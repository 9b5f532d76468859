//! Turns the body of a request to a paging webhook into [`Report`]s. A paging webhook receives
//! alerts from a monitoring system and pages a user group. A report describes one alert, which is
//! either firing or resolved.
//!
//! The format is recognized by the body alone, because senders label it carelessly. A sender doesn't
//! repeat a refused request, so a text that is too long is shortened, and a body in no known format
//! still becomes an alert.
//!
//! - `alertmanager`, `pagerduty`, `kuma`: the formats of other programs
//! - `keyed`: chatty's own format
//! - `generic`: any other object, and plain text
//! - `body`: finding the JSON or the text in a body
//! - `malformed`: reading what is intact in malformed JSON
//! - `group`: collecting the reports of one request
//! - `text`, `labels`, `credentials`: making a sender's values fit to be shown

mod alertmanager;
mod body;
mod credentials;
mod generic;
mod group;
mod keyed;
mod kuma;
mod labels;
mod malformed;
mod pagerduty;
mod text;

use chatty_core::types::alert::Report;
use serde_json::Value;

use super::{HookError, check_budget, payload};
use body::Content;
pub(super) use group::Group;

/// What a request asks for.
#[derive(Debug)]
pub(super) enum Alerts {
    /// To post alerts that have a start time, or that their sender can't resolve.
    Group(Group),
    /// To fire or resolve an alert that has only a key. Without a report, the request is about a
    /// state that does neither.
    Keyed(Option<Report>),
    /// Like [`Self::Keyed`], for a sender that expects PagerDuty's response with this key.
    Event { report: Option<Report>, dedup_key: String },
}

impl Alerts {
    /// Whether the request has a report that its sender may not repeat after a 503. A key's
    /// resolution counts, because without it an acknowledgement would hide the key's next outage.
    pub(super) fn is_lost_if_refused(&self) -> bool {
        match self {
            Self::Group(group) => group.is_sent_once,
            Self::Keyed(report) | Self::Event { report, .. } => report.is_some(),
        }
    }

    /// The fingerprint of the key that the request resolves.
    pub(super) fn resolved_key(&self) -> Option<u64> {
        let (Self::Keyed(report) | Self::Event { report, .. }) = self else { return None };
        report.as_ref().filter(|report| report.is_resolved()).map(|report| report.fingerprint)
    }
}

/// Parses a request's body. `request_key` identifies the alert if the body doesn't. It should be the
/// same for each attempt to send one request.
pub(super) fn read(body: &[u8], request_key: &[u8]) -> Result<Alerts, HookError> {
    let decoded = body::decode(body);
    match body::content(&decoded) {
        Content::Json(json) => read_json(&json, request_key),
        Content::Text(text) => generic::text_report(&text, request_key).map(single),
    }
}

/// Reads a text that starts like a JSON object.
fn read_json(json: &str, request_key: &[u8]) -> Result<Alerts, HookError> {
    // Only a group may exceed the budget of one document, because it can be parsed in pieces.
    if let Err(excess) = check_budget(json) {
        return alertmanager::read_in_pieces(json).map(Alerts::Group).ok_or_else(|| excess.into());
    }

    match payload::parse(json) {
        Ok(payload) if !malformed::is_ambiguous(json) => read_object(&payload, request_key),
        _ => Ok(read_malformed(json, request_key)),
    }
}

fn read_object(payload: &Value, request_key: &[u8]) -> Result<Alerts, HookError> {
    if alertmanager::is_group(payload) {
        alertmanager::read(payload).map(Alerts::Group)
    } else if pagerduty::is_event(payload) {
        pagerduty::read(payload, request_key)
    } else if kuma::is_heartbeat(payload) {
        Ok(Alerts::Keyed(kuma::report(payload)))
    } else if keyed::is_alert(payload) {
        Ok(Alerts::Keyed(Some(keyed::report(payload))))
    } else {
        generic::object_report(payload, request_key).map(single)
    }
}

/// Reads what only starts like JSON, such as a template that was filled in without escaping.
fn read_malformed(json: &str, request_key: &[u8]) -> Alerts {
    if let Some(group) = alertmanager::read_in_pieces(json) {
        return Alerts::Group(group);
    }

    let payload = malformed::salvage(json);
    if keyed::is_alert(&payload) {
        return Alerts::Keyed(Some(keyed::report(&payload)));
    }
    single(generic::malformed_report(&payload, json, request_key))
}

fn single(report: Report) -> Alerts {
    let mut group = Group::default();
    group.add(&report);
    group.is_sent_once = true;
    Alerts::Group(group)
}

/// Hashes bytes to the 64 bits of a report's fingerprint.
fn hash(bytes: &[u8]) -> u64 {
    blake3::hash(bytes).as_bytes().first_chunk().copied().map_or(0, u64::from_le_bytes)
}

/// The fingerprint of an alert that has a key. Each `format` has its own keys, so that one sender
/// can't resolve another's alert by accident.
fn key_fingerprint(format: &str, key: &str) -> u64 {
    hash(&blake3::derive_key(format, key.as_bytes()))
}

/// All reports of a body, each of which must be valid.
#[cfg(test)]
fn reports_in(body: impl AsRef<[u8]>) -> Vec<Report> {
    let reports: Vec<Report> = match read(body.as_ref(), b"request").unwrap() {
        Alerts::Group(group) => group.into_batches().flat_map(Result::unwrap).collect(),
        Alerts::Keyed(report) | Alerts::Event { report, .. } => report.into_iter().collect(),
    };
    assert!(reports.iter().all(Report::is_valid), "{reports:?}");
    reports
}

/// The only report of a body.
#[cfg(test)]
fn report_in(body: impl AsRef<[u8]>) -> Report {
    let [report] = <[Report; 1]>::try_from(reports_in(body)).unwrap();
    report
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_a_report_that_may_not_be_repeated_is_lost_if_refused() {
        for (body, is_lost) in [
            (r#"{"key":"db1","status":"firing","text":"Full"}"#, true),
            (r#"{"text":"The site is down"}"#, true),
            ("The site is down", true),
            (r#"{"key":"db1","status":"resolved"}"#, true),
            (r#"{"alerts":[{"status":"firing","labels":{"alertname":"Full"}}]}"#, false),
        ] {
            let alerts = read(body.as_bytes(), b"request").unwrap();
            assert_eq!(alerts.is_lost_if_refused(), is_lost, "{body}");
        }
    }

    /// A payload in each format, with `value` as its key and in every place that is shown.
    fn every_format(value: &str) -> [Value; 5] {
        let labels = json!({ "alertname": value, value: 1, "a": value });
        let annotations = json!({ "description": value, "runbook_url": value });
        let details = json!({ "summary": value, "source": value, "custom_details": labels });
        let monitor = json!({ "id": 1, "name": value, "url": value, "hostname": value });
        [
            json!({ "alerts": [{ "labels": labels, "annotations": annotations }] }),
            json!({ "event_action": "trigger", "dedup_key": value, "payload": details }),
            json!({ "heartbeat": { "status": 0, "msg": value }, "monitor": monitor }),
            json!({ "key": value, "status": value, "title": value, "text": value, "url": value }),
            json!({ "msg": value }),
        ]
    }

    #[test]
    fn every_text_gives_a_valid_report() {
        for piece in ["", "é\u{0}`(", "\r\n\t ", "a b\n", "\u{85}東", "é://é:é@token=\"é"] {
            for payload in every_format(&piece.repeat(900)) {
                assert!(!report_in(payload.to_string()).is_resolved(), "{piece:?}");
            }
        }
    }

    #[test]
    fn no_format_shows_a_credential() {
        for value in ["https://ann:hunter2@db.test/", "https://db.test/?a=1&token=hunter2"] {
            for payload in every_format(value) {
                let json = payload.to_string();
                let cut_short = &json[..json.len() - 1];
                for body in [json.as_str(), cut_short, value] {
                    let shown = format!("{:?}", report_in(body));
                    assert!(!shown.contains("hunter2") && shown.contains("[hidden]"), "{shown}");
                }
            }
        }
    }

    #[test]
    fn the_same_key_is_another_alert_in_another_format() {
        let mut fingerprints =
            every_format("1").map(|payload| report_in(payload.to_string()).fingerprint).to_vec();
        fingerprints.sort_unstable();
        fingerprints.dedup();
        assert_eq!(fingerprints.len(), 5);
    }

    #[test]
    fn one_field_of_a_format_does_not_make_that_format() {
        for field in ["key", "status", "event_action", "dedup_key", "heartbeat", "monitor"] {
            let body = json!({ "text": "Down", field: "resolved" }).to_string();
            assert!(matches!(read(body.as_bytes(), b""), Ok(Alerts::Group(_))), "{field}");

            let report = report_in(body);
            assert!(report.title == "Down" && !report.is_resolved(), "{field}");
        }
    }

    #[test]
    fn a_body_without_an_alert_says_what_is_wrong() {
        let tiny_objects = format!(r#"{{"alerts":[{}0]}}"#, r#"{"":0},"#.repeat(100_000));
        for (body, hint) in [
            (" \r\n", "send a text"),
            ("{}", "send a text"),
            (r#"{"receiver":"a","alerts":7}"#, "list"),
            (r#"{"receiver":"a","alerts":[1]}"#, "list"),
            (tiny_objects.as_str(), "too complex"),
        ] {
            let error = read(body.as_bytes(), b"").unwrap_err();
            assert!(error.status == 400 && error.reason.contains(hint), "{body:.40}: {error:?}");
        }
    }
}
