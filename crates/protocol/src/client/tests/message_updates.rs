//! What the application learns of edited and deleted messages.

use super::*;
use crate::features::FeatureUpdate;
use crate::features::timeline::annotations::MessagesStale;
use crate::types::extension::Extensions;
use crate::types::message::{Annotations, Edit, MessageUpdate};

fn receive(client: &mut Client, conn: Conn, update: &impl FeatureUpdate) {
    client.handle(at(3), Input::Item(conn, update.to_item()));
}

fn edited(entry: &Line, text: &str) -> MessageUpdate {
    let edit = Some(Edit {
        extensions: Extensions::NONE,
        mid: Mid::new(1),
        time_ms: 1,
        text: text.into(),
        mentioned: Default::default(),
        buttons: Vec::new(),
    });
    MessageUpdate::new(entry.identity().unwrap(), Annotations { edit, ..Annotations::default() })
}

fn history_request(client: &mut Client) -> RequestId {
    let [Request::History(history)] = &requests(client)[..] else { panic!("no history request") };
    read::<History>(history).request
}

fn answer_page(client: &mut Client, conn: Conn, request: RequestId, entry: &Line, more: bool) {
    let page =
        Page { request, lines: vec![entry.clone()], more, complete: true, unreachable: vec![] };
    client.handle(at(4), Input::Item(conn, Item::Page(page)));
}

#[test]
fn lagging_server_does_not_bring_back_a_deleted_message() {
    let secret = timeline_entry(1, 1, 1, "hunter2");
    let deleted = MessageUpdate::new(secret.identity().unwrap(), Annotations::deleted());
    for with_account in [false, true] {
        let (mut client, conn) = attached();
        open_lobby(&mut client, conn, vec![]);
        if with_account {
            receive(&mut client, conn, &MessagesStale::erased(secret.event.actor));
        } else {
            receive(&mut client, conn, &deleted);
        }
        drain(&mut client);

        client.handle(at(3), Input::Item(conn, shown(&secret)));
        receive(&mut client, conn, &edited(&secret, "hunter3"));
        assert_eq!(drain(&mut client), [Output::Tell(deleted.to_raw())]);

        let of = Target::Room("lobby".into());
        submit(&mut client, 3, 1, ClientRequest::History { of, before: None, limit: 5 });
        let request = history_request(&mut client);
        answer_page(&mut client, conn, request, &secret, false);
        let [ClientEvent::Answered { answer: Answer::Page(page), .. }] = &events(&mut client)[..]
        else {
            panic!("no page")
        };
        assert_eq!(page.lines, []);
    }
}

#[test]
fn message_edited_between_two_refetched_pages_has_its_new_text() {
    let (mut client, conn) = attached();
    open_lobby(&mut client, conn, vec![]);
    let older = timeline_entry(1, 1, 1, "older");
    let newer = timeline_entry(1, 2, 2, "tee");
    let gap = Gap { room: older.event.room, since: older.key(), with: None };
    client.handle(at(3), Input::Item(conn, Item::Gap(gap)));
    let request = history_request(&mut client);
    answer_page(&mut client, conn, request, &newer, true);
    let request = history_request(&mut client);
    receive(&mut client, conn, &edited(&newer, "tea"));
    answer_page(&mut client, conn, request, &older, false);
    let text = |event| match event {
        ClientEvent::Line { line: entry, .. } => entry.event.text().map(str::to_owned),
        _ => None,
    };
    assert_eq!(
        events(&mut client).into_iter().filter_map(text).collect::<Vec<_>>(),
        ["older", "tea"]
    );
}
