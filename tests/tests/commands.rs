//! What `chatty` makes of what a person types, and forgets to type.

use std::process::{Command, Output, Stdio};

use chatty_core::event::TEXT_BYTES_MAX;
use chatty_tests::{TestCluster, programs, texts};

/// `chatty` with these arguments and nothing else, in the folder of the test.
fn chatty(cluster: &TestCluster, arguments: &[&str]) -> Output {
    Command::new(programs().join("chatty"))
        .args(arguments)
        .current_dir(cluster.folder())
        .env("XDG_STATE_HOME", cluster.folder().join("state"))
        .env("XDG_DATA_HOME", cluster.folder().join("data"))
        .env_remove("CHATTY_CLUSTER")
        .env_remove("CHATTY_NICK")
        .env_remove("USER")
        .env_remove("LOGNAME")
        .stdin(Stdio::null())
        .output()
        .expect("chatty runs")
}

fn errors(output: &Output) -> String {
    String::from_utf8_lossy(&output.stderr).into_owned()
}

#[test]
fn a_mistyped_room_is_told_with_the_one_that_may_be_meant() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    ann.say("lobby", "hello");
    for arguments in
        [&["history", "lobyb"][..], &["who", "lobyb"], &["tail", "lobyb", "--until-idle", "0.1"]]
    {
        let ran = ann.run(arguments);
        assert!(ran.status.success() && ran.objects.is_empty(), "{ran:?}");
        let why = ran.errors;
        assert!(
            why.contains("there is no room lobyb; did you mean lobby?"),
            "{arguments:?}: {why}"
        );
    }
    let why = ann.refused(&["topic", "lobyb"]);
    assert!(why.contains("did you mean lobby?") && why.lines().count() == 1, "{why}");
    let ran = ann.run(&["history", "lobby"]);
    assert!(ran.errors.is_empty(), "{ran:?}");
}

#[test]
fn a_strict_status_fails_while_anything_is_missing() {
    let cluster = TestCluster::up(3);
    let ann = cluster.person("ann");
    ann.ok(&["status", "--strict"]);
    cluster.ok(&["kill", "s2"]);
    assert_eq!(ann.ok(&["status"]).len(), 3, "somebody answers");
    let ran = ann.run(&["status", "--strict"]);
    assert_eq!((ran.status.code(), ran.objects.len()), (Some(1), 3), "{ran:?}");
    assert!(ran.errors.contains("s2 is down"), "{ran:?}");
}

#[test]
fn the_file_of_a_cluster_does_for_its_folder_and_a_login_for_a_nick() {
    let cluster = TestCluster::up(1);
    let done = chatty(&cluster, &["--cluster", "cluster/client.toml", "send", "lobby", "hello"]);
    assert!(done.status.success(), "{done:?}");
    let login = Command::new("id").arg("-un").output().expect("id(1) runs").stdout;
    let login = String::from_utf8_lossy(&login).trim().to_owned();
    assert_eq!(cluster.history("s1", "lobby")[0]["nick"], login.as_str());
}

#[test]
fn who_has_no_cluster_is_told_what_fits_where_he_is() {
    let cluster = TestCluster::down(1);
    let outside = errors(&chatty(&cluster, &["rooms"]));
    assert!(outside.contains("chatty-server url") && !outside.contains("scripts/"), "{outside}");
    std::fs::create_dir(cluster.folder().join("scripts")).expect("our folder");
    std::fs::write(cluster.folder().join("scripts/cluster"), "").expect("our folder");
    let inside = errors(&chatty(&cluster, &["rooms"]));
    assert!(inside.contains("scripts/cluster up"), "{inside}");
}

#[test]
fn a_message_in_words_has_the_time_of_the_clocks_here() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    ann.say("lobby", "hello");
    let told = cluster.history("s1", "lobby")[0]["time"].to_string();
    let (_, utc) = told.split_once('T').expect("a date and a time");
    let (hour, rest) = (utc[..2].parse::<u8>().expect("an hour"), &utc[2..8]);

    let shown =
        ann.command(&["history", "lobby"]).env("TZ", "AAA-1").output().expect("chatty runs");
    let shown = String::from_utf8_lossy(&shown.stdout).into_owned();
    let local = format!("{:02}{rest} lobby ann: hello", (hour + 1) % 24);
    assert!(shown.contains(&local), "{shown:?} has {local:?}");
}

