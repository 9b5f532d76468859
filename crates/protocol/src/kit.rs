//! Helpers for tests and simulations.

use std::time::Duration;

use serde::de::DeserializeOwned;

use crate::features::Feature;
use crate::types::event::Event;
use crate::types::id::{AccountId, Mid, RequestId, RoomId, ServerName};
use crate::types::time::{Hlc, Now, Time};
use crate::wire::framing::LENGTH_BYTES;
use crate::wire::session::{RawRequest, Request};
use crate::wire::{Raw, Wire};

/// The initial wall-clock time, in Unix milliseconds.
pub const WALL_MS: u64 = 1_700_000_000_000;

/// The initial time.
pub const START: Now = Now { time: Time::from_micros(1_000_000), wall_ms: WALL_MS };

/// Advances `now` by `time`.
pub fn later(now: Now, time: Duration) -> Now {
    let wall_ms = now.wall_ms.saturating_add(time.as_millis() as u64);
    Now { time: now.time + time, wall_ms }
}

/// The name of server `n`: `s1`, `s2` and so on.
pub fn nth_name(n: u8) -> ServerName {
    let Ok(server_name) = ServerName::new(format!("s{n}")) else { unreachable!("s{n} is a name") };
    server_name
}

/// An event of a kind that no version knows. It is the first of its log, at the initial time.
pub fn unknown_event() -> Event {
    Event {
        seq: 1,
        hlc: Hlc::at_ms(WALL_MS),
        wall_ms: WALL_MS,
        room: RoomId::new(7),
        actor: AccountId::new(8),
        mid: Mid::new(9),
        kind: 60_000,
        body: Vec::new(),
    }
}

/// Builds a feature request with the idempotency id `mid`.
pub fn feature_request<F: Feature>(request: RequestId, mid: Mid, feature: &F) -> Request {
    let payload = crate::types::to_bytes(feature);
    Request::Feature(RawRequest { request, mid, number: F::NUMBER, what: payload })
}

/// Decodes a client's request to a feature.
pub fn read<ClientRequest: DeserializeOwned>(Raw(payload): &Raw) -> ClientRequest {
    let Ok(legacy_request) = postcard::from_bytes(payload) else {
        unreachable!("clients ask what can be read")
    };
    legacy_request
}

/// The size of a frame on the wire: its length prefix, kind and body.
pub fn wire_bytes(frame: &impl Wire) -> usize {
    let mut body = Vec::new();
    frame.encode_body(&mut body);
    LENGTH_BYTES + 1 + body.len()
}
