//! Connects the cache and the queue of changes to the front end's storage and to the timelines.

use std::time::Duration;

use chatty_protocol::client::{Failure, Journal, Ticket};
use chatty_protocol::session::Line;
use chatty_protocol::time::{Key, Time};

use crate::change_queue::ChangeQueue;
use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::{OlderEntries, RawEntry, Timeline};
use crate::model::ConversationId;
use crate::offline::cache::Cache;
use crate::offline::{CacheWrite, OfflineData};
use crate::view::View;

/// How long a start without an active conversation waits for a server to choose one.
const CHOICE_WAIT: Duration = Duration::from_secs(2);

impl View {
    /// Enables use without a network, starting with what earlier runs have stored. After each input, the front end
    /// executes [`Self::poll_cache_write`], and stores [`Self::queued_changes`] if [`Self::changes_version`] has grown.
    #[must_use]
    pub fn with_offline_data(mut self, data: &OfflineData) -> Self {
        self.session.changes = Some(ChangeQueue::restore(data.changes.as_deref()));
        let (cache, updates) = Cache::restore(
            &data.cache,
            &mut self.people.profiles,
            &mut self.conversations,
            &mut self.session,
        );
        updates.iter().for_each(|update| self.on_update(update));
        self.sync_imported();
        self.cache = Some(cache);
        self.advance_offline();
        self
    }

    /// Takes over the unsent messages and the queued changes of a view that has ended. Returns false, and takes nothing, unless
    /// they are known to be this account's.
    pub fn adopt_outbox(&mut self, now: Time, journal: &Journal, changes: Vec<u8>) -> bool {
        let Some(me) = self.session.account() else { return false };
        if self.client().is_ended() || journal.account().is_some_and(|account| account != me) {
            return false;
        }

        self.session.set_now(now);
        let tickets = self.session.adopt_journal(journal);
        self.show_journal(journal, tickets.into_iter());
        if let Some(queue) = &mut self.session.changes {
            queue.adopt(changes);
        }

        self.changed = true;
        self.drain();
        true
    }

    /// Takes over the [restrictions](chatty_protocol::client::Client::carried_restrictions) of other programs.
    #[doc(hidden)]
    pub fn adopt_restrictions(&mut self, now: Time, restrictions: &Journal) {
        self.session.set_now(now);
        self.session.adopt_journal(restrictions);
        self.drain();
    }

    /// Whether the account was refused, as during a suspension. Its waiting messages are then saved as refused until the
    /// user retries them, so the front end must empty its journal. After any other end, the next run sends them.
    pub fn has_given_up_journal(&self) -> bool {
        self.session.has_given_up_journal()
    }

    /// The next change to the stored cache.
    pub fn poll_cache_write(&mut self) -> Option<CacheWrite> {
        self.cache.as_mut()?.poll_write()
    }

    /// The unconfirmed edits, deletions and reactions, for [`OfflineData::changes`].
    pub fn queued_changes(&self) -> Vec<u8> {
        self.session.changes.as_ref().map(ChangeQueue::encode).unwrap_or_default()
    }

    /// The version of [`Self::queued_changes`]. It starts at 0.
    pub fn changes_version(&self) -> u64 {
        self.session.changes.as_ref().map_or(0, ChangeQueue::version)
    }

    /// Reports that this version of the queued changes is stored, or with `None` that storage has failed. Changes are
    /// not sent before that.
    pub fn on_changes_stored(&mut self, now: Time, version: Option<u64>) {
        self.session.set_now(now);
        self.session.changes.iter_mut().for_each(|queue| queue.on_stored(version));
        self.drain();
    }

    /// Handles the response to a change, and returns whether the change will be sent again, by this run or the next.
    pub(super) fn stays_queued(
        &mut self,
        ticket: Ticket,
        conv: ConversationId,
        failure: Option<&Failure>,
    ) -> bool {
        let has_ended = self.session.client().is_ended();
        let Some(queue) = &mut self.session.changes else { return false };

        // No update arrives for a room that isn't open.
        if self
            .conversations
            .get(&conv)
            .is_some_and(|conversation| conversation.status != ConversationStatus::Open)
        {
            self.cache.iter_mut().for_each(|cache| cache.mark_outdated(conv));
        }
        (has_ended && failure.is_some()) || queue.on_response(ticket, failure)
    }

    /// Sends the requests that are due, and shows or removes cached entries.
    pub(super) fn advance_offline(&mut self) {
        let Some(cache) = &mut self.cache else { return };
        self.session.send_queued_changes();
        cache.advance(
            &self.attention.items,
            &self.people.profiles,
            &self.follower,
            &self.conversations,
            &mut self.session,
        );

        if self.session.is_offline() {
            self.choose_conversation();
            self.show_cached_page();
            self.show_cached_thread();
        } else if self.has_page_to_preview() {
            self.show_cached_page();
        }
        self.drop_cached_entries();
    }

