//! The messages of an import: the events that store them, and their effect on a running server.
//!
//! Imported messages are history. They are never delivered live or replayed, and notify nobody.
//!
//! - `plan`: comparing a message with what is stored
//! - `repair`: correcting what an older converter has stored
//! - `write`: the limits, and appending the events

mod plan;
mod repair;
mod write;

use chatty_protocol::features::timeline::annotations::REACTIONS_MAX;
use serde::{Deserialize, Serialize};

use crate::bugs::bug;
use crate::chat::Chat;
use crate::node::Node;
use crate::store::{Committed, Entry, Outcome};
use crate::types::annotation::{Annotation, AnnotationKind, check_reaction};
use crate::types::event::{Body, Change, Event, Identity, MENTIONS_MAX, Msg, TrailingFields};
use crate::types::extension::Extensions;
use crate::types::id::{AccountId, EventId, Mid};
use crate::types::message::{EditTrailer, Extras, MessageDetails};
use crate::types::message_style::Manner;
use crate::types::note::MessageNote;
use crate::types::time::{Hlc, Now};
use crate::types::{first_sixteen, to_bytes};
use crate::wire::session::{Line, check_text};
pub use plan::MessagePlan;
pub use repair::Unrepaired;
pub use write::ImportReport;
pub(crate) use write::MessageWriter;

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
    /// Whether it is a reply that stays in its thread.
    pub is_thread_only: bool,
    /// If it was urgent, who was asked to acknowledge it, with their names. Nobody is reminded.
    pub urgent_for: Vec<(AccountId, String)>,
    /// The message that it continues, with more text or another file.
    pub part_of: Option<Identity>,
    /// Whether its text names a file that could not be read.
    pub lacks_file: bool,
    /// The author under whom an earlier release may have stored it.
    pub former_author: Option<AccountId>,
    /// Its mark.
    #[doc(hidden)]
    pub extensions: Extensions,
    /// Its votes, its closing and its link preview, in that order.
    #[doc(hidden)]
    pub notes: Vec<ImportedNote>,
}

/// A note on an imported message, with its user and their name.
#[doc(hidden)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedNote {
    pub account: AccountId,
    pub nick: String,
    pub note: MessageNote,
}

impl ImportedMessage {
    /// A message with nothing but a text.
    pub fn new(identity: Identity, nick: String, text: String) -> Self {
        let (mentions, extras, reactions) = Default::default();
        Self {
            identity,
            rank: 0,
            nick,
            text,
            mentions,
            extras,
            edited_ms: None,
            reactions,
            is_thread_only: false,
            urgent_for: Vec::new(),
            part_of: None,
            lacks_file: false,
            former_author: None,
            extensions: Extensions::NONE,
            notes: Vec::new(),
        }
    }

    /// The number of events that store it.
    pub fn event_count(&self) -> usize {
        1 + usize::from(self.edited_ms.is_some()) + self.reactions.len() + self.notes.len()
    }

    /// The text with its file's label.
    fn full_text(&self) -> String {
        let file = self.extras.file.as_ref();
        file.map_or_else(|| self.text.clone(), |file| file.text_with(&self.text))
    }

    fn validate(&self) -> Result<(), String> {
        let reactors = self.reactions.iter().map(|(account, ..)| *account);
        let voters = self.notes.iter().map(|note| note.account);
        if !reactors.chain(voters).chain([self.identity.account]).all(AccountId::is_imported) {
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
        let carry = nth >> ORDERED_BITS;
        let order = nth % (1 << ORDERED_BITS);
        Mid::at(time_ms + carry as u64, hash << ORDERED_BITS | order as u128)
    }

    /// Bits for an ID that is derived from its own.
    fn hash_with(&self, purpose: &impl Serialize) -> u128 {
        first_sixteen(&blake3::hash(&to_bytes(&(self.identity, purpose))))
    }

    fn edit_time_ms(&self) -> Option<u64> {
        self.edited_ms.map(|edited_ms| edited_ms.max(self.identity.mid.unix_ms()))
    }

    fn timestamp(&self) -> Hlc {
        Hlc::from_bits(Hlc::at_ms(self.identity.mid.unix_ms()).bits() + u64::from(self.rank))
    }

    /// The event of an annotation with this ID.
    fn annotation(
        &self,
        actor: AccountId,
        nick: &str,
        mid: Mid,
        kind: AnnotationKind,
        access: &[EventId],
    ) -> Event {
        let Identity { room, account: author, mid: message } = self.identity;
        let is_edit = matches!(kind, AnnotationKind::Edit { .. });
        let annotation = Annotation { author, peer: None, access: access.to_vec(), kind };
        let mut change = annotation.to_change(nick.to_owned(), message);
        if is_edit {
            let trailer =
                EditTrailer { extensions: self.extensions.content(), ..EditTrailer::default() };
            change.value.extend(trailer.encode(usize::MAX));
        }

        let body = change.encode();
        let hlc = self.timestamp();
        let wall_ms = mid.unix_ms();
        Event { seq: 0, hlc, wall_ms, room, actor, mid, kind: Change::KIND, body }
    }

    /// Its events. The message comes last: a later run skips a message that exists, so it must never
    /// exist without its annotations.
    fn events(
        &self,
        access: Vec<EventId>,
        is_thread_only: bool,
        is_format_7: bool,
        mut salt: impl FnMut() -> [u8; 16],
    ) -> Vec<Event> {
        let Identity { room, account: author, mid } = self.identity;
        let time_ms = mid.unix_ms();
        let hlc = self.timestamp();
        let edit = self.edit_time_ms().map(|edited_ms| {
            let kind = AnnotationKind::Edit { text: self.text.clone(), salt: salt() };
            (author, &self.nick, edited_ms, kind)
        });
        let reactions = self.reactions.iter().map(|(account, nick, emoji)| {
            (
                *account,
                nick,
                time_ms,
                AnnotationKind::Reaction { emoji: emoji.clone(), added: true },
            )
        });
        let notes = self.notes.iter().map(|ImportedNote { account, nick, note }| {
            let kind =
                if is_format_7 { note.to_lasting_annotation() } else { note.to_annotation() };
            (*account, nick, time_ms, kind)
        });
        let mut events = Vec::with_capacity(self.event_count());
        for (nth, (actor, nick, wall_ms, kind)) in
            edit.into_iter().chain(reactions).chain(notes).enumerate()
        {
            // They arrive with the message, which names the access changes for them.
            events.push(self.annotation(actor, nick, self.annotation_id(wall_ms, nth), kind, &[]));
        }

        let text = self.full_text();
        let mentions = self.mentions.iter().copied().take(MENTIONS_MAX).collect();
        let trailing_fields = TrailingFields { mentions, access, manner: Manner::of(&text).0 };
        let message = Body::Msg(Msg { nick: self.nick.clone(), text });
        let mut extras = self.extras.clone();
        extras.is_thread_only = is_thread_only;
        let mut details = MessageDetails::with_extras(salt(), extras);
        details.extensions = self.extensions.clone();
        details.attention.urgent_for.clone_from(&self.urgent_for);
        let kind = message.kind();
        let body = details.encode_after(&message, &trailing_fields);
        events.push(Event { seq: 0, hlc, wall_ms: time_ms, room, actor: author, mid, kind, body });
        if bug!(ImportedMessageFirst) {
            events.rotate_right(1);
        }
        events
    }
}

/// Updates the caches for an event of an import log that has reached the disk.
pub(crate) fn on_persisted(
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
