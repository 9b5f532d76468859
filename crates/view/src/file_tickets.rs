//! Fetches the tickets and states of the active conversation's files and of the user's uploads.
//!
//! Servers don't announce a file's progress, so it is polled until the file is replicated. One request is pending at a
//! time.

use std::time::Duration;

use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::files::{FileTickets, GetFileTickets};
use chatty_protocol::features::timeline::read_messages::SELECTED_MAX;
use chatty_protocol::time::Time;
use chatty_protocol::types::file::FileState;

use crate::conversations::Conversations;
use crate::conversations::timeline::Timeline;
use crate::model::{ConversationId, FileStatus};
use crate::requests::RequestPurpose;
use crate::requests::messages::MessageRequest;
use crate::session::Session;

/// The delay before a file's state is first read again. It doubles every time.
const POLL_FIRST: Duration = Duration::from_millis(250);
/// The longest delay while a file is being uploaded, and otherwise.
const POLL_UPLOADING_MAX: Duration = Duration::from_secs(2);
const POLL_MAX: Duration = Duration::from_secs(30);
/// Half of a ticket's shortest life.
const RENEW_AFTER: Duration = Duration::from_secs(6 * 3600);
/// How many tickets are retained besides those in use, so that switching conversations shows images at once.
const SPARE_MAX: usize = 2000;

/// What servers have reported about files.
#[derive(Clone, Debug, Default)]
pub(crate) struct Tickets {
    /// Sorted by message. Another kind of map would add 10 KB to the web app.
    files: Vec<(Identity, KnownFile)>,
    /// The conversation that was active at the last check. `None` forces a check.
    checked: Option<ConversationId>,
    check_at: Option<Time>,
    is_requesting: bool,
}

#[derive(Clone, Debug, Default)]
struct KnownFile {
    ticket: Option<String>,
    state: FileStatus,
    /// When to ask again, and the delay that led to that time.
    due: Time,
    delay: Duration,
}

impl Tickets {
    /// Sends the next request, if one is due. It covers the active conversation's files, and those of `elsewhere`.
    pub(crate) fn refresh(
        &mut self,
        elsewhere: impl Iterator<Item = Identity>,
        conversations: &Conversations,
        session: &mut Session,
    ) {
        let active = conversations.active_id().unwrap_or_default();
        let now = session.now();
        if self.check_at.take_if(|at| *at <= now).is_some() {
            self.check();
        }
        if self.checked == Some(active) || self.is_requesting || !session.has_annotations() {
            return;
        }

        let mut wanted: Vec<_> = elsewhere.collect();
        if let Some(conversation) = conversations.get(&active) {
            let loaded = conversation.timelines().flat_map(Timeline::newest_first);
            let all = loaded.chain(conversation.referenced.values().flatten());
            let files =
                all.filter(|entry| entry.file.is_some()).filter_map(|entry| entry.message());
            wanted.extend(files.map(|message| session.identity(active, message)));
        }

        self.checked = Some(active);
        self.check_at = None;
        let batch = self.next_batch(now, &wanted);
        if let Some(room) = batch.first().map(|message| message.room) {
            self.is_requesting = true;
            let request = GetFileTickets::new(room, batch.into_iter().map(Into::into).collect());
            let purpose = RequestPurpose::Messages(MessageRequest::FileTickets);
            session.request_feature(active, purpose, &request);
        }
    }

    fn position(&self, message: Identity) -> Result<usize, usize> {
        self.files.binary_search_by(|(other, _)| other.cmp(&message))
    }

    fn entry(&mut self, message: Identity) -> &mut KnownFile {
        let at = self.position(message).unwrap_or_else(|at| {
            self.files.insert(at, (message, KnownFile::default()));
            at
        });
        &mut self.files[at].1
    }

    /// The ticket and state of a message's file.
    pub(super) fn get(&self, message: Option<Identity>) -> (Option<String>, FileStatus) {
        let file = message.and_then(|message| self.files.get(self.position(message).ok()?));
        file.map(|(_, file)| (file.ticket.clone(), file.state)).unwrap_or_default()
    }

    /// Notes that there may be new files.
    pub(crate) const fn check(&mut self) {
        self.checked = None;
    }

    /// Fetches all tickets again, because they end with the login that they were issued to.
    pub(crate) fn renew(&mut self) {
        for (_, file) in &mut self.files {
            (file.due, file.delay) = Default::default();
        }
        self.check();
    }

    /// Makes sure that this file's ticket gets fetched.
    pub(super) fn want(&mut self, message: Identity) {
        if self.position(message).is_err() {
            self.check();
        }
    }

    pub(super) fn set_replicated(&mut self, message: Identity) {
        self.entry(message).state = FileStatus::Replicated;
    }

    pub(crate) const fn deadline(&self) -> Option<Time> {
        self.check_at
    }

    /// Handles the end of a request. If it failed, its files are asked for again after their delays.
    pub(crate) const fn on_response(&mut self) {
        self.is_requesting = false;
        self.check();
    }

    pub(crate) fn on_tickets(&mut self, now: Time, tickets: FileTickets) {
        for access in tickets.files {
            let Ok(at) = self.position(access.message.in_room(tickets.room)) else { continue };
            let file = &mut self.files[at].1;
            file.ticket = Some(access.ticket);
            file.state = match access.state {
                // A server counts only the copies that it can reach.
                _ if file.state == FileStatus::Replicated => FileStatus::Replicated,
                FileState::Replicated => FileStatus::Replicated,
                FileState::Stored => FileStatus::Stored,
                FileState::Uploading => FileStatus::Uploading,
                _ => FileStatus::Incomplete,
            };

            match file.state {
                FileStatus::Replicated => file.due = now + RENEW_AFTER,
                FileStatus::Uploading => {
                    file.delay = file.delay.min(POLL_UPLOADING_MAX);
                    file.due = now + file.delay;
                }
                _ => {}
            }
        }
    }

    /// The next files to ask for, all of one conversation. If there are none, it sets the deadline.
    fn next_batch(&mut self, now: Time, wanted: &[Identity]) -> Vec<Identity> {
        if self.files.len() > wanted.len() + SPARE_MAX {
            self.files.retain(|(message, _)| wanted.contains(message));
        }

        let mut batch: Vec<Identity> = Vec::new();
        for message in wanted {
            let file = self.entry(*message);
            let due = file.due;
            if due > now {
                self.check_at = Some(self.check_at.map_or(due, |at| at.min(due)));
            } else if batch.len() < SELECTED_MAX
                && batch.first().is_none_or(|first| first.room == message.room)
            {
                file.delay = (file.delay * 2).clamp(POLL_FIRST, POLL_MAX);
                file.due = now + file.delay;
                batch.push(*message);
            }
        }
        batch
    }
}
