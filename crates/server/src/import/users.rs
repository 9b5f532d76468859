//! The step of an import that sends the users of the archive (the export) to the server.
//!
//! Each user is sent with their *profile*: full name, title, email address, time zone, photo, and
//! whether they are deactivated. A cluster stores profiles only if all its servers are new enough.
//! Whatever is left out gets a note in the import's summary.

use std::io;

use chatty_archive::images::{self, Kind, SOURCE_BYTES_MAX};
use chatty_archive::{Archive, record};
use chatty_core::chat::room_import::ImportedUser;
use chatty_services::import::protocol::{Request, Response};

use super::attachments::read_up_to;
use super::connection::{Connection, unexpected};
use super::summary::Summary;

/// Sends each user in a request of their own, and counts the new users in the summary.
pub(super) fn send(
    archive: &Archive,
    server: &mut Connection<'_>,
    summary: &mut Summary<'_>,
) -> io::Result<()> {
    let mut is_cluster_upgraded = true;
    for record in archive.catalog().users.values() {
        let mut add_note = |note: &str| summary.notes.add(note, || record.name.clone());
        let mut user = without_profile(record);
        user.full_name = record.full_name.clone();
        user.title = record.title.clone();
        user.email = record.email.clone();
        user.time_zone = record.time_zone.clone();
        user.is_deactivated = record.deactivated;
        if let Some(path) = &record.photo {
            match read_photo(archive, path) {
                Ok(photo) => user.photo = Some(photo),
                Err(reason) => add_note(&format!("photo left out: {reason}")),
            }
        }

        if user.has_invalid_field() {
            add_note(
                "full name, title, time zone or email address left out: it is invalid or too long",
            );
        }

        // Compare before setting `is_external`, which is not part of the profile.
        let has_profile = user != without_profile(record);
        user.is_external = archive.is_guest(&record.id);

        let Response::User { is_new, stores_profile } = server.call(&Request::User(user))? else {
            return Err(unexpected());
        };

        if has_profile && !stores_profile {
            add_note("profile left out: upgrade all servers and import again");
        }
        summary.new_users += u64::from(is_new);
        is_cluster_upgraded &= stores_profile;
    }

    // A cluster that is too old for profiles is also too old for imported direct conversations.
    for room in archive.catalog().rooms.values() {
        if room.kind == record::RoomKind::Direct && !is_cluster_upgraded {
            let note = "direct conversation shown as a room: upgrade all servers and import again";
            summary.notes.add(note, || room.id.clone());
        }
    }
    Ok(())
}

/// Converts only a user's ID, name and whether they are a bot. That is enough for a room's list of
/// members.
pub(super) fn without_profile(user: &record::User) -> ImportedUser {
    ImportedUser::new(user.id.clone(), user.name.clone(), user.bot)
}

/// Reads a user's photo, and shrinks it if it is too large for a profile. The error is the reason
/// for the operator.
fn read_photo(archive: &Archive, path: &str) -> Result<Vec<u8>, &'static str> {
    // Read one byte more than the limit, so that `fit` notices an image that exceeds it.
    let image = archive
        .read_file(path, |reader| read_up_to(reader, SOURCE_BYTES_MAX + 1))
        .map_err(|_| "its image is missing or damaged")?;
    images::fit(&image, Kind::Photo)
}
