//! What was asked of the servers, and what becomes of the answers.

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

/// Why something was asked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Asked {
    /// For its effect alone; only a failure is told.
    Nothing,
    /// The same, and it is told in these words when it is done.
    Done(String),
    /// The same for what makes older tokens of my account worthless.
    Renewed(String),
    /// To be told what this account has.
    Follow,
    /// To have a room's lines.
    Open,
    /// Lines before that key, or the newest.
    Page(Option<Key>),
    /// Who goes by a name, to go to him, and to say that text first.
    Person(Option<String>),
    /// Who that is, to hear nothing of him any more, or again.
    Ignore(chatty_core::chat::features::settings::Switch),
    /// What those whom I ignore are called now.
    Ignored(Ignored),
    /// To come in by an invitation.
    Accept,
    /// Who that is, to shut him out of the cluster for this reason.
    Suspend(String),
    /// To settle that. First it is asked who it is about, or which devices there are.
    Errand(Errand),
    /// Which rooms the cluster has after the first `behind`, and what for.
    Places { care: Care, behind: usize },
    /// To go by another name.
    Nick,
    /// To leave a room, or to delete it.
    Leave,
    /// To know whether there was a room that is being joined.
    Known,
    /// To make a room of that name, and go there.
    Made(String),
    /// To create a room from a form.
    CreateRoom(NewRoom),
    /// To load the room directory.
    Directory,
    /// To give a room that name.
    Renamed(String),
    /// To tell it.
    Who,
    /// To tell them.
    Rooms,
    /// To tell it.
    Topic,
    /// Which line set the present topic.
    Set,
    /// Who set that topic of that room, to tell both.
    TopicLine { room: String, topic: String },
    /// To tell it.
    Status,
    /// To tell them.
    Pins,
    /// To go there.
    Group,
    /// To tell the link that is made.
    Links,
    /// To show the list of invitations.
    Invitations,
    /// To show the password reset link for the user of this name.
    ResetLink(String),
    /// To tell who is in the cluster.
    Residents,
    /// To have something settled, and to look at that then.
    Settle(Then),
    /// To show or mark something. A failure is told to nobody: nobody waits for it.
    Look,
    /// To know whether the cluster is mine.
    Owner,
}

impl View {
    pub(crate) fn on_answer(&mut self, ticket: Ticket, answer: Answer) {
        let Some((conv, asked)) = self.asked.remove(&ticket) else { return };
        // None: its person went elsewhere meanwhile, and is left there.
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
                    // Somebody who is writing goes on writing there.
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
            // Done, or the answer to something else: a server's mistake that harms nothing.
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
        // Servers of the first release answer so whenever something does not exist.
        let is_too_old = matches!(why, Some(Why::Unknown | Why::UnknownRequest));
        match asked {
            Asked::Follow if is_too_old => return self.followed(Following::No),
            // A slow server is asked again. So is the next one, anyway.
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
                // While somebody logs in as another account, older answers do not count.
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
            // Only the cluster's owner deletes a room that is not in his list.
            Asked::Places { care: Care::Delete(_), .. }
                if is_too_old || why == Some(Why::Forbidden) =>
            {
                return self.tell(conv, EntryKind::Error, UNLISTED.into());
            }
            Asked::Leave if why == Some(Why::NotIn) => return self.was_left(conv),
            // It may be another one than that in front.
            Asked::Leave => return self.tell_front(EntryKind::Error, failure.to_string()),
            // Older servers know nothing of people, of being away, or of marks in rooms. Or the room is closed already.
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

    /// Says to a person what was to be said to him, and puts him in front.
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
