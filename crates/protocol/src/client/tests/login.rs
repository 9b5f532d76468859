//! Logging in with a password or by approval.

use super::*;
use crate::client::{Journal, JournalRecord, PrivateNames};
use crate::features::Feature as _;
use crate::features::account::approval::AwaitApproval;
use crate::features::account::check_name::CheckName;
use crate::features::account::login::{LoggedIn, Login};
use crate::features::account::reset::ResetPassword;
use crate::types::secret::Secret;
use crate::wire::session::{FEATURES_SINCE, RawRequest};

const BOB: AccountId = AccountId::new(9);

fn login() -> Login {
    Login { name: "bob".into(), password: Secret::new("correct horse"), device: "laptop".into() }
}

/// The client's requests as text, with logins decoded.
fn request_texts(client: &mut Client) -> Vec<String> {
    let describe = |request: Request| match request {
        Request::Feature(RawRequest { number: Login::NUMBER, what: payload, .. }) => {
            let login: Login = postcard::from_bytes(&payload).unwrap();
            format!("login {} {}", login.name, login.password.reveal())
        }
        Request::Feature(RawRequest { number: CheckName::NUMBER, .. }) => "check the name".into(),
        Request::Attach(attach) => format!("attach {:?} as {:?}", attach.token, attach.nick),
        Request::Detach(_) => "detach".into(),
        other => panic!("{other:?}"),
    };
    requests(client).into_iter().map(describe).collect()
}

fn accept_login(client: &mut Client, conn: Conn) {
    let update = LoggedIn { account: BOB, token: vec![5] }.to_raw();
    client.handle(at(2), Input::Item(conn, Item::Fact(update)));
}

fn refuse(client: &mut Client, conn: Conn, code: Code) {
    let refused = Refused { request: RequestId(1), code, reason: "no".into(), retry_ms: 0 };
    client.handle(at(2), Input::Item(conn, Item::Refused(refused)));
}

#[test]
fn login_precedes_attach_and_password_is_forgotten() {
    let mut client = Client::new(config(), 1);
    client.log_in(at(0), login()).unwrap();
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    client.handle(at(1), Input::Connected(conn));
    assert_eq!(request_texts(&mut client), ["login bob correct horse"]);
    accept_login(&mut client, conn);
    assert_eq!(request_texts(&mut client), ["attach [5] as None"]);
    let welcome = Welcome { account: BOB, ..welcome("s1") };
    client.handle(at(3), Input::Item(conn, Item::Welcome(welcome)));
    assert_eq!((client.account(), client.login.is_none()), (Some(BOB), true));
    drain(&mut client);
    client.handle(at(100), Input::Disconnected(conn, "gone".into()));
    let (conn, _) = dialed(&mut client);
    client.handle(at(101), Input::Connected(conn));
    assert_eq!(
        request_texts(&mut client),
        ["attach [1] as Some(\"ann\")"],
        "with the newest token"
    );
}

#[test]
fn wrong_password_ends_new_client_and_busy_server_fails_over() {
    let mut client = Client::new(config(), 1);
    client.log_in(at(0), login()).unwrap();
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    client.handle(at(1), Input::Connected(conn));
    refuse(&mut client, conn, Code::Busy);
    let (conn, addr) = dialed(&mut client);
    assert_ne!(addr, "s1:1");
    client.handle(at(3), Input::Connected(conn));
    assert_eq!(request_texts(&mut client), ["login bob correct horse"]);
    refuse(&mut client, conn, Code::Forbidden);
    let reason = Failure::Refused(Code::Forbidden, "no".into());
    assert_eq!(events(&mut client), [ClientEvent::Ended(Some(reason))]);
}

#[test]
fn wrong_password_keeps_previous_account() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 0, conn, Welcome { minor: FEATURES_SINCE, ..welcome("s1") });
    drain(&mut client);
    client.log_in(at(1), login()).unwrap();
    let (conn, _) = dialed(&mut client);
    client.handle(at(2), Input::Connected(conn));
    drain(&mut client);
    refuse(&mut client, conn, Code::Forbidden);
    let emitted = drain(&mut client);
    assert_eq!(emitted[0], Output::Emit(ClientEvent::Notice("no".into())));
    assert!(
        matches!(&emitted[1], Output::Request(_, Request::Attach(attach)) if attach.token == [1])
    );
}

