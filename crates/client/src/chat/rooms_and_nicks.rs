//! Finding, creating, renaming and deleting rooms, and changing the user's own name.
//!
//! Calls about an existing room also accept its ID, as formatted by
//! [`by_id`](chatty_protocol::session::by_id).

use chatty_protocol::client::{ClientRequest, Failure};
use chatty_protocol::features::room::naming::{DeleteRoom, FindRoom, MakeRoom, RenameRoom};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::{Code, Named, TopicIs, check_nick, check_room, id_and_name};

use super::{Chat, invalid, unexpected_answer};

/// Checks that the text is a valid room name, alone or with an ID.
pub(super) fn check_room_ref(room: &str) -> Result<(), Failure> {
    check_room(id_and_name(room).1).map_err(invalid)
}

impl Chat {
    /// The ID of the room with this name, in any spelling. If there is no such room, returns an ID
    /// that no room has.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn room_id(&self, room: &str) -> Result<RoomId, Failure> {
        check_room_ref(room)?;
        if let (Some(room), _) = id_and_name(room) {
            return Ok(room);
        }

        match self.query(FindRoom { name: room.to_owned() }).await {
            Ok(list) => list.rooms.first().map(|room| room.id).ok_or_else(unexpected_answer),
            // Either the room doesn't exist, or the server is of the first release, which uses
            // these IDs for all rooms.
            Err(Failure::Refused(Code::Unknown, _)) => Ok(RoomId::public(room)),
            Err(failure) => Err(failure),
        }
    }

    /// Creates a room, even if the name still resolves to a room that used to have it.
    ///
    /// # Errors
    /// See [`Failure`]. The name may be taken.
    pub async fn make_room(&self, room: &str) -> Result<(), Failure> {
        check_room(room).map_err(invalid)?;
        self.request_feature(MakeRoom { name: room.to_owned() }).await.map(drop)
    }

    /// Renames a room. Its old names still resolve to it.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn rename_room(&self, room: &str, name: &str) -> Result<(), Failure> {
        check_room(name).map_err(invalid)?;
        let room = self.room_id(room).await?;
        self.request_feature(RenameRoom { room, name: name.to_owned() }).await.map(drop)
    }

    /// Deletes a room and all its messages.
    ///
    /// # Errors
    /// See [`Failure`]. Only the founder can do this, or the cluster's owner if the room is empty,
    /// and only while all servers are connected.
    pub async fn delete_room(&self, room: &str) -> Result<(), Failure> {
        let room = match self.room_of_cluster(room).await {
            Some(listed) => listed.room,
            None => self.room_id(room).await?,
        };
        self.request_feature(DeleteRoom { room }).await.map(drop)
    }

    /// A room's name as its founder spelled it, or as given here if the room doesn't exist.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn room_name(&self, room: &str) -> Result<String, Failure> {
        Ok(self.find_room(room).await?.unwrap_or_else(|| id_and_name(room).1.to_owned()))
    }

    /// A room's name as its founder spelled it, or `None` if the room doesn't exist.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn find_room(&self, room: &str) -> Result<Option<String>, Failure> {
        check_room_ref(room)?;
        match self.query_legacy(ClientRequest::Topic { room: room.to_owned(), text: None }).await {
            Ok(TopicIs { room, .. }) => Ok(Some(room)),
            Err(Failure::Refused(Code::Unknown, _)) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Changes the account's name. The answer contains the resulting name.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn nick(&self, nick: &str) -> Result<Named, Failure> {
        check_nick(nick).map_err(invalid)?;
        self.query_legacy(ClientRequest::Nick { nick: nick.to_owned() }).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use chatty_protocol::session::by_id;

    #[test]
    fn room_is_given_by_name_or_by_id_and_name() {
        for (name, is_one) in [("tea", true), ("#tea", false)] {
            let references = [name.to_owned(), by_id(RoomId::new(7), name)];
            assert_eq!(references.map(|room| check_room_ref(&room).is_ok()), [is_one; 2], "{name}");
        }
    }
}
