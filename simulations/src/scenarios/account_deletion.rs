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
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let (room, _, [ann, heir, first_owner]) = context.private_room([a, b, c])?;
    context.claim_ownership(&first_owner)?;
    let (other_room, other_name) = context.create_room(&first_owner)?;
    context.wait_for_sync(&[a, b, c])?;
    let elsewhere = context.connect(b);
    context.attach(elsewhere, None, &ann.token);
    context.attach_result(elsewhere)?.map_err(|_| ScenarioStop::Inconclusive)?;
    // The heir is whichever of the two joined first.
    let joined =
        |user| context.state(a).map(|state| state.membership(room, user).map(|(key, _)| key));
    let heir =
        if joined(heir.account)? < joined(first_owner.account)? { &heir } else { &first_owner };

    context.cut_off(a);
    let request = context.request_id();
    let mid = context.mid();
    let deletion = DeleteAccount::new(ann.account, context.rng.one_in(2));
    context.request(ann.id, chatty_core::kit::feature_request(request, mid, &deletion));
    context.until(|context| !context.is_connected(ann.id))?;
    let name = format!("{}x", ann.nick);
    context.perform(elsewhere, &register(&name))?;
    context.open_room(elsewhere, &other_name, Mode::Join)?;
    let transfer = Appoint { room: RoomId::cluster(), account: ann.account, rank: Rank::Founder };
    context.perform(first_owner.id, &transfer)?;
    context.heal();
    context.wait_for_sync(&[a, b, c])?;
    context.advance(SHOWN_WITHIN)?;

    for n in [a, b, c] {
        let visitor = context.connect(n);
        context.attach(visitor, None, &ann.token);
        let attaches = context.attach_result(visitor)?.is_ok() || context.is_connected(elsewhere);
        let state = context.state(n)?;
        let problems = [
            (attaches, "can still connect"),
            (state.account(&ann.nick).or(state.account(&name)).is_some(), "still has a name"),
            (state.is_member(other_room, ann.account), "is still a member"),
            (owner(state) != Some(first_owner.account), "has displaced the owner"),
            (state.founder(room) != Some(heir.account), "has left a room without its heir"),
        ];

        if let Some((_, problem)) = problems.into_iter().find(|(is_wrong, _)| *is_wrong) {
            let server = context.server_name(n);
            return Err(context.violation(format!("at {server}, a deleted account {problem}")));
        }
    }
    Ok(())
}

/// A message reaches a server before a deletion that its sender's server already knew. The deleted
/// account must not receive it.
pub(super) fn a_message_overtakes_a_deletion(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let (_, name, [owner, guest, writer]) = context.private_room([a, b, c])?;
    context.claim_ownership(&owner)?;
    context.wait_for_sync(&[a, b, c])?;

    // Unlike a cut, this also keeps the third server from passing the deletion on.
    context.stall(&[(b, Some(a))]);
    let deletion = context.perform(owner.id, &DeleteAccount::new(guest.account, false))?;
    context.wait_for_events(c, deletion)?;
    let sent = context.send_secret(writer.id, &name)?;
    context.wait_for_events(b, sent)?;
    context.advance(SHOWN_WITHIN)?;
    context.stall(&[]);
    context.wait_for_events(b, deletion)?;
    context.advance(SHOWN_WITHIN)?;
    context.expect_secret_not_received(&guest, deletion)
}