#[test]
fn pending_requests_do_not_apply_to_new_account() {
    let mut client = Client::new(config(), 1);
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 0, conn, Welcome { minor: FEATURES_SINCE, ..welcome("s1") });
    submit(&mut client, 1, 5, ClientRequest::Nick { nick: "cid".into() });
    client.log_in(at(1), login()).unwrap();
    let (conn, _) = dialed(&mut client);
    client.handle(at(2), Input::Connected(conn));
    accept_login(&mut client, conn);
    let failed = ClientEvent::Failed { ticket: Ticket(5), failure: Failure::Ended };
    assert_eq!(events(&mut client), [failed]);
    let welcome = Welcome { account: BOB, ..welcome("s1") };
    client.handle(at(3), Input::Item(conn, Item::Welcome(welcome)));
    assert!(requests(&mut client).is_empty());
}

#[test]
fn login_is_refused_while_message_is_unreplicated() {
    let (mut client, _) = attached();
    send_text(&mut client, 1, "hello");
    let reason = "your last message has not been replicated yet; try again in a moment";
    assert_eq!(client.log_in(at(2), login()), Err(Failure::Refused(Code::Busy, reason.into())));
}

#[test]
fn login_is_refused_with_message_queued_before_first_attach() {
    let journal = Some([JournalRecord::Account(ME)].into_iter().collect());
    let mut client = Client::new(Config { journal, ..config() }, 1);
    send_text(&mut client, 1, "hello");
    assert!(client.log_in(at(2), login()).is_err());
}

#[test]
fn login_with_token_is_refused_until_journal_is_sent() {
    let journal = Some(journal_of(Some(ME)));
    let mut client = Client::new(Config { journal, token: vec![1], ..config() }, 1);
    assert!(client.log_in(at(0), login()).is_err());
}

/// A journal with an unsent message, possibly from before there was an account.
fn journal_of(account: Option<AccountId>) -> Journal {
    let to = Target::Room("lobby".into());
    let text = "hello".to_owned();
    let level = Level::Stored;
    let note = JournalRecord::Said { nth: 1, to, text, level };
    let named = JournalRecord::Named { nth: 1, mid: Mid::at(CLOCK_MS, 1) };
    account.map(JournalRecord::Account).into_iter().chain([note, named]).collect()
}

/// Bob logs in on a client with that journal.
fn log_in_with_journal_of(account: Option<AccountId>) -> (Client, Conn) {
    let journal = Some(journal_of(account));
    let mut client = Client::new(Config { journal, ..config() }, 1);
    client.log_in(at(0), login()).unwrap();
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    client.handle(at(1), Input::Connected(conn));
    accept_login(&mut client, conn);
    (client, conn)
}

#[test]
fn journal_is_sent_after_logging_in_again() {
    for account in [Some(BOB), None] {
        let (mut client, conn) = log_in_with_journal_of(account);
        let welcome = Welcome { account: BOB, ..welcome("s1") };
        client.handle(at(3), Input::Item(conn, Item::Welcome(welcome)));
        let sent: Vec<String> = sends(&mut client).into_iter().map(|send| send.text).collect();
        assert_eq!(sent, ["hello"], "{account:?}");
    }
}

#[test]
fn login_with_foreign_journal_ends_client() {
    let (mut client, _) = log_in_with_journal_of(Some(ME));
    let emitted = events(&mut client);
    let conflict = |failure: &Failure| matches!(failure, Failure::Refused(Code::Conflict, _));
    assert!(
        matches!(emitted.last(), Some(ClientEvent::Ended(Some(reason))) if conflict(reason)),
        "{emitted:?}"
    );
    assert!(client.token().is_empty());
}

#[test]
fn debug_output_hides_password() {
    let mut client = Client::new(config(), 1);
    let conn = Conn(1);
    client.handle_timeout(at(0));
    accept(&mut client, 0, conn, Welcome { minor: FEATURES_SINCE, ..welcome("s1") });
    client.ask(at(1), Ticket(1), &login());
    client.log_in(at(1), login()).unwrap();
    let bytes = "99, 111, 114, 114, 101, 99, 116";
    let shown = format!("{client:?}");
    assert!(shown.contains("number 14") && !shown.contains("correct") && !shown.contains(bytes));
}

#[test]
fn login_at_older_server_is_refused() {
    let (mut client, _) = attached();
    let reason = "s1 does not support passwords: it runs an older version; upgrade it";
    assert_eq!(client.log_in(at(1), login()), Err(Failure::Refused(Code::Unknown, reason.into())));
    assert_eq!(client.server(), Some(&server_name("s1")), "it stays there");
}

