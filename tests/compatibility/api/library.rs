//! What the crate `chatty-client` defines itself.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use chatty_client::ask;
use chatty_client::chat::{Chat, ConnectError, Events, History, Left, Options, Start, State, seed};
use chatty_client::cluster::{Cluster, ClusterError};
use chatty_client::driver::{Driver, Sockets};
use chatty_client::identity::{
    Found, IdentityAt, IdentityError, IdentityFile, Kept, Minting, default_nick,
};
use chatty_client::outbox::{self, OutboxAt, OutboxError, OutboxFile};
use chatty_client::safe;
use chatty_client::view::{Event, Happening, Message, What};
use chatty_core::client::{
    Attached, Client, ClientEvent, Command, Config, Failure, Journal, LostWhy, MessageState, Note,
    Ticket,
};
use chatty_core::event::{Rank, Retention};
use chatty_core::id::{AccountId, ClusterId, Mid, RoomId, Slot};
use chatty_core::session::{
    Code, Direct, Level, Line, Mode, Named, Page, Participant, RoomClosed, RoomInfo, RoomOpened,
    ServerAddr, Status, Target, Verified,
};
use chatty_core::time::Key;
use chatty_net::{Endpoint, Fingerprint, Trust};

/// What stands in the crate's root, too.
macro_rules! in_the_root {
    ($($name:ident)*) => {$(
        const _: fn(chatty_client::$name) -> $name = |same| same;
    )*};
}

in_the_root! {
    Chat ConnectError Events History Left Options Start
    Attached Failure LostWhy MessageState Ticket
    Code Direct Level Mode Target
    Cluster ClusterError IdentityAt OutboxAt OutboxError
    Event Happening Message What
}

/// An async function's answer. It may be waited for in a task of its own.
pub(crate) fn resolves_to<T>(_: impl Future<Output = T> + Send) {}

// Which cluster.

