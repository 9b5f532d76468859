//! Messages that survive a client restart.

use std::collections::{BTreeMap, BTreeSet};

use super::*;
use crate::client::{Journal, JournalRecord};
use crate::features::timeline::files::SendFile;
use crate::types::file::{Attachment, PieceHashes};
use crate::types::message::{Extras, MessageRef, Reply};
use crate::wire::session::{CLIENT_MINOR, by_id};

fn keeping(journal: Journal) -> Client {
    Client::new(Config { journal: Some(journal), ..config() }, 1)
}

/// Attaches to s1 without draining the outputs.
fn attach(client: &mut Client) -> Conn {
    client.handle_timeout(at(0));
    let (conn, _) = dialed(client);
    accept(client, 0, conn, welcome("s1"));
    conn
}

/// The journal batches emitted and the messages sent.
fn left(client: &mut Client) -> (Vec<(u64, Vec<JournalRecord>)>, Vec<Send>) {
    let mut notes = Vec::new();
    let mut sends = Vec::new();
    for output in drain(client) {
        match output {
            Output::Keep(batch, noted) => notes.push((batch, noted)),
            Output::Request(_, Request::Send(send)) => sends.push(send),
            _ => {}
        }
    }
    (notes, sends)
}

fn lobby(text: &str) -> (Target, String) {
    (Target::Room("lobby".into()), text.to_owned())
}

#[test]
fn message_waits_until_text_and_id_are_journaled() {
    let mut client = keeping(Journal::default());
    attach(&mut client);
    let (notes, _) = left(&mut client);
    assert_eq!(notes, [(1, vec![JournalRecord::Account(ME)])]);

    send_text(&mut client, 5, "hello");
    let (notes, sends) = left(&mut client);
    assert_eq!(sends, [], "not on disk yet");
    let [(2, noted)] = notes.as_slice() else { panic!("{notes:?}") };
    let (to, text) = lobby("hello");
    let [note, JournalRecord::Named { nth: 1, mid }] = noted.as_slice() else {
        panic!("{noted:?}")
    };
    assert_eq!(*note, JournalRecord::Said { nth: 1, to, text, level: Level::Stored });

    client.handle(at(2), Input::Kept(1));
    assert_eq!(left(&mut client).1, [], "another batch");
    client.handle(at(3), Input::Kept(2));
    let outputs = drain(&mut client);
    assert!(outputs.contains(&Output::Emit(ClientEvent::Kept(vec![Ticket(5)]))), "{outputs:?}");
    let sent = outputs.iter().find_map(|output| match output {
        Output::Request(_, Request::Send(send)) => Some(send.mid),
        _ => None,
    });
    assert_eq!(sent, Some(*mid));
}

#[test]
fn journaled_messages_are_reported_after_client_ends() {
    let mut client = keeping(Journal::default());
    let conn = attach(&mut client);
    send_text(&mut client, 5, "hello");
    drain(&mut client);
    client.handle(at(2), Input::Item(conn, refuse(RequestId(0), Code::BadToken)));
    assert!(client.is_ended());
    drain(&mut client);
    client.handle(at(3), Input::Kept(2));
    assert_eq!(drain(&mut client), [Output::Emit(ClientEvent::Kept(vec![Ticket(5)]))]);
}

#[test]
fn message_leaves_journal_only_when_replicated() {
    let mut client = keeping(Journal::default());
    let conn = attach(&mut client);
    send_text(&mut client, 5, "hello");
    client.handle(at(2), Input::Kept(2));
    let send = left(&mut client).1.pop().unwrap();
    client.handle(at(3), Input::Item(conn, sent(&send, Level::Stored)));
    let stored = left(&mut client).0;
    assert!(
        !stored.iter().any(|(_, notes)| notes.contains(&JournalRecord::Done { nth: 1 })),
        "{stored:?}"
    );
    let mids = vec![(send.mid, 2)];
    client.handle(at(4), Input::Item(conn, Item::Replicated(Replicated { mids })));
    assert_eq!(left(&mut client).0, [(4, vec![JournalRecord::Done { nth: 1 }])]);
}

