//! All clients of a round. Each server gets a sender, a listener and an actor in the activity room,
//! where one more actor kicks the others. A varied mix adds a client that keeps reconnecting, and
//! some long messages.

use std::future::Future;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use chatty_client::{Cluster, Target};
use chatty_core::id::RoomId;
use chatty_core::time::Hlc;
use chatty_simulations::history::{ClientOp, OpKind, SeenMessage};
use chatty_tests::until;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;

use super::actor::{Actor, ActorConfig, ActorRole, ContactBook};
use super::runtime::NetRuntime;
use super::sender::{Phase, RoundClient, SenderConfig, TIMEOUT, VISIT_TIMEOUT};
use crate::rounds::recorder::Recorder;
use crate::rounds::timeline::Timeline;

/// How long to wait for in-flight work after sending stops. A client may have to find a server, and
/// the servers each other.
const SETTLE_MAX: Duration = Duration::from_secs(45);
/// Messages that are on every disk must reach the clients within this time.
const SHOWN_MAX: Duration = Duration::from_secs(15);
/// How many turns it takes until a user was kicked, a topic was set, and every actor has sent room
/// and direct messages.
const TURNS: usize = 6;
/// How many extra bytes a long message has.
const PADDING: usize = 3000;
/// How long reconnecting clients stay away.
const AWAY: Duration = Duration::from_millis(300);

/// The clients of a round.
pub struct ClientPool {
    recorder: Arc<Recorder>,
    phase: watch::Sender<Phase>,
    running: Vec<JoinHandle<()>>,
    /// How many reconnecting clients are connected, plus how many actors have an action in
    /// progress.
    busy: Arc<AtomicUsize>,
    book: Arc<ContactBook>,
    /// How many turns each actor has taken.
    turns: Vec<Arc<AtomicUsize>>,
}

/// The kinds of clients in a round.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClientMix {
    /// Senders and listeners.
    Plain,
    /// Also reconnecting clients and some long messages.
    Varied,
}

/// The name prefixes of the senders and listeners that stay connected. Nothing that they do can
/// make them miss a message.
pub const LONG_LIVED_PREFIXES: [&str; 2] = ["talker-", "listener-"];

/// The specification of a client, and the network that it runs on.
pub struct ClientSpec<'a> {
    place: &'a NetRuntime,
    who: SenderConfig,
    stays: Lifetime,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Lifetime {
    WholeRound,
    OneMessage,
}

/// The clients for one server.
pub fn clients_for<'a>(
    runtime: &'a NetRuntime,
    server: &str,
    rooms: &[String],
    says_every: Duration,
    mix: ClientMix,
    accounts: &Path,
) -> Vec<ClientSpec<'a>> {
    let guest = |what: &str, says_every, stays| {
        let name = format!("{what}-{server}");
        let identity = accounts.join(format!("{name}.id"));
        let patience = if stays == Lifetime::WholeRound { TIMEOUT } else { VISIT_TIMEOUT };
        let padding = if mix == ClientMix::Varied { PADDING } else { 0 };
        let server = server.into();
        let rooms = rooms.into();
        let who = SenderConfig {
            name,
            server,
            rooms,
            send_interval: says_every,
            padding,
            patience,
            identity,
        };
        ClientSpec { place: runtime, who, stays }
    };

    let mut guests = vec![
        guest("talker", Some(says_every), Lifetime::WholeRound),
        guest("listener", None, Lifetime::WholeRound),
    ];
    if mix == ClientMix::Varied {
        guests.push(guest("visitor", Some(says_every), Lifetime::OneMessage));
    }
    guests
}

