//! Finds everything that a person must act on, and says what they should do.
//!
//! A [`Condition`] is something that is wrong right now. The monitor calls [`find`] once a second,
//! and reports a condition as a problem once it has outlasted its grace period. There are two
//! inputs: the [`Observation`] is the server's replication state, and the [`Host`] has the rest,
//! such as its disk space and the status of its services.
//!
//! The advice often depends on the kind of cluster or server:
//!
//! - A cluster without a roster has a fixed list of servers, which can't change until the operator
//!   runs `chatty-server adopt`.
//! - A server at a site without a vote *may be away*: it is normal for it to have no link to the
//!   other sites for a while.
//!
//! Anyone who can reach a server can read these texts, so they contain no paths or public
//! addresses. They also avoid figures that keep changing, since every change is sent to all servers
//! and the owner.

mod availability;
mod backups;
mod memory;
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

/// The grace period for servers that start together to link and compare their clocks.
const LINK_GRACE: Duration = Duration::from_secs(3);
/// The grace period for a server to restart.
const RESTART_GRACE: Duration = Duration::from_secs(5);
/// A disk that takes longer than this for one write is failing.
const WRITE_LIMIT: Duration = Duration::from_secs(30);
/// The grace period for faults that often end by themselves, such as a repair, a change of voters,
/// or an outage of the mail server.
const RECOVERY_GRACE: Duration = Duration::from_secs(120);
/// The grace period for slow work: a joining server fetches the cluster's data, an order for a web
/// certificate (ACME) is retried, or the search index is rebuilt.
const TRANSFER_GRACE: Duration = Duration::from_mins(30);
/// A disk is nearly full if it has fewer free bytes than this above its reserve. On a small disk,
/// the margin is a tenth of its size instead.
const DISK_MARGIN: u64 = 1024 * MIB;
const MIB: u64 = 1024 * 1024;
const DAY_MS: u64 = 86_400_000;
/// A server's certificate is reported this long before it expires.
const RENEWAL_MS: u64 = 30 * DAY_MS;
/// A cluster with more logs than this gets a warning. It is well below the number at which clients
/// can't reconnect. The description of [`Code::ManyLogs`] and the manual repeat the figure.
const MANY_LOGS: usize = 15_000;

/// Something that is wrong now.
#[derive(Debug)]
pub(super) struct Condition {
    pub(super) code: Code,
    /// The affected server.
    pub(super) server: ServerName,
    /// How long the condition may last before it is a problem.
    pub(super) grace: Duration,
    /// What is wrong, in whole sentences for the operator.
    pub(super) summary: String,
    /// What the operator should do about it.
    pub(super) action: String,
}

/// Lists what is wrong with this server, and what it sees to be wrong with its peers or the
/// cluster.
pub(super) fn find(server: &Observation, host: &Host) -> Vec<Condition> {
    let mut search = Search { server, me: &server.name, found: Vec::new() };
    search.quorum();
    search.links();
    search.disk(host);
    search.availability(&host.recent_faults);
    search.stored_events();
    search.files(host);
    search.lost_files(host);
    search.file_limits(host);
    search.clock();
    search.site_clocks(host);
    search.proxy(host);
    search.server_certificate();
    search.web_certificate(host);
    search.paging(host);
    search.pushes(host);
    search.emails(host);
    search.calls(host);
    search.single_sign_on(host);
    search.backups(host);
    search.theft(host);
    search.addresses(host);
    search.limits(host);
    search.logs(host);
    search.memory(host);
    search.other_clusters(host);
    search.roster_changes();
    search.settings(host.settings);
    search.versions();
    search.search_index(host);
    search.found
}

/// One search for conditions. Most methods are named after a subject, which they check, and add
/// what they find to `found`. The child modules have more such methods.
struct Search<'a> {
    /// This server's state, including what it knows about its peers.
    server: &'a Observation,
    /// This server's name.
    me: &'a ServerName,
    found: Vec<Condition>,
}

