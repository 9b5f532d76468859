//! The request that searches the messages that the requester may read.
//!
//! This file declares who may send it and how long its fields may be.
//! `chat/sessions/request/search.rs` runs the search and responds.

pub use chatty_protocol::features::timeline::search::{
    HITS_MAX, QUERY_BYTES_MAX, Search, SearchHit, SearchResults,
};

use crate::chat::access::Permission;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, TextField, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::sessions::request::search;
use crate::wire::session::Target;

impl FeatureHandler for Search {
    const ACCESS: Access<Self> =
        Access::new(Scopes::API, Needs::Permit(Permission::Read), Audit::None);
    const COST: u64 = cost::READ;

    fn texts(&self) -> Vec<TextField<'_>> {
        let mut texts = vec![TextField { what: "query", text: &self.query, max: QUERY_BYTES_MAX }];
        // The search may be limited to one conversation, and to one author.
        if let Some(Target::Room(name) | Target::Nick(name)) = &self.within {
            texts.push(TextField::name(name));
        }
        texts.extend(self.from.as_deref().map(TextField::name));
        texts
    }

    fn has_long_response(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        search::start(context, self)
    }
}
