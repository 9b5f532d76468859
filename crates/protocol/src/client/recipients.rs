//! Looks up the recipient of a direct message that is addressed to a nickname.
//!
//! Two servers can disagree about who has a nickname. If a message named its recipient that way,
//! one server could accept it for one user, and after a failover the next server for another. So a
//! draft is readdressed to an account before it gets its ID, and that account is journaled before
//! the ID is. Later messages wait behind the draft, which keeps them in order.
//!
//! A response only applies to the drafts that exist when it arrives. Nothing is cached, because a
//! later message is meant for whoever has the nickname then.

use super::Client;
use super::io::Failure;
use super::request::{ClientRequest, OutgoingRequest};
use crate::bugs::bug;
use crate::text;
use crate::types::id::{AccountId, RequestId};
use crate::wire::session::{
    Code, ErrorReason, FEATURES_SINCE, NICK_CHARS_MAX, Participants, Refused,
};

/// The maximum number of nicknames that are looked up at once.
const LOOKUPS_MAX: usize = 32;

/// Whether a user can have this name. A lookup would take the other names for `@NICK` or for an
/// account ID. A message to one of them is sent as it is, and every server refuses it.
fn can_be_nick(name: &str) -> bool {
    let is_account_id = name.len() > NICK_CHARS_MAX && name.parse::<AccountId>().is_ok();
    !is_account_id && !name.starts_with('@')
}

impl Client {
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
    pub(super) fn on_recipient_found(&mut self, found: &Participants) {
        let Some(nick) = self.finish_lookup(found.request) else { return };
        let nick = nick.as_str();
        if let Some(user) = found.people.first() {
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
        for ticket in self.outbox.remove_drafts_to(nick) {
            self.fail(ticket, failure.clone(), detail);
        }
    }
}
