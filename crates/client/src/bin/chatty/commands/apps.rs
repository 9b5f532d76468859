//! `chatty app` and its subcommands, which create and manage apps.
//!
//! An app is an account that a program uses through a Slack-compatible API, so this file uses
//! Slack's terms. An app's *commands* are slash commands such as `/deploy`. It receives them over a
//! WebSocket (*Socket Mode*), or else at its *request URL*. A *manifest* is Slack's file format for
//! describing an app. It can also give the app *surfaces*: shortcuts and an App Home.
//!
//! The program gets its tokens and the API's address, `SLACK_API_URL`, as environment variables. A
//! *preload* file makes Slack's own libraries use that address.

mod manifest;

use std::path::PathBuf;

use chatty_client::sanitize::{one_line, rfc3339};
use chatty_client::{AppCredentials, AppInfo, AppSetup, Chat};
use chatty_protocol::features::apps::posting_only;
use clap::{Subcommand, ValueEnum};
use serde_json::json;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::run::CommandContext;
use crate::output::clock::format_time;
use crate::output::printer;

#[derive(Debug, Subcommand)]
pub enum AppCommand {
    /// Create an app, and print its variables once.
    ///
    /// You are responsible for it: only you can change it, and it is paused while you are suspended.
    Create {
        /// Its nickname.
        name: String,
        /// One of its commands, such as /deploy. You can repeat this.
        #[arg(long)]
        command: Vec<String>,
        /// Where commands and clicks are sent if it doesn't use Socket Mode.
        #[arg(long, default_value = "", hide_default_value = true)]
        url: String,
        /// The app's manifest for Slack, in JSON or YAML. It gives its commands, shortcuts and App Home.
        #[arg(long, value_name = "FILE")]
        manifest: Option<PathBuf>,
    },
    /// List the apps. Administrators also see whether each is connected, and what it was last refused.
    List,
    /// Add an app to rooms, so that it gets their messages.
    Add {
        /// The app.
        name: String,
        /// The rooms.
        #[arg(required = true)]
        rooms: Vec<String>,
    },
    /// Replace an app's commands, its request URL or its manifest.
    Change {
        /// The app.
        name: String,
        /// One of its commands. You can repeat this, and "" removes all.
        #[arg(long)]
        command: Option<Vec<String>>,
        /// Its request URL, or "" for none.
        #[arg(long)]
        url: Option<String>,
        /// A manifest, which replaces its commands, shortcuts and App Home.
        #[arg(long, value_name = "FILE")]
        manifest: Option<PathBuf>,
    },
    /// Print a file that makes Slack's libraries use SLACK_API_URL. Its first lines say how to load it.
    Preload {
        /// The app's language.
        language: Language,
    },
    /// End an app's tokens, and print new ones. Its scheduled messages are dropped.
    ReplaceTokens {
        /// The app.
        name: String,
    },
    /// Remove an app. Its messages stay.
    Remove {
        /// The app.
        name: String,
    },
}

#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Language {
    Python,
    Node,
}

/// Builds an app's setup from the command line and the manifest, if there is one. The manifest's
/// commands are added to `commands`, and a note is printed for each of its unsupported parts.
fn build_setup(
    commands: &[String],
    url: &str,
    manifest_path: Option<&PathBuf>,
) -> Result<AppSetup, Trouble> {
    // `AppSetup::parse` takes all commands in one string.
    let Some(path) = manifest_path else { return Ok(AppSetup::parse(&commands.join(" "), url)) };

    let manifest = manifest::read(path)
        .map_err(|error| Trouble::Say(format!("{}: {error}", path.display())))?;
    for part in &manifest.unsupported {
        printer::note(&format!("Not supported: {}.", one_line(part)));
    }

    let all_commands = [commands, &manifest.commands].concat();
    let mut setup = AppSetup::parse(&all_commands.join(" "), url);
    setup.surfaces = Some(manifest.surfaces);
    Ok(setup)
}

/// Prints the file that makes Slack's libraries use `SLACK_API_URL`. This works without a cluster,
/// because an app's machine may have none.
pub fn print_preload(out: printer::Printer, language: Language) -> Result<(), Trouble> {
    let text = match language {
        Language::Python => include_str!("apps/sitecustomize.py"),
        Language::Node => include_str!("apps/preload.cjs"),
    };
    out.print(&json!({ "type": "preload", "text": text }), |_| text.trim_end().to_owned())
}

