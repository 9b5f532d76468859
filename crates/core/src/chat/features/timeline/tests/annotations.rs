//! Edits, deletions, reactions, replies and typing on one server, checked by what clients receive.

mod compare;

use std::sync::Arc;

use crate::chat::author::Author;
use crate::chat::features::timeline::annotations::{
    ClearReaction, DeleteMessage, EditMessage, React,
};
use crate::chat::features::timeline::pins::{Pin, Place, pin_count};
use crate::chat::features::timeline::read_messages::{ReadMessages, Selection};
use crate::chat::features::timeline::replies::SendReply;
use crate::chat::features::timeline::typing::{StartTyping, Typing};
use crate::chat::features::{Feature, FeatureUpdate, History};
use crate::chat::registers;
use crate::chat::tests::world::*;
use crate::config::Limits;
use crate::types::event::{Identity, TEXT_BYTES_MAX};
use crate::types::id::{AccountId, Mid, RoomId, SessionId};
use crate::types::message::{EMOJI_PER_MESSAGE_MAX, MessageUpdate, Reply};
use crate::wire::session::{Attach, CLIENT_MINOR, Code, Item, Level, Line, Mode, Request, Send};

#[derive(Clone, Copy)]
struct User {
    session: SessionId,
    account: AccountId,
}

/// Ann founded the lobby, and bob joined it.
struct Lobby {
    world: World,
    ann: User,
    bob: User,
}

fn lobby() -> Lobby {
    let mut world = with_disk(Limits::default(), 1);
    let [ann, bob] = ["ann", "bob"].map(|nick| {
        let session = world.attach(Attach { minor: CLIENT_MINOR, ..guest(nick) });
        let account = world.welcome(session).account;
        world.open(session, "lobby", Mode::Join);
        User { session, account }
    });
    Lobby { world, ann, bob }
}

fn updates_of<T: FeatureUpdate>(items: &[Arc<Item>]) -> Vec<T> {
    let read = |item: &Arc<Item>| match &**item {
        Item::Fact(update) => T::read(update),
        _ => None,
    };
    items.iter().filter_map(read).collect()
}

/// A message's text, followed by its reactions and its number of replies.
fn describe(entry: &Line) -> String {
    let mut text = entry.event.text().unwrap().to_owned();
    let annotations = entry.event.details().annotations.unwrap_or_default();
    for reaction in annotations.reactions {
        text += &format!(" {}{}", reaction.emoji, reaction.count());
    }
    if annotations.replies > 0 {
        text += &format!(" +{}", annotations.replies);
    }
    text
}

fn page(items: &[Arc<Item>]) -> Vec<String> {
    let entries = items.iter().find_map(|item| match &**item {
        Item::Page(page) => Some(&page.lines),
        _ => None,
    });
    entries.unwrap().iter().map(describe).collect()
}

impl Lobby {
    fn send(&mut self, by: User, id: u128, text: &str, reply: Option<Reply>) -> Identity {
        let request = self.world.request();
        let mid = Mid::at(WALL_MS, id);
        let send =
            Send { request, to: room("lobby"), mid, text: text.into(), level: Level::Stored };
        let request = reply.map_or(Request::Send(send.clone()), |to| SendReply::request(send, to));
        self.world.submit(by.session, request);
        Identity { room: RoomId::public("lobby"), account: by.account, mid }
    }

    fn submit(&mut self, by: User, feature: &impl Feature) -> Vec<Arc<Item>> {
        self.world.take(by.session);
        let request = self.world.request();
        self.world.submit(by.session, numbered_request(request.0, feature));
        self.world.take(by.session)
    }

    fn refusal(&mut self, by: User, feature: &impl Feature) -> Option<Code> {
        let items = self.submit(by, feature);
        let code = refused(&items).pop().map(|(_, code)| code);
        assert_eq!(code.is_none(), items.iter().any(|item| matches!(**item, Item::Done(_))));
        code
    }

    fn history(&mut self) -> Vec<String> {
        let request = self.world.request();
        let history = History { request, of: room("lobby"), before: None, limit: 50 };
        self.world.take(self.bob.session);
        self.world.submit(self.bob.session, history.into());
        page(&self.world.take(self.bob.session))
    }

    fn select(&mut self, selection: Selection) -> Vec<String> {
        page(&self.submit(self.bob, &ReadMessages::new(RoomId::public("lobby"), selection)))
    }

    fn is_on_disk(&self, text: &str) -> bool {
        let mut entries = self.world.disk.as_ref().unwrap().logs.values().flatten();
        entries.any(|entry| String::from_utf8_lossy(&entry.event.body).contains(text))
    }
}

#[test]
fn only_the_author_edits_and_everyone_sees_the_new_text() {
    let mut lobby = lobby();
    let message = lobby.send(lobby.bob, 1, "tee", None);
    let edit = EditMessage::new(message, "t".repeat(TEXT_BYTES_MAX));
    assert_eq!(lobby.refusal(lobby.ann, &edit), Some(Code::Forbidden));
    assert_eq!(lobby.refusal(lobby.bob, &edit), None);
    let updates = updates_of::<MessageUpdate>(&lobby.world.take(lobby.ann.session));
    let texts: Vec<_> =
        updates.iter().map(|u| &u.annotations.edit.as_ref().unwrap().text).collect();
    assert_eq!(texts, [&edit.text]);
    assert_eq!(lobby.history(), [edit.text]);
}

