//! The formats that a paging webhook reads, and the requests that it has to refuse.

use chatty_tests::{HttpConnection, code_blocks};
use nix::sys::signal::Signal;

use super::*;

/// The largest body for a paging webhook.
const BODY_BYTES_MAX: usize = 4 << 20;
/// The most memory that a server may ever use, in KiB.
const MEMORY_KIB_MAX: u64 = 256 << 10;
/// The credential in the senders' payloads.
const CREDENTIAL: &str = "0b5e55ed-c0de";

/// What a program sends about one alert.
struct Sender {
    /// What it adds to the webhook's URL.
    path: &'static str,
    /// The status of a successful response.
    status: u16,
    title: &'static str,
    firing: String,
    resolved: String,
}

impl Sender {
    /// `body` builds a request's body from one of the `statuses`: for firing, and for resolved.
    fn new<T>(title: &'static str, statuses: [T; 2], body: impl Fn(T) -> String) -> Self {
        let [firing, resolved] = statuses.map(body);
        Self { path: "", status: 200, title, firing, resolved }
    }

    #[track_caller]
    fn send(&self, team: &Team, server: usize, body: &str) -> HttpResponse {
        let url = format!("{}{}", team.urls[server], self.path);
        let response = http_request("POST", &url, &[], body.as_bytes());
        assert_eq!(response.status, self.status, "{body}: {}", response.summary());
        team.cluster.wait_converged();
        response
    }
}

/// The code block with this file name in the manual.
fn manual_block(file: &str) -> String {
    let page = repository().join("docs/integrate/alert-senders.md");
    let blocks = code_blocks(&std::fs::read_to_string(page).unwrap());
    blocks.into_iter().find(|block| block.attribute("file") == Some(file)).unwrap().code
}

fn kuma() -> Sender {
    Sender::new("Shop is down", [0, 1], |status| {
        let url = format!("https://ann:{CREDENTIAL}@shop.test/");
        let payload = json!({
            "heartbeat": { "monitorID": 3, "status": status, "msg": "timeout", "important": true },
            "monitor": { "id": 3, "name": "Shop", "type": "http", "url": url },
            "msg": "[Shop] timeout",
        });
        payload.to_string()
    })
}

fn pagerduty_event(action: &str) -> String {
    let mut event =
        json!({ "routing_key": CREDENTIAL, "event_action": action, "dedup_key": "db1" });
    if action == "trigger" {
        event["payload"] =
            json!({ "summary": "Disk is full", "source": "db1", "severity": "error" });
    }
    event.to_string()
}

fn pagerduty() -> Sender {
    let sender = Sender::new("Disk is full", ["trigger", "resolve"], pagerduty_event);
    Sender { path: "/v2/enqueue", status: 202, ..sender }
}

fn script() -> Sender {
    Sender::new("Replication lags", ["firing", "resolved"], |status| {
        json!({ "key": "db1", "status": status, "text": "Replication lags" }).to_string()
    })
}

/// Healthchecks escapes only the values whose placeholders end with `_JSON`.
fn healthchecks() -> Sender {
    const NAME: &str = r#"Backup of "db1""#;
    let template = manual_block("healthchecks.json");
    Sender::new(NAME, ["down", "up"], |status| {
        let body = template
            .replace("$CODE", CREDENTIAL)
            .replace("$STATUS", status)
            .replace("$NAME_JSON", &json!(NAME).to_string());
        assert!(!body.contains('$') && serde_json::from_str::<Value>(&body).is_ok(), "{body}");
        body
    })
}

/// Gatus escapes the quotes in errors, and nothing in conditions. So these bodies are malformed.
fn gatus() -> Sender {
    let config = manual_block("gatus.yaml");
    assert!(config.contains("method: POST") && config.contains("send-on-resolved: true"));
    let template = config.lines().skip_while(|line| line.trim() != "body: |").nth(1).unwrap();

    let errors = r#"Get "https://api.test": EOF"#.replace('"', "\\\"");
    Sender::new("api is unhealthy", ["TRIGGERED", "RESOLVED"], |status| {
        let body = template
            .replace("[ENDPOINT_GROUP]", "shop")
            .replace("[ENDPOINT_NAME]", "api")
            .replace("[RESULT_ERRORS]", &errors)
            .replace("[RESULT_CONDITIONS]", r#"❌ - `body == pat(*"ok"*)`"#)
            .replace("[ALERT_TRIGGERED_OR_RESOLVED]", status);
        assert!(!body.contains('['), "a placeholder is left: {body}");
        body
    })
}

/// The states of the room's alerts, in which a test expects each change.
struct Expected<'a> {
    team: &'a Team,
    states: Vec<&'static str>,
}

