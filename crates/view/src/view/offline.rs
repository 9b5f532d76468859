//! Lets a front end work without a network, by connecting three kinds of stored data to the view:
//!
//! - The *cache* has the conversation list and a *page* for each recent conversation, which holds
//!   its latest messages. A timeline shows the cached page until a server has sent the real one.
//! - The *change queue* has the user's unconfirmed changes to messages, such as edits, deletions
//!   and reactions.
//! - The *journal* is the client's stored outbox, with the user's unsent messages.
//!
//! The view does no I/O, so the front end stores all three, using the public methods here. A front
//! end may run several views, one in each browser tab. One of them can then *adopt* the journal and
//! the change queue of a view that has ended.

use std::time::Duration;

use chatty_protocol::client::{Failure, Journal, Ticket};
use chatty_protocol::id::AccountId;
use chatty_protocol::session::Line;
use chatty_protocol::time::{Key, Time};

use crate::change_queue::ChangeQueue;
use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::{OlderEntries, RawEntry, Timeline};
use crate::model::ConversationId;
use crate::offline::cache::Cache;
use crate::offline::{CacheWrite, OfflineData};
use crate::view::View;

/// How long a view that starts without an active conversation waits for a server. After that, it
/// chooses its first conversation from the cache.
const CHOICE_WAIT: Duration = Duration::from_secs(2);

impl View {
    /// Enables use without a network, starting with the `data` that earlier runs have stored.
    ///
    /// After each input, the front end must execute the writes from [`Self::poll_cache_write`]. If
    /// [`Self::changes_version`] has grown, it must also store [`Self::queued_changes`].
    #[must_use]
    pub fn with_offline_data(mut self, data: &OfflineData) -> Self {
        self.session.changes = Some(ChangeQueue::restore(data.changes.as_deref()));
        let (cache, updates) = Cache::restore(
            &data.cache,
            &mut self.people.profiles,
            &mut self.conversations,
            &mut self.session,
        );

        // The cache also holds updates from servers, which are handled as if they had just arrived.
        for update in &updates {
            self.on_update(update);
        }
        self.sync_imported();

        self.cache = Some(cache);
        self.advance_offline();
        self
    }

