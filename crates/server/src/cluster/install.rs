//! Writes the files that make a folder a server of a cluster: its keys, its roster and
//! `server.toml`. It also edits the `server.toml` of a stopped server.
//!
//! `server.toml` is written last, and every step can be repeated after an interruption.

use std::fs;

use chatty_core::id::ServerName;
use chatty_core::io::DiskHealth;
use chatty_core::store::{Batch, Store as _};
use chatty_core::types::roster::StoredRoster;
use chatty_net::Authority;
use chatty_runtime::store;
use chatty_runtime::system::file_owner::as_owner_of;
use chatty_runtime::system::files::{self, FileError, Readable};
use chatty_services::config::{self, Config, Sections};
use chatty_services::data_dir::DataDir;
use chatty_services::enrolment::Grant;
use chatty_services::enrolment::settings::Settings;
use chatty_services::identity::credentials::identity_of;
use chatty_services::system::console::print_err;
use toml::Value;

use super::home::Home;
use super::{Address, Outcome};

/// The port that browsers use unless an address names another.
pub(super) const HTTPS_PORT: u16 = 443;
/// The copy of the root certificate for the ACME directory, beside `server.toml`.
const ACME_AUTHORITY: &str = "acme-authority.pem";
/// The keys and sections that describe a machine, whichever cluster it is in.
const MACHINE_KEYS: [&str; 5] = ["backup", "log", "memory", "monitoring", "search"];

/// The configuration of a folder's previous server, whose data may be gone.
pub(super) struct OldConfig {
    pub(super) config: Config,
    /// Whether it has the keys in the data folder, and no list of servers.
    is_of_member: bool,
}

impl OldConfig {
    pub(super) fn read(home: &Home) -> Option<Self> {
        let file = home.config_file();
        let text = files::read(&file).ok()?;
        let name = config::name_in(&file)?;
        let has_list = text.parse::<toml::Table>().ok()?.contains_key("servers");
        let config = config::load(&file)
            .ok()
            .or_else(|| parse_alone(home, &name, &"localhost".parse().ok()?, &text).ok())?;
        let keys = [&config.key, &config.certificate, &config.authority, &config.token_key];
        Some(Self {
            is_of_member: !has_list && keys.iter().all(|key| key.parent() == Some(&config.data)),
            config,
        })
    }

    /// The settings for how the old server's web app was reached, or `None` if it had the defaults.
    pub(super) fn hosting(&self) -> Option<Settings> {
        Settings::of(&self.config)
            .ok()
            .filter(|settings| settings.web_port.is_some() || !settings.own_web.is_empty())
    }

    /// Whether this configuration works unchanged for a server at `address`.
    pub(super) fn suits(&self, address: &Address) -> bool {
        let listen = self.config.listen;
        let web = &self.config.web;
        let is_named = |origin: &String| origin.split([':', '/']).any(|part| part == address.host);
        listen == address.listen()
            && (web.https.is_none() || web.address.as_ref().is_none_or(is_named))
    }
}

/// Sets the folder up for the member that `grant` admits, whose private key is `key`. Messages that
/// are already in the folder are kept, and so is the `old` configuration if it fits that member.
pub(super) fn install(home: &Home, grant: &Grant, key: &str, old: Option<&OldConfig>) -> Outcome {
    let (identity, _) = identity_of(&grant.certificate)?;
    let authority = Authority::load(&grant.authority_certificate, &grant.authority_key)?;
    let member = grant.view.roster.member(identity.server).ok_or("it is not in the roster")?;
    let address: Address = grant.view.address(member).parse()?;

    let sections =
        sections(grant.settings.clone(), grant.view.roster.public_name.as_ref(), &address);
    let text = config::member_template(&identity.slot, address.listen(), &sections);
    check_config(home, &identity.slot, &address, &text)?;

    let text = with_machine_keys(home, &text)
        .filter(|merged| check_config(home, &identity.slot, &address, merged).is_ok())
        .unwrap_or(text);

    as_owner_of(&home.dir, || {
        let data = DataDir::reassign(&home.data(), &identity)?;
        write_credentials(home, grant, key)?;
        data.save_roster(&StoredRoster::new(authority.roster_key(), grant.view.clone()))?;

        // A new disk has acknowledged nothing, so it has lost nothing. A damaged database is
        // repaired when the server starts.
        if let Ok(mut database) = store::open_to_read(&data.database()) {
            database.commit(&Batch { disk_health: Some(DiskHealth::Sound), ..Batch::default() })?;
        }
        if old.is_some_and(|old| old.is_of_member && old.config.name == identity.slot) {
            return Ok(());
        }
        write_config(home, &grant.settings, &text)
    })
}

fn write_credentials(home: &Home, grant: &Grant, key: &str) -> Outcome {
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
    Ok(())
}

