//! Tests of presence: what is broadcast and what is shown.

use proptest::prelude::*;

use super::*;

const PAT: AccountId = AccountId::new(7);

fn server_name(name: &str) -> ServerName {
    ServerName::new(name).unwrap()
}

fn at(seconds: u64) -> Now {
    Now { time: Time::from_micros(seconds * 1_000_000), wall_ms: seconds * 1000 }
}

fn here(key: PresenceKey) -> PresenceUpdate {
    PresenceUpdate { full: false, here: vec![key], gone: Vec::new() }
}

#[test]
fn reconnected_user_is_not_shown_on_dead_server() {
    let key = (PAT, Some(RoomId::public("lobby")));
    let mut presence = Presence::default();
    for (n, name) in ["s2", "s3"].into_iter().enumerate() {
        presence.link_up(&server_name(name), Origin::new(n as u128));
    }
    presence.apply_remote(&server_name("s2"), here(key));
    let servers = |presence: &Presence| presence.servers(key.0, key.1, &server_name("s1"));
    presence.link_down(at(1), &server_name("s2"));
    assert_eq!(servers(&presence), [server_name("s2")], "shown unchanged for the grace");

    let mut elsewhere = presence.clone();
    elsewhere.apply_remote(&server_name("s3"), here(key));
    assert_eq!(servers(&elsewhere), [server_name("s3")]);
    presence.enter(key.0, key.1);
    assert_eq!(servers(&presence), [server_name("s1")]);

    // A link that comes back shows both again.
    presence.link_up(&server_name("s2"), Origin::new(0));
    assert_eq!(servers(&presence), [server_name("s1"), server_name("s2")]);
}

#[test]
fn user_who_already_moved_does_not_linger() {
    let key = (PAT, None);
    let mut presence = Presence::default();
    presence.link_up(&server_name("s2"), Origin::new(2));
    presence.enter(key.0, key.1);
    presence.apply_remote(&server_name("s2"), here(key));
    presence.leave(key.0, key.1, Some(at(30).time));
    assert_eq!(presence.servers(key.0, key.1, &server_name("s1")), [server_name("s2")]);
    assert_eq!(presence.changes().last().unwrap().gone, [key], "the others are told");
}

const EVE: AccountId = AccountId::new(8);
const ROOM: RoomId = RoomId::new(1);
const GRACE: Duration = Duration::from_secs(30);

fn update(full: bool, here: &[PresenceKey], gone: &[PresenceKey]) -> PresenceUpdate {
    PresenceUpdate { full, here: here.to_vec(), gone: gone.to_vec() }
}

#[test]
fn entry_is_broadcast_on_first_and_last_session() {
    let mut presence = Presence::default();
    let key = (PAT, Some(ROOM));
    assert_eq!(presence.changes(), []);
    presence.enter(key.0, key.1);
    presence.enter(key.0, key.1);
    assert_eq!(presence.changes(), [update(false, &[key], &[])]);
    presence.leave(key.0, key.1, None);
    assert_eq!(presence.changes(), [], "one is left");
    presence.leave(key.0, key.1, None);
    presence.leave(key.0, key.1, None);
    assert_eq!(presence.changes(), [update(false, &[], &[key])]);
    presence.enter(key.0, key.1);
    presence.enter(EVE, None);
    presence.leave(key.0, key.1, None);
    let changes = [update(false, &[(EVE, None)], &[]), update(false, &[], &[key])];
    assert_eq!(presence.changes(), changes);
}

#[test]
fn lost_connection_lingers_until_grace_ends_or_reconnect() {
    let mut presence = Presence::default();
    let key = (PAT, None);
    presence.enter(PAT, None);
    presence.changes();
    presence.leave(PAT, None, Some(at(30).time));
    assert_eq!(presence.next_deadline(GRACE), Some(at(30).time));
    presence.expire(at(29), GRACE);
    assert_eq!((presence.changes(), presence.entry_count()), (vec![], 1));
    // Reconnecting and losing the connection again extends the deadline.
    presence.enter(PAT, None);
    assert_eq!((presence.changes(), presence.entry_count()), (vec![], 1));
    presence.leave(PAT, None, Some(at(40).time));
    presence.enter(EVE, None);
    presence.assert_invariants([(EVE, None)].into_iter());
    assert_eq!(presence.full_state(), [update(true, &[(EVE, None), key], &[])]);
    presence.expire(at(39), GRACE);
    presence.changes();
    presence.expire(at(40), GRACE);
    assert_eq!(presence.changes(), [update(false, &[], &[key])]);
    assert_eq!((presence.next_deadline(GRACE), presence.entry_count()), (None, 1));
}

