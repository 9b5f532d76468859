//! *Refounds* a stopped server: gives it a new disk ID, certificate and roster, and keeps its
//! configuration and data. The disk ID identifies a data folder in the roster, so the server
//! becomes a new member.
//!
//! `chatty-server recover` uses this, and so does `up` if all its servers have lost their data.
//! Usually the new roster has only this server. The exception is a restored server at a remote
//! site, which keeps the rest of its old cluster in the roster: see [`Resumption`].

use std::path::Path;
use std::sync::Arc;
use std::time::SystemTime;

use chatty_core::id::{ServerId, ServerName};
use chatty_core::io::DiskHealth;
use chatty_core::store::{Batch, Store as _};
use chatty_core::types::roster::{ClusterView, Era, Member, Roster, Stage, StoredRoster};
use chatty_net::pki::NO_EXPIRY;
use chatty_net::{Authority, Identity};
use chatty_runtime::store;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, Readable};
use chatty_runtime::system::random;
use chatty_runtime::system::wall_clock::unix_ms;
use chatty_services::config;
use chatty_services::data_dir::DataDir;
use chatty_services::identity::authority;

use super::Outcome;

/// Everything that is needed to refound a server.
pub(crate) struct Refounding {
    /// The server's name.
    pub(crate) name: ServerName,
    /// The server's `host:port`.
    pub(crate) address: String,
    /// The DNS name for the whole cluster, if it has one.
    pub(crate) public_name: Option<String>,
    /// The cluster's certificate authority, which issues the server's new certificate.
    pub(crate) authority: Authority,
    /// The text of `token.key`, the key that signs login tokens.
    pub(crate) token_key: String,
    /// The last known roster under the same authority, which the new roster must supersede. `None`
    /// if there is none, as with a new authority.
    pub(crate) replaces: Option<Arc<Roster>>,
    /// Set if the server founds no cluster, but takes the place of a lost server at a remote site.
    pub(crate) resumes: Option<Resumption>,
}

/// Describes how a restored server takes the place of a lost one at a remote site.
pub(crate) struct Resumption {
    /// The cluster's roster, addresses and sites, as the lost server knew them.
    pub(crate) view: ClusterView,
    /// The disk ID of the lost server.
    pub(crate) lost_disk: ServerId,
    /// The disk ID that the restored server gets.
    pub(crate) new_disk: ServerId,
}

impl Resumption {
    /// Returns the old cluster's view, with `me` in place of the non-voting servers of the site.
    fn view_with(self, me: Member) -> ClusterView {
        let site = self.view.site(self.lost_disk);
        let own_disk = me.disk;

        // No voters have decided this roster. Its number 0 keeps it from replacing one that they
        // have decided.
        let mut roster = Roster { next_voters: None, ..Roster::clone(&self.view.roster) };
        roster.id.number = 0;
        roster.members.retain(|member| {
            let is_replaced =
                self.view.may_be_away(member.disk) && self.view.site(member.disk) == site;
            !is_replaced
        });
        roster.members.push(me);

        // The entry for the site is dated 0, so that any later entry wins over it.
        let mut view = ClusterView { roster: Arc::new(roster), ..self.view };
        view.set_site(own_disk, site.as_ref(), 0);
        view
    }
}

impl Refounding {
    /// Writes the server's new identity, roster and keys. `data` is its data folder. `fill` may
    /// write further files there, and runs while the folder is locked.
    ///
    /// The folder gets its new disk ID first and the matching certificate last. So the server
    /// cannot start with a mix of old and new keys, and an interrupted call can simply be repeated.
    pub(crate) fn write(
        self,
        config_file: &Path,
        data: &Path,
        fill: impl FnOnce() -> Outcome,
    ) -> Outcome {
        let Self { name, address, public_name, authority, token_key, replaces, resumes } = self;

        // An era is a series of rosters. Starting a later one supersedes all rosters of the old
        // cluster. The generations (certificate numbers) of a later era are higher too, which makes
        // all earlier servers former members.
        let era_id = random::bits64()?;
        let era = match &replaces {
            Some(old) => old.id.era.restored(unix_ms(SystemTime::now()), era_id),
            None => Era::default(),
        };
        let generation = era.first_generation();

        let random_disk = ServerId::new(random::bits128()?);
        let disk = resumes.as_ref().map_or(random_disk, |resumption| resumption.new_disk);
        let cluster = authority.cluster();
        let identity = Identity { cluster, slot: name.clone(), generation, server: disk };
        let credentials = authority.issue_server(&identity, NO_EXPIRY)?;

        let me = Member { name, generation, disk, stage: Stage::Full, first_address: address };
        let mut roster = Roster::first(vec![me.clone()], public_name);
        if let Some(old) = replaces {
            roster.id.era = era;
            // A new epoch revokes all join links. The cluster may have used later epochs than that
            // of `old`, but the era's counter comes from the clock and is far above those.
            roster.link_epoch = old.link_epoch.saturating_add(1).max(era.counter);
        }
        let view = match resumes {
            Some(resumption) => resumption.view_with(me),
            None => ClusterView::of(roster),
        };

        as_owner_of(data, || {
            files::create_folder(data, Readable::ByOwner)?;
            // This writes the new disk ID, and locks the folder until `folder` is dropped.
            let folder = DataDir::reassign(data, &identity)?;
            fill()?;

            // Mark the disk as healthy: under its new ID it has acknowledged nothing, so it has
            // lost nothing. If the database doesn't open, it is repaired when the server starts.
            if let Ok(mut database) = store::open_to_read(&folder.database()) {
                database
                    .commit(&Batch { disk_health: Some(DiskHealth::Sound), ..Batch::default() })?;
            }

            folder.save_roster(&StoredRoster::new(authority.roster_key(), view))?;

            let config = config::load(config_file)?;
            let key_files = [
                (config.key, credentials.key_pem, Readable::ByOwner),
                (config.token_key, token_key, Readable::ByOwner),
                (config.authority, authority.cert_pem().to_owned(), Readable::ByAll),
                (authority::key_file(data), authority.key_pem(), Readable::ByOwner),
                (authority::certificate_file(data), credentials.cert_pem, Readable::ByAll),
            ];
            for (file, text, readable) in &key_files {
                files::write(file, text, *readable)?;
            }
            Ok(())
        })
    }
}
