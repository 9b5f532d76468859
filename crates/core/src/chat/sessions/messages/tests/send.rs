//! Messages are accepted exactly once, and acknowledged when they are safe.

use crate::chat::features::{History, Open};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::types::event::Event;
use crate::types::id::{LinkId, Mid, RequestId, ServerName, SessionId};
use crate::types::message_style::Manner;
use crate::wire::session::{Item, Level, Mode, Plain, Refused, Request, Send, Target};

const NOTHING: [&str; 0] = [];

fn send(world: &mut World, id: SessionId, mid: u128, text: &str, level: Level) -> Vec<String> {
    let request = world.request();
    let mid = Mid::at(WALL_MS, mid);
    let send = Send { request, to: room("lobby"), mid, text: text.into(), level };
    world.submit(id, Request::Send(send));
    world.transcript(id)
}

/// s1 of three, with links to both, and ann in the lobby.
fn linked() -> (World, SessionId) {
    let mut world = with_disk(Limits::default(), 3);
    for n in [2, 3] {
        world.link(n);
    }
    let (ann, _) = world.guest("ann");
    world.open(ann, "lobby", Mode::Watch);
    (world, ann)
}

#[test]
fn message_is_acknowledged_at_requested_level() {
    let (mut world, ann) = linked();
    assert_eq!(send(&mut world, ann, 1, "one", Level::Stored), ["ann: one", "#2 stored on 1"]);
    assert_eq!(send(&mut world, ann, 2, "two", Level::Replicated), ["ann: two"]);
    world.has(2, 1);
    assert_eq!(world.transcript(ann), ["replicated: [2]"], "what was called stored is told");
    world.has(3, 0);
    assert_eq!(world.transcript(ann), ["#3 replicated on 2"]);
    world.has(2, 0);
    assert_eq!(world.transcript(ann), NOTHING);
}

#[test]
fn replication_timeout_acks_stored_then_replicated() {
    let (mut world, ann) = linked();
    assert_eq!(send(&mut world, ann, 1, "one", Level::Replicated), ["ann: one"]);
    world.pass_ms(1999);
    assert!(!world.transcript(ann).iter().any(|line| line.contains("stored")));
    world.pass_ms(1);
    assert!(world.transcript(ann).contains(&"#2 stored on 1".to_string()));
    world.pass_ms(5000);
    assert!(!world.transcript(ann).iter().any(|line| line.contains("stored")), "once");
}

#[test]
fn stored_ack_waits_for_disk() {
    let (mut world, ann) = linked();
    world.fsync = Fsync::Manual;
    assert_eq!(send(&mut world, ann, 1, "one", Level::Stored), NOTHING);
    assert_eq!(send(&mut world, ann, 2, "two", Level::Replicated), NOTHING);
    world.pass_ms(2100);
    assert!(!world.transcript(ann).iter().any(|line| line.contains("stored")));
    world.persist_all();
    let lines = ["ann: one", "#2 stored on 1", "ann: two", "#3 stored on 1"];
    let mut received = world.transcript(ann);
    received.retain(|line| line != "token");
    assert_eq!(received, lines, "it had time enough");
}

#[test]
fn retry_appends_nothing_and_different_text_is_refused() {
    let (mut world, ann) = linked();
    send(&mut world, ann, 1, "one", Level::Stored);
    let events = world.written.len();
    assert_eq!(send(&mut world, ann, 1, "one", Level::Stored), ["#3 stored on 1"]);
    assert_eq!(send(&mut world, ann, 1, "one", Level::Replicated), NOTHING);
    let other = "#5 Conflict: another message was already sent with this id";
    assert_eq!(send(&mut world, ann, 1, "two", Level::Stored), [other]);
    assert_eq!(world.written.len(), events);
    world.has(2, 0);
    assert_eq!(world.transcript(ann), ["#4 replicated on 2"]);
    assert_eq!(send(&mut world, ann, 1, "one", Level::Replicated), ["#6 replicated on 2"]);
}

