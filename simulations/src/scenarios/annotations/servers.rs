//! Scripts in which servers receive events in an unusual order, or lose them.

use std::time::Duration;

use chatty_core::chat::features::History;
use chatty_core::chat::features::account::delete::DeleteAccount;
use chatty_core::chat::features::timeline::annotations::EditMessage;
use chatty_core::chat::features::timeline::typing::{StartTyping, Typing};
use chatty_core::event::Identity;
use chatty_core::io::DiskHealth;
use chatty_core::session::{Level, Target};
use chatty_core::types::message::MessageUpdate;

use super::steps::Actor;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::room_access::ban;
use crate::scenarios::script::{A, B, C};
use crate::scenarios::{ScenarioResult, ScenarioStop};
use crate::schedule::{MessageAction, UserAction};

const SECRET: &str = "hunter2";
/// Everything in flight to a client arrives within this time.
const DELIVERY: Duration = Duration::from_millis(50);

/// An old outbox resends a deleted message: to a server that has erased it, and to one that has
/// heard of neither the message nor its deletion. Both acknowledge it, and it stays deleted.
pub(super) fn a_deleted_message_is_resent(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ann = context.actor(A)?;
    let outbox = context.same_actor(&ann, B)?;
    context.isolate(B);
    let message = context.publish(&ann, SECRET)?;
    context.delete(&ann, message)?;
    context.eventually("the message is erased", |it| !it.has_contents(A, message.mid))?;
    for session in [&ann, &outbox] {
        context.publish_as(session, message.mid, SECRET, None)?;
    }

    let copies = context.world.ledger.events(message.mid).len();
    context.require("only the isolated server stores it again", copies == 2)?;
    context.expect_text(message, None)
}

/// A server stalls with an edit in its queue. The client repeats it at another server and edits
/// again. Then the first server wakes, and stamps the older edit with the latest time.
pub(super) fn a_stalled_server_holds_an_older_edit(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let ann = context.actor(A)?;
    let message = context.publish(&ann, "original")?;
    context.edit(&ann, message, "first")?;
    context.wait_for_sync(&[A, B, C])?;
    let failed_over = context.same_actor(&ann, B)?;
    context.advance(DELIVERY)?;
    context.isolate(A);
    let wakes = context.world.time + Duration::from_secs(1);
    context.world.servers[A].pause(wakes);

    let mid = context.mid();
    let older = EditMessage::new(message, "older".into());
    context.submit(&ann, mid, &older);
    context.submit(&failed_over, mid, &older);
    context.wait_for_write(B, mid)?;
    context.edit(&failed_over, message, "newer")?;
    context.require("the first server still stalls", context.world.time < wakes)?;
    context.wait_for_write(A, mid)?;
    context.expect_text(message, Some("newer"))
}

/// A private room with a moderator at `A`, a member to be banned at `C`, and a writer at `B`.
fn private_room(context: &mut ScenarioContext<'_>) -> ScenarioResult<(String, [Actor; 3])> {
    let (_, name, [host, banned, writer]) = context.private_room([A, C, B])?;
    let actors = [(host, A), (banned, C), (writer, B)];
    Ok((name, actors.map(|(guest, server)| Actor { guest, server })))
}

fn publish_in(
    context: &mut ScenarioContext<'_>,
    by: &Actor,
    room: &str,
) -> ScenarioResult<Identity> {
    let mid = context.mid();
    context.send_to_room(by.guest.id, room, "harmless", mid)?;
    let message = context.world.ledger.events(mid).first().and_then(|it| it.event.identity());
    message.ok_or(ScenarioStop::Inconclusive)
}

fn expect_nothing_leaked(context: &mut ScenarioContext<'_>, banned: &Actor) -> ScenarioResult {
    context.advance(DELIVERY)?;
    let session = banned.guest.id;
    let reveals = |update: MessageUpdate| {
        update.annotations.edit.is_some() || !update.annotations.reactions.is_empty()
    };
    let has_leaked = context.has_received(session, SECRET)
        || context.updates(session).any(reveals)
        || context.updates::<Typing>(session).next().is_some();
    context
        .require("a banned user learns nothing new", context.is_connected(session) && !has_leaked)
}

