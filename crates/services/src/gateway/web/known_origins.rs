//! Remembers the web origins of the roster's members, and of recently removed servers. A web
//! origin is the address of a server's web app, such as `https://s1.example.org`. `site.rs` keeps
//! this table on disk, and uses it to decide which origins may connect and which to tell browsers.
//!
//! Each server knows its own origin, and announces its whole table to the servers that it is linked
//! to. So the origin of a server that is down stays known, even to servers that join meanwhile.
//!
//! A server is identified by the ID of its disk.

use std::cmp::Reverse;

use chatty_core::id::ServerId;
use chatty_core::types::roster::MEMBERS_MAX;
use chatty_runtime::links::Announced;
use serde::{Deserialize, Serialize};

use crate::config::parse_origin;

/// For this many days, the web app that a browser cached from a removed server may still connect.
/// After that, the server's host name or IP address may belong to someone else.
const REMOVED_DAYS: u64 = 90;
/// The maximum number of servers that are remembered.
const RECORDS_MAX: usize = 2 * MEMBERS_MAX;

/// The origins of all the servers that this server has heard of, including its own.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct KnownOrigins {
    servers: Vec<Record>,
}

/// What is known about one server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Record {
    /// The ID of the server that this record is about.
    disk: ServerId,
    /// The origin at which users open the server. `None` if it does not serve the web app.
    origin: Option<String>,
    /// The origin that leads to this server alone, if it shares `origin` with other servers.
    #[serde(default)]
    direct: Option<String>,
    /// The last day on which the server was seen in the roster, in days since 1970.
    member_on: u64,
}

impl Record {
    /// Whether the origins are well-formed, so that parsing them changes nothing. They end up in
    /// the `Content-Security-Policy` header, so those from other servers must be checked.
    fn has_valid_origins(&self) -> bool {
        let mut origins = self.origin.iter().chain(&self.direct);
        origins.all(|origin| parse_origin(origin).as_ref() == Ok(origin))
    }
}

impl KnownOrigins {
    fn record(&self, disk: ServerId) -> Option<&Record> {
        self.servers.iter().find(|record| record.disk == disk)
    }

    fn record_mut(&mut self, disk: ServerId) -> Option<&mut Record> {
        self.servers.iter_mut().find(|record| record.disk == disk)
    }

    /// Sets a server's origin, and adds the server if it is unknown. The next call to
    /// [`Self::expire`] records the day on which a new server is a member.
    pub(super) fn set_origin(&mut self, disk: ServerId, origin: Option<String>) {
        match self.record_mut(disk) {
            Some(record) => record.origin = origin,
            None => self.servers.push(Record { disk, origin, direct: None, member_on: 0 }),
        }
    }

    /// Sets a server's direct origin, which leads to that server alone. This does nothing for an
    /// unknown server, so call [`Self::set_origin`] first.
    pub(super) fn set_direct(&mut self, disk: ServerId, direct: Option<String>) {
        if let Some(record) = self.record_mut(disk) {
            record.direct = direct;
        }
    }

    /// A server's direct origin. `None` if it has none, or if the server is unknown.
    pub(super) fn direct_of(&self, disk: ServerId) -> Option<String> {
        self.record(disk)?.direct.clone()
    }

    /// Adds the table that a linked server has announced. That peer can introduce any unknown
    /// server, but the only known origins that it can change are its own.
    pub(super) fn merge(&mut self, peer: Announced<Self>) {
        let Some(peer_table) = peer.document else { return };
        for announced in peer_table.servers.into_iter().take(RECORDS_MAX) {
            if !announced.has_valid_origins() {
                continue;
            }

            let Some(known) = self.record_mut(announced.disk) else {
                self.servers.push(announced);
                continue;
            };

            known.member_on = known.member_on.max(announced.member_on);
            if announced.disk == peer.disk {
                known.origin = announced.origin;
                known.direct = announced.direct;
            }
        }
    }

    /// Records which servers are members `today`, in days since 1970, and forgets the servers that
    /// were removed more than [`REMOVED_DAYS`] ago.
    pub(super) fn expire(&mut self, today: u64, is_member: impl Fn(ServerId) -> bool) {
        for record in self.servers.iter_mut().filter(|record| is_member(record.disk)) {
            record.member_on = today;
        }
        self.servers.retain(|record| today.saturating_sub(record.member_on) <= REMOVED_DAYS);

        // If there are too many, keep the members, and then the most recently removed servers.
        self.servers.sort_by_key(|record| {
            let is_removed = !is_member(record.disk);
            (is_removed, Reverse(record.member_on), record.disk)
        });
        self.servers.truncate(RECORDS_MAX);
    }

    /// A server's origin. `None` means that the server is unknown, and `Some(None)` that it does
    /// not serve the web app.
    pub(super) fn origin_of(&self, disk: ServerId) -> Option<Option<String>> {
        self.record(disk).map(|record| record.origin.clone())
    }

    /// All known origins, including the direct ones.
    pub(super) fn all(&self) -> impl Iterator<Item = &str> {
        self.servers
            .iter()
            .flat_map(|record| [&record.origin, &record.direct])
            .filter_map(Option::as_deref)
    }
}

#[cfg(test)]
mod tests {
    use chatty_core::id::ServerName;

    use super::*;

    /// What the server `sender` announces if it knows these servers and their origins.
    fn announcement(sender: u128, origins: &[(u128, &str)]) -> Announced<KnownOrigins> {
        let mut known = KnownOrigins::default();
        for (disk, origin) in origins {
            known.set_origin(ServerId::new(*disk), Some((*origin).to_owned()));
        }
        let name = ServerName::new("peer").unwrap();
        Announced { name, disk: ServerId::new(sender), document: Some(known) }
    }

    #[test]
    fn only_a_server_itself_corrects_its_origin() {
        let mut known = KnownOrigins::default();
        known.merge(announcement(
            1,
            &[(1, "https://a"), (2, "https://b"), (3, "https://c;script-src")],
        ));
        known.merge(announcement(2, &[(1, "https://stale"), (2, "https://moved")]));
        assert_eq!(known.all().collect::<Vec<_>>(), ["https://a", "https://moved"]);
    }

    #[test]
    fn a_removed_server_is_forgotten_after_ninety_days() {
        let mut known = KnownOrigins::default();
        known.merge(announcement(1, &[(1, "https://stays"), (2, "https://removed")]));
        known.expire(1000, |_| true);
        let mut origins_on = |day| {
            known.expire(day, |disk| disk == ServerId::new(1));
            known.all().collect::<Vec<_>>().join(" ")
        };
        assert_eq!(
            [origins_on(1090), origins_on(1091)],
            ["https://stays https://removed", "https://stays"]
        );
    }
}
