//! Voting in polls, and closing them.
//!
//! A poll is a message. Its votes and its closing are annotations of that message, called *notes*.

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

/// A poll's state. `None` means that the request runs again after a disk read.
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

/// Writes a closing in the author's name, so that it outlasts a moderator's account.
fn close(context: &mut RequestContext<'_>, poll: Identity, mid: Mid) -> Result<(), Refusal> {
    context.check_annotation(poll.room)?;
    let closing = context.note_annotation(&MessageNote::Close);
    context.annotate_as(poll.account, mid, poll, closing)
}

/// Closes a poll again before its author reacts to it. The poll may have been closed in data format
/// 6, where the author's reactions displace the closing.
pub(super) fn renew_closing(
    context: &mut RequestContext<'_>,
    poll: Identity,
    details: &MessageDetails,
) -> Result<(), Refusal> {
    let is_closed = details.annotations.as_ref().is_some_and(|state| state.notes.is_closed);
    if !is_closed
        || poll.account != context.account()
        || details.extensions.mark().is_some()
        || !context.begin_format_7()
    {
        return Ok(());
    }

    // This ID loses to that of any closing of format 7, whose position decides which votes count.
    close(context, poll, Mid::new(poll.mid.bits().saturating_add(2)))
}

/// Withdraws the votes that the requester cast before an import, so that they count once.
fn withdraw_imported_votes(
    context: &mut RequestContext<'_>,
    poll: Identity,
    notes: &Notes,
    id: u32,
) -> Result<(), Refusal> {
    let has_voted =
        |identity: &AccountId| notes.votes.iter().any(|option| option.includes(*identity));
    let voters: Vec<_> =
        context.state().identities_of(context.account()).filter(has_voted).collect();
    for identity in voters {
        // A vote without choices withdraws the earlier one.
        let withdrawal = context.note_annotation(&MessageNote::Vote(0, id));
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

        // The request's ID, folded to 32 bits, tells this vote apart from an equal earlier one.
        let bits = context.mid.unwrap_or_default().bits();
        let id = (bits ^ (bits >> 64)) as u32;

        context.check_annotation(self.message.room)?;
        withdraw_imported_votes(context, self.message, &notes, id)?;
        let vote = context.note_annotation(&MessageNote::Vote(self.choices, id));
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
            context.check_annotation(room)?;
            context.audit(
                Draft::new(AuditAction::PollClosed, context.account()).target(author).room(room),
            );
        }

        close(context, self.message, context.mid.unwrap_or_default())?;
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
        if context.lookup == MessageLookup::Unknown {
            context.look_up(Query::Voters(self.message));
            return Ok(());
        }

        // A vote may have been cast after the requester's removal, which this server may lack.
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
