//! Loads the list of imported identities, which only the cluster's owner can see.
//!
//! An imported identity is a user of another chat whose history was imported. Its *holder* is the
//! account that has taken it over, if any.
//!
//! The list is sorted by ID. One request returns a *page* of up to [`LIST_ENTRIES_MAX`] identities,
//! which arrives as one or more updates, the *chunks*. [`Account`] starts with [`load`], and passes
//! each chunk to `store_identities`, which requests the next page whenever a page is full.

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
    /// Merges a chunk into the stored list, and requests the next page if the chunk fills a page.
    ///
    /// Merging keeps the list on screen during a reload. It leaves no stale entries, because
    /// identities are never removed.
    pub(super) fn store_identities(&mut self, chunk: IdentityList, session: &mut Session) {
        // An update just before the chunk has said which identities are external: they were
        // guests in the other chat.
        let external = std::mem::take(&mut self.administration.external);
        let stored = &mut self.state.identities;

        // The ID of the identity that was merged last, if that is the last one of a full page.
        let mut page_end = None;
        for identity in chunk.identities {
            let id = identity.id;
            let is_external = external.contains_key(&id);
            let summary = summarize(identity, is_external);

            let index = stored.partition_point(|other| other.id < id);
            let has_space = stored.len() < IDENTITIES_MAX;
            match stored.get_mut(index) {
                Some(existing) if existing.id == id => *existing = summary,
                _ if has_space => stored.insert(index, summary),
                _ => return,
            }

            // Loading starts at the first identity, so a position in the stored list is also a
            // position in the server's list.
            let fills_page = (index + 1).is_multiple_of(LIST_ENTRIES_MAX);
            page_end = fills_page.then_some(id);
        }

        if let Some(last_id) = page_end {
            load(last_id, session);
        }
    }
}

/// Converts an identity from the server's list to the form that a front end shows.
fn summarize(identity: ImportedIdentity, is_external: bool) -> IdentitySummary {
    let ImportedIdentity { id, profile, holder, public_rooms, private_rooms, details, .. } =
        identity;
    let IdentityProfile { name, source, source_id, is_bot, .. } = profile;
    let invitation_ids =
        details.invitations.iter().map(|(invitation, _expires_ms)| invitation.to_string());

    IdentitySummary {
        id,
        name,
        source,
        source_id,
        is_bot,
        holder: holder.map(|(_account, nick)| nick),
        public_rooms,
        private_rooms,
        full_name: details.full_name,
        email: details.contact.email,
        is_deactivated: details.contact.is_deactivated,
        invitations: invitation_ids.collect(),
        is_external,
    }
}

/// Requests the page that follows the identity with the ID `after`. The ID 0 gives the first page.
pub(super) fn load(after: AccountId, session: &mut Session) {
    session.load(&ListIdentities::new(after));
}
