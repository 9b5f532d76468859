//! Small documents that linked servers show each other, outside replication. They never reach the
//! replica, a log or the database.
//!
//! A server has one current document for each [`Topic`]. It sends it on every new link and whenever
//! it changes. A receiver keeps the latest one for as long as the link lasts.

use std::collections::BTreeMap;
use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use chatty_core::id::{LinkId, ServerId, ServerName};
use chatty_core::io::Peer;
use chatty_net::RawFrame;
use chatty_net::frame::put_frame;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::sync::watch;

use crate::transport::send_queue::{EncodedFrame, SendQueue};

/// What a document is about. The number is its frame kind, which older servers skip. The body is
/// JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    WebOrigins = 128,
    WebCertificate = 129,
    Purge = 130,
    PreviousWebCertificate = 131,
    /// The addresses from which the sender's links come.
    PeerAddresses = 132,
}

impl Topic {
    pub const ALL: [Self; 5] = [
        Self::WebOrigins,
        Self::WebCertificate,
        Self::Purge,
        Self::PreviousWebCertificate,
        Self::PeerAddresses,
    ];
}

/// The documents of this server and of the linked ones. Clones share them.
#[derive(Clone, Default)]
pub struct Announcements(watch::Sender<State>);

#[derive(Default)]
struct State {
    /// This server's documents, as whole frames.
    own: BTreeMap<Topic, Bytes>,
    links: BTreeMap<LinkId, Link>,
}

struct Link {
    peer: Peer,
    queue: Arc<SendQueue>,
    received: BTreeMap<Topic, Bytes>,
}

/// A linked server, and its document if one has arrived.
pub struct Announced<T> {
    pub name: ServerName,
    pub disk: ServerId,
    pub document: Option<T>,
}

/// Waits for changes of the links and of their documents.
pub struct AnnouncementWatch(watch::Receiver<State>);

impl AnnouncementWatch {
    /// Waits for the next change, or for ever if none can come. This is cancel safe.
    pub async fn changed(&mut self) {
        if self.0.changed().await.is_err() {
            std::future::pending::<()>().await;
        }
    }
}

impl Announcements {
    /// Replaces this server's document, and sends it if it changed.
    pub fn publish(&self, topic: Topic, document: &impl Serialize) {
        let Ok(body) = serde_json::to_vec(document) else { return };
        let mut frame = BytesMut::new();
        if let Err(error) = put_frame(&mut frame, topic as u8, |to| to.extend_from_slice(&body)) {
            return tracing::error!("cannot send {topic:?} to the other servers: {error}");
        }

        let frame = frame.freeze();
        self.0.send_if_modified(|state| {
            let previous = state.own.insert(topic, frame.clone());
            if previous.as_ref() != Some(&frame) {
                state.links.values().for_each(|link| link.send(&frame));
            }
            // Watchers only care about other servers.
            false
        });
    }

    /// Returns every linked server with its document.
    pub fn read<T: DeserializeOwned>(&self, topic: Topic) -> Vec<Announced<T>> {
        let announced = |link: &Link| Announced {
            name: link.peer.slot.clone(),
            disk: link.peer.server,
            document: link.received.get(&topic).and_then(|body| serde_json::from_slice(body).ok()),
        };
        self.0.borrow().links.values().map(announced).collect()
    }

    pub fn watch(&self) -> AnnouncementWatch {
        AnnouncementWatch(self.0.subscribe())
    }

    /// Registers a new link, and sends it all of this server's documents.
    pub(super) fn link_up(&self, id: LinkId, peer: Peer, queue: Arc<SendQueue>) {
        let link = Link { peer, queue, received: BTreeMap::new() };
        self.0.send_modify(|state| {
            state.own.values().for_each(|frame| link.send(frame));
            state.links.insert(id, link);
        });
    }

    pub(super) fn link_down(&self, id: LinkId) {
        self.0.send_if_modified(|state| state.links.remove(&id).is_some());
    }

    /// Takes a frame if it is a document, and returns whether it was.
    pub(super) fn receive(&self, id: LinkId, frame: &RawFrame) -> bool {
        let Some(topic) = Topic::ALL.into_iter().find(|topic| *topic as u8 == frame.kind) else {
            return false;
        };

        self.0.send_modify(|state| {
            if let Some(link) = state.links.get_mut(&id) {
                link.received.insert(topic, Bytes::copy_from_slice(&frame.body));
            }
        });
        true
    }
}

impl Link {
    fn send(&self, frame: &Bytes) {
        self.queue.push(EncodedFrame { bytes: frame.clone(), cost: 0 });
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::wire::frame::Frame;
    use chatty_core::wire::{DecodeError, Wire as _};

    use super::*;

    #[test]
    fn topics_are_not_frame_kinds_of_the_replica() {
        for kind in Topic::ALL.map(|topic| topic as u8) {
            assert_eq!(Frame::decode(kind, b"{}"), Err(DecodeError::Unknown(kind)));
        }
    }
}
