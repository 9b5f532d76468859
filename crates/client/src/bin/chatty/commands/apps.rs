//! `app` and its subcommands.

mod manifest;

use std::path::PathBuf;

use chatty_client::sanitize::{one_line, rfc3339};
use chatty_client::{AppCredentials, AppInfo, AppSetup};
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

/// The commands of a manifest are added to those that were typed.
fn setup(commands: &[String], url: &str, manifest: Option<&PathBuf>) -> Result<AppSetup, Trouble> {
    let Some(path) = manifest else { return Ok(AppSetup::parse(&commands.join(" "), url)) };
    let manifest = manifest::read(path)
        .map_err(|error| Trouble::Say(format!("{}: {error}", path.display())))?;
    manifest
        .unsupported
        .iter()
        .for_each(|part| printer::note(&format!("Not supported: {}.", one_line(part))));
    let mut setup = AppSetup::parse(&[commands, &manifest.commands].concat().join(" "), url);
    setup.surfaces = Some(manifest.surfaces);
    Ok(setup)
}

/// It needs no cluster, because an app's machine may have none.
pub fn print_preload(out: printer::Printer, language: Language) -> Result<(), Trouble> {
    let text = match language {
        Language::Python => include_str!("apps/sitecustomize.py"),
        Language::Node => include_str!("apps/preload.cjs"),
    };
    out.print(&json!({ "type": "preload", "text": text }), |_| text.trim_end().to_owned())
}

pub async fn run(context: &CommandContext, command: &AppCommand) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let find = async |name: &str| {
        let found = chat
            .apps()
            .await?
            .into_iter()
            .find(|app| app.name.to_lowercase() == name.to_lowercase());
        found.ok_or_else(|| {
            Trouble::Say(format!("there is no app {name:?}; `chatty app list` shows them"))
        })
    };
    let done = |kind: &str, name: &str, text: &str| {
        context.out.print(&json!({ "type": kind, "name": name }), |_| text.to_owned())
    };

    match command {
        AppCommand::Create { name, command, url, manifest } => {
            print_credentials(
                context,
                &chat.create_app(name, setup(command, url, manifest.as_ref())?).await?,
            )?;
            printer::note(
                "A program that ignores SLACK_API_URL sends these tokens to Slack. `chatty app preload --help` says how to prevent that.",
            );
            Ok(())
        }
        AppCommand::Preload { language } => print_preload(context.out, *language),
        AppCommand::ReplaceTokens { name } => {
            print_credentials(context, &chat.replace_app_tokens(find(name).await?.app).await?)?;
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
            let app = find(name).await?.app;
            for room in rooms {
                chat.add_app(app, room).await?;
            }
            done("added", name, "The app was added.")
        }
        AppCommand::Change { name, command, url, manifest } => {
            let AppInfo { app, commands, details, .. } = find(name).await?;
            let url = url.clone().or(details.map(|details| details.url)).unwrap_or_default();
            let kept = if manifest.is_some() { Vec::new() } else { commands };
            chat.change_app(
                app,
                setup(command.as_ref().unwrap_or(&kept), &url, manifest.as_ref())?,
            )
            .await?;
            done("changed", name, "The app was changed.")
        }
        AppCommand::Remove { name } => {
            chat.remove_app(find(name).await?.app).await?;
            done("removed", name, "The app was removed.")
        }
    }
}

fn print_credentials(
    context: &CommandContext,
    credentials: &AppCredentials,
) -> Result<(), Trouble> {
    let object = json!({
        "account": credentials.app.to_string(), "api_url": credentials.api_url, "bot_token": credentials.bot_token.reveal(),
        "app_token": credentials.app_token.reveal(), "signing_secret": credentials.signing_secret.reveal(),
    });
    context.out.print(&object, |_| credentials.environment())?;
    printer::note("Keep these secret. They are not shown again.");
    Ok(())
}

fn print_app(context: &CommandContext, app: &AppInfo) -> Result<(), Trouble> {
    let commands: Vec<_> = app.commands.iter().map(|command| format!("/{command}")).collect();
    let mut object =
        json!({ "name": app.name, "account": app.app.to_string(), "commands": commands });

    let mut parts = vec![[std::slice::from_ref(&app.name), &commands].concat().join(" ")];
    if let Some(details) = &app.details {
        let state = match (details.is_paused, details.is_connected) {
            (true, _) => "paused",
            (false, true) => "connected",
            (false, false) => "not connected",
        };
        object["responsible"] = details.responsible.as_str().into();
        object["state"] = state.into();
        object["missed"] = details.missed.into();
        parts.extend([state.to_owned(), format!("created by {}", details.responsible)]);
        parts.extend((details.missed > 0).then(|| format!("missed {} events", details.missed)));

        let limitation = String::from(posting_only());
        if details.refusal.as_ref().is_some_and(|(_, text)| *text == limitation) {
            object["can_only_post"] = true.into();
            parts.extend((!details.is_paused).then_some(limitation));
        } else if let Some((ms, text)) = &details.refusal {
            object["refused"] = json!({ "time": rfc3339(*ms), "error": text });
            parts.push(format!("last refused {} ({text})", format_time(*ms)));
        }
    }
    context.out.print(&object, |_| one_line(&parts.join(", ")))
}
