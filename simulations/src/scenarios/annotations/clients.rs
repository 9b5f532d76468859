//! Scripts in which clients miss updates, or get them from servers that disagree.

use std::time::Duration;

use chatty_core::chat::features::timeline::annotations::React;
use chatty_core::event::Identity;
use chatty_core::session::Level;

use super::steps::Actor;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::script::{A, B, C};
use crate::scenarios::{ScenarioResult, ScenarioStop};
use crate::schedule::{EMOJI, MessageAction, UserAction};

const SECRET: &str = "hunter2";

/// Holds back everything between the users and their servers while `meanwhile` runs.
fn without_users<T>(
    context: &mut ScenarioContext<'_>,
    meanwhile: impl FnOnce(&mut ScenarioContext<'_>) -> ScenarioResult<T>,
) -> ScenarioResult<T> {
    let users = 0..context.world.users.len();
    users.clone().for_each(|p| context.world.cut_client(p, None));
    let result = meanwhile(context)?;
    users.for_each(|p| context.world.uncut_client(p, None));
    context.wait_for_users().map(|()| result)
}

/// While the users are away, a message that they have is deleted, another is edited, and a third is
/// sent and deleted. They return before those are erased, because their server is isolated.
pub(super) fn clients_return_after_a_deletion(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ann = context.actor(A)?;
    context.move_users(A)?;
    let seen = context.publish(&ann, SECRET)?;
    let edited = context.publish(&ann, "original")?;
    context.wait_for_delivery(edited)?;

    // By then their cursors cover these messages.
    context.advance(Duration::from_secs(2))?;
    context.isolate(A);

    let unseen = without_users(context, |context| {
        (0..context.world.users.len()).for_each(|p| _ = context.world.reset_client(p));
        context.advance(Duration::from_millis(10))?;
        let unseen = context.publish(&ann, SECRET)?;
        context.delete(&ann, unseen)?;
        context.delete(&ann, seen)?;
        context.edit(&ann, edited, "edited").map(|_| unseen)
    })?;
    context.move_users(A)?;

    let is_unerased = context.has_contents(A, seen.mid) && context.has_contents(A, unseen.mid);
    context.require("the messages are not erased yet", is_unerased)?;
    let was_replayed = context.world.users.iter().any(|user| user.has_received(&unseen));
    context.require("the deleted message is not replayed", !was_replayed)?;
    context.expect_text(seen, None)
}

/// Has each visitor add and remove reactions without waiting for the responses.
fn storm(context: &mut ScenarioContext<'_>, actors: &[Actor], message: Identity) -> ScenarioResult {
    for _ in 0..4 {
        for actor in actors {
            let emoji = EMOJI[context.rng.below(EMOJI.len() as u64) as usize];
            let mid = context.mid();
            let add = !context.rng.one_in(3);
            context.submit(actor, mid, &React::new(message, emoji.into(), add));
        }
        context.pause(20)?;
    }
    Ok(())
}

/// Reactions pour in on both sides of a partition. The users fail over to the side that lacks most
/// of them, an edit and a deletion, and then back.
pub(super) fn clients_fail_over_during_a_reaction_storm(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let actors = [A, A, B, B, C, C].map(|server| context.actor(server));
    let actors = actors.into_iter().collect::<ScenarioResult<Vec<Actor>>>()?;
    let ann = context.actor(A)?;
    context.move_users(A)?;
    let message = context.publish(&ann, "original")?;
    let deleted = context.publish(&ann, SECRET)?;
    context.wait_for_delivery(deleted)?;
    context.wait_for_sync(&[A, B, C])?;
    context.isolate(C);
    context.edit(&ann, message, "edited")?;
    context.delete(&ann, deleted)?;

    for server in [C, A, C, B] {
        storm(context, &actors, message)?;
        context.advance(Duration::from_secs(1))?;
        storm(context, &actors, message)?;
        context.move_users(server)?;
        context.react(&actors[5], deleted)?;
        context.act(2, &UserAction::Annotate { nth: 0, action: MessageAction::React(server) })?;
    }
    context.expect_text(message, Some("edited"))
}

/// The users read nothing until their queues overflow. An edit, a reaction and a deletion of older
/// messages fall into the gap.
pub(super) fn slow_clients_miss_an_edit(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ann = context.actor(A)?;
    context.move_users(A)?;
    let edited = context.publish(&ann, "original")?;
    let deleted = context.publish(&ann, SECRET)?;
    context.wait_for_delivery(deleted)?;
    context.wait_for_users()?;
    without_users(context, |context| {
        (0..12).try_for_each(|_| context.publish(&ann, &"x".repeat(150)).map(drop))?;
        context.edit(&ann, edited, "edited")?;
        context.react(&ann, edited)?;
        context.delete(&ann, deleted)?;
        context.advance(Duration::from_millis(10))
    })?;

    let users = context.world.users.len() as u64;
    context.require("every user has a gap", context.world.overload.gaps >= users)?;
    context.expect_text(edited, Some("edited"))
}

/// A message is deleted between the disk reads of some pages and their delivery.
pub(super) fn a_message_is_deleted_while_it_is_read(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.move_users(A)?;
    context.act(1, &UserAction::Send { room: 0, level: Level::Replicated, length: 5 })?;
    context.eventually("the message is stored", |it| !it.world.model().live.is_empty())?;
    let message = *context.world.model().live.keys().next().ok_or(ScenarioStop::Inconclusive)?;
    context.wait_for_delivery(message)?;

    // A session's reads run one after another, so one is always in progress.
    for p in [0, 2, 3] {
        (0..10).try_for_each(|_| context.act(p, &UserAction::Read { room: 0, lines: 5 }))?;
    }
    context.act(1, &UserAction::Annotate { nth: 0, action: MessageAction::Delete })?;
    context.eventually("the message is deleted", |it| it.world.model().is_deleted(&message))?;
    context.expect_text(message, None)
}

/// A user deletes a message at an isolated server, whose disk is then wiped.
pub(super) fn the_only_disk_with_a_deletion_is_lost(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.move_users(A)?;
    context.act(1, &UserAction::Send { room: 0, level: Level::Replicated, length: 5 })?;
    context.eventually("the message is stored", |it| !it.world.model().live.is_empty())?;
    let message = *context.world.model().live.keys().next().ok_or(ScenarioStop::Inconclusive)?;
    context.wait_for_delivery(message)?;
    context.wait_for_sync(&[A, B, C])?;
    context.isolate(A);
    context.act(1, &UserAction::Annotate { nth: 0, action: MessageAction::Delete })?;

    let level = |it: &ScenarioContext<'_>| it.world.users[1].client().change_level();
    context.eventually("the user is told that one server has it", |it| {
        level(it) == Some(Level::Stored)
    })?;
    context.advance(Duration::from_secs(1))?;
    context.kill(A);
    context.world.replace_disk(A, 100_000);
    context.move_users(B)?;
    context.eventually("the deletion is replicated", |it| level(it) == Some(Level::Replicated))?;
    context.expect_text(message, None)
}
