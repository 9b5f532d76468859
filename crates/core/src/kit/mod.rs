//! Shared helpers for tests and simulations. No released program includes them.

mod disk;
mod server;
mod servers;

use std::time::Duration;

use serde::de::DeserializeOwned;

use crate::chat::features::{Feature, feature};
use crate::config::{Config, Feeds, InitialPush, Limits, Mesh, ServerIdentity, Timing};
use crate::io::{PasswordDone, PasswordWork, Peer, Standing};
use crate::store::{Batch, Committed, Entry, Outcome};
use crate::types::event::{Event, Retention};
use crate::types::id::{AccountId, ClusterId, Mid, Origin, RequestId, RoomId, ServerId, Slot};
use crate::types::secret::Secret;
use crate::types::time::{Hlc, Now, Time};
use crate::types::token::TokenKey;
use crate::wire::frame::SERVER_MINOR;
use crate::wire::framing::LENGTH_BYTES;
use crate::wire::session::{Asked, Request, ServerAddr};
use crate::wire::{Raw, Wire};

pub use disk::{Disk, InterceptedDisk};
pub use server::{Fsync, Server};
pub use servers::{DeliveredItem, Servers};

/// The initial wall-clock time, in Unix milliseconds.
pub const WALL_MS: u64 = 1_700_000_000_000;
pub(crate) const START: Now = Now { time: Time::from_micros(1_000_000), wall_ms: WALL_MS };

/// Advances `now` by `time`.
pub(crate) fn later(now: Now, time: Duration) -> Now {
    let wall_ms = now.wall_ms.saturating_add(time.as_millis() as u64);
    Now { time: now.time + time, wall_ms }
}

/// The name of server `n`: `s1`, `s2` and so on.
pub fn slot(n: u8) -> Slot {
    let Ok(server_name) = Slot::new(format!("s{n}")) else { unreachable!("s{n} is a name") };
    server_name
}

fn addr(n: u8) -> String {
    format!("s{n}:1")
}

/// The default configuration for the first run of server `n` in a cluster of `servers`.
pub fn config(n: u8, servers: u8) -> Config {
    let Peer { slot: name, generation, server, origin, .. } = peer(n);
    Config {
        me: ServerIdentity {
            cluster: ClusterId::new(1),
            slot: name,
            generation,
            server,
            origin,
            prev: None,
            addr: addr(n),
        },
        servers: (1..=servers).map(|n| ServerAddr { name: slot(n), addr: addr(n) }).collect(),
        token_key: TokenKey::new([1; 32]),
        feeds: Feeds::DEFAULT,
        mesh: Mesh { start: InitialPush::Pruned, ..Mesh::default() },
        timing: Timing::default(),
        limits: Limits::default(),
        retention: Retention::default(),
    }
}

/// Server `n` as the others see it, in its first run.
pub fn peer(n: u8) -> Peer {
    Peer {
        slot: slot(n),
        generation: 0,
        server: ServerId::new(n.into()),
        origin: Origin::at(WALL_MS, n.into()),
        standing: Standing::Sound,
        minor: SERVER_MINOR,
    }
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
    Request::Feature(Asked { request, mid, number: F::NUMBER, what: payload })
}

/// Removes the trailing bytes that a request's feature does not read. A request that the feature
/// cannot decode is unchanged.
pub fn trim_request(feature_request: &Asked) -> Request {
    let upto = |end: usize| {
        let payload = feature_request.what[..end].to_vec();
        Request::Feature(Asked { what: payload, ..*feature_request })
    };
    let all = feature_request.what.len();
    (0..=all).map(upto).find(|cut| feature(cut).is_some()).unwrap_or_else(|| upto(all))
}

/// Decodes a client's request to a feature.
pub fn read<Ask: DeserializeOwned>(Raw(payload): &Raw) -> Ask {
    let Ok(legacy_request) = postcard::from_bytes(payload) else {
        unreachable!("clients ask what can be read")
    };
    legacy_request
}

/// A synchronous, deterministic stand-in for the server's password thread.
pub fn password(work: &PasswordWork) -> PasswordDone {
    let hash = |password: &Secret| blake3::hash(password.reveal().as_bytes()).to_hex().to_string();
    match work {
        PasswordWork::Hash(new) => PasswordDone::Hashed(hash(new)),
        PasswordWork::Check { given, hashes } => {
            let index = hashes.iter().position(|known| *known == hash(given));
            index.map_or(PasswordDone::Wrong, PasswordDone::Matched)
        }
        PasswordWork::Change { given, hash: known, new } => {
            if *known == hash(given) {
                PasswordDone::Hashed(hash(new))
            } else {
                PasswordDone::Wrong
            }
        }
    }
}

/// The result of committing a batch to an empty disk.
pub fn commit_to_empty_disk(batch: &Batch) -> Committed {
    let outcome = |entry: &Entry| match entry.event.identity() {
        Some(_) => Outcome::New,
        None => Outcome::NoMessage,
    };
    Committed { outcomes: batch.entries.iter().map(outcome).collect(), ..Committed::default() }
}

/// The size of a frame on the wire: its length prefix, kind and body.
pub fn wire_bytes(frame: &impl Wire) -> usize {
    let mut body = Vec::new();
    frame.encode_body(&mut body);
    LENGTH_BYTES + 1 + body.len()
}

/// A roster of this many servers, of which the fourth is at a site.
#[cfg(test)]
pub(crate) fn roster_with_site(count: u8) -> std::sync::Arc<crate::types::roster::StoredRoster> {
    use crate::types::roster::{ClusterView, Member, Roster, RosterKey, Stage, StoredRoster};
    use crate::types::site::Site;

    let member = |n| Member {
        name: slot(n),
        generation: 0,
        disk: peer(n).server,
        stage: Stage::Full,
        first_address: format!("s{n}:1"),
    };
    let mut roster = Roster::first((1..=count).map(member).collect(), None);
    roster.voters.remove(&slot(4));
    let mut view = ClusterView::of(roster);
    view.set_site(
        peer(4).server,
        Some(&Site { name: Slot::new("ship").unwrap(), is_voter: false }),
        0,
    );
    std::sync::Arc::new(StoredRoster::new(RosterKey::derive(b"key"), view))
}
