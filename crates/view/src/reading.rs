//! Read markers. An entry counts as read once it has been on a visible screen. This module tracks
//! how far the user has read, and reports that to the servers in batches. It also notifies the user
//! of messages that they are not looking at.

use std::collections::VecDeque;
use std::time::Duration;

use chatty_protocol::client;
use chatty_protocol::features::timeline::conversations::LastMessage;
use chatty_protocol::features::timeline::flags::MarkPosition;
use chatty_protocol::id::RoomId;
use chatty_protocol::time::{Key, Time};

use crate::conversations::Conversations;
use crate::conversations::divider::first_unread_in;
use crate::conversations::timeline::EntryLocation;
use crate::model::{ConversationId, EntryId, Notification, Visibility};
use crate::navigation::Navigation;
use crate::output::Output;
use crate::preferences::Preferences;
use crate::requests::RequestPurpose;
use crate::session::{Session, room_of};

/// The delay for batching read markers.
const MARK_AFTER: Duration = Duration::from_millis(300);
/// Markers younger than this when a server is lost are sent again to the next, because the lost one
/// may not have broadcast them.
const RESEND_WINDOW: Duration = Duration::from_secs(90);

/// What the user is looking at, and when to report it to the servers.
#[derive(Clone, Debug, Default)]
pub(crate) struct Reading {
    is_hidden: bool,
    /// Whether a panel hides the timeline. An open thread may be that panel.
    pub(crate) is_covered: bool,
    /// The lowest entry on screen, as last reported by the front end.
    lowest: Option<EntryId>,
    /// The conversation whose history is being fetched up to its first unread message.
    seeking_unread: Option<ConversationId>,
    /// When the next batch of read markers is due.
    mark_at: Option<Time>,
}

impl Reading {
    pub(crate) const fn deadline(&self) -> Option<Time> {
        self.mark_at
    }

    pub(crate) fn handle_timeout(
        &mut self,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        if self.mark_at.take_if(|at| *at <= session.now()).is_some() {
            send_marks(conversations, session);
        }
    }

    pub(crate) const fn position(&self) -> Option<EntryId> {
        self.lowest
    }

    /// The lowest entry on screen, if the user is looking at this conversation.
    pub(crate) fn position_in(
        &self,
        conv: ConversationId,
        conversations: &Conversations,
    ) -> Option<EntryId> {
        self.lowest.filter(|_| self.is_seen(conv, conversations))
    }

    pub(crate) const fn forget_position(&mut self) {
        self.lowest = None;
    }

    pub(crate) const fn set_position(&mut self, lowest: Option<EntryId>) {
        self.lowest = lowest;
    }

    /// Goes on looking for the first unread message after a page has arrived.
    pub(crate) fn continue_seeking(
        &mut self,
        conv: ConversationId,
        preferences: &Preferences,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        if self.seeking_unread == Some(conv) {
            self.load_first_unread(preferences, conversations, session);
        }
    }

    pub(crate) const fn stop_seeking(&mut self) {
        self.seeking_unread = None;
    }

    /// Whether the user is looking at a conversation now.
    pub(crate) fn is_seen(&self, conv: ConversationId, conversations: &Conversations) -> bool {
        !self.is_hidden && conversations.active_id() == Some(conv)
    }

    /// Handles the front end becoming visible or hidden. Messages that arrived while it was hidden
    /// are unread.
    pub(crate) fn set_visibility(
        &mut self,
        visibility: Visibility,
        conversations: &mut Conversations,
    ) {
        let is_back = self.is_hidden && visibility == Visibility::Visible;
        self.is_hidden = visibility == Visibility::Hidden;

        if is_back
&& let Some(active) = conversations.active_id()
&& let Some(conversation) = conversations.get_mut(&active)
            && let Some(first) = conversation.counts.first
            // The servers may not know yet what was read before.
            && conversation.read.is_none_or(|read| read < first)
        {
            conversation.divider = conversation.unread_divider();
        }
    }

    /// The visible conversation, and the key up to which it has been seen if this entry is the
    /// lowest on screen.
    fn seen_by(
        &self,
        lowest: EntryId,
        navigation: &Navigation,
        preferences: &Preferences,
        conversations: &Conversations,
        session: &Session,
    ) -> Option<(ConversationId, Key)> {
        let active =
            conversations.active_id().filter(|active| self.is_seen(*active, conversations))?;
        let timeline = &conversations.get(&active)?.timeline;
        if timeline.is_cached() {
            return None;
        }

        // A marker covers everything before it, also what the user has jumped over.
        let has_jumped = if session.has_activity() {
            navigation.holds_reading()
        } else {
            timeline.is_detached()
        };
        if has_jumped || navigation.is_jumping() {
            return None;
        }

        let key = timeline.seen_upto(lowest, |entry| preferences.is_wanted(entry))?;
        Some((active, key))
    }

