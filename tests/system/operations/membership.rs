//! `chatty-server new`, `join`, `invite`, `remove` and `set-address` on loopback.

use std::fs;
use std::io::Write as _;
use std::process::{Child, Command, Output, Stdio};

use chatty_tests::{
    LONG, TestCluster, TestUser, eventually, http_get, processes_of, programs, texts,
};
use nix::sys::signal::Signal;

/// A cluster made by `new`. Server `n` has the folder `sN` and the `n`th port, whatever its name.
struct Cluster {
    test: TestCluster,
    /// What `new` printed.
    links: String,
}

fn printed(done: &Output) -> String {
    [&done.stdout, &done.stderr].map(|bytes| String::from_utf8_lossy(bytes)).concat()
}

#[track_caller]
fn ok(done: Output) -> String {
    assert!(done.status.success(), "{}", printed(&done));
    printed(&done)
}

#[track_caller]
fn refused(done: Output, reason: &str) {
    let reported = printed(&done);
    assert!(
        done.status.code() == Some(1) && reported.contains(reason),
        "{}: {reported}",
        done.status
    );
}

impl Cluster {
    fn of(servers: u16, options: &[&str]) -> Self {
        let mut cluster = Self { test: TestCluster::down(5), links: String::new() };
        cluster.links = ok(cluster.run(1, &[&["new", &cluster.address(1)], options].concat()));
        (2..=servers).for_each(|n| drop(ok(cluster.join(n, &cluster.links, &[]))));
        cluster
    }

    fn address(&self, n: u16) -> String {
        format!("127.0.0.1:{}", self.test.base_port() + n - 1)
    }

    fn server(&self, n: u16) -> chatty_tests::Server {
        self.test.server(&format!("s{n}"))
    }

    fn spawn(&self, n: u16, arguments: &[&str], input: &str) -> Child {
        let mut command = Command::new(programs().join("chatty-server"));
        command.args(arguments).arg("--dir").arg(self.server(n).home());
        let piped = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = piped.spawn().expect("it runs");
        child.stdin.take().expect("a pipe").write_all(input.as_bytes()).expect("it is short");
        child
    }

    fn run(&self, n: u16, arguments: &[&str]) -> Output {
        self.spawn(n, arguments, "").wait_with_output().expect("it ends")
    }

    fn begin_join(&self, n: u16, link: &str, options: &[&str]) -> Child {
        self.spawn(n, &[&["join", "--address", &self.address(n)], options].concat(), link)
    }

    fn join(&self, n: u16, link: &str, options: &[&str]) -> Output {
        self.begin_join(n, link, options).wait_with_output().expect("it ends")
    }

    fn invite(&self, n: u16) -> String {
        ok(self.run(n, &["invite"]))
    }

    fn kill(&self, n: u16) {
        self.test.signal(&format!("s{n}"), Signal::SIGKILL);
        self.wait_for_exit(n);
    }

    fn wait_for_exit(&self, n: u16) {
        eventually("the server has exited", LONG, || {
            let free = std::net::UdpSocket::bind(self.address(n)).is_ok();
            let left = processes_of(self.server(n).home());
            (free && left.is_empty()).then_some(()).ok_or(format!("{left:?}"))
        });
    }

    /// A user with the URL that server `n` gives now.
    fn user(&self, n: u16, nick: &str) -> TestUser {
        TestUser::new(self.test.folder(), ok(self.run(n, &["url"])).trim(), nick)
    }

    fn history(&self, n: u16) -> Vec<String> {
        let reader = self.user(n, "reader").on(&self.address(n));
        texts(&reader.ok(&["history", "lobby"])).iter().map(ToString::to_string).collect()
    }

    /// The files in a server's data folder that contain the private key or the token key.
    fn secrets(&self, n: u16) -> Vec<String> {
        let entries = fs::read_dir(self.server(n).data()).expect("a folder").flatten();
        let names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
        names.filter(|name| name.ends_with(".key")).collect()
    }
}

