//! Routes each response to the part of the view that is waiting for it.
//!
//! The session remembers two things about every pending request: its [`RequestPurpose`], and the
//! conversation on whose behalf it was sent, which is called `conv` here. `on_answer` matches on
//! the purpose after a success, and `route_failure` after a failure. Where one handler serves both,
//! it takes an `Option<&Failure>`, and `None` means success.
//!
//! Terms:
//! - A failure is *certain* if a server refused the request. After any other failure, such as a
//!   timeout, the request may still have taken effect.
//! - A *note* is a timeline entry that only this client has, such as the output of a command.
//! - Some commands, such as `/msg bob`, must look up a conversation before they switch to it. What
//!   the user types meanwhile is *typed ahead*, and is held in a [`TypeAhead`] until the response
//!   arrives. If the user switches conversations first, the `TypeAhead` is discarded. So `None` in
//!   its place means that the view must not switch.

use chatty_protocol::client::{Answer, ClientRequest, Failure, Ticket};
use chatty_protocol::features::TopicLine;
use chatty_protocol::features::room::entry::JoinRoom;
use chatty_protocol::session::{Code, ErrorReason, Page, Participant, RoomOpened, TopicIs};
use chatty_protocol::types::attention::ACKNOWLEDGEMENT;
use chatty_protocol::types::message::MessageRef;

use crate::account::LoadResult;
use crate::account::admin::suspend;
use crate::commands::preferences::{ignore, on_ignored};
use crate::commands::rooms::unlisted;
use crate::commands::{format, restrictions};
use crate::composer::type_ahead::TypeAhead;
use crate::conversations::PAGE;
use crate::conversations::state::{ConversationStatus, join_drafts};
use crate::conversations::topic::request_topic_event;
use crate::follower::Following;
use crate::model::{ConversationId, EntryKind};
use crate::requests::account::{AccountCommand, ClusterRoomAction, NewRoom, Refresh};
use crate::requests::messages::{Change, MessageRequest};
use crate::requests::{RequestPurpose, is_temporary};
use crate::tr;
use crate::translation::translate;
use crate::view::View;

