//! Push notifications: an account's subscriptions, and the rooms in which every message notifies it.

use std::collections::BTreeSet;

pub use chatty_protocol::features::account::push::{
    GetPushKey, NotifyAllRooms, PushKey, SUBSCRIPTIONS_MAX, SetNotifyAll, SubscribePush, TestPush,
    UnsubscribePush,
};
use serde::{Deserialize, Serialize};

use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::Permission;
use crate::chat::features::account::settings::Switch;
use crate::chat::features::{
    CommitContext, FeatureHandler, Refusal, RequestContext, Tell, TextField, cost,
};
use crate::chat::register_kinds::{NOTIFY_ALL, PUSH_SUBSCRIPTION};
use crate::chat::rooms::Rooms;
use crate::chat::rooms::imported_direct::is_marked;
use crate::chat::sessions::request::write::Author;
use crate::node::Node;
use crate::store::register::{FeatureKey, RegisterKey};
use crate::text;
use crate::types::event::Merge;
use crate::types::first_sixteen;
use crate::types::id::{AccountId, RoomId};
use crate::types::push::{ENDPOINT_BYTES_MAX, Endpoint, Subscription, SubscriptionId};
use crate::types::time::{Hlc, Now};
use crate::types::token::LoginClaims;
use crate::wire::session::{Item, Why};

/// The maximum number of rooms for which an account has turned on [`SetNotifyAll`].
const NOTIFY_ALL_MAX: usize = 10_000;

/// The value of a subscription's register, which holds `None` once the subscription has ended.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Stored {
    subscription: Subscription,
    /// The login of the session that subscribed, or `None` for a guest.
    login: Option<LoginClaims>,
}

impl Stored {
    /// A subscription lasts as long as the token of the device that made it.
    fn is_active(&self, rooms: &Rooms, account: AccountId) -> bool {
        rooms.accepts_token(account, self.login.as_ref()).is_ok() || bug!(PushAfterLogout)
    }
}

/// An account's subscription registers, with their subkeys.
fn registers(rooms: &Rooms, account: AccountId) -> impl Iterator<Item = (u128, Option<Stored>)> {
    let all = rooms.features(PUSH_SUBSCRIPTION, RoomId::own(account));
    all.map(move |(subkey, value, _)| {
        let has_ended = rooms.predates_keys(PUSH_SUBSCRIPTION, RoomId::own(account), subkey);
        (subkey, postcard::from_bytes(value).ok().filter(|_| !has_ended).flatten())
    })
}

/// An account's active subscriptions, and since when it has had each.
pub(crate) fn subscriptions(
    rooms: &Rooms,
    account: AccountId,
) -> impl Iterator<Item = (Hlc, Subscription)> {
    let own = RoomId::own(account);
    registers(rooms, account).filter_map(move |(subkey, stored)| {
        let stored = stored.filter(|stored| stored.is_active(rooms, account))?;
        let written = rooms.winner(&RegisterKey::Feature(PUSH_SUBSCRIPTION, own, subkey))?;
        Some((written.hlc, stored.subscription))
    })
}

/// Ends a subscription that its push service no longer knows.
pub(crate) fn end_subscription(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    account: AccountId,
    id: SubscriptionId,
) {
    let found = subscriptions(&chat.rooms, account).find(|(_, it)| it.id() == id);
    let Some((_, Subscription { endpoint, .. })) = found else { return };
    for subkey in subkeys_of(&chat.rooms, account, &endpoint) {
        let (by, register) = (
            Author::without_session(account),
            FeatureKey::new(PUSH_SUBSCRIPTION, RoomId::own(account), subkey),
        );
        // If this server can't write, the next one to try the subscription ends it.
        _ = chat.write_change(node, now, by, register, Merge::Last, &None::<Stored>);
    }
}

/// The subkeys of the registers that hold an endpoint. Concurrent writes can leave more than one.
fn subkeys_of(rooms: &Rooms, account: AccountId, endpoint: &str) -> Vec<u128> {
    let holds = |stored: Stored| stored.subscription.endpoint == endpoint;
    let all = registers(rooms, account);
    all.filter_map(|(subkey, stored)| stored.is_some_and(holds).then_some(subkey)).collect()
}

/// The subkey for a new endpoint. Registers are never removed, so at the limit it reuses one that
/// has ended, or else the oldest.
fn free_subkey(rooms: &Rooms, account: AccountId, endpoint: &str) -> u128 {
    let fresh = first_sixteen(&blake3::hash(endpoint.as_bytes()));
    if registers(rooms, account).count() < SUBSCRIPTIONS_MAX {
        return fresh;
    }
    let reused = registers(rooms, account).min_by_key(|(subkey, stored)| {
        let register = RegisterKey::Feature(PUSH_SUBSCRIPTION, RoomId::own(account), *subkey);
        (stored.as_ref().is_some_and(|it| it.is_active(rooms, account)), rooms.winner(&register))
    });
    reused.map_or(fresh, |(subkey, _)| subkey)
}

fn turned_off() -> Refusal {
    (
        Why::Forbidden,
        text!("push-turned-off", "the server operator has turned off push notifications"),
    )
}

impl FeatureHandler for GetPushKey {
    fn cost(&self) -> u64 {
        cost::LOOKUP
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let key = context.chat.pushes.settings.as_ref().ok_or_else(turned_off)?.public_key.clone();
        context.answer(Item::Fact(PushKey::new(key).to_fact()));
        context.done();
        Ok(())
    }
}

const fn endpoint_text(text: &str) -> TextField<'_> {
    TextField { what: "push endpoint", text, max: ENDPOINT_BYTES_MAX }
}