/// Repeatedly connects, sends and disconnects. It is counted in `busy` while connected.
async fn reconnect_repeatedly(
    cluster: Cluster,
    who: SenderConfig,
    recorder: Arc<Recorder>,
    mut phases: watch::Receiver<Phase>,
    busy: Arc<AtomicUsize>,
) {
    loop {
        let phase = *phases.borrow_and_update();
        match phase {
            Phase::Over => return,
            Phase::Quiet => {
                if phases.changed().await.is_err() {
                    return;
                }
            }
            Phase::Sending => {
                // Count before reading the phase, so that a zero count in the quiet phase means
                // that nothing more is sent.
                busy.fetch_add(1, Ordering::SeqCst);

                if *phases.borrow() == Phase::Sending {
                    // A client that finds no server in time tries again, as users do.
                    let came = RoundClient::start(&cluster, who.clone(), recorder.clone()).await;
                    if let Ok(talker) = came {
                        talker.visit().await;
                    }
                }
                busy.fetch_sub(1, Ordering::SeqCst);
                tokio::time::sleep(AWAY).await;
            }
        }
    }
}

/// The activity-room actors for one server. The founder, if any, comes first.
pub fn actors_for(
    server: &str,
    square: &str,
    rooms: &[String],
    founder: bool,
    accounts: &Path,
) -> Vec<ActorConfig> {
    let actor = |part: ActorRole| {
        let what = if part == ActorRole::Founder { "founder" } else { "regular" };
        // Use separate accounts for each room, so that direct messages of earlier rounds do not
        // interfere.
        let name = format!("{what}-{server}-{square}");
        let identity = accounts.join(format!("{name}.id"));
        let server = server.into();
        let square = square.into();
        let rooms = rooms.into();
        ActorConfig { name, role: part, server, activity_room: square, rooms, identity }
    };
    let founder = founder.then(|| actor(ActorRole::Founder));
    founder.into_iter().chain([actor(ActorRole::Actor)]).collect()
}

/// A client being started: its connection result and its task.
type PendingClient = (oneshot::Receiver<Result<(), String>>, JoinHandle<()>);

/// Spawns a client that reports when it has connected and then keeps running.
fn spawn_client<T: Send + 'static, F: Future<Output = ()> + Send>(
    runtime: &NetRuntime,
    comes: impl Future<Output = Result<T, String>> + Send + 'static,
    stays: impl FnOnce(T) -> F + Send + 'static,
) -> PendingClient {
    let (arrived, arrives) = oneshot::channel();
    let task = runtime.spawn(async move {
        match comes.await {
            Ok(there) => {
                // An error means that nobody is waiting any more, in which case the phases end too.
                let _ = arrived.send(Ok(()));
                stays(there).await;
            }
            Err(reason) => drop(arrived.send(Err(reason))),
        }
    });
    (arrives, task)
}

impl ClientPool {
    /// Connects all clients. None sends anything before the last has its rooms open.
    ///
    /// # Errors
    /// Which client failed, and why.
    pub fn connect(
        cluster: &Cluster,
        recorder: Arc<Recorder>,
        guests: Vec<ClientSpec<'_>>,
        actors: Vec<(&NetRuntime, ActorConfig)>,
    ) -> Result<Self, String> {
        let (phase, phases) = watch::channel(Phase::Quiet);
        let busy = Arc::new(AtomicUsize::new(0));
        let book = Arc::new(ContactBook::default());
        let mut clients =
            Self { recorder, phase, running: Vec::new(), busy, book, turns: Vec::new() };

        // Connect them in order, because the first one creates the room.
        for (runtime, actor) in actors {
            let book = clients.book.clone();
            let busy = clients.busy.clone();
            let phases = phases.clone();
            let cluster = cluster.clone();
            let recorder = clients.recorder.clone();
            let comes = async move { Actor::start(&cluster, actor, recorder, book).await };
            let turns = Arc::new(AtomicUsize::new(0));
            clients.turns.push(turns.clone());
            let came = spawn_client(runtime, comes, |regular| regular.run(phases, busy, turns));
            clients.wait_for(vec![came])?;
        }

        clients.introduce();
        let mut coming = Vec::new();
        for ClientSpec { place: runtime, who, stays } in guests {
            let cluster = cluster.clone();
            let recorder = clients.recorder.clone();
            let phases = phases.clone();
            if stays == Lifetime::OneMessage {
                let busy = clients.busy.clone();
                let visits = reconnect_repeatedly(cluster, who, recorder, phases, busy);
                clients.running.push(runtime.spawn(visits));
                continue;
            }

            let comes = async move { RoundClient::start(&cluster, who, recorder).await };
            coming.push(spawn_client(runtime, comes, |talker| talker.run(phases)));
        }
        clients.wait_for(coming)?;
        Ok(clients)
    }

