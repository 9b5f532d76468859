//! Handles the requests that create, change, list and remove apps.
//!
//! An app's *responsible user* is the administrator who created it. Only they can change the app or
//! replace its tokens, but any administrator can remove it. Every user can list the apps.
//!
//! An app's *setup* says how users reach it: its slash commands, its request URL, and its
//! *surfaces*, which are its App Home page and its shortcuts.
//!
//! Each change is answered in two steps. `execute` writes it and calls `rerun_when_settled`. Once
//! the linked servers have the change, the request runs again as a retry, and `execute_retry`
//! responds. Both runs derive a new app's ID and tokens from the request's change ID, so they get
//! the same.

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

/// The manual's description of the rule that [`require_responsible`] checks.
const RESPONSIBLE_RULE: &str = "Its responsible user, while they are an administrator";

/// The text fields of a setup, each with its size limit. The numbers of commands and shortcuts are
/// limited by [`check_setup`], in place of the general size limit for requests.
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

/// Checks that the requester is an app's responsible user, and still an administrator.
fn require_responsible(app: AccountId, context: &RequestContext<'_>) -> Result<(), Refusal> {
    context.require_rank(ChatRank::Administrator)?;
    let (responsible, _) = require_app(context.state(), app)?;
    if responsible == context.account() {
        return Ok(());
    }

    let reason = text!(
        "app-responsible-only",
        "only {nick} can do that; to take the app over, remove it and create it again",
        nick = context.nick_of(responsible)
    );
    Err((ErrorReason::Forbidden, reason))
}

/// The base URL of the API for apps. Fails if no server has a web address.
fn require_api_url(context: &RequestContext<'_>) -> Result<String, Refusal> {
    // Apps use the same web addresses as webhooks.
    let (origins, _) = context.listeners().webhook_origins();
    let reason = text!(
        "app-needs-address",
        "apps need a web address, and no server has one; the operator can set one in the [web] section of server.toml"
    );
    origins.first().map(|origin| format!("{origin}/api/")).ok_or((ErrorReason::Forbidden, reason))
}

/// The register value of a new token. It is an `Option` because `None` revokes a token.
fn new_token_value(context: &RequestContext<'_>) -> Option<StoredApiToken> {
    Some(StoredApiToken { name: String::new(), created_ms: context.clock_ms(), login: None })
}

/// Responds with the credentials of the token that this request has created, unless that token has
/// been revoked since.
fn answer_credentials(context: &mut RequestContext<'_>, app: AccountId) -> Result<(), Refusal> {
    let key = context.token_key();
    let token_id = api_tokens::new_id(context);
    api_tokens::check(context.state(), app, token_id)
        .map_err(|(_, reason)| (ErrorReason::Conflict, reason))?;

    // Slack's libraries expect two tokens. Here they differ only in their prefix.
    let [bot_token, app_token] = [BOT_TOKEN_PREFIX, APP_TOKEN_PREFIX]
        .map(|prefix| api_tokens::seal(key, prefix, app, token_id));
    let credentials = AppCredentials::new(
        app,
        require_api_url(context)?,
        bot_token,
        app_token,
        signing_secret(key, app, token_id),
    );
    context.answer(credentials.to_item());
    context.done();
    Ok(())
}

