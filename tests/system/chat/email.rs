//! Email, against a real SMTP server on loopback: `tests/email/server.py`.

use std::collections::BTreeSet;
use std::fs;
use std::io::{BufRead as _, BufReader};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use chatty_client::{Chat, Cluster, IdentityAt, Options};
use chatty_core::chat::push::rank_score;
use chatty_core::event::Identity;
use chatty_core::id::ServerName;
use chatty_core::types::secret::Secret;
use chatty_tests::{LONG, TestCluster, eventually, http_get, http_request, repository};
use serde_json::Value;

const PASSWORD: &str = "correct horse";

pub struct Smtp {
    process: Child,
    folder: PathBuf,
    host: String,
}

impl Smtp {
    pub fn start(cluster: &TestCluster, security: &str) -> Self {
        let folder = cluster.folder().join(security);
        let mut process = Command::new("python3")
            .arg(repository().join("tests/email/server.py"))
            .arg(&folder)
            .arg(security)
            .env("PYTHONPATH", repository().join("target/tools/aiosmtpd"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let port = BufReader::new(process.stdout.take().unwrap()).lines().next();
        let port = port.expect("aiosmtpd is in target/tools; scripts/check installs it").unwrap();
        Self { process, folder, host: format!("localhost:{port}") }
    }

    fn file(&self, name: &str) -> String {
        self.folder.join(name).display().to_string()
    }

    pub fn set_up(&self, cluster: &TestCluster, options: &[&str]) -> Result<String, String> {
        let command = ["email", "setup", "--host", &self.host, "--from", "chat@example.org"];
        operate(cluster, &[&command, options].concat())
    }

    fn set_up_with_login(&self, cluster: &TestCluster, options: &[&str]) -> Result<String, String> {
        let password = self.file("password");
        let root = self.file("ca.pem");
        let login = ["--user", "chatty", "--password-file", &password, "--ca-file", &root];
        self.set_up(cluster, &[&login, options].concat())
    }

    fn received(&self) -> Vec<Value> {
        let files = (1..).map_while(|n| fs::read(self.file(&format!("{n}.json"))).ok());
        files.map(|bytes| serde_json::from_slice(&bytes).unwrap()).collect()
    }

    /// Waits for the `nth` email, counting from 1.
    #[track_caller]
    pub fn wait_for(&self, nth: usize) -> Value {
        eventually(&format!("email {nth}"), LONG, || {
            let received = self.received();
            received.get(nth - 1).cloned().ok_or_else(|| format!("{received:?}"))
        })
    }
}

impl Drop for Smtp {
    fn drop(&mut self) {
        _ = self.process.kill();
        _ = self.process.wait();
    }
}

pub fn operate(cluster: &TestCluster, arguments: &[&str]) -> Result<String, String> {
    let config = cluster.server("s1").config().display().to_string();
    let done = cluster.run_server_command(&[arguments, &["--config", &config]].concat());
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    if done.status.success() { Ok(text(&done.stdout)) } else { Err(text(&done.stderr)) }
}

#[track_caller]
fn assert_fails(result: Result<String, String>, expected: &str) {
    assert!(result.as_ref().is_err_and(|error| error.contains(expected)), "{result:?}");
}

/// The secret of the link in an email's plain part.
#[track_caller]
pub fn secret_in<'a>(email: &'a Value, kind: &str) -> &'a str {
    let (_, rest) = email["text"].as_str().unwrap().split_once(&format!("/#{kind}/")).unwrap();
    rest.lines().next().unwrap()
}

pub fn post(cluster: &TestCluster, path: &str, body: &str) -> u16 {
    http_request("POST", &format!("{}{path}", cluster.web_address("s1")), &[], body.as_bytes())
        .status
}

fn options(nick: Option<&str>) -> Options {
    let nick = nick.map(str::to_owned);
    let identity = IdentityAt::Nowhere;
    Options { nick, identity, patience: LONG, ..Options::default() }
}

fn servers(cluster: &TestCluster) -> Cluster {
    Cluster::open(&cluster.dir().to_string_lossy()).unwrap()
}

