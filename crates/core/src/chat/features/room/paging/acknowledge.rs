//! Handles [`AcknowledgeAlerts`], which adds a ✅ to every open alert of a room.
//!
//! The request works in batches. For each batch it runs twice: the first run reads the alerts that
//! may be open from the disk, and the second acknowledges them.

use std::collections::BTreeSet;

use super::{AcknowledgeAlerts, AlertsAcknowledged, authorize_acknowledgement};
use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::message_lookup::MessageLookup;
use crate::text;
use crate::types::annotation::AnnotationKind;
use crate::types::attention::ACKNOWLEDGEMENT;
use crate::types::event::Identity;
use crate::types::id::Mid;
use crate::wire::session::{ErrorReason, Line};

/// The maximum number of alerts in one batch. The next batch waits until this one is written.
const BATCH_MAX: usize = 128;

/// The messages to read for the next batch.
struct Candidates {
    messages: BTreeSet<Identity>,
    /// Whether more alerts may be open than these.
    has_more: bool,
}

impl Candidates {
    fn of(request: &AcknowledgeAlerts, context: &RequestContext<'_>) -> Self {
        let open_alerts = &context.pushes().open_alerts;

        // Each webhook contributes, because the requester may be allowed to acknowledge only the
        // alerts of some.
        let mut messages = BTreeSet::new();
        let mut has_more = false;
        for oldest in open_alerts.oldest_in_room(request.room, request.upto, BATCH_MAX + 1) {
            has_more |= oldest.len() > BATCH_MAX;
            messages.extend(oldest);
        }

        // The alerts that have just changed come last, because they include the earlier batches.
        if !has_more {
            messages.extend(open_alerts.unread_in_room(request.room));
        }
        Self { messages, has_more }
    }

    /// Whether these entries show the state of every alert that may be open.
    fn are_all_among(&self, lines: &[Line]) -> bool {
        let read: BTreeSet<_> = lines.iter().filter_map(|line| line.event.subject()).collect();
        !self.has_more && self.messages.is_subset(&read)
    }
}

/// Selects the next batch from the entries that were read.
///
/// Alerts that the requester is not allowed to acknowledge are skipped. If only such alerts are
/// left, this returns the refusal for the last of them.
fn next_batch(
    request: &AcknowledgeAlerts,
    context: &RequestContext<'_>,
    lines: &[Line],
) -> Result<Vec<Identity>, Refusal> {
    let mut batch = Vec::new();
    let mut last_refusal = None;
    // `upto` is the newest message that the user has seen. Later alerts stay open.
    for line in lines.iter().filter(|line| line.key() <= request.upto) {
        let Some(message) = line.identity() else { continue };
        let details = line.event.details();
        if details.is_acknowledged_by(context.account()) {
            continue;
        }
        let Some(alert) = details.open_alert() else { continue };

        match authorize_acknowledgement(context, request.room, &alert.group) {
            Ok(()) => batch.push(message),
            Err(refusal) => last_refusal = Some(refusal),
        }
        if batch.len() == BATCH_MAX {
            break;
        }
    }

    match last_refusal {
        Some(refusal) if batch.is_empty() => Err(refusal),
        _ => Ok(batch),
    }
}

/// Refuses the request while this server may have or lack open alerts that are not among `lines`.
/// The client's retry then continues with those.
fn require_none_left(
    request: &AcknowledgeAlerts,
    context: &RequestContext<'_>,
    lines: &[Line],
) -> Result<(), Refusal> {
    // After a restore from a backup, this server may never catch up with what the requester saw
    // earlier. So having every replicated event is also enough.
    let has_all_events = context.is_caught_up() || context.has_all_replicated();
    if has_all_events
        && context.pushes().open_alerts.knows_all_in(request.room)
        && Candidates::of(request, context).are_all_among(lines)
    {
        return Ok(());
    }

    let reason =
        text!("syncing-messages", "this server is still syncing recent messages; try again");
    Err((ErrorReason::Busy, reason))
}

impl FeatureHandler for AcknowledgeAlerts {
    const ACCESS: Access<Self> = Access::new(
        Scopes::API,
        Needs::InRoom(Permission::Read, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::WRITE;

    /// Acknowledges one batch of alerts, and runs again until none are left.
    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let lines: &[Line] = if let MessageLookup::Several(lines) = &context.lookup {
            lines
        } else {
            let to_read = Candidates::of(self, context).messages;
            if !to_read.is_empty() {
                context.look_up_all(to_read.into_iter().collect());
                return Ok(());
            }
            &[]
        };

        let batch = next_batch(self, context, lines)?;
        let count = u32::try_from(batch.len()).unwrap_or(u32::MAX);
        let acknowledged = AlertsAcknowledged::new(self.room, count);
        if batch.is_empty() {
            require_none_left(self, context, lines)?;
            context.respond::<Self>(&acknowledged);
            return Ok(());
        }

        context.require_writable_server()?;
        for message in batch {
            let mid = Mid::at(context.clock_ms(), context.random_bits());
            let reaction = AnnotationKind::Reaction { emoji: ACKNOWLEDGEMENT.into(), added: true };
            context.annotate_as(context.account(), mid, message, reaction)?;
            context.pushes_mut().open_alerts.on_acknowledged(message);
        }
        context.answer(acknowledged.to_item());
        context.rerun_when_settled();
        Ok(())
    }
}
