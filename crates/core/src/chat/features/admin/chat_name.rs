//! Handles the requests that set and read the chat's name, which clients and invitations show.
//!
//! The owner and administrators can set the name. Users receive it in a [`ChatInfo`], which also
//! says whether they own the chat and whether they can invite people.

use chatty_protocol::features::admin::chat_name::ChatInfoFields;
pub use chatty_protocol::features::admin::chat_name::{
    CHAT_NAME_CHARS_MAX, ChatInfo, GetChatInfo, SetChatName,
};

use super::owner::cluster_role;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers;
use crate::chat::state::ReplicatedState;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::event::Rank;
use crate::types::id::AccountId;
use crate::types::strings::invisible::visible_label;
use crate::types::translatable::Text;
use crate::wire::session::ErrorReason;

/// The chat's name, and what this user may do in the chat.
pub(crate) fn chat_info(state: &ReplicatedState, user: AccountId) -> ChatInfo {
    // The owner has the rank of the cluster's founder.
    let is_owner = cluster_role(state, user) == Rank::Founder;
    ChatInfoFields {
        name: name(state),
        is_owner,
        can_invite: ChatRank::of(state, user) >= ChatRank::Inviter,
    }
    .build()
}

/// The chat's name, if it has one. Storing an empty name removes it.
pub(crate) fn name(state: &ReplicatedState) -> Option<String> {
    state.get(registers::chat_name()).filter(|name| !name.is_empty()).map(str::to_owned)
}

/// Converts a name to its stored form: one line, with single spaces between its words. Fails if
/// the name has invisible characters or is too long.
fn normalize(name: &str) -> Result<String, Text> {
    let Some(name) = visible_label(name) else {
        return Err(text!(
            "chat-name-invisible",
            "The chat's name can't contain control or invisible characters."
        ));
    };
    if name.chars().count() > CHAT_NAME_CHARS_MAX {
        return Err(text!(
            "chat-name-too-long",
            "The chat's name can have at most {max} characters.",
            max = CHAT_NAME_CHARS_MAX
        ));
    }
    Ok(name)
}

impl FeatureHandler for SetChatName {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Administrator),
        Audit::One(&[AuditAction::ChatRenamed]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.name)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let name = normalize(&self.name).map_err(|error| (ErrorReason::Invalid, error))?;
        context.change(registers::chat_name(), &name.as_str())?;
        context.done();
        Ok(())
    }
}

impl FeatureHandler for GetChatInfo {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.respond::<Self>(&chat_info(context.state(), context.account()));
        Ok(())
    }
}
