//! Announcements: small JSON *documents* that linked servers send each other, outside replication.
//! They never reach the replica, a log or the database. Services use them to coordinate, for
//! example to share the web certificate.
//!
//! A server has at most one current document for each [`Topic`]. It sends the document on every new
//! link, and on all links whenever the document changes. A receiver keeps each peer's latest
//! document for as long as the link lasts.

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

/// What a document is about. The discriminant is the kind of the frame that carries the document.
/// A server skips the kinds that it doesn't know.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Topic {
    /// The web addresses of the current and recently removed servers.
    WebOrigins = 128,
    /// The certificate for HTTPS, and the state of its renewal.
    WebCertificate = 129,
    /// Requests for purges, and reports on them.
    Purge = 130,
    /// Like `WebCertificate`, for the cluster's previous public name.
    PreviousWebCertificate = 131,
    /// The address at which the sender sees each server that it is linked with.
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

/// All current documents.
#[derive(Default)]
struct State {
    /// This server's documents, as encoded frames that are ready to send.
    own: BTreeMap<Topic, Bytes>,
    links: BTreeMap<LinkId, Link>,
}

/// A link to another server, and the documents that have arrived on it.
struct Link {
    peer: Peer,
    /// The send queue of the link's control stream, which carries the documents.
    queue: Arc<SendQueue>,
    /// The peer's latest documents, as JSON.
    received: BTreeMap<Topic, Bytes>,
}

/// A linked server, and its document on one topic.
pub struct Announced<T> {
    pub name: ServerName,
    pub disk: ServerId,
    /// `None` if no document has arrived, or if it can't be parsed.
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
    /// Replaces this server's document on a topic. If it has changed, sends it on every link.
    pub fn publish(&self, topic: Topic, document: &impl Serialize) {
        let Ok(body) = serde_json::to_vec(document) else { return };
        let mut frame = BytesMut::new();
        let framed = put_frame(&mut frame, topic as u8, |buffer| buffer.extend_from_slice(&body));
        if let Err(error) = framed {
            tracing::error!("cannot send {topic:?} to the other servers: {error}");
            return;
        }

        let frame = frame.freeze();
        self.0.send_if_modified(|state| {
            let previous = state.own.insert(topic, frame.clone());
            if previous.as_ref() != Some(&frame) {
                for link in state.links.values() {
                    link.send(&frame);
                }
            }
            // `false` means that no watcher is woken. Watchers only care about other servers.
            false
        });
    }

    /// Returns every linked server with its document on this topic.
    pub fn read<T: DeserializeOwned>(&self, topic: Topic) -> Vec<Announced<T>> {
        let announced = |link: &Link| Announced {
            name: link.peer.slot.clone(),
            disk: link.peer.server,
            document: link.received.get(&topic).and_then(|body| serde_json::from_slice(body).ok()),
        };
        self.0.borrow().links.values().map(announced).collect()
    }

    /// Starts watching for links that come or go, and for documents that arrive.
    pub fn watch(&self) -> AnnouncementWatch {
        AnnouncementWatch(self.0.subscribe())
    }

    /// Registers a new link, and sends it all of this server's documents.
    pub(super) fn link_up(&self, id: LinkId, peer: Peer, queue: Arc<SendQueue>) {
        let link = Link { peer, queue, received: BTreeMap::new() };
        self.0.send_modify(|state| {
            for frame in state.own.values() {
                link.send(frame);
            }
            state.links.insert(id, link);
        });
    }

    /// Forgets a link and the documents that arrived on it.
    pub(super) fn link_down(&self, id: LinkId) {
        self.0.send_if_modified(|state| state.links.remove(&id).is_some());
    }

    /// Stores the document in a frame that has arrived on the link `id`. Returns `false` if the
    /// frame is not an announcement.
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
        // The replica doesn't know of this frame, so it has no cost in the replica's flow control.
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
