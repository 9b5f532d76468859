//! Real IRC clients in tmux, talking with the web app while their server is killed.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::thread;

use chatty_tests::{IrcLine, LONG, Terminal, TestCluster, eventually};

const PASSWORD: &str = "correct-horse";

/// Passes one connection on to a server, and records the lines of both sides.
struct Relay {
    port: u16,
    lines: Arc<Mutex<Vec<IrcLine>>>,
}

impl Relay {
    fn start(server: SocketAddr) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let port = listener.local_addr().expect("its address").port();
        let lines: Arc<Mutex<Vec<IrcLine>>> = Arc::default();
        let recorded = lines.clone();
        thread::spawn(move || {
            let (client, _) = listener.accept().expect("a client");
            drop(listener);
            let server = TcpStream::connect(server).expect("the server listens");
            let copy = |from: &TcpStream, mut to: &TcpStream| {
                for line in BufReader::new(from).lines().map_while(Result::ok) {
                    recorded.lock().expect("no panic").push(IrcLine::parse(&line));
                    if to.write_all(format!("{line}\r\n").as_bytes()).is_err() {
                        break;
                    }
                }
                let _ = to.shutdown(Shutdown::Both);
            };
            thread::scope(|scope| {
                scope.spawn(|| copy(&client, &server));
                copy(&server, &client);
            });
        });
        Self { port, lines }
    }

    /// The messages that came before the last `PING` that the client answered.
    fn confirmed(&self) -> Vec<String> {
        let lines = self.lines.lock().expect("no panic");
        // Only the client's lines and the server's PINGs have no source.
        let is = |line: &IrcLine, command| line.source.is_empty() && line.command == command;
        let Some(pong) = lines.iter().rfind(|line| is(line, "PONG")) else { return Vec::new() };
        let before = lines.iter().take_while(|it| !(is(it, "PING") && it.text() == pong.text()));
        before.filter(|line| line.command == "PRIVMSG").map(|line| line.text().into()).collect()
    }
}

/// An IRC client that is logged in with SASL on `s1`, and also knows `s2`.
struct RealClient {
    name: &'static str,
    window: Terminal,
    relay: Relay,
    /// Its log of the lobby.
    log: PathBuf,
}

impl RealClient {
    fn irssi(cluster: &TestCluster, nick: &str) -> Self {
        let relay = Relay::start(cluster.irc_address("s1"));
        let home = cluster.folder().join("irssi");
        let window =
            Terminal::run(Command::new("irssi").args(["-!", "-n", nick, "--home"]).arg(&home));
        window.wait_for_text("(status)");
        let sasl =
            format!("-sasl_mechanism plain -sasl_username {nick}@irssi -sasl_password {PASSWORD}");
        for command in [
            format!("/network add {sasl} chatty"),
            format!("/server add -notls -network chatty 127.0.0.1 {}", relay.port),
            format!(
                "/server add -notls -network chatty 127.0.0.1 {}",
                cluster.irc_address("s2").port()
            ),
            "/set server_reconnect_time 3s".into(),
            format!("/set autolog_path {}/$0.log", home.display()),
            "/set autolog on".into(),
            format!("/connect 127.0.0.1 {}", relay.port),
        ] {
            window.send(&command);
        }
        Self { name: "irssi", window, relay, log: home.join("#lobby.log") }
    }

    fn weechat(cluster: &TestCluster, nick: &str) -> Self {
        let relay = Relay::start(cluster.irc_address("s1"));
        let home = cluster.folder().join("weechat");
        let second = cluster.irc_address("s2").port();
        let commands = [
            format!(
                "/server add chatty 127.0.0.1/{},127.0.0.1/{second} -notls -nicks={nick}",
                relay.port
            ),
            format!("/set irc.server.chatty.sasl_username {nick}@weechat"),
            format!("/set irc.server.chatty.sasl_password {PASSWORD}"),
            "/set irc.server.chatty.autoreconnect_delay 3".into(),
            "/set logger.file.flush_delay 0".into(),
            "/connect chatty".into(),
        ];
        let mut weechat = Command::new("weechat");
        let window = Terminal::run(weechat.args(["-r", &commands.join(";"), "--dir"]).arg(&home));
        Self { name: "weechat", window, relay, log: home.join("logs/irc.chatty.#lobby.weechatlog") }
    }

    /// Waits until its log contains this text, and returns the log.
    #[track_caller]
    fn wait_for_log(&self, text: &str) -> String {
        eventually(&format!("{} logs {text:?}", self.name), LONG, || {
            let log = fs::read_to_string(&self.log).unwrap_or_default();
            if log.contains(text) {
                Ok(log)
            } else {
                Err(format!("{log}\n{}", self.window.screen()))
            }
        })
    }

    fn send(&self, text: &str) {
        self.window.send(&format!("/msg #lobby {} {text}", self.name));
    }
}

fn numbered(number: u32) -> String {
    format!("message {number:02}")
}

mod long {
    use chatty_tests::Browser;
    use nix::sys::signal::Signal;

    use super::*;

    #[test]
    #[ignore = "long"]
    fn irssi_and_weechat_miss_nothing_when_their_server_is_killed() {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::up_with_irc(3);
        let password = cluster.folder().join("password");
        fs::write(&password, PASSWORD).unwrap();
        for user in ["ann", "bob"].map(|nick| cluster.user(nick)) {
            user.ok(&["join", "lobby"]);
            user.ok(&["register", "--password-file", password.to_str().unwrap()]);
        }
        let page = browser.open("cid", &cluster.web_address("s3"));
        page.join_as_guest("cid");
        let mut observer = cluster.irc("s3", "dan");
        observer.command("JOIN #lobby");
        let clients = [RealClient::irssi(&cluster, "ann"), RealClient::weechat(&cluster, "bob")];
        let talk = |text: &str| {
            for client in &clients {
                client.send(text);
                page.wait_for_text(&format!("{} {text}", client.name));
            }
        };

        clients.iter().for_each(|client| drop(client.wait_for_log("has joined")));
        (1..=10).for_each(|number| page.send(&numbered(number)));
        for client in &clients {
            // That can take two intervals between PINGs.
            eventually("the client confirms the messages", 2 * LONG, || {
                let confirmed = client.relay.confirmed();
                confirmed.contains(&numbered(10)).then_some(()).ok_or(format!("{confirmed:?}"))
            });
        }
        talk("is here");
        for number in 11..=40 {
            if number == 20 {
                cluster.signal("s1", Signal::SIGKILL);
            }
            page.send(&numbered(number));
        }
        clients.iter().for_each(|client| drop(client.wait_for_log(&numbered(40))));
        talk("is back");
        page.send("the end");

        for client in &clients {
            let log = client.wait_for_log("the end");
            let confirmed = client.relay.confirmed();
            let texts: Vec<String> = (1..=40).map(numbered).collect();
            let positions: Option<Vec<_>> = texts.iter().map(|text| log.find(text)).collect();
            assert!(positions.is_some_and(|it| it.is_sorted()), "missing or reordered:\n{log}");
            for text in texts.iter().filter(|text| confirmed.contains(text)) {
                assert_eq!(log.matches(text).count(), 1, "{text} was confirmed:\n{log}");
            }
            assert!(!log.contains("has quit"), "{log}");
        }
        observer.sync();
        let is_departure = |line: &&IrcLine| matches!(&*line.command, "QUIT" | "PART");
        assert_eq!(observer.transcript.iter().find(is_departure), None);
    }
}
