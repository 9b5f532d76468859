//! Keeps the rooms that an app has open equal to those that it may watch.
//!
//! An app's access also depends on its responsible user (`access/apps.rs`): on their membership,
//! their roles and even their name. So instead of each feature deciding which apps its change
//! affects, the access of the attached apps is recomputed after every event that could matter, and
//! when a ban expires. That closes rooms, and opens them again in event streams.

use std::collections::BTreeSet;
use std::time::Duration;

use chatty_protocol::features::fixed_texts;

use super::dependents::Reach;
use crate::bugs::bug;
use crate::chat::access::{BanRemaining, removal_of};
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::event::{Direct, Event, Join, Mark, Msg, Nick};
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::types::time::Now;
use crate::wire::session::ClosedWhy;

/// The longest wait for a ban to expire. A longer ban is looked at again after this time.
const BAN_WAIT_MAX: Duration = Duration::from_hours(1);

/// Where an event may have changed an app's access, or `None` if it can't have.
fn reach_of(event: &Event) -> Option<Reach> {
    match event.kind {
        Msg::KIND | Direct::KIND | Mark::KIND => None,
        // A ban mask in any room may match the new name.
        Nick::KIND => Some(Reach::Chat),
        _ if event.room == RoomId::cluster() => Some(Reach::Chat),
        _ => Reach::of(event).or(Some(Reach::Room(event.room))),
    }
}

impl Chat {
    /// If an event is an app's join, opens the room in the app's event streams. This must run after
    /// the event is applied and before it is delivered, so that the app receives its own join.
    pub(crate) fn open_room_for_joining_app(&mut self, now: Now, event: &Event) {
        if event.kind == Join::KIND && event.actor.is_app() {
            self.extend_streams(now, event.actor, event.room);
        }
    }

    /// Recomputes the access of the attached apps, after an event is persisted and applied.
    pub(crate) fn review_apps_after(&mut self, node: &mut Node, now: Now, event: &Event) {
        if let Some(reach) = reach_of(event) {
            self.review_apps(node, now, reach);
        }
    }

    /// Recomputes the access of the attached apps, if a ban that kept one out may have expired.
    pub(crate) fn app_bans_timeout(&mut self, node: &mut Node, now: Now) {
        let review_at = &mut self.sessions.subscriptions.app_review_at;
        if review_at.take_if(|at| *at <= now.time).is_some() {
            self.review_apps(node, now, Reach::Chat);
        }
    }

    fn review_apps(&mut self, node: &mut Node, now: Now, reach: Reach) {
        let apps = self.state.subjects(registers::APP, RoomId::cluster()).map(AccountId::new);
        let attached: Vec<AccountId> = apps.filter(|app| self.sessions.index.has(*app)).collect();
        for app in attached {
            let rooms = match reach {
                Reach::Room(room) => BTreeSet::from([room]),
                Reach::Chat => self.rooms_of_app(app),
            };
            for room in rooms {
                self.review_app_room(node, now, app, room);
            }
        }
    }

    /// The rooms that an app is a member of, or has open here.
    fn rooms_of_app(&self, app: AccountId) -> BTreeSet<RoomId> {
        let sessions = self.sessions.index.of(app).filter_map(|id| self.sessions.all.get(&id));
        let open = sessions.flat_map(|session| session.rooms.keys().copied());
        open.chain(self.state.memberships(app)).collect()
    }

    fn review_app_room(&mut self, node: &mut Node, now: Now, app: AccountId, room: RoomId) {
        // A kick that is still being written closes the room itself, once the app has received it.
        let is_being_kicked = self.sessions.uncommitted.kicking.contains_key(&(room, app));
        if is_being_kicked || self.state.name(room).is_none() {
            return;
        }

        let is_open = self.sessions.index.of(app).any(|id| self.sessions.index.has_open(room, id));
        if is_open {
            // Despite its name, this text only says that the app may no longer read the room.
            let reason = fixed_texts::CLOSED_BY_MASK.into();
            let cause = ClosedWhy::Kicked { by: String::new(), reason };
            self.evict_unauthorized(node, now, room, [app].into(), &cause);
        }

        if !self.state.is_member(room, app) || bug!(AppStaysUnsubscribed) {
            return;
        }
        let now_ms = node.clock.client_time_ms(now);
        let streams: Vec<SessionId> = self.sessions.streams_without(app, room).collect();
        for id in streams {
            self.stream_room_or_wait(now, now_ms, id, room);
        }
    }

    /// Opens a room in an event stream. If a ban prevents that for a limited time, schedules another
    /// attempt, because no event marks the end of a ban.
    pub(crate) fn stream_room_or_wait(
        &mut self,
        now: Now,
        now_ms: u64,
        id: SessionId,
        room: RoomId,
    ) {
        if self.stream_room(now_ms, id, room) {
            return;
        }

        let removal = removal_of(&self.state, now_ms, self.sessions.account(id), room);
        let Some(BanRemaining::Ms(remaining_ms)) = removal.and_then(|removal| removal.ban) else {
            return;
        };

        // A ban still holds in its last millisecond.
        let at = now.time + Duration::from_millis(remaining_ms.saturating_add(1)).min(BAN_WAIT_MAX);
        let review_at = &mut self.sessions.subscriptions.app_review_at;
        *review_at = Some(review_at.map_or(at, |scheduled| scheduled.min(at)));
    }
}