#[test]
fn restored_message_goes_to_the_room_that_stored_it() {
    let mut client = keeping(Journal::default());
    let conn = attach(&mut client);
    let to = Target::Room("renamed".into());
    let command = Command::Send { ticket: Ticket(5), to, text: "hi".into(), level: Level::Stored };
    client.handle(at(1), Input::Command(command));
    let (mut batches, _) = left(&mut client);
    client.handle(at(2), Input::Kept(2));
    let send = left(&mut client).1.pop().unwrap();
    client.handle(at(3), Input::Item(conn, sent(&send, Level::Stored)));
    batches.extend(left(&mut client).0);

    let journal: Journal = batches.into_iter().flat_map(|(_, notes)| notes).collect();
    let mut restarted = keeping(journal.notes().into_iter().collect());
    restarted.handle_timeout(at(0));
    let (conn, _) = dialed(&mut restarted);
    accept(&mut restarted, 0, conn, Welcome { minor: CLIENT_MINOR, ..welcome("s2") });

    let resent = left(&mut restarted).1.pop().unwrap();
    let stored_in = Target::Room(by_id(RoomId::public("lobby"), "renamed"));
    assert_eq!((resent.mid, resent.to), (send.mid, stored_in));
}

#[test]
fn restored_message_keeps_its_file_its_parent_and_its_id() {
    let file = Attachment::new("deck.jpg", 3, b"abc", &PieceHashes::of(b"abc"));
    let reply = Some(Reply::to(MessageRef::new(ME, Mid::at(CLOCK_MS - 90, 1)), None));
    let (to, text) = lobby(&file.text_with("at dawn"));
    let mut client = keeping(Journal::default());
    attach(&mut client);
    let extras = Extras::new(reply, Some(file.clone()));
    client.send_with(at(1), Ticket(5), (to.clone(), text.clone(), Level::Stored), extras);
    let notes: Vec<_> = left(&mut client).0.into_iter().flat_map(|(_, notes)| notes).collect();
    let journal: Journal =
        JournalRecord::decode(&JournalRecord::encode(&notes)).unwrap().into_iter().collect();
    let Some(JournalRecord::Named { mid, .. }) = notes.last().cloned() else { panic!("{notes:?}") };

    let mut client = keeping(journal.notes().into_iter().collect());
    client.handle_timeout(at(0));
    let (conn, _) = dialed(&mut client);
    accept(&mut client, 0, conn, Welcome { minor: CLIENT_MINOR, ..welcome("s1") });
    let sent = drain(&mut client).into_iter().find_map(|output| match output {
        Output::Request(_, request @ Request::Feature(_)) => Some(request),
        _ => None,
    });
    let Some(Request::Feature(feature_request)) = &sent else { panic!("nothing was sent") };
    let send = Send { request: feature_request.request, to, mid, text, level: Level::Stored };
    assert_eq!(sent, Some(SendFile::request(send, reply, file)));
}

#[test]
fn restored_messages_are_sent_first_with_their_ids() {
    let first = Mid::at(CLOCK_MS - 90, 1);
    let second = Mid::at(CLOCK_MS - 80, 2);
    let submitted = |nth, text| {
        let (to, text) = lobby(text);
        JournalRecord::Said { nth, to, text, level: Level::Replicated }
    };
    let notes = [
        JournalRecord::Account(ME),
        submitted(1, "one"),
        submitted(2, "two"),
        submitted(4, "four"),
        JournalRecord::Named { nth: 1, mid: first },
        JournalRecord::Named { nth: 2, mid: second },
        JournalRecord::Done { nth: 1 },
    ];
    let mut client = keeping(notes.into_iter().collect());
    send_text(&mut client, 5, "five");
    let conn = attach(&mut client);
    let (notes, sends) = left(&mut client);
    assert_eq!(
        sends.iter().map(|s| (s.mid, s.text.as_str())).collect::<Vec<_>>(),
        [(second, "two")]
    );
    let (batch, noted) = notes.last().unwrap();
    assert!(
        noted.iter().any(|note| matches!(note, JournalRecord::Named { nth: 4, .. })),
        "{noted:?}"
    );
    client.handle(at(2), Input::Kept(*batch));
    let rest = left(&mut client).1;
    let texts: Vec<_> = rest.iter().map(|send| send.text.as_str()).collect();
    assert_eq!(texts, ["four", "five"]);
    assert!(second < rest[0].mid && rest[0].mid < rest[1].mid);

    client.handle(at(3), Input::Item(conn, sent(&sends[0], Level::Stored)));
    let ticket = events(&mut client).into_iter().find_map(|event| match event {
        ClientEvent::Message(state) => Some(state.ticket),
        _ => None,
    });
    assert_eq!(ticket, Some(Ticket::restored(2)));
    assert!(ticket.is_some_and(Ticket::is_restored) && !Ticket(5).is_restored());
}

