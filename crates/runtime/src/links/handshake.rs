//! The handshake that prepares a connection between two servers to become their link.
//!
//! Each side opens four streams, one for each [`Class`] of frames, and sends a [`Hello`] on the
//! control stream. The hello describes its sender and its configuration. [`Greeter`] does this for
//! both dialled and accepted connections, and passes the result to the event loop.
//!
//! Two servers that start together dial each other at the same time, and must agree on one of the
//! two connections. The server with the smaller [`ServerId`] decides:
//!
//! - It runs its handshakes with a peer one at a time, under the lock in that peer's [`Gate`]. Once
//!   a connection has become the link, it closes those that waited, without sending a hello.
//! - If a connection arrives while there is a link, it first reads the peer's hello. It replies
//!   only if the new connection will replace the link.
//!
//! The server with the larger ID always sends its hello at once. If both waited, they would
//! deadlock.
//!
//! In an [`Identity`], which comes from a certificate, `slot` is the server's name and `server` is
//! its ID.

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
const HELLO_LIMIT: Duration = Duration::from_secs(5);

/// The state for one peer that its dialling task, its handshakes and the event loop share.
#[derive(Clone)]
pub(super) struct Gate {
    /// Whether the peer is linked. The event loop sets this.
    pub(super) linked: watch::Sender<Linked>,
    /// Held during a handshake with the peer, if this server has the smaller ID.
    handshake_lock: Arc<Mutex<()>>,
    /// Makes the dialling task reconnect although the peer is linked, so that the peer sees this
    /// server's new certificate.
    pub(super) redial: Arc<Notify>,
}

/// The shared state for each peer, by name. Clones share the map. Gates are never removed, but
/// every name needs a certificate from the cluster's authority, which bounds their number.
#[derive(Clone, Default)]
pub struct Gates(Arc<std::sync::Mutex<BTreeMap<ServerName, Gate>>>);

impl Gates {
    /// Returns the gate of the named server, and creates it if necessary.
    pub(super) fn of(&self, name: &ServerName) -> Gate {
        let new_gate = || Gate {
            linked: watch::Sender::new(Linked::No),
            handshake_lock: Arc::default(),
            redial: Arc::default(),
        };
        let mut gates = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        gates.entry(name.clone()).or_insert_with(new_gate).clone()
    }

    /// The linked servers and their addresses.
    pub fn linked(&self) -> BTreeMap<ServerName, std::net::SocketAddr> {
        let address_if_linked = |(name, gate): (&ServerName, &Gate)| match *gate.linked.borrow() {
            Linked::Yes(link) => Some((name.clone(), link.address)),
            Linked::No => None,
        };
        let gates = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        gates.iter().filter_map(address_if_linked).collect()
    }

    /// Returns `name`, and the signal that makes this server dial that peer again although it is
    /// linked.
    pub fn redial_signal(&self, name: &ServerName) -> (ServerName, Arc<Notify>) {
        (name.clone(), self.of(name).redial)
    }
}

/// Performs this server's side of the handshake.
#[derive(Clone)]
pub struct Greeter {
    /// This server's identity.
    pub me: Arc<Identity>,
    /// The ID of this server's current run.
    pub origin: Origin,
    pub cluster: ClusterWatch,
    /// The retention and the guest policy that this server announces in its hello.
    pub settings: Settings,
    /// The configuration mismatches that were already logged.
    pub mismatches: Arc<MismatchLog>,
    pub gates: Gates,
    pub inbox: InboxSender,
}

/// The result of a successful exchange of hellos.
struct Exchanged {
    /// The peer's hello.
    hello: Hello,
    outgoing: LinkStreams,
    incoming: Streams,
}

