//! The panel of the active conversation's pins or files.
//!
//! It only decides which messages are listed. They are then loaded and kept current like quoted ones: see
//! [`crate::messages::refresh`].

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

#[derive(Clone, Debug, Default)]
pub(crate) struct Panel {
    /// `None` while it is closed.
    tab: Option<PanelTab>,
    /// The conversation that it lists.
    conv: Option<ConversationId>,
    load: Load,
    files: BTreeSet<MessageRef>,
}

/// What was requested since the panel was opened in this conversation, from the current server.
#[derive(Clone, Debug, Default)]
struct Load {
    ticket: Option<Ticket>,
    status: RequestStatus,
    /// The latest request for files, and where the list continues.
    page: Option<ListFiles>,
    next: Option<MessageRef>,
    /// The number of pins when an older server was last asked for them.
    pins: Option<u16>,
}

impl Panel {
    pub(crate) const fn tab(&self) -> Option<PanelTab> {
        self.tab
    }

    pub(crate) const fn status(&self) -> &RequestStatus {
        &self.load.status
    }

    pub(crate) fn has_more(&self) -> bool {
        self.load.next.is_some() && self.files.len() < FILES_MAX
    }

    pub(crate) fn show(&mut self, tab: Option<PanelTab>) {
        self.tab = tab;
        self.reload();
    }

    pub(crate) fn reload(&mut self) {
        self.load = Load::default();
    }

    /// Follows the active conversation, and requests what is missing.
    pub(crate) fn advance(
        &mut self,
        refresher: &mut Refresher,
        conversations: &mut Conversations,
        session: &mut Session,
    ) {
        let wanted = self.tab.and(conversations.active_id());
        if self.conv != wanted {
            if let Some(before) = self.conv
                && let Some(conversation) = conversations.get_mut(&before)
            {
                conversation.in_panel.clear();
                refresher.check(before);
            }
            *self = Self { tab: self.tab, conv: wanted, ..Self::default() };
        }

        let Some(conv) = self.conv else { return };
        let Some(conversation) = conversations.get_mut(&conv) else { return };
        let can_request =
            conversation.status == ConversationStatus::Open && session.server_minor().is_some();
        match (self.tab, conv) {
            (Some(PanelTab::Files), _) if self.load.page.is_none() => {
                // Until a server lists them, these are the loaded ones.
                let loaded = conversation.timelines().flat_map(Timeline::newest_first);
                let files =
                    loaded.filter(|entry| entry.file.is_some()).filter_map(RawEntry::message);
                self.files = files.take(FILES_MAX).collect();
                if can_request && !is_server_too_old(session) {
                    self.request_files(conv, session);
                }
            }
            (Some(PanelTab::Pins), ConversationId::Room(room))
                if can_request
                    && is_server_too_old(session)
                    && self.load.pins != Some(conversation.pins) =>
            {
                self.load.pins = Some(conversation.pins);
                session.request_feature(
                    conv,
                    RequestPurpose::Organise(RoomRequest::Panel),
                    &ListPins { room },
                );
                self.await_response(session);
            }
            _ => {}
        }

        let listed =
            if self.tab == Some(PanelTab::Files) { &self.files } else { &conversation.pinned };
        if conversation.in_panel != *listed {
            conversation.in_panel.clone_from(listed);
            refresher.check(conv);
            conversations.mark_changed(true);
        }
    }

    pub(crate) fn load_more(&mut self, session: &mut Session) {
        if let Some(conv) = self.conv.filter(|_| self.has_more() && self.load.ticket.is_none()) {
            self.request_files(conv, session);
        }
    }

    fn request_files(&mut self, conv: ConversationId, session: &mut Session) {
        let request =
            self.load.page.insert(ListFiles::new(room_of(conv, session.me()), self.load.next));
        session.request_feature(conv, RequestPurpose::Organise(RoomRequest::Panel), request);
        self.await_response(session);
    }

    fn await_response(&mut self, session: &Session) {
        self.load.ticket = Some(session.last_ticket());
        self.load.status = RequestStatus::Pending;
    }

    /// Lists a message that has just arrived, if it has a file.
    pub(crate) fn on_entry(&mut self, conv: ConversationId, entry: &RawEntry) {
        if self.conv == Some(conv) && entry.file.is_some() && entry.message() > self.load.next {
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
        if self.load.page == Some(list.request) {
            if list.request.before.is_none() {
                self.files.clear();
            }
            self.files.extend(list.messages);
            self.load.next = list.next;
        }
        true
    }

    pub(crate) fn on_response(
        &mut self,
        ticket: Ticket,
        response: Result<&Answer, &Failure>,
        conversations: &mut Conversations,
    ) {
        if self.load.ticket.take_if(|pending| *pending == ticket).is_none() {
            return;
        }

        self.load.status = match response {
            Ok(_) => RequestStatus::Done,
            Err(failure) => RequestStatus::Failed(translate(failure)),
        };
        if let Ok(Answer::Page(pins)) = response
            && let Some(conversation) = self.conv.and_then(|conv| conversations.get_mut(&conv))
        {
            conversation.pinned =
                pins.lines.iter().filter_map(Line::identity).map(Into::into).collect();
        }
    }
}
