//! The link handshake: each side opens its four streams and sends [`Hello`] on the control stream.
//! The connection may then become a link.
//!
//! Two servers that start together dial each other at the same time. The one with the smaller
//! [`ServerId`] passes connections through its [`Gate`] one at a time, and the first to become the
//! link closes the others before anything is sent on them. If a link already exists, it reads the
//! new connection's hello first and replies only if that connection will replace the link. The
//! other side never waits, which would deadlock.

use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError};
use std::time::{Duration, SystemTime};

use chatty_core::id::{Origin, ServerId, ServerName};
use chatty_core::io::Peer;
use chatty_core::node::membership::Greeting;
use chatty_core::node::settings::Settings;
use chatty_core::wire::Wire;
use chatty_core::wire::frame::{Class, Frame, Hello, SERVER_MINOR, SharedConfig};
use chatty_net::endpoint::patience;
use chatty_net::frame::FrameError;
use chatty_net::link::{self, LinkError, LinkStreams};
use chatty_net::{Connection, Identity};
use tokio::sync::{Mutex, Notify, watch};

use super::config_check::{MismatchLog, voters_differ};
use super::{Linked, may_link};
use crate::cluster_state::ClusterWatch;
use crate::inbox::{InboxEvent, InboxSender, PendingLink, Streams};
use crate::system::wall_clock::unix_ms;
use crate::transport::close::{self, CONFIG_MISMATCH, CloseReason, DUPLICATE, PROTOCOL, REFUSED};

/// The longest time from the QUIC handshake to the other side's hello, on a fast network.
const LIMIT: Duration = Duration::from_secs(5);

/// What the tasks that link with one server share.
#[derive(Clone)]
pub(super) struct Gate {
    pub(super) linked: watch::Sender<Linked>,
    /// Serializes the handshakes.
    handshake_lock: Arc<Mutex<()>>,
    /// Makes the dialler reconnect although the server is linked.
    pub(super) redial: Arc<Notify>,
}

/// The gate of each server name. They are bounded by the certificates that the authority issued.
#[derive(Clone, Default)]
pub struct Gates(Arc<std::sync::Mutex<BTreeMap<ServerName, Gate>>>);

impl Gates {
    pub(super) fn of(&self, name: &ServerName) -> Gate {
        let new = || Gate {
            linked: watch::Sender::new(Linked::No),
            handshake_lock: Arc::default(),
            redial: Arc::default(),
        };
        let mut gates = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        gates.entry(name.clone()).or_insert_with(new).clone()
    }

    /// The linked servers and their addresses.
    pub fn linked(&self) -> BTreeMap<ServerName, std::net::SocketAddr> {
        let address = |(name, gate): (&ServerName, &Gate)| match *gate.linked.borrow() {
            Linked::Yes(link) => Some((name.clone(), link.address)),
            Linked::No => None,
        };
        self.0.lock().unwrap_or_else(PoisonError::into_inner).iter().filter_map(address).collect()
    }

    /// The signal that makes a server's dialler reconnect although it is linked.
    pub fn redial_signal(&self, name: &ServerName) -> (ServerName, Arc<Notify>) {
        (name.clone(), self.of(name).redial)
    }
}

/// Performs this server's side of the handshake.
#[derive(Clone)]
pub struct Greeter {
    pub me: Arc<Identity>,
    pub origin: Origin,
    pub cluster: ClusterWatch,
    pub settings: Settings,
    /// The configuration mismatches that were already logged.
    pub mismatches: Arc<MismatchLog>,
    pub gates: Gates,
    pub inbox: InboxSender,
}

