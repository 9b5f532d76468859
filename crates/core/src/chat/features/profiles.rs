//! Profiles, the directory of people, and custom emoji.

pub(crate) mod directory;
pub(crate) mod emoji;
pub(crate) mod images;
pub(crate) mod profile;
pub(crate) mod read_image;
pub(crate) mod update;
pub(crate) mod visibility;
pub(crate) mod watchers;
#[cfg(test)]
mod tests;

use super::CommitContext;
use crate::chat::registers::CUSTOM_EMOJI;

pub use crate::types::image::{
    IMAGE_BYTES_MAX, IMAGE_PIXELS_MAX, ImageId, ImageSubject, check_image,
};
pub use chatty_protocol::features::profiles::WATCHED_MAX;
pub(crate) use directory::SCANNED_PER_ENTRY;
pub use directory::{DirectoryPosition, PeoplePage, SearchPeople};
pub use emoji::{AddEmoji, CustomEmoji, EmojiList, RemoveEmoji, WatchEmoji};
pub use images::{GetImageTicket, ImageTicket, SetPhoto};
pub use profile::{GetProfiles, PROFILES_MAX, ProfileList, UserProfile, UserStatus};
pub use read_image::{ImageData, ReadImage};
pub(crate) use update::imported_field;
pub use update::{NAME_CHARS_MAX, STATUS_CHARS_MAX, TITLE_CHARS_MAX, UpdateProfile};

/// Updates the watchers of a profile or of the custom emoji, and erases what the change replaced.
pub(super) fn changed(context: &mut CommitContext<'_>) {
    let account = context.event.actor;
    match context.change.feature {
        CUSTOM_EMOJI => context.people_watchers().emoji_changed(),
        _ => context.people_watchers().profile_changed(account),
    }

    if let Some(holder) = context.state().identity_holder(account) {
        context.people_watchers().profile_changed(holder);
    }
    context.erase_superseded();
}
