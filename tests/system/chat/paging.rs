//! Paging on real servers. `programs.rs` has the tests with Alertmanager and ntfy.

mod programs;
mod senders;

use std::process::Command;

use chatty_tests::{
    Browser, Faults, HttpResponse, LONG, Terminal, TestCluster, TestUser, eventually, http_request,
    repository, system,
};
use serde_json::{Value, json};

/// Ann owns the chat. Bob is on call in `alerts`, and Cid is the fallback.
struct Team {
    cluster: TestCluster,
    ann: TestUser,
    bob: TestUser,
    cid: TestUser,
    /// The paging webhook's ID, and its URL at each server.
    id: String,
    urls: Vec<String>,
}

impl Team {
    fn new(servers: usize) -> Self {
        let cluster = TestCluster::up(servers);
        cluster.wait_linked();
        let ann = cluster.owner("ann");
        Self::in_cluster(cluster, ann)
    }

    /// Sets the team up in a running cluster that Ann owns.
    fn in_cluster(cluster: TestCluster, ann: TestUser) -> Self {
        let [bob, cid] = ["bob", "cid"].map(|nick| cluster.user(nick));
        for user in [&ann, &bob, &cid] {
            user.ok(&["join", "alerts"]);
            cluster.wait_converged();
        }
        ann.ok(&["user-group", "set", "team-leads", "cid"]);
        ann.ok(&[
            "user-group",
            "set",
            "on-call",
            "bob",
            "--fallback",
            "team-leads",
            "--after",
            "5m",
        ]);
        let created = ann
            .ok(&["webhook", "create", "alerts", "--name", "monitor", "--page", "on-call"])
            .remove(0);
        let urls = serde_json::from_value(created["urls"].clone()).unwrap();
        let id = created["id"].as_str().unwrap().to_owned();
        cluster.wait_converged();
        Self { cluster, ann, bob, cid, id, urls }
    }

    fn post(&self, server: usize, body: &str) -> HttpResponse {
        http_request("POST", &self.urls[server], &[], body.as_bytes())
    }

    fn messages(&self) -> Vec<Value> {
        self.ann.ok(&["history", "alerts", "--last", "500"])
    }

    #[track_caller]
    fn wait_for_states(&self, expected: &[&str]) {
        eventually(&format!("the alerts are {expected:?}"), LONG, || {
            let states: Vec<_> =
                self.messages().iter().map(|message| message["alert"]["state"].clone()).collect();
            if states == expected { Ok(()) } else { Err(format!("{states:?}")) }
        });
    }

    #[track_caller]
    fn wait_for_problem(&self, code: &str, is_present: bool) {
        eventually(&format!("{code} is {is_present}"), LONG, || {
            let report = format!("{:?}", self.ann.run(&["health"]).objects);
            if report.contains(code) == is_present { Ok(()) } else { Err(report) }
        });
    }
}

/// Alertmanager's JSON for alerts about these hosts.
fn payload(status: &str, started: &str, hosts: impl IntoIterator<Item = String>) -> String {
    let alert = |host| {
        json!({
            "status": status,
            "labels": { "alertname": "DiskFull", "host": host },
            "annotations": { "summary": "@channel `the` **disk** is full, @ann" },
            "startsAt": started,
            "endsAt": if status == "resolved" { "2099-01-01T00:00:00Z" } else { "0001-01-01T00:00:00Z" },
        })
    };
    json!({ "version": "4", "status": status, "alerts": Vec::from_iter(hosts.into_iter().map(alert)) }).to_string()
}

#[test]
fn acknowledging_warns_of_lost_contact_before_the_other_servers_have_timed_out() {
    let team = Team::new(3);
    team.cluster.wait_converged();
    for server in ["s2", "s3"] {
        team.cluster.ok(&["pause", server]);
    }
    team.cluster.wait_for_log("s1", "the loss of the majority", |line| line.contains("no quorum"));

    let ran = team.bob.on("s1").run(&["paging", "acknowledge", "alerts"]);
    assert!(ran.errors.contains("may be open there"), "{ran:?}");
}