#[test]
#[should_panic(expected = "who is here is who has a session")]
fn entry_without_session_violates_invariant() {
    let mut presence = Presence::default();
    presence.enter(PAT, None);
    presence.assert_invariants(std::iter::empty());
}

#[test]
#[should_panic(expected = "a room knows who has it open")]
fn index_entry_without_reporter_violates_invariant() {
    let mut presence = Presence::default();
    presence.index.add((PAT, Some(ROOM)));
    presence.assert_invariants(std::iter::empty());
}

#[test]
fn restart_drops_entries_and_reconnect_keeps_them() {
    let mut presence = Presence::default();
    let key = (PAT, Some(ROOM));
    presence.apply_remote(&server_name("s2"), here(key));
    assert_eq!(presence.entry_count(), 0, "nobody is linked");
    presence.link_up(&server_name("s2"), Origin::new(1));
    presence.apply_remote(&server_name("s2"), here(key));
    presence.link_down(at(1), &server_name("s2"));
    presence.link_up(&server_name("s2"), Origin::new(1));
    assert_eq!((presence.entry_count(), presence.next_deadline(GRACE)), (1, None));
    presence.link_up(&server_name("s2"), Origin::new(2));
    assert_eq!(presence.entry_count(), 0);
}

#[test]
fn unreachable_server_is_forgotten_after_grace() {
    let mut presence = Presence::default();
    for name in ["s2", "s3"] {
        presence.link_up(&server_name(name), Origin::new(1));
        presence.apply_remote(&server_name(name), here((PAT, None)));
    }
    presence.link_down(at(5), &server_name("s2"));
    assert_eq!(presence.next_deadline(GRACE), Some(at(35).time));
    presence.expire(at(34), GRACE);
    assert_eq!(presence.entry_count(), 2);
    presence.expire(at(35), GRACE);
    assert_eq!(presence.entry_count(), 1);
    presence.apply_remote(&server_name("s2"), here((EVE, None)));
    assert_eq!(presence.entry_count(), 1);
}

fn in_room(presence: &Presence, room: RoomId) -> Vec<AccountId> {
    presence.in_room(room).collect()
}

#[test]
fn full_update_replaces_and_delta_adds_and_removes() {
    let mut presence = Presence::default();
    let one = (PAT, Some(ROOM));
    let two = (EVE, Some(ROOM));
    presence.link_up(&server_name("s2"), Origin::new(1));
    presence.apply_remote(&server_name("s2"), update(true, &[one], &[]));
    presence.apply_remote(&server_name("s2"), update(false, &[two], &[]));
    assert_eq!((in_room(&presence, ROOM), presence.count_in(ROOM)), (vec![PAT, EVE], 2));
    presence.apply_remote(&server_name("s2"), update(false, &[], &[one]));
    assert_eq!(in_room(&presence, ROOM), [EVE]);
    presence.apply_remote(&server_name("s2"), update(true, &[one], &[]));
    assert_eq!(in_room(&presence, ROOM), [PAT]);
    assert_eq!(in_room(&presence, RoomId::new(2)), []);
}

#[test]
fn entries_per_server_are_bounded() {
    let mut presence = Presence::default();
    presence.link_up(&server_name("s2"), Origin::new(1));
    let key = |n: u128| (AccountId::new(n), None);
    let max = ENTRIES_PER_SERVER_MAX as u128;
    let remote = presence.remote.values_mut().next().unwrap();
    remote.entries = (1..max).map(key).collect();
    presence.apply_remote(&server_name("s2"), update(false, &[key(max), key(max + 1)], &[]));
    assert_eq!(presence.entry_count(), ENTRIES_PER_SERVER_MAX);
}

#[test]
fn room_counts_cover_all_servers_and_skip_known_users() {
    let mut presence = Presence::default();
    presence.link_up(&server_name("s2"), Origin::new(1));
    let other = RoomId::new(2);
    let reported = [(PAT, Some(other)), (EVE, Some(other)), (EVE, None)];
    presence.apply_remote(&server_name("s2"), update(true, &reported, &[]));
    presence.enter(PAT, Some(ROOM));
    presence.enter(EVE, Some(ROOM));
    presence.leave(EVE, Some(ROOM), Some(at(9).time));
    let all = [(ROOM, [PAT, EVE].into()), (other, [PAT, EVE].into())];
    assert_eq!(presence.room_counts(|_, _| false), all.into());
    let known = |room, account| room == ROOM && account == PAT;
    let rest = [(ROOM, [EVE].into()), (other, [PAT, EVE].into())];
    assert_eq!(presence.room_counts(known), rest.into());
    assert_eq!(presence.entry_count(), 5);
}

