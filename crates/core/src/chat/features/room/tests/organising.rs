//! Adding people, archiving and group conversations, on one server.

use super::webhooks::{secret, set_origins};
use crate::chat::features::account::delete::DeleteAccount;
use crate::chat::features::account::settings::{ChangeSetting, Setting, Switch};
use crate::chat::features::admin::owner::ClaimOwnership;
use crate::chat::features::admin::suspend::{Suspend, Term};
use crate::chat::features::admin::tests::owner::{once, pass, submit};
use crate::chat::features::members::member_list::WatchMembers;
use crate::chat::features::moderation::ban::{Ban, BanAction};
use crate::chat::features::moderation::quiet::SetReadOnly;
use crate::chat::features::room::add::{
    AddMember, AddedBy, FindMentionedOutsiders, MentionedOutsiders,
};
use crate::chat::features::room::directory::{DirectoryMarks, ListAllRooms};
use crate::chat::features::room::flags::{ArchiveStatus, SetArchived};
use crate::chat::features::room::group::{CreateGroup, GroupMembers};
use crate::chat::features::room::leave::LeaveRoom;
use crate::chat::features::room::modes::{RoomMode, SetRoomMode};
use crate::chat::features::room::naming::RenameRoom;
use crate::chat::features::room::policy::{Door, SetRoom};
use crate::chat::features::room::webhooks::{CreateWebhook, CreatedWebhook, PostWebhook};
use crate::chat::features::timeline::annotations::{DeleteMessage, EditMessage, React};
use crate::chat::features::timeline::conversations::{ConversationsUpdate, FollowAccount};
use crate::chat::features::timeline::pins::{ListPins, Pin, PinnedMessages, Place};
use crate::chat::features::timeline::search::{Search, SearchResults};
use crate::chat::features::user_ref::UserRef;
use crate::chat::features::{Feature, FeatureUpdate, Kick, ListRooms, Nick, Topic};
use crate::chat::sessions::messages::tests::attention::{Team, User, plain, tea};
use crate::chat::tests::world::*;
use crate::kit::with;
use crate::types::file::{Attachment, PieceHashes};
use crate::types::id::RequestId;
use crate::wire::session::{Attach, CLIENT_MINOR, Mode};

const REFUSED: &str = "Forbidden: dan can't be added to this room";

/// The team, and dan, who is in no room.
fn with_outsider() -> (Team, User) {
    let mut team = Team::new();
    let session = team.world.attach(Attach { minor: CLIENT_MINOR, ..guest("dan") });
    let account = team.world.welcome(session).account;
    (team, User { session, account })
}

fn user(user: User) -> UserRef {
    UserRef::Account(user.account)
}

fn add(whom: User) -> AddMember {
    AddMember::new(tea(), user(whom))
}

fn leave(room: &str) -> LeaveRoom {
    LeaveRoom { room: room.into(), reason: String::new() }
}

fn response(team: &mut Team, by: User, request: &impl Feature) -> String {
    submit(&mut team.world, by.session, request)
}

/// The updates of one kind that a user receives within the next two seconds.
fn soon<T: FeatureUpdate>(team: &mut Team, user: User) -> Vec<T> {
    team.world.pass_ms(2000);
    team.updates(user)
}

fn query<T: FeatureUpdate>(team: &mut Team, by: User, request: &impl Feature) -> T {
    let id = team.world.request();
    team.world.submit(by.session, numbered_request(id.0, request));
    soon(team, by).pop().expect("an update")
}

#[test]
fn added_user_gets_the_room_and_its_mentions_and_learns_who_added_them() {
    let (mut team, dan) = with_outsider();
    let bob = team.bob;
    let find = FindMentionedOutsiders::new(tea(), "@cat, @dan, @nobody".into());
    assert_eq!(
        query::<MentionedOutsiders>(&mut team, bob, &find).users,
        [(dan.account, "dan".into())]
    );
    team.succeeds(dan, &FollowAccount {});
    team.succeeds(bob, &add(dan));
    let by_bob = AddedBy::new(tea(), Some((bob.account, "bob".into())));
    assert_eq!(soon::<AddedBy>(&mut team, dan), [by_bob]);
    team.send(bob, &plain("@dan hello"));
    assert_eq!(soon::<AddedBy>(&mut team, dan), [], "it is not repeated with each message");
    let list: ConversationsUpdate = query(&mut team, dan, &FollowAccount {});
    assert_eq!((list.conversations[0].room, list.conversations[0].mentions), (tea(), 1));
    assert_eq!(response(&mut team, bob, &add(dan)), "Conflict: dan is already in tea");

    team.succeeds(dan, &leave("tea"));
    team.world.open(dan.session, "tea", Mode::Join);
    assert_eq!(soon::<AddedBy>(&mut team, dan), [AddedBy::new(tea(), None)]);
}