#[test]
fn one_server_grows_to_three_and_the_first_leaves_and_returns() {
    let cluster = Cluster::of(1, &["--guests", "yes"]);
    assert!(cluster.links.contains(&format!("http://{}/#own/", cluster.address(1))));
    cluster.user(1, "ann").ok(&["send", "lobby", "alone"]);
    cluster.server(1).set_config("limits.sessions", "77").unwrap();

    let joins =
        [2, 3].map(|n| cluster.begin_join(n, &cluster.links, &["--name", &format!("s{n}")]));
    joins.into_iter().for_each(|join| drop(ok(join.wait_with_output().unwrap())));
    assert_eq!(cluster.history(3), ["alone"]);
    let config = fs::read_to_string(cluster.server(2).config()).unwrap();
    assert!(config.contains("\nsessions = 77\n") && config.contains("\nguests = \"yes\"\n"));
    refused(cluster.join(4, &cluster.links, &[]), "this join link has been used");

    let reported = ok(cluster.run(1, &["remove", "s1"]));
    assert!(reported.contains("last address in older cluster URLs"), "{reported}");
    assert!(reported.contains("s1 has stopped and deleted its keys"), "{reported}");
    assert_eq!(cluster.secrets(1), [""; 0]);
    assert!(ok(cluster.run(1, &["run"])).contains("has been removed from the cluster"));
    assert!(ok(cluster.run(2, &["remove", "s1"])).contains("already been removed"));
    cluster.user(2, "ann").ok(&["send", "lobby", "without s1"]);

    let reported = ok(cluster.join(1, &cluster.invite(3), &[]));
    assert!(
        reported.contains("s1 has joined") && reported.contains("survives the loss of 1"),
        "{reported}"
    );
    assert_eq!(cluster.history(1), ["alone", "without s1"]);

    // It may still be exiting when it is added again.
    let link = cluster.invite(1);
    ok(cluster.run(1, &["remove", "s2"]));
    eventually("s2 knows of its removal", LONG, || {
        let log = cluster.server(2).log();
        log.contains("servers s3, s1; voters s1, s3\n").then_some(()).ok_or(log)
    });
    assert!(ok(cluster.join(2, &link, &[])).contains("has 3 servers: s3, s1, s2."));
}

#[test]
fn unsafe_changes_are_refused_with_a_reason() {
    let cluster = Cluster::of(1, &[]);
    refused(cluster.run(1, &["remove", "s1"]), "s1 is the only server");
    refused(cluster.run(1, &["remove", "s9"]), "there is no server s9");
    refused(cluster.run(1, &["new", &cluster.address(2)]), "already belongs to the server s1");
    refused(cluster.join(2, &cluster.links, &["--name", "s1"]), "already a server called s1");
    refused(cluster.join(2, &cluster.links, &["--replace", "s1"]), "s1 is running");
    refused(cluster.join(2, "chatty://nonsense", &[]), "not a join link");
    let link = cluster.invite(1);
    let link = link.lines().next().unwrap();
    let altered = link.replace("/server/", "/server/00000000");
    refused(cluster.join(2, &altered, &[]), "incomplete or damaged");

    [2, 3].into_iter().for_each(|n| drop(ok(cluster.join(n, &cluster.links, &[]))));
    ok(cluster.run(2, &["invite", "--revoke"]));
    refused(cluster.join(4, link, &[]), "this join link was revoked");
    let kill = |n: u16| {
        cluster.kill(n);
        let lost = format!("link to s{n} closed");
        cluster.test.wait_for_log("s1", &lost, |line| line.contains(&lost));
    };
    kill(3);
    refused(cluster.run(1, &["remove", "s2"]), "no majority, because s3 is unreachable");
    kill(2);
    refused(cluster.run(1, &["remove", "s3"]), "chatty-server recover");
}

#[test]
fn a_dead_server_is_replaced_and_deletes_its_keys_when_it_returns() {
    let cluster = Cluster::of(3, &[]);
    cluster.user(1, "ann").ok(&["send", "lobby", "before"]);
    cluster.kill(2);
    let reported = ok(cluster.join(4, &cluster.invite(3), &["--replace", "s2"]));
    assert!(reported.contains(&format!("s2 has joined at {}", cluster.address(4))), "{reported}");
    assert_eq!(cluster.history(4), ["before"]);

    assert!(!cluster.secrets(2).is_empty());
    assert!(ok(cluster.run(2, &["run"])).contains("has been removed from the cluster"));
    assert_eq!(cluster.secrets(2), [""; 0]);
    refused(cluster.run(2, &["status"]), "no longer in the cluster, and has deleted its keys");
}

