//! The tasks of a link: one per outgoing stream, which writes its queue, and one per incoming
//! stream, which reads as fast as the replica keeps up.

use std::sync::Arc;

use chatty_core::id::LinkId;
use chatty_core::io::Input;
use chatty_core::wire::frame::{Class, Frame};
use chatty_core::wire::{DecodeError, Wire};
use chatty_net::link::LinkStreams;
use chatty_net::{Connection, FrameReader, RecvStream};
use tokio::task::JoinSet;

use super::Announcements;
use crate::inbox::{InboxEvent, InboxSender, Streams};
use crate::transport::close::{self, CloseReason, PROTOCOL};
use crate::transport::send_queue::SendQueue;

/// Starts the tasks, which end with the connection. The loss of the link is reported after all its
/// input.
pub(super) fn start(
    id: LinkId,
    connection: &Connection,
    ours: LinkStreams,
    queues: &[Arc<SendQueue>; 4],
    theirs: Streams,
    inbox: &InboxSender,
    announcements: &Announcements,
) {
    for ((queue, mut writer), class) in queues.iter().zip(ours.into_writers()).zip(Class::ALL) {
        let queue = queue.clone();
        let inbox = inbox.clone();
        let connection = connection.clone();
        tokio::spawn(async move {
            let on_written = |cost| inbox.report_written(Input::Wrote(id, class, cost), cost);
            tokio::select! {
                () = queue.write(&mut writer, on_written) => {}
                _ = connection.closed() => {}
            }
        });
    }

    let mut readers = JoinSet::new();
    for (_, reader) in theirs {
        readers.spawn(read(id, reader, connection.clone(), inbox.clone(), announcements.clone()));
    }

    let connection = connection.clone();
    let inbox = inbox.clone();
    tokio::spawn(async move {
        let error = connection.closed().await;
        // Let the readers pass on their last frames, so that the loss is reported after them.
        while readers.join_next().await.is_some() {}
        // If the event loop is gone, nobody needs to know.
        let _ = inbox.send_bounded(InboxEvent::LinkLost(id, CloseReason::of(&error)), 0).await;
    });
}

/// Passes the frames of one stream to the replica. The end of the stream or a malformed frame closes the whole link.
async fn read(
    id: LinkId,
    mut from: FrameReader<RecvStream>,
    connection: Connection,
    inbox: InboxSender,
    announcements: Announcements,
) {
    let reason = loop {
        let raw = match from.next().await {
            Ok(Some(raw)) => raw,
            Ok(None) => break "a stream of the link ended".to_owned(),
            Err(error) => break error.to_string(),
        };

        let bytes = raw.body.len();
        match Frame::decode(raw.kind, &raw.body) {
            Ok(frame) => {
                let event = InboxEvent::Input(Input::Frame(id, frame));
                if inbox.send_bounded(event, bytes).await.is_err() {
                    return;
                }
            }
            // The core doesn't know the frames of announcements, so they arrive here as unknown ones.
            Err(DecodeError::Unknown(_)) if announcements.receive(id, &raw) => {}
            Err(DecodeError::Unknown(kind)) => tracing::debug!(kind, "skipped an unknown frame"),
            Err(error) => break error.to_string(),
        }
    };
    close::close(&connection, PROTOCOL, &reason);
}
