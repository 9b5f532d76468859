//! Listing imported identities and assigning them to accounts. `chat/rooms/imported.rs` derives what
//! an assignment grants.

use serde::{Deserialize, Serialize};

use super::census::LIST_ENTRIES_MAX;
use crate::chat::features::fixed_texts;
use crate::chat::features::{
    CommitContext, Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, cost,
};
use crate::chat::register_kinds::ASSIGNMENT;
use crate::chat::rooms::Rooms;
pub use crate::chat::rooms::imported::IdentityProfile;
use crate::chat::rooms::rules::{Door, RoomRules};
use crate::chat::sessions::delivery::lists::ListEntry;
use crate::text;
use crate::types::event::Merge;
use crate::types::id::{AccountId, RoomId};
use crate::wire::session::{Item, Why};

/// The maximum number of identities that one account can hold.
pub const HELD_MAX: usize = 64;
/// The size of a list entry in bytes, excluding its strings.
const ENTRY_BYTES: usize = 64;

/// Lists imported identities for the cluster's owner, up to [`LIST_ENTRIES_MAX`] at a time. Answered
/// by [`IdentityList`] chunks, then `Done`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ListIdentities {
    /// Continues after this identity; 0 starts at the beginning.
    pub after: AccountId,
}

impl ListIdentities {
    /// Creates the request.
    pub const fn new(after: AccountId) -> Self {
        Self { after }
    }
}

/// Assigns an identity to an account, in place of any earlier one. Only the cluster's owner can do this.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct AssignIdentity {
    /// The identity.
    pub identity: AccountId,
    /// Its new holder, or `None` for nobody.
    pub account: Option<AccountId>,
}

impl AssignIdentity {
    /// Creates the request.
    pub const fn new(identity: AccountId, account: Option<AccountId>) -> Self {
        Self { identity, account }
    }
}

/// One chunk of the list, sorted by ID.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct IdentityList {
    /// The identities.
    pub identities: Vec<ImportedIdentity>,
}

/// An identity in the list.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ImportedIdentity {
    /// Its placeholder account, which is the author of its messages.
    pub id: AccountId,
    /// Who it was in the other chat.
    pub profile: IdentityProfile,
    /// The account that holds it, and that account's name.
    pub holder: Option<(AccountId, String)>,
    /// How many public rooms it is in.
    pub public_rooms: u32,
    /// How many private rooms and direct conversations it is in.
    pub private_rooms: u32,
}

/// The identities whose messages are the recipient's own. Sent to an account's followers once the
/// cluster has assigned any.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OwnIdentities {
    /// Their placeholder accounts.
    pub identities: Vec<AccountId>,
}

impl Feature for ListIdentities {
    const EFFECT: Effect = Effect::Reads;
}

impl Feature for AssignIdentity {
    const EFFECT: Effect = Effect::Changes;
}

impl Tell for IdentityList {}

impl Tell for OwnIdentities {}

impl OwnIdentities {
    pub(crate) fn of(rooms: &Rooms, account: AccountId) -> Option<Self> {
        rooms.features(ASSIGNMENT, RoomId::cluster()).next()?;
        Some(Self { identities: rooms.identities_of(account).collect() })
    }
}

impl ImportedIdentity {
    fn of(rooms: &Rooms, id: AccountId) -> Option<Self> {
        let holder = rooms.identity_holder(id).map(|holder| (holder, rooms.display_name(holder)));
        let mut listed = Self { id, profile: rooms.identity(id)?, holder, ..Self::default() };
        for room in rooms.identity_rooms(id) {
            match RoomRules::of(rooms, room).door {
                Door::Open => listed.public_rooms += 1,
                Door::Invited => listed.private_rooms += 1,
            }
        }
        Some(listed)
    }
}

impl ListEntry for ImportedIdentity {
    fn bytes(&self) -> usize {
        let IdentityProfile { name, source, source_id, .. } = &self.profile;
        let holder = self.holder.as_ref().map_or(0, |(_, nick)| nick.len());
        ENTRY_BYTES + name.len() + source.len() + source_id.len() + holder
    }
}

impl FeatureHandler for ListIdentities {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.require_owner()?;
        if !context.pay_list(LIST_ENTRIES_MAX) {
            return Ok(());
        }
        let rooms = context.rooms();
        let all = rooms.identities_after(self.after);
        let page = all.filter_map(|id| ImportedIdentity::of(rooms, id)).take(LIST_ENTRIES_MAX);
        let page = Vec::from_iter(page);
        context
            .answer_list(page, |identities, _| Item::Fact(IdentityList { identities }.to_fact()));
        context.done();
        Ok(())
    }
}

impl FeatureHandler for AssignIdentity {
    fn cost(&self) -> u64 {
        cost::WRITE
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        context.require_owner()?;
        let rooms = context.rooms();
        if rooms.identity(self.identity).is_none() {
            return Err((
                Why::NoSuchPerson,
                text!("no-such-identity", "there is no such imported identity"),
            ));
        }
        let is_unchanged = rooms.identity_holder(self.identity) == self.account;
        if is_unchanged && context.is_caught_up() {
            context.done();
            return Ok(());
        }
        if let Some(account) = self.account {
            let Some(nick) = rooms.nick(account) else {
                return Err((
                    Why::NoSuchPerson,
                    text!("no-such-account", "there is no such account"),
                ));
            };
            rooms.require_account(account)?;
            if !is_unchanged && rooms.identities_of(account).count() >= HELD_MAX {
                let reason = text!(
                    "limit-identities",
                    "{nick} has reached the limit of {max} imported identities",
                    nick,
                    max = HELD_MAX
                );
                return Err((Why::Full, reason));
            }
        }
        let about = self.identity.bits();
        context.change(ASSIGNMENT, RoomId::cluster(), about, Merge::Last, &self.account)?;
        context.rerun_when_settled();
        Ok(())
    }
}

/// Shows an identity's rooms to its new holder, and closes the private ones for the previous one.
pub(crate) fn assigned(context: &mut CommitContext<'_>) {
    let identity = context.subject();
    for room in Vec::from_iter(context.rooms().identity_rooms(identity)) {
        context.members_changed(room);
        let reason = fixed_texts::CLOSED_IDENTITY_LOST;
        context.evict_unauthorized(room, context.change.nick.clone(), reason);
    }
    if let Some(holder) = context.rooms().identity_holder(identity) {
        context.changed_everywhere(holder);
    }
    // The event does not say who held it before on this server.
    context.changed_for_all_devices();
}

/// Shows a room to the holders of the identities that an import has added to it.
pub(crate) fn members_imported(context: &mut CommitContext<'_>) {
    let room = context.event.room;
    context.members_changed(room);
    Vec::from_iter(context.rooms().members(room))
        .into_iter()
        .for_each(|who| context.changed_for(who));
}
