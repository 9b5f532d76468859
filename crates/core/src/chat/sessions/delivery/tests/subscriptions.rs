//! Subscriptions to member lists and account-wide state.

use std::sync::Arc;
use std::time::Duration;

use crate::chat::features::account::settings::{
    ChangeSetting, SETTINGS_MAX, Setting, Settings, Switch,
};
use crate::chat::features::admin::server_list::ServersUpdate;
use crate::chat::features::admin::tcp_addresses::TcpAddresses;
use crate::chat::features::members::away::SetAway;
use crate::chat::features::members::member_list::{MembersUpdate, Person, State, WatchMembers};
use crate::chat::features::room::policy::{RoomDetails, SetRoom, Writers};
use crate::chat::features::timeline::conversations::FollowAccount;
use crate::chat::features::timeline::pins::{Pin, PinCount, Place};
use crate::chat::features::{Close, Feature, FeatureUpdate, Role};
use crate::chat::tests::transcript::NOBODY;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::Input;
use crate::kit::Disk;
use crate::store::LoadedState;
use crate::types::event::Rank;
use crate::types::id::{AccountId, LinkId, Mid, RoomId, SessionId};
use crate::types::time::Hlc;
use crate::wire::frame::{Frame, PresenceUpdate};
use crate::wire::session::{
    Attach, CloseMode, Code, FEATURES_SINCE, Item, Mode, Opened, Plain, Refused, Request,
};

const LOBBY: &str = "lobby";
const NOTHING: [&str; 0] = [];

fn lobby() -> RoomId {
    RoomId::public(LOBBY)
}

/// Sends a request, and returns what the requester receives.
fn submit<F: Feature>(world: &mut World, id: SessionId, feature: &F) -> Vec<Arc<Item>> {
    let request = world.request();
    world.submit(id, numbered_request(request.0, feature));
    world.take(id)
}

/// The updates of one type among these items.
fn updates_of<T: FeatureUpdate>(items: &[Arc<Item>]) -> Vec<T> {
    let update = |item: &Arc<Item>| match &**item {
        Item::Fact(update) => T::read(update),
        _ => None,
    };
    items.iter().filter_map(update).collect()
}

fn name(user: &Person) -> String {
    match &user.state {
        State::Here => user.nick.clone(),
        State::Away { why: reason, .. } => format!("{} away ({reason})", user.nick),
        State::Gone { .. } => format!("{} gone", user.nick),
    }
}

/// The member lists received, one per line.
fn member_lists(items: &[Arc<Item>]) -> Vec<String> {
    let names =
        |update: &MembersUpdate| update.people.iter().map(name).collect::<Vec<_>>().join(", ");
    updates_of::<MembersUpdate>(items).iter().map(names).collect()
}

/// Founds the lobby, and subscribes to its member list.
fn watch(world: &mut World, nick: &str) -> SessionId {
    let (id, _) = world.guest(nick);
    world.open(id, LOBBY, Mode::Join);
    assert_eq!(member_lists(&submit(world, id, &WatchMembers { room: lobby() })), [nick]);
    id
}

#[test]
fn three_arrivals_in_one_second_cause_one_update() {
    let mut world = with_disk(Limits::default(), 1);
    let ann = watch(&mut world, "ann");
    for nick in ["bob", "cid", "dan"] {
        let (id, _) = world.guest(nick);
        world.open(id, LOBBY, Mode::Watch);
        world.pass_ms(300);
    }
    world.pass_ms(2000);
    assert_eq!(member_lists(&world.take(ann)), ["ann, bob, cid, dan"]);
}

#[test]
fn timer_is_set_only_after_a_change() {
    let mut world = with_disk(Limits::default(), 1);
    watch(&mut world, "ann");
    world.pass_ms(2000);
    let wakes_up = |world: &World| world.replica.chat.sessions.subscriptions.next_deadline();
    assert_eq!(wakes_up(&world), None);
    world.guest("bob");
    assert_eq!(wakes_up(&world), Some(world.now.time + Duration::from_secs(1)));
}

#[test]
fn new_subscriber_gets_snapshot_and_then_own_arrival() {
    let mut world = with_disk(Limits::default(), 1);
    let ann = watch(&mut world, "ann");
    let (bob, _) = world.guest("bob");
    world.open(bob, LOBBY, Mode::Watch);
    assert_eq!(member_lists(&submit(&mut world, bob, &WatchMembers { room: lobby() })), ["ann"]);
    world.pass_ms(1000);
    assert_eq!(member_lists(&world.take(bob)), ["ann, bob"]);
    assert_eq!(member_lists(&world.take(ann)), ["ann, bob"]);
}

