//! What a room's key, limit, masks, voice and topic lock allow and prevent.

use crate::chat::features::moderation::admit::AdmitUser;
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::moderation::tests::access::room_update;
use crate::chat::features::room::entry::{InviteUser, InvitedRooms, JoinRoom, ListInvitedRooms};
use crate::chat::features::room::modes::{
    GetRoomModes, MASKS_MAX, MaskList, RoomMode, RoomModes, SetRoomMode,
};
use crate::chat::features::room::policy::{Listing, SetRoom, Writers};
use crate::chat::features::timeline::conversations::{ConversationKind, FollowAccount};
use crate::chat::features::timeline::files::GetFileTickets;
use crate::chat::features::timeline::pins::ListPins;
use crate::chat::features::timeline::search::Search;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{
    Close, Feature, FeatureUpdate, History, ListRooms, Nick, Open, Role, Topic, Who,
    refusal_detail::RefusalDetail,
};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::kit::with;
use crate::types::event::Rank;
use crate::types::id::{RequestId, RoomId, SessionId};
use crate::wire::session::{
    Attach, CLIENT_MINOR, CloseMode, ErrorReason, Item, Mode, Request, Target,
};

pub(crate) fn tea() -> RoomId {
    RoomId::public("tea")
}

pub(crate) fn key() -> RoomMode {
    RoomMode::Key(Some("hardtack".into()))
}

pub(crate) fn mask(list: MaskList, mask: &str, on: bool) -> RoomMode {
    RoomMode::Mask(list, mask.into(), on)
}

pub(crate) fn ban(nick: &str) -> Ban {
    let action = BanAction::Banned { for_ms: 0, reason: String::new() };
    Ban { room: tea(), whom: UserRef::Nick(nick.into()), sentence: action }
}

pub(crate) fn invite(nick: &str) -> InviteUser {
    InviteUser { room: "tea".into(), nick: nick.into() }
}

/// The updates of one kind that a session has received since the last call.
pub(crate) fn updates<T: FeatureUpdate>(world: &mut World, id: SessionId) -> Vec<T> {
    let read = |item: &Item| if let Item::Fact(update) = item { T::read(update) } else { None };
    world.take(id).iter().filter_map(|item| read(item)).collect()
}

/// Why the session's last request was refused, if it was.
fn outcome(world: &mut World, id: SessionId) -> Result<(), ErrorReason> {
    let items = world.take(id);
    let detail = items.iter().find_map(|item| match &**item {
        Item::Fact(update) => RefusalDetail::read(update),
        _ => None,
    });
    match refused(&items).pop() {
        Some((_, code)) => Err(detail.map_or(code.into(), |detail| detail.why)),
        None => Ok(()),
    }
}

fn tries(
    world: &mut World,
    id: SessionId,
    make_request: impl FnOnce(RequestId) -> Request,
) -> Result<(), ErrorReason> {
    let request = make_request(world.request());
    world.submit(id, request);
    outcome(world, id)
}

pub(crate) fn execute(
    world: &mut World,
    id: SessionId,
    feature: &impl Feature,
) -> Result<(), ErrorReason> {
    tries(world, id, |request| numbered_request(request.0, feature))
}

pub(crate) fn sets(world: &mut World, id: SessionId, mode: RoomMode) -> Result<(), ErrorReason> {
    execute(world, id, &SetRoomMode { room: "tea".into(), mode })
}

pub(crate) fn joins(world: &mut World, id: SessionId, key: &str) -> Result<(), ErrorReason> {
    execute(world, id, &JoinRoom { room: "tea".into(), key: key.into(), last: 0 })
}

fn opens(world: &mut World, id: SessionId, mode: Mode) -> Result<(), ErrorReason> {
    tries(world, id, |request| Open { request, room: "tea".into(), last: 5, mode }.into())
}

fn leaves(world: &mut World, id: SessionId) -> Result<(), ErrorReason> {
    tries(world, id, |request| Close { request, room: "tea".into(), mode: CloseMode::Leave }.into())
}

fn posts(world: &mut World, id: SessionId) -> Result<(), ErrorReason> {
    let mid = world.request().0.into();
    world.send_message(id, room("tea"), mid, "hello");
    outcome(world, id)
}

fn sets_topic(world: &mut World, id: SessionId) -> Result<(), ErrorReason> {
    let text = Some("milk".into());
    tries(world, id, |request| Topic { request, room: "tea".into(), text }.into())
}

fn modes(world: &mut World, id: SessionId) -> RoomModes {
    let request = numbered_request(world.request().0, &GetRoomModes("tea".into()));
    world.submit(id, request);
    updates(world, id).pop().expect("the room's modes")
}

