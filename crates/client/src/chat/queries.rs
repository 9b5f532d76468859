//! Queries for the room list, a room's members and the cluster's status.

use chatty_protocol::client::{Answer, ClientRequest, Failure};
use chatty_protocol::session::{Participant, RoomInfo, Status, check_nick};

use super::rooms_and_nicks::check_room_ref;
use super::{Chat, invalid, unexpected_answer};

impl Chat {
    /// Lists the rooms.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn rooms(&self) -> Result<Vec<RoomInfo>, Failure> {
        match self.request(ClientRequest::Rooms).await? {
            Answer::Rooms(list) => Ok(list.rooms),
            _ => Err(unexpected_answer()),
        }
    }

    /// A room's participants.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn who(&self, room: &str) -> Result<Vec<Participant>, Failure> {
        check_room_ref(room)?;
        match self.request(ClientRequest::Who { room: room.to_owned() }).await? {
            Answer::Who(who) => Ok(who.people),
            _ => Err(unexpected_answer()),
        }
    }

    /// Looks up who currently has a name, and where they are connected.
    ///
    /// # Errors
    /// See [`Failure`]. A server of the first release rejects the request as invalid.
    pub async fn person(&self, nick: &str) -> Result<Participant, Failure> {
        check_nick(nick).map_err(invalid)?;
        match self.request(ClientRequest::Who { room: format!("@{nick}") }).await? {
            Answer::Who(who) => who.people.into_iter().next().ok_or_else(unexpected_answer),
            _ => Err(unexpected_answer()),
        }
    }

    /// The cluster's status as the current server sees it.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn status(&self) -> Result<Status, Failure> {
        match self.request(ClientRequest::Status).await? {
            Answer::Status(status) => Ok(*status),
            _ => Err(unexpected_answer()),
        }
    }
}
