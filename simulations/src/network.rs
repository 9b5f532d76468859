//! Simulated links between servers. Frames are ordered within a class, delayed with jitter, held
//! while a route is blocked (the transport retransmits), and lost when the connection ends. Client
//! connections are in `client_connections.rs`.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::id::LinkId;
use chatty_core::io::{Input, Peer};
use chatty_core::time::Time;
use chatty_core::wire::frame::{Class, Frame};

use crate::faults::Fault;
use crate::luck::Stream;
use crate::strike::bites::{Cause, Place};
use crate::world::{Action, World};

/// The faults on the route from one server to another, and when they end.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Way {
    /// Packet loss: its strength and end.
    pub(crate) loss: (u8, Time),
    /// Added latency: its strength and end.
    pub(crate) slow: (u8, Time),
    /// Reduced bandwidth: its strength and end.
    pub(crate) narrow: (u8, Time),
    /// When the last queued byte leaves a bandwidth-limited route.
    busy_until: Time,
}

impl Way {
    /// When the faults have ended and the backlog has been sent.
    pub(crate) fn bad_until(&self) -> Time {
        self.loss.1.max(self.slow.1).max(self.narrow.1).max(self.busy_until)
    }
}

/// The initial retransmission timeout, which then doubles. It is two round trips of a slow network.
const RESEND_MICROS: u64 = 25_000;

/// What one server sends to another.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Said {
    /// A frame that all versions know.
    Frame(Arc<Frame>),
    /// A frame of a kind that only a newer version knows, and the injection that sent it.
    Unknown(u8, Arc<[u8]>, usize),
}

/// A held frame with its class, cost and send time.
type Held = (Class, Said, usize, Time);

/// A connection between two servers.
#[derive(Clone, Debug)]
pub(crate) struct Cable {
    pub(crate) ends: [usize; 2],
    pub(crate) runs: [u64; 2],
    pub(crate) up: [bool; 2],
    /// Whether each end has come up yet. Frames that arrive earlier are held.
    came: [bool; 2],
    /// When the last frame of each class arrives at each end.
    last: [[Time; 4]; 2],
    held: [VecDeque<Held>; 2],
}

impl World {
    /// The one-way delay from one server to another.
    fn delay(&mut self, from: usize, to: usize) -> u64 {
        let (least, jitter) = self.swarm.delay_micros;
        let times = self.times.get(&(from, to)).copied().unwrap_or(1);
        times * (least + self.luck.of(Stream::Way(from, to)).below(jitter))
    }

    /// The extra delay of a frame on a degraded route.
    fn trouble(&mut self, from: usize, to: usize, cost: usize) -> u64 {
        let now = self.time;
        let Some(way) = self.ways.get_mut(&(from, to)) else { return 0 };
        let rng = self.luck.of(Stream::Way(from, to));
        let mut micros = 0;
        let [mut lost, mut slow, mut narrow] = [false; 3];
        if way.loss.1 > now {
            // Up to 60% of packets are lost.
            let mut resend = RESEND_MICROS;
            while rng.below(100) < u64::from(way.loss.0) * 6 / 10 && micros < 3_000_000 {
                micros += resend;
                resend *= 2;
            }
            lost = micros > 0;
        }
        if way.slow.1 > now {
            let longer = u64::from(way.slow.0) * 2000;
            micros += longer + rng.below(longer);
            slow = true;
        }
        if way.narrow.1 > now {
            // From 200 bytes per millisecond down to two.
            let rate = 202 - 2 * u64::from(way.narrow.0.min(100));
            let bytes = cost.max(40) as u64;
            let from = way.busy_until.max(now);
            way.busy_until = from + Duration::from_micros(1000 * bytes / rate);
            micros += u64::try_from(way.busy_until.since(now).as_micros()).unwrap_or(u64::MAX);
            narrow = true;
        }
        let faults = [(lost, Fault::Loss), (slow, Fault::SlowLink), (narrow, Fault::NarrowLink)];
        for (_, fault) in faults.into_iter().filter(|(is_bad, _)| *is_bad) {
            self.bite(fault, Place::Way(from, to));
        }
        micros
    }