fields! {
    Cluster {
        id: Option<ClusterId>,
        authority: Fingerprint,
        servers: Vec<ServerAddr>,
        seeds: Vec<String>,
        folder: Option<PathBuf>,
    }
}
variants! {
    ClusterError {
        NoFolder { file: PathBuf, source: io::Error },
        BadFile { file: PathBuf, what: String },
        BadUrl { url: String, what: &'static str },
        NoServer { name: String, known: String },
    }
}
const _: fn(&str) -> Result<Cluster, ClusterError> = Cluster::open;
const _: fn(&Path) -> Result<Cluster, ClusterError> = Cluster::load;
const _: fn(&Path, &str) -> Result<Cluster, ClusterError> = Cluster::parse_file;
const _: fn(&str) -> Result<Cluster, ClusterError> = Cluster::parse_url;
const _: fn(&Cluster, &str) -> Result<String, ClusterError> = Cluster::address_of;
const _: fn(&str) -> Option<Fingerprint> = |digits| digits.parse().ok();
implements! { Cluster: Clone + std::fmt::Debug + Eq + Send + Sync + 'static }
implements! { Fingerprint: Copy + std::fmt::Debug + std::fmt::Display + Ord + std::hash::Hash }

// The account.

variants! {
    IdentityAt {
        StateFolder,
        File(file: PathBuf),
        Nowhere,
    }
    IdentityError {
        File { file: PathBuf, source: io::Error },
        Broken { file: PathBuf },
        Busy { file: PathBuf },
        NoHome,
    }
    Found {
        Account(kept: Kept),
        None(minting: Minting),
    }
}
const _: fn(&Kept) -> AccountId = |kept| kept.account;
const _: fn(AccountId, &[u8]) -> Kept = Kept::new;
const _: fn(&str) -> Option<Kept> = Kept::parse;
const _: fn(&Kept) -> Vec<u8> = Kept::token;
const _: fn(PathBuf) -> IdentityFile = IdentityFile::new;
const _: fn(&Cluster, &str) -> Result<IdentityFile, IdentityError> = IdentityFile::of;
const _: fn(&IdentityFile) -> &Path = IdentityFile::path;
const _: fn(&IdentityFile) -> Result<Option<Kept>, IdentityError> = IdentityFile::load;
const _: fn(&IdentityFile) = |file| {
    resolves_to::<Result<Found, IdentityError>>(file.find(Duration::ZERO));
};
const _: fn(&IdentityFile, &Kept) -> Result<(), IdentityError> = IdentityFile::save;
const _: fn(&IdentityFile, &IdentityFile) = IdentityFile::copy_to;
const _: fn(&IdentityFile) -> bool = IdentityFile::exists;
const _: fn() -> String = default_nick;
implements! { Kept, IdentityFile: Clone + std::fmt::Debug + Eq + Send + Sync + 'static }

// The outbox.

variants! {
    OutboxAt {
        Nowhere,
        BesideIdentity,
        File(file: PathBuf),
    }
    OutboxError {
        File { file: PathBuf, source: io::Error },
        Busy { file: PathBuf },
        Foreign { file: PathBuf },
        OtherCluster { file: PathBuf },
        OtherAccount { file: PathBuf, count: usize },
        Damaged { file: PathBuf, at: usize, count: usize },
    }
}
const _: fn(&Path, &Cluster) -> Result<OutboxFile, OutboxError> = OutboxFile::open;
const _: fn(&OutboxFile) -> &Path = OutboxFile::path;
const _: fn(&OutboxFile) -> &Journal = OutboxFile::journal;
const _: fn(&mut OutboxFile, Vec<Note>) -> io::Result<()> = OutboxFile::append;
const _: fn(OutboxFile) -> io::Result<()> = OutboxFile::give_up;
const _: fn(&Path, &Cluster, &[u8]) -> Result<Journal, OutboxError> = outbox::parse;

// A session.

fields! {
    Options {
        nick: Option<String>,
        identity: IdentityAt,
        start: Start,
        outbox: OutboxAt,
        direct: Direct,
        patience: Duration,
    }
    Left { ticket: Ticket, to: Target, text: String }
    State {
        server: Option<Slot>,
        account: Option<AccountId>,
        nick: String,
        servers: Vec<ServerAddr>,
        troubles: Vec<(String, LostWhy)>,
        ended: Option<Option<Failure>>,
    }
    History { messages: Vec<Message>, complete: bool, unreachable: Vec<Slot> }
}
variants! {
    Start {
        Anywhere,
        At(server: String),
        Only(server: String),
    }
    ConnectError {
        Cluster(error: ClusterError),
        Identity(error: IdentityError),
        Outbox(error: OutboxError),
        Nick(why: String),
        Network(why: String),
        Refused(failure: Failure),
        NoServer(troubles: String),
    }
}
const _: fn(ClusterError) -> ConnectError = ConnectError::from;
const _: fn(IdentityError) -> ConnectError = ConnectError::from;
const _: fn(OutboxError) -> ConnectError = ConnectError::from;
const _: fn(&Cluster, Options) = |cluster, options| {
    resolves_to::<Result<(Chat, Events), ConnectError>>(Chat::connect(cluster, options.clone()));
    resolves_to::<Result<(Chat, Events), ConnectError>>(Chat::start(cluster, options));
};
const _: fn(&Chat) -> &[Left] = Chat::left;
const _: fn(&Chat) -> bool = Chat::keeps;
const _: fn(&Chat) -> String = Chat::troubles;
const _: fn(&Chat) -> State = Chat::state;
type Asking = fn(&Chat, Target, Option<Key>, &[(RoomId, Key)]);
const _: Asking = |chat, to, before, shown| {
    resolves_to::<Result<(), ConnectError>>(chat.attached());
    resolves_to::<Result<RoomOpened, Failure>>(chat.join("lobby", 10));
    resolves_to::<Result<RoomOpened, Failure>>(chat.watch("lobby", 10));
    resolves_to::<Result<(), Failure>>(chat.leave("lobby"));
    resolves_to::<Result<MessageState, Failure>>(chat.send("lobby", "hello"));
    resolves_to::<Result<MessageState, Failure>>(chat.dm("ann", "hello"));
    resolves_to::<Result<MessageState, Failure>>(chat.say(to.clone(), "hello", Level::Stored));
    resolves_to::<Result<Ticket, Failure>>(chat.submit(to.clone(), "hello", Level::Replicated));
    resolves_to::<Result<History, Failure>>(chat.history(to.clone(), 1_u64 << 40));
    resolves_to::<Result<Page, Failure>>(chat.page(to, before, 100));
    resolves_to::<Result<Vec<RoomInfo>, Failure>>(chat.rooms());
    resolves_to::<Result<Vec<Participant>, Failure>>(chat.who("lobby"));
    resolves_to::<Result<String, Failure>>(chat.topic("lobby", Some("tea")));
    resolves_to::<Result<String, Failure>>(chat.room_name("lobby"));
    resolves_to::<Result<(), Failure>>(chat.kick("lobby", "ann", "a reason"));
    resolves_to::<Result<(), Failure>>(chat.role("lobby", "ann", Rank::Op));
    resolves_to::<Result<(), Failure>>(chat.keep("lobby", Retention::default()));
    resolves_to::<Result<Named, Failure>>(chat.nick("ann"));
    resolves_to::<Result<Status, Failure>>(chat.status());
    resolves_to::<Result<(), Failure>>(chat.mark(shown));
    resolves_to::<()>(chat.leave_cluster());
};
const _: fn(&mut Events) = |events| resolves_to::<Option<Event>>(events.next());
const _: fn(&mut Events) -> Option<Event> = Events::next_ready;
const _: fn() -> Result<u64, ConnectError> = seed;
implements! { Chat: Clone + std::fmt::Debug + Send + Sync + 'static }
implements! { Events: std::fmt::Debug + Send + Sync + 'static }
implements! { Options, State, IdentityAt, OutboxAt, Start: Clone + std::fmt::Debug + Default + Eq }
implements! { Left, History: Clone + std::fmt::Debug + Eq }
implements! {
    ClusterError, IdentityError, OutboxError, ConnectError: std::error::Error + Send + Sync + 'static
}

// What a program is told.

fields! {
    Message {
        room: String,
        room_id: RoomId,
        mid: Mid,
        key: Key,
        account: AccountId,
        nick: String,
        to: Option<String>,
        text: String,
        time_ms: u64,
        late: bool,
    }
    Happening {
        room: Option<String>,
        key: Key,
        account: AccountId,
        nick: String,
        time_ms: u64,
        late: bool,
        what: What,
    }
}
variants! {
    Event {
        Attached(attached: Attached),
        Lost { server: Slot, why: LostWhy },
        Unreachable { addr: String, why: LostWhy },
        Held { server: Slot, why: LostWhy },
        Message(message: Message),
        Direct(message: Message),
        Happened(happening: Happening),
        State(state: MessageState),
        Failed { ticket: Ticket, failure: Failure },
        RoomClosed(closed: RoomClosed),
        Named { nick: String, taken: Option<String> },
        Notice(text: String),
        Kept(tickets: Vec<Ticket>),
        Unkept(why: String),
        Ended(why: Option<Failure>),
    }
    What {
        Joined,
        Left,
        Kicked { account: AccountId, nick: String, reason: String },
        Role { nick: String, rank: Rank },
        Topic(topic: String),
        Kept(keep: Retention),
        Created,
        Renamed { before: String },
    }
}
const _: fn(&Line, bool, Option<&str>, AccountId) -> Option<Message> = Message::of;
const _: fn(ClientEvent, &Client) -> Option<Event> = Event::of;
implements! { Event, Message, Happening, What: Clone + std::fmt::Debug + Eq + Send + Sync + 'static }

// One client on the network, for those who drive it themselves.

variants! {
    Sockets {
        Own,
        Shared(endpoint: Endpoint),
    }
}
const _: fn() -> Option<Endpoint> = || Endpoint::client().ok();
const _: fn(Fingerprint) -> Option<Trust> = |authority| Trust::pinned(authority).ok();
const _: fn(Sockets, Trust, Config, u64) -> Driver = Driver::new;
const _: fn(Driver, OutboxFile) -> Driver = Driver::keeping;
const _: fn(&Driver) -> &Client = Driver::client;
const _: fn(&mut Driver, Command) = Driver::command;
const _: fn(&mut Driver) = |driver| resolves_to::<ClientEvent>(driver.next());
const _: fn(&mut Driver) -> Option<ClientEvent> = Driver::next_ready;
const _: fn(Driver) = |driver| resolves_to::<()>(driver.settle(Duration::ZERO));
implements! { Sockets: Clone + Send + 'static }

// Questions without an account, and texts of other people.

const _: fn(&Cluster, &str) = |cluster, addr| {
    resolves_to::<Result<Status, String>>(ask::status(cluster, addr, Duration::ZERO));
    let progress = |_events: u64| {};
    resolves_to::<Result<Verified, String>>(ask::verify(cluster, addr, Duration::ZERO, progress));
};
const _: fn(&str) -> String = safe::one_line;
const _: fn(&String) -> serde_json::Result<String> = safe::json;
const _: fn(u64) -> String = safe::rfc3339;
