//! The machine-readable reasons for refusals.

use std::sync::Arc;

use crate::chat::features::account::login::Login;
use crate::chat::features::account::settings::Switch;
use crate::chat::features::invite::UseInvitation;
use crate::chat::features::moderation::admit::AdmitUser;
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::moderation::quiet::SetReadOnly;
use crate::chat::features::moderation::transfer::TransferRoom;
use crate::chat::features::refusal_detail::RefusalDetail;
use crate::chat::features::room::modes::{RoomMode, SetRoomMode};
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::features::text_code::TextCode;
use crate::chat::features::timeline::conversations::FollowAccount;
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Close, Feature, FeatureUpdate, Kick, Nick, Open, Topic, Who};
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::io::{ClientSource, Input};
use crate::types::id::{Mid, RequestId, RoomId, SessionId};
use crate::types::secret::Secret;
use crate::types::translatable::Text;
use crate::wire::session::{
    Attach, CLIENT_MINOR, CloseMode, Code, ErrorReason, Item, Level, Mode, RawRequest, Request,
    Send, TEXT_CODES_SINCE,
};

/// The ID of every refused request here.
const REQUEST: RequestId = RequestId(999);

/// Attaches a client of this minor version from this address.
fn attach_guest(world: &mut World, minor: u16, nick: &str, address: u8) -> SessionId {
    let id = world.session();
    let from = Some([10, 0, 0, address].into());
    world.input(Input::ClientSource(id, ClientSource { from, ..ClientSource::default() }));
    world.submit(id, Request::Attach(Attach { minor, ..guest(nick) }));
    world.take(id);
    id
}

fn execute<F: Feature>(world: &mut World, id: SessionId, feature: &F) {
    let request = world.request();
    world.submit(id, numbered_request(request.0, feature));
    let received = world.take(id);
    assert!(received.iter().any(|item| matches!(**item, Item::Done(_))), "{received:?}");
}

fn whom(nick: &str) -> UserRef {
    UserRef::Nick(nick.into())
}

/// Ann has a room `tea`, where bob is read-only and eve is banned, and a room `den`, to which she
/// admits bob. Her `vault` has a key, and her `cabin` is full. Eva has eve's address, and another
/// session has not attached.
fn populated_room(minor: u16) -> (World, [SessionId; 5]) {
    let mut world = with_disk(Limits { rooms: 4, ..Limits::default() }, 1);
    let [ann, bob, eve] = [("ann", 1), ("bob", 2), ("eve", 3)]
        .map(|(nick, address)| attach_guest(&mut world, minor, nick, address));
    for (id, room) in [(ann, "tea"), (bob, "tea"), (ann, "den"), (ann, "vault"), (ann, "cabin")] {
        world.open(id, room, Mode::Join);
    }
    let [tea, den] = ["tea", "den"].map(RoomId::public);
    let join_policy = Some(Door::Invited);
    let action = BanAction::Banned { for_ms: 0, reason: "spam".into() };
    execute(&mut world, ann, &SetReadOnly { room: tea, whom: whom("bob"), to: Switch::On });
    execute(&mut world, ann, &Ban { room: tea, whom: whom("eve"), sentence: action });
    execute(
        &mut world,
        ann,
        &SetRoom { room: den, door: join_policy, listing: None, writers: None },
    );
    execute(&mut world, ann, &AdmitUser { room: den, whom: whom("bob") });
    for (room, mode) in
        [("vault", RoomMode::Key(Some("key".into()))), ("cabin", RoomMode::Limit(Some(1)))]
    {
        execute(&mut world, ann, &SetRoomMode { room: room.into(), mode });
    }
    let eva = attach_guest(&mut world, minor, "eva", 3);
    let users = [ann, bob, eve, eva, world.session()];
    users.into_iter().for_each(|id| drop(world.take(id)));
    (world, users)
}

/// Each reason that is more specific than its code, with a session and request that trigger it.
fn table([ann, bob, eve, eva, stranger]: [SessionId; 5]) -> Vec<(ErrorReason, SessionId, Request)> {
    fn request_for<F: Feature>(feature: &F) -> Request {
        numbered_request(REQUEST.0, feature)
    }
    let request = REQUEST;
    let mid = Mid::at(WALL_MS, 999);
    let tea = RoomId::public("tea");
    let opens =
        |room: &str, mode| Request::from(Open { request, room: room.into(), last: 0, mode });
    let newer = Request::Feature(RawRequest { request, mid, number: u16::MAX, what: Vec::new() });
    let leaves = Close { request, room: "soup".into(), mode: CloseMode::Leave };
    let to = room("tea");
    let text = "hello".into();
    let post = Send { request, to, mid, text, level: Level::Stored };
    let link = UseInvitation { secret: Secret::new("tea") };
    let kicks = Kick { request, room: "tea".into(), nick: "ann".into(), reason: String::new() };
    let name = "ann".into();
    let password = Secret::new("wrong horse");
    let device = "phone".into();
    vec![
        (ErrorReason::UnknownRequest, ann, newer),
        (ErrorReason::NoSuchRoom, ann, Topic { request, room: "soup".into(), text: None }.into()),
        (ErrorReason::NoSuchPerson, ann, Who { request, room: "@cook".into() }.into()),
        (ErrorReason::NotIn, ann, Request::from(leaves)),
        (ErrorReason::JoinFirst, bob, opens("den", Mode::Watch)),
        (ErrorReason::PersonNotIn, ann, request_for(&TransferRoom { room: tea, to: whom("eve") })),
        (ErrorReason::PersonIn, ann, request_for(&AdmitUser { room: tea, whom: whom("bob") })),
        (ErrorReason::CannotWrite, bob, Request::Send(post)),
        (ErrorReason::ByInvitation, eve, opens("den", Mode::Join)),
        (ErrorReason::Banned, eve, opens("tea", Mode::Join)),
        (ErrorReason::AddressBanned, eva, opens("tea", Mode::Join)),
        (ErrorReason::BadLink, eve, request_for(&link)),
        (ErrorReason::OpsOnly, bob, kicks.into()),
        (ErrorReason::Full, ann, opens("soup", Mode::Join)),
        (ErrorReason::NameTaken, eve, Nick { request, nick: "bob".into() }.into()),
        (ErrorReason::WrongPassword, stranger, request_for(&Login { name, password, device })),
        (ErrorReason::WrongKey, bob, opens("vault", Mode::Join)),
        (ErrorReason::RoomFull, bob, opens("cabin", Mode::Join)),
    ]
}