impl View {
    /// Handles the successful response to one of the view's requests.
    pub(super) fn on_answer(&mut self, ticket: Ticket, answer: Answer) {
        let Some((conv, purpose)) = self.session.take_request(ticket) else { return };
        let typed_ahead = self.composer.take_ahead(ticket);

        match (purpose, answer) {
            // --- Requests that need no particular handling ---
            (RequestPurpose::Done(text), _) => self.show_note(conv, EntryKind::Info, text),
            (RequestPurpose::Silenced(text, silencing), _) => {
                self.show_note(conv, EntryKind::Info, text);
                self.warn_about_silencing(silencing);
            }
            (RequestPurpose::Quiet, _) => {}

            // --- Conversations ---
            // The server will send the account's conversations, and count their unread messages.
            (RequestPurpose::Follow, _) => self.on_followed(Following::Yes),
            (RequestPurpose::Open, Answer::Opened(opened)) => {
                // A room that is opened by name has only a guessed ID until now.
                self.correct_room_id(conv, ConversationId::Room(opened.room.id));
                self.on_opened(&opened);
            }
            (RequestPurpose::Page(before), Answer::Page(page)) => self.on_page(conv, before, &page),
            (RequestPurpose::Person(text), Answer::Who(found)) => {
                match found.people.into_iter().next() {
                    Some(person) => self.open_direct(&person, text, typed_ahead),
                    None => self.composer.on_lookup_failed(
                        text,
                        typed_ahead,
                        &mut self.conversations,
                        &self.session,
                    ),
                }
            }
            (RequestPurpose::Group, Answer::Opened(opened)) => {
                self.on_opened(&opened);
                if let Some(typed_ahead) = typed_ahead {
                    self.complete_lookup(ConversationId::Room(opened.room.id), typed_ahead);
                }
            }
            (RequestPurpose::Created(name), _) => {
                self.on_room_created_by_command(&name, typed_ahead)
            }
            (RequestPurpose::JoinWithKey(name, key), _) => {
                // The request has only shown that the room exists. Now join it with its key.
                if let Some(typed_ahead) = typed_ahead {
                    self.join_with(&name, Some(key));
                    self.complete_lookup(self.conversations.room_named(&name), typed_ahead);
                }
            }
            (RequestPurpose::CreateRoom(room), answer) => {
                self.on_room_created_by_form(room, answer)
            }
            (RequestPurpose::FindKeyedRoom(room, key), _) => {
                let join = JoinRoom { room: room.name.clone(), key, last: PAGE };
                self.session.request_feature(conv, RequestPurpose::JoinKeyedRoom(room), &join);
            }
            (RequestPurpose::JoinKeyedRoom(room), Answer::Opened(opened)) => {
                self.on_room_joined_by_form(&room, &opened)
            }
            // An invitation may lead to a room, or only to the cluster.
            (RequestPurpose::Accept(_), Answer::Opened(opened)) => {
                self.on_joined_by_invitation(&opened)
            }
            (RequestPurpose::Accept(secret), _) => {
                let text = self.account.claim.on_accepted(secret);
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::Renamed(name), _) => {
                self.conversations.on_room_renamed(conv, &name, &self.session)
            }
            (RequestPurpose::Leave, _) => self.on_left(conv),
            (RequestPurpose::Organise(purpose), answer) => {
                self.on_room_response(ticket, conv, purpose, Ok(&answer))
            }
            (RequestPurpose::Directory | RequestPurpose::FullDirectory, Answer::Rooms(list)) => {
                self.account.on_directory(list.rooms);
                self.account.mark_default_rooms(self.rooms.defaults());
            }

            // --- Messages ---
            (RequestPurpose::Messages(purpose), answer) => {
                self.on_message_response(ticket, conv, purpose, Ok(&answer));
            }
            (RequestPurpose::Attention(purpose), answer) => {
                self.on_attention_response(ticket, conv, purpose, Ok(&answer));
            }
            (RequestPurpose::Pins, Answer::Page(page)) => self.messages.show_pins(
                conv,
                &page.lines,
                &mut self.files.tickets,
                &mut self.conversations,
                &self.session,
            ),
            (RequestPurpose::Unread, answer) => self.on_unread_page(ticket, conv, Some(answer)),
            (RequestPurpose::Quotation(message), answer) => {
                self.quotations.on_read(message, Some(&answer), &self.session);
                // The quoted message may have a file, which needs a download ticket.
                self.files.tickets.check();
            }

            // --- Topics ---
            (RequestPurpose::Topic, Answer::Topic(topic)) if topic.topic.is_empty() => {
                let name = self.rooms.title(conv, &topic.room, &self.session);
                let text = tr!("view-no-topic", "{name} has no topic", name);
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::Topic, Answer::Topic(TopicIs { room: name, topic, .. })) => {
                if let ConversationId::Room(room) = conv {
                    // `/topic` shows the topic with its author. That takes a second request, for
                    // the timeline entry that set the topic.
                    let purpose = RequestPurpose::TopicLine { room: name, topic };
                    self.session.request_feature(conv, purpose, &TopicLine { room });
                }
            }
            (RequestPurpose::TopicLine { room, topic }, Answer::Page(page)) => {
                let set_by = TopicLine::read(&page.lines, &topic);
                let text = format::topic(&room, &topic, set_by, self.session.clock_ms());
                self.show_note(conv, EntryKind::Info, text);
            }
            // The view made this request by itself, to learn who set the topic.
            (RequestPurpose::TopicAuthor, Answer::Page(page)) => {
                self.conversations.on_topic_event(conv, &page)
            }

            // --- Commands that show a list or a link ---
            (RequestPurpose::Who, Answer::Who(list)) => {
                self.show_room_members(conv, list.room, list.people)
            }
            (RequestPurpose::Rooms, Answer::Rooms(list)) => {
                let text = tr!(
                    "view-rooms",
                    "Rooms (/join NAME to join one):\n{list}",
                    list = format::rooms(&list.rooms)
                );
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::Status, Answer::Status(status)) => {
                self.show_note(conv, EntryKind::Info, format::servers(&status))
            }
            (RequestPurpose::Restricted, _) => {
                // A restriction has changed. Load the room's list, for the next arm to show.
                if let ConversationId::Room(room) = conv {
                    restrictions::load(
                        room,
                        RequestPurpose::Restrictions,
                        &self.conversations,
                        &mut self.session,
                    );
                }
            }
            (RequestPurpose::Restrictions, _) => {
                restrictions::show(conv, &self.account, &mut self.conversations, &self.session)
            }
            (RequestPurpose::Links, _) => {
                self.account.show_links(conv, &mut self.conversations, &self.session)
            }
            (RequestPurpose::Invitations, _) => {
                self.account.show_invitations(conv, &mut self.conversations, &self.session)
            }
            (RequestPurpose::ResetLink(nick), _) => {
                self.account.show_reset_link(conv, &nick, &mut self.conversations, &self.session)
            }
            (RequestPurpose::ClusterUsers, _) => {
                self.account.show_cluster_users(conv, &mut self.conversations, &self.session)
            }

            // --- Accounts and administration ---
            (RequestPurpose::Nick, Answer::Named(named)) => {
                let text = format::nick_changed(&named.nick, named.taken.as_deref());
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::Renewed(text), _) => {
                // The account has a new password or name, which invalidates its older tokens.
                self.account.on_renewed();
                self.renew_download_tickets();
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::AccountRequest(refresh), _) => {
                // The request may have set or changed the password.
                self.renew_download_tickets();
                self.account.on_done(refresh, &self.conversations, &mut self.session);
            }
            (RequestPurpose::AccountLookup(command), answer) => {
                self.on_account_lookup(conv, command, answer)
            }
            (RequestPurpose::Ignore(switch), Answer::Who(found)) => {
                for person in found.people {
                    ignore(conv, &person, switch, &mut self.session);
                }
            }
            (RequestPurpose::Ignored(ignored), Answer::Who(found)) => {
                let person = found.people.into_iter().next();
                on_ignored(conv, ignored, person, &mut self.conversations, &mut self.session);
            }
            (RequestPurpose::Suspend(reason), Answer::Who(found)) => {
                if let Some(person) = found.people.into_iter().next() {
                    suspend(conv, &person, reason, &mut self.session);
                }
            }
            // The request succeeds only for the cluster's owner.
            (RequestPurpose::Owner, _) => self.account.set_owner(true),
            (RequestPurpose::AdminList, _) => {
                self.account.on_list_response(ticket, &LoadResult::Done, &mut self.session)
            }
            (RequestPurpose::ClusterRooms { action, behind }, _) => self.account.on_cluster_rooms(
                conv,
                action,
                behind,
                &mut self.conversations,
                &mut self.session,
            ),

            // --- Other features ---
            (RequestPurpose::People(purpose), answer) => self.people.on_response(
                ticket,
                conv,
                purpose,
                Ok(&answer),
                &mut self.conversations,
                &self.session,
            ),
            (RequestPurpose::Plan(request), _) => self.on_plan_response(conv, request, None),
            (RequestPurpose::Report(request), _) => {
                self.reports.on_response(request, None, &mut self.session)
            }
            (RequestPurpose::Paging, _) => self.paging.on_response(None, &mut self.session),
            (RequestPurpose::PagingCheck(check), answer) => self.on_paging_checked(&check, &answer),
            (RequestPurpose::Push, _) => self.push.on_response(ticket, None),
            (RequestPurpose::ChangeApp, _) => self.apps.on_changed(None, &mut self.session),
            (RequestPurpose::ChangeUserGroup, _) => self.on_user_group_changed(None),

            // Either nothing is left to do, or the response doesn't fit its request, which is a
            // harmless server error.
            _ => {}
        }
    }