#[test]
fn released_client_gets_current_history_and_no_updates() {
    let mut lobby = lobby();
    let (old, _) = lobby.world.guest("old");
    let message = lobby.send(lobby.ann, 1, "tee", None);
    lobby.world.open(old, "lobby", Mode::Join);
    lobby.submit(lobby.ann, &EditMessage::new(message, "tea".into()));
    lobby.submit(lobby.ann, &StartTyping::new(message.room));
    assert!(lobby.world.take(old).iter().all(|item| matches!(**item, Item::Token(_))));
    lobby.bob.session = old;
    assert_eq!(lobby.history(), ["tea"]);
}

#[test]
fn deletion_hides_at_once_and_erases_the_message_with_its_annotations() {
    let mut lobby = lobby();
    let message = lobby.send(lobby.bob, 1, "hunter2", None);
    let other = lobby.send(lobby.ann, 2, "stays", None);
    lobby.submit(lobby.bob, &EditMessage::new(message, "hunter3".into()));
    lobby.submit(lobby.ann, &React::new(message, "🙈".into(), true));
    assert_eq!(lobby.refusal(lobby.bob, &DeleteMessage::new(other)), Some(Code::Forbidden));
    assert_eq!(lobby.refusal(lobby.ann, &DeleteMessage::new(message)), None);
    assert_eq!(lobby.history(), ["stays"]);
    assert_eq!(lobby.refusal(lobby.bob, &DeleteMessage::new(message)), None);
    let edit = EditMessage::new(message, "back".into());
    assert_eq!(lobby.refusal(lobby.bob, &edit), Some(Code::Unknown));
    lobby.world.pass_ms(2000);
    assert_eq!(["hunter", "🙈", "stays"].map(|text| lobby.is_on_disk(text)), [false, false, true]);
}

#[test]
fn resent_deleted_message_is_acknowledged_and_not_stored() {
    let mut lobby = lobby();
    let message = lobby.send(lobby.bob, 1, "hunter2", None);
    lobby.submit(lobby.bob, &DeleteMessage::new(message));
    lobby.world.pass_ms(2000);
    lobby.send(lobby.bob, 1, "hunter2", None);
    let items = lobby.world.take(lobby.bob.session);
    assert_eq!(acknowledged(&items).len(), 1);
    assert!(updates_of::<MessageUpdate>(&items)[0].annotations.is_deleted);
    assert!(!lobby.is_on_disk("hunter2"));
}

#[test]
fn deleting_a_pinned_message_unpins_it() {
    let mut lobby = lobby();
    let message = lobby.send(lobby.bob, 1, "rules", None);
    let room = message.room;
    let author = message.account;
    let mid = message.mid;
    lobby.submit(lobby.ann, &Pin { room, author, line: mid, place: Place::Up });
    assert_eq!(pin_count(&lobby.world.replica.chat.state, room).lines, 1);
    lobby.submit(lobby.bob, &DeleteMessage::new(message));
    assert_eq!(pin_count(&lobby.world.replica.chat.state, room).lines, 0);
}

#[test]
fn reactions_are_counted_once_per_user_and_limited() {
    let mut lobby = lobby();
    let message = lobby.send(lobby.ann, 1, "tea", None);
    for (by, add) in [(lobby.ann, true), (lobby.bob, true), (lobby.bob, true)] {
        assert_eq!(lobby.refusal(by, &React::new(message, "👍".into(), add)), None);
    }
    assert_eq!(lobby.history(), ["tea 👍2"]);
    lobby.submit(lobby.ann, &React::new(message, "👍".into(), false));
    assert_eq!(lobby.history(), ["tea 👍1"]);
    assert_eq!(
        lobby.refusal(lobby.ann, &React::new(message, "x".into(), true)),
        Some(Code::Invalid)
    );
    let session = lobby.world.guest("cid").0;
    let cid = User { session, ..lobby.ann };
    let mut emoji = '😀'..;
    let added = [lobby.ann, lobby.bob, cid].map(|by| {
        lobby.world.pass_ms(1000);
        emoji
            .by_ref()
            .take_while(|it| lobby.refusal(by, &React::new(message, (*it).into(), true)).is_none())
            .count()
    });
    assert_eq!(added, [EMOJI_PER_MESSAGE_MAX / 2, EMOJI_PER_MESSAGE_MAX / 2 - 1, 0]);
}

