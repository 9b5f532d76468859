//! `identity`: lists the users of imported chats, and assigns them to accounts.
//!
//! An *imported identity* is a placeholder account for a user of another chat, and the author of
//! their imported messages. The account that it is assigned to is its *holder*, and takes over its
//! rooms and messages.

use std::io::{self, IsTerminal as _};

use chatty_client::sanitize::{one_line, rfc3339};
use chatty_protocol::features::admin::census::{Kind, Resident};
use chatty_protocol::features::admin::identities::ImportedIdentity;
use chatty_protocol::types::strings::name::fold;
use clap::Subcommand;
use serde::Serialize;

use crate::Trouble;
use crate::args::Answers;
use crate::commands::delete_account::confirm;
use crate::commands::personal_invitations;
use crate::commands::run::CommandContext;
use crate::output::printer::{count, note};

#[derive(Debug, Subcommand)]
pub enum IdentityCommand {
    /// List the imported identities, and who holds each.
    List,
    /// Print a personal invitation link for every unassigned, active person, as CSV.
    ///
    /// Whoever opens a link can take that person's rooms and direct messages. Running this again prints the same links,
    /// and replaces only those that have ended.
    Invite(personal_invitations::Options),
    /// Give an imported identity's rooms and messages to an account.
    ///
    /// The user joins its rooms, including private rooms and direct conversations, owns those that it owned, and can
    /// edit and delete its messages. Its previous holder loses all that.
    Assign {
        /// The identity: its name or email address, its ID in the other chat, or its `id` in `identity list --json`.
        imported: String,
        /// The user's nickname.
        #[arg(value_name = "NICK")]
        whom: String,
        /// Don't ask for confirmation. Required without a terminal.
        #[arg(long, short)]
        yes: bool,
    },
    /// Take an imported identity away from the account that holds it.
    Unassign {
        /// The identity: its name or email address, its ID in the other chat, or its `id` in `identity list --json`.
        imported: String,
    },
}

/// The JSON of an identity.
#[derive(Serialize)]
struct IdentityObject<'a> {
    #[serde(rename = "type", skip_serializing_if = "Option::is_none")]
    kind: Option<&'static str>,
    id: String,
    name: &'a str,
    source: &'a str,
    source_id: &'a str,
    bot: bool,
    public_rooms: u32,
    private_rooms: u32,
    nick: Option<&'a str>,
    account: Option<String>,
    full_name: &'a str,
    email: &'a str,
    deactivated: bool,
    invited_until: Option<String>,
}

impl<'a> IdentityObject<'a> {
    fn of(identity: &'a ImportedIdentity, kind: Option<&'static str>) -> Self {
        let profile = &identity.profile;
        let holder = identity.holder.as_ref();
        let details = &identity.details;
        let expiry = details.invitations.iter().map(|(_, expires_ms)| *expires_ms).max();
        Self {
            kind,
            id: identity.id.to_string(),
            name: &profile.name,
            source: &profile.source,
            source_id: &profile.source_id,
            bot: profile.is_bot,
            public_rooms: identity.public_rooms,
            private_rooms: identity.private_rooms,
            nick: holder.map(|(_, nick)| nick.as_str()),
            account: holder.map(|(account, _)| account.to_string()),
            full_name: &details.full_name,
            email: &details.contact.email,
            deactivated: details.contact.is_deactivated,
            invited_until: expiry.filter(|_| holder.is_none()).map(rfc3339),
        }
    }
}

pub async fn run(context: &CommandContext, command: &IdentityCommand) -> Result<(), Trouble> {
    match command {
        IdentityCommand::List => list(context).await,
        IdentityCommand::Invite(options) => personal_invitations::run(context, options).await,
        IdentityCommand::Assign { imported, whom: nick, yes } => {
            assign(context, imported, nick, *yes).await
        }
        IdentityCommand::Unassign { imported } => unassign(context, imported).await,
    }
}

async fn list(context: &CommandContext) -> Result<(), Trouble> {
    let mut identities = context.connect(Answers::ThatServer).await?.imported_identities().await?;
    if identities.is_empty() {
        note("There are no imported identities. `chatty-server import` adds them.");
    }

    identities.sort_by_cached_key(|identity| fold(&identity.profile.name));
    for identity in &identities {
        context.out.print(&IdentityObject::of(identity, None), |_| {
            let name = &identity.profile.name;
            let id = &identity.profile.source_id;
            let holder = match &identity.holder {
                Some((_, nick)) => format!("assigned to {nick}"),
                None if identity.details.contact.is_deactivated => "unassigned, deactivated".into(),
                None if !identity.details.invitations.is_empty() => "unassigned, invited".into(),
                None => "unassigned".into(),
            };
            let bot = if identity.profile.is_bot { "bot, " } else { "" };
            one_line(&format!(
                "{name:<20} {id:<12} {}{bot}{}, {holder}",
                person_prefix(identity),
                describe_rooms(identity)
            ))
        })?;
    }
    Ok(())
}

