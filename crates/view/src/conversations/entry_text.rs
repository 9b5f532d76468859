//! Converts events into timeline entries and their text.

use std::sync::Arc;

use chatty_protocol::event::{Body, Direct, Join, Leave, Msg, Rank, Retention};
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Line;
use chatty_protocol::types::content::{Content, Kind, kind_of};
use chatty_protocol::types::file::Attachment;
use chatty_protocol::types::markup::{Markup, Tables};
use chatty_protocol::types::message::{Annotations, MessageRef};
use chatty_protocol::types::message_style::Manner;
use chatty_protocol::types::summary::{shorten, summarize};

use super::send_options::SendOptions;
use crate::conversations::timeline::RawEntry;
use crate::translation::translate;

use crate::conversations::timeline;
use crate::model::{
    Author, DeliveryState, EntryId, EntryKind, MembershipChange, author_label, author_tag,
};
use crate::session::Session;
use crate::tr;

/// The maximum length of a preview, in characters.
const PREVIEW_CHARS_MAX: usize = 200;

/// The timeline entry for an event, or `None` if users do not see such events.
pub(crate) fn entry(id: EntryId, line: &Line, me: Option<AccountId>) -> Option<RawEntry> {
    let event = &line.event;
    let trailing_fields = event.trailing_fields();
    let details = event.details();
    let mentions_me = me.is_some_and(|me| trailing_fields.mentions.contains(&me));
    let body = event.body()?;
    let target = match &body {
        Body::Kick(kick) => Some(Box::new((kick.account, kick.account_nick.clone()))),
        Body::Role(role) => Some(Box::new((role.account, role.account_nick.clone()))),
        _ => None,
    };

    let (kind, nick, text) = match body {
        Body::Msg(Msg { nick, text }) | Body::Direct(Direct { nick, text, .. }) => {
            // Use the manner that its server recorded. Older servers record only plain messages.
            let bare = trailing_fields.manner.unmarked(&text);
            let (manner, bare) =
                bare.map_or((Manner::Said, &*text), |bare| (trailing_fields.manner, bare));
            (kind(manner), nick, display_text(manner, details.caption(bare)))
        }
        body => {
            let (nick, text) = describe_event(body, event.actor, event.is_ban())?;
            (EntryKind::Event, nick, text)
        }
    };

    let mark = details.extensions.mark();
    let Annotations { edit, reactions, replies, notes, .. } =
        details.annotations.unwrap_or_default();
    Some(RawEntry {
        id,
        kind,
        membership: match event.kind {
            Join::KIND => Some(MembershipChange::Joined),
            Leave::KIND => Some(MembershipChange::Left),
            _ => None,
        },
        target,
        who: Some((event.actor, nick)),
        mid: line.identity().map(|identity| identity.mid),
        key: Some(line.key()),
        time_ms: event.wall_ms,
        markup: (kind != EntryKind::Event).then(|| parse(&text, Some(event.actor))).flatten(),
        text,
        message_kind: kind_of(mark, event.text().unwrap_or_default(), details.file.is_some()),
        is_kind_fixed: mark.is_some_and(|mark| mark != Kind::Text),
        file: details.file.map(Arc::from),
        state: DeliveryState::Replicated,
        mentions_me,
        reply: details.reply,
        is_edited: edit.as_ref().is_some_and(|edit| edit.edited_ms().is_some()),
        edit: edit.map(|edit| edit.mid),
        reactions,
        replies,
        is_urgent: details.attention.is_urgent(),
        attention: details.attention,
        stands_for: None,
        has_unsaved_text: false,
        mentioned: details.mentioned,
        buttons: details.buttons,
        layout: details.extensions.layout().map(Arc::new),
        alert: details.extensions.alert().map(Arc::new),
        notes,
        private: None,
        private_view: None,
    })
}

fn parse(text: &str, author: Option<AccountId>) -> Option<Arc<Markup>> {
    let tables = author.and_then(author_tag).map_or(Tables::Markdown, |_| Tables::Flattened);
    Markup::parse(text, tables).map(Arc::new)
}

impl RawEntry {
    /// The message that it shows, if a server has stored it.
    pub(crate) fn message(&self) -> Option<MessageRef> {
        self.key.and(Some(MessageRef::new(self.who.as_ref()?.0, self.mid?)))
    }

    /// Its author's name with any tag. Empty for a note.
    pub(crate) fn author_label(&self) -> String {
        self.who.as_ref().map(|(account, nick)| author_label(*account, nick)).unwrap_or_default()
    }

    /// A form of its text, after its file's label if it has one.
    pub(crate) fn labelled(&self, text: &str) -> String {
        self.file.as_ref().map_or_else(|| text.to_owned(), |file| file.text_with(text))
    }

