//! The view: inputs in, outputs out, and [`View::snapshot`] for what is on the screen.

mod ahead;
mod calls;
mod closed;
mod divider;
mod drafts;
mod go;
mod heard;
mod mine;
mod moves;
mod seen;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use chatty_core::chat::features::servers::Seen;
use chatty_core::chat::features::settings::Setting;
use chatty_core::client::{self, Client, Command, Note, Ticket};
use chatty_core::id::{AccountId, Mid, RoomId};
use chatty_core::time::{Key, Time};
use chatty_core::types::link::Purpose;
use chatty_core::types::secret::Secret;

use crate::asked::Asked;
use crate::conversation::Conversation;
use crate::kept::Kept;
use crate::line;
use crate::model::{
    AccountState, Action, ConversationId, EntryId, EntryKind, Notification, Visibility,
};
pub use crate::released::{Call, Sees};
use crate::trouble::Troubles;
pub(crate) use ahead::Ahead;
pub(crate) use divider::Divider;

/// Lines fetched at once.
pub(crate) const PAGE: u32 = 50;
/// Most conversations in the list: far more than anybody has.
const CONVERSATIONS_MAX: usize = 20_000;
/// The view's own tickets begin here. Programs that ask the client directly stay below.
const TICKETS: u64 = 1 << 62;
/// Most notes that wait for the first conversation.
const EARLY_MAX: usize = 8;

/// What has happened.
#[derive(Clone, Debug, PartialEq)]
pub enum Input {
    /// From the network, for the client machine.
    Net(client::Input),
    /// The person did something.
    Action(Action),
    /// Whether anybody can see this face now.
    Visibility(Visibility),
}

/// What a face must do, in this order.
#[derive(Clone, Debug, PartialEq)]
#[must_use]
pub enum Output {
    /// For the network. The client's events come along for programs that keep the account; the view has taken them in
    /// already.
    Net(client::Output),
    /// Keep these bytes for the next start, in the place of those before: what is half said, and where.
    Keep(Vec<u8>),
    /// Something on the screen has changed.
    Changed,
    /// Somebody calls.
    Notify(Notification),
}

/// How a view begins.
#[derive(Clone, Debug)]
pub struct Config {
    /// For the client machine.
    pub client: client::Config,
    /// Feeds all its randomness.
    pub seed: u64,
    /// The room in which somebody lands who is in none.
    pub landing: String,
    /// What [`Output::Keep`] gave last time; empty if nothing.
    pub kept: Vec<u8>,
}

/// See the crate.
#[derive(Clone, Debug)]
pub struct View {
    pub(crate) client: Client,
    pub(crate) now: Time,
    landing: String,
    last_ticket: u64,
    last_line: u64,
    visits: u64,
    pub(crate) conversations: BTreeMap<ConversationId, Conversation>,
    /// People who were taken off the list, up to [`CONVERSATIONS_MAX`]. They come back with a new line.
    taken_off: BTreeSet<AccountId>,
    /// Groups without messages that the user has opened, up to [`CONVERSATIONS_MAX`]. They are no longer new.
    pub(crate) opened_groups: BTreeSet<RoomId>,
    pub(crate) front: Option<ConversationId>,
    /// Where its person was before he went through the conversations with news.
    back_to: Option<ConversationId>,
    /// What is typed while somebody is looked for.
    ahead: Option<Ahead>,
    /// The conversation whose older lines are fetched until its first new one is there.
    pub(crate) seeks_new: Option<ConversationId>,
    /// The lowest line on the screen, as the face told last.
    lowest: Option<EntryId>,
    /// What is typed before there is a conversation.
    homeless: String,
    /// Notes for the first conversation, until there is one.
    early: Vec<(EntryKind, String)>,
    /// The name I went by last time.
    pub(crate) called_before: String,
    pub(crate) sees: Visibility,
    pub(crate) following: Following,
    /// The last request for what this account has.
    pub(crate) follow: Ticket,
    /// Conversations whose news are not told yet, at most [`CONVERSATIONS_MAX`]: their servers read them from the disk.
    awaited: BTreeSet<RoomId>,
    /// Sorted, since they are searched for each line that is drawn or counted.
    pub(crate) settings: Vec<Setting>,
    pub(crate) servers: Vec<Seen>,
    pub(crate) troubles: Troubles,
    /// My account when a server last took me.
    account: Option<AccountId>,
    pub(crate) renewals: u64,
    /// What this device is called in the list of those on which I use my account.
    pub(crate) device: String,
    /// Why I am away, if I am: the next server is told, too.
    pub(crate) away: Option<String>,
    /// Whether this server has shown me as away since I said so.
    pub(crate) is_seen_away: bool,
    pub(crate) affairs: AccountState,
    /// The link that led here, to be opened once a server has let this account in.
    pub(crate) link: Option<(Purpose, Secret)>,
    pub(crate) asked: BTreeMap<Ticket, (ConversationId, Asked)>,
    /// In which conversation each line is that is on its way.
    pub(crate) saying: BTreeMap<Ticket, ConversationId>,
    /// Those whose conversation is closed by now: its name, a colon, and the text.
    pub(crate) left_behind: Vec<(Ticket, String)>,
    /// Messages that had no answer when the session ended.
    pub(crate) cut_short: usize,
    /// Texts for somebody who was still looked for then.
    unsaid: usize,
    mark_at: Option<Time>,
    keep_at: Option<Time>,
    changed: bool,
    pub(crate) outputs: VecDeque<Output>,
}

