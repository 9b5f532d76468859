//! Runs Alertmanager.

use std::fs::{self, File};
use std::path::PathBuf;

use chatty_tests::{LONG, TestCluster, eventually, http_get, http_request, repository};
use serde_json::{Value, json};

use super::{Program, command, sum_counters};

/// The first of the two ports of a test's cluster that Alertmanagers use.
const PORT_OFFSET: u16 = 8;

pub(super) struct Alertmanager {
    _process: Program,
    port: u16,
    log_file: PathBuf,
}

impl Alertmanager {
    /// Starts a cluster's first (0) or second (1) Alertmanager, which sends to all of these URLs.
    pub(super) fn start(cluster: &TestCluster, nth: u16, urls: &[String]) -> Self {
        let port = cluster.base_port() + PORT_OFFSET + nth;
        let folder = cluster.folder().join(format!("alertmanager-{nth}"));
        fs::create_dir(&folder).unwrap();

        // `group_wait` only delays alerts that have just begun, which those of `alerts.rs` haven't.
        let webhooks = urls.iter().map(|url| json!({ "url": url }));
        let config = json!({
            "route": { "receiver": "chatty", "group_by": ["alertname"], "group_wait": "3s", "group_interval": "1s" },
            "receivers": [{ "name": "chatty", "webhook_configs": Vec::from_iter(webhooks) }],
        });
        fs::write(folder.join("alertmanager.yml"), config.to_string()).unwrap();

        let script = repository().join("tests/alertmanager.sh");
        let arguments = format!(
            "--log.level=error --config.file=alertmanager.yml --storage.path=data --web.listen-address=127.0.0.1:{port}"
        );
        let log_file = folder.join("log");
        let mut serve = command(&folder, script.to_str().unwrap(), &arguments);
        serve.stderr(File::create(&log_file).unwrap());
        let process = Program(serve.spawn().unwrap());

        eventually("Alertmanager listens", LONG, || http_get(port, "/-/ready", &[]));
        Self { _process: process, port, log_file }
    }

    /// Gives it alerts, as Prometheus does.
    #[track_caller]
    pub(super) fn receive(&self, alerts: &[Value]) {
        let url = format!("http://127.0.0.1:{}/api/v2/alerts", self.port);
        let body = serde_json::to_vec(alerts).unwrap();
        let response = http_request("POST", &url, &["Content-Type: application/json"], &body);
        assert_eq!(response.status, 200, "{}", response.summary());
    }

    /// How many of its requests to webhooks have failed, including those that it has retried.
    pub(super) fn failed_requests(&self) -> u64 {
        sum_counters(self.port, "alertmanager_notification_requests_failed_total")
    }

    /// The errors that it has logged.
    pub(super) fn log(&self) -> String {
        fs::read_to_string(&self.log_file).unwrap()
    }
}
