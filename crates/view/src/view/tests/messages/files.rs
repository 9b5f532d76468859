//! Attachments: their tickets, and the user's uploads.

use chatty_core::chat::features::timeline::annotations::{DeleteMessage, EditMessage};
use chatty_core::chat::features::timeline::files::{
    FileAccess, FileTickets, GetFileTickets, SendFile,
};
use chatty_core::types::file::{Attachment, FileState, PieceHashes};
use chatty_core::types::message::Extras;
use chatty_core::types::strings::hex;

use super::*;
use crate::model::{
    EntryKind, FileMessage, FileStatus, FileSummary, PreparedFile, RequestStatus, UploadReport,
};
use crate::text::Span;

const LABEL: &str = "[file: deck.txt, 4 B]";

fn attachment() -> Attachment {
    Attachment::new("deck.txt", 4, b"deck", &PieceHashes::of(b"deck"))
}

fn prepared() -> PreparedFile {
    let (name, hash) = ("deck.txt".to_owned(), hex::encode(&attachment().hash));
    PreparedFile { name, size: 4, head: b"deck".to_vec(), hash, ..PreparedFile::default() }
}

fn with_file(at: u64, author: AccountId, caption: &str) -> Sent {
    let line = message(at, author, &attachment().text_with(caption), None);
    let details = MessageDetails::with_extras([0; 16], Extras::new(None, Some(attachment())));
    let body = details.encode_after(&line.event.body().unwrap(), &Besides::default());
    Sent { origin: line.origin, event: Arc::new(Event { body, ..*line.event }) }
}

impl TestFrontEnd {
    fn sends_file(&mut self, caption: &str) {
        let (conversation, caption) = (room("deck"), caption.to_owned());
        let message = FileMessage { conversation, in_thread: false, file: prepared(), caption };
        self.act(Action::SendFile(message));
    }

    /// Reports the last file's message as replicated.
    fn accepts_file(&mut self) {
        let (request, mid, _) = *self.files.last().unwrap();
        let key = Key { hlc: Hlc::at_ms(MS + 500), origin: Origin::new(9), seq: 500 };
        let (room, level, replicas, to) = (RoomId::public("deck"), Level::Replicated, 2, None);
        let sent = chatty_core::session::Sent { request, mid, room, key, level, replicas, to };
        self.item(Item::Sent(sent));
    }

    /// Answers the last request for tickets.
    fn issues(&mut self, ticket: &str, state: FileState) {
        let GetFileTickets { room, messages, .. } = self.asked().pop().unwrap();
        let files = messages.into_iter().map(|it| FileAccess::new(it, ticket.into(), state));
        self.item(Item::Fact(FileTickets::new(room, files.collect()).to_fact()));
    }

    /// How many tickets each request asked for.
    fn ticket_requests(&self) -> Vec<usize> {
        self.asked::<GetFileTickets>().iter().map(|request| request.messages.len()).collect()
    }

    /// Lets time pass, with a server that stays alive and reports this state.
    fn waits(&mut self, seconds: u64, state: FileState) {
        for _ in 0..seconds * 4 {
            let before = self.ticket_requests().len();
            self.view.handle(self.now(), Input::Net(Net::Heard(self.conn)));
            self.pass(250);
            if self.ticket_requests().len() > before {
                self.issues("t", state);
            }
        }
    }

    fn last_entry(&self) -> TimelineEntry {
        self.active().entries.pop().unwrap()
    }

    fn file(&self) -> FileSummary {
        self.last_entry().file.unwrap()
    }
}

#[test]
fn label_is_shown_only_where_the_file_is_not() {
    let photo = with_file(1, COOK, "at **dawn**");
    let mut face = in_deck(&[photo.clone(), message(2, COOK, "nice", Some(&photo))]);
    let entry = face.active().entries.remove(0);
    assert_eq!(crate::TextSpan::plain_text(&entry.text), "at dawn");
    assert_eq!(entry.file.as_ref().unwrap().size_text, "4 B");
    assert_eq!(crate::Line::from(entry).text, [Span::Text(format!("{LABEL} at **dawn**"))]);
    assert_eq!(face.entry("nice").quote.unwrap().text, format!("{LABEL} at dawn"));
    face.updates(&photo, edited(5, "/me waves"));
    assert_eq!(face.entry(&format!("{LABEL} /me waves")).kind, EntryKind::Message);
}

#[test]
fn caption_is_edited_without_the_label_and_can_be_removed() {
    let mut face = in_deck(&[with_file(1, ME, "at dawn")]);
    face.act(Action::StartEditLast);
    assert_eq!(face.active().draft, "at dawn");
    face.types("");
    assert_eq!(face.asked::<EditMessage>()[0].text, "");
}

#[test]
fn tickets_are_fetched_in_batches_and_renewed_after_a_failover() {
    let face = in_deck(&Vec::from_iter((1..=130).map(|at| with_file(at, COOK, ""))));
    assert_eq!(face.ticket_requests(), [100, 30]);
    let mut face = in_deck(&[with_file(1, COOK, "")]);
    assert_eq!((face.file().ticket, face.file().state), (None, FileStatus::Unknown));
    face.issues("first", FileState::Replicated);
    face.waits(60, FileState::Replicated);
    assert_eq!((face.ticket_requests(), face.file().ticket), (vec![1], Some("first".into())));
    face.last = vec![with_file(1, COOK, "")];
    face.fails_over();
    face.issues("second", FileState::Stored);
    assert_eq!(
        (face.file().ticket, face.file().state),
        (Some("second".into()), FileStatus::Replicated)
    );
    assert!(face.view.file_tickets.deadline().is_some(), "it is renewed before it expires");
}

