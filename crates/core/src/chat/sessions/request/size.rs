//! Request size limits, and the memory that a queued request uses.
//!
//! They are checked on arrival, before the request is queued.

use chatty_protocol::features::unread;

use crate::chat::features::{TextField, feature};
use crate::text;
use crate::types::event::TEXT_BYTES_MAX;
use crate::types::translatable::Text;
use crate::wire::session::{Request, Target};

/// The maximum size of a feature request in bytes, enough for some names and a topic.
const FEATURE_BYTES_MAX: usize = 4096;

/// The size of a request in memory, in bytes.
pub(crate) fn bytes(request: &Request) -> usize {
    let heap_bytes = match unread(request) {
        Some(payload) => payload.len(),
        None => {
            with_texts(request, |texts| texts.iter().map(|text| text.text.len()).sum::<usize>())
        }
    };
    size_of::<Request>() + heap_bytes
}

/// The error message for a request that is too long, if it is.
pub(crate) fn too_long(request: &Request) -> Option<Text> {
    field_too_long(request).or_else(|| payload_too_long(request))
}

/// The error message for the first text field that exceeds its own limit.
fn field_too_long(request: &Request) -> Option<Text> {
    with_texts(request, |fields| {
        let TextField { what: label, text, max } =
            fields.iter().find(|field| field.text.len() > field.max)?;
        Some(text!(
            "field-too-long",
            "the {label} is {length} bytes long; the limit is {max}",
            label,
            length = text.len(),
            max
        ))
    })
}

/// The error message for a feature request that is too long as a whole.
fn payload_too_long(request: &Request) -> Option<Text> {
    let Request::Feature(feature_request) = request else { return None };
    let bytes = feature_request.what.len();
    if bytes <= FEATURE_BYTES_MAX {
        return None;
    }

    // A message has its own limit, and the other fields of a reply or an edit have fixed sizes.
    let has_message =
        with_texts(request, |fields| fields.iter().any(|field| field.max == TEXT_BYTES_MAX));
    if has_message || feature(request).is_some_and(|handler| handler.has_bounded_list()) {
        return None;
    }

    Some(text!(
        "request-too-long",
        "the request is {length} bytes long; the limit is {max}",
        length = bytes,
        max = FEATURE_BYTES_MAX
    ))
}

/// Calls `look` with a request's text fields. They can't be returned, because they may borrow from
/// a handler that is decoded here.
fn with_texts<R>(request: &Request, look: impl FnOnce(&[TextField<'_>]) -> R) -> R {
    match request {
        Request::Send(send) => {
            let text = TextField { what: "text", text: &send.text, max: TEXT_BYTES_MAX };
            match &send.to {
                Target::Room(name) | Target::Nick(name) => look(&[TextField::name(name), text]),
                Target::Account(_) => look(&[text]),
            }
        }
        request => match feature(request) {
            Some(handler) => look(&handler.texts()),
            None => look(&[]),
        },
    }
}
