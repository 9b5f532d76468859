//! The cluster's current servers, for commands that query each of them.

use chatty_protocol::features::admin::roster::ServerRosterFields;
pub use chatty_protocol::features::admin::roster::{GetRoster, ServerRoster};

use crate::chat::access::Scope;
use crate::chat::features::{FeatureHandler, FeatureUpdate, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::wire::session::Item;

impl FeatureHandler for GetRoster {
    const ACCESS: Access<Self> =
        Access::new(Scopes::CHAT.and(Scope::Anonymous), Needs::Nothing, Audit::None);

    fn cost(&self) -> u64 {
        cost::READ
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let node = &context.node;
        let version =
            node.membership.roster().map(|roster| (roster.id.era.counter.into(), roster.id.number));
        let roster = ServerRosterFields {
            sender: node.config.me.slot.clone(),
            version,
            servers: node.members().for_clients().to_vec(),
            serving: node.members().serving().cloned().collect(),
        }
        .build();
        context.answer(roster.to_item());
        context.done();
        Ok(())
    }
}