/// Why a handshake has failed. Its connection is closed.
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
    /// Runs the handshake on a new connection to the server `other`, and offers the connection to
    /// the event loop as a link. `Ok` does not mean that the loop has accepted it.
    pub(crate) async fn introduce(
        &self,
        connection: Connection,
        other: Identity,
        dialled_by: ServerId,
    ) -> Result<(), GreetError> {
        // The server with the larger ID takes no lock, and acts as if there were no link.
        if self.me.server >= other.server {
            let pending = self.greet(connection, other, dialled_by, Linked::No).await?;
            self.inbox.send(InboxEvent::LinkReady(Box::new(pending)));
            return Ok(());
        }

        let gate = self.gates.of(&other.slot);
        let mut link_watch = gate.linked.subscribe();
        let link_before_lock = *link_watch.borrow_and_update();

        // Waiting for the lock needs no timeout, because each handshake that holds it has one.
        let _guard = gate.handshake_lock.lock().await;
        let current_link = *link_watch.borrow_and_update();
        if is_new_link(current_link, link_before_lock) {
            close::close(&connection, DUPLICATE, "already linked by another connection");
            return Err(GreetError::Duplicate);
        }

        let pending = self.greet(connection.clone(), other, dialled_by, current_link).await?;
        self.inbox.send(InboxEvent::LinkReady(Box::new(pending)));

        // Hold the lock until the connection is linked or closed, so that the next handshake sees
        // the outcome.
        tokio::select! {
            _ = link_watch.wait_for(|state| is_new_link(*state, current_link)) => {}
            _ = connection.closed() => {}
        }
        Ok(())
    }

    /// Exchanges hellos on a new connection, and closes it if that fails. `current_link` is the
    /// link to the same peer, which may stay in place of this connection.
    async fn greet(
        &self,
        connection: Connection,
        other: Identity,
        dialled_by: ServerId,
        current_link: Linked,
    ) -> Result<PendingLink, GreetError> {
        let exchanged = self.checked_exchange(&connection, &other, dialled_by, current_link).await;
        let Exchanged { hello, outgoing, incoming } =
            exchanged.inspect_err(|error| self.refuse(&connection, &other, error))?;

        // `common` has the settings that all servers must share. Older versions do not send it.
        let retention = hello.common.as_ref().map(|common| common.retention).unwrap_or_default();
        let settings = Settings { retention, admits_guests: hello.admits_guests };

        // The peer's view of the members is a roster, or a fixed list from its configuration.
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

    /// Checks that the peer may link, exchanges hellos within a time limit, and then checks the
    /// peer's configuration.
    async fn checked_exchange(
        &self,
        connection: &Connection,
        other: &Identity,
        dialled_by: ServerId,
        current_link: Linked,
    ) -> Result<Exchanged, GreetError> {
        let allowed = may_link(&self.cluster.borrow(), &self.me, other);
        allowed.map_err(GreetError::NotAllowed)?;

        // `patience` lengthens a time limit to suit a long round trip.
        let limit = patience(connection.rtt(), HELLO_LIMIT);
        let exchange = self.exchange(connection, dialled_by, current_link);
        let exchanged = match tokio::time::timeout(limit, exchange).await {
            Ok(result) => result?,
            Err(_elapsed) => return Err(GreetError::TimedOut),
        };

        self.check_config(other, &exchanged.hello)?;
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

        // The peer may have found a mismatch first, and closed the connection. Log its reason.
        let lost = connection.close_reason().map(|error| CloseReason::of(&error));
        if let Some(CloseReason { code: Some(CONFIG_MISMATCH), reason }) = lost {
            self.mismatches.log_refusal(&other.slot, &reason);
        }
        close::close(connection, code, &error.to_string());
    }

    /// Checks that the peer's configuration is compatible. Older versions do not send it.
    fn check_config(&self, other: &Identity, hello: &Hello) -> Result<(), GreetError> {
        let Some(theirs) = &hello.common else { return Ok(()) };
        let ours = self.shared_config();
        let has_roster = self.cluster.borrow().roster.is_some();
        let mismatch = voters_differ((&self.me.slot, &ours), (&other.slot, theirs));

        // If this server has a roster, the replica compares the voters instead.
        if let Some(mut reason) = mismatch
            && !has_roster
        {
            if hello.roster.is_some() {
                reason = format!(
                    "the cluster's servers have changed, but {} still has a fixed list; run \
                     `chatty-server adopt` again",
                    self.me.slot
                );
            }
            self.mismatches.log_refusal(&other.slot, &reason);
            return Err(GreetError::ConfigMismatch(reason));
        }

        self.mismatches.compare_retention(&other.slot, self.settings.retention, theirs.retention);
        Ok(())
    }

    /// Opens and accepts the streams, and exchanges hellos. If there is a `current_link`, this
    /// server reads the peer's hello first, and sends its own only if that link does not stay.
    async fn exchange(
        &self,
        connection: &Connection,
        dialled_by: ServerId,
        current_link: Linked,
    ) -> Result<Exchanged, GreetError> {
        let mut outgoing = LinkStreams::open(connection).await?;
        if current_link == Linked::No {
            self.send_hello(&mut outgoing).await?;
        }

        // This loop ends once all four of the peer's streams have arrived.
        let mut incoming = Streams::new();
        let mut arriving = link::accept_classes(connection);
        while let Some(stream) = arriving.next().await? {
            incoming.push(stream);
        }

        let control = incoming.iter_mut().find(|(class, _)| *class == Class::Control);
        let Some((_, control)) = control else { return Err(GreetError::NoHello) };
        let first_frame = control.next().await?.ok_or(GreetError::NoHello)?;
        let hello_kind = self.hello().kind();
        if first_frame.kind != hello_kind {
            return Err(GreetError::NoHello);
        }
        let hello = Hello::decode(&first_frame.body).map_err(|_| GreetError::NoHello)?;

        if let Linked::Yes(link) = current_link {
            // Only the server with the smaller ID is given a `current_link`.
            let smaller = self.me.server;
            if link.stays(hello.origin, dialled_by, smaller) {
                return Err(GreetError::Duplicate);
            }
            self.send_hello(&mut outgoing).await?;
        }
        Ok(Exchanged { hello, outgoing, incoming })
    }

    async fn send_hello(&self, outgoing: &mut LinkStreams) -> Result<(), LinkError> {
        let hello = self.hello();
        let mut body = Vec::new();
        hello.encode_body(&mut body);

        let control = outgoing.class(Class::Control);
        // This fails only for a frame that is too long, and a hello is far below the limit.
        let _ = control.push(hello.kind(), |buffer| buffer.extend_from_slice(&body));
        control.flush().await.map_err(LinkError::from)
    }

    /// This server's values of the settings that all servers must share.
    fn shared_config(&self) -> SharedConfig {
        let voters = self.cluster.borrow().members.voters().cloned().collect();
        SharedConfig { voters, retention: self.settings.retention }
    }

    /// Builds this server's hello from its current state.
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

/// Whether `state` is a link, and differs from the `earlier` state of the same peer.
fn is_new_link(state: Linked, earlier: Linked) -> bool {
    state != earlier && state != Linked::No
}
