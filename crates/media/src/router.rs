//! The media thread's loop, which forwards the audio and video packets of calls.
//!
//! A *stream* is one track of one participant, such as their voice. Its packets come from a browser
//! or from a *link*, which is a connection to another server. The core's [`MediaPlan`] lists the
//! source and the receivers of each stream, and all other packets are dropped.

use std::collections::{BTreeMap, HashMap};
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::{Duration, Instant};

use chatty_net::media::{Datagram, MediaSocket};
use chatty_protocol::id::{LinkId, RoomId};
use chatty_protocol::types::call::{
    CallEnd, ConnectionId, MediaEvent, MediaPlan, StreamId, Throttle,
};
use str0m::net::{Protocol, Transmit};

use crate::browser::{Browser, Outcome};
use crate::link::Link;
use crate::packet::{LinkMessage, Packet};
use crate::{Addresses, AddressesAt, Incoming, Input, Statistics, tcp};

/// How often slots, links and deadlines are checked.
const CHECK_PERIOD: Duration = Duration::from_millis(100);
/// The most inputs between two rounds of sending.
const BATCH_MAX: usize = 32;
/// A connection is closed if it isn't established in this time.
const CONNECT_LIMIT: Duration = Duration::from_secs(30);
/// A connection that isn't established in this time is reported as delayed, so that the other
/// participants know. Even a failover takes far less.
const DELAYED_AFTER: Duration = Duration::from_secs(2);
/// A connection that has tried for this long counts as a failure, even if its user gives up.
const FAILURE_AFTER: Duration = Duration::from_secs(5);
/// The count of failures in a row is reset this long after the last failure. Nor does the count
/// grow for this long after a connection has worked.
const FAILURES_LAST: Duration = Duration::from_hours(1);
/// How long a TCP connection has to prove that it belongs to a call.
const TCP_LIMIT: Duration = Duration::from_secs(10);
/// The shortest time between two requests for a keyframe of one stream.
const KEYFRAME_PERIOD: Duration = Duration::from_millis(500);
/// A camera's layer counts as stopped after this long without a packet.
const FLOW_GAP: Duration = Duration::from_secs(1);
/// The most addresses that are remembered for each connection.
const PATHS_MAX: usize = 16;

/// Where a stream's packets come from and where they go.
#[derive(Default)]
struct Stream {
    source: Option<Source>,
    /// The browsers that may receive the stream.
    browsers: Vec<ConnectionId>,
    /// The links that may receive the stream, each with the room of the call.
    links: Vec<(LinkId, RoomId)>,
    /// The recent peak of loudness, which falls by a decibel with each packet.
    loudness: u8,
    /// When the last packet arrived.
    arrived_at: Option<Instant>,
    keyframe_requested_at: Option<Instant>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Browser(ConnectionId),
    Link(LinkId),
}

pub(crate) struct Router {
    socket: MediaSocket,
    statistics: Statistics,
    report: Box<dyn Fn(MediaEvent) + Send>,
    addresses: Addresses,
    addresses_at: AddressesAt,
    browsers: BTreeMap<ConnectionId, Browser>,
    links: BTreeMap<LinkId, Link>,
    streams: BTreeMap<StreamId, Stream>,
    /// The connection at each address, and the local address at which its packets arrive.
    paths: HashMap<SocketAddr, (ConnectionId, Option<IpAddr>)>,
    /// The TCP connection from each address, and when it was opened.
    tcp: HashMap<SocketAddr, (tcp::Writer, Instant)>,
    /// When the next periodic check is due.
    check_at: Instant,
    /// When a check last found a connected browser.
    worked_at: Option<Instant>,
    /// When the count of failures in a row last grew.
    failed_at: Option<Instant>,
}

impl Router {
    pub(crate) fn new(
        socket: MediaSocket,
        statistics: Statistics,
        report: Box<dyn Fn(MediaEvent) + Send>,
    ) -> Self {
        Self {
            socket,
            statistics,
            report,
            addresses: Addresses::default(),
            addresses_at: Box::new(|_| Addresses::default()),
            browsers: BTreeMap::new(),
            links: BTreeMap::new(),
            streams: BTreeMap::new(),
            paths: HashMap::new(),
            tcp: HashMap::new(),
            check_at: Instant::now(),
            worked_at: None,
            failed_at: None,
        }
    }

