//! Password reset links across partitions.

use chatty_core::chat::features::Tell as _;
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
    stage: &mut ScenarioContext<'_>,
    n: usize,
    secret: &Secret,
    id: Mid,
) -> ScenarioResult<Option<Vec<u8>>> {
    let password = Secret::new(format!("password {id}"));
    let reset = ResetPassword { secret: secret.clone(), password, device: "tablet".into() };
    for _ in 0..RETRIES {
        let (who, request) = (stage.connect(n), stage.request_id());
        stage.request(who, kit::feature_request(request, id, &reset));
        let answer = stage.wait_for_item(who, |item| match item {
            Item::Fact(fact) => LoggedIn::read(fact).map(|it| Ok(it.token)),
            Item::Refused(refused) => Some(Err(refused.code)),
            _ => None,
        })?;
        match answer {
            Err(Code::Busy) => stage.pause(100)?,
            answer => return Ok(answer.ok()),
        }
    }
    Ok(None)
}

fn is_accepted(stage: &mut ScenarioContext<'_>, n: usize, token: &[u8]) -> ScenarioResult<bool> {
    let who = stage.connect(n);
    stage.attach(who, None, token);
    Ok(stage.attach_result(who)?.is_ok())
}

/// A link is used on the majority side of a partition. It does not work again on the other side, which has not noticed
/// the partition yet, nor after the partition heals. Only the first user stays logged in.
pub(super) fn a_link_is_used_on_both_sides(stage: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = stage.servers()?;
    let (owner, ann) = (stage.guest(a)?, stage.guest(c)?);
    stage.claim_ownership(&owner)?;
    stage.perform(ann.id, &register(&ann.nick))?;
    stage.wait_for_sync(&[a, b, c])?;
    stage.perform(owner.id, &MakeResetLink { account: ann.account })?;
    let secret = stage.wait_for_item(owner.id, |item| match item {
        Item::Fact(fact) => ResetLink::read(fact).map(|link| link.secret),
        _ => None,
    })?;
    stage.wait_for_sync(&[a, b, c])?;

    stage.cut_off(c);
    let [first, second, third] = [stage.mid(), stage.mid(), stage.mid()];
    let token = redeem(stage, a, &secret, first)?.ok_or(ScenarioStop::Inconclusive)?;
    if redeem(stage, c, &secret, second)?.is_some() {
        return Err(stage.violation("a reset link worked on both sides of a partition".into()));
    }
    stage.heal();
    stage.wait_for_sync(&[a, b, c])?;
    if redeem(stage, b, &secret, third)?.is_some() || redeem(stage, c, &secret, second)?.is_some() {
        return Err(stage.violation("a reset link worked twice".into()));
    }
    if stage.is_connected(ann.id) {
        return Err(stage.violation("an old device stayed logged in after a reset".into()));
    }
    if !is_accepted(stage, c, &token)? || redeem(stage, b, &secret, first)?.is_none() {
        return Err(stage.violation("the user who reset their password is locked out".into()));
    }
    Ok(())
}
