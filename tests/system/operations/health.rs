//! `chatty health` and `GET /health` fail while a person must act, and recover afterwards.

use std::fs;

use chatty_tests::volumes::{SMALL_RESERVE_MIB, Volume, move_onto_small};
use chatty_tests::{FakeClock, LONG, Release, TestCluster, eventually, http_get};
use serde_json::{Value, json};

/// The problems of a report, each as its code and server.
fn problems(report: &Value) -> Vec<String> {
    let name = |problem: &Value| {
        assert!(problem["action"].as_str().is_some_and(|action| !action.is_empty()), "{problem}");
        format!("{} {}", problem["code"], problem["server"]).replace('"', "")
    };
    report["problems"].as_array().expect("a list").iter().map(name).collect()
}

/// Waits until `/health` on this port and `chatty health` list exactly these problems.
#[track_caller]
fn wait_for_problems(cluster: &TestCluster, port: u16, expected: &[&str]) {
    eventually(&format!("the problems are {expected:?}"), LONG, || {
        let (status, body) = http_get(port, "/health", &[])?;
        let report: Value = serde_json::from_str(&body).map_err(|_| body.clone())?;
        if problems(&report) != expected {
            return Err(body);
        }
        let is_healthy = expected.is_empty();
        assert_eq!(status, if is_healthy { 200 } else { 503 });
        assert_eq!(report["healthy"], is_healthy);
        let ran = cluster.user("ann").run(&["health"]);
        if problems(&ran.objects[0]) != expected {
            return Err(format!("{ran:?}"));
        }
        assert_eq!(ran.status.code(), Some(i32::from(!is_healthy)), "{ran:?}");
        Ok(())
    });
}

#[test]
fn health_fails_with_two_servers_down_and_recovers() {
    let cluster = TestCluster::up(3);
    let port = cluster.base_port();
    wait_for_problems(&cluster, port, &[]);
    cluster.ok(&["kill", "s2", "s3"]);
    let expected = ["no_quorum s1", "server_unreachable s2", "server_unreachable s3"];
    wait_for_problems(&cluster, port, &expected);
    assert_eq!(http_get(port, "/ready", &[]), Ok((200, "s1".into())), "it still takes clients");
    cluster.wait_for_log("s1", "a warning", |line| {
        line.contains("WARN") && line.contains("no quorum")
    });
    let (status, public) =
        http_get(port, "/health", &["X-Forwarded-For: 192.0.2.1"]).expect("a response");
    assert!(
        status == 503 && public.contains("chatty health") && !public.contains("s2"),
        "{public}"
    );

    cluster.start_all();
    wait_for_problems(&cluster, port, &[]);
    cluster.wait_for_log("s1", "the recovery", |line| line.contains("quorum restored"));

    cluster.ok(&["down"]);
    let ran = cluster.user("ann").run(&["health"]);
    assert_eq!(
        (ran.status.code(), problems(&ran.objects[0])),
        (Some(1), vec!["no_answer ".into()])
    );
}

#[test]
fn one_of_two_servers_goes_on_alone() {
    let cluster = TestCluster::up(2);
    cluster.ok(&["kill", "s2"]);
    wait_for_problems(&cluster, cluster.base_port(), &["no_quorum s1", "server_unreachable s2"]);
    let ann = cluster.user("ann");
    ann.ok(&["join", "deck"]);
    assert_eq!(ann.ok(&["send", "deck", "alone", "--level", "stored"])[0]["level"], "stored");
    assert_eq!(cluster.user("bob").history("deck"), ["alone"]);
    cluster.ok(&["start", "s2"]);
    cluster.wait_converged();
    assert_eq!(ann.on("s2").history("deck"), ["alone"]);
}

#[test]
fn full_disk_is_reported_by_the_other_servers_until_there_is_space() {
    let cluster = TestCluster::up(2);
    cluster.ok(&["down"]);
    let volume = move_onto_small(&cluster.server("s2")).expect("run the tests as root");
    cluster.start_all();
    for (left_mib, problem) in [(SMALL_RESERVE_MIB + 2, "disk_nearly_full s2"), (0, "disk_full s2")]
    {
        volume.fill(left_mib).expect("it is filled");
        wait_for_problems(&cluster, cluster.base_port(), &[problem]);

        let strict = cluster.user("ann").run(&["status", "--strict"]);
        assert_eq!(strict.status.success(), left_mib > 0, "{strict:?}");
        assert_eq!(strict.errors.contains("s2 can't write"), left_mib == 0, "{strict:?}");

        volume.empty().expect("it was filled");
        wait_for_problems(&cluster, cluster.base_port(), &[]);
    }
}

#[test]
fn missing_certificate_files_are_a_problem() {
    let cluster = TestCluster::stopped(1);
    let keys = "[web]\ncertificate = \"lost.pem\"\nkey = \"lost.key\"\n";
    cluster.server("s1").edit_config("[web]\n", keys).expect("a section");
    cluster.start_all();
    wait_for_problems(&cluster, cluster.base_port(), &["web_failing s1"]);
}

