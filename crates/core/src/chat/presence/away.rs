//! Away status, broadcast to all servers and never persisted.
//!
//! The status belongs to the account. The latest one wins, whichever server received it, and lasts
//! until the account has no sessions. Each server sends new links the statuses that it received
//! from clients, including returns, which a disconnected server would have missed. A new link can
//! also deliver stale events, so each has a timestamp.

use chatty_protocol::features::members::activity::UserChange;
use chatty_protocol::features::members::away::AWAY_BYTES_MAX;

use crate::chat::Chat;
use crate::chat::accounts::cache::AccountCache;
use crate::chat::sessions::gateway::GatewayContext;
use crate::node::Node;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Now;
use crate::wire::frame::RawEphemeral;

/// The number of this [`RawEphemeral`]. Its payload is `(u64, Option<String>)`: the start in Unix
/// milliseconds and the reason, or `None` if the user is back.
pub(crate) const AWAY_EVENT: u16 = 2;

/// The away status of each account.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(crate) struct AwayStatuses(AccountCache<AwayStatus>);

/// An account's latest status.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct AwayStatus {
    /// `None` if the user is back.
    reason: Option<String>,
    source: StatusSource,
}

/// Which server received a status from the client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
enum StatusSource {
    Local,
    Remote,
}

impl AwayStatuses {
    /// Since when a user is away, and why.
    pub(crate) fn of(&self, account: AccountId) -> Option<(u64, &str)> {
        let (since_ms, status) = self.0.get(account)?;
        Some((since_ms, status.reason.as_deref()?))
    }

    fn reason(&self, account: AccountId) -> Option<String> {
        self.of(account).map(|(_, reason)| reason.to_owned())
    }

    /// The events to send to a new link.
    pub(crate) fn events_for_new_link(&self) -> Vec<RawEphemeral> {
        let ours = self.0.iter().filter(|(_, _, status)| status.source == StatusSource::Local);
        ours.map(|(account, since_ms, status)| {
            away_event(account, since_ms, status.reason.as_deref())
        })
        .collect()
    }

    /// Records a local client's status. Returns the event for the other servers if anything
    /// changed.
    pub(crate) fn set_local(
        &mut self,
        now_ms: u64,
        account: AccountId,
        reason: Option<String>,
    ) -> Option<RawEphemeral> {
        if self.of(account).is_none() && reason.is_none() {
            return None;
        }

        let since_ms = match self.0.get(account) {
            // A status repeated after a failover keeps its original start time.
            Some((since_ms, status)) if status.reason == reason => since_ms,
            // This must supersede the previous status even if that server's clock is ahead.
            Some((since_ms, _)) => now_ms.max(since_ms.saturating_add(1)),
            None => now_ms,
        };
        let event = away_event(account, since_ms, reason.as_deref());
        self.0.set(account, since_ms, AwayStatus { reason, source: StatusSource::Local });
        Some(event)
    }

    /// Records a status that another server received.
    pub(crate) fn set_remote(&mut self, account: AccountId, since_ms: u64, reason: Option<String>) {
        let held = self.0.get(account).map(|(held_ms, status)| (held_ms, &status.reason));
        let is_news = held.is_none_or(|held| held < (since_ms, &reason));
        if is_news && reason.as_ref().is_none_or(|reason| reason.len() <= AWAY_BYTES_MAX) {
            self.0.set(account, since_ms, AwayStatus { reason, source: StatusSource::Remote });
        }
    }

    /// Forgets an account that has no sessions left.
    pub(crate) fn forget(&mut self, account: AccountId) {
        self.0.forget(account);
    }

    pub(crate) fn assert_invariants(&self) {
        self.0.assert_invariants();
    }
}

fn away_event(account: AccountId, since_ms: u64, reason: Option<&str>) -> RawEphemeral {
    let payload = crate::types::to_bytes(&(since_ms, reason));
    RawEphemeral { account, room: RoomId::new(0), number: AWAY_EVENT, what: payload }
}

impl Chat {
    /// Handles a status change from a local client.
    pub(crate) fn set_away(
        &mut self,
        node: &mut Node,
        now: Now,
        account: AccountId,
        reason: Option<String>,
    ) {
        let before = self.away_statuses.reason(account);
        if let Some(event) = self.away_statuses.set_local(now.wall_ms, account, reason) {
            self.ephemeral_outbox.push(event);
            self.away_changed(node, now, account, before);
        }
    }