#[test]
fn unfinished_file_is_polled_ever_more_rarely() {
    let mut face = in_deck(&[with_file(1, COOK, "")]);
    face.waits(60, FileState::Incomplete);
    assert_eq!((face.ticket_requests().len(), face.file().state), (8, FileStatus::Incomplete));
    face.waits(30, FileState::Uploading);
    face.waits(2, FileState::Stored);
    assert_eq!(face.file().state, FileStatus::Stored);
    face.act(Action::Open(room("galley")));
    let before = face.ticket_requests();
    face.waits(60, FileState::Stored);
    assert_eq!(face.ticket_requests(), before, "the file is not on screen");
}

#[test]
fn upload_is_listed_and_its_message_is_not_replicated_until_the_file_is() {
    let mut face = in_deck(&numbered(1..=1));
    face.act(Action::StartReply(face.entry("1").id));
    face.sends_file("at dawn");
    let SendFile { text, reply, file, .. } = face.files[0].2.clone();
    assert_eq!((text, reply.is_some(), file), (format!("{LABEL} at dawn"), true, attachment()));
    assert_eq!(face.active().composer_mode, None);
    assert_eq!(face.view.uploads()[0].ticket, None);
    face.accepts_file();
    face.issues("t", FileState::Incomplete);
    let upload = face.screen().uploads.remove(0);
    assert_eq!((upload.ticket, upload.link), (Some("t".into()), face.last_entry().link));
    face.act(Action::ReportUpload(upload.id, UploadReport::Progress(3)));
    assert_eq!(
        (face.file().state, face.file().upload.unwrap().sent_bytes),
        (FileStatus::Uploading, 3)
    );
    assert_eq!(face.last_entry().delivery, DeliveryState::Stored);
    face.act(Action::ReportUpload(upload.id, UploadReport::Replicated));
    assert_eq!(
        (face.last_entry().delivery, face.view.uploads()),
        (DeliveryState::Replicated, vec![])
    );
}

#[test]
fn cancelled_upload_is_deleted_even_if_its_message_was_on_its_way() {
    for is_stored in [true, false] {
        let mut face = in_deck(&[]);
        face.sends_file("");
        if is_stored {
            face.accepts_file();
        }
        face.act(Action::CancelUpload(face.view.uploads()[0].id));
        assert_eq!((face.texts(), face.view.uploads()), (vec![], vec![]));
        if !is_stored {
            face.accepts_file();
        }
        let deleted = face.asked::<DeleteMessage>().into_iter().map(|it| it.message.mid);
        assert_eq!((deleted.collect(), face.texts()), (vec![face.files[0].1], vec![]));
    }
}

#[test]
fn rejected_file_keeps_its_upload_until_it_is_dismissed() {
    let mut face = in_deck(&[]);
    face.sends_file("at dawn");
    let id = face.view.uploads()[0].id;
    face.item(refused(face.files[0].0, Code::Forbidden));
    assert!(face.view.uploads()[0].error.is_some());
    face.act(Action::RetryUpload(id));
    assert_eq!(face.files[1].2, face.files[0].2);
    assert_eq!(
        Vec::from_iter(face.view.uploads().into_iter().map(|it| (it.id, it.error))),
        [(id, None)]
    );
    face.item(refused(face.files[1].0, Code::Forbidden));
    face.act(Action::Dismiss(face.last_entry().id));
    assert_eq!(face.view.uploads(), []);
}

#[test]
fn interrupted_upload_is_resumed_by_its_link_or_by_sending_the_file_again() {
    let (own, other) = (with_file(2, ME, "at dawn"), with_file(1, COOK, ""));
    for by_link in [true, false] {
        let mut face = in_deck(&[other.clone(), own.clone()]);
        face.issues("t", FileState::Incomplete);
        if by_link {
            for entry in face.active().entries {
                face.act(Action::ResumeUpload(entry.link.unwrap(), prepared()));
            }
        } else {
            face.sends_file("");
        }
        let links = Vec::from_iter(face.view.uploads().into_iter().map(|upload| upload.link));
        assert_eq!((links, face.files.len()), (vec![face.last_entry().link], 0));
        face.updates(&own, Annotations::deleted());
        assert_eq!(face.view.uploads(), []);
    }
}

#[test]
fn long_caption_follows_as_its_own_message() {
    let mut face = in_deck(&[]);
    let caption = "x".repeat(chatty_core::event::TEXT_BYTES_MAX);
    face.sends_file(&caption);
    assert_eq!((face.files[0].2.text.as_str(), &face.said[0].text), (LABEL, &caption));
}

#[test]
fn file_over_the_limit_fails_its_check() {
    let mut face = in_deck(&[]);
    face.act(Action::CheckUpload(5));
    face.act(Action::CheckUpload(FILE_LIMIT + 1));
    let results = Vec::from_iter(face.screen().upload_checks.into_iter().map(|it| it.status));
    assert_eq!(results, [RequestStatus::Done, RequestStatus::Failed("no".into())]);
}
