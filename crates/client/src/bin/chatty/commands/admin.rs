//! The subcommands that administer the whole cluster: `people` lists its accounts or rooms,
//! `suspend` suspends or readmits a user, `free` releases a nickname, and `appoint` assigns a role.
//!
//! The protocol expresses roles in the cluster with the [`Rank`] of a room: the owner is the
//! cluster's founder, and an *inviter*, who may invite people, is its moderator. Administrators
//! have no rank of their own. They are listed separately, and `administrators.rs` manages them.
//!
//! Types whose names end in `Object` are the output of `--json`.

use chatty_client::Chat;
use chatty_client::sanitize::{self, rfc3339};
use chatty_protocol::event::Rank;
use chatty_protocol::features::admin::census::{Kind, Place, Resident, Seen};
use chatty_protocol::features::admin::suspend::Term;
use chatty_protocol::types::summary::labelled_name;
use serde::Serialize;

use crate::Trouble;
use crate::args::{Answers, Office};
use crate::commands::administrators;
use crate::commands::run::CommandContext;
use crate::output::clock::{format_time, in_days};
use crate::output::json::DoneObject;
use crate::output::printer::{Printer, count};

/// An account, as `people` lists it.
#[derive(Serialize)]
struct AccountObject<'a> {
    nick: &'a str,
    /// The account's ID.
    account: String,
    /// False for a guest.
    registered: bool,
    /// Whether the user is an external member. The key is left out if they are not.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    external: bool,
    /// The user's role in the cluster, if any: `owner`, `administrator` or `inviter`.
    #[serde(skip_serializing_if = "Option::is_none")]
    office: Option<&'static str>,
    /// How many rooms the user has joined.
    rooms: u32,
    /// Whether the user is connected now.
    here: bool,
    /// When the user was last connected, if they are offline and the server knows.
    #[serde(skip_serializing_if = "Option::is_none")]
    seen: Option<String>,
    /// The reason for the suspension, if the user is suspended.
    #[serde(skip_serializing_if = "Option::is_none")]
    suspended: Option<&'a str>,
}

/// The name of the role in the cluster that a rank stands for, or `None` for an ordinary member.
const fn cluster_role_name(rank: Rank) -> Option<&'static str> {
    match rank {
        Rank::Founder => Some("owner"),
        Rank::Op => Some("inviter"),
        Rank::Member => None,
    }
}

impl<'a> AccountObject<'a> {
    /// Builds the JSON from a [`Resident`], which is an entry in the server's list of accounts.
    fn of(resident: &'a Resident, role: Option<&'static str>, is_external: bool) -> Self {
        Self {
            nick: &resident.nick,
            account: resident.account.to_string(),
            registered: resident.kind == Kind::Registered,
            office: role,
            rooms: resident.rooms,
            here: resident.seen == Seen::Now,
            seen: match resident.seen {
                Seen::Until(ms) => Some(rfc3339(ms)),
                Seen::Now | Seen::Unknown => None,
            },
            suspended: resident.suspended.as_deref(),
            external: is_external,
        }
    }
}

/// Formats an account as a line of `people`.
fn format_account(resident: &Resident, role: Option<&str>, is_external: bool) -> String {
    // The label is a suffix such as "(bot)".
    let nick = sanitize::one_line(&labelled_name(resident.account, &resident.nick, is_external));
    let kind = if resident.kind == Kind::Registered { "registered" } else { "guest" };
    let seen = match resident.seen {
        Seen::Now => "here".to_owned(),
        Seen::Until(ms) => format!("seen {}", format_time(ms)),
        Seen::Unknown => "away".to_owned(),
    };
    let rooms = count(resident.rooms.into(), "room", "rooms");
    let role = role.map_or(String::new(), |role| format!(", {role}"));
    let suspended = if resident.suspended.is_some() { ", suspended" } else { "" };
    format!("{nick:<20} {kind:<10} {rooms:>9}  {seen}{role}{suspended}")
}

/// A room, as `people --rooms` lists it.
#[derive(Serialize)]
struct RoomSummaryObject<'a> {
    room: &'a str,
    members: u32,
    /// How many members are moderators or the founder.
    ops: u32,
}

/// Lists all accounts of the cluster.
pub async fn people(context: &CommandContext) -> Result<(), Trouble> {
    let chat = context.connect(Answers::ThatServer).await?;
    let residents = chat.people_of_cluster().await?;
    let administrators = administrators::list_or_none(chat).await;
    let accounts = residents.iter().map(|resident| resident.account);
    let external_members = super::profile::external_among(chat, accounts).await?;

    for resident in residents {
        let is_external = external_members.contains(&resident.account);
        let is_administrator =
            administrators.iter().any(|administrator| administrator.account == resident.account);
        let role =
            if is_administrator { Some("administrator") } else { cluster_role_name(resident.rank) };
        context.out.print(&AccountObject::of(&resident, role, is_external), |_| {
            format_account(&resident, role, is_external)
        })?;
    }
    Ok(())
}

