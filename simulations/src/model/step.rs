//! The model's transition function.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use chatty_core::event::{Body, Event, Msg};
use chatty_core::id::{AccountId, LinkId, Log, Mid, RoomId};
use chatty_core::io::{Output, Peer, Severity};
use chatty_core::kit::WALL_MS;
use chatty_core::node::broadcast::{Broadcast, Timer};
use chatty_core::node::clock::Clock;
use chatty_core::time::{Hlc, Now, Time};
use chatty_core::wire::frame::{Class, Frame, SERVER_MINOR};

use super::cluster::{
    Action, Budget, CLASSES, Cluster, InFlightFrame, ModelLink, Pair, Run, Server,
};
use super::reduce::without_hops;
use super::scope::{Mids, Pace, Scope};

/// The fixed current time.
const NOW: Time = Time::from_micros(1000);

/// Each server's wall clock is slightly ahead of the previous one's.
pub(super) fn now_of(n: usize) -> Now {
    Now { time: NOW, wall_ms: WALL_MS + 10 * n as u64 }
}

/// A cluster must become quiescent within this many steps.
const QUIESCE_STEPS_MAX: usize = 10_000;

impl Cluster {
    /// A cluster whose servers are all up and linked and have announced what they hold: nothing, or
    /// the earlier messages.
    pub(super) fn new(scope: &Scope) -> Self {
        let all = scope.sends.len();
        let left = Budget {
            sends: vec![0; all],
            crashes: 0,
            victim: None,
            cuts: 0,
            early_timers: 0,
            digests: 0,
        };

        let mut cluster = Self {
            servers: (0..all).map(Server::new).collect(),
            links: Default::default(),
            budget: left,
            violation: None,
        };

        // The budget isn't set yet, so the reductions can't know what will matter.
        let plain = Scope { reduced: false, ..scope.clone() };
        cluster.quiesce(&plain);
        for _ in 0..scope.before {
            cluster.budget.sends[0] = 1;
            cluster.send_message(&plain, 0);
            cluster.quiesce(&plain);
        }

        cluster.budget = Budget {
            sends: scope.sends.to_vec(),
            crashes: scope.crashes,
            victim: None,
            cuts: scope.cuts,
            early_timers: scope.early_timers,
            digests: scope.digests,
        };
        cluster
    }

    /// The initial states. If exactly one server crashes, there is one state per choice of server.
    /// The steps before the crash are then explored once for each, but more is known about the
    /// other servers.
    pub(super) fn initial_states(scope: &Scope) -> Vec<Self> {
        let cluster = Self::new(scope);
        let victims: Vec<Option<usize>> = match scope.crashes {
            1 if scope.reduced => (0..cluster.servers.len()).map(Some).collect(),
            _ => vec![None],
        };

        let begin = |victim| {
            let mut begun = cluster.clone();
            begun.budget.victim = victim;
            if scope.reduced {
                begun.forget();
            }
            begun.settle(scope, |_, _| ());
            begun
        };
        victims.into_iter().map(begin).collect()
    }

    /// Takes the steps that happen on their own until none is left.
    pub(super) fn quiesce(&mut self, scope: &Scope) {
        let mut progress = Vec::new();
        for _ in 0..QUIESCE_STEPS_MAX {
            progress.clear();
            self.progress(&mut progress);
            let Some(action) = progress.first() else { return };
            self.take(scope, *action);
            if self.violation.is_some() {
                return;
            }
        }
        self.violation = Some(format!("not at rest after {QUIESCE_STEPS_MAX} steps").into());
    }

    /// Takes a step. A panic in the core counts as a violation.
    pub(super) fn step(&mut self, scope: &Scope, action: Action) {
        if let Err(panic) = catch_unwind(AssertUnwindSafe(|| self.take(scope, action))) {
            let what = panic
                .downcast_ref::<String>()
                .cloned()
                .or_else(|| panic.downcast_ref::<&str>().map(ToString::to_string))
                .unwrap_or_else(|| "a panic without words".into());
            self.violation = Some(what.into());
        }
    }

