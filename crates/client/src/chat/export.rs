//! The [`Chat`] methods with which `chatty export` reads everything that an account may read.
//!
//! An export visits one conversation after another with [`Chat::export_step`], and reads the
//! messages of each with [`Chat::page_after`]. The other methods fetch what belongs with those
//! messages: room settings, profiles, custom emoji and images.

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
    /// Fetches the next conversation that the account can find and read, with its members. `after`
    /// is the previous conversation, or `None` to start. After the last conversation, the result's
    /// `room` is `None`.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn export_step(&self, after: Option<RoomId>) -> Result<ExportStep, Failure> {
        // A long member list arrives in several chunks, each of which repeats the conversation.
        // Merge the earlier chunks into the last.
        let mut chunks = self.query_all(NextExportStep::new(after)).await?;
        let mut step = chunks.pop().ok_or_else(unexpected_answer)?;

        // After a failover, the first chunks may be from the previous server. They may describe
        // another conversation, or repeat members.
        chunks.retain(|chunk| chunk.room == step.room);
        step.members.extend(chunks.into_iter().flat_map(|chunk| chunk.members));
        step.members.sort();
        step.members.dedup_by_key(|(account, _)| *account);
        Ok(step)
    }

    /// Fetches the details of a room that [`Self::export_step`] leaves out, such as its pinned
    /// messages and whether it is archived.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn export_details(&self, room: RoomId) -> Result<ExportDetails, Failure> {
        self.query(GetExportDetails::new(room)).await
    }

    /// Fetches these users' profiles, in the given order. A profile has only what this account may
    /// see. Unknown users are left out.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn profiles(&self, accounts: &[AccountId]) -> Result<Vec<UserProfile>, Failure> {
        // A profile may arrive more than once, for example after a failover. The last copy counts.
        let mut by_account: BTreeMap<AccountId, UserProfile> = BTreeMap::new();
        for batch in accounts.chunks(PROFILES_MAX) {
            let no_nicks = Vec::new();
            let responses = self.query_all(GetProfiles::new(batch.to_vec(), no_nicks)).await?;
            for profile in responses.into_iter().flat_map(|response| response.profiles) {
                by_account.insert(profile.account, profile);
            }
        }
        Ok(accounts.iter().filter_map(|account| by_account.remove(account)).collect())
    }

    /// Lists the chat's custom emoji.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn custom_emoji(&self) -> Result<Vec<CustomEmoji>, Failure> {
        // The first response to this subscription is the current list.
        Ok(self.query(WatchEmoji).await?.emoji)
    }

    /// Fetches the bytes of a profile photo or a custom emoji. Returns `None` if the image is no
    /// longer in use, or if the account may not see it.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn image(&self, id: ImageId) -> Result<Option<Vec<u8>>, Failure> {
        let mut responses = self.query_all(ReadImage::new(id)).await?;
        Ok(responses.pop().map(|image| image.bytes))
    }

    /// Fetches a page of the messages that follow the position `key`, oldest first. The page's
    /// `more` says whether there are newer messages.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn page_after(&self, conversation: RoomId, key: Key) -> Result<Page, Failure> {
        self.read_selection(conversation, Selection::After { key, limit: PAGE_LINES_MAX }).await
    }
}
