//! The wire formats: what servers and clients send each other, and how it is encoded. The code that
//! acts on it is elsewhere.
//!
//! Everything travels in *frames*, each with a length, a *kind* number and a body. The frames that
//! can occur on one type of stream form a *family*, which is an enum that implements [`Wire`].
//!
//! - [`framing`]: the length prefix, which splits a stream into frames
//! - [`codec`]: the encoding of the kind and the body
//! - [`frame`]: the frames between servers
//! - [`membership`]: the bodies of the frames with which servers change the roster
//! - [`session`]: a client's requests, and the items that a server sends to it
//! - [`transfer`]: the frames that upload and download files

pub mod codec;
pub mod framing;
pub mod frame;
pub mod membership;
pub mod session;
pub mod transfer;

pub use codec::{DecodeError, FRAME_BYTES_MAX, Raw, Wire};
pub(crate) use codec::{Payload, wire};

#[cfg(test)]
mod tests {
    use chatty_reference::{Table, assert_current};

    use super::Wire;
    use super::frame::Frame;
    use super::session::{ErrorReason, Item, Request};
    use super::transfer::{TransferRequest, TransferResponse};
    use crate::types::event::Body;

    #[test]
    fn reference_lists_every_kind_of_frame() {
        // Checks that a generated table in `docs/reference/protocol.md` matches the doc comments of
        // a family's variants. The arguments are the table's name, the family and the columns.
        macro_rules! check {
            ($section:literal, $family:ty, $($column:literal),+) => {
                let mut table = Table::new(&["Kind", $($column),+]);
                for ((number, name), doc) in <$family>::KINDS.iter().zip(<$family>::DOCS) {
                    table.documented_row(&[&number.to_string(), &format!("`{name}`")], doc);
                }
                assert_current("protocol.md", $section, table);
            };
        }
        check!("requests", Request, "Request", "Meaning", "Response", "Cost");
        check!("items", Item, "Item", "Meaning");
        check!("events", Body, "Event", "Meaning");
        check!("transfer requests", TransferRequest, "Request", "Meaning", "Response");
        check!("transfer responses", TransferResponse, "Response", "Meaning");
        check!("frames", Frame, "Frame", "Meaning", "Stream");
    }

    #[test]
    fn reference_lists_every_error_code() {
        assert_current("errors.md", "errors", ErrorReason::table());
    }
}
