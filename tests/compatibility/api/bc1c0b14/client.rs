//! What release bc1c0b14 added to `chatty-client` itself, except `face`.

use std::fmt::Debug;
use std::path::PathBuf;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use chatty_client::chat::accounts::this_device;
use chatty_client::chat::{Chat, ConnectError, Events, Options, State};
use chatty_client::cluster::{Cluster, ClusterError, unbroken};
use chatty_client::driver::{self, Driver, Machine, Opening, Sockets, Step, Streams};
use chatty_client::identity::{IdentityFile, known_nick};
use chatty_client::outbox::{OutboxFile, empty, frame_of};
use chatty_client::view::Message;
use chatty_core::chat::features::census::{Place, Resident};
use chatty_core::chat::features::devices::{Device, Whose};
use chatty_core::chat::features::doors::{Door, Listing, Writers};
use chatty_core::chat::features::invite::InvitationIs;
use chatty_core::chat::features::login::Login;
use chatty_core::chat::features::settings::Switch;
use chatty_core::chat::features::suspend::Term;
use chatty_core::chat::features::{Feature, Tell};
use chatty_core::client::{Client, ClientEvent, Failure, Input, Output, Ticket};
use chatty_core::event::Rank;
use chatty_core::id::{AccountId, DeviceId, Mid, RoomId};
use chatty_core::session::{Participant, RoomOpened, Why};
use chatty_core::time::Time;
use chatty_core::types::secret::Secret;
use chatty_net::Trust;
use tokio::io::{AsyncRead, AsyncWrite};

use crate::library::resolves_to;

const _: fn(&Cluster, Options, &str, Secret) = |cluster, options, name, password| {
    resolves_to::<Result<(Chat, Events), ConnectError>>(Chat::log_in(
        cluster, options, name, password,
    ))
};
const _: fn(&Chat, &str, Secret) =
    |this, name, password| resolves_to::<Result<(), Failure>>(Chat::register(this, name, password));
const _: fn(&Chat, Secret, Secret) =
    |this, old, new| resolves_to::<Result<(), Failure>>(Chat::change_password(this, old, new));
const _: fn(&Chat) = |this| resolves_to::<Result<Vec<Device>, Failure>>(Chat::devices(this));
const _: fn(&Chat, DeviceId) =
    |this, device| resolves_to::<Result<(), Failure>>(Chat::take_back(this, device));
const _: fn(&Chat, &str) =
    |this, nick| resolves_to::<Result<Participant, Failure>>(Chat::person(this, nick));
const _: fn(&Chat, &str, &str, Option<Duration>, &str) = |this, room, nick, time, reason| {
    resolves_to::<Result<(), Failure>>(Chat::ban(this, room, nick, time, reason))
};
const _: fn(&Chat, &str, &str) =
    |this, room, nick| resolves_to::<Result<(), Failure>>(Chat::unban(this, room, nick));
const _: fn(&Chat, &str, &str, Switch) =
    |this, room, nick, to| resolves_to::<Result<(), Failure>>(Chat::quiet(this, room, nick, to));
const _: fn(&Chat, &str, Option<Door>, Option<Listing>, Option<Writers>) =
    |this, room, door, listing, writers| {
        resolves_to::<Result<(), Failure>>(Chat::set_room(this, room, door, listing, writers))
    };
const _: fn(&Chat, &str, &str) =
    |this, room, nick| resolves_to::<Result<(), Failure>>(Chat::let_in(this, room, nick));
const _: fn(&Chat, &str, &str) =
    |this, room, nick| resolves_to::<Result<(), Failure>>(Chat::make_founder(this, room, nick));
const _: fn(&Chat, Option<&str>, &[String]) =
    |this, name, people| resolves_to::<Result<String, Failure>>(Chat::group(this, name, people));
