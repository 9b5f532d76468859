//! Looking for a better server while the current one has no majority.

use super::*;
use crate::features::Feature as _;
use crate::features::majority::{CheckMajority, MajorityStatus};

/// The session's server, which answers every ping, and what the client has done besides.
pub(super) struct CutOffServer {
    pub(super) client: Client,
    pub(super) conn: Conn,
    pub(super) now_ms: u64,
}

impl CutOffServer {
    pub(super) fn new(mut client: Client, conn: Conn, candidates: &[&str]) -> Self {
        let candidates = candidates.iter().map(|name| server_name(name)).collect();
        let status = MajorityStatus::new(false, candidates);
        client.handle(at(10), Input::Item(conn, status.to_item()));
        Self { client, conn, now_ms: 10 }
    }

    pub(super) fn input(&mut self, input: Input) -> Vec<Output> {
        self.client.handle(at(self.now_ms), input);
        drain(&mut self.client)
    }

    /// Lets time pass, and returns the dials.
    pub(super) fn pass(&mut self, ms: u64) -> Vec<(Conn, String)> {
        let mut dials = Vec::new();
        for _ in 0..ms / 100 {
            self.now_ms += 100;
            self.client.handle(at(self.now_ms), Input::Heard(self.conn));
            self.client.handle_timeout(at(self.now_ms));
            for output in drain(&mut self.client) {
                match output {
                    Output::Dial(conn, addr) => dials.push((conn, addr)),
                    Output::Hangup(conn) => assert_ne!(conn, self.conn, "the session goes on"),
                    _ => {}
                }
            }
        }
        dials
    }

    /// Lets a probe connect, and returns its request.
    pub(super) fn connect(&mut self, probe: Conn) -> RequestId {
        self.connect_needing(probe, Vector::new())
    }

    /// The same, if the probe must ask for these events.
    pub(super) fn connect_needing(&mut self, probe: Conn, needs: Vector) -> RequestId {
        let outputs = self.input(Input::Connected(probe));
        let [Output::Request(conn, Request::Feature(asked))] = &outputs[..] else {
            panic!("{outputs:?}")
        };
        assert_eq!((*conn, asked.number), (probe, CheckMajority::NUMBER));
        assert_eq!(postcard::from_bytes(&asked.what), Ok(CheckMajority::new(needs)));
        asked.request
    }
}

fn cut_off(candidates: &[&str]) -> CutOffServer {
    let (client, conn) = attached();
    CutOffServer::new(client, conn, candidates)
}

#[test]
fn client_moves_once_a_candidate_confirms_a_majority() {
    let mut old = cut_off(&["s2", "s3"]);
    send_text(&mut old.client, 1, "hello");
    let [message] = &sends(&mut old.client)[..] else { panic!("no message") };
    old.input(Input::Item(old.conn, sent(message, Level::Stored)));

    let [(first, _), (second, _)] = old.pass(500)[..] else { panic!("both are dialled") };
    let request = old.connect(first);
    let outputs = old.input(Input::Item(first, Item::Done(Plain { request })));
    assert!(
        matches!(
            &outputs[..],
            [Output::Hangup(a), Output::Hangup(b), Output::Request(c, Request::Attach(_))]
                if [*a, *b, *c] == [second, old.conn, first]
        ),
        "{outputs:?}"
    );

    old.client.handle(at(600), Input::Item(first, Item::Welcome(welcome("s2"))));
    let resent = sends(&mut old.client);
    assert_eq!(resent.iter().map(|send| send.mid).collect::<Vec<_>>(), [message.mid]);
    assert!(!old.client.is_cut_off());
}

#[test]
fn refusals_and_silence_keep_the_session_and_show_the_notice_until_the_majority_is_back() {
    let mut old = cut_off(&["s2", "s3"]);
    let [(refusing, _), _] = old.pass(500)[..] else { panic!("both are dialled") };
    let request = old.connect(refusing);
    // A server of an earlier release answers like this.
    let outputs = old.input(Input::Item(refusing, refuse(request, Code::Protocol)));
    assert_eq!(outputs, [Output::Hangup(refusing)]);
    assert!(!old.client.is_cut_off(), "the other one may still answer");

    old.pass(3000);
    assert!(old.client.is_cut_off());

    let back = MajorityStatus::new(true, Vec::new()).to_raw();
    let outputs = old.input(Input::Item(old.conn, Item::Fact(back.clone())));
    assert_eq!(outputs.last(), Some(&Output::Tell(back)));
    assert_eq!(old.pass(20_000), []);
}

#[test]
fn attempts_back_off_and_more_so_in_the_background() {
    let mut old = cut_off(&["s2"]);
    old.pass(20_000);
    let attempts = old.pass(70_000).len();
    assert!((10..=14).contains(&attempts), "{attempts}");

    old.client.set_background(at(old.now_ms), true);
    old.pass(120_000);
    assert!(old.pass(120_000).len() <= 4);

    old.client.set_background(at(old.now_ms), false);
    assert!(!old.pass(7000).is_empty(), "someone is waiting again");
}

#[test]
fn nobody_is_dialled_without_candidates_or_without_the_right_to_roam() {
    let (client, conn) = only();
    for mut old in [cut_off(&[]), CutOffServer::new(client, conn, &["s2", "s3"])] {
        assert_eq!(old.pass(30_000), []);
        assert!(old.client.is_cut_off());
    }
}

#[test]
fn addresses_without_a_known_name_are_tried_too() {
    let (client, conn) = attached_with(Config { seeds: vec!["web:443".into()], ..config() });
    let dials = CutOffServer::new(client, conn, &["s2"]).pass(500);
    let mut addresses: Vec<_> = dials.into_iter().map(|(_, addr)| addr).collect();
    addresses.sort();
    assert_eq!(addresses, ["s2:1", "web:443"]);
}

#[test]
fn client_that_arrives_at_a_cut_off_server_looks_for_a_second_before_it_sends() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    send_text(&mut client, 1, "disk full");
    client.handle(at(1), Input::Connected(conn));

    let status = MajorityStatus::new(false, vec![server_name("s2")]);
    for item in [status.to_item(), Item::Welcome(welcome("s1"))] {
        client.handle(at(1), Input::Item(conn, item));
    }
    assert_eq!(sends(&mut client), []);
    client.handle(at(1), Input::Item(conn, status.to_item()));
    assert_eq!(dialed(&mut client).1, "s2:1");

    client.handle_timeout(at(1000));
    assert_eq!(sends(&mut client), []);
    client.handle_timeout(at(1001));
    assert_eq!(sends(&mut client).len(), 1, "nobody else has answered");
}

#[test]
fn probes_end_with_the_session() {
    let mut old = cut_off(&["s2"]);
    let [(probe, _)] = old.pass(500)[..] else { panic!("no dial") };
    let outputs = old.input(Input::Disconnected(old.conn, "gone".into()));
    assert!(outputs.contains(&Output::Hangup(probe)), "{outputs:?}");
}
