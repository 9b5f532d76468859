//! The IRC listener: who it admits, and how it treats slow clients and a stopping server.

use std::fs;
use std::net::TcpListener;

use chatty_tests::{IrcClient, IrcLine, LONG, TestCluster, eventually, http_get, system};

const PASSWORD: &str = "correct horse";

/// The reason in the `ERROR` with which the connection ends.
#[track_caller]
fn closing_reason(client: &mut IrcClient) -> String {
    let last = client.read_to_end().pop().filter(|line| line.command == "ERROR");
    last.unwrap_or_else(|| panic!("no ERROR: {:#?}", client.transcript)).text().to_owned()
}

#[track_caller]
fn wait_for_connections(cluster: &TestCluster, count: usize) {
    eventually(&format!("{count} IRC connections"), LONG, || {
        let (_, metrics) = http_get(cluster.base_port(), "/metrics", &[])?;
        let series = format!("chatty_irc_connections{{server=\"s1\"}} {count}\n");
        if metrics.contains(&series) { Ok(()) } else { Err(metrics) }
    });
}

#[test]
fn cluster_script_serves_irc_on_every_server() {
    let cluster = TestCluster::down(2);
    let output = cluster.ok(&["up", "--servers", "2", "--port", &cluster.base_port().to_string()]);
    let addresses = format!("IRC:  {} {}\n", cluster.irc_address("s1"), cluster.irc_address("s2"));
    assert!(output.contains(&addresses), "{output}");

    let mut ann = cluster.irc("s1", "ann");
    let mut bob = cluster.irc("s2", "bob");
    ann.command("JOIN #tea");
    bob.command("JOIN #tea");
    ann.command("PRIVMSG #tea :hello");
    let received = bob.sync();
    assert_eq!(received.iter().map(IrcLine::text).collect::<Vec<_>>(), ["hello"]);
    wait_for_connections(&cluster, 1);
    drop(ann);
    assert_eq!(bob.expect("QUIT").nick(), "ann");
    wait_for_connections(&cluster, 0);

    cluster.ok(&["add"]);
    let mut added = cluster.irc_address("s2");
    added.set_port(added.port() + 1);
    IrcClient::connect(added).register("cid", "");
}

#[test]
fn without_guests_only_accounts_connect() {
    let keys = [("limits.password_length", "12")];
    let cluster = TestCluster::up_with_irc_and(1, "guests = 'no'", &keys);
    let file = cluster.folder().join("password");
    let register = ["register", "--password-file", file.to_str().unwrap()];
    fs::write(&file, "ten digits").unwrap();
    let reason = cluster.user("ann").refused(&register);
    assert!(reason.contains("at least 12 characters"), "{reason}");
    fs::write(&file, PASSWORD).unwrap();
    cluster.user("ann").ok(&register);

    for password in ["", "PASS :ann:wrong horse\r\n"] {
        let mut client = IrcClient::connect(cluster.irc_address("s1"));
        client.send(&format!("{password}NICK eve\r\nUSER u 0 * :eve"));
        closing_reason(&mut client);
        assert!(client.transcript.iter().all(|line| line.command != "001"));
    }
    IrcClient::connect(cluster.irc_address("s1")).log_in("ann", PASSWORD, "");
}

#[test]
fn client_over_its_address_limit_is_told_why() {
    let keys = [("limits.address_sessions", "2")];
    let cluster = TestCluster::up_with_irc_and(1, "", &keys);
    let _clients = [cluster.irc("s1", "ann"), cluster.irc("s1", "bob")];
    let mut third = IrcClient::connect(cluster.irc_address("s1"));
    third.send("NICK cid");
    assert!(closing_reason(&mut third).contains("too many clients at your address"));
}

#[test]
fn body_of_an_http_request_is_not_run() {
    let cluster = TestCluster::up_with_irc(1);
    let mut browser = IrcClient::connect(cluster.irc_address("s1"));
    browser.send("POST / HTTP/1.1\r\nHost: localhost\r\n\r\nNICK eve\r\nUSER u 0 * :eve\r\nQUIT");
    assert_eq!(browser.read_to_end(), []);
}

#[test]
fn lines_sent_just_before_closing_are_delivered() {
    let cluster = TestCluster::up_with_irc(1);
    let mut ann = cluster.irc("s1", "ann");
    let mut script = cluster.irc("s1", "script");
    ann.command("JOIN #tea");
    script.command("JOIN #tea");
    let numbers: Vec<String> = (1..=200).map(|number| number.to_string()).collect();
    let lines: String = numbers.iter().map(|text| format!("PRIVMSG #tea :{text}\r\n")).collect();
    script.send_bytes(lines.as_bytes());
    drop(script);
    let lines = ann.read_until("the QUIT", |line| line.command == "QUIT");
    let messages = lines.iter().filter(|line| line.command == "PRIVMSG");
    assert_eq!(messages.map(IrcLine::text).collect::<Vec<_>>(), numbers);
}

