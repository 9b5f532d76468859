//! Password reset links across partitions.

use chatty_core::chat::features::FeatureUpdate as _;
use chatty_core::chat::features::account::login::LoggedIn;
use chatty_core::chat::features::account::reset::{MakeResetLink, ResetLink, ResetPassword};
use chatty_core::id::Mid;
use chatty_core::kit;
use chatty_core::session::{Code, Item};
use chatty_core::types::secret::Secret;

use super::context::ScenarioContext;
use super::names::register;
use super::{ScenarioResult, ScenarioStop};

/// How often a client retries at a server that is busy.
const RETRIES: usize = 5;

/// Uses a link at a server. Returns the token, or `None` if the server refuses.
fn redeem(
    context: &mut ScenarioContext<'_>,
    n: usize,
    secret: &Secret,
    id: Mid,
) -> ScenarioResult<Option<Vec<u8>>> {
    let password = Secret::new(format!("password {id}"));
    let reset = ResetPassword { secret: secret.clone(), password, device: "tablet".into() };
    for _ in 0..RETRIES {
        let who = context.connect(n);
        let request = context.request_id();
        context.request(who, kit::feature_request(request, id, &reset));

        let answer = context.wait_for_item(who, |item| match item {
            Item::Fact(update) => LoggedIn::read(update).map(|it| Ok(it.token)),
            Item::Refused(refused) => Some(Err(refused.code)),
            _ => None,
        })?;
        match answer {
            Err(Code::Busy) => context.pause(100)?,
            answer => return Ok(answer.ok()),
        }
    }
    Ok(None)
}

pub(super) fn is_accepted(
    context: &mut ScenarioContext<'_>,
    n: usize,
    token: &[u8],
) -> ScenarioResult<bool> {
    let who = context.connect(n);
    context.attach(who, None, token);
    Ok(context.attach_result(who)?.is_ok())
}

/// A link is used on the majority side of a partition. It does not work again on the other side, which has not noticed
/// the partition yet, nor after the partition heals. Only the first user stays logged in.
pub(super) fn a_link_is_used_on_both_sides(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let owner = context.guest(a)?;
    let ann = context.guest(c)?;
    context.claim_ownership(&owner)?;
    context.perform(ann.id, &register(&ann.nick))?;
    context.wait_for_sync(&[a, b, c])?;
    context.perform(owner.id, &MakeResetLink { account: ann.account })?;
    let secret = context.wait_for_item(owner.id, |item| match item {
        Item::Fact(update) => ResetLink::read(update).map(|link| link.secret),
        _ => None,
    })?;
    context.wait_for_sync(&[a, b, c])?;

    context.cut_off(c);
    let [first, second, third] = [context.mid(), context.mid(), context.mid()];
    let token = redeem(context, a, &secret, first)?.ok_or(ScenarioStop::Inconclusive)?;
    if redeem(context, c, &secret, second)?.is_some() {
        return Err(context.violation("a reset link worked on both sides of a partition".into()));
    }
    context.heal();
    context.wait_for_sync(&[a, b, c])?;
    if redeem(context, b, &secret, third)?.is_some()
        || redeem(context, c, &secret, second)?.is_some()
    {
        return Err(context.violation("a reset link worked twice".into()));
    }
    if context.is_connected(ann.id) {
        return Err(context.violation("an old device stayed logged in after a reset".into()));
    }
    if !is_accepted(context, c, &token)? || redeem(context, b, &secret, first)?.is_none() {
        return Err(context.violation("the user who reset their password is locked out".into()));
    }
    Ok(())
}
