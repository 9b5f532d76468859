//! The interface between this crate and the server that runs it.
//!
//! This crate does no I/O. For each IRC connection, the server supplies a [`Host`], which connects
//! it to two parties: the IRC *client*, and a gateway *session* on the server. The crate waits for
//! an [`Input`] from either party, writes lines to the client, and submits requests to the session.
//!
//! The items that a session receives arrive as [`Delivery`] values, which many connections share.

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
use chatty_protocol::session::{ErrorReason, Item, RawUpdate, Request};

use crate::messages::Post;

/// The settings of an IRC listener, which apply to all of its connections.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The name that the server's own lines give as their sender. Like a host name, it has a dot
    /// and no spaces.
    pub server_name: String,
    /// The name of the chat.
    pub network: String,
    /// The server's version.
    pub version: &'static str,
    /// Whether clients can connect without logging in, and register.
    pub allows_guests: bool,
    /// Whether the listener uses TLS.
    pub uses_tls: bool,
    /// The address of the web app, if there is one. Links to files start with it.
    pub web_address: Option<String>,
}

/// An item from the server, with the details that are needed to show it on IRC. It is prepared once
/// for all connections that receive the item.
#[derive(Debug)]
pub struct Delivery {
    pub(crate) item: Item,
    /// What the item shows in conversations, such as a message or a reaction. A page of history has
    /// many posts, and an item such as a mode change has none.
    pub(crate) posts: Vec<Post>,
    /// The user whom an item without posts refers to, if its IRC line needs their details.
    user: Option<User>,
}

impl Delivery {
    /// Prepares an item. A connection can't look up users itself, so `look_up_user` is called now
    /// for those that the item refers to.
    pub fn new(item: Item, look_up_user: impl Fn(AccountId) -> User) -> Self {
        let posts = Post::all_of(&item, &look_up_user);
        let account = match &item {
            // An event that is not a message, such as a kick.
            Item::Event(shown) if posts.is_empty() => Some(shown.line.event.actor),
            // The acknowledgement of a direct message, whose recipient may be away.
            Item::Sent(sent) => sent.to,
            Item::Fact(update) => account_in_update(update),
            _ => None,
        };
        Self { item, posts, user: account.map(look_up_user) }
    }

    /// The details of the user with this account, if they were looked up for this item.
    pub(crate) fn user(&self, account: AccountId) -> Option<&User> {
        self.user.as_ref().filter(|user| user.account == account)
    }
}

/// The user whose details are needed to show an update: the one who changed a mode, the one who
/// sent an invitation, or the other user of a direct conversation that was read.
fn account_in_update(update: &RawUpdate) -> Option<AccountId> {
    if let Some(ModeChanged { by: (account, _), .. }) = ModeChanged::read(update) {
        return Some(account);
    }
    if let Some(UserInvited { by: (account, _), .. }) = UserInvited::read(update) {
        return Some(account);
    }
    ReadTimeChanged::read(update)?.peer
}

/// Something that has happened to a connection, as [`Host::next`] reports it.
#[derive(Debug)]
pub enum Input {
    /// The client sent these bytes.
    Bytes(Vec<u8>),
    /// The session received these items.
    Deliveries(Arc<[Delivery]>),
    /// The deadline that was given to [`Host::next`] has passed.
    Timeout,
    /// The client has closed the connection, or it was lost.
    Disconnected,
    /// The server is ending the session or the connection, for this reason.
    Ended(String),
}

/// The error of writing to a client whose connection is gone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Disconnected;

/// The server's rejection of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rejection {
    /// The machine-readable reason.
    pub why: ErrorReason,
    /// The explanation for the user.
    pub reason: String,
    /// How many milliseconds to wait before trying again, or 0 if a retry would not help.
    pub retry_ms: u32,
}

/// The I/O of one connection: its client, and at most one session with the server.
pub trait Host: Send {
    /// Waits for the next input. The input is [`Input::Timeout`] once [`Self::elapsed`] reaches
    /// `deadline`. If `reads` is false, nothing is read from the client.
    ///
    /// A call also tells the host that the deliveries from the previous call have been handled.
    fn next(&mut self, reads: bool, deadline: Duration) -> impl Future<Output = Input> + Send;

    /// Writes complete lines to the client.
    fn write(&mut self, lines: Vec<u8>) -> impl Future<Output = Result<(), Disconnected>> + Send;

    /// Writes what is pending, and lets the client see the end of the connection. What the client
    /// has sent until then can still be read. By default, the client only sees the end afterwards.
    fn end_output(&mut self) -> impl Future<Output = ()> + Send {
        std::future::ready(())
    }

    /// Opens a session, after closing the current one.
    fn open_session(&mut self) -> impl Future<Output = Result<(), Rejection>> + Send;

    /// Closes the current session, if any. This causes no [`Input::Ended`].
    fn close_session(&mut self);

    /// Sends a request in the current session. If the session has ended, [`Self::next`] reports
    /// that.
    fn submit(&mut self, request: Request) -> impl Future<Output = ()> + Send;

    /// Logs in, using a separate session.
    fn log_in(&mut self, login: Login) -> impl Future<Output = Result<LoggedIn, Rejection>> + Send;

    /// The fingerprint of the client's TLS certificate, if the client has proved that it holds one.
    fn certificate(&self) -> Option<Fingerprint>;

    /// Logs in to the account called `name` with the client's TLS certificate. Returns `None`
    /// unless the client has a certificate that the account has added.
    fn log_in_with_certificate(
        &mut self,
        name: String,
    ) -> impl Future<Output = Option<LoggedIn>> + Send;

    /// The time since the connection began.
    fn elapsed(&self) -> Duration;

    /// Draws an unpredictable number.
    fn random(&mut self) -> u128;
}
