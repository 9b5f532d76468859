//! Invitations that end while the network is partitioned.

use chatty_core::chat::features::account::password::ChangePassword;
use chatty_core::chat::features::invite::{InvitationIs, Invite, RevokeInvitations, UseInvitation};
use chatty_core::chat::features::{FeatureUpdate as _, LegacyRequest as _, Role};
use chatty_core::event::Rank;
use chatty_core::id::RoomId;
use chatty_core::session::{Item, Mode};
use chatty_core::types::secret::Secret;

use super::context::ScenarioContext;
use super::names::register;
use super::visitors::Guest;
use super::{ScenarioResult, ScenarioStop};

const HOUR_MS: u64 = 3_600_000;

/// A moderator is demoted on one side of a partition, and creates a link on the other side afterwards. Promoting them
/// again does not make that link valid.
pub(super) fn an_ended_link_stays_ended(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let founder = context.guest(a)?;
    let moderator = context.guest(b)?;
    let (room, name) = context.create_room(&founder)?;
    context.wait_for_sync(&[a, b])?;
    context.open_room(moderator.id, &name, Mode::Join)?;
    context.wait_for_sync(&[a, b])?;

    let set_role = |context: &mut ScenarioContext<'_>, rank| {
        let mid = context.mid();
        let nick = &moderator.nick;
        let role = |request| {
            Role { request, room: name.clone(), nick: nick.clone(), rank }.with_mid(request, mid)
        };
        match context.call(founder.id, role)? {
            Item::Done(_) => context.pause(300),
            _ => Err(ScenarioStop::Inconclusive),
        }
    };

    set_role(context, Rank::Op)?;
    context.wait_for_sync(&[a, b])?;
    context.cut_off(b);
    set_role(context, Rank::Member)?;

    let secret = create(context, &moderator, room)?;
    context.heal();
    context.wait_for_sync(&[a, b])?;
    set_role(context, Rank::Op)?;
    context.wait_for_sync(&[a, b])?;
    admits_nobody(context, [a, b], &secret, "a link whose creator was demoted")
}

/// A user creates a link, moves to a server that has not received it, and revokes all their invitations there.
pub(super) fn revoking_all_covers_unseen_links(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let creator = context.guest(a)?;
    let (room, _) = context.create_room(&creator)?;
    context.wait_for_sync(&[a, b])?;
    let other_device = context.connect(b);
    context.attach(other_device, None, &creator.token);
    context.attach_result(other_device)?.map_err(|_| ScenarioStop::Inconclusive)?;
    context.cut_off(b);

    let secret = create(context, &creator, room)?;
    context.advance(std::time::Duration::from_millis(50))?;
    context.perform(other_device, &RevokeInvitations::All)?;
    context.heal();
    context.wait_for_sync(&[a, b])?;
    admits_nobody(context, [a, b], &secret, "a revoked link")
}

fn create(
    context: &mut ScenarioContext<'_>,
    creator: &Guest,
    room: RoomId,
) -> ScenarioResult<Secret> {
    let until_ms = context.wall_ms() + HOUR_MS;
    context.perform(creator.id, &Invite { room: Some(room), until_ms, people: 5 })?;
    context.wait_for_item(creator.id, |item| match item {
        Item::Fact(update) => InvitationIs::read(update).map(|invitation| invitation.secret),
        _ => None,
    })
}

fn admits_nobody(
    context: &mut ScenarioContext<'_>,
    servers: [usize; 2],
    secret: &Secret,
    what: &str,
) -> ScenarioResult {
    for server in servers {
        let holder = context.guest(server)?;
        let answer =
            context.request_feature(holder.id, &UseInvitation { secret: secret.clone() })?;
        if !matches!(answer, Item::Refused(_)) {
            return Err(context
                .violation(format!("{what} admitted a user at {}", context.server_name(server))));
        }
    }
    Ok(())
}

/// A user changes their password during a partition. Afterwards their earlier link works on neither side.
pub(super) fn a_link_ends_with_its_login(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let creator = context.guest(a)?;
    let (room, _) = context.create_room(&creator)?;
    let registration = register(&creator.nick);
    context.perform(creator.id, &registration)?;
    let secret = create(context, &creator, room)?;
    context.wait_for_sync(&[a, b])?;
    context.cut_off(b);

    let changed = context.perform(
        creator.id,
        &ChangePassword { old: registration.password, new: Secret::new("another horse") },
    )?;
    context.heal();
    context.wait_for_events(b, changed)?;
    admits_nobody(context, [a, b], &secret, "a link from before a password change")
}
