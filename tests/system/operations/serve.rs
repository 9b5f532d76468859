//! `chatty-server serve`, through the cases in `docs/operate/containers.md`.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt as _;
use std::path::PathBuf;
use std::process::{Child, Command};

use chatty_tests::{LONG, TestCluster, TestUser, eventually, http_get, programs};

const SECRET: &str = "0123456789abcdef0123456789abcdef";

/// Server `n` has the folder `sN` and the `n`th port, unless its variables say otherwise.
struct Servers {
    test: TestCluster,
    host: &'static str,
    running: BTreeMap<u16, Child>,
}

impl Servers {
    fn new() -> Self {
        Self { test: TestCluster::down(5), host: "127.0.0.1", running: BTreeMap::new() }
    }

    /// Three servers that started at once, with one message.
    fn up() -> Self {
        let mut servers = Self::new();
        (1..=3).for_each(|n| servers.start(n, &[]));
        servers.assert_one_cluster(&[]);
        servers.user(1).send("lobby", "first");
        servers.assert_one_cluster(&["first"]);
        servers
    }

    fn address(&self, n: u16) -> String {
        format!("{}:{}", self.host, self.test.base_port() + n - 1)
    }

    fn dir(&self, n: u16) -> PathBuf {
        self.test.folder().join(format!("s{n}"))
    }

    fn command(&self, n: u16, wrapper: &[&str], arguments: &[&str]) -> Command {
        let mut command = Command::new("setpriv");
        command
            .args(["--pdeathsig", "KILL"])
            .args(wrapper)
            .arg(programs().join("chatty-server"))
            .args(arguments);
        command
            .env_clear()
            .env("PATH", std::env::var_os("PATH").unwrap_or_default())
            .env("CHATTY_DIR", self.dir(n));
        command
            .env("CHATTY_ADDRESS", self.address(n))
            .env("CHATTY_PEERS", [1, 2, 3].map(|n| self.address(n)).join(", "));
        command.envs([("CHATTY_SECRET", SECRET), ("CHATTY_REPLACE_AFTER", "1")]);
        command
    }

    fn start(&mut self, n: u16, variables: &[(&str, &str)]) {
        self.start_inside(n, &[], variables);
    }

    fn start_inside(&mut self, n: u16, wrapper: &[&str], variables: &[(&str, &str)]) {
        self.kill(n);
        let log = File::create(self.dir(n).with_extension("log")).expect("a log");
        let mut command = self.command(n, wrapper, &["serve"]);
        command.envs(variables.iter().copied()).stdout(log.try_clone().expect("a log")).stderr(log);
        self.running.insert(n, command.spawn().expect("it runs"));
    }

    fn kill(&mut self, n: u16) {
        if let Some(mut child) = self.running.remove(&n) {
            child.kill().and_then(|()| child.wait()).expect("it ends");
        }
    }

    /// Kills a server and takes its volume away.
    fn lose(&mut self, n: u16) {
        self.kill(n);
        fs::rename(self.dir(n), self.dir(n).with_extension("lost")).expect("it has a folder");
    }

    fn return_volume(&mut self, n: u16) {
        self.kill(n);
        fs::remove_dir_all(self.dir(n)).expect("it has a folder");
        fs::rename(self.dir(n).with_extension("lost"), self.dir(n)).expect("it was lost");
        self.start(n, &[]);
    }

    fn log(&self, n: u16) -> String {
        fs::read_to_string(self.dir(n).with_extension("log")).unwrap_or_default()
    }

    #[track_caller]
    fn wait_for_log(&self, n: u16, text: &str) {
        eventually(text, LONG, || {
            self.log(n).contains(text).then_some(()).ok_or_else(|| self.log(n))
        });
    }

    /// Waits for a server to say why it waits, and checks that it has set nothing up.
    #[track_caller]
    fn assert_waits(&self, n: u16, reason: &str) {
        self.wait_for_log(n, reason);
        assert!(!self.dir(n).join("server.toml").exists());
    }

    fn run(&self, n: u16, arguments: &[&str]) -> Result<String, String> {
        chatty_tests::system::output(&mut self.command(n, &[], arguments))
    }

    /// A user who knows only this server, once it is ready.
    #[track_caller]
    fn user(&self, n: u16) -> TestUser {
        eventually("it is ready", LONG, || {
            self.run(n, &["status", "--ready"]).map_err(|_| self.log(n))
        });
        TestUser::new(self.test.folder(), self.run(n, &["url"]).expect("a URL").trim(), "ann")
            .on(&self.address(n))
    }

