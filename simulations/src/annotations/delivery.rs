//! Checks every message, update and preview that a server sends to a client: users wrote it, the
//! server has not deleted it, and its recipient was not removed before it.

use chatty_core::chat::features::FeatureUpdate as _;
use chatty_core::chat::features::timeline::conversations::ConversationsUpdate;
use chatty_core::chat::features::timeline::typing::Typing;
use chatty_core::event::Identity;
use chatty_core::id::{AccountId, Mid, RoomId, SessionId};
use chatty_core::session::{Item, Line, RawUpdate};
use chatty_core::store::Entry;
use chatty_core::types::attention::ACKNOWLEDGEMENT;
use chatty_core::types::message::{Annotations, MessageUpdate};
use chatty_core::vector::Vector;

use super::ledger::{Action, Intent};
use crate::scenarios::entries_of;
use crate::user::PRIVATE_ROOM;
use crate::world::World;

/// The text of a message whose edit is withheld.
const WITHHELD_TEXT: &str = "…";

/// An item on its way from a server.
struct Delivery<'a> {
    world: &'a World,
    server: usize,
    /// The events that the server had applied before it produced the item.
    applied: &'a Vector,
    /// The users who receive it. Empty if a removal may have been lost with a copied machine.
    recipients: Vec<AccountId>,
}

impl World {
    /// Checks an item that a server produced after applying the events in `applied`.
    pub(crate) fn check_delivery(
        &mut self,
        server: usize,
        applied: &Vector,
        sessions: &[SessionId],
        item: &Item,
    ) -> Result<(), String> {
        if let Item::Done(_) | Item::Refused(_) = item {
            for session in sessions {
                let mid = self.ledger.pending.remove(&(*session, item.request()));
                let mid = mid.filter(|_| matches!(item, Item::Done(_)));
                let action = mid.and_then(|mid| self.ledger.actions.get_mut(&mid));
                action.into_iter().for_each(|action| action.is_acknowledged = true);
            }
        }

        let is_judged = self.ledger.is_annotated() && !self.was_copied();
        let recipients = sessions.iter().filter(|_| is_judged);
        let recipients = recipients.filter_map(|session| self.account_of(*session)).collect();
        let delivery = Delivery { world: self, server, applied, recipients };
        let checked = match item {
            Item::Fact(update) => {
                delivery.check_update(update).and_then(|()| self.check_typing(sessions, update))
            }
            _ => entries_of(item).iter().try_for_each(|message| delivery.check_line(message)),
        };
        checked.map_err(|what| format!("{} sent {what}", self.servers[server].server_name))
    }

    /// Whether a disk was ever lost, damaged, rolled back or copied.
    pub(super) fn may_have_lost_events(&self) -> bool {
        self.was_copied() || self.servers.iter().any(|server| server.has_lost_a_disk())
    }

    /// Whether a server was ever copied or cloned.
    fn was_copied(&self) -> bool {
        self.servers.len() > self.swarm.servers
    }

    /// Indicators have no IDs, so this counts those that a removed user could have received.
    fn check_typing(&mut self, sessions: &[SessionId], update: &RawUpdate) -> Result<(), String> {
        let Some(typing) = Typing::read(update) else { return Ok(()) };
        if typing.room != RoomId::public(PRIVATE_ROOM) || self.may_have_lost_events() {
            return Ok(());
        }

        for session in sessions {
            let Some(recipient) = self.account_of(*session) else { continue };
            let ledger = &mut self.ledger;
            let sent = ledger.typing_sent.entry((typing.account, *session)).or_default();
            *sent += 1;
            if let Some(hidden) = ledger.typing_hidden.get(&(typing.account, recipient))
                && Some(&(*sent + hidden)) > ledger.typing_announced.get(&typing.account)
            {
                return Err("a typing indicator to a user who was removed before it".into());
            }
        }
        Ok(())
    }
}

