//! Finding a server while others are silent, distant or still starting.

use super::*;
use crate::wire::session::{Attach, CLIENT_MINOR};

/// When a dial is retransmitted, as in QUIC.
const RETRANSMITS: [u64; 4] = [0, 1000, 3000, 7000];

/// How a server treats a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ServerBehavior {
    /// It never responds.
    Silent,
    /// It refuses the connection immediately.
    Refuses,
    /// It connects after this many milliseconds and reports that it is not ready.
    Starts(u64),
    /// It connects but does not answer the attach.
    Hangs,
    /// It connects after this many milliseconds and accepts the client.
    Accepts(u64),
}

/// A packet on its way to or from a server.
enum NetEvent {
    Dial(Conn),
    Answer(Input),
}

/// A client, the servers s1 to s3, and what is in flight between them.
struct Net {
    client: Client,
    now: u64,
    behaviors: [ServerBehavior; 3],
    order: u64,
    in_flight: BTreeMap<(u64, u64), NetEvent>,
    /// The server of each active dial.
    dials: BTreeMap<Conn, usize>,
}

impl Net {
    fn new(does: [ServerBehavior; 3]) -> Self {
        let (in_flight, dials) = Default::default();
        Self {
            client: Client::new(config(), 1),
            now: 0,
            behaviors: does,
            order: 0,
            in_flight,
            dials,
        }
    }

    fn later(&mut self, ms: u64, event: NetEvent) {
        self.order += 1;
        self.in_flight.insert((self.now + ms, self.order), event);
    }

    fn drain(&mut self) {
        while let Some(output) = self.client.poll_output() {
            match output {
                Output::Dial(conn, addr) => {
                    let server = ["s1:1", "s2:1", "s3:1"].iter().position(|one| *one == addr);
                    let server = server.unwrap();
                    assert!(!self.dials.values().any(|to| *to == server), "twice to {addr}");
                    self.dials.insert(conn, server);
                    RETRANSMITS.into_iter().for_each(|ms| self.later(ms, NetEvent::Dial(conn)));
                }
                Output::Hangup(conn) => {
                    self.dials.remove(&conn);
                }
                Output::Request(conn, Request::Attach(_)) => {
                    let server = self.dials[&conn];
                    let request = RequestId(0);
                    let code = Code::NotReady;
                    let item = match self.behaviors[server] {
                        ServerBehavior::Accepts(_) => {
                            Item::Welcome(welcome(["s1", "s2", "s3"][server]))
                        }
                        ServerBehavior::Hangs => continue,
                        _ => {
                            Item::Refused(Refused { request, code, reason: "".into(), retry_ms: 0 })
                        }
                    };
                    self.later(1, NetEvent::Answer(Input::Item(conn, item)));
                }
                _ => {}
            }
        }
    }

    /// Runs until `upto` or until a server accepts the client, and returns that time.
    fn go(&mut self, upto: u64) -> u64 {
        while self.client.server().is_none() {
            let due =
                self.client.next_deadline().map_or(u64::MAX, |at| at.as_micros().div_ceil(1000));
            let next_event_ms =
                self.in_flight.first_key_value().map_or(u64::MAX, |((at, _), _)| *at);
            if due.min(next_event_ms) > upto {
                self.now = upto;
                break;
            }
            self.now = self.now.max(due.min(next_event_ms));
            if due < next_event_ms {
                self.client.handle_timeout(at(self.now));
            } else if let Some((_, next_event_ms)) = self.in_flight.pop_first() {
                self.handle(next_event_ms);
            }
            self.drain();
        }
        self.now
    }

    fn handle(&mut self, event: NetEvent) {
        match event {
            NetEvent::Answer(input) => self.client.handle(at(self.now), input),
            NetEvent::Dial(conn) => {
                let Some(server) = self.dials.get(&conn) else { return };
                let does = self.behaviors[*server];
                if does != ServerBehavior::Silent {
                    self.in_flight
                        .retain(|_, event| !matches!(event, NetEvent::Dial(of) if *of == conn));
                }
                match does {
                    ServerBehavior::Silent => {}
                    ServerBehavior::Refuses => {
                        self.dials.remove(&conn);
                        self.client.handle(at(self.now), Input::Disconnected(conn, "no".into()));
                    }
                    ServerBehavior::Hangs => {
                        self.later(1, NetEvent::Answer(Input::Connected(conn)))
                    }
                    ServerBehavior::Starts(ms) | ServerBehavior::Accepts(ms) => {
                        self.later(ms, NetEvent::Answer(Input::Connected(conn)));
                    }
                }
            }
        }
    }

