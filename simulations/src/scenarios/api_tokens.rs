//! API tokens across partitions, and what they can't do.

use chatty_core::chat::features::account::api_tokens::{
    ApiTokenId, CreateApiToken, CreatedApiToken, RevokeApiToken,
};
use chatty_core::id::RoomId;
use chatty_core::kit;
use chatty_core::session::{Code, Item};
use chatty_core::store::register::RegisterKey;
use chatty_core::time::Key;

use super::context::{LogPosition, ScenarioContext};
use super::names::register;
use super::privacy::messages_overtake;
use super::visitors::Guest;
use super::{ScenarioResult, ScenarioStop};

/// The feature number of the tokens' registers.
const API_TOKEN: u16 = 29;

/// The event that last changed a user's only token, according to a server.
fn last_write(context: &ScenarioContext<'_>, server: usize, user: &Guest) -> Option<Key> {
    let state = context.state(server).ok()?;
    let own = RoomId::own(user.account);
    let (token, ..) = state.features(API_TOKEN, own).next()?;
    state.written_by(&RegisterKey::Feature(API_TOKEN, own, token))
}

fn create(
    context: &mut ScenarioContext<'_>,
    user: &Guest,
) -> ScenarioResult<(ApiTokenId, Vec<u8>)> {
    context.perform(user.id, &CreateApiToken::new("bot".into()))?;
    let created = context.updates::<CreatedApiToken>(user.id).last();
    let created = created.ok_or(ScenarioStop::Inconclusive)?;
    Ok((created.info.id, created.secret.reveal().into()))
}

/// A guest's token tries to take over the account, and ends when the guest sets a password.
pub(super) fn a_token_is_misused(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b] = context.servers()?;
    let ann = context.guest(a)?;
    let (_, token) = create(context, &ann)?;
    context.wait_for_sync(&[a, b])?;
    let bot = context.connect(b);
    context.attach(bot, None, &token);
    let welcome = context.attach_result(bot)?.map_err(|_| ScenarioStop::Inconclusive)?;
    context.require("an API token yields no session token", welcome.token.is_empty())?;

    let request = context.request_id();
    let mid = context.mid();
    context.request(bot, kit::feature_request(request, mid, &register(&ann.nick)));
    let answer = context.answer(bot, request)?;
    let is_refused = matches!(answer, Item::Refused(refused) if refused.code == Code::Forbidden);
    context.require("an API token can't set a password", is_refused)?;
    let registered = context.perform(ann.id, &register(&ann.nick))?;
    context.wait_for_events(b, registered)?;
    context.expect_disconnected(bot, b, "an API token from before the password")?;
    context.expect_token_rejected(b, &token, "an API token from before the password")
}

/// Private messages reach a server before the revocation of a token does.
pub(super) fn a_token_is_revoked(context: &mut ScenarioContext<'_>) -> ScenarioResult {
    let [a, b, c] = context.servers()?;
    let ann = context.guest(a)?;
    let (id, token) = create(context, &ann)?;

    // The response waits for the other servers, and by then no message could overtake.
    let revoke = |context: &mut ScenarioContext<'_>| {
        let created = last_write(context, a, &ann).ok_or(ScenarioStop::Inconclusive)?;
        let request = context.request_id();
        let mid = context.mid();
        context.request(ann.id, kit::feature_request(request, mid, &RevokeApiToken::new(id)));
        context.until(|context| last_write(context, a, &ann).is_some_and(|key| key != created))?;
        last_write(context, a, &ann).map(LogPosition::at_key).ok_or(ScenarioStop::Inconclusive)
    };
    messages_overtake(context, [a, b, c], &ann, &token, revoke)?;
    context.expect_token_rejected(b, &token, "a revoked API token")
}
