//! Scheduled messages, which the servers hold and send at a later time. `send --at` and `dm --at`
//! schedule one, and `scheduled` lists or cancels them.

use chatty_client::sanitize::{one_line, rfc3339};
use chatty_client::{Chat, Mid, NotSent, Scheduled, Target};
use chatty_view::commands::moderation::parse_duration_ms;
use serde_json::json;

use super::send::{mention_warning, read_text, resolve_extras};
use crate::Trouble;
use crate::args::{Answers, ExtrasArgs};
use crate::commands::run::CommandContext;
use crate::output::clock::format_time;
use crate::output::printer::note;

/// When to send a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// At this time, in Unix milliseconds.
    At(u64),
    /// After this many milliseconds, counted by the servers' clock.
    After(u64),
}

impl When {
    /// Parses the value of `--at`: a duration such as `90s` or `2h`, or a time with its UTC offset.
    pub fn parse(text: &str) -> Result<Self, String> {
        // `parse_duration_ms` knows no unit below minutes.
        if let Some(count) = text.strip_suffix('s')
            && let Ok(seconds) = count.parse::<u64>()
        {
            return Ok(Self::After(seconds.saturating_mul(1000)));
        }
        if let Some(duration_ms) = parse_duration_ms(text) {
            return Ok(Self::After(duration_ms));
        }
        if let Ok(time) = text.parse::<jiff::Timestamp>() {
            // A time before 1970 becomes 0.
            let unix_ms = u64::try_from(time.as_millisecond()).unwrap_or(0);
            return Ok(Self::At(unix_ms));
        }

        let advice = "give a time with its offset, such as 2030-01-31T09:00:00+01:00, \
                      or a duration such as 90s, 30m, 2h or 7d";
        Err(advice.into())
    }
}

/// Runs `send --at` or `dm --at`. The text `-` means all of standard input.
pub async fn schedule(
    context: &CommandContext,
    to: Target,
    text: &str,
    when: When,
    extras: &ExtrasArgs,
) -> Result<(), Trouble> {
    let text = read_text(text).await?;
    let chat = context.connect(Answers::Anywhere).await?;
    let extras = resolve_extras(chat, &to, extras).await?;
    let at_ms = match when {
        When::At(at_ms) => at_ms,
        When::After(delay_ms) => chat.clock_ms().await?.saturating_add(delay_ms),
    };

    if let Some(warning) = mention_warning(&to, &text) {
        note(&warning);
    }
    let message = chat.schedule(to, &text, &extras, at_ms).await?;
    let mid = message.mid.to_string();

    // Warn if the user's access ends before the message is due.
    if let Ok(Some(warning)) = chat.schedule_warning(at_ms).await {
        note(&warning);
    }

    let object = json!({ "type": "scheduled", "mid": mid, "at": rfc3339(at_ms) });
    context.out.print(&object, |_| format!("scheduled for {} as {mid}", format_time(at_ms)))
}

/// Warns a user who has changed how they log in that their scheduled messages won't be sent.
pub async fn warn_if_any_wait(chat: &Chat) {
    let Ok(messages) = chat.scheduled().await else { return };
    if !messages.is_empty() {
        note(
            "Your scheduled messages will not be sent. `chatty scheduled` lists them, so that you can schedule them again.",
        );
    }
}

/// Runs `scheduled`: lists the user's scheduled messages, or cancels the one that `cancel` names.
pub async fn run(context: &CommandContext, cancel: Option<Mid>) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let messages = chat.scheduled().await?;
    if let Some(mid) = cancel {
        let Some(scheduled) = messages.iter().find(|scheduled| scheduled.message.mid == mid) else {
            return Err(Trouble::Say("no such message waits; it may have been sent".into()));
        };

        // A cancellation is confirmed once every server that could send the message has it.
        let is_confirmed = chat.cancel_scheduled(scheduled).await?;
        let text = if is_confirmed {
            "Cancelled."
        } else {
            "Cancelled, but a server doesn't know yet, so it may still go out."
        };
        let object = json!({ "type": "cancelled", "confirmed": is_confirmed });
        return context.out.print(&object, |_| text.into());
    }

    if messages.is_empty() {
        note("You have no scheduled messages.");
    }
    for scheduled in &messages {
        print_scheduled(context, scheduled)?;
    }
    Ok(())
}

fn print_scheduled(context: &CommandContext, scheduled: &Scheduled) -> Result<(), Trouble> {
    let mid = scheduled.message.mid.to_string();
    // The time in a scheduled message's ID is when it is due.
    let at_ms = scheduled.message.mid.unix_ms();
    let text = &scheduled.content.text;

    // `name` is that of the room, or of a direct message's recipient. It is empty if the user can
    // no longer see the room.
    let is_direct = scheduled.content.to.is_some();
    let prefix = if is_direct { "@" } else { "" };
    let room = format!("{prefix}{}", scheduled.name);
    let object = json!({
        "mid": mid,
        "room": room,
        "at": rfc3339(at_ms),
        "text": text,
        "failed": scheduled.failure.map(NotSent::code),
    });

    let room = if room.is_empty() { "a room that you can no longer read" } else { &room };
    let failure = match scheduled.failure {
        Some(reason) => format!(" (not sent: {})", reason.text()),
        None => String::new(),
    };
    context.out.print(&object, |_| {
        one_line(&format!("{mid} {} {room}{failure}: {text}", format_time(at_ms)))
    })
}

#[cfg(test)]
mod tests {
    use super::When;

    #[test]
    fn time_needs_an_offset_or_a_unit() {
        assert_eq!(When::parse("90s"), Ok(When::After(90_000)));
        assert_eq!(When::parse("2h"), Ok(When::After(7_200_000)));
        assert_eq!(When::parse("1970-01-01T01:00:01+01:00"), Ok(When::At(1000)));
        for text in ["90", "2030-01-31T09:00:00", "tomorrow", "-5s"] {
            assert!(When::parse(text).is_err(), "{text}");
        }
    }
}
