//! The messages of an import: the events that store them, and their effect on a running server.
//!
//! Imported messages are history. They are never delivered live or replayed, and notify nobody.

use serde::{Deserialize, Serialize};

use super::Chat;
use super::features::timeline::annotations::REACTIONS_MAX;
use super::features::timeline::files::check_limits;
use crate::bugs::bug;
use crate::node::Node;
use crate::store::imports::ImportOutcome;
use crate::store::{Committed, Entry, Outcome, is_before_cutoff};
use crate::types::annotation::{Annotation, AnnotationKind, check_reaction};
use crate::types::event::{
    BODY_BYTES_MAX, Besides, Body, Change, Event, Identity, MENTIONS_MAX, Msg,
};
use crate::types::id::{AccountId, EventId, Mid};
use crate::types::message::{Extras, MessageDetails};
use crate::types::message_style::Manner;
use crate::types::time::{Hlc, Now};
use crate::types::{first_sixteen, to_bytes};
use crate::wire::session::{Line, check_text};

/// How many of an ID's random bits sort before the others: see [`Mid::at`].
const ORDERED_BITS: u32 = 12;

/// A message from another chat, in its current state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ImportedMessage {
    /// Its identity. The ID holds its time, and the author is [imported](AccountId::is_imported).
    pub identity: Identity,
    /// How many of the import's [events](Self::event_count) precede it in the same millisecond, so
    /// that a resumed import keeps their order.
    pub rank: u16,
    /// Its author's name.
    pub nick: String,
    /// Its text, or the caption of its file.
    pub text: String,
    /// The accounts that it mentions.
    pub mentions: Vec<AccountId>,
    /// What it replies to, and its file.
    pub extras: Extras,
    /// When it was last edited, in Unix milliseconds.
    pub edited_ms: Option<u64>,
    /// Its reactions, earliest first: the user, their name and the emoji.
    pub reactions: Vec<(AccountId, String, String)>,
}

impl ImportedMessage {
    /// A message with nothing but a text.
    pub fn new(identity: Identity, nick: String, text: String) -> Self {
        let (mentions, extras, reactions) = Default::default();
        Self { identity, rank: 0, nick, text, mentions, extras, edited_ms: None, reactions }
    }

    /// The number of events that store it.
    pub fn event_count(&self) -> usize {
        1 + usize::from(self.edited_ms.is_some()) + self.reactions.len()
    }

    /// The text with its file's label.
    fn full_text(&self) -> String {
        let file = self.extras.file.as_ref();
        file.map_or_else(|| self.text.clone(), |file| file.text_with(&self.text))
    }

    fn validate(&self) -> Result<(), String> {
        let reactors = self.reactions.iter().map(|(account, ..)| *account);
        if !reactors.chain([self.identity.account]).all(AccountId::is_imported) {
            return Err("only imported identities can be the authors of imported messages".into());
        }
        if self.reactions.len() > REACTIONS_MAX {
            return Err(format!("it has more than {REACTIONS_MAX} reactions"));
        }
        self.reactions.iter().try_for_each(|(.., emoji)| check_reaction(emoji))?;
        self.extras.file.iter().try_for_each(|file| file.validate())?;
        check_text(&self.full_text())
    }

    /// The ID of its `nth` annotation. It is the same in every run, and sorts by `nth`.
    fn annotation_id(&self, time_ms: u64, nth: usize) -> Mid {
        let hash = first_sixteen(&blake3::hash(&to_bytes(&self.identity)));
        let (carry, order) = (nth >> ORDERED_BITS, nth % (1 << ORDERED_BITS));
        Mid::at(time_ms + carry as u64, hash << ORDERED_BITS | order as u128)
    }

