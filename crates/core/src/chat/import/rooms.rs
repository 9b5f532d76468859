//! Writes the rooms of an import, as present-time events in this server's own log. It also works
//! out what an import of users and rooms would do, for a dry run.
//!
//! Each call writes only what is missing, so an import can be repeated or resumed on any server. A
//! room's creation is written last: wherever the room exists, it is complete. `state/imported.rs`
//! derives the effects.
//!
//! The *source* is the name of the other chat. The IDs of imported rooms and users are derived from
//! it and from their IDs there. An *identity* stands for a user of that chat. `users.rs` writes
//! those.

use std::collections::BTreeSet;

use chatty_protocol::features::room::policy::{Door, RoomRules};
use serde::{Deserialize, Serialize};

use crate::bugs::bug;
use crate::chat::author::Author;
use crate::chat::features::room::group::name_of;
pub use crate::chat::import::users::ImportedUser;
pub(crate) use crate::chat::import::users::import_user;
use crate::chat::registers::{IMPORTED_DIRECT, TypedKey};
use crate::chat::state::{Naming, imported_direct};
use crate::chat::{Chat, registers};
use crate::node::{Node, Unwritable};
use crate::types::event::{Body, RoomCreate};
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::strings::name::{check_direction, composed, fold};
use crate::types::time::{Hlc, Now};
use crate::types::{first_sixteen, to_bytes};
use crate::wire::session::{ROOM_CHARS_MAX, TOPIC_BYTES_MAX, validate_nick, validate_room};

/// The maximum number of imported identities. Each takes about 500 bytes of memory on every server.
pub const IDENTITIES_MAX: usize = 100_000;
/// The maximum number of memberships of all identities. Each takes about 150 bytes of memory.
pub const MEMBERSHIPS_MAX: usize = 1_000_000;
/// The maximum number of members in one event.
const MEMBERS_PER_EVENT: usize = 1000;
/// An import pauses while this many of the server's events are not yet durable and replicated.
const PENDING_EVENTS_MAX: u64 = 1024;
/// The maximum number of suffixes tried for a room whose own name can't be used.
const SUFFIXES_MAX: u8 = 100;
/// Separates the signatures that give suffixes from all others that are made with the token key.
const SUFFIX_CONTEXT: &str = "chatty 1 suffixes of imported rooms";
/// The author of the registers that an import writes for a room. It is also the creator of a room
/// whose owner is unknown or had left it.
const NOBODY: AccountId = AccountId::new(0);

/// Who could read a room in the other chat. Import rooms in this order, so that public ones get the
/// first pick of names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum ImportedRoomKind {
    /// Everyone.
    Public,
    /// Its members.
    Private,
    /// Its members. It becomes a private room that clients present as direct messages.
    Direct,
}

/// A room of another chat.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ImportedRoom {
    /// Its ID in the other chat.
    pub id: String,
    /// Who could read it.
    pub kind: ImportedRoomKind,
    /// Its name. It is ignored for a direct conversation.
    pub name: String,
    /// Its topic, which is shortened if necessary.
    pub topic: String,
    /// The ID of its owner, who counts only if they are among the members.
    pub owner: Option<String>,
    /// Its members. Their names are needed only for a direct conversation.
    pub members: Vec<ImportedUser>,
}

impl ImportedRoom {
    /// A room without a topic, an owner or members.
    pub const fn new(id: String, kind: ImportedRoomKind, name: String) -> Self {
        Self { id, kind, name, topic: String::new(), owner: None, members: Vec::new() }
    }
}

/// What importing a room does.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RoomOutcome {
    /// The room is created under this name.
    Created(String),
    /// The room was imported before, and now has this name.
    Exists(String),
    /// The room's messages must not be imported, for this reason.
    Skipped(String),
}

/// Why a user or a room was not imported.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportError {
    /// Earlier writes are still pending. Repeat the call shortly.
    Busy,
    /// The import can't continue, for this reason.
    Refused(String),
}

/// What a dry run would have written so far. It counts towards the limits, and takes up names, for
/// the users and rooms that follow.
#[derive(Clone, Debug, Default)]
pub struct ImportPreview {
    /// The names of the new rooms, folded into the form in which names are compared.
    names: BTreeSet<String>,
    /// The number of new identities.
    identities: usize,
    /// The number of new members, over all rooms.
    memberships: usize,
}

