//! The user's uploads, from the check of the limits until the file is replicated.

use std::sync::Arc;

use chatty_protocol::client::{Failure, Ticket};
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::files::CheckUpload;
use chatty_protocol::session::Code;
use chatty_protocol::types::file::Attachment;
use chatty_protocol::types::strings::hex;

use crate::conversations::Conversations;
use crate::conversations::send_options::SendOptions;
use crate::conversations::timeline::RawEntry;
use crate::files::Files;
use crate::messages::actions::change_in;
use crate::messages::{Messages, link};
use crate::model::{
    ConversationId, EntryId, EntryKind, FileStatus, PreparedFile, RequestStatus, Upload,
    UploadCheck, UploadId, UploadReport,
};
use crate::requests::RequestPurpose;
use crate::requests::messages::{Change, MessageRequest};
use crate::session::Session;
use crate::tr;
use crate::translation::translate;

/// The maximum number of unfinished uploads, and of remembered checks.
const UPLOADS_MAX: usize = 100;

/// Where a message goes, and what it replies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Destination {
    pub(crate) conv: ConversationId,
    pub(crate) options: SendOptions,
}

/// The unfinished uploads and the latest checks, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Uploads {
    pending: Vec<PendingUpload>,
    checks: Vec<UploadCheck>,
}

#[derive(Clone, Debug)]
struct PendingUpload {
    id: UploadId,
    file: Arc<Attachment>,
    conv: ConversationId,
    stage: Stage,
    sent_bytes: u64,
    error: Option<String>,
    /// Whether to delete its message as soon as that is stored. The outbox can't withdraw one.
    is_cancelled: bool,
}

/// How far an upload's message has got.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    /// It is in the outbox, or has failed.
    Unsent(Ticket, EntryId),
    Stored(Identity),
}

impl PendingUpload {
    const fn message(&self) -> Option<Identity> {
        match self.stage {
            Stage::Stored(message) => Some(message),
            Stage::Unsent(..) => None,
        }
    }

    fn is_shown_as(&self, entry: EntryId) -> bool {
        matches!(self.stage, Stage::Unsent(_, own) if own == entry)
    }
}

impl Uploads {
    pub(crate) fn checks(&self) -> &[UploadCheck] {
        &self.checks
    }

    pub(crate) fn is_full(&self) -> bool {
        self.pending.len() >= UPLOADS_MAX
    }

    pub(super) fn messages(&self) -> impl Iterator<Item = Identity> {
        self.pending.iter().filter_map(PendingUpload::message)
    }

    fn get_mut(&mut self, id: UploadId) -> Option<&mut PendingUpload> {
        self.pending.iter_mut().find(|upload| upload.id == id)
    }

    fn sent_with(&mut self, ticket: Ticket) -> Option<&mut PendingUpload> {
        self.pending
            .iter_mut()
            .find(|upload| matches!(upload.stage, Stage::Unsent(own, _) if own == ticket))
    }

    fn add(&mut self, id: EntryId, conv: ConversationId, file: Arc<Attachment>, stage: Stage) {
        let id = UploadId(id.0);
        let error = None;
        let is_cancelled = false;
        self.pending.push(PendingUpload {
            id,
            file,
            conv,
            stage,
            sent_bytes: 0,
            error,
            is_cancelled,
        });
    }

    /// Tracks an outgoing message if it has a file. A message that is sent again keeps its upload.
    pub(crate) fn on_outgoing(&mut self, conv: ConversationId, ticket: Ticket, entry: &RawEntry) {
        let Some(file) = &entry.file else { return };
        let stage = Stage::Unsent(ticket, entry.id);
        match self.pending.iter_mut().find(|upload| Arc::ptr_eq(&upload.file, file)) {
            Some(upload) => (upload.stage, upload.error) = (stage, None),
            None => self.add(entry.id, conv, file.clone(), stage),
        }
    }

    pub(crate) fn on_message_stored(&mut self, ticket: Ticket, message: Identity) {
        if let Some(upload) = self.sent_with(ticket) {
            upload.stage = Stage::Stored(message);
        }
    }

