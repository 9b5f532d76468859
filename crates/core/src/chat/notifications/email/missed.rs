//! Emails about missed messages.
//!
//! A server only remembers when to check an account. It then reads the unread mentions and direct
//! messages from its disk, so a restart loses nothing and each retry is current. Servers
//! [take turns](crate::chat::push), and one that has sent an email records that in a register,
//! which leaves the later ones nothing to send.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use super::{Draft, EmailContent, Emails, Job, MissedMessage, retry_delay};
use crate::bugs::bug;
use crate::chat::features::account::email::{
    UNSUBSCRIPTIONS, confirmed_address, email_preferences,
};
use crate::chat::features::account::notifications::preferences_of;
use crate::chat::notifications::describe::{Description, describe};
use crate::chat::notifications::{Context, Effect, activity, push};
use crate::chat::registers;
use crate::chat::registers::values::{SentEmails, StoredAddress};
use crate::chat::registers::{EMAIL, NOTIFICATIONS};
use crate::chat::state::ReplicatedState;
use crate::io::Output;
use crate::node::Node;
use crate::node::setting_table::{EMAIL_DELAY, EMAIL_HOST, EMAIL_INCLUDE_TEXT};
use crate::store::activity::{ActivityFilter, ActivityKind, Detail};
use crate::store::{Batch, Query, Rows};
use crate::types::attention::RoomMention;
use crate::types::event::{Change, Event};
use crate::types::id::{AccountId, ReadToken};
use crate::types::time::{Key, Now, Time};
use crate::types::to_bytes;
use crate::wire::session::Line;

/// The minimum time between two emails to an account.
const INTERVAL_MS: u64 = 3_600_000;
/// Older messages are not mailed.
pub(in crate::chat::notifications) const AGE_MAX_MS: u64 = 7 * 86_400_000;
/// How much longer each server waits than the one ranked before it, unless `email.delay_seconds` is
/// less.
const TURN_MS: u64 = 60_000;
/// The most messages that are read of the Activity, and of each direct conversation.
const READ_MAX: usize = 100;
const READ_BYTES_MAX: usize = 1 << 20;
/// The most messages that an email shows.
const LISTED_MAX: usize = 20;
/// The most characters that an email shows of each message.
const SUMMARY_CHARS_MAX: usize = 500;
/// The most logs that an account's record names.
const LOGS_MAX: usize = 64;

/// The planned checks for missed messages. Each account with an address has at most one.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Missed {
    checks: BTreeMap<AccountId, Check>,
    /// The accounts in `checks`, ordered by [`Check::next`].
    queue: BTreeSet<(Time, AccountId)>,
    reading: Option<Reading>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Check {
    /// When the first server's turn begins.
    due: Time,
    /// When this server considers it next.
    next: Time,
    failures: u32,
}

/// The check in progress. It reads the account's mentions first, and then its direct messages.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Reading {
    token: ReadToken,
    account: AccountId,
    failures: u32,
    /// The result of the first of the two reads.
    mentions: Vec<Line>,
}

impl Missed {
    /// Plans a check for every account with an address, because plans don't survive a restart.
    pub(super) fn load(state: &ReplicatedState, now: Time) -> Self {
        let mut missed = Self::default();
        for (.., account) in state.features_everywhere(EMAIL).filter(|_| !bug!(EmailForgotten)) {
            missed.plan(account, now, 0);
        }
        missed
    }

    pub(super) fn next_deadline(&self) -> Option<Time> {
        self.queue.first().filter(|_| self.reading.is_none()).map(|(next, _)| *next)
    }

    pub(super) fn expects(&self, token: ReadToken) -> bool {
        self.reading.as_ref().is_some_and(|reading| reading.token == token)
    }

    /// Plans a check. If the account already has one, only the earlier is kept: when that runs, it
    /// plans the next check that is needed.
    pub(super) fn plan(&mut self, account: AccountId, due: Time, failures: u32) {
        let planned = self.checks.get(&account).copied();
        if planned.is_none_or(|planned| due < planned.due) {
            let failures = planned.map_or(failures, |planned| planned.failures.max(failures));
            self.insert(account, Check { due, next: due, failures });
        }
    }

    fn insert(&mut self, account: AccountId, check: Check) {
        if let Some(replaced) = self.checks.insert(account, check) {
            self.queue.remove(&(replaced.next, account));
        }
        self.queue.insert((check.next, account));
    }

    fn plan_in(&mut self, account: AccountId, now: Now, ms: u64) {
        self.plan(account, now.time + Duration::from_millis(ms.min(AGE_MAX_MS)), 0);
    }
}

/// How long a message must stay unread before it is mailed.
fn delay_ms(node: &Node) -> u64 {
    1000 * node.settings.stored.get_or_default(EMAIL_DELAY).parse().unwrap_or(0_u64)
}