/// Returns `text` plus the [`MACHINE_KEYS`] of the folder's previous configuration, or `None` if
/// there are none to add.
fn with_machine_keys(home: &Home, text: &str) -> Option<String> {
    let mut old: toml::Table = files::read(&home.config_file()).ok()?.parse().ok()?;
    old.retain(|key, value| {
        MACHINE_KEYS.contains(&key) && value.as_table().is_none_or(|section| !section.is_empty())
    });
    if old.is_empty() {
        return None;
    }

    let mut new: toml::Table = text.parse().ok()?;
    new.extend(old);
    Some(new.to_string())
}

/// The keys of `server.toml` that differ from the defaults.
fn sections(settings: Settings, public_name: Option<&String>, address: &Address) -> Sections {
    let mut web = settings.web;
    web.extend(settings.own_web);
    if let Some(port) = settings.web_port {
        let listen = std::net::SocketAddr::new(address.listen().ip(), port);
        let host = public_name.unwrap_or(&address.host);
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

/// Writes `server.toml`, and keeps a different previous version as `server.toml.old`.
fn write_config(home: &Home, settings: &Settings, text: &str) -> Outcome {
    if let Some(root) = &settings.acme_authority {
        files::write(&home.dir.join(ACME_AUTHORITY), root, Readable::ByAll)?;
    }

    let file = home.config_file();
    if fs::read_to_string(&file).is_ok_and(|old| old != text) {
        let old = file.with_extension("toml.old");
        fs::copy(&file, &old).map_err(FileError::new(&old, "writing"))?;
        print_err(format!("The previous configuration is now in {}.", old.display()));
    }
    Ok(files::write(&file, text, Readable::ByAll)?)
}

/// Rewrites the `[web]` section of a stopped server if it differs from these settings.
pub(super) fn change_hosting(
    home: &Home,
    config: &Config,
    hosting: Settings,
    public_name: Option<&String>,
    address: &Address,
) -> Outcome {
    let mut settings = Settings::of(config).map_err(|error| error.to_string())?;
    settings.replace_hosting(hosting);
    let web = Value::Table(sections(settings.clone(), public_name, address).web);
    let mut file: toml::Table = config::from_toml(&config.file, &files::read(&config.file)?)?;
    if file.insert("web".into(), web.clone()) == Some(web) {
        return Ok(());
    }

    check_config(home, &config.name, address, &file.to_string())?;
    as_owner_of(&home.dir, || write_config(home, &settings, &file.to_string()))
}

/// Checks the settings of a new server, before anything is written.
pub(super) fn check_settings(
    home: &Home,
    name: &ServerName,
    address: &Address,
    settings: Settings,
) -> Outcome {
    let sections = sections(settings, None, address);
    let text = config::member_template(name, address.listen(), &sections);
    check_config(home, name, address, &text)
}

fn check_config(home: &Home, name: &ServerName, address: &Address, text: &str) -> Outcome {
    parse_alone(home, name, address, text).map(drop)
}

/// Parses a configuration as if its server were the only one in the cluster.
fn parse_alone(home: &Home, name: &ServerName, address: &Address, text: &str) -> Outcome<Config> {
    // A list of one server stands in for the roster, which may not exist.
    let list = format!("\n[[servers]]\nname = \"{name}\"\naddr = \"{address}\"\n");
    Ok(config::parse(&home.config_file(), &format!("{text}{list}"))?)
}

/// Sets or removes keys in sections of a stopped server's configuration. Each entry of `keys` is
/// a section, a key, and the new value or `None` to remove the key.
pub(super) fn change_keys(
    home: &Home,
    config: &Config,
    address: &Address,
    keys: &[(&str, &str, Option<&String>)],
) -> Outcome {
    let mut file: toml::Table = config::from_toml(&config.file, &files::read(&config.file)?)?;
    for (section, key, value) in keys {
        change_key(&mut file, section, key, *value)?;
    }
    check_config(home, &config.name, address, &file.to_string())?;
    as_owner_of(&home.dir, || write_config(home, &Settings::default(), &file.to_string()))
}

/// Sets one key of a parsed configuration, or removes it if `value` is `None`.
fn change_key(file: &mut toml::Table, section: &str, key: &str, value: Option<&String>) -> Outcome {
    let table = file.entry(section).or_insert_with(|| toml::Table::new().into());
    let table = table.as_table_mut().ok_or("server.toml is not valid")?;
    match value {
        Some(value) => drop(table.insert(key.into(), value.as_str().into())),
        // The other keys of `[irc]` are refused without `listen`.
        None if (section, key) == ("irc", "listen") => table.clear(),
        None => drop(table.remove(key)),
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn removing_the_monitoring_address_keeps_the_allowed_networks() {
        let text = "[monitoring]\nlisten = '0.0.0.0:9740'\nallow = ['10.0.0.9']";
        let mut file: toml::Table = text.parse().unwrap();

        assert!(change_key(&mut file, "monitoring", "listen", None).is_ok());
        assert_eq!(file, "[monitoring]\nallow = ['10.0.0.9']".parse().unwrap());
    }
}