    /// Handles inputs until the thread is stopped. `waiting` counts the packets among the inputs.
    pub(crate) fn run(mut self, inputs: &Receiver<Input>, waiting: &AtomicUsize) {
        loop {
            let first = match inputs.recv_timeout(self.time_to_wait()) {
                Err(RecvTimeoutError::Disconnected) => return,
                first => first.ok(),
            };

            for input in first.into_iter().chain(inputs.try_iter()).take(BATCH_MAX) {
                let now = Instant::now();
                match input {
                    Input::Stop => return,
                    Input::Plan(plan, offers) => self.set_plan(now, plan, offers),
                    Input::Addresses(addresses) => self.addresses = addresses,
                    Input::AddressesAt(list) => self.addresses_at = list,
                    Input::LinkUp(id, link) => drop(self.links.insert(id, link)),
                    Input::LinkDown(id) => drop(self.links.remove(&id)),
                    Input::TcpOpened(from, writer) => drop(self.tcp.insert(from, (writer, now))),
                    Input::Packet(packet) => {
                        waiting.fetch_sub(1, Ordering::Relaxed);
                        self.receive(now, packet);
                    }
                }
            }

            let now = Instant::now();
            if now >= self.check_at {
                self.check(now);
            }
            self.handle_timeouts(now);
        }
    }

    /// How long the loop may wait for an input before it has other work to do.
    fn time_to_wait(&self) -> Duration {
        let is_idle = self.browsers.is_empty() && self.streams.is_empty() && self.tcp.is_empty();
        if is_idle {
            // An idle thread still has to reset the count of failures in a row.
            return FAILURES_LAST / 4;
        }

        let deadlines = self.browsers.values().map(|browser| browser.deadline);
        let earliest = deadlines.fold(self.check_at, Instant::min);
        earliest.saturating_duration_since(Instant::now())
    }

    fn handle_timeouts(&mut self, now: Instant) {
        let due: Vec<ConnectionId> = self
            .browsers
            .iter()
            .filter(|(_, browser)| browser.deadline <= now)
            .map(|(id, _)| *id)
            .collect();

        for id in due {
            let mut outcomes = Vec::new();
            if let Some(browser) = self.browsers.get_mut(&id) {
                browser.handle_timeout(now, &mut outcomes);
            }
            self.execute(now, id, outcomes);
        }
    }

    /// Applies a new plan. `offers` are the SDP offers of its new connections.
    fn set_plan(&mut self, now: Instant, plan: MediaPlan, offers: Vec<(ConnectionId, String)>) {
        let unlisted: Vec<ConnectionId> =
            self.browsers.keys().copied().filter(|id| !plan.connections.contains_key(id)).collect();
        for id in unlisted {
            self.close(now, id);
        }

        for (id, offer) in offers {
            let arrived_at = plan.connections.get(&id).and_then(|own| own.arrived_at);
            self.answer_offer(now, id, &offer, arrived_at);
        }

        self.route_streams(plan);
        self.check(now);
    }

    /// Accepts a browser's offer, and reports the answer or the error. `arrived_at` is the local
    /// address at which the browser's session has reached this server.
    fn answer_offer(
        &mut self,
        now: Instant,
        id: ConnectionId,
        offer: &str,
        arrived_at: Option<IpAddr>,
    ) {
        let nearest = arrived_at.map(&self.addresses_at).unwrap_or_default();
        let addresses = self.addresses.clone().with(nearest);
        let answer = match Browser::accept(now, &addresses, offer) {
            Ok((browser, answer)) => {
                self.browsers.insert(id, browser);
                Ok(answer)
            }
            Err(error) => Err(error),
        };

        if answer == Err(CallEnd::NoAddress) {
            self.count_failure(now);
        }
        (self.report)(MediaEvent::Connection(id, answer));
    }

    /// Replaces the source and the receivers of every stream with those in the plan.
    fn route_streams(&mut self, plan: MediaPlan) {
        for stream in self.streams.values_mut() {
            stream.source = None;
            stream.browsers = Vec::new();
            stream.links = Vec::new();
        }

        for (id, connection_plan) in plan.connections {
            let Some(browser) = self.browsers.get_mut(&id) else { continue };
            for stream in &connection_plan.sends {
                self.streams.entry(*stream).or_default().source = Some(Source::Browser(id));
            }
            for stream in connection_plan.receives() {
                self.streams.entry(stream).or_default().browsers.push(id);
            }
            browser.plan = connection_plan;
        }

        for (stream, link) in plan.incoming {
            self.streams.entry(stream).or_default().source = Some(Source::Link(link));
        }

        for (link, streams) in plan.outgoing {
            for (stream, room) in streams {
                self.streams.entry(stream).or_default().links.push((link, room));
            }
        }

        self.streams.retain(|_, stream| stream.source.is_some());
    }

