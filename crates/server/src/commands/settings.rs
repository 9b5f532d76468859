//! `chatty-server config`: lists and changes the settings that apply to the whole cluster, through
//! a running server on this machine.

use std::io::{self, IsTerminal as _};

use chatty_core::node::setting_table::Setting;
use chatty_core::types::setting_kind::{Kind, size_warning};
use chatty_core::types::setting_table::PUSH_CA;
use chatty_services::control::{self, SettingChange, SettingRow, SettingsCommand};
use chatty_services::system::console::{print_err, print_out};
use clap::{Args, Subcommand};

use super::locate::AnyServer;
use super::sso_setup::read_certificates;
use crate::cluster::{Outcome, confirm};

#[derive(Debug, Subcommand)]
pub(super) enum ConfigCommand {
    /// List all settings with their values, and where those come from.
    List {
        /// Print one JSON object for each, with its description.
        #[arg(long)]
        json: bool,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Print the value that applies.
    Get {
        /// The setting, such as guests.
        key: String,
        #[command(flatten)]
        server: AnyServer,
    },
    /// Set a value for all servers. It overrides their server.toml.
    Set {
        #[command(flatten)]
        target: Target,
        /// The new value.
        #[arg(allow_negative_numbers = true)]
        value: String,
    },
    /// Remove a value, so that each server's file or the default applies again.
    Unset(Target),
}

/// The setting to change.
#[derive(Debug, Args)]
pub(super) struct Target {
    /// The setting, such as guests.
    key: String,
    /// Don't ask before shortening retention or changing `sso.issuer`.
    #[arg(long)]
    yes: bool,
    #[command(flatten)]
    server: AnyServer,
}

pub(super) fn run(command: ConfigCommand) -> Outcome {
    match command {
        ConfigCommand::List { json, server } => {
            for row in fetch_rows(&server)? {
                let line = if json {
                    serde_json::to_string(&row)?
                } else {
                    format!("{:27}{:13}{}", row.key, row.source, row.value)
                };
                print_out(line.trim_end())?;
            }
            Ok(())
        }
        ConfigCommand::Get { key, server } => {
            // Reject an unknown key first, so that a missing row can only mean an older server.
            Setting::named(&key)?;
            let row = fetch_rows(&server)?.into_iter().find(|row| row.key == key);
            let row = row.ok_or("the running server is too old for that setting; restart it")?;
            Ok(print_out(row.value)?)
        }
        ConfigCommand::Set { target, value } => change(target, Some(value)),
        ConfigCommand::Unset(target) => change(target, None),
    }
}

/// Asks a running server for one row per setting, with its value and where that comes from.
fn fetch_rows(server: &AnyServer) -> Outcome<Vec<SettingRow>> {
    let json = control::settings(&server.first_running()?, SettingsCommand::List)?;
    Ok(serde_json::from_str(&json)?)
}

/// Sets the target's value, or unsets it if `argument` is `None`. If the server warns about the
/// change, the operator has to confirm it.
fn change(target: Target, argument: Option<String>) -> Outcome {
    let setting = Setting::named(&target.key)?;
    let value = match argument {
        None => None,
        // For `push.ca`, the argument is not the value, but a file with the certificates.
        Some(file) if setting.key == PUSH_CA.key => {
            Some(read_certificates(file.as_ref()).map_err(|error| format!("{file}: {error}"))?)
        }
        // Secrets and the other certificates have their own commands, which the error names.
        Some(_) if matches!(setting.kind, Kind::Secret | Kind::Certificates) => {
            let is_email = setting.key.starts_with("email.");
            let command = if is_email {
                "`chatty-server email setup`".into()
            } else {
                setting.kind.expected()
            };
            return Err(format!("{}: use {command}", setting.key).into());
        }
        Some(value) => Some(value),
    };

    // Warn of a size that seems to lack its unit.
    if matches!(setting.kind, Kind::Size(_))
        && let Some(value) = &value
        && let Some(warning) = size_warning(setting.key, value)
    {
        print_err(format!("warning: {warning}"));
    }

    let change = SettingChange {
        key: target.key,
        value: value.map(|value| setting.parse(&value)).transpose()?,
    };
    let config = target.server.first_running()?;

    // A preview changes nothing. Its reply is empty unless the change needs confirmation.
    let warning = control::settings(&config, SettingsCommand::Preview(change.clone()))?;
    if !warning.is_empty() && !target.yes {
        if !io::stdin().is_terminal() {
            return Err(format!("{warning} Add --yes to go on; nothing was changed").into());
        }
        confirm(&warning)?;
    }

    let response = control::settings(&config, SettingsCommand::Change(change))?;
    Ok(print_out(response)?)
}