    #[track_caller]
    fn assert_one_cluster(&self, messages: &[&str]) {
        eventually("all three are in one cluster", LONG, || {
            let urls = [1, 2, 3].map(|n| self.run(n, &["url"]).unwrap_or_default());
            let is_one =
                urls.iter().all(|url| *url == urls[0] && url.matches(self.host).count() == 3);
            let is_linked = is_one && self.user(1).run(&["verify"]).status.success();
            is_linked
                .then_some(())
                .ok_or_else(|| format!("{urls:?}\n{}", [1, 2, 3].map(|n| self.log(n)).join("\n")))
        });
        for n in 1..=3 {
            assert!(
                self.run(n, &["status"])
                    .is_ok_and(|it| it.starts_with(&format!("s{n} is running")))
            );
            assert_eq!(self.user(n).history("lobby"), messages);
            assert!(!self.log(n).contains("/server/") && !self.log(n).contains(SECRET));
        }
    }
}

impl Drop for Servers {
    fn drop(&mut self) {
        (1..=5).for_each(|n| self.kill(n));
    }
}

#[test]
fn status_uses_the_host_names_in_a_given_server_folder() {
    let cluster = TestCluster::up(1);
    let folder = cluster.folder().join("volume");
    let url = cluster.run_server_command_on("s1", "url", &[]).unwrap();
    let url = url.trim().replace("127.0.0.1", "localhost");
    fs::create_dir_all(folder.join("data")).unwrap();
    fs::write(folder.join("data/cluster-url.json"), format!("{url:?}")).unwrap();
    let status = cluster.user("ann").at(folder.to_str().unwrap()).ok(&["status"]);
    assert_eq!(status[0]["address"], format!("localhost:{}", cluster.base_port()));
}

#[test]
fn first_server_without_its_volume_never_creates_a_second_cluster() {
    let mut servers = Servers::up();
    servers.lose(1);
    servers.start(1, &[]);
    servers.assert_one_cluster(&["first"]);

    (1..=3).for_each(|n| servers.kill(n));
    fs::remove_dir_all(servers.dir(1)).unwrap();
    servers.start(1, &[]);
    servers.assert_waits(1, "a new cluster needs all of them");
    (2..=3).for_each(|n| servers.start(n, &[]));
    servers.assert_one_cluster(&["first"]);
}

#[test]
fn removed_server_stays_out_until_it_is_told_to_rejoin() {
    let mut servers = Servers::up();
    servers.run(1, &["remove", "s3"]).unwrap();
    servers.wait_for_log(3, "CHATTY_REJOIN=yes");
    servers.start(3, &[]);
    servers.wait_for_log(3, "stays out");
    servers.run(3, &["status", "--ready"]).unwrap_err();
    servers.start(3, &[("CHATTY_REJOIN", "yes")]);
    servers.assert_one_cluster(&["first"]);
}

#[test]
fn cluster_is_created_on_request_grows_beyond_its_list_and_is_scaled_down() {
    let mut servers = Servers::new();
    let variables = |instance| {
        [("CHATTY_CREATE", "on-request"), ("CHATTY_DRAIN", "20"), ("CHATTY_INSTANCE", instance)]
    };
    (1..=4).for_each(|n| servers.start(n, &variables("first")));
    (1..=4).for_each(|n| servers.assert_waits(n, "run `chatty-server create`"));
    let with_wrong_secret = |servers: &Servers, arguments: &[&str]| {
        let mut command = servers.command(5, &[], &[arguments, &["--limit", "0"]].concat());
        let error = chatty_tests::system::output(command.env("CHATTY_SECRET", SECRET.repeat(2)));
        assert!(error.as_ref().is_err_and(|it| it.contains("another CHATTY_SECRET")), "{error:?}");
    };
    with_wrong_secret(&servers, &["create"]);
    assert!(servers.run(5, &["create", "--until", "1"]).unwrap_err().contains("has passed"));
    servers.run(5, &["create", "--set", "calls=no"]).unwrap();
    eventually("the new chat has its setting", LONG, || {
        let value = servers.run(2, &["config", "get", "calls"])?;
        (value.trim() == "no").then_some(()).ok_or(value)
    });
    servers.user(4).send("lobby", "first");

    let leavers = [servers.address(4), servers.address(5)];
    let scale_down = ["scale-down", &leavers[0], &leavers[1]];
    with_wrong_secret(&servers, &scale_down);
    servers.run(5, &scale_down).unwrap();
    servers.wait_for_log(4, "stays out");
    servers.assert_one_cluster(&["first"]);
    servers.start(4, &variables("first"));
    servers.wait_for_log(4, "stays out");
    servers.start(4, &variables("second"));
    assert_eq!(servers.user(4).history("lobby"), ["first"]);

    // Of the listed servers, only two are left. It needs the third answer from s4.
    servers.lose(1);
    servers.start(1, &variables("second"));
    assert_eq!(servers.user(1).history("lobby"), ["first"]);

    let key = servers.dir(2).join("data/authority.key");
    fs::set_permissions(&key, fs::Permissions::from_mode(0o660)).unwrap();
    let pid = servers.running[&2].id().to_string();
    assert!(Command::new("kill").arg(pid).status().unwrap().success());
    servers.wait_for_log(2, "drained: no clients are left");
    servers.start(2, &variables("second"));
    servers.user(2);
    assert_eq!(key.metadata().unwrap().permissions().mode() & 0o777, 0o600);
}

