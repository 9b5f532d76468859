//! The response to deleting one's own account, which ends the session.

use super::*;
use crate::features::account::delete::{DELETED, DELETED_WITH_MESSAGES, DeleteAccount};

/// Requests a deletion, and has the token refused for this reason, in the session or at the next
/// server. Returns whether the request succeeded.
fn succeeds(deletion: DeleteAccount, reason: &str, after_failover: bool) -> bool {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (mut conn, _) = dialed(&mut client);
    accept(&mut client, 0, conn, Welcome { minor: 4, ..welcome("s1") });
    drain(&mut client);
    client.ask(at(1), Ticket(1), &deletion);
    assert_eq!(requests(&mut client).len(), 1);
    if after_failover {
        client.handle(at(100), Input::Disconnected(conn, "gone".into()));
        conn = dialed(&mut client).0;
        client.handle(at(100), Input::Connected(conn));
    }
    let request = RequestId(0);
    let code = Code::BadToken;
    let refused = Refused { request, code, reason: reason.into(), retry_ms: 0 };
    client.handle(at(100), Input::Item(conn, Item::Refused(refused)));
    let [result, end] = &events(&mut client)[..] else { panic!("expected a result and the end") };
    assert_eq!(*end, ClientEvent::Ended(Some(Failure::Refused(code, reason.into()))));
    assert_eq!(client.next_deadline(), None);
    *result == ClientEvent::Answered { ticket: Ticket(1), answer: Answer::Done }
}

#[test]
fn end_of_the_session_confirms_only_the_deletion_that_was_requested() {
    for (account, messages, reason, expected) in [
        (ME, false, DELETED, true),
        (ME, true, DELETED_WITH_MESSAGES, true),
        (ME, true, DELETED, false),
        (ME, false, "the password was changed", false),
        (AccountId::new(8), false, DELETED, false),
    ] {
        let deletion = DeleteAccount::new(account, messages);
        let results =
            [false, true].map(|after_failover| succeeds(deletion, reason, after_failover));
        assert_eq!(results, [expected; 2], "{deletion:?}: {reason}");
    }
}