impl Expected<'_> {
    #[track_caller]
    fn new_alert(&mut self) {
        self.states.push("firing");
        self.team.wait_for_states(&self.states);
    }

    #[track_caller]
    fn last_alert(&mut self, state: &'static str) {
        *self.states.last_mut().unwrap() = state;
        self.team.wait_for_states(&self.states);
    }
}

#[test]
fn each_sender_fires_repeats_resolves_and_fires_again() {
    let team = Team::new(2);
    let mut expected = Expected { team: &team, states: Vec::new() };
    for sender in [kuma(), pagerduty(), script(), healthchecks(), gatus()] {
        sender.send(&team, 0, &sender.firing);
        expected.new_alert();
        sender.send(&team, 1, &sender.firing);
        expected.last_alert("firing");

        let message = team.messages().pop().unwrap();
        assert_eq!(message["alert"]["title"], sender.title);
        assert!(!message.to_string().contains(CREDENTIAL), "{message}");

        team.bob.ok(&["react", "alerts", message["mid"].as_str().unwrap(), "✅"]);
        team.cluster.wait_converged();
        sender.send(&team, 0, &sender.firing);
        expected.last_alert("acknowledged");

        sender.send(&team, 1, &sender.resolved);
        expected.last_alert("resolved");
        assert_eq!(team.messages().pop().unwrap()["alert"]["title"], sender.title);

        // It stays open, so that the next sender would be caught if it resolved this one too.
        sender.send(&team, 0, &sender.firing);
        expected.new_alert();
    }

    // PagerDuty's acknowledgement neither ends an open alert, nor fires a resolved one.
    let sender = pagerduty();
    let acknowledge = pagerduty_event("acknowledge");
    assert_eq!(sender.send(&team, 0, &acknowledge).json()["dedup_key"], "db1");
    team.wait_for_states(&expected.states);

    sender.send(&team, 0, &sender.resolved);
    sender.send(&team, 0, &acknowledge);
    expected.states[3] = "resolved";
    team.wait_for_states(&expected.states);
}

#[test]
fn refused_request_pages_once_for_each_cause() {
    let team = Team::new(1);
    let mut expected = Expected { team: &team, states: Vec::new() };
    let url = &team.urls[0];

    // A link preview fetches the URL.
    assert_eq!(http_request("GET", url, &[], b"").status, 405);
    assert_eq!(team.post(0, "disk full").summary(), "200 ok");
    expected.new_alert();

    let hosts = (0..3000).map(|host| format!("{host:01500}"));
    let storm = payload("firing", "2020-01-01T00:00:00Z", hosts);
    assert_eq!(team.post(0, &storm).status, 413);
    expected.new_alert();
    assert_eq!(team.post(0, &storm).status, 413);
    expected.last_alert("firing");

    // This sender disconnects in the middle of its body.
    drop(HttpConnection::send("POST", url, &["Content-Length: 100"], b"{"));
    expected.new_alert();

    // A body that never ends has the same cause. The request's session must outlast the wait for it.
    let stalled = HttpConnection::send("POST", url, &["Content-Length: 100"], b"{");
    assert_eq!(stalled.finish().status, 408);
    expected.last_alert("firing");

    assert_eq!(team.post(0, "{}").status, 400);
    expected.new_alert();
}

