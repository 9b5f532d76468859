//! `invite` creates invitation links, and `invitations` lists and revokes them. `chat-name` shows
//! or sets the name of the chat.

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

/// The JSON of `invite`.
#[derive(Serialize)]
#[serde(tag = "type", rename = "invitation")]
struct CreatedObject<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    room: Option<&'a str>,
    people: u32,
    days: u32,
    links: Vec<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<InvitationId>,
    #[serde(skip_serializing_if = "Option::is_none")]
    admits_newcomers: Option<bool>,
}

/// Creates an invitation to the chat or a room, for this many days and people, and prints its
/// links.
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

    let mut links = created.links;
    if links.is_empty() {
        links.push(link(&context.cluster.url(), LinkPurpose::Join, &created.secret));
    }
    // The local link leads to the web app of the server that answered.
    if context.args.server.is_some() {
        links.extend(created.local_link);
    }

    let links = links.iter().map(Secret::reveal).collect();
    let id = created.info.as_ref().map(|info| info.id);
    let admits_newcomers = created.info.map(|info| info.admits_newcomers);
    let object = CreatedObject { room, people, days, links, id, admits_newcomers };
    context.out.print(&object, |_| object.links.join("\n"))?;

    printer::note(&format!(
        "valid for {} and {}; in a terminal, run `chatty accept` and paste it",
        printer::count(people.into(), "person", "people"),
        printer::count(days.into(), "day", "days")
    ));

    if admits_newcomers == Some(false) {
        printer::note(
            "Where guests are not allowed, this link works only for people who have an account. The owner can \
             invite newcomers.",
        );
    }

    if let Some(id) = id {
        printer::note(&format!("To revoke it: chatty invitations --revoke {id}"));
    }
    Ok(())
}

/// The JSON of one entry of `invitations`.
#[derive(Serialize)]
struct ListedObject<'a> {
    id: InvitationId,
    creator: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    room: Option<&'a str>,
    has_room: bool,
    people: u32,
    used: u32,
    expires: String,
    admits_newcomers: bool,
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
    let which = match options.revoke.as_deref() {
        None if options.revoke_all => return revoke(context, RevokeInvitations::All).await,
        None => return list(context).await,
        Some("-") => crate::commands::links::read_pasted()?,
        Some(typed) => unbroken(typed),
    };
    revoke(context, which.parse().map_err(Trouble::Usage)?).await
}

async fn list(context: &CommandContext) -> Result<(), Trouble> {
    let invitations = context.connect(Answers::ThatServer).await?.invitations().await?;
    if invitations.is_empty() {
        printer::note("You have no active invitations.");
    }

    for info in &invitations {
        let object = ListedObject {
            id: info.id,
            creator: &info.creator,
            room: info.room.as_deref(),
            has_room: info.has_room,
            people: info.people,
            used: info.used,
            expires: rfc3339(info.expires_ms),
            admits_newcomers: info.admits_newcomers,
        };
        context.out.print(&object, |_| line(info))?;
    }
    Ok(())
}

fn line(info: &InvitationInfo) -> String {
    sanitize::one_line(&format!("{}  {info}, expires {}", info.id, format_time(info.expires_ms)))
}

/// The JSON of `invitations --revoke` and `--revoke-all`.
#[derive(Serialize)]
#[serde(tag = "type", rename = "revoked")]
struct RevokedObject {
    #[serde(skip_serializing_if = "Option::is_none")]
    id: Option<InvitationId>,
    all: bool,
}

async fn revoke(context: &CommandContext, which: RevokeInvitations) -> Result<(), Trouble> {
    let id = if let RevokeInvitations::Id(id) = which { Some(id) } else { None };
    let all = which == RevokeInvitations::All;
    let confirmation = which.confirmation();
    context.connect(Answers::Anywhere).await?.revoke_invitations(which).await?;
    context.out.print(&RevokedObject { id, all }, |_| confirmation.into())
}

/// The JSON of `chat-name`.
#[derive(Serialize)]
#[serde(tag = "type", rename = "chat-name")]
struct NameObject {
    name: Option<String>,
}

/// Prints the chat's name, after setting it if one is given.
pub async fn chat_name(context: &CommandContext, new: Option<&str>) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    if let Some(new) = new {
        chat.set_chat_name(new).await?;
    }
    let object = NameObject { name: chat.chat_info().await?.name };
    context.out.print(&object, |_| {
        object.name.as_deref().map_or("This chat has no name.".into(), sanitize::one_line)
    })
}
