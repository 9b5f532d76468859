//! `chatty_client::face` as of release bc1c0b14, with the types of `chatty-view` that it exposes.

use std::fmt::Debug;
use std::hash::Hash;

use chatty_client::face::{Face, News};
use chatty_client::{Cluster, ConnectError, IdentityAt, Options};
use chatty_core::chat::features::people::Person;
use chatty_core::chat::features::settings::Switch;
use chatty_core::event::Rank;
use chatty_core::id::{AccountId, DeviceId, RoomId, Slot};
use chatty_core::types::secret::Secret;
use chatty_core::types::text::Span;
use chatty_tests::{LONG, TestCluster};
use chatty_view::{
    Act, Affair, Call, Conv, Crowd, Entry, Front, Kind, Line, LineId, Look, Older, Screen, Sees,
    ServerSeen, Standing, State, Who,
};

use crate::library::resolves_to;

implements! { Face: Send }
const _: fn(&Cluster, Options) =
    |cluster, options| resolves_to::<Result<Face, ConnectError>>(Face::start(cluster, options));
const _: fn(&mut Face, Act) = Face::act;
const _: fn(&mut Face, String) = Face::answer;
const _: fn(&mut Face, Sees) = Face::sees;
const _: fn(&Face, &Look) -> Screen = Face::show;
const _: fn(&Face) -> &str = Face::draft;
const _: fn(&mut Face) = Face::tick;
const _: fn(&Face, Option<LineId>, usize) -> Option<LineId> = Face::below;
const _: fn(&Face, &str) -> Vec<String> = Face::complete;
const _: fn(&Face) -> (usize, usize) = Face::outstanding;
const _: fn(&Face) -> bool = Face::is_all_said;
const _: fn(&Face) -> (usize, usize) = Face::unanswered;
const _: fn(&mut Face) = |this| resolves_to::<News>(Face::next(this));
const _: fn(&mut Face) -> Option<News> = Face::next_ready;
const _: fn(Face) = |this| resolves_to::<()>(Face::settle(this));

variants! {
    News {
        Changed,
        Call(value: Call),
        Ended(value: Option<String>),
    }
}
implements! { News: Clone + Debug + PartialEq + Send + Sync }

variants! {
    Affair {
        Register(first: String, second: Secret),
        LogIn(first: String, second: Secret),
        ChangePassword(first: Secret, second: Secret),
        TakeBack(value: DeviceId),
        Invite(first: Option<RoomId>, second: u32),
        Suspend(first: AccountId, second: String),
        Restore(value: AccountId),
        Free(value: AccountId),
        Office(first: AccountId, second: Rank),
        Op(first: RoomId, second: AccountId),
        Account,
        People,
        Rooms,
    }
}
implements! { Affair: Clone + Debug + Eq + Send + Sync }

variants! {
    Act {
        Draft(value: String),
        Enter,
        Run(value: String),
        Settle(value: Affair),
        Go(value: Conv),
        Find(value: String),
        NextWithNews,
        Leave(value: Conv),
        Mute(first: Conv, second: Switch),
        Shown(value: LineId),
        Older,
        FirstNew,
        Again(value: LineId),
        Drop(value: LineId),
        Quit,
    }
}
implements! { Act: Clone + Debug + Eq + Send + Sync }

variants! {
    Conv {
        Room(value: RoomId),
        Person(value: AccountId),
    }
}
implements! { Conv: Copy + Debug + Ord + Hash + Send + Sync }

fields! {
    Crowd { count: u32, here: u32, people: Vec<Person> }
}
implements! { Crowd: Clone + Debug + Default + Eq + Send + Sync }

fields! {
    Entry {
        conv: Conv,
        name: String,
        is_closed: bool,
        unread: u8,
        calls: u8,
        is_muted: bool,
        is_front: bool,
        has_draft: bool,
    }
}
implements! { Entry: Clone + Debug + Eq + Send + Sync }

fields! {
    Front {
        conv: Conv,
        name: String,
        is_closed: bool,
        rank: Option<Rank>,
        topic: String,
        pins: u16,
        lines: Vec<Line>,
        older: Older,
        newer: usize,
        first_new: Option<LineId>,
        has_new_above: bool,
        crowd: Crowd,
        draft: String,
        silence: Option<String>,
        is_typed_ahead: bool,
    }
}
implements! { Front: Clone + Debug + Eq + Send + Sync }

variants! {
    Kind {
        Said,
        Done,
        Notice,
        Happened,
        Answer,
        Trouble,
    }
}
implements! { Kind: Copy + Debug + Eq + Hash + Send + Sync }

fields! {
    Line {
        id: LineId,
        kind: Kind,
        who: Option<Who>,
        time_ms: u64,
        text: Vec<Span>,
        state: State,
        calls: bool,
        first_unread: bool,
    }
}
implements! { Line: Clone + Debug + Eq + Send + Sync }

const _: fn(u64) -> LineId = LineId;
implements! { LineId: Copy + Debug + Ord + Hash + Send + Sync }

fields! {
    Look { lines: usize, upto: Option<LineId> }
}
implements! { Look: Copy + Debug + Eq + Send + Sync }

