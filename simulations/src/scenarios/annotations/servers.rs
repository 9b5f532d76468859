//! Scripts in which servers receive events in an unusual order, or lose them.

use std::time::Duration;

use chatty_core::chat::features::History;
use chatty_core::chat::features::account::delete::DeleteAccount;
use chatty_core::chat::features::timeline::annotations::EditMessage;
use chatty_core::chat::features::timeline::typing::{StartTyping, Typing};
use chatty_core::event::Identity;
use chatty_core::io::Standing;
use chatty_core::session::{Level, Target};
use chatty_core::types::message::MessageUpdate;

use super::steps::Actor;
use super::{A, B, C};
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::room_access::ban;
use crate::scenarios::{ScenarioResult, ScenarioStop};
use crate::schedule::{MessageAction, UserAction};

const SECRET: &str = "hunter2";
/// Everything in flight to a client arrives within this time.
const DELIVERY: Duration = Duration::from_millis(50);

/// An old outbox resends a deleted message: to a server that has erased it, and to one that has
/// heard of neither the message nor its deletion. Both acknowledge it, and it stays deleted.
pub(super) fn a_deleted_message_is_resent(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ann = stage.actor(A)?;
    let outbox = stage.same_actor(&ann, B)?;
    stage.isolate(B);
    let message = stage.publish(&ann, SECRET)?;
    stage.delete(&ann, message)?;
    stage.eventually("the message is erased", |it| !it.has_contents(A, message.mid))?;
    for session in [&ann, &outbox] {
        stage.publish_as(session, message.mid, SECRET, None)?;
    }
    let copies = stage.world.ledger.events(message.mid).len();
    stage.require("only the isolated server stores it again", copies == 2)?;
    stage.expect_text(message, None)
}

/// A server stalls with an edit in its queue. The client repeats it at another server and edits
/// again. Then the first server wakes, and stamps the older edit with the latest time.
pub(super) fn a_stalled_server_holds_an_older_edit(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let ann = stage.actor(A)?;
    let message = stage.publish(&ann, "original")?;
    stage.edit(&ann, message, "first")?;
    stage.wait_for_sync(&[A, B, C])?;
    let failed_over = stage.same_actor(&ann, B)?;
    stage.advance(DELIVERY)?;
    stage.isolate(A);
    let wakes = stage.world.time + Duration::from_secs(1);
    stage.world.servers[A].pause(wakes);
    let (mid, older) = (stage.mid(), EditMessage::new(message, "older".into()));
    stage.submit(&ann, mid, &older);
    stage.submit(&failed_over, mid, &older);
    stage.wait_for_write(B, mid)?;
    stage.edit(&failed_over, message, "newer")?;
    stage.require("the first server still stalls", stage.world.time < wakes)?;
    stage.wait_for_write(A, mid)?;
    stage.expect_text(message, Some("newer"))
}

/// A private room with a moderator at `A`, a member to be banned at `C`, and a writer at `B`.
fn private_room(stage: &mut ScenarioContext<'_>) -> ScenarioResult<(String, [Actor; 3])> {
    let (_, name, [host, banned, writer]) = stage.private_room([A, C, B])?;
    let actors = [(host, A), (banned, C), (writer, B)];
    Ok((name, actors.map(|(guest, server)| Actor { guest, server })))
}

fn publish_in(stage: &mut ScenarioContext<'_>, by: &Actor, room: &str) -> ScenarioResult<Identity> {
    let mid = stage.mid();
    stage.send_to_room(by.guest.id, room, "harmless", mid)?;
    let message = stage.world.ledger.events(mid).first().and_then(|it| it.event.identity());
    message.ok_or(ScenarioStop::Inconclusive)
}

fn expect_nothing_leaked(stage: &mut ScenarioContext<'_>, banned: &Actor) -> ScenarioResult {
    stage.advance(DELIVERY)?;
    let session = banned.guest.id;
    let reveals = |update: MessageUpdate| {
        update.annotations.edit.is_some() || !update.annotations.reactions.is_empty()
    };
    let has_leaked = stage.has_received(session, SECRET)
        || stage.facts(session).any(reveals)
        || stage.facts::<Typing>(session).next().is_some();
    stage.require("a banned user learns nothing new", stage.is_connected(session) && !has_leaked)
}