/// How long this server leaves an account's email to the linked servers that rank before it.
fn turn_ms(node: &Node, account: AccountId) -> u64 {
    if bug!(EmailUnranked) {
        0
    } else {
        TURN_MS.min(delay_ms(node)) * u64::from(push::rank(node, account))
    }
}

/// The address of an account that wants these emails.
fn subscriber(state: &ReplicatedState, account: AccountId) -> Option<StoredAddress> {
    confirmed_address(state, account).filter(|_| email_preferences(state, account).sends_missed)
}

/// The accounts that may be mailed about a message.
fn addressees(state: &ReplicatedState, message: &Event) -> Vec<AccountId> {
    let room = message.room;
    if let Some(other) = state.direct_with(room, message.actor) {
        vec![other]
    } else if room.is_conversation()
        || message.details().attention.room_mention == Some(RoomMention::Channel)
    {
        state.members(room).collect()
    } else {
        message.trailing_fields().mentions
    }
}

/// The query for an account's unread messages in direct and group conversations.
fn direct_messages(context: &mut Context<'_>, node: &Node, account: AccountId) -> Query {
    let groups = context.state.memberships(account).filter(|room| room.is_conversation());
    let read = |room| (room, context.marks.read_state(context.state, (account, room)).to_vector());
    Query::Waiting {
        account,
        rooms: context.state.directs(account).chain(groups).map(read).collect(),
        within: context.withheld.shown(node.broadcast.durable()),
        limit: READ_MAX,
        bytes_max: READ_BYTES_MAX,
        scan_max: node.config.limits.waiting_scan,
    }
}

/// Builds the email that lists an account's missed messages.
fn compose(
    context: &Context<'_>,
    node: &Node,
    now_ms: u64,
    account: AccountId,
    stored: StoredAddress,
    lines: &[Line],
) -> Draft {
    let preferences = email_preferences(context.state, account);
    let includes_text =
        preferences.includes_text && node.settings.stored.switch(EMAIL_INCLUDE_TEXT) != Some(false);
    let listed = |line: &Line| {
        let Description { author, room, summary } =
            describe(context, now_ms, account, &line.event, SUMMARY_CHARS_MAX)?;
        Some(MissedMessage {
            message: line.identity()?,
            room,
            author: author.to_string(),
            author_label: author,
            text: includes_text.then(|| summary.to_string()),
            summary: includes_text.then_some(summary),
        })
    };
    let content = EmailContent::Missed {
        messages: lines.iter().take(LISTED_MAX).filter_map(listed).collect(),
        unlisted: lines.len().saturating_sub(LISTED_MAX),
        unsubscribe: stored.secret(&node.config.token_key, UNSUBSCRIPTIONS, account),
    };

    let messages: BTreeSet<_> = lines.iter().map(Line::identity).collect();
    let identity = to_bytes(&(account, messages));
    Draft { to: stored.address, language: preferences.language, content, identity }
}

impl SentEmails {
    /// Whether an earlier email has dealt with this message. Each log is compared separately,
    /// because a message from beyond a partition arrives after newer ones.
    fn covers(&self, key: Key) -> bool {
        self.newest.iter().any(|newest| newest.origin == key.origin && key.seq <= newest.seq)
    }
}

impl Emails {
    /// Plans checks for new messages, and for users whose quiet hours have changed.
    pub(in crate::chat) fn on_persisted(
        &mut self,
        state: &ReplicatedState,
        node: &Node,
        now: Now,
        batch: &Batch,
    ) {
        if node.settings.stored.get(EMAIL_HOST).is_none() {
            return;
        }

        let now_ms = node.clock.client_time_ms(now);
        for entry in &batch.entries {
            if entry.log.origin.is_import() {
                continue;
            }

            let event = &entry.event;
            let (accounts, wait_ms) = if event.identity().is_some() {
                let due_ms = event.hlc.ms() + delay_ms(node);
                (addressees(state, event), due_ms.saturating_sub(now_ms))
            } else if event.kind == Change::KIND && Change::feature_of(&event.body) == NOTIFICATIONS
            {
                (vec![event.actor], 0)
            } else {
                continue;
            };

            for account in accounts {
                if subscriber(state, account).is_some() {
                    self.missed.plan_in(account, now, wait_ms);
                }
            }
        }
    }

