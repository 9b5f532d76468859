//! Measures requests when they arrive, before they are queued.
//!
//! [`too_long`] enforces two kinds of limits. Each text field, such as a name or a topic, has a
//! limit that the request's handler declares. A feature request also has a limit on its whole
//! encoded body, which is called its payload.
//!
//! [`bytes`] gives the memory that a request takes up while it waits in its session's queue.

use chatty_protocol::features::unread;

use crate::chat::features::{TextField, feature};
use crate::text;
use crate::types::event::TEXT_BYTES_MAX;
use crate::types::translatable::Text;
use crate::wire::session::{Request, Target};

/// The maximum size of a feature request's payload in bytes, enough for some names and a topic.
const FEATURE_BYTES_MAX: usize = 4096;

/// The size of a request in memory, in bytes.
pub(crate) fn bytes(request: &Request) -> usize {
    // `unread` gives the payload of a request that stays encoded until its handler runs. In any
    // other request, only the texts are counted.
    let heap_bytes = match unread(request) {
        Some(payload) => payload.len(),
        None => with_text_fields(request, |fields| {
            fields.iter().map(|field| field.text.len()).sum::<usize>()
        }),
    };
    size_of::<Request>() + heap_bytes
}

/// The error message for a request that exceeds a limit, or `None` if it is within all of them.
pub(crate) fn too_long(request: &Request) -> Option<Text> {
    field_too_long(request).or_else(|| payload_too_long(request))
}

/// The error message for the first text field that exceeds its own limit.
fn field_too_long(request: &Request) -> Option<Text> {
    with_text_fields(request, |fields| {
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

/// The error message for a feature request whose payload exceeds its limit.
fn payload_too_long(request: &Request) -> Option<Text> {
    let Request::Feature(feature_request) = request else { return None };
    let payload_bytes = feature_request.what.len();
    if payload_bytes <= FEATURE_BYTES_MAX {
        return None;
    }

    // A request that carries the text of a message, such as a reply or an edit, is exempt. That
    // text is recognized by its limit, and the other fields have fixed sizes.
    let has_message =
        with_text_fields(request, |fields| fields.iter().any(|field| field.max == TEXT_BYTES_MAX));
    if has_message {
        return None;
    }

    let handler_limits_size = feature(request).is_some_and(|handler| handler.has_bounded_list());
    if handler_limits_size {
        return None;
    }

    Some(text!(
        "request-too-long",
        "the request is {length} bytes long; the limit is {max}",
        length = payload_bytes,
        max = FEATURE_BYTES_MAX
    ))
}

/// Calls `inspect` with a request's text fields, and returns its result. The fields themselves
/// can't be returned, because they may borrow from a feature request that is decoded here.
fn with_text_fields<R>(request: &Request, inspect: impl FnOnce(&[TextField<'_>]) -> R) -> R {
    match request {
        Request::Send(send) => {
            let text = TextField { what: "text", text: &send.text, max: TEXT_BYTES_MAX };
            match &send.to {
                Target::Room(name) | Target::Nick(name) => inspect(&[TextField::name(name), text]),
                Target::Account(_) => inspect(&[text]),
            }
        }
        request => match feature(request) {
            Some(handler) => inspect(&handler.texts()),
            None => inspect(&[]),
        },
    }
}