    /// Fetches the tickets for files and images again. Unlike a request's [`Ticket`], these permit
    /// downloads, and they end with the login that they were issued to.
    fn renew_download_tickets(&mut self) {
        self.files.tickets.renew();
        self.people.images.renew();
    }

    /// Whether the user has switched conversations or changed their draft since they sent a room's
    /// form. Whatever they have started to type must not end up in that room.
    fn has_moved_on(&self, room: &NewRoom) -> bool {
        let (active_before, draft_before) = &room.origin;
        self.conversations.active_id() != *active_before
            || self.composer.draft(&self.conversations) != draft_before.as_str()
    }

    /// Switches to a room that the user has created with a form, unless they have moved on.
    fn on_room_created_by_form(&mut self, room: NewRoom, answer: Answer) {
        self.account.on_done(Refresh::Nothing, &self.conversations, &mut self.session);
        if let Answer::Opened(opened) = &answer {
            self.on_opened(opened);
        }

        if self.has_moved_on(&room) {
            let name = room.name;
            let text = tr!("view-room-created", "Created the room {name}.", name);
            self.show_in_active(EntryKind::Info, text);
            return;
        }

        match answer {
            Answer::Opened(opened) => self.activate(ConversationId::Room(opened.room.id)),
            _ => self.join(&room.name),
        }
    }

