//! Two real Alertmanagers page through a real ntfy. `scripts/check` provides both.

use std::fs;
use std::process::{Child, Stdio};
use std::time::{Duration, Instant};

use chatty_client::{Chat, Cluster, IdentityAt, Options};
use chatty_core::chat::features::account::notifications::{
    NotificationPreferences, SetNotificationPreferences,
};
use chatty_core::chat::push::rank_score;
use chatty_core::id::{AccountId, ServerName};
use chatty_tests::http_get;
use nix::sys::signal::Signal;

use super::*;

const BOB: &str = "bobs-topic";
const CID: &str = "cids-topic";

/// A program that is stopped when this is dropped.
struct Program(Child);

impl Drop for Program {
    fn drop(&mut self) {
        _ = self.0.kill();
        _ = self.0.wait();
    }
}

/// A team whose phones are subscribed to an ntfy with a private certificate and an access token.
struct Night {
    _programs: Vec<Program>,
    team: Team,
    authorization: String,
    bob: AccountId,
}

/// Gives Bob quiet hours all day, and returns his account.
#[tokio::main(flavor = "current_thread")]
async fn set_quiet_hours(team: &Team) -> AccountId {
    let state = team.cluster.folder().join("state");
    let file =
        system::output(Command::new("find").arg(state).args(["-type", "f", "-name", "bob.id"]))
            .unwrap();
    let options = Options {
        identity: IdentityAt::File(file.trim().into()),
        patience: LONG,
        ..Options::default()
    };
    let servers = Cluster::open(&team.cluster.dir().to_string_lossy()).unwrap();
    let (chat, _events) = Chat::connect(&servers, options).await.unwrap();
    let mut preferences = NotificationPreferences::default();
    preferences.quiet_hours = Some((1, 0));
    chat.request_feature(SetNotificationPreferences::new(preferences)).await.unwrap();
    chat.state().account.unwrap()
}

impl Night {
    /// `None` where ntfy is missing.
    fn start() -> Option<Self> {
        if Command::new("ntfy").arg("--help").output().is_err() {
            eprintln!("skipped: ntfy is missing");
            return None;
        }
        let team = Team::new(3);
        let folder = team.cluster.folder().to_owned();
        let port = |offset: u16| team.cluster.base_port() + offset;
        let command = |program: &str, arguments: &str| {
            let mut command = Command::new("setpriv");
            command.args(["--pdeathsig", "KILL", program]).args(arguments.split(' '));
            command.current_dir(&folder).stdin(Stdio::null()).env("NTFY_PASSWORD", "correct horse");
            command
        };
        let certificate = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout ntfy.key -out ntfy.pem -subj /CN=ntfy -addext subjectAltName=IP:127.0.0.1";
        system::output(&mut command("openssl", certificate)).unwrap();
        let config = json!({
            "listen-http": format!("127.0.0.1:{}", port(6)), "listen-https": format!("127.0.0.1:{}", port(7)),
            "key-file": "ntfy.key", "cert-file": "ntfy.pem", "auth-file": "users.db", "auth-default-access": "deny-all",
            "visitor-request-limit-exempt-hosts": "127.0.0.1", "log-level": "error",
        });
        fs::write(folder.join("ntfy.yml"), config.to_string()).unwrap();
        let mut programs = vec![Program(command("ntfy", "serve -c ntfy.yml").spawn().unwrap())];
        eventually("ntfy listens", LONG, || http_get(port(6), "/v1/health", &[]));
        system::output(&mut command("ntfy", "user -c ntfy.yml add --role=admin crew")).unwrap();
        let added = command("ntfy", "token -c ntfy.yml add crew").output().unwrap();
        let added = String::from_utf8([added.stdout, added.stderr].concat()).unwrap();
        let token = added.split_whitespace().find(|word| word.starts_with("tk_")).expect(&added);
        let token_file = folder.join("token");
        fs::write(&token_file, format!("\u{feff}{token}\r\n")).unwrap();

        let host = format!("127.0.0.1:{}", port(7));
        let topic = |name: &str| format!("https://{host}/{name}");
        assert!(team.bob.refused(&["paging", "ntfy", &topic(BOB)]).contains("push.extra_hosts"));
        for (key, value) in [
            ("push.extra_hosts", host.as_str()),
            ("push.ca", folder.join("ntfy.pem").to_str().unwrap()),
        ] {
            system::output(&mut team.cluster.server("s1").command(&["config", "set", key, value]))
                .unwrap();
        }
        team.cluster.wait_converged();
        team.bob.ok(&["paging", "ntfy", &topic(BOB)]);
        team.cluster.wait_converged();
        assert!(team.bob.refused(&["paging", "test"]).contains("access token"));
        let token_file = token_file.to_str().unwrap();
        team.bob.ok(&["paging", "ntfy", &topic(BOB), "--token-file", token_file, "--with-text"]);
        team.cid.ok(&["paging", "ntfy", &topic(CID), "--token-file", token_file]);
        let bob = set_quiet_hours(&team);

        let receivers = team.urls.iter().map(|url| json!({ "url": url }));
        let config = json!({
            "route": { "receiver": "chatty", "group_by": ["alertname"], "group_wait": "0s", "group_interval": "1s" },
            "receivers": [{ "name": "chatty", "webhook_configs": Vec::from_iter(receivers) }],
        });
        fs::write(folder.join("alertmanager.yml"), config.to_string()).unwrap();
        for port in [port(8), port(9)] {
            let arguments = format!(
                "--log.level=error --config.file=alertmanager.yml --storage.path=alerts-{port} --web.listen-address=127.0.0.1:{port}"
            );
            let script = repository().join("tests/alertmanager.sh");
            programs.push(Program(
                command(script.to_str().unwrap(), &arguments)
                    .stderr(Stdio::null())
                    .spawn()
                    .unwrap(),
            ));
            eventually("Alertmanager listens", LONG, || http_get(port, "/-/ready", &[]));
        }
        team.cluster.wait_converged();
        let authorization = format!("Authorization: Bearer {token}");
        Some(Self { _programs: programs, team, authorization, bob })
    }

