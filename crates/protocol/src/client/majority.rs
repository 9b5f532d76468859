//! Looks for a better server while the current one has no majority.
//!
//! A server that is cut off says so in a [`MajorityStatus`], and names the *candidates*: the
//! servers that may have a majority without it. It may still be the only server that this client
//! can reach, so the session goes on during the *search*.
//!
//! The search consists of *attempts*, with growing pauses between them. In an attempt, the client
//! opens an extra connection, a *probe*, to each candidate, and sends [`CheckMajority`] on it. The
//! client moves to the first candidate that confirms a majority. If none does in time, the
//! application is notified that the client is cut off.
//!
//! A client that has just attached to a cut-off server sends nothing at first, in case a better
//! server answers at once. The session's `looks_until` is the deadline of that *initial wait*.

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
/// The pause before the first attempt. It doubles after each attempt.
const PAUSE_MIN: Duration = Duration::from_millis(500);
/// The longest pause. A client must find a majority within ten seconds after that has become
/// reachable, which leaves time for this pause, an attempt and an attach.
const PAUSE_MAX: Duration = Duration::from_secs(4);
/// The longest pause while the application is in the background.
const BACKGROUND_PAUSE_MAX: Duration = Duration::from_mins(1);

/// An extra connection on which a candidate is asked whether it has a majority.
#[derive(Clone, Debug)]
struct Probe {
    conn: Conn,
    addr: String,
}

/// The state of a search for a server that has a majority.
#[derive(Clone, Debug)]
pub(super) struct Search {
    /// The connection to the cut-off server. The search ends with the session on it.
    session_conn: Conn,
    /// The servers that may have a majority, according to the cut-off server.
    candidates: Vec<ServerName>,
    /// The probes of the current attempt. Empty during a pause.
    probes: Vec<Probe>,
    /// The events that a candidate must have in the current attempt. They are restrictions, such as
    /// bans, that the client's messages rely on and that it can't take along to another server.
    required_events: Vector,
    /// When the current attempt times out, or the current pause ends.
    pub(super) due: Time,
    /// The length of the latest pause, before jitter.
    pause: Duration,
}

impl Search {
    /// Ends a long background pause, because the application has returned to the foreground.
    pub(super) fn hurry(&mut self, now: Time) {
        if self.probes.is_empty() && self.pause > PAUSE_MAX {
            self.pause = PAUSE_MAX;
            self.due = now;
        }
    }
}

impl Client {
    /// Whether the server has no majority, and this client has found no better one. Each change is
    /// announced by an [`Output::Tell`] with a [`MajorityStatus`].
    pub const fn is_cut_off(&self) -> bool {
        self.is_cut_off
    }

    /// Whether the server has no majority. Unlike [`Self::is_cut_off`], this is true as soon as the
    /// server says so, while the client may still find a better one.
    #[doc(hidden)]
    pub const fn is_server_cut_off(&self) -> bool {
        self.is_cut_off || self.search.is_some()
    }

    /// Whether a stored message can be expected to be replicated within seconds, possibly after a
    /// move to another server. That is not so in three cases:
    ///
    /// - The client is cut off.
    /// - The server is too old to say whether it is cut off.
    /// - The server can't reach another site of the cluster. Moving to another server won't help.
    #[doc(hidden)]
    pub fn may_reach_majority(&self) -> bool {
        let is_server_old =
            matches!(&self.phase, Phase::Attached(session) if session.minor < MAJORITY_SINCE);
        !self.is_cut_off && !is_server_old && self.sites_away().is_empty()
    }

    /// Sets whether the client is cut off, and notifies the application if that has changed.
    pub(super) fn set_cut_off(&mut self, is_cut_off: bool) {
        if self.is_cut_off == is_cut_off {
            return;
        }
        self.is_cut_off = is_cut_off;

        let has_majority = !is_cut_off;
        let candidates = Vec::new();
        let status = MajorityStatus::new(has_majority, candidates);
        self.outputs.push_back(Output::Tell(status.to_raw()));
    }

    /// Starts, updates or ends the search, according to what the current server reports.
    pub(super) fn on_majority_status(&mut self, now: Time, status: MajorityStatus) {
        let Phase::Attached(session) = &self.phase else { return };
        let MajorityStatus { has_majority, candidates } = status;

        if has_majority {
            self.end_search();
            self.set_cut_off(false);
            self.end_initial_wait(now);
        } else if let Some(search) = &mut self.search {
            search.candidates = candidates;
        } else {
            // The server notifies all its clients at the same moment, so jitter spreads their
            // dials. A client in its initial wait was notified on its own, and starts at once.
            let is_in_initial_wait = session.looks_until.is_some();
            let session_conn = session.conn;
            let due = if is_in_initial_wait { now } else { now + self.jittered(PAUSE_MIN) };
            self.search = Some(Search {
                session_conn,
                candidates,
                probes: Vec::new(),
                required_events: Vector::new(),
                due,
                pause: PAUSE_MIN,
            });
        }
    }

