//! Logging in a new device by approving it on another.
//!
//! The new device's ID is a hash of a secret that only it knows, and its code is the start of that ID. So the code
//! grants nothing, and any server can issue the token. Nothing is stored before the approval.

use std::collections::BTreeMap;

use chatty_protocol::features::account::approval::CODE_CHARS;
pub use chatty_protocol::features::account::approval::{
    ApproveDevice, AwaitApproval, FindApproval, WaitingDevice,
};

use super::register::{check_device, device_text};
use crate::chat::accounts::{DeviceOrigin, GUEST_DEVICE};
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers::CONVERSATION;
use crate::chat::state::logins::Generation;
use crate::text;
use crate::types::audit::AuditAction;
use crate::types::id::{AccountId, DeviceId, RoomId};
use crate::types::secret::Secret;
use crate::types::to_bytes;
use crate::wire::frame::RawEphemeral;
use crate::wire::session::ErrorReason;

/// The number of the ephemeral event that announces a waiting device.
pub(crate) const WAITING_EVENT: u16 = 9;
/// How long a code works after its device last asked, and how long an approval can be collected.
const VALID_MS: u64 = 600_000;
/// The maximum number of waiting devices, and of uncollected approvals. The longest silent one is dropped first.
const WAITING_MAX: usize = 4096;

/// The devices that are being approved, each with the time at which its entry expires.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Approvals {
    waiting: BTreeMap<u128, (u64, String)>,
    approved: BTreeMap<u128, (u64, AccountId)>,
}

fn insert<T>(entries: &mut BTreeMap<u128, (u64, T)>, device: DeviceId, at_ms: u64, value: T) {
    entries.insert(device.bits(), (at_ms.saturating_add(VALID_MS), value));
    if entries.len() > WAITING_MAX
        && let Some((&oldest, _)) = entries.iter().min_by_key(|(_, (expires_ms, _))| *expires_ms)
    {
        entries.remove(&oldest);
    }
}

impl Approvals {
    /// Handles another server's [`WAITING_EVENT`].
    pub(crate) fn on_remote(&mut self, now_ms: u64, event: &RawEphemeral) {
        if let Ok((device, name)) = postcard::from_bytes(&event.what) {
            insert(&mut self.waiting, device, now_ms, name);
        }
    }

    /// Records an approval that has reached this server's disk.
    pub(crate) fn on_approved(&mut self, at_ms: u64, device: DeviceId, account: AccountId) {
        self.waiting.remove(&device.bits());
        insert(&mut self.approved, device, at_ms, account);
    }

    fn find(&self, now_ms: u64, code: &str) -> Option<(DeviceId, String)> {
        let code = Secret::new(code).as_typed_code();
        let code = Some(code.reveal()).filter(|code| code.len() == CODE_CHARS)?;
        // 26 characters make 16 bytes.
        let first =
            u128::from_be_bytes(Secret::new(format!("{code:0<26}")).bytes()?.try_into().ok()?);
        let mut found = self.waiting.range(first..=first | (u128::MAX >> (5 * CODE_CHARS)));
        let (id, (expires_ms, name)) = found.next()?;
        (now_ms < *expires_ms && found.next().is_none()).then(|| (DeviceId::new(*id), name.clone()))
    }
}

fn waiting_device(context: &RequestContext<'_>, code: &str) -> Result<(DeviceId, String), Refusal> {
    context.approvals().find(context.clock_ms(), code).ok_or_else(|| {
        let reason = text!(
            "approval-unknown",
            "no device is waiting with that code; check it, and keep the new device connected"
        );
        (ErrorReason::Unknown, reason)
    })
}

impl FeatureHandler for AwaitApproval {
    const ACCESS: Access<Self> = Access::new(Scopes::ANONYMOUS, Needs::Secret, Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        vec![device_text(&self.device)]
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        check_device(&self.device)?;
        let device = self.id();
        let now_ms = context.clock_ms();
        let approval = context.approvals().approved.get(&device.bits()).copied();
        if let Some((_, account)) = approval.filter(|(expires_ms, _)| now_ms < *expires_ms)
            && let Some(claims) = context.state().claims_of(account, device)
        {
            let scope = context.state().device_scope(account, device);
            context.answer_logged_in(account, claims, scope);
            return Ok(());
        }

        insert(&mut context.approvals_mut().waiting, device, now_ms, self.device.clone());
        context.broadcast(RawEphemeral {
            account: AccountId::new(0),
            room: RoomId::cluster(),
            number: WAITING_EVENT,
            what: to_bytes(&(device, &self.device)),
        });
        Err((
            ErrorReason::ApprovalPending,
            text!("approval-pending", "this device has not been approved yet"),
        ))
    }
}

impl FeatureHandler for FindApproval {
    const ACCESS: Access<Self> = Access::new(Scopes::FULL, Needs::Secret, Audit::None);
    const COST: u64 = cost::READ;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let (_, name) = waiting_device(context, &self.code)?;
        context.respond::<Self>(&WaitingDevice::new(name));
        Ok(())
    }
}

impl FeatureHandler for ApproveDevice {
    const ACCESS: Access<Self> =
        Access::new(Scopes::FULL, Needs::Secret, Audit::One(&[AuditAction::DeviceApproved]));
    const COST: u64 = cost::WRITE;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let login = context.login().unwrap_or(Generation::default().claims(GUEST_DEVICE));
        let (device, name) = waiting_device(context, &self.code)?;
        let mut origin = DeviceOrigin::inherited(context.state(), context.account(), login.device);
        origin.approvers.insert(login.device);

        // Older servers would ignore the approvers.
        context.require_login_features()?;
        if context.state().generation(context.account()).is_none() {
            // Servers before 0.4.0 would ignore that a guest's device is revoked.
            context.require_feature(CONVERSATION)?;
        }

        context.add_device(login, device, name, origin)?;
        context.done();
        Ok(())
    }
}
