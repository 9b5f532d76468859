//! The view's pending requests, and the handling of their responses.

use chatty_core::chat::features::TopicLine;
use chatty_core::client::{Answer, Failure, Ticket};
use chatty_core::session::{Participant, TopicIs, Why};
use chatty_core::time::Key;

use crate::account::Refresh;
use crate::account::cluster_rooms::ClusterRoomAction;
use crate::account::user_commands::AccountCommand;
use crate::commands::execute::settings::IgnoreListLookup;
use crate::commands::rooms::UNLISTED;
use crate::commands::{format, restrictions};
use crate::conversations::state::{ConversationStatus, join_drafts};
use crate::directory::NewRoom;
use crate::messages::MessageRequest;
use crate::model::{ConversationId, Directory, EntryKind, RequestStatus};
use crate::view::{Following, TypeAhead, View};

/// Why a request was sent, which determines how its response is handled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RequestPurpose {
    /// For its effect only. Only a failure is shown.
    Nothing,
    /// For its effect, with this confirmation shown on success.
    Done(String),
    /// Like `Done`, for a change that invalidates the account's older tokens.
    Renewed(String),
    /// To follow the account's conversations.
    Follow,
    /// To open a room.
    Open,
    /// To load the entries before this key, or the newest.
    Page(Option<Key>),
    /// To look up a user and open their conversation, sending this text first.
    Person(Option<String>),
    /// To look up a user to ignore or unignore.
    Ignore(chatty_core::chat::features::account::settings::Switch),
    /// To look up the current names of ignored users.
    Ignored(IgnoreListLookup),
    /// To accept an invitation.
    Accept,
    /// To look up a user to suspend for this reason.
    Suspend(String),
    /// To look up the user or the devices that this command needs.
    AccountLookup(AccountCommand),
    /// To list the cluster's rooms after the first `behind`, for this action.
    ClusterRooms { care: ClusterRoomAction, behind: usize },
    /// To change the nickname.
    Nick,
    /// To leave a room, or to delete it.
    Leave,
    /// To learn whether a room being joined already existed.
    RoomExists,
    /// To create a room with this name and open it.
    Created(String),
    /// To learn whether the room with this name exists, and then join it with this key.
    JoinWithKey(String, String),
    /// To change a restriction, and then show them all.
    Restricted,
    /// To show the room's restrictions.
    Restrictions,
    /// To create a room from a form.
    CreateRoom(NewRoom),
    /// To load the room directory.
    Directory,
    /// To rename a room to this name.
    Renamed(String),
    /// To show a room's participants.
    Who,
    /// To show the room list.
    Rooms,
    /// To show the topic.
    Topic,
    /// To load the event that set the current topic.
    TopicAuthor,
    /// To show this room's topic with its author.
    TopicLine { room: String, topic: String },
    /// To show the servers' status.
    Status,
    /// To show the pinned messages.
    Pins,
    /// To create a group and open it.
    Group,
    /// To show a new invitation link.
    Links,
    /// To show the list of invitations.
    Invitations,
    /// To show the password reset link for the user of this name.
    ResetLink(String),
    /// To show the cluster's users.
    ClusterUsers,
    /// To perform an account action, and then reload this data.
    AccountRequest(Refresh),
    /// To load or mark something in the background. Nobody waits for it, so a failure is not shown.
    Background,
    /// To learn whether the user owns the cluster.
    Owner,
    /// To get the push key, or to subscribe.
    Push,
    /// To read or change messages.
    Messages(MessageRequest),
}

