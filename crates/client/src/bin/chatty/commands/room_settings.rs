//! The `room` command shows or changes a room's settings. There are three kinds:
//!
//! - The *rules* say who can join the room (its join policy, or `Door`), whether it is listed, and
//!   who can post (its writers).
//! - The *restrictions* are modelled on IRC's channel modes: a key (password), a member limit, a
//!   topic lock, voiced members, and masks. A voiced member can post while otherwise only
//!   moderators can. A mask is a pattern that matches users, such as `spam*!*@*`.
//! - The *section* is the heading under which the web app lists the room.
//!
//! If only rules were changed, the command confirms those. Otherwise it prints all settings.

use chatty_client::{Chat, Failure, sanitize};
use chatty_protocol::features::account::settings::Switch;
use chatty_protocol::features::room::export_details::ExportDetails;
use chatty_protocol::features::room::policy::{Door, Listing, RoomRules, Writers};
use clap::{Args, ValueEnum};
use serde::Serialize;

use crate::Trouble;
use crate::args::room_name;
use crate::commands::run::require_room;
use crate::output::json::DoneObject;
use crate::output::printer::Printer;

#[derive(Debug, Args)]
pub struct RoomArgs {
    /// The room's name.
    #[arg(value_parser = room_name)]
    room: String,
    /// Let anyone join the room and read all its earlier messages.
    #[arg(long = "public", alias = "open", conflicts_with = "invited")]
    open: bool,
    /// Let only invited users join. Current members stay; nobody else can see what happens in the room.
    #[arg(long = "private", alias = "invited")]
    invited: bool,
    /// Show the room in the room list. For a private room, only the name is shown.
    #[arg(long, conflicts_with = "hidden")]
    listed: bool,
    /// List the room only for its members and invited users.
    #[arg(long)]
    hidden: bool,
    /// Who can post.
    #[arg(long, value_enum, value_name = "WHO")]
    writers: Option<WritersArg>,
    /// List the room under this heading in the web app's sidebar, for all its members.
    #[arg(long, value_name = "NAME", conflicts_with = "no_section")]
    section: Option<String>,
    /// Remove the room from its section.
    #[arg(long)]
    no_section: bool,
    #[command(flatten)]
    restrictions: RestrictionArgs,
}

#[derive(Debug, Default, PartialEq, Eq, Args)]
struct RestrictionArgs {
    /// Require this key to join. Only members can read a room that has a key.
    #[arg(long, conflicts_with = "no_key")]
    key: Option<String>,
    /// Remove the key.
    #[arg(long)]
    no_key: bool,
    /// Refuse joins while the room has this many members.
    #[arg(long, value_name = "N", conflicts_with = "no_limit")]
    limit: Option<u32>,
    /// Remove the member limit.
    #[arg(long)]
    no_limit: bool,
    /// Let only moderators set the topic.
    #[arg(long, conflicts_with = "no_topic_lock")]
    topic_lock: bool,
    /// Let everyone who can post set the topic.
    #[arg(long)]
    no_topic_lock: bool,
    /// Let this member post while only moderators can.
    #[arg(long, value_name = "NICK")]
    voice: Vec<String>,
    /// Undo --voice.
    #[arg(long, value_name = "NICK")]
    no_voice: Vec<String>,
    /// Keep out or silence the users who match a pattern, such as 'spam*!*@*'.
    #[arg(long, value_name = "MASK")]
    ban_mask: Vec<String>,
    /// Remove a ban mask.
    #[arg(long, value_name = "MASK")]
    no_ban_mask: Vec<String>,
    /// Exempt the users who match a pattern from the ban masks.
    #[arg(long, value_name = "MASK")]
    except_mask: Vec<String>,
    /// Remove an exception.
    #[arg(long, value_name = "MASK")]
    no_except_mask: Vec<String>,
    /// Let the users who match a pattern join although the room is private.
    #[arg(long, value_name = "MASK")]
    invite_mask: Vec<String>,
    /// Remove an invitation mask.
    #[arg(long, value_name = "MASK")]
    no_invite_mask: Vec<String>,
}

