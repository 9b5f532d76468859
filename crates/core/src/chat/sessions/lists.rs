//! Long answers: the rooms, who is in one, what this server sees of the cluster.
//!
//! Each goes through all there is, so all of them together take their entries out of one bucket of
//! the server, and each is cut into items that fit a frame.

use super::refuse::busy;
use super::turn::Turn;
use crate::chat::Chat;
use crate::chat::access::{self, Glimpse};
use crate::node::Node;
use crate::store::Sum;
use crate::types::id::{RequestId, RoomId, SessionId, Slot};
use crate::types::time::Now;
use crate::wire::session::{
    Item, LinkState, LinkStatus, Participant, RoomDigest, RoomInfo, Status,
};

/// The most bytes that the entries of one item take. Longer lists continue in further items. A frame has 1 MiB, and a
/// status also has a vector.
const LIST_BYTES_MAX: usize = 256 * 1024;
/// What all direct messages together are called in a status, and with them the rooms that not everybody sees. No room
/// can have that name.
const DIRECT_MESSAGES: &str = "direct messages";

/// An entry of a list.
pub(crate) trait Piece {
    /// The most bytes that it takes on the wire.
    fn bytes(&self) -> usize;
}

/// Bytes of an entry besides its texts.
const ENTRY_BYTES: usize = 64;

impl Piece for RoomInfo {
    fn bytes(&self) -> usize {
        ENTRY_BYTES + self.name.len() + self.topic.len()
    }
}

impl Piece for RoomDigest {
    fn bytes(&self) -> usize {
        ENTRY_BYTES + self.room.len()
    }
}

impl Piece for Participant {
    fn bytes(&self) -> usize {
        ENTRY_BYTES
            + self.nick.len()
            + self.servers.iter().map(|s| 1 + s.as_str().len()).sum::<usize>()
    }
}

impl Chat {
    /// Takes this many entries out of what the server goes through for all its clients.
    pub(super) fn pay_list(
        &mut self,
        node: &mut Node,
        now: Now,
        id: SessionId,
        request: RequestId,
        entries: usize,
    ) -> bool {
        let taken = self.sessions.rates.lists.take(now.time, entries as u64);
        if let Err(ms) = taken {
            self.refuse(node, id, busy(request, "too many list requests", ms));
        }
        taken.is_ok()
    }

    pub(super) fn status(&mut self, node: &mut Node, now: Now, id: SessionId, request: RequestId) {
        if !self.pay_list(node, now, id, request, self.rooms.sums_len()) {
            return;
        }
        let me = node.config.me.clone();
        let others = node.members().others();
        let links = others.map(|server| self.link_status(node, &server.name)).collect();
        let status = Status {
            request,
            server: me.slot,
            disk: me.server,
            origin: me.origin,
            state: node.state(),
            standing: node.broadcast.standing(),
            links,
            vector: (**node.broadcast.durable()).clone(),
            rooms: Vec::new(),
            more: false,
            lag: node.broadcast.lag(),
            sessions: u32::try_from(self.sessions.attached()).unwrap_or(u32::MAX),
            uptime_s: now.time.since(node.started).as_secs(),
            certificate_ends_ms: node.certificate_ends_ms,
        };
        for (rooms, more) in pieces(self.room_digests()) {
            self.answer(node, id, Item::Status(Status { rooms, more, ..status.clone() }));
        }
    }

    /// Each public room's timeline in 8 bytes. All others are told as one, together with conversations: anybody may ask
    /// for the status, and the id follows from two accounts or from a name. So a message in the only closed room there
    /// is cannot be told from a direct message.
    fn room_digests(&self) -> Vec<RoomDigest> {
        let (mut rooms, mut others) = (Vec::new(), None);
        // What is left of a deleted room is erased everywhere, and compared with nothing.
        let sums = self.rooms.sums().filter(|(room, _)| !self.rooms.is_deleted(*room));
        for (room, Sum { messages, digest }) in sums {
            let name = self.rooms.name(room).filter(|_| access::is_public(&self.rooms, room));
            if let Some(name) = name {
                rooms.push(RoomDigest { room: name.to_string(), messages, digest });
                continue;
            }
            let all: &mut Sum = others.get_or_insert_default();
            all.messages = all.messages.wrapping_add(messages);
            // In any order the same, and no room's digest stands for another's.
            all.digest = all.digest.wrapping_add(digest);
        }
        rooms.sort_by(|a, b| a.room.cmp(&b.room));
        rooms.extend(others.map(|Sum { messages, digest }| RoomDigest {
            room: DIRECT_MESSAGES.to_string(),
            messages,
            digest,
        }));
        rooms
    }

    fn link_status(&self, node: &Node, slot: &Slot) -> LinkStatus {
        let link = node.links.iter().find(|(_, peer)| peer.slot == *slot).map(|(id, _)| *id);
        let (state, rtt_micros) = link.map_or((LinkState::Down, 0), |id| node.health.link(id));
        let behind = link.map_or(0, |id| node.broadcast.behind(id));
        LinkStatus { server: slot.clone(), state, rtt_micros, behind }
    }
}

impl Turn<'_> {
    /// What a list says about a room to somebody who sees this much of it. `watching` people are there besides members.
    pub(crate) fn room_info(
        &self,
        room: RoomId,
        seen: Glimpse,
        watching: usize,
    ) -> Option<RoomInfo> {
        let rooms = self.rooms();
        let name = rooms.name(room)?.to_string();
        let keep = self.node.config.retention;
        let bare =
            RoomInfo { id: room, name, topic: String::new(), participants: 0, messages: 0, keep };
        match seen {
            Glimpse::Nothing => None,
            Glimpse::Name => Some(bare),
            Glimpse::All => {
                let here = rooms.members(room).count() + watching;
                Some(RoomInfo {
                    topic: rooms.topic(room).to_string(),
                    participants: u32::try_from(here).unwrap_or(u32::MAX),
                    messages: rooms.sum(room).messages,
                    keep: rooms.retention(room).unwrap_or(keep),
                    ..bare
                })
            }
        }
    }
}

/// A list in pieces that fit a frame, each with whether more follow; at least one.
pub(super) fn pieces<T: Piece>(list: Vec<T>) -> Vec<(Vec<T>, bool)> {
    let mut pieces = vec![(Vec::new(), false)];
    let mut bytes = 0;
    for entry in list {
        bytes += entry.bytes();
        if let Some((last, more)) = pieces.last_mut() {
            if bytes <= LIST_BYTES_MAX || last.is_empty() {
                last.push(entry);
                continue;
            }
            *more = true;
        }
        bytes = entry.bytes();
        pieces.push((vec![entry], false));
    }
    pieces
}
