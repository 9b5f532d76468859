//! A club's first evening, by a user who has only the README and its trial. Every command appears there verbatim.

use std::fs;

use chatty_tests::{Browser, Page, TestCluster, TestUser, code_blocks, repository, text};
use serde_json::Value;

/// The private room created in the README.
const ROOM: &str = "committee";
const PASSWORD: &str = "correct horse";

/// Returns the arguments that the README gives for `command`.
#[track_caller]
fn readme(command: &str) -> Vec<String> {
    let page = fs::read_to_string(repository().join("docs/operate/trial.md")).expect("it is there");
    let blocks = code_blocks(&page);
    let evening = blocks.iter().find(|block| block.info == "sh evening").expect("an evening");
    let typed = evening.code.lines().filter_map(|line| line.strip_prefix("scripts/chat "));
    let mut typed = typed.filter_map(|line| line.split('#').next());
    let line = typed.find(|line| line.split_whitespace().next() == Some(command));
    let line = line.unwrap_or_else(|| panic!("the README has no {command}"));
    line.split_whitespace().map(str::to_owned).collect()
}

/// Runs a command, answers its prompt if any, and returns its output.
#[track_caller]
fn types(user: &TestUser, words: &[String], requested: &str) -> Vec<Value> {
    let words: Vec<&str> = words.iter().map(String::as_str).chain(["--json"]).collect();
    let done = user.run_with_input(&words, format!("{requested}\n").as_bytes());
    assert!(done.status.success(), "{words:?}: {done:?}");
    let printed = String::from_utf8(done.stdout).expect("text");
    printed.lines().map(|line| serde_json::from_str(line).expect("JSON")).collect()
}

/// Starts three servers and returns the printed owner link.
#[track_caller]
fn starts_servers(cluster: &TestCluster) -> String {
    let up = cluster.script(&["up", "--port", &cluster.base_port().to_string()]);
    let reported = String::from_utf8_lossy(&up.stderr);
    let link = reported.lines().find(|line| line.contains("/own/"));
    link.unwrap_or_else(|| panic!("no link: {up:?}")).trim().to_owned()
}

/// Creates an invitation for four users and returns its CLI and browser links.
#[track_caller]
fn invites(cluster: &TestCluster, ann: &TestUser) -> [String; 2] {
    let created = types(ann, &readme("invite"), "");
    let links: Vec<&str> =
        created[0]["links"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    cluster.wait_converged();
    ["chatty://", "http://"].map(|begin| {
        let link = links.iter().find(|link| link.starts_with(begin));
        (*link.unwrap_or_else(|| panic!("no link {begin}… in {links:?}"))).to_owned()
    })
}

/// Accepts the invitation with the CLI.
#[track_caller]
fn accepts(friend: &TestUser, link: &str) {
    let reported = types(friend, &readme("accept"), link);
    assert_eq!(
        (&reported[0]["type"], &reported[0]["nick"]),
        (&"accepted".into(), &friend.nick().into())
    );
}

/// Accepts the invitation in a browser, if one is available.
#[track_caller]
fn opens<'a>(
    browser: Option<&'a Browser>,
    friend: &TestUser,
    links: &[String; 2],
) -> Option<Page<'a>> {
    let Some(browser) = browser else {
        accepts(friend, &links[0]);
        return None;
    };
    let page = browser.open(friend.nick(), &links[1]);
    page.accept_invitation(friend.nick());
    page.wait_for_text("Invitation accepted");
    Some(page)
}

/// Admits four users with one link: bob and dan with the CLI, cid and eve in a browser.
#[track_caller]
fn admit_friends<'a>(
    cluster: &TestCluster,
    ann: &TestUser,
    browser: Option<&'a Browser>,
) -> ([TestUser; 2], [Option<Page<'a>>; 2]) {
    let links = invites(cluster, ann);
    let friends = [("bob", "s1"), ("dan", "s3")].map(|(nick, at)| cluster.user(nick).on(at));
    friends.iter().for_each(|friend| accepts(friend, &links[0]));
    (friends, ["cid", "eve"].map(|nick| opens(browser, &cluster.user(nick), &links)))
}

/// Checks that cid's browser shows the private room and eve's shows no trace of it.
#[track_caller]
fn read_on([cid, eve]: &[Option<Page<'_>>; 2]) {
    if let (Some(cid), Some(eve)) = (cid, eve) {
        cid.send(&format!("/join {ROOM}"));
        cid.wait_for_text("ann And now his present.\n");
        cid.wait_for_text("ann Good night.\n");
        assert!(!eve.screen().contains(ROOM), "{}", eve.screen());
    }
}

/// Creates a private room and kicks a user who is currently tailing it.
#[track_caller]
fn kick(cluster: &TestCluster, ann: &TestUser, dan: &TestUser) {
    cluster.wait_converged();
    assert_eq!(types(ann, &readme("group"), "")[0]["room"], ROOM);
    ann.send(ROOM, "Welcome.");
    cluster.wait_converged();
    let mut tail = dan.tail_with(&[ROOM, "--last", "9"]);
    tail.shows("Welcome.");
    types(ann, &readme("kick"), "");
    ann.send(ROOM, "And now his present.");
    assert!(!tail.wait_end().success(), "{:?}", tail.objects());
    assert_eq!(tail.messages().iter().map(text).collect::<Vec<_>>(), ["Welcome."]);
    cluster.wait_converged();
    for server in cluster.names() {
        let reason = dan.on(&server).refused(&["history", ROOM]);
        assert!(!reason.contains("present"), "{server}: {reason}");
    }
}

/// Logs in on another computer and checks that the lost laptop is locked out.
#[track_caller]
fn loses_laptop(cluster: &TestCluster, laptop: &TestUser) -> TestUser {
    types(laptop, &readme("register"), PASSWORD);
    cluster.wait_converged();
    let desk = cluster.user("ann").on_computer("desk");
    types(&desk, &readme("login"), PASSWORD);
    let devices = desk.ok(&["devices"]);
    let lost = devices.iter().find(|device| device["name"] == "laptop").expect("it is listed");
    let id = lost["id"].as_str().expect("an id");
    let take_back: Vec<String> =
        readme("devices").iter().map(|word| word.replace("ID", id)).collect();
    types(&desk, &take_back, "");
    cluster.wait_converged();
    let reason = laptop.refused(&["history", ROOM]);
    assert!(reason.contains("this device was taken back"), "{reason}");
    desk
}

#[test]
fn readme_covers_first_time_setup() {
    let cluster = TestCluster::down(3);
    let link = starts_servers(&cluster);
    let laptop = cluster.user("ann").on_computer("laptop");
    assert_eq!(types(&laptop, &readme("own"), &link)[0]["type"], "owner");
    let browser = Browser::start();
    let ([bob, dan], pages) = admit_friends(&cluster, &laptop, browser.as_ref());
    kick(&cluster, &laptop, &dan);
    let desk = loses_laptop(&cluster, &laptop);

    cluster.ok(&["kill", "s2"]);
    desk.send(ROOM, "Good night.");
    read_on(&pages);
    let seen = bob.on("s3").ok(&["history", ROOM]);
    let lines = ["Welcome.", "And now his present.", "Good night."];
    assert_eq!(seen.iter().map(text).collect::<Vec<_>>(), lines);
    assert_eq!(desk.ok(&["people"]).iter().filter(|one| one["office"] == "owner").count(), 1);
}
