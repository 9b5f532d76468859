//! One server: the real [`Membership`] and [`Broadcast`] on a disk, called in the order in which
//! the replica calls them.

use std::sync::Arc;
use std::time::Duration;

use chatty_core::config::{Config, Feeds, InitialPush, Mesh, ServerIdentity, Timing};
use chatty_core::event::Event;
use chatty_core::id::{LinkId, Log, Origin, ServerId};
use chatty_core::io::{DiskHealth, Output, Peer, Severity};
use chatty_core::kit::{self, Disk, WALL_MS};
use chatty_core::node::broadcast::{Broadcast, Restarts, Timer};
use chatty_core::node::membership::{Greeting, MemberStatus, Membership, Progress, RosterChange};
use chatty_core::time::{Now, Time};
use chatty_core::types::roster::{ClusterView, Member, Roster, RosterKey, Stage, StoredRoster};
use chatty_core::wire::frame::{Class, Events, Frame};

use super::memo::Shared;
use super::scope::{Request, Scope};

/// These three bounds give every possible message a bit in [`Messages`].
pub(super) const SERVERS_MAX: u8 = 5;
pub(super) const RUNS_MAX: u8 = 3;
pub(super) const MESSAGES_MAX: u8 = 4;

/// A set of messages.
pub(super) type Messages = u64;

/// The fixed current time.
const NOW: Now = Now { time: Time::from_micros(0), wall_ms: WALL_MS };
/// Long enough for the periodic check and for the pause after a failed ballot, but too short for a
/// ballot to expire.
const MOMENT: Duration = Duration::from_millis(600);

/// A way in which a server stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fault {
    /// The write in progress is lost.
    Crash,
    /// Only the roster of the write in progress survives, since it is synced first.
    CrashAfterRoster,
    /// The write in progress survives.
    CrashAfterWrite,
    /// It never starts again.
    Kill,
    /// A repair discards all its messages. The roster and the vote are outside the database.
    Damage,
    /// Its folder returns to the initial state, including the vote, and it knows that. An unnoticed
    /// rollback can produce two rosters, so the protocol does not promise to survive one.
    RollBack,
}

/// What happens to a server.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum Input {
    Start,
    Stop(Fault),
    Hello(Shared<Hello>),
    LinkUp(Shared<Hello>),
    LinkDown(u8),
    Frame(u8, Shared<Frame>),
    Synced,
    Write,
    Request(Request),
    /// The periodic check, after this many seconds in which nothing else happened.
    Check(u8),
    Repair,
    HandOver,
}

/// What a server says when it connects.
pub(super) type Hello = (Peer, Greeting);

/// What a server does to the others.
#[derive(Default)]
pub(super) struct Effects {
    pub(super) frames: Vec<(u8, Class, Shared<Frame>)>,
    /// The servers whose links it closes.
    pub(super) closed: Vec<u8>,
    /// Whether it refuses the `Hello`.
    pub(super) is_refusal: bool,
    pub(super) violation: Option<String>,
}

/// Whether a server runs.
#[derive(Clone, Hash)]
pub(super) enum Process {
    Running(Box<Run>),
    Restarting,
    Killed,
    /// It has left the cluster.
    Exited,
}

/// The state that a crash loses.
#[derive(Clone, Hash)]
pub(super) struct Run {
    pub(super) broadcast: Broadcast,
    pub(super) membership: Membership,
    /// The operator's command, which is repeated until the roster with this number is replaced.
    request: Option<(RosterChange, u64)>,
    /// Whether this leaving server has stopped accepting writes.
    has_handed_over: bool,
}

impl Run {
    pub(super) fn accepts_writes(&self) -> bool {
        !self.has_handed_over && self.membership.status() != MemberStatus::Member(Stage::Joining)
    }

    pub(super) fn must_hand_over(&self) -> bool {
        !self.has_handed_over && self.is_leaving()
    }

