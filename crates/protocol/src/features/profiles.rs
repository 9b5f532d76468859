//! Users' stored profiles and photos, the directory in which users find each other, and custom
//! emoji.

pub mod directory;
pub mod emoji;
pub mod images;
pub mod profile;
pub mod read_image;
pub mod update;

pub use crate::types::image::{
    IMAGE_BYTES_MAX, IMAGE_PIXELS_MAX, ImageId, ImageSubject, check_image,
};
pub use directory::{DirectoryPosition, PeoplePage, SearchPeople};
pub use emoji::{AddEmoji, CustomEmoji, EmojiList, RemoveEmoji, WatchEmoji};
pub use images::{GetImageTicket, ImageTicket, SetPhoto};
pub use profile::{GetProfiles, PROFILES_MAX, ProfileList, UserProfile, UserStatus, WATCHED_MAX};
pub use read_image::{ImageData, ReadImage};
pub use update::{NAME_CHARS_MAX, STATUS_CHARS_MAX, TITLE_CHARS_MAX, UpdateProfile};
