//! Watches the peers of a cluster member that runs under `chatty-server serve`.
//!
//! Such servers share a list of addresses and a secret, with which they ask each other for their
//! state (see [`super::discovery`]). [`PeerWatch`] provides this server's answer. For that, it
//! times how long each member has been without a link.
//!
//! It also asks the listed servers to which there is no link. If one has moved, it records the new
//! address. If one belongs to a second cluster, it reports that as a problem.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use chatty_core::id::ServerId;
use chatty_core::node::membership::RosterChange;
use chatty_core::types::roster::{ClusterView, JoinTicket, client_key};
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
/// How long a peer has to join with the ticket that it was given, in milliseconds.
const TICKET_MS: u64 = 600_000;

/// What a member under `serve` knows about itself and its peers.
pub(super) struct PeerWatch {
    /// This server's addresses, the list of its peers, and their secret.
    pub(super) peers: Peers,
    /// The fingerprint of the cluster's certificate authority, which identifies the cluster.
    pub(super) authority: String,
    /// This server's ID.
    pub(super) disk: ServerId,
    pub(super) inbox: InboxSender,
    /// The members that are missing, which means that there is no link to them, and since when. The
    /// channel is used only as a shared cell.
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
        let fetch_missing = || {
            self.inbox.request(|replica, _| {
                let members =
                    replica.membership().roster().into_iter().flat_map(|roster| &roster.members);
                members
                    .map(|member| member.disk)
                    .filter(|disk| !replica.membership().is_linked(*disk))
                    .collect::<Vec<_>>()
            })
        };
        while let Some(disks) = fetch_missing().await {
            self.missing.send_modify(|missing| {
                missing.retain(|disk, _| disks.contains(disk));
                // A member that was missing already keeps its time.
                for disk in disks {
                    missing.entry(disk).or_insert_with(Instant::now);
                }
            });
            tokio::time::sleep(LINK_INTERVAL).await;
        }
    }

    /// Records this server's addresses in the roster. Then, until the server stops, it asks the
    /// listed servers that have no link, to learn whether they have moved or are in another
    /// cluster. `problem` passes what the operator must fix to monitoring.
    pub(super) async fn find_peers(&self, problem: watch::Sender<Option<PeerProblem>>) {
        self.set_address(self.disk, self.peers.address.clone()).await;
        if let Some(address) = &self.peers.client_address {
            // The address for clients is stored under a key that is derived from the disk.
            self.set_address(client_key(self.disk), address.clone()).await;
        }

        // No peer can be asked with a secret that a stolen server may know.
        if self.peers.is_secret_retired {
            problem.send_replace(Some(PeerProblem::RetiredSecret));
            return;
        }

        // The strangers of the previous round, which are not logged again.
        let mut reported = BTreeSet::new();
        while let Ok(stored) = stored_roster(&self.inbox).await {
            let missing = self.missing.borrow().clone();
            let addresses = self.addresses_to_ask(&stored.view, &missing);
            let answers = self.peers.ask_each(addresses, &Caller::default()).await;

            // Strangers are the servers that belong to another cluster.
            let mut strangers = BTreeSet::new();
            for (address, answer) in answers {
                let Ok(PeerState::Member(peer)) = answer else { continue };
                if peer.authority != self.authority {
                    strangers.insert(address);
                } else if missing.contains_key(&peer.disk) {
                    // A member that answers but has no link may have moved.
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

    /// The listed addresses, except those of linked members and of members at another site. Another
    /// site may be unreachable for months, or behind a metered link.
    fn addresses_to_ask(
        &self,
        view: &ClusterView,
        missing: &BTreeMap<ServerId, Instant>,
    ) -> Vec<&str> {
        let mut skipped: Vec<&str> = Vec::new();
        for member in &view.roster.members {
            let is_linked = !missing.contains_key(&member.disk);
            let is_at_other_site = view.site_name(member.disk) != view.site_name(self.disk);
            if is_linked || is_at_other_site {
                skipped.push(view.address(member));
            }
        }

        let mut addresses = Vec::new();
        for address in &self.peers.list {
            if !skipped.contains(&address.as_str()) {
                addresses.push(address.as_str());
            }
        }
        addresses
    }

    /// Records an address in the roster, and only logs a failure. `key` is a member's disk, or the
    /// [`client_key`] of that disk.
    async fn set_address(&self, key: ServerId, address: String) {
        let change = RosterChange::SetAddress(key, address.clone());
        // Nobody reads the progress messages, so they go to a sink.
        if let Err(reason) = apply(&self.inbox, change, &mut tokio::io::sink()).await {
            tracing::warn!("cannot record the address {address}: {reason}");
        }
    }
}
