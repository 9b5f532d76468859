//! Documents that are beyond a budget are refused, and the largest real ones are accepted.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpListener;
use std::sync::mpsc;
use std::thread;

use chatty_tests::{HttpResponse, LONG, Terminal, TestCluster, TestUser, eventually, http_request};
use serde_json::{Value, json};

/// The most memory that the server may ever use, in KiB.
const MEMORY_KIB_MAX: u64 = 256 << 10;
/// The largest body for a paging webhook.
const ALERTS_BYTES_MAX: usize = 4 << 20;
/// What the error for every exceeded budget says.
const EXCESS: &str = "too complex";

/// One server, with a URL for each way of sending it a document.
struct Team {
    cluster: TestCluster,
    ann: TestUser,
    webhook: String,
    paging_webhook: String,
    /// The `Authorization` headers of an app and of Ann.
    app_header: String,
    user_header: String,
}

impl Team {
    fn new() -> Self {
        let cluster = TestCluster::up(1);
        let ann = cluster.owner("ann");
        ann.ok(&["join", "ops"]);
        ann.ok(&["user-group", "set", "on-call", "ann"]);
        let plain = ann.ok(&["webhook", "create", "ops", "--name", "builds"]).remove(0);
        let paging = ann.ok(&["webhook", "create", "ops", "--name", "pager", "--page", "on-call"]);
        let app = ann.ok(&["app", "create", "deploy", "--command", "/deploy"]).remove(0);
        ann.ok(&["app", "add", "deploy", "ops"]);
        let token = ann.ok(&["token", "create", "script"]).remove(0);

        Self {
            webhook: plain["urls"][0].as_str().unwrap().to_owned(),
            paging_webhook: paging[0]["urls"][0].as_str().unwrap().to_owned(),
            app_header: format!("Authorization: Bearer {}", app["bot_token"].as_str().unwrap()),
            user_header: format!("Authorization: Bearer {}", token["token"].as_str().unwrap()),
            cluster,
            ann,
        }
    }

    fn url(&self, path: &str) -> String {
        format!("{}{path}", self.cluster.web_address("s1"))
    }

    fn call_method(&self, method: &str, body: &str) -> HttpResponse {
        let url = self.url(&format!("/api/{method}?channel=ops"));
        http_request("POST", &url, &[&self.app_header], body.as_bytes())
    }

    fn call_api(&self, resource: &str, media_type: &str, body: &str) -> HttpResponse {
        let url = self.url(&format!("/api/v1/rooms/ops/{resource}"));
        let media_type = format!("Content-Type: {media_type}");
        http_request("POST", &url, &[&self.user_header, &media_type], body.as_bytes())
    }

    /// Runs a command that the app acknowledges with `answer`, and returns its `response_url`.
    fn run_command(&self, answer: String) -> String {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let address = listener.local_addr().unwrap().to_string();
        let config = self.cluster.server("s1").config();
        let config = config.to_str().unwrap();
        let words = ["config", "set", "apps.private_hosts", &address, "--config", config];
        assert!(self.cluster.run_server_command(&words).status.success());
        self.ann.ok(&["app", "change", "deploy", "--url", &format!("http://{address}/")]);
        let (forms, received) = mpsc::channel();
        thread::spawn(move || forms.send(serve_once(&listener, &answer)));

        let terminal = Terminal::start(&self.ann);
        terminal.wait_for_text("ops");
        terminal.send("/join ops");
        terminal.type_text("/deploy web");
        terminal.wait_for_text("sends to the app deploy");
        terminal.press("Enter");

        let form = received.recv_timeout(LONG).unwrap().replace("%2F", "/");
        let url = form.split('&').find_map(|field| field.strip_prefix("response_url=")).unwrap();
        self.url(&url[url.find("/api/").unwrap()..])
    }

    fn peak_memory_kib(&self) -> u64 {
        let path = format!("/proc/{}/status", self.cluster.pid("s1"));
        let status = std::fs::read_to_string(path).unwrap();
        let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).unwrap();
        peak.trim().trim_end_matches(" kB").parse().unwrap()
    }
}