#[test]
fn retry_does_not_add_a_user_who_has_left() {
    let (mut team, dan) = with_outsider();
    assert_eq!(once(&mut team.world, team.bob.session, 900, &add(dan)), "done");
    team.succeeds(dan, &leave("tea"));
    assert_eq!(once(&mut team.world, team.bob.session, 900, &add(dan)), "done");
    assert!(!team.world.replica.chat.state.is_member(tea(), dan.account));
}

#[test]
fn members_and_moderators_add_within_their_restrictions() {
    fn set_mode(team: &mut Team, mode: RoomMode) {
        team.succeeds(team.ann, &SetRoomMode { room: "tea".into(), mode });
    }
    // An obstacle, and the responses to a member and then to a moderator.
    type Case = (fn(&mut Team, User), &'static str, &'static str);
    let cases: [Case; 10] = [
        (
            |team, dan| {
                for by in [team.ann, team.bob] {
                    team.succeeds(
                        dan,
                        &ChangeSetting { what: Setting::Ignored(by.account), to: Switch::On },
                    );
                }
            },
            REFUSED,
            REFUSED,
        ),
        (
            |team, dan| {
                let sentence = BanAction::Banned { for_ms: 0, reason: String::new() };
                team.succeeds(team.ann, &Ban { room: tea(), whom: user(dan), sentence });
            },
            REFUSED,
            "dan is banned",
        ),
        (
            |team, dan| {
                team.succeeds(
                    team.ann,
                    &Suspend { account: dan.account, term: Term::ForGood, reason: String::new() },
                )
            },
            REFUSED,
            REFUSED,
        ),
        (
            |team, dan| team.succeeds(team.ann, &DeleteAccount::new(dan.account, false)),
            "can't be added",
            "can't be added",
        ),
        (
            |team, dan| {
                team.world.open(dan.session, "tea", Mode::Join);
                let request = team.world.request();
                let reason = String::new();
                team.world.submit(
                    team.ann.session,
                    Kick { request, room: "tea".into(), nick: "dan".into(), reason }.into(),
                );
            },
            REFUSED,
            "done",
        ),
        (
            |team, _| {
                team.succeeds(
                    team.ann,
                    &SetRoom {
                        room: tea(),
                        door: Some(Door::Invited),
                        listing: None,
                        writers: None,
                    },
                )
            },
            "only moderators",
            "done",
        ),
        (|team, _| set_mode(team, RoomMode::Key(Some("sesame".into()))), "has a key", "done"),
        (|team, _| set_mode(team, RoomMode::Limit(Some(3))), "is full", "done"),
        (|team, _| team.succeeds(team.bob, &leave("tea")), "only members", "done"),
        (
            |team, _| {
                team.succeeds(
                    team.ann,
                    &SetReadOnly { room: tea(), whom: user(team.bob), to: Switch::On },
                )
            },
            "can only read",
            "done",
        ),
    ];
    for (nth, (obstruct, to_member, to_moderator)) in cases.into_iter().enumerate() {
        let (mut team, dan) = with_outsider();
        team.succeeds(team.ann, &ClaimOwnership { secret: pass(0) });
        obstruct(&mut team, dan);
        for (by, expected) in [(team.bob, to_member), (team.ann, to_moderator)] {
            let response = response(&mut team, by, &add(dan));
            assert!(response.contains(expected), "{nth}: {response}");
            assert_eq!(
                team.world.replica.chat.state.is_member(tea(), dan.account),
                expected == "done",
                "{nth}"
            );
        }
    }
}

