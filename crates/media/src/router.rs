//! The media thread's loop, which forwards the audio and video packets of calls.
//!
//! A *stream* is one participant's voice, screen or camera. Its packets come from a [`Browser`],
//! which is one participant's WebRTC connection, or from a [`Link`], which is a connection to
//! another server. The core's [`MediaPlan`] lists the source and the receivers of each stream, and
//! all other packets are dropped.
//!
//! The [`Router`] does three things:
//!
//! - It opens and closes the browsers' connections as the plan changes. A browser asks for a
//!   connection with an SDP *offer*, and gets an *answer* with this server's addresses.
//! - It forwards packets. All browsers send to the same ports, so the router remembers which
//!   connection each remote address belongs to. That is called a *path*. A viewer's request for a
//!   *keyframe*, a video frame from which decoding can start, travels back to the stream's source.
//! - It periodically checks every browser and link, and reports changes to the core, such as a new
//!   [`Throttle`] level. That level says how much media is left out for a slow receiver.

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

/// How often [`Router::check`] runs.
const CHECK_PERIOD: Duration = Duration::from_millis(100);
/// The maximum number of inputs that are handled before the browsers get to send what is queued.
const BATCH_MAX: usize = 32;
/// A connection is closed if it isn't established in this time.
const CONNECT_LIMIT: Duration = Duration::from_secs(30);
/// A connection that isn't established in this time is reported as delayed, so that the other
/// participants know. Even a failover takes far less.
const DELAYED_AFTER: Duration = Duration::from_secs(2);
/// A connection that is closed before it was established counts as a failure, provided that it has
/// tried for this long. That includes a connection whose user gives up.
const FAILURE_AFTER: Duration = Duration::from_secs(5);
/// How far back [`Statistics::failures_in_a_row`] looks. That count is reset this long after it
/// last grew. It also doesn't grow for this long after a connection has worked.
const FAILURE_MEMORY: Duration = Duration::from_hours(1);
/// How long a TCP connection has to prove that it belongs to a call.
const TCP_LIMIT: Duration = Duration::from_secs(10);
/// The shortest time between two requests for a keyframe of one stream.
const KEYFRAME_PERIOD: Duration = Duration::from_millis(500);
/// A stream counts as stopped after this long without a packet.
const FLOW_GAP: Duration = Duration::from_secs(1);
/// The maximum number of paths of one connection. If another is needed, the old ones are forgotten.
const PATHS_MAX: usize = 16;

/// Where a stream's packets come from and where they go.
#[derive(Default)]
struct Stream {
    /// `None` only while [`Router::route_streams`] applies a plan.
    source: Option<Source>,
    /// The browsers that may receive the stream.
    browsers: Vec<ConnectionId>,
    /// The links that may receive the stream, each with the room of the call.
    links: Vec<(LinkId, RoomId)>,
    /// For a voice, its recent peak in decibels above silence. It falls by one with each packet.
    loudness: u8,
    /// When the last packet arrived.
    arrived_at: Option<Instant>,
    /// When the source was last asked for a keyframe.
    keyframe_requested_at: Option<Instant>,
}

/// The browser or link from which a stream's packets come.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Source {
    Browser(ConnectionId),
    Link(LinkId),
}

/// What is known about a remote address from which a browser sends packets.
#[derive(Clone, Copy)]
struct Path {
    /// The connection to which those packets belong.
    connection: ConnectionId,
    /// The local address at which they arrive over UDP, and from which responses must be sent.
    local_ip: Option<IpAddr>,
}

/// A TCP connection that carries a browser's packets instead of UDP.
struct TcpConnection {
    writer: tcp::Writer,
    opened_at: Instant,
}

/// The state of the media thread.
pub(crate) struct Router {
    socket: MediaSocket,
    statistics: Statistics,
    /// Passes an event to the core.
    report: Box<dyn Fn(MediaEvent) + Send>,
    /// The addresses of this server that every answer lists.
    addresses: Addresses,
    /// Finds further addresses for an answer, given the local IP address that the browser uses.
    addresses_at: AddressesAt,
    browsers: BTreeMap<ConnectionId, Browser>,
    links: BTreeMap<LinkId, Link>,
    streams: BTreeMap<StreamId, Stream>,
    /// The paths of all browsers, by remote address.
    paths: HashMap<SocketAddr, Path>,
    /// The open TCP connections, by remote address.
    tcp: HashMap<SocketAddr, TcpConnection>,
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

