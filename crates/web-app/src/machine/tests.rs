//! Drives the state machine as the web app does, against minimal fake servers.

use chatty_protocol::features::majority::MajorityStatus;
use chatty_protocol::features::refusal_detail::RefusalDetail;
use chatty_protocol::features::{FeatureUpdate as _, Open};
use chatty_protocol::id::{AccountId, ClusterId, Mid, Origin, RequestId, RoomId, ServerName};
use chatty_protocol::kit;
use chatty_protocol::session::{
    Level, OpenedRoom, Plain, Pong, Refused, RoomOpened, Send, ServerAddr, Target, Welcome,
};
use chatty_protocol::time::Hlc;
use chatty_protocol::types::token::{FOREIGN_TOKEN, TokenKey};

use super::*;
use std::collections::BTreeMap;

const MS: u64 = 1_700_000_000_000;
const S1: &str = "http://127.0.0.1:1";
const S2: &str = "http://127.0.0.1:2";

/// A browser tab with its storage and fake servers.
#[derive(Default)]
struct Page {
    machine: Option<Machine>,
    at_ms: f64,
    /// Where each connection goes.
    conns: BTreeMap<u32, String>,
    /// Servers whose processes are gone, so that a dial fails immediately.
    dead: Vec<&'static str>,
    /// Servers whose hosts are gone, so that nothing is answered.
    silent: Vec<&'static str>,
    dialled: Vec<String>,
    sent: Vec<Send>,
    pings: u32,
    file_pickers: u32,
    refusal: Option<(Code, &'static str)>,
    visitor: Visitor,
    /// The names that attaches asked for.
    names: Vec<Option<String>>,
    token: Vec<u8>,
    drafts: Vec<u8>,
    outbox: Vec<u8>,
    ended: Option<EndReason>,
}

impl Page {
    /// Opens the tab with what an earlier one saved.
    fn open(mut self) -> Self {
        let token = self.token.clone();
        let drafts = self.drafts.clone();
        let left = Some(vec![self.outbox.clone()]);
        let pages = vec![S1.into()];
        let visitor = self.visitor.clone();
        let config = Config { pages, seed: 1, token, drafts, left, visitor, ..Config::default() };
        self.machine = Some(Machine::new(config));
        self.at_ms = 0.0;
        self.advance(0.0);
        self
    }

    /// Closes the tab and keeps its storage.
    fn close(self) -> Self {
        let Self { token, drafts, outbox, visitor, .. } = self;
        Self { token, drafts, outbox, visitor, ..Self::default() }
    }

    fn machine(&mut self) -> &mut Machine {
        self.machine.as_mut().unwrap()
    }

    /// Advances the clock and fires the state machine's timers.
    fn advance(&mut self, ms: f64) {
        let until = self.at_ms + ms;
        self.work();
        while let Some(at) = self.machine().next_deadline().filter(|at| *at <= until) {
            self.at_ms = self.at_ms.max(at);
            let now = self.at_ms;
            self.machine().timeout(now);
            self.work();
        }
        self.at_ms = until;
    }

    fn act(&mut self, json: &str) {
        let now = self.at_ms;
        self.machine().act(now, json).unwrap();
        self.work();
    }

