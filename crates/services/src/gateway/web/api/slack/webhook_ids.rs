//! Looks up the users, user groups and rooms that a webhook's request refers to by Slack's IDs, as
//! in `<@U123>`.

use std::collections::BTreeSet;

use chatty_archive::slack::Directory;
use chatty_core::id::{AccountId, RoomId};
use chatty_core::types::secret::Secret;

use super::ids;
use crate::gateway::web::WebGateway;

/// The most IDs of each kind whose names are looked up for one request.
const NAMES_MAX: usize = 200;
/// The length of an ID, including the letter for its kind.
const ID_BYTES: usize = 27;

impl WebGateway {
    /// The names for the IDs in a request's body, as far as the webhook may know them.
    pub(in crate::gateway::web) async fn webhook_directory(
        &self,
        secret: &Secret,
        body: &[u8],
    ) -> Directory {
        let users: Vec<_> = ids_in(body, 'U').into_iter().map(AccountId::new).collect();
        let rooms: Vec<_> = ids_in(body, 'C').into_iter().map(RoomId::new).collect();
        let mut directory = Directory::default();
        if users.is_empty() && rooms.is_empty() && ids_in(body, 'S').is_empty() {
            return directory;
        }

        // There is no answer only if the server is stopping, and then the post fails too.
        let secret = secret.clone();
        let request = self
            .0
            .inbox
            .request(move |replica, now| replica.names_for_webhook(now, &secret, &users, &rooms));
        let names = request.await.unwrap_or_default();

        for (user, nick) in names.users {
            directory.names.insert(ids::user_id(user), nick);
        }
        for (room, name) in names.rooms {
            directory.names.insert(ids::encode('C', room.bits()), name);
        }
        for name in names.groups {
            directory.names.insert(ids::group_id(&name), name);
        }
        directory
    }
}

/// The IDs of one kind in a body that has not been parsed. An escape such as `%40` may come directly
/// before an ID, so the end of each word is examined.
fn ids_in(body: &[u8], kind: char) -> BTreeSet<u128> {
    let words = body.split(|byte| !byte.is_ascii_alphanumeric());
    let endings = words.filter_map(|word| word.get(word.len().checked_sub(ID_BYTES)?..));

    let mut found = BTreeSet::new();
    for ending in endings {
        found.extend(std::str::from_utf8(ending).ok().and_then(|id| ids::decode(kind, id)));
        if found.len() == NAMES_MAX {
            break;
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ids_are_found_in_json_and_in_forms() {
        let [one, two, room] =
            [('U', 1), ('U', 2), ('C', 3)].map(|(kind, id)| ids::encode(kind, id));
        let body = format!("<@{one}> %3C%40{two}%3E <#{room}> U123");
        assert_eq!(ids_in(body.as_bytes(), 'U'), BTreeSet::from([1, 2]));
        assert_eq!(ids_in(body.as_bytes(), 'C'), BTreeSet::from([3]));
    }
}