/// See [`Writers`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum WritersArg {
    /// Everyone who can access the room.
    All,
    /// Members.
    Members,
    /// Registered users and moderators.
    Registered,
    /// The founder, moderators and voiced members.
    #[value(name = "moderators", alias = "ops")]
    Ops,
}

impl From<WritersArg> for Writers {
    fn from(writers: WritersArg) -> Self {
        match writers {
            WritersArg::All => Self::All,
            WritersArg::Members => Self::Members,
            WritersArg::Registered => Self::Registered,
            WritersArg::Ops => Self::Ops,
        }
    }
}

/// All of a room's settings, as `--json` prints them.
#[derive(Serialize)]
struct SettingsObject<'a> {
    #[serde(flatten)]
    rules: DoneObject<'a>,
    key: Option<&'a str>,
    limit: Option<u32>,
    topic_lock: bool,
    voiced: &'a [String],
    ban_masks: &'a [String],
    except_masks: &'a [String],
    invite_masks: &'a [String],
    #[serde(skip_serializing_if = "Option::is_none")]
    section: Option<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    archived: bool,
}

/// Applies the changes that `args` ask for, if any, and prints the result.
pub async fn run(chat: &Chat, out: Printer, args: &RoomArgs) -> Result<(), Trouble> {
    let room = &require_room(chat, &args.room).await?;

    // `None` leaves a setting unchanged. An empty section removes the room from its section.
    let join_policy = value_of_set_flag((args.open, Door::Open), (args.invited, Door::Invited));
    let listing = value_of_set_flag((args.listed, Listing::Listed), (args.hidden, Listing::Hidden));
    let writers = args.writers.map(Writers::from);
    let section = args.section.as_deref().or(args.no_section.then_some(""));

    if let Some(section) = section {
        chat.set_section(room, section).await?;
    }

    // Apply the restrictions before the rules. Otherwise a room that is made public and given a key
    // would briefly be open to everyone.
    args.restrictions.apply(chat, room).await?;
    let changes_rules = join_policy.is_some() || listing.is_some() || writers.is_some();
    if !changes_rules {
        return print_settings(chat, out, room).await;
    }

    chat.set_room(room, join_policy, listing, writers).await?;
    let changes_other_settings =
        section.is_some() || args.restrictions != RestrictionArgs::default();
    if changes_other_settings {
        return print_settings(chat, out, room).await;
    }

    let object = rules_object(room, join_policy, listing, writers);
    out.print(&object, |_| {
        let history_note = match join_policy {
            Some(Door::Open) => "; everyone can also read its earlier messages",
            _ => "",
        };
        format!("{} is now {}{history_note}", sanitize::one_line(room), describe_rules(&object))
    })
}

impl RestrictionArgs {
    /// Sends one request for each restriction that the options change.
    async fn apply(&self, chat: &Chat, room: &str) -> Result<(), Failure> {
        // With `--no-key` or `--no-limit`, the value is `None`, which removes the restriction.
        if self.key.is_some() || self.no_key {
            chat.set_key(room, self.key.as_deref()).await?;
        }
        if self.limit.is_some() || self.no_limit {
            chat.set_limit(room, self.limit).await?;
        }

        let topic_lock =
            value_of_set_flag((self.topic_lock, Switch::On), (self.no_topic_lock, Switch::Off));
        if let Some(switch) = topic_lock {
            chat.lock_topic(room, switch).await?;
        }

        for (nick, switch) in list_changes(&self.no_voice, &self.voice) {
            chat.voice(room, nick, switch).await?;
        }
        for (mask, switch) in list_changes(&self.no_except_mask, &self.except_mask) {
            chat.except_mask(room, mask, switch).await?;
        }
        for (mask, switch) in list_changes(&self.no_ban_mask, &self.ban_mask) {
            chat.ban_mask(room, mask, switch).await?;
        }
        for (mask, switch) in list_changes(&self.no_invite_mask, &self.invite_mask) {
            chat.invite_mask(room, mask, switch).await?;
        }
        Ok(())
    }
}

