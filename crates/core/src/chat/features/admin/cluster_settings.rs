//! Handles the requests that list and change the settings of the whole cluster, and puts changed
//! settings into effect.
//!
//! A setting can have two values. The *stored* value is in a register, in which the last write
//! wins, and applies to all servers. Without one, each server uses its *configured* value, which
//! comes from its configuration file or is the default.
//!
//! A setting with a label appears on the administrators' settings page. One without a label is only
//! for operators, who set it on the command line.
//!
//! A change that shortens retention erases data. Unless the request is marked as confirmed, such a
//! change is not written, and the response is a warning about what it would erase.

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
    ALL as ALL_SETTINGS, AUDIT_DAYS, FILE_SIZE, GUESTS, REQUIRE_SECOND_FACTOR, Setting,
    SettingValues,
};
use crate::node::settings::ClusterSettings;
use crate::store::Query;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::setting_kind::Kind;
use crate::wire::session::ErrorReason;

/// Runs when a setting's change is on this server's disk. It applies the setting, and informs the
/// features and clients that depend on it.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    context.apply_settings();

    // `about` is the part of a register's key that tells the settings apart.
    let is_changed =
        |setting| context.change.about == registers::cluster_setting(setting).key.about;
    if is_changed(GUESTS) || is_changed(FILE_SIZE) {
        context.changed_for_all_devices();
    }

    // Each of these checks whether the changed setting is one of its own.
    super::offline::setting_changed(context);
    login::setting_changed(context);
    email::setting_changed(context);
}

/// Puts the stored settings into effect on this server, if they have changed.
pub(crate) fn apply(chat: &mut Chat, node: &mut Node) {
    let mut stored = SettingValues::default();
    for setting in ALL_SETTINGS {
        stored.set(*setting, chat.state.cluster_setting(*setting));
    }

    if stored != node.settings.stored && !bug!(SettingsIgnored) {
        node.apply_settings(stored);
        // Email pauses when the mail server refuses the account. The new settings may fix that.
        chat.emails.resume();
        chat.sessions.reset_rates(&node.config.limits);
    }
}

/// Builds the disk query that counts the messages that a setting's new value would erase. Returns
/// `None` if the value does not shorten their retention. A `value` of `None` resets the setting.
pub(crate) fn erasure_query(
    chat: &Chat,
    node: &Node,
    now_ms: u64,
    setting: Setting,
    value: Option<String>,
) -> Option<Query> {
    let mut proposed = node.settings.stored.clone();
    proposed.set(setting, value);

    // A retention limits both the age of a room's messages and their number.
    let old = node.default_retention();
    let new = proposed.retention(node.configured_retention());
    if !is_shorter(new.age_ms, old.age_ms) && !is_shorter(new.messages, old.messages) {
        return None;
    }

    // Only rooms without a retention of their own follow the default.
    let state = &chat.state;
    let excess_messages_by_room = state
        .sums()
        .filter(|(room, _)| state.retention(*room).is_none() && !state.is_deleted(*room))
        .map(|(room, summary)| (room, excess(summary.messages, new.messages)))
        .collect();

    // Messages from before this time are too old. Without an age limit it is 0, so none are.
    let before_ms = excess(now_ms, new.age_ms);
    Some(Query::Expiring { rooms: excess_messages_by_room, before_ms })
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
        let settings = ALL_SETTINGS.iter().filter_map(|setting| setting_info(*setting, values));
        let list = ClusterSettingList::new(settings.collect());
        context.respond::<Self>(&list);
        Ok(())
    }
}

/// A setting's entry in the list. Returns `None` if the setting is only for operators.
fn setting_info(setting: Setting, values: &ClusterSettings) -> Option<SettingInfo> {
    let label = setting.label?;
    // The note names the listeners that refuse guests whatever this setting says.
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

/// Checks that the requester has the rank that the setting needs. An unknown key needs an
/// administrator, and the handler then refuses it.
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
            Some(input) => {
                Some(setting.parse(input).map_err(|_| invalid_value(setting, label, input))?)
            }
            None => None,
        };
        super::external::check_setting(context.state(), setting, value.as_deref())?;
        if setting == REQUIRE_SECOND_FACTOR && value.as_deref() == Some("yes") {
            require_own_second_factor(context)?;
        }

        if !self.is_confirmed {
            let has_warned = warn_of_erasure(context, setting, value.as_deref());
            if has_warned {
                return Ok(());
            }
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

/// Checks that a requester who logs in with a password has a second factor, before they require
/// one of everybody.
fn require_own_second_factor(context: &RequestContext<'_>) -> Result<(), Refusal> {
    let state = context.state();
    let account = context.account();
    if state.password(account).is_some() && !state.has_second_factor(account) {
        let reason = text!("own-second-factor-first", "set up your own second factor first");
        return Err((ErrorReason::Forbidden, reason));
    }
    Ok(())
}

/// Responds with a warning if the new value shortens the retention of audit entries or of messages.
/// Returns `true` if it has taken over the response, in which case the value must not be written.
fn warn_of_erasure(
    context: &mut RequestContext<'_>,
    setting: Setting,
    value: Option<&str>,
) -> bool {
    if setting == AUDIT_DAYS
        && let Some(warning) = super::audit::erasure_warning(context.settings(), value)
    {
        // The text code lets the client translate the warning that follows.
        if let Some(code) = context.text_code(&warning) {
            context.answer(code);
        }
        context.answer(ErasureWarning::new(warning.into()).to_item());
        context.done();
        return true;
    }

    if let Some(query) = context.erasure_query(setting, value.map(str::to_owned)) {
        // The warning is sent once the messages have been counted on disk.
        context.count_expiring(query);
        return true;
    }
    false
}
