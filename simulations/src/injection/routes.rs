//! Faults on the routes between servers: cuts, flapping, loss, latency, low bandwidth and resets.

use chatty_core::id::LinkId;
use chatty_core::io::Input;
use chatty_core::time::Time;

use super::{FaultStep, InjectionStart};
use crate::environment::randomness::RandomStream;
use crate::environment::server_links::RouteFaults;
use crate::schedule::Injection;
use crate::world::{Action, World};

impl World {
    pub(super) fn cut_route(&mut self, nth: usize, from: usize, to: usize, long: u64) {
        self.block(from, to, Some(nth));
        self.later(long, Action::FaultStep(FaultStep::Unblock(from, to, Some(nth))));
    }

    pub(super) fn isolate(&mut self, nth: usize, n: usize, long: u64) {
        for other in (0..self.swarm.servers).filter(|other| *other != n) {
            self.cut_route(nth, n, other, long);
            self.cut_route(nth, other, n, long);
        }
    }

    /// Splits the servers into two random, non-empty groups.
    pub(super) fn partition(&mut self, nth: usize, long: u64) -> bool {
        let all = self.swarm.servers;
        let side = 1 + self.randomness.of(RandomStream::Injection).below((1 << all) - 2);
        let is_in = |n: usize| side >> n & 1 == 1;
        for a in 0..all {
            for b in (0..all).filter(|b| is_in(a) && !is_in(*b)) {
                self.cut_route(nth, a, b, long);
                self.cut_route(nth, b, a, long);
            }
        }
        true
    }

    /// Cuts a route for half of each period, sometimes in only one direction. A strong injection
    /// affects all the server's routes.
    pub(super) fn flap(&mut self, nth: usize, injection: &Injection) {
        let rounds = 2 + u64::from(injection.strength) / 10;
        let period = (injection.micros() / rounds).max(2000);
        let one_way = self.randomness.of(RandomStream::Injection).one_in(3);
        let n = injection.server;
        for other in (0..self.swarm.servers).filter(|other| *other != n) {
            if injection.strength < 67 && other != injection.other {
                continue;
            }
            for round in 0..rounds {
                let cut =
                    |from, to| Action::FaultStep(FaultStep::CutAgain(nth, from, to, period / 2));
                self.later(round * period, cut(n, other));
                if !one_way {
                    self.later(round * period, cut(other, n));
                }
            }
        }
    }

    /// Up to nine network stalls of 1 to 11 ms each, within a second or two.
    pub(super) fn blips(&mut self, nth: usize, injection: &Injection) {
        let mut at = 0;
        for _ in 0..1 + injection.strength / 12 {
            let long = 1000 + u64::from(injection.strength) * 100;
            self.later(at, Action::FaultStep(FaultStep::BlipAgain(nth, long)));
            at += long + self.randomness.of(RandomStream::Injection).below(300_000);
        }
    }

    pub(super) fn blip(&mut self, nth: usize, long: u64) {
        let all = self.swarm.servers;
        for (a, b) in (0..all).flat_map(|a| (0..all).map(move |b| (a, b))).filter(|(a, b)| a != b) {
            self.cut_route(nth, a, b, long);
        }
        for p in 0..self.users.len() {
            self.cut_client(p, Some(nth));
            self.later(long, Action::FaultStep(FaultStep::Uncut(p, Some(nth))));
        }
    }

    /// Degrades a route for the injection's duration, in both directions a third of the time.
    pub(super) fn degrade_route(
        &mut self,
        injection: &Injection,
        set: impl Fn(&mut RouteFaults, Time),
    ) -> InjectionStart {
        let until = self.time + injection.duration;
        set(self.routes.entry((injection.server, injection.other)).or_default(), until);
        if self.randomness.of(RandomStream::Injection).one_in(3) {
            set(self.routes.entry((injection.other, injection.server)).or_default(), until);
        }
        InjectionStart::Yes
    }

    pub(crate) fn reset(&mut self, which: impl Fn(&[usize; 2]) -> bool) -> bool {
        let links: Vec<(u64, [usize; 2])> = self
            .links
            .iter()
            .filter(|(_, link)| link.up != [false, false] && which(&link.ends))
            .map(|(id, link)| (*id, link.ends))
            .collect();
        for (id, ends) in &links {
            for end in ends {
                self.notify_link(*id, *end, Input::LinkDown(LinkId(*id)));
            }
        }
        !links.is_empty()
    }
}