/// Answers one HTTP request, and returns its body.
fn serve_once(listener: &TcpListener, answer: &str) -> String {
    let (mut stream, _) = listener.accept().unwrap();
    let mut reader = BufReader::new(&stream);
    let head: Vec<String> =
        (&mut reader).lines().map(Result::unwrap).take_while(|line| !line.is_empty()).collect();
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: ")).unwrap();
    let mut body = String::new();
    reader.take(length.parse().unwrap()).read_to_string(&mut body).unwrap();

    write!(stream, "HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{answer}", answer.len()).unwrap();
    body
}

fn post(url: &str, body: &str) -> HttpResponse {
    http_request("POST", url, &[], body.as_bytes())
}

#[track_caller]
fn assert_excess(what: &str, response: &HttpResponse, status: u16) {
    let is_refused = response.status == status && response.text().contains(EXCESS);
    assert!(is_refused, "{what}: {:.300}", response.summary());
}

fn percent_encode(text: &str) -> String {
    text.replace('"', "%22").replace('[', "%5B").replace('{', "%7B")
}

fn message(blocks: &str) -> String {
    format!(r#"{{"text":"a","blocks":{blocks}}}"#)
}

fn deep_lists() -> String {
    "[".repeat(100) + &"]".repeat(100)
}

/// A table with one wide row and many short ones, inside 55 other tables.
fn nested_ragged_table() -> String {
    let rows = format!("[{}0]{}", "0,".repeat(31), ",0".repeat(1500));
    let start = r#"{"type":"table","rows":["#;
    format!("[{}{rows}{}]", start.repeat(56), "]}".repeat(56))
}

fn tiny_objects(count: usize) -> String {
    format!("[{}0]", r#"{"":0},"#.repeat(count))
}

/// A group of alerts that fills a paging webhook's body. Only ten of them differ, so that the rate
/// limit doesn't refuse it.
fn largest_group(is_grafana: bool) -> String {
    let alerts = (0..).map(|number: usize| {
        let mut alert = json!({
            "status": "firing",
            "labels": {
                "alertname": "PodDown", "severity": "critical", "namespace": "shop", "job": "kubelet",
                "pod": format!("cart-{number}"), "instance": "10.0.0.7:9100", "cluster": "eu-1",
            },
            "annotations": { "summary": "A pod is down" },
            "startsAt": "2026-01-01T00:00:00Z",
            "endsAt": "0001-01-01T00:00:00Z",
            "generatorURL": "http://prometheus.test/graph?g0.expr=up",
            "fingerprint": format!("{is_grafana}{}", number % 10),
        });
        if is_grafana {
            alert["values"] = json!({ "A": 0, "B": 1 });
            alert["valueString"] = "[ var='A' labels={job=kubelet} value=0 ]".into();
            alert["silenceURL"] = "http://grafana.test/alerting/silence/new".into();
        }
        alert.to_string()
    });

    let mut bytes = 100;
    let fitting = alerts.take_while(|alert| {
        bytes += alert.len() + 1;
        bytes <= ALERTS_BYTES_MAX
    });
    let alerts = fitting.collect::<Vec<_>>().join(",");
    format!(r#"{{"receiver":"chatty","status":"firing","alerts":[{alerts}],"version":"4"}}"#)
}

/// Fifty sections, each with a text of 3,000 characters and a menu with this many options.
fn largest_blocks(options: usize) -> Value {
    let option = json!({ "text": { "type": "plain_text", "text": "a" }, "value": "1" });
    let menu = json!({ "type": "static_select", "options": vec![option; options] });
    let text = json!({ "type": "mrkdwn", "text": "word ".repeat(600) });
    vec![json!({ "type": "section", "text": text, "accessory": menu }); 50].into()
}

fn every_route_refuses(team: &Team, response_url: &str) {
    let kinds =
        [("deep", deep_lists()), ("wide", tiny_objects(26_000)), ("table", nested_ragged_table())];
    for (kind, blocks) in &kinds {
        let json = message(blocks);
        assert_excess(kind, &post(&team.webhook, &json), 400);
        assert_excess(kind, &post(&team.webhook, &format!("payload={json}")), 400);
        assert_excess(kind, &post(&team.paging_webhook, &json), 400);
        assert_excess(kind, &post(response_url, &json), 400);
        assert_excess(kind, &team.call_method("chat.postMessage", &json), 200);

        let encoded = percent_encode(&json);
        assert_excess(kind, &post(&team.paging_webhook, &format!("payload={encoded}")), 400);
        assert_excess(kind, &team.call_method("views.publish", &format!("view={encoded}")), 200);
        let form = format!("blocks={}", percent_encode(blocks));
        assert_excess(kind, &team.call_method("chat.postMessage", &form), 200);
    }

    for blocks in [deep_lists(), format!("[{}0]", "0,".repeat(60_000))] {
        let response = team.call_api("messages", "application/json", &message(&blocks));
        assert_excess("the HTTP API", &response, 400);
    }

    let fields = "a=&".repeat(80_000);
    assert_excess("fields", &post(&team.webhook, &fields), 400);
    assert_excess("fields", &post(response_url, &fields), 400);
    assert_excess("fields", &team.call_method("chat.postMessage", &fields), 200);

    let part = "--X\r\nContent-Disposition: form-data; name=\"f\"; filename=\"f\"\r\n\r\na\r\n";
    let parts = part.repeat(1000) + "--X--\r\n";
    let response = team.call_api("files", "multipart/form-data; boundary=X", &parts);
    assert!(response.text().contains("exactly one part"), "{}", response.summary());
}

fn a_flood_is_refused_while_a_page_arrives(team: &Team) {
    let body = format!(r#"{{"alerts":{}}}"#, tiny_objects(ALERTS_BYTES_MAX / 7 - 10));
    let url = &team.paging_webhook;
    thread::scope(|scope| {
        for _ in 0..20 {
            scope.spawn(|| assert_excess("the flood", &post(url, &body), 400));
        }
        assert_eq!(post(url, r#"{"text":"The site is down"}"#).summary(), "200 ok");
    });
}

fn the_largest_real_payloads_are_accepted(team: &Team) {
    for is_grafana in [false, true] {
        assert_eq!(post(&team.paging_webhook, &largest_group(is_grafana)).summary(), "200 ok");
    }

    // A webhook's body has no space for full menus.
    let blocks = json!({ "blocks": largest_blocks(30) }).to_string();
    assert_eq!(post(&team.webhook, &blocks).summary(), "200 ok");

    // An app's text is never cut, so only the menus can be at their maximum.
    let mut blocks = largest_blocks(100);
    for block in blocks.as_array_mut().unwrap() {
        block["text"]["text"] = "word".into();
    }
    let response = team.call_method("chat.postMessage", &json!({ "blocks": blocks }).to_string());
    assert_eq!(response.json()["ok"], true, "{:.300}", response.summary());
}

#[test]
fn excessive_documents_are_refused_and_the_largest_real_ones_are_accepted() {
    let team = Team::new();

    // This comes first, because an app's list of errors takes only one a second.
    let response_url = team.run_command(message(&deep_lists()));
    eventually("the app's answer is recorded as an error", LONG, || {
        let app = team.ann.ok(&["app", "list"]).remove(0);
        let is_recorded = app["refused"]["error"] == "request URL: response_too_complex";
        is_recorded.then_some(()).ok_or(app.to_string())
    });
    the_largest_real_payloads_are_accepted(&team);
    every_route_refuses(&team, &response_url);
    a_flood_is_refused_while_a_page_arrives(&team);

    assert_eq!(post(&team.webhook, r#"{"text":"Still here"}"#).summary(), "200 ok");
    let peak = team.peak_memory_kib();
    assert!(peak <= MEMORY_KIB_MAX, "the server has used {peak} KiB");
}
