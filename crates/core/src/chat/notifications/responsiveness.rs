//! Decides which of the sessions that get pages count as a way to reach their users.
//!
//! An open connection proves nothing: a browser keeps it alive for a tab whose scripts it has
//! frozen. So a session is only *responsive* while its client sends requests, of which pings are
//! enough. It stops being so if it is silent after a page, or for a long time, and any request makes
//! it responsive again. It is sent its pages either way.
//!
//! Each responsive session has the presence entry [`NOTIFIED`], from which all servers learn this.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::chat::presence::{NOTIFIED, Presence};
use crate::types::id::{AccountId, SessionId};
use crate::types::time::Time;
use crate::wire::session::PAGE_RESULTS_SINCE;

/// How long a client that answers pages with a ping has to do so.
const PAGE_ANSWER_WAIT: Duration = Duration::from_secs(20);
/// How long an older client may be silent after a page. It may need its timer to send a ping, and a
/// hidden tab's timers fire only once a minute.
const PAGE_TIMER_WAIT: Duration = Duration::from_secs(90);
/// How long a client may be silent without a page. One that keeps receiving pings once a minute,
/// and a hidden tab's timer can add another minute to that.
const SILENCE_MAX: Duration = Duration::from_mins(3);
/// The least time between two checks, each of which looks at all sessions.
const CHECK_INTERVAL_MIN: Duration = Duration::from_secs(1);

/// A session that gets pages.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct PagedSession {
    account: AccountId,
    /// How long the client may be silent after a page.
    page_wait: Duration,
    /// When the session stops being responsive if it stays silent. `None` once that has happened.
    responsive_until: Option<Time>,
}

/// The sessions that get pages, except those of the HTTP API.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Responsiveness {
    sessions: BTreeMap<SessionId, PagedSession>,
    /// When to look for silent sessions. Requests don't move it, so a check may find none.
    check_at: Option<Time>,
}

impl Responsiveness {
    /// Begins to follow a session that has asked for its pages. `minor` is the version of its
    /// client's protocol.
    pub(crate) fn add(
        &mut self,
        presence: &mut Presence,
        now: Time,
        id: SessionId,
        account: AccountId,
        minor: u16,
    ) {
        let page_wait =
            if minor >= PAGE_RESULTS_SINCE { PAGE_ANSWER_WAIT } else { PAGE_TIMER_WAIT };
        let session = PagedSession { account, page_wait, responsive_until: None };
        self.sessions.entry(id).or_insert(session);
        self.on_request(presence, now, id);
    }

    /// Removes a session that has ended. `present_until` is how long its presence lingers.
    pub(crate) fn remove(
        &mut self,
        presence: &mut Presence,
        id: SessionId,
        present_until: Option<Time>,
    ) {
        if let Some(session) = self.sessions.remove(&id)
            && session.responsive_until.is_some()
        {
            presence.leave(session.account, NOTIFIED, present_until);
        }
    }

    /// Notes that a session's client has shown that it runs.
    pub(crate) fn on_request(&mut self, presence: &mut Presence, now: Time, id: SessionId) {
        let Some(session) = self.sessions.get_mut(&id) else { return };
        if session.responsive_until.is_none() {
            presence.enter(session.account, NOTIFIED);
        }

        let until = now + SILENCE_MAX;
        session.responsive_until = Some(until);
        self.check_by(until);
    }

    /// Starts the wait for a session's reaction to a page. Further pages don't extend it.
    pub(super) fn on_paged(&mut self, now: Time, id: SessionId) {
        let Some(session) = self.sessions.get_mut(&id) else { return };
        let Some(previous_until) = session.responsive_until else { return };

        let until = previous_until.min(now + session.page_wait);
        session.responsive_until = Some(until);
        self.check_by(until);
    }

    fn check_by(&mut self, deadline: Time) {
        self.check_at = Some(self.check_at.map_or(deadline, |at| at.min(deadline)));
    }

    pub(crate) const fn next_deadline(&self) -> Option<Time> {
        self.check_at
    }

    /// Stops counting the sessions that have been silent for too long.
    pub(crate) fn handle_timeout(&mut self, presence: &mut Presence, now: Time) {
        if self.check_at.is_none_or(|at| at > now) {
            return;
        }

        for session in self.sessions.values_mut() {
            if session.responsive_until.is_some_and(|until| until <= now) {
                session.responsive_until = None;
                presence.leave(session.account, NOTIFIED, None);
            }
        }

        let earliest = self.sessions.values().filter_map(|session| session.responsive_until).min();
        self.check_at = earliest.map(|until| until.max(now + CHECK_INTERVAL_MIN));
    }

    /// The account of each responsive session.
    pub(crate) fn responsive_accounts(&self) -> impl Iterator<Item = AccountId> + '_ {
        let responsive =
            self.sessions.values().filter(|session| session.responsive_until.is_some());
        responsive.map(|session| session.account)
    }
}