    /// Switches to a room that the user has joined with a form, unless they have moved on.
    fn on_room_joined_by_form(&mut self, room: &NewRoom, opened: &RoomOpened) {
        self.account.on_done(Refresh::Nothing, &self.conversations, &mut self.session);
        self.on_opened(opened);
        if !self.has_moved_on(room) {
            self.activate(ConversationId::Room(opened.room.id));
        }
    }

    /// Opens a room that the user has created with a command, unless they have switched
    /// conversations since.
    fn on_room_created_by_command(&mut self, name: &str, typed_ahead: Option<TypeAhead>) {
        let Some(typed_ahead) = typed_ahead else {
            let text = tr!(
                "view-room-created-unopened",
                "Room created. Use /join {name} to open it.",
                name
            );
            self.show_in_active(EntryKind::Info, text);
            return;
        };

        self.join(name);
        self.complete_lookup(self.conversations.room_named(name), typed_ahead);
    }

    /// Handles the room that an accepted invitation has opened.
    fn on_joined_by_invitation(&mut self, opened: &RoomOpened) {
        self.on_opened(opened);
        if self.composer.draft(&self.conversations).is_empty() {
            self.activate(ConversationId::Room(opened.room.id));
        } else {
            // Do not switch away from a user who is typing.
            let text = tr!(
                "view-room-joined",
                "You joined {name}. It is in your conversation list.",
                name = opened.room.name
            );
            self.show_in_active(EntryKind::Info, text);
        }
    }

    /// Continues an account command with the user or the devices that were looked up for it.
    fn on_account_lookup(&mut self, conv: ConversationId, command: AccountCommand, answer: Answer) {
        if let (AccountCommand::Whois(_), Answer::Who(found)) = (&command, &answer)
            && let Some(person) = found.people.first()
        {
            self.people.whois(conv, person.account, &mut self.session);
        }
        self.account.on_lookup(conv, command, answer, &mut self.conversations, &mut self.session);
    }

    /// Shows the members of the room called `name`, as a note in `conv`. The two need not be the
    /// same room.
    fn show_room_members(
        &mut self,
        conv: ConversationId,
        mut name: String,
        people: Vec<Participant>,
    ) {
        // A group conversation has a generated name, so show its title instead.
        if self.conversations.get(&conv).is_some_and(|current| current.name == name) {
            self.rooms.apply_title(conv, &mut name, &self.session);
        }

        let text = tr!(
            "view-room-members",
            "Members of {name}:\n{list}",
            name,
            list = format::people(people, |account| self.people.is_external(account))
        );
        self.show_note(conv, EntryKind::Info, text);
    }

