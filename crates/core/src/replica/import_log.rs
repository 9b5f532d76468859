//! Lets the driver, which does the replica's I/O, import messages from another chat.
//!
//! The driver calls [`Replica::begin_import`], and waits until the servers have
//! [stored](Replica::check_stored) the [events so far](Replica::held_events). It then
//! passes a [`MessagePlan`] of each message to
//! [`Replica::import_messages`], oldest first, and finally waits until those are stored.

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
    /// A majority of the servers is not reachable. That may pass.
    Quorum,
    /// The import must end, for this reason.
    Refused(String),
}

impl Replica {
    /// Starts an import log. The first import writes a marker that keeps older servers away from
    /// the cluster and its data, because they would deliver its messages as new.
    ///
    /// # Errors
    /// This server can't write, or another is too old.
    pub fn begin_import(&mut self, now: Now) -> Result<ImportLog, ImportBlocked> {
        let now = self.node.tick(now);
        self.check_import()?;
        let Self { node, chat } = self;
        // An earlier run on another server may have written messages that this disk lacks.
        if node.broadcast.lag_with_imports() > node.broadcast.lag() {
            return Err(ImportBlocked::Disk);
        }

        let nobody = AccountId::new(0);
        let refused = |(_, reason): Refusal| ImportBlocked::Refused(reason.into());
        if !chat.state.has(registers::imports_used()) {
            let by = Author::without_session(nobody);
            let marker = registers::imports_used();
            chat.write_change(node, now, by, marker, &()).map_err(refused)?;
        }

        chat.begin_using_annotations(node, now, nobody).map_err(refused)?;
        Draft::by_operator(AuditAction::ImportStarted).write(
            &chat.state,
            node,
            now,
            None,
            Hlc::default(),
        );
        Ok(ImportLog::new(node))
    }

    /// Checks that this server can import now.
    ///
    /// # Errors
    /// This server is stopping, behind, without a quorum or unable to write, or another is too old.
    pub fn check_import(&self) -> Result<(), ImportBlocked> {
        let node = &self.node;
        match node.reported_state() {
            ServerState::Stopping => {
                return Err(ImportBlocked::Refused("the server is stopping".into()));
            }
            ServerState::CatchingUp => return Err(ImportBlocked::Disk),
            _ if node.writable() == Err(Unwritable::Behind) => return Err(ImportBlocked::Disk),
            _ if !node.has_quorum() => return Err(ImportBlocked::Quorum),
            _ => {}
        }

        Chat::check_writable(node, RequestId(0)).map_err(|rejection| {
            let (_, reason) = Refusal::from(rejection);
            ImportBlocked::Refused(reason.into())
        })?;
        node.check_feature(IMPORTS_USED).map_err(|reason| ImportBlocked::Refused(reason.into()))
    }

    /// The events that this server holds, except those of other logs that are forked and so can't
    /// be copied.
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

    /// Checks that these events are on this disk, on those of all linked servers and on a quorum.
    ///
    /// # Errors
    /// The events are not stored everywhere yet, or never will be because their log is forked.
    pub fn check_stored(&self, events: &Vector) -> Result<(), ImportBlocked> {
        let broadcast = &self.node.broadcast;
        let mut behind = self.servers_behind(events);
        // Don't wait for a remote site, which fetches an import only at the speed of its link.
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

    /// Writes messages to an import log, oldest first, and returns the outcome of each. Without a
    /// log, it only returns what the outcomes would be.
    ///
    /// # Errors
    /// The import is too far ahead of a server, or can't go on.
    pub fn import_messages(
        &mut self,
        now: Now,
        log: Option<&mut ImportLog>,
        messages: &[MessagePlan],
    ) -> Result<Vec<ImportReport>, ImportBlocked> {
        let now = self.node.tick(now);
        if let Some(log) = &log {
            self.check_import()?;
            self.check_stored(&log.due())?;
        }

        let Self { node, chat } = self;
        let mut writer = MessageWriter { chat, node, now, log };
        Ok(messages.iter().map(|plan| writer.write(plan)).collect())
    }

    /// How many more messages a room retains, if its policy limits their number.
    pub fn retention_capacity(&self, room: RoomId) -> Option<u64> {
        let limit = self.chat.retention_of(&self.node, room).messages;
        if limit == 0 {
            return None;
        }
        Some(limit.saturating_sub(self.chat.state.sum(room).messages))
    }
}
