//! The types that `chatty_client::face` exposes, frozen as they were released in 0.1.
//!
//! They are exhaustive, so adding a field or variant would break programs that use them. Nothing else in chatty uses
//! them: new features go into [`crate::model`], and `From` converts between the two.

mod convert;

use chatty_core::chat::features::people::Person;
use chatty_core::chat::features::settings::Switch;
use chatty_core::event::Rank;
use chatty_core::id::{AccountId, DeviceId, RoomId, Slot};
use chatty_core::types::secret::Secret;

pub use crate::model::{ConversationId as Conv, EntryId as LineId};
use crate::text::Span;

/// What a person does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Act {
    /// The text in the box, as it stands. It belongs to the conversation in front.
    Draft(String),
    /// Says what stands in the box, or carries it out if it is a command.
    Enter,
    /// Carries that out as if it were typed, and leaves what stands in the box.
    Run(String),
    /// Settles something, or looks at it, on a page of its own.
    Settle(Affair),
    /// Puts a conversation in front.
    Go(Conv),
    /// Puts the room of that name in front, and joins it first if need be; with `@` the person.
    Find(String),
    /// Puts the next conversation with news in front: first where somebody calls, then where somebody spoke, and in
    /// the end where one was before.
    NextWithNews,
    /// Leaves a room for good, or takes somebody off the list.
    Leave(Conv),
    /// Mutes a conversation, or not.
    Mute(Conv, Switch),
    /// The lowest line that was on the screen.
    Shown(LineId),
    /// Fetches older lines than those that are here.
    Older,
    /// Fetches them until [`Front::first_new`] is here.
    FirstNew,
    /// Says a refused or doubtful line again.
    Again(LineId),
    /// Takes a refused or doubtful line, or an answer to a command, off the screen.
    Drop(LineId),
    /// Ends the session.
    Quit,
}

/// Which part of the conversation in front is wanted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Look {
    /// How many lines.
    pub lines: usize,
    /// The lowest of them; `None`: the newest there is.
    pub upto: Option<LineId>,
}

/// All that is on the screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Screen {
    /// The name I go by.
    pub me: String,
    /// Whether there is a server.
    pub standing: Standing,
    /// The cluster's servers, by name.
    pub servers: Vec<ServerSeen>,
    /// The conversations: rooms by name, then people, with the last speaker first.
    pub list: Vec<Entry>,
    /// The one in front; `None` only before the first.
    pub front: Option<Front>,
    /// The servers' clock, unix milliseconds; 0 before the first answer.
    pub clock_ms: u64,
}

/// Whether there is a server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Standing {
    /// There is.
    Attached,
    /// There is none for this many milliseconds. What is tried, and why it fails, is one line for each server.
    Connecting {
        /// Since it was lost, or since the start.
        for_ms: u64,
        /// May be empty at first.
        why: Vec<String>,
    },
    /// The session is over: why, or empty after a goodbye.
    Ended(String),
}

/// A server of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServerSeen {
    /// Its name.
    pub name: Slot,
    /// Whether it lives, as far as my server knows.
    pub is_up: bool,
    /// Whether I am there.
    pub is_mine: bool,
}

/// A conversation in the list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Which.
    pub conv: Conv,
    /// Its name, without `#` or `@`.
    pub name: String,
    /// Whether it is a room that can be read only by those who were let in.
    pub is_closed: bool,
    /// How many lines I have not seen: 100 means 100 or more. A muted conversation counts none.
    pub unread: u8,
    /// Lines that call me: by name, by a highlighted word, or said to me alone. A muted room calls by my name alone, a
    /// muted person not at all.
    pub calls: u8,
    /// Whether it is muted.
    pub is_muted: bool,
    /// Whether it is in front.
    pub is_front: bool,
    /// Whether something half said waits in it.
    pub has_draft: bool,
}

