//! Device cursors, read times and signals.

use super::cluster::{Client, Cluster};
use crate::chat::features::account::gateway::StartGateway;
use crate::chat::features::account::positions::{
    Cursor, GetCursor, ReadTime, ReadTimeChanged, ReadTimes, SaveCursor,
};
use crate::chat::features::members::profile::Profile;
use crate::chat::features::timeline::signals::{SendSignal, Signal, SignalReceived};
use crate::chat::features::{Kick, Mark};
use crate::chat::registers::{DEVICE_CURSOR, READ_TIME};
use crate::chat::tests::world::guest;
use crate::kit::Servers;
use crate::kit::WALL_MS;
use crate::store::register::RegisterKey;
use crate::types::id::RoomId;
use crate::types::time::Key;
use crate::types::vector::Vector;
use crate::wire::session::{Attach, CLIENT_MINOR, Direct, Item, Request, Target, Welcome};

/// The visitor bob, who founded `tea`, and the ordinary session of ann, who joined it.
fn bob_and_ann() -> (Cluster, Client, (Client, Welcome)) {
    let (mut cluster, [bob]) = Cluster::in_tea(["bob"]);
    let ann = cluster.guest(0, "ann");
    cluster.join(ann.0, "tea");
    (cluster, bob, ann)
}

fn device(cluster: &mut Cluster, server: usize, user: &Welcome) -> Client {
    let client = cluster.connect(server);
    let profile = Profile::default();
    let device = "IRC".into();
    cluster.submit(client, &StartGateway { profile, device, fetches_history: false });
    let token = user.token.clone();
    let direct = Direct::Take;
    let attach = Attach { minor: CLIENT_MINOR, nick: None, token, direct, ..guest("") };
    cluster.request(client, |_, _| Request::Attach(attach));
    client
}

fn post_message(cluster: &mut Cluster, client: Client, text: &str) {
    cluster.post_message(client, Target::Room("tea".into()), text);
    cluster.settle();
}

fn confirm(cluster: &mut Cluster, client: Client) {
    cluster.submit(client, &GetCursor);
    let Cursor(cursor) = cluster.updates(client).pop().unwrap();
    cluster.submit(client, &SaveCursor { device: "IRC".into(), cursor });
}

/// The events that a session has received, each as its text and its key.
fn events(cluster: &mut Cluster, client: Client) -> Vec<(String, Key)> {
    let items = cluster.take(client);
    let entries = items
        .iter()
        .filter_map(|it| if let Item::Event(it) = &**it { Some(&it.line) } else { None });
    entries
        .map(|entry| (entry.event.text().unwrap_or("not a message").to_owned(), entry.key()))
        .collect()
}

fn replayed(cluster: &mut Cluster, server: usize, user: &Welcome) -> Vec<String> {
    let client = device(cluster, server, user);
    events(cluster, client).into_iter().map(|(text, _)| text).collect()
}

/// The event that last wrote one of a user's registers of this kind.
fn last_write(cluster: &Cluster, kind: u16, user: &Welcome) -> Option<Key> {
    let rooms = cluster.state(0);
    let own = RoomId::own(user.account);
    let (about, ..) = rooms.features(kind, own).next()?;
    rooms.written_by(&RegisterKey::Feature(kind, own, about))
}

#[test]
fn cursor_survives_its_server_without_a_write_and_a_replay_has_only_messages() {
    let (mut cluster, bob, (native, ann)) = bob_and_ann();
    let irc = device(&mut cluster, 1, &ann);
    let first = last_write(&cluster, DEVICE_CURSOR, &ann).unwrap();
    post_message(&mut cluster, bob, "confirmed");
    confirm(&mut cluster, irc);
    post_message(&mut cluster, bob, "unconfirmed");
    cluster.servers.kill(1);
    let room = "tea".into();
    let nick = "ann".into();
    let reason = String::new();
    cluster.request(bob, |request, _| Kick { request, room, nick, reason }.into());
    cluster.pass_ms(100);
    cluster.join(native, "tea");
    post_message(&mut cluster, bob, "missed");
    assert_eq!(replayed(&mut cluster, 2, &ann), ["unconfirmed", "missed"]);
    assert_eq!(last_write(&cluster, DEVICE_CURSOR, &ann), Some(first));
}

#[test]
fn cursor_is_written_once_after_the_wait_and_survives_all_servers() {
    let (mut cluster, bob, (_, ann)) = bob_and_ann();
    let irc = device(&mut cluster, 1, &ann);
    let first = last_write(&cluster, DEVICE_CURSOR, &ann).unwrap();
    post_message(&mut cluster, bob, "confirmed");
    confirm(&mut cluster, irc);
    post_message(&mut cluster, bob, "unconfirmed");
    cluster.pass_ms(1_801_000);
    let second = last_write(&cluster, DEVICE_CURSOR, &ann).unwrap();
    cluster.pass_ms(30_000);
    assert!(first < second && last_write(&cluster, DEVICE_CURSOR, &ann) == Some(second));
    (0..3).for_each(|server| cluster.servers.kill(server));
    (0..3).for_each(|server| cluster.servers.restart(server));
    cluster.servers.link_all();
    cluster.pass_ms(3000);
    assert_eq!(replayed(&mut cluster, 2, &ann), ["unconfirmed"]);
}

