//! Checks planned messages against the cluster's limits, and appends their events to an import log.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use super::repair::Repair;
use super::{ImportedMessage, MessagePlan, Unrepaired};
use crate::bugs::bug;
use crate::chat::Chat;
use crate::chat::features::timeline::files::check_limits;
use crate::chat::notifications::activity;
use crate::chat::registers::ACTIVITY_USED;
use crate::chat::sessions::messages::format;
use crate::node::Node;
use crate::node::files::Usage;
use crate::node::import_log::ImportLog;
use crate::store::imports::ImportOutcome;
use crate::store::is_before_cutoff;
use crate::types::event::{BODY_BYTES_MAX, Event, Identity};
use crate::types::extension::Extensions;
use crate::types::file::Attachment;
use crate::types::id::{AccountId, EventId, RoomId};
use crate::types::time::{Hlc, Now};

/// What became of a message and its file, or in a dry run what would.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ImportReport {
    /// What became of the message.
    pub outcome: ImportOutcome,
    /// The message or the further part that is to carry its file, and what became of the file.
    pub file: Option<(Identity, ImportOutcome)>,
    /// Whether its text or its reactions were corrected.
    pub is_repaired: bool,
    /// How it still differs from the export.
    pub unrepaired: Vec<Unrepaired>,
}

/// Writes one batch of messages.
pub(crate) struct MessageWriter<'a> {
    pub(crate) chat: &'a mut Chat,
    pub(crate) node: &'a mut Node,
    pub(crate) now: Now,
    /// `None` in a dry run.
    pub(crate) log: Option<&'a mut ImportLog>,
}

