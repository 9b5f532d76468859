//! Reads Alertmanager's format, which Grafana also sends. A payload is a *group*: an object with a
//! list of `alerts`, each of which gives one report. One bad alert never refuses the others.

use std::collections::BTreeMap;

use chatty_core::chat::features::room::paging::LossCause;
use chatty_core::types::alert::Report;
use serde_json::{Map, Value};

use super::credentials::KnownCredentials;
use super::generic::TEXT_KEYS;
use super::{Group, hash, labels, text};
use crate::gateway::web::budget::{self, Split};
use crate::gateway::web::hooks::{HookError, check_budget, payload};

/// The most alerts that are read from a group. Even Alertmanager's smallest ones fill a body before
/// that.
const GROUP_ALERTS_MAX: usize = 30_000;
/// How many members of each object remain in an alert that exceeds its budget.
const REDUCED_MEMBERS_MAX: usize = 100;
/// The labels and annotations that also remain, because they say what the alert is about.
const ESSENTIAL_KEYS: [&str; 5] = ["alertname", "severity", "summary", "title", "description"];

/// Whether a payload is meant to be in Alertmanager's format.
pub(super) fn is_group(payload: &Value) -> bool {
    if text::items(&payload["alerts"]).iter().any(|alert| alert["labels"].is_object()) {
        return true;
    }
    if payload["receiver"].is_string() && payload.get("alerts").is_some() {
        return true;
    }

    // An empty list of alerts also counts, unless the payload has a text to report instead. Slack's
    // format has its text under "text".
    let has_empty_list = payload["alerts"].as_array().is_some_and(Vec::is_empty);
    let has_text = TEXT_KEYS.iter().chain(&["text"]).any(|key| payload.get(key).is_some());
    has_empty_list && !has_text
}

