//! What servers send to each other in a cluster with thousands of logs.

use std::time::Duration;

use crate::io::{Input, Output};
use crate::kit::{self, Servers};
use crate::node::broadcast::Broadcast;
use crate::types::id::LinkId;
use crate::wire::frame::{Frame, Have, Haves};

const LOGS: usize = 2000;
/// A full vector has more bytes than this.
const VECTOR_BYTES: usize = LOGS * 25;

fn broadcast(servers: &Servers, n: usize) -> &Broadcast {
    servers.replicas[n].as_ref().unwrap().broadcast()
}

/// The bytes that it takes two servers to learn what the other holds, if one has a newer log.
fn bytes_to_link(peer_version: u16) -> usize {
    let mut servers = Servers::aged(2, LOGS, 2);
    servers.minor = peer_version;
    let newer_log = kit::OldLogs::new(&Servers::holders(1), 1, kit::WALL_MS + 1);
    servers.disks[0].commit(&newer_log.batches_for(&kit::nth_name(1))[0]);
    servers.restart(0);

    servers.link_all();
    servers.settle();
    servers.advance(Duration::from_millis(200));
    servers.advance(Duration::from_millis(200));
    for n in 0..2 {
        let broadcast = broadcast(&servers, n);
        assert_eq!(broadcast.durable().len(), LOGS + 1);
        assert_eq!(broadcast.claimed(), **broadcast.durable());
        assert!(broadcast.not_everywhere().is_empty());
    }
    servers.sent_bytes
}

#[test]
fn new_link_carries_only_the_ranges_of_logs_that_differ() {
    assert!(bytes_to_link(8) < VECTOR_BYTES / 4);
    assert!(bytes_to_link(7) > VECTOR_BYTES, "0.5.0 needs the full vector");
}

#[test]
fn site_that_lacks_many_logs_gets_their_list_only_once() {
    let mut servers = Servers::aged(4, LOGS, 3);
    for n in 0..4 {
        servers.disks[n].roster = Some(kit::roster_with_site(4));
        servers.restart(n);
    }
    servers.link_all();
    let pass_seconds = |servers: &mut Servers, seconds| {
        (0..seconds * 10).for_each(|_| servers.advance(Duration::from_millis(100)));
    };
    pass_seconds(&mut servers, 1);
    assert_eq!(broadcast(&servers, 3).links_announced(), 1);

    // The other links are asked again once the site has caught up.
    pass_seconds(&mut servers, 5);
    assert_eq!(broadcast(&servers, 3).durable(), broadcast(&servers, 0).durable());
    assert_eq!(broadcast(&servers, 3).links_announced(), 3);
}

#[test]
fn token_stays_short_while_a_server_lacks_every_log() {
    let servers = Servers::aged(3, LOGS, 2);
    let broadcast = broadcast(&servers, 0);
    assert_eq!(broadcast.not_everywhere(), broadcast.durable().newest(64));
}

#[test]
fn empty_server_requests_a_few_logs_at_a_time_until_it_has_all() {
    let mut servers = Servers::aged(2, LOGS, 1);
    let old_logs = broadcast(&servers, 0).durable().clone();

    // A copy of the empty server gets the announcement, but no answers.
    let mut unanswered = servers.replicas[1].clone().unwrap();
    let haves = old_logs.iter().map(|(log, upto)| Have { log, upto, chain: 0 }).collect();
    unanswered.handle(servers.now, Input::LinkUp(LinkId(1), kit::peer(1)));
    unanswered.handle(servers.now, Input::Frame(LinkId(1), Frame::Vector(Haves { haves })));
    unanswered.handle_timeout(servers.now);
    unanswered.flush(servers.now);
    let wants = std::iter::from_fn(|| unanswered.poll_output()).filter(
        |output| matches!(output, Output::Send { frame, .. } if matches!(**frame, Frame::Want(_))),
    );
    assert_eq!(wants.count(), 128);

    servers.link_all();
    servers.settle();
    servers.advance(Duration::from_millis(1));
    assert_eq!(*broadcast(&servers, 1).durable(), old_logs);
}