    /// Takes over the journal and the encoded change queue of a view that has ended. Returns
    /// whether it did.
    ///
    /// Nothing is taken if this view has ended too, if its account is still unknown, or if the
    /// journal belongs to another account.
    pub fn adopt_outbox(&mut self, now: Time, journal: &Journal, changes: Vec<u8>) -> bool {
        let Some(me) = self.session.account() else { return false };
        let is_of_another_account = journal.account().is_some_and(|account| account != me);
        if self.client().is_ended() || is_of_another_account {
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

    /// Sets the names of the private rooms that `account` has used. They are refused at a server
    /// that doesn't know those rooms.
    #[doc(hidden)]
    pub fn protect_private_names(
        &mut self,
        account: Option<AccountId>,
        names: chatty_protocol::client::PrivateNames,
    ) {
        self.session.protect_private_names(account, names);
    }

    /// Takes over the [restrictions](chatty_protocol::client::Client::carried_restrictions), such
    /// as bans, that another client is taking along. They come as a journal without messages.
    #[doc(hidden)]
    pub fn adopt_restrictions(&mut self, now: Time, restrictions: &Journal) {
        self.session.set_now(now);
        self.session.adopt_journal(restrictions);
        self.drain();
    }

    /// Whether the front end must empty its stored journal, because the servers have refused the
    /// account, as they do during a suspension.
    ///
    /// The journal's messages are then in the view's saved state as refused messages, until the
    /// user retries them. If a session ends in any other way, the next run sends the journal.
    pub fn has_given_up_journal(&self) -> bool {
        self.session.has_given_up_journal()
    }

    /// The next write that the front end must make to its stored cache, if there is one.
    pub fn poll_cache_write(&mut self) -> Option<CacheWrite> {
        self.cache.as_mut()?.poll_write()
    }

    /// The encoded change queue. The front end stores it, and passes it to a later run in
    /// [`OfflineData::changes`].
    pub fn queued_changes(&self) -> Vec<u8> {
        self.session.changes.as_ref().map(ChangeQueue::encode).unwrap_or_default()
    }

    /// The version of [`Self::queued_changes`]. It starts at 0, and grows when the queue changes.
    pub fn changes_version(&self) -> u64 {
        self.session.changes.as_ref().map_or(0, ChangeQueue::version)
    }

    /// Reports that the front end has stored this `version` of the change queue, or with `None`
    /// that its storage has failed. A queued change waits for this report before it is sent.
    pub fn on_changes_stored(&mut self, now: Time, version: Option<u64>) {
        self.session.set_now(now);
        if let Some(queue) = &mut self.session.changes {
            queue.on_stored(version);
        }
        self.drain();
    }

    /// Updates the change queue with the response to a change in `conv`. `failure` is `None` if the
    /// change has succeeded.
    ///
    /// Returns whether the change stays in the queue, to be sent again by this run or the next.
    pub(super) fn stays_queued(
        &mut self,
        ticket: Ticket,
        conv: ConversationId,
        failure: Option<&Failure>,
    ) -> bool {
        let has_ended = self.session.client().is_ended();
        let Some(queue) = &mut self.session.changes else { return false };

        // Servers send no updates for a conversation that isn't open, so its cached page would miss
        // this change.
        let misses_updates = self
            .conversations
            .get(&conv)
            .is_some_and(|conversation| conversation.status != ConversationStatus::Open);
        if misses_updates && let Some(cache) = &mut self.cache {
            cache.mark_outdated(conv);
        }

        // A change that fails once the client has ended is left in the queue for the next run.
        if has_ended && failure.is_some() {
            return true;
        }
        queue.on_response(ticket, failure)
    }

    /// Runs after every input. Sends the queued changes and the cache's requests that are due, and
    /// adds cached entries to the timelines or removes them.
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
            self.choose_conversation_if_due();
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

    /// When [`Self::advance_offline`] next has to run even without any input.
    pub(super) fn offline_deadline(&self) -> Option<Time> {
        let cache = self.cache.as_ref()?;
        [cache.deadline(), self.choice_deadline()].into_iter().flatten().min()
    }

    /// When to stop waiting for a server and choose the first conversation. `None` unless the view
    /// is offline, and has conversations of which none is active.
    fn choice_deadline(&self) -> Option<Time> {
        let is_undecided =
            self.conversations.active_id().is_none() && self.conversations.iter().len() > 0;
        if !is_undecided || !self.session.is_offline() {
            return None;
        }

        let remaining_wait = CHOICE_WAIT.saturating_sub(self.session.outage());
        Some(self.session.now() + remaining_wait)
    }

    /// Activates the conversation with the latest message, if [`Self::choice_deadline`] has come.
    fn choose_conversation_if_due(&mut self) {
        let is_due = self.choice_deadline().is_some_and(|deadline| deadline <= self.session.now());
        if is_due
            && let Some((&conv, _)) =
                self.conversations.iter().max_by_key(|(_, conversation)| conversation.last)
        {
            self.activate(conv);
        }
    }

    /// Makes timeline entries of those cached messages of `conv` for which `is_wanted` is true.
    ///
    /// Returns the entries, oldest first, and whether the conversation has messages that are older
    /// than its cached page. Returns `None` if it has no cached page.
    pub(super) fn cached_entries(
        &mut self,
        conv: ConversationId,
        is_wanted: impl Fn(&Line) -> bool,
    ) -> Option<(Vec<(Key, RawEntry)>, bool)> {
        let (lines, has_older) = self.cache.as_ref()?.page(conv)?;

        // A direct conversation's messages may be stored in imported rooms. Record in which.
        self.session.imported.observe(lines);

        let entries = lines.iter().filter(|line| is_wanted(line)).filter_map(|line| {
            let entry = self.messages.entry_of(
                conv,
                line,
                &mut self.files.tickets,
                &mut self.conversations,
                &self.session,
            )?;
            Some((line.key(), entry))
        });
        Some((entries.collect(), has_older))
    }

    /// Whether to show the active conversation's cached page while a server's page is on its way.
    /// An empty page isn't worth showing, and neither is any page during a jump to one message.
    fn has_page_to_preview(&self) -> bool {
        let Some(conv) = self.conversations.active_id() else { return false };
        let Some(cache) = &self.cache else { return false };
        let Some((lines, _)) = cache.page(conv) else { return false };
        !lines.is_empty() && !self.navigation.is_jumping()
    }

    /// Puts the cached page into the active conversation's timeline, unless that already has a page
    /// from a server or from the cache, or is detached, which means that it shows a jump's target.
    fn show_cached_page(&mut self) {
        let Some(conv) = self.conversations.active_id() else { return };
        let is_unloaded = self.conversations.get(&conv).is_some_and(|conversation| {
            matches!(conversation.status, ConversationStatus::Listed | ConversationStatus::Opening)
                && !conversation.timeline.is_cached()
                && !conversation.timeline.is_detached()
        });
        if !is_unloaded {
            return;
        }

        let Some((entries, has_older)) = self.cached_entries(conv, |_| true) else { return };
        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.timeline.show_cached(entries, has_older);
            self.changed = true;
        }
    }

    /// Puts the cached replies into the open thread, if it is still waiting for its first page.
    fn show_cached_thread(&mut self) {
        let Some(conv) = self.conversations.active_id() else { return };
        let Some(conversation) = self.conversations.get(&conv) else { return };
        let Some(thread) = &conversation.thread else { return };

        let is_loading = thread.replies.above() == OlderEntries::Loading;
        let has_replies = thread.replies.newest().is_some();
        if !is_loading || has_replies {
            return;
        }

        let root = thread.root;
        let is_reply =
            |line: &Line| line.event.details().reply.is_some_and(|reply| reply.root == root);
        let Some((entries, has_older)) = self.cached_entries(conv, is_reply) else { return };
        if let Some(conversation) = self.conversations.active_mut()
            && let Some(thread) = &mut conversation.thread
        {
            thread.replies.show_cached(entries, has_older);
            self.changed = true;
        }
    }

    /// Removes cached entries from the timelines that should no longer show them.
    fn drop_cached_entries(&mut self) {
        let Some(cache) = &self.cache else { return };
        let active = self.conversations.active_id();
        let is_offline = self.session.is_offline();
        for (conv, conversation) in self.conversations.iter_mut() {
            if !conversation.timelines().any(Timeline::is_cached) {
                continue;
            }

            // Cached entries only stand in for a server's page. While online, such a page is on its
            // way only for the active conversation.
            let awaits_page = is_offline || active == Some(*conv);
            let is_user_removed = matches!(conversation.status, ConversationStatus::Removed(_));
            let is_still_cached = cache.page(*conv).is_some();
            if is_user_removed || !awaits_page || !is_still_cached {
                for timeline in conversation.timelines_mut() {
                    // The empty slice says that no page replaces the cached entries.
                    timeline.drop_cached(&[]);
                }
                self.changed = true;
            }
        }
    }
}
