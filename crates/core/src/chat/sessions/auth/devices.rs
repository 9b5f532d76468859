//! What all ways to log in share: storing a device, changing a credential, and issuing the token.

use chatty_protocol::features::FeatureUpdate as _;
use serde::Serialize;

use crate::chat::accounts::{
    DEVICES_MAX, DeviceAccess, DeviceOrigin, StoredDevice, device_name_exhausted,
};
use crate::chat::author::Author;
use crate::chat::features::account::approval::Approvals;
use crate::chat::features::account::second_factor::CodeGuard;
use crate::chat::registers::{SECOND_FACTOR, Trailing, TypedKey};
use crate::chat::sessions::connect::tokens::logged_in;
use crate::chat::sessions::context::RequestContext;
use crate::chat::state::Refusal;
use crate::chat::state::logins::Generation;
use crate::chat::{Chat, registers};
use crate::store::register::RegisterKey;
use crate::text;
use crate::types::event::{Body, Nick};
use crate::types::id::{AccountId, DeviceId, Mid, RoomId};
use crate::types::strings::name::fold;
use crate::types::time::Hlc;
use crate::types::token::{DeviceScope, LoginClaims};
use crate::wire::session::ErrorReason;

/// The longest chain of devices that each approved the next and are all still logged in.
const APPROVERS_MAX: usize = 32;

/// What a server keeps in memory for logins with codes, approvals and the provider.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(crate) struct Logins {
    pub(crate) codes: CodeGuard,
    pub(crate) approvals: Approvals,
    /// Since when the provider has been unreachable, in Unix milliseconds.
    pub(crate) outage_since_ms: Option<u64>,
}

impl RequestContext<'_> {
    /// Checks that all servers know the ways to log in that 0.3.0 added.
    pub(crate) fn require_login_features(&self) -> Result<(), Refusal> {
        self.node.check_feature(SECOND_FACTOR).map_err(|error| (ErrorReason::Forbidden, error))
    }

    /// Adds a device to the requester's account. It has their generation, and so can't outlast it.
    pub(crate) fn add_device(
        &mut self,
        login: LoginClaims,
        id: DeviceId,
        name: String,
        origin: DeviceOrigin,
    ) -> Result<(), Refusal> {
        self.require_device_capacity(self.account(), id)?;
        if origin.approvers.len() > APPROVERS_MAX {
            let reason =
                text!("limit-approvers", "log out the devices that you no longer use first");
            return Err((ErrorReason::Full, reason));
        }

        let device = StoredDevice { name, password: login.password, access: DeviceAccess::Open };
        let DeviceOrigin { sources, approvers } = origin;
        self.change(
            registers::device(self.account(), id),
            &(device, Trailing::of(sources), Trailing::of(approvers)),
        )
    }

    fn require_device_capacity(&self, account: AccountId, id: DeviceId) -> Result<(), Refusal> {
        let full = text!(
            "limit-devices",
            "your account has reached the limit of {max} devices; log one out",
            max = DEVICES_MAX
        );
        self.require_capacity(registers::device(account, id), DEVICES_MAX, full)
    }

    /// Responds with a token for the device of this name, once that is stored here.
    pub(crate) fn log_in_device(
        &mut self,
        account: AccountId,
        generation: Generation,
        name: &str,
    ) -> Result<(), Refusal> {
        let id = self.state().device_named(account, name);
        let id = id.ok_or_else(|| (ErrorReason::Forbidden, device_name_exhausted()))?;
        let stored =
            StoredDevice { name: name.into(), password: generation.id, access: DeviceAccess::Open };
        if self.state().active_device(account, id).is_none_or(|(_, device)| device != stored) {
            self.require_device_capacity(account, id)?;
            self.write_own_of(
                account,
                registers::device(account, id),
                &(stored, Trailing::ABSENT, Trailing::ABSENT),
            )?;
        }
        self.answer_logged_in(account, generation.claims(id), DeviceScope::Full);
        Ok(())
    }

    /// Responds with a token.
    pub(crate) fn answer_logged_in(
        &mut self,
        account: AccountId,
        claims: LoginClaims,
        scope: DeviceScope,
    ) {
        self.answer(logged_in(self.node, account, claims, scope).to_item());
    }

    /// Writes a second factor or a link to the provider, after the account's other credentials.
    pub(crate) fn change_credential<V: Serialize>(
        &mut self,
        account: AccountId,
        register: TypedKey<V>,
        id: Mid,
        value: &V,
    ) -> Result<Generation, Refusal> {
        let seen = self.state().generation(account).unwrap_or_default().since;
        let author = Author { account, mid: None, seen };
        let key = self.change_as(author, register, value)?;
        Ok(Generation { id, since: key.hlc })
    }

    /// Claims a nickname for an account that has no session.
    pub(crate) fn write_nick_of(&mut self, account: AccountId, nick: &str) -> Result<(), Refusal> {
        Chat::check_writable(self.node, self.request)?;
        let register = RegisterKey::Nick(account);
        let seen = self.chat.min_timestamp(self.node, self.now, Hlc::default(), register)?;
        let mid = Mid::at(self.now.wall_ms, self.node.rng.bits128());
        let before = self.state().nick(account).unwrap_or_default();
        let body = Body::Nick(Nick { nick: nick.into(), before });
        let key = self.node.append(self.now, seen, (RoomId::new(0), account, mid), &body);
        let key = key.map_err(|error| (ErrorReason::Invalid, error))?;
        self.chat.sessions.await_own(self.id, key);
        self.chat.sessions.uncommitted.claiming.insert(fold(nick), (key.seq, account));
        Ok(())
    }
}