    /// Stops the upload of a stored message that has become an outgoing one again.
    pub(crate) fn revert_stored(
        &mut self,
        message: Identity,
        ticket: Ticket,
        entry: &mut RawEntry,
    ) {
        let upload = self.pending.iter_mut().find(|upload| upload.message() == Some(message));
        let Some(upload) = upload else { return };
        upload.stage = Stage::Unsent(ticket, entry.id);
        upload.sent_bytes = 0;

        // A retry finds its upload by this pointer, which the server's echo has replaced.
        entry.file = Some(upload.file.clone());
    }

    pub(crate) fn on_message_failed(&mut self, ticket: Ticket, failure: &Failure) {
        if let Some(upload) = self.sent_with(ticket) {
            upload.error = Some(translate(&failure));
        }
    }

    pub(crate) fn correct_conversation(&mut self, from: ConversationId, to: ConversationId) {
        self.pending
            .iter_mut()
            .filter(|upload| upload.conv == from)
            .for_each(|upload| upload.conv = to);
    }

    pub(crate) fn on_checked(&mut self, size: u64, failure: Option<&Failure>) {
        if let Some(check) = self.checks.iter_mut().find(|check| check.size == size) {
            check.status = match failure {
                Some(Failure::Refused(code, reason)) if *code != Code::Busy => {
                    RequestStatus::Failed(reason.clone())
                }
                _ => RequestStatus::Done,
            };
        }
    }
}

impl Files {
    /// The user's unfinished uploads, oldest first.
    pub(crate) fn render_uploads(&self) -> Vec<Upload> {
        let listed = self.uploads.pending.iter().filter(|upload| !upload.is_cancelled);
        listed.map(|upload| self.render_upload(upload)).collect()
    }

    pub(super) fn upload_of(&self, entry: EntryId, message: Option<Identity>) -> Option<Upload> {
        let is_match = |upload: &&PendingUpload| {
            upload.is_shown_as(entry) || (message.is_some() && upload.message() == message)
        };
        self.uploads.pending.iter().find(is_match).map(|upload| self.render_upload(upload))
    }

    fn render_upload(&self, upload: &PendingUpload) -> Upload {
        Upload {
            id: upload.id,
            name: upload.file.name.clone(),
            size: upload.file.size,
            hash: hex::encode(&upload.file.hash),
            link: upload.message().map(link::format),
            ticket: self.tickets.get(upload.message()).0,
            sent_bytes: upload.sent_bytes,
            error: upload.error.clone(),
        }
    }

    pub(crate) fn check_upload(
        &mut self,
        size: u64,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        let checks = &mut self.uploads.checks;
        checks.retain(|check| check.size != size);
        if checks.len() >= UPLOADS_MAX {
            checks.remove(0);
        }

        checks.push(UploadCheck { size, status: RequestStatus::Pending });
        let purpose = RequestPurpose::Messages(MessageRequest::CheckUpload(size));
        session.request_feature(
            conversations.active_id().unwrap_or_default(),
            purpose,
            &CheckUpload::new(size),
        );
    }

    /// The user's loaded message with this file, if its upload was interrupted.
    pub(crate) fn unfinished_copy(
        &self,
        conv: ConversationId,
        file: &Attachment,
        caption: &str,
        conversations: &Conversations,
        session: &Session,
    ) -> Option<Identity> {
        conversations.get(&conv)?.timeline.newest_first().find_map(|entry| {
            let is_same = entry.file.as_deref() == Some(file)
                && (caption.is_empty() || caption == entry.text);
            let own =
                entry.message().filter(|message| is_same && message.author == session.me())?;
            let shown = self.render(conv, entry, session)?;
            let is_interrupted = match shown.state {
                FileStatus::Uploading => shown.upload.is_none(),
                state => state == FileStatus::Incomplete,
            };
            is_interrupted.then(|| session.identity(conv, own))
        })
    }

    pub(crate) fn resume_upload(
        &mut self,
        link: &str,
        file: &PreparedFile,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        if let Some(message) = link::parse(link).filter(|message| message.account == session.me())
            && let Some(file) = file.to_attachment()
            && !self.uploads.is_full()
        {
            self.resume(
                conversations.in_room(message.room, session).unwrap_or_default(),
                message,
                file,
                conversations,
            );
        }
    }

