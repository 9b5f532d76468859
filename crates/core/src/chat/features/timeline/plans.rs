//! Scheduling and cancelling messages, and setting reminders. `chat/scheduler` acts on them when they are due.

pub use chatty_protocol::features::timeline::plans::*;

use super::annotations::find;
use super::replies::message_texts;
use crate::bugs::bug;
use crate::chat::access::Permission;
use crate::chat::features::account::provider::expiry::renew_by_ms;
use crate::chat::features::{
    FeatureHandler, FeatureUpdate as _, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::message_lookup::MessageLookup;
use crate::chat::notifications::activity::requests::can_show;
use crate::chat::sessions::delivery::pages::PAGE_BYTES_MAX;
use crate::chat::sessions::messages::mentions::mentioned_users;
use crate::store::Query;
use crate::store::scheduled::{FoundPlans, PlanQuery};
use crate::text;
use crate::types::annotation::AnnotationKind;
use crate::types::event::{BODY_BYTES_MAX, Change, Identity};
use crate::types::extension::Extensions;
use crate::types::flag::Flag;
use crate::types::id::{AccountId, EventId, Mid, RoomId};
use crate::types::mentioned::MentionedUsers;
use crate::types::{first_sixteen, to_bytes};
use crate::wire::session::{ErrorReason, Item, validate_text};

const DAY_MS: u64 = 86_400_000;

/// The requester's plans, and the state of a message. `None` means that the request runs again after a disk read.
fn own_plans(context: &mut RequestContext<'_>, message: Option<Identity>) -> Option<FoundPlans> {
    let MessageLookup::Plans(found) =
        std::mem::replace(&mut context.lookup, MessageLookup::Unknown)
    else {
        context.look_up(Query::Plans(PlanQuery::Of(context.account(), message)));
        return None;
    };

    context.lookup = match found.lines.iter().find(|line| line.event.subject() == message) {
        Some(line) if line.event.is_update() => MessageLookup::Deleted,
        Some(line) => MessageLookup::Found(line.event.clone()),
        None => MessageLookup::Missing,
    };
    Some(*found)
}

fn check_time(context: &RequestContext<'_>, at_ms: u64) -> Result<(), Refusal> {
    match at_ms.checked_sub(context.clock_ms()) {
        None => Err((
            ErrorReason::Invalid,
            text!("time-in-the-past", "that time has passed; choose a later one"),
        )),
        Some(ahead) if ahead > AHEAD_MAX_DAYS * DAY_MS => Err((
            ErrorReason::Invalid,
            text!("time-too-far", "choose a time within {days} days", days = AHEAD_MAX_DAYS),
        )),
        Some(_) => Ok(()),
    }
}

/// Lets the client warn of messages that are due after their author's access has ended.
fn announce_access_end(context: &mut RequestContext<'_>) {
    let sign_on_ms = renew_by_ms(context.state(), context.account());
    let membership_ms = context.state().external(context.account()).and_then(|terms| terms.ends_ms);
    if sign_on_ms.or(membership_ms).is_some() {
        context.answer(AccessEnd::new(sign_on_ms, membership_ms).to_item());
    }
}

/// Writes a flag as the request's change, and responds once the linked servers have it.
fn write(context: &mut RequestContext<'_>, room: RoomId, change: &Change) -> Result<(), Refusal> {
    context.require_writable_server()?;
    if context.mid.unwrap_or_default().unix_ms() > context.latest_id_ms() {
        return Err((
            ErrorReason::BadMid,
            "the request's time is in the future: use the server's clock".into(),
        ));
    }

    context.append_plan(room, change)?;
    context.rerun_when_settled();
    Ok(())
}

/// The message that a request schedules, and its recipient. A retry yields the same one on any server.
fn resolve(
    request: &ScheduleMessage,
    context: &mut RequestContext<'_>,
) -> Result<(Identity, Option<AccountId>), Refusal> {
    let account = context.account();
    let permit = context.writable(&request.to)?;

    // Without the request's time, which an idempotency key doesn't fix.
    let random =
        first_sixteen(&blake3::hash(&to_bytes(&(context.mid.unwrap_or_default().bits() << 48))));
    Ok((
        Identity { room: permit.room(), account, mid: Mid::scheduled(request.at_ms, random) },
        permit.recipient(),
    ))
}

impl FeatureHandler for ScheduleMessage {
    const ACCESS: Access<Self> =
        Access::new(Scopes::LASTING, Needs::Permit(Permission::Say), Audit::None);
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        message_texts(&self.to, &self.text)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        validate_text(&self.text).map_err(|reason| (ErrorReason::Invalid, reason))?;
        let (message, to) = resolve(self, context)?;
        check_time(context, self.at_ms)?;
        if self.reply.is_some_and(|reply| reply.root.mid.unix_ms() > context.latest_id_ms()) {
            return Err((
                ErrorReason::Invalid,
                "the replied-to message's id is in the future".into(),
            ));
        }

        if to.is_some() && !context.state().has_direct(message.room) {
            context.check_conversation_limit(message.room)?;
        }

        let Some(FoundPlans { scheduled, .. }) = own_plans(context, None) else { return Ok(()) };
        let bytes: usize = scheduled.iter().map(|plan| plan.content.text.len()).sum();
        if scheduled.len() >= PLANS_MAX || bytes + self.text.len() > SCHEDULED_BYTES_MAX {
            return Err((
                ErrorReason::Full,
                text!("limit-scheduled", "you have too many scheduled messages; cancel some first"),
            ));
        }

        let members = context.members();
        let site = members.site(&members.me).cloned();
        let is_thread_only = self.is_thread_only && self.reply.is_some();
        let login = context.credential().to_ticket();
        let mut content =
            ScheduledMessage::new(self.text.clone(), to, self.reply, is_thread_only, site);

        // An older server ignores this, and the sender decides whether the message can have it.
        content.extensions = Extensions::marking(self.extensions.mark());
        let mentioned = mentioned_users(
            &self.text,
            context.state(),
            context.account(),
            &MentionedUsers::UNRECORDED,
        );
        content.extensions.set_mentioned(&mentioned);
        if content.to_change(message, login).encode().len() > BODY_BYTES_MAX {
            content.extensions = Extensions::marking(self.extensions.mark());
        }
        write(context, message.room, &content.to_change(message, login))
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let (message, _) = resolve(self, context)?;
        let Some(found) = own_plans(context, Some(message)) else { return Ok(()) };
        let is_same = match found.scheduled.iter().find(|plan| plan.message == message) {
            Some(plan) => plan.content.text == self.text,
            None => context.lookup != MessageLookup::Missing,
        };
        if !is_same {
            return Err((
                ErrorReason::Conflict,
                "that ID was already used for another message or time".into(),
            ));
        }

        announce_access_end(context);
        context.answer(MessageScheduled::new(message).to_item());
        context.done();
        Ok(())
    }
}

