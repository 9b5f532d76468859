//! What the scripts do and expect.

use chatty_core::chat::features::timeline::files::{FileTickets, GetFileTickets, SendFile};
use chatty_core::event::Identity;
use chatty_core::id::{EventId, Mid, RequestId};
use chatty_core::session::{Item, Level, Request, Send, Target};
use chatty_core::store::files::FileLookup;
use chatty_core::token::TokenKey;
use chatty_core::types::file::FileState;
use chatty_core::types::file_ticket::FileTicket;

use crate::files::attachment;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::visitors::{Guest, Visitor};
use crate::scenarios::{ScenarioResult, ScenarioStop};

/// The request that sends the message of a file with this many pieces.
pub(super) fn file_request(request: RequestId, mid: Mid, room: &str, pieces: u32) -> Request {
    let file = attachment("scripted", pieces);
    let to = Target::Room(room.into());
    let text = file.text_with("");
    SendFile::request(Send { request, to, mid, text, level: Level::Stored }, None, file)
}

impl ScenarioContext<'_> {
    /// From now on, exactly these servers neither fetch nor delete files.
    pub(super) fn hold_back(&mut self, servers: &[usize]) {
        self.world.files.held_back = servers.to_vec();
    }

    /// Sends a file's message, and waits until it is stored.
    pub(super) fn send_file(
        &mut self,
        by: &Guest,
        room: &str,
        pieces: u32,
    ) -> ScenarioResult<Identity> {
        let mid = self.mid();
        match self.call(by.id, |request| file_request(request, mid, room, pieces))? {
            Item::Sent(sent) => Ok(Identity { room: sent.room, account: by.account, mid }),
            _ => Err(ScenarioStop::Inconclusive),
        }
    }

    /// A new user sends a file's message to a room of their own.
    pub(super) fn new_file(&mut self, n: usize, pieces: u32) -> ScenarioResult<(Guest, Identity)> {
        let author = self.guest(n)?;
        let (_, room) = self.create_room(&author)?;
        self.send_file(&author, &room, pieces).map(|file| (author, file))
    }

    /// Uploads the rest of a file to a server, once that has its message.
    pub(in crate::scenarios) fn upload(&mut self, n: usize, file: Identity) -> ScenarioResult {
        self.eventually("the message arrives", |it| it.file_state(n, file).is_some())?;
        while !self.has_file(n, file) {
            let is_stored = self.world.upload_piece(n, file);
            self.require("a piece is stored", is_stored)?;
        }
        Ok(())
    }

    /// Uploads a new file to a server, which must come to call it replicated.
    pub(super) fn replicate_file(&mut self, n: usize) -> ScenarioResult<Identity> {
        let (_, file) = self.new_file(n, 2)?;
        self.upload(n, file)?;
        self.wait_for_state(n, file, FileState::Replicated).map(|()| file)
    }

    pub(in crate::scenarios) fn file_state(&self, n: usize, file: Identity) -> Option<FileState> {
        self.world.file_state(n, &file)
    }

    pub(in crate::scenarios) fn wait_for_state(
        &mut self,
        n: usize,
        file: Identity,
        state: FileState,
    ) -> ScenarioResult {
        self.eventually(&format!("a file is {state:?}"), |it| it.file_state(n, file) == Some(state))
    }

    /// Requires that a server calls a file only stored, for a second.
    pub(super) fn stays_stored(&mut self, n: usize, file: Identity) -> ScenarioResult {
        self.throughout(1, "a file is only stored", |it| {
            it.file_state(n, file) == Some(FileState::Stored)
        })
    }

    pub(super) fn has_file(&self, n: usize, file: Identity) -> bool {
        self.world.servers[n].disk.has_whole(&file)
    }

    /// The event of a file's message, or of its deletion, on a server's disk.
    pub(super) fn event_of(&self, n: usize, file: Identity) -> ScenarioResult<EventId> {
        match self.world.servers[n].disk.look_up(&file) {
            FileLookup::Live(message, _) => Ok(message.key().event()),
            FileLookup::Deleted(event) => Ok(event),
            FileLookup::Unknown => Err(ScenarioStop::Inconclusive),
        }
    }

    /// Gets a ticket. It must be the visitor's first.
    pub(super) fn ticket(
        &mut self,
        visitor: Visitor,
        file: Identity,
    ) -> ScenarioResult<FileTicket> {
        self.perform(visitor, &GetFileTickets::new(file.room, vec![file.into()]))?;
        let access = self.updates::<FileTickets>(visitor).flat_map(|tickets| tickets.files).next();
        let ticket = access.and_then(|it| FileTicket::open(&it.ticket, &TokenKey::new([1; 32])));
        ticket.ok_or(ScenarioStop::Inconclusive)
    }
}
