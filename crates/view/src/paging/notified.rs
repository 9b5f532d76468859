//! Follows the messages of urgent notifications until they no longer wait for the user, so that a
//! front end can remove its banner and its system notification.
//!
//! Servers report changes only in the open rooms, and a report can be lost with a server. So each
//! message is also read again at intervals.
//!
//! A page shows one alert, but stands for all open alerts of its webhook, so those are counted
//! too. When the shown alert ends, the page is over only once the server counts no others.

use std::time::Duration;

use chatty_protocol::client::Failure;
use chatty_protocol::event::Identity;
use chatty_protocol::features::room::paging::GetPaging;
use chatty_protocol::features::timeline::read_messages::{ReadMessages, Selection};
use chatty_protocol::features::{Feature, FeatureUpdate as _};
use chatty_protocol::session::{Line, Page, RawUpdate};
use chatty_protocol::time::Time;
use chatty_protocol::types::alert::PAGES_FOR_MS;
use chatty_protocol::types::message::MessageUpdate;

use crate::conversations::entry_text;
use crate::conversations::timeline::RawEntry;
use crate::messages::link;
use crate::model::{ConversationId, EntryId, NotifiedMessage};
use crate::preferences::Preferences;
use crate::requests::paging::PagingCheck;
use crate::requests::{RequestPurpose, is_temporary};
use crate::session::{NO_CONVERSATION, Session};

/// The most messages that are followed. The oldest notification is forgotten first.
const FOLLOWED_MAX: usize = 16;
/// For this long, a notification is fresh. Pages and reminders are at most half an hour apart.
const FRESH_FOR: Duration = Duration::from_mins(35);
/// The time between two checks of a fresh notification.
const FRESH_INTERVAL: Duration = Duration::from_secs(5);
/// The time between two later checks.
const LATE_INTERVAL: Duration = Duration::from_mins(1);
/// For this long after a page, a higher number of open alerts is announced again. The page may have
/// overtaken the rest of a storm.
const ANNOUNCE_FOR: Duration = Duration::from_secs(15);
/// A notification of this age is over in any case.
const AGE_MAX: Duration = Duration::from_millis(PAGES_FOR_MS);

/// The messages of the latest urgent notifications.
#[derive(Clone, Debug, Default)]
pub(crate) struct NotifiedMessages {
    /// Oldest first.
    followed: Vec<Followed>,
}

#[derive(Clone, Debug)]
struct Followed {
    message: Identity,
    conv: ConversationId,
    /// The message in its latest known state.
    entry: RawEntry,
    stage: Stage,
    /// How many alerts were last counted while the page's own was open, including that one.
    open_alerts: u32,
    /// The highest number of open alerts that has been announced.
    announced_alerts: Option<u32>,
    notified_at: Time,
    check_at: Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// The message waits for an acknowledgement.
    Waiting,
    /// The page's alert has ended, and the other alerts have not been counted yet.
    Counting,
    /// The page's alert has ended, but this many others are open.
    OthersOpen(u32),
    Over,
}

impl Followed {
    const fn is_page(&self) -> bool {
        self.entry.alert.is_some()
    }

    /// Handles the message being acknowledged, resolved or deleted.
    fn end(&mut self, now: Time) {
        if self.stage == Stage::Waiting {
            self.stage = if self.is_page() { Stage::Counting } else { Stage::Over };
            self.check_at = now;
        }
    }

    fn end_unless_awaited(&mut self, session: &Session) {
        if !self.entry.awaits_acknowledgement_by(session.me()) {
            self.end(session.now());
        }
    }

    /// Sends the requests that the current stage calls for.
    fn check(&self, session: &mut Session) {
        let message = self.message;
        if self.stage == Stage::Waiting {
            let request = ReadMessages::new(message.room, Selection::These(vec![message.into()]));
            request_once(PagingCheck::Message(message), &request, session);
            self.count_open_alerts(session);
        } else {
            request_once(PagingCheck::OtherAlerts(message), &GetPaging::default(), session);
        }
    }

    fn render(&self, preferences: &Preferences) -> NotifiedMessage {
        let is_blocked = preferences.is_ignored(self.message.account);
        let stage = if is_blocked { Stage::Over } else { self.stage };
        // An alert's edits only record its state.
        let is_reworded = self.entry.is_edited && !self.is_page();

        NotifiedMessage {
            link: link::format(self.message),
            conversation: self.conv,
            // Until the other alerts are counted, the notification must stay.
            is_waiting: matches!(stage, Stage::Waiting | Stage::Counting),
            other_alerts: match stage {
                Stage::Waiting | Stage::Counting => self.open_alerts.saturating_sub(1),
                Stage::OthersOpen(count) => count,
                Stage::Over => 0,
            },
            edited_text: is_reworded.then(|| self.entry.summary()),
        }
    }

    fn count_open_alerts(&self, session: &mut Session) {
        if self.is_page() {
            request_once(PagingCheck::OpenAlerts(self.message), &GetPaging::default(), session);
        }
    }
}

/// Sends the request for a check, unless the last one is unanswered.
fn request_once(check: PagingCheck, request: &impl Feature, session: &mut Session) {
    let purpose = RequestPurpose::PagingCheck(check);
    let is_unanswered = session.pending().any(|(_, pending)| *pending == purpose);
    if !is_unanswered {
        session.request_feature(NO_CONVERSATION, purpose, request);
    }
}

