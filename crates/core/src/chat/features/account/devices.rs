//! Listing the devices that can use an account without its password, and revoking a lost one.

use std::collections::BTreeMap;

pub use chatty_protocol::features::account::devices::{
    Device, DeviceList, ListDevices, RevokeDevice, Whose,
};

use super::certificate::DEVICE_PREFIX;
use super::second_factor::wrong_codes;
use crate::chat::accounts::DeviceAccess;
use crate::chat::features::account::reset::password_resets;
use crate::chat::features::{
    CommitContext, FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost,
};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers::Trailing;
use crate::chat::{accounts, registers};
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::DeviceId;
use crate::types::strings::hex;
use crate::types::token::DeviceScope;
use crate::wire::session::ErrorReason;

impl FeatureHandler for ListDevices {
    const ACCESS: Access<Self> = Access::new(Scopes::CHAT, Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let own_device = context.device();
        let stored = context.state().devices(context.account()).into_iter();
        let mut devices: Vec<Device> = stored
            .map(|(id, since, device)| Device {
                id,
                name: device.name,
                since_ms: since.ms(),
                whose: if own_device == Some(id) { Whose::This } else { Whose::Other },
            })
            .collect();

        hide_needless_tags(&mut devices);
        devices.sort_by_key(|device| (std::cmp::Reverse(device.since_ms), device.id));
        context.answer(DeviceList { devices }.to_item());

        if let Some(resets) = password_resets(context.state(), context.account()) {
            context.answer(resets.to_item());
        }
        if let Some(warning) = wrong_codes(context.state(), context.clock_ms(), context.account()) {
            context.answer(warning.to_item());
        }
        context.done();
        Ok(())
    }
}

/// Removes the tag that clients add to a hostname, as in `laptop (3fa9c1)`.
fn without_tag(name: &str) -> &str {
    let tagged = name.strip_suffix(')').and_then(|name| name.rsplit_once(" ("));
    let is_tag = |tag: &str| tag.len() == 6 && hex::decode(tag).is_some();
    match tagged {
        Some((host, tag)) if is_tag(tag) => host,
        _ => name,
    }
}

/// Removes the tags from the devices' names, except where they tell two devices apart.
fn hide_needless_tags(devices: &mut [Device]) {
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    for device in &*devices {
        *counts.entry(without_tag(&device.name).to_owned()).or_default() += 1;
    }

    for device in devices {
        let host = without_tag(&device.name);
        if counts.get(host) == Some(&1) {
            device.name.truncate(host.len());
        }
    }
}

/// Requires a full login, except to revoke a certificate. An IRC client can thus manage its
/// certificates, but no other logins.
fn authorize_revocation(
    request: &RevokeDevice,
    context: &mut RequestContext<'_>,
) -> Result<(), Refusal> {
    let state = context.state();
    let account = context.account();
    let is_certificate = state.device_scope(account, request.device) == DeviceScope::App
        && state
            .device(account, request.device)
            .is_some_and(|(_, device)| device.name.starts_with(DEVICE_PREFIX));
    if is_certificate { Ok(()) } else { context.check_scope(Scopes::FULL) }
}

impl FeatureHandler for RevokeDevice {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT,
        Needs::Rule("A full login, except for a certificate", authorize_revocation),
        Audit::One(&[AuditAction::DeviceRevoked, AuditAction::AppPasswordRevoked]),
    );
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        if context.device() == Some(self.device) {
            let reason =
                text!("device-in-use", "you are using that device; log it out from another one");
            return Err((ErrorReason::Forbidden, reason));
        }
        let Some((_, device)) = context.state().device(context.account(), self.device) else {
            let reason =
                text!("no-such-device", "your account has no such device; check the device list");
            return Err((ErrorReason::Unknown, reason));
        };

        // A server that is behind can't tell whether the write is redundant.
        if device.access != DeviceAccess::TakenBack || !context.is_caught_up() {
            let device = accounts::StoredDevice { access: DeviceAccess::TakenBack, ..device };
            // Keep the record of how it logged in, on which the devices that it approved depend.
            let origin = context.state().device_origin(context.account(), self.device);
            let value = (device, Trailing::of(origin.sources), Trailing::of(origin.approvers));
            context.change(registers::device(context.account(), self.device), &value)?;
        }
        context.done();
        Ok(())
    }
}

/// Ends the sessions of a revoked device, and lets an approved one collect its token.
pub(crate) fn changed(context: &mut CommitContext<'_>) {
    context.review_sessions(context.event.actor);
    super::ntfy::on_login_changed(context);

    let account = context.event.actor;
    let device = DeviceId::new(context.change.about);
    if !context.state().device_origin(account, device).approvers.is_empty() {
        let at_ms = context.event.hlc.ms();
        context.approvals().on_approved(at_ms, device, account);
    }
}
