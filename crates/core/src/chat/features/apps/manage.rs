//! Creating, changing, listing and removing apps.
//!
//! An app's *responsible user* is the administrator who created it. Only they can change the app or
//! replace its tokens, but any administrator can remove it.

use super::*;
use crate::chat::access::{Scope, check_active};
use crate::chat::features::account::api_tokens;
use crate::chat::features::admin::audit::Draft;
use crate::chat::features::{FeatureHandler, FeatureUpdate as _, RequestContext, TextField, cost};
use crate::chat::gate::posting_only;
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::registers::values::StoredApiToken;
use crate::types::audit::AuditAction;
use crate::wire::session::validate_nick;

const RESPONSIBLE: &str = "Its responsible user, while they are an administrator";

fn setup_texts(setup: &AppSetup) -> Vec<TextField<'_>> {
    let commands = setup.commands.iter().map(|text| TextField {
        what: "command",
        text,
        max: COMMAND_BYTES_MAX,
    });
    let shortcuts = setup.surfaces.iter().flat_map(|surfaces| &surfaces.shortcuts);
    let labels = shortcuts.flat_map(|shortcut| [&shortcut.name, &shortcut.callback_id]);
    let labels = labels.map(|text| TextField { what: "name", text, max: LABEL_BYTES_MAX });
    commands
        .chain(labels)
        .chain([TextField { what: "URL", text: &setup.url, max: URL_BYTES_MAX }])
        .collect()
}

fn is_valid_command(command: &str) -> bool {
    let is_allowed =
        |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || matches!(c, '-' | '_');
    !command.is_empty() && command.chars().all(is_allowed)
}

fn is_valid_url(url: &str) -> bool {
    let rest = url.strip_prefix("https://").or_else(|| url.strip_prefix("http://"));
    rest.is_some_and(|rest| !rest.is_empty() && rest.bytes().all(|byte| byte.is_ascii_graphic()))
}

fn check_setup(setup: &AppSetup) -> Result<(), Refusal> {
    let are_commands_valid = setup.commands.iter().all(|command| is_valid_command(command));
    if setup.commands.len() > COMMANDS_MAX || !are_commands_valid {
        let reason = text!(
            "app-commands-invalid",
            "an app can have up to {max} commands, made of a to z, digits, - and _",
            max = COMMANDS_MAX
        );
        return Err((ErrorReason::Invalid, reason));
    }

    if !setup.url.is_empty() && !is_valid_url(&setup.url) {
        let reason =
            text!("app-url-invalid", "a request URL starts with https:// and has no spaces");
        return Err((ErrorReason::Invalid, reason));
    }

    if let Some(surfaces) = &setup.surfaces
        && surfaces.shortcuts.len() > SHORTCUTS_MAX
    {
        let reason = text!(
            "app-shortcuts-invalid",
            "an app can have up to {max} shortcuts",
            max = SHORTCUTS_MAX
        );
        return Err((ErrorReason::Invalid, reason));
    }
    Ok(())
}

fn require_responsible(app: AccountId, context: &RequestContext<'_>) -> Result<(), Refusal> {
    context.require_rank(ChatRank::Administrator)?;
    let (user, _) = require(context.state(), app)?;
    if user == context.account() {
        return Ok(());
    }

    let reason = text!(
        "app-responsible-only",
        "only {nick} can do that; to take the app over, remove it and create it again",
        nick = context.nick_of(user)
    );
    Err((ErrorReason::Forbidden, reason))
}

/// The base URL of the API for apps. Handlers also call this before they write, to refuse early if
/// there is none.
fn api_url(context: &RequestContext<'_>) -> Result<String, Refusal> {
    let (origins, _) = context.listeners().webhook_origins();
    let reason = text!(
        "app-needs-address",
        "apps need a web address, and no server has one; the operator can set one in the [web] section of server.toml"
    );
    origins.first().map(|origin| format!("{origin}/api/")).ok_or((ErrorReason::Forbidden, reason))
}

fn new_token(context: &RequestContext<'_>) -> Option<StoredApiToken> {
    Some(StoredApiToken { name: String::new(), created_ms: context.clock_ms(), login: None })
}

/// Responds with the token that this request has created.
fn answer_credentials(context: &mut RequestContext<'_>, app: AccountId) -> Result<(), Refusal> {
    let key = context.token_key();
    let id = api_tokens::new_id(context);
    api_tokens::check(context.state(), app, id)
        .map_err(|(_, reason)| (ErrorReason::Conflict, reason))?;

    let [bot_token, app_token] =
        [BOT_TOKEN_PREFIX, APP_TOKEN_PREFIX].map(|prefix| api_tokens::seal(key, prefix, app, id));
    let credentials = AppCredentials::new(
        app,
        api_url(context)?,
        bot_token,
        app_token,
        signing_secret(key, app, id),
    );
    context.answer(credentials.to_item());
    context.done();
    Ok(())
}

/// The account that this request creates. A retry yields the same one on any server.
fn new_account(context: &RequestContext<'_>) -> AccountId {
    let random =
        context.token_key().sign("chatty 1 app IDs", context.new_secret().reveal().as_bytes());
    AccountId::of_app(context.mid.unwrap_or_default().unix_ms(), random)
}

