//! A server of the last release without majorities, as its clients see it.
//!
//! It is the current server behind a translator. Each side takes the other for the older release, and
//! the requests that came later are unknown.

use chatty_core::chat::features::Feature as _;
use chatty_core::chat::features::durability::{ResendRestriction, WatchRestriction};
use chatty_core::chat::features::majority::CheckMajority;
use chatty_core::session::{Item, MAJORITY_SINCE, Request, Welcome};

const OLDER_MINOR: u16 = MAJORITY_SINCE - 1;
/// The requests that the older release lacks.
const NEWER_REQUESTS: [u16; 3] =
    [CheckMajority::NUMBER, ResendRestriction::NUMBER, WatchRestriction::NUMBER];
/// No release has a request with this number.
const UNKNOWN_REQUEST: u16 = u16::MAX;

/// A request as the server behind the translator gets it.
pub(crate) fn translate_request(mut request: Request) -> Request {
    match &mut request {
        Request::Attach(attach) => attach.minor = OLDER_MINOR,
        Request::Feature(feature) if NEWER_REQUESTS.contains(&feature.number) => {
            feature.number = UNKNOWN_REQUEST;
        }
        _ => {}
    }
    request
}

/// An item as the client gets it.
pub(crate) fn translate_item(item: &Item) -> Item {
    match item {
        Item::Welcome(welcome) => Item::Welcome(Welcome { minor: OLDER_MINOR, ..welcome.clone() }),
        other => other.clone(),
    }
}
