//! Describes a message for a push or an email: who sent it, where, and what it says.

use super::Context;
use crate::chat::features::profiles::profile::user_profile;
use crate::chat::features::room::group::group_members;
use crate::types::content::Kind;
use crate::types::event::{Body, Event};
use crate::types::id::AccountId;
use crate::types::message_style::Manner;
use crate::types::summary::{Title, labelled_name, shorten};
use crate::types::translatable::Text;

/// The maximum length of [`Description::room`]. A push has little space, and a group conversation
/// can have many members with long names.
const TITLE_CHARS_MAX: usize = 80;

/// What a push or an email says about one message.
pub(super) struct Description {
    /// The author's name, with a label such as "(bot)" if they are not an ordinary user.
    pub(super) author: Text,
    /// The room's name, or the other members of a group conversation. `None` for a direct message.
    pub(super) room: Option<String>,
    /// The message's content, shortened.
    pub(super) summary: Text,
}

/// Describes a message for `reader`. `chars_max` limits the summary of its content. Returns `None`
/// if the event can't be read as a message.
pub(super) fn describe(
    context: &Context<'_>,
    now_ms: u64,
    reader: AccountId,
    event: &Event,
    chars_max: usize,
) -> Option<Description> {
    let state = context.state;
    let name_of = |account| user_profile(state, context.presence, now_ms, account).label();
    let author_name = match event.body()? {
        // A webhook has no profile. Its name comes with each message.
        Body::Msg(message) if event.actor.is_webhook() => message.nick,
        _ => name_of(event.actor),
    };

    let mut summary = event.summary(chars_max)?;
    // An action (`/me`) is a sentence that starts with its author's name.
    let is_action = event.trailing_fields().manner == Manner::Done;
    if is_action && event.message_kind() == Kind::Text {
        summary = format!("{author_name} {summary}").into();
    }

    // A group conversation is titled with its other members. A direct message has no title.
    let is_group = event.room.is_conversation();
    let title = if is_group {
        let others =
            group_members(state, event.room, reader).into_iter().flat_map(|group| group.others);
        Some(Title::Group(others.map(|(account, _)| name_of(account)).collect()))
    } else {
        state.name(event.room).map(Title::Room)
    };
    Some(Description {
        author: labelled_name(event.actor, &author_name, state.is_external(event.actor)),
        room: title.map(|title| shorten(title.text().into(), TITLE_CHARS_MAX)),
        summary,
    })
}
