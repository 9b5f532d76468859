//! Webhooks, API tokens and imported identities.

use chatty_protocol::features::account::api_tokens::{
    ApiToken, ApiTokenList, CreateApiToken, CreatedApiToken, ListApiTokens, RevokeApiToken,
};
use chatty_protocol::features::admin::census::LIST_ENTRIES_MAX;
use chatty_protocol::features::admin::identities::{
    AssignIdentity, IdentityList, ImportedIdentity, ListIdentities,
};
use chatty_protocol::features::invite::{ClaimIdentity, IdentityOffer};
use chatty_protocol::features::room::webhooks::{CreatedWebhook, ListWebhooks};
use chatty_protocol::types::secret::Secret;

use super::*;
use crate::model::{AccountAction, RequestStatus};

fn connected() -> TestFrontEnd {
    TestFrontEnd::new(ServerAge::Now, vec![listed("deck", 0, 0)], vec![])
}

#[test]
fn token_is_created_listed_and_forgotten_when_revoked() {
    let mut front_end = connected();
    front_end.act(Action::Account(AccountAction::CreateCredential(None, "bot".into())));
    assert_eq!(front_end.requested::<CreateApiToken>(), [CreateApiToken::new("bot".into())]);
    assert_eq!(front_end.requested::<ListApiTokens>().len(), 1);
    let token = ApiToken::new("2a".parse().unwrap(), "bot".into(), MS);
    front_end.item(CreatedApiToken::new(token.clone(), Secret::new("horse")).to_item());
    front_end.item(ApiTokenList::new(vec![token.clone()]).to_item());
    let state = front_end.view.account().clone();
    assert!(!format!("{state:?}").contains("horse"));
    assert_eq!(state.new_credential.unwrap().secrets, [Secret::new("horse")]);

    let id = state.credentials.unwrap().items.remove(0).id;
    front_end.act(Action::Account(AccountAction::RevokeCredential(None, id)));
    assert_eq!(front_end.requested::<RevokeApiToken>(), [RevokeApiToken::new(token.id)]);
    assert_eq!(front_end.view.account().new_credential, None);
    front_end.act(Action::Account(AccountAction::RevokeCredential(None, "no".into())));
    assert!(matches!(front_end.view.account().status, RequestStatus::Failed(_)));
}

#[test]
fn loading_a_list_forgets_the_last_secret() {
    let mut front_end = connected();
    let room = RoomId::public("deck");
    front_end.item(CreatedWebhook::default().to_item());
    assert!(front_end.view.account().new_credential.is_some());
    front_end.act(Action::Account(AccountAction::LoadCredentials(Some(room))));
    assert_eq!(front_end.requested::<ListWebhooks>(), [ListWebhooks::new(room)]);
    assert_eq!(front_end.view.account().new_credential, None);
}

#[test]
fn identities_are_paged_and_updated_in_place() {
    let chunk = |ids: std::ops::RangeInclusive<u128>, holder: Option<&str>| {
        let mut list = IdentityList::default();
        for id in ids {
            let mut identity = ImportedIdentity::default();
            identity.id = AccountId::new(id);
            identity.holder = holder.map(|nick| (COOK, nick.into()));
            list.identities.push(identity);
        }
        list.to_item()
    };
    let mut front_end = connected();
    let page = LIST_ENTRIES_MAX as u128;
    front_end.act(Action::Account(AccountAction::LoadIdentities));
    for ids in [1..=10, 11..=page, page + 1..=page + 2] {
        front_end.item(chunk(ids, None));
    }
    let pages = [0, page].map(|after| ListIdentities::new(AccountId::new(after)));
    assert_eq!(front_end.requested::<ListIdentities>(), pages);

    front_end.act(Action::Account(AccountAction::AssignIdentity(AccountId::new(1), Some(COOK))));
    assert_eq!(
        front_end.requested::<AssignIdentity>(),
        [AssignIdentity::new(AccountId::new(1), Some(COOK))]
    );
    assert_eq!(front_end.requested::<ListIdentities>().len(), 3);
    front_end.item(chunk(1..=1, Some("cook")));
    let all = &front_end.view.account().identities;
    assert_eq!((all.len(), all[0].holder.as_deref()), (LIST_ENTRIES_MAX + 2, Some("cook")));
}

#[test]
fn offered_identity_is_claimed_only_after_a_confirmation() {
    let mut front_end = connected();
    let secret = Secret::of(&[7; 16]);
    let accept = |text| Action::Request(crate::model::Request::AcceptInvitation(text));
    front_end.act(accept(Secret::new("yes")));
    front_end.item(IdentityOffer::default().to_item());
    front_end.act(accept(secret.clone()));
    assert!(front_end.view.account.claim.render().is_some());
    assert_eq!(front_end.requested::<ClaimIdentity>(), []);
    front_end.act(accept(Secret::new("yes")));
    assert_eq!(front_end.requested::<ClaimIdentity>(), [ClaimIdentity::new(secret)]);
}
