//! An import as the server's driver performs it, and what the scripts expect of one.

use std::time::Duration;

use chatty_core::chat::imported_messages::{ImportReport, ImportedMessage, MessagePlan};
use chatty_core::event::Identity;
use chatty_core::id::{AccountId, EventId, Mid, RoomId};
use chatty_core::node::import_log::ImportLog;
use chatty_core::replica::{ImportBlocked, Replica};
use chatty_core::session::Line;
use chatty_core::store::imports::ImportOutcome;
use chatty_core::store::{Query, Rows};
use chatty_core::time::{Key, Now};
use chatty_core::types::message::Reply;

use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;

/// The number of events of each message: an edit, a reaction and the message.
pub(super) const EVENTS_PER_MESSAGE: u64 = 3;
const RETRY_INTERVAL: Duration = Duration::from_millis(4);
/// How often a blocked step is tried before the script fails.
const TRIES: usize = 5000;

/// One run of an import.
pub(in crate::scenarios) struct Import {
    server: usize,
    log: ImportLog,
}

impl Import {
    /// Messages with an edit and a reaction each, two per millisecond, which reply to the first.
    pub(in crate::scenarios) fn archive(
        room: RoomId,
        from_ms: u64,
        count: u64,
    ) -> Vec<ImportedMessage> {
        let account = AccountId::imported("simulation", "ann");
        let identity =
            |nth: u64| Identity { room, account, mid: Mid::at(from_ms + nth / 2, nth.into()) };
        let message = |nth: u64| {
            let mut message =
                ImportedMessage::new(identity(nth), "ann".into(), format!("old {nth}"));
            message.rank = (nth % 2 * EVENTS_PER_MESSAGE) as u16;
            message.edited_ms = Some(message.identity.mid.unix_ms());
            message.reactions = vec![(account, "ann".into(), "👍".into())];
            message.extras.reply = (nth > 0).then(|| Reply::to(identity(0).into(), None));
            message
        };
        (0..count).map(message).collect()
    }

    /// The last event that it has written.
    pub(super) fn last_event(&self) -> Option<EventId> {
        self.log.written().iter().map(|(log, seq)| EventId { log, seq }).next()
    }
}

impl ScenarioContext<'_> {
    fn call_replica<T>(
        &mut self,
        n: usize,
        step: impl FnOnce(&mut Replica, Now) -> Result<T, ImportBlocked>,
    ) -> Result<T, ImportBlocked> {
        let now = self.world.now_of(n);
        let stopped = || ImportBlocked::Refused("the server has stopped".into());
        let result = step(self.world.servers[n].replica.as_mut().ok_or_else(stopped)?, now);
        self.world.tick_soon(n);
        result
    }

    fn retry<T>(
        &mut self,
        mut step: impl FnMut(&mut Self) -> Result<T, ImportBlocked>,
    ) -> ScenarioResult<T> {
        for _ in 0..TRIES {
            match step(self) {
                Ok(done) => return Ok(done),
                Err(ImportBlocked::Refused(reason)) => return Err(self.violation(reason)),
                Err(_) => self.advance(RETRY_INTERVAL)?,
            }
        }
        Err(self.violation("an import is blocked".into()))
    }

    pub(super) fn begin_import(&mut self, server: usize) -> ScenarioResult<Import> {
        let log = self.retry(|context| context.call_replica(server, Replica::begin_import))?;
        let import = Import { server, log };
        self.sync_import(&import).map(|()| import)
    }

    /// Waits until all linked servers have what the import has written.
    pub(super) fn sync_import(&mut self, Import { server, log }: &Import) -> ScenarioResult {
        let events =
            self.retry(|it| it.call_replica(*server, |it, _| Ok(it.held_events(Some(log)))))?;
        self.retry(|context| {
            context.call_replica(*server, |replica, _| replica.check_stored(&events))
        })
    }

    fn try_write(
        &mut self,
        Import { server, log }: &mut Import,
        message: &ImportedMessage,
        is_repair: bool,
    ) -> Result<ImportReport, ImportBlocked> {
        let plan = MessagePlan::new(&*self.world.servers[*server].disk, message.clone(), is_repair);
        let batch = [plan.map_err(|_| ImportBlocked::Disk)?];
        let reports =
            self.call_replica(*server, |it, now| it.import_messages(now, Some(log), &batch));
        reports.map(|mut reports| reports.remove(0))
    }

    /// Passes one message to the server.
    pub(super) fn try_import(
        &mut self,
        import: &mut Import,
        message: &ImportedMessage,
    ) -> Result<ImportOutcome, ImportBlocked> {
        self.try_write(import, message, false).map(|report| report.outcome)
    }

    /// Runs a whole repair, and returns how many messages it has corrected.
    pub(super) fn repair_import(
        &mut self,
        server: usize,
        messages: &[ImportedMessage],
    ) -> ScenarioResult<usize> {
        let mut import = self.begin_import(server)?;
        let mut repaired = 0;
        for message in messages {
            let report = self.retry(|context| context.try_write(&mut import, message, true))?;
            repaired += usize::from(report.is_repaired);
        }
        self.sync_import(&import).map(|()| repaired)
    }

    /// Passes messages to the server, and returns how many it has added.
    pub(super) fn continue_import(
        &mut self,
        import: &mut Import,
        messages: &[ImportedMessage],
    ) -> ScenarioResult<usize> {
        let mut added = 0;
        for message in messages {
            let outcome = self.retry(|context| context.try_import(import, message))?;
            added += usize::from(outcome == ImportOutcome::Added);
        }
        Ok(added)
    }

    /// Runs a whole import, and returns how many messages it has added.
    pub(in crate::scenarios) fn import(
        &mut self,
        server: usize,
        messages: &[ImportedMessage],
    ) -> ScenarioResult<usize> {
        let mut import = self.begin_import(server)?;
        let added = self.continue_import(&mut import, messages)?;
        self.sync_import(&import).map(|()| added)
    }

    /// Requires that these servers come to have exactly these messages in their room: in order, at
    /// their original times, and with all annotations.
    pub(super) fn expect_imported(
        &mut self,
        servers: &[usize],
        messages: &[ImportedMessage],
    ) -> ScenarioResult {
        let is_whole = |(nth, (entry, message)): (usize, (&Line, &ImportedMessage))| {
            let state = entry.event.details().annotations.unwrap_or_default();
            let replies = if nth == 0 { messages.len() - 1 } else { 0 };
            entry.identity() == Some(message.identity)
                && entry.origin.is_import()
                && entry.key().hlc.ms() == message.identity.mid.unix_ms()
                && (state.edit.is_some(), state.reactions.len()) == (true, 1)
                && state.replies as usize == replies
        };

        let room = messages[0].identity.room;
        let limit = messages.len() + 1;
        let has_all = |context: &Self, n: usize| {
            let disk = &context.world.servers[n].disk;
            let query = || Query::Page { room, before: Key::MAX, limit, within: disk.within() };
            disk.timeline(room).len() == messages.len()
                && matches!(disk.read(&query()), Rows::Page(entries, _)
                    if entries.iter().zip(messages).enumerate().all(is_whole))
        };
        self.eventually("the servers have each imported message once, and whole", |context| {
            servers.iter().all(|n| has_all(context, *n))
        })
    }
}
