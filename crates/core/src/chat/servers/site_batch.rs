//! Batches the presence changes and ephemeral events that this server sends to other sites.
//!
//! Servers of the same site get these at the end of every tick of the event loop. The links between
//! sites are meant to stay quiet, so there they are treated by urgency:
//!
//! - Typing indicators are dropped.
//! - Presence changes, read markers, the positions of gateway clients, logins and client addresses
//!   wait for up to [`SITE_PING_PERIOD`], the interval at which such a link is pinged anyway.
//! - Any other event is sent at once, together with everything that has been waiting.

use std::collections::BTreeMap;

use crate::chat::features::timeline::typing::TYPING_EVENT;
use crate::chat::history::positions::POSITION_EVENT;
use crate::chat::history::read_markers::READ_EVENT;
use crate::chat::presence::{PresenceKey, updates};
use crate::chat::servers::ephemeral;
use crate::chat::sessions::auth::address_bans::ADDRESS_EVENT;
use crate::chat::sessions::auth::login_cache::LOGIN_EVENT;
use crate::node::Node;
use crate::node::health::SITE_PING_PERIOD;
use crate::types::id::{AccountId, RoomId};
use crate::types::time::Time;
use crate::wire::frame::{Frame, PresenceUpdate, RawEphemeral};

/// A batch with this many entries is sent at once.
const ENTRIES_MAX: usize = 4096;

/// What is waiting to be sent to the other sites.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct SiteBatch {
    /// The presence entries that have changed: `true` if an entry now applies, and `false` if it
    /// has ended. An entry says that an account is attached, or has a room open.
    presence: BTreeMap<PresenceKey, bool>,
    /// The newest read marker of each user in each room. It replaces earlier ones, because it
    /// includes them.
    markers: BTreeMap<(AccountId, RoomId), RawEphemeral>,
    /// The other events, in order.
    events: Vec<RawEphemeral>,
    /// When the batch is to be sent. `None` until [`Self::flush`] has found something in it.
    due: Option<Time>,
}

impl SiteBatch {
    pub(crate) const fn next_deadline(&self) -> Option<Time> {
        self.due
    }

    /// Adds changes of this server's presence to the batch, if the cluster has several sites.
    pub(crate) fn add_presence(&mut self, node: &Node, update: &PresenceUpdate) {
        if node.members().has_sites() {
            self.presence.extend(update.here.iter().map(|key| (*key, true)));
            self.presence.extend(update.gone.iter().map(|key| (*key, false)));
        }
    }

    /// Adds a tick's events to the batch, and sends the batch if it is due or full.
    pub(crate) fn flush(&mut self, node: &mut Node, now: Time, events: &[RawEphemeral]) {
        if node.members().has_sites() {
            self.add_events(now, events);
        }

        let entries = self.presence.len() + self.markers.len() + self.events.len();
        if entries == 0 {
            return;
        }

        let due = *self.due.get_or_insert(now + SITE_PING_PERIOD);
        if now >= due || entries >= ENTRIES_MAX {
            std::mem::take(self).send(node);
        }
    }

    /// Adds events to the batch. An event that can't wait makes the batch due at `now`.
    fn add_events(&mut self, now: Time, events: &[RawEphemeral]) {
        for event in events {
            match event.number {
                TYPING_EVENT => {}
                READ_EVENT => {
                    self.markers.insert((event.account, event.room), event.clone());
                }
                POSITION_EVENT | LOGIN_EVENT | ADDRESS_EVENT => self.events.push(event.clone()),
                _ => {
                    self.events.push(event.clone());
                    self.due = Some(now);
                }
            }
        }
    }

    /// Sends the batch on all links to other sites. If there are none, the batch is dropped.
    fn send(self, node: &mut Node) {
        let Self { presence, markers, events, .. } = self;
        let links: Vec<_> =
            node.links.keys().copied().filter(|link| node.broadcast.is_remote(*link)).collect();
        if links.is_empty() {
            return;
        }

        let (here, gone): (Vec<_>, Vec<_>) =
            presence.keys().partition(|key| presence.get(key) == Some(&true));
        // The updates list only changes, and not the full presence.
        let is_full = false;
        for update in updates(&here, &gone, is_full) {
            node.broadcast.send_presence(links.clone(), Frame::Presence(update));
        }
        ephemeral::send(node, &links, markers.into_values().chain(events).collect());
    }
}