    pub(crate) fn content(&self) -> Content<'_> {
        Content::new(self.message_kind, &self.text)
    }

    /// What its author can change, as they would type it.
    pub(crate) fn editable_text(&self) -> Option<String> {
        match self.content() {
            Content::Forward { comment, .. } if self.is_kind_fixed && self.key.is_some() => {
                Some(as_typed(self.kind, comment))
            }
            Content::Text(_) | Content::Forward { .. } => Some(as_typed(self.kind, &self.text)),
            Content::Poll(_) | Content::Call | Content::Alert { .. } => None,
        }
    }

    /// Its summary, in the user's language.
    pub(crate) fn summary(&self) -> String {
        translate(&summarize(&self.content(), self.file.as_deref(), usize::MAX))
            .trim_end()
            .to_owned()
    }

    /// The start of its summary, on one line.
    pub(crate) fn preview(&self) -> String {
        let line =
            self.summary().split_whitespace().take(PREVIEW_CHARS_MAX).collect::<Vec<_>>().join(" ");
        shorten(line, PREVIEW_CHARS_MAX)
    }

    /// Applies the message's current state, and returns whether that changed anything.
    pub(crate) fn annotate(&mut self, annotations: &Annotations) -> bool {
        let edit = annotations.edit.as_ref().filter(|edit| self.edit < Some(edit.mid));
        if let Some(edit) = edit {
            self.set_text(&edit.text);
            if !self.is_kind_fixed {
                self.message_kind =
                    kind_of(edit.extensions.mark(), &edit.text, self.file.is_some());
            }

            self.mentioned.clone_from(&edit.mentioned);
            self.buttons.clone_from(&edit.buttons);
            self.layout = edit.extensions.layout().map(Arc::new);
            self.alert = edit.extensions.alert().map(Arc::new);
            self.edit = Some(edit.mid);
            self.is_edited = edit.edited_ms().is_some();
        }

        let is_same = self.reactions == annotations.reactions
            && self.replies == annotations.replies
            && self.notes == annotations.notes;
        self.notes.clone_from(&annotations.notes);
        self.reactions.clone_from(&annotations.reactions);
        self.replies = annotations.replies;
        edit.is_some() || !is_same
    }

    /// Takes the text of another copy of the message, if that has a later edit.
    pub(crate) fn keep_later_edit(&mut self, other: &Self) {
        if self.edit < other.edit {
            self.edit = other.edit;
            self.is_edited = other.is_edited;
            self.kind = other.kind;
            self.text.clone_from(&other.text);
            self.message_kind = other.message_kind;
            self.markup.clone_from(&other.markup);
            self.mentioned.clone_from(&other.mentioned);
            self.buttons.clone_from(&other.buttons);
            self.layout.clone_from(&other.layout);
            self.alert.clone_from(&other.alert);
        }
    }

    pub(crate) fn set_text(&mut self, typed: &str) {
        let (manner, bare) =
            if self.file.is_some() { (Manner::Said, typed) } else { Manner::of(typed) };
        self.kind = kind(manner);
        self.text = display_text(manner, bare);
        self.markup = parse(&self.text, self.who.as_ref().map(|(account, _)| *account));
    }
}

/// The entry kind for a message's manner.
const fn kind(manner: Manner) -> EntryKind {
    match manner {
        Manner::Said => EntryKind::Message,
        Manner::Done => EntryKind::Emote,
        Manner::Notice => EntryKind::Notice,
    }
}

/// The input that produces such an entry.
pub(crate) fn as_typed(kind: EntryKind, text: &str) -> String {
    let manner = match kind {
        EntryKind::Emote => Manner::Done,
        EntryKind::Notice => Manner::Notice,
        EntryKind::Message | EntryKind::Event | EntryKind::Info | EntryKind::Error => Manner::Said,
    };
    format!("{}{text}", manner.mark())
}

/// The displayed part of a text after its manner prefix.
fn display_text(manner: Manner, bare: &str) -> String {
    if manner == Manner::Said { bare } else { bare.trim() }.to_owned()
}

/// The entry for a message that the user is sending.
pub(crate) fn outgoing(
    id: EntryId,
    me: (AccountId, String),
    text: &str,
    time_ms: u64,
    options: SendOptions,
    file: Option<Arc<Attachment>>,
) -> RawEntry {
    let state = DeliveryState::Sending;
    let SendOptions { reply, is_thread_only, is_urgent, kind: message_kind } = options;
    let mut entry = RawEntry {
        id,
        who: Some(me),
        time_ms,
        state,
        reply,
        file,
        is_urgent,
        message_kind,
        ..RawEntry::default()
    };

    entry.attention.is_thread_only = is_thread_only;
    entry.set_text(text);
    entry
}

/// An entry generated by this client.
pub(crate) fn note(id: EntryId, kind: EntryKind, text: String, time_ms: u64) -> RawEntry {
    RawEntry { id, kind, time_ms, text, ..RawEntry::default() }
}