/// What remains to be written for a room.
struct RoomPlan {
    outcome: RoomOutcome,
    /// The members that are not stored yet.
    new_members: Vec<AccountId>,
}

/// Checks the users and rooms of one source, and works out what importing them does. It writes
/// nothing.
pub(crate) struct Importer<'a> {
    pub(crate) chat: &'a Chat,
    pub(crate) node: &'a Node,
    pub(crate) now: Now,
    pub(crate) source: &'a str,
}

impl Importer<'_> {
    /// Returns whether a user is new, which a deleted one is not. A new user is checked, and
    /// counted in `preview`.
    pub(crate) fn preview_user(
        &self,
        user: &ImportedUser,
        preview: &mut ImportPreview,
    ) -> Result<bool, ImportError> {
        let state = &self.chat.state;
        let identity = AccountId::imported(self.source, &user.id);
        if state.identity(identity).is_some() || state.is_account_deleted(identity) {
            return Ok(false);
        }

        let invalid =
            |reason| ImportError::Refused(format!("can't import user {:?}: {reason}", user.id));
        validate_nick(&user.name).map_err(invalid)?;
        preview.identities += 1;
        check_limit(state.identity_count() + preview.identities, IDENTITIES_MAX, "imported users")?;
        Ok(true)
    }

    /// What importing a room would do after the rooms in `preview`.
    pub(crate) fn preview_room(
        &self,
        room: &ImportedRoom,
        preview: &mut ImportPreview,
    ) -> Result<RoomOutcome, ImportError> {
        Ok(self.plan_room(room, preview)?.outcome)
    }

    /// Works out what is missing of a room, and counts that in `preview`.
    fn plan_room(
        &self,
        room: &ImportedRoom,
        preview: &mut ImportPreview,
    ) -> Result<RoomPlan, ImportError> {
        let state = &self.chat.state;
        let id = RoomId::imported(self.source, &room.id);
        let without_members = |outcome| Ok(RoomPlan { outcome, new_members: Vec::new() });
        if state.is_deleted(id) {
            return without_members(RoomOutcome::Skipped("the room was deleted".into()));
        }

        // A private room's messages must not become readable by everyone, unless someone has chosen
        // that by setting the room's join policy here.
        let is_public_here = RoomRules::of(state, id).door == Door::Open;
        let has_chosen_policy = state.has(registers::join_policy(id));
        let is_public_in_export = room.kind == ImportedRoomKind::Public;
        if is_public_here
            && !is_public_in_export
            && !has_chosen_policy
            && !bug!(PrivateImportedInPublic)
        {
            let reason = "the room is private in the export, but was imported as public before; make \
                       it private and import again";
            return without_members(RoomOutcome::Skipped(reason.into()));
        }

        // A room has a stored name once its creation is on disk, and a pending one until then.
        let pending_name = self.chat.sessions.uncommitted.importing.get(&id);
        let outcome = match (state.name(id), pending_name) {
            (None, Some(name)) => return without_members(RoomOutcome::Exists(name.clone())),
            // Anyone could join the room in the other chat, which must not admit them to a room
            // that is private here.
            (Some(name), _) if is_public_in_export && !is_public_here => {
                return without_members(RoomOutcome::Exists(name.into()));
            }
            (Some(name), _) => RoomOutcome::Exists(name.into()),
            (None, None) => RoomOutcome::Created(self.plan_creation(room, id, preview)?),
        };

        let mut new_members: BTreeSet<AccountId> =
            room.members.iter().map(|user| AccountId::imported(self.source, &user.id)).collect();
        for stored in state.imported_members(id).iter() {
            new_members.remove(stored);
        }
        preview.memberships += new_members.len();

        if !new_members.is_empty() {
            let total = state.imported_membership_count() + preview.memberships;
            check_limit(total, MEMBERSHIPS_MAX, "imported room memberships")?;
        }
        Ok(RoomPlan { outcome, new_members: new_members.into_iter().collect() })
    }

    /// Checks that there is space for another room, and returns the name that it gets. The name is
    /// recorded in `preview`.
    fn plan_creation(
        &self,
        room: &ImportedRoom,
        id: RoomId,
        preview: &mut ImportPreview,
    ) -> Result<String, ImportError> {
        let pending_rooms = self.chat.sessions.uncommitted.creating.len() + preview.names.len();
        let max = self.node.config.limits.rooms;
        if self.chat.state.existing_count() + pending_rooms >= max {
            let reason = format!(
                "the import exceeds the limit of {max} rooms; the server operator can raise the limit"
            );
            return Err(ImportError::Refused(reason));
        }

        let free_name = self.candidate_names(room, id).find(|name| self.is_free(name, preview));
        let Some(name) = free_name else {
            let reason = format!("can't import room {:?}: too many rooms have its name", room.id);
            return Err(ImportError::Refused(reason));
        };
        preview.names.insert(fold(&name));
        Ok(name)
    }

    /// The names that a room may get, best first: its own, and then that with various suffixes,
    /// such as `general-48213`.
    ///
    /// A suffix depends on no other room, unlike a counter, so it reveals nothing about private
    /// rooms. A direct conversation always gets a suffix that users can't compute. Otherwise anyone
    /// could learn who talked to whom, by trying to create a room of that name.
    fn candidate_names(&self, room: &ImportedRoom, id: RoomId) -> impl Iterator<Item = String> {
        let is_direct = room.kind == ImportedRoomKind::Direct;
        let wanted = if is_direct {
            let mut names: Vec<_> = room.members.iter().map(|user| user.name.clone()).collect();
            names.sort_unstable();
            // The name that the first group conversation of these users would get.
            name_of(&names, 1)
        } else {
            room.name.clone()
        };

        let wanted = composed(&wanted); // Unicode normalisation
        let unchanged = (!is_direct && is_valid_room_name(&wanted)).then(|| wanted.clone());
        let key = &self.node.config.token_key;
        let suffixed = (0..SUFFIXES_MAX).map(move |attempt| {
            // The suffix is a number from 10,000 to 99,999. Digits are valid in names of either
            // text direction.
            let signature = key.sign(SUFFIX_CONTEXT, &to_bytes(&(id, attempt)));
            let number = 10_000 + signature % 90_000;
            let suffix = format!("-{number}");
            let base: String = wanted.chars().take(ROOM_CHARS_MAX - suffix.len()).collect();
            let name = format!("{base}{suffix}");
            if is_valid_room_name(&name) { name } else { format!("room{suffix}") }
        });
        unchanged.into_iter().chain(suffixed)
    }

    /// Whether a name leads to no room, and is neither reserved nor about to be used.
    fn is_free(&self, name: &str, preview: &ImportPreview) -> bool {
        let state = &self.chat.state;
        let uncommitted = &self.chat.sessions.uncommitted;
        let folded = fold(name);

        // `check_unreserved` refuses a name that a private room has reserved, and `check_name` that
        // of a room that was just deleted. The other three find rooms that are not on disk yet.
        let is_unused = state.find(name).is_none()
            && state.check_unreserved(NOBODY, name, Naming::Implicit).is_ok()
            && self.chat.check_name(self.node, self.now, name).is_ok()
            && !uncommitted.creating.contains(&state.next_id_for(name))
            && !uncommitted.importing.values().any(|pending| fold(pending) == folded)
            && !preview.names.contains(&folded);
        is_unused || bug!(ImportTakesName)
    }
}

