//! Builds the snapshot for a front end from the view's state. Only the requested parts cost
//! anything.

use std::cmp::Reverse;

use chatty_core::chat::features::admin::server_list::ServerReachability;
use chatty_core::chat::features::room::policy::{Door, Listing, RoomRules, Writers};
use chatty_core::event::Rank;
use chatty_core::types::sort;

use crate::conversations::state::{Conversation, ConversationStatus};
use crate::conversations::timeline::{self, EntryLocation, NewerEntries, Window};
use crate::model::{
    ActiveConversation, Author, ConversationId, ConversationSummary, DeliveryState, EntryId,
    EntryKind, HistoryState, ServerStatus, Snapshot, TimelineEntry, Viewport, author_tag,
};
use crate::text::{MentionMatcher, mentions_me, spans};
use crate::view::View;

/// The maximum number of names highlighted in texts, which is the size of the active room's member
/// list.
const NAMES_MAX: usize = 100;

impl View {
    /// Everything that a front end draws.
    pub fn snapshot(&self, look: &Viewport) -> Snapshot {
        Snapshot {
            me: self.client.called().to_owned(),
            chat: self.account_state.chat.clone(),
            offers_password: self.should_offer_password(),
            connection: self.connection.state(self.now),
            servers: self.server_statuses(),
            problems: self.account_state.problems.clone(),
            conversations: self.conversation_list(),
            active: self.active.and_then(|conv| self.active_conversation(conv, look)),
            search: self.render_search(),
            clock_ms: self.clock_ms(),
            push: self.push_state(),
            uploads: self.uploads(),
            upload_checks: self.uploads.checks.clone(),
        }
    }

    /// The active conversation's entry that is `by` entries after `from`, or after the start.
    /// `None` if there are too few.
    pub fn below(&self, from: Option<EntryId>, by: usize) -> Option<EntryId> {
        let lines = &self.conversations.get(&self.active?)?.lines;
        lines.entry_after(from, by, |entry| self.is_wanted(entry))
    }

    pub(crate) fn is_wanted(&self, entry: &timeline::RawEntry) -> bool {
        entry.who.as_ref().is_none_or(|(account, _)| !self.is_ignored(*account))
    }

    fn server_statuses(&self) -> Vec<ServerStatus> {
        let mine = self.client.server();
        if self.servers.is_empty() {
            // The server sends no list, so use the servers from its welcome, including itself.
            let named = self.client.servers().into_iter().map(|server| server.name);
            return named
                .map(|name| ServerStatus {
                    is_up: mine.is_some(),
                    is_current: mine == Some(&name),
                    name,
                })
                .collect();
        }
        let seen = |ServerReachability { name, is_up }: &ServerReachability| ServerStatus {
            name: name.clone(),
            is_up: (*is_up && !self.connection.is_cut_off()) || mine == Some(name),
            is_current: mine == Some(name),
        };
        self.servers.iter().map(seen).collect()
    }

    /// Rooms by name, then direct conversations, most recent first.
    fn conversation_list(&self) -> Vec<ConversationSummary> {
        let mut all: Vec<(&ConversationId, &Conversation)> = self.conversations.iter().collect();
        sort::by_key(&mut all, |(conv, c)| match conv {
            ConversationId::Room(_) => (0, Reverse(None), c.name.to_lowercase(), **conv),
            ConversationId::Person(_) => {
                (1, Reverse(c.counts.newest), c.name.to_lowercase(), **conv)
            }
        });
        let entry = |(conv, c): (&ConversationId, &Conversation)| {
            let (unread, calls) = match (self.is_silenced(*conv), conv) {
                _ if self.is_seen(*conv) => (0, 0),
                (false, _) => (c.counts.unread, c.counts.mentions),
                (true, ConversationId::Room(_)) => (0, c.counts.mentions),
                (true, ConversationId::Person(_)) => (0, 0),
            };
            let is_opened = self.active == Some(*conv)
                || matches!(conv, ConversationId::Room(room) if self.opened_groups.contains(room));
            ConversationSummary {
                id: *conv,
                name: c.name.clone(),
                is_private: c.join_policy == Door::Invited,
                unread,
                mentions: calls,
                is_new: c.is_empty_group() && !is_opened,
                is_muted: self.is_muted(*conv),
                is_active: self.active == Some(*conv),
                has_draft: !c.draft.is_empty(),
            }
        };
        all.into_iter().map(entry).collect()
    }