#[test]
fn status_and_the_dashboard_list_the_problems_of_a_ready_server() {
    let cluster = TestCluster::up(1);
    fs::write(cluster.server("s1").data().join("files"), "").expect("nothing was uploaded yet");
    wait_for_problems(&cluster, cluster.base_port(), &["uploads_failing s1"]);

    let status = cluster.user("ann").command(&["status"]).output().expect("chatty runs");
    assert!(status.status.success(), "{status:?}");
    assert!(String::from_utf8_lossy(&status.stderr).contains("[uploads_failing]"), "{status:?}");

    eventually("the dashboard's data has the problem", LONG, || {
        let (_, body) = http_get(cluster.base_port(), "/live.json", &[])?;
        if body.contains(r#""code":"uploads_failing""#) { Ok(()) } else { Err(body) }
    });
}

#[test]
fn small_volume_for_files_is_a_problem() {
    let cluster = TestCluster::up(1);
    let folder = cluster.server("s1").data().join("files");
    fs::create_dir_all(&folder).expect("a new folder");
    let volume = Volume::in_memory(&folder, 1).expect("run the tests as root");
    wait_for_problems(&cluster, cluster.base_port(), &["no_space_for_files s1"]);

    drop(volume);
    wait_for_problems(&cluster, cluster.base_port(), &[]);
}

#[test]
fn unusable_folder_for_files_and_broken_configuration_are_problems() {
    let cluster = TestCluster::up(1);
    let server = cluster.server("s1");
    // Permissions would not stop root, but a file in the folder's place does.
    let folder = server.data().join("files");
    fs::write(&folder, "").expect("nothing was uploaded yet");
    server.edit_config("[web]\n", "[web\n").expect("a section");
    wait_for_problems(&cluster, cluster.base_port(), &["uploads_failing s1", "config_invalid s1"]);

    fs::remove_file(&folder).expect("it exists");
    server.edit_config("[web\n", "[web]\n").expect("the broken line");
    wait_for_problems(&cluster, cluster.base_port(), &[]);
}

#[test]
fn local_servers_reach_each_others_web_addresses() {
    let cluster = TestCluster::up(2);
    let file = cluster.server("s1").data().join("web-probes.json");
    eventually("s1 remembers that s2 has answered", LONG, || {
        let text = fs::read_to_string(&file).map_err(|error| error.to_string())?;
        if text.contains("\"s2\"") { Ok(()) } else { Err(text) }
    });
}

#[test]
fn server_without_a_web_app_has_a_monitoring_listener_for_allowed_networks() {
    let cluster = TestCluster::stopped(2);
    let [allowed, other] = [8, 9].map(|offset| cluster.base_port() + offset);
    let keys = [
        ("s1", format!("listen = \"127.0.0.1:{allowed}\"")),
        ("s2", format!("listen = \"127.0.0.1:{other}\"\nallow = [\"10.0.0.9\"]")),
    ];
    for (name, keys) in keys {
        let server = cluster.server(name);
        server
            .edit_config("[monitoring]\n", &format!("[monitoring]\n{keys}\n"))
            .expect("a section");
        server.edit_config("[web]\n", "[web]\nlisten = []\n").expect("a section");
    }
    cluster.start_all();
    wait_for_problems(&cluster, allowed, &[]);
    let status = |port, path| http_get(port, path, &[]).expect("a response").0;
    assert_eq!(
        [status(allowed, "/metrics"), status(allowed, "/"), status(other, "/metrics")],
        [200, 404, 403]
    );
    assert_eq!([status(allowed, "/ready"), status(other, "/ready")], [200, 200]);
    let (_, public) = http_get(other, "/health", &[]).expect("a response");
    assert_eq!(serde_json::from_str::<Value>(&public).expect("JSON"), json!({"healthy": true}));
}

#[test]
fn released_servers_are_reported_as_needing_an_upgrade() {
    for release in Release::V0_1 {
        let cluster = TestCluster::down(1);
        let programs = release.programs();
        let init = std::process::Command::new(programs.join("chatty-server"))
            .args([
                "init",
                "--servers",
                "1",
                "--base-port",
                &cluster.base_port().to_string(),
                "--dir",
            ])
            .arg(cluster.dir())
            .output();
        assert!(init.expect("it runs").status.success());
        let _servers = cluster.start_all_of(&programs);
        let ran = cluster.user("ann").run(&["health"]);
        assert_eq!(problems(&ran.objects[0]), ["upgrade_needed s1"], "{ran:?}");
    }
}

#[test]
fn single_server_keeps_its_messages_after_a_jump_until_the_date_is_confirmed() {
    let cluster = TestCluster::up_with(1, &[("retention.check_seconds", "1")]);
    let ann = cluster.user("ann");
    let port = cluster.base_port();
    ann.send("lobby", "old");
    ann.ok(&["keep", "lobby", "--days", "7"]);
    cluster.ok(&["kill", "s1"]);
    let clock = FakeClock::new(cluster.folder().join("clock"), 40 * 86_400).expect("a clock");
    let start = || cluster.server("s1").started(&clock.environment());
    for _ in 0..2 {
        let _server = start();
        wait_for_problems(&cluster, port, &["date_unconfirmed s1"]);
        eventually("retention has had its turn", LONG, || {
            let status = cluster.status_of("s1");
            (status["uptime_s"].as_u64() >= Some(3)).then_some(()).ok_or_else(|| status.to_string())
        });
        assert_eq!(ann.history("lobby"), ["old"]);
    }

    let server = start();
    cluster.wait_state("s1", "ready");
    let done = cluster.run_server_command_on("s1", "confirm-date", &[]).expect("it is confirmed");
    assert!(done.starts_with("confirmed the date "), "{done}");
    drop(server);
    let _server = start();
    ann.wait_for_history("lobby", &[]);
    wait_for_problems(&cluster, port, &[]);
}