#[test]
fn archived_room_refuses_every_write_until_it_is_unarchived() {
    let (mut team, dan) = with_outsider();
    let Team { ann, bob, .. } = team;
    let message = team.send(ann, &plain("minutes"));
    set_origins(&mut team.world, &[Some("https://chat.example")]);
    let hook: CreatedWebhook = query(&mut team, ann, &CreateWebhook::new(tea(), "alerts".into()));
    assert!(response(&mut team, bob, &SetArchived::new(tea(), true)).contains("only moderators"));
    team.succeeds(bob, &FollowAccount {});
    for is_archived in [true, false] {
        team.succeeds(ann, &SetArchived::new(tea(), is_archived));
        assert_eq!(soon::<ArchiveStatus>(&mut team, bob), [ArchiveStatus::new(tea(), is_archived)]);
        let file = Attachment::new("a.txt", 0, b"", &PieceHashes::of(b""));
        let topic = |n| {
            Topic { request: RequestId(n), room: "tea".into(), text: Some("new".into()) }.into()
        };
        let sender = team.world.session();
        team.world.send_message(ann.session, room("tea"), 901, "from a released client");
        let responses = [
            team.world.transcript(ann.session).concat(),
            response(&mut team, ann, &plain("more")),
            response(
                &mut team,
                ann,
                &with!(plain(&file.text_with("")), file = Some(file.clone().into())),
            ),
            response(&mut team, ann, &EditMessage::new(message, "hours".into())),
            response(&mut team, ann, &React::new(message, "👍".into(), true)),
            response(
                &mut team,
                ann,
                &Pin { room: tea(), author: ann.account, line: message.mid, place: Place::Up },
            ),
            response(&mut team, ann, &add(dan)),
            team.world.exchange(ann.session, topic).concat(),
            submit(&mut team.world, sender, &PostWebhook::new(secret(&hook), "fire".into(), None)),
        ];
        assert!(
            responses.iter().all(|it| it.contains("room is archived") == is_archived),
            "{responses:#?}"
        );
    }
}

#[test]
fn archived_room_can_be_found_read_and_searched_and_its_messages_deleted() {
    let mut team = Team::new();
    let Team { ann, bob, .. } = team;
    let message = team.send(bob, &plain("minutes"));
    team.succeeds(
        ann,
        &Pin { room: tea(), author: bob.account, line: message.mid, place: Place::Up },
    );
    team.succeeds(ann, &SetArchived::new(tea(), true));
    assert_eq!(response(&mut team, bob, &ListPins { room: tea() }), "page bob: minutes");
    let listed = team.world.exchange(bob.session, |n| ListRooms { request: RequestId(n) }.into());
    assert!(!listed.concat().contains("tea"), "{listed:?}");
    assert!(response(&mut team, bob, &ListAllRooms::default()).contains("tea"));
    assert_eq!(query::<DirectoryMarks>(&mut team, bob, &ListAllRooms::default()).archived, [tea()]);
    assert_eq!(
        query::<SearchResults>(&mut team, bob, &Search::new("minutes".into())).hits.len(),
        1
    );
    let pins: PinnedMessages = query(&mut team, ann, &WatchMembers { room: tea() });
    assert_eq!(pins.messages, [message.into()]);
    team.succeeds(bob, &DeleteMessage::new(message));
    assert_eq!(soon::<PinnedMessages>(&mut team, ann), [PinnedMessages::new(tea(), Vec::new())]);
}

#[test]
fn unnamed_group_is_listed_with_its_current_members_until_it_is_renamed() {
    let mut team = Team::new();
    let Team { ann, bob, cat, .. } = team;
    let others = |team: &mut Team| {
        let group: GroupMembers = soon(team, bob).pop()?;
        let mut nicks: Vec<_> = group.others.into_iter().map(|(_, nick)| nick).collect();
        nicks.sort();
        Some((group.room, nicks.join(" ")))
    };
    team.succeeds(bob, &FollowAccount {});
    response(&mut team, ann, &CreateGroup { name: Some("plans".into()), people: vec![user(bob)] });
    assert_eq!(others(&mut team), None);
    response(&mut team, ann, &CreateGroup { name: None, people: vec![user(bob), user(cat)] });
    let (room, nicks) = others(&mut team).unwrap();
    assert_eq!(nicks, "ann cat");
    team.world.exchange(cat.session, |n| Nick { request: RequestId(n), nick: "kit".into() }.into());
    assert_eq!(others(&mut team), Some((room, "ann kit".into())));
    team.succeeds(cat, &leave("ann-bob-cat"));
    assert_eq!(others(&mut team), Some((room, "ann".into())));
    team.succeeds(ann, &RenameRoom { room, name: "launch".into() });
    assert_eq!(others(&mut team), Some((room, String::new())));
}
