//! Routes updates and responses to the parts of [`Attention`](crate::attention::Attention), and runs their steps.

use std::time::Duration;

use chatty_protocol::client::{Answer, Failure, Ticket};
use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::notifications::{Alert, NotificationPreferences};
use chatty_protocol::features::account::settings::Settings;
use chatty_protocol::features::room::flags::RoomMentionRule;
use chatty_protocol::features::timeline::activity::{
    ActivityPage, ActivityUpdate, ThreadSummaries,
};
use chatty_protocol::features::timeline::annotations::MessagesStale;
use chatty_protocol::features::timeline::conversations::ConversationsUpdate;
use chatty_protocol::features::timeline::flags::FlagChange;
use chatty_protocol::features::timeline::urgent::MissingSites;
use chatty_protocol::id::RoomId;
use chatty_protocol::session::{Line, RawUpdate};
use chatty_protocol::types::message::{MessageRef, MessageUpdate};

use crate::attention::panel::Panel;
use crate::attention::threads::position_thread;
use crate::conversations::timeline::RawEntry;
use crate::model::{ConversationId, Visibility};
use crate::output::Output;
use crate::requests::AttentionRequest;
use crate::session::room_of;
use crate::tr;
use crate::view::View;

/// After an outage this long, the user returns to the first unread message as if they had opened the conversation.
const LONG_OUTAGE: Duration = Duration::from_secs(60);

impl View {
    /// Turns on Activity, threads that stay out of the room, and the rest of [`AttentionAction`](crate::AttentionAction).
    /// The front end must then report what is [on screen](crate::AttentionAction::Shown).
    #[must_use]
    pub fn with_activity(mut self) -> Self {
        self.session.want_activity();
        self.preferences.hides_thread_replies = true;
        self.navigation.open_at_first_unread();
        self
    }

    /// Whether the user has read the active conversation, and is at its end. One more message may have just arrived.
    pub(super) fn is_caught_up(&self) -> bool {
        let is_at_end = self.reading.position().is_none_or(|lowest| {
            self.attention.screen.contains(lowest) && self.below(Some(lowest), 2).is_none()
        });
        let has_newer =
            self.conversations.active().is_some_and(|c| c.timeline.has_unloaded_newer());
        is_at_end && !has_newer && !self.navigation.holds_reading()
    }

    pub(super) fn attach_attention(&mut self, outage: Option<Duration>) {
        self.attention.items.on_attached(&mut self.session);
        self.unread.refresh();
        self.attention.summaries.invalidate(|_| true);

        // Any number of messages may lie between cached entries and the newest page.
        let is_cached = self
            .conversations
            .active()
            .is_some_and(|conversation| conversation.timeline.is_cached());
        if is_cached || (outage.is_none_or(|outage| outage >= LONG_OUTAGE) && self.is_caught_up()) {
            self.navigation.open_at_first_unread();
        }
    }

    /// Call this before the visibility changes.
    pub(super) fn on_visibility_changing(&mut self, visibility: Visibility) {
        let is_seen = self
            .conversations
            .active_id()
            .is_some_and(|conv| self.reading.is_seen(conv, &self.conversations));
        match visibility {
            Visibility::Hidden if is_seen => {
                self.attention.was_caught_up = self.is_caught_up();
                self.attention.items.flags.flush(&mut self.session);
            }
            Visibility::Visible
                if std::mem::take(&mut self.attention.was_caught_up)
                    && !self.navigation.holds_reading() =>
            {
                self.navigation.open_at_first_unread();
            }
            _ => {}
        }
    }

    /// Opens a thread of the active conversation, at this reply or else at its first unread one.
    pub(super) fn open_thread_at(&mut self, root: MessageRef, reply: Option<RawEntry>) {
        let Some(conv) = self.conversations.active_id() else { return };
        self.messages.open_thread_of(conv, root, &mut self.conversations, &mut self.session);
        if let Some(thread) = self.conversations.active_mut().and_then(|c| c.thread.as_mut()) {
            thread.position = Default::default();
            if let Some(reply) = reply {
                thread.position.go_to(reply);
            }
        }
        self.changed = true;
    }

