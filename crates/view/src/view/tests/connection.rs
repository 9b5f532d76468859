//! The server status shown while none responds.

use chatty_core::chat::features::admin::server_list::{ServerReachability, ServersUpdate};
use chatty_core::session::Moving;

use super::*;
use crate::model::ConnectionState;

fn servers_up(face: &TestFrontEnd) -> Vec<bool> {
    face.screen().servers.iter().map(|server| server.is_up).collect()
}

#[test]
fn no_server_is_shown_as_up_before_one_has_answered() {
    let face = TestFrontEnd::before_any_server(ServerAge::Now, vec![], vec![]);
    assert_eq!(servers_up(&face), [false]);
}

#[test]
fn when_the_last_server_shuts_down_none_is_shown_as_up() {
    let mut face = TestFrontEnd::new(ServerAge::Now, vec![], vec![]);
    let seen = |name| ServerReachability { name: Slot::new(name).unwrap(), is_up: true };
    let (conn, now) = (face.conn, Time::from_micros(1000));
    let told = ServersUpdate { servers: vec![seen("s1"), seen("s2")] };
    face.item(Item::Fact(told.to_fact()));
    assert_eq!(servers_up(&face), [true, true]);

    let leaving = Item::Leaving(Moving { servers: vec![] });
    face.view.handle(now, Input::Net(Net::Item(conn, leaving)));
    assert_eq!(servers_up(&face), [true, true], "an orderly move is not shown");

    // No dial is answered.
    for second in 1..=3 {
        face.view.handle_timeout(Time::from_micros(second * 1_000_000));
    }
    assert_eq!(servers_up(&face), [false, false]);
    assert!(matches!(face.screen().connection, ConnectionState::Connecting { .. }));
}
