//! Builds the [`Snapshot`] that a front end draws, and the completions for its composer.
//!
//! Nothing is built until the front end asks, and only the timeline entries in its [`Viewport`] are
//! rendered. To *render* is to turn the view's state into the types of `crate::model`: a stored
//! [`RawEntry`], for example, becomes a [`TimelineEntry`]. Most parts of the view render their own
//! state. This module puts the results together, and fills in whatever depends on several parts.
//!
//! Terms:
//! - A *note* is a timeline entry that only this client has, such as the output of a command.
//! - A *group conversation* is a room that users see as direct messages between three or more
//!   people. A *user group* is unrelated: it is a set of users who can be mentioned by one `@name`.
//! - An *imported conversation* is a room that holds direct messages imported from another chat.
//!   Like a group conversation, it has a generated name, which `Rooms::apply_title` replaces with
//!   the names of its members.
//! - *Activity* is the feature that tracks the user's mentions, threads and saved messages. It is
//!   on only if both the front end and the server support it.

mod attention;
mod messages;
mod panel;
mod search;

use std::cmp::Reverse;

use chatty_protocol::event::Rank;
use chatty_protocol::features::room::flags::archived_reason;
use chatty_protocol::features::room::policy::{Door, Listing, RoomRules, Writers};
use chatty_protocol::features::timeline::conversations::UNREAD_COUNT_MAX;
use chatty_protocol::session::Mode;
use chatty_protocol::time::Key;
use chatty_protocol::types::content::Kind;

use crate::commands::{completion, grammar};
use crate::conversations::divider::first_unread_in;
use crate::conversations::state::{Conversation, ConversationStatus, UnreadCounts};
use crate::conversations::timeline::{EntryLocation, NewerEntries, RawEntry, Window};
use crate::model::{
    ActiveConversation, AppsState, Author, CallEnding, ChatSummary, ConversationId,
    ConversationSummary, EntryId, EntryKind, HistoryState, MemberList, PlansState, Snapshot,
    TimelineEntry, Viewport,
};
use crate::quotations::Sources;
use crate::text::{MentionMatcher, Span, mentions_me, spans};
use crate::tr;
use crate::translation::translate;
use crate::view::View;

/// The counts that the sidebar shows beside a conversation.
#[derive(Default)]
struct SidebarCounts {
    unread: u8,
    mentions: u8,
}

/// The first criterion by which the sidebar is sorted. Ties are broken by name.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum SidebarOrder {
    /// An ordinary room. These come first, and all tie.
    Room,
    /// A direct, group or imported conversation, with the key of its newest message. The most
    /// recent comes first, and those without a key come last.
    Direct(Reverse<Option<Key>>),
}

impl View {
    /// Everything that a front end draws.
    pub fn snapshot(&self, viewport: &Viewport) -> Snapshot {
        Snapshot { conversations: self.conversation_list(), ..self.snapshot_without_list(viewport) }
    }