#[test]
fn second_server_at_an_address_neither_creates_nor_replaces() {
    let mut servers = Servers::new();
    (1..=2).for_each(|n| servers.start(n, &[]));
    servers.assert_waits(1, &format!("empty\n  {}", servers.address(3)));
    servers.start(4, &[("CHATTY_ADDRESS", &servers.address(1))]);
    servers.assert_waits(4, "it waits for another server with this CHATTY_ADDRESS");
    servers.kill(4);
    servers.start(3, &[]);
    servers.assert_one_cluster(&[]);
    servers.start(4, &[("CHATTY_ADDRESS", &servers.address(1))]);
    servers.assert_waits(4, "s1 is running at");
}

#[test]
fn wrong_secret_or_list_is_named_and_admits_nobody() {
    let mut servers = Servers::new();
    let wrong = [("CHATTY_SECRET", &*SECRET.to_uppercase())];
    servers.start(1, &[]);
    servers.start(2, &[("CHATTY_PEERS", &[3, 2, 1].map(|n| servers.address(n)).join(","))]);
    servers.start(3, &wrong);
    servers.assert_waits(1, "another CHATTY_SECRET");
    servers.assert_waits(1, "its CHATTY_PEERS is");
    servers.start(1, &[("CHATTY_PEERS", "")]);
    servers.assert_waits(3, &format!("{}: it has another CHATTY_SECRET", servers.address(1)));
}

#[test]
fn secret_from_before_new_keys_admits_nobody() {
    let mut servers = Servers::new();
    let first = servers.address(1);
    servers.start(1, &[("CHATTY_PEERS", &first)]);
    servers.user(1);
    servers.run(1, &["recover", "--new-keys"]).unwrap();
    servers.start(2, &[]);
    servers.assert_waits(2, "retired CHATTY_SECRET");
    let new_secret = SECRET.to_uppercase();
    (1..=3).for_each(|n| servers.start(n, &[("CHATTY_SECRET", &new_secret)]));
    servers.assert_one_cluster(&[]);
}

#[test]
fn one_server_grows_to_three_and_shows_the_owner_link_only_until_it_is_used() {
    let mut servers = Servers::new();
    servers.start(1, &[("CHATTY_PEERS", ""), ("CHATTY_SECRET", "")]);
    servers.wait_for_log(1, "/own/");
    servers
        .user(1)
        .ok(&["own", servers.log(1).split_whitespace().find(|it| it.contains("/own/")).unwrap()]);
    servers.user(1).send("lobby", "alone");
    servers.lose(1);
    // A secret file as Notepad saves it.
    let file = servers.test.folder().join("secret.txt");
    fs::write(&file, format!("\u{feff}{SECRET}\r\n")).unwrap();
    (1..=3).for_each(|n| {
        servers.start(
            n,
            &[
                ("CHATTY_CREATE", "no"),
                ("CHATTY_SECRET", ""),
                ("CHATTY_SECRET_FILE", file.to_str().unwrap()),
            ],
        )
    });
    (1..=3).for_each(|n| servers.assert_waits(n, "CHATTY_CREATE"));
    servers.return_volume(1);
    servers.assert_one_cluster(&["alone"]);
    servers.wait_for_log(1, "The cluster's URL");
    assert!(!servers.log(1).contains("own/"));
}

