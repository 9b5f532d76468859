//! The view's pending requests, and the handling of their responses.

use chatty_core::chat::features::TopicLine;
use chatty_core::client::{Answer, Failure, Ticket};
use chatty_core::session::{Participant, TopicIs, Why};
use chatty_core::time::Key;

use crate::act::settings::Ignored;
use crate::affairs::Then;
use crate::affairs::errands::Errand;
use crate::affairs::places::Care;
use crate::conversation::{Standing, joined};
use crate::directory::NewRoom;
use crate::lists;
use crate::model::{ConversationId, Directory, EntryKind, RequestStatus};
use crate::rooms::UNLISTED;
use crate::view::{Ahead, Following, View};

/// Why a request was sent, which determines how its response is handled.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Asked {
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
    Ignore(chatty_core::chat::features::settings::Switch),
    /// To look up the current names of ignored users.
    Ignored(Ignored),
    /// To accept an invitation.
    Accept,
    /// To look up a user to suspend for this reason.
    Suspend(String),
    /// To look up the user or the devices that this command needs.
    Errand(Errand),
    /// To list the cluster's rooms after the first `behind`, for this action.
    Places { care: Care, behind: usize },
    /// To change the nickname.
    Nick,
    /// To leave a room, or to delete it.
    Leave,
    /// To learn whether a room being joined already existed.
    Known,
    /// To create a room with this name and open it.
    Made(String),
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
    Set,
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
    Residents,
    /// To perform an account action, and then reload this data.
    Settle(Then),
    /// To load or mark something in the background. Nobody waits for it, so a failure is not shown.
    Look,
    /// To learn whether the user owns the cluster.
    Owner,
}

impl View {
    pub(crate) fn on_answer(&mut self, ticket: Ticket, answer: Answer) {
        let Some((conv, asked)) = self.asked.remove(&ticket) else { return };
        // `None` if the user has switched conversations since, in which case they stay there.
        let ahead = self.take_ahead(ticket);
        match (asked, answer) {
            (Asked::Done(text), _) => self.tell(conv, EntryKind::Info, text),
            (Asked::Renewed(text), _) => {
                self.renewals += 1;
                self.tell(conv, EntryKind::Info, text);
            }
            (Asked::Follow, _) => self.followed(Following::Yes),
            (Asked::Nick, Answer::Named(named)) => {
                self.tell(conv, EntryKind::Info, lists::named(&named.nick, named.taken.as_deref()));
            }
            (Asked::Open, Answer::Opened(opened)) => {
                self.becomes(conv, ConversationId::Room(opened.room.id));
                self.on_opened(&opened);
            }
            (Asked::Made(name), _) => match ahead {
                Some(ahead) => {
                    self.join(&name);
                    self.arrive(self.room_called(&name), ahead);
                }
                None => self.tell_front(
                    EntryKind::Info,
                    format!("Room created. Use /join {name} to open it."),
                ),
            },
            (Asked::CreateRoom(room), answer) => self.on_room_created(room, answer),
            (Asked::Directory, Answer::Rooms(list)) => {
                let rooms = list.rooms.into_iter().map(Into::into).collect();
                self.affairs.directory = Directory { rooms, status: RequestStatus::Done };
            }
            (Asked::Renamed(name), _) => self.called(conv, &name),
            (Asked::Page(before), Answer::Page(page)) => self.on_page(conv, before, &page),
            (Asked::Person(text), Answer::Who(found)) => match found.people.into_iter().next() {
                Some(person) => self.meet(&person, text, ahead),
                None => self.not_met(text, ahead),
            },
            (Asked::Ignore(switch), Answer::Who(found)) => {
                if let Some(person) = found.people.into_iter().next() {
                    self.ignore(conv, &person, switch);
                }
            }
            (Asked::Ignored(ignored), Answer::Who(found)) => {
                self.on_ignored(conv, ignored, found.people.into_iter().next());
            }
            (Asked::Accept, Answer::Opened(opened)) => {
                self.on_opened(&opened);
                if self.draft().is_empty() {
                    self.go(ConversationId::Room(opened.room.id));
                } else {
                    // Do not switch away from a user who is typing.
                    let text = format!(
                        "You joined {}. It is in your conversation list.",
                        opened.room.name
                    );
                    self.tell_front(EntryKind::Info, text);
                }
            }
            (Asked::Accept, _) => self.tell(conv, EntryKind::Info, "Invitation accepted.".into()),
            (Asked::Suspend(reason), Answer::Who(found)) => {
                if let Some(person) = found.people.into_iter().next() {
                    self.suspend(conv, &person, reason);
                }
            }
            (Asked::Errand(errand), answer) => self.on_errand(conv, errand, answer),
            (Asked::Places { care, behind }, _) => self.on_places(conv, care, behind),
            (Asked::Leave, _) => self.was_left(conv),
            (Asked::Who, Answer::Who(list)) => {
                let text = format!("Members of {}:\n{}", list.room, lists::people(list.people));
                self.tell(conv, EntryKind::Info, text);
            }
            (Asked::Rooms, Answer::Rooms(list)) => {
                let text =
                    format!("Rooms (/join NAME to join one):\n{}", lists::rooms(&list.rooms));
                self.tell(conv, EntryKind::Info, text);
            }
            (Asked::Topic, Answer::Topic(topic)) if topic.topic.is_empty() => {
                self.tell(conv, EntryKind::Info, format!("{} has no topic", topic.room));
            }
            (Asked::Topic, Answer::Topic(TopicIs { room: name, topic, .. })) => match conv {
                ConversationId::Room(room) => {
                    let line = Asked::TopicLine { room: name, topic };
                    self.ask_feature(conv, line, &TopicLine { room });
                }
                ConversationId::Person(_) => {}
            },
            (Asked::Set, Answer::Page(page)) => self.on_who_set(conv, &page),
            (Asked::TopicLine { room, topic }, Answer::Page(page)) => {
                let set = TopicLine::read(&page.lines, &topic);
                let text = lists::topic(&room, &topic, set, self.clock_ms());
                self.tell(conv, EntryKind::Info, text);
            }
            (Asked::Status, Answer::Status(status)) => {
                self.tell(conv, EntryKind::Info, lists::servers(&status))
            }
            (Asked::Group, Answer::Opened(opened)) => {
                self.on_opened(&opened);
                if let Some(ahead) = ahead {
                    self.arrive(ConversationId::Room(opened.room.id), ahead);
                }
            }
            (Asked::Links, _) => self.show_links(conv),
            (Asked::Invitations, _) => self.show_invitations(conv),
            (Asked::ResetLink(nick), _) => self.show_reset_link(conv, &nick),
            (Asked::Residents, _) => self.tell_residents(conv),
            (Asked::Settle(then), _) => self.settled(then),
            (Asked::Owner, _) => self.affairs.is_owner = true,
            (Asked::Pins, Answer::Page(page)) => {
                self.tell(conv, EntryKind::Info, lists::pinned(&page.lines));
            }
            // Either `Done`, or a mismatched response, which is a harmless server error.
            _ => {}
        }
    }

