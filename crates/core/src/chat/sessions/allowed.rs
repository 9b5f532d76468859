//! Checks sessions' room permissions with [`crate::chat::access`], and evicts those that have lost
//! access.

use std::collections::BTreeSet;

use super::refuse::{No, refusal};
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::access::{self, Deed, Denied, Out};
use crate::chat::features::Refusal;
use crate::chat::features::doors::Rules;
use crate::chat::features::mine::With;
use crate::chat::features::removed::Removed;
use crate::node::Node;
use crate::store::register::{Register, RegisterKey};
use crate::types::id::{AccountId, RequestId, RoomId, SessionId};
use crate::types::time::Now;
use crate::wire::session::ClosedWhy;

impl Chat {
    /// Checks a permission, including removals that are not on disk yet, so that no event of the
    /// user follows their removal in this log.
    pub(super) fn judge(
        &self,
        now_ms: u64,
        (account, room): (AccountId, RoomId),
        deed: Deed,
    ) -> Result<(), Denied> {
        let coming =
            self.sessions.coming.kicking.get(&(room, account)).map(|kick| kick.out.clone());
        access::judge(&self.rooms, now_ms, (account, room), coming, deed)?;
        let comes = matches!(deed, Deed::Join | Deed::Watch | Deed::Say | Deed::SetTopic);
        if comes && self.is_barred(now_ms, room, account) {
            return Err(Denied::Barred);
        }
        Ok(())
    }

    /// Describes a room from a member's point of view.
    pub(super) fn room_for(&self, now_ms: u64, whose: (AccountId, RoomId), name: String) -> With {
        let (account, room) = whose;
        let door = Rules::of(&self.rooms, room).door;
        let rank = access::rank(&self.rooms, room, account, door);
        let silence = match self.judge(now_ms, whose, Deed::Say) {
            Ok(()) => String::new(),
            Err(denied) => denied.words(&name, Deed::Say).1,
        };
        With::Room { name, door, rank, silence }
    }

    /// Checks a session's permission in a room, using the client's name for the room in the
    /// refusal.
    pub(super) fn check(
        &self,
        node: &Node,
        now: Now,
        id: SessionId,
        (room, name): (RoomId, &str),
        deed: Deed,
    ) -> Result<(), Refusal> {
        let judged = self.judge(node.clock.told_ms(now), (self.sessions.account(id), room), deed);
        judged.map_err(|denied| denied.words(name, deed))
    }

    /// Checks that a session can post, and builds the response to its message if not.
    pub(super) fn check_saying(
        &self,
        node: &Node,
        now: Now,
        (id, request): (SessionId, RequestId),
        room: (RoomId, &str),
    ) -> Result<(), No> {
        let judged = self.check(node, now, id, room, Deed::Say);
        judged.map_err(|(why, reason)| refusal(request, why, reason))
    }

    /// Checks that a session can read a room whose history it requested.
    pub(super) fn check_reading(
        &self,
        node: &Node,
        now: Now,
        id: SessionId,
        room: RoomId,
    ) -> Result<(), Refusal> {
        let judged =
            self.judge(node.clock.told_ms(now), (self.sessions.account(id), room), Deed::Read);
        judged.map_err(|denied| denied.words_by_id(&self.rooms, room, Deed::Read))
    }

    /// Why a room that a client claims to have open is closed, or `None` if it can stay open.
    pub(super) fn shut_out(
        &self,
        now_ms: u64,
        whose: (AccountId, RoomId),
        name: &str,
    ) -> Option<ClosedWhy> {
        let denied = self.judge(now_ms, whose, Deed::Watch).err()?;
        Some(match denied {
            Denied::Out(Out { by, reason, .. }, _) => ClosedWhy::Kicked { by, reason },
            denied => {
                let (_, reason) = denied.words(name, Deed::Watch);
                ClosedWhy::Kicked { by: String::new(), reason }
            }
        })
    }

    /// Whether a user is a member of a room or has it open on any server.
    pub(super) fn takes_part(&self, room: RoomId, account: AccountId) -> bool {
        self.rooms.is_member(room, account) || self.presence.is_in(room, account)
    }

    /// The sessions that receive the messages of a room or a direct conversation.
    pub(crate) fn sessions_in(&self, room: RoomId) -> BTreeSet<SessionId> {
        match self.rooms.register(&RegisterKey::Direct(room)) {
            Some(Register::Direct { low, high }) => {
                [*low, *high].into_iter().flat_map(|who| self.sessions.taking_direct(who)).collect()
            }
            _ => self.sessions.here.in_room(room).collect(),
        }
    }

    /// The accounts that have a room open.
    pub(super) fn accounts_in(&self, room: RoomId) -> BTreeSet<AccountId> {
        self.sessions.here.in_room(room).map(|id| self.sessions.account(id)).collect()
    }

    /// Closes a room for those of these accounts that are not allowed to watch it.
    pub(super) fn put_out_strangers(
        &mut self,
        node: &mut Node,
        now: Now,
        room: RoomId,
        accounts: BTreeSet<AccountId>,
        why: &ClosedWhy,
    ) {
        let now_ms = node.clock.told_ms(now);
        for account in accounts {
            let may = self.judge(now_ms, (account, room), Deed::Watch);
            if may.is_err() && !bug!(StrangersStay) {
                if let Err(denied) = self.judge(now_ms, (account, room), Deed::Join) {
                    let is_affected = |id: &SessionId| {
                        let session = self.sessions.all.get(id);
                        session.is_some_and(|s| s.reads_facts() && s.rooms.contains_key(&room))
                    };
                    let ids: Vec<_> = self.sessions.here.of(account).filter(is_affected).collect();
                    if !ids.is_empty() {
                        self.tell(node, ids, &Removed::because(room, &denied));
                    }
                }
                self.close_rooms(node, room, account, None, why);
            }
        }
    }
}
