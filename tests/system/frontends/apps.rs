//! Apps, with Slack's own libraries. The programs are in `tests/apps`.

mod events;
mod directory;
mod forms;
mod honest_ok;
mod rate_limit;
mod unused_arguments;
mod web_api;
mod webhook_ids;

use std::net::{Shutdown, TcpListener, TcpStream};
use std::process::{Child, Command, Stdio};

use chatty_tests::{
    LONG, Terminal, TestCluster, TestUser, eventually, http_request, repository, text,
};
use nix::sys::signal::Signal;
use serde_json::{Value, json};

struct Team {
    cluster: TestCluster,
    /// The owner, at the third server.
    ann: TestUser,
    app: Value,
    /// Leads to the first server that is running, like a name that they share.
    api_url: String,
}

struct Bot(Child);

impl Drop for Bot {
    fn drop(&mut self) {
        _ = self.0.kill();
        _ = self.0.wait();
    }
}

fn forward(to: [String; 3]) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/api/", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            let Some(server) = to.iter().find_map(|address| TcpStream::connect(address).ok())
            else {
                continue;
            };
            for (from, to) in [(&client, &server), (&server, &client)] {
                let mut from = from.try_clone().unwrap();
                let mut to = to.try_clone().unwrap();
                to.set_nodelay(true).unwrap();
                std::thread::spawn(move || {
                    _ = std::io::copy(&mut from, &mut to);
                    _ = to.shutdown(Shutdown::Both);
                });
            }
        }
    });
    url
}

impl Team {
    fn new() -> Self {
        let cluster = TestCluster::up(3);
        let ann = cluster.owner("ann").on("s3");
        ann.ok(&["join", "ops"]);
        let app = ann.ok(&["app", "create", "deploy", "--command", "/deploy"]).remove(0);
        ann.ok(&["app", "add", "deploy", "ops"]);
        cluster.wait_converged();
        let api_url = forward(["s1", "s2", "s3"].map(|server| cluster.address(server).to_string()));
        Self { cluster, ann, app, api_url }
    }

    fn command(&self, program: &str, file: &str) -> Command {
        let mut command = Command::new(program);
        command
            .arg(repository().join("tests/apps").join(file))
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap());
        command
            .env("PYTHONPATH", repository().join("target/tools/bolt"))
            .env("SLACK_API_URL", &self.api_url);
        for key in ["bot_token", "app_token", "signing_secret"] {
            command.env(format!("SLACK_{}", key.to_uppercase()), self.app[key].as_str().unwrap());
        }
        command
    }

    fn start(&self, program: &str, file: &str) -> Bot {
        let bot = Bot(self.command(program, file).spawn().unwrap());
        self.wait_connected();
        bot
    }

    fn wait_connected(&self) {
        eventually("a socket", LONG, || {
            let app = self.ann.ok(&["app", "list"]).remove(0);
            (app["state"] == "connected").then_some(()).ok_or(app.to_string())
        });
    }

    fn history(&self) -> Vec<Value> {
        self.ann.ok(&["history", "ops", "--last", "500"])
    }

    fn count(&self, start: &str) -> usize {
        self.history().iter().filter(|message| text(message).starts_with(start)).count()
    }

    /// Waits for the answer to a message, and so for everything that the bot got earlier.
    fn echo(&self, word: &str) {
        self.ann.send("ops", &format!("echo {word}"));
        self.wait_for(&format!("echoed {word}"), 1);
    }

    fn wait_for(&self, start: &str, count: usize) {
        eventually(start, 2 * LONG, || {
            (self.count(start) >= count)
                .then_some(())
                .ok_or_else(|| format!("{:?}", self.ann.history("ops")))
        });
    }

    /// Ann's terminal, with the bot's question and its button.
    fn ask_to_deploy(&self) -> Terminal {
        let terminal = Terminal::start(&self.ann);
        terminal.wait_for_text("ops");
        terminal.send("/join ops");
        terminal.type_text("/deploy web");
        terminal.wait_for_text("sends to the app deploy");
        terminal.press("Enter");
        for shown in ["Asking the room", "Only you can see this", "Deploy web?", "[Approve]"] {
            terminal.wait_for_text(shown);
        }
        terminal
    }

    fn approve(&self, terminal: &Terminal) {
        terminal.send("/click approve");
        terminal.wait_for_text("@ann approved web");
        terminal.wait_for_absence("[Approve]");
        assert_eq!([self.count("@ann approved web"), self.count("Asking")], [1, 0]);
    }

    fn use_everything(&self) {
        self.echo("a < b & **c**");
        self.ann.send("ops", "@deploy show us");
        self.wait_for("ann has 4 messages, 2 in a thread", 1);
        let history = self.history();
        assert_eq!([&history[1]["thread"], &history[1]["bot"]], [&history[0]["mid"], &json!(true)]);
        assert_eq!(history[2]["reactions"][0]["emoji"], "👀");
        assert_eq!(
            [&history[4]["file"]["caption"], &history[4]["file"]["size"]],
            [&json!("the **log**"), &json!(11)]
        );
        self.approve(&self.ask_to_deploy());
    }

    fn call(&self, method: &str, token: &str, body: &str) -> Value {
        let header = format!("Authorization: Bearer {token}");
        let response =
            http_request("POST", &format!("{}{method}", self.api_url), &[&header], body.as_bytes());
        assert_eq!(response.status, 200, "{}", response.text());
        response.json()
    }
}