#[test]
fn a_reset_is_retried_at_the_next_server_with_the_same_id() {
    let mut client = Client::new(config(), 1);
    let secret = Secret::new("link");
    let password = Secret::new("battery staple");
    let reset = ResetPassword { secret, password, device: "laptop".into() };
    client.reset_password(at(0), &reset).unwrap();
    client.handle_timeout(at(0));
    let ids = [(); 2].map(|()| {
        let (conn, _) = dialed(&mut client);
        client.handle(at(2), Input::Connected(conn));
        let sent = requests(&mut client);
        let [Request::Feature(feature_request)] = &sent[..] else { panic!("{sent:?}") };
        assert_eq!(feature_request.number, ResetPassword::NUMBER);
        refuse(&mut client, conn, Code::NotReady);
        feature_request.mid
    });
    assert_eq!(ids[0], ids[1]);
}

/// A new guest whose name check waits for its answer.
fn checking() -> (Client, Conn) {
    let mut client =
        Client::new(Config { nick: Some("bob".into()), ..config() }, 1).checking_name();
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    client.handle(at(1), Input::Connected(conn));
    assert_eq!(request_texts(&mut client), ["check the name"]);
    (client, conn)
}

#[test]
fn a_guest_that_checks_its_name_attaches_only_if_it_is_free() {
    let (mut client, conn) = checking();
    let done = crate::wire::session::Plain { request: RequestId(1) };
    client.handle(at(2), Input::Item(conn, Item::Done(done)));
    assert_eq!(request_texts(&mut client), ["attach [] as Some(\"bob\")"]);

    let (mut client, conn) = checking();
    refuse(&mut client, conn, Code::Conflict);
    let reason = Failure::Refused(Code::Conflict, "no".into());
    assert_eq!(events(&mut client), [ClientEvent::Ended(Some(reason))]);
}

#[test]
fn a_guest_attaches_without_the_name_check_if_a_server_is_too_old_for_it() {
    let (mut client, conn) = checking();
    refuse(&mut client, conn, Code::Protocol);
    let (conn, _) = dialed(&mut client);
    client.handle(at(3), Input::Connected(conn));
    assert_eq!(request_texts(&mut client), ["attach [] as Some(\"bob\")"]);
}

fn refuse_because(
    client: &mut Client,
    ms: u64,
    conn: Conn,
    request: RequestId,
    reason: ErrorReason,
) {
    let detail = RefusalDetail { request, why: reason }.to_raw();
    for item in [Item::Fact(detail), super::refuse(request, reason.into())] {
        client.handle(at(ms), Input::Item(conn, item));
    }
}

/// A client that has sent its first request for approval.
fn awaiting_approval(config: Config) -> (Client, Conn) {
    let mut client = Client::new(config, 1);
    client.log_in_with(at(0), &AwaitApproval::new([1; 32], "laptop".into())).unwrap();
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    client.handle(at(0), Input::Connected(conn));
    (client, conn)
}

/// Answers the only request with "not approved yet", and returns its change ID.
fn keep_waiting(client: &mut Client, ms: u64, conn: Conn) -> Mid {
    let sent = requests(client);
    let [Request::Feature(poll)] = &sent[..] else { panic!("{sent:?}") };
    refuse_because(client, ms, conn, poll.request, ErrorReason::ApprovalPending);
    assert_eq!(drain(client), []);
    poll.mid
}

#[test]
fn approval_is_polled_for_and_a_silent_server_is_left() {
    let (mut client, conn) = awaiting_approval(config());
    let id = keep_waiting(&mut client, 0, conn);
    assert_eq!(client.next_deadline(), Some(at(2000)));
    client.handle_timeout(at(2000));
    assert_eq!(requests(&mut client).len(), 1);
    client.handle_timeout(at(4500));
    let (conn, _) = dialed(&mut client);
    client.handle(at(4500), Input::Connected(conn));
    assert_eq!(keep_waiting(&mut client, 4500, conn), id);
    accept_login(&mut client, conn);
    assert_eq!(request_texts(&mut client), ["attach [5] as None"]);
}

#[test]
fn waiting_for_approval_ends_after_ten_minutes() {
    let (mut client, conn) = awaiting_approval(config());
    for ms in (0..600_000).step_by(2000) {
        keep_waiting(&mut client, ms, conn);
        client.handle_timeout(at(ms + 2000));
    }
    assert_eq!((client.is_ended(), client.end_reason()), (true, Some(ErrorReason::Expired)));
}

