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
use crate::scenarios::room_access::ban;
use crate::scenarios::script::{A, B, C};
use crate::scenarios::visitors::{Guest, Visitor};

/// Enough time for everything to reach a client, including batched unread counts.
const DELIVERY: Duration = Duration::from_secs(1);

/// Two messages that mention a member, and are newer than anything that they have read.
fn recent_mentions(
    context: &mut ScenarioContext<'_>,
    room: RoomId,
    member: &Guest,
) -> ScenarioResult<Vec<ImportedMessage>> {
    context.advance(DELIVERY)?;
    let mut messages = Import::archive(room, context.wall_ms() - 100, 2);
    messages.iter_mut().for_each(|message| message.mentions = vec![member.account]);
    Ok(messages)
}

fn read_history(context: &mut ScenarioContext<'_>, visitor: Visitor, room: &str) -> ScenarioResult {
    let of = Target::Room(room.into());
    context
        .call(visitor, |request| History { request, of: of.clone(), before: None, limit: 5 }.into())
        .map(drop)
}

fn expect_nothing_delivered(context: &mut ScenarioContext<'_>, visitor: Visitor) -> ScenarioResult {
    context.advance(DELIVERY)?;
    let has_news = context.has_received(visitor, "old 1")
        || context.updates::<MessageUpdate>(visitor).next().is_some();
    context.require("nothing imported is delivered", context.is_connected(visitor) && !has_news)
}

/// A member has the room open. They get no message and no unread count, but the room's preview and
/// its history have the messages.
pub(super) fn a_member_watches_an_import(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [_, member, _]) = context.private_room([A, B, C])?;
    context.perform(member.id, &FollowAccount {})?;
    let messages = recent_mentions(context, room, &member)?;
    context.import(A, &messages)?;
    expect_nothing_delivered(context, member.id)?;

    let updates = context.updates::<ConversationsUpdate>(member.id);
    let states: Vec<_> = updates.flat_map(|update| update.conversations).collect();
    context
        .require("nothing is unread", states.iter().all(|it| (it.unread, it.mentions) == (0, 0)))?;
    let preview = states.last().and_then(|state| state.newest.as_ref());
    context.require("the preview is current", preview.is_some_and(|it| it.text == "old 1"))?;
    read_history(context, member.id, &name)?;
    context.require("the history has the messages", context.has_received(member.id, "old 1"))
}

/// A member catches up from disk. They get the new messages that they missed, and no imported ones.
pub(super) fn a_member_returns_after_an_import(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let (room, name, [host, member, _]) = context.private_room([A, B, C])?;
    let cursor = context.world.servers[B].disk.within();
    let since = Hlc::at_ms(context.wall_ms());
    let messages = recent_mentions(context, room, &member)?;
    context.import(A, &messages)?;
    for text in ["missed", "also missed"] {
        let mid = context.mid();
        context.send_to_room(host.id, &name, text, mid)?;
    }

    context.wait_for_sync(&[A, B])?;
    let returned = context.connect(B);
    let attach = Attach {
        minor: CLIENT_MINOR,
        token: member.token,
        nick: None,
        cursor: (*cursor).clone(),
        rooms: vec![Opened { room: name, since }],
        direct: Direct::Take,
    };
    context.request(returned, Request::Attach(attach));
    expect_nothing_delivered(context, returned)?;
    context.require("the missed message is replayed", context.has_received(returned, "missed"))
}

/// A member is banned, and a later import reaches their server first. They can't read it. Another
/// member, whose read was also too early, is not sent the messages when the ban arrives.
pub(super) fn an_import_overtakes_a_ban(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (room, name, [host, banned, member]) = context.private_room([A, C, C])?;
    let messages = recent_mentions(context, room, &member)?;
    let mut import = context.begin_import(A)?;
    context.stall(&[(C, Some(A))]);

    let removal = context.perform(host.id, &ban(room, &banned))?;
    context.continue_import(&mut import, &messages)?;
    context.expect_imported(&[C], &messages)?;
    read_history(context, banned.id, &name)?;
    context.require("the ban has not arrived", !context.knows(C, removal))?;
    context.require("a banned user reads nothing", !context.has_received(banned.id, "old 1"))?;
    context.stall(&[]);
    context.wait_for_events(C, removal)?;
    expect_nothing_delivered(context, member.id)?;
    read_history(context, member.id, &name)?;
    context.require("a member reads the messages", context.has_received(member.id, "old 1"))
}

/// A moderator deletes an imported message. An import on another server then writes nothing.
pub(super) fn a_deleted_message_is_imported_again(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let (room, _, [host, member, _]) = context.private_room([A, B, C])?;
    let mut messages = recent_mentions(context, room, &member)?;
    context.import(A, &messages)?;
    context.perform(host.id, &DeleteMessage::new(messages[1].identity))?;
    context.wait_for_sync(&[A, B, C])?;
    let added = context.import(B, &messages)?;
    context.require("the second import adds nothing", added == 0)?;
    messages.pop();
    context.expect_imported(&[A, B, C], &messages)
}
