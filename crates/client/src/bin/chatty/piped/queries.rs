//! Commands that query the cluster and return lines to print.

use chatty_client::{Chat, Cluster, Failure, Message, sanitize};
use chatty_protocol::event::Rank;
use chatty_protocol::session::Code;

use super::format::{DIM, RoomLabel, Span, info, message, name, room_name};
use crate::output::printer;

pub async fn rooms(chat: &Chat) -> Result<Vec<Vec<Span>>, Failure> {
    let rooms = chat.rooms().await?;
    if rooms.is_empty() {
        return Ok(vec![info("there are no rooms yet: /join ROOM makes one")]);
    }

    let line = |room: chatty_protocol::session::RoomInfo| {
        let people = printer::count(room.participants.into(), "person", "people");
        let counts = format!("  {people}, {}", printer::messages(room.messages));
        let topic = match room.topic.as_str() {
            "" => String::new(),
            topic => format!("  {}", sanitize::one_line(topic)),
        };
        let room = Span::new("36", sanitize::one_line(&room.name));
        vec![room, Span::new(DIM, counts), Span::new("", topic)]
    };
    Ok(rooms.into_iter().map(line).collect())
}

pub async fn who(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    let people = chat.who(room).await?;
    if people.is_empty() {
        return Ok(vec![info(format!("nobody is in {}", room_name(room)))]);
    }

    let line = |person: chatty_protocol::session::Participant| {
        let servers: Vec<_> = person.servers.iter().map(ToString::to_string).collect();
        let location = if servers.is_empty() { "away".to_owned() } else { servers.join(", ") };
        let rank = match person.rank {
            Rank::Member => String::new(),
            rank => format!(" ({rank})"),
        };
        vec![name(&person.nick), Span::new("", rank), Span::new(DIM, format!("  {location}"))]
    };
    Ok(people.into_iter().map(line).collect())
}

pub async fn pins(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    match pinned(chat, room).await? {
        none if none.is_empty() => {
            Ok(vec![info(format!("nothing is pinned in {}", room_name(room)))])
        }
        pinned => Ok(pinned),
    }
}

/// The pins to show on joining. Older servers don't support pins, which is not an error here.
pub async fn pins_on_joining(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    match pinned(chat, room).await {
        Err(Failure::Refused(Code::Unknown, _)) => Ok(Vec::new()),
        result => result,
    }
}

async fn pinned(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    let line = |pin: &Message| {
        let pinned = Span::new(DIM, "pinned ");
        [pinned].into_iter().chain(message(pin, RoomLabel::Hidden)).collect()
    };
    Ok(chat.pins(room).await?.iter().map(line).collect())
}

pub async fn status(cluster: &Cluster) -> Vec<Vec<Span>> {
    let texts = crate::commands::status::texts(cluster).await;
    texts.iter().flat_map(|text| text.lines()).map(|line| vec![Span::new("", line)]).collect()
}
