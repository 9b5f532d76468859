//! Keeps a session open when another process on the same device changes the account's password.
//!
//! The server rejects every token of the old password, because a stolen copy looks the same as the original. But the
//! process that changed the password saves its new token in the account's file. So the rejection is held back while
//! that file is watched, and the session reconnects with the new token if one appears.

use std::time::{Duration, Instant};

use chatty_protocol::client::Conn;
use chatty_protocol::features::account::delete::is_deletion;
use chatty_protocol::id::RequestId;
use chatty_protocol::session::{Code, Item, Moving, TokenBytes};
use chatty_protocol::vector::Vector;

use crate::identity::{IdentityFile, supersedes};

/// How long the other process may take to save its token. The server answers it when it ends this session.
const WAIT: Duration = Duration::from_millis(1500);
/// How often the file is read meanwhile.
const POLL: Duration = Duration::from_millis(20);

/// Watches the account's file for a newer token.
pub(super) struct Renewal {
    file: IdentityFile,
    /// The session's current token.
    token: Vec<u8>,
    /// Whether a server has accepted this session. Before that, there is no reason to wait.
    was_attached: bool,
    rejection: Option<Rejection>,
}

struct Rejection {
    conn: Conn,
    item: Item,
    deadline: Instant,
}

impl Renewal {
    pub(super) const fn new(file: IdentityFile) -> Self {
        Self { file, token: Vec::new(), was_attached: false, rejection: None }
    }

    pub(super) fn note_token(&mut self, token: &[u8]) {
        token.clone_into(&mut self.token);
    }

    /// Inspects an item from the server. Returns whether it is a rejection, which is held until [`Self::resolve`].
    pub(super) fn holds(&mut self, conn: Conn, item: &Item) -> bool {
        match item {
            Item::Welcome(welcome) => {
                self.was_attached = true;
                self.note_token(&welcome.token);
            }
            Item::Token(token) => self.note_token(&token.token),
            Item::Refused(rejection)
                if rejection.code == Code::BadToken && rejection.request == RequestId(0) =>
            {
                let can_renew = self.was_attached && !is_deletion(&rejection.reason);
                let wait = if can_renew { WAIT } else { Duration::ZERO };
                let deadline = Instant::now() + wait;
                self.rejection = Some(Rejection { conn, item: item.clone(), deadline });
            }
            _ => {}
        }
        self.rejection.is_some()
    }

    /// If a rejection is held, returns what to give the client in its place: a new token and a prompt to reconnect, or
    /// the rejection itself. Cancel-safe.
    pub(super) async fn resolve(&mut self) -> Option<(Conn, Vec<Item>)> {
        loop {
            let deadline = self.rejection.as_ref()?.deadline;
            let stored = self.file.load().ok().flatten().map(|saved| saved.token());
            if let Some(token) = stored.filter(|stored| supersedes(stored, &self.token)) {
                let token = Item::Token(TokenBytes { token, vector: Vector::new() });
                let reconnect = Item::Leaving(Moving { servers: Vec::new() });
                return Some((self.rejection.take()?.conn, vec![token, reconnect]));
            }
            if deadline <= Instant::now() {
                return self.rejection.take().map(|held| (held.conn, vec![held.item]));
            }
            tokio::time::sleep(POLL).await;
        }
    }
}