/// The conversation in front.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Front {
    /// Which.
    pub conv: Conv,
    /// Its name, without `#` or `@`.
    pub name: String,
    /// Whether it is a room that can be read only by those who were let in.
    pub is_closed: bool,
    /// My rank there. `None`: no server tells, so offer everything.
    pub rank: Option<Rank>,
    /// Empty if none.
    pub topic: String,
    /// How many lines are pinned.
    pub pins: u16,
    /// Lines, oldest first.
    pub lines: Vec<Line>,
    /// What is above the first of them.
    pub older: Older,
    /// Lines below the last of them.
    pub newer: usize,
    /// The first of the lines that were new when the conversation came in front, if it is here.
    pub first_new: Option<LineId>,
    /// Whether it stands above the first of these lines, here or not: [`Act::FirstNew`] fetches it.
    pub has_new_above: bool,
    /// Who is in it; empty for direct messages.
    pub crowd: Crowd,
    /// What stands in the box.
    pub draft: String,
    /// Why nothing can be said now, so that the text stays in the box; `None`: it can.
    pub silence: Option<String>,
    /// Whether the text in the box waits for somebody who is looked for, or for a login. Then it does not belong to
    /// this conversation.
    pub is_typed_ahead: bool,
}

/// What is above the lines shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Older {
    /// Lines that are here: ask for more of them.
    Here,
    /// Perhaps lines that are not here yet: [`Act::Older`] fetches them.
    Perhaps,
    /// They are being fetched.
    Coming,
    /// Nothing: this is the beginning.
    Nothing,
}

/// The people of a room.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Crowd {
    /// How many in all.
    pub count: u32,
    /// How many of them are here.
    pub here: u32,
    /// The first hundred of them: who is here, who is away, who is gone.
    pub people: Vec<Person>,
}

/// A line, with everything decided.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Line {
    /// Which.
    pub id: LineId,
    /// How it reads.
    pub kind: Kind,
    /// Who said or did it; `None` for what this program says.
    pub who: Option<Who>,
    /// When, unix milliseconds by the servers' clock; 0 if that is not known yet.
    pub time_ms: u64,
    /// What.
    pub text: Vec<Span>,
    /// How safe it is, if it is mine.
    pub state: State,
    /// Whether it calls me.
    pub calls: bool,
    /// Whether it is the first new line.
    pub first_unread: bool,
}

/// Somebody who said or did something.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Who {
    /// The account.
    pub account: AccountId,
    /// The name it went by then.
    pub nick: String,
    /// Whether that is me.
    pub is_me: bool,
}

/// How a line reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// Somebody says: "cook: soup".
    Said,
    /// Somebody does, by `/me`: "cook stirs".
    Done,
    /// A program tells it, by `/notice`: "backup: all is stored".
    Notice,
    /// Something happened: "cook joined". The text begins with the name.
    Happened,
    /// An answer to a command. Only here, and only for this person.
    Answer,
    /// The same for something that went wrong.
    Trouble,
}

/// How safe a line is.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum State {
    /// On its way.
    Sending,
    /// On the disk of one server.
    Stored,
    /// On most of the disks, or somebody else's.
    Safe,
    /// It was not said, and why.
    Refused(String),
    /// Perhaps it was said, perhaps not, and why.
    Doubtful(String),
}

/// Something to settle, or to look at.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Affair {
    /// Keep the account under that name, with that password.
    Register(String, Secret),
    /// Be the account of that name.
    LogIn(String, Secret),
    /// Another password; first the present one.
    ChangePassword(Secret, Secret),
    /// That device needs the password from now on.
    TakeBack(DeviceId),
    /// Make a link for this many people, into that room or into the cluster alone.
    Invite(Option<RoomId>, u32),
    /// Shut somebody out of the cluster, and why.
    Suspend(AccountId, String),
    /// Let him come again.
    Restore(AccountId),
    /// Let others have the name of a guest who does not come back.
    Free(AccountId),
    /// Let somebody invite people to the cluster, or stop it; or give the cluster to him.
    Office(AccountId, Rank),
    /// Make somebody op of a room that has none.
    Op(RoomId, AccountId),
    /// Look at my account.
    Account,
    /// Look who is in the cluster.
    People,
    /// Look at its rooms.
    Rooms,
}

/// Whether anybody can see a face.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sees {
    /// It is in front of somebody.
    Somebody,
    /// It is hidden: no line counts as read, and calls are notified.
    Nobody,
}

/// A line that calls somebody who does not see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call {
    /// Where.
    pub conv: Conv,
    /// The room's or the person's name.
    pub name: String,
    /// Who calls.
    pub who: String,
    /// What he says.
    pub text: String,
}
