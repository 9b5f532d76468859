//! The document through which linked servers request and report purges. It is an announcement, so
//! it is sent on every new link and forgotten when the link ends.

use std::collections::BTreeMap;

use chatty_core::id::ServerName;
use chatty_runtime::links::{AnnouncementWatch, Announcements, Topic};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

/// What a server announces.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct Status {
    /// Whether it is purging or about to. The others postpone their daily purge meanwhile.
    pub(super) is_purging: bool,
    /// What its operator's command is waiting for.
    pub(super) request: Option<Request>,
    /// Its response to the latest request of each server.
    pub(super) responses: BTreeMap<ServerName, Response>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Request {
    /// A random number, which the response repeats.
    pub(super) id: u64,
    /// The server that is to execute it.
    pub(super) server: ServerName,
    pub(super) step: Step,
}

/// All servers finish the first step before any starts the second, because a room's retention is
/// applied by only one of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum Step {
    /// Apply retention, and wait until the linked servers have all deletions known here.
    Prepare,
    /// Erase what is deleted, and rewrite the files.
    Purge,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Response {
    pub(super) id: u64,
    pub(super) outcome: Outcome,
}

/// What a step did, or why deleted text may remain. Both are sentences for the operator.
pub(super) type Outcome = Result<String, String>;

/// The purge status of this server and of the linked ones. Clones share it.
#[derive(Clone)]
pub(crate) struct PurgeBoard {
    pub(super) me: ServerName,
    own: watch::Sender<Status>,
    announcements: Announcements,
}

impl PurgeBoard {
    /// Announces that this server can purge.
    pub(crate) fn new(me: ServerName, announcements: Announcements) -> Self {
        let board = Self { me, own: watch::Sender::default(), announcements };
        board.update(|_| {});
        board
    }

    /// Changes and announces this server's status.
    pub(super) fn update(&self, change: impl FnOnce(&mut Status)) {
        self.own.send_modify(|status| {
            change(status);
            self.announcements.publish(Topic::Purge, status);
        });
    }

    pub(super) fn own(&self) -> Status {
        self.own.borrow().clone()
    }

    /// This server and the linked ones. Older versions have no status.
    pub(super) fn servers(&self) -> BTreeMap<ServerName, Option<Status>> {
        let linked = self.announcements.read(Topic::Purge).into_iter();
        let linked = linked.map(|server| (server.name, server.document));
        linked.chain([(self.me.clone(), Some(self.own()))]).collect()
    }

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
    /// Cancel safe.
    pub(super) async fn changed(&mut self) {
        tokio::select! {
            Ok(()) = self.own.changed() => {}
            () = self.others.changed() => {}
        }
    }
}
