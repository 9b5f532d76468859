//! Handlers of the requests for profiles, the directory of people, and custom emoji.
//!
//! A profile holds a user's full name, title, time zone, status and photo. Custom emoji are here
//! because their images are stored and served in the same way as photos. Sessions can *watch*
//! profiles and the list of emoji, and are then sent later changes (see `watchers.rs`).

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

/// Runs on every server once a change to a profile, a photo or a custom emoji is on its disk. A
/// change of notification preferences counts too, because a profile shows when notifications are
/// paused.
///
/// It marks what the watchers must be sent again, and has the replaced value erased from disk.
pub(super) fn changed(context: &mut CommitContext<'_>) {
    let account = context.event.actor;
    match context.change.feature {
        CUSTOM_EMOJI => context.people_watchers().emoji_changed(),
        _ => context.people_watchers().profile_changed(account),
    }

    // If the account is an imported identity, the user who has taken it over may inherit this part
    // of its profile.
    if let Some(holder) = context.state().identity_holder(account) {
        context.people_watchers().profile_changed(holder);
    }
    context.erase_superseded();
}