const _: fn(&Chat, &str, &str) = |this, room, topic| {
    resolves_to::<Result<Option<(String, u64)>, Failure>>(Chat::topic_set(this, room, topic))
};
const _: fn(&Chat, &str) =
    |this, room| resolves_to::<Result<RoomId, Failure>>(Chat::room_id(this, room));
const _: fn(&Chat, &str) =
    |this, room| resolves_to::<Result<(), Failure>>(Chat::make_room(this, room));
const _: fn(&Chat, &str, &str) =
    |this, room, name| resolves_to::<Result<(), Failure>>(Chat::rename_room(this, room, name));
const _: fn(&Chat, &str) =
    |this, room| resolves_to::<Result<(), Failure>>(Chat::delete_room(this, room));
const _: fn(&Chat, &str) =
    |this, room| resolves_to::<Result<Option<String>, Failure>>(Chat::find_room(this, room));
const _: fn(&Chat, Secret) =
    |this, secret| resolves_to::<Result<(), Failure>>(Chat::own(this, secret));
const _: fn(&Chat, Option<&str>, u64, u32) = |this, room, until_ms, people| {
    resolves_to::<Result<InvitationIs, Failure>>(Chat::invite(this, room, until_ms, people))
};
const _: fn(&Chat, Secret) =
    |this, secret| resolves_to::<Result<Option<RoomOpened>, Failure>>(Chat::accept(this, secret));
const _: fn(&Chat) =
    |this| resolves_to::<Result<Vec<Resident>, Failure>>(Chat::people_of_cluster(this));
const _: fn(&Chat) =
    |this| resolves_to::<Result<Vec<Place>, Failure>>(Chat::rooms_of_cluster(this));
const _: fn(&Chat, &str, Term, &str) = |this, nick, term, reason| {
    resolves_to::<Result<(), Failure>>(Chat::suspend(this, nick, term, reason))
};
const _: fn(&Chat, &str) =
    |this, nick| resolves_to::<Result<(), Failure>>(Chat::free_name(this, nick));
const _: fn(&Chat, Option<&str>, &str, Rank) = |this, room, nick, rank| {
    resolves_to::<Result<(), Failure>>(Chat::appoint(this, room, nick, rank))
};
const _: fn(&Chat, &str) =
    |this, name| resolves_to::<Option<Place>>(Chat::room_of_cluster(this, name));
const _: fn(&Chat, &str) =
    |this, room| resolves_to::<Result<Vec<Message>, Failure>>(Chat::pins(this, room));
const _: fn(&Chat, &str, Mid) =
    |this, room, line| resolves_to::<Result<(), Failure>>(Chat::pin(this, room, line));
const _: fn(&Chat, &str, Mid) =
    |this, room, line| resolves_to::<Result<(), Failure>>(Chat::unpin(this, room, line));
const _: fn(&Cluster, Options, Secret) = |cluster, options, secret| {
    resolves_to::<Result<(Chat, Events), ConnectError>>(Chat::start_invited(
        cluster, options, secret,
    ))
};
const _: fn(&Cluster, Options) = |cluster, options| {
    resolves_to::<Result<(Chat, Events), ConnectError>>(Chat::start_unattended(cluster, options))
};
const _: fn(&Chat) = |this| resolves_to::<()>(Chat::lost(this));
const _: fn(&Chat) = |this| resolves_to::<Result<u64, ConnectError>>(Chat::clock_ms(this));
const _: fn(&Chat, Ticket, &Failure) -> Option<Why> = Chat::why;

const _: fn(&State) -> Vec<String> = State::reasons;

const _: fn() -> String = this_device;

const _: fn() -> Result<Cluster, ClusterError> = Cluster::usual;
const _: fn(&Cluster) = Cluster::remember;
const _: fn(&Cluster) -> String = Cluster::url;

const _: fn(&str) -> String = unbroken;

const _: fn(Driver) -> Driver = Driver::unattended;
const _: fn(Driver, Secret) -> Driver = Driver::invited;
const _: fn(&mut Driver, Login) -> Result<(), Failure> = Driver::log_in;
const _: fn(Driver, OutboxFile) -> Driver = Driver::with_outbox;
const _: fn(Driver, Option<PathBuf>) -> Driver = Driver::with_listeners;
const _: fn(Driver, driver::Door) -> Driver = Driver::through;

