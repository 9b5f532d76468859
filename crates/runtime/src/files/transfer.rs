//! Reads and writes the parts of an attachment for a user or for another server.
//!
//! The caller presents a *ticket*: a sealed token that names its holder and the file's message.
//! Every read, write and poll checks again that the holder still has access.

use std::sync::Arc;
use std::time::Duration;

use chatty_core::event::Identity;
use chatty_core::store::files::FileLookup;
use chatty_core::types::file::{Attachment, FileState, Part};
use chatty_core::types::file_ticket::{Bearer, FileTicket};
use chatty_core::wire::transfer::{
    RefusalCode, STORED_AT_SITE, STORED_WITHOUT_MAJORITY, TransferRefusal, TransferStatus,
};
use tokio::time::{Instant, timeout};

use super::Files;
use super::stored_file::{StoredFile, WriteError};

/// How long a user waits for a part that is on its way.
const READ_WAIT: Duration = Duration::from_secs(20);
/// How long a user waits for a part that comes from another site.
const REMOTE_READ_WAIT: Duration = chatty_net::transfer::STALL_LIMIT.saturating_sub(READ_WAIT);
/// How long a user waits for a part that no server is known to have, while linked ones are asked.
const SEARCH_WAIT: Duration = Duration::from_secs(3);
/// How long another server waits for a part, before it tries elsewhere.
const PEER_WAIT: Duration = Duration::from_secs(2);
/// How long a poll waits for a file to be replicated.
const POLL_WAIT: Duration = Duration::from_secs(2);
/// How often a waiting operation looks at things that don't wake it.
const RECHECK: Duration = Duration::from_millis(250);

/// A file that was opened with a valid ticket.
#[derive(Clone)]
pub struct Transfer {
    files: Files,
    ticket: FileTicket,
    attachment: Arc<Attachment>,
    file: Arc<StoredFile>,
}

pub(super) fn unavailable(reason: impl ToString) -> TransferRefusal {
    TransferRefusal::new(RefusalCode::Unavailable, reason.to_string())
}

pub(super) fn stopping() -> TransferRefusal {
    unavailable("the server is stopping")
}

impl From<WriteError> for TransferRefusal {
    fn from(error: WriteError) -> Self {
        let code = match &error {
            WriteError::Mismatch => RefusalCode::Invalid,
            WriteError::Deleted => RefusalCode::Deleted,
            WriteError::NoSpace => RefusalCode::NoSpace,
            // The sender asks again what is missing.
            WriteError::NoHashes | WriteError::Io(_) => RefusalCode::Unavailable,
        };
        Self::new(code, error.to_string())
    }
}

impl Files {
    /// Opens the file that a sealed ticket is for.
    pub async fn transfer(&self, sealed: &str) -> Result<Transfer, TransferRefusal> {
        let invalid = || TransferRefusal::new(RefusalCode::Forbidden, "this link is not valid");
        let ticket = FileTicket::open(sealed, &self.0.services.token_key).ok_or_else(invalid)?;
        self.authorize(ticket).await
    }

    /// Opens a message's file for the operator's import.
    pub async fn open_for_import(&self, message: Identity) -> Result<Transfer, TransferRefusal> {
        self.authorize(FileTicket::new(Bearer::Server, message, 0)).await
    }

    async fn authorize(&self, ticket: FileTicket) -> Result<Transfer, TransferRefusal> {
        let (lookup, file) = self.open(ticket.message).await.map_err(unavailable)?;
        let message = match &lookup {
            FileLookup::Live(message, _) => Some(message.clone()),
            FileLookup::Deleted(_) | FileLookup::Unknown => None,
        };
        let inbox = &self.0.services.inbox;
        let check = inbox.request(move |replica, now| {
            replica.authorize_transfer(now, &ticket, message.as_ref())
        });
        check.await.ok_or_else(stopping)??;

        match lookup {
            FileLookup::Live(_, attachment) => {
                Ok(Transfer { files: self.clone(), ticket, attachment: attachment.into(), file })
            }
            FileLookup::Deleted(_) => Err(TransferRefusal::new(
                RefusalCode::Deleted,
                "the message was deleted or has expired",
            )),
            FileLookup::Unknown => Err(unavailable("this server does not have the file's message")),
        }
    }

    /// Verifies and stores a part, if the disk has space.
    pub(super) async fn store(
        &self,
        file: Arc<StoredFile>,
        attachment: Arc<Attachment>,
        part: Part,
        bytes: Vec<u8>,
    ) -> Result<(), WriteError> {
        self.blocking(move |files| {
            if files.space() < bytes.len() as u64 {
                return Err(WriteError::NoSpace);
            }
            file.write(&attachment, part, &bytes)
        })
        .await
    }
}

impl Transfer {
    /// What the message says about the file.
    pub fn attachment(&self) -> &Attachment {
        &self.attachment
    }

    async fn reauthorize(&self) -> Result<(), TransferRefusal> {
        let current = self.files.authorize(self.ticket).await?;
        // A sender can give one message ID to two servers with different files, of which one wins.
        if current.attachment != self.attachment {
            return Err(unavailable("the message's file has changed"));
        }
        Ok(())
    }