    /// Disconnects the client from its server.
    fn lose(&mut self) {
        let (conn, _) = self.dials.pop_last().unwrap();
        assert!(self.dials.is_empty(), "all others were hung up");
        self.in_flight.clear();
        self.client.handle(at(self.now), Input::Disconnected(conn, "gone".into()));
        self.drain();
    }
}

#[test]
fn silent_server_costs_one_second_per_failover() {
    let mut net =
        Net::new([ServerBehavior::Silent, ServerBehavior::Accepts(5), ServerBehavior::Accepts(5)]);
    let mut waited = Vec::new();
    for _ in 0..8 {
        let from = net.now;
        waited.push(net.go(from + 60_000) - from);
        net.now += 6000;
        net.lose();
    }
    assert!(waited.iter().all(|ms| *ms <= 1010), "{waited:?}");
}

#[test]
fn restarted_server_is_found_while_others_are_silent() {
    for down in [2000, 8000, 15_000, 30_000] {
        let mut net =
            Net::new([ServerBehavior::Silent, ServerBehavior::Silent, ServerBehavior::Refuses]);
        net.go(down);
        net.behaviors[2] = ServerBehavior::Starts(5);
        net.go(down * 2);
        net.behaviors[2] = ServerBehavior::Accepts(5);
        let waited = net.go(down * 2 + 60_000) - down * 2;
        // Its own backoff, plus the turns of the other two.
        assert!(waited <= 7010, "{waited} ms after {down} ms");
    }
}

#[test]
fn restored_network_is_noticed_within_seconds() {
    for down in [500, 5500, 10_500, 33_000] {
        let mut net = Net::new([ServerBehavior::Silent; 3]);
        net.go(down);
        net.behaviors = [ServerBehavior::Accepts(5); 3];
        let waited = net.go(down + 60_000) - down;
        assert!(waited <= 4010, "{waited} ms after {down} ms");
    }
}

#[test]
fn distant_server_is_attached_at_first_dial() {
    // The handshake takes two round trips. Meanwhile the next server is dialled, and then
    // cancelled.
    let mut net = Net::new([ServerBehavior::Accepts(1400); 3]);
    assert_eq!(net.go(60_000), 1401);
    assert_eq!(net.client.server(), Some(&server_name("s1")));
    assert_eq!(net.dials.len(), 1);
}

#[test]
fn distant_server_is_reached_although_near_one_rejects_first() {
    let mut net = Net::new([
        ServerBehavior::Accepts(1400),
        ServerBehavior::Starts(5),
        ServerBehavior::Starts(5),
    ]);
    assert_eq!(net.go(60_000), 1401);
}

#[test]
fn two_hanging_servers_do_not_block_the_third() {
    let mut net =
        Net::new([ServerBehavior::Hangs, ServerBehavior::Hangs, ServerBehavior::Accepts(5)]);
    let waited = net.go(60_000);
    assert!(waited <= 5020, "{waited} ms");
}

#[test]
fn background_connection_waits_for_current_attach() {
    let mut net =
        Net::new([ServerBehavior::Accepts(1400), ServerBehavior::Hangs, ServerBehavior::Hangs]);
    // The second server, dialled after one second, gets two and a half seconds.
    assert_eq!(net.go(60_000), 1001 + 2500 + 1);
    assert_eq!(net.client.server(), Some(&server_name("s1")));
}

#[test]
fn late_dial_failure_is_retried_immediately() {
    let mut client = Client::new(Config { roam: Roam::Only("s1:1".into()), ..config() }, 1);
    client.handle_timeout(at(0));
    client.handle_timeout(at(1000));
    drain(&mut client);
    assert_eq!(client.next_deadline(), Some(at(10_000)), "its dial goes on");
    client.handle(at(1500), Input::Disconnected(Conn(1), "gone".into()));
    client.handle_timeout(at(1500));
    assert_eq!(drain(&mut client), [Output::Dial(Conn(2), "s1:1".into())]);
}

