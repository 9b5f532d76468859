//! Builds the [`Snapshot`] that a front end draws, from the view's state.
//!
//! Nothing is built until the front end asks, and of the timeline only the entries in its [`Viewport`] are.

mod attention;
mod messages;
mod panel;

use std::cmp::Reverse;

use chatty_protocol::event::Rank;
use chatty_protocol::features::room::flags::archived_reason;
use chatty_protocol::features::room::policy::{Door, Listing, RoomRules, Writers};
use chatty_protocol::features::timeline::conversations::UNREAD_COUNT_MAX;
use chatty_protocol::types::content::Kind;

use crate::commands::{completion, grammar};
use crate::conversations::divider::first_unread_in;
use crate::conversations::state::{Conversation, UnreadCounts};
use crate::conversations::timeline::{EntryLocation, NewerEntries, RawEntry, Window};
use crate::model::{
    ActiveConversation, AppsState, Author, CallEnding, ChatSummary, ConversationId,
    ConversationSummary, EntryId, EntryKind, HistoryState, PlansState, SearchState, Snapshot,
    TimelineEntry, Viewport,
};
use crate::quotations::Sources;
use crate::text::{MentionMatcher, Span, mentions_me, spans};
use crate::translation::translate;
use crate::view::View;

/// The counts that the sidebar shows beside a conversation.
#[derive(Default)]
struct SidebarCounts {
    unread: u8,
    mentions: u8,
}

impl View {
    /// Everything that a front end draws.
    pub fn snapshot(&self, viewport: &Viewport) -> Snapshot {
        Snapshot { conversations: self.conversation_list(), ..self.snapshot_without_list(viewport) }
    }

    /// The snapshot without [`Self::conversation_list`], whose cost grows with the number of rooms.
    pub fn snapshot_without_list(&self, viewport: &Viewport) -> Snapshot {
        Snapshot {
            me: self.session.client().called().to_owned(),
            chat: ChatSummary {
                external: self.session.external,
                ..self.account.state().chat.clone()
            },
            offers_password: self.account.should_offer_password(),
            identity_offer: self.account.claim.render(),
            renewal: self.account.renewal(self.session.clock_ms()),
            connection: self.session.connection_state(),
            is_cut_off: self.session.is_cut_off(),
            servers: self.session.server_statuses(),
            sites_away: self.session.sites_away(),
            problems: self.account.state().problems.clone(),
            conversations: Vec::new(),
            active: self.render_active(viewport),
            search: self.render_search(),
            clock_ms: self.session.clock_ms(),
            push: self.push.render(&self.session),
            calls: self.calls.render(&self.preferences, &self.conversations, &self.session),
            apps: self.render_apps(),
            plans: self.render_plans(),
            reports: self.reports.render(&self.messages, &self.session),
            email: self.account.state().email.clone(),
            user_groups: self.user_groups.clone(),
            paging: self.paging.state.clone(),
            uploads: self.files.render_uploads(),
            upload_checks: self.files.uploads.checks().to_vec(),
            activity: self.render_activity(),
            rooms: self.rooms.render(),
            prompts: self.prompts.render(&self.conversations),
            unread: if viewport.count == 0 { Vec::new() } else { self.render_unread() },
            requires_invitation: self.rooms.requires_invitation,
            are_files_off: self.files.are_off,
        }
    }

    fn render_apps(&self) -> AppsState {
        let statuses = self.typists.statuses_in(self.conversations.active_id(), &self.preferences);
        AppsState { statuses, ..self.apps.render(&self.composer, &self.conversations) }
    }

    fn render_search(&self) -> Option<SearchState> {
        let mut search = self.search.render(&self.preferences)?;
        for hit in &mut search.hits {
            self.rooms.apply_title(hit.conversation, &mut hit.name, &self.session);
            hit.author.is_external = self.people.is_external(hit.author.account);
        }
        Some(search)
    }

    fn render_plans(&self) -> Option<PlansState> {
        let mut plans = self.plans.render(&self.messages, &self.conversations, &self.session)?;
        for item in &mut plans.reminders {
            item.text = crate::plans::shown_text(item, &self.preferences);
        }

        let reminders = plans.reminders.iter_mut().map(|item| (item.conversation, &mut item.name));
        let scheduled = plans.scheduled.iter_mut().map(|item| (item.conversation, &mut item.name));
        let drafts = plans.drafts.iter_mut().map(|item| (item.conversation, &mut item.name));
        for (conv, name) in reminders.chain(scheduled).chain(drafts) {
            self.rooms.apply_title(conv, name, &self.session);
        }
        Some(plans)
    }

