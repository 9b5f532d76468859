//! Read-only (quieted) users, who can read a room but not post in it.

pub use chatty_protocol::features::moderation::quiet::{
    GetReadOnly, QUIET_STORED_MAX, ReadOnlyStatus, SetReadOnly,
};

use crate::chat::access::{Permission, is_founder, is_silenced};
use crate::chat::features::account::settings::Switch;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::registers;
use crate::chat::registers::Trailing;
use crate::chat::state::members::read_only_predecessors;
use crate::text;
use crate::types::audit::AuditAction;
use crate::wire::session::ErrorReason;

pub(crate) use crate::chat::state::members::is_quiet;

impl FeatureHandler for GetReadOnly {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::Quiet, |request| request.room),
        Audit::None,
    );
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let Self { room, account } = *self;
        let is_read_only = is_quiet(context.state(), room, account);
        context.respond::<Self>(&ReadOnlyStatus { room, account, is_read_only });
        Ok(())
    }
}

impl FeatureHandler for SetReadOnly {
    const ACCESS: Access<Self> = Access::new(
        Scopes::CHAT,
        Needs::InRoom(Permission::Quiet, |request| request.room),
        Audit::One(&[AuditAction::ReadOnlySet, AuditAction::ReadOnlyLifted]),
    );
    const COST: u64 = cost::WRITE;

    fn texts(&self) -> Vec<TextField<'_>> {
        TextField::user(&self.whom).into_iter().collect()
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let account = context.resolve_user(&self.whom)?;
        if is_founder(context.state(), self.room, account) {
            let reason = text!("quiet-founder", "the founder of a room can't be made read-only");
            return Err((ErrorReason::Forbidden, reason));
        }

        if self.to == Switch::Off
            && account == context.account()
            && is_quiet(context.state(), self.room, account)
        {
            return Err((
                ErrorReason::Forbidden,
                text!("unquiet-yourself", "only another moderator can let you post again"),
            ));
        }

        context.require_authority_over(account, Some(self.room))?;
        if self.to == Switch::Off {
            context.require_person_unrestricted(account, |person| {
                is_silenced(context.state(), self.room, person)
            })?;
        }

        let is_so = is_quiet(context.state(), self.room, account) == (self.to == Switch::On);
        if !is_so || !context.is_caught_up() {
            let full = text!(
                "limit-read-only-users",
                "this room has reached the limit of {max} read-only users",
                max = QUIET_STORED_MAX
            );
            context.require_capacity(
                registers::read_only(self.room, account),
                QUIET_STORED_MAX,
                full,
            )?;

            let trace = context.visitor_trace(account).filter(|_| self.to == Switch::On);
            context.change(
                registers::read_only(self.room, account),
                &(self.to, Trailing::of(trace)),
            )?;

            if self.to == Switch::Off {
                for earlier in read_only_predecessors(context.state(), self.room, account) {
                    context.change(
                        registers::read_only(self.room, earlier),
                        &(self.to, Trailing::ABSENT),
                    )?;
                }
            }
        }
        context.done();
        Ok(())
    }
}