    /// Sends an alert to both Alertmanagers, as Prometheus does.
    fn alert(&self, name: &str, ends: &str) {
        let alert = json!([{ "labels": { "alertname": name }, "startsAt": "2020-01-01T00:00:00Z", "endsAt": ends }]);
        for port in [8, 9].map(|offset| self.team.cluster.base_port() + offset) {
            let url = format!("http://127.0.0.1:{port}/api/v2/alerts");
            let response = http_request(
                "POST",
                &url,
                &["Content-Type: application/json"],
                alert.to_string().as_bytes(),
            );
            assert_eq!(response.status, 200);
        }
    }

    fn fire(&self, name: &str) {
        self.alert(name, "2099-01-01T00:00:00Z");
    }

    fn pages(&self, topic: &str) -> Vec<Value> {
        let url =
            format!("http://127.0.0.1:{}/{topic}/json?poll=1", self.team.cluster.base_port() + 6);
        let text = http_request("GET", &url, &[&self.authorization], b"").text();
        text.lines()
            .filter(|line| line.starts_with('{'))
            .map(|line| serde_json::from_str(line).unwrap())
            .collect()
    }

    /// Waits for a topic's `nth` page, counting from 1.
    #[track_caller]
    fn wait_for_page(&self, topic: &str, nth: usize, within: Duration) -> Value {
        eventually(&format!("page {nth} to {topic}"), within, || {
            self.pages(topic).get(nth - 1).cloned().ok_or_else(|| self.team.cluster.log_of("s2"))
        })
    }

    /// The servers, in the order in which they take turns for Bob.
    fn ranked(&self) -> Vec<String> {
        let mut names = self.team.cluster.names();
        names.sort_by_key(|name| {
            std::cmp::Reverse(rank_score(self.bob, &ServerName::new(name.clone()).unwrap()))
        });
        names
    }

    fn acknowledge_and_resolve(&self, user: &TestUser, name: &str) {
        let mid = self.team.messages()[0]["mid"].as_str().unwrap().to_owned();
        user.ok(&["react", "alerts", &mid, "✅"]);
        self.team.wait_for_states(&["acknowledged"]);
        self.alert(name, "2020-01-01T00:01:00Z");
        self.team.wait_for_states(&["resolved"]);
    }
}

