//! Cluster settings. Each is a register in which the last write wins.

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
use crate::store::Query;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::setting_kind::Kind;
use crate::wire::session::ErrorReason;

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

/// Puts the registers into effect.
pub(crate) fn apply(chat: &mut Chat, node: &mut Node) {
    let mut stored = SettingValues::default();
    ALL.iter().for_each(|setting| stored.set(*setting, chat.state.cluster_setting(*setting)));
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
    let is_shorter = |new: u64, old: u64| new != 0 && (old == 0 || new < old);
    if !is_shorter(new.age_ms, old.age_ms) && !is_shorter(new.messages, old.messages) {
        return None;
    }

    let excess = |count: u64, limit: u64| if limit == 0 { 0 } else { count.saturating_sub(limit) };
    let rooms = chat
        .state
        .sums()
        .filter(|(room, _)| chat.state.retention(*room).is_none() && !chat.state.is_deleted(*room));
    Some(Query::Expiring {
        rooms: rooms.map(|(room, sum)| (room, excess(sum.messages, new.messages))).collect(),
        before_ms: excess(now_ms, new.age_ms),
    })
}

impl FeatureHandler for ListClusterSettings {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Rank(ChatRank::Administrator), Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let values = context.settings();
        let describe = |setting: &Setting| {
            let note = values.guests_note.as_deref().filter(|_| *setting == GUESTS);
            Some(
                SettingInfoFields {
                    key: setting.key.into(),
                    label: setting.label?.into(),
                    description: [&[setting.description], note.as_slice()].concat().join(" "),
                    is_switch: setting.kind == Kind::Switch,
                    value: values.stored.get(*setting).map(Into::into),
                    default: values.configured.get(*setting).unwrap_or_default().into(),
                }
                .build(),
            )
        };

        let list = ClusterSettingList::new(ALL.iter().filter_map(describe).collect());
        context.respond::<Self>(&list);
        Ok(())
    }
}

fn authorize_setting(
    request: &SetClusterSetting,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    let is_owners =
        Setting::named(&request.key).is_ok_and(|setting| Setting::is_owner_only(setting.key));
    context.require_rank(if is_owners { ChatRank::Owner } else { ChatRank::Administrator })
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
            return Err((
                ErrorReason::Forbidden,
                text!(
                    "setting-operator-only",
                    "only an operator can set {key}, with `chatty-server config`",
                    key = setting.key
                ),
            ));
        };

        let invalid = |value: &str| {
            let label = Setting::label_text(setting.key, label);
            let expected = setting.kind.expected();
            (
                ErrorReason::Invalid,
                text!(
                    "setting-invalid",
                    "{label}: {value:?} is not valid; use {expected}",
                    label,
                    value,
                    expected
                ),
            )
        };
        let value = self
            .value
            .as_deref()
            .map(|typed| setting.parse(typed).map_err(|_| invalid(typed)))
            .transpose()?;
        super::external::check_setting(context.state(), setting, value.as_deref())?;
        if setting == REQUIRE_SECOND_FACTOR
            && value.as_deref() == Some("yes")
            && context.state().password(context.account()).is_some()
            && !context.state().has_second_factor(context.account())
        {
            let reason = text!("own-second-factor-first", "set up your own second factor first");
            return Err((ErrorReason::Forbidden, reason));
        }
        if !self.is_confirmed
            && setting == AUDIT_DAYS
            && let Some(warning) =
                super::audit::erasure_warning(context.settings(), value.as_deref())
        {
            if let Some(code) = context.text_code(&warning) {
                context.answer(code);
            }
            context.answer(ErasureWarning::new(warning.into()).to_item());
            context.done();
            return Ok(());
        }
        if !self.is_confirmed
            && let Some(query) = context.erasure_query(setting, value.clone())
        {
            context.count_expiring(query);
            return Ok(());
        }
        context.change(registers::cluster_setting(setting), &value.as_deref())?;
        context.done();
        Ok(())
    }
}