impl Delivery<'_> {
    fn check_update(&self, payload: &RawUpdate) -> Result<(), String> {
        if let Some(update) = MessageUpdate::read(payload).filter(|it| !it.annotations.is_deleted) {
            let cause = update.cause.and_then(|cause| self.action(cause.mid));
            if cause.is_some_and(|cause| self.is_hidden(cause)) {
                return Err("an update to a user who was removed before its cause".into());
            }
            if update.message.account.is_imported() {
                return Ok(()); // an import wrote its annotations, and its script checks them
            }
            return self.check_state(&update.message, &update.annotations);
        }
        if !self.world.ledger.is_annotated() {
            return Ok(());
        }

        for conversation in ConversationsUpdate::read(payload).unwrap_or_default().conversations {
            let Some(preview) = conversation.newest else { continue };
            let events = self.world.ledger.actions.values().flat_map(|action| &action.events);
            let mut events = events.filter(|it| it.event.key(it.log.origin) == preview.key);
            if events.any(|it| it.event.identity().is_some_and(|of| self.is_deleted(&of))) {
                return Err(format!("the preview {:?} after applying its deletion", preview.text));
            }
        }
        Ok(())
    }

    fn check_line(&self, entry: &Line) -> Result<(), String> {
        let (Some(message), Some(shown)) = (entry.identity(), entry.event.text()) else {
            return Ok(());
        };
        let Some(action @ Action { intent: Intent::Send { text, reply }, .. }) =
            self.action(message.mid)
        else {
            return Ok(()); // a fault wrote it, not a client
        };
        if message.room == RoomId::public(PRIVATE_ROOM) && self.is_hidden(action) {
            return Err(format!("a message to a user who was banned before it: {shown:?}"));
        }

        let details = entry.event.details();
        let annotations = details.annotations.unwrap_or_default();
        let edits =
            |action: &Action| matches!(&action.intent, Intent::Edit(it) if it.message == message);
        let is_withheld = shown == WITHHELD_TEXT && self.world.ledger.actions.values().any(edits);
        if details.reply != *reply || (annotations.edit.is_none() && shown != text && !is_withheld)
        {
            return Err(format!("{shown:?} in place of {text:?}, or with another parent"));
        }
        self.check_state(&message, &annotations)
    }

    /// Checks the annotations of a message that is not sent as deleted.
    fn check_state(&self, message: &Identity, annotations: &Annotations) -> Result<(), String> {
        if self.is_deleted(message) {
            return Err(format!("a message after applying its deletion: {}", message.mid));
        }

        // A server writes the edits of a webhook's alerts.
        if let Some(edit) = annotations.edit.as_ref().filter(|_| !message.account.is_webhook()) {
            let is_it = |action: &&Action| match &action.intent {
                Intent::Edit(it) => it.message == *message && it.text == edit.text,
                _ => false,
            };
            if self.action(edit.mid).filter(is_it).is_none_or(|action| self.is_hidden(action)) {
                return Err(format!(
                    "an edit that nobody made or its recipient must not see: {edit:?}"
                ));
            }
        }

        // One request acknowledges all alerts of a room, so the ledger has no action for each.
        let is_acknowledged_alert =
            |emoji: &str| message.account.is_webhook() && emoji == ACKNOWLEDGEMENT;
        for reaction in &annotations.reactions {
            if is_acknowledged_alert(&reaction.emoji) {
                continue;
            }
            for (user, _) in &reaction.users {
                let adds = |action: &&Action| match &action.intent {
                    Intent::React(it) => {
                        (it.message, &it.emoji, it.add) == (*message, &reaction.emoji, true)
                            && action.events.iter().any(|entry| entry.event.actor == *user)
                    }
                    _ => false,
                };
                if self.world.ledger.actions.values().filter(adds).all(|it| self.is_hidden(it)) {
                    let what = "a reaction that nobody made or its recipient must not see";
                    return Err(format!("{what}: {reaction:?}"));
                }
            }
        }
        Ok(())
    }

    fn action(&self, mid: Mid) -> Option<&Action> {
        self.world.ledger.actions.get(&mid)
    }

    fn is_hidden(&self, action: &Action) -> bool {
        // A ban can be lost with its disk, but only if no running client has it.
        let is_carried = action.sender.is_some_and(|client| self.world.is_still_running(client));
        self.recipients.iter().any(|account| action.hidden_from.contains(account))
            && (is_carried || !self.world.may_have_lost_events())
    }

    /// Whether the server has applied a deletion of the message. It can't if it only got the stub
    /// of one that an earlier deletion superseded.
    fn is_deleted(&self, message: &Identity) -> bool {
        let disk = &self.world.servers[self.server].disk;
        let is_applied = |entry: &Entry| {
            self.applied.covers(entry.event.id(entry.log)) && disk.copy_of(entry) == Some(entry)
        };
        self.world.ledger.deletions(message).flat_map(|deletion| &deletion.events).any(is_applied)
    }
}