impl View {
    pub(crate) fn on_answer(&mut self, ticket: Ticket, answer: Answer) {
        let Some((conv, asked)) = self.requests.remove(&ticket) else { return };
        // `None` if the user has switched conversations since, in which case they stay there.
        let ahead = self.take_ahead(ticket);
        match (asked, answer) {
            (RequestPurpose::Done(text), _) => self.show_note(conv, EntryKind::Info, text),
            (RequestPurpose::Renewed(text), _) => {
                self.renewals += 1;
                self.file_tickets.renew();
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
                    self.complete_lookup(self.room_named(&name), ahead);
                }
                None => self.show_in_active(
                    EntryKind::Info,
                    format!("Room created. Use /join {name} to open it."),
                ),
            },
            (RequestPurpose::JoinWithKey(name, key), _) => {
                if let Some(ahead) = ahead {
                    self.join_with(&name, Some(key));
                    self.complete_lookup(self.room_named(&name), ahead);
                }
            }
            (RequestPurpose::Restricted, _) => {
                if let ConversationId::Room(room) = conv {
                    restrictions::load(self, room, RequestPurpose::Restrictions);
                }
            }
            (RequestPurpose::Restrictions, _) => restrictions::show(self, conv),
            (RequestPurpose::CreateRoom(room), answer) => self.on_room_created(room, answer),
            (RequestPurpose::Directory, Answer::Rooms(list)) => {
                let rooms = list.rooms.into_iter().map(Into::into).collect();
                self.account_state.directory = Directory { rooms, status: RequestStatus::Done };
            }
            (RequestPurpose::Renamed(name), _) => self.on_room_renamed(conv, &name),
            (RequestPurpose::Page(before), Answer::Page(page)) => self.on_page(conv, before, &page),
            (RequestPurpose::Person(text), Answer::Who(found)) => {
                match found.people.into_iter().next() {
                    Some(person) => self.open_direct(&person, text, ahead),
                    None => self.on_lookup_failed(text, ahead),
                }
            }
            (RequestPurpose::Ignore(switch), Answer::Who(found)) => {
                if let Some(person) = found.people.into_iter().next() {
                    self.ignore(conv, &person, switch);
                }
            }
            (RequestPurpose::Ignored(ignored), Answer::Who(found)) => {
                self.on_ignored(conv, ignored, found.people.into_iter().next());
            }
            (RequestPurpose::Accept, Answer::Opened(opened)) => {
                self.on_opened(&opened);
                if self.draft().is_empty() {
                    self.activate(ConversationId::Room(opened.room.id));
                } else {
                    // Do not switch away from a user who is typing.
                    let text = format!(
                        "You joined {}. It is in your conversation list.",
                        opened.room.name
                    );
                    self.show_in_active(EntryKind::Info, text);
                }
            }
            (RequestPurpose::Accept, _) => {
                self.show_note(conv, EntryKind::Info, "Invitation accepted.".into())
            }
            (RequestPurpose::Suspend(reason), Answer::Who(found)) => {
                if let Some(person) = found.people.into_iter().next() {
                    self.suspend(conv, &person, reason);
                }
            }
            (RequestPurpose::AccountLookup(errand), answer) => {
                self.on_account_lookup(conv, errand, answer)
            }
            (RequestPurpose::ClusterRooms { care, behind }, _) => {
                self.on_cluster_rooms(conv, care, behind)
            }
            (RequestPurpose::Leave, _) => self.on_left(conv),
            (RequestPurpose::Who, Answer::Who(list)) => {
                let text = format!("Members of {}:\n{}", list.room, format::people(list.people));
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::Rooms, Answer::Rooms(list)) => {
                let text =
                    format!("Rooms (/join NAME to join one):\n{}", format::rooms(&list.rooms));
                self.show_note(conv, EntryKind::Info, text);
            }
            (RequestPurpose::Topic, Answer::Topic(topic)) if topic.topic.is_empty() => {
                self.show_note(conv, EntryKind::Info, format!("{} has no topic", topic.room));
            }
            (RequestPurpose::Topic, Answer::Topic(TopicIs { room: name, topic, .. })) => match conv
            {
                ConversationId::Room(room) => {
                    let line = RequestPurpose::TopicLine { room: name, topic };
                    self.request_feature(conv, line, &TopicLine { room });
                }
                ConversationId::Person(_) => {}
            },
            (RequestPurpose::TopicAuthor, Answer::Page(page)) => self.on_topic_event(conv, &page),
            (RequestPurpose::TopicLine { room, topic }, Answer::Page(page)) => {
                let set = TopicLine::read(&page.lines, &topic);
                let text = format::topic(&room, &topic, set, self.clock_ms());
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
            (RequestPurpose::Links, _) => self.show_links(conv),
            (RequestPurpose::Invitations, _) => self.show_invitations(conv),
            (RequestPurpose::ResetLink(nick), _) => self.show_reset_link(conv, &nick),
            (RequestPurpose::ClusterUsers, _) => self.show_cluster_users(conv),
            (RequestPurpose::AccountRequest(then), _) => {
                // It may have set or changed the password.
                self.file_tickets.renew();
                self.on_account_done(then);
            }
            (RequestPurpose::Owner, _) => self.account_state.is_owner = true,
            (RequestPurpose::Push, _) => self.on_push_response(ticket, None),
            (RequestPurpose::Pins, Answer::Page(page)) => self.show_pins(conv, &page.lines),
            (RequestPurpose::Messages(purpose), answer) => {
                self.on_message_response(ticket, conv, purpose, Ok(&answer));
            }
            // Either `Done`, or a mismatched response, which is a harmless server error.
            _ => {}
        }
    }

