//! Turns the body of a request to a paging webhook into [`Report`]s. A paging webhook receives
//! alerts from a monitoring system and pages a user group. A report describes one alert, which is
//! either firing or resolved. The webhook's handler calls [`reports`], and sends the result to the
//! core in [`batches`].
//!
//! The *payload* is the JSON object in the body. Alertmanager's format, which Grafana also sends,
//! gives one report for each alert. Any other payload gives a single report, whose alert ends only
//! when someone acknowledges it.
//!
//! A sender doesn't repeat a refused request, so a text that is too long is shortened instead.

use std::collections::BTreeMap;

use chatty_core::chat::features::room::paging::ALERTS_PER_REQUEST_MAX;
use chatty_core::types::alert::{
    DESCRIPTION_BYTES_MAX, LABELS_BYTES_MAX, Label, Report, TITLE_BYTES_MAX, is_link,
};
use chatty_core::types::{summary, to_bytes};
use serde_json::{Map, Value};

use super::payload::{self, invalid};
use super::{HookError, check_budget};
use crate::gateway::web::budget::{self, Excess, Split};

/// The maximum encoded size of the reports in one request to the core.
const BATCH_BYTES_MAX: usize = 48 << 10;
/// The maximum length of a label's name, and of its value. [`LABELS_BYTES_MAX`] limits the total.
const LABEL_TEXT_BYTES_MAX: usize = 200;
/// The most JSON values in a group of alerts. The largest real group has about 200,000.
const GROUP_VALUES_MAX: usize = 300_000;
/// The most alerts in a group. Even Alertmanager's smallest ones fill a body before that.
const GROUP_ALERTS_MAX: usize = 30_000;
/// How many members of each object remain in an alert that exceeds its budget.
const REDUCED_MEMBERS_MAX: usize = 100;
/// The labels and annotations that also remain, because they say what the alert is about.
const ESSENTIAL_KEYS: [&str; 5] = ["alertname", "severity", "summary", "title", "description"];
/// The keys under which a payload that is not Alertmanager's may have its text.
const TEXT_KEYS: [&str; 6] = ["title", "summary", "message", "msg", "description", "body"];

/// Parses a request's body. `request_key` identifies the alert if the body is not Alertmanager's.
/// It should be the same for each attempt to send one request.
pub(super) fn reports(body: &[u8], request_key: &[u8]) -> Result<Vec<Report>, HookError> {
    let body = String::from_utf8_lossy(body);
    if let Err(excess) = check_budget(&body) {
        return large_group_reports(&body, excess);
    }

    let payload = payload::parse(&body)?;
    let alerts = payload["alerts"].as_array().map_or(&[][..], Vec::as_slice);
    if !is_from_alertmanager(&payload, alerts) {
        return Ok(vec![generic_report(&payload, request_key)?]);
    }
    if let Some(position) = alerts.iter().position(|alert| !alert.is_object()) {
        return Err(not_an_object(position));
    }

    let reports = alerts.iter().map(|alert| alertmanager_report(alert, &payload)).collect();
    complete_group(reports, &payload)
}

/// Parses a body that exceeds the budget for one document. Only a group of alerts may do so, because
/// it can be parsed one alert at a time.
fn large_group_reports(body: &str, excess: Excess) -> Result<Vec<Report>, HookError> {
    let Some(Split { rest, items }) = budget::split(body, "alerts", GROUP_VALUES_MAX)? else {
        return Err(excess.into());
    };
    if items.is_empty() {
        return Err(excess.into());
    }
    // The rest repeats the labels that all alerts have in common, so it can be as large as they are.
    let payload =
        if check_budget(&rest).is_ok() { payload::parse(&rest)? } else { reduce(&rest, 1) };

    let mut reports = Vec::new();
    for (position, item) in items.into_iter().enumerate() {
        if !item.starts_with('{') {
            return Err(not_an_object(position));
        }
        let alert = parse_alert(item).map_err(|error| invalid_alert(position, &error.reason))?;
        // Alerts without labels are no real group, and their reports are much larger than they are.
        if !alert["labels"].is_object() {
            return Err(invalid_alert(position, &format!("it has no labels, and {excess}")));
        }
        reports.push(alertmanager_report(&alert, &payload));
        if reports.len() > GROUP_ALERTS_MAX {
            return Err(invalid(format!("send at most {GROUP_ALERTS_MAX} alerts at once")));
        }
    }
    complete_group(reports, &payload)
}

