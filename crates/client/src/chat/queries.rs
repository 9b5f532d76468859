//! Queries for the room list, a room's members and the cluster's status.

use chatty_protocol::client::{ClientRequest, Failure};
use chatty_protocol::session::{Participant, Participants, RoomInfo, RoomList, Status, check_nick};

use super::rooms_and_nicks::check_room_ref;
use super::{Chat, invalid, unexpected_answer};

impl Chat {
    /// Lists the rooms.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn rooms(&self) -> Result<Vec<RoomInfo>, Failure> {
        let list: RoomList = self.query_legacy(ClientRequest::Rooms).await?;
        Ok(list.rooms)
    }

    /// A room's participants.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn who(&self, room: &str) -> Result<Vec<Participant>, Failure> {
        check_room_ref(room)?;
        let found: Participants =
            self.query_legacy(ClientRequest::Who { room: room.to_owned() }).await?;
        Ok(found.people)
    }

    /// Looks up who currently has a name, and where they are connected.
    ///
    /// # Errors
    /// See [`Failure`]. A server of the first release rejects the request as invalid.
    pub async fn person(&self, nick: &str) -> Result<Participant, Failure> {
        check_nick(nick).map_err(invalid)?;
        let found: Participants =
            self.query_legacy(ClientRequest::Who { room: format!("@{nick}") }).await?;
        found.people.into_iter().next().ok_or_else(unexpected_answer)
    }

    /// The cluster's status as the current server sees it.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn status(&self) -> Result<Status, Failure> {
        self.query_legacy(ClientRequest::Status).await
    }
}
