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
    fn new(context: &mut ScenarioContext<'_>) -> Self {
        Self(format!("source{}", context.request_id().0))
    }

    fn users() -> [ImportedUser; 2] {
        ["ann", "bob"].map(|name| ImportedUser::new(name.into(), name.into(), false))
    }

    /// A private room of both users, which `ann` owns.
    fn private_room(&self) -> ImportedRoom {
        let mut room = ImportedRoom::new("C1".into(), ImportedRoomKind::Private, self.0.clone());
        room.owner = Some("ann".into());
        room.members = Self::users().into();
        room
    }

    fn assignment(&self, user: &str, to: &Guest) -> AssignIdentity {
        AssignIdentity::new(AccountId::imported(&self.0, user), Some(to.account))
    }

    /// Imports the users and a room at a server.
    fn import(
        &self,
        context: &mut ScenarioContext<'_>,
        n: usize,
        room: &ImportedRoom,
    ) -> ScenarioResult<(RoomId, RoomOutcome)> {
        let now = context.world.now_of(n);
        let id = RoomId::imported(&self.0, &room.id);
        let replica =
            context.world.servers[n].replica.as_mut().ok_or(ScenarioStop::Inconclusive)?;
        for user in Self::users() {
            replica.import_user(now, &self.0, &user).map_err(|_| ScenarioStop::Inconclusive)?;
        }

        let outcome = replica.import_room(now, &self.0, room);
        let outcome = outcome.map_err(|_| ScenarioStop::Inconclusive)?;
        context.until(|context| context.state(n).is_ok_and(|state| state.name(id).is_some()))?;
        Ok((id, outcome))
    }
}

/// Whether a user can open a room.
fn opens(context: &mut ScenarioContext<'_>, user: &Guest, name: &str) -> ScenarioResult<bool> {
    Ok(matches!(context.open_room(user.id, name, Mode::Watch)?, Item::RoomOpened(_)))
}

/// Both sides of a partition import a private room, and assign its owner's identity to different
/// accounts. Afterwards only one of them is in the room.
pub(super) fn an_identity_is_assigned_on_both_sides(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let [owner, first, second] = [context.guest(a)?, context.guest(b)?, context.guest(c)?];
    context.claim_ownership(&owner)?;
    context.wait_for_sync(&[a, b, c])?;
    let elsewhere = context.connect(c);
    context.attach(elsewhere, None, &owner.token);
    context.attach_result(elsewhere)?.map_err(|_| ScenarioStop::Inconclusive)?;
    let source = Source::new(context);

    context.cut_off(c);
    let (room, _) = source.import(context, a, &source.private_room())?;
    source.import(context, c, &source.private_room())?;
    context.perform(owner.id, &source.assignment("ann", &first))?;
    context.perform(elsewhere, &source.assignment("ann", &second))?;
    context.heal();
    context.wait_for_sync(&[a, b, c])?;

    let holder = context.state(a)?.identity_holder(AccountId::imported(&source.0, "ann"));
    for n in [a, b, c] {
        let state = context.state(n)?;
        if holder.is_none() || state.members(room).ne(holder) || state.founder(room) != holder {
            let server = context.server_name(n);
            let what = format!("at {server}, an imported room is not its owner's holder's alone");
            return Err(context.violation(what));
        }
    }
    Ok(())
}

/// A message reaches a server before the correction of a mistaken assignment does. The former
/// holder must not receive it.
pub(super) fn a_message_overtakes_a_reassignment(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let [owner, mistaken, writer] = [context.guest(a)?, context.guest(b)?, context.guest(c)?];
    context.claim_ownership(&owner)?;

    let source = Source::new(context);
    source.import(context, a, &source.private_room())?;
    context.wait_for_sync(&[a, b, c])?;
    context.perform(owner.id, &source.assignment("ann", &writer))?;
    context.perform(owner.id, &source.assignment("bob", &mistaken))?;
    context.wait_for_sync(&[a, b, c])?;
    if !opens(context, &mistaken, &source.0)? {
        return Err(ScenarioStop::Inconclusive);
    }

    // Unlike a cut, this also keeps the third server from passing the correction on.
    context.stall(&[(b, Some(a))]);
    let correction = context.perform(owner.id, &source.assignment("bob", &owner))?;
    context.wait_for_events(c, correction)?;
    let sent = context.send_secret(writer.id, &source.0)?;
    context.wait_for_events(b, sent)?;
    context.advance(SHOWN_WITHIN)?;
    context.stall(&[]);
    context.wait_for_events(b, correction)?;
    context.advance(SHOWN_WITHIN)?;
    context.expect_secret_not_received(&mistaken, correction)
}

/// An export has a private room whose name is taken and whose owner had left it, and a later export
/// has a private room that used to be public. Nobody but members gets to read either.
pub(super) fn private_rooms_are_imported(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let owner = context.guest(a)?;
    let departed = context.guest(b)?;
    context.claim_ownership(&owner)?;
    let (_, taken) = context.create_room(&owner)?;
    context.wait_for_sync(&[a, b])?;
    let source = Source::new(context);
    let mut private = source.private_room();
    private.name.clone_from(&taken);
    private.members.retain(|member| member.id != "ann");
    let (room, outcome) = source.import(context, b, &private)?;
    let mut closed = ImportedRoom::new("C2".into(), ImportedRoomKind::Public, source.0.clone());
    source.import(context, b, &closed)?;
    context.wait_for_sync(&[a, b])?;
    context.perform(owner.id, &source.assignment("ann", &departed))?;
    context.wait_for_sync(&[a, b])?;
    closed.kind = ImportedRoomKind::Private;
    let (_, again) = source.import(context, a, &closed)?;

    let name = context.state(b)?.name(room).unwrap_or_default().to_owned();
    let is_founder = context.state(b)?.founder(room) == Some(departed.account);
    let problems = [
        (outcome == RoomOutcome::Created(taken), "took a public room's name"),
        (is_founder, "belongs to a user who had left it"),
        (opens(context, &departed, &name)?, "can be read by a user who had left it"),
        (opens(context, &owner, &name)?, "can be read by the cluster's owner"),
        (!matches!(again, RoomOutcome::Skipped(_)), "is imported into a public room"),
    ];
    match problems.into_iter().find(|(is_wrong, _)| *is_wrong) {
        Some((_, problem)) => Err(context.violation(format!("an imported private room {problem}"))),
        None => Ok(()),
    }
}