#[test]
fn all_addresses_change_and_a_proxy_is_added() {
    let mut servers = Servers::up();
    (1..=3).for_each(|n| servers.kill(n));
    servers.host = "127.0.0.2";
    for n in 1..=3 {
        // Only on loopback does a server listen on a single address.
        let file = servers.dir(n).join("server.toml");
        fs::write(&file, fs::read_to_string(&file).unwrap().replace("127.0.0.1", servers.host))
            .unwrap();
        servers.start(
            n,
            &[("CHATTY_PROXY", "127.0.0.1"), ("CHATTY_WEB_ADDRESS", "https://chat.example.org")],
        );
    }
    servers.assert_one_cluster(&["first"]);
    assert!(
        http_get(servers.test.base_port(), "/cluster.json", &[])
            .unwrap()
            .1
            .contains("https://chat.example.org")
    );
}

#[test]
fn two_clusters_with_one_secret_are_reported_and_keep_their_data() {
    let mut servers = Servers::new();
    for n in 1..=2 {
        servers.start(n, &[("CHATTY_PEERS", "")]);
        servers.user(n).send("lobby", &n.to_string());
        servers.start(n, &[]);
        servers.user(n);
    }
    servers.start(3, &[]);
    servers.assert_waits(3, "belong to two clusters");
    for n in 1..=2 {
        eventually("health reports it", LONG, || {
            let (_, health) = http_get(servers.test.base_port() + n - 1, "/health", &[])?;
            health.contains("second_cluster").then_some(()).ok_or(health)
        });
        assert_eq!(servers.user(n).history("lobby"), [n.to_string()]);
    }
}

#[test]
fn wrong_variable_is_named_and_changes_nothing() {
    let servers = Servers::new();
    for (name, value) in [
        ("CHATTY_ADRESS", "s1"),
        ("CHATTY_ADDRESS", ""),
        ("CHATTY_ADDRESS", "https://s1"),
        ("CHATTY_PEERS", "127.0.0.8,127.0.0.9"),
        ("CHATTY_PEERS", "a b"),
        ("CHATTY_SECRET", ""),
        ("CHATTY_SECRET", "hunter2"),
        ("CHATTY_SECRET_FILE", "missing"),
        ("CHATTY_CREATE", "maybe"),
        ("CHATTY_ACME", "maybe"),
        ("CHATTY_ACME", "yes"),
        ("CHATTY_ACME_EMAIL", "nobody"),
        ("CHATTY_GUESTS", "all"),
        ("CHATTY_PROXY", "0.0.0.0/0"),
        ("CHATTY_WEB_PORT", "http"),
        ("CHATTY_PUBLIC", "https://chat"),
    ] {
        let done =
            servers.command(1, &["timeout", "60"], &["serve"]).env(name, value).output().unwrap();
        let error = String::from_utf8_lossy(&done.stderr);
        assert!(
            matches!(done.status.code(), Some(1 | 2))
                && error.contains(name)
                && !error.contains("hunter2"),
            "{name}={value}: {error}"
        );
        assert!(!servers.dir(1).exists(), "{name}={value}");
    }
}

