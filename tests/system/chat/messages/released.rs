//! Edits, deletions, reactions and replies with released clients and servers.

use chatty_tests::{Release, TestCluster, texts};

use super::{ROOM, mid};

fn released_client_reads_current_history(release: Release) {
    let cluster = TestCluster::up(3);
    let released = release.programs();
    let ann = cluster.user("ann").on("s1");
    let bot = cluster.user("bot").with_programs(&released).on("s1");
    ann.ok(&["join", ROOM]);
    let tail = bot.tail(ROOM);
    let mut sender = bot.sender(ROOM);
    let line = sender.send_line("spam");
    let spam = mid(&sender.replicated(line).1);
    for conversation in [ROOM, "@bot"] {
        let [typo, secret] = ["tee", "hunter2"].map(|text| mid(&ann.send(conversation, text)));
        ann.ok(&["edit", conversation, &typo, "tea"]);
        ann.ok(&["delete-message", conversation, &secret]);
        ann.ok(&["react", conversation, &typo, "👍"]);
        ann.ok(&["send", conversation, "at five", "--reply-to", &typo]);
    }
    ann.ok(&["delete-message", ROOM, &spam]);
    cluster.wait_converged();

    cluster.ok(&["kill", "s1"]);
    sender.send_line("still here");
    assert!(sender.finish().success(), "{}", sender.stderr());
    tail.shows("still here");
    assert_eq!(texts(&tail.messages()), ["spam", "tee", "hunter2", "at five", "still here"]);
    for server in ["s2", "s3"] {
        let bot = bot.on(server);
        bot.wait_for_history(ROOM, &["tea", "at five", "still here"]);
        assert_eq!(bot.history("@ann"), ["tea", "at five"], "{server}");
    }
    let late = cluster.user("late").with_programs(&released);
    let joined = late.ok(&["join", ROOM, "--last", "10"]);
    assert_eq!(texts(&joined), ["tea", "at five", "still here", ""], "{joined:?}");
}

#[test]
fn first_release_reads_edited_and_deleted_history() {
    released_client_reads_current_history(Release::First);
}

#[test]
fn second_release_reads_edited_and_deleted_history() {
    released_client_reads_current_history(Release::Second);
}

fn changes_wait_for_the_upgrade(release: Release) {
    let cluster = TestCluster::down(3);
    let released = release.programs();
    let _servers = cluster.start_all_of(&released);
    let ann = cluster.user("ann").on("s1");
    let id = mid(&ann.send(ROOM, "tee"));
    let commands = [
        &["edit", ROOM, &id, "tea"][..],
        &["react", ROOM, &id, "👍"],
        &["send", ROOM, "at five", "--reply-to", &id],
        &["delete-message", ROOM, &id],
    ];
    let assert_refused = |reason: &str| {
        for arguments in commands {
            let error = ann.refused(arguments);
            assert!(error.contains(reason), "{arguments:?}: {error}");
        }
        assert_eq!(ann.history(ROOM), ["tee"]);
    };
    let upgrade = |server: &str| {
        cluster.ok(&["stop", server]);
        cluster.ok(&["start", server]);
        cluster.wait_linked();
    };

    assert_refused("upgrade");
    if release == Release::Second {
        ann.ok(&["pin", ROOM, &id]);
    }
    upgrade("s1");
    upgrade("s2");
    assert_refused("s3 runs an older version of chatty-server; upgrade it");
    upgrade("s3");
    for arguments in commands {
        ann.ok(arguments);
    }
    assert_eq!(texts(&cluster.converged_history(ROOM)), ["at five"]);
}

mod long {
    use super::*;

    #[test]
    #[ignore = "long"]
    fn changes_are_refused_while_a_server_of_the_first_release_runs() {
        changes_wait_for_the_upgrade(Release::First);
    }

    #[test]
    #[ignore = "long"]
    fn changes_are_refused_while_a_server_of_the_second_release_runs() {
        changes_wait_for_the_upgrade(Release::Second);
    }
}
