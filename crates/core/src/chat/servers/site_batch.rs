//! Presence and ephemeral events on their way to other sites. What can wait is collected, and typing indicators are dropped.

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

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct SiteBatch {
    /// Whether each changed entry is present now.
    presence: BTreeMap<PresenceKey, bool>,
    /// Each marker's newest state, which includes the earlier ones.
    markers: BTreeMap<(AccountId, RoomId), RawEphemeral>,
    events: Vec<RawEphemeral>,
    due: Option<Time>,
}

impl SiteBatch {
    pub(crate) const fn next_deadline(&self) -> Option<Time> {
        self.due
    }

    pub(crate) fn add_presence(&mut self, node: &Node, update: &PresenceUpdate) {
        if node.members().has_sites() {
            self.presence.extend(
                update
                    .here
                    .iter()
                    .map(|key| (*key, true))
                    .chain(update.gone.iter().map(|key| (*key, false))),
            );
        }
    }

    /// Adds a tick's events, and sends the batch if it is due.
    pub(crate) fn flush(&mut self, node: &mut Node, now: Time, events: &[RawEphemeral]) {
        for event in events.iter().filter(|_| node.members().has_sites()) {
            match event.number {
                TYPING_EVENT => {}
                READ_EVENT => drop(self.markers.insert((event.account, event.room), event.clone())),
                POSITION_EVENT | LOGIN_EVENT | ADDRESS_EVENT => self.events.push(event.clone()),
                _ => {
                    self.events.push(event.clone());
                    self.due = Some(now);
                }
            }
        }

        let entries = self.presence.len() + self.markers.len() + self.events.len();
        if entries == 0
            || entries < ENTRIES_MAX && now < *self.due.get_or_insert(now + SITE_PING_PERIOD)
        {
            return;
        }

        let Self { presence, markers, events, .. } = std::mem::take(self);
        let links: Vec<_> =
            node.links.keys().copied().filter(|link| node.broadcast.is_remote(*link)).collect();
        if links.is_empty() {
            return;
        }

        let (here, gone): (Vec<_>, Vec<_>) =
            presence.keys().partition(|key| presence.get(key) == Some(&true));
        for update in updates(&here, &gone, false) {
            node.broadcast.send_presence(links.clone(), Frame::Presence(update));
        }
        ephemeral::send(node, &links, markers.into_values().chain(events).collect());
    }
}
