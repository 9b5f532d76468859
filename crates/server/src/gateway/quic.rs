//! Clients over QUIC. The client opens one bidirectional stream, which carries requests one way and
//! items the other, framed as between servers.

use std::time::Duration;

use chatty_net::endpoint::crowd;
use chatty_net::{Connection, FrameWriter};

use super::sessions::{Session, Sessions, Terms};
use crate::close::{self, DONE, PROTOCOL};

/// Time to open the stream after connecting.
const OPEN_LIMIT: Duration = Duration::from_secs(10);
/// From one address, clients beyond this many get smaller send buffers.
const ROOMY: usize = 256;

/// Serves a client until its connection ends.
pub(crate) async fn serve(sessions: Sessions, connection: Connection) {
    let from = connection.remote_address().ip();
    let place = match sessions.place(from) {
        Ok(place) => place,
        Err(full) => return close::close(&connection, full.code, &full.why),
    };
    if place.here.nth > ROOMY {
        crowd(&connection);
    }
    let opened = tokio::time::timeout(OPEN_LIMIT, connection.accept_bi()).await;
    let (to, stream) = match opened {
        Ok(Ok(streams)) => streams,
        Ok(Err(_)) => return,
        Err(_) => return close::close(&connection, PROTOCOL, "no stream was opened"),
    };
    let terms = Terms { came: sessions.by_program(Some(from)), ..Terms::default() };
    let Some(session) = sessions.begin(terms).await else { return };
    tokio::spawn(write(session.clone(), FrameWriter::new(to), connection.clone()));
    let ended = session.read(stream, terms).await;
    close::close(&connection, ended.code, &ended.why);
    session.end().await;
}

/// Writes items until the connection ends or the session is closed, and then closes it.
async fn write(session: Session, mut to: FrameWriter, connection: Connection) {
    let all = async {
        session.queue.write(&mut to, |cost| session.left(cost)).await;
        let mut stream = to.into_stream();
        // If it is closed already, there is nothing to wait for.
        if stream.finish().is_ok() {
            let _ = stream.stopped().await;
        }
    };
    tokio::select! {
        () = all => {}
        () = session.is_over() => {}
        _ = connection.closed() => {}
    }
    close::close(&connection, DONE, "the session is closed");
}
