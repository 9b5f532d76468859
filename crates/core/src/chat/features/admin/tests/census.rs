//! The owner's lists of the cluster's users and rooms.

use super::owner::{owned, submit};
use crate::chat::features::FeatureUpdate;
use crate::chat::features::admin::census::{CensusPage, GetCensus, Kind, Seen};
use crate::chat::tests::world::*;
use crate::kit;
use crate::types::event::Rank;
use crate::types::id::{AccountId, Mid, RoomId, SessionId};
use crate::wire::session::{Item, Mode};

#[test]
fn only_owner_can_list_users_and_rooms() {
    let (mut world, (ann, first), (bob, _)) = owned();
    world.open(bob, "tea", Mode::Join);
    let users = GetCensus::People(AccountId::new(0));
    let response = submit(&mut world, bob, &users);
    assert_eq!(response, "Forbidden: only the owner and administrators can do that");
    let mut response = |feature: GetCensus| {
        let request = world.request();
        world.submit(ann, kit::feature_request(request, Mid::default(), &feature));
        let response = world.take(ann);
        let update = response.iter().find_map(|item| match &**item {
            Item::Fact(update) => CensusPage::read(update),
            _ => None,
        });
        update.unwrap()
    };
    let users = response(users).people;
    let seen = users.iter().map(|one| (one.nick.as_str(), one.kind, one.seen, one.rooms, one.rank));
    let guest = |nick, rooms, rank| (nick, Kind::Guest, Seen::Now, rooms, rank);
    let mut seen: Vec<_> = seen.collect();
    seen.sort_by_key(|(nick, ..)| *nick);
    assert_eq!(seen, [guest("ann", 0, Rank::Founder), guest("bob", 1, Rank::Member)]);
    let rooms = response(GetCensus::Rooms(RoomId::new(0))).rooms;
    let rooms: Vec<_> =
        rooms.iter().map(|room| (room.name.as_str(), room.members, room.ops)).collect();
    assert_eq!(rooms, [("tea", 1, 1)]);
    let behind = response(GetCensus::People(users.last().unwrap().account)).people;
    assert!(behind.is_empty() && users.iter().any(|one| one.account == first));
}

/// The rooms after this one as listed for the owner, with their member and moderator counts.
fn rooms_behind(world: &mut World, ann: SessionId, room: RoomId) -> Vec<(RoomId, u32, u32)> {
    let request = world.request();
    world.submit(ann, kit::feature_request(request, Mid::default(), &GetCensus::Rooms(room)));
    let received = world.take(ann);
    let pieces = received.iter().filter_map(|item| match &**item {
        Item::Fact(update) => CensusPage::read(update),
        _ => None,
    });
    let rooms = pieces.flat_map(|piece| piece.rooms);
    rooms.map(|room| (room.room, room.members, room.ops)).collect()
}

#[test]
fn each_room_is_listed_once_with_counts() {
    let (mut world, (ann, _), (bob, _)) = owned();
    [bob, ann].into_iter().for_each(|id| drop(world.open(id, "tea", Mode::Join)));
    let tea = RoomId::public("tea");
    assert_eq!(rooms_behind(&mut world, ann, RoomId::new(0)), [(tea, 2, 1)]);
    assert_eq!(rooms_behind(&mut world, ann, tea), []);
}
