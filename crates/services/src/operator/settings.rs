//! The server's side of `chatty-server config`, which lists and changes the settings that apply to
//! the whole cluster. A stored value is replicated, and overrides each server's `server.toml`.

use std::time::{Duration, Instant};

use chatty_core::node::membership::RosterChange;
use chatty_core::node::setting_table::{
    ALL, BACKUP_FOLDER, BACKUP_OFFSITE, BACKUP_WITH_KEYS, GUESTS, PREVIOUS_NAME, PUBLIC_NAME,
    SSO_ISSUER, Setting, release_of,
};
use chatty_core::node::settings::ClusterSettings;
use chatty_core::store::{Reader as _, Rows};
use tokio::io::AsyncWrite;

use super::OperatorContext;
use crate::backup::BackupError;
use crate::config::{FileKeys, Https};
use crate::control::{SettingChange, SettingRow, SettingsCommand};
use crate::enrolment::changes::{STOPPING, apply, stored_roster};
use crate::identity::authority;
use crate::system::hosts::is_private;

/// How long a change has to reach the linked servers.
const SPREAD_LIMIT: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// Shown before the issuer for single sign-on is changed.
pub(super) const ISSUER_WARNING: &str = "Accounts belong to their issuer, so their users can no longer log in to them with single sign-on.";

/// Executes a command, and returns its final reply.
pub(super) async fn execute(
    command: SettingsCommand,
    context: &OperatorContext,
    caller: &mut (impl AsyncWrite + Unpin),
) -> Result<String, String> {
    let mut values =
        context.inbox.request(|replica, _| replica.settings().clone()).await.ok_or(STOPPING)?;

    // Servers need the public name before they have any data, so it is stored in the roster.
    let public_name = match stored_roster(&context.inbox).await {
        Ok(stored) => stored.view.roster.public_name.clone(),
        Err(_) => None,
    };
    values.stored.set(PUBLIC_NAME, public_name);

    let (SettingsCommand::Preview(change) | SettingsCommand::Change(change)) = &command else {
        return list(&values, context);
    };

    let SettingChange { key, value } = change;
    let setting = Setting::named(key)?;
    let value = value.as_deref().map(|value| setting.parse(value)).transpose()?;
    if let SettingsCommand::Preview(_) = command {
        if setting == SSO_ISSUER
            && values.stored.get(setting).is_some_and(|old| Some(old) != value.as_deref())
        {
            return Ok(ISSUER_WARNING.into());
        }
        return preview(setting, value, context).await;
    }

    let mut notes = vec![describe_change(key, setting, value.as_deref(), &values)];
    match (setting, value.as_deref()) {
        (PUBLIC_NAME, _) => {
            notes.extend(rename(value, &values, context, caller).await?);
            return Ok(notes.join("\n"));
        }
        (GUESTS, Some("yes")) => notes.extend(values.guests_note),
        (BACKUP_FOLDER, Some(folder)) => check_writable(key, folder).await?,
        (BACKUP_WITH_KEYS, Some("yes"))
            if !authority::key_file(&context.reloader.config().data).exists() =>
        {
            return Err(format!("{key}: {}", BackupError::NoKeys));
        }
        (BACKUP_OFFSITE, Some("yes")) => {
            let note = "`chatty health` fails unless a server's `[backup] command` has copied a \
                        recent backup from `backup.folder`.";
            notes.push(note.into());
        }
        (BACKUP_WITH_KEYS, Some("yes")) => {
            notes.push("Anyone who gets such a backup can take over the whole cluster.".into())
        }
        _ => {}
    }

    let server =
        context.inbox.request(|replica, now| replica.observe(now)).await.ok_or(STOPPING)?;
    let outdated =
        server.peers.iter().filter(|peer| peer.minor.is_some_and(|minor| minor < setting.since));
    for peer in outdated {
        notes.push(format!(
            "warning: {} ignores this setting until it has version {}.",
            peer.name,
            release_of(setting.since)
        ));
    }

    let warning = store(vec![(setting, value)], context).await?;
    notes.extend(warning);
    Ok(notes.join("\n"))
}

/// Says which value a setting has after the change.
fn describe_change(
    key: &str,
    setting: Setting,
    value: Option<&str>,
    values: &ClusterSettings,
) -> String {
    if let Some(value) = value {
        return format!("{key} = {value}");
    }

    match values.configured.get(setting) {
        Some(value) if !value.is_empty() => format!(
            "{key} is unset, so each server's file or the default applies. Here that is {value}."
        ),
        _ => format!("{key} is unset."),
    }
}

/// Checks that this server can create files in the folder that the setting `key` names.
async fn check_writable(key: &str, folder: &str) -> Result<(), String> {
    let path = folder.to_owned();
    let created = tokio::task::spawn_blocking(|| tempfile::tempfile_in(path)).await;
    let Ok(Err(error)) = created else { return Ok(()) };

    let reason = match error.kind() {
        std::io::ErrorKind::NotFound => "it does not exist".to_owned(),
        kind => kind.to_string(),
    };
    Err(format!(
        "{key}: the server cannot write to {folder} ({reason}); create that folder for its user on \
         every server"
    ))
}

