//! Listing and changing the settings that apply to the whole cluster. Each is a register in which the last write wins.
//!
//! A change that shortens retention erases data. Unless the request is marked as confirmed, such a change is not
//! written, and the response is a warning about what it would erase.

use chatty_protocol::features::admin::cluster_settings::SettingInfoFields;
pub use chatty_protocol::features::admin::cluster_settings::{
    ClusterSettingList, ErasureWarning, ListClusterSettings, SetClusterSetting, SettingInfo,
};

use crate::bugs::bug;
use crate::chat::features::account::{email, login};
use crate::chat::features::{
    CommitContext, FeatureHandler, FeatureUpdate, Refusal, RequestContext, TextField, cost,
};
use crate::chat::gate::{Access, Audit, ChatRank, Needs, Scopes};
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::node::setting_table::{
    ALL, AUDIT_DAYS, FILE_SIZE, GUESTS, REQUIRE_SECOND_FACTOR, Setting, SettingValues,
};
use crate::node::settings::ClusterSettings;
use crate::store::Query;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::setting_kind::Kind;
use crate::wire::session::ErrorReason;

/// Applies a committed setting, and informs the features and clients that depend on it.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    context.apply_settings();

    let is_changed =
        |setting| context.change.about == registers::cluster_setting(setting).key.about;
    if is_changed(GUESTS) || is_changed(FILE_SIZE) {
        context.changed_for_all_devices();
    }

    super::offline::setting_changed(context);
    login::setting_changed(context);
    email::setting_changed(context);
}

/// Puts the stored settings into effect on this server, if they have changed.
pub(crate) fn apply(chat: &mut Chat, node: &mut Node) {
    let mut stored = SettingValues::default();
    for setting in ALL {
        stored.set(*setting, chat.state.cluster_setting(*setting));
    }

    if stored != node.settings.stored && !bug!(SettingsIgnored) {
        node.apply_settings(stored);
        chat.emails.resume();
        chat.sessions.reset_rates(&node.config.limits);
    }
}

/// The query that counts what a new value would erase, if it shortens retention.
pub(crate) fn erasure_query(
    chat: &Chat,
    node: &Node,
    now_ms: u64,
    setting: Setting,
    value: Option<String>,
) -> Option<Query> {
    let mut stored = node.settings.stored.clone();
    stored.set(setting, value);
    let old = node.default_retention();
    let new = stored.retention(node.configured_retention());
    if !is_shorter(new.age_ms, old.age_ms) && !is_shorter(new.messages, old.messages) {
        return None;
    }

    // Only rooms without a retention of their own follow the default.
    let rooms = chat
        .state
        .sums()
        .filter(|(room, _)| chat.state.retention(*room).is_none() && !chat.state.is_deleted(*room));
    Some(Query::Expiring {
        rooms: rooms.map(|(room, sum)| (room, excess(sum.messages, new.messages))).collect(),
        before_ms: excess(now_ms, new.age_ms),
    })
}

/// Whether a new retention limit is stricter than the old one. A limit of 0 means unlimited.
const fn is_shorter(new: u64, old: u64) -> bool {
    new != 0 && (old == 0 || new < old)
}

/// By how much an amount exceeds a retention limit. A limit of 0 means unlimited.
const fn excess(amount: u64, limit: u64) -> u64 {
    if limit == 0 { 0 } else { amount.saturating_sub(limit) }
}

impl FeatureHandler for ListClusterSettings {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Rank(ChatRank::Administrator), Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let values = context.settings();
        let settings = ALL.iter().filter_map(|setting| describe(*setting, values));
        let list = ClusterSettingList::new(settings.collect());
        context.respond::<Self>(&list);
        Ok(())
    }
}

/// A setting's entry in the list. Returns `None` if it has no label, which means that only operators can see it.
fn describe(setting: Setting, values: &ClusterSettings) -> Option<SettingInfo> {
    let label = setting.label?;
    let description = match &values.guests_note {
        Some(note) if setting == GUESTS => format!("{} {note}", setting.description),
        _ => setting.description.to_owned(),
    };

    let fields = SettingInfoFields {
        key: setting.key.into(),
        label: label.into(),
        description,
        is_switch: setting.kind == Kind::Switch,
        value: values.stored.get(setting).map(Into::into),
        default: values.configured.get(setting).unwrap_or_default().into(),
    };
    Some(fields.build())
}

fn authorize_setting(
    request: &SetClusterSetting,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    let is_owner_only =
        Setting::named(&request.key).is_ok_and(|setting| Setting::is_owner_only(setting.key));
    context.require_rank(if is_owner_only { ChatRank::Owner } else { ChatRank::Administrator })
}

impl FeatureHandler for SetClusterSetting {
    const ACCESS: Access<Self> = Access::new(
        Scopes::FULL,
        Needs::Rule(
            "Administrator, or the owner for retention, second factors and link previews",
            authorize_setting,
        ),
        Audit::One(&[AuditAction::SettingChanged, AuditAction::SettingReset]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![TextField::name(&self.key), TextField::name(self.value.as_deref().unwrap_or_default())]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let setting =
            Setting::named(&self.key).map_err(|reason| (ErrorReason::Invalid, reason.into()))?;
        let Some(label) = setting.label else {
            let reason = text!(
                "setting-operator-only",
                "only an operator can set {key}, with `chatty-server config`",
                key = setting.key
            );
            return Err((ErrorReason::Forbidden, reason));
        };

        let value = match self.value.as_deref() {
            Some(typed) => {
                Some(setting.parse(typed).map_err(|_| invalid_value(setting, label, typed))?)
            }
            None => None,
        };
        super::external::check_setting(context.state(), setting, value.as_deref())?;
        if setting == REQUIRE_SECOND_FACTOR && value.as_deref() == Some("yes") {
            require_own_second_factor(context)?;
        }

        if !self.is_confirmed && warn_of_erasure(context, setting, value.as_deref()) {
            return Ok(());
        }

        context.change(registers::cluster_setting(setting), &value.as_deref())?;
        context.done();
        Ok(())
    }
}

/// The refusal for a value that a setting can't parse.
fn invalid_value(setting: Setting, label: &str, value: &str) -> Refusal {
    let label = Setting::label_text(setting.key, label);
    let expected = setting.kind.expected();
    let reason = text!(
        "setting-invalid",
        "{label}: {value:?} is not valid; use {expected}",
        label,
        value,
        expected
    );
    (ErrorReason::Invalid, reason)
}

/// Checks that the requester would meet the requirement of a second factor themselves, if they have a password.
fn require_own_second_factor(context: &RequestContext<'_>) -> Result<(), Refusal> {
    let state = context.state();
    let account = context.account();
    if state.password(account).is_some() && !state.has_second_factor(account) {
        let reason = text!("own-second-factor-first", "set up your own second factor first");
        return Err((ErrorReason::Forbidden, reason));
    }
    Ok(())
}

/// Responds with a warning if the new value shortens the retention of audit entries or of messages. Returns whether it
/// does, in which case the value must not be written.
fn warn_of_erasure(
    context: &mut RequestContext<'_>,
    setting: Setting,
    value: Option<&str>,
) -> bool {
    if setting == AUDIT_DAYS
        && let Some(warning) = super::audit::erasure_warning(context.settings(), value)
    {
        if let Some(code) = context.text_code(&warning) {
            context.answer(code);
        }
        context.answer(ErasureWarning::new(warning.into()).to_item());
        context.done();
        return true;
    }

    if let Some(query) = context.erasure_query(setting, value.map(str::to_owned)) {
        context.count_expiring(query);
        return true;
    }
    false
}