    /// The snapshot with an empty list of conversations. That saves the cost of
    /// [`Self::conversation_list`], which grows with the number of rooms.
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
            search: self.render_search(viewport),
            clock_ms: self.session.clock_ms(),
            push: self.push.render(&self.session),
            calls: self.calls.render(&self.preferences, &self.conversations, &self.session),
            apps: self.render_apps(),
            plans: self.render_plans(),
            reports: self.reports.render(&self.messages, &self.session),
            email: self.account.state().email.clone(),
            user_groups: self.user_groups.clone(),
            paging: self.paging.render(&self.preferences),
            uploads: self.files.render_uploads(),
            upload_checks: self.files.uploads.checks().to_vec(),
            activity: self.render_activity(),
            rooms: self.rooms.render(),
            prompts: self.prompts.render(&self.conversations),
            // A caller that asks for no timeline entries gets no previews of unread ones either.
            unread: if viewport.count == 0 { Vec::new() } else { self.render_unread() },
            requires_invitation: self.rooms.requires_invitation,
            are_files_off: self.files.are_off,
        }
    }

    /// The state of the apps, with their statuses in the active conversation. `typists` tracks
    /// those statuses along with the users who are typing.
    fn render_apps(&self) -> AppsState {
        let conv = self.conversations.active_id();
        let statuses = self.typists.statuses_in(conv, None, &self.preferences);

        let open_thread = self.conversations.active().and_then(|active| active.thread.as_ref());
        let thread_statuses = match open_thread {
            Some(thread) => self.typists.statuses_in(conv, Some(thread.root), &self.preferences),
            None => Vec::new(),
        };
        AppsState {
            statuses,
            thread_statuses,
            ..self.apps.render(&self.composer, &self.conversations)
        }
    }

    /// The user's *plans*, which are their reminders and scheduled messages, and their drafts.
    /// `None` until the plans are loaded.
    fn render_plans(&self) -> Option<PlansState> {
        let mut plans = self.plans.render(&self.messages, &self.conversations, &self.session)?;
        for item in &mut plans.reminders {
            if let Some(entry) = self.plans.mentioning.get(&item.link) {
                item.text = self.current_nicks().apply(entry).preview();
            }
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

    /// The entry that is `by` entries after `from` in the active conversation, not counting hidden
    /// ones. Without `from`, the count starts at the top of the loaded timeline. `None` if there
    /// are too few entries.
    pub fn below(&self, from: Option<EntryId>, by: usize) -> Option<EntryId> {
        let timeline = &self.conversations.active()?.timeline;
        timeline.entry_after(from, by, |entry| self.preferences.is_wanted(entry))
    }

    /// The conversations in the sidebar's order: rooms by name, then direct, group and imported
    /// conversations, most recent first. *Dormant* conversations, which the sidebar leaves out,
    /// come last.
    pub fn conversation_list(&self) -> Vec<ConversationSummary> {
        let imported = &self.session.imported;
        let mut listed: Vec<(&ConversationId, &Conversation)> = self.conversations.iter().collect();
        listed.retain(|(conv, conversation)| self.belongs_in_list(**conv, conversation));
        listed.sort_by_cached_key(|(conv, conversation)| {
            let is_ordinary_room = matches!(conv, ConversationId::Room(_))
                && !conv.is_group_conversation()
                && imported.state(**conv).is_none();
            let order = if is_ordinary_room {
                SidebarOrder::Room
            } else {
                SidebarOrder::Direct(Reverse(conversation.counts.newest))
            };
            (order, conversation.name.to_lowercase(), **conv)
        });

        let dormant = imported.dormant(&self.conversations);
        let mut summaries: Vec<ConversationSummary> = listed
            .into_iter()
            .map(|(conv, conversation)| self.summarize(*conv, conversation, dormant.contains(conv)))
            .collect();
        summaries.extend(self.conversations.closed().filter_map(|conv| self.closed_group(conv)));

        // The sort is stable, so it only moves the dormant conversations to the end.
        summaries.sort_by_key(|summary| summary.is_dormant);
        summaries
    }

    /// The dormant row by which the user can find a closed group conversation. A closed direct
    /// conversation needs none, because the other user can be found.
    fn closed_group(&self, conv: ConversationId) -> Option<ConversationSummary> {
        let name = self.conversations.closed_group_name(conv)?;
        let others = self.rooms.group(conv, &self.session)?;
        Some(ConversationSummary {
            id: conv,
            name: name.to_owned(),
            is_private: true,
            group: Some(others),
            is_dormant: true,
            ..ConversationSummary::default()
        })
    }

    /// Whether a conversation has a row in the sidebar.
    fn belongs_in_list(&self, conv: ConversationId, conversation: &Conversation) -> bool {
        // Some imported conversations are shown as the earlier history of a direct conversation.
        if self.session.imported.shown_in(conv).is_some() {
            return false;
        }

        // A room that never opened is only on screen to show why the user couldn't join. A front
        // end with prompts, which shows failures outside the timeline, gives it no row unless it
        // holds text that the user wrote.
        let has_prompts = self.prompts.is_wanted;
        let is_failed_join =
            has_prompts && conversation.was_never_opened() && !conversation.has_unsent_text();
        !is_failed_join
    }

    /// A conversation's row in the sidebar. `may_be_dormant` says that the conversation has only
    /// old imported messages. The row is then dormant, unless the conversation is in use.
    fn summarize(
        &self,
        conv: ConversationId,
        conversation: &Conversation,
        may_be_dormant: bool,
    ) -> ConversationSummary {
        // The other members, if this is a group conversation or an imported one.
        let group = self.rooms.group(conv, &self.session);
        let SidebarCounts { unread, mentions } =
            self.sidebar_counts(conv, conversation, group.is_some());

        let is_active = self.conversations.active_id() == Some(conv);
        let was_opened = match conv {
            ConversationId::Room(room) => {
                is_active || self.conversations.opened_groups().contains(&room)
            }
            ConversationId::Person(_) => is_active,
        };
        let is_archived = self.rooms.is_archived(conv);
        let is_imported = self.session.imported.state(conv).is_some();
        let is_favourite = self.rooms.is_favourite(conv, &self.session);
        let is_in_use = is_favourite || unread > 0 || !conversation.draft.is_empty() || is_active;
        let is_hidden_by_block =
            self.preferences.is_with_ignored(conv) && !is_active && !conversation.has_unsent_text();

        ConversationSummary {
            id: conv,
            name: self.snapshot_name(conv, conversation),
            is_private: conversation.join_policy == Door::Invited,
            unread,
            mentions,
            is_new: conversation.is_empty_group() && !was_opened && !is_imported,
            is_muted: self.preferences.is_muted(conv, &self.session),
            is_active,
            has_draft: conversation.has_unsent_text(),
            is_favourite,
            is_archived,
            is_read_only: self.conversations.read_only_reason(conv).is_some(),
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
            is_dormant: is_hidden_by_block || (may_be_dormant && !is_in_use),
            is_removed: matches!(conversation.status, ConversationStatus::Removed(_)),
        }
    }

    /// A conversation's name in a snapshot. Front ends name a group conversation by its members, so
    /// one whose members are unknown needs a title here. The user may have lost access to it.
    fn snapshot_name(&self, conv: ConversationId, conversation: &Conversation) -> String {
        if conv.is_group_conversation() && self.rooms.group(conv, &self.session).is_none() {
            self.rooms.title(conv, &conversation.name, &self.session)
        } else {
            conversation.name.clone()
        }
    }

    /// The numbers of unread messages and mentions in a conversation's row. `is_group` is true for
    /// a group conversation or an imported one.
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
            SidebarCounts::default()
        } else if self.preferences.is_silenced(conv, &self.session) {
            // The conversation is muted, or is with an ignored user. A muted room still shows its
            // mentions.
            match conv {
                ConversationId::Room(_) => SidebarCounts { unread: 0, mentions },
                ConversationId::Person(_) => SidebarCounts::default(),
            }
        } else {
            // Older clients may send to the imported conversation that is this one's earlier
            // history. Those are direct messages, so they also count as mentions.
            let in_history = self.unread_in_history(conv);
            let total = |count: u8| count.saturating_add(in_history).min(UNREAD_COUNT_MAX);
            let here = self.attention.here.count(conv, conversation, self.messages.deleted());
            SidebarCounts { unread: total(unread), mentions: total(mentions.saturating_add(here)) }
        };

        // Activity adds its unread mentions and threads, and the messages marked as unread.
        let counts = (counts.unread, counts.mentions);
        let (unread, mentions) = self.attention.items.add_to_counts(conv, counts, &self.session);

        // If every message of a group conversation notifies the user, each counts as a mention,
        // like a direct message.
        let counts_every_message = is_group && self.preferences.notifies_all(conv, &self.session);
        let mentions = if counts_every_message { mentions.max(unread) } else { mentions };
        SidebarCounts { unread, mentions }
    }

    /// The active conversation with the entries in the viewport, or `None` if no conversation is
    /// active.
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

        // The first unread entry may be in the viewport, above it, or not even loaded.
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

        // The focus is the entry to which the user last jumped. It counts only while it is loaded.
        let focus = self.navigation.focused().filter(|focus| timeline.get(focus.entry).is_some());

        // Servers send no member list to a user who is out of the room, so the last one is stale.
        let is_removed = matches!(conversation.status, ConversationStatus::Removed(_));
        let members = if is_removed { MemberList::default() } else { conversation.members.clone() };

        Some(ActiveConversation {
            id: conv,
            name: self.snapshot_name(conv, conversation),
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
            focus,
            thread: self.render_thread(conv, conversation, &matcher),
            typing: self.typists.typing_in(
                conv,
                conversation.thread.as_ref().map(|thread| thread.root),
                &self.preferences,
            ),
            composer_mode: self.render_composer_mode(conv),
            first_unread,
            has_unread_above,
            members: self.people.labelled(members),
            peer: match conv {
                ConversationId::Person(account) => self.people.profile(account, &self.session),
                ConversationId::Room(_) => None,
            },
            is_peer_blocked: self.preferences.is_with_ignored(conv),
            is_joining: conversation.status == ConversationStatus::Opening
                && conversation.mode == Mode::Join,
            is_removed,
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

        // While the newest page loads in place of these entries, show the history as loading too.
        let is_reloading =
            window.older == HistoryState::Unloaded && timeline.below() == NewerEntries::Loading;
        if is_reloading {
            window.older = HistoryState::Loading;
        }
        window
    }

    /// The user's rank in a conversation, or `None` if it is unknown.
    fn effective_rank(&self, conv: ConversationId, conversation: &Conversation) -> Option<Rank> {
        // Administrators also moderate the public rooms that they haven't joined. The owner gets no
        // rank here, because `can_moderate` allows them at any rank.
        let chat = &self.account.state().chat;
        let is_public_room =
            matches!(conv, ConversationId::Room(_)) && conversation.join_policy == Door::Open;
        let administers = is_public_room && chat.can_administer && !chat.is_owner;
        conversation.rank.or(administers.then_some(Rank::Op))
    }

    /// Whether the user moderates a conversation in which they have this rank. The cluster's owner
    /// does so at any rank.
    fn can_moderate(&self, conv: ConversationId, rank: Option<Rank>) -> bool {
        let is_moderator = rank.is_some_and(|rank| rank >= Rank::Op);
        matches!(conv, ConversationId::Room(_))
            && !conv.is_group_conversation()
            && (is_moderator || self.account.state().chat.is_owner)
            && self.conversations.removal_reason(conv).is_none()
    }

    /// Why the user can't send messages to a conversation now, if they can't.
    fn reason_not_to_send(&self, conv: ConversationId) -> Option<String> {
        // A user lookup or a login is in progress. The text is, for example, "Looking for ann".
        if let Some(progress) = self.composer.awaits() {
            return Some(progress);
        }
        if self.rooms.is_archived(conv) {
            return Some(translate(&archived_reason()));
        }
        // A note in the timeline has the cause, which can be too long for the composer.
        if self.conversations.removal_reason(conv).is_some() {
            return Some(tr!("view-no-longer-in-room", "You are no longer in this room"));
        }

        // `waiting_reason` applies if the other user of an imported conversation hasn't joined yet.
        self.conversations.read_only_reason(conv).or_else(|| self.waiting_reason(conv))
    }

    /// An entry as a front end shows it. `matcher` has the names to highlight in its text.
    pub(super) fn render_entry(
        &self,
        conv: ConversationId,
        entry: &RawEntry,
        matcher: &MentionMatcher,
    ) -> TimelineEntry {
        // Show the entry with the user's changes that no server has confirmed yet, and with the
        // current nicknames of the users whom it mentions.
        let (entry, pending) = self.session.with_queued_changes(conv, entry);
        let mut entry = self.current_nicks().apply(&entry);

        // The stored text of a call's ending is worded for a call to one user.
        let is_call = entry.message_kind == Kind::Call;
        let call_ending = if is_call { CallEnding::in_text(&entry.text) } else { None };
        if call_ending.is_some() && matches!(conv, ConversationId::Room(_)) {
            entry.to_mut().word_call_ending_for_room();
        }
        let entry = entry.as_ref();

        // An entry that mentions user groups needs a matcher of its own, which highlights their
        // names too.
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

        // `text` is formatted. `unformatted` leaves the markup as it was typed, for the front ends
        // that use the types in `crate::released`. It is `None` if the text has no styles.
        let (text, unformatted) = match &entry.markup {
            Some(markup) => (markup.spans(matcher), markup.has_styles().then_some(plain)),
            None => (plain.into_iter().map(Into::into).collect(), None),
        };

        // The user whom a moderator's event is about, such as the one who was banned.
        let target = entry
            .target
            .as_deref()
            .map(|(account, nick)| Author::new(*account, nick, *account == self.session.me()));

        let mut shown = TimelineEntry {
            id: entry.id,
            kind: entry.kind,
            membership: entry.membership,
            target,
            author,
            time_ms: entry.time_ms,
            mentions_me: is_mention,
            text,
            rich_text: entry.markup.as_ref().and_then(|markup| markup.rich_spans(matcher)),
            unformatted,
            pending,
            summary: (entry.message_kind != Kind::Text).then(|| entry.preview()),
            is_call,
            call_ending,
            call_in: is_call.then_some(conv),
            app: self.apps.render_entry(entry, matcher),
            groups: has_groups.then_some(groups),
            file: self.files.render(conv, entry, &self.session),
            ..TimelineEntry::default()
        };

        shown.set_delivery(entry.state.clone());
        if entry.file.is_some() {
            // The unformatted text starts with the file's label.
            shown.unformatted = Some(spans(&entry.labelled(&entry.text), matcher));
        }
        self.add_feature_details(conv, entry, matcher, &mut shown);
        shown
    }

    /// An entry's text with its links and names recognised, but without any markup applied. Only
    /// messages have names highlighted.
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
                let pin_list = self.pins_text(conv, entry.id);
                spans(pin_list.as_ref().unwrap_or(&entry.text), &MentionMatcher::default())
            }
        }
    }

    /// Lets each feature add its part to `shown`, which is the rendered form of `entry`.
    fn add_feature_details(
        &self,
        conv: ConversationId,
        entry: &RawEntry,
        matcher: &MentionMatcher,
        shown: &mut TimelineEntry,
    ) {
        self.add_message_details(conv, entry, shown);
        self.add_attention(conv, entry, shown);

        // "Paging" here means alerts that page people, and not pages of history.
        let conversation = self.conversations.get(&conv);
        self.paging.render_alert(entry, conversation, &self.session, shown);
        if let Some(urgency) = &mut shown.urgency {
            urgency.is_acknowledgement_unsent = urgency.needs_my_acknowledgement
                && entry.has_unsent_acknowledgement(conv, &self.session);
        }

        self.add_mentioned(entry, shown);
        self.polls.render(conv, entry, matcher, shown, &self.session);

        // A quotation previews the message that the entry forwards or links to.
        let sources = Sources {
            files: &self.files,
            rooms: &self.rooms,
            messages: &self.messages,
            nicks: self.current_nicks(),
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

    /// The current text of the note that lists the pinned messages, or `None` if `note` is any
    /// other entry. The text is built anew each time, so it follows edits and deletions.
    fn pins_text(&self, conv: ConversationId, note: EntryId) -> Option<String> {
        let conversation = self.conversations.get(&conv)?;
        let (pins_note, pinned) = conversation.pins_note.as_ref()?;
        if *pins_note != note {
            return None;
        }

        let nicks = self.current_nicks();
        let loaded = pinned.iter().filter_map(|message| conversation.message(*message));
        let current: Vec<_> = loaded.map(|entry| nicks.apply(entry)).collect();
        let messages: Vec<&RawEntry> = current.iter().map(AsRef::as_ref).collect();
        Some(crate::commands::format::pinned(&messages, |account| self.people.is_external(account)))
    }

    /// The completions for the last word of `before`, which is the text before the cursor. The most
    /// likely come first.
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
            // These are `@channel` and `@here`.
            completions.extend(self.attention.rules.complete(before, &self.conversations));
        }
        completions
    }

    /// Whether a conversation is a room whose name the user knows. Group conversations and imported
    /// ones have generated names.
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
