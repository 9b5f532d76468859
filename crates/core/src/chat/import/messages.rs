//! Defines a message of an import, builds the events that store it, and updates a running server
//! when those reach its disk.
//!
//! Imported messages are history. They go to a log of their own, the *import log*, with their
//! original times. They are never delivered live or replayed, and notify nobody. Their IDs are
//! derived from the export, so every run of an import gives a message the same [`Identity`].
//!
//! A message is stored as one event, plus an annotation for its edit and for each reaction and
//! note. What doesn't fit into one message, such as a second file, becomes a *further part*: a
//! message of its own that continues the first.
//!
//! - `plan`: comparing a message with what is stored
//! - `repair`: correcting what an earlier import has stored
//! - `write`: checking the limits, and appending the events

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

/// [`Mid::at`] puts this many of the lowest bits of its `random` argument directly after the time.
/// They therefore decide the order of the IDs of one millisecond.
const ORDERED_BITS: u32 = 12;

/// A message from another chat, in its current state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ImportedMessage {
    /// Its room, author and ID. The ID holds its time, and the author is
    /// [imported](AccountId::is_imported).
    pub identity: Identity,
    /// Its order within its millisecond: how many of the import's [events](Self::event_count) in
    /// that millisecond precede it. A resumed import thus keeps the order.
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
    /// Whether it is a reply that shows only in its thread, and not in its room.
    pub is_thread_only: bool,
    /// If it was urgent, who was asked to acknowledge it, with their names. Nobody is reminded.
    pub urgent_for: Vec<(AccountId, String)>,
    /// If it is a further part, the first message, which it continues with more text or another
    /// file.
    pub part_of: Option<Identity>,
    /// Whether its text names a file that could not be read.
    pub lacks_file: bool,
    /// The author under whom an earlier release may have stored it, such as the user who created
    /// the webhook that posted it.
    pub former_author: Option<AccountId>,
    /// Its tagged fields, which say what kind of message it is, for example a poll.
    #[doc(hidden)]
    pub extensions: Extensions,
    /// The votes on it and its closing, if it is a poll, and its link preview, in that order.
    #[doc(hidden)]
    pub notes: Vec<ImportedNote>,
}