#[test]
fn subscription_requires_open_room() {
    let mut world = with_disk(Limits::default(), 1);
    let ann = watch(&mut world, "ann");
    let bob = world.guest("bob").0;
    let codes = |items: Vec<Arc<Item>>| -> Vec<Code> {
        refused(&items).into_iter().map(|(_, code)| code).collect()
    };
    assert_eq!(codes(submit(&mut world, bob, &WatchMembers { room: lobby() })), [Code::Forbidden]);
    let request = world.request();
    let room = LOBBY.into();
    world.submit(ann, Request::from(Close { request, room, mode: CloseMode::Keep }));
    world.open(bob, LOBBY, Mode::Watch);
    world.pass_ms(2000);
    assert_eq!(member_lists(&world.take(ann)), NOTHING);
}

#[test]
fn unreplicated_room_keeps_name_known_to_clients() {
    let mut world = with_disk(Limits::default(), 1);
    let (_, welcome) = world.guest("ann");
    // Ann created it on another server.
    let opened = Opened { room: LOBBY.into(), since: Hlc::default() };
    let ann = world.again(&welcome, vec![opened]);
    world.take(ann);
    let names = |items: Vec<Arc<Item>>| -> Vec<String> {
        updates_of::<RoomDetails>(&items).into_iter().map(|is| is.name).collect()
    };
    assert_eq!(names(submit(&mut world, ann, &WatchMembers { room: lobby() })), NOTHING);
    world.send_message(ann, room(LOBBY), 1, "hello");
    world.pass_ms(1000);
    assert_eq!(names(world.take(ann)), [LOBBY], "she made it here, too");
}

#[test]
fn backlogged_subscriber_is_updated_after_draining() {
    let limits = Limits { session_queue_bytes: 1000, ..Limits::default() };
    let mut world = with_disk(limits, 1);
    let ann = watch(&mut world, "ann");
    for _ in 0..10 {
        let request = world.request();
        world.submit(ann, Request::Ping(Plain { request }));
    }
    let (bob, _) = world.guest("bob");
    world.open(bob, LOBBY, Mode::Watch);
    world.pass_ms(1500);
    assert_eq!(member_lists(&world.take(ann)), NOTHING);
    world.pass_ms(1000);
    assert_eq!(member_lists(&world.take(ann)), ["ann, bob"]);
}

/// Two linked servers, each with its own disk and TCP port.
fn linked() -> [World; 2] {
    [(1, 2), (2, 1)].map(|(me, other)| {
        let mut world = world_as(me, Limits::default(), 2, &LoadedState::default());
        world.disk = Some(Disk::default());
        world.input(Input::TcpAddresses(vec![format!("s{me}:8443")]));
        world.link(other);
        world
    })
}

/// Forwards one server's presence and ephemeral events to the other.
fn pass_on(from: &mut World, to: &mut World, link: LinkId) {
    for (_, frame) in std::mem::take(&mut from.sent) {
        if matches!(*frame, Frame::Presence(_) | Frame::Words(_)) {
            to.input(Input::Frame(link, Frame::clone(&frame)));
        }
    }
}

#[test]
fn away_status_shows_on_other_server_until_return() {
    let [mut one, mut two] = linked();
    let ann = watch(&mut two, "ann");
    // Both servers generate the same account IDs, so cyn uses up ann's.
    one.guest("cyn");
    let (bob, _) = one.guest("bob");
    one.open(bob, LOBBY, Mode::Watch);
    let mut set_away = |reason: Option<&str>| {
        submit(&mut one, bob, &SetAway { why: reason.map(str::to_string) });
        pass_on(&mut one, &mut two, LinkId(1));
        two.pass_ms(1000);
        member_lists(&two.take(ann))
    };
    // Bob's name is in the log, which is not replicated here.
    assert_eq!(set_away(Some("tea")), ["ann, guest away (tea)"]);
    assert_eq!(set_away(None), ["ann, guest"]);
}

#[test]
fn server_failure_changes_no_presence_within_grace() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let ann = watch(&mut world, "ann");
    let here = vec![(NOBODY, None), (NOBODY, Some(lobby()))];
    let update = PresenceUpdate { full: true, here, gone: Vec::new() };
    world.input(Input::Frame(LinkId(2), Frame::Presence(update)));
    world.pass_ms(1000);
    assert_eq!(member_lists(&world.take(ann)), ["ann, guest"]);
    world.input(Input::LinkDown(LinkId(2)));
    world.pass_ms(29_000);
    assert_eq!(member_lists(&world.take(ann)), NOTHING);
    world.pass_ms(3000);
    assert_eq!(member_lists(&world.take(ann)), ["ann"]);
}

