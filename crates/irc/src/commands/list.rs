//! `LIST`, with the search extensions M (pattern), N (negated pattern) and U (number of users).

use chatty_protocol::features::ListRooms;
use chatty_protocol::session::Item;
use chatty_protocol::types::mask;

use crate::connection::Connection;
use crate::error::Outcome;
use crate::host::Host;
use crate::line::Line;
use crate::names;
use crate::numeric::{RPL_LIST, RPL_LISTEND};

impl<H: Host> Connection<H> {
    pub(super) async fn list(&mut self, line: &Line) -> Outcome {
        let (conditions, patterns): (Vec<&str>, Vec<&str>) =
            line.list(0).partition(|entry| entry.starts_with(['<', '>', '!']));
        let response = self.call(|request| ListRooms { request }.into()).await?;
        for item in response.items() {
            let Item::Rooms(list) = item else { continue };
            for room in &list.rooms {
                let channel = names::channel(&room.name);
                let is_named = patterns.is_empty()
                    || patterns.iter().any(|pattern| mask::matches(pattern, &channel));
                if is_named
                    && conditions
                        .iter()
                        .all(|condition| holds(condition, &channel, room.participants))
                {
                    self.client.reply(
                        RPL_LIST,
                        &[&channel, &room.participants.to_string()],
                        &room.topic,
                    );
                }
            }
        }
        self.client.reply(RPL_LISTEND, &[], "End of LIST");
        Ok(())
    }
}

fn holds(condition: &str, channel: &str, members: u32) -> bool {
    match condition.split_at(1) {
        ("<", count) => count.parse().is_ok_and(|count: u32| members < count),
        (">", count) => count.parse().is_ok_and(|count: u32| members > count),
        (_, pattern) => !mask::matches(pattern, channel),
    }
}
