//! The panel that lists the active conversation's pinned messages or its files, on one tab each.
//!
//! The panel only decides which messages are listed, and writes that set to the conversation's
//! `in_panel`. [`crate::messages::refresh`] then loads those messages and keeps them current, as it
//! does for quoted messages.
//!
//! Files are requested page by page, newest first. Pins normally need no request, because a server
//! sends them in updates. An older server doesn't, so it is asked whenever the number of pins
//! changes. It can't list files either, so the panel then has only those in the loaded timeline.

use std::collections::BTreeSet;

use chatty_protocol::client::{Answer, Failure, Ticket};
use chatty_protocol::features::FeatureUpdate;
use chatty_protocol::features::timeline::file_list::{FileList, ListFiles};
use chatty_protocol::features::timeline::pins::{ListPins, PinnedMessages};
use chatty_protocol::session::{Line, RawUpdate};
use chatty_protocol::types::message::MessageRef;

use crate::conversations::Conversations;
use crate::conversations::state::ConversationStatus;
use crate::conversations::timeline::{RawEntry, Timeline};
use crate::messages::refresh::Refresher;
use crate::model::{ConversationId, PanelTab, RequestStatus};
use crate::requests::{RequestPurpose, RoomRequest};
use crate::rooms::adding::is_server_too_old;
use crate::session::{Session, room_of};
use crate::translation::translate;

/// The maximum number of files listed. Older ones can be found by searching.
const FILES_MAX: usize = 1500;

/// The state of the panel of pins or files.
#[derive(Clone, Debug, Default)]
pub(crate) struct Panel {
    /// The tab that is shown, or `None` while the panel is closed.
    tab: Option<PanelTab>,
    /// The conversation whose pins or files are listed.
    conv: Option<ConversationId>,
    load: Load,
    /// The messages with a file that are listed, oldest first.
    files: BTreeSet<MessageRef>,
}

/// What the panel has requested. It is reset when the tab, the conversation or the server changes.
#[derive(Clone, Debug, Default)]
struct Load {
    /// The ticket of the pending request, if there is one.
    ticket: Option<Ticket>,
    /// The status of the latest request.
    status: RequestStatus,
    /// The latest request for files. The update that answers it repeats it.
    files_request: Option<ListFiles>,
    /// Where the next page of files starts, or `None` if no further page is known.
    next_files: Option<MessageRef>,
    /// The conversation's number of pins when an older server was last asked for them.
    requested_pin_count: Option<u16>,
}

impl Panel {
    pub(crate) const fn tab(&self) -> Option<PanelTab> {
        self.tab
    }

    pub(crate) const fn status(&self) -> &RequestStatus {
        &self.load.status
    }

    /// Whether another page of files can be loaded.
    pub(crate) fn has_more(&self) -> bool {
        self.load.next_files.is_some() && self.files.len() < FILES_MAX
    }

    /// Opens the panel at a tab, or closes it if `tab` is `None`.
    pub(crate) fn show(&mut self, tab: Option<PanelTab>) {
        self.tab = tab;
        self.reload();
    }

    /// Forgets what was requested, so that the next [`Self::advance`] requests it again.
    pub(crate) fn reload(&mut self) {
        self.load = Load::default();
    }

    /// Switches the panel to the active conversation, requests what is missing, and updates the
    /// conversation's `in_panel`. The view calls this after every input.
    pub(crate) fn advance(
        &mut self,
        refresher: &mut Refresher,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        self.follow_active_conversation(refresher, conversations);

        let Some(conv) = self.conv else { return };
        let Some(conversation) = conversations.get_mut(&conv) else { return };
        let can_request =
            conversation.status == ConversationStatus::Open && session.server_minor().is_some();
        match (self.tab, conv) {
            (Some(PanelTab::Files), _) if self.load.files_request.is_none() => {
                // Until a server lists the files, show those of the entries that are loaded.
                let loaded = conversation.timelines().flat_map(Timeline::newest_first);
                let files =
                    loaded.filter(|entry| entry.file.is_some()).filter_map(RawEntry::message);
                self.files = files.take(FILES_MAX).collect();
                if can_request && !is_server_too_old(session) {
                    self.request_files(conv, session);
                }
            }
            // An older server reports only the number of pins, so ask for them when that changes.
            (Some(PanelTab::Pins), ConversationId::Room(room))
                if can_request
                    && is_server_too_old(session)
                    && self.load.requested_pin_count != Some(conversation.pins) =>
            {
                self.load.requested_pin_count = Some(conversation.pins);
                session.request_feature(
                    conv,
                    RequestPurpose::Organise(RoomRequest::Panel),
                    &ListPins { room },
                );
                self.record_request(session);
            }
            _ => {}
        }

        // Hand the list to the conversation. The refresher then loads the messages that it lacks.
        let listed =
            if self.tab == Some(PanelTab::Files) { &self.files } else { &conversation.pinned };
        if conversation.in_panel != *listed {
            conversation.in_panel.clone_from(listed);
            refresher.check(conv);
            conversations.mark_changed(true);
        }
    }