    pub(crate) fn is_blocked(&self, from: usize, to: usize) -> bool {
        self.blocked.contains_key(&(from, to))
    }

    /// Records that the faults that block this route have delayed something.
    fn bite_by_cut(&mut self, from: usize, to: usize) {
        for cause in self.blocked.get(&(from, to)).cloned().unwrap_or_default() {
            self.bite_by(cause);
        }
    }

    fn side(cable: &Cable, server: usize) -> usize {
        usize::from(cable.ends[1] == server)
    }

    /// One of a server's links. A clone processes its inbox but has none of the original's links.
    fn cable_of(&mut self, id: u64, server: usize) -> Option<&mut Cable> {
        self.cables.get_mut(&id).filter(|cable| cable.ends.contains(&server))
    }

    /// Connects the servers that have no link and can reach each other.
    pub(crate) fn redial(&mut self) {
        self.later(100_000, Action::Redial);
        for a in 0..self.servers.len() {
            for b in a + 1..self.servers.len() {
                let can = |world: &Self, n: usize| {
                    world.servers[n].is_alive() && !world.servers[n].is_paused(world.time)
                };
                let reachable = can(self, a)
                    && can(self, b)
                    && !self.is_blocked(a, b)
                    && !self.is_blocked(b, a);
                let linked = self.cables.values().any(|cable| {
                    cable.ends == [a, b]
                        && cable.runs == [self.servers[a].run, self.servers[b].run]
                        && cable.up == [true, true]
                });
                if self.servers[a].place == self.servers[b].place {
                    continue; // a disk and its copy do not link
                }
                let fit = self.certificates_fit(a, b);
                if !linked && can(self, a) && can(self, b) {
                    self.bite_by_cut(a, b);
                    self.bite_by_cut(b, a);
                    if reachable && !fit {
                        self.bite_by_certificate(a);
                        self.bite_by_certificate(b);
                    }
                }
                if reachable
                    && !linked
                    && fit
                    && self.luck.of(Stream::Way(a, b)).one_in(2)
                    && self.wins(a, b)
                    && self.wins(b, a)
                {
                    self.connect(a, b);
                }
            }
        }
    }

    /// A server's link to another run that uses the same disk as `newcomer`.
    fn rival(&self, at: usize, newcomer: usize, but: u64) -> Option<(u64, usize)> {
        if self.servers.len() == self.swarm.servers {
            return None; // nothing was ever copied
        }
        self.cables.iter().find_map(|(id, cable)| {
            let side = cable.ends.iter().position(|end| *end == at)?;
            let other = cable.ends[1 - side];
            let is_rival = *id != but
                && other != newcomer
                && self.servers[other].place == self.servers[newcomer].place
                && cable.up[side]
                && cable.runs[side] == self.servers[at].run;
            is_rival.then_some((*id, other))
        })
    }

    /// Whether a server accepts a link from `newcomer`. If a run of the same disk is linked, it
    /// does so only if that run doesn't answer the driver's ping.
    fn wins(&mut self, at: usize, newcomer: usize) -> bool {
        let Some((id, other)) = self.rival(at, newcomer, 0) else { return true };
        if self.is_one_run(other, newcomer) {
            // The dialling side has no link. If it is the same run, the newer connection replaces
            // the link immediately.
            let replaced = self.luck.of(Stream::Way(at, newcomer)).one_in(4);
            if replaced {
                self.replace_link(id, at);
            }
            return replaced;
        }
        let answers = self.servers[other].is_alive()
            && !self.servers[other].is_paused(self.time)
            && !self.is_blocked(at, other)
            && !self.is_blocked(other, at)
            && self.cables.get(&id).is_some_and(|cable| {
                let side = Self::side(cable, other);
                cable.up[side] && cable.runs[side] == self.servers[other].run
            });
        if !answers {
            self.tell_link(id, at, Input::LinkDown(LinkId(id)));
        }
        !answers
    }

