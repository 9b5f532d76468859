//! Checks planned messages against the cluster's limits, and appends their events to an import log.
//!
//! This is the step after `plan.rs`, which compares each message with what is already stored. A
//! "further part" is an extra message that continues an imported one with more text or a file.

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
    /// Adds or repairs one message, as its plan says.
    pub(crate) fn write(&mut self, plan: &MessagePlan) -> ImportReport {
        let message = &plan.message;
        let mut outcome = self.add_unless_known(plan);
        let file = match &plan.late_file {
            Some(part) => Some((part.message.identity, self.add_unless_known(part))),
            None => message.extras.file.as_ref().map(|_| (message.identity, outcome.clone())),
        };

        // If the file is refused, import the text alone, with the file's label in it.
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

    /// Adds a message, unless its plan already knows the outcome.
    fn add_unless_known(&mut self, plan: &MessagePlan) -> ImportOutcome {
        match &plan.known {
            Some(known) => known.clone(),
            // An unreachable server may have deleted the original message. A further part is a
            // message of its own, so that deletion would miss it.
            None if plan.is_late && !self.hears_all() && !bug!(LatePartInPartition) => {
                ImportOutcome::ServerUnreachable
            }
            None => self.add(&plan.message).err().unwrap_or(ImportOutcome::Added),
        }
    }

    /// Whether this server hears from all the others, and also did when the import log began.
    fn hears_all(&self) -> bool {
        self.log.as_ref().is_none_or(|log| log.began_with_all) && self.node.hears_all()
    }

    /// Whether all servers can keep a reply in its thread.
    fn has_threads(&self) -> bool {
        let is_dry_run = self.log.is_none();
        activity::has_begun(self.chat)
            || (is_dry_run && self.node.check_feature(ACTIVITY_USED).is_ok())
    }

    /// Returns the message to write, and whether it is written in format 7. Extensions and notes
    /// need that format, so the extensions are removed if some server doesn't have it yet.
    fn in_cluster_format<'m>(
        &mut self,
        message: &'m ImportedMessage,
    ) -> (Cow<'m, ImportedMessage>, bool) {
        let needs_format_7 = !message.extensions.is_empty() || !message.notes.is_empty();
        let is_dry_run = self.log.is_none();
        if !needs_format_7 || is_dry_run || format::begin_format_7(self.chat, self.node, self.now) {
            return (Cow::Borrowed(message), needs_format_7);
        }

        let plain = ImportedMessage { extensions: Extensions::NONE, ..message.clone() };
        (Cow::Owned(plain), false)
    }

    fn add(&mut self, message: &ImportedMessage) -> Result<(), ImportOutcome> {
        let Identity { room, account, .. } = message.identity;
        self.check(message)?;
        if let Some(file) = &message.extras.file {
            self.check_file(account, file)?;
        }

        let is_thread_only = message.is_thread_only && self.has_threads();
        let (message, is_format_7) = self.in_cluster_format(message);
        let message = &*message;
        if !message.notes.is_empty() && self.log.is_some() {
            self.chat
                .begin_using_plans(self.node, self.now)
                .map_err(|(_, reason)| ImportOutcome::Invalid(reason.into()))?;
        }

        let access = self.access(room);
        let events = message.events(access, is_thread_only, is_format_7, || self.chat.salts.next());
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

    /// Checks that a message is valid, not from the future, and within its room's retention.
    fn check(&mut self, message: &ImportedMessage) -> Result<(), ImportOutcome> {
        let Identity { room, mid, .. } = message.identity;
        let now = self.now;
        let now_ms = self.node.clock.client_time_ms(now);
        let last_changed_ms = mid.unix_ms().max(message.edited_ms.unwrap_or(0));
        if last_changed_ms > now_ms && !bug!(FutureImported) {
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

        // `check_limits` compares one size with both the account's and the cluster's quota. Other
        // accounts' reserved bytes must count only against the cluster's.
        let total = node.broadcast.files.used_bytes(None).saturating_add(all);
        let bytes = if total > node.config.limits.cluster_file_bytes { all } else { own };
        check_limits(node, account, Usage::default(), file.size, bytes)
            .map_err(|(_, reason)| ImportOutcome::FileRefused(reason.into()))
    }

    /// The latest access changes that a room's imported events must name. They include this
    /// server's own changes, because an import log is separate from the server's own log.
    fn access(&mut self, room: RoomId) -> Vec<EventId> {
        if bug!(ImportUnguarded) {
            return Vec::new();
        }
        self.chat.withheld.newest_changes_except(&self.chat.state, self.node, Some(room), None)
    }

    /// Appends a message's events to the import log. A dry run only checks their size.
    fn append(
        &mut self,
        message: &ImportedMessage,
        events: Vec<Event>,
    ) -> Result<(), ImportOutcome> {
        let invalid = |reason: &str| Err(ImportOutcome::Invalid(reason.into()));
        if events.iter().any(|event| event.body.len() > BODY_BYTES_MAX) {
            return invalid("it is too long with its mentions and its file");
        }
        let Some(log) = &mut self.log else { return Ok(()) };
        if !log.accepts(Hlc::at_ms(message.identity.mid.unix_ms())) {
            return invalid("it is older than the message before it");
        }

        for event in events {
            log.append(self.node, event);
        }
        Ok(())
    }
}
