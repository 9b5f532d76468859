//! Looks for a better server while the current one has no majority.
//!
//! The cut-off server may be the only one that this client can reach, so the session goes on. Beside it, the client dials the
//! servers that may have a majority, and moves as soon as one confirms that. No answer means no. If an attempt finds nothing,
//! the application is notified, and the client tries again after a pause.

use std::time::Duration;

use super::io::{Conn, Output};
use super::request::OutgoingRequest;
use super::{Client, Phase};
use crate::bugs::bug;
use crate::features::FeatureUpdate as _;
use crate::features::majority::{CheckMajority, MajorityStatus};
use crate::types::id::{Mid, ServerName};
use crate::types::time::Time;
use crate::types::vector::Vector;
use crate::wire::session::{CLIENT_MINOR, Item, MAJORITY_SINCE};

/// How long a candidate has to connect, and then again to answer.
const PROBE_TIMEOUT: Duration = Duration::from_secs(3);
/// The pause before an attempt doubles between these. With an attempt and an attach, the longest stays under the ten
/// seconds in which a client must find a majority that has become reachable.
const PAUSE_MIN: Duration = Duration::from_millis(500);
const PAUSE_MAX: Duration = Duration::from_secs(4);
/// The longest pause while nobody is looking.
const BACKGROUND_PAUSE_MAX: Duration = Duration::from_mins(1);

/// The search of one session.
#[derive(Clone, Debug)]
pub(super) struct Search {
    session: Conn,
    candidates: Vec<ServerName>,
    /// The connections of the current attempt, and their addresses.
    probes: Vec<(Conn, String)>,
    /// The events that a candidate must have in that attempt.
    needs: Vector,
    /// When that attempt ends, or else the next begins.
    pub(super) due: Time,
    pause: Duration,
}

impl Search {
    /// Ends a pause that was only that long because nobody was looking.
    pub(super) fn hurry(&mut self, now: Time) {
        if self.probes.is_empty() && self.pause > PAUSE_MAX {
            self.pause = PAUSE_MAX;
            self.due = now;
        }
    }
}

impl Client {
    /// Whether the server has no majority, and this client has found no better one. An [`Output::Tell`] with a
    /// [`MajorityStatus`] announces each change.
    pub const fn is_cut_off(&self) -> bool {
        self.is_cut_off
    }

    /// Whether a message that is only stored may be replicated within seconds, if need be after a move. An older server doesn't
    /// say that it is cut off, and a site that is away has nobody to move to.
    #[doc(hidden)]
    pub fn may_reach_majority(&self) -> bool {
        let is_server_old =
            matches!(&self.phase, Phase::Attached(session) if session.minor < MAJORITY_SINCE);
        !self.is_cut_off && !is_server_old && self.sites_away().is_empty()
    }

    pub(super) fn set_cut_off(&mut self, is_cut_off: bool) {
        if std::mem::replace(&mut self.is_cut_off, is_cut_off) != is_cut_off {
            let status = MajorityStatus::new(!is_cut_off, Vec::new());
            self.outputs.push_back(Output::Tell(status.to_raw()));
        }
    }

    pub(super) fn on_majority_status(&mut self, now: Time, status: MajorityStatus) {
        let Phase::Attached(session) = &self.phase else { return };
        let MajorityStatus { has_majority, candidates } = status;

        if has_majority {
            self.end_search();
            self.set_cut_off(false);
            self.stop_waiting(now);
        } else if let Some(search) = &mut self.search {
            search.candidates = candidates;
        } else {
            // All clients of the server are notified at the same moment, apart from those that have just arrived.
            let is_waiting = session.looks_until.is_some();
            let session = session.conn;
            let due = if is_waiting { now } else { now + self.jittered(PAUSE_MIN) };
            self.search = Some(Search {
                session,
                candidates,
                probes: Vec::new(),
                needs: Vector::new(),
                due,
                pause: PAUSE_MIN,
            });
        }
    }

    /// Starts or ends an attempt if that is due, and ends the search with its session.
    pub(super) fn advance_search(&mut self, now: Time) {
        let Some(search) = &self.search else { return };
        let is_current = matches!(
            &self.phase,
            Phase::Attached(session) if session.conn == search.session && session.detach.is_none()
        );

        if !is_current {
            self.end_search();
        } else if search.due <= now && search.probes.is_empty() {
            self.start_attempt(now);
        } else if search.due <= now {
            self.end_attempt(now);
        }
    }

