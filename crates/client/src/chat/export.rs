//! Reading everything that an account may read, as an export does.

use std::collections::BTreeMap;

use chatty_protocol::client::Failure;
use chatty_protocol::features::profiles::{
    CustomEmoji, GetProfiles, ImageId, PROFILES_MAX, ReadImage, UserProfile, WatchEmoji,
};
use chatty_protocol::features::room::export::{ExportStep, NextExportStep};
use chatty_protocol::features::room::export_details::{ExportDetails, GetExportDetails};
use chatty_protocol::features::timeline::read_messages::Selection;
use chatty_protocol::id::{AccountId, RoomId};
use chatty_protocol::session::{PAGE_LINES_MAX, Page};
use chatty_protocol::time::Key;

use super::{Chat, unexpected_answer};

impl Chat {
    /// The first conversation after this one that the account can find and read, with its members.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn export_step(&self, after: Option<RoomId>) -> Result<ExportStep, Failure> {
        let mut chunks = self.query_all(NextExportStep::new(after)).await?;
        let mut step = chunks.pop().ok_or_else(unexpected_answer)?;
        // After a failover, the first chunks may be from the previous server.
        chunks.retain(|chunk| chunk.room == step.room);
        step.members.extend(chunks.into_iter().flat_map(|chunk| chunk.members));
        step.members.sort();
        step.members.dedup_by_key(|(account, _)| *account);
        Ok(step)
    }

    /// What [`Self::export_step`] doesn't say about a room.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn export_details(&self, room: RoomId) -> Result<ExportDetails, Failure> {
        self.query(GetExportDetails::new(room)).await
    }

    /// As much of these users' profiles as the account can see. Unknown users are left out.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn profiles(&self, accounts: &[AccountId]) -> Result<Vec<UserProfile>, Failure> {
        let mut latest: BTreeMap<AccountId, UserProfile> = BTreeMap::new();
        for chunk in accounts.chunks(PROFILES_MAX) {
            let lists = self.query_all(GetProfiles::new(chunk.to_vec(), Vec::new())).await?;
            latest.extend(
                lists
                    .into_iter()
                    .flat_map(|list| list.profiles)
                    .map(|profile| (profile.account, profile)),
            );
        }
        Ok(accounts.iter().filter_map(|account| latest.remove(account)).collect())
    }

    /// The chat's custom emoji.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn custom_emoji(&self) -> Result<Vec<CustomEmoji>, Failure> {
        Ok(self.query(WatchEmoji).await?.emoji)
    }

    /// A photo or a custom emoji, if it is current and the account can see it.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn image(&self, id: ImageId) -> Result<Option<Vec<u8>>, Failure> {
        Ok(self.query_all(ReadImage::new(id)).await?.pop().map(|image| image.bytes))
    }

    /// A page of the messages that follow a position, oldest first.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn page_after(&self, conversation: RoomId, key: Key) -> Result<Page, Failure> {
        self.select(conversation, Selection::After { key, limit: PAGE_LINES_MAX }).await
    }
}