    fn active_conversation(
        &self,
        conv: ConversationId,
        look: &Viewport,
    ) -> Option<ActiveConversation> {
        let c = self.conversations.get(&conv)?;
        let wanted = |entry: &timeline::RawEntry| self.is_wanted(entry);
        let Window { lines, older, newer } = c.lines.window(look.count, look.last, wanted);
        let is_reloading =
            older == HistoryState::Unloaded && c.lines.below() == NewerEntries::Loading;
        let callers = self.highlight_names(conv);
        let mut lines: Vec<TimelineEntry> =
            lines.into_iter().map(|entry| self.render_entry(conv, entry, &callers)).collect();
        let new = self.first_unread_in(c);
        let first_new = if let EntryLocation::Here(line) = new { Some(line) } else { None };
        for line in &mut lines {
            line.is_first_unread = Some(line.id) == first_new;
        }
        let has_new_above = lines.first().is_some_and(|first| match new {
            EntryLocation::Nowhere => false,
            EntryLocation::OlderEntries => true,
            EntryLocation::Here(new) => c.lines.is_above(new, first.id),
        });
        Some(ActiveConversation {
            id: conv,
            name: c.name.clone(),
            is_private: c.join_policy == Door::Invited,
            rules: c.rules.map(rule_arguments).unwrap_or_default(),
            role: c.rank.map(Into::into),
            topic: c.topic.text().to_owned(),
            pins: c.pins,
            entries: lines,
            history: if is_reloading { HistoryState::Loading } else { older },
            newer,
            has_unloaded_newer: c.lines.has_unloaded_newer(),
            focus: self.focus.filter(|focus| c.lines.get(focus.entry).is_some()),
            thread: self.render_thread(conv, c, &callers),
            typing: self.typing_in(conv),
            composer_mode: self.render_composer_mode(conv),
            first_unread: first_new,
            has_unread_above: has_new_above,
            members: c.members.clone(),
            draft: self.draft().to_owned(),
            draft_has_password: crate::commands::grammar::password_at(self.draft()).is_some(),
            read_only_reason: self.awaits().or_else(|| self.read_only_reason(conv)),
            is_draft_pending: self.awaits().is_some(),
            notifies_all: self.notifies_all(conv),
        })
    }

    pub(crate) fn render_entry(
        &self,
        conv: ConversationId,
        entry: &timeline::RawEntry,
        callers: &MentionMatcher,
    ) -> TimelineEntry {
        let typed = match entry.kind {
            EntryKind::Message | EntryKind::Emote | EntryKind::Notice => {
                spans(&entry.text, callers)
            }
            EntryKind::Info | EntryKind::Error | EntryKind::Event => {
                let pins = self.pins_text(conv, entry.id);
                spans(pins.as_ref().unwrap_or(&entry.text), &MentionMatcher::default())
            }
        };
        let author = self.author_of(entry);
        let is_me = author.as_ref().is_some_and(|author| author.is_me);
        let mentions_me = !is_me && (entry.mentions_me || mentions_me(&typed));
        let (text, unformatted) = match &entry.markup {
            Some(markup) => (markup.spans(callers), Some(typed)),
            None => (typed.into_iter().map(Into::into).collect(), None),
        };
        let mut shown = TimelineEntry {
            id: entry.id,
            kind: entry.kind,
            author,
            time_ms: entry.time_ms,
            mentions_me,
            text,
            unformatted,
            file: self.render_file(conv, entry),
            ..TimelineEntry::default()
        };
        shown.set_delivery(entry.state.clone());
        if entry.file.is_some() {
            shown.unformatted = Some(spans(&entry.labelled(&entry.text), callers));
        }
        self.add_message_details(conv, entry, &mut shown);
        shown
    }