    /// Does what follows from the current state.
    pub(super) fn advance_attention(&mut self) {
        self.preferences.hides_thread_replies = self.session.has_activity();
        if !self.session.has_activity() {
            self.navigation.release_reading();
            self.attention.panel = None;
        }

        if std::mem::take(&mut self.attention.defers_start) && self.session.can_use_activity() {
            self.open_initial();
        }

        self.navigation.seek_first_unread(
            &self.attention.items,
            &self.follower,
            &self.preferences,
            &mut self.conversations,
            &mut self.session,
        );

        let active = self.conversations.active_id().filter(|_| self.session.has_activity());
        let active = active.filter(|_| !self.shows_cached_entries());
        match active.filter(|conv| self.reading.is_seen(*conv, &self.conversations)) {
            Some(conv) => self.read_screen(conv),
            None => {
                self.attention.summaries.pause();
                self.attention.sites.pause();
            }
        }

        self.attention.items.flags.advance(&mut self.session);
        if self.search.is_open() {
            self.attention.panel = None;
        }
        if let Some(panel) = &mut self.attention.panel {
            panel.advance(&mut self.session);
        }
        if self.session.can_use_activity() && !self.follower.is_waiting() {
            self.preferences.notifications.refresh_offsets(&mut self.session);
        }
        self.changed |= self.preferences.notifications.advance(&self.session);
    }

    /// Does what follows from the user looking at this conversation.
    fn read_screen(&mut self, conv: ConversationId) {
        let attention = &mut self.attention;
        let me = self.session.me();
        let room = room_of(conv, me);

        if let Some(lowest) = self.navigation.release_if_caught_up(
            &attention.screen,
            &self.preferences,
            &self.conversations,
            &self.session,
        ) {
            // The last position that was reported may be from before the front end scrolled.
            self.reading.set_position(lowest);
            self.changed = true;
        }

        if let Some(marked) = self.navigation.take_read_mark()
            && attention.items.marked_unread(room).is_some_and(|flag| flag.message == marked)
        {
            attention.items.flags.set(room, FlagChange::ClearUnread);
            self.changed = true;
        }

        position_thread(
            &mut attention.summaries,
            &attention.items,
            &attention.screen,
            &self.preferences,
            &mut self.conversations,
            &mut self.session,
        );

        let Some(conversation) = self.conversations.get(&conv) else { return };
        let screen = &attention.screen;
        for room in self.session.imported.earlier(conv).chain([room]) {
            self.changed |= screen.mark_seen(
                room,
                me,
                conversation,
                &self.navigation,
                &self.preferences,
                &mut attention.items,
            );
        }
        attention.summaries.advance(conv, conversation, screen, &mut self.session);
        attention.sites.advance(room, screen.entries(conversation), &mut self.session);
    }

    /// Looks at an update, which other parts may handle too.
    pub(super) fn observe_update(&mut self, update: &RawUpdate) {
        let attention = &mut self.attention;
        let conversations = &mut self.conversations;
        let panel = attention.panel.as_mut();
        if let Some(update) = ActivityUpdate::read(update) {
            if let Some(panel) = panel {
                panel.on_update(&update);
            }
            let rooms: Vec<_> = update.rooms.iter().map(|activity| activity.room).collect();
            attention.items.on_update(update);
            self.reopen_if_unread(&rooms);
        } else if let Some(ThreadSummaries { threads, .. }) = ThreadSummaries::read(update) {
            for summary in threads {
                let room = summary.root.room;
                let root = MessageRef::from(summary.root);
                attention.items.flags.confirm(room, |change| match change {
                    FlagChange::Follow(of, follows) if of == root => {
                        Some(follows == summary.is_following)
                    }
                    _ => None,
                });

                let conv =
                    conversations.in_room(room, &self.session).filter(|_| summary.replies == 0);
                if let Some(conversation) = conv.and_then(|conv| conversations.get_mut(&conv)) {
                    conversation.remove_placeholders(|_, of| of == root);
                }
                attention.summaries.on_summary(summary);
            }
        } else if let Some(alert) = Alert::read(update) {
            self.on_alert(alert);
        } else if let Some(sites) = MissingSites::read(update) {
            attention.sites.on_sites(sites);
        } else if let Some(rule) = RoomMentionRule::read(update) {
            attention.rules.on_rule(rule);
        } else if let Some(preferences) = NotificationPreferences::read(update) {
            self.preferences.notifications.on_update(preferences);
        } else if let Some(MessageUpdate { message, annotations, .. }) = MessageUpdate::read(update)
        {
            if let Some(panel) = panel {
                panel.on_message_changed(message);
            }
            attention
                .summaries
                .invalidate(|root| annotations.is_deleted && root.room == message.room);
        } else if MessagesStale::read(update).is_some() || Settings::read(update).is_some() {
            panel.into_iter().for_each(Panel::reload);
            attention.summaries.invalidate(|_| true);
        } else if let Some(panel) = panel {
            if let Some(page) = ActivityPage::read(update) {
                panel.on_page(page, &self.preferences, conversations, &self.session);
            } else if let Some(list) = ConversationsUpdate::read(update) {
                list.gone.into_iter().for_each(|room| panel.forget(room));
            }
        }
    }