    pub(crate) fn on_failed(&mut self, ticket: Ticket, failure: &Failure) {
        if let Some(conv) = self.saying.remove(&ticket) {
            self.cut_short += usize::from(*failure == Failure::Ended);
            return self.on_send_failed(conv, ticket, failure);
        }
        let Some((conv, mut asked)) = self.requests.remove(&ticket) else { return };
        let unsaid = if let RequestPurpose::Person(text) = &mut asked { text.take() } else { None };
        let ahead = self.take_ahead(ticket);
        self.on_lookup_failed(unsaid, ahead);
        let why = self.client.refusals().why(ticket, failure).filter(|_| failure.is_certain());
        // First-release servers give this answer whenever something does not exist.
        let is_too_old = matches!(why, Some(Why::Unknown | Why::UnknownRequest));
        match asked {
            RequestPurpose::Follow if is_too_old => return self.on_followed(Following::No),
            // Retry with a slow server. The next server is asked in any case.
            RequestPurpose::Follow => {
                let is_newest = ticket == self.follow && !failure.is_certain();
                if is_newest && self.client.server().is_some() {
                    self.follow_account();
                }
                return;
            }
            RequestPurpose::Open => {
                let why = failure.to_string();
                if let Some(conversation) = self.conversations.get_mut(&conv) {
                    conversation.is_newly_created = false;
                    conversation.status = match failure {
                        Failure::Refused(..) => ConversationStatus::Removed(why),
                        _ => ConversationStatus::Listed,
                    };
                }
            }
            RequestPurpose::Page(before) => return self.on_page_failed(conv, before, failure),
            RequestPurpose::Ignored(ignored) if is_too_old || why == Some(Why::NoSuchPerson) => {
                return self.on_ignored(conv, ignored, None);
            }
            RequestPurpose::RoomExists => {
                if let Some(conversation) = self.conversations.get_mut(&conv) {
                    conversation.is_newly_created =
                        matches!(why, Some(Why::Unknown | Why::NoSuchRoom));
                }
                return;
            }
            RequestPurpose::AccountRequest(_) => {
                // Ignore older responses while the user logs in to another account.
                if self.account_state.status != RequestStatus::LoggingIn {
                    self.account_state.status = RequestStatus::Failed(failure.to_string());
                }
                return;
            }
            RequestPurpose::Owner => {
                self.account_state.is_owner = false;
                return;
            }
            RequestPurpose::CreateRoom(room) => return self.on_room_refused(&room, why, failure),
            RequestPurpose::Directory => {
                self.account_state.directory.status = RequestStatus::Failed(failure.to_string());
                return;
            }
            RequestPurpose::JoinWithKey(name, key)
                if is_too_old || why == Some(Why::NoSuchRoom) =>
            {
                let text = format!(
                    "There is no room {name}. Names can't contain spaces: to create one, try /join {name}-{key}"
                );
                return self.show_note(conv, EntryKind::Error, text);
            }
            RequestPurpose::Restrictions if is_too_old => return,
            RequestPurpose::Background => return,
            RequestPurpose::Push => return self.on_push_response(ticket, Some(failure)),
            RequestPurpose::Messages(purpose) => {
                return self.on_message_response(ticket, conv, purpose, Err(failure));
            }
            RequestPurpose::TopicAuthor if *failure == Failure::TimedOut => {
                return self.request_topic_event(conv);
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
            RequestPurpose::ClusterRooms { care: ClusterRoomAction::Delete(_), .. }
                if is_too_old || why == Some(Why::Forbidden) =>
            {
                return self.show_note(conv, EntryKind::Error, UNLISTED.into());
            }
            RequestPurpose::Leave if why == Some(Why::NotIn) => return self.on_left(conv),
            // The conversation may not be the active one.
            RequestPurpose::Leave => {
                return self.show_in_active(EntryKind::Error, failure.to_string());
            }
            // Older servers do not support member lists, away status or room read markers. Or the
            // room is already closed.
            RequestPurpose::Nothing if is_too_old || why == Some(Why::NotIn) => return,
            _ => {}
        }
        let kind = EntryKind::Error;
        match self.conversations.contains_key(&conv) {
            true => self.show_note(conv, kind, failure.to_string()),
            false => self.show_in_active(kind, failure.to_string()),
        }
        if !failure.is_certain() {
            self.retry_open(conv);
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
        self.conversation(conv, &person.nick).name.clone_from(&person.nick);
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