/// A note on an imported message, which is a vote, the closing of a poll or a link preview.
/// `account` and `nick` are the user who added it.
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
        Self {
            identity,
            rank: 0,
            nick,
            text,
            mentions: Vec::new(),
            extras: Extras::default(),
            edited_ms: None,
            reactions: Vec::new(),
            is_thread_only: false,
            urgent_for: Vec::new(),
            part_of: None,
            lacks_file: false,
            former_author: None,
            extensions: Extensions::NONE,
            notes: Vec::new(),
        }
    }

    /// The number of events that store the message: its own, and one for its edit and for each
    /// reaction and note.
    pub fn event_count(&self) -> usize {
        1 + usize::from(self.edited_ms.is_some()) + self.reactions.len() + self.notes.len()
    }

    /// The text that is stored. For a message with a file, it includes a label that names the file.
    fn full_text(&self) -> String {
        let file = self.extras.file.as_ref();
        file.map_or_else(|| self.text.clone(), |file| file.text_with(&self.text))
    }

    /// Checks the message's authors, reactions, file and text. The error is the reason for the
    /// operator.
    fn validate(&self) -> Result<(), String> {
        let reactors = self.reactions.iter().map(|(account, ..)| *account);
        let note_authors = self.notes.iter().map(|note| note.account);
        if !reactors.chain(note_authors).chain([self.identity.account]).all(AccountId::is_imported)
        {
            return Err("only imported identities can be the authors of imported messages".into());
        }
        if self.reactions.len() > REACTIONS_MAX {
            return Err(format!("it has more than {REACTIONS_MAX} reactions"));
        }

        self.reactions.iter().try_for_each(|(.., emoji)| check_reaction(emoji))?;
        self.extras.file.iter().try_for_each(|file| file.validate())?;
        check_text(&self.full_text())
    }

    /// The ID of the message's `nth` annotation. It is the same in every run, and the IDs with one
    /// `time_ms` sort by `nth`.
    fn annotation_id(&self, time_ms: u64, nth: usize) -> Mid {
        let hash = first_sixteen(&blake3::hash(&to_bytes(&self.identity)));

        // The low part of `nth` goes into the ordered bits. What doesn't fit is added to the time.
        let order = nth % (1 << ORDERED_BITS);
        let carry_ms = nth >> ORDERED_BITS;
        Mid::at(time_ms + carry_ms as u64, hash << ORDERED_BITS | order as u128)
    }

    /// A hash of the message's identity and `purpose`. It gives the random bits of an ID that must
    /// be the same in every run.
    fn hash_with(&self, purpose: &impl Serialize) -> u128 {
        first_sixteen(&blake3::hash(&to_bytes(&(self.identity, purpose))))
    }

    /// When the message was last edited, but no earlier than it was sent. `None` if it never was.
    fn edit_time_ms(&self) -> Option<u64> {
        self.edited_ms.map(|edited_ms| edited_ms.max(self.identity.mid.unix_ms()))
    }

    /// The timestamp of the message's events: the time in its ID, with `rank` as the logical
    /// counter.
    fn timestamp(&self) -> Hlc {
        Hlc::from_bits(Hlc::at_ms(self.identity.mid.unix_ms()).bits() + u64::from(self.rank))
    }

    /// The event of an annotation to this message, which `actor` makes under the name `nick`. `mid`
    /// is the annotation's own ID. `access` lists the access changes, such as bans, that a server
    /// must know before it shows the annotation.
    fn annotation(
        &self,
        actor: AccountId,
        nick: &str,
        mid: Mid,
        kind: AnnotationKind,
        access: &[EventId],
    ) -> Event {
        let Identity { room, account: author, mid: message_id } = self.identity;
        let is_edit = matches!(kind, AnnotationKind::Edit { .. });
        let annotation = Annotation { author, peer: None, access: access.to_vec(), kind };
        let mut change = annotation.to_change(nick.to_owned(), message_id);
        if is_edit {
            // An edit replaces the extensions that are content, so it has to repeat them.
            let trailer =
                EditTrailer { extensions: self.extensions.content(), ..EditTrailer::default() };
            change.value.extend(trailer.encode(usize::MAX)); // no size limit
        }

        let body = change.encode();
        let hlc = self.timestamp();
        let wall_ms = mid.unix_ms();
        // The import log assigns `seq`.
        Event { seq: 0, hlc, wall_ms, room, actor, mid, kind: Change::KIND, body }
    }

    /// The events that store the message. Its own event comes last: a later run skips a message
    /// that exists, so it must never exist without its annotations.
    ///
    /// - `access` lists the access changes that a server must know before it shows the message.
    /// - `is_thread_only` overrides the field, because the cluster may not support that yet.
    /// - `is_format_7` says whether notes are written in version 7 of the data format.
    /// - `salt` gives the random bytes that keep an erased text from being guessed from its hash.
    fn events(
        &self,
        access: Vec<EventId>,
        is_thread_only: bool,
        is_format_7: bool,
        mut salt: impl FnMut() -> [u8; 16],
    ) -> Vec<Event> {
        let mut events = self.annotation_events(is_format_7, &mut salt);
        events.push(self.message_event(access, is_thread_only, salt()));
        if bug!(ImportedMessageFirst) {
            events.rotate_right(1);
        }
        events
    }

    /// The events of the message's edit, reactions and notes, in that order.
    fn annotation_events(
        &self,
        is_format_7: bool,
        mut salt: impl FnMut() -> [u8; 16],
    ) -> Vec<Event> {
        let mut events = Vec::with_capacity(self.event_count());
        let mut add = |actor: AccountId, nick: &str, time_ms: u64, kind: AnnotationKind| {
            let mid = self.annotation_id(time_ms, events.len());
            // They name no access changes, because they arrive with the message, which does.
            events.push(self.annotation(actor, nick, mid, kind, &[]));
        };

        if let Some(edited_ms) = self.edit_time_ms() {
            let kind = AnnotationKind::Edit { text: self.text.clone(), salt: salt() };
            add(self.identity.account, &self.nick, edited_ms, kind);
        }

        let sent_ms = self.identity.mid.unix_ms();
        for (account, nick, emoji) in &self.reactions {
            let kind = AnnotationKind::Reaction { emoji: emoji.clone(), added: true };
            add(*account, nick, sent_ms, kind);
        }
        for ImportedNote { account, nick, note } in &self.notes {
            let kind =
                if is_format_7 { note.to_lasting_annotation() } else { note.to_annotation() };
            add(*account, nick, sent_ms, kind);
        }
        events
    }

    /// The event of the message itself.
    fn message_event(&self, access: Vec<EventId>, is_thread_only: bool, salt: [u8; 16]) -> Event {
        let text = self.full_text();
        let mentions = self.mentions.iter().copied().take(MENTIONS_MAX).collect();
        let (manner, _) = Manner::of(&text); // whether it begins with `/me` or `/notice`
        let trailing_fields = TrailingFields { mentions, access, manner };
        let message = Body::Msg(Msg { nick: self.nick.clone(), text });

        let mut extras = self.extras.clone();
        extras.is_thread_only = is_thread_only;
        let mut details = MessageDetails::with_extras(salt, extras);
        details.extensions = self.extensions.clone();
        details.attention.urgent_for.clone_from(&self.urgent_for);

        let Identity { room, account: author, mid } = self.identity;
        Event {
            seq: 0, // assigned by the import log
            hlc: self.timestamp(),
            wall_ms: mid.unix_ms(),
            room,
            actor: author,
            mid,
            kind: message.kind(),
            body: details.encode_after(&message, &trailing_fields),
        }
    }
}

/// Updates the caches for an event of an import log that has reached the disk. `outcome` says what
/// the event did to its room's timeline.
pub(crate) fn on_persisted(
    chat: &mut Chat,
    node: &Node,
    now: Now,
    entry: &Entry,
    outcome: Outcome,
    committed: &Committed,
) {
    match outcome {
        // The message was deleted before it arrived, so its text must be erased.
        Outcome::Deleted => chat.erase_when_replicated(now, entry.event.id(entry.log)),
        Outcome::New | Outcome::Moved { .. } => {
            // The caches get the message with its edit and reactions applied.
            let mut timeline_entry = Line { origin: entry.log.origin, event: entry.event.clone() };
            timeline_entry.refresh(|message| committed.annotated.get(message));
            chat.follow_event(node, now, &Entry { event: timeline_entry.event, ..*entry }, outcome);

            // If retention is counting a room's messages, it may count a moved one twice.
            chat.retention.moved |= matches!(outcome, Outcome::Moved { .. });
        }
        Outcome::Alias { .. } | Outcome::Expired | Outcome::NoMessage => {}
    }
}
