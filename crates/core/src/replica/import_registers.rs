//! Imports the parts of another chat that chatty stores in registers: pins, custom emoji, the
//! sections that group rooms, and which rooms are archived, defaults or favourites.
//!
//! Each such value is an [`ImportedState`]. The driver, which does the replica's I/O, first asks
//! [`Replica::preview_import_state`] whether a value can be added, and then writes it with
//! [`Replica::import_state`]. A value is written only if its register has never been written, so
//! importing again undoes nothing that a user has changed.
//!
//! [`Replica::begin_importing_threads`] writes one further register, which imported threads need.

use chatty_protocol::features::account::favourites::FAVOURITES_MAX;
use chatty_protocol::features::room::defaults::DEFAULT_ROOMS_MAX;
use chatty_protocol::features::timeline::pins::{PINS_MAX, Place};
use serde::{Deserialize, Serialize};

use super::{ImportBlocked, Replica};
use crate::chat::author::Author;
use crate::chat::features::profiles::emoji;
use crate::chat::features::profiles::emoji::{EMOJI_MAX, emoji_named};
use crate::chat::features::room::defaults::default_rooms;
use crate::chat::features::room::section;
use crate::chat::features::timeline::pins::pin_count;
use crate::chat::notifications::activity;
use crate::chat::registers;
use crate::chat::registers::ACTIVITY_USED;
use crate::store::register::FeatureKey;
use crate::types::annotation::is_emoji_name;
use crate::types::event::Identity;
use crate::types::id::{AccountId, RoomId};
use crate::types::image::{ImageChange, check_image, digest};
use crate::types::time::Now;
use crate::types::to_bytes;

/// The author of imported values that belong to no user.
const OPERATOR: AccountId = AccountId::new(0);

/// One value from another chat that is to be stored in a register.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ImportedState {
    /// This message is pinned.
    Pin(Identity),
    /// This room is archived.
    Archived(RoomId),
    /// A custom emoji's name and image.
    Emoji(String, Vec<u8>),
    /// This room is a default room, which new users join automatically.
    Default(RoomId),
    /// This imported user has this room as a favourite.
    Favourite(AccountId, RoomId),
    /// This room is in the section with this name.
    Section(RoomId, String),
}

/// The result of importing an [`ImportedState`], or of previewing its import.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum StateOutcome {
    /// The value is new, and is accepted.
    Added,
    /// The value was written before, and users may have changed it since. This is also the outcome
    /// if its room or account has been deleted.
    Present,
    /// The value would interfere with users: they have posted in the room that is to be archived,
    /// or have added an emoji of the same name.
    InUse,
    /// There are already as many values of this kind as are allowed.
    Full,
    /// The value's name or image is not valid.
    Invalid,
    /// A server is too old for this kind of value.
    NeedsUpgrade,
}

impl ImportedState {
    /// The feature number and the room of this value's register. Values with the same scope count
    /// towards the same limit, as all pins of one room do.
    pub fn scope(&self) -> (u16, RoomId) {
        let FeatureKey { feature, room, .. } = self.register();
        (feature, room)
    }

    /// Whether this value's name and image, if it has them, are acceptable.
    fn is_valid(&self) -> bool {
        match self {
            Self::Emoji(name, image) => is_emoji_name(name) && check_image(image).is_ok(),
            Self::Section(_, name) => section::normalize(name).as_ref() == Some(name),
            Self::Pin(_) | Self::Archived(_) | Self::Default(_) | Self::Favourite(..) => true,
        }
    }

    /// The key of the register that stores this value.
    fn register(&self) -> FeatureKey {
        match self {
            Self::Pin(message) => registers::pin(message.room, message.mid).key,
            Self::Archived(room) => registers::archived(*room).key,
            Self::Section(room, _) => registers::section(*room).key,
            Self::Default(room) => registers::default_room(*room).key,
            Self::Favourite(user, room) => registers::favourite(*user, *room).key,
            Self::Emoji(name, _) => registers::emoji(emoji::subkey(name)).key,
        }
    }
}