variants! {
    Older {
        Here,
        Perhaps,
        Coming,
        Nothing,
    }
}
implements! { Older: Copy + Debug + Eq + Send + Sync }

fields! {
    Screen {
        me: String,
        standing: Standing,
        servers: Vec<ServerSeen>,
        list: Vec<Entry>,
        front: Option<Front>,
        clock_ms: u64,
    }
}
implements! { Screen: Clone + Debug + Eq + Send + Sync }

fields! {
    ServerSeen { name: Slot, is_up: bool, is_mine: bool }
}
implements! { ServerSeen: Clone + Debug + Eq + Send + Sync }

variants! {
    Standing {
        Attached,
        Connecting { for_ms: u64, why: Vec<String> },
        Ended(value: String),
    }
}
implements! { Standing: Clone + Debug + Eq + Send + Sync }

variants! {
    State {
        Sending,
        Stored,
        Safe,
        Refused(value: String),
        Doubtful(value: String),
    }
}
implements! { State: Clone + Debug + Eq + Hash + Send + Sync }

fields! {
    Who { account: AccountId, nick: String, is_me: bool }
}
implements! { Who: Clone + Debug + Eq + Send + Sync }

fields! {
    Call { conv: Conv, name: String, who: String, text: String }
}
implements! { Call: Clone + Debug + Eq + Send + Sync }

variants! {
    Sees {
        Somebody,
        Nobody,
    }
}
implements! { Sees: Copy + Debug + Eq + Send + Sync }

const _: fn(chatty_view::Span) -> Span = |same| same;
const _: fn(LineId) -> u64 = |LineId(number)| number;

const LOOK: Look = Look { lines: 50, upto: None };

/// Handles news until `find` finds something on the screen.
async fn wait_for<T>(face: &mut Face, what: &str, find: impl Fn(Screen) -> Option<T>) -> T {
    let deadline = tokio::time::Instant::now() + LONG;
    loop {
        if let Some(found) = find(face.show(&LOOK)) {
            return found;
        }
        let news = tokio::time::timeout_at(deadline, face.next()).await;
        assert!(
            matches!(news, Ok(News::Changed | News::Call(_))),
            "{what}: {:?}",
            face.show(&LOOK)
        );
    }
}

/// Handles news until there is some other than a change of the screen.
async fn next_event(face: &mut Face) -> News {
    loop {
        match tokio::time::timeout(LONG, face.next()).await.expect("there is news") {
            News::Changed => {}
            news => return news,
        }
    }
}

/// Sends a message, and waits until it is shown as replicated.
async fn send(face: &mut Face, text: &str) -> Line {
    face.act(Act::Draft(text.into()));
    assert_eq!(face.draft(), text);
    face.act(Act::Enter);
    let is_sent = |line: &Line| line.text == [Span::Text(text.into())] && line.state == State::Safe;
    wait_for(face, text, |screen| screen.front?.lines.into_iter().find(is_sent)).await
}

#[tokio::test]
async fn a_front_end_written_for_the_released_face_chats_fails_over_and_quits() {
    let cluster = TestCluster::up(3);
    let ann = cluster.user("ann");
    let options = Options {
        nick: Some("bob".into()),
        identity: IdentityAt::File(cluster.folder().join("bob.id")),
        ..Options::default()
    };
    let servers = Cluster::load(&cluster.dir()).expect("the cluster's folder");
    let mut face = Face::start(&servers, options).await.expect("it starts");
    let lobby =
        wait_for(&mut face, "the lobby", |screen| screen.front?.rank.map(|_| screen.list)).await;
    assert_eq!(lobby.iter().map(|entry| &entry.name).collect::<Vec<_>>(), ["lobby"]);

    let line = send(&mut face, "hello").await;
    assert_eq!((line.kind, line.who.map(|who| who.is_me)), (Kind::Said, Some(true)));
    assert_eq!((face.draft(), face.is_all_said(), face.unanswered()), ("", true, (0, 0)));
    assert!(face.complete("/top").iter().any(|word| word.starts_with("/topic")));

    face.act(Act::Run("/topic tea at five".into()));
    let has_topic = |screen: Screen| (screen.front?.topic == "tea at five").then_some(());
    wait_for(&mut face, "the topic", has_topic).await;

    face.sees(Sees::Nobody);
    ann.wait_for_history("lobby", &["hello"]);
    ann.send("lobby", "@bob are you there?");
    let News::Call(call) = next_event(&mut face).await else { panic!("no notification") };
    assert_eq!((call.conv, call.who.as_str()), (lobby[0].conv, "ann"));
    face.sees(Sees::Somebody);

    let screen = face.show(&LOOK);
    assert_eq!((screen.me.as_str(), screen.standing), ("bob", Standing::Attached));
    let mine = screen.servers.iter().find(|server| server.is_mine).expect("it has a server");
    cluster.ok(&["kill", mine.name.as_str()]);
    send(&mut face, "still here").await;

    face.act(Act::Quit);
    assert_eq!(next_event(&mut face).await, News::Ended(None));
    face.settle().await;
    ann.wait_for_history("lobby", &["hello", "@bob are you there?", "still here"]);
}
