//! Imported rooms and identities across partitions.

use chatty_core::chat::features::admin::identities::AssignIdentity;
use chatty_core::chat::room_import::{ImportedRoom, ImportedRoomKind, ImportedUser, RoomOutcome};
use chatty_core::id::{AccountId, RoomId};
use chatty_core::session::{Item, Mode};

use super::context::ScenarioContext;
use super::room_access::SHOWN_WITHIN;
use super::visitors::Guest;
use super::{ScenarioResult, ScenarioStop};

/// A chat to import from, with the users `ann` and `bob`.
struct Source(String);

impl Source {
    fn new(stage: &mut ScenarioContext<'_>) -> Self {
        Self(format!("source{}", stage.request_id().0))
    }

    fn users() -> [ImportedUser; 2] {
        ["ann", "bob"].map(|name| ImportedUser::new(name.into(), name.into(), false))
    }

    /// A private room of both users, which `ann` owns.
    fn private_room(&self) -> ImportedRoom {
        let mut room = ImportedRoom::new("C1".into(), ImportedRoomKind::Private, self.0.clone());
        (room.owner, room.members) = (Some("ann".into()), Self::users().into());
        room
    }

    fn assignment(&self, user: &str, to: &Guest) -> AssignIdentity {
        AssignIdentity::new(AccountId::imported(&self.0, user), Some(to.account))
    }

    /// Imports the users and a room at a server.
    fn import(
        &self,
        stage: &mut ScenarioContext<'_>,
        n: usize,
        room: &ImportedRoom,
    ) -> ScenarioResult<(RoomId, RoomOutcome)> {
        let (now, id) = (stage.world.now_of(n), RoomId::imported(&self.0, &room.id));
        let replica = stage.world.servers[n].replica.as_mut().ok_or(ScenarioStop::Inconclusive)?;
        for user in Self::users() {
            replica.import_user(now, &self.0, &user).map_err(|_| ScenarioStop::Inconclusive)?;
        }
        let outcome = replica.import_room(now, &self.0, room);
        let outcome = outcome.map_err(|_| ScenarioStop::Inconclusive)?;
        stage.until(|stage| stage.rooms(n).is_ok_and(|rooms| rooms.name(id).is_some()))?;
        Ok((id, outcome))
    }
}

/// Whether a user can open a room.
fn opens(stage: &mut ScenarioContext<'_>, user: &Guest, name: &str) -> ScenarioResult<bool> {
    Ok(matches!(stage.open_room(user.id, name, Mode::Watch)?, Item::RoomOpened(_)))
}

/// Both sides of a partition import a private room, and assign its owner's identity to different
/// accounts. Afterwards only one of them is in the room.
pub(super) fn an_identity_is_assigned_on_both_sides(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let [owner, first, second] = [stage.guest(a)?, stage.guest(b)?, stage.guest(c)?];
    stage.claim_ownership(&owner)?;
    stage.wait_for_sync(&[a, b, c])?;
    let elsewhere = stage.connect(c);
    stage.attach(elsewhere, None, &owner.token);
    stage.attach_result(elsewhere)?.map_err(|_| ScenarioStop::Inconclusive)?;
    let source = Source::new(stage);

    stage.cut_off(c);
    let (room, _) = source.import(stage, a, &source.private_room())?;
    source.import(stage, c, &source.private_room())?;
    stage.perform(owner.id, &source.assignment("ann", &first))?;
    stage.perform(elsewhere, &source.assignment("ann", &second))?;
    stage.heal();
    stage.wait_for_sync(&[a, b, c])?;

    let holder = stage.rooms(a)?.identity_holder(AccountId::imported(&source.0, "ann"));
    for n in [a, b, c] {
        let rooms = stage.rooms(n)?;
        if holder.is_none() || rooms.members(room).ne(holder) || rooms.founder(room) != holder {
            let server = stage.server_name(n);
            let what = format!("at {server}, an imported room is not its owner's holder's alone");
            return Err(stage.violation(what));
        }
    }
    Ok(())
}

/// A message reaches a server before the correction of a mistaken assignment does. The former
/// holder must not receive it.
pub(super) fn a_message_overtakes_a_reassignment(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let [owner, mistaken, writer] = [stage.guest(a)?, stage.guest(b)?, stage.guest(c)?];
    stage.claim_ownership(&owner)?;
    let source = Source::new(stage);
    source.import(stage, a, &source.private_room())?;
    stage.wait_for_sync(&[a, b, c])?;
    stage.perform(owner.id, &source.assignment("ann", &writer))?;
    stage.perform(owner.id, &source.assignment("bob", &mistaken))?;
    stage.wait_for_sync(&[a, b, c])?;
    if !opens(stage, &mistaken, &source.0)? {
        return Err(ScenarioStop::Inconclusive);
    }
    // Unlike a cut, this also keeps the third server from passing the correction on.
    stage.stall(&[(b, Some(a))]);
    let correction = stage.perform(owner.id, &source.assignment("bob", &owner))?;
    stage.wait_for_events(c, correction)?;
    let sent = stage.send_secret(writer.id, &source.0)?;
    stage.wait_for_events(b, sent)?;
    stage.advance(SHOWN_WITHIN)?;
    stage.stall(&[]);
    stage.wait_for_events(b, correction)?;
    stage.advance(SHOWN_WITHIN)?;
    stage.expect_secret_not_received(&mistaken, correction)
}

/// An export has a private room whose name is taken and whose owner had left it, and a later export
/// has a private room that used to be public. Nobody but members gets to read either.
pub(super) fn private_rooms_are_imported(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let (owner, departed) = (stage.guest(a)?, stage.guest(b)?);
    stage.claim_ownership(&owner)?;
    let (_, taken) = stage.create_room(&owner)?;
    stage.wait_for_sync(&[a, b])?;
    let source = Source::new(stage);
    let mut private = source.private_room();
    private.name.clone_from(&taken);
    private.members.retain(|member| member.id != "ann");
    let (room, outcome) = source.import(stage, b, &private)?;
    let mut closed = ImportedRoom::new("C2".into(), ImportedRoomKind::Public, source.0.clone());
    source.import(stage, b, &closed)?;
    stage.wait_for_sync(&[a, b])?;
    stage.perform(owner.id, &source.assignment("ann", &departed))?;
    stage.wait_for_sync(&[a, b])?;
    closed.kind = ImportedRoomKind::Private;
    let (_, again) = source.import(stage, a, &closed)?;

    let name = stage.rooms(b)?.name(room).unwrap_or_default().to_owned();
    let problems = [
        (outcome == RoomOutcome::Created(taken), "took a public room's name"),
        (opens(stage, &departed, &name)?, "can be read by a user who had left it"),
        (opens(stage, &owner, &name)?, "can be read by the cluster's owner"),
        (!matches!(again, RoomOutcome::Skipped(_)), "is imported into a public room"),
    ];
    match problems.into_iter().find(|(is_wrong, _)| *is_wrong) {
        Some((_, problem)) => Err(stage.violation(format!("an imported private room {problem}"))),
        None => Ok(()),
    }
}
