//! Sample frames of file transfers.

use std::collections::BTreeSet;

use chatty_core::event::Identity;
use chatty_core::id::Mid;
use chatty_core::token::TokenKey;
use chatty_core::types::file::{FileState, Part};
use chatty_core::types::file_ticket::{Bearer, FileTicket};
use chatty_core::wire::transfer::{
    PartData, RefusalCode, TransferRefusal, TransferRequest, TransferResponse, TransferStatus,
};

use super::{Kind, account, number_of, numbered, numbers, room};
use crate::decode::TICKET_KEY;

const PARTS: [Part; 3] = [Part::Hashes, Part::Thumbnail, Part::Piece(0)];

pub(super) fn message() -> Identity {
    Identity { room: room(), account: account(), mid: Mid::at(5, 6) }
}

pub(super) fn values() -> Vec<Kind> {
    let ticket = FileTicket::new(Bearer::User(account(), None), message(), 5);
    let data = |part| PartData { part, bytes: b"hello".to_vec() };
    let mut requests = vec![
        TransferRequest::Open(ticket.seal(&TokenKey::new(TICKET_KEY))),
        TransferRequest::Get(Part::Piece(1)),
        TransferRequest::Poll(()),
    ];
    requests.extend(PARTS.map(data).map(TransferRequest::Put));
    let status = TransferStatus { missing: PARTS.to_vec(), state: FileState::Stored, replicas: 1 };
    let responses = vec![
        TransferResponse::Status(status),
        TransferResponse::Data(data(Part::Piece(0))),
        TransferResponse::Refused(TransferRefusal::new(RefusalCode::Deleted, "gone")),
    ];
    [numbered(requests), numbered(responses)].concat()
}

pub(super) fn known() -> BTreeSet<String> {
    &numbers::<TransferRequest>() | &numbers::<TransferResponse>()
}

/// An input is a request or a response.
pub(super) fn of(bytes: &[u8]) -> BTreeSet<String> {
    &number_of::<TransferRequest>(bytes) | &number_of::<TransferResponse>(bytes)
}
