//! What the translator needs from the server that runs it.

use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::features::FeatureUpdate as _;
use chatty_protocol::features::account::certificate::Fingerprint;
use chatty_protocol::features::account::login::{LoggedIn, Login};
use chatty_protocol::features::account::positions::ReadTimeChanged;
use chatty_protocol::features::members::lookup::User;
use chatty_protocol::features::room::entry::UserInvited;
use chatty_protocol::features::room::modes::ModeChanged;
use chatty_protocol::id::AccountId;
use chatty_protocol::session::{ErrorReason, Item, Request};

use crate::messages::Post;

/// A listener's settings, which its clients see.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The source of the server's lines. Like a host name, it has a dot and no spaces.
    pub server_name: String,
    /// The name of the chat.
    pub network: String,
    /// The server's version.
    pub version: &'static str,
    /// Whether clients can connect without logging in, and register.
    pub allows_guests: bool,
    /// Whether the listener uses TLS.
    pub uses_tls: bool,
    /// The address of the web app, which links to files start with, if there is one.
    pub web_address: Option<String>,
}

/// An item of a session, prepared once for all connections that receive it.
#[derive(Debug)]
pub struct Delivery {
    pub(crate) item: Item,
    /// What it shows in conversations.
    pub(crate) posts: Vec<Post>,
    /// Otherwise, the user whom it is from or about.
    user: Option<User>,
}

impl Delivery {
    /// Wraps an item. `user` describes an account.
    pub fn new(item: Item, user: impl Fn(AccountId) -> User) -> Self {
        let posts = Post::all_of(&item, &user);
        let account = match &item {
            Item::Event(shown) if posts.is_empty() => Some(shown.line.event.actor),
            Item::Sent(sent) => sent.to,
            Item::Fact(update) => (ModeChanged::read(update).map(|changed| changed.by.0))
                .or_else(|| Some(UserInvited::read(update)?.by.0))
                .or_else(|| ReadTimeChanged::read(update)?.peer),
            _ => None,
        };
        Self { item, posts, user: account.map(user) }
    }

    /// Describes a user, if the item is from or about them.
    pub(crate) fn user(&self, account: AccountId) -> Option<&User> {
        self.user.as_ref().filter(|user| user.account == account)
    }
}

/// Something that happened to a connection.
#[derive(Debug)]
pub enum Input {
    /// The client sent these bytes.
    Bytes(Vec<u8>),
    /// The session received these items.
    Deliveries(Arc<[Delivery]>),
    /// The deadline has passed.
    Timeout,
    /// The client has closed the connection, or it was lost.
    Disconnected,
    /// The server is ending the session or the connection, for this reason.
    Ended(String),
}

/// The client can't be written to any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Disconnected;

/// Why a request failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejection {
    /// The machine-readable reason.
    pub why: ErrorReason,
    /// The message for the user.
    pub reason: String,
    /// When to try again, or 0 if that would not help.
    pub retry_ms: u32,
}

/// The I/O of one connection: its client, and at most one session with the server.
pub trait Host: Send {
    /// Waits for the next input, until [`Self::elapsed`] reaches the deadline. Reads from the client
    /// only if `reads` is set. A call also means that the previous deliveries have been handled.
    fn next(&mut self, reads: bool, deadline: Duration) -> impl Future<Output = Input> + Send;

    /// Writes complete lines to the client.
    fn write(&mut self, lines: Vec<u8>) -> impl Future<Output = Result<(), Disconnected>> + Send;

    /// Opens a session, after closing the current one.
    fn open_session(&mut self) -> impl Future<Output = Result<(), Rejection>> + Send;

    /// Closes the current session, if any, without an [`Input::Ended`].
    fn close_session(&mut self);

    /// Sends a request in the current session. If that has ended, [`Self::next`] reports it.
    fn submit(&mut self, request: Request) -> impl Future<Output = ()> + Send;

    /// Logs in, using a separate session.
    fn log_in(&mut self, login: Login) -> impl Future<Output = Result<LoggedIn, Rejection>> + Send;

    /// The client's TLS certificate, if it has proved that it holds one.
    fn certificate(&self) -> Option<Fingerprint>;

    /// Logs in with that certificate, if the account with this name has added it.
    fn log_in_with_certificate(
        &mut self,
        name: String,
    ) -> impl Future<Output = Option<LoggedIn>> + Send;

    /// The time since the connection began.
    fn elapsed(&self) -> Duration;

    /// Unpredictable bits.
    fn random(&mut self) -> u128;
}