fn confirm(request: &CancelScheduled, context: &mut RequestContext<'_>, tombstone: EventId) {
    let members = context.members();

    let mut senders =
        members.all.iter().filter(|server| members.site(&server.name) == request.site.as_ref());
    let is_confirmed = senders.all(|server| context.is_on_disk_of(&server.name, tombstone));
    context.answer(Item::Fact(
        Cancellation::new(is_confirmed || bug!(CancellationConfirmedEarly)).to_raw(),
    ));
    context.done();
}

impl FeatureHandler for CancelScheduled {
    const ACCESS: Access<Self> = Access::new(Scopes::LASTING, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let message = Identity { account: context.account(), ..self.message };
        let Some(found) = own_plans(context, Some(message)) else { return Ok(()) };
        if let Some(plan) = found.scheduled.iter().find(|plan| plan.message == message) {
            if plan.content.site != self.site {
                return Err((
                    ErrorReason::Invalid,
                    "that message was scheduled at another site".into(),
                ));
            }
            return context.annotate(
                message,
                AnnotationKind::Tombstone { root: plan.content.reply.map(|reply| reply.root) },
            );
        }

        if let Some(deleted) = found
            .lines
            .iter()
            .find(|line| line.event.update().is_some_and(|update| update.message == message))
        {
            confirm(self, context, deleted.key().event());
            return Ok(());
        }

        find(context, message)?;
        Err((
            ErrorReason::Conflict,
            text!("scheduled-already-sent", "that message has been sent; you can delete it"),
        ))
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        match context.applied_change() {
            Some(key) => confirm(self, context, key.event()),
            None => context.done(),
        }
        Ok(())
    }
}

