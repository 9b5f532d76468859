//! What 0.4.0 added to `chatty-client` itself.

use chatty_client::chat::accounts::WrongCodes;
use chatty_client::{
    AccountId, AppCredentials, AppInfo, AppSetup, Chat, Extras, Failure, Scheduled, Target,
    UserGroup,
};
use chatty_core::chat::features::invite::CreatedInvitation;
use chatty_core::types::event::Identity;
use chatty_core::types::secret::Secret;

use crate::library::resolves_to;

const _: fn(&Chat, &str, AppSetup) = |this, name, setup| {
    resolves_to::<Result<AppCredentials, Failure>>(Chat::create_app(this, name, setup))
};
const _: fn(&Chat) = |this| resolves_to::<Result<Vec<AppInfo>, Failure>>(Chat::apps(this));
const _: fn(&Chat, AccountId, AppSetup) =
    |this, app, setup| resolves_to::<Result<(), Failure>>(Chat::change_app(this, app, setup));
const _: fn(&Chat, AccountId, &str) =
    |this, app, room| resolves_to::<Result<(), Failure>>(Chat::add_app(this, app, room));
const _: fn(&Chat, AccountId) =
    |this, app| resolves_to::<Result<AppCredentials, Failure>>(Chat::replace_app_tokens(this, app));
const _: fn(&Chat, AccountId) =
    |this, app| resolves_to::<Result<(), Failure>>(Chat::remove_app(this, app));
const _: fn(&Chat, Target, &str, &Extras, u64) = |this, to, text, extras, at_ms| {
    resolves_to::<Result<Identity, Failure>>(Chat::schedule(this, to, text, extras, at_ms))
};
const _: fn(&Chat) = |this| resolves_to::<Result<Vec<Scheduled>, Failure>>(Chat::scheduled(this));
const _: fn(&Chat, &Scheduled) =
    |this, scheduled| resolves_to::<Result<bool, Failure>>(Chat::cancel_scheduled(this, scheduled));
const _: fn(&Chat, Option<&str>, Secret, &str) = |this, address, password, language| {
    resolves_to::<Result<(), Failure>>(Chat::set_email(this, address, password, language))
};
const _: fn(&Chat) = |this| resolves_to::<Result<Vec<UserGroup>, Failure>>(Chat::user_groups(this));
const _: fn(&Chat, &str, Option<&[String]>, Option<&[String]>) = |this, name, members, editors| {
    resolves_to::<Result<(), Failure>>(Chat::set_user_group(this, name, members, editors))
};
const _: fn(&Chat, &str) =
    |this, name| resolves_to::<Result<(), Failure>>(Chat::remove_user_group(this, name));
const _: fn(&Chat) =
    |this| resolves_to::<Result<Option<WrongCodes>, Failure>>(Chat::wrong_codes(this));
const _: fn(&Chat, &str, u64, u32) = |this, room, until_ms, people| {
    resolves_to::<Result<CreatedInvitation, Failure>>(Chat::invite_external(
        this, room, until_ms, people,
    ))
};
