//! Appends records to the audit log, and decides when they expire.
//!
//! A record directly precedes its action in the same log, so no disk has the action without it.

use super::AuditAction;
use crate::chat::access::is_public;
use crate::chat::features::RequestContext;
use crate::chat::gate::Audit;
use crate::chat::registers;
use crate::chat::registers::{AUDIT, CLUSTER_SETTING};
use crate::chat::state::ReplicatedState;
use crate::chat::state::ownership::owner;
use crate::io::Severity;
use crate::node::setting_table::AUDIT_DAYS;
use crate::node::settings::ClusterSettings;
use crate::node::{Node, Unwritable};
use crate::store::indexes_change_id;
use crate::text;
use crate::types::audit::AuditRecord;
use crate::types::event::{Change, Merge};
use crate::types::id::{AccountId, Mid, RoomId};
use crate::types::time::{Hlc, Now};
use crate::types::to_bytes;
use crate::types::translatable::Text;

const DAY_MS: u64 = 86_400_000;
/// A longer detail is cut off.
const DETAIL_CHARS_MAX: usize = 200;
/// How old a change ID can be and still date its record. Records expire by that date, which the
/// client chooses.
const RETRY_WINDOW_MS: u64 = 3_600_000;
/// The ID of all records' events. It contains no time, so it is not indexed as a change.
const EVENT_MID: Mid = Mid::new(0x61_7564_6974);
/// The author of the operator's writes, and of all records' events.
const NOBODY: AccountId = AccountId::new(0);

/// A record that is not written yet.
#[derive(Debug)]
#[must_use]
pub(crate) struct Draft {
    action: AuditAction,
    actor: Option<AccountId>,
    target: Option<AccountId>,
    room: Option<RoomId>,
    detail: String,
    until_ms: Option<u64>,
    occurrence: Option<u128>,
}

impl Draft {
    pub(crate) fn new(action: AuditAction, actor: AccountId) -> Self {
        let actor = (actor != NOBODY).then_some(actor);
        Self {
            action,
            actor,
            target: None,
            room: None,
            detail: String::new(),
            until_ms: None,
            occurrence: None,
        }
    }

    pub(crate) fn by_operator(action: AuditAction) -> Self {
        Self::new(action, NOBODY)
    }

    pub(crate) fn target(self, target: AccountId) -> Self {
        Self { target: Some(target), ..self }
    }

    pub(crate) fn room(self, room: impl Into<Option<RoomId>>) -> Self {
        Self { room: room.into(), ..self }
    }

    pub(crate) fn detail(self, detail: &str) -> Self {
        Self { detail: detail.chars().take(DETAIL_CHARS_MAX).collect(), ..self }
    }

    /// Sets when the action's effect ends. 0 means never.
    pub(crate) fn until(self, unix_ms: u64) -> Self {
        Self { until_ms: (unix_ms > 0).then_some(unix_ms), ..self }
    }

    /// Identifies an action that has no change ID. Its repetitions on the same day count as one.
    pub(crate) fn occurrence(self, id: u128) -> Self {
        Self { occurrence: Some(id), ..self }
    }

    /// Appends the record after `seen`. Equal drafts with the same change ID count as one.
    pub(crate) fn write(
        self,
        state: &ReplicatedState,
        node: &mut Node,
        now: Now,
        change_id: Option<Mid>,
        seen: Hlc,
    ) {
        // Writing a record would lock out a server that is too old to know the audit log.
        if !self.can_have_reader(state) || node.check_feature(AUDIT).is_err() {
            return;
        }
        if node.writable().is_err_and(|reason| reason != Unwritable::Behind) {
            let code = self.action.code();
            return node.log(
                Severity::Warn,
                format!("the audit log lacks a {code}, because this server can't write"),
            );
        }

        // A marker precedes the first record, and dates the start of the audit log.
        let marker = started_ms(state).is_none().then(|| registers::audit_used().change(&()));
        let id = self.id(node, now, change_id);
        let value = to_bytes(&self.into_record(state));
        let record = Change {
            nick: String::new(),
            feature: AUDIT,
            about: id.bits(),
            merge: Merge::First,
            value,
        };

        for change in marker.into_iter().chain([record]) {
            if let Err(error) =
                node.append_change(now, seen, (RoomId::cluster(), NOBODY, EVENT_MID), &change)
            {
                node.log(Severity::Error, format!("could not write to the audit log: {error}"));
            }
        }
    }

