//! Direct messages that are addressed to a nickname.

use super::*;
use crate::features::Who;
use crate::types::event::Rank;
use crate::wire::session::{FEATURES_SINCE, Participant, Participants};

const BOB: AccountId = AccountId::new(8);

/// The welcome of a server that can look up users.
fn modern(name: &str) -> Welcome {
    Welcome { minor: FEATURES_SINCE, ..welcome(name) }
}

fn attached_to_modern(journal: Option<Journal>) -> (Client, Conn) {
    let mut client = Client::new(Config { journal, ..config() }, 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 0, conn, modern("s1"));
    drain(&mut client);
    (client, conn)
}

fn send_direct(client: &mut Client, ticket: u64, nick: &str) {
    send_direct_at(client, 1, ticket, nick);
}

fn send_direct_at(client: &mut Client, ms: u64, ticket: u64, nick: &str) {
    let ticket = Ticket(ticket);
    let to = Target::Nick(nick.into());
    let send = Command::Send { ticket, to, text: "psst".into(), level: Level::Stored };
    client.handle(at(ms), Input::Command(send));
}

/// The ID of the only request besides an attach, which must look up this nickname.
fn lookup_of(client: &mut Client, nick: &str) -> RequestId {
    let mut requested = requests(client);
    requested.retain(|request| !matches!(request, Request::Attach(_)));
    let [Request::Who(who)] = &requested[..] else { panic!("{requested:?}") };
    let who = read::<Who>(who);
    assert_eq!(who.room, format!("@{nick}"));
    who.request
}

fn found_bob(request: RequestId) -> Item {
    let bob = Participant {
        account: BOB,
        nick: "bob".into(),
        rank: Rank::Member,
        member: false,
        servers: vec![],
    };
    Item::Participants(Participants {
        request,
        room: "@bob".into(),
        people: vec![bob],
        more: false,
    })
}

fn targets(client: &mut Client) -> Vec<Target> {
    sends(client).into_iter().map(|send| send.to).collect()
}

#[test]
fn unacknowledged_direct_messages_are_resent_to_the_same_account_in_order() {
    let (mut client, conn) = attached_to_modern(None);
    send_direct(&mut client, 1, "bob");
    send_text(&mut client, 2, "between");
    send_direct(&mut client, 3, "bob");
    let lookup = lookup_of(&mut client, "bob");

    client.handle(at(2), Input::Item(conn, found_bob(lookup)));
    let expected = [Target::Account(BOB), Target::Room("lobby".into()), Target::Account(BOB)];
    assert_eq!(targets(&mut client), expected);

    fail_over(&mut client, conn, modern("s2"));
    assert_eq!(targets(&mut client), expected);
}

#[test]
fn unanswered_lookup_is_repeated_at_the_next_server() {
    let (mut client, conn) = attached_to_modern(None);
    send_direct(&mut client, 1, "bob");
    lookup_of(&mut client, "bob");

    let conn = fail_over(&mut client, conn, modern("s2"));
    let lookup = lookup_of(&mut client, "bob");
    client.handle(at(101), Input::Item(conn, found_bob(lookup)));
    assert_eq!(targets(&mut client), [Target::Account(BOB)]);
}

#[test]
fn unknown_nickname_fails_only_its_own_message() {
    let (mut client, conn) = attached_to_modern(None);
    send_direct(&mut client, 1, "nobody");
    send_text(&mut client, 2, "next");
    let lookup = lookup_of(&mut client, "nobody");

    client.handle(at(2), Input::Item(conn, refuse(lookup, Code::Unknown)));
    let outputs = drain(&mut client);
    let [Output::Emit(failed), Output::Request(_, Request::Send(next))] = &outputs[..] else {
        panic!("{outputs:?}")
    };
    let failure = Failure::Refused(Code::Unknown, "because".into());
    assert_eq!(*failed, ClientEvent::Failed { ticket: Ticket(1), failure });
    assert_eq!(next.text, "next");
}

#[test]
fn recipients_account_is_journaled_before_the_message_is_sent() {
    let (mut client, conn) = attached_to_modern(Some(Journal::default()));
    send_direct(&mut client, 1, "bob");
    let lookup = lookup_of(&mut client, "bob");

    client.handle(at(2), Input::Item(conn, found_bob(lookup)));
    let outputs = drain(&mut client);
    let [Output::Keep(_, records)] = &outputs[..] else { panic!("{outputs:?}") };
    let [meant, JournalRecord::Named { nth: 1, .. }] = &records[..] else { panic!("{records:?}") };
    assert_eq!(*meant, JournalRecord::Meant { nth: 1, account: BOB });
}

#[test]
fn detach_sends_to_the_nickname_only_if_nothing_can_resend_the_message() {
    let by_nickname = vec![Target::Nick("bob".into())];
    for (journal, expected) in [(None, by_nickname), (Some(Journal::default()), vec![])] {
        let (mut client, _) = attached_to_modern(journal);
        send_direct(&mut client, 1, "bob");
        lookup_of(&mut client, "bob");

        client.handle(at(2), Input::Command(Command::Detach));
        assert_eq!(client.is_unsent(Ticket(1)), expected.is_empty());
        assert_eq!(targets(&mut client), expected);
    }
}

/// A client that has sent one message to Bob, whom it found at 2 ms.
fn after_message_to_bob() -> (Client, Conn) {
    let (mut client, conn) = attached_to_modern(None);
    send_direct(&mut client, 1, "bob");
    let lookup = lookup_of(&mut client, "bob");
    client.handle(at(2), Input::Item(conn, found_bob(lookup)));
    drain(&mut client);
    (client, conn)
}

#[test]
fn recipient_is_looked_up_at_most_once_a_second() {
    let (mut client, _) = after_message_to_bob();
    send_direct_at(&mut client, 900, 2, "bob");
    assert_eq!(targets(&mut client), [Target::Account(BOB)]);

    send_direct_at(&mut client, 1100, 3, "bob");
    lookup_of(&mut client, "bob");
}

#[test]
fn conversation_stays_with_its_user_after_a_failover() {
    let (mut client, conn) = after_message_to_bob();
    send_direct_at(&mut client, 1100, 2, "bob");
    lookup_of(&mut client, "bob");

    client.handle(at(1200), Input::Disconnected(conn, "gone".into()));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 1200, conn, modern("s2"));
    send_direct_at(&mut client, 2500, 3, "bob");
    assert_eq!(targets(&mut client), vec![Target::Account(BOB); 3]);
}

#[test]
fn kept_recipient_is_never_looked_up_again() {
    let (mut client, _) = after_message_to_bob();
    client.keep_recipients();
    send_direct_at(&mut client, 3_600_000, 2, "bob");
    assert_eq!(targets(&mut client), [Target::Account(BOB)]);
}