/// A user is banned at one server. Another edits, reacts and types at a second, and the banned
/// user's server gets that first. They see none of it, neither live nor in the history.
pub(super) fn an_edit_overtakes_a_ban(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (name, [host, banned, writer]) = private_room(context)?;
    let message = publish_in(context, &writer, &name)?;
    context.wait_for_sync(&[A, B, C])?;
    context.stall(&[(C, Some(A))]);
    let removal = context.perform(host.guest.id, &ban(message.room, &banned.guest))?;
    context.wait_for_events(B, removal)?;
    context.perform(writer.guest.id, &StartTyping::new(message.room))?;
    context.edit(&writer, message, SECRET)?;

    let reaction = context.react(&writer, message)?;
    context.eventually("the annotations arrive", |it| it.has_contents(C, reaction))?;
    context.call(banned.guest.id, |request| {
        History { request, of: Target::Room(name.clone()), before: None, limit: 5 }.into()
    })?;
    context.require("the ban has not arrived", !context.knows(C, removal))?;
    let has_typed = context.updates::<Typing>(host.guest.id).next().is_some();
    context.require("a member sees the typing indicator", has_typed)?;
    context.expect_text(message, Some(SECRET))?;
    expect_nothing_leaked(context, &banned)
}

/// A message, a ban and an edit of that message are in one log, and a server writes them in one
/// batch. The message precedes the ban, but the banned user must not get it with the new text.
pub(super) fn an_edit_arrives_together_with_a_ban(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let (name, [host, banned, _]) = private_room(context)?;
    context.stall(&[(C, None)]);
    let message = publish_in(context, &host, &name)?;
    context.perform(host.guest.id, &ban(message.room, &banned.guest))?;
    context.edit(&host, message, SECRET)?;
    context.advance(DELIVERY)?;
    context.expect_text(message, Some(SECRET))?;
    expect_nothing_leaked(context, &banned)
}

/// An edited message expires with its annotations, also with those that an isolated server
/// accepted and passes on afterwards.
pub(super) fn an_edited_message_expires(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ann = context.actor(A)?;
    let isolated = context.same_actor(&ann, C)?;
    let message = context.publish(&ann, "original")?;
    let early = context.edit(&ann, message, "early")?;
    context.react(&ann, message)?;
    context.wait_for_sync(&[A, B, C])?;
    context.isolate(C);

    let late = context.edit(&isolated, message, "late")?;
    for _ in 0..3 {
        context.advance(DELIVERY)?;
        context.publish(&ann, "newer")?;
    }
    context.eventually("the edit is erased", |it| !it.has_contents(A, early))?;

    // No further cutoff follows, and so no further sweep.
    context.advance(Duration::from_secs(5))?;
    context.expect_text(message, None)?;
    context.eventually("the late edit is erased", |it| {
        [A, B, C].into_iter().all(|n| !it.has_contents(n, late))
    })
}

/// An isolated server has the only whole copies of two deleted messages, behind damage. It deleted
/// one itself, and the others deleted the second. Salvage brings back neither, but does bring back
/// an edited message.
pub(super) fn a_damaged_disk_has_the_only_copy(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let ann = context.actor(A)?;
    let elsewhere = context.same_actor(&ann, B)?;
    context.move_users(B)?;
    context.isolate(A);
    let damaged = context.publish(&ann, "damaged")?;
    let deleted_here = context.publish(&ann, SECRET)?;
    let deleted_elsewhere = context.publish(&ann, SECRET)?;
    let retained = context.publish(&ann, "original")?;
    context.edit(&ann, retained, "edited")?;
    context.edit(&ann, deleted_here, "hunter3")?;
    context.delete(&ann, deleted_here)?;
    context.publish_as(&elsewhere, deleted_elsewhere.mid, SECRET, None)?;
    context.delete(&elsewhere, deleted_elsewhere)?;
    let has_only_copies = |it: &ScenarioContext<'_>| {
        let is_only_copy = |mid| [A, B, C].map(|n| it.has_contents(n, mid)) == [true, false, false];
        is_only_copy(deleted_here.mid) && is_only_copy(deleted_elsewhere.mid)
    };
    context.eventually("one disk has the only copies", has_only_copies)?;

    context.kill(A);
    let entry =
        context.world.ledger.events(damaged.mid).first().ok_or(ScenarioStop::Inconclusive)?;
    let damaged = entry.event.id(entry.log);
    let behind = context.world.servers[A].salvage_before(damaged);
    context.world.record_disk_lost(A);
    context.heal();
    context.start(A);
    context.eventually("the disk is repaired", |it| {
        it.world.servers[A].disk.health() == DiskHealth::Sound
    })?;
    let salvaged = context.world.servers[A].salvaged(behind);
    context.world.send_input(A, salvaged);
    context.wait_for_write(A, retained.mid)?;
    context.advance(DELIVERY)?;
    let copies =
        [deleted_here, deleted_elsewhere].map(|it| context.world.ledger.events(it.mid).len());
    context.require("no deleted message is written again", copies == [1, 2])?;
    context.expect_text(retained, Some("edited"))?;
    context.expect_text(deleted_here, None)?;
    context.expect_text(deleted_elsewhere, None)
}

