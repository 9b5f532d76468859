//! The types and methods of `chatty-core` that release bc1c0b14 newly exposes through `chatty-client`.

use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::str::FromStr;

use chatty_core::chat::features::census::{Kind, Place, Resident, Seen};
use chatty_core::chat::features::devices::{Device, Whose};
use chatty_core::chat::features::doors::{Door, Listing, Writers};
use chatty_core::chat::features::invite::InvitationIs;
use chatty_core::chat::features::login::Login;
use chatty_core::chat::features::people::{Person, State};
use chatty_core::chat::features::settings::Switch;
use chatty_core::chat::features::suspend::Term;
use chatty_core::chat::features::{Effect, Feature};
use chatty_core::client::{Client, Failure, Input, Output, Refusals, Ticket};
use chatty_core::event::{Besides, Change, Event, Identity, Merge, Rank};
use chatty_core::id::{AccountId, DeviceId, EventId, Mid, RoomId};
use chatty_core::session::{Code, Target, Why};
use chatty_core::time::Time;
use chatty_core::types::manner::Manner;
use chatty_core::types::secret::Secret;
use chatty_core::types::text::Span;

variants! {
    Effect {
        Reads,
        Changes,
    }
}
const _: Effect = <Login as Feature>::EFFECT;
implements! { Effect: Copy + Debug + Eq + Send + Sync }

variants! {
    Kind {
        Guest,
        Registered,
    }
}
implements! { Kind: Copy + Debug + Eq + Hash + Send + Sync }
const _: fn(&Kind) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Kind> = |json| serde_json::from_str(json);

fields! {
    Place { room: RoomId, name: String, members: u32, ops: u32 }
}
implements! { Place: Clone + Debug + Eq + Hash + Send + Sync }
const _: fn(&Place) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Place> = |json| serde_json::from_str(json);

fields! {
    Resident {
        account: AccountId,
        nick: String,
        kind: Kind,
        seen: Seen,
        rooms: u32,
        rank: Rank,
        suspended: Option<String>,
    }
}
implements! { Resident: Clone + Debug + Eq + Hash + Send + Sync }
const _: fn(&Resident) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Resident> = |json| serde_json::from_str(json);

variants! {
    Seen {
        Now,
        Until(value: u64),
        Unknown,
    }
}
implements! { Seen: Copy + Debug + Eq + Hash + Send + Sync }
const _: fn(&Seen) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Seen> = |json| serde_json::from_str(json);

fields! {
    Device { id: DeviceId, name: String, since_ms: u64, whose: Whose }
}
implements! { Device: Clone + Debug + Eq + Hash + Send + Sync }
const _: fn(&Device) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Device> = |json| serde_json::from_str(json);

variants! {
    Whose {
        This,
        Other,
    }
}
implements! { Whose: Copy + Debug + Eq + Hash + Send + Sync }
const _: fn(&Whose) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Whose> = |json| serde_json::from_str(json);

variants! {
    Door {
        Open,
        Invited,
    }
}
implements! { Door: Copy + Debug + Default + Eq + Hash + Send + Sync }
const _: fn(&Door) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Door> = |json| serde_json::from_str(json);

variants! {
    Listing {
        Listed,
        Hidden,
    }
}
implements! { Listing: Copy + Debug + Eq + Hash + Send + Sync }
const _: fn(&Listing) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Listing> = |json| serde_json::from_str(json);

variants! {
    Writers {
        All,
        Members,
        Registered,
        Ops,
    }
}
implements! { Writers: Copy + Debug + Default + Eq + Hash + Send + Sync }
const _: fn(&Writers) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Writers> = |json| serde_json::from_str(json);

fields! {
    InvitationIs { secret: Secret, links: Vec<Secret> }
}
implements! { InvitationIs: Clone + Debug + Eq + Hash + Send + Sync }
const _: fn(&InvitationIs) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<InvitationIs> = |json| serde_json::from_str(json);

fields! {
    Login { name: String, password: Secret, device: String }
}
implements! { Login: Clone + Debug + Eq + Hash + Send + Sync }
const _: fn(&Login) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Login> = |json| serde_json::from_str(json);

fields! {
    Person { account: AccountId, nick: String, rank: Rank, state: State }
}
implements! { Person: Clone + Debug + Eq + Hash + Send + Sync }
const _: fn(&Person) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Person> = |json| serde_json::from_str(json);

variants! {
    Switch {
        On,
        Off,
    }
}
implements! { Switch: Copy + Debug + Eq + Hash + Send + Sync }
const _: fn(&Switch) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Switch> = |json| serde_json::from_str(json);

variants! {
    Term {
        Over,
        Until(value: u64),
        ForGood,
    }
}
implements! { Term: Copy + Debug + Eq + Send + Sync }
const _: fn(&Term) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Term> = |json| serde_json::from_str(json);

const _: fn(&mut Client, Time, Ticket, &Login) = Client::ask;
const _: fn(&mut Client, Time, Login) -> Result<(), Failure> = Client::log_in;
const _: fn(Client) -> Client = Client::unattended;
const _: fn(Client, Secret) -> Client = Client::invited;
const _: fn(&Client) -> &str = Client::called;
const _: fn(&Client, Time) -> u64 = Client::clock_ms;
const _: fn(&Client, Mid) -> Option<Ticket> = Client::ticket_of;
const _: fn(&Client, Ticket) -> Option<Mid> = Client::given_up;
const _: fn(&Client) -> &Refusals = Client::refusals;
const _: fn(&mut Client) -> Option<Output> = Client::poll_output;
const _: fn(&mut Client, Time, Input) = Client::handle;
const _: fn(&mut Client, Time) = Client::handle_timeout;