    /// The active conversation's entry that is `by` entries after `from`, or after the start.
    /// `None` if there are too few.
    pub fn below(&self, from: Option<EntryId>, by: usize) -> Option<EntryId> {
        let timeline = &self.conversations.active()?.timeline;
        timeline.entry_after(from, by, |entry| self.preferences.is_wanted(entry))
    }

    /// The conversations in the sidebar's order: rooms by name, then direct conversations, most recent first. Dormant
    /// ones, which have only old imported messages, come last.
    pub fn conversation_list(&self) -> Vec<ConversationSummary> {
        let imported = &self.session.imported;
        let mut listed: Vec<(&ConversationId, &Conversation)> = self.conversations.iter().collect();
        listed.retain(|(conv, conversation)| self.belongs_in_list(**conv, conversation));
        listed.sort_by_cached_key(|(conv, conversation)| {
            let name = conversation.name.to_lowercase();
            let is_sorted_by_name = matches!(conv, ConversationId::Room(_))
                && !conv.is_group_conversation()
                && imported.state(**conv).is_none();
            if is_sorted_by_name {
                (0, Reverse(None), name, **conv)
            } else {
                (1, Reverse(conversation.counts.newest), name, **conv)
            }
        });

        let dormant = imported.dormant(&self.conversations);
        let mut summaries: Vec<ConversationSummary> = listed
            .into_iter()
            .map(|(conv, conversation)| self.summarize(*conv, conversation, dormant.contains(conv)))
            .collect();
        summaries.sort_by_key(|summary| summary.is_dormant);
        summaries
    }

    fn belongs_in_list(&self, conv: ConversationId, conversation: &Conversation) -> bool {
        // An imported room's messages may be shown as the history of a direct conversation instead.
        if self.session.imported.shown_in(conv).is_some() {
            return false;
        }

        // A room that never opened is only on screen to show why the user couldn't join.
        let is_failed_join = self.prompts.is_wanted
            && conversation.was_never_opened()
            && !conversation.has_unsent_text();
        !is_failed_join
    }

    /// A conversation's row in the sidebar. With `may_be_dormant`, the row is dormant unless the user has a use for it.
    fn summarize(
        &self,
        conv: ConversationId,
        conversation: &Conversation,
        may_be_dormant: bool,
    ) -> ConversationSummary {
        let group = self.rooms.group(conv, &self.session);
        let SidebarCounts { unread, mentions } =
            self.sidebar_counts(conv, conversation, group.is_some());

        let is_active = self.conversations.active_id() == Some(conv);
        let was_opened = is_active
            || matches!(conv, ConversationId::Room(room) if self.conversations.opened_groups().contains(&room));
        let is_archived = self.rooms.is_archived(conv);
        let is_imported = self.session.imported.state(conv).is_some();
        let is_favourite = self.rooms.is_favourite(conv, &self.session);
        let is_used = is_favourite || unread > 0 || !conversation.draft.is_empty() || is_active;

        ConversationSummary {
            id: conv,
            name: conversation.name.clone(),
            is_private: conversation.join_policy == Door::Invited,
            unread,
            mentions,
            is_new: conversation.is_empty_group() && !was_opened && !is_imported,
            is_muted: self.preferences.is_muted(conv, &self.session),
            is_active,
            has_draft: conversation.has_unsent_text(),
            is_favourite,
            is_archived,
            group,
            full_name: match conv {
                ConversationId::Person(account) => {
                    self.people.full_name(account).map(str::to_owned)
                }
                ConversationId::Room(_) => None,
            },
            can_add_people: !is_archived && conversation.lets_user_add_people(&self.session),
            section: self.rooms.section(conv),
            external_members: self.rooms.external_members(conv),
            is_imported,
            is_dormant: may_be_dormant && !is_used,
        }
    }

