//! The steps of an import that send *state*, which is what the server stores in registers: pins,
//! custom emoji, each room's section, and which rooms are archived, default or a user's favourite.
//!
//! Each such value is an [`ImportedState`]. The server writes a value only if its register has
//! never been written, and reports an outcome for each. The outcomes are counted in the import's
//! [`Summary`], where a refused value gets a note for the operator.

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

/// The most pins or room settings in one request. The server responds only when a request's values
/// are replicated, so sending them one by one would be slow.
const VALUES_PER_REQUEST: usize = 256;
/// The most emoji in one request. It is lower, because each includes its image.
const EMOJI_PER_REQUEST: usize = 16;
const TOO_MANY_PINS: &str = "pin left out: its room has reached the limit of pins";

/// Each room's pinned messages, oldest first.
pub(super) type Pins = BTreeMap<RoomId, Vec<PinnedMessage>>;

/// An imported message that is pinned in the export.
pub(super) struct PinnedMessage {
    pub(super) identity: Identity,
    /// The message's room and time, by which the operator can find it in the export.
    pub(super) location: String,
}

/// A value to send.
struct LabelledState {
    state: ImportedState,
    /// What the summary calls the value if the server refuses it, such as its room's name.
    label: String,
}

/// Sends state to the server, and records the outcomes in the summary.
pub(super) struct StateSender<'a, 'run> {
    pub(super) server: &'run mut Connection<'a>,
    pub(super) summary: &'run mut Summary<'a>,
}

impl StateSender<'_, '_> {
    /// Sends the settings of the imported rooms, which the summary must already list. `source` is
    /// the name of the exported chat, from which IDs are derived.
    pub(super) fn set_up_rooms(&mut self, archive: &Archive, source: &str) -> io::Result<()> {
        let mut values = Vec::new();
        for (room, outcome) in &self.summary.rooms {
            if matches!(outcome, RoomOutcome::Skipped(_)) {
                continue;
            }

            let room_id = RoomId::imported(source, &room.id);
            let label = if room.name.is_empty() { &room.id } else { &room.name };
            let mut add = |state| values.push(LabelledState { state, label: label.clone() });

            if let Some(section) = archive.section(&room.id) {
                add(ImportedState::Section(room_id, section.to_owned()));
            }
            if room.archived {
                add(ImportedState::Archived(room_id));
            }

            let can_be_default = room.kind == record::RoomKind::Public && !room.archived;
            if room.default && can_be_default {
                add(ImportedState::Default(room_id));
            }

            for member in &room.members {
                if room.favourite_of.contains(member) {
                    add(ImportedState::Favourite(AccountId::imported(source, member), room_id));
                }
            }
        }
        values.chunks(VALUES_PER_REQUEST).try_for_each(|chunk| self.send(chunk))
    }

    /// Pins these messages. Of a room with more than [`PINS_MAX`], only the newest are pinned.
    pub(super) fn pin(&mut self, pins: Pins) -> io::Result<()> {
        let mut values = Vec::new();
        for room_pins in pins.into_values() {
            let newest_first = room_pins.into_iter().rev();
            for (index, PinnedMessage { identity, location }) in newest_first.enumerate() {
                if index < PINS_MAX {
                    let state = ImportedState::Pin(identity);
                    values.push(LabelledState { state, label: location });
                } else {
                    self.summary.notes.add(TOO_MANY_PINS, || location);
                }
            }
        }
        values.chunks(VALUES_PER_REQUEST).try_for_each(|chunk| self.send(chunk))
    }

    /// Sends the archive's custom emoji. One whose image is unusable is left out with a note.
    pub(super) fn add_emoji(&mut self, archive: &Archive) -> io::Result<()> {
        let all_emoji: Vec<_> = archive.catalog().emoji.values().collect();
        for chunk in all_emoji.chunks(EMOJI_PER_REQUEST) {
            let mut values = Vec::new();
            for emoji in chunk {
                let label = format!(":{}:", emoji.name);
                match read_image(archive, emoji) {
                    Ok(image) => {
                        let state = ImportedState::Emoji(emoji.name.clone(), image);
                        values.push(LabelledState { state, label });
                    }
                    Err(cause) => {
                        let note = format!("custom emoji left out: {cause}");
                        self.summary.notes.add(&note, || label);
                    }
                }
            }
            self.send(&values)?;
        }
        Ok(())
    }

    /// Sends these values in one request, and records their outcomes in the summary.
    fn send(&mut self, values: &[LabelledState]) -> io::Result<()> {
        let request = Request::State(values.iter().map(|value| value.state.clone()).collect());
        let Response::State(outcomes) = self.server.call(&request)? else {
            return Err(unexpected());
        };

        for (LabelledState { state, label }, outcome) in values.iter().zip(outcomes) {
            match outcome {
                // The register was written before, usually by an earlier import.
                StateOutcome::Present => {}
                StateOutcome::Added => match state {
                    ImportedState::Pin(_) => self.summary.pins += 1,
                    ImportedState::Archived(_) => self.summary.archived_rooms += 1,
                    ImportedState::Emoji(..) => self.summary.emoji += 1,
                    // The summary doesn't count the other kinds.
                    _ => {}
                },
                _ => self.summary.notes.add(refusal_note(state, outcome), || label.clone()),
            }
        }
        Ok(())
    }
}

/// The summary's note for a value that the server has refused with this outcome.
const fn refusal_note(state: &ImportedState, outcome: StateOutcome) -> &'static str {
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
        // Only `ImportedState::Emoji` is left.
        (_, StateOutcome::InUse) => "custom emoji left out: a user has added one of that name",
        (_, StateOutcome::Full) => "custom emoji left out: the limit of custom emoji is reached",
        (_, StateOutcome::NeedsUpgrade) => {
            "custom emoji left out: upgrade all servers and import again"
        }
        _ => "custom emoji left out: names have up to 32 of a-z, 0-9, - and _, including a letter",
    }
}

/// Reads an emoji's image, and shrinks it if it is too large for an emoji. The error is the reason
/// for the operator.
fn read_image(archive: &Archive, emoji: &record::Emoji) -> Result<Vec<u8>, &'static str> {
    // Read one byte more than the limit, so that `fit` notices an image that exceeds it.
    let image = archive
        .read_file(&emoji.path, |reader| read_up_to(reader, SOURCE_BYTES_MAX + 1))
        .map_err(|_| "its image is missing or damaged")?;
    images::fit(&image, Kind::Emoji)
}
