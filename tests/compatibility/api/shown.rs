//! What the library shows of `chatty-core`: what its fields hold, its functions take and give.

/// Names of 128 bits, and how they are written.
mod names {
    use chatty_core::id::{
        AccountId, ClusterId, EventId, Generation, Log, Mid, Origin, RequestId, RoomId, ServerId,
        Slot,
    };

    macro_rules! ids {
        ($($name:ident)*) => {$(
            const _: fn(u128) -> $name = $name::new;
            const _: fn($name) -> u128 = $name::bits;
            const _: fn($name) -> [u8; 16] = $name::to_bytes;
            const _: fn([u8; 16]) -> $name = $name::from_bytes;
            const _: fn(&str) -> Option<$name> = |text| text.parse().ok();
            implements! { $name: Copy + std::fmt::Debug + std::fmt::Display + Default + Ord + std::hash::Hash }
        )*};
    }

    ids! { ClusterId ServerId Origin AccountId RoomId Mid }
    const _: fn(u64, u128) -> Origin = Origin::at;
    const _: fn(u64, u128) -> AccountId = AccountId::at;
    const _: fn(u64, u128) -> Mid = Mid::at;
    const _: fn(Mid) -> u64 = Mid::unix_ms;
    const _: fn(&str) -> RoomId = RoomId::public;
    const _: fn(AccountId, AccountId) -> RoomId = RoomId::direct;

    fields! {
        Log { origin: Origin, shard: u16 }
        EventId { log: Log, seq: u64 }
    }
    const _: fn(Origin) -> Log = Log::of;
    const _: fn(String) -> Result<Slot, String> = Slot::new;
    const _: fn(&Slot) -> &str = Slot::as_str;
    const _: fn(u64) -> RequestId = RequestId;
    const _: fn(RequestId) -> u64 = |RequestId(number)| number;
    const _: fn(u64) -> Generation = |number| number;
    implements! { Log: Copy + std::fmt::Debug + std::fmt::Display + Ord + std::hash::Hash }
    implements! { EventId, RequestId: Copy + std::fmt::Debug + Ord + std::hash::Hash }
    implements! { Slot: Clone + std::fmt::Debug + std::fmt::Display + Ord + std::hash::Hash }
}

/// Moments, places in a timeline, and how much of each log is covered.
mod places {
    use std::time::Duration;

    use chatty_core::id::{EventId, Log, Origin};
    use chatty_core::time::{Hlc, Key, Time};
    use chatty_core::vector::Vector;

    const _: fn(u64) -> Time = Time::from_micros;
    const _: fn(Time) -> u64 = Time::as_micros;
    const _: fn(Time, Time) -> Duration = Time::since;
    const _: fn(Time, Duration) -> Time = |time, span| time + span;
    const _: fn(u64) -> Hlc = Hlc::at_ms;
    const _: fn(u64) -> Hlc = Hlc::from_bits;
    const _: fn(Hlc) -> u64 = Hlc::bits;
    const _: fn(Hlc) -> u64 = Hlc::ms;
    const _: fn(Hlc) -> Hlc = Hlc::next;
    fields! {
        Key { hlc: Hlc, origin: Origin, seq: u64 }
    }
    const _: [Key; 2] = [Key::MIN, Key::MAX];
    const _: fn(Key) -> EventId = Key::event;
    const _: fn(&str) -> Result<Key, String> = str::parse;
    implements! { Time, Hlc: Copy + std::fmt::Debug + Default + Ord + std::hash::Hash }
    implements! { Key: Copy + std::fmt::Debug + std::fmt::Display + Ord + std::hash::Hash }

    const _: fn() -> Vector = Vector::new;
    const _: fn(&Vector, Log) -> u64 = Vector::upto;
    const _: fn(&Vector, EventId) -> bool = Vector::covers;
    const _: fn(&Vector, &Vector) -> bool = Vector::covers_all;
    const _: fn(&mut Vector, Log, u64) -> bool = Vector::raise;
    const _: fn(&mut Vector, &Vector) = Vector::join;
    const _: fn(&Vector) -> Vec<(Log, u64)> = |vector| vector.iter().collect();
    const _: fn(Vec<(Log, u64)>) -> Vector = |entries| entries.into_iter().collect();
    const _: fn(&Vector) -> usize = Vector::len;
    const _: fn(&Vector) -> bool = Vector::is_empty;
    const _: fn(&Vector, &Vector) -> u64 = Vector::ahead_of;
    implements! { Vector: Clone + std::fmt::Debug + Default + Eq + std::hash::Hash }
}

