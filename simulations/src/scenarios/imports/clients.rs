//! Scripts on what users notice of an import.

use std::time::Duration;

use chatty_core::chat::features::History;
use chatty_core::chat::features::timeline::annotations::DeleteMessage;
use chatty_core::chat::features::timeline::conversations::{ConversationsUpdate, FollowAccount};
use chatty_core::chat::imported_messages::ImportedMessage;
use chatty_core::id::RoomId;
use chatty_core::session::{Attach, CLIENT_MINOR, Direct, Opened, Request, Target};
use chatty_core::time::Hlc;
use chatty_core::types::message::MessageUpdate;

use super::Import;
use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::membership::{A, B, C};
use crate::scenarios::room_access::ban;
use crate::scenarios::visitors::{Guest, Visitor};

/// Enough time for everything to reach a client, including batched unread counts.
const DELIVERY: Duration = Duration::from_secs(1);

/// Two messages that mention a member, and are newer than anything that they have read.
fn recent_mentions(
    stage: &mut ScenarioContext<'_>,
    room: RoomId,
    member: &Guest,
) -> ScenarioResult<Vec<ImportedMessage>> {
    stage.advance(DELIVERY)?;
    let mut messages = Import::archive(room, stage.wall_ms() - 100, 2);
    messages.iter_mut().for_each(|message| message.mentions = vec![member.account]);
    Ok(messages)
}

fn read_history(stage: &mut ScenarioContext<'_>, who: Visitor, room: &str) -> ScenarioResult {
    let of = Target::Room(room.into());
    stage
        .ask(who, |request| History { request, of: of.clone(), before: None, limit: 5 }.into())
        .map(drop)
}

fn expect_nothing_delivered(stage: &mut ScenarioContext<'_>, who: Visitor) -> ScenarioResult {
    stage.advance(DELIVERY)?;
    let has_news =
        stage.has_received(who, "old 1") || stage.facts::<MessageUpdate>(who).next().is_some();
    stage.require("nothing imported is delivered", stage.is_connected(who) && !has_news)
}

/// A member has the room open. They get no message and no unread count, but the room's preview and
/// its history have the messages.
pub(super) fn a_member_watches_an_import(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [_, member, _]) = stage.private_room([A, B, C])?;
    stage.perform(member.id, &FollowAccount {})?;
    let messages = recent_mentions(stage, room, &member)?;
    stage.import(A, &messages)?;
    expect_nothing_delivered(stage, member.id)?;
    let updates = stage.facts::<ConversationsUpdate>(member.id);
    let states = Vec::from_iter(updates.flat_map(|update| update.conversations));
    stage
        .require("nothing is unread", states.iter().all(|it| (it.unread, it.mentions) == (0, 0)))?;
    let preview = states.last().and_then(|state| state.newest.as_ref());
    stage.require("the preview is current", preview.is_some_and(|it| it.text == "old 1"))?;
    read_history(stage, member.id, &name)?;
    stage.require("the history has the messages", stage.has_received(member.id, "old 1"))
}

/// A member catches up from disk. They get the new messages that they missed, and no imported ones.
pub(super) fn a_member_returns_after_an_import(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [host, member, _]) = stage.private_room([A, B, C])?;
    let (cursor, since) = (stage.world.servers[B].disk.within(), Hlc::at_ms(stage.wall_ms()));
    let messages = recent_mentions(stage, room, &member)?;
    stage.import(A, &messages)?;
    for text in ["missed", "also missed"] {
        let mid = stage.mid();
        stage.send_to_room(host.id, &name, text, mid)?;
    }
    stage.wait_for_sync(&[A, B])?;
    let returned = stage.connect(B);
    let attach = Attach {
        minor: CLIENT_MINOR,
        token: member.token,
        nick: None,
        cursor: (*cursor).clone(),
        rooms: vec![Opened { room: name, since }],
        direct: Direct::Take,
    };
    stage.request(returned, Request::Attach(attach));
    expect_nothing_delivered(stage, returned)?;
    stage.require("the missed message is replayed", stage.has_received(returned, "missed"))
}

/// A member is banned, and a later import reaches their server first. They can't read it. Another
/// member, whose read was also too early, is not sent the messages when the ban arrives.
pub(super) fn an_import_overtakes_a_ban(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [host, banned, member]) = stage.private_room([A, C, C])?;
    let messages = recent_mentions(stage, room, &member)?;
    let mut import = stage.begin_import(A)?;
    stage.stall(&[(C, Some(A))]);
    let removal = stage.perform(host.id, &ban(room, &banned))?;
    stage.continue_import(&mut import, &messages)?;
    stage.expect_imported(&[C], &messages)?;
    read_history(stage, banned.id, &name)?;
    stage.require("the ban has not arrived", !stage.knows(C, removal))?;
    stage.require("a banned user reads nothing", !stage.has_received(banned.id, "old 1"))?;
    stage.stall(&[]);
    stage.wait_for_events(C, removal)?;
    expect_nothing_delivered(stage, member.id)?;
    read_history(stage, member.id, &name)?;
    stage.require("a member reads the messages", stage.has_received(member.id, "old 1"))
}

/// A moderator deletes an imported message. An import on another server then writes nothing.
pub(super) fn a_deleted_message_is_imported_again(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let (room, _, [host, member, _]) = stage.private_room([A, B, C])?;
    let mut messages = recent_mentions(stage, room, &member)?;
    stage.import(A, &messages)?;
    stage.perform(host.id, &DeleteMessage::new(messages[1].identity))?;
    stage.wait_for_sync(&[A, B, C])?;
    let added = stage.import(B, &messages)?;
    stage.require("the second import adds nothing", added == 0)?;
    messages.pop();
    stage.expect_imported(&[A, B, C], &messages)
}