    /// Starts with an empty panel if the active conversation has changed, or if the panel has been
    /// opened or closed.
    fn follow_active_conversation(
        &mut self,
        refresher: &mut Refresher,
        conversations: &mut Conversations,
    ) {
        let wanted = if self.tab.is_some() { conversations.active_id() } else { None };
        if self.conv == wanted {
            return;
        }

        if let Some(previous) = self.conv
            && let Some(conversation) = conversations.get_mut(&previous)
        {
            conversation.in_panel.clear();
            refresher.check(previous);
        }
        *self = Self { tab: self.tab, conv: wanted, ..Self::default() };
    }

    /// Requests the next page of files, if there is one and no request is pending.
    pub(crate) fn load_more(&mut self, session: &mut Session) {
        if let Some(conv) = self.conv
            && self.has_more()
            && self.load.ticket.is_none()
        {
            self.request_files(conv, session);
        }
    }

    fn request_files(&mut self, conv: ConversationId, session: &mut Session) {
        let request = ListFiles::new(room_of(conv, session.me()), self.load.next_files);
        self.load.files_request = Some(request);
        session.request_feature(conv, RequestPurpose::Organise(RoomRequest::Panel), &request);
        self.record_request(session);
    }

    /// Records the request that the session has just sent as the panel's pending request.
    fn record_request(&mut self, session: &Session) {
        self.load.ticket = Some(session.last_ticket());
        self.load.status = RequestStatus::Pending;
    }

    /// Lists a message that has just arrived, if it has a file.
    pub(crate) fn on_entry(&mut self, conv: ConversationId, entry: &RawEntry) {
        // An older message belongs to a page that isn't loaded yet. If there is no such page, any
        // message passes, because `Some` is greater than `None`.
        let is_within_loaded_pages = entry.message() > self.load.next_files;
        if self.conv == Some(conv) && entry.file.is_some() && is_within_loaded_pages {
            self.files.extend(entry.message());
            if self.files.len() > FILES_MAX {
                self.files.pop_first();
            }
        }
    }

    /// Handles an update if it is about pins or files, and returns whether it was.
    pub(crate) fn on_update(
        &mut self,
        update: &RawUpdate,
        conversations: &mut Conversations,
    ) -> bool {
        if let Some(pins) = PinnedMessages::read(update) {
            if let Some(conversation) = conversations.get_mut(&ConversationId::Room(pins.room)) {
                conversation.pinned = pins.messages.into_iter().collect();
            }
            return true;
        }

        let Some(list) = FileList::read(update) else { return false };
        if self.load.files_request == Some(list.request) {
            let is_first_page = list.request.before.is_none();
            if is_first_page {
                self.files.clear();
            }
            self.files.extend(list.messages);
            self.load.next_files = list.next;
        }
        true
    }

    /// Handles the response to the panel's pending request. Responses to earlier ones are ignored.
    pub(crate) fn on_response(
        &mut self,
        ticket: Ticket,
        response: Result<&Answer, &Failure>,
        conversations: &mut Conversations,
    ) {
        if self.load.ticket != Some(ticket) {
            return;
        }

        self.load.ticket = None;
        self.load.status = match response {
            Ok(_) => RequestStatus::Done,
            Err(failure) => RequestStatus::Failed(translate(failure)),
        };

        // Only a request for pins is answered with a page. Files arrive in an update.
        if let Ok(Answer::Page(pins)) = response
            && let Some(conversation) = self.conv.and_then(|conv| conversations.get_mut(&conv))
        {
            conversation.pinned =
                pins.lines.iter().filter_map(Line::identity).map(Into::into).collect();
        }
    }
}
