//! Watches the peers of a cluster member that runs under `chatty-server serve`.
//!
//! It times how long each peer has been without a link, records the new address of a peer that has
//! moved, and notices when a listed server belongs to a second cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use chatty_core::id::ServerId;
use chatty_core::node::membership::RosterChange;
use chatty_core::types::roster::{JoinTicket, client_key};
use chatty_core::types::secret::Secret;
use chatty_runtime::inbox::InboxSender;
use chatty_runtime::system::random;
use tokio::sync::watch;

use super::changes::{STOPPING, apply, stored_roster};
use super::discovery::{Caller, MemberState, PeerState, Peers};
use crate::monitoring::PeerProblem;

/// How often the links are checked.
const LINK_INTERVAL: Duration = Duration::from_millis(500);
/// How often the listed servers without a link are asked.
const ASK_INTERVAL: Duration = Duration::from_secs(3);
/// How long a peer has to use its ticket, in milliseconds.
const TICKET_MS: u64 = 600_000;

pub(super) struct PeerWatch {
    pub(super) peers: Peers,
    /// The fingerprint of this cluster's authority.
    pub(super) authority: String,
    /// This server's ID.
    pub(super) disk: ServerId,
    pub(super) inbox: InboxSender,
    /// Since when each missing member has had no link.
    pub(super) missing: watch::Sender<BTreeMap<ServerId, Instant>>,
}

impl PeerWatch {
    /// Describes this server to a peer that asks, with a new ticket that lets one server join.
    pub(super) async fn state(&self) -> Result<PeerState, String> {
        let stored = stored_roster(&self.inbox).await?;
        let now_ms =
            self.inbox.request(|replica, now| replica.time_ms(now)).await.ok_or(STOPPING)?;
        let id = random::bits64().map_err(|error| error.to_string())?;
        let ticket = JoinTicket {
            id,
            epoch: stored.view.roster.link_epoch,
            expires_ms: now_ms + TICKET_MS,
            places: 1,
        };

        Ok(PeerState::Member(MemberState {
            authority: self.authority.clone(),
            disk: self.disk,
            address: self.peers.address.clone(),
            view: stored.view.clone(),
            missing: self.absence_seconds(),
            ticket: Secret::of(&ticket.seal(&stored.key)),
        }))
    }

    /// For how many seconds each missing member has had no link.
    fn absence_seconds(&self) -> BTreeMap<ServerId, u64> {
        let missing = self.missing.borrow();
        missing.iter().map(|(disk, since)| (*disk, since.elapsed().as_secs())).collect()
    }

    /// Keeps `missing` up to date, until the server stops.
    pub(super) async fn time_absences(&self) {
        let unlinked = || {
            self.inbox.request(|replica, _| {
                let members =
                    replica.membership().roster().into_iter().flat_map(|roster| &roster.members);
                members
                    .map(|member| member.disk)
                    .filter(|disk| !replica.membership().is_linked(*disk))
                    .collect::<Vec<_>>()
            })
        };
        while let Some(disks) = unlinked().await {
            self.missing.send_modify(|missing| {
                missing.retain(|disk, _| disks.contains(disk));
                for disk in disks {
                    missing.entry(disk).or_insert_with(Instant::now);
                }
            });
            tokio::time::sleep(LINK_INTERVAL).await;
        }
    }

    /// Records this server's addresses in the roster. Then, until the server stops, it asks the
    /// listed servers that have no link, to learn whether they have moved or are in another
    /// cluster.
    pub(super) async fn find_peers(&self, problem: watch::Sender<Option<PeerProblem>>) {
        self.set_address(self.disk, self.peers.address.clone()).await;
        if let Some(address) = &self.peers.client_address {
            self.set_address(client_key(self.disk), address.clone()).await;
        }

        if self.peers.is_secret_retired {
            problem.send_replace(Some(PeerProblem::RetiredSecret));
            return;
        }

        let mut reported = BTreeSet::new();
        while let Ok(stored) = stored_roster(&self.inbox).await {
            let view = &stored.view;
            let missing = self.missing.borrow().clone();

            // Members at another site are not asked either, because that site may be away for
            // months, or behind a metered link.
            let mut skipped = Vec::new();
            for member in &view.roster.members {
                let is_linked = !missing.contains_key(&member.disk);
                if is_linked || view.site_name(member.disk) != view.site_name(self.disk) {
                    skipped.push(view.address(member).to_owned());
                }
            }
            let unlinked = self.peers.list.iter().filter(|peer| !skipped.contains(peer));
            let unlinked: Vec<_> = unlinked.map(String::as_str).collect();

            // The addresses of servers that belong to another cluster.
            let mut strangers = BTreeSet::new();
            for (address, answer) in self.peers.ask_each(unlinked, &Caller::default()).await {
                let Ok(PeerState::Member(peer)) = answer else { continue };
                if peer.authority != self.authority {
                    strangers.insert(address);
                } else if missing.contains_key(&peer.disk) {
                    self.set_address(peer.disk, peer.address).await;
                }
            }

            for address in strangers.difference(&reported) {
                tracing::error!(
                    "{address} has the same secret, but belongs to a second cluster; both keep \
                     their data. See `chatty health`"
                );
            }

            problem.send_replace((!strangers.is_empty()).then_some(PeerProblem::SecondCluster));
            reported = strangers;
            tokio::time::sleep(ASK_INTERVAL).await;
        }
    }

    async fn set_address(&self, disk: ServerId, address: String) {
        let change = RosterChange::SetAddress(disk, address.clone());
        if let Err(reason) = apply(&self.inbox, change, &mut tokio::io::sink()).await {
            tracing::warn!("cannot record the address {address}: {reason}");
        }
    }
}