    /// Its events. The message comes last: a later run skips a message that exists, so it must never
    /// exist without its annotations.
    fn events(&self, access: Vec<EventId>, mut salt: impl FnMut() -> [u8; 16]) -> Vec<Event> {
        let Identity { room, account: author, mid } = self.identity;
        let time_ms = mid.unix_ms();
        let hlc = Hlc::from_bits(Hlc::at_ms(time_ms).bits() + u64::from(self.rank));
        let edit = self.edited_ms.map(|edited_ms| {
            let kind = AnnotationKind::Edit { text: self.text.clone(), salt: salt() };
            (author, &self.nick, edited_ms.max(time_ms), kind)
        });
        let reactions = self.reactions.iter().map(|(account, nick, emoji)| {
            (
                *account,
                nick,
                time_ms,
                AnnotationKind::Reaction { emoji: emoji.clone(), added: true },
            )
        });
        let mut events = Vec::with_capacity(self.event_count());
        for (nth, (actor, nick, wall_ms, kind)) in edit.into_iter().chain(reactions).enumerate() {
            // They arrive with the message, which names the access changes for them.
            let annotation = Annotation { author, peer: None, access: Vec::new(), kind };
            let body = annotation.to_change(nick.clone(), mid).encode();
            let mid = self.annotation_id(wall_ms, nth);
            events.push(Event { seq: 0, hlc, wall_ms, room, actor, mid, kind: Change::KIND, body });
        }
        let text = self.full_text();
        let mentions = self.mentions.iter().copied().take(MENTIONS_MAX).collect();
        let besides = Besides { mentions, access, manner: Manner::of(&text).0 };
        let message = Body::Msg(Msg { nick: self.nick.clone(), text });
        let details = MessageDetails::with_extras(salt(), self.extras.clone());
        let (kind, body) = (message.kind(), details.encode_after(&message, &besides));
        events.push(Event { seq: 0, hlc, wall_ms: time_ms, room, actor: author, mid, kind, body });
        if bug!(ImportedMessageFirst) {
            events.rotate_right(1);
        }
        events
    }
}

/// The events that store a message, without their sequence numbers.
///
/// # Errors
/// Why the message is skipped.
pub(crate) fn to_events(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    message: &ImportedMessage,
) -> Result<Vec<Event>, ImportOutcome> {
    let Identity { room, account, mid } = message.identity;
    let now_ms = node.clock.client_time_ms(now);
    if mid.unix_ms().max(message.edited_ms.unwrap_or(0)) > now_ms && !bug!(FutureImported) {
        return Err(ImportOutcome::Future);
    }
    let age_ms = chat.retention_of(node, room).age_ms;
    if age_ms > 0 && is_before_cutoff(mid, node.expired_upto_ms(now.time, now_ms, age_ms)) {
        return Err(ImportOutcome::Expired);
    }
    message.validate().map_err(ImportOutcome::Invalid)?;
    if let Some(file) = &message.extras.file {
        check_limits(node, &chat.rooms, account, file.size, file.stored_bytes())
            .map_err(|(_, reason)| ImportOutcome::FileRefused(reason.into()))?;
    }
    // This log implies none of the server's own events, so those are named too.
    let mut access = chat.withheld.newest_changes_except(&chat.rooms, node, Some(room), None);
    if bug!(ImportUnguarded) {
        access.clear();
    }
    let events = message.events(access, || chat.salts.next());
    if events.iter().any(|event| event.body.len() > BODY_BYTES_MAX) {
        return Err(ImportOutcome::Invalid("it is too long with its mentions and its file".into()));
    }
    Ok(events)
}

/// Updates the caches for an event of an import log that has reached the disk.
pub(super) fn on_persisted(
    chat: &mut Chat,
    node: &Node,
    now: Now,
    entry: &Entry,
    outcome: Outcome,
    committed: &Committed,
) {
    match outcome {
        Outcome::Deleted => chat.erase_when_replicated(now, entry.event.id(entry.log)),
        Outcome::New | Outcome::Moved { .. } => {
            let mut timeline_entry = Line { origin: entry.log.origin, event: entry.event.clone() };
            timeline_entry.refresh(|message| committed.annotated.get(message));
            chat.follow_event(node, now, &Entry { event: timeline_entry.event, ..*entry }, outcome);
            chat.retention.moved |= outcome != Outcome::New;
        }
        Outcome::Alias { .. } | Outcome::Expired | Outcome::NoMessage => {}
    }
}