/// A user is banned at one server. Another edits, reacts and types at a second, and the banned
/// user's server gets that first. They see none of it, neither live nor in the history.
pub(super) fn an_edit_overtakes_a_ban(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let (name, [host, banned, writer]) = private_room(stage)?;
    let message = publish_in(stage, &writer, &name)?;
    stage.wait_for_sync(&[A, B, C])?;
    stage.stall(&[(C, Some(A))]);
    let removal = stage.perform(host.guest.id, &ban(message.room, &banned.guest))?;
    stage.wait_for_events(B, removal)?;
    stage.perform(writer.guest.id, &StartTyping::new(message.room))?;
    stage.edit(&writer, message, SECRET)?;
    let reaction = stage.react(&writer, message)?;
    stage.eventually("the annotations arrive", |it| it.has_contents(C, reaction))?;
    stage.ask(banned.guest.id, |request| {
        History { request, of: Target::Room(name.clone()), before: None, limit: 5 }.into()
    })?;
    stage.require("the ban has not arrived", !stage.knows(C, removal))?;
    let has_typed = stage.facts::<Typing>(host.guest.id).next().is_some();
    stage.require("a member sees the typing indicator", has_typed)?;
    stage.expect_text(message, Some(SECRET))?;
    expect_nothing_leaked(stage, &banned)
}

/// A message, a ban and an edit of that message are in one log, and a server writes them in one
/// batch. The message precedes the ban, but the banned user must not get it with the new text.
pub(super) fn an_edit_arrives_together_with_a_ban(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let (name, [host, banned, _]) = private_room(stage)?;
    stage.stall(&[(C, None)]);
    let message = publish_in(stage, &host, &name)?;
    stage.perform(host.guest.id, &ban(message.room, &banned.guest))?;
    stage.edit(&host, message, SECRET)?;
    stage.advance(DELIVERY)?;
    stage.expect_text(message, Some(SECRET))?;
    expect_nothing_leaked(stage, &banned)
}

/// An edited message expires with its annotations, also with those that an isolated server
/// accepted and passes on afterwards.
pub(super) fn an_edited_message_expires(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ann = stage.actor(A)?;
    let isolated = stage.same_actor(&ann, C)?;
    let message = stage.publish(&ann, "original")?;
    let early = stage.edit(&ann, message, "early")?;
    stage.react(&ann, message)?;
    stage.wait_for_sync(&[A, B, C])?;
    stage.isolate(C);
    let late = stage.edit(&isolated, message, "late")?;
    for _ in 0..3 {
        stage.advance(DELIVERY)?;
        stage.publish(&ann, "newer")?;
    }
    stage.eventually("the edit is erased", |it| !it.has_contents(A, early))?;
    // No further cutoff follows, and so no further sweep.
    stage.advance(Duration::from_secs(5))?;
    stage.expect_text(message, None)?;
    stage.eventually("the late edit is erased", |it| {
        [A, B, C].into_iter().all(|n| !it.has_contents(n, late))
    })
}

/// An isolated server has the only whole copies of two deleted messages, behind damage. It deleted
/// one itself, and the others deleted the second. Salvage brings back neither, but does bring back
/// an edited message.
pub(super) fn a_damaged_disk_has_the_only_copy(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ann = stage.actor(A)?;
    let elsewhere = stage.same_actor(&ann, B)?;
    stage.move_users(B)?;
    stage.isolate(A);
    let damaged = stage.publish(&ann, "damaged")?;
    let deleted_here = stage.publish(&ann, SECRET)?;
    let deleted_elsewhere = stage.publish(&ann, SECRET)?;
    let kept = stage.publish(&ann, "original")?;
    stage.edit(&ann, kept, "edited")?;
    stage.edit(&ann, deleted_here, "hunter3")?;
    stage.delete(&ann, deleted_here)?;
    stage.publish_as(&elsewhere, deleted_elsewhere.mid, SECRET, None)?;
    stage.delete(&elsewhere, deleted_elsewhere)?;
    let has_only_copies = |it: &ScenarioContext<'_>| {
        let is_only_copy = |mid| [A, B, C].map(|n| it.has_contents(n, mid)) == [true, false, false];
        is_only_copy(deleted_here.mid) && is_only_copy(deleted_elsewhere.mid)
    };
    stage.eventually("one disk has the only copies", has_only_copies)?;

    stage.kill(A);
    let entry = stage.world.ledger.events(damaged.mid).first().ok_or(ScenarioStop::Inconclusive)?;
    let damaged = entry.event.id(entry.log);
    let behind = stage.world.servers[A].salvage_before(damaged);
    stage.world.record_disk_lost(A);
    stage.heal();
    stage.start(A);
    stage.eventually("the disk is repaired", |it| {
        it.world.servers[A].disk.standing() == Standing::Sound
    })?;
    let salvaged = stage.world.servers[A].salvaged(behind);
    stage.world.send_input(A, salvaged);
    stage.wait_for_write(A, kept.mid)?;
    stage.advance(DELIVERY)?;
    let copies =
        [deleted_here, deleted_elsewhere].map(|it| stage.world.ledger.events(it.mid).len());
    stage.require("no deleted message is written again", copies == [1, 2])?;
    stage.expect_text(kept, Some("edited"))?;
    stage.expect_text(deleted_here, None)?;
    stage.expect_text(deleted_elsewhere, None)
}