impl MessageWriter<'_> {
    pub(crate) fn write(&mut self, plan: &MessagePlan) -> ImportReport {
        let message = &plan.message;
        let mut outcome = self.add_unless_known(plan);
        let file = match &plan.late_file {
            Some(part) => Some((part.message.identity, self.add_unless_known(part))),
            None => message.extras.file.as_ref().map(|_| (message.identity, outcome.clone())),
        };
        if matches!(outcome, ImportOutcome::FileRefused(_)) && message.part_of.is_none() {
            let mut plain = ImportedMessage { text: message.full_text(), ..message.clone() };
            plain.extras.file = None;
            outcome = self.add(&plain).err().unwrap_or(ImportOutcome::Added);
        }

        let mut report = ImportReport { outcome, file, is_repaired: false, unrepaired: Vec::new() };
        if report.outcome == ImportOutcome::Added && message.is_thread_only && !self.has_threads() {
            report.unrepaired.push(Unrepaired::ShownInRoom);
        }

        if let Some(mut repair) = plan.repair.clone() {
            if report.file.as_ref().is_some_and(|(_, file)| !file.is_stored()) {
                repair.keep_text();
            }
            match self.repair(message, &repair) {
                Ok(()) => report.is_repaired = !repair.is_empty(),
                Err(outcome) => report.outcome = outcome,
            }
            report.unrepaired = repair.unrepaired;
        }
        report
    }

    fn add_unless_known(&mut self, plan: &MessagePlan) -> ImportOutcome {
        match &plan.known {
            Some(known) => known.clone(),
            // A further part is a message of its own, so a deletion that arrives later would miss it.
            None if plan.is_late && !self.hears_all() && !bug!(LatePartInPartition) => {
                ImportOutcome::ServerUnreachable
            }
            None => self.add(&plan.message).err().unwrap_or(ImportOutcome::Added),
        }
    }

    fn hears_all(&self) -> bool {
        self.log.as_ref().is_none_or(|log| log.began_with_all) && self.node.hears_all()
    }

    /// Whether all servers can keep a reply in its thread.
    fn has_threads(&self) -> bool {
        activity::has_begun(self.chat)
            || self.log.is_none() && self.node.check_feature(ACTIVITY_USED).is_ok()
    }

    /// A message without what the cluster can't store yet, and whether it is written in format 7.
    fn in_cluster_format<'m>(
        &mut self,
        message: &'m ImportedMessage,
    ) -> (Cow<'m, ImportedMessage>, bool) {
        let is_needed = !message.extensions.is_empty() || !message.notes.is_empty();
        if !is_needed
            || self.log.is_none()
            || format::begin_format_7(self.chat, self.node, self.now)
        {
            return (Cow::Borrowed(message), is_needed);
        }
        (Cow::Owned(ImportedMessage { extensions: Extensions::NONE, ..message.clone() }), false)
    }

    fn add(&mut self, message: &ImportedMessage) -> Result<(), ImportOutcome> {
        let Identity { room, account, .. } = message.identity;
        self.check(message)?;
        message.extras.file.iter().try_for_each(|file| self.check_file(account, file))?;
        let is_thread_only = message.is_thread_only && self.has_threads();
        let (message, is_format_7) = self.in_cluster_format(message);
        let message = &*message;
        if !message.notes.is_empty() && self.log.is_some() {
            self.chat
                .begin_using_plans(self.node, self.now)
                .map_err(|(_, reason)| ImportOutcome::Invalid(reason.into()))?;
        }

        let events = message
            .events(self.access(room), is_thread_only, is_format_7, || self.chat.salts.next());
        self.append(message, events)?;
        if let (Some(log), Some(file)) = (&mut self.log, &message.extras.file) {
            log.reserve_file(self.node, account, file.stored_bytes());
        }
        Ok(())
    }

    fn repair(&mut self, message: &ImportedMessage, repair: &Repair) -> Result<(), ImportOutcome> {
        if repair.is_empty() {
            return Ok(());
        }
        self.check(message)?;
        let message = &*self.in_cluster_format(message).0;
        let access = self.access(message.identity.room);
        let salt = self.chat.salts.next();
        self.append(message, repair.events(message, &access, salt, self.now.wall_ms))
    }

    fn check(&mut self, message: &ImportedMessage) -> Result<(), ImportOutcome> {
        let Identity { room, mid, .. } = message.identity;
        let now = self.now;
        let now_ms = self.node.clock.client_time_ms(now);
        if mid.unix_ms().max(message.edited_ms.unwrap_or(0)) > now_ms && !bug!(FutureImported) {
            return Err(ImportOutcome::Future);
        }

        let age_ms = self.chat.retention_of(self.node, room).age_ms;
        if age_ms > 0 && is_before_cutoff(mid, self.node.expired_upto_ms(now.time, now_ms, age_ms))
        {
            return Err(ImportOutcome::Expired);
        }
        message.validate().map_err(ImportOutcome::Invalid)
    }

    /// Checks the storage limits, counting this import's files whose messages are not on disk yet.
    fn check_file(&self, account: AccountId, file: &Attachment) -> Result<(), ImportOutcome> {
        let node = &*self.node;
        let [own, all] = [Some(account), None].map(|of| {
            file.stored_bytes() + self.log.as_ref().map_or(0, |log| log.reserved_bytes(node, of))
        });
        let total = node.broadcast.files.used_bytes(None).saturating_add(all);
        let bytes = if total > node.config.limits.cluster_file_bytes { all } else { own };
        check_limits(node, account, Usage::default(), file.size, bytes)
            .map_err(|(_, reason)| ImportOutcome::FileRefused(reason.into()))
    }

    /// An import log implies none of the server's own events, so those are named too.
    fn access(&mut self, room: RoomId) -> Vec<EventId> {
        if bug!(ImportUnguarded) {
            return Vec::new();
        }
        self.chat.withheld.newest_changes_except(&self.chat.state, self.node, Some(room), None)
    }

    fn append(&mut self, of: &ImportedMessage, events: Vec<Event>) -> Result<(), ImportOutcome> {
        let invalid = |reason: &str| Err(ImportOutcome::Invalid(reason.into()));
        if events.iter().any(|event| event.body.len() > BODY_BYTES_MAX) {
            return invalid("it is too long with its mentions and its file");
        }
        let Some(log) = &mut self.log else { return Ok(()) };
        if !log.accepts(Hlc::at_ms(of.identity.mid.unix_ms())) {
            return invalid("it is older than the message before it");
        }

        events.into_iter().for_each(|event| log.append(self.node, event));
        Ok(())
    }
}
