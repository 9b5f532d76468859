//! Scripts on deciding the next roster.

use chatty_core::node::membership::{MemberStatus, RosterChange};
use chatty_core::types::roster::Stage;

use super::{A, B, C, D, E, F, ScenarioContext, ScenarioResult};

/// Across a partition, only the side with the third server succeeds.
pub(super) fn two_servers_remove_each_other(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.cut_off(B);
    let (by_a, by_b) = (stage.begin(A, stage.removal(B)), stage.begin(B, stage.removal(A)));
    stage.finish(by_a)?;
    stage.refused(by_b, "majority")?;
    stage.heal();
    stage.eventually("B leaves", |stage| stage.has_left(B))?;
    stage.require("A and C remain", stage.has_voters(A, &[A, C]) && stage.has_voters(C, &[A, C]))
}

/// The third voter is dead, and one of two proposers restarts after a single accept. Both changes
/// end up in one roster.
pub(super) fn a_voter_restarts_between_two_proposers(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    stage.kill(C);
    let name = Some("chat.example.org".to_owned());
    let changes =
        [(A, RosterChange::RevokeLinks(0)), (B, RosterChange::SetPublicName(name.clone()))];
    let commands = changes.clone().map(|(at, change)| stage.begin(at, change));
    stage.eventually("a voter accepts", |stage| stage.has_accepted(A) || stage.has_accepted(B))?;
    let first = if stage.has_accepted(A) { A } else { B };
    stage.kill(first);
    stage.start(first);
    stage.eventually("A and B link", |stage| stage.links(A) == 1 && stage.links(B) == 1)?;
    // A command is refused if it is repeated while the link is down.
    for (command, (at, change)) in commands.into_iter().zip(changes) {
        if stage.outcome(command)?.is_err() {
            stage.complete(at, change)?;
        }
    }
    stage.eventually("both have both changes", |stage| {
        stage.roster(A) == stage.roster(B)
            && stage.roster(A).is_some_and(|it| it.link_epoch == 1 && it.public_name == name)
    })
}

/// The only voter finishes the abandoned vote, and then goes back to counting alone.
pub(super) fn the_second_server_dies_while_joining(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    stage.admit(B, A)?;
    stage.eventually("A accepts the promotion", |stage| stage.has_accepted(A))?;
    stage.kill(B);
    stage.eventually("A opens the change", |stage| stage.is_open(A))?;
    stage.eventually("A goes back", |stage| stage.has_voters(A, &[A]))?;
    stage.replicate(A).map(drop)
}

/// Members are disks: a server that returns empty under its name neither votes nor marks.
pub(super) fn a_voter_is_wiped_during_a_change(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    stage.stall(&[(A, None)]);
    let message = stage.replicate(C)?;
    stage.begin(A, stage.removal(C));
    stage.eventually("the change opens", |stage| stage.is_open(B))?;
    stage.lose(B);
    // A reissued certificate lets it start with the list in its configuration.
    stage.world.servers[B].enter(2);
    stage.start(B);
    stage.stall(&[]);
    stage.throughout(10, "the change stays open, and B gets nothing", |stage| {
        stage.is_open(A) && !stage.holds(B, message) && stage.roster(B).is_none()
    })?;
    stage.eventually("the change is reverted", |stage| stage.has_voters(A, &[A, B, C]))?;
    stage.world.take_out(B);
    Ok(())
}

/// The remaining server cannot decide the removal again by itself, so the leaver waits for it.
pub(super) fn only_the_leaver_learns_of_its_removal(
    stage: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    stage.begin(B, stage.removal(B));
    stage.eventually("B decides its removal", |stage| stage.has_voters(B, &[A]))?;
    stage.unlink(A, B);
    stage.throughout(8, "B stays while A does not know", |stage| {
        stage.is_open(A) && stage.world.servers[B].status() == Some(MemberStatus::Departing)
    })?;
    stage.heal();
    stage.eventually("B tells A and leaves", |stage| stage.has_left(B) && stage.has_voters(A, &[A]))
}

/// One of two machines gets a link's only place. A retry after a crash takes no second place.
pub(super) fn two_machines_use_one_link(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let ticket = stage.world.invite(A, 1);
    let of_d = stage.begin(A, stage.world.join_request(D, ticket));
    let of_e = stage.begin(B, stage.world.join_request(E, ticket));
    let (winner, loser, refused) =
        if stage.outcome(of_d)?.is_ok() { (D, E, of_e) } else { (E, D, of_d) };
    stage.refused(refused, "has been used")?;
    stage.eventually("the other machine joins", |stage| stage.has_voters(A, &[A, B, C, winner]))?;
    stage.eventually("it links with B", |stage| stage.links(B) == 3)?;

    let ticket = stage.world.invite(A, 2);
    stage.begin(A, stage.world.join_request(loser, ticket));
    stage.eventually("B accepts the admission", |stage| stage.has_accepted(B))?;
    stage.kill(A);
    stage.complete(B, stage.world.join_request(loser, ticket))?;
    stage.start(A);
    stage.eventually("the retry succeeds", |stage| stage.has_stage(loser, Stage::Full))?;
    stage.complete(B, stage.world.join_request(F, ticket))
}
