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
    let more = match unread(request) {
        Some(payload) => payload.len(),
        None => {
            with_texts(request, |texts| texts.iter().map(|text| text.text.len()).sum::<usize>())
        }
    };
    size_of::<Request>() + more
}

/// The error message for a request that is too long, if it is.
pub(crate) fn too_long(request: &Request) -> Option<Text> {
    let text = with_texts(request, |texts| {
        let TextField { what: label, text, max } =
            texts.iter().find(|text| text.text.len() > text.max)?;
        Some(text!(
            "field-too-long",
            "the {label} is {length} bytes long; the limit is {max}",
            label,
            length = text.len(),
            max
        ))
    });

    let has_message = || with_texts(request, |texts| texts.iter().any(|t| t.max == TEXT_BYTES_MAX));
    let has_list = || feature(request).is_some_and(|handler| handler.has_bounded_list());
    text.or_else(|| match request {
        // The other fields of a reply or an edit have fixed sizes.
        Request::Feature(feature_request)
            if feature_request.what.len() > FEATURE_BYTES_MAX && !has_message() && !has_list() =>
        {
            let bytes = feature_request.what.len();
            Some(text!(
                "request-too-long",
                "the request is {length} bytes long; the limit is {max}",
                length = bytes,
                max = FEATURE_BYTES_MAX
            ))
        }
        _ => None,
    })
}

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