#[test]
fn a_full_disk_that_takes_no_results_is_told() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    ann.say("lobby", "hello");
    let full = std::fs::File::options().write(true).open("/dev/full").expect("Linux has it");
    let done = ann.command(&["history", "lobby"]).stdout(full).output().expect("chatty runs");
    assert_eq!(done.status.code(), Some(1));
    assert!(errors(&done).contains("can't write to standard output: No space left"), "{done:?}");
}

#[test]
fn what_cannot_be_sent_is_refused_with_the_reason() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann");
    assert!(ann.refused(&["send", "lobby", ""]).contains("empty"));
    // A single argument of a command is limited by the kernel to 128 KiB.
    let long = "x".repeat(TEXT_BYTES_MAX + 1);
    let reason = ann.refused(&["send", "lobby", &long]);
    assert!(reason.contains(&TEXT_BYTES_MAX.to_string()), "{reason}");
    let longest = "y".repeat(TEXT_BYTES_MAX);
    ann.say("lobby", &longest);
    assert_eq!(texts(&cluster.one_history("lobby")), [longest.as_str()], "the longest fits");

    let reason = ann.refused(&["dm", "nobody", "hello"]);
    assert!(reason.contains("nobody"), "by name: {reason}");
    let reason = ann.refused(&["send", "##lobby", "hello"]);
    assert!(reason.contains("can't start with '#'"), "{reason}");
    let reason = cluster.person("a b").refused(&["send", "lobby", "hello"]);
    assert!(reason.contains("can't contain spaces"), "{reason}");
    let missing = cluster.person("ann").on("s9").refused(&["rooms"]);
    assert!(missing.contains("s9"), "{missing}");
}

#[test]
fn a_url_without_the_hash_of_the_authority_is_refused_and_the_whole_one_works() {
    let cluster = TestCluster::up(1);
    let up = cluster.ok(&["up"]);
    let url = up.lines().find(|line| line.starts_with("chatty://")).expect("up prints it").trim();
    let stranger = cluster.folder().join("stranger");
    let with = |url: &str, arguments: &[&str]| {
        Command::new(programs().join("chatty"))
            .args(arguments)
            .args(["--cluster", url])
            .env("XDG_STATE_HOME", &stranger)
            .stdin(Stdio::null())
            .output()
            .expect("chatty runs")
    };
    let sent = with(url, &["send", "lobby", "by url"]);
    assert!(sent.status.success(), "{sent:?}");
    assert_eq!(texts(&cluster.one_history("lobby")), ["by url"]);

    let (bare, hash) = url.split_once('#').expect("a hash");
    for wrong in [bare.to_owned(), format!("{bare}#"), format!("{bare}#{}", "0".repeat(hash.len()))]
    {
        let refused = with(&wrong, &["send", "lobby", "to whom?"]);
        assert!(!refused.status.success(), "{wrong}: {refused:?}");
        assert!(!refused.stderr.is_empty());
    }
    assert_eq!(cluster.one_history("lobby").len(), 1);
}

#[test]
fn options_of_the_client_stand_before_or_after_the_command() {
    let cluster = TestCluster::up(1);
    cluster.person("ann").say("lobby", "hello");
    let dir = cluster.dir();
    let dir = dir.to_str().expect("a readable path");
    let run = |arguments: &[&str]| {
        Command::new(programs().join("chatty"))
            .args(arguments)
            .env("XDG_STATE_HOME", cluster.folder().join("state"))
            .stdin(Stdio::null())
            .output()
            .expect("chatty runs")
    };
    let before =
        run(&["--cluster", dir, "--server", "s1", "--json", "history", "lobby", "--last", "1"]);
    let after =
        run(&["history", "lobby", "--last", "1", "--json", "--server", "s1", "--cluster", dir]);
    assert!(before.status.success(), "{before:?}");
    assert_eq!(before.stdout, after.stdout);
}
