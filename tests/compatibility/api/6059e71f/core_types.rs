//! The types and methods of `chatty-core` and `chatty-net` that 0.2.0 newly exposes.

use std::fmt::{Debug, Display};
use std::hash::Hash;
use std::net::SocketAddr;
use std::time::Duration;

use chatty_client::{Failure, Level, Target, Ticket, Why};
use chatty_core::chat::features::Tell;
use chatty_core::chat::features::account::reset::ResetPassword;
use chatty_core::chat::features::moderation::removed::Rejoin;
use chatty_core::client::{Client, Journal};
use chatty_core::event::{Besides, Body, Change};
use chatty_core::types::annotation::{Annotation, AnnotationKind};
use chatty_core::types::event::{Event, Identity};
use chatty_core::types::file::{Attachment, Dimensions, FileState, Part, PieceHashes, Thumbnail};
use chatty_core::types::id::{AccountId, EventId, Mid, Origin, RoomId};
use chatty_core::types::message::{
    Annotations, Edit, Extras, MessageAction, MessageDetails, MessageRef, MessageUpdate, Reaction,
    Reply, UpdateCause,
};
use chatty_core::types::problem::Problem;
use chatty_core::types::push::Subscription;
use chatty_core::types::time::Time;
use chatty_core::types::vector::Vector;
use chatty_core::wire::transfer::{RefusalCode, TransferRefusal};
use chatty_net::endpoint::Endpoint;
use chatty_net::pki::Fingerprint;
use chatty_net::{CredentialsError, DialError, Trust};
use tokio::runtime::Handle;

use super::{FromJson, ToJson};
use crate::library::resolves_to;

const _: fn(&mut Client, Time, Ticket, Target, String, Level, Reply) = Client::send_reply;
const _: fn(&mut Client, Time, Ticket, (Target, String, Level), Extras) = Client::send_with;
const _: fn(&mut Client, Time, &ResetPassword) -> Result<(), Failure> = Client::reset_password;
const _: fn(Client) -> Client = Client::checking_name;
const _: fn(&Client, RoomId) -> Rejoin = Client::rejoin;

const _: fn(&Journal, u64) -> Option<RoomId> = Journal::room;
const _: fn(&Journal, u64) -> Option<Reply> = Journal::reply;
const _: fn(&Journal, u64) -> Extras = Journal::extras;