    fn wait_for(&mut self, coming: Vec<PendingClient>) -> Result<(), String> {
        for (arrives, task) in coming {
            arrives.blocking_recv().map_err(|_| "a client's task ended".to_owned())??;
            self.running.push(task);
        }
        Ok(())
    }

    /// Records the direct conversations in the history. Both parties see each from its start.
    fn introduce(&self) {
        for [one, next] in self.book.pairs() {
            let room = RoomId::direct(one.account, next.account);
            let name = format!("{} and {}", one.nick, next.nick);
            self.recorder.direct(room, [one.account, next.account], name);
            let since = Hlc::default();
            for session in [one.session, next.session] {
                self.recorder.note(OpKind::Client(session, ClientOp::Opened { room, since }));
            }
        }
    }

    /// The direct conversations, each to be read by one of its parties.
    pub fn conversations(&self) -> Vec<Timeline> {
        let of_pair = |[one, next]: [super::super::clients::actor::Contact; 2]| Timeline {
            name: format!("{} and {}", one.nick, next.nick),
            room: RoomId::direct(one.account, next.account),
            of: Target::Account(next.account),
            reader: one.identity,
        };
        self.book.pairs().into_iter().map(of_pair).collect()
    }

    /// Switches all clients to a phase.
    pub fn set_phase(&self, phase: Phase) {
        // An error means that all clients have ended, which the history shows.
        let _ = self.phase.send(phase);
    }

    /// Waits until every actor has performed each kind of action.
    ///
    /// # Errors
    /// One has not after a long time.
    pub fn wait_turns(&self) -> Result<(), String> {
        until("everybody in the square has had some turns", SETTLE_MAX, || {
            let least = self.turns.iter().map(|turns| turns.load(Ordering::SeqCst)).min();
            match least {
                Some(least) if least < TURNS => Err(format!("one has had {least}")),
                _ => Ok(()),
            }
        })
    }

    /// Waits until the reconnecting clients are gone, no action is in progress and every message is
    /// replicated.
    ///
    /// # Errors
    /// What is still pending after a long time.
    pub fn settle(&self) -> Result<(), String> {
        let busy = || match self.busy.load(Ordering::SeqCst) {
            0 => Ok(()),
            left => Err(format!("{left} are still about it")),
        };
        until("who comes and goes has gone, and the square is quiet", SETTLE_MAX, busy)?;
        until("every message is replicated", SETTLE_MAX, || match self.recorder.all_unsettled() {
            0 => Ok(()),
            left => Err(format!("{left} are not")),
        })
    }

    /// Waits until every client has received these timelines. Omissions are left to the history
    /// checker.
    pub fn wait_shown(&self, timelines: &[(Timeline, Vec<SeenMessage>)]) {
        let not_shown = || {
            let of = |(timeline, lines): &(Timeline, Vec<SeenMessage>)| {
                self.recorder.not_shown(timeline.room, lines.len())
            };
            timelines.iter().map(of).sum::<usize>()
        };
        // The checker reports who missed what.
        let _ = until("all lines are shown", SHOWN_MAX, || match not_shown() {
            0 => Ok(()),
            left => Err(left.to_string()),
        });
    }

    /// Disconnects all clients.
    ///
    /// # Errors
    /// One of them panicked.
    pub fn end(self, runtime: &NetRuntime) -> Result<(), String> {
        self.set_phase(Phase::Over);
        self.running.into_iter().try_for_each(|task| runtime.wait(task))
    }
}
