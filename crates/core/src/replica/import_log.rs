//! Lets the driver, which does the replica's I/O, import messages from another chat.
//!
//! Imported messages keep their original times. Timestamps only increase within a log, so each
//! import writes a log of its own, the [`ImportLog`]. The driver takes these steps:
//!
//! 1. It calls [`Replica::begin_import`] to get that log.
//! 2. It waits until [`Replica::check_stored`] succeeds for [`Replica::held_events`], so that the
//!    other servers have everything that was written so far.
//! 3. It passes the messages to [`Replica::import_messages`], oldest first. Each is described by a
//!    [`MessagePlan`].
//! 4. It waits again as in step 2.
//!
//! A log is *forked* if two different events have the same number in it, as happens when a server's
//! machine is cloned. Such a log can't be replicated.

use chatty_protocol::features::admin::audit::AuditAction;

use super::Replica;
use crate::chat::author::Author;
use crate::chat::features::admin::audit::Draft;
use crate::chat::import::messages::{ImportReport, MessagePlan, MessageWriter};
use crate::chat::registers::IMPORTS_USED;
use crate::chat::state::Refusal;
use crate::chat::{Chat, registers};
use crate::node::Unwritable;
use crate::node::import_log::ImportLog;
use crate::types::id::{AccountId, RequestId, RoomId, ServerName};
use crate::types::time::{Hlc, Now};
use crate::types::vector::Vector;
use crate::wire::session::ServerState;

/// Why an import can't proceed now. Nothing was written.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ImportBlocked {
    /// This server's disk is behind. Try again.
    Disk,
    /// These linked servers are behind. Try again.
    Servers(Vec<ServerName>),
    /// A majority of the voters can't be reached, or lacks some events. That may be temporary.
    Quorum,
    /// The import must end, for this reason.
    Refused(String),
}

impl Replica {
    /// Starts an import, and returns the log for its messages.
    ///
    /// The cluster's first import also writes a *marker*: a register whose existence keeps older
    /// servers away from the cluster and its data. They would deliver imported messages as new.
    ///
    /// # Errors
    /// [`Self::check_import`] fails, this disk lacks imported events, or a marker can't be written.
    pub fn begin_import(&mut self, now: Now) -> Result<ImportLog, ImportBlocked> {
        let now = self.node.tick(now);
        self.check_import()?;
        let Self { node, chat } = self;

        // An earlier import on another server may have written messages that this disk lacks.
        // Both lags count the peers' events that are missing here, but `lag` omits imported ones.
        let lacks_imported_events = node.broadcast.lag_with_imports() > node.broadcast.lag();
        if lacks_imported_events {
            return Err(ImportBlocked::Disk);
        }

        // No user is the author of the markers.
        let nobody = AccountId::new(0);
        let refused = |(_, reason): Refusal| ImportBlocked::Refused(reason.into());
        if !chat.state.has(registers::imports_used()) {
            let by = Author::without_session(nobody);
            let marker = registers::imports_used();
            chat.write_change(node, now, by, marker, &()).map_err(refused)?;
        }

        // Imported replies, reactions and files need a marker of their own.
        chat.begin_using_annotations(node, now, nobody).map_err(refused)?;

        // No client request causes the audit record, so it has no change ID and no timestamp to
        // follow.
        let change_id = None;
        let nothing_seen = Hlc::default();
        let record = Draft::by_operator(AuditAction::ImportStarted);
        record.write(&chat.state, node, now, change_id, nothing_seen);
        Ok(ImportLog::new(node))
    }

    /// Checks that this server can import now.
    ///
    /// # Errors
    /// This server is stopping, is behind, has no quorum or can't write. Or another server is too
    /// old for imports.
    pub fn check_import(&self) -> Result<(), ImportBlocked> {
        let node = &self.node;
        let state = node.reported_state();
        if state == ServerState::Stopping {
            return Err(ImportBlocked::Refused("the server is stopping".into()));
        }
        if state == ServerState::CatchingUp || node.writable() == Err(Unwritable::Behind) {
            return Err(ImportBlocked::Disk);
        }
        if !node.has_quorum() {
            return Err(ImportBlocked::Quorum);
        }

        // No client is waiting for the rejection, so its request ID is a placeholder.
        Chat::check_writable(node, RequestId(0)).map_err(|rejection| {
            let (_, reason) = Refusal::from(rejection);
            ImportBlocked::Refused(reason.into())
        })?;
        node.check_feature(IMPORTS_USED).map_err(|reason| ImportBlocked::Refused(reason.into()))
    }

    /// The events that this server has, whether or not they are on its disk yet. Forked logs are
    /// left out, because they can't be replicated. The events written to `import` are always
    /// included.
    pub fn held_events(&self, import: Option<&ImportLog>) -> Vector {
        let broadcast = &self.node.broadcast;
        let held = broadcast.held();
        let mut events: Vector =
            held.iter().filter(|(log, _)| !broadcast.is_forked(*log)).collect();
        if let Some(log) = import {
            events.join(&log.written());
        }
        events
    }

    /// Checks that `events` are on this server's disk, on the disks of the linked servers, and
    /// replicated.
    ///
    /// # Errors
    /// The events are not stored everywhere yet, or never will be because their log is forked.
    pub fn check_stored(&self, events: &Vector) -> Result<(), ImportBlocked> {
        let broadcast = &self.node.broadcast;

        // Don't wait for servers without a vote at other sites. They fetch an import only at the
        // speed of their link.
        let mut behind = self.servers_behind(events);
        behind.retain(|name| self.members().relies_on(name));

        if events.iter().any(|(log, _)| broadcast.is_forked(log)) {
            Err(ImportBlocked::Refused("a server is running twice (its machine was cloned)".into()))
        } else if !broadcast.durable().covers_all(events) {
            Err(ImportBlocked::Disk)
        } else if !behind.is_empty() {
            Err(ImportBlocked::Servers(behind))
        } else if broadcast.not_replicated(events) > 0 {
            Err(ImportBlocked::Quorum)
        } else {
            Ok(())
        }
    }

    /// Writes `messages`, which must be sorted oldest first, to `log`, and returns the outcome of
    /// each. If `log` is `None`, this is a dry run that only returns what the outcomes would be.
    ///
    /// # Errors
    /// The import is too far ahead of some server's disk, or [`Self::check_import`] fails.
    pub fn import_messages(
        &mut self,
        now: Now,
        log: Option<&mut ImportLog>,
        messages: &[MessagePlan],
    ) -> Result<Vec<ImportReport>, ImportBlocked> {
        let now = self.node.tick(now);
        if let Some(log) = &log {
            self.check_import()?;
            // Only the log's newest events may still be in transit. All earlier ones are *due*.
            self.check_stored(&log.due())?;
        }

        let Self { node, chat } = self;
        let mut writer = MessageWriter { chat, node, now, log };
        Ok(messages.iter().map(|plan| writer.write(plan)).collect())
    }

    /// How many more messages fit in a room before its retention policy removes the oldest. Returns
    /// `None` if the policy does not limit their number.
    pub fn retention_capacity(&self, room: RoomId) -> Option<u64> {
        let limit = self.chat.retention_of(&self.node, room).messages;
        let is_unlimited = limit == 0;
        if is_unlimited {
            return None;
        }

        let stored_messages = self.chat.state.sum(room).messages;
        Some(limit.saturating_sub(stored_messages))
    }
}
