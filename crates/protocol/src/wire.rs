//! The wire formats between servers, and between a server and its clients. Their meaning is decided
//! elsewhere.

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
