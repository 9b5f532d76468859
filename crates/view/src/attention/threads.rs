//! Loads the server's summaries of the threads on screen, and moves a newly opened thread to the
//! reply at which it should start: the first unread one, or one that a link points to.

use chatty_protocol::client::Failure;
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::activity::{GetThreads, ITEMS_MAX, ThreadSummary};
use chatty_protocol::id::RoomId;
use chatty_protocol::time::Time;
use chatty_protocol::types::message::MessageRef;

use crate::attention::items::Items;
use crate::attention::screen::Screen;
use crate::attention::throttle::Throttle;
use crate::conversations::state::Conversation;
use crate::conversations::thread::{OpenThread, REPLIES_MAX, Stage, ThreadPosition};
use crate::conversations::timeline::{EntryLocation, OlderEntries, RawEntry};
use crate::conversations::{Conversations, PAGE};
use crate::messages::thread::load_older_replies;
use crate::model::{ConversationId, Focus};
use crate::preferences::Preferences;
use crate::requests::{AttentionRequest, RequestPurpose, is_temporary};
use crate::session::Session;

/// The maximum number of summaries. The one that was needed first is dropped first.
const SUMMARIES_MAX: usize = 500;
/// The most replies that are loaded on the way back to a linked reply. Beyond that, they are
/// replaced by the page that ends with the linked reply.
const SEEK_MAX: usize = 4 * PAGE as usize;

/// The thread summaries that have been requested from the server.
#[derive(Clone, Debug, Default)]
pub(crate) struct Summaries {
    known: Vec<KnownThread>,
    is_requesting: bool,
    throttle: Throttle,
}

#[derive(Clone, Debug)]
struct KnownThread {
    summary: ThreadSummary,
    /// The reply count of the thread's first message when the summary was requested.
    replies: u32,
    freshness: Freshness,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Freshness {
    Stale,
    Requested,
    Fresh,
}

impl Summaries {
    pub(super) const fn deadline(&self) -> Option<Time> {
        self.throttle.deadline()
    }

    /// Stops asking while there is nothing on screen.
    pub(crate) fn pause(&mut self) {
        self.throttle.cancel();
    }

    fn find(&self, root: Identity) -> Option<&KnownThread> {
        self.known.iter().find(|known| known.summary.root == root)
    }

    pub(crate) fn get(&self, root: Identity) -> Option<&ThreadSummary> {
        self.find(root).map(|known| &known.summary)
    }

    /// Notes that these threads may have changed.
    pub(crate) fn invalidate(&mut self, has_changed: impl Fn(Identity) -> bool) {
        for known in self.known.iter_mut().filter(|known| has_changed(known.summary.root)) {
            known.freshness = Freshness::Stale;
        }
    }

    /// Requests the missing or outdated summaries of the open thread and of the threads on screen,
    /// if a request is due.
    pub(crate) fn advance(
        &mut self,
        conv: ConversationId,
        conversation: &Conversation,
        screen: &Screen,
        session: &mut Session,
    ) {
        let open = conversation.thread.as_ref().map(|thread| thread.root);
        let shown = screen.entries(conversation).filter_map(RawEntry::started_thread);
        let replies = |root| conversation.message(root).map_or(0, |entry| entry.replies);
        let is_outdated = |root: &MessageRef| {
            self.find(session.identity(conv, *root)).is_none_or(|known| {
                known.freshness == Freshness::Stale || known.replies != replies(*root)
            })
        };
        let roots = open.into_iter().chain(shown.filter(|root| Some(*root) != open));
        let mut roots: Vec<_> = roots.filter(is_outdated).take(ITEMS_MAX).collect();

        // A request is about one room.
        let room =
            roots.first().map_or(RoomId::cluster(), |root| session.identity(conv, *root).room);
        roots.retain(|root| session.identity(conv, *root).room == room);
        let is_wanted = !roots.is_empty() && !self.is_requesting && session.can_use_activity();
        if !self.throttle.poll(is_wanted, session.now()) {
            return;
        }

        for root in &roots {
            let identity = root.in_room(room);
            let summary = self.get(identity).cloned().unwrap_or(ThreadSummary::empty(identity));
            self.known.retain(|known| known.summary.root != identity);
            let freshness = Freshness::Requested;
            self.known.push(KnownThread { summary, replies: replies(*root), freshness });
        }

        let excess = self.known.len().saturating_sub(SUMMARIES_MAX);
        self.known.drain(..excess);

        self.is_requesting = true;
        let purpose = RequestPurpose::Attention(AttentionRequest::Summaries);
        session.request_feature(ConversationId::default(), purpose, &GetThreads::new(room, roots));
    }

