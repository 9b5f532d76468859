//! The chat's name. The owner sets it, and front ends and invitations show it.

use serde::{Deserialize, Serialize};

use super::kept::CHAT_NAME;
use super::owner::office;
use super::{After, Ask, Effect, Feature, Refusal, Tell, Text, Turn, cost};
use crate::chat::rooms::Rooms;
use crate::types::event::{Merge, Rank};
use crate::types::id::{AccountId, RoomId};
use crate::types::visible::{changes_neighbours, is_invisible};
use crate::wire::session::{Item, Why};

/// The most characters in the chat's name.
pub const CHAT_NAME_CHARS_MAX: usize = 64;

/// Sets the chat's name. Only the owner can.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetChatName {
    /// The new name. An empty one removes it.
    pub name: String,
}

/// Asks for [`ChatInfo`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetChatInfo {}

/// The chat as one user sees it. Once the cluster has an owner, sessions that follow their account also receive this
/// without asking: at the start and after each change.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ChatInfo {
    /// The chat's name, if it has one.
    pub name: Option<String>,
    /// Whether the user is the owner.
    pub is_owner: bool,
    /// Whether the user can invite people who have no account.
    pub can_invite: bool,
}

impl Feature for SetChatName {
    const EFFECT: Effect = Effect::Changes;
}

impl Feature for GetChatInfo {
    const EFFECT: Effect = Effect::Reads;
}

impl Tell for ChatInfo {}

impl ChatInfo {
    pub(crate) fn of(rooms: &Rooms, user: AccountId) -> Self {
        let role = office(rooms, user);
        Self { name: name(rooms), is_owner: role == Rank::Founder, can_invite: role >= Rank::Op }
    }
}

/// The chat's name, if it has one.
pub(crate) fn name(rooms: &Rooms) -> Option<String> {
    let (value, _) = rooms.feature(CHAT_NAME, RoomId::cluster(), 0)?;
    postcard::from_bytes::<String>(value).ok().filter(|name| !name.is_empty())
}

/// The name as it is stored: on one line, with single spaces between its words.
fn normalize(name: &str) -> Result<String, String> {
    let name = name.split_whitespace().collect::<Vec<_>>().join(" ");
    if name.chars().count() > CHAT_NAME_CHARS_MAX {
        return Err(format!("The chat's name can have at most {CHAT_NAME_CHARS_MAX} characters."));
    }
    // Joiners and variation selectors are allowed: emoji and some scripts need them.
    let has_control = name.chars().any(|c| c.is_control() || changes_neighbours(c));
    if has_control || !name.is_empty() && name.chars().all(is_invisible) {
        return Err("The chat's name can't contain control or invisible characters.".into());
    }
    Ok(name)
}

impl Ask for SetChatName {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn texts(&self) -> Vec<Text<'_>> {
        vec![Text::name(&self.name)]
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.must_own()?;
        let name = normalize(&self.name).map_err(|why| (Why::Invalid, why))?;
        turn.change(CHAT_NAME, RoomId::cluster(), 0, Merge::Last, &name)?;
        turn.done();
        Ok(())
    }
}

impl Ask for GetChatInfo {
    fn cost(&self) -> u64 {
        cost::LOOK
    }

    fn carry_out(&self, turn: &mut Turn<'_>) -> Result<(), Refusal> {
        turn.answer(Item::Fact(ChatInfo::of(turn.rooms(), turn.account()).fact()));
        turn.done();
        Ok(())
    }
}

/// Sends the new name to everyone who is connected.
pub(super) fn changed(after: &mut After<'_>) {
    after.changed_for_all_devices();
}