#[test]
fn large_updates_are_split_into_bounded_frames() {
    let many: Vec<PresenceKey> =
        (0..ENTRIES_PER_FRAME_MAX as u128 + 1).map(|n| (AccountId::new(n), None)).collect();
    let lengths = |here: &[PresenceKey], gone: &[PresenceKey], full| -> Vec<(bool, usize, usize)> {
        let updates = updates(here, gone, full);
        updates.iter().map(|u| (u.full, u.here.len(), u.gone.len())).collect()
    };
    let first = (true, ENTRIES_PER_FRAME_MAX, 0);
    assert_eq!(lengths(&many, &[], true), [first, (false, 1, 0)]);
    assert_eq!(lengths(&[], &[], true), [(true, 0, 0)], "nobody is news, too");
    assert_eq!(lengths(&[], &many, false), [(false, 0, ENTRIES_PER_FRAME_MAX), (false, 0, 1)]);
}

/// The presence state under test, and the sessions that this server should have.
#[derive(Default)]
struct Model {
    presence: Presence,
    sessions: Vec<PresenceKey>,
    seconds: u64,
}

impl Model {
    /// Applies one possible event to one of a few entries and servers.
    fn step(&mut self, action: u8, who: u128, room: u128, server: u8) {
        self.seconds += 7;
        let now = at(self.seconds);
        let other = server_name(&format!("s{}", server + 2));
        let key = (AccountId::new(who), (room > 0).then(|| RoomId::new(room)));
        let presence = &mut self.presence;
        match action {
            0 | 1 => {
                presence.enter(key.0, key.1);
                self.sessions.push(key);
            }
            2 | 3 => {
                if let Some(nth) = self.sessions.iter().position(|held| *held == key) {
                    self.sessions.remove(nth);
                    presence.leave(key.0, key.1, (action == 3).then(|| now.time + GRACE));
                }
            }
            4 => presence.link_up(&other, Origin::new(room)),
            5 => presence.link_down(now, &other),
            6 => presence.apply_remote(&other, update(false, &[key], &[])),
            7 => presence.apply_remote(&other, update(false, &[], &[key])),
            8 => presence.apply_remote(&other, update(true, &[key, (PAT, None)], &[])),
            _ => presence.expire(now, GRACE),
        }
    }
}

proptest! {
    #[test]
    fn room_index_stays_consistent_under_any_events(
        steps in prop::collection::vec((0u8..10, 0u128..3, 0u128..3, 0u8..2), 0..60),
    ) {
        let mut model = Model::default();
        for (action, who, room, server) in steps {
            model.step(action, who, room, server);
            model.presence.assert_invariants(model.sessions.iter().copied());
        }
    }
}

#[test]
fn offline_time_is_when_last_entry_ended() {
    let mut presence = Presence::default();
    presence.link_up(&server_name("s2"), Origin::new(1));
    presence.enter(PAT, None);
    presence.apply_remote(&server_name("s2"), here((PAT, None)));
    let since = |presence: &mut Presence, seconds| {
        presence.take_moved(at(seconds));
        presence.gone_since(PAT)
    };
    presence.leave(PAT, None, None);
    assert_eq!(since(&mut presence, 5), None, "the user is on the other server");
    presence.apply_remote(&server_name("s2"), update(false, &[], &[(PAT, None)]));
    assert_eq!(since(&mut presence, 7), Some(7000));
    assert_eq!(since(&mut presence, 8), Some(7000));
    presence.enter(PAT, None);
    assert_eq!(since(&mut presence, 9), None);
}

#[test]
fn lost_connection_or_repeated_update_is_no_change() {
    let mut presence = Presence::default();
    presence.link_up(&server_name("s2"), Origin::new(1));
    presence.enter(PAT, Some(ROOM));
    presence.apply_remote(&server_name("s2"), update(true, &[(EVE, Some(ROOM))], &[]));
    assert_eq!(presence.take_moved(at(1)), [(PAT, Some(ROOM)), (EVE, Some(ROOM))].into());
    presence.leave(PAT, Some(ROOM), Some(at(30).time));
    presence.apply_remote(&server_name("s2"), update(true, &[(EVE, Some(ROOM)), (EVE, None)], &[]));
    assert_eq!(presence.take_moved(at(2)), [(EVE, None)].into());
}
