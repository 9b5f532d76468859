//! How linked servers request and report purges, which remove deleted text from their files.
//!
//! Each server publishes one [`Status`] as an *announcement*: a document that it sends on every new
//! link and after every change, and that the peer forgets when the link ends. The [`PurgeBoard`]
//! shows the statuses of this server and of all linked ones.
//!
//! For example, if the operator runs `chatty-server purge` on s1, then s1 puts a [`Request`] for s2
//! into its own status. s2 sees the request, executes it, and puts a [`Response`] for s1 into its
//! own status.

use std::collections::BTreeMap;

use chatty_core::id::ServerName;
use chatty_runtime::links::{AnnouncementWatch, Announcements, Topic};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

/// What a server announces about purging.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Status {
    /// Whether the server is purging or about to. The others postpone their scheduled purges.
    pub(super) is_purging: bool,
    /// The request for which a `chatty-server purge` on this server is waiting, if there is one.
    pub(super) request: Option<Request>,
    /// The server's latest response to each server that has sent it a request.
    pub(super) responses: BTreeMap<ServerName, Response>,
}

/// Asks one server to execute one step of a purge.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Request {
    /// A random number, which the response repeats.
    pub(super) id: u64,
    /// The server that is to execute the step.
    pub(super) server: ServerName,
    pub(super) step: Step,
}

/// One of the two steps of a purge. All servers finish the first step before any starts the second,
/// because only one server decides which messages of a room have expired, and all need the result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Step {
    /// Expire the messages that are past their retention. Then wait until the linked servers have
    /// all deletions that the executing server knows of.
    Prepare,
    /// Erase what is deleted, and rewrite the files.
    Purge,
}

/// A server's report that it has executed a [`Request`].
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Response {
    /// The ID of the request.
    pub(super) id: u64,
    pub(super) outcome: Outcome,
}

/// The result of a step, as text for the operator. `Ok` says what the step did, and `Err` says why
/// deleted text may remain.
pub(super) type Outcome = Result<String, String>;

/// The purge statuses of this server and of the linked ones. Clones share them.
#[derive(Clone)]
pub(crate) struct PurgeBoard {
    /// This server's name.
    pub(super) me: ServerName,
    /// This server's status.
    own: watch::Sender<Status>,
    /// Sends this server's status to the linked servers, and holds theirs.
    announcements: Announcements,
}

impl PurgeBoard {
    /// Creates the board, and announces an idle status. That tells the peers that this server is
    /// new enough to purge.
    pub(crate) fn new(me: ServerName, announcements: Announcements) -> Self {
        let board = Self { me, own: watch::Sender::default(), announcements };
        board.update(|_unchanged| {});
        board
    }

    /// Changes and announces this server's status.
    pub(super) fn update(&self, change: impl FnOnce(&mut Status)) {
        self.own.send_modify(|status| {
            change(status);
            self.announcements.publish(Topic::Purge, status);
        });
    }

    pub(super) fn own_status(&self) -> Status {
        self.own.borrow().clone()
    }

    /// Returns a copy of the status of this server and of each linked one. The value is `None` for
    /// a server that has announced none, because its link is new or its version cannot purge.
    pub(super) fn statuses(&self) -> BTreeMap<ServerName, Option<Status>> {
        let linked = self.announcements.read(Topic::Purge).into_iter();
        let linked = linked.map(|server| (server.name, server.document));
        linked.chain([(self.me.clone(), Some(self.own_status()))]).collect()
    }

    /// Starts watching the board for changes.
    pub(super) fn watch(&self) -> BoardWatch {
        BoardWatch { own: self.own.subscribe(), others: self.announcements.watch() }
    }
}

/// Waits for changes of the links and of any server's status.
pub(super) struct BoardWatch {
    own: watch::Receiver<Status>,
    others: AnnouncementWatch,
}

impl BoardWatch {
    /// Waits until a link comes or goes, or a status changes. This is cancel safe.
    pub(super) async fn changed(&mut self) {
        tokio::select! {
            Ok(()) = self.own.changed() => {}
            () = self.others.changed() => {}
        }
    }
}
