//! After convergence, requests every user's conversation list from every server. The lists must
//! name the same conversations, each with the last message that the model has.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use chatty_core::chat::features::timeline::conversations::{
    Conversation, ConversationKind, ConversationsUpdate, FollowAccount,
};
use chatty_core::id::RoomId;
use chatty_core::rng::Rng;

use super::context::ScenarioContext;
use super::privacy::attach;
use super::visitors::Visitor;
use super::{ScenarioResult, ScenarioStop};
use crate::annotations::Model;
use crate::world::{Failure, World};

/// Longer than a server withholds a message whose access changes are lost.
const TIMEOUT: Duration = Duration::from_secs(15);
const POLL_INTERVAL: Duration = Duration::from_millis(50);

impl World {
    /// Checks the conversation lists.
    pub(crate) fn check_conversation_lists(&mut self) -> Result<(), Failure> {
        let mut context = ScenarioContext { world: self, rng: Rng::new(0) };
        let checked =
            (0..context.world.users.len()).try_for_each(|p| match check(&mut context, p) {
                Err(ScenarioStop::Violation(failure)) => Err(failure),
                Ok(()) | Err(ScenarioStop::Inconclusive) => Ok(()),
            });
        self.end_visits();
        checked
    }
}

fn check(context: &mut ScenarioContext<'_>, p: usize) -> ScenarioResult {
    let token = context.world.users[p].client().token().to_vec();
    let mut sessions = Vec::new();
    for n in 0..context.world.swarm.servers {
        let session = attach(context, n, &token)?;
        context.perform(session, &FollowAccount {})?;
        sessions.push(session);
    }

    let end = context.world.time + TIMEOUT;
    while let Some(what) = lists_differ(context, &sessions) {
        if context.world.time >= end {
            return Err(context.violation(format!("in the conversation list of person{p}, {what}")));
        }
        context.advance(POLL_INTERVAL)?;
    }
    Ok(())
}

fn list(context: &ScenarioContext<'_>, session: Visitor) -> BTreeMap<RoomId, Conversation> {
    let mut list = BTreeMap::new();
    for update in context.updates::<ConversationsUpdate>(session) {
        list.retain(|room, _| !update.gone.contains(room));
        list.extend(update.conversations.into_iter().map(|it| (it.room, it)));
    }
    list
}

/// Whether every server must know a conversation. A replaced disk does not learn of a direct one
/// whose messages have all expired or were deleted with an account.
fn is_lasting(world: &World, model: &Model, conversation: &Conversation) -> bool {
    let mut tombstones = model.tombstones.iter().filter(|it| it.room == conversation.room);
    matches!(conversation.with, ConversationKind::Room { .. })
        || conversation.newest.is_some()
        || tombstones.any(|message| !world.servers[0].disk.has_expired(message))
}

fn lists_differ(context: &ScenarioContext<'_>, sessions: &[Visitor]) -> Option<String> {
    let model = context.world.model();
    let mut first = None;
    for (n, session) in sessions.iter().enumerate() {
        let list = list(context, *session);
        let server = context.server_name(n);
        for conversation in list.values() {
            let shown = conversation.newest.as_ref().map(|last| (last.key, &last.text));
            let expected = model.timeline(conversation.room).pop();
            let expected = expected.map(|(key, _, state)| (key, &state.text));
            if shown != expected {
                return Some(format!("{server} previews {shown:?} in place of {expected:?}"));
            }
        }

        let lasting = list.values().filter(|it| is_lasting(context.world, &model, it));
        let rooms: BTreeSet<RoomId> = lasting.map(|conversation| conversation.room).collect();
        if *first.get_or_insert_with(|| rooms.clone()) != rooms {
            return Some(format!("{server} has {rooms:?} in place of {first:?}"));
        }
    }
    None
}
