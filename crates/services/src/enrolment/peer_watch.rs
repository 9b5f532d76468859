//! What a member that runs under `chatty-server serve` does for its peers: it times their absence, follows their
//! addresses, and notices a second cluster.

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
    pub(super) authority: String,
    pub(super) disk: ServerId,
    pub(super) inbox: InboxSender,
    /// Since when each missing member has had no link.
    pub(super) missing: watch::Sender<BTreeMap<ServerId, Instant>>,
}

impl PeerWatch {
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
            missing: self
                .missing
                .borrow()
                .iter()
                .map(|(disk, since)| (*disk, since.elapsed().as_secs()))
                .collect(),
            ticket: Secret::of(&ticket.seal(&stored.key)),
        }))
    }

    /// Runs until the server stops.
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
            self.missing.send_modify(|old| {
                *old = disks
                    .into_iter()
                    .map(|disk| (disk, old.get(&disk).copied().unwrap_or_else(Instant::now)))
                    .collect()
            });
            tokio::time::sleep(LINK_INTERVAL).await;
        }
    }

    /// Runs until the server stops.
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

            // Another site may be away for months, or behind a metered link.
            let linked: Vec<_> = view
                .roster
                .members
                .iter()
                .filter(|member| {
                    !missing.contains_key(&member.disk)
                        || view.site_name(member.disk) != view.site_name(self.disk)
                })
                .map(|member| view.address(member).to_owned())
                .collect();

            let mut strangers = BTreeSet::new();
            let unlinked = self.peers.list.iter().filter(|peer| !linked.contains(peer));
            let unlinked: Vec<_> = unlinked.map(String::as_str).collect();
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
                    "{address} has the same secret, but belongs to a second cluster; both keep their data. See `chatty health`"
                );
            }

            problem.send_replace((!strangers.is_empty()).then_some(PeerProblem::SecondCluster));
            reported = strangers;
            tokio::time::sleep(ASK_INTERVAL).await;
        }
    }

    async fn set_address(&self, disk: ServerId, address: String) {
        if let Err(reason) = apply(
            &self.inbox,
            RosterChange::SetAddress(disk, address.clone()),
            &mut tokio::io::sink(),
        )
        .await
        {
            tracing::warn!("cannot record the address {address}: {reason}");
        }
    }
}
