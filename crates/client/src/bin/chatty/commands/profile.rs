//! The `profile` command shows a user's profile: their full name, title, status and time zone. With
//! options, it first changes the user's own profile. An empty value clears a field.
//!
//! Other commands use [`external_among`], which reads profiles to find out who is an external
//! member.

use std::time::Duration;

use chatty_client::Chat;
use chatty_client::{UpdateProfile, UserProfile, UserStatus, sanitize};
use chatty_protocol::id::AccountId;
use jiff::Timestamp;
use jiff::tz::TimeZone;
use serde_json::{Value, json};

use super::moderation::parse_duration;
use crate::Trouble;
use crate::args::Answers;
use crate::commands::run::CommandContext;

#[derive(Debug, clap::Args)]
pub struct Options {
    /// Whose profile to show [default: yours].
    #[arg(value_name = "NICK")]
    user: Option<String>,
    /// Set your full name.
    #[arg(long)]
    name: Option<String>,
    /// Set your title.
    #[arg(long)]
    title: Option<String>,
    /// Set your time zone, such as Europe/Berlin.
    #[arg(long, value_name = "ZONE", value_parser = parse_time_zone)]
    time_zone: Option<String>,
    /// Set your status, which may start with an emoji.
    #[arg(long, value_name = "TEXT")]
    status: Option<String>,
    /// How long the status lasts, such as 30m, 2h or 7d [default: until you change it].
    #[arg(long = "for", value_name = "TIME", value_parser = parse_duration, requires = "status")]
    duration: Option<Duration>,
}

/// Checks the name of a time zone, and returns it in its standard spelling.
fn parse_time_zone(name: &str) -> Result<String, &'static str> {
    match TimeZone::get(name) {
        Ok(zone) => Ok(zone.iana_name().unwrap_or(name).to_owned()),
        // An empty name clears the field. Without a time zone database, no name can be checked.
        Err(_) if name.is_empty() || jiff::tz::db().is_definitively_empty() => Ok(name.to_owned()),
        Err(_) => Err("not a time zone; use a name such as Europe/Berlin"),
    }
}

/// Parses a status such as `:palm_tree: on holiday`, whose first word may be an emoji or an emoji's
/// name. The status expires after `duration`, if that is given.
fn parse_status(typed: &str, duration: Option<Duration>) -> UserStatus {
    let (first_word, rest) = typed.split_once(' ').unwrap_or((typed, ""));
    // `lookup` also accepts names without colons, and an ordinary word such as "on" can be one.
    let is_ordinary_word = first_word.starts_with(char::is_alphanumeric);
    let (emoji, text) = match chatty_view::emoji::lookup(first_word) {
        Some(emoji) if !is_ordinary_word => (emoji, rest),
        _ => ("", typed),
    };

    let expiry = duration.and_then(|duration| Timestamp::now().checked_add(duration).ok());
    let expires_ms = expiry.map(|expiry| expiry.as_millisecond().unsigned_abs());
    UserStatus::new(emoji.into(), text.into(), expires_ms)
}

/// A profile, as `--json` prints it. `ambiguous` means that the full name could be mistaken for
/// someone else's.
fn profile_object(profile: &UserProfile) -> Value {
    json!({
        "type": "profile",
        "account": profile.account.to_string(),
        "nick": profile.nick,
        "name": profile.name,
        "ambiguous": profile.is_name_ambiguous,
        "title": profile.title,
        "time_zone": profile.time_zone,
        "status": profile.status,
        "photo": profile.photo.map(|id| id.to_string()),
        "online": profile.is_online,
        "external": profile.is_external,
    })
}

/// Formats a profile as rows of a label and a value. Rows without a value are left out.
fn describe(profile: &UserProfile) -> String {
    let status = profile.status.clone().unwrap_or_default();
    let local_time = match Timestamp::now().in_tz(&profile.time_zone) {
        Ok(now) => format!("{} ({})", now.strftime("%H:%M"), profile.time_zone),
        // The time zone is not set, or this computer doesn't know it.
        Err(_) => profile.time_zone.clone(),
    };
    let rows = [
        ("nickname", profile.nick.clone()),
        ("name", profile.name.clone()),
        ("title", profile.title.clone()),
        ("status", format!("{} {}", status.emoji, status.text)),
        ("until", status.expires_ms.map(sanitize::rfc3339).unwrap_or_default()),
        ("local time", local_time),
    ];

    let rows = rows.iter().filter(|(_, value)| !value.trim().is_empty());
    let lines =
        rows.map(|(label, value)| format!("{label:12}{}", sanitize::one_line(value.trim())));
    lines.collect::<Vec<_>>().join("\n")
}

/// Applies any changes that the options ask for, and then prints the profile.
pub async fn run(context: &CommandContext, options: &Options) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let own_account = chat.state().account.unwrap_or_default();
    let account = match &options.user {
        Some(nick) => chat.account_of(nick.trim_start_matches('@')).await?,
        None => own_account,
    };

    // A field that stays `None` is left unchanged.
    let mut update = UpdateProfile::default();
    update.name.clone_from(&options.name);
    update.title.clone_from(&options.title);
    update.time_zone.clone_from(&options.time_zone);
    update.status = options.status.as_deref().map(|text| parse_status(text, options.duration));

    let has_changes = update != UpdateProfile::default();
    if has_changes {
        if account != own_account {
            return Err(Trouble::Say(
                "you can change only your own profile; leave out NICK".into(),
            ));
        }
        chat.update_profile(update).await?;
    }

    let profile = chat.profile(account).await?;
    context.out.print(&profile_object(&profile), |_| describe(&profile))
}

/// Returns those of the accounts that are external members, who see only the rooms that they are
/// added to. Returns none if the server is too old to have profiles.
pub async fn external_among(
    chat: &Chat,
    accounts: impl Iterator<Item = AccountId>,
) -> Result<Vec<AccountId>, Trouble> {
    let accounts: Vec<_> = accounts.collect();
    let profiles = super::export::if_supported(chat.profiles(&accounts).await)?;
    let external = profiles.iter().filter(|profile| profile.is_external);
    Ok(external.map(|profile| profile.account).collect())
}