    pub(crate) fn resume(
        &mut self,
        conv: ConversationId,
        message: Identity,
        file: Attachment,
        conversations: &mut Conversations,
    ) {
        let id = conversations.next_entry_id();
        match self.uploads.pending.iter_mut().find(|upload| upload.message() == Some(message)) {
            Some(upload) => upload.error = None,
            None => self.uploads.add(id, conv, Arc::new(file), Stage::Stored(message)),
        }
        self.tickets.check();
    }

    pub(crate) fn report_upload(
        &mut self,
        id: UploadId,
        report: UploadReport,
        conversations: &mut Conversations,
        session: &Session,
    ) {
        let Some(upload) = self.uploads.get_mut(id) else { return };
        match report {
            UploadReport::Progress(bytes) => upload.sent_bytes = bytes.min(upload.file.size),
            UploadReport::Failed(reason) => {
                let text = tr!(
                    "view-upload-failed",
                    "The upload of {name} failed: {reason}",
                    name = upload.file.name,
                    reason
                );
                upload.error = Some(reason);

                // Its own conversation shows the error with the file.
                if conversations.active_id() != Some(upload.conv) {
                    conversations.show_in_active(EntryKind::Error, text, session);
                }
            }
            UploadReport::Replicated => {
                if let Some(message) = upload.message() {
                    self.tickets.set_replicated(message);
                }
            }
        }
    }

    /// Restarts an upload. If it is its message that failed, returns the entry to send again.
    pub(crate) fn retry_upload(&mut self, id: UploadId) -> Option<EntryId> {
        let upload = self.uploads.get_mut(id)?;
        match upload.stage {
            Stage::Unsent(_, entry) => Some(entry),
            Stage::Stored(_) => {
                upload.error = None;
                self.tickets.renew();
                None
            }
        }
    }

    pub(crate) fn cancel_upload(&mut self, id: UploadId, conversations: &mut Conversations) {
        let Some(upload) = self.uploads.get_mut(id) else { return };
        upload.is_cancelled = true;
        if let Stage::Unsent(ticket, entry) = upload.stage
            && let Some(conversation) = conversations.get_mut(&upload.conv)
            && conversation.timeline.take_outgoing(ticket).is_none()
            && conversation.timeline.get(entry).is_some_and(|entry| entry.key.is_none())
        {
            conversation.timeline.remove(entry);
        }
    }

    /// Follows the uploads' messages, and drops the uploads that have ended.
    pub(crate) fn advance_uploads(
        &mut self,
        messages: &Messages,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let mut pending = std::mem::take(&mut self.uploads.pending);
        let before = pending.len();
        pending.retain_mut(|upload| self.advance_upload(upload, messages, conversations, session));
        conversations.mark_changed(pending.len() != before);
        self.uploads.pending = pending;
    }

    /// Returns whether the upload goes on.
    fn advance_upload(
        &mut self,
        upload: &mut PendingUpload,
        messages: &Messages,
        conversations: &Conversations,
        session: &mut Session,
    ) -> bool {
        if let Stage::Unsent(ticket, entry) = upload.stage {
            let entry = conversations.get(&upload.conv).and_then(|c| c.timeline.get(entry));
            // Even a message that was given up can turn out to be stored.
            let Some(message) = entry.and_then(RawEntry::message) else {
                return entry.is_some() || conversations.outbox.contains(ticket);
            };
            upload.stage = Stage::Stored(session.identity(upload.conv, message));
            upload.error = None;
        }
        let Some(message) = upload.message() else { return true };

        // A resumed upload can precede the list of conversations.
        upload.conv = conversations.in_room(message.room, session).unwrap_or(upload.conv);
        if upload.is_cancelled {
            change_in(upload.conv, message, Change::Delete, session);
            return false;
        }

        self.tickets.want(message);
        self.tickets.get(Some(message)).1 != FileStatus::Replicated
            && !messages.deleted().contains(&message)
    }
}
