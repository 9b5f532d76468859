//! The methods of [`Chat`] that find, create, rename and delete rooms, and change the user's own
//! nickname.
//!
//! An existing room is given by a *room reference*. That is either its name (`tea`), or its ID and
//! name (`#ID tea`) as formatted by [`by_id`](chatty_protocol::session::by_id). The second form
//! keeps referring to the same room after a rename.

use chatty_protocol::client::{ClientRequest, Failure};
use chatty_protocol::features::room::naming::{DeleteRoom, FindRoom, MakeRoom, RenameRoom};
use chatty_protocol::id::RoomId;
use chatty_protocol::session::{Code, Named, TopicIs, check_nick, check_room, id_and_name};

use super::{Chat, invalid, unexpected_answer};

/// Checks that the name in a room reference is a valid room name.
pub(super) fn check_room_ref(room: &str) -> Result<(), Failure> {
    let (_id, name) = id_and_name(room);
    check_room(name).map_err(invalid)
}

impl Chat {
    /// Returns the ID of a room, given its name in any spelling or a reference that contains the
    /// ID. A name that no room has is not an error: the result is then an ID that no room has.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn room_id(&self, room: &str) -> Result<RoomId, Failure> {
        check_room_ref(room)?;
        if let (Some(id), _name) = id_and_name(room) {
            return Ok(id);
        }

        match self.query(FindRoom { name: room.to_owned() }).await {
            Ok(list) => list.rooms.first().map(|found| found.id).ok_or_else(unexpected_answer),
            // Either the room doesn't exist, or the server is of the first release and doesn't know
            // this request. Such a server derives every room's ID from its name, as
            // `RoomId::public` does.
            Err(Failure::Refused(Code::Unknown, _)) => Ok(RoomId::public(room)),
            Err(failure) => Err(failure),
        }
    }

    /// Creates a room. The name may be one that a renamed room used to have, and that still
    /// resolves to that room.
    ///
    /// # Errors
    /// See [`Failure`]. It is an error if the name is taken.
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
    /// See [`Failure`]. Only the room's founder can do this, or the cluster's owner if the room is
    /// empty. In either case, all servers must be connected.
    pub async fn delete_room(&self, room: &str) -> Result<(), Failure> {
        // The owner and administrators look the name up in their list of all the cluster's rooms.
        // For anyone else, `room_of_cluster` returns `None`.
        let id = match self.room_of_cluster(room).await {
            Some(listed) => listed.room,
            None => self.room_id(room).await?,
        };
        self.request_feature(DeleteRoom { room: id }).await.map(drop)
    }

    /// Returns a room's name as its founder spelled it. If the room doesn't exist, returns the name
    /// in `room`.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn room_name(&self, room: &str) -> Result<String, Failure> {
        let (_id, given_name) = id_and_name(room);
        Ok(self.find_room(room).await?.unwrap_or_else(|| given_name.to_owned()))
    }

    /// Returns a room's name as its founder spelled it, or `None` if the room doesn't exist.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn find_room(&self, room: &str) -> Result<Option<String>, Failure> {
        check_room_ref(room)?;

        // The topic is requested only because the response also contains the room's name.
        let request = ClientRequest::Topic { room: room.to_owned(), text: None };
        match self.query_legacy(request).await {
            Ok(TopicIs { room: name, .. }) => Ok(Some(name)),
            Err(Failure::Refused(Code::Unknown, _)) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Changes the account's nickname. The response has the resulting nickname, which differs from
    /// `nick` if another user holds that.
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
        for (name, is_valid) in [("tea", true), ("#tea", false)] {
            let references = [name.to_owned(), by_id(RoomId::new(7), name)];
            assert_eq!(
                references.map(|room| check_room_ref(&room).is_ok()),
                [is_valid; 2],
                "{name}"
            );
        }
    }
}
