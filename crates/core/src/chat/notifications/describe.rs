//! What a push or an email says about a message.

use super::Context;
use crate::chat::features::profiles::profile::user_profile;
use crate::chat::features::room::group::group_members;
use crate::types::content::Kind;
use crate::types::event::{Body, Event};
use crate::types::id::AccountId;
use crate::types::message_style::Manner;
use crate::types::summary::{Title, labelled_name, shorten};
use crate::types::translatable::Text;

/// A push has little space, and a group can have many long names.
const TITLE_CHARS_MAX: usize = 80;

pub(super) struct Description {
    pub(super) author: Text,
    /// The room's name, or the other members of a group conversation. `None` for a direct message.
    pub(super) room: Option<String>,
    pub(super) summary: Text,
}

/// Describes a message for `reader`. `chars_max` limits the summary of its content.
pub(super) fn describe(
    context: &Context<'_>,
    now_ms: u64,
    reader: AccountId,
    event: &Event,
    chars_max: usize,
) -> Option<Description> {
    let state = context.state;
    let name_of = |account| user_profile(state, context.presence, now_ms, account).label();
    let name = match event.body()? {
        Body::Msg(message) if event.actor.is_webhook() => message.nick,
        _ => name_of(event.actor),
    };

    let mut summary = event.summary(chars_max)?;
    // An action (`/me`) is a sentence that starts with its author's name.
    if event.trailing_fields().manner == Manner::Done && event.message_kind() == Kind::Text {
        summary = format!("{name} {summary}").into();
    }

    let title = if event.room.is_conversation() {
        let others =
            group_members(state, event.room, reader).into_iter().flat_map(|group| group.others);
        Some(Title::Group(others.map(|(account, _)| name_of(account)).collect()))
    } else {
        state.name(event.room).map(Title::Room)
    };
    Some(Description {
        author: labelled_name(event.actor, &name, state.is_external(event.actor)),
        room: title.map(|title| shorten(title.text().into(), TITLE_CHARS_MAX)),
        summary,
    })
}
