//! The methods of [`Chat`] for a room's restrictions, which follow IRC's channel modes: a key
//! (the room's password), a member limit, a topic lock, voiced members (who can post while only
//! moderators can), and masks (patterns that ban, exempt or invite the users who match them).

use chatty_protocol::client::Failure;
use chatty_protocol::features::account::settings::Switch;
use chatty_protocol::features::room::entry::JoinRoom;
use chatty_protocol::features::room::modes::{
    GetRoomModes, MaskList, RoomMode, RoomModes, SetRoomMode,
};
use chatty_protocol::session::{PAGE_LINES_MAX, RoomOpened};
use chatty_view::model::RoomRestrictions;

use super::Chat;
use super::rooms_and_nicks::check_room_ref;

impl Chat {
    /// Like [`Self::join`], for a room that has a key.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn join_with_key(
        &self,
        room: &str,
        key: &str,
        last: u32,
    ) -> Result<RoomOpened, Failure> {
        check_room_ref(room)?;
        let room = room.to_owned();
        let key = key.to_owned();
        let last = last.min(PAGE_LINES_MAX);
        self.query(JoinRoom { room, key, last }).await
    }

    /// A room's restrictions, as far as the user can know them.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn restrictions(&self, room: &str) -> Result<RoomRestrictions, Failure> {
        let id = self.room_id(room).await?;
        let is_for_room = move |modes: &RoomModes| modes.room == id;
        let modes = self.query_matching(GetRoomModes(room.to_owned()), is_for_room).await?;
        Ok(modes.into())
    }

    /// Sets or removes the key that users need to join a room.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn set_key(&self, room: &str, key: Option<&str>) -> Result<(), Failure> {
        self.set_mode(room, RoomMode::Key(key.map(str::to_owned))).await
    }

    /// Sets or removes a room's maximum number of members.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn set_limit(&self, room: &str, limit: Option<u32>) -> Result<(), Failure> {
        self.set_mode(room, RoomMode::Limit(limit)).await
    }

    /// Sets whether only moderators can set a room's topic.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn lock_topic(&self, room: &str, to: Switch) -> Result<(), Failure> {
        self.set_mode(room, RoomMode::TopicLocked(to == Switch::On)).await
    }

    /// Sets whether a member can post while only moderators can.
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn voice(&self, room: &str, nick: &str, to: Switch) -> Result<(), Failure> {
        self.set_mode(room, RoomMode::Voice(nick.to_owned(), to == Switch::On)).await
    }

    /// Adds or removes one of [`RoomRestrictions::ban_masks`].
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn ban_mask(&self, room: &str, mask: &str, to: Switch) -> Result<(), Failure> {
        self.set_mask(room, MaskList::Bans, mask, to).await
    }

    /// Adds or removes one of [`RoomRestrictions::except_masks`].
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn except_mask(&self, room: &str, mask: &str, to: Switch) -> Result<(), Failure> {
        self.set_mask(room, MaskList::BanExceptions, mask, to).await
    }

    /// Adds or removes one of [`RoomRestrictions::invite_masks`].
    ///
    /// # Errors
    /// See [`Failure`]. Only moderators can do this.
    pub async fn invite_mask(&self, room: &str, mask: &str, to: Switch) -> Result<(), Failure> {
        self.set_mask(room, MaskList::Invited, mask, to).await
    }

    async fn set_mask(
        &self,
        room: &str,
        list: MaskList,
        mask: &str,
        to: Switch,
    ) -> Result<(), Failure> {
        self.set_mode(room, RoomMode::Mask(list, mask.to_owned(), to == Switch::On)).await
    }

    async fn set_mode(&self, room: &str, mode: RoomMode) -> Result<(), Failure> {
        check_room_ref(room)?;
        self.request_feature(SetRoomMode { room: room.to_owned(), mode }).await.map(drop)
    }
}