/// Who counts what is new.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Following {
    /// Nobody has answered yet.
    Asked,
    /// The servers do.
    Yes,
    /// They are too old for that: this session counts what it hears.
    No,
}

impl View {
    /// A view. The first [`Self::handle_timeout`] dials.
    pub fn new(config: Config) -> Self {
        let kept = Kept::read(&config.kept);
        let left: Vec<Note> =
            config.client.journal.iter().flat_map(client::Journal::notes).collect();
        let mut view = Self {
            client: Client::new(config.client, config.seed),
            now: Time::default(),
            landing: config.landing,
            last_ticket: TICKETS,
            last_line: 0,
            visits: 0,
            conversations: BTreeMap::new(),
            taken_off: BTreeSet::new(),
            opened_groups: BTreeSet::new(),
            front: None,
            back_to: None,
            ahead: None,
            seeks_new: None,
            lowest: None,
            homeless: String::new(),
            early: Vec::new(),
            called_before: String::new(),
            sees: Visibility::Visible,
            following: Following::Asked,
            follow: Ticket::default(),
            awaited: BTreeSet::new(),
            settings: Vec::new(),
            servers: Vec::new(),
            troubles: Troubles::default(),
            account: None,
            renewals: 0,
            device: "a chat window".to_owned(),
            away: None,
            is_seen_away: false,
            affairs: AccountState::default(),
            link: None,
            asked: BTreeMap::new(),
            saying: BTreeMap::new(),
            left_behind: Vec::new(),
            cut_short: 0,
            unsaid: 0,
            mark_at: None,
            keep_at: None,
            changed: true,
            outputs: VecDeque::new(),
        };
        view.take_up(kept, left);
        view
    }

    /// The same on a device of that name, by which its person knows it.
    #[must_use]
    pub fn on_device(mut self, name: String) -> Self {
        self.device = name;
        self
    }

    /// Tells the person an answer that only his face knows.
    pub fn answer(&mut self, text: String) {
        self.tell_front(EntryKind::Info, text);
    }

    /// Tells the person that something went wrong in his face.
    pub fn trouble(&mut self, text: String) {
        self.tell_front(EntryKind::Error, text);
    }

    /// The client machine, to ask it things.
    pub const fn client(&self) -> &Client {
        &self.client
    }

    /// The place of a line of the conversation in front among all others, and its author's id for it; `None` for notes
    /// of this program.
    pub fn place(&self, line: EntryId) -> Option<(Key, Option<Mid>)> {
        let entry = self.conversations.get(&self.front?)?.lines.get(line)?;
        entry.key.map(|key| (key, entry.mid))
    }

    /// The lines on their way, each with its conversation and the ticket by which the client's events call it.
    pub fn saying(&self) -> impl Iterator<Item = (Ticket, ConversationId)> {
        self.saying.iter().map(|(ticket, conv)| (*ticket, *conv))
    }

    /// How often my account got a password or another name. Each time older tokens of it are worth nothing, wherever
    /// they are kept.
    pub const fn renewals(&self) -> u64 {
        self.renewals
    }

    /// How many messages had no answer when the session ended: the client has given them up by then.
    pub const fn cut_short(&self) -> usize {
        self.cut_short
    }

    /// How many were for somebody who was still looked for then: they are not kept.
    pub const fn unsaid(&self) -> usize {
        self.unsaid
    }