    /// Whether the chat can have an administrator to read the record. Administrators come from the
    /// owner or from a setting. A chat that has neither gets no records, and so keeps its older
    /// data format.
    fn can_have_reader(&self, state: &ReplicatedState) -> bool {
        matches!(self.action, AuditAction::OwnershipClaimed | AuditAction::SettingChanged)
            || owner(state).is_some()
            || state.features(CLUSTER_SETTING, RoomId::cluster()).next().is_some()
    }

    /// The record's ID. It is derived from the occurrence or from a recent change ID, if there is
    /// one, so that a repeated action gets the same ID.
    fn id(&self, node: &mut Node, now: Now, change_id: Option<Mid>) -> Mid {
        let now_ms = node.clock.client_time_ms(now);
        let is_recent = |id: &Mid| {
            indexes_change_id(*id, Hlc::at_ms(now_ms))
                && now_ms.saturating_sub(id.unix_ms()) < RETRY_WINDOW_MS
        };

        let today_ms = now_ms - now_ms % DAY_MS + 1;
        let seed = self
            .occurrence
            .map(|id| Mid::at(today_ms, id))
            .or(change_id.filter(is_recent))
            .unwrap_or_else(|| Mid::at(now_ms, node.rng.bits128()));

        let content =
            to_bytes(&(seed, self.action.code(), self.actor, self.target, self.room, &self.detail));
        Mid::at(seed.unix_ms(), node.config.token_key.sign("chatty 1 audit records", &content))
    }

    fn into_record(self, state: &ReplicatedState) -> AuditRecord {
        let Self { action, actor, target, room, detail, until_ms, .. } = self;
        let visitors = actor.into_iter().chain(target).filter(|account| state.is_visitor(*account));
        let visitor_names =
            visitors.map(|account| (account, state.display_name(account))).collect();
        let public_name = room
            .filter(|room| is_public(state, *room))
            .and_then(|room| state.name(room))
            .map(str::to_owned);

        AuditRecord {
            action: action.code().into(),
            actor,
            target,
            visitor_names,
            room,
            public_name,
            detail,
            until_ms,
        }
    }
}

/// When the first record was written.
fn started_ms(state: &ReplicatedState) -> Option<u64> {
    Some(state.written_ms(registers::audit_used())).filter(|ms| *ms > 0)
}

/// For how many days records are retained. `None` means for ever.
fn retention_days(settings: &ClusterSettings) -> Option<u64> {
    settings.effective().number(AUDIT_DAYS).filter(|days| *days > 0)
}

/// The time up to which records have expired, rounded down to a whole day. It is `None` if no
/// record can have expired.
pub(crate) fn due_cutoff_ms(state: &ReplicatedState, node: &Node, now: Now) -> Option<u64> {
    let started_ms = started_ms(state)?;
    let age_ms = retention_days(&node.settings)? * DAY_MS;
    let cutoff_ms = node.expired_upto_ms(now.time, node.clock.client_time_ms(now), age_ms);
    Some(cutoff_ms - cutoff_ms % DAY_MS).filter(|ms| *ms >= started_ms)
}

/// The warning that has to be confirmed, if this new value of [`AUDIT_DAYS`] shortens retention.
pub(crate) fn erasure_warning(settings: &ClusterSettings, value: Option<&str>) -> Option<Text> {
    let days: u64 = value.or(settings.configured.get(AUDIT_DAYS))?.parse().ok()?;
    let is_shorter = days > 0 && retention_days(settings).is_none_or(|old| days < old);
    if !is_shorter {
        return None;
    }

    Some(text!(
        "audit-erasure-warning",
        "This permanently erases audit log entries that are older than {days} days.",
        days
    ))
}

/// Limits the records of the current request to those that its handler has declared. The request's
/// other writes are side effects, and leave no record.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct AuditFilter {
    declared: Audit,
    detail: Option<String>,
}

impl AuditFilter {
    pub(crate) const fn new(declared: Audit) -> Self {
        Self { declared, detail: None }
    }

    /// Returns the draft if the request may record it. `Audit::One` lets only the first through.
    pub(crate) fn pass(&mut self, draft: Draft) -> Option<Draft> {
        match self.declared {
            Audit::One(actions) if actions.contains(&draft.action) => self.declared = Audit::None,
            Audit::Each(actions) if actions.contains(&draft.action) => {}
            Audit::None | Audit::One(_) | Audit::Each(_) => return None,
        }
        Some(match self.detail.take() {
            Some(detail) => draft.detail(&detail),
            None => draft,
        })
    }
}

impl RequestContext<'_> {
    /// Gives the request's entry a detail that covers all of its writes.
    pub(crate) fn describe_as(&mut self, detail: String) {
        self.audit_filter.detail = Some(detail);
    }
}
