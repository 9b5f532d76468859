//! Creating, listing and revoking invitations, and the chat's name that they show.

use chatty_protocol::client::Failure;
use chatty_protocol::features::admin::chat_name::{ChatInfo, GetChatInfo, SetChatName};
use chatty_protocol::features::invite::{
    CreatedInvitation, InvitationInfo, Invite, ListInvitations, RevokeInvitations,
};

use super::Chat;
use chatty_protocol::features::admin::external::InviteExternal;

impl Chat {
    /// Like [`Self::invite`], but also returns the invitation's ID and whom it admits.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn create_invitation(
        &self,
        room: Option<&str>,
        until_ms: u64,
        people: u32,
    ) -> Result<CreatedInvitation, Failure> {
        let room = match room {
            Some(room) => Some(self.room_id(room).await?),
            None => None,
        };
        self.query(Invite { room, until_ms, people }).await
    }

    /// Like [`Self::create_invitation`], for external members.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn invite_external(
        &self,
        room: &str,
        until_ms: u64,
        people: u32,
    ) -> Result<CreatedInvitation, Failure> {
        let request = InviteExternal::new(self.room_id(room).await?, until_ms, people);
        self.query(request).await
    }

    /// The active invitations that this user can revoke, newest first: their own, and those to the rooms that they
    /// moderate. The owner gets all.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn invitations(&self) -> Result<Vec<InvitationInfo>, Failure> {
        let pieces = self.query_all(ListInvitations {}).await?;
        // After a failover, the next server sends the list from its start.
        let start = pieces.iter().rposition(|piece| piece.is_first).unwrap_or(0);
        Ok(pieces.into_iter().skip(start).flat_map(|piece| piece.invitations).collect())
    }

    /// Revokes one invitation or all of [`Self::invitations`], permanently. People who have joined stay.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn revoke_invitations(&self, which: RevokeInvitations) -> Result<(), Failure> {
        self.request_feature(which).await.map(drop)
    }

    /// The chat's name, and whether this user is its owner or can invite people to it.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn chat_info(&self) -> Result<ChatInfo, Failure> {
        self.query(GetChatInfo {}).await
    }

    /// Sets the chat's name, or removes it if `name` is empty. Only the owner can.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn set_chat_name(&self, name: &str) -> Result<(), Failure> {
        self.request_feature(SetChatName { name: name.to_owned() }).await.map(drop)
    }
}
