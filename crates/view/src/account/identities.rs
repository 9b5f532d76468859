//! The owner's list of imported identities.

use chatty_protocol::features::admin::census::LIST_ENTRIES_MAX;
use chatty_protocol::features::admin::identities::{
    IdentityList, IdentityProfile, ImportedIdentity, ListIdentities,
};
use chatty_protocol::id::AccountId;

use crate::account::Account;
use crate::model::IdentitySummary;
use crate::session::Session;

/// The most identities that are stored. Servers import no more than this.
const IDENTITIES_MAX: usize = 100_000;

impl Account {
    /// Merges a chunk into the list, so that a reload doesn't empty it meanwhile. Identities are never removed.
    pub(super) fn store_identities(&mut self, chunk: IdentityList, session: &mut Session) {
        let external = std::mem::take(&mut self.administration.external);
        let all = &mut self.state.identities;
        let mut page_end = None;
        for ImportedIdentity {
            id, profile, holder, public_rooms, private_rooms, details, ..
        } in chunk.identities
        {
            let IdentityProfile { name, source, source_id, is_bot, .. } = profile;
            let holder = holder.map(|(_, nick)| nick);
            let summary = IdentitySummary {
                id,
                name,
                source,
                source_id,
                is_bot,
                holder,
                public_rooms,
                private_rooms,
                full_name: details.full_name,
                email: details.contact.email,
                is_deactivated: details.contact.is_deactivated,
                invitations: details.invitations.iter().map(|(id, _)| id.to_string()).collect(),
                is_external: external.contains_key(&id),
            };

            let at = all.partition_point(|other| other.id < id);
            let has_room = all.len() < IDENTITIES_MAX;
            match all.get_mut(at) {
                Some(known) if known.id == id => *known = summary,
                _ if has_room => all.insert(at, summary),
                _ => return,
            }
            page_end = (at + 1).is_multiple_of(LIST_ENTRIES_MAX).then_some(id);
        }

        if let Some(last) = page_end {
            load(last, session);
        }
    }
}

/// Requests the page that follows this identity.
pub(super) fn load(after: AccountId, session: &mut Session) {
    session.load(&ListIdentities::new(after));
}
