//! Decides whether a message notifies a user, judged by the state at that moment. Pushes, emails
//! and alerts (the notifications for connected sessions) share these rules.

use chatty_protocol::features::account::settings::{Setting, Settings};

use super::interests::Interests;
use super::reminders::LATE_MAX_MS;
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
    Alert,
    Email,
}

/// Why a message notifies a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reason {
    /// They have yet to acknowledge it.
    Urgent,
    /// It mentions them or their room, or is in a thread that they follow.
    Activity,
    /// It is a direct message, or has one of their highlight words.
    Highlight,
    /// Its room always notifies them.
    Room,
}

impl Reason {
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
    /// Set if the notification is for one of the user's own plans, such as a reminder that they
    /// set: which kind of plan, and the Unix millisecond from which it is due.
    pub(super) plan: Option<(Occasion, u64)>,
}

/// A message in its current state, decoded once for all its recipients.
pub(super) struct Message<'a> {
    pub(super) line: &'a Line,
    pub(super) details: MessageDetails,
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

    /// A user as its recipient in this round. `followers` is sorted.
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

    /// The users who must acknowledge it.
    pub(super) fn urgent_for(&self) -> impl Iterator<Item = AccountId> {
        self.details.attention.urgent_for.iter().map(|(account, _)| *account)
    }

    pub(super) fn is_too_old(&self, now_ms: u64, medium: Medium, is_urgent: bool) -> bool {
        let max_ms = match medium {
            _ if is_urgent => LATE_MAX_MS,
            Medium::Push => AGE_MAX_MS,
            Medium::Alert => alerts::AGE_MAX_MS,
            Medium::Email => missed::AGE_MAX_MS,
        };
        now_ms.saturating_sub(self.line.event.hlc.ms()) > max_ms && !bug!(PushOld)
    }

    /// Why the message notifies a user now, if it does. `keys` are all the keys under which it may
    /// have been read.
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
        if let Some((occasion, due_ms)) = recipient.plan {
            return self.plan_reason(context, now_ms, account, occasion, due_ms);
        }

        let is_reminder = round.is_some_and(|round| round > 0);
        if self.is_too_old(now_ms, medium, round.is_some())
            || (!is_reminder && self.is_seen(context, account, keys) && !bug!(PushRead))
            || (!is_retained(event, context.state.cutoff_ms(event.room)) && !bug!(PushExpired))
            || (context.state.is_account_erased(event.actor) && !bug!(PushDeleted))
            || (!has_access(context, now_ms, medium, account, event.room)
                && !bug!(PushWithoutAccess))
        {
            return None;
        }

        let reason = self.reason(context, interests, now_ms, medium, recipient);
        reason.filter(|reason| !is_reminder || *reason == Reason::Urgent)
    }

    /// Like [`Self::notifies`], for a user's own plan that was due at `due_ms`.
    fn plan_reason(
        &self,
        context: &Context<'_>,
        now_ms: u64,
        account: AccountId,
        occasion: Occasion,
        due_ms: u64,
    ) -> Option<Reason> {
        let event = &*self.line.event;
        let is_wanted = match occasion {
            Occasion::NotSent => check_active(context.state, now_ms, account, Scope::Login).is_ok(),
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

    /// Why the message would notify a user, going by their settings. Unlike [`Self::notifies`], it
    /// ignores the message's age, whether they have seen it, and their access. A mention of their
    /// name notifies even in a muted room.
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
            Some(RoomMention::Here) => medium == Medium::Alert,
            _ => false,
        };

        let is_urgency_silenced = preferences.silences_urgent && (is_quiet || is_muted);
        if recipient.round.is_some() && !is_urgency_silenced {
            let is_open = self.details.awaits_acknowledgement(account) || bug!(ReminderAfterAck);
            is_open.then_some(Reason::Urgent)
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
        let is_in_room = !self.details.attention.is_thread_only || bug!(ThreadReadWithRoom);
        let membership = context.state.membership(room, account);
        let current = membership.filter(|_| context.state.is_member(room, account));
        let joined_later = current.is_some_and(|(joined, _)| keys.iter().any(|key| *key <= joined));
        joined_later
            || (is_in_room && is_read(context, account, room, keys))
            || context.activity.has_seen(account, self.line)
    }
}

/// Whether an email to a user may list a message.
pub(in crate::chat::notifications) fn is_missed(
    context: &Context<'_>,
    interests: &Interests,
    now_ms: u64,
    account: AccountId,
    line: &Line,
) -> bool {
    let recipient = Recipient { account, follows_thread: false, round: None, plan: None };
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
    let read = context.marks.read_state(context.state, (account, room));
    let seen = read.to_vector();
    keys.iter().any(|key| *key <= read.since() || seen.covers(key.event()))
}

/// Whether a user may be notified about a conversation. A user who has a room open without being a
/// member gets its alerts, but no pushes.
fn has_access(
    context: &Context<'_>,
    now_ms: u64,
    medium: Medium,
    account: AccountId,
    room: RoomId,
) -> bool {
    let is_in_room = || {
        let is_watching = medium == Medium::Alert && context.presence.is_in(room, account);
        context.state.name(room).is_some()
            && (context.state.is_member(room, account) || is_watching)
            && context.access.check(now_ms, account, room, Permission::Watch).is_ok()
    };
    check_active(context.state, now_ms, account, Scope::Login).is_ok()
        && (context.state.direct_with(room, account).is_some() || is_in_room())
}
