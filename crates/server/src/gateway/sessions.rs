//! The transport-independent part of a client session: admission, request decoding and closing.

use std::net::IpAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use chatty_core::chat::features;
use chatty_core::id::{RequestId, SessionId};
use chatty_core::io::{Came, Guests, Input};
use chatty_core::session::{Code, Item, Refused, Request};
use chatty_core::wire::{DecodeError, Wire};
use chatty_net::FrameReader;
use chatty_net::frame::FrameError;
use tokio::io::AsyncRead;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::Instant;

use super::addresses::{Addresses, Here};
use crate::close::{DONE, FULL, PROTOCOL};
use crate::encode::encode;
use crate::inbox::{Doors, Event};
use crate::queue::{Frame, Queue};

/// The largest request, in bytes. Leaves room for the longest message.
const REQUEST_BYTES_MAX: usize = 64 << 10;
/// The largest first request, in bytes. Its cursor lists the runs of all servers, up to 20,000.
const ATTACH_BYTES_MAX: usize = 512 << 10;
/// The maximum number of clients sending such a large attach at once: 128 MiB in total.
const LONG_ATTACHES_MAX: usize = 256;
/// Time to deliver the last items before a session is closed.
pub(super) const LAST_LIMIT: Duration = Duration::from_secs(2);
/// The retry delay for clients that were refused because the server is full.
const FULL_MS: u32 = 1000;
/// How many sessions may start beyond the limit, so that the core can tell them why they are
/// refused.
const SPARE: usize = 64;

/// Admits clients across all transports. Clones share their state.
#[derive(Clone)]
pub(crate) struct Sessions {
    doors: Doors,
    next: Arc<AtomicU64>,
    room: Arc<Semaphore>,
    /// Permits for sending a large attach.
    long: Arc<Semaphore>,
    addresses: Addresses,
    /// Whether people without an account may join with a native client.
    guests: Guests,
}

/// A client's share of the server's capacity, released on drop.
pub(super) struct Place {
    /// Its share of its address's limit.
    pub(super) here: Here,
    _room: OwnedSemaphorePermit,
}

/// How a session ended: a close code and a reason for the client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Ended {
    pub(super) code: u32,
    pub(super) why: String,
}

impl Ended {
    pub(super) fn new(code: u32, why: impl Into<String>) -> Self {
        Self { code, why: why.into() }
    }

    /// Encodes the reason as an item, for transports that cannot carry a close reason. A normal
    /// close needs none.
    pub(super) fn as_item(&self) -> Option<Frame> {
        match self.code {
            DONE => None,
            FULL => refusal(Code::Busy, &self.why, FULL_MS),
            _ => refusal(Code::Protocol, &self.why, 0),
        }
    }
}

/// An item that ends a session, or keeps it from beginning.
fn refusal(code: Code, why: &str, retry_ms: u32) -> Option<Frame> {
    let (request, reason) = (RequestId(0), why.to_owned());
    let item = Item::Refused(Refused { request, code, reason, retry_ms });
    encode(&item).ok().map(|bytes| Frame { bytes, cost: 0 })
}

/// The transport's settings for a new session.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Terms {
    /// The deadline for the first request. Without one, only the core's timeout applies.
    pub(super) by: Option<Instant>,
    /// How the client connected. The core uses this to decide who may join.
    pub(super) came: Came,
}

impl Sessions {
    /// For this many sessions in all, and this many from one address.
    pub(crate) fn new(
        doors: Doors,
        sessions: usize,
        address_sessions: usize,
        guests: Guests,
    ) -> Self {
        let room = sessions.saturating_add(SPARE).min(Semaphore::MAX_PERMITS);
        Self {
            doors,
            next: Arc::new(AtomicU64::new(1)),
            room: Arc::new(Semaphore::new(room)),
            long: Arc::new(Semaphore::new(LONG_ATTACHES_MAX)),
            addresses: Addresses::new(address_sessions),
            guests,
        }
    }

    /// Reserves capacity for a client at this address.
    ///
    /// # Errors
    /// The server or the address is at its limit.
    pub(super) fn place(&self, address: IpAddr) -> Result<Place, Ended> {
        let full =
            |whose: &str| Ended::new(FULL, format!("too many clients{whose}; try another server"));
        let room = self.room.clone().try_acquire_owned().map_err(|_| full(""))?;
        let here = self.addresses.take(address).ok_or_else(|| full(" at your address"))?;
        Ok(Place { here, _room: room })
    }