    /// Handles the success or failure of a request to read or change messages.
    fn on_message_response(
        &mut self,
        ticket: Ticket,
        conv: ConversationId,
        purpose: MessageRequest,
        response: Result<&Answer, &Failure>,
    ) {
        // Most of these requests expect a page. `Err(None)` means that another response arrived.
        let page: Result<&Page, Option<&Failure>> = match response {
            Ok(Answer::Page(page)) => Ok(page),
            Ok(_) => Err(None),
            Err(failure) => Err(Some(failure)),
        };

        match purpose {
            MessageRequest::Change(message, change) => {
                // A front end that works offline queues its changes, and may send this one again.
                let will_retry = self.stays_queued(ticket, conv, response.err());
                if !will_retry {
                    self.on_change_response(conv, message, change, response.err());
                }
            }
            MessageRequest::Refresh(messages) => self.messages.on_refreshed(
                conv,
                &messages,
                page,
                &mut self.files.tickets,
                &mut self.conversations,
                &self.session,
            ),
            MessageRequest::Replies(root, before) => self.on_replies(conv, root, before, page),
            MessageRequest::Jump => {
                let destination = self.navigation.on_jump_target(
                    ticket,
                    page,
                    &self.messages,
                    &mut self.conversations,
                    &self.session,
                );
                if let Some(destination) = destination {
                    self.go_to(destination);
                }
            }
            MessageRequest::Newer(after) => self.on_newer_page(conv, after, page),
            MessageRequest::Search => {
                self.search.on_done(ticket, response.err(), &mut self.session)
            }
            MessageRequest::SearchContext => {
                self.search.on_context(
                    ticket,
                    page,
                    &self.messages,
                    &mut self.conversations,
                    &self.session,
                );
                self.files.tickets.check();
            }
            MessageRequest::FileTickets => self.files.tickets.on_response(),
            MessageRequest::CheckUpload(size) => {
                self.files.uploads.on_checked(size, response.err())
            }
        }
    }

    /// Handles the final response to a change of a message, such as an edit or a reaction.
    /// `failure` is `None` if the change succeeded.
    fn on_change_response(
        &mut self,
        conv: ConversationId,
        message: MessageRef,
        change: Change,
        failure: Option<&Failure>,
    ) {
        let identity = self.session.identity(conv, message);
        let Some(failure) = failure else {
            // A change normally reaches the timeline as an update from the server. But none follows
            // if the message was already deleted, so apply a deletion here. Nor do updates reach
            // the Unread page.
            if let Change::React { emoji, add } = &change {
                self.unread.on_reacted(conv, message, emoji, *add, &self.session);
            }
            if change == Change::Delete {
                self.messages.on_deleted(
                    identity,
                    &mut self.navigation,
                    &mut self.search,
                    &mut self.conversations,
                    &mut self.session,
                );
            }
            return;
        };

        // The user gets the text of a failed edit back, unless the message has been deleted. A
        // queued edit may have been written long before the deletion, so its text is always given
        // back.
        let queues_changes = self.session.changes.is_some();
        let returns_text = queues_changes || !self.messages.deleted().contains(&identity);
        match change {
            Change::Edit(text) if returns_text => self.return_failed_edit(conv, text, failure),
            Change::React { emoji, add: true }
                if self.is_acknowledgement(conv, message, &emoji) =>
            {
                self.report_failure(acknowledgement_failure_text(failure));
            }
            change => self.report_failure(change_failure_text(&change, failure)),
        }
    }

    /// Whether the user's reaction with this emoji acknowledges a message. Only `/ack` can react to
    /// a message that is not loaded.
    fn is_acknowledgement(&self, conv: ConversationId, message: MessageRef, emoji: &str) -> bool {
        let conversation = self.conversations.get(&conv);
        match conversation.and_then(|conversation| conversation.message(message)) {
            Some(entry) => entry.is_acknowledgement(emoji, self.session.me()),
            None => emoji == ACKNOWLEDGEMENT,
        }
    }

    /// Gives the text of a failed edit back to the user: in an error note, and also in the draft if
    /// the edit was queued.
    fn return_failed_edit(&mut self, conv: ConversationId, text: String, failure: &Failure) {
        // A note is lost when the program ends, but a draft is saved.
        let queues_changes = self.session.changes.is_some();
        if queues_changes && let Some(conversation) = self.conversations.get_mut(&conv) {
            let draft = conversation.lasting_draft_mut();
            *draft = join_drafts(std::mem::take(draft), text.clone());
            // Save the draft at once, because the edit has just left the stored queue.
            self.keep();
        }

        let note = if failure.is_certain() {
            tr!(
                "view-edit-text-failed",
                "Your edit was not saved ({failure}): {text}",
                failure,
                text
            )
        } else {
            tr!(
                "view-edit-text-unsure",
                "Your edit may not have been saved ({failure}): {text}",
                failure,
                text
            )
        };
        self.conversations.show_unsaved_text(note, &self.session);
    }

