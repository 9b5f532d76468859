//! The user's uploads, from the check of the limits until the file is replicated.

use std::sync::Arc;

use chatty_core::chat::features::timeline::files::CheckUpload;
use chatty_core::client::{Failure, Ticket};
use chatty_core::event::{Identity, TEXT_BYTES_MAX};
use chatty_core::session::Code;
use chatty_core::types::file::Attachment;
use chatty_core::types::message::Reply;
use chatty_core::types::strings::hex;

use crate::conversations::timeline::RawEntry;
use crate::messages::actions::Change;
use crate::messages::composer::Mode;
use crate::messages::{MessageRequest, link};
use crate::model::{
    ConversationId, EntryId, EntryKind, FileMessage, FileStatus, PreparedFile, RequestStatus,
    Upload, UploadCheck, UploadId, UploadReport,
};
use crate::requests::RequestPurpose;
use crate::view::View;

/// The maximum number of unfinished uploads, and of remembered checks.
const UPLOADS_MAX: usize = 100;

/// Where a message goes, and what it replies to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Destination {
    conv: ConversationId,
    reply: Option<Reply>,
}

/// The unfinished uploads and the latest checks, oldest first.
#[derive(Clone, Debug, Default)]
pub(crate) struct Uploads {
    pending: Vec<PendingUpload>,
    pub(crate) checks: Vec<UploadCheck>,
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
    pub(super) fn messages(&self) -> impl Iterator<Item = Identity> {
        self.pending.iter().filter_map(PendingUpload::message)
    }

    fn get_mut(&mut self, id: UploadId) -> Option<&mut PendingUpload> {
        self.pending.iter_mut().find(|upload| upload.id == id)
    }

    fn sent_with(&mut self, ticket: Ticket) -> Option<&mut PendingUpload> {
        self.pending
            .iter_mut()
            .find(|it| matches!(it.stage, Stage::Unsent(own, _) if own == ticket))
    }

    fn add(&mut self, id: EntryId, conv: ConversationId, file: Arc<Attachment>, stage: Stage) {
        let (id, error, is_cancelled) = (UploadId(id.0), None, false);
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

    pub(crate) fn on_message_failed(&mut self, ticket: Ticket, failure: &Failure) {
        if let Some(upload) = self.sent_with(ticket) {
            upload.error = Some(failure.to_string());
        }
    }

    pub(crate) fn correct_conversation(&mut self, from: ConversationId, to: ConversationId) {
        self.pending.iter_mut().filter(|it| it.conv == from).for_each(|upload| upload.conv = to);
    }

    pub(crate) fn on_checked(&mut self, size: u64, failure: Option<&Failure>) {
        if let Some(check) = self.checks.iter_mut().find(|check| check.size == size) {
            check.status = match failure {
                Some(Failure::Refused(code, why)) if *code != Code::Busy => {
                    RequestStatus::Failed(why.clone())
                }
                _ => RequestStatus::Done,
            };
        }
    }
}

impl View {
    /// The user's unfinished uploads, oldest first.
    pub fn uploads(&self) -> Vec<Upload> {
        let listed = self.uploads.pending.iter().filter(|upload| !upload.is_cancelled);
        listed.map(|upload| self.render_upload(upload)).collect()
    }

    pub(super) fn upload_of(&self, entry: EntryId, message: Option<Identity>) -> Option<Upload> {
        let is_it = |upload: &&PendingUpload| {
            upload.is_shown_as(entry) || (message.is_some() && upload.message() == message)
        };
        self.uploads.pending.iter().find(is_it).map(|upload| self.render_upload(upload))
    }

    fn render_upload(&self, upload: &PendingUpload) -> Upload {
        Upload {
            id: upload.id,
            name: upload.file.name.clone(),
            size: upload.file.size,
            hash: hex::encode(&upload.file.hash),
            link: upload.message().map(link::format),
            ticket: self.file_tickets.get(upload.message()).0,
            sent_bytes: upload.sent_bytes,
            error: upload.error.clone(),
        }
    }

