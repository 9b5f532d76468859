//! Invitations that end while the network is partitioned.

use chatty_core::chat::features::invite::{InvitationIs, Invite, RevokeInvitations, UseInvitation};
use chatty_core::chat::features::{LegacyRequest as _, Role, Tell as _};
use chatty_core::event::Rank;
use chatty_core::id::RoomId;
use chatty_core::session::{Item, Mode};
use chatty_core::types::secret::Secret;

use super::context::ScenarioContext;
use super::visitors::Guest;
use super::{ScenarioResult, ScenarioStop};

const HOUR_MS: u64 = 3_600_000;

/// A moderator is demoted on one side of a partition, and creates a link on the other side afterwards. Promoting them
/// again does not make that link valid.
pub(super) fn an_ended_link_stays_ended(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let (founder, moderator) = (stage.guest(a)?, stage.guest(b)?);
    let (room, name) = stage.create_room(&founder)?;
    stage.wait_for_sync(&[a, b])?;
    stage.open_room(moderator.id, &name, Mode::Join)?;
    stage.wait_for_sync(&[a, b])?;
    let set_role = |stage: &mut ScenarioContext<'_>, rank| {
        let (mid, nick) = (stage.mid(), &moderator.nick);
        let role = |request| {
            Role { request, room: name.clone(), nick: nick.clone(), rank }.with_mid(request, mid)
        };
        match stage.ask(founder.id, role)? {
            Item::Done(_) => stage.pause(300),
            _ => Err(ScenarioStop::Inconclusive),
        }
    };
    set_role(stage, Rank::Op)?;
    stage.wait_for_sync(&[a, b])?;
    stage.cut_off(b);
    set_role(stage, Rank::Member)?;
    let secret = create(stage, &moderator, room)?;
    stage.heal();
    stage.wait_for_sync(&[a, b])?;
    set_role(stage, Rank::Op)?;
    stage.wait_for_sync(&[a, b])?;
    admits_nobody(stage, [a, b], &secret, "a link whose creator was demoted")
}

/// A user creates a link, moves to a server that has not received it, and revokes all their invitations there.
pub(super) fn revoking_all_covers_unseen_links(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = stage.servers()?;
    let creator = stage.guest(a)?;
    let (room, _) = stage.create_room(&creator)?;
    stage.wait_for_sync(&[a, b])?;
    let other_device = stage.connect(b);
    stage.attach(other_device, None, &creator.token);
    stage.attach_result(other_device)?.map_err(|_| ScenarioStop::Inconclusive)?;
    stage.cut_off(b);
    let secret = create(stage, &creator, room)?;
    stage.advance(std::time::Duration::from_millis(50))?;
    stage.perform(other_device, &RevokeInvitations::All)?;
    stage.heal();
    stage.wait_for_sync(&[a, b])?;
    admits_nobody(stage, [a, b], &secret, "a revoked link")
}

fn create(
    stage: &mut ScenarioContext<'_>,
    creator: &Guest,
    room: RoomId,
) -> ScenarioResult<Secret> {
    let until_ms = stage.wall_ms() + HOUR_MS;
    stage.perform(creator.id, &Invite { room: Some(room), until_ms, people: 5 })?;
    stage.wait_for_item(creator.id, |item| match item {
        Item::Fact(fact) => InvitationIs::read(fact).map(|invitation| invitation.secret),
        _ => None,
    })
}

fn admits_nobody(
    stage: &mut ScenarioContext<'_>,
    servers: [usize; 2],
    secret: &Secret,
    what: &str,
) -> ScenarioResult {
    for server in servers {
        let holder = stage.guest(server)?;
        let answer = stage.ask_feature(holder.id, &UseInvitation { secret: secret.clone() })?;
        if !matches!(answer, Item::Refused(_)) {
            return Err(
                stage.violation(format!("{what} admitted a user at {}", stage.server_name(server)))
            );
        }
    }
    Ok(())
}
