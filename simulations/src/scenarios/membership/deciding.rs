//! Scripts on deciding the next roster.

use chatty_core::node::membership::{MemberStatus, RosterChange};
use chatty_core::types::roster::Stage;

use crate::scenarios::ScenarioResult;
use crate::scenarios::context::ScenarioContext;
use crate::scenarios::script::{A, B, C, D, E, F};

/// Across a partition, only the side with the third server succeeds.
pub(super) fn two_servers_remove_each_other(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    context.cut_off(B);
    let by_a = context.begin(A, context.removal(B));
    let by_b = context.begin(B, context.removal(A));
    context.finish(by_a)?;
    context.refused(by_b, "majority")?;
    context.heal();
    context.eventually("B leaves", |context| context.has_left(B))?;
    context
        .require("A and C remain", context.has_voters(A, &[A, C]) && context.has_voters(C, &[A, C]))
}

/// The third voter is dead, and one of two proposers restarts after a single accept. Both changes
/// end up in one roster.
pub(super) fn a_voter_restarts_between_two_proposers(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.kill(C);
    let name = Some("chat.example.org".to_owned());
    let changes =
        [(A, RosterChange::RevokeLinks(0)), (B, RosterChange::SetPublicName(name.clone()))];
    let commands = changes.clone().map(|(at, change)| context.begin(at, change));
    context.eventually("a voter accepts", |context| {
        context.has_accepted(A) || context.has_accepted(B)
    })?;

    let first = if context.has_accepted(A) { A } else { B };
    context.kill(first);
    context.start(first);
    context.eventually("A and B link", |context| context.links(A) == 1 && context.links(B) == 1)?;

    // A command is refused if it is repeated while the link is down.
    for (command, (at, change)) in commands.into_iter().zip(changes) {
        if context.outcome(command)?.is_err() {
            context.complete(at, change)?;
        }
    }

    context.eventually("both have both changes", |context| {
        context.roster(A) == context.roster(B)
            && context.roster(A).is_some_and(|it| it.link_epoch == 1 && it.public_name == name)
    })
}

/// The only voter finishes the abandoned vote, and then goes back to counting alone.
pub(super) fn the_second_server_dies_while_joining(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.admit(B, A)?;
    context.eventually("A accepts the promotion", |context| context.has_accepted(A))?;
    context.kill(B);
    context.eventually("A opens the change", |context| context.is_open(A))?;
    context.eventually("A goes back", |context| context.has_voters(A, &[A]))?;
    context.replicate(A).map(drop)
}

/// Members are disks: a server that returns empty under its name neither votes nor marks.
pub(super) fn a_voter_is_wiped_during_a_change(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.stall(&[(A, None)]);
    let message = context.replicate(C)?;
    context.begin(A, context.removal(C));
    context.eventually("the change opens", |context| context.is_open(B))?;
    context.lose(B);

    // A reissued certificate lets it start with the list in its configuration.
    context.world.servers[B].enter(2);
    context.start(B);
    context.stall(&[]);
    context.throughout(10, "the change stays open, and B gets nothing", |context| {
        context.is_open(A) && !context.holds(B, message) && context.roster(B).is_none()
    })?;
    context.eventually("the change is reverted", |context| context.has_voters(A, &[A, B, C]))?;
    context.world.take_out(B);
    Ok(())
}

/// The remaining server cannot decide the removal again by itself, so the leaver waits for it.
pub(super) fn only_the_leaver_learns_of_its_removal(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    context.begin(B, context.removal(B));
    context.eventually("B decides its removal", |context| context.has_voters(B, &[A]))?;
    context.unlink(A, B);
    context.throughout(8, "B stays while A does not know", |context| {
        context.is_open(A) && context.world.servers[B].status() == Some(MemberStatus::Departing)
    })?;
    context.heal();
    context.eventually("B tells A and leaves", |context| {
        context.has_left(B) && context.has_voters(A, &[A])
    })
}

/// One of two machines gets a link's only place. A retry after a crash takes no second place.
pub(super) fn two_machines_use_one_link(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ticket = context.world.invite(A, 1);
    let of_d = context.begin(A, context.world.join_request(D, ticket));
    let of_e = context.begin(B, context.world.join_request(E, ticket));
    let (winner, loser, refused) =
        if context.outcome(of_d)?.is_ok() { (D, E, of_e) } else { (E, D, of_d) };
    context.refused(refused, "has been used")?;
    context.eventually("the other machine joins", |context| {
        context.has_voters(A, &[A, B, C, winner])
    })?;
    context.eventually("it links with B", |context| context.links(B) == 3)?;

    let ticket = context.world.invite(A, 2);
    context.begin(A, context.world.join_request(loser, ticket));
    context.eventually("B accepts the admission", |context| context.has_accepted(B))?;
    context.kill(A);
    context.complete(B, context.world.join_request(loser, ticket))?;
    context.start(A);
    context.eventually("the retry succeeds", |context| context.has_stage(loser, Stage::Full))?;
    context.complete(B, context.world.join_request(F, ticket))
}
