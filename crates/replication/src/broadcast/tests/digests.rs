//! Comparing two servers' contents by digest.

use chatty_protocol::wire::frame::Frame;

use super::harness::*;

const NOTHING: [&str; 0] = [];

#[test]
fn digest_is_sent_periodically() {
    let mut world = World::linked(&config(4));
    let mut requested = std::collections::BTreeSet::new();
    for nth in 1..=40 {
        let sent = world.pass_ms(5000);
        let [line] = &sent[..] else { panic!("one digest in each period: {sent:?}") };
        assert!(line.starts_with(&format!("{} ms: to s", nth * 5000)) && line.ends_with("digest"));
        requested.insert(line.clone().split_off(line.find("to").unwrap()));
    }
    assert_eq!(requested.len(), 3, "each of them, by and by");
    for n in 2..=4 {
        world.broadcast.link_down(world.now, link(n));
    }
    assert_eq!(world.broadcast.next_deadline(), None);
}

#[test]
fn equal_digest_replaces_full_vector() {
    let mut world = World::new(&config(2), &loaded(&[(1, 1), (2, 4)]));
    world.link(2);
    assert_eq!(world.flush(), ["to s2: digest"]);
    assert_eq!(world.broadcast.links_announced(), 0);
    assert_eq!(world.broadcast.on_disk_of(&nth_name(2), log(2)), 0);
    world.frame(2, digest(&[(1, 1), (2, 4)]));
    assert_eq!(world.flush(), ["to s2: digest"], "it hears so, once");
    assert!(world.broadcast.has_announced(link(2)));
    assert_eq!(world.broadcast.on_disk_of(&nth_name(2), log(2)), 4);
    world.frame(2, digest(&[(1, 1), (2, 4)]));
    assert_eq!(world.flush(), NOTHING);
    world.frame(2, digest(&[(1, 1), (2, 5)]));
    assert_eq!(world.flush(), ["to s2: vector s1 1, s2 4"]);
}

#[test]
fn digest_matching_older_request_counts_for_that_state() {
    let mut world = World::new(&config(2), &loaded(&[(2, 1)]));
    world.link(2);
    world.flush();
    world.frame(2, events(2, 2, 2, 0));
    world.settle();
    world.frame(2, digest(&[(2, 1)]));
    let sent = world.flush();
    assert!(!sent.iter().any(|line| line.contains("vector")), "{sent:?}");
    assert_eq!(world.broadcast.on_disk_of(&nth_name(2), log(2)), 1);
    // It counts once.
    world.frame(2, digest(&[(2, 1)]));
    assert_eq!(world.flush(), ["to s2: vector s2 2"]);
}

#[test]
fn equal_digest_does_not_report_rollback() {
    let mut world = World::new(&config(2), &loaded(&[(2, 1)]));
    world.link(2);
    world.flush();
    world.frame(2, have(&[(2, 2)]));
    let hash = match digest(&[(2, 1)]) {
        Frame::Digest(digest) => digest.hash,
        _ => unreachable!(),
    };
    world.frame(2, digest(&[(2, 1)]));
    world.broadcast.flush(world.now);
    let sent = std::iter::from_fn(|| world.broadcast.poll_output()).find_map(|output| {
        let crate::io::Output::Send { frame, .. } = output else { return None };
        match &*frame {
            Frame::Digest(digest) => Some(digest.hash),
            _ => None,
        }
    });
    assert!(sent.is_some_and(|sent| sent != hash), "another hash brings its whole vector");
    assert!(!world.broadcast.has_announced(link(2)));
    assert_eq!(world.broadcast.on_disk_of(&nth_name(2), log(2)), 2);
}
