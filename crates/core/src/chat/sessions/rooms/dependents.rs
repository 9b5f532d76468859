//! Follows up a change of members or roles for other users, whose state is derived from those.

use std::collections::BTreeSet;

use chatty_protocol::features::moderation::reports::ReportsChanged;

use crate::chat::access::reports::{is_returned, receives};
use crate::chat::state::external::needs_shared_room;
use crate::chat::state::imported_direct::is_group_direct;
use crate::chat::{Chat, registers as kinds};
use crate::node::Node;
use crate::types::event::{Change, Event, Join, Kick, Leave, Rank, Role};
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Now;
use crate::wire::session::ClosedWhy;

/// Where an event may have changed members or roles.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reach {
    Room(RoomId),
    Chat,
}

impl Reach {
    pub(crate) fn of(event: &Event) -> Option<Self> {
        match event.kind {
            Join::KIND | Leave::KIND | Kick::KIND | Role::KIND => Some(Self::Room(event.room)),
            Change::KIND => match postcard::from_bytes::<Change>(&event.body).ok()?.feature {
                kinds::ROOM | kinds::BANS => Some(Self::Room(event.room)),
                kinds::OWNER
                | kinds::ADMINISTRATOR
                | kinds::EXTERNAL
                | kinds::SUSPENDED
                | kinds::DELETED_ACCOUNT
                | kinds::PROVIDER_STATE
                | kinds::ASSIGNMENT => Some(Self::Chat),
                _ => None,
            },
            _ => None,
        }
    }
}

impl Chat {
    pub(crate) fn update_dependents(&mut self, node: &mut Node, now: Now, reach: Reach) {
        self.update_external_conversations(node, now, reach);
        self.update_reports(node, now, reach);
    }

    /// An external member has a group conversation only while they share a room with everyone in it.
    fn update_external_conversations(&mut self, node: &mut Node, now: Now, reach: Reach) {
        let externals = self.state.subjects(kinds::EXTERNAL, RoomId::cluster()).map(AccountId::new);
        let affected: Vec<_> = externals
            .filter(|account| match reach {
                Reach::Room(room) => !self.state.hides_room(*account, room),
                Reach::Chat => true,
            })
            .collect();

        for account in affected {
            let conversations =
                self.state.memberships(account).filter(|room| is_group_direct(&self.state, *room));
            for room in conversations.into_iter().collect::<Vec<_>>() {
                let reason =
                    ClosedWhy::Kicked { by: String::new(), reason: needs_shared_room().into() };
                self.evict_unauthorized(node, now, room, [account].into(), &reason);
                self.changed_for(now, account, room);
            }
        }
    }

    /// Notifies the reporters whose reports may have come back to them, or have found a recipient again. Also notifies
    /// the moderators, because one may have joined or inherited the room, and the administrators, because the author
    /// may have been suspended or deleted.
    fn update_reports(&mut self, node: &mut Node, now: Now, reach: Reach) {
        let now_ms = node.clock.client_time_ms(now);
        let mut sessions = BTreeSet::new();
        for report in self.state.open_reports() {
            let room = report.route.room;
            if reach != Reach::Chat && reach != Reach::Room(room) {
                continue;
            }

            let moderators = self.state.members(room).filter(|user| {
                self.state.rank(room, *user) > Rank::Member
                    && receives(&self.state, now_ms, *user, false, report.route)
            });
            sessions.extend(moderators.flat_map(|user| self.sessions.followers_of(user)));

            if reach == Reach::Chat {
                let administrators = self.state.administrators().filter(|user| {
                    receives(
                        &self.state,
                        now_ms,
                        *user,
                        self.state.can_administer(*user),
                        report.route,
                    )
                });
                sessions.extend(administrators.flat_map(|user| self.sessions.followers_of(user)));
            }

            let followers = self.sessions.followers_of(report.reporter);
            if followers.is_empty() {
                continue;
            }

            let sees_change = match reach {
                Reach::Room(_) => self.state.is_member(room, report.reporter),
                Reach::Chat => !self.state.is_external(report.reporter),
            };
            if sees_change || is_returned(&self.state, now_ms, &report) {
                sessions.extend(followers);
            }
        }

        if !sessions.is_empty() {
            self.send_update(
                node,
                sessions.into_iter().collect::<Vec<_>>(),
                &ReportsChanged::default(),
            );
        }
    }
}