    pub(super) fn take(&mut self, scope: &Scope, action: Action) {
        match action {
            Action::Send(n) => self.send_message(scope, n),
            Action::Deliver(pair, side, class) => self.deliver(scope, pair, side, class),
            Action::Synced(n) => self.sync(scope, n),
            Action::Fire(n, timer) => {
                match timer {
                    Timer::Repair(_) if !self.is_idle() => self.budget.early_timers -= 1,
                    Timer::Digest(_) => self.budget.digests -= 1,
                    Timer::Repair(_) | Timer::Announce(_) => {}
                }
                self.tick(scope, n, |run, now| run.broadcast.expire(now, timer));
            }
            Action::CrashAfterWrite(n) => {
                let saving = self.servers[n].broadcast().and_then(Broadcast::saving);
                if let Some(batch) = saving.map(|(_, batch)| batch.clone()) {
                    Arc::make_mut(&mut self.servers[n].disk).commit(&batch);
                }
                self.crash(scope, n);
            }
            Action::Crash(n) => self.crash(scope, n),
            Action::Start(n) => self.start(scope, n),
            Action::Cut(pair) => {
                self.budget.cuts -= 1;
                if let Some(link) = self.links.get_mut(&pair) {
                    Arc::make_mut(link).intact = false;
                }
            }
            Action::Notice(pair, side) => self.notice(scope, pair, side),
            Action::Connect(pair) => self.connect(scope, pair),
        }
    }

    fn send_message(&mut self, scope: &Scope, n: usize) {
        self.budget.sends[n] -= 1;
        let Some(origin) = self.servers[n].origin() else { return };
        let nth = self.servers[n].sent.len() as u128;
        let (mid, text) = match scope.mids {
            Mids::Own => ((n as u128) << 8 | nth, format!("{n}{nth}")),
            Mids::Same => (0, "again".into()),
        };
        let body = Body::Msg(Msg { nick: "n".into(), text });

        let mut seq = 0;
        let mut stamp = Hlc::default();
        self.tick(scope, n, |run, now| {
            stamp = run.clock.stamp(now, Hlc::default());
            let event = Event {
                seq: run.broadcast.next_seq(),
                hlc: stamp,
                wall_ms: now.wall_ms,
                room: RoomId::new(1),
                actor: AccountId::new(1),
                mid: Mid::at(WALL_MS, mid),
                kind: body.kind(),
                body: body.encode(),
            };
            seq = event.seq;
            run.broadcast.append(event);
        });

        let server = &mut self.servers[n];
        Arc::make_mut(&mut server.sent).push((Log::of(origin), seq));
        server.mark_changed();
        self.check_timestamp(n, Log::of(origin), seq, stamp);
    }

    fn deliver(&mut self, scope: &Scope, pair: Pair, side: usize, class: Class) {
        let Some(server_link) = self.links.get_mut(&pair).map(Arc::make_mut) else { return };
        let link = server_link.ids[side];
        let sent_on = server_link.ids[1 - side];
        let queue = &mut server_link.to[side][class_index(class)];
        let Some(InFlightFrame { frame, cost, .. }) = queue.pop_front() else { return };
        let from = end(pair, 1 - side);
        let sender_up = server_link.up[1 - side];
        if sender_up && scope.has_tiny_queues() {
            self.tick(scope, from, |run, _| run.broadcast.wrote(sent_on, class, cost));
        }

        let n = end(pair, side);
        let counted = self.counted(n);
        let mut breach = None;
        self.tick(scope, n, |run, now| {
            breach = run.broadcast.frame(now, link, (*frame).clone()).err();
        });
        self.check_counts(n, from, &frame, &counted);
        if let Some(breach) = breach {
            self.record_violation(format!("s{} was cut off: it sent {breach}", from + 1));
        }
    }

