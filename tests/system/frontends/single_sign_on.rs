//! Single sign-on, against providers on loopback.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::process::{Child, ChildStdout, Command, Stdio};

use chatty_tests::{LONG, TestCluster, eventually, http_request, repository};
use serde_json::Value;

mod mock_provider;
mod real_provider;

/// A script in `tests/browser`. Dropping it stops it.
struct Provider {
    process: Child,
    output: BufReader<ChildStdout>,
    issuer: String,
}

impl Provider {
    /// Starts it, and saves its client secret in the file `secret`.
    fn start(cluster: &TestCluster, script: &str, arguments: &[String]) -> Self {
        let mut process = Command::new("node")
            .arg(repository().join("tests/browser").join(script))
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let output = BufReader::new(process.stdout.take().unwrap());
        let mut provider = Self { process, output, issuer: String::new() };
        let greeting = provider.read();
        provider.issuer = greeting["issuer"].as_str().unwrap().to_owned();
        fs::write(cluster.folder().join("secret"), greeting["secret"].as_str().unwrap()).unwrap();
        provider
    }

    fn read(&mut self) -> Value {
        let mut line = String::new();
        self.output.read_line(&mut line).unwrap();
        serde_json::from_str(&line).expect("a line from the provider")
    }

    fn command(&mut self, command: &Value) -> Value {
        writeln!(self.process.stdin.as_ref().unwrap(), "{command}").unwrap();
        self.read()
    }

    fn setup_command(&self, options: &str) -> String {
        format!(
            "sso setup --issuer {} --client-id chatty --secret-file secret {options}",
            self.issuer
        )
    }
}

impl Drop for Provider {
    fn drop(&mut self) {
        // This closes its input first.
        let _ = self.process.wait();
    }
}

/// Runs `chatty-server` for s1 in the test's folder, and returns its output or its error.
fn operate(cluster: &TestCluster, command: &str) -> Result<String, String> {
    let arguments: Vec<_> = command.split_whitespace().collect();
    let output =
        cluster.server("s1").command(&arguments).current_dir(cluster.folder()).output().unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    if output.status.success() { Ok(text(output.stdout)) } else { Err(text(output.stderr)) }
}

/// Asking also makes the server probe the provider.
fn is_reachable(cluster: &TestCluster, server: &str) -> bool {
    http_request("GET", &(cluster.web_address(server) + "/sso/info"), &[], b"").ok()["reachable"]
        == true
}

#[track_caller]
fn wait_until_reachable_is(cluster: &TestCluster, expected: bool) {
    for server in cluster.names() {
        eventually(&format!("reachable is {expected}"), LONG, || {
            (is_reachable(cluster, &server) == expected).then_some(()).ok_or(server.clone())
        });
    }
}