#[test]
fn acknowledging_all_alerts_warns_while_only_one_server_has_that() {
    let team = Team::new(3);
    let firing = payload("firing", "2020-01-01T00:00:00Z", ["db1".to_owned()]);
    assert_eq!(team.post(0, &firing).status, 200);
    team.cluster.wait_converged();
    for server in ["s2", "s3"] {
        team.cluster.ok(&["kill", server]);
    }

    let ran = team.bob.run(&["paging", "acknowledge", "alerts"]);
    assert!(ran.status.success() && ran.errors.contains("on one server only"), "{ran:?}");

    // The other servers might have alerts that this one lacks.
    for command in [&["paging", "acknowledge", "alerts"][..], &["paging", "status"]] {
        eventually("the command warns of the lost contact", LONG, || {
            let errors = team.bob.run(command).errors;
            if errors.contains("may be open there") { Ok(()) } else { Err(errors) }
        });
    }
}

#[test]
fn alert_changes_in_place_and_health_says_when_nobody_can_be_paged() {
    let team = Team::new(1);
    let report = |status, started, host: &str| {
        assert_eq!(team.post(0, &payload(status, started, [host.to_owned()])).status, 200);
    };
    let started = "2020-01-01T00:00:00Z";
    let restarted = "2020-01-01T00:07:00Z";
    report("firing", started, "@bob");
    let message = team.messages().remove(0);
    assert_eq!(
        [&message["alert"]["unpaged"], &message["alert"]["labels"]["host"]],
        [&json!(true), &json!("@bob")]
    );
    assert_eq!(message["room_mention"], Value::Null);
    let recipients = message["urgent_for"].as_array().unwrap().iter().map(|user| &user["nick"]);
    assert_eq!(Vec::from_iter(recipients), ["bob", "cid"], "they find it in Activity later");
    assert_eq!(team.ann.ok(&["activity"]), [] as [Value; 0], "its text mentions nobody");

    // A false resolution is undone, and a restarted Prometheus resolves it under another start.
    for (status, started) in
        [("firing", started), ("resolved", started), ("firing", started), ("resolved", restarted)]
    {
        report(status, started, "@bob");
        team.wait_for_states(&[status]);
    }
    assert_eq!(team.messages()[0]["edited"], Value::Null);
    report("resolved", started, "unknown");
    assert_eq!(team.post(0, r#"{"msg":"The site is down"}"#).status, 200);
    team.wait_for_states(&["resolved", "resolved", "firing"]);
    team.cid.ok(&["paging", "acknowledge", "alerts"]);
    team.wait_for_states(&["resolved", "resolved", "acknowledged"]);

    for (body, status) in [("{}".to_owned(), 400), (" ".repeat((4 << 20) + 1), 413)] {
        let response = team.post(0, &body);
        assert!(
            response.status == status && response.text().contains("send"),
            "{}",
            response.summary()
        );
    }

    assert_eq!(team.post(0, r#"{"status":"resolved","alerts":[]}"#).status, 400);

    let taken = team.ann.refused(&["user-group", "set", "bob", "cid"]);
    assert!(taken.contains("choose another name for the group"), "{taken}");
    let forbidden = team.bob.refused(&["user-group", "set", "on-call", "--no-fallback"]);
    assert!(forbidden.contains("only the owner"), "{forbidden}");
    for command in [&["user-group", "remove", "team-leads"][..], &["delete", "alerts"]] {
        assert!(team.ann.refused(command).contains(&team.id), "{command:?}");
    }
    team.wait_for_problem("nobody_on_call", true);
    assert_eq!(team.post(0, r#"{"msg":"The last one"}"#).status, 200);
    team.ann.ok(&["paging", "revoke", &team.id]);
    assert_eq!(team.ann.ok(&["paging", "status"])[0]["problem"], "revoked");
    team.ann.ok(&["paging", "acknowledge", "alerts"]);
    assert_eq!(team.ann.ok(&["paging", "status"]), [] as [Value; 0]);
    assert_eq!(team.post(0, r#"{"msg":"again"}"#).status, 404);
    team.ann.ok(&["user-group", "remove", "on-call"]);
}

#[test]
fn terminal_counts_as_reachable_and_acknowledges_a_storm_that_it_has_not_loaded() {
    let team = Team::new(2);
    let wait_for_status = |pointer: &str, expected: Value| {
        for server in ["s1", "s2"] {
            eventually(&format!("{pointer} is {expected} on {server}"), LONG, || {
                let status = team.ann.on(server).ok(&["paging", "status"]).remove(0);
                if status.pointer(pointer) == Some(&expected) {
                    Ok(())
                } else {
                    Err(status.to_string())
                }
            });
        }
    };
    let _tail = team.bob.tail("alerts");
    team.cid.ok(&["send", "alerts", "All is quiet."]);
    let hosts = (0..120).map(|host| host.to_string());
    assert_eq!(team.post(0, &payload("firing", "2020-01-01T00:00:00Z", hosts)).status, 200);
    wait_for_status("/open_alerts", json!(120));
    wait_for_status("/members/0/reach", json!("nothing"));

    team.cid.ok(&["join", "deck"]);
    let terminal = Terminal::start(&team.cid);
    wait_for_status("/fallback_members/0/reach", json!("session"));
    terminal.send("/join alerts");
    terminal.wait_for_text("DiskFull");
    terminal.send("/ack all");
    wait_for_status("/open_alerts", json!(0));

    terminal.send("/join deck");
    terminal.wait_for_absence("DiskFull");
    team.ann.ok(&["user-group", "set", "on-call", "cid"]);
    team.cluster.wait_converged();
    let second = ["webhook", "create", "alerts", "--name", "second", "--page", "on-call"];
    let created = team.ann.ok(&second).remove(0);
    team.cluster.wait_converged();
    let url = created["urls"][0].as_str().unwrap();
    assert_eq!(http_request("POST", url, &[], br#"{"msg":"Flooding"}"#).status, 200);
    terminal.wait_for_text("Flooding");
    terminal.send("/quit");
    wait_for_status("/members/0/reach", json!("nothing"));
}

#[test]
fn plain_mode_is_paged_and_acknowledges() {
    let team = Team::new(1);
    let plain = Terminal::run(&team.bob.command(&["--plain"]));
    plain.wait_for_text("Now in #");
    plain.send("/join deck");
    plain.wait_for_text("Now in #deck.");

    let report = |status| {
        let body = payload(status, "2020-01-01T00:00:00Z", ["db1".to_owned()]);
        assert_eq!(team.post(0, &body).status, 200);
    };
    report("firing");
    plain.wait_for_text("Page in #alerts from monitor");
    plain.wait_for_text("type /join #alerts and then /ack");
    plain.wait_for_bell();

    plain.send("/join #alerts");
    plain.wait_for_text("🔥");
    plain.send("/ack");
    team.wait_for_states(&["acknowledged"]);
    report("resolved");
    plain.wait_for_text("Resolved: @channel");

    plain.send("/leave");
    plain.wait_for_text("You are on call in alerts.");
}

#[test]
fn plain_mode_reports_an_acknowledged_storm_in_one_line() {
    let team = Team::new(1);
    let plain = Terminal::run(&team.bob.command(&["--plain"]));
    plain.wait_for_text("Now in #");
    plain.send("/join #alerts");
    plain.wait_for_text("Now in #alerts.");

    let hosts = (0..3).map(|host| host.to_string());
    assert_eq!(team.post(0, &payload("firing", "2020-01-01T00:00:00Z", hosts)).status, 200);
    plain.wait_for_text("Open alerts in alerts: 3");
    team.cid.ok(&["paging", "acknowledge", "alerts"]);
    plain.wait_for_text("cid acknowledged 3 alerts.");
    assert!(!plain.screen().contains("reacted with"));
}

#[test]
fn status_tells_a_user_that_they_have_silenced_their_pages() {
    let team = Team::new(1);
    let warnings_for = |user: &TestUser| {
        let status = user.run_with_input(&["paging", "status"], b"");
        String::from_utf8_lossy(&status.stderr).into_owned()
    };
    let terminal = Terminal::start(&team.bob);
    terminal.wait_for_text("Message alerts");
    terminal.send("/alerts urgent off");
    terminal.wait_for_text("You are on call in alerts.");
    terminal.send("/mute alerts");

    eventually("Bob is told how to undo it", LONG, || {
        let warnings = warnings_for(&team.bob);
        if warnings.contains("/alerts urgent on") { Ok(()) } else { Err(warnings) }
    });
    assert!(!warnings_for(&team.cid).contains("silenced"));
}

#[test]
fn external_member_on_call_sees_only_their_own_reach() {
    let team = Team::new(1);
    super::external::set_guests(&team.cluster, "no").unwrap();
    let invitation = team.ann.ok(&["invite", "alerts", "--external"]).remove(0);
    let xan = team.cluster.user("xan");
    xan.ok(&["accept", invitation["links"][0].as_str().unwrap()]);
    team.ann.ok(&["user-group", "set", "on-call", "bob", "xan"]);
    let status = xan.ok(&["paging", "status"]).remove(0);
    assert_eq!(status["members"], json!([{ "nick": "xan", "reach": "nothing" }]));
    assert_eq!([&status["fallback_members"], &status["creator"]], [&json!([]), &json!("")]);
}

#[test]
fn alert_is_open_again_once_its_acknowledgement_is_erased_with_an_account() {
    let team = Team::new(1);
    let wait_for_open = |count: u32| {
        eventually("the server counts the open alerts", LONG, || {
            let status = team.ann.ok(&["paging", "status"]).remove(0);
            if status["open_alerts"] == count { Ok(()) } else { Err(status.to_string()) }
        });
    };
    assert_eq!(team.post(0, r#"{"msg":"The site is down"}"#).status, 200);
    wait_for_open(1);
    team.bob.ok(&["paging", "acknowledge", "alerts"]);
    wait_for_open(0);

    let deleted = team.ann.run_with_input(&["delete-account", "bob", "--messages", "--yes"], b"");
    let warnings = String::from_utf8_lossy(&deleted.stderr);
    assert!(warnings.contains("will no longer reach them"), "{warnings}");
    assert!(warnings.contains("only bob has acknowledged will reopen"), "{warnings}");
    team.wait_for_states(&["firing"]);
    wait_for_open(1);

    // A revoked webhook's alert keeps its group, and can be ended in an archived room.
    team.ann.ok(&["paging", "revoke", &team.id]);
    let remove = ["user-group", "remove", "team-leads"];
    assert!(team.ann.refused(&remove).contains("acknowledge them first"));
    let terminal = Terminal::start(&team.ann);
    terminal.wait_for_text("The site is down");
    terminal.send("/room archive");
    terminal.wait_for_text("archived");
    assert!(team.ann.refused(&["send", "alerts", "hello"]).contains("archived"));
    team.ann.ok(&["paging", "acknowledge", "alerts"]);
    team.wait_for_states(&["acknowledged"]);
    team.ann.ok(&remove);
}

#[test]
fn editor_of_the_rota_is_warned_of_someone_who_cannot_be_paged() {
    let team = Team::new(1);
    let [rota, dee] = ["rota", "dee"].map(|nick| team.cluster.user(nick));
    rota.ok(&["join", "lobby"]);
    dee.ok(&["join", "lobby"]);
    team.ann.ok(&["user-group", "editors", "on-call", "rota"]);

    let changed = rota.run_with_input(&["user-group", "set", "on-call", "dee"], b"");
    let warning = String::from_utf8_lossy(&changed.stderr);
    assert!(warning.contains("dee (unreachable: not in the room"), "{warning}");
    assert!(warning.contains("lacks a required second factor"), "{warning}");
}

#[test]
fn removing_an_acknowledgement_of_someone_else_reports_no_success() {
    let team = Team::new(1);
    assert_eq!(team.post(0, r#"{"msg":"The site is down"}"#).status, 200);
    team.wait_for_states(&["firing"]);
    let mid = team.messages()[0]["mid"].as_str().unwrap().to_owned();
    team.bob.ok(&["react", "alerts", &mid, "✅"]);
    team.wait_for_states(&["acknowledged"]);

    let remove = ["react", "alerts", &mid, "✅", "--remove"];
    assert_eq!(team.cid.ok(&remove)[0]["type"], "reaction-removed");
    for (user, expected) in [(&team.cid, "found no ✅ of yours"), (&team.bob, "removed your ✅")]
    {
        let output = user.run_with_input(&remove, b"");
        let text = String::from_utf8_lossy(&output.stdout);
        assert!(output.status.success() && text.starts_with(expected), "{text}");
    }
    team.wait_for_states(&["firing"]);
}

#[test]
fn banned_user_on_call_cannot_acknowledge() {
    let team = Team::new(1);
    let terminal = Terminal::start(&team.bob);
    terminal.wait_for_text("Message alerts");
    assert_eq!(team.post(0, r#"{"msg":"The site is down"}"#).status, 200);
    team.wait_for_states(&["firing"]);
    let mid = team.messages()[0]["mid"].as_str().unwrap().to_owned();
    team.ann.ok(&["ban", "alerts", "bob"]);
    team.bob.refused(&["paging", "acknowledge", "alerts"]);
    team.bob.refused(&["react", "alerts", &mid, "✅"]);
    team.wait_for_states(&["firing"]);
}

#[test]
fn report_and_resolution_that_a_withdrawn_server_refuses_are_reported_as_lost() {
    let team = Team::new(3);
    let faults = Faults::prepare(&team.cluster);
    team.cluster.wait_converged();

    // The server only notices its disk once it has something to write.
    faults.hang_disk("s1");
    team.ann.on("s2").ok(&["join", "elsewhere"]);
    let ready = team.cluster.web_address("s1") + "/ready";
    let wait_for_ready = |expected: &str| {
        eventually(&format!("/ready says {expected}"), LONG, || {
            let response = http_request("GET", &ready, &[], b"");
            let body = String::from_utf8_lossy(&response.body);
            if body.trim() == expected { Ok(()) } else { Err(response.summary()) }
        });
    };
    wait_for_ready("withdrawn");
    assert_eq!(team.post(0, r#"{"key":"db1","status":"firing","text":"Full"}"#).status, 503);

    // Another server posts the alert while the disk still hangs.
    let wait_for_loss_alerts = |expected: usize| {
        eventually(&format!("s2 has {expected} alerts about losses"), LONG, || {
            let history = team.ann.on("s2").ok(&["history", "alerts"]);
            let messages = history.iter().map(ToString::to_string);
            let count = messages.filter(|text| text.contains("could not store them")).count();
            if count == expected { Ok(()) } else { Err(format!("{history:?}")) }
        });
    };
    wait_for_loss_alerts(1);
    assert!(team.cluster.log_of("s1").contains("an alert was refused"));

    // That alert doesn't cover the keys that fire later, which s1 knows nothing of.
    for (key, loss_alerts) in [("db1", 2), ("db2", 3)] {
        let report = |status: &str| json!({ "key": key, "status": status }).to_string();
        assert_eq!(team.post(1, &report("firing")).status, 200);
        assert_eq!(team.post(0, &report("resolved")).status, 503);
        wait_for_loss_alerts(loss_alerts);
    }

    faults.heal();
    wait_for_ready("s1");
    team.wait_for_states(&["firing"; 5]);
}

/// The steps are in `tests/browser/paging.js`.
fn page_in_the_web_app(width: &str) {
    if !Browser::is_available() {
        return;
    }
    let team = Team::new(1);
    let password = team.cluster.folder().join("password");
    std::fs::write(&password, "correct horse").unwrap();
    team.ann.ok(&["register", "--password-file", password.to_str().unwrap()]);
    let allow = ["config", "set", "push.extra_hosts", "127.0.0.1:1"];
    system::output(&mut team.cluster.server("s1").command(&allow)).unwrap();
    let browser = Command::new("node")
        .arg(repository().join("tests/browser/paging.js"))
        .args(["--address", &team.cluster.web_address("s1"), "--width", width])
        .status();
    assert!(browser.unwrap().success());
}

#[test]
fn paging_is_set_up_and_acknowledged_in_the_web_app() {
    page_in_the_web_app("1366");
}

mod long {
    #[test]
    #[ignore = "long"]
    fn paging_on_a_phone() {
        super::page_in_the_web_app("320");
    }
}
