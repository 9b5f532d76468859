//! Builds the snapshot for a front end from the view's state. Only the requested parts cost
//! anything.

mod attention;
mod messages;
mod panel;

use std::cmp::Reverse;

use chatty_protocol::event::Rank;
use chatty_protocol::features::room::flags::archived_reason;
use chatty_protocol::features::room::policy::{Door, Listing, RoomRules, Writers};
use chatty_protocol::features::timeline::conversations::UNREAD_COUNT_MAX;
use chatty_protocol::types::content::Kind;

use crate::conversations::divider::first_unread_in;
use crate::conversations::state::Conversation;
use crate::conversations::timeline::{self, EntryLocation, NewerEntries, Window};
use crate::model::{
    ActiveConversation, Author, CallEnding, ChatSummary, ConversationId, ConversationSummary,
    EntryId, EntryKind, HistoryState, PlansState, SearchState, Snapshot, TimelineEntry, Viewport,
};
use crate::quotations::Sources;
use crate::text::{MentionMatcher, mentions_me, spans};
use crate::translation::translate;
use crate::view::View;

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
            active: self
                .conversations
                .active_id()
                .and_then(|conv| self.active_conversation(conv, viewport)),
            search: self.render_search(),
            clock_ms: self.session.clock_ms(),
            push: self.push.render(&self.session),
            calls: self.calls.render(&self.preferences, &self.conversations, &self.session),
            apps: crate::model::AppsState {
                statuses: self
                    .typists
                    .statuses_in(self.conversations.active_id(), &self.preferences),
                ..self.apps.render(&self.composer, &self.conversations)
            },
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

    /// Rooms by name, then direct conversations, most recent first.
    pub fn conversation_list(&self) -> Vec<ConversationSummary> {
        let mut all: Vec<(&ConversationId, &Conversation)> = self.conversations.iter().collect();
        let imported = &self.session.imported;
        all.retain(|(conv, _)| imported.shown_in(**conv).is_none());

        // It is only on screen to show why the user couldn't join.
        all.retain(|(_, c)| {
            !self.prompts.is_wanted || !c.was_never_opened() || c.has_unsent_text()
        });

        let dormant = imported.dormant(&self.conversations);
        all.sort_by_cached_key(|(conv, c)| match conv {
            ConversationId::Room(room)
                if imported.state(**conv).is_none() && !room.is_conversation() =>
            {
                (0, Reverse(None), c.name.to_lowercase(), **conv)
            }
            _ => (1, Reverse(c.counts.newest), c.name.to_lowercase(), **conv),
        });

        let entry = |(conv, c): (&ConversationId, &Conversation)| {
            let group = self.rooms.group(*conv, &self.session);
            let counts = match (self.preferences.is_silenced(*conv, &self.session), conv) {
                _ if self.is_being_read(*conv, c) => (0, 0),
                (false, _) => {
                    let earlier = self.unread_in_history(*conv);
                    let total = |count: u8| count.saturating_add(earlier).min(UNREAD_COUNT_MAX);
                    (total(c.counts.unread), total(c.counts.mentions))
                }
                (true, ConversationId::Room(_)) => (0, c.counts.mentions),
                (true, ConversationId::Person(_)) => (0, 0),
            };

            let is_archived = self.rooms.is_archived(*conv);
            let (unread, mentions) = if is_archived {
                (0, 0)
            } else {
                self.attention.items.add_to_counts(*conv, counts, &self.session)
            };

            let is_direct = group.is_some() && self.preferences.notifies_all(*conv, &self.session);
            let mentions = if is_direct { mentions.max(unread) } else { mentions };
            let is_opened = self.conversations.active_id() == Some(*conv)
                || matches!(conv, ConversationId::Room(room) if self.conversations.opened_groups().contains(room));
            let is_imported = imported.state(*conv).is_some();
            let is_favourite = self.rooms.is_favourite(*conv, &self.session);
            let is_used = is_favourite
                || unread > 0
                || !c.draft.is_empty()
                || self.conversations.active_id() == Some(*conv);

            ConversationSummary {
                id: *conv,
                name: c.name.clone(),
                is_private: c.join_policy == Door::Invited,
                unread,
                mentions,
                is_new: c.is_empty_group() && !is_opened && !is_imported,
                is_muted: self.preferences.is_muted(*conv, &self.session),
                is_active: self.conversations.active_id() == Some(*conv),
                has_draft: c.has_unsent_text(),
                is_favourite,
                is_archived,
                group,
                full_name: match conv {
                    ConversationId::Person(account) => {
                        self.people.full_name(*account).map(str::to_owned)
                    }
                    ConversationId::Room(_) => None,
                },
                can_add_people: !is_archived && c.lets_user_add_people(&self.session),
                section: self.rooms.section(*conv),
                external_members: self.rooms.external_members(*conv),
                is_imported,
                is_dormant: dormant.contains(conv) && !is_used,
            }
        };

        let mut list: Vec<_> = all.into_iter().map(entry).collect();
        list.sort_by_key(|summary| summary.is_dormant);
        list
    }

    fn active_conversation(
        &self,
        conv: ConversationId,
        viewport: &Viewport,
    ) -> Option<ActiveConversation> {
        let c = self.conversations.get(&conv)?;
        let wanted = |entry: &timeline::RawEntry| self.preferences.is_wanted(entry);
        let Window { lines: entries, older, newer } =
            if self.navigation.is_loading_first_unread() && self.session.can_use_activity() {
                Window { lines: Vec::new(), older: HistoryState::Loading, newer: 0 }
            } else {
                c.timeline.window(viewport.count, viewport.last, wanted)
            };

        let is_reloading =
            older == HistoryState::Unloaded && c.timeline.below() == NewerEntries::Loading;
        let matcher = self.preferences.highlight_names(conv, &self.conversations, &self.session);
        let mut entries: Vec<TimelineEntry> =
            entries.into_iter().map(|entry| self.render_entry(conv, entry, &matcher)).collect();
        let new = first_unread_in(c, &self.preferences, &self.session);
        let first_new = if let EntryLocation::Here(shown) = new { Some(shown) } else { None };
        for shown in &mut entries {
            shown.is_first_unread = Some(shown.id) == first_new;
        }

        let has_new_above = entries.first().is_some_and(|first| match new {
            EntryLocation::Nowhere => false,
            EntryLocation::OlderEntries => true,
            EntryLocation::Here(new) => c.timeline.is_above(new, first.id),
        });
        let is_archived = self.rooms.is_archived(conv);

        // The owner and administrators also moderate the public rooms that they haven't joined.
        let chat = &self.account.state().chat;
        let is_room = matches!(conv, ConversationId::Room(_));
        let administers =
            is_room && chat.can_administer && !chat.is_owner && c.join_policy == Door::Open;
        let rank = c.rank.or(administers.then_some(Rank::Op));
        let is_moderator = is_room
            && !conv.is_group_conversation()
            && (rank >= Some(Rank::Op) || chat.is_owner)
            && self.conversations.removal_reason(conv).is_none();

        Some(ActiveConversation {
            id: conv,
            name: c.name.clone(),
            is_private: c.join_policy == Door::Invited,
            is_group_conversation: conv.is_group_conversation(),
            rules: c.rules.map(rule_arguments).unwrap_or_default(),
            role: rank.map(Into::into),
            topic: c.topic.text().to_owned(),
            pins: c.pins,
            entries,
            history: if is_reloading { HistoryState::Loading } else { older },
            newer,
            has_unloaded_newer: c.timeline.has_unloaded_newer(),
            focus: self.navigation.focused().filter(|focus| c.timeline.get(focus.entry).is_some()),
            thread: self.render_thread(conv, c, &matcher),
            typing: self.typists.typing_in(conv, &self.preferences),
            composer_mode: self.render_composer_mode(conv),
            first_unread: first_new,
            has_unread_above: has_new_above,
            members: self.people.labelled(c.members.clone()),
            peer: match conv {
                ConversationId::Person(account) => self.people.profile(account, &self.session),
                ConversationId::Room(_) => None,
            },
            draft: self.composer.draft(&self.conversations).to_owned(),
            draft_has_password: crate::commands::grammar::password_at(
                self.composer.draft(&self.conversations),
            )
            .is_some(),
            read_only_reason: self
                .composer
                .awaits()
                .or_else(|| is_archived.then(|| translate(&archived_reason())))
                .or_else(|| self.conversations.read_only_reason(conv))
                .or_else(|| self.waiting_reason(conv)),
            is_draft_pending: self.composer.awaits().is_some(),
            notifies_all: self.preferences.notifies_all(conv, &self.session),
            is_draft_urgent: c.is_draft_urgent,
            restricts_room_mentions: self.attention.rules.is_restricted(conv),
            unread: self.unread_in_active(conv, c),
            is_favourite: self.rooms.is_favourite(conv, &self.session),
            is_archived,
            group: self.rooms.group(conv, &self.session),
            can_add_people: self.rooms.can_add_people(conv, &self.conversations, &self.session),
            can_archive: is_moderator,
            can_pin: is_moderator && !is_archived,
            added_by: self.rooms.added_by(conv),

            add_offer: self.rooms.offer.users_in(conv, &self.conversations),
            panel: self.render_panel(conv, c, &matcher),
        })
    }

    pub(super) fn render_entry(
        &self,
        conv: ConversationId,
        entry: &timeline::RawEntry,
        matcher: &MentionMatcher,
    ) -> TimelineEntry {
        let (entry, pending) = self.session.with_queued_changes(conv, entry);
        let entry = self.with_current_nicks(conv, entry);
        let entry = entry.as_ref();
        let groups: Vec<_> = entry
            .attention
            .groups
            .iter()
            .map(|group| group.name.clone())
            .filter(|name| !name.is_empty())
            .collect();

        let with_groups = (!groups.is_empty()).then(|| {
            self.preferences.highlight_names_and(&groups, conv, &self.conversations, &self.session)
        });
        let matcher = with_groups.as_ref().unwrap_or(matcher);
        let typed = match entry.kind {
            EntryKind::Message | EntryKind::Emote | EntryKind::Notice => {
                spans(&entry.text, matcher)
            }
            EntryKind::Info | EntryKind::Error | EntryKind::Event => {
                let pins = self.pins_text(conv, entry.id);
                spans(pins.as_ref().unwrap_or(&entry.text), &MentionMatcher::default())
            }
        };

        let author = self.session.author_of(entry).map(|author| Author {
            is_external: self.people.is_external(author.account),
            ..author
        });
        let is_me = author.as_ref().is_some_and(|author| author.is_me);
        let mentions_me = !is_me && (entry.mentions_me || mentions_me(&typed));
        let (text, unformatted) = match &entry.markup {
            Some(markup) => (markup.spans(matcher), markup.has_styles().then_some(typed)),
            None => (typed.into_iter().map(Into::into).collect(), None),
        };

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
            mentions_me,
            text,
            rich_text: entry.markup.as_ref().and_then(|markup| markup.rich_spans(matcher)),
            unformatted,
            pending,
            summary: (entry.message_kind != Kind::Text).then(|| entry.preview()),
            is_call: entry.message_kind == Kind::Call,
            call_ending: CallEnding::in_text(&entry.text)
                .filter(|_| entry.message_kind == Kind::Call),
            app: self.apps.render_entry(entry, matcher),
            groups: Some(groups).filter(|groups| !groups.is_empty()),
            file: self.files.render(conv, entry, &self.session),
            ..TimelineEntry::default()
        };

        shown.set_delivery(entry.state.clone());
        if entry.file.is_some() {
            shown.unformatted = Some(spans(&entry.labelled(&entry.text), matcher));
        }

        self.add_message_details(conv, entry, &mut shown);
        self.add_attention(conv, entry, &mut shown);
        let loaded =
            self.conversations.get(&conv).into_iter().flat_map(|room| room.timeline.newest_first());
        crate::paging::render(entry, loaded, self.session.me(), &mut shown);
        self.add_mentioned(entry, &mut shown);
        self.polls.render(conv, entry, matcher, &mut shown, &self.session);

        self.quotations.render(
            entry,
            &mut shown,
            &Sources {
                files: &self.files,
                messages: &self.messages,
                people: &self.people,
                preferences: &self.preferences,
                conversations: &self.conversations,
                session: &self.session,
            },
        );

        shown.reminder_ms = entry.message().and_then(|message| {
            self.plans.reminder_ms(self.session.identity(conv, message), &self.session)
        });
        shown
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
        let rooms =
            self.conversations.iter().filter(|(conv, _)| matches!(conv, ConversationId::Room(_)));
        let rooms = rooms.filter(|(conv, _)| {
            self.rooms.group(**conv, &self.session).is_none()
                && self.session.imported.state(**conv).is_none()
        });
        let rank = self.conversations.rank_in_active().unwrap_or(Rank::Member);
        let mut found = crate::commands::completion::complete(
            before,
            crate::commands::grammar::commands(rank),
            rooms.map(|(_, c)| c.name.as_str()),
            self.conversations.completion_names(&self.session).into_iter(),
        );

        found.extend(self.apps.complete(before));
        found.extend(self.complete_user_group(before));
        if self.session.has_activity() && crate::commands::grammar::password_at(before).is_none() {
            found.extend(self.attention.rules.complete(before, &self.conversations));
        }
        found
    }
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
