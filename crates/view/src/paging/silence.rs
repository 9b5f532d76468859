//! Words what a user who is on call is told when they block, mute or silence something.

use std::collections::BTreeMap;

use chatty_protocol::features::room::paging::{PagingWebhook, Reach};
use chatty_protocol::types::strings::name::fold;

use crate::model::EntryKind;
use crate::requests::paging::Silencing;
use crate::tr;

/// The rooms in which this user is on call, each with whether any of its pages are silenced now.
pub(crate) fn rooms_on_call(webhooks: &[PagingWebhook], nick: &str) -> BTreeMap<String, bool> {
    let mut rooms: BTreeMap<String, bool> = BTreeMap::new();
    for webhook in webhooks {
        let mut team = webhook.members.iter().chain(&webhook.fallback_members);
        if let Some(member) = team.find(|member| fold(&member.nick) == fold(nick))
            && let Some(room) = &webhook.room
        {
            *rooms.entry(room.clone()).or_default() |= member.reach == Reach::Silenced;
        }
    }
    rooms
}

/// What a setting means for a room in which the user is on call, if it concerns that room.
pub(crate) fn note(
    silencing: &Silencing,
    room: &str,
    is_silenced: bool,
) -> Option<(EntryKind, String)> {
    match silencing {
        Silencing::Block(nick) => is_silenced.then(|| silenced(room, &format!("/unignore {nick}"))),
        Silencing::Mute(muted) if fold(muted) != fold(room) => None,
        Silencing::Mute(_) if is_silenced => Some(silenced(room, &format!("/unmute {room}"))),
        Silencing::Mute(_) => {
            let text = tr!(
                "view-mute-keeps-pages",
                "You are on call in {room}. Muting it doesn't silence its pages.",
                room
            );
            Some((EntryKind::Info, text))
        }
        Silencing::Urgent => {
            let text = tr!(
                "view-urgent-silences-pages",
                "You are on call in {room}. Its pages don't reach you while it is muted, or during do not disturb and quiet hours. To get them at all times, type /alerts urgent on.",
                room
            );
            Some((EntryKind::Error, text))
        }
    }
}

fn silenced(room: &str, command: &str) -> (EntryKind, String) {
    let text = tr!(
        "view-pages-silenced",
        "You are on call in {room}, but have silenced its pages. To undo this change, type {command}",
        room,
        command
    );
    (EntryKind::Error, text)
}
