//! Clients over QUIC. The client opens one bidirectional stream, which carries requests one way and
//! items the other, framed as between servers.

use std::time::Duration;

use chatty_net::endpoint::shrink_send_window;
use chatty_net::{Connection, FrameWriter};

use super::sessions::{Session, SessionOptions, Sessions};
use crate::transport::close::{self, DONE, PROTOCOL};
use crate::transport::own_waker::with_own_waker;

/// Time to open the stream after connecting.
const OPEN_LIMIT: Duration = Duration::from_secs(10);
/// From one address, clients beyond this many get smaller send buffers.
const FULL_WINDOW_CLIENTS: usize = 256;

/// Serves a client until its connection ends.
pub(crate) async fn serve(sessions: Sessions, connection: Connection) {
    let from = connection.remote_address().ip();
    let permit = match sessions.acquire(from) {
        Ok(permit) => permit,
        Err(full) => return close::close(&connection, full.code, &full.reason),
    };
    if permit.address.nth > FULL_WINDOW_CLIENTS {
        shrink_send_window(&connection);
    }

    let opened = tokio::time::timeout(OPEN_LIMIT, connection.accept_bi()).await;
    let (to, stream) = match opened {
        Ok(Ok(streams)) => streams,
        Ok(Err(_)) => return,
        Err(_) => return close::close(&connection, PROTOCOL, "no stream was opened"),
    };
    let options =
        SessionOptions { source: sessions.native_source(Some(from)), ..SessionOptions::default() };
    let Some(session): Option<Session> = sessions.open(options).await else { return };
    tokio::spawn(write(session.clone(), FrameWriter::new(to), connection.clone()));

    let ended = session.read(stream, options).await;
    close::close(&connection, ended.code, &ended.reason);
    session.end().await;
}

/// Writes items until the connection ends or the session is closed, and then closes it.
async fn write(session: Session, mut to: FrameWriter, connection: Connection) {
    let all = async {
        session.queue.write(&mut to, |cost| session.on_sent(cost)).await;
        let mut stream = to.into_stream();
        // If it is closed already, there is nothing to wait for.
        if stream.finish().is_ok() {
            let _ = stream.stopped().await;
        }
    };

    let closed = with_own_waker(async {
        tokio::select! {
            () = session.wait_closed() => {}
            _ = connection.closed() => {}
        }
    });
    tokio::select! {
        () = all => {}
        () = closed => {}
    }
    close::close(&connection, DONE, "the session is closed");
}
