//! A snapshot of the replication layer, from which the driver derives problems and metrics.

use std::sync::Arc;
use std::time::Duration;

use chatty_protocol::types::disk_health::DiskHealth;
use chatty_protocol::types::id::ServerName;
use chatty_protocol::types::roster::{Roster, Stage};
use chatty_protocol::types::server::{LinkState, ServerAddr, ServerState};
use chatty_protocol::types::time::Now;

use super::Node;
use super::clock::Fence;
use super::setting_table::SITE_AWAY_HOURS;
use super::settings::Settings;
use super::sites::Traffic;
use crate::broadcast::files::FileTotals;

/// One server's state at one moment.
#[derive(Clone, Debug)]
pub struct Observation {
    /// Its name.
    pub name: ServerName,
    /// What it can do.
    pub state: ServerState,
    /// Time since it started.
    pub uptime: Duration,
    /// Whether it and its linked peers are a quorum.
    pub has_quorum: bool,
    /// The number of voters.
    pub voters: usize,
    /// Whether it is the only voter.
    pub is_sole_voter: bool,
    /// The other members.
    pub peers: Vec<PeerObservation>,
    /// The roster, or `None` with a fixed list.
    pub roster: Option<Arc<Roster>>,
    /// How another server's roster contradicted this one, if that has happened.
    pub roster_conflict: Option<String>,
    /// Events that linked servers hold and that are not on its disk yet.
    pub lag: u64,
    /// Events of this run that are not on a quorum's disks yet.
    pub unreplicated: u64,
    /// Whether its disk holds everything that it has acknowledged.
    pub disk_health: DiskHealth,
    /// Whether its disk is too full for client writes.
    pub is_disk_full: bool,
    /// Whether the last disk write failed.
    pub is_disk_failing: bool,
    /// How long the current disk write has taken so far.
    pub write_pending: Duration,
    /// Whether any log is forked.
    pub has_forks: bool,
    /// Whether its clock allows writes.
    pub fence: Fence,
    /// The cluster time in Unix milliseconds.
    pub time_ms: u64,
    /// Whether the host's clock is behind the cluster time.
    pub is_clock_behind: bool,
    /// What it adds to its host's clock.
    pub clock_offset_ms: i64,
    /// Whether it is outside the main site and has no vote.
    pub may_be_away: bool,
    /// How long a site may be away before that is a problem, or zero for ever.
    pub away_limit: Duration,
    /// Whether the date is far beyond the last one that was vouched for.
    pub is_date_unconfirmed: bool,
    /// When its certificate expires, in Unix milliseconds.
    pub certificate_ends_ms: Option<u64>,
    /// Whether it stores events that only a newer version can apply.
    pub is_outdated: bool,
    /// The files whose messages it has.
    pub files: FileTotals,
    /// The limit for the total size of those files.
    pub file_bytes_limit: u64,
}

/// Another member, as this server sees it.
#[derive(Clone, Debug)]
pub struct PeerObservation {
    /// Its name.
    pub name: ServerName,
    /// How far it is in or out of the cluster.
    pub stage: Stage,
    /// The state of the link to it.
    pub link: LinkState,
    /// The link's smoothed round-trip time, or zero if it is not known.
    pub round_trip: Duration,
    /// The protocol version that it spoke when it was last linked.
    pub minor: Option<u16>,
    /// Its settings, while it is linked.
    pub settings: Option<Settings>,
    /// Whether the two should be linked.
    pub is_link_expected: bool,
    /// Since when it has been away, in Unix milliseconds. This is set only if its absence is normal, because it or this
    /// server is at a site without a vote.
    pub away_since_ms: Option<u64>,
    /// What the two have exchanged.
    pub traffic: Traffic,
    /// Events on this disk that it is not known to have.
    pub to_send: u64,
    /// Events that it holds and this disk lacks.
    pub to_receive: u64,
}

impl Node {
    /// Takes a snapshot of this server's state.
    #[doc(hidden)]
    pub fn observe(&self, now: Now) -> Observation {
        let members = self.members();
        let broadcast = &self.broadcast;
        let others = members.stages().filter(|(server, _)| server.name != members.me);
        let written = broadcast.next_seq() - 1;
        let away_hours = self.settings.effective().number(SITE_AWAY_HOURS).unwrap_or(0);

        Observation {
            name: members.me.clone(),
            state: self.reported_state(),
            uptime: now.time.since(self.started),
            has_quorum: self.has_quorum(),
            voters: members.voters().count(),
            is_sole_voter: self.is_sole_voter(),
            peers: others.map(|(server, stage)| self.observe_peer(server, stage)).collect(),
            roster: self.membership.roster().cloned(),
            roster_conflict: self.membership.conflict().map(str::to_owned),
            lag: broadcast.lag(),
            unreplicated: written.saturating_sub(broadcast.replicated_upto(self.own_log())),
            disk_health: broadcast.disk_health(),
            is_disk_full: !self.has_disk_space,
            is_disk_failing: self.disk_failing,
            write_pending: broadcast.saving_since().map_or(Duration::ZERO, |at| now.time.since(at)),
            has_forks: broadcast.has_forks(),
            fence: self.clock.fence(),
            time_ms: self.clock.client_time_ms(now),
            is_clock_behind: self.time.lead_ms(now.time) > 0,
            clock_offset_ms: self.drift.offset_ms(),
            may_be_away: members.may_be_away(&members.me),
            away_limit: Duration::from_hours(away_hours),
            is_date_unconfirmed: self.time.is_date_unconfirmed(now.time),
            certificate_ends_ms: self.certificate_ends_ms,
            is_outdated: self.version.is_behind,
            files: broadcast.files.totals(),
            file_bytes_limit: self.config.limits.cluster_file_bytes,
        }
    }

    /// Takes a snapshot of what this server knows about another member.
    #[doc(hidden)]
    pub fn observe_peer(&self, server: &ServerAddr, stage: Stage) -> PeerObservation {
        let members = self.members();
        let linked = self.links.iter().find(|(_, peer)| peer.slot == server.name);
        let (link, rtt_micros) =
            linked.map_or((LinkState::Down, 0), |(id, _)| self.health.link(*id));
        let is_absence_normal =
            members.may_be_away(&server.name) || members.may_be_away(&members.me);

        PeerObservation {
            name: server.name.clone(),
            stage,
            link,
            round_trip: Duration::from_micros(rtt_micros),
            settings: linked.and(self.settings.peers.get(&server.name)).copied(),
            minor: self.broadcast.last_minor_version(&server.name),
            is_link_expected: members.links_with(&server.name),
            away_since_ms: if is_absence_normal { self.away_since_ms(&server.name) } else { None },
            traffic: self.link_records.traffic.get(&server.name).copied().unwrap_or_default(),
            to_send: self.broadcast.missing_on(&server.name, self.broadcast.durable()),
            to_receive: linked.map_or(0, |(link, _)| self.broadcast.behind(*link)),
        }
    }
}
