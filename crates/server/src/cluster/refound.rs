//! Gives a stopped server a new disk ID and roster, and keeps its configuration and data.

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

/// The cluster that the server is to found.
pub(crate) struct Refounding {
    pub(crate) name: ServerName,
    pub(crate) address: String,
    pub(crate) public_name: Option<String>,
    pub(crate) authority: Authority,
    /// The text of `token.key`.
    pub(crate) token_key: String,
    /// The last roster under the same authority, if there was one.
    pub(crate) replaces: Option<Arc<Roster>>,
    /// Set if the server founds no cluster, but takes a site's place in one.
    pub(crate) resumes: Option<Resumption>,
}

/// A server at a site whose disk is lost.
pub(crate) struct Resumption {
    /// The cluster as that disk knew it.
    pub(crate) view: ClusterView,
    pub(crate) lost_disk: ServerId,
    pub(crate) new_disk: ServerId,
}

impl Resumption {
    /// The same cluster with `me` as the site's only server, in a roster that replaces no other.
    fn view_with(self, me: Member) -> ClusterView {
        let site = self.view.site(self.lost_disk);
        let disk = me.disk;
        let mut roster = Roster { next_voters: None, ..Roster::clone(&self.view.roster) };
        roster.id.number = 0;
        roster.members.retain(|member| {
            !self.view.may_be_away(member.disk) || self.view.site(member.disk) != site
        });
        roster.members.push(me);
        let mut view = ClusterView { roster: Arc::new(roster), ..self.view };
        view.set_site(disk, site.as_ref(), 0);
        view
    }
}

impl Refounding {
    /// Writes the server's files. `fill` runs while the data folder is locked.
    ///
    /// The folder gets its new disk ID first and the matching certificate last. So the server cannot
    /// start with a mix of old and new keys, and an interrupted call can simply be repeated.
    pub(crate) fn write(self, file: &Path, data: &Path, fill: impl FnOnce() -> Outcome) -> Outcome {
        let Self { name, address, public_name, authority, token_key, replaces, resumes } = self;
        let id = random::bits64()?;
        let era = replaces
            .as_ref()
            .map_or_else(Era::default, |old| old.id.era.restored(unix_ms(SystemTime::now()), id));
        let generation = era.first_generation();
        let disk =
            resumes.as_ref().map_or(ServerId::new(random::bits128()?), |resumed| resumed.new_disk);
        let cluster = authority.cluster();
        let identity = Identity { cluster, slot: name.clone(), generation, server: disk };
        let credentials = authority.issue_server(&identity, NO_EXPIRY)?;
        let me = Member { name, generation, disk, stage: Stage::Full, first_address: address };
        let mut roster = Roster::first(vec![me.clone()], public_name);
        if let Some(old) = replaces {
            roster.id.era = era;
            roster.link_epoch = old.link_epoch.saturating_add(1).max(era.counter);
        }

        let view = resumes.map_or_else(|| ClusterView::of(roster), |resumed| resumed.view_with(me));
        as_owner_of(data, || {
            files::create_folder(data, Readable::ByOwner)?;
            let folder = DataDir::reassign(data, &identity)?;
            fill()?;

            // A new disk has acknowledged nothing, so it has lost nothing. A damaged database is
            // repaired when the server starts.
            if let Ok(mut database) = store::open_to_read(&folder.database()) {
                database
                    .commit(&Batch { disk_health: Some(DiskHealth::Sound), ..Batch::default() })?;
            }

            folder.save_roster(&StoredRoster::new(authority.roster_key(), view))?;
            let config = config::load(file)?;
            let contents = [
                (config.key, credentials.key_pem, Readable::ByOwner),
                (config.token_key, token_key, Readable::ByOwner),
                (config.authority, authority.cert_pem().to_owned(), Readable::ByAll),
                (authority::key_file(data), authority.key_pem(), Readable::ByOwner),
                (authority::certificate_file(data), credentials.cert_pem, Readable::ByAll),
            ];
            Ok(contents.iter().try_for_each(|(file, text, who)| files::write(file, text, *who))?)
        })
    }
}
