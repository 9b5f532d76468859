//! Imports the state of another chat apart from its messages: pins, custom emoji, sections, and
//! which rooms are archived, defaults or favourites.
//!
//! Each value is written only if its register has never been written, so importing again undoes
//! nothing that a user has changed.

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

/// State of another chat that is stored in a register.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ImportedState {
    /// This message is pinned.
    Pin(Identity),
    /// This room is archived.
    Archived(RoomId),
    /// A custom emoji's name and image.
    Emoji(String, Vec<u8>),
    /// Newcomers join this room.
    Default(RoomId),
    /// This identity has this room as a favourite.
    Favourite(AccountId, RoomId),
    /// This room is in the section with this name.
    Section(RoomId, String),
}

/// What became of an [`ImportedState`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum StateOutcome {
    /// It was written.
    Added,
    /// It was written before, and users may have changed it since.
    Present,
    /// Users have posted in the room, or have an emoji of that name.
    InUse,
    /// The limit of its kind is reached.
    Full,
    /// Its name or image is not valid.
    Invalid,
    /// A server is too old for it.
    NeedsUpgrade,
}

impl ImportedState {
    /// The feature and room of its register. Values with the same scope share one limit.
    pub fn scope(&self) -> (u16, RoomId) {
        let FeatureKey { feature, room, .. } = self.register();
        (feature, room)
    }

    /// Whether its name and its image, if it has them, are acceptable.
    fn is_valid(&self) -> bool {
        match self {
            Self::Emoji(name, image) => is_emoji_name(name) && check_image(image).is_ok(),
            Self::Section(_, name) => section::normalize(name).as_ref() == Some(name),
            Self::Pin(_) | Self::Archived(_) | Self::Default(_) | Self::Favourite(..) => true,
        }
    }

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
    /// What importing `state` would do. `pending` is the number of values in the same
    /// [scope](ImportedState::scope) that are not on disk, but count towards its limit.
    pub fn preview_import_state(&self, state: &ImportedState, pending: usize) -> StateOutcome {
        let replicated = &self.chat.state;
        let FeatureKey { feature, room, about } = state.register();

        if let ImportedState::Emoji(name, _) = state
            && emoji_named(replicated, name).is_ok_and(|emoji| emoji.creator != OPERATOR)
        {
            return StateOutcome::InUse;
        }
        if replicated.feature(feature, room, about).is_some() || replicated.is_deleted(room) {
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

        let in_effect =
            || replicated.features(feature, room).filter(|register| !register.1.is_empty()).count();
        let is_full = match state {
            ImportedState::Emoji(..) => in_effect() + pending >= EMOJI_MAX,
            ImportedState::Favourite(..) => in_effect() + pending >= FAVOURITES_MAX,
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

    /// Writes what [`Self::preview_import_state`] has accepted, unless a user was quicker.
    ///
    /// # Errors
    /// This server can't write.
    pub fn import_state(&mut self, now: Now, state: &ImportedState) -> Result<(), ImportBlocked> {
        let now = self.node.tick(now);
        self.check_import()?;
        if self.preview_import_state(state, 0) != StateOutcome::Added {
            return Ok(());
        }

        let Self { node, chat } = self;
        let by = Author::without_session(OPERATOR);
        let written = match state {
            ImportedState::Pin(message) => chat.write_change(
                node,
                now,
                by,
                registers::pin(message.room, message.mid),
                &(message.account, Place::Up),
            ),
            ImportedState::Favourite(user, room) => chat.write_change(
                node,
                now,
                Author::without_session(*user),
                registers::favourite(*user, *room),
                &true,
            ),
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
                let header = to_bytes(&(name, digest(image)));
                let value = ImageChange { header: &header, image };
                chat.write_change(node, now, by, registers::emoji(emoji::subkey(name)), &value)
            }
        };
        written.map(drop).map_err(|(_, reason)| ImportBlocked::Refused(reason.into()))
    }

    /// Writes the marker that lets imported replies stay in their threads. It takes effect once it
    /// is on disk. Nothing is written if a server is too old for it.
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