    fn sync(&mut self, scope: &Scope, n: usize) {
        let saving = self.servers[n].broadcast().and_then(Broadcast::saving);
        let Some((token, batch)) = saving.map(|(token, batch)| (token, batch.clone())) else {
            return;
        };
        Arc::make_mut(&mut self.servers[n].disk).commit(&batch);
        self.tick(scope, n, |run, now| {
            run.broadcast.persisted(now, token);
        });
    }

    fn crash(&mut self, scope: &Scope, n: usize) {
        self.budget.crashes -= 1;
        self.budget.victim = None;
        self.servers[n].run = None;
        self.servers[n].mark_changed();

        for (pair, link) in &mut self.links {
            for side in 0..2 {
                if end(*pair, side) == n {
                    let link = Arc::make_mut(link);
                    link.intact = false;
                    link.up[side] = false;
                    link.to[side] = Default::default();
                }
            }
        }

        self.links.retain(|_, link| link.up != [false, false]);
        if scope.reduced {
            self.forget();
        }
    }

    fn start(&mut self, scope: &Scope, n: usize) {
        let server = &mut self.servers[n];
        server.starts += 1;
        let config = Arc::new(scope.config(n, server.starts, &server.disk));
        let loaded = server.disk.load();
        let stamps = loaded.logs.iter().map(|log| log.hlc);
        let clock = Clock::load(stamps, config.timing.max_skew_ms, now_of(n));
        let broadcast = Broadcast::new(&config, &loaded, 0, now_of(n));
        server.run = Some(Arc::new(Run { broadcast, clock, config, links: 0 }));
        self.tick(scope, n, |_, _| {});
    }

    fn notice(&mut self, scope: &Scope, pair: Pair, side: usize) {
        let Some(server_link) = self.links.get_mut(&pair).map(Arc::make_mut) else { return };
        server_link.up[side] = false;
        server_link.to[side] = Default::default();
        let link = server_link.ids[side];
        if server_link.up == [false, false] {
            self.links.remove(&pair);
        }
        self.tick(scope, end(pair, side), |run, now| run.broadcast.link_down(now, link));
    }

    fn connect(&mut self, scope: &Scope, pair: Pair) {
        let links = [0, 1].map(|side| self.next_link(scope, end(pair, side), end(pair, 1 - side)));
        self.links.insert(pair, Arc::new(ModelLink::new(links)));
        for (side, link) in links.into_iter().enumerate() {
            let Some(far) = &self.servers[end(pair, 1 - side)].run else { return };
            let me = &far.config.me;
            let peer = Peer {
                slot: me.slot.clone(),
                generation: me.generation,
                server: me.server,
                origin: me.origin,
                standing: far.broadcast.disk_health(),
                minor: SERVER_MINOR,
            };
            self.tick(scope, end(pair, side), |run, _| run.broadcast.link_up(peer, link));
        }
    }

    /// A link ID that this run has not used. It sorts after all links that are up, or is derived
    /// from the other end if the links' age doesn't matter.
    fn next_link(&mut self, scope: &Scope, n: usize, to: usize) -> LinkId {
        let up: Vec<LinkId> = self.links_of(n).map(|(_, link)| link).collect();
        let ranks = scope.reduced && self.ranks_links(n);
        let Some(run) = &mut self.servers[n].run else { return LinkId(0) };
        let run = Arc::make_mut(run);
        run.links += 1;
        if !scope.reduced {
            return LinkId(run.links);
        }

        let gone = run.links - up.len() as u64;
        let mut name = LinkId(64 * gone + to as u64);
        while ranks && up.iter().any(|other| *other >= name) {
            name.0 += 8;
        }
        name
    }

    /// The links that a server believes are up, with their pairs.
    pub(super) fn links_of(&self, n: usize) -> impl Iterator<Item = (Pair, LinkId)> {
        self.links.iter().flat_map(move |(pair, link)| {
            let sides = (0..2).filter(move |side| end(*pair, *side) == n && link.up[*side]);
            sides.map(move |side| (*pair, link.ids[side]))
        })
    }

