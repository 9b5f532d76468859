//! Scripts in which clients miss updates, or get them from servers that disagree.

use std::time::Duration;

use chatty_core::chat::features::timeline::annotations::React;
use chatty_core::event::Identity;
use chatty_core::session::Level;

use super::steps::Actor;
use super::{A, B, C};
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::{ScenarioResult, ScenarioStop};
use crate::schedule::{EMOJI, MessageAction, UserAction};

const SECRET: &str = "hunter2";

/// Holds back everything between the users and their servers while `meanwhile` runs.
fn without_users<T>(
    stage: &mut ScenarioContext<'_>,
    meanwhile: impl FnOnce(&mut ScenarioContext<'_>) -> ScenarioResult<T>,
) -> ScenarioResult<T> {
    let users = 0..stage.world.users.len();
    users.clone().for_each(|p| stage.world.cut_client(p, None));
    let result = meanwhile(stage)?;
    users.for_each(|p| stage.world.uncut_client(p, None));
    stage.wait_for_users().map(|()| result)
}

/// While the users are away, a message that they have is deleted, another is edited, and a third is
/// sent and deleted. They return before those are erased, because their server is isolated.
pub(super) fn clients_return_after_a_deletion(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ann = stage.actor(A)?;
    stage.move_users(A)?;
    let (seen, edited) = (stage.publish(&ann, SECRET)?, stage.publish(&ann, "original")?);
    stage.wait_for_delivery(edited)?;
    // By then their cursors cover these messages.
    stage.advance(Duration::from_secs(2))?;
    stage.isolate(A);
    let unseen = without_users(stage, |stage| {
        (0..stage.world.users.len()).for_each(|p| _ = stage.world.reset_client(p));
        stage.advance(Duration::from_millis(10))?;
        let unseen = stage.publish(&ann, SECRET)?;
        stage.delete(&ann, unseen)?;
        stage.delete(&ann, seen)?;
        stage.edit(&ann, edited, "edited").map(|_| unseen)
    })?;
    stage.move_users(A)?;
    let is_unerased = stage.has_contents(A, seen.mid) && stage.has_contents(A, unseen.mid);
    stage.require("the messages are not erased yet", is_unerased)?;
    let was_replayed = stage.world.users.iter().any(|user| user.has_received(&unseen));
    stage.require("the deleted message is not replayed", !was_replayed)?;
    stage.expect_text(seen, None)
}

/// Has each visitor add and remove reactions without waiting for the responses.
fn storm(stage: &mut ScenarioContext<'_>, actors: &[Actor], message: Identity) -> ScenarioResult {
    for _ in 0..4 {
        for actor in actors {
            let emoji = EMOJI[stage.rng.below(EMOJI.len() as u64) as usize];
            let (mid, add) = (stage.mid(), !stage.rng.one_in(3));
            stage.submit(actor, mid, &React::new(message, emoji.into(), add));
        }
        stage.pause(20)?;
    }
    Ok(())
}

/// Reactions pour in on both sides of a partition. The users fail over to the side that lacks most
/// of them, an edit and a deletion, and then back.
pub(super) fn clients_fail_over_during_a_reaction_storm(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let actors = [A, A, B, B, C, C].map(|server| stage.actor(server));
    let actors = actors.into_iter().collect::<ScenarioResult<Vec<Actor>>>()?;
    let ann = stage.actor(A)?;
    stage.move_users(A)?;
    let (message, deleted) = (stage.publish(&ann, "original")?, stage.publish(&ann, SECRET)?);
    stage.wait_for_delivery(deleted)?;
    stage.wait_for_sync(&[A, B, C])?;
    stage.isolate(C);
    stage.edit(&ann, message, "edited")?;
    stage.delete(&ann, deleted)?;
    for server in [C, A, C, B] {
        storm(stage, &actors, message)?;
        stage.advance(Duration::from_secs(1))?;
        storm(stage, &actors, message)?;
        stage.move_users(server)?;
        stage.react(&actors[5], deleted)?;
        stage.act(2, &UserAction::Annotate { nth: 0, action: MessageAction::React(server) })?;
    }
    stage.expect_text(message, Some("edited"))
}

/// The users read nothing until their queues overflow. An edit, a reaction and a deletion of older
/// messages fall into the gap.
pub(super) fn slow_clients_miss_an_edit(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ann = stage.actor(A)?;
    stage.move_users(A)?;
    let (edited, deleted) = (stage.publish(&ann, "original")?, stage.publish(&ann, SECRET)?);
    stage.wait_for_delivery(deleted)?;
    stage.wait_for_users()?;
    without_users(stage, |stage| {
        (0..12).try_for_each(|_| stage.publish(&ann, &"x".repeat(150)).map(drop))?;
        stage.edit(&ann, edited, "edited")?;
        stage.react(&ann, edited)?;
        stage.delete(&ann, deleted)?;
        stage.advance(Duration::from_millis(10))
    })?;
    let users = stage.world.users.len() as u64;
    stage.require("every user has a gap", stage.world.overload.gaps >= users)?;
    stage.expect_text(edited, Some("edited"))
}

/// A message is deleted between the disk reads of some pages and their delivery.
pub(super) fn a_message_is_deleted_while_it_is_read(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    stage.move_users(A)?;
    stage.act(1, &UserAction::Send { room: 0, level: Level::Replicated, length: 5 })?;
    stage.eventually("the message is stored", |it| !it.world.model().live.is_empty())?;
    let message = *stage.world.model().live.keys().next().ok_or(ScenarioStop::Inconclusive)?;
    stage.wait_for_delivery(message)?;
    // A session's reads run one after another, so one is always in progress.
    for p in [0, 2, 3] {
        (0..10).try_for_each(|_| stage.act(p, &UserAction::Read { room: 0, lines: 5 }))?;
    }
    stage.act(1, &UserAction::Annotate { nth: 0, action: MessageAction::Delete })?;
    stage.eventually("the message is deleted", |it| it.world.model().is_deleted(&message))?;
    stage.expect_text(message, None)
}
