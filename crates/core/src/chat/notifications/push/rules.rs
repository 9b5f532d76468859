//! Decides whether a message notifies a user, judged by the state at that moment. Pushes, emails
//! and session alerts (the notifications for connected sessions) share these rules.
//!
//! [`Message::notifies`] is the whole test. It first rules out a message that is too old, has been
//! seen, is gone, or is in a room to which the user has no access. Then [`Message::reason`] applies
//! the user's settings, such as muted rooms and quiet hours.
//!
//! Two kinds of notification have rules of their own. An *urgent* message notifies in *rounds*
//! until the user acknowledges it. A *plan* is a reminder that the user has set, or a message that
//! they have scheduled.

use chatty_protocol::features::account::settings::{Setting, Settings};

use super::interests::Interests;
use super::reminders::{FIRST_ROUND, LATE_MAX_MS};
use super::{AGE_MAX_MS, alerts};
use crate::bugs::bug;
use crate::chat::access::{Permission, Scope, check_active};
use crate::chat::features::account::notifications::preferences_of;
use crate::chat::features::account::push::notifies_all;
use crate::chat::features::account::settings::settings_of;
use crate::chat::notifications::Context;
use crate::chat::notifications::email::missed;
use crate::store::is_retained;
use crate::types::attention::RoomMention;
use crate::types::id::{AccountId, RoomId};
use crate::types::message::MessageDetails;
use crate::types::push::{Occasion, Urgency};
use crate::types::time::Key;
use crate::wire::session::Line;

/// How a user is notified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Medium {
    Push,
    SessionAlert,
    Email,
}

/// Why a message notifies a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reason {
    /// The message is urgent for the user, who has yet to acknowledge it.
    Urgent,
    /// The message mentions the user or their whole room, or is in a thread that they follow. A
    /// plan counts as this too.
    Activity,
    /// The message is a direct message, or has one of the user's highlight words.
    Highlight,
    /// The user is notified of all messages in the room.
    Room,
}

impl Reason {
    /// The priority that the push service is asked to give the push. It is high for more than just
    /// urgent messages.
    pub(super) fn urgency(self) -> Urgency {
        if self == Self::Room { Urgency::Normal } else { Urgency::High }
    }
}

/// A user whom a message may notify.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Recipient {
    pub(super) account: AccountId,
    /// Whether they followed the message's thread when it arrived.
    pub(super) follows_thread: bool,
    /// The round, if the message is urgent for them. Round 0 is the message itself, and later
    /// rounds are reminders.
    pub(super) round: Option<u8>,
    /// Set if the notification is for one of the user's own plans, and not for a new message.
    pub(super) plan: Option<Plan>,
}

impl Recipient {
    /// Whether the message is urgent for this user.
    pub(super) const fn is_urgent(self) -> bool {
        self.round.is_some()
    }
}

/// A user's plan that causes a notification: a reminder that is due, or a scheduled message that
/// could not be sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Plan {
    /// Which of the two it is.
    pub(super) occasion: Occasion,
    /// When the notification became due, in Unix milliseconds.
    pub(super) due_ms: u64,
}

/// A message in its current state, decoded once for all its recipients.
pub(super) struct Message<'a> {
    pub(super) line: &'a Line,
    pub(super) details: MessageDetails,
    /// The users whom the message mentions by name.
    pub(super) mentions: Vec<AccountId>,
}

impl<'a> Message<'a> {
    pub(super) fn new(line: &'a Line) -> Self {
        Self {
            line,
            details: line.event.details(),
            mentions: line.event.trailing_fields().mentions,
        }
    }

    /// Describes a user as a recipient of this message. `followers` are the followers of its
    /// thread, sorted. `round` is ignored unless the message is urgent for the user.
    pub(super) fn recipient(
        &self,
        account: AccountId,
        followers: &[AccountId],
        round: u8,
    ) -> Recipient {
        let round = self.details.attention.is_urgent_for(account).then_some(round);
        Recipient {
            account,
            follows_thread: followers.binary_search(&account).is_ok(),
            round,
            plan: None,
        }
    }

    /// The users for whom the message is urgent, and who are asked to acknowledge it.
    pub(super) fn urgent_for(&self) -> impl Iterator<Item = AccountId> {
        self.details.attention.urgent_for.iter().map(|(account, _)| *account)
    }