fn is_valid_room_name(name: &str) -> bool {
    validate_room(name).is_ok() && check_direction(name).is_ok()
}

/// Refuses the import if `count` exceeds `max`. `label` says what is counted.
fn check_limit(count: usize, max: usize, label: &str) -> Result<(), ImportError> {
    if count <= max {
        return Ok(());
    }
    Err(ImportError::Refused(format!(
        "the import exceeds the limit of {max} {label}; remove some from the export"
    )))
}

/// Cuts a text to at most `bytes_max` bytes, without splitting a character.
pub(crate) fn shortened(text: &str, bytes_max: usize) -> &str {
    &text[..text.floor_char_boundary(bytes_max)]
}

/// Writes what is missing of a room.
pub(crate) fn import_room(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    source: &str,
    room: &ImportedRoom,
) -> Result<RoomOutcome, ImportError> {
    let RoomPlan { outcome, new_members } =
        Importer { chat, node, now, source }.plan_room(room, &mut ImportPreview::default())?;
    let id = RoomId::imported(source, &room.id);

    // A register marks a room as a direct conversation. Until every server supports that register,
    // the room stays an ordinary private room.
    let needs_direct_mark = room.kind == ImportedRoomKind::Direct
        && !matches!(outcome, RoomOutcome::Skipped(_))
        && !imported_direct::is_marked(&chat.state, id)
        && node.check_feature(IMPORTED_DIRECT).is_ok();
    if needs_direct_mark || !new_members.is_empty() || matches!(outcome, RoomOutcome::Created(_)) {
        check_ready(node)?;
    }

    // Each chunk has a register of its own, which is identified by the chunk's hash.
    for chunk in new_members.chunks(MEMBERS_PER_EVENT) {
        let hash = first_sixteen(&blake3::hash(&to_bytes(&chunk)));
        let register = registers::imported_members(id, hash);
        write_register(chat, node, now, NOBODY, register, &chunk.to_vec())?;
    }

    if needs_direct_mark {
        write_register(chat, node, now, NOBODY, registers::imported_direct(id), &true)?;
    }

    if let RoomOutcome::Created(name) = &outcome {
        create_room(chat, node, now, source, room, id, name)?;
    }
    Ok(outcome)
}

