//! The traits that tie a request to the type of its response, so that the compiler checks what a
//! caller expects.
//!
//! A server answers a request with one or more [`Item`]s. The first release's responses, such as
//! [`Page`], each have their own variant of `Item`. Every later response is a numbered update,
//! which travels as a [`RawUpdate`] in `Item::Fact`. [`Response`] extracts a value from either
//! form.
//!
//! The `#[request]` macro implements [`Query`] and [`AlsoAnsweredBy`] from a request's declaration.

use super::{Feature, FeatureUpdate};
use crate::wire::session::{
    Item, Named, Page, Participants, RawUpdate, RoomList, RoomOpened, Status, TopicIs,
};

/// A request that is answered with data. Its declaration names the type of the response, as in
/// `#[request(…, response = WebhookList)]`.
///
/// ```
/// use chatty_protocol::features::Query;
/// use chatty_protocol::features::room::webhooks::{ListWebhooks, WebhookList};
///
/// let _: Option<WebhookList> = ListWebhooks::response_among(&[]);
/// ```
///
/// Expecting another type doesn't compile:
///
/// ```compile_fail,E0308
/// use chatty_protocol::features::Query;
/// use chatty_protocol::features::room::webhooks::{CreatedWebhook, ListWebhooks};
///
/// let _: Option<CreatedWebhook> = ListWebhooks::response_among(&[]);
/// ```
pub trait Query: Feature {
    /// The type of the response. A long list comes as several responses.
    type Response: Response;

    /// Whether a response belongs to this request, and not to a concurrent one of the same type.
    ///
    /// Updates carry no request ID. Where two responses could be confused, the request's
    /// declaration supplies this method with `matches = …`. By default, every response matches.
    fn is_answered_by(&self, _response: &Self::Response) -> bool {
        true
    }

    /// Decodes an update as this request's response. Returns `None` if it has another type.
    fn response_in(update: &RawUpdate) -> Option<Self::Response> {
        Self::Response::from_update(update)
    }

    /// The first response among the items that a server has sent for one request.
    fn response_among<'a>(items: impl IntoIterator<Item = &'a Item>) -> Option<Self::Response> {
        items.into_iter().find_map(Self::Response::from_item)
    }
}

/// A request whose response may be accompanied by an update of type `T`. Its declaration says `also
/// = T`.
pub trait AlsoAnsweredBy<T: FeatureUpdate>: Query {
    /// The first update of type `T` among the items that a server has sent for one request.
    fn extra_among<'a>(items: impl IntoIterator<Item = &'a Item>) -> Option<T> {
        items.into_iter().find_map(T::from_item)
    }
}

/// A type that can answer a request: an update, or an item of the first release such as a [`Page`].
pub trait Response: Sized {
    /// Decodes an update, if it is of this type.
    fn from_update(update: &RawUpdate) -> Option<Self>;

    /// The content of an item, if it is of this type.
    fn from_item(item: &Item) -> Option<Self>;
}

impl<T: FeatureUpdate> Response for T {
    fn from_update(update: &RawUpdate) -> Option<Self> {
        T::read(update)
    }

    fn from_item(item: &Item) -> Option<Self> {
        let Item::Fact(update) = item else { return None };
        T::read(update)
    }
}

/// Implements [`Response`] for the types that have their own variant of [`Item`], and so never
/// arrive as an update. Each row is `Variant(Type)`.
macro_rules! items_as_responses {
    ($($variant:ident($response:ident),)*) => {$(
        impl Response for $response {
            fn from_update(_: &RawUpdate) -> Option<Self> {
                None
            }

            fn from_item(item: &Item) -> Option<Self> {
                let Item::$variant(response) = item else { return None };
                Some(Self::clone(response))
            }
        }
    )*};
}

items_as_responses! {
    Named(Named),
    Page(Page),
    Participants(Participants),
    RoomOpened(RoomOpened),
    Rooms(RoomList),
    Status(Status),
    TopicIs(TopicIs),
}
