//! Compares the servers with the model once they hold the same logs.

use std::collections::BTreeSet;

use chatty_core::event::Identity;
use chatty_core::id::{RoomId, SessionId};
use chatty_core::session::PAGE_LINES_MAX;
use chatty_core::store::register::RegisterKey;
use chatty_core::store::{Query, Rows, Selection};
use chatty_core::time::Key;

use super::ledger::Intent;
use super::{MessageState, Model};
use crate::environment::disk::Disk;
use crate::world::World;

impl World {
    /// Describes a server or a program that does not agree with the model yet.
    pub(crate) fn annotations_differ(&self) -> Option<String> {
        if !self.ledger.is_annotated() {
            return None;
        }

        let is_connected = |session: &SessionId| {
            self.connections.get(&session.0).is_some_and(|it| {
                it.up_at_server && it.up_at_client && self.servers[it.server].run == it.run
            })
        };
        if self.ledger.pending.keys().any(|(session, _)| is_connected(session)) {
            return Some("an annotation is not answered".into());
        }

        let model = self.model();
        let differs = self.originals().find_map(|server| {
            let disk = &server.disk;
            let what = self.pages_differ(disk, &model).or_else(|| self.unerased(disk, &model));
            let what = what.or_else(|| self.forgotten_conversation(disk, &model))?;
            Some(format!("{} {what}", server.server_name))
        });
        (differs.or_else(|| self.ineffective_annotation(&model)))
            .or_else(|| self.users.iter().find_map(|user| user.program_differs(&model)))
    }

    /// Compares the newest page of every room and of every thread.
    fn pages_differ(&self, disk: &Disk, model: &Model) -> Option<String> {
        let events = self.ledger.actions.values().flat_map(|action| &action.events);
        let rooms: BTreeSet<RoomId> = events.map(|entry| entry.event.room).collect();
        let within = disk.within();
        let limit = PAGE_LINES_MAX;
        let pages = rooms.into_iter().map(|room| {
            let limit = limit as usize;
            let within = within.clone();
            (Query::Page { room, before: Key::MAX, limit, within }, model.timeline(room))
        });

        let replies = model.live.iter().filter_map(|(of, (_, state))| Some((of, state.reply?)));
        let roots: BTreeSet<Identity> = replies.map(|(of, it)| it.root.in_room(of.room)).collect();
        let threads = roots.into_iter().map(|root| {
            let selection = Selection::Thread { root: root.into(), before: None, limit };
            let query = Query::Select { room: root.room, selection, within: within.clone() };
            (query, model.thread(root))
        });

        pages.chain(threads).find_map(|(query, expected)| {
            let Rows::Page(messages, _) = disk.read(&query) else {
                return Some("has no page".into());
            };

            let messages = messages
                .iter()
                .filter(|message| self.ledger.actions.contains_key(&message.event.mid));
            let shown: Vec<_> =
                messages.map(|it| (it.key(), MessageState::of(&it.event))).collect();
            let expected: Vec<_> = expected.into_iter().map(|it| (it.0, it.2.clone())).collect();
            let at =
                (0..shown.len().max(expected.len())).find(|n| shown.get(*n) != expected.get(*n))?;
            Some(format!("shows {:?} in place of {:?}", shown.get(at), expected.get(at)))
        })
    }

    /// Describes something on a disk that should be erased.
    fn unerased(&self, disk: &Disk, model: &Model) -> Option<String> {
        for action in self.ledger.actions.values() {
            for entry in action.events.iter().filter(|entry| disk.copy_of(entry) == Some(*entry)) {
                let Some(message) = action.intent.target().or(entry.event.identity()) else {
                    continue;
                };

                let is_deleted =
                    model.is_deleted(&message) || model.erased.contains(&entry.event.actor);
                let is_tombstone = matches!(action.intent, Intent::Delete(_));
                if disk.has_expired(&message) || (is_deleted && !is_tombstone) {
                    return Some(format!("has not erased {:?}", action.intent));
                }
            }
        }
        let expired = disk.annotations.keys().find(|message| disk.has_expired(message));
        expired.map(|message| format!("has the record of the expired message {}", message.mid))
    }

    /// A direct conversation lasts as long as a tombstone in it, also on a disk that was replaced.
    fn forgotten_conversation(&self, disk: &Disk, model: &Model) -> Option<String> {
        let knows = |disk: &Disk, room| disk.registers().contains_key(&RegisterKey::Direct(room));
        let is_forgotten = |message: &&Identity| {
            !disk.has_expired(message)
                && !knows(disk, message.room)
                && self.originals().any(|other| knows(&other.disk, message.room))
        };
        let message = model.tombstones.iter().find(is_forgotten)?;
        Some(format!("does not know the conversation of the deleted message {}", message.mid))
    }

    /// Describes an annotation that was acknowledged and is not in the logs.
    fn ineffective_annotation(&self, model: &Model) -> Option<String> {
        let mut actions = self.ledger.actions.values().filter(|_| !self.may_have_lost_events());
        let lost = actions.find(|action| {
            let was_done = matches!(action.intent, Intent::Delete(it) if model.is_deleted(&it));
            action.is_acknowledged && !was_done && self.survivor(&action.events).is_none()
        })?;
        Some(format!("an acknowledged annotation is lost: {:?}", lost.intent))
    }
}
