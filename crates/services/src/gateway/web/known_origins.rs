//! The web origins of the roster's members, and of recently removed ones.
//!
//! Each server knows its own from its configuration, and passes on all that it has learned. So the
//! origin of a server that is down stays known, even to servers that join meanwhile.

use std::cmp::Reverse;

use chatty_core::id::ServerId;
use chatty_core::types::roster::MEMBERS_MAX;
use chatty_runtime::links::Announced;
use serde::{Deserialize, Serialize};

use crate::config::parse_origin;

/// For this many days, the web app that a browser cached from a removed server may still connect.
/// After that the name or address may belong to someone else.
const REMOVED_DAYS: u64 = 90;
/// The maximum number of servers that are remembered.
const RECORDS_MAX: usize = 2 * MEMBERS_MAX;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct KnownOrigins {
    servers: Vec<Record>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    /// The ID of the server that this record is about.
    disk: ServerId,
    /// `None` if the server does not serve the web app.
    origin: Option<String>,
    /// The origin that leads to this server alone, if it shares `origin` with other servers.
    #[serde(default)]
    direct: Option<String>,
    /// The last day on which the server was seen in the roster, counted from 1970.
    member_on: u64,
}

impl Record {
    /// Origins end up in a response header, so those from other servers must be checked.
    fn has_valid_origins(&self) -> bool {
        let mut origins = self.origin.iter().chain(&self.direct);
        origins.all(|origin| parse_origin(origin).as_ref() == Ok(origin))
    }
}

impl KnownOrigins {
    /// Records what a server says about itself.
    pub(super) fn set(&mut self, disk: ServerId, origin: Option<String>) {
        match self.servers.iter_mut().find(|known| known.disk == disk) {
            Some(known) => known.origin = origin,
            None => self.servers.push(Record { disk, origin, direct: None, member_on: 0 }),
        }
    }

    /// Adds a server's direct origin, after [`Self::set`].
    pub(super) fn set_direct(&mut self, disk: ServerId, direct: Option<String>) {
        if let Some(known) = self.servers.iter_mut().find(|known| known.disk == disk) {
            known.direct = direct;
        }
    }

    pub(super) fn direct_of(&self, disk: ServerId) -> Option<String> {
        self.servers.iter().find(|known| known.disk == disk)?.direct.clone()
    }

    /// Adds what a linked server knows. Only a server itself can correct its origin.
    pub(super) fn merge(&mut self, peer: Announced<Self>) {
        let Some(announced) = peer.document else { return };
        for record in announced.servers.into_iter().take(RECORDS_MAX) {
            if !record.has_valid_origins() {
                continue;
            }

            let Some(known) = self.servers.iter_mut().find(|known| known.disk == record.disk)
            else {
                self.servers.push(record);
                continue;
            };

            known.member_on = known.member_on.max(record.member_on);
            if record.disk == peer.disk {
                known.origin = record.origin;
                known.direct = record.direct;
            }
        }
    }

    /// Forgets the servers that were removed long ago.
    pub(super) fn expire(&mut self, today: u64, is_member: impl Fn(ServerId) -> bool) {
        for record in self.servers.iter_mut().filter(|record| is_member(record.disk)) {
            record.member_on = today;
        }
        self.servers.retain(|record| today.saturating_sub(record.member_on) <= REMOVED_DAYS);

        // If there are too many, keep the members, and then the most recently removed servers.
        self.servers.sort_by_key(|server| {
            (!is_member(server.disk), Reverse(server.member_on), server.disk)
        });
        self.servers.truncate(RECORDS_MAX);
    }

    /// A server's origin. `None` means that the server is unknown, and `Some(None)` that it does
    /// not serve the web app.
    pub(super) fn of(&self, disk: ServerId) -> Option<Option<String>> {
        self.servers.iter().find(|known| known.disk == disk).map(|known| known.origin.clone())
    }

    /// All known origins, including the direct ones.
    pub(super) fn all(&self) -> impl Iterator<Item = &str> {
        self.servers
            .iter()
            .flat_map(|known| [&known.origin, &known.direct])
            .filter_map(Option::as_deref)
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::id::ServerName;

    use super::*;

    fn from(sender: u128, origins: &[(u128, &str)]) -> Announced<KnownOrigins> {
        let mut known = KnownOrigins::default();
        for (disk, origin) in origins {
            known.set(ServerId::new(*disk), Some((*origin).to_owned()));
        }
        let name = ServerName::new("peer").unwrap();
        Announced { name, disk: ServerId::new(sender), document: Some(known) }
    }

    #[test]
    fn only_a_server_itself_corrects_its_origin() {
        let mut known = KnownOrigins::default();
        known.merge(from(1, &[(1, "https://a"), (2, "https://b"), (3, "https://c;script-src")]));
        known.merge(from(2, &[(1, "https://stale"), (2, "https://moved")]));
        assert_eq!(known.all().collect::<Vec<_>>(), ["https://a", "https://moved"]);
    }

    #[test]
    fn a_removed_server_is_forgotten_after_ninety_days() {
        let mut known = KnownOrigins::default();
        known.merge(from(1, &[(1, "https://stays"), (2, "https://removed")]));
        known.expire(1000, |_| true);
        let mut on = |day| {
            known.expire(day, |disk| disk == ServerId::new(1));
            known.all().collect::<Vec<_>>().join(" ")
        };
        assert_eq!([on(1090), on(1091)], ["https://stays https://removed", "https://stays"]);
    }
}
