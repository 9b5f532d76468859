//! Words the warnings for a change that affects a user on whom paging depends: they are on call, or
//! have created a paging webhook. As with the shell's commands, the change still takes effect.

use chatty_protocol::features::room::paging::{PagingProblem, PagingWebhook};
use chatty_protocol::types::strings::name::fold;

use super::is_in_room;
use crate::requests::paging::{Departure, DepartureKind};
use crate::tr;

/// The warnings about a departure, without duplicates. `my_nick` is the user's own nickname.
pub(crate) fn about(
    departure: &Departure,
    webhooks: &[PagingWebhook],
    my_nick: &str,
) -> Vec<String> {
    let nick = departure.nick.trim_start_matches('@');
    let is_that_user = |other: &str| fold(other) == fold(nick);
    let ends_pages = departure.kind != DepartureKind::ReadOnly;
    let pauses_webhooks = departure.kind != DepartureKind::Leaving;

    let mut warnings = Vec::new();
    for webhook in webhooks {
        if departure.room.as_deref().is_some_and(|room| !is_in_room(webhook, room)) {
            continue;
        }

        let mut team = webhook.members.iter().chain(&webhook.fallback_members);
        if ends_pages
            && team.any(|member| is_that_user(&member.nick))
            && let Some(room) = &webhook.room
        {
            let warning = if is_that_user(my_nick) {
                tr!(
                    "paging-warn-you",
                    "You are on call in {room}. Its pages reach you only while you are a member of it.",
                    room
                )
            } else {
                tr!(
                    "paging-warn-on-call",
                    "{nick} is on call in {room}. Its pages reach them only while they are an active member of it.",
                    nick,
                    room
                )
            };
            if !warnings.contains(&warning) {
                warnings.push(warning);
            }
        }

        let is_revoked = webhook.problem == Some(PagingProblem::Revoked);
        if pauses_webhooks && is_that_user(&webhook.creator) && !is_revoked {
            warnings.push(tr!(
                "paging-warn-creator",
                "{nick} created the webhook {id}, which pages @{group}. It is paused while they can't post, so create a new one.",
                nick,
                id = webhook.id,
                group = webhook.group
            ));
        }
    }

    // Anyone who can post in a room can have acknowledged its alerts, whether or not they are on call.
    if departure.kind == DepartureKind::Erasure && !webhooks.is_empty() {
        warnings.push(tr!(
            "paging-warn-reopens",
            "Unresolved alerts that only {nick} has acknowledged will reopen, and can page again.",
            nick
        ));
    }
    warnings
}
