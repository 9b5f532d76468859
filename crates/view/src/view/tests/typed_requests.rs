//! Requests from dialogs and menus.

use chatty_protocol::features::moderation::ban::{Ban, BanAction};
use chatty_protocol::features::room::group::CreateGroup;
use chatty_protocol::features::room::modes::{RoomMode, SetRoomMode};

use super::*;
use crate::commands::grammar::{ParsedInput, parse};
use crate::commands::typed;
use crate::model::{AccountAction, Request, RequestStatus, RestrictionKind};

fn in_deck() -> TestFrontEnd {
    TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![])
}

#[test]
fn each_request_is_executed_as_its_slash_command() {
    let bob = || "bob".to_owned();
    for (request, text) in [
        (Request::SetNick("@bob".into()), "/nick bob"),
        (Request::SetNick("bob by".into()), "/nick bob by"),
        (Request::SetAway(Some(String::new())), "/away"),
        (Request::SetAway(None), "/back"),
        (Request::Ignore(bob()), "/ignore bob"),
        (Request::OpenGroup(vec![bob(), "@cid".into()]), "/group bob cid"),
        (Request::OpenGroup(vec![]), "/group"),
        (Request::SetModerator(bob(), true), "/op bob"),
        (Request::SetModerator(bob(), false), "/deop bob"),
        (Request::SetReadOnly(bob(), true), "/quiet bob"),
        (Request::SetReadOnly(bob(), false), "/unquiet bob"),
        (Request::Kick { nick: bob(), reason: "too loud".into() }, "/kick bob too loud"),
        (Request::Ban { nick: bob(), duration_ms: 60_000, reason: String::new() }, "/ban bob 1m"),
        (Request::SetTopic(String::new()), "/topic -delete"),
        (Request::ListPins, "/pins"),
        (Request::SetNotifyAll(true), "/notify all"),
        (Request::SetNotifyAll(false), "/notify mentions"),
        (Request::SetPrivate(true), "/room invited"),
        (Request::SetPrivate(false), "/room open"),
        (Request::SetHidden(true), "/room hidden"),
        (Request::SetHidden(false), "/room listed"),
        (Request::SetModerated(true), "/room ops"),
        (Request::SetModerated(false), "/room all"),
        (Request::RenameRoom("#tea".into()), "/rename tea"),
        (Request::RenameRoom("high tea".into()), "/rename high tea"),
        (Request::RenameRoom(String::new()), "/rename"),
        (Request::DeleteRoom("tea".into()), "/delete tea"),
        (Request::ClaimOwnership(Secret::new("abc")), "/own abc"),
        (Request::AcceptInvitation(Secret::new("abc")), "/accept abc"),
    ] {
        assert_eq!(typed::command(request).unwrap_or_else(ParsedInput::Invalid), parse(text));
    }
}

#[test]
fn a_topic_stays_text_and_leaves_the_draft() {
    for topic in ["-delete", "#deck", "#deck is  wet", "/quit now"] {
        let mut front_end = in_deck();
        front_end.act(Action::SetDraft("half".into()));
        front_end.act(Action::Request(Request::SetTopic(topic.into())));
        let (_, body) =
            front_end.requested.iter().find(|(number, _)| *number == Topic::NUMBER).unwrap();
        assert_eq!(postcard::from_bytes::<Topic>(body).unwrap().text.as_deref(), Some(topic));
        assert_eq!(front_end.view.draft(), "half");
    }
}

#[test]
fn a_group_can_be_created_from_a_direct_conversation() {
    let mut front_end = in_deck();
    front_end.types("/msg cook");
    front_end.act(Action::Request(Request::CreateGroup(vec!["cook".into(), "mate".into()])));
    assert_eq!(front_end.requested::<CreateGroup>().len(), 1);
}

#[test]
fn a_reason_is_not_taken_for_a_duration() {
    let mut front_end = in_deck();
    let reason = "2h of spam".to_owned();
    front_end.act(Action::Request(Request::Ban {
        nick: "cook".into(),
        duration_ms: 0,
        reason: reason.clone(),
    }));
    assert_eq!(front_end.requested::<Ban>()[0].sentence, BanAction::Banned { for_ms: 0, reason });
}

#[test]
fn a_restriction_takes_its_value_literally_or_fails() {
    let mut front_end = in_deck();
    for kind in [RestrictionKind::Key, RestrictionKind::Limit] {
        let room = RoomId::public("deck");
        let value = "no -k".to_owned();
        front_end.act(Action::Account(AccountAction::SetRestriction {
            room,
            kind,
            value,
            on: true,
        }));
    }
    let modes: Vec<RoomMode> =
        front_end.requested::<SetRoomMode>().into_iter().map(|set| set.mode).collect();
    assert_eq!(modes, [RoomMode::Key(Some("no -k".into()))]);
    assert!(matches!(front_end.view.account().status, RequestStatus::Failed(_)));
}