impl<'a> Search<'a> {
    /// Adds a condition about this server, without a grace period, and returns it. The caller can
    /// then change both, as in `self.add(…).about(peer).grace = LINK_GRACE`.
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
    const fn adopt_first(&self) -> &'static str {
        if self.server.roster.is_some() { "" } else { "`chatty-server adopt` and then " }
    }

    /// The alphabetically first server of the cluster. A condition of the whole cluster names this
    /// server. Reports with the same code and server are merged, so the condition then appears only
    /// once, however many servers find it.
    fn first_server(&self) -> &'a ServerName {
        self.server.peers.iter().map(|peer| &peer.name).fold(self.me, Ord::min)
    }

    fn quorum(&mut self) {
        let server = self.server;
        let me = self.me;
        let adopt_first = self.adopt_first();
        if !server.has_quorum && !server.may_be_away {
            let summary = format!(
                "{me} can't reach a majority of the servers, so new messages are not replicated."
            );
            let roster_advice = match server.roster {
                Some(_) => format!(
                    " If addresses have changed, run `chatty-server set-address`. If the servers were replaced, {}",
                    how_to_join(me)
                ),
                None => String::new(),
            };

            let action = format!(
                "Run `chatty-server start` on the other servers, or repair the network.\
                 {roster_advice} If most of them are permanently gone, run \
                 {adopt_first}`chatty-server recover`."
            );
            self.add(Code::NoQuorum, summary, action).grace = LINK_GRACE;
        }
    }

    /// Reports the peers that should have a link to this server, but don't. Joining peers are left
    /// to [`Self::roster_changes`].
    fn links(&mut self) {
        let server = self.server;
        let members = server.peers.iter().filter(|peer| peer.stage != Stage::Joining);
        for peer in members.filter(|peer| peer.link == LinkState::Down && peer.is_link_expected) {
            // `away_since_ms` is set only for a peer whose absence is normal.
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
        let is_unlimited = server.away_limit.is_zero();
        if is_unlimited || away_for <= server.away_limit {
            return;
        }

        let summary = format!("{me} has not reached {name} since {}.", utc_minute(since_ms));

        // Of the two servers, the one at the site without a vote has to join again.
        let server_at_site = if server.may_be_away { me } else { name };
        let action = format!(
            "Check the link between the sites. If the main site has moved, {} If such an absence \
             is normal, raise the setting `sites.away_hours`.",
            how_to_join(server_at_site)
        );
        self.add(Code::SiteAway, summary, action).about(name);
    }

    fn unreachable_peer(&mut self, name: &ServerName) {
        let server = self.server;
        let me = self.me;
        let adopt_first = self.adopt_first();
        let roster_advice = match server.roster {
            Some(_) => format!(
                " If it has moved, run `chatty-server set-address {name} HOST`. If it has lost its data, run \
                     `chatty-server join --replace {name}` on it."
            ),
            None => String::new(),
        };
        let action = format!(
            "Run `chatty-server start` on {name}, or check its log and its network.\
             {roster_advice} If it is permanently gone, run \
             {adopt_first}`chatty-server remove {name}`."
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
            let margin = DISK_MARGIN.min(disk.size / 10);
            let free_min = disk.reserve.saturating_add(margin);
            if disk.free < free_min {
                let summary =
                    format!("The disk of {me} has less than {} MiB free.", free_min / MIB);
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

    /// Reports that this server has no space for uploaded files, or lacks some.
    fn files(&mut self, host: &Host) {
        let server = self.server;
        let me = self.me;
        let totals = server.files;
        let cluster_has_files = totals.files > 0;

        if let Some(disk) = host.disk
            && cluster_has_files
            && !server.is_disk_full
        {
            // Files are stored piece by piece, and must leave a larger reserve than messages do.
            let reserve = reserve_for_files(disk.reserve);
            if disk.free.saturating_sub(reserve) < PIECE_BYTES as u64 {
                let summary = format!("The disk of {me} is too full to store more files.");
                let action = format!(
                    "Free some space on the data volume of {me}, or enlarge it. Files need more than {} MiB free.",
                    reserve / MIB
                );
                self.add(Code::NoSpaceForFiles, summary, action);
            }
        }

        if totals.to_fetch > 0 {
            let summary = format!("{me} lacks files that other servers have.");
            let action = format!(
                "If `chatty status` shows no progress, read the log of {me}. It may be out of space, or its network \
                 may be too slow."
            );
            self.add(Code::FilesBehind, summary, action).grace = TRANSFER_GRACE;
        }
    }

    /// Reports that no server has a file that was once whole.
    fn lost_files(&mut self, host: &Host) {
        if host.lost_files.is_empty() {
            return;
        }

        let first = self.first_server();
        let summary =
            format!("Attachments are lost: neither {first} nor any other server has a good copy.");
        let action = "The server's log names them, and `chatty verify` counts them. Copy them back \
                      from a backup, have their senders attach them again, or delete their \
                      messages.";
        let code = if host.are_losses_old { Code::FilesLostLongAgo } else { Code::FilesLost };
        self.add(code, summary, action).about(first).grace = RESTART_GRACE;
    }

    /// Reports that the uploaded files are near the cluster's limit on their number or total size.
    fn file_limits(&mut self, host: &Host) {
        let me = self.me;
        let totals = self.server.files;
        let count_limit = host.files_limit;
        let bytes_limit = self.server.file_bytes_limit;
        let is_over_90_percent = |used: u64, limit: u64| used > limit - limit / 10;

        if is_over_90_percent(totals.files as u64, count_limit as u64) {
            let summary =
                format!("{me} has over 90% of the {count_limit} files that the cluster can hold.");
            self.add(
                Code::FileLimitNear,
                summary,
                "Delete files, shorten the rooms' retention, or raise the setting `limits.files`.",
            );
        } else if bytes_limit > 0 && is_over_90_percent(totals.bytes, bytes_limit) {
            let size = format_size(bytes_limit);
            let summary =
                format!("The files on {me} take over 90% of the cluster's limit of {size}.");
            let action = "Delete files, shorten the rooms' retention, or raise the setting `limits.cluster_files_size`.";
            self.add(Code::FileLimitNear, summary, action);
        }
    }

    /// Reports addresses that this server can't listen on, and peers that don't answer at theirs.
    fn addresses(&mut self, host: &Host) {
        if !host.bind_failures.is_empty() {
            // Each failure is worded to follow the server's name.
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

    /// Reports the other limits that are nearly reached, such as those on accounts and on inodes.
    fn limits(&mut self, host: &Host) {
        if !host.scarce.is_empty() {
            let summary =
                format!("{} has used over 90% of {}.", self.me, host.scarce.join(" and "));
            let action = "Raise that limit, or delete what is not needed. Change a setting with \
                          `chatty-server config set`.";
            self.add(Code::LimitNear, summary, action);
        }
    }

    fn logs(&mut self, host: &Host) {
        if host.logs > MANY_LOGS {
            let summary = format!(
                "The cluster has {} logs, and each restart of a server can add one. With about \
                 55,000, clients can't connect.",
                host.logs
            );
            let action = "Find the server that restarts so often, and fix the cause. Logs are never \
                          removed, so if they keep growing, export the chat and import it into a \
                          new cluster.";
            let first_server = self.first_server();
            self.add(Code::ManyLogs, summary, action).about(first_server);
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

    /// Reports that this server's disk has lost events, or that it has seen two versions of one
    /// log.
    fn stored_events(&mut self) {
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
                let remedy =
                    if server.roster.is_some() { how_to_join(me) } else { self.how_to_replace() };
                let mut action = format!("Stop any copy of {me}. Then {remedy}");

                // A peer that is only away is not missing.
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

    /// Reports that this server's clock is wrong, or else that its date has jumped ahead.
    fn clock(&mut self) {
        let server = self.server;
        let me = self.me;
        let correct_it = format!("Correct the clock of {me}.");

        // The fence says whether the clock bars this server from writing, and why. `Jumped` is
        // reported further down, as an unconfirmed date. `fault` is `(description, action)`.
        let fault = match server.fence {
            Fence::Skewed => Some((
                "differs from the other servers' clocks, so it rejects messages",
                format!("{correct_it} If it was ahead, restart the server afterwards."),
            )),
            Fence::Unverified => Some((
                "is outside its certificate's validity period, so it rejects messages",
                format!("{correct_it} If it is right, run `chatty-server renew`."),
            )),
            Fence::Open | Fence::Jumped if server.is_clock_behind => {
                let reset =
                    "If it is right but was ahead before, see `chatty-server reset-clock --help`.";
                Some((
                    "is behind the time that the cluster has reached",
                    format!("{correct_it} {reset}"),
                ))
            }
            Fence::Open | Fence::Jumped => None,
        };

        if let Some((description, action)) = fault {
            let summary = format!("The clock of {me} {description}.");
            self.add(Code::ClockWrong, summary, action).grace = LINK_GRACE;
        } else if server.is_date_unconfirmed {
            let days_since_1970 = server.time_ms / DAY_MS;
            let (year, month, day) = civil(days_since_1970);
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

    /// Reports servers at other sites whose clocks are further ahead than drift can explain, which
    /// is [`HORIZON_MS`].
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

    /// Reports a reverse proxy that connects from an address that is not trusted.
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

    /// Reports that the certificate with which this server identifies itself expires soon.
    fn server_certificate(&mut self) {
        let me = self.me;
        let now_ms = self.server.time_ms;
        if let Some(ends_ms) = self.server.certificate_ends_ms
            && ends_ms.saturating_sub(now_ms) < RENEWAL_MS
        {
            let summary = format!("The certificate of {me} {}.", describe_expiry(ends_ms, now_ms));
            let action = "Run `chatty-server renew` and copy the new certificate to the server. After \
                          `chatty-server adopt`, certificates no longer expire.";
            self.add(Code::CertificateExpiring, summary, action);
        }
    }

    /// Reports that the certificate for browsers is overdue for renewal, or can't be ordered.
    fn web_certificate(&mut self, host: &Host) {
        let me = self.me;
        let now_ms = self.server.time_ms;
        let web = &host.web_certificate;
        let validity = web.validity.map(|(begins, ends)| (unix_ms(begins), unix_ms(ends)));

        // ACME clients renew when a third of the lifetime is left, so at a fifth it is overdue.
        if let Some((begins_ms, ends_ms)) = validity
            && ends_ms.saturating_sub(now_ms) <= ends_ms.saturating_sub(begins_ms) / 5
        {
            let summary =
                format!("The web app's certificate on {me} {}.", describe_expiry(ends_ms, now_ms));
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

        for rival in &host.rivals {
            self.rival(rival);
        }

        for (name, (site, _address)) in &host.left_at_sites {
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

    /// Reports a *rival*: a server of this chat that runs in a separate cluster. One of the two
    /// servers has to join the other's cluster.
    fn rival(&mut self, rival: &Rival) {
        let me = self.me;
        let name = &rival.name;

        // If both servers have the same name, these prefixes tell them apart.
        let (own_prefix, rival_prefix) =
            if name == me { ("this ", "the other ") } else { ("", "") };
        let this_server = format!("{own_prefix}{me}");
        let other_server = format!("{rival_prefix}{name}");
        let summary = format!(
            "The chat has split: {this_server} and {other_server} are in separate clusters. The \
             log of {this_server} has the address."
        );

        let (joiner, inviter) = if rival.should_join {
            (other_server, this_server)
        } else {
            (this_server, other_server)
        };
        let action = format!(
            "Run `chatty-server join` on {joiner}, with a link from `chatty-server invite` on \
             {inviter}. The messages of both are kept."
        );

        let joiner_name = if rival.should_join { name } else { me };
        self.add(Code::RosterConflict, summary, action).about(joiner_name).grace = LINK_GRACE;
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

        // Only linked peers have settings here. A peer's `admits_guests` is `None` if it has not
        // announced that setting.
        let announced = self.server.peers.iter().filter_map(|peer| peer.settings);
        let with_other_retention =
            announced.clone().filter(|peer| peer.retention != own.retention).count();
        let with_other_guests = announced
            .clone()
            .filter(|peer| peer.admits_guests.is_some() && peer.admits_guests != own.admits_guests)
            .count();

        let half = announced.count() / 2;
        let differing = match (with_other_retention > half, with_other_guests > half) {
            (false, false) => return,
            (true, false) => "`[retention]`",
            (false, true) => "`guests`",
            (true, true) => "`[retention]` and `guests`",
        };

        let summary = format!("{me} differs from other servers in {differing}.");
        let action = "Set it once for all servers with `chatty-server config set`.";
        self.add(Code::SettingsDiffer, summary, action);
    }

    /// Reports the servers that run an older version than others, including this one.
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

    /// Reports one outdated server. If it is away, that is only a warning.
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

/// When a certificate expires or has expired, as the end of a sentence.
fn describe_expiry(ends_ms: u64, now_ms: u64) -> String {
    let verb = if ends_ms < now_ms { "expired" } else { "expires" };
    format!("{verb} on {}", utc_minute(ends_ms))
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
