//! The server status shown while none responds.

use chatty_protocol::features::admin::server_list::{ServerReachability, ServersUpdate};
use chatty_protocol::session::Moving;

use super::*;
use crate::model::ConnectionState;

fn servers_up(front_end: &TestFrontEnd) -> Vec<bool> {
    front_end.screen().servers.iter().map(|server| server.is_up).collect()
}

#[test]
fn no_server_is_shown_as_up_before_one_has_answered() {
    let front_end = TestFrontEnd::before_any_server(ServerAge::Now, vec![], vec![]);
    assert_eq!(servers_up(&front_end), [false]);
}

#[test]
fn when_the_last_server_shuts_down_none_is_shown_as_up() {
    let mut front_end = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
    let seen = |name| ServerReachability { name: Slot::new(name).unwrap(), is_up: true };
    let (conn, now) = (front_end.conn, Time::from_micros(1000));
    let update = ServersUpdate { servers: vec![seen("s1"), seen("s2")] };
    front_end.item(Item::Fact(update.to_fact()));
    assert_eq!(servers_up(&front_end), [true, true]);

    let leaving = Item::Leaving(Moving { servers: vec![] });
    front_end.view.handle(now, Input::Net(Net::Item(conn, leaving)));
    assert_eq!(servers_up(&front_end), [true, true], "an orderly move is not shown");

    // No dial is answered.
    for second in 1..=3 {
        front_end.view.handle_timeout(Time::from_micros(second * 1_000_000));
    }
    assert_eq!(servers_up(&front_end), [false, false]);
    assert!(matches!(front_end.screen().connection, ConnectionState::Connecting { .. }));
}
