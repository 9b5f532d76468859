//! Finds everything that a person must act on, and says what they should do.
//!
//! A [`Condition`] is something that is wrong right now. It is reported as a problem once it has
//! outlasted its grace period.
//!
//! Anyone who can reach a server can read these texts, so they contain no paths or public
//! addresses. They also avoid figures that keep changing, since every change is sent to all servers
//! and the owner.

mod availability;
mod backups;
mod paging;

use std::time::Duration;

use chatty_core::chat::email::EmailOutcome;
use chatty_core::id::ServerName;
use chatty_core::io::DiskHealth;
use chatty_core::node::clock::{Fence, HORIZON_MS};
use chatty_core::node::membership::Rival;
use chatty_core::node::observation::{Observation, PeerObservation};
use chatty_core::node::settings::Settings;
use chatty_core::types::file::{PIECE_BYTES, format_size};
use chatty_core::types::roster::Stage;
use chatty_core::types::server::LinkState;
use chatty_core::types::strings::calendar::{civil, utc_minute};
use chatty_core::wire::frame::SERVER_MINOR;
use chatty_runtime::files::reserve_for_files;
use chatty_runtime::system::wall_clock::unix_ms;

use super::code::Code;
use super::host::{Host, PeerProblem, ProxyState};
use crate::search::UNINDEXED_MAX;

/// Enough for servers that start together to link and compare their clocks.
const LINK_GRACE: Duration = Duration::from_secs(3);
/// Enough for a server to restart.
const RESTART_GRACE: Duration = Duration::from_secs(5);
/// A disk that takes longer for one write is failing.
const WRITE_LIMIT: Duration = Duration::from_secs(30);
/// Enough for a repair, or for a change of voters to be closed or reverted.
const RECOVERY_GRACE: Duration = Duration::from_secs(120);
/// Enough for a linked newcomer to fetch the cluster's data, for an ACME order to be retried, and
/// for the search index to be rebuilt.
const TRANSFER_GRACE: Duration = Duration::from_mins(30);
/// A disk is nearly full with less than this above its reserve, or with less than a tenth of its
/// size if that is smaller.
const DISK_MARGIN: u64 = 1 << 30;
const DAY_MS: u64 = 86_400_000;
/// A cluster certificate must be renewed this long before it expires.
const RENEWAL_MS: u64 = 30 * DAY_MS;

/// Something that is wrong now.
#[derive(Debug)]
pub(super) struct Condition {
    pub(super) code: Code,
    /// The affected server.
    pub(super) server: ServerName,
    /// How long it may last before it is a problem.
    pub(super) grace: Duration,
    pub(super) summary: String,
    pub(super) action: String,
}

/// Lists what is wrong with a server, and with its peers as far as only it can tell.
pub(super) fn find(server: &Observation, host: &Host) -> Vec<Condition> {
    let mut search = Search { server, me: &server.name, found: Vec::new() };
    search.quorum();
    search.links();
    search.disk(host);
    search.availability(&host.recent_faults);
    search.data();
    search.files(host);
    search.file_limits(host);
    search.clock();
    search.site_clocks(host);
    search.proxy(host);
    search.certificates(host);
    search.paging(host);
    search.pushes(host);
    search.emails(host);
    search.calls(host);
    search.single_sign_on(host);
    search.backups(host);
    search.theft(host);
    search.addresses(host);
    search.limits(host);
    search.other_clusters(host);
    search.roster_changes();
    search.settings(host.settings);
    search.versions();
    search.search_index(host);
    search.found
}

/// One search for conditions. Each method checks one subject, and adds what it finds to `found`.
struct Search<'a> {
    server: &'a Observation,
    /// This server's name.
    me: &'a ServerName,
    found: Vec<Condition>,
}

impl<'a> Search<'a> {
    /// Adds a condition about this server, without a grace period. Use the returned reference to
    /// name another server or to set a grace period.
    fn add(&mut self, code: Code, summary: String, action: impl Into<String>) -> &mut Condition {
        let server = self.me.clone();
        let action = action.into();
        self.found.push_mut(Condition { code, server, grace: Duration::ZERO, summary, action })
    }