#[test]
fn slow_reader_holds_nobody_up_and_catches_up() {
    let keys = [("limits.session_queue_kib", "64")];
    let cluster = TestCluster::up_with_irc_and(1, "", &keys);
    let mut ann = cluster.irc("s1", "ann");
    let mut slow = cluster.irc("s1", "slow");
    ann.command("JOIN #tea");
    slow.command("JOIN #tea");
    // About twice what the queue and both sockets can hold.
    for number in 1..=2000 {
        ann.send(&format!("PRIVMSG #tea :{number} {}", "x".repeat(400)));
    }
    ann.command("PRIVMSG #tea :2001 last");
    let lines = slow.read_until("the last message", |line| line.text() == "2001 last");
    let messages = lines.iter().filter(|line| line.command == "PRIVMSG");
    let numbers: Vec<u32> =
        messages.map(|line| line.text().split(' ').next().unwrap().parse().unwrap()).collect();
    assert!(numbers.is_sorted_by(|a, b| a < b), "{numbers:?}");
    let is_told = lines.iter().any(|line| line.command == "NOTICE");
    assert!(numbers.len() == 2001 || is_told, "only {} messages, and no notice", numbers.len());
}

#[test]
fn stopping_server_tells_its_clients_and_ends_its_visitors() {
    let cluster = TestCluster::up_with_irc(3);
    let mut ann = cluster.irc("s3", "ann");
    ann.command("JOIN #tea");
    for (command, server, nick) in [("drain", "s1", "bob"), ("stop", "s2", "cid")] {
        let mut client = cluster.irc(server, nick);
        client.command("JOIN #tea");
        ann.command("PRIVMSG #tea :goodbye");
        cluster.ok(&[command, server]);
        let reason = closing_reason(&mut client);
        assert!(reason.contains("handing over its clients"), "{command}: {reason}");
        assert!(client.transcript.iter().any(|line| line.text() == "goodbye"));
        assert_eq!(ann.expect("QUIT").nick(), nick);
    }
}

#[test]
fn message_that_crosses_the_goodbye_of_a_draining_server_is_delivered() {
    let cluster = TestCluster::up_with_irc(3);
    let [mut ann, mut bob] = [("s3", "ann"), ("s1", "bob")].map(|(server, nick)| {
        let mut client = cluster.irc(server, nick);
        client.command("JOIN #tea");
        client
    });

    std::thread::scope(|scope| {
        scope.spawn(move || {
            bob.expect("ERROR");
            bob.send("PRIVMSG #tea :still on its way");
            assert_eq!(bob.read_to_end(), []);
        });
        cluster.ok(&["drain", "s1"]);
    });

    let lines = ann.read_until("bob's QUIT", |line| line.command == "QUIT");
    assert!(lines.iter().any(|line| line.text() == "still on its way"), "{lines:?}");
}

#[test]
fn clients_stay_connected_when_a_server_joins() {
    let cluster = TestCluster::up_with_irc(1);
    let mut ann = cluster.irc("s1", "ann");
    ann.command("JOIN #tea");

    let link = system::output(&mut cluster.server("s1").command(&["invite"])).unwrap();
    let address = format!("127.0.0.1:{}", cluster.base_port() + 1);
    let join = ["join", link.trim(), "--address", &address, "--name", "s2"];
    system::succeed(&mut cluster.server("s2").command(&join)).unwrap();

    // Once s2 serves clients, s1 has long had its address.
    cluster.user("bob").on(&address).send("tea", "still there?");
    ann.read_until("bob's message", |line| line.text() == "still there?");
    ann.sync();
}

#[test]
fn taken_port_is_reported_and_retried() {
    let cluster = TestCluster::stopped(1);
    let address = cluster.irc_address("s1");
    let section = format!("\n[irc]\nlisten = '{address}'\n[limits]\n");
    cluster.server("s1").edit_config("\n[limits]\n", &section).unwrap();
    let other = TcpListener::bind(address).unwrap();
    let report = cluster.run_server_command_on("s1", "check", &[]).unwrap();
    assert!(report.contains(&format!("IRC: cannot listen on {address}")), "{report}");

    cluster.start_all();
    cluster.wait_for_log("s1", "a warning", |line| line.contains("cannot serve IRC"));
    let report = cluster.run_server_command_on("s1", "check", &[]).unwrap();
    assert!(report.contains(&format!("IRC: cannot listen on {address}")), "{report}");
    drop(other);
    cluster.wait_for_log("s1", "that it listens", |line| line.contains("serving IRC"));
    cluster.irc("s1", "ann");
}