    /// A reply in a thread doesn't change its conversation's unread count, so the conversation list would not bring back
    /// one that the user has closed.
    fn reopen_if_unread(&mut self, rooms: &[RoomId]) {
        let has_reopened = self.conversations.reopen(|conv| {
            let room = room_of(conv, self.session.me());
            rooms.contains(&room) && self.attention.items.unread(room).next().is_some()
        });
        if has_reopened {
            let active = self.navigation.active_or_landing(&self.conversations);
            self.follower.list_again(active, &mut self.session);
            self.composer.save_later(&self.session);
        }
    }

    fn on_alert(&mut self, alert: Alert) {
        let is_deleted =
            alert.line.identity().is_some_and(|message| self.messages.deleted().contains(&message));
        if !is_deleted && !self.preferences.is_ignored(alert.line.event.actor) {
            let alerts = &mut self.attention.alerts;
            let notification =
                alerts.notification(alert, &self.reading, &mut self.conversations, &self.session);
            self.outputs.extend(notification.map(Output::Notify));
        }
    }

    /// Notifies the user of a message for which the server may send no alert, such as one that is caught up on.
    pub(super) fn alert_of(&mut self, conv: ConversationId, line: &Line) {
        let notified_at = self.conversations.get(&conv).and_then(|c| c.notified_at);
        if notified_at < Some(line.key()) && !self.preferences.notifications.is_quiet(&self.session)
        {
            self.on_alert(Alert::new(line.clone(), None, 0));
        }
    }

    pub(super) fn on_attention_response(
        &mut self,
        ticket: Ticket,
        conv: ConversationId,
        purpose: AttentionRequest,
        response: Result<&Answer, &Failure>,
    ) {
        let attention = &mut self.attention;
        let failure = response.err();
        let mut is_refused = false;
        match purpose {
            AttentionRequest::Watch => {
                if let Some(failure) = failure {
                    attention.items.on_watch_failed(failure, &mut self.session);
                }
            }
            AttentionRequest::Flags => {
                is_refused = attention.items.flags.on_response(ticket, failure, self.session.now());
                // The next run must not repeat what has been accepted.
                self.composer.save_later(&self.session);
                // An update lists only the newest items.
                attention.panel.iter_mut().for_each(Panel::refresh);
            }
            AttentionRequest::Panel => {
                attention.panel.iter_mut().for_each(|panel| panel.on_response(ticket, failure));
            }
            AttentionRequest::Summaries => attention.summaries.on_response(failure),
            AttentionRequest::MissingSites => attention.sites.on_response(),
            AttentionRequest::Preferences => {
                self.preferences.notifications.on_response(ticket, failure.is_none());
                is_refused = true;
            }
            AttentionRequest::FirstUnread => {
                let page = response.map(|answer| {
                    let Answer::Page(page) = answer else { return Vec::new() };
                    self.messages.entries_of(
                        conv,
                        &page.lines,
                        &mut self.files.tickets,
                        &mut self.conversations,
                        &self.session,
                    )
                });

                let has_more = matches!(response, Ok(Answer::Page(page)) if page.more);
                self.navigation.on_first_unread(
                    ticket,
                    page,
                    has_more,
                    &mut self.conversations,
                    &mut self.session,
                );
            }
        }

        if let Some(failure) = failure.filter(|failure| is_refused && **failure != Failure::Ended) {
            let text = if failure.is_certain() {
                tr!("view-change-failed", "Your change was not saved: {failure}", failure)
            } else {
                tr!("view-change-unsure", "Your change may not have been saved: {failure}", failure)
            };
            self.report_failure(text);
        }
    }
}
