//! The connections that are open beside the session's, while the state machine looks for a nearer server or for one
//! with a majority. It may ask them a question, and then either hangs up or attaches there.

use std::task::Poll;

use chatty_net::RawFrame;
use chatty_protocol::client::Conn;

use super::connection::ServerConnection;

/// The side connections. Usually there are none.
#[derive(Default)]
pub(super) struct SideConnections {
    open: Vec<SideConnection>,
}

struct SideConnection {
    link: Box<ServerConnection>,
    /// Its address, as it was dialled.
    addr: String,
}

impl SideConnections {
    pub(super) fn add(&mut self, link: Box<ServerConnection>, addr: String) {
        self.open.push(SideConnection { link, addr });
    }

    pub(super) fn get_mut(&mut self, conn: Conn) -> Option<&mut ServerConnection> {
        self.open.iter_mut().map(|side| &mut *side.link).find(|link| link.conn == conn)
    }

    /// Removes a connection, and returns it with its address.
    pub(super) fn take(&mut self, conn: Conn) -> Option<(Box<ServerConnection>, String)> {
        let index = self.open.iter().position(|side| side.link.conn == conn)?;
        let SideConnection { link, addr } = self.open.remove(index);
        Some((link, addr))
    }

    pub(super) fn close(&mut self, conn: Conn, reason: &str) {
        if let Some((link, _)) = self.take(conn) {
            link.close(reason);
        }
    }

    /// Sends the waiting requests, and returns the next frame of any connection, or why that has ended. Cancel-safe.
    pub(super) async fn next_frame(&mut self) -> (Conn, Result<RawFrame, String>) {
        let waits = self.open.iter_mut().map(|side| Box::pin(side.next_frame()));
        let mut waits: Vec<_> = waits.collect();
        std::future::poll_fn(|context| {
            let mut polled = waits.iter_mut().map(|wait| wait.as_mut().poll(context));
            polled.find(Poll::is_ready).unwrap_or(Poll::Pending)
        })
        .await
    }
}

impl SideConnection {
    async fn next_frame(&mut self) -> (Conn, Result<RawFrame, String>) {
        let link = &mut *self.link;

        // The requests are too short to wait for the server to read them, so nothing is read meanwhile.
        if link.writer.waiting() > 0
            && let Err(error) = link.writer.flush().await
        {
            return (link.conn, Err(error.to_string()));
        }

        let frame = match link.reader.next().await {
            Ok(Some(frame)) => Ok(frame),
            last => Err(link.describe_close(last)),
        };
        (link.conn, frame)
    }
}
