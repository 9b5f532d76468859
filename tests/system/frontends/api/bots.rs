//! The bots in `docs/integrate/api.md` work.

use std::fs;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command, Stdio};

use chatty_tests::{LONG, TestCluster, TestUser, code_blocks, eventually, repository};
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;

/// A bot and its child processes.
struct Bot(Child);

impl Bot {
    /// Runs the only block with this info string, in the lobby.
    fn start(cluster: &TestCluster, info: &str, program: &str) -> Self {
        let page = fs::read_to_string(repository().join("docs/integrate/api.md")).unwrap();
        let block = code_blocks(&page).into_iter().find(|block| block.info == info).unwrap();
        assert!(block.code.lines().count() <= 20);
        let user = cluster.user("pong");
        user.ok(&["join", "lobby"]);
        let token = user.ok(&["token", "create", "pong"])[0]["token"].as_str().unwrap().to_owned();
        let servers = cluster.names().into_iter().map(|name| cluster.web_address(&name));
        let servers: Vec<String> = servers.collect();
        let mut command = Command::new(program);
        command.args(["-c", &block.code]).env("TOKEN", token).env("no_proxy", "*");
        command.env("API", format!("{}/api/v1", servers[0])).env("SERVERS", servers.join(" "));
        Self(command.stdout(Stdio::null()).process_group(0).spawn().unwrap())
    }
}

impl Drop for Bot {
    fn drop(&mut self) {
        let _ = killpg(Pid::from_raw(self.0.id().try_into().unwrap()), Signal::SIGKILL);
        let _ = self.0.wait();
    }
}

/// The IDs of the messages that the bot has replied to.
fn answered(user: &TestUser) -> Vec<String> {
    let history = user.ok(&["history", "lobby", "--last", "1000"]);
    let replies = history.iter().filter(|message| message["text"] == "/notice pong");
    replies.map(|reply| reply["reply_to"].to_string()).collect()
}

/// Sends pings until the bot has connected and replies.
fn wait_for_pong(user: &TestUser) {
    eventually("a reply", LONG, || {
        user.send("lobby", "ping");
        if answered(user).is_empty() { Err("none".into()) } else { Ok(()) }
    });
}

#[test]
fn curl_bot_replies() {
    let cluster = TestCluster::up(1);
    let _bot = Bot::start(&cluster, "sh bot", "bash");
    wait_for_pong(&cluster.user("ann"));
}

#[test]
fn python_bot_replies_once_to_what_was_sent_while_its_server_was_dead() {
    let cluster = TestCluster::up(3);
    let _bot = Bot::start(&cluster, "python bot", "python3");
    let ann = cluster.user("ann").on("s3");
    wait_for_pong(&ann);
    cluster.signal("s1", Signal::SIGKILL);
    let ping = ann.send("lobby", "ping")["mid"].to_string();
    let mut replies = eventually("the reply", LONG, || {
        Some(answered(&ann)).filter(|replies| replies.contains(&ping)).ok_or("none".into())
    });
    replies.sort();
    assert!(replies.windows(2).all(|pair| pair[0] != pair[1]), "{replies:?}");
}