    /// Handles the failure of an outgoing message, or of one of the view's requests.
    pub(super) fn on_failed(&mut self, ticket: Ticket, failure: &Failure) {
        // The outbox returns a conversation only if the ticket is that of an outgoing message.
        let conv_of_message = self.conversations.outbox.fail(ticket, failure);
        if let Some(conv) = conv_of_message {
            self.revert_stored(conv, ticket);
            self.conversations.on_send_failed(
                conv,
                ticket,
                failure,
                &mut self.files,
                &self.session,
            );
            self.on_message_failed(conv, failure);
            return;
        }

        let Some((conv, mut purpose)) = self.session.take_request(ticket) else { return };

        // Any text that was waiting for the response can't be sent now.
        let unsent =
            if let RequestPurpose::Person(text) = &mut purpose { text.take() } else { None };
        let typed_ahead = self.composer.take_ahead(ticket);
        self.composer.on_lookup_failed(unsent, typed_ahead, &mut self.conversations, &self.session);

        self.route_failure(ticket, conv, purpose, failure);
    }

    /// Passes a request's failure to the part that sent the request. By default, the failure is
    /// shown as an error.
    fn route_failure(
        &mut self,
        ticket: Ticket,
        conv: ConversationId,
        purpose: RequestPurpose,
        failure: &Failure,
    ) {
        // The reason counts only if the request certainly had no effect.
        let reason = if failure.is_certain() {
            self.session.client().refusals().why(ticket, failure)
        } else {
            None
        };

        // Whether the server may be too old for the request. Servers of the first release answer
        // `Unknown` whenever something does not exist, be it a request type, a room or a user.
        let is_too_old = matches!(reason, Some(ErrorReason::Unknown | ErrorReason::UnknownRequest));

        match purpose {
            // --- Requests that need no particular handling ---
            RequestPurpose::Quiet => self.show_note(conv, EntryKind::Error, translate(failure)),
            RequestPurpose::Background => {}
            // These requests are sent only for their effect, such as watching the member list or
            // marking a room as read. An old server lacks some, and `NotIn` means that the room is
            // already closed.
            RequestPurpose::Nothing if is_too_old || reason == Some(ErrorReason::NotIn) => {}

            // --- Conversations ---
            // An old server doesn't count unread messages, so this session must count them.
            RequestPurpose::Follow if is_too_old => self.on_followed(Following::No),
            RequestPurpose::Follow => self.retry_follow(ticket, failure),
            RequestPurpose::Open => self.on_open_failed(conv, failure),
            // The user is joining a room. If it did not exist, their join creates it.
            RequestPurpose::RoomExists => {
                if let Some(conversation) = self.conversations.get_mut(&conv) {
                    conversation.is_newly_created =
                        matches!(reason, Some(ErrorReason::Unknown | ErrorReason::NoSuchRoom));
                }
            }
            RequestPurpose::Page(before) => self.conversations.on_page_failed(
                conv,
                before,
                failure,
                &mut self.reading,
                &mut self.session,
            ),
            RequestPurpose::JoinWithKey(name, key)
                if is_too_old || reason == Some(ErrorReason::NoSuchRoom) =>
            {
                let text = tr!(
                    "view-no-such-room-spaces",
                    "There is no room {name}. Names can't contain spaces: to create one, try /join {name}-{key}",
                    name,
                    key
                );
                self.show_note(conv, EntryKind::Error, text);
            }
            RequestPurpose::CreateRoom(room) => {
                self.account.on_room_refused(&room, reason, failure)
            }
            RequestPurpose::FindKeyedRoom(..) | RequestPurpose::JoinKeyedRoom(_) => {
                self.account.on_failed(failure)
            }
            RequestPurpose::Leave if reason == Some(ErrorReason::NotIn) => self.on_left(conv),
            // The room that the user tried to leave may not be the active one.
            RequestPurpose::Leave => self.show_in_active(EntryKind::Error, translate(failure)),
            RequestPurpose::Organise(purpose) => {
                self.on_room_response(ticket, conv, purpose, Err(failure))
            }
            // Older servers refuse to list archived rooms, so ask again without them.
            RequestPurpose::FullDirectory if is_too_old => {
                self.session.request(conv, RequestPurpose::Directory, ClientRequest::Rooms)
            }
            RequestPurpose::Directory | RequestPurpose::FullDirectory => {
                self.account.on_directory_failed(failure)
            }

            // --- Messages ---
            RequestPurpose::Messages(purpose) => {
                self.on_message_response(ticket, conv, purpose, Err(failure))
            }
            RequestPurpose::Attention(purpose) => {
                self.on_attention_response(ticket, conv, purpose, Err(failure))
            }
            RequestPurpose::Unread => self.on_unread_page(ticket, conv, None),
            // Only a lasting failure marks the quoted message as unavailable.
            RequestPurpose::Quotation(_) if is_temporary(failure) => {}
            RequestPurpose::Quotation(message) => {
                self.quotations.on_read(message, None, &self.session)
            }

            // --- Topics ---
            // The topic itself is known, so show it without its author.
            RequestPurpose::TopicLine { room, topic } => {
                // The last argument is the current time, which only matters with an author.
                self.show_note(conv, EntryKind::Info, format::topic(&room, &topic, None, 0))
            }
            RequestPurpose::TopicAuthor if *failure == Failure::TimedOut => {
                request_topic_event(conv, &mut self.session)
            }
            RequestPurpose::TopicAuthor => {}

            // --- Commands that show a list or a link ---
            RequestPurpose::Restrictions if is_too_old => {}

            // --- Accounts and administration ---
            RequestPurpose::AccountRequest(_) => self.account.on_failed(failure),
            // One ignored user can't be found, so go on with the rest of the list.
            RequestPurpose::Ignored(ignored)
                if is_too_old || reason == Some(ErrorReason::NoSuchPerson) =>
            {
                on_ignored(conv, ignored, None, &mut self.conversations, &mut self.session)
            }
            RequestPurpose::Owner => self.account.set_owner(false),
            RequestPurpose::AdminList => {
                let text = translate(failure);
                let result = if is_too_old {
                    LoadResult::Unsupported(text)
                } else {
                    LoadResult::Failed(text)
                };
                self.account.on_list_response(ticket, &result, &mut self.session);
            }
            // Only the cluster's owner can delete a room that is not in their list.
            RequestPurpose::ClusterRooms { action: ClusterRoomAction::Delete(_), .. }
                if is_too_old || reason == Some(ErrorReason::Forbidden) =>
            {
                self.show_note(conv, EntryKind::Error, unlisted())
            }

            // --- Other features ---
            RequestPurpose::People(purpose) => self.people.on_response(
                ticket,
                conv,
                purpose,
                Err(failure),
                &mut self.conversations,
                &self.session,
            ),
            RequestPurpose::Plan(request) => self.on_plan_response(conv, request, Some(failure)),
            RequestPurpose::Report(request) => {
                self.reports.on_response(request, Some(failure), &mut self.session)
            }
            RequestPurpose::Paging => self.paging.on_response(Some(failure), &mut self.session),
            RequestPurpose::PagingCheck(check) => self.on_paging_check_failed(&check, failure),
            RequestPurpose::Push => self.push.on_response(ticket, Some(failure)),
            RequestPurpose::Call(attempt) => self.calls.on_refused(attempt, failure),
            RequestPurpose::Interaction(id) => {
                self.changed = true;
                self.apps.on_refused(id, failure, &mut self.conversations, &self.session);
            }
            RequestPurpose::ChangeApp => self.apps.on_changed(Some(failure), &mut self.session),
            RequestPurpose::ChangeUserGroup => self.on_user_group_changed(Some(failure)),

            // Any other failure is shown as an error.
            _ => self.show_failure_and_reopen(conv, failure),
        }
    }

