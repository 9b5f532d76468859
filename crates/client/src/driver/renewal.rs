//! Keeps a session open when another process on the same device changes the account's password.
//!
//! A session proves who it is with a token. After a password change, the server rejects every token
//! of the old password, because a stolen copy looks the same as the original. But the process that
//! changed the password saves its new token in the account's file.
//!
//! So the driver shows each item from the server to [`Renewal::holds`], which holds a rejection of
//! the token back from the state machine. [`Renewal::resolve`] then watches the file for a short
//! time. If a newer token appears, the session reconnects with it. Otherwise the rejection is
//! passed on.

use std::time::{Duration, Instant};

use chatty_protocol::client::Conn;
use chatty_protocol::features::account::delete::is_deletion;
use chatty_protocol::id::RequestId;
use chatty_protocol::session::{Code, Item, Moving, TokenBytes};
use chatty_protocol::vector::Vector;

use crate::identity::{IdentityFile, supersedes};

/// The request ID in a rejection that concerns the whole session instead of one request.
const WHOLE_SESSION: RequestId = RequestId(0);

/// How long to wait for the other process to save its new token. That process receives the token at
/// the time when the server ends this session, so it should not take long.
const NEW_TOKEN_WAIT: Duration = Duration::from_millis(1500);
/// How often the file is read during that wait.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Follows a session's token, and looks for a newer one in the account's file if it is rejected.
pub(super) struct Renewal {
    file: IdentityFile,
    /// The session's current token.
    token: Vec<u8>,
    /// Whether a server has accepted this session. Before that, a rejection is passed on after a
    /// single look at the file.
    was_attached: bool,
    rejection: Option<HeldRejection>,
}

/// A rejection of the session's token that the state machine has not seen yet.
struct HeldRejection {
    /// The connection on which the rejection arrived.
    conn: Conn,
    item: Item,
    /// When to stop waiting for a newer token.
    deadline: Instant,
}

impl Renewal {
    pub(super) const fn new(file: IdentityFile) -> Self {
        Self { file, token: Vec::new(), was_attached: false, rejection: None }
    }

    /// Records the token that the session uses from now on.
    pub(super) fn note_token(&mut self, token: &[u8]) {
        token.clone_into(&mut self.token);
    }

    /// Processes an item from the server: records a new token, or holds back a rejection of the
    /// current one.
    ///
    /// Returns `true` if a rejection is now held. The caller must then not pass the item to the
    /// state machine, and must call [`Self::resolve`] before it handles further items.
    pub(super) fn holds(&mut self, conn: Conn, item: &Item) -> bool {
        match item {
            Item::Welcome(welcome) => {
                self.was_attached = true;
                self.note_token(&welcome.token);
            }
            Item::Token(token) => self.note_token(&token.token),
            Item::Refused(rejection)
                if rejection.code == Code::BadToken && rejection.request == WHOLE_SESSION =>
            {
                // A deleted account gets no new token.
                let can_renew = self.was_attached && !is_deletion(&rejection.reason);
                let wait = if can_renew { NEW_TOKEN_WAIT } else { Duration::ZERO };
                let deadline = Instant::now() + wait;
                self.rejection = Some(HeldRejection { conn, item: item.clone(), deadline });
            }
            _ => {}
        }
        self.rejection.is_some()
    }

    /// Waits until the file has a newer token or the held rejection's deadline passes. Returns
    /// `None` at once if no rejection is held. Cancel-safe.
    ///
    /// The result is the rejection's connection, and the items to give the state machine as if they
    /// had arrived on it: either the new token and a request to reconnect, or the rejection.
    pub(super) async fn resolve(&mut self) -> Option<(Conn, Vec<Item>)> {
        loop {
            let deadline = self.rejection.as_ref()?.deadline;

            if let Some(token) = self.load_newer_token() {
                let held = self.rejection.take()?;
                // The empty vector leaves the client's cursor as it is.
                let new_token = Item::Token(TokenBytes { token, vector: Vector::new() });
                // A server sends `Leaving` to make its clients reconnect.
                let reconnect = Item::Leaving(Moving { servers: Vec::new() });
                return Some((held.conn, vec![new_token, reconnect]));
            }

            if deadline <= Instant::now() {
                let held = self.rejection.take()?;
                return Some((held.conn, vec![held.item]));
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// The token in the account's file, if the file is readable and its token is from a later login
    /// or password than the session's.
    fn load_newer_token(&self) -> Option<Vec<u8>> {
        let Ok(Some(stored)) = self.file.load() else { return None };
        let token = stored.token();
        supersedes(&token, &self.token).then_some(token)
    }
}
