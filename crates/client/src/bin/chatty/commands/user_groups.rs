//! `user-group`: lists, changes and removes user groups.
//!
//! A user group is a named set of users, such as `@on-call`, that can be mentioned as a whole. Its
//! *editors* can change its members. A webhook can *page* a group, which means notifying its
//! members of an alert until someone acknowledges it. If nobody does in time, the group's
//! *fallback*, which is another group, is paged too.

use chatty_client::sanitize::one_line;
use chatty_client::{Chat, Failure};
use chatty_protocol::features::room::paging::{FALLBACK_MINUTES, Fallback};
use clap::Subcommand;
use serde_json::json;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::paging;
use crate::commands::run::CommandContext;
use crate::output::printer;

#[derive(Debug, Subcommand)]
pub enum UserGroupCommand {
    /// List the groups, with their members and editors.
    List,
    /// Create a group, or replace its members.
    Set {
        /// Its name, such as on-call.
        name: String,
        /// All its members. If none is given together with an option, they stay.
        #[arg(value_name = "NICK")]
        members: Vec<String>,
        /// The group that is also paged if nobody acknowledges an alert. Without this, its fallback stays.
        #[arg(long, value_name = "GROUP")]
        fallback: Option<String>,
        /// When the fallback is paged: 5m, 10m, 15m, 20m, 25m or 30m.
        #[arg(long, value_name = "TIME", requires = "fallback", default_value = "5m", value_parser = parse_minutes)]
        after: u8,
        /// Remove its fallback.
        #[arg(long, conflicts_with = "fallback")]
        no_fallback: bool,
    },
    /// Choose who can change a group's members, besides administrators. An app or an API token must be an editor's.
    Editors {
        /// The group.
        name: String,
        /// All its editors.
        #[arg(value_name = "NICK")]
        editors: Vec<String>,
    },
    /// Remove a group.
    Remove {
        /// The group.
        name: String,
    },
}

/// Parses the value of `--after`, such as `10m`.
fn parse_minutes(text: &str) -> Result<u8, String> {
    let minutes = text.strip_suffix('m').and_then(|number| number.parse().ok());
    minutes
        .filter(|minutes| FALLBACK_MINUTES.contains(minutes))
        .ok_or_else(|| "use 5m, 10m, 15m, 20m, 25m or 30m".into())
}

pub async fn run(context: &CommandContext, command: &UserGroupCommand) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    match command {
        UserGroupCommand::List => list(context, chat).await,
        UserGroupCommand::Set { name, members, fallback, after, no_fallback } => {
            let name = bare_name(name);
            let changes_fallback = fallback.is_some() || *no_fallback;
            if changes_fallback {
                let group = fallback.as_deref().map(bare_name);
                let fallback = group.map(|group| Fallback::new(group.to_owned(), *after));
                set_with_fallback(chat, name, members, fallback).await?;
            } else {
                set_members(chat, name, members).await?;
            }

            // Warn if a webhook pages this group and would not reach all its members.
            paging::warn_about_group(chat, name).await;
            print_outcome(context, name, "changed")
        }
        UserGroupCommand::Editors { name, editors } => {
            let name = bare_name(name);
            // `None` leaves the members unchanged.
            chat.set_user_group(name, None, Some(editors)).await?;
            print_outcome(context, name, "changed")
        }
        UserGroupCommand::Remove { name } => {
            let name = bare_name(name);
            chat.remove_user_group(name).await?;
            print_outcome(context, name, "removed")
        }
    }
}

/// A group's name without the `@` that the user may have typed before it.
fn bare_name(name: &str) -> &str {
    name.trim_start_matches('@')
}

/// Prints that a group was `changed` or `removed`.
fn print_outcome(context: &CommandContext, name: &str, outcome: &str) -> Result<(), Trouble> {
    let object = json!({ "type": outcome, "name": name });
    context.out.print(&object, |_| format!("The group was {outcome}."))
}

/// Creates a group or replaces its members. Its editors stay.
async fn set_members(chat: &Chat, name: &str, members: &[String]) -> Result<(), Failure> {
    chat.set_user_group(name, Some(members), None).await
}

/// Sets a group's members and its fallback. `None` removes the fallback. An existing group keeps
/// its members if `members` is empty.
///
/// This takes two requests, of which the second can fail after the first has succeeded. They are
/// ordered so that a mistake in the arguments changes as little as possible.
async fn set_with_fallback(
    chat: &Chat,
    name: &str,
    members: &[String],
    fallback: Option<Fallback>,
) -> Result<(), Trouble> {
    let groups = chat.user_groups().await?;
    let exists =
        |name: &str| groups.iter().any(|group| group.name.to_lowercase() == name.to_lowercase());
    if let Some(Fallback { group, .. }) = &fallback
        && !exists(group)
    {
        let hint = format!("create it first: chatty user-group set {group} NICK");
        return Err(Trouble::Say(one_line(&format!("no group is named {group:?}; {hint}"))));
    }

    // A new group has to be created before it can get a fallback.
    let is_new = !exists(name);
    if is_new {
        set_members(chat, name, members).await?;
    }

    chat.set_fallback(name, fallback).await?;
    if !is_new && !members.is_empty() {
        let result = set_members(chat, name, members).await;
        result.map_err(|error| Trouble::Say(format!("{error}; only the fallback was changed")))?;
    }
    Ok(())
}

async fn list(context: &CommandContext, chat: &Chat) -> Result<(), Trouble> {
    let groups = chat.user_groups().await?;
    if groups.is_empty() {
        printer::note("There are no user groups.");
    }

    // An older server refuses this request, and has no fallbacks.
    let fallbacks = chat.paging().await.unwrap_or_default().fallbacks;
    for group in &groups {
        let members: Vec<&str> = group.members.iter().map(|(_, nick)| nick.as_str()).collect();
        let editors: Vec<&str> = group.editors.iter().map(|(_, nick)| nick.as_str()).collect();
        let mut line = format!("@{}: {}", group.name, members.join(" "));
        if !editors.is_empty() {
            line += &format!(" (editors: {})", editors.join(" "));
        }

        let mut object = json!({ "name": group.name, "members": members, "editors": editors });
        if let Some((_, fallback)) = fallbacks.iter().find(|(name, _)| *name == group.name) {
            line += &format!(" (after {} min: @{})", fallback.after_minutes, fallback.group);
            object["fallback"] = json!(fallback);
        }
        context.out.print(&object, |_| one_line(&line))?;
    }
    Ok(())
}