    fn is_leaving(&self) -> bool {
        !matches!(self.membership.status(), MemberStatus::Member(Stage::Joining | Stage::Full))
    }

    pub(super) fn repair_timer(&self) -> Option<Timer> {
        self.broadcast.timers().into_iter().find(|timer| matches!(timer, Timer::Repair(_)))
    }

    fn roster_number(&self) -> u64 {
        self.membership.roster().map_or(0, |roster| roster.id.number)
    }

    fn repeat_request(&mut self, time: Time) {
        let Some((change, _)) = &self.request else { return };
        let progress = self.membership.request(&mut self.broadcast, Now { time, ..NOW }, change);
        if !matches!(progress, Progress::Working(_)) {
            self.request = None;
        }
    }

    fn link_down(&mut self, link: LinkId) {
        self.broadcast.link_down(NOW, link);
        self.membership.link_down(link);
    }

    fn sync(&mut self, disk: &mut Arc<Disk>, effects: &mut Effects) {
        let Some((token, _)) = self.broadcast.saving() else { return };
        let Some(batch) = self.broadcast.persisted(NOW, token) else { return };
        Arc::make_mut(disk).commit(&batch);
        for (link, _) in self.membership.persisted(&mut self.broadcast, &batch) {
            self.link_down(link);
            effects.closed.push(link.0 as u8);
        }
    }

    /// Handles an input other than a start or a stop. A link has the number of the server at its
    /// other end.
    fn handle(&mut self, disk: &mut Arc<Disk>, input: &Input, effects: &mut Effects) {
        let Self { broadcast, membership, .. } = self;
        match input {
            Input::Start | Input::Stop(_) => {}
            Input::Hello(hello) => {
                let (peer, greeting) = &**hello;
                let greeted = membership.greet(broadcast, NOW.time, peer, greeting);
                effects.is_refusal = greeted.and_then(|()| membership.admits(peer)).is_err();
            }
            Input::LinkUp(hello) => {
                let peer = &hello.0;
                let n = hello.0.server.bits() as u8;
                if membership.admits(peer).is_err() {
                    return effects.closed.push(n);
                }
                membership.link_up(broadcast, LinkId(n.into()), peer);
                broadcast.link_up(peer.clone(), LinkId(n.into()));
            }
            Input::LinkDown(n) => self.link_down(LinkId((*n).into())),
            Input::Frame(n, frame) => {
                let link = LinkId((*n).into());
                let frame = Frame::clone(frame);
                let handled = match frame {
                    Frame::Roster(_) | Frame::Mark(_) | Frame::Vote(_) => {
                        membership.frame(broadcast, NOW.time, link, frame)
                    }
                    _ => broadcast.frame(NOW, link, frame),
                };
                effects.violation = handled.err().map(|error| format!("s{n} was cut off: {error}"));
            }
            Input::Synced => self.sync(disk, effects),
            Input::Write => {
                broadcast.append(Event { seq: broadcast.next_seq(), ..kit::unknown_event() });
            }
            Input::Request(Request { at, remove }) => {
                let change = match remove {
                    Some(n) => RosterChange::Remove(disk_id(*n)),
                    None => RosterChange::SetPublicName(Some(format!("name{at}"))),
                };
                self.request = Some((change, self.roster_number()));
                self.repeat_request(NOW.time);
            }
            Input::Check(seconds) => {
                // The first pass abandons an expired ballot, and the second starts the next one.
                let after = NOW.time + Duration::from_secs((*seconds).into());
                for time in [after, after + MOMENT] {
                    self.repeat_request(time);
                    self.membership.flush(&mut self.broadcast, time);
                }
            }
            Input::Repair => {
                if let Some(timer) = self.repair_timer() {
                    self.broadcast.expire(NOW, timer);
                }
            }
            Input::HandOver => self.has_handed_over = true,
        }
    }