/// Puts this many users in the lobby on the other server.
fn join_remotely(world: &mut World, count: u128) {
    let accounts = (1..=count).map(AccountId::new);
    let here = accounts.flat_map(|account| [(account, None), (account, Some(lobby()))]).collect();
    let update = PresenceUpdate { full: true, here, gone: Vec::new() };
    world.input(Input::Frame(LinkId(2), Frame::Presence(update)));
}

/// The number of seconds until a subscriber learns of these arrivals.
fn seconds_until_notified(
    world: &mut World,
    watcher: SessionId,
    arrive: impl FnOnce(&mut World),
) -> u64 {
    arrive(world);
    let is_notified = |_: &u64| {
        world.pass_ms(1000);
        !member_lists(&world.take(watcher)).is_empty()
    };
    (1..20).find(is_notified).unwrap()
}

#[test]
fn large_room_updates_at_most_every_five_seconds() {
    let received = [200, 201].map(|count| {
        let mut world = with_disk(Limits::default(), 2);
        world.link(2);
        let ann = watch(&mut world, "ann");
        [count - 1, count].map(|others| {
            seconds_until_notified(&mut world, ann, |world| join_remotely(world, others))
        })
    });
    assert_eq!(received, [[1, 1], [1, 5]]);
}

#[test]
fn absent_members_count_toward_large_room() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let ann = watch(&mut world, "ann");
    let bob = world.guest("bob").0;
    world.open(bob, LOBBY, Mode::Join);
    let request = world.request();
    let room = LOBBY.into();
    world.submit(bob, Request::from(Close { request, room, mode: CloseMode::Keep }));
    let received = [199, 200].map(|others| {
        seconds_until_notified(&mut world, ann, |world| join_remotely(world, others))
    });
    assert_eq!(received, [1, 5]);
}

#[test]
fn unrelated_attach_does_not_delay_large_room_update() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let ann = watch(&mut world, "ann");
    seconds_until_notified(&mut world, ann, |world| join_remotely(world, 300));
    world.pass_ms(5000);
    let (bob, _) = world.guest("bob");
    world.pass_ms(1000);
    let received = seconds_until_notified(&mut world, ann, |world| {
        world.open(bob, LOBBY, Mode::Watch);
    });
    assert_eq!(received, 1);
}

#[test]
fn room_with_many_subscribers_updates_at_most_every_five_seconds() {
    let received = [200, 201].map(|watchers| {
        let mut world = with_disk(Limits { session_rate: 1_000_000, ..Limits::default() }, 1);
        let (ann, welcome) = world.guest("ann");
        let others = (1..watchers).map(|_| world.again(&welcome, Vec::new()));
        let ids: Vec<SessionId> = others.collect();
        for id in ids.into_iter().chain([ann]) {
            world.open(id, LOBBY, Mode::Watch);
            submit(&mut world, id, &WatchMembers { room: lobby() });
        }
        ["bob", "cid"].map(|nick| {
            seconds_until_notified(&mut world, ann, |world| {
                let (id, _) = world.guest(nick);
                world.open(id, LOBBY, Mode::Watch);
            })
        })
    });
    assert_eq!(received, [[1, 1], [1, 5]]);
}

#[test]
fn subscribers_receive_only_what_changed() {
    let mut world = with_disk(Limits::default(), 1);
    let ann = watch(&mut world, "ann");
    let bob = world.guest("bob").0;
    let received = |world: &mut World| {
        world.pass_ms(1000);
        let items = world.take(ann);
        let pinned = updates_of::<PinCount>(&items);
        let is = updates_of::<RoomDetails>(&items);
        [member_lists(&items).len(), pinned.len(), is.len()]
    };
    world.open(bob, LOBBY, Mode::Join);
    assert_eq!(received(&mut world), [1, 0, 0]);
    let writers = Some(Writers::Members);
    submit(&mut world, ann, &SetRoom { room: lobby(), door: None, listing: None, writers });
    assert_eq!(received(&mut world), [0, 0, 1]);
}

#[test]
fn subscribers_see_new_moderator() {
    let mut world = with_disk(Limits::default(), 1);
    let ann = watch(&mut world, "ann");
    for nick in ["bob", "cid"] {
        let (id, _) = world.guest(nick);
        world.open(id, LOBBY, Mode::Join);
    }
    world.pass_ms(1000);
    assert_eq!(member_lists(&world.take(ann)), ["ann, bob, cid"]);
    let request = world.request();
    let room = LOBBY.into();
    let nick = "cid".into();
    world.submit(ann, Request::from(Role { request, room, nick, rank: Rank::Op }));
    world.pass_ms(1000);
    assert_eq!(member_lists(&world.take(ann)), ["ann, cid, bob"]);
}

