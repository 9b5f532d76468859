//! The updates that gateway sessions receive about modes and invitations.

use super::modes::{ban, execute, invite, joins, key, mask, sets, tea, updates};
use crate::chat::features::Role;
use crate::chat::features::account::gateway::StartGateway;
use crate::chat::features::account::settings::{ChangeSetting, Setting, Switch};
use crate::chat::features::members::profile::Profile;
use crate::chat::features::moderation::transfer::TransferRoom;
use crate::chat::features::room::entry::UserInvited;
use crate::chat::features::room::modes::{MaskList, ModeChanged, RoomMode};
use crate::chat::features::room::policy::{Door, SetRoom, Writers};
use crate::chat::features::user_ref::UserRef;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::types::event::Rank;
use crate::types::id::{RequestId, SessionId};
use crate::wire::session::{Attach, CLIENT_MINOR};

/// A gateway session of a visitor, or of the account with this token.
fn gateway(world: &mut World, nick: &str, token: Vec<u8>) -> SessionId {
    let id = world.session();
    let profile = Profile::default();
    let device = String::new();
    execute(world, id, &StartGateway { profile, device, fetches_history: true }).unwrap();
    let nick = token.is_empty().then(|| nick.to_owned());
    let attach = Attach { minor: CLIENT_MINOR, token, nick, ..guest("") };
    world.submit(id, crate::wire::session::Request::Attach(attach));
    world.take(id);
    id
}

/// Ann founded the room on an ordinary client. Bob and cid joined it as visitors.
fn populated_room() -> (World, [SessionId; 3]) {
    let mut world = with_disk(Limits::default(), 1);
    let ann = world.attach(Attach { minor: CLIENT_MINOR, ..guest("ann") });
    let [bob, cid] = ["bob", "cid"].map(|nick| gateway(&mut world, nick, Vec::new()));
    [ann, bob, cid].into_iter().for_each(|id| joins(&mut world, id, "").unwrap());
    (world, [ann, bob, cid])
}

fn changes(world: &mut World, id: SessionId) -> Vec<RoomMode> {
    let changes: Vec<ModeChanged> = updates(world, id);
    assert!(changes.iter().all(|it| it.room == tea() && it.by.1 == "ann"), "{changes:?}");
    changes.into_iter().map(|change| change.mode).collect()
}

#[test]
fn each_change_is_announced_once_and_repetition_not_at_all() {
    let (mut world, [ann, bob, _]) = populated_room();
    for mode in [
        RoomMode::MembersOnly(false),
        RoomMode::MembersOnly(true),
        RoomMode::Moderated(true),
        RoomMode::Moderated(false),
        RoomMode::MembersOnly(false),
        RoomMode::Private(true),
        RoomMode::Hidden(true),
        RoomMode::TopicLocked(true),
        key(),
        RoomMode::Key(None),
        RoomMode::Limit(Some(7)),
        RoomMode::Voice("cid".into(), true),
        RoomMode::Moderator("cid".into(), true),
        mask(MaskList::Invited, "eve!*@*", true),
        mask(MaskList::Invited, "eve!*@*", false),
        RoomMode::Moderator("ann".into(), false),
        RoomMode::Moderator("ann".into(), true),
    ] {
        (0..2).for_each(|_| sets(&mut world, ann, mode.clone()).unwrap());
        assert_eq!(changes(&mut world, bob), [mode]);
    }
}

#[test]
fn other_requests_announce_the_modes_that_they_change() {
    let (mut world, [ann, bob, _]) = populated_room();
    let world = &mut world;
    let join_policy = Some(Door::Invited);
    let writers = Some(Writers::Ops);
    execute(world, ann, &SetRoom { room: tea(), door: join_policy, listing: None, writers })
        .unwrap();
    let expected = [RoomMode::Private(true), RoomMode::Hidden(true), RoomMode::Moderated(true)];
    assert_eq!(changes(world, bob), expected);
    let room = "tea".into();
    let nick = "cid".into();
    world.exchange(ann, |n| Role { request: RequestId(n), room, nick, rank: Rank::Op }.into());
    assert_eq!(changes(world, bob), [RoomMode::Moderator("cid".into(), true)]);
    execute(world, ann, &ban("cid")).unwrap();
    let demotion = RoomMode::Moderator("cid".into(), false);
    assert_eq!(changes(world, bob), [demotion, mask(MaskList::Bans, "cid!*@*", true)]);
    sets(world, ann, mask(MaskList::Bans, "cid", false)).unwrap();
    assert_eq!(changes(world, bob), [mask(MaskList::Bans, "cid!*@*", false)]);
    execute(world, ann, &TransferRoom { room: tea(), to: UserRef::Nick("bob".into()) }).unwrap();
    assert_eq!(changes(world, bob), [RoomMode::Moderator("bob".into(), true)]);
}

#[test]
fn invitation_reaches_invited_user_and_other_moderators() {
    let (mut world, [ann, bob, cid]) = populated_room();
    let world = &mut world;
    sets(world, ann, RoomMode::Moderator("cid".into(), true)).unwrap();
    let (own, welcome) = world.guest("eve");
    let eve = gateway(world, "eve", welcome.token);
    let received =
        |world: &mut World| [eve, cid, bob].map(|id| updates::<UserInvited>(world, id).len());
    for inviter in [bob, ann, ann] {
        execute(world, inviter, &invite("eve")).unwrap();
        assert_eq!(received(world), [1, 1, 0]);
    }
    let blocked = world.replica.chat.state.account("ann").unwrap();
    execute(world, own, &ChangeSetting { what: Setting::Ignored(blocked), to: Switch::On })
        .unwrap();
    execute(world, ann, &invite("eve")).unwrap_err();
    assert_eq!(received(world), [0, 0, 0]);
}
