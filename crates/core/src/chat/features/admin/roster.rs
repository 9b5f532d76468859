//! The cluster's current servers, for commands that query each of them.

use serde::{Deserialize, Serialize};

use crate::chat::features::{Effect, Feature, FeatureHandler, Refusal, RequestContext, Tell, cost};
use crate::types::id::{Mid, RequestId, Slot};
use crate::wire::session::{Asked, Item, Request, ServerAddr};

/// Asks for a [`ServerRoster`]. Like a server's status, it needs no account.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct GetRoster;

/// The servers, according to one of them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ServerRoster {
    /// The server that answers.
    pub sender: Slot,
    /// The roster's era and number, or `None` for a fixed list. The greatest is the newest.
    pub version: Option<(u64, u64)>,
    /// All servers.
    pub servers: Vec<ServerAddr>,
    /// Those of them that the sender's clients should use.
    pub serving: Vec<ServerAddr>,
}

impl Feature for GetRoster {
    const EFFECT: Effect = Effect::Reads;
}

impl Tell for ServerRoster {}

impl GetRoster {
    /// The request as it is sent without an account.
    pub const fn before_attach(self, request: RequestId) -> Request {
        Request::Feature(Asked {
            request,
            mid: Mid::new(0),
            number: Self::NUMBER,
            what: Vec::new(),
        })
    }
}

impl FeatureHandler for GetRoster {
    fn cost(&self) -> u64 {
        cost::READ
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let node = &context.node;
        let version = node.membership.roster().map(|it| (it.id.era.counter.into(), it.id.number));
        let roster = ServerRoster {
            sender: node.config.me.slot.clone(),
            version,
            servers: node.members().all.clone(),
            serving: node.members().serving().cloned().collect(),
        };
        context.answer(Item::Fact(roster.to_fact()));
        context.done();
        Ok(())
    }
}