    fn close(&mut self, now: Instant, id: ConnectionId) {
        self.forget_paths(id);

        let has_failed = self.browsers.remove(&id).is_some_and(|browser| {
            !browser.is_connected && now >= browser.created_at + FAILURE_AFTER
        });
        if has_failed {
            self.count_failure(now);
        }
    }

    fn forget_paths(&mut self, id: ConnectionId) {
        self.paths.retain(|_, (owner, _)| *owner != id);
    }

    fn count_failure(&mut self, now: Instant) {
        self.statistics.failures.inc();

        // If a connection has worked recently, the fault is probably at the user's end.
        if self.worked_at.is_none_or(|at| now >= at + FAILURES_LAST) {
            self.statistics.failures_in_a_row.inc();
            self.failed_at = Some(now);
        }
    }

    fn receive(&mut self, now: Instant, packet: Incoming) {
        match packet {
            Incoming::Udp(datagram) => self.receive_from_browser(now, Protocol::Udp, &datagram),
            Incoming::Tcp(datagram) => self.receive_from_browser(now, Protocol::Tcp, &datagram),
            Incoming::Link(link, LinkMessage::Packet(packet)) => {
                self.forward(now, Source::Link(link), &packet)
            }
            Incoming::Link(_, LinkMessage::KeyframeRequest(stream)) => {
                self.request_keyframe(now, stream)
            }
        }
    }

    fn receive_from_browser(&mut self, now: Instant, protocol: Protocol, datagram: &Datagram) {
        let Datagram { from, to, bytes } = datagram;
        let mut outcomes = Vec::new();

        if let Some(&(id, _)) = self.paths.get(from)
            && let Some(browser) = self.browsers.get_mut(&id)
            && browser.receive(now, protocol, datagram, &mut outcomes)
        {
            self.paths.insert(*from, (id, *to));
            self.execute(now, id, outcomes);
            return;
        }

        // Only STUN, which has the connection's credentials, can come from a new address. Its first
        // byte is 0 or 1.
        let is_stun = bytes.first().is_some_and(|first| *first < 2);
        if !is_stun {
            return;
        }

        let mut receiver = None;
        for (id, browser) in &mut self.browsers {
            if browser.receive(now, protocol, datagram, &mut outcomes) {
                receiver = Some(*id);
                break;
            }
        }
        let Some(id) = receiver else { return };

        let path_count = self.paths.values().filter(|(owner, _)| *owner == id).count();
        if path_count >= PATHS_MAX {
            self.forget_paths(id);
        }
        self.paths.insert(*from, (id, *to));
        self.execute(now, id, outcomes);
    }

    /// Acts on what a browser's connection has produced, and closes the connection if it has
    /// failed.
    fn execute(&mut self, now: Instant, id: ConnectionId, outcomes: Vec<Outcome>) {
        for outcome in outcomes {
            match outcome {
                Outcome::Transmit(transmit) => self.transmit(now, id, transmit),
                Outcome::Packet(packet) => self.forward(now, Source::Browser(id), &packet),
                Outcome::KeyframeRequest(stream) => self.request_keyframe(now, stream),
            }
        }

        let Some(browser) = self.browsers.get(&id) else { return };
        let has_timed_out = !browser.is_connected && now >= browser.created_at + CONNECT_LIMIT;
        if browser.has_failed || has_timed_out {
            self.close(now, id);
            (self.report)(MediaEvent::Connection(id, Err(CallEnd::Failed)));
        }
    }

    fn transmit(&mut self, now: Instant, id: ConnectionId, transmit: Transmit) {
        let Transmit { proto, destination, contents, .. } = transmit;
        if proto == Protocol::Udp {
            let local = self.paths.get(&destination).and_then(|(_, local)| *local);
            self.socket.send(destination, local, &contents);
            return;
        }

        let Some((writer, _)) = self.tcp.get(&destination) else { return };
        let is_dropped = writer.try_send(contents.into()).is_err();
        if is_dropped && let Some(browser) = self.browsers.get_mut(&id) {
            browser.pace.on_late_video(now);
        }
    }