#[test]
fn distant_foreign_cluster_is_reported() {
    let mut client = Client::new(config(), 1);
    for ms in [0, 1000, 2000, 3000] {
        client.handle_timeout(at(ms));
    }
    drain(&mut client);
    for dial in 1..=3 {
        assert!(!client.is_ended(), "{dial}");
        client.handle(at(3400), Input::Stranger(Conn(dial), "unknown issuer".into()));
    }
    assert!(client.is_ended());
}

#[test]
fn ending_cancels_all_dials() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    client.handle_timeout(at(1000));
    drain(&mut client);
    client.handle(at(1500), Input::Command(Command::Detach));
    let hung_up = |output: &Output| matches!(output, Output::Hangup(_));
    assert_eq!(drain(&mut client).into_iter().filter(hung_up).count(), 2);
}

#[test]
fn first_timeout_dials_and_attaches() {
    let mut client = Client::new(Config { nick: Some("ann".into()), ..config() }, 1);
    assert_eq!(client.next_deadline(), Some(Time::default()));
    client.handle_timeout(at(0));
    assert_eq!(drain(&mut client), [Output::Dial(Conn(1), "s1:1".into())]);
    client.handle(at(1), Input::Connected(Conn(1)));
    let attach = Attach {
        minor: CLIENT_MINOR,
        token: vec![],
        nick: Some("ann".into()),
        cursor: Vector::new(),
        rooms: vec![],
        direct: Direct::Take,
    };
    assert_eq!(drain(&mut client), [Output::Request(Conn(1), Request::Attach(attach))]);
}

#[test]
fn next_server_is_dialled_in_parallel_with_silent_one() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    drain(&mut client);
    client.handle_timeout(at(999));
    assert_eq!(drain(&mut client), []);
    client.handle_timeout(at(1000));
    let outputs = drain(&mut client);
    let reason = LostWhy::Silent;
    assert_eq!(
        outputs[0],
        Output::Emit(ClientEvent::Unreachable { addr: "s1:1".into(), why: reason })
    );
    assert!(matches!(&outputs[1], Output::Dial(Conn(2), addr) if addr != "s1:1"), "{outputs:?}");
}

#[test]
fn foreign_cluster_is_reported_immediately() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    for dial in 1..=3 {
        let (conn, _) = dialed(&mut client);
        client.handle(at(dial), Input::Stranger(conn, "unknown issuer".into()));
    }
    let emitted = events(&mut client);
    let Some(ClientEvent::Ended(Some(Failure::Refused(Code::Invalid, reason)))) = emitted.last()
    else {
        panic!("{emitted:?}");
    };
    assert!(reason.contains("another cluster") && reason.contains("unknown issuer"), "{reason}");
}

#[test]
fn one_untrusted_server_does_not_end_client() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    for _ in 0..2 {
        let (conn, _) = dialed(&mut client);
        client.handle(at(1), Input::Stranger(conn, "unknown issuer".into()));
    }
    let (conn, _) = dialed(&mut client);
    client.handle(at(2), Input::Disconnected(conn, "no answer".into()));
    assert!(!client.is_ended(), "the third may be of the cluster");

    // Nor do all of them, once the client has been attached.
    let (mut client, conn) = attached();
    client.handle(at(3), Input::Disconnected(conn, "gone".into()));
    for ms in (4..).step_by(1000).take(12) {
        client.handle_timeout(at(ms));
        while let Some((conn, _)) = drain(&mut client).into_iter().find_map(|output| match output {
            Output::Dial(conn, addr) => Some((conn, addr)),
            _ => None,
        }) {
            client.handle(at(ms), Input::Stranger(conn, "unknown issuer".into()));
        }
    }
    assert!(!client.is_ended());
}

#[test]
fn cancelled_dial_is_not_attached() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (first, _) = dialed(&mut client);
    client.handle(at(10), Input::Disconnected(first, "refused".into()));
    client.handle_timeout(at(2000));
    drain(&mut client);
    client.handle(at(2000), Input::Connected(first));
    assert_eq!(requests(&mut client), []);
}

#[test]
fn untrusted_server_on_cancelled_dial_is_ignored() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (first, _) = dialed(&mut client);
    client.handle(at(10), Input::Disconnected(first, "refused".into()));
    let (second, _) = dialed(&mut client);
    client.handle(at(11), Input::Stranger(first, "who".into()));
    assert_eq!(drain(&mut client), []);
    accept(&mut client, 12, second, welcome("s2"));
    assert_eq!(client.server(), Some(&server_name("s2")));
}