/// The only message of a direct conversation is deleted and erased, and then a disk is wiped. That
/// server learns of the conversation from the tombstone.
pub(super) fn the_only_direct_message_is_deleted(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.act(1, &UserAction::SendDirect { client: 2, level: Level::Replicated, length: 5 })?;
    context.wait_for_users()?;
    context.wait_for_sync(&[A, B, C])?;

    let model = context.world.model();
    let message = *model.live.keys().next().ok_or(ScenarioStop::Inconclusive)?;
    context.eventually("the message arrives", |it| {
        [1, 2].into_iter().all(|p| it.world.users[p].has_received(&message))
    })?;
    context.act(1, &UserAction::Annotate { nth: 0, action: MessageAction::Delete })?;
    context.eventually("the message is erased", |it| {
        [A, B, C].into_iter().all(|n| !it.has_contents(n, message.mid))
    })?;
    context.kill(C);
    context.world.replace_disk(C, 100_000);
    context.expect_text(message, None)?;
    context.eventually("all servers know the conversation", |it| {
        [A, B, C].into_iter().all(|n| it.state(n).is_ok_and(|state| state.has_direct(message.room)))
    })
}

/// An account is deleted with its messages, while it posts, edits, replies and reacts at an
/// isolated server. The users learn of the deletion, and then fail over to that server.
pub(super) fn an_account_is_erased_across_a_partition(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let ann = context.actor(A)?;
    let bob = context.actor(A)?;
    let isolated = context.same_actor(&ann, C)?;
    context.move_users(A)?;

    let retained = context.publish(&bob, "stays")?;
    let early = context.publish(&ann, SECRET)?;
    context.react(&ann, retained)?;
    context.reply(&ann, retained)?;
    let quoting = context.reply(&bob, early)?;
    context.wait_for_delivery(quoting)?;
    context.wait_for_sync(&[A, B, C])?;
    context.isolate(C);

    let mid = context.mid();
    context.submit(&ann, mid, &DeleteAccount::new(ann.guest.account, true));
    context.eventually("the message is erased", |it| !it.has_contents(A, early.mid))?;
    context.move_users(C)?;
    context.edit(&isolated, early, "hunter3")?;
    context.react(&isolated, quoting)?;
    let late = context.reply(&isolated, retained)?;
    context.wait_for_users()?;
    context.expect_text(late, None)?;
    context.expect_text(early, None)?;
    context.expect_text(retained, Some("stays"))
}

/// An edit, a reaction, a reply and a deletion reach the users' server before their messages.
pub(super) fn annotations_arrive_before_their_message(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let ann = context.actor(A)?;
    let bob = context.actor(B)?;
    let phone = context.same_actor(&ann, B)?;
    context.move_users(C)?;
    context.stall(&[(C, Some(A))]);

    let edited = context.publish(&ann, "original")?;
    let deleted = context.publish(&ann, SECRET)?;
    context.wait_for_sync(&[A, B])?;
    context.edit(&phone, edited, "edited")?;
    context.react(&bob, edited)?;
    context.reply(&bob, edited)?;
    context.reply(&bob, deleted)?;

    let tombstone = context.delete(&phone, deleted)?;
    context.eventually("the annotations arrive", |it| it.has_contents(C, tombstone))?;
    context.wait_for_users()?;
    context.require("the message has not arrived", !context.has_contents(C, edited.mid))?;
    context.expect_text(edited, Some("edited"))?;
    context.wait_for_delivery(edited)?;
    context.expect_text(deleted, None)
}
