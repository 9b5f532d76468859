//! How long a request may be, and what it costs in memory while it waits.
//!
//! Checked on arrival, before anything of a request is kept.

use crate::chat::features::{Text, feature, unread};
use crate::types::event::TEXT_BYTES_MAX;
use crate::wire::session::{Request, Target};

/// The most bytes that a feature's request may have: some names and a topic.
const ASKED_BYTES_MAX: usize = 4096;

/// Bytes of a request in memory.
pub(super) fn bytes(request: &Request) -> usize {
    let more = match unread(request) {
        Some(what) => what.len(),
        None => {
            with_texts(request, |texts| texts.iter().map(|text| text.text.len()).sum::<usize>())
        }
    };
    size_of::<Request>() + more
}

/// What is too long in a request, in words; nothing in most.
pub(super) fn too_long(request: &Request) -> Option<String> {
    let text = with_texts(request, |texts| {
        let Text { what, text, max } = texts.iter().find(|text| text.text.len() > text.max)?;
        Some(format!("the {what} is {} bytes long; the limit is {max}", text.len()))
    });
    text.or_else(|| match request {
        Request::Feature(asked) if asked.what.len() > ASKED_BYTES_MAX => {
            let bytes = asked.what.len();
            Some(format!("the request is {bytes} bytes long; the limit is {ASKED_BYTES_MAX}"))
        }
        _ => None,
    })
}

fn with_texts<R>(request: &Request, look: impl FnOnce(&[Text<'_>]) -> R) -> R {
    match request {
        Request::Send(send) => {
            let text = Text { what: "text", text: &send.text, max: TEXT_BYTES_MAX };
            match &send.to {
                Target::Room(name) | Target::Nick(name) => look(&[Text::name(name), text]),
                Target::Account(_) => look(&[text]),
            }
        }
        request => match feature(request) {
            Some(ask) => look(&ask.texts()),
            None => look(&[]),
        },
    }
}