async fn assign(
    context: &CommandContext,
    imported: &str,
    nick: &str,
    yes: bool,
) -> Result<(), Trouble> {
    if !yes && !io::stdin().is_terminal() {
        let reason = "this lets the user read the identity's private rooms; pass --yes to confirm";
        return Err(Trouble::Usage(reason.into()));
    }

    let chat = context.connect(Answers::Anywhere).await?;
    let mut identity = find(chat.imported_identities().await?, imported).map_err(Trouble::Say)?;
    let nick = nick.trim_start_matches('@');
    let users = chat.people_of_cluster().await?;
    let Some(user) = users.into_iter().find(|user| fold(&user.nick) == fold(nick)) else {
        return Err(Trouble::Say(format!("no user is named {nick:?}; they must join first")));
    };
    if !yes && !confirm(warning(&identity, &user), "Assign it?").await? {
        return Err(Trouble::Say("nothing was assigned".into()));
    }

    chat.assign_identity(identity.id, Some(user.account)).await?;
    let name = &identity.profile.name;
    let rooms = describe_rooms(&identity);
    let done = format!("assigned the imported {name} to {}, with {rooms}", user.nick);
    identity.holder = Some((user.account, user.nick));
    context
        .out
        .print(&IdentityObject::of(&identity, Some("identity-assigned")), |_| one_line(&done))
}

async fn unassign(context: &CommandContext, imported: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let mut identity = find(chat.imported_identities().await?, imported).map_err(Trouble::Say)?;
    chat.assign_identity(identity.id, None).await?;
    identity.holder = None;
    context.out.print(&IdentityObject::of(&identity, Some("identity-unassigned")), |_| {
        one_line(&format!("the imported {} is unassigned", identity.profile.name))
    })
}

/// Finds the identity with this name, email address or ID. Fails unless exactly one matches.
pub fn find(mut all: Vec<ImportedIdentity>, typed: &str) -> Result<ImportedIdentity, String> {
    let id = typed.parse().ok();
    let name = fold(typed.trim_start_matches('@'));
    if all.iter().any(|identity| Some(identity.id) == id) {
        all.retain(|identity| Some(identity.id) == id);
    } else {
        all.retain(|identity| {
            identity.profile.source_id == typed
                || fold(&identity.profile.name) == name
                || (name.contains('@') && fold(&identity.details.contact.email) == name)
        });
    }

    if all.len() > 1 {
        let choices: Vec<_> = all.iter().map(describe_choice).collect();
        let choices = one_line(&choices.join(", "));
        return Err(format!("several imported identities match {typed:?}; use one of {choices}"));
    }

    let none = || format!("no imported identity matches {typed:?}; see `chatty identity list`");
    all.pop().ok_or_else(none)
}

/// Describes an identity well enough to tell it from others with the same name.
fn describe_choice(identity: &ImportedIdentity) -> String {
    let person = person_prefix(identity);
    let profile = &identity.profile;
    format!("{} ({person}{} in {})", identity.id, profile.source_id, profile.source)
}

/// The full name and email address, each followed by a comma, as in `Sam Lee, sam@example.org, `.
/// An unknown one is left out.
fn person_prefix(identity: &ImportedIdentity) -> String {
    let parts = [&identity.details.full_name, &identity.details.contact.email];
    parts
        .into_iter()
        .filter(|part| !part.is_empty())
        .flat_map(|part| [part.as_str(), ", "])
        .collect()
}

fn describe_rooms(identity: &ImportedIdentity) -> String {
    let private = count(identity.private_rooms.into(), "private room", "private rooms");
    format!("{} public and {private}", identity.public_rooms)
}

/// What an assignment grants, and to whom.
fn warning(identity: &ImportedIdentity, user: &Resident) -> String {
    let nick = &user.nick;
    let name = &identity.profile.name;
    let id = &identity.profile.source_id;
    let mut text = format!(
        "{nick} will take the place of the imported {name} ({}{id}) in {}, including direct \
         conversations, and can read them and edit or delete {name}'s messages.",
        person_prefix(identity),
        describe_rooms(identity)
    );

    if let Some((account, holder)) = &identity.holder
        && *account != user.account
    {
        text += &format!(" {holder} will lose that access.");
    }
    let kind = if user.kind == Kind::Guest { "a guest account" } else { "this account" };
    one_line(&format!("{text} Anyone can choose a name, so check who uses {kind}."))
}

#[cfg(test)]
mod tests {
    use chatty_client::AccountId;

    use super::*;

    fn identity(source: &str, id: &str, name: &str) -> ImportedIdentity {
        let mut identity = ImportedIdentity::default();
        identity.id = AccountId::imported(source, id);
        identity.profile.source = source.into();
        identity.profile.source_id = id.into();
        identity.profile.name = name.into();
        identity
    }

    #[test]
    fn identity_is_found_by_name_or_either_id_unless_that_is_ambiguous() {
        let all =
            [identity("a", "U1", "Ann"), identity("a", "U2", "bob"), identity("b", "U3", "bob")];
        let found = |typed: &str| find(all.to_vec(), typed);
        for typed in ["ann", "@ANN", "U1", &all[0].id.to_string()] {
            assert_eq!(found(typed).as_ref(), Ok(&all[0]), "{typed}");
        }
        let ambiguous = found("bob").unwrap_err();
        assert!(ambiguous.contains(&format!("{} (U3 in b)", all[2].id)), "{ambiguous}");
        assert!(found("cleo").unwrap_err().contains("see `chatty identity list`"));
    }
}
