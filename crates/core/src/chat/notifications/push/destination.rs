//! Names the subscription to which a push is sent, so that its outcome can be attributed.

use std::collections::BTreeMap;

use crate::chat::features::account::push::subscriptions;
use crate::chat::state::ReplicatedState;
use crate::types::id::AccountId;
use crate::types::push::{Authority, Subscription, SubscriptionId};
use crate::types::time::Hlc;

/// One subscription, as its user stored it at one time. Storing it again, for example with another
/// token, makes a new revision, which inherits no failures and no delays.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(super) struct Revision {
    pub(super) account: AccountId,
    pub(super) subscription: SubscriptionId,
    pub(super) stored_at: Hlc,
}

/// An active subscription of a user.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) struct Destination {
    pub(super) revision: Revision,
    pub(crate) subscription: Subscription,
    /// The push service, or `None` if the endpoint is malformed.
    pub(super) host: Option<Authority>,
}

impl Destination {
    fn new(account: AccountId, stored_at: Hlc, subscription: Subscription) -> Self {
        let revision = Revision { account, subscription: subscription.id(), stored_at };
        let after_scheme = subscription.endpoint.strip_prefix("https://");
        let host = after_scheme.and_then(|rest| rest.split('/').next()).and_then(Authority::parse);
        Self { revision, subscription, host }
    }

    /// An account's active subscriptions. Concurrent writes can store one endpoint twice, and then
    /// only the later write counts.
    pub(crate) fn all(state: &ReplicatedState, account: AccountId) -> Vec<Self> {
        let mut oldest_first: Vec<_> = subscriptions(state, account).collect();
        oldest_first.sort_by_key(|(stored_at, _)| *stored_at);

        let mut by_id = BTreeMap::new();
        for (stored_at, subscription) in oldest_first {
            let destination = Self::new(account, stored_at, subscription);
            by_id.insert(destination.revision.subscription, destination);
        }
        by_id.into_values().collect()
    }

    /// The account's active subscription with this ID.
    pub(crate) fn find(
        state: &ReplicatedState,
        account: AccountId,
        id: SubscriptionId,
    ) -> Option<Self> {
        let (stored_at, subscription) = subscriptions(state, account)
            .filter(|(_, subscription)| subscription.id() == id)
            .max_by_key(|(stored_at, _)| *stored_at)?;
        Some(Self::new(account, stored_at, subscription))
    }
}
