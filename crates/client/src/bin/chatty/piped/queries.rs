//! The commands of piped mode that only query the cluster, such as `/rooms` and `/who`. Each
//! returns the lines to print, and each line is a list of coloured [`Span`]s.

use chatty_client::{Chat, Cluster, Failure, Message, sanitize};
use chatty_protocol::event::Rank;
use chatty_protocol::session::{Code, Participant, RoomInfo};

use super::format::{DIM, RoomLabel, Span, info, message, name, room_name};
use crate::output::printer;

/// The SGR parameter for the colour of room names.
const CYAN: &str = "36";

pub async fn rooms(chat: &Chat) -> Result<Vec<Vec<Span>>, Failure> {
    let rooms = chat.rooms().await?;
    if rooms.is_empty() {
        return Ok(vec![info("there are no rooms yet: /join ROOM makes one")]);
    }

    Ok(rooms.iter().map(room_line).collect())
}

fn room_line(room: &RoomInfo) -> Vec<Span> {
    let people = printer::count(room.participants.into(), "person", "people");
    let counts = format!("  {people}, {}", printer::messages(room.messages));
    let topic = match room.topic.as_str() {
        "" => String::new(),
        topic => format!("  {}", sanitize::one_line(topic)),
    };
    let room = Span::new(CYAN, sanitize::one_line(&room.name));
    vec![room, Span::new(DIM, counts), Span::new("", topic)]
}

pub async fn who(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    let people = chat.who(room).await?;
    if people.is_empty() {
        return Ok(vec![info(format!("nobody is in {}", room_name(room)))]);
    }

    Ok(people.iter().map(participant_line).collect())
}

fn participant_line(person: &Participant) -> Vec<Span> {
    let servers: Vec<_> = person.servers.iter().map(ToString::to_string).collect();
    let location = if servers.is_empty() { "away".to_owned() } else { servers.join(", ") };
    let rank = match person.rank {
        Rank::Member => String::new(),
        rank => format!(" ({rank})"),
    };
    vec![name(&person.nick), Span::new("", rank), Span::new(DIM, format!("  {location}"))]
}

pub async fn pins(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    let lines = pinned(chat, room).await?;
    if lines.is_empty() {
        return Ok(vec![info(format!("nothing is pinned in {}", room_name(room)))]);
    }
    Ok(lines)
}

/// The pins to show on joining. Older servers don't support pins, which is not an error here.
pub async fn pins_on_joining(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    match pinned(chat, room).await {
        Err(Failure::Refused(Code::Unknown, _)) => Ok(Vec::new()),
        result => result,
    }
}

async fn pinned(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    Ok(chat.pins(room).await?.iter().map(pin_line).collect())
}

fn pin_line(pin: &Message) -> Vec<Span> {
    let mut line = vec![Span::new(DIM, "pinned ")];
    line.extend(message(pin, RoomLabel::Hidden));
    line
}

pub async fn status(cluster: &Cluster) -> Vec<Vec<Span>> {
    let texts = crate::commands::status::texts(cluster).await;
    texts.iter().flat_map(|text| text.lines()).map(|line| vec![Span::new("", line)]).collect()
}