    /// How to give this server a new identity and an empty disk, as the end of a sentence.
    fn how_to_replace(&self) -> String {
        let me = self.me;
        if self.server.peers.is_empty() {
            "restore a backup onto a new one.".to_owned()
        } else if self.server.roster.is_some() {
            format!("run `chatty-server remove {me}`, and `chatty-server join` in an empty folder.")
        } else {
            format!("run `chatty-server reissue` for {me}, and start it with an empty data folder.")
        }
    }

    /// The words to put before a command that changes the servers. A cluster without a roster has
    /// to be adopted first.
    const fn prerequisite(&self) -> &'static str {
        if self.server.roster.is_some() { "" } else { "`chatty-server adopt` and then " }
    }

    /// The alphabetically first server of the cluster. Reports about the same server are merged,
    /// so a condition of the whole cluster names this one, and appears only once.
    fn first_server(&self) -> &'a ServerName {
        self.server.peers.iter().map(|peer| &peer.name).fold(self.me, Ord::min)
    }

    fn quorum(&mut self) {
        let server = self.server;
        let me = self.me;
        let adopt_first = self.prerequisite();
        if !server.has_quorum && !server.may_be_away {
            let summary = format!(
                "{me} can't reach a majority of the servers, so new messages are not replicated."
            );
            let moved = match server.roster {
                Some(_) => format!(
                    " If addresses have changed, run `chatty-server set-address`. If the servers were replaced, {}",
                    how_to_join(me)
                ),
                None => String::new(),
            };

            let action = format!(
                "Run `chatty-server start` on the other servers, or repair the network.{moved} If most of them are \
                 permanently gone, run {adopt_first}`chatty-server recover`."
            );
            self.add(Code::NoQuorum, summary, action).grace = LINK_GRACE;
        }
    }

    fn links(&mut self) {
        let server = self.server;
        let members = server.peers.iter().filter(|peer| peer.stage != Stage::Joining);
        for peer in members.filter(|peer| peer.link == LinkState::Down && peer.is_link_expected) {
            match peer.away_since_ms {
                Some(since_ms) => self.away_peer(&peer.name, since_ms),
                None => self.unreachable_peer(&peer.name),
            }
        }
    }

    /// Reports a peer whose absence is normal, once it has been away for too long. An absence is
    /// normal if either server is at a site without a vote.
    fn away_peer(&mut self, name: &ServerName, since_ms: u64) {
        let server = self.server;
        let me = self.me;
        let away_for = Duration::from_millis(server.time_ms.saturating_sub(since_ms));
        if server.away_limit.is_zero() || away_for <= server.away_limit {
            return;
        }

        let summary = format!("{me} has not reached {name} since {}.", utc_minute(since_ms));
        let action = format!(
            "Check the link between the sites. If the main site has moved, {} If such an absence \
             is normal, raise the setting `sites.away_hours`.",
            how_to_join(if server.may_be_away { me } else { name })
        );
        self.add(Code::SiteAway, summary, action).about(name);
    }

    fn unreachable_peer(&mut self, name: &ServerName) {
        let server = self.server;
        let me = self.me;
        let adopt_first = self.prerequisite();
        let lost = match server.roster {
            Some(_) => format!(
                " If it has moved, run `chatty-server set-address {name} HOST`. If it has lost its data, run \
                     `chatty-server join --replace {name}` on it."
            ),
            None => String::new(),
        };
        let action = format!(
            "Run `chatty-server start` on {name}, or check its log and its network.{lost} If it is permanently gone, \
                 run {adopt_first}`chatty-server remove {name}`."
        );

        let caveat = if server.has_quorum {
            ""
        } else {
            " Replacing and removing need a majority; without one, use `chatty-server recover`."
        };
        let action = action + caveat;
        let summary = format!("{name} is unreachable from {me}.");
        self.add(Code::ServerUnreachable, summary, action).about(name).grace = RESTART_GRACE;
    }

    fn disk(&mut self, host: &Host) {
        let server = self.server;
        let me = self.me;
        let make_space = format!("Free some space on the data volume of {me}, or enlarge it.");
        if server.is_disk_full {
            let summary = format!("The disk of {me} is full, so it rejects messages.");
            self.add(Code::DiskFull, summary, make_space);
            return;
        }

        if let Some(disk) = host.disk {
            let limit = disk.reserve.saturating_add(DISK_MARGIN.min(disk.size / 10));
            if disk.free < limit {
                let summary = format!("The disk of {me} has less than {} MiB free.", limit >> 20);
                self.add(Code::DiskNearlyFull, summary, make_space);
            }
        }

        if server.is_disk_failing || server.write_pending > WRITE_LIMIT {
            let action = format!(
                "Read the log of {me} and of its kernel. If the disk is broken, replace it: {}",
                self.how_to_replace()
            );
            self.add(Code::DiskFailing, format!("The disk of {me} fails to write."), action);
        }
    }

    fn files(&mut self, host: &Host) {
        let server = self.server;
        let me = self.me;
        let files = server.files;

        if let Some(disk) = host.disk
            && files.files > 0
            && !server.is_disk_full
        {
            let reserve = reserve_for_files(disk.reserve);
            if disk.free.saturating_sub(reserve) < PIECE_BYTES as u64 {
                let summary = format!("The disk of {me} is too full to store more files.");
                let action = format!(
                    "Free some space on the data volume of {me}, or enlarge it. Files need more than {} MiB free.",
                    reserve >> 20
                );
                self.add(Code::NoSpaceForFiles, summary, action);
            }
        }

        if files.to_fetch > 0 {
            let summary = format!("{me} lacks files that other servers have.");
            let action = format!(
                "If `chatty status` shows no progress, read the log of {me}. It may be out of space, or its network \
                 may be too slow."
            );
            self.add(Code::FilesBehind, summary, action).grace = TRANSFER_GRACE;
        }
    }

    fn file_limits(&mut self, host: &Host) {
        let me = self.me;
        let files = self.server.files;
        let limit = self.server.file_bytes_limit;
        let is_near = |used: u64, limit: u64| used > limit - limit / 10;
        let count_limit = host.files_limit;
        if is_near(files.files as u64, count_limit as u64) {
            let summary =
                format!("{me} has over 90% of the {count_limit} files that the cluster can hold.");
            self.add(
                Code::FileLimitNear,
                summary,
                "Delete files, shorten the rooms' retention, or raise the setting `limits.files`.",
            );
        } else if limit > 0 && is_near(files.bytes, limit) {
            let limit = format_size(limit);
            let summary =
                format!("The files on {me} take over 90% of the cluster's limit of {limit}.");
            let action = "Delete files, shorten the rooms' retention, or raise the setting `limits.cluster_files_size`.";
            self.add(Code::FileLimitNear, summary, action);
        }
    }

    fn addresses(&mut self, host: &Host) {
        if !host.bind_failures.is_empty() {
            let summary = format!("{} {}.", self.me, host.bind_failures.join("; "));
            let action = "Stop the program that has the port, or correct `listen` in server.toml and restart the server.";
            self.add(Code::ListenFailing, summary, action).grace = RESTART_GRACE;
        }
        for name in &host.unreachable_addresses {
            let summary = format!(
                "{name} is linked, but does not answer at its address, so clients probably can't reach it."
            );
            let action = format!(
                "If it has moved, run `chatty-server set-address {name} HOST`. Otherwise open its UDP port."
            );
            self.add(Code::AddressUnreachable, summary, action).about(name).grace = RESTART_GRACE;
        }
    }

    fn limits(&mut self, host: &Host) {
        if !host.scarce.is_empty() {
            let summary =
                format!("{} has used over 90% of {}.", self.me, host.scarce.join(" and "));
            self.add(Code::LimitNear, summary, "Raise that limit, or delete what is not needed. Change a setting with `chatty-server config set`.");
        }
    }

    fn pushes(&mut self, host: &Host) {
        if host.are_pushes_rejected {
            let summary =
                format!("A push service keeps rejecting the notifications of {}.", self.me);
            let action = "Its log has the reason. Check its clock, and set `push.contact` to a real email address.";
            self.add(Code::PushRejected, summary, action);
        }
    }

    fn emails(&mut self, host: &Host) {
        let me = self.me;
        let action = "Its log has the reason. Run `chatty-server email test ADDRESS` there.";
        if host.email_failure == Some(EmailOutcome::Rejected) {
            self.add(
                Code::EmailRejected,
                format!("The SMTP server refused an email from {me}."),
                action,
            );
        } else if host.email_failure.is_some() {
            self.add(Code::EmailFailing, format!("{me} can't send email."), action).grace =
                RECOVERY_GRACE;
        }
    }

    fn calls(&mut self, host: &Host) {
        /// More connections than this must fail in a row before that is reported.
        const FAILURES_MAX: i64 = 2;
        if host.failed_calls > FAILURES_MAX {
            let me = self.me;
            let action = format!(
                "Open its UDP port, or run `chatty-server set-address {me} HOST --clients`. Then use \"Test my connection\" in the web app."
            );
            self.add(
                Code::CallsUnreachable,
                format!("Browsers can't reach {me} for calls."),
                action,
            );
        }
    }

    fn search_index(&mut self, host: &Host) {
        let me = self.me;
        if host.search_index_lag.is_some_and(|lag| lag > UNINDEXED_MAX) {
            let summary = format!("The search index of {me} is far behind, so searches are slow.");
            let action = format!("Read the log of {me}. It may be out of space or overloaded.");
            self.add(Code::SearchIndexBehind, summary, action).grace = TRANSFER_GRACE;
        }
    }

    fn data(&mut self) {
        let server = self.server;
        let me = self.me;
        match server.disk_health {
            DiskHealth::Sound => {}
            DiskHealth::Lossy => {
                let summary = format!(
                    "The data of {me} was damaged and is not repaired yet, so it doesn't count toward a majority."
                );
                let action = "The repair needs all other servers. Start them, or remove those that are gone.";
                self.add(Code::DiskDamaged, summary, action).grace = RECOVERY_GRACE;
            }
            DiskHealth::RolledBack => {
                let summary = format!(
                    "The data of {me} was replaced by an older copy, so it doesn't count toward a majority."
                );
                let cure =
                    if server.roster.is_some() { how_to_join(me) } else { self.how_to_replace() };
                let mut action = format!("Stop any copy of {me}. Then {cure}");
                let is_a_peer_missing = server
                    .peers
                    .iter()
                    .any(|peer| peer.link == LinkState::Down && peer.away_since_ms.is_none());
                if is_a_peer_missing {
                    action += " If that lacks a majority because servers are permanently gone, run `chatty-server recover` first.";
                }
                self.add(Code::DiskRolledBack, summary, action);
            }
        }

        if server.has_forks {
            let summary = format!(
                "{me} has seen two versions of one log: a running server was probably cloned."
            );
            let action =
                "Stop the clone, and follow \"Resolve a fork\" in docs/operate/troubleshooting.md.";
            self.add(Code::LogForked, summary, action);
        }
    }

    fn clock(&mut self) {
        let server = self.server;
        let me = self.me;
        let correct = format!("Correct the clock of {me}.");
        let wrong = match server.fence {
            Fence::Skewed => Some((
                "differs from the other servers' clocks, so it rejects messages",
                format!("{correct} If it was ahead, restart the server afterwards."),
            )),
            Fence::Unverified => Some((
                "is outside its certificate's validity period, so it rejects messages",
                format!("{correct} If it is right, run `chatty-server renew`."),
            )),
            Fence::Open | Fence::Jumped if server.is_clock_behind => {
                let reset =
                    "If it is right but was ahead before, see `chatty-server reset-clock --help`.";
                Some((
                    "is behind the time that the cluster has reached",
                    format!("{correct} {reset}"),
                ))
            }
            Fence::Open | Fence::Jumped => None,
        };

        if let Some((what, action)) = wrong {
            let summary = format!("The clock of {me} {what}.");
            self.add(Code::ClockWrong, summary, action).grace = LINK_GRACE;
        } else if server.is_date_unconfirmed {
            let (year, month, day) = civil(server.time_ms / DAY_MS);
            let (effect, grace) = if server.is_sole_voter {
                ("no messages expire", Duration::ZERO)
            } else {
                ("it rejects messages until it reaches a majority", LINK_GRACE)
            };
            let summary =
                format!("The date on {me} has jumped to {year}-{month:02}-{day:02}, so {effect}.");
            let action = format!(
                "If the date is right, run `chatty-server confirm-date` on {me}. Otherwise correct its clock."
            );
            self.add(Code::DateUnconfirmed, summary, action).grace = grace;
        }
    }

    fn site_clocks(&mut self, host: &Host) {
        for (name, _) in host.clock_leads.iter().filter(|(_, lead_ms)| **lead_ms > HORIZON_MS) {
            let summary = format!(
                "The clock of {name}, at another site, is far ahead, so its messages are dated in the future."
            );
            let action = format!(
                "Correct the clock of {name}. Then run `chatty-server stop`, `reset-clock` and `start` on it."
            );
            self.add(Code::SiteClockAhead, summary, action).about(name).grace = LINK_GRACE;
        }
    }

    fn proxy(&mut self, host: &Host) {
        if let ProxyState::Untrusted(address) = host.proxy {
            let summary = format!(
                "{} refuses the web app to its reverse proxy, which connects from {address}.",
                self.me
            );
            let action = format!(
                "Add {address} to CHATTY_PROXY, or to `trusted_proxies` in server.toml and run `chatty-server restart`."
            );
            self.add(Code::ProxyUntrusted, summary, action);
        }
    }

    fn certificates(&mut self, host: &Host) {
        let me = self.me;
        let now_ms = self.server.time_ms;
        let expiry = |ends_ms: u64| {
            let verb = if ends_ms < now_ms { "expired" } else { "expires" };
            format!("{verb} on {}", utc_minute(ends_ms))
        };

        if let Some(ends_ms) = self.server.certificate_ends_ms
            && ends_ms.saturating_sub(now_ms) < RENEWAL_MS
        {
            let summary = format!("The certificate of {me} {}.", expiry(ends_ms));
            let action = "Run `chatty-server renew` and copy the new certificate to the server. After \
                          `chatty-server adopt`, certificates no longer expire.";
            self.add(Code::CertificateExpiring, summary, action);
        }

        let web = &host.web_certificate;
        let validity = web.validity.map(|(begins, ends)| (unix_ms(begins), unix_ms(ends)));

        // ACME clients renew when a third of the lifetime is left, so at a fifth it is overdue.
        if let Some((begins_ms, ends_ms)) = validity
            && ends_ms.saturating_sub(now_ms) <= ends_ms.saturating_sub(begins_ms) / 5
        {
            let summary = format!("The web app's certificate on {me} {}.", expiry(ends_ms));
            let action = "Find out why it was not renewed, in the servers' logs or in that of your ACME client. \
                          The server loads a new certificate by itself.";
            self.add(Code::WebCertificateExpiring, summary, action);
        }

        if web.has_order_failed {
            let summary = format!("{me} fails to get a certificate for the web app.");
            let action = "The servers' logs have the reason. Check that the public name resolves to the servers, \
                          and that their TCP port 443 is open.";
            // Without a certificate, nobody can open the web app.
            let grace = if validity.is_some() { TRANSFER_GRACE } else { Duration::ZERO };
            self.add(Code::AcmeFailing, summary, action).grace = grace;
        }
    }

    fn single_sign_on(&mut self, host: &Host) {
        if host.is_sso_failing {
            let summary = format!("Single sign-on does not work on {}.", self.me);
            let action = "Run `chatty-server sso check` there. Users who are logged in can go on, and can approve new devices.";
            self.add(Code::SsoFailing, summary, action).grace = RECOVERY_GRACE;
        }
    }

    /// Reports servers that belong with this one, but run in a separate cluster.
    fn other_clusters(&mut self, host: &Host) {
        let me = self.me;
        if host.peer_problem == Some(PeerProblem::SecondCluster) {
            let action = format!(
                "The log of {me} names it. If you have replaced the keys, run `chatty-server join` on the servers with the old ones. Otherwise keep one cluster, export what you need from the other, and give its servers empty folders."
            );
            self.add(
                Code::SecondCluster,
                format!("A peer of {me} has the same secret, but belongs to another cluster."),
                action,
            );
        }

        for Rival { name, should_join, .. } in &host.rivals {
            // The guest is the server that should join the member's cluster.
            let (guest, member) = if *should_join { (name, me) } else { (me, name) };
            // If both servers have the same name, these words tell them apart.
            let (own, other) = if name == me { ("this ", "the other ") } else { ("", "") };
            let (guest_is, member_is) = if *should_join { (other, own) } else { (own, other) };
            let summary = format!(
                "The chat has split: {own}{me} and {other}{name} are in separate clusters. The log of {own}{me} has the address."
            );
            let action = format!(
                "Run `chatty-server join` on {guest_is}{guest}, with a link from `chatty-server invite` on \
                 {member_is}{member}. The messages of both are kept."
            );
            self.add(Code::RosterConflict, summary, action).about(guest).grace = LINK_GRACE;
        }

        for (name, (site, _)) in &host.left_at_sites {
            let summary = format!(
                "{name} at the site {site} is not in the restored cluster, and goes on by itself."
            );
            let action = format!(
                "When it is reachable, {} If it is gone, run `chatty-server remove {name}` on {me}.",
                how_to_join(name)
            );
            self.add(Code::SiteLeftOut, summary, action).about(name);
        }
    }

    /// Reports joins and other changes of the cluster's servers that don't finish.
    fn roster_changes(&mut self) {
        let server = self.server;
        let me = self.me;
        let joining = server.peers.iter().filter(|peer| peer.stage == Stage::Joining);
        for peer in joining.filter(|peer| peer.is_link_expected) {
            let name = &peer.name;
            let action = format!(
                "Check the log, disk and network of {name}, and run `chatty-server join` there again. To give \
                 up, run `chatty-server remove {name}`."
            );
            let grace = if peer.link == LinkState::Down { RECOVERY_GRACE } else { TRANSFER_GRACE };
            let summary = format!("{name} has not finished joining the cluster.");
            self.add(Code::JoinStuck, summary, action).about(name).grace = grace;
        }

        let are_voters_changing =
            server.roster.as_ref().is_some_and(|roster| roster.next_voters.is_some());
        if are_voters_changing || server.peers.iter().any(|peer| peer.stage == Stage::Leaving) {
            let summary = format!("A change of the cluster's servers does not finish on {me}.");
            let action = "It needs a majority of the old and of the new servers, with free disk space. Start or \
                          repair them, and the change continues by itself.";
            self.add(Code::ChangeStuck, summary, action).grace = RECOVERY_GRACE;
        }
    }

    /// Reports the settings in which this server differs from most of its linked peers.
    fn settings(&mut self, own: Settings) {
        let me = self.me;
        let peers = self.server.peers.iter().filter_map(|peer| peer.settings);
        let other_retention = peers.clone().filter(|peer| peer.retention != own.retention).count();
        let other_guests = peers
            .clone()
            .filter(|peer| peer.admits_guests.is_some() && peer.admits_guests != own.admits_guests)
            .count();
        let half = peers.count() / 2;
        let what = match (other_retention > half, other_guests > half) {
            (false, false) => return,
            (true, false) => "`[retention]`",
            (false, true) => "`guests`",
            (true, true) => "`[retention]` and `guests`",
        };

        let summary = format!("{me} differs from other servers in {what}.");
        let action = "Set it once for all servers with `chatty-server config set`.";
        self.add(Code::SettingsDiffer, summary, action);
    }

    fn versions(&mut self) {
        let server = self.server;
        let me = self.me;
        if server.is_outdated {
            self.outdated_server(me);
        }
        for peer in server.peers.iter().filter(|peer| is_outdated_member(peer)) {
            self.outdated_server(&peer.name);
        }
    }

    fn outdated_server(&mut self, name: &ServerName) {
        let summary = format!("{name} runs an older version of chatty-server than other servers.");
        let action = format!("Upgrade chatty-server on {name}, and restart it.");
        let is_away =
            self.server.peers.iter().any(|peer| peer.name == *name && peer.away_since_ms.is_some());
        let code = if is_away { Code::SiteOutdated } else { Code::UpgradeNeeded };
        self.add(code, summary, action).about(name);
    }
}

/// Whether a peer that has joined, and should be linked, last spoke an older protocol version.
fn is_outdated_member(peer: &PeerObservation) -> bool {
    peer.is_link_expected
        && peer.stage != Stage::Joining
        && peer.minor.is_some_and(|minor| minor < SERVER_MINOR)
}

/// How to make a server join the cluster again, as the end of a sentence.
fn how_to_join(name: &ServerName) -> String {
    format!("run `chatty-server join` on {name}, with a link from `chatty-server invite`.")
}

impl Condition {
    /// Names another server as the affected one.
    fn about(&mut self, server: &ServerName) -> &mut Self {
        self.server = server.clone();
        self
    }
}

#[cfg(test)]
mod tests;