    pub(crate) fn on_failed(&mut self, ticket: Ticket, failure: &Failure) {
        if let Some(conv) = self.saying.remove(&ticket) {
            self.cut_short += usize::from(*failure == Failure::Ended);
            return self.on_unsaid(conv, ticket, failure);
        }
        let Some((conv, mut asked)) = self.asked.remove(&ticket) else { return };
        let unsaid = if let Asked::Person(text) = &mut asked { text.take() } else { None };
        let ahead = self.take_ahead(ticket);
        self.not_met(unsaid, ahead);
        let why = self.client.refusals().why(ticket, failure).filter(|_| failure.is_certain());
        // First-release servers give this answer whenever something does not exist.
        let is_too_old = matches!(why, Some(Why::Unknown | Why::UnknownRequest));
        match asked {
            Asked::Follow if is_too_old => return self.followed(Following::No),
            // Retry with a slow server. The next server is asked in any case.
            Asked::Follow => {
                let is_newest = ticket == self.follow && !failure.is_certain();
                if is_newest && self.client.server().is_some() {
                    self.ask_what_there_is();
                }
                return;
            }
            Asked::Open => {
                let why = failure.to_string();
                if let Some(conversation) = self.conversations.get_mut(&conv) {
                    conversation.is_made = false;
                    conversation.standing = match failure {
                        Failure::Refused(..) => Standing::Out(why),
                        _ => Standing::Listed,
                    };
                }
            }
            Asked::Page(before) => return self.on_no_page(conv, before, failure),
            Asked::Ignored(ignored) if is_too_old || why == Some(Why::NoSuchPerson) => {
                return self.on_ignored(conv, ignored, None);
            }
            Asked::Known => {
                if let Some(conversation) = self.conversations.get_mut(&conv) {
                    conversation.is_made = matches!(why, Some(Why::Unknown | Why::NoSuchRoom));
                }
                return;
            }
            Asked::Settle(_) => {
                // Ignore older responses while the user logs in to another account.
                if self.affairs.status != RequestStatus::LoggingIn {
                    self.affairs.status = RequestStatus::Failed(failure.to_string());
                }
                return;
            }
            Asked::Owner => {
                self.affairs.is_owner = false;
                return;
            }
            Asked::CreateRoom(room) => return self.on_room_refused(&room, why, failure),
            Asked::Directory => {
                self.affairs.directory.status = RequestStatus::Failed(failure.to_string());
                return;
            }
            Asked::Look => return,
            Asked::Set if *failure == Failure::TimedOut => return self.ask_who_set(conv),
            Asked::Set => return,
            Asked::TopicLine { room, topic } => {
                return self.tell(conv, EntryKind::Info, lists::topic(&room, &topic, None, 0));
            }
            // Only the cluster's owner can delete a room that is not in their list.
            Asked::Places { care: Care::Delete(_), .. }
                if is_too_old || why == Some(Why::Forbidden) =>
            {
                return self.tell(conv, EntryKind::Error, UNLISTED.into());
            }
            Asked::Leave if why == Some(Why::NotIn) => return self.was_left(conv),
            // The conversation may not be the active one.
            Asked::Leave => return self.tell_front(EntryKind::Error, failure.to_string()),
            // Older servers do not support member lists, away status or room read markers. Or the
            // room is already closed.
            Asked::Nothing if is_too_old || why == Some(Why::NotIn) => return,
            _ => {}
        }
        let kind = EntryKind::Error;
        match self.conversations.contains_key(&conv) {
            true => self.tell(conv, kind, failure.to_string()),
            false => self.tell_front(kind, failure.to_string()),
        }
        if !failure.is_certain() {
            self.open_again(conv);
        }
    }

    /// Sends any pending text to a user, and makes their conversation active.
    fn meet(&mut self, person: &Participant, text: Option<String>, ahead: Option<Ahead>) {
        let conv = ConversationId::Person(person.account);
        self.conversation(conv, &person.nick).name.clone_from(&person.nick);
        if let Some(text) = text
            && !self.say(conv, &text)
            && let Some(conversation) = self.conversations.get_mut(&conv)
        {
            conversation.draft = joined(std::mem::take(&mut conversation.draft), text);
        }
        if let Some(ahead) = ahead {
            self.arrive(conv, ahead);
        }
    }
}
