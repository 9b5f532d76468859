//! One real value of every wire and disk kind, encoded by the project's own code. These seed the
//! fuzzer and are stored in the corpora (`corpus/TARGET/kind-…`).
//!
//! A fuzzer finds a kind with a long body only by chance, so every new kind must be added here. A
//! list that lacks a variant does not compile, and a test compares the kinds in the corpora with
//! those that exist.

mod events;
mod frames;
mod items;
mod journal;
mod requests;
mod rows;
mod transfers;

use std::collections::BTreeSet;

use chatty_core::event::{Body, Event, Msg, Rank};
use chatty_core::id::{AccountId, Log, Mid, Origin, RoomId};
use chatty_core::io::DiskHealth;
use chatty_core::session::{Item, Request, Target};
use chatty_core::time::{Hlc, Key};
use chatty_core::types::file::{Attachment, PieceHashes};
use chatty_core::vector::Vector;
use chatty_core::wire::Wire;

/// Lists all variants of fieldless enums. A missing variant is a compile error.
macro_rules! every {
    ($($list:ident: $enum:ty = $($variant:ident)*;)*) => {
        $(pub(super) const $list: &[$enum] = {
            const fn _all(one: $enum) {
                match one {
                    $(<$enum>::$variant => {})*
                }
            }
            &[$(<$enum>::$variant),*]
        };)*
    };
}
use every;

/// Defines a variant-name function and a list of all names for an enum with data. A missing variant
/// is a compile error.
macro_rules! named {
    ($enum:ident, $of:ident, $all:ident = $($variant:ident)*) => {
        fn $of(one: &$enum) -> &'static str {
            match one {
                $($enum::$variant { .. } => stringify!($variant),)*
            }
        }
        const $all: &[&str] = &[$(stringify!($variant)),*];
    };
}
use named;

every! {
    RANKS: Rank = Member Op Founder;
    STANDINGS: DiskHealth = Sound Lossy RolledBack;
}

const LOG: Log = Log::of(Origin::new(5));

const PREFIX: &str = "kind-";

/// A value of some kind, as an input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Kind {
    /// Its file name: `kind-`, the kind, and the index of the value.
    pub name: String,
    /// The target's input.
    pub bytes: Vec<u8>,
}

/// The targets whose inputs are of kinds.
pub const TARGETS: &[&str] =
    &["frame", "request", "item", "transfer", "event", "rows", "database", "client_files"];

/// Whether a corpus file is one of these inputs.
#[must_use]
pub fn is_name(file: &str) -> bool {
    file.starts_with(PREFIX)
}

/// One input of each kind, and more where a part of it has several.
///
/// # Panics
/// If the target has no kinds.
pub fn values(target: &str) -> Vec<Kind> {
    match target {
        "frame" => frames::values(),
        "request" => numbered(requests::values()),
        "item" => numbered(items::values()),
        "transfer" => transfers::values(),
        "event" => events::values(),
        "rows" | "database" => rows::values(),
        "client_files" => journal::values(),
        _ => panic!("{target} has no kinds"),
    }
}

/// All kinds of a target's inputs.
///
/// # Panics
/// If the target has no kinds.
pub fn known(target: &str) -> BTreeSet<String> {
    match target {
        "frame" => frames::known(),
        "request" => numbers::<Request>(),
        "item" => numbers::<Item>(),
        "transfer" => transfers::known(),
        "event" => events::known(),
        "rows" | "database" => rows::known(),
        "client_files" => journal::known(),
        _ => panic!("{target} has no kinds"),
    }
}

/// The kinds of an input. Empty unless the input is exactly what the project's encoder writes.
///
/// # Panics
/// If the target has no kinds.
pub fn of(target: &str, bytes: &[u8]) -> BTreeSet<String> {
    match target {
        "frame" => frames::of(bytes),
        "request" => number_of::<Request>(bytes),
        "item" => number_of::<Item>(bytes),
        "transfer" => transfers::of(bytes),
        "event" => events::of(bytes),
        "rows" | "database" => rows::of(bytes),
        "client_files" => journal::of(bytes),
        _ => panic!("{target} has no kinds"),
    }
}

fn numbers<T: Wire>() -> BTreeSet<String> {
    T::KINDS.iter().map(|(_, name)| (*name).to_owned()).collect()
}

fn name_of<T: Wire>(frame: &T) -> &'static str {
    let named = T::KINDS.iter().find(|(number, _)| *number == frame.kind());
    named.expect("a kind has a name").1
}

fn number_of<T: Wire>(bytes: &[u8]) -> BTreeSet<String> {
    let frame = bytes.split_first().and_then(|(kind, body)| T::decode(*kind, body).ok());
    let written = frame.filter(|frame| write(frame) == bytes);
    written.iter().map(|frame| name_of(frame).to_owned()).collect()
}

/// The kind byte followed by the body, as the decoder targets expect.
fn write<T: Wire>(frame: &T) -> Vec<u8> {
    let mut bytes = vec![frame.kind()];
    frame.encode_body(&mut bytes);
    bytes
}

/// Names each value by its kind and its index within that kind.
fn numbered<T: Wire>(frames: Vec<T>) -> Vec<Kind> {
    let named = frames.iter().map(|frame| (name_of(frame).to_owned(), write(frame)));
    count(named.collect())
}

fn count(named: Vec<(String, Vec<u8>)>) -> Vec<Kind> {
    let mut kinds: Vec<Kind> = Vec::new();
    for (name, bytes) in named {
        let prefix = format!("{PREFIX}{name}-");
        let nth = kinds.iter().filter(|kind| kind.name.starts_with(&prefix)).count() + 1;
        kinds.push(Kind { name: format!("{prefix}{nth}"), bytes });
    }
    kinds
}

fn account() -> AccountId {
    AccountId::new(2)
}

fn room() -> RoomId {
    RoomId::public("lobby")
}

fn key() -> Key {
    Key { hlc: Hlc::at_ms(5), origin: LOG.origin, seq: 1 }
}

fn vector() -> Vector {
    [(LOG, 3)].into_iter().collect()
}

/// A file whose contents are `hello`.
pub(crate) fn attachment() -> Attachment {
    Attachment::new("a.txt", 5, b"hello", &PieceHashes::of(b"hello"))
}

fn text(text: &str) -> String {
    text.to_owned()
}

/// One of each.
fn targets() -> Vec<Target> {
    named!(Target, name, ALL = Room Nick Account);
    let targets =
        vec![Target::Room(text("lobby")), Target::Nick(text("bob")), Target::Account(account())];
    assert_eq!(targets.iter().map(name).collect::<Vec<_>>(), ALL);
    targets
}

fn event(seq: u64) -> Event {
    event_of(seq, Msg { nick: text("ann"), text: text("hello") }.into())
}

/// The event of that number in its log, with that body.
pub(crate) fn event_of(seq: u64, body: Body) -> Event {
    Event {
        seq,
        hlc: Hlc::at_ms(seq),
        wall_ms: seq,
        room: room(),
        actor: AccountId::new(1),
        mid: Mid::at(seq, u128::from(seq)),
        kind: body.kind(),
        body: body.encode(),
    }
}