fn user(world: &mut World, nick: &str) -> SessionId {
    let id = world.attach(Attach { minor: CLIENT_MINOR, ..guest(nick) });
    world.welcome(id);
    id
}

/// Ann founded the room, bob joined it, and eve watches it.
fn populated_room() -> (World, [SessionId; 3]) {
    let mut world = with_disk(Limits { session_rate: 100_000, ..Limits::default() }, 1);
    let users = ["ann", "bob", "eve"].map(|nick| user(&mut world, nick));
    for (id, mode) in users.into_iter().zip([Mode::Join, Mode::Join, Mode::Watch]) {
        world.open(id, "tea", mode);
    }
    users.into_iter().for_each(|id| drop(world.take(id)));
    (world, users)
}

#[test]
fn outsider_can_neither_read_nor_post_past_key_or_mask() {
    let banned = mask(MaskList::Bans, "E?e", true);
    for (mode, code) in [(key(), ErrorReason::WrongKey), (banned, ErrorReason::Banned)] {
        let (mut world, [ann, bob, eve]) = populated_room();
        let world = &mut world;
        assert_eq!(sets(world, bob, mode.clone()), Err(ErrorReason::OpsOnly));
        assert_eq!(sets(world, ann, mode), Ok(()));
        assert!(world.transcript(eve).iter().any(|line| line.starts_with("out of tea: ann")));
        let name = || "tea".to_owned();
        let search = with!(Search::new("hello".into()), within = Some(room("tea")));
        let of = Target::Room(name());
        let attempts = [
            opens(world, eve, Mode::Watch),
            opens(world, eve, Mode::Join),
            joins(world, eve, "wrong"),
            sets_topic(world, eve),
            tries(world, eve, |request| History { request, of, before: None, limit: 5 }.into()),
            tries(world, eve, |request| Who { request, room: name() }.into()),
            execute(world, eve, &search),
            execute(world, eve, &ListPins { room: tea() }),
            execute(world, eve, &GetFileTickets::new(tea(), Vec::new())),
        ];
        assert_eq!(attempts, [Err(code); 9]);
        assert_eq!([eve, bob].map(|id| posts(world, id)), [Err(ErrorReason::CannotWrite), Ok(())]);
    }
}

#[test]
fn key_admits_and_is_shown_only_to_members() {
    let (mut world, [ann, bob, eve]) = populated_room();
    sets_topic(&mut world, ann).unwrap();
    sets(&mut world, ann, key()).unwrap();
    assert_eq!(modes(&mut world, bob).modes, [key()]);
    let outside = modes(&mut world, eve);
    assert_eq!((outside.modes, outside.topic), (vec![RoomMode::Key(Some("*".into()))], None));
    let listed = world.exchange(eve, |n| ListRooms { request: RequestId(n) }.into());
    assert!(listed[0].ends_with("rooms tea () 0 people 0 messages"), "{listed:?}");
    assert_eq!(joins(&mut world, eve, "hardtack"), Ok(()));
    assert_eq!(opens(&mut world, eve, Mode::Join), Ok(()), "a member needs no key");
    let topic = modes(&mut world, eve).topic.unwrap();
    assert_eq!((topic.text.as_str(), topic.by.as_deref()), ("milk", Some("ann")));
    leaves(&mut world, eve).unwrap();
    assert_eq!(joins(&mut world, eve, ""), Err(ErrorReason::WrongKey));
}

#[test]
fn invalid_values_are_refused() {
    let (mut world, [ann, ..]) = populated_room();
    let keys = ["", " ", "a b", "a,b", ":a", "*", "a\r\n", &"long".repeat(17)];
    let keys = keys.map(|key| RoomMode::Key(Some(key.into())));
    let masks = ["", "a b", &"a".repeat(199)].map(|text| mask(MaskList::Bans, text, true));
    for mode in keys.into_iter().chain(masks).chain([RoomMode::Limit(Some(0))]) {
        assert_eq!(sets(&mut world, ann, mode.clone()), Err(ErrorReason::Invalid), "{mode:?}");
    }
    let voice = |nick: &str| RoomMode::Voice(nick.into(), true);
    assert_eq!(sets(&mut world, ann, voice("eve")), Err(ErrorReason::PersonNotIn));
    assert_eq!(sets(&mut world, ann, voice("nobody")), Err(ErrorReason::NoSuchPerson));
}