/// What is kept for ever.
mod events {
    use chatty_core::event::{
        Body, Boot, Direct, Event, Floor, Identity, Join, Keep, Kick, Leave, Mark, Msg, Nick, Rank,
        Retention, Role, RoomCreate, Topic,
    };
    use chatty_core::id::{
        AccountId, EventId, Generation, Log, Mid, Origin, RoomId, ServerId, Slot,
    };
    use chatty_core::time::{Hlc, Key};
    use chatty_core::vector::Vector;

    fields! {
        Event {
            seq: u64,
            hlc: Hlc,
            wall_ms: u64,
            room: RoomId,
            actor: AccountId,
            mid: Mid,
            kind: u16,
            body: Vec<u8>,
        }
        Identity { room: RoomId, account: AccountId, mid: Mid }
        Retention { age_ms: u64, messages: u64 }
    }
    const _: fn(&Event, Origin) -> Key = Event::key;
    const _: fn(&Event, Log) -> EventId = Event::id;
    const _: fn(&Event) -> usize = Event::cost;
    const _: fn(&Event) -> Event = Event::void;
    const _: fn(&Event) -> Option<Body> = Event::body;
    const _: fn(&Event, u64) -> u64 = Event::chain;
    const _: fn(&Event) -> Option<Identity> = Event::identity;
    const _: fn(Retention) -> bool = Retention::is_for_ever;

    variants! {
        Rank {
            Member,
            Op,
            Founder,
        }
        Body {
            Boot(body: Boot),
            Msg(body: Msg),
            Direct(body: Direct),
            Join(body: Join),
            Leave(body: Leave),
            Kick(body: Kick),
            Role(body: Role),
            Topic(body: Topic),
            RoomCreate(body: RoomCreate),
            Nick(body: Nick),
            Mark(body: Mark),
            Keep(body: Keep),
            Floor(body: Floor),
        }
    }
    fields! {
        Boot {
            server: ServerId,
            slot: Slot,
            generation: Generation,
            prev: Option<(Origin, u64)>,
            addr: String,
        }
        Msg { nick: String, text: String }
        Direct { nick: String, to: AccountId, to_nick: String, text: String }
        Join { nick: String }
        Leave { nick: String }
        Kick { nick: String, account: AccountId, account_nick: String, reason: String }
        Role { nick: String, account: AccountId, account_nick: String, role: Rank }
        Topic { nick: String, text: String }
        RoomCreate { name: String }
        Nick { nick: String, before: String }
        Mark { seen: Vector }
        Keep { nick: String, keep: Retention }
        Floor { ms: u64 }
    }

    macro_rules! bodies {
        ($($name:ident)*) => {$(
            const _: u16 = $name::KIND;
            const _: fn($name) -> Body = Body::from;
        )*};
    }
    bodies! { Boot Msg Direct Join Leave Kick Role Topic RoomCreate Nick Mark Keep Floor }
    const _: &[(u16, &str)] = Body::KINDS;
    const _: fn(&Body) -> u16 = Body::kind;
    const _: fn(&Body) -> Vec<u8> = Body::encode;
    const _: fn(u16, &[u8]) -> Option<Body> = Body::decode;
    implements! { Event, Body: Clone + std::fmt::Debug + Eq + std::hash::Hash }
    implements! { Identity: Copy + std::fmt::Debug + Ord + std::hash::Hash }
    implements! { Retention, Rank: Copy + std::fmt::Debug + Default + Ord + std::hash::Hash }
    implements! { Rank: std::fmt::Display }
}

/// What servers answer.
mod answers {
    use std::sync::Arc;

    use chatty_core::event::{Event, Identity, Rank, Retention};
    use chatty_core::id::{AccountId, Origin, RequestId, RoomId, ServerId, Slot};
    use chatty_core::io::Standing;
    use chatty_core::session::{
        CloseMode, ClosedWhy, Code, Direct, Level, Line, LinkState, LinkStatus, Mode, Named,
        OpenedRoom, Page, Participant, Participants, RoomClosed, RoomDigest, RoomInfo, RoomList,
        RoomOpened, ServerAddr, ServerState, Status, Target, TopicIs, Verified,
    };
    use chatty_core::time::{Hlc, Key};
    use chatty_core::vector::Vector;