#[test]
fn group_is_posted_despite_a_malformed_alert_and_a_sender_that_disconnects() {
    let team = Team::new(1);
    let group = payload("firing", "2020-01-01T00:00:00Z", (0..300).map(|host| host.to_string()));
    let body = group.replacen('[', r#"[{"labels":nil},"#, 1);
    let length = format!("Content-Length: {}", body.len());
    let connection = HttpConnection::send("POST", &team.urls[0], &[&length], body.as_bytes());
    eventually("the first alert is posted", LONG, || {
        if team.messages().is_empty() { Err("there is none".into()) } else { Ok(()) }
    });
    drop(connection);

    // One more alert says that the malformed one is lost.
    team.wait_for_states(&["firing"; 301]);
}

#[test]
fn bodies_of_tiny_objects_stay_within_the_budget_while_another_webhook_pages() {
    let team = Team::new(1);
    let create = ["webhook", "create", "alerts", "--name", "other", "--page", "on-call"];
    let other = team.ann.ok(&create).remove(0);
    let filled_with = |item: &str| {
        format!(r#"{{"alerts":[{}0]}}"#, item.repeat((BODY_BYTES_MAX - 20) / item.len()))
    };

    let flood = filled_with(r#"{"":0},"#);
    std::thread::scope(|scope| {
        let url = &team.urls[0];
        for _ in 0..3 {
            scope.spawn(|| {
                let response = http_request("POST", url, &[], flood.as_bytes()).summary();
                assert!(
                    response.starts_with("400") && response.contains("too complex"),
                    "{response}"
                );
            });
        }
        let response = http_request("POST", other["urls"][0].as_str().unwrap(), &[], b"Down");
        assert_eq!(response.summary(), "200 ok");
    });
    team.wait_for_states(&["firing"; 2]);

    // These objects are all the same alert. That there are too many is already reported.
    assert_eq!(team.post(0, &filled_with(r#"{"labels":{}},"#)).summary(), "200 ok");
    team.wait_for_states(&["firing"; 3]);

    let status =
        std::fs::read_to_string(format!("/proc/{}/status", team.cluster.pid("s1"))).unwrap();
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
    let peak_kib: u64 = peak.trim().trim_end_matches(" kB").parse().unwrap();
    assert!(peak_kib <= MEMORY_KIB_MAX, "the server has used {peak_kib} KiB");
}

#[test]
fn alert_that_joins_an_acknowledged_pagerduty_group_pages() {
    let team = Team::new(1);
    let sender = pagerduty();
    let trigger = |hosts: &[&str], percent: u8| {
        let alerts: Vec<_> = hosts
            .iter()
            .map(|host| format!("Labels:\n - host = {host}\nAnnotations:\n - used = {percent}\n"))
            .collect();
        let mut event: Value = serde_json::from_str(&sender.firing).unwrap();
        event["payload"]["custom_details"] =
            json!({ "num_firing": hosts.len().to_string(), "firing": alerts.concat() });
        sender.send(&team, 0, &event.to_string());
    };

    trigger(&["db1"], 91);
    team.bob.ok(&["paging", "acknowledge", "alerts"]);
    trigger(&["db1"], 97);
    team.wait_for_states(&["acknowledged"]);

    trigger(&["db1", "db2"], 97);
    team.wait_for_states(&["acknowledged", "firing"]);

    sender.send(&team, 0, &sender.resolved);
    team.wait_for_states(&["resolved"; 2]);
}

#[test]
fn body_with_the_wrong_method_is_reported_as_lost() {
    for method in ["PUT", "PATCH", "GET"] {
        let team = Team::new(1);
        let url = &team.urls[0];
        assert_eq!(http_request(method, url, &[], b"").status, 405);
        assert_eq!(team.messages(), [] as [Value; 0]);

        assert_eq!(http_request(method, url, &[], b"disk full").status, 405);
        team.wait_for_states(&["firing"]);
    }
}

#[test]
fn alert_is_posted_although_its_sender_left_before_the_server_read_it() {
    let team = Team::new(1);
    team.cluster.signal("s1", Signal::SIGSTOP);

    // The second body takes the server several reads.
    for body in ["disk full".to_owned(), "disk full\n".repeat(3000)] {
        let length = format!("Content-Length: {}", body.len());
        drop(HttpConnection::send("POST", &team.urls[0], &[&length], body.as_bytes()));
    }
    team.cluster.signal("s1", Signal::SIGCONT);

    team.wait_for_states(&["firing"; 2]);
    for message in team.messages() {
        assert_eq!(message["alert"]["title"], "disk full");
    }
}

#[test]
fn tail_prints_the_new_state_of_an_alert_with_its_edit() {
    let team = Team::new(1);
    let tail = team.bob.tail("alerts");
    let sender = script();
    sender.send(&team, 0, &sender.firing);
    tail.wait_for_object("the alert fires", |object| object["alert"]["state"] == "firing");
    team.bob.ok(&["paging", "acknowledge", "alerts"]);

    sender.send(&team, 0, &sender.resolved);
    let edit = tail.wait_for_object("the alert is resolved", |object| {
        object["type"] == "edit" && object["alert"]["state"] == "resolved"
    });
    assert_eq!(edit["alert"]["acknowledged_by"], json!(["bob"]));
    assert_eq!(edit["alert"], team.messages()[0]["alert"]);
}