    /// Starts or ends an attempt if that is due. Ends the whole search if its session is over or
    /// is being ended.
    pub(super) fn advance_search(&mut self, now: Time) {
        let Some(search) = &self.search else { return };
        let is_session_active = matches!(
            &self.phase,
            Phase::Attached(session)
                if session.conn == search.session_conn && session.detach.is_none()
        );

        if !is_session_active {
            self.end_search();
        } else if search.due <= now && search.probes.is_empty() {
            self.start_attempt(now);
        } else if search.due <= now {
            self.end_attempt(now);
        }
    }

    /// Dials a probe to each address that may lead to a candidate.
    fn start_attempt(&mut self, now: Time) {
        let (Phase::Attached(session), Some(search)) = (&self.phase, &mut self.search) else {
            return;
        };
        let addresses = self.dialer.addresses_of(&search.candidates, &session.addr);
        if addresses.is_empty() {
            return self.end_attempt(now);
        }

        search.due = now + PROBE_TIMEOUT;
        search.required_events = self.restrictions.needed_elsewhere();
        for addr in addresses {
            self.last_conn += 1;
            let conn = Conn(self.last_conn);
            self.dialer.started(now, &addr);
            self.outputs.push_back(Output::Dial(conn, addr.clone()));
            search.probes.push(Probe { conn, addr });
        }
    }

    /// Ends an attempt that has found no better server, and starts the next pause.
    fn end_attempt(&mut self, now: Time) {
        let Some(mut search) = self.search.take() else { return };
        self.outputs.extend(search.probes.drain(..).map(|probe| Output::Hangup(probe.conn)));

        let pause_max = if self.is_background { BACKGROUND_PAUSE_MAX } else { PAUSE_MAX };
        if !bug!(SearchWithoutBackoff) {
            search.pause = (search.pause * 2).min(pause_max);
        }
        search.due = now + self.jittered(search.pause);
        self.search = Some(search);

        self.set_cut_off(true);
        self.end_initial_wait(now);
    }

    /// Ends the initial wait, if the session is still in it, and sends what was waiting.
    fn end_initial_wait(&mut self, now: Time) {
        if let Phase::Attached(session) = &mut self.phase
            && session.looks_until.is_some()
        {
            session.looks_until = None;
            self.pump(now);
        }
    }

    /// Ends the search, if there is one, and hangs up its probes.
    fn end_search(&mut self) {
        let Some(search) = self.search.take() else { return };
        self.outputs.extend(search.probes.into_iter().map(|probe| Output::Hangup(probe.conn)));
    }

    /// A random time between half of `pause` and all of it.
    fn jittered(&mut self, pause: Duration) -> Duration {
        let half = pause / 2;
        let micros = u64::try_from(half.as_micros()).unwrap_or(u64::MAX);
        half + Duration::from_micros(self.rng.below(micros))
    }

    /// Whether `conn` is a probe of the current attempt.
    pub(super) fn is_majority_probe(&self, conn: Conn) -> bool {
        let Some(search) = &self.search else { return false };
        search.probes.iter().any(|probe| probe.conn == conn)
    }

    /// Asks a candidate whether it has a majority and the required events.
    pub(super) fn on_probe_connected(&mut self, now: Time, conn: Conn) {
        let Some(search) = &mut self.search else { return };
        search.due = now + PROBE_TIMEOUT;

        // The request changes nothing and is about no room, so it needs neither a mid nor a room.
        let check = CheckMajority::new(search.required_events.clone());
        let outgoing = OutgoingRequest::feature(&check, Mid::default());
        let request = outgoing.request(self.request_id(), None, CLIENT_MINOR);
        self.send(conn, request);
    }

    /// Handles an item from a candidate. `Done` confirms the [`CheckMajority`].
    pub(super) fn on_probe_item(&mut self, now: Time, conn: Conn, item: &Item) {
        match item {
            Item::Done(_) if self.is_majority_check_current() => self.move_to_probe(now, conn),
            Item::Done(_) | Item::Refused(_) | Item::Leaving(_) => self.drop_probe(now, conn),
            _ => {}
        }
    }

    /// Whether the current attempt has asked for all the events that are required now. The user may
    /// have changed a room's access since the attempt began.
    fn is_majority_check_current(&self) -> bool {
        let Some(search) = &self.search else { return false };
        search.required_events.covers_all(&self.restrictions.needed_elsewhere())
    }

    /// Hangs up a probe that has failed. The attempt ends with its last probe.
    pub(super) fn drop_probe(&mut self, now: Time, conn: Conn) {
        let Some(search) = &mut self.search else { return };
        search.probes.retain(|probe| probe.conn != conn);
        self.outputs.push_back(Output::Hangup(conn));
        if search.probes.is_empty() {
            self.end_attempt(now);
        }
    }

    /// Leaves the cut-off server, and attaches on the probe whose server has confirmed a majority.
    fn move_to_probe(&mut self, now: Time, conn: Conn) {
        // Take the probe out first, so that ending the search does not hang it up.
        let Some(search) = &mut self.search else { return };
        let Some(index) = search.probes.iter().position(|probe| probe.conn == conn) else { return };
        let addr = search.probes.remove(index).addr;
        self.end_search();

        // Count the cut-off server as failed. If the attach fails, the others are then tried first.
        if let Phase::Attached(session) = &self.phase {
            self.dialer.failed(now, &session.addr, &mut self.rng);
        }
        self.switch_to(now, conn, addr);
        self.on_connected(now, conn);
    }
}