#[test]
fn alert_pages_through_ntfy_during_quiet_hours_while_servers_are_killed() {
    let Some(night) = Night::start() else { return };
    let Team { cluster, ann, bob, cid, .. } = &night.team;
    let ranked = night.ranked();
    cid.ok(&["paging", "test"]);
    assert_eq!(night.pages(CID)[0]["message"], "This is a test page.");
    cluster.ok(&["kill", &ranked[0]]);
    night.fire("DiskFull");
    let page = night.wait_for_page(BOB, 1, LONG);
    assert_eq!([&page["priority"], &page["message"]], [&json!(5), &json!("Firing: DiskFull")]);
    cluster.start_all();
    cluster.wait_converged();

    // With nobody left on call, it escalates at once.
    cluster.ok(&["kill", &ranked[1]]);
    bob.ok(&["leave", "alerts"]);
    let page = night.wait_for_page(CID, 2, LONG);
    assert!(
        !page.to_string().contains("DiskFull")
            && page["click"].as_str().unwrap().contains("/#message/"),
        "{page}"
    );
    assert_eq!(ann.ok(&["paging", "status"])[0]["members"][0]["reach"], "not_in_room");
    cluster.start_all();
    cluster.wait_converged();
    cluster.ok(&["kill", &ranked[2]]);
    night.acknowledge_and_resolve(cid, "DiskFull");
    assert_eq!(night.pages(BOB).len(), 1);
}

mod long {
    use super::*;

    /// Also a benchmark: it prints how long the first page takes while its server dies.
    #[test]
    #[ignore = "long"]
    fn alert_escalates_after_five_minutes_while_servers_are_killed_in_turn() {
        let Some(night) = Night::start() else { return };
        let cluster = &night.team.cluster;
        let ranked = night.ranked();
        let fired = Instant::now();
        night.fire("DiskFull");
        // It stays linked for a while, like a machine that has lost its power.
        cluster.signal(&ranked[0], Signal::SIGSTOP);
        night.wait_for_page(BOB, 1, LONG);
        eprintln!("paged after {:.1?} while the first server was frozen", fired.elapsed());
        for server in &ranked {
            cluster.ok(&["kill", server]);
            cluster.start_all();
            cluster.wait_converged();
        }
        cluster.ok(&["kill", &ranked[0]]);
        night.wait_for_page(CID, 1, Duration::from_secs(360));
        eprintln!("escalated after {:.1?}", fired.elapsed());
        night.wait_for_page(BOB, 2, LONG);
        night.acknowledge_and_resolve(&night.team.cid, "DiskFull");
        assert_eq!([night.pages(BOB).len(), night.pages(CID).len()], [2, 1]);
    }

    /// Also a benchmark: it prints how long the first page and the storm take.
    #[test]
    #[ignore = "long"]
    fn storm_of_500_alerts_loses_none_and_rings_once_a_minute() {
        let Some(night) = Night::start() else { return };
        let team = &night.team;
        let hosts = |count: usize| {
            payload("firing", "2020-01-01T00:00:00Z", (0..count).map(|host| host.to_string()))
        };
        let began = Instant::now();
        assert_eq!(team.post(0, &hosts(1)).status, 200);
        night.wait_for_page(BOB, 1, LONG);
        eprintln!("paged after {:.1?}", began.elapsed());
        let storm = Instant::now();
        std::thread::scope(|scope| {
            for server in 0..3 {
                let body = hosts(500);
                scope.spawn(move || {
                    assert_eq!(
                        http_request("POST", &team.urls[server], &[], body.as_bytes()).status,
                        200
                    )
                });
            }
        });
        eprintln!("three servers stored 500 alerts after {:.1?}", storm.elapsed());
        let second = night.wait_for_page(BOB, 2, Duration::from_secs(120));
        assert!(second["message"].as_str().unwrap().starts_with("500 alerts"), "{second}");
        assert!(
            second["time"].as_u64().unwrap() >= night.pages(BOB)[0]["time"].as_u64().unwrap() + 60
        );
        team.wait_for_states(&["firing"; 500]);
        team.bob.ok(&["paging", "acknowledge", "alerts"]);
        team.wait_for_states(&["acknowledged"; 500]);
        assert_eq!(night.pages(BOB).len(), 2);
    }
}