    /// Whether there is capacity for another client.
    pub(super) fn have_room(&self) -> bool {
        self.room.available_permits() > SPARE
    }

    /// Describes a native client connecting from this address.
    pub(super) const fn by_program(&self, from: Option<IpAddr>) -> Came {
        Came { guests: self.guests, from }
    }

    /// Tells the replica of a new client; `None` if the server stops.
    pub(super) async fn begin(&self, terms: Terms) -> Option<Session> {
        let id = SessionId(self.next.fetch_add(1, Ordering::Relaxed));
        let queue = Arc::new(Queue::default());
        self.doors.pass(Event::SessionUp(id, queue.clone(), terms.came), 0).await.ok()?;
        Some(Session { id, queue, doors: self.doors.clone(), long: self.long.clone() })
    }
}

/// A client session that the replica knows of. Clones refer to the same session.
#[derive(Clone)]
pub(super) struct Session {
    id: SessionId,
    /// Its output queue.
    pub(super) queue: Arc<Queue>,
    doors: Doors,
    long: Arc<Semaphore>,
}

impl Session {
    /// Reads requests until the stream ends, and returns how to close the connection.
    pub(super) async fn read<R: AsyncRead + Unpin>(&self, from: R, terms: Terms) -> Ended {
        let mut from = FrameReader::new(from);
        from.allow(REQUEST_BYTES_MAX);
        let mut first = First::Awaited;
        let mut by = terms.by;
        loop {
            let next = match by.take() {
                None => from.next().await,
                Some(by) => match tokio::time::timeout_at(by, from.next()).await {
                    Ok(next) => next,
                    Err(_) => {
                        return Ended::new(PROTOCOL, "timed out waiting for the first request");
                    }
                },
            };
            let raw = match next {
                Ok(Some(raw)) => raw,
                Ok(None) => return Ended::new(DONE, "goodbye"),
                Err(FrameError::TooLong { length, .. })
                    if matches!(first, First::Awaited)
                        && usize::try_from(length).is_ok_and(|bytes| bytes <= ATTACH_BYTES_MAX) =>
                {
                    let Ok(place) = self.long.clone().try_acquire_owned() else {
                        return Ended::new(
                            FULL,
                            "too many large attach requests at once; try again",
                        );
                    };
                    first = First::Long(place);
                    from.allow(ATTACH_BYTES_MAX);
                    continue;
                }
                // Pass on the transport's own message.
                Err(FrameError::Io(error)) => return Ended::new(PROTOCOL, error.to_string()),
                Err(error) => return Ended::new(PROTOCOL, error.to_string()),
            };
            let bytes = raw.body.len();
            let request = match Request::decode(raw.kind, &raw.body).and_then(features::checked) {
                Ok(request) => request,
                Err(DecodeError::Unknown(_)) => continue,
                Err(error) => return Ended::new(PROTOCOL, error.to_string()),
            };
            if matches!(request, Request::Attach(_)) {
                // Its buffer is freed, so release the permit.
                first = First::Came;
                from.allow(REQUEST_BYTES_MAX);
            }
            if self.doors.pass(Event::Input(Input::Request(self.id, request)), bytes).await.is_err()
            {
                return Ended::new(DONE, "the server is stopping");
            }
        }
    }

    /// Ends the output after the queued items and this last one.
    pub(super) fn finish(&self, last: Option<Frame>) {
        if let Some(last) = last {
            self.queue.push(last);
        }
        self.queue.finish();
    }

    /// Tells the replica that this much of its queued output was sent.
    pub(super) fn left(&self, cost: usize) {
        if cost > 0 {
            self.doors.tell(Event::Input(Input::Drained(self.id, cost)));
        }
    }

    /// Waits until the session must close, whether or not all output was sent. Only one task may
    /// wait.
    pub(super) async fn is_over(&self) {
        let late = async {
            self.queue.finished().await;
            tokio::time::sleep(LAST_LIMIT).await;
        };
        tokio::select! {
            () = late => {}
            () = self.queue.is_cut() => {}
        }
    }

    /// Tells the replica that the client is gone.
    pub(super) async fn end(self) {
        // If the task is gone, nobody needs to know.
        let _ = self.doors.pass(Event::Input(Input::SessionDown(self.id)), 0).await;
    }
}

/// The state of a client's attach request, which may be large.
enum First {
    Awaited,
    /// A large one is being received.
    Long(#[expect(dead_code, reason = "held until it came")] OwnedSemaphorePermit),
    Came,
}
