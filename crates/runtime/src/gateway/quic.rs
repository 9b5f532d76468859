//! Serves a chat client that has connected over QUIC.
//!
//! The client opens one bidirectional stream, which carries its requests in one direction and the
//! server's items in the other. One task reads the requests, and a second writes the items. The
//! task that ends first closes the connection, which ends the other.

use std::time::Duration;

use chatty_net::endpoint::shrink_send_window;
use chatty_net::{Connection, FrameWriter};

use super::sessions::{Session, SessionOptions, Sessions};
use crate::transport::close::{self, DONE, PROTOCOL};
use crate::transport::own_waker::with_own_waker;

/// How long a client has to open its stream after connecting.
const OPEN_LIMIT: Duration = Duration::from_secs(10);
/// How many clients from one address get the full send window. Further ones get a smaller window,
/// because their buffers together could take gigabytes.
const FULL_WINDOW_CLIENTS: usize = 256;

/// Serves a client until its connection ends.
pub(crate) async fn serve(sessions: Sessions, connection: Connection) {
    let address = connection.remote_address().ip();
    let permit = match sessions.acquire(address) {
        Ok(permit) => permit,
        Err(full) => return close::close(&connection, full.code, &full.reason),
    };
    // This client is the `nth` from its address.
    if permit.address.nth > FULL_WINDOW_CLIENTS {
        shrink_send_window(&connection);
    }

    let opened = tokio::time::timeout(OPEN_LIMIT, connection.accept_bi()).await;
    let (send_stream, receive_stream) = match opened {
        Ok(Ok(streams)) => streams,
        Ok(Err(_connection_lost)) => return,
        Err(_timed_out) => return close::close(&connection, PROTOCOL, "no stream was opened"),
    };

    let source = sessions.native_source(Some(address));
    let options = SessionOptions { source, ..SessionOptions::default() };
    // `open` fails only if the server is stopping.
    let Some(session): Option<Session> = sessions.open(options).await else { return };
    tokio::spawn(write_items(session.clone(), FrameWriter::new(send_stream), connection.clone()));

    let ended = session.read(receive_stream, options).await;
    close::close(&connection, ended.code, &ended.reason);
    session.end().await;
}

/// Writes the session's items until the session or the connection ends. Then closes the connection.
async fn write_items(session: Session, mut writer: FrameWriter, connection: Connection) {
    let all_sent = async {
        // This returns when the queue is finished and empty, or when the stream fails.
        session.queue.write(&mut writer, |cost| session.on_sent(cost)).await;

        // Wait until the client has received everything, unless the stream is closed already.
        let mut stream = writer.into_stream();
        if stream.finish().is_ok() {
            let _ = stream.stopped().await;
        }
    };

    // With its own waker, this future is not polled again for every item that is written.
    let closed = with_own_waker(async {
        tokio::select! {
            () = session.wait_closed() => {}
            _ = connection.closed() => {}
        }
    });
    tokio::select! {
        () = all_sent => {}
        () = closed => {}
    }
    close::close(&connection, DONE, "the session is closed");
}
