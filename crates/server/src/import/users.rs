//! Sends an archive's users with their profiles.

use std::io;

use chatty_archive::images::{self, Kind, SOURCE_BYTES_MAX};
use chatty_archive::{Archive, record};
use chatty_core::chat::room_import::ImportedUser;
use chatty_services::import::protocol::{Request, Response};

use super::attachments::read_up_to;
use super::connection::{Connection, unexpected};
use super::summary::Summary;

pub(super) fn send(
    archive: &Archive,
    server: &mut Connection<'_>,
    summary: &mut Summary<'_>,
) -> io::Result<()> {
    let mut is_upgraded = true;
    for record in archive.catalog().users.values() {
        let mut note = |loss: &str| summary.notes.add(loss, || record.name.clone());
        let mut user = without_profile(record);
        user.full_name = record.full_name.clone();
        user.title = record.title.clone();
        user.email = record.email.clone();
        user.time_zone = record.time_zone.clone();
        user.is_deactivated = record.deactivated;
        match record.photo.as_deref().map(|path| photo(archive, path)).transpose() {
            Ok(photo) => user.photo = photo,
            Err(reason) => note(&format!("photo left out: {reason}")),
        }

        if user.has_invalid_field() {
            note(
                "full name, title, time zone or email address left out: it is invalid or too long",
            );
        }

        let has_profile = user != without_profile(record);
        user.is_external = archive.is_guest(&record.id);
        let Response::User { is_new, stores_profile } = server.call(&Request::User(user))? else {
            return Err(unexpected());
        };

        if has_profile && !stores_profile {
            note("profile left out: upgrade all servers and import again");
        }
        summary.new_users += u64::from(is_new);
        is_upgraded &= stores_profile;
    }

    for room in archive.catalog().rooms.values() {
        if room.kind == record::RoomKind::Direct && !is_upgraded {
            let loss = "direct conversation shown as a room: upgrade all servers and import again";
            summary.notes.add(loss, || room.id.clone());
        }
    }
    Ok(())
}

/// As much of a user as a member list needs.
pub(super) fn without_profile(user: &record::User) -> ImportedUser {
    ImportedUser::new(user.id.clone(), user.name.clone(), user.bot)
}

fn photo(archive: &Archive, path: &str) -> Result<Vec<u8>, &'static str> {
    let bytes = archive.read_file(path, |bytes| read_up_to(bytes, SOURCE_BYTES_MAX + 1));
    images::fit(&bytes.map_err(|_| "its image is missing or damaged")?, Kind::Photo)
}