    /// Advances the read position after entries were inserted or positioned above the lowest one on
    /// screen.
    pub(crate) fn refresh_read_position(
        &mut self,
        navigation: &Navigation,
        preferences: &Preferences,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let Some(lowest) = self.lowest else { return };
        let seen = self.seen_by(lowest, navigation, preferences, conversations, session);
        let Some((active, key)) = seen else { return };
        let Some(conversation) = conversations.get(&active) else { return };

        if conversation.read < Some(key) || conversation.has_late(key) {
            self.mark_shown(lowest, navigation, preferences, conversations, session);
        }
    }

    /// Records that this entry was the lowest on screen.
    pub(crate) fn mark_shown(
        &mut self,
        id: EntryId,
        navigation: &Navigation,
        preferences: &Preferences,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        self.lowest = Some(id);
        let Some((active, key)) = self.seen_by(id, navigation, preferences, conversations, session)
        else {
            return;
        };
        let Some(conversation) = conversations.get_mut(&active) else { return };

        // Messages that arrived late, above the read position, have now been seen, so the marker
        // must be sent again.
        if conversation.has_late(key) {
            conversation.late = None;
            conversation.marked = None;
        }

        let needs_marker =
            conversation.read.is_none_or(|read| read < key) || conversation.marked.is_none();
        conversation.read = conversation.read.max(Some(key));
        if needs_marker && session.has_activity() {
            conversation.remember_read_logs();
        }

        if conversation.read >= conversation.counts.newest && conversation.counts.unread > 0 {
            conversation.counts.clear();
            conversations.mark_changed(true);
        }
        if needs_marker {
            self.mark_at.get_or_insert(session.now() + MARK_AFTER);
        }
    }

    /// Resends the markers from shortly before an outage, because a crashed server may not have
    /// broadcast them.
    pub(crate) fn resend_marks(
        &mut self,
        outage: Duration,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let now = session.now();
        for (_, conversation) in conversations.iter_mut() {
            conversation.marked.take_if(|(_, at)| now.since(*at) < RESEND_WINDOW + outage);
        }
        self.mark_at.get_or_insert(now + MARK_AFTER);
    }

    /// Fetches pages until the first unread message is loaded or the user switches conversations.
    pub(crate) fn load_first_unread(
        &mut self,
        preferences: &Preferences,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let has_unread_above = |active: &ConversationId| {
            conversations.get(active).is_some_and(|conversation| {
                first_unread_in(conversation, preferences, session) == EntryLocation::OlderEntries
            })
        };
        self.seeking_unread = conversations.active_id().filter(has_unread_above);
        if self.seeking_unread.is_some() {
            conversations.load_older(session);
        }
    }

    /// Notifies the user of a message once, unless they are looking at it. The message's nickname
    /// and text must be ready to show.
    pub(crate) fn notify(
        &self,
        conv: ConversationId,
        message: LastMessage,
        outputs: &mut VecDeque<Output>,
        conversations: &mut Conversations,
    ) {
        let LastMessage { key, account, nick, text, time_ms, .. } = message;
        if self.is_seen(conv, conversations) && !self.is_covered {
            return;
        }
        let Some(conversation) = conversations.get_mut(&conv) else { return };
        if conversation.notified_at.is_some_and(|at| key <= at) {
            return;
        }

        conversation.notified_at = Some(key);
        let name = conversation.name.clone();
        outputs.push_back(Output::Notify(Notification {
            conversation: conv,
            name,
            author: nick,
            account: Some(account),
            text,
            time_ms,
            ..Notification::default()
        }));
    }
}

/// Sends the read markers to the server.
pub(crate) fn send_marks(conversations: &mut Conversations, session: &mut Session) {
    if session.client().server().is_none() {
        return; // sent on the next connection
    }

    let me = session.me();
    let now = session.now();
    let has_activity = session.has_activity();
    let mut shown = Vec::new();
    for (conv, conversation) in conversations.iter_mut() {
        let is_reported =
            conversation.marked.is_some_and(|(key, _)| Some(key) >= conversation.read);

        // Servers count everything before a marker as read, so late messages must be seen
        // first.
        let has_jumped = conversation.timeline.is_detached() && !has_activity;
        if is_reported || conversation.late.is_some() || has_jumped {
            continue;
        }

        let room = room_of(*conv, me);
        let keys =
            if has_activity { conversation.read_logs.clone() } else { conversation.to_mark() };
        let imported_rooms =
            session.imported.earlier(*conv).filter(|room| session.imported.has_new_messages(*room));
        for room in imported_rooms.chain([room]) {
            shown.extend(keys.iter().map(|key| (room, *key)));
        }
        conversation.marked = conversation.read.map(|read| (read, now));
    }

    for batch in shown.chunks(chatty_protocol::session::MARKS_MAX) {
        let conv = ConversationId::Room(RoomId::new(0));
        let shown = batch.to_vec();
        if has_activity {
            session.request_feature(conv, RequestPurpose::Background, &MarkPosition::new(shown));
        } else {
            session.request(
                conv,
                RequestPurpose::Background,
                client::ClientRequest::Mark { shown },
            );
        }
    }
}
