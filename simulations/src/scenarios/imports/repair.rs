//! A script on repairing an import.

use chatty_core::chat::features::admin::identities::AssignIdentity;
use chatty_core::chat::features::timeline::annotations::{DeleteMessage, EditMessage};
use chatty_core::chat::room_import::ImportedUser;
use chatty_core::id::RoomId;
use chatty_core::kit::WALL_MS;
use chatty_core::store::{Query, Rows};
use chatty_core::time::Key;

use super::Import;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::script::{A, B, C};
use crate::scenarios::{ScenarioResult, ScenarioStop};

fn expect_texts(context: &mut ScenarioContext<'_>, room: RoomId, texts: &[&str]) -> ScenarioResult {
    context.wait_for_sync(&[A, B, C])?;
    context.eventually("the user's changes win over the repair", |context| {
        [A, B, C].into_iter().all(|n| {
            let disk = &context.world.servers[n].disk;
            let query = Query::Page { room, before: Key::MAX, limit: 10, within: disk.within() };
            matches!(disk.read(&query), Rows::Page(entries, _)
                if entries.iter().filter_map(|it| it.event.text()).eq(texts.iter().copied()))
        })
    })
}

/// On a server that is cut off, a user edits one imported message and deletes another. A later repair on the other side
/// has a new text and a further part for these two and for a third. Only the third gets them.
pub(super) fn a_user_changes_messages_across_a_partition(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let ann = context.guest(C)?;
    context.claim_ownership(&ann)?;
    let (room, _) = context.create_room(&ann)?;
    let now = context.world.now_of(A);
    let user = ImportedUser::new("ann".into(), "ann".into(), false);
    let replica = context.world.servers[A].replica.as_mut().ok_or(ScenarioStop::Inconclusive)?;
    replica.import_user(now, "simulation", &user).map_err(|_| ScenarioStop::Inconclusive)?;
    context.wait_for_sync(&[A, B, C])?;
    let mut messages = Import::archive(room, WALL_MS - 60_000, 6);
    let old: Vec<_> = messages.iter().step_by(2).cloned().collect();
    context.import(A, &old)?;
    context.perform(ann.id, &AssignIdentity::new(old[0].identity.account, Some(ann.account)))?;
    for pair in messages.chunks_mut(2) {
        pair[0].text = "repaired".into();
        pair[1].text = "part".into();
        pair[1].part_of = Some(pair[0].identity);
    }

    context.separate(&[C], &[A, B]);
    context.perform(ann.id, &EditMessage::new(old[0].identity, "mine".into()))?;
    context.perform(ann.id, &DeleteMessage::new(old[1].identity))?;
    context.eventually("the partition is noticed", |it| it.links(A) == 1)?;
    let repaired = context.repair_import(A, &messages)?;
    context.require("the repair knows of neither change", repaired == 3)?;
    context.heal();
    expect_texts(context, room, &["mine", "repaired"])?;

    context.eventually("all servers are linked", |it| it.links(B) == 2)?;
    let repaired = context.repair_import(B, &messages)?;
    context.require("nothing is repaired twice", repaired == 0)?;
    expect_texts(context, room, &["mine", "repaired", "part"])
}
