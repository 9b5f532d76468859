//! Finds conversations by name or room, and answers questions about them.

use chatty_protocol::event::{Body, Identity, Rank};
use chatty_protocol::features::account::settings::Switch;
use chatty_protocol::features::room::policy::Door;
use chatty_protocol::id::{AccountId, Mid, RoomId};
use chatty_protocol::session::Line;
use chatty_protocol::types::message::{MessageRef, Reply};
use chatty_protocol::types::strings::name::fold;

use crate::conversations::Conversations;
use crate::conversations::state::{Conversation, ConversationStatus};
use crate::conversations::timeline::RawEntry;
use crate::model::{ConversationId, EntryId, author_tag};
use crate::preferences::Preferences;
use crate::session::{Session, room_of};
use crate::tr;

/// A room's name until the server has opened it.
const UNNAMED: &str = "room";

impl Conversations {
    /// The latest message that contains these words, if any are given. Ignored users' messages are
    /// skipped, except for unpinning by their text, because `/pins` shows them.
    pub(crate) fn find_message(
        &self,
        conv: ConversationId,
        words: Option<&str>,
        switch: Switch,
        preferences: &Preferences,
    ) -> Option<(AccountId, Mid)> {
        let words = words.unwrap_or_default().to_lowercase();
        let timeline = &self.listed.get(&conv)?.timeline;
        let has = |text: &str| text.to_lowercase().contains(&words);
        let is_message = |entry: &RawEntry| entry.mid.is_some() && entry.key.is_some();
        let is_named = switch == Switch::Off && !words.is_empty();
        let found = timeline.newest_first().find(|entry| {
            is_message(entry)
                && has(&entry.labelled(&entry.text))
                && (is_named || preferences.is_wanted(entry))
        })?;
        Some((found.who.as_ref()?.0, found.mid?))
    }

    /// The conversation with this name. With `@`, it is the direct conversation with that user, if
    /// listed.
    pub(crate) fn named(&self, name: &str) -> ConversationId {
        let Some(nick) = name.strip_prefix('@') else { return self.room_named(name) };
        let is_match = |(conv, c): &(&ConversationId, &Conversation)| {
            matches!(conv, ConversationId::Person(_))
                && c.name.to_lowercase() == nick.to_lowercase()
        };
        let found = self.listed.iter().find(is_match);
        found.map_or(ConversationId::Person(AccountId::new(0)), |(conv, _)| *conv)
    }

    /// Whether a room is known to be public.
    pub(crate) fn is_public(&self, conv: ConversationId) -> bool {
        let rules = self.listed.get(&conv).and_then(|conversation| conversation.rules);
        rules.is_some_and(|rules| rules.door == Door::Open)
    }

    /// The conversation of the room with this name, or an unused ID if there is none.
    pub(crate) fn room_named(&self, name: &str) -> ConversationId {
        let mut room = RoomId::public(name);
        let folded = fold(name);
        let has_name = |conv: &ConversationId, c: &Conversation| {
            matches!(conv, ConversationId::Room(_)) && fold(&c.name) == folded
        };
        let likely = self.listed.get_key_value(&ConversationId::Room(room));
        let mut all = likely.into_iter().chain(&self.listed);
        if let Some((conv, _)) = all.find(|(conv, c)| has_name(conv, c)) {
            return *conv;
        }

        while self.listed.contains_key(&ConversationId::Room(room)) {
            room = room.successor();
        }
        ConversationId::Room(room)
    }

    pub(crate) fn thread_root(&self, conv: ConversationId) -> Option<Reply> {
        self.thread_reply().filter(|(of, _)| *of == conv).map(|(_, reply)| reply)
    }

    /// The active conversation, and the stored message that an entry of it shows.
    pub(crate) fn target(&self, id: EntryId) -> Option<(ConversationId, MessageRef, &RawEntry)> {
        let conv = self.active?;
        let entry = self.listed.get(&conv)?.entry(id)?;
        Some((conv, entry.message()?, entry))
    }

    /// What a reply to this entry replies to.
    pub(crate) fn reply_to(&self, id: EntryId) -> Option<(ConversationId, Reply)> {
        let (conv, message, entry) = self.target(id)?;
        Some((conv, Reply::to(message, entry.reply)))
    }

    /// The active conversation's last loaded message that fits. While a thread is open, only its messages count.
    /// `None` if that message is still being sent, because the user doesn't mean an earlier one.
    pub(crate) fn last_message(
        &self,
        fits: impl Fn(MessageRef, &RawEntry) -> bool,
        preferences: &Preferences,
        session: &Session,
    ) -> Option<&RawEntry> {
        let conversation = self.active()?;
        let unsent = MessageRef::new(session.me(), Mid::default());
        if conversation.timeline.outgoing().any(|entry| fits(unsent, entry)) {
            return None;
        }

        let thread = conversation.thread.as_ref();
        let lines = thread.map_or(&conversation.timeline, |thread| &thread.replies);
        let root = thread.and_then(|thread| conversation.message(thread.root));
        let mut shown = lines.newest_first().chain(root).filter(|entry| match thread {
            Some(_) => preferences.is_unblocked(entry),
            None => preferences.is_wanted(entry),
        });
        shown.find(|entry| entry.message().is_some_and(|message| fits(message, entry)))
    }

