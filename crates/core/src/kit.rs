//! Shared helpers for tests and simulations. No released program includes them.

mod server;
mod servers;

pub use chatty_replication::kit::*;

use crate::chat::features::feature;
use crate::wire::session::{RawRequest, Request};

pub use server::{Fsync, Server};
pub use servers::{DeliveredItem, Servers};

/// Removes the trailing bytes that a request's feature does not read. A request that the feature
/// cannot decode is unchanged.
pub fn trim_request(feature_request: &RawRequest) -> Request {
    let upto = |end: usize| {
        let payload = feature_request.what[..end].to_vec();
        Request::Feature(RawRequest { what: payload, ..*feature_request })
    };
    let all = feature_request.what.len();
    (0..=all).map(upto).find(|cut| feature(cut).is_some()).unwrap_or_else(|| upto(all))
}

/// A roster of this many servers, of which the fourth is at a site.
#[cfg(test)]
pub(crate) fn roster_with_site(count: u8) -> std::sync::Arc<crate::types::roster::StoredRoster> {
    use crate::types::id::ServerName;
    use crate::types::roster::{ClusterView, Member, Roster, RosterKey, Stage, StoredRoster};
    use crate::types::site::Site;

    let member = |n| Member {
        name: nth_name(n),
        generation: 0,
        disk: peer(n).server,
        stage: Stage::Full,
        first_address: format!("s{n}:1"),
    };
    let mut roster = Roster::first((1..=count).map(member).collect(), None);
    roster.voters.remove(&nth_name(4));
    let mut view = ClusterView::of(roster);
    view.set_site(
        peer(4).server,
        Some(&Site { name: ServerName::new("ship").unwrap(), is_voter: false }),
        0,
    );
    std::sync::Arc::new(StoredRoster::new(RosterKey::derive(b"key"), view))
}

/// A value with some fields replaced, as in `with!(search, limit = 2)`. Struct update syntax is not allowed for
/// `#[non_exhaustive]` types.
#[cfg(test)]
macro_rules! with {
    (@value $field:ident) => { $field };
    (@value $field:ident $value:expr) => { $value };
    ($base:expr, $($field:ident $(= $value:expr)?),+ $(,)?) => {{
        let mut changed = $base;
        $(changed.$field = with!(@value $field $($value)?);)+
        changed
    }};
}
#[cfg(test)]
pub(crate) use with;
