//! The commands of piped mode that only query the cluster, such as `/rooms` and `/who`.
//!
//! The session runs them in the background. Each returns the lines to print, and each line is a
//! list of coloured [`Span`]s. A `room` argument is a name, which may be qualified with the room's
//! ID. [`room_name`] removes that ID for printing.

use chatty_client::{Chat, Cluster, Failure, Message, sanitize};
use chatty_protocol::event::Rank;
use chatty_protocol::session::{Code, Participant, RoomInfo};

use super::format::{DIM, RoomLabel, Span, info, message, name, room_name};
use crate::output::printer;

// Colours are SGR parameters, the numbers in ANSI colour sequences.
const CYAN: &str = "36";
const DEFAULT_COLOUR: &str = "";

/// Executes `/rooms`.
pub async fn rooms(chat: &Chat) -> Result<Vec<Vec<Span>>, Failure> {
    let rooms = chat.rooms().await?;
    if rooms.is_empty() {
        return Ok(vec![info("there are no rooms yet: /join ROOM makes one")]);
    }

    Ok(rooms.iter().map(room_line).collect())
}

/// Describes a room, such as `tea 3 people, 12 messages at five`. The last part is the topic.
fn room_line(room: &RoomInfo) -> Vec<Span> {
    let people = printer::count(room.participants.into(), "person", "people");
    let counts = format!("  {people}, {}", printer::messages(room.messages));
    let topic = match room.topic.as_str() {
        "" => String::new(),
        topic => format!("  {}", sanitize::one_line(topic)),
    };
    let title = Span::new(CYAN, sanitize::one_line(&room.name));
    vec![title, Span::new(DIM, counts), Span::new(DEFAULT_COLOUR, topic)]
}

/// Executes `/who`.
pub async fn who(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    let people = chat.who(room).await?;
    if people.is_empty() {
        return Ok(vec![info(format!("nobody is in {}", room_name(room)))]);
    }

    Ok(people.iter().map(participant_line).collect())
}

/// Describes a room's member: their nickname, any role, and the servers they are connected to.
fn participant_line(person: &Participant) -> Vec<Span> {
    let servers: Vec<_> = person.servers.iter().map(ToString::to_string).collect();
    let location = if servers.is_empty() { "away".to_owned() } else { servers.join(", ") };
    let rank = match person.rank {
        Rank::Member => String::new(),
        rank => format!(" ({rank})"),
    };
    vec![
        name(&person.nick),
        Span::new(DEFAULT_COLOUR, rank),
        Span::new(DIM, format!("  {location}")),
    ]
}

/// Executes `/pins`.
pub async fn pins(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    let lines = fetch_pin_lines(chat, room).await?;
    if lines.is_empty() {
        return Ok(vec![info(format!("nothing is pinned in {}", room_name(room)))]);
    }
    Ok(lines)
}

/// The pinned messages to print on joining a room. Unlike [`pins`], this says nothing if there are
/// none, or if the server is too old to know the request.
pub async fn pins_on_joining(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    match fetch_pin_lines(chat, room).await {
        Err(Failure::Refused(Code::Unknown, _)) => Ok(Vec::new()),
        result => result,
    }
}

async fn fetch_pin_lines(chat: &Chat, room: &str) -> Result<Vec<Vec<Span>>, Failure> {
    Ok(chat.pins(room).await?.iter().map(pin_line).collect())
}

fn pin_line(pin: &Message) -> Vec<Span> {
    let mut line = vec![Span::new(DIM, "pinned ")];
    line.extend(message(pin, RoomLabel::Hidden));
    line
}

/// Executes `/status`, which describes each server.
pub async fn status(cluster: &Cluster) -> Vec<Vec<Span>> {
    let descriptions = crate::commands::status::texts(cluster).await;
    let lines = descriptions.iter().flat_map(|description| description.lines());
    lines.map(|line| vec![Span::new(DEFAULT_COLOUR, line)]).collect()
}
