//! Builds timeline entries from events, outgoing messages and local notes, and applies edits to them. It also writes
//! the sentences for events that are not messages, such as joins and kicks.

use std::sync::Arc;

use chatty_protocol::event::{Body, Direct, Join, Leave, Msg, Rank, Retention};
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Line;
use chatty_protocol::types::content::{Content, Kind, kind_of};
use chatty_protocol::types::file::Attachment;
use chatty_protocol::types::markup::{Markup, Tables};
use chatty_protocol::types::message::{Annotations, Edit, MessageRef};
use chatty_protocol::types::message_style::Manner;
use chatty_protocol::types::summary::{shorten, summarize};

use super::send_options::SendOptions;
use crate::conversations::timeline::RawEntry;
use crate::model::{
    Author, DeliveryState, EntryId, EntryKind, MembershipChange, author_label, author_tag,
};
use crate::session::Session;
use crate::tr;
use crate::translation::translate;

/// The maximum length of a preview, in characters.
const PREVIEW_CHARS_MAX: usize = 200;

/// The timeline entry for an event, or `None` if users do not see such events.
pub(crate) fn entry(id: EntryId, line: &Line, me: Option<AccountId>) -> Option<RawEntry> {
    let event = &line.event;
    let trailing_fields = event.trailing_fields();
    let details = event.details();
    let mentions_me = me.is_some_and(|me| trailing_fields.mentions.contains(&me));
    let body = event.body()?;
    let target = moderation_target(&body);

    let (kind, nick, text) = match body {
        Body::Msg(Msg { nick, text }) | Body::Direct(Direct { nick, text, .. }) => {
            // Use the manner that its server recorded. Older servers record only plain messages.
            let (manner, bare) = match trailing_fields.manner.unmarked(&text) {
                Some(bare) => (trailing_fields.manner, bare),
                None => (Manner::Said, &*text),
            };
            (kind(manner), nick, display_text(manner, details.caption(bare)))
        }
        body => {
            let (nick, text) = describe_event(body, event.actor, event.is_ban())?;
            (EntryKind::Event, nick, text)
        }
    };

    let markup =
        if kind == EntryKind::Event { None } else { parse_markup(&text, Some(event.actor)) };
    let membership = match event.kind {
        Join::KIND => Some(MembershipChange::Joined),
        Leave::KIND => Some(MembershipChange::Left),
        _ => None,
    };
    let mark = details.extensions.mark();
    let Annotations { edit, reactions, replies, notes, .. } =
        details.annotations.unwrap_or_default();

    Some(RawEntry {
        id,
        kind,
        membership,
        target,
        who: Some((event.actor, nick)),
        mid: line.identity().map(|identity| identity.mid),
        key: Some(line.key()),
        time_ms: event.wall_ms,
        markup,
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

/// The user whom a kick or a change of role is about, with their nickname.
fn moderation_target(body: &Body) -> Option<Box<(AccountId, String)>> {
    match body {
        Body::Kick(kick) => Some(Box::new((kick.account, kick.account_nick.clone()))),
        Body::Role(role) => Some(Box::new((role.account, role.account_nick.clone()))),
        _ => None,
    }
}

/// Parses a message's text. Returns `None` if it has no markup.
fn parse_markup(text: &str, author: Option<AccountId>) -> Option<Arc<Markup>> {
    // Webhooks, apps and imports, whose authors have a tag, turn Slack's tables into text without a row of dashes.
    let has_tag = author.and_then(author_tag).is_some();
    let tables = if has_tag { Tables::Flattened } else { Tables::Markdown };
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

    /// Puts the label of the entry's file, if it has one, in front of `text`.
    pub(crate) fn labelled(&self, text: &str) -> String {
        self.file.as_ref().map_or_else(|| text.to_owned(), |file| file.text_with(text))
    }

    pub(crate) fn content(&self) -> Content<'_> {
        Content::new(self.message_kind, &self.text)
    }

    /// The text that its author can edit, as they would type it. `None` for polls, calls and alerts.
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
        let newer_edit = annotations.edit.as_ref().filter(|edit| self.edit < Some(edit.mid));
        if let Some(edit) = newer_edit {
            self.apply_edit(edit);
        }

        let is_same = self.reactions == annotations.reactions
            && self.replies == annotations.replies
            && self.notes == annotations.notes;
        self.notes.clone_from(&annotations.notes);
        self.reactions.clone_from(&annotations.reactions);
        self.replies = annotations.replies;
        newer_edit.is_some() || !is_same
    }

    fn apply_edit(&mut self, edit: &Edit) {
        self.set_text(&edit.text);
        if !self.is_kind_fixed {
            self.message_kind = kind_of(edit.extensions.mark(), &edit.text, self.file.is_some());
        }

        self.mentioned.clone_from(&edit.mentioned);
        self.buttons.clone_from(&edit.buttons);
        self.layout = edit.extensions.layout().map(Arc::new);
        self.alert = edit.extensions.alert().map(Arc::new);
        self.edit = Some(edit.mid);
        self.is_edited = edit.edited_ms().is_some();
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

    /// Sets the text as it was typed. A prefix such as `/me` sets the entry's kind, except in a file's caption.
    pub(crate) fn set_text(&mut self, typed: &str) {
        let (manner, bare) =
            if self.file.is_some() { (Manner::Said, typed) } else { Manner::of(typed) };
        self.kind = kind(manner);
        self.text = display_text(manner, bare);
        self.markup = parse_markup(&self.text, self.who.as_ref().map(|(account, _)| *account));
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

/// What a user would type to send an entry of this kind with this text.
pub(crate) fn as_typed(kind: EntryKind, text: &str) -> String {
    let manner = match kind {
        EntryKind::Emote => Manner::Done,
        EntryKind::Notice => Manner::Notice,
        EntryKind::Message | EntryKind::Event | EntryKind::Info | EntryKind::Error => Manner::Said,
    };
    format!("{}{text}", manner.mark())
}

/// The text to show for a message. `bare` is its text without the prefix of its manner, such as `/me`.
fn display_text(manner: Manner, bare: &str) -> String {
    let shown = if manner == Manner::Said { bare } else { bare.trim() };
    shown.to_owned()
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

/// The nickname of an event's actor, and a sentence that describes the event. `None` if the event has no such sentence.
fn describe_event(body: Body, actor: AccountId, is_ban: bool) -> Option<(String, String)> {
    let label = |nick: &str| author_label(actor, nick);
    match body {
        Body::Join(join) => {
            let text = tr!("view-event-joined", "{name} joined", name = label(&join.nick));
            Some((join.nick, text))
        }
        Body::Leave(leave) => {
            let text = tr!("view-event-left", "{name} left", name = label(&leave.nick));
            Some((leave.nick, text))
        }
        Body::Kick(kick) => {
            let text = describe_kick(label(&kick.nick), &kick.account_nick, &kick.reason, is_ban);
            Some((kick.nick, text))
        }
        Body::Role(change) => {
            let text = describe_role(label(&change.nick), &change.account_nick, change.role);
            Some((change.nick, text))
        }
        Body::Topic(topic) => {
            let text = describe_topic(label(&topic.nick), &topic.text);
            Some((topic.nick, text))
        }
        Body::Keep(change) => {
            let name = label(&change.nick);
            let limit = describe_retention(change.keep);
            let text =
                tr!("view-event-retention", "{name} set message retention: {limit}", name, limit);
            Some((change.nick, text))
        }
        Body::Nick(change) if change.before.is_empty() => None,
        Body::Nick(change) => {
            let name = label(&change.before);
            let text =
                tr!("view-event-nick", "{name} is now known as {nick}", name, nick = change.nick);
            Some((change.before, text))
        }
        Body::Boot(_)
        | Body::Msg(_)
        | Body::Direct(_)
        | Body::RoomCreate(_)
        | Body::Mark(_)
        | Body::Floor(_) => None,
    }
}

fn describe_kick(name: String, target: &str, reason: &str, is_ban: bool) -> String {
    let text = if is_ban {
        tr!("view-event-banned", "{name} banned {target}", name, target)
    } else {
        tr!("view-event-removed", "{name} removed {target}", name, target)
    };
    if reason.is_empty() { text } else { format!("{text}: {reason}") }
}

fn describe_role(name: String, target: &str, role: Rank) -> String {
    match role {
        Rank::Member => tr!(
            "view-event-demoted",
            "{name} changed a role: {target} is no longer a moderator",
            name,
            target
        ),
        Rank::Founder => tr!(
            "view-event-founder",
            "{name} changed a role: {target} is now the founder",
            name,
            target
        ),
        Rank::Op => tr!(
            "view-event-promoted",
            "{name} changed a role: {target} is now a moderator",
            name,
            target
        ),
    }
}

fn describe_topic(name: String, topic: &str) -> String {
    if topic.is_empty() {
        tr!("view-event-topic-cleared", "{name} cleared the topic", name)
    } else {
        tr!("view-event-topic", "{name} set the topic: {topic}", name, topic)
    }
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
        (Some(limit), None) | (None, Some(limit)) => limit,
        (Some(days), Some(messages)) => {
            tr!("view-retention-both", "{days}, and {messages}", days, messages)
        }
    }
}

impl Session {
    pub(crate) fn author_of(&self, entry: &RawEntry) -> Option<Author> {
        let (account, nick) = entry.who.as_ref()?;

        // An outgoing message is the user's own, even before a server has confirmed the account.
        let is_me = Some(*account) == self.account() || entry.state == DeliveryState::Sending;
        let account = if is_me { self.account().unwrap_or(*account) } else { *account };
        Some(Author::new(account, nick, is_me))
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