/// Formats a room as a line of `people --rooms`.
fn format_room(name: &str, members: u64, moderators: u64) -> String {
    let members = count(members, "member", "members");
    let moderators = match moderators {
        0 => "no moderator".into(),
        _ => count(moderators, "moderator", "moderators"),
    };
    format!("{:<20} {members:>13}, {moderators}", sanitize::one_line(name))
}

/// Lists all rooms of the cluster, for `people --rooms`.
pub async fn rooms(context: &CommandContext) -> Result<(), Trouble> {
    let chat = context.connect(Answers::ThatServer).await?;
    for Place { name, members, ops, .. } in chat.rooms_of_cluster().await? {
        context.out.print(&RoomSummaryObject { room: &name, members, ops }, |_| {
            format_room(&name, members.into(), ops.into())
        })?;
    }
    Ok(())
}

/// Suspends a user for `days` days, or permanently if `days` is `None`.
pub async fn suspend(
    context: &CommandContext,
    nick: &str,
    days: Option<u32>,
    reason: Option<&str>,
) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let term = match days {
        Some(days) => Term::Until(in_days(chat, days).await?),
        None => Term::ForGood,
    };

    // Warn if on-call paging depends on this user. `None` stands for all rooms.
    super::paging::warn_before_removing(chat, nick, None).await;
    chat.suspend(nick, term, reason.unwrap_or_default()).await?;
    print_done(context.out, "suspended", nick, reason)
}

/// Lifts a suspension.
pub async fn readmit(context: &CommandContext, nick: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;

    // A suspension is lifted by replacing it with one that is over, and has no reason.
    chat.suspend(nick, Term::Over, "").await?;
    print_done(context.out, "readmitted", nick, None)
}

/// Prints that a user is now "suspended" or "readmitted", as given by `kind`.
fn print_done(
    out: Printer,
    kind: &'static str,
    nick: &str,
    reason: Option<&str>,
) -> Result<(), Trouble> {
    let object = DoneObject { kind, nick: Some(nick), reason, ..Default::default() };
    out.print(&object, |_| format!("{} is {kind}", sanitize::one_line(nick)))
}

/// Releases an offline guest's nickname, so that someone else can take it.
pub async fn free(context: &CommandContext, nick: &str) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    chat.free_name(nick).await?;
    let object = DoneObject { kind: "freed", nick: Some(nick), ..Default::default() };
    context
        .out
        .print(&object, |_| format!("the name {} is available again", sanitize::one_line(nick)))
}

/// Runs either form of `appoint`:
///
/// - `appoint ROOM NICK` makes a user a moderator of a room.
/// - `appoint NICK --as ROLE` gives a user a role in the cluster.
pub async fn appoint(
    context: &CommandContext,
    room_or_nick: &str,
    nick: Option<&str>,
    role: Option<Office>,
) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    match (nick, role) {
        (Some(nick), _) => {
            let room = room_or_nick;
            assign_role(chat, context.out, Some(room), nick, Rank::Op).await
        }
        (None, Some(role)) => {
            let nick = room_or_nick;
            assign_role(chat, context.out, None, nick, role.into()).await
        }
        (None, None) => {
            let reason = "name the room to make them a moderator of, or use --as to set their role in the cluster";
            Err(Trouble::Usage(reason.into()))
        }
    }
}

/// Gives a user a rank in a room, or in the cluster if `room` is `None`, and prints the result. In
/// a room, the rank is always [`Rank::Op`].
async fn assign_role(
    chat: &Chat,
    out: Printer,
    room: Option<&str>,
    nick: &str,
    rank: Rank,
) -> Result<(), Trouble> {
    chat.appoint(room, nick, rank).await?;

    // Making an administrator an inviter or a member looks like a demotion, but they remain an
    // administrator.
    if room.is_none() && rank < Rank::Founder {
        administrators::warn_if_administrator(chat, nick).await?;
    }

    let role = match (room, cluster_role_name(rank)) {
        (Some(_), _) => "op",
        (None, Some(role)) => role,
        (None, None) => "member",
    };
    let object = DoneObject {
        kind: "role",
        room,
        nick: Some(nick),
        rank: Some(role.to_owned()),
        ..Default::default()
    };
    out.print(&object, |_| {
        let scope = room.map_or("the cluster".into(), sanitize::one_line);
        // Only the JSON calls a moderator "op".
        let role = if room.is_some() { "a moderator" } else { role };
        format!("{} is now {role} of {scope}", sanitize::one_line(nick))
    })
}

#[cfg(test)]
mod tests {
    use super::format_room;

    #[test]
    fn room_list_counts_moderators() {
        for (moderators, end) in [(0, "no moderator"), (1, "1 moderator"), (2, "2 moderators")] {
            let line = format_room("tea", 3, moderators);
            assert!(line.ends_with(&format!("3 members, {end}")), "{line}");
        }
    }
}
