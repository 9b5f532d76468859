//! The media thread's loop: passes each packet to those whom the plan names.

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
/// After this long without being established, the others are told. Even a failover takes far less.
const DELAYED_AFTER: Duration = Duration::from_secs(2);
/// One that has tried for this long counts as a failure, even if its user gives up.
const FAILURE_AFTER: Duration = Duration::from_secs(5);
/// How long failures count without another, and how long a success excuses them.
const FAILURES_LAST: Duration = Duration::from_hours(1);
/// How long a TCP connection has to prove that it belongs to a call.
const TCP_LIMIT: Duration = Duration::from_secs(10);
/// The shortest time between two requests for a keyframe of one stream.
const KEYFRAME_PERIOD: Duration = Duration::from_millis(500);
/// A camera's layer counts as stopped after this long without a packet.
const FLOW_GAP: Duration = Duration::from_secs(1);
/// The most addresses that are remembered for each connection.
const PATHS_MAX: usize = 16;

#[derive(Default)]
struct Stream {
    source: Option<Source>,
    browsers: Vec<ConnectionId>,
    links: Vec<(LinkId, RoomId)>,
    /// Its recent peak, which falls by a decibel with each packet.
    loudness: u8,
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
    /// With when each was opened.
    tcp: HashMap<SocketAddr, (tcp::Writer, Instant)>,
    check_at: Instant,
    worked_at: Option<Instant>,
    failed_at: Option<Instant>,
}

impl Router {
    pub(crate) fn new(
        socket: MediaSocket,
        statistics: Statistics,
        report: Box<dyn Fn(MediaEvent) + Send>,
    ) -> Self {
        let (addresses, browsers, links, streams, paths, tcp) = Default::default();
        let check_at = Instant::now();
        Self {
            socket,
            statistics,
            report,
            addresses,
            addresses_at: Box::new(|_| Addresses::default()),
            browsers,
            links,
            streams,
            paths,
            tcp,
            check_at,
            worked_at: None,
            failed_at: None,
        }
    }

