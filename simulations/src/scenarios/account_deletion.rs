//! Deleting accounts across partitions.

use chatty_core::chat::features::account::delete::DeleteAccount;
use chatty_core::chat::features::admin::appoint::Appoint;
use chatty_core::chat::features::admin::owner::owner;
use chatty_core::event::Rank;
use chatty_core::id::RoomId;
use chatty_core::session::Mode;

use super::context::ScenarioContext;
use super::names::register;
use super::room_access::SHOWN_WITHIN;
use super::{ScenarioResult, ScenarioStop};

/// A room's founder deletes their account at a server that is cut off. On the other side they
/// register a name, join another room and become the cluster's owner. None of that survives.
pub(super) fn an_account_is_used_across_a_partition(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let (room, _, [ann, heir, first_owner]) = stage.private_room([a, b, c])?;
    stage.claim_ownership(&first_owner)?;
    let (other_room, other_name) = stage.create_room(&first_owner)?;
    stage.wait_for_sync(&[a, b, c])?;
    let elsewhere = stage.connect(b);
    stage.attach(elsewhere, None, &ann.token);
    stage.attach_result(elsewhere)?.map_err(|_| ScenarioStop::Inconclusive)?;
    // The heir is whichever of the two joined first.
    let joined =
        |user| stage.rooms(a).map(|rooms| rooms.membership(room, user).map(|(key, _)| key));
    let heir =
        if joined(heir.account)? < joined(first_owner.account)? { &heir } else { &first_owner };

    stage.cut_off(a);
    let (request, mid) = (stage.request_id(), stage.mid());
    let deletion = DeleteAccount::new(ann.account, stage.rng.one_in(2));
    stage.request(ann.id, chatty_core::kit::feature_request(request, mid, &deletion));
    stage.until(|stage| !stage.is_connected(ann.id))?;
    let name = format!("{}x", ann.nick);
    stage.perform(elsewhere, &register(&name))?;
    stage.open_room(elsewhere, &other_name, Mode::Join)?;
    let transfer = Appoint { room: RoomId::cluster(), account: ann.account, rank: Rank::Founder };
    stage.perform(first_owner.id, &transfer)?;
    stage.heal();
    stage.wait_for_sync(&[a, b, c])?;
    stage.advance(SHOWN_WITHIN)?;

    for n in [a, b, c] {
        let visitor = stage.connect(n);
        stage.attach(visitor, None, &ann.token);
        let attaches = stage.attach_result(visitor)?.is_ok() || stage.is_connected(elsewhere);
        let rooms = stage.rooms(n)?;
        let problems = [
            (attaches, "can still connect"),
            (rooms.account(&ann.nick).or(rooms.account(&name)).is_some(), "still has a name"),
            (rooms.is_member(other_room, ann.account), "is still a member"),
            (owner(rooms) != Some(first_owner.account), "has displaced the owner"),
            (rooms.founder(room) != Some(heir.account), "has left a room without its heir"),
        ];
        if let Some((_, problem)) = problems.into_iter().find(|(is_wrong, _)| *is_wrong) {
            let server = stage.server_name(n);
            return Err(stage.violation(format!("at {server}, a deleted account {problem}")));
        }
    }
    Ok(())
}

/// A message reaches a server before a deletion that its sender's server already knew. The deleted
/// account must not receive it.
pub(super) fn a_message_overtakes_a_deletion(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let (_, name, [owner, guest, writer]) = stage.private_room([a, b, c])?;
    stage.claim_ownership(&owner)?;
    stage.wait_for_sync(&[a, b, c])?;
    // Unlike a cut, this also keeps the third server from passing the deletion on.
    stage.stall(&[(b, Some(a))]);
    let deletion = stage.perform(owner.id, &DeleteAccount::new(guest.account, false))?;
    stage.wait_for_events(c, deletion)?;
    let sent = stage.send_secret(writer.id, &name)?;
    stage.wait_for_events(b, sent)?;
    stage.advance(SHOWN_WITHIN)?;
    stage.stall(&[]);
    stage.wait_for_events(b, deletion)?;
    stage.advance(SHOWN_WITHIN)?;
    stage.expect_secret_not_received(&guest, deletion)
}
