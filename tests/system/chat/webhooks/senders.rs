//! What common senders post. Two tests need the real programs (on Debian: `prometheus-alertmanager`
//! and `apprise`), which `scripts/check` provides.

use std::fs;
use std::process::{Child, Command, Stdio};

use chatty_tests::{LONG, TestCluster, eventually, http_get, repository};
use serde_json::{Value, json};

use super::{post, secret, urls, webhook};

const JSON: &str = "Content-Type: application/json";
const FORM: &str = "Content-Type: application/x-www-form-urlencoded";

/// Requires these parts in this order, and none of Slack's markup.
#[track_caller]
fn assert_readable(message: &str, parts: &[&str]) {
    let mut rest = message;
    for part in parts {
        rest = rest.split_once(part).unwrap_or_else(|| panic!("{part:?} in {message:?}")).1;
    }
    for markup in ["<http", "&amp;", "&lt;", "\r", "null", "mrkdwn"] {
        assert!(!message.contains(markup), "{markup:?} in {message:?}");
    }
}

fn form(payload: &Value) -> String {
    let encoded: String = payload.to_string().bytes().map(|byte| format!("%{byte:02X}")).collect();
    format!("payload={encoded}")
}

#[test]
fn payloads_in_the_formats_of_grafana_gitlab_gitea_and_uptime_kuma_are_readable() {
    let grafana = json!({
        "channel": "", "username": "Grafana",
        "attachments": [{
            "title": "[FIRING:1] High load", "title_link": "https://grafana.example/alerting/list",
            "text": "**Firing**\n\nValue: B=97\nLabels:\n - instance = db1\n",
            "fallback": "[FIRING:1] High load", "footer": "Grafana v10.4.1",
            "footer_icon": "https://grafana.example/fav32.png", "color": "#D63232", "ts": 1_712_000_000,
        }],
    });
    let gitlab = json!({
        "username": "", "fallback": "Ann pushed to branch main",
        "text": "Ann pushed to branch <https://git.example/ship/-/commits/main|main> of <https://git.example/ship|ship>",
        "attachments": [{"text": "<https://git.example/ship/-/commit/1a2b|1a2b>: Fix sails &amp; ropes - Ann", "color": "#345"}],
    });
    let gitea = json!({
        "channel": "#ops", "username": "Gitea", "icon_url": "", "unfurl_links": 0, "link_names": 0,
        "text": "[<https://git.example/ship|ship>] Issue opened by <https://git.example/bob|bob>",
        "attachments": [{"fallback": "", "color": "eb6420", "title": "#7 Leak", "title_link": "https://git.example/ship/issues/7", "text": "Water &lt; deck"}],
    });
    let kuma = json!({
        "text": "Uptime Kuma Alert", "channel": null, "username": null, "icon_emoji": null,
        "attachments": [{"color": "#e01e5a", "blocks": [
            {"type": "header", "text": {"type": "plain_text", "text": "shop went down"}},
            {"type": "section", "fields": [
                {"type": "mrkdwn", "text": "*Message*\nconnect ECONNREFUSED"},
                {"type": "mrkdwn", "text": "*Time (UTC)*\n2024-04-01 12:00:00"},
            ]},
            {"type": "actions", "elements": [
                {"type": "button", "text": {"type": "plain_text", "text": "Visit site"}, "value": "Site", "url": "https://shop.example"},
            ]},
        ]}],
    });
    let senders: [(&str, String, &[&str]); 5] = [
        (
            JSON,
            grafana.to_string(),
            &["High load", "https://grafana.example/alerting/list", "instance = db1"],
        ),
        (
            FORM,
            form(&gitlab),
            &["Ann pushed", "https://git.example/ship/-/commits/main", "Fix sails & ropes"],
        ),
        (
            JSON,
            gitea.to_string(),
            &["Issue opened", "#7 Leak", "https://git.example/ship/issues/7", "Water < deck"],
        ),
        (
            JSON,
            kuma.to_string(),
            &["shop went down", "Message", "ECONNREFUSED", "https://shop.example"],
        ),
        // PowerShell adds a byte order mark, and `curl -d` calls everything a form.
        (FORM, "\u{feff}{\"text\":\"a+b=100%\"}".into(), &["a+b=100%"]),
    ];
    let cluster = TestCluster::up(1);
    let (ann, created) = webhook(&cluster);
    for (content_type, body, _) in &senders {
        let response = post(urls(&created)[0], &[content_type], body);
        assert_eq!((response.status, response.text().as_str()), (200, "ok"));
        assert_eq!(response.header("content-type"), Some("text/html"), "{response:?}");
    }
    let history = ann.history("ops");
    assert_eq!(history.len(), senders.len());
    for (message, (.., parts)) in history.iter().zip(senders) {
        assert_readable(message, parts);
    }
}

