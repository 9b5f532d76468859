//! Builds the snapshot for a front end from the view's state. Only the requested parts cost
//! anything.

use std::cmp::Reverse;

use chatty_core::chat::features::doors::{Door, Listing, Rules, Writers};
use chatty_core::chat::features::servers::Seen;
use chatty_core::event::Rank;

use crate::conversation::{Conversation, Standing};
use crate::model::{
    ActiveConversation, Author, ConversationId, ConversationSummary, DeliveryState, EntryId,
    EntryKind, ServerStatus, Snapshot, TimelineEntry, Viewport,
};
use crate::text::{Callers, calls, spans};
use crate::timeline::{self, Found, Window};
use crate::view::View;

/// The maximum number of names highlighted in texts, which is the size of the active room's member
/// list.
const NAMES_MAX: usize = 100;

impl View {
    /// Everything that a front end draws.
    pub fn snapshot(&self, look: &Viewport) -> Snapshot {
        Snapshot {
            me: self.client.called().to_owned(),
            chat: self.affairs.chat.clone(),
            offers_password: self.should_offer_password(),
            connection: self.troubles.standing(self.now),
            servers: self.servers_seen(),
            conversations: self.list(),
            active: self.front.and_then(|conv| self.front(conv, look)),
            clock_ms: self.clock_ms(),
        }
    }

    /// The active conversation's entry that is `by` entries after `from`, or after the start.
    /// `None` if there are too few.
    pub fn below(&self, from: Option<EntryId>, by: usize) -> Option<EntryId> {
        let lines = &self.conversations.get(&self.front?)?.lines;
        lines.below_line(from, by, |entry| self.is_wanted(entry))
    }

    pub(crate) fn is_wanted(&self, entry: &timeline::Entry) -> bool {
        entry.who.as_ref().is_none_or(|(account, _)| !self.is_ignored(*account))
    }

    fn servers_seen(&self) -> Vec<ServerStatus> {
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
        let seen = |Seen { name, is_up }: &Seen| ServerStatus {
            name: name.clone(),
            is_up: (*is_up && !self.troubles.is_cut_off()) || mine == Some(name),
            is_current: mine == Some(name),
        };
        self.servers.iter().map(seen).collect()
    }

    /// Rooms by name, then direct conversations, most recent first.
    fn list(&self) -> Vec<ConversationSummary> {
        let mut all: Vec<(&ConversationId, &Conversation)> = self.conversations.iter().collect();
        all.sort_by_cached_key(|(conv, c)| match conv {
            ConversationId::Room(_) => (0, Reverse(None), c.name.to_lowercase(), **conv),
            ConversationId::Person(_) => (1, Reverse(c.news.newest), c.name.to_lowercase(), **conv),
        });
        let entry = |(conv, c): (&ConversationId, &Conversation)| {
            let (unread, calls) = match (self.is_quiet(*conv), conv) {
                _ if self.is_seen(*conv) => (0, 0),
                (false, _) => (c.news.unread, c.news.calls),
                (true, ConversationId::Room(_)) => (0, c.news.calls),
                (true, ConversationId::Person(_)) => (0, 0),
            };
            let is_opened = self.front == Some(*conv)
                || matches!(conv, ConversationId::Room(room) if self.opened_groups.contains(room));
            ConversationSummary {
                id: *conv,
                name: c.name.clone(),
                is_private: c.door == Door::Invited,
                unread,
                mentions: calls,
                is_new: c.is_empty_group() && !is_opened,
                is_muted: self.is_muted(*conv),
                is_active: self.front == Some(*conv),
                has_draft: !c.draft.is_empty(),
            }
        };
        all.into_iter().map(entry).collect()
    }