    /// Handles inputs until the thread is stopped. `queued_packets` counts the packets among the
    /// inputs, so that their senders can bound the queue.
    pub(crate) fn run(mut self, inputs: &Receiver<Input>, queued_packets: &AtomicUsize) {
        loop {
            let first = match inputs.recv_timeout(self.time_to_wait()) {
                Ok(input) => Some(input),
                Err(RecvTimeoutError::Timeout) => None,
                Err(RecvTimeoutError::Disconnected) => return,
            };

            // Also take the inputs that are already waiting.
            for input in first.into_iter().chain(inputs.try_iter()).take(BATCH_MAX) {
                let now = Instant::now();
                match input {
                    Input::Stop => return,
                    Input::Plan { plan, offers } => self.set_plan(now, plan, offers),
                    Input::Addresses(addresses) => self.addresses = addresses,
                    Input::AddressesAt(addresses_at) => self.addresses_at = addresses_at,
                    Input::LinkUp(id, link) => {
                        self.links.insert(id, link);
                    }
                    Input::LinkDown(id) => {
                        self.links.remove(&id);
                    }
                    Input::TcpOpened(from, writer) => {
                        self.tcp.insert(from, TcpConnection { writer, opened_at: now });
                    }
                    Input::Packet(packet) => {
                        queued_packets.fetch_sub(1, Ordering::Relaxed);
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
            // An idle thread still wakes now and then, to reset the count of failures in a row.
            return FAILURE_MEMORY / 4;
        }

        let deadlines = self.browsers.values().map(|browser| browser.deadline);
        let earliest = deadlines.fold(self.check_at, Instant::min);
        earliest.saturating_duration_since(Instant::now())
    }

    /// Runs each browser's connection whose deadline has come. This is also what sends forwarded
    /// packets, because queueing one for a browser makes its deadline due at once.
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
            let session_ip = plan.connections.get(&id).and_then(|connection| connection.arrived_at);
            self.answer_offer(now, id, &offer, session_ip);
        }

        self.route_streams(plan);
        self.check(now);
    }

    /// Accepts a browser's offer, and reports the answer or the error. `session_ip` is the local
    /// address at which the browser's chat session has reached this server.
    fn answer_offer(
        &mut self,
        now: Instant,
        id: ConnectionId,
        offer: &str,
        session_ip: Option<IpAddr>,
    ) {
        let at_session_ip = session_ip.map(&self.addresses_at).unwrap_or_default();
        let addresses = self.addresses.clone().merged_with(at_session_ip);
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

    /// Forgets a browser's connection, and counts a failure if it has tried in vain to connect.
    fn close(&mut self, now: Instant, id: ConnectionId) {
        self.forget_paths(id);

        let Some(browser) = self.browsers.remove(&id) else { return };
        let has_tried_in_vain = !browser.is_connected && now >= browser.created_at + FAILURE_AFTER;
        if has_tried_in_vain {
            self.count_failure(now);
        }
    }

    fn forget_paths(&mut self, id: ConnectionId) {
        self.paths.retain(|_, path| path.connection != id);
    }

    /// Records in the statistics that a browser could not connect.
    fn count_failure(&mut self, now: Instant) {
        self.statistics.failures.inc();

        // If a connection has worked recently, the fault is probably at the user's end.
        if self.worked_at.is_none_or(|at| now >= at + FAILURE_MEMORY) {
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

    /// Passes a datagram to the connection to which it belongs, and remembers its path. A datagram
    /// that belongs to no connection is dropped.
    fn receive_from_browser(&mut self, now: Instant, protocol: Protocol, datagram: &Datagram) {
        let Datagram { from, to, bytes } = datagram;
        let mut outcomes = Vec::new();

        // Try the connection that has used this address before.
        if let Some(&Path { connection: id, .. }) = self.paths.get(from)
            && let Some(browser) = self.browsers.get_mut(&id)
        {
            let is_accepted = browser.receive(now, protocol, datagram, &mut outcomes);
            if is_accepted {
                self.paths.insert(*from, Path { connection: id, local_ip: *to });
                self.execute(now, id, outcomes);
                return;
            }
        }

        // Only a STUN packet can open a new path, because it carries the credentials of its
        // connection. Its first byte is 0 or 1.
        let is_stun = matches!(bytes.first().copied(), Some(0 | 1));
        if !is_stun {
            return;
        }

        let mut accepted_by = None;
        for (id, browser) in &mut self.browsers {
            let is_accepted = browser.receive(now, protocol, datagram, &mut outcomes);
            if is_accepted {
                accepted_by = Some(*id);
                break;
            }
        }
        let Some(id) = accepted_by else { return };

        let path_count = self.paths.values().filter(|path| path.connection == id).count();
        if path_count >= PATHS_MAX {
            self.forget_paths(id);
        }
        self.paths.insert(*from, Path { connection: id, local_ip: *to });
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

    /// Sends a datagram that a browser's connection has produced, over UDP or TCP.
    fn transmit(&mut self, now: Instant, id: ConnectionId, transmit: Transmit) {
        let Transmit { proto, destination, contents, .. } = transmit;
        if proto == Protocol::Udp {
            let local_ip = self.paths.get(&destination).and_then(|path| path.local_ip);
            self.socket.send(destination, local_ip, &contents);
            return;
        }

        let Some(tcp) = self.tcp.get(&destination) else { return };
        let is_dropped = tcp.writer.try_send(contents.into()).is_err();

        // A full queue means that the browser can't keep up, so it should get less video.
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

        // Each receiver decides for itself whether it leaves the packet out.
        let mut sent: u64 = 0;
        for id in &stream.browsers {
            let Some(browser) = self.browsers.get_mut(id) else { continue };
            let is_sent = browser.forward(now, packet, stream.loudness);
            sent += u64::from(is_sent);
        }
        for (id, room) in &stream.links {
            let Some(link) = self.links.get_mut(id) else { continue };
            let is_sent = link.forward(now, *room, packet, stream.loudness);
            sent += u64::from(is_sent);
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

        // Close the TCP connections that no call uses. A TCP connection gets a path once a
        // browser's connection has accepted one of its packets.
        self.tcp.retain(|from, tcp| {
            let is_used = self.paths.contains_key(from);
            let is_new = now < tcp.opened_at + TCP_LIMIT;
            !tcp.writer.is_closed() && (is_used || is_new)
        });

        self.update_statistics(now);
    }

    /// Reports changes in each browser's throttle level and in whether its connection is delayed.
    /// Also chooses the videos that each browser gets, and requests the keyframes that they need.
    fn check_browsers(&mut self, now: Instant) {
        let is_flowing = |id: StreamId| {
            let arrived_at = self.streams.get(&id).and_then(|stream| stream.arrived_at);
            arrived_at.is_some_and(|at| now < at + FLOW_GAP)
        };

        let mut awaiting_keyframe = Vec::new();
        for (id, browser) in &mut self.browsers {
            // Lower the throttle level, if it is time to try that.
            browser.pace.recover(now);
            let throttle = browser.pace.throttle();
            if browser.reported_throttle != throttle {
                browser.reported_throttle = throttle;
                (self.report)(MediaEvent::BrowserThrottled(*id, throttle));
            }

            // A connection that has only just begun to connect is not reported either way.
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
            // The rooms whose calls this link carries.
            let routes = self.streams.values().flat_map(|stream| &stream.links);
            let rooms: Vec<RoomId> =
                routes.filter(|(link_id, _)| link_id == id).map(|(_, room)| *room).collect();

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

        let are_failures_old = self.failed_at.is_some_and(|at| now >= at + FAILURE_MEMORY);
        if connected > 0 || are_failures_old {
            self.statistics.failures_in_a_row.set(0);
        }
        self.statistics.connections.set(connected as i64);

        let slow_links = self.links.values().filter(|link| link.throttle() != Throttle::None);
        self.statistics.slow_links.set(slow_links.count() as i64);
    }
}
