//! A server whose clock is off takes no writes, goes on reading and replicating, and takes writes
//! again when it is mended; nobody follows its clock. A client's clock costs no message. The clock
//! of one process alone is moved, with libfaketime (on Debian: `apt-get install faketime`).

use std::time::{SystemTime, UNIX_EPOCH};

use chatty_tests::rounds::Clock;
use chatty_tests::{LONG, Person, Server, TestCluster, eventually, key, text};
use serde_json::Value;

const ROOM: &str = "lobby";

/// A clock for processes that are started with it, off by this many seconds.
fn clock_off_by(cluster: &TestCluster, seconds: i64) -> Clock {
    Clock::new(cluster.folder().join("clock"), seconds).expect("a clock that can be moved")
}

/// The right time.
fn unix_ms() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).expect("a clock").as_millis() as u64
}

/// The milliseconds in a message's place.
fn stamp_ms(message: &Value) -> u64 {
    u64::from_str_radix(key(message).get(..12).unwrap_or_default(), 16).expect("a stamp")
}

fn linked(cluster: &TestCluster, server: &str) {
    eventually(&format!("{server} is linked to both others"), LONG, || {
        let status = cluster.status_of(server);
        let links = status["links"].as_array().into_iter().flatten();
        let up = links.filter(|link| link["state"] == "up").count();
        (up == 2).then_some(()).ok_or_else(|| status.to_string())
    });
}

/// Somebody who prefers s3 talks while its clock is off: another server takes it, and s3 replicates it and is read.
#[track_caller]
fn is_heard_elsewhere(ann: &Person, words: &str) {
    let receipt = ann.say(ROOM, words);
    assert_ne!(receipt["server"], "s3", "{words}: another server takes it: {receipt}");
    assert_eq!(receipt["level"], "replicated", "{words}: {receipt}");
    eventually("s3 replicates it, and is read", LONG, || {
        let history = ann.ok(&["history", ROOM, "--last", "1"]);
        let last = history.last().map(text) == Some(words);
        last.then_some(()).ok_or_else(|| format!("{history:?}"))
    });
}

const DAY: i64 = 86_400;
const YEAR: i64 = 365 * DAY;

#[test]
fn a_server_started_with_a_clock_a_year_off_takes_no_writes_until_it_is_mended() {
    let cluster = TestCluster::up(3);
    let ann = cluster.person("ann").on("s3");
    let mut said = vec!["before".to_owned()];
    ann.say(ROOM, "before");
    for off in [YEAR, -YEAR] {
        cluster.ok(&["stop", "s3"]);
        let clock = clock_off_by(&cluster, off);
        // The script would ask it with a client, whose clock shall be right.
        let server = cluster.server("s3").begun(&clock.rules());
        linked(&cluster, "s3");
        cluster.wait_state("s3", "clock off");
        let words = format!("while s3 is {off} s off");
        is_heard_elsewhere(&ann, &words);
        said.push(words);

        // Started alone, with nobody to tell it, it takes none either.
        drop(server);
        cluster.ok(&["stop", "s1", "s2"]);
        let server = cluster.server("s3").begun(&clock.rules());
        cluster.wait_state("s3", "clock off");
        cluster.ok(&["start", "s1", "s2"]);
        linked(&cluster, "s3");

        clock.is_off_by(0).expect("it is moved");
        cluster.wait_state("s3", "ready");
        let words = format!("after s3 was {off} s off");
        assert_eq!(ann.say(ROOM, &words)["server"], "s3", "{off}: it takes writes again");
        said.push(words);
        drop(server);
        cluster.ok(&["start", "s3"]);
        cluster.wait_linked();
    }
    for (off, why) in
        [(YEAR, "the certificate has expired according to"), (-YEAR, "is not valid yet")]
    {
        cluster.logs("s3", &format!("{off} s off"), |line| {
            line.contains("ERROR") && line.contains(why) && line.contains("correct the clock")
        });
    }
    let history = cluster.one_history(ROOM);
    assert_eq!(history.iter().map(text).collect::<Vec<_>>(), said, "nothing was said to s3 alone");
}

#[test]
fn a_client_whose_clock_is_a_year_behind_talks_and_its_message_stands_in_this_one() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann").on("s1");
    let clock = clock_off_by(&cluster, -YEAR);
    let mut send = ann.command(&["send", ROOM, "from last year", "--json"]);
    let done = send.envs(clock.rules()).output().expect("chatty runs");
    assert!(done.status.success(), "{done:?}");
    let history = cluster.one_history(ROOM);
    assert_eq!(history.iter().map(text).collect::<Vec<_>>(), ["from last year"]);
    let now = unix_ms();
    assert!(now.abs_diff(stamp_ms(&history[0])) < 600_000, "and stands in this one: {history:?}");
    // Its id, too, is made by the server's clock: one of last year might be below a room's floor.
    let mid = history[0]["mid"].as_str().unwrap_or_default().replace('-', "");
    let mid_ms = mid.get(..12).and_then(|ms| u64::from_str_radix(ms, 16).ok()).expect("an id");
    assert!(now.abs_diff(mid_ms) < 600_000, "{history:?}");
}

