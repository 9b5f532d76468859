//! Parses the slash commands about Activity, unread messages, threads, urgent messages and
//! notifications, and describes the notification settings as text.

use crate::commands::grammar::{incomplete, split};
use crate::model::{DoNotDisturb, NotificationSettings};
use crate::tr;

/// A command about what needs the user's attention. `words` chooses the last message that contains
/// them, or the last message of all if they are empty.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AttentionCommand {
    /// Open or control the Activity panel, with these arguments.
    Activity(String),
    /// Send this text as an urgent message.
    Urgent(String),
    /// Acknowledge an urgent message.
    Acknowledge {
        /// Which message.
        words: String,
    },
    /// Mark the active conversation as read, or with `all` every one.
    MarkRead(String),
    /// Mark the active conversation as unread from a message on.
    MarkUnread {
        /// Which message.
        words: String,
    },
    /// Save a message for later, or remove it from the saved ones.
    Later {
        /// Which message.
        words: String,
    },
    /// Follow or unfollow the open thread.
    Follow(bool),
    /// Toggle whether the next reply in the open thread is also sent to the room.
    Broadcast,
    /// Change do not disturb, with this argument.
    DoNotDisturb(String),
    /// Change the quiet hours, with this argument.
    QuietHours(String),
    /// Show or change the notification settings, with these arguments.
    Alerts(String),
    /// Show or change who can use `@channel` and `@here`, with this argument.
    RoomMentions(String),
}

/// Parses a command of this group, or returns an error message.
pub(crate) fn parse_command(command: &str, rest: &str) -> Result<AttentionCommand, String> {
    let all = rest.to_owned();
    Ok(match command {
        "activity" => AttentionCommand::Activity(all),
        "saved" => AttentionCommand::Activity("saved".to_owned()),
        "urgent" if !rest.is_empty() => AttentionCommand::Urgent(all),
        "ack" => AttentionCommand::Acknowledge { words: all },
        "markread" => AttentionCommand::MarkRead(all),
        "markunread" => AttentionCommand::MarkUnread { words: all },
        "later" => AttentionCommand::Later { words: all },
        "follow" | "unfollow" => AttentionCommand::Follow(command == "follow"),
        "broadcast" => AttentionCommand::Broadcast,
        "dnd" => AttentionCommand::DoNotDisturb(all),
        "quiet-hours" => AttentionCommand::QuietHours(all),
        "alerts" => AttentionCommand::Alerts(all),
        "room" => AttentionCommand::RoomMentions(split(rest).1.to_owned()),
        _ => return Err(incomplete(command)),
    })
}

/// Parses `22:00-7:30` or `22-7` into minutes after midnight.
pub(crate) fn parse_hours(text: &str) -> Option<(u16, u16)> {
    let (start, end) = text.split_once(['-', '–'])?;
    Some((parse_time_of_day(start)?, parse_time_of_day(end)?))
}

/// Parses `7:30` or `7` into minutes after midnight.
fn parse_time_of_day(time: &str) -> Option<u16> {
    let time = time.trim();
    let (hour, minute) = time.split_once(':').unwrap_or((time, "0"));
    let hour = hour.parse::<u16>().ok()?;
    let minute = minute.parse::<u16>().ok()?;
    (hour < 24 && minute < 60).then(|| hour * 60 + minute)
}

/// Formats a start and an end, in minutes after midnight, as `22:00-07:30`.
fn format_hours((start, end): (u16, u16)) -> String {
    // Equal times mean the whole day.
    let end = if start == end { end + 24 * 60 } else { end };
    format!("{:02}:{:02}-{:02}:{:02}", start / 60, start % 60, end / 60, end % 60)
}

/// Describes the settings, each with the command that changes it.
pub(crate) fn describe(settings: &NotificationSettings, now_ms: u64) -> String {
    let switch = |is_on| if is_on { tr!("view-on", "on") } else { tr!("view-off", "off") };
    let pause = match settings.do_not_disturb {
        DoNotDisturb::Off => switch(false),
        DoNotDisturb::On => switch(true),
        DoNotDisturb::Until(until_ms) => match until_ms.saturating_sub(now_ms).div_ceil(60_000) {
            minutes @ ..120 => tr!("view-paused-minutes", "on for {count} min", count = minutes),
            minutes => tr!("view-paused-hours", "on for {count} hours", count = minutes / 60),
        },
    };

    let mut hours = settings.quiet_hours.map_or(switch(false), format_hours);
    if let Some(weekend) = settings.weekend_quiet_hours.map(format_hours) {
        hours = tr!("view-quiet-hours-weekend", "{hours}, at weekends {weekend}", hours, weekend);
    }
    if settings.quiet_hours.or(settings.weekend_quiet_hours).is_some() {
        hours = format!("{hours} {}", settings.time_zone).trim_end().to_owned();
    }

    tr!(
        "view-notification-settings",
        "Do not disturb: {pause} (/dnd)\n\
         Quiet hours: {hours} (/quiet-hours)\n\
         Your name without @ notifies you: {name} (/alerts name)\n\
         Urgent messages always notify you: {urgent} (/alerts urgent)",
        pause,
        hours,
        name = switch(!settings.requires_at),
        urgent = switch(!settings.silences_urgent)
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hours_are_two_times_of_day() {
        assert_eq!(parse_hours("22:00-07:30"), Some((1320, 450)));
        assert_eq!(parse_hours("22 - 7"), Some((1320, 420)));
        for text in ["", "22", "24-7", "22:60-7", "night-day", "9999-1"] {
            assert_eq!(parse_hours(text), None, "{text}");
        }
    }
}
