//! Checks planned messages against the cluster's limits, and appends their events to an import log.
//! A *dry run* makes the checks and gives the reports, but has no log and writes nothing.
//!
//! This is the step after `plan.rs`, which compares each message with what is already stored. A
//! *further part* is an extra message that continues an imported one with more text or a file.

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
    /// If the message has a file: the message or further part that is to carry it, and what became
    /// of the file.
    pub file: Option<(Identity, ImportOutcome)>,
    /// Whether the message's text or reactions were corrected.
    pub is_repaired: bool,
    /// How the stored message still differs from the export.
    pub unrepaired: Vec<Unrepaired>,
}

/// Writes one batch of messages.
pub(crate) struct MessageWriter<'a> {
    pub(crate) chat: &'a mut Chat,
    pub(crate) node: &'a mut Node,
    pub(crate) now: Now,
    /// The log that the events are appended to. `None` in a dry run.
    pub(crate) log: Option<&'a mut ImportLog>,
}

impl MessageWriter<'_> {
    /// Adds or repairs one message, as its plan says.
    pub(crate) fn write(&mut self, plan: &MessagePlan) -> ImportReport {
        let message = &plan.message;
        let mut outcome = self.add_unless_skipped(plan);
        let file = match &plan.late_file_part {
            Some(part) => Some((part.message.identity, self.add_unless_skipped(part))),
            None => message.extras.file.as_ref().map(|_| (message.identity, outcome.clone())),
        };

        // If the file is refused, import the text alone, with the file's label in it. That is not
        // done for a further part.
        if matches!(outcome, ImportOutcome::FileRefused(_)) && message.part_of.is_none() {
            let mut text_only = ImportedMessage { text: message.full_text(), ..message.clone() };
            text_only.extras.file = None;
            outcome = self.add(&text_only);
        }

        let mut report = ImportReport { outcome, file, is_repaired: false, unrepaired: Vec::new() };
        if report.outcome == ImportOutcome::Added
            && message.is_thread_only
            && !self.supports_thread_only()
        {
            report.unrepaired.push(Unrepaired::ShownInRoom);
        }

        if let Some(mut repair) = plan.repair.clone() {
            // The stored text may link to the file, so it stays while the file is left out.
            if report.file.as_ref().is_some_and(|(_, file_outcome)| !file_outcome.is_stored()) {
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

    /// Adds a message unless it has to be skipped, and returns what became of it.
    fn add_unless_skipped(&mut self, plan: &MessagePlan) -> ImportOutcome {
        match &plan.skip_reason {
            Some(reason) => reason.clone(),
            // An unreachable server may have deleted the first message. A further part is a
            // message of its own, so that deletion would miss it.
            None if plan.is_late_part && !self.hears_all() && !bug!(LatePartInPartition) => {
                ImportOutcome::ServerUnreachable
            }
            None => self.add(&plan.message),
        }
    }

    /// Whether this server hears from all the others, and also did when the import log began.
    fn hears_all(&self) -> bool {
        self.log.as_ref().is_none_or(|log| log.began_with_all) && self.node.hears_all()
    }

    /// Whether a reply can be stored so that it shows only in its thread. That needs the cluster to
    /// use the Activity feature. For a dry run, it is enough that every server supports the
    /// feature.
    fn supports_thread_only(&self) -> bool {
        let is_dry_run = self.log.is_none();
        activity::has_begun(self.chat)
            || (is_dry_run && self.node.check_feature(ACTIVITY_USED).is_ok())
    }

    /// Returns the message to write, and whether it is written in version 7 of the data format.
    ///
    /// Extensions and notes need that format, so the first such message makes the cluster begin to
    /// use it. If some server doesn't have it yet, the extensions are removed, and the notes are
    /// written in their older form.
    fn choose_format<'m>(
        &mut self,
        message: &'m ImportedMessage,
    ) -> (Cow<'m, ImportedMessage>, bool) {
        let needs_format_7 = !message.extensions.is_empty() || !message.notes.is_empty();
        let is_dry_run = self.log.is_none();
        if !needs_format_7 || is_dry_run {
            return (Cow::Borrowed(message), needs_format_7);
        }

        let has_format_7 = format::begin_format_7(self.chat, self.node, self.now);
        if has_format_7 {
            return (Cow::Borrowed(message), true);
        }
        let plain = ImportedMessage { extensions: Extensions::NONE, ..message.clone() };
        (Cow::Owned(plain), false)
    }

    /// Adds a new message, and returns what became of it.
    fn add(&mut self, message: &ImportedMessage) -> ImportOutcome {
        match self.try_add(message) {
            Ok(()) => ImportOutcome::Added,
            Err(outcome) => outcome,
        }
    }

    /// Checks a new message and appends its events. The error says why it was not added.
    fn try_add(&mut self, message: &ImportedMessage) -> Result<(), ImportOutcome> {
        let Identity { room, account, .. } = message.identity;
        self.check(message)?;
        if let Some(file) = &message.extras.file {
            self.check_file(account, file)?;
        }

        let is_thread_only = message.is_thread_only && self.supports_thread_only();
        let (message, is_format_7) = self.choose_format(message);
        let message = &*message;
        if !message.notes.is_empty() && self.log.is_some() {
            // Older servers can't read notes. They are kept away by the marker that notes share
            // with reminders and scheduled messages, which are called plans there.
            self.chat
                .begin_using_plans(self.node, self.now)
                .map_err(|(_, reason)| ImportOutcome::Invalid(reason.into()))?;
        }

        let access = self.access_changes(room);
        let events = message.events(access, is_thread_only, is_format_7, || self.chat.salts.next());
        self.append(message, events)?;
        if let (Some(log), Some(file)) = (&mut self.log, &message.extras.file) {
            // The file counts towards the quotas even before its message is on disk.
            log.reserve_file(self.node, account, file.stored_bytes());
        }
        Ok(())
    }

    /// Appends the annotations of a repair. The error says why they were not written.
    fn repair(&mut self, message: &ImportedMessage, repair: &Repair) -> Result<(), ImportOutcome> {
        if repair.is_empty() {
            return Ok(());
        }
        self.check(message)?;

        let (message, _) = self.choose_format(message);
        let message = &*message;
        let access = self.access_changes(message.identity.room);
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
        let with_reserved = |author: Option<AccountId>| {
            let reserved = self.log.as_ref().map_or(0, |log| log.reserved_bytes(node, author));
            file.stored_bytes() + reserved
        };
        let added_by_account = with_reserved(Some(account));
        let added_by_all = with_reserved(None);

        // `check_limits` compares one size with both the account's and the cluster's quota. Other
        // accounts' reserved bytes must count only against the cluster's, so they are included only
        // if they exceed that.
        let cluster_bytes = node.broadcast.files.used_bytes(None).saturating_add(added_by_all);
        let exceeds_cluster_quota = cluster_bytes > node.config.limits.cluster_file_bytes;
        let added_bytes = if exceeds_cluster_quota { added_by_all } else { added_by_account };

        // An import gets no extra quota for files in rooms that their author has left.
        let stranded_files = Usage::default();
        check_limits(node, account, stranded_files, file.size, added_bytes)
            .map_err(|(_, reason)| ImportOutcome::FileRefused(reason.into()))
    }

    /// The latest access changes, such as bans, that a server must know before it shows a room's
    /// imported events. They include this server's own changes, because an import log is separate
    /// from the server's own log.
    fn access_changes(&mut self, room: RoomId) -> Vec<EventId> {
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