#[test]
fn empty_server_with_backups_waits_and_is_restored_and_restarted_in_its_own_process() {
    let mut servers = Servers::new();
    let backups = servers.test.folder().join("backups");
    let alone = format!("'{},'", servers.address(1));
    fs::create_dir(&backups).unwrap();
    let backups = backups.to_str().unwrap();
    let monitoring = servers.address(4);
    let variables = [
        ("CHATTY_PEERS", &*alone),
        ("CHATTY_BACKUPS", backups),
        ("CHATTY_GUESTS", "\"True\""),
        ("CHATTY_MONITORING", &monitoring),
        ("CHATTY_LOG_LEVEL", "debug"),
    ];
    servers.start(1, &variables);
    servers.user(1).send("lobby", "first");
    assert_eq!(http_get(servers.test.base_port() + 3, "/health", &[]).unwrap().0, 200);
    servers.run(1, &["backup", "--with-keys", "--out", &format!("{backups}/first")]).unwrap();
    servers.lose(1);
    servers.start(1, &[&variables[..], &[("CHATTY_NAME", "other")]].concat());
    servers.assert_waits(1, "there are backups in");
    let local = TestUser::new(servers.test.folder(), servers.dir(1).to_str().unwrap(), "ann");
    eventually("health says what it waits for", LONG, || {
        let report = format!("{:?}", local.run(&["health"]).objects);
        report.contains("chatty-server recover --from").then_some(()).ok_or(report)
    });

    servers.run(1, &["recover", "--from", backups]).unwrap();
    servers.wait_for_log(1, "CHATTY_NAME only applies to a new server");
    servers.run(1, &["restart"]).unwrap();
    assert!(servers.running.get_mut(&1).unwrap().try_wait().unwrap().is_none(), "serve has ended");
    assert!(!servers.dir(1).join("log").exists(), "a second process was started");
    assert_eq!(servers.user(1).history("lobby"), ["first"]);
    local.ok(&["health"]);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn each_is_killed_at_every_step() {
        let mut servers = Servers::new();
        (2..=3).for_each(|n| servers.start(n, &[]));
        // Each step ends with a rename. The server is killed at its first, then at its second, and so on.
        let start_with_kills = |servers: &mut Servers, n| {
            for step in 1.. {
                let inject = format!("inject=/^rename:signal=KILL:when={step}");
                servers.start_inside(
                    n,
                    &["strace", "-D", "-o", "/dev/null", "-e", "trace=/^rename", "-e", &inject],
                    &[],
                );
                let was_killed = eventually("it is killed or runs", LONG, || {
                    let has_ended = servers.running.get_mut(&n).unwrap().try_wait().unwrap();
                    assert!(has_ended.is_none_or(|it| it.code().is_none()), "{}", servers.log(n));
                    (has_ended.is_some() || servers.log(n).contains("listens on"))
                        .then_some(has_ended.is_some())
                        .ok_or_else(|| servers.log(n))
                });
                if !was_killed {
                    return assert!(step > 8, "{step}");
                }
            }
        };
        start_with_kills(&mut servers, 1);
        servers.user(1).send("lobby", "first");
        for n in 2..=3 {
            servers.assert_one_cluster(&["first"]);
            servers.lose(n);
            start_with_kills(&mut servers, n);
        }
        servers.assert_one_cluster(&["first"]);
    }

    #[test]
    #[ignore = "long"]
    fn missing_volume_returns_with_its_messages_before_or_after_it_was_replaced() {
        let mut servers = Servers::up();
        servers.lose(3);
        servers.start(3, &[("CHATTY_REPLACE_AFTER", "")]);
        servers.assert_waits(3, "once a majority has missed it for 120 s");
        servers.return_volume(3);
        servers.assert_one_cluster(&["first"]);
        assert!(!servers.log(3).contains("Joined"));

        (1..=2).for_each(|n| servers.kill(n));
        servers.user(3).send("lobby", "only on s3");
        servers.lose(3);
        (1..=3).for_each(|n| servers.start(n, &[]));
        servers.assert_one_cluster(&["first"]);
        servers.return_volume(3);
        servers.assert_one_cluster(&["first", "only on s3"]);
    }

    #[test]
    #[ignore = "long"]
    fn servers_start_in_any_order() {
        for order in [[1, 2, 3], [3, 1, 2], [2, 3, 1]] {
            let mut servers = Servers::new();
            for n in order {
                servers.start(n, &[]);
                if n != order[2] {
                    servers.assert_waits(n, "Waiting: no peer answers as a member");
                }
            }
            servers.assert_one_cluster(&[]);
        }
    }

    #[test]
    #[ignore = "long"]
    fn two_without_their_volumes_wait_for_a_recovery() {
        let mut servers = Servers::up();
        servers.kill(3);
        (1..=2).for_each(|n| servers.lose(n));
        (1..=2).for_each(|n| servers.start(n, &[]));
        servers.assert_waits(1, &format!("empty\n  {}", servers.address(3)));
        servers.start(3, &[]);
        (1..=2).for_each(|n| servers.assert_waits(n, "chatty-server recover --lost s1,s2"));
        servers.run(3, &["recover", "--lost", "s1,s2"]).unwrap();
        servers.assert_one_cluster(&["first"]);
    }
}

#[test]
fn restore_of_another_servers_backup_takes_the_address_of_the_waiting_one() {
    let mut servers = Servers::up();
    let backup = servers.test.folder().join("backup").display().to_string();
    servers.run(3, &["backup", "--with-keys", "--out", &backup]).unwrap();
    (1..=3).for_each(|n| servers.lose(n));
    servers.start(1, &[("CHATTY_CREATE", "no")]);
    servers.wait_for_log(1, "Waiting");
    let mut restore = servers.command(1, &[], &["recover", "--from", &backup]);
    chatty_tests::system::succeed(restore.env_remove("CHATTY_ADDRESS")).unwrap();
    assert_eq!(servers.user(1).history("lobby"), ["first"]);
}