#[test]
fn messages_of_another_account_are_never_sent() {
    let (to, text) = lobby("secret");
    let note = JournalRecord::Said { nth: 1, to, text, level: Level::Replicated };
    let notes = [JournalRecord::Account(AccountId::new(8)), note];
    let mut client = keeping(notes.into_iter().collect());
    attach(&mut client);
    let outputs = drain(&mut client);
    let ended = |output: &Output| matches!(output, Output::Emit(ClientEvent::Ended(Some(_))));
    assert!(outputs.iter().any(ended), "{outputs:?}");
    assert!(!outputs.iter().any(|output| matches!(output, Output::Request(_, Request::Send(_)))));
    assert!(
        !outputs.iter().any(|output| matches!(output, Output::Keep(..))),
        "nothing is struck out"
    );
}

#[test]
fn messages_are_sent_after_journal_failure() {
    let mut client = keeping(Journal::default());
    attach(&mut client);
    send_text(&mut client, 5, "hello");
    assert_eq!(left(&mut client).1, []);
    client.handle(at(2), Input::Unkept("no space".into()));
    let (notes, sends) = left(&mut client);
    assert_eq!((notes.len(), sends.len()), (0, 1));
    send_text(&mut client, 6, "hello again");
    let (notes, sends) = left(&mut client);
    assert_eq!((notes.len(), sends.len()), (0, 1));
}