impl FeatureHandler for CreateApp {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Administrator),
        Audit::One(&[AuditAction::AppCreated]),
    );
    const COST: u64 = cost::WRITE;

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        [TextField::name(&self.name)].into_iter().chain(setup_texts(&self.setup)).collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        validate_nick(&self.name).map_err(|error| (ErrorReason::Invalid, error))?;
        check_setup(&self.setup)?;
        api_url(context)?;
        context.require_feature(APP)?;

        if all(context.state()).count() >= APPS_MAX {
            return Err((
                ErrorReason::Full,
                text!(
                    "limit-apps",
                    "this chat has reached the limit of {max} apps; remove one",
                    max = APPS_MAX
                ),
            ));
        }

        let user = context.account();
        let app = new_account(context);
        context.require_nick_free_for(app, &self.name)?;
        context.audit(Draft::new(AuditAction::AppCreated, user).target(app));

        // The name and the token are of no use until the last write, and a retry writes the same
        // ones.
        context.write_nick_of(app, &self.name)?;
        context.write_own_of(app, registers::registered_name(app), &self.name.as_str())?;
        context.write_own_of(
            app,
            registers::api_token(app, api_tokens::new_id(context)),
            &new_token(context),
        )?;
        context.change(registers::app(app), &(user, self.setup.clone()))?;

        // The second run goes to `execute_retry`, which responds with the credentials.
        context.rerun_when_settled();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        answer_credentials(context, new_account(context))
    }
}

impl FeatureHandler for ChangeApp {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rule(RESPONSIBLE, |request, context| require_responsible(request.app, context)),
        Audit::One(&[AuditAction::AppChanged]),
    );
    const COST: u64 = cost::WRITE;

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn texts(&self) -> Vec<TextField<'_>> {
        setup_texts(&self.setup)
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_setup(&self.setup)?;
        let user = context.account();
        context.audit(Draft::new(AuditAction::AppChanged, user).target(self.app));

        // A request without surfaces keeps the stored ones.
        let (_, stored) = require(context.state(), self.app)?;
        let mut setup = self.setup.clone();
        setup.surfaces = setup.surfaces.or(stored.surfaces);
        context.change(registers::app(self.app), &(user, setup))?;
        context.rerun_when_settled();
        Ok(())
    }
}

impl FeatureHandler for ReplaceAppTokens {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rule(RESPONSIBLE, |request, context| require_responsible(request.app, context)),
        Audit::One(&[AuditAction::AppTokensReplaced]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let app = self.app;
        let id = api_tokens::new_id(context);
        api_url(context)?;
        context.audit(Draft::new(AuditAction::AppTokensReplaced, context.account()).target(app));

        let old_tokens: Vec<_> =
            api_tokens::active(context.state(), app).filter(|token| token.id != id).collect();
        for old in old_tokens {
            context.write_own_of(app, registers::api_token(app, old.id), &None)?;
        }

        // The app's connection ends with its token, and so can't record that itself.
        let mut socket = context.app_socket(app);
        if socket.is_open {
            socket.is_open = false;
            context.write_own_of(app, registers::app_socket(app), &socket)?;
        }

        context.change(registers::api_token(app, id), &new_token(context))?;
        context.rerun_when_settled();
        Ok(())
    }

    fn execute_retry(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        answer_credentials(context, self.app)
    }
}

impl FeatureHandler for RemoveApp {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rank(ChatRank::Administrator),
        Audit::One(&[AuditAction::AppRemoved]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        require(context.state(), self.app)?;
        context.audit(
            Draft::new(AuditAction::AppRemoved, context.account())
                .target(self.app)
                .detail(&context.nick_of(self.app)),
        );
        context.change(registers::account_deletion(self.app), &())?;
        context.rerun_when_settled();
        Ok(())
    }
}

impl FeatureHandler for ListApps {
    const ACCESS: Access<Self> = Access::new(Scopes::ACCOUNT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let mut apps: Vec<_> =
            all(context.state()).filter_map(|app| app_info(context, app)).collect();
        apps.sort_by(|a, b| a.name.cmp(&b.name));

        let mut list = AppList::new(apps);
        let surfaces =
            |info: &AppInfo| Some((info.app, context.state().app(info.app)?.1.surfaces?));
        list.surfaces = list.apps.iter().filter_map(surfaces).collect();
        context.respond::<Self>(&list);
        Ok(())
    }
}

/// Describes an app to the requester, unless it is hidden from them.
fn app_info(context: &RequestContext<'_>, app: AccountId) -> Option<AppInfo> {
    let (user, setup) = context.state().app(app)?;
    if context.state().hides_user(context.account(), app) {
        return None;
    }

    let is_administrator = context.chat_rank() >= ChatRank::Administrator;
    let details = is_administrator.then(|| details(context, app, user, &setup));
    Some(AppInfo::new(app, context.nick_of(app), setup.commands, details))
}

/// What only administrators see of an app. `user` is its responsible user.
fn details(
    context: &RequestContext<'_>,
    app: AccountId,
    user: AccountId,
    setup: &AppSetup,
) -> AppDetails {
    let state = context.state();
    let mut details = AppDetails::default();
    let socket = context.app_socket(app);
    details.responsible = context.nick_of(user);
    details.is_own = user == context.account();

    // A URL may contain a secret.
    details.url = if details.is_own { setup.url.clone() } else { String::new() };
    details.is_paused = check_active(state, context.clock_ms(), app, Scope::Bot).is_err();
    details.is_connected = socket.is_open;
    details.missed = socket.missed;

    let refusal = registers::app_refusal(app);
    details.refusal = state.get(refusal).map(|text| (state.written_ms(refusal), text.to_owned()));
    if state.can_only_post(app) {
        details.refusal = Some((context.clock_ms(), posting_only().into()));
    }
    details
}