const _: fn(&IdentityFile) -> IdentityFile = IdentityFile::before;
const _: fn(&IdentityFile, AccountId) -> IdentityFile = IdentityFile::before_for;

const _: fn() -> Option<String> = known_nick;

const _: fn(&Cluster) -> Vec<u8> = empty;

const _: fn(u64, &[u8]) -> std::io::Result<Vec<u8>> = frame_of;

// Re-exports.

const _: fn(chatty_client::Why) -> Why = |same| same;
const _: fn(chatty_client::chat::accounts::Device) -> Device = |same| same;
const _: fn(chatty_client::chat::accounts::Secret) -> Secret = |same| same;
const _: fn(chatty_client::chat::accounts::Whose) -> Whose = |same| same;

// Custom transports.

fields! {
    Streams { from: Box<dyn AsyncRead + Send + Unpin>, to: Box<dyn AsyncWrite + Send + Unpin> }
}
type OpeningFuture = Pin<Box<dyn Future<Output = Result<Streams, String>> + Send>>;
const _: fn(Opening) -> OpeningFuture = |same| same;
const _: fn(driver::Door) -> Arc<dyn Fn(String) -> Opening + Send + Sync> = |same| same;

// Custom state machines.

/// Implements exactly the required items of the released trait.
struct Idle;

impl Machine for Idle {
    type Told = u8;

    fn handle(&mut self, _: Time, _: Input) {}

    fn handle_timeout(&mut self, _: Time) {}

    fn next_deadline(&self) -> Option<Time> {
        None
    }

    fn poll(&mut self) -> Option<Step<u8>> {
        None
    }
}

type IdleStep = Step<u8>;
variants! {
    IdleStep {
        Do(output: Output),
        Tell(told: u8),
    }
}
implements! { IdleStep: Clone + Debug + Eq + Send + Sync }
const _: fn(&mut Client) -> Option<Step<ClientEvent>> = Machine::poll;
const _: fn(Idle, Sockets, Trust) -> Driver<Idle> = Driver::of;
const _: fn(&Driver<Idle>) -> &Idle = Driver::machine;
const _: fn(&mut Driver<Idle>) = |driver| driver.with(|_: &mut Idle, _: Time| {});
const _: fn(&mut Driver<Idle>) = |driver| resolves_to::<u8>(driver.next());
const _: fn(&mut Driver<Idle>) -> Option<u8> = Driver::next_ready;
const _: fn(Driver<Idle>) = |driver| resolves_to::<()>(driver.settle(Duration::ZERO));

// Requests and notifications of features.

const _: fn(&mut Driver, Ticket, &Login) = Driver::ask;
const _: fn(&mut Driver) -> Vec<InvitationIs> = Driver::take_told;
const _: [u16; 2] = [<Login as Feature>::NUMBER, <InvitationIs as Tell>::NUMBER];

// Reached through the `Endpoint` that a driver can share.

const _: fn(&chatty_net::Endpoint, std::net::SocketAddr) -> std::io::Result<()> =
    chatty_net::Endpoint::canary;
const _: fn(&chatty_net::Endpoint) -> chatty_net::hint::Hints = chatty_net::Endpoint::hints;
const _: fn(chatty_net::pki::Validity) -> std::time::Duration =
    |validity| validity.left(validity.begins().max(validity.ends()));
const _: fn(chatty_net::endpoint::BindError) -> bool =
    |error| matches!(error, chatty_net::endpoint::BindError::NotHere { .. });
const _: fn(chatty_net::DialError) -> bool = |error| {
    use chatty_net::DialError::{NoWay, OutOfTime, Unintelligible};
    matches!(error, NoWay { .. } | OutOfTime { .. } | Unintelligible { .. })
};
