//! The methods of [`RequestContext`] through which a request handler reads and writes the alerts of
//! paging webhooks. See `features/room/paging/post.rs`.

use std::time::Duration;

use super::RequestContext;
use crate::chat::Chat;
use crate::chat::features::room::paging::LossCause;
use crate::chat::features::room::paging::post::AlertPosts;
use crate::chat::features::room::paging::post::writer::AlertWriter;
use crate::chat::sessions::messages::recent::MidLookup;
use crate::chat::sessions::request::inbox::AlertLookup;
use crate::types::event::Identity;
use crate::types::id::AccountId;
use crate::types::time::Time;
use crate::wire::session::ServerState;

impl RequestContext<'_> {
    pub(crate) const fn alert_posts(&self) -> &AlertPosts {
        &self.chat.alert_posts
    }

    /// When the requester connected, if they have not attached.
    pub(crate) fn session_began(&self) -> Time {
        self.chat.sessions.all.get(&self.id).map_or(self.now.time, |session| session.attached_at)
    }

    /// The time since the session's newest request arrived.
    pub(crate) fn request_age(&self) -> Duration {
        let session = self.chat.sessions.all.get(&self.id);
        session.map_or(Duration::ZERO, |session| self.now.time.since(session.requests.last))
    }

    /// Whether this server is still waiting for what it has missed during a long stall.
    pub(crate) fn is_catching_up_after_stall(&self) -> bool {
        self.chat.alert_posts.stalls.is_catching_up(self.node, self.now.time)
    }

    /// Fetches what the linked servers have accepted, and returns whether all have confirmed that
    /// nothing is missing. If it returns `None`, the handler must return, and runs again later.
    ///
    /// A session stands for one HTTP request, whose reports all exist before the first is sent. So
    /// one check is enough for the session, unless this server has stalled since.
    pub(crate) fn check_peers(&mut self) -> Option<bool> {
        let stalls = &self.chat.alert_posts.stalls;
        let session = self.chat.sessions.all.get_mut(&self.id)?;

        let earlier = session.requests.peer_check.filter(|check| !stalls.ended_after(check.began));
        let check = earlier.unwrap_or_else(|| self.node.start_peer_check(self.now));
        session.requests.peer_check = Some(check);
        if self.node.is_settled(check.event) {
            return Some(self.node.has_passed(check));
        }

        session.causal.settling = Some(check.event);
        self.rerun_when_durable();
        None
    }

    /// Makes the next [`Self::check_peers`] ask again.
    pub(crate) fn forget_peer_check(&mut self) {
        if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
            session.requests.peer_check = None;
        }
    }

    /// Whether the index of alerts is complete. After a start, it first has to be filled from the
    /// disk and from the other servers.
    pub(crate) fn has_whole_alert_index(&self) -> bool {
        !self.chat.pushes.open_alerts.is_loading() && self.node.state() != ServerState::CatchingUp
    }

    /// How far this server's own log is on disk.
    pub(crate) fn durable_seq(&self) -> u64 {
        self.node.broadcast.durable().upto(self.node.own_log())
    }

    /// Like [`Self::look_up_all`], and records what [`Self::alert_lookup`] returns.
    pub(crate) fn look_up_alerts(&mut self, messages: Vec<Identity>) {
        let durable_seq = self.durable_seq();
        let had_whole_index = self.has_whole_alert_index();
        if let Some(session) = self.chat.sessions.all.get_mut(&self.id) {
            session.requests.alert_lookup = AlertLookup { durable_seq, had_whole_index };
        }
        self.look_up_all(messages);
    }

    /// What this server knew when the session's last lookup of alerts began.
    pub(crate) fn alert_lookup(&self) -> AlertLookup {
        let session = self.chat.sessions.all.get(&self.id);
        session.map_or(AlertLookup::NONE, |session| session.requests.alert_lookup)
    }

    /// Runs `write`, and makes later responses to the requester wait until its events are on disk.
    pub(crate) fn write_alerts<T>(&mut self, write: impl FnOnce(&mut AlertWriter<'_>) -> T) -> T {
        let mut writer = AlertWriter::new(self.chat, self.node, self.now);
        let result = write(&mut writer);

        if let Some(key) = writer.last_written() {
            self.await_own(key);
        }
        result
    }

    /// Arranges for an alert that says that a webhook's alerts may be lost.
    pub(crate) fn report_lost_alerts(&mut self, webhook: AccountId, cause: LossCause) {
        self.chat.report_lost_alerts(self.node, self.now, webhook, cause);
    }
}

impl Chat {
    /// Whether an alert's message exists, as far as that is known without a disk read.
    pub(crate) fn look_up_recent_id(&self, message: &Identity) -> MidLookup {
        self.sessions.recent.mids.lookup(message)
    }
}
