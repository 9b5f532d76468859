//! What is not kept for ever: floors are set from each room's policy, and what is below them is
//! erased.
//!
//! A floor is a moment: messages whose *ids* are from before it are gone, whatever their stamps, so
//! that all aliases of a message cross it together. It is an event like any other, so all servers
//! come to the same one without agreeing on clocks. One server at a time sets it: the first by
//! rendezvous hash (Thaler and Ravishankar, 1998) of those it is linked to, if its clock is right
//! and it is linked to a majority. Lines below a floor are not shown from then on. They are erased
//! once the floor is on a majority of disks: before, its own disk could be lost, and the line be
//! gone here and shown elsewhere. Register writes that lost go the same way, at the same intervals
//! (`store/tidy.rs`).

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use crate::chat::Chat;
use crate::io::{Output, Severity};
use crate::node::Node;
use crate::store::{Count, Floors, Query, Rows, Swept, Tidied};
use crate::types::event::{Body, Floor, KEEP_MESSAGES_MAX, Retention, first_eight};
use crate::types::id::{AccountId, Mid, ReadToken, RoomId, Slot};
use crate::types::time::{Hlc, Key, Now, Time};

/// How often to check whether floors have reached a majority, while some have not.
const LOOK: Duration = Duration::from_secs(1);

/// What is being done about retention.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Retaining {
    /// When the rooms are checked again.
    check_at: Time,
    /// When to check again whether floors are replicated.
    look_at: Option<Time>,
    /// Rooms still to be checked.
    rooms: VecDeque<RoomId>,
    reading: Option<(ReadToken, RoomId)>,
    /// Whether a message has moved to another place since a count began: it may be counted twice.
    pub(crate) moved: bool,
    /// Floors that are on a majority of disks.
    floors: Floors,
    /// Whether what is below them is being erased.
    sweeping: bool,
    /// Whether register writes that lost are being erased.
    tidying: bool,
}

impl Retaining {
    pub(crate) fn new(period: Duration, now: Now) -> Self {
        Self {
            check_at: now.time + period,
            look_at: Some(now.time + LOOK),
            rooms: VecDeque::new(),
            reading: None,
            moved: false,
            floors: Arc::new(BTreeMap::new()),
            sweeping: false,
            tidying: false,
        }
    }

    /// Whether a read of the disk is for a count.
    pub(crate) fn expects(&self, token: ReadToken) -> bool {
        self.reading.is_some_and(|(asked, _)| asked == token)
    }

    pub(crate) fn next_deadline(&self) -> Option<Time> {
        self.look_at.into_iter().chain([self.check_at]).min()
    }
}

impl Chat {
    pub(crate) fn retention_timeout(&mut self, node: &mut Node, now: Now) {
        if self.retaining.look_at.is_some_and(|at| at <= now.time) {
            self.look_at_floors(node, now);
        }
        if self.retaining.check_at <= now.time {
            self.retaining.check_at = now.time + node.config.timing.floor_period;
            self.retaining.rooms = self.rooms.sums().map(|(room, _)| room).collect();
            self.check_rooms(node, now);
            self.free_names(node, now);
            if !std::mem::replace(&mut self.retaining.tidying, true) {
                node.broadcast.tidy(None);
            }
        }
    }

    /// A floor is on this disk.
    pub(crate) fn on_floor(&mut self, now: Now) {
        self.retaining.look_at.get_or_insert(now.time + LOOK);
    }

    /// Takes over the floors that have reached a majority, and erases what is below them.
    fn look_at_floors(&mut self, node: &mut Node, now: Now) {
        let mut floors = (*self.retaining.floors).clone();
        let mut waiting = false;
        for (room, ms, key) in self.rooms.floors() {
            let event = key.event();
            if floors.get(&room).is_some_and(|held| *held >= ms) {
                continue;
            }
            if node.broadcast.replicated_upto(event.log) >= event.seq {
                floors.insert(room, ms);
            } else {
                waiting = true;
            }
        }
        if floors != *self.retaining.floors {
            if self.retaining.sweeping {
                waiting = true; // another sweep follows the one that is under way
            } else {
                self.retaining.floors = Arc::new(floors);
                self.retaining.sweeping = true;
                node.broadcast.sweep(self.retaining.floors.clone(), None);
            }
        }
        self.retaining.look_at = waiting.then(|| now.time + LOOK);
    }

    /// A step of erasing is on the disk.
    pub(crate) fn on_swept(&mut self, node: &mut Node, swept: Swept) {
        match swept {
            Swept::Upto(last) => node.broadcast.sweep(self.retaining.floors.clone(), Some(last)),
            Swept::All => self.retaining.sweeping = false,
        }
    }