/// Why a connection does not become a link; it is closed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum GreetError {
    #[error("{0}")]
    NotAllowed(String),
    #[error("{0}")]
    ConfigMismatch(String),
    #[error("no hello arrived in time")]
    TimedOut,
    #[error("its first frame is not a hello")]
    NoHello,
    #[error("another connection became the link meanwhile")]
    Duplicate,
    #[error(transparent)]
    Link(#[from] LinkError),
    #[error(transparent)]
    Frame(#[from] FrameError),
}

impl Greeter {
    /// Makes a connection the link to its server, unless another one becomes it first.
    pub(crate) async fn introduce(
        &self,
        connection: Connection,
        other: Identity,
        dialled_by: ServerId,
    ) -> Result<(), GreetError> {
        // Only the server with the smaller ID uses its gate.
        if self.me.server >= other.server {
            let ready = self.greet(connection, other, dialled_by, Linked::No).await?;
            self.inbox.send(InboxEvent::LinkReady(Box::new(ready)));
            return Ok(());
        }

        let gate = self.gates.of(&other.slot);
        let mut linked = gate.linked.subscribe();
        let before = *linked.borrow_and_update();

        // The handshake timeout bounds each wait.
        let _guard = gate.handshake_lock.lock().await;
        let now = *linked.borrow_and_update();
        if now != before && now != Linked::No {
            close::close(&connection, DUPLICATE, "already linked by another connection");
            return Err(GreetError::Duplicate);
        }

        let ready = self.greet(connection.clone(), other, dialled_by, now).await?;
        self.inbox.send(InboxEvent::LinkReady(Box::new(ready)));

        // Hold the gate until the outcome is known, so that the next connection sees it.
        tokio::select! {
            _ = linked.wait_for(|linked| *linked != now && *linked != Linked::No) => {}
            _ = connection.closed() => {}
        }
        Ok(())
    }

    /// Exchanges hellos on a new connection, and closes it if that fails.
    async fn greet(
        &self,
        connection: Connection,
        other: Identity,
        dialled_by: ServerId,
        linked: Linked,
    ) -> Result<PendingLink, GreetError> {
        let exchanged = self.checked_exchange(&connection, &other, dialled_by, linked).await;
        let (hello, outgoing, incoming) =
            exchanged.inspect_err(|error| self.refuse(&connection, &other, error))?;

        let retention = hello.common.as_ref().map(|common| common.retention).unwrap_or_default();
        let settings = Settings { retention, admits_guests: hello.admits_guests };
        let greeting = match hello.roster {
            Some(roster) => Greeting::Roster(roster, hello.roster_holders),
            None => Greeting::Fixed(hello.common.map(|common| common.voters)),
        };
        let peer = Peer {
            slot: other.slot,
            generation: other.generation,
            server: other.server,
            origin: hello.origin,
            standing: hello.standing,
            minor: hello.minor,
        };
        Ok(PendingLink { peer, greeting, settings, dialled_by, connection, outgoing, incoming })
    }

    /// Exchanges hellos in limited time, if the peer may link, and checks its configuration.
    async fn checked_exchange(
        &self,
        connection: &Connection,
        other: &Identity,
        dialled_by: ServerId,
        linked: Linked,
    ) -> Result<(Hello, LinkStreams, Streams), GreetError> {
        let allowed = may_link(&self.cluster.borrow(), &self.me, other);
        allowed.map_err(GreetError::NotAllowed)?;

        let limit = patience(connection.rtt(), LIMIT);
        let exchange = tokio::time::timeout(limit, self.exchange(connection, dialled_by, linked));
        let exchanged = exchange.await.unwrap_or(Err(GreetError::TimedOut))?;

        let (hello, _, _) = &exchanged;
        self.compare(other, hello)?;
        Ok(exchanged)
    }

    /// Closes a connection whose handshake failed, and tells the other side why.
    fn refuse(&self, connection: &Connection, other: &Identity, error: &GreetError) {
        let code = match error {
            GreetError::NotAllowed(_) => REFUSED,
            GreetError::ConfigMismatch(_) => CONFIG_MISMATCH,
            GreetError::Duplicate => DUPLICATE,
            _ => PROTOCOL,
        };

        // The other side may have detected the mismatch first.
        let lost = connection.close_reason().map(|error| CloseReason::of(&error));
        if let Some(CloseReason { code: Some(CONFIG_MISMATCH), reason: cause }) = lost {
            self.mismatches.error(&other.slot, &cause);
        }
        close::close(connection, code, &error.to_string());
    }

    /// Checks that the peer's configuration is compatible. Older versions do not send it.
    fn compare(&self, other: &Identity, hello: &Hello) -> Result<(), GreetError> {
        let Some(theirs) = &hello.common else { return Ok(()) };
        let ours = self.shared_config();
        let has_roster = self.cluster.borrow().roster.is_some();
        let differs = voters_differ((&self.me.slot, &ours), (&other.slot, theirs));

        // With a roster, the core compares the voters.
        if let Some(mut reason) = differs
            && !has_roster
        {
            if hello.roster.is_some() {
                reason = format!(
                    "the cluster's servers have changed, but {} still has a fixed list; run \
                     `chatty-server adopt` again",
                    self.me.slot
                );
            }
            self.mismatches.error(&other.slot, &reason);
            return Err(GreetError::ConfigMismatch(reason));
        }

        self.mismatches.compare_retention(&other.slot, self.settings.retention, theirs.retention);
        Ok(())
    }

    /// Returns the peer's hello, our streams and theirs. If there is already a link, which may
    /// stay, the other side speaks first.
    async fn exchange(
        &self,
        connection: &Connection,
        dialled_by: ServerId,
        linked: Linked,
    ) -> Result<(Hello, LinkStreams, Streams), GreetError> {
        let mut ours = LinkStreams::open(connection).await?;
        if linked == Linked::No {
            self.send_hello(&mut ours).await?;
        }

        let mut theirs = Streams::new();
        let mut coming = link::accept_classes(connection);
        while let Some(stream) = coming.next().await? {
            theirs.push(stream);
        }

        let control = theirs.iter_mut().find(|(class, _)| *class == Class::Control);
        let Some((_, control)) = control else { return Err(GreetError::NoHello) };
        let first = control.next().await?.ok_or(GreetError::NoHello)?;
        if first.kind != self.hello().kind() {
            return Err(GreetError::NoHello);
        }
        let hello = Hello::decode(&first.body).map_err(|_| GreetError::NoHello)?;

        if let Linked::Yes(link) = linked {
            if link.stays(hello.origin, dialled_by, self.me.server) {
                return Err(GreetError::Duplicate);
            }
            self.send_hello(&mut ours).await?;
        }
        Ok((hello, ours, theirs))
    }

    async fn send_hello(&self, ours: &mut LinkStreams) -> Result<(), LinkError> {
        let hello = self.hello();
        let mut body = Vec::new();
        hello.encode_body(&mut body);
        let control = ours.class(Class::Control);
        // A hello is far below the limit of a frame.
        let _ = control.push(hello.kind(), |to| to.extend_from_slice(&body));
        control.flush().await.map_err(LinkError::from)
    }

    fn shared_config(&self) -> SharedConfig {
        let voters = self.cluster.borrow().members.voters().cloned().collect();
        SharedConfig { voters, retention: self.settings.retention }
    }

    fn hello(&self) -> Frame {
        let common = self.shared_config();
        let cluster = self.cluster.borrow();
        let me = cluster.members.all.iter().find(|server| server.name == self.me.slot);
        Frame::Hello(Hello {
            minor: SERVER_MINOR,
            origin: self.origin,
            wall_ms: unix_ms(SystemTime::now()),
            addr: me.map(|me| me.addr.clone()).unwrap_or_default(),
            standing: cluster.disk_health,
            common: Some(common),
            roster: cluster.roster.clone(),
            admits_guests: self.settings.admits_guests,
            roster_holders: cluster.roster_holders.clone(),
        })
    }
}