/// Reads a group that was parsed as a whole.
pub(super) fn read(payload: &Value) -> Result<Group, HookError> {
    let mut group = Group::default();
    for alert in text::items(&payload["alerts"]) {
        if alert.is_object() {
            group.add(&report(alert, payload, 0));
        } else {
            group.loss = Some(LossCause::Invalid);
        }
    }
    add_truncation_report(&mut group, payload);

    if group.is_empty() {
        return Err(payload::invalid(r#""alerts" must be a list with at least one alert"#));
    }
    Ok(group)
}

/// Reads a group one alert at a time, because it is too large or malformed as a whole. Returns
/// `None` if the JSON has no alert in this format.
pub(super) fn read_in_pieces(json: &str) -> Option<Group> {
    let Split { rest, items, is_complete } = budget::split(json, "alerts", GROUP_ALERTS_MAX)?;
    // The rest repeats the labels that all alerts have in common, so it can be as large as they are.
    let whole_rest = check_budget(&rest).ok().and_then(|()| payload::parse(&rest).ok());
    let payload = whole_rest.unwrap_or_else(|| reduce(&rest, 1));

    let mut group = Group::default();
    for item in &items {
        match parse_report(item, &payload) {
            Some(report) => group.add(&report),
            None => group.loss = Some(LossCause::Invalid),
        }
    }
    if group.is_empty() {
        return None;
    }

    if !is_complete {
        let is_full = items.len() == GROUP_ALERTS_MAX;
        group.loss = Some(if is_full { LossCause::TooLarge } else { LossCause::Invalid });
    }
    add_truncation_report(&mut group, &payload);
    Some(group)
}

/// Parses one alert of a group. Returns `None` if it is malformed or has no labels.
fn parse_report(json: &str, payload: &Value) -> Option<Report> {
    // This spares the work of parsing a flood of objects that are no alerts.
    if !json.starts_with('{') || !json.contains(r#""labels""#) {
        return None;
    }
    if check_budget(json).is_err() {
        return reduced_report(json, payload);
    }

    let alert = payload::parse(json).ok()?;
    alert["labels"].is_object().then(|| report(&alert, payload, 0))
}

/// The report for an alert that exceeds its budget. It still pages, with its first labels.
fn reduced_report(json: &str, payload: &Value) -> Option<Report> {
    let mut alert = reduce(json, 1);
    let kept_labels = alert["labels"].as_object()?.len();
    let (_, all_labels) = budget::members(json).find(|(key, _)| key == "labels")?;

    // The labels that remain may be the same as those of another alert.
    if alert["fingerprint"].as_str().is_none_or(str::is_empty) {
        alert["fingerprint"] = hash(all_labels.as_bytes()).to_string().into();
    }

    let unread_labels = budget::members(all_labels).count().saturating_sub(kept_labels);
    Some(report(&alert, payload, unread_labels))
}

/// Parses the first and the essential members of an object, with `levels` of objects inside it.
/// Arrays are left out.
fn reduce(object: &str, levels: usize) -> Value {
    let mut kept = Map::new();
    for (key, json) in budget::members(object) {
        if kept.len() >= REDUCED_MEMBERS_MAX && !ESSENTIAL_KEYS.contains(&key.as_str()) {
            continue;
        }

        let value = match json.as_bytes().first() {
            Some(b'{') if levels > 0 => reduce(json, levels - 1),
            Some(b'{' | b'[') => continue,
            _ => serde_json::from_str(json).unwrap_or_default(),
        };
        kept.insert(key, value);
    }
    Value::Object(kept)
}

/// The report for one of a payload's alerts, which had `unread_labels` more labels than it has now.
fn report(alert: &Value, payload: &Value, unread_labels: usize) -> Report {
    let known = KnownCredentials::in_json(alert);
    let annotations = &alert["annotations"];
    let titles = [&annotations["summary"], &annotations["title"], &alert["labels"]["alertname"]];
    let title = text::title(titles, &known);
    let description = annotations.get("description").unwrap_or(&annotations["message"]);
    let runbook = annotations.get("runbook_url").unwrap_or(&annotations["runbook"]);

    let started_ms = time_ms(&alert["startsAt"]);
    let status = alert.get("status").unwrap_or(&payload["status"]);
    // Any `Some` marks a report as resolved, so a resolved alert needs a time even if it has none.
    let ended_ms = time_ms(&alert["endsAt"]).or(started_ms).unwrap_or(0);

    Report {
        fingerprint: fingerprint(alert),
        started_ms,
        resolved_ms: (*status == "resolved").then_some(ended_ms),
        description: text::description(&text::of(description), &known),
        labels: labels::of_alert(&alert["labels"], &title, unread_labels, &known),
        title,
        source: text::link(&alert["generatorURL"], &known),
        runbook: text::link(runbook, &known),
    }
}

/// Parses a time into Unix milliseconds. Alertmanager writes a time that is not set as the year 1,
/// which gives `None`.
fn time_ms(value: &Value) -> Option<u64> {
    let time: jiff::Timestamp = value.as_str()?.parse().ok()?;
    u64::try_from(time.as_millisecond()).ok()
}

/// Identifies an alert by the fingerprint that its sender gave it, or else by its labels. This must
/// stay the same between releases, or an alert that is open during an upgrade would never resolve.
fn fingerprint(alert: &Value) -> u64 {
    if let Some(given) = alert["fingerprint"].as_str()
        && !given.is_empty()
    {
        return hash(given.as_bytes());
    }

    let labels = alert["labels"].as_object().into_iter().flatten();
    let sorted: BTreeMap<_, _> = labels.map(|(name, value)| (name, text::raw(value))).collect();
    hash(format!("{sorted:?}").as_bytes())
}

/// Adds a report that says how many alerts Alertmanager has left out because of its `max_alerts`
/// setting, if it has left out any.
fn add_truncation_report(group: &mut Group, payload: &Value) {
    let Some(count @ 1..) = payload["truncatedAlerts"].as_u64() else { return };
    let known = KnownCredentials::in_json(&payload["groupLabels"]);
    group.add(&Report {
        fingerprint: hash(format!("truncated {}", payload["groupKey"]).as_bytes()),
        title: format!("The sender has left out {count} of its alerts"),
        description: "Look at them there, and set max_alerts to 0.".into(),
        labels: labels::of(&payload["groupLabels"], &known),
        source: text::link(&payload["externalURL"], &known),
        ..Report::default()
    });
}

#[cfg(test)]
mod tests {
    use chatty_core::types::alert::Label;
    use serde_json::json;

    use super::super::{Alerts, reports_in};
    use super::*;

    /// The reports of a group, and why some are missing.
    fn read_group(json: &str) -> (Vec<Report>, Option<LossCause>) {
        let Ok(Alerts::Group(group)) = super::super::read(json.as_bytes(), b"") else {
            panic!("no group: {json:.100}");
        };
        let loss = group.loss;
        (group.into_batches().flat_map(Result::unwrap).collect(), loss)
    }

    fn small_alerts(count: usize) -> Vec<String> {
        let alert = |host| json!({ "labels": { "host": host, "job": "],{" } }).to_string();
        (0..count).map(alert).collect()
    }

    fn group_of(alerts: &[String]) -> String {
        format!(r#"{{"alerts":[{}],"status":"resolved"}}"#, alerts.join(","))
    }

    #[test]
    fn each_alert_is_a_report_and_so_are_those_left_out() {
        let alert = |status: &str, host: &str| {
            json!({
                "status": status,
                "labels": { "alertname": "DiskFull", "host": host, "severity": "critical" },
                "annotations": { "summary": "Disk is\nfull", "runbook_url": "javascript:alert(1)" },
                "startsAt": "2027-01-01T01:00:00.123456789+01:00",
                "endsAt": "0001-01-01T00:00:00Z",
                "generatorURL": "http://prometheus:9090/graph?g0.expr=rate(x[5m])",
            })
        };
        let alerts = [alert("resolved", "db1"), alert("resolved", "db2"), alert("firing", "db2")];
        let body = json!({ "alerts": alerts, "truncatedAlerts": 7 }).to_string();

        // The second report of db2 replaces the first, and db1 comes last because it is resolved.
        let [firing, left_out, resolved] = <[Report; 3]>::try_from(reports_in(body)).unwrap();
        assert_eq!((firing.started_ms, firing.resolved_ms), (Some(1_798_761_600_123), None));
        assert_eq!((firing.title.as_str(), firing.runbook.as_str()), ("Disk is full", ""));
        assert_eq!(firing.source, "http://prometheus:9090/graph?g0.expr=rate%28x%5B5m%5D%29");
        let labels: Vec<_> = firing.labels.iter().map(Label::to_string).collect();
        assert_eq!(labels, ["severity=critical", "alertname=DiskFull", "host=db2"]);
        assert!(resolved.is_resolved() && resolved.fingerprint != firing.fingerprint);
        assert!(left_out.title.contains('7') && left_out.started_ms.is_none());
    }

    #[test]
    fn a_group_beyond_the_budget_of_one_document_gives_the_same_reports() {
        let large = group_of(&small_alerts(15_000));
        assert!(check_budget(&large).is_err());

        let (reports, loss) = read_group(&large);
        assert_eq!((reports.len(), loss), (15_000, None));
        assert_eq!(reports[..3], reports_in(group_of(&small_alerts(3))));
    }

    #[test]
    fn alerts_beyond_their_budget_page_with_the_rest_of_their_group() {
        let filler: String = (0..51_000).map(|name| format!(r#""{name}":0,"#)).collect();
        let huge = |name| format!(r#"{{"labels":{{{filler}"alertname":"Huge {name}"}}}}"#);
        let alerts: Vec<_> = (0..7).map(huge).chain(small_alerts(1)).collect();
        let body =
            format!(r#"{{"alerts":[{}],"commonLabels":{{{filler}"a":0}}}}"#, alerts.join(","));

        let (reports, loss) = read_group(&body);
        assert_eq!((reports.len(), loss), (8, None));
        assert_eq!(reports[6].title, "Huge 6");
        assert!(reports.iter().all(Report::is_valid));

        let (mark, shown) = reports[6].labels.split_last().unwrap();
        assert_eq!(mark.to_string(), format!("labels_left_out={}", 51_000 - shown.len()));
    }

    #[test]
    fn a_malformed_alert_is_reported_and_the_rest_is_posted() {
        for count in [2, 15_000] {
            for malformed in ["7", "null", r#"{"labels":{"a":"a "b" c"}}"#, r#"{"labels":nil}"#] {
                let mut alerts = small_alerts(count);
                alerts.insert(1, malformed.into());

                let (reports, loss) = read_group(&group_of(&alerts));
                assert_eq!((reports.len(), loss), (count, Some(LossCause::Invalid)), "{malformed}");
            }
        }
    }

    #[test]
    fn a_group_that_is_not_read_to_its_end_is_reported() {
        let cut_short = format!(r#"{{"alerts":[{},{{"lab"#, small_alerts(2).join(","));
        let (reports, loss) = read_group(&cut_short);
        assert_eq!((reports.len(), loss), (2, Some(LossCause::Invalid)));

        let (reports, loss) = read_group(&group_of(&small_alerts(GROUP_ALERTS_MAX + 1)));
        assert_eq!((reports.len(), loss), (GROUP_ALERTS_MAX, Some(LossCause::TooLarge)));
    }
}