/// Ann on two devices, and bob, all following their accounts and up to date.
fn followers(world: &mut World) -> [SessionId; 3] {
    let (ann, welcome) = world.guest("ann");
    let ids = [ann, world.again(&welcome, Vec::new()), world.guest("bob").0];
    for id in ids {
        world.take(id);
        submit(world, id, &FollowAccount {});
    }
    world.pass_ms(2000);
    for id in ids {
        world.take(id);
    }
    ids
}

#[test]
fn mute_applies_to_all_devices_of_one_account() {
    let mut world = with_disk(Limits::default(), 1);
    let [ann, other, bob] = followers(&mut world);
    let mut set = |to: Switch| {
        submit(&mut world, ann, &ChangeSetting { what: Setting::Muted(lobby()), to });
        world.pass_ms(1000);
        assert_eq!(updates_of::<Settings>(&world.take(bob)), []);
        updates_of::<Settings>(&world.take(other))
    };
    assert_eq!(set(Switch::On), [Settings { settings: vec![Setting::Muted(lobby())] }]);
    assert_eq!(set(Switch::On), [], "no news");
    assert_eq!(set(Switch::Off), [Settings::default()]);
}

#[test]
fn settings_are_bounded_and_words_are_validated() {
    let mut world = with_disk(Limits { session_rate: 1_000_000, ..Limits::default() }, 1);
    let (ann, _) = world.guest("ann");
    let mut set = |word: String| {
        let response =
            submit(&mut world, ann, &ChangeSetting { what: Setting::Word(word), to: Switch::On });
        let refused = |item: &Arc<Item>| match &**item {
            Item::Refused(Refused { reason, .. }) => Some(reason.clone()),
            _ => None,
        };
        response.iter().find_map(refused)
    };
    let unseen = "a highlight word can't be empty or contain control characters";
    assert_eq!(["", "a\nb"].map(|word| set(word.into()).unwrap()), [unseen; 2]);
    assert_eq!(set("x".repeat(101)).unwrap(), "the word is 101 bytes long; the limit is 100");
    assert!((0..SETTINGS_MAX).all(|n| set(n.to_string()).is_none()));
    let full = "you have reached the limit of 1000 active settings; remove one first";
    assert_eq!(set("one more".into()).unwrap(), full);
    assert_eq!(set("7".into()), None, "that one is made");
}

#[test]
fn subscriber_is_notified_of_pin() {
    let mut world = with_disk(Limits::default(), 1);
    let ann = watch(&mut world, "ann");
    let bob = world.guest("bob").0;
    world.open(bob, LOBBY, Mode::Watch);
    let pinned = |items: &[Arc<Item>]| -> Vec<u16> {
        updates_of::<PinCount>(items).iter().map(|update| update.lines).collect()
    };
    assert_eq!(pinned(&submit(&mut world, bob, &WatchMembers { room: lobby() })), [0]);
    world.send_message(ann, room(LOBBY), 1, "tea is at four");
    let mid = Mid::at(world.now.wall_ms, 1);
    let author = world.replica.replicated_state().account("ann").unwrap();
    // Bob's arrival has been sent by then, so only the pin triggers the next update.
    world.pass_ms(1000);
    submit(&mut world, ann, &Pin { room: lobby(), author, line: mid, place: Place::Up });
    world.pass_ms(1000);
    assert_eq!(pinned(&world.take(bob)), [1]);
}

/// Which servers are up, in each update received.
fn up(items: &[Arc<Item>]) -> Vec<Vec<bool>> {
    let all = |update: &ServersUpdate| {
        update.servers.iter().map(|server| server.is_up).collect::<Vec<_>>()
    };
    updates_of::<ServersUpdate>(items).iter().map(all).collect()
}

#[test]
fn follower_receives_server_list() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let (ann, _) = world.guest("ann");
    assert_eq!(up(&submit(&mut world, ann, &FollowAccount {})), [[true, true]]);
}

#[test]
fn follower_is_notified_of_server_failure() {
    let mut world = with_disk(Limits::default(), 2);
    world.link(2);
    let [ann, ..] = followers(&mut world);
    world.input(Input::LinkDown(LinkId(2)));
    world.pass_ms(1000);
    assert_eq!(up(&world.take(ann)), [[true, false]]);
}

#[test]
fn attach_sends_tcp_addresses_to_capable_clients() {
    let [mut one, mut two] = linked();
    pass_on(&mut one, &mut two, LinkId(1));
    let mut received = |minor| {
        let id = two.attach(Attach { minor, ..guest("ann") });
        updates_of::<TcpAddresses>(&two.take(id))
    };
    let servers = ["s1", "s2"].map(|name| (format!("{name}:1"), vec![format!("{name}:8443")]));
    assert_eq!(received(FEATURES_SINCE), [TcpAddresses { servers: servers.into() }]);
    assert_eq!(received(FEATURES_SINCE - 1), []);
}