/// Fetches and prints all of a room's settings.
async fn print_settings(chat: &Chat, out: Printer, room: &str) -> Result<(), Trouble> {
    // This response has the rules as well as the restrictions.
    let settings = chat.restrictions(room).await?;
    let RoomRules { door: join_policy, listing, writers } = settings.rules;

    // The request that `export` uses also reports the section, and whether the room is archived.
    let room_id = chat.room_id(room).await?;
    let details = match chat.export_details(room_id).await {
        // The user is outside the room, or the server is too old.
        Err(Failure::Refused(..)) => ExportDetails::default(),
        details => details?,
    };

    let object = SettingsObject {
        rules: rules_object(room, Some(join_policy), Some(listing), Some(writers)),
        key: settings.key.as_deref(),
        limit: settings.limit,
        topic_lock: settings.is_topic_locked,
        voiced: &settings.voiced,
        ban_masks: &settings.ban_masks,
        except_masks: &settings.except_masks,
        invite_masks: &settings.invite_masks,
        section: Some(details.section).filter(|name| !name.is_empty()),
        archived: details.is_archived,
    };

    out.print(&object, |_| {
        let mut text = format!("{} is {}", sanitize::one_line(room), describe_rules(&object.rules));
        if object.archived {
            text += "\n  archived: nobody can post until a moderator unarchives it";
        }

        // Add an indented line for the section, and one for each restriction in force.
        let section_line = object.section.iter().map(|name| format!("section: {name}"));
        for line in section_line.chain(settings.lines()) {
            text += &format!("\n  {}", sanitize::one_line(&line));
        }
        text
    })
}

/// A room's rules, as `--json` prints them. A rule that is `None` is left out.
fn rules_object(
    room: &str,
    join_policy: Option<Door>,
    listing: Option<Listing>,
    writers: Option<Writers>,
) -> DoneObject<'_> {
    DoneObject {
        kind: "room",
        room: Some(room),
        door: join_policy
            .map(|join_policy| if join_policy == Door::Open { "open" } else { "invited" }),
        listing: listing
            .map(|listing| if listing == Listing::Listed { "listed" } else { "hidden" }),
        writers: writers.map(|writers| match writers {
            Writers::All => "all",
            Writers::Members => "members",
            Writers::Registered => "registered",
            Writers::Ops => "ops",
        }),
        ..DoneObject::default()
    }
}

/// Describes the result of [`rules_object`] as text, such as "private, hidden, writable by
/// moderators". The text uses the words of the command's options, while the JSON has older words
/// such as `open` and `ops`.
fn describe_rules(rules: &DoneObject<'_>) -> String {
    let visibility = rules.door.map(|door| if door == "open" { "public" } else { "private" });
    let writers = rules.writers.map(|who| match who {
        "ops" => "writable by moderators".to_owned(),
        "registered" => "writable by registered users".to_owned(),
        who => format!("writable by {who}"),
    });
    let parts = [visibility, rules.listing, writers.as_deref()];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// Takes two flags that exclude each other, each paired with the value that it stands for. Returns
/// the value of the flag that is set, or `None` if neither is.
fn value_of_set_flag<T>(first: (bool, T), second: (bool, T)) -> Option<T> {
    [first, second].into_iter().find_map(|(is_set, value)| is_set.then_some(value))
}

/// Returns the changes to a list of nicknames or masks: first the entries to remove, each with
/// `Switch::Off`, and then those to add, each with `Switch::On`.
fn list_changes<'a>(to_remove: &'a [String], to_add: &'a [String]) -> Vec<(&'a str, Switch)> {
    let removals = to_remove.iter().map(|entry| (entry.as_str(), Switch::Off));
    let additions = to_add.iter().map(|entry| (entry.as_str(), Switch::On));
    removals.chain(additions).collect()
}
