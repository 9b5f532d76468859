//! The tasks that move the frames of a link, the connection to another server.
//!
//! A link has four streams in each direction, one for each [`Class`] of frames. Each outgoing
//! stream has a task that writes its send queue. Each incoming stream has a task that passes its
//! frames to the event loop, and stops reading while the loop's inbox is full. One more task
//! reports the end of the connection.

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

/// Starts the tasks of the link `id`, which end with its connection. `queues` has the send queue of
/// each outgoing stream, in the order of [`Class::ALL`].
pub(super) fn start(
    id: LinkId,
    connection: &Connection,
    outgoing: LinkStreams,
    queues: &[Arc<SendQueue>; 4],
    incoming: Streams,
    inbox: &InboxSender,
    announcements: &Announcements,
) {
    for ((queue, mut writer), class) in queues.iter().zip(outgoing.into_writers()).zip(Class::ALL) {
        let queue = queue.clone();
        let inbox = inbox.clone();
        let connection = connection.clone();
        tokio::spawn(async move {
            // The replica counts each queued frame's cost, roughly its size, until it is written.
            let on_written = |cost| inbox.report_written(Input::Wrote(id, class, cost), cost);
            tokio::select! {
                () = queue.write(&mut writer, on_written) => {}
                _ = connection.closed() => {}
            }
        });
    }

    let mut readers = JoinSet::new();
    for (_class, reader) in incoming {
        readers.spawn(read(id, reader, connection.clone(), inbox.clone(), announcements.clone()));
    }

    let connection = connection.clone();
    let inbox = inbox.clone();
    tokio::spawn(async move {
        let error = connection.closed().await;
        // Let the readers pass on their last frames, so that the loss is reported after them.
        while readers.join_next().await.is_some() {}

        // The event counts as 0 bytes in the inbox. If the event loop is gone, nobody needs it.
        let lost = InboxEvent::LinkLost(id, CloseReason::of(&error));
        let _ = inbox.send_bounded(lost, 0).await;
    });
}

/// Passes the frames of one stream to the replica. The end of the stream, or a malformed frame,
/// closes the whole link.
async fn read(
    id: LinkId,
    mut reader: FrameReader<RecvStream>,
    connection: Connection,
    inbox: InboxSender,
    announcements: Announcements,
) {
    let reason = loop {
        let raw = match reader.next().await {
            Ok(Some(raw)) => raw,
            Ok(None) => break "a stream of the link ended".to_owned(),
            Err(error) => break error.to_string(),
        };

        let bytes = raw.body.len();
        match Frame::decode(raw.kind, &raw.body) {
            Ok(frame) => {
                let event = InboxEvent::Input(Input::Frame(id, frame));
                // This fails only if the server is stopping.
                let Ok(()) = inbox.send_bounded(event, bytes).await else { return };
            }
            Err(DecodeError::Unknown(kind)) => {
                // An announcement is a frame for the server's services, so the replica's decoder
                // doesn't know its kind.
                let is_announcement = announcements.receive(id, &raw);
                if !is_announcement {
                    tracing::debug!(kind, "skipped an unknown frame");
                }
            }
            Err(error) => break error.to_string(),
        }
    };
    close::close(&connection, PROTOCOL, &reason);
}