fields! {
    Annotation {
        author: AccountId,
        peer: Option<AccountId>,
        access: Vec<EventId>,
        kind: AnnotationKind,
    }
}
implements! { Annotation: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<Annotation> = serde_json::to_string;
const _: FromJson<Annotation> = serde_json::from_value;
const _: fn(&Annotation, String, Mid) -> Change = Annotation::to_change;

variants! {
    AnnotationKind {
        Edit { text: String, salt: [u8; 16] },
        Tombstone { root: Option<MessageRef> },
        Reaction { emoji: String, added: bool },
    }
}
implements! { AnnotationKind: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<AnnotationKind> = serde_json::to_string;
const _: FromJson<AnnotationKind> = serde_json::from_value;

const _: fn(&Event) -> Option<(Identity, String, Annotation)> = Event::annotation;
const _: fn(&Event) -> bool = Event::is_ban;
const _: fn(&Event) -> Option<&str> = Event::text;
const _: fn(&Event) -> MessageDetails = Event::details;
const _: fn(&Event, &Annotations) -> Event = Event::with_annotations;
const _: fn(&Event) -> Option<MessageUpdate> = Event::update;

some_fields! {
    Attachment {
        name: String,
        size: u64,
        media_type: String,
        hash: chatty_core::types::file::Hash,
        dimensions: Option<Dimensions>,
        thumbnail: Option<Thumbnail>,
    }
}
implements! { Attachment: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<Attachment> = serde_json::to_string;
const _: FromJson<Attachment> = serde_json::from_value;
const _: fn(&str, u64, &[u8], &PieceHashes) -> Attachment = Attachment::new;
const _: fn(&Attachment) -> Result<(), &'static str> = Attachment::validate;
const _: fn(&Attachment) -> u32 = Attachment::pieces;
const _: fn(&Attachment) -> Vec<Part> = |this| Attachment::parts(this).collect();
const _: fn(&Attachment, Part) -> Option<usize> = Attachment::part_len;
const _: fn(&Attachment) -> u64 = Attachment::stored_bytes;
const _: fn(&Attachment, &str) -> String = Attachment::text_with;
const _: for<'a> fn(&Attachment, &'a str) -> &'a str = Attachment::caption;

fields! {
    Dimensions { width: u32, height: u32 }
}
implements! { Dimensions: Copy + Debug + Eq + Hash + Send + Sync }
const _: ToJson<Dimensions> = serde_json::to_string;
const _: FromJson<Dimensions> = serde_json::from_value;

some_variants! {
    FileState {
        Incomplete,
        Uploading,
        Stored,
        Replicated,
    }
}
implements! { FileState: Copy + Debug + Ord + Hash + Send + Sync }
const _: ToJson<FileState> = serde_json::to_string;
const _: FromJson<FileState> = serde_json::from_value;

variants! {
    Part {
        Hashes,
        Thumbnail,
        Piece(value: u32),
    }
}
implements! { Part: Copy + Debug + Ord + Hash + Send + Sync }
const _: ToJson<Part> = serde_json::to_string;
const _: FromJson<Part> = serde_json::from_value;

some_fields! {
    Thumbnail { size: u32, hash: chatty_core::types::file::Hash }
}
implements! { Thumbnail: Copy + Debug + Eq + Hash + Send + Sync }
const _: ToJson<Thumbnail> = serde_json::to_string;
const _: FromJson<Thumbnail> = serde_json::from_value;
const _: fn(&[u8]) -> Option<Thumbnail> = Thumbnail::of;

const _: fn(chatty_core::types::file::Hash) -> [u8; 32] = |same| same;

implements! { PieceHashes: Clone + Debug + Default + Eq + Send + Sync }
const _: fn(&[u8]) -> PieceHashes = PieceHashes::of;
const _: fn(&Attachment, &[u8]) -> Option<PieceHashes> = PieceHashes::verified;
const _: fn(&PieceHashes) -> &[u8] = PieceHashes::as_bytes;
const _: fn(&PieceHashes) -> chatty_core::types::file::Hash = PieceHashes::file_hash;
const _: fn(&PieceHashes, &Attachment, Part, &[u8]) -> bool = PieceHashes::matches;

const _: fn(u64, u128, u128) -> AccountId = AccountId::of_visitor;
const _: fn(AccountId) -> bool = AccountId::is_of_visitor;
const _: fn(&str, &str) -> AccountId = AccountId::imported;
const _: fn(AccountId) -> bool = AccountId::is_imported;
const _: fn(u128) -> AccountId = AccountId::of_webhook;
const _: fn(AccountId) -> bool = AccountId::is_webhook;

const _: fn(u128) -> Origin = Origin::of_import;
const _: fn(Origin) -> bool = Origin::is_import;

const _: fn(&str, &str) -> RoomId = RoomId::imported;

some_fields! {
    Annotations { is_deleted: bool, edit: Option<Edit>, reactions: Vec<Reaction>, replies: u32 }
}
implements! { Annotations: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<Annotations> = serde_json::to_string;
const _: FromJson<Annotations> = serde_json::from_value;
const _: fn() -> Annotations = Annotations::deleted;

some_fields! {
    Edit { mid: Mid, time_ms: u64, text: String }
}
implements! { Edit: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<Edit> = serde_json::to_string;
const _: FromJson<Edit> = serde_json::from_value;

some_fields! {
    Extras { reply: Option<Reply>, file: Option<Box<Attachment>> }
}
implements! { Extras: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<Extras> = serde_json::to_string;
const _: FromJson<Extras> = serde_json::from_value;
const _: fn(Option<Reply>, Option<Attachment>) -> Extras = Extras::new;
const _: fn(&Extras) -> bool = Extras::is_empty;

some_variants! {
    MessageAction {
        Edited,
        Deleted,
        Reacted { emoji: String, added: bool },
    }
}
implements! { MessageAction: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<MessageAction> = serde_json::to_string;
const _: FromJson<MessageAction> = serde_json::from_value;

some_fields! {
    MessageDetails {
        reply: Option<Reply>,
        annotations: Option<Annotations>,
        file: Option<Box<Attachment>>,
        tags: String,
    }
}
implements! { MessageDetails: Clone + Debug + Default + Eq + Hash + Send + Sync }
const _: ToJson<MessageDetails> = serde_json::to_string;
const _: FromJson<MessageDetails> = serde_json::from_value;
const _: fn([u8; 16], Option<Reply>) -> MessageDetails = MessageDetails::new;
const _: fn([u8; 16], Extras) -> MessageDetails = MessageDetails::with_extras;
const _: for<'a> fn(&MessageDetails, &'a str) -> &'a str = MessageDetails::caption;
const _: fn(&MessageDetails, &Body, &Besides) -> Vec<u8> = MessageDetails::encode_after;

some_fields! {
    MessageRef { mid: Mid, author: AccountId }
}
implements! { MessageRef: Copy + Debug + Ord + Hash + From<Identity> + Send + Sync }
const _: ToJson<MessageRef> = serde_json::to_string;
const _: FromJson<MessageRef> = serde_json::from_value;
const _: fn(AccountId, Mid) -> MessageRef = MessageRef::new;
const _: fn(MessageRef, RoomId) -> Identity = MessageRef::in_room;

some_fields! {
    MessageUpdate { message: Identity, annotations: Annotations, cause: Option<UpdateCause> }
}
implements! { MessageUpdate: Clone + Debug + Eq + Hash + Tell + Send + Sync }
const _: ToJson<MessageUpdate> = serde_json::to_string;
const _: FromJson<MessageUpdate> = serde_json::from_value;
const _: fn(Identity, Annotations) -> MessageUpdate = MessageUpdate::new;

some_fields! {
    Reaction { emoji: String, users: Vec<(AccountId, String)> }
}
implements! { Reaction: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<Reaction> = serde_json::to_string;
const _: FromJson<Reaction> = serde_json::from_value;
const _: fn(&str, Vec<(AccountId, &'static str)>) -> Reaction = Reaction::new;
const _: fn(&Reaction) -> usize = Reaction::count;
const _: fn(&Reaction, AccountId) -> bool = Reaction::includes;

some_fields! {
    Reply { parent: MessageRef, root: MessageRef }
}
implements! { Reply: Copy + Debug + Eq + Hash + Send + Sync }
const _: ToJson<Reply> = serde_json::to_string;
const _: FromJson<Reply> = serde_json::from_value;
const _: fn(MessageRef, Option<Reply>) -> Reply = Reply::to;

some_fields! {
    UpdateCause { account: AccountId, nick: String, mid: Mid, time_ms: u64, action: MessageAction }
}
implements! { UpdateCause: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<UpdateCause> = serde_json::to_string;
const _: FromJson<UpdateCause> = serde_json::from_value;

some_fields! {
    Problem { code: String, server: String, summary: String, action: String }
}
implements! { Problem: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<Problem> = serde_json::to_string;
const _: FromJson<Problem> = serde_json::from_value;
const _: fn(&str, &str, &str, &str) -> Problem = Problem::new;
const _: fn(&'static [Problem]) -> Vec<Problem> = Problem::merge;

some_fields! {
    Subscription { endpoint: String, p256dh: Vec<u8>, auth: Vec<u8> }
}
implements! { Subscription: Clone + Debug + Eq + Hash + Send + Sync }
const _: ToJson<Subscription> = serde_json::to_string;
const _: FromJson<Subscription> = serde_json::from_value;
const _: fn(String, Vec<u8>, Vec<u8>) -> Subscription = Subscription::new;

const _: fn(&Vector) -> Vector = Vector::without_imports;

some_variants! {
    RefusalCode {
        Forbidden,
        Expired,
        Deleted,
        Invalid,
        Incomplete,
        NoSpace,
        Unavailable,
    }
}
implements! { RefusalCode: Copy + Debug + Eq + Hash + Send + Sync }
const _: ToJson<RefusalCode> = serde_json::to_string;
const _: FromJson<RefusalCode> = serde_json::from_value;

fields! {
    TransferRefusal { code: RefusalCode, reason: String }
}
implements! { TransferRefusal: Clone + Debug + Eq + Hash + Display + Send + Sync }
const _: ToJson<TransferRefusal> = serde_json::to_string;
const _: FromJson<TransferRefusal> = serde_json::from_value;
const _: fn(RefusalCode, String) -> TransferRefusal = TransferRefusal::new;

const _: fn(&Endpoint, SocketAddr, Duration) = |this, address, limit| {
    resolves_to::<Result<_, DialError>>(Endpoint::dial_peer_for_transfers(this, address, limit))
};
const _: fn(&Endpoint, Handle) = Endpoint::run_transfers_on;
const _: fn(&Endpoint, SocketAddr) -> std::io::Result<()> = Endpoint::probe;
const _: fn(&Endpoint, SocketAddr, Duration) -> std::io::Result<()> = Endpoint::probe_unless_recent;

const _: fn(Fingerprint) -> Result<Trust, CredentialsError> = Trust::for_enrolment;
const _: fn(Fingerprint) -> Result<Trust, CredentialsError> = Trust::for_adoption;
const _: fn(Fingerprint) -> Result<Trust, CredentialsError> = Trust::for_transfers;

const _: [Why; 2] = [Why::RoomFull, Why::WrongKey];
