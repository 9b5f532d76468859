//! `user-group` and its subcommands.

use chatty_client::sanitize::one_line;
use clap::Subcommand;
use serde_json::json;

use crate::Trouble;
use crate::args::Answers;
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
        /// All its members.
        #[arg(value_name = "NICK")]
        members: Vec<String>,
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

pub async fn run(context: &CommandContext, command: &UserGroupCommand) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let (UserGroupCommand::Set { name, .. }
    | UserGroupCommand::Editors { name, .. }
    | UserGroupCommand::Remove { name }) = command
    else {
        let groups = chat.user_groups().await?;
        if groups.is_empty() {
            printer::note("There are no user groups.");
        }
        return groups.iter().try_for_each(|group| {
            let [members, editors] = [&group.members, &group.editors]
                .map(|users| Vec::from_iter(users.iter().map(|(_, nick)| nick.as_str())));
            let edited = if editors.is_empty() {
                String::new()
            } else {
                format!(" (editors: {})", editors.join(" "))
            };
            let object = json!({ "name": group.name, "members": members, "editors": editors });
            context.out.print(&object, |_| {
                one_line(&format!("@{}: {}{edited}", group.name, members.join(" ")))
            })
        });
    };
    let name = name.trim_start_matches('@');
    let kind = match command {
        UserGroupCommand::Set { members, .. } => {
            chat.set_user_group(name, Some(members), None).await.map(|()| "changed")
        }
        UserGroupCommand::Editors { editors, .. } => {
            chat.set_user_group(name, None, Some(editors)).await.map(|()| "changed")
        }
        _ => chat.remove_user_group(name).await.map(|()| "removed"),
    }?;
    context.out.print(&json!({ "type": kind, "name": name }), |_| format!("The group was {kind}."))
}
