//! Whether a push that is due is sent, judged by the state at that moment.

use std::time::Duration;

use super::{PendingMessage, RECHECK_DELAY, Task, is_too_old, rank_delay};
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::chat::features::account::push::{notifies_all, subscriptions};
use crate::chat::features::account::settings::{Setting, Settings};
use crate::chat::features::admin::suspend::suspension;
use crate::node::Node;
use crate::store::is_retained;
use crate::types::event::{Body, Event};
use crate::types::id::AccountId;
use crate::types::message_style::Manner;
use crate::types::push::{Push, PushId, Urgency};
use crate::types::time::Key;

/// What to do with a push that is due.
pub(super) enum Decision {
    Send(Box<Push>),
    /// Decide again after this long.
    Wait(Duration),
    Drop,
}

pub(super) fn decide(chat: &Chat, node: &Node, now_ms: u64, task: &Task, id: PushId) -> Decision {
    let Some(push) = wanted_push(chat, now_ms, task, id) else { return Decision::Drop };
    let access =
        chat.pushes.messages.get(&task.message).map(|it| it.entry.event.access_dependencies());
    if !chat.withheld.has_all(node, &access.unwrap_or_default()) && !bug!(PushWithheld) {
        return Decision::Wait(RECHECK_DELAY);
    }
    match chat.pushes.notices.pause_left(now_ms, task).filter(|_| !bug!(PushRetriesEarly)) {
        Some(left) => Decision::Wait(left + rank_delay(node, task.account)),
        None => Decision::Send(Box::new(push)),
    }
}

/// The push, unless there is no longer a reason for it.
fn wanted_push(chat: &Chat, now_ms: u64, task: &Task, id: PushId) -> Option<Push> {
    let PendingMessage { entry, keys, .. } = chat.pushes.messages.get(&task.message)?;
    let (event, account) = (&*entry.event, task.account);
    if is_too_old(now_ms, task.key)
        || keys.iter().any(|key| chat.pushes.notices.was_sent(task, *key))
        || (is_read(chat, task, keys) && !bug!(PushRead))
        || (!is_retained(event, chat.rooms.cutoff_ms(event.room)) && !bug!(PushExpired))
        || (chat.rooms.is_account_erased(event.actor) && !bug!(PushDeleted))
        || (!has_access(chat, now_ms, task) && !bug!(PushWithoutAccess))
    {
        return None;
    }
    let urgency = urgency(chat, account, event)?;
    let mut all = subscriptions(&chat.rooms, account).map(|(_, subscription)| subscription);
    let subscription = all.find(|subscription| subscription.id() == task.subscription)?;
    let author = match event.body() {
        Some(Body::Msg(message)) if event.actor.is_webhook() => message.nick,
        _ => chat.nick_of(event.actor),
    };
    let (text, manner) = (event.text()?, event.besides().manner);
    let text = match (manner, manner.unmarked(text).unwrap_or(text)) {
        (Manner::Done, action) => format!("{author} {action}"),
        (Manner::Said | Manner::Notice, text) => text.to_owned(),
    };
    let room = chat.rooms.name(event.room).map(str::to_owned);
    let (message, time_ms) = (task.message, event.wall_ms);
    Some(Push { id, subscription, message, room, author, text, time_ms, urgency, is_test: false })
}

/// Whether the user has read the message, or joined the room after it.
pub(super) fn is_read(chat: &Chat, task: &Task, keys: &[Key]) -> bool {
    let read = chat.marks.read_state(&chat.rooms, (task.account, task.message.room));
    let membership = chat.rooms.membership(task.message.room, task.account);
    let joined = membership.filter(|_| chat.rooms.is_member(task.message.room, task.account));
    let since = read.since().max(joined.map_or(Key::MIN, |(key, _)| key));
    let seen = read.to_vector();
    keys.iter().any(|key| *key <= since || seen.covers(key.event()))
}

fn has_access(chat: &Chat, now_ms: u64, task: &Task) -> bool {
    let (account, room) = (task.account, task.message.room);
    let is_in_room = || {
        chat.rooms.name(room).is_some()
            && chat.rooms.is_member(room, account)
            && chat.check_access(now_ms, account, room, Permission::Watch).is_ok()
    };
    suspension(&chat.rooms, now_ms, account).is_none()
        && (chat.rooms.direct_with(room, account).is_some() || is_in_room())
}

/// How a message notifies a user, if it does. As in the open app, a mention does so even in a muted room.
pub(super) fn urgency(chat: &Chat, account: AccountId, message: &Event) -> Option<Urgency> {
    let Settings { settings } = Settings::of(&chat.rooms, account);
    let is_own = message.actor == account && !bug!(PushOwn);
    let is_blocked = settings.contains(&Setting::Ignored(message.actor)) && !bug!(PushBlocked);
    if is_own || is_blocked {
        None
    } else if message.besides().mentions.contains(&account) {
        Some(Urgency::High)
    } else if settings.contains(&Setting::Muted(message.room)) && !bug!(PushMuted) {
        None
    } else if chat.rooms.has_direct(message.room)
        || chat.pushes.interests.is_highlighted(message, &settings)
    {
        Some(Urgency::High)
    } else {
        let wants_all = notifies_all(&chat.rooms, account, message.room) || bug!(PushUnwanted);
        wants_all.then_some(Urgency::Normal)
    }
}
