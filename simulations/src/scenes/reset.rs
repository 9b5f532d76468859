//! Password reset links across partitions.

use chatty_core::chat::features::Tell as _;
use chatty_core::chat::features::login::LoggedIn;
use chatty_core::chat::features::reset::{MakeResetLink, ResetLink, ResetPassword};
use chatty_core::id::Mid;
use chatty_core::kit;
use chatty_core::session::{Code, Item};
use chatty_core::types::secret::Secret;

use super::names::register;
use super::stage::Stage;
use super::{Played, Stop};

/// How often a client retries at a server that is busy.
const RETRIES: usize = 5;

/// Uses a link at a server. Returns the token, or `None` if the server refuses.
fn uses(stage: &mut Stage<'_>, n: usize, secret: &Secret, id: Mid) -> Played<Option<Vec<u8>>> {
    let password = Secret::new(format!("password {id}"));
    let reset = ResetPassword { secret: secret.clone(), password, device: "tablet".into() };
    for _ in 0..RETRIES {
        let (who, request) = (stage.visit(n), stage.request_id());
        stage.request(who, kit::asked(request, id, &reset));
        let answer = stage.told(who, |item| match item {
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

fn is_accepted(stage: &mut Stage<'_>, n: usize, token: &[u8]) -> Played<bool> {
    let who = stage.visit(n);
    stage.attaches(who, None, token);
    Ok(stage.let_in(who)?.is_ok())
}

/// A link is used on the majority side of a partition. It does not work again on the other side, which has not noticed
/// the partition yet, nor after the partition heals. Only the first user stays logged in.
pub(super) fn a_link_is_used_on_both_sides(stage: &mut Stage<'_>) -> Played {
    let [a, b, c] = stage.servers()?;
    let (owner, ann) = (stage.guest(a)?, stage.guest(c)?);
    stage.owns(&owner)?;
    stage.does(ann.id, &register(&ann.nick))?;
    stage.all_know(&[a, b, c])?;
    stage.does(owner.id, &MakeResetLink { account: ann.account })?;
    let secret = stage.told(owner.id, |item| match item {
        Item::Fact(fact) => ResetLink::read(fact).map(|link| link.secret),
        _ => None,
    })?;
    stage.all_know(&[a, b, c])?;

    stage.cut_off(c);
    let [first, second, third] = [stage.mid(), stage.mid(), stage.mid()];
    let token = uses(stage, a, &secret, first)?.ok_or(Stop::Off)?;
    if uses(stage, c, &secret, second)?.is_some() {
        return Err(stage.broken("a reset link worked on both sides of a partition".into()));
    }
    stage.mend();
    stage.all_know(&[a, b, c])?;
    if uses(stage, b, &secret, third)?.is_some() || uses(stage, c, &secret, second)?.is_some() {
        return Err(stage.broken("a reset link worked twice".into()));
    }
    if stage.is_there(ann.id) {
        return Err(stage.broken("an old device stayed logged in after a reset".into()));
    }
    if !is_accepted(stage, c, &token)? || uses(stage, b, &secret, first)?.is_none() {
        return Err(stage.broken("the user who reset their password is locked out".into()));
    }
    Ok(())
}