    /// Whether only servers at other sites hold the file.
    async fn is_elsewhere(&self) -> bool {
        let message = self.ticket.message;
        let inbox = &self.files.0.services.inbox;
        let answer = inbox.request(move |replica, _| replica.files().is_elsewhere(&message)).await;
        answer == Some(true)
    }

    /// Why a file that is stored here won't be replicated soon, if it won't.
    pub(crate) async fn replication_delay(&self) -> Option<&'static str> {
        let inbox = &self.files.0.services.inbox;
        let delay = inbox.request(|replica, _| {
            if replica.members().may_be_away(&replica.members().me) {
                Some(STORED_AT_SITE)
            } else if !replica.has_quorum() {
                Some(STORED_WITHOUT_MAJORITY)
            } else {
                None
            }
        });
        delay.await?
    }

    /// Reads a verified part. If it is missing or damaged here, waits while it is fetched.
    pub async fn read(&self, part: Part) -> Result<Vec<u8>, TransferRefusal> {
        if self.attachment.part_len(part).is_none() {
            return Err(TransferRefusal::new(RefusalCode::Invalid, "the file has no such part"));
        }

        let started = Instant::now();
        let mut missing = self.file.missing();
        loop {
            self.reauthorize().await?;
            let file = self.file.clone();
            let attachment = self.attachment.clone();
            let read = self.files.blocking(move |_| file.read(&attachment, part)).await;
            if let Some(bytes) = read.map_err(unavailable)? {
                return Ok(bytes);
            }

            self.check_wait(started.elapsed()).await?;
            if self.ticket.bearer != Bearer::Server {
                self.file.prioritize(part);
                // If the queue is full, the next round asks again.
                let _ = self.files.0.demands.try_send(self.ticket.message);
            }
            let _ = timeout(RECHECK, missing.wait_for(|missing| !missing.contains(&part))).await;
        }
    }

    /// Fails if the reader has waited long enough for a missing part.
    async fn check_wait(&self, waited: Duration) -> Result<(), TransferRefusal> {
        if self.ticket.bearer == Bearer::Server {
            if waited >= PEER_WAIT {
                return Err(unavailable("this server lacks that part of the file"));
            }
            return Ok(());
        }

        if waited >= SEARCH_WAIT && self.status().await?.state == FileState::Incomplete {
            let reason = "the upload was not finished, or the servers that have the file are down";
            return Err(TransferRefusal::new(RefusalCode::Incomplete, reason));
        }
        if waited >= READ_WAIT && (waited >= REMOTE_READ_WAIT || !self.is_elsewhere().await) {
            return Err(unavailable("the file has not reached this server yet"));
        }
        Ok(())
    }

    /// Verifies and stores a part, which only the message's author may do. The part is durable once
    /// the file is whole.
    pub async fn write(&self, part: Part, bytes: Vec<u8>) -> Result<(), TransferRefusal> {
        let message = self.ticket.message;
        if !matches!(self.ticket.bearer, Bearer::User(account, _) if account == message.account) {
            return Err(TransferRefusal::new(
                RefusalCode::Forbidden,
                "only its sender can upload a file",
            ));
        }
        self.store(part, bytes).await
    }

    /// Like [`Self::write`], for a caller that may act as the author.
    pub async fn store(&self, part: Part, bytes: Vec<u8>) -> Result<(), TransferRefusal> {
        let message = self.ticket.message;
        self.reauthorize().await?;
        self.files.store(self.file.clone(), self.attachment.clone(), part, bytes).await?;

        let inbox = &self.files.0.services.inbox;
        inbox.submit(move |replica, now| replica.on_file_upload(now, &message));
        Ok(())
    }

    /// What this server lacks, and how far the file has got.
    pub async fn status(&self) -> Result<TransferStatus, TransferRefusal> {
        let missing = self.file.missing().borrow().iter().copied().collect();
        let inbox = &self.files.0.services.inbox;
        let message = self.ticket.message;
        let state = inbox.request(move |replica, now| replica.file_state(now, &message)).await;
        let (state, replicas) = state.ok_or_else(stopping)?.unwrap_or((FileState::Incomplete, 0));
        Ok(TransferStatus { missing, state, replicas: u16::try_from(replicas).unwrap_or(u16::MAX) })
    }

    /// Like [`Self::status`], but if nothing is missing here, first waits briefly for the file to
    /// be replicated.
    pub async fn poll(&self) -> Result<TransferStatus, TransferRefusal> {
        self.reauthorize().await?;
        let started = Instant::now();
        let inbox = &self.files.0.services.inbox;
        let mut ledger = self.files.0.services.ledger.clone();
        loop {
            ledger.mark_unchanged();
            let status = self.status().await?;
            let is_settled = status.state == FileState::Replicated || !status.missing.is_empty();
            if is_settled
                || started.elapsed() >= POLL_WAIT
                || inbox.request(|replica, _| replica.has_quorum()).await == Some(false)
            {
                return Ok(status);
            }
            let _ = timeout(RECHECK, ledger.changed()).await;
        }
    }
}
