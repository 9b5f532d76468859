//! Routes each response to the part that is waiting for it.

use chatty_protocol::client::{Answer, ClientRequest, Failure, Ticket};
use chatty_protocol::features::TopicLine;
use chatty_protocol::session::{ErrorReason, Page, Participant, TopicIs};
use chatty_protocol::types::message::MessageRef;

use crate::account::LoadResult;
use crate::account::admin::suspend;
use crate::commands::preferences::{ignore, on_ignored};
use crate::commands::rooms::unlisted;
use crate::commands::{format, restrictions};
use crate::composer::type_ahead::TypeAhead;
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
    fn on_room_created(&mut self, NewRoom { name, origin }: NewRoom, answer: Answer) {
        self.account.on_done(Refresh::Nothing, &self.conversations, &mut self.session);
        if let Answer::Opened(opened) = &answer {
            self.on_opened(opened);
        }

        // Whatever the user has started to type since must not end up in the new room.
        if origin
            != (self.conversations.active_id(), self.composer.draft(&self.conversations).to_owned())
        {
            return self.show_in_active(
                EntryKind::Info,
                tr!("view-room-created", "Created the room {name}.", name),
            );
        }

        match answer {
            Answer::Opened(opened) => self.activate(ConversationId::Room(opened.room.id)),
            _ => self.join(&name),
        }
    }

    fn on_changed(
        &mut self,
        conv: ConversationId,
        message: MessageRef,
        change: Change,
        failure: Option<&Failure>,
    ) {
        let identity = self.session.identity(conv, message);
        let Some(failure) = failure else {
            // No update follows if the message was already deleted.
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

        let text = match change {
            // A queued edit may have been written long before the deletion.
            Change::Edit(text)
                if self.session.changes.is_some()
                    || !self.messages.deleted().contains(&identity) =>
            {
                // A note ends with this run, but a draft doesn't.
                if let Some(conversation) = self
                    .conversations
                    .get_mut(&conv)
                    .filter(|conversation| conversation.composer_mode.is_none())
                    && self.session.changes.is_some()
                {
                    conversation.draft =
                        join_drafts(std::mem::take(&mut conversation.draft), text.clone());
                    // It has just left the stored queue.
                    self.keep();
                }

                let text = if failure.is_certain() {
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
                return self.conversations.show_unsaved_text(text, &self.session);
            }
            Change::Edit(_) => {
                if failure.is_certain() {
                    tr!("view-edit-failed", "Your edit was not saved: {failure}", failure)
                } else {
                    tr!("view-edit-unsure", "Your edit may not have been saved: {failure}", failure)
                }
            }
            Change::Delete => {
                if failure.is_certain() {
                    tr!("view-delete-failed", "The message was not deleted: {failure}", failure)
                } else {
                    tr!(
                        "view-delete-unsure",
                        "The message may not have been deleted: {failure}",
                        failure
                    )
                }
            }
            Change::Vote { .. } => {
                tr!("view-vote-failed", "Couldn't save your vote: {failure}", failure)
            }
            Change::Remind { .. } => {
                tr!("view-reminder-failed", "Couldn't change your reminder: {failure}", failure)
            }
            Change::React { .. } => {
                if failure.is_certain() {
                    tr!("view-reaction-failed", "Your reaction was not saved: {failure}", failure)
                } else {
                    tr!(
                        "view-reaction-unsure",
                        "Your reaction may not have been saved: {failure}",
                        failure
                    )
                }
            }
        };
        self.report_failure(text);
    }

    fn on_message_response(
        &mut self,
        ticket: Ticket,
        conv: ConversationId,
        purpose: MessageRequest,
        response: Result<&Answer, &Failure>,
    ) {
        let page: Result<&Page, Option<&Failure>> = match response {
            Ok(Answer::Page(page)) => Ok(page),
            other => Err(other.err()),
        };
        match purpose {
            MessageRequest::Change(message, change) => {
                if !self.stays_queued(ticket, conv, response.err()) {
                    self.on_changed(conv, message, change, response.err());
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
                if let Some(conv) = self.navigation.on_jump_target(
                    ticket,
                    page,
                    &self.messages,
                    &mut self.conversations,
                    &self.session,
                ) {
                    self.go_to(conv);
                }
            }
            MessageRequest::Newer(after) => self.on_newer_page(conv, after, page),
            MessageRequest::Search => self.search.on_done(ticket, response.err()),
            MessageRequest::FileTickets => self.files.tickets.on_response(),
            MessageRequest::CheckUpload(size) => {
                self.files.uploads.on_checked(size, response.err())
            }
        }
    }

    pub(super) fn on_answer(&mut self, ticket: Ticket, answer: Answer) {
        let Some((conv, pending)) = self.session.take_request(ticket) else { return };
        // `None` if the user has switched conversations since, in which case they stay there.
        let ahead = self.composer.take_ahead(ticket);
        match (pending, answer) {
            (RequestPurpose::Done(text), _) => self.show_note(conv, EntryKind::Info, text),
            (RequestPurpose::Renewed(text), _) => {
                self.account.on_renewed();
                self.files.tickets.renew();
                self.people.images.renew();
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::Follow, _) => self.on_followed(Following::Yes),
            (RequestPurpose::Nick, Answer::Named(named)) => {
                self.show_note(
                    conv,
                    EntryKind::Info,
                    format::nick_changed(&named.nick, named.taken.as_deref()),
                );
            }
            (RequestPurpose::Open, Answer::Opened(opened)) => {
                self.correct_room_id(conv, ConversationId::Room(opened.room.id));
                self.on_opened(&opened);
            }
            (RequestPurpose::Created(name), _) => match ahead {
                Some(ahead) => {
                    self.join(&name);
                    self.complete_lookup(self.conversations.room_named(&name), ahead);
                }
                None => self.show_in_active(
                    EntryKind::Info,
                    tr!(
                        "view-room-created-unopened",
                        "Room created. Use /join {name} to open it.",
                        name
                    ),
                ),
            },
            (RequestPurpose::JoinWithKey(name, key), _) => {
                if let Some(ahead) = ahead {
                    self.join_with(&name, Some(key));
                    self.complete_lookup(self.conversations.room_named(&name), ahead);
                }
            }
            (RequestPurpose::Restricted, _) => {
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
            (RequestPurpose::CreateRoom(room), answer) => self.on_room_created(room, answer),
            (RequestPurpose::Directory | RequestPurpose::FullDirectory, Answer::Rooms(list)) => {
                self.account.on_directory(list.rooms);
                self.account.mark_default_rooms(self.rooms.defaults());
            }
            (RequestPurpose::ChangeApp, _) => self.apps.on_changed(None, &mut self.session),
            (RequestPurpose::Plan(request), _) => self.on_plan_response(conv, request, None),
            (RequestPurpose::Report(request), _) => {
                self.reports.on_response(request, None, &mut self.session)
            }
            (RequestPurpose::Unread, answer) => self.on_unread_page(ticket, conv, Some(answer)),
            (RequestPurpose::Quotation(message), answer) => {
                self.quotations.on_read(message, Some(&answer), &self.session);
                self.files.tickets.check();
            }
            (RequestPurpose::Paging, _) => self.paging.on_response(None, &mut self.session),
            (RequestPurpose::ChangeUserGroup, _) => self.on_user_group_changed(None),
            (RequestPurpose::Quiet, _) => {}
            (RequestPurpose::Organise(purpose), answer) => {
                self.on_room_response(ticket, conv, purpose, Ok(&answer))
            }
            (RequestPurpose::Renamed(name), _) => {
                self.conversations.on_room_renamed(conv, &name, &self.session)
            }
            (RequestPurpose::Page(before), Answer::Page(page)) => self.on_page(conv, before, &page),
            (RequestPurpose::Person(text), Answer::Who(found)) => {
                match found.people.into_iter().next() {
                    Some(person) => self.open_direct(&person, text, ahead),
                    None => self.composer.on_lookup_failed(
                        text,
                        ahead,
                        &mut self.conversations,
                        &self.session,
                    ),
                }
            }
            (RequestPurpose::Ignore(switch), Answer::Who(found)) => {
                for person in found.people {
                    ignore(conv, &person, switch, &mut self.session);
                }
            }
            (RequestPurpose::Ignored(ignored), Answer::Who(found)) => {
                on_ignored(
                    conv,
                    ignored,
                    found.people.into_iter().next(),
                    &mut self.conversations,
                    &mut self.session,
                );
            }
            (RequestPurpose::Accept(_), Answer::Opened(opened)) => {
                self.on_opened(&opened);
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
            (RequestPurpose::Accept(secret), _) => {
                let text = self.account.claim.on_accepted(secret);
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::Suspend(reason), Answer::Who(found)) => {
                if let Some(person) = found.people.into_iter().next() {
                    suspend(conv, &person, reason, &mut self.session);
                }
            }
            (RequestPurpose::AccountLookup(command), answer) => {
                if let (AccountCommand::Whois(_), Answer::Who(found)) = (&command, &answer)
                    && let Some(person) = found.people.first()
                {
                    self.people.whois(conv, person.account, &mut self.session);
                }
                self.account.on_lookup(
                    conv,
                    command,
                    answer,
                    &mut self.conversations,
                    &mut self.session,
                );
            }
            (RequestPurpose::People(purpose), answer) => self.people.on_response(
                ticket,
                conv,
                purpose,
                Ok(&answer),
                &mut self.conversations,
                &self.session,
            ),
            (RequestPurpose::ClusterRooms { action, behind }, _) => self.account.on_cluster_rooms(
                conv,
                action,
                behind,
                &mut self.conversations,
                &mut self.session,
            ),
            (RequestPurpose::Leave, _) => self.on_left(conv),
            (RequestPurpose::Who, Answer::Who(mut list)) => {
                if self.conversations.get(&conv).is_some_and(|current| current.name == list.room) {
                    self.rooms.apply_title(conv, &mut list.room, &self.session);
                }

                let text = tr!(
                    "view-room-members",
                    "Members of {name}:\n{list}",
                    name = list.room,
                    list = format::people(list.people, |account| self.people.is_external(account))
                );
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::Rooms, Answer::Rooms(list)) => {
                let text = tr!(
                    "view-rooms",
                    "Rooms (/join NAME to join one):\n{list}",
                    list = format::rooms(&list.rooms)
                );
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::Topic, Answer::Topic(topic)) if topic.topic.is_empty() => {
                self.show_note(
                    conv,
                    EntryKind::Info,
                    tr!("view-no-topic", "{name} has no topic", name = topic.room),
                );
            }
            (RequestPurpose::Topic, Answer::Topic(TopicIs { room: name, topic, .. })) => match conv
            {
                ConversationId::Room(room) => {
                    let line = RequestPurpose::TopicLine { room: name, topic };
                    self.session.request_feature(conv, line, &TopicLine { room });
                }
                ConversationId::Person(_) => {}
            },
            (RequestPurpose::TopicAuthor, Answer::Page(page)) => {
                self.conversations.on_topic_event(conv, &page)
            }
            (RequestPurpose::TopicLine { room, topic }, Answer::Page(page)) => {
                let set = TopicLine::read(&page.lines, &topic);
                let text = format::topic(&room, &topic, set, self.session.clock_ms());
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::Status, Answer::Status(status)) => {
                self.show_note(conv, EntryKind::Info, format::servers(&status))
            }
            (RequestPurpose::Group, Answer::Opened(opened)) => {
                self.on_opened(&opened);
                if let Some(ahead) = ahead {
                    self.complete_lookup(ConversationId::Room(opened.room.id), ahead);
                }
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
            (RequestPurpose::AccountRequest(then), _) => {
                // It may have set or changed the password.
                self.files.tickets.renew();
                self.people.images.renew();
                self.account.on_done(then, &self.conversations, &mut self.session);
            }
            (RequestPurpose::Owner, _) => self.account.set_owner(true),
            (RequestPurpose::AdminList, _) => {
                self.account.on_list_response(ticket, &LoadResult::Done, &mut self.session)
            }
            (RequestPurpose::Push, _) => self.push.on_response(ticket, None),
            (RequestPurpose::Pins, Answer::Page(page)) => self.messages.show_pins(
                conv,
                &page.lines,
                &mut self.files.tickets,
                &mut self.conversations,
                &self.session,
            ),
            (RequestPurpose::Messages(purpose), answer) => {
                self.on_message_response(ticket, conv, purpose, Ok(&answer));
            }
            (RequestPurpose::Attention(purpose), answer) => {
                self.on_attention_response(ticket, conv, purpose, Ok(&answer));
            }
            // Either `Done`, or a mismatched response, which is a harmless server error.
            _ => {}
        }
    }

    pub(super) fn on_failed(&mut self, ticket: Ticket, failure: &Failure) {
        if let Some(conv) = self.conversations.outbox.fail(ticket, failure) {
            self.revert_stored(conv, ticket);
            self.conversations.on_send_failed(
                conv,
                ticket,
                failure,
                &mut self.files,
                &self.session,
            );
            return self.on_message_failed(conv, failure);
        }

        let Some((conv, mut pending)) = self.session.take_request(ticket) else { return };
        let unsent =
            if let RequestPurpose::Person(text) = &mut pending { text.take() } else { None };
        let ahead = self.composer.take_ahead(ticket);
        self.composer.on_lookup_failed(unsent, ahead, &mut self.conversations, &self.session);
        let reason =
            self.session.client().refusals().why(ticket, failure).filter(|_| failure.is_certain());

        // First-release servers give this answer whenever something does not exist.
        let is_too_old = matches!(reason, Some(ErrorReason::Unknown | ErrorReason::UnknownRequest));
        match pending {
            RequestPurpose::Follow if is_too_old => return self.on_followed(Following::No),
            // Retry with a slow server. The next server is asked in any case.
            RequestPurpose::Follow => {
                let is_newest = ticket == self.follower.latest_request() && !failure.is_certain();
                if is_newest && self.session.client().server().is_some() {
                    self.follower.follow_account(
                        self.navigation.active_or_landing(&self.conversations),
                        &mut self.session,
                    );
                }
                return;
            }
            RequestPurpose::Open => {
                let reason = translate(&failure);
                if let Some(conversation) = self.conversations.get_mut(&conv) {
                    conversation.is_newly_created = false;
                    conversation.status = match failure {
                        Failure::Refused(..) => ConversationStatus::Removed(reason),
                        _ => ConversationStatus::Listed,
                    };

                    // It opens at the next connection.
                    if self.session.is_offline() && conversation.listed_at.is_some() {
                        return;
                    }
                }
            }
            RequestPurpose::Page(before) => {
                return self.conversations.on_page_failed(
                    conv,
                    before,
                    failure,
                    &mut self.reading,
                    &mut self.session,
                );
            }
            RequestPurpose::Ignored(ignored)
                if is_too_old || reason == Some(ErrorReason::NoSuchPerson) =>
            {
                return on_ignored(conv, ignored, None, &mut self.conversations, &mut self.session);
            }
            RequestPurpose::RoomExists => {
                if let Some(conversation) = self.conversations.get_mut(&conv) {
                    conversation.is_newly_created =
                        matches!(reason, Some(ErrorReason::Unknown | ErrorReason::NoSuchRoom));
                }
                return;
            }
            RequestPurpose::AccountRequest(_) => return self.account.on_failed(failure),
            RequestPurpose::Owner => return self.account.set_owner(false),
            RequestPurpose::AdminList => {
                let text = translate(failure);
                let result = if is_too_old {
                    LoadResult::Unsupported(text)
                } else {
                    LoadResult::Failed(text)
                };
                return self.account.on_list_response(ticket, &result, &mut self.session);
            }
            RequestPurpose::CreateRoom(room) => {
                return self.account.on_room_refused(&room, reason, failure);
            }
            RequestPurpose::Organise(purpose) => {
                return self.on_room_response(ticket, conv, purpose, Err(failure));
            }
            RequestPurpose::FullDirectory if is_too_old => {
                return self.session.request(conv, RequestPurpose::Directory, ClientRequest::Rooms);
            }
            RequestPurpose::Directory | RequestPurpose::FullDirectory => {
                return self.account.on_directory_failed(failure);
            }
            RequestPurpose::JoinWithKey(name, key)
                if is_too_old || reason == Some(ErrorReason::NoSuchRoom) =>
            {
                let text = tr!(
                    "view-no-such-room-spaces",
                    "There is no room {name}. Names can't contain spaces: to create one, try /join {name}-{key}",
                    name,
                    key
                );
                return self.show_note(conv, EntryKind::Error, text);
            }
            RequestPurpose::Restrictions if is_too_old => return,
            RequestPurpose::Background => return,
            RequestPurpose::Interaction(id) => {
                self.changed = true;
                return self.apps.on_refused(id, failure, &mut self.conversations, &self.session);
            }
            RequestPurpose::ChangeApp => {
                return self.apps.on_changed(Some(failure), &mut self.session);
            }
            RequestPurpose::Plan(request) => {
                return self.on_plan_response(conv, request, Some(failure));
            }
            RequestPurpose::Report(request) => {
                return self.reports.on_response(request, Some(failure), &mut self.session);
            }
            RequestPurpose::Unread => return self.on_unread_page(ticket, conv, None),
            RequestPurpose::Quotation(_) if is_temporary(failure) => return,
            RequestPurpose::Quotation(message) => {
                return self.quotations.on_read(message, None, &self.session);
            }
            RequestPurpose::Paging => {
                return self.paging.on_response(Some(failure), &mut self.session);
            }
            RequestPurpose::ChangeUserGroup => return self.on_user_group_changed(Some(failure)),
            RequestPurpose::Quiet => {
                return self.show_note(conv, EntryKind::Error, translate(failure));
            }
            RequestPurpose::Call(attempt) => return self.calls.on_refused(attempt, failure),
            RequestPurpose::People(purpose) => {
                return self.people.on_response(
                    ticket,
                    conv,
                    purpose,
                    Err(failure),
                    &mut self.conversations,
                    &self.session,
                );
            }
            RequestPurpose::Push => return self.push.on_response(ticket, Some(failure)),
            RequestPurpose::Messages(purpose) => {
                return self.on_message_response(ticket, conv, purpose, Err(failure));
            }
            RequestPurpose::Attention(purpose) => {
                return self.on_attention_response(ticket, conv, purpose, Err(failure));
            }
            RequestPurpose::TopicAuthor if *failure == Failure::TimedOut => {
                return request_topic_event(conv, &mut self.session);
            }
            RequestPurpose::TopicAuthor => return,
            RequestPurpose::TopicLine { room, topic } => {
                return self.show_note(
                    conv,
                    EntryKind::Info,
                    format::topic(&room, &topic, None, 0),
                );
            }
            // Only the cluster's owner can delete a room that is not in their list.
            RequestPurpose::ClusterRooms { action: ClusterRoomAction::Delete(_), .. }
                if is_too_old || reason == Some(ErrorReason::Forbidden) =>
            {
                return self.show_note(conv, EntryKind::Error, unlisted());
            }
            RequestPurpose::Leave if reason == Some(ErrorReason::NotIn) => {
                return self.on_left(conv);
            }
            // The conversation may not be the active one.
            RequestPurpose::Leave => {
                return self.show_in_active(EntryKind::Error, translate(&failure));
            }
            // Older servers do not support member lists, away status or room read markers. Or the
            // room is already closed.
            RequestPurpose::Nothing if is_too_old || reason == Some(ErrorReason::NotIn) => return,
            _ => {}
        }

        let kind = EntryKind::Error;
        match self.conversations.contains_key(&conv) {
            true => self.show_note(conv, kind, translate(&failure)),
            false => self.show_in_active(kind, translate(&failure)),
        }

        if !failure.is_certain() {
            self.conversations.retry_open(conv, &mut self.session);
        }
    }

    /// Sends any pending text to a user, and makes their conversation active.
    fn open_direct(
        &mut self,
        person: &Participant,
        text: Option<String>,
        ahead: Option<TypeAhead>,
    ) {
        let conv = ConversationId::Person(person.account);
        self.conversations.get_or_insert(conv, &person.nick).name.clone_from(&person.nick);
        if let Some(text) = text
            && !self.send_message(conv, &text)
            && let Some(conversation) = self.conversations.get_mut(&conv)
        {
            conversation.draft = join_drafts(std::mem::take(&mut conversation.draft), text);
        }

        if let Some(ahead) = ahead {
            self.complete_lookup(conv, ahead);
        }
    }
}