    /// Sends a packet to its stream's receivers, if it comes from the source that the plan names.
    fn forward(&mut self, now: Instant, source: Source, packet: &Packet) {
        let Some(stream) = self.streams.get_mut(&packet.stream) else { return };
        if stream.source != Some(source) {
            return;
        }

        stream.loudness = stream.loudness.saturating_sub(1).max(packet.loudness);
        stream.arrived_at = Some(now);

        let mut sent: u64 = 0;
        for id in &stream.browsers {
            if let Some(browser) = self.browsers.get_mut(id)
                && browser.forward(now, packet, stream.loudness)
            {
                sent += 1;
            }
        }
        for (id, room) in &stream.links {
            if let Some(link) = self.links.get_mut(id)
                && link.forward(now, *room, packet, stream.loudness)
            {
                sent += 1;
            }
        }
        self.statistics.forwarded.inc_by(sent);
    }

    /// Asks a stream's source for a keyframe, unless it was asked very recently.
    fn request_keyframe(&mut self, now: Instant, id: StreamId) {
        let Some(stream) = self.streams.get_mut(&id) else { return };
        if stream.keyframe_requested_at.is_some_and(|at| now < at + KEYFRAME_PERIOD) {
            return;
        }
        stream.keyframe_requested_at = Some(now);

        match stream.source {
            Some(Source::Browser(from)) => {
                if let Some(browser) = self.browsers.get_mut(&from) {
                    browser.request_keyframe(now, id.track());
                }
            }
            Some(Source::Link(from)) => {
                if let Some(link) = self.links.get(&from) {
                    link.send_datagram(&LinkMessage::KeyframeRequest(id));
                }
            }
            None => {}
        }
    }

    /// Does the work that is due every [`CHECK_PERIOD`] and after each new plan.
    fn check(&mut self, now: Instant) {
        self.check_at = now + CHECK_PERIOD;
        self.check_browsers(now);
        self.check_links(now);

        // A TCP connection gets a path once a browser's connection has accepted one of its packets.
        self.tcp.retain(|from, (writer, since)| {
            !writer.is_closed() && (self.paths.contains_key(from) || now < *since + TCP_LIMIT)
        });

        self.update_statistics(now);
    }

    /// Reports changes in each browser's throttle and delay, and chooses the videos that it gets.
    fn check_browsers(&mut self, now: Instant) {
        let is_flowing = |id: StreamId| {
            let arrived_at = self.streams.get(&id).and_then(|stream| stream.arrived_at);
            arrived_at.is_some_and(|at| now < at + FLOW_GAP)
        };

        let mut awaiting_keyframe = Vec::new();
        for (id, browser) in &mut self.browsers {
            browser.pace.recover(now);
            let throttle = browser.pace.throttle();
            if browser.reported_throttle != throttle {
                browser.reported_throttle = throttle;
                (self.report)(MediaEvent::BrowserThrottled(*id, throttle));
            }

            let is_known = browser.is_connected || now >= browser.created_at + DELAYED_AFTER;
            let is_delayed = !browser.is_connected;
            if is_known && browser.reported_delay != Some(is_delayed) {
                browser.reported_delay = Some(is_delayed);
                (self.report)(MediaEvent::Delayed(*id, is_delayed));
            }

            awaiting_keyframe.extend(browser.choose_videos(is_flowing));
        }

        for stream in awaiting_keyframe {
            self.request_keyframe(now, stream);
        }
    }

    /// Lets each link adjust what it leaves out, and reports the changes.
    fn check_links(&mut self, now: Instant) {
        for (id, link) in &mut self.links {
            let routes = self.streams.values().flat_map(|stream| &stream.links);
            let rooms: Vec<RoomId> =
                routes.filter(|(to, _)| to == id).map(|(_, room)| *room).collect();

            let before = link.throttle();
            link.check(now, &rooms);
            if link.throttle() != before {
                (self.report)(MediaEvent::Throttled(*id, link.throttle()));
            }
        }
    }

    fn update_statistics(&mut self, now: Instant) {
        let connected = self.browsers.values().filter(|browser| browser.is_connected).count();
        if connected > 0 {
            self.worked_at = Some(now);
        }
        if connected > 0 || self.failed_at.is_some_and(|at| now >= at + FAILURES_LAST) {
            self.statistics.failures_in_a_row.set(0);
        }
        self.statistics.connections.set(connected as i64);

        let slow_links = self.links.values().filter(|link| link.throttle() != Throttle::None);
        self.statistics.slow_links.set(slow_links.count() as i64);
    }
}