    /// Asks again for the account's conversations, if the current server was too slow to answer the
    /// latest such request. Without a server this does nothing, because the next server is asked in
    /// any case.
    fn retry_follow(&mut self, ticket: Ticket, failure: &Failure) {
        let is_latest = ticket == self.follower.latest_request();
        if is_latest && !failure.is_certain() && self.session.client().server().is_some() {
            let active = self.navigation.active_or_landing(&self.conversations);
            self.follower.follow_account(active, &mut self.session);
        }
    }

    /// Handles a room that didn't open. A refusal is final, but after any other failure the room
    /// can be opened again.
    fn on_open_failed(&mut self, conv: ConversationId, failure: &Failure) {
        let reason = translate(failure);
        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.is_newly_created = false;
            conversation.status = match failure {
                Failure::Refused(..) => ConversationStatus::Removed(reason),
                _ => ConversationStatus::Listed,
            };

            // A room in the account's list opens at the next connection, so no error is shown.
            if self.session.is_offline() && conversation.listed_at.is_some() {
                return;
            }

            if matches!(failure, Failure::Refused(Code::Kicked, _)) {
                let text = translate(failure);
                return self.conversations.show_removal_note(conv, text, &self.session);
            }
        }
        self.show_failure_and_reopen(conv, failure);
    }

    /// Shows a failure in its conversation, or in the active one if that is gone. Unless the
    /// failure is certain, it then tries again to open the conversation, if that is still needed.
    fn show_failure_and_reopen(&mut self, conv: ConversationId, failure: &Failure) {
        let text = translate(failure);
        if self.conversations.contains_key(&conv) {
            self.show_note(conv, EntryKind::Error, text);
        } else {
            self.show_in_active(EntryKind::Error, text);
        }

        if !failure.is_certain() {
            self.conversations.retry_open(conv, &mut self.session);
        }
    }

    /// Adds the conversation with a user who was looked up to the list, and sends `text` there, as
    /// in `/msg bob hello`. The conversation becomes active, unless the user has switched
    /// conversations since.
    fn open_direct(
        &mut self,
        person: &Participant,
        text: Option<String>,
        typed_ahead: Option<TypeAhead>,
    ) {
        let conv = ConversationId::Person(person.account);
        self.conversations.get_or_insert(conv, &person.nick).name.clone_from(&person.nick);

        if let Some(text) = text {
            // A text that can't be sent is added to the draft.
            let is_accepted = self.send_message(conv, &text);
            if !is_accepted && let Some(conversation) = self.conversations.get_mut(&conv) {
                let draft = conversation.lasting_draft_mut();
                *draft = join_drafts(std::mem::take(draft), text);
            }
        }

        if let Some(typed_ahead) = typed_ahead {
            self.complete_lookup(conv, typed_ahead);
        }
    }
}