    /// Starts the first check, or leaves it to the servers that rank before this one.
    pub(super) fn check_next(&mut self, context: &mut Context<'_>, node: &mut Node, now: Now) {
        let missed = &mut self.missed;
        let Some((_, account)) = missed.queue.pop_first() else { return };
        let Some(check) = missed.checks.remove(&account) else { return };
        let turn = check.due + Duration::from_millis(turn_ms(node, account));
        if now.time < turn {
            return missed.insert(account, Check { next: turn, ..check });
        }

        // If an email is being sent, the end of that attempt plans the next check.
        if subscriber(context.state, account).is_none() || self.is_sending_missed(account) {
            return;
        }

        let within = context.withheld.shown(node.broadcast.durable());
        let page =
            Detail::Page { filter: ActivityFilter::Unread, before: Key::MAX, limit: READ_MAX };
        let query = activity::query(context.state, context.marks, account, None, within, page);
        let token = context.reads.next_token();
        self.missed.reading =
            Some(Reading { token, account, failures: check.failures, mentions: Vec::new() });
        node.emit(Output::Read(token, query));
    }

    /// Handles the result of either of a check's two reads.
    pub(in crate::chat) fn on_read(
        &mut self,
        context: &mut Context<'_>,
        interests: &push::Interests,
        node: &mut Node,
        now: Now,
        rows: Rows,
    ) {
        let Some(mut reading) = self.missed.reading.take() else { return };
        let Reading { account, failures, .. } = reading;
        match rows {
            Rows::Activity(found) => {
                let items = found.items.into_iter().zip(found.lines);
                let mentions = items.filter(|(item, _)| item.kind != ActivityKind::Thread);
                reading.mentions.extend(mentions.map(|(_, line)| line));
                reading.token = context.reads.next_token();
                let query = direct_messages(context, node, account);
                node.emit(Output::Read(reading.token, query));
                self.missed.reading = Some(reading);
            }
            Rows::Waiting(mut lines, _) => {
                lines.append(&mut reading.mentions);
                if let Some((job, draft)) =
                    self.draft(context, interests, node, now, account, lines)
                {
                    self.send(context, node, job, failures, draft);
                }
            }
            _ => {
                if let Some(delay) = retry_delay(failures) {
                    self.missed.plan(account, now.time + delay, failures + 1);
                }
            }
        }
    }

    /// Builds the email about these messages, if it is time for one. Otherwise plans the next
    /// check, if one is needed.
    fn draft(
        &mut self,
        context: &mut Context<'_>,
        interests: &push::Interests,
        node: &Node,
        now: Now,
        account: AccountId,
        mut lines: Vec<Line>,
    ) -> Option<(Job, Draft)> {
        let state = context.state;
        let now_ms = node.clock.client_time_ms(now);
        let stored = subscriber(state, account)?;
        let sent = state.get(registers::sent_emails(account)).unwrap_or_default();
        let since_ms = state.written_ms(registers::email_address(account));
        lines.retain(|line| line.event.hlc.ms() >= since_ms && !sent.covers(line.key()));

        let quiet = preferences_of(state, account);
        if !lines.is_empty() && quiet.is_quiet(now_ms) {
            self.missed.plan_in(account, now, quiet.next_change_ms(now_ms)? - now_ms);
            return None;
        }

        lines.retain(|line| push::is_missed(context, interests, now_ms, account, line));
        lines.sort_by_key(Line::key);
        lines.dedup_by_key(|line| line.key());

        // Withheld messages wait for access changes that this server lacks, so check again later.
        let found = lines.len();
        let durable = node.broadcast.durable();
        let lines = context.withheld.filter_visible(node, lines);
        if lines.len() < found || !Arc::ptr_eq(&context.withheld.shown(durable), durable) {
            self.missed.plan_in(account, now, TURN_MS);
        }

        let oldest_ms = lines.first()?.event.hlc.ms();
        let due_ms = (oldest_ms + delay_ms(node)).max(sent.at_ms + INTERVAL_MS);
        // This check may have been planned for an earlier message, which the user has read since.
        if now_ms < due_ms + turn_ms(node, account) / 2 {
            self.missed.plan_in(account, now, due_ms.saturating_sub(now_ms));
            return None;
        }

        let draft = compose(context, node, now_ms, account, stored, &lines);
        Some((Job::Missed(account, lines.iter().map(Line::key).collect()), draft))
    }

    /// Records that these messages need no further attempt by any server.
    pub(super) fn record(
        &mut self,
        state: &ReplicatedState,
        node: &Node,
        now: Now,
        account: AccountId,
        keys: &[Key],
    ) -> Effect {
        let register = registers::sent_emails(account);
        let at_ms = node.clock.client_time_ms(now);

        // Keep the newest key of each log, unless it is too old to be mailed anyway.
        let mut newest = [&state.get(register).unwrap_or_default().newest, keys].concat();
        newest.sort_unstable_by(|one, other| other.cmp(one));
        let mut logs = BTreeSet::new();
        newest.retain(|key| key.hlc.ms() + AGE_MAX_MS >= at_ms && logs.insert(key.origin));
        newest.truncate(LOGS_MAX);

        self.missed.plan_in(account, now, INTERVAL_MS);
        Effect::RecordEmail { account, sent: SentEmails { at_ms, newest } }
    }
}