    pub(crate) fn check_upload(&mut self, size: u64) {
        let checks = &mut self.uploads.checks;
        checks.retain(|check| check.size != size);
        if checks.len() >= UPLOADS_MAX {
            checks.remove(0);
        }
        checks.push(UploadCheck { size, status: RequestStatus::Pending });
        let purpose = RequestPurpose::Messages(MessageRequest::CheckUpload(size));
        self.request_feature(self.active.unwrap_or_default(), purpose, &CheckUpload::new(size));
    }

    /// Where [`Action::SubmitInThread`](crate::Action::SubmitInThread) would send a message now, for a file that
    /// still has to be prepared. It ends the composer's reply mode.
    ///
    /// # Errors
    /// Why the user can't send a message now.
    pub fn take_destination(&mut self) -> Result<Destination, String> {
        let conv = self.active.ok_or("No conversation is open yet")?;
        if let Some(why) = self.awaits().or_else(|| self.read_only_reason(conv)) {
            return Err(why);
        }
        self.changed = true;
        let reply = self.take_reply(conv).or_else(|| self.thread_root(conv));
        Ok(Destination { conv, reply })
    }

    fn take_reply(&mut self, conv: ConversationId) -> Option<Reply> {
        let mode = &mut self.conversations.get_mut(&conv)?.composer_mode;
        let &Mode::Reply(reply) = mode.as_ref()? else { return None };
        *mode = None;
        Some(reply)
    }

    fn thread_root(&self, conv: ConversationId) -> Option<Reply> {
        self.thread_reply().filter(|(of, _)| *of == conv).map(|(_, reply)| reply)
    }

    pub(crate) fn send_prepared(&mut self, message: &FileMessage) {
        let Some(file) = message.file.to_attachment() else {
            return self.trouble("The file was not sent, because its hash is malformed.".into());
        };
        let conv = message.conversation;
        let reply = if message.in_thread { self.thread_root(conv) } else { self.take_reply(conv) };
        self.start_upload(Destination { conv, reply }, file, &message.caption);
    }

    pub(crate) fn start_upload(&mut self, to: Destination, file: Attachment, caption: &str) {
        let (Destination { conv, reply }, caption) = (to, caption.trim());
        let problem = if self.is_logging_in() {
            Some("you are still logging in")
        } else if !self.conversations.contains_key(&conv) {
            Some("its conversation was closed")
        } else if self.uploads.pending.len() >= UPLOADS_MAX {
            Some("too many uploads are unfinished")
        } else {
            None
        };
        if let Some(problem) = problem {
            return self
                .trouble(format!("Not sent, because {problem}: {}", file.text_with(caption)));
        }
        if let Some(message) = self.unfinished_copy(conv, &file, caption) {
            return self.resume(conv, message, file);
        }
        // A caption that is too long follows as a message of its own.
        let fits = file.text_with(caption).len() <= TEXT_BYTES_MAX;
        self.send_part(conv, if fits { caption } else { "" }, reply, Some(Arc::new(file)));
        if !fits {
            self.send(conv, caption, reply);
        }
    }

    /// The user's loaded message with this file, if its upload was interrupted.
    fn unfinished_copy(
        &self,
        conv: ConversationId,
        file: &Attachment,
        caption: &str,
    ) -> Option<Identity> {
        self.conversations.get(&conv)?.lines.newest_first().find_map(|entry| {
            let is_same = entry.file.as_deref() == Some(file)
                && (caption.is_empty() || caption == entry.text);
            let own = entry.message().filter(|message| is_same && message.author == self.me())?;
            let shown = self.render_file(conv, entry)?;
            let is_interrupted = match shown.state {
                FileStatus::Uploading => shown.upload.is_none(),
                state => state == FileStatus::Incomplete,
            };
            is_interrupted.then(|| self.identity(conv, own))
        })
    }