impl NotifiedMessages {
    /// Starts to follow the message of an urgent notification. A page replaces the earlier page of
    /// its webhook.
    pub(crate) fn follow(&mut self, line: &Line, conv: ConversationId, session: &mut Session) {
        let Some(message) = line.identity() else { return };
        let Some(entry) = entry_text::entry(EntryId::default(), line, None) else { return };

        self.followed.retain(|earlier| {
            let is_same_webhook = earlier.is_page() && earlier.message.account == message.account;
            earlier.message != message && !is_same_webhook
        });

        let now = session.now();
        let followed = Followed {
            message,
            conv,
            entry,
            stage: Stage::Waiting,
            open_alerts: 0,
            announced_alerts: None,
            notified_at: now,
            check_at: now + FRESH_INTERVAL,
        };
        followed.count_open_alerts(session);
        self.followed.push(followed);

        let excess = self.followed.len().saturating_sub(FOLLOWED_MAX);
        self.followed.drain(..excess);
    }

    /// Whether a page from this conversation still stands for an open alert.
    pub(crate) fn has_page_from(&self, conv: ConversationId) -> bool {
        self.unfinished().any(|followed| followed.conv == conv && followed.is_page())
    }

    /// The alert of a conversation's latest page that is still open, and its message.
    pub(crate) fn latest_paged_alert(&self, conv: ConversationId) -> Option<(Identity, &RawEntry)> {
        let latest = self.followed.iter().rfind(|followed| {
            followed.conv == conv && followed.is_page() && followed.stage == Stage::Waiting
        })?;
        Some((latest.message, &latest.entry))
    }

    fn unfinished(&self) -> impl Iterator<Item = &Followed> {
        self.followed.iter().filter(|followed| followed.stage != Stage::Over)
    }

    fn get_mut(&mut self, message: Identity) -> Option<&mut Followed> {
        self.followed.iter_mut().find(|followed| followed.message == message)
    }

    pub(super) fn deadline(&self) -> Option<Time> {
        self.unfinished().map(|followed| followed.check_at).min()
    }

    /// Sends the checks that are due.
    pub(super) fn advance(&mut self, session: &mut Session) {
        let now = session.now();
        for followed in &mut self.followed {
            if followed.stage == Stage::Over || now < followed.check_at {
                continue;
            }

            let age = now.since(followed.notified_at);
            followed.check_at = now + if age < FRESH_FOR { FRESH_INTERVAL } else { LATE_INTERVAL };
            if age >= AGE_MAX {
                followed.stage = Stage::Over;
            } else if session.server_minor().is_some() {
                followed.check(session);
            }
        }
    }

    /// Applies an update if it reports a change to one of the messages.
    pub(crate) fn on_update(&mut self, update: &RawUpdate, session: &Session) {
        if self.deadline().is_none() {
            return;
        }
        let Some(MessageUpdate { message, annotations, .. }) = MessageUpdate::read(update) else {
            return;
        };
        let Some(followed) = self.get_mut(message) else { return };

        if annotations.is_deleted {
            followed.end(session.now());
        } else {
            _ = followed.entry.annotate(&annotations);
            followed.end_unless_awaited(session);
        }
    }

    /// Handles the response to [`PagingCheck::Message`].
    pub(crate) fn on_read(&mut self, message: Identity, page: &Page, session: &Session) {
        let Some(followed) = self.get_mut(message) else { return };
        let line = page.lines.first();
        let entry = line.and_then(|line| entry_text::entry(EntryId::default(), line, None));

        // After a failover, the server may still lack the message or its latest edit.
        if let Some(mut entry) = entry {
            entry.keep_later_edit(&followed.entry);
            followed.entry = entry;
            followed.end_unless_awaited(session);
        } else if page.complete {
            followed.end(session.now());
        }
    }

    /// The room and the group of the page that showed this alert, unless the page is over.
    pub(crate) fn page_to_count(&self, message: Identity) -> Option<(ConversationId, String)> {
        let followed = self.unfinished().find(|followed| followed.message == message)?;
        let alert = followed.entry.alert.as_ref()?;
        Some((followed.conv, alert.group.clone()))
    }

    /// Handles the response to [`PagingCheck::OpenAlerts`]. Returns whether to announce the number.
    pub(crate) fn on_open_counted(&mut self, message: Identity, count: u32, now: Time) -> bool {
        let Some(followed) = self.get_mut(message) else { return false };
        followed.open_alerts = count;

        let is_news = match followed.announced_alerts {
            None => count > 1,
            Some(announced) => count > announced && now.since(followed.notified_at) < ANNOUNCE_FOR,
        };
        if is_news {
            followed.announced_alerts = Some(count);
        }
        is_news
    }

    /// Records how many open alerts a page still stands for.
    pub(crate) fn on_counted(&mut self, message: Identity, count: u32) {
        // The same alert may have paged again since the request was sent.
        if let Some(followed) = self.get_mut(message)
            && followed.stage != Stage::Waiting
        {
            followed.stage = if count == 0 { Stage::Over } else { Stage::OthersOpen(count) };
        }
    }

    /// Handles a failed check. A lasting refusal means that the user can't read the room any more.
    pub(crate) fn on_failed(&mut self, message: Identity, failure: &Failure) {
        let is_lasting = failure.is_certain() && !is_temporary(failure);
        if is_lasting && let Some(followed) = self.get_mut(message) {
            followed.stage = Stage::Over;
        }
    }

    pub(super) fn render(&self, preferences: &Preferences) -> Vec<NotifiedMessage> {
        self.followed.iter().map(|followed| followed.render(preferences)).collect()
    }
}
