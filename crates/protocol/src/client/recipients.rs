//! Looks up the recipient of a direct message that is addressed to a nickname.
//!
//! Two servers can disagree about who has a nickname. If a message named its recipient that way,
//! one server could accept it for one user, and after a failover the next server for another. So a
//! draft is readdressed to an account before it gets its ID, and that account is journaled before
//! the ID is. Later messages wait behind the draft, which keeps them in order.
//!
//! A later message is normally meant for the user who has the nickname then, so a response is
//! reused only briefly. After a failover it is reused for longer, because the user is continuing a
//! conversation, and the next server's opinion of the nickname is no better. An application that
//! sends one stream of messages can [keep its recipients](Client::keep_recipients) until it exits.

use std::collections::BTreeMap;
use std::time::Duration;

use super::Client;
use super::io::Failure;
use super::request::{ClientRequest, OutgoingRequest};
use crate::bugs::bug;
use crate::text;
use crate::types::id::{AccountId, RequestId};
use crate::types::time::Time;
use crate::wire::session::{
    Code, ErrorReason, FEATURES_SINCE, NICK_CHARS_MAX, Participants, Refused, Target,
};

/// The maximum number of nicknames that are looked up at once.
const LOOKUPS_MAX: usize = 32;
/// The maximum number of recipients that are remembered.
const RECIPIENTS_MAX: usize = 256;
/// How long the current server's response is reused.
const REUSE: Duration = Duration::from_secs(1);
/// How long a response is reused if the client has since left the server that gave it.
const REUSE_AFTER_FAILOVER: Duration = Duration::from_secs(600);

/// The results of recent lookups.
#[derive(Clone, Debug, Default)]
pub(super) struct Recipients {
    by_nick: BTreeMap<String, Recipient>,
    /// Whether the results never expire.
    are_kept: bool,
}

#[derive(Clone, Copy, Debug)]
struct Recipient {
    account: AccountId,
    found_at: Time,
    /// How long after `found_at` the nickname still stands for the account.
    lifetime: Duration,
}

impl Recipients {
    fn get(&self, now: Time, nick: &str) -> Option<AccountId> {
        let recipient = self.by_nick.get(nick)?;
        let is_valid = self.are_kept || now.since(recipient.found_at) < recipient.lifetime;
        is_valid.then_some(recipient.account)
    }

    fn insert(&mut self, now: Time, nick: &str, account: AccountId) {
        let recipient = Recipient { account, found_at: now, lifetime: REUSE };
        self.by_nick.insert(nick.to_owned(), recipient);

        if self.by_nick.len() > RECIPIENTS_MAX {
            let oldest = self.by_nick.iter().min_by_key(|(_, recipient)| recipient.found_at);
            if let Some(oldest) = oldest.map(|(nick, _)| nick.clone()) {
                self.by_nick.remove(&oldest);
            }
        }
    }

    /// Forgets the nickname of a user who has changed it.
    pub(super) fn on_renamed(&mut self, account: AccountId) {
        if !self.are_kept {
            self.by_nick.retain(|_, recipient| recipient.account != account);
        }
    }

    /// Replaces a nickname with its account, if that was looked up recently enough.
    pub(super) fn readdress(&self, now: Time, to: &mut Target) {
        if let Target::Nick(nick) = &*to
            && let Some(account) = self.get(now, nick)
        {
            *to = Target::Account(account);
        }
    }
}

/// Whether a user can have this name. A lookup would take the other names for `@NICK` or for an
/// account ID. A message to one of them is sent as it is, and every server refuses it.
fn can_be_nick(name: &str) -> bool {
    let is_account_id = name.len() > NICK_CHARS_MAX && name.parse::<AccountId>().is_ok();
    !is_account_id && !name.starts_with('@')
}

impl Client {
    /// Makes each nickname stand for the first user that it leads to, for as long as the client
    /// runs.
    #[doc(hidden)]
    pub const fn keep_recipients(&mut self) {
        self.recipients.are_kept = true;
    }

    /// Drops the unanswered lookups when the client leaves its server. Drafts for a recent
    /// recipient go to that user, even if someone else has the nickname at the next server.
    pub(super) fn abandon_lookups(&mut self) {
        self.lookups.clear();
        for recipient in self.recipients.by_nick.values_mut() {
            recipient.lifetime = REUSE_AFTER_FAILOVER;
        }

        for nick in self.outbox.draft_nicks(RECIPIENTS_MAX) {
            if let Some(account) = self.recipients.get(self.ran_at, &nick) {
                self.outbox.resolve_drafts(&nick, account);
            }
        }
    }

    /// Whether the oldest draft has to wait for its recipient's account. `minor` is the server's
    /// protocol version.
    pub(super) fn must_look_up_recipient(&self, minor: u16) -> bool {
        // A server of the first release can't look up a user.
        let can_look_up = minor >= FEATURES_SINCE && !bug!(ResentToNickname);
        can_look_up && self.outbox.next_draft_nick().is_some_and(can_be_nick)
    }

    /// Queues lookups for the nicknames of the oldest drafts, unless some are under way.
    pub(super) fn look_up_recipients(&mut self) {
        if !self.lookups.is_empty() {
            return;
        }

        let nicks = self.outbox.draft_nicks(LOOKUPS_MAX);
        for nick in nicks.into_iter().filter(|nick| can_be_nick(nick)) {
            let request = self.request_id();
            let who = OutgoingRequest::Query(ClientRequest::Who { room: format!("@{nick}") });
            // The request has no ticket, no room and no deadline.
            self.requests.insert(request, None, who, None, None);
            self.lookups.insert(request, nick);
        }
    }

    /// Handles the response to a lookup.
    pub(super) fn on_recipient_found(&mut self, now: Time, found: &Participants) {
        let Some(nick) = self.finish_lookup(found.request) else { return };
        let nick = nick.as_str();
        if let Some(user) = found.people.first() {
            self.recipients.insert(now, nick, user.account);
            self.outbox.resolve_drafts(nick, user.account);
            return;
        }

        // Servers refuse an unknown name, so an empty list is a server bug. Don't ask for ever.
        let reason = self.texts.note(text!("no-such-user", "no user is named {nick:?}", nick));
        self.fail_drafts_to(nick, &Failure::Refused(Code::Unknown, reason), None);
    }

    /// Handles the permanent rejection of a lookup. A server refuses an unknown nickname in the
    /// same words as a message to it, so the rejection becomes that of the messages.
    pub(super) fn on_lookup_refused(&mut self, refused: Refused, detail: Option<ErrorReason>) {
        let Some(nick) = self.finish_lookup(refused.request) else { return };
        self.fail_drafts_to(&nick, &Failure::Refused(refused.code, refused.reason), detail);
    }

    /// Forgets a lookup, and returns its nickname.
    fn finish_lookup(&mut self, request: RequestId) -> Option<String> {
        let nick = self.lookups.remove(&request)?;
        self.requests.take(request);
        Some(nick)
    }

    fn fail_drafts_to(&mut self, nick: &str, failure: &Failure, detail: Option<ErrorReason>) {
        self.recipients.by_nick.remove(nick);
        for ticket in self.outbox.remove_drafts_to(nick) {
            self.fail(ticket, failure.clone(), detail);
        }
    }
}