    /// Whether the message is too old to notify anyone by this medium.
    pub(super) fn is_too_old(&self, now_ms: u64, medium: Medium, is_urgent: bool) -> bool {
        let max_ms = match medium {
            _ if is_urgent => LATE_MAX_MS,
            Medium::Push => AGE_MAX_MS,
            Medium::SessionAlert => alerts::AGE_MAX_MS,
            Medium::Email => missed::AGE_MAX_MS,
        };
        now_ms.saturating_sub(self.line.event.hlc.ms()) > max_ms && !bug!(PushOld)
    }

    /// Why the message notifies a user now, or `None` if it doesn't. `keys` are all the keys under
    /// which the user may have read it: a message that was resent to other servers has several.
    pub(super) fn notifies(
        &self,
        context: &Context<'_>,
        interests: &Interests,
        now_ms: u64,
        medium: Medium,
        recipient: Recipient,
        keys: &[Key],
    ) -> Option<Reason> {
        let event = &*self.line.event;
        let Recipient { account, round, .. } = recipient;
        if let Some(plan) = recipient.plan {
            return self.plan_reason(context, now_ms, account, plan);
        }

        // Seeing an urgent message doesn't stop its reminders. Only an acknowledgement does.
        let is_reminder = round.is_some_and(|round| round > FIRST_ROUND);
        if self.is_too_old(now_ms, medium, recipient.is_urgent())
            || (!is_reminder && self.is_seen(context, account, keys) && !bug!(PushRead))
        {
            return None;
        }

        // The message may have passed the room's retention limit, or been erased with its author.
        if !is_retained(event, context.state.cutoff_ms(event.room)) && !bug!(PushExpired) {
            return None;
        }
        if context.state.is_account_erased(event.actor) && !bug!(PushDeleted) {
            return None;
        }

        if !has_access(context, now_ms, medium, account, event.room) && !bug!(PushWithoutAccess) {
            return None;
        }

        // Only urgency justifies a reminder. A mention, for example, notifies just once.
        let reason = self.reason(context, interests, now_ms, medium, recipient);
        reason.filter(|reason| !is_reminder || *reason == Reason::Urgent)
    }

    /// Like [`Self::notifies`], for a user's own plan.
    fn plan_reason(
        &self,
        context: &Context<'_>,
        now_ms: u64,
        account: AccountId,
        plan: Plan,
    ) -> Option<Reason> {
        let Plan { occasion, due_ms } = plan;
        let event = &*self.line.event;
        let is_wanted = match occasion {
            // The message is the user's own, so they need no access to its room.
            Occasion::NotSent => check_active(context.state, now_ms, account, Scope::Login).is_ok(),
            // A reminder needs a message that still exists and that the user may still read.
            _ => {
                is_retained(event, context.state.cutoff_ms(event.room))
                    && !context.state.is_account_erased(event.actor)
                    && check_active(context.state, now_ms, account, Scope::Login).is_ok()
                    && context.access.may_read(now_ms, account, event.room)
                    && !context.activity.has_ended_reminder(account, self.line, due_ms)
            }
        };

        let is_quiet = preferences_of(context.state, account).is_quiet(now_ms);
        if !is_wanted || is_quiet || now_ms > due_ms + AGE_MAX_MS {
            return None;
        }
        Some(Reason::Activity)
    }

