//! File transfers of native clients and other servers, over QUIC or TCP.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use chatty_core::types::file::FileState;
use chatty_core::wire::transfer::{
    PartData, RefusalCode, TransferRefusal, TransferRequest, TransferResponse,
};
use chatty_net::Connection;
use chatty_net::transfer::Responder;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::address_limit::{AddressLimiter, AddressPermit};
use crate::files::{Files, Transfer};
use crate::transport::close::{self, DONE, FULL};

/// The maximum number of connections for transfers. Each buffers up to 4 MiB.
const CONNECTIONS_MAX: usize = 256;
/// The maximum number of those from one address.
const ADDRESS_CONNECTIONS_MAX: usize = 64;
/// The time to present a ticket, after connecting or after the connection's last transfer.
const OPEN_LIMIT: Duration = Duration::from_secs(10);
const BUSY: &str = "the server is busy with other file transfers";

/// Admits and serves transfers. Clones share the limits.
#[derive(Clone)]
pub struct Transfers {
    files: Files,
    connections: Arc<Semaphore>,
    addresses: AddressLimiter,
}

impl Transfers {
    pub fn new(files: Files) -> Self {
        let connections = Arc::new(Semaphore::new(CONNECTIONS_MAX));
        Self { files, connections, addresses: AddressLimiter::new(ADDRESS_CONNECTIONS_MAX) }
    }

    /// The files that it serves.
    pub const fn files(&self) -> &Files {
        &self.files
    }

    fn acquire(&self, from: IpAddr) -> Option<(OwnedSemaphorePermit, AddressPermit)> {
        self.connections.clone().try_acquire_owned().ok().zip(self.addresses.acquire(from))
    }

    /// Starts serving a QUIC connection, which has a stream for each file.
    pub(crate) fn spawn_quic(&self, connection: Connection) {
        let Some(permit) = self.acquire(connection.remote_address().ip()) else {
            return close::close(&connection, FULL, BUSY);
        };

        let files = self.files.clone();
        self.files.runtime().spawn(async move {
            let _permit = permit;
            let mut streams = JoinSet::new();
            loop {
                tokio::select! {
                    accepted = connection.accept_bi() => {
                        let Ok((to, from)) = accepted else { return };
                        streams.spawn(serve(files.clone(), Responder::new(from, to)));
                    }
                    // Without a valid ticket, a connection can't hold its permit.
                    Some(ended) = streams.join_next() => if !matches!(ended, Ok(true)) && streams.is_empty() {
                        break;
                    },
                    () = tokio::time::sleep(OPEN_LIMIT), if streams.is_empty() => break,
                }
            }
            close::close(&connection, DONE, "no file is being transferred");
        });
    }

    /// Starts serving a TCP connection, which is for one file.
    pub fn spawn_tcp(&self, mut stream: Responder, from: IpAddr) {
        let permit = self.acquire(from);
        let files = self.files.clone();
        self.files.runtime().spawn(async move {
            if let Some(_permit) = permit {
                serve(files, stream).await;
            } else {
                refuse(&mut stream, TransferRefusal::new(RefusalCode::Unavailable, BUSY)).await;
                stream.close().await;
            }
        });
    }
}

/// Serves one stream to its end. Returns whether its ticket was genuine.
async fn serve(files: Files, mut stream: Responder) -> bool {
    let Ok(Ok(TransferRequest::Open(ticket))) = timeout(OPEN_LIMIT, stream.receive()).await else {
        return false;
    };

    let served = async { respond(&files.transfer(&ticket).await?, &mut stream).await }.await;
    let is_genuine = !matches!(served, Err(TransferRefusal { code: RefusalCode::Forbidden, .. }));
    if let Err(refusal) = served {
        refuse(&mut stream, refusal).await;
    }
    stream.close().await;
    is_genuine
}

/// Handles requests in order, until the stream ends or one is refused.
async fn respond(transfer: &Transfer, stream: &mut Responder) -> Result<(), TransferRefusal> {
    let mut response = Some(TransferResponse::Status(transfer.status().await?));
    loop {
        if let Some(response) = response
            && stream.send(&response).await.is_err()
        {
            return Ok(());
        }

        let Ok(request) = stream.receive().await else { return Ok(()) };
        response = match request {
            TransferRequest::Put(PartData { part, bytes }) => {
                transfer.write(part, bytes).await.map(|()| None)?
            }
            TransferRequest::Get(part) => {
                Some(TransferResponse::Data(PartData { part, bytes: transfer.read(part).await? }))
            }
            TransferRequest::Poll(()) => {
                let status = transfer.poll().await?;
                if status.state == FileState::Stored
                    && status.missing.is_empty()
                    && let Some(reason) = transfer.replication_delay().await
                {
                    // The requester may be gone.
                    let _ = stream.send(&TransferResponse::Status(status)).await;
                    return Err(TransferRefusal::new(RefusalCode::Unavailable, reason));
                }
                Some(TransferResponse::Status(status))
            }
            TransferRequest::Open(_) => {
                return Err(TransferRefusal::new(RefusalCode::Invalid, "a stream is for one file"));
            }
        };
    }
}

async fn refuse(stream: &mut Responder, refusal: TransferRefusal) {
    // The requester may be gone.
    let _ = stream.send(&TransferResponse::Refused(refusal)).await;
}