#[test]
fn read_time_reaches_other_servers_never_goes_back_and_follows_other_clients() {
    let (mut cluster, bob, (native, ann)) = bob_and_ann();
    let [one, other] = [1, 2].map(|server| device(&mut cluster, server, &ann));
    let room = RoomId::public("tea");
    let changed = |time_ms| [ReadTimeChanged { room, peer: None, time_ms }];
    cluster.submit(one, &ReadTime::Advance(room, WALL_MS - 5));
    cluster.submit(one, &ReadTime::Advance(room, WALL_MS - 9));
    assert_eq!(cluster.updates::<ReadTimeChanged>(other), changed(WALL_MS - 5));

    post_message(&mut cluster, bob, "tea?");
    let (_, key) = events(&mut cluster, native).pop().unwrap();
    cluster.request(native, |request, _| Mark { request, shown: vec![(room, key)] }.into());
    assert_eq!(cluster.updates::<ReadTimeChanged>(other), changed(key.hlc.ms()));
    cluster.submit(one, &ReadTime::List);
    assert_eq!(cluster.updates::<ReadTimes>(one), [ReadTimes(vec![(room, key.hlc.ms())])]);
    assert_eq!(last_write(&cluster, READ_TIME, &ann), None);
}

#[test]
fn signal_reaches_only_the_gateway_sessions_of_its_conversation() {
    let (mut cluster, bob, (native, ann)) = bob_and_ann();
    let irc = device(&mut cluster, 1, &ann);
    let outsider = cluster.visitor(2, "eve");
    let signal = SendSignal { to: Target::Room("tea".into()), signal: Signal::Tags("+a".into()) };
    cluster.take(bob);
    cluster.submit(native, &signal);
    assert_eq!(cluster.updates::<SignalReceived>(bob), []);
    cluster.submit(bob, &signal);
    let counts = [bob, irc, native, outsider].map(|it| cluster.updates::<SignalReceived>(it).len());
    assert_eq!(counts, [1, 1, 0, 0]);
}

#[test]
fn cursor_is_saved_and_stays_short_with_thousands_of_logs() {
    let mut cluster = Cluster::of(Servers::aged(3, 2000, 3));
    let (bob, _) = cluster.guest(0, "bob");
    let (native, ann) = cluster.guest(0, "ann");
    cluster.join(bob, "tea");
    cluster.join(native, "tea");

    let irc = device(&mut cluster, 1, &ann);
    post_message(&mut cluster, bob, "first");
    confirm(&mut cluster, irc);
    post_message(&mut cluster, bob, "second");
    cluster.submit(irc, &GetCursor);
    let Cursor(cursor) = cluster.updates(irc).pop().unwrap();
    assert_eq!(cursor.len(), 1, "only the log that has grown");
    cluster.submit(irc, &SaveCursor { device: "IRC".into(), cursor });

    post_message(&mut cluster, bob, "missed");
    assert_eq!(replayed(&mut cluster, 2, &ann), ["missed"]);
}

#[test]
fn messages_of_a_server_that_was_away_during_many_restarts_are_replayed() {
    let mut cluster = Cluster::new();
    let (bob, _) = cluster.guest(2, "bob");
    let (native, ann) = cluster.guest(0, "ann");
    cluster.join(bob, "tea");
    cluster.join(native, "tea");
    let irc = device(&mut cluster, 0, &ann);

    cluster.servers.unlink(2);
    for run in 0..70 {
        cluster.servers.restart(1);
        cluster.servers.link(0, 1);
        cluster.pass_ms(1100);
        cluster.guest(1, &format!("guest{run}"));
    }
    confirm(&mut cluster, irc);
    cluster.disconnect(irc);

    post_message(&mut cluster, bob, "from afar");
    cluster.servers.link(0, 2);
    cluster.pass_ms(500);
    assert_eq!(replayed(&mut cluster, 0, &ann), ["from afar"]);
}

#[test]
fn returning_client_gets_a_token_with_only_the_logs_that_it_lacks() {
    let mut cluster = Cluster::of(Servers::aged(3, 2000, 3));
    let (_, ann) = cluster.guest(0, "ann");
    let cursor = Vector::clone(cluster.servers.replicas[0].as_ref().unwrap().durable());
    cluster.guest(2, "bob");

    let mut logs_in_first_token = |minor| {
        let client = cluster.connect(1);
        let token = ann.token.clone();
        let attach = Attach { minor, nick: None, token, cursor: cursor.clone(), ..guest("") };
        cluster.request(client, |_, _| Request::Attach(attach));
        cluster.take(client).iter().find_map(|item| match &**item {
            Item::Token(token) => Some(token.vector.len()),
            _ => None,
        })
    };
    assert_eq!(logs_in_first_token(CLIENT_MINOR), Some(1));
    assert_eq!(logs_in_first_token(7), Some(2002));
}