#[test]
fn only_moderators_invitation_gets_past_key_and_limit_and_only_once() {
    let (mut world, [ann, bob, eve]) = populated_room();
    let world = &mut world;
    sets(world, ann, RoomMode::Limit(Some(2))).unwrap();
    assert_eq!(joins(world, eve, ""), Err(ErrorReason::RoomFull));
    sets(world, ann, key()).unwrap();
    assert_eq!(execute(world, eve, &invite("eve")), Err(ErrorReason::NotIn));
    assert_eq!(execute(world, bob, &invite("ann")), Err(ErrorReason::PersonIn));
    assert_eq!(execute(world, bob, &invite("eve")), Ok(()));
    assert_eq!(joins(world, eve, "hardtack"), Err(ErrorReason::RoomFull));
    assert_eq!(execute(world, ann, &invite("eve")), Ok(()));
    let request = numbered_request(world.request().0, &ListInvitedRooms);
    world.submit(eve, request);
    assert_eq!(updates::<InvitedRooms>(world, eve), [InvitedRooms(vec!["tea".into()])]);
    assert_eq!(opens(world, eve, Mode::Join), Ok(()));
    leaves(world, eve).unwrap();
    assert_eq!(joins(world, eve, ""), Err(ErrorReason::WrongKey));
    sets(world, ann, RoomMode::Private(true)).unwrap();
    assert_eq!(execute(world, bob, &invite("eve")), Err(ErrorReason::OpsOnly));
    assert_eq!(execute(world, eve, &invite("eve")), Err(ErrorReason::NotIn));
}

#[test]
fn ban_mask_silences_members_without_privileges_and_never_locks_out_moderators() {
    let (mut world, [ann, bob, eve]) = populated_room();
    let world = &mut world;
    for mode in [mask(MaskList::Bans, "*", true), key(), RoomMode::Limit(Some(1))] {
        sets(world, ann, mode).unwrap();
    }
    assert_eq!([ann, bob].map(|id| posts(world, id)), [Ok(()), Err(ErrorReason::CannotWrite)]);
    sets(world, ann, RoomMode::Voice("bob".into(), true)).unwrap();
    assert_eq!(posts(world, bob), Ok(()));
    leaves(world, ann).unwrap();
    assert_eq!(joins(world, ann, ""), Ok(()));
    let admit = AdmitUser { room: tea(), whom: UserRef::Nick("eve".into()) };
    assert_eq!(execute(world, ann, &admit), Err(ErrorReason::Conflict));
    sets(world, ann, mask(MaskList::BanExceptions, "eve", true)).unwrap();
    execute(world, ann, &admit).unwrap();
    assert_eq!((joins(world, eve, ""), posts(world, eve)), (Ok(()), Ok(())));
}

#[test]
fn member_is_told_when_mask_silences_them_and_when_new_name_ends_that() {
    let (mut world, [ann, bob, _]) = populated_room();
    execute(&mut world, bob, &FollowAccount {}).unwrap();
    let is_silenced = |world: &mut World| match room_update(world, bob) {
        Some(ConversationKind::Room { silence, .. }) => Some(!silence.is_empty()),
        _ => None,
    };
    sets(&mut world, ann, mask(MaskList::Bans, "bob", true)).unwrap();
    assert_eq!(is_silenced(&mut world), Some(true));
    let request = world.request();
    world.submit(bob, Nick { request, nick: "rob".into() }.into());
    assert_eq!(is_silenced(&mut world), Some(false));
}

#[test]
fn invitation_mask_opens_private_room_only_to_matching_names() {
    let (mut world, [ann, _, eve]) = populated_room();
    let world = &mut world;
    sets(world, ann, RoomMode::Private(true)).unwrap();
    sets(world, ann, mask(MaskList::Invited, "eve!*@*", true)).unwrap();
    let impostor = user(world, "eve!x");
    assert_eq!(
        [impostor, eve].map(|id| joins(world, id, "")),
        [Err(ErrorReason::ByInvitation), Ok(())]
    );
    leaves(world, eve).unwrap();
    sets(world, ann, mask(MaskList::Invited, "EVE", false)).unwrap();
    assert_eq!(joins(world, eve, ""), Err(ErrorReason::ByInvitation));
}

#[test]
fn account_ban_is_listed_as_mask_and_lifted_with_it() {
    let (mut world, [ann, bob, _]) = populated_room();
    let world = &mut world;
    execute(world, ann, &ban("bob")).unwrap();
    let listed = |world: &mut World| -> Vec<_> {
        modes(world, ann).masks.into_iter().map(|entry| entry.by + " " + &entry.mask).collect()
    };
    assert_eq!(listed(world), ["ann bob!*@*"]);
    sets(world, ann, mask(MaskList::Bans, "bob", true)).unwrap();
    assert_eq!(listed(world), ["ann bob!*@*"]);
    sets(world, ann, mask(MaskList::Bans, "Bob!*@*", false)).unwrap();
    assert_eq!((listed(world).len(), joins(world, bob, "")), (0, Ok(())));
}

