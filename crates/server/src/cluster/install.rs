//! Writes a member's files. `server.toml` comes last, and every step can be repeated.

use std::fs;

use chatty_core::io::Standing;
use chatty_core::store::{Batch, Store as _};
use chatty_core::types::roster::StoredRoster;
use chatty_net::Authority;
use toml::Value;

use super::home::Home;
use super::{Address, Outcome};
use crate::config::{self, Sections};
use crate::data_dir::DataDir;
use crate::enrolment::Grant;
use crate::identity::credentials::identity_of;
use crate::store;
use crate::system::console::print_err;
use crate::system::file_owner::as_owner_of;
use crate::system::files::{self, FileError, Readable};

/// The port that browsers use unless an address names another.
pub(super) const HTTPS_PORT: u16 = 443;
/// The copy of the root certificate for the ACME directory, beside `server.toml`.
const ACME_AUTHORITY: &str = "acme-authority.pem";

/// Makes the folder that of the member in `grant`, whose private key is `key`. Messages that are
/// already in it are kept.
pub(super) fn install(home: &Home, grant: &Grant, key: &str) -> Outcome {
    let (identity, _) = identity_of(&grant.certificate)?;
    let authority = Authority::load(&grant.authority_certificate, &grant.authority_key)?;
    let member = grant.view.roster.member(identity.server).ok_or("it is not in the roster")?;
    let address: Address = grant.view.address(member).parse()?;
    let text =
        config::member_template(&identity.slot, address.listen(), &sections(grant, &address));
    // Check the settings before anything is written. A list stands in for the roster.
    let list = format!("[[servers]]\nname = \"{}\"\naddr = \"{address}\"\n", identity.slot);
    config::parse(&home.config_file(), &format!("{text}{list}"))?;
    as_owner_of(&home.dir, || {
        let data = DataDir::reassign(&home.data(), &identity)?;
        let contents = [
            ("server.key", key, Readable::ByOwner),
            ("server.pem", &grant.certificate, Readable::ByAll),
            ("authority.key", &grant.authority_key, Readable::ByOwner),
            ("authority.pem", &grant.authority_certificate, Readable::ByAll),
            ("token.key", &grant.token_key, Readable::ByOwner),
        ];
        for (name, text, who) in contents {
            files::write(&home.data().join(name), text, who)?;
        }
        data.save_roster(&StoredRoster::new(authority.roster_key(), grant.view.clone()))?;
        // A new disk has acknowledged nothing, so it has lost nothing. A damaged database is
        // repaired when the server starts.
        if let Ok(mut database) = store::open_to_read(&data.database()) {
            database.commit(&Batch { disk_health: Some(Standing::Sound), ..Batch::default() })?;
        }
        if let Some(root) = &grant.settings.acme_authority {
            files::write(&home.dir.join(ACME_AUTHORITY), root, Readable::ByAll)?;
        }
        let file = home.config_file();
        if fs::read_to_string(&file).is_ok_and(|old| old != text) {
            let old = file.with_extension("toml.old");
            fs::copy(&file, &old).map_err(FileError::new(&old, "writing"))?;
            print_err(format!("The previous configuration is now in {}.", old.display()));
        }
        Ok(files::write(&file, &text, Readable::ByAll)?)
    })
}

/// The keys of `server.toml` that differ from the defaults.
fn sections(grant: &Grant, address: &Address) -> Sections {
    let settings = grant.settings.clone();
    let mut web = settings.web;
    if let Some(port) = settings.web_port {
        let listen = std::net::SocketAddr::new(address.listen().ip(), port);
        let host = grant.view.roster.public_name.as_ref().unwrap_or(&address.host);
        let port = if port == HTTPS_PORT || settings.is_forwarded {
            String::new()
        } else {
            format!(":{port}")
        };
        web.insert("listen".into(), Value::Array(vec![listen.to_string().into()]));
        web.insert("address".into(), format!("https://{host}{port}").into());
    }
    if settings.acme_authority.is_some() {
        web.insert("acme_authority".into(), ACME_AUTHORITY.into());
    }
    Sections {
        top: settings.top,
        irc: settings
            .irc
            .and_then(|irc| irc.section(address.listen(), settings.web_port.is_some())),
        web,
        limits: settings.limits,
        retention: settings.retention,
        push: settings.push,
    }
}