#[test]
fn server_name_follows_a_replacement_to_its_new_address() {
    let test = TestCluster::up(3);
    let ann = test.user("ann");
    ann.send("lobby", "before");

    let cluster = Cluster { test, links: String::new() };
    cluster.test.ok(&["kill", "s3"]);
    ok(cluster.join(4, &cluster.invite(1), &["--replace", "s3"]));

    // The folder's `client.toml` still has the old address. The first command has to find the new
    // one, and the second has learned it.
    assert_eq!(ann.on("s3").history("lobby"), ["before"]);
    assert_eq!(ann.on("s3").send("lobby", "after")["server"], "s3");
}

#[test]
fn a_server_that_lost_its_disk_takes_its_own_place_again() {
    let cluster = Cluster::of(3, &[]);
    cluster.user(1, "ann").ok(&["send", "lobby", "before"]);
    cluster.kill(3);
    fs::remove_dir_all(cluster.server(3).data()).unwrap();
    refused(cluster.run(3, &["run"]), "run `chatty-server join`");
    let reported = ok(cluster.join(3, &cluster.invite(1), &[]));
    assert!(reported.contains("has 3 servers: s1, s2, s3."), "{reported}");
    assert_eq!(cluster.history(3), ["before"]);
}

#[test]
fn new_and_join_can_be_repeated_after_a_crash() {
    let cluster = Cluster::of(1, &[]);
    let link = cluster.invite(1);
    // It has been admitted, but cannot write the last of its files.
    let obstacle = cluster.server(2).home().join("server.toml.new/obstacle");
    fs::create_dir_all(&obstacle).unwrap();
    refused(cluster.join(2, &link, &[]), "server.toml");
    fs::remove_dir_all(obstacle.parent().unwrap()).unwrap();
    assert!(ok(cluster.join(2, &link, &[])).contains("has 2 servers: s1, s2."));

    [1, 2].into_iter().for_each(|n| cluster.kill(n));
    assert!(ok(cluster.run(1, &["new", &cluster.address(1)])).contains("/server/"));
    for input in [link.as_str(), ""] {
        assert!(ok(cluster.join(2, input, &[])).contains("has 2 servers: s1, s2."));
    }
}

#[test]
fn set_address_restores_the_links_after_all_servers_have_moved() {
    let cluster = Cluster::of(2, &[]);
    for n in [1, 2] {
        cluster.kill(n);
        let [old, new] = [n, n + 2].map(|n| format!("\nlisten = \"{}\"", cluster.address(n)));
        cluster.server(n).edit_config(&old, &new).unwrap();
    }
    let _running = [1, 2].map(|n| cluster.server(n).started(&[]));
    for n in [1, 2] {
        let arguments = ["set-address", &format!("s{n}"), &cluster.address(n + 2)];
        eventually("s1 takes commands", LONG, || {
            let done = cluster.run(1, &arguments);
            done.status.success().then_some(()).ok_or(printed(&done))
        });
    }
    let addresses = format!("chatty://{},{}/", cluster.address(3), cluster.address(4));
    eventually("s2 knows both addresses", LONG, || {
        let url = ok(cluster.run(2, &["url"]));
        url.starts_with(&addresses).then_some(()).ok_or(url)
    });
    let receipt = cluster.user(2, "ann").ok(&["send", "lobby", "moved"]);
    assert_eq!(receipt[0]["level"], "replicated");
}

#[test]
fn a_client_uses_the_saved_servers_once_all_in_its_url_are_gone() {
    let cluster = Cluster::of(1, &[]);
    let ann = cluster.user(1, "ann");
    let bob = cluster.user(1, "bob");
    ok(cluster.join(2, &cluster.links, &[]));
    ann.ok(&["send", "lobby", "before"]);
    ok(cluster.run(2, &["remove", "s1"]));
    cluster.wait_for_exit(1);

    ann.ok(&["send", "lobby", "after"]);
    assert_eq!(texts(&bob.ok(&["history", "lobby"])), ["before", "after"], "it is not per account");
    assert_eq!(ann.ok(&["status"]).last().unwrap()["server"], "s2");
    assert_eq!(ann.ok(&["health"])[0]["healthy"], true);
}