#[test]
fn moderator_clears_an_emoji_of_all_users() {
    let mut lobby = lobby();
    let message = lobby.send(lobby.bob, 1, "tea", None);
    lobby.submit(lobby.bob, &React::new(message, "👍".into(), true));
    for n in 0..30 {
        let session = lobby.world.guest(&format!("user{n}")).0;
        lobby.submit(User { session, ..lobby.bob }, &React::new(message, "❤".into(), true));
    }
    let clear = ClearReaction::new(message, "❤️".into());
    assert_eq!(lobby.refusal(lobby.bob, &clear), Some(Code::Forbidden));
    assert_eq!(lobby.history(), ["tea 👍1 ❤30"]);
    assert_eq!(lobby.refusal(lobby.ann, &clear), None);
    assert_eq!(lobby.history(), ["tea 👍1"]);
}

#[test]
fn reaction_that_arrives_after_its_removal_does_not_count() {
    let mut lobby = lobby();
    let message = lobby.send(lobby.ann, 1, "tea", None);
    for (id, add) in [(3, false), (2, true)] {
        let request = lobby.world.request();
        let react = React::new(message, "👍".into(), add);
        let request = crate::kit::feature_request(request, Mid::at(WALL_MS, id), &react);
        lobby.world.submit(lobby.bob.session, request);
        assert_eq!(refused(&lobby.world.take(lobby.bob.session)), []);
    }
    assert_eq!(lobby.history(), ["tea"]);
}

#[test]
fn replies_stay_in_the_timeline_and_form_a_thread() {
    let mut lobby = lobby();
    let root = lobby.send(lobby.ann, 1, "tea?", None);
    let to_root = Reply::to(root.into(), None);
    let yes = lobby.send(lobby.bob, 2, "yes", Some(to_root));
    lobby.send(lobby.ann, 3, "other", None);
    lobby.send(lobby.ann, 4, "good", Some(Reply::to(yes.into(), Some(to_root))));
    assert_eq!(lobby.history(), ["tea? +2", "yes", "other", "good"]);
    let thread = Selection::Thread { root: root.into(), before: None, limit: 50 };
    assert_eq!(lobby.select(thread.clone()), ["yes", "good"]);
    let updates = updates_of::<MessageUpdate>(&lobby.submit(lobby.bob, &DeleteMessage::new(yes)));
    let updates: Vec<_> = updates.iter().map(|u| (u.message, u.annotations.replies)).collect();
    assert_eq!(updates, [(root, 1), (yes, 0)]);
    assert_eq!(lobby.select(thread), ["good"]);
}

#[test]
fn messages_are_selected_by_id_and_forwards() {
    let mut lobby = lobby();
    let one = lobby.send(lobby.ann, 1, "one", None);
    lobby.send(lobby.bob, 1, "same id", None);
    lobby.send(lobby.ann, 2, "three", None);
    assert_eq!(lobby.select(Selection::WithId(one.mid)), ["one", "same id"]);
    assert_eq!(lobby.select(Selection::These(vec![one.into()])), ["one"]);
    let key = lobby.world.disk.as_ref().unwrap().keys[&one][0];
    assert_eq!(lobby.select(Selection::After { key, limit: 1 }), ["same id"]);
}

#[test]
fn typing_reaches_the_others_only() {
    let mut lobby = lobby();
    let room = RoomId::public("lobby");
    assert_eq!(updates_of::<Typing>(&lobby.submit(lobby.ann, &StartTyping::new(room))), []);
    let seen = updates_of::<Typing>(&lobby.world.take(lobby.bob.session));
    assert_eq!(seen, [Typing::new(room, lobby.ann.account, "ann".into())]);
}

#[test]
fn erased_account_loses_its_messages_reactions_and_replies() {
    let mut lobby = lobby();
    let root = lobby.send(lobby.bob, 1, "stays", None);
    let reply = lobby.send(lobby.ann, 2, "hunter2", Some(Reply::to(root.into(), None)));
    lobby.submit(lobby.ann, &EditMessage::new(reply, "hunter3".into()));
    lobby.submit(lobby.ann, &React::new(root, "🙈".into(), true));
    assert_eq!(lobby.history(), ["stays 🙈1 +1", "hunter3"]);
    let account = lobby.ann.account;
    let now = lobby.world.now;
    let crate::replica::Replica { node, chat } = &mut lobby.world.replica;
    let register = registers::account_erasure(account);
    let by = Author::without_session(account);
    chat.write_change(node, now, by, register, &()).unwrap();
    lobby.world.run_until_idle();
    assert_eq!(lobby.history(), ["stays"]);
    lobby.world.pass_ms(2000);
    assert_eq!(["hunter", "🙈", "stays"].map(|text| lobby.is_on_disk(text)), [false, false, true]);
    assert_eq!(lobby.world.replica.chat.state.sum(root.room).messages, 1);
}

#[test]
fn both_forms_of_an_emoji_are_one_reaction() {
    let mut lobby = lobby();
    let message = lobby.send(lobby.ann, 1, "tea", None);
    lobby.submit(lobby.ann, &React::new(message, "❤\u{fe0f}".into(), true));
    for (add, count) in [(true, 2), (false, 1)] {
        lobby.submit(lobby.bob, &React::new(message, "❤".into(), add));
        assert_eq!(lobby.history(), [format!("tea ❤\u{fe0f}{count}")]);
    }
}
