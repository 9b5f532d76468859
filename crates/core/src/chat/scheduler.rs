//! Sends scheduled messages and the pushes for reminders when they are due.
//!
//! Plans are only on disk, and this holds just the time of the next. Every server of a message's site would send it, each
//! a little later than the one before. Its ID is fixed, so two copies are one message.

use std::time::Duration;

use crate::bugs::bug;
use crate::chat::access::{Credential, Permission};
use crate::chat::features::Refusal;
use crate::chat::features::timeline::plans::{NotSent, PlansChanged};
use crate::chat::features::timeline::previews;
use crate::chat::gate::check_credential;
use crate::chat::notifications::{activity, push};
use crate::chat::rooms::Rooms;
use crate::chat::servers::readiness::Readiness;
use crate::chat::sessions::messages::attention::Draft;
use crate::chat::{Chat, registers};
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::store::plans::{FoundPlans, FoundScheduled, PlanQuery};
use crate::store::{Committed, Query, Rows};
use crate::types::event::{Body, Direct, Event, Identity, Msg};
use crate::types::flag::Flag;
use crate::types::id::ReadToken;
use crate::types::message::Extras;
use crate::types::push::Occasion;
use crate::types::time::{Hlc, Key, Now, Time};
use crate::wire::session::{Line, Why};

/// How much longer each server waits than the one ranked before it.
pub const TURN_MS: u64 = 2000;
/// A message that is later than this fails.
pub const LATE_MAX_MS: u64 = 3_600_000;
/// How soon a server that can't act tries again.
const RETRY: Duration = Duration::from_millis(250);
/// The longest wait for a plan, because the clock may be corrected meanwhile.
const WAIT_MAX_MS: u64 = 60_000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Scheduler {
    check_at: Option<Time>,
    reading: Option<ReadToken>,
    /// Where the current pass over the due messages continues.
    outgoing: Option<Key>,
    /// When a message that this pass has left is to be considered again.
    revisit_ms: Option<u64>,
    /// The last alert that was handled.
    alerted: Option<Key>,
    /// The first of those that arrived since the last read began.
    arrived: Option<Key>,
    /// A server that is behind may lack a confirmed cancellation.
    readiness: Readiness,
    /// What was read for the request that is being executed.
    pub(crate) for_request: Option<Box<FoundPlans>>,
}

impl Scheduler {
    pub(crate) fn new(rooms: &Rooms, now: Time) -> Self {
        Self { check_at: rooms.has(registers::plans_used()).then_some(now), ..Self::default() }
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        self.check_at.filter(|_| self.reading.is_none())
    }

    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.reading == Some(token)
    }

    fn check_by(&mut self, at: Time) {
        self.check_at = Some(self.check_at.map_or(at, |planned| planned.min(at)));
    }
}

pub(crate) fn on_persisted(chat: &mut Chat, node: &mut Node, now: Now, committed: &Committed) {
    for account in &committed.plans {
        chat.scheduler.check_by(now.time + RETRY);
        let sessions = chat.activity.watchers_of(*account);
        if !sessions.is_empty() {
            chat.send_update(node, sessions, &PlansChanged::default());
        }
    }
    chat.scheduler.arrived = chat.scheduler.arrived.into_iter().chain(committed.first_alert).min();
}

pub(crate) fn handle_timeout(chat: &mut Chat, node: &mut Node, now: Now) {
    let (scheduler, now_ms) = (&mut chat.scheduler, node.clock.client_time_ms(now));
    if scheduler.next_deadline().is_none_or(|at| now.time < at) {
        return;
    }
    let is_ready = scheduler.readiness.is_ready(node, bug!(ScheduledWhileBehind));
    scheduler.check_at = (!is_ready).then(|| now.time + RETRY);
    if scheduler.check_at.is_some() {
        return;
    }
    // An alert may arrive after later ones were handled. Notices keep those from being pushed again.
    let at = |ms: u64| Key { hlc: Hlc::at_ms(ms), ..Key::MIN };
    let late = scheduler.arrived.take().map_or(Key::MAX, |key| at(key.hlc.ms()));
    let alerts = scheduler
        .alerted
        .unwrap_or(Key::MIN)
        .min(late)
        .max(at(now_ms.saturating_sub(push::AGE_MAX_MS)));
    let (token, outgoing) = (chat.sessions.read_token(), scheduler.outgoing.unwrap_or(Key::MIN));
    (scheduler.alerted, scheduler.reading) = (Some(alerts), Some(token));
    node.emit(Output::Read(token, Query::Plans(PlanQuery::Due { outgoing, alerts, now_ms })));
}