/// The clock of a running server goes off by each of these, in seconds, and is mended.
fn goes_off_and_is_mended(all: &[i64]) {
    let cluster = TestCluster::up(3);
    cluster.ok(&["stop", "s3"]);
    let clock = clock_off_by(&cluster, 0);
    let _s3 = cluster.server("s3").begun(&clock.rules());
    cluster.wait_linked();
    let ann = cluster.person("ann").on("s3");
    assert_eq!(ann.say(ROOM, "before")["server"], "s3");
    let mut said = vec![("before".to_owned(), unix_ms())];

    for off in all.iter().copied() {
        clock.is_off_by(off).expect("it is moved");
        cluster.wait_state("s3", "clock off");
        let words = format!("while it is {off} s off");
        is_heard_elsewhere(&ann, &words);
        said.push((words, unix_ms()));

        clock.is_off_by(0).expect("it is moved");
        cluster.wait_state("s3", "ready");
        let words = format!("after it was {off} s off");
        assert_eq!(ann.say(ROOM, &words)["server"], "s3", "{off}: it takes writes again");
        said.push((words, unix_ms()));
    }

    let history = cluster.one_history(ROOM);
    let lines: Vec<_> = said.iter().map(|(words, _)| words).collect();
    assert_eq!(history.iter().map(text).collect::<Vec<_>>(), lines, "in the order they were said");
    for (message, (_, at)) in history.iter().zip(&said) {
        let ms = stamp_ms(message);
        assert!(ms <= at + 2000 && *at < ms + 600_000, "{at}: a stamp is wrong: {message}");
    }
}

#[test]
fn a_server_whose_clock_is_off_takes_no_writes_until_it_is_mended_and_nobody_follows_it() {
    goes_off_and_is_mended(&[10, -YEAR]);
}

#[test]
fn what_a_room_keeps_for_two_days_is_gone_everywhere_on_the_third() {
    let cluster = TestCluster::up_with(3, &[("# check_seconds = 3600", "check_seconds = 1")]);
    let ann = cluster.person("ann").on("s1");
    let mut said: Vec<String> = (0..20).map(|nth| format!("on the first day, {nth}")).collect();
    said.iter().for_each(|words| drop(ann.say(ROOM, words)));
    ann.ok(&["keep", ROOM, "--days", "2"]);
    let texts = || -> Vec<String> {
        cluster.one_history(ROOM).iter().map(|message| text(message).to_owned()).collect()
    };
    assert_eq!(texts(), said, "nothing is old yet");
    cluster.ok(&["down"]);

    // One of three stays away for the days on which the others forget.
    let clock = clock_off_by(&cluster, DAY);
    let run = |names: &[&str]| -> Vec<Server> {
        names.iter().map(|name| cluster.server(name).begun(&clock.rules())).collect()
    };
    let two = run(&["s1", "s2"]);
    ann.say(ROOM, "on the second day");
    said.push("on the second day".into());
    let history = || ann.ok(&["history", ROOM, "--last", "100"]);
    assert_eq!(
        history().iter().map(text).collect::<Vec<_>>(),
        said,
        "all are younger than two days"
    );
    drop(two);
    clock.is_off_by(2 * DAY + DAY / 2).expect("it is moved");
    let two = run(&["s1", "s2"]);
    ann.say(ROOM, "on the third day");
    let kept = ["on the second day", "on the third day"];
    eventually("what is older than two days is gone", LONG, || {
        let left = history();
        let left: Vec<&str> = left.iter().map(text).collect();
        (left == kept).then_some(()).ok_or_else(|| format!("{left:?}"))
    });
    let third = run(&["s3"]);
    cluster.wait_linked();
    assert_eq!(texts(), kept, "the one that was away forgets it too, and brings nothing back");
    drop((two, third));
    let all = run(&["s1", "s2", "s3"]);
    cluster.wait_linked();
    assert_eq!(texts(), kept, "after a restart of all, too");
    ann.ok(&["verify"]);
    drop(all);
}

