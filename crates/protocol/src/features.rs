//! The declarations of features: the requests that users can make, and the updates that they receive.
//!
//! A request is a type with the attribute `#[request(NUMBER, EFFECT)]`, and an update one with `#[update(NUMBER)]`. A
//! number is never reused. A request that is answered with data also declares its `response`: see [`Query`].
//! The core has a handler for each request, in a file of the same name.
//!
//! Messages and requests about the session or server (attach, ping) are not features. They are in [`crate::wire`].

pub mod account;
pub mod admin;
pub mod app_views;
pub mod apps;
pub mod call;
pub mod members;
pub mod moderation;
pub mod profiles;
pub mod room;
pub mod timeline;
pub mod durability;
pub mod invite;
pub mod majority;
pub mod refusal_detail;
pub mod text_code;
pub mod cause;
#[doc(hidden)]
pub mod fixed_texts;
pub mod user_ref;
mod legacy;
mod response;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::types::to_bytes;
use crate::wire::session::{Item, RawUpdate};

pub use account::nick::Nick;
pub use legacy::{LegacyRequest, request_id, unread};
pub use members::who::Who;
pub use moderation::kick::Kick;
pub use moderation::roles::Role;
pub use response::{AlsoAnsweredBy, Query, Response};
pub use room::directory::ListRooms;
pub use room::open::{Close, Open};
pub use room::set_retention::Keep;
pub use room::topic::{Topic, TopicLine};
pub use timeline::history::History;
pub use timeline::mark_read::Mark;

/// A type that is declared with `#[request]` or `#[update]`.
pub trait Numbered {
    /// The number.
    const WIRE_NUMBER: u16;
}

/// A request that clients send by number. A change that is retried after a failover is applied
/// once.
pub trait Feature: Numbered + Serialize + DeserializeOwned {
    /// Its number in [`RawRequest`](crate::wire::session::RawRequest).
    const NUMBER: u16 = Self::WIRE_NUMBER;
    /// Whether it reads or changes state.
    const EFFECT: Effect;
    /// Whether a client sends it only after its earlier messages, because it may refer to one.
    const FOLLOWS_MESSAGES: bool = false;
}

/// An update that a feature sends to clients.
pub trait FeatureUpdate: Numbered + Serialize + DeserializeOwned {
    /// Its number in [`RawUpdate`].
    const NUMBER: u16 = Self::WIRE_NUMBER;

    /// Encodes it for the wire.
    fn to_raw(&self) -> RawUpdate {
        RawUpdate { number: Self::NUMBER, what: to_bytes(self) }
    }

    /// Encodes it as the item that a server sends.
    fn to_item(&self) -> Item {
        Item::Fact(self.to_raw())
    }

    #[doc(hidden)]
    fn to_fact(&self) -> RawUpdate {
        self.to_raw()
    }

    /// Decodes it, or returns `None` for another update. Trailing fields from newer servers are
    /// ignored.
    fn read(update: &RawUpdate) -> Option<Self> {
        if update.number != Self::NUMBER {
            return None;
        }
        postcard::take_from_bytes(&update.what).ok().map(|(decoded, _)| decoded)
    }
}

#[doc(hidden)]
pub use FeatureUpdate as Tell;

/// Whether the server has to recognize a retry of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Effect {
    /// The server executes every retry. The request only reads, or is harmless to repeat.
    Reads,
    /// The request changes state, and carries an ID so that a retry takes effect only once.
    Changes,
}

macro_rules! effect {
    ($($request:ty),*) => {
        /// Whether the request with this number changes state.
        #[doc(hidden)]
        #[deny(unreachable_patterns, reason = "two requests have the same number")]
        pub const fn effect(number: u16) -> Effect {
            match number {
                $(<$request>::NUMBER => <$request>::EFFECT,)*
                History::NUMBER | Who::NUMBER => Effect::Reads,
                _ => Effect::Changes,
            }
        }
    };
}
with_requests!(effect);

#[cfg(test)]
mod tests;
