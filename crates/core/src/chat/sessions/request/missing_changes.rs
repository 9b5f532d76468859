//! The changes that clients made at other servers and that have not arrived here. Each either arrives or turns out to be lost.

use std::collections::BTreeMap;
use std::time::Duration;

use crate::node::Node;
use crate::types::id::{Mid, SessionId};
use crate::types::time::{Key, Time};

/// The maximum number of changes that are waited for. Further ones are only reported as stored.
const WAITS_MAX: usize = 16_384;
const CHECK_PERIOD: Duration = Duration::from_secs(1);
/// A change is lost if all servers have been linked this long, and none has it.
const LOST_AFTER: Duration = Duration::from_secs(10);

#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct MissingChanges {
    waits: BTreeMap<(SessionId, Key), Wait>,
    check_at: Time,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
struct Wait {
    mid: Mid,
    /// When some server could last have had the change.
    possible_at: Time,
}

/// A change that is no longer waited for.
pub(super) struct EndedWait {
    pub(super) session: SessionId,
    pub(super) mid: Mid,
    pub(super) key: Key,
    /// If not, it has arrived.
    pub(super) is_lost: bool,
}

impl MissingChanges {
    pub(super) fn wait(&mut self, now: Time, session: SessionId, mid: Mid, key: Key) {
        if self.waits.len() < WAITS_MAX {
            self.waits.insert((session, key), Wait { mid, possible_at: now });
        }
    }

    pub(super) fn count_of(&self, session: SessionId) -> usize {
        self.waits.range((session, Key::MIN)..=(session, Key::MAX)).count()
    }

    pub(crate) fn forget(&mut self, session: SessionId) {
        self.waits
            .extract_if((session, Key::MIN)..=(session, Key::MAX), |_, _| true)
            .for_each(drop);
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        (!self.waits.is_empty()).then_some(self.check_at)
    }

    /// Removes and returns the changes that have arrived or are lost.
    pub(super) fn poll(&mut self, node: &Node, now: Time) -> Vec<EndedWait> {
        if self.waits.is_empty() || now < self.check_at {
            return Vec::new();
        }
        self.check_at = now + CHECK_PERIOD;

        let knows_all_disks = node.all_peers_announced()
            && node.members().others().all(|server| node.is_reachable(&server.name));
        let mut ended = Vec::new();
        self.waits.retain(|&(session, key), wait| {
            let event = key.event();
            if !knows_all_disks || node.broadcast.claims(event.log) >= event.seq {
                wait.possible_at = now;
            }

            let has_arrived = node.broadcast.durable().covers(event);
            let is_over = has_arrived || now.since(wait.possible_at) >= LOST_AFTER;
            if is_over {
                ended.push(EndedWait { session, mid: wait.mid, key, is_lost: !has_arrived });
            }
            !is_over
        });
        ended
    }
}
