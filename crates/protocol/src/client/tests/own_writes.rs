//! The notice that a server lacks what earlier clients wrote.

use super::*;

const DAY_MS: u64 = 86_400_000;

/// The fifth event of the second log, written this long ago.
fn written(age_ms: u64) -> Key {
    Key { hlc: Hlc::at_ms(CLOCK_MS - age_ms), origin: Origin::new(2), seq: 5 }
}

/// How many notices a client gives that expects a write, at a server with `upto` events of its log.
fn notices(write: Key, upto: u64, welcome: Welcome) -> usize {
    let mut client = Client::new(config(), 1);
    client.expect_writes([write].into_iter().collect());
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 0, conn, welcome);
    for ms in [1, 2] {
        client.handle(at(ms), Input::Item(conn, token(&[(2, upto)])));
    }
    events(&mut client).iter().filter(|event| matches!(event, ClientEvent::Notice(_))).count()
}

#[test]
fn missing_write_of_an_earlier_client_is_reported_once_and_only_for_a_day() {
    assert_eq!(notices(written(0), 4, welcome("s1")), 1);
    assert_eq!(notices(written(0), 5, welcome("s1")), 0);
    assert_eq!(notices(written(DAY_MS), 4, welcome("s1")), 0);

    let behind = Welcome { stale: vec![(Origin::new(2), 1)], ..welcome("s1") };
    assert_eq!(notices(written(0), 4, behind), 0, "the welcome has said so");
}

#[test]
fn only_the_latest_write_of_the_latest_logs_is_remembered() {
    let earlier = Key { seq: 4, ..written(1) };
    let writes: OwnWrites = [written(0), earlier].into_iter().collect();
    assert_eq!(writes.keys().collect::<Vec<_>>(), [written(0)]);

    let old_logs = (3..100).map(|log| Key { origin: Origin::new(log), ..earlier });
    let writes: OwnWrites = writes.keys().chain(old_logs).collect();
    assert_eq!(writes.keys().count(), 32);
    assert_eq!(writes.keys().max(), Some(written(0)));
}
