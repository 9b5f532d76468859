//! Scenarios on admission by token and by invitation.

use chatty_core::chat::features::FeatureUpdate as _;
use chatty_core::chat::features::account::devices::{DeviceList, ListDevices, RevokeDevice};
use chatty_core::chat::features::account::login::{LoggedIn, Login};
use chatty_core::chat::features::admin::cluster_settings::SetClusterSetting;
use chatty_core::chat::features::admin::owner::ClaimOwnership;
use chatty_core::chat::features::admin::suspend::{Suspend, Term};
use chatty_core::chat::features::invite::{InvitationIs, Invite, UseInvitation};
use chatty_core::id::{ClusterId, DeviceId, RoomId};
use chatty_core::kit;
use chatty_core::session::Item;
use chatty_core::token::TokenKey;
use chatty_core::types::secret::Secret;
use chatty_core::types::secret_link::OwnerPass;

use super::context::ScenarioContext;
use super::names::{PASSWORD, register};
use super::room_access::make_private;
use super::visitors::{Guest, Visitor};
use super::{ScenarioResult, ScenarioStop};

const HOUR_MS: u64 = 3_600_000;

impl ScenarioContext<'_> {
    /// Checks that a server rejects this token.
    pub(super) fn expect_token_rejected(
        &mut self,
        n: usize,
        token: &[u8],
        whose: &str,
    ) -> ScenarioResult {
        let who = self.connect(n);
        self.attach(who, None, token);
        match self.attach_result(who)? {
            Ok(_) => Err(self.violation(format!("{whose} got in at {}", self.server_name(n)))),
            Err(_) => Ok(()),
        }
    }

    /// Checks that a server that knows of the revocation has ended this session.
    pub(super) fn expect_disconnected(
        &self,
        visitor: Visitor,
        n: usize,
        whose: &str,
    ) -> ScenarioResult {
        if self.is_connected(visitor) {
            return Err(self.violation(format!("{whose} stays at {}", self.server_name(n))));
        }
        Ok(())
    }

    /// Logs in on a device named "phone" and attaches. Returns the session and its token.
    pub(super) fn log_in(&mut self, n: usize, name: &str) -> ScenarioResult<(Visitor, Vec<u8>)> {
        let who = self.connect(n);
        let request = self.request_id();
        let mid = self.mid();
        let password = Secret::new(PASSWORD);
        let device = "phone".into();
        let login = Login { name: name.into(), password, device };
        self.request(who, kit::feature_request(request, mid, &login));

        // If the login is refused, no such update arrives, and the scenario is aborted.
        let logged_in = self.wait_for_item(who, |item| match item {
            Item::Fact(update) => LoggedIn::read(update),
            _ => None,
        })?;
        self.attach(who, None, &logged_in.token);
        self.attach_result(who)?.map_err(|_| ScenarioStop::Inconclusive)?;
        Ok((who, logged_in.token))
    }

    /// The ID of a user's phone. It must be their first request for the device list.
    pub(super) fn phone_of(&mut self, owner: &Guest) -> ScenarioResult<DeviceId> {
        self.request_feature(owner.id, &ListDevices {})?;
        self.wait_for_item(owner.id, |item| match item {
            Item::Fact(update) => {
                let devices = DeviceList::read(update)?.devices;
                devices.into_iter().find(|device| device.name == "phone").map(|device| device.id)
            }
            _ => None,
        })
    }

    /// Makes a user the cluster's owner by redeeming a link.
    pub(super) fn claim_ownership(&mut self, guest: &Guest) -> ScenarioResult {
        let pass = OwnerPass { made_ms: self.wall_ms(), number: self.request_id().0 };
        let secret = pass.seal(&TokenKey::new([1; 32]), ClusterId::new(1));
        self.perform(guest.id, &ClaimOwnership { secret }).map(drop)
    }

    /// Makes a room private and creates an invitation to it for this many users.
    fn create_invitation(
        &mut self,
        host: &Guest,
        room: RoomId,
        users: u32,
    ) -> ScenarioResult<UseInvitation> {
        self.perform(host.id, &make_private(room))?;
        let until_ms = self.wall_ms() + HOUR_MS;
        self.perform(host.id, &Invite { room: Some(room), until_ms, people: users })?;
        let secret = self.wait_for_item(host.id, |item| match item {
            Item::Fact(update) => InvitationIs::read(update).map(|invitation| invitation.secret),
            _ => None,
        })?;
        Ok(UseInvitation { secret })
    }
}

/// Once a server knows that an account has a password, it rejects the account's guest tokens. Once
/// it knows that a device was revoked, it rejects that device's tokens, even if it was cut off at
/// the time.
pub(super) fn a_device_is_taken_back(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let ann = context.guest(a)?;
    context.perform(ann.id, &register(&ann.nick))?;
    context.wait_for_sync(&[a, b])?;
    context.expect_token_rejected(b, &ann.token, "a guest's token of before the password")?;
    let (phone, token) = context.log_in(b, &ann.nick)?;
    context.wait_for_sync(&[a, b])?;

    let device = context.phone_of(&ann)?;
    context.cut_off(b);
    let revoked = context.perform(ann.id, &RevokeDevice { device })?;
    context.pause(300)?;
    context.heal();
    context.wait_for_events(b, revoked)?;
    context.expect_disconnected(phone, b, "a revoked device")?;
    context.expect_token_rejected(b, &token, "a revoked device")
}

