//! `profile`: shows a user's profile, or changes one's own.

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
    #[arg(long, value_name = "ZONE", value_parser = time_zone)]
    time_zone: Option<String>,
    /// Set your status, which may start with an emoji.
    #[arg(long, value_name = "TEXT")]
    status: Option<String>,
    /// How long the status lasts, such as 30m, 2h or 7d [default: until you change it].
    #[arg(long = "for", value_name = "TIME", value_parser = parse_duration, requires = "status")]
    duration: Option<Duration>,
}

fn time_zone(name: &str) -> Result<String, &'static str> {
    match TimeZone::get(name) {
        Ok(zone) => Ok(zone.iana_name().unwrap_or(name).to_owned()),
        Err(_) if name.is_empty() || jiff::tz::db().is_definitively_empty() => Ok(name.to_owned()),
        Err(_) => Err("not a time zone; use a name such as Europe/Berlin"),
    }
}

fn parse_status(text: &str, duration: Option<Duration>) -> UserStatus {
    let (first, rest) = text.split_once(' ').unwrap_or((text, ""));
    // A word such as "on" is an emoji's name too.
    let emoji =
        chatty_view::emoji::lookup(first).filter(|_| !first.starts_with(char::is_alphanumeric));
    let (emoji, text) = emoji.map_or(("", text), |emoji| (emoji, rest));
    let end = duration.and_then(|duration| Timestamp::now().checked_add(duration).ok());
    UserStatus::new(emoji.into(), text.into(), end.map(|end| end.as_millisecond().unsigned_abs()))
}

fn object(profile: &UserProfile) -> Value {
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

fn describe(profile: &UserProfile) -> String {
    let status = profile.status.clone().unwrap_or_default();
    let local = Timestamp::now().in_tz(&profile.time_zone);
    let local = local.map(|now| format!("{} ({})", now.strftime("%H:%M"), profile.time_zone));
    let rows = [
        ("nickname", profile.nick.clone()),
        ("name", profile.name.clone()),
        ("title", profile.title.clone()),
        ("status", format!("{} {}", status.emoji, status.text)),
        ("until", status.expires_ms.map(sanitize::rfc3339).unwrap_or_default()),
        ("local time", local.unwrap_or_else(|_| profile.time_zone.clone())),
    ];

    let rows = rows.iter().filter(|(_, value)| !value.trim().is_empty());
    let lines =
        rows.map(|(label, value)| format!("{label:12}{}", sanitize::one_line(value.trim())));
    lines.collect::<Vec<_>>().join("\n")
}

pub async fn run(context: &CommandContext, options: &Options) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let own = chat.state().account.unwrap_or_default();
    let account = match &options.user {
        Some(nick) => chat.account_of(nick.trim_start_matches('@')).await?,
        None => own,
    };
    let mut update = UpdateProfile::default();
    update.name.clone_from(&options.name);
    update.title.clone_from(&options.title);
    update.time_zone.clone_from(&options.time_zone);
    update.status = options.status.as_deref().map(|text| parse_status(text, options.duration));

    if update != UpdateProfile::default() {
        if account != own {
            return Err(Trouble::Say(
                "you can change only your own profile; leave out NICK".into(),
            ));
        }
        chat.update_profile(update).await?;
    }
    let profile = chat.profile(account).await?;
    context.out.print(&object(&profile), |_| describe(&profile))
}

/// The external members among these accounts.
pub async fn external_among(
    chat: &Chat,
    accounts: impl Iterator<Item = AccountId>,
) -> Result<Vec<AccountId>, Trouble> {
    let profiles = super::export::if_supported(
        chat.profiles(&accounts.into_iter().collect::<Vec<_>>()).await,
    )?;
    Ok(profiles
        .iter()
        .filter(|profile| profile.is_external)
        .map(|profile| profile.account)
        .collect())
}