    pub(crate) fn run(mut self, inputs: &Receiver<Input>, waiting: &AtomicUsize) {
        loop {
            let deadline = self
                .browsers
                .values()
                .map(|browser| browser.deadline)
                .fold(self.check_at, Instant::min);

            let is_idle =
                self.browsers.is_empty() && self.streams.is_empty() && self.tcp.is_empty();
            let wait = if is_idle {
                FAILURES_LAST / 4
            } else {
                deadline.saturating_duration_since(Instant::now())
            };
            let first = match inputs.recv_timeout(wait) {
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

            for id in self
                .browsers
                .iter()
                .filter(|(_, browser)| browser.deadline <= now)
                .map(|(id, _)| *id)
                .collect::<Vec<_>>()
            {
                let mut outcomes = Vec::new();
                self.browsers
                    .entry(id)
                    .and_modify(|browser| browser.handle_timeout(now, &mut outcomes));
                self.execute(now, id, outcomes);
            }
        }
    }

    fn set_plan(&mut self, now: Instant, plan: MediaPlan, offers: Vec<(ConnectionId, String)>) {
        for id in self
            .browsers
            .keys()
            .copied()
            .filter(|id| !plan.connections.contains_key(id))
            .collect::<Vec<_>>()
        {
            self.close(now, id);
        }

        for (id, offer) in offers {
            let arrived_at = plan.connections.get(&id).and_then(|own| own.arrived_at);
            let nearest = arrived_at.map(&self.addresses_at).unwrap_or_default();
            let addresses = self.addresses.clone().with(nearest);
            let accepted = Browser::accept(now, &addresses, &offer).map(|(browser, answer)| {
                self.browsers.insert(id, browser);
                answer
            });
            if accepted == Err(CallEnd::NoAddress) {
                self.count_failure(now);
            }
            (self.report)(MediaEvent::Connection(id, accepted));
        }

        for stream in self.streams.values_mut() {
            (stream.source, stream.browsers, stream.links) = Default::default();
        }

        for (id, own) in plan.connections {
            let Some(browser) = self.browsers.get_mut(&id) else { continue };
            own.sends.iter().for_each(|stream| {
                self.streams.entry(*stream).or_default().source = Some(Source::Browser(id))
            });
            own.receives()
                .for_each(|stream| self.streams.entry(stream).or_default().browsers.push(id));
            browser.plan = own;
        }

        for (stream, link) in plan.incoming {
            self.streams.entry(stream).or_default().source = Some(Source::Link(link));
        }

        for (link, streams) in plan.outgoing {
            streams.into_iter().for_each(|(stream, room)| {
                self.streams.entry(stream).or_default().links.push((link, room))
            });
        }
        self.streams.retain(|_, stream| stream.source.is_some());
        self.check(now);
    }

    fn close(&mut self, now: Instant, id: ConnectionId) {
        self.paths.retain(|_, (of, _)| *of != id);
        if self.browsers.remove(&id).is_some_and(|browser| {
            !browser.is_connected && now >= browser.created_at + FAILURE_AFTER
        }) {
            self.count_failure(now);
        }
    }

    fn count_failure(&mut self, now: Instant) {
        self.statistics.failures.inc();
        // Otherwise the fault is probably at the user's end.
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
        let mut takes =
            |browser: &mut Browser| browser.receive(now, protocol, datagram, &mut outcomes);
        let known = self
            .paths
            .get(from)
            .map(|(id, _)| *id)
            .filter(|id| self.browsers.get_mut(id).is_some_and(&mut takes));

        // Only STUN, which has the connection's credentials, can come from a new address.
        let is_stun = bytes.first().is_some_and(|first| *first < 2);
        let mut others = self.browsers.iter_mut().filter(|_| is_stun);
        let Some(id) =
            known.or_else(|| others.find_map(|(id, browser)| takes(browser).then_some(*id)))
        else {
            return;
        };

        if known.is_none() && self.paths.values().filter(|(of, _)| *of == id).count() >= PATHS_MAX {
            self.paths.retain(|_, (of, _)| *of != id);
        }
        self.paths.insert(*from, (id, *to));
        self.execute(now, id, outcomes);
    }

    fn execute(&mut self, now: Instant, id: ConnectionId, outcomes: Vec<Outcome>) {
        for outcome in outcomes {
            match outcome {
                Outcome::Transmit(transmit) => self.transmit(now, id, transmit),
                Outcome::Packet(packet) => self.forward(now, Source::Browser(id), &packet),
                Outcome::KeyframeRequest(stream) => self.request_keyframe(now, stream),
            }
        }
        if self.browsers.get(&id).is_some_and(|browser| {
            browser.has_failed || !browser.is_connected && now >= browser.created_at + CONNECT_LIMIT
        }) {
            self.close(now, id);
            (self.report)(MediaEvent::Connection(id, Err(CallEnd::Failed)));
        }
    }

    fn transmit(
        &mut self,
        now: Instant,
        id: ConnectionId,
        Transmit { proto, destination, contents, .. }: Transmit,
    ) {
        if proto == Protocol::Udp {
            self.socket.send(
                destination,
                self.paths.get(&destination).and_then(|(_, local)| *local),
                &contents,
            );
        } else if self
            .tcp
            .get(&destination)
            .is_some_and(|(writer, _)| writer.try_send(contents.into()).is_err())
        {
            self.browsers.entry(id).and_modify(|browser| browser.pace.on_late_video(now));
        }
    }

    fn forward(&mut self, now: Instant, source: Source, packet: &Packet) {
        let Some(stream) =
            self.streams.get_mut(&packet.stream).filter(|stream| stream.source == Some(source))
        else {
            return;
        };

        stream.loudness = stream.loudness.saturating_sub(1).max(packet.loudness);
        stream.arrived_at = Some(now);
        let to_browser = |id: &&ConnectionId| {
            self.browsers
                .get_mut(id)
                .is_some_and(|browser| browser.forward(now, packet, stream.loudness))
        };

        let to_link = |(id, room): &&(LinkId, RoomId)| {
            self.links
                .get_mut(id)
                .is_some_and(|link| link.forward(now, *room, packet, stream.loudness))
        };
        let sent = stream.browsers.iter().filter(to_browser).count()
            + stream.links.iter().filter(to_link).count();
        self.statistics.forwarded.inc_by(sent as u64);
    }

    fn request_keyframe(&mut self, now: Instant, id: StreamId) {
        let is_due = |stream: &&mut Stream| {
            stream.keyframe_requested_at.is_none_or(|at| now >= at + KEYFRAME_PERIOD)
        };
        let Some(stream) = self.streams.get_mut(&id).filter(is_due) else { return };
        stream.keyframe_requested_at = Some(now);

        match stream.source {
            Some(Source::Browser(from)) => drop(
                self.browsers
                    .entry(from)
                    .and_modify(|browser| browser.request_keyframe(now, id.track())),
            ),
            Some(Source::Link(link)) => {
                _ = self
                    .links
                    .get(&link)
                    .map(|link| link.send_datagram(&LinkMessage::KeyframeRequest(id)))
            }
            None => {}
        }
    }

    fn check(&mut self, now: Instant) {
        self.check_at = now + CHECK_PERIOD;
        let is_flowing = |id| {
            self.streams
                .get(&id)
                .and_then(|stream| stream.arrived_at)
                .is_some_and(|at| now < at + FLOW_GAP)
        };
        let mut waiting = Vec::new();
        for (id, browser) in &mut self.browsers {
            browser.pace.recover(now);
            let throttle = browser.pace.throttle();
            if std::mem::replace(&mut browser.reported_throttle, throttle) != throttle {
                (self.report)(MediaEvent::BrowserThrottled(*id, throttle));
            }

            let is_known = browser.is_connected || now >= browser.created_at + DELAYED_AFTER;
            let is_delayed = !browser.is_connected;
            if is_known && browser.reported_delay.replace(is_delayed) != Some(is_delayed) {
                (self.report)(MediaEvent::Delayed(*id, is_delayed));
            }
            waiting.extend(browser.choose_videos(is_flowing));
        }
        waiting.into_iter().for_each(|stream| self.request_keyframe(now, stream));
        for (id, link) in &mut self.links {
            let carried =
                self.streams.values().flat_map(|stream| &stream.links).filter(|(of, _)| of == id);
            let before = link.throttle();
            link.check(now, &carried.map(|(_, room)| *room).collect::<Vec<_>>());
            if link.throttle() != before {
                (self.report)(MediaEvent::Throttled(*id, link.throttle()));
            }
        }
        self.tcp.retain(|from, (writer, since)| {
            !writer.is_closed() && (self.paths.contains_key(from) || now < *since + TCP_LIMIT)
        });

        let connected = self.browsers.values().filter(|browser| browser.is_connected).count();
        self.worked_at = if connected > 0 { Some(now) } else { self.worked_at };
        if connected > 0 || self.failed_at.is_some_and(|at| now >= at + FAILURES_LAST) {
            self.statistics.failures_in_a_row.set(0);
        }
        self.statistics.connections.set(connected as i64);
        self.statistics.slow_links.set(
            self.links.values().filter(|link| link.throttle() != Throttle::None).count() as i64,
        );
    }
}