    fn start_attempt(&mut self, now: Time) {
        let (Phase::Attached(session), Some(search)) = (&self.phase, &mut self.search) else {
            return;
        };
        let addresses = self.dialer.addresses_of(&search.candidates, &session.addr);
        if addresses.is_empty() {
            return self.end_attempt(now);
        }

        search.due = now + PROBE_TIMEOUT;
        search.needs = self.restrictions.needed_elsewhere();
        for addr in addresses {
            self.last_conn += 1;
            let conn = Conn(self.last_conn);
            self.dialer.started(now, &addr);
            self.outputs.push_back(Output::Dial(conn, addr.clone()));
            search.probes.push((conn, addr));
        }
    }

    fn end_attempt(&mut self, now: Time) {
        let Some(mut search) = self.search.take() else { return };
        self.outputs.extend(search.probes.drain(..).map(|(conn, _)| Output::Hangup(conn)));

        let pause_max = if self.is_background { BACKGROUND_PAUSE_MAX } else { PAUSE_MAX };
        if !bug!(SearchWithoutBackoff) {
            search.pause = (search.pause * 2).min(pause_max);
        }
        search.due = now + self.jittered(search.pause);
        self.search = Some(search);
        self.set_cut_off(true);
        self.stop_waiting(now);
    }

    /// Uses the current server after all.
    fn stop_waiting(&mut self, now: Time) {
        if let Phase::Attached(session) = &mut self.phase
            && session.looks_until.take().is_some()
        {
            self.pump(now);
        }
    }

    fn end_search(&mut self) {
        let probes = self.search.take().into_iter().flat_map(|search| search.probes);
        self.outputs.extend(probes.map(|(conn, _)| Output::Hangup(conn)));
    }

    /// A random time between half of `pause` and all of it.
    fn jittered(&mut self, pause: Duration) -> Duration {
        let half = pause / 2;
        let micros = u64::try_from(half.as_micros()).unwrap_or(u64::MAX);
        half + Duration::from_micros(self.rng.below(micros))
    }

    pub(super) fn is_majority_probe(&self, conn: Conn) -> bool {
        self.search.iter().flat_map(|search| &search.probes).any(|(probe, _)| *probe == conn)
    }

    pub(super) fn on_probe_connected(&mut self, now: Time, conn: Conn) {
        let Some(search) = &mut self.search else { return };
        search.due = now + PROBE_TIMEOUT;

        let check = CheckMajority::new(search.needs.clone());
        let check = OutgoingRequest::feature(&check, Mid::default());
        let request = check.request(self.request_id(), None, CLIENT_MINOR);
        self.send(conn, request);
    }

    pub(super) fn on_probe_item(&mut self, now: Time, conn: Conn, item: &Item) {
        // The user may have changed a room's access since the attempt began.
        let has_asked_enough =
            |search: &Search| search.needs.covers_all(&self.restrictions.needed_elsewhere());
        match item {
            Item::Done(_) if self.search.as_ref().is_some_and(has_asked_enough) => {
                self.move_to_probe(now, conn)
            }
            Item::Done(_) | Item::Refused(_) | Item::Leaving(_) => self.drop_probe(now, conn),
            _ => {}
        }
    }

    pub(super) fn drop_probe(&mut self, now: Time, conn: Conn) {
        let Some(search) = &mut self.search else { return };
        search.probes.retain(|(probe, _)| *probe != conn);
        self.outputs.push_back(Output::Hangup(conn));
        if search.probes.is_empty() {
            self.end_attempt(now);
        }
    }

    fn move_to_probe(&mut self, now: Time, conn: Conn) {
        let Some(search) = &mut self.search else { return };
        let Some((_, addr)) = search.probes.extract_if(.., |(probe, _)| *probe == conn).next()
        else {
            return;
        };
        self.end_search();

        // If the attach fails, the other servers are tried before this one.
        if let Phase::Attached(session) = &self.phase {
            self.dialer.failed(now, &session.addr, &mut self.rng);
        }
        self.switch_to(now, conn, addr);
        self.on_connected(now, conn);
    }
}