#[test]
fn evicted_message_id_is_looked_up_on_disk() {
    let limits = Limits { recent_mids: 2, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let (ann, _) = world.guest("ann");
    world.open(ann, "lobby", Mode::Watch);
    for mid in 1..=4 {
        send(&mut world, ann, mid, &format!("text {mid}"), Level::Stored);
    }
    let events = world.written.len();
    let known = ["#6 stored on 1", "replicated: [1]"];
    assert_eq!(send(&mut world, ann, 1, "text 1", Level::Stored), known);
    let other = "#7 Conflict: another message was already sent with this id";
    assert_eq!(send(&mut world, ann, 1, "other", Level::Stored), [other]);
    assert_eq!(world.written.len(), events);
    // One that the disk does not know either is new.
    let received = send(&mut world, ann, 9, "late", Level::Stored);
    assert_eq!(received, ["ann: late", "#8 replicated on 1"]);
}

#[test]
fn texts_and_ids_are_validated() {
    let (mut world, ann) = linked();
    assert_eq!(send(&mut world, ann, 1, "", Level::Stored), ["#2 Invalid: the text is empty"]);
    let request = |world: &mut World, ms: u64, to: Target| {
        let request = world.request();
        let mid = Mid::at(world.now.wall_ms + ms, 5);
        let text = "hello".into();
        let level = Level::Stored;
        world.submit(ann, Request::Send(Send { request, to, mid, text, level }));
        world.transcript(ann)
    };
    let future = "BadMid: the message id's time is in the future: use the server's clock";
    assert_eq!(request(&mut world, 2001, room("lobby")), [format!("#3 {future}")]);
    assert_eq!(request(&mut world, 2000, room("lobby")), ["ann: hello", "#4 stored on 1"]);
    let named = request(&mut world, 0, room("@bob"));
    assert!(named[0].starts_with("#5 Invalid:"), "{named:?}");
}

#[test]
fn room_rate_limit_is_shared_by_all_senders() {
    let limits = Limits { room_rate: 10, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let (ann, _) = world.guest("ann");
    let (bob, _) = world.guest("bob");
    let mut refused = 0;
    for mid in 0..40 {
        for id in [ann, bob] {
            let received = send(&mut world, id, mid, "x", Level::Stored);
            refused += received
                .iter()
                .filter(|l| l.contains("this room is receiving too many messages"))
                .count();
        }
    }
    // A session's second refusal preserves the order behind its first.
    assert!(refused >= 2, "{refused}");
    assert_eq!(world.written.iter().filter(|event| event.kind == 2).count(), 11);
}

#[test]
fn busy_message_keeps_its_place_in_order() {
    let limits = Limits { room_rate: 1, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let (ann, _) = world.guest("ann");
    for mid in 1..=2 {
        send(&mut world, ann, mid, "x", Level::Stored);
    }
    let received = send(&mut world, ann, 3, "x", Level::Stored);
    assert!(received[0].contains("this room is receiving too many messages"), "{received:?}");
    world.pass_ms(1500);
    world.take(ann);
    let received = send(&mut world, ann, 4, "x", Level::Stored);
    assert!(received[0].contains("an earlier message of yours must be sent first"), "{received:?}");
    assert_eq!(send(&mut world, ann, 3, "x", Level::Stored), ["#5 replicated on 1"]);
    world.pass_ms(1500);
    world.take(ann);
    assert_eq!(send(&mut world, ann, 4, "x", Level::Stored), ["#6 replicated on 1"]);
}

#[test]
fn busy_message_that_returns_and_fails_does_not_block_others() {
    let mut world = with_disk(Limits { room_rate: 1, ..Limits::default() }, 1);
    let (ann, _) = world.guest("ann");
    for mid in 1..=3 {
        send(&mut world, ann, mid, "x", Level::Stored);
    }
    world.pass_ms(1500);

    let request = world.request();
    let to = Target::Nick("nobody".into());
    let retry =
        Send { request, to, mid: Mid::at(WALL_MS, 3), text: "x".into(), level: Level::Stored };
    world.submit(ann, Request::Send(retry));
    world.take(ann);
    assert_eq!(send(&mut world, ann, 4, "x", Level::Stored), ["#5 replicated on 1"]);
}

#[test]
fn abandoned_message_does_not_block_others_forever() {
    let limits = Limits { room_rate: 1, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let (ann, _) = world.guest("ann");
    for mid in 1..=3 {
        send(&mut world, ann, mid, "x", Level::Stored);
    }
    world.pass_ms(5000);
    world.take(ann);
    assert_eq!(send(&mut world, ann, 4, "x", Level::Stored), ["#4 replicated on 1"]);
}

#[test]
fn page_has_newest_entries_before_key() {
    let (mut world, ann) = linked();
    for mid in 1..=5 {
        send(&mut world, ann, mid, &format!("{mid}"), Level::Stored);
    }
    let page = |world: &mut World, before, limit| {
        let request = world.request();
        let history = History { request, of: room("lobby"), before, limit };
        world.submit(ann, Request::from(history));
        let items = world.take(ann);
        let Some(crate::wire::session::Item::Page(page)) = items.last().map(|item| &**item) else {
            panic!("{items:?}")
        };
        page.clone()
    };
    let newest = page(&mut world, None, 2);
    assert_eq!(
        (crate::chat::tests::transcript::describe_entries(&newest.lines).as_str(), newest.more),
        ("ann: 4 | ann: 5", true)
    );
    let older = page(&mut world, Some(newest.lines[0].key()), 500);
    let texts = crate::chat::tests::transcript::describe_entries(&older.lines);
    assert_eq!((texts.as_str(), older.more), ("ann: 1 | ann: 2 | ann: 3", false));
    assert!(older.complete && older.unreachable.is_empty());
    assert_eq!(page(&mut world, None, 0).lines.len(), 1, "at least one");
    world.input(Input::LinkDown(LinkId(3)));
    let alone = page(&mut world, None, 1);
    assert!(!alone.complete);
    assert_eq!(alone.unreachable, [ServerName::new("s3").unwrap()]);
}

#[test]
fn server_with_bad_disk_or_clock_refuses_messages() {
    let (mut world, ann) = linked();
    world.fsync = Fsync::Manual;
    send(&mut world, ann, 1, "one", Level::Stored);
    let (token, _) = world.writes[0];
    world.input(Input::PersistFailed(token, "no space left".into()));
    assert_eq!(world.transcript(ann), ["leave for s2 s3"]);
    world.input(Input::PersistFailed(token, "no space left".into()));
    assert_eq!(world.transcript(ann), NOTHING, "said once");
    let refused = "#3 Storage: this server's disk is failing, so it is not accepting writes";
    let request = world.request();
    let message = Send {
        request,
        to: room("lobby"),
        mid: Mid::at(WALL_MS, 2),
        text: "two".into(),
        level: Level::Stored,
    };
    world.submit(ann, Request::Send(message));
    world.persist_all();
    assert_eq!(world.transcript(ann), ["ann: one", refused, "#2 stored on 1"]);
    world.fsync = Fsync::Immediate;
    assert_eq!(send(&mut world, ann, 3, "three", Level::Stored), ["ann: three", "#4 stored on 1"]);
    assert_eq!(world.replica.state(), crate::wire::session::ServerState::Ready);

    world.input(Input::DiskSpace(Err("full".into())));
    assert_eq!(world.transcript(ann), ["leave for s2 s3"]);
    let refused = "#5 Storage: this server's disk is full, so it is not accepting writes";
    assert_eq!(send(&mut world, ann, 4, "four", Level::Stored), [refused]);
}

#[test]
fn ping_returns_time_without_waiting_for_disk() {
    let (mut world, ann) = linked();
    let ping = |n| Request::Ping(Plain { request: RequestId(n) });
    assert_eq!(
        world.exchange(ann, ping),
        [format!("#2 pong at {}", world.replica.node.clock.client_time_ms(world.now))]
    );
}

#[test]
fn busy_messages_are_accepted_in_order_whichever_was_refused_first() {
    let limits = Limits { room_rate: 1, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let (ann, _) = world.guest("ann");
    for mid in 1..=2 {
        send(&mut world, ann, mid, "x", Level::Stored);
    }
    let busy = |world: &mut World, mid: u128, reason: &str| {
        let received = send(world, ann, mid, "x", Level::Stored);
        assert!(received[0].contains(reason), "{mid}: {received:?}");
    };
    busy(&mut world, 5, "this room is receiving too many messages");
    busy(&mut world, 4, "this room is receiving too many messages");
    busy(&mut world, 6, "an earlier message of yours must be sent first");
    world.pass_ms(1500);
    world.take(ann);
    // There is capacity for one, which goes to the earliest.
    busy(&mut world, 6, "an earlier message of yours must be sent first");
    busy(&mut world, 5, "an earlier message of yours must be sent first");
    assert_eq!(send(&mut world, ann, 4, "x", Level::Stored), ["#8 replicated on 1"]);
}

#[test]
fn rate_limited_message_keeps_its_place() {
    let limits = Limits { session_rate: 2, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let (ann, _) = world.guest("ann");
    world.open(ann, "lobby", Mode::Watch);
    world.pass_ms(60_000);
    world.take(ann);
    for mid in 1..=3 {
        send(&mut world, ann, mid, "x", Level::Stored);
    }
    world.pass_ms(60_000);
    world.take(ann);
    for mid in 11..=13 {
        send(&mut world, ann, mid, "x", Level::Stored);
    }
    let received = send(&mut world, ann, 14, "x", Level::Stored);
    assert!(received[0].contains("too many requests; slow down"), "{received:?}");
    world.pass_ms(1500);
    world.take(ann);
    let received = send(&mut world, ann, 15, "x", Level::Stored);
    assert!(received[0].contains("an earlier message of yours must be sent first"), "{received:?}");
}

#[test]
fn direct_message_retry_is_compared_by_text() {
    let mut world = with_disk(Limits::default(), 1);
    let (ann, _) = world.guest("ann");
    world.guest("bob");
    let mut post = |text: &str| {
        let request = world.send_message(ann, Target::Nick("bob".into()), 1, text);
        let received = world.transcript(ann);
        received.into_iter().find(|line| line.starts_with(&format!("#{} ", request.0))).unwrap()
    };
    assert_eq!(post("psst"), "#1 replicated on 1");
    assert_eq!(post("psst"), "#2 stored on 1");
    assert_eq!(post("hey"), "#3 Conflict: another message was already sent with this id");
}

#[test]
fn message_accepted_by_peer_is_deduplicated_once_replicated() {
    let (mut world, ann) = linked();
    let account = world.replica.chat.sessions.all[&ann].account;
    let body = crate::types::event::Msg { nick: "ann".into(), text: "one".into() };
    let mid = Mid::at(WALL_MS, 8);
    world.receive_events([Event { mid, ..first_event(WALL_MS, account, body) }]);
    assert_eq!(world.transcript(ann), ["ann: one"]);
    let events = world.written.len();
    assert_eq!(send(&mut world, ann, 8, "one", Level::Stored), ["#2 stored on 1"]);
    assert_eq!(world.written.len(), events);
}

#[test]
fn message_before_retention_cutoff_is_expired() {
    let (mut world, ann) = linked();
    let cutoff =
        crate::store::register::Register::Floor { ms: WALL_MS, key: crate::types::time::Key::MIN };
    let lobby =
        crate::store::register::RegisterKey::Floor(crate::types::id::RoomId::public("lobby"));
    world.replica.chat.state.write_for_tests(lobby, cutoff);
    let received = send(&mut world, ann, 1, "late", Level::Stored);
    assert_eq!(received, ["#2 Expired: the message is older than this room's retention limit"]);
    world.pass_ms(1);
    world.take(ann);
    let request = world.send_message(ann, room("lobby"), 1, "now");
    assert_eq!(
        world.transcript(ann),
        ["ann: now".to_string(), format!("#{} stored on 1", request.0)]
    );
}

#[test]
fn page_is_truncated_to_size_limit_and_says_so() {
    let mut world = world(Limits::default());
    let (ann, _) = world.guest("ann");
    let entry = |seq: u64| {
        let text = "x".repeat(16_000);
        let body =
            crate::types::event::Body::Msg(crate::types::event::Msg { nick: "bob".into(), text });
        let event = crate::types::event::Event {
            seq,
            hlc: crate::types::time::Hlc::at_ms(WALL_MS + seq),
            wall_ms: WALL_MS,
            room: crate::types::id::RoomId::public("lobby"),
            actor: crate::types::id::AccountId::new(5),
            mid: Mid::at(WALL_MS, seq.into()),
            kind: body.kind(),
            body: body.encode(),
        };
        let origin = crate::types::id::Origin::new(2);
        crate::wire::session::Line { origin, event: std::sync::Arc::new(event) }
    };
    let mut page = |count: u64, more: bool| {
        let request = world.request();
        let history = History { request, of: room("lobby"), before: None, limit: 500 };
        world.submit(ann, Request::from(history));
        let entries = (1..=count).map(entry).collect();
        world.read_done(crate::store::Rows::Page(entries, more));
        let received = world.take(ann);
        let Some(crate::wire::session::Item::Page(page)) = received.last().map(|item| &**item)
        else {
            panic!("{received:?}")
        };
        let seqs: Vec<u64> = page.lines.iter().map(|entry| entry.event.seq).collect();
        (seqs.len(), *seqs.last().unwrap(), page.more)
    };
    assert_eq!(page(5, false), (5, 5, false));
    assert_eq!(page(5, true), (5, 5, true));
    assert_eq!(page(40, false), (32, 40, true), "the newest 512 KiB");
}

#[test]
fn disk_read_failure_is_reported_to_requester() {
    use crate::store::{RetentionCount, Rows};
    let limits = Limits { recent_mids: 2, ..Limits::default() };
    let mut world = world(limits);
    let (ann, _) = world.guest("ann");
    for mid in 1..=3 {
        send(&mut world, ann, mid, "x", Level::Stored);
    }
    let mut exchange = |make_request: fn(RequestId) -> Request, rows: Rows| {
        let received = world.exchange(ann, |n| make_request(RequestId(n)));
        assert_eq!(received, NOTHING);
        world.read_done(rows);
        let mut received = world.transcript(ann);
        received.retain(|line| line != "token");
        received.join("; ").split_once(' ').unwrap().1.to_string()
    };
    let requested: [fn(RequestId) -> Request; 3] = [
        |request| Request::from(History { request, of: room("lobby"), before: None, limit: 5 }),
        |request| {
            let room = "lobby".into();
            let mode = Mode::Watch;
            Request::from(Open { request, room, last: 5, mode })
        },
        |request| {
            let to = room("lobby");
            let mid = Mid::at(WALL_MS - 9000, 1);
            let text = "x".into();
            Request::Send(Send { request, to, mid, text, level: Level::Stored })
        },
    ];
    for make_request in requested {
        let received = exchange(make_request, Rows::Failed("bad sector".into()));
        assert_eq!(received, "Storage: the disk could not be read: bad sector");
        let received = exchange(make_request, Rows::Counted(RetentionCount::new(1, 0)));
        assert_eq!(received, "Storage: unexpected response from storage");
    }
}

#[test]
fn accepting_server_records_manner() {
    let (mut world, ann) = linked();
    for (mid, text) in ["soup", "/me waves", "/notice all is stored"].into_iter().enumerate() {
        send(&mut world, ann, u128::try_from(mid).unwrap() + 1, text, Level::Stored);
    }
    let entries = world.written.iter().filter(|event| event.identity().is_some());
    let meant: Vec<Manner> = entries.map(|event| event.trailing_fields().manner).collect();
    assert_eq!(meant, [Manner::Said, Manner::Done, Manner::Notice]);
}

#[test]
fn busy_message_is_awaited_three_seconds_beyond_retry_delay() {
    let mut world = with_disk(Limits { room_rate: 1, ..Limits::default() }, 1);
    let (ann, _) = world.guest("ann");
    for mid in 1..=2 {
        send(&mut world, ann, mid, "x", Level::Stored);
    }
    world.send_message(ann, room("lobby"), 3, "x");
    let received = world.take(ann);
    let Item::Refused(Refused { retry_ms, .. }) = &*received[0] else { panic!("{received:?}") };
    let later = [u64::from(*retry_ms) + 2999, 1].map(|ms| {
        world.pass_ms(ms);
        world.take(ann);
        send(&mut world, ann, 4, "x", Level::Stored).concat()
    });
    assert!(later[0].contains("an earlier message of yours must be sent first"), "{later:?}");
    assert_eq!(later[1], "#5 replicated on 1");
}

#[test]
fn mentions_include_participants_but_not_sender() {
    let (mut world, ann) = linked();
    let [(bob, of_bob), _] = ["bob", "eve"].map(|nick| world.guest(nick));
    world.open(bob, "lobby", Mode::Watch);
    send(&mut world, ann, 1, "@ann @bob @eve", Level::Stored);
    let message = world.written.iter().rfind(|event| event.identity().is_some()).unwrap();
    assert_eq!(message.trailing_fields().mentions, [of_bob.account]);
}

#[test]
fn a_name_as_a_whole_word_mentions_its_user() {
    let (mut world, ann) = linked();
    let [sal, wang, _] = ["sal", "王芳", "me"].map(|nick| {
        let (id, welcome) = world.guest(nick);
        world.open(id, "lobby", Mode::Watch);
        welcome.account
    });
    let cases: [(&str, &[_]); 8] = [
        ("thanks sal", &[sal]),
        ("Sal you there?", &[sal]),
        ("is that (sal's) cup, @sal?", &[sal]),
        ("你好王芳在吗 sal", &[wang, sal]),
        ("sal, see @王芳", &[sal, wang]),
        ("salad, universal, sal-ammoniac, sal@example.org", &[]),
        ("`sal` https://example.org/sal", &[]),
        ("/me waves", &[]),
    ];
    for (mid, (text, expected)) in (1..).zip(cases) {
        world.send_message(ann, room("lobby"), mid, text);
        let message = world.written.iter().rfind(|event| event.identity().is_some()).unwrap();
        assert_eq!(message.trailing_fields().mentions, expected, "{text}");
    }
}
