//! Adds edits, deletions, reactions, replies and a private room to a random schedule.

use std::time::Duration;

use chatty_core::rng::Rng;

use super::{Act, Entry, Planned, UserAction};
use crate::faults::Swarm;

/// The reactions that users choose from. There are few, so that they collide.
pub const EMOJI: [&str; 3] = ["👍", "🎉", "👀"];

/// What a user does to a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageAction {
    /// Edits their own.
    Edit,
    /// Deletes their own.
    Delete,
    /// Deletes another user's, which only a moderator can.
    Moderate,
    /// Adds the reaction with this index in [`EMOJI`].
    React(usize),
    /// Removes it.
    Unreact(usize),
    /// Replies to it.
    Reply,
    /// Announces that they are typing in its conversation.
    Type,
}

/// Adds the actions. It uses a separate generator, so that the rest of the schedule stays the same.
pub(super) fn add(seed: u64, swarm: &mut Swarm, entries: &mut Vec<Entry>) {
    let mut rng = Rng::new(!seed.rotate_left(8));
    let span = u64::try_from(swarm.fault_period.as_micros()).unwrap_or(u64::MAX);
    let clients = swarm.clients as u64;
    let before = entries.len();
    swarm.programs = 1 + rng.below(clients - 1) as usize;
    swarm.read_micros = [0, 3000, 30_000][rng.below(3) as usize];

    let act = |micros, client, action| Entry {
        at: Duration::from_micros(micros),
        what: Planned::Act(Act { client, action }),
    };
    for _ in 0..swarm.messages {
        // Half of the actions closely follow a message, a fault or another action.
        let earlier = entries[rng.below(entries.len() as u64) as usize].at.as_micros() as u64;
        let at = if rng.one_in(2) { earlier + rng.below(30_000) } else { rng.below(span) };
        entries.push(act(at.min(span), rng.below(clients) as usize, draw(&mut rng)));
    }

    // The first user founds the private room.
    entries.push(act(0, 0, UserAction::JoinPrivate));
    entries.extend((1..swarm.clients).map(|client| act(100_000, client, UserAction::JoinPrivate)));
    entries.push(act(300_000, 0, UserAction::MakePrivate));
    for _ in 0..rng.below(3) {
        entries.push(act(rng.below(span), 0, UserAction::Ban(1 + rng.below(clients - 1) as usize)));
    }

    if rng.one_in(3) {
        let program = rng.below(swarm.programs as u64) as usize;
        entries.push(act(rng.below(span), program, UserAction::DeleteAccount));
    }
    swarm.messages += entries.len() - before;
}

fn draw(rng: &mut Rng) -> UserAction {
    let emoji = rng.below(EMOJI.len() as u64) as usize;
    let action = match rng.below(20) {
        0..4 => MessageAction::Edit,
        4 | 5 => MessageAction::Delete,
        6 => MessageAction::Moderate,
        7..11 => MessageAction::React(emoji),
        11 | 12 => MessageAction::Unreact(emoji),
        13..16 => MessageAction::Reply,
        16 => MessageAction::Type,
        _ => return UserAction::SendPrivate(rng.below(60) as usize),
    };
    let among = if rng.one_in(4) { 30 } else { 2 };
    UserAction::Annotate { nth: rng.below(among) as usize, action }
}