    /// Handles a status change from another server's client.
    pub(crate) fn on_remote_away(
        &mut self,
        node: &mut Node,
        now: Now,
        account: AccountId,
        since_ms: u64,
        reason: Option<String>,
    ) {
        // Presence is sent first, so a status for an absent user is late, and no disconnect would
        // ever clear it.
        if self.presence.is_attached(account) {
            let before = self.away_statuses.reason(account);
            self.away_statuses.set_remote(account, since_ms, reason);
            self.away_changed(node, now, account, before);
        }
    }

    fn away_changed(
        &mut self,
        node: &mut Node,
        now: Now,
        account: AccountId,
        before: Option<String>,
    ) {
        self.sessions.subscriptions.account_changed(account);
        if self.away_statuses.reason(account) != before {
            GatewayContext::new(self, node, now).announce(account, UserChange::Away);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAT: AccountId = AccountId::new(7);

    /// Delivers one server's events to another.
    fn pass_on(events: &[RawEphemeral], to: &mut AwayStatuses) {
        for event in events {
            let (since_ms, reason) = postcard::from_bytes(&event.what).unwrap();
            to.set_remote(event.account, since_ms, reason);
        }
    }

    #[test]
    fn away_status_replicates_with_original_start_time() {
        let mut one = AwayStatuses::default();
        let mut two = AwayStatuses::default();
        pass_on(one.set_local(5, PAT, Some("tea".into())).as_slice(), &mut two);
        assert_eq!((one.of(PAT), two.of(PAT)), (Some((5, "tea")), Some((5, "tea"))));
        two.set_local(8, PAT, Some("tea".into()));
        assert_eq!(two.of(PAT), Some((5, "tea")), "the status is resent after a failover");
        pass_on(two.set_local(9, PAT, None).as_slice(), &mut one);
        assert_eq!((one.of(PAT), two.of(PAT)), (None, None));
        assert_eq!(two.set_local(10, PAT, None), None, "no news");
    }

    #[test]
    fn new_link_delivers_only_latest_status() {
        let mut one = AwayStatuses::default();
        let mut two = AwayStatuses::default();
        one.set_local(5, PAT, Some("tea".into()));
        pass_on(&one.events_for_new_link(), &mut two);
        // The link is down, and the user returns on the other server.
        two.set_local(9, PAT, None);
        let ones = one.events_for_new_link();
        let twos = two.events_for_new_link();
        pass_on(&ones, &mut two);
        pass_on(&twos, &mut one);
        assert_eq!((one.of(PAT), two.of(PAT)), (None, None));
        assert_eq!(
            one.events_for_new_link(),
            [],
            "what was said to another server is told by that one"
        );
    }

    #[test]
    fn stale_return_does_not_clear_newer_away_status() {
        let mut one = AwayStatuses::default();
        let mut two = AwayStatuses::default();
        one.set_local(5, PAT, Some("tea".into()));
        one.set_local(9, PAT, None);
        pass_on(&one.events_for_new_link(), &mut two);
        // The link is down, the user goes away again on the other server, and the link recovers.
        two.set_local(8, PAT, Some("soup".into()));
        let ones = one.events_for_new_link();
        let twos = two.events_for_new_link();
        pass_on(&ones, &mut two);
        pass_on(&twos, &mut one);
        assert_eq!([one.of(PAT), two.of(PAT)], [Some((10, "soup")); 2]);
    }

    #[test]
    #[should_panic(expected = "each has its time once")]
    fn status_without_timestamp_violates_invariant() {
        AwayStatuses(AccountCache::broken()).assert_invariants();
    }

    #[test]
    fn status_set_on_two_servers_is_sent_by_both() {
        let mut one = AwayStatuses::default();
        let mut two = AwayStatuses::default();
        pass_on(one.set_local(5, PAT, Some("tea".into())).as_slice(), &mut two);
        pass_on(two.set_local(8, PAT, Some("tea".into())).as_slice(), &mut one);
        assert_eq!([one.events_for_new_link().len(), two.events_for_new_link().len()], [1, 1]);
    }
}
