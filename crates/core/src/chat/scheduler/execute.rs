//! Executes the plans that the scheduler has found to be due.

use chatty_protocol::features::timeline::plans::{NotSent, PlansChanged};

use super::{LATE_MAX_MS, Pass, TURN_MS, WAIT_MAX_MS};
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::{Credential, Scope, check_active};
use crate::chat::accounts::DeviceAccess;
use crate::chat::features::timeline::previews;
use crate::chat::gate::{Writable, check_credential};
use crate::chat::notifications::{Notifiers, activity, push};
use crate::chat::sessions::messages::attention::Draft;
use crate::chat::sessions::messages::mentions::with_current_nicks;
use crate::chat::state::Refusal;
use crate::chat::state::logins::Generation;
use crate::node::Node;
use crate::store::Committed;
use crate::store::scheduled::{FoundPlans, FoundScheduled};
use crate::types::event::{Body, Direct, Event, Identity, Msg, TEXT_BYTES_MAX, TrailingFields};
use crate::types::extension::Extensions;
use crate::types::flag::Flag;
use crate::types::message::{Extras, MessageDetails};
use crate::types::message_style::Manner;
use crate::types::push::Occasion;
use crate::types::time::{Key, Now};
use crate::wire::session::{ErrorReason, Line};

/// Tells users whose plans have changed.
pub(crate) fn announce_changes(chat: &mut Chat, node: &mut Node, committed: &Committed) {
    for account in &committed.plans {
        let sessions = chat.activity.watchers_of(*account);
        if !sessions.is_empty() {
            chat.send_update(node, sessions, &PlansChanged::default());
        }
    }
}

pub(crate) fn run(chat: &mut Chat, node: &mut Node, now: Now, due: &FoundPlans) -> Pass {
    let first_seq = node.broadcast.next_seq();
    let mut revisit_ms = None;
    for plan in &due.scheduled {
        if plan.failure.is_some() {
            let line = unsent_line(chat, plan);
            let Notifiers { pushes, context, .. } = Notifiers::of(chat);
            pushes.remind(
                &context,
                node,
                now,
                &line,
                (plan.message.account, Occasion::NotSent, plan.position),
            );
        } else if let Some(later_ms) = handle_due(chat, node, now, plan) {
            revisit_ms = revisit_ms.into_iter().chain([later_ms]).min();
        }
    }

    let Notifiers { pushes, context, .. } = Notifiers::of(chat);
    for (position, account, message) in &due.reminders {
        if let Some(line) = due.lines.iter().find(|line| line.identity() == Some(*message)) {
            pushes.remind(&context, node, now, line, (*account, Occasion::Reminder, *position));
        }
    }
    Pass { has_written: node.broadcast.next_seq() > first_seq, revisit_ms }
}

/// Sends a message or records its failure. Otherwise returns when to consider it again.
fn handle_due(chat: &mut Chat, node: &mut Node, now: Now, plan: &FoundScheduled) -> Option<u64> {
    let members = node.members();
    let now_ms = node.clock.client_time_ms(now);
    let message = plan.message;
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

    let failure = match check_author(chat, now_ms, plan) {
        _ if now_ms > message.mid.unix_ms() + LATE_MAX_MS => NotSent::Late,
        Err((ErrorReason::NotReady, _)) => return Some(now_ms + TURN_MS),
        Err(_) if !bug!(ScheduledUnchecked) => NotSent::LoggedOut,
        _ => match permit(chat, now_ms, plan).map(|to| send(chat, node, now, to, plan)) {
            None => NotSent::Refused,
            Some(Ok(())) => return None,
            Some(Err((ErrorReason::Full | ErrorReason::Invalid, _))) => NotSent::TooManyMentions,
            Some(Err(_)) => return Some(now_ms + TURN_MS),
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

/// A guest's token ends with their first password, but what they scheduled doesn't.
pub(crate) fn check_author(chat: &Chat, now_ms: u64, plan: &FoundScheduled) -> Result<(), Refusal> {
    let account = plan.message.account;
    let credential = Credential::of_ticket(plan.login);
    let is_guests_device = credential.api_token.is_none()
        && credential.login.is_none_or(|login| {
            let device = chat.state.device(account, login.device);
            login.password == Generation::default().id
                && device.is_none_or(|(_, device)| device.access != DeviceAccess::TakenBack)
        });
    if is_guests_device && !account.is_of_provider() && !bug!(PasswordEndsSchedule) {
        check_active(&chat.state, now_ms, account, Scope::Guest)
    } else {
        check_credential(&chat.state, now_ms, account, credential)
    }
}

fn permit(chat: &Chat, now_ms: u64, plan: &FoundScheduled) -> Option<Writable> {
    let Identity { room, account, .. } = plan.message;
    let permit = match plan.content.to {
        Some(to) => chat.permit_direct(account, to).ok(),
        None => chat.state.name(room).and_then(|_| chat.permit_posting(now_ms, account, room).ok()),
    };
    permit.or_else(|| Writable::unchecked(room, plan.content.to))
}

/// A scheduled message's text, with the current nicknames of those whom it mentions.
pub(crate) fn current_text(chat: &Chat, plan: &FoundScheduled) -> String {
    let recorded = plan.content.extensions.mentioned();
    let renamed = recorded.map(|users| with_current_nicks(&plan.content.text, &users, &chat.state));
    renamed.filter(|text| text.len() <= TEXT_BYTES_MAX).unwrap_or_else(|| plan.content.text.clone())
}

fn body(chat: &Chat, plan: &FoundScheduled) -> Body {
    let nick = chat.nick_of(plan.message.account);
    let text = current_text(chat, plan);
    match plan.content.to {
        Some(to) => Body::Direct(Direct { nick, to, to_nick: chat.nick_of(to), text }),
        None => Body::Msg(Msg { nick, text }),
    }
}

fn send(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    to: Writable,
    plan: &FoundScheduled,
) -> Result<(), Refusal> {
    let Identity { account: author, mid, .. } = plan.message;
    let body = body(chat, plan);
    let mut extras = Extras::new(plan.content.reply, None);
    extras.is_thread_only = plan.content.is_thread_only;
    extras.kind = plan.content.extensions.mark();
    if !extras.is_empty() {
        chat.begin_using_annotations(node, now, author)?;
    }

    Draft { to, author, body: &body, extras: &extras }.append(chat, node, now, mid)?;
    previews::request(chat, node, plan.message, &plan.content.text, mid);
    Ok(())
}

/// Stands for a message that was not sent, in its author's notification.
fn unsent_line(chat: &Chat, plan: &FoundScheduled) -> Line {
    let Identity { room, account: actor, mid } = plan.message;
    let Key { hlc, origin, seq } = plan.position;
    let body = body(chat, plan);
    let mut details = MessageDetails::default();
    details.extensions = Extensions::marking(plan.content.extensions.mark());

    let trailing_fields =
        TrailingFields { manner: Manner::of(&plan.content.text).0, ..TrailingFields::default() };
    let event = Event {
        seq,
        hlc,
        wall_ms: hlc.ms(),
        room,
        actor,
        mid,
        kind: body.kind(),
        body: details.encode_after(&body, &trailing_fields),
    };
    Line { origin, event: event.into() }
}