/// Writes a new room's visibility and topic, and then its creation.
fn create_room(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    source: &str,
    room: &ImportedRoom,
    id: RoomId,
    name: &str,
) -> Result<(), ImportError> {
    let is_public = room.kind == ImportedRoomKind::Public;
    write_register(chat, node, now, NOBODY, registers::imported_public(id), &is_public)?;
    if !room.topic.is_empty() {
        let topic = shortened(&room.topic, TOPIC_BYTES_MAX);
        write_register(chat, node, now, NOBODY, registers::imported_topic(id), &topic)?;
    }

    // A room's creator can join it, so an owner who had left it must not become its creator.
    let is_member = |owner: &&String| {
        room.members.iter().any(|member| member.id == **owner) || bug!(DepartedOwnerReads)
    };
    let owner = room.owner.as_ref().filter(is_member);
    let creator = owner.map_or(NOBODY, |owner| AccountId::imported(source, owner));

    let mid = Mid::at(now.wall_ms, node.rng.bits128());
    let creation = Body::RoomCreate(RoomCreate { name: name.to_owned() });
    node.append(now, Hlc::default(), (id, creator, mid), &creation)
        .map_err(|reason| ImportError::Refused(reason.into()))?;
    chat.sessions.uncommitted.creating.insert(id);
    chat.sessions.uncommitted.importing.insert(id, name.to_owned());
    Ok(())
}

/// Returns [`ImportError::Busy`] while this server's disk or the other servers don't keep up with
/// its writes. Any other obstacle is reported by the write itself.
pub(crate) fn check_ready(node: &Node) -> Result<(), ImportError> {
    let own_log = node.own_log();
    let broadcast = &node.broadcast;

    let replicated_seq = broadcast.replicated_upto(own_log);
    let has_too_many_pending =
        broadcast.next_seq().saturating_sub(replicated_seq) > PENDING_EVENTS_MAX;
    match node.writable() {
        Err(Unwritable::Behind) => Err(ImportError::Busy),
        Ok(()) if has_too_many_pending => Err(ImportError::Busy),
        _ => Ok(()),
    }
}

/// Writes a register in the name of `actor`.
pub(crate) fn write_register<V: Serialize>(
    chat: &mut Chat,
    node: &mut Node,
    now: Now,
    actor: AccountId,
    register: TypedKey<V>,
    value: &V,
) -> Result<(), ImportError> {
    let by = Author::without_session(actor);
    match chat.write_change(node, now, by, register, value) {
        Ok(_) => Ok(()),
        Err(_) if node.writable() == Err(Unwritable::Behind) => Err(ImportError::Busy),
        Err((_, reason)) => Err(ImportError::Refused(reason.into())),
    }
}