    fn types(&mut self, text: &str) {
        self.act(&format!(r#"{{"set_draft":"{text}"}}"#));
        self.act(r#""submit""#);
    }

    /// A server's process is killed.
    fn kill(&mut self, server: &'static str) {
        self.dead.push(server);
        let lost: Vec<u32> =
            self.conns.iter().filter(|(_, page)| *page == server).map(|(conn, _)| *conn).collect();
        for conn in lost {
            self.conns.remove(&conn);
            let now = self.at_ms;
            self.machine().disconnected(now, conn, "closed".into());
        }
        self.work();
    }

    /// The only connected server reports that `s2` may have a majority without it.
    fn cut_off(&mut self) {
        let conn = *self.conns.keys().next().unwrap();
        let status = MajorityStatus::new(false, vec![ServerName::new("s2").unwrap()]);
        let now = self.at_ms;
        self.machine().bytes_in(now, conn, &frame(&status.to_item()).unwrap());
    }

    fn work(&mut self) {
        let now = self.at_ms;
        while let Some(step) = self.machine().poll() {
            match step {
                HostCommand::Dial(conn, page) => {
                    self.dialled.push(page.clone());
                    if self.dead.contains(&page.as_str()) {
                        self.machine().disconnected(now, conn, "refused".into());
                    } else if !self.silent.contains(&page.as_str()) {
                        self.conns.insert(conn, page);
                        self.machine().connected(now, conn);
                    }
                }
                HostCommand::Send(conn, message) => {
                    for item in self.answers(conn, &message) {
                        self.machine().bytes_in(now, conn, &frame(&item).unwrap());
                    }
                }
                HostCommand::HangUp(conn) => {
                    self.conns.remove(&conn);
                }
                HostCommand::KeepDrafts(drafts) => self.drafts = drafts,
                HostCommand::KeepOutbox(batch, outbox, _) => {
                    self.outbox = outbox;
                    self.machine().outbox_saved(now, batch);
                }
                HostCommand::KeepToken(token) => self.token = token,
                HostCommand::Changed
                | HostCommand::ComposerChanged
                | HostCommand::Notify(_)
                | HostCommand::Cache(_) => {}
                HostCommand::PickFile => self.file_pickers += 1,
                HostCommand::Ended(end) => self.ended = Some(end),
            }
        }
    }

    fn answers(&mut self, conn: u32, message: &[u8]) -> Vec<Item> {
        let page = self.conns.get(&conn).cloned().unwrap_or_default();
        if self.silent.contains(&page.as_str()) {
            return vec![];
        }
        let mut frames = FrameBuffer::default();
        frames.add(message);
        let mut items = Vec::new();
        while let Some((kind, body)) = frames.next().unwrap() {
            items.extend(self.answer(Request::decode(kind, body).unwrap()));
        }
        items
    }

    fn answer(&mut self, request: Request) -> Option<Item> {
        let clock_ms = MS + Duration::from_secs_f64(self.at_ms / 1000.0).as_secs() * 1000;
        Some(match request {
            Request::Attach(attach) => {
                self.names.push(attach.nick);
                match self.refusal {
                    Some((code, cause)) => {
                        let request = RequestId(0);
                        let reason = cause.to_owned();
                        Item::Refused(Refused { request, code, reason, retry_ms: 0 })
                    }
                    None => Item::Welcome(welcome(clock_ms)),
                }
            }
            Request::Ping(Plain { request }) => {
                self.pings += 1;
                Item::Pong(Pong { request, clock_ms })
            }
            Request::Open(open) => {
                let Open { request, room, .. } = kit::read(&open);
                opened(request, &room)
            }
            Request::Feature(feature) => Item::Done(Plain { request: feature.request }),
            Request::Send(send) => {
                self.sent.push(send);
                return None;
            }
            _ => return None,
        })
    }

    fn screen(&mut self) -> serde_json::Value {
        let screen = self.machine().show(r#"{"count":9,"last":null}"#).unwrap();
        serde_json::from_str(&screen).unwrap()
    }

    fn sent(&self) -> Vec<(&str, Mid)> {
        self.sent.iter().map(|send| (send.text.as_str(), send.mid)).collect()
    }
}

fn welcome(clock_ms: u64) -> Welcome {
    let server = |name: &str, addr: &str| ServerAddr {
        name: ServerName::new(name).unwrap(),
        addr: addr.to_owned(),
    };
    Welcome {
        // It finds rooms by their names alone.
        minor: chatty_protocol::session::FEATURES_SINCE,
        cluster: ClusterId::new(1),
        server: ServerName::new("s1").unwrap(),
        origin: Origin::new(9),
        servers: vec![server("s2", "127.0.0.1:2"), server("far", "192.0.2.1:7")],
        account: AccountId::new(1),
        nick: "bosun".into(),
        clock_ms,
        token: vec![1],
        closed: vec![],
        rooms: vec![],
        stale: vec![],
    }
}

fn opened(request: RequestId, name: &str) -> Item {
    let id = RoomId::public(name);
    let since = Hlc::at_ms(MS);
    let room = OpenedRoom { id, name: name.into(), since, topic: String::new() };
    let lines = vec![];
    let unreachable = vec![];
    Item::RoomOpened(RoomOpened { request, room, lines, complete: true, unreachable })
}

#[test]
fn starts_at_own_server_and_fails_over() {
    let mut page = Page::default().open();
    page.kill(S1);
    assert_eq!(page.dialled, [S1, S2], "at its page, and none where only programs are");
    assert_eq!(page.screen()["connection"], "connected");
}

#[test]
fn stays_at_a_cut_off_server_with_a_notice_until_another_has_a_majority() {
    let mut page = Page { dead: vec![S2], ..Page::default() }.open();
    page.cut_off();
    page.advance(1000.0);
    assert_eq!(page.conns.values().collect::<Vec<_>>(), [S1]);
    assert_eq!(page.screen()["connection"], "connected");
    assert_eq!(page.screen()["is_cut_off"], true);

    page.dead.clear();
    page.advance(5000.0);
    assert_eq!(page.conns.values().collect::<Vec<_>>(), [S2]);
    assert_eq!(page.screen()["connection"], "connected");
    assert_eq!(page.screen()["is_cut_off"], false);
}

#[test]
fn waking_probes_the_session_although_another_connection_is_newer() {
    let mut page = Page::default().open();
    page.advance(100.0);
    let now = page.at_ms;
    page.machine().connected(now, 99);
    page.work();

    let pings = page.pings;
    page.machine().woke(now);
    page.work();
    assert_eq!(page.pings, pings + 1);
}

#[test]
fn unacknowledged_message_is_resent_once_by_next_tab() {
    let mut page = Page::default().open();
    page.types("anchor is out");
    let sent: Vec<Mid> = page.sent().iter().map(|(_, mid)| *mid).collect();
    let page = page.close().open();
    assert_eq!(page.sent(), [("anchor is out", sent[0])]);
}

#[test]
fn message_sent_offline_waits_for_next_tab() {
    let mut page = Page::default().open();
    page.dead = vec![S1, S2];
    page.kill(S1);
    page.types("is anybody there");
    let page = page.close().open();
    assert_eq!(page.sent().iter().map(|(text, _)| *text).collect::<Vec<_>>(), ["is anybody there"]);
}

#[test]
fn typed_request_is_executed() {
    let mut page = Page::default().open();
    page.act(r#"{"request":{"ban":{"nick":"bob","duration_ms":0,"reason":"2h of spam"}}}"#);
    assert!(page.screen()["active"]["entries"].to_string().contains("Banned bob."));
}

#[test]
fn draft_survives_closing_the_tab() {
    let mut page = Page::default().open();
    page.act(r#"{"set_draft":"is the"}"#);
    let now = page.at_ms;
    page.machine().ends(now);
    page.work();
    assert_eq!(page.close().open().screen()["active"]["draft"], "is the");
}

#[test]
fn hidden_tab_pings_rarely_but_detects_vanished_server() {
    let mut page = Page::default().open();
    let now = page.at_ms;
    page.machine().set_visibility(now, Visibility::Hidden);
    page.advance(60_000.0);
    page.pings = 0;
    page.advance(300_000.0);
    assert!((8..=24).contains(&page.pings), "{} pings", page.pings);
    page.silent = vec![S1];
    page.advance(40_000.0);
    assert_eq!(page.dialled.last().unwrap(), S2);
}

#[test]
fn a_frozen_server_is_left_in_time_to_resend_within_3_seconds() {
    let mut page = Page::default().open();
    page.advance(5000.0);
    page.silent = vec![S1];
    page.types(&"x".repeat(9000));
    page.advance(2300.0);
    assert_eq!(page.dialled, [S1, S2]);
    assert_eq!(page.sent.len(), 1);

    // The upload may have caused the delay, so this time it gets the nine seconds of a slow link.
    page.silent = vec![S2];
    page.advance(9000.0);
    assert_eq!(page.dialled, [S1, S2]);
    page.advance(3000.0);
    assert_eq!(page.dialled, [S1, S2, S1]);
}

#[test]
fn upload_that_has_arrived_does_not_delay_the_next_failover() {
    let mut page = Page::default().open();
    page.types(&"x".repeat(9000));
    page.advance(1000.0);
    page.silent = vec![S1];
    page.advance(2300.0);
    assert_eq!(page.dialled, [S1, S2]);
}

#[test]
fn waking_probes_server_and_fails_over_quickly() {
    let mut page = Page::default().open();
    page.silent = vec![S1];
    let now = page.at_ms;
    page.machine().woke(now);
    page.advance(1600.0);
    assert_eq!(page.dialled, [S1, S2]);
}

#[test]
fn slow_link_is_kept_when_tab_becomes_visible() {
    let mut page = Page::default().open();
    page.silent = vec![S1];
    let conn = *page.conns.keys().next().unwrap();
    let long = frame(&opened(RequestId(99), &"x".repeat(9000))).unwrap();
    for piece in long.chunks(1000).take(5) {
        let now = page.at_ms;
        page.machine().bytes_in(now, conn, piece);
        page.machine().set_visibility(now, Visibility::Visible);
        page.advance(1000.0);
    }
    assert_eq!(page.dialled, [S1]);
    page.advance(1100.0);
    let now = page.at_ms;
    page.machine().set_visibility(now, Visibility::Visible);
    page.advance(1600.0);
    assert_eq!(page.dialled, [S1, S2], "nothing came for a while");
}

#[test]
fn foreign_token_is_distinguished_from_other_rejections() {
    let unrecorded: &str = String::from(Cause::LoginNotRecorded.text()).leak();
    for (code, reason, end) in [
        (Code::BadToken, FOREIGN_TOKEN, EndReason::Stranger(FOREIGN_TOKEN.into())),
        (Code::BadToken, "taken back", EndReason::Locked("taken back".into())),
        (Code::BadToken, unrecorded, EndReason::Unrecorded(unrecorded.into())),
        (Code::Forbidden, "no", EndReason::Refused("no".into())),
    ] {
        let page = Page { refusal: Some((code, reason)), token: vec![9], ..Page::default() };
        assert_eq!(page.open().ended, Some(end));
    }
}

#[test]
fn foreign_outbox_does_not_lock_user_out() {
    let to = Target::Room("deck".into());
    let text = "anchor is out".to_owned();
    let sent = JournalRecord::Said { nth: 1, to, text, level: Level::Stored };
    let outbox = JournalRecord::encode(&vec![JournalRecord::Account(AccountId::new(2)), sent]);
    let page = Page { outbox, ..Page::default() }.open();
    assert!(matches!(page.ended, Some(EndReason::Refused(_))), "{:?}", page.ended);
    assert_eq!(page.close().open().screen()["connection"], "connected");
}

#[test]
fn message_written_before_any_server_answered_is_not_sent_by_the_next_user() {
    let token = Token {
        cluster: ClusterId::new(1),
        account: AccountId::new(2),
        vector: Default::default(),
        hlc: Hlc::default(),
        given: None,
    };
    let mut page = Page::default().open();
    page.advance(1000.0);
    let mut page = Page { dead: vec![S1, S2], ..page.close() };
    page.token = token.seal(&TokenKey::new([7; 32]));
    let mut page = page.open();
    page.types("private");
    let page = Page { token: Vec::new(), ..page.close() }.open();
    assert!(matches!(page.ended, Some(EndReason::Refused(_))), "{:?}", page.ended);
    assert_eq!(page.sent, []);
}

#[test]
fn newcomer_uses_given_name_and_account_its_own() {
    let visitor = Visitor { name: "ann".into(), ..Visitor::default() };
    let page = Page { visitor, ..Page::default() }.open();
    assert_eq!(page.names, [Some("ann".to_owned())]);
    assert_eq!(page.close().open().names, [None]);
}

#[test]
fn time_on_welcome_screen_is_not_an_outage() {
    let mut machine = Machine::new(Config { pages: vec![S1.into()], ..Config::default() });
    machine.timeout(60_000.0);
    let screen = machine.show(r#"{"count":0,"last":null}"#).unwrap();
    assert!(screen.contains(r#""elapsed_ms":0,"#), "{screen}");
}

#[test]
fn connection_errors_are_worded_for_browsers() {
    chatty_view::translation::set_translator(|id, _| {
        let mut messages = include_str!("../../../../web/locales/en/view.ftl").lines();
        let message = messages.find_map(|line| line.strip_prefix("view-server-silent = "))?;
        (id == "view-server-silent").then(|| message.to_owned())
    });
    let mut page = Page { silent: vec![S1], ..Page::default() }.open();
    page.advance(150.0);
    let reason = &page.screen()["connection"]["connecting"]["errors"];
    assert_eq!(*reason, serde_json::json!([format!("{S1}: not responding")]));
}

#[test]
fn upload_command_opens_the_file_picker() {
    let mut page = Page::default().open();
    page.types("/upload at dawn");
    assert_eq!((page.file_pickers, page.sent.len()), (1, 0));
    assert_eq!(page.machine().view.draft(), "at dawn");
}

#[test]
fn unsent_file_is_listed_again_after_a_reload() {
    let mut page = Page::default().open();
    page.kill(S2);
    page.kill(S1);
    let room = RoomId::public("lobby");
    let hash = "ab".repeat(32);
    let file = format!(
        r#"{{"name":"../a.jpg","size":9,"head":[255,216,255],"hash":"{hash}","dimensions":[4,3],"thumbnail":[5,"{hash}"]}}"#
    );
    page.act(&format!(
        r#"{{"send_file":{{"conversation":{{"room":"{room}"}},"in_thread":false,"file":{file},"caption":"hi"}}}}"#
    ));
    let mut page = page.close();
    page.silent.push(S1);
    let snapshot = page.open().machine().view.snapshot(&Viewport::new(9, None));
    assert_eq!(snapshot.uploads.iter().map(|it| &it.hash).collect::<Vec<_>>(), [&hash]);
    assert_eq!(snapshot.uploads[0].name, "a.jpg");
}

#[test]
fn paused_login_keeps_the_token_outbox_and_draft() {
    for (why, end) in [
        (ErrorReason::LoginExpired, EndReason::Expired("paused".into())),
        (ErrorReason::SecondFactorRequired, EndReason::FactorRequired("paused".into())),
    ] {
        let mut page = Page::default().open();
        page.types("anchor is out");
        page.act(r#"{"set_draft":"and the"}"#);
        let request = RequestId(0);
        let conn = *page.conns.keys().next().unwrap();
        let refused =
            Refused { request, code: Code::Forbidden, reason: "paused".into(), retry_ms: 0 };
        for item in [RefusalDetail { request, why }.to_item(), Item::Refused(refused)] {
            page.machine().bytes_in(0.0, conn, &frame(&item).unwrap());
        }
        page.work();
        assert_eq!((page.ended.take(), page.token.clone()), (Some(end), vec![1]));
        let mid = page.sent()[0].1;
        let mut page = page.close().open();
        assert_eq!(page.sent(), [("anchor is out", mid)]);
        assert_eq!(page.screen()["active"]["draft"], "and the");
    }
}

#[test]
fn message_of_an_ended_session_is_either_sent_by_the_next_or_waits_for_a_retry() {
    for (code, sent) in [(Code::Forbidden, 0), (Code::BadToken, 1)] {
        let mut page = Page::default().open();
        page.advance(1000.0);
        let mut page = Page { dead: vec![S1, S2], ..page.close() }.open();
        page.types("anchor is out");
        let page = Page { refusal: Some((code, "no")), ..page.close() }.open();
        assert!(page.ended.is_some());
        let mut page = page.close().open();
        assert_eq!(page.sent().len(), sent, "{code:?}");
        let entries = page.screen()["active"]["entries"].to_string();
        assert_eq!(entries.matches("anchor is out").count(), 1, "{code:?}: {entries}");
    }
}