    pub(crate) fn author_of(&self, entry: &timeline::RawEntry) -> Option<Author> {
        entry.who.as_ref().map(|(account, nick)| {
            // An outgoing message is the user's own, even before a server has confirmed the
            // account.
            let is_me =
                Some(*account) == self.client.account() || entry.state == DeliveryState::Sending;
            Author::new(*account, nick, is_me)
        })
    }

    /// The current text of a note, if it is the list of pinned messages.
    fn pins_text(&self, conv: ConversationId, note: EntryId) -> Option<String> {
        let conversation = self.conversations.get(&conv)?;
        let (_, pinned) = conversation.pins_note.as_ref().filter(|(id, _)| *id == note)?;
        let pinned = pinned.iter().filter_map(|message| conversation.message(*message));
        Some(crate::commands::format::pinned(&Vec::from_iter(pinned)))
    }

    /// The names to highlight in a conversation's texts.
    fn highlight_names(&self, conv: ConversationId) -> MentionMatcher {
        let crowd = self.conversations.get(&conv).map(|c| c.members.people.as_slice());
        let people = crowd.unwrap_or_default().iter().take(NAMES_MAX);
        MentionMatcher::new(
            self.client.called(),
            self.highlight_words(),
            people.map(|person| person.nick.as_str()),
        )
    }

    /// The nicknames to offer for completion, most recent speaker first.
    pub(crate) fn completion_names(&self) -> Vec<&str> {
        let front = self.active.and_then(|front| self.conversations.get(&front));
        let spoke = front.into_iter().flat_map(|c| c.lines.newest_first().take(200));
        let spoke = spoke.filter_map(|entry| entry.who.as_ref());
        let spoke =
            spoke.filter(|(account, _)| *account != self.me() && author_tag(*account).is_none());
        let spoke = spoke.map(|(_, nick)| nick.as_str());
        let there = front.into_iter().flat_map(|c| &c.members.people).map(|p| p.nick.as_str());
        let others =
            self.conversations.iter().filter(|(conv, _)| matches!(conv, ConversationId::Person(_)));
        let people = spoke.chain(there).chain(others.map(|(_, c)| c.name.as_str()));
        let mut seen = std::collections::BTreeSet::new();
        people.filter(|name| seen.insert(*name)).collect()
    }

    /// The completions for the word before the cursor, most likely first.
    pub fn complete(&self, before: &str) -> Vec<String> {
        let rooms =
            self.conversations.iter().filter(|(conv, _)| matches!(conv, ConversationId::Room(_)));
        let rank = self.rank_in_active().unwrap_or(Rank::Member);
        crate::commands::completion::complete(
            before,
            crate::commands::grammar::commands(rank),
            rooms.map(|(_, c)| c.name.as_str()),
            self.completion_names().into_iter(),
        )
    }

    /// The user's rank in the active room, or `None` if no room is active.
    pub(crate) fn rank_in_active(&self) -> Option<Rank> {
        let room = self.active.filter(|front| matches!(front, ConversationId::Room(_)))?;
        // If the server does not report a rank, offer everything.
        Some(self.conversations.get(&room)?.rank.unwrap_or(Rank::Founder))
    }

    /// Why the user cannot post in a conversation now, if they cannot.
    pub(crate) fn read_only_reason(&self, conv: ConversationId) -> Option<String> {
        let silence = &self.conversations.get(&conv)?.read_only_reason;
        self.removal_reason(conv).or_else(|| (!silence.is_empty()).then(|| silence.clone()))
    }

    /// Why the user is no longer in a room, if they are not.
    pub(crate) fn removal_reason(&self, conv: ConversationId) -> Option<String> {
        match &self.conversations.get(&conv)?.status {
            ConversationStatus::Removed(why) => Some(why.clone()),
            _ => None,
        }
    }
}

/// A room's settings as the arguments of `/room`.
fn rule_arguments(rules: RoomRules) -> Vec<&'static str> {
    let door = match rules.door {
        Door::Open => "open",
        Door::Invited => "invited",
    };
    let listing = match rules.listing {
        Listing::Listed => "listed",
        Listing::Hidden => "hidden",
    };
    let writers = match rules.writers {
        Writers::All => "all",
        Writers::Members => "members",
        Writers::Registered => "registered",
        Writers::Ops => "ops",
    };
    vec![door, listing, writers]
}