#[test]
fn links_and_the_web_gateway_follow_the_roster() {
    let cluster = Cluster::of(3, &[]);
    let port = cluster.test.base_port() + 1;
    let get = |path: &str, n: u16| {
        http_get(port, path, &[&format!("Origin: http://{}", cluster.address(n))]).unwrap()
    };
    ok(cluster.join(4, &cluster.invite(1), &[]));
    ok(cluster.run(2, &["remove", "s1"]));

    let [second, third, fourth] = [2, 3, 4].map(|n| cluster.address(n));
    let pages = format!(r#""pages":["http://{second}","http://{third}","http://{fourth}"]"#);
    eventually("s2 lists the current servers", LONG, || {
        let [(_, listed), (_, live)] = ["/cluster.json", "/live.json"].map(|path| get(path, 2));
        let is_live = live.contains(&fourth) && !live.contains(&cluster.address(1));
        (listed.contains(&pages) && is_live).then_some(()).ok_or(listed + &live)
    });
    assert_eq!([1, 4, 5].map(|n| get("/ready", n).0), [200, 200, 403]);
    let link = ok(cluster.run(3, &["owner"]));
    assert!(link.contains(&format!("chatty://{second},{third},{fourth}/#")), "{link}");
    assert!(link.contains(&format!("http://{second}/#own/")), "{link}");
}

#[test]
fn commands_follow_the_roster_from_the_first_url_or_a_servers_folder() {
    let cluster = Cluster::of(1, &[]);
    let ann = cluster.user(1, "ann");
    (2..=3).for_each(|n| drop(ok(cluster.join(n, &cluster.links, &[]))));
    assert_eq!(ann.on("s3").send("lobby", "hello")["server"], "s3");
    let on_server = ann.at(&cluster.server(2).home().to_string_lossy());
    for user in [&ann, &on_server] {
        assert_eq!(
            user.ok(&["status"]).iter().map(|it| it["server"].clone()).collect::<Vec<_>>(),
            ["s1", "s2", "s3"]
        );
    }
    assert!(ok(cluster.run(3, &["down"])).contains("chatty-server stop"));
    assert!(ok(cluster.run(3, &["status"])).contains("s3 is running"));
    ok(cluster.run(3, &["stop"]));
    refused(cluster.run(3, &["status"]), "s3 is not running");
    refused(ann.run_with_input(&["verify"], b""), "no answer from s3");
    ok(cluster.run(3, &["start"]));
    cluster.kill(1);
    eventually("the others report s1", LONG, || {
        let health = printed(&ann.run_with_input(&["health"], b""));
        health.contains("s1 is unreachable").then_some(()).ok_or(health)
    });
}

#[test]
fn wrong_addresses_and_names_change_nothing_and_removal_reports_on_the_keys() {
    let cluster = Cluster::of(3, &[]);
    let url = ok(cluster.run(1, &["url"]));
    refused(cluster.run(1, &["set-address", "s2", &cluster.address(3)]), "is the address of s3");
    refused(cluster.join(4, &cluster.invite(1), &["--replace", "s9"]), "no server s9 to replace");
    assert_eq!(ok(cluster.run(1, &["url"])), url);
    cluster.kill(3);
    assert!(ok(cluster.run(1, &["remove", "s3"])).contains("s3 may still have its keys"));
    assert!(ok(cluster.run(1, &["remove", "s2"])).contains("s2 has stopped"));
    cluster.wait_for_exit(2);
    refused(cluster.run(2, &["status"]), "has deleted its keys");
}

#[test]
fn one_option_sets_servers_up_behind_a_proxy() {
    let cluster = Cluster::of(1, &["--proxy", "127.0.0.1", "--public", "localhost"]);
    assert!(cluster.links.contains("https://localhost/#own/"), "{}", cluster.links);
    ok(cluster.join(
        2,
        &cluster.links,
        &["--proxy", "127.0.0.1", "--web-address", "https://s2.example.org"],
    ));
    let (_, json) = http_get(cluster.test.base_port() + 1, "/cluster.json", &[]).unwrap();
    assert!(
        json.contains(r#"["https://s2.example.org","https://localhost"]"#)
            && json.contains(r#""guests":"no""#),
        "{json}"
    );
}
