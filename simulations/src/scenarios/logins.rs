//! Provider logins, second factors and approvals across partitions.

use chatty_core::chat::features::account::approval::{ApproveDevice, AwaitApproval};
use chatty_core::chat::features::account::devices::RevokeDevice;
use chatty_core::chat::features::account::login::{LoggedIn, Login, LoginChange, LoginWithCode};
use chatty_core::chat::features::account::provider::{
    AccountChoice, ProviderIdentity, ProviderLogin,
};
use chatty_core::chat::features::account::second_factor::FactorSetup;
use chatty_core::chat::features::{Feature, FeatureUpdate as _};
use chatty_core::kit;
use chatty_core::node::setting_table::SSO_ISSUER;
use chatty_core::session::Item;
use chatty_core::types::secret::Secret;
use chatty_core::types::token::{Token, TokenKey};

use super::context::ScenarioContext;
use super::names::{PASSWORD, register};
use super::password_reset::is_accepted;
use super::visitors::Guest;
use super::{ScenarioResult, ScenarioStop};

const ISSUER: &str = "https://id.example.org";

/// Returns `None` if the server refuses.
fn try_login(
    context: &mut ScenarioContext<'_>,
    n: usize,
    login: &impl Feature,
) -> ScenarioResult<Option<LoggedIn>> {
    let who = context.connect(n);
    let request = context.request_id();
    let mid = context.mid();
    context.request(who, kit::feature_request(request, mid, login));
    context.wait_for_item(who, |item| match item {
        Item::Fact(update) => LoggedIn::read(update).map(Some),
        Item::Refused(_) => Some(None),
        _ => None,
    })
}

fn enter(
    context: &mut ScenarioContext<'_>,
    n: usize,
    login: &impl Feature,
) -> ScenarioResult<Guest> {
    let LoggedIn { account, token } =
        try_login(context, n, login)?.ok_or(ScenarioStop::Inconclusive)?;
    let id = context.connect(n);
    context.attach(id, None, &token);
    let nick = context.attach_result(id)?.map_err(|_| ScenarioStop::Inconclusive)?.nick;
    Ok(Guest { id, account, nick, token })
}

/// A new user with a password at the first server, and the login of another device.
fn registered(
    context: &mut ScenarioContext<'_>,
    servers: [usize; 3],
) -> ScenarioResult<(Guest, Login)> {
    let user = context.guest(servers[0])?;
    context.perform(user.id, &register(&user.nick))?;
    context.wait_for_sync(&servers)?;
    let login =
        Login { name: user.nick.clone(), password: Secret::new(PASSWORD), device: "phone".into() };
    Ok((user, login))
}

/// Both sides give the user the same account, and both devices stay logged in.
pub(super) fn first_logins_on_both_sides(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let now = context.world.now_of(a);
    let replica = context.world.servers[a].replica.as_mut().ok_or(ScenarioStop::Inconclusive)?;
    let written = replica.store_setting(now, SSO_ISSUER, Some(ISSUER));
    let setting = written.map_err(|_| ScenarioStop::Inconclusive)?;
    context.world.tick_soon(a);
    context.pause(100)?;
    // `wait_for_sync` covers only what is already on a disk.
    context.until(|context| context.world.servers[a].disk.upto(setting.log) >= setting.seq)?;
    context.wait_for_sync(&[a, b, c])?;
    let identity = ProviderIdentity::new(ISSUER, &context.mid().to_string());

    context.cut_off(c);
    let mut sign_on = |n: usize| {
        let proof = identity.proof(&TokenKey::new([1; 32]), context.wall_ms());
        enter(context, n, &ProviderLogin::new(proof, format!("device {n}"), AccountChoice::Create))
    };
    let first = sign_on(a)?;
    let second = sign_on(c)?;
    if first.account != second.account {
        return Err(context.violation("a provider's user got two accounts".into()));
    }
    context.heal();
    context.wait_for_sync(&[a, b, c])?;
    if !is_accepted(context, c, &first.token)? || !is_accepted(context, a, &second.token)? {
        return Err(context.violation("a first login ended when the partition healed".into()));
    }
    Ok(())
}

/// The other side still accepts the password alone, but that login ends when the partition heals.
pub(super) fn enrolment_meets_a_password_login(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let (_, login) = registered(context, [a, b, c])?;
    let setup = FactorSetup::new([7; 32]);
    let code = setup.code_at(context.wall_ms());
    let change = LoginChange::Enrol { setup, code: code.clone() };

    context.cut_off(c);
    let enrolment = LoginWithCode::new(login.clone(), Secret::default(), Some(change));
    let enrolled = enter(context, a, &enrolment)?;
    let enrolled_at = context.log_position(a);
    let other = enter(context, c, &login)?;
    context.heal();
    context.wait_for_events(b, enrolled_at)?;
    context.wait_for_events(c, enrolled_at)?;
    if is_accepted(context, c, &other.token)?
        || context.is_connected(other.id)
        || try_login(context, c, &login)?.is_some()
    {
        return Err(context.violation("a password alone works despite a second factor".into()));
    }
    if try_login(context, b, &LoginWithCode::new(login, code, None))?.is_some() {
        return Err(context.violation("a one-time code worked twice".into()));
    }
    if !is_accepted(context, c, &enrolled.token)? {
        return Err(
            context.violation("the device that set up a second factor is logged out".into())
        );
    }
    Ok(())
}

/// The new device is logged out when the partition heals.
pub(super) fn a_revoked_device_approves_another(
    context: &mut ScenarioContext<'_>,
) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let (laptop, login) = registered(context, [a, b, c])?;
    let phone = enter(context, c, &login)?;
    let claims = Token::unverified(&phone.token).and_then(|token| token.given);
    let device = claims.ok_or(ScenarioStop::Inconclusive)?.device;
    context.wait_for_sync(&[a, b, c])?;

    context.cut_off(c);
    context.perform(laptop.id, &RevokeDevice { device })?;
    let revoked_at = context.log_position(a);
    context.pause(1000)?;
    let request = AwaitApproval::new([7; 32], login.name);
    try_login(context, c, &request)?;
    context.perform(phone.id, &ApproveDevice::new(request.code()))?;
    let tablet = enter(context, c, &request)?;
    let approved_at = context.log_position(c);
    context.heal();
    context.wait_for_events(b, revoked_at)?;
    context.wait_for_events(b, approved_at)?;
    if is_accepted(context, b, &tablet.token)? && context.clocks_were_correct() {
        return Err(context.violation("a revoked device kept access by approving another".into()));
    }
    Ok(())
}
