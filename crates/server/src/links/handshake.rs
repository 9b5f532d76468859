//! The link handshake: each side opens its four streams and sends [`Hello`] on the control stream.
//! The connection may then become a link.
//!
//! Two servers that start together dial each other at the same time. The one with the smaller
//! [`ServerId`] passes connections through its [`Gate`] one at a time, and the first to become the
//! link closes the others before anything is sent on them. If a link already exists, it reads the
//! new connection's hello first and replies only if that connection will replace the link. The
//! other side never waits, which would deadlock.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use chatty_core::config::Members;
use chatty_core::id::{Origin, ServerId, Slot};
use chatty_core::io::{Peer, Standing};
use chatty_core::wire::Wire;
use chatty_core::wire::frame::{Class, Frame, Hello, SERVER_MINOR, SharedConfig};
use chatty_net::frame::FrameError;
use chatty_net::link::{self, LinkError, LinkStreams};
use chatty_net::{Connection, Identity};
use tokio::sync::{Mutex, watch};

use super::config_check::{MismatchLog, voters_differ};
use super::{Linked, may_link};
use crate::runtime::inbox::{InboxEvent, InboxSender, PendingLink, Streams};
use crate::system::wall_clock::unix_ms;
use crate::transport::close::{self, CONFIG_MISMATCH, CloseReason, DUPLICATE, PROTOCOL, REFUSED};

/// The longest time from the handshake to the other side's hello.
const LIMIT: Duration = Duration::from_secs(5);

/// Serializes the handshakes with one server.
#[derive(Clone)]
pub(crate) struct Gate {
    pub(super) linked: watch::Receiver<Linked>,
    turn: Arc<Mutex<()>>,
}

impl Gate {
    pub(super) fn new(linked: watch::Receiver<Linked>) -> Self {
        Self { linked, turn: Arc::default() }
    }
}

/// Sends this server's hello.
#[derive(Clone)]
pub(crate) struct Greeter {
    pub(crate) me: Arc<Identity>,
    pub(crate) origin: Origin,
    pub(crate) addr: Arc<str>,
    /// The current health of this server's disk.
    pub(crate) health: watch::Receiver<Standing>,
    pub(crate) common: Arc<SharedConfig>,
    /// The configuration mismatches that were already logged.
    pub(crate) mismatches: Arc<MismatchLog>,
    pub(crate) members: Arc<Members>,
    pub(crate) gates: Arc<BTreeMap<Slot, Gate>>,
    pub(crate) inbox: InboxSender,
}

/// Why a connection does not become a link; it is closed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum GreetError {
    #[error("{0}")]
    NotAllowed(String),
    #[error("{0}")]
    ConfigMismatch(String),
    #[error("no hello in {LIMIT:?}")]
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
        let gate = self.gates.get(&other.slot).filter(|_| self.me.server < other.server).cloned();
        let Some(mut gate) = gate else {
            let ready = self.greet(connection, other, dialled_by, Linked::No).await?;
            self.inbox.send(InboxEvent::LinkReady(Box::new(ready)));
            return Ok(());
        };
        let before = *gate.linked.borrow_and_update();
        // The handshake timeout bounds each wait.
        let _turn = gate.turn.lock().await;
        let now = *gate.linked.borrow_and_update();
        if now != before && now != Linked::No {
            close::close(&connection, DUPLICATE, "already linked by another connection");
            return Err(GreetError::Duplicate);
        }
        let ready = self.greet(connection.clone(), other, dialled_by, now).await?;
        self.inbox.send(InboxEvent::LinkReady(Box::new(ready)));
        // Hold the gate until the outcome is known, so that the next connection sees it.
        tokio::select! {
            _ = gate.linked.wait_for(|linked| *linked != now && *linked != Linked::No) => {}
            _ = connection.closed() => {}
        }
        Ok(())
    }

    /// Exchanges hellos on a new connection. If there is a link already that may stay, the other side speaks first.
    async fn greet(
        &self,
        connection: Connection,
        other: Identity,
        dialled_by: ServerId,
        linked: Linked,
    ) -> Result<PendingLink, GreetError> {
        let done = match may_link(&self.members, &self.me, &other) {
            Ok(()) => tokio::time::timeout(LIMIT, self.exchange(&connection, dialled_by, linked))
                .await
                .unwrap_or(Err(GreetError::TimedOut))
                .and_then(|done| self.compare(&other, &done.0).map(|()| done)),
            Err(why) => Err(GreetError::NotAllowed(why)),
        };
        match done {
            Ok((hello, ours, theirs)) => {
                let Identity { slot, generation, server, .. } = other;
                let Hello { origin, standing, minor, .. } = hello;
                let peer = Peer { slot, generation, server, origin, standing, minor };
                Ok(PendingLink { peer, dialled_by, connection, outgoing: ours, incoming: theirs })
            }
            Err(error) => {
                let code = match error {
                    GreetError::NotAllowed(_) => REFUSED,
                    GreetError::ConfigMismatch(_) => CONFIG_MISMATCH,
                    GreetError::Duplicate => DUPLICATE,
                    _ => PROTOCOL,
                };
                // The other side may have detected the mismatch first.
                let lost = connection.close_reason().map(|error| CloseReason::of(&error));
                if let Some(CloseReason { code: Some(CONFIG_MISMATCH), why }) = lost {
                    self.mismatches.error(&other.slot, &why);
                }
                close::close(&connection, code, &error.to_string());
                Err(error)
            }
        }
    }

    /// Checks that the peer's configuration is compatible. Older versions do not send it.
    fn compare(&self, other: &Identity, hello: &Hello) -> Result<(), GreetError> {
        let Some(theirs) = &hello.common else { return Ok(()) };
        if let Some(why) = voters_differ((&self.me.slot, &self.common), (&other.slot, theirs)) {
            self.mismatches.error(&other.slot, &why);
            return Err(GreetError::ConfigMismatch(why));
        }
        self.mismatches.compare_retention(&other.slot, self.common.retention, theirs.retention);
        Ok(())
    }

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
        let hello = (first.kind == self.hello().kind()).then(|| Hello::decode(&first.body));
        let Some(Ok(hello)) = hello else { return Err(GreetError::NoHello) };
        if let Linked::Yes(link) = linked {
            if link.stays(hello.origin, dialled_by, self.me.server) {
                return Err(GreetError::Duplicate);
            }
            self.send_hello(&mut ours).await?;
        }
        Ok((hello, ours, theirs))
    }

    async fn send_hello(&self, ours: &mut LinkStreams) -> Result<(), LinkError> {
        let (hello, mut body) = (self.hello(), Vec::new());
        hello.encode_body(&mut body);
        let control = ours.class(Class::Control);
        // A hello is far below the limit of a frame.
        let _ = control.push(hello.kind(), |to| to.extend_from_slice(&body));
        control.flush().await.map_err(LinkError::from)
    }

    fn hello(&self) -> Frame {
        Frame::Hello(Hello {
            minor: SERVER_MINOR,
            origin: self.origin,
            wall_ms: unix_ms(SystemTime::now()),
            addr: self.addr.to_string(),
            standing: *self.health.borrow(),
            common: Some(SharedConfig::clone(&self.common)),
        })
    }
}