/// The detailed reason, if it came right before the refusal of the same request.
fn detailed_reason(received: &[Arc<Item>]) -> Option<ErrorReason> {
    let [update, refused] = received else { return None };
    let Item::Fact(update) = &**update else { return None };
    let RefusalDetail { request, why: code } = RefusalDetail::read(update)?;
    (refused_as(refused) == Some((request, Code::from(code)))).then_some(code)
}

fn refused_as(item: &Arc<Item>) -> Option<(RequestId, Code)> {
    refused(std::slice::from_ref(item)).pop()
}

#[test]
fn detailed_reason_precedes_refusal() {
    let (mut world, users) = populated_room(CLIENT_MINOR);
    let mut listed = Vec::new();
    for (expected, who, request) in table(users) {
        world.submit(who, request);
        let received = world.take(who);
        assert_eq!(detailed_reason(&received), Some(expected), "{received:?}");
        listed.push(expected);
    }
    listed.extend(crate::chat::features::account::tests::logins::refusal_details());
    // Only a server that lacks events gives `NotHere`.
    let is_earned = |code: &ErrorReason| code.is_finer() && *code != ErrorReason::NotHere;
    let finer = ErrorReason::ALL.iter().copied().filter(is_earned);
    assert_eq!(listed, finer.collect::<Vec<_>>(), "the table has each");
}

#[test]
fn legacy_client_gets_only_closest_code() {
    let (mut world, users) = populated_room(0);
    // It cannot log in.
    let table = table(users).into_iter().filter(|(code, ..)| *code != ErrorReason::WrongPassword);
    for (code, who, request) in table {
        world.submit(who, request);
        let received = world.take(who);
        assert_eq!(
            (received.len(), refused(&received)),
            (1, vec![(REQUEST, Code::from(code))]),
            "{received:?}"
        );
    }
}

#[test]
fn no_detail_is_sent_when_code_suffices() {
    let (mut world, [ann, ..]) = populated_room(CLIENT_MINOR);
    world.submit(ann, Nick { request: REQUEST, nick: String::new() }.into());
    let received = world.take(ann);
    assert_eq!(
        (received.len(), refused(&received)),
        (1, vec![(REQUEST, Code::Invalid)]),
        "{received:?}"
    );
}

#[test]
fn rejected_attach_gives_reason_to_capable_clients() {
    for (minor, items) in [(0, 1), (CLIENT_MINOR, 2)] {
        let mut world = with_disk(Limits { accounts: 0, ..Limits::default() }, 1);
        let id = world.attach(Attach { minor, ..guest("ann") });
        let received = world.take(id);
        assert_eq!((received.len(), world.closed.last()), (items, Some(&id)), "{received:?}");
        assert_eq!(detailed_reason(&received), (items > 1).then_some(ErrorReason::Full));
    }
}

fn text_of(item: &Arc<Item>) -> Option<Text> {
    let Item::Fact(update) = &**item else { return None };
    TextCode::read(update)?.into_text()
}

#[test]
fn code_of_text_precedes_refusal() {
    let (mut world, users) = populated_room(CLIENT_MINOR);
    for (_, who, request) in table(users) {
        world.submit(who, request);
        let received = world.take_with_codes(who);
        let Item::Refused(refused) = &*received[2] else { panic!("{received:?}") };
        assert_eq!(text_of(&received[0]).unwrap(), refused.reason.as_str());
    }
}

#[test]
fn only_newer_clients_get_code_of_refused_attach() {
    for (minor, code) in [(TEXT_CODES_SINCE - 1, None), (TEXT_CODES_SINCE, Some("nick-bad-start"))]
    {
        let mut world = with_disk(Limits::default(), 1);
        let id = world.session();
        world.submit(id, Request::Attach(Attach { minor, ..guest("#ann") }));
        let text = world.take_with_codes(id).iter().find_map(text_of);
        assert_eq!(text.as_ref().and_then(Text::code), code);
    }
}

#[test]
fn follower_gets_code_of_read_only_reason() {
    let (mut world, [_, bob, ..]) = populated_room(CLIENT_MINOR);
    world.submit(bob, numbered_request(REQUEST.0, &FollowAccount {}));
    let texts: Vec<Text> = world.take_with_codes(bob).iter().filter_map(text_of).collect();
    assert_eq!(texts.iter().map(Text::code).collect::<Vec<_>>(), [Some("you-are-read-only")]);
}