    fields! {
        ServerAddr { name: Slot, addr: String }
        OpenedRoom { id: RoomId, name: String, since: Hlc, topic: String }
        RoomOpened {
            request: RequestId,
            room: OpenedRoom,
            lines: Vec<Line>,
            complete: bool,
            unreachable: Vec<Slot>,
        }
        RoomClosed { room: RoomId, name: String, why: ClosedWhy }
        Line { origin: Origin, event: Arc<Event> }
        Page {
            request: RequestId,
            lines: Vec<Line>,
            more: bool,
            complete: bool,
            unreachable: Vec<Slot>,
        }
        RoomList { request: RequestId, rooms: Vec<RoomInfo>, more: bool }
        RoomInfo {
            id: RoomId,
            name: String,
            topic: String,
            participants: u32,
            messages: u64,
            keep: Retention,
        }
        Participants { request: RequestId, room: String, people: Vec<Participant>, more: bool }
        Participant {
            account: AccountId,
            nick: String,
            rank: Rank,
            member: bool,
            servers: Vec<Slot>,
        }
        Named { request: RequestId, nick: String, taken: Option<String> }
        TopicIs { request: RequestId, room: String, topic: String }
        Status {
            request: RequestId,
            server: Slot,
            disk: ServerId,
            origin: Origin,
            state: ServerState,
            standing: Standing,
            links: Vec<LinkStatus>,
            vector: Vector,
            rooms: Vec<RoomDigest>,
            more: bool,
            lag: u64,
            sessions: u32,
            uptime_s: u64,
            certificate_ends_ms: Option<u64>,
        }
        LinkStatus { server: Slot, state: LinkState, rtt_micros: u64, behind: u64 }
        RoomDigest { room: String, messages: u64, digest: u64 }
        Verified { request: RequestId, events: u64, done: bool, damage: Option<String> }
    }
    variants! {
        Target {
            Room(name: String),
            Nick(nick: String),
            Account(account: AccountId),
        }
        Level {
            Stored,
            Replicated,
        }
        Direct {
            Ignore,
            Take,
        }
        Mode {
            Join,
            Watch,
        }
        CloseMode {
            Leave,
            Keep,
        }
        ClosedWhy {
            Kicked { by: String, reason: String },
            Left,
        }
        Code {
            Invalid,
            Unknown,
            Forbidden,
            Kicked,
            Busy,
            ClockSkew,
            NotReady,
            BadToken,
            Conflict,
            BadMid,
            Protocol,
            Storage,
            Expired,
        }
        ServerState {
            Ready,
            CatchingUp,
            Fenced,
            Stopping,
            ReadOnly,
        }
        LinkState {
            Up,
            Suspect,
            Down,
        }
        Standing {
            Sound,
            Lossy,
            RolledBack,
        }
    }
    const _: fn(&Line) -> Key = Line::key;
    const _: fn(&Line) -> Option<Identity> = Line::identity;
    implements! {
        RoomOpened, OpenedRoom, RoomClosed, ClosedWhy, Line, Page, RoomList, RoomInfo, Participants,
        Participant, Named, TopicIs, Status, LinkStatus, RoomDigest, Verified, Target:
        Clone + std::fmt::Debug + Eq + std::hash::Hash
    }
    implements! { ServerAddr: Clone + std::fmt::Debug + Ord + std::hash::Hash }
    implements! { Direct, Mode, CloseMode: Copy + std::fmt::Debug + Eq + std::hash::Hash }
    implements! { Level, Code, Standing: Copy + std::fmt::Debug + Ord + std::hash::Hash }
    implements! { ServerState, LinkState: Copy + std::fmt::Debug + std::fmt::Display + Eq + std::hash::Hash }
    implements! { Standing: std::fmt::Display }
    implements! { Level, Direct, Standing: Default }
}

/// What one client is asked and tells.
mod client {
    use std::collections::BTreeMap;
    use std::time::Duration;

    use chatty_core::client::{
        Answer, Ask, Attached, Client, ClientEvent, Command, Config, Failure, Journal, LostWhy,
        MessageState, Note, Roam, Ticket, Timing, Waiting,
    };
    use chatty_core::event::{Rank, Retention};
    use chatty_core::id::{AccountId, Mid, Origin, RoomId, Slot};
    use chatty_core::session::{
        CloseMode, Code, Direct, Level, Line, Mode, Named, Page, Participants, RoomClosed,
        RoomList, RoomOpened, ServerAddr, Status, Target, TopicIs,
    };
    use chatty_core::time::{Key, Time};
    use chatty_core::vector::Vector;