/// Runs a subcommand of `chatty app`.
pub async fn run(context: &CommandContext, command: &AppCommand) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    match command {
        AppCommand::Create { name, command: commands, url, manifest } => {
            let setup = build_setup(commands, url, manifest.as_ref())?;
            let credentials = chat.create_app(name, setup).await?;
            print_credentials(context, &credentials)
        }
        // `main` handles this subcommand earlier, without connecting.
        AppCommand::Preload { language } => print_preload(context.out, *language),
        AppCommand::ReplaceTokens { name } => {
            let app_account = find_app(chat, name).await?.app;
            let credentials = chat.replace_app_tokens(app_account).await?;
            print_credentials(context, &credentials)?;
            printer::note(
                "Any messages that the app had scheduled with the old tokens will not be sent.",
            );
            Ok(())
        }
        AppCommand::List => {
            let apps = chat.apps().await?;
            if apps.is_empty() {
                printer::note("There are no apps.");
            }
            apps.iter().try_for_each(|app| print_app(context, app))
        }
        AppCommand::Add { name, rooms } => {
            let app_account = find_app(chat, name).await?.app;
            for room in rooms {
                chat.add_app(app_account, room).await?;
            }
            print_done(context, "added", name, "The app was added.")
        }
        AppCommand::Change { name, command: new_commands, url: new_url, manifest } => {
            let AppInfo { app: app_account, commands: old_commands, details, .. } =
                find_app(chat, name).await?;

            // The request replaces the URL and the commands, so unchanged values are sent again.
            let old_url = details.map(|details| details.url);
            let url = new_url.clone().or(old_url).unwrap_or_default();

            // Without `--command`, the app keeps its commands unless a manifest replaces them.
            let retained_commands = if manifest.is_some() { Vec::new() } else { old_commands };
            let commands = new_commands.as_ref().unwrap_or(&retained_commands);

            let setup = build_setup(commands, &url, manifest.as_ref())?;
            chat.change_app(app_account, setup).await?;
            print_done(context, "changed", name, "The app was changed.")
        }
        AppCommand::Remove { name } => {
            let app_account = find_app(chat, name).await?.app;
            chat.remove_app(app_account).await?;
            print_done(context, "removed", name, "The app was removed.")
        }
    }
}

/// Finds an app by its name, ignoring case.
async fn find_app(chat: &Chat, name: &str) -> Result<AppInfo, Trouble> {
    let apps = chat.apps().await?;
    let found = apps.into_iter().find(|app| app.name.to_lowercase() == name.to_lowercase());
    found.ok_or_else(|| {
        Trouble::Say(format!("there is no app {name:?}; `chatty app list` shows them"))
    })
}

/// Prints that the app `name` was changed. `kind` is the `type` of the JSON, and `text` is the text
/// output.
fn print_done(context: &CommandContext, kind: &str, name: &str, text: &str) -> Result<(), Trouble> {
    context.out.print(&json!({ "type": kind, "name": name }), |_| text.to_owned())
}

/// Prints an app's new tokens. The text output has a `NAME=value` line for each variable.
fn print_credentials(
    context: &CommandContext,
    credentials: &AppCredentials,
) -> Result<(), Trouble> {
    let object = json!({
        "account": credentials.app.to_string(),
        "api_url": credentials.api_url,
        "bot_token": credentials.bot_token.reveal(),
        "app_token": credentials.app_token.reveal(),
        "signing_secret": credentials.signing_secret.reveal(),
    });
    context.out.print(&object, |_| credentials.environment())?;
    printer::note("Keep these secret. They are not shown again.");
    printer::note(
        "A program that ignores SLACK_API_URL sends these tokens to Slack. `chatty app preload` \
         prevents that only for Slack's own SDKs for Python and Node. In any other program, set \
         the API's address before you start it.",
    );
    Ok(())
}

/// Prints one entry of `app list`. The JSON object and the comma-separated parts of the text are
/// built side by side.
fn print_app(context: &CommandContext, app: &AppInfo) -> Result<(), Trouble> {
    let commands: Vec<_> = app.commands.iter().map(|command| format!("/{command}")).collect();
    let mut object =
        json!({ "name": app.name, "account": app.app.to_string(), "commands": commands });

    let name_and_commands = [std::slice::from_ref(&app.name), &commands].concat().join(" ");
    let mut parts = vec![name_and_commands];

    // The server sends the details only to administrators.
    if let Some(details) = &app.details {
        let state = if details.is_paused {
            "paused"
        } else if details.is_connected {
            "connected"
        } else {
            "not connected"
        };
        object["responsible"] = details.responsible.as_str().into();
        object["state"] = state.into();
        object["missed"] = details.missed.into();
        parts.extend([state.to_owned(), format!("created by {}", details.responsible)]);
        if details.missed > 0 {
            parts.push(format!("missed {} events", details.missed));
        }

        // `refusal` has the time and error of the app's last refused request. One error is shown as
        // a lasting state instead: that the app may still post, but no longer read.
        let posting_only_error = String::from(posting_only());
        let can_only_post =
            details.refusal.as_ref().is_some_and(|(_, error)| *error == posting_only_error);
        if can_only_post {
            object["can_only_post"] = true.into();
            if !details.is_paused {
                parts.push(posting_only_error);
            }
        } else if let Some((at_ms, error)) = &details.refusal {
            object["refused"] = json!({ "time": rfc3339(*at_ms), "error": error });
            parts.push(format!("last refused {} ({error})", format_time(*at_ms)));
        }
    }
    context.out.print(&object, |_| one_line(&parts.join(", ")))
}