    fn sidebar_counts(
        &self,
        conv: ConversationId,
        conversation: &Conversation,
        is_group: bool,
    ) -> SidebarCounts {
        if self.rooms.is_archived(conv) {
            return SidebarCounts::default();
        }

        let UnreadCounts { unread, mentions, .. } = conversation.counts;
        let counts = if self.is_being_read(conv, conversation) {
            (0, 0)
        } else if self.preferences.is_silenced(conv, &self.session) {
            // A muted room still shows its mentions.
            match conv {
                ConversationId::Room(_) => (0, mentions),
                ConversationId::Person(_) => (0, 0),
            }
        } else {
            let in_history = self.unread_in_history(conv);
            let total = |count: u8| count.saturating_add(in_history).min(UNREAD_COUNT_MAX);
            (total(unread), total(mentions))
        };
        let (unread, mentions) = self.attention.items.add_to_counts(conv, counts, &self.session);

        // If every message of a group notifies the user, each counts as a mention, like a direct message.
        let counts_every_message = is_group && self.preferences.notifies_all(conv, &self.session);
        let mentions = if counts_every_message { mentions.max(unread) } else { mentions };
        SidebarCounts { unread, mentions }
    }

    /// The active conversation with the entries in the viewport, or `None` if no conversation is active.
    fn render_active(&self, viewport: &Viewport) -> Option<ActiveConversation> {
        let conv = self.conversations.active_id()?;
        let conversation = self.conversations.get(&conv)?;
        let timeline = &conversation.timeline;

        let window = self.window_in_viewport(conversation, viewport);
        let matcher = self.preferences.highlight_names(conv, &self.conversations, &self.session);
        let mut entries: Vec<TimelineEntry> = window
            .lines
            .into_iter()
            .map(|entry| self.render_entry(conv, entry, &matcher))
            .collect();

        let unread_start = first_unread_in(conversation, &self.preferences, &self.session);
        let first_unread = if let EntryLocation::Here(id) = unread_start { Some(id) } else { None };
        for shown in &mut entries {
            shown.is_first_unread = Some(shown.id) == first_unread;
        }
        let has_unread_above = entries.first().is_some_and(|top| match unread_start {
            EntryLocation::Nowhere => false,
            EntryLocation::OlderEntries => true,
            EntryLocation::Here(id) => timeline.is_above(id, top.id),
        });

        let rank = self.effective_rank(conv, conversation);
        let can_moderate = self.can_moderate(conv, rank);
        let is_archived = self.rooms.is_archived(conv);
        let draft = self.composer.draft(&self.conversations);

        Some(ActiveConversation {
            id: conv,
            name: conversation.name.clone(),
            is_private: conversation.join_policy == Door::Invited,
            is_group_conversation: conv.is_group_conversation(),
            rules: conversation.rules.map(rule_arguments).unwrap_or_default(),
            role: rank.map(Into::into),
            topic: conversation.topic.text().to_owned(),
            pins: conversation.pins,
            entries,
            history: window.older,
            newer: window.newer,
            has_unloaded_newer: timeline.has_unloaded_newer(),
            focus: self.navigation.focused().filter(|focus| timeline.get(focus.entry).is_some()),
            thread: self.render_thread(conv, conversation, &matcher),
            typing: self.typists.typing_in(conv, &self.preferences),
            composer_mode: self.render_composer_mode(conv),
            first_unread,
            has_unread_above,
            members: self.people.labelled(conversation.members.clone()),
            peer: match conv {
                ConversationId::Person(account) => self.people.profile(account, &self.session),
                ConversationId::Room(_) => None,
            },
            draft: draft.to_owned(),
            draft_has_password: grammar::password_at(draft).is_some(),
            read_only_reason: self.reason_not_to_send(conv),
            is_draft_pending: self.composer.awaits().is_some(),
            notifies_all: self.preferences.notifies_all(conv, &self.session),
            is_draft_urgent: conversation.is_draft_urgent,
            restricts_room_mentions: self.attention.rules.is_restricted(conv),
            unread: self.unread_in_active(conv, conversation),
            is_favourite: self.rooms.is_favourite(conv, &self.session),
            is_archived,
            group: self.rooms.group(conv, &self.session),
            can_add_people: self.rooms.can_add_people(conv, &self.conversations, &self.session),
            can_archive: can_moderate,
            can_pin: can_moderate && !is_archived,
            added_by: self.rooms.added_by(conv),
            add_offer: self.rooms.offer.users_in(conv, &self.conversations),
            panel: self.render_panel(conv, conversation, &matcher),
        })
    }