/// The nick of an event's actor, and a sentence that describes the event.
fn describe_event(body: Body, actor: AccountId, is_ban: bool) -> Option<(String, String)> {
    let by = |nick: String, describe: &dyn Fn(String) -> String| {
        let text = describe(author_label(actor, &nick));
        (nick, text)
    };
    Some(match body {
        Body::Join(body) => by(body.nick, &|name| tr!("view-event-joined", "{name} joined", name)),
        Body::Leave(body) => by(body.nick, &|name| tr!("view-event-left", "{name} left", name)),
        Body::Kick(body) => by(body.nick, &|name| {
            let target = &body.account_nick;
            let text = if is_ban {
                tr!("view-event-banned", "{name} banned {target}", name, target)
            } else {
                tr!("view-event-removed", "{name} removed {target}", name, target)
            };
            if body.reason.is_empty() { text } else { format!("{text}: {}", body.reason) }
        }),
        Body::Role(body) => by(body.nick, &|name| match body.role {
            Rank::Member => tr!(
                "view-event-demoted",
                "{name} changed a role: {target} is no longer a moderator",
                name,
                target = body.account_nick
            ),
            Rank::Founder => tr!(
                "view-event-founder",
                "{name} changed a role: {target} is now the founder",
                name,
                target = body.account_nick
            ),
            Rank::Op => tr!(
                "view-event-promoted",
                "{name} changed a role: {target} is now a moderator",
                name,
                target = body.account_nick
            ),
        }),
        Body::Topic(body) => by(body.nick, &|name| match body.text.as_str() {
            "" => tr!("view-event-topic-cleared", "{name} cleared the topic", name),
            topic => tr!("view-event-topic", "{name} set the topic: {topic}", name, topic),
        }),
        Body::Keep(body) => by(body.nick, &|name| {
            let limit = describe_retention(body.keep);
            tr!("view-event-retention", "{name} set message retention: {limit}", name, limit)
        }),
        Body::Nick(body) if body.before.is_empty() => return None,
        Body::Nick(body) => by(body.before, &|name| {
            tr!("view-event-nick", "{name} is now known as {nick}", name, nick = body.nick)
        }),
        Body::Boot(_)
        | Body::Msg(_)
        | Body::Direct(_)
        | Body::RoomCreate(_)
        | Body::Mark(_)
        | Body::Floor(_) => return None,
    })
}

/// Describes a retention policy.
pub(crate) fn describe_retention(keep: Retention) -> String {
    const DAY_MS: u64 = 24 * 60 * 60 * 1000;
    let days = (keep.age_ms > 0).then(|| match keep.age_ms.div_ceil(DAY_MS) {
        1 => tr!("view-retention-day", "a day"),
        days => tr!("view-retention-days", "{count} days", count = days),
    });
    let messages = (keep.messages > 0).then(|| {
        tr!("view-retention-messages", "the last {count} messages", count = keep.messages)
    });

    match (days, messages) {
        (None, None) => tr!("view-retention-forever", "forever"),
        (Some(one), None) | (None, Some(one)) => one,
        (Some(days), Some(messages)) => {
            tr!("view-retention-both", "{days}, and {messages}", days, messages)
        }
    }
}

impl Session {
    pub(crate) fn author_of(&self, entry: &timeline::RawEntry) -> Option<Author> {
        entry.who.as_ref().map(|(account, nick)| {
            // An outgoing message is the user's own, even before a server has confirmed the
            // account.
            let is_me = Some(*account) == self.account() || entry.state == DeliveryState::Sending;
            Author::new(self.account().filter(|_| is_me).unwrap_or(*account), nick, is_me)
        })
    }
}

#[cfg(test)]
mod tests {
    use chatty_protocol::event::{Event, TrailingFields};
    use chatty_protocol::id::{Mid, Origin, RoomId};
    use chatty_protocol::time::Hlc;

    use super::*;

    #[test]
    fn entry_uses_manner_recorded_by_its_server() {
        let shown = |text: &str, manner| {
            let body = Body::Msg(Msg { nick: "ann".into(), text: text.into() });
            let trailing_fields = TrailingFields { manner, ..TrailingFields::default() }.encode();
            let event = Event {
                seq: 1,
                hlc: Hlc::at_ms(5),
                wall_ms: 5,
                room: RoomId::new(1),
                actor: AccountId::new(2),
                mid: Mid::new(3),
                kind: body.kind(),
                body: [body.encode(), trailing_fields].concat(),
            };
            let line = Line { origin: Origin::new(9), event: Arc::new(event) };
            let entry = entry(EntryId(1), &line, None).unwrap();
            (entry.kind, entry.text)
        };
        let waves = "/me waves".to_owned();
        assert_eq!(shown(&waves, Manner::Done), (EntryKind::Emote, "waves".into()));
        assert_eq!(shown("/notice stored", Manner::Notice), (EntryKind::Notice, "stored".into()));
        // Older servers ignored these prefixes.
        assert_eq!(shown(&waves, Manner::Said), (EntryKind::Message, waves.clone()));
        assert_eq!(shown("waves", Manner::Done), (EntryKind::Message, "waves".into()));
    }
}