/// Parses one alert of a large group. An alert beyond its budget is reduced, so that it still pages.
fn parse_alert(json: &str) -> Result<Value, HookError> {
    if check_budget(json).is_ok() {
        return payload::parse(json);
    }

    let mut alert = reduce(json, 1);
    // The labels that remain may be the same as those of another alert.
    if alert["fingerprint"].as_str().is_none_or(str::is_empty)
        && let Some((_, labels)) = budget::members(json).find(|(key, _)| key == "labels")
    {
        alert["fingerprint"] = hash(labels.as_bytes()).to_string().into();
    }
    Ok(alert)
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

fn invalid_alert(position: usize, reason: &str) -> HookError {
    invalid(format!("alerts[{position}]: {reason}; nothing was posted"))
}

fn not_an_object(position: usize) -> HookError {
    invalid(format!("alerts[{position}] is not an object; nothing was posted"))
}

/// Turns the reports of a payload's alerts into those to post.
fn complete_group(reports: Vec<Report>, payload: &Value) -> Result<Vec<Report>, HookError> {
    let mut reports = deduplicate(reports.into_iter());
    reports.extend(truncation_report(payload));
    if reports.is_empty() {
        return Err(invalid(r#""alerts" must be a list with at least one alert"#));
    }

    // Firing alerts come first, so that they are stored even if the rate limit stops the rest.
    reports.sort_by_key(Report::is_resolved);
    Ok(reports)
}

/// Keeps only the last report of each alert, at the position of that alert's first report.
fn deduplicate(reports: impl Iterator<Item = Report>) -> Vec<Report> {
    let mut unique: Vec<Report> = Vec::new();
    let mut position_by_alert: BTreeMap<_, usize> = BTreeMap::new();
    for report in reports {
        let alert = (report.fingerprint, report.started_ms);
        match position_by_alert.get(&alert) {
            Some(&position) => unique[position] = report,
            None => {
                position_by_alert.insert(alert, unique.len());
                unique.push(report);
            }
        }
    }
    unique
}

/// Whether a payload with these `alerts` is meant to be in Alertmanager's format.
fn is_from_alertmanager(payload: &Value, alerts: &[Value]) -> bool {
    if alerts.iter().any(|alert| alert["labels"].is_object()) {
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

/// Splits reports into batches that each fit into one request to the core.
pub(super) fn batches(reports: Vec<Report>) -> Vec<Vec<Report>> {
    let mut batches: Vec<Vec<Report>> = Vec::new();
    let mut last_batch_bytes = 0;
    for report in reports {
        let report_bytes = to_bytes(&report).len();
        if let Some(last_batch) = batches.last_mut()
            && last_batch.len() < ALERTS_PER_REQUEST_MAX
            && last_batch_bytes + report_bytes <= BATCH_BYTES_MAX
        {
            last_batch.push(report);
            last_batch_bytes += report_bytes;
        } else {
            batches.push(vec![report]);
            last_batch_bytes = report_bytes;
        }
    }
    batches
}

/// Hashes bytes to the 64 bits of a report's fingerprint.
fn hash(bytes: &[u8]) -> u64 {
    blake3::hash(bytes).as_bytes().first_chunk().copied().map_or(0, u64::from_le_bytes)
}

/// Shortens a text that has more than `bytes_max` bytes, and marks the cut with an ellipsis.
fn shorten(mut text: String, bytes_max: usize) -> String {
    if text.len() > bytes_max {
        text.truncate(text.floor_char_boundary(bytes_max - '…'.len_utf8()));
        text.push('…');
    }
    text
}

/// Replaces each run of whitespace and control characters with a space, and limits the length.
fn one_line(text: &str, bytes_max: usize) -> String {
    let is_space = |character: char| character.is_whitespace() || character.is_control();
    let words = text.split(is_space).filter(|word| !word.is_empty());
    join_within(words, ' ', bytes_max)
}

/// Cleans up each line of a description, and limits its total length.
fn clean_description(text: &str) -> String {
    let lines = text.trim().lines().map(|line| one_line(line, usize::MAX));
    join_within(lines, '\n', DESCRIPTION_BYTES_MAX)
}

/// Joins parts and shortens the result, without collecting those that would be cut off.
fn join_within(
    parts: impl Iterator<Item = impl AsRef<str>>,
    separator: char,
    bytes_max: usize,
) -> String {
    let mut joined = String::new();
    for (position, part) in parts.enumerate() {
        if joined.len() > bytes_max {
            break;
        }
        if position > 0 {
            joined.push(separator);
        }
        joined.push_str(part.as_ref());
    }
    shorten(joined, bytes_max)
}

/// Converts any JSON value to text. A missing or null value gives an empty text.
fn to_text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Reads a web address, and percent-encodes the characters that could end a link in a text. The
/// result is empty if the value is not a web address.
fn link(value: &Value) -> String {
    let mut url = String::new();
    for byte in value.as_str().unwrap_or_default().trim().bytes() {
        if byte.is_ascii_graphic() && !b"`<>()[]".contains(&byte) {
            url.push(byte.into());
        } else {
            url += &format!("%{byte:02X}");
        }
    }
    if is_link(&url) { url } else { String::new() }
}

/// Parses a time into Unix milliseconds. Alertmanager writes a time that is not set as the year 1,
/// which gives `None`.
fn time_ms(value: &Value) -> Option<u64> {
    let time: jiff::Timestamp = value.as_str()?.parse().ok()?;
    u64::try_from(time.as_millisecond()).ok()
}

/// Converts a JSON object into as many labels as fit, with `severity` first and the rest by name.
/// `alertname` is left out if it only repeats the title.
fn labels(object: &Value, title: &str) -> Vec<Label> {
    let to_label = |(name, value): (&String, &Value)| Label {
        name: one_line(name, LABEL_TEXT_BYTES_MAX),
        value: one_line(&to_text(value), LABEL_TEXT_BYTES_MAX),
    };
    let mut labels: Vec<_> = object.as_object().into_iter().flatten().map(to_label).collect();
    labels.retain(|label| label.name != "alertname" || label.value != title);
    // `false` sorts before `true`.
    labels.sort_by_key(|label| (label.name != "severity", label.name.clone()));

    let mut total_bytes = 0;
    labels.retain(|label| {
        total_bytes += label.bytes();
        total_bytes <= LABELS_BYTES_MAX
    });
    labels
}

/// The report for one of the alerts in Alertmanager's payload.
fn alertmanager_report(alert: &Value, payload: &Value) -> Report {
    let annotations = &alert["annotations"];
    let title = [&annotations["summary"], &annotations["title"], &alert["labels"]["alertname"]]
        .into_iter()
        .map(|candidate| one_line(&to_text(candidate), TITLE_BYTES_MAX))
        .find(|candidate| !candidate.is_empty())
        .unwrap_or_else(|| "Alert".into());
    let description = annotations.get("description").unwrap_or(&annotations["message"]);

    let started_ms = time_ms(&alert["startsAt"]);
    let status = alert.get("status").unwrap_or(&payload["status"]);
    // Any `Some` marks a report as resolved, so a resolved alert needs a time even if it has none.
    let ended_ms = time_ms(&alert["endsAt"]).or(started_ms).unwrap_or(0);

    Report {
        fingerprint: fingerprint(alert),
        started_ms,
        resolved_ms: (*status == "resolved").then_some(ended_ms),
        description: clean_description(&to_text(description)),
        labels: labels(&alert["labels"], &title),
        title,
        source: link(&alert["generatorURL"]),
        runbook: link(annotations.get("runbook_url").unwrap_or(&annotations["runbook"])),
    }
}

/// Identifies an alert by the fingerprint that its sender gave it, or else by its labels.
fn fingerprint(alert: &Value) -> u64 {
    if let Some(given) = alert["fingerprint"].as_str()
        && !given.is_empty()
    {
        return hash(given.as_bytes());
    }

    let labels = alert["labels"].as_object().into_iter().flatten();
    let sorted: BTreeMap<_, _> = labels.map(|(name, value)| (name, to_text(value))).collect();
    hash(format!("{sorted:?}").as_bytes())
}

/// An additional report that says how many alerts Alertmanager has left out because of its
/// `max_alerts` setting. Returns `None` if it has left out none.
fn truncation_report(payload: &Value) -> Option<Report> {
    let count = payload["truncatedAlerts"].as_u64().filter(|count| *count > 0)?;
    Some(Report {
        fingerprint: hash(format!("truncated {}", payload["groupKey"]).as_bytes()),
        title: format!("The sender has left out {count} of its alerts"),
        description: "Look at them there, and set max_alerts to 0.".into(),
        // This title doesn't come from a label, so there is no repetition to leave out.
        labels: labels(&payload["groupLabels"], ""),
        source: link(&payload["externalURL"]),
        ..Report::default()
    })
}

/// The report for a payload that is not Alertmanager's. The first line of its text is the title.
fn generic_report(payload: &Value, request_key: &[u8]) -> Result<Report, HookError> {
    if payload.as_object().is_some_and(Map::is_empty) {
        return Err(invalid(
            r#"send Alertmanager's JSON, or an object such as {"text":"The site is down"}"#,
        ));
    }

    // The payload may be a message in Slack's format. Take its text without the markup.
    let slack_text = summary::plain(&chatty_archive::slack::payload_text(payload));
    let mut texts: Vec<_> = TEXT_KEYS.map(|key| to_text(&payload[key])).into_iter().collect();
    // The text of a Slack message comes after "title", and before the other keys.
    texts.insert(1, slack_text);

    let text = texts.join("\n");
    let is_blank = |line: &str| one_line(line, usize::MAX).is_empty();
    let mut lines = text.lines().filter(|line| !is_blank(line));
    let (title, description) = match lines.next() {
        // A first line that is too long for a title is kept whole in the description.
        Some(first) if first.len() > TITLE_BYTES_MAX => (first, text.clone()),
        Some(first) => (first, lines.take(DESCRIPTION_BYTES_MAX).collect::<Vec<_>>().join("\n")),
        // The payload has no text under any known key, so show its JSON.
        None => ("Alert", payload.to_string()),
    };
    Ok(Report {
        fingerprint: hash(request_key),
        title: one_line(title, TITLE_BYTES_MAX),
        description: clean_description(&description),
        ..Report::default()
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn reports_of(payload: &Value) -> Vec<Report> {
        reports(payload.to_string().as_bytes(), b"key").unwrap()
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
        // The second report of db2 replaces the first, and db1 comes last because it is resolved.
        let [firing, left_out, resolved] =
            <[Report; 3]>::try_from(reports_of(&json!({ "alerts": alerts, "truncatedAlerts": 7 })))
                .unwrap();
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
        let group = |count: usize| {
            let alerts = (0..count).map(|host| json!({ "labels": { "host": host, "job": "],{" } }));
            json!({ "alerts": Vec::from_iter(alerts), "status": "resolved" })
        };
        let large = group(15_000);
        assert!(check_budget(&large.to_string()).is_err());

        let reports = reports_of(&large);
        assert_eq!(reports.len(), 15_000);
        assert_eq!(to_bytes(&reports[..3].to_vec()), to_bytes(&reports_of(&group(3))));
    }

    #[test]
    fn an_alert_beyond_its_budget_pages_with_the_rest_of_its_group() {
        for count in [51_000, GROUP_VALUES_MAX + 1] {
            let mut labels: Map<_, _> = (0..count).map(|n| (n.to_string(), json!(0))).collect();
            labels.insert("alertname".into(), "Huge".into());
            let alerts = json!([{ "labels": labels }, { "labels": { "alertname": "Small" } }]);

            let reports = reports_of(&json!({ "alerts": alerts, "commonLabels": labels }));
            let titles: Vec<_> = reports.iter().map(|report| report.title.as_str()).collect();
            assert_eq!(titles, ["Huge", "Small"]);
            assert!(reports.iter().all(Report::is_valid));
        }
    }

    #[test]
    fn an_error_in_a_large_group_names_the_alert() {
        let body = json!({ "alerts": [{ "labels": {} }, { "values": vec![0; 51_000] }] });
        let error = reports(body.to_string().as_bytes(), b"").unwrap_err();
        assert!(error.reason.contains("alerts[1]"), "{error:?}");
    }

    #[test]
    fn any_other_object_is_one_alert() {
        for (payload, title, description) in [
            (json!({ "text": "*Site* down\nsince 3" }), "Site down", "since 3"),
            (json!({ "title": "Down", "message": "ping" }), "Down", "ping"),
            (json!({ "code": 7 }), "Alert", r#"{"code":7}"#),
        ] {
            let report = reports_of(&payload).remove(0);
            assert_eq!((report.title.as_str(), report.description.as_str()), (title, description));
        }
    }

    #[test]
    fn malformed_payloads_say_what_is_wrong() {
        for (body, hint) in [
            ("down", "JSON"),
            ("{}", "Alertmanager"),
            (r#"{"receiver":"a","alerts":7}"#, "list"),
            (r#"{"receiver":"a","alerts":[{},1]}"#, "alerts[1]"),
        ] {
            let error = reports(body.as_bytes(), b"").unwrap_err();
            assert!(error.status == 400 && error.reason.contains(hint), "{body}: {error:?}");
        }
    }

    #[test]
    fn every_report_is_valid_and_every_batch_fits() {
        for long in ["", "é\u{0}`(", "\r\n\t ", "a b\n", "\u{85}東"].map(|text| text.repeat(900))
        {
            let alert = |number: usize| {
                json!({
                    "labels": { "alertname": long, &long: number, "a": long },
                    "annotations": { "description": long, "runbook_url": format!("https://{long}") },
                    "fingerprint": number.to_string(),
                })
            };
            let mut all = reports_of(&json!({ "alerts": Vec::from_iter((0..70).map(alert)) }));
            all.extend(reports_of(&json!({ "msg": long })));
            assert!(all.iter().all(Report::is_valid), "{long:.8?}");

            let batches = batches(all);
            assert_eq!(batches.iter().map(Vec::len).sum::<usize>(), 71);
            // An encoded batch has one more byte than its reports, for their number.
            assert!(batches.iter().all(|batch| to_bytes(batch).len() <= BATCH_BYTES_MAX + 1));
        }
    }
}
