//! The server's side of `chatty-server config`.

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
pub(super) const ISSUER_WARNING: &str = "Accounts belong to their issuer, so their users can no longer log in to them with single sign-on.";

/// Executes a command, and returns its final reply.
pub(super) async fn execute(
    command: SettingsCommand,
    context: &OperatorContext,
    caller: &mut (impl AsyncWrite + Unpin),
) -> Result<String, String> {
    let mut values =
        context.inbox.request(|replica, _| replica.settings().clone()).await.ok_or(STOPPING)?;

    // Servers need this one before they have any data, so it is in the roster.
    values.stored.set(
        PUBLIC_NAME,
        stored_roster(&context.inbox)
            .await
            .ok()
            .and_then(|stored| stored.view.roster.public_name.clone()),
    );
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

    let mut notes = vec![match (
        &value,
        values.configured.get(setting).filter(|configured| !configured.is_empty()),
    ) {
        (Some(value), _) => format!("{key} = {value}"),
        (None, Some(value)) => format!(
            "{key} is unset, so each server's file or the default applies. Here that is {value}."
        ),
        (None, None) => format!("{key} is unset."),
    }];

    match (setting, value.as_deref()) {
        (PUBLIC_NAME, _) => {
            notes.extend(rename(value, &values, context, caller).await?);
            return Ok(notes.join("\n"));
        }
        (GUESTS, Some("yes")) => notes.extend(values.guests_note),
        (BACKUP_FOLDER, Some(folder)) => {
            let path = folder.to_owned();
            if let Ok(Err(error)) =
                tokio::task::spawn_blocking(|| tempfile::tempfile_in(path)).await
            {
                return Err(format!(
                    "{key}: the server cannot write to {folder} ({}); create that folder for its user on every server",
                    if error.kind() == std::io::ErrorKind::NotFound { "it does not exist".to_owned() } else { error.kind().to_string() }
                ));
            }
        }
        (BACKUP_WITH_KEYS, Some("yes"))
            if !authority::key_file(&context.reloader.config().data).exists() =>
        {
            return Err(format!("{key}: {}", BackupError::NoKeys));
        }
        (BACKUP_OFFSITE, Some("yes")) => notes.push("`chatty health` fails unless a server's `[backup] command` has copied a recent backup from `backup.folder`.".into()),
(BACKUP_WITH_KEYS, Some("yes")) => {
            notes.push("Anyone who gets such a backup can take over the whole cluster.".into())
        }
        _ => {}
    }

    let server =
        context.inbox.request(|replica, now| replica.observe(now)).await.ok_or(STOPPING)?;
    for peer in
        server.peers.iter().filter(|peer| peer.minor.is_some_and(|minor| minor < setting.since))
    {
        notes.push(format!(
            "warning: {} ignores this setting until it has version {}.",
            peer.name,
            release_of(setting.since)
        ));
    }
    notes.extend(store(vec![(setting, value)], context).await?);
    Ok(notes.join("\n"))
}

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
    serde_json::to_string(&ALL.iter().map(row).collect::<Vec<_>>())
        .map_err(|error| error.to_string())
}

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

    while began.elapsed() < SPREAD_LIMIT
        && !inbox
            .request(move |replica, _| replica.is_on_linked_disks(event))
            .await
            .ok_or(STOPPING)?
    {
        tokio::time::sleep(POLL_INTERVAL).await;
    }

    let levels = inbox.request(move |replica, _| {
        (
            replica.durable().covers(event),
            replica.broadcast().replicated_upto(event.log) >= event.seq,
        )
    });
    match levels.await.ok_or(STOPPING)? {
(false, _) => Err("this server's disk has not stored the change yet; see `chatty health`".into()),
(true, false) => Ok(Some("warning: this is not on a majority of the servers yet. The others get it when they reconnect.".into())),
(true, true) => Ok(None),
}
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
        let drop_it = "`chatty-server config unset previous_name`";
        if let Some(previous) =
            previous.filter(|previous| *previous != old && name.as_deref() != Some(previous))
        {
            return Err(format!(
                "public_name: the previous name {previous} is still in use; drop it first with {drop_it}"
            ));
        }

        if context.inbox.request(|replica, now| replica.observe(now).has_quorum).await != Some(true)
        {
            return Err(
                "public_name: changing it needs a majority of the servers; start the others".into(),
            );
        }

        store(vec![(PREVIOUS_NAME, Some(old.to_owned()))], context).await?;
        notes.push(format!("{old} keeps working until you run {drop_it}."));
    }
    apply(&context.inbox, RosterChange::SetPublicName(name), caller).await?;
    Ok(notes)
}
