//! What a cluster's folder records about the cluster's adoption.
//!
//! A cluster from `chatty-server init` has a fixed list of servers, and only its folder can issue
//! certificates. `chatty-server adopt` turns that list into the first roster, and hands the roster
//! and the key of the certificate authority to one server after another. A server that has received
//! them is *adopted*. The command is in `crates/server/src/cluster/adopt.rs`, and saves its
//! progress as an [`Adoption`].
//!
//! A *disk* is the ID of a server's data folder, by which a roster identifies a member.

use std::collections::BTreeSet;
use std::io;

use chatty_core::id::ServerId;
use chatty_core::types::roster::{ClusterView, Member, Roster, Stage};
use chatty_net::Identity;
use chatty_runtime::system::files::{self, FileError, Readable};
use serde::{Deserialize, Serialize};

use super::record::ClientFile;
use super::{InitError, Layout, ServerLayout, key_pair, load_record};
use crate::identity::credentials::identity_of;

/// The progress of an adoption. It is saved before any server gets a roster, so that a repeated
/// `adopt` continues with the same first roster, instead of making another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct Adoption {
    /// The newest roster that this folder knows, with its members' addresses.
    pub view: ClusterView,
    /// The disks of the first roster's members that are not known to have been adopted.
    pub remaining: BTreeSet<ServerId>,
}

impl Adoption {
    /// Builds the first roster from the folder's fixed list. Nothing is saved.
    ///
    /// `public_name` is one DNS name for all servers, if the cluster is to have one.
    pub fn plan(layout: &Layout, public_name: Option<String>) -> Result<Self, InitError> {
        let record = load_record(layout.dir())?;
        let client_servers =
            ClientFile::load(layout)?.map(|client| client.servers).unwrap_or_default();

        // The record has one entry for each server name. `slot` is the name in an identity.
        let mut members = Vec::new();
        for entry in &record.slots {
            let identity = identity_in_use(&layout.server(&entry.name), record.identity(entry));

            // Prefer the address in `client.toml` to the one that the server was created with.
            let listed = client_servers.iter().find(|server| server.name == entry.name);
            let address = listed.map_or(&entry.addr, |server| &server.addr);
            members.push(Member {
                name: identity.slot,
                generation: identity.generation,
                disk: identity.server,
                stage: Stage::Full,
                first_address: address.clone(),
            });
        }

        let remaining = members.iter().map(|member| member.disk).collect();

        // The roster notes the highest generation that was ever issued, even if it is not in use.
        let generation = record.slots.iter().map(|entry| entry.generation).max().unwrap_or(0);
        let roster = Roster { generation, ..Roster::first(members, public_name) };
        Ok(Self { view: ClusterView::of(roster), remaining })
    }

    /// Reads the saved progress, or returns `None` if no adoption has begun.
    pub fn load(layout: &Layout) -> Result<Option<Self>, FileError> {
        let file = layout.adoption();
        if !files::exists(&file)? {
            return Ok(None);
        }
        let parsed = serde_json::from_str(&files::read(&file)?).map_err(io::Error::from);
        parsed.map(Some).map_err(FileError::new(&file, "reading"))
    }

    /// Saves the progress. From the first call on, the cluster counts as adopted.
    pub fn save(&self, layout: &Layout) -> Result<(), FileError> {
        // This cannot fail, because all map keys in an `Adoption` are serialised as strings.
        let text = serde_json::to_string_pretty(self).unwrap_or_default();
        files::write(&layout.adoption(), &text, Readable::ByOwner)
    }

    /// Merges the roster and addresses that a server has reported, where they are newer.
    pub fn learn(&mut self, view: &ClusterView) {
        self.view.merge(view);
    }

    /// Whether the server with this disk is still a member, and has yet to be adopted.
    pub fn awaits(&self, disk: ServerId) -> bool {
        self.remaining.contains(&disk) && self.view.roster.member(disk).is_some()
    }
}

/// The identity that a server runs with. That is normally the `newest` in the record. But after the
/// operator has undone a `reissue`, the server's certificate and data belong to an earlier one.
fn identity_in_use(server: &ServerLayout, newest: Identity) -> Identity {
    if let Ok(pem) = files::read(&server.cert())
        && let Ok((held, _validity)) = identity_of(&pem)
        && key_pair::matches_data(server, &held, &newest)
    {
        return held;
    }
    newest
}

/// Finds the certificate for a member's disk, in the server's folder or else in the authority's.
/// Returns its PEM text, or `None` if neither has one, as for a server that joined later.
#[doc(hidden)]
pub fn current_certificate(layout: &Layout, member: &Member) -> Option<String> {
    let copies = [layout.server(&member.name).cert(), layout.cert_copy(&member.name)];
    let is_for_members_disk =
        |pem: &String| identity_of(pem).is_ok_and(|(identity, _)| identity.server == member.disk);
    copies.iter().filter_map(|file| files::read(file).ok()).find(is_for_members_disk)
}

/// The address that the cluster's first server was created with.
#[doc(hidden)]
pub fn first_address(layout: &Layout) -> Result<Option<String>, InitError> {
    let record = load_record(layout.dir())?;
    let first_entry = record.slots.into_iter().next();
    Ok(first_entry.map(|entry| entry.addr))
}
