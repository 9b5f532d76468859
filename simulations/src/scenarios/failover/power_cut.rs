//! All servers lose power at once, so none can pass on what it had only in memory.

use std::time::Duration;

use chatty_core::chat::features::Mark;
use chatty_core::chat::features::timeline::conversations::{ConversationsUpdate, FollowAccount};
use chatty_core::id::RoomId;
use chatty_core::session::{Item, Line, Mode, ServerState};
use chatty_core::time::Key;

use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::privacy::attach;
use crate::scenarios::script::{A, B, C};
use crate::scenarios::visitors::{Visitor, entries_of};

const SERVERS: [usize; 3] = [A, B, C];
/// Long enough for a checkpoint, but too short for a read marker to be written to a log.
const BEFORE_CUT: Duration = Duration::from_secs(10);

/// A user reads one of two messages. After the power cut, every server counts only the other one.
pub(super) fn read_messages_stay_read(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let author = context.guest(A)?;
    let reader = context.guest(B)?;
    let (room, name) = context.create_room(&author)?;
    context.wait_for_sync(&SERVERS)?;
    context.open_room(reader.id, &name, Mode::Join)?;

    let mid = context.mid();
    context.send_to_room(author.id, &name, "read", mid)?;
    let key = context.wait_for_item(reader.id, message_key)?;
    context.call(reader.id, |request| Mark { request, shown: vec![(room, key)] }.into())?;

    let mid = context.mid();
    context.send_to_room(author.id, &name, "unread", mid)?;
    context.advance(BEFORE_CUT)?;

    for server in SERVERS {
        context.kill(server);
    }
    for server in SERVERS {
        context.start(server);
    }

    for server in SERVERS {
        context.eventually("the server is ready again", |context| is_ready(context, server))?;
        let session = attach(context, server, &reader.token)?;
        context.perform(session, &FollowAccount {})?;
        context.eventually("only the second message is unread", |context| {
            unread_count(context, session, room) == Some(1)
        })?;
    }
    Ok(())
}

fn message_key(item: &Item) -> Option<Key> {
    entries_of(item).iter().find(|entry| entry.identity().is_some()).map(Line::key)
}

fn is_ready(context: &ScenarioContext<'_>, server: usize) -> bool {
    let replica = context.world.servers[server].replica.as_ref();
    replica.is_some_and(|replica| replica.state() == ServerState::Ready)
}

/// The last unread count that a session was sent for a room.
fn unread_count(context: &ScenarioContext<'_>, session: Visitor, room: RoomId) -> Option<u8> {
    let updates = context.updates::<ConversationsUpdate>(session);
    let conversations = updates.flat_map(|update| update.conversations);
    let latest = conversations.filter(|conversation| conversation.room == room).last()?;
    Some(latest.unread)
}
