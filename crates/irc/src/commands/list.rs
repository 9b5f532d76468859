//! `LIST`, which lists channels with their numbers of members and their topics.
//!
//! Its optional parameter is a comma-separated list of filters, which IRC calls `ELIST` extensions.
//! A channel is listed if it matches any of the *patterns*, or there are none, and meets all of the
//! *conditions*:
//!
//! ```text
//! #dev*     a pattern for the name, with the wildcards * and ?
//! !#old*    the condition that the name does not match this pattern
//! >5, <50   the condition that there are more than 5, or fewer than 50, members
//! ```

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
    /// Handles `LIST [filters]`.
    pub(super) async fn list(&mut self, line: &Line) -> Outcome {
        let (conditions, patterns): (Vec<&str>, Vec<&str>) =
            line.list(0).partition(|filter| filter.starts_with(['<', '>', '!']));

        // The server returns all rooms that the user may see, possibly in several items.
        let response = self.call(|request| ListRooms { request }.into()).await?;
        for item in response.items() {
            let Item::Rooms(list) = item else { continue };
            for room in &list.rooms {
                let channel = names::channel(&room.name);
                let members = room.participants;
                let matches_name = patterns.is_empty()
                    || patterns.iter().any(|pattern| mask::matches(pattern, &channel));

                if matches_name
                    && conditions.iter().all(|condition| is_met(condition, &channel, members))
                {
                    self.client.reply(RPL_LIST, &[&channel, &members.to_string()], &room.topic);
                }
            }
        }

        self.client.reply(RPL_LISTEND, &[], "End of LIST");
        Ok(())
    }
}

/// Whether a channel with this many members meets a condition, which must start with `<`, `>` or
/// `!`. No channel meets a condition with an invalid number.
fn is_met(condition: &str, channel: &str, members: u32) -> bool {
    match condition.split_at(1) {
        ("<", count) => count.parse().is_ok_and(|count: u32| members < count),
        (">", count) => count.parse().is_ok_and(|count: u32| members > count),
        // The remaining operator is `!`.
        (_, pattern) => !mask::matches(pattern, channel),
    }
}