    /// Ends a tick, and collects what it sends.
    fn flush(&mut self, scope: &Scope, disk: &mut Arc<Disk>, effects: &mut Effects) {
        self.has_handed_over &= self.is_leaving();
        if self.has_handed_over {
            self.membership.handed_over();
        }

        self.broadcast.take_received();
        if self.broadcast.next_deadline().is_some_and(|at| at <= NOW.time) {
            self.broadcast.handle_timeout(NOW);
        }

        self.broadcast.check_repaired();
        self.membership.flush(&mut self.broadcast, NOW.time);
        self.broadcast.flush(NOW);

        while let Some(output) = self.broadcast.poll_output() {
            match output {
                Output::Send { links, class, frame, cost } => {
                    // Hop counts only rank feeds, and here every link is a feed.
                    let frame = Shared::new(match Arc::unwrap_or_clone(frame) {
                        Frame::Events(events) => Frame::Events(Events { hops: 0, ..events }),
                        frame => frame,
                    });
                    for link in links {
                        self.broadcast.wrote(link, class, cost);
                        effects.frames.push((link.0 as u8, class, frame.clone()));
                    }
                }
                Output::Persist(..) if scope.instant_sync => {
                    self.sync(disk, effects);
                    self.flush(scope, disk, effects);
                }
                Output::Read(token, query) => {
                    self.broadcast.read_done(token, disk.read(&query));
                    self.broadcast.flush(NOW);
                }
                Output::Log(Severity::Error, what) if !scope.expects_errors() => {
                    effects.violation = Some(format!("an error was logged: {what}"));
                }
                Output::Persist(..) | Output::Log(..) => {}
                other => effects.violation = Some(format!("unexpected output: {other:?}")),
            }
        }
    }
}

/// A server's whole state.
#[derive(Clone, Hash)]
pub(super) struct Server {
    n: u8,
    pub(super) process: Process,
    pub(super) disk: Arc<Disk>,
    /// How many times it has started.
    runs: u8,
    /// The messages that were on its disk before a fault destroyed them.
    pub(super) lost: Messages,
}

impl Server {
    /// A server that has not started yet.
    pub(super) fn new(scope: &Scope, n: u8) -> Self {
        Self {
            n,
            process: Process::Restarting,
            disk: Arc::new(first_disk(scope)),
            runs: 0,
            lost: 0,
        }
    }

    pub(super) fn run(&self) -> Option<&Run> {
        match &self.process {
            Process::Running(run) => Some(run),
            Process::Restarting | Process::Killed | Process::Exited => None,
        }
    }

    pub(super) fn hello(&self) -> Option<Hello> {
        let Run { broadcast, membership, .. } = self.run()?;
        let origin = origin(self.n, self.runs);
        let disk_health = broadcast.disk_health();
        let greeting = Greeting::Roster(
            membership.announced()?.clone(),
            membership.roster_holders().collect(),
        );
        Some((Peer { origin, standing: disk_health, ..kit::peer(self.n) }, greeting))
    }

    /// Takes one step.
    pub(super) fn handle(&mut self, scope: &Scope, input: &Input) -> Effects {
        let mut effects = Effects::default();
        match input {
            Input::Start => self.start(scope),
            Input::Stop(fault) => self.stop(scope, *fault),
            _ => {}
        }
        let Process::Running(run) = &mut self.process else { return effects };
        run.handle(&mut self.disk, input, &mut effects);
        run.flush(scope, &mut self.disk, &mut effects);
        run.broadcast.assert_invariants();

        let number = run.roster_number();
        run.request.take_if(|(_, asked_at)| *asked_at != number);
        run.membership.forget_time(NOW.time);
        run.broadcast.forget_time();
        if scope.allows(self.n, Fault::Crash) {
            run.broadcast.forget_redundant(Restarts::Maybe);
        } else {
            run.broadcast.forget_redundant(Restarts::Never);
            if !self.disk.disks.is_empty() {
                Arc::make_mut(&mut self.disk).disks.clear();
            }
        }
        if run.membership.status() == MemberStatus::Removed {
            self.process = Process::Exited;
        }
        effects
    }

