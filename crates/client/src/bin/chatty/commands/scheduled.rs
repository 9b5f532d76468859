//! `send --at` and `scheduled`.

use chatty_client::sanitize::{one_line, rfc3339};
use chatty_client::{Chat, Mid, NotSent, Target};
use chatty_view::commands::moderation::parse_duration_ms;
use serde_json::json;

use super::send::{read_text, resolve_extras};
use crate::Trouble;
use crate::args::Answers;
use crate::args::ExtrasArgs;
use crate::commands::run::CommandContext;
use crate::output::clock::format_time;
use crate::output::printer::note;

use crate::output::printer;

/// When to send a message, in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    At(u64),
    After(u64),
}

impl When {
    pub fn parse(text: &str) -> Result<Self, String> {
        let seconds = text.strip_suffix('s').and_then(|count| count.parse::<u64>().ok());
        let duration =
            seconds.map(|count| count.saturating_mul(1000)).or_else(|| parse_duration_ms(text));
        let time = || {
            Some(Self::At(
                u64::try_from(text.parse::<jiff::Timestamp>().ok()?.as_millisecond()).unwrap_or(0),
            ))
        };
        let advice = "give a time with its offset, such as 2030-01-31T09:00:00+01:00, or a duration such as 90s, 30m, 2h or 7d";
        duration.map(Self::After).or_else(time).ok_or_else(|| advice.into())
    }
}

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
        When::At(ms) => ms,
        When::After(ms) => chat.clock_ms().await?.saturating_add(ms),
    };
    let mid = chat.schedule(to, &text, &extras, at_ms).await?.mid.to_string();
    if let Ok(Some(warning)) = chat.schedule_warning(at_ms).await {
        note(&warning);
    }
    let object = json!({ "type": "scheduled", "mid": mid, "at": rfc3339(at_ms) });
    context.out.print(&object, |_| format!("scheduled for {} as {mid}", format_time(at_ms)))
}

/// After a change of how the user logs in, which ends what they had scheduled.
pub async fn warn_if_any_wait(chat: &Chat) {
    let Ok(all) = chat.scheduled().await else { return };
    if !all.is_empty() {
        note(
            "Your scheduled messages will not be sent. `chatty scheduled` lists them, so that you can schedule them again.",
        );
    }
}

pub async fn run(context: &CommandContext, cancel: Option<Mid>) -> Result<(), Trouble> {
    let chat = context.connect(Answers::Anywhere).await?;
    let all = chat.scheduled().await?;
    if let Some(mid) = cancel {
        let found = all.iter().find(|scheduled| scheduled.message.mid == mid);
        let found = found
            .ok_or_else(|| Trouble::Say("no such message waits; it may have been sent".into()))?;
        let is_confirmed = chat.cancel_scheduled(found).await?;
        let text = if is_confirmed {
            "Cancelled."
        } else {
            "Cancelled, but a server doesn't know yet, so it may still go out."
        };
        return context
            .out
            .print(&json!({ "type": "cancelled", "confirmed": is_confirmed }), |_| text.into());
    }

    if all.is_empty() {
        printer::note("You have no scheduled messages.");
    }

    all.iter().try_for_each(|scheduled| {
        let mid = scheduled.message.mid.to_string();
        let at_ms = scheduled.message.mid.unix_ms();
        let text = &scheduled.content.text;
        let room = format!("{}{}", if scheduled.content.to.is_some() { "@" } else { "" }, scheduled.name);
        let object = json!({ "mid": mid, "room": room, "at": rfc3339(at_ms), "text": text, "failed": scheduled.failure.map(NotSent::code) });
        let room = if room.is_empty() { "a room that you can no longer read" } else { &room };
        let failure = scheduled.failure.map(|reason| format!(" (not sent: {})", reason.text())).unwrap_or_default();
        context.out.print(&object, |_| one_line(&format!("{mid} {} {room}{failure}: {text}", format_time(at_ms))))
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