implements! { Refusals: Clone + Debug + Default + Eq + Send + Sync }
const _: fn(&Refusals, Ticket, &Failure) -> Option<Why> = Refusals::why;
const _: fn(&mut Refusals, Ticket, Why) = Refusals::note;

const _: fn(&Event) -> Besides = Event::besides;
const _: fn(&Event) -> Option<Change> = Event::change;
const _: fn(&Event) -> Option<Identity> = Event::asked_as;

const _: fn(AccountId, Mid) -> Identity = Identity::of_change;
const _: fn(&Identity) -> bool = Identity::is_of_change;

fields! {
    Besides { mentions: Vec<AccountId>, access: Vec<EventId>, manner: Manner }
}
implements! { Besides: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: fn(&Besides) -> Vec<u8> = Besides::encode;

fields! {
    Change { nick: String, feature: u16, about: u128, merge: Merge, value: Vec<u8> }
}
implements! { Change: Clone + Debug + Eq + Hash + Send + Sync }
const _: fn(&Change) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Change> = |json| serde_json::from_str(json);
const _: u16 = Change::KIND;
const _: fn(&Change) -> Vec<u8> = Change::encode;

variants! {
    Merge {
        Last,
        First,
    }
}
implements! { Merge: Copy + Debug + Ord + Hash + Send + Sync }
const _: fn(&Merge) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Merge> = |json| serde_json::from_str(json);

const _: fn(u64, u128) -> AccountId = AccountId::of_guest;
const _: fn(AccountId) -> bool = AccountId::is_of_guest;
const _: fn(AccountId) -> u64 = AccountId::made_ms;

implements! { DeviceId: Copy + Debug + Display + Default + Ord + Hash + Send + Sync + FromStr }
const _: fn(&DeviceId) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<DeviceId> = |json| serde_json::from_str(json);
const _: fn(u128) -> DeviceId = DeviceId::new;
const _: fn(DeviceId) -> u128 = DeviceId::bits;
const _: fn(DeviceId) -> [u8; 16] = DeviceId::to_bytes;
const _: fn([u8; 16]) -> DeviceId = DeviceId::from_bytes;

const _: fn(RoomId) -> RoomId = RoomId::successor;
const _: fn(u128) -> RoomId = RoomId::group;
const _: fn(RoomId) -> bool = RoomId::is_group;
const _: fn(AccountId) -> RoomId = RoomId::own;
const _: fn() -> RoomId = RoomId::cluster;
const _: fn(RoomId) -> RoomId = RoomId::unattended;

variants! {
    Manner {
        Said,
        Done,
        Notice,
    }
}
implements! { Manner: Copy + Debug + Default + Eq + Hash + Send + Sync }
const _: fn(&Manner) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Manner> = |json| serde_json::from_str(json);
const _: fn(Manner) -> &'static str = Manner::mark;
const _: fn(&str) -> (Manner, &str) = Manner::of;
const _: fn(Manner, &str) -> Option<&str> = Manner::unmarked;

implements! { Secret: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: fn(&Secret) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Secret> = |json| serde_json::from_str(json);
const _: fn(&'static str) -> Secret = Secret::new;
const _: fn(String) -> Secret = Secret::new;
const _: fn(&[u8]) -> Secret = Secret::of;
const _: fn(&Secret) -> Option<Vec<u8>> = Secret::bytes;
const _: fn(&Secret) -> &str = Secret::reveal;
const _: fn(&Secret) -> Result<(), String> = Secret::check_new;

variants! {
    Span {
        Text(value: String),
        Link(value: String),
        Name(value: String),
        Me(value: String),
        Code(value: String),
        Block(value: String),
    }
}
implements! { Span: Clone + Debug + Eq + Hash + Send + Sync }

const _: fn(&Target) -> Option<&str> = Target::room_name;

const _: &[Why] = &[
    Why::Invalid,
    Why::Unknown,
    Why::Forbidden,
    Why::Kicked,
    Why::Busy,
    Why::ClockSkew,
    Why::NotReady,
    Why::BadToken,
    Why::Conflict,
    Why::BadMid,
    Why::Protocol,
    Why::Storage,
    Why::Expired,
    Why::UnknownRequest,
    Why::NoSuchRoom,
    Why::NoSuchPerson,
    Why::NotIn,
    Why::JoinFirst,
    Why::PersonNotIn,
    Why::PersonIn,
    Why::CannotWrite,
    Why::ByInvitation,
    Why::Banned,
    Why::AddressBanned,
    Why::BadLink,
    Why::OpsOnly,
    Why::Full,
    Why::NameTaken,
    Why::WrongPassword,
    Why::NotHere,
    Why::Other,
];
implements! { Why: From<u16> + From<Code> + Into<u16> + Into<Code> }
implements! { Why: Copy + Debug + Ord + Hash + Send + Sync }
const _: fn(&Why) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<Why> = |json| serde_json::from_str(json);
const _: &[Why] = Why::ALL;
const _: fn(Why) -> u16 = Why::number;
const _: fn(Why) -> &'static str = Why::word;
const _: fn(Why) -> bool = Why::is_finer;
const _: fn() -> String = Why::table;

variants! {
    State {
        Here,
        Away { since_ms: u64, why: String },
        Gone { since_ms: u64 },
    }
}
implements! { State: Clone + Debug + Ord + Hash + Send + Sync }
const _: fn(&State) -> serde_json::Result<String> = serde_json::to_string;
const _: fn(&str) -> serde_json::Result<State> = |json| serde_json::from_str(json);