#[test]
fn cancelled_login_makes_no_guest_and_ignores_a_late_answer() {
    let (mut client, _) = awaiting_approval(config());
    client.cancel_login(at(1));
    assert_eq!(events(&mut client), [ClientEvent::Ended(None)]);

    let (mut client, old) = awaiting_approval(Config { token: vec![1], ..config() });
    client.cancel_login(at(1));
    accept_login(&mut client, old);
    let (conn, _) = dialed(&mut client);
    client.handle(at(3), Input::Connected(conn));
    assert_eq!(request_texts(&mut client), ["attach [1] as None"]);
}

#[test]
fn new_kind_of_login_fails_only_after_every_server_proved_too_old() {
    let (mut client, mut conn) = awaiting_approval(config());
    for _ in 0..2 {
        refuse(&mut client, conn, Code::Protocol);
        conn = dialed(&mut client).0;
        client.handle(at(2), Input::Connected(conn));
    }
    refuse(&mut client, conn, Code::Protocol);
    client.handle_timeout(at(1000));
    let (conn, _) = dialed(&mut client);
    client.handle(at(1000), Input::Connected(conn));
    refuse(&mut client, conn, Code::Protocol);
    assert_eq!(client.end_reason(), Some(ErrorReason::UnknownRequest));
}

#[test]
fn refused_login_and_refused_attach_each_keep_their_reason() {
    let (mut client, conn) = awaiting_approval(Config { token: vec![1], ..config() });
    refuse_because(&mut client, 1, conn, RequestId(1), ErrorReason::WrongCode);
    refuse_because(&mut client, 1, conn, RequestId(0), ErrorReason::SecondFactorRequired);
    assert_eq!(client.login_refusal(), Some(ErrorReason::WrongCode));
    assert_eq!(client.end_reason(), Some(ErrorReason::SecondFactorRequired));
}

#[test]
fn message_survives_a_paused_session_and_is_sent_after_the_next_login() {
    for reason in [ErrorReason::LoginExpired, ErrorReason::SecondFactorRequired] {
        let journal = Some(journal_of(Some(ME)));
        let (mut client, conn) = attached_with(Config { journal: journal.clone(), ..config() });
        refuse_because(&mut client, 1, conn, RequestId(0), reason);
        assert_eq!(client.end_reason(), Some(reason));
        assert!(!drain(&mut client).iter().any(|output| matches!(output, Output::Keep(..))));

        let token = client.token().to_vec();
        let (mut client, conn) = awaiting_approval(Config { journal, token, ..config() });
        let update = LoggedIn { account: ME, token: vec![5] }.to_raw();
        for item in [Item::Fact(update), Item::Welcome(welcome("s1"))] {
            client.handle(at(2), Input::Item(conn, item));
        }
        assert_eq!(sends(&mut client)[0].text, "hello");
    }
}

#[test]
fn reauthenticating_keeps_the_account_and_resends_pending_messages() {
    for (account, token, refusal) in [(ME, 5, None), (BOB, 1, Some(ErrorReason::Conflict))] {
        let (mut client, conn) = attached();
        fail_over(&mut client, conn, Welcome { minor: FEATURES_SINCE, ..welcome("s2") });
        send_text(&mut client, 1, "hello");
        let first = sends(&mut client)[0].mid;
        client.reauthenticate(at(101), &login()).unwrap();
        let (conn, _) = dialed(&mut client);
        client.handle(at(102), Input::Connected(conn));
        let update = LoggedIn { account, token: vec![5] }.to_raw();
        client.handle(at(102), Input::Item(conn, Item::Fact(update)));
        assert_eq!((client.token(), client.login_refusal()), (&[token][..], refusal));
        client.handle(at(103), Input::Item(conn, Item::Welcome(welcome("s2"))));
        assert_eq!(sends(&mut client)[0].mid, first);
    }
}

#[test]
fn private_names_are_forgotten_after_a_login_to_another_account() {
    let ann = welcome("s1").account;
    let mut names = PrivateNames::default();
    names.insert("board", crate::types::id::RoomId::group(1), welcome("s1").clock_ms);

    for (account, expected) in [(ann, names.clone()), (BOB, PrivateNames::default())] {
        let mut client = Client::new(config(), 1);
        client.protect_private_names(Some(ann), names.clone());
        client.log_in(at(0), login()).unwrap();
        client.handle_timeout(at(0));
        let (conn, _) = dialed(&mut client);
        client.handle(at(1), Input::Connected(conn));

        let logged_in = LoggedIn { account, token: vec![5] }.to_raw();
        client.handle(at(2), Input::Item(conn, Item::Fact(logged_in)));
        let welcome = Welcome { account, ..welcome("s1") };
        client.handle(at(3), Input::Item(conn, Item::Welcome(welcome)));

        assert_eq!(client.private_names(), Some(&expected));
    }
}