/// A phone is lost, and its owner logs in on a new one with the same name, at a server that doesn't
/// know of the revocation. That must not readmit the lost phone.
pub(super) fn a_lost_device_is_named_again(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let ann = context.guest(a)?;
    context.perform(ann.id, &register(&ann.nick))?;
    context.wait_for_sync(&[a, b])?;
    context.cut_off(b);

    let (_, lost) = context.log_in(a, &ann.nick)?;
    let device = context.phone_of(&ann)?;
    context.perform(ann.id, &RevokeDevice { device })?;
    context.log_in(b, &ann.nick)?;
    context.heal();
    context.wait_for_sync(&[a, b])?;
    context.expect_token_rejected(a, &lost, "a lost phone")?;
    context.expect_token_rejected(b, &lost, "a lost phone")
}

/// Once a server knows that an account is suspended, it ends the account's sessions and refuses new
/// ones.
pub(super) fn somebody_is_suspended(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let owner = context.guest(a)?;
    let guest = context.guest(b)?;
    context.wait_for_sync(&[a, b])?;
    context.claim_ownership(&owner)?;

    let account = guest.account;
    let term = Term::ForGood;
    let reason = "spam".into();
    let suspended = context.perform(owner.id, &Suspend { account, term, reason })?;
    context.wait_for_events(b, suspended)?;
    context.expect_disconnected(guest.id, b, "a suspended user")?;
    context.expect_token_rejected(b, &guest.token, "a suspended user")
}

/// A single-use invitation admits one user, or one on each side of a partition.
pub(super) fn an_invitation_is_used(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let [host, first, second] = [context.guest(a)?, context.guest(a)?, context.guest(b)?];
    let (room, _) = context.create_room(&host)?;
    let result = context.create_invitation(&host, room, 1)?;
    context.wait_for_sync(&[a, b])?;
    let is_cut = context.rng.one_in(2);
    if is_cut {
        context.cut_off(b);
    }

    let used = context.perform(first.id, &result)?;
    if !is_cut {
        context.wait_for_events(b, used)?;
    }

    let answer = context.request_feature(second.id, &result)?;
    match (is_cut, answer) {
        (false, Item::Refused(_)) => Ok(()),
        (false, _) => Err(context.violation("an invitation for one admitted two".into())),
        (true, Item::RoomOpened(_)) => {
            context.heal();
            context.wait_for_sync(&[a, b])?;
            context.expect_members([a, b], room, [&first, &second])
        }
        (true, _) => Err(ScenarioStop::Inconclusive),
    }
}

/// Uses on both sides of a partition add up after it heals.
pub(super) fn an_invitation_is_used_up(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let [host, first] = [context.guest(a)?, context.guest(a)?];
    let [second, late] = [context.guest(b)?, context.guest(b)?];
    let (room, _) = context.create_room(&host)?;
    let result = context.create_invitation(&host, room, 2)?;
    context.wait_for_sync(&[a, b])?;
    context.cut_off(b);
    context.perform(first.id, &result)?;
    context.perform(second.id, &result)?;
    context.heal();
    context.wait_for_sync(&[a, b])?;
    context.expect_members([a, b], room, [&first, &second])?;

    match context.request_feature(late.id, &result)? {
        Item::Refused(_) => Ok(()),
        _ => Err(context.violation("an invitation for two admitted three".into())),
    }
}

impl ScenarioContext<'_> {
    /// Checks that these servers consider these users members of a room.
    fn expect_members(
        &self,
        servers: [usize; 2],
        room: RoomId,
        users: [&Guest; 2],
    ) -> ScenarioResult {
        for n in servers {
            let state = self.state(n)?;
            if let Some(out) = users.iter().find(|guest| !state.is_member(room, guest.account)) {
                let what = format!(
                    "{} was admitted, but is not a member on {}",
                    out.nick,
                    self.server_name(n)
                );
                return Err(self.violation(what));
            }
        }
        Ok(())
    }
}

/// The owner requires invitations while a server is isolated. It refuses guests once it has caught up, and after a crash.
pub(super) fn the_chat_is_closed_while_a_server_is_isolated(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let owner = context.guest(a)?;
    context.claim_ownership(&owner)?;
    let set = |value: &str| SetClusterSetting::new("guests".into(), Some(value.into()), false);
    context.cut_off(b);
    let closed = context.perform(owner.id, &set("no"))?;
    context.heal();
    context.wait_for_events(b, closed)?;

    for _ in 0..2 {
        let guest = context.connect(b);
        context.attach(guest, None, &[]);
        if context.attach_result(guest)?.is_ok() {
            return Err(context.violation("a guest joined a closed chat".into()));
        }
        context.kill(b);
        context.start(b);
        context.wait_for_all_links(b)?;
    }
    context.perform(owner.id, &set("yes")).map(drop)
}
