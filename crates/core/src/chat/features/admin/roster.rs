//! Handles [`GetRoster`], which lists the cluster's current servers. Commands use it to find the
//! servers and then query each of them. It needs no account.

use chatty_protocol::features::admin::roster::ServerRosterFields;
pub use chatty_protocol::features::admin::roster::{GetRoster, ServerRoster};

use crate::chat::access::Scope;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};

impl FeatureHandler for GetRoster {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT.and(Scope::Anonymous), Needs::Nothing, Audit::None);
    const COST: u64 = cost::READ;

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let members = context.members();

        // The version lets the client pick the newest of several servers' answers. It compares by
        // era first: a recovery starts a new era of rosters.
        let version = context.roster_id().map(|id| (id.era.counter.into(), id.number));
        let roster = ServerRosterFields {
            sender: context.server_name().clone(),
            version,
            servers: members.for_clients().to_vec(),
            serving: members.serving().cloned().collect(),
        }
        .build();
        context.respond::<Self>(&roster);
        Ok(())
    }
}