    /// The listed conversation that is stored under this room ID.
    pub(crate) fn in_room(&self, room: RoomId, session: &Session) -> Option<ConversationId> {
        let conv = session.imported.conversation_of(room);
        if self.listed.contains_key(&conv) {
            return Some(conv);
        }
        let directs = self.listed.range(ConversationId::Person(AccountId::new(0))..);
        directs.map(|(conv, _)| *conv).find(|conv| room_of(*conv, session.me()) == room)
    }

    /// The listed conversation of a message. A reply to an imported message refers to it in another room, where it
    /// doesn't exist.
    pub(crate) fn showing(&self, message: Identity, session: &Session) -> Option<ConversationId> {
        let conv = self.in_room(message.room, session)?;
        (session.identity(conv, message.into()) == message).then_some(conv)
    }

    /// The conversation that has a message in its timeline and needs no opening.
    pub(crate) fn holder_of(&self, message: Identity, session: &Session) -> Option<ConversationId> {
        let conv = self.in_room(message.room, session)?;
        let conversation = self.listed.get(&conv)?;
        conversation.timeline.message(message.into())?;
        (conversation.status == ConversationStatus::Open).then_some(conv)
    }

    /// The best known name of a message's conversation.
    pub(crate) fn name_for(&self, conv: ConversationId, line: &Line, session: &Session) -> String {
        if let Some((_, nick)) = session.imported.shown_in(ConversationId::Room(line.event.room)) {
            return nick.to_owned();
        }
        match (self.listed.get(&conv), line.event.body()) {
            (Some(conversation), _) => conversation.name.clone(),
            (None, Some(Body::Direct(direct))) if line.event.actor == session.me() => {
                direct.to_nick
            }
            (None, Some(Body::Direct(direct))) => direct.nick,
            (None, _) => session
                .client()
                .known_room_name(line.event.room)
                .map_or_else(|| tr!("view-unnamed-room", UNNAMED), str::to_owned),
        }
    }

    /// Like [`Self::name_for`], preferring the name that a server gave for a room.
    pub(crate) fn name_or(
        &self,
        room_name: Option<String>,
        conv: ConversationId,
        line: &Line,
        session: &Session,
    ) -> String {
        let room_name = room_name.filter(|_| matches!(conv, ConversationId::Room(_)));
        room_name.unwrap_or_else(|| self.name_for(conv, line, session))
    }

    /// What a reply in the open thread replies to.
    pub(crate) fn thread_reply(&self) -> Option<(ConversationId, Reply)> {
        let thread = self.active()?.thread.as_ref()?;
        Some((self.active?, Reply::to(thread.root, None)))
    }

    /// The nicknames to offer for completion, most recent speaker first.
    pub(crate) fn completion_names(&self, session: &Session) -> Vec<&str> {
        let active = self.active();
        let authors = active.into_iter().flat_map(|c| c.timeline.newest_first().take(200));
        let authors = authors.filter_map(|entry| entry.who.as_ref());
        let authors = authors
            .filter(|(account, _)| *account != session.me() && author_tag(*account).is_none());
        let authors = authors.map(|(_, nick)| nick.as_str());
        let there = active.into_iter().flat_map(|c| &c.members.people).map(|p| p.nick.as_str());
        let others =
            self.listed.iter().filter(|(conv, _)| matches!(conv, ConversationId::Person(_)));
        let people = authors.chain(there).chain(others.map(|(_, c)| c.name.as_str()));
        let mut seen = std::collections::BTreeSet::new();
        people.filter(|name| seen.insert(*name)).collect()
    }

    /// The user's rank in the active room, or `None` if no room is active.
    pub(crate) fn rank_in_active(&self) -> Option<Rank> {
        let room = self.active.filter(|active| matches!(active, ConversationId::Room(_)))?;
        // If the server does not report a rank, offer everything.
        Some(self.listed.get(&room)?.rank.unwrap_or(Rank::Founder))
    }

    /// Why the user cannot post in a conversation now, if they cannot.
    pub(crate) fn read_only_reason(&self, conv: ConversationId) -> Option<String> {
        let read_only_reason = &self.listed.get(&conv)?.read_only_reason;
        self.removal_reason(conv)
            .or_else(|| (!read_only_reason.is_empty()).then(|| read_only_reason.clone()))
    }

    /// Why the user is no longer in a room, if they are not.
    pub(crate) fn removal_reason(&self, conv: ConversationId) -> Option<String> {
        match &self.listed.get(&conv)?.status {
            ConversationStatus::Removed(reason) => Some(reason.clone()),
            _ => None,
        }
    }

    /// Whether a conversation is active, or has unsent text or an outgoing message.
    pub(super) fn is_used(&self, conv: ConversationId) -> bool {
        let has_text = self.listed.get(&conv).is_some_and(Conversation::has_unsent_text);
        has_text || self.active == Some(conv) || self.outbox.iter().any(|(_, of)| of == conv)
    }

    /// The nickname of a member or author in the active conversation.
    pub(crate) fn nick_seen(&self, account: AccountId) -> Option<String> {
        let active = self.active()?;
        let here = active.members.people.iter().find(|person| person.account == account);
        let authors = || {
            let mut who = active.timeline.newest_first().filter_map(|entry| entry.who.as_ref());
            who.find(|(other, _)| *other == account).map(|(_, nick)| nick.clone())
        };
        here.map(|person| person.nick.clone()).or_else(authors)
    }
}