/// A registered user in the room `tea`.
async fn user(cluster: &TestCluster, nick: &str) -> Chat {
    let (chat, mut events) = Chat::connect(&servers(cluster), options(Some(nick))).await.unwrap();
    tokio::spawn(async move { while events.next().await.is_some() {} });
    chat.register(nick, Secret::new(PASSWORD)).await.unwrap();
    chat.join("tea", 0).await.unwrap();
    chat
}

/// Bob, whose confirmation is the first email.
async fn bob_with_address(cluster: &TestCluster, smtp: &Smtp, language: &str) -> Chat {
    let bob = user(cluster, "bob").await;
    bob.set_email(Some("bob@example.org"), Secret::new(PASSWORD), language).await.unwrap();
    let path = format!("/email/confirm/{}", secret_in(&smtp.wait_for(1), "confirm-email"));
    assert_eq!(http_get(cluster.base_port(), &path, &[]).unwrap().0, 404);
    assert_eq!(post(cluster, &path, ""), 200);
    cluster.wait_converged();
    bob
}

#[test]
fn setup_explains_each_failure_and_never_sends_unencrypted() {
    let cluster = TestCluster::up(1);
    let description = || http_get(cluster.base_port(), "/cluster.json", &[]).unwrap().1;
    let test = |address| operate(&cluster, &["email", "test", address]);
    let [starttls, tls, plain] = ["starttls", "tls", "none"].map(|it| Smtp::start(&cluster, it));
    assert_fails(test("ann@example.org"), "email is not set up");
    assert_fails(starttls.set_up(&cluster, &[]), "certificate is not trusted");
    assert_fails(tls.set_up(&cluster, &["--security", "tls"]), "certificate is not trusted");
    assert_fails(plain.set_up(&cluster, &[]), "doesn't offer STARTTLS");
    assert_fails(plain.set_up_with_login(&cluster, &["--security", "none"]), "needs encryption");
    fs::write(starttls.file("password"), "a guess").unwrap();
    assert_fails(starttls.set_up_with_login(&cluster, &[]), "refused the login");
    assert!(!description().contains("email"));

    plain.set_up(&cluster, &["--security", "none"]).unwrap();
    test("ann@example.org").unwrap();
    tls.set_up_with_login(&cluster, &["--security", "tls"]).unwrap();
    test("ann@example.org").unwrap();
    assert_fails(test("refused@example.org"), "refused the recipient");
    assert_eq!([&starttls, &tls, &plain].map(|it| it.received().len()), [0, 1, 1]);
    assert!(description().contains(r#""email":true"#));
    assert_eq!(operate(&cluster, &["config", "get", "email.password"]).unwrap().trim(), "(hidden)");
    operate(&cluster, &["email", "off"]).unwrap();
    assert!(!description().contains("email"));
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn user_confirms_an_address_unsubscribes_and_resets_their_password() {
    let cluster = TestCluster::up(1);
    let smtp = Smtp::start(&cluster, "starttls");
    smtp.set_up_with_login(&cluster, &[]).unwrap();
    operate(&cluster, &["config", "set", "email.delay_seconds", "1"]).unwrap();
    let ann = user(&cluster, "ann").await;
    let _bob = bob_with_address(&cluster, &smtp, "de-CH").await;
    ann.dm("bob", "<b>Tee</b> ☕\n.\nBcc: eve@example.org").await.unwrap();
    let email = smtp.wait_for(2);
    let headers = &email["headers"];
    let html = email["html"].as_str().unwrap();
    assert!(email["subject"].as_str().unwrap().starts_with("Ungelesene Nachrichten"), "{email}");
    assert!(html.contains("&lt;b&gt;Tee&lt;/b&gt; ☕<br>.<br>Bcc"), "{html}");
    assert!(headers["date"].is_string() && headers["bcc"].is_null(), "{headers}");
    assert_eq!(headers["list-unsubscribe-post"], "List-Unsubscribe=One-Click");
    let url = headers["list-unsubscribe"].as_str().unwrap().trim_matches(['<', '>']);
    let fragment = format!("/#unsubscribe/{}", secret_in(&email, "unsubscribe"));
    assert_eq!(http_request("GET", url, &[], b"").header("location"), Some(&*fragment));
    assert_eq!(http_request("POST", url, &[], b"List-Unsubscribe=One-Click").status, 200);
    assert_eq!(post(&cluster, "/email/unsubscribe/guess", ""), 403);

    for name in ["nobody@example.org", "bob@example.org"] {
        assert_eq!(post(&cluster, "/email/forgot", &format!(r#"{{"name":"{name}"}}"#)), 200);
    }
    let secret = Secret::new(secret_in(&smtp.wait_for(3), "reset"));
    let new = Secret::new("battery staple");
    let (bob, _events) =
        Chat::reset_password(&servers(&cluster), options(None), secret, new).await.unwrap();
    bob.attached().await.unwrap();
    assert_eq!(bob.password_resets().await.unwrap()[0].maker(), "chat@example.org");

    ann.set_email(Some("refused@example.org"), Secret::new(PASSWORD), "").await.unwrap();
    eventually("health reports it", LONG, || {
        let (status, report) = http_get(cluster.base_port(), "/health", &[])?;
        assert_eq!(status, 200, "{report}");
        if report.contains("email_rejected") { Ok(()) } else { Err(report) }
    });
    ann.set_email(Some("remote@example.org"), Secret::new(PASSWORD), "").await.unwrap();
    eventually("a refusal to relay is not blamed on the address", LONG, || {
        let (_, report) = http_get(cluster.base_port(), "/health", &[])?;
        if report.contains("email_rejected") { Err(report) } else { Ok(()) }
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn used_up_quota_pauses_the_queue_and_connections_are_reused() {
    let cluster = TestCluster::up(1);
    let smtp = Smtp::start(&cluster, "starttls");
    smtp.set_up_with_login(&cluster, &[]).unwrap();
    let ann = user(&cluster, "ann").await;
    let _bob = bob_with_address(&cluster, &smtp, "").await;
    let count = |name| fs::read(smtp.file(name)).unwrap().len();
    let logins = count("logins");
    fs::write(smtp.file("quota"), "").unwrap();
    ann.set_email(Some("ann@example.org"), Secret::new(PASSWORD), "").await.unwrap();
    cluster.wait_for_log("s1", "the refusal", |line| line.contains("5.4.5"));
    assert_eq!([count("logins"), count("quota")], [logins, 1]);
    fs::remove_file(smtp.file("quota")).unwrap();
    operate(&cluster, &["config", "set", "email.security", "STARTTLS"]).unwrap();
    assert_eq!(smtp.wait_for(2)["to"][0], "ann@example.org");
}

mod long {
    use super::*;

    /// Two servers die after the SMTP server has their email, but before they learn that.
    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    #[ignore = "long"]
    async fn five_mentions_make_one_email_although_servers_are_killed_in_turn() {
        let cluster = TestCluster::up(3);
        let smtp = Smtp::start(&cluster, "starttls");
        smtp.set_up_with_login(&cluster, &[]).unwrap();
        operate(&cluster, &["config", "set", "email.delay_seconds", "8"]).unwrap();
        let ann = user(&cluster, "ann").await;
        let bob = bob_with_address(&cluster, &smtp, "").await;
        fs::write(smtp.file("stall"), "").unwrap();
        let read = ann.send("tea", "@bob was read").await.unwrap();
        cluster.wait_converged();
        let room = read.room.unwrap();
        let account = ann.state().account.unwrap();
        bob.mark(&[(room, read.key.unwrap())]).await.unwrap();
        let mid = ann.send("tea", "@bob was deleted").await.unwrap().mid;
        ann.delete_message(Identity { room, account, mid }).await.unwrap();
        for n in 1..=5 {
            ann.send("tea", &format!("@bob mention {n}")).await.unwrap();
        }

        let mut ranked = cluster.names();
        let bob = bob.state().account.unwrap();
        ranked.sort_by_key(|name| {
            std::cmp::Reverse(rank_score(bob, &ServerName::new(name).unwrap()))
        });
        for (nth, server) in (2..).zip(&ranked[..2]) {
            smtp.wait_for(nth);
            cluster.ok(&["kill", server]);
        }
        fs::remove_file(smtp.file("stall")).unwrap();
        let text = smtp.wait_for(4)["text"].as_str().unwrap().to_owned();
        assert_eq!([" mention ", " was "].map(|it| text.matches(it).count()), [5, 0], "{text}");
        let ids =
            smtp.received().into_iter().skip(1).map(|it| it["headers"]["message-id"].to_string());
        assert_eq!(ids.collect::<BTreeSet<_>>().len(), 1);
    }
}