    /// Whether two machines are the same run of one server.
    fn is_one_run(&self, a: usize, b: usize) -> bool {
        self.servers[a].origin == self.servers[b].origin
    }

    /// Drops a link that one end is replacing.
    fn replace_link(&mut self, id: u64, at: usize) {
        self.tell_link(id, at, Input::LinkDown(LinkId(id)));
        self.hang_up(id, at);
    }

    fn connect(&mut self, a: usize, b: usize) {
        let old: Vec<u64> =
            self.cables.iter().filter(|(_, c)| c.ends == [a, b]).map(|(id, _)| *id).collect();
        for id in old {
            for end in [a, b] {
                self.tell_link(id, end, Input::LinkDown(LinkId(id)));
            }
            self.cables.remove(&id);
        }
        let id = self.next_id();
        let runs = [self.servers[a].run, self.servers[b].run];
        self.cables.insert(
            id,
            Cable {
                ends: [a, b],
                runs,
                up: [false, false],
                came: [false, false],
                last: [[self.time; 4]; 2],
                held: Default::default(),
            },
        );
        for (from, to) in [(b, a), (a, b)] {
            let delay = self.delay(from, to);
            self.later(delay, Action::CableUp { cable: id, to });
        }
    }

    pub(crate) fn on_cable_up(&mut self, id: u64, to: usize) {
        let Some(cable) = self.cables.get_mut(&id) else { return };
        let side = Self::side(cable, to);
        let other = cable.ends[1 - side];
        let alive = self.servers[to].run == cable.runs[side]
            && self.servers[to].is_alive()
            && self.servers[other].run == cable.runs[1 - side];
        if !alive {
            return;
        }
        let rival = self.rival(to, other, id);
        if let Some((rival, _)) = rival.filter(|(_, rival)| self.is_one_run(*rival, other)) {
            self.replace_link(rival, to);
        } else if rival.is_some() {
            // Two runs of one disk connected at once. The first one answers, so this one is
            // refused.
            return self.hang_up(id, to);
        }
        let Some(cable) = self.cables.get_mut(&id) else { return };
        (cable.up[side], cable.came[side]) = (true, true);
        let far = &self.servers[other];
        let peer = Peer {
            slot: far.slot.clone(),
            generation: far.generation,
            server: far.id,
            origin: far.origin,
            standing: far.standing,
            minor: far.speaks,
        };
        self.give(to, Input::LinkUp(LinkId(id), peer));
        if !self.blocked.contains_key(&(other, to)) {
            self.release_frames(id, to);
        }
    }

    /// Delivers a link's input to a server, if that end is up in its current run.
    pub(crate) fn tell_link(&mut self, id: u64, to: usize, input: Input) {
        let Some(cable) = self.cables.get_mut(&id) else { return };
        let side = Self::side(cable, to);
        if !cable.up[side] || cable.runs[side] != self.servers[to].run {
            return;
        }
        if matches!(input, Input::LinkDown(_)) {
            cable.up[side] = false;
        }
        self.give(to, input);
    }

    pub(crate) fn on_cable_down(&mut self, id: u64, to: usize) {
        self.tell_link(id, to, Input::LinkDown(LinkId(id)));
    }

    /// Closes a server's end of a link. The peer is notified if the route isn't blocked.
    pub(crate) fn hang_up(&mut self, id: u64, server: usize) {
        let Some(cable) = self.cable_of(id, server) else { return };
        let side = Self::side(cable, server);
        let other = cable.ends[1 - side];
        cable.up[side] = false;
        if !self.is_blocked(server, other) {
            let delay = self.delay(server, other);
            self.later(delay, Action::CableDown { cable: id, to: other });
        }
    }