/// The only message of a direct conversation is deleted and erased, and then a disk is wiped. That
/// server learns of the conversation from the tombstone.
pub(super) fn the_only_direct_message_is_deleted(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    stage.act(1, &UserAction::SendDirect { client: 2, level: Level::Replicated, length: 5 })?;
    stage.wait_for_users()?;
    stage.wait_for_sync(&[A, B, C])?;
    let model = stage.world.model();
    let message = *model.live.keys().next().ok_or(ScenarioStop::Inconclusive)?;
    stage.eventually("the message arrives", |it| {
        [1, 2].into_iter().all(|p| it.world.users[p].has_received(&message))
    })?;
    stage.act(1, &UserAction::Annotate { nth: 0, action: MessageAction::Delete })?;
    stage.eventually("the message is erased", |it| {
        [A, B, C].into_iter().all(|n| !it.has_contents(n, message.mid))
    })?;
    stage.kill(C);
    stage.world.replace_disk(C, 100_000);
    stage.expect_text(message, None)?;
    stage.eventually("all servers know the conversation", |it| {
        [A, B, C].into_iter().all(|n| it.rooms(n).is_ok_and(|rooms| rooms.has_direct(message.room)))
    })
}

/// An account is deleted with its messages, while it posts, edits, replies and reacts at an
/// isolated server. The users learn of the deletion, and then fail over to that server.
pub(super) fn an_account_is_erased_across_a_partition(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let (ann, bob) = (stage.actor(A)?, stage.actor(A)?);
    let isolated = stage.same_actor(&ann, C)?;
    stage.move_users(A)?;
    let (kept, early) = (stage.publish(&bob, "stays")?, stage.publish(&ann, SECRET)?);
    stage.react(&ann, kept)?;
    stage.reply(&ann, kept)?;
    let quoting = stage.reply(&bob, early)?;
    stage.wait_for_delivery(quoting)?;
    stage.wait_for_sync(&[A, B, C])?;
    stage.isolate(C);
    let mid = stage.mid();
    stage.submit(&ann, mid, &DeleteAccount::new(ann.guest.account, true));
    stage.eventually("the message is erased", |it| !it.has_contents(A, early.mid))?;
    stage.move_users(C)?;
    stage.edit(&isolated, early, "hunter3")?;
    stage.react(&isolated, quoting)?;
    let late = stage.reply(&isolated, kept)?;
    stage.wait_for_users()?;
    stage.expect_text(late, None)?;
    stage.expect_text(early, None)?;
    stage.expect_text(kept, Some("stays"))
}

/// An edit, a reaction, a reply and a deletion reach the users' server before their messages.
pub(super) fn annotations_arrive_before_their_message(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let (ann, bob) = (stage.actor(A)?, stage.actor(B)?);
    let phone = stage.same_actor(&ann, B)?;
    stage.move_users(C)?;
    stage.stall(&[(C, Some(A))]);
    let (edited, deleted) = (stage.publish(&ann, "original")?, stage.publish(&ann, SECRET)?);
    stage.wait_for_sync(&[A, B])?;
    stage.edit(&phone, edited, "edited")?;
    stage.react(&bob, edited)?;
    stage.reply(&bob, edited)?;
    stage.reply(&bob, deleted)?;
    let tombstone = stage.delete(&phone, deleted)?;
    stage.eventually("the annotations arrive", |it| it.has_contents(C, tombstone))?;
    stage.wait_for_users()?;
    stage.require("the message has not arrived", !stage.has_contents(C, edited.mid))?;
    stage.expect_text(edited, Some("edited"))?;
    stage.wait_for_delivery(edited)?;
    stage.expect_text(deleted, None)
}
