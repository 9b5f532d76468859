//! Suspending an account. Its sessions end as each server receives the change, and it cannot
//! attach. Its messages remain.

pub use chatty_protocol::features::admin::suspend::{Suspend, Term};

use crate::chat::access::suspension;
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::{SUSPENDED, Trailing};
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, RoomId};
use crate::types::translatable::Text;
use crate::wire::session::{ErrorReason, TOPIC_BYTES_MAX};

/// The maximum number of suspensions.
const SUSPENDED_STORED_MAX: usize = 100_000;

/// The term of a user's current suspension.
pub(super) fn active_term(
    state: &ReplicatedState,
    now_ms: u64,
    account: AccountId,
) -> Option<Term> {
    suspension(state, now_ms, account)?;
    state.get(registers::suspension(account)).map(|(term, ..)| term)
}

/// The suspension message for a new visitor (a user without an account) who was suspended in an
/// earlier connection.
pub(crate) fn inherited(
    state: &ReplicatedState,
    now_ms: u64,
    visitor: AccountId,
    nick: &str,
) -> Option<Text> {
    let earlier = state.restricted_predecessors(
        registers::suspension,
        |(.., trace)| trace.or_default(),
        visitor,
        nick,
    );
    earlier.into_iter().find_map(|account| suspension(state, now_ms, account))
}

/// The visitors who are suspended, with their last names.
pub(crate) fn visitors(state: &ReplicatedState) -> impl Iterator<Item = (AccountId, String)> {
    state.subjects(SUSPENDED, RoomId::cluster()).map(AccountId::new).filter_map(|account| {
        let (.., trace) = state.get(registers::suspension(account))?;
        Some((account, trace.or_default()?.nick))
    })
}

impl FeatureHandler for Suspend {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Administrator),
        Audit::One(&[AuditAction::UserSuspended, AuditAction::SuspensionLifted]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField { what: "reason", text: &self.reason, max: TOPIC_BYTES_MAX }]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_target(self, context)?;

        let is_suspended = suspension(context.state(), context.clock_ms(), self.account).is_some();
        if self.term == Term::Over && !is_suspended && context.is_caught_up() {
            // A write would look like a suspension that has ended, and end the user's invitations.
            context.done();
            return Ok(());
        }

        let register = registers::suspension(self.account);
        let full = text!(
            "limit-suspensions",
            "the limit of {max} suspended accounts has been reached",
            max = SUSPENDED_STORED_MAX
        );
        context.require_capacity(register, SUSPENDED_STORED_MAX, full)?;

        let trace = Trailing::of(context.visitor_trace(self.account));
        context.change(register, &(self.term, self.reason.as_str(), trace))?;
        context.done();
        Ok(())
    }
}

/// Checks that the requester can suspend this account, or lift its suspension.
fn check_target(request: &Suspend, context: &RequestContext<'_>) -> Result<(), Refusal> {
    let account = request.account;
    context.require_authority_over(account, None)?;
    if account == context.account() {
        let reason = match context.chat_rank() {
            ChatRank::Owner => {
                text!("suspend-owner", "the owner can't be suspended; transfer ownership first")
            }
            _ => text!("suspend-yourself", "you can't suspend yourself"),
        };
        return Err((ErrorReason::Forbidden, reason));
    }

    if context.state().nick(account).is_none() && !account.is_of_visitor() {
        let reason = text!("no-such-account", "there is no such account");
        return Err((ErrorReason::NoSuchPerson, reason));
    }

    let ends_ms = context.state().external(account).and_then(|external| external.ends_ms);
    if request.term == Term::Over && ends_ms.is_some_and(|ends_ms| ends_ms <= context.clock_ms()) {
        let reason = text!(
            "external-extend-first",
            "the end date of {nick} has passed; first change it under People, in the web app's administration",
            nick = context.nick_of(account)
        );
        return Err((ErrorReason::Conflict, reason));
    }
    Ok(())
}

/// Ends the user's sessions.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    let subject = context.subject();
    context.people_watchers().profile_changed(subject);
    context.review_sessions(subject);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::chat::registers::OWNER;
    use crate::store::register::{Register, RegisterKey};
    use crate::types::event::Merge;
    use crate::types::time::Key;

    #[test]
    fn owner_is_never_suspended() {
        let mut state = ReplicatedState::default();
        let ann = AccountId::new(1);
        let mut is_suspended_after = |feature, about, value: Vec<u8>| {
            let value = Register::Feature { key: Key::MIN, merge: Merge::Last, value, by: ann };
            state.write_for_tests(RegisterKey::Feature(feature, RoomId::cluster(), about), value);
            suspension(&state, 9, ann).is_some()
        };
        let suspended = postcard::to_allocvec(&(Term::ForGood, "spam")).unwrap();
        assert!(is_suspended_after(SUSPENDED, ann.bits(), suspended));
        let owns = postcard::to_allocvec(&(5_u64, ann)).unwrap();
        assert!(!is_suspended_after(OWNER, 1, owns));
    }
}