    pub(crate) fn send_said(
        &mut self,
        id: u64,
        from: usize,
        class: Class,
        said: Said,
        cost: usize,
    ) {
        let time = self.time;
        let Some(cable) = self.cable_of(id, from) else {
            self.delay(from, from);
            return;
        };
        let side = Self::side(cable, from);
        let (to, up) = (cable.ends[1 - side], cable.up[side]);
        let delay = self.delay(from, to);
        if !up {
            return;
        }
        let delay = delay + self.trouble(from, to, cost);
        let Some(cable) = self.cables.get_mut(&id) else { return };
        let nth = Class::ALL.iter().position(|c| *c == class).unwrap_or(0);
        let last = &mut cable.last[1 - side][nth];
        *last = (*last).max(time + Duration::from_micros(delay));
        let at = *last;
        self.at(at, Action::Frame { cable: id, to, class, said, cost, sent: time });
    }

    pub(crate) fn on_frame(
        &mut self,
        id: u64,
        to: usize,
        class: Class,
        said: Said,
        cost: usize,
        sent: Time,
    ) -> Result<(), String> {
        let Some(cable) = self.cables.get_mut(&id) else { return Ok(()) };
        let side = Self::side(cable, to);
        let (from, up) = (cable.ends[1 - side], cable.up[side]);
        let waits = self.blocked.contains_key(&(from, to)) || !cable.came[side];
        if waits || !cable.held[side].is_empty() {
            cable.held[side].push_back((class, said, cost, sent));
            self.bite_by_cut(from, to);
            return Ok(());
        }
        self.tape_said(from, to, sent, &said);
        match said {
            Said::Frame(frame) => {
                self.tell_link(id, from, Input::Wrote(LinkId(id), class, cost));
                self.tell_link(id, to, Input::Frame(LinkId(id), (*frame).clone()));
                Ok(())
            }
            Said::Unknown(kind, body, nth) if up => self.on_unknown(kind, &body, nth),
            Said::Unknown(..) => Ok(()),
        }
    }

    /// Drops a slow link's send queue at its owner's request.
    pub(crate) fn drop_queue(&mut self, id: u64, from: usize, class: Class) {
        if let Some(cable) = self.cable_of(id, from) {
            let side = Self::side(cable, from);
            cable.held[1 - side].retain(|(of, ..)| *of != class);
        }
    }

    pub(crate) fn block(&mut self, from: usize, to: usize, cause: Cause) {
        self.blocked.entry((from, to)).or_default().push(cause);
        self.note_ways();
    }

    /// Removes one cause of a blocked route. If it was the last, the held frames arrive in order.
    pub(crate) fn unblock(&mut self, from: usize, to: usize, cause: Cause) {
        if let Some(causes) = self.blocked.get_mut(&(from, to)) {
            take_out(causes, cause);
            if !causes.is_empty() {
                return;
            }
            self.blocked.remove(&(from, to));
            self.note_ways();
        }
        let ids: Vec<u64> = self.cables.keys().copied().collect();
        for id in ids {
            let Some(cable) = self.cables.get_mut(&id) else { continue };
            let side = Self::side(cable, to);
            if cable.ends[side] == to && cable.ends[1 - side] == from && cable.came[side] {
                self.release_frames(id, to);
            }
        }
    }

    /// Delivers the held frames now, in order.
    fn release_frames(&mut self, id: u64, to: usize) {
        let Some(cable) = self.cables.get_mut(&id) else { return };
        let side = Self::side(cable, to);
        for (class, said, cost, sent) in std::mem::take(&mut cable.held[side]) {
            self.at(self.time, Action::Frame { cable: id, to, class, said, cost, sent });
        }
    }
}

/// Removes one occurrence of a cause.
pub(crate) fn take_out(causes: &mut Vec<Cause>, cause: Cause) {
    if let Some(at) = causes.iter().position(|other| *other == cause) {
        causes.remove(at);
    }
}