pub(crate) fn on_read(chat: &mut Chat, node: &mut Node, now: Now, rows: Rows) {
    let now_ms = node.clock.client_time_ms(now);
    chat.scheduler.reading = None;
    let found = match rows {
        Rows::Plans(found) if node.writable().is_ok() => *found,
        rows => {
            if let Rows::Failed(error) = rows {
                node.log(
                    Severity::Error,
                    format!("could not read the scheduled messages: {error}"),
                );
                return chat.scheduler.check_by(now.time + Duration::from_millis(WAIT_MAX_MS));
            }
            return chat.scheduler.check_by(now.time + RETRY);
        }
    };
    let (first_seq, mut revisit_ms) = (node.broadcast.next_seq(), chat.scheduler.revisit_ms);
    for plan in &found.scheduled {
        if plan.failure.is_some() {
            let line = unsent_line(chat, plan);
            push::remind(
                chat,
                node,
                now,
                &line,
                (plan.message.account, Occasion::NotSent, plan.position),
            );
        } else if let Some(later_ms) = handle_due(chat, node, now, plan) {
            revisit_ms = revisit_ms.into_iter().chain([later_ms]).min();
        }
    }
    for (position, account, message) in &found.reminders {
        if let Some(line) = found.lines.iter().find(|line| line.identity() == Some(*message)) {
            push::remind(chat, node, now, line, (*account, Occasion::Reminder, *position));
        }
    }
    let (scheduler, (outgoing, alerted)) = (&mut chat.scheduler, found.last);
    if node.broadcast.next_seq() > first_seq {
        scheduler.readiness.await_writes(node);
    }
    (scheduler.outgoing, scheduler.alerted) = (outgoing, alerted.or(scheduler.alerted));
    scheduler.revisit_ms = outgoing.and(revisit_ms);
    let next_ms = if outgoing.is_some() {
        Some(now_ms)
    } else {
        found.next_ms.into_iter().chain(revisit_ms).min()
    };
    if let Some(next_ms) = next_ms {
        scheduler.check_by(
            now.time + Duration::from_millis(next_ms.saturating_sub(now_ms).min(WAIT_MAX_MS)),
        );
    }
}

/// Sends a message or records its failure. Otherwise returns when to consider it again.
fn handle_due(chat: &mut Chat, node: &mut Node, now: Now, plan: &FoundScheduled) -> Option<u64> {
    let (members, now_ms, message) = (node.members(), node.clock.client_time_ms(now), plan.message);
    let is_of_site =
        |name| members.site(name) == plan.content.site.as_ref() || bug!(ScheduledAtEverySite);
    // Any server takes over from a site that was removed.
    if !is_of_site(&members.me) && members.all.iter().any(|server| is_of_site(&server.name)) {
        return Some(now_ms + WAIT_MAX_MS);
    }
    let own = push::rank_score(message.account, &members.me);
    let before = node
        .local_links()
        .filter(|(_, peer)| push::rank_score(message.account, &peer.slot) > own)
        .count();
    let turn_ms = message.mid.unix_ms() + TURN_MS * before as u64;
    if now_ms < turn_ms {
        return Some(turn_ms);
    }
    let failure = match check_credential(
        &chat.rooms,
        now_ms,
        message.account,
        Credential::of_ticket(plan.login),
    ) {
        _ if now_ms > message.mid.unix_ms() + LATE_MAX_MS => NotSent::Late,
        Err((Why::NotReady, _)) => return Some(now_ms + TURN_MS),
        Err(_) if !bug!(ScheduledUnchecked) => NotSent::LoggedOut,
        _ if !can_post(chat, now_ms, plan) && !bug!(ScheduledUnchecked) => NotSent::Refused,
        _ => match send(chat, node, now, plan) {
            Ok(()) => return None,
            Err((Why::Full | Why::Invalid, _)) => NotSent::TooManyMentions,
            Err(_) => return Some(now_ms + TURN_MS),
        },
    };
    let written = activity::write_flags(
        chat,
        node,
        now,
        message.account,
        &[(message, Flag::NotSent(failure))],
    );
    written.is_err().then_some(now_ms + TURN_MS)
}

fn can_post(chat: &Chat, now_ms: u64, plan: &FoundScheduled) -> bool {
    let Identity { room, account, .. } = plan.message;
    match plan.content.to {
        Some(to) => {
            !chat.rooms.is_account_deleted(to) && chat.rooms.check_direct(account, to).is_ok()
        }
        None => {
            chat.rooms.name(room).is_some()
                && chat.check_access(now_ms, account, room, Permission::Say).is_ok()
        }
    }
}

fn body(chat: &Chat, plan: &FoundScheduled) -> Body {
    let (nick, text) = (chat.nick_of(plan.message.account), plan.content.text.clone());
    match plan.content.to {
        Some(to) => Body::Direct(Direct { nick, to, to_nick: chat.nick_of(to), text }),
        None => Body::Msg(Msg { nick, text }),
    }
}

fn send(chat: &mut Chat, node: &mut Node, now: Now, plan: &FoundScheduled) -> Result<(), Refusal> {
    let (Identity { room, account: author, mid }, body) = (plan.message, body(chat, plan));
    let mut extras = Extras::new(plan.content.reply, None);
    extras.is_thread_only = plan.content.is_thread_only;
    if !extras.is_empty() {
        chat.begin_using_annotations(node, now, author)?;
    }
    Draft { room, author, body: &body, extras: &extras }.append(chat, node, now, mid)?;
    previews::request(chat, node, plan.message, &plan.content.text, mid);
    Ok(())
}

/// Stands for a message that was not sent, in its author's notification.
fn unsent_line(chat: &Chat, plan: &FoundScheduled) -> Line {
    let (Identity { room, account: actor, mid }, Key { hlc, origin, seq }, body) =
        (plan.message, plan.position, body(chat, plan));
    let event = Event {
        seq,
        hlc,
        wall_ms: hlc.ms(),
        room,
        actor,
        mid,
        kind: body.kind(),
        body: body.encode(),
    };
    Line { origin, event: event.into() }
}