    /// Whether anything on screen may be from the cache.
    pub(super) fn shows_cached_entries(&self) -> bool {
        self.conversations
            .active()
            .is_some_and(|conversation| conversation.timelines().any(Timeline::is_cached))
    }

    /// When [`Self::advance_offline`] is due.
    pub(super) fn offline_deadline(&self) -> Option<Time> {
        self.cache.as_ref()?.deadline().into_iter().chain(self.choice_deadline()).min()
    }

    fn choice_deadline(&self) -> Option<Time> {
        let is_undecided =
            self.conversations.active_id().is_none() && self.conversations.iter().len() > 0;
        (is_undecided && self.session.is_offline())
            .then(|| self.session.now() + CHOICE_WAIT.saturating_sub(self.session.outage()))
    }

    /// Opens the most recent conversation, if no server says where to start.
    fn choose_conversation(&mut self) {
        if self.choice_deadline().is_some_and(|at| at <= self.session.now())
            && let Some((&conv, _)) =
                self.conversations.iter().max_by_key(|(_, conversation)| conversation.last)
        {
            self.activate(conv);
        }
    }

    /// The entries for those of a conversation's cached messages that fit, and whether it has older messages.
    pub(super) fn cached_entries(
        &mut self,
        conv: ConversationId,
        fits: impl Fn(&Line) -> bool,
    ) -> Option<(Vec<(Key, RawEntry)>, bool)> {
        let (lines, has_older) = self.cache.as_ref()?.page(conv)?;
        self.session.imported.observe(lines);
        let entries = lines.iter().filter(|line| fits(line)).filter_map(|line| {
            let files = &mut self.files;
            let conversations = &mut self.conversations;
            Some((
                line.key(),
                self.messages.entry_of(
                    conv,
                    line,
                    &mut files.tickets,
                    conversations,
                    &self.session,
                )?,
            ))
        });
        Some((entries.collect(), has_older))
    }

    /// Whether the active conversation's cached messages are worth showing until the server has sent its page.
    fn has_page_to_preview(&self) -> bool {
        let cached = self.conversations.active_id().zip(self.cache.as_ref());
        let page = cached.and_then(|(conv, cache)| cache.page(conv));
        page.is_some_and(|(lines, _)| !lines.is_empty()) && !self.navigation.is_jumping()
    }

    fn show_cached_page(&mut self) {
        let Some(conv) = self.conversations.active_id() else { return };
        let is_unloaded = self.conversations.get(&conv).is_some_and(|conversation| {
            matches!(conversation.status, ConversationStatus::Listed | ConversationStatus::Opening)
                && !conversation.timeline.is_cached()
                && !conversation.timeline.is_detached()
        });
        if is_unloaded
            && let Some((entries, has_older)) = self.cached_entries(conv, |_| true)
            && let Some(conversation) = self.conversations.get_mut(&conv)
        {
            conversation.timeline.show_cached(entries, has_older);
            self.changed = true;
        }
    }

    fn show_cached_thread(&mut self) {
        let Some(conv) = self.conversations.active_id() else { return };
        let thread =
            self.conversations.get(&conv).and_then(|conversation| conversation.thread.as_ref());
        let loading = thread.filter(|thread| thread.replies.above() == OlderEntries::Loading);
        let Some(root) =
            loading.filter(|thread| thread.replies.newest().is_none()).map(|thread| thread.root)
        else {
            return;
        };

        let is_reply =
            |line: &Line| line.event.details().reply.is_some_and(|reply| reply.root == root);
        if let Some((entries, has_older)) = self.cached_entries(conv, is_reply)
            && let Some(thread) = self
                .conversations
                .active_mut()
                .and_then(|conversation| conversation.thread.as_mut())
        {
            thread.replies.show_cached(entries, has_older);
            self.changed = true;
        }
    }

    /// Removes the cached entries that no page is about to replace, and those that the cache has dropped.
    fn drop_cached_entries(&mut self) {
        let Some(cache) = &self.cache else { return };
        let active = self.conversations.active_id();
        let is_offline = self.session.is_offline();
        for (conv, conversation) in self.conversations.iter_mut() {
            if !conversation.timelines().any(Timeline::is_cached) {
                continue;
            }

            let is_removed = matches!(conversation.status, ConversationStatus::Removed(_));
            let is_awaited = is_offline || active == Some(*conv);
            if is_removed || !is_awaited || cache.page(*conv).is_none() {
                conversation.timelines_mut().for_each(|timeline| timeline.drop_cached(&[]));
                self.changed = true;
            }
        }
    }
}
