//! What a cluster's folder records about its adoption, after which the servers hold the authority
//! and decide their own roster. The command is in `cluster/adopt`.

use std::collections::BTreeSet;
use std::io;

use chatty_core::id::ServerId;
use chatty_core::types::roster::{ClusterView, Member, Roster, Stage};
use chatty_runtime::system::files::{self, FileError, Readable};
use serde::{Deserialize, Serialize};

use super::record::ClientFile;
use super::{InitError, Layout, identity, key_pair, load_record};
use crate::identity::credentials::identity_of;

/// The state of an adoption. It is saved before any server gets a roster, so that a repeated
/// `adopt` never makes a second roster 1.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[doc(hidden)]
pub struct Adoption {
    /// The newest roster that was seen from this folder.
    pub view: ClusterView,
    /// The members of roster 1 that are not known to have been adopted.
    pub remaining: BTreeSet<ServerId>,
}

impl Adoption {
    /// Plans the adoption of the folder's fixed list. Nothing is saved.
    pub fn plan(layout: &Layout, public_name: Option<String>) -> Result<Self, InitError> {
        let record = load_record(layout.dir())?;
        let listed = ClientFile::load(layout)?.map(|client| client.servers).unwrap_or_default();
        let mut members = Vec::new();
        for server_name in &record.slots {
            let server = layout.server(&server_name.name);
            let newest = identity(&record, server_name);

            // After a `reissue` that was undone, the data here belongs to an earlier identity.
            let held = files::read(&server.cert()).ok().and_then(|pem| identity_of(&pem).ok());
            let held = held.filter(|(held, _)| key_pair::matches_data(&server, held, &newest));
            let current = held.map_or(newest, |(held, _)| held);
            let client_entry = listed.iter().find(|server| server.name == server_name.name);
            members.push(Member {
                name: current.slot,
                generation: current.generation,
                disk: current.server,
                stage: Stage::Full,
                first_address: client_entry
                    .map_or(&server_name.addr, |server| &server.addr)
                    .clone(),
            });
        }

        let remaining = members.iter().map(|member| member.disk).collect();
        let generation =
            record.slots.iter().map(|server_name| server_name.generation).max().unwrap_or(0);
        let roster = Roster { generation, ..Roster::first(members, public_name) };
        Ok(Self { view: ClusterView::of(roster), remaining })
    }

    /// Reads the state, or returns `None` if no adoption has begun.
    pub fn load(layout: &Layout) -> Result<Option<Self>, FileError> {
        let file = layout.adoption();
        if !files::exists(&file)? {
            return Ok(None);
        }
        let parsed = serde_json::from_str(&files::read(&file)?).map_err(io::Error::from);
        parsed.map(Some).map_err(FileError::new(&file, "reading"))
    }

    pub fn save(&self, layout: &Layout) -> Result<(), FileError> {
        // All its map keys are strings, so this cannot fail.
        let text = serde_json::to_string_pretty(self).unwrap_or_default();
        files::write(&layout.adoption(), &text, Readable::ByOwner)
    }

    /// Takes a server's roster and addresses unless they are older.
    pub fn learn(&mut self, view: &ClusterView) {
        self.view.merge(view);
    }

    /// Whether this disk is a member that still has to be adopted.
    pub fn awaits(&self, disk: ServerId) -> bool {
        self.remaining.contains(&disk) && self.view.roster.member(disk).is_some()
    }
}

/// The certificate that the folder has for this member, if the folder issued it one.
#[doc(hidden)]
pub fn current_certificate(layout: &Layout, member: &Member) -> Option<String> {
    let copies = [layout.server(&member.name).cert(), layout.issued(&member.name)];
    let is_current =
        |pem: &String| identity_of(pem).is_ok_and(|(identity, _)| identity.server == member.disk);
    copies.iter().filter_map(|file| files::read(file).ok()).find(is_current)
}

/// The address that the cluster's first server was created with.
#[doc(hidden)]
pub fn first_address(layout: &Layout) -> Result<Option<String>, InitError> {
    Ok(load_record(layout.dir())?.slots.into_iter().next().map(|server_name| server_name.addr))
}