    fn front(&self, conv: ConversationId, look: &Viewport) -> Option<ActiveConversation> {
        let c = self.conversations.get(&conv)?;
        let wanted = |entry: &timeline::Entry| self.is_wanted(entry);
        let Window { lines, older, newer } = c.lines.window(look.count, look.last, wanted);
        let callers = self.callers(conv);
        let mut lines: Vec<TimelineEntry> =
            lines.into_iter().map(|entry| self.line(entry, &callers)).collect();
        let new = self.first_new_in(c);
        let first_new = if let Found::Here(line) = new { Some(line) } else { None };
        for line in &mut lines {
            line.is_first_unread = Some(line.id) == first_new;
        }
        let has_new_above = lines.first().is_some_and(|first| match new {
            Found::Nowhere => false,
            Found::Above => true,
            Found::Here(new) => c.lines.is_above(new, first.id),
        });
        Some(ActiveConversation {
            id: conv,
            name: c.name.clone(),
            is_private: c.door == Door::Invited,
            rules: c.rules.map(rule_arguments).unwrap_or_default(),
            role: c.rank.map(Into::into),
            topic: c.topic.text().to_owned(),
            pins: c.pins,
            entries: lines,
            history: older,
            newer,
            first_unread: first_new,
            has_unread_above: has_new_above,
            members: c.crowd.clone(),
            draft: self.draft().to_owned(),
            draft_has_password: crate::grammar::password_at(self.draft()).is_some(),
            read_only_reason: self.awaits().or_else(|| self.silence(conv)),
            is_draft_pending: self.awaits().is_some(),
        })
    }

    fn line(&self, entry: &timeline::Entry, callers: &Callers) -> TimelineEntry {
        let text = match entry.kind {
            EntryKind::Message | EntryKind::Emote | EntryKind::Notice => {
                spans(&entry.text, callers)
            }
            EntryKind::Info | EntryKind::Error | EntryKind::Event => {
                spans(&entry.text, &Callers::default())
            }
        };
        let me = self.client.account();
        let who = entry.who.as_ref().map(|(account, nick)| Author {
            account: *account,
            nick: nick.clone(),
            // An outgoing message is the user's own, even before a server has confirmed the
            // account.
            is_me: Some(*account) == me || entry.state == DeliveryState::Sending,
        });
        let is_me = who.as_ref().is_some_and(|who| who.is_me);
        TimelineEntry {
            id: entry.id,
            kind: entry.kind,
            author: who,
            time_ms: entry.time_ms,
            mentions_me: !is_me && (entry.names_me || calls(&text)),
            text: text.into_iter().map(Into::into).collect(),
            delivery: entry.state.clone(),
            is_first_unread: false,
        }
    }

    /// The names to highlight in a conversation's texts.
    fn callers(&self, conv: ConversationId) -> Callers {
        let crowd = self.conversations.get(&conv).map(|c| c.crowd.people.as_slice());
        let people = crowd.unwrap_or_default().iter().take(NAMES_MAX);
        Callers::new(self.client.called(), self.words(), people.map(|person| person.nick.as_str()))
    }

    /// The nicknames to offer for completion, most recent speaker first.
    pub(crate) fn people(&self) -> Vec<&str> {
        let front = self.front.and_then(|front| self.conversations.get(&front));
        let spoke = front.into_iter().flat_map(|c| c.lines.upwards().take(200));
        let spoke = spoke.filter_map(|entry| entry.who.as_ref());
        let spoke =
            spoke.filter(|(account, _)| *account != self.me()).map(|(_, nick)| nick.as_str());
        let there = front.into_iter().flat_map(|c| &c.crowd.people).map(|p| p.nick.as_str());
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
        let rank = self.rank_in_front().unwrap_or(Rank::Member);
        crate::complete::complete(
            before,
            crate::grammar::commands(rank),
            rooms.map(|(_, c)| c.name.as_str()),
            self.people().into_iter(),
        )
    }

    /// The user's rank in the active room, or `None` if no room is active.
    pub(crate) fn rank_in_front(&self) -> Option<Rank> {
        let room = self.front.filter(|front| matches!(front, ConversationId::Room(_)))?;
        // If the server does not report a rank, offer everything.
        Some(self.conversations.get(&room)?.rank.unwrap_or(Rank::Founder))
    }

    /// Why the user cannot post in a conversation now, if they cannot.
    pub(crate) fn silence(&self, conv: ConversationId) -> Option<String> {
        let silence = &self.conversations.get(&conv)?.silence;
        self.out_of(conv).or_else(|| (!silence.is_empty()).then(|| silence.clone()))
    }

    /// Why the user is no longer in a room, if they are not.
    pub(crate) fn out_of(&self, conv: ConversationId) -> Option<String> {
        match &self.conversations.get(&conv)?.standing {
            Standing::Out(why) => Some(why.clone()),
            _ => None,
        }
    }
}

/// A room's settings as the arguments of `/room`.
fn rule_arguments(rules: Rules) -> Vec<&'static str> {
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
