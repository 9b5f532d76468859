//! Upgrading to a better connection to the same server.

use super::*;

/// The client's outputs when it is offered a better connection.
fn offered(client: &mut Client, conn: Conn) -> Vec<Output> {
    drain(client);
    client.handle(at(10), Input::Better(conn));
    drain(client)
}

#[test]
fn upgrade_is_invisible_to_application() {
    let (mut client, conn) = attached();
    let change = [Output::Hangup(conn), Output::Dial(Conn(2), "s1:1".into())];
    assert_eq!(offered(&mut client, conn), change);
    accept(&mut client, 11, Conn(2), welcome("s1"));
    let emitted = events(&mut client);
    assert!(
        matches!(&emitted[..], [ClientEvent::Attached(Attached { outage: None, .. })]),
        "{emitted:?}"
    );
}

#[test]
fn no_upgrade_while_response_is_pending() {
    let (mut client, conn) = attached();
    send_text(&mut client, 1, "hello");
    let [send] = &sends(&mut client)[..] else { panic!("not sent") };
    assert_eq!(offered(&mut client, conn), []);
    client.handle(at(10), Input::Item(conn, sent(send, Level::Stored)));
    assert_eq!(offered(&mut client, conn), [], "it is on one disk");
    let replicated = Replicated { mids: vec![(send.mid, 2)] };
    client.handle(at(10), Input::Item(conn, Item::Replicated(replicated)));
    submit(&mut client, 10, 2, ClientRequest::Rooms);
    let [Request::Rooms(requested)] = &requests(&mut client)[..] else { panic!("not asked") };
    assert_eq!(offered(&mut client, conn), [], "a list was asked for");
    let request = read::<ListRooms>(requested).request;
    let rooms = RoomList { request, rooms: vec![], more: false };
    client.handle(at(10), Input::Item(conn, Item::Rooms(rooms)));
    assert_eq!(offered(&mut client, Conn(9)), [], "that is another connection");
    assert_eq!(offered(&mut client, conn).len(), 2);
}

#[test]
fn no_upgrade_while_detaching() {
    let (mut client, conn) = attached();
    client.handle(at(2), Input::Command(Command::Detach));
    assert_eq!(offered(&mut client, conn), []);
}