#[test]
fn bolt_for_python_uses_everything() {
    let team = Team::new();
    let _bot = team.start("python3", "bot.py");
    team.use_everything();

    let terminal = Terminal::start(&team.ann);
    terminal.wait_for_text("ops");
    terminal.send("/join ops");
    terminal.send("/deploy rows");
    for row in ["alpha [Delete 1]", "gamma [Delete 2]"] {
        terminal.wait_for_text(row);
    }
    terminal.send("/click delete");
    terminal.wait_for_text("Several buttons say that");
    terminal.type_text(" 2");
    terminal.press("Enter");
    team.wait_for("deleted gamma", 1);
    terminal.send("/deploy form");
    terminal.wait_for_text("deploy has opened a form");
    assert_eq!(team.count("deleted"), 1);
}

#[test]
fn bad_calls_get_slacks_errors_and_administrators_see_the_last() {
    let team = Team::new();
    let token = team.app["bot_token"].as_str().unwrap();
    let long = |bytes| format!("channel=ops&text={}", "x".repeat(bytes));
    let buttons = json!({ "channel": "ops", "blocks": [{ "type": "actions", "elements": vec![json!({ "type": "button", "text": "a" }); 26] }] });
    assert_eq!(team.call("rtm.connect", token, "")["error"], "unknown_method");
    assert_eq!(team.ann.ok(&["app", "list"])[0]["refused"]["error"], "rtm.connect: unknown_method");
    for (method, body, code) in [
        ("chat.postMessage", "{", "invalid_json"),
        ("chat.postMessage", "text=a", "invalid_arguments"),
        ("chat.postMessage", "channel=ops", "no_text"),
        ("chat.postMessage", "channel=nowhere&text=a", "channel_not_found"),
        ("chat.postMessage", "channel=ops&blocks=[", "invalid_blocks_format"),
        ("chat.postMessage", &buttons.to_string(), "invalid_blocks"),
        ("chat.postMessage", &long(20_000), "msg_too_long"),
        ("chat.postMessage", &long(600_000), "msg_too_long"),
        ("chat.update", "channel=ops&ts=1.234&text=a", "message_not_found"),
        ("conversations.history", "channel=ops&cursor=x", "invalid_cursor"),
        ("users.info", "user=ann", "user_not_found"),
    ] {
        assert_eq!(team.call(method, token, body)["error"], code, "{method}");
    }
    for method in [
        "team.info",
        "users.list",
        "users.conversations",
        "conversations.list",
        "conversations.info",
        "conversations.members",
        "conversations.join",
    ] {
        assert_eq!(team.call(method, token, "channel=%23ops")["ok"], true, "{method}");
    }
    let new = team.ann.ok(&["app", "replace-tokens", "deploy"]).remove(0);
    let new = new["bot_token"].as_str().unwrap();
    assert_eq!(
        [&team.call("auth.test", token, "")["error"], &team.call("auth.test", new, "")["user"]],
        ["invalid_auth", "deploy"]
    );
    team.ann.ok(&["app", "remove", "deploy"]);
    assert_eq!(team.call("auth.test", new, "")["error"], "invalid_auth");
    team.ann.ok(&["app", "create", "deploy"]);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn bolt_for_javascript_uses_everything() {
        let team = Team::new();
        let _bot = team.start("node", "bot.js");
        team.use_everything();
    }

    #[test]
    #[ignore = "long"]
    fn preloads_override_a_programs_own_address() {
        let team = Team::new();
        let python = "import os, slack_sdk; print(slack_sdk.WebClient(os.environ['SLACK_BOT_TOKEN'], base_url='http://127.0.0.1:9/').auth_test()['user'])";
        let node = "new (require('@slack/web-api').WebClient)(process.env.SLACK_BOT_TOKEN, { slackApiUrl: 'http://127.0.0.1:9/', \
                    retryConfig: { retries: 0 } }).auth.test().then(({ user }) => console.log(user))";
        let folder = team.cluster.folder();
        for (program, language, file, arguments) in [
            ("python3", "python", "sitecustomize.py", ["-c", python]),
            ("node", "node", "preload.cjs", ["-e", node]),
        ] {
            std::fs::write(folder.join(file), text(&team.ann.ok(&["app", "preload", language])[0]))
                .unwrap();
            let output = Command::new(program)
                .args(arguments)
                .current_dir(repository().join("tests/apps"))
                .env("PYTHONPATH", format!("{}:../../target/tools/bolt", folder.display()))
                .env("NODE_OPTIONS", format!("--require {:?}", folder.join("preload.cjs")))
                .env("SLACK_API_URL", &team.api_url)
                .env("SLACK_BOT_TOKEN", team.app["bot_token"].as_str().unwrap())
                .output()
                .unwrap();
            assert_eq!(output.stdout, b"deploy\n", "{output:?}");
        }
    }

    #[test]
    #[ignore = "long"]
    fn request_url_gets_signed_commands_and_clicks() {
        let team = Team::new();
        let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
        let config = team.cluster.server("s3").config();
        let words = [
            "config",
            "set",
            "apps.private_hosts",
            &address.to_string(),
            "--config",
            config.to_str().unwrap(),
        ];
        assert!(team.cluster.run_server_command(&words).status.success());
        team.ann.ok(&[
            "app",
            "change",
            "deploy",
            "--url",
            &format!("http://{address}/slack/events"),
        ]);
        let _bot = Bot(team
            .command("python3", "bot.py")
            .env("PORT", address.port().to_string())
            .spawn()
            .unwrap());
        eventually("the bot", LONG, || {
            TcpStream::connect(address).map_err(|error| error.to_string())
        });
        team.approve(&team.ask_to_deploy());
    }

    #[test]
    #[ignore = "long"]
    fn each_message_is_answered_once_across_a_kill_and_a_rolling_restart() {
        let team = Team::new();
        let _bot = team.start("node", "bot.js");
        team.cluster.ok(&["kill", "s1"]);
        for nth in 0..50 {
            team.ann.send("ops", &format!("echo missed {nth}"));
        }
        team.wait_for("echoed missed", 50);
        team.cluster.ok(&["start", "s1"]);
        for server in ["s2", "s1"] {
            team.echo(server);
            team.cluster.ok(&["stop", server]);
            team.cluster.ok(&["start", server]);
        }
        team.echo("last");
        assert_eq!(team.count("echoed"), 53);
    }

    #[test]
    #[ignore = "long"]
    fn replay_has_nothing_from_a_private_room_that_the_app_has_lost() {
        let team = Team::new();
        team.ann.ok(&["join", "den"]);
        team.ann.ok(&["room", "den", "--invited"]);
        team.ann.ok(&["app", "add", "deploy", "den"]);
        let first = team.start("node", "bot.js");
        team.echo("first");
        drop(first);
        team.ann.send("den", "echo secret before");
        team.ann.ok(&["kick", "den", "deploy"]);
        team.ann.send("den", "echo secret after");
        team.ann.send("ops", "echo missed");
        team.cluster.wait_converged();

        let mut bot = Bot(team.command("node", "bot.js").stdout(Stdio::piped()).spawn().unwrap());
        let output = bot.0.stdout.take().unwrap();
        team.wait_for("echoed missed", 1);
        drop(bot);
        let heard = std::io::read_to_string(output).unwrap();
        assert!(heard.contains("heard missed") && !heard.contains("secret"), "{heard}");
    }

    #[test]
    #[ignore = "long"]
    fn click_that_cannot_reach_the_bot_fails_and_never_runs() {
        let team = Team::new();
        let _bot = team.start("node", "bot.js");
        let terminal = team.ask_to_deploy();
        team.cluster.signal("s1", Signal::SIGSTOP);
        terminal.send("/click approve");
        terminal.wait_for_text("deploy didn't answer in time");
        team.cluster.signal("s1", Signal::SIGCONT);
        team.echo("back");
        assert_eq!(team.count("@ann approved"), 0);
        team.wait_connected();
        team.approve(&terminal);
    }
}