impl Replica {
    /// Returns what importing `state` would do, without writing anything.
    ///
    /// `pending` is the number of values in the same [scope](ImportedState::scope) that the import
    /// has accepted, but that are not on disk yet. They count towards the limit too.
    pub fn preview_import_state(&self, state: &ImportedState, pending: usize) -> StateOutcome {
        let replicated = &self.chat.state;
        let FeatureKey { feature, room, about: subkey } = state.register();

        // An emoji that the operator created is from an earlier import, and counts as present.
        if let ImportedState::Emoji(name, _) = state
            && emoji_named(replicated, name).is_ok_and(|emoji| emoji.creator != OPERATOR)
        {
            return StateOutcome::InUse;
        }

        let was_written = replicated.feature(feature, room, subkey).is_some();
        if was_written || replicated.is_deleted(room) {
            return StateOutcome::Present;
        }
        if !state.is_valid() {
            return StateOutcome::Invalid;
        }
        if let ImportedState::Favourite(user, _) = state
            && replicated.is_account_deleted(*user)
        {
            return StateOutcome::Present;
        }

        // Removing a value leaves an empty register, which does not count towards the limit.
        let values_in_scope =
            || replicated.features(feature, room).filter(|(_, value, _)| !value.is_empty()).count();
        let is_full = match state {
            ImportedState::Emoji(..) => values_in_scope() + pending >= EMOJI_MAX,
            ImportedState::Favourite(..) => values_in_scope() + pending >= FAVOURITES_MAX,
            ImportedState::Pin(_) => {
                let pins = usize::from(pin_count(replicated, room).lines);
                pins + pending >= PINS_MAX
            }
            ImportedState::Default(_) => {
                let count = default_rooms(replicated).map_or(0, |defaults| defaults.rooms.len());
                count + pending >= DEFAULT_ROOMS_MAX
            }
            ImportedState::Archived(_) | ImportedState::Section(..) => false,
        };

        if is_full {
            StateOutcome::Full
        } else if self.node.check_feature(feature).is_err() {
            StateOutcome::NeedsUpgrade
        } else {
            StateOutcome::Added
        }
    }

    /// Writes a value that [`Self::preview_import_state`] has accepted. It does nothing if the
    /// value can no longer be added, for example because a user has written the register meanwhile.
    ///
    /// # Errors
    /// This server can't write.
    pub fn import_state(&mut self, now: Now, state: &ImportedState) -> Result<(), ImportBlocked> {
        let now = self.node.tick(now);
        self.check_import()?;

        // The caller's preview has already counted the pending values.
        let pending = 0;
        if self.preview_import_state(state, pending) != StateOutcome::Added {
            return Ok(());
        }

        let Self { node, chat } = self;
        let by = Author::without_session(OPERATOR);
        let written = match state {
            ImportedState::Pin(message) => {
                // The register holds the message's author, and `Up` for "pinned".
                let value = (message.account, Place::Up);
                chat.write_change(node, now, by, registers::pin(message.room, message.mid), &value)
            }
            ImportedState::Favourite(user, room) => {
                let by_user = Author::without_session(*user);
                chat.write_change(node, now, by_user, registers::favourite(*user, *room), &true)
            }
            ImportedState::Archived(room) => {
                chat.write_change(node, now, by, registers::archived(*room), &true)
            }
            ImportedState::Section(room, name) => {
                chat.write_change(node, now, by, registers::section(*room), &name.as_str())
            }
            ImportedState::Default(room) => {
                chat.write_change(node, now, by, registers::default_room(*room), &true)
            }
            ImportedState::Emoji(name, image) => {
                // Only the header becomes the register's value. The image stays in the event.
                let header = to_bytes(&(name, digest(image)));
                let value = ImageChange { header: &header, image };
                chat.write_change(node, now, by, registers::emoji(emoji::subkey(name)), &value)
            }
        };
        written.map(drop).map_err(|(_, reason)| ImportBlocked::Refused(reason.into()))
    }

    /// Prepares the cluster for imported replies that stay in their threads.
    ///
    /// This writes the register that marks the Activity feature as used, which keeps older servers
    /// away. It takes effect once it is on disk. Nothing is written if a server is too old for it.
    ///
    /// # Errors
    /// This server can't write.
    pub fn begin_importing_threads(&mut self, now: Now) -> Result<(), ImportBlocked> {
        let now = self.node.tick(now);
        self.check_import()?;
        if self.node.check_feature(ACTIVITY_USED).is_ok() {
            activity::begin_using(&mut self.chat, &mut self.node, now)
                .map_err(|(_, reason)| ImportBlocked::Refused(reason.into()))?;
        }
        Ok(())
    }
}
