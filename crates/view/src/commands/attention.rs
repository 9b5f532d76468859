//! Parses the slash commands about Activity, unread messages, threads, urgent messages and
//! notifications, and describes the notification settings as text. Activity is the panel that lists
//! the user's mentions, followed threads and saved messages.
//!
//! The grammar calls `parse_command`, which leaves most arguments as they were typed.
//! `view/execute/attention.rs` interprets them when it executes the command.

use crate::commands::grammar::{incomplete, split};
use crate::model::{DoNotDisturb, NotificationSettings};
use crate::tr;

const MINUTE_MS: u64 = 60_000;
const MINUTES_PER_DAY: u16 = 24 * 60;

/// A command about what needs the user's attention.
///
/// A command with `words` applies to the last suitable message that contains them. If they are
/// empty, it applies to the last suitable message of all.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum AttentionCommand {
    /// `/activity`, `/saved`: open or control the Activity panel, with arguments such as `unread`.
    Activity(String),
    /// `/urgent`: send this text as an urgent message.
    Urgent(String),
    /// `/ack`: acknowledge an urgent message.
    Acknowledge {
        /// The text by which the message is chosen.
        words: String,
    },
    /// `/markread`: mark the active conversation as read, or with the argument `all` every one.
    MarkRead(String),
    /// `/markunread`: mark the active conversation as unread from a message on.
    MarkUnread {
        /// The text by which the message is chosen.
        words: String,
    },
    /// `/later`: save a message for later, or remove it from the saved ones if it is saved.
    Later {
        /// The text by which the message is chosen.
        words: String,
    },
    /// `/follow` (`true`) or `/unfollow` (`false`) the open thread.
    Follow(bool),
    /// `/broadcast`: toggle whether the next reply in the open thread is also sent to the room.
    Broadcast,
    /// `/dnd`: pause or resume notifications, with an argument such as `2h` or `off`.
    DoNotDisturb(String),
    /// `/quiet-hours`: set the daily times without notifications, with arguments such as `22-7`.
    QuietHours(String),
    /// `/alerts`: show the notification settings, or change them with arguments such as `name off`.
    Alerts(String),
    /// `/room mentions`: show who can use `@channel` and `@here`, or change that with the argument
    /// `all` or `moderators`.
    RoomMentions(String),
}

/// Parses a command of this group, or returns an error message. `command` is its name without the
/// slash, and `rest` is all that follows the name.
pub(crate) fn parse_command(command: &str, rest: &str) -> Result<AttentionCommand, String> {
    let arguments = rest.to_owned();
    Ok(match command {
        "activity" => AttentionCommand::Activity(arguments),
        "saved" => AttentionCommand::Activity("saved".to_owned()),
        "urgent" if !rest.is_empty() => AttentionCommand::Urgent(arguments),
        "ack" => AttentionCommand::Acknowledge { words: arguments },
        "markread" => AttentionCommand::MarkRead(arguments),
        "markunread" => AttentionCommand::MarkUnread { words: arguments },
        "later" => AttentionCommand::Later { words: arguments },
        "follow" | "unfollow" => AttentionCommand::Follow(command == "follow"),
        "broadcast" => AttentionCommand::Broadcast,
        "dnd" => AttentionCommand::DoNotDisturb(arguments),
        "quiet-hours" => AttentionCommand::QuietHours(arguments),
        "alerts" => AttentionCommand::Alerts(arguments),
        // Only `/room mentions` is passed here, so skip the word `mentions`.
        "room" => {
            let (_, who) = split(rest);
            AttentionCommand::RoomMentions(who.to_owned())
        }
        _ => return Err(incomplete(command)),
    })
}

/// Parses a range such as `22:00-7:30` or `22-7` into its start and end, in minutes after midnight.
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
    // Equal times mean the whole day, which is shown as `00:00-24:00`, for example.
    let end = if start == end { end + MINUTES_PER_DAY } else { end };
    format!("{:02}:{:02}-{:02}:{:02}", start / 60, start % 60, end / 60, end % 60)
}

/// Describes the settings, each with the command that changes it.
pub(crate) fn describe(settings: &NotificationSettings, now_ms: u64) -> String {
    let on_or_off = |is_on| if is_on { tr!("view-on", "on") } else { tr!("view-off", "off") };
    let pause = match settings.do_not_disturb {
        DoNotDisturb::Off => on_or_off(false),
        DoNotDisturb::On => on_or_off(true),
        DoNotDisturb::Until(until_ms) => {
            let minutes = until_ms.saturating_sub(now_ms).div_ceil(MINUTE_MS);
            let whole_hours = minutes / 60;
            if whole_hours < 2 {
                tr!("view-paused-minutes", "on for {count} min", count = minutes)
            } else {
                tr!("view-paused-hours", "on for {count} hours", count = whole_hours)
            }
        }
    };

    let mut hours = settings.quiet_hours.map_or(on_or_off(false), format_hours);
    if let Some(weekend) = settings.weekend_quiet_hours.map(format_hours) {
        hours = tr!("view-quiet-hours-weekend", "{hours}, at weekends {weekend}", hours, weekend);
    }
    if settings.quiet_hours.is_some() || settings.weekend_quiet_hours.is_some() {
        // Trim the space in case the time zone has no name.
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
        name = on_or_off(!settings.requires_at),
        urgent = on_or_off(!settings.silences_urgent)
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
