//! The commands for invitations. `invite` creates one, and `invitations` lists or revokes them.
//!
//! An invitation admits a limited number of people to the chat, and optionally to one room, until
//! it expires. It has one secret but may have several links: one for the terminal client, and
//! others for the web app. `links.rs` has the command that accepts a link.
//!
//! Invitations show the chat's name, so `chat-name`, which shows or sets that name, is here too.

use chatty_client::cluster::unbroken;
use chatty_client::sanitize::{self, rfc3339};
use chatty_protocol::features::invite::{InvitationId, InvitationInfo, RevokeInvitations};
use chatty_protocol::types::secret::Secret;
use chatty_protocol::types::secret_link::{LinkPurpose, link};
use serde::Serialize;

use crate::args::Answers;
use crate::commands::run::{CommandContext, require_room};
use crate::output::clock::{format_time, in_days};
use crate::{Trouble, output::printer};

/// A new invitation, as `invite --json` prints it. Older servers report neither `id` nor
/// `admits_newcomers`.
#[derive(Serialize)]
#[serde(tag = "type", rename = "invitation")]
struct CreatedObject<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    room: Option<&'a str>,
    /// How many people may use the invitation.
    people: u32,
    /// The number of days until the invitation expires.
    days: u32,
    links: Vec<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<InvitationId>,
    /// Whether people without an account can use the invitation even where guests are not allowed.
    #[serde(skip_serializing_if = "Option::is_none")]
    admits_newcomers: Option<bool>,
}

/// Creates an invitation to the chat or a room, for this many days and people, and prints its
/// links. With `is_external`, newcomers become external members, who see only the rooms that they
/// are added to. That option requires a room.
pub async fn invite(
    context: &CommandContext,
    room: Option<&str>,
    days: u32,
    people: u32,
    is_external: bool,
) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let room = match room {
        Some(room) => Some(require_room(chat, room).await?),
        None => None,
    };
    let room = room.as_deref();

    let until_ms = in_days(chat, days).await?;
    let created = match room {
        Some(room) if is_external => chat.invite_external(room, until_ms, people).await?,
        _ => chat.create_invitation(room, until_ms, people).await?,
    };

    // If the server sent no links, build one from the cluster's URL as this client knows it.
    let mut links = created.links;
    if links.is_empty() {
        links.push(link(&context.cluster.url(), LinkPurpose::Join, &created.secret));
    }
    // With `--server`, also print the link to the web app of the server that answered.
    if context.args.server.is_some() {
        links.extend(created.local_link);
    }

    // A link contains the secret, so it must be revealed explicitly for printing.
    let links = links.iter().map(Secret::reveal).collect();
    let id = created.info.as_ref().map(|info| info.id);
    let admits_newcomers = created.info.map(|info| info.admits_newcomers);
    let object = CreatedObject { room, people, days, links, id, admits_newcomers };
    context.out.print(&object, |_| object.links.join("\n"))?;
    print_hints(&object);
    Ok(())
}

/// Explains on standard error who can use a new invitation, and how to accept or revoke it.
fn print_hints(invitation: &CreatedObject<'_>) {
    printer::note(&format!(
        "valid for {} and {}; in a terminal, run `chatty accept` and paste it",
        printer::count(invitation.people.into(), "person", "people"),
        printer::count(invitation.days.into(), "day", "days")
    ));

    if invitation.admits_newcomers == Some(false) {
        printer::note(
            "Where guests are not allowed, this link works only for people who have an account. \
             The owner can invite newcomers.",
        );
    }

    if let Some(id) = invitation.id {
        printer::note(&format!("To revoke it: chatty invitations --revoke {id}"));
    }
}

/// An active invitation, as `invitations --json` prints it.
#[derive(Serialize)]
struct ListedObject<'a> {
    id: InvitationId,
    creator: &'a str,
    /// The room's name. It is also `None` for a private room that the user is not in.
    #[serde(skip_serializing_if = "Option::is_none")]
    room: Option<&'a str>,
    /// Whether the invitation leads to a room, even one whose name the user can't see.
    has_room: bool,
    /// How many people may use the invitation.
    people: u32,
    /// How many people have used it.
    used: u32,
    expires: String,
    admits_newcomers: bool,
    /// Whether its newcomers become external members.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    external: bool,
}