/// The error for a failed acknowledgement of an alert or an urgent message.
fn acknowledgement_failure_text(failure: &Failure) -> String {
    if failure.is_certain() {
        tr!("view-acknowledgement-failed", "Your acknowledgement was not saved: {failure}", failure)
    } else {
        tr!(
            "view-acknowledgement-unsure",
            "Your acknowledgement may not have been saved: {failure}",
            failure
        )
    }
}

/// The error for a failed change. Unless the failure is certain, the change may still have taken
/// effect.
fn change_failure_text(change: &Change, failure: &Failure) -> String {
    let is_certain = failure.is_certain();
    match change {
        Change::Edit(_) if is_certain => {
            tr!("view-edit-failed", "Your edit was not saved: {failure}", failure)
        }
        Change::Edit(_) => {
            tr!("view-edit-unsure", "Your edit may not have been saved: {failure}", failure)
        }
        Change::Delete if is_certain => {
            tr!("view-delete-failed", "The message was not deleted: {failure}", failure)
        }
        Change::Delete => {
            tr!("view-delete-unsure", "The message may not have been deleted: {failure}", failure)
        }
        Change::Vote { .. } | Change::Remind { .. } if !is_certain => {
            tr!("view-change-unsure", "Your change may not have been saved: {failure}", failure)
        }
        Change::Vote { .. } => {
            tr!("view-vote-failed", "Couldn't save your vote: {failure}", failure)
        }
        Change::Remind { .. } => {
            tr!("view-reminder-failed", "Couldn't change your reminder: {failure}", failure)
        }
        Change::React { .. } if is_certain => {
            tr!("view-reaction-failed", "Your reaction was not saved: {failure}", failure)
        }
        Change::React { .. } => {
            tr!("view-reaction-unsure", "Your reaction may not have been saved: {failure}", failure)
        }
    }
}
