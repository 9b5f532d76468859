//! Voting in polls, closing them, and listing who voted.
//!
//! A poll is a message. Its votes and its closing are annotations of that message, called *notes*.
//! A user's latest vote before the closing counts.
//!
//! Notes are stored as reactions with special names. In data format 6 (chatty 0.4.0), a user's
//! ordinary reactions could displace their notes. Format 7 has names for which that can't happen,
//! and `note_annotation` uses those once every server has that format.

pub use chatty_protocol::features::timeline::polls::*;

use super::annotations::{REACTIONS_MAX, authorize_deletion, find};
use crate::chat::access::Permission;
use crate::chat::features::admin::audit::Draft;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::message_lookup::MessageLookup;
use crate::store::Query;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::content::Content;
use crate::types::event::Identity;
use crate::types::id::{AccountId, Mid};
use crate::types::message::MessageDetails;
use crate::types::note::{MessageNote, Notes};
use crate::wire::session::ErrorReason;

/// Looks up a poll, and returns its votes and whether it is closed. `None` means that a disk read
/// has started: the handler must return without responding, and runs again with the result.
fn find_poll(
    context: &mut RequestContext<'_>,
    message: Identity,
) -> Result<Option<Notes>, Refusal> {
    let Some(details) = find(context, message)? else { return Ok(None) };
    if !matches!(context.found_content(), Content::Poll(_)) {
        return Err((ErrorReason::Invalid, text!("not-a-poll", "that message is not a poll")));
    }
    Ok(Some(details.annotations.unwrap_or_default().notes))
}

/// Writes a poll's closing, with the ID `mid`. It is written in the name of the poll's author, so
/// that it remains if the moderator who closed the poll deletes their account.
fn close(context: &mut RequestContext<'_>, poll: Identity, mid: Mid) -> Result<(), Refusal> {
    context.check_annotation(poll.room)?;
    let closing = context.note_annotation(&MessageNote::Close);
    context.annotate_as(poll.account, mid, poll, closing)
}

/// Closes a poll again in format 7, before its author reacts to it. The poll may have been closed
/// in format 6, and the reaction could then displace the closing. For any other message or
/// requester, this does nothing.
pub(super) fn renew_closing(
    context: &mut RequestContext<'_>,
    poll: Identity,
    details: &MessageDetails,
) -> Result<(), Refusal> {
    let is_closed = details.annotations.as_ref().is_some_and(|state| state.notes.is_closed);
    let is_own = poll.account == context.account();
    // A mark, which records a message's kind, exists only since format 7.
    let may_predate_format_7 = details.extensions.mark().is_none();
    if !(is_closed && is_own && may_predate_format_7) {
        return Ok(());
    }

    // This starts the use of format 7, if every server has it.
    let has_format_7 = context.begin_format_7();
    if !has_format_7 {
        return Ok(());
    }

    // An ID just after the poll's own loses to that of any closing of format 7. Such a closing must
    // stay, because its position decides which votes count.
    let early_mid = Mid::new(poll.mid.bits().saturating_add(2));
    close(context, poll, early_mid)
}

/// Withdraws the votes of the requester's imported identities, so that the requester counts only
/// once.
fn withdraw_imported_votes(
    context: &mut RequestContext<'_>,
    poll: Identity,
    notes: &Notes,
    vote_id: u32,
) -> Result<(), Refusal> {
    let has_voted =
        |identity: &AccountId| notes.votes.iter().any(|option| option.includes(*identity));
    let voters: Vec<_> =
        context.state().identities_of(context.account()).filter(has_voted).collect();
    for identity in voters {
        // A vote without choices withdraws the earlier one.
        let no_choices = 0;
        let withdrawal = context.note_annotation(&MessageNote::Vote(no_choices, vote_id));
        context.annotate_as(identity, context.mid.unwrap_or_default(), poll, withdrawal)?;
    }
    Ok(())
}

impl FeatureHandler for Vote {
    const ACCESS: Access<Self> = Access::new(
        Scopes::LASTING,
        Needs::InConversation(Permission::React, |request| request.message.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Some(notes) = find_poll(context, self.message)? else { return Ok(()) };
        if notes.is_closed {
            return Err((ErrorReason::Forbidden, text!("poll-closed", "this poll is closed")));
        }

        let is_valid_choice =
            matches!(context.found_content(), Content::Poll(poll) if poll.allows(self.choices));
        if !is_valid_choice {
            let reason =
                text!("poll-choice-invalid", "this poll has no such option, or allows only one");
            return Err((ErrorReason::Invalid, reason));
        }

        let has_voted = notes.votes.iter().any(|option| option.includes(context.account()));
        if !has_voted && notes.voters as usize >= REACTIONS_MAX {
            let reason = text!(
                "limit-voters",
                "this poll has reached the limit of {max} voters",
                max = REACTIONS_MAX
            );
            return Err((ErrorReason::Full, reason));
        }

        // A vote has an ID, so that one which arrives after the closing does not replace an equal
        // vote from before. It is the request's ID, folded to 32 bits.
        let request_bits = context.mid.unwrap_or_default().bits();
        let vote_id = (request_bits ^ (request_bits >> 64)) as u32;

        context.check_annotation(self.message.room)?;
        withdraw_imported_votes(context, self.message, &notes, vote_id)?;
        let vote = context.note_annotation(&MessageNote::Vote(self.choices, vote_id));
        context.annotate(self.message, vote)
    }
}

impl FeatureHandler for ClosePoll {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API,
        Needs::Rule("Whoever can delete it", |request, context| {
            authorize_deletion(request.message, context)
        }),
        Audit::One(&[AuditAction::PollClosed]),
    );
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Some(notes) = find_poll(context, self.message)? else { return Ok(()) };
        if notes.is_closed {
            context.done();
            return Ok(());
        }

        let Identity { room, account: author, .. } = self.message;
        if !context.state().is_author(context.account(), author) {
            // The audit log must not record a closing that then fails.
            context.check_annotation(room)?;
            context.audit(
                Draft::new(AuditAction::PollClosed, context.account()).target(author).room(room),
            );
        }

        close(context, self.message, context.mid.unwrap_or_default())?;
        // The request is answered when it runs again, once the linked servers have the closing.
        context.rerun_when_settled();
        Ok(())
    }
}

impl FeatureHandler for ListVoters {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API,
        Needs::InConversation(Permission::Read, |request| request.message.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        // An ordinary lookup names only the first voters of each option, so this has its own query.
        // The request runs again with the result, which `find_poll` then uses.
        if context.lookup == MessageLookup::Unknown {
            context.look_up(Query::Voters(self.message));
            return Ok(());
        }

        // The votes name the access changes, such as bans, that preceded them. If this server lacks
        // one, the requester may have been removed before a vote was cast.
        if let MessageLookup::Found(event) = &context.lookup
            && !context.has_access_changes(&event.access_dependencies())
        {
            return Err((
                ErrorReason::Busy,
                text!(
                    "syncing-messages",
                    "this server is still syncing recent messages; try again"
                ),
            ));
        }

        let votes = find_poll(context, self.message)?.unwrap_or_default().votes;
        context.respond::<Self>(&Voters::new(self.message, votes));
        Ok(())
    }
}