/// The options of `invitations`.
#[derive(Debug, clap::Args)]
pub struct Options {
    /// Revoke one invitation, by its ID or its link. Without a value, paste the link when you are asked.
    #[arg(long, value_name = "ID|LINK", num_args = 0..=1, default_missing_value = "-")]
    revoke: Option<String>,
    /// Revoke every invitation in the list.
    #[arg(long, conflicts_with = "revoke")]
    revoke_all: bool,
}

/// Runs `invitations`, which lists the invitations unless an option says to revoke some.
pub async fn run(context: &CommandContext, options: &Options) -> Result<(), Trouble> {
    let id_or_link = match options.revoke.as_deref() {
        None if options.revoke_all => return revoke(context, RevokeInvitations::All).await,
        None => return list(context).await,
        // Clap supplies `-` for a `--revoke` without a value.
        Some("-") => crate::commands::links::read_pasted()?,
        // `unbroken` removes the line breaks and punctuation that come with a copied link.
        Some(typed) => unbroken(typed),
    };
    let request: RevokeInvitations = id_or_link.parse().map_err(Trouble::Usage)?;
    revoke(context, request).await
}

/// Prints the active invitations that the user can revoke.
async fn list(context: &CommandContext) -> Result<(), Trouble> {
    let chat = context.connect(Answers::ThatServer).await?;
    let list = chat.invitation_list().await?;
    if list.invitations.is_empty() {
        printer::note("You have no active invitations.");
    }

    for info in &list.invitations {
        let object = ListedObject {
            id: info.id,
            creator: &info.creator,
            room: info.room.as_deref(),
            has_room: info.has_room,
            people: info.people,
            used: info.used,
            expires: rfc3339(info.expires_ms),
            admits_newcomers: info.admits_newcomers,
            external: list.external.contains(&info.id),
        };
        context.out.print(&object, |_| list_row(info, object.external))?;
    }
    Ok(())
}

/// Formats an invitation as a row of the list: its ID, its description and its expiry.
fn list_row(info: &InvitationInfo, is_external: bool) -> String {
    let mark = if is_external { ", for external members" } else { "" };
    let expiry = format_time(info.expires_ms);
    sanitize::one_line(&format!("{}  {info}{mark}, expires {expiry}", info.id))
}

/// The result of `invitations --revoke` or `--revoke-all`, as `--json` prints it.
#[derive(Serialize)]
#[serde(tag = "type", rename = "revoked")]
struct RevokedObject {
    /// The invitation's ID, if the user named it by ID and not by its link.
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<InvitationId>,
    all: bool,
}

/// Revokes the invitations that `request` selects, and prints a confirmation.
async fn revoke(context: &CommandContext, request: RevokeInvitations) -> Result<(), Trouble> {
    let id = if let RevokeInvitations::Id(id) = request { Some(id) } else { None };
    let object = RevokedObject { id, all: request == RevokeInvitations::All };
    let confirmation = request.confirmation();

    let chat = context.connect(Answers::Anywhere).await?;
    chat.revoke_invitations(request).await?;
    context.out.print(&object, |_| confirmation.into())
}

/// The result of `chat-name`, as `--json` prints it.
#[derive(Serialize)]
#[serde(tag = "type", rename = "chat-name")]
struct NameObject {
    name: Option<String>,
}

/// Prints the chat's name, after setting it if one is given.
pub async fn chat_name(context: &CommandContext, new_name: Option<&str>) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    if let Some(new_name) = new_name {
        chat.set_chat_name(new_name).await?;
    }
    let object = NameObject { name: chat.chat_info().await?.name };
    context.out.print(&object, |_| {
        object.name.as_deref().map_or("This chat has no name.".into(), sanitize::one_line)
    })
}