/// The account that this request creates. A retry yields the same one on any server.
fn new_account(context: &RequestContext<'_>) -> AccountId {
    let id_bits =
        context.token_key().sign("chatty 1 app IDs", context.new_secret().reveal().as_bytes());
    let created_ms = context.mid.unwrap_or_default().unix_ms();
    AccountId::of_app(created_ms, id_bits)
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
        require_api_url(context)?;
        context.require_feature(APP)?;

        if all_apps(context.state()).count() >= APPS_MAX {
            return Err((
                ErrorReason::Full,
                text!(
                    "limit-apps",
                    "this chat has reached the limit of {max} apps; remove one",
                    max = APPS_MAX
                ),
            ));
        }

        let responsible = context.account();
        let app = new_account(context);
        context.require_nick_free_for(app, &self.name)?;
        context.audit(Draft::new(AuditAction::AppCreated, responsible).target(app));

        // The app only exists once its own register is written, which comes last. If a crash
        // interrupts these writes, a retry writes the same name and token again.
        context.write_nick_of(app, &self.name)?;
        context.write_own_of(app, registers::registered_name(app), &self.name.as_str())?;
        context.write_own_of(
            app,
            registers::api_token(app, api_tokens::new_id(context)),
            &new_token_value(context),
        )?;
        context.change(registers::app(app), &(responsible, self.setup.clone()))?;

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
        Needs::Rule(RESPONSIBLE_RULE, |request, context| require_responsible(request.app, context)),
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
        let responsible = context.account();
        context.audit(Draft::new(AuditAction::AppChanged, responsible).target(self.app));

        // A request without surfaces keeps the stored ones.
        let (_, stored) = require_app(context.state(), self.app)?;
        let mut setup = self.setup.clone();
        setup.surfaces = setup.surfaces.or(stored.surfaces);
        context.change(registers::app(self.app), &(responsible, setup))?;
        context.rerun_when_settled();
        Ok(())
    }
}

impl FeatureHandler for ReplaceAppTokens {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rule(RESPONSIBLE_RULE, |request, context| require_responsible(request.app, context)),
        Audit::One(&[AuditAction::AppTokensReplaced]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let app = self.app;
        let token_id = api_tokens::new_id(context);
        require_api_url(context)?;
        context.audit(Draft::new(AuditAction::AppTokensReplaced, context.account()).target(app));

        // Revoke all other tokens.
        let old_tokens: Vec<_> =
            api_tokens::active(context.state(), app).filter(|token| token.id != token_id).collect();
        for old in old_tokens {
            context.write_own_of(app, registers::api_token(app, old.id), &None)?;
        }

        // The app's socket closes when its token is revoked. A server of release 0.5.0 that holds
        // the socket doesn't record that, so it is done here.
        let mut socket = context.app_socket(app);
        if socket.is_open {
            socket.is_open = false;
            context.write_own_of(app, registers::app_socket(app), &socket)?;
        }

        context.change(registers::api_token(app, token_id), &new_token_value(context))?;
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
        require_app(context.state(), self.app)?;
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
            all_apps(context.state()).filter_map(|app| app_info(context, app)).collect();
        apps.sort_by(|a, b| a.name.cmp(&b.name));

        let mut list = AppList::new(apps);
        for info in &list.apps {
            if let Some((_, setup)) = context.state().app(info.app)
                && let Some(surfaces) = setup.surfaces
            {
                list.surfaces.push((info.app, surfaces));
            }
        }
        context.respond::<Self>(&list);
        Ok(())
    }
}

/// Describes an app to the requester, unless it is hidden from them.
fn app_info(context: &RequestContext<'_>, app: AccountId) -> Option<AppInfo> {
    let (responsible, setup) = context.state().app(app)?;
    if context.state().hides_user(context.account(), app) {
        return None;
    }

    let is_administrator = context.chat_rank() >= ChatRank::Administrator;
    let details =
        is_administrator.then(|| administrator_details(context, app, responsible, &setup));
    Some(AppInfo::new(app, context.nick_of(app), setup.commands, details))
}

/// What only administrators see of an app.
fn administrator_details(
    context: &RequestContext<'_>,
    app: AccountId,
    responsible: AccountId,
    setup: &AppSetup,
) -> AppDetails {
    let state = context.state();
    let mut details = AppDetails::default();
    let socket = context.app_socket(app);
    details.responsible = context.nick_of(responsible);
    details.is_own = responsible == context.account();

    // Only the responsible user sees the URL, because it may contain a secret.
    details.url = if details.is_own { setup.url.clone() } else { String::new() };
    details.is_paused = check_active(state, context.clock_ms(), app, Scope::Bot).is_err();
    details.is_connected = socket.is_open;
    details.missed = socket.missed;

    // When and why one of the app's requests was last refused. If the app is now limited to
    // posting, that is shown instead.
    let register = registers::app_refusal(app);
    details.refusal = state.get(register).map(|text| (state.written_ms(register), text.to_owned()));
    if state.can_only_post(app) {
        details.refusal = Some((context.clock_ms(), posting_only().into()));
    }
    details
}