    fields! {
        Config {
            servers: Vec<ServerAddr>,
            seeds: Vec<String>,
            roam: Roam,
            token: Vec<u8>,
            nick: Option<String>,
            direct: Direct,
            remembered: usize,
            journal: Option<Journal>,
            timing: Timing,
        }
        Timing {
            beside: Duration,
            dial: Duration,
            attach: Duration,
            ping: Duration,
            silence: Duration,
            probe: Duration,
            hinted: Duration,
            backoff_min: Duration,
            backoff_max: Duration,
            patience: Duration,
            detach_wait: Duration,
        }
        Attached {
            server: Slot,
            addr: String,
            account: AccountId,
            nick: String,
            stale: Vec<(Origin, u64)>,
            outage: Option<Duration>,
        }
        MessageState {
            ticket: Ticket,
            mid: Mid,
            room: Option<RoomId>,
            key: Option<Key>,
            level: Level,
            replicas: u16,
            server: Slot,
            elapsed: Duration,
        }
        Waiting { to: Target, text: String, level: Level, mid: Option<Mid> }
    }
    variants! {
        Roam {
            Anywhere,
            First(addr: String),
            Only(addr: String),
        }
        Command {
            Send { ticket: Ticket, to: Target, text: String, level: Level },
            Ask { ticket: Ticket, ask: Ask },
            Detach,
        }
        Ask {
            Open { room: String, last: u32, mode: Mode },
            Close { room: String, mode: CloseMode },
            History { of: Target, before: Option<Key>, limit: u32 },
            Rooms,
            Who { room: String },
            Status,
            Topic { room: String, text: Option<String> },
            Kick { room: String, nick: String, reason: String },
            Role { room: String, nick: String, rank: Rank },
            Keep { room: String, keep: Retention },
            Nick { nick: String },
            Mark { shown: Vec<(RoomId, Key)> },
        }
        Answer {
            Done,
            Opened(opened: RoomOpened),
            Page(page: Page),
            Rooms(list: RoomList),
            Who(participants: Participants),
            Named(named: Named),
            Topic(topic: TopicIs),
            Status(status: Box<Status>),
        }
        ClientEvent {
            Attached(attached: Attached),
            Lost { server: Slot, why: LostWhy },
            Unreachable { addr: String, why: LostWhy },
            Held { server: Slot, why: LostWhy },
            Line { line: Line, late: bool },
            Direct { line: Line, late: bool },
            Message(state: MessageState),
            Kept(tickets: Vec<Ticket>),
            Unkept(why: String),
            Answered { ticket: Ticket, answer: Answer },
            Failed { ticket: Ticket, failure: Failure },
            RoomClosed(closed: RoomClosed),
            Named { nick: String, taken: Option<String> },
            Notice(text: String),
            Ended(why: Option<Failure>),
        }
        LostWhy {
            Closed(why: String),
            Silent,
            Dead,
            Unable(code: Code, reason: String),
            Leaving,
            Looking,
        }
        Failure {
            Refused(code: Code, reason: String),
            Unsure(code: Code, reason: String),
            TimedOut,
            Ended,
        }
        Note {
            Account(account: AccountId),
            Said { nth: u64, to: Target, text: String, level: Level },
            Named { nth: u64, mid: Mid },
            Meant { nth: u64, account: AccountId },
            Done { nth: u64 },
        }
    }
    const _: fn(u64) -> Ticket = Ticket;
    const _: fn(Ticket) -> u64 = |Ticket(number)| number;
    const _: fn(u64) -> Ticket = Ticket::restored;
    const _: fn(Ticket) -> bool = Ticket::is_restored;
    const _: fn(&Failure) -> bool = Failure::is_certain;
    const _: fn(&Vec<Note>) -> Vec<u8> = Note::encode;
    const _: fn(&[u8]) -> Option<Vec<Note>> = Note::decode;
    const _: fn(&mut Journal, Note) = Journal::apply;
    const _: fn(&Journal) -> Vec<Note> = Journal::notes;
    const _: fn(&Journal) -> Option<AccountId> = Journal::account;
    const _: fn(&Journal) -> &BTreeMap<u64, Waiting> = Journal::messages;
    const _: fn(&Journal) -> bool = Journal::is_empty;
    const _: fn(Vec<Note>) -> Journal = |notes| notes.into_iter().collect();

    const _: fn(&Client) -> &[u8] = Client::token;
    const _: fn(&Client) -> &Vector = Client::cursor;
    const _: fn(&Client) -> bool = Client::is_rereading;
    const _: fn(&Client) -> Option<AccountId> = Client::account;
    const _: fn(&Client) -> Option<&Slot> = Client::server;
    const _: fn(&Client) -> Vec<ServerAddr> = Client::servers;
    const _: fn(&Client, RoomId) -> Option<&str> = Client::room_name;
    const _: fn(&Client, RoomId) -> Option<&str> = Client::known_room_name;
    const _: fn(&Client) -> usize = Client::sends_free;
    const _: fn(&Client) -> (usize, usize) = Client::outstanding;
    const _: fn(&Client) -> bool = Client::is_ended;
    const _: fn(&Client) -> Option<Time> = Client::next_deadline;

    implements! { Config, Timing, Roam, Journal: Clone + std::fmt::Debug + Default + Eq }
    implements! {
        Attached, MessageState, Waiting, Command, Ask, Answer, ClientEvent, LostWhy, Failure, Note:
        Clone + std::fmt::Debug + Eq
    }
    implements! { Ticket: Copy + std::fmt::Debug + Default + Ord + std::hash::Hash }
    implements! { LostWhy: std::fmt::Display }
    implements! { Failure: std::error::Error + Send + Sync + 'static }
}
