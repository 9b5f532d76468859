//! Urgent messages: who has acknowledged one, and which sites don't have it yet.

use std::time::Duration;

use chatty_protocol::features::timeline::urgent::{GetMissingSites, MissingSites};
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::time::{Key, Time};
use chatty_protocol::types::attention::ACKNOWLEDGEMENT;

use crate::conversations::timeline::RawEntry;
use crate::model::{Author, ConversationId, Urgency};
use crate::requests::{AttentionRequest, RequestPurpose};
use crate::session::Session;

/// For how many messages the sites are remembered.
const CHECKS_MAX: usize = 100;
/// The time between two requests about a message that some site lacks.
const POLL_INTERVAL: Duration = Duration::from_secs(3);

/// The sites that lack the user's urgent messages.
#[derive(Clone, Debug, Default)]
pub(crate) struct SiteChecks {
    checks: Vec<SiteCheck>,
    is_requesting: bool,
    due: Option<Time>,
}

#[derive(Clone, Debug)]
struct SiteCheck {
    key: Key,
    /// `None` until a server has answered.
    missing: Option<Vec<String>>,
    requested_at: Time,
}

impl SiteChecks {
    pub(super) const fn deadline(&self) -> Option<Time> {
        self.due
    }

    fn find(&self, key: Key) -> Option<&SiteCheck> {
        self.checks.iter().find(|check| check.key == key)
    }

    /// Asks about the next of the user's urgent messages on screen, until every site has them.
    pub(crate) fn advance<'a>(
        &mut self,
        room: RoomId,
        shown: impl Iterator<Item = &'a RawEntry>,
        session: &mut Session,
    ) {
        let me = session.me();
        let now = session.now();
        let own = shown.filter(|entry| {
            entry.is_urgent && entry.message().is_some_and(|message| message.author == me)
        });
        let due = own.filter_map(|entry| match self.find(entry.key?) {
            Some(check) if check.missing.as_ref().is_some_and(Vec::is_empty) => None,
            Some(check) => Some((check.requested_at + POLL_INTERVAL, check.key)),
            None => Some((now, entry.key?)),
        });
        let next = due.min().filter(|_| !self.is_requesting && session.can_use_activity());
        self.due = next.map(|(at, _)| at).filter(|at| now < *at);

        let Some((_, key)) = next.filter(|(at, _)| *at <= now) else { return };
        let missing = self.find(key).and_then(|check| check.missing.clone());
        self.checks.retain(|check| check.key != key);
        self.checks.push(SiteCheck { key, missing, requested_at: now });
        self.checks.drain(..self.checks.len().saturating_sub(CHECKS_MAX));
        self.is_requesting = true;
        let purpose = RequestPurpose::Attention(AttentionRequest::MissingSites);
        let request = GetMissingSites::new(room, key);
        session.request_feature(ConversationId::default(), purpose, &request);
    }

    /// Stops asking while there is nothing on screen.
    pub(crate) const fn pause(&mut self) {
        self.due = None;
    }

    pub(crate) fn on_sites(&mut self, answer: MissingSites) {
        if let Some(check) = self.checks.iter_mut().find(|check| check.key == answer.key) {
            check.missing = Some(answer.sites);
        }
    }

    pub(crate) const fn on_response(&mut self) {
        self.is_requesting = false;
    }

    /// An entry's state, if it is urgent.
    pub(crate) fn render(&self, entry: &RawEntry, me: AccountId) -> Option<Urgency> {
        let mut urgency = entry.is_urgent.then(Urgency::default)?;
        for (account, nick) in &entry.attention.urgent_for {
            let list = match entry.is_acknowledged_by(*account) {
                true => &mut urgency.acknowledged,
                false if entry.awaits_acknowledgement_by(*account) => &mut urgency.waiting,
                false => continue,
            };
            list.push(Author::new(*account, nick, *account == me));
        }

        urgency.needs_my_acknowledgement = entry.awaits_acknowledgement_by(me);
        let missing = entry.key.and_then(|key| self.find(key)?.missing.clone());
        urgency.missing_sites = missing.unwrap_or_default();
        Some(urgency)
    }
}

impl RawEntry {
    fn is_acknowledged_by(&self, account: AccountId) -> bool {
        self.reactions
            .iter()
            .any(|reaction| reaction.emoji == ACKNOWLEDGEMENT && reaction.includes(account))
    }

    pub(crate) fn awaits_acknowledgement_by(&self, account: AccountId) -> bool {
        // Whoever is on call now can acknowledge an alert, and only the servers know who that is.
        if self.alert.is_some() {
            return self.is_open_alert();
        }
        self.attention.awaits(account, |user| self.is_acknowledged_by(user))
    }
}
