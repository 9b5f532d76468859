//! Alerts in a form that both Alertmanager's API and a paging webhook accept. An alert's name
//! becomes the title of its message.

use std::process::Command;
use std::sync::LazyLock;

use chatty_tests::{LONG, TestUser, eventually, http_request, system};
use serde_json::{Value, json};

// An alert gets a new message each day. With a fixed start, a test could run at that very moment.
static STARTED: LazyLock<String> = LazyLock::new(|| time_of("60 minutes ago"));
static ENDED: LazyLock<String> = LazyLock::new(|| time_of("59 minutes ago"));

fn time_of(words: &str) -> String {
    let time = system::output(Command::new("date").args(["-u", "-d", words, "+%FT%TZ"]));
    time.unwrap().trim().to_owned()
}

fn alert(name: &str, status: &str, ends: &str) -> Value {
    json!({ "status": status, "labels": { "alertname": name }, "startsAt": STARTED.as_str(), "endsAt": ends })
}

pub(super) fn firing(name: &str) -> Value {
    alert(name, "firing", "2099-01-01T00:00:00Z")
}

pub(super) fn resolved(name: &str) -> Value {
    alert(name, "resolved", ENDED.as_str())
}

/// One firing alert of this name for each host.
pub(super) fn firing_on(name: &str, hosts: impl IntoIterator<Item = usize>) -> Vec<Value> {
    let mut alerts = Vec::new();
    for host in hosts {
        let mut alert = firing(name);
        // Alertmanager sorts a group by its labels, which then keeps the order of the numbers.
        alert["labels"]["host"] = format!("{host:05}").into();
        alerts.push(alert);
    }
    alerts
}

/// The body in which Alertmanager sends a group of alerts to a webhook.
pub(super) fn group_body(alerts: &[Value]) -> String {
    json!({ "version": "4", "alerts": alerts }).to_string()
}

/// Posts alerts to a webhook, and retries after a 503 as Alertmanager does.
#[track_caller]
pub(super) fn deliver(url: &str, alerts: &[Value]) {
    let body = group_body(alerts);
    let response = eventually("the webhook takes the alerts", LONG, || {
        let response = http_request("POST", url, &[], body.as_bytes());
        if response.status == 503 { Err(response.summary()) } else { Ok(response) }
    });
    assert_eq!(response.status, 200, "{}", response.summary());
}

/// The title and the state of each message in the room `alerts`, sorted by title.
pub(super) fn posted_alerts(reader: &TestUser) -> Vec<(String, String)> {
    let mut alerts = Vec::new();
    for message in reader.ok(&["history", "alerts", "--last", "10000"]) {
        let title = message["alert"]["title"].as_str().unwrap();
        let state = message["alert"]["state"].as_str().unwrap();
        alerts.push((title.to_owned(), state.to_owned()));
    }
    alerts.sort();
    alerts
}

/// Waits until [`posted_alerts`] are exactly these.
#[track_caller]
pub(super) fn wait_for_alerts(reader: &TestUser, expected: &[(&str, &str)]) {
    eventually(&format!("the alerts are {expected:?}"), LONG, || {
        let alerts = posted_alerts(reader);
        let found = alerts.iter().map(|(title, state)| (title.as_str(), state.as_str()));
        if found.eq(expected.iter().copied()) { Ok(()) } else { Err(format!("{alerts:?}")) }
    });
}
