//! Renders what a session receives as lines of text for comparison.

use std::sync::Arc;

use super::world::World;
use crate::types::event::{Body, Event};
use crate::types::id::{AccountId, RoomId, SessionId};
use crate::wire::session::{ClosedWhy, Item, Level, Line, Refused, Request};

impl World {
    /// What a session has received since the last call, as text.
    pub(crate) fn transcript(&mut self, id: SessionId) -> Vec<String> {
        self.take(id).iter().map(show).collect()
    }

    /// Sends a request, and returns what the requester receives.
    pub(crate) fn exchange(
        &mut self,
        id: SessionId,
        make_request: impl FnOnce(u64) -> Request,
    ) -> Vec<String> {
        let request = self.request();
        self.submit(id, make_request(request.0));
        self.transcript(id)
    }
}

fn body(event: &Event) -> String {
    match event.body() {
        Some(Body::Msg(msg)) => format!("{}: {}", msg.nick, msg.text),
        Some(Body::Direct(msg)) => format!("{} to {}: {}", msg.nick, msg.to_nick, msg.text),
        Some(Body::Join(join)) => format!("{} joins", join.nick),
        Some(Body::Leave(leave)) => format!("{} leaves", leave.nick),
        Some(Body::Kick(kick)) => {
            format!("{} kicks {}: {}", kick.nick, kick.account_nick, kick.reason)
        }
        Some(Body::Role(role)) => {
            format!("{} makes {} {}", role.nick, role.account_nick, role.role)
        }
        Some(Body::Topic(topic)) => format!("{} sets the topic: {}", topic.nick, topic.text),
        Some(Body::Keep(keep)) => format!("{} keeps {:?}", keep.nick, keep.keep),
        Some(Body::Nick(nick)) => format!("{} is {} now", nick.before, nick.nick),
        other => format!("{other:?}"),
    }
}

pub(crate) fn describe_entries(entries: &[Line]) -> String {
    entries.iter().map(|entry| body(&entry.event)).collect::<Vec<_>>().join(" | ")
}

fn describe_item(item: &Item) -> String {
    match item {
        Item::Welcome(welcome) => format!("welcome {}", welcome.nick),
        Item::Refused(Refused { code, reason, retry_ms, .. }) => match retry_ms {
            0 => format!("{code:?}: {reason}"),
            ms => format!("{code:?} for {ms} ms: {reason}"),
        },
        Item::Done(_) => "done".into(),
        Item::Sent(sent) => {
            let level = if sent.level == Level::Stored { "stored" } else { "replicated" };
            format!("{level} on {}", sent.replicas)
        }
        Item::Replicated(replicated) => {
            format!("replicated: {:?}", replicated.mids.iter().map(|(_, n)| n).collect::<Vec<_>>())
        }
        Item::RoomOpened(opened) => {
            let complete = if opened.complete { "" } else { ", not complete" };
            format!("open {}: {}{complete}", opened.room.name, describe_entries(&opened.lines))
        }
        Item::RoomClosed(closed) => match &closed.why {
            ClosedWhy::Kicked { by, reason } => format!("out of {}: {by}, {reason}", closed.name),
            ClosedWhy::Left => format!("left {}", closed.name),
        },
        Item::Event(shown) => {
            let late = if shown.late { "late " } else { "" };
            format!("{late}{}", body(&shown.line.event))
        }
        Item::Moved(moved) => format!("moved {}", body(&moved.shown.line.event)),
        Item::Page(page) => {
            let more = if page.more { ", more" } else { "" };
            let complete = if page.complete { "" } else { ", not complete" };
            format!("page {}{more}{complete}", describe_entries(&page.lines))
        }
        Item::Rooms(list) => {
            let rooms = list.rooms.iter().map(|room| {
                format!(
                    "{} ({}) {} people {} messages",
                    room.name, room.topic, room.participants, room.messages
                )
            });
            format!("rooms {}", rooms.collect::<Vec<_>>().join(", "))
        }
        Item::Participants(list) => {
            let users = list.people.iter().map(|who| {
                let member = if who.member { "" } else { " watching" };
                let servers: Vec<&str> =
                    who.servers.iter().map(|server_name| server_name.as_str()).collect();
                format!("{} {}{member} at {}", who.nick, who.rank, servers.join("+"))
            });
            let mut users: Vec<String> = users.collect();
            users.sort();
            format!("in {}: {}", list.room, users.join(", "))
        }
        Item::Named(named) => match &named.taken {
            Some(taken) => format!("named {}, for {taken} is taken", named.nick),
            None => format!("named {}", named.nick),
        },
        Item::TopicIs(topic) => format!("topic of {}: {}", topic.room, topic.topic),
        Item::Token(_) => "token".into(),
        Item::Gap(gap) => match gap.with {
            Some(_) => "gap with somebody".into(),
            None => format!(
                "gap in {}",
                if gap.room == RoomId::public("lobby") { "lobby" } else { "?" }
            ),
        },
        Item::Leaving(moving) => {
            let servers: Vec<&str> = moving.servers.iter().map(|s| s.name.as_str()).collect();
            format!("leave for {}", servers.join(" "))
        }
        Item::Pong(pong) => format!("pong at {}", pong.clock_ms),
        Item::Fact(update) => format!("fact {}", update.number),
        Item::Status(status) => format!("status {}", status.state),
        Item::Verified(verified) => {
            let end = if verified.done { ", done" } else { "" };
            let damage =
                verified.damage.as_deref().map_or(String::new(), |message| format!(": {message}"));
            format!("verified {} events{end}{damage}", verified.events)
        }
    }
}

pub(crate) fn show(item: &Arc<Item>) -> String {
    match item.request().0 {
        0 => describe_item(item),
        request => format!("#{request} {}", describe_item(item)),
    }
}

/// An account that does not exist.
pub(crate) const NOBODY: AccountId = AccountId::new(77);