/// Servers randomly accept and acknowledge messages, while the client crashes at any moment and
/// restarts from the records on disk. Each message that was ever reported as journaled must be
/// accepted under exactly one id.
#[test]
fn journaled_message_has_one_id_across_crashes() {
    let mut crashes = 0;
    let mut resent = 0;
    for seed in 0..300 {
        let mut rng = Rng::new(seed);
        let mut disk: Vec<Vec<JournalRecord>> = Vec::new();
        let mut taken: BTreeMap<String, BTreeSet<Mid>> = BTreeMap::new();
        let mut safe: BTreeSet<String> = BTreeSet::new();
        let mut sent_count = 0;
        let mut now = 0;
        let restart =
            |disk: &[Vec<JournalRecord>]| keeping(disk.iter().flatten().cloned().collect());
        let mut client = restart(&disk);
        let mut writing: VecDeque<(u64, Vec<JournalRecord>)> = VecDeque::new();
        let mut wire: VecDeque<(Conn, Send)> = VecDeque::new();
        let mut texts: BTreeMap<Ticket, String> = BTreeMap::new();
        // While no server answers, a message gets no id. The id is journaled separately later.
        let mut dialled = None;
        for step in 0..400 {
            now += rng.below(40);
            let quiet = step >= 300;
            if let Some(conn) = dialled.take_if(|_| quiet || rng.below(6) == 0) {
                accept(&mut client, now, conn, welcome("s1"));
            }
            match rng.below(if quiet { 4 } else { 8 }) {
                0 => client.handle_timeout(at(now)),
                1 => {
                    if let Some((batch, notes)) = writing.pop_front() {
                        disk.push(notes);
                        client.handle(at(now), Input::Kept(batch));
                    }
                }
                2 | 3 => {
                    if let Some((conn, send)) = wire.pop_front() {
                        taken.entry(send.text.clone()).or_default().insert(send.mid);
                        if quiet || rng.below(3) > 0 {
                            client
                                .handle(at(now), Input::Item(conn, sent(&send, Level::Replicated)));
                        }
                    }
                }
                4 | 5 => {
                    sent_count += 1;
                    let (to, text) = lobby(&format!("text {sent_count}"));
                    texts.insert(Ticket(sent_count), text.clone());
                    let ticket = Ticket(sent_count);
                    let level = Level::Replicated;
                    let send = Command::Send { ticket, to, text, level };
                    client.handle(at(now), Input::Command(send));
                }
                6 => {
                    let conn = Conn(client.last_conn);
                    wire.clear();
                    client.handle(at(now), Input::Disconnected(conn, "cut".into()));
                }
                _ if rng.below(4) == 0 => {
                    crashes += 1;
                    // A write in progress may already be on disk.
                    if let Some((_, notes)) = writing.pop_front().filter(|_| rng.below(2) == 0) {
                        disk.push(notes);
                    }
                    writing.clear();
                    wire.clear();
                    dialled = None;
                    client = restart(&disk);
                    now = 0;
                }
                _ => {}
            }
            while let Some(output) = client.poll_output() {
                match output {
                    Output::Dial(conn, _) => dialled = Some(conn),
                    Output::Request(conn, Request::Send(send)) => wire.push_back((conn, send)),
                    Output::Keep(batch, notes) => writing.push_back((batch, notes)),
                    Output::Emit(ClientEvent::Kept(tickets)) => {
                        safe.extend(tickets.iter().filter_map(|t| texts.get(t).cloned()));
                    }
                    Output::Emit(ClientEvent::Message(state)) => {
                        resent += u64::from(state.ticket.is_restored());
                    }
                    Output::Request(..) | Output::Hangup(_) | Output::Tell(_) | Output::Emit(_) => {
                    }
                }
            }
        }
        // Complete all writes and responses. A last client resends what a lost acknowledgement left
        // pending.
        for round in 0..2000 {
            now += 50;
            if round == 0 {
                client.handle(at(now), Input::Disconnected(Conn(client.last_conn), "cut".into()));
                wire.clear();
            }
            client.handle_timeout(at(now));
            if let Some(conn) = dialled.take() {
                accept(&mut client, now, conn, welcome("s1"));
            }
            if let Some((batch, notes)) = writing.pop_front() {
                disk.push(notes);
                client.handle(at(now), Input::Kept(batch));
            }
            if let Some((conn, send)) = wire.pop_front() {
                taken.entry(send.text.clone()).or_default().insert(send.mid);
                client.handle(at(now), Input::Item(conn, sent(&send, Level::Replicated)));
            }
            while let Some(output) = client.poll_output() {
                match output {
                    Output::Dial(conn, _) => accept(&mut client, now, conn, welcome("s1")),
                    Output::Request(conn, Request::Send(send)) => wire.push_back((conn, send)),
                    Output::Keep(batch, notes) => writing.push_back((batch, notes)),
                    Output::Emit(ClientEvent::Kept(tickets)) => {
                        safe.extend(tickets.iter().filter_map(|t| texts.get(t).cloned()));
                    }
                    _ => {}
                }
            }
            if client.outbox.len() == 0 && writing.is_empty() && wire.is_empty() {
                break;
            }
        }
        assert_eq!(client.outbox.len(), 0, "seed {seed}");
        for text in &safe {
            let mids = taken.get(text).map_or(0, BTreeSet::len);
            assert_eq!(mids, 1, "seed {seed}: {text:?} was taken under {mids} ids");
        }
        assert!(taken.values().all(|mids| mids.len() == 1), "seed {seed}: {taken:?}");
    }
    assert!(crashes > 100 && resent > 100, "{crashes} crashes, {resent} sent again");
}

#[test]
fn out_of_range_message_numbers_are_rejected() {
    for (nth, is_valid) in [(1 << 48, true), ((1 << 48) + 1, false), (u64::MAX, false)] {
        let (to, text) = lobby("one");
        let notes = vec![JournalRecord::Said { nth, to, text, level: Level::Stored }];
        let read = JournalRecord::decode(&JournalRecord::encode(&notes));
        assert_eq!(read.is_some(), is_valid, "{nth}");
        let mut client = keeping(read.into_iter().flatten().collect());
        send_text(&mut client, 5, "two");
        attach(&mut client);
    }
}

#[test]
fn new_ids_follow_restored_ones_despite_early_request() {
    // Generated from a server clock that was half a second ahead.
    let before = Mid::at(CLOCK_MS + 500, 1);
    let (to, text) = lobby("one");
    let submitted = JournalRecord::Said { nth: 1, to, text, level: Level::Stored };
    let mut client =
        keeping([submitted, JournalRecord::Named { nth: 1, mid: before }].into_iter().collect());
    submit(&mut client, 0, 4, ClientRequest::Nick { nick: "anna".into() });
    attach(&mut client);
    send_text(&mut client, 5, "two");
    let (notes, _) = left(&mut client);
    let named = notes.iter().flat_map(|(_, notes)| notes).find_map(|note| match note {
        JournalRecord::Named { nth: 2, mid } => Some(*mid),
        _ => None,
    });
    assert!(named > Some(before), "{named:?}");
}