    pub(crate) fn resume_upload(&mut self, link: &str, file: &PreparedFile) {
        if let Some(message) = link::parse(link).filter(|message| message.account == self.me())
            && let Some(file) = file.to_attachment()
            && self.uploads.pending.len() < UPLOADS_MAX
        {
            self.resume(self.conversation_in(message.room).unwrap_or_default(), message, file);
        }
    }

    fn resume(&mut self, conv: ConversationId, message: Identity, file: Attachment) {
        let id = self.next_entry_id();
        match self.uploads.pending.iter_mut().find(|upload| upload.message() == Some(message)) {
            Some(upload) => upload.error = None,
            None => self.uploads.add(id, conv, Arc::new(file), Stage::Stored(message)),
        }
        self.file_tickets.check();
    }

    pub(crate) fn report_upload(&mut self, id: UploadId, report: UploadReport) {
        let Some(upload) = self.uploads.get_mut(id) else { return };
        match report {
            UploadReport::Progress(bytes) => upload.sent_bytes = bytes.min(upload.file.size),
            UploadReport::Failed(why) => {
                let text = format!("The upload of {} failed: {why}", upload.file.name);
                upload.error = Some(why);
                // Its own conversation shows the error with the file.
                if self.active != Some(upload.conv) {
                    self.show_in_active(EntryKind::Error, text);
                }
            }
            UploadReport::Replicated => {
                if let Some(message) = upload.message() {
                    self.file_tickets.set_replicated(message);
                }
            }
        }
    }

    pub(crate) fn retry_upload(&mut self, id: UploadId) {
        let Some(upload) = self.uploads.get_mut(id) else { return };
        match upload.stage {
            Stage::Unsent(_, entry) => self.resend(entry),
            Stage::Stored(_) => {
                upload.error = None;
                self.file_tickets.renew();
            }
        }
    }

    pub(crate) fn cancel_upload(&mut self, id: UploadId) {
        let Some(upload) = self.uploads.get_mut(id) else { return };
        upload.is_cancelled = true;
        if let Stage::Unsent(ticket, entry) = upload.stage
            && let Some(conversation) = self.conversations.get_mut(&upload.conv)
            && conversation.lines.take_outgoing(ticket).is_none()
            && conversation.lines.get(entry).is_some_and(|entry| entry.key.is_none())
        {
            conversation.lines.remove(entry);
        }
    }

    /// Follows the uploads' messages, and drops the uploads that have ended.
    pub(crate) fn advance_uploads(&mut self) {
        let mut pending = std::mem::take(&mut self.uploads.pending);
        let before = pending.len();
        pending.retain_mut(|upload| self.advance_upload(upload));
        self.changed |= pending.len() != before;
        self.uploads.pending = pending;
    }

    /// Returns whether the upload goes on.
    fn advance_upload(&mut self, upload: &mut PendingUpload) -> bool {
        if let Stage::Unsent(ticket, entry) = upload.stage {
            let entry = self.conversations.get(&upload.conv).and_then(|c| c.lines.get(entry));
            // Even a message that was given up can turn out to be stored.
            let Some(message) = entry.and_then(RawEntry::message) else {
                return entry.is_some() || self.saying.contains_key(&ticket);
            };
            (upload.stage, upload.error) =
                (Stage::Stored(self.identity(upload.conv, message)), None);
        }
        let Some(message) = upload.message() else { return true };
        // A resumed upload can precede the list of conversations.
        upload.conv = self.conversation_in(message.room).unwrap_or(upload.conv);
        if upload.is_cancelled {
            self.change_in(upload.conv, message, Change::Delete);
            return false;
        }
        self.file_tickets.want(message);
        self.file_tickets.get(Some(message)).1 != FileStatus::Replicated
            && !self.deleted.contains(&message)
    }
}