impl FeatureHandler for SubscribePush {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![endpoint_text(&self.subscription.endpoint)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let settings = context.chat.pushes.settings.as_ref().ok_or_else(turned_off)?;
        let endpoint = &self.subscription.endpoint;
        Endpoint::parse(endpoint, &settings.extra_hosts).map_err(|details| {
            (Why::Invalid, text!("push-service-refused", "{details}", details))
        })?;
        if !self.subscription.has_valid_keys() {
            let reason = "p256dh must be an uncompressed P-256 point, and auth must have 16 bytes";
            return Err((Why::Invalid, reason.into()));
        }
        let (rooms, account) = (context.rooms(), context.account());
        let new = Some(Stored { subscription: self.subscription.clone(), login: context.login() });
        if registers(rooms, account).all(|(_, stored)| stored != new) || !context.is_caught_up() {
            let held = subkeys_of(rooms, account, endpoint).pop();
            let subkey = held.unwrap_or_else(|| free_subkey(rooms, account, endpoint));
            context.change(PUSH_SUBSCRIPTION, RoomId::own(account), subkey, Merge::Last, &new)?;
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for UnsubscribePush {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![endpoint_text(&self.endpoint)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let (account, room) = (context.account(), RoomId::own(context.account()));
        let mut subkeys = subkeys_of(context.rooms(), account, &self.endpoint);
        // The subscription may still be on its way to this server.
        let is_below_limit = registers(context.rooms(), account).count() < SUBSCRIPTIONS_MAX;
        if subkeys.is_empty() && is_below_limit && !context.is_caught_up() {
            subkeys.push(free_subkey(context.rooms(), account, &self.endpoint));
        }
        for subkey in subkeys {
            context.change(PUSH_SUBSCRIPTION, room, subkey, Merge::Last, &None::<Stored>)?;
        }
        context.done();
        Ok(())
    }
}

impl FeatureHandler for TestPush {
    fn cost(&self) -> u64 {
        5 * cost::WRITE
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![endpoint_text(&self.0)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.chat.pushes.settings.as_ref().ok_or_else(turned_off)?;
        let found =
            subscriptions(context.rooms(), context.account()).find(|(_, it)| it.endpoint == self.0);
        let reason = text!(
            "push-not-subscribed",
            "this browser is not subscribed; turn notifications off and on"
        );
        let ((_, subscription), now_ms) =
            (found.ok_or((Why::Unknown, reason))?, context.clock_ms());
        let is_sent =
            context.chat.pushes.send_test(context.id, context.request, subscription, now_ms);
        is_sent.then_some(()).ok_or((
            Why::Full,
            text!("push-test-running", "another test is in progress; try again"),
        ))
    }
}

impl FeatureHandler for SetNotifyAll {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let is_on = self.to == Switch::On;
        if is_on {
            context.authorize_conversation(self.room, Permission::Read)?;
        }
        let (own, subkey) = (RoomId::own(context.account()), self.room.bits());
        let was_on = notifies_all(context.rooms(), context.account(), self.room);
        if was_on != is_on || !context.is_caught_up() {
            let full = text!(
                "limit-notify-all",
                "all messages of {max} rooms notify you, which is the limit",
                max = NOTIFY_ALL_MAX
            );
            context.require_capacity(NOTIFY_ALL, own, subkey, NOTIFY_ALL_MAX, full)?;
            context.change(NOTIFY_ALL, own, subkey, Merge::Last, &self.to)?;
        }
        context.done();
        Ok(())
    }
}

/// Makes every message in a room notify an account, unless it has made its own choice or has reached the limit.
pub(crate) fn notify_all_by_default(
    context: &mut RequestContext<'_>,
    account: AccountId,
    room: RoomId,
) -> Result<(), Refusal> {
    let (rooms, own) = (context.rooms(), RoomId::own(account));
    if rooms.is_visitor(account)
        || rooms.feature(NOTIFY_ALL, own, room.bits()).is_some()
        || rooms.features(NOTIFY_ALL, own).count() >= NOTIFY_ALL_MAX
    {
        return Ok(());
    }
    let register = FeatureKey::new(NOTIFY_ALL, own, room.bits());
    context
        .change_as(Author::without_session(account), register, Merge::Last, &Switch::On)
        .map(drop)
}

fn is_on(value: &[u8]) -> bool {
    postcard::from_bytes(value) == Ok(Switch::On)
}

/// Whether an account asked to be notified of every message in a room. That is the default for imported direct messages.
pub(crate) fn notifies_all(rooms: &Rooms, account: AccountId, room: RoomId) -> bool {
    let register = rooms.feature(NOTIFY_ALL, RoomId::own(account), room.bits());
    register.map_or_else(|| is_marked(rooms, room), |(value, _)| is_on(value))
}

pub(crate) fn notify_all_rooms(rooms: &Rooms, account: AccountId) -> Option<NotifyAllRooms> {
    let chosen = rooms.features(NOTIFY_ALL, RoomId::own(account));
    let mut all = BTreeSet::from_iter(chosen.map(|(room, ..)| RoomId::new(room)));
    let imported = rooms.memberships(account).filter(|room| is_marked(rooms, *room));
    all.extend(imported.take(NOTIFY_ALL_MAX));
    all.first()?;
    Some(NotifyAllRooms::new(
        all.into_iter().filter(|it| notifies_all(rooms, account, *it)).collect(),
    ))
}

/// Sends the new list of rooms to the user's devices.
pub(crate) fn notify_all_changed(context: &mut CommitContext<'_>) {
    context.changed_push_settings();
    context.changed_for_own_devices();
}

/// Considers the account for pushes from now on.
pub(crate) fn subscription_changed(context: &mut CommitContext<'_>) {
    context.add_push_subscriber();
}
