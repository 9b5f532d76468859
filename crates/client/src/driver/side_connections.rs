//! The driver's side connections: those that are open in addition to the session's connection.
//!
//! The state machine dials them while it looks for a better server, which is a nearer one or one
//! that is part of a majority. It may send a request on such a connection, and then either hangs up
//! or attaches there. If it attaches, the driver takes the connection out of [`SideConnections`]
//! and makes it the session's.
//!
//! A [`Conn`] is the number by which the state machine refers to a connection.

use std::task::Poll;

use chatty_net::RawFrame;
use chatty_protocol::client::Conn;

use super::connection::ServerConnection;

/// The side connections. Usually there are none.
#[derive(Default)]
pub(super) struct SideConnections {
    open: Vec<SideConnection>,
}

/// An open connection that does not carry the session.
struct SideConnection {
    connection: Box<ServerConnection>,
    /// The server's address, as it was dialled.
    addr: String,
}

impl SideConnections {
    pub(super) fn add(&mut self, connection: Box<ServerConnection>, addr: String) {
        self.open.push(SideConnection { connection, addr });
    }

    pub(super) fn get_mut(&mut self, conn: Conn) -> Option<&mut ServerConnection> {
        self.open
            .iter_mut()
            .map(|side| &mut *side.connection)
            .find(|connection| connection.conn == conn)
    }

    /// Removes a connection without closing it. Returns it together with the server's address.
    pub(super) fn take(&mut self, conn: Conn) -> Option<(Box<ServerConnection>, String)> {
        let index = self.open.iter().position(|side| side.connection.conn == conn)?;
        let SideConnection { connection, addr } = self.open.remove(index);
        Some((connection, addr))
    }

    /// Removes and closes a connection, if it is a side connection.
    pub(super) fn close(&mut self, conn: Conn, reason: &str) {
        if let Some((connection, _)) = self.take(conn) {
            connection.close(reason);
        }
    }

    /// Sends the queued requests of all connections, and waits for a frame on any of them. Returns
    /// that connection's number, and either the frame or the reason why the connection has ended.
    ///
    /// Without connections, this waits forever. Cancel-safe.
    pub(super) async fn next_frame(&mut self) -> (Conn, Result<RawFrame, String>) {
        let mut futures: Vec<_> =
            self.open.iter_mut().map(|side| Box::pin(side.next_frame())).collect();

        // This is `select!` for a list of futures: the first one that is ready wins.
        std::future::poll_fn(|context| {
            for future in &mut futures {
                if let Poll::Ready(result) = future.as_mut().poll(context) {
                    return Poll::Ready(result);
                }
            }
            Poll::Pending
        })
        .await
    }
}

impl SideConnection {
    /// Like [`SideConnections::next_frame`], for this connection alone.
    async fn next_frame(&mut self) -> (Conn, Result<RawFrame, String>) {
        let connection = &mut *self.connection;

        // Nothing is read during the flush. That is safe, because the requests are so short that
        // the flush never has to wait for the server to read them.
        let has_queued_requests = connection.writer.waiting() > 0;
        let flushed = if has_queued_requests { connection.writer.flush().await } else { Ok(()) };
        if let Err(error) = flushed {
            return (connection.conn, Err(error.to_string()));
        }

        let frame = match connection.reader.next().await {
            Ok(Some(frame)) => Ok(frame),
            end_or_error => Err(connection.describe_close(end_or_error)),
        };
        (connection.conn, frame)
    }
}