    pub(crate) fn on_summary(&mut self, summary: ThreadSummary) {
        if let Some(known) = self.known.iter_mut().find(|known| known.summary.root == summary.root)
        {
            known.summary = summary;
        }
    }

    pub(crate) fn on_response(&mut self, failure: Option<&Failure>) {
        self.is_requesting = false;
        let retries = failure.is_some_and(is_temporary);
        for known in self.known.iter_mut().filter(|known| known.freshness == Freshness::Requested) {
            known.freshness = if retries { Freshness::Stale } else { Freshness::Fresh };
        }
    }
}

impl ThreadPosition {
    /// Whether the replies on screen are those that the user is reading, and not a stop on the way
    /// to others.
    pub(crate) const fn is_settled(&self) -> bool {
        matches!(self.stage, Stage::Settled)
    }

    pub(crate) fn go_to(&mut self, reply: RawEntry) {
        self.stage = Stage::Reply(Box::new(reply));
    }

    /// Stops positioning the thread, and leaves it wherever the user has scrolled.
    pub(crate) fn settle(&mut self) {
        self.stage = Stage::Settled;
        self.focus = None;
    }
}

fn open_thread(conversations: &mut Conversations) -> Option<&mut OpenThread> {
    conversations.active_mut()?.thread.as_mut()
}

/// Takes the next step towards the reply at which the open thread starts.
pub(crate) fn position_thread(
    summaries: &mut Summaries,
    items: &Items,
    screen: &Screen,
    preferences: &Preferences,
    conversations: &mut Conversations,
    session: &mut Session,
) {
    let Some(conv) = conversations.active_id() else { return };
    let Some(thread) = open_thread(conversations) else { return };
    let replies = &mut thread.replies;
    let position = &mut thread.position;
    let root = session.identity(conv, thread.root);

    // A thread with unread replies waits for a fresh summary, which names the first of them.
    if matches!(position.stage, Stage::Opened) {
        summaries.invalidate(|other| other == root);
        summaries.throttle.expedite(session.now());
        let has_unread = items.new_replies(root.room, thread.root) > 0;
        position.stage = if has_unread { Stage::Summary } else { Stage::Settled };
    }

    if matches!(position.stage, Stage::Summary)
        && let Some(known) =
            summaries.find(root).filter(|known| known.freshness == Freshness::Fresh)
    {
        position.divider = known.summary.first_unread;
        position.stage = Stage::FirstUnread;
    }

    // The position to reach, and the most replies to load on the way there.
    let (key, limit) = match &position.stage {
        Stage::FirstUnread => (position.divider, REPLIES_MAX - PAGE as usize),
        Stage::Reply(reply) => (reply.key, SEEK_MAX),
        Stage::Scrolling => {
            let entry = position.focus.map(|focus| focus.entry);
            if entry.is_none_or(|id| screen.contains(id) || replies.get(id).is_none()) {
                position.stage = Stage::Settled;
            }
            return;
        }
        _ => return,
    };

    if replies.above() == OlderEntries::Loading {
        return;
    }

    let wanted = |entry: &RawEntry| preferences.is_unblocked(entry);
    let location = key.map_or(EntryLocation::Nowhere, |key| replies.first_from(key, wanted));
    let is_far = replies.newest_first().count() >= limit;
    let (entry, is_first_unread) = match (location, &position.stage, key) {
        (EntryLocation::Here(entry), stage, _) => (entry, matches!(stage, Stage::FirstUnread)),
        // The target is further back, so load another page.
        (EntryLocation::OlderEntries, ..) if !is_far => {
            if session.can_use_activity() {
                load_older_replies(conversations, session);
            }
            return;
        }
        // Paging won't reach the linked reply, so start again from that reply.
        (_, Stage::Reply(reply), Some(key)) if is_far || replies.has_unloaded_newer() => {
            replies.detach_at(key, RawEntry::clone(reply));
            return load_older_replies(conversations, session);
        }
        // The first unread reply is too far back, so start at the oldest loaded one.
        (EntryLocation::OlderEntries, ..)
            if let Some(first) = replies.entry_after(None, 1, wanted) =>
        {
            (first, true)
        }
        _ => return position.settle(),
    };

    let serial = conversations.next_entry_id().0;
    conversations.mark_changed(true);

    if let Some(thread) = open_thread(conversations) {
        thread.position.focus = Some(Focus { entry, serial, is_first_unread });
        thread.position.stage =
            if screen.contains(entry) { Stage::Settled } else { Stage::Scrolling };
    }
}
