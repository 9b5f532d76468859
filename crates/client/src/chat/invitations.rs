//! The [`Chat`] methods that create, list and revoke invitations. An invitation is a link that
//! admits new users to the chat, and optionally to one room. `admin.rs` has the method that accepts
//! an invitation.
//!
//! Invitations show the chat's name, so the methods that read and set that name are here too.

use chatty_protocol::client::Failure;
use chatty_protocol::features::admin::chat_name::{ChatInfo, GetChatInfo, SetChatName};
use chatty_protocol::features::admin::external::InviteExternal;
use chatty_protocol::features::invite::{
    CreatedInvitation, InvitationInfo, InvitationList, Invite, ListInvitations, RevokeInvitations,
};

use super::Chat;

impl Chat {
    /// Creates an invitation that admits up to `people` users to the chat, and to `room` if one is
    /// given. It expires at `until_ms`, in Unix milliseconds.
    ///
    /// Unlike [`Self::invite`], this also returns the invitation's ID and whom it admits.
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

    /// Like [`Self::create_invitation`], but the new users become external members, who see only
    /// the rooms that they are added to.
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

    /// Lists the active invitations that this user can revoke, newest first: their own, and those
    /// to the rooms that they moderate. The cluster's owner gets all invitations.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn invitations(&self) -> Result<Vec<InvitationInfo>, Failure> {
        Ok(self.invitation_list().await?.invitations)
    }

    /// Like [`Self::invitations`], but also says which invitations are for external members.
    ///
    /// # Errors
    /// See [`Failure`].
    #[doc(hidden)]
    pub async fn invitation_list(&self) -> Result<InvitationList, Failure> {
        let chunks = self.query_all(ListInvitations {}).await?;
        // The list arrives in chunks. After a failover, the next server starts again with a first
        // chunk, so ignore everything before the latest such chunk.
        let start = chunks.iter().rposition(|chunk| chunk.is_first).unwrap_or(0);

        let mut list = InvitationList::new(Vec::new(), true);
        for chunk in chunks.into_iter().skip(start) {
            list.invitations.extend(chunk.invitations);
            list.external.extend(chunk.external);
        }
        Ok(list)
    }

    /// Permanently revokes one invitation, or all that [`Self::invitations`] lists. Users who have
    /// already joined stay.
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

    /// Sets the chat's name, or removes it if `name` is empty. Only the cluster's owner can do
    /// this.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn set_chat_name(&self, name: &str) -> Result<(), Failure> {
        self.request_feature(SetChatName { name: name.to_owned() }).await.map(drop)
    }
}