    /// Why the message would notify a user, going by their settings, or `None` if it wouldn't.
    /// Unlike [`Self::notifies`], this ignores the message's age, whether the user has seen it, and
    /// their access.
    pub(super) fn reason(
        &self,
        context: &Context<'_>,
        interests: &Interests,
        now_ms: u64,
        medium: Medium,
        recipient: Recipient,
    ) -> Option<Reason> {
        let event = &*self.line.event;
        let account = recipient.account;
        let Settings { settings } = settings_of(context.state, account);
        let is_own = event.actor == account && !bug!(PushOwn);
        let is_blocked = settings.contains(&Setting::Ignored(event.actor)) && !bug!(PushBlocked);
        if is_own || is_blocked {
            return None;
        }

        let preferences = preferences_of(context.state, account);
        let is_quiet = preferences.is_quiet(now_ms) && !bug!(PushQuiet);
        let is_muted = settings.contains(&Setting::Muted(event.room)) && !bug!(PushMuted);
        let attention = &self.details.attention;
        let mentions_room = match attention.room_mention {
            Some(RoomMention::Channel) => true,
            // `@here` is only for the users who are connected.
            Some(RoomMention::Here) => medium == Medium::SessionAlert,
            _ => false,
        };

        // The first rule that applies decides. So an urgent message overrides quiet hours unless
        // the user has chosen otherwise, and a mention by name overrides a muted room.
        let is_urgency_silenced = preferences.silences_urgent && (is_quiet || is_muted);
        if recipient.is_urgent() && !is_urgency_silenced {
            let is_unacknowledged =
                self.details.awaits_acknowledgement(account) || bug!(ReminderAfterAck);
            is_unacknowledged.then_some(Reason::Urgent)
        } else if is_quiet {
            None
        } else if self.mentions.contains(&account) {
            Some(Reason::Activity)
        } else if is_muted {
            None
        } else if recipient.follows_thread
            || (mentions_room && context.state.is_member(event.room, account))
        {
            Some(Reason::Activity)
        } else if context.state.has_direct(event.room) || interests.is_highlighted(event, &settings)
        {
            Some(Reason::Highlight)
        } else {
            let wants_all = notifies_all(context.state, account, event.room) || bug!(PushUnwanted);
            (wants_all && !attention.is_thread_only).then_some(Reason::Room)
        }
    }

    /// Whether the user has seen the message, or joined the room after it. Reading a room does not
    /// show the replies that stay in their threads.
    fn is_seen(&self, context: &Context<'_>, account: AccountId, keys: &[Key]) -> bool {
        let room = self.line.event.room;
        let is_shown_in_room = !self.details.attention.is_thread_only || bug!(ThreadReadWithRoom);

        // For a current member, the key of the membership is the key of their join.
        let membership = context.state.membership(room, account);
        let current_membership = membership.filter(|_| context.state.is_member(room, account));
        let joined_later =
            current_membership.is_some_and(|(joined, _)| keys.iter().any(|key| *key <= joined));

        joined_later
            || (is_shown_in_room && is_read(context, account, room, keys))
            || context.activity.has_seen(account, self.line)
    }
}

/// Whether a message is one that the user has missed, so that an email to them may list it.
pub(in crate::chat::notifications) fn is_missed(
    context: &Context<'_>,
    interests: &Interests,
    now_ms: u64,
    account: AccountId,
    line: &Line,
) -> bool {
    let recipient = Recipient { account, follows_thread: false, round: None, plan: None };
    // A deleted message no longer has an identity.
    line.identity().is_some()
        && !line.origin.is_import()
        && context.access.may_read(now_ms, account, line.event.room)
        && Message::new(line)
            .notifies(context, interests, now_ms, Medium::Email, recipient, &[line.key()])
            .is_some()
}

/// Whether the user's read marker covers any of these keys.
pub(super) fn is_read(
    context: &Context<'_>,
    account: AccountId,
    room: RoomId,
    keys: &[Key],
) -> bool {
    // Everything up to `since()` is read. Beyond that, the vector says how far each log is read.
    let marker = context.marks.read_state(context.state, (account, room));
    let read_events = marker.to_vector();
    keys.iter().any(|key| *key <= marker.since() || read_events.covers(key.event()))
}

/// Whether a user may be notified about a conversation. A user who has a room open without being a
/// member gets its session alerts, but no pushes or emails.
fn has_access(
    context: &Context<'_>,
    now_ms: u64,
    medium: Medium,
    account: AccountId,
    room: RoomId,
) -> bool {
    let is_in_room = || {
        let is_watching = medium == Medium::SessionAlert && context.presence.is_in(room, account);
        context.state.name(room).is_some()
            && (context.state.is_member(room, account) || is_watching)
            && context.access.check(now_ms, account, room, Permission::Watch).is_ok()
    };
    check_active(context.state, now_ms, account, Scope::Login).is_ok()
        && (context.state.direct_with(room, account).is_some() || is_in_room())
}
