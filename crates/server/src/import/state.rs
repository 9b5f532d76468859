//! Sends an archive's pins, custom emoji, and its archived, default and favourite rooms.

use std::collections::BTreeMap;
use std::io;

use chatty_archive::images::{self, Kind, SOURCE_BYTES_MAX};
use chatty_archive::{Archive, record};
use chatty_core::chat::features::timeline::pins::PINS_MAX;
use chatty_core::chat::room_import::RoomOutcome;
use chatty_core::event::Identity;
use chatty_core::id::{AccountId, RoomId};
use chatty_core::replica::{ImportedState, StateOutcome};
use chatty_services::import::protocol::{Request, Response};

use super::attachments::read_up_to;
use super::connection::{Connection, unexpected};
use super::summary::Summary;

/// About how many pins or rooms one request has. The server waits until each request is replicated.
const CHANGES_PER_REQUEST: usize = 256;
/// The same for emoji, which include their images.
const EMOJI_PER_REQUEST: usize = 16;
const TOO_MANY_PINS: &str = "pin left out: its room has reached the limit of pins";

/// Each room's pinned messages, oldest first, with their locations in the archive.
pub(super) type Pins = BTreeMap<RoomId, Vec<(Identity, String)>>;

/// The step of an import that writes them.
pub(super) struct StateSender<'a, 'run> {
    pub(super) server: &'run mut Connection<'a>,
    pub(super) summary: &'run mut Summary<'a>,
}

impl StateSender<'_, '_> {
    pub(super) fn set_up_rooms(&mut self, archive: &Archive, source: &str) -> io::Result<()> {
        let mut all = Vec::new();
        for (room, outcome) in &self.summary.rooms {
            if matches!(outcome, RoomOutcome::Skipped(_)) {
                continue;
            }

            let id = RoomId::imported(source, &room.id);
            let can_be_default = room.kind == record::RoomKind::Public && !room.archived;
            let flags = [
                archive.section(&room.id).map(|name| ImportedState::Section(id, name.to_owned())),
                room.archived.then_some(ImportedState::Archived(id)),
                (room.default && can_be_default).then_some(ImportedState::Default(id)),
            ];
            let users = room.members.iter().filter(|member| room.favourite_of.contains(member));
            let favourites =
                users.map(|user| ImportedState::Favourite(AccountId::imported(source, user), id));
            let label = if room.name.is_empty() { &room.id } else { &room.name };
            all.extend(
                flags.into_iter().flatten().chain(favourites).map(|state| (state, label.clone())),
            );
        }
        all.chunks(CHANGES_PER_REQUEST).try_for_each(|some| self.send(some))
    }

    /// Pins the newest of each room.
    pub(super) fn pin(&mut self, pins: Pins) -> io::Result<()> {
        let mut all = Vec::new();
        for (nth, (message, location)) in
            pins.into_values().flat_map(|room| room.into_iter().rev().enumerate())
        {
            if nth < PINS_MAX {
                all.push((ImportedState::Pin(message), location));
            } else {
                self.summary.notes.add(TOO_MANY_PINS, || location);
            }
        }
        all.chunks(CHANGES_PER_REQUEST).try_for_each(|some| self.send(some))
    }

    pub(super) fn add_emoji(&mut self, archive: &Archive) -> io::Result<()> {
        for some in archive.catalog().emoji.values().collect::<Vec<_>>().chunks(EMOJI_PER_REQUEST) {
            let mut readable = Vec::new();
            for emoji in some {
                let label = format!(":{}:", emoji.name);
                match image_of(archive, emoji) {
                    Ok(image) => {
                        readable.push((ImportedState::Emoji(emoji.name.clone(), image), label))
                    }
                    Err(cause) => {
                        self.summary
                            .notes
                            .add(&format!("custom emoji left out: {cause}"), || label);
                    }
                }
            }
            self.send(&readable)?;
        }
        Ok(())
    }

    /// Each comes with its name for the summary.
    fn send(&mut self, all: &[(ImportedState, String)]) -> io::Result<()> {
        let request = Request::State(all.iter().map(|(state, _)| state.clone()).collect());
        let Response::State(outcomes) = self.server.call(&request)? else {
            return Err(unexpected());
        };

        for ((state, label), outcome) in all.iter().zip(outcomes) {
            match (state, outcome) {
                (_, StateOutcome::Present) => {}
                (ImportedState::Pin(_), StateOutcome::Added) => self.summary.pins += 1,
                (ImportedState::Archived(_), StateOutcome::Added) => self.summary.archived += 1,
                (ImportedState::Emoji(..), StateOutcome::Added) => self.summary.emoji += 1,
                (_, StateOutcome::Added) => {}
                _ => self.summary.notes.add(note(state, outcome), || label.clone()),
            }
        }
        Ok(())
    }
}

const fn note(state: &ImportedState, outcome: StateOutcome) -> &'static str {
    match (state, outcome) {
        (ImportedState::Pin(_), _) => TOO_MANY_PINS,
        (ImportedState::Section(..), StateOutcome::Invalid) => {
            "section left out: its name is not valid"
        }
        (ImportedState::Section(..), _) => "section left out: upgrade all servers and import again",
        (ImportedState::Archived(_), StateOutcome::InUse) => {
            "room not archived: people have posted in it since an earlier import"
        }
        (ImportedState::Archived(_), _) => {
            "room not archived: upgrade all servers and import again"
        }
        (ImportedState::Default(_) | ImportedState::Favourite(..), StateOutcome::Full) => {
            "room not made a default or a favourite: their limit is reached"
        }
        (ImportedState::Default(_) | ImportedState::Favourite(..), _) => {
            "room not made a default or a favourite: upgrade all servers and import again"
        }
        (_, StateOutcome::InUse) => "custom emoji left out: a user has added one of that name",
        (_, StateOutcome::Full) => "custom emoji left out: the limit of custom emoji is reached",
        (_, StateOutcome::NeedsUpgrade) => {
            "custom emoji left out: upgrade all servers and import again"
        }
        _ => "custom emoji left out: names have up to 32 of a-z, 0-9, - and _, including a letter",
    }
}

fn image_of(archive: &Archive, emoji: &record::Emoji) -> Result<Vec<u8>, &'static str> {
    let bytes = archive.read_file(&emoji.path, |bytes| read_up_to(bytes, SOURCE_BYTES_MAX + 1));
    images::fit(&bytes.map_err(|_| "its image is missing or damaged")?, Kind::Emoji)
}