    /// The entries that a viewport shows, and what is above and below them.
    fn window_in_viewport<'a>(
        &self,
        conversation: &'a Conversation,
        viewport: &Viewport,
    ) -> Window<'a> {
        // The loaded entries are about to be replaced by the page with the first unread one.
        if self.navigation.is_loading_first_unread() && self.session.can_use_activity() {
            return Window { lines: Vec::new(), older: HistoryState::Loading, newer: 0 };
        }

        let timeline = &conversation.timeline;
        let mut window = timeline
            .window(viewport.count, viewport.last, |entry| self.preferences.is_wanted(entry));
        let is_reloading =
            window.older == HistoryState::Unloaded && timeline.below() == NewerEntries::Loading;
        if is_reloading {
            window.older = HistoryState::Loading;
        }
        window
    }

    /// The user's rank in a conversation, or `None` if it is unknown.
    fn effective_rank(&self, conv: ConversationId, conversation: &Conversation) -> Option<Rank> {
        // Administrators also moderate the public rooms that they haven't joined. For the owner, see `can_moderate`.
        let chat = &self.account.state().chat;
        let is_public_room =
            matches!(conv, ConversationId::Room(_)) && conversation.join_policy == Door::Open;
        let administers = is_public_room && chat.can_administer && !chat.is_owner;
        conversation.rank.or(administers.then_some(Rank::Op))
    }

    /// Whether the user moderates a conversation in which they have this rank. The owner does so at any rank.
    fn can_moderate(&self, conv: ConversationId, rank: Option<Rank>) -> bool {
        matches!(conv, ConversationId::Room(_))
            && !conv.is_group_conversation()
            && (rank >= Some(Rank::Op) || self.account.state().chat.is_owner)
            && self.conversations.removal_reason(conv).is_none()
    }

    /// Why the user can't send messages to a conversation now, if they can't.
    fn reason_not_to_send(&self, conv: ConversationId) -> Option<String> {
        if let Some(awaited) = self.composer.awaits() {
            return Some(awaited);
        }
        if self.rooms.is_archived(conv) {
            return Some(translate(&archived_reason()));
        }
        self.conversations.read_only_reason(conv).or_else(|| self.waiting_reason(conv))
    }

    /// An entry as a front end shows it. `matcher` has the names to highlight in its text.
    pub(super) fn render_entry(
        &self,
        conv: ConversationId,
        entry: &RawEntry,
        matcher: &MentionMatcher,
    ) -> TimelineEntry {
        let (entry, pending) = self.session.with_queued_changes(conv, entry);
        let entry = self.with_current_nicks(conv, entry);
        let entry = entry.as_ref();

        // An entry that mentions user groups needs a matcher of its own, which highlights their names too.
        let groups = mentioned_groups(entry);
        let has_groups = !groups.is_empty();
        let matcher_with_groups = has_groups.then(|| {
            self.preferences.highlight_names_and(&groups, conv, &self.conversations, &self.session)
        });
        let matcher = matcher_with_groups.as_ref().unwrap_or(matcher);
        let plain = self.plain_spans(conv, entry, matcher);

        let author = self.session.author_of(entry).map(|author| Author {
            is_external: self.people.is_external(author.account),
            ..author
        });
        let is_own = author.as_ref().is_some_and(|author| author.is_me);
        let is_mention = !is_own && (entry.mentions_me || mentions_me(&plain));
        let (text, unformatted) = match &entry.markup {
            Some(markup) => (markup.spans(matcher), markup.has_styles().then_some(plain)),
            None => (plain.into_iter().map(Into::into).collect(), None),
        };
        let is_call = entry.message_kind == Kind::Call;

        let mut shown = TimelineEntry {
            id: entry.id,
            kind: entry.kind,
            membership: entry.membership,
            target: entry
                .target
                .as_deref()
                .map(|(account, nick)| Author::new(*account, nick, *account == self.session.me())),
            author,
            time_ms: entry.time_ms,
            mentions_me: is_mention,
            text,
            rich_text: entry.markup.as_ref().and_then(|markup| markup.rich_spans(matcher)),
            unformatted,
            pending,
            summary: (entry.message_kind != Kind::Text).then(|| entry.preview()),
            is_call,
            call_ending: if is_call { CallEnding::in_text(&entry.text) } else { None },
            app: self.apps.render_entry(entry, matcher),
            groups: has_groups.then_some(groups),
            file: self.files.render(conv, entry, &self.session),
            ..TimelineEntry::default()
        };

        shown.set_delivery(entry.state.clone());
        if entry.file.is_some() {
            shown.unformatted = Some(spans(&entry.labelled(&entry.text), matcher));
        }
        self.add_feature_details(conv, entry, matcher, &mut shown);
        shown
    }

    /// An entry's text without any markup applied. Only messages have names highlighted.
    fn plain_spans(
        &self,
        conv: ConversationId,
        entry: &RawEntry,
        matcher: &MentionMatcher,
    ) -> Vec<Span> {
        match entry.kind {
            EntryKind::Message | EntryKind::Emote | EntryKind::Notice => {
                spans(&entry.text, matcher)
            }
            EntryKind::Info | EntryKind::Error | EntryKind::Event => {
                let pins = self.pins_text(conv, entry.id);
                spans(pins.as_ref().unwrap_or(&entry.text), &MentionMatcher::default())
            }
        }
    }

    /// Lets each feature add its part to a rendered entry.
    fn add_feature_details(
        &self,
        conv: ConversationId,
        entry: &RawEntry,
        matcher: &MentionMatcher,
        shown: &mut TimelineEntry,
    ) {
        self.add_message_details(conv, entry, shown);
        self.add_attention(conv, entry, shown);

        let loaded =
            self.conversations.get(&conv).into_iter().flat_map(|room| room.timeline.newest_first());
        crate::paging::render(entry, loaded, self.session.me(), shown);
        self.add_mentioned(entry, shown);
        self.polls.render(conv, entry, matcher, shown, &self.session);

        let sources = Sources {
            files: &self.files,
            messages: &self.messages,
            people: &self.people,
            preferences: &self.preferences,
            conversations: &self.conversations,
            session: &self.session,
        };
        self.quotations.render(entry, shown, &sources);

        shown.reminder_ms = entry.message().and_then(|message| {
            self.plans.reminder_ms(self.session.identity(conv, message), &self.session)
        });
    }

    /// The current text of a note, if it is the list of pinned messages.
    fn pins_text(&self, conv: ConversationId, note: EntryId) -> Option<String> {
        let conversation = self.conversations.get(&conv)?;
        let (_, pinned) = conversation.pins_note.as_ref().filter(|(id, _)| *id == note)?;
        let pinned = pinned.iter().filter_map(|message| conversation.message(*message));
        Some(crate::commands::format::pinned(&pinned.collect::<Vec<_>>()))
    }

    /// The completions for the word before the cursor, most likely first.
    pub fn complete(&self, before: &str) -> Vec<String> {
        let room_names = self
            .conversations
            .iter()
            .filter(|(conv, _)| self.is_known_by_name(**conv))
            .map(|(_, room)| room.name.as_str());
        let rank = self.conversations.rank_in_active().unwrap_or(Rank::Member);
        let mut completions = completion::complete(
            before,
            grammar::commands(rank),
            room_names,
            self.conversations.completion_names(&self.session).into_iter(),
        );

        completions.extend(self.apps.complete(before));
        completions.extend(self.complete_user_group(before));
        if self.session.has_activity() && grammar::password_at(before).is_none() {
            completions.extend(self.attention.rules.complete(before, &self.conversations));
        }
        completions
    }

    /// Whether a conversation is a room whose name the user knows. Groups and imported conversations have generated names.
    fn is_known_by_name(&self, conv: ConversationId) -> bool {
        matches!(conv, ConversationId::Room(_))
            && self.rooms.group(conv, &self.session).is_none()
            && self.session.imported.state(conv).is_none()
    }
}

/// The names of the user groups that an entry mentions.
fn mentioned_groups(entry: &RawEntry) -> Vec<String> {
    let names = entry.attention.groups.iter().map(|group| group.name.clone());
    names.filter(|name| !name.is_empty()).collect()
}

/// A room's settings as the arguments of `/room`.
fn rule_arguments(rules: RoomRules) -> Vec<&'static str> {
    let join_policy = match rules.door {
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

    vec![join_policy, listing, writers]
}
