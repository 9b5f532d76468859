//! A server that thaws finds requests that their sender has long given up. They must not undo what
//! the sender has told the other servers since.

use std::io::{Read as _, Write as _};
use std::net::TcpStream;
use std::time::{Duration, Instant};

use chatty_tests::LONG;
use nix::sys::signal::Signal;
use serde_json::Value;

use super::Team;
use super::alerts::{deliver, firing, group_body, resolved, wait_for_alerts};

/// How long `s3` is frozen. A server distrusts waiting requests after a stall of ten seconds.
const FREEZE: Duration = Duration::from_secs(12);

/// A connection to a webhook that the server has accepted, and on which it awaits another request.
struct KeptAlive {
    stream: TcpStream,
    host: String,
    path: String,
}

impl KeptAlive {
    /// Connects, and posts a first request.
    fn open(url: &str, alerts: &[Value]) -> Self {
        let (host, path) = url.trim_start_matches("http://").split_once('/').unwrap();
        let stream = TcpStream::connect(host).unwrap();
        stream.set_read_timeout(Some(LONG)).unwrap();
        let mut connection = Self { stream, host: host.to_owned(), path: path.to_owned() };
        connection.write_request("keep-alive", alerts);

        let mut response = Vec::new();
        while !response.ends_with(b"\r\n\r\nok") {
            let mut buffer = [0; 1024];
            let length = connection.stream.read(&mut buffer).unwrap();
            assert!(length > 0, "{}", String::from_utf8_lossy(&response));
            response.extend_from_slice(&buffer[..length]);
        }
        connection
    }

    fn write_request(&mut self, connection_header: &str, alerts: &[Value]) {
        let body = group_body(alerts);
        let request = format!(
            "POST /{} HTTP/1.1\r\nHost: {}\r\nConnection: {connection_header}\r\nContent-Length: {}\r\n\r\n{body}",
            self.path,
            self.host,
            body.len(),
        );
        self.stream.write_all(request.as_bytes()).unwrap();
    }

    /// Sends a last request, which is never retried.
    fn abandon(&mut self, alerts: &[Value]) {
        self.write_request("close", alerts);
    }

    /// Waits until the server has accepted or refused the abandoned request.
    fn wait_until_handled(mut self) {
        let mut response = String::new();
        self.stream.read_to_string(&mut response).unwrap();
        assert!(response.starts_with("HTTP/1.1 "), "{response:?}");
    }
}

/// Freezes `s3` while `meanwhile` runs, and for at least [`FREEZE`].
fn while_frozen(team: &Team, meanwhile: impl FnOnce()) {
    team.cluster.signal("s3", Signal::SIGSTOP);
    let frozen_at = Instant::now();
    meanwhile();

    // The length of the stall is the fault itself, so there is no condition to wait for.
    std::thread::sleep(FREEZE.saturating_sub(frozen_at.elapsed()));
    team.cluster.signal("s3", Signal::SIGCONT);
}

/// Asserts that the alerts are these on every server, once each has all that the others wrote.
#[track_caller]
fn assert_converged_alerts(team: &Team, expected: &[(&str, &str)]) {
    team.cluster.wait_converged();
    for server in team.cluster.names() {
        wait_for_alerts(&team.ann.on(&server), expected);
    }
}

#[test]
fn abandoned_requests_to_a_frozen_server_only_add_unknown_alerts() {
    let team = Team::new(3);
    let mut connections = [(); 3].map(|()| KeptAlive::open(&team.urls[2], &[firing("Flapping")]));
    team.cluster.wait_converged();

    while_frozen(&team, || {
        connections[0].abandon(&[firing("Brief")]);
        connections[1].abandon(&[resolved("Flapping")]);
        connections[2].abandon(&[firing("Missed")]);

        for alert in [firing("Brief"), resolved("Brief"), resolved("Flapping"), firing("Flapping")]
        {
            deliver(&team.urls[0], &[alert]);
        }
    });
    for connection in connections {
        connection.wait_until_handled();
    }

    let expected = [("Brief", "resolved"), ("Flapping", "firing"), ("Missed", "firing")];
    assert_converged_alerts(&team, &expected);
}

mod long {
    use super::super::alertmanager::Alertmanager;
    use super::*;

    #[test]
    #[ignore = "long"]
    fn alert_that_alertmanager_resolves_while_a_server_is_frozen_stays_resolved() {
        let team = Team::new(3);
        let reader = team.ann.on("s1");
        let alertmanager = Alertmanager::start(&team.cluster, 0, &team.urls);

        // This leaves Alertmanager with a connection to each server.
        alertmanager.receive(&[firing("Before")]);
        assert_converged_alerts(&team, &[("Before", "firing")]);

        // Alertmanager sends the resolution once its request to s3 has timed out.
        while_frozen(&team, || {
            alertmanager.receive(&[firing("Brief")]);
            wait_for_alerts(&reader, &[("Before", "firing"), ("Brief", "firing")]);
            alertmanager.receive(&[resolved("Brief")]);
            wait_for_alerts(&reader, &[("Before", "firing"), ("Brief", "resolved")]);
        });
        assert!(alertmanager.failed_requests() > 0, "it has abandoned a request");

        // The abandoned request was waiting before this one.
        team.cluster.wait_linked();
        deliver(&team.urls[2], &[firing("Later")]);
        let expected = [("Before", "firing"), ("Brief", "resolved"), ("Later", "firing")];
        assert_converged_alerts(&team, &expected);
    }
}