    /// Takes in what has happened.
    pub fn handle(&mut self, now: Time, input: Input) {
        self.now = now;
        match input {
            Input::Net(input) => {
                self.follow_moves(&input);
                self.client.handle(now, input);
            }
            Input::Action(act) => {
                // The text in the box is on the screen already, and what was seen changes little there.
                self.changed |=
                    !matches!(act, Action::SetDraft(_) | Action::MarkRead(_) | Action::LoadOlder);
                self.act(act);
            }
            Input::Visibility(sees) => {
                self.look_up(sees);
                self.changed = true;
            }
        }
        self.drain();
    }

    /// Fires every timer due at `now`. Calling early does nothing.
    pub fn handle_timeout(&mut self, now: Time) {
        self.now = now;
        self.troubles.begin(now);
        self.client.handle_timeout(now);
        if self.mark_at.is_some_and(|at| at <= now) {
            self.mark_at = None;
            self.mark();
        }
        if self.keep_at.is_some_and(|at| at <= now) {
            self.keep();
        }
        self.drain();
    }

    /// When [`Self::handle_timeout`] is due.
    pub fn next_deadline(&self) -> Option<Time> {
        [self.client.next_deadline(), self.mark_at, self.keep_at].into_iter().flatten().min()
    }

    /// The next thing to do.
    pub fn poll_output(&mut self) -> Option<Output> {
        if let Some(output) = self.outputs.pop_front() {
            return Some(output);
        }
        std::mem::take(&mut self.changed).then_some(Output::Changed)
    }

    /// Takes in what the client machine tells, and passes on what is for the network.
    fn drain(&mut self) {
        while let Some(output) = self.client.poll_output() {
            match output {
                client::Output::Emit(event) => {
                    self.on_event(event.clone());
                    crate::passwords::observe(&mut self.affairs, &event, self.client.token());
                    self.outputs.push_back(Output::Net(client::Output::Emit(event)));
                }
                client::Output::Tell(fact) => self.on_fact(&fact),
                output => self.outputs.push_back(Output::Net(output)),
            }
        }
        self.look_on();
    }

    // Shared by the modules below and beside this one.

    pub(crate) const fn line_id(&mut self) -> EntryId {
        self.last_line += 1;
        EntryId(self.last_line)
    }

    pub(crate) const fn ticket(&mut self) -> Ticket {
        self.last_ticket += 1;
        Ticket(self.last_ticket)
    }

    /// The conversation. It is in the list from now on.
    pub(crate) fn conversation(&mut self, conv: ConversationId, name: &str) -> &mut Conversation {
        if let ConversationId::Person(account) = conv {
            self.taken_off.remove(&account);
        }
        if self.conversations.len() >= CONVERSATIONS_MAX && !self.conversations.contains_key(&conv)
        {
            let idle = self.conversations.iter().filter(|(conv, _)| Some(**conv) != self.front);
            let idle = idle.min_by_key(|(_, c)| (!c.draft.is_empty(), c.visited));
            if let Some(idle) = idle.map(|(conv, _)| *conv) {
                self.forget(idle);
            }
        }
        self.conversations.entry(conv).or_insert_with(|| Conversation::new(name.to_owned()))
    }

    pub(crate) fn me(&self) -> AccountId {
        self.client.account().unwrap_or_default()
    }

    pub(crate) fn clock_ms(&self) -> u64 {
        self.client.clock_ms(self.now)
    }

    /// Asks something on behalf of a conversation.
    pub(crate) fn ask(&mut self, conv: ConversationId, asked: Asked, ask: client::Ask) {
        let ticket = self.ticket();
        self.asked.insert(ticket, (conv, asked));
        self.client.handle(self.now, client::Input::Command(Command::Ask { ticket, ask }));
    }

    /// The same for what came after the first release.
    pub(crate) fn ask_feature<F>(&mut self, conv: ConversationId, asked: Asked, feature: &F)
    where
        F: chatty_core::chat::features::Feature,
    {
        let ticket = self.ticket();
        self.asked.insert(ticket, (conv, asked));
        self.client.ask(self.now, ticket, feature);
    }

    /// Writes a note of this program into a conversation.
    pub(crate) fn tell(&mut self, conv: ConversationId, kind: EntryKind, text: String) {
        let entry = line::note(self.line_id(), kind, text, self.clock_ms());
        if let Some(conversation) = self.conversations.get_mut(&conv) {
            conversation.lines.note(entry);
        }
        self.changed = true;
    }

    pub(crate) fn tell_front(&mut self, kind: EntryKind, text: String) {
        match self.front {
            Some(front) => self.tell(front, kind, text),
            None if self.early.len() < EARLY_MAX => self.early.push((kind, text)),
            None => {}
        }
    }
}

#[cfg(test)]
mod tests;
