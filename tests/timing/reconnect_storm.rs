//! Thousands of clients lose their server at once. This test measures time, so it runs alone.

use std::io::{BufRead, BufReader};
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use chatty_tests::{SHORT, TestCluster, TestUser, eventually};
use nix::sys::signal::Signal;
use serde_json::Value;

const CLIENTS: u64 = 2000;
/// Maximum receipt latency for a probe on a surviving server, on two cores that also run the 2,000
/// clients.
const PROBE_MAX: Duration = Duration::from_secs(3);

/// Repeatedly sends a message and waits for its receipt. Returns the longest wait and the number of
/// probes.
fn probe(user: &TestUser, over: &AtomicBool, answered: &AtomicUsize) -> (Duration, usize) {
    let mut sender = user.sender("probe");
    let mut longest = Duration::ZERO;
    let mut count = 0;
    while !over.load(Ordering::Relaxed) {
        let started = Instant::now();
        let line = sender.send_line("?");
        longest = longest.max(sender.acknowledged(line).0 - started);
        count += 1;
        answered.store(count, Ordering::Relaxed);
        std::thread::sleep(Duration::from_millis(20));
    }
    let stderr = sender.stderr();
    assert!(sender.finish().success() && stderr.is_empty(), "the prober stays: {stderr}");
    (longest, count)
}

#[test]
fn clients_of_killed_server_spread_over_responsive_survivors() {
    let cluster = TestCluster::up(3);
    let clients = CLIENTS.to_string();
    let arguments = ["bench", "--storm", "--clients", &clients, "--json"];
    let mut storm = cluster
        .user("storm")
        .on("s1")
        .command(&arguments)
        .stdout(Stdio::piped())
        .spawn()
        .expect("chatty runs");
    let mut lines = BufReader::new(storm.stdout.take().expect("a pipe")).lines();
    let mut next = || -> Value {
        let line = lines.next().expect("it says why on standard error").expect("a line");
        serde_json::from_str(&line).expect("an object")
    };
    let attached = next();
    assert_eq!((&attached["clients"], &attached["server"]), (&CLIENTS.into(), &"s1".into()));

    let over = Arc::new(AtomicBool::new(false));
    let probers: Vec<_> = ["s2", "s3"]
        .into_iter()
        .map(|server| {
            let user = cluster.user(&format!("prober-{server}")).on(server);
            let over = over.clone();
            let answered = Arc::new(AtomicUsize::new(0));
            let count = answered.clone();
            (std::thread::spawn(move || probe(&user, &over, &answered)), count)
        })
        .collect();
    for (_, count) in &probers {
        eventually("both probers are answered", SHORT, || {
            let count = count.load(Ordering::Relaxed);
            (count >= 10).then_some(()).ok_or_else(|| format!("{count} answers"))
        });
    }
    cluster.signal("s1", Signal::SIGKILL);
    let moved = next();
    println!("{attached}\n{moved}");
    over.store(true, Ordering::Relaxed);

    assert_eq!(moved["clients"], CLIENTS);
    for server in ["s2", "s3"] {
        let count = moved["servers"][server].as_u64().unwrap_or(0);
        assert!(count >= CLIENTS / 3, "{moved}");
    }
    for (prober, _) in probers {
        let (longest, count) = prober.join().expect("all probes were answered");
        println!("prober: {count} probes, longest wait {longest:?}");
        assert!(longest <= PROBE_MAX && count > 10, "{longest:?} of {count} probes");
    }
    assert!(storm.wait().expect("our child").success());
}