    fn start(&mut self, scope: &Scope) {
        self.runs += 1;
        let usual = kit::config(self.n, *scope.servers().end());
        let config = Config {
            me: ServerIdentity { origin: origin(self.n, self.runs), ..usual.me },
            feeds: Feeds::All,
            mesh: Mesh { start: InitialPush::Flooded, ..Mesh::default() },
            timing: Timing { have_tick: Duration::ZERO, ..Timing::default() },
            ..usual
        };
        let loaded = self.disk.load();
        let mut broadcast = Broadcast::new(&config, &loaded, 0, NOW);
        let membership = Membership::new(&config.me, &loaded, &mut broadcast, NOW.time);
        let run = Run { broadcast, membership, request: None, has_handed_over: false };
        self.process = Process::Running(Box::new(run));
    }

    fn stop(&mut self, scope: &Scope, fault: Fault) {
        let writing = self.run().and_then(|run| run.broadcast.saving());
        let writing = writing.map(|(_, batch)| batch.clone()).unwrap_or_default();
        let disk = Arc::make_mut(&mut self.disk);
        match fault {
            Fault::Crash | Fault::Kill => {}
            Fault::CrashAfterRoster => disk.roster = writing.roster.clone().or(disk.roster.take()),
            Fault::CrashAfterWrite => drop(disk.commit(&writing)),
            Fault::Damage => {
                self.lost |= messages(scope, |log| disk.upto(log));
                let roster = disk.roster.take();
                let server_names = std::mem::take(&mut disk.slots);
                *disk = Disk {
                    roster,
                    slots: server_names,
                    standing: DiskHealth::Lossy,
                    ..Disk::default()
                };
            }
            Fault::RollBack => {
                self.lost |= messages(scope, |log| disk.upto(log));
                *disk = Disk { standing: DiskHealth::RolledBack, ..first_disk(scope) };
            }
        }
        self.process = if fault == Fault::Kill { Process::Killed } else { Process::Restarting };
    }
}

/// A disk with the first roster and nothing else.
fn first_disk(scope: &Scope) -> Disk {
    let member = |n: u8| Member {
        name: kit::nth_name(n),
        generation: 0,
        disk: disk_id(n),
        stage: if n <= scope.voters { Stage::Full } else { Stage::Joining },
        first_address: format!("s{n}:1"),
    };
    let voters = (1..=scope.voters).map(kit::nth_name).collect();
    let roster = Roster { voters, ..Roster::first(scope.servers().map(member).collect(), None) };
    let stored = StoredRoster::new(RosterKey::derive(b"key"), ClusterView::of(roster));
    Disk { roster: Some(Arc::new(stored)), ..Disk::default() }
}

fn disk_id(n: u8) -> ServerId {
    ServerId::new(n.into())
}

fn origin(n: u8, run: u8) -> Origin {
    Origin::new(u128::from(n) << 8 | u128::from(run))
}

/// The first `upto(log)` messages of every log that the scope can have.
pub(super) fn messages(scope: &Scope, upto: impl Fn(Log) -> u64) -> Messages {
    let runs = scope.writers.iter().flat_map(|n| (0..=scope.faults).map(move |run| (*n, run)));
    let bits = |(n, run): (u8, u8)| -> Messages {
        let first = ((n - 1) * RUNS_MAX + run) * MESSAGES_MAX;
        ((1_u64 << upto(Log::of(origin(n, run + 1)))) - 1) << first
    };
    runs.map(bits).fold(0, |all, bits| all | bits)
}

/// Names the message with this bit.
pub(super) fn describe_message(bit: u8) -> String {
    let log = bit / MESSAGES_MAX;
    let seq = bit % MESSAGES_MAX + 1;
    format!("message {seq} of run {} of s{}", log % RUNS_MAX + 1, log / RUNS_MAX + 1)
}