/// Lists every setting with its value and where that comes from, as JSON.
fn list(values: &ClusterSettings, context: &OperatorContext) -> Result<String, String> {
    let effective = values.effective();
    let file = FileKeys::read(&context.reloader.config());
    let row = |setting: &Setting| {
        let source = match values.stored.get(*setting) {
            Some(_) => "cluster",
            None if file.has(setting.key) => "server.toml",
            None => "default",
        };
        SettingRow {
            key: setting.key.into(),
            value: effective.shown(*setting).unwrap_or_default().into(),
            source: source.into(),
            description: setting.description.into(),
        }
    };

    let rows: Vec<SettingRow> = ALL.iter().map(row).collect();
    serde_json::to_string(&rows).map_err(|error| error.to_string())
}

/// Describes the messages that would expire with this value. The text is empty if the change
/// cannot erase any.
async fn preview(
    setting: Setting,
    value: Option<String>,
    context: &OperatorContext,
) -> Result<String, String> {
    let query =
        context.inbox.request(move |replica, now| replica.erasure_query(now, setting, value));
    let Some(query) = query.await.ok_or(STOPPING)? else { return Ok(String::new()) };
    let reader = context.reader.clone();
    match tokio::task::spawn_blocking(move || reader.read(&query)).await {
        Ok(Ok(Rows::Expiring(expiring))) => Ok(expiring.to_string()),
        _ => Err("this server cannot read its messages; run the command on another one".into()),
    }
}

/// Stores values together. Returns a warning if they are not replicated.
pub(super) async fn store(
    values: Vec<(Setting, Option<String>)>,
    context: &OperatorContext,
) -> Result<Option<String>, String> {
    let inbox = &context.inbox;
    let began = Instant::now();
    let last_event = inbox.request(move |replica, now| {
        values.into_iter().try_fold(None, |_, (setting, value)| {
            replica.store_setting(now, setting, value.as_deref()).map(Some)
        })
    });
    let Some(event) = last_event.await.ok_or(STOPPING)?? else { return Ok(None) };

    while began.elapsed() < SPREAD_LIMIT {
        let has_spread = inbox.request(move |replica, _| replica.is_on_linked_disks(event));
        if has_spread.await.ok_or(STOPPING)? {
            break;
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }

    let levels = inbox.request(move |replica, _| {
        let is_stored = replica.durable().covers(event);
        let is_replicated = replica.broadcast().replicated_upto(event.log) >= event.seq;
        (is_stored, is_replicated)
    });
    let (is_stored, is_replicated) = levels.await.ok_or(STOPPING)?;
    if !is_stored {
        return Err("this server's disk has not stored the change yet; see `chatty health`".into());
    }
    if !is_replicated {
        let warning = "warning: this is not on a majority of the servers yet. The others get it \
                       when they reconnect.";
        return Ok(Some(warning.into()));
    }
    Ok(None)
}

/// Changes the public name and keeps the old one working. Returns what the operator should know.
async fn rename(
    name: Option<String>,
    values: &ClusterSettings,
    context: &OperatorContext,
    caller: &mut (impl AsyncWrite + Unpin),
) -> Result<Vec<String>, String> {
    let old = values.stored.get(PUBLIC_NAME);
    let previous = values.stored.get(PREVIOUS_NAME);
    let config = context.reloader.config();
    let mut notes = Vec::new();
    if let Some(name) = &name {
        if tokio::net::lookup_host((name.as_str(), 0)).await.is_err() {
            return Err(format!(
                "public_name: {name} does not resolve; check its spelling, or add it to DNS first"
            ));
        }
        match (&config.web.https, &config.web.address) {
            (Some(Https::Private), _) if !is_private(name) => notes
                .push(format!("Devices must install the root certificate again to use {name}.")),
            (None, Some(address)) => notes.push(format!(
                "Links use {address} until you remove `address` from [web] in server.toml."
            )),
            _ => {}
        }
    }

    if let Some(old) = old.filter(|old| name.as_deref() != Some(old)) {
        let unset_command = "`chatty-server config unset previous_name`";
        if let Some(previous) =
            previous.filter(|previous| *previous != old && name.as_deref() != Some(previous))
        {
            return Err(format!(
                "public_name: the previous name {previous} is still in use; drop it first with {unset_command}"
            ));
        }

        let has_quorum =
            context.inbox.request(|replica, now| replica.observe(now).has_quorum).await;
        if has_quorum != Some(true) {
            return Err(
                "public_name: changing it needs a majority of the servers; start the others".into(),
            );
        }

        store(vec![(PREVIOUS_NAME, Some(old.to_owned()))], context).await?;
        notes.push(format!("{old} keeps working until you run {unset_command}."));
    }
    apply(&context.inbox, RosterChange::SetPublicName(name), caller).await?;
    Ok(notes)
}