#[test]
fn full_list_accepts_mask_after_one_is_removed() {
    let (mut world, [ann, ..]) = populated_room();
    let nth = |n: usize, on| mask(MaskList::Bans, &format!("spam{n}"), on);
    (0..MASKS_MAX).for_each(|n| sets(&mut world, ann, nth(n, true)).unwrap());
    assert_eq!(sets(&mut world, ann, nth(MASKS_MAX, true)), Err(ErrorReason::Full));
    sets(&mut world, ann, nth(0, false)).unwrap();
    assert_eq!(sets(&mut world, ann, nth(MASKS_MAX, true)), Ok(()));
}

#[test]
fn posting_restrictions_are_independent_and_agree_with_writers() {
    let (mut world, [ann, bob, eve]) = populated_room();
    let world = &mut world;
    let writers = |writers| SetRoom { room: tea(), door: None, listing: None, writers };
    execute(world, ann, &writers(Some(Writers::Members))).unwrap();
    sets(world, ann, RoomMode::Moderated(true)).unwrap();
    let both = modes(world, ann);
    assert_eq!(both.modes, [RoomMode::Moderated(true), RoomMode::MembersOnly(true)]);
    assert_eq!(
        (both.rules.writers, posts(world, bob)),
        (Writers::Ops, Err(ErrorReason::CannotWrite))
    );
    sets(world, ann, RoomMode::Voice("bob".into(), true)).unwrap();
    assert_eq!((modes(world, eve).voiced, posts(world, bob)), (vec!["bob".into()], Ok(())));
    sets(world, ann, RoomMode::Moderated(false)).unwrap();
    assert_eq!(modes(world, ann).rules.writers, Writers::Members);
    assert_eq!(posts(world, eve), Err(ErrorReason::CannotWrite));
    sets(world, ann, RoomMode::MembersOnly(false)).unwrap();
    assert_eq!((modes(world, eve).welcomes_outsiders, posts(world, eve)), (true, Ok(())));
    execute(world, ann, &writers(Some(Writers::Registered))).unwrap();
    for on in [true, false] {
        sets(world, ann, RoomMode::Moderated(on)).unwrap();
    }
    assert_eq!(modes(world, ann).rules.writers, Writers::Registered);
}

#[test]
fn privacy_and_listing_are_independent() {
    let (mut world, [ann, ..]) = populated_room();
    sets(&mut world, ann, RoomMode::Private(true)).unwrap();
    let private = modes(&mut world, ann);
    assert_eq!(
        (private.modes, private.rules.listing),
        (vec![RoomMode::Private(true)], Listing::Listed)
    );
    sets(&mut world, ann, RoomMode::Hidden(true)).unwrap();
    sets(&mut world, ann, RoomMode::Private(false)).unwrap();
    assert_eq!(modes(&mut world, ann).modes, [RoomMode::Hidden(true)]);
}

#[test]
fn locked_topic_is_for_moderators_only() {
    let (mut world, [ann, bob, _]) = populated_room();
    sets(&mut world, ann, RoomMode::TopicLocked(true)).unwrap();
    sets(&mut world, ann, RoomMode::Voice("bob".into(), true)).unwrap();
    assert_eq!(
        [bob, ann].map(|id| sets_topic(&mut world, id)),
        [Err(ErrorReason::OpsOnly), Ok(())]
    );
}

#[test]
fn founder_can_step_down_and_resume() {
    let (mut world, [ann, bob, _]) = populated_room();
    let world = &mut world;
    let moderator = |nick: &str, on| RoomMode::Moderator(nick.into(), on);
    sets(world, ann, moderator("bob", true)).unwrap();
    sets(world, ann, RoomMode::TopicLocked(true)).unwrap();
    assert_eq!(sets(world, bob, moderator("ann", false)), Err(ErrorReason::OpsOnly));
    sets(world, ann, moderator("ann", false)).unwrap();
    assert_eq!([sets(world, ann, key()), sets_topic(world, ann)], [Err(ErrorReason::OpsOnly); 2]);
    assert_eq!(
        execute(world, bob, &ban("ann")),
        Err(ErrorReason::Forbidden),
        "ann is still the founder"
    );
    let room = "tea".into();
    let nick = "ann".into();
    tries(world, ann, |request| Role { request, room, nick, rank: Rank::Op }.into()).unwrap();
    assert_eq!(sets(world, ann, key()), Ok(()));
}
