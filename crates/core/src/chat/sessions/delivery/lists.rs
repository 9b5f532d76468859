//! Long responses: the room list, a room's participants, and this server's status.
//!
//! Each requires a full scan, so all share one server-wide rate limit on entries. Each is split
//! into items that fit a frame.

use chatty_protocol::features::FeatureUpdate as _;

use crate::chat::Chat;
use crate::chat::access::{self, DirectoryVisibility};
use crate::chat::features::admin::file_status::file_status;
use crate::chat::features::admin::sites::network_status;
use crate::chat::lists::split_into_chunks;
use crate::chat::sessions::Phase;
use crate::chat::sessions::context::RequestContext;
use crate::chat::sessions::request::refuse::busy;
use crate::node::Node;
use crate::store::RoomChecksum;
use crate::types::id::{RequestId, RoomId, ServerName, SessionId};
use crate::types::time::Now;
use crate::wire::session::{Item, LinkState, LinkStatus, RoomDigest, RoomInfo, Status};

/// The status entry that combines all direct messages and non-public rooms. No room can have this
/// name.
const DIRECT_MESSAGES: &str = "direct messages";

impl Chat {
    /// Charges this many entries to the server-wide list limit, and refuses the request if that is
    /// exhausted.
    pub(crate) fn pay_list(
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

    pub(crate) fn status(&mut self, node: &mut Node, now: Now, id: SessionId, request: RequestId) {
        if !self.pay_list(node, now, id, request, self.state.sums_len()) {
            return;
        }

        let me = node.config.me.clone();
        let others =
            node.members().others().filter(|server| node.members().links_with(&server.name));
        let links = others.map(|server| self.link_status(node, &server.name)).collect();
        let status = Status {
            request,
            server: me.slot,
            disk: me.server,
            origin: me.origin,
            state: node.reported_state(),
            standing: node.broadcast.disk_health(),
            links,
            vector: (**node.broadcast.durable()).clone(),
            rooms: Vec::new(),
            more: false,
            lag: node.broadcast.lag(),
            sessions: u32::try_from(self.sessions.attached()).unwrap_or(u32::MAX),
            uptime_s: now.time.since(node.started).as_secs(),
            certificate_ends_ms: node.certificate_ends_ms,
        };

        let is_new =
            self.sessions.all.get(&id).is_some_and(|session| matches!(session.phase, Phase::New));
        if is_new && let Some(files) = file_status(&node.broadcast.files) {
            self.answer(node, id, files.to_item());
        }

        if is_new && !status.links.is_empty() {
            let network = network_status(node);
            self.answer(node, id, network.to_item());
        }

        let is_outsider = self.state.is_external(self.sessions.account(id))
            || (is_new && self.state.has_external_members());
        for (rooms, more) in split_into_chunks(self.room_digests(!is_outsider)) {
            self.answer(node, id, Item::Status(Status { rooms, more, ..status.clone() }));
        }
    }

    /// An 8-byte digest of each public room's timeline. All other rooms and direct conversations
    /// share one, because anyone can request the status, and IDs can be derived from two accounts
    /// or a name. A message in the only private room is thus indistinguishable from a direct
    /// message.
    fn room_digests(&self, has_names: bool) -> Vec<RoomDigest> {
        let mut rooms = Vec::new();
        let mut others = None;

        // The remains of a deleted room are erased everywhere, and not compared.
        let sums = self.state.sums().filter(|(room, _)| !self.state.is_deleted(*room));
        for (room, RoomChecksum { messages, digest }) in sums {
            let name =
                self.state.name(room).filter(|_| has_names && access::is_public(&self.state, room));
            if let Some(name) = name {
                rooms.push(RoomDigest { room: name.to_string(), messages, digest });
                continue;
            }

            let all: &mut RoomChecksum = others.get_or_insert_default();
            all.messages = all.messages.wrapping_add(messages);
            // Addition is order-independent, and no room's digest masks another's.
            all.digest = all.digest.wrapping_add(digest);
        }

        rooms.sort_by(|a, b| a.room.cmp(&b.room));
        rooms.extend(others.map(|RoomChecksum { messages, digest }| RoomDigest {
            room: DIRECT_MESSAGES.to_string(),
            messages,
            digest,
        }));
        rooms
    }

    fn link_status(&self, node: &Node, server_name: &ServerName) -> LinkStatus {
        let link = node.links.iter().find(|(_, peer)| peer.slot == *server_name).map(|(id, _)| *id);
        let (state, rtt_micros) = link.map_or((LinkState::Down, 0), |id| node.health.link(id));
        let behind = link.map_or(0, |id| node.broadcast.behind(id));
        LinkStatus { server: server_name.clone(), state, rtt_micros, behind }
    }
}

impl RequestContext<'_> {
    /// A room's list entry for a user with this visibility. `watching` is the number of non-members
    /// present.
    pub(crate) fn room_info(
        &self,
        room: RoomId,
        seen: DirectoryVisibility,
        watching: usize,
    ) -> Option<RoomInfo> {
        let state = self.state();
        let name = state.name(room)?.to_string();
        let keep = self.node.default_retention();
        let bare =
            RoomInfo { id: room, name, topic: String::new(), participants: 0, messages: 0, keep };
        match seen {
            DirectoryVisibility::Nothing => None,
            DirectoryVisibility::Name => Some(bare),
            DirectoryVisibility::All => {
                let here = state.members(room).count() + watching;
                Some(RoomInfo {
                    topic: state.topic(room).to_string(),
                    participants: u32::try_from(here).unwrap_or(u32::MAX),
                    messages: state.sum(room).messages,
                    keep: state.retention(room).unwrap_or(keep),
                    ..bare
                })
            }
        }
    }
}
