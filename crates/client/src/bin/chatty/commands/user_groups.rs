//! `user-group` and its subcommands.

use chatty_client::Chat;
use chatty_client::sanitize::one_line;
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
        #[arg(long, value_name = "TIME", requires = "fallback", default_value = "5m", value_parser = minutes)]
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

fn minutes(text: &str) -> Result<u8, String> {
    let minutes = text.strip_suffix('m').and_then(|number| number.parse().ok());
    minutes
        .filter(|minutes| FALLBACK_MINUTES.contains(minutes))
        .ok_or_else(|| "use 5m, 10m, 15m, 20m, 25m or 30m".into())
}

pub async fn run(context: &CommandContext, command: &UserGroupCommand) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let (UserGroupCommand::Set { name, .. }
    | UserGroupCommand::Editors { name, .. }
    | UserGroupCommand::Remove { name }) = command
    else {
        return list(context, chat).await;
    };

    let name = name.trim_start_matches('@');
    let kind = match command {
        UserGroupCommand::Set { members, fallback: None, no_fallback: false, .. } => {
            chat.set_user_group(name, Some(members), None).await?;
            paging::warn_about_group(chat, name).await;
            "changed"
        }
        UserGroupCommand::Set { members, fallback, after, .. } => {
            let fallback = fallback.as_ref().map(|group| group.trim_start_matches('@').to_owned());
            set_with_fallback(
                chat,
                name,
                members,
                fallback.map(|group| Fallback::new(group, *after)),
            )
            .await?;
            paging::warn_about_group(chat, name).await;
            "changed"
        }
        UserGroupCommand::Editors { editors, .. } => {
            chat.set_user_group(name, None, Some(editors)).await.map(|()| "changed")?
        }
        _ => chat.remove_user_group(name).await.map(|()| "removed")?,
    };
    context.out.print(&json!({ "type": kind, "name": name }), |_| format!("The group was {kind}."))
}

/// Takes two requests, in the order in which a mistake changes least.
async fn set_with_fallback(
    chat: &Chat,
    name: &str,
    members: &[String],
    fallback: Option<Fallback>,
) -> Result<(), Trouble> {
    let groups = chat.user_groups().await?;
    let exists =
        |name: &str| groups.iter().any(|group| group.name.to_lowercase() == name.to_lowercase());
    if let Some(Fallback { group, .. }) =
        fallback.as_ref().filter(|fallback| !exists(&fallback.group))
    {
        let hint = format!("create it first: chatty user-group set {group} NICK");
        return Err(Trouble::Say(one_line(&format!("no group is named {group:?}; {hint}"))));
    }

    if !exists(name) {
        chat.set_user_group(name, Some(members), None).await?;
    }

    chat.set_fallback(name, fallback).await?;
    if exists(name) && !members.is_empty() {
        let set = chat.set_user_group(name, Some(members), None).await;
        set.map_err(|error| Trouble::Say(format!("{error}; only the fallback was changed")))?;
    }
    Ok(())
}

async fn list(context: &CommandContext, chat: &Chat) -> Result<(), Trouble> {
    let groups = chat.user_groups().await?;
    if groups.is_empty() {
        printer::note("There are no user groups.");
    }

    // An older server has none.
    let fallbacks = chat.paging().await.unwrap_or_default().fallbacks;
    for group in &groups {
        let [members, editors] = [&group.members, &group.editors]
            .map(|users| users.iter().map(|(_, nick)| nick.as_str()).collect::<Vec<_>>());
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