#[test]
fn apprise_posts_with_or_without_hooks_in_its_url() {
    let cluster = TestCluster::up(1);
    let (ann, created) = webhook(&cluster);
    let url = urls(&created)[0];
    let short = format!("{}/{}", cluster.web_address("s1"), secret(url));
    let done = Command::new("apprise")
        .args(["--title", "Backup failed", "--body", "Only 3% is free on /srv & /home."])
        .args([url, &short].map(|url| url.replace("http://", "mmost://")))
        .env("no_proxy", "*")
        .output()
        .expect("Apprise is installed");
    assert!(done.status.success(), "{done:?}");
    assert_eq!(ann.history("ops"), ["Backup failed\nOnly 3% is free on /srv & /home."; 2]);
}

/// An Alertmanager that is stopped when this is dropped.
struct Alertmanager(Child);

impl Drop for Alertmanager {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[test]
fn alertmanager_posts_an_alert_and_its_resolution() {
    let cluster = TestCluster::up(1);
    let (ann, created) = webhook(&cluster);
    let slack = json!({
        "api_url": urls(&created)[0], "send_resolved": true, "text": "{{ .CommonAnnotations.summary }}",
    });
    let config = json!({
        "route": {"receiver": "chatty", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "1s"},
        "receivers": [{"name": "chatty", "slack_configs": [slack]}],
    });
    fs::write(cluster.folder().join("alertmanager.yml"), config.to_string()).expect("a file");
    let port = cluster.base_port() + 9;
    let process = Command::new("setpriv")
        .args(["--pdeathsig", "KILL"])
        .arg(repository().join("tests/alertmanager.sh"))
        .args(["--log.level=error", "--config.file=alertmanager.yml", "--storage.path=alerts"])
        .arg(format!("--web.listen-address=127.0.0.1:{port}"))
        .arg("--web.external-url=http://alerts.example")
        .current_dir(cluster.folder())
        .stdin(Stdio::null())
        .spawn();
    let _alertmanager = Alertmanager(process.expect("setpriv is installed"));
    eventually("Alertmanager listens", LONG, || http_get(port, "/-/ready", &[]));

    let tail = ann.tail("ops");
    let mut alert = json!({
        "labels": {"alertname": "DiskFull", "instance": "db1"},
        "annotations": {"summary": "Only 3% is free."},
        "startsAt": "2020-01-01T00:00:00Z",
    });
    for (count, state) in [(1, "[FIRING:1]"), (2, "[RESOLVED]")] {
        let api = format!("http://127.0.0.1:{port}/api/v2/alerts");
        assert_eq!(post(&api, &[JSON], &json!([alert]).to_string()).status, 200);
        tail.wait_for_count(count);
        let parts = [state, "DiskFull (db1)", "http://alerts.example/", "Only 3% is free."];
        assert_readable(&ann.history("ops")[count - 1], &parts);
        alert["endsAt"] = "2020-01-01T00:01:00Z".into();
    }
}