    /// A step of erasing register writes that lost is on the disk.
    pub(crate) fn on_tidied(&mut self, node: &mut Node, tidied: Tidied) {
        match tidied {
            Tidied::Upto(last) => node.broadcast.tidy(Some(last)),
            Tidied::All => self.retaining.tidying = false,
        }
    }

    /// Goes on checking rooms, up to one that needs the disk.
    fn check_rooms(&mut self, node: &mut Node, now: Now) {
        if self.retaining.reading.is_some() {
            return;
        }
        while let Some(room) = self.retaining.rooms.pop_front() {
            let keep = self.retention_of(node, room);
            if keep.is_for_ever() || !self.sets_floor(node, room) {
                continue;
            }
            let Retention { age_ms, messages } = keep;
            if age_ms > 0 {
                let now_ms = node.clock.told_ms(now);
                let floor = if self.rooms.is_deleted(room) {
                    now_ms
                } else {
                    node.time.expired_upto_ms(now.time, now_ms, age_ms)
                };
                // A new floor is not written for every message, but when a good part of the age has passed.
                self.set_floor(node, now, room, floor, age_ms / 64);
            }
            // A few more messages may gather than are kept.
            if messages > 0
                && self.rooms.sum(room).messages > messages.saturating_add(messages / 16)
            {
                self.retaining.moved = false;
                let ahead_ms = node.config.timing.max_skew_ms;
                return self.count(node, room, Count::begin(messages, ahead_ms));
            }
        }
    }

    fn retention_of(&self, node: &Node, room: RoomId) -> Retention {
        if self.rooms.is_deleted(room) {
            // Messages that came after the room was deleted are from people who did not know that.
            return Retention { age_ms: 1, messages: 0 };
        }
        let keep = self.rooms.retention(room).unwrap_or(node.config.retention);
        Retention { messages: keep.messages.min(KEEP_MESSAGES_MAX), ..keep }
    }

    /// Has a piece of a room counted.
    fn count(&mut self, node: &mut Node, room: RoomId, count: Count) {
        let token = self.sessions.read_token();
        self.retaining.reading = Some((token, room));
        node.say(Output::Read(token, Query::Count { room, count }));
    }

    /// The disk told how far a room is counted.
    pub(crate) fn retention_read(&mut self, node: &mut Node, now: Now, rows: Rows) {
        let Some((_, room)) = self.retaining.reading.take() else { return };
        match rows {
            // The count is void if the clock or links failed meanwhile, if this run turned out to go on twice, if the
            // room keeps another number, or if messages have moved. The room is counted again in an hour.
            Rows::Counted(count)
                if self.retaining.moved
                    || !self.sets_floor(node, room)
                    || self.retention_of(node, room).messages != count.keep => {}
            Rows::Counted(count) if !count.is_over => return self.count(node, room, count),
            Rows::Counted(count) => {
                if let Some(ms) = count.stays_from() {
                    self.set_floor(node, now, room, ms.saturating_sub(1), 0);
                }
            }
            Rows::Failed(why) => {
                node.log(Severity::Error, format!("could not apply retention in {room}: {why}"));
            }
            _ => {}
        }
        self.check_rooms(node, now);
    }

    /// Whether this server is the one that sets the floor of a room now.
    pub(super) fn sets_floor(&self, node: &Node, room: RoomId) -> bool {
        let members = node.members();
        let me = &members.me;
        let is_here = |slot: &&Slot| *slot == me || node.is_linked(slot);
        let here: Vec<&Slot> = members.voters().filter(is_here).collect();
        let score = |slot: &Slot| {
            let mut hasher = blake3::Hasher::new();
            hasher.update(&room.to_bytes());
            hasher.update(slot.as_str().as_bytes());
            first_eight(&hasher.finalize())
        };
        here.len() >= members.majority()
            && !node.clock.is_fenced()
            && node.refuses_writes().is_none()
            && !node.broadcast.runs_twice()
            && here.into_iter().max_by_key(|slot| score(slot)) == Some(me)
    }

    /// Sets a room's floor, unless it is hardly higher than it was.
    fn set_floor(&mut self, node: &mut Node, now: Now, room: RoomId, ms: u64, step_ms: u64) {
        // Clocks may differ by the skew: nothing that is being said now may be below.
        let highest = node.clock.told_ms(now).saturating_sub(node.config.timing.max_skew_ms);
        let ms = ms.min(highest);
        if ms <= self.rooms.floor_ms(room).saturating_add(step_ms) {
            return;
        }
        if let Err(why) = write_floor(node, now, room, ms) {
            node.log(Severity::Error, why);
        }
    }
}

/// Writes a room's floor, which no person says.
pub(super) fn write_floor(node: &mut Node, now: Now, room: RoomId, ms: u64) -> Result<Key, String> {
    let nobody = (room, AccountId::new(0), Mid::new(0));
    node.append(now, Hlc::default(), nobody, &Body::Floor(Floor { ms }))
}
