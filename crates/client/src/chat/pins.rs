//! The methods of [`Chat`] that list, pin and unpin a room's pinned messages.
//!
//! Callers name a message by its ID ([`Mid`]). Senders choose these IDs, so messages of different
//! authors can share one. The request to pin or unpin therefore needs the message's [`Identity`]
//! (its room, author and ID), which the methods look up first.

use chatty_protocol::client::Failure;
use chatty_protocol::event::Identity;
use chatty_protocol::features::timeline::pins::{ListPins, Pin, Place};
use chatty_protocol::id::Mid;
use chatty_protocol::session::{Code, Target, id_and_name};

use super::Chat;
use crate::activity::DetailedMessage;
use crate::events::Message;

impl Chat {
    /// Lists the pinned messages of a room, oldest first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn pins(&self, room: &str) -> Result<Vec<Message>, Failure> {
        Ok(self.detailed_pins(room).await?.into_iter().map(|pin| pin.message).collect())
    }

    /// Like [`Self::pins`], with edits, reactions and replies.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn detailed_pins(&self, room: &str) -> Result<Vec<DetailedMessage>, Failure> {
        let room_name = self.room_name(room).await?;
        let room_id = self.room_id(room).await?;
        // The response is a page of timeline entries, which don't contain the room's name.
        let page = self.query(ListPins { room: room_id }).await?;
        Ok(self.decode(&page.lines, Some(&room_name)))
    }

    /// Pins a message for everyone in the room.
    ///
    /// # Errors
    /// As [`Self::pin_by`].
    pub async fn pin(&self, room: &str, mid: Mid) -> Result<(), Failure> {
        self.pin_by(room, mid, None).await
    }

    /// Like [`Self::pin`], but `author` selects among several messages that have this ID. See
    /// [`Self::find_message`].
    ///
    /// # Errors
    /// As [`Self::find_message`]. Only moderators can do this.
    pub async fn pin_by(&self, room: &str, mid: Mid, author: Option<&str>) -> Result<(), Failure> {
        let message = self.find_message(&Target::Room(room.to_owned()), mid, author).await?;
        self.set_pin(message.id(), Place::Up).await
    }

    /// Unpins a message. No author is needed, because a room has at most one pin with each ID.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn unpin(&self, room: &str, mid: Mid) -> Result<(), Failure> {
        let pinned = self.pins(room).await?.into_iter().find(|message| message.mid == mid);
        let Some(pinned) = pinned else {
            let (_id, name) = id_and_name(room);
            let reason =
                format!("{mid} is not pinned in {name}; `pins {name} --json` lists the pins");
            return Err(Failure::Refused(Code::Unknown, reason));
        };
        self.set_pin(pinned.id(), Place::Down).await
    }

    /// Pins a message ([`Place::Up`]) or unpins it ([`Place::Down`]).
    async fn set_pin(&self, message: Identity, state: Place) -> Result<(), Failure> {
        let Identity { room, account: author, mid } = message;
        self.request_feature(Pin { room, author, line: mid, place: state }).await.map(drop)
    }
}