/// Starts all three servers with that clock, and waits until they are linked and take messages.
fn start_all(cluster: &TestCluster, clock: &Clock) -> Vec<Server> {
    let servers = SERVERS.map(|name| cluster.server(name).begun(&clock.rules()));
    for name in SERVERS {
        linked(cluster, name);
        cluster.wait_state(name, "ready");
    }
    servers.into()
}

const SERVERS: [&str; 3] = ["s1", "s2", "s3"];

/// The offset of a clock that started at the beginning of 1970 a minute ago.
fn to_1970() -> i64 {
    60 - (unix_ms() / 1000).cast_signed()
}

fn texts(cluster: &TestCluster) -> Vec<String> {
    cluster.one_history(ROOM).iter().map(|message| text(message).to_owned()).collect()
}

#[test]
fn servers_that_all_boot_in_1970_take_messages_in_order_and_retention_keeps_them() {
    let cluster = TestCluster::up_with(3, &[("# check_seconds = 3600", "check_seconds = 1")]);
    let ann = cluster.person("ann").on("s1");
    ann.say(ROOM, "one");
    ann.ok(&["keep", ROOM, "--days", "30"]);
    cluster.ok(&["kill", "s1", "s2", "s3"]);

    let clock = clock_off_by(&cluster, to_1970());
    let _servers = start_all(&cluster, &clock);
    for name in SERVERS {
        let receipt = cluster.person("ann").on(name).say(ROOM, name);
        assert_eq!(receipt["server"], name, "{receipt}");
        assert_eq!(receipt["level"], "replicated", "{receipt}");
    }
    assert_eq!(texts(&cluster), ["one", "s1", "s2", "s3"]);
    cluster.logs("s1", "the old clock", |line| line.contains("behind the cluster time"));

    // Once a message is erased from a room with a limit of one, retention has run with the right time.
    clock.is_off_by(0).expect("it is moved");
    cluster.logs("s1", "the right clock", |line| line.contains("no longer behind"));
    ann.say(ROOM, "last");
    ann.say("short", "erased");
    ann.ok(&["keep", "short", "--messages", "1"]);
    eventually("retention runs", LONG, || {
        ann.say("short", "newer");
        let history = ann.ok(&["history", "short", "--last", "1000"]);
        let is_erased = history.iter().all(|message| text(message) != "erased");
        is_erased.then_some(()).ok_or_else(|| format!("{history:?}"))
    });
    assert_eq!(texts(&cluster), ["one", "s1", "s2", "s3", "last"]);
}

#[test]
fn a_single_server_that_boots_in_1970_takes_messages_and_its_owner_link_works() {
    let cluster = TestCluster::up(1);
    let ann = cluster.person("ann").on("s1");
    ann.say(ROOM, "one");
    cluster.ok(&["kill", "s1"]);
    let clock = clock_off_by(&cluster, to_1970());
    let _server = cluster.server("s1").begun(&clock.rules());
    cluster.wait_state("s1", "ready");
    ann.say(ROOM, "two");
    assert_eq!(texts(&cluster), ["one", "two"]);
    let link = cluster.operate_on("s1", "owner", &[]).expect("a link");
    ann.ok(&["own", link.trim()]);
}

#[test]
fn after_all_clocks_were_ahead_reset_clock_brings_the_cluster_back() {
    let cluster = TestCluster::up(3);
    let ann = cluster.person("ann").on("s1");
    ann.say(ROOM, "before");
    cluster.ok(&["down"]);
    let clock = clock_off_by(&cluster, 10 * DAY);
    let servers = start_all(&cluster, &clock);
    ann.say(ROOM, "ahead");
    drop(servers);

    clock.is_off_by(0).expect("it is moved");
    let servers = start_all(&cluster, &clock);
    ann.say(ROOM, "still ahead");
    cluster.logs("s1", "the way back", |line| line.contains("reset-clock"));
    cluster.operate_on("s1", "reset-clock", &[]).expect_err("it is running");
    drop(servers);

    for name in SERVERS {
        let done = cluster.operate_on(name, "reset-clock", &[]).expect("it is stopped");
        assert!(done.contains(" s ahead of this machine's clock"), "{done}");
    }
    let _servers = start_all(&cluster, &clock);
    ann.say(ROOM, "back");
    assert_eq!(texts(&cluster), ["before", "back", "ahead", "still ahead"]);
    let back = stamp_ms(&cluster.one_history(ROOM)[1]);
    assert!(unix_ms().abs_diff(back) < 600_000, "{back}");
}

mod long {
    use super::*;

    #[test]
    fn a_clock_that_is_off_by_seconds_an_hour_or_a_year_either_way_is_followed_by_nobody() {
        goes_off_and_is_mended(&[-10, 3600, -3600, YEAR]);
    }
}