    /// One iteration of a server's loop: an input, due timers, the flush, and the outputs.
    fn tick(&mut self, scope: &Scope, n: usize, input: impl FnOnce(&mut Run, Now)) {
        let now = now_of(n);
        let Some(mut held) = self.servers[n].run.take() else { return };
        let run = Arc::make_mut(&mut held);
        input(run, now);
        for stamp in run.broadcast.take_received() {
            run.clock.observe(now, stamp);
        }
        if run.broadcast.next_deadline().is_some_and(|at| at <= now.time) {
            run.broadcast.handle_timeout(now);
        }

        run.broadcast.flush(now);
        while let Some(output) = run.broadcast.poll_output() {
            self.perform(scope, n, run, output);
        }

        run.broadcast.assert_invariants();
        run.broadcast.assert_repair_pending();
        run.broadcast.forget_time();
        if scope.reduced {
            run.broadcast.forget_shared_holdings();
            run.broadcast.forget_redundant(self.restarts(n));
            self.forget_disks(n);
        }
        self.servers[n].run = Some(held);
        self.servers[n].mark_changed();
    }

    fn perform(&mut self, scope: &Scope, n: usize, run: &mut Run, output: Output) {
        let now = now_of(n);
        match output {
            Output::Send { links, class, frame, cost } => {
                self.check_frame(scope, n, Log::of(run.origin()), &frame);
                let frame = if scope.reduced { without_hops(&run.broadcast, frame) } else { frame };
                for link in links {
                    self.send(n, link, class, &frame, cost);
                    if !scope.has_tiny_queues() {
                        run.broadcast.wrote(link, class, cost); // queues never fill
                    }
                }
            }
            Output::DropQueue(link, class) => {
                if let Some((pair, server_link)) = self.link_mut(n, link) {
                    let to = usize::from(pair.0 == n);
                    server_link.to[to][class_index(class)].clear();
                }
            }
            Output::Persist(token, batch) if scope.fsync == Pace::AtOnce => {
                Arc::make_mut(&mut self.servers[n].disk).commit(&batch);
                run.broadcast.persisted(now, token);
                run.broadcast.flush(now);
            }
            Output::Persist(..) => {} // the broadcast remembers what is being written
            Output::Read(token, query) => {
                let rows = self.servers[n].disk.read(&query);
                run.broadcast.read_done(token, rows);
                run.broadcast.flush(now);
            }
            Output::Log(Severity::Info, _) => {}
            Output::Log(_, what) => self.record_violation(format!("s{} says: {what}", n + 1)),
            Output::Close(_, reason) | Output::Damaged(reason) => {
                self.record_violation(format!("s{} gives up: {reason}", n + 1));
            }
            Output::Password(..)
            | Output::Deliver { .. }
            | Output::CloseSession(_)
            | Output::DropSession(_) => {
                self.record_violation("a broadcast has no sessions".into());
            }
        }
    }

    fn send(&mut self, n: usize, link: LinkId, class: Class, frame: &Arc<Frame>, cost: usize) {
        let Some((pair, server_link)) = self.link_mut(n, link) else { return };
        if server_link.intact {
            let to = usize::from(pair.0 == n);
            server_link.to[to][class_index(class)]
                .push_back(InFlightFrame::new(frame.clone(), cost));
        }
    }

    fn link_mut(&mut self, n: usize, link: LinkId) -> Option<(Pair, &mut ModelLink)> {
        let (pair, _) = self.links_of(n).find(|(_, of)| *of == link)?;
        self.links.get_mut(&pair).map(|server_link| (pair, Arc::make_mut(server_link)))
    }

    pub(super) fn record_violation(&mut self, what: String) {
        self.violation.get_or_insert(what.into());
    }
}

pub(super) const fn end(pair: Pair, side: usize) -> usize {
    if side == 0 { pair.0 } else { pair.1 }
}

fn class_index(class: Class) -> usize {
    CLASSES.iter().position(|one| *one == class).unwrap_or(0)
}