impl FeatureHandler for SetReminder {
    const ACCESS: Access<Self> = Access::new(
        Scopes::LASTING,
        Needs::InConversation(Permission::Read, |request| request.message.room),
        Audit::None,
    );
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        self.at_ms.map_or(Ok(()), |at_ms| check_time(context, at_ms))?;
        let Some(FoundPlans { reminders, .. }) = own_plans(context, Some(self.message)) else {
            return Ok(());
        };
        let others = reminders.iter().filter(|(.., message)| *message != self.message).count();

        // Ending a reminder needs no message, which may not have arrived here.
        if self.at_ms.is_some() || others == reminders.len() {
            find(context, self.message)?;
        }

        if self.at_ms.is_some() && others >= PLANS_MAX {
            return Err((
                ErrorReason::Full,
                text!(
                    "limit-reminders",
                    "you have {max} reminders; mark some as done first",
                    max = PLANS_MAX
                ),
            ));
        }

        write(
            context,
            self.message.room,
            &Flag::Reminder(context.mid.unwrap_or_default(), self.at_ms)
                .to_change(self.message.into()),
        )
    }
}

impl FeatureHandler for ListPlans {
    const ACCESS: Access<Self> = Access::new(Scopes::LASTING, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Some(found) = own_plans(context, None) else { return Ok(()) };
        let account = context.account();
        let now_ms = context.clock_ms();
        let mut plans = Plans::default();
        let mut lost = Vec::new();
        let mut bytes = 0;
        let mut fits = |more: usize| {
            bytes += more;
            bytes <= PAGE_BYTES_MAX
        };

        for mut plan in found.scheduled {
            // A client changes a message by scheduling this text again.
            plan.content.text = context.scheduled_text(&plan);
            if !fits(plan.content.text.len()) {
                continue;
            }

            let room = context
                .name_of(plan.message.room)
                .ok()
                .filter(|_| context.access().may_read(now_ms, account, plan.message.room));
            let name = plan.content.to.map(|to| context.nick_of(to)).or(room).unwrap_or_default();

            // Its author learns this before it is due, while they can still schedule it again.
            let has_lost_login =
                matches!(context.check_scheduled_author(&plan), Err((ErrorReason::BadToken, _)));
            let failure = plan.failure.or(has_lost_login.then_some(NotSent::LoggedOut));
            plans.scheduled.push(Scheduled::new(plan.message, name, plan.content, failure));
        }

        for (position, _, message) in found.reminders {
            if !context.access().may_read(now_ms, account, message.room) {
                lost.push((message, Flag::Reminder(Mid::at(now_ms, 0), None)));
            }

            let line = found.lines.iter().find(|line| line.identity() == Some(message));
            if let Some(line) = line
                .and_then(|line| can_show(context, line.clone()))
                .filter(|line| fits(line.event.cost()))
            {
                plans.reminders.push(Reminder::new(
                    position.hlc.ms(),
                    line,
                    context.name_of(message.room).ok(),
                ));
            }
        }

        // A server that is behind may only lack the user's join.
        if context.is_caught_up() && context.is_history_complete() {
            _ = context.write_flags(&lost);
        }

        let lines: Vec<_> = plans.reminders.iter().map(|reminder| reminder.line.clone()).collect();
        context.cover_with_token(&lines);
        announce_access_end(context);
        context.respond::<Self>(&plans);
        Ok(())
    }
}
